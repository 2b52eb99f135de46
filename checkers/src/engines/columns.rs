//! Reads plain register histories directly from the event columns.
//!
//! This avoids building operations and copying values, so reading the file remains the main cost.

use std::ops::Range;

use histories::{Operations, Outcome, Packed, Value};
use rustc_hash::FxHashMap;

use crate::engines::normalise::widen;
use crate::engines::registers::{OPEN, RegisterCall, RegisterHistory};
use crate::model::{Access, NilReads};
use crate::models::Register;

/// The operations on one register.
#[derive(Debug)]
pub(crate) struct RegisterPart {
    /// The register's key.
    pub key: Option<Value>,
    /// For each call, the index of its operation in the caller's list.
    pub sources: Vec<u32>,
    /// The calls and their real-time order.
    pub history: RegisterHistory,
}

/// Splits a history into one part per key.
///
/// Returns `None` on irregular input, such as an unknown operation or an interval that ends before
/// it begins. The caller then falls back to the model, which reports any error.
pub(crate) fn register_parts(
    operations: &Operations<'_>,
    register: &Register,
) -> Option<Vec<RegisterPart>> {
    let mut reader = Reader {
        operations,
        nil_reads: register.nil_reads,
        roles: roles(operations, register.with_cas),
        numbers: Numbers::new(operations),
        parts: Vec::new(),
        part_of_key: FxHashMap::default(),
        last: None,
    };
    // The initial value is number 0.
    reader.numbers.of_value(&register.initial);
    reader.read()?;
    let is_alone = reader.parts.len() == 1;
    let mut local = Vec::new();
    let finish = |(number, mut growing): (u32, Growing)| {
        let reordered = growing.widen_ties(operations);
        let mut part = growing.part;
        // The values of a single part are already numbered in order of appearance.
        part.history.values = reader.numbers.count;
        if reordered || !is_alone {
            local.resize(reader.numbers.count as usize, (u32::MAX, 0));
            renumber_values(&mut part.history, number, &mut local);
        }
        part
    };
    Some((0..).zip(reader.parts).map(finish).collect())
}

/// A part that is being read.
struct Growing {
    part: RegisterPart,
    /// The time of its last moment.
    time_ns: Option<u64>,
    /// Its runs of consecutive moments with the same time.
    ties: Vec<Range<usize>>,
}

impl Growing {
    /// Adds the invocation or the return of a call.
    #[inline]
    fn add_moment(&mut self, call: u32, ends: bool, time_ns: u64) {
        let RegisterHistory { calls, moments, .. } = &mut self.part.history;
        let position = moments.len();
        match (&mut calls[call as usize], ends) {
            (call, false) => call.begins = position as u32,
            (call, true) if call.returns == OPEN => return,
            (call, true) => call.returns = position as u32,
        }
        moments.push(call << 1 | u32::from(ends));
        if self.time_ns.replace(time_ns) == Some(time_ns) {
            match self.ties.last_mut() {
                Some(tie) if tie.end == position => tie.end += 1,
                _ => self.ties.push(position - 1..position + 1),
            }
        }
    }

    /// [Widens](widen) the ties. Returns whether that changed the order of the calls.
    fn widen_ties(&mut self, operations: &Operations<'_>) -> bool {
        let (sources, history) = (&mut self.part.sources, &mut self.part.history);
        let mut is_reordered = false;
        for tie in self.ties.drain(..) {
            let tied = &mut history.moments[tie.clone()];
            if !widen(tied, operations, |call| sources[call]) {
                continue;
            }
            is_reordered |= !tied.iter().filter(|it| *it & 1 == 0).is_sorted();
            for (position, moment) in (tie.start as u32..).zip(&*tied) {
                let call = &mut history.calls[(moment >> 1) as usize];
                match moment & 1 {
                    0 => call.begins = position,
                    _ => call.returns = position,
                }
            }
        }
        if !is_reordered {
            return false;
        }
        let moments = std::mem::take(&mut history.moments);
        let (widened, old) =
            RegisterHistory::from_moments(moments, |at| history.calls[at].access, 0);
        *history = widened;
        *sources = old.iter().map(|&call| sources[call as usize]).collect();
        true
    }
}

