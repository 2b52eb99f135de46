//! What a step of a fault did.

use histories::{Value, from_value};
use serde::de::DeserializeOwned;

use crate::evidence::entries;
use crate::target::{Name, TargetError};

/// The result of injecting or healing a fault.
#[derive(Debug, Clone, Default)]
pub(crate) struct Effect {
    /// The observations to record in the history.
    pub evidence: Value,
    /// Whether the fault took effect, or `None` if the evidence is inconclusive.
    pub effective: Option<bool>,
    /// Errors from individual nodes or from the network.
    pub errors: Vec<TargetError>,
}

impl Effect {
    /// Calls `act` for each node and continues after errors. The evidence maps each node to the
    /// value that its call returned.
    pub(crate) fn on_each(
        nodes: &[Name],
        mut act: impl FnMut(&Name) -> Result<Value, TargetError>,
    ) -> Effect {
        let mut effect = Effect::default();
        let mut evidence = Vec::new();
        for node in nodes {
            match act(node) {
                Ok(found) => evidence.push((Value::Text(node.clone()), found)),
                Err(error) => effect.errors.push(error),
            }
        }
        effect.evidence = Value::Map(evidence);
        effect
    }

    /// Returns whether any node's evidence from `on_each` satisfies the predicate.
    pub(crate) fn any(&self, shows_effect: impl Fn(&Value) -> bool) -> bool {
        entries(&self.evidence).any(|(_, found)| shows_effect(found))
    }

    /// Like [`any`](Self::any), for evidence that has a type. Evidence of another shape is skipped.
    pub(crate) fn shows<T: DeserializeOwned>(&self, shows_effect: impl Fn(T) -> bool) -> bool {
        self.any(|found| from_value(found).is_some_and(&shows_effect))
    }
}

/// Returns the non-nil leaf values of the evidence, without map keys.
pub(crate) fn leaf_values(evidence: &Value) -> Vec<&Value> {
    match evidence {
        Value::List(values) => values.iter().flat_map(leaf_values).collect(),
        Value::Map(entries) => entries
            .iter()
            .flat_map(|(_, value)| leaf_values(value))
            .collect(),
        Value::Nil => Vec::new(),
        leaf => vec![leaf],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::common::leaf_values;

    #[test]
    fn leaf_values_are_found_at_any_depth_without_keys() {
        let pids = Value::List(vec![4.into(), 5.into()]);
        let process = Value::Map(vec![("pid".into(), 4.into()), ("state".into(), "T".into())]);
        let rows = [
            (Value::Nil, vec![]),
            (
                Value::Map(vec![("gone".into(), Value::List(vec![]))]),
                vec![],
            ),
            (
                Value::Map(vec![("gone".into(), pids)]),
                vec![4.into(), 5.into()],
            ),
            (Value::List(vec![process]), vec![4.into(), "T".into()]),
        ];
        for (evidence, expected) in rows {
            assert_eq!(
                leaf_values(&evidence),
                expected.iter().collect::<Vec<&Value>>(),
                "{evidence}"
            );
        }
    }
}
