//! A server as its README starts it: on localhost, by each transport, with an inferred leader, and
//! under `doctor`.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use skips::{Lacks, skip};
use tempfile::TempDir;

use crate::support::{
    Output, cluster_lock, has_namespaces, only_run, read_json, run_in, store, text, there_is,
    whitewater,
};

/// A copy of `examples/small-raft`.
struct Project(TempDir);

impl Project {
    fn new() -> Self {
        let (project, source) = (
            store(),
            concat!(env!("CARGO_MANIFEST_DIR"), "/examples/small-raft/."),
        );
        assert!(
            Command::new("cp")
                .args(["-r", source, text(project.path())])
                .status()
                .unwrap()
                .success()
        );
        Project(project)
    }

    fn runnable() -> Option<Self> {
        (has_namespaces() && there_is("python3", "--version")).then(Project::new)
    }

    fn path(&self, file: &str) -> String {
        text(&self.0.path().join(file)).to_owned()
    }

    #[track_caller]
    fn edit(&self, file: &str, old: &str, new: &str) {
        let before = fs::read_to_string(self.path(file)).unwrap();
        assert!(before.contains(old), "{old}");
        fs::write(self.path(file), before.replace(old, new)).unwrap();
    }

    fn run(&self, file: &str, options: &str) -> Output {
        let system = self.path(file);
        let args = ["--system", &system, "--keys", "1", "--clients", "3"]
            .into_iter()
            .chain(options.split(' '));
        run_in(Path::new(&self.path("runs")), &Vec::from_iter(args))
    }

    fn doctor(&self, file: &str) -> Output {
        let mut command = crate::support::command(&["doctor", "--system", &self.path(file)]);
        command.env("TMPDIR", self.0.path());
        crate::support::Running::start(command).finish()
    }

    fn events(&self) -> Vec<Value> {
        let history = fs::read_to_string(self.of_run("history.jsonl")).unwrap();
        history
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    }

    fn of_run(&self, file: &str) -> std::path::PathBuf {
        only_run(Path::new(&self.path("runs"))).join(file)
    }
}

const CALM: &str = "--faults none --time 2s";

