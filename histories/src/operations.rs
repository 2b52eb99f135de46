//! Pairs events into operations, and converts operations back to events.

use std::collections::HashSet;
use std::iter::FusedIterator;

use crate::event::{Event, EventType, Process};
use crate::events::{Events, NEMESIS, Packed, Symbol};
use crate::history::{FailedCas, History, Operation, Outcome, Point};
use crate::position::{Annotation, Position};
use crate::value::Value;

/// The only operation whose negative result some formats record as `fail`.
pub(crate) const CAS: &str = "cas";

/// Marks a missing completion in a pair.
const NONE: u32 = u32::MAX;

/// A history's client operations, in invocation order. Created by [`History::operations`]. Several
/// threads can read it at once.
///
/// An operation with an `info` completion, or none, has an unknown outcome ([`Outcome::Info`]). An
/// `ok` `cas` that returns nil or its own argument gets the output `true`, because some formats
/// record success that way.
#[derive(Debug, Clone)]
pub struct Operations<'a> {
    events: &'a Events,
    failed_cas: FailedCas,
    /// Positions of invocation and completion.
    pairs: Vec<[u32; 2]>,
    /// The symbol of `cas`, if there is one.
    cas: Option<Symbol>,
    /// Whether an `ok` `cas` keeps its recorded result.
    is_verbatim: bool,
}

/// An invocation or completion, as yielded by [`Operations::turns`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Turn {
    /// The operation's number.
    pub number: u32,
    /// The event's position in [`Events`].
    pub position: u32,
    /// True for the completion, false for the invocation.
    pub ends: bool,
    /// A slot below [`Operations::berths_len`], unique among the operations in flight. Callers can
    /// index their state by it instead of keeping a table of all operations.
    pub berth: u32,
}

/// An event's location in a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    /// The event's position in [`Events`].
    pub position: u32,
    /// The event's index.
    pub index: u64,
    /// The event's time in nanoseconds since the run's start.
    pub time_ns: u64,
}

/// An operation that is cheap to create and copy. Its symbols and packed values refer to its
/// history's tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PackedOperation {
    /// The calling process.
    pub process: u64,
    /// The operation's name.
    pub f: Symbol,
    /// The key, or nil if there is none.
    pub key: Packed,
    /// The argument.
    pub input: Packed,
    /// The result (nil unless the outcome is `Ok`).
    pub output: Packed,
    /// How it ended; `Info` also when no completion was recorded.
    pub outcome: Outcome,
    /// When it was invoked.
    pub invoked: Place,
    /// When its completion was recorded.
    pub ended: Option<Place>,
}

impl History {
    /// Returns the client operations in invocation order.
    ///
    /// The history should pass [`History::validate`], as every reader's result does. Otherwise,
    /// completions without an invocation are ignored.
    pub fn operations(&self) -> Operations<'_> {
        let pairs = self.events.pairs.clone();
        Operations {
            events: &self.events,
            failed_cas: self.failed_cas,
            pairs: pairs.unwrap_or_else(|| pair(&self.events)),
            cas: self.events.symbol(CAS),
            is_verbatim: false,
        }
    }

    /// Builds a history from operations. [`History::operations`] returns them in invocation order,
    /// with ties in the order given.
    ///
    /// Unlike in a recorded history, a process may have several operations open, and an operation
    /// may end before it begins. This allows testing a checker's input validation. An invocation
    /// precedes a completion with the same index. An operation with a known outcome but no end
    /// completes after all other events.
    pub fn from_operations(operations: &[Operation]) -> History {
        let mut history = History::default();
        history.rebuild(operations, &HashSet::new());
        history
    }

    /// Replaces the events by those of `operations`, as [`History::from_operations`] makes them.
    /// An operation stays final if its invocation keeps its index.
    pub fn replace_operations(&mut self, operations: &[Operation]) {
        self.rebuild(operations, &self.operations().finals().collect());
    }

    /// Marks as final the operations whose invocations have these indexes, and keeps only the
    /// clients' events.
    pub fn mark_finals(&mut self, finals: &HashSet<u64>) {
        self.rebuild(&self.operations().to_vec(), finals);
    }

    fn rebuild(&mut self, operations: &[Operation], finals: &HashSet<u64>) {
        let points = operations
            .iter()
            .flat_map(|operation| operation.ended.into_iter().chain([operation.invoked]));
        let last = points.max().unwrap_or_default();
        let mut events: Vec<(Event, u32, usize)> = Vec::with_capacity(operations.len() * 2);
        for (number, operation) in operations.iter().enumerate() {
            let (invocation, completion) = events_of(operation, last);
            events.push((invocation, operation.line.unwrap_or(0), number));
            events.extend(completion.map(|completion| (completion, 0, number)));
        }
        events.sort_by_key(|(event, ..)| (event.index, event.kind != EventType::Invoke));
        let mut columns = Events::new();
        let mut pairs: Vec<[u32; 2]> = vec![[NONE; 2]; operations.len()];
        for (event, line, number) in &events {
            let completes = usize::from(event.kind != EventType::Invoke);
            pairs[*number][completes] = columns.next_position();
            let annotation = Annotation {
                position: Position::default(),
                is_final: finals.contains(&operations[*number].invoked.index),
            };
            columns.push_with_line(event, annotation, *line);
        }
        pairs.sort_unstable();
        columns.pairs = Some(pairs);
        columns.client_names = std::mem::take(&mut self.events.client_names);
        self.events = columns;
    }
}