/// The meaning of an operation name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Read,
    Write,
    Cas,
    Unknown,
}

/// Returns the role of every name in the history.
fn roles(operations: &Operations<'_>, with_cas: bool) -> Vec<Role> {
    let events = operations.events();
    let mut roles = vec![Role::Unknown; events.symbols_len()];
    let names = [
        ("read", Role::Read),
        ("get", Role::Read),
        ("write", Role::Write),
        ("put", Role::Write),
        ("cas", Role::Cas),
    ];
    for (name, role) in names {
        if let Some(symbol) = events.symbol(name)
            && (role != Role::Cas || with_cas)
        {
            roles[symbol.number()] = role;
        }
    }
    roles
}

struct Reader<'a> {
    operations: &'a Operations<'a>,
    nil_reads: NilReads,
    roles: Vec<Role>,
    numbers: Numbers<'a>,
    parts: Vec<Growing>,
    part_of_key: FxHashMap<Packed, u32>,
    /// The most recently looked-up key and its part.
    last: Option<(Packed, u32)>,
}

impl Reader<'_> {
    /// Fills the parts in one pass over the events.
    fn read(&mut self) -> Option<()> {
        let operations = self.operations;
        let times_ns = operations.events().times_ns();
        let mut under_way = vec![None; operations.berths_len()];
        for turn in operations.turns() {
            let pending = &mut under_way[turn.berth as usize];
            if !turn.ends {
                *pending = self.begin(turn.number)?;
            }
            if let Some((part, call)) = if turn.ends { pending.take() } else { *pending } {
                let time_ns = times_ns[turn.position as usize];
                self.parts[part as usize].add_moment(call, turn.ends, time_ns);
            }
        }
        Some(())
    }

    /// Adds the call of an operation to its part, and returns the numbers of both. Returns
    /// `Some(None)` if it constrains nothing, and `None` if it is irregular.
    #[inline]
    fn begin(&mut self, number: u32) -> Option<Option<(u32, u32)>> {
        let (invoked, ended) = self.operations.positions(number as usize);
        if ended.is_some_and(|ended| ended < invoked) {
            return None;
        }
        let (outcome, output) = self.operations.outcome(number as usize);
        Some(self.access(invoked, outcome, output)?.map(|access| {
            let part = self.part(self.operations.events().key(invoked));
            let to = &mut self.parts[part as usize].part;
            to.sources.push(number);
            to.history.calls.push(RegisterCall {
                access,
                begins: 0,
                // 0 is a placeholder until `add_moment` sees the return.
                returns: if outcome == Outcome::Ok { 0 } else { OPEN },
            });
            (part, to.sources.len() as u32 - 1)
        }))
    }

    /// Parses the operation invoked at position `invoked`. The result is as for `begin`.
    fn access(
        &mut self,
        invoked: usize,
        outcome: Outcome,
        output: Packed,
    ) -> Option<Option<Access<u32>>> {
        let known = outcome == Outcome::Ok;
        let events = self.operations.events();
        let input = events.values()[invoked];
        let numbers = &mut self.numbers;
        Some(match self.roles[events.fs()[invoked].number()] {
            _ if outcome == Outcome::Fail => None,
            Role::Read if !known => None,
            // An unexpected argument or result may be meaningful, so leave it to the model.
            Role::Read if !(input.is_nil() || input == output) => return None,
            Role::Write if known && !(is_plain_ack(output) || input == output) => return None,
            Role::Read if output.is_nil() && self.nil_reads == NilReads::Any => None,
            Role::Read => Some(Access::Read(numbers.of(output))),
            Role::Write => Some(Access::Write(numbers.of(input))),
            Role::Cas => {
                let failed = known && !output.as_bool()?;
                Some(match input.as_pair() {
                    Some((old, new)) => cas(old, new, failed).map(|int| numbers.of_int(int)),
                    None => match self.operations.value_of(input).as_list()? {
                        [old, new] => cas(old, new, failed).map(|value| numbers.of_value(value)),
                        _ => return None,
                    },
                })
            }
            Role::Unknown => return None,
        })
    }

    /// Returns the part for `key`, creating it if needed.
    fn part(&mut self, key: Packed) -> u32 {
        if let Some((_, number)) = self.last.filter(|(last, _)| *last == key) {
            return number;
        }
        let number = *self.part_of_key.entry(key).or_insert_with(|| {
            // Preallocate only for a keyless history. With keys, the size of each part is unknown.
            let keyless = key.is_nil() && self.parts.is_empty();
            let room = if keyless { self.operations.len() } else { 0 };
            let part = RegisterPart {
                key: Some(self.operations.value_of(key)),
                sources: Vec::with_capacity(room),
                history: RegisterHistory {
                    calls: Vec::with_capacity(room),
                    moments: Vec::with_capacity(2 * room),
                    values: 0,
                },
            };
            self.parts.push(Growing {
                part,
                time_ns: None,
                ties: Vec::new(),
            });
            self.parts.len() as u32 - 1
        });
        self.last = Some((key, number));
        number
    }
}

