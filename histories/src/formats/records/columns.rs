//! Finds the role of each field of a row. That is worked out once for each path, its *column*.

use std::fmt;
use std::sync::Arc;

use basics::{Error, Result, shell_word};
use rustc_hash::FxHashMap;

use super::calls::{self, is_zero};
use super::mapping::Mapping;
use super::names::{self, ANNOTATIONS, Known, Role, Scope, plain};
use super::weights::Weight;
use super::{outcomes, times};
use crate::envelope::{DATE, is_zone};
use crate::events::{Events, Packed};
use crate::tuples::has_steps;
use crate::value::Value;

/// A history may have this many different paths.
const COLUMNS_MAX: usize = 10_000;
/// An unknown map with more names than this is data, and its members are no fields.
const MEMBERS_MAX: usize = 32;

/// The kind of row that a column is in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Side {
    Record,
    Invocation,
    Completion,
}

/// What holds for all fields at one path.
#[derive(Clone)]
pub(super) struct Column {
    pub number: usize,
    pub name: Arc<str>,
    pub path: String,
    pub side: Side,
    pub scope: Scope,
    pub weight: Weight,
    /// The roles that the user gave it.
    pub mapped: Vec<Role>,
    /// Of two columns with one role, that with the higher rank counts.
    pub rank: u8,
    /// Its role by its name, and the role that a value in it had.
    role: Option<Role>,
    pub read_as: Option<Role>,
    /// Whether a path of the user's leads through it.
    is_opened: bool,
    /// Its place in [`Heading::setting`].
    setting: Option<usize>,
    inner: FxHashMap<Arc<str>, usize>,
    /// Its first member and its successor in the last row that had it. Most rows are alike.
    neighbours: [usize; 2],
}

/// A value and its column. It prints as its path.
#[derive(Clone, Copy)]
pub(super) struct Cell<'a> {
    pub column: &'a Column,
    pub value: &'a Value,
}

impl fmt::Display for Cell<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.column.path)
    }
}

/// A field that is kept until all rows are read.
#[derive(Clone, Copy)]
pub(super) struct Kept {
    pub column: u32,
    pub role: Option<Role>,
    pub value: Packed,
}

type Slot<'v> = Option<(usize, &'v Value)>;

/// The fields that say who did what a row tells, and when. Their roles end with [`Role::Return`].
#[derive(Default)]
pub(super) struct Heading<'v> {
    pub slots: [Slot<'v>; Role::Return as usize + 1],
    /// Other columns that have one of these roles, and another value.
    rivals: Vec<(Role, usize)>,
    /// What may be the zone and the date of its time.
    pub setting: [Slot<'v>; 2],
    /// The `value` of an event, whose meaning depends on the other fields.
    value: Slot<'v>,
    /// The diagnostics, of which one may be a clock.
    diagnostics: bool,
}

/// Which members of a map are read.
#[derive(Clone, Copy, PartialEq)]
enum Reach {
    All(Scope),
    /// Those of a field without a role. They weigh at most as much as it does.
    Extras(Weight),
    /// Those that the user has mapped, and the statuses if it is an output.
    Mapped(Scope),
}

/// The columns of all files, and the fields of their rows.
pub(super) struct Columns<'m> {
    mapping: &'m Mapping,
    /// The mapping's paths, and that of an event's type.
    paths: Vec<(Role, String)>,
    roots: [usize; 3],
    /// Whether the values of events are their whole input and output, as in Porcupine.
    are_values_wrapped: bool,
    pub all: Vec<Column>,
    pub kept: Vec<Kept>,
    /// Has no events yet.
    pub events: Events,
}

impl<'m> Columns<'m> {
    pub(crate) fn new(mapping: &'m Mapping) -> Self {
        Columns {
            mapping,
            paths: Vec::new(),
            roots: [0; 3],
            are_values_wrapped: false,
            all: Vec::new(),
            kept: Vec::new(),
            events: Events::new(),
        }
    }

