//! Generates `docs/system.schema.json` and `docs/fields.md` from the types of a definition.

mod fields;

use std::path::Path;
use std::{env, fs};

use basics::Named;
use faults::kinds::Kind;
use faults::target::Purpose;
use regex::Regex;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Value as Json, json};

use crate::definition::Definition;

pub(crate) fn reasons_by_fault(_: &mut SchemaGenerator) -> Schema {
    let reason = |name| (name, json!({ "type": "string" }));
    let reasons: Json = Kind::names().map(reason).collect();
    json_schema!({ "type": "object", "properties": reasons, "additionalProperties": false })
}

pub(crate) fn purposes(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "enum": Purpose::names().collect::<Vec<_>>() })
}

/// A definition describes its nodes at its top, or in groups.
pub(crate) fn nodes_or_groups(schema: &mut Schema) {
    let choices = json!([
        { "required": ["program", "ports"] },
        { "required": ["image", "ports"] },
        { "required": ["groups"] },
    ]);
    schema.insert("anyOf".to_owned(), choices);
}

/// Removes what only Rust has. TOML has no null, and a field that is `None` is left out.
fn for_toml(schema: &mut Schema) {
    schema.remove("format");
    if schema
        .get("default")
        .is_some_and(|it| it.is_null() || *it == json!([]))
    {
        schema.remove("default");
    }
    if let Some(Json::Array(types)) = schema.get("type")
        && types[1] == "null"
    {
        schema.insert("type".to_owned(), types[0].clone());
    }
    if let Some(Json::Array(choices)) = schema.get("anyOf").cloned()
        && let [Json::Object(only), none] = &choices[..]
        && none["type"] == "null"
    {
        schema.remove("anyOf");
        schema.ensure_object().extend(only.clone());
    }
    if let Some(Json::String(text)) = schema.get_mut("description") {
        let link = Regex::new(r"\[`(?:\w+::)*(\w+)`\]").expect("valid");
        let paragraphs = text.split("\n\n").map(|it| it.replace('\n', " "));
        let joined = paragraphs.collect::<Vec<_>>().join("\n\n");
        *text = link.replace_all(&joined, "`$1`").into_owned();
    }
}

#[test]
fn the_published_schema_is_that_of_the_types() {
    let settings = SchemaSettings::draft2020_12().with_transform(RecursiveTransform(for_toml));
    let mut schema = settings
        .into_generator()
        .into_root_schema_for::<Definition>();
    schema.insert("title".to_owned(), "Whitewater system definition".into());
    let text = serde_json::to_string_pretty(&schema).expect("plain data") + "\n";
    let page = fields::page(schema.as_value());
    for (name, text) in [("system.schema.json", text), ("fields.md", page)] {
        let file = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../docs")
            .join(name);
        if env::var_os("RENEW_SCHEMA").is_some() {
            fs::write(&file, &text).expect("it can be written");
        }
        assert!(
            fs::read_to_string(&file).is_ok_and(|published| published == text),
            "docs/{name} is stale: run `RENEW_SCHEMA=1 cargo test -p systems schema`"
        );
    }
}
