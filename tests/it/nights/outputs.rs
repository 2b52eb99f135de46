//! The files that options name, and standard output.

use std::fs;
use std::path::Path;

use super::{QUICK, sh};
use crate::support::{cluster_lock, only_run, store, there_is};

const CHECK: &str = "whitewater check h.csv --model register";

fn write_history(folder: &Path) {
    let history = "client,op,value,start,end\n1,write,1,0,5\n2,read,1,6,9\n";
    fs::write(folder.join("h.csv"), history).unwrap();
}

#[test]
fn no_command_overwrites_what_it_reads() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    write_history(here);
    let setup = format!(
        "{QUICK} --seed 1 || tar cf runs.tar runs; mv runs/campaign-1/2* .; mv $(ls -d 2* | head -1) run
         mkdir logs; ln h.csv logs/a.csv; whitewater init mine; : > mine.accepted.toml
         echo pass > model.py; cp model.py server; chmod +x server
         echo 'system = \"./mine.toml\"' > c.toml; echo 'system.name = \"./mine.toml\"' > p.toml"
    );
    sh(here, &setup).expect(0);
    for (command, file) in [
        ("check logs --model register --report", "h.csv"),
        ("check - --model register < h.csv --certificate", "h.csv"),
        (
            "check h.csv --model-program 'python3 model.py' --report",
            "model.py",
        ),
        ("convert h.csv --to edn --force", "logs/a.csv"),
        ("merge . --junit", "runs.tar"),
        (
            "merge runs.tar --against runs --summary",
            "runs/campaign-1/campaign.json",
        ),
        ("campaign c.toml --junit", "c.toml"),
        ("campaign c.toml --junit", "mine.toml"),
        ("campaign c.toml --junit", "server"),
        ("campaign c.toml --summary", "mine.accepted.toml"),
        ("campaign --plan p.toml --junit", "mine.toml"),
        ("shrink run --out", "run/plan.toml"),
        ("explain run --out", "run/verdict.json"),
    ] {
        let before = fs::read(here.join(file)).unwrap();
        let output = sh(here, &format!("whitewater {command} {file}"));
        output.expect(2).says(&["which this command reads"]);
        assert_eq!(fs::read(here.join(file)).unwrap(), before, "{command}");
    }
    for line in [
        &format!("{CHECK} --report new --certificate ./new"),
        &format!("{CHECK} --report - --json"),
        "whitewater merge runs --out m --summary m/junit.xml",
        "whitewater merge runs --out m --junit m/campaign.json",
    ] {
        sh(here, line).expect(2).says(&["would both write to"]);
    }
    sh(here, "whitewater merge runs --out /proc/merged")
        .expect(4)
        .says(&["failed to create /proc/merged", "--out DIR"]);
}

#[test]
fn a_document_has_standard_output_to_itself() {
    let store = store();
    write_history(store.path());
    let line = format!(
        "{CHECK} --certificate - > proof; {CHECK} --verify proof
         ln -s /dev/fd/1 link; echo first > all; whitewater convert h.csv link --to jsonl >> all
         test -L link; test $(head -1 all) = first; tail -n +2 all > h.jsonl
         whitewater convert h.csv - | cmp - h.jsonl
         mkfifo pipe; cat pipe > page & {CHECK} --report pipe; wait; test -p pipe; grep -q '</html>' page"
    );
    sh(store.path(), &line)
        .expect(0)
        .says(&["certificate accepted"]);
}

#[test]
fn a_full_standard_output_is_an_error_and_a_closed_one_is_not() {
    let store = store();
    write_history(store.path());
    for line in [
        CHECK,
        "whitewater convert h.csv -",
        "whitewater --help",
        "whitewater docs",
    ] {
        let full = sh(store.path(), &format!("{line} > /dev/full")).expect(4);
        assert_eq!(
            full.stderr
                .matches("failed to write standard output")
                .count(),
            1,
            "{full}"
        );
        let closed = format!("rm -f p; mkfifo p; exec 3<>p 4>p 3<&-; {line} >&4");
        let closed = sh(store.path(), &closed).expect(0);
        assert!(!closed.stderr.contains("failed"), "{closed}");
    }
}

#[test]
fn reports_give_no_commands_and_suggestions_are_quoted() {
    let (_lock, store) = (cluster_lock(), store());
    let line = format!(
        "{QUICK} --seed 1 --label '##[error]' --junit - --summary s.md || cat s.md runs/*/summary.txt
         whitewater run --nodes '##[error]' || whitewater init mine --dir 'my dir'"
    );
    let output = sh(store.path(), &line).expect(0);
    let output = output.says(&["<testsuites", "--system 'my dir/mine.toml'"]);
    assert!(
        !output.stdout.contains("##[") && !output.stderr.contains("##["),
        "{output}"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn the_log_of_a_client_program_is_limited() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let client = r#"
import json, sys
sys.stderr.write("first" + "x" * (8 << 20) + "last")
sys.stderr.flush()
for request in map(json.loads, sys.stdin):
    print(json.dumps({"type": "ok", "id": request.get("id")}), flush=True)
"#;
    let definition = r#"
name = "mine"
workloads = ["register"]
nodes = 1
program.candidates = ["python3"]
ports.client = 8000
node.args = ["-m", "http.server", "--bind", "{node.ip}", "{port.client}"]
client.program.command = ["python3", "{here}/client.py"]
client.program.open_timeout_ms = 60000
"#;
    fs::write(store.path().join("client.py"), client).unwrap();
    fs::write(store.path().join("mine.toml"), definition).unwrap();
    let options = "--time 1s --faults none --clients 1 --rate 20 --log-limit 1";
    let output = sh(
        store.path(),
        &format!("whitewater run --details --system ./mine.toml {options}"),
    );
    output.says(&["clients/client-0.log reached --log-limit"]);
    let run = only_run(&store.path().join("runs"));
    let log = fs::read_to_string(run.join("clients/client-0.log")).unwrap();
    assert!(log.len() < (1 << 19) + 100, "{}", log.len());
    assert!(log.starts_with("first") && log.ends_with("last") && !log.contains('\0'));
}
