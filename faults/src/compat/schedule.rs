//! The released schedule, with its conditions and its agenda.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use basics::{Released, TooNew, released};
use serde::{Deserialize, Serialize};

use super::{Action, Kind, newer, older};
use crate::schedule::{self, Progress, Rhythm, ScheduleError, UnknownCondition};
use crate::target::Name;

released! {
    /// [`schedule::Planned`] of a released fault.
    #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(try_from = "schedule::Planned", into = "schedule::Planned")]
    pub try struct Planned => schedule::Planned {
        id: u64, at_ms: u64, after: Vec<Condition> as _, delay_ms: u64, for_ms: u64,
        until: Vec<Condition> as _, action: Action as _, order: Vec<Name>,
    } and { reach: Default::default(), targets_get: None, operations: None, first_start: false, exact: false, ends_run: false }
}

released! {
    /// [`schedule::Schedule`] of released faults.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(try_from = "schedule::Schedule", into = "schedule::Schedule")]
    pub try struct Schedule => schedule::Schedule { faults: Vec<Planned> as _ }
}

impl Schedule {
    pub fn complete(&mut self, seed: u64, nodes: &[Name]) {
        let mut schedule = newer(self);
        schedule.complete(seed, nodes);
        *self = older(schedule);
    }

    pub fn validate(&self, nodes: &[Name], duration_ms: u64) -> Result<(), ScheduleError> {
        newer(self).validate(nodes, duration_ms)
    }

    pub fn draw(draw: &Draw<'_>) -> Result<Schedule, DrawError> {
        draw.with(schedule::Schedule::draw).map(older)
    }

    pub fn add_upgrades(&mut self, draw: &Draw<'_>, upgrades: u64) -> Result<(), DrawError> {
        let mut schedule = newer(self);
        draw.with(|draw| schedule.add_upgrades(draw, upgrades))?;
        *self = older(schedule);
        Ok(())
    }
}

/// [`schedule::Draw`] of released kinds.
#[derive(Debug, Clone)]
pub struct Draw<'a> {
    pub seed: u64,
    pub kinds: &'a BTreeMap<Kind, u32>,
    pub nodes: &'a [Name],
    pub duration_ms: u64,
    pub rhythm: Rhythm,
}

impl Draw<'_> {
    /// Calls `act` with the successor.
    pub(super) fn with<T>(
        &self,
        act: impl FnOnce(&schedule::Draw<'_>) -> Result<T, schedule::DrawError>,
    ) -> Result<T, DrawError> {
        use schedule::DrawError::{Impossible, TooMany};
        let kinds = newer(self.kinds);
        let draw =
            schedule::Draw::new(self.seed, &kinds, self.nodes, self.duration_ms, self.rhythm);
        act(&draw).map_err(|error| match error {
            Impossible { kind, nodes } => DrawError::Impossible {
                kind: older(kind),
                nodes,
            },
            TooMany { duration_ms } => DrawError::TooMany { duration_ms },
        })
    }
}

/// [`schedule::DrawError`] of a released kind.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DrawError {
    #[error("{}", schedule::DrawError::Impossible { kind: newer(kind), nodes: *nodes })]
    Impossible { kind: Kind, nodes: usize },
    #[error("{}", schedule::DrawError::TooMany { duration_ms: *duration_ms })]
    TooMany { duration_ms: u64 },
}

released! {
    /// The released variants of [`schedule::Condition`].
    #[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(try_from = "String", into = "String")]
    pub enum Condition => schedule::Condition {
        Leaders(count: u64), Leads(node: Name), Leading(count: u64), Writes(count: u64),
        Reads(count: u64), Operations(count: u64), Injected(id: u64), Healed(id: u64),
        Began(id: u64), Ended(id: u64), AllFollow, Time(ms: u64),
        Within(first: Box<Condition> as _, limit_ms: u64),
    }
}

impl Released for Box<Condition> {
    type Successor = Box<schedule::Condition>;
    type Error = TooNew;

    fn into_successor(self) -> Self::Successor {
        Box::new((*self).into())
    }

    fn from_successor(successor: Self::Successor) -> Result<Self, TooNew> {
        Condition::from_successor(*successor).map(Box::new)
    }
}

