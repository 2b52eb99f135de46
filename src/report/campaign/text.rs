//! A campaign for a terminal: whole, or its problems on one screen.

use checkers::Verdict;

use super::mistakes::Mistakes;
use super::problems::ProblemView;
use super::{View, name_of, standing};
use crate::report::screen::{Extent, Rank};
use crate::report::{diagnosis, replay_command};
use crate::search::campaign::SUMMARY_FILE;
use crate::search::run_summary::RunSummary;
use crate::terminal::{COLUMNS, hanging, one_line, one_message, width};

/// The most runs that are listed. `campaign.json` has all.
pub(super) const LISTED_MAX: usize = 40;
const INDENT: &str = "       ";
/// The problems beyond these get only their row on the screen.
const DESCRIBED_MAX: usize = 3;
/// A note that would fill more rows is wrapped.
const NOTE_ROWS_MAX: usize = 3;

pub(super) fn more(count: usize) -> Option<String> {
    (count > LISTED_MAX).then(|| format!("and {} more in {SUMMARY_FILE}", count - LISTED_MAX))
}

/// Renders the whole summary.
pub(crate) fn render(view: &View<'_>) -> String {
    let mut text = opening(view);
    for problem in &view.problems {
        text += &problem_row(view, problem);
        text.extend(problem_details(problem).chain(story(problem)));
        if let Some(acceptance) = &problem.acceptance {
            text += &format!("{INDENT}to accept it, add this to the accepted problems:\n");
            text += &joined(
                acceptance
                    .entries
                    .lines()
                    .map(|line| format!("{INDENT}  {line}")),
            );
            text += &hanging(INDENT, &acceptance.hides);
        }
    }
    text += &advice(view);
    text.extend(view.warnings.iter().map(|it| note_lines(it)));
    let header = view
        .standing
        .first()
        .map(|_| standing::HEADER.map(String::from));
    let rows = header
        .into_iter()
        .chain(view.standing.iter().map(|row| row.cells()));
    let rows = rows.map(|[stage, passed, outcome]| format!("{stage:<11} {passed:>10}  {outcome}"));
    let cells = view
        .cells
        .iter()
        .map(|it| format!("{:<9} {}, {}", it.status, it.name, it.counts));
    text += &format!("\n{}\n{}", joined(rows), joined(cells));
    text.extend(view.coverage_lines().iter().map(|it| note_lines(it)));
    text.extend(view.measured.iter().map(|it| it.text()));
    text + "\n" + &run_table(view, Extent::Whole)
}

/// Renders the verdict, its reason and the totals.
fn opening(view: &View<'_>) -> String {
    let lines = [view.headline_line()]
        .into_iter()
        .chain(view.gaps.iter().chain(&view.totals).cloned());
    lines.map(|line| one_message(&line) + "\n").collect()
}

fn advice(view: &View<'_>) -> String {
    format!(
        "\n{}{}",
        hanging("", &view.effort),
        hanging("", &view.advice)
    )
}

/// A note stays on one line, for `grep`, unless it quotes log lines or is wider than `NOTE_ROWS_MAX` rows.
fn note_lines(note: &str) -> String {
    match width(note) > NOTE_ROWS_MAX * COLUMNS && !note.contains("\n ") {
        true => hanging("  ", note).split_off(2),
        false => one_message(note) + "\n",
    }
}

