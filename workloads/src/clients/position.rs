//! Builds log positions in the same way for all clients.

use histories::Position;

/// Builds the position of a response. Omits `as_of` for a stale read, where it guarantees nothing.
pub(crate) fn log_position(change: Option<u64>, as_of: Option<u64>, stale: bool) -> Position {
    Position {
        change,
        as_of: as_of.filter(|_| !stale),
        stale,
    }
}
