//! The text report, for a 100-column terminal.

use std::borrow::Cow;
use std::fmt::Write;
use std::ops::Range;

use checkers::{Check, Counterexample, Report, Verdict};
use histories::{History, Operation, Outcome, Point, RunInfo};

use super::context::{describe_fault, describe_operation, faults_between};
use super::transactions::Violation;
use super::{messages, operations};
use crate::judge::coverage::KindCoverage;
use crate::judge::diagnosis::diagnose;
use crate::judge::{DISK, Judged};
use crate::notes::roles::{Leader, Roles};
use crate::notes::versions::{VersionSpan, told, told_at, versions};
use crate::notice::UnavailableFault;
use crate::terminal::{COLUMNS, hanging, harmless, one_line, one_message, shortened, width};
use crate::units::amount;

/// The maximum width of an operation's timeline.
const LANE_COLUMNS_MAX: usize = 22;
/// The minimum width of the timeline, used if the other columns leave little room.
const LANE_COLUMNS_MIN: usize = 8;
/// Columns for a client, and for a node.
const NAME_COLUMNS_MAX: usize = 16;
/// Columns between two cells.
const SPACE: usize = 2;
/// Columns for a key.
const KEY_COLUMNS_MAX: usize = 50;
/// The maximum number of counterexample rows. Those nearest to the culprit are shown.
const ROWS_MAX: usize = 40;
/// Columns for an operation in words.
const OPERATION_COLUMNS_MAX: usize = 32;

/// Columns for a statement with its result, over several lines.
const STATEMENT_COLUMNS_MAX: usize = 270;

/// Run metadata for the report. Empty if a history was checked without a run.
#[derive(Debug, Default)]
pub struct Context<'a> {
    /// The run folder, for a run.
    pub run: Option<String>,
    /// The path of the HTML report, if it was written.
    pub report: Option<String>,
    /// The replay command.
    pub again: Option<String>,
    /// Whether the run stopped early.
    pub stopped: bool,
    /// Whether it stopped because the live check found a violation.
    pub at_violation: bool,
    /// The failure that stopped the run, if any. A failed run is never reported as valid.
    pub failure: Option<&'a str>,
    /// The kinds of faults that could not be injected on this machine.
    pub unavailable: &'a [UnavailableFault],
}

/// Renders the report, with a trailing newline.
pub fn render(judged: &Judged, history: &History, context: &Context<'_>) -> String {
    render_with_keys(judged, history, context, None)
}

/// Renders the report with a summary of all violated keys.
pub(crate) fn render_with_keys(
    judged: &Judged,
    history: &History,
    context: &Context<'_>,
    violated: Option<&str>,
) -> String {
    let report = &judged.report;
    let mut text = headline(report, context.failure);
    text.extend(not_tried(context.unavailable).map(|lost| format!("{lost}\n")));
    text.extend(idle(judged).map(|idle| format!("{idle}\n")));
    text.extend(
        diagnose(history, report)
            .first()
            .map(|cause| format!("\n{}", hanging("", &one_line(&cause.to_string())))),
    );
    text.push_str(&proof(report, history));
    text.extend(violated.map(|keys| format!("\n{}", hanging("", &one_line(keys)))));
    text.push('\n');
    let stated = report
        .reason
        .as_deref()
        .filter(|_| context.failure.is_none() || report.verdict == Verdict::Invalid);
    for check in &report.checks {
        text.push_str(&check_lines(check, stated));
    }
    text.push_str(&operations::table(&operations::by_type(history)));
    text.push_str(&coverage_lines(&judged.coverage, context.unavailable));
    text.push_str(disk_line(history));
    text.push_str(&version_lines(&versions(history)));
    let messages = messages::lines(judged.messages.as_ref());
    if !messages.is_empty() {
        let _ = write!(text, "\n{messages}");
    }
    let _ = writeln!(
        text,
        "\n{} on {}, checked in {} ms",
        amount(report.operations, "operation"),
        amount(report.keys, "key"),
        judged.elapsed_ms
    );
    if context.stopped {
        let why = match context.at_violation {
            true => "at the first violation that the live check found (--keep-going to continue)",
            false => "by request",
        };
        let _ = writeln!(
            text,
            "the run was ended early, {why}: the verdict covers the history up to then"
        );
    }
    for (name, value) in [
        ("run", &context.run),
        ("report", &context.report),
        ("again", &context.again),
    ] {
        if let Some(value) = value {
            let _ = writeln!(text, "{:<8}{}", format!("{name}:"), one_line(value));
        }
    }
    text
}

