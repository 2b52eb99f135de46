//! The ways in which real servers join a cluster, in `doctor` and in the faults that change the members.

use std::fs;
use std::path::{Path, PathBuf};

use histories::History;
use nix::sys::signal::Signal;
use serde_json::Value;

use crate::support::{
    Output, Running, cluster_lock, command, eventually, only_run, read_json, run_in, store, text,
    there_is, whitewater,
};

/// Starts raft-kv. Given `--via ADDRESS` last, it asks that node to add it, as a server that joins by itself does.
const NODE: &str = r#"
self=$1 ip=$2 members=$3 incarnation=$4 whitewater=$5
shift 5
echo "$incarnation $members $*" >> ../starts
join=${1:+--join}
if [ "$1" = --via ]; then
  until curl -fs -d "{\"add\":\"$self=$ip\"}" "http://$2:8080/members"; do sleep 0.1; done &
fi
exec "$whitewater" --node "$self" --cluster "$members" --client-port 8080 --peer-port 8081 --data "$PWD" --trace on $join
"#;

/// Adds only a node that runs.
const ADD: &str = r#"add.command = ["sh", "-c", "curl -fsS http://{node.ip}:8080/status && curl -fsSL -d '{{\"add\":\"{node.name}={node.ip}\"}}' http://{asked.ip}:8080/members"]"#;

/// Writes a definition in which only the leader lists the members.
fn definition(folder: &Path, joining: &str) -> PathBuf {
    let raft_kv = env!("CARGO_BIN_EXE_raft-kv");
    let definition = format!(
        r#"
name = "joiner"
nodes = 3
workloads = ["register"]
program.candidates = ["sh"]
ports = {{ client = 8080, peer = 8081 }}
lists.cluster.each = "{{node.name}}={{node.ip}}"
node.args = ["{{here}}/node.sh", "{{node.name}}", "{{node.ip}}", "{{list.cluster}}", "{{node.incarnation}}", "{raft_kv}"]
client.raft-kv = {{}}
raft = {{}}
timing.election_ms = 300

[members.requests]
remove.http = {{ method = "POST", path = "/members", body = '{{{{"remove":"{{node.name}}"}}}}' }}
list.command = ["sh", "-c", "curl -fsS http://{{asked.ip}}:8080/status | grep -q '\"role\":\"leader\"' && curl -fsS http://{{asked.ip}}:8080/members"]
is_member = '"{{node.name}}":"{{node.ip}}"'
{joining}
"#
    );
    fs::write(folder.join("node.sh"), NODE).unwrap();
    fs::write(folder.join("system.toml"), definition).unwrap();
    folder.join("system.toml")
}

const TWO_REMOVALS_AND_A_REPLACEMENT: &str = r#"
[[schedule]]
at = "500ms"
fault = "member-change"
target = "one"
order = ["n4"]
wait_ms = 30000
until = "fault 2 injected"
for = "9m"

[[schedule]]
after = "fault 1 injected"
fault = "member-change"
target = "one"
order = ["n5"]
wait_ms = 30000
until = "fault 1 healed"
for = "9m"

[[schedule]]
after = "fault 2 healed"
fault = "replace"
target = "one"
order = ["n4"]
wait_ms = 30000
for = "1s"
"#;

