//! The clients that a system's definition names.

use std::sync::Arc;

use basics::Result;
use workloads::KeyRing;
use workloads::Workload;
use workloads::clients::Node;
use workloads::clients::program::Probers;
use workloads::clients::protocol::Setting;

use super::System;
use crate::notes::setup::Consistency;
use crate::plan::format::Plan;
use crate::run::clients::load::{self, Load};
use crate::store::RunFolder;

pub(super) fn setting(plan: &Plan, folder: &RunFolder, nodes: Arc<[Node]>) -> Setting {
    let (workload, logs) = (&plan.workload, folder.path().join("clients"));
    Setting::new(plan.seed, nodes, &workload.name, workload.timeout_ms, logs)
}

/// Returns what puts probes about these nodes to the client program.
pub(super) fn probers(shared: &Setting, nodes: Arc<[Node]>) -> Arc<Probers> {
    let mut setting = shared.clone();
    setting.nodes = nodes;
    Arc::new(Probers::new(setting))
}

impl System {
    /// Returns the plan's workload with this system's clients.
    pub fn load(&self, plan: &Plan, folder: &RunFolder) -> Result<Load> {
        let workload = workloads::kinds::named(&plan.workload.name)?;
        let mut setting = setting(plan, folder, self.client_nodes());
        // A program that is broken as a probe says nothing about the system either.
        let complaints = self.probers.complaints();
        setting.complaints = complaints.clone();
        setting.connector = self.connector().map_err(|why| self.problem(why))?;
        setting.login = self.login().map_err(|why| self.problem(why))?;
        let factory = self
            .client()?
            .clients(setting)
            .map_err(|error| self.problem(error))?;
        let options = load::options(plan, workload.defaults())?;
        // Placeholders stay, since the history records the script.
        let client = self.plan.client()?;
        let lacking = client
            .support(workload)
            .map_or_else(Vec::new, |it| it.lacking);
        let consistency = match &plan.check.consistency[..] {
            [] => Consistency {
                models: client.promise().iter().map(ToString::to_string).collect(),
                promised_while: client.promised_while().map(String::from),
            },
            typed => Consistency {
                models: typed.to_vec(),
                promised_while: None,
            },
        };
        Ok(Load {
            workload,
            keys: Arc::new(KeyRing::new(options.keys, options.ops_per_key)),
            options,
            transactions: plan.workload.transactions.clone(),
            factory,
            lacking,
            complaints,
            script: client.script(&plan.workload.name),
            consistency,
        })
    }
}
