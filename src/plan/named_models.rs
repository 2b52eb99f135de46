//! Maps Maelstrom's consistency model names to the models that the checker decides.

use checkers::Consistency::{self, *};
use checkers::Verdict;
use checkers::results::Check;

/// Each row has model names, a weaker bound and a stronger bound. If the bounds are equal, the
/// names are aliases for that model.
const OTHERS: [(&str, Consistency, Consistency); 15] = [
    ("PL-1", ReadUncommitted, ReadUncommitted),
    ("PL-2", ReadCommitted, ReadCommitted),
    ("PL-2.99", RepeatableRead, RepeatableRead),
    ("PL-SI", SnapshotIsolation, SnapshotIsolation),
    ("PL-3 conflict-serializable 1SR", Serializable, Serializable),
    (
        "PL-SS strong-serializable",
        StrictSerializable,
        StrictSerializable,
    ),
    ("PRAM", Pram, Pram),
    ("monotonic-atomic-view", ReadCommitted, ReadAtomic),
    (
        "cursor-stability PL-CS monotonic-view PL-2L consistent-view PL-2+ forward-consistent-view PL-FCV \
         monotonic-snapshot-read PL-MSR",
        ReadCommitted,
        SnapshotIsolation,
    ),
    (
        "causal-cerone parallel-snapshot-isolation prefix update-atomic ROLA",
        ReadAtomic,
        SnapshotIsolation,
    ),
    (
        "update-serializable PL-3U view-serializable",
        ReadCommitted,
        Serializable,
    ),
    (
        "session-serializable",
        Serializable,
        StrongSessionSerializable,
    ),
    (
        "strong-session-read-uncommitted strong-session-PL-1 sequential",
        ReadUncommitted,
        StrongSessionSerializable,
    ),
    (
        "strong-read-uncommitted strong-PL-1 linearizable",
        ReadUncommitted,
        StrictSerializable,
    ),
    (
        "strong-session-read-committed strong-session-PL-2 strong-read-committed strong-PL-2",
        ReadCommitted,
        StrictSerializable,
    ),
];

/// Returns the weaker and stronger bounds of the named model. A history that violates the weaker
/// bound violates the model. One that satisfies the stronger bound satisfies it.
pub fn bounds(name: &str) -> Option<(Consistency, Consistency)> {
    let other = OTHERS
        .iter()
        .find(|(names, ..)| names.split(' ').any(|it| it == name));
    let other = other.map(|(_, weaker, stronger)| (*weaker, *stronger));
    name.parse().ok().map(|model| (model, model)).or(other)
}

/// If `check` passed the weaker bound, checks the stronger one. The verdict is unknown if only the
/// weaker bound holds.
pub(crate) fn settle(
    check: &mut Check,
    name: &str,
    stronger: Consistency,
    against_stronger: impl FnOnce() -> Check,
) {
    if check.verdict != Verdict::Valid {
        return;
    }
    match against_stronger().reason {
        None => check
            .details
            .push(format!("{name} holds, since {stronger} does")),
        Some(why) => {
            check.verdict = Verdict::Unknown;
            check.reason = Some(format!(
                "{name} can only be shown by way of {stronger}, and against that: {why}"
            ));
        }
    }
}
