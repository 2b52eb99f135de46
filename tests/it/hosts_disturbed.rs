//! Hosts that are shared, unreliable or dirty, and the faults that need root on them.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;

use crate::hosts::{cut_in_force, on_three};
use crate::support::ssh_hosts::Lab;
use crate::support::{BINARY, Running, cluster_lock, eventually, only_run, store, text, there_is};

#[test]
#[ignore = "slow"]
fn leftovers_are_found_without_a_ledger_and_on_a_full_disk() {
    let Some(lab) = Lab::new(1) else { return };
    let (_lock, store) = (cluster_lock(), store());
    let leave = "nft add table inet whitewater_0123456789; nft add table inet whitewater_mine; \
                 tc qdisc add dev eth0 root handle 5757: htb; \
                 WHITEWATER_AGENT=whitewater-0123456789 setsid sleep 100 > /dev/null 2>&1 &";
    // It has room for the agent, which is a copy of the program.
    let bytes = fs::metadata(BINARY).unwrap().len() + (20 << 20);
    lab.mount_tmp(1, &format!("size={bytes}"));
    lab.shell(1, leave);
    lab.whitewater(&["doctor", "--hosts", "h1"])
        .says(&["no   nothing left", "3 found"]);
    let filler = lab.tmp(1).join("filler");
    lab.shell(1, &format!("! cat /dev/zero > {}", text(&filler)));
    let removed = [
        "removed the table inet whitewater_0123456789",
        "ended the processes",
        "removed the packet faults of eth0",
    ];
    lab.whitewater(&["heal", "--hosts", "h1"])
        .expect(0)
        .says(&removed);
    lab.shell(1, &format!("rm {}; {leave}", text(&filler)));
    lab.whitewater(&[
        "run",
        "--hosts",
        "h1",
        "--time",
        "1s",
        "--faults",
        "none",
        "--store",
        text(store.path()),
    ])
    .expect(0)
    .says(&removed);
    assert_eq!(lab.tables(1), "table inet whitewater_mine\n");
}

#[test]
#[ignore = "slow"]
fn a_second_run_is_refused_and_disturbances_are_in_the_verdict() {
    let Some(lab) = Lab::new(3) else { return };
    let (_lock, store, other) = (cluster_lock(), store(), store());
    let running = cut_in_force(&lab, store.path());
    Running::start(on_three(&lab, other.path(), &[]))
        .finish()
        .expect(4)
        .says(&["another run is using this host"]);
    lab.whitewater(&["heal", "--hosts", "h1"])
        .says(&["a run is under way"]);
    assert!(lab.tables(1).contains("whitewater"));
    lab.shell(
        0,
        "ip link set cable2 nomaster; sleep 3; ip link set cable2 master bridge0",
    );
    (1..=3).for_each(|host| drop(lab.shell(host, "nft flush ruleset")));
    running.signal(Signal::SIGTERM);
    running.finish().expect(3).says(&[
        "host h2: no answer for",
        "had ended early: another program removed its rules",
    ]);
    lab.assert_nothing_left();
}

#[test]
#[ignore = "slow"]
fn hosts_have_disks_captures_teardown_and_a_data_folder() {
    let Some(lab) = Lab::new(3).filter(|_| there_is("tcpdump", "--version")) else {
        return;
    };
    let (_lock, store) = (cluster_lock(), store());
    let (system, data) = (lab.path("system.toml"), lab.path("data"));
    let teardown = "[[teardown]]\ncommand = [\"touch\", \"{data}/torn-down\"]\n";
    fs::write(
        &system,
        [include_str!("../../systems/raft-kv.toml"), teardown].concat(),
    )
    .unwrap();
    let run = |options: &str| {
        let mut command = on_three(
            &lab,
            store.path(),
            &["--system", text(&system), "--data-dir", text(&data)],
        );
        command.args(options.split(' '));
        Running::start(command).finish().expect(0)
    };
    run("--time 6s --seed 2 --faults power-loss,slow-fsync --fault-interval 800ms --fault-duration 300ms --pcap").says(&["heal power-loss"]);
    let capture = only_run(store.path()).join("nodes/n1/packets.pcap");
    assert!(
        lab.shell(
            0,
            &format!(
                "tcpdump -n -c 1 -r - tcp and dst host 10.99.0.1 < {}",
                text(&capture)
            )
        )
        .contains("10.99.0.1")
    );
    assert_eq!(fs::read_dir(&data).unwrap().count(), 0);
    run("--time 1s --faults none --keep-data");
    let kept = fs::read_dir(&data)
        .unwrap()
        .filter(|it| it.as_ref().unwrap().path().join("data/torn-down").exists());
    assert_eq!(kept.count(), 3);
    lab.assert_nothing_left();
}

#[test]
#[ignore = "slow"]
fn packet_faults_take_effect_or_say_that_netem_is_missing() {
    let Some(lab) = Lab::new(3) else { return };
    let (_lock, store) = (cluster_lock(), store());
    let has_netem = lab.shell(0, "unshare --net tc qdisc add dev lo root netem; echo $?") == "0\n";
    let options = "--time 20s --seed 1 --faults delay,loss,duplicate,corrupt,rate-limit --fault-interval 1500ms --fault-duration 1s --fault-overlap 1";
    let output = Running::start(on_three(
        &lab,
        store.path(),
        &options.split(' ').collect::<Vec<_>>(),
    ))
    .finish();
    match has_netem {
        true => output.expect(0).says(&[
            "heal delay",
            "heal loss",
            "heal duplicate",
            "heal corrupt",
            "heal rate-limit",
        ]),
        false => output
            .expect(4)
            .says(&["netem cannot be used", "sch_netem"]),
    };
    assert!(!lab.shell(1, "tc qdisc show").contains("htb"));
    lab.assert_nothing_left();
}

