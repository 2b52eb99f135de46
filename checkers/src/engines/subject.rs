//! A part of a history, either parsed by the model or read directly from the columns.

use std::borrow::Cow;

use histories::{Operations, Value};

use crate::engines::columns::RegisterPart;
use crate::engines::normalise::{Member, Part};
use crate::engines::registers::{OPEN, RegisterHistory, overwrite};
use crate::engines::search::Problem;
use crate::model::{Interval, Model, RegisterView};

/// A part as a history of one register.
#[derive(Debug)]
pub(crate) struct InRegisters<'a> {
    pub history: Cow<'a, RegisterHistory>,
    /// As [`RegisterView::looks_ahead`](crate::model::RegisterView::looks_ahead).
    pub looks_ahead: bool,
    /// As [`RegisterView::allows_more`](crate::model::RegisterView::allows_more).
    pub allows_more: bool,
}

impl<Op: Clone + Eq + std::hash::Hash> Part<Op> {
    /// Converts the part to a register history through its view.
    pub(crate) fn in_registers(&self, view: &RegisterView) -> InRegisters<'static> {
        InRegisters {
            history: Cow::Owned(self.registers(view)),
            looks_ahead: view.looks_ahead,
            allows_more: view.allows_more,
        }
    }
}

/// A part that is checked independently.
#[derive(Debug)]
pub(crate) enum Subject<Op> {
    /// Operations parsed by the model.
    Part(Part<Op>),
    /// Accesses to a plain register, read without the model.
    Register(RegisterPart),
}

impl<Op: Clone + Eq + std::hash::Hash> Subject<Op> {
    /// Returns the key. See [`Part::key`].
    pub(crate) fn key(&self) -> Option<&Value> {
        match self {
            Subject::Part(part) => part.key.as_ref(),
            Subject::Register(part) => part.key.as_ref(),
        }
    }

    /// Returns the number of operations that constrain the history.
    pub(crate) fn operations(&self) -> usize {
        match self {
            Subject::Part(part) => part.members.len(),
            Subject::Register(part) => part.sources.len(),
        }
    }

    /// Returns the moments. See [`Part::moments`].
    pub(crate) fn moments(&self) -> &[u32] {
        match self {
            Subject::Part(part) => &part.moments,
            Subject::Register(part) => &part.history.moments,
        }
    }

    /// Returns a member's index in the caller's list.
    pub(crate) fn source(&self, member: u32) -> u32 {
        match self {
            Subject::Part(part) => part.members[member as usize].source,
            Subject::Register(part) => part.sources[member as usize],
        }
    }

    /// Returns the position of the moment that `reduced`, a reduction of this part, has at `event`.
    pub(crate) fn same_moment(&self, reduced: &Self, event: usize) -> Option<usize> {
        let named = |subject: &Self, moment: u32| (subject.source(moment >> 1), moment & 1);
        let wanted = named(reduced, *reduced.moments().get(event)?);
        let mut moments = self.moments().iter();
        moments.position(|moment| named(self, *moment) == wanted)
    }

    /// Returns the part with its operations parsed by the model.
    pub(crate) fn part<M: Model<Op = Op>>(
        &self,
        model: &M,
        operations: &Operations<'_>,
    ) -> Cow<'_, Part<Op>> {
        match self {
            Subject::Part(part) => Cow::Borrowed(part),
            Subject::Register(part) => {
                let member = |member: u32| parsed(model, operations, part, member);
                Cow::Owned(Part {
                    key: part.key.clone(),
                    members: (0..part.sources.len() as u32).filter_map(member).collect(),
                    moments: part.history.moments.clone(),
                })
            }
        }
    }

    /// Returns the part as a register history, if it has a register view.
    pub(crate) fn registers<M: Model<Op = Op>>(&self, model: &M) -> Option<InRegisters<'_>> {
        match self {
            Subject::Part(part) => {
                let initial = model.initial(part.key.as_ref());
                let view = model.register_view(&initial, &part.intervals())?;
                Some(part.in_registers(&view))
            }
            Subject::Register(part) => Some(InRegisters {
                history: Cow::Borrowed(&part.history),
                looks_ahead: false,
                allows_more: false,
            }),
        }
    }

    /// Returns the problem in which only the `bounded` members return ([`Problem::weakened`]).
    /// `registers` must be this part's, and must not look ahead.
    pub(crate) fn weakened<'m, M: Model<Op = Op>>(
        &self,
        model: &'m M,
        operations: &Operations<'_>,
        registers: &InRegisters<'_>,
        bounded: impl Fn(u32) -> bool,
    ) -> Problem<'m, M> {
        // A register can have millions of calls, so the unobserved ones go before any is parsed.
        let mut history = RegisterHistory::clone(&registers.history);
        for (number, call) in (0..).zip(&mut history.calls) {
            if !bounded(number) {
                call.returns = OPEN;
            }
        }
        // A view that allows more hides some observations.
        let dropped = (!registers.allows_more).then(|| overwrite::unobserved(&history));
        let mut dropped = dropped.into_iter().flatten().peekable();
        let member = |number: u32| match self {
            Subject::Part(part) => Some(part.members[number as usize].clone()),
            Subject::Register(part) => parsed(model, operations, part, number),
        };
        let (mut sources, mut intervals) = (Vec::new(), Vec::new());
        for (number, call) in (0..).zip(&history.calls) {
            if dropped.next_if_eq(&number).is_none()
                && let Some(Member { source, op, .. }) = member(number)
            {
                let begins = call.begins.into();
                let ends = (call.returns != OPEN).then_some(call.returns.into());
                sources.push(source);
                intervals.push(Interval { op, begins, ends });
            }
        }
        let mut part = Part::of_intervals(self.key().cloned(), &intervals);
        for (member, source) in part.members.iter_mut().zip(sources) {
            member.source = source;
        }
        part.problem(model, true)
    }
}

/// Parses one call. The model accepts every operation that was read from the columns.
fn parsed<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    part: &RegisterPart,
    call: u32,
) -> Option<Member<M::Op>> {
    let source = part.sources[call as usize];
    let op = model.parse(&operations.get(source as usize)).ok()??;
    let open = part.history.calls[call as usize].returns == OPEN;
    Some(Member { source, op, open })
}
