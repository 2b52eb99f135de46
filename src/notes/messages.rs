//! The message counts of a Maelstrom run.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::{Note, Ordered};

/// The final counts, as Maelstrom's network gives them. The JSON report passes all of them on.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Messages(pub Value);

impl Note for Messages {
    const NAME: &str = "messages";
}

/// The counts that checks and text reports use.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct MessageCounts {
    pub all: Option<Traffic>,
    pub clients: Option<Traffic>,
    pub servers: Option<Traffic>,
    /// The messages from one node to another.
    pub between_nodes: Option<u64>,
    pub remarks: Remarks,
    /// Keyed by the reason.
    pub dropped: Ordered<u64>,
    pub duplicated: u64,
    pub overtaken: u64,
}

impl MessageCounts {
    /// Reads the value of [`Messages`]. A malformed one counts nothing, and so excuses nothing.
    pub(crate) fn of(messages: &Value) -> Self {
        histories::from_value(messages).unwrap_or_default()
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct Traffic {
    pub sent: u64,
    pub received: u64,
    /// With two decimals.
    pub per_operation: String,
}

/// The mistakes that nodes made in the protocol.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct Remarks {
    /// Replies that match no request.
    pub unmatched: Option<Remark>,
    /// Replies that came after the client's timeout.
    pub late: Option<Remark>,
    /// Replies with 0 in place of null.
    pub zero_for_null: Option<Remark>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Remark {
    /// Describes the first case.
    pub first: String,
    pub count: u64,
}
