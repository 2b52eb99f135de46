//! Tracks the system's log response by response and detects contradictions.

use histories::{Event, EventType, Packed, Position, Process, Value};
use rustc_hash::FxHashMap;

use super::readings::{Contradiction, HoldsUnder, Readings};
use super::words::{Response, Words};
use super::{BACK, MOVED, SHARED};
use crate::model::brief;

/// Checks the log positions of a history incrementally.
///
/// Each event takes constant time. Each change keeps about 250 bytes in memory, because any later
/// response may contradict it.
#[derive(Debug, Default)]
pub struct OnlinePositions {
    words: Words,
    initial: Option<Packed>,
    /// The state of each key, indexed by key number.
    keys: Vec<Key>,
    /// Whether an operation was invoked that may change any key.
    is_any_opaque: bool,
    /// The pending operation of each process.
    begun: FxHashMap<u64, Begun>,
    /// A response that describes the change at each position.
    changes: FxHashMap<u64, Response>,
    /// The writes of each value, by key number and value.
    values: FxHashMap<(u32, Packed), Written>,
    /// The largest position that a completed operation wrote or observed.
    newest: Option<Mark>,
    readings: Readings,
    counts: Counts,
}

/// Operation counts.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Counts {
    pub begun: u32,
    pub acknowledged: usize,
    pub with_position: usize,
    /// Operations whose position was compared with another position.
    pub compared: usize,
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

/// A position and the response that reported it.
#[derive(Debug, Clone, Copy)]
struct Mark {
    position: u64,
    response: Response,
    /// Whether the position belongs to a change of `response.key`.
    is_of_key: bool,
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
    mark: Option<(u64, Response)>,
}

impl OnlinePositions {
    /// Creates a checker. `initial` is the initial value of every key.
    pub fn new(initial: Option<&Value>) -> Self {
        let mut new = OnlinePositions::default();
        new.initial = initial.map(|initial| new.words.value(initial));
        new
    }

    /// Processes the next event and the position in its response. Push events in history order.
    pub fn push(&mut self, event: &Event, position: Position) {
        let Process::Client(process) = event.process else {
            return;
        };
        if event.kind == EventType::Invoke {
            let begun = self.begin(event);
            self.begun.insert(process, begun);
            return;
        }
        let Some(begun) = self.begun.remove(&process) else {
            return;
        };
        match event.kind {
            EventType::Ok => self.end(&begun, event, position),
            EventType::Fail => self.retract(&begun),
            EventType::Info | EventType::Invoke => {}
        }
    }

    /// Describes the first contradiction that a misconfigured position field cannot explain.
    /// Later events cannot undo a violation.
    pub fn violation(&self) -> Option<String> {
        let first = || self.readings.likely().first.first();
        let first = self.readings.are_all_contradicted().then(first)??;
        Some(first.message())
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        let changes = self.changes.capacity() * size_of::<(u64, Response)>();
        let values = self.values.capacity() * size_of::<((u32, Packed), Written)>();
        changes + values + self.keys.capacity() * size_of::<Key>() + self.words.bytes()
    }

    pub(super) fn counts(&self) -> Counts {
        self.counts
    }

    /// Returns the number of positions known to belong to a change.
    pub(super) fn changes_len(&self) -> usize {
        self.changes.len()
    }

    pub(super) fn readings(&self) -> &Readings {
        &self.readings
    }

