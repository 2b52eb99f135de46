//! Which runs count as the failure that is being shrunk.

use std::collections::BTreeMap;

use crate::search::rate::Rate;
use crate::search::signature::Signature;

/// Patterns that show a log without an update. Which of them stops a run is chance.
const MISSED_UPDATE: [&str; 5] = [
    "stale read",
    "lost write",
    "positions: went back",
    "positions: one position twice",
    "positions: two positions",
];

/// The original failure, and a count of the runs so far.
pub(crate) struct Goal {
    signature: Signature,
    accepts_any: bool,
    pub all: Rate,
    /// The invalid runs that did not count.
    others: BTreeMap<Signature, u64>,
}

impl Goal {
    pub fn new(signature: Signature, accepts_any: bool) -> Self {
        Goal {
            signature,
            accepts_any,
            all: Rate::default(),
            others: BTreeMap::new(),
        }
    }

    /// Counts a run by its signature, and returns whether it showed the failure.
    pub fn count(&mut self, found: Option<&Signature>) -> bool {
        let has_failed = found.is_some_and(|it| self.accepts_any || self.resembles(it));
        if let Some(other) = found.filter(|_| !has_failed) {
            *self.others.entry(other.clone()).or_default() += 1;
        }
        self.all.add(has_failed);
        has_failed
    }

    /// One bug often shows in several ways. A frequent bug must still not replace a rare one.
    fn resembles(&self, other: &Signature) -> bool {
        let misses = |it: &Signature| MISSED_UPDATE.contains(&&*it.pattern);
        let own = &self.signature;
        own.pattern == other.pattern || own.cause == other.cause || (misses(own) && misses(other))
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
            None,
            Some(signature("stale read", "leader-change")),
            Some(signature("lost update", "restart")),
            Some(signature("positions: one position twice", "unknown")),
            Some(signature("recovery", "no-leader")),
        ];
        let goal = |accepts_any| Goal::new(signature("stale read", "restart"), accepts_any);
        let (mut strict, mut any) = (goal(false), goal(true));
        let counted = |goal: &mut Goal| runs.each_ref().map(|run| goal.count(run.as_ref()));
        assert_eq!(counted(&mut strict), [false, true, true, true, false]);
        assert_eq!(counted(&mut any), [false, true, true, true, true]);
        let why = strict.why_not_reached();
        let expected = "3 of 5 runs; 1 failed in other ways, mostly as \"recovery, no-leader\"";
        assert!(why.contains(expected), "{why}");
    }
}
