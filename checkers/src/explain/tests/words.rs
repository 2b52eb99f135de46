//! Tests the sentences, the picture and the JSON of a counterexample.

use histories::Outcome;

use super::{counterexample, judged};
use crate::models::ModelKind;
use crate::results::{Pattern, lanes};

/// Goal: an impossible take gets its own explanation instead of a description of the start state.
#[test]
fn an_impossible_take_is_explained() {
    let rows = [
        (
            "0 enqueue 1 -> nil @0 1; 2 dequeue nil -> ? @2 ?; 1 dequeue nil -> 7 @4 5",
            "value out of nowhere: the dequeue of 7 by process 1 returned a value that was never added",
        ),
        (
            "0 enqueue 7 -> x @0 1; 1 dequeue nil -> 7 @4 5; 0 enqueue 7 -> nil @8 9",
            "value out of nowhere: the dequeue of 7 by process 1 ended 3 ms before the first enqueue of 7, by process 0, began",
        ),
        (
            "0 enqueue 7 -> nil @0 1; 1 dequeue nil -> 7 @2 5; 2 dequeue nil -> 7 @3 8; 2 dequeue nil -> ? @9 ?",
            "applied twice: 7 was taken 2 times when the dequeue of 7 by process 2 ended, and had been put in only once",
        ),
    ];
    for (row, expected) in rows {
        let judged = judged(ModelKind::FifoQueue, row);
        let found = judged.counterexample.expect("a counterexample");
        assert_eq!(found.explanation, [expected], "{found:#?}");
    }
}

#[test]
fn each_kind_of_violation_is_explained() {
    let rows = [
        (
            "0 w 1 0 1; 1 r 5 2 3",
            "the read of 5 by process 1 on n1 returned a value that was never written",
        ),
        (
            "1 r 5 2 3; 0 w 5 6 7",
            "ended 3 ms before the first write of 5, by process 0 on n0, began",
        ),
        (
            "0 w 5 0 x; 1 r 5 2 3",
            "would have written, which failed and so must never take effect",
        ),
        (
            "0 w 1 0 1; 1 r 0 5 6",
            "by process 0 on n0 came after the initial value 0, which nothing writes, and ended 4 ms",
        ),
        (
            "0 w 1 0 9; 1 r 1 1 2; 2 r 0 3 4",
            "the read of 0 by process 2 on n2 returned an overwritten value: the read of 1 by \
             process 1 on n1, which ended 1 ms before it began, found another",
        ),
        (
            "0 c 5:1 0 1",
            "the cas from 5 to 1 by process 0 on n0 returned a value that was never written",
        ),
        (
            "0 m 0:1 0 1",
            "value out of nowhere: the cas that found another value than 0",
        ),
    ];
    for (row, expected) in rows {
        let found = counterexample(ModelKind::CasRegister, row);
        let text = found.explanation.join("\n");
        assert!(text.contains(expected), "{row}\n{text}");
    }
    let rows = [
        (
            "0 a x 0 1; 0 a y 2 3; 1 g yx 4 5",
            "the value is \"xy\": no place for the get of \"yx\"",
        ),
        (
            "0 a x 0 1; 0 a y 2 3; 1 g x 4 5",
            "the get of \"x\" by process 1 on n1 does not show the append of \"y\" by process 0 on \
             n0, which ended 1 ms before it began",
        ),
        // A put that may have come after the append could explain why it is not there.
        (
            "2 p z 0 4; 0 a y 2 3; 1 g x 5 6",
            "value out of nowhere: the get of \"x\"",
        ),
    ];
    for (row, expected) in rows {
        let text = counterexample(ModelKind::Kv, row).explanation.join("\n");
        assert!(text.contains(expected), "{row}\n{text}");
    }
}

