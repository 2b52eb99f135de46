//! Parses recorded operations, splits them into parts and orders them by time.
//!
//! The engines share these terms. A *part* is a subhistory that can be checked independently. A
//! *moment* is an invocation or a return. A call is *pending* between the two. An *open* call has
//! an unknown outcome and never returns. An *observer* never changes the state.

use std::hash::Hash;
use std::sync::Arc;

use histories::{Operation, Operations, Outcome, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::oracle::Interval;
use crate::registers::{OPEN, RegisterCall, RegisterHistory};
use crate::search::{Call, Moment, Problem};
use crate::{Model, ModelError, RegisterView};

/// The maximum number of projections of a part.
const PROJECTIONS_MAX: usize = 32;
/// The maximum number of operations used to choose the projections of a part.
const SUSPECTS_MAX: usize = 256;

/// The operations confined to one part of the system.
#[derive(Debug, Clone)]
pub(crate) struct Part<Op> {
    /// The part's key, or a list of keys for joined parts. `None` if the history is checked as a
    /// whole.
    pub key: Option<Value>,
    /// The operations that constrain the history, in invocation order.
    pub members: Vec<Member<Op>>,
    /// Invocations and returns in time order, encoded as `member << 1 | is_return`. Open members
    /// have no return.
    pub moments: Vec<u32>,
}

/// One operation of a part.
#[derive(Debug, Clone)]
pub(crate) struct Member<Op> {
    /// The operation's index in the caller's list.
    pub source: u32,
    /// The parsed operation.
    pub op: Op,
    /// Whether its outcome is unknown.
    pub open: bool,
}

/// Splits a history into parts that can be checked independently.
pub(crate) fn parts<M: Model>(
    model: &M,
    operations: &Operations<'_>,
) -> Result<Vec<Part<M::Op>>, ModelError> {
    let mut keys = Keys::default();
    let mut parsed: Vec<(u32, Member<M::Op>)> = Vec::new();
    let mut is_whole = false;
    for source in 0..operations.len() {
        if operations.outcome(source).0 == Outcome::Fail {
            continue;
        }
        let operation = operations.get(source);
        check_interval(model, &operation)?;
        if let Some(op) = model.parse(&operation)? {
            let part = model.part(&operation, &op).map(|part| keys.number(part));
            // One operation that touches everything ties all parts together.
            is_whole |= part.is_none();
            let part = part.unwrap_or_default();
            for other in model.joins(&operation, &op) {
                keys.join(part, other);
            }
            let member = Member {
                source: source as u32,
                op,
                open: operation.outcome != Outcome::Ok,
            };
            parsed.push((part, member));
        }
    }
    let (names, places) = match is_whole {
        true => (vec![None], vec![0; keys.keys.len().max(1)]),
        false => keys.joined(),
    };
    let mut parts: Vec<Part<M::Op>> = names
        .into_iter()
        .map(|key| Part {
            key,
            members: Vec::new(),
            moments: Vec::new(),
        })
        .collect();
    for (part, member) in parsed {
        parts[places[part as usize]].members.push(member);
    }
    for part in &mut parts {
        part.put_in_order(operations);
    }
    Ok(parts)
}

/// Returns whether an operation that the model assigns to `part` is checked under `key`
/// ([`Part::key`]).
pub(crate) fn is_within(part: Option<&Value>, key: Option<&Value>) -> bool {
    match (part, key) {
        (_, None) => true,
        (Some(part), Some(Value::List(joined))) if joined.contains(part) => true,
        (part, key) => part == key,
    }
}

/// A union-find structure over part keys, which are numbered in order of appearance.
#[derive(Debug, Default)]
pub(crate) struct Keys {
    keys: Vec<Value>,
    numbers: FxHashMap<Value, u32>,
    /// The parent of each part: a joined part with a smaller number, or the part itself.
    parents: Vec<u32>,
}

impl Keys {
    pub(crate) fn number(&mut self, key: Value) -> u32 {
        *self.numbers.entry(key).or_insert_with_key(|key| {
            let number = self.keys.len() as u32;
            self.keys.push(key.clone());
            self.parents.push(number);
            number
        })
    }

    pub(crate) fn join(&mut self, part: u32, other: Value) {
        let other = self.number(other);
        let (a, b) = (self.first(part), self.first(other));
        self.parents[a.max(b) as usize] = a.min(b);
    }

    /// Returns the root of the part's group, which is its lowest-numbered part.
    fn first(&mut self, mut part: u32) -> u32 {
        while self.parents[part as usize] != part {
            let parent = self.parents[part as usize];
            self.parents[part as usize] = self.parents[parent as usize];
            part = parent;
        }
        part
    }

    /// Returns the key of each group of joined parts, and the group index of each part.
    pub(crate) fn joined(mut self) -> (Vec<Option<Value>>, Vec<usize>) {
        let mut groups: Vec<Vec<Value>> = Vec::new();
        let mut places = Vec::with_capacity(self.keys.len());
        for (number, key) in (0..).zip(std::mem::take(&mut self.keys)) {
            let first = self.first(number);
            if first == number {
                places.push(groups.len());
                groups.push(vec![key]);
            } else {
                let place = places[first as usize];
                places.push(place);
                groups[place].push(key);
            }
        }
        let name = |mut group: Vec<Value>| match group.len() {
            1 => group.pop(),
            _ => Some(Value::List(group)),
        };
        (groups.into_iter().map(name).collect(), places)
    }
}

fn check_interval<M: Model>(model: &M, operation: &Operation) -> Result<(), ModelError> {
    match operation.ended {
        Some(ended) if ended.index < operation.invoked.index => Err(ModelError::new(
            model.name(),
            operation,
            format!("its end (event {}) before its beginning", ended.index),
            "every operation to begin before it ends",
        )),
        _ => Ok(()),
    }
}

impl<Op: Clone + Eq + Hash> Part<Op> {
    /// Converts the part to a problem for the general search.
    pub(crate) fn problem<'m, M: Model<Op = Op>>(
        &self,
        model: &'m M,
        drop_unobserved: bool,
    ) -> Problem<'m, M> {
        let mut classes: Vec<Op> = Vec::new();
        let mut numbers: FxHashMap<&Op, u32> = FxHashMap::default();
        let mut calls = Vec::with_capacity(self.members.len());
        for member in &self.members {
            let class = *numbers.entry(&member.op).or_insert_with(|| {
                classes.push(member.op.clone());
                classes.len() as u32 - 1
            });
            calls.push(Call {
                class,
                source: member.source,
                open: member.open,
            });
        }
        let moment = |moment: &u32| Moment {
            call: moment >> 1,
            returns: moment & 1 == 1,
        };
        let initial = model.initial(self.key.as_ref());
        let moments = self.moments.iter().map(moment).collect();
        let classes = Arc::from(classes);
        Problem::new(model, initial, classes, calls, moments, drop_unobserved)
    }

    /// Returns the components of the state that `suspects` involve ([`Model::things`]).
    pub(crate) fn things<M: Model<Op = Op>>(&self, model: &M, suspects: &[u32]) -> Vec<Value> {
        let among: Vec<&Op> = self.members.iter().map(|member| &member.op).collect();
        let suspects = suspects.iter().filter_map(|&it| among.get(it as usize));
        let mut things = model.things(&suspects.copied().collect::<Vec<_>>(), &among);
        let mut seen = FxHashSet::default();
        things.retain(|thing| seen.len() < PROJECTIONS_MAX && seen.insert(thing.clone()));
        things
    }

    /// Returns the components that the last operations up to `event`, or up to the end, involve.
    pub(crate) fn things_until<M: Model<Op = Op>>(
        &self,
        model: &M,
        event: Option<usize>,
    ) -> Vec<Value> {
        let moments = self
            .moments
            .iter()
            .take(event.map_or(usize::MAX, |it| it + 1));
        let returns = moments.rev().filter(|&moment| moment & 1 == 1);
        let suspects: Vec<u32> = returns.map(|it| it >> 1).take(SUSPECTS_MAX).collect();
        self.things(model, &suspects)
    }

    /// Projects the part onto one component ([`Model::aspect`]), unless that changes nothing. If
    /// the projection is not linearizable, neither is the part.
    pub(crate) fn aspect<M: Model<Op = Op>>(&self, model: &M, thing: &Value) -> Option<Self> {
        let is_same = |it: &Member<Op>| model.aspect(&it.op, thing).as_ref() == Some(&it.op);
        let is_changed = !self.members.iter().all(is_same);
        is_changed.then(|| self.filter_map_ops(|_, op| model.aspect(op, thing)))
    }

    /// Returns the part without the members that match `is_out`.
    pub(crate) fn without(&self, is_out: impl Fn(usize) -> bool) -> Self {
        self.filter_map_ops(|member, op| (!is_out(member)).then(|| op.clone()))
    }

    fn filter_map_ops(&self, meaning: impl Fn(usize, &Op) -> Option<Op>) -> Self {
        let mut numbers = vec![None; self.members.len()];
        let mut members = Vec::new();
        for (place, member) in self.members.iter().enumerate() {
            if let Some(op) = meaning(place, &member.op) {
                numbers[place] = Some(members.len() as u32);
                members.push(Member {
                    op,
                    ..member.clone()
                });
            }
        }
        let renumbered = |moment: &u32| {
            let number = numbers[(moment >> 1) as usize]?;
            Some(number << 1 | (moment & 1))
        };
        Part {
            key: self.key.clone(),
            members,
            moments: self.moments.iter().filter_map(renumbered).collect(),
        }
    }

    /// Builds a part from intervals that are sorted by invocation.
    pub(crate) fn of_intervals(key: Option<Value>, intervals: &[Interval<Op>]) -> Self {
        let mut stamped = Vec::with_capacity(2 * intervals.len());
        for (member, interval) in (0_u32..).zip(intervals) {
            stamped.push((interval.begins, member << 1));
            stamped.extend(interval.ends.map(|ends| (ends, member << 1 | 1)));
        }
        stamped.sort_unstable();
        let members = (0..).zip(intervals).map(|(source, interval)| Member {
            source,
            op: interval.op.clone(),
            open: interval.ends.is_none(),
        });
        Part {
            key,
            members: members.collect(),
            moments: stamped.into_iter().map(|(_, moment)| moment).collect(),
        }
    }

    /// Converts the part to intervals for monitors and views. Times are indexes into `moments`.
    pub(crate) fn intervals(&self) -> Vec<Interval<Op>> {
        let mut intervals: Vec<Interval<Op>> = self
            .members
            .iter()
            .map(|member| Interval {
                op: member.op.clone(),
                begins: 0,
                ends: None,
            })
            .collect();
        for (position, moment) in (0..).zip(&self.moments) {
            let interval = &mut intervals[(moment >> 1) as usize];
            match moment & 1 {
                0 => interval.begins = position,
                _ => interval.ends = Some(position),
            }
        }
        intervals
    }

    /// Converts the part to a register history. `view` must be built from this part's intervals.
    pub(crate) fn registers(&self, view: &RegisterView) -> RegisterHistory {
        let mut calls: Vec<RegisterCall> = view
            .accesses
            .iter()
            .map(|access| RegisterCall {
                access: *access,
                begins: 0,
                returns: OPEN,
            })
            .collect();
        for (position, moment) in (0..).zip(&self.moments) {
            let call = &mut calls[(moment >> 1) as usize];
            match moment & 1 {
                0 => call.begins = position,
                _ => call.returns = position,
            }
        }
        RegisterHistory {
            calls,
            moments: self.moments.clone(),
            values: view.values,
            starts: vec![0],
        }
    }

    /// Fills `moments` and sorts `members` by invocation.
    fn put_in_order(&mut self, operations: &Operations<'_>) {
        // The invocations are sorted already. Apart from the returns, they are one run to the sort.
        let mut stamped = Vec::with_capacity(2 * self.members.len());
        let mut returns = Vec::with_capacity(self.members.len());
        for (number, member) in (0..).zip(&self.members) {
            let (process, invoked, ended) = operations.span(member.source as usize);
            stamped.push(Stamped {
                index: invoked.index,
                time_ns: invoked.time_ns,
                moment: number << 1,
                process,
            });
            if !member.open {
                // An `Ok` operation with no recorded completion returns at the end of the history.
                let (index, time_ns) =
                    ended.map_or((u64::MAX, u64::MAX), |end| (end.index, end.time_ns));
                returns.push(Stamped {
                    index,
                    time_ns,
                    moment: number << 1 | 1,
                    process,
                });
            }
        }
        stamped.extend(returns);
        self.moments = order_moments(stamped);
        self.number_by_invocation();
    }

    /// Renumbers the members in invocation order.
    fn number_by_invocation(&mut self) {
        let mut numbers = vec![0_u32; self.members.len()];
        let begins = self.moments.iter().filter(|moment| *moment & 1 == 0);
        for (number, moment) in (0..).zip(begins) {
            numbers[(moment >> 1) as usize] = number;
        }
        if numbers.is_sorted() {
            return;
        }
        for moment in &mut self.moments {
            *moment = numbers[(*moment >> 1) as usize] << 1 | (*moment & 1);
        }
        let mut numbered: Vec<(u32, Member<Op>)> = numbers
            .into_iter()
            .zip(std::mem::take(&mut self.members))
            .collect();
        numbered.sort_unstable_by_key(|(number, _)| *number);
        self.members = numbered.into_iter().map(|(_, member)| member).collect();
    }
}

