//! What works already: for each stage, the runs that passed and the problems that first appear there.

use checkers::Verdict;
use faults::kinds::Kind;
use faults::scenario::State;
use strum::VariantArray;

use super::View;
use super::cells::CellView;
use crate::search::campaign::Summary;
use crate::search::campaign::coverage::Tested;
use crate::search::stage::Stage;
use crate::units::amount;

pub(super) const HEADER: [&str; 3] = ["conditions", "passed", "problems that first appear"];

pub(crate) struct Row {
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
    pub(super) fn all(summary: &Summary, cells: &[CellView<'_>]) -> Vec<Row> {
        if summary.runs.iter().all(|run| run.stages.is_empty()) {
            return Vec::new();
        }
        let rows = Stage::VARIANTS
            .iter()
            .map(|stage| Row::of(*stage, summary, cells));
        rows.filter(|row| row.stage <= Stage::Membership || row.runs > 0)
            .collect()
    }

    fn of(stage: Stage, summary: &Summary, cells: &[CellView<'_>]) -> Row {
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
            0 if runs.is_empty() => Some(format!(
                "not tested: {}",
                why_untested(stage, summary, cells)
            )),
            0 if runs.iter().any(|run| run.verdict == Verdict::Invalid) => {
                Some("not shown to work: its runs had other problems".to_owned())
            }
            0 => Some("not shown to work: its runs are unknown".to_owned()),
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
pub(crate) fn in_brief(view: &View<'_>) -> impl Iterator<Item = String> {
    // Without experiments, a problem stands at the hardest conditions that its run happened to have.
    let mut open_problems = view
        .summary
        .groups
        .iter()
        .filter(|problem| problem.is_open());
    let are_explained = open_problems.all(|problem| {
        (problem.explanation.as_ref()).is_some_and(|explanation| explanation.complete)
    });
    let [passes, fails] = match are_explained {
        true => ["no problem begins at:", "problems begin at:"],
        false => ["some runs passed with:", "problems begin at or before:"],
    };
    let mut lines = [passes, fails, "not shown to work:"].map(|label| (label, Vec::new()));
    for row in &view.standing {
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

/// A run counts only for what it went through before its violation.
fn why_untested(stage: Stage, summary: &Summary, cells: &[CellView<'_>]) -> String {
    let topics = cells
        .iter()
        .flat_map(|it| [&it.coverage.faults, &it.coverage.faults_of_walks]);
    // A crash point may be a mere kill.
    let is_own = |kind: Kind| Stage::of_kind(kind) == stage && kind != Kind::CrashPoint;
    let faults = topics
        .flat_map(|it| &it.0)
        .filter(|(name, _)| name.parse().is_ok_and(is_own));
    let snapshots = || {
        summary
            .states
            .values()
            .filter_map(|it| it.get(&State::SnapshotInstalled))
    };
    let has_happened = match stage {
        Stage::Elections => summary.runs.iter().any(|run| run.elections > Some(0)),
        _ => snapshots().any(|it| it.reached > 0),
    };
    let text = match (stage, faults.map(|(_, tested)| tested).min()) {
        (Stage::NoFaults, _) => "every run had faults",
        (Stage::Elections | Stage::Snapshots, _) if has_happened => {
            "there were some, but only after a violation or without faults"
        }
        (Stage::Elections, _) => "no change of leader was seen",
        (Stage::Snapshots, _) => match snapshots().find_map(|it| it.needs.as_ref()) {
            Some(field) => &format!("the definition lacks {field}"),
            None => "no node was seen to install one",
        },
        (_, Some(Tested::Times(_))) => "its faults took effect only after a violation",
        (_, Some(Tested::Unavailable(cause))) => cause,
        (_, Some(Tested::LeftOut)) => "the options leave out its faults",
        (_, Some(Tested::Unsupported)) => "its faults are not for this system, or only on request",
        _ => "no such fault has taken effect",
    };
    text.to_owned()
}
