//! The properties that each kind of fault states, and what follows from them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use crate::kinds::Kind;
use crate::names::by_name;
use crate::target::{NetworkAbility, Target, Treatment, Unavailable};

/// All that the schedule, the judge and the reports know about a kind. Nothing has a default.
pub(crate) struct About {
    pub family: Family,
    pub needs: Needs,
    pub processes: Processes,
    pub data: Data,
    pub in_walks: InWalks,
    /// The profiles that draw it, and how often compared with their other kinds.
    pub weights: &'static [(Profile, u32)],
}

/// Whether walks draw a kind, and how often compared with the others of its track. Its `draw` says with which parameters.
pub(crate) enum InWalks {
    Weight(u32),
    /// Says why a correct system need not survive it. A walk has it only if it is asked for.
    LeftOut(&'static str),
}

/// What a fault acts on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Family {
    /// The processes of nodes.
    Process,
    /// The links between nodes and clients.
    Network,
    /// The time that nodes see.
    Clock,
    /// The processor time, memory or descriptors of nodes.
    Resource,
    /// The files of nodes.
    Disk,
    /// The system's members, versions and commands.
    Administration,
}

/// What a fault needs of the [`Target`].
pub(crate) enum Needs {
    /// Only what every target can do to processes.
    Nothing,
    Cuts,
    /// Cuts that begin after a number of packets.
    CountedCuts,
    /// A treatment like this one, which also makes sense for whole messages.
    Messages(fn() -> Treatment),
    /// A treatment like this one, which only makes sense for real packets.
    Packets(fn() -> Treatment),
    Resets,
    Clocks,
    Boots,
    Limits,
    Disks,
    /// Changes of members, after which a node returns with its data.
    Membership,
    /// Changes of members, and a way for an empty node to join.
    Replacements,
    Commands,
    Failpoints,
    Versions,
    Names,
    /// Names, and nodes that do not depend on their addresses.
    Addresses,
    Threads,
}

/// What becomes of the processes of a fault's targets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Processes {
    /// They keep running, and an exit is the system's failure.
    Untouched,
    /// They keep running, but a correct node may give up because of this error.
    MayExit(FaultError),
    /// They are stopped until healing.
    Paused,
    /// They are ended without warning, and stay down until healing.
    Killed,
    /// They are asked to exit, so a leader can hand over first. They stay down until healing.
    ShutDown,
    /// They are ended at some moment, but run for a part of the fault.
    Interrupted,
}

/// An error that a fault makes a node meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultError {
    /// EIO.
    Io,
    /// ENOSPC.
    NoSpace,
    /// A failed allocation, or the kernel's kill for lack of memory.
    NoMemory,
    /// EMFILE.
    NoDescriptors,
    /// A failed lookup of a name.
    NoName,
    /// A peer that does not answer.
    Unreachable,
    /// A file that is corrupt, short or missing.
    Damage,
}

/// What a fault does to the files of its targets, beyond what a kill does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Data {
    /// What was written stays, unless the node was told of an error.
    Kept,
    /// The power fails, and what was not synced is lost.
    UnsyncedLost,
    /// The power fails, and a part of a write survives.
    Torn,
    /// A later power failure loses what was synced.
    SyncedAtRisk,
    /// All is deleted once the node is no member, and it joins as a new one.
    Emptied,
    /// What was synced changes, and healing does not restore it.
    Corrupted,
}

impl Kind {
    /// Checks that the cluster supports this kind of fault.
    ///
    /// # Errors
    /// Returns the missing requirement and a remedy.
    pub fn available(self, target: &dyn Target) -> Result<(), Unavailable> {
        match self.about().needs {
            Needs::Nothing => Ok(()),
            Needs::Cuts => target.network()?.can(NetworkAbility::Cut),
            Needs::Messages(like) | Needs::Packets(like) => target.network()?.can_treat(like()),
            Needs::CountedCuts => target.network()?.counted_cuts().map(drop),
            Needs::Resets => target.network()?.can(NetworkAbility::ResetConnections),
            Needs::Clocks => target.clocks().map(drop),
            Needs::Boots => target.boots().map(drop),
            Needs::Limits => target.limits().map(drop),
            Needs::Disks => target.disks().map(drop),
            Needs::Membership => (target.membership()?.can_readmit())
                .or_else(|why| target.replacements().map(drop).map_err(|_| why)),
            Needs::Replacements => target.membership().and(target.replacements()).map(drop),
            Needs::Commands => target.commands().map(drop),
            Needs::Failpoints => target.failpoints().map(drop),
            Needs::Versions => target.versions().map(drop),
            Needs::Names => target.names().map(drop),
            Needs::Threads => target.threads().map(drop),
            Needs::Addresses => target.names()?.can_move(),
        }
    }

