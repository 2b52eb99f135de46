//! The first release's interface to the workloads, on top of [`Challenge`].
#![allow(deprecated, missing_docs)]

use std::sync::Arc;

use faults::Name;
use histories::{Outcome, Value};
pub use workloads::Invocation as Operation;
use workloads::{Context, KeyRing, Workload as Current};

use super::CHALLENGES;
pub use crate::session::Session;
use crate::{Challenge, Client, MaelstromOptions};

pub trait Workload: Sync + std::fmt::Debug {
    fn name(&self) -> &'static str;
    fn model(&self) -> Option<&'static str> {
        None
    }
    fn checks(&self) -> &'static [&'static str] {
        &[]
    }
    fn keys(&self) -> u64 {
        1
    }
    fn settles(&self) -> bool {
        false
    }
    fn prepare(&self, _shared: &Shared, _client: &mut Client) -> Result<(), String> {
        Ok(())
    }
    fn generator(&self, shared: &Arc<Shared>, client: u32) -> Box<dyn Generator>;
    fn final_operations(&self, shared: &Shared, client: u32) -> Vec<Operation>;
    fn invoke(&self, session: &mut Session, operation: &Operation) -> Result<Completion, String>;
}

pub trait Generator: Send {
    fn next(&mut self) -> Operation;
    fn next_final(&mut self) -> Option<Operation> {
        None
    }
    fn observe(&mut self, _operation: &Operation, _completion: &Completion) {}
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Completion {
    pub outcome: Outcome,
    pub value: Value,
    pub error: Option<Arc<str>>,
}

#[derive(Debug)]
pub struct Shared {
    pub seed: u64,
    pub clients: u32,
    pub nodes: Vec<Name>,
    pub options: MaelstromOptions,
    keys: Arc<KeyRing>,
}

impl Shared {
    pub fn new(
        seed: u64,
        clients: u32,
        nodes: Vec<Name>,
        options: MaelstromOptions,
        [keys, uses_per_key]: [u64; 2],
    ) -> Self {
        let keys = Arc::new(KeyRing::numbered(keys, uses_per_key));
        Shared {
            seed,
            clients,
            nodes,
            options,
            keys,
        }
    }
}

pub const ALL: [&dyn Workload; 10] = {
    let [a, b, c, d, e, f, g, h, i, j] = &CHALLENGES;
    [a, b, c, d, e, f, g, h, i, j]
};

pub fn by_name(name: &str) -> Option<&'static dyn Workload> {
    Some(Challenge::by_name(name)?)
}

impl Workload for Challenge {
    fn name(&self) -> &'static str {
        Current::name(self)
    }
    fn model(&self) -> Option<&'static str> {
        Current::model(self)
    }
    fn checks(&self) -> &'static [&'static str] {
        Current::checks(self)
    }
    fn keys(&self) -> u64 {
        self.defaults().keys
    }
    fn settles(&self) -> bool {
        self.settles
    }
    fn prepare(&self, shared: &Shared, client: &mut Client) -> Result<(), String> {
        self.introduce(&shared.nodes, shared.options.topology, client)
    }
    fn generator(&self, shared: &Arc<Shared>, client: u32) -> Box<dyn Generator> {
        Box::new(Bound::new(self, shared, client))
    }
    fn final_operations(&self, shared: &Shared, client: u32) -> Vec<Operation> {
        let reads = self
            .final_reads(&shared.keys)
            .into_iter()
            .skip(client as usize);
        let mut own = Bound::new(self, shared, client);
        reads
            .step_by(own.1.clients as usize)
            .chain(std::iter::from_fn(|| own.next_final()))
            .collect()
    }
    fn invoke(&self, session: &mut Session, operation: &Operation) -> Result<Completion, String> {
        let workloads::Completion { outcome, error, .. } = session.invoke(self, operation)?;
        let (outcome, value) = match outcome {
            workloads::Outcome::Ok(value) => (Outcome::Ok, value),
            workloads::Outcome::Fail => (Outcome::Fail, Value::Nil),
            workloads::Outcome::Info => (Outcome::Info, Value::Nil),
        };
        Ok(Completion {
            outcome,
            value,
            error,
        })
    }
}

/// A generator with its context.
struct Bound(Box<dyn workloads::Generator>, Context);

impl Bound {
    fn new(workload: &dyn Current, shared: &Shared, client: u32) -> Self {
        let context = Context {
            client,
            clients: shared.clients.max(1),
            keys: shared.keys.clone(),
        };
        let plain = || workload.generator(shared.seed, &context, &workload.defaults());
        let transactions =
            workload.transactions(shared.seed, &context, &shared.options.transactions());
        Bound(transactions.unwrap_or_else(plain), context)
    }
}

impl Generator for Bound {
    fn next(&mut self) -> Operation {
        self.0.next(&self.1)
    }
    fn next_final(&mut self) -> Option<Operation> {
        self.0.next_final(&self.1)
    }
    fn observe(&mut self, operation: &Operation, completion: &Completion) {
        if completion.outcome == Outcome::Ok {
            self.0
                .observe(operation, &workloads::Outcome::Ok(completion.value.clone()));
        }
    }
}
