//! Message counts as text and JSON.

use std::fmt::Write;

use histories::Value;
use serde_json::{Map, Value as Json};

/// Formats the sent and received counts, in total and per operation, then the dropped, duplicated
/// and reordered counts.
pub fn lines(messages: Option<&Value>) -> String {
    let Some(messages) = messages else {
        return String::new();
    };
    let mut text = String::new();
    let number = |value: Option<&Value>| value.and_then(Value::as_int).unwrap_or(0);
    for (name, label) in [
        ("servers", "messages between servers"),
        ("clients", "messages of clients"),
        ("all", "all messages"),
    ] {
        let Some(counts) = messages.get(name) else {
            continue;
        };
        let each = counts.get("per_operation").and_then(Value::as_text);
        let _ = writeln!(
            text,
            "  {label:<24} {:>8} sent  {:>8} received  {:>8} for each operation",
            number(counts.get("sent")),
            number(counts.get("received")),
            each.unwrap_or("?"),
        );
    }
    let mut fates: Vec<String> = Vec::new();
    if let Some(Value::Map(dropped)) = messages.get("dropped") {
        let fate = |(why, count): &(Value, Value)| {
            format!("{count} {}", why.as_text().unwrap_or("dropped"))
        };
        fates.extend(dropped.iter().map(fate));
    }
    for name in ["duplicated", "overtaken"] {
        match number(messages.get(name)) {
            0 => {}
            count => fates.push(format!("{count} {name}")),
        }
    }
    if !fates.is_empty() {
        let _ = writeln!(text, "  {:<24} {}", "", fates.join(", "));
    }
    text
}

/// Converts the recorded message counts to JSON.
pub fn json(value: &Value) -> Json {
    match value {
        Value::Int(number) => (*number).into(),
        Value::Text(text) => (&**text).into(),
        Value::Map(entries) => {
            let entry =
                |(key, value): &(Value, Value)| Some((key.as_text()?.to_owned(), json(value)));
            Json::Object(entries.iter().filter_map(entry).collect::<Map<_, _>>())
        }
        _ => Json::Null,
    }
}
