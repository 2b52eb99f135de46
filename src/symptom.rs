//! What a failure looks like, and the one definition of "the same failure".

use std::fmt;

use checkers::raft::Rule;
use serde::{Deserialize, Serialize};

/// What became of the data or the service, the gravest first.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::EnumString,
    strum::VariantNames,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum SymptomKind {
    LostWrite,
    ReplicasDiffer,
    RefusedWrite,
    AppliedTwice,
    UnwrittenValue,
    Isolation,
    /// A violation that only its own check has a name for.
    Anomaly,
    WrongPositions,
    StaleRead,
    /// A lost write or a stale read: the history does not show which.
    MissedWrite,
    /// The answers fit no order, and no pattern either.
    Inconsistent,
    /// No client has noticed it.
    BrokenInvariant,
    FailedAssertion,
    Crash,
    FailedTest,
    LoggedFailure,
    NodeDown,
    StuckReplica,
    NoProgress,
    /// A node used more than its definition allows.
    ExceededBound,
}

/// The role of a node when it answered. A node that serves stale reads in one of these roles
/// usually does so in the later ones too.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Responder {
    #[strum(to_string = "a follower")]
    Follower,
    #[strum(to_string = "the leader")]
    Leader,
    #[strum(to_string = "a deposed leader")]
    DeposedLeader,
}

/// What went wrong, whichever workload and check saw it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Symptom {
    pub kind: SymptomKind,
    /// Who served a stale read, if the nodes report their roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Responder>,
    /// The message and frame of a crash or of an error that keeps a node down, an assertion's
    /// message, the name of a test or an anomaly, the error with which a leader refuses updates,
    /// the loop that a replica is stuck in, or the measure that exceeded its bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
}

impl From<SymptomKind> for Symptom {
    fn from(kind: SymptomKind) -> Self {
        Symptom {
            kind,
            at: None,
            site: None,
        }
    }
}

impl SymptomKind {
    pub(crate) fn with_site(self, site: impl Into<String>) -> Symptom {
        Symptom {
            site: Some(site.into()),
            ..self.into()
        }
    }

    /// Whether two of this kind are different failures if their sites differ.
    pub(crate) fn is_known_by_site(self) -> bool {
        use SymptomKind::{
            Anomaly, Crash, ExceededBound, FailedAssertion, FailedTest, LoggedFailure,
        };
        matches!(
            self,
            Anomaly | Crash | ExceededBound | FailedAssertion | FailedTest | LoggedFailure
        )
    }

    /// Whether it is often a bug of its own, even in a run with a graver symptom.
    pub(crate) fn stands_alone(self) -> bool {
        self.is_known_by_site() || matches!(self, SymptomKind::StaleRead | SymptomKind::Isolation)
    }

    /// Whether only an answer was wrong, so that no further symptom follows from it.
    pub(crate) fn leaves_data_intact(self) -> bool {
        matches!(self, SymptomKind::StaleRead | SymptomKind::WrongPositions)
    }

    /// Whether it leaves open what became of the data.
    pub(crate) fn is_vague(self) -> bool {
        self.may_be(SymptomKind::LostWrite)
    }

    /// Whether it is a less precise name for `other`.
    pub(crate) fn may_be(self, other: Self) -> bool {
        use SymptomKind::{Inconsistent, LostWrite, MissedWrite, ReplicasDiffer, StaleRead};
        match self {
            MissedWrite => matches!(other, LostWrite | ReplicasDiffer | StaleRead),
            Inconsistent => other < Inconsistent,
            _ => false,
        }
    }
}

impl Symptom {
    /// Whether `other` is the same failure, and says more about it. Such a symptom also matches
    /// failures that `other` does not.
    fn is_refined_by(&self, other: &Symptom) -> bool {
        let is_bare = *self == self.kind.into();
        let is_related = self.kind == other.kind || self.kind == SymptomKind::NoProgress;
        is_bare && is_related && self != other && self.covers(other)
    }

