//! The laws about states and steps.

use std::hash::{BuildHasher, Hash};

use histories::Value;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::law::{Law, Tried, require};
use super::report::LawViolation;
use super::samples::distinct;
use super::{Trial, caught};
use crate::model::{Marks, Model, Moves, Touches};

/// Steps tried for each state wanted.
const TRIES_PER_STATE: usize = 16;
/// How often a law about several steps is tried, for each state.
const WALKS_PER_STATE: usize = 8;
/// The minimum number of walks that follow each operation with a lasting effect.
const WALKS_MIN: usize = 32;
/// The number of steps in a random walk.
const STEPS_MAX: usize = 6;
/// The number of steps in a walk from the initial state.
const LONG_STEPS: usize = 24;
/// The exclusive limit on the length of `rest` when testing `states_after`.
const REST_MAX: usize = 7;

type Checked = Result<(), LawViolation>;

impl<'a, M: Model> Trial<'a, M> {
    /// Returns the initial state, followed by states reached by random steps. A state may appear
    /// twice, reached by different paths. Checks that steps are deterministic and do not panic.
    pub(super) fn reach_states(&mut self) -> Result<Vec<M::State>, LawViolation> {
        let mut states = vec![self.model.initial(self.group.key.as_ref())];
        let mut last = states[0].clone();
        for _ in 0..self.effort.states_max * TRIES_PER_STATE {
            if states.len() >= self.effort.states_max {
                break;
            }
            if self.chance.chance(1, 4) {
                last = self.any(&states).clone();
            }
            let op = self.any(self.ops);
            if let Some(next) = self.step(&last, op)? {
                last = next;
                if states.iter().filter(|state| **state == last).count() < 2 {
                    states.push(last.clone());
                }
            }
        }
        for state in &states {
            for op in self.ops {
                self.step(state, op)?;
            }
        }
        Ok(states)
    }

    /// Takes one step, checking for panics and nondeterminism.
    fn step(&mut self, state: &M::State, op: &M::Op) -> Result<Option<M::State>, LawViolation> {
        self.report.count(Law::NoPanic, 1);
        self.report.count(Law::Deterministic, 1);
        let step = |state, op| self.model.step(state, op);
        let copies = (state.clone(), op.clone());
        let (law, what) = match caught("step", || (step(state, op), step(&copies.0, &copies.1))) {
            Ok((first, second)) if first == second => return Ok(first),
            Ok(_) => {
                let what = "taking the same step twice gives different states";
                (Law::Deterministic, what.to_owned())
            }
            Err(panic) => (Law::NoPanic, panic),
        };
        self.broken(law, what, Some(state), &[op])
    }

    /// Tries every law about states.
    pub(super) fn laws_of_states(&mut self, states: &[M::State]) -> Checked {
        let (model, ops) = (self.model, self.ops);
        // These only must not panic.
        for state in states {
            let _ = (model.describe_state(state), model.state_bytes(state));
        }
        for op in ops {
            let _ = model.describe(op);
        }
        self.equality(states)?;
        self.parts(states)?;
        self.each_step(Law::IsObserver, states, |state, op, next| {
            model.is_observer(op).then_some(())?;
            require(next == state, || {
                let next = model.describe_state(next);
                format!("an operation declared read-only leaves: {next}")
            })
        })?;
        self.each_step(Law::Leaves, states, |_, op, next| {
            let left = model.leaves(op, ops)?;
            require(*next == left, || {
                let [left, next] = [&left, next].map(|state| model.describe_state(state));
                format!("it says that an operation leaves: {left}; it left: {next}")
            })
        })?;
        for _ in 0..states.len() * WALKS_PER_STATE {
            self.states_after(states)?;
        }
        for law in [Self::observed, Self::lacks, Self::marks, Self::touches] {
            ops.iter().try_for_each(|op| law(self, states, op))?;
        }
        self.each_step(Law::Moves, states, |state, op, next| {
            moves(model, state, op, next)
        })?;
        self.terms(states)?;
        self.aspect(states)
    }

