//! Checks that the followers of a cluster without faults and without traffic caught up with their leader.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::notes::groups::label;
use crate::notes::watch::Idle;
use crate::units::amount;

pub(crate) const NAME: &str = "idle";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Idle>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    method: Method::Read(idle),
};

fn idle(record: &Record<'_>) -> Option<Check> {
    let (mut count, mut longest_ms) = (0, 0);
    for noted in record.notes::<Idle>() {
        let Some(Idle {
            group,
            raft_group,
            lag,
            stall,
            basis,
        }) = noted.ok()
        else {
            return Some(Check::unknown(NAME, "its notes are malformed"));
        };
        let Some((node, position)) = lag.behind.iter().next() else {
            (count, longest_ms) = (count + 1, longest_ms.max(stall.waited_ms));
            continue;
        };
        let place = String::from_iter(
            label(group.as_deref(), raft_group.as_deref()).map(|label| label + ": "),
        );
        let found = format!(
            "{place}{node} stays behind in an idle cluster: after {} ms without a fault or an operation, it was \
             still at {position}, and its leader {} at {}",
            stall.waited_ms, lag.leader, lag.position
        );
        let check = Check::invalid(NAME, found).with_hint(
            "a leader must send missing entries and its commit index by itself, not only with the next write",
        );
        return Some(Missed::settling(Some(stall), basis).judge(record, check));
    }
    let detail = format!(
        "followers caught up {} without operations, within {longest_ms} ms",
        amount(count, "time")
    );
    Some(Check::valid(NAME).with_details(vec![detail]))
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn a_follower_that_stays_behind_is_blamed_unless_the_machine_stalled() {
        for (behind, stalled_ms, expected) in [
            ("", 9_000, Valid),
            (":n2 3", 0, Invalid),
            (":n2 3", 9_000, Unknown),
            (":n2 :x", 0, Unknown),
        ] {
            let note = format!(
                "idle {{:lag {{:leader :n1 :position 5 :behind {{{behind}}}}} :stalled_ms {stalled_ms} :waited_ms 10000}}"
            );
            assert_eq!(verdict(NAME, &note), Some(expected), "{note}");
        }
    }
}
