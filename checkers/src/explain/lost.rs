//! Tells a lost write from a stale read: an element is lost if the last read lacks it too.

use histories::Operations;

use super::reasons::{Explainer, NamedAnomaly, describe_process};
use super::shrink::READABLE_MAX;
use crate::engines::subject::Subject;
use crate::model::{Marks, Model, Moves};
use crate::results::Pattern;

/// How many operations to search backward for the addition of a missing element.
const EARLIER_MAX: usize = 10_000;

impl<M: Model> Explainer<'_, '_, M> {
    /// Finds an acknowledged update that the last call of the core misses, and the last read too.
    pub(super) fn explain_lost_write(
        &self,
        subject: &Subject<M::Op>,
        operations: &Operations<'_>,
    ) -> Option<NamedAnomaly> {
        let (Subject::Part(part), model, last) = (subject, self.core.model, self.last()?) else {
            return None;
        };
        let (members, reader) = (&part.members, self.op(last));
        let invoked = |member: usize| operations.packed(members[member].source as usize).invoked;
        let ended = |member: usize| {
            let ended = operations.packed(members[member].source as usize).ended;
            ended.filter(|_| !members[member].open)
        };
        let is_before = |one, other| ended(one).is_some_and(|it| it.index < invoked(other).index);
        let member = |call: usize| {
            let source = self.core.calls[call].source;
            members.iter().position(|member| member.source == source)
        };
        let culprit = member(last)?;
        // The core of a vanished element may consist of two reads.
        let is_projected = *reader != members[culprit].op && model.is_observer(reader);
        let earlier = (0..culprit)
            .rev()
            .take(EARLIER_MAX * usize::from(is_projected));
        let bounded = self.bounded().take_while(|_| model.term(reader).is_none());
        let is_take = matches!(model.moves(reader), Some(Moves::Takes(_)));
        let is_missed = |&update: &usize| {
            let op = &members[update].op;
            let is_skipped = is_take && matches!(model.moves(op), Some(Moves::Puts(_)));
            is_before(update, culprit) && (is_skipped || self.lacks(reader, op))
        };
        let is_lost = |&update: &usize| {
            let op = &members[update].op;
            // A read of another element of a set says nothing about this one.
            let is_element = !model.lacks(reader, op) && model.moves(op).is_none();
            let thing = model.things(&[op], &[op]).pop().filter(|_| is_element);
            let seen = |other: usize| match &thing {
                Some(thing) => model.aspect(&members[other].op, thing),
                None => Some(members[other].op.clone()),
            };
            let later = (0..members.len()).filter(|&other| !is_before(other, update));
            let (mut reads, mut is_overwritten) = (Vec::new(), false);
            for (other, seen) in later.filter_map(|other| Some((other, seen(other)?))) {
                let removes = match (model.moves(&seen), model.moves(op)) {
                    (Some(Moves::Takes(taken)), Some(Moves::Puts(put))) => taken == put,
                    (moves, _) => moves == Some(Moves::TakesAny),
                };
                if removes || matches!(model.marks(&seen), Some((_, Marks::Removes(_)))) {
                    return false;
                }
                if !is_overwritten && model.written(&seen).is_some() {
                    reads.retain(|&read| is_before(read, other));
                    is_overwritten = true;
                } else if !is_overwritten && model.is_observer(&seen) && !members[other].open {
                    reads.push(other);
                }
            }
            // The reads after an overwrite say nothing, so a second read must confirm the loss.
            let needed = 1 + usize::from(is_overwritten);
            let lacks = |read: &&usize| seen(**read).is_some_and(|seen| self.lacks(&seen, op));
            let is_confirmed = reads.iter().rev().take(needed).filter(lacks).count() == needed;
            let mut since = reads.iter().filter(|read| !is_before(**read, culprit));
            is_confirmed && reads.last() >= Some(&culprit) && since.all(|read| lacks(&read))
        };
        let missed = bounded
            .take(READABLE_MAX)
            .filter_map(member)
            .filter(is_missed);
        let mut missed = missed.chain(earlier.filter(is_missed).take(1));
        let update = missed.find(is_lost)?;
        let recorded = operations.get(members[update].source as usize);
        let why = format!(
            "{} does not show the {} by {}, which ended {} before it began",
            self.named(last),
            model.describe(&members[update].op),
            describe_process(self.events, &recorded),
            self.gap(recorded.ended?, self.operation(last).invoked)
        );
        Some((Pattern::LostWrite, why))
    }

    /// Returns whether the operation is an observation without the element that `update` adds.
    fn lacks(&self, op: &M::Op, update: &M::Op) -> bool {
        let (model, initial) = (self.core.model, &self.core.initial);
        let adds = matches!(model.marks(update), Some((_, Marks::Adds(_))))
            || matches!(model.moves(update), Some(Moves::Puts(_)));
        let is_illegal = |state| model.step(&state, op).is_none();
        let fits_without = adds && model.is_observer(op) && model.step(initial, op).is_some();
        model.lacks(op, update)
            || (fits_without && model.step(initial, update).is_some_and(is_illegal))
    }
}
