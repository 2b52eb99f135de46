//! Indexes the pending calls by slot and by value, and counts the future calls on each value.

use crate::engines::search::Mask;
use crate::model::Access;

/// A call that has been invoked and has not returned.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pending {
    pub number: u32,
    /// Never a compare-and-set that changes nothing.
    pub access: Access<u32>,
    pub begins: u32,
    pub returns: u32,
    /// The call's slot, or its class if it is open.
    pub index: u32,
}

/// The reads and writes of one value.
#[derive(Debug, Clone)]
struct OfValue<M> {
    /// The slots of reads of the value. `writes` has those that write it.
    reads: M,
    writes: M,
    /// The number of future calls that observe the value. An open CAS counts forever.
    observers: i32,
    /// The number of those calls that must take effect.
    required: i32,
    /// The number of future calls that write the value.
    sources: i32,
}

/// The pending calls that will return.
#[derive(Debug)]
pub(super) struct Window<M> {
    /// How many slots the masks are made for.
    pub width: usize,
    slots: Vec<Pending>,
    free: M,
    /// The slots of reads and `Not` calls.
    pub observers: M,
    pub writes: M,
    pub cas: M,
    nots: M,
    values: Vec<OfValue<M>>,
    /// For each value, the slots of the CAS calls that expect it and of those that write it. Empty
    /// if the history has no CAS.
    cas_values: Vec<(M, M)>,
    /// For each value, the slots of its `Not` calls and the number of future ones. Empty if the
    /// history has none.
    not_values: Vec<(M, i32)>,
    /// The number of future `Not` calls.
    nots_ahead: i32,
}

impl<M: Mask> Window<M> {
    /// Creates a window for up to `width` pending calls and for values below `values`.
    pub(super) fn new(width: usize, values: usize) -> Self {
        let empty = || M::empty(width);
        let mut free = empty();
        (0..width as u32).for_each(|slot| free.flip(slot));
        let none = OfValue {
            reads: empty(),
            writes: empty(),
            observers: 0,
            required: 0,
            sources: 0,
        };
        Window {
            width,
            slots: Vec::new(),
            free,
            observers: empty(),
            writes: empty(),
            cas: empty(),
            nots: empty(),
            values: vec![none; values],
            cas_values: Vec::new(),
            not_values: Vec::new(),
            nots_ahead: 0,
        }
    }

    /// Registers a future call.
    pub(super) fn expect(&mut self, access: Access<u32>, open: bool) {
        let (empty, values) = (|| M::empty(self.width), self.values.len());
        match access {
            Access::Cas(old, _) => {
                self.cas_values.resize_with(values, || (empty(), empty()));
                self.values[old as usize].observers += i32::from(open);
            }
            Access::Not(_) => self.not_values.resize_with(values, || (empty(), 0)),
            Access::Read(_) | Access::Write(_) => {}
        }
        self.shift_ahead(access, open, 1);
    }

    /// Removes an invoked call from the future counts if `by` is -1, or undoes that if it is 1.
    #[inline]
    pub(super) fn shift_ahead(&mut self, access: Access<u32>, open: bool, by: i32) {
        if let Some(value) = access.finds().filter(|_| !open) {
            self.values[value as usize].observers += by;
            self.values[value as usize].required += by;
        }
        if let Some(value) = access.leaves() {
            self.values[value as usize].sources += by;
        }
        if let Access::Not(value) = access {
            self.not_values[value as usize].1 += by;
            self.nots_ahead += by;
        }
    }

    /// Returns the lowest free slot. The width guarantees that there is one.
    pub(super) fn free_slot(&self) -> u32 {
        self.free.slots().next().unwrap_or_default()
    }

