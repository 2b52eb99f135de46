//! The text report, for a 100-column terminal.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use checkers::Verdict;
use checkers::results::{Check, Report};
use histories::History;

use super::screen::{Extent, Passage, Rank};
use super::{diagnosis, growth, messages, operations, proof};
use crate::judge::accepted;
use crate::judge::coverage::KindCoverage;
use crate::judge::crashes::{CrashCount, Standing};
use crate::judge::growth::Resources;
use crate::judge::judgement::Judged;
use crate::judge::obligations::Account;
use crate::notes::Note;
use crate::notes::drivers::TestEnded;
use crate::notes::ending::LargeValues;
use crate::notes::groups::Declared;
use crate::notes::setup::{Disk, OffChecks};
use crate::notes::versions::{VersionSpan, told, versions};
use crate::notice::UnavailableFault;
use crate::plan::lacks::checks::OffCheck;
use crate::store::code_coverage::CodeCoverage;
use crate::terminal::{hanging, harmless, one_line, one_message};
use crate::units::{amount, listed};
use faults::target::DiskModel;

/// Run metadata for the report. Empty if a history was checked without a run.
#[derive(Debug, Default)]
pub(crate) struct Context<'a> {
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
    /// The kinds of faults that could not be injected.
    pub unavailable: &'a [UnavailableFault],
    pub code_coverage: Option<CodeCoverage>,
}

/// Renders the report with a summary of all violated keys, and one of the scenarios' states.
pub(crate) fn render(
    judged: &Judged,
    history: &History,
    context: &Context<'_>,
    violated: Option<&str>,
    aims: Option<&str>,
    extent: Extent,
) -> String {
    let report = &judged.report;
    // Any other verdict rests on all that was checked.
    let extent = if report.verdict == Verdict::Invalid {
        extent
    } else {
        Extent::Whole
    };
    let mut passages = vec![Rank::Essential.text(opening(judged, history, context))];
    if let Some(heading) = diagnosis::heading(history, report) {
        passages.push(Rank::Essential.text("\n"));
        passages.extend(diagnosis::passages(&heading));
    }
    passages.extend(proof::passages(report, history));
    passages.extend(violated.map(|keys| Rank::Detail.text(format!("\n{}", hanging("", keys)))));
    passages.push(Rank::Essential.text("\n"));
    let stated = report
        .reason
        .as_deref()
        .filter(|_| context.failure.is_none() || report.verdict == Verdict::Invalid);
    for check in &report.checks {
        let (row, details) = match (check.verdict, &history.header.run) {
            (Verdict::Invalid, Some(_))
                if report.counterexample.is_some() && check.reason.as_deref() != stated =>
            {
                (Rank::Essential, Rank::Detail)
            }
            (Verdict::Invalid, Some(_)) => (Rank::Essential, Rank::Support),
            // These say how the file was read, on which the verdict may depend.
            (Verdict::Invalid, None) => (Rank::Essential, Rank::Proof),
            _ => (Rank::Detail, Rank::Detail),
        };
        passages.extend([
            row.text(check_row(check, stated)),
            details.entries(check_details(check)),
            row.entries(line_to_copy(check)),
        ]);
    }
    let off = OffChecks::besides(&report.checks, history);
    passages.push(Rank::Detail.entries(off.iter().map(|check| {
        hanging(
            &format!("  {:<16} off      ", one_line(&check.name)),
            &one_line(&check.remedy()),
        )
    })));
    passages.extend((extent == Extent::Screen).then(|| other_checks(report, &off)));
    passages.push(Rank::Detail.text(statistics(judged, history, context, aims)));
    for (name, value) in [
        ("run:", &context.run),
        ("report:", &context.report),
        ("again:", &context.again),
    ] {
        passages.extend(
            value
                .iter()
                .map(|value| Rank::Essential.text(format!("{name:<8}{}\n", one_line(value)))),
        );
    }
    extent.render(passages)
}

/// Counts the checks that a screen has no row for.
fn other_checks(report: &Report, off: &[OffCheck]) -> Passage {
    let with = |verdict| {
        report
            .checks
            .iter()
            .filter(move |check| check.verdict == verdict)
    };
    let unknown =
        String::from_iter(with(Verdict::Unknown).map(|check| format!(", {} unknown", check.name)));
    let valid = with(Verdict::Valid).count();
    let names = BTreeSet::from_iter(off.iter().map(|check| one_line(&check.name)));
    let off = match Vec::from_iter(names).join(", ") {
        names if names.is_empty() => names,
        names => format!("; off: {names}"),
    };
    Rank::Essential.text(hanging(
        "  other checks: ",
        &format!("{valid} valid{unknown}{off} (--details prints everything)"),
    ))
}