    fn covers(&self, other: &Symptom) -> bool {
        use SymptomKind::{
            AppliedTwice, LostWrite, NoProgress, NodeDown, ReplicasDiffer, StaleRead, StuckReplica,
            UnwrittenValue,
        };
        match (self.kind.min(other.kind), self.kind.max(other.kind)) {
            (StaleRead, StaleRead) => self
                .at
                .zip(other.at)
                .is_none_or(|(own, other)| own <= other),
            // A run may end before the node is given up, and then has no site.
            (NodeDown, NodeDown) if self.site.is_some() && other.site.is_some() => {
                self.site.as_deref().map(without_input) == other.site.as_deref().map(without_input)
            }
            (StuckReplica, StuckReplica) | (NoProgress, NoProgress) => self.site == other.site,
            (graver, lesser) if graver == lesser => {
                !graver.is_known_by_site() || self.site == other.site
            }
            // Whether a wrong or stuck replica comes to matter to a client is chance.
            (LostWrite, ReplicasDiffer) | (ReplicasDiffer, AppliedTwice | UnwrittenValue) => true,
            // A leader that waits for a stuck replica lets updates time out. It does not refuse them.
            (StuckReplica, NoProgress) => [self, other].contains(&&NoProgress.into()),
            (graver, lesser) => lesser.may_be(graver),
        }
    }
}

/// Leaves out a lone word after an error's last colon. That is often the input that it rejects, which
/// differs with the place where a crash has cut a file. A short message needs the word to say anything.
fn without_input(error: &str) -> &str {
    const WORDS_MIN: usize = 4;
    match error.rsplit_once(": ") {
        Some((message, input))
            if !input.contains(' ') && message.split(' ').count() >= WORDS_MIN =>
        {
            message
        }
        _ => error,
    }
}

/// Leaves out times, ids and addresses, which differ from run to run.
pub(crate) fn constant_words(text: &str) -> String {
    let words = text.split([' ', ',']);
    Vec::from_iter(words.filter(|word| !word.is_empty() && !word.contains(char::is_numeric)))
        .join(" ")
}

impl fmt::Display for Symptom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind, &self.site) {
            (SymptomKind::Crash | SymptomKind::Anomaly, Some(site)) => return f.write_str(site),
            (SymptomKind::RefusedWrite, _) => f.write_str("refused write took effect")?,
            (SymptomKind::MissedWrite, _) => f.write_str("stale read or lost write")?,
            (SymptomKind::Inconsistent, _) => f.write_str("inconsistent answers")?,
            (kind, _) => f.write_str(&kind.to_string().replace('-', " "))?,
        }
        self.at
            .iter()
            .try_for_each(|node| write!(f, " at {node}"))?;
        self.site.iter().try_for_each(|site| write!(f, ": {site}"))
    }
}

/// A rule that a correct cluster never breaks.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Invariant {
    OneStatePerPosition,
    #[serde(untagged)]
    Raft(Rule),
    /// An assertion of the system, by its message.
    #[serde(untagged)]
    Asserted(String),
}

impl fmt::Display for Invariant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Invariant::OneStatePerPosition => "one state per log position",
            Invariant::Raft(rule) => rule.statement(),
            Invariant::Asserted(message) => message,
        })
    }
}

/// The identity of a failure. It has nothing that depends on a seed, a node's name or a workload.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Fingerprint {
    #[serde(flatten)]
    pub symptom: Symptom,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invariant: Option<Invariant>,
}

impl From<Symptom> for Fingerprint {
    fn from(symptom: Symptom) -> Self {
        Fingerprint {
            symptom,
            invariant: None,
        }
    }
}

/// How well a run shows a failure again, the weakest evidence first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Likeness {
    Different,
    /// One bug can cause both, such as a lost write and replicas that differ.
    Related,
    /// It has the same symptom or broken invariant. Many bugs share one.
    SameSymptom,
    /// It names the same place in the program, as a crash does.
    SameSite,
}

/// What two fingerprints may have in common.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Clue {
    Root(Invariant),
    Site(SymptomKind, Option<String>),
    None,
}

