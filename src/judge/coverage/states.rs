//! Finds in a history the states that scenarios are after. A state counts only if the history shows
//! it, so one that passed between two polls is missed.

mod abstraction;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use faults::evidence::{Losses, Parameters};
use faults::kinds::{Kind, Processes};
use faults::scenario::State;
use faults::schedule::Event;
use faults::target::{CLIENTS, FileOperation};
use histories::{FaultSpan, History, Operation, Outcome};
use workloads::Invocation;

use crate::notes::events::{Step, leaderships};
use crate::notes::groups::Group;
use crate::notes::roles::{Leader, Role, Roles};

/// A node may have known for this long what a poll reports.
const POLL_LAG_NS: u64 = 150_000_000;

/// What the states are read from.
pub(super) struct Facts {
    pub faults: Vec<FaultSpan>,
    nodes: Vec<String>,
    pub roles: Roles,
    steps: Vec<Step>,
    /// In the order of their invocations.
    calls: Vec<Call>,
    election_ns: u64,
    /// The ids of the faults that ask for a transfer of leadership.
    transfers: BTreeSet<u64>,
}

/// An operation, without its values.
struct Call {
    from_ns: u64,
    to_ns: u64,
    is_read: bool,
    outcome: Outcome,
    first_node: Arc<str>,
    last_node: Arc<str>,
}

impl Call {
    fn of(operation: Operation) -> Option<Self> {
        let last_node = operation.node?;
        let invocation = Invocation {
            f: operation.f,
            key: None,
            value: operation.input,
        };
        Some(Call {
            from_ns: operation.invoked.time_ns,
            to_ns: operation.ended.map_or(u64::MAX, |it| it.time_ns),
            is_read: ["read", "get"].contains(&&*invocation.f) || invocation.is_read_only_txn(),
            outcome: operation.outcome,
            first_node: operation.path.first().unwrap_or(&last_node).clone(),
            last_node,
        })
    }
}

/// A fault that was injected.
struct Blow<'a> {
    span: &'a FaultSpan,
    kind: Kind,
    parameters: Parameters,
    during_ns: Range<u64>,
}

impl<'a> Blow<'a> {
    fn of(span: &'a FaultSpan) -> Option<Self> {
        Some(Blow {
            span,
            kind: span.kind.parse().ok()?,
            parameters: Parameters::of(&span.parameters),
            during_ns: span.inject?.time_ns..span.heal.map_or(u64::MAX, |it| it.time_ns),
        })
    }

    /// Returns the earliest time at which it can have acted.
    fn begin_ns(&self) -> u64 {
        (self.span.begin).map_or(self.during_ns.start, |it| it.time_ns)
    }

    fn took_effect(&self) -> bool {
        self.span.effective == Some(true)
    }

    fn aims_at(&self, node: &str) -> bool {
        self.parameters.program.is_none() && self.span.targets.iter().any(|it| **it == *node)
    }

    fn ends(&self, node: &str) -> bool {
        let processes = self.kind.processes();
        matches!(processes, Processes::Killed | Processes::ShutDown) && self.aims_at(node)
    }

    fn stops(&self, node: &str) -> bool {
        self.ends(node) || self.kind.silences_nodes() && self.aims_at(node)
    }

    fn cuts(&self, from: &str, to: &str) -> bool {
        let mut links = self.parameters.cut.iter();
        self.parameters.flap_period_ms == 0 && links.any(|it| (&*it.0, &*it.1) == (from, to))
    }
}

impl Facts {
    pub(crate) fn of(history: &History, election_ms: u64, transfers: BTreeSet<u64>) -> Self {
        let nemesis = Vec::from_iter(history.events.nemesis());
        let run = history.header.run.as_ref();
        Facts {
            faults: history.faults(),
            nodes: run.map_or_else(Vec::new, |it| Group::main(&nemesis).among(&it.nodes)),
            roles: Roles::aimed_at(&nemesis),
            steps: Step::all(&nemesis),
            calls: history.operations().iter().filter_map(Call::of).collect(),
            election_ns: election_ms.saturating_mul(1_000_000),
            transfers,
        }
    }

