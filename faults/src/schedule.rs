//! The schedule: the part of the plan that lists faults with their times and targets.
//!
//! Drawing a schedule fixes everything except which node will be the leader. Each entry lists the
//! nodes in a seeded random order, and later choices take the first suitable node in that order.
//! A replay therefore needs no randomness.

mod agenda;
mod alias;
mod condition;
mod draw;
mod entry;
mod failover;
mod first_start;
pub(crate) mod groups;
mod logged;
#[cfg(test)]
mod tests;
mod upgrades;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use seeds::{Purpose, Stream};
use serde::{Deserialize, Serialize};

pub use agenda::{Agenda, Next};
pub(crate) use alias::Alias;
pub use condition::Condition;
pub(crate) use draw::FAULTS_MAX;
pub use draw::{Draw, DrawError, Rhythm};
use entry::Entry;
pub use logged::{Event, Sightings, Sign};
pub use waiting::Observed;
pub(crate) use waiting::{Progress, Waiting};

use crate::aim::{Group, Reach};
use crate::kinds::{Action, Kind};
use crate::target::{FileAccess, Name};

/// The faults of a run. In a plan file: an array of tables, `[[schedule]]`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
#[non_exhaustive]
pub struct Schedule {
    /// The faults. A drawn schedule is sorted by start time. A handwritten one need not be.
    pub faults: Vec<Planned>,
}

/// One fault of a schedule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Entry", into = "Entry")]
#[non_exhaustive]
pub struct Planned {
    /// The ID that the fault's events carry in the history. If the plan omits it, it is 0 until
    /// [`complete`](Schedule::complete) assigns one.
    pub id: u64,
    /// The earliest start time, in milliseconds after the clients start.
    pub at_ms: u64,
    /// Conditions that must be met, in order, before the fault begins.
    pub after: Vec<Condition>,
    /// An extra delay after `at_ms` and `after` are satisfied, in milliseconds.
    pub delay_ms: u64,
    /// The maximum duration, in milliseconds.
    pub for_ms: u64,
    /// Conditions that end the fault early once all are met, in order, counting from its start. If
    /// empty, only `for_ms` applies.
    pub until: Vec<Condition>,
    /// The fault and its parameters.
    pub action: Action,
    /// The nodes of its group in order of preference as targets. Aliases such as `leader@old` may
    /// come first.
    pub order: Vec<Name>,
    /// Its group, and how far it reaches.
    pub reach: Reach,
    /// The only operations that the nodes behind a partition are asked for while it lasts.
    pub targets_get: Option<Operations>,
    /// If set, the clients send this many operations to its first target, and make none of their own
    /// while it lasts.
    pub operations: Option<u64>,
    /// Whether it hits the cluster's first start. Such faults are over before any client begins.
    pub first_start: bool,
    /// Whether it keeps to its order, and so hits nodes that are paused or down too.
    pub exact: bool,
    /// Whether the run goes on to its ending once this fault is over.
    pub ends_run: bool,
}

/// One half of a workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Operations {
    /// Those that change nothing.
    Reads,
    /// All others.
    Updates,
}

/// All validation errors of a schedule.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct ScheduleError {
    /// The problems, in the order of the schedule.
    pub problems: Vec<Problem>,
}

impl fmt::Display for ScheduleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, problem) in self.problems.iter().enumerate() {
            write!(f, "{}{problem}", if i == 0 { "" } else { "; " })?;
        }
        Ok(())
    }
}

/// A validation error in one entry of a schedule.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("schedule[{entry}]{}: {why}", field_suffix(.field))]
pub struct Problem {
    /// The 0-based index of the entry.
    pub entry: usize,
    /// The invalid field.
    pub field: &'static str,
    /// The reason it is invalid.
    pub why: String,
}

/// A time has two spellings, such as `for` and `for_ms`, and a parsed entry no longer knows which
/// one the user wrote. The reason says which time is meant.
fn field_suffix(field: &str) -> String {
    match field {
        "at_ms" | "for_ms" => String::new(),
        _ => format!(".{field}"),
    }
}

impl From<ScheduleError> for basics::Error {
    fn from(error: ScheduleError) -> Self {
        basics::Error::usage(error)
    }
}

