//! The benchmark cases. Unless stated, a history has one key, 50% reads and no client pauses.

use checkers::models::ModelKind;

use crate::simulate::{Load, Object};

/// A benchmark case and its time targets.
pub(crate) struct Row {
    pub name: &'static str,
    pub model: ModelKind,
    pub load: Load,
    /// The time targets for the zones engine, the set engine and the full check.
    pub targets_ms: [Option<u64>; 3],
}

impl Row {
    /// Returns true if only the combined engines can decide the history in time.
    pub(crate) fn is_hard(&self) -> bool {
        let Load {
            object,
            unknown_per_10_000,
            ..
        } = self.load;
        let cas = matches!(object, Object::Register { cas_percent, .. } if cas_percent > 0);
        cas && unknown_per_10_000 > 0
    }
}

const fn register(operations: usize, clients: usize, values: u64) -> Load {
    Load {
        object: Object::Register {
            values,
            cas_percent: 0,
        },
        operations,
        clients,
        unknown_per_10_000: 0,
        stale_percent: None,
    }
}

const fn unknown(load: Load, unknown_per_10_000: u64) -> Load {
    Load {
        unknown_per_10_000,
        ..load
    }
}

const fn stale(load: Load, percent: u64) -> Load {
    Load {
        stale_percent: Some(percent),
        ..load
    }
}

/// 50% reads, 25% writes and 25% `cas`. 2% of the `cas` operations have an unknown outcome.
const CAS: Load = Load {
    object: Object::Register {
        values: 5,
        cas_percent: 25,
    },
    operations: 100_000,
    clients: 10,
    unknown_per_10_000: 200,
    stale_percent: None,
};

const fn of(object: Object, operations: usize, clients: usize) -> Load {
    Load {
        object,
        operations,
        clients,
        unknown_per_10_000: 0,
        stale_percent: None,
    }
}

/// The shape of the hardest histories that come with Porcupine.
const STORE: Load = of(Object::Kv { keys: 10 }, 100_000, 50);

const UNIQUE: [Option<u64>; 3] = [Some(25), Some(80), None];

const fn row(name: &'static str, load: Load, targets_ms: [Option<u64>; 3]) -> Row {
    let model = match load.object {
        Object::Register { .. } => ModelKind::CasRegister,
        Object::Kv { .. } => ModelKind::Kv,
        Object::Queue => ModelKind::FifoQueue,
        Object::Set => ModelKind::Set,
    };
    Row {
        name,
        model,
        load,
        targets_ms,
    }
}

const fn set(ms: u64) -> [Option<u64>; 3] {
    [None, Some(ms), None]
}

const fn check(ms: u64) -> [Option<u64>; 3] {
    [None, None, Some(ms)]
}

const MILLION: usize = 1_000_000;

pub(crate) const ROWS: &[Row] = &[
    row("unique 1M, 10 clients", register(MILLION, 10, 0), UNIQUE),
    row("unique 1M, 25 clients", register(MILLION, 25, 0), UNIQUE),
    row("unique 1M, 50 clients", register(MILLION, 50, 0), UNIQUE),
    row(
        "unique 1M, 10 clients, 1 % unknown",
        unknown(register(MILLION, 10, 0), 100),
        UNIQUE,
    ),
    row(
        "unique 1M, 25 clients, 1 % unknown",
        unknown(register(MILLION, 25, 0), 100),
        UNIQUE,
    ),
    row(
        "unique 1M, 50 clients, 1 % unknown",
        unknown(register(MILLION, 50, 0), 100),
        UNIQUE,
    ),
    row(
        "5 values 1M, 10 clients",
        register(MILLION, 10, 5),
        set(400),
    ),
    row(
        "5 values 1M, 50 clients",
        register(MILLION, 50, 5),
        set(1_200),
    ),
    row(
        "20 values 100k, 50 clients",
        register(100_000, 50, 20),
        set(300),
    ),
    row(
        "5 values 100k, 10 clients, 5 % unknown",
        unknown(register(100_000, 10, 5), 500),
        check(1_500),
    ),
    row(
        "5 values 100k, 10 clients, cas, 500 unknown",
        CAS,
        check(500),
    ),
    row(
        "stale read at 1 %: unique 1M, 50 clients",
        stale(register(MILLION, 50, 0), 1),
        [None; 3],
    ),
    row(
        "stale read at 50 %: unique 1M, 50 clients",
        stale(register(MILLION, 50, 0), 50),
        [None; 3],
    ),
    row(
        "stale read at 99 %: unique 1M, 50 clients",
        stale(register(MILLION, 50, 0), 99),
        [None; 3],
    ),
    row(
        "stale read at 1 %: 5 values 1M, 10 clients",
        stale(register(MILLION, 10, 5), 1),
        [None; 3],
    ),
    row(
        "stale read at 50 %: 5 values 1M, 10 clients",
        stale(register(MILLION, 10, 5), 50),
        [None; 3],
    ),
    row(
        "stale read at 99 %: 5 values 1M, 10 clients",
        stale(register(MILLION, 10, 5), 99),
        [None; 3],
    ),
    row(
        "stale read at 50 %: 5 values 1M, 50 clients",
        stale(register(MILLION, 50, 5), 50),
        [None; 3],
    ),
    row(
        "stale read at 50 %: 20 values 100k, 50 clients",
        stale(register(100_000, 50, 20), 50),
        [None; 3],
    ),
    row(
        "stale read at 50 %: 5 values 100k, 5 % unknown",
        stale(unknown(register(100_000, 10, 5), 500), 50),
        [None; 3],
    ),
    row(
        "stale read at 99 %: 5 values 100k, 5 % unknown",
        stale(unknown(register(100_000, 10, 5), 500), 99),
        [None; 3],
    ),
    row(
        "stale read at 50 %: cas, 500 unknown",
        stale(CAS, 50),
        [None; 3],
    ),
    row(
        "stale read at 99 %: cas, 500 unknown",
        stale(CAS, 99),
        [None; 3],
    ),
    row(
        "kv 1M, 100 keys, 10 clients",
        of(Object::Kv { keys: 100 }, MILLION, 10),
        check(1_000),
    ),
    row(
        "fifo-queue 100k, 20 clients",
        of(Object::Queue, 100_000, 20),
        check(300),
    ),
    row(
        "set 100k, 20 clients",
        of(Object::Set, 100_000, 20),
        check(300),
    ),
    row("kv 100k, 10 keys, 50 clients", STORE, [None; 3]),
    row(
        "stale read at 50 %: kv 100k, 10 keys, 50 clients",
        stale(STORE, 50),
        [None; 3],
    ),
    row(
        "taken twice at 50 %: fifo-queue 100k, 20 clients",
        stale(of(Object::Queue, 100_000, 20), 50),
        [None; 3],
    ),
];
