//! Checks that every node joined the cluster and serves again after healing.

use std::collections::BTreeMap;

use checkers::Check;
use faults::Kind;
use histories::{Event, FaultSpan, Operations, Outcome, Value};

use super::NODES;
use crate::notes::roles::Roles;
use crate::units::amount;

const NAME: &str = "nodes";

/// The minimum number of requests before a node is reported as acknowledging none.
const ASKED_MIN: u64 = 20;

/// Checks that every node serves after healing, unless its disk was corrupted. If nodes report
/// their leader, also checks that each one led or followed at some point.
pub(super) fn nodes(
    operations: &Operations<'_>,
    nemesis: &[Event],
    faults: &[FaultSpan],
) -> Option<Check> {
    let event = nemesis.iter().find(|event| &*event.f == NODES)?;
    let Some(Value::Map(problems)) = event.value.get("problems") else {
        return Some(Check::unknown(NAME, "the nodes' reports are missing"));
    };
    let logs = event.value.get("logs");
    let unjoined = unjoined(&Roles::among(nemesis));
    let refused = refused(operations);
    let (mut dead, mut details, mut cause) = (Vec::new(), Vec::new(), None);
    for (node, why) in problems {
        let node = node.as_text().unwrap_or_default();
        let Some(why) = why.as_text() else {
            let but = match (unjoined.contains(&node.to_owned()), refused.get(node)) {
                (true, _) => ", and never led or followed a leader".to_owned(),
                (_, Some(count)) => {
                    format!(", and acknowledged none of {}", amount(*count, "operation"))
                }
                _ => String::new(),
            };
            details.push(format!("{node} serves{but}"));
            continue;
        };
        let damages = |fault: &&FaultSpan| fault.kind.parse() == Ok(Kind::BitFlip);
        let mut damages = faults.iter().filter(damages);
        let is_damaged = damages.any(|fault| fault.targets.iter().any(|it| **it == *node));
        let damaged = if is_damaged {
            ", and its data was damaged"
        } else {
            ""
        };
        details.push(format!("{node} does not serve{damaged}: {why}"));
        let last = logs
            .and_then(|logs| logs.get(node))
            .and_then(Value::as_text);
        details.extend(last.map(|lines| format!("its log ends with: {lines}")));
        if !is_damaged {
            let line =
                last.and_then(|lines| lines.split(" | ").find(|line| looks_like_error(line)));
            cause = cause.or(line);
            dead.push(node);
        }
    }
    let check = match (&dead[..], &unjoined[..]) {
        ([], []) => Check::valid(NAME),
        ([], unjoined) => {
            let reason = format!(
                "{} never led or followed a leader: the cluster may have been smaller than it seems",
                unjoined.join(", ")
            );
            Check::unknown(NAME, reason)
                .with_hint("see in the nodes' logs whether they have joined")
        }
        (dead, _) => {
            let limit_ms = event.value.get("limit_ms").and_then(Value::as_int);
            let do_not = match dead.len() {
                1 => "does not",
                _ => "do not",
            };
            let cause = cause.map_or_else(String::new, |line| format!(": {line}"));
            let reason = format!(
                "{} {do_not} serve {} ms after every fault was healed{cause}",
                dead.join(", "),
                limit_ms.unwrap_or(0)
            );
            let check = Check::invalid(NAME, reason);
            check.with_hint("the nodes' logs are in the run folder, under nodes")
        }
    };
    Some(check.with_details(details))
}