impl Condition {
    pub fn fault(&self) -> Option<u64> {
        newer(self).fault()
    }

    pub fn node(&self) -> Option<&Name> {
        match self {
            Condition::Leads(node) => Some(node),
            Condition::Within(condition, _) => condition.node(),
            _ => None,
        }
    }
}

impl FromStr for Condition {
    type Err = UnknownCondition;

    fn from_str(text: &str) -> Result<Self, UnknownCondition> {
        Condition::from_successor(text.parse()?).map_err(|_| UnknownCondition(text.to_owned()))
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        newer(self).fmt(f)
    }
}

impl TryFrom<String> for Condition {
    type Error = UnknownCondition;

    fn try_from(text: String) -> Result<Self, UnknownCondition> {
        text.parse()
    }
}

impl From<Condition> for String {
    fn from(condition: Condition) -> String {
        condition.to_string()
    }
}

released! {
    /// The released fields of [`schedule::Observed`].
    #[derive(Debug, Clone, Default, PartialEq, Eq)]
    pub struct Observed => schedule::Observed {
        leaders: u64, leader: Option<Name>, leading: u64, ok_writes: u64, ok_reads: u64,
        injected: BTreeSet<u64>, healed: BTreeSet<u64>,
    } and { ..Default::default() }
}

/// A sequence of conditions that must be met in order.
#[derive(Debug, Clone)]
pub struct Waiting<'a>(&'a [Condition], schedule::Waiting);

impl<'a> Waiting<'a> {
    pub fn new(conditions: &'a [Condition]) -> Self {
        Waiting(conditions, schedule::Waiting::default())
    }

    pub fn since(conditions: &'a [Condition], since: Observed) -> Self {
        Waiting(
            conditions,
            schedule::Waiting::since(&since.into(), &Progress::default()),
        )
    }

    pub fn look(&mut self, now: &Observed) -> bool {
        let all = self.0.to_vec().into_successor();
        self.1.advance(&all, &newer(now), &Progress::default())
    }

    pub fn is_over(&self) -> bool {
        self.next().is_none()
    }

    pub fn next(&self) -> Option<&'a Condition> {
        self.0.get(self.1.met)
    }
}

/// [`schedule::Next`], with the fault in place of its index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next<'a> {
    Inject(&'a Planned),
    Heal(&'a Planned),
    Beat(&'a Planned),
    At(u64),
    Look,
    Over,
}

/// [`schedule::Agenda`] of released faults.
#[derive(Debug)]
pub struct Agenda<'a> {
    faults: &'a [Planned],
    agenda: schedule::Agenda,
}

impl<'a> Agenda<'a> {
    pub fn new(schedule: &'a Schedule, kinds: &[Kind]) -> Self {
        let agenda = schedule::Agenda::new(&newer(schedule), &kinds.to_vec().into_successor());
        let faults = &schedule.faults;
        Agenda { faults, agenda }
    }

    pub fn next(&mut self, now_ms: u64, observed: &Observed) -> Next<'a> {
        match self.agenda.next(now_ms, &newer(observed)) {
            schedule::Next::Inject(index) => Next::Inject(&self.faults[index]),
            schedule::Next::Heal(index) => Next::Heal(&self.faults[index]),
            schedule::Next::Beat(index) => Next::Beat(&self.faults[index]),
            schedule::Next::At(at_ms) => Next::At(at_ms),
            schedule::Next::Look | schedule::Next::Checkpoint => Next::Look,
            schedule::Next::Over => Next::Over,
        }
    }

    pub fn set_all_follow(&mut self, all_follow: bool) {
        self.agenda.set_all_follow(all_follow);
    }

    pub fn cast(&self, planned: &Planned) -> Planned {
        older(self.agenda.resolve_aliases(&newer(planned)))
    }

    pub fn is_waiting(&self) -> bool {
        self.agenda.is_waiting()
    }

    pub fn never_begun(&self) -> impl Iterator<Item = (&'a Planned, &'a Condition)> {
        let (faults, waiting) = (self.faults, self.agenda.never_begun());
        waiting.map(move |(index, met)| (&faults[index], &faults[index].after[met]))
    }
}
