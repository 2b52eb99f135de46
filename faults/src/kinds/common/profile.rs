//! Profiles: presets for the kinds, frequency and overlap of faults.
//!
//! Each kind states its own weight in each profile.

use strum::{IntoStaticStr, VariantArray};

use crate::names::by_name;

/// A preset for random schedules.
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