    fn begin(&mut self, event: &Event) -> Begun {
        let number = self.counts.begun;
        self.counts.begun += 1;
        let key = self.words.key(event.key.as_ref());
        if self.keys.len() <= key as usize {
            self.keys.push(Key::default());
        }
        let call = call(event, &mut self.words);
        let known = &mut self.keys[key as usize];
        known.changes += u64::from(!matches!(call, Call::Read | Call::Nothing));
        match call {
            Call::Write(value) => self.values.entry((key, value)).or_default().writers += 1,
            Call::Rewrite(value) => {
                self.values.entry((key, value)).or_default().is_rewritten = true
            }
            Call::Add(value) => {
                known.is_composed = true;
                self.values.entry((key, value)).or_default().writers += 1;
            }
            Call::Opaque => match event.key {
                Some(_) => known.is_opaque = true,
                None => self.is_any_opaque = true,
            },
            Call::Read | Call::Take | Call::Nothing => {}
        }
        Begun {
            number,
            key,
            call,
            newest: self.newest,
            newest_of_key: self.keys[key as usize].newest,
        }
    }

    /// Records that an operation did not write its value.
    fn retract(&mut self, begun: &Begun) {
        if let Call::Write(value) | Call::Add(value) = begun.call
            && let Some(written) = self.values.get_mut(&(begun.key, value))
        {
            written.writers -= 1;
        }
    }

    fn end(&mut self, begun: &Begun, event: &Event, position: Position) {
        self.counts.acknowledged += 1;
        let is_refused = event.value == Value::Bool(false);
        if is_refused {
            self.retract(begun);
        }
        if position.change.is_none() && position.as_of.is_none() {
            return;
        }
        self.counts.with_position += 1;
        let value = match begun.call {
            Call::Write(value) | Call::Add(value) => value,
            // A delete returns whether the key existed.
            Call::Take if matches!(event.value, Value::Bool(_)) => Packed::NIL,
            Call::Read | Call::Take => self.words.value(&event.value),
            Call::Rewrite(_) | Call::Nothing | Call::Opaque => Packed::NIL,
        };
        let is_change = match begun.call {
            // Writing the current value again may not count as a change.
            Call::Write(value) | Call::Add(value) => {
                !is_refused && self.has_single_writer(begun.key, value)
            }
            Call::Take => !is_refused && !event.value.is_nil(),
            Call::Read | Call::Rewrite(_) | Call::Nothing | Call::Opaque => false,
        };
        let mut response = self.words.response(event, begun.number, begun.key, value);
        response.is_change = is_change;
        response.is_whole = match begun.call {
            Call::Write(_) => true,
            Call::Read => is_scalar(&event.value),
            _ => false,
        };
        let known = [begun.newest, begun.newest_of_key];
        self.counts.compared += usize::from(known.iter().any(Option::is_some));
        if let Some(as_of) = position.as_of.filter(|_| !position.stale) {
            self.judge_state(begun, &response, as_of, false);
        }
        match position.change {
            Some(change) if is_change => self.judge_change(begun, &response, change),
            Some(change) if begun.call == Call::Read => {
                self.judge_read(begun, &response, change, position);
            }
            _ => {}
        }
        let change = position
            .change
            .filter(|_| is_change || begun.call == Call::Read);
        for (position, is_of_key) in [(change, true), (position.as_of, false)] {
            let Some(position) = position else { continue };
            let mark = Mark {
                position,
                response,
                is_of_key,
            };
            raise(&mut self.newest, mark);
            if is_of_key && (is_change || !event.value.is_nil()) {
                raise(&mut self.keys[begun.key as usize].newest, mark);
            }
        }
    }

    /// Checks that the responding state includes every position known at invocation.
    fn judge_state(
        &mut self,
        begun: &Begun,
        response: &Response,
        as_of: u64,
        is_read_as_state: bool,
    ) {
        let Some(newest) = begun.newest.filter(|newest| as_of < newest.position) else {
            return;
        };
        let holds_under = HoldsUnder {
            as_documented: !is_read_as_state,
            if_reads_are_states: true,
            if_counted_by_key: false,
        };
        let words = &self.words;
        self.readings.note(BACK, holds_under, || {
            let with_keys = newest.response.key != response.key;
            let text = format!(
                "{}{} was answered from the state as of position {as_of}, though {} was known before \
                 it began, from {}{}",
                words.operation(response, with_keys),
                words.place(response),
                newest.position,
                words.operation(&newest.response, with_keys),
                words.place(&newest.response)
            );
            contradiction(words, BACK, text, [&newest.response, response])
        });
    }

