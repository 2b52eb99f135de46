//! Client errors that are not outcomes of operations.

use std::sync::Arc;

use parking_lot::Mutex;

/// Errors in the clients themselves, such as a program that fails to start or violates the
/// protocol. A run with broken clients says nothing about the system. All clients of a run share
/// one list.
#[derive(Debug, Clone, Default)]
pub struct Complaints(Arc<Mutex<Vec<String>>>);

/// Compares by identity.
impl PartialEq for Complaints {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Complaints {}

/// Later complaints are dropped: the first few explain the problem.
const COMPLAINTS_MAX: usize = 20;

impl Complaints {
    /// Adds a complaint, unless it is a duplicate or the list is full.
    pub fn add(&self, complaint: String) {
        let mut complaints = self.0.lock();
        if complaints.len() < COMPLAINTS_MAX && !complaints.contains(&complaint) {
            complaints.push(complaint);
        }
    }

    /// Returns the first complaint, if any.
    pub fn first(&self) -> Option<String> {
        self.0.lock().first().cloned()
    }
}
