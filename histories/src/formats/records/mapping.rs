//! What the user says about the fields, the names of operations and the statuses of records.

use std::str::FromStr;

use basics::{Error, Result};
use strum::VariantNames;

use super::names::{Role, plain};
use super::outcomes::Meaning;
use crate::value::Value;

/// How to read records. The default knows the usual names.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Mapping {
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
}

impl Mapping {
    /// Gives a field its role, from `ROLE=PATH`, as `--field` does.
    ///
    /// # Errors
    ///
    /// Fails if the role is unknown.
    pub fn field(&mut self, rule: &str) -> Result<()> {
        let parts = rule.split_once('=');
        let parsed = parts.and_then(|(role, path)| Some((Role::from_str(role.trim()).ok()?, path)));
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
        let parsed = parts.and_then(|(word, it)| Some((word, Meaning::from_str(it.trim()).ok()?)));
        let (word, meaning) = parsed.ok_or_else(|| {
            Error::usage(format!("--status {rule}: expected WORD=MEANING"))
                .with_hint("the meanings are ok, fail, unknown, missing and mismatch")
        })?;
        self.statuses.push((word.trim().to_lowercase(), meaning));
        Ok(())
    }

    /// Returns true if anything is said that only records can have.
    pub fn is_given(&self) -> bool {
        self.fields.len() + self.operations.len() + self.statuses.len() + self.no_return.len() > 0
    }

    /// Returns the path that the user gave for a role.
    pub(super) fn path(&self, role: Role) -> Option<&str> {
        let mut fields = self.fields.iter();
        fields.find(|it| it.0 == role).map(|(_, path)| &**path)
    }

    /// Returns true if the user has said that this name does not count.
    pub(super) fn ignores(&self, name: &str) -> bool {
        (self.fields.iter())
            .any(|(role, path)| *role == Role::Ignore && plain(path).eq(plain(name)))
    }

    /// Returns true if a field at the top of a record has this role or contains one that has.
    pub(super) fn gives(&self, name: &str, role: Role) -> bool {
        let Some(path) = self.path(role) else {
            return super::names::at_top(name).role == Some(role);
        };
        let first = path.split('.').next().unwrap_or_default();
        plain(name).eq(plain(path)) || plain(name).eq(plain(first))
    }
}
