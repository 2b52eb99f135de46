//! The question `search`, which lets a program look for linearizations next to its model.
//!
//! A search calls the model's step function millions of times, mostly on the previous call's result.
//! Sending each call through the pipe costs far more than the call. A linearization is cheap to verify.

use basics::{Error, Result};
use checkers::{Interval, Limits, Proposal};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::answers::{Answers, CallId};
use super::protocol;

/// The program gets this fraction of the time limit. The rest is for what it leaves undecided.
const TIME_PARTS: u64 = 3;

/// The question, and then its answer.
#[derive(Debug, Default)]
pub(super) struct Search {
    pub line: String,
    parts: Vec<Vec<CallId>>,
    pub proposals: Vec<Proposal>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "search")]
struct Question {
    time_ms: u64,
    memory_bytes: u64,
    all: bool,
    parts: Vec<Vec<(u64, u64, Option<u64>)>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Answer<'a> {
    #[serde(borrow)]
    parts: Vec<Found<'a>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Found<'a> {
    /// Indexes into the part, each with the state after that operation.
    #[serde(borrow)]
    order: Option<Vec<(usize, &'a RawValue)>>,
    #[serde(default)]
    refuted: bool,
}

impl Search {
    /// Returns `None` if the program cannot search these parts.
    pub(crate) fn new(
        answers: &Answers,
        parts: &[Vec<Interval<CallId>>],
        limits: &Limits,
    ) -> Option<Self> {
        if !answers.abilities.searches || answers.abilities.is_nondeterministic {
            return None;
        }
        let timed =
            |call: &Interval<CallId>| Some((answers.call(call.op).id()?, call.begins, call.ends));
        let timed = parts.iter().map(|part| part.iter().map(timed).collect());
        let question = Question {
            time_ms: limits.time_ms / TIME_PARTS,
            memory_bytes: limits.memory_bytes,
            all: limits.all,
            parts: timed.collect::<Option<_>>()?,
        };
        let calls = parts
            .iter()
            .map(|part| part.iter().map(|call| call.op).collect());
        Some(Search {
            line: serde_json::to_string(&question).ok()? + "\n",
            parts: calls.collect(),
            proposals: Vec::new(),
        })
    }
}

impl Answers {
    /// Stores the answer to `search`.
    pub(super) fn take_search(&mut self, line: &[u8]) -> Result<()> {
        let answer: Answer<'_> = protocol::parse(line)?;
        let parts = std::mem::take(&mut self.search.parts);
        if answer.parts.len() != parts.len() {
            return Err(Error::failed("expected one answer for each part"));
        }
        for (found, calls) in answer.parts.into_iter().zip(parts) {
            let proposal = match found.order {
                Some(order) => Proposal::Order(self.take_order(&order, &calls)?),
                None if found.refuted => Proposal::Refuted,
                None => Proposal::Undecided,
            };
            self.search.proposals.push(proposal);
        }
        Ok(())
    }

    /// Stores the states of an order as answers to its steps, and returns its indexes.
    fn take_order(&mut self, order: &[(usize, &RawValue)], calls: &[CallId]) -> Result<Vec<usize>> {
        let mut state = self.initial[0];
        let take = |&(index, next): &(usize, &RawValue)| {
            let absent = || {
                Error::failed(format!(
                    "its order has the index {index}, which the part lacks"
                ))
            };
            let call = *calls.get(index).ok_or_else(absent)?;
            self.take_step(state, call, &[next.get()])?;
            state = self.call(call).steps[&state][0];
            Ok(index)
        };
        order.iter().map(take).collect()
    }
}
