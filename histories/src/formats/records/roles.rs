//! Finds the role of each field of a record or an event.

mod join;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::{fmt, ptr};

use basics::{Error, Result};
use rustc_hash::FxHashMap;
use strum::{EnumCount, VariantArray};

use super::mapping::Mapping;
use super::names::{self, Known, Role, Scope, plain};
use super::{calls, outcomes, times};
use crate::value::Value;

/// At most this many names are remembered, and this many unknown ones reported.
const NAMES_MAX: usize = 4_096;
pub(super) const UNKNOWN_MAX: usize = 20;

/// A field of a record.
#[derive(Debug, Clone, Copy)]
pub(super) struct Field<'a> {
    /// The name of the map that it is in, or nothing at the top.
    parent: &'a str,
    pub name: &'a str,
    pub value: &'a Value,
    pub scope: Scope,
}

/// Prints its path.
impl fmt::Display for Field<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dot = if self.parent.is_empty() { "" } else { "." };
        write!(f, "{}{dot}{}", self.parent, self.name)
    }
}

/// The fields of a record, by role.
#[derive(Default)]
pub(super) struct Record<'a> {
    fields: [Option<Field<'a>>; Role::COUNT],
    /// Fields that have the role of an earlier one, and another value.
    rivals: Vec<(Role, Field<'a>)>,
    /// The fields that tell the outcome.
    pub outcomes: Vec<(Role, Field<'a>)>,
    /// The fields of a whole output that may tell it too.
    pub inner: Vec<(Role, Field<'a>)>,
    /// The name under which an enum's variant holds the input, as in `{"Put":{…}}`.
    pub tag: Option<&'a str>,
    /// A field without a role that may bear on the operation.
    pub stranger: Option<Field<'a>>,
    /// The fields at the top that have no role.
    pub others: Vec<Field<'a>>,
    /// Whether its invocation had such fields. Of a pair of events, those are the completion's.
    pub has_unknown_arguments: bool,
    /// The fields whose names say that no model needs them.
    bystanders: Vec<Field<'a>>,
    /// The fields that the user mapped, and the maps around them.
    mapped: Vec<&'a Value>,
    opened: Vec<&'a Value>,
}

impl<'a> Record<'a> {
    /// Returns the field with this role. Fails if two could have it.
    #[inline]
    pub(crate) fn get(&self, role: Role) -> Result<Option<Field<'a>>> {
        if !self.rivals.is_empty() {
            self.refuse_rival(role)?;
        }
        Ok(self.first(role))
    }

    #[cold]
    fn refuse_rival(&self, role: Role) -> Result<()> {
        let field = self.fields[role as usize];
        match (field, self.rivals.iter().find(|it| it.0 == role)) {
            (Some(one), Some((_, other))) => Err(Error::usage(format!(
                "both {one} and {other} could be the {role}"
            ))
            .with_hint(format!(
                "--field {role}={} or --field {role}={}; --field status=NAME for one \
                 that tells the outcome",
                basics::shell_word(one),
                basics::shell_word(other)
            ))),
            _ => Ok(()),
        }
    }

    /// Returns the value with this role, unless it is absent or nil.
    #[inline]
    pub(crate) fn value(&self, role: Role) -> Result<Option<&'a Value>> {
        let value = self.get(role)?.map(|field| field.value);
        Ok(value.filter(|value| !value.is_nil()))
    }

    /// Returns the first field with this role.
    pub(crate) fn first(&self, role: Role) -> Option<Field<'a>> {
        self.fields[role as usize]
    }

    /// Returns the fields that have a role and a value.
    pub(crate) fn all(&self) -> impl Iterator<Item = (Role, Field<'a>)> {
        let single = Role::VARIANTS
            .iter()
            .filter_map(|role| Some((*role, self.first(*role)?)));
        single
            .chain(self.outcomes.iter().copied())
            .filter(|(_, field)| !field.value.is_nil())
    }

    /// Returns true if a field has this role.
    pub(crate) fn has(&self, role: Role) -> bool {
        self.fields[role as usize].is_some()
    }

    /// Returns true for the value of a field that no model needs.
    pub(crate) fn ignores(&self, value: &Value) -> bool {
        let mut fields = self.bystanders.iter();
        fields.any(|field| ptr::eq(field.value, value))
    }

    /// Returns true unless an item of a list is mapped, or several values make up a client, an id or a time.
    pub(crate) fn has_lists_only_as_contents(&self) -> bool {
        let roles = [Role::Client, Role::Id, Role::Index, Role::Time];
        let mut heading = roles.into_iter().filter_map(|role| self.first(role));
        self.opened.iter().all(|value| value.as_list().is_none())
            && !heading.any(|field| matches!(field.value, Value::List(_) | Value::Map(_)))
    }

    /// Returns the fields that are not read, and the members of those that are maps.
    pub(crate) fn unread(&self) -> impl Iterator<Item = Field<'a>> {
        self.others
            .iter()
            .chain(&self.bystanders)
            .flat_map(|&outer| {
                let inner = names::members(outer.value).map(move |(name, value)| Field {
                    parent: outer.name,
                    name,
                    value,
                    ..outer
                });
                inner.chain([outer])
            })
    }

    fn set(&mut self, role: Role, field: Field<'a>) {
        match &mut self.fields[role as usize] {
            _ if role == Role::Ignore => {}
            _ if role.is_shared() => self.outcomes.push((role, field)),
            Some(first) if first.value.is_nil() => *first = field,
            Some(first) if field.value.is_nil() || first.value == field.value => {}
            Some(_) => self.rivals.push((role, field)),
            vacant => *vacant = Some(field),
        }
    }
}

