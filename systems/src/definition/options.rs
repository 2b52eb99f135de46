//! The options that a user can set, and the texts that their values stand for.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::Definition;
use crate::parse::{Invalid, Problem, invalid};

/// How many results of [`Definition::chosen`] are kept.
const KEPT_MAX: usize = 16;

/// An option that a user can set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct SystemOption {
    /// The default value, in which `{here}` is filled in. A secret option has none.
    #[serde(default)]
    pub default: String,
    /// A one-line description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) help: String,
    /// Whether the value is kept out of plans, reports, logs and messages.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) secret: bool,
    /// The environment variable to read the value from. Setting this makes the option secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub env: Option<String>,
    /// The file to read the value from, such as `{here}/token`. Setting this makes the option
    /// secret. If it has a line `NAME=VALUE` for the variable of `env`, only that value counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Whether the option is a password that gets a random value in each run whose nodes other
    /// users can reach: in plain mode, on hosts and in containers. Commands of probes find it in
    /// the variable `WHITEWATER_SECRET_NAME`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub random: bool,
    /// The allowed values. Each maps to a table of fields, which templates use as
    /// `{option.NAME.FIELD}`. A field that the chosen value does not define is empty.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, BTreeMap<String, Piece>>,
}

/// A piece of a definition that depends on an option's value. It may have placeholders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged)]
pub enum Piece {
    /// A string, which is substituted into the template.
    Text(String),
    /// Several strings, which replace one element of an array.
    Words(Vec<String>),
}

/// What each placeholder stands for. `None` if the chosen value lacks the field.
type Pieces<'a> = BTreeMap<String, Option<&'a Piece>>;

impl SystemOption {
    /// Returns whether its value must be neither stored nor shown.
    pub fn is_secret(&self) -> bool {
        self.secret || self.env.is_some() || self.file.is_some()
    }

    pub(super) fn unknown_value(&self, name: &str, value: &str) -> Problem {
        let known = self.values.keys().map(String::as_str);
        Problem::unknown(&format!("value of the option {name}"), value, known)
    }
}

impl Definition {
    /// Returns the value of a declared option, as the user set it or else by default.
    pub(crate) fn option_value<'a>(
        &'a self,
        name: &str,
        options: &'a BTreeMap<String, String>,
    ) -> Option<&'a String> {
        let default = &self.options.get(name)?.default;
        Some(options.get(name).unwrap_or(default))
    }

    /// Returns the definition with each `{option.NAME.FIELD}` replaced, for these options.
    ///
    /// # Errors
    /// Fails if an option has a value that it does not list.
    pub fn chosen(
        self: Arc<Self>,
        options: &BTreeMap<String, String>,
    ) -> Result<Arc<Self>, Problem> {
        /// Planning asks for a definition often, and each new one compiles its patterns.
        type Kept = (Arc<Definition>, Vec<Option<String>>, Arc<Definition>);
        static KEPT: Mutex<Vec<Kept>> = Mutex::new(Vec::new());
        let values = Vec::from_iter(self.listed().map(|(name, _)| options.get(name).cloned()));
        if values.is_empty() {
            return Ok(self);
        }
        let mut kept = KEPT.lock();
        if let Some(found) = kept
            .iter()
            .find(|it| Arc::ptr_eq(&it.0, &self) && it.1 == values)
        {
            return Ok(found.2.clone());
        }
        let chosen = Arc::new(self.choose(options).map_err(|it| it.problem)?);
        kept.truncate(KEPT_MAX - 1);
        kept.insert(0, (self, values, chosen.clone()));
        Ok(chosen)
    }

    /// Returns the options that list their values.
    pub(crate) fn listed(&self) -> impl Iterator<Item = (&String, &SystemOption)> {
        self.options.iter().filter(|(_, it)| !it.values.is_empty())
    }

    pub(crate) fn choose(&self, options: &BTreeMap<String, String>) -> Result<Self, Invalid> {
        let (mut pieces, mut rest) = (Pieces::new(), self.clone());
        for (name, option) in self.listed() {
            let value = options.get(name).unwrap_or(&option.default);
            let chosen = option.values.get(value).ok_or_else(|| Invalid {
                field: format!("options.{name}.default"),
                problem: option.unknown_value(name, value),
            })?;
            for field in option.values.values().flat_map(BTreeMap::keys) {
                pieces.insert(format!("{{option.{name}.{field}}}"), chosen.get(field));
            }
        }
        if pieces.is_empty() {
            return Ok(rest);
        }
        // The pieces of other values must not count as used.
        let tables = rest
            .options
            .values_mut()
            .flat_map(|it| it.values.values_mut());
        tables.for_each(BTreeMap::clear);
        let failed = |why: serde_json::Error| invalid("options", why.to_string());
        let mut json = serde_json::to_value(rest).map_err(failed)?;
        insert(&mut json, &pieces)?;
        let mut chosen: Definition = serde_json::from_value(json).map_err(failed)?;
        chosen.faults.drop_lapsed(&self.faults);
        for (group, before) in chosen.groups.values_mut().zip(self.groups.values()) {
            group.faults.drop_lapsed(&before.faults);
        }
        let group = self.group.clone();
        Ok(Definition { group, ..chosen })
    }

    pub(crate) fn validate_secrets(&self) -> Result<(), Invalid> {
        for (name, option) in self.options.iter().filter(|(_, it)| it.is_secret()) {
            let field = match (&*option.default, option.values.is_empty()) {
                ("", true) if self.vary.options.contains_key(name) => {
                    format!("vary.options.{name}")
                }
                ("", true) => continue,
                ("", false) => format!("options.{name}.values"),
                _ => format!("options.{name}.default"),
            };
            let problem =
                Problem::new("the option is secret, and a definition is copied into each plan");
            let problem = problem.with_hint("give its value by `env`, `file` or --system-option");
            return Err(Invalid { field, problem });
        }
        Ok(())
    }
}

