//! Indexes the pending calls by slot and by value, and counts the future calls on each value.

use super::supply::{NO_CLASS, Supply, Used};
use crate::registers::Access;
use crate::search::Mask;

/// A pending call.
#[derive(Debug, Clone, Copy)]
pub(super) struct Slot {
    pub access: Access<u32>,
    pub begins: u64,
    /// The return time. Only the relative order matters.
    pub deadline: u64,
    pub call: u32,
}

/// The calls on one value.
#[derive(Debug, Clone)]
pub(super) struct OfValue<M> {
    /// The slots of reads of the value.
    pub reads: M,
    /// The slots of writes of the value.
    pub writes: M,
    /// The class of open writes of the value.
    pub open_writes: u32,
    /// The number of future calls that observe the value. An open CAS counts forever.
    observers: u32,
    /// The number of those calls that must take effect.
    required: u32,
    /// The number of future calls that write the value.
    sources: u32,
}

/// The CAS calls on one value.
#[derive(Debug, Clone)]
pub(super) struct CasOfValue<M> {
    /// The slots of CAS calls that expect the value. `to` has those that write it.
    pub from: M,
    pub to: M,
    /// The first class of open CAS calls that expect the value. `open_to` is the first to write it.
    pub open_from: u32,
    pub open_to: u32,
}

/// The `Not` calls on one value.
#[derive(Debug, Clone)]
struct NotOfValue<M> {
    under_way: M,
    ahead: u32,
}

/// The pending calls.
#[derive(Debug)]
pub(super) struct Window<M> {
    /// How many slots the masks are made for.
    width: usize,
    slots: Vec<Slot>,
    occupied: M,
    pub reads: M,
    pub writes: M,
    pub cas: M,
    pub nots: M,
    values: Vec<OfValue<M>>,
    /// Empty before the first cas.
    cas_values: Vec<CasOfValue<M>>,
    /// Empty before the first `Not` call.
    not_values: Vec<NotOfValue<M>>,
    /// The number of future and pending `Not` calls.
    nots_left: u32,
}

/// Turns a CAS that changes nothing into a read.
pub(super) fn plain(access: Access<u32>) -> Access<u32> {
    match access {
        Access::Cas(old, new) if old == new => Access::Read(old),
        other => other,
    }
}

impl<M: Mask> Window<M> {
    pub(super) fn new(width: usize) -> Self {
        let empty = M::empty(width);
        Window {
            width,
            slots: Vec::new(),
            occupied: empty.clone(),
            reads: empty.clone(),
            writes: empty.clone(),
            cas: empty.clone(),
            nots: empty,
            values: Vec::new(),
            cas_values: Vec::new(),
            not_values: Vec::new(),
            nots_left: 0,
        }
    }

    /// Makes room for all values below `values`.
    pub(super) fn make_room(&mut self, values: usize) {
        if self.values.len() < values {
            let empty = M::empty(self.width);
            let none = OfValue {
                reads: empty.clone(),
                writes: empty,
                open_writes: NO_CLASS,
                observers: 0,
                required: 0,
                sources: 0,
            };
            self.values.resize(values, none);
        }
    }

    fn make_room_for_cas(&mut self) {
        if self.cas_values.len() < self.values.len() {
            let empty = M::empty(self.width);
            let none = CasOfValue {
                from: empty.clone(),
                to: empty,
                open_from: NO_CLASS,
                open_to: NO_CLASS,
            };
            self.cas_values.resize(self.values.len(), none);
        }
    }

    fn make_room_for_nots(&mut self) {
        if self.not_values.len() < self.values.len() {
            let none = NotOfValue {
                under_way: M::empty(self.width),
                ahead: 0,
            };
            self.not_values.resize(self.values.len(), none);
        }
    }

    /// Registers a future call.
    pub(super) fn expect(&mut self, access: Access<u32>, open: bool) {
        match access {
            Access::Cas(old, _) if open => self.values[old as usize].observers += 1,
            Access::Not(_) => {
                self.make_room_for_nots();
                self.nots_left += 1;
            }
            _ => {}
        }
        self.shift_ahead(access, open, 1);
    }

    /// Removes an invoked call from the future counts. An open CAS still counts as an observer, and
    /// a `Not` call counts until it [returns](Window::shift_nots).
    pub(super) fn mark_invoked(&mut self, access: Access<u32>, open: bool) {
        self.shift_ahead(access, open, -1);
    }

    /// Undoes [`mark_invoked`](Window::mark_invoked).
    pub(super) fn undo_invoked(&mut self, access: Access<u32>, open: bool) {
        self.shift_ahead(access, open, 1);
    }

