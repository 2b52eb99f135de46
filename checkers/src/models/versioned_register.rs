//! A register with versioned values, like a key in etcd, Consul or ZooKeeper.

use std::cmp::Reverse;
use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::FxHashSet;

use super::{Descriptor, FEWER_CLIENTS, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Interval, Marks, Model, ModelError, Monitored, NilReads, Recorded, Touches, key_of, show,
};
use crate::models::monitors::versioned_register;

pub(super) static VERSIONED_REGISTER: Descriptor = Descriptor {
    name: "versioned-register",
    build: |initial, nil_reads| Ok(Erased::new(VersionedRegister::new(initial, nil_reads)?)),
    object: Object::Register,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read", "get"],
    easier: FEWER_CLIENTS,
};

/// The model `versioned-register`: each key holds a value and a version that every update
/// increases. Versions may have gaps, like revisions that count the updates of all keys.
///
/// The versions reveal the order of the updates, so a history is checked in `O(n log n)` time (see
/// `monitors::versioned_register`).
#[derive(Debug, Clone)]
pub struct VersionedRegister {
    initial: Versioned,
    nil_reads: NilReads,
}

/// The state of a versioned register: its value and its possible versions.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Versioned {
    value: Value,
    /// The version, or its lower bound if it is unknown.
    version: u64,
    /// The larger versions that are ruled out, sorted. `None` if the version is known.
    excluded: Option<Arc<[u64]>>,
}

impl VersionedRegister {
    /// Creates the model. Registers start as `initial`, a list of version and value. `None` or nil
    /// means version 0 and the value nil.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let (name, expected) = ("versioned-register", "a list of version and value");
        let (version, value) = parse_initial(name, initial, expected, version_and_value)?;
        let initial = Versioned::exactly(version, value);
        Ok(VersionedRegister { initial, nil_reads })
    }
}

/// Parses the new version from an update's result, alone or paired with the written value.
fn new_version(operation: Recorded<'_>, written: &Value) -> Result<Option<u64>, ModelError> {
    let Some(result) = operation.result() else {
        return Ok(None);
    };
    let paired = version_and_value(result).filter(|(_, value)| value == written);
    let version = result.as_u64().or(paired.map(|(version, _)| version));
    let expected = "the version it made, or a list of that version and the value written";
    version
        .map(Some)
        .ok_or_else(|| operation.bad_result(expected))
}

/// Parses a `[version value]` pair.
fn version_and_value(pair: &Value) -> Option<(u64, Value)> {
    match pair.as_list()? {
        [version, value] => Some((version.as_u64()?, value.clone())),
        _ => None,
    }
}

impl Versioned {
    fn exactly(version: u64, value: Value) -> Self {
        Versioned {
            value,
            version,
            excluded: None,
        }
    }

    /// Returns a state with an unknown version greater than `version`.
    fn above(version: u64, value: Value) -> Option<Self> {
        Some(Versioned {
            value,
            version: version.checked_add(1)?,
            excluded: Some([].into()),
        })
    }

    fn may_be(&self, version: u64) -> bool {
        match &self.excluded {
            None => version == self.version,
            Some(excluded) => version >= self.version && excluded.binary_search(&version).is_err(),
        }
    }

    /// Rules out `version`. Returns `None` if no possible version remains.
    fn without(&self, version: u64) -> Option<Self> {
        if !self.may_be(version) {
            return Some(self.clone());
        }
        let mut excluded = self.excluded.as_ref()?.to_vec();
        let place = excluded.partition_point(|other| *other < version);
        excluded.insert(place, version);
        // Advance the lower bound past the excluded versions.
        let mut smallest = self.version;
        while excluded.first() == Some(&smallest) {
            excluded.remove(0);
            smallest = smallest.checked_add(1)?;
        }
        Some(Versioned {
            value: self.value.clone(),
            version: smallest,
            excluded: Some(excluded.into()),
        })
    }
}

impl Model for VersionedRegister {
    type State = Versioned;
    type Op = VersionedOp;

