//! What is said of a campaign or a merge. [`View`] decides that once, and [`text`], [`markdown`],
//! [`page`] and [`junit`] only lay it out.

mod acceptance;
mod advice;
mod cells;
pub(crate) mod headline;
pub(crate) mod junit;
pub(crate) mod markdown;
mod mistakes;
pub(crate) mod page;
pub(crate) mod problems;
mod reservations;
pub(crate) mod standing;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod text;
mod timings;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use basics::Error;
use checkers::Verdict;

use super::code_coverage;
use super::measured::Measured;
use crate::search::campaign::{Omission, RUNS_UNLIMITED, SUMMARY_FILE, Summary, folders};
use crate::search::run_summary::{RunSummary, Study};
use crate::store;
use crate::units::amount;
use cells::{CellView, List};
use headline::{Headline, minute};
use problems::ProblemView;
use reservations::Reservation;

/// A campaign as its readers see it.
pub(crate) struct View<'a> {
    pub summary: &'a Summary,
    place: Place<'a>,
    pub headline: Headline,
    /// Why it is incomplete, unless the headline says so.
    pub gaps: Vec<String>,
    /// The counts of runs, and what was tested.
    pub totals: [String; 2],
    /// The most urgent first.
    pub problems: Vec<ProblemView<'a>>,
    /// How much it covered, and the one step that would cover more. Code stands between backticks.
    pub effort: String,
    pub advice: String,
    pub standing: Vec<standing::Row>,
    pub cells: Vec<CellView<'a>>,
    pub measured: Vec<Measured>,
    /// What needs attention although the job may pass.
    pub warnings: Vec<String>,
    /// How many of them, at the beginning, say that something has become slower.
    slower: usize,
    pub notes: Vec<String>,
}

/// A campaign's folder, and whether the reader's commands run inside it.
#[derive(Clone, Copy)]
struct Place<'a> {
    folder: &'a Path,
    is_inside: bool,
}

impl Place<'_> {
    /// Returns the reader's path to a run folder or a plan, if there is one.
    fn path_to(self, path: &Path) -> Option<PathBuf> {
        if !self.is_inside {
            return Some(path.to_owned());
        }
        let below = path.strip_prefix(self.folder).ok();
        let path = below.or(path.file_name().map(Path::new))?;
        self.has(path).then(|| path.to_owned())
    }

    fn has(self, path: &Path) -> bool {
        match self.is_inside {
            true => self.folder.join(path).exists(),
            false => path.exists(),
        }
    }
}

impl<'a> View<'a> {
    /// Returns the view for the files of a campaign's folder. Its paths hold wherever that is moved.
    pub(crate) fn inside(summary: &'a Summary, folder: &'a Path, is_running: bool) -> Self {
        let is_inside = true;
        View::new(summary, Place { folder, is_inside }, is_running)
    }

    /// Returns the view for the terminal of the command that has just ended.
    pub(crate) fn outside(summary: &'a Summary, folder: &'a Path) -> Self {
        let is_inside = false;
        View::new(summary, Place { folder, is_inside }, false)
    }