    /// Returns the kinds that a profile draws, with their weights.
    pub fn of_profile(profile: Profile) -> BTreeMap<Kind, u32> {
        let weight = |kind: &Kind| {
            let (_, weight) = kind.about().weights.iter().find(|it| it.0 == profile)?;
            Some((*kind, *weight))
        };
        Kind::ALL.iter().filter_map(weight).collect()
    }

    /// Returns why walks do not draw it by themselves, if they do not.
    pub fn why_left_out(self) -> Option<&'static str> {
        match self.about().in_walks {
            InWalks::LeftOut(why) => Some(why),
            _ => None,
        }
    }

    /// Returns how often walks draw it, compared with other kinds.
    pub fn weight_in_walks(self) -> u32 {
        match self.about().in_walks {
            InWalks::Weight(weight) => weight,
            InWalks::LeftOut(_) => 1,
        }
    }

    /// Returns what the fault acts on.
    pub fn family(self) -> Family {
        self.about().family
    }

    /// Returns what becomes of the processes of its targets.
    pub fn processes(self) -> Processes {
        self.about().processes
    }

    /// Returns whether the fault ends the processes of its targets when it takes effect.
    pub fn ends_nodes(self) -> bool {
        use Processes::{Interrupted, Killed, ShutDown};
        matches!(self.processes(), Killed | ShutDown | Interrupted)
    }

    /// Returns whether the fault is meant to hit nodes while they start.
    pub(crate) fn aims_at_start(self) -> bool {
        matches!(self, Kind::CrashLoop | Kind::KillAtStart | Kind::SlowStart)
    }

    /// Returns whether its healing changes the members or restarts running nodes, which takes long.
    pub(crate) fn heals_by_change(self) -> bool {
        self.needs_membership() || self.needs_versions() || self == Kind::RestoreData
    }

    /// Returns whether a correct node may exit under this fault. A node should exit if it cannot
    /// write or its data is corrupt. It may have to if it runs out of memory or descriptors.
    pub fn may_end_nodes(self) -> bool {
        self.error().is_some()
    }

    /// Returns the error that may make a correct node exit under this fault.
    pub fn error(self) -> Option<FaultError> {
        match self.processes() {
            Processes::MayExit(error) => Some(error),
            _ => self.damage_lasts().then_some(FaultError::Damage),
        }
    }

    /// Returns whether a correct node may instead keep running, and refuse to serve until it is restarted.
    pub fn may_need_restart(self) -> bool {
        matches!(self, Kind::IoError | Kind::DiskFull | Kind::FdLimit)
    }

    /// Returns whether a correct node may exit under this fault, or is made to at a failpoint.
    pub fn may_excuse_exits(self) -> bool {
        self.may_end_nodes() || self.needs_failpoints()
    }

    /// Returns whether its targets fall silent without warning, and stay so until healing.
    pub fn silences_nodes(self) -> bool {
        matches!(self.processes(), Processes::Killed | Processes::Paused)
    }

    /// Returns whether the fault can cut the power of its targets.
    pub fn cuts_power(self) -> bool {
        matches!(self.about().data, Data::UnsyncedLost | Data::Torn)
    }

    /// Returns whether the fault leaves files in a state that the node never wrote.
    pub fn damages_files(self) -> bool {
        matches!(self.about().data, Data::Torn | Data::Corrupted)
    }

    /// Returns whether its damage stays after healing. A correct node may then refuse to start.
    pub fn damage_lasts(self) -> bool {
        self.about().data == Data::Corrupted
    }

    /// Returns whether even a correct node can lose what it has synced.
    pub fn loses_synced_data(self) -> bool {
        matches!(self.about().data, Data::SyncedAtRisk | Data::Corrupted)
    }

    /// Returns whether its targets start anew when it is healed, without their log, term and vote.
    pub fn empties_nodes(self) -> bool {
        self.about().data == Data::Emptied
    }

    /// Returns whether this is a fault of disks that a correct system must tolerate.
    pub fn is_sound_on_disks(self) -> bool {
        self.needs_disk() && !self.loses_synced_data()
    }

    /// Returns whether the fault needs a fault-injecting file system on each node's data directory.
    pub fn needs_disk(self) -> bool {
        matches!(self.about().needs, Needs::Disks)
    }

    /// Returns whether the fault is a failpoint, a breakpoint or a rule on disks, which fire when a node meets them.
    pub(crate) fn fires(self) -> bool {
        self.needs_failpoints()
            || self.needs_threads()
            || self.needs_disk() && !self.silences_nodes() && !self.damage_lasts()
    }

    /// Returns whether the fault needs failpoints in the system's code. A node that crashes at one
    /// exits by itself.
    pub fn needs_failpoints(self) -> bool {
        matches!(self.about().needs, Needs::Failpoints)
    }

    /// Returns whether the fault holds single threads.
    pub fn needs_threads(self) -> bool {
        matches!(self.about().needs, Needs::Threads)
    }

    /// Returns whether the fault needs several versions of the nodes' program.
    pub fn needs_versions(self) -> bool {
        matches!(self.about().needs, Needs::Versions)
    }

    /// Returns whether the fault changes the members through the system's own interface.
    pub fn needs_membership(self) -> bool {
        matches!(self.about().needs, Needs::Membership | Needs::Replacements)
    }

    /// Returns whether the fault needs commands in the system's definition.
    pub fn needs_commands(self) -> bool {
        matches!(self.about().needs, Needs::Commands)
    }

    /// Returns whether this is a network fault for which a relay of TCP connections is enough.
    pub fn needs_only_connections(self) -> bool {
        matches!(self.about().needs, Needs::Cuts | Needs::Resets)
            || matches!(self, Kind::Delay | Kind::RefuseConnections)
    }

    /// Returns whether processes that exchange messages are enough, as in a Maelstrom run.
    pub fn needs_only_messages(self) -> bool {
        let needs = &self.about().needs;
        matches!(needs, Needs::Nothing | Needs::Cuts | Needs::Messages(_))
    }
}

