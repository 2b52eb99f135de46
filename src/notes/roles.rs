//! Reads leader changes and node roles from a history.

use faults::schedule;
use histories::{Event, History, Value, or_default};
use serde::{Deserialize, Deserializer, Serialize};

use super::groups::Group;
use super::{Note, Noted};

/// A change of leader. `leader` is `None` if there is none.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct LeaderChange {
    /// Set if the system has several groups.
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Set if the definition declares Raft groups.
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    #[serde(deserialize_with = "as_text")]
    pub leader: Option<String>,
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub term: Option<u64>,
}

impl Note for LeaderChange {
    const NAME: &str = "leader";
}

/// A change of the main group's inferred leader. It is a guess, so it has a name of
/// its own, and what reads the leaders for a verdict does not come across it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct InferredLeader {
    pub leader: Option<String>,
    pub from: Clue,
    /// Whether the traffic singles out no node from now on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_mesh: bool,
}

impl Note for InferredLeader {
    const NAME: &str = "inferred-leader";
}

/// What a leader is inferred from, the most reliable first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Clue {
    #[strum(to_string = "the logs")]
    Log,
    #[strum(to_string = "heartbeats")]
    Heartbeats,
    #[strum(to_string = "who accepts writes")]
    Writes,
}

/// A change in the role that a node reports.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RoleChange {
    #[serde(deserialize_with = "as_text")]
    pub node: Option<String>,
    /// Set if the definition declares Raft groups.
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub leads: Option<bool>,
    /// `candidate` or `follower`, if the node calls itself one.
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub role: Option<schedule::Event>,
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub term: Option<u64>,
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub commit: Option<u64>,
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub follows: Option<String>,
    /// Set if the term is the node's current one, as in Raft.
    #[serde(
        deserialize_with = "or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub term_is_kept: Option<bool>,
    /// Why the node does not answer. Only `node` is known then, and perhaps `term`.
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub silent: Option<String>,
    /// The beginning of its answer, if it reports term 0.
    #[serde(deserialize_with = "as_text", skip_serializing_if = "Option::is_none")]
    pub answer: Option<String>,
}

impl Note for RoleChange {
    const NAME: &str = "role";
}

/// Limits a node's number to the integers of a history.
pub(crate) fn storable(number: Option<u64>) -> Option<u64> {
    Some(number?.min(i64::MAX.cast_unsigned()))
}

/// Reads a field as text, since other tools may number their nodes.
fn as_text<'de, D: Deserializer<'de>>(field: D) -> Result<Option<String>, D::Error> {
    Ok(match Value::deserialize(field)? {
        Value::Nil => None,
        Value::Text(text) => Some(text.to_string()),
        other => Some(other.to_string()),
    })
}

/// An observed change of leadership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Leader {
    /// The time of the observation.
    pub at_ns: u64,
    /// The leader, or `None` if there was none.
    pub node: Option<String>,
    /// Its term, where it has one.
    pub term: Option<u64>,
}

/// A role that a node reported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Role {
    /// The time of the report.
    pub at_ns: u64,
    /// The node.
    pub node: String,
    /// Whether it answered at all.
    pub answers: bool,
    /// Whether it claimed to be the leader.
    pub leads: bool,
    /// `Candidate` or `Follower`, if it called itself one.
    pub named: Option<schedule::Event>,
    /// Its term, where it has one.
    pub term: Option<u64>,
    /// The node that it considered the leader.
    pub follows: Option<String>,
}

/// A period in which several nodes claimed leadership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Rivals {
    /// The start of the period.
    pub from_ns: u64,
    /// The end of the period.
    pub to_ns: u64,
    /// The claims, e.g. `n1 (term 3)`.
    pub nodes: Vec<String>,
}

/// The leaders and roles recorded in a history.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Roles {
    /// The leadership changes, without consecutive duplicates.
    pub leaders: Vec<Leader>,
    /// The reported roles, in time order.
    pub said: Vec<Role>,
    /// Whether nodes report their current term and persist it across restarts.
    pub terms_are_kept: bool,
}