    fn name(&self) -> &'static str {
        VERSIONED_REGISTER.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<VersionedOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        Ok(Some(match &*operation.f {
            "read" | "get" => match operation.read(self.nil_reads)? {
                None => return Ok(None),
                Some(Value::Nil) => VersionedOp::Read(0, Value::Nil),
                Some(pair) => match version_and_value(pair) {
                    Some((version, value)) => VersionedOp::Read(version, value),
                    None => return Err(operation.bad_result("a list of version and value")),
                },
            },
            "write" | "put" => {
                let value = &operation.input;
                VersionedOp::Write(value.clone(), new_version(operation, value)?)
            }
            "cas" => {
                let (old, value) = operation.cas()?;
                let expected = "a list of the version expected and the new value";
                let old = old
                    .as_u64()
                    .ok_or_else(|| operation.bad_argument(expected))?;
                match operation.result() {
                    Some(Value::Bool(false)) => VersionedOp::Mismatch(old),
                    Some(Value::Bool(true)) => VersionedOp::Cas(old, value.clone(), None),
                    _ => VersionedOp::Cas(old, value.clone(), new_version(operation, value)?),
                }
            }
            "cas-value" => {
                let (old, value) = operation.cas()?;
                let swap = |version| VersionedOp::Swap(old.clone(), value.clone(), version);
                match operation.result() {
                    Some(Value::Bool(false)) => VersionedOp::Differs(old.clone()),
                    Some(Value::Bool(true)) => swap(None),
                    _ => swap(new_version(operation, value)?),
                }
            }
            _ => return Err(operation.unknown("read (get), write (put), cas or cas-value")),
        }))
    }

    fn part(&self, operation: &Operation, _op: &VersionedOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Versioned {
        self.initial.clone()
    }

    fn step(&self, state: &Versioned, op: &VersionedOp) -> Option<Versioned> {
        match op {
            VersionedOp::Read(version, value) => (state.may_be(*version) && state.value == *value)
                .then(|| Versioned::exactly(*version, value.clone())),
            VersionedOp::Swap(old, ..) if *old != state.value => None,
            VersionedOp::Differs(old) => (*old != state.value).then(|| state.clone()),
            VersionedOp::Write(value, None) | VersionedOp::Swap(_, value, None) => {
                Versioned::above(state.version, value.clone())
            }
            VersionedOp::Write(value, Some(version))
            | VersionedOp::Swap(_, value, Some(version)) => {
                (*version > state.version).then(|| Versioned::exactly(*version, value.clone()))
            }
            VersionedOp::Cas(expected, ..) if !state.may_be(*expected) => None,
            VersionedOp::Cas(expected, value, None) => Versioned::above(*expected, value.clone()),
            VersionedOp::Cas(expected, value, Some(version)) => {
                (version > expected).then(|| Versioned::exactly(*version, value.clone()))
            }
            VersionedOp::Mismatch(version) => state.without(*version),
        }
    }

    /// An operation with both a version and its value determines the state.
    fn leaves(&self, op: &VersionedOp, _among: &[&VersionedOp]) -> Option<Versioned> {
        match op {
            VersionedOp::Read(version, value)
            | VersionedOp::Write(value, Some(version))
            | VersionedOp::Swap(_, value, Some(version))
            | VersionedOp::Cas(_, value, Some(version)) => {
                Some(Versioned::exactly(*version, value.clone()))
            }
            _ => None,
        }
    }

    /// Versions only grow.
    fn marks(&self, op: &VersionedOp) -> Option<(Value, Marks)> {
        let marks = match op {
            VersionedOp::Read(version, _) => Marks::Level((*version).into()),
            VersionedOp::Write(_, version)
            | VersionedOp::Cas(_, _, version)
            | VersionedOp::Swap(_, _, version) => Marks::Leaves((*version)?.into()),
            VersionedOp::Mismatch(_) | VersionedOp::Differs(_) => return None,
        };
        Some((Value::Nil, marks))
    }

    /// The version is the one location. Writes give no hint: with one for every operation,
    /// the search would index them all, which takes longer than the monitor.
    fn touches(&self, op: &VersionedOp) -> Option<Touches> {
        let (finds, leaves) = match op {
            VersionedOp::Read(version, _) => (Some(*version), None),
            VersionedOp::Write(..) | VersionedOp::Swap(..) | VersionedOp::Differs(_) => {
                return None;
            }
            VersionedOp::Cas(expected, _, version) => (Some(*expected), Some((*version)?)),
            VersionedOp::Mismatch(_) => (None, None),
        };
        let held = |version: u64| (Value::Nil, Value::Int(version.cast_signed()));
        let [finds, leaves] = [finds, leaves].map(|it| it.map(held).into_iter().collect());
        Some(Touches { finds, leaves })
    }

    /// An update is observed by a read or a compare-and-set that may have found its version, and by
    /// any mismatch.
    fn unobserved(
        &self,
        starts: &[Self::State],
        completed: &[&VersionedOp],
        open: &[&VersionedOp],
    ) -> Vec<bool> {
        use VersionedOp::{Cas, Mismatch, Read, Write};
        if completed.iter().chain(open).any(|op| op.compares_values()) {
            return vec![false; open.len()];
        }
        let start = starts.iter().map(|it| it.version).min().unwrap_or(0);
        let has_mismatch = completed.iter().any(|op| matches!(op, Mismatch(_)));
        // The versions and values that were found, and the largest version found without its value.
        let (mut versions, mut values, mut vague) = (FxHashSet::default(), FxHashSet::default(), 0);
        let mut unobserved = vec![true; open.len()];
        // A compare-and-set is observed only by those that expect larger versions.
        let mut open: Vec<_> = open.iter().zip(unobserved.iter_mut().map(Some)).collect();
        open.sort_by_key(|(op, _)| match op {
            Cas(expected, ..) => Reverse(Some(*expected)),
            _ => Reverse(None),
        });
        for (op, is_unobserved) in completed.iter().map(|op| (op, None)).chain(open) {
            let is_found = |above: u64, value, version: &Option<u64>| match version {
                Some(version) => above < *version && (has_mismatch || versions.contains(version)),
                None => has_mismatch || above < vague || values.contains(value),
            };
            if let Some(is_unobserved) = is_unobserved {
                match op {
                    Write(value, made) if is_found(start, value, made) => {}
                    Cas(old, value, made) if start <= *old && is_found(*old, value, made) => {}
                    _ => continue,
                }
                *is_unobserved = false;
            }
            if let Read(version, _) | Cas(version, ..) = op {
                versions.insert(*version);
            }
            match op {
                Read(version, value) if start < *version => _ = values.insert(value),
                Cas(expected, ..) => vague = vague.max(*expected),
                _ => {}
            }
        }
        unobserved
    }

    fn monitor(
        &self,
        initial: &Versioned,
        history: &[Interval<VersionedOp>],
        _is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        if initial.excluded.is_some() || history.iter().any(|it| it.op.compares_values()) {
            return None;
        }
        versioned_register::decide(initial.version, &initial.value, history)
    }

    fn state_bytes(&self, state: &Versioned) -> usize {
        let excluded = state.excluded.as_ref().map_or(0, |excluded| excluded.len());
        size_of::<Versioned>() + excluded * size_of::<u64>()
    }

    fn describe(&self, op: &VersionedOp) -> String {
        let update = |value: &Value, version: &Option<u64>| match version {
            None => show(value),
            Some(version) => format!("{} as version {version}", show(value)),
        };
        match op {
            VersionedOp::Read(version, value) => {
                format!("read of {} in version {version}", show(value))
            }
            VersionedOp::Write(value, version) => format!("write of {}", update(value, version)),
            VersionedOp::Cas(old, value, version) => {
                format!("cas from version {old} to {}", update(value, version))
            }
            VersionedOp::Mismatch(old) => format!("cas that found another version than {old}"),
            VersionedOp::Swap(old, value, version) => {
                format!("cas from {} to {}", show(old), update(value, version))
            }
            VersionedOp::Differs(old) => format!("cas that found another value than {}", show(old)),
        }
    }

    fn describe_state(&self, state: &Versioned) -> String {
        let (value, version) = (show(&state.value), state.version);
        match &state.excluded {
            None => format!("the value is {value} in version {version}"),
            Some(_) => format!("the value is {value} in some version from {version} on"),
        }
    }
}

/// An operation on a versioned register.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum VersionedOp {
    /// Found this version with this value.
    Read(u64, Value),
    /// Wrote this value as this version (`None` if unknown).
    Write(Value, Option<u64>),
    /// Found the first version and wrote this value as the second (`None` if unknown).
    Cas(u64, Value, Option<u64>),
    /// Found a version other than this one, and changed nothing.
    Mismatch(u64),
    /// Found the first value and wrote the second as this version (`None` if unknown).
    Swap(Value, Value, Option<u64>),
    /// Found a value other than this one, and changed nothing.
    Differs(Value),
}

impl VersionedOp {
    fn compares_values(&self) -> bool {
        matches!(self, VersionedOp::Swap(..) | VersionedOp::Differs(_))
    }
}

#[cfg(test)]
mod tests;
