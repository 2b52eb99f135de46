//! Asks the nodes for digests of their states: at the start, to see that they replicate, and between
//! scenarios and at the end, to compare them.

pub(crate) mod catch_up;
mod idle;
mod samples;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::hash_map::DefaultHasher;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::Entrance;
use futures_util::future::join_all;
use systems::definition::Replicas;

use super::leader::LeaderMonitor;
use crate::notes::ending::States;
use crate::run::pace::backed_off;
use crate::run::system::System;
use crate::run::system::probe::{NodeProbe, runtime};
use crate::units::ms;

/// How long one node may take for its digest, in milliseconds.
const ANSWER_LIMIT_MS: u64 = 10_000;
/// The pause between rounds of probes, in milliseconds.
const RETRY_MS: u64 = 50;
/// A longer answer is kept as a hash of it.
const DIGEST_BYTES_MAX: usize = 100;
/// How much longer than the settle time nodes that still advance are awaited.
pub(crate) const CATCH_UP_LIMIT_MS: u64 = 60_000;
/// Nodes that are known to have diverged, and are all at one position, have nothing to wait for.
const DIVERGED_SETTLE_MS: u64 = 300;
/// If no digest shows the first updates within this time, they cannot show replication either.
const FIRST_CHANGE_LIMIT_MS: u64 = 1_000;

/// The digest probes of a group's nodes.
pub(crate) struct Probes<'a> {
    pub system: &'a System,
    /// `None` if they are about the whole nodes.
    pub raft_group: Option<&'a str>,
    /// `None` if the nodes tell only their commit index.
    replicas: Option<Replicas>,
    names: Vec<String>,
    /// Empty without `replicas`.
    digests: Vec<NodeProbe>,
    /// Its probes tell the commit index, which stands in for a position that the digest lacks.
    leaders: Option<&'a LeaderMonitor>,
    entrance: Entrance,
    /// Whether sampling has found two digests for one position.
    has_conflict: AtomicBool,
}

/// What one node told in a round of probes.
#[derive(Debug, Clone)]
pub(crate) struct State {
    node: String,
    digest: DigestResult,
    position: Option<u64>,
}

/// The result of one node's digest probe.
#[derive(Debug, Clone, PartialEq, Eq)]
enum DigestResult {
    Digest(String),
    /// The node answered but has no digest. A retry would not help.
    Nothing,
    /// The definition has no digest.
    Unasked,
    /// Why there is no digest.
    Failed(String),
}

impl State {
    fn digest(&self) -> Option<&str> {
        match &self.digest {
            DigestResult::Digest(digest) => Some(digest),
            _ => None,
        }
    }

    fn has_failed(&self) -> bool {
        matches!(self.digest, DigestResult::Failed(_))
    }
}

impl<'a> Probes<'a> {
    /// Returns the probes of each Raft group that has a digest or a commit index, and those of a
    /// digest that covers all.
    pub(crate) fn all(
        system: &'a System,
        raft_groups: &'a [Arc<LeaderMonitor>],
        entrance: &Entrance,
    ) -> Result<Vec<Self>> {
        let definition = &system.definition;
        let is_shared = system.raft_groups.is_some() && !definition.has_digest_per_raft_group();
        let replicas = definition.replicas.as_ref();
        let each = raft_groups.iter().map(|group| {
            let own = replicas.filter(|_| !is_shared);
            (group.raft_group.as_deref(), own, Some(&**group))
        });
        let shared = is_shared.then_some((None, replicas, None));
        each.chain(shared)
            .filter(|(_, replicas, leaders)| {
                let mut roles = leaders.iter().flat_map(|leaders| &leaders.probes);
                replicas.is_some() || roles.any(|probe| probe.roles.commit.is_some())
            })
            .map(|(raft_group, replicas, leaders)| {
                Probes::of(system, raft_group, replicas, leaders, entrance.clone())
            })
            .collect()
    }

