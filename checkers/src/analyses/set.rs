//! Sets: every acknowledged element is in every later read, once, and nothing else is.

use histories::Operation;

use super::by_key;
use super::elements::{COUNTS, Copies, Elements, report_unknowns};
use super::tally::Tally;
use crate::Check;

/// Names that different systems use for the add operation.
const ADD_NAMES: [&str; 2] = ["add", "broadcast"];

/// Checks `add` (or `broadcast`) and `read`. Reads may omit elements that may have been removed.
pub(super) fn check(operations: &[Operation]) -> Check {
    let mut tally = Tally::new("set", &COUNTS);
    for (key, operations) in by_key(operations) {
        Elements::of(&operations, &ADD_NAMES).judge(&key, Copies::One, &mut tally);
    }
    report_unknowns(&mut tally);
    tally.finish()
}
