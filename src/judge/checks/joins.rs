//! Objects to a change of members that never ends, although the cluster serves.
//!
//! A mistake in the definition's requests looks the same. So the system is blamed only if those
//! requests have worked before.

use checkers::Verdict;
use checkers::results::{Check, Concern};
use faults::evidence::{confirmation, has_rejoined};
use faults::kinds::Kind;
use faults::target::Part;
use histories::FaultSpan;

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::judge::spans::{hits, is};
use crate::notes::ending::Unjoined;

pub(crate) const NAME: &str = "joins";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Unjoined>(),
    // Even if it is undecided, it says why the node's other checks are.
    concern: None,
    discharges: None,
    method: Method::Read(|record| Some(joins(record).with_concern(Concern::Liveness))),
};

/// Returns whether a node is outside the cluster, and the system is not known to be at fault.
pub(crate) fn is_undecided(record: &Record<'_>) -> bool {
    record.has::<Unjoined>() && joins(record).verdict == Verdict::Unknown
}

fn kind_of(fault: &FaultSpan) -> Option<Kind> {
    fault.kind.parse().ok()
}

/// Returns the fault that last took this node out of the cluster.
pub(crate) fn last_change<'a>(faults: &'a [FaultSpan], node: &str) -> Option<&'a FaultSpan> {
    (faults.iter()).rfind(|fault| is(fault, Kind::needs_membership) && hits(fault, node))
}

fn joins(record: &Record<'_>) -> Check {
    let Some((node, note)) =
        (record.note::<Unjoined>()).and_then(|note| Some((note.nodes.first()?.clone(), note)))
    else {
        return Check::unknown(NAME, "its note is malformed");
    };
    let last_change = last_change(&record.faults, &node);
    let why = String::from_iter(
        (note.refusal.clone())
            .or_else(|| refusal(last_change?, &node))
            .map(|why| format!(": {why}")),
    );
    let found = format!(
        "{node} never joined the cluster again, although the cluster served and was asked for {} ms{why}",
        note.stall.waited_ms
    );
    let has_worked = last_change.is_some_and(|stuck| {
        let mut alike = record
            .faults
            .iter()
            .filter(|fault| fault.kind == stuck.kind && fault.id != stuck.id);
        kind_of(stuck).is_some_and(|kind| note.rejoined.contains(&kind))
            || alike.any(|fault| fault.effective == Some(true) && has_rejoined(fault))
    });
    if record
        .faults
        .iter()
        .filter_map(kind_of)
        .any(Kind::loses_synced_data)
    {
        Check::unknown(NAME, found)
            .with_hint("a node may refuse to go on without what it had synced")
    } else if has_worked {
        let check = Check::invalid(NAME, found)
            .with_details(vec!["the same requests have worked before".to_owned()]);
        Missed::recovery(Some(note.stall), note.basis).judge(record, check)
    } else {
        Check::unknown(NAME, found).with_hint(
            "no node has joined in this way before, so the requests under [members] may be wrong; \
             `whitewater doctor --system` tries them",
        )
    }
}

/// Returns what the cluster answered when the fault was to be healed.
fn refusal(fault: &FaultSpan, node: &str) -> Option<String> {
    match fault.heal_evidence.get(node) {
        Some(report) => confirmation(report, node, Part::Voter)
            .err()
            .map(String::from),
        None => Some(
            fault
                .error
                .as_ref()?
                .1
                .get("errors")?
                .as_list()?
                .first()?
                .as_text()?
                .to_owned(),
        ),
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown};

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn the_system_is_blamed_only_if_the_requests_have_worked_before() {
        let change = |kind: &str, id: u64, members: &str| {
            format!(
                "{kind} {{:id {id} :phase :heal :targets [:n2] :effective true \
                 :evidence {{:n2 {{:agreed true :members [{members}] :learners []}}}}}}\n"
            )
        };
        let damage = "bit-flip {:id 3 :phase :begin :targets [:n1]}\n";
        for (before, rejoined, expected) in [
            (String::new(), "", Unknown),
            (change("member-change", 1, ":n1 :n2"), "", Invalid),
            (change("member-change", 1, ":n1"), "", Unknown),
            (change("replace", 1, ":n1 :n2"), "", Unknown),
            (String::new(), ":member-change", Invalid),
            (String::new(), ":replace", Unknown),
            (damage.to_owned(), ":member-change", Unknown),
        ] {
            let steps = format!(
                "{before}{}recovery {{:limit_ms 9 :took_ms 1}}\n\
                 unjoined {{:nodes [:n2] :rejoined [{rejoined}] :stalled_ms 0 :waited_ms 9}}\n\
                 replicas {{:digests {{}} :positions {{:n1 9 :n2 3}} :behind [:n2]}}",
                change("member-change", 2, ":n1")
            );
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
            assert_eq!(verdict("replicas", &steps), Some(expected), "{steps}");
        }
    }
}
