//! The operations on a set.

use std::sync::Arc;

use histories::Value;

/// An element of one of the sets.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Element {
    /// The key of the set, or nil if the history has no keys.
    pub set: Value,
    /// The element.
    pub value: Value,
}

/// An operation on a set.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum SetOp {
    /// Added the element, whether or not it was present.
    Add(Element),
    /// Added the element, which was absent.
    AddNew(Element),
    /// Removed the element, whether or not it was present.
    Remove(Element),
    /// Removed the element, which was present.
    RemoveFound(Element),
    /// Found the element present (`true`) or absent.
    Contains(Element, bool),
    /// A full read: the key of the set and its elements, sorted.
    ReadAll(Value, Arc<[Value]>),
}

impl SetOp {
    /// Returns the operation's element, or `None` for a full read.
    pub(crate) fn element(&self) -> Option<&Element> {
        match self {
            SetOp::Add(element)
            | SetOp::AddNew(element)
            | SetOp::Remove(element)
            | SetOp::RemoveFound(element)
            | SetOp::Contains(element, _) => Some(element),
            SetOp::ReadAll(..) => None,
        }
    }

    /// Returns the set and the elements of a full read.
    pub(super) fn full_read(&self) -> Option<(&Value, &[Value])> {
        match self {
            SetOp::ReadAll(set, elements) => Some((set, elements)),
            _ => None,
        }
    }

    /// Returns whether it is an operation on this set.
    pub(super) fn is_on(&self, set: &Value) -> bool {
        match self {
            SetOp::ReadAll(other, _) => other == set,
            op => op.element().is_some_and(|element| element.set == *set),
        }
    }
}

impl Element {
    pub(super) fn of(set: &Value, value: &Value) -> Self {
        let (set, value) = (set.clone(), value.clone());
        Element { set, value }
    }
}