impl Schedule {
    /// Creates a schedule of these faults.
    pub fn new(faults: Vec<Planned>) -> Self {
        Schedule { faults }
    }

    /// Returns the file operations that its conditions wait for.
    pub fn awaited_operations(&self) -> BTreeSet<FileAccess> {
        let conditions = self.faults.iter().flat_map(Planned::alternatives);
        let access = |condition: &Condition| match condition.sign() {
            Some(Sign::File(access)) => Some(access),
            _ => None,
        };
        conditions.filter_map(access).collect()
    }

    /// Completes a handwritten schedule. Assigns missing IDs by position, and appends the nodes
    /// that an entry omits in a seeded random order. Existing values are kept. A fault gets the group of
    /// the first node that it names, or else the main one.
    pub fn complete(&mut self, seed: u64, groups: &[Group]) {
        for (number, planned) in (1..).zip(&mut self.faults) {
            if planned.id == 0 {
                planned.id = number;
            }
            let Some(Group { nodes, .. }) = planned.settle_group(groups) else {
                continue;
            };
            // Each entry has its own stream, so editing one order does not affect the others.
            let mut stream = Stream::new(seed, Purpose::Schedule, number as u32);
            let mut rest: Vec<Name> = nodes.to_vec();
            rest.retain(|node| !planned.order.contains(node));
            stream.shuffle(&mut rest);
            planned.order.append(&mut rest);
        }
    }

    /// Checks a schedule, which may have been edited by hand, against the run it is for.
    ///
    /// # Errors
    /// Returns every problem, each with its entry and field.
    pub fn validate(&self, groups: &[Group], duration_ms: u64) -> Result<(), ScheduleError> {
        let nodes = &Vec::from_iter(groups.iter().flat_map(|it| it.nodes.clone()));
        let mut problems = Vec::new();
        let mut ids = BTreeSet::new();
        let kinds = BTreeMap::from_iter(self.faults.iter().map(|it| (it.id, it.action.kind())));
        let shared_labels = self.shared_labels();
        let ordered = BTreeSet::from_iter(self.faults.iter().flat_map(|planned| &planned.order));
        let labels: BTreeSet<&str> = (ordered.iter())
            .filter_map(|name| Some(Alias::parse(name)?.label))
            .collect();
        let is_alias = |name: &Name| {
            let is_logger = alias::is_logger(name) && ordered.contains(name);
            let by_role = Alias::parse(name);
            is_logger
                || by_role.is_some_and(|it| it.place < nodes.len() && labels.contains(it.label))
        };
        for (entry, planned) in self.faults.iter().enumerate() {
            let mut problem = |field, why| problems.push(Problem { entry, field, why });
            if !ids.insert(planned.id) {
                let id = planned.id;
                problem("id", format!("{id} is the id of an earlier fault too"));
            }
            planned.check_times(duration_ms, &mut problem);
            for (field, conditions) in [("after", &planned.after), ("until", &planned.until)] {
                let conditions = conditions.iter().flat_map(Condition::alternatives);
                for condition in conditions.clone() {
                    let Some(id) = condition.fault() else {
                        continue;
                    };
                    let must_fire = condition.fired().is_some();
                    match kinds.get(&id) {
                        None => problem(field, format!("there is no fault {id}")),
                        Some(kind) if must_fire && !kind.fires() => problem(
                            field,
                            format!(
                                "fault {id} is a {kind}, which waits for no file operation or failpoint"
                            ),
                        ),
                        Some(kind)
                            if matches!(condition, Condition::Joining(_))
                                && !kind.needs_membership() =>
                        {
                            problem(
                                field,
                                format!(
                                    "fault {id} is a {kind}, and only a replace or a member-change joins"
                                ),
                            );
                        }
                        Some(kind)
                            if matches!(condition, Condition::Stopping(_))
                                && *kind != Kind::Restart =>
                        {
                            problem(
                                field,
                                format!("fault {id} is a {kind}, and only a restart stops cleanly"),
                            );
                        }
                        Some(_) if id == planned.id && !(must_fire && field == "until") => {
                            problem(field, "a fault cannot wait for itself".to_owned());
                        }
                        Some(_) => {}
                    }
                }
                let named = conditions.filter_map(Condition::node);
                for unknown in named.filter(|node| !nodes.contains(node) && !is_alias(node)) {
                    problem(field, no_node(unknown, nodes));
                }
            }
            let fault = planned.action.fault();
            for (field, why) in fault
                .problem()
                .into_iter()
                .chain(self.first_start_problem(planned))
            {
                problem(field, why);
            }
            // Otherwise a target could stay the leader, and no update would reach it.
            let has_two_sides = match &planned.action {
                Action::Partition(cut) => {
                    cut.shape.has_far_side()
                        && cut.peers.has_nodes()
                        && cut.ports.is_empty()
                        && cut.flap_period_ms == 0
                }
                _ => false,
            };
            if planned.targets_get.is_some() && !has_two_sides {
                problem(
                    "targets_get",
                    "it needs a steady partition of the nodes into two separate sides".to_owned(),
                );
            }
            let mut order = planned.order.clone();
            order.retain(|name| !is_alias(name));
            let own = planned.reach.own(groups).map_or(&[][..], |it| &it.nodes);
            if let Some((field, why)) = planned.reach_problem(groups, &shared_labels) {
                problem(field, why);
            } else if let Some(why) = order_problem(&order, own) {
                problem("order", why);
            } else if planned.hits_nothing(&order, groups) {
                let (field, choice) = fault.aim().choice();
                problem(
                    field,
                    format!("{choice} acts on nothing with {} nodes", own.len()),
                );
            }
        }
        if problems.is_empty() {
            Ok(())
        } else {
            Err(ScheduleError { problems })
        }
    }
}

