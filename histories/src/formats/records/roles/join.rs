//! Makes one record of an invocation and its completion.

use std::mem::take;

use basics::{Error, Result};

use super::{Field, Record, Roles, follow};
use crate::formats::records::calls::is_zero;
use crate::formats::records::names::{self, Role, Scope, plain};
use crate::formats::records::outcomes::{is_unanswered, word_of};
use crate::formats::records::shape::Phase;
use crate::tuples::has_steps;
use crate::value::Value;

const ARGUMENTS: [Role; 4] = [Role::Argument, Role::From, Role::To, Role::Amount];
const ANSWERS: [Role; 6] = [
    Role::Value,
    Role::Output,
    Role::Result,
    Role::Version,
    Role::Found,
    Role::Swapped,
];

impl<'m> Roles<'m> {
    /// Returns the fields of an event by role. Its type is at the path `marker`.
    pub(crate) fn assign_event<'a>(
        &mut self,
        event: &'a Value,
        marker: &'a str,
        phase: Phase,
    ) -> Record<'a>
    where
        'm: 'a,
    {
        let mut record = Record::default();
        if let Some(value) = follow(event, marker, &mut record.opened) {
            let field = Field {
                parent: "",
                name: marker,
                value,
                scope: Scope::Top,
            };
            record.mapped.push(value);
            record.set(Role::Event, field);
            record
                .outcomes
                .extend((phase == Phase::Outcome).then_some((Role::Event, field)));
        }
        self.fill(&mut record, event, Scope::Event);
        record.prefer_standard_names();
        record
    }

    /// Moves the reply from the completion, which may be empty, into the record of the invocation.
    pub(crate) fn join<'a>(&mut self, call: &mut Record<'a>, end: &mut Record<'a>) -> Result<()> {
        let is_wrapped = self.place_argument(call);
        self.place_result(end, call.value(Role::Argument)?, is_wrapped);
        require_agreement(call, end)?;
        call.stranger = call
            .stranger
            .or(end.stranger.filter(|_| !is_unanswered(end)))
            .or(late_argument(call, end));
        // Go writes all fields of a struct, so those of the reply are noise in an invocation.
        call.rivals.retain(|(role, _)| !ANSWERS.contains(role));
        for role in ANSWERS {
            call.fields[role as usize] = end.get(role)?;
        }
        call.fields[Role::Node as usize] = end.first(Role::Node).or(call.first(Role::Node));
        call.has_unknown_arguments = !call.others.is_empty();
        (call.others, call.bystanders) = (take(&mut end.others), take(&mut end.bystanders));
        (call.outcomes, call.inner) = (take(&mut end.outcomes), take(&mut end.inner));
        Ok(())
    }

    /// Returns true if the values are the whole input and output, as in Porcupine's events.
    fn place_argument(&mut self, call: &mut Record<'_>) -> bool {
        let Some(field) = call.first(Role::Value) else {
            return false;
        };
        let name = call.first(Role::Op).map(|op| word_of(op.value));
        if name.is_none() && has_steps(field.value) {
            call.tag = Some("txn");
        }
        let is_wrapped = name.is_none() && call.tag.is_none() && !call.has(Role::Input);
        let is_cas = name.is_some_and(|name| name.eq_ignore_ascii_case("cas"));
        for (role, _) in call
            .rivals
            .iter_mut()
            .filter(|(role, _)| *role == Role::Value)
        {
            *role = Role::Argument;
        }
        if is_wrapped || is_cas {
            call.set(Role::Input, field);
            self.enter(call, Role::Input, field);
        } else if call.first(Role::Argument).is_none() || !is_zero(field.value) {
            call.set(Role::Argument, field);
        }
        is_wrapped
    }

    fn place_result(&mut self, end: &mut Record<'_>, argument: Option<&Value>, is_wrapped: bool) {
        let Ok(Some(field)) = end.get(Role::Value) else {
            return;
        };
        let is_set = |role| end.first(role).is_some_and(|field| !field.value.is_nil());
        let has_result = is_set(Role::Result)
            || (self.mapping.is_whole && is_set(Role::Output))
            || self.mapping.path(Role::Result).is_some();
        if is_wrapped {
            end.set(Role::Output, field);
            self.enter(end, Role::Output, field);
        } else if !has_result {
            end.set(Role::Result, field);
        } else if Some(field.value) != argument {
            // Two results, which are weighed as in a record.
            return;
        }
        end.fields[Role::Value as usize] = None;
    }
}

impl Record<'_> {
    /// Lets Jepsen's name win over another for the same role, such as `process` over `thread`.
    fn prefer_standard_names(&mut self) {
        let is_standard =
            |field: &Field<'_>| field.parent.is_empty() && names::is_standard(field.name);
        self.rivals.retain(|(role, rival)| {
            let Some(first) = &mut self.fields[*role as usize] else {
                return true;
            };
            let is_open = is_standard(first) == is_standard(rival);
            if !is_open && is_standard(rival) {
                *first = *rival;
            }
            is_open
        });
    }
}

/// Refuses a completion of another operation or key, because then the pairing is wrong.
fn require_agreement(call: &Record<'_>, end: &Record<'_>) -> Result<()> {
    let letters = |value| String::from_iter(plain(&word_of(value)));
    for role in [Role::Op, Role::Key] {
        let Some(field) = end.get(role)?.filter(|field| !is_zero(field.value)) else {
            continue;
        };
        let asked = call.value(role)?.unwrap_or(&Value::Nil);
        // Maelstrom answers a `read` with `read_ok`.
        let is_reply = || role == Role::Op && letters(field.value).starts_with(&letters(asked));
        if field.value != asked && !is_reply() {
            return Err(Error::usage(format!(
                "{field} is {} in the completion, but {asked} in the invocation",
                field.value
            ))
            .with_hint("--field id=NAME or --field client=NAME for what pairs the events"));
        }
    }
    Ok(())
}

/// Finds an argument that only the completion has.
fn late_argument<'a>(call: &Record<'_>, end: &Record<'a>) -> Option<Field<'a>> {
    let has_arguments = ARGUMENTS.iter().any(|role| call.has(*role));
    let mut late = ARGUMENTS.iter().filter_map(|role| end.first(*role));
    late.find(|field| !has_arguments && !is_zero(field.value))
}