/// Renders the verdict and the problems on one screen, which ends with `paths`.
pub(crate) fn ending(view: &View<'_>, paths: &str) -> String {
    let mut passages = vec![Rank::Essential.text(opening(view))];
    let (described, listed) = view.problems.split_at(view.open().min(DESCRIBED_MAX));
    for (place, problem) in described.iter().enumerate() {
        passages.push(Rank::Essential.text(problem_row(view, problem)));
        if place > 0 {
            passages.push(Rank::Aside.entries(problem_details(problem)));
            passages.push(Rank::Aside.entries(story(problem)));
            continue;
        }
        // The first is the one to fix next. Its details say whether the last fix has failed, so the story gives way.
        passages.push(Rank::Essential.entries(problem_details(problem)));
        if let Some(story) = problem.story {
            passages.push(Rank::Essential.text("\n"));
            passages.extend(diagnosis::passages(story));
            passages.push(Rank::Essential.text("\n"));
        }
    }
    passages.push(Rank::Proof.entries(listed.iter().map(|problem| problem_row(view, problem))));
    passages.extend(
        described
            .is_empty()
            .then(|| Rank::Essential.text(advice(view))),
    );
    passages.push(Rank::Proof.text(joined(standing::in_brief(view))));
    let (slower, warnings) = view.warnings.split_at(view.slower.min(DESCRIBED_MAX));
    for (rank, lines) in [(Rank::Essential, slower), (Rank::Proof, warnings)] {
        passages.push(rank.entries(lines.iter().map(|line| one_message(line) + "\n")));
    }
    // They qualify a pass.
    let notes = view.notes.iter().filter(|_| described.is_empty());
    passages.push(Rank::Support.entries(notes.map(|it| note_lines(it))));
    let details = format!(
        "details:  {}",
        view.place.folder.join("summary.txt").display()
    );
    passages.push(Rank::Essential.text(joined([details]) + paths));
    Extent::Screen.render(passages)
}

fn story(problem: &ProblemView<'_>) -> Option<String> {
    (problem.story).map(|story| format!("\n{}\n", diagnosis::text(story)))
}

/// Lists all runs of a short campaign, and the undecided ones of a long one.
pub(crate) fn run_table(view: &View<'_>, extent: Extent) -> String {
    let runs = &view.summary.runs;
    let is_short = view.summary.merged == 0 && runs.len() <= LISTED_MAX;
    let listed = Vec::from_iter(
        runs.iter()
            .filter(|run| is_short || run.verdict == Verdict::Unknown),
    );
    if listed.is_empty() {
        return String::new();
    }
    let rows = (listed.iter().take(LISTED_MAX)).flat_map(|run| run_lines(view, run, extent));
    let rows = joined(rows.chain(more(listed.len())));
    format!("seed        verdict   operations  seconds  what\n{rows}\n")
}

fn joined(lines: impl IntoIterator<Item = String>) -> String {
    lines
        .into_iter()
        .map(|line| one_line(&line) + "\n")
        .collect()
}

fn problem_row(view: &View<'_>, problem: &ProblemView<'_>) -> String {
    let names = view
        .problems
        .iter()
        .take(LISTED_MAX)
        .map(|it| width(&it.name));
    let (columns, status) = (names.max().unwrap_or(0).min(80), problem.problem.status);
    joined([format!(
        "{status:<6} {:<columns$}  {}",
        problem.name, problem.extent
    )])
}

fn problem_details(problem: &ProblemView<'_>) -> impl Iterator<Item = String> {
    let sentences = problem
        .details
        .iter()
        .cloned()
        .chain(problem.mistakes.map(Mistakes::line));
    // These are pasted, so they stay on one line.
    let example =
        (problem.example.iter()).map(|(path, _)| format!("{INDENT}run:   {}", path.display()));
    let command = (problem.command.iter()).map(|command| format!("{INDENT}again: {command}"));
    sentences
        .map(|it| hanging(INDENT, &it))
        .chain(example.chain(command).map(|it| joined([it])))
}

