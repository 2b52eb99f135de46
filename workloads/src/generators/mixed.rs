//! The generator for the workloads `register` and `kv`. It draws operations by weight and takes
//! keys from the ring.

use std::sync::Arc;

use histories::Value;
use seeds::{Purpose, Stream};

use super::Weights;
use crate::operation::{Invocation, Outcome};
use crate::options::{Mix, Options, Values};
use crate::workload::{Context, Generator};

/// The operations of a workload.
#[derive(Debug)]
pub struct Recipe {
    /// The operations and their relative weights.
    pub(crate) weights: &'static [(&'static str, u64)],
    /// The operation that reads a key.
    pub(crate) read: &'static str,
    /// Whether the values are strings, which a [`Mix`] can pad.
    pub(crate) has_text_values: bool,
    /// Converts a new value to the workload's format.
    pub(crate) value: fn(Fresh) -> Value,
}

/// A value to write, before conversion to a workload's format.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Fresh {
    /// A unique value, identified by the client and its counter.
    Unique {
        /// The client.
        client: u32,
        /// How many clients there are.
        clients: u32,
        /// The number of values that the client drew before this one.
        counter: u64,
    },
    /// A value from a small range.
    Few(u64),
}

/// Draws operations from a recipe. Earlier results affect how the random draws are used, but never
/// the draws themselves.
pub(crate) struct Mixed {
    recipe: &'static Recipe,
    weights: Weights,
    stream: Stream,
    values: Values,
    mix: Mix,
    counter: u64,
    /// The last key used, with its slot and value, if the value is known.
    seen: Option<Seen>,
    /// The slot of the operation drawn last.
    slot: u64,
}

struct Seen {
    slot: u64,
    key: Value,
    value: Value,
}

impl Mixed {
    pub(crate) fn new(recipe: &'static Recipe, seed: u64, client: u32, options: &Options) -> Self {
        Mixed {
            recipe,
            weights: Weights::new(recipe.weights),
            stream: Stream::new(seed, Purpose::Client, client),
            values: options.values,
            mix: Mix::default(),
            counter: 0,
            seen: None,
            slot: 0,
        }
    }

    fn fresh(&mut self, context: &Context) -> Value {
        let fresh = match self.values {
            Values::Unique => {
                let counter = self.counter;
                self.counter += 1;
                Fresh::Unique {
                    client: context.client,
                    clients: context.clients,
                    counter,
                }
            }
            Values::Few(few) => Fresh::Few(self.stream.below(few)),
        };
        match (self.recipe.value)(fresh) {
            Value::Text(text) if (text.len() as u64) < self.mix.value_bytes => {
                let padding = "x".repeat(self.mix.value_bytes as usize - text.len());
                format!("{}{padding} ", text.trim_end()).into()
            }
            value => value,
        }
    }

    fn draw_name(&mut self) -> Arc<str> {
        let reads = self
            .mix
            .read_percent
            .map(|percent| self.stream.chance(percent, 100));
        loop {
            let name = self.weights.draw(&mut self.stream);
            if reads.is_none_or(|reads| reads == (&*name == self.recipe.read)) {
                return name;
            }
        }
    }

    /// Builds a compare-and-set on the last key used, or a read if its value is unknown. A value
    /// seen earlier has usually been overwritten, so a compare-and-set on it would rarely succeed.
    fn cas(&mut self, context: &Context, new: Value, f: Arc<str>) -> Invocation {
        if let Some(seen) = self.seen.take() {
            self.slot = seen.slot;
            let key = context.keys.take(seen.slot);
            if key == seen.key {
                let value = Value::List(vec![seen.value, new]);
                return Invocation {
                    f,
                    key: Some(key),
                    value,
                };
            }
            return self.read(key);
        }
        let key = context.keys.take(self.slot);
        self.read(key)
    }

    fn read(&self, key: Value) -> Invocation {
        Invocation {
            f: self.recipe.read.into(),
            key: Some(key),
            value: Value::Nil,
        }
    }
}

impl Generator for Mixed {
    fn next(&mut self, context: &Context) -> Invocation {
        self.slot = self.stream.below(context.keys.slots());
        let f = self.draw_name();
        let fresh = self.fresh(context);
        match &*f {
            "cas" => self.cas(context, fresh, f),
            "write" | "put" | "append" => Invocation {
                f,
                key: Some(context.keys.take(self.slot)),
                value: fresh,
            },
            _ => Invocation {
                f,
                key: Some(context.keys.take(self.slot)),
                value: Value::Nil,
            },
        }
    }

    fn set_mix(&mut self, mix: Mix) {
        self.mix = mix;
    }

    fn observe(&mut self, invocation: &Invocation, outcome: &Outcome) {
        let seen = match (&*invocation.f, outcome) {
            ("read" | "get", Outcome::Ok(value)) => Some(value.clone()),
            ("write" | "put", Outcome::Ok(_)) => Some(invocation.value.clone()),
            ("cas", Outcome::Ok(Value::Bool(true))) => invocation
                .value
                .as_list()
                .and_then(|values| values.last())
                .cloned(),
            ("delete", Outcome::Ok(_)) => Some(Value::Nil),
            _ => None,
        };
        let slot = self.slot;
        self.seen = seen
            .zip(invocation.key.clone())
            .map(|(value, key)| Seen { slot, key, value });
    }
}

#[cfg(test)]
mod tests;
