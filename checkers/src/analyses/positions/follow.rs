//! Tracks the system's log response by response and detects contradictions.

use histories::{Event, EventType, Events, Packed, Position, Process, Value};
use rustc_hash::FxHashMap;

use super::readings::Readings;
use super::words::{BACK, Contradiction, MOVED, Mark, Response, SHARED, Words};

/// Checks the log positions of a history incrementally.
///
/// Each event takes constant time. Each change keeps about 250 bytes in memory, because any later
/// response may contradict it.
#[derive(Debug, Default)]
pub struct LivePositions {
    pub(super) words: Words,
    initial: Option<Packed>,
    /// The state of each key, indexed by key number.
    keys: Vec<Key>,
    /// Whether an operation was invoked that may change any key.
    is_any_opaque: bool,
    /// The pending operation of each process.
    begun: FxHashMap<u64, Begun>,
    /// A response that describes the change at each position.
    pub(super) changes: FxHashMap<u64, Response>,
    /// The writes of each value, by key number and value.
    values: FxHashMap<(u32, Packed), Written>,
    /// The largest position that a completed operation wrote or observed.
    newest: Option<Mark>,
    pub(super) readings: Readings,
    invoked: u32,
    pub(super) acknowledged: usize,
    pub(super) with_position: usize,
    /// The number of operations whose position was compared with another position.
    pub(super) compared: usize,
}

/// The tracked state of a key.
#[derive(Debug, Clone, Copy, Default)]
struct Key {
    /// The largest position of a change of this key that was made or seen.
    newest: Option<Mark>,
    /// The number of invoked operations that may change the key.
    changes: u64,
    /// Whether several operations may contribute to its value, as with `append`.
    is_composed: bool,
    /// Whether an operation with unknown semantics was invoked on the key.
    is_opaque: bool,
}

/// A pending operation.
#[derive(Debug, Clone, Copy)]
struct Begun {
    number: u32,
    key: u32,
    call: Call,
    /// The largest position known at invocation.
    newest: Option<Mark>,
    newest_of_key: Option<Mark>,
}

impl Begun {
    /// Takes `mark` as the position of the responding state, which must include every position
    /// known at invocation.
    fn lag(&self, mark: Mark) -> Option<Contradiction> {
        let newest = self.newest?;
        (mark.position < newest.position).then_some((BACK, newest, mark.of_state()))
    }
}

/// The intended effect of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Call {
    /// Reads the key.
    Read,
    /// Sets the key to this value.
    Write(Packed),
    /// Replaces this value with itself. A system may or may not log that as a change.
    Rewrite(Packed),
    /// Adds this value to the key's contents.
    Add(Packed),
    /// Removes the key or its first element.
    Take,
    /// Changes nothing.
    Nothing,
    /// Has an unknown effect.
    Opaque,
}

/// The attempts to write or add one value to one key.
#[derive(Debug, Clone, Copy, Default)]
struct Written {
    /// The number of attempts that have not failed.
    writers: u32,
    /// Whether the value may have been replaced with itself.
    is_rewritten: bool,
    /// The position of the write, once it is known.
    mark: Option<Mark>,
}

impl LivePositions {
    /// Creates a checker. `initial` is the initial value of every key.
    pub fn new(initial: Option<&Value>) -> Self {
        let mut new = LivePositions::default();
        new.initial = initial.map(|initial| new.words.values.pack(initial));
        new
    }

    /// Processes the next event and the position in its response. Push events in history order.
    pub fn push(&mut self, event: &Event, position: Position) {
        let Process::Client(process) = event.process else {
            return;
        };
        if event.kind == EventType::Invoke {
            return self.begin(process, event);
        }
        let Some(begun) = self.begun.remove(&process) else {
            return;
        };
        let is_ok = event.kind == EventType::Ok;
        if (event.kind == EventType::Fail || is_ok && event.value == Value::Bool(false))
            && let Call::Write(value) | Call::Add(value) = begun.call
        {
            self.written(begun.key, value).writers -= 1;
        }
        self.acknowledged += usize::from(is_ok);
        if is_ok && position.change.or(position.as_of).is_some() {
            self.end(&begun, event, position);
        }
    }

    /// Describes the first contradiction that a misconfigured position field cannot explain.
    /// Later events cannot undo a violation.
    pub fn violation(&self) -> Option<String> {
        Some(self.words.message(self.readings.violation()?))
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        let changes = self.changes.capacity() * size_of::<(u64, Response)>();
        let values = self.values.capacity() * size_of::<((u32, Packed), Written)>();
        changes + values + self.keys.capacity() * size_of::<Key>() + self.words.bytes()
    }

