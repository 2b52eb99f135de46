//! Keeps the credentials that are no secret options out of a plan's text.
//!
//! A plan in memory has them as they were written. Its text has `<secret:NAME>` in their places, and
//! their [sealed](super::seal) values in `[system.sealed]`.

use std::collections::{BTreeMap, BTreeSet};

use toml::{Table, Value};

use super::spotting::{Spot, is_distinctive, replaced, spot, spot_argument};
use super::{hide, of_environment, of_variable, seal, variable};

/// Fields with prose, or with patterns for what the system says.
const UNSEARCHED: &str = "about help install events logs crashes documented faults answers \
    until capture leads digest pattern accepted sealed";

/// The credentials of a plan, by name.
#[derive(Default)]
pub(in crate::plan) struct Credentials(pub BTreeMap<String, String>);

/// Where a credential is replaced.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Reach {
    /// Where its name or its syntax shows what it is.
    OwnPlace,
    /// Also wherever else its value stands.
    Everywhere,
}

/// A string of a plan.
struct Field<'a> {
    path: &'a [String],
    /// The item before it, if it is in a list.
    before: Option<&'a str>,
    text: &'a mut String,
}

impl Field<'_> {
    /// Returns its credentials. An option's is named as the option, and any other after its table too.
    fn spots(&self) -> Vec<Spot> {
        let path = Vec::from_iter(self.path.iter().map(String::as_str));
        let mut spots = match (&path[..], self.before) {
            ([.., "options", name] | [.., "options", name, "default"], _) => {
                return spot(name, self.text);
            }
            _ if UNSEARCHED.split_whitespace().any(|it| path.contains(&it)) => Vec::new(),
            (_, Some(before)) => spot_argument(before, self.text),
            (_, None) => spot(path.last().unwrap_or(&""), self.text),
        };
        for spot in &mut spots {
            let place = path.iter().rev().find(|it| **it != spot.name);
            spot.name = format!("{}-{}", place.unwrap_or(&""), spot.name);
        }
        spots
    }
}

