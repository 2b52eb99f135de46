//! Every released name that is not the front door. This module only converts and delegates.

#![allow(missing_docs, reason = "the engine's items have them")]
#![allow(deprecated, reason = "deprecated names stay too")]

pub(crate) mod args;
pub(crate) mod cli;
pub(crate) mod judge;
mod outcome;
pub(crate) mod plan;
pub mod reports;
mod run;
mod search;

pub use judge::{certificates, coverage, diagnosis, online, violations};
pub use outcome::{Outcome, run};
pub use plan::{criteria, programs};
pub use run::{controller, roles, versions};
pub use search::{campaign, known, rate, signature, zoo};
