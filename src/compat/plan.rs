//! Released names of plans.

pub mod criteria {
    pub use crate::plan::criteria::Criteria;
}

pub mod programs {
    pub use crate::plan::programs::{Found, Missing, find, find_version, first_of, on_hosts};
}
