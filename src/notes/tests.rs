use super::ending::{Nodes, Recovery, Replicas, Settled};
use super::incidents::{CutShort, Disturbance, LogFailures, NodeExit};
use super::messages::Messages;
use super::roles::tests::nemesis;
use super::roles::{LeaderChange, RoleChange};
use super::setup::{Availability, Capture, Consistency, Disk, Failover};
use super::versions::Version;
use super::*;

/// Reads the note from an event and writes it again. Returns `None` if it is malformed.
fn rewritten<N: Note>(json: &str) -> Option<String> {
    let event = nemesis(0, N::NAME, serde_json::from_str(json).expect(json));
    let note = N::last([event]).expect("has the name").ok()?;
    serde_json::to_string(&histories::to_value(&note)).ok()
}

#[track_caller]
fn is_kept<N: Note>(name: &str, json: &str) {
    assert_eq!(N::NAME, name);
    assert_eq!(rewritten::<N>(json).as_deref(), Some(json));
}

#[test]
fn notes_keep_their_released_names_and_json() {
    is_kept::<Disk>("disk", r#""ordered""#);
    is_kept::<Failover>("failover", "{}");
    is_kept::<Failover>("failover", r#"{"election_ms":300}"#);
    is_kept::<Availability>("availability", r#"{"wanted":"total"}"#);
    is_kept::<Consistency>("consistency", r#"{"models":["serializable"]}"#);
    is_kept::<Capture>("capture", r#"{"zero_unix_us":17}"#);
    is_kept::<Version>("version", r#"{"node":"n1","version":"3.5"}"#);
    is_kept::<LeaderChange>("leader", r#"{"leader":null}"#);
    is_kept::<LeaderChange>("leader", r#"{"leader":"n1","term":3}"#);
    is_kept::<RoleChange>("role", r#"{"node":"n1","silent":"refused"}"#);
    is_kept::<RoleChange>(
        "role",
        r#"{"node":"n1","leads":false,"role":"follower","term":3,"commit":9,"follows":"n2","term_is_kept":true}"#,
    );
    is_kept::<NodeExit>("node-exit", r#"{"node":"n1","text":"x","died_of":2}"#);
    is_kept::<Disturbance>("disturbance", r#""a host was silent""#);
    is_kept::<CutShort>("cut-short", r#""a host was lost""#);
    is_kept::<Messages>("messages", r#"{"operations":1,"all":{"sent":2}}"#);
    is_kept::<Settled>("settled", "null");
    is_kept::<LogFailures>(
        "log-failures",
        r#"{"count":0,"lines":[{"text":"x","count":2,"under":"fault 1"}],"unread":[]}"#,
    );
    is_kept::<Recovery>("recovery", r#"{"limit_ms":9,"took_ms":5}"#);
    is_kept::<Recovery>(
        "recovery",
        r#"{"limit_ms":9,"took_ms":null,"stalled_ms":0,"waited_ms":9,"decides":false}"#,
    );
    is_kept::<Nodes>(
        "nodes",
        r#"{"limit_ms":9,"problems":{"n9":null,"n10":"down"},"logs":{"n10":"bye"},"without_data":["n9"],"stalled_ms":0,"waited_ms":9}"#,
    );
    is_kept::<Replicas>(
        "replicas",
        r#"{"keys":2,"nodes":["n1"],"stalled_ms":0,"waited_ms":9}"#,
    );
    is_kept::<Replicas>(
        "replicas",
        r#"{"keys":2,"nodes":["n1","n2"],"digests":{"n1":"17"},"unasked":{"n2":"down"},"positions":{"n1":4},"advancing":[],"quiet_ms":5,"stalled_ms":0,"waited_ms":9}"#,
    );
}

#[test]
fn a_logged_failure_may_be_its_text_alone() {
    let today = r#"{"count":1,"lines":[{"text":"x","count":1}],"unread":[]}"#;
    let read = rewritten::<LogFailures>(r#"{"count":1,"lines":["x"]}"#);
    assert_eq!(read.as_deref(), Some(today));
}

#[test]
fn a_malformed_note_is_neither_missing_nor_harmless() {
    assert_eq!(rewritten::<Recovery>(r#"{"limit_ms":9}"#), None);
    assert_eq!(rewritten::<Nodes>(r#"{"limit_ms":9}"#), None);
    assert_eq!(rewritten::<Nodes>(r#"{"problems":{"n1":5}}"#), None);
    assert_eq!(rewritten::<LogFailures>(r#"{"count":0,"unread":5}"#), None);
    assert_eq!(rewritten::<Availability>(r#"{"wanted":"much"}"#), None);
    // A claim to lead counts even if its term cannot be read.
    let claim = rewritten::<RoleChange>(r#"{"node":1,"leads":true,"term":[]}"#);
    assert_eq!(claim.as_deref(), Some(r#"{"node":"1","leads":true}"#));
}
