//! Profiles: presets for the kinds, frequency and overlap of faults.

use std::collections::BTreeMap;

use crate::names::named;
use crate::{Kind, Rhythm};

named! {
    /// A preset for random schedules.
    Profile, "profile" {
        /// Now and then a node is killed or paused or cut off, never two faults at once.
        Gentle = "gentle",
        /// Kills, pauses and partitions, which every consensus system must tolerate.
        Default = "default",
        /// Frequent, overlapping faults of the kinds that a correct system must tolerate and that
        /// need no special file system.
        Hostile = "hostile",
        /// Power failures, torn writes, full and failing disks, while leaders change.
        Disk = "disk",
        /// All kinds of clock faults, combined with leader changes.
        Clock = "clock",
        /// Scenarios with faults of every family, as far as the system and the machine allow them.
        Explore = "explore",
    }
}

impl Default for Profile {
    /// The faults that every consensus system must tolerate.
    fn default() -> Self {
        Profile::Default
    }
}

/// The kinds that the hostile profile adds to kills, pauses and partitions.
const HOSTILE: [Kind; 17] = [
    Kind::Restart,
    Kind::Reboot,
    Kind::CrashLoop,
    Kind::KillAtStart,
    Kind::CpuQuota,
    Kind::SlowStart,
    Kind::FdLimit,
    Kind::Delay,
    Kind::Loss,
    Kind::Duplicate,
    Kind::Reorder,
    Kind::Corrupt,
    Kind::RateLimit,
    Kind::RefuseConnections,
    Kind::ResetConnections,
    Kind::ClockJump,
    Kind::ClockDrift,
];

/// The faults that scenarios use, plus some that a correct system always tolerates.
const EXPLORED: [(Kind, u32); 21] = [
    (Kind::Kill, 3),
    (Kind::Pause, 1),
    (Kind::Partition, 3),
    (Kind::Restart, 1),
    (Kind::CrashLoop, 1),
    (Kind::KillAtStart, 1),
    (Kind::Delay, 4),
    (Kind::Loss, 1),
    (Kind::Duplicate, 2),
    (Kind::Reorder, 1),
    (Kind::RateLimit, 1),
    (Kind::ResetConnections, 1),
    (Kind::ClockJump, 2),
    (Kind::ClockDrift, 1),
    (Kind::ClockFreeze, 1),
    (Kind::PowerLoss, 1),
    (Kind::TornWrite, 1),
    (Kind::IoError, 1),
    (Kind::SlowFsync, 1),
    (Kind::MemberChange, 1),
    (Kind::Command, 1),
];

impl Profile {
    /// Returns the profile's fault kinds and their weights.
    pub fn kinds(self) -> BTreeMap<Kind, u32> {
        // Partitions get double weight because they have the most variants.
        let basic = [(Kind::Kill, 1), (Kind::Pause, 1), (Kind::Partition, 2)];
        match self {
            Profile::Gentle | Profile::Default => BTreeMap::from(basic),
            Profile::Hostile => {
                let mut kinds = BTreeMap::from(basic);
                kinds.extend(HOSTILE.map(|kind| (kind, 1)));
                kinds
            }
            Profile::Explore => BTreeMap::from(EXPLORED),
            Profile::Disk => {
                let mut kinds = BTreeMap::from([(Kind::Kill, 1), (Kind::Partition, 1)]);
                kinds.extend(Kind::OF_SOUND_DISKS.map(|kind| (kind, 1)));
                // Crash points have the most variants, and power failures reveal the most.
                kinds.extend([(Kind::CrashPoint, 2), (Kind::PowerLoss, 3)]);
                kinds
            }
            Profile::Clock => BTreeMap::from([
                (Kind::ClockJump, 2),
                (Kind::ClockDrift, 1),
                (Kind::ClockFreeze, 1),
                (Kind::ClockStrobe, 1),
                (Kind::Reboot, 1),
                (Kind::Pause, 1),
                (Kind::Partition, 2),
            ]),
        }
    }

    /// Returns the timing of the profile's faults.
    pub fn rhythm(self) -> Rhythm {
        match self {
            Profile::Gentle => Rhythm {
                mean_interval_ms: 5_000,
                mean_duration_ms: 1_200,
                overlap_max: 1,
                ..Rhythm::default()
            },
            Profile::Default | Profile::Disk | Profile::Explore => Rhythm::default(),
            Profile::Clock => Rhythm {
                mean_interval_ms: 1_000,
                mean_duration_ms: 2_000,
                overlap_max: 3,
                ..Rhythm::default()
            },
            Profile::Hostile => Rhythm {
                mean_interval_ms: 700,
                mean_duration_ms: 1_500,
                overlap_max: 4,
                quiet_start_ms: 1_000,
                ..Rhythm::default()
            },
        }
    }
}
