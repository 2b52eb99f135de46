//! A good and a bad history for each of Jepsen's anomalies.

use std::collections::BTreeSet;

use histories::Format;

use crate::analyses::kafka;
use crate::limits::Budget;
use crate::results::Verdict::{self, Invalid, Unknown, Valid};
use crate::results::{Check, tests::assert_facts_are_typed};

/// Writes a history in EDN. `;` separates operations in sequence, and `|` concurrent ones. Each
/// has a process, with `?` if its outcome is unknown or `!` if it failed, and then `crash`,
/// `assign x y`, `seek x`, `subscribe x`, or steps that commas separate: `send x 7@0`, `send x 7`,
/// `poll x 7@0 8@1`, `poll x`, `poll`, `blank` for a poll without a result, and `rebalance x`.
pub(super) fn edn(row: &str) -> String {
    let group = |group: &str| {
        let (begins, ends): (String, String) = group.split('|').map(events).unzip();
        begins + &ends
    };
    row.split(';').map(group).collect()
}

/// Returns the invocation and the completion of an operation.
pub(super) fn events(operation: &str) -> (String, String) {
    let (process, steps) = operation.trim().split_once(' ').unwrap();
    let kind = match process.chars().last() {
        Some('?') => "info",
        Some('!') => "fail",
        _ => "ok",
    };
    let pair = |word: &&str| match word.split_once('@') {
        Some((message, offset)) => format!("[{offset} {message}]"),
        None => (*word).to_owned(),
    };
    let (mut f, mut asked, mut got, mut field) = ("txn", vec![], vec![], String::new());
    for step in steps.split(',') {
        let (before, after) = match Vec::from_iter(step.split_whitespace())[..] {
            ["send", key, sent] => (
                format!("[:send {key} {}]", sent.split('@').next().unwrap()),
                format!("[:send {key} {}]", pair(&sent)),
            ),
            ["poll", key, ref pairs @ ..] => {
                let pairs: String = pairs.iter().map(pair).collect();
                ("[:poll]".to_owned(), format!("[:poll {{{key} [{pairs}]}}]"))
            }
            ["poll"] => ("[:poll]".to_owned(), "[:poll {}]".to_owned()),
            ["blank"] => ("[:poll]".to_owned(), "[:poll]".to_owned()),
            ["rebalance", key] => {
                field = format!(":rebalance-log [{{:type :revoked, :keys [{key}]}}]");
                continue;
            }
            ["seek", ref keys @ ..] => {
                (f, field) = ("assign", ":seek-to-beginning? true".to_owned());
                (keys.join(" "), keys.join(" "))
            }
            [name, ref keys @ ..] => {
                f = name;
                (keys.join(" "), keys.join(" "))
            }
            [] => panic!("an empty step in {operation}"),
        };
        asked.push(before);
        got.push(after);
    }
    let process = process.trim_end_matches(['?', '!']);
    let event = |kind: &str, value: Vec<String>, field: &str| {
        let value = value.concat();
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value [{value}] {field}}}\n")
    };
    let known = if f == "assign" { &field[..] } else { "" };
    (event("invoke", asked, known), event(kind, got, &field))
}

pub(super) fn judge(edn: &str, ww_deps: bool) -> Check {
    let history = histories::read("h", edn.as_bytes(), Some(Format::Edn)).unwrap();
    let ops = kafka::unpack(&history.operations());
    kafka::judge(&ops, None, ww_deps, &Budget::of_memory(u64::MAX))
}

pub(super) fn kinds(check: &Check) -> BTreeSet<&'static str> {
    let anomalies = &check.findings.as_ref().unwrap().anomalies;
    anomalies.iter().map(|anomaly| anomaly.kind).collect()
}

/// Asserts the verdict of each row after `start`, and all kinds of its anomalies.
#[track_caller]
fn rows(start: &str, rows: &[(&str, Verdict, &[&str])]) {
    for (row, verdict, expected) in rows {
        let check = judge(&edn(&format!("{start}{row}")), false);
        let expected = BTreeSet::from_iter(expected.iter().copied());
        let found = (check.verdict, kinds(&check));
        assert_eq!(found, (*verdict, expected), "{row}\n{check:#?}");
        assert_facts_are_typed(&check, None);
        for anomaly in check.findings.unwrap().anomalies {
            assert!((1..=3).contains(&anomaly.operations.len()), "{anomaly:#?}");
        }
    }
}

