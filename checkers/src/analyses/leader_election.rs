//! Checks that no term has two leaders and that all responses finally name the same leader.
//!
//! A response `{leader, term}` claims that this leader led this term at some time.
//!
//! - *Two leaders*: two responses name different leaders for one term.
//! - *An old term was won*: a campaign won a term, although a response had named a later term
//!   before the campaign began.
//! - *No agreement*: operations that began after the last campaign completed disagree. This is not
//!   checked if a campaign has an unknown outcome, because it may still change the leader.
//! - *Stale*: an operation names an earlier term than an operation that preceded it. This is not a
//!   violation, because a claim about a past term stays true.

use std::collections::BTreeMap;

use histories::{Outcome, Value};

use super::descriptor::{Descriptor, Start};
use super::op::{Highest, Op, by_key, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};

pub(super) static LEADER_ELECTION: Descriptor = Descriptor {
    name: "leader-election",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["leader"],
    patterns: &[
        ("two leaders", Pattern::TwoHolders),
        ("stale", Pattern::StaleRead),
    ],
};

const COUNTS: [&str; 9] = [
    "campaigns",
    "won",
    "answers",
    "terms",
    "two leaders",
    "old terms won",
    "no agreement",
    "stale",
    "strange",
];

/// A response, with the leader and the term that it names.
type Answer<'a> = (&'a Op, (&'a Value, i64));

/// Checks `campaign`, whose argument is the candidate, and `leader`.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&LEADER_ELECTION, &COUNTS);
    for (key, ops) in by_key(ops) {
        let answers = answers(&ops, &mut tally);
        judge_terms(key, &answers, &mut tally);
        judge_progress(key, &answers, &mut tally);
        judge_agreement(key, &ops, &answers, &mut tally);
    }
    tally.require("answers", "no answer named a leader");
    tally.finish_about("elections")
}

fn answers<'a>(ops: &[&'a Op], tally: &mut Tally) -> Vec<Answer<'a>> {
    let mut answers = Vec::new();
    for &op in ops {
        tally.add("campaigns", usize::from(op.is("campaign")));
        let leader = op.output.get("leader").filter(|leader| !leader.is_nil());
        match (leader, op.output.get("term").and_then(Value::as_int)) {
            _ if !op.is("campaign") && !op.is("leader") => tally.add("strange", 1),
            _ if op.done().is_none() => {}
            (Some(leader), Some(term)) => answers.push((op, (leader, term))),
            (None, _) if names_no_leader(&op.output) => {}
            _ => tally.add("strange", 1),
        }
    }
    tally.add("answers", answers.len());
    answers
}

/// Returns whether a response is nil, has nil as the leader, or has nothing but a term.
fn names_no_leader(response: &Value) -> bool {
    let is_term = |(name, _): &(Value, Value)| name.as_text() == Some("term");
    matches!(response, Value::Map(fields) if fields.iter().all(is_term))
        || response.get("leader").unwrap_or(response).is_nil()
}

fn judge_terms(key: &Value, answers: &[Answer<'_>], tally: &mut Tally) {
    let mut leaders: BTreeMap<i64, Vec<(&Op, &Value)>> = BTreeMap::new();
    for &(op, (leader, term)) in answers {
        let known = leaders.entry(term).or_default();
        if known.iter().all(|(_, known)| *known != leader) {
            known.push((op, leader));
        }
    }
    tally.add("terms", leaders.len());
    for (term, named) in leaders {
        let (first, one) = named[0];
        for &(op, other) in &named[1..] {
            let text =
                || format!("in term {term} both {one} (says {first}) and {other} (says {op}) lead");
            tally.violation("two leaders", key, text, &[first, op]);
        }
    }
}

fn judge_progress(key: &Value, answers: &[Answer<'_>], tally: &mut Tally) {
    let newest = Highest::of(answers, |(_, term)| term);
    for &(op, (leader, term)) in answers {
        let won = op.is("campaign") && *leader == op.input;
        tally.add("won", usize::from(won));
        if let Some((other, (_, known))) = newest.before(op)
            && known > term
        {
            let (kind, verb) = match won {
                true => ("old terms won", "won"),
                false => ("stale", "names"),
            };
            let text = || format!("{op} {verb} term {term}, after {other} had named term {known}");
            tally.anomaly(kind, won, key, text, &[other, op]);
        }
    }
}

fn judge_agreement(key: &Value, ops: &[&Op], answers: &[Answer<'_>], tally: &mut Tally) {
    let campaigns = || ops.iter().filter(|op| op.is("campaign"));
    let over = campaigns().filter_map(|op| op.done()).max();
    let mut last = answers.iter().filter(|(op, _)| Some(op.began()) > over);
    if over.is_some()
        && campaigns().all(|op| op.outcome != Outcome::Info)
        && let Some(&(first, one)) = last.next()
        && let Some(&(op, other)) = last.find(|(_, other)| *other != one)
    {
        let [one, other] = [one, other].map(|(leader, term)| format!("{leader} in term {term}"));
        let text =
            || format!("after the last campaign {first} names {one}, and {op} names {other}");
        tally.violation("no agreement", key, text, &[first, op]);
    }
}