    #[inline]
    fn shift_ahead(&mut self, access: Access<u32>, open: bool, by: i32) {
        let shift = |number: &mut u32| *number = number.wrapping_add_signed(by);
        match access {
            Access::Read(value) => {
                let of = &mut self.values[value as usize];
                shift(&mut of.observers);
                shift(&mut of.required);
            }
            Access::Write(value) => shift(&mut self.values[value as usize].sources),
            Access::Cas(old, new) => {
                if !open {
                    let of = &mut self.values[old as usize];
                    shift(&mut of.observers);
                    shift(&mut of.required);
                }
                shift(&mut self.values[new as usize].sources);
            }
            Access::Not(value) => shift(&mut self.not_values[value as usize].ahead),
        }
    }

    /// Records the return of a `Not` call if `by` is -1, or undoes it if `by` is 1.
    pub(super) fn shift_nots(&mut self, by: i32) {
        self.nots_left = self.nots_left.wrapping_add_signed(by);
    }

    /// Returns the lowest free slot, or `None` if all are occupied.
    pub(super) fn free_slot(&self) -> Option<u32> {
        self.occupied
            .words()
            .iter()
            .position(|&word| word != u64::MAX)
            .map(|at| at as u32 * 64 + self.occupied.words()[at].trailing_ones())
    }

    /// Puts a call in a slot.
    pub(super) fn occupy(&mut self, slot: u32, call: Slot) {
        if self.slots.len() <= slot as usize {
            self.slots.resize(slot as usize + 1, call);
        }
        self.slots[slot as usize] = call;
        self.occupied.add(slot);
        match call.access {
            Access::Read(value) => {
                self.reads.add(slot);
                self.values[value as usize].reads.add(slot);
            }
            Access::Write(value) => {
                self.writes.add(slot);
                self.values[value as usize].writes.add(slot);
            }
            Access::Cas(old, new) => {
                self.make_room_for_cas();
                self.cas.add(slot);
                self.cas_values[old as usize].from.add(slot);
                self.cas_values[new as usize].to.add(slot);
            }
            Access::Not(value) => {
                self.make_room_for_nots();
                self.nots.add(slot);
                self.not_values[value as usize].under_way.add(slot);
            }
        }
    }

    /// Frees a slot.
    pub(super) fn vacate(&mut self, slot: u32) {
        self.occupied.remove(slot);
        match self.slots[slot as usize].access {
            Access::Read(value) => {
                self.reads.remove(slot);
                self.values[value as usize].reads.remove(slot);
            }
            Access::Write(value) => {
                self.writes.remove(slot);
                self.values[value as usize].writes.remove(slot);
            }
            Access::Cas(old, new) => {
                self.cas.remove(slot);
                self.cas_values[old as usize].from.remove(slot);
                self.cas_values[new as usize].to.remove(slot);
            }
            Access::Not(value) => {
                self.nots.remove(slot);
                self.not_values[value as usize].under_way.remove(slot);
            }
        }
    }

    #[inline]
    pub(super) fn slot(&self, slot: u32) -> &Slot {
        &self.slots[slot as usize]
    }

    #[inline]
    pub(super) fn value(&self, value: u32) -> &OfValue<M> {
        &self.values[value as usize]
    }

    /// Returns the CAS calls on `value`, or `None` before the first CAS.
    #[inline]
    pub(super) fn cas_value(&self, value: u32) -> Option<&CasOfValue<M>> {
        self.cas_values.get(value as usize)
    }

    /// Returns the pending observers that `value` satisfies.
    #[inline]
    pub(super) fn served(&self, value: u32) -> M {
        let mut served = self.values[value as usize].reads.clone();
        if !self.nots.is_empty() {
            match self.not_values.get(value as usize) {
                Some(of) => served.add_all(&self.nots.without(&of.under_way)),
                None => served.add_all(&self.nots),
            }
        }
        served
    }

    /// Returns the subset of `slots` whose calls were invoked before `moment`.
    #[inline]
    pub(super) fn begun_before(&self, slots: &M, moment: u64) -> M {
        let mut begun = slots.clone();
        for slot in slots.slots() {
            if self.slots[slot as usize].begins >= moment {
                begun.remove(slot);
            }
        }
        begun
    }

    /// R2: returns the slot whose call must return first.
    #[inline]
    pub(super) fn earliest(&self, slots: &M) -> Option<u32> {
        let deadline = |slot: &u32| self.slots[*slot as usize].deadline;
        slots.slots().min_by_key(deadline)
    }

    /// Returns whether any future or unplaced `Not` call remains.
    pub(super) fn has_unplaced_not(&self, placed: &M) -> bool {
        self.nots_left > 0 && (self.nots_left > self.nots.len() || !placed.contains_all(&self.nots))
    }

    /// R5: returns whether no remaining call can distinguish `value` from other unobserved values.
    #[inline]
    pub(super) fn is_dead(&self, value: u32, placed: &M) -> bool {
        let of = &self.values[value as usize];
        of.observers == 0
            && !self.is_observed_now(value, placed)
            && !self.is_ruled_out(value, placed)
    }