fn cas<V>(old: V, new: V, failed: bool) -> Access<V> {
    match failed {
        true => Access::Not(old),
        false => Access::Cas(old, new),
    }
}

/// Returns whether an update's result is a plain acknowledgement.
fn is_plain_ack(output: Packed) -> bool {
    output.is_nil() || output == Packed::TRUE
}

/// Numbers the values of one register from 0, the initial one first. `local` holds, for each value
/// of the whole history, the part that numbered it last, and its number there.
fn renumber_values(history: &mut RegisterHistory, part: u32, local: &mut [(u32, u32)]) {
    local[0] = (part, 0);
    history.values = 1;
    for call in &mut history.calls {
        call.access = call.access.map(|value| {
            let known = &mut local[value as usize];
            if known.0 != part {
                *known = (part, history.values);
                history.values += 1;
            }
            known.1
        });
    }
}

/// Interns the values of a history as numbers.
struct Numbers<'a> {
    operations: &'a Operations<'a>,
    count: u32,
    /// The number plus one of each small non-negative integer, the common case. Zero means
    /// unassigned, so untouched entries use no memory.
    small: Vec<u32>,
    others: FxHashMap<Packed, u32>,
    /// Values that occur only inside other values.
    unpacked: FxHashMap<Value, u32>,
}

impl<'a> Numbers<'a> {
    fn new(operations: &'a Operations<'a>) -> Self {
        Numbers {
            operations,
            count: 0,
            small: vec![0; 2 * operations.len() + 1024],
            others: FxHashMap::default(),
            unpacked: FxHashMap::default(),
        }
    }

    #[inline(always)]
    fn of(&mut self, value: Packed) -> u32 {
        let small = value
            .as_int()
            .and_then(|int| self.small.get_mut(usize::try_from(int).ok()?));
        let number = match small {
            Some(number) => number,
            None => self.others.entry(value).or_insert(0),
        };
        if *number == 0 {
            self.count += 1;
            *number = self.count;
        }
        *number - 1
    }

    fn of_value(&mut self, value: &Value) -> u32 {
        if let Some(packed) = self.operations.events().find(value) {
            return self.of(packed);
        }
        let count = &mut self.count;
        *self.unpacked.entry(value.clone()).or_insert_with(|| {
            *count += 1;
            *count - 1
        })
    }

    fn of_int(&mut self, int: i64) -> u32 {
        match Packed::from_int(int) {
            Some(packed) => self.of(packed),
            None => self.of_value(&Value::Int(int)),
        }
    }
}

#[cfg(test)]
mod tests;