impl Planned {
    /// Returns the conditions of `after` and of `until`.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.after.iter().chain(&self.until)
    }

    /// Like `conditions`, but each alternative comes by itself, and without a time limit.
    pub fn alternatives(&self) -> impl Iterator<Item = &Condition> {
        self.conditions().flat_map(Condition::alternatives)
    }

    /// Creates a fault that begins and ends by the clock alone.
    pub fn new(id: u64, at_ms: u64, for_ms: u64, action: Action, order: Vec<Name>) -> Self {
        Planned {
            id,
            at_ms,
            after: Vec::new(),
            delay_ms: 0,
            for_ms,
            until: Vec::new(),
            action,
            order,
            reach: Reach::default(),
            targets_get: None,
            operations: None,
            first_start: false,
            exact: false,
            ends_run: false,
        }
    }

    fn check_times(&self, duration_ms: u64, problem: &mut impl FnMut(&'static str, String)) {
        if self.for_ms == 0 {
            problem("for_ms", "a fault must last at least 1 ms".to_owned());
        }
        let begin_ms = self.at_ms.saturating_add(self.delay_ms);
        let end_ms = begin_ms.saturating_add(self.for_ms);
        if self.first_start {
            // The run's time begins after it.
        } else if begin_ms >= duration_ms {
            problem("at_ms", format!("begins after the run's {duration_ms} ms"));
        } else if end_ms > duration_ms {
            problem(
                "for_ms",
                format!("ends at {end_ms} ms, after the run's {duration_ms} ms"),
            );
        }
    }

    /// Returns whether the fault has no targets among these nodes, regardless of the leader.
    fn hits_nothing(&self, order: &[Name], groups: &[Group]) -> bool {
        let leader = order.first().map(|node| &**node);
        self.prepare(order, leader, groups).targets.is_empty()
    }
}

fn no_node(unknown: &Name, nodes: &[Name]) -> String {
    format!("no node {unknown:?} (known: {})", nodes.join(", "))
}

/// Returns an error message unless `order` names each node exactly once.
fn order_problem(order: &[Name], nodes: &[Name]) -> Option<String> {
    if let Some(unknown) = order.iter().find(|name| !nodes.contains(name)) {
        return Some(no_node(unknown, nodes));
    }
    if let Some(missing) = nodes.iter().find(|node| !order.contains(node)) {
        return Some(format!("must name every node, and leaves out {missing:?}"));
    }
    (order.len() != nodes.len()).then(|| "names a node twice".to_owned())
}
