//! Tells how an operation ended, from its statuses, errors and flags.

use std::borrow::Cow;

use super::calls::is_zero;
use super::columns::Cell;
use super::mapping::Mapping;
use super::names::{Role, Scope, is_in, plain};
use crate::value::Value;

/// What a status says. Of several, the last in this order counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Meaning {
    Ok,
    /// It did not take effect, and never will.
    Fail,
    /// The answer was no, which is an observation: the key was missing, or held another value.
    #[strum(serialize = "missing", serialize = "mismatch")]
    Negative,
    Unknown,
}

/// Any text that has one of these tells of an unknown outcome.
const TIMEOUTS: [&str; 3] = ["timeout", "timedout", "deadlineexceeded"];

/// Returns the letters of a text that may have words. Numbers, dates and UUIDs have none.
fn letters(text: &str) -> Option<String> {
    let is_beyond_hex = |byte: &u8| matches!(byte | 0x20, b'g'..=b'z');
    text.bytes().filter(is_beyond_hex).nth(1)?;
    let mut letters = text.to_ascii_lowercase();
    letters.retain(char::is_alphanumeric);
    Some(letters)
}

/// `error` and `failed` are not here: they leave open whether the operation took effect.
fn usual(word: &str) -> Option<Meaning> {
    Some(match &*letters(word)? {
        "ok" | "success" | "succeeded" | "completed" | "committed" | "done" => Meaning::Ok,
        "fail" | "aborted" | "rejected" => Meaning::Fail,
        "notfound" | "keynotfound" | "errnotfound" | "nokey" | "errnokey" | "missing" => {
            Meaning::Negative
        }
        "absent" | "mismatch" | "casmismatch" | "errversion" | "preconditionfailed" => {
            Meaning::Negative
        }
        "unknown" | "info" | "indeterminate" | "ambiguous" | "pending" | "maybe" | "errmaybe" => {
            Meaning::Unknown
        }
        word if word.len() > 6 && TIMEOUTS.iter().any(|it| word.contains(it)) => Meaning::Unknown,
        _ => return None,
    })
}

/// Returns true if the text is a usual status.
pub(super) fn is_word(text: &str) -> bool {
    usual(text).is_some()
}

/// Returns true if the text is a usual status for a failure or an unknown outcome.
pub(super) fn is_bad_news(text: &str) -> bool {
    matches!(usual(text), Some(Meaning::Fail | Meaning::Unknown))
}

/// Returns true if a text that is no status reads like the message or the log level of an error.
pub(crate) fn hints_at_failure(text: &str) -> bool {
    #[rustfmt::skip]
    const PARTS: [&str; 16] = [
        "error", "fail", "exception", "traceback", "warn", "fatal", "refused", "reset", "unavailable",
        "unreachable", "notleader", "noleader", "brokenpipe", "cancel", "abort", "reject",
    ];
    letters(text).is_some_and(|letters| {
        let mut parts = PARTS.iter().chain(&TIMEOUTS);
        parts.any(|part| part.len() <= letters.len() && letters.contains(part))
    })
}

/// Returns true if a result looks more like a status or a placeholder than like a value.
pub(super) fn is_like_status(text: &str) -> bool {
    const BYTES_MAX: usize = 64;
    let mut placeholders = ["-", "?", "n/a", "na", "(nil)", "err", "error", "failed"].iter();
    text.len() <= BYTES_MAX
        && (is_word(text) || placeholders.any(|it| it.eq_ignore_ascii_case(text)))
}

/// Returns the text of a value, without quotes.
pub(super) fn word_of(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Nil => "".into(),
        Value::Text(text) => (&**text).into(),
        other => other.to_string().into(),
    }
}

/// Reads a flag as JSON and tables write it.
pub(super) fn flag(value: &Value) -> Option<bool> {
    if let Value::Bool(truth) = value {
        return Some(*truth);
    }
    let word = word_of(value).to_lowercase();
    let is_set = is_in("1 true t yes y", &word);
    (is_set || is_in("0 false f no n", &word)).then_some(is_set)
}

/// Returns what the user says that a word means for the operation `f`. A bare `*` is left out.
pub(super) fn given(mapping: &Mapping, f: &str, word: &str) -> Option<Meaning> {
    if mapping.statuses.is_empty() {
        return None;
    }
    let words = [format!("{f}:{word}").to_lowercase(), word.to_lowercase()];
    words.iter().find_map(|word| {
        let mut rules = mapping.statuses.iter().filter(|(rule, _)| rule != "*");
        rules.find(|it| matches(&it.0, word)).map(|it| it.1)
    })
}

