//! Indexes a register's history by process and by the possible writers of each value.

use rustc_hash::FxHashMap;

use crate::registers::{Access, OPEN, RegisterHistory};

/// The write that stands for the initial value.
pub(super) const START: u32 = 0;

/// One operation. Times are positions in the history, from 1; 0 is before everything.
#[derive(Debug, Clone, Copy)]
pub(super) struct Call {
    pub begins: u32,
    /// [`OPEN`] when its outcome is unknown.
    pub ends: u32,
    /// Its access to the register.
    pub access: Access<u32>,
    /// The value it read, if its client observed one.
    pub reads: Option<u32>,
    /// Its index in `Facts::writes`, if it writes.
    pub write: Option<u32>,
}

impl Call {
    pub(super) fn is_completed(&self) -> bool {
        self.ends != OPEN
    }
}

/// One write.
#[derive(Debug, Clone, Copy)]
pub(super) struct Write {
    pub value: u32,
    pub begins: u32,
    /// [`OPEN`] when its outcome is unknown.
    pub ends: u32,
    /// The operation, or `None` for the initial value.
    pub call: Option<u32>,
}

impl Write {
    /// Returns whether this write precedes `other` in real time.
    pub(super) fn is_before(&self, other: &Write) -> bool {
        self.ends < other.begins
    }
}

/// The possible writers of a value that was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Nothing,
    /// Only this write is possible.
    One(u32),
    Several,
}

/// A history of one register.
#[derive(Debug)]
pub(super) struct Facts {
    /// The operations in invocation order.
    pub calls: Vec<Call>,
    /// The writes in invocation order, [`START`] first.
    pub writes: Vec<Write>,
    /// The operations of each process, in invocation order.
    pub processes: Vec<Vec<u32>>,
    /// All positions are below this.
    pub end: u32,
    /// The writes sorted by value, then by invocation.
    by_value: Vec<u32>,
    /// The offset of each value's writes in `by_value`, followed by the end offset.
    first_of: Vec<u32>,
}

impl Facts {
    /// Indexes a history. `process` returns an operation's process. `has_seen` returns whether the
    /// client of a compare-and-set observed the old value.
    pub(super) fn new(
        history: &RegisterHistory,
        process: impl Fn(u32) -> u64,
        has_seen: impl Fn(u32) -> bool,
    ) -> Self {
        let mut writes = vec![Write {
            value: history.starts.first().copied().unwrap_or(0),
            begins: 0,
            ends: 0,
            call: None,
        }];
        let mut calls = Vec::with_capacity(history.calls.len());
        let mut processes: Vec<Vec<u32>> = Vec::new();
        let mut numbers: FxHashMap<u64, usize> = FxHashMap::default();
        for (number, call) in (0..).zip(&history.calls) {
            let begins = call.begins + 1;
            let ends = match call.returns {
                OPEN => OPEN,
                returns => returns + 1,
            };
            let access = match call.access {
                // Swapping a value with itself is a read.
                Access::Cas(old, new) if old == new => Access::Read(old),
                access => access,
            };
            let write = match access {
                Access::Write(value) | Access::Cas(_, value) => {
                    writes.push(Write {
                        value,
                        begins,
                        ends,
                        call: Some(number),
                    });
                    Some(writes.len() as u32 - 1)
                }
                Access::Read(_) | Access::Not(_) => None,
            };
            let reads = match access {
                Access::Read(value) => Some(value),
                Access::Cas(old, _) if has_seen(number) => Some(old),
                Access::Cas(..) | Access::Write(_) | Access::Not(_) => None,
            };
            calls.push(Call {
                begins,
                ends,
                access,
                reads: reads.filter(|_| ends != OPEN),
                write,
            });
            let place = *numbers.entry(process(number)).or_insert_with(|| {
                processes.push(Vec::new());
                processes.len() - 1
            });
            processes[place].push(number);
        }
        let (by_value, first_of) = by_value(&writes, history.values.max(1));
        Facts {
            calls,
            writes,
            processes,
            end: history.moments.len() as u32 + 1,
            by_value,
            first_of,
        }
    }

    /// Returns the writes of a value, in invocation order.
    pub(super) fn writers(&self, value: u32) -> &[u32] {
        let from = self.first_of[value as usize] as usize;
        let to = self.first_of[value as usize + 1] as usize;
        &self.by_value[from..to]
    }

    /// Returns the writes of a value that began before `position`.
    pub(super) fn writers_before(&self, value: u32, position: u32) -> &[u32] {
        let writers = self.writers(value);
        let begun = |&write: &u32| self.writes[write as usize].begins < position;
        &writers[..writers.partition_point(begun)]
    }

    /// Returns the source of `value` among the writes that began before `call` completed.
    pub(super) fn source(&self, call: &Call, value: u32) -> Source {
        Source::among(self.writers_before(value, call.ends))
    }
}

impl Source {
    pub(super) fn among(writes: &[u32]) -> Self {
        match writes {
            [] => Source::Nothing,
            [write] => Source::One(*write),
            _ => Source::Several,
        }
    }
}

fn by_value(writes: &[Write], values: u32) -> (Vec<u32>, Vec<u32>) {
    let mut first_of = vec![0_u32; values as usize + 2];
    for write in writes {
        first_of[write.value as usize + 2] += 1;
    }
    for value in 2..first_of.len() {
        first_of[value] += first_of[value - 1];
    }
    let mut sorted = vec![0; writes.len()];
    for (number, write) in (0..).zip(writes) {
        let place = &mut first_of[write.value as usize + 1];
        sorted[*place as usize] = number;
        *place += 1;
    }
    first_of.pop();
    (sorted, first_of)
}
