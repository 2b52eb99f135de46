//! What aims faults at an activity of the system: the choices, and those of them that a run allows.

use std::collections::BTreeMap;
use std::fmt;

use seeds::Stream;
use serde::{Deserialize, Serialize};
use strum::{Display, VariantArray};

use super::script::Script;
use super::{COSTLY_LAG_WRITES, Load, Offer, State};
use crate::kinds::Kind;
use crate::kinds::common::cards;
use crate::target::Purpose;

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
    pub(crate) enum Activity {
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
    pub(crate) enum Moment {
        /// The fault is in force when the activity begins.
        Before,
        /// It comes while a slow disk, link or thread holds the activity open.
        During,
        /// It comes as the activity ends.
        After,
    }

    /// The nodes that the first fault hits.
    #[derive(VariantArray)]
    pub(crate) enum Victim {
        /// The node whose activity it is.
        Actor,
        /// The leader, or a follower if the leader is the actor.
        Partner,
        Bystander,
        All,
    }

    /// How the damage is brought to light.
    pub(crate) enum FollowUp {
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
    pub(crate) activity: Activity,
    pub(crate) moment: Moment,
    pub(crate) role: Victim,
    pub(crate) fault: Kind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) second_fault: Option<Kind>,
    pub(crate) follow_up: FollowUp,
}

impl Activity {
    pub(crate) fn load(self) -> Load {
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
    pub(crate) fn load(self) -> Load {
        self.activity.load()
    }

    /// The state that shows its activity, if there is one.
    pub(crate) fn aim(self) -> State {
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
pub(crate) struct Product {
    pub(crate) activities: Vec<Activity>,
    /// Repeated by weight.
    pub(crate) faults: Vec<Kind>,
    pub(crate) second_faults: Vec<Option<Kind>>,
    pub(crate) follow_ups: Vec<FollowUp>,
}

fn possible<T>(all: impl IntoIterator<Item = (T, bool)>) -> Vec<T> {
    let all = all.into_iter();
    all.filter_map(|(value, is_possible)| is_possible.then_some(value))
        .collect()
}

impl Product {
    /// Collects them from the kinds of faults and from what the definition declares.
    fn new(kinds: &BTreeMap<Kind, u32>, commands: &[Offer], traits: Traits) -> Self {
        let has = |kind| kinds.contains_key(&kind);
        // A delay carries the silence.
        let may_idle = traits.may_idle && has(Kind::Delay);
        let declared = (commands.iter().enumerate()).map(|(index, offer)| match offer.does {
            Some(Purpose::Transfer) => (Activity::Transfer, has(Kind::Command)),
            _ => (Activity::Command(index), has(Kind::Command)),
        });
        let activities = [
            (Activity::FirstStart, traits.may_disturb_start),
            (Activity::Idling, may_idle),
            (Activity::Election, true),
            (Activity::CatchUp, true),
            (Activity::TakingSnapshot, traits.has_snapshots),
            (Activity::SendingSnapshot, traits.has_snapshots),
            (Activity::InstallingSnapshot, traits.has_snapshots),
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

    /// Draws a combination, unless no fault suits the drawn activity.
    pub(crate) fn any(&self, stream: &mut Stream) -> Option<Combination> {
        let (activity, mut faults) = (*stream.pick(&self.activities)?, self.faults.clone());
        faults.retain(|kind| activity != Activity::FirstStart || kind.suits_first_start());
        Some(Combination {
            activity,
            moment: *stream.pick(Moment::VARIANTS)?,
            role: *stream.pick(Victim::VARIANTS)?,
            fault: *stream.pick(&faults)?,
            second_fault: *stream.pick(&self.second_faults)?,
            follow_up: *stream.pick(&self.follow_ups)?,
        })
    }
}

impl Script<'_> {
    /// Returns what the next combination can consist of.
    pub(super) fn product(&self) -> Product {
        let mut product = Product::new(self.kinds, self.staging.commands, self.staging.traits);
        let can_lag = match self.staging.load {
            None | Some(Load::Snapshots) => true,
            Some(Load::Writes) => self.lag_writes().is_some_and(|lag| lag < COSTLY_LAG_WRITES),
            Some(_) => false,
        };
        product.activities.retain(|activity| match activity {
            Activity::FirstStart => self.faults.is_empty(),
            _ => can_lag || activity.load() != Load::Snapshots,
        });
        if self.minority() == 0 || !self.has(Kind::Partition) {
            product.activities.clear();
            (product.follow_ups)
                .retain(|follow_up| matches!(follow_up, FollowUp::Service | FollowUp::Restart));
        }
        product
    }
}
