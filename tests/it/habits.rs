//! A correct server is never invalid, whatever its habits and however it is defined.

use std::{fs, thread};

use crate::support::flawed_store::FlawedStore;
use crate::support::{Output, there_is};

/// Those of `tests/programs/correct_store.py` that every definition can describe.
const HABITS: [&str; 17] = [
    "lagging-replica",
    "applies-late",
    "second-group",
    "younger-group",
    "partial-groups",
    "idle-group",
    "repeats-votes",
    "omits-zero",
    "logs-caught-errors",
    "noisy-shutdown",
    "loads-slowly",
    "idle-entries",
    "witness",
    "redirects",
    "sheds-load",
    "drops-replies",
    "writes-after-error",
];

/// The ways to define it, each made of [`part`]s.
const DEFINITIONS: [&str; 10] = [
    "http",
    "lines",
    "transactions",
    "texts",
    "http roles",
    "http digest",
    "http events",
    "http trace",
    "lines trace events",
    "http roles digest events trace",
];

const NODES: &str = r#"
name = "correct"
nodes = 3
program.candidates = ["python3"]
ports.client = 8080
timing.election_ms = 0
node.args = ["-S", "{here}/store.py", "HABITS", "{node.id}", "{node.ip}", "{data}/../../log"]
"#;

fn part(name: &str) -> &'static str {
    match name {
        "http" => {
            r#"
            workloads = ["register"]
            client.http.answers = [{ status = 503, is = "fail" }, { status = 421, is = "redirect", to.pointer = "/leader" }]
            client.http.operations.write = { path = "/write/{key}/{value}", answers = [{ ok = "nil" }] }
            client.http.operations.read.path = "/read/{key}"
            client.http.operations.read.answers = [{ lacks = "/value", ok = "nil" }, { ok.pointer = "/value" }]"#
        }
        // It has no rule for any refusal, and takes 0 for a missing key.
        "lines" => {
            r#"
            workloads = ["register"]
            client.lines.operations.write = { send = "write/{key}/{value}", answers = [{ equals."/code" = 200, ok = "nil" }] }
            client.lines.operations.read.send = "read/{key}"
            client.lines.operations.read.answers = [
              { equals."/value" = 0, ok = "nil" },
              { has = "/value", ok.pointer = "/value" },
              { equals."/code" = 200, ok = "nil" },
            ]"#
        }
        "transactions" => {
            r#"
            workloads = ["rw-register"]
            client.http.answers = [{ status = 503, is = "fail" }, { status = 421, is = "fail" }]
            client.http.operations.txn = { method = "POST", path = "/", json = "{steps}", answers = [{ ok.pointer = "/results/*/value" }] }"#
        }
        "texts" => {
            r#"
            workloads = ["kv"]
            client.http.operations.get = { path = "/read/{key}", answers = [{ lacks = "/value", ok = "nil" }, { ok.pointer = "/value" }] }
            client.http.operations.put = { method = "POST", path = "/", json = [["w", "{key}", "{value}"]], answers = [{ ok = "nil" }] }
            client.http.operations.append = { method = "POST", path = "/", json = [["append", "{key}", "{value}"]], answers = [{ ok = "nil" }] }
            client.http.answers = [{ status = 503, is = "fail" }, { status = 421, is = "fail" }]"#
        }
        "roles" => {
            r#"
            roles.ask.http.path = "/status"
            roles.leads = { pointer = "/role", equals = "leader" }
            roles.term.pointer = "/term"
            roles.commit.pointer = "/commit"
            roles.term_is_kept = true"#
        }
        "digest" => {
            r#"
            replicas = { ask.http.path = "/digest", digest.pattern = '(?<position>\d+), "hash": (\d+)', settle_ms = 5000 }"#
        }
        "events" => {
            r"
            events.leader = 'group (?<group>\w+) term (?<term>\d+): leads'
            events.vote = 'group (?<group>\w+) term (?<term>\d+): votes for (?<candidate>\d+)'"
        }
        "events-without-groups" => "\nevents.leader = 'term (?<term>\\d+): leads'",
        "trace" => "\nraft = {}\nnode.env.TRACED = '1'",
        _ => panic!("there is no part {name}"),
    }
}

