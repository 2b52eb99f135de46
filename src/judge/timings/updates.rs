//! Picks out the few updates that tell how long the outages were.

use std::sync::Arc;

use histories::{Operations, Outcome};

use super::causes::Cause;
use super::noise::Noise;
use crate::judge::record::Record;
use crate::judge::values;
use crate::notes::timings::Timed;

pub(crate) struct Update {
    pub(super) invoked_ns: u64,
    pub(super) ended_ns: u64,
    /// Whether it was acknowledged. A condition that did not hold needs no commit, and does not count.
    pub(super) is_taken: bool,
    pub(super) has_failed: bool,
    /// The nodes that it went to, each once. The last one answered.
    pub(super) nodes: Vec<Arc<str>>,
}

impl Update {
    /// Returns the updates from each fault that causes an outage, up to the first that ends it.
    pub(crate) fn near_faults(record: &Record<'_>) -> Vec<Update> {
        let Some((_, timed)) = super::timed(record) else {
            return Vec::new();
        };
        let (operations, mut updates) = (&record.operations, Vec::new());
        let invoked_ns = |number: &usize| operations.packed(*number).invoked.time_ns;
        let mut numbers = (0..operations.len()).peekable();
        let mut causes = Cause::all(record, &Noise::of(record));
        causes.sort_by_key(|it| it.from_ns);
        for cause in causes {
            let mut until_ns = cause.until.0;
            while numbers
                .next_if(|it| invoked_ns(it) < cause.from_ns)
                .is_some()
            {}
            while let Some(number) = numbers.next_if(|it| invoked_ns(it) < until_ns) {
                let is_update = !is_read(&timed, operations, number);
                let Some(update) = Update::of(operations, number).filter(|_| is_update) else {
                    continue;
                };
                if update.is_taken && update.invoked_ns >= cause.after_ns {
                    until_ns = until_ns.min(update.ended_ns);
                }
                updates.push(update);
            }
        }
        updates
    }

    fn of(operations: &Operations<'_>, number: usize) -> Option<Self> {
        let operation = operations.get(number);
        let mut nodes = Vec::<Arc<str>>::new();
        for node in operation.path.into_iter().chain(operation.node) {
            nodes.retain(|it| *it != node);
            nodes.push(node);
        }
        Some(Update {
            invoked_ns: operation.invoked.time_ns,
            ended_ns: operation.ended?.time_ns.max(operation.invoked.time_ns),
            is_taken: operation.outcome == Outcome::Ok && operation.output != false.into(),
            has_failed: operation.outcome != Outcome::Ok,
            nodes,
        })
    }
}

pub(super) fn is_read(timed: &Timed, operations: &Operations<'_>, number: usize) -> bool {
    match operations.symbol_name(operations.packed(number).f) {
        "txn" => values::is_read(&operations.get(number)),
        name => timed.reads.iter().any(|it| it == name),
    }
}