/// Assigns roles, and remembers what was left over.
pub(super) struct Roles<'m> {
    mapping: &'m Mapping,
    known: [FxHashMap<Arc<str>, Known>; Scope::COUNT],
    /// For each field of the mapping, whether a record had it.
    are_found: Vec<bool>,
    /// The names at the top that have no role.
    pub unknown: BTreeSet<String>,
}

impl<'m> Roles<'m> {
    pub(crate) fn new(mapping: &'m Mapping) -> Self {
        Roles {
            mapping,
            known: Default::default(),
            are_found: vec![false; mapping.fields.len()],
            unknown: BTreeSet::new(),
        }
    }

    /// Returns the fields of a record by role.
    pub(crate) fn assign<'a>(&mut self, whole: &'a Value) -> Record<'a>
    where
        'm: 'a,
    {
        let mut record = Record::default();
        self.fill(&mut record, whole, Scope::Top);
        record
    }

    fn fill<'a>(&mut self, record: &mut Record<'a>, whole: &'a Value, top: Scope)
    where
        'm: 'a,
    {
        for ((role, path), is_found) in self.mapping.fields.iter().zip(&mut self.are_found) {
            let Some(value) = follow(whole, path, &mut record.opened) else {
                continue;
            };
            *is_found = true;
            let scope = match role {
                Role::Op | Role::Argument => Scope::Input,
                _ => Scope::Top,
            };
            let (parent, name) = path.rsplit_once('.').unwrap_or(("", path));
            let field = Field {
                parent,
                name,
                value,
                scope,
            };
            record.mapped.push(value);
            record.set(*role, field);
        }
        let mapped = [Role::Input, Role::Output].map(|it| (it, record.fields[it as usize]));
        for (role, field) in mapped {
            field
                .into_iter()
                .for_each(|it| self.enter(record, role, it));
        }
        self.walk(record, "", whole, top);
    }

    /// Describes a path of the mapping that no record had.
    pub(crate) fn missed(&self) -> Option<String> {
        let mut fields = self.mapping.fields.iter().zip(&self.are_found);
        let ((role, path), _) = fields.find(|((role, path), is_found)| {
            // A run may have no errors. Then no field is left that could be the one meant.
            let is_unused = *role == Role::Error && self.unknown.is_empty();
            let is_elsewhere = matches!(role, Role::Ignore | Role::Initial);
            !**is_found && !path.is_empty() && !is_elsewhere && !is_unused
        })?;
        Some(format!("--field {role}={path}: no record has this field"))
    }

    fn walk<'a>(&mut self, record: &mut Record<'a>, parent: &'a str, map: &'a Value, scope: Scope) {
        let Value::Map(members) = map else { return };
        for (name, value) in members {
            let Value::Text(name) = name else { continue };
            if record.mapped.iter().any(|it| ptr::eq(*it, value)) {
                continue;
            }
            let Known { role, scope } = self.look_up(name, scope);
            let field = Field {
                parent,
                name,
                value,
                scope,
            };
            let is_opened = record.opened.iter().any(|it| ptr::eq(*it, value));
            match role_with(role, field) {
                Some(role)
                    if !role.is_shared() && self.mapping.path(role).is_some() && !is_opened =>
                {
                    self.pass_over(field);
                }
                Some(role @ (Role::Input | Role::Output)) => {
                    if self.mapping.path(role).is_none() {
                        record.set(role, field);
                    }
                    if !is_opened || value.as_list().is_none() {
                        self.enter(record, role, field);
                    }
                }
                _ if is_opened => self.walk(record, name, value, scope),
                Some(Role::Ignore) => record.bystanders.push(field),
                Some(role) => record.set(role, field),
                None if scope == Scope::Top => {
                    let is_bad_news = value.as_text().is_some_and(outcomes::is_bad_news);
                    record.stranger = record.stranger.or(is_bad_news.then_some(field));
                    record.others.push(field);
                    self.pass_over(field);
                }
                None if members.len() == 1 && calls::is_name(name) => {
                    let is_input = scope == Scope::Input;
                    record.tag = record.tag.or(is_input.then_some(name));
                    self.enter(
                        record,
                        if is_input { Role::Input } else { Role::Output },
                        field,
                    );
                }
                None if calls::is_zero(value) && !matches!(value, Value::Bool(_)) => {}
                None => record.stranger = record.stranger.or(Some(field)),
            }
        }
    }

    /// Assigns the fields of an input or output. One that is no map is the argument or result.
    fn enter<'a>(&mut self, record: &mut Record<'a>, role: Role, field: Field<'a>) {
        let (scope, content) = match role {
            Role::Input => (Scope::Input, Role::Argument),
            _ => (Scope::Output, Role::Result),
        };
        match field.value {
            Value::Map(members) if self.mapping.is_whole && role == Role::Output => {
                for (name, value) in members {
                    let Value::Text(name) = name else { continue };
                    let role = self.look_up(name, scope).role.filter(|it| it.is_shared());
                    let is_mapped = record.mapped.iter().any(|it| ptr::eq(*it, value));
                    let (parent, role) = (field.name, role.filter(|_| !is_mapped));
                    let field = Field {
                        parent,
                        name,
                        value,
                        scope,
                    };
                    record.inner.extend(role.map(|role| (role, field)));
                }
            }
            _ if self.mapping.is_whole => {}
            Value::Map(_) => self.walk(record, field.name, field.value, scope),
            _ if self.mapping.path(content).is_some() => self.pass_over(field),
            _ => record.set(content, Field { scope, ..field }),
        }
    }

    fn look_up(&mut self, name: &Arc<str>, scope: Scope) -> Known {
        let known = &mut self.known[scope as usize];
        known.get(name).copied().unwrap_or_else(|| {
            if known.len() >= NAMES_MAX {
                known.clear();
            }
            *known
                .entry(name.clone())
                .or_insert(names::known(name, scope))
        })
    }

    fn pass_over(&mut self, field: Field<'_>) {
        let path = match field.parent {
            "" => Cow::Borrowed(field.name),
            _ => Cow::Owned(field.to_string()),
        };
        if self.unknown.len() < UNKNOWN_MAX && !self.unknown.contains(&*path) {
            self.unknown.insert(path.into_owned());
        }
    }
}

