//! The ids of a node, in a system that gives each added member a new one.

use std::collections::BTreeSet;

use parking_lot::Mutex;

/// What the lists of members have told about one node's ids.
#[derive(Default)]
pub(super) struct Ids {
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    current: Option<String>,
    removed: BTreeSet<String>,
}

impl Ids {
    /// Takes in the node's id in a list. Returns whether it is a member's. A node that lags may
    /// still list an id that was removed, and that does not count.
    pub(crate) fn read(&self, id: Option<&str>) -> bool {
        let mut known = self.known.lock();
        let id = id.filter(|id| !known.removed.contains(*id));
        known.current = id.map(str::to_owned).or(known.current.take());
        id.is_some()
    }

    /// Returns the id to remove. It stays known after a removal whose answer was lost.
    pub(crate) fn current(&self) -> Option<String> {
        self.known.lock().current.clone()
    }

    /// Takes in that the node's removal is confirmed.
    pub(crate) fn retire(&self) {
        let Known { current, removed } = &mut *self.known.lock();
        removed.extend(current.take());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_list_does_not_bring_a_removed_id_back() {
        let ids = Ids::default();
        let read = |id| (ids.read(id), ids.current().unwrap_or_default());
        assert_eq!(read(Some("7")), (true, "7".to_owned()));
        assert_eq!(read(None), (false, "7".to_owned()));
        ids.retire();
        assert_eq!(read(Some("7")), (false, String::new()));
        assert_eq!(read(Some("9")), (true, "9".to_owned()));
        assert_eq!(read(Some("7")), (false, "9".to_owned()));
    }
}
