//! The first screen of a campaign's page, for a reader who knows none of Whitewater's terms.

use std::collections::{BTreeMap, BTreeSet};

use checkers::Verdict;
use maud::{Markup, html};

use super::{Link, REASON_COLUMNS_MAX, outcome, took};
use crate::judge::obligations::Status;
use crate::plan::lacks::checks::OffCheck;
use crate::search::campaign::budget::as_option;
use crate::search::campaign::report::counts;
use crate::search::campaign::{Summary, Untried};
use crate::search::run_summary::RunSummary;
use crate::terminal::shortened;
use crate::units::{amount, listed};

const FAILURES_MAX: usize = 3;
const NAMES_MAX: usize = 4;
/// The checks that the least work turns on, the most revealing first, each with what it does.
const WANTED_CHECKS: [(&str, &str); 4] = [
    ("failover", "follow the true leader"),
    ("logs", "search the nodes' logs for failures"),
    ("final digests", "compare the nodes' data"),
    ("liveness", "require a healthy majority to serve"),
];

pub(super) fn section(summary: &Summary, link: Link<'_>) -> Markup {
    let open = Vec::from_iter(summary.groups.iter().filter(|problem| problem.is_open()));
    html! {
        dl #answers {
            dt { "Did it find anything?" }
            dd #outcome {
                strong { (short_answer(summary)) } " " (outcome(summary))
                @if !open.is_empty() { ul {
                    @for problem in open.iter().take(FAILURES_MAX) { li {
                        @let title = problem.story().map_or(&problem.title, |story| &story.title);
                        @match problem.folder.as_deref().and_then(link) {
                            Some(target) => { a href=(target) { (title) } }
                            None => { (title) }
                        }
                        ", in " (problem.rate) " runs"
                    } }
                    @if open.len() > FAILURES_MAX { li { a href="#failures" { (open.len() - FAILURES_MAX) " more" } } }
                } }
            }
            dt { "How hard did it look?" }
            dd #effort { @for sentence in effort(summary) { (sentence) " " } }
            dt { "What would make it look harder?" }
            dd #step { (with_code(&next_step(summary))) }
        }
    }
}

/// Sets what stands between backticks as code.
pub(super) fn with_code(text: &str) -> Markup {
    html! {
        @for (place, piece) in text.split('`').enumerate() {
            @if place % 2 == 1 { code { (piece) } } @else { (piece) }
        }
    }
}

fn short_answer(summary: &Summary) -> &'static str {
    match summary.verdict {
        Verdict::Invalid => "Yes.",
        Verdict::Valid if summary.status() == "accepted" => "Only expected failures.",
        Verdict::Valid => "No.",
        Verdict::Unknown if summary.groups.iter().any(|problem| problem.is_open()) => "Perhaps.",
        Verdict::Unknown => "No, but it has shown too little to pass.",
    }
}

fn effort(summary: &Summary) -> Vec<String> {
    let runs = &summary.runs;
    let elections = runs.iter().filter_map(|run| run.elections);
    let elections = elections.fold(0, u64::saturating_add);
    let mut sentences = vec![format!(
        "It made {} in {}, with {}{}.",
        amount(runs.len() as u64, "run"),
        took(summary.elapsed_ms),
        amount(summary.operations, "operation"),
        String::from_iter(
            (elections > 0).then(|| format!(" and {} of leader", amount(elections, "change")))
        ),
    )];
    let [faults, scenarios] = [Share::of_faults(summary), Share::of_scenarios(summary)];
    sentences.extend(faults.sentence("types of fault took effect"));
    sentences.extend(scenarios.sentence("scripted fault scenarios ran"));
    if let [_, unknown @ (1..), _] = counts(runs.iter()) {
        sentences.push(format!(
            "{} gave no verdict.",
            amount(unknown as u64, "run")
        ));
    }
    if let off @ 1.. = BTreeSet::from_iter(off_checks(summary).map(|it| &it.name)).len() {
        sentences.push(format!(
            "The system's TOML file left {} off.",
            amount(off as u64, "check")
        ));
    }
    sentences
}

