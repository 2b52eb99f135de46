//! Columnar event storage. An event takes about 28 bytes, plus 8 if the history has keys. Names and
//! values are interned.

mod copy;
mod intern;
mod list;
mod packed;
mod positions;
mod processes;
mod steps;
mod values;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

pub use intern::Symbol;
pub use list::List;
pub use packed::Packed;

pub(crate) use intern::Symbols;
pub(crate) use positions::Positions;
pub(crate) use processes::{NEMESIS, Processes};
pub(crate) use steps::Steps;
pub(crate) use values::Values;

use crate::event::{Event, EventType, Process};
use crate::naming::Naming;
use crate::position::{Annotation, Position};
use crate::value::Value;

/// The maximum number of events in a history.
pub(crate) const EVENTS_MAX: usize = u32::MAX as usize - 1;

/// Caps one reservation, because an estimate from the start of a file can be wrong.
const RESERVED_EVENTS_MAX: usize = 1 << 24;

/// The events of a history, in order, each at a position from 0.
///
/// Each field is a column. Names of operations, nodes and errors are [`Symbol`]s and values are
/// [`Packed`]. Both refer to this history's tables. [`Events::get`] assembles an [`Event`]; use the
/// columns directly to scan millions of events.
///
/// Equality compares the events. It ignores interned IDs and source line numbers.
#[derive(Clone, Default)]
pub struct Events {
    pub(crate) times: Vec<u64>,
    /// Nil means no key. The column may stop after the last event that has a key.
    pub(crate) keys: Vec<Packed>,
    pub(crate) values: Vec<Packed>,
    pub(crate) fs: Vec<Symbol>,
    /// Each event's process, as an index into `processes`.
    pub(crate) slots: Vec<u32>,
    pub(crate) kinds: Vec<EventType>,
    pub(crate) indexes: Steps,
    /// 0 for an event that was not read from a line.
    pub(crate) lines: Steps,
    /// The node's symbol plus one, or 0 for none. May stop after the last event that has a node.
    pub(crate) nodes: Vec<u32>,
    /// The position and error of each event that has an error.
    pub(crate) errors: Vec<(u32, Symbol)>,
    /// For each event with a path: its position and the path's end offset in `path_nodes`.
    pub(crate) paths: Vec<(u32, u32)>,
    pub(crate) path_nodes: Vec<Symbol>,
    /// Log positions reported by the system under test, and the marks of final operations.
    pub(crate) positions: Positions,
    /// The positions of the nemesis' events.
    pub(crate) nemesis: Vec<u32>,
    pub(crate) processes: Processes,
    /// What the file calls the client of each process, where that is not its number.
    pub client_names: BTreeMap<u64, String>,
    pub(crate) symbols: Symbols,
    pub(crate) table: Values,
    /// Descriptions of the repairs made while reading the file.
    pub(crate) notes: Vec<String>,
    /// The fields of the file that were left out.
    pub(crate) extras: Vec<crate::formats::fields::Extra>,
    /// Whether a client's value was written with an EDN set.
    pub(crate) has_sets: bool,
    /// Whether every value is a pair, and the file lacks the invocations that would tell why.
    pub(crate) may_hide_keys: bool,
    /// Whether each client has its events in one piece, and only the file gives their order.
    pub(crate) may_be_joined: bool,
    /// Whether the reader made up the invocations, because the file has none.
    pub(crate) lacks_invocations: bool,
    /// What is known of the files, if they list whole operations.
    pub(crate) origin: Option<Arc<crate::records::Origin>>,
    /// What the file calls its events, where that differs from `indexes`.
    pub(crate) naming: Naming,
    /// Explicit invocation and completion pairs. If `None`, events are paired by process.
    pub(crate) pairs: Option<Vec<[u32; 2]>>,
}

impl Events {
    /// Creates an empty list of events.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of events.
    #[inline]
    pub fn len(&self) -> usize {
        self.times.len()
    }

    /// Returns true if there are no events.
    pub fn is_empty(&self) -> bool {
        self.times.is_empty()
    }

    /// Appends an event. A nil key counts as no key.
    ///
    /// # Panics
    ///
    /// Panics if there are already `EVENTS_MAX` events, which take more than 150 GB.
    pub fn push(&mut self, event: Event) {
        self.push_at(event, Position::default());
    }

    /// Appends an event with its position in the system's log.
    ///
    /// # Panics
    ///
    /// See [`Events::push`].
    pub fn push_at(&mut self, event: Event, position: Position) {
        self.push_with_line(&event, position, 0);
    }

