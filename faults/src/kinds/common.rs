//! What the kinds of faults are made of. The public modules each serve one family.

mod about;
mod draws;
mod effect;
mod fault;
mod holds;
mod profile;
mod undo;

pub mod clocks;
pub mod damage;
pub mod disks;
pub mod limits;
pub mod members;
pub mod packets;
pub mod processes;
mod programs;
pub(crate) mod replacement;
pub mod versions;

pub(crate) use about::{About, Data, InWalks, Needs};
pub use about::{Family, FaultError, Processes};
pub(crate) use draws::{Draws, cards};
pub(crate) use effect::{Effect, leaf_values};
pub(crate) use fault::{FaultKind, Site};
pub(crate) use holds::{Holders, Holds};
pub use profile::Profile;
pub use undo::Undo;
