//! One YAML document of a project, and the rules by which it overrides what came before it.
//! `extends` follows the same rules.

use basics::{Error, Result};
use serde_json::{Map, Value as Json, json};
use serde_yaml_ng::{Number, Value as Yaml};

use super::variables::Scope;

/// How long a chain of `extends` may be.
const EXTENDS_MAX: usize = 16;

/// A document whose scalars are all texts, with its merge keys and variables resolved.
#[derive(Default)]
pub(crate) struct Layer {
    top: Json,
    /// The paths with `!reset` or `!override`, at which nothing is inherited.
    replaced: Vec<Vec<String>>,
}

impl Layer {
    pub(crate) fn new(yaml: &Yaml, scope: &mut Scope) -> Result<Self> {
        let mut layer = Layer::default();
        layer.top = layer.plain(yaml, &[], scope)?;
        if let Some(services) = layer.top["services"].as_object() {
            let whole = |name: &String| Ok((name.clone(), layer.service(name, 0)?));
            let services = services.keys().map(whole).collect::<Result<Json>>()?;
            layer.top["services"] = services;
        }
        Ok(layer)
    }

    pub(crate) fn lay_over(self, base: &mut Json) {
        self.forget_replaced(base, &[]);
        merge(base, self.top, "");
    }

    /// Returns a service with what it extends in this document.
    fn service(&self, name: &str, depth: usize) -> Result<Json> {
        let mut own = match &self.top["services"][name] {
            _ if depth > EXTENDS_MAX => Err(format!("the service {name} extends itself")),
            Json::Object(fields) => Ok(fields.clone()),
            Json::Null if depth == 0 => Ok(Map::new()),
            _ => Err(format!("{name} is not a service")),
        }
        .map_err(Error::usage)?;
        own.iter_mut().for_each(|(key, value)| lengthen(key, value));
        let base = own.get("extends").filter(|base| base["file"].is_null());
        let Some(base) = base.and_then(|base| base["service"].as_str()) else {
            return Ok(own.into());
        };
        let mut whole = self.service(base, depth + 1)?;
        own.remove("extends");
        self.forget_replaced(&mut whole, &["services".to_owned(), name.to_owned()]);
        merge(&mut whole, own.into(), "");
        Ok(whole)
    }

    /// Removes what this document replaces from the value that it inherits at `place`.
    fn forget_replaced(&self, inherited: &mut Json, place: &[String]) {
        let paths = self.replaced.iter();
        for (key, parents) in paths.filter_map(|path| path.strip_prefix(place)?.split_last()) {
            let table = (parents.iter()).try_fold(&mut *inherited, |table, key| table.get_mut(key));
            if let Some(Json::Object(table)) = table {
                table.remove(key);
            }
        }
    }

    fn plain(&mut self, yaml: &Yaml, path: &[String], scope: &mut Scope) -> Result<Json> {
        Ok(match yaml {
            Yaml::Null => Json::Null,
            Yaml::Bool(truth) => truth.to_string().into(),
            Yaml::Number(number) => as_go_prints(number).into(),
            Yaml::String(text) => scope.interpolate(text)?.into(),
            Yaml::Tagged(tagged) => self.plain(&tagged.value, path, scope)?,
            Yaml::Sequence(items) => (items.iter().filter(|item| !has_tag(item, "reset")))
                .map(|item| self.plain(item, path, scope))
                .collect::<Result<_>>()?,
            Yaml::Mapping(fields) => {
                let mut own = Map::new();
                let merged = match self.plain(&yaml["<<"], path, scope)? {
                    Json::Array(tables) => tables,
                    table => vec![table],
                };
                // The first of several anchors wins.
                for table in merged.iter().rev().filter_map(Json::as_object) {
                    own.extend(table.clone());
                }
                for (key, value) in fields {
                    let key = match key.as_str() {
                        Some("<<") => continue,
                        Some(text) => text.to_owned(),
                        None => (self.plain(key, path, scope)?.as_str())
                            .unwrap_or_default()
                            .to_owned(),
                    };
                    if has_tag(value, "reset")
                        && path.last().is_some_and(|table| table == "environment")
                    {
                        scope.remarks.insert(format!(
                            "`!reset` removes {key}; Compose keeps it if it inherits `environment` as a list"
                        ));
                    }
                    let path = [path, std::slice::from_ref(&key)].concat();
                    match has_tag(value, "reset") {
                        true => own.remove(&key),
                        false => own.insert(key, self.plain(value, &path, scope)?),
                    };
                    if has_tag(value, "reset") || has_tag(value, "override") {
                        self.replaced.push(path);
                    }
                }
                own.into()
            }
        })
    }
}

fn has_tag(yaml: &Yaml, tag: &str) -> bool {
    matches!(yaml, Yaml::Tagged(tagged) if tagged.tag == tag)
}

/// Compose hands `1.0` to a container as `1`, and `0.00001` as `1e-05`.
fn as_go_prints(number: &Number) -> String {
    let Some(float) = number.as_f64().filter(|_| number.is_f64()) else {
        return number.to_string();
    };
    let scientific = format!("{float:e}");
    let (digits, exponent) = scientific.split_once('e').unwrap_or_default();
    match exponent.parse::<i32>() {
        Ok(exponent @ (..-4 | 6..)) => format!("{digits}e{exponent:+03}"),
        _ => float.to_string(),
    }
}

/// Gives a field of a service its long form, so that the two forms can be merged.
fn lengthen(key: &str, value: &mut Json) {
    let items = value.as_array().into_iter().flatten();
    let items = items.filter_map(Json::as_str);
    *value = match (key, &*value) {
        ("environment" | "networks", Json::Array(_)) => {
            Json::from_iter(items.map(|item| match item.split_once('=') {
                Some((name, value)) => (name, Some(value)),
                None => (item, None),
            }))
        }
        ("depends_on", Json::Array(_)) => {
            Json::from_iter(items.map(|name| (name, json!({ "condition": "service_started" }))))
        }
        ("env_file", Json::String(path)) => json!([path]),
        ("build", Json::String(context)) => json!({ "context": context }),
        ("extends", Json::String(service)) => json!({ "service": service }),
        _ => return,
    };
}

/// Merges the values of the field `key`: tables are joined, and lists other than commands grow.
fn merge(base: &mut Json, over: Json, key: &str) {
    let is_command = ["command", "entrypoint", "test"].contains(&key);
    match (base, over) {
        (Json::Object(base), Json::Object(over)) => {
            for (name, value) in over {
                match base.get_mut(&name) {
                    // A variable without a value overrides too.
                    Some(old) if key != "environment" || value.is_object() => {
                        merge(old, value, &name)
                    }
                    _ => _ = base.insert(name, value),
                }
            }
        }
        (Json::Array(base), Json::Array(over)) if !is_command => base.extend(over),
        (_, Json::Null) if !is_command => {}
        (base, over) => *base = over,
    }
}