/// Returns an operation's invocation and completion events.
fn events_of(operation: &Operation, last: Point) -> (Event, Option<Event>) {
    let ended = operation
        .ended
        .or_else(|| (operation.outcome != Outcome::Info).then_some(last.after()));
    let mut invocation = Event {
        index: operation.invoked.index,
        time_ns: operation.invoked.time_ns,
        key: operation.key.clone(),
        ..Event::new(
            Process::Client(operation.process),
            EventType::Invoke,
            operation.f.clone(),
            operation.input.clone(),
        )
    };
    let mut completion = ended.map(|ended| Event {
        index: ended.index,
        time_ns: ended.time_ns,
        kind: operation.outcome.into(),
        value: operation.output.clone(),
        ..invocation.clone()
    });
    let last = completion.as_mut().unwrap_or(&mut invocation);
    last.node.clone_from(&operation.node);
    last.error.clone_from(&operation.error);
    last.path.clone_from(&operation.path);
    (invocation, completion)
}

/// Finds the completion of each invocation.
fn pair(events: &Events) -> Vec<[u32; 2]> {
    let mut pairs: Vec<[u32; 2]> = Vec::with_capacity(events.len() / 2 + 1);
    // The operation that each process has open, by number; NONE for none.
    let mut open: Vec<u32> = vec![NONE; events.processes.len()];
    let rows = events.kinds.iter().zip(&events.slots);
    for (position, (kind, slot)) in (0_u32..).zip(rows) {
        if *slot == NEMESIS {
            continue;
        }
        let open = &mut open[*slot as usize];
        if *kind == EventType::Invoke {
            *open = pairs.len() as u32;
            pairs.push([position, NONE]);
        } else if *open != NONE {
            pairs[*open as usize][1] = position;
            *open = NONE;
        }
    }
    pairs
}

impl<'a> Operations<'a> {
    /// Gives an `ok` `cas` the result that was recorded, for a model with conventions of its own.
    #[must_use]
    pub fn verbatim(mut self) -> Self {
        self.is_verbatim = true;
        self
    }

    /// Returns the number of operations.
    #[inline]
    pub fn len(&self) -> usize {
        self.pairs.len()
    }

