//! Checks that the log positions that a system returns to clients are consistent.
//!
//! One log orders all changes of the system. So no two changes share a position, a change has the
//! same position on every node at all times, and positions respect real-time order.
//! [`LivePositions`] compares each response with the earlier ones, during the run or afterwards.
//!
//! A user may configure the wrong response field as the position, which makes a correct system look
//! inconsistent. Two such mistakes can be distinguished from bugs: using the position of the whole
//! state (`as_of`) as the position of the value read, and using a per-key counter. Each is an
//! alternative [reading](readings::Readings) of the history. The verdict is `invalid` only if the
//! history contradicts the documented reading and both alternatives.

mod follow;
mod readings;
mod words;

use histories::Operations;

pub use follow::LivePositions;

use super::AnalysisContext;
use super::descriptor::{Descriptor, Start};
use super::tally::{KEPT_MAX, Tally};
use crate::models::Object;
use crate::results::Check;
use words::{BACK, MOVED, SHARED};

pub(super) static POSITIONS: Descriptor = Descriptor {
    name: "positions",
    check,
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: &[],
};

const COUNTS: [&str; 4] = ["acknowledged", "with position", "compared", "changes"];

/// The number of reads whose position must look like `as_of` before that reading is accepted.
const RECOGNISED_MIN: u64 = 10;

/// Checks the positions of a whole history.
fn check(operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
    let events = operations.events();
    let mut positions = events.log_positions().peekable();
    let mut tally = Tally::of(&POSITIONS, &[&COUNTS[..], &[SHARED, MOVED, BACK]].concat());
    if positions.peek().is_none() {
        tally.unknown("no operation has a position in the system's log");
        return tally.finish().with_hint(
            "positions come from the system's answers: a definition names them, a client program \
             answers them, a history of another tool has them in the field \"position\"",
        );
    }
    let mut follower = LivePositions::new(context.initial);
    for (at, event) in events.iter().enumerate() {
        let position = positions.next_if(|(event, _)| *event == at);
        follower.push(&event, position.unwrap_or_default().1);
    }
    judge(&follower, operations, tally)
}

/// Returns the verdict on the events that `follower` has processed.
fn judge(follower: &LivePositions, operations: &Operations<'_>, mut tally: Tally) -> Check {
    let (readings, words) = (&follower.readings, &follower.words);
    tally.add("acknowledged", follower.acknowledged);
    tally.add("with position", follower.with_position);
    tally.add("compared", follower.compared);
    tally.add("changes", follower.changes.len());
    let Some(first) = readings.documented.kept.first() else {
        let otherwise = "no two operations have positions that could be compared";
        tally.require("compared", otherwise);
        return tally.finish();
    };
    let first = words.message(first);
    if readings.may_reads_be_states() && readings.as_of_like_reads < RECOGNISED_MIN {
        tally.unknown(format!(
            "{first}, unless a read's position is the applied index"
        ));
        return tally.finish().with_hint(
            "if it is, name it \"as_of\" instead of \"position\"; if not, record \"as_of\" besides",
        );
    }
    if !readings.may_reads_be_states() && readings.seem_counted_by_key() {
        tally.unknown(format!(
            "{first}, but positions do not grow from one key to another: they seem to be counted key \
             by key"
        ));
        return tally.finish().with_hint(
            "name what the system's one log counts, such as etcd's mod_revision and not its version",
        );
    }
    let ledger = readings.likely();
    for found @ (kind, earlier, later) in &ledger.kept {
        let shown = [earlier, later].map(|mark| operations.get(mark.by.number as usize));
        let (key, text) = words.describe(found);
        tally.violation(kind, &key, || text, &shown.each_ref());
    }
    for (kind, count) in &ledger.counts {
        tally.add(kind, count.saturating_sub(KEPT_MAX) as usize);
    }
    let mut check = tally.finish();
    if readings.are_reads_likely_states() {
        check.details.push(
            "a read's position is the applied index here, and not that of the change which wrote \
             the value: treated as \"as_of\", the name it should have"
                .to_owned(),
        );
    }
    check
}
