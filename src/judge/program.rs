//! Judges a history by a model that is a program (docs/models.md).
//!
//! The program plugs in as a user's Rust model does. `model` implements the trait over a `session`,
//! which asks the `process` in batches, in the lines of the `protocol`, and keeps its `answers`.
//! A program may also `search` by itself, which spares most questions.
//!
//! A model's methods cannot fail. So a session that fails stops for good, its model refuses every
//! step, and whatever the checker makes of that is thrown away.

mod answers;
mod live;
mod model;
mod process;
mod protocol;
mod search;
mod session;

use std::sync::Arc;
use std::time::{Duration, Instant};

use basics::Result;
use checkers::judge::{Judgement, linearizability_of_erased};
use checkers::results::{Check, Counterexample};
use checkers::{Cancel, Limits, Proposal, Verdict};
use histories::records::Origin;
use histories::{History, Operations, Outcome};

use super::checks::linearizability::NAME;
use crate::plan::model_program::ModelProgram;
use crate::units::ms;
pub(super) use live::LiveProgram;
use model::Asked;
pub(super) use session::Session;
use session::Stop;

/// The search is cut off this fraction of the time limit after it, as an explanation is.
const GRACE_PARTS: u32 = 10;

const NO_KEYS: &str = "the history has keys, but the model program did not name one for every \
     operation, so all operations were checked against one state";
const NO_UNKNOWN: &str = "the model program refused every step of unknown outcome; \
     it must accept one wherever some output is possible";
const AS_STRINGS: &str = "the model program failed when it got fractions and integers beyond 63 bits \
     as numbers, so it got them as strings";
const UNCONFIRMED: &str =
    "the model program's own search found a violation, which was not confirmed within the limits";

/// Checks whether a history is linearizable by the program's model.
///
/// # Errors
/// Fails if the program does not start, ends, hangs, or gives an answer that cannot be used.
pub(super) fn linearizability(
    program: &ModelProgram,
    history: &History,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement> {
    let origin = history.origin().filter(|origin| origin.has_literals());
    let has_literals = origin.is_some();
    match judge(program, history, origin, limits, cancel) {
        // A program may have been written when such numbers were always strings.
        Err(error) if has_literals => {
            let mut found = judge(program, history, None, limits, cancel).or(Err(error))?;
            found.check.details.push(AS_STRINGS.to_owned());
            Ok(found)
        }
        judged => judged,
    }
}

fn judge(
    program: &ModelProgram,
    history: &History,
    origin: Option<Arc<Origin>>,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement> {
    let (begin, time) = (Instant::now(), Duration::from_millis(limits.time_ms));
    // The answers and the search share the memory.
    let mut limits = Limits {
        memory_bytes: limits.memory_bytes / 2,
        ..*limits
    };
    let session = Arc::new(Session::start(program, &limits, cancel)?);
    session.answers().origin = origin;
    session.end_within(time.saturating_add(time / GRACE_PARTS));
    let operations = history.operations().verbatim();
    session.describe(operations.iter().filter(|it| it.outcome != Outcome::Fail));
    limits.time_ms = limits.time_ms.saturating_sub(ms(begin.elapsed()));
    limits.threads = session::SEARCHES_AT_ONCE;
    let model = Asked(Arc::clone(&session));
    let mut found = linearizability_of_erased(model, &operations, &limits, session.searches())?;
    let core = found.counterexample.iter().flat_map(|it| &it.core);
    session.repeat_sample_and(core.map(|it| &it.operation));
    if let Some(counterexample) = &mut found.counterexample {
        add_descriptions(&session, counterexample);
    }
    match session.stopped() {
        None if found.check.verdict == Verdict::Valid => {}
        None => {
            let doubts = doubts(&session, &operations, found.keys);
            found.check.details.extend(doubts);
        }
        Some(Stop::Failed(error)) => return Err(error.clone()),
        Some(stop) => (found.check, found.counterexample) = (cut_off(&session, stop), None),
    }
    if found.check.verdict == Verdict::Unknown
        && session
            .answers()
            .search
            .proposals
            .contains(&Proposal::Refuted)
    {
        found.check.details.push(UNCONFIRMED.to_owned());
    }
    Ok(found)
}

fn add_descriptions(session: &Session, counterexample: &mut Counterexample) {
    let mut answers = session.answers();
    let described = counterexample.core.iter().filter_map(|core| {
        let call = answers.call_of(&core.operation)?;
        let text = answers.call(call).about.text.clone()?;
        Some((core.operation.invoked.index, text))
    });
    counterexample.descriptions = described.collect();
}

/// Returns the result of a check that reached a limit while it asked the program.
fn cut_off(session: &Session, stop: &Stop) -> Check {
    let why = stop.to_error();
    let check = match session.answers().refuted.first() {
        Some(key) => {
            let key = key.as_ref().map(|key| format!("key {key}: "));
            let (key, why) = (key.unwrap_or_default(), why.message());
            Check::invalid(
                NAME,
                format!("{key}not linearizable, but not explained: {why}"),
            )
        }
        None => Check::unknown(NAME, why.message()),
    };
    why.hint().into_iter().fold(check, Check::with_hint)
}

/// Names the usual mistakes of a first model, if the answers look like them.
fn doubts(session: &Session, operations: &Operations<'_>, parts: u64) -> Vec<String> {
    let answers = session.answers();
    let key = |number| operations.packed(number).key;
    let has_keys = (1..operations.len()).any(|number| key(number) != key(0));
    let is_whole = parts == 1 && answers.calls().any(|call| call.about.key.is_none());
    let unknown = answers.calls().filter(|call| call.is_unknown);
    let mut unknown = unknown.flat_map(|call| call.steps.values()).peekable();
    let refuses_unknown = unknown.peek().is_some() && unknown.all(|next| next.is_empty());
    let doubts = [
        (has_keys && is_whole, NO_KEYS),
        (refuses_unknown, NO_UNKNOWN),
    ];
    let doubts = doubts.into_iter().filter(|(applies, _)| *applies);
    doubts.map(|(_, text)| text.to_owned()).collect()
}
