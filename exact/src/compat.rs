//! Released names that the engine does not use.

pub mod temporary;
