//! Checks that every node ran until it was killed or a fault justified its exit.
//!
//! A crash is a violation. Any other exit gives `unknown`: the user must find out whether it was a
//! bug or a lack of memory or disk space. Exits that a restart policy covers are only counted, unless
//! they form a loop.

mod restarts;

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use cluster::crash::Class;
use faults::evidence::FailpointHit;
use faults::kinds::Kind;
use histories::{Event, FaultSpan, Point};
use indexmap::IndexMap;

use super::{Checker, Method, Obligation, Scope};
use crate::judge::crashes::{Incident, Standing};
use crate::judge::record::Record;
use crate::notes::Noted;
use crate::units::amount;
use restarts::Restarts;

pub(crate) const NAME: &str = "node-exits";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run(),
    concern: Some((Verdict::Unknown, Concern::Crash)),
    discharges: Some(Obligation::Exits),
    scope: Scope::WholeRun,
    method: Method::Read(node_exits),
};

/// The maximum delay between a node's exit and its detection.
pub(crate) const NOTICED_LIMIT_NS: u64 = 1_000_000_000;

/// How many different exits and reports are quoted with their lines.
const QUOTED_MAX: usize = 5;

fn node_exits(record: &Record<'_>) -> Option<Check> {
    let incidents = Incident::all(&record.nemesis, &record.faults);
    let restarts = Restarts::among(&incidents, &record.faults);
    let first = |standing| {
        incidents
            .iter()
            .find(|incident| incident.standing == standing)
    };
    let given_up = incidents.iter().find_map(|Incident { note, .. }| {
        Some(format!(
            "{} cannot start again: it exited soon after each of {} starts, so the run ended",
            note.node, note.failed_starts?
        ))
    });
    let check = match (
        first(Standing::Violation),
        first(Standing::Unexplained),
        &given_up,
    ) {
        (Some(crash), ..) => Check::invalid(NAME, crash.headline())
            .with_concern(Concern::Crash)
            .with_hint(hint(crash)),
        (_, Some(exit), _) => Check::unknown(NAME, exit.headline()).with_hint(hint(exit)),
        (.., Some(reason)) => Check::unknown(NAME, reason),
        _ => Check::valid(NAME),
    };
    let mut details = quotes(&incidents);
    details.extend(given_up.into_iter().chain(restarts.details()));
    let looped = restarts
        .worst_loop()
        .filter(|it| it.verdict > check.verdict);
    Some(looped.unwrap_or(check).with_details(details))
}

/// Returns the crash that violates this check, by itself or in a loop.
pub(crate) fn blamed<'a>(nemesis: &[Event], faults: &'a [FaultSpan]) -> Option<Incident<'a>> {
    let incidents = Incident::all(nemesis, faults);
    let loop_ns = Restarts::among(&incidents, faults).violation_ns();
    let blamed = incidents.into_iter().filter(|incident| {
        let is_in_loop = Some(incident.at_ns) == loop_ns && incident.note.crash.is_some();
        incident.standing == Standing::Violation || is_in_loop
    });
    blamed.min_by_key(|incident| incident.standing)
}

fn hint(incident: &Incident<'_>) -> String {
    let Some(crash) = &incident.note.crash else {
        return "the node's logs are in the run directory".to_owned();
    };
    match (crash.class, incident.doubt) {
        (Class::MemoryError, _) if crash.frame.is_none() => {
            "no fault justifies a memory error; a build with -fsanitize=address names its line"
                .to_owned()
        }
        (Class::MemoryError, _) => "no fault justifies a memory error".to_owned(),
        (Class::Exhaustion, _) => "see whether the machine lacked memory or disk space".to_owned(),
        (_, Some(FaultSpan { id, kind, .. })) => {
            format!("a correct node may stop too after fault {id} ({kind}); run without it to tell")
        }
        _ => "a definition can tolerate an intentional crash: see `whitewater docs health`"
            .to_owned(),
    }
}

