//! What the clients of a run do, and how they reach the nodes.

use std::sync::Arc;

use basics::{Error, Result};
use workloads::clients::padded::Padding;
use workloads::clients::sql::Script;
use workloads::clients::{Complaints, Factory};
use workloads::{KeyRing, Options, TransactionOptions, Workload};

use crate::notes::setup::Consistency;
use crate::plan::format::Plan;

/// A workload with its settings and its clients.
pub(crate) struct Load {
    pub workload: &'static dyn Workload,
    pub options: Options,
    /// How transactions are generated, if the workload has any.
    pub transactions: TransactionOptions,
    pub keys: Arc<KeyRing>,
    pub factory: Box<dyn Factory>,
    /// The optional operations that the clients do not support. They are skipped.
    pub lacking: Vec<&'static str>,
    /// Errors in the clients themselves.
    pub complaints: Complaints,
    /// Which values are large, if any.
    pub padding: Option<Padding>,
    /// The clients' statements, if they speak SQL.
    pub script: Option<Script>,
    /// What transactions must satisfy, if the workload has any.
    pub consistency: Consistency,
}

/// Returns the plan's workload options, with `defaults` for those that it leaves out.
pub(crate) fn options(plan: &Plan, defaults: Options) -> Result<Options> {
    let plan = &plan.workload;
    let or = |typed, default| if typed == 0 { default } else { typed };
    Ok(Options {
        keys: or(plan.keys, defaults.keys),
        ops_per_key: or(plan.ops_per_key, defaults.ops_per_key),
        values: plan.values.parse().map_err(Error::usage)?,
    })
}
