//! What checks return. Facts are fields, and no sentence is read again once it is made.

mod counterexample;
mod cycle;
mod findings;
mod guarantees;
mod json;
mod lanes;
mod pattern;
mod verdict;

pub use self::{
    cycle::{Cycle, EdgeKind, Step},
    findings::{Anomaly, Findings, Isolation, Latency, Witness},
    guarantees::{Finding, Guarantee, Guarantees, StaleRead, Staleness, Standing},
    verdict::{Concern, Report},
};
pub use counterexample::{CoreOperation, Counterexample};
pub use lanes::lanes;
pub use pattern::Pattern;
pub use verdict::{Check, Verdict};

#[cfg(test)]
pub(crate) mod tests;
