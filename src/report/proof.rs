//! The proof of a violation as text: its operations, why they contradict each other, and the
//! cluster around them.

use std::ops::Range;

use checkers::results::{Counterexample, Report};
use checkers::{abridged, brief};
use histories::{FaultSpan, History, Operation, Outcome};

use super::clock::Clock;
use super::context::{describe_fault, faults_between};
use super::screen::{Extent, Passage, Rank};
use super::transactions::Violation;
use crate::judge::words::{describe_in, describe_operation, describe_with};
use crate::notes::groups::{Group, in_raft_group};
use crate::notes::roles::Roles;
use crate::notes::versions::{told_at, versions};
use crate::terminal::{COLUMNS, hanging, one_line, width, wrapping};
use crate::units::amount;

/// The maximum width of an operation's timeline.
const LANE_COLUMNS_MAX: usize = 22;
/// The minimum width of the timeline, used if the other columns leave little room.
const LANE_COLUMNS_MIN: usize = 8;
/// Columns for a client or a node.
const NAME_COLUMNS_MAX: usize = 20;
/// Columns between two cells.
const SPACE: usize = 2;
/// The maximum number of counterexample rows. Those nearest to the culprit are shown.
const ROWS_MAX: usize = 40;
/// Columns for each line of an operation in words.
const OPERATION_COLUMNS_MAX: usize = 32;

/// Columns for a statement with its result, over several lines.
const STATEMENT_COLUMNS_MAX: usize = 270;

/// The operations or transactions that contradict each other, and why.
pub(super) fn render(report: &Report, history: &History) -> String {
    Extent::Whole.render(passages(report, history))
}

pub(super) fn passages(report: &Report, history: &History) -> Vec<Passage> {
    let operations = report
        .counterexample
        .as_ref()
        .map(|found| explain(found, history));
    let transactions = Violation::first(&report.checks, history)
        .map(|found| explain_transactions(&found, history));
    operations
        .into_iter()
        .chain(transactions)
        .flatten()
        .collect()
}

/// A run has a story and an HTML report, which say the same as the asides.
fn rank_of_asides(history: &History) -> Rank {
    match history.header.run {
        Some(_) => Rank::Detail,
        None => Rank::Aside,
    }
}

/// Renders a counterexample with its explanation and the cluster state around it.
fn explain(counterexample: &Counterexample, history: &History) -> Vec<Passage> {
    let operations: Vec<&Operation> = counterexample
        .core
        .iter()
        .map(|core| &core.operation)
        .collect();
    let what = match operations.len() {
        1 if counterexample.is_abridged => "this operation contradicts a sum of others".to_owned(),
        count if counterexample.is_abridged => {
            format!("these {count} operations contradict a sum of others")
        }
        1 => "this operation cannot have happened".to_owned(),
        count => format!("these {count} operations contradict each other"),
    };
    let title = match &counterexample.key {
        Some(key) => format!("\nOn key {} {what}:\n\n", brief(&key.to_string())),
        None => format!("\nIn short, {what}:\n\n"),
    };
    let clock = Clock::of(history);
    let [from, to] = ["from", "to"].map(|end| format!("{end} {}", clock.unit()));
    let shown = shown_rows(operations.len(), counterexample.culprit);
    let mut rows = vec![["", &from, &to, "process", "node", "operation"].map(str::to_owned)];
    rows.extend(shown.clone().map(|place| {
        let mark = if is_suspect(counterexample, place) {
            ">"
        } else {
            ""
        };
        let words = describe_in(counterexample, operations[place], describe_operation);
        row(history, operations[place], &words, clock, mark)
    }));
    let wide = checkers::results::lanes(counterexample, LANE_COLUMNS_MAX);
    let wanted = wide.iter().map(|lane| width(lane)).max().unwrap_or(0);
    let lanes = checkers::results::lanes(counterexample, fit(&mut rows, wanted));
    let lanes = lanes.into_iter().enumerate().map(|(place, lane)| {
        let remark = match operations[place].outcome {
            _ if counterexample.suspects().eq([place]) => "impossible",
            _ if is_suspect(counterexample, place) => "suspect",
            Outcome::Info => "unknown",
            Outcome::Fail => "failed",
            Outcome::Ok => "",
        };
        [lane, remark.to_owned()]
    });
    let heads = ["order", ""].map(str::to_owned);
    let pictures: Vec<[String; 2]> = std::iter::once(heads)
        .chain(lanes.skip(shown.start).take(shown.len()))
        .collect();
    let mut lines = table(&rows, &pictures);
    let mut passages = vec![
        Rank::Essential.text(title + &lines.remove(0)),
        Rank::Proof
            .entries(lines)
            .overflowing()
            .around(counterexample.culprit.saturating_sub(shown.start)),
    ];
    if shown.len() < operations.len() {
        let left_out = operations.len() - shown.len();
        passages.push(Rank::Essential.text(format!(
            "  … and {left_out} more, all of them with --json\n"
        )));
    }
    let cut = operations[shown].iter().filter_map(|operation| {
        let (index, note) = (
            operation.invoked.index,
            where_whole(history, operation, brief)?,
        );
        Some(hanging("  ", &format!("operation {index} is {note}")))
    });
    passages.push(Rank::Proof.entries(cut));
    if !counterexample.explanation.is_empty() {
        passages.push(Rank::Essential.text("\nWhy:\n"));
        passages
            .push(Rank::Proof.entries(counterexample.explanation.iter().map(|line| bullet(line))));
    }
    let weaker = String::from_iter(still_holds(counterexample).iter().map(|line| bullet(line)));
    let asides = [
        format!("\nWeaker guarantees:\n{weaker}"),
        around(&operations, counterexample.culprit, history),
    ];
    passages.extend(asides.map(|text| rank_of_asides(history).text(text)));
    passages
}

