//! Checks the assertions that nodes and tests made through the Antithesis SDK.
//!
//! An SDK reports a failure once for each process, so its silence afterwards shows nothing. A failure
//! is therefore tolerated only as the way in which a node stops, because of a fault's error.

mod sequel;

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::results::{Check, Concern};
use cluster::crash::{errors_in, pattern_for};
use faults::kinds::Kind;
use histories::{Event, FaultSpan};

use super::node_exits::tolerating;
use super::{Checker, Method, Obligation};
use crate::judge::crashes::cause::{Cause, is_in_force};
use crate::judge::record::Record;
use crate::notes::incidents::NodeExit;
use crate::notes::inside::{Assertions, FailedAssertion};
use crate::notes::{Note, Noted};
use crate::units::{amount, listed, seconds};
pub(crate) use sequel::{Lives, Sequel};

pub(crate) const NAME: &str = "assertions";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Assertions>() || record.has::<FailedAssertion>(),
    concern: Some((Verdict::Invalid, Concern::NodeState)),
    discharges: Some(Obligation::Assertions),
    method: Method::Read(assertions),
};

/// How many failures are described, and how many assertions named.
const LISTED_MAX: usize = 10;

/// A failed assertion in a history.
pub(crate) struct Failure<'a> {
    pub at_ns: u64,
    pub assertion: FailedAssertion,
    /// The fault under which the node may stop, and what it did.
    under: Option<(&'a FaultSpan, Sequel)>,
}

impl<'a> Failure<'a> {
    /// Returns the failures among nemesis events, the violations first.
    pub(crate) fn all(nemesis: &[Event], faults: &'a [FaultSpan]) -> Vec<Self> {
        let lives = Lives {
            faults,
            exits: Vec::from_iter(NodeExit::all(nemesis)),
            now_ns: nemesis.last().map_or(0, |event| event.time_ns),
        };
        let failures = FailedAssertion::all(nemesis).map(|noted| Failure::of(&noted, &lives));
        let mut failures = Vec::from_iter(failures);
        failures.sort_by_key(|failure| failure.sequel().max(Some(Sequel::RunsOn)));
        failures
    }

    pub(crate) fn of(noted: &Noted<FailedAssertion>, lives: &Lives<'a>) -> Self {
        let assertion = noted.note.clone().unwrap_or_else(|value| FailedAssertion {
            message: value.to_string(),
            ..FailedAssertion::default()
        });
        let (node, at_ns) = (&assertion.who, noted.time_ns);
        let named = &errors_in(&assertion.message) | &errors_in(&assertion.details);
        let faults = (lives.faults.iter()).filter(|fault| is_in_force(fault, node, noted));
        let sequels = faults.filter_map(|fault| {
            let sequel = lives.sequel(node, at_ns, fault);
            // Only its healing tells whether a failpoint has crashed the node.
            let is_armed =
                fault.heal.is_none() && fault.kind.parse().is_ok_and(Kind::needs_failpoints);
            match Cause::of(fault, node, &named) {
                None => is_armed.then_some((fault, Sequel::Unclear)),
                Some(Cause::Ordered) => Some((fault, Sequel::Exited)),
                Some(Cause::Possible) if !assertion.is_tolerated => {
                    Some((fault, sequel.min(Sequel::ExitedUnexplained)))
                }
                Some(_) => Some((fault, sequel)),
            }
        });
        Failure {
            at_ns,
            under: sequels.max_by_key(|(_, sequel)| *sequel),
            assertion,
        }
    }

    /// Returns what the node did next, or `None` if no fault allows it to stop.
    pub(crate) fn sequel(&self) -> Option<Sequel> {
        self.under.map(|(_, sequel)| sequel)
    }

    /// Says what failed, where and when.
    pub(crate) fn describe(&self) -> String {
        let FailedAssertion {
            who,
            message,
            place,
            ..
        } = &self.assertion;
        let place = if place.is_empty() {
            String::new()
        } else {
            format!(" ({place})")
        };
        format!(
            "\"{message}\" failed in {who} at {}{place}",
            seconds(self.at_ns)
        )
    }

    pub(crate) fn reason(&self) -> String {
        format!("the assertion {}", self.account())
    }

    /// Also says under which fault it failed, and what followed.
    fn account(&self) -> String {
        let Some((FaultSpan { id, kind, .. }, sequel)) = self.under else {
            return self.describe();
        };
        let sequel = match sequel {
            Sequel::RanOn | Sequel::RunsOn => "the process ran on",
            Sequel::Unclear => "it is open whether the process would have run on",
            Sequel::ExitedUnexplained | Sequel::Exited => "the process exited",
        };
        format!(
            "{} under fault {id} ({kind}), and {sequel}",
            self.describe()
        )
    }
}

