//! A key-value store of strings: get, put, append, compare-and-set, delete.

use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::reads_from;
use super::reveal::{self, Step};
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Access, Interval, Model, ModelError, NilReads, Recorded, RegisterView, Touches, brief, key_of,
};

pub(super) static KV: Descriptor = Descriptor {
    name: "kv",
    build: |initial, nil_reads| Ok(Erased::new(Kv::new(initial, nil_reads)?)),
    object: Object::Register,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read", "get"],
    easier: "values that are written only once",
};

/// `unobserved` and `states_after` give up if they would compare or store more bytes than this.
const COMPARED_BYTES_MAX: usize = 32 << 20;

/// The model `kv`: each key is missing or holds a string. An `append` creates a missing key.
///
/// Numbers are converted to decimal strings.
#[derive(Debug, Clone)]
pub struct Kv {
    initial: Held,
    /// The keys that have an initial value of their own.
    by_key: FxHashMap<Value, Held>,
    nil_reads: NilReads,
}

/// The value of a key, or `None` if the key is missing.
type Held = Option<Arc<str>>;

/// An operation on one key.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum KvOp {
    /// Found this value.
    Get(Option<Arc<str>>),
    /// Wrote this string unconditionally.
    Put(Arc<str>),
    /// Appended this string.
    Append(Arc<str>),
    /// Found the first value and wrote the second, or deleted the key.
    Cas(Option<Arc<str>>, Option<Arc<str>>),
    /// Found a value other than this one, and changed nothing.
    Mismatch(Option<Arc<str>>),
    /// Deleted the key, whether or not it existed.
    Delete,
    /// Found the key and deleted it.
    DeleteFound,
    /// Found the key missing.
    DeleteMissing,
}

impl Kv {
    /// Creates the model. Keys start as `initial`: a string, a number, or missing (`None` or nil).
    /// A map gives each key its own value, and the others are missing.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let expected = "nil, a string, a number, or a map from keys to these";
        let (initial, by_key) = parse_initial("kv", initial, expected, |initial| match initial {
            Value::Map(keys) => {
                let keys = keys
                    .iter()
                    .map(|(key, value)| Some((spelled(key), held(value)?)));
                Some((None, keys.collect::<Option<_>>()?))
            }
            shared => Some((held(shared)?, FxHashMap::default())),
        })?;
        Ok(Kv {
            initial,
            by_key,
            nil_reads,
        })
    }
}

impl Model for Kv {
    type State = Held;
    type Op = KvOp;

