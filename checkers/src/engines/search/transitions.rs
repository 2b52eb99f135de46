//! Memoizes a model's steps over interned states and classes.
//!
//! The engines see models only through this module, so they are compiled once for all models.

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::model::Model;

/// The ID of an interned state.
pub(crate) type StateId = u32;

const ILLEGAL: u32 = u32::MAX;
const UNTRIED: u32 = u32::MAX - 1;
/// Up to this many classes, the cache is a dense table with one row per state.
const ROW_CLASSES_MAX: usize = 256;

/// A cache of a model's steps.
pub(crate) struct Transitions<'p> {
    steps: Box<dyn Steps + 'p>,
    /// As [`Model::is_external`].
    pub is_external: bool,
    /// The number of classes, if the dense table is used.
    row_classes: Option<usize>,
    /// The dense `states × classes` table.
    rows: Vec<u32>,
    /// The sparse cache, used when there are many classes.
    tried: FxHashMap<(StateId, u32), u32>,
}

/// The steps of a model whose states and classes are numbered.
trait Steps {
    /// Returns the state after an operation of `class`, or [`ILLEGAL`].
    fn step(&mut self, state: StateId, class: u32) -> u32;

    /// As [`Model::foresee_steps`].
    fn foresee_steps(&self, steps: &[(StateId, u32)]);

    /// Estimates the memory in use.
    fn bytes(&self) -> usize;
}

impl<'p> Transitions<'p> {
    /// Creates the cache for `classes`. Also returns the IDs of the start states.
    pub(crate) fn new<M: Model>(
        model: &'p M,
        classes: &'p [M::Op],
        starts: &[M::State],
    ) -> (Self, Vec<StateId>) {
        let mut numbered = Numbered {
            model,
            classes,
            states: IndexSet::default(),
            state_bytes: 0,
        };
        let starts = starts.iter().cloned();
        let starts = starts.map(|state| numbered.intern(state)).collect();
        let few = classes.len() <= ROW_CLASSES_MAX;
        let transitions = Transitions {
            steps: Box::new(numbered),
            is_external: model.is_external(),
            row_classes: few.then_some(classes.len()),
            rows: Vec::new(),
            tried: FxHashMap::default(),
        };
        (transitions, starts)
    }

    /// Returns the state after an operation of `class`, or `None` if it is illegal.
    pub(crate) fn step(&mut self, state: StateId, class: u32) -> Option<StateId> {
        let next = if let Some(classes) = self.row_classes {
            let at = state as usize * classes + class as usize;
            if at >= self.rows.len() {
                self.rows.resize((state as usize + 1) * classes, UNTRIED);
            }
            if self.rows[at] == UNTRIED {
                self.rows[at] = self.steps.step(state, class);
            }
            self.rows[at]
        } else {
            let steps = &mut self.steps;
            let tried = self.tried.entry((state, class));
            *tried.or_insert_with(|| steps.step(state, class))
        };
        (next != ILLEGAL).then_some(next)
    }

    /// Returns whether an operation of `class` is legal in `state`.
    pub(crate) fn allows(&mut self, state: StateId, class: u32) -> bool {
        self.step(state, class).is_some()
    }

    /// As [`Model::foresee_steps`].
    pub(crate) fn foresee_steps(&self, steps: &[(StateId, u32)]) {
        self.steps.foresee_steps(steps);
    }

    /// Estimates the memory of the states so far.
    pub(crate) fn state_bytes(&self) -> usize {
        self.steps.bytes()
    }

    /// Estimates the memory in use.
    pub(crate) fn bytes(&self) -> usize {
        self.rows.capacity() * 4 + self.tried.capacity() * 16 + self.state_bytes()
    }
}

/// A model whose states are numbered as they come up.
struct Numbered<'p, M: Model> {
    model: &'p M,
    classes: &'p [M::Op],
    /// This set grows without hashing its states again, and frees them in the order of their
    /// allocation. With a hash map, each takes seconds in which no limit is checked.
    states: IndexSet<M::State, FxBuildHasher>,
    state_bytes: usize,
}

impl<M: Model> Numbered<'_, M> {
    fn intern(&mut self, state: M::State) -> StateId {
        let (number, is_new) = self.states.insert_full(state);
        if is_new {
            // Twice the size leaves room for the allocator and for the growth of the set.
            self.state_bytes += 2 * self.model.state_bytes(&self.states[number]) + 16;
        }
        number as StateId
    }
}

impl<M: Model> Steps for Numbered<'_, M> {
    fn step(&mut self, state: StateId, class: u32) -> u32 {
        let state = &self.states[state as usize];
        let next = self.model.step(state, &self.classes[class as usize]);
        next.map_or(ILLEGAL, |next| self.intern(next))
    }

    fn foresee_steps(&self, steps: &[(StateId, u32)]) {
        let steps = steps
            .iter()
            .map(|&(state, class)| (&self.states[state as usize], &self.classes[class as usize]));
        self.model.foresee_steps(&Vec::from_iter(steps));
    }

    fn bytes(&self) -> usize {
        self.state_bytes
    }
}
