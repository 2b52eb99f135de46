//! The workload `leader-election`: clients campaign to lead a term, and query the current leader.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `campaign` | the candidate: `c` and the client's number | the current `{leader, term}` |
//! | `leader` | nil | `{leader, term}`; nil when there is none yet |

use histories::Value;

use crate::drawn::{ByWeight, Mix};

/// Campaigns and leader queries.
pub static LEADER_ELECTION: ByWeight = ByWeight {
    name: "leader-election",
    model: None,
    checks: &["leader-election"],
    read: Some("leader"),
    mix: Mix {
        operations: &[("campaign", 40), ("leader", 60)],
        argument: |f, draw| match f {
            "campaign" => format!("c{}", draw.client).into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    initial: || None,
    is_drained: false,
    keys: 2,
    ops_per_key: 200,
};