fn insert(json: &mut Json, pieces: &Pieces<'_>) -> Result<(), Invalid> {
    match json {
        Json::String(text) => *text = insert_in_text(text, pieces)?,
        Json::Array(items) => {
            for mut item in std::mem::take(items) {
                match item.as_str().and_then(|word| pieces.get(word)) {
                    Some(None) => {}
                    Some(Some(Piece::Words(words))) => {
                        items.extend(words.iter().map(|it| it.as_str().into()))
                    }
                    _ => {
                        insert(&mut item, pieces)?;
                        items.push(item);
                    }
                }
            }
        }
        Json::Object(fields) => return fields.values_mut().try_for_each(|it| insert(it, pieces)),
        _ => {}
    }
    Ok(())
}

fn insert_in_text(text: &str, pieces: &Pieces<'_>) -> Result<String, Invalid> {
    let (mut done, mut rest) = (String::new(), text);
    while let Some(at) = rest.find('{') {
        done.push_str(&rest[..at]);
        rest = &rest[at..];
        let (length, piece) = match pieces.iter().find(|(name, _)| rest.starts_with(*name)) {
            Some((name, Some(Piece::Text(piece)))) => (name.len(), piece.as_str()),
            Some((name, None)) => (name.len(), ""),
            Some((name, _)) => {
                let why = format!("{name} is a list, so it must be a whole word in a list");
                return Err(invalid("options", why));
            }
            None if rest.starts_with("{{") => (2, "{{"),
            None => (1, "{"),
        };
        done.push_str(piece);
        rest = &rest[length..];
    }
    Ok(done + rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"name = "mine"
ports = { client = 80 }
program = { candidates = ["mine"] }
client.etcd = {}
node.args = ["{option.tls.scheme}://a", "{option.tls.args}", "{{option.tls.scheme}}"]
[options.tls]
default = "off"
values.off = { scheme = "http" }
values.on = { scheme = "https", args = ["--key", "{tls.key}"] }
"#;

    #[test]
    fn a_value_chooses_texts_and_words() {
        let definition = Arc::new(Definition::parse(TEXT).expect("valid"));
        let args = |value: &str| {
            let options = [("tls".to_owned(), value.to_owned())].into();
            let chosen = definition.clone().chosen(&options);
            chosen.map_or_else(|why| why.message, |it| it.node.args.join(" "))
        };
        assert_eq!(args("off"), "http://a {{option.tls.scheme}}");
        assert_eq!(
            args("on"),
            "https://a --key {tls.key} {{option.tls.scheme}}"
        );
        assert!(args("yes").contains("value of the option tls"));
    }

    #[test]
    fn mistakes_are_refused_whichever_value_has_them() {
        let with = |more: &str| format!("{TEXT}{more}");
        for (text, expected) in [
            (
                TEXT.replace("{tls.key}", "{tls.kye}"),
                "did you mean {tls.key}?",
            ),
            (
                TEXT.replace("\"{option.tls.args}", "\"-{option.tls.args}"),
                "a whole word",
            ),
            (with("[tls]\nwhen = { tls = 'yes' }"), "`tls.when.tls`"),
            (with("[tls]\nports = ['peer']"), "`tls.ports.0`"),
            (
                with("[options.a]\nsecret = true\ndefault = 'b'"),
                "`options.a.default`",
            ),
            (with("[login]\nuser = 'a'\ntoken = 'b'"), "either `token`"),
            (
                with("[login]\ntoken = 'b'").replace("etcd", "redis"),
                "takes no token",
            ),
        ] {
            let problem = Definition::parse(&text).expect_err(expected).to_string();
            assert!(problem.contains(expected), "{problem}");
        }
    }

    #[test]
    fn a_fault_is_excluded_only_under_the_values_that_give_a_reason() {
        let more = "[options.sync]\ndefault = 'off'\nvalues = { off.risk = 'no sync', on = {} }\n\
                    [faults.exclude]\npower-loss = '{option.sync.risk}'\npause = ''";
        let definition = Arc::new(Definition::parse(&format!("{TEXT}{more}")).expect("valid"));
        for (value, expected) in [("off", "pause power-loss"), ("on", "pause")] {
            let options = [("sync".to_owned(), value.to_owned())].into();
            let chosen = definition.clone().chosen(&options).expect(value);
            let kinds = Vec::from_iter(chosen.faults.exclude.keys().map(|kind| kind.name()));
            assert_eq!(kinds.join(" "), expected);
        }
    }
}
