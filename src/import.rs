//! Reads the histories of other tools, and works out how to judge them.

pub(crate) mod arguments;
pub(crate) mod balances;
pub(crate) mod choice;
pub(crate) mod dialects;
pub(crate) mod inference;
pub(crate) mod input;
pub(crate) mod jepsen;
pub(crate) mod misreadings;