    fn new(summary: &'a Summary, place: Place<'a>, is_running: bool) -> Self {
        let (headline, cells) = (Headline::of(summary, is_running), CellView::all(summary));
        let is_unsaid = |text: &String| !headline.reason.contains(text);
        let reservations = cells.iter().flat_map(|cell| {
            let own = cell.reservations.iter();
            own.map(|it| (summary.about(cell.name, &it.text), it.is_warning))
        });
        let idle = Reservation::of_idle_entries(summary).map(|it| (it.text, it.is_warning));
        let caveats = cells
            .iter()
            .flat_map(|cell| summary.caveats(cell.name, &cell.runs));
        let (mut warnings, mut notes) = (Vec::from_iter(caveats.filter(is_unsaid)), Vec::new());
        for (text, is_warning) in reservations.chain(idle) {
            if is_warning {
                &mut warnings
            } else {
                &mut notes
            }
            .push(text);
        }
        notes.extend(experiments(summary).chain(summary.remarks.clone()));
        notes.extend((summary.abandoned > 0).then(|| {
            let runs = amount(summary.abandoned, "run");
            format!("not counted: {runs} that the campaign's end stopped without a verdict")
        }));
        let mut measured = Vec::from_iter(timings::measured(summary));
        measured.extend(super::growth::of_campaign(summary, &mut warnings));
        let slower = timings::slower(summary);
        warnings.splice(0..0, slower.clone());
        measured.extend(code_coverage::tables(&summary.code_coverage));
        notes.splice(..0, code_coverage::headline(&summary.code_coverage));
        warnings.extend(code_coverage::warnings(&summary.code_coverage, !is_running));
        View {
            gaps: summary
                .problems
                .iter()
                .filter(|it| is_unsaid(it))
                .cloned()
                .collect(),
            totals: [runs_made(summary), tested(summary)],
            problems: ProblemView::all(summary, place),
            effort: advice::effort(&cells),
            advice: advice::next_step(summary, headline.progress, &cells),
            standing: standing::Row::all(summary, &cells),
            summary,
            place,
            headline,
            cells,
            measured,
            warnings,
            slower: slower.len(),
            notes,
        }
    }

    /// Returns how many problems are open. They come first.
    fn open(&self) -> usize {
        self.problems.partition_point(|it| it.problem.is_open())
    }

    fn headline_line(&self) -> String {
        format!(
            "{}: {}",
            self.headline.status.to_uppercase(),
            self.headline.reason
        )
    }

    /// Returns what each cell covered, and then the notes.
    fn coverage_lines(&self) -> Vec<String> {
        let of_cells = self.cells.iter().flat_map(|cell| {
            let lines = cell.lists.iter().map(List::line).chain(cell.notes.clone());
            lines.map(|line| self.summary.about(cell.name, &line))
        });
        of_cells.chain(self.notes.clone()).collect()
    }

    /// Returns the reader's path to a run's folder, if it was kept.
    fn folder_of(&self, run: &RunSummary) -> Option<PathBuf> {
        self.place.path_to(run.folder.as_ref()?)
    }

    /// Returns where a link to a run leads: to its report, if it has one.
    pub(crate) fn target(&self, run: &Path) -> PathBuf {
        let report = Some(run.join("report.html")).filter(|it| self.place.has(it));
        report.unwrap_or_else(|| run.to_owned())
    }

    /// Returns a run's reason. A hint in it gets the run's folder.
    fn why(&self, run: &RunSummary) -> String {
        match self.folder_of(run) {
            Some(path) => {
                (run.why()).replace("RUN-DIR", &basics::shell_word(path.to_string_lossy()))
            }
            None => run.why().to_owned(),
        }
    }
}

/// Names a run. Those of one plan share their seed.
fn name_of(run: &RunSummary) -> String {
    match run.rerun_of.as_ref().or(run.reproduces.as_ref()) {
        Some(id) => format!("rerun of {id}"),
        None => format!("seed {}", run.seed),
    }
}

/// Returns the lines of a text that fit into so many characters, and counts the others.
fn beginning(text: &str, characters: usize) -> String {
    let Some((limit, _)) = text.char_indices().nth(characters) else {
        return text.to_owned();
    };
    let (kept, rest) = text.split_at(text[..limit].rfind('\n').map_or(limit, |at| at + 1));
    format!(
        "{kept}… {} more",
        amount(rest.lines().count() as u64, "line")
    )
}

/// Counts runs by verdict.
fn verdicts<'a>(runs: impl Iterator<Item = &'a RunSummary> + Clone) -> String {
    let counts = [Verdict::Valid, Verdict::Unknown, Verdict::Invalid].map(|verdict| {
        let count = runs.clone().filter(|run| run.verdict == verdict).count();
        format!("{count} {}", verdict.as_str())
    });
    counts.join(", ")
}

