//! Checks outages and catching up against the definition's `[liveness.limits]`.

use checkers::Verdict;
use checkers::results::{Check, Concern};
use systems::definition::WaitLimits;

use super::{Checker, Method, liveness};
use crate::judge::obligations::waived;
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::judge::timings::{FaultWait, Timings, WaitFor, fault_begin_ns};
use crate::notes::stall::Stall;
use crate::notes::timings::Timed;
use crate::plan::limits::Basis;
use crate::units::{NS_PER_MS, amount, seconds};

pub(crate) const NAME: &str = "waits";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Timed>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    method: Method::Read(|record| of_timings(record, || Timings::of(record))),
};

/// A wait that has a limit.
pub(crate) struct Limited {
    pub wait: FaultWait,
    /// The field that sets it.
    pub field: &'static str,
    limit_ms: u64,
}

impl Limited {
    /// Returns those whose fault met a sound cluster. Any other may still suffer from the one before.
    fn all(record: &Record<'_>, limits: &WaitLimits, timings: Timings) -> Vec<Self> {
        let was_sound = liveness::was_sound(record);
        let limited = timings.waits.into_iter().filter_map(|wait| {
            let (field, limit_ms) = match wait.wait {
                WaitFor::Transfer => ("transfer_ms", limits.transfer_ms?),
                WaitFor::RestartOfAll => ("restart_ms", limits.restart_ms?),
                it if it < WaitFor::Transfer => ("failover_ms", limits.failover_ms?),
                _ => ("catch_up_ms", limits.catch_up_ms?),
            };
            was_sound(fault_begin_ns(record, &wait)?).then(|| Limited {
                wait,
                field,
                limit_ms: limit_ms.get(),
            })
        });
        limited.collect()
    }

    /// Returns the first that is shown to exceed its limit.
    pub(crate) fn first_excess(record: &Record<'_>) -> Option<Self> {
        let limits = record.note::<Timed>()?.limits;
        let all = Limited::all(record, &limits, Timings::of(record)?);
        all.into_iter().find(Limited::is_exceeded)
    }

    /// A stall lengthens the limit.
    fn is_exceeded(&self) -> bool {
        self.wait.proven_ns.saturating_sub(self.wait.stalled_ns) / NS_PER_MS > self.limit_ms
    }

    pub(crate) fn end_ns(&self) -> u64 {
        self.wait.from_ns + self.wait.proven_ns
    }

    fn describe(&self) -> String {
        let wait = &self.wait;
        let took = match wait.took_ns {
            Some(took_ns) => format!("{} ms", took_ns / NS_PER_MS),
            None => format!("more than {} ms", wait.proven_ns / NS_PER_MS),
        };
        format!(
            "{}: after fault {}, the wait from {} took {took}, and `{}` allows {}",
            wait.wait.words(),
            wait.fault,
            seconds(wait.from_ns),
            self.field,
            self.limit_ms
        )
    }

    fn violation(&self, record: &Record<'_>) -> Check {
        let stall = Stall {
            stalled_ms: self.wait.stalled_ns / NS_PER_MS,
            waited_ms: self.wait.proven_ns / NS_PER_MS,
        };
        let missed = Missed {
            stall: Some(stall),
            basis: Basis::Declared,
            setting: self.field,
        };
        let hint = "the nodes' logs may say why; the limit is under [liveness.limits]";
        missed.judge(
            record,
            Check::invalid(NAME, self.describe()).with_hint(hint),
        )
    }
}

/// Returns `None` if the definition has no limits.
pub(crate) fn of_timings(
    record: &Record<'_>,
    timings: impl FnOnce() -> Option<Timings>,
) -> Option<Check> {
    let Some(Timed { limits, .. }) = record.note() else {
        return (record.has::<Timed>()).then(|| Check::unknown(NAME, "its note is malformed"));
    };
    if limits.is_empty() {
        return None;
    }
    let Some(timings) = timings() else {
        let why = "[liveness.limits] is not checked, since a deterministic run has no real times";
        return Some(waived(NAME, why.to_owned()));
    };
    let all = Limited::all(record, &limits, timings);
    let violations = all.iter().filter(|it| it.is_exceeded());
    let violations = violations.map(|it| it.violation(record));
    // The first of the worst.
    let worst = violations.rev().max_by_key(|check| check.verdict);
    worst.or_else(|| {
        let ended = all.iter().filter_map(|it| Some((it, it.wait.took_ns? / NS_PER_MS)));
        let (kept, unproven): (Vec<_>, Vec<_>) = ended.partition(|(it, ms)| *ms <= it.limit_ms);
        let mut details = vec![format!("{} within the limits", amount(kept.len() as u64, "wait"))];
        let longest = unproven.iter().max_by_key(|(_, took_ms)| *took_ms);
        details.extend(longest.map(|(longest, _)| {
            format!(
                "not checked: {} that a stall or the clients' rate and --timeout may have lengthened, such as {}",
                amount(unproven.len() as u64, "wait"),
                longest.describe()
            )
        }));
        Some(Check::valid(NAME).with_details(details))
    })
}