/// Four messages at offsets with a gap, all polled.
const FOUR: &str =
    "0 send x 1@0, send x 2@1; 0 send x 3@5; 0 send x 4@6; 9 poll x 1@0 2@1 3@5 4@6; ";

#[test]
fn an_offset_has_one_message_and_a_message_one_offset() {
    let clash: &[&str] = &["inconsistent-offsets"];
    rows(
        FOUR,
        &[
            ("1 poll x 1@0", Valid, &[]),
            ("1 send x 5@6", Invalid, clash),
            ("1? send x 5; 2 poll x 5@6", Invalid, clash),
            // A transaction that may have aborted claims no offset, until it is seen to commit.
            ("1? send x 5@6, send y 1", Valid, &[]),
            ("1? send x 5@6, send y 1; 2 poll y 1@3", Invalid, clash),
            ("1! send x 5@6", Valid, &[]),
            ("1 poll x 4@7", Invalid, &["duplicate"]),
            ("1! poll x 4@7", Invalid, &["duplicate"]),
            ("1 send x 4@7; 2 poll x 4@7", Valid, &[]),
            ("1 send y 1@0; 2 poll y 1@0", Valid, &[]),
        ],
    );
}

#[test]
fn polls_return_only_committed_messages() {
    let own = &["precommitted-read"];
    rows(
        FOUR,
        &[
            ("1? send x 5; 2 poll x 5@7", Valid, &[]),
            ("1! send x 5; 2 poll x 5@7", Invalid, &["G1a"]),
            ("1! send x 5; 2! poll x 5@7", Valid, &[]),
            ("1! send x 5; 1 send x 5@7; 2 poll x 5@7", Valid, &[]),
            ("2 poll x 5@7", Invalid, &["unexpected"]),
            ("2 poll x 5@7; 1 send x 5@7", Invalid, &["unexpected"]),
            ("2 poll x 5@7 | 1 send x 5@7", Valid, &[]),
            ("1 send x 5@7, poll x 4@6; 1 poll x 5@7", Valid, &[]),
            ("1 send x 5@7, poll x 5@7", Invalid, own),
            ("1! send x 5@7, poll x 5@7", Invalid, own),
        ],
    );
}

#[test]
fn a_message_below_a_polled_one_is_lost() {
    let lost = &["lost-write"];
    rows(
        "0 send x 1@0; 0 send x 2@1; ",
        &[
            ("1 poll x 2@1; 2 poll x 1@0", Valid, &[]),
            ("1 poll x 2@1", Invalid, lost),
            ("1 poll x 2@1; 2! poll x 1@0", Invalid, lost),
            // The poll that timed out may have consumed it, and nobody has looked again.
            ("1 assign y; 2? blank; 1 poll x 2@1", Unknown, &[]),
            ("2? blank; 1 seek x; 1 poll x 2@1", Invalid, lost),
        ],
    );
    rows(
        "0? send x 1@0, send y 1; 1 send x 2@1; 2 poll x 2@1; ",
        &[("3 poll y", Valid, &[]), ("3 poll y 1@0", Invalid, lost)],
    );
}

#[test]
fn a_message_is_unseen_only_if_final_polls_looked_for_it() {
    rows(
        "1 assign x; 0 send x 1@0; 1 poll x 1@0; 0 send y 1@0; ",
        &[
            ("2 seek x y; 2 poll y 1@0", Valid, &[]),
            ("2 seek x y; 2 poll", Invalid, &["unseen"]),
            ("1 poll; 2 assign y; 2 poll y", Invalid, &["unseen"]),
            ("0? send x 2@1; 2 seek x y; 2 poll y 1@0", Valid, &[]),
            ("1 poll", Unknown, &[]),
            ("2 seek x y", Unknown, &[]),
            ("2! seek x y; 2 poll", Unknown, &[]),
            ("2 seek x y; 2? blank", Unknown, &[]),
            ("2 seek x y; 2 poll; 0 send y 2@1", Unknown, &[]),
            ("2 seek x y; 2 blank; 2 poll", Unknown, &[]),
            ("2 seek x y; 2 poll y 1@0; 2 blank", Unknown, &[]),
        ],
    );
    rows("", &[("0 assign x; 0 poll", Unknown, &[])]);
}

