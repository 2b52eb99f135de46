//! Translates conditions, lifetimes, ranges and the fields of locks into the operations of the models.
//!
//! ```text
//! {"op":"put","value":1,"if_absent":true}   cas [nil 1]
//! {"op":"delete","expected":1}              cas [1 nil]
//! {"op":"put","value":1,"ttl_ms":50}        grant {lease, ttl_ms}, and put-leased {value, lease}
//! {"op":"get","prefix":"a/"}                scan {prefix}
//! ```
//!
//! A field that is not asked for here stays unused, and so stops the verdict.

use basics::{Error, Result};

use super::{Call, Calls, Sign, flag, map, pair};
use crate::events::{Events, Packed};
use crate::formats::records::names::{Role, is_in, plain};
use crate::formats::records::origin::Guess;
use crate::formats::records::record::{Field, Record};

impl Call {
    fn rename(&mut self, f: &str, events: &mut Events) {
        self.symbol = events.symbols.intern(f);
        self.f = events.shared_name(self.symbol);
    }
}

/// Returns true if the user has given the field its role, or its name is one of these.
fn is_surely(field: Field<'_>, names: &str) -> bool {
    !field.column.mapped.is_empty() || is_in(names, &String::from_iter(plain(&field.column.name)))
}

/// Uses the value with this role, unless it is zero.
fn set(record: &Record<'_>, role: Role) -> Result<Option<Packed>> {
    Ok(record.value(role)?.filter(|value| !record.is_zero(*value)))
}