impl Roles {
    /// Reads the roles from a history.
    pub(crate) fn of(history: &History) -> Self {
        let events: Vec<Event> = history.events.nemesis().collect();
        Roles::among(&events)
    }

    /// Reads the roles of the main group from nemesis events.
    pub(crate) fn among(events: &[Event]) -> Self {
        Roles::of_group(events, &Group::main(events))
    }

    /// Like [`Roles::among`], with inferred leaders. They tell what the faults aimed at and reached,
    /// and must not be evidence of a violation.
    pub(crate) fn aimed_at(events: &[Event]) -> Self {
        let mut roles = Roles::among(events);
        let inferred = InferredLeader::all(events).filter_map(|noted| {
            Some(Leader {
                at_ns: noted.time_ns,
                node: noted.ok()?.leader,
                term: None,
            })
        });
        roles.leaders.extend(inferred);
        roles
    }

    pub(crate) fn of_group(events: &[Event], group: &Group) -> Self {
        let mut roles = Roles::default();
        LeaderChange::all(events).for_each(|change| roles.add_leader(change, group));
        RoleChange::all(events).for_each(|change| roles.add_role(change, group));
        roles
    }

    fn add_leader(&mut self, noted: Noted<LeaderChange>, group: &Group) {
        let change = noted.note.unwrap_or_default();
        if change.group != group.name || !group.covers(change.raft_group.as_ref()) {
            return;
        }
        let leader = Leader {
            at_ns: noted.time_ns,
            node: change.leader,
            term: change.term,
        };
        let last = self.leaders.last();
        if last.is_none_or(|last| (&last.node, last.term) != (&leader.node, leader.term)) {
            self.leaders.push(leader);
        }
    }

    fn add_role(&mut self, noted: Noted<RoleChange>, group: &Group) {
        let change = noted.note.unwrap_or_default();
        if !group.has(change.node.as_deref().unwrap_or_default())
            || !group.covers(change.raft_group.as_ref())
        {
            return;
        }
        self.terms_are_kept |= change.term_is_kept == Some(true);
        self.said.push(Role {
            at_ns: noted.time_ns,
            node: change.node.unwrap_or_default(),
            answers: change.silent.is_none(),
            leads: change.leads == Some(true),
            named: change.role,
            term: change.term,
            follows: change.follows,
        });
    }

    /// Returns the leader at `time_ns`, or `None` if there was no known leader.
    pub(crate) fn leader_at(&self, time_ns: u64) -> Option<&Leader> {
        let known = self.leaders.iter().rev();
        let leader = known.into_iter().find(|leader| leader.at_ns <= time_ns)?;
        leader.node.is_some().then_some(leader)
    }

    /// Returns the times of leader changes. Neither the first leader nor a leader that reappears in
    /// the same term counts.
    pub(crate) fn changes_ns(&self) -> Vec<u64> {
        let led: Vec<&Leader> = self.leaders.iter().filter(|it| it.node.is_some()).collect();
        let pairs = led.windows(2);
        let changes = pairs.filter(|pair| {
            let [before, after] = pair else { return false };
            (&before.node, before.term) != (&after.node, after.term)
        });
        changes.map(|pair| pair[1].at_ns).collect()
    }

    /// Returns the periods in which several nodes claimed leadership.
    pub(crate) fn rivals(&self) -> Vec<Rivals> {
        let mut leading: Vec<&Role> = Vec::new();
        let mut rivals: Vec<Rivals> = Vec::new();
        let mut is_open = false;
        for role in &self.said {
            if let (true, Some(last)) = (is_open, rivals.last_mut()) {
                last.to_ns = role.at_ns;
            }
            leading.retain(|other| other.node != role.node);
            if role.leads {
                leading.push(role);
                // A node that repeats its claim begins no new period.
                leading.sort_by_key(|role| (role.term, &role.node));
            }
            let nodes: Vec<String> = leading.iter().map(|role| role.to_string()).collect();
            let continues = is_open && rivals.last().is_some_and(|last| last.nodes == nodes);
            is_open = leading.len() > 1;
            if is_open && !continues {
                rivals.push(Rivals {
                    from_ns: role.at_ns,
                    to_ns: role.at_ns,
                    nodes,
                });
            }
        }
        rivals
    }
}