/// The operations or transactions that contradict each other, and why.
pub(crate) fn proof(report: &Report, history: &History) -> String {
    let operations = report
        .counterexample
        .as_ref()
        .map(|found| explain(found, history));
    let transactions = Violation::first(&report.checks, history)
        .map(|found| explain_transactions(&found, history));
    operations.into_iter().chain(transactions).collect()
}

/// Lists the unavailable fault kinds with the first cause. Returns `None` if there are none.
pub fn not_tried(unavailable: &[UnavailableFault]) -> Option<String> {
    let first = unavailable.first()?;
    let kinds = unavailable.iter().map(|fault| fault.kind.as_str());
    let kinds: Vec<&str> = kinds.collect();
    Some(format!(
        "not tried, because this machine does not allow it: {} ({})",
        kinds.join(", "),
        first.cause
    ))
}

/// Lists the fault kinds that a valid run did not exercise.
fn idle(judged: &Judged) -> Option<String> {
    let idle = judged.coverage.iter().filter(|kind| !kind.is_exercised());
    let idle: Vec<&str> = idle.map(|kind| kind.kind.as_str()).collect();
    let is_shown = judged.report.verdict == Verdict::Valid && !idle.is_empty();
    is_shown.then(|| {
        format!(
            "not exercised, as nothing triggered them: {}",
            idle.join(", ")
        )
    })
}

/// The verdict in one line, with its reason.
pub fn headline(report: &Report, failure: Option<&str>) -> String {
    if let (Some(failure), true) = (failure, report.verdict < Verdict::Invalid) {
        return format!("UNKNOWN: the run stopped early: {}\n", one_message(failure));
    }
    let word = match report.verdict {
        Verdict::Valid => "VALID: nothing contradicts a correct system",
        Verdict::Unknown => "UNKNOWN",
        Verdict::Invalid => "INVALID",
    };
    match &report.reason {
        Some(reason) => format!("{word}: {}\n", one_line(reason)),
        None => format!("{word}\n"),
    }
}

/// A check's row. A reason that the headline has stated is not repeated.
fn check_lines(check: &Check, stated: Option<&str>) -> String {
    let mut text = format!("  {:<16} {:<8}", check.name, check.verdict);
    if let Some(reason) = check.reason.as_deref().filter(|it| Some(*it) != stated) {
        let _ = write!(text, " {}", one_line(reason));
    }
    text.truncate(text.trim_end().len());
    text.push('\n');
    let hint = check.hint.iter();
    let hint = hint.map(|hint| Cow::Owned(format!("hint: {hint}")));
    let details = check.details.iter().flat_map(|detail| detail.lines());
    for line in details.map(Cow::Borrowed).chain(hint) {
        text.push_str(&hanging(&" ".repeat(28), &harmless(&line)));
    }
    text
}

/// Renders a row per injected or unavailable fault kind. Empty if there are none.
fn coverage_lines(coverage: &[KindCoverage], unavailable: &[UnavailableFault]) -> String {
    let mut text = String::new();
    if coverage.is_empty() && unavailable.is_empty() {
        return text;
    }
    let kinds = coverage.iter().map(|kind| &kind.kind);
    let kinds = kinds.chain(unavailable.iter().map(|fault| &fault.kind));
    let width = kinds.map(String::len).max().unwrap_or(0).max("fault".len());
    let mut row = |[kind, injected, effective, overlapped, changes]: [&str; 5]| {
        let _ = writeln!(
            text,
            "  {kind:<width$}  {injected:>8}  {effective:>9}  {overlapped:>20}  {changes:>14}"
        );
    };
    row([
        "fault",
        "injected",
        "effective",
        "operations meanwhile",
        "leader changes",
    ]);
    for kind in coverage {
        row([
            &one_line(&kind.kind),
            &kind.injected.to_string(),
            &kind.effective.to_string(),
            &kind.overlapped.to_string(),
            &kind.leader_changes.to_string(),
        ]);
    }
    for fault in unavailable {
        let UnavailableFault { kind, cause, .. } = fault;
        let _ = writeln!(text, "  {kind:<width$}  unavailable: {cause}");
    }
    format!("\n{text}")
}

