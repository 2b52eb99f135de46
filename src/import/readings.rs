//! Withholds a verdict that another plausible reading of the history does not share.
//!
//! [`guesses`](super::guesses) lists the readings that a file leaves open, and
//! [`stored`](super::stored) those that a store does.

use checkers::Verdict;
use checkers::results::{Check, Report};
use histories::History;

use super::options::CheckOptions;
use crate::plan::criteria::Criteria;

/// Another way to read or judge a history.
pub(crate) struct Reading {
    /// Completes "the history is valid …", as in "with --initial 0".
    pub condition: String,
    /// How to settle it either way.
    pub hint: String,
    /// The only verdict that it can change, if it merely asks less or more. Such readings are tried
    /// together. Each other is tried beside them, unless it does not fit the history.
    pub overturns: Option<Verdict>,
    pub change: Change,
}

/// What is different in a reading.
pub(crate) enum Change {
    /// The files are read again with other options.
    Options(Box<dyn Fn(&mut CheckOptions)>),
    Criteria(Box<dyn Fn(&mut Criteria)>),
    History(Box<dyn Fn(&mut History)>),
    /// It cannot be checked.
    Unknowable,
}

/// Makes the verdict `unknown` if the readings give another. `judge` returns `None` if a history
/// cannot be judged in that way.
pub(crate) fn compare(
    report: &mut Report,
    readings: &[Reading],
    judge: impl Fn(&[&Reading]) -> Option<Verdict>,
) {
    let verdict = report.verdict;
    let of = |overturns| readings.iter().filter(move |it| it.overturns == overturns);
    let together = Vec::from_iter(of(Some(verdict)));
    let other_verdict = |trial: &[&Reading]| {
        let is_rival = trial.iter().any(|it| it.overturns.is_none());
        let is_known = !trial
            .iter()
            .any(|it| matches!(it.change, Change::Unknowable));
        match is_known.then(|| judge(trial)).flatten() {
            None if is_rival => None,
            // A workload that finds nothing to judge has nothing against a valid history.
            Some(Verdict::Unknown) if is_rival && verdict == Verdict::Valid => None,
            other => Some(other.unwrap_or(Verdict::Unknown)).filter(|it| *it != verdict),
        }
    };
    let rivals = of(None).map(|rival| [&together[..], &[rival]].concat());
    let trials = [together.clone()].into_iter().chain(rivals);
    let mut trials = trials.filter(|trial| !trial.is_empty());
    let Some((mut other, mut trial)) = trials.find_map(|it| Some((other_verdict(&it)?, it))) else {
        return;
    };
    let mut alone = trial.iter().filter(|_| trial.len() > 1);
    if let Some(found) = alone.find_map(|it| Some((other_verdict(&[it])?, vec![*it]))) {
        (other, trial) = found;
    }
    let conditions = Vec::from_iter(trial.iter().map(|it| &*it.condition)).join(", and ");
    let hints = Vec::from_iter(trial.iter().map(|it| &*it.hint)).join("; ");
    let other = match other {
        Verdict::Unknown => "may not be".to_owned(),
        other => other.to_string(),
    };
    for check in (report.checks.iter_mut()).filter(|it| it.verdict == Verdict::Invalid) {
        check.verdict = Verdict::Unknown;
    }
    report.counterexample = None;
    let reason = format!("the history is {verdict} as read here, but {other} {conditions}");
    add(report, Check::unknown("reading", reason).with_hint(hints));
}

/// Puts a check first, so that it leads among those with its verdict.
pub(crate) fn add(report: &mut Report, check: Check) {
    let checks = [vec![check], std::mem::take(&mut report.checks)].concat();
    let counterexample = report.counterexample.take();
    *report = Report::new(report.operations, report.keys, checks, counterexample);
}
