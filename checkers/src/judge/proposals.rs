//! Verifies what an external model has found by a search of its own.

use std::hash::Hash;

use histories::Value;
use rustc_hash::FxHashSet;

use crate::engines::replay::{Replayed, replay};
use crate::engines::subject::Subject;
use crate::model::{Model, Proposal};

/// What the proposals are good for. A wrong one only costs time.
pub(super) struct Proposals<'p, Op> {
    /// The keys of the parts whose proposed order is a linearization.
    pub explained: FxHashSet<Option<&'p Value>>,
    /// A part that is said to have none.
    pub suspect: Option<&'p Subject<Op>>,
}

impl<'p, Op: Clone + Eq + Hash> Proposals<'p, Op> {
    pub(crate) fn of<M: Model<Op = Op>>(model: &M, subjects: &'p [Subject<Op>]) -> Self {
        let (mut explained, mut suspect) = (FxHashSet::default(), None);
        let histories = Vec::from_iter(subjects.iter().map_while(|subject| match subject {
            Subject::Part(part) if model.is_external() => Some(part.intervals()),
            _ => None,
        }));
        let proposals = model.propose(&histories);
        for ((subject, history), proposal) in subjects.iter().zip(&histories).zip(proposals) {
            match proposal {
                Proposal::Order(order) => {
                    let initial = model.initial(subject.key());
                    if replay(model, &initial, history, &order) == Replayed::Explains {
                        explained.insert(subject.key());
                    }
                }
                Proposal::Refuted => suspect = suspect.or(Some(subject)),
                Proposal::Undecided => {}
            }
        }
        Proposals { explained, suspect }
    }
}
