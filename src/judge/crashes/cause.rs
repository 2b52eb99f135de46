//! The one rule by which a fault excuses an exit, a crash report, a failure line or an assertion:
//! the failure must name the fault's error.

use std::collections::BTreeSet;

use faults::evidence::{DiskHits, FailpointHit, Parameters, became_ready, empties_nodes};
use faults::kinds::{Family, FaultError, Kind};
use faults::target::FileOperation;
use histories::{Event, FaultSpan, Point, from_value};

use crate::judge::spans::hits;
use crate::notes::roles::RoleChange;
use crate::notes::watch::Checkpoint;
use crate::notes::{Note, Noted};

/// The maximum delay between a node's exit and its detection.
pub(crate) const NOTICED_LIMIT_NS: u64 = 1_000_000_000;

/// After a fault, a joining node may find no peer for this long, since they may have to start.
const PEERS_RETURN_NS: u64 = 10_000_000_000;

/// What a fault has to do with a failure of a process that it hit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// It made a call fail or damaged a file, but the failure does not name that. This is `unknown`.
    Possible,
    /// The failure names its error.
    Named,
    /// It is a failpoint that crashed the node.
    Ordered,
}

impl Cause {
    /// Returns the fault that explains best a failure that names these errors, among those that hit its process.
    pub(crate) fn among<'a>(
        hits: impl Iterator<Item = &'a FaultSpan>,
        node: &str,
        named: &BTreeSet<FaultError>,
    ) -> Option<(Cause, &'a FaultSpan)> {
        let causes = hits.filter_map(|fault| Some((Cause::of(fault, node, named)?, fault)));
        causes.max_by_key(|(cause, _)| *cause)
    }

    pub(crate) fn of(fault: &FaultSpan, node: &str, named: &BTreeSet<FaultError>) -> Option<Self> {
        if has_crashed(fault, node) {
            return Some(Cause::Ordered);
        }
        let kind = fault.kind.parse::<Kind>().ok()?;
        let error = kind.error()?;
        let may_have_failed_a_call = match DiskHits::on(node, &fault.heal_evidence) {
            Some(disk) => disk.hits > 0,
            // The kernel does not count the calls that a limit refuses.
            None => kind.family() == Family::Resource || fault.effective != Some(false),
        };
        // A file that cannot be read looks damaged. One that is damaged would also stop the node's next start.
        let fails_reads = kind == Kind::IoError
            && fault.parameters.get("operation").and_then(from_value) == Some(FileOperation::Read);
        let is_named = named.contains(&error) || fails_reads && named.contains(&FaultError::Damage);
        // A node can see a full disk without a failed call.
        if is_named && (may_have_failed_a_call || error == FaultError::NoSpace) {
            return Some(Cause::Named);
        }
        may_have_failed_a_call.then_some(Cause::Possible)
    }
}

/// Returns whether a fault is in force on a node at the time of a note.
pub(crate) fn is_in_force<N>(fault: &FaultSpan, node: &str, noted: &Noted<N>) -> bool {
    let Ok(kind) = fault.kind.parse::<Kind>() else {
        return false;
    };
    let began = fault.begin.is_some_and(|begin| begin.index < noted.index);
    let hit = hits(fault, node);
    let lasts = |heal: Point| match kind.needs_failpoints() {
        // What follows the restart is what a failpoint is after.
        true => noted.index < heal.index,
        // Corruption outlasts its fault. For other faults, allow for the detection delay.
        false => {
            kind.damage_lasts() || noted.time_ns <= heal.time_ns.saturating_add(NOTICED_LIMIT_NS)
        }
    };
    hit && began && fault.heal.is_none_or(lasts)
}

/// Returns whether the evidence of a healed fault shows that it crashed the node at a failpoint.
fn has_crashed(fault: &FaultSpan, node: &str) -> bool {
    FailpointHit::on(node, &fault.heal_evidence).is_some_and(|it| it.crashed)
}

/// Returns a fault that may have kept the peers from a node that was not yet a member. Such a node may
/// have to ask them before it can start at all.
pub(super) fn hindrance_of_newcomer<'a, N>(
    nemesis: &[Event],
    faults: &'a [FaultSpan],
    node: &str,
    exit: &Noted<N>,
) -> Option<&'a FaultSpan> {
    let mut earlier = faults
        .iter()
        .filter(|fault| fault.begin.is_some_and(|begin| begin.index < exit.index));
    let is_recent = |fault: &FaultSpan, limit_ns: u64| {
        (fault.heal).is_none_or(|heal| exit.time_ns <= heal.time_ns.saturating_add(limit_ns))
    };
    let renews_it = |fault: &FaultSpan| empties_nodes(fault) && hits(fault, node);
    let renewal = earlier.clone().rfind(|fault| renews_it(fault));
    match renewal.is_some_and(|renewal| !has_joined(nemesis, renewal, node, exit.index)) {
        true => earlier.rfind(|fault| !renews_it(fault) && is_recent(fault, PEERS_RETURN_NS)),
        false => earlier.find(|fault| {
            Parameters::of(&fault.parameters).first_start && is_recent(fault, NOTICED_LIMIT_NS)
        }),
    }
}

/// Returns whether a node that this fault emptied was seen to serve before the event with this index.
fn has_joined(nemesis: &[Event], renewal: &FaultSpan, node: &str, index: u64) -> bool {
    let Some(heal) = renewal.heal.filter(|heal| heal.index < index) else {
        return false;
    };
    let is_between = |other: u64| (heal.index..index).contains(&other);
    let is_answer = |poll: RoleChange| poll.node.as_deref() == Some(node) && poll.leads.is_some();
    became_ready(renewal, node)
        || Checkpoint::all(nemesis).any(|checkpoint| is_between(checkpoint.index))
        || RoleChange::all(nemesis)
            .any(|poll| is_between(poll.index) && poll.ok().is_some_and(is_answer))
}
