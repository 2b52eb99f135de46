//! Empty and large, narrow and wide histories, limits, and turns.

use super::*;
use crate::engines::registers::RegisterCall;
use crate::limits::Exhausted;
use crate::testing::problem;

/// Changes one read, which usually makes the history non-linearizable.
fn corrupt_read(history: &mut RegisterHistory, chance: &mut Chance) {
    let reads: Vec<usize> = (0..history.calls.len())
        .filter(|&at| matches!(history.calls[at].access, Access::Read(_)))
        .collect();
    if let Some(&at) = chance.pick(&reads) {
        let value = chance.below(u64::from(history.values)) as u32;
        history.calls[at].access = Access::Read(value);
    }
}

/// Converts the calls to intervals for the general search.
fn intervals_of(history: &RegisterHistory) -> Vec<Interval<RegisterOp>> {
    let interval = |call: &RegisterCall| Interval {
        op: register_op(call.access),
        begins: u64::from(call.begins),
        ends: (call.returns != OPEN).then_some(u64::from(call.returns)),
    };
    history.calls.iter().map(interval).collect()
}

#[test]
fn medium_histories_agree_with_the_search() {
    let model = Register::with_cas(Value::Int(0), NilReads::Observe);
    let good = (0..150_u64)
        .into_par_iter()
        .filter(|&seed| {
            let chance = &mut chance(seed);
            let mut history = simulated(chance);
            if chance.chance(2, 3) {
                corrupt_read(&mut history, chance);
            }
            let budget = budget();
            let problem = problem(&model, &intervals_of(&history), true);
            let (expected, _) =
                crate::engines::search::decide(&problem, &budget.with_nodes(100_000));
            let ahead = decide(&history, LookAhead::On, &budget).0;
            let plain = decide(&history, LookAhead::Off, &budget).0;
            if !matches!(expected, Decision::Undecided { .. }) {
                assert_eq!(verdict(ahead), verdict(expected), "{seed}");
            }
            assert_eq!(verdict(plain), verdict(ahead), "{seed}");
            let order = order(&history, &budget);
            assert_eq!(order.is_some(), verdict(ahead), "{seed}");
            if let Some(order) = order {
                assert_explains(&history, &order);
            }
            verdict(ahead)
        })
        .count();
    assert!((50..130).contains(&good), "{good}");
}

/// Builds `width` concurrent writes of distinct values, and sequential reads of each value. If
/// `again` is set, a final read returns the first value again.
fn wide(width: u32, again: bool) -> RegisterHistory {
    let mut intervals: Accesses = (0..width)
        .map(|number| Interval {
            op: Access::Write(number + 1),
            begins: u64::from(number),
            ends: Some(u64::from(10 * width + number)),
        })
        .collect();
    let reads = (1..=width).chain(again.then_some(1));
    intervals.extend((0..).zip(reads).map(|(number, value)| {
        let begins = u64::from(2 * width + 2 * number);
        Interval {
            op: Access::Read(value),
            begins,
            ends: Some(begins + 1),
        }
    }));
    RegisterHistory::from_intervals(&intervals, width + 1).0
}

#[test]
fn any_number_of_calls_may_be_pending() {
    for width in [1, 62, 63, 64, 65, 200, 255, 256, 300, 600] {
        let budget = budget();
        let good = wide(width, false);
        assert_eq!(super::width(&good) as u32, width + 1);
        for ahead in [LookAhead::On, LookAhead::Off] {
            let (decision, _) = decide(&good, ahead, &budget);
            assert_eq!(decision, Decision::Linearizable, "{width}");
        }
        assert_explains(&good, &order(&good, &budget).unwrap());
        if width > 1 {
            let bad = wide(width, true);
            let last = bad.calls.last().unwrap().returns as usize;
            let expected = Decision::NotLinearizable { event: last };
            assert_eq!(decide(&bad, LookAhead::Off, &budget).0, expected);
            assert!(!verdict(decide(&bad, LookAhead::On, &budget).0));
            assert_eq!(order(&bad, &budget), None);
        }
    }
}

