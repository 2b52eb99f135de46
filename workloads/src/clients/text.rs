//! Encodes values for systems that store only strings.

use histories::Value;

/// Formats an integer or a string as plain text.
pub(crate) fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Int(number) => Some(number.to_string()),
        Value::Text(text) => Some((**text).to_owned()),
        _ => None,
    }
}

/// Parses an integer in canonical form. Rejects "07", which no client writes.
pub(crate) fn number_in(text: &str) -> Option<Value> {
    let number = text.parse::<i64>().ok()?;
    (number.to_string() == text).then_some(Value::Int(number))
}

/// Encodes a set or list element as JSON, so that `5` and `"5"` stay distinct.
pub(crate) fn element_text(value: &Value) -> Option<String> {
    match value {
        Value::Int(_) | Value::Text(_) => serde_json::to_string(value).ok(),
        _ => None,
    }
}

/// Decodes an element from JSON.
pub(crate) fn element_in(text: &str) -> Option<Value> {
    match serde_json::from_str(text).ok()? {
        serde_json::Value::Number(_) => number_in(text),
        serde_json::Value::String(text) => Some(text.into()),
        _ => None,
    }
}

/// Decodes elements. A corrupt one is kept as text, so that the checker reports it.
pub(crate) fn elements_in(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Value {
    let element = |text: &str| element_in(text).unwrap_or_else(|| text.into());
    Value::List(
        texts
            .into_iter()
            .map(|text| element(text.as_ref()))
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_round_trip() {
        for value in [
            Value::Int(5),
            Value::Int(i64::MIN),
            "5".into(),
            "".into(),
            "a \"b\"\n,".into(),
        ] {
            let text = element_text(&value).expect("it can be written");
            assert_eq!(element_in(&text), Some(value));
        }
        for odd in [
            "",
            "05",
            "5.0",
            "[5]",
            "null",
            "true",
            "5 6",
            "18446744073709551615",
        ] {
            assert_eq!(element_in(odd), None, "{odd}");
        }
        assert_eq!(element_text(&Value::Nil), None);
        for odd in ["", "+5", "05", " 5", "5.0", "x"] {
            assert_eq!(number_in(odd), None, "{odd}");
        }
    }
}