/// Renders a violation's transactions with their explanation and the cluster state around them.
fn explain_transactions(violation: &Violation<'_>, history: &History) -> Vec<Passage> {
    let count = amount(violation.transactions.len() as u64, "transaction");
    // The checker keeps only the first transactions of a long cycle.
    let witnesses = match &violation.anomaly.cycle {
        Some(cycle) if cycle.rest.is_some() => {
            format!("a longer cycle that begins with these {count}")
        }
        _ => count,
    };
    let transactions = violation.transactions.iter().flat_map(|transaction| {
        let statements = transaction.statements.iter();
        let statements = statements
            .map(|statement| hanging("      ", &abridged(statement, STATEMENT_COLUMNS_MAX)));
        std::iter::once(format!("\n{}", hanging("  ", &transaction.title))).chain(statements)
    });
    let operations = violation.transactions.iter().map(|it| &it.operation);
    let mut operations: Vec<&Operation> = operations.collect();
    operations.sort_by_key(|it| it.ended.unwrap_or(it.invoked).index);
    vec![
        Rank::Essential.text(format!("\n{}, shown by {witnesses}:\n", violation.title())),
        Rank::Proof.entries(transactions),
        Rank::Essential.text("\nWhy:\n"),
        Rank::Proof.entries(violation.anomaly.reasons().into_iter().map(bullet)),
        rank_of_asides(history).text(around(
            &operations,
            operations.len().saturating_sub(1),
            history,
        )),
    ]
}

pub(super) fn is_suspect(counterexample: &Counterexample, place: usize) -> bool {
    counterexample.suspects().any(|suspect| suspect == place)
}

/// Returns what a page says of each operation that may be at fault.
pub(super) fn charge(other_suspects: &[usize]) -> &'static str {
    match other_suspects {
        [] => "cannot be placed",
        _ => "may be the one at fault",
    }
}

/// Says where the history has an operation, if `cut` shortens its key or one of its values.
pub(super) fn where_whole(
    history: &History,
    operation: &Operation,
    cut: impl Fn(&str) -> String,
) -> Option<String> {
    let key = operation.key.as_ref().map(ToString::to_string);
    let is_cut = key.is_some_and(|key| cut(&key) != key)
        || describe_with(operation, cut) != describe_with(operation, str::to_owned);
    let index = operation.invoked.index;
    is_cut.then(|| match (history.origin(), operation.line) {
        (Some(origin), Some(line)) => {
            format!("cut here, and whole at {}:{line}", origin.file(index))
        }
        (None, Some(line)) => format!("cut here, and whole from line {line} of the history on"),
        (_, None) => format!("cut here, and whole from index {index} of the history on"),
    })
}

/// Returns the range of operations to show: all of them, or those nearest to the culprit.
fn shown_rows(count: usize, culprit: usize) -> Range<usize> {
    let from = culprit.saturating_sub(ROWS_MAX / 2);
    let from = from.min(count.saturating_sub(ROWS_MAX));
    from..count.min(from + ROWS_MAX)
}

