//! System definition files: their schema, and definitions that are invalid or cannot run.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};

use crate::schema::assert_fits;
use crate::support::{
    Output, assert_nothing_left, cluster_lock, command, exclusive_lock, has_namespaces, run_in,
    store, text, there_is, whitewater,
};
use crate::systems::example;

#[test]
fn definitions_match_their_schema() {
    let folder = store();
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut files: Vec<PathBuf> = Vec::new();
    for folder in [
        root.join("systems"),
        example("python-kv"),
        example("python-txn"),
    ] {
        let entries = fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().path());
        files.extend(entries.filter(|path| {
            let is_toml = path.extension().is_some_and(|end| end == "toml");
            is_toml && path.file_name().is_some_and(|name| name != "Cargo.toml")
        }));
    }
    for (name, client) in [("mine", "http"), ("yours", "program")] {
        let to = ["init", name, "--client", client, "--dir"];
        whitewater(&[&to[..], &[text(folder.path())]].concat()).expect(0);
        files.push(folder.path().join(format!("{name}.toml")));
    }
    files.push(example("patroni").join("system.toml"));
    files.push(example("kafka").join("system.toml"));
    files.push(root.join("examples/annotated.toml"));
    assert!(files.len() >= 6, "{files:?}");
    for file in files {
        let definition: serde_json::Value =
            toml::from_str(&fs::read_to_string(&file).unwrap()).unwrap();
        assert_fits(&definition, "system.schema.json");
    }
    whitewater(&["systems", text(&root.join("examples/annotated.toml"))])
        .expect(0)
        .says(&["no   mine"]);
}

/// A system whose node is this shell script.
fn shell(script: &str, more: &str) -> String {
    format!(
        "name = \"mine\"\nworkloads = [\"register\"]\nnodes = 2\nports = {{ client = 8123 }}\n\
         client = {{ raft-kv = {{}} }}\n{more}\n[node]\nargs = [\"-c\", {script:?}]\n"
    )
}

const SHELL: &str = "program = { candidates = [\"sh\"] }";

/// Runs a definition, which must be refused or fail.
#[track_caller]
fn check(definition: &str, args: &[&str], code: i32, said: &[&str]) -> Output {
    let folder = store();
    let file = folder.path().join("mine.toml");
    fs::write(&file, definition).unwrap();
    let args = [&["--system", text(&file), "--time", "1s"], args].concat();
    let output = run_in(&folder.path().join("runs"), &args)
        .expect(code)
        .says(said);
    assert_nothing_left(folder.path());
    output
}

#[test]
#[ignore = "slow, in CI"]
fn a_failed_start_says_why_and_leaves_nothing() {
    let _lock = cluster_lock();
    let missing =
        "program = { candidates = [\"no-such-server\"], install = \"apt-get install it\" }";
    check(
        &shell("", missing),
        &[],
        4,
        &["no program no-such-server", "hint: apt-get install it"],
    );
    let old = "program = { candidates = [\"sh\"], version = { args = [\"-c\", \"echo v1.2\"], \
               pattern = 'v([0-9.]+)', minimum = \"1.10\" } }";
    check(
        &shell("", old),
        &[],
        4,
        &["has version 1.2, and at least 1.10 is needed"],
    );
    let dies = shell("echo no disk >&2; exit 3", SHELL);
    check(
        &dies,
        &[],
        4,
        &["node n1 ended unexpectedly with exit status 3", "no disk"],
    );
    let prepare =
        format!("{SHELL}\nprepare = [{{ command = [\"sh\", \"-c\", \"echo why; exit 9\"] }}]");
    check(
        &shell("", &prepare),
        &[],
        4,
        &["cannot prepare node n1", "exit status: 9", "why"],
    );
    let user = shell("", SHELL).replace("[node]", "[node]\nuser = \"no-such-user\"");
    check(&user, &[], 4, &["there is no user no-such-user"]);
    let hangs = shell(
        "sleep 600",
        &format!("{SHELL}\nready = {{ limit_ms = 300 }}"),
    );
    check(&hangs, &[], 4, &["node n1 was not ready within 300 ms"]);
}