    fn equality(&mut self, states: &[M::State]) -> Checked {
        let model = self.model;
        for (&a, &b) in pairs(self.ops).filter(|(a, b)| a == b) {
            self.report.count(Law::Equality, states.len());
            let differ = |state: &&M::State| model.step(state, a) != model.step(state, b);
            let witness = states.iter().find(differ);
            let what = match witness {
                Some(_) => "two operations that are equal do different things",
                None if digest(a) == digest(b) => continue,
                None => "two operations that are equal have different hashes",
            };
            return self.broken(Law::Equality, what, witness, &[a, b]);
        }
        for (a, b) in pairs(states).filter(|(a, b)| a == b) {
            self.report.count(Law::Equality, self.ops.len());
            let differ = |op: &&M::Op| model.step(a, op) != model.step(b, op);
            let witness = self.ops.iter().copied().find(differ);
            let other = model.describe_state(b);
            let what = match witness {
                Some(_) => format!("an operation tells it from an equal state ({other})"),
                None if digest(a) == digest(b) => continue,
                None => format!("an equal state ({other}) has a different hash"),
            };
            return self.broken(Law::Equality, what, Some(a), witness.as_slice());
        }
        Ok(())
    }

    /// Checks that operations on different parts of one state commute, and that neither affects
    /// whether the other is legal.
    fn parts(&mut self, states: &[M::State]) -> Checked {
        let model = self.model;
        for (a, b) in pairs(&self.group.entries).filter(|(a, b)| a.is_apart_from(b)) {
            self.report.count(Law::Parts, states.len());
            let influences = |state: &&M::State| {
                let (after_a, after_b) = (model.step(state, &a.op), model.step(state, &b.op));
                let are_legal = after_a.is_some() && after_b.is_some();
                let ab = after_a.and_then(|state| model.step(&state, &b.op));
                let ba = after_b.and_then(|state| model.step(&state, &a.op));
                ab != ba || are_legal && ab.is_none()
            };
            if let Some(state) = states.iter().find(influences) {
                let what = "it says that two operations touch different parts, but what one does \
                            depends on whether the other was before it";
                return self.broken(Law::Parts, what, Some(state), &[&a.op, &b.op]);
            }
        }
        Ok(())
    }

    /// Tries a law on every legal step. `test` gets the state, the operation and the next state.
    fn each_step(
        &mut self,
        law: Law,
        states: &[M::State],
        test: impl Fn(&M::State, &M::Op, &M::State) -> Tried,
    ) -> Checked {
        for op in self.ops {
            for state in states {
                let next = self.model.step(state, op);
                match next.and_then(|next| test(state, op, &next)) {
                    None => {}
                    Some(Ok(())) => self.report.count(law, 1),
                    Some(Err(what)) => return self.broken(law, what, Some(state), &[op]),
                }
            }
        }
        Ok(())
    }

    /// Checks `states_after` with random updates, applied in random order from a random state.
    fn states_after(&mut self, states: &[M::State]) -> Checked {
        let model = self.model;
        // The checker passes each distinct update only once.
        let updates = distinct((0..=self.below(3)).map(|_| *self.any(self.ops)));
        let rest = (0..self.below(REST_MAX)).map(|_| *self.any(self.ops));
        let rest: Vec<&M::Op> = rest.collect();
        let Some(mut named) = model.states_after(&updates, &rest) else {
            return Ok(());
        };
        let start = self.any(states);
        // The checker also includes its own start state.
        named.push(start.clone());
        let (walk, reached) = self.walk(start, &updates, STEPS_MAX);
        for (steps, state) in reached.iter().enumerate().skip(1) {
            self.report.count(Law::StatesAfter, 1);
            let order = self.legal_order(state, rest.clone());
            let step = |state, op: &&M::Op| model.step(&state, op);
            let represents =
                |named: &M::State| order.iter().try_fold(named.clone(), step).is_some();
            if !named.iter().any(represents) {
                let left = model.describe_state(state);
                let order: Vec<String> = order.iter().map(|op| model.describe(op)).collect();
                let what = format!(
                    "operations leave a state that no returned state represents: {left}; then \
                     could follow: {}",
                    order.join(", ")
                );
                return self.broken(Law::StatesAfter, what, Some(start), &walk[..steps]);
            }
        }
        Ok(())
    }