    /// Returns the event at `position`.
    ///
    /// # Panics
    ///
    /// Panics if `position` is out of bounds.
    pub fn get(&self, position: usize) -> Event {
        let name = |symbol: Symbol| self.symbols.name(symbol).clone();
        let key = self.key(position);
        Event {
            index: self.index(position),
            time_ns: self.times[position],
            process: self.process(position),
            kind: self.kinds[position],
            f: name(self.fs[position]),
            key: (!key.is_nil()).then(|| self.value_of(key)),
            value: self.value_of(self.values[position]),
            node: self.node(position).map(name),
            error: self.error(position).map(name),
            path: self.path(position).iter().copied().map(name).collect(),
        }
    }

    /// Returns the last event.
    pub fn last(&self) -> Option<Event> {
        self.len().checked_sub(1).map(|last| self.get(last))
    }

    /// Iterates over the events in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = Event> + ExactSizeIterator + Clone {
        (0..self.len()).map(|at| self.get(at))
    }

    /// Iterates over the nemesis events in order, without scanning client events.
    pub fn nemesis(&self) -> impl Iterator<Item = Event> + '_ {
        self.nemesis.iter().map(|at| self.get(*at as usize))
    }

    /// Returns the positions of the nemesis events, in order.
    pub(crate) fn nemesis_positions(&self) -> &[u32] {
        &self.nemesis
    }

    /// Returns the index of the event at `position`.
    #[inline]
    pub fn index(&self, position: usize) -> u64 {
        self.indexes.get(position)
    }

    /// Returns the 1-based source line of the event at `position`.
    #[inline]
    pub fn line(&self, position: usize) -> Option<u32> {
        match self.lines.get(position) {
            0 => None,
            line => Some(u32::try_from(line).unwrap_or(u32::MAX)),
        }
    }

    /// Returns the process of the event at `position`.
    #[inline]
    pub fn process(&self, position: usize) -> Process {
        self.processes.process(self.slots[position])
    }

    /// Returns what the file calls the client of a process.
    pub fn client(&self, process: u64) -> String {
        (self.client_names.get(&process).cloned()).unwrap_or_else(|| process.to_string())
    }

    /// Returns the node of the event at `position`.
    #[inline]
    pub fn node(&self, position: usize) -> Option<Symbol> {
        let node = self.nodes.get(position).copied()?;
        node.checked_sub(1).map(Symbol)
    }

    /// Returns the error of the event at `position`.
    pub fn error(&self, position: usize) -> Option<Symbol> {
        let at = self
            .errors
            .binary_search_by_key(&position, |(at, _)| *at as usize);
        at.ok().map(|at| self.errors[at].1)
    }

    /// Returns the path of the event at `position`.
    pub(crate) fn path(&self, position: usize) -> &[Symbol] {
        let found = self
            .paths
            .binary_search_by_key(&position, |(at, _)| *at as usize);
        let Ok(at) = found else {
            return &[];
        };
        let begin = at.checked_sub(1).map_or(0, |before| self.paths[before].1);
        &self.path_nodes[begin as usize..self.paths[at].1 as usize]
    }

    /// Returns the event's position in the system's log, which is empty if none was recorded.
    pub fn log_position(&self, position: usize) -> Position {
        self.annotation(position).position
    }

    pub(crate) fn annotation(&self, position: usize) -> Annotation {
        self.positions.get(position)
    }

    /// Iterates over the recorded log positions in event order, each after its event's position.
    pub fn log_positions(&self) -> impl Iterator<Item = (usize, Position)> + '_ {
        let rows = self.positions.iter();
        let rows = rows.map(|(event, row)| (event as usize, row.position));
        rows.filter(|(_, position)| *position != Position::default())
    }

    /// Returns the column of times, in nanoseconds.
    pub fn times_ns(&self) -> &[u64] {
        &self.times
    }

    /// Returns the column of event types.
    pub fn kinds(&self) -> &[EventType] {
        &self.kinds
    }

    /// Returns the column of operation names.
    pub fn fs(&self) -> &[Symbol] {
        &self.fs
    }

    /// Returns the key of the event at `position`, or nil if it has none.
    #[inline]
    pub fn key(&self, position: usize) -> Packed {
        self.keys.get(position).copied().unwrap_or(Packed::NIL)
    }

    /// Returns the column of values.
    pub fn values(&self) -> &[Packed] {
        &self.values
    }

    /// Returns the name of a symbol.
    ///
    /// # Panics
    ///
    /// May panic if the symbol belongs to another history.
    #[inline]
    pub fn symbol_name(&self, symbol: Symbol) -> &str {
        self.symbols.name(symbol)
    }

    /// Returns the symbol for `name`, if the name occurs in this history.
    pub fn symbol(&self, name: &str) -> Option<Symbol> {
        self.symbols.find(name)
    }

    /// Returns the number of symbols. All symbol numbers are below it.
    pub fn symbols_len(&self) -> usize {
        self.symbols.names().len()
    }

    /// Unpacks a value.
    ///
    /// # Panics
    ///
    /// May panic if the value belongs to another history.
    pub fn value_of(&self, packed: Packed) -> Value {
        self.table.value_of(packed)
    }

    /// Returns the string, if `packed` is text.
    ///
    /// # Panics
    ///
    /// See [`Events::value_of`].
    #[inline]
    pub fn text(&self, packed: Packed) -> Option<&str> {
        self.table.text(packed)
    }

    /// Returns the elements, if `packed` is a list.
    ///
    /// # Panics
    ///
    /// See [`Events::value_of`].
    #[inline]
    pub fn list(&self, packed: Packed) -> Option<List<'_>> {
        self.table.list(packed)
    }

    /// Returns the packed form of `value`, if it is inline or already interned.
    pub fn find(&self, value: &Value) -> Option<Packed> {
        self.table.find(value)
    }

    /// Packs a value, interning it if necessary.
    pub fn pack(&mut self, value: &Value) -> Packed {
        self.table.pack(value)
    }

    /// Estimates heap usage in bytes, excluding string contents.
    pub fn heap_bytes(&self) -> usize {
        fn of<T>(column: &Vec<T>) -> usize {
            column.capacity() * size_of::<T>()
        }
        let wide = of(&self.times) + of(&self.keys) + of(&self.values) + of(&self.fs);
        let narrow = of(&self.slots) + of(&self.kinds) + of(&self.nodes) + of(&self.nemesis);
        let rare = of(&self.errors) + of(&self.paths) + of(&self.path_nodes);
        let rare = rare + self.positions.heap_bytes();
        let steps = self.indexes.heap_bytes() + self.lines.heap_bytes();
        wide + narrow + rare + steps + self.table.heap_bytes()
    }

    /// Appends an event with its source line (0 for none).
    pub(crate) fn push_with_line(
        &mut self,
        event: &Event,
        annotation: impl Into<Annotation>,
        line: u32,
    ) {
        let position = self.next_position();
        self.positions.push(position, annotation);
        let f = self.symbols.intern_shared(&event.f);
        let key = event.key.as_ref().unwrap_or(&Value::Nil);
        let (key, value) = (self.table.pack(key), self.table.pack(&event.value));
        let slot = self.processes.slot(event.process);
        self.push_row(slot, event.kind, f, key, value);
        self.stamp(event.index, event.time_ns, line);
        if let Some(node) = &event.node {
            let node = self.symbols.intern_shared(node);
            self.set_node(position, node);
        }
        if let Some(error) = &event.error {
            let error = self.symbols.intern_shared(error);
            self.errors.push((position, error));
        }
        if !event.path.is_empty() {
            for node in &event.path {
                let node = self.symbols.intern_shared(node);
                self.path_nodes.push(node);
            }
            self.end_path(position);
        }
    }

    pub(crate) fn shared_name(&self, symbol: Symbol) -> Arc<str> {
        self.symbols.name(symbol).clone()
    }

    /// Reserves capacity for an estimated number of further events, up to a cap.
    pub(crate) fn reserve(&mut self, events: usize) {
        let events = events.min(RESERVED_EVENTS_MAX);
        self.times.reserve(events);
        self.values.reserve(events);
        self.fs.reserve(events);
        self.slots.reserve(events);
        self.kinds.reserve(events);
        if !self.keys.is_empty() {
            self.keys.reserve(events);
        }
        if !self.nodes.is_empty() {
            self.nodes.reserve(events);
        }
    }

    /// Assigns consecutive indexes, starting at `first`.
    pub(crate) fn number_from(&mut self, first: u64) {
        self.indexes = Steps::default();
        self.indexes.count_from(first, self.len());
    }

    /// Returns true if the events have real times rather than copies of their indexes.
    pub(crate) fn is_timed(&self) -> bool {
        (0..self.len()).any(|at| self.times[at] != self.index(at))
    }

    /// Sets each event's time to its index.
    pub(crate) fn count_as_time(&mut self) {
        for (position, time_ns) in self.times.iter_mut().enumerate() {
            *time_ns = self.indexes.get(position);
        }
    }

    /// Appends the events of `other`, adding `line_base` to their line numbers.
    pub(crate) fn append(&mut self, mut other: Events, line_base: u32) {
        let base = self.next_position();
        let room = EVENTS_MAX - self.len();
        assert!(other.len() <= room, "a history holds 2^32 events at most");
        let names = other.symbols.names().iter();
        let names: Vec<Symbol> = names.map(|name| self.symbols.intern_shared(name)).collect();
        let table = self.table.append(&std::mem::take(&mut other.table));
        let clients = other.processes.clients().iter();
        let slots: Vec<u32> = clients
            .map(|client| self.processes.client_slot(*client))
            .collect();
        let name = |symbol: Symbol| names[symbol.number()];
        let packed = |packed: &Packed| packed.table_number().map_or(*packed, |at| table[at]);
        let slot = |slot: &u32| slots.get(*slot as usize).copied().unwrap_or(NEMESIS);

        self.times.append(&mut other.times);
        self.kinds.append(&mut other.kinds);
        if !other.keys.is_empty() {
            self.keys.resize(base as usize, Packed::NIL);
            self.keys.extend(other.keys.iter().map(packed));
        }
        self.values.extend(other.values.iter().map(packed));
        self.fs.extend(other.fs.iter().map(|f| name(*f)));
        self.slots.extend(other.slots.iter().map(slot));
        self.indexes.append(&other.indexes, 0);
        self.lines.append(&other.lines, u64::from(line_base));
        if !other.nodes.is_empty() {
            self.nodes.resize(base as usize, 0);
            let node = |node: &u32| node.checked_sub(1).map_or(0, |at| names[at as usize].0 + 1);
            self.nodes.extend(other.nodes.iter().map(node));
        }
        let errors = other.errors.iter();
        self.errors
            .extend(errors.map(|(at, error)| (base + at, name(*error))));
        let begin = u32::try_from(self.path_nodes.len());
        let begin = begin.expect("paths of less than 16 GB");
        let paths = other.paths.iter();
        self.paths
            .extend(paths.map(|(at, end)| (base + at, begin + end)));
        self.path_nodes
            .extend(other.path_nodes.iter().copied().map(name));
        self.positions.append(&mut other.positions, base);
        self.nemesis
            .extend(other.nemesis.iter().map(|at| base + at));
        self.pairs = None;
    }

    #[inline]
    pub(crate) fn next_position(&self) -> u32 {
        assert!(
            self.len() < EVENTS_MAX,
            "a history holds 2^32 events at most"
        );
        self.len() as u32
    }

    /// Appends an event's slot, type, name, key and value. [`Events::stamp`] must follow.
    #[inline(always)]
    pub(crate) fn push_row(
        &mut self,
        slot: u32,
        kind: EventType,
        f: Symbol,
        key: Packed,
        value: Packed,
    ) {
        if slot == NEMESIS {
            self.nemesis.push(self.kinds.len() as u32);
        }
        if !key.is_nil() {
            self.keys.resize(self.kinds.len(), Packed::NIL);
            self.keys.push(key);
        }
        self.slots.push(slot);
        self.kinds.push(kind);
        self.fs.push(f);
        self.values.push(value);
        self.pairs = None;
    }

    /// Appends the index, time and line of the event started by [`Events::push_row`].
    #[inline]
    pub(crate) fn stamp(&mut self, index: u64, time_ns: u64, line: u32) {
        self.indexes.push(index);
        self.lines.push(u64::from(line));
        self.times.push(time_ns);
    }

    /// Sets the node of the event at `position`, which must be the last event.
    #[inline]
    pub(crate) fn set_node(&mut self, position: u32, node: Symbol) {
        if self.nodes.len() < position as usize {
            self.nodes.resize(position as usize, 0);
        }
        self.nodes.push(node.0 + 1);
    }

    /// Assigns the nodes just pushed to `path_nodes` to the event at `position`.
    pub(crate) fn end_path(&mut self, position: u32) {
        let end = u32::try_from(self.path_nodes.len());
        self.paths
            .push((position, end.expect("paths of less than 16 GB")));
    }
}

