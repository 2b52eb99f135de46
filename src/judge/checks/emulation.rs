//! Checks that a deterministic run has met nothing that is not emulated, and names the calls that
//! the nodes' disks have refused.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{
    Checker, Method, assertions, availability, checkpoints, drivers, failover, liveness, logs,
    node_exits, nodes, recovery, replicas,
};
use crate::judge::record::Record;
use crate::notes::files::DiskGaps;
use crate::notes::incidents::Emulation;

pub(crate) const NAME: &str = "emulation";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Emulation>() || record.has::<DiskGaps>(),
    concern: Some((Verdict::Unknown, Concern::ClientData)),
    discharges: None,
    method: Method::Read(emulation),
};

/// The checks that a correct node can fail because it needs a call. A refusal is an honest error,
/// so it never justifies a wrong answer or the loss of acknowledged data.
const HURT_BY_REFUSALS: &[&str] = &[
    assertions::NAME,
    availability::NAME,
    checkpoints::CHECK.name,
    drivers::NAME,
    failover::NAME,
    super::first_start::NAME,
    super::idle::NAME,
    super::joins::NAME,
    liveness::NAME,
    logs::NAME,
    node_exits::NAME,
    nodes::NAME,
    recovery::NAME,
    replicas::NAME,
];

/// Returns why a violation of this check may be our doing.
pub(crate) fn excuse(record: &Record<'_>, check: &str) -> Option<String> {
    if has_gaps(record) {
        return Some("a system call was not emulated, which may have caused this".to_owned());
    }
    let gaps = record.note::<DiskGaps>();
    gaps.filter(|_| HURT_BY_REFUSALS.contains(&check))?
        .into_suspicion()
}

/// Returns whether a program may have got an answer that no kernel would give.
fn has_gaps(record: &Record<'_>) -> bool {
    record.has::<Emulation>()
        && record
            .note()
            .is_none_or(|it: Emulation| !it.gaps.is_empty())
}

fn emulation(record: &Record<'_>) -> Option<Check> {
    let mut check = match record.has::<Emulation>() {
        true => of_supervisor(record),
        false => Check::valid(NAME),
    };
    // Many programs try a call and do without it, so a refusal alone is no doubt.
    let of_disks = record.note::<DiskGaps>().unwrap_or_default();
    check.details.extend(of_disks.lines());
    Some(check)
}

fn of_supervisor(record: &Record<'_>) -> Check {
    let Some(Emulation { gaps, preempted }) = record.note() else {
        return Check::unknown(NAME, "the record of the emulation is missing");
    };
    let mut gaps = gaps
        .iter()
        .map(|(what, at)| format!("{what} is not emulated, and failed at {at}"));
    let check = match gaps.next() {
        Some(first) => Check::unknown(NAME, first).with_hint("run without --deterministic"),
        None => Check::valid(NAME),
    };
    let preempted = preempted.map(|at| {
        format!(
            "a replay may differ: a loop had to be preempted by force after {at} \
             (hint: let it sleep or yield while it waits)"
        )
    });
    check.with_details(gaps.chain(preempted).collect())
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use crate::judge::tests::verdict;

    #[test]
    fn a_refused_call_may_explain_an_outage_but_no_breach_of_safety() {
        for (gap, check, expected) in [
            ("tmpfile", "recovery", Unknown),
            ("tmpfile", "terms", Invalid),
            ("tmpfile", "emulation", Valid),
            ("no-relay", "recovery", Invalid),
        ] {
            let steps = format!(
                "
                n1 write 1
                role {{:node :n1 :leads true :term 1 :term_is_kept true}}
                role {{:node :n2 :leads true :term 1 :term_is_kept true}}
                recovery {{:limit_ms 9 :took_ms nil}}
                disk-gaps {{:{gap} [:n1]}}"
            );
            assert_eq!(verdict(check, &steps), Some(expected), "{gap} {check}");
        }
    }
}
