//! Assertions, failpoints and the user's own tests, on the tutorial's server.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use skips::{Lacks, skip};

use crate::disks::has_disks;
use crate::support::ssh_hosts::Lab;
use crate::support::{
    Output, assert_nothing_left, cluster_lock, has_namespaces, only_run, read_json, run_in, store,
    text,
};
use crate::systems::example;

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs");

/// Runs the server after this line of Python, with these further tables, and returns the verdict too.
/// With a lab, it runs on the first host.
pub(crate) fn run(
    lab: Option<&Lab>,
    here: &Path,
    line: &str,
    tables: &str,
    args: &[&str],
) -> (Output, Value) {
    let server = fs::read_to_string(example("python-kv/server.py")).unwrap();
    let server = server.replace("def main():\n", &format!("def main():\n    {line}\n"));
    fs::write(here.join("server.py"), server).unwrap();
    let single = fs::read_to_string(example("python-kv/single.toml")).unwrap();
    let [system, runs] = ["mine.toml", "runs"].map(|it| here.join(it));
    fs::write(&system, single + tables).unwrap();
    let args = [&["--system", text(&system)], args].concat();
    let on_host = ["run", "--hosts", "h1", "--store", text(&runs)];
    let output = match lab {
        Some(lab) => lab.whitewater(&[&on_host[..], &args].concat()),
        None => run_in(&runs, &args),
    };
    assert_nothing_left(here);
    // A run that could not start has none.
    let verdict = only_run(&runs).join("verdict.json");
    let verdict = verdict.exists().then(|| read_json(&verdict));
    (output, verdict.unwrap_or_default())
}

fn check(verdict: &Value, name: &str) -> String {
    let mut checks = verdict["checks"].as_array().unwrap().iter();
    checks.find(|it| it["name"] == name).unwrap().to_string()
}

fn assertion(kind: &str, message: &str, condition: bool) -> Value {
    let place = json!({"file": "a.py", "begin_line": 7});
    json!({"antithesis_assert": {
        "id": message, "message": message, "assert_type": kind, "display_type": kind, "hit": true,
        "must_hit": true, "condition": condition, "location": place, "details": {"term": 3},
    }})
}

