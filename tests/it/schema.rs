//! Checks the documented schemas of the JSON output and of system definitions.
//!
//! Supports the subset of JSON Schema that those schemas use. Any other keyword is an error.

use std::fs;
use std::path::Path;

use serde_json::Value;

/// Asserts that a document matches `docs/verdict.schema.json` and has no other fields.
#[track_caller]
pub(crate) fn assert_documented(document: &Value) {
    assert_fits(document, "verdict.schema.json");
}

/// Asserts that a document matches this schema in `docs` and has no other fields.
#[track_caller]
pub(crate) fn assert_fits(document: &Value, schema: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("docs")
        .join(schema);
    let schema: Value = serde_json::from_str(&fs::read_to_string(file).unwrap()).unwrap();
    if let Err(problem) = validate(document, &schema, &schema, "") {
        panic!("{problem}: {document:#}");
    }
}

fn validate(value: &Value, schema: &Value, root: &Value, path: &str) -> Result<(), String> {
    if *schema == true {
        return Ok(());
    }
    for (word, rule) in schema.as_object().ok_or("a schema is no object")? {
        let holds = match word.as_str() {
            "$schema" | "$defs" | "title" | "description" | "default" => true,
            "$ref" => {
                let pointer = rule.as_str().and_then(|name| name.strip_prefix('#'));
                let target = pointer.and_then(|pointer| root.pointer(pointer));
                return validate(value, target.ok_or("a reference to nothing")?, root, path);
            }
            "type" => match rule {
                Value::Array(types) => types.iter().any(|one| is_of_type(value, one)),
                one => is_of_type(value, one),
            },
            "enum" => rule.as_array().is_some_and(|known| known.contains(value)),
            "const" => rule == value,
            "minProperties" => value
                .as_object()
                .is_none_or(|it| Some(it.len() as u64) >= rule.as_u64()),
            "maxProperties" => value
                .as_object()
                .is_none_or(|it| Some(it.len() as u64) <= rule.as_u64()),
            "minimum" => value
                .as_i64()
                .zip(rule.as_i64())
                .is_none_or(|(v, min)| v >= min),
            "maximum" => value
                .as_i64()
                .zip(rule.as_i64())
                .is_none_or(|(v, max)| v <= max),
            "minItems" => {
                let count = value.as_array().map(|items| items.len() as u64);
                count
                    .zip(rule.as_u64())
                    .is_none_or(|(count, min)| count >= min)
            }
            "anyOf" => {
                let mut options = rule.as_array().ok_or("anyOf is no list")?.iter();
                options.any(|option| validate(value, option, root, path).is_ok())
            }
            // Each part is conditional on fields with constant values.
            "allOf" => {
                for part in rule.as_array().ok_or("allOf is no list")? {
                    let fields = part["if"]["properties"]
                        .as_object()
                        .ok_or("a part has no condition")?;
                    if fields
                        .iter()
                        .all(|(name, field)| value[name] == field["const"])
                    {
                        validate(value, &part["then"], root, path)?;
                    }
                }
                true
            }
            "oneOf" => {
                let options = rule.as_array().ok_or("oneOf is no list")?;
                let tried = options
                    .iter()
                    .map(|option| validate(value, option, root, path));
                let problems: Vec<String> = tried.filter_map(Result::err).collect();
                if problems.len() + 1 != options.len() {
                    return Err(problems.join("; "));
                }
                true
            }
            "required" => {
                let names = rule.as_array().ok_or("required is no list")?;
                // The keyword applies only to objects.
                !value.is_object()
                    || names
                        .iter()
                        .all(|name| value.get(name.as_str().unwrap_or("")).is_some())
            }
            "items" => {
                for (at, item) in value.as_array().into_iter().flatten().enumerate() {
                    validate(item, rule, root, &format!("{path}/{at}"))?;
                }
                true
            }
            "properties" => {
                for (name, field) in value.as_object().into_iter().flatten() {
                    let path = format!("{path}/{name}");
                    let rule = rule.get(name).ok_or(format!("{path} is not documented"))?;
                    validate(field, rule, root, &path)?;
                }
                true
            }
            // `properties` refuses others in any case.
            "additionalProperties" if rule.as_bool() == Some(false) => true,
            // A map with arbitrary keys.
            "additionalProperties" => {
                for (name, field) in value.as_object().into_iter().flatten() {
                    validate(field, rule, root, &format!("{path}/{name}"))?;
                }
                true
            }
            other => return Err(format!("the schema has the word {other}, unknown here")),
        };
        if !holds {
            return Err(format!("{path}: {word} of {rule} does not hold"));
        }
    }
    Ok(())
}

fn is_of_type(value: &Value, name: &Value) -> bool {
    match name.as_str() {
        Some("null") => value.is_null(),
        Some("boolean") => value.is_boolean(),
        Some("integer") => value.is_i64() || value.is_u64(),
        Some("number") => value.is_number(),
        Some("string") => value.is_string(),
        Some("array") => value.is_array(),
        Some("object") => value.is_object(),
        _ => false,
    }
}

#[test]
fn the_validator_rejects_undocumented_fields_and_values() {
    let schema: Value = serde_json::from_str(
        r##"{"required": ["a"], "properties": {"a": {"$ref": "#/$defs/a"}},
             "$defs": {"a": {"oneOf": [{"type": "null"}, {"enum": [1, 2]}]}}}"##,
    )
    .unwrap();
    for (document, valid) in [
        (r#"{"a": null}"#, true),
        (r#"{"a": 2}"#, true),
        (r#"{"a": 3}"#, false),
        (r#"{}"#, false),
        (r#"{"a": 1, "b": 1}"#, false),
    ] {
        let document: Value = serde_json::from_str(document).unwrap();
        let validated = validate(&document, &schema, &schema, "");
        assert_eq!(validated.is_ok(), valid, "{document}: {validated:?}");
    }
}
