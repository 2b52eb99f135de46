//! Draws transactions of reads and one kind of write.

use std::sync::Arc;

use histories::Value;
use seeds::{Purpose, Stream};

use crate::keys::KeyRing;
use crate::operation::{Invocation, Outcome};
use crate::options::{KeyChoice, TransactionOptions};
use crate::workload::{Context, Generator};

/// Returns a transaction that only reads this key.
pub(crate) fn read_of(key: Value) -> Invocation {
    transaction(vec![step("r", key, Value::Nil)])
}

/// One client's transactions.
pub(crate) struct Transactions {
    stream: Stream,
    options: TransactionOptions,
    write: &'static str,
    /// How many values this client has written.
    written: u64,
}

impl Transactions {
    /// `write` is the name of a step that writes.
    pub(crate) fn new(
        write: &'static str,
        seed: u64,
        client: u32,
        options: TransactionOptions,
    ) -> Self {
        Transactions {
            stream: Stream::new(seed, Purpose::Client, client),
            options,
            write,
            written: 0,
        }
    }

    fn slot(&mut self, keys: &KeyRing) -> u64 {
        match self.options.key_choice {
            KeyChoice::Skewed => {
                let zeros = u64::from(self.stream.next_u64().trailing_zeros());
                zeros.min(keys.slots() - 1)
            }
            KeyChoice::Uniform => self.stream.below(keys.slots()),
        }
    }

    /// Draws whether the transaction may write, and whether its last step must if no other does.
    fn may_and_must_write(&mut self) -> (bool, bool) {
        let percent = self.options.read_only_percent;
        percent.map_or((true, false), |percent| {
            let writes = !self.stream.chance(percent, 100);
            (writes, writes)
        })
    }

    fn write(&mut self, slot: u64, context: &Context) -> Value {
        // Never 0, which some stores give for a missing key.
        let value = u64::from(context.clients) * self.written + u64::from(context.client) + 1;
        self.written += 1;
        let value = Value::Int(value.cast_signed());
        step(self.write, context.keys.take(slot), value)
    }
}

impl Generator for Transactions {
    fn next(&mut self, context: &Context) -> Invocation {
        let (min, max) = (self.options.steps_min, self.options.steps_max);
        let length = min + self.stream.below(max - min + 1);
        let (may_write, mut must_write) = self.may_and_must_write();
        let steps = (1..=length).map(|at| {
            let slot = self.slot(&context.keys);
            let reads = !may_write || self.stream.chance(1, 2);
            if reads && !(must_write && at == length) {
                return step("r", context.keys.look(slot), Value::Nil);
            }
            must_write = false;
            self.write(slot, context)
        });
        transaction(steps.collect())
    }

    fn observe(&mut self, _invocation: &Invocation, _outcome: &Outcome) {}
}

fn transaction(steps: Vec<Value>) -> Invocation {
    Invocation {
        f: Arc::from("txn"),
        key: None,
        value: Value::List(steps),
    }
}

fn step(f: &str, key: Value, value: Value) -> Value {
    Value::List(vec![f.into(), key, value])
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::kinds::transactions::LIST_APPEND;
    use crate::workload::Workload;

    #[test]
    fn no_value_is_written_twice_and_keys_are_replaced() {
        let keys = Arc::new(KeyRing::new(3, 4));
        let context = |client| Context {
            client,
            clients: 2,
            keys: keys.clone(),
        };
        let options = LIST_APPEND.defaults();
        let mut generators = [0, 1].map(|client| {
            let context = context(client);
            (LIST_APPEND.generator(7, &context, &options), context)
        });
        let (mut values, mut read, mut written) = (BTreeSet::new(), 0, BTreeSet::new());
        for _ in 0..200 {
            for (generator, context) in &mut generators {
                let drawn = generator.next(context);
                let steps = drawn.value.as_list().expect("a list of steps");
                assert!((1..=4).contains(&steps.len()));
                for step in steps {
                    match step.as_list().expect("a step") {
                        [f, _, Value::Nil] if *f == "r".into() => read += 1,
                        [f, key, Value::Int(value)] if *f == "append".into() => {
                            assert!(values.insert(*value), "{value} is written twice");
                            written.insert(key.to_string());
                        }
                        other => panic!("{other:?}"),
                    }
                }
            }
        }
        assert!(read > 200 && values.len() > 200);
        assert!(written.len() > 50, "a key is replaced after four writes");
        let reads = LIST_APPEND.final_reads(&keys);
        assert_eq!(reads.len(), keys.used(usize::MAX).len());
    }

    /// Draws many transactions for one client, and compares their statistics with the options.
    #[test]
    fn transactions_are_drawn_as_the_options_say() {
        let drawn = |options: TransactionOptions| {
            let context = Context {
                client: 0,
                clients: 1,
                keys: Arc::new(KeyRing::new(8, 5)),
            };
            let generator = LIST_APPEND.transactions(3, &context, &options);
            let mut generator = generator.expect("it has transactions");
            let (mut lengths, mut read_only) = (BTreeSet::new(), 0);
            let mut slots: BTreeMap<String, u64> = BTreeMap::new();
            for _ in 0..1_000 {
                let drawn = generator.next(&context);
                let steps = drawn.value.as_list().expect("a list of steps");
                lengths.insert(steps.len());
                let steps = steps.iter().map(|step| step.as_list().expect("a step"));
                let mut writes = 0;
                for step in steps {
                    writes += u64::from(step[0] != "r".into());
                    let (slot, _) = step[1]
                        .as_text()
                        .and_then(|key| key.split_once('-'))
                        .expect("a key");
                    *slots.entry(slot.to_owned()).or_default() += 1;
                }
                read_only += u64::from(writes == 0);
            }
            (lengths, read_only, slots)
        };
        let options = TransactionOptions {
            steps_min: 2,
            steps_max: 3,
            read_only_percent: Some(30),
            key_choice: KeyChoice::Uniform,
        };
        let (lengths, read_only, slots) = drawn(options.clone());
        assert_eq!(lengths, BTreeSet::from([2, 3]));
        assert!((200..400).contains(&read_only), "{read_only}");
        assert!(
            slots.len() == 8 && slots.values().all(|uses| *uses > 200),
            "{slots:?}"
        );
        for (percent, expected) in [(0, 0), (100, 1_000)] {
            let read_only_percent = Some(percent);
            let (_, read_only, _) = drawn(TransactionOptions {
                read_only_percent,
                ..options.clone()
            });
            assert_eq!(read_only, expected);
        }
        let (_, _, slots) = drawn(TransactionOptions::default());
        assert!(slots["k0"] > 2 * slots["k2"], "{slots:?}");
    }
}