/// Describes each node's different incidents, the gravest first. Restarts have their own lines.
fn quotes(incidents: &[Incident<'_>]) -> Vec<String> {
    let mut different: IndexMap<_, (&Incident<'_>, u64)> = IndexMap::new();
    for incident in incidents
        .iter()
        .filter(|incident| incident.note.restarted.is_none())
    {
        let identity = (incident.standing != Standing::Failpoint).then(|| incident.identity());
        let key = (incident.standing, &incident.note.node, identity);
        let (_, count) = different.entry(key).or_insert((incident, 0));
        *count = count.saturating_add(incident.count);
    }
    different.sort_by_key(|(standing, ..), _| *standing);
    let mut quoted = Vec::new();
    let lines = different
        .into_iter()
        .map(|((standing, node, identity), (incident, count))| {
            let times = amount(count, "time");
            let context = match (standing, incident.fault) {
                // The stack of a panic that was asked for says nothing.
                (Standing::Failpoint, _) => return format!("{node} exited {times} at a failpoint"),
                (Standing::Pattern, _) => format!("{standing}: "),
                (_, Some(FaultSpan { id, kind, .. })) => format!("under fault {id} ({kind}): "),
                _ => String::new(),
            };
            let is_new = incident.note.crash.is_none() || !quoted.contains(&identity);
            let text = if is_new && quoted.len() < QUOTED_MAX {
                quoted.push(identity);
                incident.note.text.clone()
            } else {
                incident.headline()
            };
            match count {
                1 => format!("{context}{text}"),
                _ => format!("{times}, the first: {context}{text}"),
            }
        });
    lines.collect()
}

/// Returns whether a correct node may give up under this fault, at the time of a note.
pub(crate) fn may_end<N>(fault: &FaultSpan, node: &str, noted: &Noted<N>) -> bool {
    let Ok(kind) = fault.kind.parse::<Kind>() else {
        return false;
    };
    let began = fault.begin.is_some_and(|begin| begin.index < noted.index);
    let hit = fault.targets.iter().any(|target| **target == *node);
    let is_in_force = |heal: Point| match kind.needs_failpoints() {
        // Only its own crash is excused. What follows the restart is what it is after.
        true => noted.index < heal.index && has_crashed(fault, node),
        // Corruption outlasts its fault. For other faults, allow for the detection delay.
        false => {
            kind.damage_lasts() || noted.time_ns <= heal.time_ns.saturating_add(NOTICED_LIMIT_NS)
        }
    };
    kind.may_excuse_exits() && hit && began && fault.heal.is_none_or(is_in_force)
}

/// Returns whether the evidence of a healed fault shows that it crashed the node at a failpoint.
pub(crate) fn has_crashed(fault: &FaultSpan, node: &str) -> bool {
    FailpointHit::on(node, &fault.heal_evidence).is_some_and(|it| it.crashed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn an_exit_explained_by_a_fault_is_excused() {
        for (kind, node, later_ms, expected) in [
            ("io-error", "n1", 0, Verdict::Valid),
            ("io-error", "n2", 0, Verdict::Unknown),
            ("slow-fsync", "n1", 0, Verdict::Unknown),
            ("io-error", "n1", 3_000, Verdict::Unknown),
            ("bit-flip", "n1", 3_000, Verdict::Valid),
            ("fd-limit", "n1", 0, Verdict::Valid),
            ("memory-limit", "n1", 0, Verdict::Valid),
            ("cpu-quota", "n1", 0, Verdict::Unknown),
        ] {
            let phase = |phase| format!("{kind} {{:id 1 :phase :{phase} :targets [:{node}]}}\n");
            let fault = ["begin", "inject", "heal"].map(phase).concat();
            let steps = format!("{fault}wait {later_ms}\nnode-exit {{:node :n1 :text :gone}}");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }

    #[test]
    fn a_node_that_is_no_member_yet_may_give_up_under_a_fault_but_not_crash() {
        let begin =
            |kind, id, more| format!("{kind} {{:id {id} :phase :begin :targets [:n1] {more}}}\n");
        let (cut, replace) = (begin("partition", 1, ""), begin("replace", 2, ""));
        let early_cut = begin("partition", 1, ":parameters {:first_start true}");
        let crash = ":crash {:message :boom :class :stop}";
        let healed = |ready| {
            format!(
                "{replace}replace {{:id 2 :phase :heal :targets [:n1] :evidence {{:n1 {{:ready {ready}}}}}}}\n{cut}"
            )
        };
        for (faults, more, expected) in [
            (healed(false), "", Verdict::Valid),
            (
                healed(false) + "role {:node :n1 :leads false}\n",
                "",
                Verdict::Unknown,
            ),
            (healed(true), "", Verdict::Unknown),
            (early_cut.clone(), "", Verdict::Valid),
            (early_cut, crash, Verdict::Invalid),
            (replace.clone() + &cut, "", Verdict::Valid),
            (replace, "", Verdict::Unknown),
            (cut, "", Verdict::Unknown),
        ] {
            let steps = format!("{faults}node-exit {{:node :n1 :text :gone :code 1 {more}}}");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }
}
