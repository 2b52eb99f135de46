//! The plan file syntax of a fault. Times are numbers of milliseconds or strings with a unit.

use basics::{Error, Result};
use serde::{Deserialize, Serialize};

use super::{Condition, Operations, Planned};
use crate::aim::Reach;
use crate::kinds::Action;
use crate::target::Name;

/// One `[[schedule]]` table. The fault's own parameters are flattened into it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    #[serde(default, skip_serializing_if = "is_zero")]
    id: u64,
    at_ms: Option<u64>,
    #[serde(skip_serializing)]
    at: Option<String>,
    #[serde(skip_serializing)]
    when: Option<OneOrMore>,
    after: Option<OneOrMore>,
    delay_ms: Option<u64>,
    #[serde(skip_serializing)]
    delay: Option<String>,
    for_ms: Option<u64>,
    #[serde(rename = "for", skip_serializing)]
    length: Option<String>,
    until: Option<OneOrMore>,
    group: Option<Name>,
    with: Option<OneOrMore>,
    whole_group: Option<bool>,
    program: Option<Name>,
    #[serde(skip_serializing_if = "Option::is_none")]
    targets_get: Option<Operations>,
    #[serde(skip_serializing_if = "Option::is_none")]
    operations: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    first_start: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    exact: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    ends_run: bool,
    #[serde(flatten)]
    action: Action,
    #[serde(default)]
    order: Vec<Name>,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// One text, such as the condition `"leader elected"`, or a list of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
enum OneOrMore {
    One(String),
    More(Vec<String>),
}

impl OneOrMore {
    /// Returns `None` for an empty list.
    fn of(items: &[impl ToString]) -> Option<Self> {
        let texts: Vec<String> = items.iter().map(ToString::to_string).collect();
        (!texts.is_empty()).then_some(OneOrMore::More(texts))
    }

    fn texts(self) -> Vec<String> {
        match self {
            OneOrMore::One(text) => vec![text],
            OneOrMore::More(texts) => texts,
        }
    }

    fn conditions(self) -> Result<Vec<Condition>> {
        let read = |text: String| text.parse().map_err(Error::usage);
        self.texts().into_iter().map(read).collect()
    }
}

impl TryFrom<Entry> for Planned {
    type Error = Error;

    fn try_from(entry: Entry) -> Result<Self> {
        let kind = entry.action.kind();
        let name = match entry.id {
            0 => format!("a {kind}"),
            id => format!("fault {id}, a {kind}"),
        };
        let with_context = |error: Error| error.within(&name);
        let at_ms = parse_time(("at_ms", entry.at_ms), ("at", entry.at)).map_err(with_context)?;
        let delay_ms = parse_time(("delay_ms", entry.delay_ms), ("delay", entry.delay))
            .map_err(with_context)?;
        let for_ms =
            parse_time(("for_ms", entry.for_ms), ("for", entry.length)).map_err(with_context)?;
        let mut after = Vec::new();
        for conditions in [entry.when, entry.after].into_iter().flatten() {
            after.extend(conditions.conditions().map_err(with_context)?);
        }
        if at_ms.is_none() && after.is_empty() {
            return Err(with_context(Error::usage("the start is missing"))
                .with_hint("`at = \"3s\"` or `when = \"leader elected\"`"));
        }
        let for_ms = for_ms.ok_or_else(|| {
            with_context(Error::usage("the duration is missing")).with_hint("`for = \"2s\"`")
        })?;
        let until = entry.until.map_or(Ok(Vec::new()), OneOrMore::conditions);
        Ok(Planned {
            id: entry.id,
            at_ms: at_ms.unwrap_or(0),
            after,
            delay_ms: delay_ms.unwrap_or(0),
            for_ms,
            until: until.map_err(with_context)?,
            action: entry.action,
            order: entry.order,
            targets_get: entry.targets_get,
            operations: entry.operations,
            first_start: entry.first_start,
            exact: entry.exact,
            ends_run: entry.ends_run,
            reach: Reach {
                group: entry.group,
                with: entry
                    .with
                    .into_iter()
                    .flat_map(OneOrMore::texts)
                    .map(Name::from)
                    .collect(),
                whole_group: entry.whole_group.unwrap_or(false),
                program: entry.program,
            },
        })
    }
}

/// Parses a time given either in milliseconds or as a string with a unit. Giving both is an error.
fn parse_time(
    (name_ms, number_ms): (&str, Option<u64>),
    (name, text): (&str, Option<String>),
) -> Result<Option<u64>> {
    match (number_ms, text) {
        (Some(_), Some(_)) => Err(Error::usage(format!(
            "give only one of `{name_ms}` and `{name}`"
        ))),
        (Some(number_ms), None) => Ok(Some(number_ms)),
        (None, None) => Ok(None),
        (None, Some(text)) => {
            let time = humantime::parse_duration(&text).map_err(|error| {
                Error::usage(format!("`{name}` is {text:?}: {error}"))
                    .with_hint("e.g. \"3s\", \"1500ms\"")
            })?;
            let time_ms = u64::try_from(time.as_millis());
            time_ms
                .map(Some)
                .map_err(|_| Error::usage(format!("`{name}` is {text:?}: too long")))
        }
    }
}

impl From<Planned> for Entry {
    fn from(planned: Planned) -> Entry {
        Entry {
            id: planned.id,
            at_ms: Some(planned.at_ms),
            at: None,
            when: None,
            after: OneOrMore::of(&planned.after),
            delay_ms: (planned.delay_ms > 0).then_some(planned.delay_ms),
            delay: None,
            for_ms: Some(planned.for_ms),
            length: None,
            until: OneOrMore::of(&planned.until),
            group: planned.reach.group,
            with: OneOrMore::of(&planned.reach.with),
            whole_group: planned.reach.whole_group.then_some(true),
            program: planned.reach.program,
            action: planned.action,
            order: planned.order,
            targets_get: planned.targets_get,
            operations: planned.operations,
            first_start: planned.first_start,
            exact: planned.exact,
            ends_run: planned.ends_run,
        }
    }
}