/// Returns the one step that helps most. What keeps runs from counting comes before more runs.
fn next_step(summary: &Summary) -> String {
    let elapsed_ms = summary.elapsed_ms.max(1);
    let [faults, scenarios] = [Share::of_faults(summary), Share::of_scenarios(summary)];
    let mut refused = summary.runs.iter().flat_map(|run| &run.unavailable);
    let wanted = |(name, purpose)| Some((off_checks(summary).find(|it| it.name == name)?, purpose));
    if summary.unfinished {
        "Let it finish. If it was stopped, the same command with `--resume` continues it."
            .to_owned()
    } else if summary.groups.iter().any(|problem| problem.is_open()) {
        "Fix the first failure, or list it as expected with `--accepted`. A run ends at its first \
         failure, which may hide others."
            .to_owned()
    } else if let Some(problem) = summary.problems.first() {
        format!("Mend what left it incomplete: {problem}.")
    } else if let Some(step) = against_undecided_runs(summary) {
        step
    } else if let Some(fault) = refused.find(|it| !faults.done.contains(&*it.kind)) {
        format!(
            "This machine does not allow the fault {}: {}.",
            fault.kind, fault.remedy
        )
    } else if !faults.missed.is_empty() {
        let missed = listed(
            &Vec::from_iter(faults.missed.iter().map(ToString::to_string)),
            NAMES_MAX,
        );
        format!(
            "Run it with `{}`. These faults never took effect: {missed}.",
            faults.time_for_all(elapsed_ms)
        )
    } else if let Some((check, purpose)) = WANTED_CHECKS.into_iter().find_map(wanted) {
        format!(
            "Let it {purpose}. In the system's TOML file, that needs {}.",
            check.needs
        )
    } else if !scenarios.missed.is_empty() {
        format!(
            "Run it with `{}`. At this pace, that is about the time for all scenarios.",
            scenarios.time_for_all(elapsed_ms)
        )
    } else {
        format!(
            "Run it with `{}` and another seed. Rare bugs take many runs.",
            as_option(elapsed_ms.saturating_mul(2))
        )
    }
}

/// Returns the most common remedy, if runs without a verdict are why the campaign has none.
fn against_undecided_runs(summary: &Summary) -> Option<String> {
    let undecided = summary
        .runs
        .iter()
        .filter(|run| run.verdict == Verdict::Unknown);
    let mut remedies: BTreeMap<&str, u64> = BTreeMap::new();
    for run in undecided.filter(|_| summary.verdict == Verdict::Unknown) {
        *remedies.entry(remedy(run)).or_default() += 1;
    }
    let (remedy, count) = remedies.into_iter().max_by_key(|(_, count)| *count)?;
    let remedy = shortened(remedy, REASON_COLUMNS_MAX);
    Some(format!(
        "Get a verdict from every run. For {}: {remedy}.",
        amount(count, "run")
    ))
}

fn remedy(run: &RunSummary) -> &str {
    let mut open = run
        .obligations
        .iter()
        .filter(|it| it.status == Status::Open);
    let hint = open.find_map(|it| it.remedy.as_deref());
    hint.filter(|_| run.failure.is_none()).unwrap_or(run.why())
}

fn off_checks(summary: &Summary) -> impl Iterator<Item = &OffCheck> {
    summary.runs.iter().flat_map(|run| &run.checks_off)
}

/// The things of one sort that some run has covered, and those that none has.
struct Share<'a> {
    done: BTreeSet<&'a str>,
    missed: BTreeSet<&'a str>,
}

impl<'a> Share<'a> {
    fn of_faults(summary: &'a Summary) -> Self {
        let done = summary.runs.iter().flat_map(|run| &run.exercised);
        Share::new(summary, done.map(String::as_str), |it| &it.faults)
    }

