//! Fault coverage: how often each fault kind took effect, and how many operations and leader
//! changes coincided with it.

pub(crate) mod aims;
mod states;

use std::collections::BTreeMap;
use std::ops::Range;

use faults::evidence::Parameters;
use histories::{Event, FaultSpan, History, Operations};
use serde::Serialize;

use crate::notes::drivers::TestEnded;
use crate::notes::roles::Roles;

/// A leader change is attributed to a fault that is active or was healed at most this long before.
/// Elections take time and are observed with a delay.
const AFTERMATH_MS: u64 = 1_000;

/// The coverage of one fault kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct KindCoverage {
    /// The kind.
    pub kind: String,
    /// How often it was injected.
    pub injected: u64,
    /// How often its evidence shows an effect.
    pub effective: u64,
    /// The number of operations that overlapped an effective fault. Without any, that of tests.
    pub overlapped: u64,
    /// The number of leader changes during an effective fault or within a second after it.
    pub leader_changes: u64,
}

impl KindCoverage {
    /// Returns whether a fault of this kind took effect while an operation was in flight.
    pub(crate) fn is_exercised(&self) -> bool {
        self.effective > 0 && self.overlapped > 0
    }
}

/// Returns the coverage of each injected fault kind, sorted by name.
pub(crate) fn coverage(history: &History) -> Vec<KindCoverage> {
    among(
        &history.operations(),
        &history.faults(),
        &Vec::from_iter(history.events.nemesis()),
    )
}

pub(super) fn among(
    operations: &Operations<'_>,
    faults: &[FaultSpan],
    nemesis: &[Event],
) -> Vec<KindCoverage> {
    let tests_ns = TestEnded::spans_ns(nemesis);
    let mut kinds: BTreeMap<&str, Vec<&FaultSpan>> = BTreeMap::new();
    for fault in faults.iter().filter(|fault| fault.inject.is_some()) {
        kinds.entry(&fault.kind).or_default().push(fault);
    }
    let changes_ns = Roles::aimed_at(nemesis).changes_ns();
    let cover = |(kind, spans): (&str, Vec<&FaultSpan>)| {
        let effective: Vec<&FaultSpan> = spans
            .iter()
            .copied()
            .filter(|span| span.effective == Some(true))
            .collect();
        KindCoverage {
            kind: kind.to_owned(),
            injected: spans.len() as u64,
            effective: effective.len() as u64,
            overlapped: match operations.is_empty() {
                true => overlapped_tests(&effective, &tests_ns),
                false => overlapped(&effective, operations),
            },
            leader_changes: changes_ns
                .iter()
                .filter(|at_ns| effective.iter().any(|span| is_attributed_to(span, **at_ns)))
                .count() as u64,
        }
    };
    kinds.into_iter().map(cover).collect()
}

fn is_attributed_to(span: &FaultSpan, at_ns: u64) -> bool {
    super::spans::overlaps(span, at_ns.saturating_sub(AFTERMATH_MS * 1_000_000), at_ns)
}

/// Counts the operations that overlap any of these faults.
fn overlapped(spans: &[&FaultSpan], operations: &Operations<'_>) -> u64 {
    let in_force = merged(
        spans,
        operations
            .iter()
            .next()
            .map_or(0, |first| first.invoked.index),
    );
    let touches = |number: &usize| {
        let operation = operations.packed(*number);
        let ends = operation.ended.map_or(u64::MAX, |ended| ended.index);
        // The ranges are sorted and disjoint, so check only the first to end after the invocation.
        let next = in_force.partition_point(|(_, heal)| *heal < operation.invoked.index);
        in_force
            .get(next)
            .is_some_and(|(inject, _)| *inject <= ends)
    };
    (0..operations.len()).filter(touches).count() as u64
}

/// Counts the starts of tests that overlap any of these faults.
fn overlapped_tests(spans: &[&FaultSpan], tests_ns: &[Range<u64>]) -> u64 {
    let meets = |span: &FaultSpan, test: &Range<u64>| {
        span.acts_from()
            .is_some_and(|from| from.time_ns <= test.end)
            && (span.heal.is_none_or(|it| test.start <= it.time_ns)
                || Parameters::of(&span.parameters).first_start)
    };
    let met = tests_ns
        .iter()
        .filter(|test| spans.iter().any(|span| meets(span, test)));
    met.count() as u64
}