#[test]
fn a_process_polls_on_from_where_it_stopped() {
    let (skip, back): (&[&str], &[&str]) = (&["poll-skip"], &["nonmonotonic-poll"]);
    let overlooked = &["jumps after an empty poll"];
    rows(
        &format!("{FOUR}1 poll x 1@0 2@1; "),
        &[
            ("1 poll x 3@5", Valid, &[]),
            ("1 poll x 4@6", Invalid, skip),
            ("1 poll x 2@1", Invalid, back),
            ("2 poll x 4@6; 3 poll x 2@1", Valid, &[]),
            ("1 poll; 1 poll x 4@6", Invalid, skip),
            ("1 poll x; 1 poll x 4@6", Valid, overlooked),
            ("1 assign y; 1 poll x 4@6", Valid, &[]),
            ("1? assign y; 1 poll x 2@1", Valid, &[]),
            ("1! assign y; 1 poll x 2@1", Invalid, back),
            ("1 assign x y; 1 poll x 4@6", Invalid, skip),
            ("1 assign x y; 1 poll x 2@1", Invalid, back),
            ("1? crash; 1 poll x 1@0", Valid, &[]),
            ("1 debug-topic-partitions x; 1 poll x 1@0", Invalid, back),
            ("2 subscribe x; 1 poll x 4@6", Valid, skip),
            ("1 subscribe x; 1 poll x 1@0", Valid, back),
            ("1! poll x 3@5; 1? poll x 3@5; 1 poll x 3@5", Valid, &[]),
            ("1! poll x 3@5; 1! poll x 4@6", Invalid, skip),
            ("1 blank; 1 poll x 4@6", Unknown, &[]),
            ("1 seek x; 1 poll x 1@0", Valid, &[]),
            ("1 assign x; 1 poll x 1@0", Unknown, &["doubtful jumps"]),
            ("2 seek x; 1 assign x; 1 poll x 1@0", Invalid, back),
        ],
    );
}

#[test]
fn the_polls_of_one_operation_are_in_order_unless_it_is_rebalanced() {
    let (skip, back): (&[&str], &[&str]) = (&["int-poll-skip"], &["int-nonmonotonic-poll"]);
    rows(
        FOUR,
        &[
            ("1 poll x 2@1 3@5, poll x, poll x 4@6", Valid, &[]),
            ("1 poll x 1@0 3@5", Invalid, skip),
            ("1 poll x 1@0, poll x, poll x 3@5", Invalid, skip),
            ("1 poll x 2@1 1@0", Invalid, back),
            ("1? poll x 2@1, poll x 2@1", Invalid, back),
            ("1 poll x 1@nil 3@nil", Invalid, skip),
        ],
    );
    rows(
        &format!("{FOUR}1 subscribe x; "),
        &[
            ("1 poll x 1@0, poll x 3@5, rebalance x", Valid, &[]),
            ("1 poll x 1@0, poll x 1@0, rebalance x", Valid, &[]),
            ("1 poll x 1@0, poll x 3@5, rebalance y", Invalid, skip),
            ("1 poll x 1@0, poll x 3@5", Unknown, &["doubtful jumps"]),
            ("1 poll x 1@0 3@5", Invalid, skip),
        ],
    );
}

