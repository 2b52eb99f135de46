//! Searches that repeat runs: campaigns, their merges, the zoo, shrinking and bisecting.

pub(crate) mod bisect;
pub(crate) mod campaign;
pub(crate) mod junit;
pub(crate) mod known;
pub(crate) mod load;
pub(crate) mod merge;
pub(crate) mod rate;
pub(crate) mod shrink;
pub(crate) mod signature;
pub(crate) mod trials;
pub(crate) mod zoo;