    /// Returns the states that were reached in this time, by the faults that began in it.
    pub(crate) fn states(&self, time_ns: Range<u64>) -> Vec<State> {
        let blows = self.faults.iter().filter_map(Blow::of);
        let mut led = Vec::from_iter(self.roles.leaders.iter().filter(|it| it.node.is_some()));
        led.retain(|it| it.at_ns < time_ns.end);
        let earlier = led.partition_point(|it| it.at_ns < time_ns.start);
        led.drain(..earlier.saturating_sub(1));
        let steps = self.steps.iter().filter(|it| time_ns.contains(&it.at_ns));
        let part = Part {
            facts: self,
            blows: blows
                .filter(|it| time_ns.contains(&it.begin_ns()))
                .collect(),
            steps: steps.collect(),
            led,
            time_ns,
        };
        (State::ALL.iter().copied())
            .filter(|it| part.shows(*it))
            .collect()
    }
}

/// The facts of one scene.
struct Part<'a> {
    facts: &'a Facts,
    time_ns: Range<u64>,
    blows: Vec<Blow<'a>>,
    steps: Vec<&'a Step>,
    /// The last leader before the scene, and those in it.
    led: Vec<&'a Leader>,
}

impl Part<'_> {
    fn shows(&self, state: State) -> bool {
        let any = |test: &dyn Fn(&Blow<'_>) -> bool| self.blows.iter().any(test);
        let effect = |kind: Kind| any(&|it| it.kind == kind && it.took_effect());
        let lost = |test: fn(&Losses) -> bool| any(&|it| Losses::of(it.span).any(|it| test(&it.1)));
        match state {
            State::FaultTookEffect => any(&|it| it.took_effect()),
            State::LeaderChanged => self.changes().any(|(old, new)| {
                old.node != new.node || self.facts.roles.terms_are_kept && old.term != new.term
            }),
            State::OldLeaderReturned => self.old_leader_returned(),
            State::ElectionFailed => self.election_failed(),
            State::VoterRestarted => self.logged(Event::Vote).any(|vote| {
                let soon_ns = vote.earliest_ns()..vote.earliest_ns() + self.facts.election_ns;
                any(&|it| it.ends(&vote.logged.node) && soon_ns.contains(&it.during_ns.start))
            }),
            State::AllRestarted => any(&|it| self.all_restarted(it.during_ns.start)),
            State::WritesStranded => self.writes_stranded(),
            State::LaggardNeeded => any(&|it| self.finds_laggard(it)),
            State::OldLeaderAsked => self.changes().any(|(old, new)| self.was_asked(old, new)),
            State::RepliesLost => self.updates(0..u64::MAX, Outcome::Info).any(|call| {
                let is_cut = |from, to| self.holds(call.from_ns, |it| it.cuts(from, to));
                is_cut(&call.last_node, CLIENTS) && !is_cut(CLIENTS, &call.last_node)
            }),
            State::SnapshotInstalled => self.logged(Event::SnapshotInstalled).next().is_some(),
            State::SnapshotInterrupted => {
                (self.logged(Event::SnapshotBegun)).any(|begun| self.was_interrupted(begun))
            }
            State::UnsyncedLost => {
                lost(|it| it.lost_bytes + it.lost_names + it.lost_truncations > 0)
            }
            State::SyncFailed => any(&|it| {
                let is_sync = it.parameters.operation == Some(FileOperation::Fsync);
                it.kind == Kind::IoError && is_sync && it.took_effect()
            }),
            State::WriteTorn => lost(|it| it.torn_bytes > 0),
            State::FileDamaged => any(&|it| it.kind.damage_lasts() && it.took_effect()),
            State::CrashedAtOperation => effect(Kind::CrashPoint),
            State::FailpointFired => effect(Kind::Failpoint),
            State::MembersChanged => effect(Kind::MemberChange),
            State::NodeReplaced => {
                any(&|it| it.kind.empties_nodes() && it.took_effect() && it.span.heal.is_some())
            }
            State::TransferAsked => any(&|it| self.facts.transfers.contains(&it.span.id)),
            State::CommandRan => effect(Kind::Command),
            State::SoleHolderRestarted => {
                any(&|blow| self.restarted_sole_holder(blow) == Some(true))
            }
        }
    }

    fn changes(&self) -> impl Iterator<Item = (&Leader, &Leader)> {
        self.led.windows(2).map(|pair| (pair[0], pair[1]))
    }

    fn logged(&self, event: Event) -> impl Iterator<Item = &Step> {
        (self.steps.iter().copied()).filter(move |it| it.logged.event == event)
    }

    /// Returns the operations of the scene that were invoked in this time.
    fn calls(&self, time_ns: Range<u64>) -> impl Iterator<Item = &Call> {
        let (calls, to_ns) = (&self.facts.calls, time_ns.end.min(self.time_ns.end));
        let first = calls.partition_point(|it| it.from_ns < time_ns.start.max(self.time_ns.start));
        calls[first..]
            .iter()
            .take_while(move |it| it.from_ns < to_ns)
    }

    fn updates(&self, time_ns: Range<u64>, outcome: Outcome) -> impl Iterator<Item = &Call> {
        (self.calls(time_ns)).filter(move |it| !it.is_read && it.outcome == outcome)
    }

    /// Returns whether a fault that passes the test was in force at this time.
    fn holds(&self, at_ns: u64, test: impl Fn(&Blow<'_>) -> bool) -> bool {
        (self.blows.iter()).any(|it| it.during_ns.contains(&at_ns) && test(it))
    }

    /// Returns whether a node was stopped, or had no links both ways to a majority.
    fn is_away(&self, node: &str, at_ns: u64) -> bool {
        let nodes = &self.facts.nodes;
        let is_cut =
            |other: &str| self.holds(at_ns, |it| it.cuts(node, other) || it.cuts(other, node));
        self.holds(at_ns, |it| it.stops(node))
            || nodes.iter().filter(|it| !is_cut(it)).count() <= nodes.len() / 2
    }

    /// Returns whether a request that a client sent at this time got to the node's process.
    fn is_reachable(&self, node: &str, at_ns: u64) -> bool {
        !self.holds(at_ns, |it| it.ends(node) || it.cuts(CLIENTS, node))
    }

    fn old_leader_returned(&self) -> bool {
        let mut nodes = Vec::from_iter(self.led.iter().map(|it| &it.node));
        nodes.dedup();
        BTreeSet::from_iter(&nodes).len() < nodes.len()
    }

    fn election_failed(&self) -> bool {
        let Facts { roles, steps, .. } = self.facts;
        let claims = leaderships(roles, steps).into_iter();
        let led: BTreeSet<u64> = claims.filter_map(|it| it.term).collect();
        let mut terms = self
            .changes()
            .filter_map(|(old, new)| old.term.zip(new.term));
        terms.any(|(old, new)| (old.saturating_add(1)..new).any(|term| !led.contains(&term)))
    }

    fn all_restarted(&self, at_ns: u64) -> bool {
        let is_down = |node: &String| self.holds(at_ns, |it| it.ends(node));
        self.facts.nodes.iter().all(is_down)
            && self.updates(at_ns..u64::MAX, Outcome::Ok).next().is_some()
    }

    /// Compares the nodes within reach at the last update before a crash, and at the first after it.
    fn restarted_sole_holder(&self, crash: &Blow<'_>) -> Option<bool> {
        let has_crashed = |blow: &Blow<'_>, node: &str| {
            blow.ends(node)
                || blow.kind == Kind::CrashPoint && blow.took_effect() && blow.aims_at(node)
        };
        let nodes = &self.facts.nodes;
        nodes.iter().find(|node| has_crashed(crash, node))?;
        let Range { start, end } = crash.during_ns;
        let before = self
            .updates(0..start, Outcome::Ok)
            .filter(|call| call.to_ns < start)
            .last()?;
        let after = self.updates(end..u64::MAX, Outcome::Ok).next()?;
        let within_reach = nodes.iter().filter(|node| !self.is_away(node, after.to_ns));
        let (lagging, holders): (Vec<_>, Vec<_>) =
            within_reach.partition(|node| self.is_away(node, before.from_ns));
        let has_restarted = |node: &&String| {
            let mut between = self
                .blows
                .iter()
                .filter(|blow| (start..after.to_ns).contains(&blow.during_ns.start));
            between.any(|blow| has_crashed(blow, node))
        };
        Some(!lagging.is_empty() && holders.iter().all(has_restarted))
    }

    fn writes_stranded(&self) -> bool {
        let is_stranded = |call: &Call| {
            let (node, at_ns) = (&*call.last_node, call.from_ns);
            let is_slow = || self.holds(at_ns, |it| it.kind == Kind::Delay && it.aims_at(node));
            !self.holds(at_ns, |it| it.stops(node))
                && self.is_reachable(node, at_ns)
                && (self.is_away(node, at_ns) || is_slow())
        };
        let mut replaced = self.changes().filter(|(old, new)| old.node != new.node);
        replaced.any(|(old, new)| {
            let mut open = self.updates(old.at_ns..new.at_ns, Outcome::Info);
            open.any(|call| old.node.as_deref() == Some(&call.last_node) && is_stranded(call))
        })
    }

    /// Returns whether this fault took the leader away while another node lagged, or had just done so.
    fn finds_laggard(&self, blow: &Blow<'_>) -> bool {
        let Some(led) = self.facts.roles.leader_at(blow.begin_ns()) else {
            return false;
        };
        let (leader, at_ns) = (
            led.node.as_deref().unwrap_or_default(),
            blow.during_ns.start,
        );
        let has_missed = |absence: &Blow<'_>| {
            let mut others = self.facts.nodes.iter().filter(|it| *it != leader);
            let Range { start, end } = absence.during_ns;
            let time_ns = start.max(led.at_ns)..end.min(at_ns);
            others.any(|node| absence.stops(node) || absence.cuts(leader, node))
                && at_ns <= end.saturating_add(self.facts.election_ns)
                && (self.updates(time_ns.clone(), Outcome::Ok)).any(|it| it.to_ns < time_ns.end)
        };
        self.is_away(leader, at_ns)
            && !self.is_away(leader, at_ns.saturating_sub(1))
            && self.blows.iter().any(has_missed)
    }

    fn was_asked(&self, old: &Leader, new: &Leader) -> bool {
        let Some(node) = old.node.as_deref().filter(|_| old.node != new.node) else {
            return false;
        };
        let knows = |role: &&Role| {
            let has_term = new.term.is_none() || role.term >= new.term;
            role.node == node && role.answers && !role.leads && has_term
        };
        let mut later = (self.facts.roles.said.iter()).filter(|it| it.at_ns > old.at_ns);
        let unaware_ns = later
            .find(knows)
            .map_or(u64::MAX, |it| it.at_ns.saturating_sub(POLL_LAG_NS));
        let updates = self.updates(new.at_ns..unaware_ns, Outcome::Ok);
        let updates = updates.filter(|it| new.node.as_deref() == Some(&it.last_node));
        updates
            .map(|it| it.to_ns)
            .min()
            .is_some_and(|acknowledged_ns| {
                self.calls(acknowledged_ns..unaware_ns).any(|call| {
                    call.is_read
                        && *call.first_node == *node
                        && self.is_reachable(node, call.from_ns)
                })
            })
    }

    fn was_interrupted(&self, begun: &Step) -> bool {
        let mut installed = self.logged(Event::SnapshotInstalled);
        let installed = installed.find(|it| it.at_ns >= begun.earliest_ns());
        let done_ns = installed.map_or(u64::MAX, Step::earliest_ns);
        // A transfer may also end without a word, so only its beginning counts.
        let under_way_ns = begun.at_ns..done_ns.min(begun.at_ns + self.facts.election_ns);
        // Either side may have logged the beginning.
        let sender = self.facts.roles.leader_at(begun.at_ns);
        let parties = [
            Some(&begun.logged.node),
            sender.and_then(|it| it.node.as_ref()),
            installed.map(|it| &it.logged.node),
        ];
        self.blows.iter().any(|blow| {
            let breaks_links = [Kind::Partition, Kind::ResetConnections].contains(&blow.kind);
            let hits = |node: &&String| {
                blow.stops(node) || breaks_links && blow.took_effect() && blow.aims_at(node)
            };
            under_way_ns.contains(&blow.during_ns.start) && parties.iter().flatten().any(hits)
        })
    }
}

#[cfg(test)]
mod tests;