impl PartialEq for Events {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len()
            && self.positions == other.positions
            && self.iter().eq(other.iter())
    }
}

impl Eq for Events {}

/// Ignores log positions, because an `Event` does not carry one.
impl PartialEq<[Event]> for Events {
    fn eq(&self, other: &[Event]) -> bool {
        self.len() == other.len() && self.iter().zip(other).all(|(mine, other)| mine == *other)
    }
}

impl PartialEq<Vec<Event>> for Events {
    fn eq(&self, other: &Vec<Event>) -> bool {
        *self == other[..]
    }
}

impl fmt::Debug for Events {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl Extend<Event> for Events {
    fn extend<I: IntoIterator<Item = Event>>(&mut self, events: I) {
        events.into_iter().for_each(|event| self.push(event));
    }
}

impl FromIterator<Event> for Events {
    fn from_iter<I: IntoIterator<Item = Event>>(events: I) -> Self {
        let mut columns = Events::new();
        columns.extend(events);
        columns
    }
}

impl From<Vec<Event>> for Events {
    fn from(events: Vec<Event>) -> Self {
        events.into_iter().collect()
    }
}

impl<'a> IntoIterator for &'a Events {
    type Item = Event;
    type IntoIter = Box<dyn Iterator<Item = Event> + Send + 'a>;

    fn into_iter(self) -> Self::IntoIter {
        Box::new(self.iter())
    }
}
