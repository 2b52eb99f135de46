//! Watches the unknown fields of events. One may be the key, result or time that they seem to lack.

use std::collections::{BTreeMap, BTreeSet};

use super::calls::is_zero;
use super::names::Role;
use super::outcomes::{is_unanswered, word_of};
use super::roles::{Field, Record};
use super::times::{Clock, Time};
use crate::envelope::ZONE;
use crate::envelope::moment::Moment;
use crate::tuples::has_steps;
use crate::value::Value;

/// At most this many fields are watched.
const NAMES_MAX: usize = 64;

/// What each unknown field has shown so far.
#[derive(Default)]
pub(super) struct Suspects(BTreeMap<String, Suspect>);

#[derive(Default)]
struct Suspect {
    /// Its value in the first invocation, and in the latest if that can be a time.
    first: Option<Value>,
    latest: Option<Time>,
    varies: bool,
    steps_back: bool,
    /// Whether a completion had a later time in it than its invocation, or both had a date.
    advances: bool,
    /// Whether a completion had another value than its invocation.
    changes: bool,
    /// Whether only a completion had a value.
    answers: bool,
    /// Whether any completion had it but that of a `cas` with no other answer.
    is_general: bool,
}

impl Suspects {
    /// Notes the next operation.
    pub(crate) fn note(&mut self, call: &Record<'_>, end: Option<&Record<'_>>) {
        let has_keys = call
            .first(Role::Value)
            .is_some_and(|field| has_steps(field.value));
        for field in &call.others {
            let Some(suspect) = self.named(field.name) else {
                continue;
            };
            let may_be_key = !has_keys
                && matches!(field.value, Value::Int(_) | Value::Text(_))
                && field.name != ZONE;
            suspect.varies |= may_be_key
                && suspect.first.get_or_insert_with(|| field.value.clone()) != field.value;
        }
        if let Some(end) = end.filter(|end| !is_unanswered(end)) {
            self.note_answer(call, end);
        }
    }

    /// Looks for a clock in the next operation of a history that seems to have none.
    pub(crate) fn note_untimed(&mut self, call: &Record<'_>, end: Option<&Record<'_>>) {
        let time_in = |field: Field<'_>| Clock::default().parse(field.value);
        for field in call.unread() {
            let (path, time) = (field.to_string(), time_in(field));
            let Some(suspect) = time.and_then(|_| self.named(&path)) else {
                continue;
            };
            let ended = end.and_then(|end| end.unread().find(|other| other.to_string() == path));
            // A coarse clock may stand still throughout every operation.
            suspect.advances |= ended.and_then(time_in) > time
                || ended.is_some() && field.value.as_text().and_then(Moment::parse).is_some();
            suspect.steps_back |= time < suspect.latest;
            suspect.latest = time;
        }
    }

    fn note_answer(&mut self, call: &Record<'_>, end: &Record<'_>) {
        let is_cas = call
            .first(Role::Op)
            .is_some_and(|op| word_of(op.value).eq_ignore_ascii_case("cas"));
        let is_told = |(role, field): (Role, Field<'_>)| {
            matches!(role, Role::Swapped | Role::Ok) || matches!(field.value, Value::Bool(_))
        };
        for field in &end.others {
            let Some(suspect) = self.named(field.name).filter(|_| !field.value.is_nil()) else {
                continue;
            };
            suspect.is_general |= !is_cas || end.all().any(is_told);
            let asked = call.others.iter().find(|other| other.name == field.name);
            match asked.map(|asked| asked.value) {
                Some(asked) if asked == field.value => {}
                Some(asked) if !is_zero(asked) => suspect.changes |= !is_zero(field.value),
                _ => suspect.answers = true,
            }
        }
    }

    /// Returns the fields that behave as one with this role would.
    pub(crate) fn like(&self, role: Role) -> BTreeSet<String> {
        let alike = self.0.iter().filter(|(_, suspect)| match role {
            Role::Key => suspect.varies && !suspect.changes,
            Role::Time => suspect.steps_back && suspect.advances,
            Role::Result => suspect.answers,
            Role::Swapped => suspect.answers && !suspect.is_general,
            _ => true,
        });
        alike.map(|(name, _)| name.clone()).collect()
    }

    fn named(&mut self, name: &str) -> Option<&mut Suspect> {
        if self.0.len() < NAMES_MAX && !self.0.contains_key(name) {
            self.0.insert(name.to_owned(), Suspect::default());
        }
        self.0.get_mut(name)
    }
}