impl Fingerprint {
    /// Compares a run's fingerprint with this failure. Every decision on "the same failure" rests on this.
    ///
    /// A broken invariant is closer to the bug than its symptom, so it decides if both have one.
    pub(crate) fn likeness(&self, other: &Fingerprint) -> Likeness {
        use SymptomKind::{Crash, FailedAssertion, LoggedFailure};
        let is_equal = self.symptom == other.symptom;
        match (self.root(), other.root()) {
            (Some(own), Some(other)) if own != other => Likeness::Different,
            _ if is_equal
                && matches!(self.symptom.kind, Crash | FailedAssertion | LoggedFailure) =>
            {
                Likeness::SameSite
            }
            (Some(_), Some(_)) => Likeness::SameSymptom,
            (None, None) if is_equal => Likeness::SameSymptom,
            _ if self.symptom.covers(&other.symptom)
                || self.has_diverged() && other.has_diverged() =>
            {
                Likeness::Related
            }
            _ => Likeness::Different,
        }
    }

    /// Returns keys under which to look it up. Two fingerprints that have any likeness share one.
    pub(crate) fn clues(&self) -> impl Iterator<Item = Clue> + use<> {
        let kind = self.symptom.kind;
        // A vague symptom may be any anomaly.
        let own = match kind.is_known_by_site() && !SymptomKind::Inconsistent.may_be(kind) {
            true => Clue::Site(kind, self.symptom.site.clone()),
            false => Clue::None,
        };
        self.root()
            .cloned()
            .map(Clue::Root)
            .into_iter()
            .chain([own])
    }

    /// Returns whether a run with the `other` fingerprint may have shown this failure again.
    pub(crate) fn covers(&self, other: &Fingerprint) -> bool {
        self.likeness(other) > Likeness::Different
    }

    /// Returns whether a failure with these signs, the founding one first, should be known by this one too.
    pub(crate) fn is_further_sign_of(&self, signs: &[Fingerprint]) -> bool {
        let kind = self.symptom.kind;
        // A replica that differs may give any wrong answer. As a sign, that would also draw in the runs
        // in which none differed.
        let is_incidental = self.has_diverged()
            && kind.stands_alone()
            && signs.first().is_none_or(|first| first.symptom.kind != kind);
        let adds_root = self.root().is_some() && signs.iter().all(|sign| sign.root().is_none());
        // A crash can keep a node down or stall a cluster. But no crash goes unseen, so a run without it
        // has another cause.
        let follows_crash = signs.first().is_some_and(|first| {
            first.symptom.kind == SymptomKind::Crash && first.symptom.site != self.symptom.site
        });
        !is_incidental && !adds_root && !follows_crash && !signs.contains(self)
    }

    /// Returns whether one of the two showed while the check for the other was off. They are then different
    /// failures, however alike. `was_off` knows the checks of this one's run.
    pub(crate) fn was_found_apart_from(
        &self,
        signs: &[Fingerprint],
        was_off: impl Fn(&Fingerprint) -> bool,
        was_own_check_off: bool,
    ) -> bool {
        signs.first().is_some_and(|first| {
            let is_behind = was_own_check_off || signs.iter().any(&was_off);
            first.symptom.kind != self.symptom.kind
                && (was_off(first) || is_behind && !self.is_vague())
        })
    }

    /// Returns whether it leaves open what went wrong, and so covers the failures of many bugs.
    pub(crate) fn is_vague(&self) -> bool {
        self.symptom.kind.is_vague() && self.root().is_none()
    }

    pub(crate) fn is_vaguer_than(&self, other: &Fingerprint) -> bool {
        match self.is_vague() {
            true => !other.is_vague(),
            false => self.root().is_none() && self.symptom.is_refined_by(&other.symptom),
        }
    }

    /// A replica that differs can give a client any kind of wrong answer.
    fn has_diverged(&self) -> bool {
        self.symptom.kind == SymptomKind::ReplicasDiffer
            || self.invariant == Some(Invariant::OneStatePerPosition)
                && !self.symptom.kind.is_known_by_site()
    }

