//! Finds the protocol's events, and the patterns that faults wait for, in the lines of the logs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use faults::Name;
use faults::schedule::{Condition, Event, Planned, Schedule, Sightings, Sign};
use parking_lot::Mutex;
use systems::definition::Events;
use workloads::Pattern;

use super::assertions::Book;
use super::traces::Traces;
use crate::notes::events::{LogEvents, Logged};
use crate::notes::roles::storable;
use crate::plan::groups::RaftGroups;
use crate::run::phase::Signal;
use crate::units::ms;

/// How many events a run records. A pattern that matches a flood must not fill the history.
const EVENTS_MAX: u64 = 200_000;
const NAME_CHARS_MAX: usize = 100;
/// A lost reply or a restart may cause a second install of one snapshot. So many look like a loop.
const INSTALLS_OF_A_LOOP: u64 = 3;

type Listener = Box<dyn Fn(Logged) + Send>;

/// Follows the lines of all nodes.
pub(crate) struct Follower {
    groups: Vec<Followed>,
    patterns: Vec<Pattern>,
    /// Those for the events and assertions of the SDK.
    reached: Vec<Pattern>,
    pub(super) book: Mutex<Book>,
    pub(super) traces: Mutex<Vec<Traces>>,
    found: Mutex<Found>,
}

/// The events that the nodes of a group log.
pub(crate) struct Followed {
    pub group: Option<String>,
    pub nodes: Vec<Name>,
    pub events: Events,
    pub raft_groups: Option<RaftGroups>,
}

#[derive(Default)]
struct Found {
    /// What the nemesis has not fetched yet, the newest last. A repetition replaces its forerunner.
    fresh: Vec<(Sign, Name)>,
    /// The events from before the history began, each with the earliest time of its line.
    early: Vec<(Logged, Instant)>,
    listener: Option<Listener>,
    nemesis: Option<Signal>,
    matched: BTreeSet<(Event, Name)>,
    /// The declared Raft groups that a line has named, each after its group of nodes.
    named: BTreeSet<(Option<String>, String)>,
    count: u64,
    /// How many snapshots each node has installed in each Raft group, since any node last took one there.
    installs: BTreeMap<(Name, Option<String>), u64>,
}

impl Follower {
    pub(crate) fn new(groups: Vec<Followed>, schedule: &Schedule) -> Self {
        let conditions = schedule.faults.iter().flat_map(Planned::alternatives);
        let signs: BTreeSet<Sign> = conditions.filter_map(Condition::sign).collect();
        let (mut patterns, mut reached) = (Vec::new(), Vec::new());
        for sign in signs {
            // A plan with an invalid pattern was refused.
            match sign {
                Sign::Pattern(pattern) => patterns.extend(Pattern::try_from(pattern)),
                Sign::Reached(pattern) => reached.extend(Pattern::try_from(pattern)),
                _ => {}
            }
        }
        Follower {
            groups,
            patterns,
            reached,
            book: Mutex::default(),
            traces: Mutex::default(),
            found: Mutex::default(),
        }
    }

    /// Whether there is anything to look for.
    pub(super) fn is_needed(&self) -> bool {
        self.with_events().next().is_some() || !self.patterns.is_empty()
    }

    fn with_events(&self) -> impl Iterator<Item = &Followed> {
        self.groups
            .iter()
            .filter(|it| it.events.shown().next().is_some())
    }

    /// Passes all events to `listener`: those so far at once, and the others as they are found.
    pub(crate) fn tell(&self, listener: impl Fn(Logged) + Send + 'static) {
        let mut found = self.found.lock();
        found.listener = Some(Box::new(listener));
        for (logged, since) in std::mem::take(&mut found.early) {
            found.pass_on(logged, since);
        }
    }

    /// Announces each find from now on.
    pub(crate) fn announce_to(&self, signal: Signal) {
        self.found.lock().nemesis = Some(signal);
    }

    /// Whether faults keep the cluster nearly idle, and none waits for a line of the SDK.
    pub(super) fn is_idle(&self) -> bool {
        self.reached.is_empty() && self.found.lock().nemesis.iter().any(Signal::is_idle)
    }

    /// Adds what was found since the last call.
    pub(crate) fn update(&self, sightings: &mut Sightings) {
        for (sign, node) in self.found.lock().fresh.drain(..) {
            sightings.add(sign, node);
        }
    }

    /// Returns a node that installs one snapshot again and again, and begins to count anew.
    pub(crate) fn take_snapshot_loop(&self) -> Option<Name> {
        let installs = &mut self.found.lock().installs;
        let mut loops = installs.extract_if(.., |_, count| *count >= INSTALLS_OF_A_LOOP);
        loops.next().map(|((node, _), _)| node)
    }