/// Describes the durability mode of the fault-injecting disks, if any.
fn disk_line(history: &History) -> &'static str {
    let event = history.events.nemesis().find(|event| &*event.f == DISK);
    match event.as_ref().and_then(|event| event.value.as_text()) {
        Some("strict") => "  disks: strict, a file's fsync does not make its name durable\n",
        Some("ordered") => "  disks: ordered, a file's fsync makes names durable too, as on ext4\n",
        _ => "",
    }
}

/// Renders a line per node with its versions over time. Empty for a single-version run.
fn version_lines(versions: &[VersionSpan]) -> String {
    let nodes = told(versions);
    let wide = nodes.iter().map(|(node, _)| node.len()).max().unwrap_or(0);
    let lines = nodes.iter().map(|(node, ran)| {
        let before = format!("  {node:<wide$}  ran ");
        hanging(&before, &harmless(ran))
    });
    let lines: String = lines.collect();
    match lines.is_empty() {
        true => lines,
        false => format!("\n{lines}"),
    }
}

/// Renders a counterexample with its explanation and the cluster state around it.
fn explain(counterexample: &Counterexample, history: &History) -> String {
    let operations: Vec<&Operation> = counterexample
        .core
        .iter()
        .map(|core| &core.operation)
        .collect();
    let what = match operations.len() {
        1 if counterexample.is_abridged() => {
            "this operation contradicts a sum of others".to_owned()
        }
        count if counterexample.is_abridged() => {
            format!("these {count} operations contradict a sum of others")
        }
        1 => "this operation cannot have happened".to_owned(),
        count => format!("these {count} operations contradict each other"),
    };
    let mut text = match &counterexample.key {
        Some(key) => {
            let key = key.to_string();
            format!("\nOn key {} {what}:\n\n", shortened(&key, KEY_COLUMNS_MAX))
        }
        None => format!("\nIn short, {what}:\n\n"),
    };
    let times = operations
        .iter()
        .any(|operation| operation.invoked.time_ns != operation.invoked.index);
    let (from, to) = if times {
        ("from ms", "to ms")
    } else {
        ("from event", "to event")
    };
    let shown = shown_rows(operations.len(), counterexample.culprit);
    let run = history.header.run.as_ref();
    let mut rows = vec![["", from, to, "client", "node", "operation"].map(str::to_owned)];
    rows.extend(shown.clone().map(|place| {
        let mark = if place == counterexample.culprit {
            ">"
        } else {
            ""
        };
        row(operations[place], times, run, mark)
    }));
    let wide = checkers::lanes(counterexample, LANE_COLUMNS_MAX);
    let wanted = wide.iter().map(|lane| width(lane)).max().unwrap_or(0);
    let lanes = checkers::lanes(counterexample, fit(&mut rows, wanted));
    let lanes = lanes.into_iter().enumerate().map(|(place, lane)| {
        let remark = match operations[place].outcome {
            _ if place == counterexample.culprit => "impossible",
            Outcome::Info => "unknown",
            _ => "",
        };
        [lane, remark.to_owned()]
    });
    let heads = ["order", ""].map(str::to_owned);
    let pictures: Vec<[String; 2]> = std::iter::once(heads)
        .chain(lanes.skip(shown.start).take(shown.len()))
        .collect();
    text.push_str(&table(&rows, &pictures));
    if shown.len() < operations.len() {
        let left_out = operations.len() - shown.len();
        let _ = writeln!(text, "  … and {left_out} more, all of them with --json");
    }
    if !counterexample.explanation.is_empty() {
        text.push_str("\nWhy:\n");
        for line in &counterexample.explanation {
            text.push_str(&bullet(line));
        }
    }
    text.push_str("\nWeaker guarantees:\n");
    for line in still_holds(counterexample) {
        text.push_str(&bullet(&line));
    }
    text.push_str(&around(&operations, counterexample.culprit, history));
    text
}

