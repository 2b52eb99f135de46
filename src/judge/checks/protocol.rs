//! Remarks on the messages of nodes whose network the run provides. They never change a verdict.

use checkers::results::Check;

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::notes::messages::{Messages, Remark};
use crate::plan::for_maelstrom::is_of_links;
use crate::units::amount;

pub(crate) const NAME: &str = "protocol";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Messages>(),
    concern: None,
    discharges: None,
    method: Method::Read(protocol),
};

fn protocol(record: &Record<'_>) -> Option<Check> {
    let noted = record.messages().remarks;
    let noted = [noted.unmatched, noted.late, noted.zero_for_null];
    let mut remarks = Vec::from_iter(noted.into_iter().flatten().map(describe));
    let moot = moot_kinds(record).join(", ");
    if !moot.is_empty() {
        remarks.push(format!(
            "no node sent a message to another, so {moot} between them could change nothing"
        ));
    }
    (!remarks.is_empty()).then(|| Check::valid(NAME).with_details(remarks))
}

/// Describes the mistake that left requests without an answer, if there was one.
pub(crate) fn unanswered(record: &Record<'_>) -> Option<String> {
    let remarks = record.messages().remarks;
    remarks.unmatched.or(remarks.late).map(describe)
}

/// Returns the fault kinds that could have no effect because nodes exchanged no messages.
pub(super) fn moot_kinds<'a>(record: &Record<'a>) -> Vec<&'a str> {
    let silent = record
        .run
        .filter(|_| record.messages().between_nodes == Some(0));
    let kinds = silent.iter().flat_map(|run| &run.faults);
    kinds
        .map(String::as_str)
        .filter(|it| is_of_links(it))
        .collect()
}

fn describe(Remark { first, count }: Remark) -> String {
    format!("{first} ({})", amount(count, "time"))
}
