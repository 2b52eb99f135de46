//! Builds the HTTP request for an operation. Does no I/O.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use basics::{Error, Result};
use bytes::Bytes;
use histories::Value;
use serde_json::{Map, Value as Json};

use super::line::Request;
use super::options::Operation;
use super::steps;
use crate::clients::protocol::Invalid;
use crate::operation::Invocation;
use crate::template::fill;

/// The placeholder values of an invocation.
struct Placeholders<'a>(Vec<(&'a str, &'a Value)>);

/// Builds the request for an invocation, or explains why it cannot be encoded. The operation's
/// headers follow `headers`. `kept` holds extra placeholder values.
pub(super) fn request(
    operation: &Operation,
    headers: &[(String, String)],
    invocation: &Invocation,
    kept: &[(String, Value)],
) -> Result<Request> {
    let mut placeholders = Placeholders::of(invocation)?;
    placeholders
        .0
        .extend(kept.iter().map(|(name, value)| (name.as_str(), value)));
    let request = of(operation, &placeholders).map_err(|invalid| invalid.error)?;
    let headers = headers.iter().cloned().chain(request.headers).collect();
    Ok(Request { headers, ..request })
}

/// Checks that all of an operation's templates can be filled in.
pub(super) fn validate_templates(name: &str, operation: &Operation) -> Result<(), Invalid> {
    let (key, value) = (Value::from("key"), Value::from(1));
    if name == "txn" {
        let template = operation.json.as_ref();
        let template = template.ok_or_else(|| Invalid::new("json", "the steps are said there"))?;
        let samples = steps::samples(template).map_err(|why| Invalid::new("json", why))?;
        return of(
            operation,
            &Placeholders(vec![("steps", &samples), ("value", &samples)]),
        )
        .map(drop);
    }
    let mut placeholders = Placeholders(vec![("key", &key), ("value", &value)]);
    if name.starts_with("cas") {
        placeholders.0.extend([("old", &value), ("new", &value)]);
    }
    placeholders
        .0
        .extend(operation.keep.keys().map(|name| (name.as_str(), &value)));
    of(operation, &placeholders).map(drop)
}

fn of(operation: &Operation, placeholders: &Placeholders<'_>) -> Result<Request, Invalid> {
    let path = fill(&operation.path, |name| {
        placeholders.text(name).map(|text| percent_encoded(&text))
    });
    let path = path.map_err(|error| Invalid::new("path", placeholders.problem(&error)))?;
    let mut headers: Vec<(String, String)> = operation.headers.clone().into_iter().collect();
    let body: Bytes = match (&operation.json, &operation.body) {
        (Some(json), _) => {
            let json = placeholders
                .json(json)
                .map_err(|why| Invalid::new("json", why))?;
            headers.push(("content-type".to_owned(), "application/json".to_owned()));
            json.to_string().into()
        }
        (None, Some(body)) => {
            let body = fill(body, |name| placeholders.text(name));
            body.map_err(|error| Invalid::new("body", placeholders.problem(&error)))?
                .into()
        }
        (None, None) => Bytes::new(),
    };
    let method = operation.method.parse();
    Ok(Request {
        method: method.map_err(|_| Invalid::new("method", "no HTTP method"))?,
        path,
        headers,
        body,
    })
}

impl<'a> Placeholders<'a> {
    fn of(invocation: &'a Invocation) -> Result<Self> {
        let mut placeholders = Vec::new();
        placeholders.extend(invocation.key.as_ref().map(|key| ("key", key)));
        placeholders.push(("value", &invocation.value));
        if &*invocation.f == "cas" {
            let Some([old, new]) = invocation.value.as_list() else {
                return Err(Error::failed(format!(
                    "a cas of the value {}",
                    invocation.value
                )));
            };
            placeholders.extend([("old", old), ("new", new)]);
        }
        if &*invocation.f == "txn" {
            placeholders.push(("steps", &invocation.value));
        }
        Ok(Placeholders(placeholders))
    }

