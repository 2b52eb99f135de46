//! Runs all checks on a history and builds the report. The worst verdict wins.

use std::collections::HashSet;
use std::path::Path;
use std::time::Instant;

use checkers::{
    Analysis, AnalysisContext, Cancel, Check, Consistency, Contention, JudgeError, Limits,
    ModelKind, Report, Verdict,
};
use histories::{Encoding, Event, FaultSpan, History, Operations, Position, RunInfo, Value};

use crate::judge::coverage::{KindCoverage, coverage};
pub use crate::notes::roles::LEADER;
use crate::plan::criteria::Criteria;
use crate::plan::of_maelstrom::SYSTEM;
use crate::plan::{Plan, named_models};
use crate::units::ms;

pub(crate) mod certificates;
pub(crate) mod coverage;
mod deadlines;
pub(crate) mod diagnosis;
mod environment;
mod exits;
mod failover;
pub(crate) mod live;
mod logs;
pub(crate) mod losses;
mod nodes;
pub mod of_maelstrom;
pub(crate) mod outcome;
pub(crate) mod parts;
mod protocol;
pub(crate) mod terms;
pub(crate) mod violations;

/// The nemesis event for an unexpected node exit: value `{node, text}`. `died_of` is the fault
/// that ended the node after it was healed.
pub const NODE_EXIT: &str = "node-exit";
/// The nemesis event for failures in node logs: value `{count, lines, unread}`. Each line is
/// `{text, count}`. If a fault explains a line, `under` names it and the line is not counted.
/// Recorded only if the system definition has failure patterns.
pub const LOG_FAILURES: &str = "log-failures";
/// The nemesis event for the durability mode of fault-injecting disks, if used: value `strict` or
/// `ordered`.
pub const DISK: &str = "disk";
/// The nemesis event for the SQL of transactions. Its value is a
/// [`Script`](workloads::clients::sql::Script).
pub const SQL: &str = "sql";
/// The nemesis event after which the state no longer changes: value `{keys, nodes}`, plus
/// `{digests, unasked, positions, advancing, quiet_ms}` if nodes report state digests.
pub const REPLICAS: &str = "replicas";
/// The nemesis event for cluster recovery: value `{limit_ms, took_ms}`. `decides` is false if
/// recovery does not affect the verdict.
pub const RECOVERY: &str = "recovery";
/// The nemesis event for a run whose faults are meant to force a failover: value `{election_ms}`,
/// if that is known.
pub(crate) const FAILOVER: &str = "failover";
/// The nemesis event for a run that lost a host or a node program and stopped. Its value is the
/// reason.
pub const CUT_SHORT: &str = "cut-short";
/// The nemesis event for node health after healing: value
/// `{limit_ms, problems, logs, without_data}`. `problems` maps each node to why it does not serve,
/// or to nil. `logs` has the log tails of suspect nodes. `without_data` lists the nodes that wrote
/// nothing to disk.
pub const NODES: &str = "nodes";
/// The nemesis event that ties a packet capture to the run's time: value `{zero_unix_us}`.
pub const CAPTURE: &str = "capture";
/// The nemesis event for a disturbance that no fault caused. Its value is a sentence.
pub const DISTURBANCE: &str = "disturbance";

/// Returns the requested consistency models, or else those recorded in the history.
pub(crate) fn consistency(criteria: &Criteria, nemesis: &[Event]) -> Vec<Consistency> {
    match criteria.consistency.is_empty() {
        true => of_maelstrom::consistency(nemesis),
        false => criteria.consistency.clone(),
    }
}

/// A report, and how long it took to make.
#[derive(Debug)]
pub struct Judged {
    /// The results of the checks.
    pub report: Report,
    /// The coverage of each fault kind. Empty for a foreign history or one without faults.
    pub coverage: Vec<KindCoverage>,
    /// The message counts of a Maelstrom run.
    pub messages: Option<Value>,
    /// How long the checks took, in milliseconds.
    pub elapsed_ms: u64,
}

