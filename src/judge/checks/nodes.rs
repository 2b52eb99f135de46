//! Checks that every node serves after healing, unless its disk was corrupted.

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use faults::kinds::Kind;
use histories::{Operations, Outcome};

use super::{Checker, Method, Obligation};
use crate::judge::record::Record;
use crate::judge::rules::{Missed, RUN_LESS};
use crate::judge::spans::{hits, is};
use crate::notes::ending::{Nodes, Recovery};
use crate::notes::incidents::{NodeExit, Severity};
use crate::notes::roles::Roles;
use crate::units::amount;

pub(crate) const NAME: &str = "nodes";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Nodes>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: Some(Obligation::Readiness),
    method: Method::Read(nodes),
};

/// The minimum number of requests before a node is reported as acknowledging none.
const ASKED_MIN: u64 = 20;

fn nodes(record: &Record<'_>) -> Option<Check> {
    let Some(noted) = record.note::<Nodes>() else {
        return Some(Check::unknown(NAME, "the nodes' reports are missing"));
    };
    let refused = refused(&record.operations);
    let (mut dead, mut details, mut cause) = (Vec::new(), Vec::new(), None);
    let (mut starved, mut slow) = (Vec::new(), Vec::new());
    for (node, why) in noted.problems.iter() {
        let Some(why) = why else {
            let but = refused.get(node).map_or_else(String::new, |count| {
                format!(", and acknowledged none of {}", amount(*count, "operation"))
            });
            details.push(match noted.unclear.get(node) {
                Some(why) => format!("{node} may not serve: {why}"),
                None if noted.unheard.iter().any(|it| it == node) => {
                    format!("{node} is up, but no answer shows that it serves{but}")
                }
                None => format!("{node} serves{but}"),
            });
            continue;
        };
        let is_damaged =
            (record.faults.iter()).any(|it| is(it, Kind::damage_lasts) && hits(it, node));
        let damaged = if is_damaged {
            ", and its data was damaged"
        } else {
            ""
        };
        details.push(format!("{node} does not serve{damaged}: {why}"));
        let last = noted.logs.get(node);
        details.extend(last.map(|lines| format!("its log ends with: {lines}")));
        if !is_damaged && noted.starved.iter().any(|it| it == node) {
            starved.push(node);
        } else if !is_damaged
            && noted.late.iter().any(|late| late == node)
            && answers_others(record, node)
        {
            slow.push(node);
        } else if !is_damaged {
            let line = last.and_then(|lines| gravest(lines));
            let error = NodeExit::error_at_start(&record.nemesis, node);
            let error = error.map(|error| format!("{node} exits at its start, after {error}"));
            cause = cause.or(error).or(line.map(String::from));
            dead.push(node);
        }
    }
    let check = match &dead[..] {
        [] if !starved.is_empty() => {
            let reason = format!(
                "the probe of {} ran out of time, but the machine was overloaded",
                starved.join(", ")
            );
            Check::unknown(NAME, reason).with_hint(RUN_LESS)
        }
        [] if !slow.is_empty() => {
            let reason = format!(
                "the probe of {} ran out of time, but other requests were answered",
                slow.join(", ")
            );
            Check::unknown(NAME, reason)
                .with_hint("give `ready.ask` a request that takes under 5 s")
        }
        [] => match noted.unclear.iter().next() {
            Some((node, why)) => {
                let reason = format!(
                    "{node} served before, but was not seen to after the last fault: {why}"
                );
                let check = Check::unknown(NAME, reason);
                match record.conventions.has_client_settings {
                    true => check.with_hint("add `ask` under [ready], with a request that a healthy follower answers too"),
                    false => check.with_hint("a higher --rate shows how healthy followers answer"),
                }
            }
            None => Check::valid(NAME),
        },
        dead => {
            let do_not = match dead.len() {
                1 => "does not",
                _ => "do not",
            };
            let cause = cause.map_or_else(String::new, |line| format!(": {line}"));
            // The run ends its wait early if a node cannot start.
            let waited = match noted.stall {
                Some(stall) if stall.waited_ms < noted.limit_ms => String::new(),
                _ => format!(" {} ms", noted.limit_ms),
            };
            let reason = format!(
                "{} {do_not} serve{waited} after every fault was healed{cause}",
                dead.join(", ")
            );
            let check = Check::invalid(NAME, reason);
            check.with_hint("the nodes' logs are in the run directory, under nodes")
        }
    };
    let check = check.with_details(details);
    Some(match dead.iter().any(|node| has_exited(record, node)) {
        true => check,
        false => Missed::recovery(noted.stall, noted.basis).judge(record, check),
    })
}

/// Returns whether a node has exited since the ending started it. More time would not have helped it.
fn has_exited(record: &Record<'_>, node: &str) -> bool {
    let healed = record.faults.iter().filter_map(|it| it.heal);
    let healed_ns = healed.map(|it| it.time_ns).max().unwrap_or(0);
    let ending_ns = record.notes::<Recovery>().last().and_then(|noted| {
        let waited_ms = noted.note.ok()?.stall?.waited_ms;
        noted.time_ns.checked_sub(waited_ms.checked_mul(1_000_000)?)
    });
    let is_own = |it: &NodeExit| it.node == node && it.died_of.is_none();
    let exits = record
        .notes()
        .filter(|it| it.note.as_ref().is_ok_and(is_own));
    let exits = Vec::from_iter(exits.map(|it| it.time_ns).filter(|it| *it > healed_ns));
    // The start is not recorded. It lies before a second exit, and before the wait for recovery.
    exits.len() > 1 || ending_ns.is_some_and(|at_ns| exits.iter().any(|it| *it > at_ns))
}

