//! The clients that a system's definition names.

use std::fs;
use std::sync::Arc;

use basics::{Context, Error, Result};
use workloads::KeyRing;
use workloads::clients::{ClientOptions, Complaints, Factory, Setting, over_kv};

use super::System;
use crate::notes::setup::Consistency;
use crate::plan::Plan;
use crate::run::clients::load::{self, Load};
use crate::store::RunFolder;

impl System {
    /// Returns the plan's workload with this system's clients.
    pub fn load(&self, plan: &Plan, folder: &RunFolder) -> Result<Load> {
        let workload = workloads::by_name(&plan.workload.name).map_err(Error::usage)?;
        let complaints = Complaints::default();
        let factory = self.factory(plan, folder, &complaints)?;
        let options = load::options(plan, workload.defaults())?;
        // Placeholders stay, since the history records the script.
        let client = self.plan.client().map_err(Error::usage)?;
        let mut lacking = workload.optional().to_vec();
        lacking.retain(|f| !client.has(workload.name(), f));
        let consistency = match &plan.check.consistency[..] {
            [] => Consistency {
                models: client.promise().into_iter().map(String::from).collect(),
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

    fn factory(
        &self,
        plan: &Plan,
        folder: &RunFolder,
        complaints: &Complaints,
    ) -> Result<Box<dyn Factory>> {
        let client = self.client()?;
        let log_folder = folder.path().join("clients");
        if matches!(client, ClientOptions::Program(_)) {
            fs::create_dir_all(&log_folder)
                .or_failed(format!("failed to create {}", log_folder.display()))?;
        }
        let workload = plan.workload.name.as_str();
        let setting = Setting {
            seed: plan.seed,
            nodes: self.client_nodes(),
            workload: workload.into(),
            timeout_ms: plan.workload.timeout_ms,
            complaints: complaints.clone(),
            log_folder,
        };
        let stores = client.factory(setting);
        let stores = stores.map_err(|error| self.problem(Error::usage(error)))?;
        if client.speaks(workload) {
            return Ok(stores);
        }
        over_kv::factory(workload, stores).ok_or_else(|| {
            let why = format!(
                "the client {} cannot do the workload {workload}",
                client.name()
            );
            self.problem(Error::usage(why))
        })
    }
}
