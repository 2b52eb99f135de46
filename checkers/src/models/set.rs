//! A set with add, remove, membership tests and full reads.

use std::collections::BTreeSet;
use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::table::Table;
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Access, Interval, Marks, Model, ModelError, Monitored, NilReads, Recorded, RegisterView, brief,
    key_of, show,
};
use crate::models::monitors::set;

pub(super) static SET: Descriptor = Descriptor {
    name: "set",
    build: |initial, nil_reads| Ok(Erased::new(Set::new(initial, nil_reads)?)),
    object: Object::Set,
    is_by_key: true,
    // A part is one element, or all sets together.
    are_parts_keys: false,
    reads: &["read", "contains"],
    easier: "no removals, or `contains` instead of reads of the whole",
};

/// How many elements that one read has and another lacks are tried to explain a violation.
const MISSED_MAX: usize = 4;
/// How many elements a message shows.
const SHOWN_MAX: usize = 5;
/// `states_after` gives up if its states would have more elements than this in total.
const NAMED_MAX: usize = 1 << 16;

/// The elements whose membership differs from the initial set.
type Changed = Table<Element, ()>;

/// The model `set`: each key is a set.
///
/// If the history has no full read, each element is a separate part.
#[derive(Debug, Clone)]
pub struct Set {
    /// Sorted.
    initial: Vec<Value>,
    nil_reads: NilReads,
}

impl Set {
    /// Creates the model. Sets start with the elements of the list `initial`, or empty by default.
    ///
    /// # Errors
    ///
    /// Fails if `initial` is not a list.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let expected = "a list of elements, as [1 2] or #{1 2}";
        let elements = |list: &Value| list.as_list().map(<[Value]>::to_vec);
        let mut initial = parse_initial("set", initial, expected, elements)?;
        initial.sort_unstable();
        initial.dedup();
        Ok(Set { initial, nil_reads })
    }

    fn starts_in(&self, element: &Element) -> bool {
        self.initial.binary_search(&element.value).is_ok()
    }

    fn is_in(&self, state: &Changed, element: &Element) -> bool {
        self.starts_in(element) != state.get(element).is_some()
    }

    /// Returns `state` with the element's membership set to `is_in`.
    fn with(&self, state: &Changed, element: &Element, is_in: bool) -> Changed {
        let mut state = state.fork();
        state.set(element, (self.starts_in(element) != is_in).then_some(()));
        state
    }

    /// Returns whether the set has exactly these elements.
    fn holds(&self, state: &Changed, set: &Value, elements: &[Value]) -> bool {
        if elements.len() > self.initial.len() + state.len() {
            return false;
        }
        let differ = state.iter().map(|(element, ())| element);
        let differ = differ.filter(|element| element.set == *set);
        let (removed, added): (Vec<_>, Vec<_>) =
            differ.partition(|element| self.starts_in(element));
        let is_in = |value: &Value| self.is_in(state, &Element::of(set, value));
        elements.len() + removed.len() == self.initial.len() + added.len()
            && elements.windows(2).all(|pair| pair[0] != pair[1])
            && elements.iter().all(is_in)
    }

    /// Returns the state in which `set` has exactly these elements.
    fn holding(&self, set: &Value, elements: &BTreeSet<&Value>) -> Changed {
        let initial = self.initial.iter().collect();
        let differ = elements.symmetric_difference(&initial);
        differ.map(|value| (Element::of(set, value), ())).collect()
    }
}

impl Model for Set {
    type State = Changed;
    type Op = SetOp;