/// A moment with its sort keys.
pub(crate) struct Stamped {
    pub index: u64,
    pub time_ns: u64,
    pub moment: u32,
    pub process: u64,
}

/// Sorts moments by event index, treating intervals as closed.
///
/// Events of different processes with the same timestamp have no known order, so invocations go
/// before returns. This can only widen intervals.
pub(crate) fn order_moments(mut stamped: Vec<Stamped>) -> Vec<u32> {
    stamped.sort_by_key(|stamped| (stamped.index, stamped.moment & 1));
    for tied in stamped.chunk_by_mut(|a, b| a.time_ns == b.time_ns) {
        if tied.len() > 1 {
            put_invocations_first(tied);
        }
    }
    stamped.into_iter().map(|stamped| stamped.moment).collect()
}

/// Moves every invocation before the returns of other processes, but not before the last return of
/// its own process: a client knows the order of its own operations.
fn put_invocations_first(tied: &mut [Stamped]) {
    let mut last_return: FxHashMap<u64, u64> = FxHashMap::default();
    for (place, stamped) in (1..).zip(tied.iter_mut()) {
        // Reuse `index` as the sort key within the tied group.
        if stamped.moment & 1 == 1 {
            last_return.insert(stamped.process, place);
            stamped.index = place;
        } else {
            stamped.index = last_return.get(&stamped.process).copied().unwrap_or(0);
        }
    }
    // For equal keys, the return precedes the invocations that wait for it. The sort is stable.
    tied.sort_by_key(|stamped| (stamped.index, stamped.moment & 1 == 0));
}