fn run_lines(view: &View<'_>, run: &RunSummary, extent: Extent) -> Vec<String> {
    let (seconds, verdict) = (run.elapsed_ms as f64 / 1e3, run.verdict.as_str());
    let rerun = run.rerun_of.as_ref().map(|_| name_of(run) + ": ");
    let what = rerun.unwrap_or_default() + &view.why(run);
    let row = format!(
        "{:<11} {verdict:<9} {:>10}  {seconds:>7.1}  {what}",
        run.seed, run.operations
    );
    let remedy =
        (run.obligations.iter()).find_map(|it| Some(it.remedy.as_ref()?.split_once('\n')?.1));
    let details = [
        ("cell:", (view.cells.len() > 1).then(|| run.cell.clone())),
        ("with:", Some(run.settings.clone())),
        (
            "after:",
            Some(Vec::from_iter(run.scenario_names()).join(", ")),
        ),
        ("allow:", remedy.map(String::from)),
        (
            "again:",
            view.folder_of(run)
                .map(|it| replay_command(&it.to_string_lossy())),
        ),
    ];
    let details = details
        .into_iter()
        .filter(|_| !run.is_valid() && extent == Extent::Whole);
    let details =
        details.filter_map(|(name, text)| Some((name, text.filter(|it| !it.is_empty())?)));
    [row]
        .into_iter()
        .chain(details.map(|(name, text)| format!("{:<43}{name:<7}{text}", "")))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::plan::format::Plan;
    use crate::search::campaign::{CellSummary, RUNS_UNLIMITED, Summary};

    fn campaign_with(problems: usize, story_times: usize) -> String {
        let name = "hashicorp-raft/register/explore";
        let cell = CellSummary {
            name: name.into(),
            system: "hashicorp-raft".into(),
            version: "09a8496c".into(),
            weight: 1,
            checksum: None,
            accepted: Vec::new(),
            settled: Default::default(),
            options: Vec::new(),
        };
        let mut summary = Summary::new(1, RUNS_UNLIMITED, vec![cell]);
        (summary.unfinished, summary.elapsed_ms, summary.operations) = (false, 19_000, 7_274);
        let run = |verdict| RunSummary {
            verdict,
            cell: name.into(),
            ..RunSummary::of_plan(&Plan::default())
        };
        summary.runs = [Verdict::Valid, Verdict::Invalid, Verdict::Invalid]
            .map(run)
            .into();
        let story = [
            (8_094, "fault 9: partition of n2, until 9.47 s"),
            (8_969, "n3 is seen to lead term 23"),
            (9_511, "fault 10: partition of n3"),
            (11_050, "n1 is seen to lead term 28"),
            (
                11_344_u64,
                "n3 and n2 have reported different states for log position 941",
            ),
        ];
        let problem = json!({
            "fingerprints": [{"kind": "replicas-differ"}],
            "title": "replicas differ", "cells": [name], "rate": {"failed": 2, "runs": 3}, "folder": "merged/F1", "seed": 1,
            "reason": "not explained: the campaign made no experiments",
            "diagnosis": {
                "symptom": {"kind": "replicas-differ"}, "title": "The replicas differ", "remarks": [],
                "story": Vec::from_iter(story.repeat(story_times).iter().map(|(ms, text)| json!({"at_ns": ms * 1_000_000, "text": text}))),
            },
        });
        summary.groups = vec![serde_json::from_value(problem).unwrap(); problems];
        summary.verdict = Verdict::Invalid;
        ending(&View::outside(&summary, "merged".as_ref()), "")
    }

    #[test]
    fn the_manual_shows_what_a_campaign_prints() {
        let (page, text) = (include_str!("../../../docs/output.md"), campaign_with(1, 1));
        assert!(page.contains(&text), "docs/output.md should show:\n{text}");
    }

    #[test]
    fn a_long_story_gives_way_to_the_details_of_the_first_problem() {
        let text = campaign_with(2, 6);
        assert!(
            text.lines().count() <= 33
                && text.contains("not explained")
                && text.contains("position 941"),
            "{text}"
        );
    }

    #[test]
    fn a_long_note_is_wrapped() {
        let note = format!("not run: {}", ["stale-leader"; 100].join(", "));
        let text = note_lines(&note);
        assert!(text.lines().all(|line| width(line) <= COLUMNS), "{text}");
        assert_eq!(text.replace("\n  ", " "), note + "\n");
    }

    #[test]
    fn a_quoted_log_keeps_its_lines() {
        let note = format!("n1 ended:{}", "\n  | cannot load the module".repeat(20));
        assert_eq!(note_lines(&note), note + "\n");
    }

    #[test]
    fn many_problems_fit_a_screen_and_all_are_counted() {
        for problems in 1..50 {
            let text = campaign_with(problems, 1);
            let left_out = problems - text.matches("\nNEW").count();
            assert!(text.lines().count() <= 33, "{text}");
            assert!(
                left_out == 0 || text.contains(&format!("… {left_out} more")),
                "{text}"
            );
        }
    }
}
