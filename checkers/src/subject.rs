//! A part of a history, either parsed by the model or read directly from the columns.

use std::borrow::Cow;

use histories::{Operations, Value};

use crate::columns::RegisterPart;
use crate::normalise::{Member, Part};
use crate::registers::{Excerpt, OPEN, RegisterHistory};
use crate::search::Problem;
use crate::{Model, RegisterView};

/// A part as a history of one register.
#[derive(Debug)]
pub(crate) struct InRegisters<'a> {
    pub history: Cow<'a, RegisterHistory>,
    /// As [`RegisterView::looks_ahead`](crate::RegisterView::looks_ahead).
    pub looks_ahead: bool,
    /// As [`RegisterView::allows_more`](crate::RegisterView::allows_more).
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
                let member = |member: u32| self.member(member, model, operations);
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

    /// Returns whether the model can list the states that the part's updates may produce.
    pub(crate) fn names_states<M: Model<Op = Op>>(&self, model: &M) -> bool {
        match self {
            Subject::Part(part) => {
                let ops: Vec<&Op> = part.members.iter().map(|member| &member.op).collect();
                model.states_after(&ops, &[]).is_some()
            }
            Subject::Register(_) => true,
        }
    }

    /// Converts an excerpt of [`Subject::registers`] to a problem for the general search.
    ///
    /// If the excerpt drops a prefix, its start values are mapped to model states. The model must
    /// be able to list them ([`Subject::names_states`]).
    pub(crate) fn excerpt<'m, M: Model<Op = Op>>(
        &self,
        model: &'m M,
        operations: &Operations<'_>,
        excerpt: &Excerpt,
    ) -> Problem<'m, M> {
        let calls = excerpt.sources.iter().zip(&excerpt.history.calls);
        let part = Part {
            key: self.key().cloned(),
            members: calls
                .filter_map(|(&member, call)| {
                    Some(Member {
                        open: call.returns == OPEN,
                        ..self.member(member, model, operations)?
                    })
                })
                .collect(),
            moments: excerpt.history.moments.clone(),
        };
        let problem = part.problem(model, false);
        let rest: Vec<&Op> = part.members.iter().map(|member| &member.op).collect();
        let mut starts = Vec::new();
        for source in &excerpt.start_sources {
            match source {
                None => starts.push(problem.initial.clone()),
                Some(member) => {
                    let update = self.member(*member, model, operations);
                    let left = update.and_then(|update| model.states_after(&[&update.op], &rest));
                    starts.extend(left.unwrap_or_default());
                }
            }
        }
        problem.starting_from(starts)
    }

    /// Returns one parsed operation. The model accepts every operation read from the columns.
    fn member<M: Model<Op = Op>>(
        &self,
        member: u32,
        model: &M,
        operations: &Operations<'_>,
    ) -> Option<Member<Op>> {
        match self {
            Subject::Part(part) => part.members.get(member as usize).cloned(),
            Subject::Register(part) => {
                let source = *part.sources.get(member as usize)?;
                let op = model.parse(&operations.get(source as usize)).ok()??;
                let open = part.history.calls[member as usize].returns == OPEN;
                Some(Member { source, op, open })
            }
        }
    }
}