    /// Checks that a change has a unique position, above every position known at its invocation.
    fn judge_change(&mut self, begun: &Begun, response: &Response, change: u64) {
        if change > self.keys[begun.key as usize].changes {
            self.readings.note_above_count();
        }
        let before = self.changes.insert(change, *response);
        let is_shared =
            before.is_some_and(|other| self.judge_shared(&other, response, change, true));
        if let Some(newest) = begun.newest {
            if !newest.is_of_key || newest.response.key != response.key {
                self.readings.vote(change > newest.position);
            }
            if change <= newest.position && !is_shared {
                let of_key = begun
                    .newest_of_key
                    .filter(|newest| change <= newest.position);
                self.judge_order(
                    &of_key.unwrap_or(newest),
                    response,
                    change,
                    of_key.is_some(),
                    true,
                );
            }
        }
        if response.is_whole {
            self.judge_value(response, change, true);
        }
    }

    /// Checks that the value read has a single position, and that no later change of the key was
    /// known at invocation.
    fn judge_read(&mut self, begun: &Begun, response: &Response, change: u64, position: Position) {
        if position.as_of.is_some_and(|as_of| change < as_of) {
            self.readings.note_distinct_as_of();
        }
        let is_fresh = begun.newest.is_none_or(|newest| newest.position <= change);
        if !position.stale {
            self.judge_state(begun, response, change, true);
        }
        // No change wrote a missing value.
        if self.words.value_of(response).is_nil() {
            return;
        }
        let of_key = begun
            .newest_of_key
            .filter(|newest| change < newest.position);
        if let Some(newest) = of_key.filter(|_| !position.stale) {
            self.judge_order(&newest, response, change, true, false);
        }
        match self.changes.get(&change).copied() {
            Some(other) => {
                self.judge_shared(&other, response, change, is_fresh);
            }
            None => {
                self.changes.insert(change, *response);
            }
        }
        if response.is_whole {
            self.judge_value(response, change, is_fresh);
        }
    }

    /// Compares two responses with the same position. Returns whether they contradict each other.
    fn judge_shared(
        &mut self,
        one: &Response,
        other: &Response,
        position: u64,
        is_fresh: bool,
    ) -> bool {
        let are_changes = one.is_change && other.is_change;
        let is_any_change = one.is_change || other.is_change;
        let same_key = one.key == other.key;
        let differs = match (same_key, are_changes) {
            (_, true) => true,
            (true, false) => {
                let is_opaque = self.is_any_opaque || self.keys[one.key as usize].is_opaque;
                !is_opaque && one.is_whole && other.is_whole && one.value != other.value
            }
            // One operation may have changed both keys, unless the writers are known.
            (false, false) => {
                let has_keys =
                    [one, other].map(|response| !self.words.key_of(response.key).is_nil());
                let are_written = || {
                    [one, other]
                        .iter()
                        .all(|response| self.is_written(response))
                };
                has_keys == [true; 2] && (is_any_change || !self.is_any_opaque && are_written())
            }
        };
        if !differs {
            return false;
        }
        let holds_under = HoldsUnder {
            as_documented: true,
            // Reads as of one position must agree on each key, but may read different keys.
            if_reads_are_states: are_changes || same_key,
            if_counted_by_key: same_key,
        };
        if are_changes && !same_key {
            self.readings.vote(false);
        }
        if !holds_under.if_reads_are_states && is_fresh {
            self.readings.note_as_of_like_read(other.number);
        }
        let words = &self.words;
        self.readings.note(SHARED, holds_under, || {
            let text = format!(
                "{} both have position {position}{}",
                words.both(one, other),
                words.places(one, other)
            );
            contradiction(words, SHARED, text, [one, other])
        });
        true
    }