/// Returns the headline, and what limits it.
fn opening(judged: &Judged, history: &History, context: &Context<'_>) -> String {
    let report = &judged.report;
    let mut text = headline(report, context.failure);
    if report.verdict == Verdict::Valid && context.failure.is_none() && context.run.is_some() {
        text.push_str(&exercised(judged, history, context.stopped));
        // Scripts read the line that begins with `report:`, and expect one.
        text.extend(
            context
                .report
                .iter()
                .map(|it| format!("details: {}\n", one_line(it))),
        );
    }
    text.extend(not_tried(context.unavailable).map(|lost| format!("{lost}\n")));
    text.extend(idle(judged).map(|idle| format!("{idle}\n")));
    text.extend(
        reservations(report, history)
            .iter()
            .map(|line| hanging("", &one_line(line))),
    );
    text
}

/// Returns the counts of operations, faults and messages.
fn statistics(
    judged: &Judged,
    history: &History,
    context: &Context<'_>,
    aims: Option<&str>,
) -> String {
    let report = &judged.report;
    let mut text = operations::table(&operations::by_type(history));
    let has_only_tests = (history.header.run.as_ref()).is_some_and(|it| it.clients == 0);
    let load = if has_only_tests {
        "tests"
    } else {
        "operations"
    };
    text.push_str(&coverage_lines(&judged.coverage, context.unavailable, load));
    text.extend(aims.map(|aims| hanging("  ", aims)));
    text.push_str(&raft_group_lines(history));
    text.push_str(disk_line(history));
    text.push_str(&large_values_line(history));
    text.push_str(&version_lines(&versions(history)));
    let timings = judged.timings.as_ref().and_then(super::timings::of_run);
    text.extend(timings.map(|it| it.text()));
    let quiet = Resources::of(history).filter(|it| it.growth.is_some());
    text.extend(quiet.map(|it| growth::of_run(&it).text()));
    text.extend(context.code_coverage.iter().map(super::code_coverage::text));
    let messages = messages::lines(judged.messages.as_ref());
    if !messages.is_empty() {
        let _ = write!(text, "\n{messages}");
    }
    text.push('\n');
    if !has_only_tests {
        let _ = writeln!(
            text,
            "{} on {}, checked in {} ms",
            amount(report.operations, "operation"),
            amount(report.keys, "key"),
            judged.elapsed_ms
        );
    }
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
    text
}

/// Says in one line what a valid verdict rests on.
fn exercised(judged: &Judged, history: &History, is_cut_short: bool) -> String {
    let tests = TestEnded::spans_ns(history.events.nemesis()).len() as u64;
    let load = [(judged.report.operations, "operation"), (tests, "test")];
    let load = load.iter().filter(|it| it.0 > 0);
    let mut parts = Vec::from_iter(load.map(|&(count, of)| amount(count, of)));
    let kinds = judged.coverage.iter().filter(|kind| kind.is_exercised());
    let names = Vec::from_iter(kinds.clone().map(|it| one_line(&it.kind)));
    parts.push(match kinds.map(|it| it.effective).sum() {
        0 => "no fault".to_owned(),
        faults => format!("{} ({})", amount(faults, "fault"), listed(&names, 4)),
    });
    parts.extend(is_cut_short.then(|| "ended early".to_owned()));
    format!("exercised: {}\n", parts.join(", "))
}

/// Lists the unavailable fault kinds, in one line for each cause. That may be the machine or the system's program.
pub(crate) fn not_tried(unavailable: &[UnavailableFault]) -> impl Iterator<Item = String> {
    let mut by_cause = BTreeMap::<&str, Vec<&str>>::new();
    for fault in unavailable {
        by_cause.entry(&fault.cause).or_default().push(&fault.kind);
    }
    by_cause.into_iter().map(|(cause, kinds)| {
        let kinds = kinds.join(", ");
        format!("unavailable, and so not tried: {kinds} ({cause})")
    })
}