/// Matches a word with a pattern that may begin or end with `*`.
fn matches(pattern: &str, word: &str) -> bool {
    let inner = pattern.trim_matches('*');
    match (pattern.starts_with('*'), pattern.ends_with('*')) {
        (true, true) => word.contains(inner),
        (true, false) => word.ends_with(inner),
        (false, true) => word.starts_with(inner),
        (false, false) => word == inner,
    }
}

/// The fields that tell the outcome.
pub(super) type Told<'a> = [(Role, Cell<'a>)];

/// What the fields of a record say of its outcome.
#[derive(Clone, Default)]
pub(super) struct Said {
    pub meaning: Option<Meaning>,
    /// The text of its error.
    pub error: Option<String>,
    /// The message for a word that is not understood, and that no other field makes up for.
    pub doubt: Option<String>,
    /// Whether it has an error that is left to the user's model.
    pub is_left_to_model: bool,
    /// Whether only a status makes the outcome unknown, which may also be the system's answer.
    pub may_be_answer: bool,
    /// Whether it has a status that does not merely say whether the request worked.
    pub has_own_status: bool,
}

/// Returns true if a word for an unknown outcome may be the system's answer, as when a job is
/// pending. To hide an answer from the model could hide a violation.
fn may_be_answer(role: Role, field: Cell<'_>, word: &str) -> bool {
    let [name, word] = [&field.column.name, word].map(|text| String::from_iter(plain(text)));
    let is_reply = role == Role::Status && field.column.scope == Scope::Output && name != "outcome";
    word == "pending"
        || name.ends_with("state")
        || (is_reply && is_in("unknown info ambiguous maybe", &word))
}

/// Adds what the statuses say that the user's model gets to see. It knows best what they mean, but
/// cannot let an operation take effect after its return.
pub(super) fn add_shown(said: &mut Said, fields: &Told<'_>, f: &str, mapping: &Mapping) {
    let any = mapping.statuses.iter().find(|(rule, _)| rule == "*");
    for &(role, field) in fields {
        let Some(word) = word_in(role, field) else {
            continue;
        };
        let meaning = given(mapping, f, &word).or_else(|| match usual(&word) {
            None if flag(field.value).is_none() || role == Role::Error => any.map(|it| it.1),
            Some(Meaning::Unknown) if may_be_answer(role, field, &word) => any.map(|rule| rule.1),
            usual => usual.filter(|it| *it == Meaning::Unknown),
        });
        let is_open = role == Role::Status && given(mapping, f, &word).is_none();
        said.has_own_status |= is_open
            && usual(&word) < Some(Meaning::Negative)
            && !is_in("ok success true false", &word.to_lowercase());
        if matches!(meaning, Some(Meaning::Fail | Meaning::Unknown)) {
            said.may_be_answer = is_open && any.is_none() && said.meaning <= Some(Meaning::Ok);
            (said.meaning, said.error) = (said.meaning.max(meaning), Some(word.into_owned()));
        } else if meaning.is_none() && role != Role::Ok {
            said.is_left_to_model |=
                matches!(usual(&word), None | Some(Meaning::Fail | Meaning::Unknown));
        }
    }
}

/// Returns what the type of a completion says, if it is one of Jepsen's.
fn declared(fields: &Told<'_>) -> Option<Meaning> {
    let (_, field) = fields.iter().find(|(role, _)| *role == Role::Event)?;
    let types = [
        ("ok", Meaning::Ok),
        ("fail", Meaning::Fail),
        ("info", Meaning::Unknown),
    ];
    let word = field.value.as_text()?.trim();
    types
        .into_iter()
        .find_map(|(name, meaning)| word.eq_ignore_ascii_case(name).then_some(meaning))
}

/// Reads the outcome of the operation `f`. `may_be_etcds` says that it has the other fields of
/// Porcupine's model of etcd, which leaves `ok` false except in a `cas`.
pub(super) fn said(fields: &Told<'_>, f: &str, may_be_etcds: bool, mapping: &Mapping) -> Said {
    let Some(meaning @ (Meaning::Fail | Meaning::Unknown)) = declared(fields) else {
        let is_unknown = |field: &Cell<'_>| field.column.name.to_lowercase().ends_with("unknown");
        let is_only_for_cas = may_be_etcds && fields.iter().any(|it| is_unknown(&it.1));
        return weighed(fields, f, is_only_for_cas, mapping);
    };
    // The other fields only give the reason, unless the user says what they mean.
    let mut words =
        (fields.iter()).filter_map(|(role, field)| Some((*role, word_in(*role, *field)?)));
    let told = (words.clone()).filter_map(|(_, word)| given(mapping, f, &word));
    Said {
        meaning: told.max().or(Some(meaning)),
        error: words.find_map(|(role, word)| (role == Role::Error).then(|| word.into_owned())),
        ..Said::default()
    }
}

