//! The general search: a depth-first search over the steps of any model.
//!
//! To *place* a call is to linearize it. The search uses these rules of the module `engines`:
//!
//! - R1: an observer is placed as soon as it is legal.
//! - R2: among equal operations, the one that returns first is placed first.
//! - R3, and R1 across configurations: a configuration replaces another if it has used no more open
//!   operations and placed no fewer observers.
//! - R4: open operations that cannot be observed are dropped.
//! - R6: configurations that the rest of the history cannot complete are dropped. This needs the
//!   model's `touches` hint.

mod depth;
mod facts;
mod mask;
mod outlook;
mod problem;
mod race;
mod spare;
mod stale;
mod transitions;
mod used;
mod window;

pub(crate) use depth::{decide, decide_in_order, order, search};
pub(crate) use facts::Facts;
pub(crate) use mask::Mask;
#[cfg(test)]
pub(crate) use problem::drop_surplus;
pub(crate) use problem::{Call, Moment, Problem, Timeline};
pub(crate) use race::{Search, race};
pub(crate) use stale::stale;
pub(crate) use used::{NONE_USED, Used, UsedSets};

use crate::limits::Exhausted;

/// The result of a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// Some order of the operations explains everything observed.
    Linearizable,
    /// No order does. `event` is the return that ends the shortest non-linearizable prefix. With
    /// look-ahead (R6) it is the last moment instead, and a shorter such prefix may exist.
    NotLinearizable { event: usize },
    /// A limit was reached. The prefix before `event` is linearizable.
    Undecided { limit: Exhausted, event: usize },
}

/// Whether a search uses look-ahead (R6).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookAhead {
    On,
    Off,
}

#[cfg(test)]
mod tests;