/// Corrects the role that a name suggests by the field's value.
fn role_with(role: Option<Role>, field: Field<'_>) -> Option<Role> {
    let is_top = field.scope == Scope::Top;
    match (role, field.value) {
        (Some(Role::Call | Role::Return), value) if times::of_parts(value).is_some() => role,
        (Some(Role::Op | Role::Call), Value::Map(_)) if is_top => Some(Role::Input),
        (Some(Role::Return), Value::Map(_)) => Some(Role::Output),
        // Jepsen's `type`.
        (Some(Role::Op), Value::Text(word)) if ["ok", "fail", "info"].contains(&&**word) => {
            Some(Role::Status)
        }
        (Some(Role::Return), Value::Bool(_)) => Some(Role::Ok),
        // An unknown flag may say that the operation did not happen.
        (None | Some(Role::Call), Value::Bool(_)) if is_top => Some(Role::Status),
        _ => role,
    }
}

/// Returns the value at a path of names, or of positions that count from 1. Adds the maps and
/// lists on the way to `opened`.
pub(super) fn follow<'a>(
    value: &'a Value,
    path: &str,
    opened: &mut Vec<&'a Value>,
) -> Option<&'a Value> {
    let member = |step: &str| match value {
        Value::Map(members) => {
            let is = |name: &Value| name.as_text().is_some_and(|it| plain(it).eq(plain(step)));
            let similar = || members.iter().find(|it| is(&it.0)).map(|it| &it.1);
            value.get(step).or_else(similar)
        }
        _ => value
            .as_list()?
            .get(step.parse::<usize>().ok()?.checked_sub(1)?),
    };
    if path.is_empty() {
        return None;
    }
    member(path).or_else(|| {
        let (first, rest) = path.split_once('.')?;
        let inner = member(first)?;
        opened.push(inner);
        follow(inner, rest, opened)
    })
}
