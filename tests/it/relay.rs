//! Network faults as an ordinary user, on a machine that refuses namespaces.

use std::fs;
use std::process::Command;

use serde_json::Value;
use skips::{Lacks, skip};

use crate::support::flawed_store::DEFINITION;
use crate::support::{
    ONE_OF_EACH, Output, Running, User, cluster_lock, read_json, runs, text, there_is, whitewater,
};

const NO_PARTITION: &str = "no partition could be injected";

struct Machine(User);

impl Machine {
    fn new() -> Option<Self> {
        let abilities = whitewater(&["doctor", "--json"]).json();
        let mut abilities = abilities.as_array().unwrap().iter();
        let relay = abilities.find(|it| it["name"] == "seccomp listener and TCP relay");
        if relay.unwrap()["available"] != true {
            skip(Lacks::Relay, relay.unwrap()["cause"].to_string());
            return None;
        }
        let user = there_is("cc", "--version").then(User::new)?;
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs/seccomp.c");
        let mut compile = Command::new("cc");
        compile.args([source, "-o", text(&user.folder().join("confine"))]);
        assert!(compile.status().unwrap().success());
        Some(Machine(user))
    }

    /// Adds a store whose nodes exchange heartbeats in the way of the option `transport`.
    fn with_peers() -> Option<Self> {
        let machine = Machine::new().filter(|_| there_is("python3", "--version"))?;
        let args = r#""{here}/peers.py", "{option.transport}", "{list.all}""#;
        let definition = DEFINITION.replace(r#""{here}/store.py""#, args);
        let more = "options.transport.default = 'tcp'\nlists.all.each = '{node.ip}'\n";
        machine.write("peers.toml", &(definition + more));
        machine.write("peers.py", include_str!("../programs/peers.py"));
        machine.write("store.py", include_str!("../programs/flawed_store.py"));
        Some(machine)
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.folder().join(name), text).unwrap();
    }

    /// `options` are those of `tests/programs/seccomp.c`.
    fn confined(&self, options: &[&str], line: &str) -> Output {
        let (_lock, confine) = (cluster_lock(), self.0.folder().join("confine"));
        let args = Vec::from_iter(line.split(' '));
        Running::start(
            self.0
                .command_under(&[&[text(&confine)], options].concat(), &args),
        )
        .finish()
    }

    fn whitewater(&self, line: &str) -> Output {
        self.confined(&[], line)
    }

    fn run_peers(&self, transport: &str, options: &str) -> Output {
        self.whitewater(&format!(
            "run --system ./peers.toml --system-option transport={transport} --rate 50 \
             --store runs {} {options}",
            ONE_OF_EACH.join(" ")
        ))
    }

    /// Returns the events of the last run in the store `runs`.
    fn events(&self) -> Vec<Value> {
        let run = runs(&self.0.folder().join("runs")).pop().unwrap();
        let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
        fs::remove_dir_all(run).unwrap();
        Vec::from_iter(history.lines().map(|it| serde_json::from_str(it).unwrap()))
    }

    fn effective_faults(&self) -> Vec<String> {
        let mut events = self.events();
        events.retain(|it| it["value"]["phase"] == "heal" && it["value"]["effective"] == true);
        Vec::from_iter(events.iter().map(|it| it["f"].as_str().unwrap().to_owned()))
    }