/// Weighs all fields that tell the outcome.
fn weighed(fields: &Told<'_>, f: &str, is_only_for_cas: bool, mapping: &Mapping) -> Said {
    let is_declared_ok = declared(fields) == Some(Meaning::Ok);
    let mut said = Said::default();
    let (mut puzzle, mut success, mut is_mismatch) = (None, None, false);
    let mut errors = fields.iter().filter(|it| it.0 == Role::Error);
    let has_reason = errors.any(|it| word_in(it.0, it.1).is_some());
    for &(role, field) in fields {
        let Some(word) = word_in(role, field) else {
            continue;
        };
        let is_answer = field.column.scope == Scope::Output || is_declared_ok;
        let is_refusal = role == Role::Ok && word == "false" && is_answer;
        let meaning = given(mapping, f, &word).or_else(|| match role {
            Role::Ok if word == "true" => Some(Meaning::Ok),
            Role::Status if is_declared_ok && is_in("200 201 204", &word) => Some(Meaning::Ok),
            _ => usual(&word),
        });
        if role == Role::Error && meaning != Some(Meaning::Ok) {
            said.error = Some(word.to_string());
        }
        match meaning {
            Some(Meaning::Ok) => success = Some(field),
            // Without a reason, this is also how a harness says that it found another value.
            Some(Meaning::Fail)
                if f == "cas" && !has_reason && given(mapping, f, &word).is_none() =>
            {
                puzzle = Some((field, word));
            }
            Some(meaning) => said.meaning = said.meaning.max(Some(meaning)),
            None if is_refusal && f == "cas" => is_mismatch = true,
            None if is_refusal && is_only_for_cas => {}
            None if role == Role::Error || puzzle.is_none() => puzzle = Some((field, word)),
            None => {}
        }
    }
    let any = mapping.statuses.iter().find(|(rule, _)| rule == "*");
    match (said.meaning, puzzle, success) {
        (Some(Meaning::Fail | Meaning::Unknown), _, Some(field)) => {
            said.doubt = Some(format!(
                "{field} says that the {f} succeeded, and another field that it did not, or may \
                 not have (hint: --field ignore=NAME for the one that does not count)"
            ));
        }
        (Some(_), ..) => {}
        (None, Some(_), _) if any.is_some() => said.meaning = any.map(|it| it.1),
        (None, Some((field, word)), _) => {
            let rule = match &*word {
                "" | "true" | "false" | "fail" => format!("{f}:{word}"),
                word => word.to_owned(),
            };
            said.doubt = Some(format!(
                "the {f} has {word:?} in {field}, which is not a known outcome (hint: \
                 --status {} with ok, fail, unknown, missing or mismatch; --status \
                 '*=unknown' for all such words; or --field ignore={})",
                basics::shell_word(format!("{rule}=MEANING")),
                basics::shell_word(field)
            ));
        }
        (None, None, _) if is_mismatch => said.meaning = Some(Meaning::Negative),
        (None, None, success) => said.meaning = success.map(|_| Meaning::Ok),
    }
    said
}

/// Returns the word that a field says, if any.
fn word_in(role: Role, field: Cell<'_>) -> Option<Cow<'_, str>> {
    match (role, flag(field.value)) {
        (Role::Ok, Some(truth)) => Some(if truth { "true" } else { "false" }.into()),
        (Role::Error, Some(false)) => None,
        (Role::Error, Some(true))
            if is_word(&field.column.name) || field.value.as_int().is_none() =>
        {
            // The column `Output.Unknown` is named by its last part.
            let last = (field.column.name)
                .rsplit(['.', '_'])
                .next()
                .filter(|it| is_word(it));
            Some(last.unwrap_or(&field.column.name).into())
        }
        // Go writes an error as an empty map.
        (Role::Error, _) if is_zero(field.value) && !matches!(field.value, Value::Map(_)) => None,
        _ => Some(word_of(field.value)),
    }
}
