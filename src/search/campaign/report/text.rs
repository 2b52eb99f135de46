//! A campaign's summary for a terminal: whole, or its problems on one screen.

use std::path::Path;

use checkers::Verdict;

use super::{
    LISTED_MAX, Mistakes, Reservation, headlines, more, notes, standing, unavailable_faults,
};
use crate::report::screen::{Extent, Rank};
use crate::report::{diagnosis, replay_command};
use crate::search::campaign::{PLANS_FOLDER, Problem, Status, Summary};
use crate::search::run_summary::RunSummary;
use crate::search::trials::MINIMAL_RUN;
use crate::terminal::{COLUMNS, hanging, one_line, one_message, width};

const INDENT: &str = "       ";
/// The problems beyond these get only their row on the screen.
const DESCRIBED_MAX: usize = 3;
/// A note that would fill more rows is wrapped.
const NOTE_ROWS_MAX: usize = 3;

/// Renders the whole summary.
pub(crate) fn render(summary: &Summary) -> String {
    let mut text = joined(summary.caveats())
        + &run_table(summary, Extent::Whole)
        + &joined(headlines(summary));
    let columns = title_columns(summary);
    for problem in &summary.groups {
        text += &problem_row(problem, columns);
        text.extend(problem_details(problem));
        if let Some(entry) = problem.entry_to_accept() {
            text += &format!("{INDENT}to accept it, add this to the accepted problems:\n");
            text += &joined(entry.lines().map(|line| format!("{INDENT}  {line}")));
        }
        text.extend(story(problem));
    }
    text += &joined(standing_table(summary));
    text.extend(notes(summary).into_iter().map(note_lines));
    text
}

/// A note stays on one line, for `grep`, unless it quotes log lines or is wider than `NOTE_ROWS_MAX` rows.
fn note_lines(note: String) -> String {
    match width(&note) > NOTE_ROWS_MAX * COLUMNS && !note.contains("\n ") {
        true => hanging("  ", &note).split_off(2),
        false => one_message(&note) + "\n",
    }
}

/// Renders the problems of the campaign in `folder` on one screen, which ends with `paths`.
pub(crate) fn ending(summary: &Summary, folder: &Path, paths: String) -> String {
    let mut passages = vec![Rank::Essential.text(joined(headlines(summary)))];
    let columns = title_columns(summary);
    let open = summary.groups.partition_point(Problem::is_open);
    let (described, listed) = summary.groups.split_at(open.min(DESCRIBED_MAX));
    for (place, problem) in described.iter().enumerate() {
        passages.push(Rank::Essential.text(problem_row(problem, columns)));
        if place > 0 {
            passages.push(Rank::Aside.entries(problem_details(problem)));
            passages.push(Rank::Aside.entries(story(problem)));
            continue;
        }
        // The first is the one to fix next. Its details say whether the last fix has failed, so the story gives way.
        passages.push(Rank::Essential.entries(problem_details(problem)));
        if let Some(story) = problem.story() {
            passages.push(Rank::Essential.text("\n"));
            passages.extend(diagnosis::passages(story));
            passages.push(Rank::Essential.text("\n"));
        }
    }
    passages.push(Rank::Proof.entries(listed.iter().map(|problem| problem_row(problem, columns))));
    passages.push(Rank::Proof.text(joined(standing::in_brief(summary))));

    let warnings = Reservation::all(summary)
        .into_iter()
        .filter(|reservation| reservation.is_warning);
    let limits = summary
        .problems
        .iter()
        .cloned()
        .chain(summary.caveats())
        .chain(unavailable_faults(summary))
        .chain(warnings.map(|warning| warning.text));
    passages.push(Rank::Proof.entries(limits.map(|line| one_message(&line) + "\n")));

    let example = summary
        .groups
        .iter()
        .find_map(|problem| problem.folder.as_ref());
    let next = example.map(|run| format!("again:    {}", replay_command(&run.to_string_lossy())));
    let details = format!("details:  {}", folder.join("summary.txt").display());
    passages.push(Rank::Essential.text(joined(next.into_iter().chain([details])) + &paths));
    Extent::Screen.render(passages)
}

fn story(problem: &Problem) -> Option<String> {
    problem
        .story()
        .map(|story| format!("\n{}\n", diagnosis::text(story)))
}

/// Renders what works already.
fn standing_table(summary: &Summary) -> impl Iterator<Item = String> {
    let rows = standing::Row::all(summary);
    let header = rows.first().map(|_| standing::HEADER.map(String::from));
    let cells = header
        .into_iter()
        .chain(rows.into_iter().map(|row| row.cells()));
    cells.map(|[stage, passed, outcome]| format!("{stage:<11} {passed:>10}  {outcome}"))
}

