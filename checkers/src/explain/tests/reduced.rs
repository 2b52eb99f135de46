//! Tests that projections and round trips leave out what does not matter.

use super::{counterexample, indexes, judged};
use crate::models::ModelKind;
use crate::results::Pattern;

/// Goal: a lost set element is explained by one operation that shows it and the read that misses
/// it. Method: add many elements, lose one, and check the text.
#[test]
fn a_lost_element_is_explained_without_all_the_others() {
    let mut row = String::new();
    let mut found = Vec::new();
    for element in 0..40 {
        row += &format!(
            "{} add {element} -> nil @{} {};",
            element % 3,
            4 * element,
            4 * element + 1
        );
        found.push(element.to_string());
        if element % 10 == 9 {
            let shown = found.join(" ");
            row += &format!(
                "7 read nil -> [{shown}] @{} {};",
                4 * element + 2,
                4 * element + 3
            );
        }
    }
    found.remove(17);
    row += &format!("8 read nil -> [{}] @200 201", found.join(" "));
    let judged = judged(ModelKind::Set, &row);
    let shown = judged.counterexample.expect("a counterexample");
    assert!(shown.confirmed && shown.minimal, "{shown:#?}");
    // Added at 68, and shown by the reads at 78, 118 and 158: any of them contradicts the last.
    assert_eq!(shown.core.len(), 2, "{shown:#?}");
    assert_eq!(indexes(&shown)[1], 200);
    assert_eq!(shown.prefix_events, 90);
    let why = shown.explanation.join("\n");
    assert!(why.contains("read of 17 as missing"), "{why}");
}

/// Goal: an impossible list is explained by the offending elements alone. Method: append many
/// elements, then corrupt the last read in each possible way.
#[test]
#[ignore = "slow"]
fn a_wrong_list_is_explained_by_the_offending_elements() {
    let right: Vec<i64> = (0..40).collect();
    let changed = |change: fn(&mut Vec<i64>)| {
        let mut list = right.clone();
        change(&mut list);
        list
    };
    let rows = [
        (changed(|list| list.truncate(30)), 2, "read without 30"),
        (
            changed(|list| list.retain(|one| *one != 17)),
            2,
            "read without 17",
        ),
        (
            changed(|list| list.swap(38, 39)),
            3,
            "read with 39 before 38",
        ),
        (
            changed(|list| list.swap(12, 13)),
            3,
            "read with 13 before 12",
        ),
        (changed(|list| list.push(99)), 1, "read with 99"),
        (changed(|list| list.insert(20, 99)), 1, "read with 99"),
        (changed(|list| list.push(7)), 2, "read with 7 and then 7"),
    ];
    for (wrong, operations, what) in rows {
        let mut row = String::new();
        for element in &right {
            let (from, list) = (4 * element, &right[..=*element as usize]);
            row += &format!(
                "{} append {element} -> nil @{from} {};",
                element % 3,
                from + 1
            );
            if element % 10 == 9 {
                row += &format!("7 read nil -> {list:?} @{} {};", from + 2, from + 3);
            }
        }
        row += &format!("8 read nil -> {wrong:?} @200 201");
        let judged = judged(ModelKind::AppendList, &row);
        let reason = judged.check.reason.clone().unwrap_or_default();
        assert!(reason.contains(what), "{what}: {reason}");
        let shown = judged.counterexample.expect("a counterexample");
        assert!(shown.confirmed && shown.minimal, "{what}: {shown:#?}");
        assert_eq!(shown.core.len(), operations, "{what}: {shown:#?}");
        assert_eq!(indexes(&shown).last(), Some(&200), "{what}");
    }
}

/// Goal: a counter that goes backward is explained by two reads, and is valid if a decrement lies
/// between them. Method: many additions, some of them open, then a read of a smaller value.
#[test]
fn a_count_that_goes_back_is_explained_without_the_additions() {
    for (between, operations) in [("", Some(2)), ("3 add -9 -> nil @190 191;", None)] {
        let mut row = String::new();
        for number in 0..40 {
            let from = 4 * number;
            row += &match number % 8 {
                3 => format!("{} add 1 -> ? @{from} ?;", 100 + number),
                _ => format!("{} add 1 -> nil @{from} {};", number % 3, from + 1),
            };
        }
        row += &format!("7 read nil -> 37 @180 181; {between} 8 read nil -> 30 @200 201");
        let judged = judged(ModelKind::Counter, &row);
        let shown = judged.counterexample;
        assert_eq!(shown.is_none(), operations.is_none(), "{shown:#?}");
        if let Some(shown) = shown {
            assert!(shown.confirmed && shown.minimal, "{shown:#?}");
            assert_eq!(indexes(&shown), [180, 200]);
            let reason = judged.check.reason.unwrap_or_default();
            assert!(reason.contains("read of less than 3"), "{reason}");
        }
    }
}

/// Goal: a counterexample with two lock holders omits the earlier holders.
#[test]
fn two_holders_are_shown_without_earlier_ones() {
    let call = |number: u64, process: u64, what: &str| {
        format!("{process} {what} nil {} {}", 2 * number, 2 * number + 1)
    };
    let turns = (0..40).flat_map(|turn| {
        let process = turn % 3;
        [
            call(2 * turn, process, "acquire"),
            call(2 * turn + 1, process, "release"),
        ]
    });
    let last = [call(80, 1, "acquire"), call(81, 2, "acquire")];
    let rows: Vec<String> = turns.chain(last).collect();
    let found = counterexample(ModelKind::Mutex, &rows.join("; "));
    assert_eq!(found.core.len(), 2, "{found:#?}");
    assert_eq!(found.pattern, Some(Pattern::TwoHolders));
}