    fn value(&self, name: &str) -> Option<&'a Value> {
        let found = self.0.iter().find(|(key, _)| *key == name);
        found.map(|(_, value)| *value)
    }

    /// Returns a placeholder's value as a string. Nil has no string form.
    fn text(&self, name: &str) -> Option<String> {
        let (name, form) = name.split_once('.').unwrap_or((name, "text"));
        let text = plain(self.value(name)?)?;
        match form {
            "text" => Some(text),
            "base64" => Some(STANDARD.encode(text)),
            _ => None,
        }
    }

    /// Fills in a JSON template.
    fn json(&self, template: &Json) -> Result<Json> {
        Ok(match template {
            Json::String(text) => {
                let name = text
                    .strip_prefix('{')
                    .and_then(|text| text.strip_suffix('}'));
                match name.and_then(|name| self.value(name)) {
                    Some(value) => as_json(value)
                        .ok_or_else(|| Error::failed(format!("{value} is no JSON")))?,
                    None => {
                        let filled = fill(text, |name| self.text(name));
                        filled
                            .map_err(|error| Error::failed(self.problem(&error)))?
                            .into()
                    }
                }
            }
            Json::Array(items) => {
                let items = items.iter().map(|item| self.json(item));
                Json::Array(items.collect::<Result<_, _>>()?)
            }
            Json::Object(fields) => {
                if let (Some(forms), Some(steps)) = (steps::forms(fields), self.value("steps")) {
                    return self.steps(forms, steps);
                }
                let fields = fields
                    .iter()
                    .map(|(name, item)| Ok((name.clone(), self.json(item)?)));
                Json::Object(fields.collect::<Result<_>>()?)
            }
            scalar => scalar.clone(),
        })
    }

    /// Encodes each step of a transaction with the template for its name.
    fn steps(&self, forms: &Map<String, Json>, steps: &Value) -> Result<Json> {
        let encode_step = |step: &Value| {
            let parts = steps::parts(step);
            let (name, key, value) = parts
                .ok_or_else(|| Error::failed(format!("{step} is not a step of a transaction")))?;
            let form = forms.get(name);
            let form = form.ok_or_else(|| {
                Error::failed(format!("there is no template for the step {name:?}"))
            })?;
            Placeholders(vec![("key", key), ("value", value)]).json(form)
        };
        let steps = steps.as_list().unwrap_or_default().iter().map(encode_step);
        Ok(Json::Array(steps.collect::<Result<_, _>>()?))
    }

    /// Describes a template error. A known placeholder fails too if its value has no string form.
    fn problem(&self, error: &crate::template::TemplateError) -> String {
        let names: Vec<String> = self
            .0
            .iter()
            .map(|(name, _)| format!("{{{name}}}"))
            .collect();
        match error {
            crate::template::TemplateError::Unknown(name) => {
                let stem = name.split('.').next().unwrap_or(name);
                match self.value(stem) {
                    Some(value) if plain(value).is_none() => {
                        format!("{{{stem}}} is {value}, which has no text")
                    }
                    _ => format!(
                        "unknown placeholder {{{name}}}, expected one of {} (each also as \
                         {{key.base64}})",
                        names.join(", ")
                    ),
                }
            }
            error => error.to_string(),
        }
    }
}

/// Formats a scalar. Returns `None` for nil and for compound values.
fn plain(value: &Value) -> Option<String> {
    match value {
        Value::Int(number) => Some(number.to_string()),
        Value::Text(text) => Some(text.to_string()),
        Value::Bool(truth) => Some(truth.to_string()),
        _ => None,
    }
}

fn as_json(value: &Value) -> Option<Json> {
    Some(match value {
        Value::Nil => Json::Null,
        Value::Bool(truth) => (*truth).into(),
        Value::Int(number) => (*number).into(),
        Value::Text(text) => (**text).into(),
        Value::List(items) => Json::Array(items.iter().map(as_json).collect::<Option<_>>()?),
        _ => return None,
    })
}

/// Percent-encodes `text` for use in a path.
fn percent_encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'~' => {
                encoded.push(byte.into());
            }
            _ => encoded.push_str(&format!("%{byte:02X}")),
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a request from an operation's definition and an invocation, and checks it as a line.
    #[track_caller]
    fn check(operation: Json, f: &str, value: Value, expected: &str) {
        let operation: Operation = serde_json::from_value(operation).expect("an operation");
        let invocation = Invocation {
            f: f.into(),
            key: Some("a/b".into()),
            value,
        };
        let found = match request(&operation, &[], &invocation, &[]) {
            Ok(request) => {
                let body = String::from_utf8_lossy(&request.body);
                format!("{} {} {body}", request.method, request.path)
            }
            Err(why) => why.to_string(),
        };
        assert_eq!(found.trim_end(), expected, "{f}");
    }

    #[test]
    fn a_transaction_is_written_step_by_step() {
        use serde_json::json;
        let steps = json!([["r", "a", null], ["append", "b", 5]]);
        let steps: Value = serde_json::from_value(steps).expect("steps");
        let forms = json!({ "r": { "get": "{key}" }, "append": ["add", "{key}", "{value.text}"] });
        let form = json!({ "path": "/txn", "json": { "do": { "{steps}": forms } } });
        let expected = r#"GET /txn {"do":[{"get":"a"},["add","b","5"]]}"#;
        check(form, "txn", steps.clone(), expected);
        let form = json!({ "path": "/txn", "json": "{steps}" });
        let expected = r#"GET /txn [["r","a",null],["append","b",5]]"#;
        check(form, "txn", steps.clone(), expected);
        let form = json!({ "path": "/txn", "json": { "{steps}": { "r": "{key}" } } });
        let expected = r#"there is no template for the step "append""#;
        check(form, "txn", steps, expected);
    }

    #[test]
    fn an_operation_becomes_a_request() {
        use serde_json::json;
        let get = json!({ "path": "/kv/{key}?v={value}" });
        check(get.clone(), "read", 7.into(), "GET /kv/a%2Fb?v=7");
        check(get, "read", Value::Nil, "{value} is nil, which has no text");
        let put = json!({ "method": "PUT", "path": "/{key}", "body": "{value}" });
        check(put.clone(), "write", 7.into(), "PUT /a%2Fb 7");
        check(put, "put", "1.2 ".into(), "PUT /a%2Fb 1.2 ".trim_end());
        let json = json!({ "path": "/", "json": { "v": "{value}", "t": "{value.text}!", "n": 1 } });
        check(json, "write", 7.into(), r#"GET / {"n":1,"t":"7!","v":7}"#);
        let cas = json!({ "path": "/", "json": ["{old}", "{new.base64}", "{{x}}"] });
        let pair = |old: Value| Value::List(vec![old, "new".into()]);
        check(
            cas.clone(),
            "cas",
            pair(Value::Nil),
            r#"GET / [null,"bmV3","{x}"]"#,
        );
        check(
            cas.clone(),
            "cas",
            pair("a".into()),
            r#"GET / ["a","bmV3","{x}"]"#,
        );
        check(cas, "cas", 7.into(), "a cas of the value 7");
    }
}