    /// Cuts off the leader for a time, and checks that another node leads before the healing.
    fn fail_over(&self, options: &str, seconds: u64) {
        let cut = "[[schedule]]\nat = '500ms'\nfault = 'partition'\nshape = 'leader-alone'";
        self.write("cut.toml", &format!("{cut}\nfor = '{seconds}s'"));
        let time = seconds + 2;
        self.whitewater(&format!(
            "run --nodes 3 --rate 50 --schedule cut.toml --time {time}s --store runs {options}"
        ))
        .expect(0);
        let events = self.events();
        let at = |phase: &str| events.iter().position(|it| it["value"]["phase"] == phase);
        let (begin, heal) = (at("begin").unwrap(), at("heal").unwrap());
        assert_eq!(events[heal]["value"]["effective"], true);
        let old = &events[begin]["value"]["targets"][0];
        let is_other = |leader: &Value| leader.is_string() && leader != old;
        let is_new = |it: &Value| it["f"] == "leader" && is_other(&it["value"]["leader"]);
        assert!(events[begin..heal].iter().any(is_new), "{options}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_default_run_has_partitions_and_the_stale_read_is_found() {
    let Some(machine) = Machine::new() else {
        return;
    };
    let line = format!("run --store runs {}", ONE_OF_EACH.join(" "));
    let output = machine.whitewater(&line).expect(0).says(&["no sandbox"]);
    assert!(!output.stdout.contains("no partition"), "{output}");
    assert!(machine.effective_faults().contains(&"partition".into()));
    let output = machine
        .whitewater("run --bug stale-read --scenarios deposed-leader --rate 300")
        .expect(1);
    // A proof with an update of unknown outcome has no name, so only the story may say it.
    assert!(output.stdout.contains("stale"), "{output}");
}

#[test]
#[ignore = "slow, in CI"]
fn each_fault_of_the_relay_takes_effect_and_those_of_packets_are_refused() {
    let Some(machine) = Machine::new() else {
        return;
    };
    let kinds = ["delay", "reset-connections", "refuse-connections"];
    let entry =
        |(at, kind)| format!("[[schedule]]\nat = '{at}s'\nfault = '{kind}'\nfor = '700ms'\n");
    machine.write("all.toml", &String::from_iter((1..).zip(kinds).map(entry)));
    let options = "--nodes 3 --rate 100 --time 5s --store runs";
    (machine.whitewater(&format!("run --plain --schedule all.toml {options}"))).expect(0);
    assert_eq!(machine.effective_faults(), kinds);
    let cut = "[[schedule]]\nat = '1s'\nfault = 'partition'\npeers = 'clients'\nfor = '1s'";
    machine.write("clients.toml", cut);
    (machine.whitewater(&format!("run --schedule clients.toml {options}"))).expect(0);
    assert_eq!(machine.effective_faults(), ["partition"]);
    machine
        .whitewater(&format!("run --faults delay,loss {options}"))
        .expect(4)
        .says(&["loss is unavailable", "sees no packets"]);
}

#[test]
#[ignore = "slow, in CI"]
fn raft_kv_replaces_a_leader_that_is_cut_off() {
    Machine::new().inspect(|machine| machine.fail_over("--system raft-kv", 4));
}

#[test]
#[ignore = "slow"]
fn a_static_go_program_and_a_jvm_replace_a_leader_that_is_cut_off() {
    let Some(machine) = Machine::new() else {
        return;
    };
    if there_is("etcd", "--version") {
        machine.fail_over("--system etcd", 8);
    }
    match fs::exists("/usr/share/java/zookeeper.jar").unwrap() {
        // Even after a sync, its deposed leader may answer a read.
        true => machine.fail_over("--system zookeeper --client-option sync=true --reads 0", 15),
        false => skip(Lacks::Program, "there is no ZooKeeper"),
    }
}

#[test]
#[ignore = "slow, in CI"]
fn overlapping_clusters_on_localhost_are_partitioned_apart() {
    let Some(machine) = Machine::new().filter(|_| there_is("python3", "--version")) else {
        return;
    };
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/small-raft/.");
    let mut copy = Command::new("cp");
    assert!(
        (copy
            .args(["-r", example, text(machine.0.folder())])
            .status()
            .unwrap())
        .success()
    );
    let cut = "[[schedule]]\nat = '500ms'\nfault = 'partition'\nshape = 'leader-alone'\nfor = '2s'";
    machine.write("cut.toml", cut);
    machine
        .whitewater(
            "campaign --system ./lines.toml --schedule cut.toml --keys 1 --clients 3 --rate 40 \
             --runs 2 --jobs 2 --run-time 4s --seed 1 --store runs",
        )
        .expect(0);
    let mut campaigns = fs::read_dir(machine.0.folder().join("runs")).unwrap();
    let summary = campaigns.find_map(|it| {
        Some(it.unwrap().path().join("campaign.json")).filter(|summary| summary.exists())
    });
    let runs = read_json(&summary.unwrap())["runs"].clone();
    assert_eq!([0, 1].map(|at| &runs[at]["exercised"][0]), ["partition"; 2]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_cluster_on_udp_is_never_reported_as_partitioned() {
    let Some(machine) = Machine::new() else {
        return;
    };
    let line = format!(
        "run --system-option transport=udp --store runs {}",
        ONE_OF_EACH.join(" ")
    );
    let said = [NO_PARTITION, "uses UDP on port", "--exclude partition"];
    machine.whitewater(&line).expect(3).says(&said);
    assert_eq!(machine.effective_faults().len(), 2);
    (machine.whitewater(&format!("{line} --exclude partition"))).expect(0);
    (machine.whitewater(&format!("{line} --faults partition")))
        .expect(4)
        .says(&["partition is unavailable", "uses UDP on port"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_drops_the_drawn_option_that_leaks_and_keeps_its_partitions() {
    let Some(machine) = Machine::with_peers() else {
        return;
    };
    let definition = fs::read_to_string(machine.0.folder().join("peers.toml")).unwrap();
    let vary =
        "vary = { nodes = [3], options.transport = ['tcp', 'io_uring'] }\ntiming.election_ms = 0";
    machine.write("peers.toml", &(definition + vary));
    machine
        .whitewater(
            "campaign --system ./peers.toml --faults partition --scenarios none --rate 50 --runs 3 \
             --run-time 4s --fault-interval 900ms --fault-duration 500ms --jobs 1 --seed 1",
        )
        .expect(0)
        .says(&["later runs go without transport=io_uring", "not counted"]);
}

#[test]
#[ignore = "slow, in CI"]
fn traffic_that_passes_the_relay_by_makes_partitions_unavailable() {
    let Some(machine) = Machine::with_peers() else {
        return;
    };
    for (transport, reason) in [
        ("unix", "uses the Unix socket"),
        ("late-unix", "uses the Unix socket"),
        ("io_uring", "uses io_uring"),
        ("unreadable", "cannot read"),
        ("sudo", "no new privileges"),
    ] {
        (machine.run_peers(transport, "--faults partition").expect(4))
            .says(&["partition is unavailable", reason]);
    }
    for transport in ["late-unix", "sudo"] {
        fs::remove_dir_all(machine.0.folder().join("runs")).unwrap();
        let output = machine.run_peers(transport, "--profile default");
        output.expect(3).says(&[NO_PARTITION]);
        assert!(!machine.effective_faults().contains(&"partition".into()));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn heartbeats_on_ipv6_are_cut() {
    let Some(machine) = Machine::with_peers() else {
        return;
    };
    if std::net::TcpListener::bind("[::1]:0").is_err() {
        return skip(Lacks::Ipv6, "the loopback interface has no ::1");
    }
    machine.run_peers("ipv6", "--faults partition").expect(0);
    assert!(!machine.effective_faults().is_empty());
}

#[test]
#[ignore = "slow, in CI"]
fn plain_has_partitions_unless_they_are_excluded() {
    let Some(machine) = Machine::with_peers() else {
        return;
    };
    // Its verdict also needs a failover, for which these short faults may not suffice.
    machine.run_peers("tcp", "--plain");
    assert!(machine.effective_faults().contains(&"partition".into()));
    let output = machine.run_peers("sudo", "--plain --exclude partition");
    output.expect(0).says(&["starting it again without"]);
    let scenario = "--scenarios deposed-leader --bug stale-read --nodes 3 --rate 300";
    let campaign = "campaign --plain --runs 5 --run-time 5s --fail-fast --replays 0 --explain 0%";
    (machine.whitewater(&format!("{campaign} {scenario}"))).expect(1);
}

#[test]
fn a_wildcard_bind_that_cannot_be_confined_ends_the_run() {
    let Some(machine) = Machine::with_peers() else {
        return;
    };
    let binds = "import socket\nkept = socket.socket(type=socket.SOCK_DGRAM)\n\
                 kept.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'lo')\n\
                 kept.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)\nkept.bind(('', 7103))\n";
    let program = include_str!("../programs/flawed_store.py");
    machine.write("store.py", &(binds.to_owned() + program));
    let line = "run --system ./peers.toml --nodes 1 --faults none --time 1s";
    (machine.confined(&["--strict"], line).expect(4)).says(&["n1 serves on 0.0.0.0:7103"]);
}

#[test]
#[ignore = "slow, in CI"]
fn where_the_relay_is_refused_too_the_verdict_says_so() {
    let Some(machine) = Machine::new() else {
        return;
    };
    let line = format!("run {}", ONE_OF_EACH.join(" "));
    (machine.confined(&["--strict"], &line).expect(3)).says(&[NO_PARTITION, "seccomp listener"]);
    let line = "campaign --nodes 3 --runs 1 --run-time 2s --fixed --seed 34";
    (machine.confined(&["--strict"], line).expect(3)).says(&[NO_PARTITION]);
    (machine.confined(&["--strict"], "doctor").expect(0))
        .says(&["no   seccomp listener", "no network or disk faults"]);
}