    fn name(&self) -> &'static str {
        KV.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<KvOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        if operation.key.is_none() && !self.by_key.is_empty() {
            let found = format!("{} without a key", operation.f);
            return Err(
                operation.error(found, "a key, because the initial values are given by key")
            );
        }
        let text = |value| {
            let refused = || operation.bad("value", value, "a string or a number");
            held(value).flatten().ok_or_else(refused)
        };
        let found = |value| {
            let expected = "a string, a number, or nil for a missing key";
            held(value).ok_or_else(|| operation.bad("value", value, expected))
        };
        Ok(Some(match &*operation.f {
            "get" | "read" => match operation.read(self.nil_reads)? {
                Some(value) => KvOp::Get(found(value)?),
                None => return Ok(None),
            },
            "put" | "write" => KvOp::Put(text(operation.update()?)?),
            "append" => KvOp::Append(text(operation.update()?)?),
            "cas" => match (operation.cas()?, operation.swapped()?) {
                ((old, new), true) => KvOp::Cas(found(old)?, found(new)?),
                ((old, _), false) => KvOp::Mismatch(found(old)?),
            },
            "delete" => match operation.result() {
                Some(Value::Bool(true)) => KvOp::DeleteFound,
                Some(Value::Bool(false)) => KvOp::DeleteMissing,
                None | Some(Value::Nil) => KvOp::Delete,
                Some(result) if *result == operation.input => KvOp::Delete,
                Some(_) => {
                    let expected = "true (it was there), false (it was missing) or nil";
                    return Err(operation.bad_result(expected));
                }
            },
            _ => return Err(operation.unknown("get (read), put (write), append, cas or delete")),
        }))
    }

    fn part(&self, operation: &Operation, _op: &KvOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, part: Option<&Value>) -> Held {
        let own = part.and_then(|key| self.by_key.get(&spelled(key)));
        own.unwrap_or(&self.initial).clone()
    }

    fn step(&self, state: &Held, op: &KvOp) -> Option<Held> {
        match op {
            KvOp::Get(held) => (state == held).then(|| state.clone()),
            KvOp::Put(text) => Some(Some(Arc::clone(text))),
            KvOp::Append(text) => Some(Some(match state {
                None => Arc::clone(text),
                Some(before) => [&**before, text].concat().into(),
            })),
            KvOp::Cas(old, new) => (state == old).then(|| new.clone()),
            KvOp::Mismatch(old) => (state != old).then(|| state.clone()),
            KvOp::Delete => Some(None),
            KvOp::DeleteFound => state.is_some().then_some(None),
            KvOp::DeleteMissing => state.is_none().then_some(None),
        }
    }

    fn is_observer(&self, op: &KvOp) -> bool {
        match op {
            KvOp::Get(_) | KvOp::Mismatch(_) | KvOp::DeleteMissing => true,
            KvOp::Cas(old, new) => old == new,
            KvOp::Put(_) | KvOp::Append(_) | KvOp::Delete | KvOp::DeleteFound => false,
        }
    }

    fn unobserved(&self, _starts: &[Held], completed: &[&KvOp], open: &[&KvOp]) -> Vec<bool> {
        // A mismatch, or a delete that found the key, may have observed almost any value.
        let vague = |op: &&KvOp| matches!(op, KvOp::Mismatch(_) | KvOp::DeleteFound);
        let all = || completed.iter().chain(open);
        let appended: Vec<&str> = all().filter_map(|op| appends(op)).collect();
        let size = |held: &Held| 1 + held.as_deref().map_or(0, str::len);
        let bytes: usize = all().filter_map(|op| needs(op)).map(size).sum();
        let too_much = bytes.saturating_mul(open.len() + appended.len()) > COMPARED_BYTES_MAX;
        if completed.iter().any(vague) || too_much {
            return vec![false; open.len()];
        }
        let mut seen: Vec<&Held> = completed.iter().filter_map(|op| needs(op)).collect();
        let mut dead = vec![true; open.len()];
        loop {
            let mut changed = false;
            for (op, dead) in open.iter().zip(&mut dead) {
                if *dead && seen.iter().any(|held| may_observe(held, op, &appended)) {
                    *dead = false;
                    changed = true;
                    seen.extend(needs(op));
                }
            }
            if !changed {
                return dead;
            }
        }
    }

    /// Without appends, returns the written values. After an append the value can be almost any
    /// string. The result then has every string that the appends in `rest` can extend to a string
    /// that `rest` mentions. One more string represents all others, which must be overwritten
    /// before they are read.
    fn states_after(&self, updates: &[&KvOp], rest: &[&KvOp]) -> Option<Vec<Held>> {
        let written = updates.iter().filter_map(|op| writes(op));
        if !updates.iter().chain(rest).any(|op| appends(op).is_some()) {
            // A delete tells a missing key from any string.
            let named = rest.iter().map(|op| names(op).map(Arc::from)).chain([None]);
            return Some(reads_from::representatives(written, named));
        }
        if !updates.iter().any(|op| appends(op).is_some()) {
            return Some(written.collect());
        }
        let mut states: FxHashSet<Held> = written.filter(Option::is_none).collect();
        let appended: FxHashSet<&str> = rest.iter().filter_map(|op| appends(op)).collect();
        let named: FxHashSet<&str> = rest.iter().filter_map(|op| names(op)).collect();
        let bytes: usize = named.iter().map(|text| 1 + text.len()).sum();
        if bytes.saturating_mul(1 + appended.len()) > COMPARED_BYTES_MAX {
            return None;
        }
        let mut bytes = 0;
        for text in &named {
            let prefix_lengths = prefix_lengths(text, &appended);
            bytes += prefix_lengths.iter().sum::<usize>();
            if bytes > COMPARED_BYTES_MAX {
                return None;
            }
            let prefix_lengths = prefix_lengths.into_iter();
            states.extend(prefix_lengths.map(|length| Some(text[..length].into())));
        }
        let mut other = "(something else)".to_owned();
        while named.iter().any(|text| text.starts_with(&other)) {
            other.push('…');
        }
        states.insert(Some(other.into()));
        let mut states: Vec<Held> = states.into_iter().collect();
        states.sort_unstable();
        Some(states)
    }

    fn leaves(&self, op: &KvOp, _among: &[&KvOp]) -> Option<Held> {
        writes(op).or_else(|| needs(op).cloned())
    }

    fn state_bytes(&self, state: &Held) -> usize {
        size_of::<Held>() + state.as_ref().map_or(0, |text| text.len())
    }

    fn register_view(&self, initial: &Held, history: &[Interval<KvOp>]) -> Option<RegisterView> {
        let is_delete = |op: &KvOp| writes(op) == Some(None);
        let deletes = history.iter().filter(|interval| is_delete(&interval.op));
        // If the key exists initially and there is only one delete, that delete finds it.
        let finds = initial.is_some() && deletes.take(2).count() == 1;
        // An open delete is exact as a write, because it has no effect on a missing key.
        let vague = |interval: &Interval<KvOp>| {
            interval.op == KvOp::DeleteFound && interval.ends.is_some() && !finds
        };
        let mut view = if history.iter().any(|call| appends(&call.op).is_some()) {
            let steps = history.iter().map(|call| Interval {
                op: step_of(&call.op),
                begins: call.begins,
                ends: call.ends,
            });
            reveal::view(bytes(initial), steps)?
        } else {
            RegisterView::of(initial.as_deref(), history, |interval| {
                Some(match &interval.op {
                    KvOp::Get(held) => Access::Read(held.as_deref()),
                    KvOp::Put(text) => Access::Write(Some(text)),
                    KvOp::Cas(old, new) => Access::Cas(old.as_deref(), new.as_deref()),
                    KvOp::Mismatch(old) => Access::Not(old.as_deref()),
                    KvOp::Delete | KvOp::DeleteFound => Access::Write(None),
                    KvOp::DeleteMissing => Access::Read(None),
                    KvOp::Append(_) => return None,
                })
            })?
        };
        view.allows_more |= history.iter().any(vague);
        Some(view)
    }

    /// Applies only to keys without appends.
    fn touches(&self, op: &KvOp) -> Option<Touches> {
        let there = |value: Option<Value>| Vec::from_iter(value.map(|value| (Value::Nil, value)));
        appends(op).is_none().then(|| Touches {
            finds: there(self.observed(op)),
            leaves: there(self.written(op)),
        })
    }

    fn describe(&self, op: &KvOp) -> String {
        match op {
            KvOp::Get(held) => format!("get of {}", show(held)),
            KvOp::Put(text) => format!("put of {}", quote(text)),
            KvOp::Append(text) => format!("append of {}", quote(text)),
            KvOp::Cas(old, new) => format!("cas from {} to {}", show(old), show(new)),
            KvOp::Mismatch(old) => format!("cas that found something else than {}", show(old)),
            KvOp::Delete => "delete".to_owned(),
            KvOp::DeleteFound => "delete that found the key".to_owned(),
            KvOp::DeleteMissing => "delete that found the key missing".to_owned(),
        }
    }

    fn describe_state(&self, state: &Held) -> String {
        match state {
            None => "the key is missing".to_owned(),
            Some(text) => format!("the value is {}", quote(text)),
        }
    }

    fn observed(&self, op: &KvOp) -> Option<Value> {
        needs(op).map(value)
    }

    fn written(&self, op: &KvOp) -> Option<Value> {
        writes(op).as_ref().map(value)
    }

    fn lacks(&self, observation: &KvOp, update: &KvOp) -> bool {
        match (observation, update) {
            (KvOp::Get(Some(found)), KvOp::Append(text)) => !found.contains(&**text),
            (KvOp::Get(None), KvOp::Append(_)) => true,
            _ => false,
        }
    }
}

