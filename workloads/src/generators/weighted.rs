//! Draws operations by weight, each with an argument that is independent of earlier results.

use histories::Value;
use seeds::{Purpose, Stream};

use super::Weights;
use crate::operation::{Invocation, Outcome};
use crate::workload::{Context, Generator};

/// One client's source of arguments. The same seed gives the same draws.
#[derive(Debug)]
pub struct Draw {
    stream: Stream,
    client: u32,
    clients: u32,
    counter: u64,
}

impl Draw {
    /// Returns the client's number.
    pub fn client(&self) -> u32 {
        self.client
    }

    /// Returns a random number below `limit`.
    pub fn below(&mut self, limit: u64) -> u64 {
        self.stream.below(limit)
    }

    /// Returns a number that is unique across all clients of the run.
    pub fn unique(&mut self) -> i64 {
        let number = u64::from(self.clients)
            .wrapping_mul(self.counter)
            .wrapping_add(self.client.into());
        self.counter += 1;
        number.cast_signed()
    }
}

/// One client's operations.
pub(crate) struct Weighted {
    weights: Weights,
    argument: fn(&str, &mut Draw) -> Value,
    has_keys: bool,
    draw: Draw,
}

impl Weighted {
    pub(crate) fn new(
        weights: &[(&str, u64)],
        argument: fn(&str, &mut Draw) -> Value,
        has_keys: bool,
        seed: u64,
        context: &Context,
    ) -> Self {
        let draw = Draw {
            stream: Stream::new(seed, Purpose::Client, context.client),
            client: context.client,
            clients: context.clients,
            counter: 0,
        };
        Weighted {
            weights: Weights::new(weights),
            argument,
            has_keys,
            draw,
        }
    }
}

impl Generator for Weighted {
    fn next(&mut self, context: &Context) -> Invocation {
        let slot = self.draw.below(context.keys.slots());
        let f = self.weights.draw(&mut self.draw.stream);
        let value = (self.argument)(&f, &mut self.draw);
        let key = self.has_keys.then(|| context.keys.take(slot));
        Invocation { f, key, value }
    }

    fn observe(&mut self, _invocation: &Invocation, _outcome: &Outcome) {}
}
