//! Expands queue drains into dequeues.

use std::sync::Arc;

use crate::history::{History, Operation, Outcome};
use crate::value::Value;

/// Jepsen's name for the operation that empties a queue.
pub(crate) const DRAIN: &str = "drain";
pub(crate) const DEQUEUE: &str = "dequeue";
/// The result of a drain whose dequeues are all in the history.
pub(crate) const EXHAUSTED: &str = "exhausted";

impl History {
    /// Replaces each successful `drain` with dequeues over the same interval: one for each
    /// returned value, and one that finds the queue empty.
    ///
    /// Returns true if there was such a drain. In that case only client operations are kept.
    pub fn expand_drains(&mut self) -> bool {
        let is_drain = |one: &Operation| {
            // Any other result, such as a count, does not say which values were taken.
            let has_values = matches!(one.output, Value::List(_) | Value::Nil);
            let is_understood = has_values || one.output.as_text() == Some(EXHAUSTED);
            &*one.f == DRAIN && one.outcome == Outcome::Ok && is_understood
        };
        let operations = self.operations();
        if self.events.symbol(DRAIN).is_none() || !operations.iter().any(|one| is_drain(&one)) {
            return false;
        }
        let dequeue: Arc<str> = DEQUEUE.into();
        let mut expanded = Vec::with_capacity(operations.len());
        for operation in &operations {
            if !is_drain(&operation) {
                expanded.push(operation);
                continue;
            }
            let taken = operation.output.as_list().unwrap_or_default().iter();
            let answers = taken.cloned().chain([Value::Nil]);
            expanded.extend(answers.map(|output| Operation {
                f: Arc::clone(&dequeue),
                input: Value::Nil,
                output,
                ..operation.clone()
            }));
        }
        self.replace_operations(&expanded);
        true
    }
}

#[cfg(test)]
mod tests {
    use crate::formats::read;

    #[test]
    fn a_drain_expands_to_dequeues() {
        let text = b"{:process 0, :type :invoke, :f :drain, :value nil}\n\
                     {:process 1, :type :invoke, :f :enqueue, :value 3}\n\
                     {:process 0, :type :ok, :f :drain, :value [1 2]}";
        let mut history = read("h", text, None).expect("two operations");
        assert!(history.expand_drains());
        let operations = history.operations().to_vec();
        let shown = operations.iter().map(|one| {
            let ended = one.ended.map_or(0, |end| end.index);
            format!("{} {} {} {ended}", one.f, one.output, one.invoked.index)
        });
        let shown: Vec<String> = shown.collect();
        let expected = [
            "dequeue 1 0 2",
            "dequeue 2 0 2",
            "dequeue nil 0 2",
            "enqueue nil 1 0",
        ];
        assert_eq!(shown, expected);
        assert!(!history.expand_drains(), "no drain is left");
    }
}