/// Returns the findings on weaker guarantees, one sentence each.
pub(crate) fn still_holds(counterexample: &Counterexample) -> Vec<String> {
    match &counterexample.guarantees {
        Some(guarantees) => guarantees.lines(),
        None => vec!["weaker guarantees were not checked".to_owned()],
    }
}

/// Returns an operation's table cells, except for its timeline.
fn row(
    history: &History,
    operation: &Operation,
    words: &str,
    clock: Clock,
    mark: &str,
) -> [String; 6] {
    let name = |text: &str| match one_line(text) {
        text if width(&text) <= NAME_COLUMNS_MAX => text,
        // Some scripts take two columns for a character.
        text => abridged(
            &text,
            NAME_COLUMNS_MAX * text.chars().count() / width(&text),
        ),
    };
    let ended = operation.ended.filter(|_| operation.outcome == Outcome::Ok);
    [
        mark.to_owned(),
        clock.at(operation.invoked.time_ns),
        ended.map_or_else(|| "?".to_owned(), |it| clock.at(it.time_ns)),
        name(&history.events.client(operation.process)),
        name(operation.node.as_deref().unwrap_or("")),
        one_line(words),
    ]
}

/// Wraps the operations so that each row fits the terminal with its timeline, ideally `wanted`
/// columns wide. Returns the width available for the timeline.
fn fit(rows: &mut [[String; 6]], wanted: usize) -> usize {
    let widths = widths(rows);
    let others: usize = widths[..5].iter().map(|width| width + SPACE).sum();
    let remark = SPACE + "impossible".len();
    let room = COLUMNS.saturating_sub(SPACE + others + SPACE + remark);
    let operation = widths[5].min(OPERATION_COLUMNS_MAX);
    let operation = operation.min(room.saturating_sub(wanted).max(room * 3 / 5));
    for row in rows {
        row[5] = textwrap::fill(&row[5], wrapping(operation));
    }
    let lane = room.saturating_sub(operation);
    lane.clamp(LANE_COLUMNS_MIN, LANE_COLUMNS_MAX)
}

/// Renders a table with each column as wide as its widest cell. Times are right-aligned.
fn table(rows: &[[String; 6]], pictures: &[[String; 2]]) -> Vec<String> {
    let widths = [&widths(rows)[..], &widths(pictures)[..]].concat();
    let mut lines = Vec::new();
    for (row, picture) in rows.iter().zip(pictures) {
        let (mut line, mut below) = (" ".repeat(SPACE), String::new());
        for (column, cell) in row.iter().chain(picture).enumerate() {
            let mut cell = cell.lines();
            let (cell, rest, indent) = (cell.next().unwrap_or_default(), cell, width(&line));
            below.extend(rest.map(|it| format!("{:indent$}{it}\n", "")));
            let pad = " ".repeat(widths[column] - width(cell) + SPACE);
            match column {
                1 | 2 => line.extend([&pad[SPACE..], cell, &pad[..SPACE]]),
                _ => line.extend([cell, &*pad]),
            }
        }
        lines.push(format!("{}\n{below}", line.trim_end()));
    }
    lines
}

fn widths<const N: usize>(rows: &[[String; N]]) -> [usize; N] {
    std::array::from_fn(|column| {
        let lines = rows.iter().flat_map(|row| row[column].lines());
        lines.map(width).max().unwrap_or(0)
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
    let mut lines = Vec::from_iter(
        active
            .iter()
            .map(|it| format!("fault {}", describe_fault(it))),
    );
    let is_earlier = |fault: &&FaultSpan| fault.inject.is_some_and(|it| it.index < from);
    if let Some(last) = faults
        .iter()
        .rfind(is_earlier)
        .filter(|_| active.is_empty())
    {
        let last = describe_fault(last);
        lines.push(format!("no fault in force; the last before: {last}"));
    }
    if let Some((node, term)) = leader.and_then(|it| Some((it.node.clone()?, it.term))) {
        let term = term.map_or_else(String::new, |term| format!(", in term {term}"));
        let main = Group::main(&Vec::from_iter(history.events.nemesis()));
        let place = in_raft_group(main.raft_group());
        lines.push(format!("{node} was the newest known leader{place}{term}"));
    }
    lines.extend(versions);
    format!(
        "\nMeanwhile:\n{}",
        String::from_iter(lines.iter().map(|it| bullet(it)))
    )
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
}
