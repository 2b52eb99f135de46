//! The fields of one operation by their roles. Those of two events are joined into one record.

use std::cell::Cell;
use std::fmt;

use basics::{Error, Result};
use strum::{EnumCount, VariantArray};

use super::columns::{Column, Kept, Side, rivalry};
use super::names::{Role, Scope, plain};
use super::outcomes::word_of;
use crate::events::{Events, Packed};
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

/// A field of a record. It prints as its path.
#[derive(Clone, Copy)]
pub(super) struct Field<'c> {
    pub column: &'c Column,
    pub value: Packed,
}

impl Field<'_> {
    /// Returns true if it is surely a part of the answer.
    pub(crate) fn is_answer(self) -> bool {
        self.column.side == Side::Completion || self.column.scope == Scope::Output
    }
}

impl fmt::Display for Field<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.column.path)
    }
}

/// The fields of a record, by role.
pub(super) struct Record<'c> {
    fields: [Option<Field<'c>>; Role::COUNT],
    /// A bit for each role that it has, and for each that was asked for.
    present: u64,
    asked: Cell<u64>,
    /// Fields that have the role of an earlier one, and another value.
    rivals: Vec<(Role, Field<'c>)>,
    /// The fields that tell the outcome.
    pub outcomes: Vec<(Role, Field<'c>)>,
    /// The fields that have no role, or one that does not fit.
    pub others: Vec<Field<'c>>,
    pub annotations: Vec<Field<'c>>,
    /// What Go writes for a field that was never set.
    zeros: [Packed; 6],
}

const fn bit(role: Role) -> u64 {
    1 << role as u32
}

/// The roles that only some operations have a use for.
const QUALIFIERS: u64 =
    bit(Role::From) | bit(Role::Swapped) | (2 * bit(Role::Limit) - bit(Role::ExpectedVersion));

impl<'c> Record<'c> {
    pub(crate) fn new(events: &mut Events) -> Self {
        let (list, map) = (Value::List(Vec::new()), Value::Map(Vec::new()));
        Record {
            fields: [None; Role::COUNT],
            present: 0,
            asked: Cell::new(0),
            rivals: Vec::new(),
            outcomes: Vec::new(),
            others: Vec::new(),
            annotations: Vec::new(),
            zeros: [Value::Nil, false.into(), 0.into(), "".into(), list, map]
                .map(|it| events.pack(&it)),
        }
    }

    /// Takes the fields of a row in place of its own.
    pub(crate) fn fill(&mut self, kept: &[Kept], columns: &'c [Column]) {
        (self.present, self.asked) = (0, Cell::new(0));
        self.rivals.clear();
        self.outcomes.clear();
        self.others.clear();
        self.annotations.clear();
        for &Kept {
            column,
            role,
            value,
        } in kept
        {
            let column = &columns[column as usize];
            match (role, Field { column, value }) {
                (None, field) => self.others.push(field),
                (Some(Role::Ignore), field) => self.annotations.push(field),
                (Some(role), field) if role.is_shared() || role == Role::Event => {
                    self.outcomes.push((role, field))
                }
                (Some(role), field) => self.set(role, field),
            }
        }
    }

    fn set(&mut self, role: Role, field: Field<'c>) {
        match self.first(role) {
            Some(first) if field.value.is_nil() || first.value == field.value => {}
            Some(first) if first.value.is_nil() || first.column.rank < field.column.rank => {
                self.others.extend((first.column.rank > 0).then_some(first));
                self.put(role, Some(field));
            }
            Some(first) if first.column.rank == field.column.rank => {
                self.rivals.push((role, field))
            }
            Some(_) => self.others.extend((field.column.rank > 0).then_some(field)),
            None => self.put(role, Some(field)),
        }
    }

    fn put(&mut self, role: Role, field: Option<Field<'c>>) {
        self.fields[role as usize] = field;
        self.present = self.present & !bit(role) | (u64::from(field.is_some()) * bit(role));
    }

    /// Returns the first field with this role, without using it.
    #[inline]
    pub(crate) fn first(&self, role: Role) -> Option<Field<'c>> {
        self.has(role).then(|| self.fields[role as usize])?
    }

    /// Uses the field with this role. Fails if two could have it.
    #[inline]
    pub(crate) fn get(&self, role: Role) -> Result<Option<Field<'c>>> {
        let Some(field) = self.first(role) else {
            return Ok(None);
        };
        self.asked.set(self.asked.get() | bit(role));
        match self.rivals.iter().find(|it| it.0 == role) {
            Some((_, other)) => Err(rivalry(role, field.column, other.column)),
            None => Ok(Some(field)),
        }
    }

    /// Uses the value with this role, unless it is absent or nil.
    #[inline]
    pub(crate) fn value(&self, role: Role) -> Result<Option<Packed>> {
        Ok(self
            .get(role)?
            .map(|field| field.value)
            .filter(|value| !value.is_nil()))
    }

    /// Returns the first field with this role if it is not [zero](Self::is_zero), without using it.
    pub(crate) fn set_field(&self, role: Role) -> Option<Field<'c>> {
        self.first(role).filter(|field| !self.is_zero(field.value))
    }

    /// Returns true if a field has this role.
    #[inline]
    pub(crate) fn has(&self, role: Role) -> bool {
        self.present & bit(role) != 0
    }

    /// Returns true if it may be another operation than its name says.
    pub(crate) fn is_qualified(&self) -> bool {
        self.present & QUALIFIERS & !bit(Role::Swapped) != 0
    }

    /// Returns true for what Go writes for a field that was never set.
    pub(crate) fn is_zero(&self, value: Packed) -> bool {
        self.zeros.contains(&value)
    }

    /// Returns the empty string.
    pub(crate) fn empty(&self) -> Packed {
        self.zeros[3]
    }

    /// Returns the conditions, lifetimes and tokens that its operation had no use for.
    pub(crate) fn unused(&self) -> impl Iterator<Item = (Role, Field<'c>)> {
        let unused = self.present & QUALIFIERS & !self.asked.get();
        let roles = if unused == 0 { &[] } else { Role::VARIANTS };
        let roles = roles.iter().filter(move |role| unused & bit(**role) != 0);
        roles.filter_map(|role| Some((*role, self.first(*role)?)))
    }

    /// Adds the reply from the completion, which may be empty, to the record of the invocation.
    /// `is_result_mapped` says that the user has named the field of the result.
    pub(crate) fn join(
        &mut self,
        end: &mut Record<'c>,
        is_result_mapped: bool,
        events: &Events,
    ) -> Result<()> {
        if let Ok(Some(field)) = end.get(Role::Value) {
            let is_set = |role| end.first(role).is_some_and(|field| !field.value.is_nil());
            let has_result = is_set(Role::Result) || is_set(Role::Output) || is_result_mapped;
            if !has_result {
                end.set(Role::Result, field);
            }
            // Two results are weighed as in a record.
            if !has_result || self.value(Role::Argument)? == Some(field.value) {
                end.put(Role::Value, None);
            }
        }
        self.require_agreement(end, events)?;
        // Go writes all fields of a struct, so those of the reply are noise in an invocation.
        self.rivals.retain(|(role, _)| !ANSWERS.contains(role));
        for role in ANSWERS {
            self.put(role, end.get(role)?);
        }
        self.put(Role::Node, end.first(Role::Node).or(self.first(Role::Node)));
        let has_arguments = ARGUMENTS.iter().any(|role| self.has(*role));
        let mut late = ARGUMENTS.iter().filter_map(|role| end.set_field(*role));
        if let Some(field) = late.find(|_| !has_arguments) {
            let path = basics::shell_word(field);
            return Err(Error::usage(format!("the field {field} is only in the completion")).with_hint(
                format!("--field ROLE={path} with result or ignore; an argument belongs in the invocation"),
            ));
        }
        for (role, field) in end.unused() {
            let is_old_value = plain(&field.column.name).take(3).eq("old".chars());
            if self.set_field(role).is_none() && !is_old_value {
                self.put(role, Some(field));
            }
        }
        self.others.append(&mut end.others);
        self.annotations.append(&mut end.annotations);
        std::mem::swap(&mut self.outcomes, &mut end.outcomes);
        Ok(())
    }

    /// Refuses a completion of another operation or key, because then the pairing is wrong.
    fn require_agreement(&self, end: &Record<'_>, events: &Events) -> Result<()> {
        let letters = |value| String::from_iter(plain(&word_of(&events.value_of(value))));
        for role in [Role::Op, Role::Key] {
            let Some(field) = end.get(role)?.filter(|field| !self.is_zero(field.value)) else {
                continue;
            };
            let asked = self.value(role)?.unwrap_or(Packed::NIL);
            // Maelstrom answers a `read` with `read_ok`.
            let is_reply = || role == Role::Op && letters(field.value).starts_with(&letters(asked));
            if field.value != asked && !is_reply() {
                let [found, asked] = [field.value, asked].map(|it| events.value_of(it));
                return Err(Error::usage(format!(
                    "{field} is {found} in the completion, but {asked} in the invocation"
                ))
                .with_hint("--field id=NAME or --field client=NAME for what pairs the events"));
            }
        }
        Ok(())
    }
}
