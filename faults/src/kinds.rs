//! The kinds of faults. `docs/faults.md` describes each.

pub(crate) mod common;

mod bit_flip;
mod clock_drift;
mod clock_freeze;
mod clock_jump;
mod clock_strobe;
mod command;
mod corrupt;
mod cpu_quota;
mod crash_loop;
mod crash_point;
mod cut_after;
mod delay;
mod delete_file;
mod disk_full;
mod dns_failure;
mod duplicate;
pub(crate) mod failpoint;
mod fd_limit;
mod io_error;
mod kill;
mod kill_at_start;
mod loss;
mod lying_fsync;
pub(crate) mod member_change;
mod memory_limit;
mod new_address;
mod partition;
mod pause;
mod pause_thread;
mod power_loss;
mod rate_limit;
mod reboot;
mod refuse_connections;
mod reorder;
mod replace;
mod reset_connections;
mod restart;
mod restore_data;
mod rollback;
mod slow_fsync;
mod slow_start;
mod torn_write;
mod truncate_file;
mod upgrade;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

pub(crate) use common::Undo;
pub use common::{Family, FaultError, Processes, Profile};
pub use crash_point::{CrashKind, Moment, Point};
pub use failpoint::FailpointAction;

use crate::aim::Aim;
use crate::names::by_name;
use crate::target::CLIENTS;
use common::{About, Draws, FaultKind};

/// Registers the kinds. Each module has the constant `ABOUT`, and a struct of parameters that is a
/// [`FaultKind`]. The struct's name in kebab case names the kind in plans, options and histories.
macro_rules! kinds {
    ($($module:ident::$kind:ident,)+) => {
        $(pub use $module::$kind;)+

        /// The kinds of faults.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #[derive(VariantArray, IntoStaticStr)]
        #[strum(serialize_all = "kebab-case")]
        #[non_exhaustive]
        #[allow(missing_docs, reason = "each kind's file has them")]
        pub enum Kind { $($kind),+ }
        by_name!(Kind, "fault");

        /// A fault and its parameters, before its targets are resolved. In a plan, `fault` names
        /// the kind and the parameters are sibling fields. Omitted parameters take their defaults.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(tag = "fault", rename_all = "kebab-case")]
        #[non_exhaustive]
        #[allow(missing_docs, reason = "each has the documentation of its type")]
        pub enum Action { $($kind($kind)),+ }

        impl Action {
            /// Returns the kind of fault.
            pub fn kind(&self) -> Kind {
                match self { $(Action::$kind(_) => Kind::$kind),+ }
            }

            /// Returns the fault's implementation.
            pub(crate) fn fault(&self) -> &dyn FaultKind {
                match self { $(Action::$kind(fault) => fault),+ }
            }
        }

        impl Kind {
            pub(crate) fn about(self) -> &'static About {
                match self { $(Kind::$kind => &$module::ABOUT),+ }
            }

            /// Draws a random fault of this kind. Returns `None` if there are too few nodes.
            pub(crate) fn draw(self, draws: &mut Draws<'_>) -> Option<Action> {
                match self { $(Kind::$kind => $kind::draw(draws).map(Action::$kind)),+ }
            }
        }
    };
}

// A seed's schedule depends on this order, so a new kind comes last.
kinds! {
    kill::Kill,
    pause::Pause,
    partition::Partition,
    delay::Delay,
    loss::Loss,
    duplicate::Duplicate,
    reorder::Reorder,
    corrupt::Corrupt,
    rate_limit::RateLimit,
    refuse_connections::RefuseConnections,
    reset_connections::ResetConnections,
    clock_jump::ClockJump,
    clock_drift::ClockDrift,
    clock_freeze::ClockFreeze,
    clock_strobe::ClockStrobe,
    restart::Restart,
    crash_loop::CrashLoop,
    kill_at_start::KillAtStart,
    reboot::Reboot,
    cpu_quota::CpuQuota,
    slow_start::SlowStart,
    memory_limit::MemoryLimit,
    fd_limit::FdLimit,
    power_loss::PowerLoss,
    crash_point::CrashPoint,
    torn_write::TornWrite,
    bit_flip::BitFlip,
    io_error::IoError,
    disk_full::DiskFull,
    slow_fsync::SlowFsync,
    lying_fsync::LyingFsync,
    member_change::MemberChange,
    command::Command,
    upgrade::Upgrade,
    rollback::Rollback,
    truncate_file::TruncateFile,
    delete_file::DeleteFile,
    restore_data::RestoreData,
    replace::Replace,
    dns_failure::DnsFailure,
    new_address::NewAddress,
    failpoint::Failpoint,
    pause_thread::PauseThread,
    cut_after::CutAfter,
}

impl Action {
    /// Returns whether it acts on links or connections of the clients.
    pub fn reaches_clients(&self) -> bool {
        match (self, self.fault().aim()) {
            (Action::ResetConnections(reset), _) => reset.peers.has_clients(),
            (_, Aim::Cut(cut)) => cut.peers.has_clients(),
            (_, Aim::Packets(scope)) => {
                let mut ends = scope.links.iter().flat_map(|(from, to)| [from, to]);
                scope.peers.has_clients() || ends.any(|end| **end == *CLIENTS)
            }
            (_, Aim::Nodes(_)) => false,
        }
    }
}