    /// Begins a file, whose events have their type at the path `marker`.
    pub(crate) fn begin(&mut self, marker: Option<&str>) {
        let marker = marker.filter(|_| self.mapping.path(Role::Event).is_none());
        let mut paths = self.mapping.fields.clone();
        paths.extend(marker.map(|path| (Role::Event, path.to_owned())));
        if self.all.is_empty() || paths != self.paths {
            self.paths = paths;
            self.roots = [Side::Record, Side::Invocation, Side::Completion]
                .map(|side| self.add(String::new(), "".into(), side, Reach::Mapped(Scope::Top)));
        }
    }

    /// Keeps the fields of a row, and returns its heading.
    pub(crate) fn assign<'v>(&mut self, row: &'v Value, side: Side) -> Result<Heading<'v>> {
        let (root, start) = (self.roots[side as usize], self.kept.len());
        let reach = Reach::All(match side {
            Side::Record => Scope::Top,
            _ => Scope::Event,
        });
        let mut heading = Heading::default();
        self.walk(root, row, reach, &mut heading)?;
        let clocks = [Role::Time, Role::Index, Role::Call, Role::Return];
        if clocks
            .iter()
            .all(|role| heading.slots[*role as usize].is_none())
        {
            self.kept.truncate(start);
            heading = Heading {
                diagnostics: true,
                ..Heading::default()
            };
            self.walk(root, row, reach, &mut heading)?;
        }
        if let Some((column, value)) = heading.value.take() {
            self.place_value(column, value, start, &mut heading)?;
        }
        Ok(heading)
    }

    /// Returns the field of a heading that has this role. Fails if two could have it.
    pub(crate) fn cell<'a>(
        &'a self,
        heading: &Heading<'a>,
        role: Role,
    ) -> Result<Option<Cell<'a>>> {
        let cell = self.at(heading.slots[role as usize]);
        match (cell, heading.rivals.iter().find(|it| it.0 == role)) {
            (Some(one), Some((_, other))) => Err(rivalry(role, one.column, &self.all[*other])),
            _ => Ok(cell),
        }
    }

    pub(crate) fn at<'a>(&'a self, slot: Slot<'a>) -> Option<Cell<'a>> {
        slot.map(|(column, value)| Cell {
            column: &self.all[column],
            value,
        })
    }

    /// Returns true if a field of some row had this role.
    pub(crate) fn has(&self, role: Role) -> bool {
        self.all.iter().any(|column| column.read_as == Some(role))
    }

    /// Gives another role to the kept fields of the columns that `change` has one for.
    pub(crate) fn recast(&mut self, change: impl Fn(&Column) -> Option<Option<Role>>) {
        let changes = Vec::from_iter(self.all.iter().map(change));
        for (column, change) in self.all.iter_mut().zip(&changes) {
            column.read_as = change.unwrap_or(column.read_as);
        }
        for kept in &mut self.kept {
            kept.role = changes[kept.column as usize].unwrap_or(kept.role);
        }
    }

    fn place_value<'v>(
        &mut self,
        column: usize,
        value: &'v Value,
        start: usize,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        let of = |role| (self.kept[start..].iter()).find(|kept| kept.role == Some(role));
        let name = of(Role::Op).map(|op| op.value).filter(|it| !it.is_nil());
        let is_bare = name.is_none() && of(Role::Input).is_none();
        let is_cas = || {
            let name = name.and_then(|name| self.events.text(name));
            name.is_some_and(|name| name.eq_ignore_ascii_case("cas"))
        };
        let role = match self.all[column].side {
            Side::Completion if self.are_values_wrapped => Role::Output,
            Side::Completion => Role::Value,
            _ if name.is_none() && has_steps(value) => {
                self.keep(column, Some(Role::Op), &"txn".into());
                Role::Argument
            }
            _ if is_bare || matches!(value, Value::Map(_)) && is_cas() => {
                self.are_values_wrapped = is_bare;
                Role::Input
            }
            _ if of(Role::Argument).is_some() && is_zero(value) => return Ok(()),
            _ => Role::Argument,
        };
        self.place(column, role, value, heading)
    }

    fn walk<'v>(
        &mut self,
        parent: usize,
        value: &'v Value,
        reach: Reach,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        if let Value::List(items) = value {
            return (1..).zip(items).try_for_each(|(number, item): (u32, _)| {
                let column = self.look_up(parent, &number.to_string().into(), reach)?;
                self.visit(column, item, Reach::Mapped(Scope::Top), false, heading)
            });
        }
        let Value::Map(members) = value else {
            return Ok(());
        };
        let mut before = (parent, 0);
        for (name, value) in members {
            let Value::Text(name) = name else { continue };
            let mut column = self.all[before.0].neighbours[before.1];
            let known = &self.all[column].name;
            if column == 0 || !Arc::ptr_eq(known, name) && known != name {
                let namesakes = members.iter().filter(|it| it.0.as_text() == Some(name));
                // Two events have run into each other.
                if reach == Reach::All(Scope::Event) && namesakes.count() > 1 {
                    return Err(Error::usage(format!("the event has {name} twice")));
                }
                let Column {
                    inner, is_opened, ..
                } = &self.all[parent];
                let is_data = reach == Reach::Mapped(Scope::Output)
                    && inner.len() > MEMBERS_MAX
                    && !is_opened;
                if is_data
                    && !inner.contains_key(name)
                    && names::known(name, Scope::Output).role.is_none()
                {
                    continue;
                }
                column = self.look_up(parent, name, reach)?;
                self.all[before.0].neighbours[before.1] = column;
            }
            before = (column, 1);
            self.visit(column, value, reach, members.len() == 1, heading)?;
        }
        Ok(())
    }

    fn visit<'v>(
        &mut self,
        at: usize,
        value: &'v Value,
        reach: Reach,
        is_alone: bool,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        let column = &self.all[at];
        if !column.mapped.is_empty() {
            let roles = 0..column.mapped.len();
            return { roles }
                .try_for_each(|it| self.place(at, self.all[at].mapped[it], value, heading));
        }
        let role = role_with(column, value);
        match (role, reach) {
            (Some(role), Reach::Mapped(Scope::Output)) if role.is_shared() && !column.is_opened => {
                self.place(at, role, value, heading)
            }
            (_, Reach::Mapped(_)) if !column.is_opened => Ok(()),
            (_, Reach::Mapped(_)) => self.walk(at, value, Reach::Mapped(Scope::Top), heading),
            (Some(role @ (Role::Input | Role::Output)), _) if value.as_list().is_none() => {
                self.place(at, role, value, heading)
            }
            _ if column.is_opened => self.walk(at, value, Reach::All(column.scope), heading),
            (Some(Role::Value), _) if column.side != Side::Record && heading.value.is_none() => {
                heading.value = Some((at, value));
                Ok(())
            }
            (Some(role), _) => self.place(at, role, value, heading),
            // A variant of an enum, as in `{"Put":{…}}`.
            (None, Reach::All(scope @ (Scope::Input | Scope::Output)))
                if is_alone && calls::is_name(&column.name) =>
            {
                if scope == Scope::Input {
                    let name = Value::Text(column.name.clone());
                    self.all[at].rank = 0;
                    self.keep(at, Some(Role::Op), &name);
                }
                self.enter(at, scope, value, heading)
            }
            (None, _) => self.keep_extra(at, value, reach, heading),
        }
    }

    fn place<'v>(
        &mut self,
        at: usize,
        role: Role,
        value: &'v Value,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        let column = &mut self.all[at];
        match role {
            Role::Ignore if !ANNOTATIONS.contains(&&*column.name) => {}
            Role::Input | Role::Output => {
                let is_needed = self.mapping.is_whole || column.role == Some(Role::Value);
                self.keep(at, Some(role), if is_needed { value } else { &Value::Nil });
                let scope = [Scope::Output, Scope::Input][usize::from(role == Role::Input)];
                return self.enter(at, scope, value, heading);
            }
            _ if role > Role::Return => self.keep(at, Some(role), value),
            _ if value.is_nil() => {}
            _ => {
                let rank = column.rank;
                column.read_as = Some(role);
                match &mut heading.slots[role as usize] {
                    Some((other, _)) if self.all[*other].rank > rank => {}
                    Some((other, first)) if self.all[*other].rank == rank => {
                        heading
                            .rivals
                            .extend((*first != value).then_some((role, at)));
                    }
                    slot => *slot = Some((at, value)),
                }
            }
        }
        Ok(())
    }

    /// Reads the fields of an input or output. One that is no map is the argument or result.
    fn enter<'v>(
        &mut self,
        at: usize,
        scope: Scope,
        value: &'v Value,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        let content = [Role::Result, Role::Argument][usize::from(scope == Scope::Input)];
        match value {
            Value::Map(_) if !self.mapping.is_whole => {
                self.walk(at, value, Reach::All(scope), heading)?
            }
            Value::Map(_) if scope == Scope::Output => {
                self.walk(at, value, Reach::Mapped(scope), heading)?
            }
            _ if self.all[at].is_opened => self.walk(at, value, Reach::Mapped(scope), heading)?,
            _ if self.mapping.is_whole || self.mapping.path(content).is_some() => {}
            _ => self.keep(at, Some(content), value),
        }
        Ok(())
    }

    fn keep_extra<'v>(
        &mut self,
        at: usize,
        value: &'v Value,
        reach: Reach,
        heading: &mut Heading<'v>,
    ) -> Result<()> {
        let column = &self.all[at];
        let weight = column.weight;
        if let Some(place) = column.setting {
            heading.setting[place] = Some((at, value));
        }
        let is_kept = match value {
            Value::Map(members)
                if members.len().max(column.inner.len()) <= MEMBERS_MAX
                    && !matches!(reach, Reach::Extras(_))
                    && weight < Weight::Bearing =>
            {
                return self.walk(at, value, Reach::Extras(weight), heading);
            }
            _ if weight > Weight::Diagnostic || heading.diagnostics => true,
            Value::Text(text) => {
                column.side != Side::Invocation && outcomes::hints_at_failure(text)
            }
            value => *value == Value::Bool(true),
        };
        if is_kept {
            self.keep(at, None, value);
        }
        Ok(())
    }

    pub(crate) fn keep(&mut self, at: usize, role: Option<Role>, value: &Value) {
        let (column, value) = (at as u32, self.events.pack(value));
        if !value.is_nil() && role.is_some() {
            self.all[at].read_as = role;
        }
        self.kept.push(Kept {
            column,
            role,
            value,
        });
    }

    fn look_up(&mut self, parent: usize, name: &Arc<str>, reach: Reach) -> Result<usize> {
        if let Some(known) = self.all[parent].inner.get(name) {
            return Ok(*known);
        }
        if self.all.len() == COLUMNS_MAX {
            return Err(Error::usage(format!(
                "the rows have more than {COLUMNS_MAX} different fields"
            ))
            .with_hint("--field argument=PATH, result=PATH or ignore=PATH for a map of data"));
        }
        let Column { path, side, .. } = &self.all[parent];
        let path = [&**path, if path.is_empty() { "" } else { "." }, name].concat();
        let number = self.add(path, name.clone(), *side, reach);
        self.all[parent].inner.insert(name.clone(), number);
        Ok(number)
    }

    fn add(&mut self, path: String, name: Arc<str>, side: Side, reach: Reach) -> usize {
        let (Known { role, scope }, weight) = match (reach, Weight::of(&name)) {
            (Reach::All(scope) | Reach::Mapped(scope), weight) => {
                (names::known(&name, scope), weight)
            }
            (Reach::Extras(outer), weight) => {
                let role = names::known(&name, Scope::Input).role;
                let role = role.filter(|it| it.is_qualifier() && outer == Weight::Unknown);
                let stands = weight == Weight::Bearing && outer > Weight::Span;
                let scope = Scope::Top;
                (
                    Known { role, scope },
                    if stands { weight } else { weight.min(outer) },
                )
            }
        };
        let weight = match (weight, side) {
            (Weight::Span, Side::Completion) => Weight::Diagnostic,
            _ => weight,
        };
        let is_here = |own: &str| !own.is_empty() && plain(own).eq(plain(&path));
        let here = Vec::from_iter(self.paths.iter().filter(|(_, own)| is_here(own)));
        let mut steps = (self.paths.iter())
            .flat_map(|(_, own)| own.match_indices('.').map(|(end, _)| &own[..end]));
        // The user has given its role to another field.
        let is_replaced = |role: &Role| {
            !role.is_shared()
                && !matches!(role, Role::Input | Role::Output)
                && self.mapping.path(*role).is_some()
        };
        let is_standard = side != Side::Record && names::is_standard(&path);
        self.all.push(Column {
            number: self.all.len(),
            side,
            scope: match here.first() {
                Some((Role::Op | Role::Argument, _)) => Scope::Input,
                Some(_) => Scope::Top,
                None => scope,
            },
            weight,
            mapped: here.iter().map(|(role, _)| *role).collect(),
            rank: 1 + u8::from(is_standard) + 2 * u8::from(here.iter().any(|it| it.1 == path)),
            role: role.map(|it| if is_replaced(&it) { Role::Ignore } else { it }),
            read_as: None,
            is_opened: steps.any(is_here),
            setting: [is_zone(&name, "+01:00"), name.eq_ignore_ascii_case(DATE)]
                .iter()
                .position(|it| *it),
            inner: FxHashMap::default(),
            neighbours: [0; 2],
            name,
            path,
        });
        self.all.len() - 1
    }
}

