//! The released results. They have some facts only as text, so the way to a successor reads it.

use std::convert::Infallible;

use basics::{Released, released};
use histories::Value;
use serde::Serialize;

use crate::analyses::Analysis;
use crate::analyses::replicas::BEHIND;
use crate::analyses::transactions::cycles::{NEVER_READ_AGAIN, WROTE_TOO};
use crate::explain::sums::ABRIDGED;
use crate::judge;
use crate::results::{
    self, Concern, CoreOperation, Cycle, Guarantees, Latency, Pattern, Step, Verdict, Witness,
};

/// Like `released!`, for a successor whose newer fields are found from the released value.
macro_rules! released_with_facts {
    (
        $(#[$meta:meta])* pub struct $name:ident => $new:path { $($field:ident: $type:ty $([$deep:tt])?,)+ }
        and |$old:ident| { $($fact:ident: $found:expr),+ }
    ) => {
        $(#[$meta])*
        #[allow(missing_docs, reason = "the successor has them")]
        pub struct $name { $(pub $field: $type),+ }

        impl Released for $name {
            type Successor = $new;
            type Error = Infallible;

            fn into_successor(self) -> $new {
                self.into()
            }

            fn from_successor(new: $new) -> Result<Self, Infallible> {
                Ok(new.into())
            }
        }

        impl From<$name> for $new {
            fn from($old: $name) -> Self {
                Self { $($fact: $found,)+ $($field: $old.$field $(.$deep(Into::into))?),+ }
            }
        }

        impl From<$new> for $name {
            fn from(new: $new) -> Self {
                Self { $($field: new.$field $(.$deep(Into::into))?),+ }
            }
        }
    };
}

released_with_facts! {
    /// See [`results::Check`].
    #[derive(Debug, Clone, PartialEq, Eq, Serialize)]
    #[serde(into = "results::Check")]
    pub struct Check => results::Check {
        name: &'static str, verdict: Verdict, reason: Option<String>, hint: Option<String>,
        details: Vec<String>, findings: Option<Findings> [map],
    }
    and |old| { concern: old.concern(), silence_at: old.silence_at(), their_reading: None }
}

impl Check {
    /// See [`results::Check::valid`].
    pub fn valid(name: &'static str) -> Self {
        results::Check::valid(name).into()
    }

    /// See [`results::Check::unknown`].
    pub fn unknown(name: &'static str, reason: impl Into<String>) -> Self {
        results::Check::unknown(name, reason).into()
    }

    /// See [`results::Check::invalid`].
    pub fn invalid(name: &'static str, reason: impl Into<String>) -> Self {
        results::Check::invalid(name, reason).into()
    }

    /// See [`results::Check::with_hint`].
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        results::Check::from(self).with_hint(hint).into()
    }

    /// See [`results::Check::with_details`].
    #[must_use]
    pub fn with_details(self, details: Vec<String>) -> Self {
        Check { details, ..self }
    }

    /// Returns whether this comparison of replicas found nodes that are only behind.
    fn has_laggards(&self) -> bool {
        let mut counts = self.findings.iter().flat_map(|it| &it.counts);
        counts.any(|&(name, count)| name == BEHIND && count > 0)
    }

    /// Returns the concern that the check of this name states.
    fn concern(&self) -> Option<Concern> {
        Some(match (self.name, self.verdict) {
            ("logs", Verdict::Invalid) | ("node-exits", _) => Concern::Crash,
            ("nodes" | "recovery" | "availability", Verdict::Invalid) => Concern::Liveness,
            ("replicas", _) if self.has_laggards() => Concern::Liveness,
            ("replicas" | "terms", Verdict::Invalid) => Concern::NodeState,
            ("online", _) => Concern::ClientData,
            _ => return None,
        })
    }

    fn silence_at(&self) -> Option<usize> {
        let is_silence = |line: &String| line.starts_with("nothing was acknowledged for");
        self.details.iter().position(is_silence)
    }
}

released! {
    /// See [`results::Report`].
    #[derive(Debug, Clone, PartialEq, Serialize)]
    #[serde(into = "results::Report")]
    pub struct Report => results::Report {
        verdict: Verdict, reason: Option<String>, operations: u64, keys: u64,
        checks: Vec<Check> as _, counterexample: Option<Counterexample> as _,
    }
}

impl Report {
    /// See [`results::Report::new`].
    pub fn new(
        operations: u64,
        keys: u64,
        checks: Vec<Check>,
        counterexample: Option<Counterexample>,
    ) -> Self {
        let checks = checks.into_iter().map(Into::into).collect();
        results::Report::new(operations, keys, checks, counterexample.map(Into::into)).into()
    }
}

released! {
    /// See [`judge::Judgement`].
    #[derive(Debug, Clone, PartialEq)]
    pub struct Judgement => judge::Judgement {
        check: Check as _, operations: u64, keys: u64, counterexample: Option<Counterexample> as _,
    }
}

released! {
    /// See [`results::Findings`].
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
    #[serde(into = "results::Findings")]
    pub struct Findings => results::Findings {
        counts: Vec<(&'static str, u64)>, latencies: Vec<Latency>, anomalies: Vec<Anomaly> as _,
    }
    and { isolation: None }
}

released_with_facts! {
    /// See [`results::Anomaly`].
    #[derive(Debug, Clone, PartialEq, Eq, Serialize)]
    #[serde(into = "results::Anomaly")]
    pub struct Anomaly => results::Anomaly {
        kind: &'static str, is_violation: bool, key: Option<Value>, text: String,
        operations: Vec<Witness>,
    }
    and |old| { pattern: old.pattern(), cycle: old.cycle() }
}

impl Anomaly {
    /// Returns the common pattern that this anomaly is an instance of, if any.
    pub fn pattern(&self) -> Option<Pattern> {
        let mut patterns = Analysis::ALL.iter().flat_map(|it| it.descriptor().patterns);
        match self.text.contains(NEVER_READ_AGAIN) {
            true => Some(Pattern::LostWrite),
            false if self.text.contains(WROTE_TOO) => Some(Pattern::LostUpdate),
            false => patterns.find(|it| it.0 == self.kind).map(|it| it.1),
        }
    }

    fn cycle(&self) -> Option<Cycle> {
        let indexes = self.operations.iter().map(|it| it.index);
        let mut sentences = self.text.splitn(self.operations.len() + 1, "; ");
        let ends = indexes.clone().zip(indexes.cycle().skip(1));
        let steps = Vec::from_iter(ends.zip(&mut sentences).map(|((from, to), text)| Step {
            from,
            to,
            kind: None,
            key: None,
            is_lost: text.ends_with(NEVER_READ_AGAIN),
            overwrites: text.ends_with(WROTE_TOO),
            text: text.to_owned(),
        }));
        let rest = sentences.next().map(str::to_owned);
        (steps.len() > 1 && steps.len() == self.operations.len()).then_some(Cycle { steps, rest })
    }
}

released_with_facts! {
    /// See [`results::Counterexample`].
    #[derive(Debug, Clone, PartialEq, Serialize)]
    #[serde(into = "results::Counterexample")]
    pub struct Counterexample => results::Counterexample {
        key: Option<Value>, core: Vec<CoreOperation>, culprit: usize, any_start: bool,
        prefix_events: u64, confirmed: bool, minimal: bool, explanation: Vec<String>,
        guarantees: Option<Guarantees>,
    }
    and |old| {
        pattern: old.pattern(), is_abridged: old.is_abridged(), descriptions: [].into(),
        other_suspects: Vec::new()
    }
}

impl Counterexample {
    /// Returns whether the contradiction also needs operations that `explanation` only counts.
    pub fn is_abridged(&self) -> bool {
        self.explanation.iter().any(|it| it.starts_with(ABRIDGED))
    }

    /// Returns the pattern named at the start of the explanation, if any.
    pub fn pattern(&self) -> Option<Pattern> {
        let (name, _) = self.explanation.first()?.split_once(':')?;
        Pattern::ALL.into_iter().find(|it| it.as_str() == name)
    }
}
