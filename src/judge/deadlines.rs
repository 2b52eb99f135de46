//! Withdraws a violation that rests on a deadline which the nodes had no fair chance to meet.

use checkers::{Check, Verdict};
use histories::{Event, Operations, Outcome};

use super::of_maelstrom::last;
use super::{NODES, RECOVERY, REPLICAS};
use crate::notes::stall::Stall;

/// Turns such violations into `unknown`, and keeps what they found in the details.
pub(super) fn excuse(checks: &mut [Check], nemesis: &[Event]) {
    let is_down = last(nemesis, RECOVERY)
        .and_then(|it| it.get("took_ms"))
        .is_some_and(|it| it.is_nil());
    for check in checks {
        // Each of these checks has the name of its event.
        if check.verdict != Verdict::Invalid || ![RECOVERY, NODES, REPLICAS].contains(&check.name) {
            continue;
        }
        let excused = match last(nemesis, check.name).and_then(Stall::of_event) {
            Some(stall) if stall.is_severe() => {
                let why = format!(
                    "the machine was stalled for {} of the {} ms that the nodes had",
                    stall.stalled_ms, stall.waited_ms
                );
                Check::unknown(check.name, why)
                    .with_hint("run less at the same time, such as with a lower --jobs")
            }
            _ if check.name == REPLICAS && is_down => Check::unknown(
                check.name,
                "the cluster did not recover, so a node that differs may only lag",
            ),
            _ => continue,
        };
        let found = check
            .reason
            .take()
            .into_iter()
            .chain(check.details.drain(..));
        *check = excused.with_details(found.collect());
    }
}

/// A cluster that never served cannot fail to recover. A run stops before that, but a stored one
/// may not have.
pub(super) fn excuse_unserved(checks: &mut [Check], operations: &Operations<'_>) {
    let missed = |it: &&mut Check| it.name == RECOVERY && it.verdict == Verdict::Invalid;
    if let Some(check) = checks.iter_mut().find(missed)
        && operations.iter().all(|it| it.outcome != Outcome::Ok)
    {
        let details = std::mem::take(&mut check.details);
        *check = Check::unknown(RECOVERY, "the cluster never served").with_details(details);
    }
}

#[cfg(test)]
mod tests {
    use histories::edn::parse_value;

    use super::*;
    use crate::notes::roles::tests::nemesis;

    #[test]
    fn a_cluster_that_never_served_cannot_fail_to_recover() {
        for (outcome, expected) in [("fail", Verdict::Unknown), ("ok", Verdict::Invalid)] {
            let events = ["invoke", outcome]
                .map(|kind| format!(r#"{{"process":0,"type":"{kind}","f":"write","value":1}}"#));
            let history = histories::read("it", events.join("\n").as_bytes(), None).unwrap();
            let mut checks = [Check::invalid(RECOVERY, "missed")];
            excuse_unserved(&mut checks, &history.operations());
            assert_eq!(checks[0].verdict, expected);
        }
    }

    #[test]
    fn only_a_missed_deadline_is_excused() {
        use Verdict::{Invalid, Unknown};
        let stall = |stalled, waited| format!(r#"{{"stalled_ms" {stalled} "waited_ms" {waited}}}"#);
        let took = |time| format!(r#"{{"took_ms" {time}}}"#);
        for (name, event, value, expected) in [
            (RECOVERY, RECOVERY, stall(5_000, 10_000), Unknown),
            (RECOVERY, RECOVERY, stall(4_999, 10_000), Invalid),
            (RECOVERY, RECOVERY, stall(400, 500), Invalid),
            (RECOVERY, NODES, stall(9_000, 10_000), Invalid),
            (NODES, NODES, stall(9_000, 10_000), Unknown),
            (REPLICAS, REPLICAS, stall(4_000, 5_000), Unknown),
            ("terms", RECOVERY, stall(9_000, 10_000), Invalid),
            (RECOVERY, RECOVERY, took("nil"), Invalid),
            (REPLICAS, RECOVERY, took("nil"), Unknown),
            (REPLICAS, RECOVERY, took("5"), Invalid),
        ] {
            let mut checks = [Check::invalid(name, "missed")];
            excuse(
                &mut checks,
                &[nemesis(1, event, parse_value(&value).unwrap())],
            );
            assert_eq!(checks[0].verdict, expected, "{name}: {event} {value}");
            assert_eq!(checks[0].details == ["missed"], expected == Unknown);
        }
    }
}