/// Replaces the hosts' `tc` by one whose netem drops every packet, and that needs none in the kernel.
fn fake_netem(lab: &Lab) {
    let (real, fake) = (lab.path("tc"), lab.path("fake-tc"));
    let (real, fake) = (text(&real), text(&fake));
    let script = format!("#!/bin/sh\nsed 's/ netem .*/ pfifo limit 0/' | {real} \"$@\"\n");
    lab.shell(0, &format!("cp /usr/sbin/tc {real}"));
    fs::write(fake, script).unwrap();
    for host in 1..=3 {
        lab.shell(
            host,
            &format!("chmod +x {fake}; mount --bind {fake} /usr/sbin/tc"),
        );
    }
}

/// Starts a run with these faults on all links between nodes, from the start to the end.
fn with_faults(lab: &Lab, store: &Path, kinds: &[&str], time: &str) -> Running {
    let entry = |kind| {
        format!("[[schedule]]\nat = '0s'\nfor = '{time}'\nfault = '{kind}'\ntarget = 'all'\n")
    };
    let schedule = lab.path("schedule.toml");
    fs::write(&schedule, kinds.iter().map(entry).collect::<String>()).unwrap();
    Running::start(on_three(
        lab,
        store,
        &["--schedule", text(&schedule), "--time", time],
    ))
}

#[test]
#[ignore = "slow"]
fn a_hosts_own_queueing_discipline_is_kept_and_named() {
    let Some(lab) = Lab::new(3) else { return };
    let (_lock, store) = (cluster_lock(), store());
    fake_netem(&lab);
    lab.shell(1, "tc qdisc add dev eth0 root pfifo");
    let output = with_faults(&lab, store.path(), &["loss"], "2s").finish();
    let output = output
        .expect(3)
        .says(&["h1: eth0 has its own queueing discipline, pfifo"]);
    assert!(!output.stdout.contains("ended early"), "{output}");
    assert!(lab.shell(1, "tc qdisc show dev eth0").contains("pfifo"));
    assert!(!lab.shell(2, "tc qdisc show").contains("htb"));
    lab.assert_nothing_left();
}

/// On h2 the guardian cleans up. On h1 `heal` has the ledger, and on h3 it has none.
#[test]
#[ignore = "slow"]
fn packet_faults_of_killed_agents_are_healed() {
    let Some(lab) = Lab::new(3) else { return };
    let (_lock, store) = (cluster_lock(), store());
    fake_netem(&lab);
    let mut running = with_faults(&lab, store.path(), &["loss", "duplicate"], "10m");
    running.await_said("inject loss");
    running.await_said("inject duplicate");
    let has_faults = |host| {
        let has_qdisc = lab.shell(host, "tc qdisc show").contains("htb");
        (has_qdisc, lab.tables(host).contains("table ip whitewater"))
    };
    // Stopped, the controller cannot tell the other agents to leave.
    running.signal(Signal::SIGSTOP);
    lab.kill(&[
        (1, "guardian"),
        (3, "guardian"),
        (1, "agent"),
        (2, "agent"),
        (3, "agent"),
    ]);
    running.signal(Signal::SIGCONT);
    running.finish().expect(4);
    eventually("the second host is healed", || {
        has_faults(2) == (false, false)
    });
    assert_eq!([1, 3].map(has_faults), [(true, true); 2]);
    lab.shell(3, &format!("rm -r {}/whitewater-*", text(&lab.tmp(3))));
    lab.whitewater(&["heal", "--hosts", "h1,h2,h3"]).expect(0);
    assert_eq!([1, 3].map(has_faults), [(false, false); 2]);
    lab.assert_nothing_left();
}

#[test]
#[ignore = "slow"]
fn an_ordinary_login_becomes_root_by_sudo() {
    let Some(lab) = Lab::new(1).filter(|_| there_is("sudo", "--version")) else {
        return;
    };
    // The user and the rule exist only in the host's mount namespace.
    let setup = "chmod 755 .; chmod 1777 tmp1; cp /etc/passwd passwd; echo 'guest:*:54321:54321::/:/bin/sh' >> passwd; \
                 mount --bind passwd /etc/passwd; mount -t tmpfs -o mode=755 none /etc/sudoers.d";
    lab.shell(1, &format!("set -e; cd {}; {setup}", text(&lab.path(""))));
    let doctor = |host| lab.whitewater(&["doctor", "--hosts", host]);
    doctor("guest@h1")
        .expect(0)
        .says(&["no   partitions", "sudo:HOST"]);
    doctor("sudo:guest@h1").expect(4).says(&["sudo -n true"]);
    lab.shell(
        1,
        "echo 'guest ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/guest",
    );
    doctor("sudo:guest@h1").expect(0).says(&["yes  partitions"]);
    lab.assert_nothing_left();
}
