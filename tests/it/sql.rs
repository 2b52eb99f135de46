//! SQL transactions: how reports show them, and which nodes serve them.

use std::fs;
use std::path::Path;

use histories::Outcome;
use skips::{Lacks, skip};

use crate::schema::assert_documented;
use crate::support::{
    Output, assert_nothing_left, cluster_lock, has_namespaces, only_run, read_json, run_in, store,
    text, whitewater,
};

const POSTGRESQL: &str = "/usr/lib/postgresql";
const MARIADB: &str = "/usr/sbin/mariadbd";

/// A run of `list-append` without faults; `None` if the database is not installed there.
fn run(installed: &str, store: &Path, options: &str) -> Option<Output> {
    if !Path::new(installed).exists() || !has_namespaces() {
        skip(
            Lacks::Program,
            format!("this needs {installed} and a sandbox"),
        );
        return None;
    }
    let _lock = cluster_lock();
    let options = format!("--workload list-append --faults none --timeout 10s {options}");
    let output = run_in(store, &options.split_whitespace().collect::<Vec<_>>());
    assert_nothing_left(store);
    Some(output)
}

#[test]
#[ignore = "slow"]
fn write_skew_is_shown_with_its_sql_in_every_report() {
    let store = store();
    let options = "--system postgresql --nodes 1 --time 30s --client-option isolation=repeatable-read \
                   --consistency-model serializable";
    let Some(output) = run(POSTGRESQL, store.path(), options) else {
        return;
    };
    let shown = [
        "G2-item (write skew)",
        "BEGIN ISOLATION LEVEL REPEATABLE READ;",
        "SELECT val FROM ww_lists0 WHERE id = 'k",
        "INSERT INTO ww_lists0 AS t VALUES ('k",
        "COMMIT;",
    ];
    output.expect(1).says(&shown);
    let folder = only_run(store.path());
    whitewater(&["check", text(&folder.join("history.jsonl"))])
        .expect(1)
        .says(&shown);
    let page = fs::read_to_string(folder.join("report.html")).unwrap();
    assert!(shown.iter().all(|text| page.contains(text)));
    let verdict = read_json(&folder.join("verdict.json"));
    assert_documented(&verdict);
    assert_eq!(verdict["transactions"][1]["statements"][0], shown[1]);
    assert!(verdict["keys"].as_u64() > Some(1), "{verdict}");
}

#[test]
#[ignore = "slow, in CI"]
fn replicas_answer_read_only_transactions_and_no_others() {
    for (installed, system) in [(POSTGRESQL, "postgresql"), (MARIADB, "mariadb")] {
        let store = store();
        // A standby may show a long fork, which snapshot isolation forbids.
        let options = format!(
            "--system {system} --nodes 2 --time 3s --client-option read_replicas=true \
             --consistency-model read-committed"
        );
        let Some(output) = run(installed, store.path(), &options) else {
            continue;
        };
        output
            .expect(0)
            .says(&["the digests of n1 and n2 are equal"]);
        let history =
            histories::read_file(&only_run(store.path()).join("history.jsonl"), None).unwrap();
        let mut answered = history.operations().to_vec();
        answered.retain(|it| it.outcome == Outcome::Ok && it.node.as_deref() == Some("n2"));
        assert!(!answered.is_empty(), "{system}");
        assert!(
            answered
                .iter()
                .all(|it| !it.input.to_string().contains("append")),
            "{system}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn repeatable_read_of_mariadb_is_snapshot_isolation_only_with_its_switch() {
    for (switch, time, code) in [("ON", "2s", 0), ("OFF", "30s", 1)] {
        let options = format!(
            "--system mariadb --time {time} --client-option isolation=repeatable-read \
             --system-option innodb-snapshot-isolation={switch}"
        );
        if let Some(output) = run(MARIADB, store().path(), &options) {
            output
                .expect(code)
                .says(&["checked against snapshot-isolation"]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn postgresql_without_xml_has_a_digest_that_tells_rows_apart() {
    let (_, builtin) = systems::built_in::ALL
        .iter()
        .find(|it| it.0 == "postgresql")
        .unwrap();
    let no_xml = "[[prepare]]\non = \"first\"\ncommand = [\"sh\", \"-c\", \"echo \\\"DELETE FROM pg_proc \
                  WHERE proname ~ 'xml'\\\" | {program.folder}/postgres --single -D {data} postgres\"]";
    // Asks the nodes once for the usual rows, and once with one more row for the primary alone.
    let usual = "from %I t'";
    assert!(builtin.contains(usual));
    let more = "from (table %1$I union all (select * from %1$I where {node.id} = 1 limit 1)) t'";
    for (rows, code, said) in [
        (usual, 0, "the digests of n1 and n2 are equal"),
        (more, 1, "digest of n2"),
    ] {
        let folder = store();
        let file = folder.path().join("postgresql.toml");
        let definition = builtin.replace(usual, rows);
        let settle = if code == 0 { "15000" } else { "500" };
        let definition = definition.replace("settle_ms = 15000", &format!("settle_ms = {settle}"));
        fs::write(&file, format!("{definition}\n{no_xml}\n")).unwrap();
        let options = format!("--system {} --time 1s", text(&file));
        if let Some(output) = run(POSTGRESQL, &folder.path().join("runs"), &options) {
            output.expect(code).says(&[said]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_that_cannot_replicate_ends_the_start_with_its_reason() {
    let (_, builtin) = systems::built_in::ALL
        .iter()
        .find(|it| it.0 == "mariadb")
        .unwrap();
    let definition = builtin
        .replace("master_port = {port.client}", "master_port = 3307")
        .replace("limit_ms = 60000", "limit_ms = 20000");
    let folder = store();
    let file = folder.path().join("mariadb.toml");
    fs::write(&file, definition).unwrap();
    let options = format!("--system {} --nodes 2 --time 1s", text(&file));
    if let Some(output) = run(MARIADB, &folder.path().join("runs"), &options) {
        output.expect(4).says(&[
            "n2 was not ready",
            "replication has not begun",
            "Last_IO_Error",
        ]);
    }
}

/// The standby would refuse every read, and the run would be valid without having tested it.
#[test]
fn locking_reads_on_a_standby_are_refused() {
    let options = "--system postgresql --workload list-append --client-option read_replicas=true \
                   --client-option shape.for_update=true";
    let options: Vec<&str> = options.split_whitespace().collect();
    run_in(store().path(), &options)
        .expect(2)
        .says(&["a standby cannot lock rows"]);
}
