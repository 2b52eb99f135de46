//! Tests that one trace has the lines of all processes, and that nodes notice nothing of it.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{ExitCode, Stdio};

use cluster::{Program, ProgramSpec, Sandbox, hidden, trace};

use crate::support::{args, own_command, succeed};

pub(crate) fn run(part: &[&str]) -> ExitCode {
    succeed(|| match part {
        ["command", file] => {
            trace::init(false);
            let _file = trace::into_file(Path::new(file));
            let sandbox = Sandbox::new(args(&["trace", "controller"]));
            assert!(sandbox.enter().unwrap().wait().success());
        }
        _ => print_what_a_node_sees(),
    })
}

fn print_what_a_node_sees() {
    tracing::debug!(target: "cluster", "starting a node");
    let (_node, pipes) = Program::start(ProgramSpec {
        name: "n1".into(),
        program: "sh".into(),
        args: args(&["-c", "env; ls -l /proc/self/fd"]),
        folder: "/".into(),
    })
    .unwrap();
    print!("{}", io::read_to_string(pipes.stdout).unwrap());
    assert_eq!(io::read_to_string(pipes.stderr).unwrap(), "");
}

pub(crate) fn stages() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("trace.log");
    let run = |filter: &str| {
        let mut command = own_command(&["trace", "command"]);
        let output = command.arg(&file).env("RUST_LOG", filter).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
    };
    let [_, stderr] = run("");
    assert_eq!((&*stderr, file.exists()), ("", false));

    let [node, stderr] = run("cluster=debug");
    for lines in [fs::read_to_string(&file).unwrap(), stderr] {
        for role in [" sandbox[", " init[1]", " controller[", " node["] {
            assert!(lines.contains(role), "{role} in {lines}");
        }
    }
    assert!(node.contains("RUST_LOG=cluster=debug"), "{node}");
    for leak in ["WHITEWATER_STAGE_TRACE", "trace.log"] {
        assert!(!node.contains(leak), "{leak} in {node}");
    }
}

pub(crate) fn agent() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = own_command(&[hidden::SUBCOMMAND, "agent"]);
    command.arg(folder.path().join("agent"));
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut agent = command.spawn().unwrap();
    let mut requests = agent.stdin.take().unwrap();
    let mut lines = BufReader::new(agent.stdout.take().unwrap()).lines();
    let mut ask = |request: &str, expected: &str| {
        writeln!(requests, "{request}").unwrap();
        assert!(
            lines.any(|line| line.unwrap().contains(expected)),
            "{expected}"
        );
    };
    let start = r#"{"id": 1, "ask": {"trace": {"role": "agent(a)", "filter": "debug"}}}"#;
    ask(start, r#"{"answer":{"id":1"#);
    ask(r#"{"id": 2, "ask": "kill"}"#, " agent(a)[");
    drop(requests);
    assert!(agent.wait().unwrap().success());
}
