//! Blames a cluster that did not form after faults in its first start.

use checkers::results::{Check, Concern};

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::notes::setup::Unformed;

pub(crate) const NAME: &str = "first-start";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Unformed>(),
    // Even if it is undecided, it says why the history has no operations.
    concern: None,
    discharges: None,
    method: Method::Read(|record| Some(first_start(record)?.with_concern(Concern::Liveness))),
};

fn first_start(record: &Record<'_>) -> Option<Check> {
    let Some(Unformed {
        why,
        logs,
        stall,
        has_exited,
        basis,
    }) = record.note()
    else {
        return Some(Check::unknown(NAME, "its note is malformed"));
    };
    let found = format!("the cluster did not form after faults in its first start: {why}");
    let tails = (logs.iter()).map(|(node, lines)| format!("the log of {node} ends with: {lines}"));
    let control = "a second cluster formed without faults".to_owned();
    let check =
        Check::invalid(NAME, found).with_details([control].into_iter().chain(tails).collect());
    Some(match has_exited {
        true => check,
        false => Missed::recovery(Some(stall), basis).judge(record, check),
    })
}

#[cfg(test)]
mod tests {
    use checkers::Verdict;

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn a_stall_excuses_a_cluster_that_did_not_form() {
        for (stalled_ms, expected) in [(0, Verdict::Invalid), (9_000, Verdict::Unknown)] {
            let note = format!(
                "unformed {{:why :x :logs {{}} :stalled_ms {stalled_ms} :waited_ms 10000}}"
            );
            assert_eq!(verdict(NAME, &note), Some(expected));
        }
    }
}