fn visit(table: &mut Table, path: &mut Vec<String>, each: &mut dyn FnMut(Field<'_>)) {
    for (key, value) in table {
        path.push(key.clone());
        visit_value(value, path, None, each);
        path.pop();
    }
}

fn visit_value(
    value: &mut Value,
    path: &mut Vec<String>,
    before: Option<&str>,
    each: &mut dyn FnMut(Field<'_>),
) {
    match value {
        Value::String(text) => each(Field { path, before, text }),
        Value::Table(table) => visit(table, path, each),
        Value::Array(items) => {
            let mut before = String::new();
            for item in items {
                let own = item.as_str().unwrap_or_default().to_owned();
                visit_value(item, path, Some(&before), each);
                before = own;
            }
        }
        _ => {}
    }
}

impl Credentials {
    /// Replaces the credentials of a plan by their marks, and hides them from now on. No name is `taken`.
    pub(super) fn take_from(plan: &mut Table, taken: &BTreeSet<String>, reach: Reach) -> Self {
        let (mut found, mut names) = (Credentials::default(), BTreeSet::new());
        let inherited = of_environment();
        visit(plan, &mut Vec::new(), &mut |field| {
            for Spot { name, place } in field.spots() {
                found.insert(&name, &field.text[place], taken);
            }
            for (name, value) in inherited.iter().filter(|it| field.text.contains(&it.1)) {
                found.insert(name, value, taken);
            }
            if (field.path.last()).is_some_and(|it| ["name", "user", "database"].contains(&&**it)) {
                names.insert(field.text.clone());
            }
        });
        // A password that repeats a name would take the name with it, from the plan and from every log.
        let is_everywhere = |value: &str| is_distinctive(value) && !names.contains(value);
        let everywhere = Vec::from_iter(found.0.iter().filter(|it| is_everywhere(it.1)));
        for (_, value) in &everywhere {
            hide(value);
            hide(&value.replace("{{", "{").replace("}}", "}"));
        }
        visit(plan, &mut Vec::new(), &mut |field| {
            let text = &*field.text;
            let spotted = field.spots().into_iter().filter_map(|Spot { place, .. }| {
                let (name, _) = found.0.iter().find(|it| *it.1 == text[place.clone()])?;
                Some((place, mark(name)))
            });
            let repeated = everywhere.iter().filter(|_| reach == Reach::Everywhere);
            let repeated = repeated.flat_map(|(name, value)| {
                let places = text.match_indices(value.as_str());
                places.map(move |(at, _)| (at..at + value.len(), mark(name)))
            });
            *field.text = replaced(text, spotted.chain(repeated));
        });
        found.seal_into(plan);
        found
    }

    fn insert(&mut self, name: &str, value: &str, taken: &BTreeSet<String>) {
        if self.0.values().any(|it| it == value) {
            return;
        }
        let words = name.split(|it: char| !it.is_ascii_alphanumeric());
        let stem = Vec::from_iter(words.filter(|it| !it.is_empty())).join("-");
        let stem = stem.to_lowercase();
        let numbered = (2..).map(|number| format!("{stem}-{number}"));
        let mut names = [stem.clone()].into_iter().chain(numbered);
        let is_taken = |name: &str| taken.iter().any(|it| variable(it) == variable(name));
        let name = names.find(|it| !self.0.contains_key(it) && !is_taken(it));
        self.0.extend(name.map(|name| (name, value.to_owned())));
    }

    /// Adds the sealed values to the plan that they were taken from.
    fn seal_into(&self, plan: &mut Table) {
        let system = plan.get_mut("system").and_then(Value::as_table_mut);
        let sealed = system.map(|it| it.entry("sealed").or_insert(Table::new().into()));
        if let Some(sealed) = sealed.and_then(Value::as_table_mut) {
            let all = self.0.iter();
            sealed.extend(all.map(|(name, it)| (name.clone(), seal::seal(it).into())));
        }
    }
}

fn mark(name: &str) -> String {
    format!("<secret:{name}>")
}

/// Puts back each credential that is `given`, is in its variable or can be opened. The others stay sealed.
pub(super) fn restore(plan: &mut Table, given: &dyn Fn(&str) -> Option<String>) {
    let system = plan.get_mut("system").and_then(Value::as_table_mut);
    let Some(sealed) = system.and_then(|it| it.get_mut("sealed")?.as_table_mut()) else {
        return;
    };
    let mut values = Vec::new();
    sealed.retain(|name, sealed| {
        let value = given(name).or_else(|| of_variable(&variable(name)));
        let value = value.or_else(|| seal::open(sealed.as_str()?));
        value.map(|it| values.push((mark(name), it))).is_none()
    });
    visit(plan, &mut Vec::new(), &mut |Field { text, .. }| {
        for (mark, value) in &values {
            *text = text.replace(mark, value);
        }
    });
}

#[cfg(test)]
mod tests {
    use crate::plan::format::Plan;

    const PLAN: &str = r#"
seed = 9000000000000000000
[system]
name = "mine"
options = { admin-token = "made-up-1" }
client_options = { "headers.Authorization" = "Bearer made-up-2" }
[system.definition]
name = "mine"
ports.client = 80
program.candidates = ["postgres"]
login = { user = "me", password = "made-up-3" }
node.args = ["-pmade-up-3", "--secret", "made-up-4", "--peer=db://me:made-up-5@{node.ip}"]
node.env = { DB_PASSWORD = "postgres", API_KEY = "x1" }
client.etcd = {}
"#;

    #[test]
    fn a_stored_plan_has_no_credential_and_is_whole_again_here() {
        let plan = Plan::parse(PLAN).unwrap();
        for text in [plan.to_toml(), plan.to_short_toml()] {
            assert!(
                !text.contains("made-up") && !text.contains(r#""x1""#),
                "{text}"
            );
            for kept in ["-p<secret:", "Bearer <secret:", r#"["postgres"]"#] {
                assert!(text.contains(kept), "{kept}: {text}");
            }
            assert_eq!(Plan::parse(&text).unwrap().system, plan.system);
        }
        assert_eq!(basics::secrets::hide("made-up-5 postgres"), "*** postgres");
    }

    #[test]
    fn elsewhere_a_plan_names_what_it_lacks_and_takes_it() {
        let plan = Plan::parse(PLAN).unwrap();
        let mut table: toml::Table = plan.to_toml().parse().unwrap();
        table["system"]["sealed"]["admin-token"] = "of another key".into();
        let mut foreign = Plan::parse(&table.to_string()).unwrap();
        let error = foreign.system.find_secrets(&|_| None).unwrap_err();
        let error = error.to_string();
        assert!(error.contains("WHITEWATER_SECRET_ADMIN_TOKEN"), "{error}");
        assert_eq!(Plan::parse(&foreign.to_toml()).unwrap(), foreign);
        foreign.unseal(&|_| Some("made-up-1".into())).unwrap();
        assert_eq!(foreign.system, plan.system);
    }

    #[test]
    fn no_built_in_definition_has_one() {
        for name in systems::built_in::names() {
            let mut plan = Plan::default();
            plan.system.definition = systems::built_in::named(name).ok();
            assert!(!plan.to_toml().contains("<secret:"), "{name}");
        }
    }
}
