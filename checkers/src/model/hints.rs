//! What the hints of a model return.

use histories::Value;
use rustc_hash::FxHashSet;

/// The result of the hint `Model::touches`. Each pair is a location and a value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Touches {
    /// The values that the operation requires.
    pub(crate) finds: Vec<(Value, Value)>,
    /// The values that it writes.
    pub(crate) leaves: Vec<(Value, Value)>,
}

/// The effect of an operation on a container, as returned by the hint `Model::moves`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Moves {
    /// Inserts this value.
    Puts(Value),
    /// Removes this value, which must be present.
    Takes(Value),
    /// Removes one value. Does nothing if the container is empty.
    TakesAny,
}

/// A lasting effect of an update, or an observation of such effects. See the hint `Model::marks`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Marks {
    /// The update adds this element. Later observations contain it unless it was removed.
    Adds(Value),
    /// The update may remove this element.
    Removes(Value),
    /// The observation found these elements, and no others.
    Finds {
        /// The elements.
        elements: Vec<Value>,
        /// Whether they are in order of their addition, and none was ever removed.
        in_order: bool,
    },
    /// The update set this level. No later observation finds a lower one.
    Leaves(i128),
    /// The observation found this level.
    Level(i128),
}

impl Marks {
    /// Returns whether this mark comes from an observation.
    pub(crate) fn is_seen(&self) -> bool {
        matches!(self, Marks::Finds { .. } | Marks::Level(_))
    }

    /// The elements that were found.
    pub(crate) fn set(&self) -> Option<FxHashSet<&Value>> {
        match self {
            Marks::Finds { elements, .. } => Some(elements.iter().collect()),
            _ => None,
        }
    }

    /// Returns whether this observation misses an effect that an earlier operation had or observed.
    /// The elements in `removed` may have been removed and do not count.
    pub(crate) fn is_behind(&self, earlier: &Marks, removed: &FxHashSet<Value>) -> bool {
        match (self, earlier) {
            (
                Marks::Finds {
                    elements,
                    in_order: true,
                },
                Marks::Finds {
                    elements: earlier,
                    in_order: true,
                },
            ) => !elements.starts_with(earlier),
            (
                Marks::Finds { .. },
                Marks::Finds {
                    elements: earlier, ..
                },
            ) => {
                let found = self.set().unwrap_or_default();
                let mut kept = earlier.iter().filter(|element| !removed.contains(element));
                kept.any(|element| !found.contains(element))
            }
            (Marks::Finds { elements, .. }, Marks::Adds(element)) => {
                !removed.contains(element) && !elements.contains(element)
            }
            (Marks::Level(found), Marks::Level(earlier) | Marks::Leaves(earlier)) => {
                found < earlier
            }
            _ => false,
        }
    }
}

/// The result of the hint `Model::monitor`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Monitored {
    /// The history is linearizable.
    Linearizable,
    /// A linearization, as indexes into the history. It has all completed operations and some with
    /// an unknown outcome. The caller verifies it by replaying it.
    Ordered(Vec<usize>),
    /// The history is not linearizable: the operations at these indexes contradict each other, even
    /// if all other updates get an unknown outcome and all other observers are removed.
    Violated(Vec<usize>),
    /// The history is not linearizable, and its shortest non-linearizable prefix ends when this
    /// operation returns. The operations that contradict it are not known.
    ViolatedAt(usize),
}

/// What an external model's own search has made of a part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Proposal {
    /// A linearization, as indexes of the part's calls.
    Order(Vec<usize>),
    /// It has tried every order in vain.
    Refuted,
    /// It has given up.
    Undecided,
}