/// Lists all runs of a short campaign, and the undecided ones of a long one.
pub(crate) fn run_table(summary: &Summary, extent: Extent) -> String {
    let is_short = summary.merged == 0 && summary.runs.len() <= LISTED_MAX;
    let listed = Vec::from_iter(
        summary
            .runs
            .iter()
            .filter(|run| is_short || run.verdict == Verdict::Unknown),
    );
    if listed.is_empty() {
        return String::new();
    }
    let rows = listed
        .iter()
        .take(LISTED_MAX)
        .flat_map(|run| run_lines(run, summary, extent));
    format!(
        "seed        verdict   operations  seconds  what\n{}\n",
        joined(rows.chain(more(listed.len())))
    )
}

fn joined(lines: impl IntoIterator<Item = String>) -> String {
    lines
        .into_iter()
        .map(|line| one_line(&line) + "\n")
        .collect()
}

fn title_columns(summary: &Summary) -> usize {
    let titles = summary.groups.iter().map(|problem| width(&problem.title));
    titles.max().unwrap_or(0).min(80)
}

fn problem_row(problem: &Problem, columns: usize) -> String {
    joined([format!(
        "{:<6} {:<columns$}  {}",
        problem.status,
        problem.title,
        problem.describe()
    )])
}

fn problem_details(problem: &Problem) -> impl Iterator<Item = String> {
    let example = problem.folder.iter().map(|folder| {
        let minimal = problem.minimal_story().map(|_| folder.join(MINIMAL_RUN));
        let shown = minimal
            .as_ref()
            .filter(|minimal| minimal.is_dir())
            .unwrap_or(folder);
        joined([format!("{INDENT}{}", shown.display())])
    });
    let plan = problem
        .explanation
        .as_ref()
        .filter(|_| problem.status != Status::Fixed)
        .map(|_| format!("minimal plan: {PLANS_FOLDER}/{}", problem.plan_name()));
    example.chain(
        problem
            .details()
            .into_iter()
            .chain(plan)
            .chain(Mistakes::behind(problem).map(Mistakes::line))
            .map(|detail| hanging(INDENT, &detail)),
    )
}

fn run_lines(run: &RunSummary, summary: &Summary, extent: Extent) -> Vec<String> {
    let seconds = run.elapsed_ms as f64 / 1e3;
    let mut lines = vec![format!(
        "{:<11} {:<9} {:>10}  {seconds:>7.1}  {}",
        run.seed,
        run.verdict.as_str(),
        run.operations,
        run.why()
    )];
    if run.verdict != Verdict::Valid && extent == Extent::Whole {
        let scenarios: Vec<&str> = run.scenario_names().collect();
        let details = [
            (
                "cell:",
                if summary.cells.len() > 1 {
                    run.cell.clone()
                } else {
                    String::new()
                },
            ),
            ("with:", run.settings.clone()),
            ("after:", scenarios.join(", ")),
            (
                "allow:",
                String::from_iter(
                    run.obligations
                        .iter()
                        .find_map(|it| Some(it.remedy.as_ref()?.split_once('\n')?.1)),
                ),
            ),
            (
                "again:",
                (run.folder.as_ref())
                    .map(|it| replay_command(&it.to_string_lossy()))
                    .unwrap_or_default(),
            ),
        ];
        lines.extend(
            details
                .iter()
                .filter(|(_, text)| !text.is_empty())
                .map(|(name, text)| format!("{:<43}{name:<7}{text}", "")),
        );
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::plan::format::Plan;
    use crate::search::campaign::{CellSummary, RUNS_UNLIMITED};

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
            "title": "replicas differ", "cells": [name], "rate": {"failed": 2, "runs": 3}, "folder": "merged/F1",
            "reason": "not explained: the campaign made no experiments (hint: whitewater explain RUN-DIR)",
            "diagnosis": {
                "symptom": {"kind": "replicas-differ"}, "title": "The replicas differ", "remarks": [],
                "story": Vec::from_iter(story.repeat(story_times).iter().map(|(ms, text)| json!({"at_ns": ms * 1_000_000, "text": text}))),
            },
        });
        summary.groups = vec![serde_json::from_value(problem).unwrap(); problems];
        ending(&summary, Path::new("merged"), String::new())
    }

    #[test]
    fn the_manual_shows_what_a_campaign_prints() {
        let (page, text) = (
            include_str!("../../../../docs/output.md"),
            campaign_with(1, 1),
        );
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
        let text = note_lines(note.clone());
        assert!(text.lines().all(|line| width(line) <= COLUMNS), "{text}");
        assert_eq!(text.replace("\n  ", " "), note + "\n");
    }

    #[test]
    fn a_quoted_log_keeps_its_lines() {
        let note = format!("n1 ended:{}", "\n  | cannot load the module".repeat(20));
        assert_eq!(note_lines(note.clone()), note + "\n");
    }

    #[test]
    fn many_problems_fit_a_screen_and_all_are_counted() {
        for problems in 1..50 {
            let text = campaign_with(problems, 1);
            let left_out = problems - text.matches("NEW").count();
            assert!(text.lines().count() <= 33, "{text}");
            assert!(
                left_out == 0 || text.contains(&format!("… {left_out} more")),
                "{text}"
            );
        }
    }
}
