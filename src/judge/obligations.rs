//! Holds a history to its obligations. A check that stays silent discharges nothing.

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::results::Check;
use serde::{Deserialize, Serialize};

use super::checks::{self, Checker};
use super::record::Record;
use crate::notes::drivers::Tests;
use crate::notes::setup::Obligations;
use crate::plan::obligations::Obligation;

/// The name of the result for a history that no model and no check applies to.
const NO_CRITERIA: &str = "criteria";

/// Returns what a history must demonstrate.
pub(super) fn owed(record: &Record<'_>) -> BTreeSet<Obligation> {
    match record.note() {
        Some(Obligations(planned)) if record.is_run() => planned,
        // A malformed note must not favour the system.
        _ if record.has::<Obligations>() => checks::ALL
            .iter()
            .filter_map(|check| check.discharges)
            .collect(),
        // Other tools and earlier releases record none.
        _ => {
            let has_operations = !record.has::<Tests>() || !record.operations.is_empty();
            let must_recover = record.is_run() && !record.has_only_tests();
            let implied = [
                has_operations.then_some(Obligation::Consistency),
                must_recover.then_some(Obligation::Recovery),
            ];
            implied.into_iter().flatten().collect()
        }
    }
}

/// Returns an undecided result if `check` was the last that could discharge an obligation that is
/// still `owed`.
pub(super) fn unaddressed(check: &Checker, owed: &BTreeSet<Obligation>) -> Option<Check> {
    let obligation = check
        .discharges
        .filter(|obligation| owed.contains(obligation))?;
    let last = checks::ALL
        .iter()
        .rfind(|other| other.discharges == check.discharges)?;
    (last.name == check.name).then(|| match obligation {
        Obligation::Consistency => {
            Check::unknown(NO_CRITERIA, "the workload has neither a model nor a check")
        }
        _ => unreached(check.name, obligation),
    })
}

fn unreached(name: &'static str, obligation: Obligation) -> Check {
    Check::unknown(
        name,
        format!("the run ended before {obligation} could be checked"),
    )
    .with_hint("remove what ended it early, and run it again")
}

/// Returns whether a result is undecided only because its run ended before the check could be made.
pub(crate) fn is_unreached(result: &Check) -> bool {
    subject(result).is_some_and(|owed| result.reason == unreached(result.name, owed).reason)
}

/// Returns the obligation that a result is about.
fn subject(result: &Check) -> Option<Obligation> {
    match result.name {
        NO_CRITERIA => Some(Obligation::Consistency),
        name => checks::named(name)?.discharges,
    }
}

/// What became of an obligation, from best to worst.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Status {
    Discharged,
    /// The run had no means to demonstrate all of it. Its check is valid, and says so in its reason.
    Waived,
    Open,
    Violated,
}

/// An obligation with its worst result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Account {
    pub name: Obligation,
    pub status: Status,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
}

impl Account {
    /// Returns one for each obligation that these results are about.
    pub(crate) fn all(results: &[Check]) -> Vec<Self> {
        let accounts = results.iter().filter_map(|result| {
            let status = match result.verdict {
                Verdict::Valid if result.reason.is_none() => Status::Discharged,
                Verdict::Valid => Status::Waived,
                Verdict::Unknown => Status::Open,
                Verdict::Invalid => Status::Violated,
            };
            Some(Account {
                name: subject(result)?,
                status,
                reason: result.reason.clone(),
                remedy: result.hint.clone(),
            })
        });
        let mut accounts = Vec::from_iter(accounts);
        accounts.sort_by_key(|account| (account.name, std::cmp::Reverse(account.status)));
        accounts.dedup_by_key(|account| account.name);
        accounts
    }
}

/// Returns the result of a check that passed, but had no means to demonstrate all of its obligation.
pub(super) fn waived(name: &'static str, reason: String) -> Check {
    let mut check = Check::valid(name);
    check.reason = Some(reason);
    check
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::results;

    #[test]
    fn an_obligation_that_no_check_addresses_stays_open() {
        for obligation in checks::ALL.iter().filter_map(|check| check.discharges) {
            let accounts = Account::all(&results(&format!("obligations [:{obligation}]")));
            let account = accounts.iter().find(|account| account.name == obligation);
            // A history without an exit has none to explain.
            let expected = if obligation == Obligation::Exits {
                Status::Discharged
            } else {
                Status::Open
            };
            assert_eq!(
                account.map(|account| account.status),
                Some(expected),
                "{obligation}"
            );
        }
    }
}
