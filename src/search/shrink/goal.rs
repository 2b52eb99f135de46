//! Which runs count as the failure that is being shrunk.

use std::collections::BTreeMap;

use crate::judge::diagnosis::inside::{CRASH, FAILED_ASSERTION, FAILED_TEST};
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;

/// The original failure, and a count of the runs so far.
pub(crate) struct Goal {
    pub signature: Signature,
    /// Whether it shows a log that lacks an update.
    misses_update: bool,
    accepts_any: bool,
    pub all: Rate,
    /// The invalid runs that did not count.
    others: BTreeMap<Signature, u64>,
}

impl Goal {
    pub fn new(signature: Signature, misses_update: bool, accepts_any: bool) -> Self {
        Goal {
            signature,
            misses_update,
            accepts_any,
            all: Rate::default(),
            others: BTreeMap::new(),
        }
    }

    /// Counts a run, and returns whether it showed the failure.
    pub fn count(&mut self, run: &RunSummary) -> bool {
        let found = run.signature.as_ref();
        let has_failed =
            found.is_some_and(|it| self.accepts_any || self.resembles(it, run.misses_update));
        if let Some(other) = found.filter(|_| !has_failed) {
            *self.others.entry(other.clone()).or_default() += 1;
        }
        self.all.add(has_failed);
        has_failed
    }

    /// One bug often shows in several ways. A frequent bug must still not replace a rare one.
    fn resembles(&self, other: &Signature, misses_update: bool) -> bool {
        let own = &self.signature;
        own.pattern == other.pattern
            || own.cause == other.cause
                && ![CRASH, FAILED_ASSERTION, FAILED_TEST].contains(&&*own.cause)
            || (self.misses_update && misses_update)
    }

    /// Explains a search that found no smaller plan.
    pub fn why_not_reached(&self) -> String {
        let hint = match self.others.iter().max_by_key(|(_, count)| **count) {
            Some((commonest, _)) => format!(
                "; {} failed in other ways, mostly as \"{commonest}\" (hint: --any counts those too)",
                self.others.values().sum::<u64>()
            ),
            None => " (hint: a longer --time, or more --jobs)".to_owned(),
        };
        format!("the failure reproduces too rarely: {} runs{hint}", self.all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_failures_are_named_and_count_only_on_request() {
        let signature = |pattern: &str, cause: &str| Signature {
            pattern: pattern.to_owned(),
            cause: cause.to_owned(),
            ..Signature::unexplained("raft-kv", "register")
        };
        let runs = [
            (None, false),
            (Some(signature("stale read", "leader-change")), true),
            (Some(signature("lost update", "restart")), false),
            (
                Some(signature("positions: one position twice", "unknown")),
                true,
            ),
            (Some(signature("recovery", "no-leader")), false),
        ];
        let runs = runs.map(|(signature, misses_update)| RunSummary {
            signature,
            misses_update,
            ..RunSummary::default()
        });
        let goal = |accepts_any| Goal::new(signature("stale read", "restart"), true, accepts_any);
        let (mut strict, mut any) = (goal(false), goal(true));
        let counted = |goal: &mut Goal| runs.each_ref().map(|run| goal.count(run));
        assert_eq!(counted(&mut strict), [false, true, true, true, false]);
        assert_eq!(counted(&mut any), [false, true, true, true, true]);
        let why = strict.why_not_reached();
        let expected = "3 of 5 runs; 1 failed in other ways, mostly as \"recovery, no-leader\"";
        assert!(why.contains(expected), "{why}");
    }
}