    fn begin(&mut self, process: u64, event: &Event) {
        let key = self.words.key(event.key.as_ref());
        if self.keys.len() <= key as usize {
            self.keys.push(Key::default());
        }
        let call = call(event, &mut self.words.values);
        match call {
            Call::Write(value) | Call::Add(value) => self.written(key, value).writers += 1,
            Call::Rewrite(value) => self.written(key, value).is_rewritten = true,
            _ => {}
        }
        let known = &mut self.keys[key as usize];
        known.changes += u64::from(!matches!(call, Call::Read | Call::Nothing));
        known.is_composed |= matches!(call, Call::Add(_));
        known.is_opaque |= call == Call::Opaque;
        self.is_any_opaque |= call == Call::Opaque && event.key.is_none();
        let begun = Begun {
            number: self.invoked,
            key,
            call,
            newest: self.newest,
            newest_of_key: known.newest,
        };
        self.begun.insert(process, begun);
        self.invoked += 1;
    }

    /// Checks the positions of an acknowledged operation, and makes them known.
    fn end(&mut self, begun: &Begun, event: &Event, position: Position) {
        self.with_position += 1;
        self.compared += usize::from(begun.newest.is_some());
        let by = self.response(begun, event);
        let mark = |position| Mark { position, by };
        let state = position.as_of.map(mark);
        if let Some(found) = state.and_then(|state| begun.lag(state))
            && !position.stale
        {
            self.readings.note(found, true, false);
        }
        if let Some(change) = position.change.map(mark)
            && (by.is_change || begun.call == Call::Read)
        {
            match by.is_change {
                true => self.judge_change(begun, change),
                false => self.judge_read(begun, change, position),
            }
            raise(&mut self.newest, change);
            if by.is_change || by.value != Packed::NIL {
                raise(&mut self.keys[by.key as usize].newest, change);
            }
        }
        if let Some(state) = state {
            raise(&mut self.newest, state.of_state());
        }
    }

    /// Works out what an acknowledged operation did or saw.
    fn response(&mut self, begun: &Begun, event: &Event) -> Response {
        let mut response = self.words.response(event, begun.number, begun.key);
        let (result, values) = (&event.value, &mut self.words.values);
        let is_refused = *result == Value::Bool(false);
        (response.value, response.is_change) = match (begun.call, result) {
            // Writing the current value again may not count as a change.
            (Call::Write(value) | Call::Add(value), _) => {
                let is_change = !is_refused && self.has_single_writer(begun.key, value);
                (value, is_change)
            }
            // A delete returns whether the key existed.
            (Call::Take, Value::Bool(existed)) => (Packed::NIL, *existed),
            (Call::Take, _) => (values.pack(result), !result.is_nil()),
            (Call::Read, _) => (values.pack(result), false),
            _ => (Packed::NIL, false),
        };
        // Only a scalar has a unique representation. A list may represent a set in any order.
        response.is_whole = matches!(
            (begun.call, result),
            (Call::Write(_), _) | (Call::Read, Value::Bool(_) | Value::Int(_) | Value::Text(_))
        );
        response
    }

    /// Checks that a change has a unique position, above every position known at its invocation.
    fn judge_change(&mut self, begun: &Begun, change: Mark) {
        let Mark { position, by } = change;
        self.readings.is_above_count |= position > self.keys[by.key as usize].changes;
        let before = self.changes.insert(position, by);
        let is_shared = before.is_some_and(|other| self.judge_shared(other, change, true));
        if let Some(newest) = begun.newest {
            if newest.by.is_state || newest.by.key != by.key {
                self.readings.vote(position > newest.position);
            }
            if position <= newest.position && !is_shared {
                let of_key = begun.newest_of_key.filter(|it| position <= it.position);
                let found = (BACK, of_key.unwrap_or(newest), change);
                self.readings.note(found, true, of_key.is_some());
            }
        }
        self.judge_value(change, true);
    }

    /// Checks that the value read has a single position, and that no later change of the key was
    /// known at invocation.
    fn judge_read(&mut self, begun: &Begun, read: Mark, Position { as_of, stale, .. }: Position) {
        self.readings.has_distinct_as_of |= Some(read.position) < as_of;
        let lag = begun.lag(read);
        if let Some(found) = lag.filter(|_| !stale) {
            self.readings.states.add(found);
        }
        // No change wrote a missing value.
        if read.by.value == Packed::NIL {
            return;
        }
        let of_key = begun.newest_of_key.filter(|it| read.position < it.position);
        if let Some(newest) = of_key.filter(|_| !stale) {
            self.readings.note((BACK, newest, read), false, true);
        }
        // A response does not contradict itself.
        let first = *self.changes.entry(read.position).or_insert(read.by);
        self.judge_shared(first, read, lag.is_none());
        self.judge_value(read, lag.is_none());
    }