#[test]
fn a_command_that_prepares_a_node_has_its_own_limit() {
    let _lock = cluster_lock();
    for (table, code, said) in [
        (
            "prepare",
            4,
            "did not end within 0.2 s (hint: its `limit_ms`",
        ),
        ("beside", 2, "`beside.0.limit_ms`"),
    ] {
        let step = format!("{SHELL}\n{table} = [{{ command = ['sleep', '600'], limit_ms = 200 }}]");
        check(&shell("", &step), &[], code, &[said]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_port_in_use_is_named() {
    let _lock = exclusive_lock();
    let taken = TcpListener::bind("127.77.0.1:8123");
    let _taken = taken.expect("the address is free");
    let said = ["127.77.0.1:8123 is in use by another program"];
    check(&shell("sleep 600", SHELL), &["--plain"], 4, &said);
}

#[test]
fn a_definition_that_is_wrong_is_refused_with_file_line_and_field() {
    let wrong = shell("", SHELL).replace("[node]", "[node]\nargz = 1");
    check(
        &wrong,
        &[],
        2,
        &["mine.toml:8: ", "`argz`", "did you mean `args`?"],
    );
    let wrong = shell("", SHELL).replace("[node]", "[node]\nuser\u{a0}= 1");
    check(&wrong, &[], 2, &["mine.toml:8: ", "a no-break space"]);
    let wrong = shell("{node.nam}", SHELL);
    check(
        &wrong,
        &[],
        2,
        &["mine.toml:8: `node.args.1`", "did you mean {node.name}?"],
    );
    check(
        &shell("", SHELL),
        &["--workload", "kv"],
        2,
        &["no workload `kv`"],
    );
    check(
        &shell("", SHELL),
        &["--bug", "stale-read"],
        2,
        &["has no bugs"],
    );
    let option = ["--system-option", "size=3"];
    check(
        &shell("", SHELL),
        &option,
        2,
        &["unknown option of mine `size`"],
    );
    let option = ["--client-option", "attempt=3"];
    check(
        &shell("", SHELL),
        &option,
        2,
        &["`attempt`", "did you mean `attempts`?"],
    );
    let excluded = shell(
        "",
        &format!("{SHELL}\nfaults.exclude = {{ kill = \"it must not\" }}"),
    );
    check(
        &excluded,
        &["--faults", "kill"],
        2,
        &["takes no fault kill: it must not"],
    );
}

#[test]
fn systems_lists_what_can_run_and_what_is_missing() {
    whitewater(&["systems"])
        .expect(0)
        .says(&["yes  raft-kv", "etcd"]);
    let folder = store();
    let file = folder.path().join("mine.toml");
    let missing =
        "program = { candidates = [\"no-such-server\"], install = \"apt-get install it\" }";
    fs::write(&file, shell("", missing)).unwrap();
    let output = whitewater(&["systems", "--json", "raft-kv", text(&file)]).expect(0);
    let listed = output.json();
    assert_eq!(listed[0]["available"], true, "{listed}");
    assert_eq!(listed[1]["available"], false, "{listed}");
    assert_eq!(listed[1]["remedy"], "apt-get install it", "{listed}");
    assert_eq!(listed[1]["lacks"][0]["field"], "[roles]", "{listed}");
    whitewater(&["systems", "zookeeper"]).expect(0).says(&[
        "lacks: events.vote: ",
        "voter-restarted",
        "lost-vote",
    ]);
    let mut unknown = command(&["systems", "etdc"]);
    let output = unknown.output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("did you mean `etcd`?"), "{said}");
}

#[test]
fn the_comments_of_a_new_definition_supply_all_that_it_lacks() {
    let folder = store();
    whitewater(&["init", "mine", "--dir", text(folder.path())]).expect(0);
    let file = folder.path().join("mine.toml");
    let written = fs::read_to_string(&file).unwrap();
    let (head, offered) = written.split_at(written.find("# [roles]").unwrap());
    let is_toml = |line: &&str| line.starts_with('[') || line.split(' ').nth(1) == Some("=");
    let lines = offered.lines();
    let lines = lines.map(|line| line.strip_prefix("# ").filter(is_toml).unwrap_or(line));
    fs::write(&file, head.to_owned() + &Vec::from_iter(lines).join("\n")).unwrap();
    let listed = whitewater(&["systems", "--json", text(&file)]).expect(0);
    assert_eq!(listed.json()[0]["lacks"], serde_json::json!([]));
}

#[test]
fn doctor_accepts_a_client_program_whose_mismatch_claims_nothing() {
    const CLIENT: &str = "
import json, sys
values = dict()
for asked in map(json.loads, sys.stdin):
    f, key, value, answer = asked.get('f'), asked.get('key'), asked.get('value'), dict(type='ok')
    if f == 'read':
        answer['value'] = values.get(key)
    elif f == 'write':
        values[key] = value
    elif f == 'cas' and values.get(key) == value[0]:
        values[key], answer['value'] = value[1], True
    elif f == 'cas':
        answer['type'] = 'fail'
    print(json.dumps(dict(answer, id=asked.get('id'))), flush=True)";
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let server = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs/id_server.py");
    let file = folder.path().join("mine.toml");
    let definition = format!(
        "name = 'mine'\nnodes = 1\nworkloads = ['register']\nports.client = 8080\n\
         faults.exclude.kill = 'no'\nprogram.candidates = ['python3']\nnode.args = ['{server}', '{{node.ip}}']\n\
         client.program.command = ['python3', '-c', {CLIENT:?}]"
    );
    fs::write(&file, definition).unwrap();
    whitewater(&["doctor", "--system", text(&file)])
        .expect(0)
        .says(&["-    a compare-and-set tells", "a mismatch is `fail`"]);
}