/// Returns whether an observation of `held` may depend on the open operation `op`.
///
/// Until the next put, cas or delete, the string that `op` writes stays a prefix of the value (a
/// substring if `op` is an append). Without appends it stays the whole value.
fn may_observe(held: &Held, op: &KvOp, appended: &[&str]) -> bool {
    match (op, held) {
        (KvOp::Put(text) | KvOp::Cas(_, Some(text)), Some(found)) if !appended.is_empty() => {
            found.starts_with(&**text)
        }
        (KvOp::Put(text) | KvOp::Cas(_, Some(text)), Some(found)) => found == text,
        (KvOp::Append(text), Some(found)) => found.contains(&**text),
        (KvOp::Put(_) | KvOp::Cas(_, Some(_)) | KvOp::Append(_), None) => false,
        (_, None) => true,
        // After a delete a string can only begin with an append.
        (_, Some(found)) => appended.iter().any(|text| found.starts_with(text)),
    }
}

fn appends(op: &KvOp) -> Option<&str> {
    match op {
        KvOp::Append(text) => Some(text),
        _ => None,
    }
}

/// Returns the string that the operation found or, for a mismatch, did not find.
fn names(op: &KvOp) -> Option<&str> {
    match op {
        KvOp::Get(held) | KvOp::Cas(held, _) | KvOp::Mismatch(held) => held.as_deref(),
        _ => None,
    }
}