    fn name(&self) -> &'static str {
        SET.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<SetOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        let element = || match &operation.input {
            Value::Nil => Err(operation.bad_argument("an element as argument")),
            value => Ok(Element::of(&key_of(&operation), value)),
        };
        // Whether an update changed the set, or `None` if its result does not say.
        let changed =
            || match &operation.output {
                output if output.is_nil() || *output == operation.input => Ok(None),
                Value::Bool(changed) => Ok(Some(*changed)),
                _ => Err(operation
                    .bad_call("nil, the element, or whether the set changed (true or false)")),
            };
        Ok(Some(match &*operation.f {
            "add" => match (element()?, changed()?) {
                (element, None) => SetOp::Add(element),
                (element, Some(true)) => SetOp::AddNew(element),
                (element, Some(false)) => SetOp::Contains(element, true),
            },
            "remove" => match (element()?, changed()?) {
                (element, None) => SetOp::Remove(element),
                (element, Some(true)) => SetOp::RemoveFound(element),
                (element, Some(false)) => SetOp::Contains(element, false),
            },
            "read" if operation.input.is_nil() => match operation.read(self.nil_reads)? {
                None => return Ok(None),
                Some(Value::List(elements)) => {
                    let mut elements = elements.clone();
                    elements.sort_unstable();
                    SetOp::ReadAll(key_of(&operation), elements.into())
                }
                Some(_) => return Err(operation.bad_call("the list of all elements")),
            },
            "contains" | "read" => match (element()?, operation.result()) {
                (_, None) => return Ok(None),
                (element, Some(Value::Bool(found))) => SetOp::Contains(element, *found),
                _ => return Err(operation.bad_call("true or false: whether the element was there")),
            },
            _ => return Err(operation.unknown("add, remove, contains, or read")),
        }))
    }

    /// Elements are independent, except that a full read observes them together.
    fn part(&self, operation: &Operation, op: &SetOp) -> Option<Value> {
        let element = op.element()?;
        Some(match &operation.key {
            None => element.value.clone(),
            Some(key) => Value::List(vec![key.clone(), element.value.clone()]),
        })
    }

    fn realm(&self, operation: &Operation, _op: &SetOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Self::State {
        Changed::default()
    }

    fn step(&self, state: &Self::State, op: &SetOp) -> Option<Self::State> {
        match op {
            SetOp::Add(element) => Some(self.with(state, element, true)),
            SetOp::Remove(element) => Some(self.with(state, element, false)),
            SetOp::AddNew(element) => {
                (!self.is_in(state, element)).then(|| self.with(state, element, true))
            }
            SetOp::RemoveFound(element) => self
                .is_in(state, element)
                .then(|| self.with(state, element, false)),
            SetOp::Contains(element, found) => {
                (self.is_in(state, element) == *found).then(|| state.fork())
            }
            SetOp::ReadAll(set, elements) => self.holds(state, set, elements).then(|| state.fork()),
        }
    }

    /// Keeps each set apart, so that a full read costs no more than its own length.
    fn allows(&self, start: &Self::State, ops: &[&SetOp]) -> Option<bool> {
        (start.len() == 0).then_some(())?;
        // The size of each set, and the membership of the elements that were updated.
        let mut sets = FxHashMap::<&Value, (usize, FxHashMap<&Value, bool>)>::default();
        for op in ops {
            let set = (op.element().map(|it| &it.set)).or(op.full_read().map(|it| it.0))?;
            let unchanged = || (self.initial.len(), FxHashMap::default());
            let (size, updated) = sets.entry(set).or_insert_with(unchanged);
            let is_in = |value: &Value| {
                let starts_in = || self.initial.binary_search(value).is_ok();
                updated.get(value).copied().unwrap_or_else(starts_in)
            };
            let was_in = op.element().is_some_and(|it| is_in(&it.value));
            let (is_legal, stays) = match op {
                SetOp::Add(_) => (true, true),
                SetOp::AddNew(_) => (!was_in, true),
                SetOp::Remove(_) => (true, false),
                SetOp::RemoveFound(_) => (was_in, false),
                SetOp::Contains(_, found) => (was_in == *found, was_in),
                SetOp::ReadAll(_, all) => {
                    let is_set = all.windows(2).all(|pair| pair[0] != pair[1]);
                    (all.len() == *size && is_set && all.iter().all(is_in), false)
                }
            };
            if !is_legal {
                return Some(false);
            }
            *size = *size + usize::from(stays) - usize::from(was_in);
            updated.extend(op.element().map(|it| (&it.value, stays)));
        }
        Some(true)
    }

    fn is_observer(&self, op: &SetOp) -> bool {
        matches!(op, SetOp::Contains(..) | SetOp::ReadAll(..))
    }

    /// Returns the elements of the operations, and elements in only one of two adjacent reads.
    fn things(&self, ops: &[&SetOp], _among: &[&SetOp]) -> Vec<Value> {
        let name = |set: &Value, value: &Value| Value::List(vec![set.clone(), value.clone()]);
        let named = ops.iter().filter_map(|op| op.element());
        let mut things: Vec<Value> = named.map(|of| name(&of.set, &of.value)).collect();
        let reads: Vec<_> = ops.iter().filter_map(|op| op.full_read()).collect();
        for pair in reads.windows(2) {
            for (one, other) in [(pair[0], pair[1]), (pair[1], pair[0])] {
                let lacks = |value: &&Value| other.1.binary_search(value).is_err();
                let missed = one.1.iter().filter(lacks).take(MISSED_MAX);
                things.extend(missed.map(|value| name(one.0, value)));
            }
        }
        things
    }

    /// Projects a full read to a membership test.
    fn aspect(&self, op: &SetOp, thing: &Value) -> Option<SetOp> {
        let [set, value] = thing.as_list()? else {
            return None;
        };
        match op {
            _ if !op.is_on(set) => None,
            SetOp::ReadAll(_, shown) => {
                let found = shown.binary_search(value).is_ok();
                Some(SetOp::Contains(Element::of(set, value), found))
            }
            op => (op.element()?.value == *value).then(|| op.clone()),
        }
    }

    /// A membership test has no mark, because it does not show the whole set.
    fn marks(&self, op: &SetOp) -> Option<(Value, Marks)> {
        Some(match op {
            SetOp::Add(element) | SetOp::AddNew(element) => {
                (element.set.clone(), Marks::Adds(element.value.clone()))
            }
            SetOp::Remove(element) | SetOp::RemoveFound(element) => {
                (element.set.clone(), Marks::Removes(element.value.clone()))
            }
            SetOp::ReadAll(set, found) => (
                set.clone(),
                Marks::Finds {
                    elements: found.to_vec(),
                    in_order: false,
                },
            ),
            SetOp::Contains(..) => return None,
        })
    }

    /// An open add can be dropped if no completed operation needs the element present, and an open
    /// remove if none needs it absent. That only flips its membership until its next update.
    fn unobserved(
        &self,
        _starts: &[Self::State],
        completed: &[&SetOp],
        open: &[&SetOp],
    ) -> Vec<bool> {
        let (mut needed_in, mut needed_out) = (FxHashSet::default(), FxHashSet::default());
        let mut reads: FxHashMap<&Value, usize> = FxHashMap::default();
        let mut shown: FxHashMap<(&Value, &Value), usize> = FxHashMap::default();
        for op in completed {
            match op {
                SetOp::Add(_) | SetOp::Remove(_) => {}
                SetOp::AddNew(element) | SetOp::Contains(element, false) => {
                    needed_out.insert(element);
                }
                SetOp::RemoveFound(element) | SetOp::Contains(element, true) => {
                    needed_in.insert(element);
                }
                SetOp::ReadAll(set, elements) => {
                    *reads.entry(set).or_default() += 1;
                    for value in elements.iter() {
                        *shown.entry((set, value)).or_default() += 1;
                    }
                }
            }
        }
        let shown_in = |element: &Element| {
            let of = (&element.set, &element.value);
            shown.get(&of).copied().unwrap_or(0)
        };
        let read = |element: &Element| reads.get(&element.set).copied().unwrap_or(0);
        open.iter()
            .map(|op| match op {
                SetOp::Add(element) | SetOp::AddNew(element) => {
                    !needed_in.contains(element) && shown_in(element) == 0
                }
                SetOp::Remove(element) | SetOp::RemoveFound(element) => {
                    !needed_out.contains(element) && shown_in(element) >= read(element)
                }
                SetOp::Contains(..) | SetOp::ReadAll(..) => true,
            })
            .collect()
    }

    /// A full read determines the state if there is only one set.
    fn leaves(&self, op: &SetOp, among: &[&SetOp]) -> Option<Self::State> {
        let (set, elements) = op.full_read()?;
        let is_set = elements.windows(2).all(|pair| pair[0] != pair[1]);
        (is_set && among.iter().all(|op| op.is_on(set)))
            .then(|| self.holding(set, &elements.iter().collect()))
    }

    /// Starts from each full read in `rest`, and from one set that matches no read. Combines each
    /// with every membership of the elements that `rest` operates on. Returns `None` if the
    /// operations span several sets.
    fn states_after(&self, updates: &[&SetOp], rest: &[&SetOp]) -> Option<Vec<Self::State>> {
        let set = match updates.first() {
            None => return Some(Vec::new()),
            Some(SetOp::ReadAll(set, _)) => set,
            Some(op) => &op.element()?.set,
        };
        if !rest.iter().chain(updates).all(|op| op.is_on(set)) {
            return None;
        }
        let elements = rest.iter().filter_map(|op| op.element());
        let elements: BTreeSet<&Value> = elements.map(|element| &element.value).collect();
        let read = rest.iter().filter_map(|op| op.full_read());
        let mut read: FxHashSet<&[Value]> = read.map(|(_, elements)| elements).collect();
        let choices = 1_usize.checked_shl(elements.len() as u32)?;
        let named: usize = read.iter().map(|elements| 1 + elements.len()).sum();
        let named = named.saturating_add(self.initial.len() + elements.len() + 1);
        if choices.saturating_mul(named) > NAMED_MAX {
            return None;
        }
        let mut other = "something else".to_owned();
        let is_read = |text: &str| read.iter().any(|read| read.contains(&text.into()));
        while is_read(&other) {
            other.push('…');
        }
        let other = [Value::from(other)];
        read.insert(&other);
        let mut states = BTreeSet::new();
        for read in &read {
            let mut untouched: BTreeSet<&Value> = read.iter().collect();
            untouched.retain(|value| !elements.contains(value));
            for choice in 0..choices {
                let chosen = elements.iter().enumerate();
                let chosen = chosen.filter(|(place, _)| choice >> place & 1 == 1);
                let mut held = untouched.clone();
                held.extend(chosen.map(|(_, value)| *value));
                states.insert(held);
            }
        }
        Some(states.iter().map(|held| self.holding(set, held)).collect())
    }

    /// Views a single element as a boolean register.
    fn register_view(
        &self,
        initial: &Self::State,
        history: &[Interval<SetOp>],
    ) -> Option<RegisterView> {
        let first = history.first()?.op.element()?;
        RegisterView::of(self.is_in(initial, first), history, |interval| {
            if interval.op.element() != Some(first) {
                return None;
            }
            Some(match &interval.op {
                SetOp::Add(_) => Access::Write(true),
                SetOp::AddNew(_) => Access::Cas(false, true),
                SetOp::Remove(_) => Access::Write(false),
                SetOp::RemoveFound(_) => Access::Cas(true, false),
                SetOp::Contains(_, found) => Access::Read(*found),
                SetOp::ReadAll(..) => return None,
            })
        })
    }

    fn monitor(
        &self,
        initial: &Self::State,
        history: &[Interval<SetOp>],
        _is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        let starts_in = |element: &Element| self.is_in(initial, element);
        // The monitor knows the full contents of a set only for the model's initial state.
        (initial.len() == 0).then(|| set::decide(&self.initial, starts_in, history))?
    }

    fn state_bytes(&self, state: &Self::State) -> usize {
        state.own_bytes()
    }

    fn describe(&self, op: &SetOp) -> String {
        let name = |element: &Element| show(&element.value);
        match op {
            SetOp::Add(element) => format!("addition of {}", name(element)),
            SetOp::AddNew(element) => format!("addition of {}, which was not in,", name(element)),
            SetOp::Remove(element) => format!("removal of {}", name(element)),
            SetOp::RemoveFound(element) => format!("removal of {}, which was in,", name(element)),
            SetOp::Contains(element, true) => format!("read of {} as present", name(element)),
            SetOp::Contains(element, false) => format!("read of {} as missing", name(element)),
            SetOp::ReadAll(_, elements) => {
                let elements: Vec<String> = elements.iter().map(Value::to_string).collect();
                format!("read of {{{}}}", brief(&elements.join(" ")))
            }
        }
    }

    fn describe_state(&self, state: &Self::State) -> String {
        let change = |(element, ()): &(Element, ())| match self.starts_in(element) {
            true => format!("{} is not in", show(&element.value)),
            false => format!("{} is in", show(&element.value)),
        };
        let named = Vec::from_iter(state.shown().into_iter().take(SHOWN_MAX).map(change));
        let named = named.join(", ");
        match state.len() {
            0 if self.initial.is_empty() => "nothing is in".to_owned(),
            0 => "all is as at the start".to_owned(),
            1..=SHOWN_MAX => named,
            more => format!("{named}, and {} more changed", more - SHOWN_MAX),
        }
    }
}