/// Renders a violation's transactions with their explanation and the cluster state around them.
fn explain_transactions(violation: &Violation<'_>, history: &History) -> String {
    let count = amount(violation.transactions.len() as u64, "transaction");
    let mut text = format!("\n{}, shown by {count}:\n", violation.title());
    for transaction in &violation.transactions {
        text.push('\n');
        text.push_str(&hanging("  ", &harmless(&transaction.title())));
        for statement in &transaction.statements {
            let statement = shortened(statement, STATEMENT_COLUMNS_MAX);
            text.push_str(&hanging("      ", &harmless(&statement)));
        }
    }
    text.push_str("\nWhy:\n");
    text.extend(violation.anomaly.text.split("; ").map(bullet));
    let operations = violation.transactions.iter().map(|it| &it.operation);
    let mut operations: Vec<&Operation> = operations.collect();
    operations.sort_by_key(|it| it.ended.unwrap_or(it.invoked).index);
    text + &around(&operations, operations.len().saturating_sub(1), history)
}

/// Returns the range of operations to show: all of them, or those nearest to the culprit.
fn shown_rows(count: usize, culprit: usize) -> Range<usize> {
    let from = culprit.saturating_sub(ROWS_MAX / 2);
    let from = from.min(count.saturating_sub(ROWS_MAX));
    from..count.min(from + ROWS_MAX)
}

/// Returns the findings on weaker guarantees, one sentence each.
pub fn still_holds(counterexample: &Counterexample) -> Vec<String> {
    match &counterexample.guarantees {
        Some(guarantees) => guarantees.lines(),
        None => vec!["weaker guarantees were not checked".to_owned()],
    }
}

/// Returns an operation's table cells, except for its timeline.
fn row(operation: &Operation, times: bool, run: Option<&RunInfo>, mark: &str) -> [String; 6] {
    let at = |point: Point| match times {
        true => format!("{:.3}", point.time_ns as f64 / 1e6),
        false => point.index.to_string(),
    };
    let short = |text: &str, columns| shortened(&one_line(text), columns).into_owned();
    [
        mark.to_owned(),
        at(operation.invoked),
        match (operation.outcome, operation.ended) {
            (Outcome::Ok, Some(ended)) => at(ended),
            _ => "?".to_owned(),
        },
        short(&client(operation.process, run), NAME_COLUMNS_MAX),
        short(operation.node.as_deref().unwrap_or(""), NAME_COLUMNS_MAX),
        short(&describe_operation(operation), OPERATION_COLUMNS_MAX),
    ]
}

/// Shortens the operations so that each row fits the terminal with its timeline, ideally `wanted`
/// columns wide. Returns the width available for the timeline.
fn fit(rows: &mut [[String; 6]], wanted: usize) -> usize {
    let widths = widths(rows);
    let others: usize = widths[..5].iter().map(|width| width + SPACE).sum();
    let remark = SPACE + "impossible".len();
    let room = COLUMNS.saturating_sub(SPACE + others + SPACE + remark);
    let operation = widths[5].min(room.saturating_sub(wanted).max(room * 3 / 5));
    for row in rows {
        row[5] = shortened(&row[5], operation).into_owned();
    }
    let lane = room.saturating_sub(operation);
    lane.clamp(LANE_COLUMNS_MIN, LANE_COLUMNS_MAX)
}

/// Labels a process with its client. A client gets a new process number after an unknown outcome.
fn client(process: u64, run: Option<&RunInfo>) -> String {
    match run.map(|run| run.clients) {
        Some(clients) if clients > 0 && process >= clients => {
            format!("{} as {process}", process % clients)
        }
        _ => process.to_string(),
    }
}