#[test]
fn the_sends_of_a_process_move_forward() {
    let (back, inner): (&[&str], &[&str]) = (&["nonmonotonic-send"], &["int-nonmonotonic-send"]);
    rows(
        "1? send x 1; 2? send x 2; 3? send x 3; 9 poll x 1@0 2@1 3@2; ",
        &[("4 send y 1@0, send y 2@5; 9 poll y 1@0 2@5", Valid, &[])],
    );
    for (sends, verdict, kinds) in [
        ("0 send x 1@0; 0 send x 3@2; 1 send x 2@1", Valid, &[][..]),
        ("0 send x 1@0; 0 send x 3@2; 0 send x 2@1", Invalid, back),
        ("0 send x 1@0; 0 send x 3; 0? send x 2", Invalid, back),
        ("1 send x 1@0; 0? send x 3; 0 send x 2@1", Valid, &[]),
        ("0 send x 1, send x 2, send x 3; 1? crash", Valid, &[]),
        ("0 send x 1; 0 send x 3@2, send x 2@1", Invalid, inner),
        ("0 send x 1; 0? send x 3, send x 2", Invalid, inner),
        (
            "0 send x 1, send x 3; 1 send x 2",
            Valid,
            &["int-send-skip"],
        ),
        ("0 send x 2, send x 3; 0 assign y; 0 send x 1", Valid, &[]),
        (
            "0 send x 2, send x 3; 0 assign x; 0 send x 1",
            Invalid,
            back,
        ),
    ] {
        rows(sends, &[("; 9 poll x 1@0 2@1 3@2", verdict, kinds)]);
    }
}

#[test]
fn cycles_are_violations_unless_sends_are_ordered_too() {
    let both = "; 8 poll x 1@0 2@1; 9 poll y 1@0 2@1";
    // Each row has its cycle without and with `ww_deps`, and the steps of the latter.
    for (row, end, plain, ordered, steps) in [
        (
            "0 send x 1@0 | 1 poll x 1@0, send y 1@0",
            "; 2 poll y 1@0",
            None,
            None,
            0,
        ),
        (
            "0 send x 1@0, poll y 1@0 | 1 send y 1@0, poll x 1@0",
            "",
            Some("G1c"),
            Some("G1c"),
            2,
        ),
        (
            "0 send x 1@0, send y 2@1 | 1 send x 2@1, send y 1@0",
            both,
            None,
            Some("G0"),
            2,
        ),
        (
            "0 send x 2@1; 1 send x 1@0",
            "; 2 poll x 1@0 2@1",
            None,
            Some("G0"),
            2,
        ),
        (
            "0 send x 1@0, send y 2@1 | 1 poll x 1@0, send y 1@0",
            "; 2 poll y 1@0 2@1",
            None,
            Some("G1c"),
            2,
        ),
    ] {
        let edn = edn(&format!("{row}{end}"));
        let (without, with) = (judge(&edn, false), judge(&edn, true));
        assert_eq!(kinds(&without), BTreeSet::from_iter(plain), "{row}");
        assert_eq!(without.verdict, plain.map_or(Valid, |_| Invalid), "{row}");
        assert_eq!(kinds(&with), BTreeSet::from_iter(ordered), "{row}");
        assert_eq!(with.verdict, Valid, "{row}");
        let anomalies = with.findings.unwrap().anomalies;
        let cycle = anomalies.first().and_then(|it| it.whole_cycle());
        assert_eq!(cycle.map_or(0, <[_]>::len), steps, "{row}");
    }
}

#[test]
fn real_time_closes_a_cycle() {
    let (begin, end) = events("0 send x 1@0, poll y 1@0");
    let inside = edn("1 poll x 1@0; 3 poll; 3 poll; 2 send y 1@0");
    let check = judge(&format!("{begin}{inside}{end}"), false);
    let reason = "G1c (1): operation 7 sent 1 to key \"y\", and operation 0 polled it; \
                  operation 0 sent 1 to key \"x\", and operation 1 polled it; \
                  operation 1 ended before operation 7 began";
    assert_eq!(check.reason.as_deref(), Some(reason));
}

#[test]
fn a_number_and_its_text_name_one_log() {
    rows(
        "0 send 4 1@0; 1 seek 4; ",
        &[
            ("1 poll \"4\" 1@0", Valid, &[]),
            ("1 poll \"04\" 1@0", Invalid, &["unexpected", "unseen"]),
        ],
    );
}

#[test]
fn an_operation_that_is_not_understood_prevents_valid() {
    rows(
        FOUR,
        &[
            ("1 seek-to-end x", Unknown, &[]),
            ("1 poll x 1", Unknown, &[]),
        ],
    );
}