fn runs_made(summary: &Summary) -> String {
    let (runs, asked) = (summary.runs.len() as u64, summary.runs_asked);
    let made = match summary.shard {
        Some(shard) => format!("shard {shard}: {runs}"),
        None if asked >= RUNS_UNLIMITED => runs.to_string(),
        None => format!("{runs} of {}", asked.max(runs)),
    };
    let mut text = format!(
        "{made} runs made in {}: {}; {} operations",
        headline::took(summary.elapsed_ms),
        verdicts(summary.runs.iter()),
        summary.operations
    );
    let mut qualify = |is_counted: fn(&&RunSummary) -> bool, what: &str| {
        if let count @ 1.. = summary.runs.iter().filter(is_counted).count() {
            text += &format!("; {count} {what}");
        }
    };
    qualify(
        |run| run.is_valid() && !run.accepted.is_empty(),
        "valid only because their problems are accepted",
    );
    qualify(
        |run| run.is_valid() && run.showed_set_aside,
        "valid only because their problems are listed already",
    );
    qualify(
        |run| run.rerun_of.is_some() || run.reproduces.is_some(),
        "reran the plans of earlier problems",
    );
    text
}

fn tested(summary: &Summary) -> String {
    let mut text = amount(summary.by_cell().len() as u64, "cell");
    text.extend((!summary.cells.is_empty()).then(|| format!(", {}", summary.versions())));
    text.extend(
        summary
            .against
            .iter()
            .map(|it| format!("; compared with {it}")),
    );
    text.extend(
        summary
            .against_began
            .iter()
            .map(|it| format!(" of {}", minute(it))),
    );
    text
}

/// Says where the time for experiments went, and what else they met.
fn experiments(summary: &Summary) -> impl Iterator<Item = String> {
    let studies = Vec::from_iter(summary.runs.iter().flat_map(|run| &run.study));
    let sum = |part: fn(&&Study) -> u64| studies.iter().map(part).fold(0, u64::saturating_add);
    let time = (!studies.is_empty()).then(|| {
        format!(
            "explaining took {} s and {}; --explain allows {} % of the time",
            sum(|study| study.elapsed_ms) / 1_000,
            amount(sum(|study| study.rate.runs), "further run"),
            summary.explain_percent
        )
    });
    let seen = summary.groups.iter().filter(|problem| problem.is_seen());
    let listed = seen.flat_map(|problem| &problem.fingerprints);
    let others = studies.iter().flat_map(|study| &study.others);
    let others = others.filter(|other| !listed.clone().any(|own| own.covers(other)));
    let others = others.map(|other| format!("an experiment failed in another way: {other}"));
    let replayed = summary.failures.iter().filter(|it| it.replays.runs > 0);
    (time.into_iter().chain(Omission::line(summary)))
        .chain(BTreeSet::from_iter(others))
        .chain(replayed.map(|it| format!("{}: invalid in {} replays", it.signature, it.replays)))
}

/// Writes `campaign.json`, `summary.txt`, `report.html` and the minimal plans. Returns their view, and
/// what went wrong.
pub(crate) fn save<'a>(
    summary: &'a Summary,
    folder: &'a Path,
    is_running: bool,
) -> (View<'a>, Vec<Error>) {
    // The plans come first, so that a kill leaves no summary that names a missing file.
    let mut complaints = folders::save_plans(summary, folder);
    if !is_running {
        complaints.extend(summary.code_coverage.save_lcov(folder).err());
    }
    let view = View::inside(summary, folder, is_running);
    let files = [
        (SUMMARY_FILE, super::json::to_text(summary)),
        ("summary.txt", text::render(&view)),
        ("report.html", page::render(&view, None)),
    ];
    let written = (files.iter()).map(|(name, text)| store::replace(folder, name, text.as_bytes()));
    complaints.extend(written.filter_map(Result::err).map(Error::from));
    (view, complaints)
}
