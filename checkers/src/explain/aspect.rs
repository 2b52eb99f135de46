//! Finds violations that show in one component of the state, such as an element of a set.

use histories::Operations;

use crate::Model;
use crate::dispatch::{self, Finding, Violation};
use crate::limits::Budget;
use crate::subject::Subject;

/// Returns non-linearizable projections ([`Model::aspect`]) of a violated part, most likely first.
pub(super) fn violated<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> Vec<(Subject<M::Op>, Violation)> {
    let Subject::Part(part) = subject else {
        return Vec::new();
    };
    let Some(hint) = &violation.hint else {
        let found = dispatch::violated_aspects(model, part, violation.event, budget);
        let mut all = Vec::new();
        for (projection, found) in found {
            // Projections can be compared only if the position of their violation is known.
            let is_last = found.event.is_none();
            all.push((Subject::Part(projection), found));
            if is_last {
                break;
            }
        }
        return all;
    };
    let first = part
        .aspects(model, hint)
        .map(Subject::Part)
        .find_map(|projection| {
            match dispatch::decide(model, operations, &projection, budget, false) {
                Finding::Violated(found) => Some((projection, found)),
                _ => None,
            }
        });
    first.into_iter().collect()
}

/// Maps a moment of `projection` to the same moment of `whole`.
pub(super) fn moment_of<Op>(
    projection: &Subject<Op>,
    moment: usize,
    whole: &Subject<Op>,
) -> Option<usize>
where
    Op: Clone + Eq + std::hash::Hash,
{
    let named = |subject: &Subject<Op>, moment: u32| (subject.source(moment >> 1), moment & 1);
    let wanted = named(projection, *projection.moments().get(moment)?);
    let mut moments = whole.moments().iter();
    moments.position(|moment| named(whole, *moment) == wanted)
}