/// Returns whether a log line looks like an error message.
fn looks_like_error(line: &str) -> bool {
    let line = line.to_lowercase();
    ["panic", "fatal", "error", "cannot", "failed"]
        .iter()
        .any(|word| line.contains(word))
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

/// Returns the responsive nodes that never led or followed. Empty if no node reports its leader.
fn unjoined(roles: &Roles) -> Vec<String> {
    let mut belongs: BTreeMap<&str, bool> = BTreeMap::new();
    for role in roles.said.iter().filter(|role| role.answers) {
        *belongs.entry(&role.node).or_default() |= role.leads || role.follows.is_some();
    }
    if roles.said.iter().all(|role| role.follows.is_none()) {
        return Vec::new();
    }
    let unjoined = belongs.into_iter().filter(|(_, belongs)| !belongs);
    unjoined.map(|(node, _)| node.to_owned()).collect()
}

/// Returns each node's last error and log tail, to help explain a failed recovery.
pub(super) fn last_errors(operations: &Operations<'_>, nemesis: &[Event]) -> Vec<String> {
    let mut answers: BTreeMap<String, String> = BTreeMap::new();
    for operation in operations.iter().filter(|it| it.outcome != Outcome::Ok) {
        if let (Some(node), Some(error)) = (operation.node, operation.error) {
            answers.insert(node.to_string(), error.to_string());
        }
    }
    let event = nemesis.iter().find(|event| &*event.f == NODES);
    let logs = match event.and_then(|event| event.value.get("logs")) {
        Some(Value::Map(logs)) => &logs[..],
        _ => &[],
    };
    let answers = answers.into_iter();
    let answers = answers.map(|(node, error)| format!("{node} last answered a client: {error}"));
    let logs = logs.iter().filter_map(|(node, lines)| {
        let (node, lines) = (node.as_text()?, lines.as_text()?);
        Some(format!("the log of {node} ends with: {lines}"))
    });
    answers.chain(logs).collect()
}

#[cfg(test)]
mod tests {
    use checkers::Verdict;
    use histories::History;

    use super::*;
    use crate::notes::roles::ROLE;
    use crate::notes::roles::tests::nemesis;

    fn event(f: &str, value: Vec<(Value, Value)>) -> Event {
        nemesis(9, f, Value::Map(value))
    }

    fn judged(events: &[Event]) -> Option<Check> {
        nodes(&History::default().operations(), events, &[])
    }

    fn nodes_event(why: Value) -> Event {
        let problems = vec![("n1".into(), Value::Nil), ("n2".into(), why)];
        event(
            NODES,
            vec![
                ("limit_ms".into(), 10_000.into()),
                ("problems".into(), Value::Map(problems)),
                (
                    "logs".into(),
                    Value::Map(vec![("n2".into(), "panic: gone | bye".into())]),
                ),
            ],
        )
    }

    #[test]
    fn a_node_that_does_not_come_back_is_a_violation() {
        let check = judged(&[nodes_event(Value::Nil)]).expect("a check");
        assert_eq!(check.verdict, Verdict::Valid);
        assert_eq!(check.details, ["n1 serves", "n2 serves"]);
        let check = judged(&[nodes_event("connection refused".into())]).expect("a check");
        assert_eq!(check.verdict, Verdict::Invalid);
        let reason = "n2 does not serve 10000 ms after every fault was healed: panic: gone";
        assert_eq!(check.reason.as_deref(), Some(reason));
        assert_eq!(
            check.details[1..],
            [
                "n2 does not serve: connection refused",
                "its log ends with: panic: gone | bye"
            ]
        );
        assert_eq!(judged(&[]), None);
    }

    #[test]
    fn a_node_that_never_had_a_leader_may_not_belong_to_the_cluster() {
        let role = |node: &str, follows: Option<&str>| {
            let mut fields = vec![("node".into(), node.into()), ("leads".into(), false.into())];
            fields.extend(follows.map(|leader| ("follows".into(), leader.into())));
            event(ROLE, fields)
        };
        let verdict = |follows| {
            let events = [
                nodes_event(Value::Nil),
                role("n1", Some("n3")),
                role("n2", None),
                role("n2", follows),
            ];
            judged(&events).expect("a check").verdict
        };
        assert_eq!(verdict(None), Verdict::Unknown);
        assert_eq!(verdict(Some("n3")), Verdict::Valid);
        // The check does not apply if no node reports its leader.
        let silent = [nodes_event(Value::Nil), role("n1", None), role("n2", None)];
        assert_eq!(judged(&silent).expect("a check").verdict, Verdict::Valid);
    }
}
