//! The nights of a store, and each problem's history over them.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use maud::{Markup, html};

use super::listing::url;
use crate::report::html::badge;
use crate::search::campaign::page::{self, minute, outcome};
use crate::search::campaign::{Problem, Summary, night};
use crate::search::merge::join;
use crate::store::catalog::Entry;

/// How many of the latest nights are shown. The list of campaigns has all.
const NIGHTS_MAX: usize = 30;

/// The nights below a folder, newest first. Each is a merge, a campaign, or shards not yet merged.
pub(super) struct Nights<'a> {
    store: &'a Path,
    nights: Vec<Summary>,
}

impl<'a> Nights<'a> {
    pub(crate) fn of(store: &'a Path, entries: &[Entry]) -> Self {
        let folders = entries.iter().filter(|it| it.is_campaign);
        let stored = folders.filter_map(|it| Summary::read(&it.path).ok());
        let (mut nights, mut campaigns): (Vec<_>, Vec<_>) = stored.partition(|it| it.merged > 0);
        let merged = BTreeSet::from_iter(
            nights
                .iter()
                .flat_map(|it| &it.parts)
                .map(|it| it.began.clone()),
        );
        campaigns.retain(|it| !merged.contains(&it.began));
        // The merges of earlier releases name only the beginning of their first part.
        let firsts = BTreeSet::from_iter(nights.iter().map(|it| it.began.clone()));
        for places in night::divide(&campaigns) {
            let parts = Vec::from_iter(places.into_iter().map(|it| campaigns[it].clone()));
            match &parts[..] {
                _ if parts.iter().any(|it| firsts.contains(&it.began)) => {}
                [whole] if whole.shard.is_none() => nights.extend(parts),
                _ => nights.push(join(parts)),
            }
        }
        // Of a night that was merged twice, the fuller merge counts.
        nights.sort_by_key(|it| (it.began.clone(), Reverse(it.runs.len())));
        nights.dedup_by_key(|it| it.began.clone());
        for place in 1..nights.len() {
            let (earlier, later) = nights.split_at_mut(place);
            let night = &mut later[0];
            let systems = BTreeSet::from_iter(night.runs.iter().map(|run| run.system.clone()));
            let has_system =
                |it: &&Summary| it.runs.iter().any(|run| systems.contains(&run.system));
            if let Some(before) = earlier
                .iter()
                .rfind(has_system)
                .filter(|_| night.against.is_none())
            {
                night.compare(before);
            }
        }
        nights.reverse();
        nights.truncate(NIGHTS_MAX);
        Nights { store, nights }
    }

    /// Renders the page of the night that began at this time.
    pub(crate) fn page(&self, began: &str) -> Option<String> {
        let night = self.nights.iter().find(|it| it.began == began)?;
        Some(page::render(night, &|run| Some(self.link(run))))
    }

    fn link(&self, run: &Path) -> String {
        let report = run.join("report.html");
        url(self.store, if report.is_file() { &report } else { run })
    }

    /// Renders the nights, and the problems that pass the filters.
    pub(crate) fn overview(&self, filters: &[(&str, &str)]) -> Markup {
        let mut seen = BTreeSet::new();
        let mut problems = Vec::from_iter(self.nights.iter().flat_map(|night| &night.groups));
        // The newest night that knows a problem gives its status.
        problems.retain(|problem| seen.insert(&problem.id) && passes(problem, filters));
        problems.sort_by_key(|problem| (&problem.system, problem.status));
        html! {
            @if !self.nights.is_empty() {
                section #nights .wide {
                    h2 { "Nightly campaigns" }
                    table {
                        thead { tr { @for name in ["verdict", "began (UTC)", "under test", "runs", "result"] { th { (name) } } } }
                        @for night in &self.nights {
                            tr {
                                td { (badge(night.status())) }
                                td.nowrap { a href=(query(night)) { (minute(&night.began)) } }
                                td { (night.versions()) }
                                td { (night.runs.len()) }
                                td.lines { (outcome(night)) }
                            }
                        }
                    }
                }
            }
            @if !problems.is_empty() {
                section #history .wide {
                    h2 { "Problems over time" }
                    @for of_system in problems.chunk_by(|one, other| one.system == other.system) {
                        (self.histories(of_system))
                    }
                    p.muted { "The runs that showed it, with a link to an example. 0: none did. –: its workload was not run." }
                }
            }
        }
    }

    /// Renders the problems of one system, with a column for each night that ran it.
    fn histories(&self, problems: &[&Problem]) -> Markup {
        let system = &problems[0].system;
        let nights = self
            .nights
            .iter()
            .filter(|it| it.runs.iter().any(|run| run.system == *system));
        let nights = Vec::from_iter(nights);
        html! {
            h3 { (system) }
            table.history.narrow {
                thead { tr {
                    @for name in ["status", "problem", "first seen"] { th { (name) } }
                    @for night in &nights {
                        th.number title=(night.versions()) {
                            a href=(query(night)) { (minute(&night.began).get(5..).unwrap_or("?")) }
                        }
                    }
                } }
                @for problem in problems { (self.history(problem, &nights)) }
            }
        }
    }

    fn history(&self, problem: &Problem, nights: &[&Summary]) -> Markup {
        let sighting = |night: &Summary| {
            let seen = night
                .groups
                .iter()
                .find(|other| other.id == problem.id && other.is_seen());
            html! {
                @match seen.map(|it| (it.rate, &it.folder)) {
                    Some((rate, Some(run))) => { td.number.seen { a href=(self.link(run)) { (rate) } } }
                    Some((rate, None)) => { td.number.seen { (rate) } }
                    None if tests(night, problem) => { td.number { "0" } }
                    None => { td.number.muted { "–" } }
                }
            }
        };
        html! {
            tr {
                td { (badge(problem.status.into())) }
                td.failure { strong { (problem.title) } }
                td.nowrap { (problem.since) }
                @for night in nights { (sighting(night)) }
            }
        }
    }
}

/// Returns whether a night ran the system and a workload of a problem.
fn tests(night: &Summary, problem: &Problem) -> bool {
    let has_shown = |workload| {
        problem.signatures.is_empty()
            || problem
                .signatures
                .iter()
                .any(|signature| signature.workload == workload)
    };
    night
        .runs
        .iter()
        .any(|run| run.system == problem.system && has_shown(run.workload.as_str()))
}

fn passes(problem: &Problem, filters: &[(&str, &str)]) -> bool {
    filters.iter().all(|(name, wanted)| match *name {
        "cause" => problem
            .signatures
            .iter()
            .any(|signature| signature.cause == *wanted),
        "system" => problem.system == *wanted,
        "workload" => problem
            .signatures
            .iter()
            .any(|signature| signature.workload == *wanted),
        _ => true,
    })
}

fn query(night: &Summary) -> String {
    format!(
        "?night={}",
        String::from_iter(form_urlencoded::byte_serialize(night.began.as_bytes()))
    )
}
