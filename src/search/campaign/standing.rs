//! What works already: for each stage, the runs that passed and the problems that first appear there.

use checkers::Verdict;
use faults::scenario::State;
use strum::VariantArray;

use super::Summary;
use crate::search::stage::Stage;
use crate::units::amount;

pub(super) const HEADER: [&str; 3] = ["conditions", "passed", "failures that first appear"];

pub(super) struct Row {
    pub stage: Stage,
    /// The runs that went through it, and the valid ones among them.
    runs: usize,
    passed: usize,
    pub problems: Vec<String>,
    /// What qualifies the passes, or why there are none.
    remark: Option<String>,
}

impl Row {
    /// Returns none for a campaign of an earlier release, whose runs do not tell.
    pub(crate) fn all(summary: &Summary) -> Vec<Row> {
        if summary.runs.iter().all(|run| run.stages.is_empty()) {
            return Vec::new();
        }
        let rows = Stage::VARIANTS.iter().map(|stage| Row::of(*stage, summary));
        rows.filter(|row| row.stage <= Stage::Membership || row.runs > 0)
            .collect()
    }

    fn of(stage: Stage, summary: &Summary) -> Row {
        let runs = Vec::from_iter(
            summary
                .runs
                .iter()
                .filter(|run| run.stages.contains(&stage)),
        );
        let passed = Vec::from_iter(runs.iter().filter(|run| run.is_valid()));
        let problems = summary
            .groups
            .iter()
            .filter(|problem| problem.is_open() && problem.stage == Some(stage));
        let problems = Vec::from_iter(problems.map(|problem| problem.title.clone()));
        let excused = passed
            .iter()
            .filter(|run| run.showed_set_aside || !run.accepted.is_empty())
            .count();
        let remark = match passed.len() {
            _ if !problems.is_empty() => None,
            0 if runs.is_empty() => Some(format!("not tested: {}", why_untested(stage, summary))),
            0 if runs.iter().any(|run| run.verdict == Verdict::Invalid) => {
                Some("not shown to work: its runs had other problems".to_owned())
            }
            0 => Some("not shown to work: its runs are undecided".to_owned()),
            _ => (excused > 0).then(|| {
                format!(
                    "none; {} passed but for a listed problem",
                    amount(excused as u64, "run")
                )
            }),
        };
        Row {
            stage,
            runs: runs.len(),
            passed: passed.len(),
            problems,
            remark,
        }
    }

    /// Returns its text under each column of [`HEADER`].
    pub(crate) fn cells(&self) -> [String; 3] {
        let passed = match self.runs {
            0 => "-".to_owned(),
            runs => format!("{} of {runs}", self.passed),
        };
        let outcome = match &self.remark {
            Some(remark) => remark.clone(),
            None if self.problems.is_empty() => "none".to_owned(),
            None => self.problems.join("; "),
        };
        [self.stage.to_string(), passed, outcome]
    }
}

/// Returns the table as up to three lines, for a screen that the first problem's story nearly fills.
pub(super) fn in_brief(summary: &Summary) -> impl Iterator<Item = String> {
    // Without experiments, a problem stands at the hardest conditions that its run happened to have.
    let mut open_problems = summary.groups.iter().filter(|problem| problem.is_open());
    let are_explained = open_problems.all(|problem| {
        (problem.explanation.as_ref()).is_some_and(|explanation| explanation.complete)
    });
    let [passes, fails] = match are_explained {
        true => ["no problem begins at:", "problems begin at:"],
        false => ["some runs passed with:", "problems begin at or before:"],
    };
    let mut lines = [passes, fails, "not shown to work:"].map(|label| (label, Vec::new()));
    for row in Row::all(summary) {
        let [passes, fails, open] = &mut lines;
        let (_, stages) = match row.passed {
            _ if !row.problems.is_empty() => fails,
            0 => open,
            _ => passes,
        };
        stages.push(row.stage.to_string());
    }
    let lines = lines.into_iter().filter(|(_, stages)| !stages.is_empty());
    lines.map(|(label, stages)| format!("{label} {}", stages.join(", ")))
}

fn why_untested(stage: Stage, summary: &Summary) -> String {
    let is_own = |kind: &String| kind.parse().is_ok_and(|kind| Stage::of_kind(kind) == stage);
    let mut refused = summary.runs.iter().flat_map(|run| &run.unavailable);
    let mut untried = summary.untried.values().flat_map(|untried| &untried.faults);
    let lacked_field = summary
        .states
        .values()
        .find_map(|states| states.get(&State::SnapshotInstalled)?.needs.as_ref());
    match (
        stage,
        refused.find(|fault| is_own(&fault.kind)),
        lacked_field,
    ) {
        (Stage::NoFaults, ..) => "every run had faults".to_owned(),
        (Stage::Elections, ..) => "no change of leader was seen".to_owned(),
        (Stage::Snapshots, _, Some(field)) => format!("the definition lacks {field}"),
        (Stage::Snapshots, ..) => "no node was seen to install one".to_owned(),
        (_, Some(fault), _) => fault.cause.clone(),
        _ if summary.unfinished || untried.any(is_own) => {
            "no such fault has taken effect".to_owned()
        }
        _ => "the options or the system's file leave out its faults".to_owned(),
    }
}
