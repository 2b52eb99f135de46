//! A step that looks like a violation, with what must still turn out true for it to be one.

use super::event::{EntryId, Evidence, Id};
use super::rule::Rule;
use super::traced::{Traced, TracedSet};

/// A condition that later lines of other nodes may decide.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Precondition {
    /// No node takes back its version of this entry.
    StaysDisputed(EntryId),
    /// The written vote and the one acted on are for two nodes, not for one under two names.
    AreNodes([Id; 2]),
    /// Some configuration lists each of these. Otherwise a voter may go by another name.
    AreListed(Vec<Id>),
    /// The node traces the snapshots that it receives, or no node has any.
    ShowsSnapshots,
}

impl Precondition {
    pub(crate) fn is_about_names(&self) -> bool {
        matches!(self, Precondition::AreNodes(_) | Precondition::AreListed(_))
    }
}

/// A violation, provided that the node traces all that it needs.
#[derive(Debug, Clone)]
pub(super) struct Suspicion {
    /// `None` if the events contradict each other, which is the fault of the instrumentation.
    pub rule: Option<Rule>,
    pub needs: TracedSet,
    /// What the node did, without its name.
    pub deed: String,
    /// The earlier events that it rests on.
    pub evidence: Vec<Evidence>,
    /// Adds what is wrong to the description of the last event.
    pub flaw: String,
    /// The event at fault, if it is an earlier one that the current event has shown up.
    pub culprit: Option<Evidence>,
    pub precondition: Option<Box<Precondition>>,
}

impl Suspicion {
    pub(crate) fn of(rule: Rule, deed: impl Into<String>) -> Self {
        Suspicion {
            rule: Some(rule),
            ..Suspicion::contradiction(deed).needing(rule.needs())
        }
    }

    pub(crate) fn contradiction(deed: impl Into<String>) -> Self {
        Suspicion {
            rule: None,
            needs: TracedSet::of(&[Traced::Boot]),
            deed: deed.into(),
            evidence: Vec::new(),
            flaw: String::new(),
            culprit: None,
            precondition: None,
        }
    }

    /// Replaces the needs of the rule with those of this way to break it.
    pub(crate) fn needing(self, needs: &[Traced]) -> Self {
        Suspicion {
            needs: TracedSet::of(needs),
            ..self
        }
    }

    pub(crate) fn also_needing(self, need: Traced) -> Self {
        Suspicion {
            needs: self.needs.union(TracedSet::of(&[need])),
            ..self
        }
    }

    pub(crate) fn citing<'a>(mut self, events: impl IntoIterator<Item = &'a Evidence>) -> Self {
        self.evidence.extend(events.into_iter().cloned());
        self
    }

    pub(crate) fn blaming(self, culprit: &Evidence) -> Self {
        Suspicion {
            culprit: Some(culprit.clone()),
            ..self
        }
    }

    pub(crate) fn provided(self, precondition: Precondition) -> Self {
        Suspicion {
            precondition: Some(precondition.into()),
            ..self
        }
    }

    pub(crate) fn but(self, flaw: impl Into<String>) -> Self {
        Suspicion {
            flaw: flaw.into(),
            ..self
        }
    }
}
