//! Finds the steps of the protocol in the lines that a node logs.

use std::fmt;

use faults::schedule::Event;
use serde::de::value::{SeqAccessDeserializer, StrDeserializer};
use serde::de::{self, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use workloads::Pattern;

use crate::parse::{Invalid, Problem, invalid};

const TERM: &str = "term";
const CANDIDATE: &str = "candidate";
const GROUP: &str = "group";

/// The `[events]` table: regular expressions for the lines that a node logs. A group `term` must
/// hold Raft's term, which has one leader at most, and in which a node votes once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Events {
    /// The node starts an election (not a pre-vote) and votes for itself. May have a capture group
    /// `term`.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) candidate: Patterns,
    /// The node has won an election. May have a capture group `term`.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) leader: Patterns,
    /// The node has become a follower. May have a capture group `term`.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) follower: Patterns,
    /// The node grants a vote (not a pre-vote). Needs the capture groups `candidate` and `term`.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) vote: Patterns,
    /// The node has taken a snapshot.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) snapshot_taken: Patterns,
    /// The transfer of a snapshot begins, as the sender or the receiver logs it.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) snapshot_begun: Patterns,
    /// The node has installed a snapshot that it received.
    #[serde(skip_serializing_if = "Patterns::is_empty")]
    pub(crate) snapshot_installed: Patterns,
    /// Whether a node may log a vote or a candidacy before it has stored it. A crash may then undo
    /// that vote, and a second one in its term is no reason for `unknown`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub votes_precede_sync: bool,
}

/// A regular expression, or a list of them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(extend("type" = ["string", "array"])))]
pub(crate) struct Patterns(Vec<Pattern>);

/// What one line tells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Told<'a> {
    /// The event.
    pub event: Event,
    /// Its term.
    pub term: Option<u64>,
    /// Who got the vote, as the system names it.
    pub candidate: Option<&'a str>,
    /// Its Raft group, if the nodes run several.
    pub raft_group: Option<&'a str>,
}

impl Events {
    /// Returns whether the definition has a pattern for this event.
    pub fn shows(&self, event: Event) -> bool {
        !self.patterns(event).is_empty()
    }

    /// Returns the events that have a pattern.
    pub fn shown(&self) -> impl Iterator<Item = Event> {
        Event::ALL.iter().copied().filter(|it| self.shows(*it))
    }

    /// Returns the events that a line shows.
    pub fn in_line<'a>(&self, line: &'a str) -> impl Iterator<Item = Told<'a>> {
        Event::ALL.iter().filter_map(move |&event| {
            let mut regexes = self.patterns(event).iter().map(Pattern::regex);
            // Most lines match nothing, and `is_match` allocates nothing.
            let groups = regexes.find(|it| it.is_match(line))?.captures(line)?;
            let group = |name| groups.name(name).map(|it| it.as_str());
            Some(Told {
                event,
                term: group(TERM).and_then(|term| term.parse().ok()),
                candidate: group(CANDIDATE),
                raft_group: group(GROUP),
            })
        })
    }

    /// Returns whether any pattern captures a term.
    pub fn captures_terms(&self) -> bool {
        let patterns = self.shown().flat_map(|event| self.patterns(event));
        let mut names = patterns.flat_map(|pattern| pattern.regex().capture_names());
        names.any(|name| name == Some(TERM))
    }

    /// Returns an event with a pattern that does not capture the Raft group.
    pub(super) fn without_raft_group(&self) -> Option<Event> {
        let lacks_it = |pattern: &Pattern| {
            let mut names = pattern.regex().capture_names();
            !names.any(|name| name == Some(GROUP))
        };
        self.shown()
            .find(|event| self.patterns(*event).iter().any(lacks_it))
    }

    fn patterns(&self, event: Event) -> &[Pattern] {
        match event {
            Event::Candidate => &self.candidate.0,
            Event::Leader => &self.leader.0,
            Event::Follower => &self.follower.0,
            Event::Vote => &self.vote.0,
            Event::SnapshotTaken => &self.snapshot_taken.0,
            Event::SnapshotBegun => &self.snapshot_begun.0,
            Event::SnapshotInstalled => &self.snapshot_installed.0,
            _ => &[],
        }
    }

    pub(crate) fn validate(&self) -> Result<(), Invalid> {
        let mut all = Event::ALL.iter();
        all.try_for_each(|&event| (self.patterns(event).iter()).try_for_each(|it| check(event, it)))
    }
}