fn assertions(record: &Record<'_>) -> Option<Check> {
    let failures = Failure::all(&record.nemesis, &record.faults);
    let (noted, mut details) = (record.note::<Assertions>(), Vec::new());
    let worst = (failures.first()).filter(|failure| failure.sequel() != Some(Sequel::Exited));
    let check = match (worst, &noted) {
        (Some(first), _) if first.sequel() == Some(Sequel::Unclear) => Check::unknown(
            NAME,
            first.reason(),
        )
        .with_hint(
            "it was ended or restarted within a second; try that fault alone, earlier in the run",
        ),
        (Some(first), _) if first.sequel() == Some(Sequel::ExitedUnexplained) => {
            let why = "neither its message nor its details name the fault's error";
            let pattern = pattern_for(&first.assertion.message);
            Check::unknown(NAME, first.reason()).with_hint(tolerating(
                why,
                "crashes.tolerate",
                &pattern,
            ))
        }
        (Some(first), _) => Check::invalid(NAME, first.reason())
            .with_hint("each program's lines are in the run directory, in its sdk.log"),
        (None, None) => Check::unknown(NAME, "the run ended before all assertions were read"),
        (None, Some(noted)) => match noted.unread.first() {
            Some(why) => Check::unknown(
                NAME,
                format!("a failed assertion may have been missed: {why}"),
            ),
            None => Check::valid(NAME),
        },
    };
    let mut seen = BTreeSet::new();
    let different = (failures.iter())
        .filter(|it| seen.insert((&it.assertion.message, &it.assertion.who, it.sequel())));
    let different = Vec::from_iter(different);
    for failure in different.iter().take(LISTED_MAX) {
        let text = failure.account();
        details.push(match &*failure.assertion.details {
            "" => text,
            more => format!("{text}: {more}"),
        });
    }
    let more = different.len().saturating_sub(LISTED_MAX);
    details.extend((more > 0).then(|| format!("and {more} more")));
    details.extend(noted.iter().flat_map(coverage));
    Some(check.with_details(details))
}

fn coverage(noted: &Assertions) -> Vec<String> {
    let reached = noted.stated.iter().filter(|it| it.is_reached).count();
    let mut lines = vec![format!(
        "reached {reached} of {}",
        amount(noted.stated.len() as u64, "assertion")
    )];
    let missed = noted
        .stated
        .iter()
        .filter(|it| it.is_wanted && !it.is_reached);
    let missed = Vec::from_iter(missed.map(|it| format!("\"{}\"", it.message)));
    lines.extend(
        (!missed.is_empty()).then(|| format!("not reached: {}", listed(&missed, LISTED_MAX))),
    );
    lines.extend(catalog_caveat(&noted.uncataloged));
    let ignored = amount(noted.ignored, "line");
    lines.extend((noted.ignored > 0).then(|| format!("ignored {ignored} without a JSON object")));
    lines
}

/// Says that the coverage is incomplete, if any program has declared no assertions.
pub(crate) fn catalog_caveat(programs: &BTreeSet<String>) -> Option<String> {
    let names = listed(&Vec::from_iter(programs.iter().cloned()), LISTED_MAX);
    (!programs.is_empty()).then(|| {
        format!(
            "{names} wrote no assertion catalog, so assertions that never ran are not counted \
             (see `whitewater docs inside`)"
        )
    })
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn a_failure_is_excused_as_an_exit_is() {
        let failed = "failed-assertion {:who :n1 :message :m :place :p :details :EIO}\n";
        for (kind, node, crashed, is_late, expected) in [
            ("io-error", "n1", false, false, Valid),
            ("io-error", "n2", false, false, Invalid),
            ("io-error", "n1", false, true, Valid),
            ("disk-full", "n1", false, false, Unknown),
            ("kill", "n1", false, false, Invalid),
            ("failpoint", "n1", true, false, Valid),
            ("failpoint", "n1", false, false, Invalid),
            // What a node finds when it recovers is what a crash is made for.
            ("failpoint", "n1", true, true, Invalid),
        ] {
            let evidence = format!("{{:n1 {{:point :p :fired true :crashed {crashed}}}}}");
            let phase = |phase| {
                format!(
                    "{kind} {{:id 1 :phase :{phase} :targets [:{node}] :evidence {evidence}}}\n"
                )
            };
            let mut steps = ["begin", "inject", "heal"].map(phase).to_vec();
            steps.insert(if is_late { 3 } else { 2 }, failed.to_owned());
            let steps = steps.concat()
                + "node-exit {:node :n1 :text :gone}\n"
                + "assertions {:stated [] :unread [] :ignored 0}";
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }

    #[test]
    fn only_what_was_not_read_is_a_doubt() {
        let missed = "[{:message :m :is_wanted true :is_reached false}]";
        for (steps, expected) in [
            (
                &*format!("assertions {{:stated {missed} :unread [] :ignored 3}}"),
                Valid,
            ),
            (
                "assertions {:stated [] :unread [:torn] :ignored 0}",
                Unknown,
            ),
            ("assertions 7", Unknown),
            ("failed-assertion 7", Invalid),
        ] {
            assert_eq!(verdict(NAME, steps), Some(expected), "{steps}");
        }
    }
}
