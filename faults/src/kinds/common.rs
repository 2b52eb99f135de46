//! What the kinds of faults are made of. The public modules each serve one family.

mod about;
mod draws;
mod effect;
mod fault;
mod holds;
mod undo;

pub(crate) mod clocks;
pub(crate) mod damage;
pub(crate) mod disks;
pub(crate) mod limits;
pub(crate) mod members;
pub(crate) mod packets;
pub(crate) mod processes;
mod programs;
pub(crate) mod replacement;
pub(crate) mod versions;

pub use about::Profile;
pub(crate) use about::{About, Data, InWalks, Needs};
pub use about::{Family, FaultError, Processes};
pub(crate) use draws::{Draws, cards};
pub(crate) use effect::{Effect, leaf_values};
pub(crate) use fault::{FaultKind, Site};
pub(crate) use holds::{Holders, Holds};
pub(crate) use undo::Undo;
