//! What is said of each cell: its verdict, and what its runs covered and did not.

use std::collections::BTreeMap;

use checkers::Verdict;

use super::headline::status;
use super::reservations::Reservation;
use super::verdicts;
use crate::plan::images::Booted;
use crate::search::campaign::Summary;
use crate::search::campaign::coverage::{Coverage, Tested, Topic};
use crate::search::campaign::crash_points::CrashPoints;
use crate::search::run_summary::RunSummary;
use crate::units::{amount, listed};

/// How many names a line has. `campaign.json` has all.
const NAMED_MAX: usize = 60;

pub(crate) struct CellView<'a> {
    pub name: &'a str,
    pub runs: Vec<&'a RunSummary>,
    pub status: &'static str,
    /// Its runs by verdict.
    pub counts: String,
    /// Why it has shown too little to pass.
    pub shortfall: Option<String>,
    pub(super) coverage: Coverage,
    /// Whether it has stored what it could have tested. Earlier releases did so only at the end.
    pub(super) knows_totals: bool,
    pub lists: Vec<List>,
    pub notes: Vec<String>,
    pub(super) reservations: Vec<Reservation>,
}

/// Things of one sort that have fared alike.
pub(crate) struct List {
    /// Such as `faults never exercised`.
    pub label: String,
    pub is_covered: bool,
    /// Each name, with its count if there is one.
    pub items: Vec<String>,
}

impl List {
    pub(super) fn line(&self) -> String {
        match self.items.is_empty() {
            true => self.label.clone(),
            false => format!("{}: {}", self.label, listed(&self.items, NAMED_MAX)),
        }
    }
}

impl<'a> CellView<'a> {
    pub(super) fn all(summary: &'a Summary) -> Vec<Self> {
        let cells = summary.by_cell().into_iter();
        cells
            .map(|(name, runs)| CellView::of(summary, name, runs))
            .collect()
    }

    fn of(summary: &Summary, name: &'a str, runs: Vec<&'a RunSummary>) -> Self {
        let lacking = (summary.lacking_shards.first())
            .map(|shard| format!("shard {shard} is missing or did not finish"));
        let shortfall = lacking.or_else(|| Some(summary.shortfall(name, &runs)?.1));
        let is_in_doubt = runs.iter().any(|run| run.verdict == Verdict::Invalid);
        let verdict = match runs.iter().any(|run| run.fails_campaign()) {
            true => Verdict::Invalid,
            false if is_in_doubt || shortfall.is_some() => Verdict::Unknown,
            false if runs.iter().any(|run| run.is_valid()) => Verdict::Valid,
            false => Verdict::Unknown,
        };
        let coverage = Coverage::of(summary, name, &runs);
        let mut cell = CellView {
            status: status(verdict, runs.iter().any(|run| !run.accepted.is_empty())),
            counts: format!(
                "{}: {}",
                amount(runs.len() as u64, "run"),
                verdicts(runs.iter().copied())
            ),
            knows_totals: summary.untried.contains_key(name),
            lists: Vec::new(),
            notes: notes(summary, name, &runs),
            reservations: Reservation::of_runs(&runs, &coverage.refused),
            name,
            runs,
            shortfall,
            coverage,
        };
        cell.lists = cell.find_lists(summary);
        cell
    }

    /// Says how many things of a topic were tested, and of how many if that is known.
    pub(super) fn share(&self, topic: &Topic) -> String {
        match topic.share() {
            (done, all) if self.knows_totals => format!("{done} of {all}"),
            (done, _) => done.to_string(),
        }
    }

    fn find_lists(&self, summary: &Summary) -> Vec<List> {
        let inside = summary.inside.get(self.name).cloned().unwrap_or_default();
        let assertions = inside.assertions.into_iter();
        let assertions =
            assertions.map(|(text, runs)| (format!("\"{text}\""), Tested::of_count(runs, 0)));
        let failpoints = inside.failpoints.into_iter();
        let failpoints = failpoints.map(|(name, it)| (name, Tested::of_count(it.fired, it.missed)));
        let (coverage, options) = (
            &self.coverage,
            summary.scope.get(self.name).map(|it| &it.options),
        );
        let options = Vec::from_iter(options.into_iter().flatten().cloned()).join(" and ");
        let topics = [
            ("faults", "exercised", &coverage.faults),
            (
                "further faults of walks",
                "exercised",
                &coverage.faults_of_walks,
            ),
            ("scenarios", "run", &coverage.scenarios),
            (
                "states",
                "reached",
                &coverage.states(summary.states.get(self.name)),
            ),
            ("assertions", "reached", &Topic(assertions.collect())),
            ("failpoints", "fired", &Topic(failpoints.collect())),
        ];
        let mut lists = Vec::new();
        for (what, done, topic) in topics {
            // The keys are those of the lists, in their order.
            let mut alike = BTreeMap::new();
            alike.extend((topic.share().1 > 0).then(|| (Tested::Times(0), Vec::new())));
            for (name, tested) in &topic.0 {
                let (key, item) = match tested {
                    Tested::Times(times) => (Tested::Times(0), format!("{name} ×{times}")),
                    Tested::Never {
                        attempts: count @ 1..,
                    } => (
                        Tested::of_count(0, 0),
                        format!("{name} ({})", amount(*count, "attempt")),
                    ),
                    other => (other.clone(), name.clone()),
                };
                alike.entry(key).or_default().push(item);
            }
            lists.extend(alike.into_iter().map(|(tested, items)| List {
                is_covered: tested == Tested::Times(0),
                label: match tested {
                    Tested::Times(_) => format!("{what} {done}, {}", self.share(topic)),
                    Tested::Never { .. } => format!("{what} never {done}"),
                    Tested::Unavailable(cause) => {
                        format!("{what} unavailable ({cause})")
                    }
                    Tested::LeftOut => format!("{what} left out by {options}"),
                    Tested::Needs(field) => {
                        format!("{what} that the definition cannot show without {field}")
                    }
                    Tested::Unsupported => {
                        format!("{what} not for this system, or only on request")
                    }
                },
                items,
            }));
        }
        lists
    }
}

fn notes(summary: &Summary, cell: &str, runs: &[&RunSummary]) -> Vec<String> {
    let lacks = match (
        summary.scope.contains_key(cell),
        summary.untried.contains_key(cell),
    ) {
        (true, _) => None,
        (false, true) => Some("what its options left out"),
        (false, false) => Some("what else it could have tested"),
    };
    let elections = runs
        .iter()
        .filter_map(|run| run.elections)
        .fold(0, u64::saturating_add);
    let mut points = CrashPoints::default();
    runs.iter().for_each(|run| points.learn(run));
    let lines = [
        lacks.map(|what| format!("the release that made this campaign did not store {what}")),
        summary.inside.get(cell).and_then(|it| it.catalog_caveat()),
        (elections > 0).then(|| format!("elections: {elections}")),
        summary.cluster_states.get(cell).and_then(|it| it.line()),
    ];
    let images = Booted::of_all(runs.iter().flat_map(|run| &run.images));
    (lines.into_iter().flatten())
        .chain(images.lines())
        .chain(points.lines())
        .collect()
}