#[test]
fn no_calls_one_call_and_open_ones_only() {
    let open = |op, begins| Interval {
        op,
        begins,
        ends: None,
    };
    assert!(agrees(&[]));
    let calls = [
        Access::Read(1),
        Access::Write(1),
        Access::Cas(1, 2),
        Access::Not(0),
    ];
    let mut all_open = Vec::new();
    for (begins, op) in (0..).zip(calls) {
        let closed = Interval {
            op,
            begins,
            ends: Some(begins + 10),
        };
        agrees(&[closed]);
        assert!(agrees(&[open(op, begins)]));
        all_open.push(open(op, begins));
    }
    assert!(agrees(&all_open));
}

/// Runs the beam in short turns. Also returns whether it went back to a checkpoint.
fn in_short_turns(history: &RegisterHistory) -> (bool, bool) {
    let mut beam = widening(history, &budget());
    let (mut reached, mut turn, mut went_back) = (0, 200, false);
    loop {
        match beam.advance(turn) {
            Decision::Undecided { event, .. } => {
                went_back |= event < reached;
                turn = if event == reached { 2 * turn } else { 200 };
                reached = event;
            }
            decision => return (verdict(decision), went_back),
        }
    }
}

/// An empty truncated beam proves no violation, so the search widens until it can decide.
#[test]
fn a_beam_widens_until_it_decides() {
    let load = simulate::Load {
        calls: 700,
        clients: 10,
        values: 8,
        cas_percent: 40,
        open_percent: 1,
    };
    // How often the beam went back, in invalid and in valid histories.
    let mut retried = [0; 2];
    for seed in 0..8 {
        let mut history = simulate::simulate(&load, &mut chance(seed));
        let expected = seed % 4 != 0;
        if !expected {
            let mut calls = history.calls.iter_mut();
            let last = calls.rfind(|call| call.returns != OPEN).unwrap();
            last.access = Access::Read(history.values);
            history.values += 1;
        }
        let (is_valid, went_back) = in_short_turns(&history);
        assert_eq!(is_valid, expected, "{seed}");
        retried[usize::from(expected)] += u32::from(went_back);
        match order(&history, &budget()) {
            Some(order) => assert_explains(&history, &order),
            None => assert!(!expected),
        }
    }
    assert!(!retried.contains(&0), "{retried:?}");
}

/// The turn length does not affect the decision, and reaching a limit gives no decision.
#[test]
fn work_can_be_done_in_turns() {
    let load = simulate::Load {
        calls: 2_000,
        clients: 8,
        values: 3,
        cas_percent: 20,
        open_percent: 1,
    };
    let history = simulate::simulate(&load, &mut chance(3));
    let budget = budget();
    let (whole, _) = decide(&history, LookAhead::On, &budget);
    for turn in [50_000, 70_000] {
        let mut search = widening(&history, &budget);
        let mut turns = 1;
        let decision = loop {
            match search.advance(turn) {
                Decision::Undecided { limit, event } => {
                    assert!(limit == Exhausted::Nodes && event > 0, "{limit:?}");
                }
                decision => break decision,
            }
            turns += 1;
            assert!(search.nodes() <= turns * (turn + 1));
        };
        assert_eq!(verdict(decision), verdict(whole));
    }
    let few = decide(&history, LookAhead::On, &budget.with_nodes(100)).0;
    assert!(matches!(
        few,
        Decision::Undecided {
            limit: Exhausted::Nodes,
            ..
        }
    ));
    let no_memory = Limits {
        memory_bytes: 1,
        ..Limits::default()
    };
    let starved = Budget::new(&no_memory, &Cancel::new());
    let outcome = decide(&history, LookAhead::On, &starved).0;
    assert!(matches!(
        outcome,
        Decision::Undecided {
            limit: Exhausted::Memory,
            ..
        }
    ));
    assert_eq!(order(&history, &starved), None);
}
