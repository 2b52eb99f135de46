//! The workload `leader-election`: clients campaign to lead a term, and query the current leader.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `campaign` | the candidate: `c` and the client's number | the current `{leader, term}` |
//! | `leader` | nil | `{leader, term}`; nil when there is none yet |

use checkers::analyses::Analysis;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{Plan, Step, word};

/// Campaigns and leader queries.
pub(crate) static LEADER_ELECTION: WorkloadKind = WorkloadKind {
    name: "leader-election",
    draws: Draws::ByWeight {
        weights: &[("campaign", 40), ("leader", 60)],
        argument: |f, draw| match f {
            "campaign" => format!("c{}", draw.client()).into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("leader"),
    model: None,
    checks: &[Analysis::LeaderElection],
    initial: || None,
    data: None,
    over_kv: Some(over_kv),
    keys: 2,
    ops_per_key: 200,
};

/// The text is the term and its leader.
fn over_kv(f: &str, value: &Value, _process: u64) -> Option<Plan> {
    Some(match f {
        "campaign" => {
            let (candidate, named) = (word(value)?, value.clone());
            Plan::change(move |text| campaign(text, &candidate, &named))
        }
        "leader" => Plan::Read(|text| match text {
            None => Some(Value::Nil),
            Some(_) => term_and_leader(text).map(|(term, leader)| leadership(leader.into(), term)),
        }),
        _ => return None,
    })
}

/// Decodes the term and its leader.
fn term_and_leader(text: Option<&str>) -> Option<(i64, &str)> {
    let (term, leader) = text?.split_once(' ')?;
    Some((term.parse().ok()?, leader))
}

fn campaign(text: Option<&str>, candidate: &str, named: &Value) -> Option<Step> {
    let last = match text {
        None => 0,
        Some(_) => term_and_leader(text)?.0,
    };
    let term = last.checked_add(1)?;
    Some(Step::Swap {
        new: format!("{term} {candidate}"),
        result: leadership(named.clone(), term),
    })
}

fn leadership(leader: Value, term: i64) -> Value {
    Value::Map(vec![
        ("leader".into(), leader),
        ("term".into(), term.into()),
    ])
}
