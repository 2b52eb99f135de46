//! The values that the steps of a run have captured.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::definition::{Definition, On, Start};
use crate::scope::Scope;

/// What the placeholders of captured values begin with.
pub(crate) const PREFIX: &str = "captured.";

/// The values by name, and by the node that they belong to unless all share them.
type Values = BTreeMap<(String, Option<String>), String>;

/// The values that have been captured so far. Clones share them.
#[derive(Clone, Default)]
pub struct Captured(Arc<Mutex<Values>>);

impl Captured {
    /// Stores a value for one node, or for all nodes and the client.
    pub fn insert(&self, name: &str, node: Option<&str>, value: String) {
        let key = (name.to_owned(), node.map(str::to_owned));
        self.0.lock().insert(key, value);
    }

    /// Adds the values of one node, or those that all share, to a scope.
    pub(crate) fn add_to(&self, scope: &mut Scope, node: Option<&str>) {
        for ((name, owner), value) in self.0.lock().iter() {
            if owner.as_deref() == node {
                scope.set(format!("{PREFIX}{name}"), value.clone());
            }
        }
    }
}

/// The values may be secret.
impl fmt::Debug for Captured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.lock().keys()).finish()
    }
}

impl Definition {
    /// Returns the `[start]` of every other group.
    pub(crate) fn other_starts(&self) -> impl Iterator<Item = &Start> {
        let others = self
            .groups
            .iter()
            .filter(|it| Some(it.0) != self.group.as_ref());
        others.map(|(_, group)| &group.start)
    }

    /// Like [`Captured::add_to`], with a stand-in for each value that the steps will capture.
    pub(crate) fn add_samples(&self, scope: &mut Scope, node: Option<&str>) {
        let others = self.other_starts().filter(|_| node.is_none());
        for (moment, _, step) in others.chain([&self.start]).flat_map(Start::all_steps) {
            if (step.nodes(moment) == On::First) == node.is_none() {
                for name in step.capture.keys() {
                    scope.set(format!("{PREFIX}{name}"), name.clone());
                }
            }
        }
    }
}
