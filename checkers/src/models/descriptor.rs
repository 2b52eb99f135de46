//! What the rest of Whitewater needs to know about a built-in model.

use histories::Value;

use super::initial::InitialError;
use crate::model::NilReads;
use crate::model::erased::Erased;

/// The advice for a model whose histories get no easier in any other way.
pub(crate) const FEWER_CLIENTS: &str = "fewer clients at once and fewer unknown outcomes";

/// The properties of a built-in model. None has a default.
pub(crate) struct Descriptor {
    /// The name on the command line.
    pub name: &'static str,
    /// Builds the model from its initial value.
    pub build: fn(Option<&Value>, NilReads) -> Result<Erased, InitialError>,
    pub object: Object,
    /// Whether the operations of different keys can be checked apart.
    pub is_by_key: bool,
    /// Whether a report may count the model's parts as keys.
    pub are_parts_keys: bool,
    /// The operations that never change the state. All others count as updates.
    pub reads: &'static [&'static str],
    /// Completes "record a history with …", the advice after an undecided check.
    pub easier: &'static str,
}

/// What the operations of a model or an analysis act on. It tells how to read the histories of
/// other tools.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Object {
    /// A value that is read and replaced.
    Register,
    /// Elements whose order a read shows.
    List,
    /// Elements without an order.
    Set,
    /// Elements that are enqueued and dequeued.
    Queue,
    /// A sum.
    Counter,
    /// Accounts with balances.
    Bank,
    /// A lock.
    Lock,
    /// A request that comes back.
    Echo,
    /// Something that other tools have no convention for.
    Other,
}