impl Calls<'_> {
    /// Renames a call that its fields make another, and returns its argument. `is_delete` says that
    /// the log calls it a `delete`, whatever the user has renamed it to.
    pub(super) fn qualify(
        &mut self,
        call: &mut Call,
        record: &Record<'_>,
        (client, is_delete): (Packed, bool),
        events: &mut Events,
    ) -> Result<Option<Packed>> {
        let value = record.value(Role::Argument)?.or(record.value(Role::Value)?);
        let has = |roles: &[Role]| roles.iter().any(|role| self.roles.contains(role));
        let end = record
            .set_field(Role::To)
            .filter(|it| is_surely(*it, "endkey tokey rangeend"));
        let prefix = record.set_field(Role::Prefix);
        let is_range =
            end.is_some() || prefix.is_some_and(|it| call.key.is_nil() || it.value == Packed::TRUE);
        match &*call.f {
            "get" | "read" | "delete" if is_range => {
                call.rename(
                    if &*call.f == "delete" {
                        "delete-range"
                    } else {
                        "scan"
                    },
                    events,
                );
                range(call, record, events)
            }
            "scan" | "range" | "delete-range" => range(call, record, events),
            "acquire" | "release" | "renew"
                if has(&[Role::Owner, Role::Token])
                    || has(&[Role::TtlMs, Role::TtlS]) && !has(&[Role::Lease]) =>
            {
                self.on_lock(call, record, (client, value), events)
                    .map(Some)
            }
            "grant" | "renew" | "keep-alive" | "revoke" if record.is_qualified() => {
                let lease = record.value(Role::Lease)?.or(value);
                let ttl = if &*call.f == "grant" {
                    self.ttl_ms(record, events)?
                } else {
                    None
                };
                Ok(Some(map(events, &[("lease", lease), ("ttl_ms", ttl)])))
            }
            "write"
                if events.symbol("acquire").is_some()
                    && let Some(token) = self.token(record, events)? =>
            {
                Ok(Some(map(
                    events,
                    &[("token", Some(token)), ("value", value)],
                )))
            }
            "put" | "write" | "delete" | "cas" if !record.is_qualified() && !is_delete => Ok(None),
            "put" | "write" | "delete" | "cas" | "put-if-absent" | "delete-if-equal" => {
                self.on_key(call, record, (is_delete, value), events)
            }
            _ => Ok(None),
        }
    }

    fn on_key(
        &mut self,
        call: &mut Call,
        record: &Record<'_>,
        (is_delete, value): (bool, Option<Packed>),
        events: &mut Events,
    ) -> Result<Option<Packed>> {
        let f = &*call.f.clone();
        let is_cas = matches!(f, "cas" | "delete-if-equal");
        let deletes = is_delete
            || f.starts_with("delete")
            || flag(record, Role::Delete, events)? == Some(true);
        // `from` may also be the node that was asked, and null may mean no condition.
        let from = record
            .first(Role::From)
            .filter(|field| match field.column.mapped[..] {
                [] if !is_cas => {
                    !record.is_zero(field.value) && !is_surely(*field, "from startkey fromkey")
                }
                _ => true,
            });
        if record
            .first(Role::ExpectedVersion)
            .is_some_and(|it| !it.value.is_nil())
            && !deletes
        {
            return Ok(None);
        }
        let wildcard = record
            .first(Role::IfAbsent)
            .and_then(|it| events.text(it.value));
        let needs_absence = match (deletes, wildcard) {
            (true, _) => false,
            // As in HTTP's `If-None-Match: *`.
            (_, Some("*")) => record.get(Role::IfAbsent)?.is_some(),
            _ => f == "put-if-absent" || flag(record, Role::IfAbsent, events)? == Some(true),
        };
        if is_cas && !deletes && !needs_absence {
            return Ok(None);
        }
        let new = record.value(Role::To)?.or(value);
        if is_cas || needs_absence || from.is_some() {
            let old = match from.filter(|_| !needs_absence) {
                Some(_) => record.value(Role::From)?,
                None => value.filter(|_| deletes),
            };
            let old = self.held(record, old, events);
            let new = if deletes {
                Packed::NIL
            } else {
                self.written(record, new)
            };
            call.is_inferred = !is_cas && from.is_some_and(|it| it.column.mapped.is_empty());
            call.rename("cas", events);
            return Ok(Some(pair(events, old, new)));
        }
        if deletes {
            call.rename("delete", events);
            return Ok((!is_delete).then_some(Packed::NIL));
        }
        let mut lease = set(record, Role::Lease)?;
        if lease.is_none()
            && let ttl @ Some(_) = self.ttl_ms(record, events)?
        {
            self.leases += 1;
            lease = Some(events.table.pack_text(&format!("lifetime {}", self.leases)));
            call.grant = Some(map(events, &[("lease", lease), ("ttl_ms", ttl)]));
        }
        Ok(lease.map(|_| {
            let value = Some(self.written(record, new));
            call.rename("put-leased", events);
            map(events, &[("value", value), ("lease", lease)])
        }))
    }

    /// In a log whose locks have owners, tokens or lifetimes, every argument is a map with the owner.
    fn on_lock(
        &mut self,
        call: &mut Call,
        record: &Record<'_>,
        (client, value): (Packed, Option<Packed>),
        events: &mut Events,
    ) -> Result<Packed> {
        let value = value.filter(|it| {
            !record.is_zero(*it) || !self.roles.contains(&Role::Key) && it.as_int().is_some()
        });
        let owner = match self.roles.contains(&Role::Owner) {
            false => value.or(Some(client).filter(|it| !it.is_nil())),
            true if call.key.is_nil()
                || value
                    .is_none_or(|it| Some(it) == record.first(Role::Owner).map(|it| it.value)) =>
            {
                // The value then says which lock it is.
                let owner = record.value(Role::Owner)?;
                call.key = value.filter(|it| Some(*it) != owner).unwrap_or(call.key);
                self.owners.extend(owner.map(|owner| (client, owner)));
                // An operation without an answer may lack it.
                Some(*self.owners.get(&client).unwrap_or(&client)).filter(|it| !it.is_nil())
            }
            true => {
                return Err(Error::usage(format!(
                    "the {} has an owner and another argument",
                    call.f
                ))
                .with_hint("--field ignore=NAME for the one that does not count"));
            }
        };
        let owner = owner.ok_or_else(|| {
            Error::usage("no field says whose lock it is").with_hint("--field client=NAME")
        })?;
        let (ttl, token) = (self.ttl_ms(record, events)?, self.token(record, events)?);
        let is_release = &*call.f == "release";
        let members = [
            ("ttl_ms", ttl.filter(|_| !is_release)),
            ("token", token.filter(|_| is_release)),
        ];
        Ok(map(
            events,
            &[("owner", Some(owner)), members[0], members[1]],
        ))
    }

    /// Uses a token that is a number. Any other cannot be compared.
    pub(super) fn token(&mut self, record: &Record<'_>, events: &Events) -> Result<Option<Packed>> {
        let is_number = |it: Field<'_>| events.value_of(it.value).as_int().is_some();
        if !record.set_field(Role::Token).is_some_and(is_number) {
            return Ok(None);
        }
        self.signs.add(Sign::Tokens);
        record.value(Role::Token)
    }

    /// Uses a time to live that is a positive whole number.
    fn ttl_ms(&mut self, record: &Record<'_>, events: &mut Events) -> Result<Option<Packed>> {
        for (role, unit_ms) in [(Role::TtlMs, 1), (Role::TtlS, 1_000)] {
            let Some(field) = record.first(role) else {
                continue;
            };
            let Some(ttl @ 1..) = field.value.as_int() else {
                continue;
            };
            record.get(role)?;
            if field.column.mapped.is_empty() && is_surely(field, "ttl leasettl") {
                self.guess(Guess::TtlUnit(field.to_string()));
            }
            self.signs.add(Sign::Lifetimes);
            return Ok(Some(events.table.pack_int(ttl.saturating_mul(unit_ms))));
        }
        Ok(None)
    }
}

/// Returns the argument of a scan or a deletion, unless it has no fields for its range.
fn range(call: &mut Call, record: &Record<'_>, events: &mut Events) -> Result<Option<Packed>> {
    let key = Some(call.key).filter(|key| !key.is_nil());
    let bound = |role| Ok::<_, Error>(record.value(role)?.filter(|it| *it != record.empty()));
    let (from, to, limit) = (
        bound(Role::From)?,
        bound(Role::To)?,
        set(record, Role::Limit)?,
    );
    let prefix = match record.value(Role::Prefix)? {
        Some(Packed::TRUE) => key,
        prefix => prefix.filter(|it| !record.is_zero(*it)),
    };
    if [from, to, prefix, limit].iter().all(Option::is_none) {
        return Ok(Some(record.value(Role::Argument)?.unwrap_or(Packed::NIL)));
    }
    let from = from.or(key.filter(|_| to.is_some()));
    if from.or(prefix).is_some() {
        call.key = Packed::NIL;
    }
    Ok(Some(map(
        events,
        &[
            ("from", from),
            ("to", to),
            ("prefix", prefix),
            ("limit", limit),
        ],
    )))
}