    /// Reads a whole line, which `node` wrote after `since`.
    pub(super) fn read(&self, node: &Name, line: &str, since: Instant) {
        for pattern in self.patterns.iter().filter(|it| it.regex().is_match(line)) {
            let sign = Sign::Pattern(pattern.to_string());
            self.found.lock().sight(sign, node);
        }
        let own = self.groups.iter().filter(|it| it.nodes.contains(node));
        for told in own.flat_map(|it| it.events.in_line(line)) {
            let shorten = |name: &str| name.chars().take(NAME_CHARS_MAX).collect();
            let logged = Logged {
                node: node.to_string(),
                event: told.event,
                term: storable(told.term),
                candidate: told.candidate.map(shorten),
                raft_group: told.raft_group.map(shorten),
                age_ms: 0,
            };
            self.add(logged, since);
        }
    }

    fn add(&self, logged: Logged, since: Instant) {
        let node = Name::from(&*logged.node);
        let own = self.groups.iter().find(|group| group.nodes.contains(&node));
        let mut found = self.found.lock();
        let mut is_aimed_at = true;
        if let Some(Followed {
            group,
            raft_groups: Some(declared),
            ..
        }) = own
        {
            let name = logged.raft_group.as_ref();
            is_aimed_at = name == Some(&declared.aimed);
            let listed = name.filter(|name| declared.names.contains(name));
            found
                .named
                .extend(listed.map(|name| (group.clone(), name.clone())));
        }
        if is_aimed_at {
            found.sight(Sign::Event(logged.event), &node);
        }
        found.add(logged, node, since);
    }

    /// Takes a line of a Raft trace, or the reason why some are lost.
    pub(super) fn read_trace(&self, node: &Name, line: Result<&str, &'static str>, since: Instant) {
        self.traces
            .lock()
            .iter_mut()
            .for_each(|traces| traces.read(node, line, since));
    }

    /// Checks the lines of all traces together, so that a message is sent before it is received.
    pub(super) fn check_traces(&self) {
        for (logged, since) in self.traces.lock().iter_mut().flat_map(Traces::check) {
            self.add(logged, since);
        }
    }

    /// Reads a line that a node or a test wrote for the SDK.
    pub(super) fn read_sdk(&self, who: &Name, line: &str) {
        let names = self.book.lock().read(who, line);
        for pattern in &self.reached {
            if names.iter().any(|it| pattern.regex().is_match(it)) {
                let sign = Sign::Reached(pattern.to_string());
                self.found.lock().sight(sign, who);
            }
        }
    }

    /// Returns a note on the search for each group that names events. The first says what was not read.
    pub(super) fn to_notes(&self, mut unread: Vec<String>) -> Vec<LogEvents> {
        let (traces, found) = (self.traces.lock(), self.found.lock());
        if found.count > EVENTS_MAX {
            unread.push(format!("all but the first {EVENTS_MAX} events"));
        }
        let note = |of: &Followed| {
            let has_matched = |event: &Event| {
                found
                    .matched
                    .iter()
                    .any(|it| it.0 == *event && of.nodes.contains(&it.1))
            };
            let declared = of
                .raft_groups
                .iter()
                .flat_map(|groups| groups.names.clone());
            let is_unnamed =
                |name: &String| !found.named.contains(&(of.group.clone(), name.clone()));
            LogEvents {
                group: of.group.clone(),
                unnamed: declared.filter(is_unnamed).collect(),
                unmatched: of.events.shown().filter(|it| !has_matched(it)).collect(),
                unread: std::mem::take(&mut unread),
                may_have_stored_votes: !of.events.votes_precede_sync,
                has_raft_groups: traces
                    .iter()
                    .any(|traces| traces.nodes == of.nodes && traces.has_raft_groups()),
            }
        };
        self.with_events().map(note).collect()
    }
}

impl Found {
    fn add(&mut self, logged: Logged, node: Name, since: Instant) {
        match logged.event {
            Event::SnapshotTaken => (self.installs).retain(|(_, of), _| *of != logged.raft_group),
            Event::SnapshotInstalled => {
                let replica = (node.clone(), logged.raft_group.clone());
                *self.installs.entry(replica).or_default() += 1;
            }
            _ => {}
        }
        self.matched.insert((logged.event, node));
        self.count += 1;
        if self.count <= EVENTS_MAX {
            self.pass_on(logged, since);
        }
    }

    fn sight(&mut self, sign: Sign, node: &Name) {
        let sighting = (sign, node.clone());
        self.fresh.retain(|it| *it != sighting);
        self.fresh.push(sighting);
        self.nemesis.iter().for_each(Signal::announce);
    }

    fn pass_on(&mut self, mut logged: Logged, since: Instant) {
        match &self.listener {
            Some(listener) => {
                logged.age_ms = ms(since.elapsed()) + 1;
                listener(logged);
            }
            None => self.early.push((logged, since)),
        }
    }
}
