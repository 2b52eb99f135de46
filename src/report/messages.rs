//! Message counts as text and JSON.

use std::fmt::Write;

use histories::Value;
use serde_json::{Map, Value as Json};

use crate::notes::messages::MessageCounts;

/// Formats the sent and received counts, in total and per operation, then the dropped, duplicated
/// and reordered counts.
pub(crate) fn lines(messages: Option<&Value>) -> String {
    let counts = messages.map(MessageCounts::of).unwrap_or_default();
    let mut text = String::new();
    for (label, traffic) in [
        ("messages between servers", counts.servers),
        ("messages of clients", counts.clients),
        ("all messages", counts.all),
    ] {
        let Some(traffic) = traffic else { continue };
        let _ = writeln!(
            text,
            "  {label:<24} {:>8} sent  {:>8} received  {:>8} for each operation",
            traffic.sent, traffic.received, traffic.per_operation,
        );
    }
    let others = [
        ("duplicated", &counts.duplicated),
        ("overtaken", &counts.overtaken),
    ];
    let fates = (counts.dropped.iter()).chain(others.into_iter().filter(|it| *it.1 > 0));
    let fates = Vec::from_iter(fates.map(|(fate, count)| format!("{count} {fate}")));
    if !fates.is_empty() {
        let _ = writeln!(text, "  {:<24} {}", "", fates.join(", "));
    }
    text
}

/// Converts the recorded message counts to JSON.
pub(crate) fn json(value: &Value) -> Json {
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
