//! Reduces each moment of a history to an abstract state of the cluster, without names, terms or
//! indexes. How many of them a campaign has seen measures its breadth.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use faults::kinds::Kind;
use faults::schedule::Event;
use histories::Outcome;

use super::{Blow, Facts, Part};
use crate::notes::events::Logged;
use crate::notes::roles;

/// Larger differences of terms count as this one.
const TERM_SPREAD_MAX: u64 = 2;

#[derive(Clone, Copy, Default, PartialEq)]
enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
    Silent,
}

/// How a node's log differs from the majority's. A later variant replaces an earlier one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Log {
    #[default]
    Current,
    /// An update succeeded while the node was away.
    Behind,
    /// The node led while it was away, and left an update unanswered.
    Conflicting,
}

/// What is known of a node at one moment.
#[derive(Default)]
struct Node {
    role: Role,
    term: Option<u64>,
    log: Log,
    last_away_ns: u64,
    /// When it last logged that it sends, receives or has installed a snapshot.
    snapshot_ns: Option<u64>,
}

impl Node {
    fn follow(&mut self, logged: &Logged, at_ns: u64) {
        self.term = logged.term.or(self.term);
        match logged.event {
            Event::Candidate => self.role = Role::Candidate,
            Event::Leader => self.role = Role::Leader,
            Event::Follower => self.role = Role::Follower,
            Event::SnapshotBegun | Event::SnapshotInstalled => self.snapshot_ns = Some(at_ns),
            _ => {}
        }
    }

    fn report(&mut self, polled: &roles::Role) {
        self.term = polled.term.or(self.term);
        self.role = match self.role {
            _ if !polled.answers => Role::Silent,
            _ if polled.leads => Role::Leader,
            // A poll does not tell a candidate from a follower without a leader.
            Role::Candidate if polled.follows.is_none() => Role::Candidate,
            _ => Role::Follower,
        };
    }
}