/// Merges the spans into sorted, disjoint index ranges.
fn merged(spans: &[&FaultSpan], first_invocation: u64) -> Vec<(u64, u64)> {
    let range = |span: &&FaultSpan| {
        let inject = span.acts_from()?.index;
        let heal = span.heal.map_or(u64::MAX, |heal| heal.index);
        Some(match Parameters::of(&span.parameters).first_start {
            // No operation can meet the first start, so the first one stands in.
            true => (inject, heal.max(first_invocation)),
            false => (inject, heal),
        })
    };
    let mut ranges: Vec<(u64, u64)> = spans.iter().filter_map(range).collect();
    ranges.sort_unstable();
    let mut merged: Vec<(u64, u64)> = Vec::new();
    for (inject, heal) in ranges {
        match merged.last_mut() {
            Some((_, end)) if inject <= *end => *end = heal.max(*end),
            _ => merged.push((inject, heal)),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use histories::{Event, EventType, Fault, FaultPhase, Header, Process, Value};

    use super::*;

    /// Each row is one event: `CLIENT invoke`, `CLIENT ok`, `ID kind inject|heal effect` or
    /// `leader N`.
    fn check(rows: &str, expected: &str) {
        let events: Vec<Event> = (0..).zip(rows.split("; ")).map(event).collect();
        let history = History {
            header: Header::default(),
            events: events.into(),
            ..History::default()
        };
        let found: Vec<String> = coverage(&history)
            .iter()
            .map(|kind| {
                let KindCoverage {
                    kind,
                    injected,
                    effective,
                    overlapped,
                    leader_changes,
                } = kind;
                format!("{kind} {injected} {effective} {overlapped} {leader_changes}")
            })
            .collect();
        assert_eq!(found.join("; "), expected, "{rows}");
    }

    /// The event of a row; rows are 100 ms apart.
    fn event((index, row): (u64, &str)) -> Event {
        let words: Vec<&str> = row.split(' ').collect();
        let time_ns = index * 100_000_000;
        let plain = |process, kind, f: &str, value| Event {
            index,
            time_ns,
            process,
            kind,
            f: f.into(),
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        };
        match words[..] {
            ["leader", node] => {
                let value = vec![("leader".into(), node.into()), ("term".into(), 1.into())];
                plain(
                    Process::Nemesis,
                    EventType::Info,
                    "leader",
                    Value::Map(value),
                )
            }
            [client, phase] => {
                let process = Process::Client(client.parse().expect("a number"));
                let kind = match phase {
                    "invoke" => EventType::Invoke,
                    _ => EventType::Ok,
                };
                plain(process, kind, "write", 1.into())
            }
            [id, kind, phase, effect] => {
                let phase = match phase {
                    "begin" => FaultPhase::Begin,
                    "inject" => FaultPhase::Inject,
                    _ => FaultPhase::Heal,
                };
                let fault = Fault {
                    id: id.parse().expect("a number"),
                    kind: kind.into(),
                    phase,
                    targets: vec!["n1".into()],
                    parameters: Value::Nil,
                    evidence: Value::Nil,
                    effective: Some(effect == "yes"),
                };
                fault.to_event(index, time_ns)
            }
            _ => panic!("{row}"),
        }
    }

    #[test]
    fn only_effective_faults_count_operations_and_leader_changes() {
        check("1 invoke; 1 ok", "");
        check(
            "1 invoke; 7 kill inject yes; 1 ok; 7 kill heal yes; 1 invoke; 1 ok",
            "kill 1 1 1 0",
        );
        check(
            "7 kill inject no; 1 invoke; 1 ok; 7 kill heal no; leader n2",
            "kill 1 0 0 0",
        );
        // Overlapping faults count an operation once. An unhealed fault lasts to the end.
        check(
            "1 kill inject yes; 2 kill inject yes; 1 invoke; 1 kill heal yes; 1 ok; 2 invoke",
            "kill 2 2 2 0",
        );
        check(
            "1 kill inject yes; 1 kill heal yes; 3 invoke; 3 ok",
            "kill 1 1 0 0",
        );
    }

    #[test]
    fn an_operation_overlaps_a_command_that_still_runs() {
        let rows = "1 command begin no; 1 invoke; 1 ok; 1 command inject yes; 1 command heal yes";
        check(rows, "command 1 1 1 0");
        check(&rows.replace("command", "kill"), "kill 1 1 0 0");
    }

    #[test]
    fn a_leader_change_during_injection_is_attributed_to_the_fault() {
        check(
            "leader n1; 1 kill begin no; leader n2; 1 kill inject yes; 1 invoke; 1 kill heal yes",
            "kill 1 1 1 1",
        );
    }

    #[test]
    fn a_leader_change_is_attributed_up_to_a_second_after_healing() {
        // The first leader is no change; the second comes 200 ms after the heal, the third 1.2 s.
        let rest = "1 kill inject yes; 1 kill heal yes";
        check(
            &format!("leader n1; {rest}; 1 invoke; leader n2"),
            "kill 1 1 0 1",
        );
        let long = "1 invoke; 1 ok; ".repeat(6);
        check(
            &format!("leader n1; {rest}; {long}leader n3"),
            "kill 1 1 0 0",
        );
        check(
            &format!("leader n1; {long}leader n3; {rest}"),
            "kill 1 1 0 0",
        );
    }
}
