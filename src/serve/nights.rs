//! The nights of a store, and each problem's history over them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use maud::{Markup, html};

use super::Store;
use crate::report::campaign::View;
use crate::report::campaign::headline::{Headline, Progress, minute};
use crate::report::campaign::page::{self, REASON_COLUMNS_MAX, badges};
use crate::report::catalog::Entry;
use crate::report::html::badge;
use crate::search::campaign::night::{Piece, divide};
use crate::search::campaign::{Problem, Summary};
use crate::search::merge::join;
use crate::symptom::Likeness;
use crate::terminal::shortened;
use crate::units::amount;

/// How many of the latest nights are shown. The list of campaigns has all.
const NIGHTS_MAX: usize = 30;

/// A merge, a campaign, or shards that are not merged yet.
pub(super) struct Night {
    began: String,
    headline: Headline,
    versions: String,
    runs: u64,
    is_compared: bool,
    /// The systems of its runs, each with their workloads.
    tested: BTreeMap<String, BTreeSet<String>>,
    /// Each with the address of its example.
    problems: Vec<(Problem, Option<String>)>,
    page: String,
}

/// The nights below a folder.
pub(super) struct Nights<'a> {
    store: &'a Store,
    /// The folders of each night, the newest night first.
    nights: Vec<Vec<&'a Entry>>,
    unreadable: Vec<&'a Entry>,
}

/// One problem over the nights.
struct History<'a> {
    /// By the place of the night, so the newest comes first.
    nights: BTreeMap<usize, &'a (Problem, Option<String>)>,
    /// As the newest night has it that has either seen it, or has ended.
    current: &'a Problem,
    is_settled: bool,
}

impl Night {
    fn read(store: &Store, folders: &[&Entry]) -> Option<Night> {
        let mut parts =
            Vec::from_iter(folders.iter().filter_map(|it| Summary::read(&it.path).ok()));
        let summary = match &parts[..] {
            [whole] if whole.shard.is_none() => parts.pop()?,
            _ => join(parts),
        };
        let holds_all = |folder: &&Path| folders.iter().all(|it| it.path.starts_with(folder));
        let folder = folders.first()?.path.ancestors().find(holds_all)?;
        let view = View::inside(
            &summary,
            folder,
            folders.iter().any(|it| it.stamp.is_running),
        );
        let mut tested = BTreeMap::<_, BTreeSet<_>>::new();
        for run in &summary.runs {
            tested
                .entry(run.system.clone())
                .or_default()
                .insert(run.workload.clone());
        }
        let problems = view.problems.iter().map(|it| {
            let example = it
                .example
                .as_ref()
                .map(|(run, _)| folder.join(view.target(run)));
            (it.problem.clone(), example.map(|path| store.url(&path)))
        });
        Some(Night {
            began: summary.began.clone(),
            versions: summary.versions(),
            runs: summary.runs.len() as u64,
            is_compared: summary.against.is_some(),
            tested,
            problems: problems.collect(),
            page: page::render(&view, Some(&store.url(folder))),
            headline: view.headline,
        })
    }

    /// Returns whether it ran the system and a workload of a problem.
    fn has_tested(&self, problem: &Problem) -> bool {
        let mut workloads = problem.signatures.iter().map(|it| &it.workload);
        (self.tested.get(&problem.system)).is_some_and(|run| {
            problem.signatures.is_empty() || workloads.any(|it| run.contains(it))
        })
    }

    fn link(&self) -> Markup {
        let began = String::from_iter(form_urlencoded::byte_serialize(self.began.as_bytes()));
        html! { a href={ "?night=" (began) } { (minute(&self.began)) } }
    }
}

impl<'a> Nights<'a> {
    pub(super) fn of(store: &'a Store, entries: &'a [Arc<Entry>]) -> Self {
        let (mut pieces, mut unreadable): (Vec<(&Entry, &Piece)>, _) = (Vec::new(), Vec::new());
        for entry in entries {
            match entry.campaign.as_ref().map(|it| &it.piece) {
                Some(Some(piece)) => pieces.push((entry, piece)),
                Some(None) => unreadable.push(&**entry),
                None => {}
            }
        }
        // Of two merges that are alike in all else, the one with the higher number is the later.
        pieces.sort_by(|one, other| other.0.path.cmp(&one.0.path));
        let nights = divide(pieces, |(_, piece)| piece).into_iter().rev();
        let nights = nights.map(|night| night.into_iter().map(|(entry, _)| entry).collect());
        Nights {
            store,
            nights: nights.collect(),
            unreadable,
        }
    }

    fn latest(&self) -> impl Iterator<Item = Arc<Night>> {
        self.nights.iter().take(NIGHTS_MAX).filter_map(|folders| {
            let (paths, stamps): (Vec<PathBuf>, _) = folders
                .iter()
                .map(|it| (it.path.clone(), it.stamp.clone()))
                .unzip();
            (self.store.nights).get(paths, stamps, |_| {
                Night::read(self.store, folders).map(Arc::new)
            })
        })
    }

