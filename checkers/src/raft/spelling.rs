//! Gives fields and enums the spelling of the format: `ReadIndex` is `read_index`, and `StateLeader`
//! is `leader`. A name that is none of ours stays as it is, for `parse` to refuse.

use basics::nearest;
use histories::envelope::{Datum, Members};

use super::parse::FIELDS;

const EVENTS: [&str; 13] = [
    "boot", "role", "write", "synced", "failed", "send", "receive", "commit", "apply", "restore",
    "members", "read", "serve",
];
const ROLES: [&str; 5] = [
    "follower",
    "learner",
    "pre_candidate",
    "candidate",
    "leader",
];
const KINDS: [&str; 6] = [
    "vote",
    "vote_reply",
    "append",
    "append_reply",
    "snapshot",
    "other",
];
/// The fields that only entries and members have.
const INNER_FIELDS: [&str; 4] = ["change", "voters", "outgoing", "learners"];
/// What the variants of an enum begin with, where a language gives them no scope.
const PREFIXES: [&str; 7] = ["", "state", "role", "event", "ev", "kind", "msg"];
/// A longer name is near too many others.
const TYPO_BYTES_MAX: usize = 7;

fn letters(word: &str) -> impl Iterator<Item = char> {
    let letters = word.chars().filter(|letter| !matches!(letter, '_' | '-'));
    letters.map(|letter| letter.to_ascii_lowercase())
}

pub(super) fn field_named(name: &str) -> Option<&'static str> {
    let mut fields = FIELDS.iter().chain(&INNER_FIELDS).copied();
    fields.find(|field| letters(field).eq(letters(name)))
}

pub(super) fn event_named(word: &str) -> Option<&'static str> {
    variant(word, &EVENTS)
}

/// Reads `Leader`, `STATE_LEADER`, `Role::Leader` and `<Role.LEADER: 2>`.
fn variant(word: &str, variants: &[&'static str]) -> Option<&'static str> {
    let word = word
        .strip_prefix('<')
        .and_then(|rest| rest.split(": ").next())
        .unwrap_or(word);
    let is_scoped = word.starts_with(char::is_uppercase) && !word.contains(' ');
    let word = word
        .rsplit(['.', ':'])
        .next()
        .filter(|_| is_scoped)
        .unwrap_or(word);
    let is_spelt = |variant: &&str| {
        let mut prefixes = PREFIXES.iter();
        prefixes.any(|prefix| prefix.chars().chain(letters(variant)).eq(letters(word)))
    };
    variants.iter().copied().find(is_spelt)
}

/// Returns true if a name is one of ours, or may be one with a typo.
pub(super) fn may_be_field(name: &str) -> bool {
    let is_near = || nearest(&name.to_lowercase(), FIELDS.iter().copied()).is_some();
    field_named(name).is_some() || name.len() <= TYPO_BYTES_MAX && is_near()
}

pub(super) fn is_near_event(word: &str) -> bool {
    !word.contains(' ') && nearest(&word.to_lowercase(), EVENTS).is_some()
}

/// Returns true if some map has the field `event` with another word, or an event's name in another field.
pub(super) fn has_misspelt_event(fields: &Members, has_node: bool) -> bool {
    let known = Vec::from_iter(fields.iter().filter_map(|(name, _)| field_named(name)));
    let has_node = has_node || known.contains(&"node");
    let has_more = known.iter().any(|field| !["node", "event"].contains(field));
    fields
        .iter()
        .any(|(name, value)| match (value, field_named(name)) {
            (Datum::Map(inner), _) => has_misspelt_event(inner, has_node),
            (Datum::Text(word), Some("event")) if word.contains(' ') => {
                has_node && is_near_event(&word.replace(' ', ""))
            }
            (Datum::Text(_) | Datum::Number(_), Some("event")) => has_node || has_more,
            (Datum::Text(word), None) => {
                event_named(word).is_some()
                    && (has_node && has_more || nearest(&name.to_lowercase(), ["event"]).is_some())
            }
            _ => false,
        })
}

pub(super) fn respell(fields: Members) -> Members {
    let fields = fields
        .into_iter()
        .filter_map(|(name, value)| match field_named(&name) {
            // Go writes an empty list as null.
            Some(_) if value == Datum::Null => None,
            Some(field) => Some((field.to_owned(), value_of(field, value))),
            None => Some((name, value)),
        });
    fields.collect()
}

/// A logger of text does not tell numbers from strings, and some quote every value.
fn value_of(field: &str, value: Datum) -> Datum {
    let named =
        |word: String, variants| Datum::Text(variant(&word, variants).map_or(word, str::to_owned));
    match (field, value) {
        ("event", Datum::Text(word)) => named(word, &EVENTS),
        ("role", Datum::Text(word)) => named(word, &ROLES),
        ("kind", Datum::Text(word)) => named(word, &KINDS),
        ("node" | "group" | "at" | "note" | "id" | "vote" | "peer" | "hash" | "state", value) => {
            match value {
                // A fraction is no name, but a hash such as `1e5` looks like one.
                Datum::Number(digits) if digits.parse::<i64>().is_err() => Datum::Text(digits),
                value => value,
            }
        }
        (_, Datum::Text(text)) => match Datum::parse(&text) {
            None | Some(Datum::Text(_)) => Datum::Text(text),
            Some(value) => value_of(field, value),
        },
        ("members", voters @ Datum::List(_)) => Datum::Map(vec![("voters".to_owned(), voters)]),
        ("entries", Datum::List(entries)) => Datum::List(
            entries
                .into_iter()
                .map(|entry| value_of("last", entry))
                .collect(),
        ),
        (_, Datum::Map(fields)) => Datum::Map(respell(fields)),
        (_, value) => value,
    }
}