    /// Tries random `ops` in a row. Returns those that were legal, and all states from `start` on.
    fn walk(
        &mut self,
        start: &M::State,
        ops: &[&'a M::Op],
        tries: usize,
    ) -> (Vec<&'a M::Op>, Vec<M::State>) {
        let (mut walk, mut reached) = (Vec::new(), vec![start.clone()]);
        for &op in (0..tries).filter_map(|_| self.chance.pick(ops)) {
            if let Some(next) = self.model.step(&reached[walk.len()], op) {
                walk.push(op);
                reached.push(next);
            }
        }
        (walk, reached)
    }

    /// Returns a random sequence of `ops` that is legal from `state` and cannot be extended.
    fn legal_order(&mut self, state: &M::State, mut ops: Vec<&'a M::Op>) -> Vec<&'a M::Op> {
        let (mut state, mut order) = (state.clone(), Vec::new());
        loop {
            self.chance.shuffle(&mut ops);
            let step = |at: usize| Some((at, self.model.step(&state, ops[at])?));
            let Some((at, next)) = (0..ops.len()).find_map(step) else {
                return order;
            };
            state = next;
            order.push(ops.swap_remove(at));
        }
    }

    /// Checks that only the value that an update wrote can be observed, until the next update.
    fn observed(&mut self, states: &[M::State], first: &'a M::Op) -> Checked {
        let model = self.model;
        let Some(written) = model.written(first).filter(|_| !model.is_observer(first)) else {
            return Ok(());
        };
        let claim = format!("have observed another value than {written}, which the first wrote");
        let differs = |op: &M::Op| model.observed(op).is_some_and(|value| value != written);
        let updates = |op: &M::Op| !model.is_observer(op);
        self.lasts(Law::Observed, &claim, states, first, differs, updates)
    }

    /// Checks that an observation that lacks an update is illegal until the update is overwritten.
    fn lacks(&mut self, states: &[M::State], first: &'a M::Op) -> Checked {
        let model = self.model;
        let claim = "lack the first, which nothing has overwritten";
        let lacks = |op: &M::Op| model.lacks(op, first);
        let overwrites = |op: &M::Op| model.written(op).is_some() && !model.is_observer(op);
        self.lasts(Law::Lacks, claim, states, first, lacks, overwrites)
    }

    /// Checks that an observation that misses an operation's marks is illegal until a removal.
    fn marks(&mut self, states: &[M::State], first: &'a M::Op) -> Checked {
        let model = self.model;
        let Some((place, earlier)) = model.marks(first) else {
            return Ok(());
        };
        let claim = "miss what the first left or found, by their marks";
        let is_behind = |op: &M::Op| {
            let later = model.marks(op).filter(|(other, _)| *other == place);
            later.is_some_and(|(_, later)| later.is_behind(&earlier, &FxHashSet::default()))
        };
        let removes = |op: &M::Op| matches!(model.marks(op), Some((_, Marks::Removes(_))));
        self.lasts(Law::Marks, claim, states, first, is_behind, removes)
    }

    /// Checks that after a write to a location, no other value is found there until the next write.
    fn touches(&mut self, states: &[M::State], first: &'a M::Op) -> Checked {
        let model = self.model;
        // The checker uses this hint only if all operations have it.
        if self.ops.iter().any(|op| model.touches(op).is_none()) {
            return Ok(());
        }
        let touches = |op: &M::Op| -> Touches { model.touches(op).unwrap_or_default() };
        let claim = "find a value where the first left another";
        for (place, left) in FxHashMap::from_iter(touches(first).leaves) {
            let is_other = |(at, found): &(Value, Value)| *at == place && *found != left;
            let differs = |op: &M::Op| touches(op).finds.iter().any(is_other);
            let writes = |op: &M::Op| touches(op).leaves.iter().any(|(at, _)| *at == place);
            self.lasts(Law::Touches, claim, states, first, differs, writes)?;
        }
        Ok(())
    }

    /// Checks that the effect of `first` lasts: each operation that it `excludes` is illegal after
    /// it, and stays so on a random walk that avoids whatever `undoes` the effect.
    fn lasts(
        &mut self,
        law: Law,
        claim: &str,
        states: &[M::State],
        first: &'a M::Op,
        excludes: impl Fn(&M::Op) -> bool,
        undoes: impl Fn(&M::Op) -> bool,
    ) -> Checked {
        let model = self.model;
        let excluded: Vec<&M::Op> = self.ops.iter().copied().filter(|op| excludes(op)).collect();
        if excluded.is_empty() {
            return Ok(());
        }
        let keeping: Vec<&M::Op> = self.ops.iter().copied().filter(|op| !undoes(op)).collect();
        for start in states.iter().cycle().take(states.len().max(WALKS_MIN)) {
            let Some(after) = model.step(start, first) else {
                continue;
            };
            let (walk, reached) = self.walk(&after, &keeping, STEPS_MAX);
            for (steps, state) in reached.iter().enumerate() {
                self.report.count(law, excluded.len());
                if let Some(&op) = excluded.iter().find(|op| model.step(state, op).is_some()) {
                    let done = [&[first], &walk[..steps], &[op]].concat();
                    let what = format!("the last operation is said to {claim}, and it is possible");
                    return self.broken(law, what, Some(start), &done);
                }
            }
        }
        Ok(())
    }

    /// Checks that each sum that is found is what was added since the initial state.
    fn terms(&mut self, states: &[M::State]) -> Checked {
        let (model, initial) = (self.model, &states[0]);
        for _ in states {
            let (walk, _) = self.walk(initial, self.ops, LONG_STEPS);
            let mut sum = 0;
            for (step, (adds, found)) in walk.iter().map_while(|op| model.term(op)).enumerate() {
                self.report.count(Law::Observed, 1);
                if let Some(found) = found.filter(|found| *found != sum) {
                    let what = format!("the last operation is said to find {found}, not {sum}");
                    return self.broken(Law::Observed, what, Some(initial), &walk[..=step]);
                }
                sum += adds;
            }
        }
        Ok(())
    }

    /// Checks that the projections of random legal sequences from the initial state are legal.
    fn aspect(&mut self, states: &[M::State]) -> Checked {
        let (model, initial) = (self.model, &states[0]);
        let things = model.things(self.ops, self.ops);
        for thing in things.iter().cycle().take(states.len() * WALKS_PER_STATE) {
            let (walk, _) = self.walk(initial, self.ops, LONG_STEPS);
            let aspect = |step: usize| Some((step, model.aspect(walk[step], thing)?));
            let mut alone = initial.clone();
            for (step, aspect) in (0..walk.len()).filter_map(aspect) {
                self.report.count(Law::Aspect, 1);
                let Some(next) = model.step(&alone, &aspect) else {
                    let aspect = model.describe(&aspect);
                    let what =
                        format!("it happened, and what it does to {thing} alone cannot: {aspect}");
                    return self.broken(Law::Aspect, what, Some(initial), &walk[..=step]);
                };
                alone = next;
            }
        }
        Ok(())
    }

    /// Returns the violation of a law as an error.
    fn broken<T>(
        &self,
        law: Law,
        what: impl Into<String>,
        state: Option<&M::State>,
        ops: &[&M::Op],
    ) -> Result<T, LawViolation> {
        let shown = ops.iter().map(|op| self.model.describe(op)).collect();
        Err(LawViolation::new(self.model, law, what, state, shown))
    }
}

/// Checks that the contents change by exactly the value that the operation moves.
fn moves<M: Model>(model: &M, state: &M::State, op: &M::Op, next: &M::State) -> Tried {
    let mut before = model.contents(state)?;
    let mut after = model.contents(next).unwrap_or_default();
    match model.moves(op) {
        None => {}
        Some(Moves::Puts(value)) => before.push(value),
        Some(Moves::Takes(value)) => after.push(value),
        Some(Moves::TakesAny) if before.is_empty() && next == state => {}
        Some(Moves::TakesAny) => {
            // If one value is gone, it is at the first difference in sorted order.
            before.sort();
            after.sort();
            let same = before.iter().zip(&after).take_while(|(a, b)| a == b);
            after.push(before.get(same.count()).cloned().unwrap_or_default());
        }
    }
    before.sort();
    after.sort();
    require(before == after, || {
        let next = model.describe_state(next);
        format!("it moves a value other than the declared one; it left: {next}")
    })
}

/// Returns each pair of elements once.
fn pairs<T>(all: &[T]) -> impl Iterator<Item = (&T, &T)> {
    let with_later = |(at, a)| all.iter().skip(at + 1).map(move |b| (a, b));
    all.iter().enumerate().flat_map(with_later)
}

fn digest(value: &impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}