/// Goal: each known anomaly is reported under its name.
#[test]
fn each_pattern_is_named() {
    let rows = [
        (
            ModelKind::CasRegister,
            "0 w 1 0 1; 1 r 0 5 6",
            Pattern::StaleRead,
        ),
        (
            ModelKind::CasRegister,
            "0 w 1 0 9; 1 r 1 1 2; 2 r 0 3 4",
            Pattern::StaleRead,
        ),
        (
            ModelKind::CasRegister,
            "0 w 1 0 1; 1 c 1:2 2 9; 2 c 1:3 3 8",
            Pattern::LostUpdate,
        ),
        // A swap is no read, whether it overlaps its rival or not.
        (
            ModelKind::CasRegister,
            "0 w 1 0 1; 1 c 1:2 2 3; 2 c 1:3 4 5",
            Pattern::LostUpdate,
        ),
        (
            ModelKind::CasRegister,
            "0 w 1 0 1; 1 w 2 2 3; 2 c 1:3 4 5",
            Pattern::LostUpdate,
        ),
        (
            ModelKind::CasRegister,
            "0 w 1 0 9; 1 r 1 1 2; 2 c 0:3 3 4",
            Pattern::LostUpdate,
        ),
        // A read shows the second swap before it returns.
        (
            ModelKind::CasRegister,
            "0 w 1 0 1; 1 c 1:2 2 5; 2 c 1:3 3 9; 3 r 3 4 6",
            Pattern::LostUpdate,
        ),
        (
            ModelKind::Kv,
            "0 a x 0 1; 0 a y 2 3; 1 g x 4 5",
            Pattern::LostWrite,
        ),
        (ModelKind::CasRegister, "1 r 5 2 3", Pattern::OutOfNowhere),
        (
            ModelKind::CasRegister,
            "0 w 1 0 20; 1 w 2 1 21; 2 r 1 2 5; 3 r 2 3 4; 2 r 2 6 9; 3 r 1 7 8",
            Pattern::OrderReversed,
        ),
    ];
    for (kind, row, expected) in rows {
        let found = counterexample(kind, row);
        assert_eq!(found.pattern, Some(expected), "{row}: {found:#?}");
    }
    let rows = [
        (
            ModelKind::Mutex,
            "0 acquire nil -> nil @0 5; 1 acquire nil -> nil @1 6",
            Pattern::TwoHolders,
        ),
        (
            ModelKind::FifoQueue,
            "0 enqueue 7 -> nil @0 1; 1 dequeue nil -> 7 @2 5; 2 dequeue nil -> 7 @3 8",
            Pattern::AppliedTwice,
        ),
        (
            ModelKind::VersionedRegister,
            "0 write 5 -> 1 @0 1; 0 write 5 -> 2 @2 3; 1 read nil -> [1 5] @4 5",
            Pattern::StaleRead,
        ),
        (
            ModelKind::MultiRegister,
            "0 txn [[:w x 6]] -> [[:w x 6]] @0 9; 1 txn [[:r x 6] [:w x 1]] -> [[:r x 6] [:w x 1]] @1 8; \
             2 txn [[:r x 6] [:w x 2]] -> [[:r x 6] [:w x 2]] @2 7",
            Pattern::LostUpdate,
        ),
    ];
    for (kind, row, expected) in rows {
        let judged = judged(kind, row);
        let found = judged.counterexample.expect("a counterexample");
        assert_eq!(found.pattern, Some(expected), "{row}: {found:#?}");
        let reason = judged.check.reason.expect("a reason");
        assert!(reason.contains(&format!("{expected}: ")), "{reason}");
    }
}

/// Goal: an operation whose completion is irrelevant is marked in the data and in the picture.
#[test]
fn weakened_and_unknown_operations_are_marked() {
    let row = "0 w 1 0 10; 1 r 1 1 2; 2 r 0 3 4";
    let found = counterexample(ModelKind::CasRegister, row);
    let weakened: Vec<bool> = found.core.iter().map(|core| core.weakened).collect();
    assert_eq!(weakened, [true, false, false]);
    assert!(
        found
            .core
            .iter()
            .all(|core| core.operation.outcome == Outcome::Ok)
    );
    let picture = [
        "|---------------------->",
        "    |----|",
        "             |----|",
    ];
    assert_eq!(lanes(&found, 100), picture);
    assert!(
        lanes(&found, 0)
            .iter()
            .all(|lane| lane.chars().count() <= 8)
    );
}

#[test]
fn the_json_of_a_counterexample_names_its_operations() {
    let found = counterexample(ModelKind::CasRegister, "0 w@k 1 0 1; 1 r@k 0 2 3");
    let json = serde_json::to_value(&found).unwrap();
    assert_eq!(json["key"], "k");
    assert_eq!(json["culprit"], 1);
    let read = &json["operations"][1];
    let expected = serde_json::json!({
        "index": 2, "end_index": 3, "process": 1, "f": "read", "key": "k", "input": null,
        "output": 0, "outcome": "ok", "invoked_ns": 2_000_001, "ended_ns": 3_000_001,
        "node": "n1", "error": null, "line": null, "weakened": false
    });
    assert_eq!(*read, expected);
}
