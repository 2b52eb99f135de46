//! Checks that the log positions that a system returns to clients are consistent.
//!
//! One log orders all changes of the system. So no two changes share a position, a change has the
//! same position on every node at all times, and positions respect real-time order.
//! [`OnlinePositions`] compares each response with the earlier ones, during the run or afterwards.
//!
//! A user may configure the wrong response field as the position, which makes a correct system look
//! inconsistent. Two such mistakes can be distinguished from bugs: using the position of the whole
//! state (`as_of`) as the position of the value read, and using a per-key counter. Each is an
//! alternative [reading](readings::Readings) of the history. The verdict is `invalid` only if the
//! history contradicts the documented reading and both alternatives.

mod follow;
mod readings;
mod words;

use histories::{Operations, Position};

pub use follow::OnlinePositions;

use super::AnalysisContext;
use super::tally::Tally;
use crate::Check;

/// Two changes have one position.
const SHARED: &str = "one position twice";
/// One change has two positions.
const MOVED: &str = "two positions";
/// A position is lower than that of an operation that had already completed.
const BACK: &str = "went back";

const COUNTS: [&str; 7] = [
    "acknowledged",
    "with position",
    "compared",
    "changes",
    SHARED,
    MOVED,
    BACK,
];

/// The number of reads whose position must look like `as_of` before that reading is accepted.
const RECOGNISED_MIN: u64 = 10;

/// Checks the positions of a whole history.
pub(super) fn check(operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
    let events = operations.events();
    let mut positions = events.log_positions().peekable();
    let mut tally = Tally::new("positions", &COUNTS);
    if positions.peek().is_none() {
        tally.unknown("no operation has a position in the system's log");
        return tally.finish().with_hint(
            "positions come from the system's answers: a definition names them, a client program \
             answers them, a history of another tool has them in the field \"position\"",
        );
    }
    let mut follower = OnlinePositions::new(context.initial);
    for (at, event) in events.iter().enumerate() {
        let position = positions.next_if(|(event, _)| *event == at);
        follower.push(
            &event,
            position.map_or_else(Position::default, |(_, it)| it),
        );
    }
    judge(&follower, operations, tally)
}

/// Returns the verdict on the events that `follower` has processed.
fn judge(follower: &OnlinePositions, operations: &Operations<'_>, mut tally: Tally) -> Check {
    let counts = follower.counts();
    tally.add("acknowledged", counts.acknowledged);
    tally.add("with position", counts.with_position);
    tally.add("compared", counts.compared);
    tally.add("changes", follower.changes_len());
    let readings = follower.readings();
    let Some(first) = readings.documented.first.first() else {
        if counts.compared == 0 {
            tally.unknown("no two operations have positions that could be compared");
        }
        return tally.finish();
    };
    let first = first.message();
    let as_of_like_reads = readings.as_of_like_reads();
    if readings.may_reads_be_states() && as_of_like_reads >= RECOGNISED_MIN {
        return with_reads_as_states(tally.finish());
    }
    if readings.may_reads_be_states() {
        tally.unknown(format!(
            "{first}, unless a read's position is the applied index"
        ));
        return tally.finish().with_hint(
            "if it is, name it \"as_of\" instead of \"position\"; if not, record \"as_of\" besides",
        );
    }
    if readings.seem_counted_by_key() {
        tally.unknown(format!(
            "{first}, but positions do not grow from one key to another: they seem to be counted key \
             by key"
        ));
        return tally.finish().with_hint(
            "name what the system's one log counts, such as etcd's mod_revision and not its version",
        );
    }
    let ledger = readings.likely();
    for one in &ledger.first {
        let shown = one.shown_by.map(|number| operations.get(number as usize));
        // The tally adds the key to the message.
        tally.violation(one.kind, &one.key, || one.text.clone(), &shown.each_ref());
    }
    for (kind, count) in ledger.not_kept() {
        tally.add(kind, count as usize);
    }
    match readings.are_reads_likely_states() {
        true => with_reads_as_states(tally.finish()),
        false => tally.finish(),
    }
}

/// Adds a note that the positions of reads were interpreted as `as_of`.
fn with_reads_as_states(mut check: Check) -> Check {
    check.details.push(
        "a read's position is the applied index here, and not that of the change which wrote \
         the value: judged as \"as_of\", the name it should have"
            .to_owned(),
    );
    check
}