    /// Compares two responses with the same position. Returns whether they contradict each other.
    fn judge_shared(&mut self, one: Response, mark: Mark, is_fresh: bool) -> bool {
        let (other, both) = (mark.by, [one, mark.by]);
        let are_changes = one.is_change && other.is_change;
        let same_key = one.key == other.key;
        let differs = if are_changes {
            true
        } else if same_key {
            !self.is_opaque(one.key) && one.is_whole && other.is_whole && one.value != other.value
        } else {
            // One operation may have changed both keys, unless the writers are known.
            let are_written = !self.is_any_opaque && both.iter().all(|it| self.is_written(it));
            both.iter().all(|it| !self.words.key_of(it).is_nil())
                && (one.is_change || other.is_change || are_written)
        };
        if !differs {
            return false;
        }
        // Reads as of one position must agree on each key, but may read different keys.
        let if_states = are_changes || same_key;
        if are_changes && !same_key {
            self.readings.vote(false);
        }
        if !if_states && is_fresh {
            self.readings.note_as_of_like_read(other.number);
        }
        let found = (SHARED, Mark { by: one, ..mark }, mark);
        self.readings.note(found, if_states, same_key);
        true
    }

    /// Checks that a value with a single writer has a single position.
    fn judge_value(&mut self, mark: Mark, is_fresh: bool) {
        let Mark { position, by } = mark;
        let is_plain = !self.keys[by.key as usize].is_composed && !self.is_opaque(by.key);
        if !(by.is_whole && is_plain && self.has_single_writer(by.key, by.value)) {
            return;
        }
        let known = self.written(by.key, by.value).mark.get_or_insert(mark);
        let before = *known;
        if before.position == position {
            return;
        }
        if by.is_change {
            *known = mark;
        }
        // A state cannot contain a value that was written at a later position.
        let is_too_early = match before.by.is_change {
            true => position < before.position,
            false => by.is_change && before.position < position,
        };
        let advances = position > before.position && before.by.node == by.node || by.is_change;
        if !is_too_early && is_fresh && advances {
            self.readings.note_as_of_like_read(by.number);
        }
        let found = (MOVED, before, mark);
        self.readings.note(found, is_too_early, true);
    }

    fn written(&mut self, key: u32, value: Packed) -> &mut Written {
        self.values.entry((key, value)).or_default()
    }

    fn is_opaque(&self, key: u32) -> bool {
        self.is_any_opaque || self.keys[key as usize].is_opaque
    }

    /// Returns whether an operation in this history wrote the value.
    fn is_written(&self, response: &Response) -> bool {
        let written = self.values.get(&(response.key, response.value));
        response.is_whole && written.is_some_and(|written| written.writers > 0)
    }

    /// Returns whether a single operation is the only possible source of this value of the key.
    fn has_single_writer(&self, key: u32, value: Packed) -> bool {
        let written = self.values.get(&(key, value));
        written.is_some_and(|written| written.writers == 1 && !written.is_rewritten)
            && self.initial != Some(value)
    }
}

/// Classifies an invocation.
fn call(event: &Event, values: &mut Events) -> Call {
    let value = &event.value;
    match &*event.f {
        "read" | "get" if value.is_nil() => Call::Read,
        "write" | "put" => Call::Write(values.pack(value)),
        "cas" => match value.as_list() {
            Some([expected, new]) if expected != new => Call::Write(values.pack(new)),
            Some([_, same]) => Call::Rewrite(values.pack(same)),
            _ => Call::Opaque,
        },
        // Adding zero or an empty string changes nothing.
        "add" | "append" if matches!(value, Value::Int(0)) || value.as_text() == Some("") => {
            Call::Nothing
        }
        "add" | "append" | "enqueue" | "push" | "broadcast" => Call::Add(values.pack(value)),
        "delete" | "dequeue" | "pop" if value.is_nil() => Call::Take,
        _ => Call::Opaque,
    }
}

/// Keeps the larger position.
fn raise(newest: &mut Option<Mark>, mark: Mark) {
    if newest.is_none_or(|newest| newest.position < mark.position) {
        *newest = Some(mark);
    }
}