/// An element of one of the sets.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Element {
    /// The key of the set, or nil if the history has no keys.
    pub set: Value,
    /// The element.
    pub value: Value,
}

/// An operation on a set.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum SetOp {
    /// Added the element, whether or not it was present.
    Add(Element),
    /// Added the element, which was absent.
    AddNew(Element),
    /// Removed the element, whether or not it was present.
    Remove(Element),
    /// Removed the element, which was present.
    RemoveFound(Element),
    /// Found the element present (`true`) or absent.
    Contains(Element, bool),
    /// A full read: the key of the set and its elements, sorted.
    ReadAll(Value, Arc<[Value]>),
}

impl SetOp {
    /// Returns the operation's element, or `None` for a full read.
    pub(crate) fn element(&self) -> Option<&Element> {
        match self {
            SetOp::Add(element)
            | SetOp::AddNew(element)
            | SetOp::Remove(element)
            | SetOp::RemoveFound(element)
            | SetOp::Contains(element, _) => Some(element),
            SetOp::ReadAll(..) => None,
        }
    }

    /// Returns the set and the elements of a full read.
    fn full_read(&self) -> Option<(&Value, &[Value])> {
        match self {
            SetOp::ReadAll(set, elements) => Some((set, elements)),
            _ => None,
        }
    }

    /// Returns whether it is an operation on this set.
    fn is_on(&self, set: &Value) -> bool {
        match self {
            SetOp::ReadAll(other, _) => other == set,
            op => op.element().is_some_and(|element| element.set == *set),
        }
    }
}

impl Element {
    fn of(set: &Value, value: &Value) -> Self {
        let (set, value) = (set.clone(), value.clone());
        Element { set, value }
    }
}

#[cfg(test)]
mod tests;