/// Returns the lengths of the prefixes that these appends can extend to `text`, including `text`.
fn prefix_lengths(text: &str, appended: &FxHashSet<&str>) -> Vec<usize> {
    let mut lengths = vec![text.len()];
    let mut known = vec![false; text.len() + 1];
    known[text.len()] = true;
    let mut next = 0;
    while let Some(&length) = lengths.get(next) {
        for last in appended {
            let rest = length.saturating_sub(last.len());
            if text[..length].ends_with(last) && !std::mem::replace(&mut known[rest], true) {
                lengths.push(rest);
            }
        }
        next += 1;
    }
    lengths
}

/// Converts the operation for the sequence view. A delete is assumed to find the key.
pub(crate) fn step_of(op: &KvOp) -> Step<'_, u8> {
    match op {
        KvOp::Get(held) => Step::Find(bytes(held)),
        KvOp::Put(text) => Step::Leave(Some(text.as_bytes())),
        KvOp::Append(text) => Step::Append(text.as_bytes()),
        KvOp::Cas(old, new) => Step::Swap(bytes(old), bytes(new)),
        KvOp::Mismatch(old) => Step::Miss(bytes(old)),
        KvOp::Delete | KvOp::DeleteFound => Step::Leave(None),
        KvOp::DeleteMissing => Step::Find(None),
    }
}

fn bytes(held: &Held) -> Option<&[u8]> {
    held.as_deref().map(str::as_bytes)
}

/// Returns the value that the operation requires.
fn needs(op: &KvOp) -> Option<&Held> {
    match op {
        KvOp::Get(held) | KvOp::Cas(held, _) => Some(held),
        KvOp::DeleteMissing => Some(&None),
        _ => None,
    }
}

/// Returns the value that the operation writes, whatever it found.
fn writes(op: &KvOp) -> Option<Held> {
    match op {
        KvOp::Put(text) | KvOp::Cas(_, Some(text)) => Some(Some(Arc::clone(text))),
        KvOp::Delete | KvOp::DeleteFound | KvOp::Cas(_, None) => Some(None),
        _ => None,
    }
}

/// Converts a value to the content of a key. Returns `None` for an unsupported type.
fn held(value: &Value) -> Option<Held> {
    match value {
        Value::Nil => Some(None),
        Value::Text(text) => Some(Some(Arc::clone(text))),
        Value::Int(number) => Some(Some(number.to_string().into())),
        Value::Bool(_) | Value::List(_) | Value::Map(_) => None,
    }
}

/// Writes a number as text, because JSON has no other way to name a key in a map.
fn spelled(key: &Value) -> Value {
    key.as_int()
        .map_or_else(|| key.clone(), |number| number.to_string().into())
}

fn value(held: &Held) -> Value {
    held.clone().map_or(Value::Nil, Value::Text)
}

fn show(held: &Held) -> String {
    held.as_deref().map_or_else(|| "nothing".to_owned(), quote)
}

fn quote(text: &str) -> String {
    brief(&format!("{text:?}"))
}
