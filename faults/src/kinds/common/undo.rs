//! What the ledger records before a fault is injected.

use serde::{Deserialize, Serialize};

use crate::kinds::Kind;
use crate::target::{Link, Name};

/// The action that undoes a fault. It is plain data, so it can be recorded before injection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Undo {
    /// Start these nodes.
    Start(Vec<Name>),
    /// Resume these nodes.
    Resume(Vec<Name>),
    /// Join these links again.
    Rejoin(Vec<Link>),
    /// Restore the true time on these nodes.
    TrueTime(Vec<Name>),
    /// Restore normal packet delivery on these links.
    Clear(Vec<Link>),
    /// Do nothing, because the fault was a one-off action.
    Nothing,
    /// Remove the disk rule from these nodes, and restart those that exited.
    Mend(Vec<Name>),
    /// Make these nodes voters again.
    Readmit(Vec<Name>),
    /// Remove this kind of limit from these nodes, and restart those that exited.
    Lift(Kind, Vec<Name>),
    /// Give every node the version that the cluster is being upgraded to.
    FinishUpgrade,
    /// Return these nodes to their upgraded version.
    UpgradeAgain(Vec<Name>),
    /// Finish the replacement of these nodes: remove, empty, add and start them.
    Replace(Vec<Name>),
    /// Let these nodes resolve names again, and restart those that exited.
    Resolve(Vec<Name>),
    /// Disarm the failpoint on these nodes, and restart those that crashed.
    Disarm(Vec<Name>),
}