    /// Returns the invariant, as far as it tells bugs apart.
    pub(crate) fn root(&self) -> Option<&Invariant> {
        match self.invariant.as_ref()? {
            // A follower that answers from its own state needs no other mistake to be stale.
            _ if self.symptom.at == Some(Responder::Follower) => None,
            // Nearly every safety bug breaks it.
            Invariant::OneStatePerPosition => None,
            // The second vote behind a second leader is not always seen.
            Invariant::Raft(Rule::OneVotePerTerm) => Some(&Invariant::Raft(Rule::OneLeaderPerTerm)),
            other => Some(other),
        }
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.symptom.kind, self.root().and(self.invariant.as_ref())) {
            (_, None) | (SymptomKind::FailedAssertion, _) => self.symptom.fmt(f),
            (SymptomKind::BrokenInvariant, Some(rule)) => write!(f, "broken invariant: {rule}"),
            (_, Some(rule)) => write!(f, "{} (broken: {rule})", self.symptom),
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// Parses `stale-read at=follower` or `crash site=x invariant=monotonic-terms`.
    pub(crate) fn fingerprint(text: &str) -> Fingerprint {
        let fields = text
            .split(' ')
            .map(|word| word.split_once('=').unwrap_or(("kind", word)));
        serde_json::from_value(fields.collect()).unwrap()
    }

    #[test]
    fn fingerprints_with_any_likeness_share_a_clue() {
        let kinds = <SymptomKind as strum::VariantNames>::VARIANTS.iter();
        let all = Vec::from_iter(kinds.flat_map(|kind| {
            let sites = ["", " site=a", " site=b", " at=follower"].into_iter();
            sites.flat_map(move |site| {
                ["", " invariant=x", " invariant=one-state-per-position"]
                    .map(|invariant| fingerprint(&format!("{kind}{site}{invariant}")))
            })
        }));
        for one in &all {
            for other in all.iter().filter(|other| one.covers(other)) {
                let is_shared = |clue| other.clues().any(|theirs| theirs == clue);
                assert!(one.clues().any(is_shared), "{one:?} {other:?}");
            }
        }
        let [one, other] = ["crash site=a", "crash site=b"].map(fingerprint);
        assert!(one.clues().all(|clue| other.clues().all(|it| it != clue)));
    }

    #[test]
    fn an_error_at_the_start_is_the_same_whatever_input_it_quotes() {
        for (message, endings, expected) in [
            ("options: bad key=value syntax", ["bl", "block"], true),
            ("failed to start Raft", ["no snapshot", "no log"], false),
            ("error", ["NoSnapshot", "NoLog"], false),
        ] {
            let [one, other] =
                endings.map(|end| SymptomKind::NodeDown.with_site(format!("{message}: {end}")));
            assert_eq!(one.covers(&other), expected, "{message}");
        }
    }

    #[test]
    fn a_failure_is_known_again_by_its_invariant_or_else_by_its_symptom() {
        for (one, other, expected) in [
            ("lost-write", "replicas-differ", [true; 2]),
            ("lost-write", "stale-read", [false; 2]),
            ("node-down site=x", "node-down site=y", [false; 2]),
            ("node-down site=x", "node-down", [true; 2]),
            ("stuck-replica site=x", "stuck-replica", [false; 2]),
            ("stuck-replica site=x", "no-progress", [true; 2]),
            ("stuck-replica", "no-progress site=x", [false; 2]),
            ("no-progress site=x", "no-progress site=y", [false; 2]),
            ("no-progress site=x", "no-progress", [false; 2]),
            ("refused-write", "replicas-differ", [false; 2]),
            (
                "refused-write invariant=one-state-per-position",
                "replicas-differ",
                [true; 2],
            ),
            ("missed-write", "lost-write", [true; 2]),
            ("missed-write", "stale-read at=leader", [true; 2]),
            ("inconsistent", "no-progress", [false; 2]),
            (
                "stale-read at=follower",
                "stale-read at=deposed-leader",
                [true, false],
            ),
            ("crash site=a", "crash site=a", [true; 2]),
            ("crash site=a", "crash site=b", [false; 2]),
            (
                "lost-write invariant=one-leader-per-term",
                "broken-invariant invariant=one-vote-per-term",
                [true; 2],
            ),
            (
                "lost-write invariant=one-leader-per-term",
                "lost-write invariant=monotonic-terms",
                [false; 2],
            ),
            (
                "lost-write invariant=one-state-per-position",
                "lost-write invariant=monotonic-terms",
                [true; 2],
            ),
            (
                "lost-write invariant=x",
                "failed-assertion site=x invariant=x",
                [true; 2],
            ),
            (
                "lost-write",
                "broken-invariant invariant=monotonic-terms",
                [false; 2],
            ),
        ] {
            let [one, other] = [one, other].map(fingerprint);
            assert_eq!(
                [one.covers(&other), other.covers(&one)],
                expected,
                "{one}; {other}"
            );
        }
    }
}
