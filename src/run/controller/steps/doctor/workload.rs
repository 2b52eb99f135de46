//! Tries a workload that has no plain reads and writes, with the operations that a run would draw.

use std::collections::BTreeMap;

use workloads::{Context, Signature};

use super::Doctor;
use super::answers::Occasion;
use super::session::{Session, Tried};
use crate::store::examination::Finding;

/// So many are drawn between two pauses, which makes even a rare operation come soon.
const DRAWS_PER_ROUND: usize = 12;

impl Doctor<'_> {
    /// Sends operations to the nodes in turn, until each kind of operation has succeeded once.
    pub(super) fn try_workload(&self, session: &mut Session<'_>) -> Finding {
        let (load, seed) = (session.load, self.plan.seed);
        let (workload, name) = (load.workload, load.workload.name());
        let context = Context {
            client: 0,
            clients: 1,
            keys: load.keys.clone(),
        };
        let mut generator = workload
            .transactions(seed, &context, &load.transactions)
            .unwrap_or_else(|| workload.generator(seed, &context, &load.options));
        let mut supported = workload.operations();
        supported.retain(|operation| !load.lacking.contains(operation));
        // Each operation that has not succeeded yet, with its last attempt at each node.
        let mut failing = BTreeMap::from_iter(
            supported
                .iter()
                .map(|operation| (*operation, BTreeMap::new())),
        );
        let mut nodes = self.served.system.names().iter().cycle();
        let _ = self.within(self.election_limit(), || {
            for node in nodes.by_ref().take(DRAWS_PER_ROUND) {
                let invocation = generator.next(&context);
                let Some(operation) = supported.iter().find(|known| **known == &*invocation.f)
                else {
                    continue;
                };
                let tried = session.invoke(node, operation, &invocation);
                generator.observe(&invocation, &tried.outcome);
                if let Some(occasion) = occasion(name, &tried) {
                    session.answers.add(&tried, occasion, "");
                }
                if tried.is_ok() {
                    failing.remove(operation);
                } else if let Some(attempts) = failing.get_mut(operation) {
                    attempts.insert(node, tried.to_string());
                }
                if failing.is_empty() || session.is_broken() {
                    return Ok(());
                }
            }
            Err(())
        });
        let statement = format!("each operation of the workload {name} succeeds");
        // Such as a release, if no lock was ever acquired.
        if failing.values().all(BTreeMap::is_empty)
            && let Some(operation) = failing.keys().next()
        {
            return Finding::open(statement, format!("not tried: no `{operation}` was drawn"));
        }
        Finding::unless(
            statement,
            failing.into_values().flat_map(BTreeMap::into_values),
        )
    }
}

/// Guesses what an answer meant. Returns `None` if no rule can be suggested for it.
fn occasion(workload: &str, tried: &Tried) -> Option<Occasion> {
    if !tried.answer.as_ref()?.looks_served() {
        return Some(Occasion::SeemsRefused);
    }
    match Signature::of(workload, tried.operation) {
        Signature::Update => Some(Occasion::SeemsDone),
        Signature::Transaction => None,
        _ => Some(Occasion::SeemsReturned),
    }
}