/// Judges a history.
///
/// If the header marks the history as a Whitewater run, this also checks that the cluster recovered
/// and that no node exited unexpectedly.
///
/// # Errors
/// Fails if the model does not support an operation or the initial value.
pub fn judge(
    history: &History,
    criteria: &Criteria,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judged, JudgeError> {
    let start = Instant::now();
    let operations = history.operations();
    let run = history.header.run.as_ref();
    let faults = history.faults();
    let is_maelstrom = run.is_some_and(|run| run.system == SYSTEM);
    let contention = match is_maelstrom {
        true => Contention::InTurn,
        false => Contention::Together,
    };
    let nemesis: Vec<Event> = history.events.nemesis().collect();
    let demanded = run.map(|run| protocol::demanded(run, &nemesis));
    let mut checks = vec![checkers::assumptions(
        &operations,
        &faults,
        demanded.as_ref(),
        contention,
    )];
    if let Some(run) = run {
        checks.extend(checks_of_run(&operations, &nemesis, &faults));
        checks.extend(checkers::replicas(&operations, &nemesis, &faults));
        deadlines::excuse(&mut checks, &nemesis);
        // Maelstrom's clients have no settings to get wrong, so silence is the nodes' own.
        if !is_maelstrom {
            deadlines::excuse_unserved(&mut checks, &operations);
        }
        checks.extend(failover::failover(run, &nemesis, &faults));
    }
    checks.extend(of_maelstrom::availability(&nemesis, &operations));
    let consistency = consistency(criteria, &nemesis);
    // All checks share the time.
    let left = || Limits {
        time_ms: limits.time_ms.saturating_sub(ms(start.elapsed())),
        ..*limits
    };
    let judgement = match &criteria.model {
        Some(model) => Some(checkers::linearizability(
            &operations,
            model,
            &left(),
            cancel,
        )?),
        None => None,
    };
    // Linearizability under the bank model implies the invariants of the bank check.
    let of_bank = criteria
        .model
        .as_ref()
        .filter(|model| model.kind == ModelKind::Bank);
    let limits = &left();
    let context = AnalysisContext {
        initial: criteria.initial.as_ref(),
        linearizable: judgement
            .as_ref()
            .filter(|_| of_bank.is_some())
            .map(|one| one.check.verdict),
        settled_index: of_maelstrom::settled_index(&nemesis),
        consistency: &consistency,
        limits,
        cancel,
    };
    let (keys, counterexample) = match judgement {
        Some(judgement) => {
            checks.push(judgement.check);
            // The model of sets judges elements, or all sets as one.
            let is_set = criteria
                .model
                .as_ref()
                .is_some_and(|it| it.kind == ModelKind::Set);
            (
                if is_set {
                    distinct_keys(&operations)
                } else {
                    judgement.keys
                },
                judgement.counterexample,
            )
        }
        None if criteria.has_transactions() => (keys_of_transactions(&operations), None),
        None => (distinct_keys(&operations), None),
    };
    let promised_while = of_maelstrom::promised_while(&nemesis);
    let promised_while = promised_while.filter(|_| criteria.consistency.is_empty());
    checks.extend(criteria.analyses.iter().map(|analysis| {
        let mut check = analysis.check(&operations, &context);
        if check.verdict == Verdict::Invalid {
            check.details.extend(promised_while.clone());
            // In a Maelstrom run, `protocol::amend` may still withdraw the verdict.
            if !is_maelstrom {
                cancel.note_violation();
            }
        }
        if analysis.is_of_transactions() && criteria.consistency.is_empty() {
            for (name, stronger) in of_maelstrom::proved_by_stronger(&nemesis) {
                let context = AnalysisContext {
                    consistency: &[stronger],
                    ..context
                };
                named_models::settle(&mut check, name, stronger, || {
                    analysis.check(&operations, &context)
                });
            }
        }
        check
    }));
    if run.is_some() && !is_maelstrom && criteria.has_transactions() {
        checks.push(checkers::durability(&operations, &nemesis));
    }
    // A system that only marks its stale reads names no positions.
    let names = |(_, position): (usize, Position)| position.change.or(position.as_of).is_some();
    let has_positions = run.is_some() && history.events.log_positions().any(names);
    if has_positions && !criteria.analyses.contains(&Analysis::Positions) {
        checks.push(Analysis::Positions.check(&operations, &context));
    }
    if criteria.model.is_none() && criteria.analyses.is_empty() {
        let reason = "the workload has neither a model nor a check";
        checks.push(Check::unknown("criteria", reason));
    }
    if let (Some(run), true) = (run, is_maelstrom) {
        protocol::amend(&mut checks, run, &nemesis);
    }
    let mut report = Report::new(operations.len() as u64, keys, checks, counterexample);
    let leading = report.leading().map(|check| check.name);
    if let (Verdict::Invalid, Some(run)) = (report.verdict, run) {
        let checks = &mut report.checks;
        if let Some(violation) = checks.iter_mut().find(|it| Some(it.name) == leading) {
            violation.details.extend(losses::losses(&nemesis, &faults));
        }
        // A violation does not need full fault coverage, especially if it stopped the run.
        let without_faults = RunInfo {
            faults: Vec::new(),
            ..run.clone()
        };
        checks[0] = checkers::assumptions(&operations, &faults, Some(&without_faults), contention);
    }
    let elapsed_ms = ms(start.elapsed());
    Ok(Judged {
        report,
        coverage: coverage(history),
        messages: of_maelstrom::messages(&nemesis),
        elapsed_ms,
    })
}

/// The checks that judge a run as a whole. Their verdicts do not depend on which part of a long
/// history is loaded, or are made from the counts of all parts.
const OF_WHOLE_RUN: [&str; 8] = [
    "node-exits",
    "logs",
    "environment",
    "nodes",
    "terms",
    "recovery",
    FAILOVER,
    of_maelstrom::AVAILABILITY,
];

/// Runs the cluster health checks that apply to every workload.
fn checks_of_run(
    operations: &Operations<'_>,
    nemesis: &[Event],
    faults: &[FaultSpan],
) -> Vec<Check> {
    let recovery = checkers::recovery(nemesis).map(|mut check| {
        if check.verdict == Verdict::Invalid {
            check
                .details
                .extend(nodes::last_errors(operations, nemesis));
        }
        check
    });
    let has_recovered = recovery
        .as_ref()
        .is_some_and(|it| it.verdict == Verdict::Valid);
    let mut checks = vec![exits::node_exits(nemesis, faults)];
    checks.extend(logs::logs(nemesis));
    checks.extend(environment::environment(nemesis));
    checks.extend(nodes::nodes(operations, nemesis, faults));
    checks.extend(terms::terms(nemesis, faults, has_recovered));
    checks.push(recovery.unwrap_or_else(|| {
        let reason = "the run ended before recovery could be checked";
        Check::unknown("recovery", reason)
    }));
    checks
}

/// Judges a run's history by the limits and the criteria of its plan.
///
/// # Errors
/// Fails if the plan's model is unknown or does not support the history's operations.
pub fn judge_by_plan(history: &History, plan: &Plan) -> Result<Judged, String> {
    let criteria = Criteria::of_plan(plan)?;
    judge(history, &criteria, &limits(plan), &Cancel::new()).map_err(|error| error.to_string())
}

/// Reads and judges a run's history file, except for the parts that were decided `early`. Returns
/// only one part of a long history.
pub(crate) fn judge_file(
    path: &Path,
    plan: &Plan,
    early: parts::Early,
) -> Result<(History, Judged), String> {
    let (criteria, limits) = (Criteria::of_plan(plan)?, limits(plan));
    if criteria.is_by_key()
        && let Some((parts, decided)) = early.finish(path, &limits)?
    {
        return parts::judge_parts(parts, &decided, &criteria, &limits, &Cancel::new());
    }
    let format = Encoding::from(plan.history_format).format();
    let history = histories::read_file(path, Some(format)).map_err(|error| error.to_string())?;
    let judged = judge_by_plan(&history, plan)?;
    Ok((history, judged))
}

/// Returns the limits of the checks of a run.
pub(crate) fn limits(plan: &Plan) -> Limits {
    Limits {
        time_ms: plan.check.time_limit_ms,
        memory_bytes: plan.check.memory_limit_mib.saturating_mul(1 << 20),
        ..Limits::default()
    }
}

fn distinct_keys(operations: &Operations<'_>) -> u64 {
    let keys = (0..operations.len()).map(|number| operations.packed(number).key);
    keys.collect::<HashSet<_>>().len() as u64
}

/// Counts the distinct keys in the transactions' steps.
fn keys_of_transactions(operations: &Operations<'_>) -> u64 {
    let events = operations.events();
    let invoked =
        (0..operations.len()).map(|number| events.values()[operations.positions(number).0]);
    let steps = invoked
        .filter_map(|steps| events.list(steps))
        .flat_map(|steps| steps.iter());
    let keys = steps.filter_map(|step| events.list(step)?.get(1));
    keys.collect::<HashSet<_>>().len() as u64
}

/// Returns the unexercised fault kinds if they are the only obstacle to a valid verdict. A kind is
/// exercised if it took effect while an operation was in flight.
pub fn lacking_kinds(history: &History, judged: &Judged) -> Vec<String> {
    let (checks, run) = (&judged.report.checks, history.header.run.as_ref());
    let undecided = checks
        .iter()
        .filter(|check| check.verdict != Verdict::Valid);
    let (Some(run), Some(1), Some(assumptions)) = (run, Some(undecided.count()), checks.first())
    else {
        return Vec::new();
    };
    let without_faults = RunInfo {
        faults: Vec::new(),
        ..run.clone()
    };
    let (operations, faults) = (history.operations(), history.faults());
    let of_rest = checkers::assumptions(
        &operations,
        &faults,
        Some(&without_faults),
        Contention::Together,
    );
    if assumptions.verdict == Verdict::Valid || of_rest.verdict != Verdict::Valid {
        return Vec::new();
    }
    let is_exercised = |kind: &&String| {
        judged
            .coverage
            .iter()
            .any(|it| it.kind == **kind && it.is_exercised())
    };
    run.faults
        .iter()
        .filter(|kind| !is_exercised(kind))
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {
    use checkers::{ModelOptions, NilReads};
    use histories::{EventType, Header, Process};

    use super::*;

    fn event(index: u64, process: Process, kind: EventType, f: &str, value: Value) -> Event {
        Event {
            index,
            time_ns: index,
            process,
            kind,
            f: f.into(),
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        }
    }

    fn verdict(events: Vec<Event>, run: bool) -> Report {
        let run = run.then(RunInfo::default);
        let history = History {
            header: Header { run },
            events: events.into(),
            ..History::default()
        };
        let model = ModelOptions {
            nil_reads: NilReads::Observe,
            ..ModelOptions::new(ModelKind::Register)
        };
        judge(
            &history,
            &Criteria::of_model(model),
            &Limits::default(),
            &Cancel::new(),
        )
        .expect("a register's")
        .report
    }

    #[test]
    fn an_empty_history_is_never_valid() {
        assert_eq!(verdict(Vec::new(), false).verdict, Verdict::Unknown);
        assert_eq!(verdict(Vec::new(), true).verdict, Verdict::Unknown);
    }

    #[test]
    fn without_criteria_the_verdict_is_unknown() {
        let client = Process::Client(0);
        let events = vec![
            event(0, client, EventType::Invoke, "generate", Value::Nil),
            event(1, client, EventType::Ok, "generate", 1.into()),
        ];
        let history = History {
            events: events.into(),
            ..History::default()
        };
        let judged = |criteria: &Criteria| {
            let judged = judge(&history, criteria, &Limits::default(), &Cancel::new());
            judged.expect("no model").report.verdict
        };
        assert_eq!(judged(&Criteria::default()), Verdict::Unknown);
        let unique = Criteria {
            analyses: vec![Analysis::UniqueIds],
            ..Criteria::default()
        };
        assert_eq!(judged(&unique), Verdict::Valid);
    }

    #[test]
    fn an_unexpected_node_exit_gives_unknown() {
        let client = Process::Client(0);
        let mut events = vec![
            event(0, client, EventType::Invoke, "write", 1.into()),
            event(1, client, EventType::Ok, "write", 1.into()),
        ];
        assert_eq!(verdict(events.clone(), false).verdict, Verdict::Valid);
        let exit = Value::Map(vec![(
            "text".into(),
            "node n1 ended; its last lines:\n  | log".into(),
        )]);
        events.push(event(2, Process::Nemesis, EventType::Info, NODE_EXIT, exit));
        let report = verdict(events, true);
        let check = report
            .checks
            .iter()
            .find(|check| check.name == "node-exits");
        let check = check.expect("made for every run");
        assert_eq!(check.verdict, Verdict::Unknown);
        assert_eq!(check.reason.as_deref(), Some("node n1 ended"));
    }

    #[test]
    fn an_exit_explained_by_a_fault_is_excused() {
        let fault = |kind: &str, phase: &str, node: &str| {
            Value::Map(vec![
                ("id".into(), 1.into()),
                ("phase".into(), phase.into()),
                ("kind".into(), kind.into()),
                ("targets".into(), Value::List(vec![node.into()])),
            ])
        };
        let exit = Value::Map(vec![
            ("node".into(), "n1".into()),
            ("text".into(), "x".into()),
        ]);
        let rows = [
            ("io-error", "n1", 5, true),
            ("io-error", "n2", 5, false),
            ("slow-fsync", "n1", 5, false),
            ("io-error", "n1", 3_000_000_000, false),
            ("bit-flip", "n1", 3_000_000_000, true),
            ("fd-limit", "n1", 5, true),
            ("memory-limit", "n1", 5, true),
            ("cpu-quota", "n1", 5, false),
        ];
        for (kind, node, time_ns, excused) in rows {
            let nemesis = |index, time_ns, f: &str, value| Event {
                time_ns,
                ..event(index, Process::Nemesis, EventType::Info, f, value)
            };
            let events = vec![
                nemesis(0, 0, kind, fault(kind, "begin", node)),
                nemesis(1, 1, kind, fault(kind, "inject", node)),
                nemesis(2, 2, kind, fault(kind, "heal", node)),
                nemesis(3, time_ns, NODE_EXIT, exit.clone()),
            ];
            let report = verdict(events, true);
            let check = report
                .checks
                .iter()
                .find(|check| check.name == "node-exits");
            let check = check.expect("made for every run");
            let is_valid = check.verdict == Verdict::Valid;
            assert_eq!(is_valid, excused, "{kind} on {node}, {time_ns} ns");
            // The exit is listed either way.
            let text = match excused {
                true => format!("under fault 1 ({kind}): x"),
                false => "x".to_owned(),
            };
            assert_eq!(check.details, [text]);
        }
    }
}