/// Restarts n1 on the way.
fn run(habits: &str, parts: &str, options: &str) -> Output {
    let definition =
        NODES.replace("HABITS", habits) + &String::from_iter(parts.split(' ').map(part));
    let store = FlawedStore::new(
        &definition,
        "fault = 'restart'\nat = '500ms'\nfor = '300ms'",
    );
    let write = |name, text| fs::write(store.0.path().join(name), text).unwrap();
    write("store.py", include_str!("../programs/correct_store.py"));
    if habits.contains("lagging-replica") || habits.contains("applies-late") {
        write(
            "flawed.accepted.toml",
            "[[accepted]]\nsymptom = 'stale-read'\nreason = 'Reads are local.'",
        );
    }
    store.whitewater(&format!(
        "run --system ./flawed.toml --schedule schedule.toml --time 2s --rate 150 --keys 2 --seed 1{options}"
    ))
}

/// Runs each row of habits, parts, exit code and text. They mostly wait, so several run at once.
fn expect(rows: &[(&str, &str, i32, &str)]) {
    if !there_is("python3", "--version") {
        return;
    }
    for rows in rows.chunks(3) {
        thread::scope(|scope| {
            for &(habits, parts, code, text) in rows {
                let thread = thread::Builder::new().name(format!("{habits} with {parts}"));
                let check = move || run(habits, parts, "").expect(code).says(&[text]);
                thread.spawn_scoped(scope, check).unwrap();
            }
        });
    }
}

fn expect_no_alarm(habits: &str) {
    expect(&DEFINITIONS.map(|parts| {
        // Nothing shows that a node without data has joined.
        match habits.contains("witness") && parts.contains("digest") {
            true => (habits, parts, 3, "n3 reported no digest"),
            false => (habits, parts, 0, ""),
        }
    }));
}

#[test]
#[ignore = "slow"]
fn no_habit_is_blamed_under_any_definition() {
    HABITS.into_iter().for_each(expect_no_alarm);
}

#[test]
#[ignore = "slow, in CI"]
fn a_server_with_all_habits_is_not_blamed_under_any_definition() {
    expect_no_alarm(&HABITS.join("+"));
}

#[test]
#[ignore = "slow, in CI"]
fn the_final_reads_wait_for_a_replica_that_lags_but_not_for_ever() {
    expect(&[
        ("lagging-replica", "http", 0, "ACCEPTED"),
        ("applies-late+STUCK-REPLICA", "http", 1, "n2"),
        ("applies-late+LOSES-WRITES", "http", 1, "lost write"),
    ]);
}

#[test]
#[ignore = "slow, in CI"]
fn each_raft_group_has_its_own_leaders_and_terms() {
    let (three, broken) = ("second-group+younger-group", "second-group+TWO-LEADERS");
    expect(&[
        (three, "http trace", 0, "3 groups"),
        (three, "http roles events", 0, ""),
        (three, "http trace events-without-groups", 3, "(?<group>"),
        (broken, "http trace", 1, "one leader per term"),
        (
            broken,
            "http events",
            1,
            "2 leaders in term 2 of Raft group a",
        ),
    ]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_caught_error_is_no_crash() {
    expect(&[
        (
            "logs-caught-errors",
            "http",
            0,
            "reported without an unexpected exit",
        ),
        ("logs-caught-errors+leaves", "http", 3, "exit status 0"),
    ]);
}

#[test]
#[ignore = "slow, in CI"]
fn zero_may_stand_for_a_missing_key() {
    if there_is("python3", "--version") {
        // New keys are read before their first write, and every other write is of 0.
        let (new_keys, zeros) = (" --ops-per-key 6", " --values few:2");
        run("zero-for-missing", "transactions", new_keys).expect(0);
        run("zero-for-missing", "http", new_keys)
            .expect(3)
            .says(&["UNKNOWN: a key that was never written reads as 0"]);
        run("zero-for-missing", "lines", zeros).expect(0);
        run("omits-zero", "http", zeros).expect(0);
    }
}

#[test]
fn a_client_that_misreads_each_text_does_not_blame_the_server() {
    expect(&[
        ("ends-lines", "texts", 3, "final space"),
        ("LOSES-WRITES", "texts", 1, ""),
    ]);
}