    fn of(
        system: &'a System,
        raft_group: Option<&'a str>,
        replicas: Option<&Replicas>,
        leaders: Option<&'a LeaderMonitor>,
        entrance: Entrance,
    ) -> Result<Self> {
        let scope = |at| {
            system
                .scope(at)
                .map(|scope| scope.of_raft_group(raft_group))
        };
        let places = 0..system.nodes_count();
        let digests = replicas.iter().flat_map(|replicas| {
            places.clone().map(|at| -> Result<NodeProbe> {
                let probe = NodeProbe::about(&replicas.ask, system, at, &scope(at)?)?;
                Ok(probe.within(ANSWER_LIMIT_MS))
            })
        });
        let digests = digests.collect::<Result<_>>()?;
        let replicas = replicas.map(|replicas| replicas.filled(&scope(0)?));
        Ok(Probes {
            system,
            raft_group,
            replicas: replicas.transpose()?,
            digests,
            names: places.map(|at| system.place(at).name.clone()).collect(),
            leaders,
            entrance,
            has_conflict: AtomicBool::new(false),
        })
    }

    /// Asks all nodes at once.
    pub(crate) fn ask(&self) -> Result<Vec<State>> {
        let ask_all = || {
            let states = (0..self.names.len()).map(|at| self.ask_node(at));
            Ok(runtime()?.block_on(join_all(states)))
        };
        let states = self.entrance.run(ask_all);
        states.map_err(Error::failed)?
    }

    async fn ask_node(&self, at: usize) -> State {
        let (mut told, mut position) = (DigestResult::Unasked, None);
        if let Some((replicas, probe)) = self.replicas.as_ref().zip(self.digests.get(at)) {
            let answer = probe.ask().await;
            position = (answer.as_ref().ok()).and_then(|it| replicas.position_in(it));
            told = digest(replicas, answer);
        }
        if position.is_none()
            && let Some(role) = self.leaders.and_then(|leaders| leaders.probes.get(at))
            && role.roles.commit.is_some()
            && let Ok(role) = role.ask().await
        {
            position = role.commit;
        }
        State {
            node: self.names[at].clone(),
            digest: told,
            position,
        }
    }

    /// Polls the nodes until `decide` has a result for a round and the time before it.
    fn poll<T>(&self, mut decide: impl FnMut(Vec<State>, u64) -> Option<T>) -> Result<T> {
        let begun = Instant::now();
        loop {
            let at_ms = ms(begun.elapsed());
            if let Some(result) = decide(self.ask()?, at_ms) {
                return Ok(result);
            }
            std::thread::sleep(backed_off(Duration::from_millis(RETRY_MS), begun.elapsed()));
        }
    }