    /// Reports a position that is not above one known at invocation.
    fn judge_order(
        &mut self,
        newest: &Mark,
        response: &Response,
        change: u64,
        by_key: bool,
        any: bool,
    ) {
        let holds_under = HoldsUnder {
            as_documented: true,
            if_reads_are_states: any,
            if_counted_by_key: by_key,
        };
        let words = &self.words;
        self.readings.note(BACK, holds_under, || {
            let with_keys = newest.response.key != response.key;
            let text = format!(
                "{}{} has position {change}, though {} was known before it began, from {}{}",
                words.operation(response, with_keys),
                words.place(response),
                newest.position,
                words.operation(&newest.response, with_keys),
                words.place(&newest.response)
            );
            contradiction(words, BACK, text, [&newest.response, response])
        });
    }

    /// Checks that a value with a single writer has a single position.
    fn judge_value(&mut self, response: &Response, position: u64, is_fresh: bool) {
        let key = self.keys[response.key as usize];
        if key.is_composed || key.is_opaque || self.is_any_opaque {
            return;
        }
        if !self.has_single_writer(response.key, response.value) {
            return;
        }
        let Some(written) = self.values.get_mut(&(response.key, response.value)) else {
            return;
        };
        let Some((before, other)) = written.mark else {
            written.mark = Some((position, *response));
            return;
        };
        if before == position {
            return;
        }
        if response.is_change {
            written.mark = Some((position, *response));
        }
        // A state cannot contain a value that was written at a later position.
        let is_too_early = match (other.is_change, response.is_change) {
            (true, _) => position < before,
            (_, true) => before < position,
            _ => false,
        };
        let holds_under = HoldsUnder {
            as_documented: true,
            if_reads_are_states: is_too_early,
            if_counted_by_key: true,
        };
        let advances =
            position > before && Words::same_node(&other, response) || response.is_change;
        if !is_too_early && is_fresh && advances {
            self.readings.note_as_of_like_read(response.number);
        }
        let words = &self.words;
        self.readings.note(MOVED, holds_under, || {
            let text = format!(
                "{} has position {before}{}, and {position}{}",
                brief(&words.value_of(response).to_string()),
                words.place(&other),
                words.place(response)
            );
            contradiction(words, MOVED, text, [&other, response])
        });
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
fn call(event: &Event, words: &mut Words) -> Call {
    let value = &event.value;
    match &*event.f {
        "read" | "get" if value.is_nil() => Call::Read,
        "write" | "put" => Call::Write(words.value(value)),
        "cas" => match value.as_list() {
            Some([expected, new]) if expected != new => Call::Write(words.value(new)),
            Some([_, same]) => Call::Rewrite(words.value(same)),
            _ => Call::Opaque,
        },
        // Adding zero or an empty string changes nothing.
        "add" | "append" if matches!(value, Value::Int(0)) || value.as_text() == Some("") => {
            Call::Nothing
        }
        "add" | "append" | "enqueue" | "push" | "broadcast" => Call::Add(words.value(value)),
        "delete" | "dequeue" | "pop" if value.is_nil() => Call::Take,
        _ => Call::Opaque,
    }
}

/// Returns whether a value has a unique representation. A list may represent a set in any order.
fn is_scalar(value: &Value) -> bool {
    matches!(value, Value::Bool(_) | Value::Int(_) | Value::Text(_))
}

/// Keeps the larger position.
fn raise(newest: &mut Option<Mark>, mark: Mark) {
    if newest.is_none_or(|newest| newest.position < mark.position) {
        *newest = Some(mark);
    }
}

fn contradiction(
    words: &Words,
    kind: &'static str,
    text: String,
    [one, other]: [&Response; 2],
) -> Contradiction {
    let same_key = one.key == other.key;
    Contradiction {
        kind,
        key: if same_key {
            words.key_of(one.key)
        } else {
            Value::Nil
        },
        text,
        shown_by: [one.number, other.number],
    }
}
