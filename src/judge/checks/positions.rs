//! Checks the positions in the system's log, if its answers name any.

use checkers::JudgeError;
use checkers::analyses::Analysis;
use checkers::results::Check;

use super::{Checker, Method, Search};
use crate::judge::record::Record;

pub(crate) const NAME: &str = "positions";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies,
    concern: None,
    discharges: None,
    method: Method::Search(positions),
};

fn applies(record: &Record<'_>) -> bool {
    let mut positions = record.operations.events().log_positions();
    record.is_run()
        && !record.criteria.analyses.contains(&Analysis::Positions)
        // A system that only marks its stale reads names no positions.
        && positions.any(|(_, position)| position.change.or(position.as_of).is_some())
}

fn positions(record: &Record<'_>, search: &mut Search<'_>) -> Result<Vec<Check>, JudgeError> {
    let limits = search.left();
    let context = search.context(record, &[], &limits);
    Ok(vec![
        Analysis::Positions.check(&record.operations, &context),
    ])
}
