//! What the user says about the fields, the names of operations and the statuses of a log.

use std::str::FromStr;

use basics::{Error, Result};
use strum::VariantNames;

use super::Layout;
use super::names::{self, Role, Scope, plain};
use super::outcomes::Meaning;
use crate::formats::Format;
use crate::value::Value;

/// How to read records and events. The default knows the usual names.
#[derive(Debug, Clone, Default)]
pub struct Mapping {
    /// The format or the layout that the user named.
    pub format: Option<Format>,
    /// See `format`.
    pub layout: Option<Layout>,
    /// The nanoseconds in the unit of the times, if the user named it.
    pub time_unit_ns: Option<u64>,
    /// Whether an operation's argument and result are the record's whole input and output.
    pub is_whole: bool,
    /// The initial value, if the user named one. Zero values then stay as they are written.
    pub initial: Option<Value>,
    /// Times of return that stand for none, as they are written.
    pub no_return: Vec<String>,
    /// Each role with its path. An empty path says that no field has the role.
    pub(crate) fields: Vec<(Role, String)>,
    pub(crate) operations: Vec<(String, String)>,
    pub(crate) statuses: Vec<(String, Meaning)>,
    /// The types of events that are invocations, in place of the usual ones.
    pub(crate) invocations: Vec<String>,
}

impl Mapping {
    /// Gives a field its role, from `ROLE=PATH`, as `--field` does.
    ///
    /// # Errors
    ///
    /// Fails if the role is unknown.
    pub fn field(&mut self, rule: &str) -> Result<()> {
        let parts = rule.split_once('=');
        let parsed = parts.and_then(|(role, path)| Some((role_named(role.trim())?, path)));
        let (role, path) = parsed.ok_or_else(|| {
            let roles = Role::VARIANTS.join(", ");
            Error::usage(format!("--field {rule}: expected ROLE=PATH"))
                .with_hint(format!("e.g. call=timing.start; the roles are {roles}"))
        })?;
        self.fields.push((role, path.trim().to_owned()));
        Ok(())
    }

    /// Names an operation, from `WRITTEN=NAME`, as `--op` does.
    ///
    /// # Errors
    ///
    /// Fails if there is no name.
    pub fn operation(&mut self, rule: &str) -> Result<()> {
        let parts = rule.rsplit_once('=').filter(|(_, name)| !name.is_empty());
        let (written, name) = parts.ok_or_else(|| {
            Error::usage(format!("--op {rule}: expected WRITTEN=NAME"))
                .with_hint("e.g. 0=put or fetch=get")
        })?;
        let rule = (written.trim().to_owned(), name.trim().to_owned());
        self.operations.push(rule);
        Ok(())
    }

    /// Gives a status or an error its meaning, from `WORD=MEANING`, as `--status` does.
    ///
    /// # Errors
    ///
    /// Fails if the meaning is unknown.
    pub fn status(&mut self, rule: &str) -> Result<()> {
        let parts = rule.rsplit_once('=');
        if let Some((word, "invoke")) = parts {
            self.invocations.push(word.trim().to_lowercase());
            return Ok(());
        }
        let parsed = parts.and_then(|(word, it)| Some((word, Meaning::from_str(it.trim()).ok()?)));
        let (word, meaning) = parsed.ok_or_else(|| {
            Error::usage(format!("--status {rule}: expected WORD=MEANING"))
                .with_hint("the meanings are ok, fail, unknown, missing, mismatch and invoke")
        })?;
        self.statuses.push((word.trim().to_lowercase(), meaning));
        Ok(())
    }

    /// Returns true if anything is said that the standard names do not say.
    pub fn is_given(&self) -> bool {
        !self.fields.is_empty() || self.has_rules()
    }

    /// Returns true if anything is said of names, statuses or the meaning of times.
    pub(super) fn has_rules(&self) -> bool {
        let words = self.operations.len() + self.statuses.len() + self.invocations.len();
        words + self.no_return.len() > 0 || self.time_unit_ns.is_some()
    }

    /// Returns true if it leaves events with Jepsen's names as they are, apart from their times.
    pub(super) fn keeps_standard(&self) -> bool {
        !self.has_rules()
            && self.fields.iter().all(|(role, path)| match role {
                Role::Ignore => !names::is_standard(path),
                role => *role == Role::Time && path.is_empty(),
            })
    }

    /// Returns true if the user has said what orders the events.
    pub fn settles_order(&self) -> bool {
        self.path(Role::Time).is_some()
    }

    /// Returns true if the user has said what this error of the operation `f` means.
    pub fn explains(&self, f: &str, error: &str) -> bool {
        super::outcomes::given(self, f, error).is_some()
    }

    /// Returns the path that the user gave for a role.
    pub(super) fn path(&self, role: Role) -> Option<&str> {
        let mut fields = self.fields.iter();
        fields.find(|it| it.0 == role).map(|(_, path)| &**path)
    }

    /// Returns true if the user has given a role to this field.
    pub(super) fn names(&self, name: &str) -> bool {
        (self.fields.iter()).any(|(_, path)| plain(path).eq(plain(name)))
    }

    /// Returns true if the user has said that this name does not count.
    pub(super) fn ignores(&self, name: &str) -> bool {
        (self.fields.iter())
            .any(|(role, path)| *role == Role::Ignore && plain(path).eq(plain(name)))
    }

    /// Returns true if a field at the top of a record has this role or contains one that has.
    pub(super) fn gives(&self, name: &str, role: Role) -> bool {
        let Some(path) = self.path(role) else {
            return names::at_top(name).role == Some(role);
        };
        let first = path.split('.').next().unwrap_or_default();
        plain(name).eq(plain(path)) || plain(name).eq(plain(first))
    }

    /// Returns the name of the field at the top of a record that [gives](Self::gives) this role.
    pub(super) fn name_in<'a>(&self, record: &'a Value, role: Role) -> Option<&'a str> {
        names::members(record)
            .map(|(name, _)| name)
            .find(|name| self.gives(name, role))
    }

    /// Returns the role of a field at the top of an event.
    pub(super) fn role_in_event(&self, name: &str) -> Option<Role> {
        let mut roles = self.fields.iter().map(|(role, _)| *role);
        roles
            .find(|role| self.gives(name, *role))
            .or_else(|| names::known(name, Scope::Event).role)
    }

    /// Returns the name that the user gave to an operation.
    pub(super) fn renamed(&self, written: &str) -> Option<&str> {
        let mut rules = self.operations.iter();
        let rule = rules.find(|(word, _)| word.eq_ignore_ascii_case(written));
        rule.map(|(_, name)| &**name)
    }
}

/// Parses a role, also under the name of Jepsen's field for it.
fn role_named(name: &str) -> Option<Role> {
    match name {
        "process" => Some(Role::Client),
        "type" => Some(Role::Event),
        "f" => Some(Role::Op),
        name => Role::from_str(name).ok(),
    }
}
