//! TLS, logins and secret options, with real servers.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Stdio;

use crate::serve::Server;
use crate::support::{
    Running, assert_nothing_left, cluster_lock, command, has_namespaces, only_run, run_in, store,
    text, there_is, whitewater,
};

const SECRET: &str = "Xy7-open-sesame";

/// A Redis that has its password in a file and in its log, on a line that the report quotes.
const REDIS: &str = r#"name = "guarded"
nodes = 1
ports = { client = 6379 }
program = { candidates = ["redis-server"] }
options.password = { env = "GUARDED_PASSWORD" }
options.user = { default = "tester" }
node.args = ["{folder}/redis.conf"]
beside = [{ command = ["sh", "-c", "echo leaked {option.password}; exec sleep 600"] }]
logs.failures = ["leaked"]
tls = {}
login = { user = "{option.user}", password = "{option.password}" }
client.redis = {}

[[files]]
path = "{folder}/redis.conf"
text = """
bind {node.ip}
port 0
tls-port {port.client}
tls-ca-cert-file {tls.authority}
tls-cert-file {tls.certificate}
tls-key-file {tls.key}
protected-mode no
user default off
user tester on >{option.password} ~* +@all
"""
"#;

fn has(bytes: &[u8], wanted: &str) -> bool {
    memchr::memmem::find(bytes, wanted.as_bytes()).is_some()
}

/// Downloads the archive of a run, as a user of `serve` does.
fn archive(run: &Path) -> Vec<u8> {
    let mut serve = command(&[
        "serve",
        "--port",
        "0",
        "--store",
        text(run.parent().unwrap()),
    ]);
    let mut server = Server(serve.stderr(Stdio::piped()).spawn().unwrap());
    let mut said = BufReader::new(server.0.stderr.take().unwrap()).lines();
    let line = said.next().unwrap().unwrap();
    let (_, url) = line.split_once("http://").unwrap();
    let address = url.split('/').next().unwrap();
    let (mut stream, mut bytes) = (TcpStream::connect(address).unwrap(), Vec::new());
    let name = run.file_name().unwrap().display();
    write!(
        stream,
        "GET /{name}/?archive HTTP/1.0\r\nhost: {address}\r\n\r\n"
    )
    .unwrap();
    stream.read_to_end(&mut bytes).unwrap();
    bytes
}

#[test]
#[ignore = "slow, in CI"]
fn etcd_runs_over_tls() {
    if !there_is("etcd", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // Without faults, only clients that never rest are sure to meet on a key.
    let args = "--system etcd --system-option tls=on --faults none --time 2s --clients 3 --keys 1 --timeout 5s --recovery-limit 60s";
    let output = run_in(store.path(), &Vec::from_iter(args.split(' ')));
    output
        .expect(0)
        .says(&["VALID", "the digests of n1, n2 and n3 are equal"]);
    let log = fs::read(only_run(store.path()).join("nodes/n1/stderr.log")).unwrap();
    assert!(has(&log, "https://") && !has(&log, "insecure client requests"));
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow, in CI"]
fn a_secret_is_in_no_file_or_message_and_a_replay_needs_it_again() {
    if !there_is("redis-server", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let (file, runs) = (
        folder.path().join("guarded.toml"),
        folder.path().join("runs"),
    );
    fs::write(&file, REDIS).unwrap();
    let typed = format!("--system-option=password={SECRET}");
    let args = [
        "--system",
        text(&file),
        "--faults=none",
        "--time=1s",
        "--rate=50",
        "--clients=2",
        "--timeout=5s",
        "--verbose",
        &typed,
    ];
    let first = run_in(&runs, &args).expect(1).says(&["leaked ***"]);
    let run = only_run(&runs);
    let archive = archive(&run);
    assert!(has(&archive, "user tester on >***") && !has(&archive, SECRET));

    let replay = ["replay", text(&run), "--store", text(&runs)];
    whitewater(&replay)
        .expect(2)
        .says(&["the secret option password", "GUARDED_PASSWORD"]);
    let mut with_variable = command(&replay);
    with_variable.env("GUARDED_PASSWORD", SECRET);
    let again = Running::start(with_variable).finish().expect(1);
    let campaign = [
        "campaign",
        "--runs=1",
        "--fixed",
        "--run-time=1s",
        "--replays=0",
        "--store",
        text(&runs),
    ];
    let campaign = whitewater(&[&campaign[..], &args[..3], &args[4..]].concat()).expect(1);
    for output in [first, again, campaign] {
        assert!(
            !output.stdout.contains(SECRET) && !output.stderr.contains(SECRET),
            "{output}"
        );
    }
    for entry in walkdir::WalkDir::new(&runs).into_iter().flatten() {
        let bytes = fs::read(entry.path()).unwrap_or_default();
        assert!(!has(&bytes, SECRET), "{}", entry.path().display());
    }
}

#[test]
fn a_printed_definition_is_one_and_a_printed_recipe_has_its_schedule() {
    let folder = store();
    for name in ["etcd", "valkey"] {
        let file = folder.path().join("copy.toml");
        fs::write(
            &file,
            whitewater(&["systems", name, "--print"]).expect(0).stdout,
        )
        .unwrap();
        whitewater(&["systems", text(&file)])
            .expect(0)
            .says(&[name]);
    }
    whitewater(&["systems", "--print"]).expect(2);
    let known = whitewater(&["known", "--json"]).expect(0).json();
    let is_scheduled = |it: &&serde_json::Value| it["schedule"] == "pause-the-master";
    let name = known.as_array().unwrap().iter().find(is_scheduled).unwrap()["name"]
        .as_str()
        .unwrap();
    whitewater(&["known", name, "--print", "--binary", "/my server"])
        .expect(0)
        .says(&[
            "# whitewater run --system redis",
            "--binary '/my server' --schedule",
            "[[schedule]]",
        ]);
}

#[test]
#[ignore = "slow"]
fn rounds_cut_links_that_carry_tls() {
    if !has_namespaces() || !there_is("etcd", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let args = "--system etcd --system-option tls=on --system-option election-timeout=500 --system-option heartbeat-interval=50 --scenarios rounds --time 15s --rate 50 --seed 1";
    run_in(store.path(), &Vec::from_iter(args.split(' ')))
        .expect(0)
        .says(&["1 of 1 scenarios reached their state"]);
    let history = histories::read_file(&only_run(store.path()).join("history.jsonl"), None);
    let faults = history.unwrap().faults();
    assert!(
        faults
            .iter()
            .any(|fault| &*fault.kind == "cut-after" && fault.effective == Some(true))
    );
}
