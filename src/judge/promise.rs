//! The consistency models that a history's transactions are held against.

use checkers::analyses::Consistency;
use histories::Event;

use crate::notes::{Note, setup};
use crate::plan::criteria::Criteria;

/// What the transactions must satisfy. No model at all means strict serializability.
#[derive(Debug, Default)]
pub(crate) struct Promise {
    pub models: Vec<Consistency>,
    /// The condition under which the system makes the promise.
    pub condition: Option<String>,
}

impl Promise {
    /// Returns the requested models, or else those recorded in the history.
    pub(crate) fn of(criteria: &Criteria, nemesis: &[Event]) -> Self {
        let models = criteria.consistency.clone();
        if models.is_empty() {
            return Promise::recorded(nemesis);
        }
        Promise {
            models,
            ..Promise::default()
        }
    }

    fn recorded(nemesis: &[Event]) -> Self {
        let Some(noted) = setup::Consistency::last(nemesis).and_then(|noted| noted.ok()) else {
            return Promise::default();
        };
        // The names were validated before they were recorded.
        let models = noted.models.iter().filter_map(|name| name.parse().ok());
        Promise {
            models: models.collect(),
            condition: noted.promised_while,
        }
    }
}
