//! Checks that every node ran until it was killed, or stopped for a declared reason or a fault's error.
//!
//! `crashes.rs` classifies each exit and crash report. Plain exits that a restart policy covers are only
//! counted, unless they form a loop.

mod restarts;

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use cluster::crash::{Class, Fate};
use histories::{Event, FaultSpan};
use indexmap::IndexMap;

use super::{Checker, Method, Obligation};
use crate::judge::crashes::{Incident, Standing};
use crate::judge::record::Record;
use crate::notes::incidents::UnsearchedLog;
use crate::units::amount;
use restarts::Restarts;

pub(crate) const NAME: &str = "node-exits";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run(),
    concern: Some((Verdict::Unknown, Concern::Crash)),
    discharges: Some(Obligation::Exits),
    method: Method::Read(node_exits),
};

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
            .with_hint(hint(record, crash)),
        (_, Some(exit), _) => Check::unknown(NAME, exit.headline()).with_hint(hint(record, exit)),
        (.., Some(reason)) => Check::unknown(NAME, reason),
        _ => match record.note() {
            Some(UnsearchedLog(why)) => Check::unknown(
                NAME,
                format!("a crash report may have been missed in {why}"),
            ),
            None => Check::valid(NAME),
        },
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

fn hint(record: &Record<'_>, incident: &Incident<'_>) -> String {
    let crash = incident.note.crash.as_ref();
    let why = match (crash.map(|crash| crash.class), incident.fault) {
        (Some(Class::MemoryError), _) if crash.is_some_and(|crash| crash.frame.is_none()) => {
            "no fault justifies a memory error; a build with -fsanitize=address names its line"
                .into()
        }
        (Some(Class::MemoryError), _) => "no fault justifies a memory error".into(),
        (Some(Class::Warning), _) => "no fault justifies a sanitizer's report".into(),
        (_, Some(FaultSpan { id, kind, .. })) => format!(
            "a correct node may stop after fault {id} ({kind}), but this one did not name that \
             fault's error as its reason"
        ),
        (Some(Class::Exhaustion), _) => {
            "see whether the machine lacked memory or disk space".into()
        }
        _ if incident.fate == Fate::Unseen => {
            "the report does not show whether the program caught it".into()
        }
        _ => "the node's logs are in the run directory".to_owned(),
    };
    match incident
        .pattern()
        .filter(|_| record.conventions.has_client_settings)
    {
        Some(pattern) => tolerating(&why, "crashes.tolerate", &pattern),
        None => why,
    }
}

/// Ends a hint with the line of a definition that lists this pattern.
pub(super) fn tolerating(why: &str, field: &str, pattern: &str) -> String {
    let patterns = toml::Value::from(vec![pattern]);
    format!("{why}. If it is intended, declare it in the definition:\n{field} = {patterns}")
}

/// Describes each node's different incidents, the gravest first. Restarts have their own lines.
fn quotes(incidents: &[Incident<'_>]) -> Vec<String> {
    let mut different: IndexMap<_, (&Incident<'_>, u64)> = IndexMap::new();
    for incident in incidents
        .iter()
        .filter(|incident| !incident.is_counted_as_restart())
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
                (Standing::Fault, Some(FaultSpan { id, kind, .. })) => {
                    format!("under fault {id} ({kind}): ")
                }
                (_, Some(FaultSpan { id, kind, .. })) => format!("after fault {id} ({kind}): "),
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
