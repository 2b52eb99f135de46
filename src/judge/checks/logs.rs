//! Checks the node logs for failure messages, if the system's definition has patterns for them.
//!
//! A failure during a fault that may crash the node is listed but is not a violation.

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;

use super::{Checker, Method, Scope};
use crate::judge::record::Record;
use crate::notes::incidents::{LogFailures, LoggedFailure};

pub(crate) const NAME: &str = "logs";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<LogFailures>(),
    concern: Some((Verdict::Invalid, Concern::Crash)),
    discharges: None,
    scope: Scope::WholeRun,
    method: Method::Read(logs),
};

fn logs(record: &Record<'_>) -> Option<Check> {
    let missing = || Check::unknown(NAME, "the results of the log search are missing");
    let Some(LogFailures {
        count,
        lines,
        unread,
    }) = record.note()
    else {
        return Some(missing());
    };
    let blamed = lines.iter().find(|it| it.under.is_none());
    let check = match (count, blamed, unread.first()) {
        (Some(0), _, None) => Check::valid(NAME),
        (Some(0), _, Some(unread)) => {
            Check::unknown(NAME, format!("a log could not be read: {unread}"))
        }
        (count, Some(first), _) => {
            let more = match count.unwrap_or(1).saturating_sub(1) {
                0 => String::new(),
                more => format!(" (and {more} more)"),
            };
            Check::invalid(NAME, format!("{}{more}", first.text))
                .with_hint("the node's logs are in the run directory, under nodes")
        }
        (_, None, _) => missing(),
    };
    Some(check.with_details(lines.iter().map(describe).chain(unread).collect()))
}

fn describe(LoggedFailure { text, count, under }: &LoggedFailure) -> String {
    let under = (under.as_ref()).map_or_else(String::new, |fault| format!("under {fault}: "));
    match count {
        1 => format!("{under}{text}"),
        _ => format!("{under}{text} ({count} times)"),
    }
}
