//! The generator of workloads without keys, and what other generators share with it.

use histories::Value;
use seeds::{Purpose, Stream};
use workloads::{Context, Generator, Invocation, Outcome};

/// Builds an update from a random stream or a unique number.
type Update = fn(&mut Stream, i64) -> Invocation;

/// Generates only updates.
pub(super) fn updates(seed: u64, context: &Context, update: Update) -> Box<dyn Generator> {
    Keyless::boxed(seed, context, update, None)
}

/// Generates updates and reads with equal probability, and ends with a read.
pub(super) fn with_reads(seed: u64, context: &Context, update: Update) -> Box<dyn Generator> {
    Keyless::boxed(seed, context, update, Some("read"))
}

struct Keyless {
    update: Update,
    read: Option<&'static str>,
    stream: Stream,
    drawn: i64,
}

impl Keyless {
    fn boxed(
        seed: u64,
        context: &Context,
        update: Update,
        read: Option<&'static str>,
    ) -> Box<Self> {
        Box::new(Keyless {
            update,
            read,
            stream: Stream::new(seed, Purpose::Client, context.client),
            drawn: 0,
        })
    }
}

impl Generator for Keyless {
    fn next(&mut self, context: &Context) -> Invocation {
        match self.read.filter(|_| !self.stream.chance(1, 2)) {
            Some(read) => operation(read, Value::Nil),
            None => (self.update)(&mut self.stream, fresh(context, &mut self.drawn)),
        }
    }

    fn next_final(&mut self, _: &Context) -> Option<Invocation> {
        self.read.take().map(|read| operation(read, Value::Nil))
    }

    fn observe(&mut self, _: &Invocation, _: &Outcome) {}
}

/// Builds an invocation without a key.
pub(super) fn operation(f: &str, value: Value) -> Invocation {
    Invocation {
        f: f.into(),
        key: None,
        value,
    }
}

/// Returns a number that is unique across all clients. `drawn` counts this client's calls.
pub(super) fn fresh(context: &Context, drawn: &mut i64) -> i64 {
    *drawn += 1;
    (*drawn - 1) * i64::from(context.clients) + i64::from(context.client)
}
