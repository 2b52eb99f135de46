//! Protocol messages, encoded as one JSON object per line.

use std::collections::BTreeMap;

use faults::Name;
use serde_json::value::RawValue;
use serde_json::{Map, Value as Json};

use crate::exact::{self, Exact};

/// The fields of a message's body.
pub(crate) type Body = Map<String, Json>;

/// A protocol message.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Message {
    /// An ID assigned by the router, unique in the run. Duplicates of a message share it.
    pub id: u64,
    /// The actual sender. It differs from `src` when a node forwards a message, as when a follower
    /// passes a client's request to its leader.
    pub sender: Name,
    /// The stated origin, which receives any reply.
    pub src: Name,
    /// The recipient.
    pub dest: Name,
    /// The payload.
    pub body: Body,
}

/// The error for a line that is not a valid message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Malformed {
    /// It is not JSON.
    #[error("is not JSON: {0} (hint: logs belong on standard error)")]
    NotJson(String),
    /// A field is missing or has the wrong type.
    #[error("has no `{field}` that is {expected}")]
    Field {
        /// The field's name.
        field: &'static str,
        /// The expected type.
        expected: &'static str,
    },
}

impl Message {
    /// Creates a message whose sender is `src`.
    pub(crate) fn new(src: Name, dest: Name, body: Body) -> Self {
        Message {
            id: 0,
            sender: src.clone(),
            src,
            dest,
            body,
        }
    }

    /// Parses a line of node output. The body may be any JSON value.
    ///
    /// # Errors
    /// Fails unless the line is a JSON object with a string `src`, a string `dest` and a `body`.
    pub(crate) fn parse(line: &str) -> Result<Self, Malformed> {
        let parts: BTreeMap<String, &RawValue> = serde_json::from_str(line).map_err(|error| {
            Malformed::NotJson(if error.is_data() {
                "it is not an object".to_owned()
            } else {
                error.to_string()
            })
        })?;
        let field = |field, expected| Malformed::Field { field, expected };
        let text = |name| match parts.get(name).map(|raw| exact::read(raw)) {
            Some(Json::String(text)) => Ok(Name::from(text)),
            _ => Err(field(name, "a string")),
        };
        let (src, dest) = (text("src")?, text("dest")?);
        let raw = parts.get("body").ok_or(field("body", "an object"))?;
        let body = match exact::read(raw) {
            Json::Object(fields) => fields,
            _ => exact::verbatim(raw.get()),
        };
        Ok(Message::new(src, dest, body))
    }

    /// Serializes the message as a line, including the newline.
    pub(crate) fn to_line(&self) -> String {
        let json = serde_json::json!({
            "id": self.id,
            "src": &*self.src,
            "dest": &*self.dest,
            "body": &self.body,
        });
        format!("{}\n", Exact(&json))
    }

    /// Returns the body's `type`, or an empty string if it has none.
    pub(crate) fn kind(&self) -> &str {
        self.body.get("type").and_then(Json::as_str).unwrap_or("")
    }

    /// Returns the body's `in_reply_to`, if it is an integer.
    pub(crate) fn in_reply_to(&self) -> Option<i64> {
        self.body.get("in_reply_to").and_then(Json::as_i64)
    }

    /// Returns true if the body has a non-null `in_reply_to` of any type.
    pub(crate) fn is_reply(&self) -> bool {
        self.body.get("in_reply_to").is_some_and(|id| !id.is_null())
    }

    /// Returns true if the sender or recipient is a client.
    pub(crate) fn is_of_client(&self) -> bool {
        is_client(&self.sender) || is_client(&self.dest)
    }
}

/// Whether this is the name of a client.
pub(crate) fn is_client(name: &str) -> bool {
    name.starts_with('c')
}

/// Converts a JSON object to a body. Wraps any other value in a `value` field.
pub(crate) fn body(json: Json) -> Body {
    match json {
        Json::Object(fields) => fields,
        other => Body::from_iter([("value".to_owned(), other)]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_parse_or_name_the_problem() {
        let rows = [
            (r#"{"src":"n0","dest":"c1","body":{"type":"x"}}"#, Ok(())),
            (
                r#"{"id":7,"src":"n0","dest":"c1","body":{"type":"x","msg_id":1,"in_reply_to":2}}"#,
                Ok(()),
            ),
            ("hello", Err("is not JSON")),
            ("", Err("is not JSON")),
            ("[1]", Err("it is not an object")),
            (r#"{"dest":"c1","body":{"type":"x"}}"#, Err("`src`")),
            (
                r#"{"src":null,"dest":"c1","body":{"type":"x"}}"#,
                Err("`src`"),
            ),
            (
                r#"{"src":"n0","dest":1,"body":{"type":"x"}}"#,
                Err("`dest`"),
            ),
            (r#"{"src":"n0","dest":"c1"}"#, Err("`body`")),
            (r#"{"src":"n0","dest":"c1","body":{}}"#, Ok(())),
            (r#"{"src":"n0","dest":"n1","body":[1,"x"]}"#, Ok(())),
            (
                r#"{"src":"n0","dest":"n1","body":{"msg_id":null,"in_reply_to":null}}"#,
                Ok(()),
            ),
            (
                r#"{"src":"n0","dest":"c1","body":{"type":"x","msg_id":"1"}}"#,
                Ok(()),
            ),
            (
                r#"{"src":"n0","dest":"c1","body":{"type":"x","in_reply_to":1.5}}"#,
                Ok(()),
            ),
        ];
        for (line, expected) in rows {
            match (Message::parse(line), expected) {
                (Ok(message), Ok(())) => {
                    let again = Message::parse(message.to_line().trim_end());
                    assert_eq!(again, Ok(message), "{line}");
                }
                (Err(error), Err(part)) => {
                    assert!(error.to_string().contains(part), "{line}: {error}");
                }
                (found, _) => panic!("{line}: {found:?}"),
            }
        }
    }
}
