//! Checks that enough operations were acknowledged, if the run asks for a share of them.

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use histories::{Event, Operations, Outcome};

use super::{Checker, Method};
use crate::notes::Note;
use crate::notes::incidents::CutShort;
use crate::notes::setup::Availability;

pub(crate) const NAME: &str = "availability";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |_| true,
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    method: Method::Read(|record| availability(&record.nemesis, &record.operations)),
};

/// Checks that enough operations were acknowledged. Returns `None` if there is no requirement.
fn availability(nemesis: &[Event], operations: &Operations<'_>) -> Option<Check> {
    Availability::last(nemesis)?;
    let is_ok = |number: &usize| operations.outcome(*number).0 == Outcome::Ok;
    let ok = (0..operations.len()).filter(is_ok).count();
    of_counts(nemesis, ok as u64, operations.len() as u64)
}

/// The same check, given that `ok` of `count` operations were acknowledged.
pub(crate) fn of_counts(nemesis: &[Event], ok: u64, count: u64) -> Option<Check> {
    let wanted = match Availability::last(nemesis)?.note {
        Ok(noted) => noted.wanted,
        Err(value) => {
            let reason = format!("{value} is not a valid availability");
            return Some(Check::unknown(NAME, reason));
        }
    };
    let found = format!("{ok} of {count} operations were acknowledged");
    Some(if count == 0 {
        Check::unknown(NAME, "there are no operations")
    } else if CutShort::last(nemesis).is_some() {
        Check::unknown(NAME, format!("{found}, but the run stopped early"))
    } else if ok * 1_000_000 >= count * u64::from(wanted.ppm) {
        Check::valid(NAME).with_details(vec![found])
    } else {
        // A history in parts comes here without the list of checks.
        CHECK.rank(Check::invalid(
            NAME,
            format!("{found}, and {wanted} was asked for"),
        ))
    })
}
