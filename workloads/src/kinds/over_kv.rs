//! How a workload keeps its structure as one string under a key, so that any key-value client can
//! run it. These are pure functions. [`crate::clients::over_kv`] sends the requests.

use histories::Value;

/// Plans the operation `f` with this argument for a process. Returns `None` if there is no such
/// operation, or the argument cannot be encoded.
pub(crate) type Planner = fn(f: &str, value: &Value, process: u64) -> Option<Plan>;

/// The key-value requests that implement an operation.
pub(crate) enum Plan {
    /// One `append` of this string.
    Append(String),
    /// One `get`, decoded by this function. It returns `None` for a malformed string.
    Read(fn(Option<&str>) -> Option<Value>),
    /// A loop of `get` and `cas`.
    Change {
        /// The key, for an operation that has none.
        key: Option<Value>,
        change: Change,
    },
}

impl Plan {
    /// Plans a loop of `get` and `cas` on the operation's key.
    pub(crate) fn change(
        change: impl Fn(Option<&str>) -> Option<Step> + Send + Sync + 'static,
    ) -> Self {
        let change = Box::new(change);
        Plan::Change { key: None, change }
    }
}

/// Computes the next step from the stored string. Returns `None` if the string is malformed.
pub(crate) type Change = Box<dyn Fn(Option<&str>) -> Option<Step> + Send + Sync>;

/// The step that follows a `get`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Return this result without writing.
    Nothing(Value),
    /// Swap in `new`, and return `result` if that succeeds.
    Swap { new: String, result: Value },
}

/// Adds an element to a text of words, each followed by a space.
pub(super) fn append_word(value: &Value) -> Option<Plan> {
    Some(Plan::Append(format!("{} ", word(value)?)))
}

/// Reads a text of words as the list of its elements.
pub(super) fn read_words() -> Plan {
    Plan::Read(|text| {
        let words = text.unwrap_or_default().split(' ');
        let words = words.filter(|word| !word.is_empty());
        Some(Value::List(words.map(element).collect()))
    })
}

/// Encodes an element as one word.
pub(super) fn word(value: &Value) -> Option<String> {
    match value {
        Value::Int(number) => Some(number.to_string()),
        Value::Text(text) if !text.is_empty() && !text.contains(char::is_whitespace) => {
            // A numeric string would be read back as a number.
            text.parse::<i64>().is_err().then(|| text.to_string())
        }
        _ => None,
    }
}

/// Decodes an element. An integer in canonical form becomes a number.
pub(super) fn element(word: &str) -> Value {
    match word.parse::<i64>() {
        Ok(number) if number.to_string() == word => Value::Int(number),
        _ => word.into(),
    }
}

/// Decodes a number. A missing key counts as 0.
pub(super) fn number(text: Option<&str>) -> Option<i64> {
    text.map_or(Some(0), |text| text.parse().ok())
}
