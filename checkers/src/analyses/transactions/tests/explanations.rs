//! Tests what the reasons say.

use super::*;

#[test]
fn a_cycle_is_explained_step_by_step() {
    let row = "0-2 ok r1=[], a2=1; 1-3 ok r2=[], a1=1; 4-5 ok r1=[1], r2=[1]";
    let check = judge(row, Objects::Lists, &[]);
    let reason = check.reason.expect("invalid");
    for part in [
        "G2-item (1)",
        "operation 0 read key 1 before operation 1 wrote 1 there",
        "operation 1 read key 2 before operation 0 wrote 1 there",
    ] {
        assert!(reason.contains(part), "{reason}");
    }
    let last = check.details.last().expect("a summary of the models");
    assert!(
        last.contains("the strongest that nothing contradicts: strong-snapshot-isolation"),
        "{last}"
    );
}

#[test]
fn a_lost_update_names_its_key_and_list() {
    let row =
        "0-1 ok a1=1, a2=7; 2-5 ok r2=[7], a2=8; 3-6 ok r2=[7], a2=9; 7-8 ok r1=[1], r2=[7 8]";
    let check = judge(row, Objects::Lists, &[]);
    let anomalies = check.findings.expect("findings").anomalies;
    let lost = anomalies.iter().find(|it| it.kind == "lost-update");
    assert_eq!(
        lost.expect("a lost update").text,
        "key 2: operation 2 and operation 3 each read [7] and wrote another"
    );
}

#[test]
fn a_reason_names_its_pattern_first_and_all_its_transactions() {
    let rows = [
        (
            "0-1 ok a1=1; 2-3 ok r1=[]; 4-5 ok r1=[1]",
            "stale read: G-single-realtime (1): ",
            "operation 2 read key 1 before operation 0 wrote 1 there",
        ),
        (
            "0-1 ok a1=1; 2-3 ok r1=[1]; 4-5 ok r1=[]",
            "lost write: G-single-realtime (1): ",
            "operation 0 wrote 1 there, which the last read of that key lacks",
        ),
        (
            "0-1 ok a1=1; 2-9 ok r1=[1]; 4-5 ok r1=[]",
            "stale read: G-single-realtime (1): ",
            "operation 4 read key 1 before operation 0 wrote 1 there",
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2; 4-9 ok r1=[2]",
            "lost write: G0-process (1): ",
            "before operation 0 wrote 1 there, as operation 4 read [2]",
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2; 4-9 ok r1=[2 1]",
            "order reversed: G0-process (1): ",
            "as operation 4 read [2 1]",
        ),
        (
            "0-1 ok w1=1; 2-3 ok w1=2; 4-5 ok r1=1",
            "stale read: G-single-realtime (1): ",
            "operation 4 read 1 of key 1, which operation 0 wrote before operation 2 wrote 2",
        ),
        (
            "0-1 ok w1=1; 2-3 ok w1=2; 4-5 ok r1=1, w1=3",
            "lost update: G-single-realtime (1): ",
            "before operation 2 wrote 2 there, and the reader wrote there too",
        ),
        (
            "0-9 ok r1=nil, w1=1; 1-8 ok r1=nil, w1=2; 2-7 ok r1=nil, w1=3; 3-6 ok r1=nil, w1=4",
            "lost update: ",
            "operation 0 and operation 1 each read nil and wrote another, as did 2 others",
        ),
    ];
    for (row, start, step) in rows {
        let objects = match row.contains('[') {
            true => Objects::Lists,
            false => Objects::Registers,
        };
        let check = judge(row, objects, &[]);
        let json = serde_json::to_value(&check).expect("JSON");
        let pattern = json["findings"]["anomalies"][0]["pattern"].as_str();
        assert_eq!(pattern, start.split(':').next(), "{row}");
        let reason = check.reason.expect("invalid");
        assert!(
            reason.starts_with(start) && reason.contains(step),
            "{reason}"
        );
    }
}

#[test]
fn a_read_is_no_evidence_for_the_order_of_appends_that_it_lacks() {
    let row = "0-9 ok r2=[], a1=1, a3=1; 1-8 ok r3=[], a1=2, a2=1; 2-3 ok r1=[]";
    let check = judge(row, Objects::Lists, &[Consistency::SnapshotIsolation]);
    let reason = check.reason.expect("invalid");
    assert!(reason.contains("wrote key 1 before"), "{reason}");
    assert!(!reason.contains(", as operation"), "{reason}");
}
