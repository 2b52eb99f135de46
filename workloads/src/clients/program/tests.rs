//! Tests with well-behaved and misbehaving client programs.

use std::fs;

use histories::Value;
use tempfile::TempDir;

use super::*;
use crate::clients::testing::{NEVER_MS, invocation, nodes, program, short, transaction};

/// A client whose program is this shell script, with the folder of its log.
fn shell(script: &str) -> (Program, TempDir) {
    let folder = tempfile::tempdir().expect("a folder");
    let options = ProgramOptions {
        command: ["sh", "-c", script].map(str::to_owned).into(),
        log: Some(folder.path().join("log")),
        timeout_ms: NEVER_MS,
        open_timeout_ms: NEVER_MS,
        fail_pause_ms: 0,
        ..ProgramOptions::default()
    };
    let address = "127.0.0.1:9".parse().expect("an address");
    let mut client = Program::new(1, 0, nodes(&[address]), options);
    client.open(0);
    (client, folder)
}

/// Returns a script that answers `open`, and runs `then` for other lines with `$line` and `$id`.
fn opening(then: &str) -> String {
    let loop_head = r#"id=0; while read -r line; do id=$((id+1)); "#;
    let opens = r#"case "$line" in *'"open"'*) echo '{"type":"ok","id":'$id'}';; *) "#;
    format!("{loop_head}{opens}{then};; esac; done")
}

async fn run(script: &str) -> (String, Option<String>) {
    let (mut client, _folder) = shell(script);
    let completion = client.invoke(&invocation("write", 7)).await;
    (short(&completion), client.options.complaints.first())
}