/// Renders a table with each column as wide as its widest cell. Times are right-aligned.
fn table(rows: &[[String; 6]], pictures: &[[String; 2]]) -> String {
    let widths = [&widths(rows)[..], &widths(pictures)[..]].concat();
    let mut text = String::new();
    for (row, picture) in rows.iter().zip(pictures) {
        let mut line = " ".repeat(SPACE);
        for (column, cell) in row.iter().chain(picture).enumerate() {
            let pad = " ".repeat(widths[column] - width(cell) + SPACE);
            match column {
                1 | 2 => line.extend([&pad[SPACE..], cell, &pad[..SPACE]]),
                _ => line.extend([cell, &*pad]),
            }
        }
        let _ = writeln!(text, "{}", line.trim_end());
    }
    text
}

fn widths<const N: usize>(rows: &[[String; N]]) -> [usize; N] {
    std::array::from_fn(|column| {
        let cells = rows.iter().map(|row| width(&row[column]));
        cells.max().unwrap_or(0)
    })
}

fn bullet(sentence: &str) -> String {
    hanging("  - ", &one_line(sentence))
}

/// Describes the leader, and the faults active from the first operation to the culprit's end.
fn around(operations: &[&Operation], culprit: usize, history: &History) -> String {
    let Some(culprit) = operations.get(culprit) else {
        return String::new();
    };
    let from = operations
        .iter()
        .map(|operation| operation.invoked.index)
        .min()
        .unwrap_or(0);
    let to = culprit.ended.unwrap_or(culprit.invoked);
    let faults = history.faults();
    let active = faults_between(&faults, from, to.index);
    let roles = Roles::of(history);
    let leader = roles.leader_at(culprit.invoked.time_ns);
    let versions = told_at(&versions(history), culprit.invoked.time_ns);
    if active.is_empty() && leader.is_none() && versions.is_none() {
        return String::new();
    }
    let mut text = String::from("\nMeanwhile:\n");
    for fault in &active {
        text.push_str(&bullet(&format!("fault {}", describe_fault(fault))));
    }
    if let (true, Some(last)) = (
        active.is_empty(),
        faults
            .iter()
            .rev()
            .find(|fault| fault.inject.is_some_and(|inject| inject.index < from)),
    ) {
        let last = describe_fault(last);
        text.push_str(&bullet(&format!(
            "no fault in force; the last before: {last}"
        )));
    }
    if let Some(Leader {
        node: Some(node),
        term,
        ..
    }) = leader
    {
        let term = term.map_or_else(String::new, |term| format!(", in term {term}"));
        text.push_str(&bullet(&format!(
            "{node} was the newest known leader{term}"
        )));
    }
    if let Some(versions) = versions {
        text.push_str(&bullet(&versions));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_counterexample_shows_the_rows_around_the_culprit() {
        for (count, culprit, expected) in [
            (1, 0, 0..1),
            (40, 39, 0..40),
            (41, 0, 0..40),
            (41, 40, 1..41),
            (600, 599, 560..600),
            (600, 300, 280..320),
        ] {
            let shown = shown_rows(count, culprit);
            assert_eq!(shown, expected);
            assert!(shown.contains(&culprit));
        }
    }

    #[test]
    fn unavailable_kinds_are_listed_in_the_coverage_table() {
        let missing = UnavailableFault {
            kind: "partition".to_owned(),
            cause: "no network".to_owned(),
            remedy: "allow it".to_owned(),
        };
        let kill = KindCoverage {
            kind: "kill".to_owned(),
            injected: 2,
            effective: 2,
            overlapped: 70,
            leader_changes: 1,
        };
        let row = "  partition  unavailable: no network\n";
        assert!(coverage_lines(&[kill], std::slice::from_ref(&missing)).ends_with(row));
        assert!(coverage_lines(&[], &[missing]).ends_with(row));
        assert_eq!(coverage_lines(&[], &[]), "");
    }
}
