//! The product that generated scenarios are drawn from, and the pairs of its values.
//!
//! No campaign can try all combinations. Most bugs need only two of the values to meet, and a few
//! hundred combinations contain every pair.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::mem::discriminant;

use seeds::Stream;
use serde::{Deserialize, Serialize};
use strum::{Display, VariantArray};

use super::{Load, Offer, State};
use crate::kinds::Kind;
use crate::kinds::common::cards;
use crate::target::Purpose;

/// Of so many random combinations, the one with the most new pairs is taken.
const CANDIDATES: usize = 40;
/// A second fault takes a node away, which shows what the first has left undone.
const SECOND_FAULTS: [Kind; 4] = [Kind::Kill, Kind::PowerLoss, Kind::Pause, Kind::Partition];

macro_rules! axes {
    ($($item:item)+) => {$(
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Display, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[strum(serialize_all = "kebab-case")]
        $item
    )+};
}

axes! {
    /// What a node is doing when the fault comes.
    pub(super) enum Activity {
        FirstStart,
        Idling,
        Election,
        CatchUp,
        TakingSnapshot,
        SendingSnapshot,
        InstallingSnapshot,
        Joining,
        Leaving,
        Transfer,
        /// The command with this index among the system's.
        Command(usize),
        CleanStop,
    }

    #[derive(VariantArray)]
    pub(super) enum Moment {
        /// The fault is in force when the activity begins.
        Before,
        /// It comes while a slow disk, link or thread holds the activity open.
        During,
        /// It comes as the activity ends.
        After,
    }

    /// The nodes that the first fault hits.
    #[derive(VariantArray)]
    pub(super) enum Victim {
        /// The node whose activity it is.
        Actor,
        /// The leader, or a follower if the leader is the actor.
        Partner,
        Bystander,
        All,
    }

    /// How the damage is brought to light.
    pub(super) enum FollowUp {
        Service,
        /// The victim returns into a bare majority, before the leader can repair it.
        BareMajority,
        /// It crashes while it is the only node within reach that has the last writes.
        SoleHolder,
        Leadership,
        Restart,
        /// The cluster must recover without the help of any operation.
        Silence,
    }
}

/// One generated scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Combination {
    pub(super) activity: Activity,
    pub(super) moment: Moment,
    pub(super) role: Victim,
    pub(super) fault: Kind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) second_fault: Option<Kind>,
    pub(super) follow_up: FollowUp,
}

/// A value of one axis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Value {
    Activity(Activity),
    Moment(Moment),
    Role(Victim),
    Fault(Kind),
    SecondFault(Option<Kind>),
    FollowUp(FollowUp),
}

impl Activity {
    fn load(self) -> Load {
        match self {
            Activity::SendingSnapshot | Activity::InstallingSnapshot => Load::Snapshots,
            Activity::FirstStart
            | Activity::Idling
            | Activity::Election
            | Activity::Transfer
            | Activity::Leaving => Load::Any,
            _ => Load::Writes,
        }
    }
}

impl Combination {
    /// The load under which a campaign plays it.
    pub fn load(self) -> Load {
        self.activity.load()
    }

    /// The kind of its first fault.
    pub fn fault(self) -> Kind {
        self.fault
    }

    /// Returns whether it must be the first of its run. Any load then suits it.
    pub fn is_first(self) -> bool {
        self.activity == Activity::FirstStart
    }

    /// The state that shows its activity, if there is one.
    pub fn aim(self) -> State {
        match self.activity {
            Activity::Election => State::LeaderChanged,
            Activity::SendingSnapshot | Activity::InstallingSnapshot => State::SnapshotInstalled,
            Activity::Joining => State::NodeReplaced,
            Activity::Leaving => State::MembersChanged,
            Activity::Transfer => State::TransferAsked,
            Activity::Command(_) => State::CommandRan,
            _ => State::FaultTookEffect,
        }
    }