/// A preset for random schedules.
///
/// Each kind states its own weight in each profile.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Profile {
    /// Now and then a node is killed or paused or cut off, never two faults at once.
    Gentle,
    /// Kills, pauses and partitions, which every consensus system must tolerate.
    #[default]
    Default,
    /// Frequent, overlapping faults of the kinds that a correct system must tolerate and that
    /// need no special file system.
    Hostile,
    /// Power failures, torn writes, full and failing disks, while leaders change.
    Disk,
    /// All kinds of clock faults, combined with leader changes.
    Clock,
    /// Scenarios with faults of every family, as far as the system and the machine allow them.
    Explore,
}
by_name!(Profile, "profile");

#[cfg(test)]
mod tests {
    use super::*;

    fn all_that(property: fn(Kind) -> bool) -> String {
        let kinds = Kind::ALL.iter().filter(|kind| property(**kind));
        Vec::from_iter(kinds.map(|kind| kind.name())).join(" ")
    }

    /// A fault that is wrongly among these hides a failure, or invents one.
    #[test]
    fn only_these_faults_change_a_verdict() {
        assert_eq!(
            all_that(Kind::may_end_nodes),
            "memory-limit fd-limit bit-flip io-error disk-full truncate-file delete-file restore-data dns-failure"
        );
        assert_eq!(
            all_that(Kind::damage_lasts),
            "bit-flip truncate-file delete-file restore-data"
        );
        assert_eq!(
            all_that(Kind::loses_synced_data),
            "bit-flip lying-fsync truncate-file delete-file restore-data"
        );
        assert_eq!(all_that(Kind::empties_nodes), "replace");
        assert_eq!(
            all_that(Kind::silences_nodes),
            "kill pause reboot power-loss truncate-file delete-file new-address"
        );
    }
}
