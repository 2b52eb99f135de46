//! The text form of PolySI, Plume and AWDIT.

use histories::{Format, Outcome, Value};
use proptest::prelude::*;

use crate::{read, refused};

#[test]
fn a_malformed_step_names_its_line() {
    let expected = "expected r(key,value,session,transaction) or w(…) with whole numbers";
    refused(
        "w(1,1,0,0)\nr(1,1,0)",
        None,
        &format!("h:2: {expected}, found \"r(1,1,0)\""),
    );
    refused(
        "w(1,1,0,0)\nr(1,1,1,0)",
        None,
        "h:2: transaction 0 is in session 1 here, and in session 0 on line 1 (hint: number the \
         transactions across all sessions)",
    );
}

#[test]
fn zero_is_the_initial_value_even_if_it_is_spelled_out() {
    let history = read("w(1,0,9,0)\nw(2,0,9,0)\nr(1,0,0,1)\nr(1,5,0,-1)", None).expect("steps");
    let results = Vec::from_iter(
        history
            .operations()
            .iter()
            .map(|one| one.output.to_string()),
    );
    assert_eq!(results, ["[[\"r\" 1 nil]]"]);
}

#[test]
fn numbers_may_be_wide_signed_or_spaced() {
    let text = "w(18446744073709551615,-7,0,0)\r\n w( 3 ,+9223372036854775807, 0,0 )";
    let history = read(text, None).expect("steps");
    assert_eq!(
        history.operations().get(0).output.to_string(),
        r#"[["w" 18446744073709551615 -7] ["w" 3 9223372036854775807]]"#
    );
    for text in ["w(,1,0,0)", "w(1x,1,0,0)", "w(1,1,0,0,0)", "w(1,1,0,0))"] {
        assert!(read(text, None).is_err(), "{text}");
    }
}

#[test]
fn a_converted_history_has_no_real_time_either() {
    let history = read("w(1,1,0,0)", None).expect("a step");
    for format in [
        Format::Jsonl,
        Format::Binary,
        Format::Edn,
        Format::ElleJson,
        Format::JepsenLog,
    ] {
        let mut bytes = Vec::new();
        histories::write(&history, format, &mut bytes).expect("it can be expressed");
        let again = histories::read("h", &bytes, Some(format)).expect("it was written");
        assert!(!again.events.has_real_time(), "{format}");
    }
}

proptest! {
    /// The first steps of all transactions come first, so that their lines interleave.
    #[test]
    fn transactions_round_trip(
        drawn in prop::collection::vec(
            (0..3_u64, prop::bool::weighted(0.2), prop::collection::vec((any::<bool>(), 0..4_i64, 1..i64::MAX), 1..4)),
            1..8),
    ) {
        let (mut lines, mut expected) = (Vec::new(), Vec::new());
        for (id, (session, is_aborted, steps)) in (0_i64..).zip(&drawn) {
            let steps = if *is_aborted { vec![(true, steps[0].1, steps[0].2)] } else { steps.clone() };
            let (id, mut result) = (if *is_aborted { -1 } else { id }, Vec::new());
            for (at, (writes, key, value)) in steps.into_iter().enumerate() {
                let f = if writes { "w" } else { "r" };
                lines.push((at, format!("{f}({key},{value},{session},{id})\n")));
                result.push(Value::List(vec![f.into(), key.into(), value.into()]));
            }
            expected.push((*session, *is_aborted, Value::List(result)));
        }
        lines.sort_by_key(|(at, _)| *at);
        let history = read(&String::from_iter(lines.into_iter().map(|it| it.1)), None)?;
        let found = Vec::from_iter(history.operations().iter().map(|one| match one.outcome {
            Outcome::Fail => (one.process, true, one.input),
            _ => (one.process, false, one.output),
        }));
        prop_assert_eq!(found, expected);
    }
}