    fn values(self) -> [Value; 6] {
        [
            Value::Activity(self.activity),
            Value::Moment(self.moment),
            Value::Role(self.role),
            Value::Fault(self.fault),
            Value::SecondFault(self.second_fault),
            Value::FollowUp(self.follow_up),
        ]
    }
}

impl fmt::Display for Combination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Combination {
            activity,
            moment,
            role,
            fault,
            follow_up,
            ..
        } = self;
        let second = (self.second_fault).map_or_else(String::new, |kind| format!("{kind} and "));
        write!(
            f,
            "{fault} on {role} {moment} {activity}, then {second}{follow_up}"
        )
    }
}

/// Returns the pairs among these values that can be part of one combination.
fn pairs_of(values: &[Value]) -> impl Iterator<Item = (Value, Value)> {
    let all = values
        .iter()
        .flat_map(|one| values.iter().map(move |other| (*one, *other)));
    all.filter(|(one, other)| {
        one < other && discriminant(one) != discriminant(other) && can_meet(*one, *other)
    })
}

fn can_meet(one: Value, other: Value) -> bool {
    match (one, other) {
        (Value::Activity(Activity::FirstStart), Value::Fault(kind)) => kind.suits_first_start(),
        _ => true,
    }
}

/// The pairs that some combinations contain.
#[derive(Debug, Clone, Default)]
pub struct Pairs(BTreeSet<(Value, Value)>);

impl Pairs {
    /// Adds the pairs of a combination.
    pub fn add(&mut self, combination: Combination) {
        self.0.extend(pairs_of(&combination.values()));
    }

    /// Returns how many there are.
    pub fn count(&self) -> usize {
        self.0.len()
    }
}

impl FromIterator<Combination> for Pairs {
    fn from_iter<All: IntoIterator<Item = Combination>>(all: All) -> Self {
        let mut pairs = Pairs::default();
        all.into_iter()
            .for_each(|combination| pairs.add(combination));
        pairs
    }
}

/// What a system and its clients allow, besides kinds of faults and commands.
#[derive(Debug, Clone, Copy)]
pub struct Traits {
    /// Whether the definition describes snapshots.
    pub has_snapshots: bool,
    /// Whether faults may ration the operations.
    pub may_idle: bool,
    /// Whether faults may hit the cluster's first start.
    pub may_disturb_start: bool,
}

/// The values that a system and a run's faults allow.
#[derive(Debug, Clone)]
pub struct Product {
    activities: Vec<Activity>,
    /// Repeated by weight.
    faults: Vec<Kind>,
    second_faults: Vec<Option<Kind>>,
    pub(super) follow_ups: Vec<FollowUp>,
}

impl Product {
    /// Collects them from the kinds of faults and from what the definition declares.
    pub fn new(kinds: &BTreeMap<Kind, u32>, commands: &[Offer], traits: Traits) -> Self {
        fn possible<T>(all: impl IntoIterator<Item = (T, bool)>) -> Vec<T> {
            let all = all.into_iter();
            all.filter_map(|(value, is_possible)| is_possible.then_some(value))
                .collect()
        }
        let has = |kind| kinds.contains_key(&kind);
        let Traits {
            has_snapshots,
            may_disturb_start,
            ..
        } = traits;
        // A delay carries the silence.
        let may_idle = traits.may_idle && has(Kind::Delay);
        let declared = commands
            .iter()
            .enumerate()
            .map(|(index, offer)| match offer.does {
                Some(Purpose::Transfer) => (Activity::Transfer, has(Kind::Command)),
                _ => (Activity::Command(index), has(Kind::Command)),
            });
        let activities = [
            (Activity::FirstStart, may_disturb_start),
            (Activity::Idling, may_idle),
            (Activity::Election, true),
            (Activity::CatchUp, true),
            (Activity::TakingSnapshot, has_snapshots),
            (Activity::SendingSnapshot, has_snapshots),
            (Activity::InstallingSnapshot, has_snapshots),
            (Activity::Joining, has(Kind::Replace)),
            (Activity::Leaving, has(Kind::MemberChange)),
            (Activity::CleanStop, has(Kind::Restart)),
        ];
        // Raft does not survive the loss of synced data on just any node, and changes must not overlap.
        let is_fair = |kind: &Kind| !kind.loses_synced_data() && !kind.heals_by_change();
        let seconds = SECOND_FAULTS.into_iter().filter(|kind| has(*kind));
        Product {
            activities: possible(declared.chain(activities)),
            faults: kinds.iter().flat_map(cards).filter(is_fair).collect(),
            second_faults: seconds.map(Some).chain([None]).collect(),
            follow_ups: possible([
                (FollowUp::Service, true),
                (FollowUp::BareMajority, has(Kind::Partition)),
                (
                    FollowUp::SoleHolder,
                    has(Kind::Partition) && has(Kind::Kill),
                ),
                (FollowUp::Leadership, has(Kind::Partition)),
                (FollowUp::Restart, has(Kind::Kill)),
                (FollowUp::Silence, may_idle),
            ]),
        }
    }

