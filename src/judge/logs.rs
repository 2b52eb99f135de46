//! Checks the node logs for failure messages.

use checkers::Check;
use histories::{Event, Value};

use super::LOG_FAILURES;

const NAME: &str = "logs";

/// Judges the failures found in the logs. Returns `None` if the definition has no failure patterns.
/// A failure during a fault that may crash the node is listed but is not a violation.
pub(super) fn logs(nemesis: &[Event]) -> Option<Check> {
    let event = nemesis.iter().find(|event| &*event.f == LOG_FAILURES)?;
    let list = |name: &str| event.value.get(name).and_then(Value::as_list);
    let failures = list("lines").unwrap_or_default().iter();
    let failures: Vec<Failure> = failures.filter_map(Failure::read).collect();
    let unread = list("unread").unwrap_or_default().iter();
    let unread: Vec<&str> = unread.filter_map(Value::as_text).collect();
    let blamed: Vec<&Failure> = failures.iter().filter(|it| it.under.is_none()).collect();
    let count = event.value.get("count").and_then(Value::as_u64);
    let check = match (count, blamed.first(), unread.first()) {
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
                .with_hint("the node's logs are in the run folder, under nodes")
        }
        (_, None, _) => Check::unknown(NAME, "the results of the log search are missing"),
    };
    let descriptions = failures.iter().map(Failure::to_string);
    let details = descriptions.chain(unread.iter().map(|unread| unread.to_string()));
    Some(check.with_details(details.collect()))
}

/// A logged failure and its number of occurrences.
struct Failure<'a> {
    text: &'a str,
    count: u64,
    /// The fault that explains it.
    under: Option<&'a str>,
}

impl<'a> Failure<'a> {
    /// Older histories have the text alone.
    fn read(value: &'a Value) -> Option<Self> {
        let text = value.as_text().or_else(|| value.get("text")?.as_text())?;
        Some(Failure {
            text,
            count: value.get("count").and_then(Value::as_u64).unwrap_or(1),
            under: value.get("under").and_then(Value::as_text),
        })
    }
}

impl std::fmt::Display for Failure<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if let Some(fault) = self.under {
            write!(f, "under {fault}: ")?;
        }
        f.write_str(self.text)?;
        match self.count {
            1 => Ok(()),
            count => write!(f, " ({count} times)"),
        }
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict;

    use super::*;
    use crate::notes::roles::tests::nemesis;

    fn check(count: i64, lines: Vec<Value>, verdict: Verdict, details: &[&str]) {
        let value = vec![
            ("count".into(), count.into()),
            ("lines".into(), Value::List(lines)),
        ];
        let event = nemesis(0, LOG_FAILURES, Value::Map(value));
        let check = logs(&[event]).expect("the event is there");
        assert_eq!(
            (check.verdict, &*check.details),
            (
                verdict,
                &details.iter().map(|it| it.to_string()).collect::<Vec<_>>()[..]
            )
        );
    }

    #[test]
    fn a_failure_explained_by_a_fault_is_listed_but_no_violation() {
        let failure = |count: i64, under: Option<&str>| {
            let mut fields = vec![
                ("text".into(), "n1: panic".into()),
                ("count".into(), count.into()),
            ];
            fields.extend(under.map(|fault| ("under".into(), fault.into())));
            Value::Map(fields)
        };
        check(0, Vec::new(), Verdict::Valid, &[]);
        check(
            0,
            vec![failure(1, Some("fault 3 (io-error)"))],
            Verdict::Valid,
            &["under fault 3 (io-error): n1: panic"],
        );
        check(
            2,
            vec![failure(2, None)],
            Verdict::Invalid,
            &["n1: panic (2 times)"],
        );
        // As an older release wrote it.
        check(
            1,
            vec!["n1: panic".into()],
            Verdict::Invalid,
            &["n1: panic"],
        );
    }
}