    /// Returns true if there are no operations.
    pub fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    /// Returns the underlying events.
    #[inline]
    pub fn events(&self) -> &'a Events {
        self.events
    }

    /// Returns the name of a symbol.
    ///
    /// # Panics
    ///
    /// May panic if the symbol belongs to another history.
    #[inline]
    pub fn symbol_name(&self, symbol: Symbol) -> &'a str {
        self.events.symbol_name(symbol)
    }

    /// Unpacks a value.
    ///
    /// # Panics
    ///
    /// May panic if the value belongs to another history.
    pub fn value_of(&self, packed: Packed) -> Value {
        self.events.value_of(packed)
    }

    /// Returns the event positions of an operation's invocation and completion.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    #[inline]
    pub fn positions(&self, number: usize) -> (usize, Option<usize>) {
        let [invoked, ended] = self.pairs[number];
        (invoked as usize, (ended != NONE).then_some(ended as usize))
    }

    /// Returns an operation's outcome and result. The result is nil unless the outcome is `Ok`.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    #[inline(always)]
    pub fn outcome(&self, number: usize) -> (Outcome, Packed) {
        let (invoked, ended) = self.positions(number);
        match ended {
            Some(ended) => self.result(invoked, ended),
            None => (Outcome::Info, Packed::NIL),
        }
    }

    /// Returns an operation's position in the system's log, which is empty if none was recorded.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    pub fn log_position(&self, number: usize) -> Position {
        let (_, ended) = self.positions(number);
        ended.map_or_else(Position::default, |ended| self.events.log_position(ended))
    }

    /// Iterates over the indexes of the invocations of the final operations: those whose invocation
    /// or completion has Jepsen's mark `:final? true`.
    pub fn finals(&self) -> impl Iterator<Item = u64> + '_ {
        let is_marked = |at: &u32| self.events.annotation(*at as usize).is_final;
        let pairs = self.pairs.iter().filter(move |it| it.iter().any(is_marked));
        pairs.map(|[invoked, _]| self.events.index(*invoked as usize))
    }

    /// Returns an operation's process and the locations of its invocation and completion.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    #[inline]
    pub fn span(&self, number: usize) -> (u64, Place, Option<Place>) {
        let (invoked, ended) = self.positions(number);
        let process = self.events.processes.client(self.events.slots[invoked]);
        let ended = ended.map(|ended| self.place(ended));
        (process, self.place(invoked), ended)
    }

    /// Returns an operation in packed form.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    #[inline]
    pub fn packed(&self, number: usize) -> PackedOperation {
        let (invoked, ended) = self.positions(number);
        let events = self.events;
        let f = events.fs[invoked];
        let (outcome, output) = self.outcome(number);
        PackedOperation {
            process: events.processes.client(events.slots[invoked]),
            f,
            key: events.key(invoked),
            input: events.values[invoked],
            output,
            outcome,
            invoked: self.place(invoked),
            ended: ended.map(|ended| self.place(ended)),
        }
    }

    /// Returns an operation with its names and values unpacked.
    ///
    /// # Panics
    ///
    /// Panics if `number` is out of bounds.
    pub fn get(&self, number: usize) -> Operation {
        let packed = self.packed(number);
        let (invoked, ended) = self.positions(number);
        let events = self.events;
        let name = |symbol: Symbol| events.shared_name(symbol);
        let node = ended.and_then(|ended| events.node(ended));
        let error = ended.and_then(|ended| events.error(ended));
        let path = ended.map_or(&[][..], |ended| events.path(ended));
        let path = if path.is_empty() {
            events.path(invoked)
        } else {
            path
        };
        Operation {
            process: packed.process,
            f: name(packed.f),
            key: (!packed.key.is_nil()).then(|| events.value_of(packed.key)),
            input: events.value_of(packed.input),
            output: events.value_of(packed.output),
            outcome: packed.outcome,
            invoked: packed.invoked.point(),
            ended: packed.ended.map(Place::point),
            node: node.or_else(|| events.node(invoked)).map(name),
            error: error.or_else(|| events.error(invoked)).map(name),
            path: path.iter().copied().map(name).collect(),
            line: events.line(invoked),
        }
    }

    /// Iterates over all invocations and completions in event order.
    pub fn turns(&self) -> Turns<'_> {
        let number_of = match self.events.pairs.is_some() {
            true => self.by_position(),
            false => vec![NONE; self.berths_len()],
        };
        Turns {
            operations: self,
            given: self.events.pairs.is_some(),
            number_of,
            next: 0,
            position: 0,
        }
    }

    /// Returns the number of berths, the slots for operations in flight.
    pub fn berths_len(&self) -> usize {
        match self.events.pairs.is_some() {
            true => self.len(),
            false => self.events.processes.len(),
        }
    }

    /// Maps each event position to the operation that completes there, or to `NONE`.
    fn by_position(&self) -> Vec<u32> {
        let mut number_of = vec![NONE; self.events.len()];
        for (number, [_, ended]) in (0_u32..).zip(&self.pairs) {
            if let Some(at) = number_of.get_mut(*ended as usize) {
                *at = number;
            }
        }
        number_of
    }

    /// Iterates over the operations in invocation order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = Operation> + ExactSizeIterator + Clone {
        (0..self.len()).map(|number| self.get(number))
    }

    /// Collects the operations in invocation order.
    pub fn to_vec(&self) -> Vec<Operation> {
        self.iter().collect()
    }

    /// Derives the outcome and result from the completion at `ended`.
    #[inline(always)]
    fn result(&self, invoked: usize, ended: usize) -> (Outcome, Packed) {
        let value = self.events.values[ended];
        let cas = Some(self.events.fs[invoked]) == self.cas;
        let has_no_result = || value.is_nil() || value == self.events.values[invoked];
        match self.events.kinds[ended] {
            EventType::Ok if cas && !self.is_verbatim && has_no_result() => {
                (Outcome::Ok, Packed::TRUE)
            }
            EventType::Ok => (Outcome::Ok, value),
            EventType::Fail
                if cas
                    && self.failed_cas == FailedCas::Observed
                    && self.events.error(ended).is_none() =>
            {
                (Outcome::Ok, Packed::FALSE)
            }
            EventType::Fail => (Outcome::Fail, Packed::NIL),
            EventType::Info | EventType::Invoke => (Outcome::Info, Packed::NIL),
        }
    }

    #[inline]
    fn place(&self, position: usize) -> Place {
        Place {
            position: position as u32,
            index: self.events.index(position),
            time_ns: self.events.times[position],
        }
    }
}

