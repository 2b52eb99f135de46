//! Checks the node logs for failure messages, if the system's definition has patterns for them.
//!
//! A line is a violation unless a fault [caused it, or may have](Cause).

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;

use cluster::crash::pattern_for;
use histories::FaultSpan;

use super::node_exits::tolerating;
use super::{Checker, Method};
use crate::judge::crashes::cause::Cause;
use crate::judge::record::Record;
use crate::notes::incidents::{LogFailures, LoggedFailure};

pub(crate) const NAME: &str = "logs";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<LogFailures>(),
    concern: Some((Verdict::Invalid, Concern::Crash)),
    discharges: None,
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
    let faults = &record.faults;
    let blamed = Vec::from_iter(lines.iter().filter(|it| is_blamed(it, faults)));
    let late = blamed.iter().filter(|it| it.after.is_some());
    let count = count.map(|count| late.fold(count, |sum, it| sum.saturating_add(it.count)));
    let doubtful = lines.iter().find_map(|line| match cause(line, faults)? {
        (Cause::Possible, fault) => Some((&line.text, line.after.as_ref()?, fault)),
        _ => None,
    });
    let check = match (count, blamed.first(), doubtful, unread.first()) {
        (Some(0), _, Some((text, after, FaultSpan { id, kind, .. })), _) => {
            let why =
                format!("it came after fault {id} ({kind}), but does not name that fault's error");
            Check::unknown(NAME, text).with_hint(tolerating(
                &why,
                "logs.except",
                &pattern_for(&after.line),
            ))
        }
        (Some(0), _, _, None) => Check::valid(NAME),
        (Some(0), _, _, Some(unread)) => {
            Check::unknown(NAME, format!("a log could not be read: {unread}"))
        }
        (count, Some(first), ..) => {
            let more = match count.unwrap_or(1).saturating_sub(1) {
                0 => String::new(),
                more => format!(" (and {more} more)"),
            };
            Check::invalid(NAME, format!("{}{more}", first.text))
                .with_hint("the node's logs are in the run directory, under nodes")
        }
        (Some(count), None, ..) => {
            Check::unknown(NAME, format!("{count} failures found no room in the list"))
        }
        (None, None, ..) => missing(),
    };
    let details = lines.iter().map(|line| describe(line, faults));
    Some(check.with_details(details.chain(unread).collect()))
}

fn cause<'a>(line: &LoggedFailure, faults: &'a [FaultSpan]) -> Option<(Cause, &'a FaultSpan)> {
    let after = line.after.as_ref()?;
    let hits = faults.iter().filter(|it| after.faults.contains(&it.id));
    Cause::among(hits, &after.node, &after.errors)
}

/// Returns whether a failure is a violation.
pub(crate) fn is_blamed(line: &LoggedFailure, faults: &[FaultSpan]) -> bool {
    line.under.is_none() && cause(line, faults).is_none()
}

fn describe(line: &LoggedFailure, faults: &[FaultSpan]) -> String {
    let context = match (cause(line, faults), &line.under) {
        (Some((Cause::Possible, FaultSpan { id, kind, .. })), _) => {
            format!("after fault {id} ({kind}): ")
        }
        (Some((_, FaultSpan { id, kind, .. })), _) => format!("under fault {id} ({kind}): "),
        (None, Some(fault)) => format!("under {fault}: "),
        (None, None) => String::new(),
    };
    match line.count {
        1 => format!("{context}{}", line.text),
        count => format!("{context}{} ({count} times)", line.text),
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn a_line_is_excused_only_if_it_names_the_error_of_a_failed_call() {
        for (hits, errors, expected) in [
            (1, ":io", Valid),
            (1, ":no-space", Unknown),
            (1, "", Unknown),
            (0, ":io", Invalid),
        ] {
            let steps = format!(
                "io-error {{:id 1 :phase :heal :targets [:n1] :evidence {{:n1 {{:hits {hits}}}}}}}\n\
                 log-failures {{:count 0 :lines [{{:text :fatal \
                 :after {{:node :n1 :faults [1] :line :fatal :errors [{errors}]}}}}]}}"
            );
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }
}