/// Returns what a reader of the headline alone would miss: the obligations that a valid run had no
/// means to discharge, and the crashes and sanitizer reports that are no violation, and growth.
pub(crate) fn reservations(report: &Report, history: &History) -> Vec<String> {
    const CRASHES_MAX: usize = 5;
    let is_valid_run = report.verdict == Verdict::Valid && history.header.run.is_some();
    let waived = Account::all(&report.checks)
        .into_iter()
        .filter(|_| is_valid_run);
    let waived = waived.filter_map(|account| Some(format!("not shown: {}", account.reason?)));
    let crashes = CrashCount::of(history).into_iter();
    let crashes = crashes
        .filter(|crash| (Standing::Logged..=Standing::RestartPolicy).contains(&crash.standing));
    waived
        .chain(crashes.take(CRASHES_MAX).map(|crash| crash.to_string()))
        .chain(Resources::of(history).iter().flat_map(growth::warnings))
        .collect()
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
pub(crate) fn headline(report: &Report, failure: Option<&str>) -> String {
    if let (Some(failure), true) = (failure, report.verdict < Verdict::Invalid) {
        return format!("UNKNOWN: the run stopped early: {}\n", one_message(failure));
    }
    let word = match report.verdict {
        _ if accepted::qualifies(report) => "ACCEPTED: no violation",
        Verdict::Valid => "VALID: nothing contradicts a correct system",
        Verdict::Unknown => "UNKNOWN",
        Verdict::Invalid => "INVALID",
    };
    match &report.reason {
        Some(reason) if accepted::qualifies(report) => format!("{word}, {}\n", one_line(reason)),
        Some(reason) => format!("{word}: {}\n", one_line(reason)),
        None => format!("{word}\n"),
    }
}

/// A check's row. A reason that the headline has stated is not repeated.
pub(crate) fn check_row(check: &Check, stated: Option<&str>) -> String {
    let mut text = format!("  {:<16} {:<8}", check.name, check.verdict);
    if let Some(reason) = check.reason.as_deref().filter(|it| Some(*it) != stated) {
        let _ = write!(text, " {}", one_line(reason));
    }
    text.truncate(text.trim_end().len());
    text.push('\n');
    text
}

pub(crate) fn check_details(check: &Check) -> impl Iterator<Item = String> {
    let hint = check.hint.iter().filter(|hint| !hint.contains('\n'));
    let hint = hint.map(|hint| Cow::Owned(format!("hint: {hint}")));
    let details = check.details.iter().flat_map(|detail| detail.lines());
    details
        .map(Cow::Borrowed)
        .chain(hint)
        .map(|line| hanging(&" ".repeat(28), &line))
}

/// Returns a hint that ends with a line for the user to copy, which must not be wrapped.
fn line_to_copy(check: &Check) -> Option<String> {
    let (hint, line) = check.hint.as_ref()?.split_once('\n')?;
    Some(format!(
        "{}    {}\n",
        hanging("  hint: ", hint),
        one_line(line)
    ))
}

/// Renders a row per injected or unavailable fault kind. Empty if there are none.
fn coverage_lines(
    coverage: &[KindCoverage],
    unavailable: &[UnavailableFault],
    load: &str,
) -> String {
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
        &format!("{load} meanwhile"),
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

/// Says which of several Raft groups the faults and the counts of leader changes are about.
fn raft_group_lines(history: &History) -> String {
    let declared = Declared::all(history.events.nemesis()).filter_map(|noted| noted.ok());
    String::from_iter(declared.map(|Declared { group, raft_groups }| {
        let of = String::from_iter(group.map(|group| format!(" of {group}")));
        let (names, aimed) = (raft_groups.names.join(", "), raft_groups.aimed);
        let text = format!(
            "Raft groups{of}: {names}; faults followed the leader and the events of {aimed}"
        );
        hanging("  ", &one_line(&text))
    }))
}

/// Describes the durability mode of the fault-injecting disks, if any.
fn disk_line(history: &History) -> &'static str {
    match Disk::last(history.events.nemesis()).and_then(|it| it.ok()) {
        Some(Disk(DiskModel::Strict)) => {
            "  disks: strict, a file's fsync does not make its name durable\n"
        }
        Some(Disk(DiskModel::Ordered)) => {
            "  disks: ordered, a file's fsync makes names durable too\n"
        }
        Some(Disk(DiskModel::Ext4)) => "  disks: ext4, directory changes persist in order\n",
        None => "",
    }
}

/// Says whether the run's large values were stored, if it had any.
fn large_values_line(history: &History) -> String {
    let text = match LargeValues::last(history.events.nemesis()).and_then(|noted| noted.ok()) {
        None => return String::new(),
        Some(LargeValues { read: 0, .. }) => {
            "none was read back: the system may refuse them, or store only numbers".to_owned()
        }
        Some(LargeValues { read, bytes_max }) => {
            format!("{read} read back intact, with up to {bytes_max} bytes")
        }
    };
    hanging("  large values: ", &text)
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