enum Change<'a> {
    Polled(&'a roles::Role),
    Logged(&'a Logged),
    Inferred(Option<&'a str>),
    Injected(Box<Blow<'a>>),
    Healed(u64),
}

impl Facts {
    /// Returns a checksum of each abstract state that the cluster was seen in.
    pub(crate) fn cluster_states(&self) -> BTreeSet<u32> {
        let mut cluster = Cluster {
            nodes: self
                .nodes
                .iter()
                .map(|name| (&**name, Node::default()))
                .collect(),
            now: Part {
                facts: self,
                time_ns: 0..u64::MAX,
                blows: Vec::new(),
                steps: Vec::new(),
                led: Vec::new(),
            },
        };
        let (mut states, mut last_ns) = (BTreeSet::new(), 0);
        for (at_ns, change) in self.changes() {
            cluster.infer_logs(last_ns..at_ns);
            cluster.apply(change, at_ns);
            states.insert(cluster.checksum(at_ns));
            last_ns = at_ns;
        }
        states
    }

    fn changes(&self) -> Vec<(u64, Change<'_>)> {
        let polled = self
            .roles
            .said
            .iter()
            .map(|role| (role.at_ns, Change::Polled(role)));
        let logged = self
            .steps
            .iter()
            .map(|step| (step.at_ns, Change::Logged(&step.logged)));
        let mut changes = Vec::from_iter(polled.chain(logged));
        for leader in self
            .roles
            .leaders
            .iter()
            .filter(|_| self.roles.said.is_empty())
        {
            changes.push((leader.at_ns, Change::Inferred(leader.node.as_deref())));
        }
        let effective = self
            .faults
            .iter()
            .filter(|fault| fault.effective != Some(false));
        for blow in effective.filter_map(Blow::of) {
            let healed = blow
                .span
                .heal
                .map(|heal| (heal.time_ns, Change::Healed(blow.span.id)));
            changes.push((blow.during_ns.start, Change::Injected(Box::new(blow))));
            changes.extend(healed);
        }
        changes.sort_by_key(|(at_ns, _)| *at_ns);
        changes
    }
}

struct Cluster<'a> {
    nodes: BTreeMap<&'a str, Node>,
    /// Holds only the faults in force, so that a long run takes linear time.
    now: Part<'a>,
}

impl<'a> Cluster<'a> {
    fn apply(&mut self, change: Change<'a>, at_ns: u64) {
        match change {
            Change::Polled(role) => {
                self.nodes
                    .entry(&role.node)
                    .and_modify(|node| node.report(role));
            }
            Change::Logged(logged) => {
                self.nodes
                    .entry(&logged.node)
                    .and_modify(|node| node.follow(logged, at_ns));
            }
            Change::Inferred(leader) => {
                for (name, node) in &mut self.nodes {
                    node.role = if leader == Some(name) {
                        Role::Leader
                    } else {
                        Role::Follower
                    };
                }
            }
            Change::Injected(blow) => self.now.blows.push(*blow),
            Change::Healed(id) => self.now.blows.retain(|blow| blow.span.id != id),
        }
    }

    /// A history does not have the nodes' logs, but the clients' updates tell how they must differ.
    fn infer_logs(&mut self, time_ns: Range<u64>) {
        let updates = |outcome| self.now.updates(time_ns.clone(), outcome);
        let served_ns = updates(Outcome::Ok).last().map(|call| call.from_ns);
        for (name, node) in &mut self.nodes {
            if self.now.is_away(name, time_ns.start) {
                let accepts = node.role == Role::Leader
                    && !self.now.holds(time_ns.start, |blow| blow.stops(name));
                if accepts && updates(Outcome::Info).any(|call| *call.last_node == **name) {
                    node.log = Log::Conflicting;
                } else if served_ns.is_some() {
                    node.log = node.log.max(Log::Behind);
                }
                node.last_away_ns = time_ns.end;
            } else if served_ns > Some(node.last_away_ns.saturating_add(self.now.facts.election_ns))
            {
                node.log = Log::Current;
            }
        }
    }

    /// Campaigns store it, so after a change here one night takes every state for new.
    fn checksum(&self, at_ns: u64) -> u32 {
        let nodes = self.nodes.iter().map(|(name, node)| {
            let role = match self.now.holds(at_ns, |blow| blow.stops(name)) {
                true => Role::Silent,
                false => node.role,
            };
            [role as u8, node.log as u8]
        });
        // The rest describes the whole cluster. Per node it would make nearly every moment a new state.
        let terms = || self.nodes.values().filter_map(|node| node.term);
        let term_spread = terms().max().unwrap_or(0) - terms().min().unwrap_or(0);
        // A transfer may end without a word.
        let mut snapshots_ns = self.nodes.values().filter_map(|node| node.snapshot_ns);
        let has_snapshot =
            snapshots_ns.any(|logged_ns| at_ns - logged_ns < self.now.facts.election_ns);
        let faults = (self.now.blows.iter()).fold(0, |bits, blow| bits | fault_bit(blow.kind));

        let mut state = vec![
            term_spread.min(TERM_SPREAD_MAX) as u8,
            has_snapshot.into(),
            faults,
        ];
        state.extend(BTreeSet::from_iter(nodes).into_iter().flatten());
        crc32fast::hash(&state)
    }
}

/// Faults count by family, and changes of members apart from other commands.
fn fault_bit(kind: Kind) -> u8 {
    match kind.needs_membership() {
        true => 1,
        false => 2 << kind.family() as u8,
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::facts;
    use super::*;

    fn states(steps: &str) -> BTreeSet<u32> {
        facts(&Vec::from_iter(steps.split("; "))).cluster_states()
    }

    #[test]
    fn names_numbers_repetitions_and_idle_faults_make_no_new_state() {
        let terms =
            |old, new| format!("n2 logs follower | :term {old}; n3 logs candidate | :term {new}");
        for (one, other) in [
            ("+1 kill n2; -1 kill", "+1 kill n3; -1 kill; +2 kill n2"),
            (&terms(1, 3), &terms(20, 29)),
            ("wait 1", "+1 io-error n2 | :effective false"),
            (
                "+1 kill n2; n1 write 1; -1 kill",
                "+1 kill n2; n1 write 1; -1 kill; wait 2000; n1 write 2; +2 kill n3",
            ),
        ] {
            assert_eq!(states(one), states(other), "{other}");
        }
    }

    #[test]
    fn roles_terms_logs_snapshots_members_and_faults_each_make_one() {
        let mut seen = BTreeSet::new();
        for steps in [
            "+1 kill n2; -1 kill",
            "+1 kill n1",
            "+1 kill n2; n1 write 1; -1 kill",
            "+1 cut n1>n2 n1>n3; -1 partition",
            "+1 cut n1>n2 n1>n3; n1 write 1 ? timeout; -1 partition",
            "n2 logs candidate",
            "n3 logs follower | :term 1; n2 logs candidate | :term 2",
            "n3 logs follower | :term 1; n2 logs candidate | :term 3",
            "n2 logs snapshot_begun",
            "+1 command n2",
            "+1 member-change n2",
            "+1 slow-fsync n2",
            "role {:node :n2 :leads false}",
            "role {:node :n2 :silent :refused}",
        ] {
            assert!(!states(steps).is_subset(&seen), "{steps}");
            seen.extend(states(steps));
        }
    }
}