    /// Returns the page of the night that began at this time.
    pub(super) fn page(&self, began: &str) -> Option<String> {
        Some(self.latest().find(|it| it.began == began)?.page.clone())
    }

    /// Renders the nights, and the problems that pass the filters.
    pub(super) fn overview(&self, filters: &[(&str, &str)]) -> Markup {
        let nights = Vec::from_iter(self.latest());
        let mut histories = histories(&nights);
        histories.retain(|it| passes(it.current, filters));
        histories.sort_by_key(|it| (&it.current.system, it.current.status));
        html! {
            @for Entry { reason, .. } in &self.unreadable {
                p.warning { "A campaign is left out: " (reason.as_deref().unwrap_or_default()) }
            }
            @if !histories.is_empty() {
                section #history {
                    h2 { "Problems over time" }
                    @for alike in histories.chunk_by(|one, other| one.current.system == other.current.system) {
                        (table(alike, &nights))
                    }
                    p.muted {
                        "Each night has the status that it stored, and the runs that showed the problem. \
                         0: none did. –: its workload was not run."
                    }
                }
            }
            @if !nights.is_empty() {
                section #nights {
                    h2 { "Nightly campaigns" }
                    ul.rows { @for night in &nights { li {
                        (badges(&night.headline)) " " (night.link()) " "
                        span.muted { "UTC, " (night.versions) ", " (amount(night.runs, "run")) }
                        div.lines { (shortened(&night.headline.reason, REASON_COLUMNS_MAX)) }
                    } } }
                }
            }
        }
    }
}

/// Follows each problem back from the newest night: by its id, or by its symptom from a night that was
/// compared with no earlier one.
fn histories(nights: &[Arc<Night>]) -> Vec<History<'_>> {
    let (mut all, mut by_id) = (Vec::<History<'_>>::new(), BTreeMap::new());
    for (place, night) in nights.iter().enumerate() {
        let (known, others): (Vec<_>, Vec<_>) = night
            .problems
            .iter()
            .partition(|(it, _)| by_id.contains_key(&it.id));
        for sighting @ (problem, _) in known.into_iter().chain(others) {
            let continues = |history: &History<'_>| {
                history
                    .nights
                    .last_key_value()
                    .is_some_and(|(oldest, (later, _))| {
                        *oldest < place && !nights[*oldest].is_compared && is_alike(problem, later)
                    })
            };
            let found = by_id.get(&problem.id).copied();
            let number = found
                .or_else(|| all.iter().position(continues))
                .unwrap_or_else(|| {
                    all.push(History {
                        nights: BTreeMap::new(),
                        current: problem,
                        is_settled: false,
                    });
                    all.len() - 1
                });
            by_id.insert(&problem.id, number);
            let history = &mut all[number];
            history.nights.insert(place, sighting);
            if !history.is_settled
                && (problem.is_seen() || night.headline.progress == Progress::Finished)
            {
                (history.current, history.is_settled) = (problem, true);
            }
        }
    }
    all
}

fn is_alike(one: &Problem, other: &Problem) -> bool {
    let signs = one.fingerprints.first().zip(other.fingerprints.first());
    one.system == other.system
        && signs.is_some_and(|(one, other)| one.likeness(other) >= Likeness::SameSymptom)
}

/// Renders the problems of one system, with a column for each night that ran it.
fn table(histories: &[History<'_>], nights: &[Arc<Night>]) -> Markup {
    let system = &histories[0].current.system;
    let nights = nights
        .iter()
        .enumerate()
        .filter(|(_, it)| it.tested.contains_key(system));
    html! {
        h3 { (system) }
        section.wide { table.history.narrow {
            thead { tr {
                th { "problem" }
                @for (_, night) in nights.clone() { th.number title=(night.versions) { (night.link()) } }
            } }
            @for History { current, nights: own, .. } in histories.iter().take(page::ROWS_MAX) { tr {
                td {
                    (badge(current.status.into())) " " strong { (current.title) }
                    div.muted { "first seen " (own.values().map(|(it, _)| &it.since).min().unwrap_or(&current.since)) }
                }
                @for (place, night) in nights.clone() {
                    @match own.get(&place) {
                        Some((problem, example)) => td.number.seen[problem.is_seen()] {
                            (problem.status)
                            @if problem.is_seen() { br; a href=[example] { (problem.rate) } }
                        }
                        None if night.has_tested(current) => td.number { "0" }
                        None => td.number.muted { "–" }
                    }
                }
            } }
        } }
        (page::left_out(histories.len()))
    }
}

fn passes(problem: &Problem, filters: &[(&str, &str)]) -> bool {
    let signatures = || problem.signatures.iter();
    filters.iter().all(|(name, wanted)| match *name {
        "cause" => {
            signatures().any(|it| it.cause == *wanted)
                || (problem.fingerprints.iter()).any(|it| it.symptom.kind.to_string() == *wanted)
        }
        "system" => problem.system == *wanted,
        "workload" => signatures().any(|it| it.workload == *wanted),
        _ => true,
    })
}