impl Place {
    /// Returns the index and time.
    pub fn point(self) -> Point {
        Point {
            index: self.index,
            time_ns: self.time_ns,
        }
    }
}

impl Point {
    /// The next index, at the same time.
    fn after(self) -> Point {
        Point {
            index: self.index.saturating_add(1),
            ..self
        }
    }
}

impl<'a> IntoIterator for &'a Operations<'_> {
    type Item = Operation;
    type IntoIter = Box<dyn Iterator<Item = Operation> + Send + 'a>;

    fn into_iter(self) -> Self::IntoIter {
        Box::new(self.iter())
    }
}

/// An iterator over invocations and completions.
///
/// If events are paired by process, each process has at most one operation in flight, which is
/// tracked by process slot. Explicit pairs are tracked by the position of their completion.
#[derive(Debug, Clone)]
pub struct Turns<'a> {
    operations: &'a Operations<'a>,
    given: bool,
    number_of: Vec<u32>,
    /// The operation that begins next.
    next: u32,
    position: u32,
}

impl Iterator for Turns<'_> {
    type Item = Turn;

    #[inline]
    fn next(&mut self) -> Option<Turn> {
        let events = self.operations.events;
        loop {
            let position = self.position;
            let slot = *events.slots.get(position as usize)?;
            self.position += 1;
            let begins = self.operations.pairs.get(self.next as usize);
            if begins.is_some_and(|[invoked, _]| *invoked == position) {
                let number = self.next;
                self.next += 1;
                if !self.given {
                    self.number_of[slot as usize] = number;
                }
                return Some(self.turn(number, position, slot, false));
            }
            if slot == NEMESIS {
                continue;
            }
            let at = if self.given { position } else { slot };
            let number = std::mem::replace(&mut self.number_of[at as usize], NONE);
            if number != NONE {
                return Some(self.turn(number, position, slot, true));
            }
        }
    }
}

impl Turns<'_> {
    #[inline]
    fn turn(&self, number: u32, position: u32, slot: u32, ends: bool) -> Turn {
        Turn {
            number,
            position,
            ends,
            berth: if self.given { number } else { slot },
        }
    }
}

impl FusedIterator for Turns<'_> {}

pub(crate) fn point(event: &Event) -> Point {
    Point {
        index: event.index,
        time_ns: event.time_ns,
    }
}