    fn of_scenarios(summary: &'a Summary) -> Self {
        let done = summary.runs.iter().flat_map(RunSummary::scenario_names);
        Share::new(summary, done, |it| &it.scenarios)
    }

    fn new(
        summary: &'a Summary,
        done: impl Iterator<Item = &'a str>,
        untried: fn(&Untried) -> &BTreeSet<String>,
    ) -> Self {
        let done = BTreeSet::from_iter(done);
        let missed = summary
            .untried
            .values()
            .flat_map(untried)
            .map(String::as_str);
        let missed = missed.filter(|name| !done.contains(name)).collect();
        Share { done, missed }
    }

    /// Returns the option that gives a campaign of this pace the time to cover all.
    fn time_for_all(&self, elapsed_ms: u64) -> String {
        let (done, all) = (self.done.len(), self.done.len() + self.missed.len());
        as_option(elapsed_ms.saturating_mul(all as u64) / done.max(1) as u64)
    }

    fn sentence(&self, what: &str) -> Option<String> {
        let (done, all) = (self.done.len(), self.done.len() + self.missed.len());
        (all > 0).then(|| format!("{done} of {all} {what}."))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::plan::format::Plan;
    use crate::search::campaign::RUNS_UNLIMITED;

    fn green() -> Summary {
        let mut summary = Summary::new(1, RUNS_UNLIMITED, Vec::new());
        (summary.unfinished, summary.elapsed_ms, summary.verdict) =
            (false, 600_000, Verdict::Valid);
        summary.runs = vec![RunSummary {
            verdict: Verdict::Valid,
            exercised: vec!["kill".into()],
            ..RunSummary::of_plan(&Plan::default())
        }];
        summary
    }

    fn parsed<T: serde::de::DeserializeOwned>(value: serde_json::Value) -> T {
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn the_next_step_removes_the_gravest_obstacle() {
        type Obstacle = fn(&mut Summary);
        // Each adds an obstacle that is graver than all before it.
        let obstacles: [(Obstacle, &str); 8] = [
            (|_| {}, "`--time 20m` and another seed"),
            (
                |it| {
                    it.untried = parsed(json!({"a": {"scenarios": ["b", "c", "d"], "faults": []}}))
                },
                "`--time 30m`. At this pace",
            ),
            (
                |it| {
                    it.runs[0].checks_off = parsed(
                        json!([{"name": "raft", "needs": "a"}, {"name": "logs", "needs": "b"}]),
                    )
                },
                "logs for failures. In the system's TOML file, that needs b",
            ),
            (
                |it| it.untried = parsed(json!({"a": {"scenarios": [], "faults": ["pause"]}})),
                "never took effect: pause",
            ),
            (
                |it| {
                    it.runs[0].unavailable =
                        parsed(json!([{"kind": "loss", "cause": "a", "remedy": "b"}]))
                },
                "does not allow the fault loss: b",
            ),
            (
                |it| {
                    (it.verdict, it.runs[0].verdict) = (Verdict::Unknown, Verdict::Unknown);
                    it.runs[0].obligations =
                        parsed(json!([{"name": "read-back", "status": "open", "remedy": "wait"}]));
                },
                "For 1 run: wait",
            ),
            (
                |it| it.groups = parsed(json!([{"title": "a"}])),
                "Fix the first",
            ),
            (|it| it.unfinished = true, "Let it finish"),
        ];
        let mut summary = green();
        for (add, expected) in obstacles {
            add(&mut summary);
            let step = next_step(&summary);
            assert!(step.contains(expected), "{step}");
            let screen = section(&summary, &|_| None).into_string();
            for word in ["obligation", "definition", "cell", "problem", "plan"] {
                assert!(!screen.to_lowercase().contains(word), "{screen}");
            }
        }
    }
}