#[tokio::test]
async fn valid_answers_become_outcomes() {
    let rows = [
        (r#"{"type":"ok","id":2,"value":[1,null]}"#, "ok [1 nil]"),
        (r#"{"type":"ok","id":2}"#, "ok nil"),
        (
            r#"{"type":"fail","id":2,"error":"why","node":"n1"}"#,
            "fail why",
        ),
        (r#"{"type":"info","id":2}"#, "info "),
    ];
    for (answer, expected) in rows {
        let (found, complaint) = run(&opening(&format!("echo '{answer}'"))).await;
        assert_eq!((found.as_str(), complaint), (expected, None));
    }
    let (mut client, _folder) = shell(&opening(r#"echo '{"type":"ok","id":'$id',"value":7}'"#));
    for _ in 0..3 {
        let completion = client.invoke(&invocation("read", Value::Nil)).await;
        assert_eq!(short(&completion), "ok 7");
    }
}

#[tokio::test]
async fn a_protocol_violation_raises_a_complaint() {
    let name = "the client program sh: ";
    let long = format!(
        "head -c {} /dev/zero | tr '\\0' x",
        running::LINE_BYTES_MAX + 9
    );
    let rows = [
        (
            opening("echo what?"),
            "info",
            "unexpected answer: \"what?\"",
        ),
        (
            opening(r#"echo '{"type":"ok","id":1,"value":7}'"#),
            "info",
            "unexpected answer: {",
        ),
        (
            opening(r#"echo '{"type":"ok","id":2,"vaule":7}'"#),
            "info",
            "unexpected answer: {",
        ),
        (
            opening(r#"echo '{"type":"ok","id":2,"value":1.5}'"#),
            "info",
            "unexpected answer: {",
        ),
        (
            opening(r#"echo '{"type":"ok","id":2,"node":"n9"}'"#),
            "info",
            "unexpected answer: no node is named \"n9\"",
        ),
        (
            opening("exit 3"),
            "info",
            "ended instead of answering: exit status: 3",
        ),
        (
            opening("printf '{\"ty'; exit 3"),
            "info",
            "ended instead of answering: exit status: 3, amid the line {\"ty",
        ),
        (
            opening(&long),
            "info",
            "unexpected answer: a line of more than 16777216 bytes",
        ),
        (
            // The script reads a line, so that it cannot exit before the request is written.
            "echo hello; read -r line".to_owned(),
            "fail",
            "unexpected answer: \"hello\"",
        ),
        (
            r#"read -r line; echo '{"type":"fail","id":1,"error":"no"}'"#.to_owned(),
            "fail",
            "unexpected answer: it did not open: \"no\"",
        ),
        (
            "read -r line; exit 4".to_owned(),
            "fail",
            "ended instead of answering: exit status: 4",
        ),
    ];
    for (script, outcome, why) in rows {
        let (found, complaint) = run(&script).await;
        assert!(
            found.starts_with(&format!("{outcome} {name}{why}")),
            "{found}"
        );
        let complaint = complaint.expect("a complaint");
        assert!(found.ends_with(&complaint), "{complaint}");
    }
}

#[tokio::test]
async fn a_program_may_report_positions_and_support_pinning() {
    // The script echoes the request.
    let echo = r#"printf '{"type":"ok","id":%s,"position":5,"as_of":9,"value":"%s"}\n' "$id" "$(echo "$line" | tr '"' .)""#;
    let opening =
        |can: &str| opening(echo).replace(r#""id":'$id'}"#, &format!(r#""id":'$id'{can}}}"#));
    let read = invocation("read", Value::Nil);
    let (mut client, _folder) = shell(&opening(""));
    let asked = "ok \"{.f.:.read.,.id.:2,.key.:.k.,.type.:.invoke.,.value.:null}\"";
    assert_eq!(short(&client.invoke(&read).await), asked);
    assert_eq!(client.position(), log_position(Some(5), Some(9), false));
    assert!(
        !client.keep_to(Some("n1"), false),
        "the program did not declare support"
    );

    let (mut client, _folder) = shell(&opening(r#","can":["node","stale"]"#));
    assert!(!client.keep_to(Some("n1"), false), "it has not opened yet");
    assert_eq!(short(&client.invoke(&read).await), asked);
    assert!(!client.keep_to(Some("n9"), false), "no such node");
    assert!(client.keep_to(Some("n1"), true));
    let found = short(&client.invoke(&read).await);
    let more = ".key.:.k.,.node.:.n1.,.stale.:true,";
    assert!(found.contains(more), "{found}");
    assert_eq!(client.position(), log_position(Some(5), None, true));
    assert!(client.keep_to(None, false));
    assert_eq!(
        short(&client.invoke(&read).await),
        asked.replace(":2", ":4")
    );
}

#[tokio::test]
async fn a_read_must_return_a_value() {
    let (mut client, _folder) = shell(&opening(r#"echo '{"type":"ok","id":'$id'}'"#));
    let completion = client.invoke(&invocation("read", Value::Nil)).await;
    let found = short(&completion);
    assert!(found.contains("an ok read without a value"), "{found}");
    // Treating missing read results as nil would report a false violation.
    for (value, expected) in [
        ("", "an ok txn without a value"),
        (
            r#","value":[]"#,
            "an ok txn with 0 steps where 1 were asked for",
        ),
    ] {
        let answer = format!(r#"echo '{{"type":"ok","id":'$id'{value}}}'"#);
        let (mut client, _folder) = shell(&opening(&answer));
        let asked = transaction(r#"[["r","k",null]]"#);
        let found = short(&client.invoke(&asked).await);
        assert!(found.contains(expected), "{found}");
        assert!(client.options.complaints.first().is_some());
    }
}

#[tokio::test]
async fn the_last_stderr_line_is_reported() {
    let (found, _) = run(&opening("echo 'Boom: no such thing' >&2; exit 1")).await;
    assert!(
        found.contains("standard error: \"Boom: no such thing\""),
        "{found}"
    );
}

#[tokio::test]
async fn stderr_is_reported_when_open_fails() {
    let (found, complaint) = run("read -r line; echo 'no licence' >&2; exit 4").await;
    assert!(found.ends_with("standard error: \"no licence\""), "{found}");
    assert!(complaint.is_some());
}

#[tokio::test]
async fn a_timeout_on_open_raises_a_complaint() {
    let (mut client, _folder) = shell("read -r line; sleep 1000");
    client.options.open_timeout_ms = 0;
    let found = short(&client.invoke(&invocation("write", 7)).await);
    assert!(
        found.ends_with("no answer within 0 ms (at open)"),
        "{found}"
    );
    assert!(client.options.complaints.first().is_some());
}

/// If a program never answers, its timeouts are no evidence about the system.
#[tokio::test]
#[ignore = "slow, in CI"]
async fn a_program_that_never_answers_raises_a_complaint() {
    let once = r#"if [ ! -e answered ]; then >answered; echo '{"type":"ok","id":'$id'}'; else sleep 1000; fi"#;
    for (script, answers) in [("sleep 1000", 0), (once, 1)] {
        let (mut client, folder) = shell(&opening(script));
        client.options.folder = Some(text(folder.path().to_owned()));
        let mut found = String::new();
        for process in 0..answers + u64::from(TIMEOUTS_MAX) {
            client.options.timeout_ms = if process < answers { NEVER_MS } else { 0 };
            client.open(process);
            found = short(&client.invoke(&invocation("write", 7)).await);
        }
        let is_to_blame = answers == 0;
        let complaint = client.options.complaints.first();
        assert_eq!(complaint.is_some(), is_to_blame, "{found}");
        assert_eq!(
            found.contains("5 operations in a row"),
            is_to_blame,
            "{found}"
        );
    }
}

#[tokio::test]
async fn an_operation_fails_if_the_program_cannot_start() {
    let (mut client, _folder) = shell("");
    for command in [vec![], vec!["/nowhere/at-all".to_owned()]] {
        client.options.command = command;
        let found = short(&client.invoke(&invocation("write", 7)).await);
        assert!(found.starts_with("fail the client program "), "{found}");
        assert!(found.contains("cannot be started: "), "{found}");
    }
    assert!(client.options.complaints.first().is_some());
}

#[tokio::test]
async fn a_timeout_is_unknown_and_restarts_the_program() {
    // Each instance records its PID in the folder. The first never answers an operation.
    let script = "echo $$ >>pids; [ $(wc -l <pids) = 1 ] && hang=1; ";
    let script = script.to_owned()
        + &opening(r#"if [ "$hang" ]; then sleep 1000; fi; echo '{"type":"ok","id":'$id'}'"#);
    let (mut client, folder) = shell(&script);
    client.options.folder = Some(text(folder.path().to_owned()));
    client.options.timeout_ms = 0;
    let found = short(&client.invoke(&invocation("write", 7)).await);
    assert_eq!(
        found,
        "info the client program sh: no answer within 500 ms (at write)"
    );
    assert_eq!(client.options.complaints.first(), None);
    client.options.timeout_ms = NEVER_MS;
    client.open(1);
    assert_eq!(
        short(&client.invoke(&invocation("write", 8)).await),
        "ok nil"
    );
    let pids = fs::read_to_string(folder.path().join("pids")).expect("the PID file exists");
    let pids: Vec<&str> = pids.lines().collect();
    assert_eq!(pids.len(), 2);
    // The second instance exits on `close`, before the client's drop returns.
    drop(client);
    let process = format!("/proc/{}", pids[1]);
    assert!(!std::path::Path::new(&process).exists());
}

#[tokio::test]
async fn a_new_process_is_opened_in_the_same_program() {
    let (mut client, folder) = shell(&("cat >>lines & ".to_owned() + &opening("true")));
    drop(folder);
    // Record the exact lines that the program receives.
    let folder = tempfile::tempdir().expect("a folder");
    client.options.folder = Some(text(folder.path().to_owned()));
    client.options.log = None;
    let script = r#"id=0; while read -r line; do echo "$line" >>lines; id=$((id+1)); "#.to_owned()
        + r#"echo '{"type":"ok","id":'$id'}'; done"#;
    client.options.command = vec!["sh".into(), "-c".into(), script];
    client.invoke(&invocation("write", 7)).await;
    client.open(10);
    client.invoke(&invocation("write", 8)).await;
    drop(client);
    let lines = fs::read_to_string(folder.path().join("lines")).expect("the input was recorded");
    let open = |id: u32, process: u32| {
        json!({"type": "open", "id": id, "client": 0, "process": process,
               "workload": "register", "timeout_ms": NEVER_MS,
               "nodes": [{"name": "n1", "address": "127.0.0.1:9"}]})
    };
    let invoke = |id: u32, value: u32| json!({"type": "invoke", "id": id, "f": "write", "key": "k", "value": value});
    let expected = [
        open(1, 0),
        invoke(2, 7),
        open(3, 10),
        invoke(4, 8),
        json!({"type": "close"}),
    ];
    let found: Vec<serde_json::Value> = lines
        .lines()
        .map(|line| serde_json::from_str(line).expect(line))
        .collect();
    assert_eq!(found, expected);
}

/// Runs an example client against this test's key-value server.
async fn example(command: Vec<String>) {
    let server = key_value_server::start().await;
    let options = ProgramOptions {
        command,
        timeout_ms: 20_000,
        open_timeout_ms: NEVER_MS,
        fail_pause_ms: 0,
        ..ProgramOptions::default()
    };
    let complaints = options.complaints.clone();
    let mut client = Program::new(1, 0, nodes(&[server]), options);
    client.open(0);
    let steps = [
        ("read", Value::Nil, "ok nil"),
        ("write", 7.into(), "ok nil"),
        ("read", Value::Nil, "ok 7"),
        ("cas", vec![Value::Int(8), Value::Int(9)].into(), "ok false"),
        ("cas", vec![Value::Int(7), Value::Int(9)].into(), "ok true"),
        ("read", Value::Nil, "ok 9"),
    ];
    for (f, value, expected) in steps {
        let found = short(&client.invoke(&invocation(f, value)).await);
        assert_eq!(found, expected, "{f}: {:?}", complaints.first());
    }
    let found = short(&client.invoke(&invocation("dance", Value::Nil)).await);
    assert!(found.starts_with("fail "), "{found}");
    assert_eq!(complaints.first(), None);
    // The server is gone: nothing was sent.
    drop(client);
}

mod key_value_server;

fn text(path: PathBuf) -> String {
    path.to_str().expect("a UTF-8 path").to_owned()
}

fn examples(folder: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("../examples")
        .join(folder)
}

#[tokio::test]
async fn the_example_in_python_works() {
    let Some(python) = program("python3", "python3-minimal") else {
        return;
    };
    let script = examples("client-python").join("client.py");
    example(vec![text(python), text(script)]).await;
}

#[tokio::test]
#[ignore = "slow, in CI"]
async fn the_example_in_go_works() {
    let Some(go) = program("go", "golang-go") else {
        return;
    };
    let folder = tempfile::tempdir().expect("a folder");
    let binary = folder.path().join("client");
    let built = std::process::Command::new(go)
        .arg("build")
        .arg("-o")
        .arg(&binary)
        .arg("client.go")
        .current_dir(examples("client-go"))
        .env("GOFLAGS", "-mod=mod")
        .status()
        .expect("go can be started");
    assert!(built.success());
    example(vec![text(binary)]).await;
}

#[tokio::test]
async fn a_probe_gets_the_programs_value_and_only_a_broken_program_a_complaint() {
    let can = r#","can":["probe"]"#;
    for (can, answer, expected, is_broken) in [
        (
            can,
            r#""ok","value":{"lag":0.5}"#,
            Ok(r#"{"lag":0.5}"#),
            false,
        ),
        (can, r#""ok","value":"a b""#, Ok("a b"), false),
        (can, r#""fail","error":"down""#, Err("down"), false),
        (can, r#""good""#, Err("unexpected answer"), true),
        ("", r#""ok""#, Err("takes no probes"), false),
    ] {
        let script = format!(
            r#"read -r line; echo '{{"type":"ok","id":1{can}}}'; read -r line
            case "$line" in *'"ask":["status"]'*) echo '{{"id":2,"type":{answer}}}';; esac; read -r line"#
        );
        let (client, folder) = shell(&script);
        let logs = folder.path().join("clients");
        let probers = Probers::new(Setting::new(1, client.nodes.clone(), "set", 1, logs));
        let words = ["status".to_owned()];
        let found = probers.ask(&client.options, "n1", &words, NEVER_MS).await;
        match (found.map_err(String::from), expected) {
            (Ok(found), Ok(expected)) => assert_eq!(found, expected),
            (Err(found), Err(expected)) => assert!(found.contains(expected), "{found}"),
            (found, _) => panic!("{answer}: {found:?}"),
        }
        assert_eq!(
            probers.complaints().first().is_some(),
            is_broken,
            "{answer}"
        );
    }
}

#[tokio::test]
async fn the_wait_goes_on_only_while_the_program_is_queued() {
    for readings in [&[0][..], &[5], &[9, 18, 20]] {
        let mut left = readings.iter().copied();
        let answer = timeout(10, || left.next().unwrap(), std::future::pending::<()>()).await;
        assert_eq!((answer, left.next()), (None, None));
    }
}