    /// Puts a call in its slot, or takes it out.
    #[inline]
    pub(super) fn flip(&mut self, call: Pending) {
        let slot = call.index;
        match self.slots.get_mut(slot as usize) {
            Some(held) => *held = call,
            None => self.slots.push(call),
        }
        self.free.flip(slot);
        match call.access {
            Access::Read(value) => {
                self.observers.flip(slot);
                self.values[value as usize].reads.flip(slot);
            }
            Access::Write(value) => {
                self.writes.flip(slot);
                self.values[value as usize].writes.flip(slot);
            }
            Access::Cas(old, new) => {
                self.cas.flip(slot);
                self.cas_values[old as usize].0.flip(slot);
                self.cas_values[new as usize].1.flip(slot);
            }
            Access::Not(value) => {
                self.observers.flip(slot);
                self.nots.flip(slot);
                self.not_values[value as usize].0.flip(slot);
            }
        }
    }

    #[inline]
    pub(super) fn slot(&self, slot: u32) -> Pending {
        self.slots[slot as usize]
    }

    #[inline]
    pub(super) fn writes_of(&self, value: u32) -> &M {
        &self.values[value as usize].writes
    }

    /// Returns the slots of the CAS calls that expect `value`, unless there can be none.
    #[inline]
    pub(super) fn cas_from(&self, value: u32) -> Option<&M> {
        self.cas_values.get(value as usize).map(|(from, _)| from)
    }

    /// Returns the slots of the CAS calls with this access.
    pub(super) fn same_cas(&self, access: Access<u32>) -> M {
        let Access::Cas(old, new) = access else {
            return M::empty(self.width);
        };
        (self.cas_values[old as usize].0).and(&self.cas_values[new as usize].1)
    }

    /// Returns the pending observers that `value` satisfies.
    #[inline]
    pub(super) fn served(&self, value: u32) -> M {
        let reads = self.values[value as usize].reads.clone();
        match self.not_values.get(value as usize) {
            Some((refusing, _)) => reads.or(&self.nots.without(refusing)),
            None => reads,
        }
    }

    /// R2: returns the call that must return first, among those invoked before `moment`.
    #[inline]
    pub(super) fn earliest(&self, slots: &M, moment: u32) -> Option<Pending> {
        let calls = slots.slots().map(|slot| &self.slots[slot as usize]);
        let begun = calls.filter(|call| call.begins < moment);
        begun.min_by_key(|call| call.returns).copied()
    }

    /// R5: returns whether no remaining call can distinguish `value` from other unobserved values.
    #[inline]
    pub(super) fn is_dead(&self, value: u32, placed: &M) -> bool {
        let is_over = |(pending, ahead): &(M, i32)| *ahead == 0 && placed.contains_all(pending);
        self.values[value as usize].observers == 0
            && !self.is_observed_now(value, placed)
            && self.not_values.get(value as usize).is_none_or(is_over)
    }

    /// Returns whether no remaining call can see a write of `value`. The value must be dead, and no
    /// `Not` call may remain, because the write could satisfy it.
    #[inline]
    pub(super) fn is_never_seen(&self, value: u32, placed: &M) -> bool {
        self.nots_ahead == 0 && placed.contains_all(&self.nots) && self.is_dead(value, placed)
    }

    /// Returns whether a call must still observe `value`, but no future or unplaced call writes it.
    #[inline]
    pub(super) fn lacks(&self, value: u32, placed: &M) -> bool {
        let (of, cas) = (
            &self.values[value as usize],
            self.cas_values.get(value as usize),
        );
        (of.required > 0 || self.is_observed_now(value, placed))
            && of.sources == 0
            && placed.contains_all(&of.writes)
            && cas.is_none_or(|(_, to)| placed.contains_all(to))
    }

    /// Returns whether an unplaced pending call observes `value`.
    fn is_observed_now(&self, value: u32, placed: &M) -> bool {
        let is_left = |slots: &M| !placed.contains_all(slots);
        is_left(&self.values[value as usize].reads) || self.cas_from(value).is_some_and(is_left)
    }

    pub(super) fn bytes(&self) -> usize {
        let masks = 2 * (self.values.len() + self.cas_values.len()) + self.not_values.len();
        size_of_val(&self.values[..])
            + size_of_val(&self.cas_values[..])
            + size_of_val(&self.not_values[..])
            + masks * M::heap_bytes(self.width)
    }
}
