use super::*;
use crate::judge::diagnosis::Diagnosis;
use crate::judge::diagnosis::tests::{history, report};

/// Returns the symptom that fails a run with this accepted problem, or else whether that showed.
fn outcome(workload: &str, entry: &str, steps: &str) -> String {
    let history = history(
        workload,
        &format!(
            "accepted [{{:symptom {entry} :reason :known}}]; n1 leads 2; n2 follows 2; {steps}"
        ),
    );
    let report = report(&history);
    match Diagnosis::of(&history, &report) {
        Some(found) => found.fingerprint().to_string(),
        None if report.checks.iter().any(|check| check.name == NAME) => "accepted".to_owned(),
        None => "none".to_owned(),
    }
}

#[test]
fn with_stale_reads_accepted_writes_must_be_linearizable_and_durable() {
    for (ending, expected) in [
        ("n2 read 2", "none"),
        ("n2 read 1; n2 read nil; all rest; n2 read 2", "accepted"),
        ("n2 read 1; n1 cas [1 3] -> true", "lost write"),
        (
            "n2 read 1; n1 kill; n2 leads 3; all rest; n2 read 1",
            "lost write",
        ),
        ("n2 read 1; n2 read 9", "unwritten value"),
        ("n2 read 1; n2 read 3; n1 write 3", "unwritten value"),
        (
            "n2 read 1; n1 write 3 ! busy; n2 read 3",
            "refused write took effect",
        ),
        (
            "n2 read 1; n2 leads 2",
            "broken invariant: one leader per term",
        ),
    ] {
        assert_eq!(
            outcome(
                "register",
                ":stale-read",
                &format!("n1 write 1; n1 write 2; {ending}")
            ),
            expected,
            "{ending}"
        );
    }
    for (last, expected) in [("a b ", "accepted"), ("b ", "lost write")] {
        let steps =
            format!(r#"n1 append "a "; n2 get nil; n1 append "b "; all rest; n1 get "{last}""#);
        assert_eq!(outcome("kv", ":stale-read", &steps), expected);
    }
}

#[test]
fn an_entry_accepts_only_what_it_names() {
    let forgets = ":broken-invariant :invariant :monotonic-terms";
    for (entry, ending, expected) in [
        (":stale-read :at :follower", "n2 read 1", "accepted"),
        (
            ":stale-read :at :follower",
            "n2 read 1; n1 read 1; n1 read 2",
            "stale read at the leader",
        ),
        (
            ":lost-write :after :kill",
            "n1 kill; all rest; n1 read 1",
            "accepted",
        ),
        (
            ":lost-write :after :kill",
            "n1 pause; all rest; n1 read 1; n1 kill",
            "lost write",
        ),
        (
            ":lost-write",
            "n2 read 1; n2 read 2",
            "stale read at a follower",
        ),
        (forgets, "n2 kill; n2 follows 1", "accepted"),
        (
            forgets,
            "n2 kill; n2 follows 1; n3 leads 2",
            "broken invariant: one leader per term",
        ),
    ] {
        assert_eq!(
            outcome(
                "register",
                entry,
                &format!("n1 write 1; n1 write 2; {ending}")
            ),
            expected,
            "{entry}: {ending}"
        );
    }
}