fn check(event: Event, pattern: &Pattern) -> Result<(), Invalid> {
    let field = format!("events.{event}");
    let groups: Vec<&str> = pattern.regex().capture_names().flatten().collect();
    let known: &[&str] = match event {
        Event::Vote => &[CANDIDATE, TERM, GROUP],
        _ => &[TERM, GROUP],
    };
    if let Some(unknown) = groups.iter().find(|group| !known.contains(group)) {
        let problem = Problem::unknown("group", unknown, known.iter().copied());
        let problem = problem.or_hint("a group without a name is `(?:…)`");
        return Err(Invalid { field, problem });
    }
    if event == Event::Vote && !(groups.contains(&CANDIDATE) && groups.contains(&TERM)) {
        let why = "a vote needs the groups `candidate` and `term` (hint: 'voted for \
                   (?<candidate>\\S+) in term (?<term>\\d+)')";
        return Err(invalid(field, why));
    }
    if pattern.regex().is_match("") {
        return Err(invalid(field, format!("`{pattern}` matches an empty line")));
    }
    Ok(())
}

impl Patterns {
    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// An untagged enum would hide why an expression is invalid.
impl<'de> Deserialize<'de> for Patterns {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct OneOrMany;

        impl<'de> Visitor<'de> for OneOrMany {
            type Value = Vec<Pattern>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a regular expression, or a list of them")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
                Ok(vec![Pattern::deserialize(StrDeserializer::new(text))?])
            }

            fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Self::Value, A::Error> {
                Vec::deserialize(SeqAccessDeserializer::new(list))
            }
        }

        from.deserialize_any(OneOrMany).map(Patterns)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    fn read(table: &str) -> Result<Events, String> {
        let events: Events = parse::toml(table).map_err(|it| it.to_string())?;
        events.validate().map_err(|it| it.problem.to_string())?;
        Ok(events)
    }

    #[test]
    fn a_line_tells_its_events_with_their_groups() {
        let table = "leader = ['^won$', 'leads (?<term>\\d+)']\n\
                     vote = 'for (?<candidate>\\S+) in (?<term>\\d+)'";
        let events = read(table).expect("it is valid");
        let told = |line| {
            let all = events.in_line(line);
            Vec::from_iter(all.map(|it| (it.event, it.term, it.candidate)))
        };
        assert_eq!(told("won"), [(Event::Leader, None, None)]);
        assert_eq!(told("n1 leads 7"), [(Event::Leader, Some(7), None)]);
        assert_eq!(told("for b2 in 9"), [(Event::Vote, Some(9), Some("b2"))]);
        assert_eq!(told("has not won"), []);
    }

    #[test]
    fn every_event_has_a_field_of_its_name() {
        for &event in Event::ALL {
            let events: Events = parse::toml(&format!("{event} = 'x'")).expect("a known field");
            assert_eq!(Vec::from_iter(events.shown()), [event]);
        }
    }

    #[test]
    fn a_wrong_pattern_is_explained() {
        for (table, why) in [
            ("vote = 'for (?<candidate>.+)'", "a vote needs the groups"),
            (
                "vote = '(?<group>.+) (?<term>.+)'",
                "a vote needs the groups",
            ),
            ("leader = 'won (?<trem>.+)'", "did you mean `term`?"),
            ("leader = '(?<candidate>.+)'", "unknown group `candidate`"),
            ("leader = ['won', '(']", "is not a regular expression"),
            ("leader = 'won|'", "matches an empty line"),
            ("leader = 5", "a regular expression, or a list"),
        ] {
            let error = read(table).expect_err(table);
            assert!(error.contains(why), "{table}: {error}");
        }
    }
}