/// Returns the gravest of a log's last lines. That a peer is out of reach explains nothing.
fn gravest(lines: &str) -> Option<&str> {
    let graded = lines
        .split(" | ")
        .filter_map(|line| Some((Severity::of(line)?, line)));
    let (severity, line) = graded.min_by_key(|(severity, _)| *severity)?;
    (severity != Severity::Connection).then_some(line)
}

/// Returns the request count of each node that got at least `ASKED_MIN` and acknowledged none.
fn refused(operations: &Operations<'_>) -> BTreeMap<String, u64> {
    let mut asked: BTreeMap<String, (u64, u64)> = BTreeMap::new();
    for operation in operations.iter() {
        let Some(node) = operation.node else { continue };
        let (all, ok) = asked.entry(node.to_string()).or_default();
        *all += 1;
        *ok += u64::from(operation.outcome == Outcome::Ok);
    }
    let refused = asked
        .into_iter()
        .filter(|(_, (all, ok))| *ok == 0 && *all >= ASKED_MIN);
    refused.map(|(node, (all, _))| (node, all)).collect()
}

/// Returns whether a node told its role in the end, or answered or redirected a client after its probe.
fn answers_others(record: &Record<'_>, node: &str) -> bool {
    let probed = record
        .notes::<Nodes>()
        .last()
        .map_or(u64::MAX, |noted| noted.index);
    let groups = record.groups.iter();
    let roles = groups.flat_map(|group| Roles::of_group(&record.nemesis, group).said);
    let last_role = roles.rev().find(|role| role.node == node);
    last_role.is_some_and(|role| role.answers)
        || record.operations.iter().any(|operation| {
            let mut asked = operation.path.iter().chain(&operation.node);
            operation.outcome == Outcome::Ok
                && operation.invoked.index > probed
                && asked.any(|name| **name == *node)
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::{results, verdict};

    #[test]
    fn the_reason_has_only_a_wait_that_took_place_and_the_error_of_a_failed_start() {
        for (exit, waited_ms, expected) in [
            (
                "",
                5_001,
                "n1 does not serve 5000 ms after every fault was healed",
            ),
            (
                ":failed_starts 3",
                700,
                "n1 does not serve after every fault was healed: n1 exits at its start, after OSError",
            ),
        ] {
            let checks = results(&format!(
                "node-exit {{:node :n1 :text :ended :error {{:message :OSError :class :stop}} {exit}}}\n\
                 nodes {{:problems {{:n1 :refused}} :limit_ms 5000 :stalled_ms 0 :waited_ms {waited_ms}}}"
            ));
            let check = checks.iter().find(|check| check.name == NAME).unwrap();
            assert_eq!(check.reason.as_deref(), Some(expected));
        }
    }

    #[test]
    fn a_node_that_may_not_serve_again_is_no_pass() {
        for (more, expected, detail) in [
            (":unclear {:n1 :why}", Verdict::Unknown, "n1 may not serve"),
            (":unheard [:n1]", Verdict::Valid, "n1 is up, but"),
            ("", Verdict::Valid, "n1 serves"),
        ] {
            let checks = results(&format!("nodes {{:problems {{:n1 nil}} {more}}}"));
            let check = checks.iter().find(|check| check.name == NAME).unwrap();
            assert_eq!(check.verdict, expected);
            assert!(check.details[0].starts_with(detail), "{check:?}");
        }
    }

    #[test]
    fn the_reason_quotes_no_debug_line() {
        let checks = results(
            r#"nodes {:problems {:n1 :refused} :logs {:n1 "[DBG] read error | [WRN] load failed"}}"#,
        );
        let check = checks.iter().find(|check| check.name == NAME).unwrap();
        assert!(
            check
                .reason
                .as_ref()
                .unwrap()
                .ends_with("healed: [WRN] load failed"),
            "{check:?}"
        );
    }

    #[test]
    fn a_probe_that_an_overloaded_machine_starved_blames_no_node() {
        for (starved, expected) in [(":n1 :n2", Verdict::Unknown), (":n1", Verdict::Invalid)] {
            let steps = format!("nodes {{:problems {{:n1 :late :n2 :late}} :starved [{starved}]}}");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }

    #[test]
    fn a_slow_probe_blames_no_node_that_answers_others() {
        for (late, sequel, expected) in [
            (":n1", "n1 read nil -> 1", Verdict::Unknown),
            (":n1", "role {:node :n1 :leads false}", Verdict::Unknown),
            (":n1", "n2 read nil -> 1", Verdict::Invalid),
            ("", "n1 read nil -> 1", Verdict::Invalid),
        ] {
            let steps =
                format!("n1 write 1\nnodes {{:problems {{:n1 :why}} :late [{late}]}}\n{sequel}");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }
}