fn template(here: &Path, tests: &[(&str, &str)]) -> String {
    let folder = here.join("template");
    fs::create_dir(&folder).unwrap();
    for (name, script) in tests {
        fs::write(folder.join(name), format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(folder.join(name), Permissions::from_mode(0o755)).unwrap();
    }
    text(&folder).to_owned()
}

/// Runs one fault, with a command as the test. `await TEXT` in it waits for the history to have that.
fn run_fault(
    lab: Option<&Lab>,
    line: &str,
    tables: &str,
    fault: &str,
    test: &str,
) -> (Output, Value) {
    let (_lock, here) = (cluster_lock(), store());
    let file = here.path().join("faults.toml");
    fs::write(
        &file,
        format!("[[schedule]]\nat = '0s'\nfor = '5m'\n{fault}"),
    )
    .unwrap();
    let history = here.path().join("runs/*/history.jsonl");
    let test = format!(
        "await() {{ until grep -q \"$1\" {}; do sleep 0.1; done; }}; {test}",
        history.display()
    );
    let args = ["--time", "10m", "--schedule", text(&file), "--tests", &test];
    run(lab, here.path(), line, tables, &args)
}

/// Returns Python that writes what an SDK would for the assertion of [`fails_after_a_restart`].
fn without_sdk() -> String {
    let [held, failed] = [true, false].map(|it| assertion("always", "<b>first start", it));
    format!(
        "print('{failed}' if again else '{held}', flush=True, \
         file=open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'a'))"
    )
}

/// `statement` asserts that the variable `again` is false, at this place.
fn fails_after_a_restart(lab: Option<&Lab>, statement: &str, place: &str) {
    let (_lock, here) = (cluster_lock(), store());
    let line = format!(
        "again = os.path.exists(__file__ + '.ran'); open(__file__ + '.ran', 'w'); {statement}"
    );
    let args = ["--time", "10m", "--rate", "50", "--faults", "kill"];
    let (output, verdict) = run(lab, here.path(), &line, "", &args);
    output
        .expect(1)
        .says(&["\"<b>first start\" failed in n1", place]);
    assert!(check(&verdict, "assertions").contains("term"), "{verdict}");
    let report = only_run(&here.path().join("runs")).join("report.html");
    assert!(!fs::read_to_string(report).unwrap().contains("<b>first"));
}

#[test]
#[ignore = "slow, in CI"]
fn an_assertion_that_fails_after_a_restart_ends_the_run() {
    if has_namespaces() {
        fails_after_a_restart(None, &without_sdk(), "a.py:7");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_second_process_that_empties_the_sdks_file_erases_no_failure() {
    if !has_namespaces() {
        return;
    }
    let failed = assertion("always", "it stays", false);
    let file = "$ANTITHESIS_SDK_LOCAL_OUTPUT";
    let test = format!("echo '{failed}' >{file}; : >{file}");
    for mode in [&[][..], &["--deterministic"]] {
        if !mode.is_empty() && !cfg!(target_arch = "x86_64") {
            return skip(Lacks::X86, "deterministic runs need x86-64");
        }
        let (_lock, here) = (cluster_lock(), store());
        let args = [&["--faults", "none", "--tests", &test], mode].concat();
        let (output, _) = run(None, here.path(), "pass", "", &args);
        output.expect(1).says(&["\"it stays\" failed"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_assertions_of_the_python_sdk_are_read() {
    let found = Command::new("python3")
        .args(["-c", "import antithesis"])
        .output();
    if !found.is_ok_and(|it| it.status.success()) {
        skip(Lacks::Program, "Python lacks the package antithesis");
    } else if has_namespaces() {
        let statement = "from antithesis.assertions import always; \
            always(not again, '<b>first start', {'term': 3})";
        fails_after_a_restart(None, statement, "server.py:");
        let writer = format!("'python3', '{PROGRAMS}/sdk_writer.py'");
        is_tolerated_only_with_an_exit(&writer, "n1 wrote no assertion catalog");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_assertions_of_the_rust_sdk_are_read() {
    let target = concat!(env!("CARGO_TARGET_TMPDIR"), "/rust-sdk");
    let built = Command::new(env!("CARGO"))
        .args(["build", "--locked", "--examples", "--target-dir", target])
        .current_dir(format!("{PROGRAMS}/rust-sdk"))
        .output()
        .unwrap();
    assert!(built.status.success(), "{built:?}");
    let writer = format!("'{target}/debug/examples/writer'");
    is_tolerated_only_with_an_exit(&writer, "not reached: \"it has no argument\"");
}

/// `writer` is a command, as strings of Python, whose assertion fails under `io-error`. The node
/// exits with it.
fn is_tolerated_only_with_an_exit(writer: &str, coverage: &str) {
    if !has_disks() {
        return;
    }
    let fault = "fault = 'io-error'\noperation = 'write'\npath = 'probe'";
    for (reaction, test, code, said) in [
        ("exit", "await node-exit", 0, "the process exited"),
        // The verdict needs a process that had a second to exit.
        (
            "stay",
            "await failed-assertion; sleep 1",
            1,
            "the process ran on",
        ),
    ] {
        let line = format!(
            "import subprocess; threading.Thread(daemon=True, \
             target=lambda: os._exit(subprocess.call([{writer}, '{reaction}']) + 1)).start()"
        );
        let (output, _) = run_fault(None, &line, "", fault, test);
        output
            .expect(code)
            .says(&["\"writes succeed\" failed", said, coverage]);
    }
}

#[test]
#[ignore = "slow"]
fn assertions_failpoints_and_tests_work_with_a_node_on_a_host() {
    let Some(lab) = Lab::new(1) else {
        return;
    };
    fails_after_a_restart(Some(&lab), &without_sdk(), "a.py:7");
    crashes_with_an_excuse(Some(&lab));
    lab.assert_nothing_left();
}

#[test]
fn a_test_can_stop_a_fault() {
    if has_namespaces() {
        let test = "await 'phase.:.inject'; $ANTITHESIS_STOP_FAULTS 600; await 'phase.:.heal'";
        let (output, _) = run_fault(None, "pass", "", "fault = 'pause'", test);
        output.expect(0).says(&["held the faults back"]);
    }
}

#[test]
fn a_template_runs_in_order_and_only_a_failure_is_a_violation() {
    if !has_namespaces() {
        return;
    }
    let missed = assertion("sometimes", "rare", false);
    let driver = format!(
        "test -f ready && test $PORT = 8000 && echo '{missed}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl && touch driven"
    );
    for (last, code, said) in [
        ("test -f driven", 0, "no history was checked"),
        ("echo lost it; exit 3", 1, "lost it"),
    ] {
        let (_lock, here) = (cluster_lock(), store());
        let tests = [
            ("first_a", "touch ready"),
            ("singleton_driver_b", &driver),
            ("finally_c", last),
            ("helper_d", "exit 1"),
        ];
        let folder = template(here.path(), &tests);
        let args = ["--time", "10m", "--faults", "none", "--tests", &folder];
        let tables = "[tests.env]\nPORT = '{port.client}'";
        let (output, verdict) = run(None, here.path(), "pass", tables, &args);
        output.expect(code).says(&[said]);
        assert!(check(&verdict, "assertions").contains("not reached"));
    }
}

/// Runs a template for a second, without faults.
fn run_template(tests: &[(&str, &str)], args: &[&str]) -> Output {
    let (_lock, here) = (cluster_lock(), store());
    let folder = template(here.path(), tests);
    let args = [
        &["--time", "1s", "--faults", "none", "--tests", &folder],
        args,
    ]
    .concat();
    run(None, here.path(), "pass", "", &args).0
}

#[test]
fn a_last_test_that_cannot_follow_its_driver_is_no_pass() {
    if has_namespaces() {
        let tests = [
            ("serial_driver_a", "sleep 600"),
            ("anytime_b", "true"),
            ("finally_c", "true"),
        ];
        run_template(&tests, &["--test-limit", "100ms"])
            .expect(3)
            .says(&["finally_c did not run", "--test-limit"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_finally_test_waits_longer_for_drivers_than_an_eventually_test() {
    if has_namespaces() {
        let tests = [("serial_driver_a", "sleep 12"), ("finally_b", "false")];
        run_template(&tests, &[])
            .expect(1)
            .says(&["the test finally_b ended"]);
    }
}

#[test]
fn one_last_test_runs_and_it_may_destroy_the_state() {
    if has_namespaces() {
        let spoil = r#"mkdir spoiled && python3 -c "
import json, urllib.request as web
for key in {json.loads(line)[0] for line in open('../../nodes/n1/data/log.jsonl')}:
    web.urlopen(web.Request(f'http://$WHITEWATER_ADDRESSES/kv/{key}', b'{\"value\": -7}', method='PUT'))
""#;
        let tests = [
            ("anytime_a", "true"),
            ("finally_b", spoil),
            ("eventually_c", spoil),
        ];
        run_template(&tests, &["--workload", "register"])
            .expect(0)
            .says(&["never started"]);
    }
}

#[test]
fn a_broken_first_test_is_an_error_of_the_run() {
    if has_namespaces() {
        let tests = [("first_a", "echo no schema; exit 1"), ("anytime_b", "true")];
        run_template(&tests, &[])
            .expect(4)
            .says(&["first_a", "no schema"]);
    }
}

#[test]
fn a_failpoint_that_is_armed_by_a_restart_crashes_the_node_with_an_excuse() {
    if has_namespaces() {
        crashes_with_an_excuse(None);
    }
}

fn crashes_with_an_excuse(lab: Option<&Lab>) {
    // What the crate `fail` does at a point that every start passes.
    let line = "armed = os.environ.get('FAILPOINTS', ''); \
        armed.startswith('boot=') and (print(armed.split('(')[1], flush=True), os._exit(101))";
    let tables = "[failpoints]\nlibrary = 'fail-rs'\npoints = ['boot']";
    let fault = "fault = 'failpoint'\nuntil = ['fault 1 fired']";
    let (output, verdict) = run_fault(lab, line, tables, fault, "await 'fired.:true'");
    let output = output.expect(0).says(&["your tests"]);
    assert!(!output.stderr.contains("unexpectedly"), "{output}");
    assert!(check(&verdict, "node-exits").contains("valid"), "{verdict}");
}

#[test]
fn tests_that_cannot_run_are_refused() {
    for (tests, why) in [
        (&[("notes", "")], "it has no tests"),
        (&[("first_a", "")], "no test would run under the faults"),
    ] {
        let here = store();
        let folder = template(here.path(), tests);
        run_in(here.path(), &["--tests", &folder])
            .expect(2)
            .says(&[why]);
    }
}