    /// R6: returns whether a call must still observe `value` but no remaining call can write it.
    #[inline]
    pub(super) fn is_doomed(&self, value: u32, placed: &M, used: Used, supply: &Supply) -> bool {
        let of = &self.values[value as usize];
        (of.required > 0 || self.is_observed_now(value, placed))
            && !self.has_source(value, placed, used, supply)
    }

    /// Returns whether an unplaced pending call observes `value`.
    fn is_observed_now(&self, value: u32, placed: &M) -> bool {
        !placed.contains_all(&self.values[value as usize].reads)
            || self
                .cas_value(value)
                .is_some_and(|of| !placed.contains_all(&of.from))
    }

    /// Returns whether a future or unplaced `Not(value)` call remains.
    fn is_ruled_out(&self, value: u32, placed: &M) -> bool {
        self.not_values
            .get(value as usize)
            .is_some_and(|of| of.ahead > 0 || !placed.contains_all(&of.under_way))
    }

    fn has_source(&self, value: u32, placed: &M, used: Used, supply: &Supply) -> bool {
        let of = &self.values[value as usize];
        let is_left = |slots: &M| !placed.contains_all(slots);
        if of.sources > 0 || is_left(&of.writes) {
            return true;
        }
        let is_open = |class| supply.next(used, class).is_some();
        if of.open_writes != NO_CLASS && is_open(of.open_writes) {
            return true;
        }
        let Some(cas) = self.cas_value(value) else {
            return false;
        };
        let mut class = cas.open_to;
        while class != NO_CLASS {
            if is_open(class) {
                return true;
            }
            class = supply.classes()[class as usize].next_to;
        }
        is_left(&cas.to)
    }

    /// Returns the class of open calls with this access.
    pub(super) fn class(&self, access: Access<u32>, supply: &Supply) -> Option<u32> {
        match access {
            Access::Write(value) => {
                let class = self.values[value as usize].open_writes;
                (class != NO_CLASS).then_some(class)
            }
            Access::Cas(old, _) => {
                let mut class = self.cas_value(old)?.open_from;
                while class != NO_CLASS {
                    let of = &supply.classes()[class as usize];
                    if of.access == access {
                        return Some(class);
                    }
                    class = of.next_from;
                }
                None
            }
            Access::Read(_) | Access::Not(_) => None,
        }
    }

    /// Returns the class for `access`, creating it if needed. `access` must be a write or a CAS.
    pub(super) fn class_or_new(&mut self, access: Access<u32>, supply: &mut Supply) -> u32 {
        if let Some(class) = self.class(access, supply) {
            return class;
        }
        let class = supply.add_class(access);
        self.link(class, supply);
        class
    }

    /// Rebuilds the links from values to classes after compaction has renumbered the classes.
    pub(super) fn relink(&mut self, before: &[Access<u32>], supply: &mut Supply) {
        for access in before {
            match *access {
                Access::Write(value) => self.values[value as usize].open_writes = NO_CLASS,
                Access::Cas(old, new) => {
                    self.cas_values[old as usize].open_from = NO_CLASS;
                    self.cas_values[new as usize].open_to = NO_CLASS;
                }
                Access::Read(_) | Access::Not(_) => {}
            }
        }
        for class in 0..supply.classes().len() as u32 {
            self.link(class, supply);
        }
    }

    fn link(&mut self, class: u32, supply: &mut Supply) {
        match supply.classes()[class as usize].access {
            Access::Write(value) => {
                self.values[value as usize].open_writes = class;
                if self
                    .cas_value(value)
                    .is_some_and(|of| of.open_from != NO_CLASS)
                {
                    supply.joints.push(value);
                }
            }
            Access::Cas(old, new) => {
                self.make_room_for_cas();
                let from = std::mem::replace(&mut self.cas_values[old as usize].open_from, class);
                let to = std::mem::replace(&mut self.cas_values[new as usize].open_to, class);
                supply.set_links(class, from, to);
                if from == NO_CLASS && self.values[old as usize].open_writes != NO_CLASS {
                    supply.joints.push(old);
                }
            }
            Access::Read(_) | Access::Not(_) => {}
        }
    }

    /// Returns whether an unused open CAS expects `value`.
    pub(super) fn has_open_from(&self, value: u32, used: Used, supply: &Supply) -> bool {
        let mut class = self.cas_value(value).map_or(NO_CLASS, |of| of.open_from);
        while class != NO_CLASS {
            if supply.next(used, class).is_some() {
                return true;
            }
            class = supply.classes()[class as usize].next_from;
        }
        false
    }

    pub(super) fn bytes(&self) -> usize {
        let heap = self.reads.heap_bytes();
        self.slots.capacity() * size_of::<Slot>()
            + self.values.capacity() * (size_of::<OfValue<M>>() + 2 * heap)
            + self.cas_values.capacity() * (size_of::<CasOfValue<M>>() + 2 * heap)
            + self.not_values.capacity() * (size_of::<NotOfValue<M>>() + heap)
    }
}
