//! The consistency models that a history's transactions are held against.

use checkers::Consistency;
use histories::Event;

use crate::notes::{Note, setup};
use crate::plan::criteria::Criteria;
use crate::plan::named_models::bounds;

/// What the transactions must satisfy. No model at all means strict serializability.
#[derive(Debug, Default)]
pub(crate) struct Promise {
    /// The models, each by its weaker bound if it cannot be decided itself.
    pub models: Vec<Consistency>,
    /// Each model that can only be proved through a stronger one, with that model.
    pub proved_by_stronger: Vec<(String, Consistency)>,
    /// The condition under which the system makes the promise.
    pub condition: Option<String>,
}

impl Promise {
    /// Returns the requested models, or else those recorded in the history.
    pub fn of(criteria: &Criteria, nemesis: &[Event]) -> Self {
        if criteria.consistency.is_empty() {
            return Promise::recorded(nemesis);
        }
        Promise {
            models: criteria.consistency.clone(),
            ..Promise::default()
        }
    }

    pub fn recorded(nemesis: &[Event]) -> Self {
        let mut promise = Promise::default();
        let Some(noted) = setup::Consistency::last(nemesis).and_then(|it| it.ok()) else {
            return promise;
        };
        promise.condition = noted.promised_while;
        for name in noted.models {
            // The names were validated before they were recorded.
            let Some((weaker, stronger)) = bounds(&name) else {
                continue;
            };
            promise.models.push(weaker);
            if weaker != stronger {
                promise.proved_by_stronger.push((name, stronger));
            }
        }
        promise
    }
}