/// Runs that schedule, which must be valid and take effect. Returns the run's folder.
fn change_members(folder: &Path, system: &str) -> PathBuf {
    let [schedule, runs] = ["schedule.toml", "runs"].map(|name| folder.join(name));
    fs::write(&schedule, TWO_REMOVALS_AND_A_REPLACEMENT).unwrap();
    // On a busy machine the changes take long, so the run ends when they are done.
    let run = ["run", "--nodes", "5", "--time", "10m", "--rate", "50"];
    let files = [
        ["--system", system],
        ["--schedule", text(&schedule)],
        ["--store", text(&runs)],
    ];
    let running = Running::start(command(&[&run[..], &files.concat()].concat()));
    eventually("the replacement is healed", || {
        running.has_said("heal replace") || running.has_said("could not go on")
    });
    running.signal(Signal::SIGINT);
    let output = running.finish();
    let run = only_run(&runs);
    // So short a run may show too little for a verdict.
    let verdict = read_json(&run.join("verdict.json"));
    assert_ne!(verdict["verdict"], "invalid", "{output}");
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    let events = history.lines().map(serde_json::from_str::<Value>);
    let faults = events.map(|event| event.unwrap()["value"].take());
    let healed = Vec::from_iter(faults.filter(|fault| fault["phase"] == "heal"));
    assert_eq!(healed.len(), 3, "{output}");
    for fault in healed {
        let node = &fault["targets"][0];
        let evidence = &fault["evidence"][node.as_str().unwrap()];
        assert_eq!(fault["effective"], true, "{fault}");
        assert_eq!(evidence["ready"], true, "{fault}");
        let members = evidence["added"]["members"].as_array().unwrap();
        assert!(members.contains(node), "{fault}");
    }
    run
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_joins_by_being_started_with_the_leaders_address() {
    if !there_is("curl", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let system = definition(folder.path(), "join_args = ['--via', '{asked.ip}']");
    let run = change_members(folder.path(), text(&system));
    let starts = fs::read_to_string(run.join("nodes/n4/starts")).unwrap();
    let starts = starts.lines().map(|start| {
        let incarnation = start.split(' ').next().unwrap();
        (incarnation, start.contains("n5="), start.contains("--via"))
    });
    // n5 is no member when n4 joins for the first time.
    let expected = [
        ("4", true, false),
        ("1004", false, true),
        ("2004", true, true),
    ];
    assert_eq!(Vec::from_iter(starts), expected);
}

#[test]
#[ignore = "slow"]
fn doctor_finds_out_that_a_node_must_run_to_be_added() {
    if !there_is("curl", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let doctor = |more: &str| {
        let system = definition(folder.path(), &format!("{ADD}\njoin_args = ['-j']\n{more}"));
        whitewater(&["doctor", "--system", text(&system)])
    };
    let hint = "join_order = \"start-first\"";
    doctor("")
        .expect(2)
        .says(&["no   a node is replaced", "start-first"]);
    doctor(hint).expect(0).says(&[
        "yes  `[members]` lists every node",
        "yes  a member is removed and added",
        "yes  a node is replaced",
    ]);
}

#[test]
#[ignore = "slow"]
fn members_of_etcd_exit_when_they_are_removed_and_rejoin_under_new_ids() {
    if !there_is("etcd", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    // A known bug of etcd, which would hit some runs.
    let tolerant = "crashes.tolerate = ['failed to find local ID']\n".to_owned();
    let system = folder.path().join("etcd.toml");
    fs::write(&system, tolerant + include_str!("../../systems/etcd.toml")).unwrap();
    change_members(folder.path(), text(&system));
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_slow_to_return_is_asked_for_again_before_replicas_are_compared() {
    if !there_is("curl", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let ignore_twice = "echo >> {here}/adds; [ $(wc -l < {here}/adds) -le 2 ] && exit; curl";
    let joining = ADD.replacen("curl", ignore_twice, 1)
        + "\n[replicas]\nask.http.path = '/digest'\ndigest.pointer = '/digest'";
    let system = definition(folder.path(), &joining);
    let [scenario, runs] = ["leave.toml", "runs"].map(|name| folder.path().join(name));
    let leave = "[[schedule]]\nat = '1T'\nfault = 'member-change'\nwait_ms = 30000\nfor = '1T'";
    fs::write(&scenario, leave).unwrap();
    let arguments = [
        ["--system", text(&system)],
        ["--scenarios", text(&scenario)],
        ["--store", text(&runs)],
        ["--time", "2m"],
        ["--rate", "50"],
    ];
    let running = Running::start(command(&[&["run"], &arguments.concat()[..]].concat()));
    eventually("the first play is over", || {
        running.has_said("heal member-change")
    });
    let first_checkpoint = || {
        let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
        let mut events = history.lines().flat_map(serde_json::from_str::<Value>);
        events.find(|event| event["f"] == "checkpoint")
    };
    eventually("the cluster is examined", || first_checkpoint().is_some());
    running.signal(Signal::SIGINT);
    let output = running.finish();
    assert_eq!(
        first_checkpoint().unwrap()["value"]["problem"],
        Value::Null,
        "{output}"
    );
}

/// Runs a schedule on three nodes, and returns the output and the history.
fn run_schedule(folder: &Path, options: &str, schedule: &str) -> (Output, History) {
    let [file, runs] = ["schedule.toml", "runs"].map(|name| folder.join(name));
    fs::write(&file, schedule).unwrap();
    let line = format!("--nodes 3 --rate 50 --schedule {} {options}", text(&file));
    let output = run_in(&runs, &Vec::from_iter(line.split(' ')));
    let history = histories::read_file(&only_run(&runs).join("history.jsonl"), None);
    (output, history.unwrap())
}

#[test]
#[ignore = "slow"]
fn a_fault_begins_while_a_node_joins() {
    if !there_is("curl", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    // The node asks to be added only after its restart, so the join cannot end before the kill.
    let system = definition(folder.path(), "join_args = ['--via', '{asked.ip}']");
    let waiting = NODE.replace("= --via ]", "= --via ] && [ $(wc -l < ../starts) -gt 2 ]");
    fs::write(folder.path().join("node.sh"), waiting).unwrap();
    let schedule = "[[schedule]]\nat = '500ms'\nfault = 'replace'\ntarget = 'one'\norder = ['n2']\nwait_ms = 30000\nfor = '100ms'
        [[schedule]]\nafter = ['fault 1 is joining', '1s']\nfault = 'kill'\norder = ['n2']\nfor = '100ms'";
    let (output, history) = run_schedule(
        folder.path(),
        &format!("--time 8s --system {}", text(&system)),
        schedule,
    );
    output.expect(0);
    let [replace, kill] = &history.faults()[..] else {
        panic!("{:?}", history.faults());
    };
    assert_eq!(
        (&kill.targets, kill.effective),
        (&replace.targets, Some(true))
    );
    assert!(kill.heal.unwrap().index < replace.heal.unwrap().index);
}

#[test]
#[ignore = "slow, in CI"]
fn a_fault_begins_while_a_node_is_made_a_voter_again() {
    let _lock = cluster_lock();
    // The pause keeps the cluster from agreeing until the third fault has begun.
    let schedule = "[[schedule]]\nat = '500ms'\nfault = 'member-change'\nlearner = true\nuntil = 'fault 2 injected'\nfor = '1m'
        [[schedule]]\nafter = 'fault 1 injected'\nfault = 'pause'\ntarget = 'all'\nuntil = 'fault 3 began'\nfor = '1m'
        [[schedule]]\nafter = 'fault 1 is joining'\nfault = 'pause'\nuntil = 'fault 2 ended'\nfor = '1m'
        [[schedule]]\nafter = ['fault 1 ended', '20 ok writes']\nfault = 'pause'\nfor = '100ms'\nends_run = true";
    let (_, history) = run_schedule(store().path(), "--time 5m", schedule);
    let faults = history.faults();
    assert!(faults[2].inject.unwrap().index < faults[0].heal.unwrap().index);
}

#[test]
#[ignore = "slow, in CI"]
fn a_join_that_has_failed_is_tried_again_before_the_end() {
    if !there_is("curl", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let add = ADD.replacen("curl", "test -e {here}/open && curl", 1);
    let joining = format!("{add}\njoin_args = ['-j']\njoin_order = 'start-first'");
    let system = definition(folder.path(), &joining);
    let [schedule, runs] = ["schedule.toml", "runs"].map(|name| folder.path().join(name));
    // Without the second fault's healing, the only further attempt might come before the test allows it.
    let faults = "[[schedule]]\nat = '500ms'\nfault = 'replace'\nwait_ms = 3000\nfor = '100ms'
        [[schedule]]\nafter = ['fault 1 ended', '100 ok writes']\nfault = 'pause'\nfor = '100ms'
        [[schedule]]\nafter = ['fault 2 ended', 'fault 1 healed']\nfault = 'pause'\nfor = '100ms'\nends_run = true";
    fs::write(&schedule, faults).unwrap();
    let files = [&system, &schedule, &runs].map(|path| text(path));
    let running = Running::start(command(&[
        "run",
        "--time",
        "90s",
        "--rate",
        "50",
        "--system",
        files[0],
        "--schedule",
        files[1],
        "--store",
        files[2],
    ]));
    eventually("the join has failed", || {
        running.has_said("could not go on")
    });
    fs::write(folder.path().join("open"), "").unwrap();
    running.finish().expect(0);
}

#[test]
#[ignore = "slow"]
fn a_join_that_never_ends_is_blamed_only_if_one_has_ended_before() {
    if !there_is("curl", "--version") {
        return;
    }
    let _lock = cluster_lock();
    let leave = "fault = 'member-change'\nwait_ms = 30000\nfor = '100ms'";
    let first = format!("[[schedule]]\nat = '500ms'\n{leave}\n");
    let both = format!("{first}[[schedule]]\nafter = 'fault 1 healed'\n{leave}");
    for (adds, schedule, code) in [(0, first, 3), (1, both, 1)] {
        let folder = store();
        let refusal =
            format!("touch {{here}}/adds; [ $(wc -l < {{here}}/adds) -ge {adds} ] && exit 1; curl");
        let add = ADD
            .replacen("curl", &refusal, 1)
            .replace("/members\"]", "/members && echo >> {here}/adds\"]");
        let system = definition(folder.path(), &add);
        let options = format!("--time 6s --recovery-limit 3s --system {}", text(&system));
        let (output, _) = run_schedule(folder.path(), &options, &schedule);
        output
            .expect(code)
            .says(&["never joined the cluster again"]);
    }
}