/// Cuts off the inferred leader until another node leads and has taken writes.
fn fail_over(mode: &str) {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    let schedule = "[[schedule]]\nat = '200ms'\nfault = 'reset-connections'\ntarget = 'leader'\nfor = '5s'\nuntil = ['5 ok operations']\n\
        [[schedule]]\nat = '1s'\nfault = 'partition'\nshape = 'leader-alone'\nfor = '6s'";
    fs::write(project.path("schedule.toml"), schedule).unwrap();
    let options = format!(
        "--rate 60 --time 8s --schedule {}{mode}",
        project.path("schedule.toml")
    );
    project
        .run("lines.toml", &options)
        .expect(0)
        .says(&["inferred from heartbeats"]);
    let events = project.events();
    let fault = |id: u64, phase: &str| {
        events
            .iter()
            .position(|event| event["value"]["id"] == id && event["value"]["phase"] == phase)
            .unwrap()
    };
    assert_eq!(
        [1, 2].map(|id| &events[fault(id, "heal")]["value"]["effective"]),
        [true, true]
    );
    let writer_before = |at: usize| {
        &events[..at]
            .iter()
            .rfind(|event| event["type"] == "ok")
            .unwrap()["node"]
    };
    let cut_off = &events[fault(2, "begin")]["value"]["targets"][0];
    assert_eq!(writer_before(fault(2, "begin")), cut_off);
    assert_ne!(writer_before(fault(2, "heal")), cut_off);
    assert!(
        events
            .iter()
            .all(|event| event["f"] != "leader" && event["f"] != "role"),
        "a guess is no evidence"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn faults_between_peers_on_localhost_hit_the_inferred_leader() {
    fail_over("");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "slow, in CI"]
fn localhost_and_inference_work_in_a_deterministic_run() {
    fail_over(" --deterministic");
}

#[test]
#[ignore = "slow, in CI"]
fn without_a_switch_the_logs_or_the_writes_tell_the_leader() {
    let _lock = cluster_lock();
    for (removed, clue) in [
        (&["roles", "growth"][..], "log"),
        (&["roles", "growth", "events"], "writes"),
    ] {
        let mut definition: toml::Table =
            include_str!("../../systems/raft-kv.toml").parse().unwrap();
        definition.retain(|table, _| !removed.contains(&table));
        let project = Project::new();
        fs::write(project.path("blind.toml"), definition.to_string()).unwrap();
        project
            .run("blind.toml", "--plain --nodes 3 --faults none --time 5s")
            .expect(0);
        let events = project.events();
        let last = events.iter().rposition(|event| {
            event["f"] == "inferred-leader" && event["value"]["leader"].is_string()
        });
        let inferred = &events[last.unwrap()]["value"];
        assert_eq!(inferred["from"], clue);
        assert!(events.iter().any(|event| event["type"] == "ok"
            && event["f"] == "write"
            && event["node"] == inferred["leader"]));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_generated_client_answers_probes_and_asks_a_chosen_node() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let (_lock, folder) = (
        cluster_lock(),
        concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-kv"),
    );
    whitewater(&["init", "--client", "program", "--dir", &project.path("")]).expect(0);
    let mut definition: toml::Table = include_str!("../../examples/python-kv/replicated.toml")
        .replace("{here}", folder)
        .parse()
        .unwrap();
    let path = definition["roles"]["ask"]["http"]["path"].clone();
    definition["roles"]["ask"] = toml::toml!(client = [path]).into();
    definition["client"] =
        toml::toml!(program.command = ["python3", "{here}/mine-client.py"]).into();
    fs::write(project.path("mine.toml"), definition.to_string()).unwrap();
    project
        .doctor("mine.toml")
        .expect(0)
        .says(&["yes  `[roles]`", "yes  every node is a member"]);
}

#[test]
#[ignore = "slow, in CI"]
fn resp_and_a_command_line_client_serve_a_run() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    for file in ["resp.toml", "command.toml"] {
        project.run(file, CALM).expect(0);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn grpc_works_by_file_and_by_reflection() {
    let Some(project) = Project::runnable() else {
        return;
    };
    if !Command::new("python3")
        .args(["-c", "import grpc_tools, grpc_reflection"])
        .output()
        .unwrap()
        .status
        .success()
    {
        return skip(
            Lacks::Program,
            "no gRPC for Python (pip install grpcio-tools grpcio-reflection)",
        );
    }
    let _lock = cluster_lock();
    project.run("grpc.toml", CALM).expect(0);
    project.edit("grpc.toml", "proto = ", "# ");
    project.run("grpc.toml", CALM).expect(0);
    project.edit("grpc.toml", "\"Put\"", "\"Set\"");
    project
        .run("grpc.toml", CALM)
        .expect(2)
        .says(&["`client.grpc.operations.write.method`", "small.Store/Put"]);
}

#[test]
#[ignore = "slow, in CI"]
fn etcd_serves_the_generic_grpc_client_over_tls() {
    if there_is("etcd", "--version") && has_namespaces() {
        let (_lock, system) = (
            cluster_lock(),
            concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/examples/etcd-grpc/system.toml"
            ),
        );
        Project::new()
            .run(system, &format!("{CALM} --system-option tls=on"))
            .expect(0);
    }
}

#[test]
fn a_mistake_in_the_requests_exits_with_its_place() {
    for (file, old, new, said) in [
        (
            "kv.proto",
            "key = 1;",
            "key = ;",
            ["grpc.toml:15:", "kv.proto:13:16"],
        ),
        (
            "grpc.toml",
            "kv.proto",
            "no.proto",
            ["grpc.toml:15:", "no.proto"],
        ),
        (
            "grpc.toml",
            "\"Get\"",
            "\"Got\"",
            ["grpc.toml:19:", "small.Store/Get"],
        ),
        (
            "grpc.toml",
            "\"Status\"",
            "\"State\"",
            ["grpc.toml:11:", "`roles.ask.grpc.method`"],
        ),
        (
            "grpc.toml",
            "value = ",
            "valeu = ",
            ["grpc.toml:25:", "`valeu`"],
        ),
        (
            "grpc.toml",
            "= false",
            "= 'false'",
            ["grpc.toml:21:", "type bool"],
        ),
        (
            "grpc.toml",
            "/found",
            "/fonud",
            ["grpc.toml:21:", "`fonud`"],
        ),
        ("grpc.toml", "\"OK\"", "200", ["grpc.toml:26:", "NOT_FOUND"]),
        (
            "grpc.toml",
            "method = \"Get",
            "path = \"/Get",
            ["grpc.toml:19:", "does not use it"],
        ),
    ] {
        let project = Project::new();
        project.edit(file, old, new);
        project.run("grpc.toml", CALM).expect(2).says(&said);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_listens_elsewhere_is_named_with_its_address() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    project
        .run("lines.toml", "--hosts one,two,three")
        .expect(4)
        .says(&["only in the sandbox"]);
    project.edit(
        "lines.toml",
        "localhost = {",
        "ready.limit_ms = 6000\nports = {",
    );
    project
        .run("lines.toml", CALM)
        .expect(4)
        .says(&["listens on 127.0.0.1:8001, 127.0.0.1:9001", "[localhost]"]);
}

#[test]
#[ignore = "slow, in CI"]
fn the_version_behind_a_wrapper_is_recorded_and_nodes_may_share_a_port() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    project.edit(
        "lines.toml",
        "[\"python3\"]",
        "['sh']\nprogram.version.pattern = 'Python (3)'",
    );
    project.edit(
        "lines.toml",
        "args = [",
        r#"args = ['-c', 'cat | python3 "$@"', 'sh', "#,
    );
    project.edit("lines.toml", "8001", "[80, 80, 80]");
    project.run("lines.toml", CALM).expect(0);
    let programs = read_json(&project.of_run("programs.json"));
    assert_eq!(programs[1]["version"], "3", "{programs}");
}

#[test]
#[ignore = "slow, in CI"]
fn a_procfile_and_the_rules_that_doctor_prints_make_a_definition() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    whitewater(&[
        "init",
        "--procfile",
        &project.path("Procfile"),
        "--transport",
        "lines",
        "--dir",
        &project.path(""),
    ])
    .expect(0);
    let first = project.doctor("mine.toml").expect(2).says(&[
        "no   a missing key",
        "NOT_FOUND",
        "This promises",
    ]);
    for (advice, request) in first
        .stdout
        .split("Put these first")
        .skip(1)
        .zip(["GET {key}", "SET {key} {value}"])
    {
        let (rules, place) = (
            advice
                .split_once('\n')
                .unwrap()
                .1
                .split("\n\n")
                .next()
                .unwrap(),
            format!("{request}\"\nanswers = ["),
        );
        project.edit("mine.toml", &place, &format!("{place}\n{rules}\n"));
    }
    project.doctor("mine.toml").expect(0).says(&[
        "yes  a failover is seen",
        "yes  a node restarts",
        "yes  every node is a member",
    ]);
}

#[test]
#[ignore = "slow, in CI"]
fn doctor_finds_rules_and_patterns_that_are_wrong() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    project.edit(
        "resp.toml",
        "timing.",
        "events.leader = 'never logged'\ntiming.",
    );
    project.edit("resp.toml", "'term (", "'epoch (");
    project.edit(
        "resp.toml",
        "{ ok = \"body\" }",
        "{ ok = 'body' }, { status = 'error', ok = 'nil' }",
    );
    project.edit(
        "resp.toml",
        "matches = \"^OK$\"",
        "status = 'error', ok = 'nil' }, { status = 'string'",
    );
    project.doctor("resp.toml").expect(2).says(&[
        "no   a write is read back through each node",
        "no   a follower's refusal",
        "no   the rules also hold for a node without a majority",
        "`term` finds no number",
        "no   `events.leader`",
    ]);
}

#[test]
#[ignore = "slow"]
fn doctor_begins_with_requests_alone_and_sees_keys_collide() {
    let Some(project) = Project::runnable() else {
        return;
    };
    let _lock = cluster_lock();
    project.edit("lines.toml", "\nanswers", "\n# answers");
    project
        .run("lines.toml", "--time 1s")
        .expect(2)
        .says(&["has no `answers`", "doctor"]);
    project.doctor("lines.toml").expect(2).says(&[
        "yes  different keys",
        "Put these first",
        "NOT_FOUND",
    ]);
    project.edit("lines.toml", "\n# answers", "\nanswers");
    project.edit("lines.toml", "{key}", "only");
    project
        .doctor("lines.toml")
        .expect(2)
        .says(&["no   different keys", "returns the value of"]);
}

#[test]
fn doctor_names_a_missing_program() {
    let project = Project::new();
    whitewater(&[
        "doctor",
        "--system",
        &project.path("lines.toml"),
        "--binary",
        &project.path("unbuilt"),
    ])
    .expect(4)
    .says(&["there is no program", "unbuilt", "--binary"]);
}