    /// Leaves only the activities that can follow this combination in its run, under the same load.
    pub fn narrow(&mut self, earlier: Combination) {
        self.activities.retain(|activity| {
            *activity != Activity::FirstStart
                && (earlier.is_first() || activity.load() == earlier.load())
        });
    }

    fn values(&self) -> BTreeSet<Value> {
        (self.activities.iter().copied().map(Value::Activity))
            .chain(Moment::VARIANTS.iter().copied().map(Value::Moment))
            .chain(Victim::VARIANTS.iter().copied().map(Value::Role))
            .chain(self.faults.iter().copied().map(Value::Fault))
            .chain(self.second_faults.iter().copied().map(Value::SecondFault))
            .chain(self.follow_ups.iter().copied().map(Value::FollowUp))
            .collect()
    }

    pub(super) fn has(&self, combination: Combination) -> bool {
        self.values().is_superset(&combination.values().into())
    }

    /// Returns how many pairs its combinations contain.
    pub fn pairs(&self) -> usize {
        pairs_of(&Vec::from_iter(self.values())).count()
    }

    /// Draws a combination with many pairs that are not `known`, and adds them.
    pub fn draw(&self, known: &mut Pairs, stream: &mut Stream) -> Option<Combination> {
        let candidates = (0..CANDIDATES).filter_map(|_| self.any(stream));
        let best = candidates.min_by_key(|candidate| {
            pairs_of(&candidate.values())
                .filter(|pair| known.0.contains(pair))
                .count()
        })?;
        known.add(best);
        Some(best)
    }

    fn any(&self, stream: &mut Stream) -> Option<Combination> {
        let combination = Combination {
            activity: *stream.pick(&self.activities)?,
            moment: *stream.pick(Moment::VARIANTS)?,
            role: *stream.pick(Victim::VARIANTS)?,
            fault: *stream.pick(&self.faults)?,
            second_fault: *stream.pick(&self.second_faults)?,
            follow_up: *stream.pick(&self.follow_ups)?,
        };
        let [activity, others @ ..] = combination.values();
        (others.into_iter().all(|other| can_meet(activity, other))).then_some(combination)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::Profile;

    #[test]
    fn drawing_covers_every_pair_long_before_chance_does() {
        let commands = [Offer::new("defrag", None)];
        let traits = Traits {
            has_snapshots: true,
            may_idle: true,
            may_disturb_start: true,
        };
        let product = Product::new(&Kind::of_profile(Profile::Explore), &commands, traits);
        let stream = &mut Stream::new(1, seeds::Purpose::Schedule, 0);
        let (mut drawn, mut by_chance) = (Pairs::default(), Pairs::default());
        for _ in 0..450 {
            assert!(product.has(product.draw(&mut drawn, stream).unwrap()));
            by_chance.add(
                std::iter::repeat_with(|| product.any(stream))
                    .flatten()
                    .next()
                    .unwrap(),
            );
        }
        assert_eq!(drawn.count(), product.pairs());
        assert!(by_chance.count() + 40 < product.pairs());
    }
}