impl std::fmt::Display for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.term {
            Some(term) => write!(f, "{} (term {term})", self.node),
            None => f.write_str(&self.node),
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use histories::{EventType, Process};

    use super::*;

    /// An event of the nemesis; they are 100 ms apart.
    pub(crate) fn nemesis(index: u64, f: &str, value: Value) -> Event {
        Event {
            index,
            time_ns: index * 100_000_000,
            process: Process::Nemesis,
            kind: EventType::Info,
            f: f.into(),
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        }
    }

    /// Parses role events, 100 ms apart: `n1 5*` leads in term 5, `n1 5` does not, and `n1 -` does
    /// not answer. `leader n1 5` and `leader none` are leader changes.
    pub(crate) fn events(rows: &str, terms_are_kept: bool) -> Vec<Event> {
        let rows = rows.split("; ").map(str::trim);
        let event = |(index, row): (u64, &str)| {
            let words: Vec<&str> = row.split(' ').collect();
            let (f, value) = match words[..] {
                ["leader", "none"] => (LeaderChange::NAME, vec![("leader".into(), Value::Nil)]),
                ["leader", node, term] => (
                    LeaderChange::NAME,
                    vec![
                        ("leader".into(), node.into()),
                        ("term".into(), number(term)),
                    ],
                ),
                [node, "-"] => (
                    RoleChange::NAME,
                    vec![("node".into(), node.into()), ("silent".into(), "x".into())],
                ),
                [node, said] => (
                    RoleChange::NAME,
                    vec![
                        ("node".into(), node.into()),
                        ("leads".into(), said.ends_with('*').into()),
                        ("term".into(), number(said.trim_end_matches('*'))),
                        ("term_is_kept".into(), terms_are_kept.into()),
                    ],
                ),
                _ => panic!("{row}"),
            };
            nemesis(index, f, Value::Map(value))
        };
        (0..).zip(rows).map(event).collect()
    }

    fn number(text: &str) -> Value {
        Value::Int(text.parse().expect("a number"))
    }

    #[test]
    fn the_leader_is_looked_up_by_time() {
        let rows = "leader n1 3; leader n1 3; leader none; leader n1 3; leader n2 4; leader n2 5";
        let roles = Roles::among(&events(rows, false));
        let led = |at: u64| roles.leader_at(at * 100_000_000).map(|it| it.node.clone());
        assert_eq!(led(1), Some(Some("n1".to_owned())));
        assert_eq!(led(2), None);
        assert_eq!(led(4), Some(Some("n2".to_owned())));
        // The same leader in the same term is not a change.
        assert_eq!(roles.changes_ns(), [400_000_000, 500_000_000]);
    }

    #[test]
    fn two_leaders_at_once_are_found_with_their_times() {
        let rows = "n1 3*; n2 3; n2 4*; n3 4; n1 4; n2 5; n3 6*; n1 -; n2 7*; n3 -";
        let rivals = Roles::among(&events(rows, false)).rivals();
        let periods: Vec<String> = rivals
            .iter()
            .map(|it| {
                format!(
                    "{}-{} {}",
                    it.from_ns / 100_000_000,
                    it.to_ns / 100_000_000,
                    it.nodes.join(", ")
                )
            })
            .collect();
        assert_eq!(
            periods,
            [
                "2-4 n1 (term 3), n2 (term 4)",
                "8-9 n3 (term 6), n2 (term 7)"
            ]
        );
    }
}