/// Corrects the role that a name suggests by the field's value.
fn role_with(column: &Column, value: &Value) -> Option<Role> {
    let (role, is_top) = (column.role, column.scope == Scope::Top);
    match (role?, value) {
        (Role::Call | Role::Return, Value::Map(_)) if times::of_parts(value).is_some() => role,
        (Role::Op | Role::Call, Value::Map(_)) if is_top => Some(Role::Input),
        (Role::Return, Value::Map(_)) => Some(Role::Output),
        // Jepsen's `type`.
        (Role::Op, Value::Text(word)) if ["ok", "fail", "info"].contains(&&**word) => {
            Some(Role::Status)
        }
        (Role::Return, Value::Bool(_)) => Some(Role::Ok),
        (Role::Call, Value::Bool(_)) => None,
        _ if (column.side, column.weight) == (Side::Invocation, Weight::Span) => None,
        (Role::Argument, Value::Bool(_)) if column.name.eq_ignore_ascii_case("written") => None,
        _ => role,
    }
}

/// Describes two fields that could have one role.
pub(super) fn rivalry(role: Role, one: &Column, other: &Column) -> Error {
    let (one, other) = (&one.path, &other.path);
    Error::usage(format!("both {one} and {other} could be the {role}")).with_hint(format!(
        "--field {role}={} or --field {role}={}; --field status=NAME for one that tells the outcome",
        shell_word(one),
        shell_word(other)
    ))
}

/// Returns the value at a path of names, or of positions that count from 1.
pub(super) fn follow<'a>(value: &'a Value, path: &str) -> Option<&'a Value> {
    let member = |step: &str| match value {
        Value::List(items) => items.get(step.parse::<usize>().ok()?.checked_sub(1)?),
        _ => value.get(step).or_else(|| {
            let mut members = names::members(value);
            Some(members.find(|(name, _)| plain(name).eq(plain(step)))?.1)
        }),
    };
    (!path.is_empty()).then_some(())?;
    member(path).or_else(|| {
        let (first, rest) = path.split_once('.')?;
        follow(member(first)?, rest)
    })
}
