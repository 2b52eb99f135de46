//! What a run records in its history besides operations and faults.

pub(crate) mod roles;
pub(crate) mod stall;
pub(crate) mod versions;