    /// Waits until the first updates have reached every node. Returns the nodes that keep the state
    /// that they had `before` them for `limit_ms`, while others change. Gives up if `is_over`.
    pub(crate) fn await_replication(
        &self,
        before: Vec<State>,
        limit_ms: u64,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Vec<String>> {
        let mut start = Start::new(before);
        self.poll(|round, at_ms| match is_over() {
            true => Some(Vec::new()),
            false => start.observe(&round, at_ms, limit_ms),
        })
    }

    /// Waits until the nodes agree, or none has changed for `settle_ms`. The first `grace_ms` do
    /// not count. A node that `is_gone` need not answer. Gives up if `is_over`.
    pub(crate) fn settled(
        &self,
        settle_ms: u64,
        grace_ms: &dyn Fn() -> u64,
        is_gone: &dyn Fn(&str) -> bool,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Digests> {
        let mut digests = Digests::new(settle_ms);
        (digests.gone).extend(self.names.iter().filter(|it| is_gone(it)).cloned());
        // Nodes that have applied as much have nothing to catch up on. A commit index does not show that.
        let are_positions_applied = (self.replicas.as_ref())
            .is_some_and(|replicas| replicas.settle_ms.is_none() && replicas.has_position());
        self.poll(|round, at_ms| {
            let is_caught_up =
                |state: &State| state.position.is_some() && state.position == round[0].position;
            let has_diverged =
                self.has_conflict.load(Ordering::Relaxed) && round.iter().all(is_caught_up);
            let grace_ms = if has_diverged { 0 } else { grace_ms() };
            digests.settle_ms = if has_diverged {
                settle_ms.min(DIVERGED_SETTLE_MS)
            } else if are_positions_applied && round.iter().all(is_caught_up) {
                settle_ms.min(Replicas::SETTLE_MS)
            } else {
                settle_ms
            };
            (digests.observe(round, at_ms, grace_ms) || is_over()).then_some(())
        })?;
        Ok(digests)
    }
}

/// Follows the nodes from their states before the first update.
struct Start {
    /// Each node's first state, until it is seen to change.
    unchanged: Vec<Option<State>>,
}

impl Start {
    fn new(before: Vec<State>) -> Self {
        Start {
            unchanged: before.into_iter().map(Some).collect(),
        }
    }

    /// Returns the nodes that do not replicate, once that is decided.
    fn observe(&mut self, round: &[State], at_ms: u64, limit_ms: u64) -> Option<Vec<String>> {
        let (mut idle, mut changed) = (Vec::new(), Vec::new());
        for (first, now) in self.unchanged.iter_mut().zip(round) {
            let Some(digest) = now.digest() else { continue };
            if let Some(before) = first.as_mut().filter(|it| it.digest().is_none()) {
                *before = now.clone();
            }
            let has_moved = |before: &mut State| {
                let positions = before.position.zip(now.position);
                before.digest != now.digest || positions.is_some_and(|(then, now)| then < now)
            };
            first.take_if(has_moved);
            match first {
                Some(_) => idle.push(now),
                None => changed.push(digest),
            }
        }
        // A state can return to the first one, as that of a queue does.
        idle.retain(|it| it.digest().is_some_and(|digest| !changed.contains(&digest)));
        if self.unchanged.iter().all(Option::is_some) {
            return (idle.is_empty() || at_ms >= FIRST_CHANGE_LIMIT_MS).then(Vec::new);
        }
        let nodes = idle.iter().map(|it| it.node.clone());
        (idle.is_empty() || at_ms >= limit_ms).then(|| nodes.collect())
    }
}

/// The states of the nodes while no client writes.
#[derive(Debug)]
pub(crate) struct Digests {
    settle_ms: u64,
    /// The nodes that will never answer.
    gone: Vec<String>,
    /// The last round of probes.
    states: Vec<State>,
    /// How long the cluster had been quiescent before that round.
    quiet_ms: u64,
    /// The highest position of the first round. A node without a digest must reach it.
    goal: Option<u64>,
    /// Each node's last answer with a digest or a position, and when the node last advanced.
    progress: Vec<(Option<State>, Option<u64>)>,
}

impl Digests {
    fn new(settle_ms: u64) -> Self {
        Digests {
            settle_ms,
            gone: Vec::new(),
            states: Vec::new(),
            quiet_ms: 0,
            goal: None,
            progress: Vec::new(),
        }
    }

    /// Takes in a round of probes. Returns whether the wait is over.
    fn observe(&mut self, round: Vec<State>, at_ms: u64, grace_ms: u64) -> bool {
        self.goal = (self.goal).or(round.iter().filter_map(|it| it.position).max());
        // An idle log may grow for ever, so a new position is progress only for a node that is behind.
        let foremost = self.states.iter().filter_map(|it| it.position).max();
        self.progress.resize(round.len(), (None, None));
        for ((last, advanced_ms), now) in self.progress.iter_mut().zip(&round) {
            if now.digest().is_none() && (now.has_failed() || now.position.is_none()) {
                continue;
            }
            let has_advanced = match last.replace(now.clone()) {
                // A node that is busy catching up may answer late. One answer shows no standstill.
                None => !self.states.is_empty(),
                Some(last) => {
                    let was_behind = last.position.is_some() && last.position < foremost;
                    last.digest != now.digest || was_behind && last.position < now.position
                }
            };
            if has_advanced {
                *advanced_ms = Some(at_ms);
            }
        }
        (self.states, self.quiet_ms) = (round, at_ms);
        let is_awaited = |it: &State| it.has_failed() && !self.gone.contains(&it.node);
        let agree = !self.states.iter().any(is_awaited) && self.are_level();
        let still_ms = self.settle_ms.saturating_add(grace_ms);
        let is_still = at_ms >= still_ms && self.advancing().is_empty();
        agree || is_still || at_ms >= still_ms.saturating_add(CATCH_UP_LIMIT_MS)
    }

    /// Returns whether no node is known to differ or to be behind.
    pub(crate) fn are_level(&self) -> bool {
        !self.differ() && self.behind().is_empty()
    }

    /// Returns whether a node is at an earlier position than another, and they differ for it.
    pub(crate) fn has_laggard(&self) -> bool {
        let positions = self.states.iter().filter_map(|state| state.position);
        !self.are_level() && positions.clone().min() != positions.max()
    }

    /// Returns the nodes that tell only their position, and have not caught up.
    fn behind(&self) -> Vec<String> {
        let placed = (self.states.iter()).filter(|it| it.digest == DigestResult::Unasked);
        let behind = placed.filter(|it| it.position.is_some() && it.position < self.goal);
        behind.map(|it| it.node.clone()).collect()
    }

    /// Returns the nodes that advanced within the last settle time.
    fn advancing(&self) -> Vec<&str> {
        let is_recent = |at_ms: u64| self.quiet_ms - at_ms < self.settle_ms;
        let nodes = self.states.iter().zip(&self.progress);
        let advancing = nodes.filter(|(_, (_, advanced_ms))| advanced_ms.is_some_and(is_recent));
        advancing.map(|(state, _)| &*state.node).collect()
    }

    /// Returns whether any two digests differ.
    pub(crate) fn differ(&self) -> bool {
        let mut digests = self.states.iter().filter_map(State::digest);
        let first = digests.next();
        digests.any(|digest| Some(digest) != first)
    }

    /// Returns whether a node may not have caught up. Its own state is then no evidence.
    pub(crate) fn may_lag(&self) -> bool {
        let positions = self.states.iter().filter_map(|it| it.position);
        let are_apart = positions.clone().min() != positions.max();
        self.states.iter().any(|it| it.digest().is_none())
            || self.differ() && (are_apart || !self.advancing().is_empty())
    }

    /// Returns what the history says about them.
    pub(crate) fn to_note(&self) -> States {
        let mut note = States {
            advancing: self.advancing().into_iter().map(String::from).collect(),
            behind: self.behind(),
            quiet_ms: self.quiet_ms,
            ..States::default()
        };
        for State {
            node,
            digest,
            position,
        } in &self.states
        {
            match digest {
                DigestResult::Digest(digest) => note.digests.push(node, digest.clone()),
                DigestResult::Nothing => note.unasked.push(node, "it has none".to_owned()),
                DigestResult::Unasked => {}
                DigestResult::Failed(why) => {
                    note.unasked.push(node, why.clone());
                    (note.unread).extend((!self.gone.contains(node)).then(|| node.clone()));
                }
            }
            if let Some(position) = position.and_then(|it| i64::try_from(it).ok()) {
                note.positions.push(node, position);
            }
        }
        note
    }
}

/// Returns one digest of each node for all its Raft groups, if they agree in each.
pub(crate) fn combined(raft_groups: &[Digests]) -> Option<States> {
    let mut note = States::default();
    for (at, state) in raft_groups.first()?.states.iter().enumerate() {
        let parts = raft_groups.iter().map(|group| group.states[at].digest());
        let parts: Vec<&str> = parts.collect::<Option<_>>()?;
        note.digests
            .push(&state.node, shortened(&parts.join(" ")).into_owned());
    }
    raft_groups.iter().all(Digests::are_level).then_some(note)
}

/// Extracts the digest from a node's response.
fn digest(replicas: &Replicas, answer: Result<String>) -> DigestResult {
    let answer = match answer {
        Ok(answer) if answer.trim().is_empty() => return DigestResult::Nothing,
        Ok(answer) => answer,
        Err(why) => return DigestResult::Failed(why.to_string()),
    };
    match replicas.digest_in(&answer) {
        Some(digest) => DigestResult::Digest(shortened(&digest).into_owned()),
        None => {
            let excerpt: String = answer.chars().take(DIGEST_BYTES_MAX).collect();
            DigestResult::Failed(format!("there is no digest in its answer: {excerpt}"))
        }
    }
}

/// Replaces a long digest by a hash of it.
fn shortened(digest: &str) -> Cow<'_, str> {
    if digest.len() <= DIGEST_BYTES_MAX {
        return digest.into();
    }
    let mut hasher = DefaultHasher::new();
    digest.hash(&mut hasher);
    format!("hash {:016x}", hasher.finish()).into()
}
