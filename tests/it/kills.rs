//! SIGKILL at a random moment leaves nothing behind, in every mode, and the history stays readable.
//!
//! `KILLS=1000 cargo test --test it kills:: -- --ignored` makes that many kills.

use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use nix::sys::signal::Signal;
use seeds::{Purpose, Stream};

use crate::support::docker_engine::Engine;
use crate::support::ssh_hosts::Lab;
use crate::support::{
    Running, User, assert_nothing_left, cluster_lock, command, eventually, interfaces, mounts,
    processes_with, runs, text,
};

/// Each mode gets at least this many kills, and then shares the rest with the others.
const KILLS_MIN: u64 = 2;
static KILLS_BEGUN: AtomicU64 = AtomicU64::new(0);
/// Faults follow each other closely, so that most kills meet one.
const RUN: &str = "run --nodes 3 --rate 50 --time 1m --fault-interval 100ms --fault-duration 300ms --faults kill,pause,cpu-quota";

#[test]
#[ignore = "slow"]
fn nothing_is_left_after_a_kill_at_any_moment() {
    let (Some(lab), Some(engine)) = (Lab::new(3), Engine::start()) else {
        return;
    };
    let (_lock, user) = (cluster_lock(), User::new());
    let before = (mounts(), interfaces());
    let node = user.folder().join("node.py");
    std::fs::copy(
        concat!(env!("CARGO_MANIFEST_DIR"), "/examples/maelstrom/quirks.py"),
        &node,
    )
    .unwrap();
    let on_pipes = format!(
        "maelstrom -w broadcast --node-count 3 --time-limit 60 --bin {} null-ids",
        text(&node)
    );
    let no_node = || eventually("no node is left", || processes_with(&node).is_empty());
    let in_containers = format!("{RUN},partition --docker {}", engine.empty());
    let kill = |mode, options: &str, command: &dyn Fn(&[&str]) -> Command, check: &dyn Fn()| {
        kill_often(&user, mode, options, command, check)
    };
    thread::scope(|scope| {
        scope.spawn(|| {
            kill(
                0,
                &format!("{RUN},partition,power-loss,slow-fsync,clock-jump"),
                &command,
                &|| (),
            )
        });
        scope.spawn(|| {
            kill(
                1,
                &format!("{RUN},partition,delay"),
                &|args| user.command(args),
                &|| (),
            )
        });
        scope.spawn(|| {
            kill(
                2,
                &format!("{RUN} --plain --history-format binary"),
                &command,
                &|| (),
            )
        });
        scope.spawn(|| kill(3, &on_pipes, &command, &no_node));
        scope.spawn(|| {
            kill(
                4,
                &format!("{RUN},partition,slow-fsync --hosts h1,h2,h3"),
                &|args| lab.command(args),
                &|| lab.assert_nothing_left(),
            )
        });
        kill(5, &in_containers, &|args| engine.command(args), &|| {
            engine.assert_nothing_left()
        });
    });
    assert_eq!((mounts(), interfaces()), before);
}

fn kill_often(
    user: &User,
    mode: u32,
    options: &str,
    command: &dyn Fn(&[&str]) -> Command,
    check: &dyn Fn(),
) {
    let kills = std::env::var("KILLS").map_or(0, |count| count.parse().unwrap());
    let mut moments = Stream::new(1, Purpose::Campaign, mode);
    let store = user.folder().join(format!("store-{mode}"));
    for seed in 0.. {
        if KILLS_BEGUN.fetch_add(1, Ordering::Relaxed) >= kills && seed >= KILLS_MIN {
            return println!("{seed} kills of: {options}");
        }
        let options =
            options.replacen(' ', &format!(" --store {} --seed {seed} ", text(&store)), 1);
        let mut running = Running::start(command(&options.split(' ').collect::<Vec<_>>()));
        // Every second kill comes during the start.
        if seed % 2 == 1 {
            running.await_said("cluster ready");
        }
        thread::sleep(Duration::from_millis(moments.below(if seed % 2 == 1 {
            2_500
        } else {
            700
        })));
        let groups = format!("whitewater-{}-*", running.pid());
        running.signal(Signal::SIGKILL);
        let output = running.finish();
        assert_eq!(output.status.code(), None, "{output}");
        assert_nothing_left(&store);
        check();
        eventually("no cgroup is left", || {
            Command::new("find")
                .args(["/sys/fs/cgroup", "-name", &groups])
                .output()
                .unwrap()
                .stdout
                .is_empty()
        });
        for run in runs(&store) {
            let history = whitewater::store::history_in(&run);
            if history.metadata().is_ok_and(|it| it.len() > 0) {
                histories::read_file(&history, None).unwrap();
            }
            std::fs::remove_dir_all(run).unwrap();
        }
    }
}
