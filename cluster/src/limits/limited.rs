//! The node that a limit applies to, and the numbers in a limit's evidence.

use std::io;
use std::time::Instant;

use histories::Value;

use super::cgroup::Group;
use crate::process::scope::{Process, Scope};

/// The node that a limit applies to.
pub(crate) struct Limited<'a> {
    pub name: &'a str,
    /// The token for cgroup names. Without it no cgroups are created.
    pub token: Option<&'a str>,
    /// Its processes, while it runs.
    pub scope: Option<&'a Scope>,
    /// Its count of unexpected exits.
    pub exit_count: u64,
}

impl Limited<'_> {
    pub(super) fn processes(&self) -> io::Result<Vec<Process>> {
        self.scope.map_or(Ok(Vec::new()), Scope::processes)
    }

    /// Returns a copy for a second limit. If the first limit's `group` is exclusive, the copy has
    /// no token, so that the processes are not moved out of that group.
    pub(super) fn for_second_limit(&self, group: Option<&Group>) -> Self {
        let must_stay = group.is_some_and(Group::is_exclusive);
        Limited {
            token: self.token.filter(|_| !must_stay),
            ..*self
        }
    }
}

/// Converts a count to an evidence value.
pub(super) fn number(count: u64) -> Value {
    Value::Int(i64::try_from(count).unwrap_or(i64::MAX))
}

pub(super) fn elapsed_ms(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX)
}
