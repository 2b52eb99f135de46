//! A folder of the store as a page: its nights, its runs and campaigns, and its other files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use maud::{Markup, html};

use super::Store;
use super::nights::Nights;
use crate::report::campaign::page::{REASON_COLUMNS_MAX, ROWS_MAX, STYLE, left_out};
use crate::report::catalog::{self, Entry};
use crate::report::html::{badge, document};
use crate::store::log_times::logs_in;
use crate::terminal::shortened;

/// The last has too many values to offer, so each run links to its own.
const FILTERS: [&str; 6] = ["verdict", "cause", "system", "workload", "bug", "seed"];

/// A value for each filter, and a field to `sort` by. With `night`, it asks for the page of the night
/// that began then.
struct Query(BTreeMap<String, String>);

impl Query {
    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|it| &**it).filter(|it| !it.is_empty())
    }

    /// Returns the address of this list with one value changed.
    fn with(&self, name: &str, value: &str) -> String {
        let mut pairs = self.0.clone();
        pairs.insert(name.to_owned(), value.to_owned());
        pairs.retain(|_, value| !value.is_empty());
        form_urlencoded::Serializer::for_suffix("?".to_owned(), 1)
            .extend_pairs(pairs)
            .finish()
    }

    /// Unlike the choice in a form, the address outlasts a reload.
    fn link(&self, name: &str, value: &str, text: &str) -> Markup {
        let is_current = self.get(name).unwrap_or_default() == value;
        html! { a.chip href={ (self.with(name, value)) "#entries" } aria-current=[is_current.then_some("true")] { (text) } " " }
    }
}

pub(super) fn page(store: &Store, folder: &Path, query: &str) -> io::Result<String> {
    let query = Query(
        form_urlencoded::parse(query.as_bytes())
            .into_owned()
            .collect(),
    );
    let entries = store.catalog.below(folder);
    let nights = Nights::of(store, &entries);
    if let Some(began) = query.get("night") {
        return nights.page(began).ok_or(io::ErrorKind::NotFound.into());
    }
    let mut paths = BTreeSet::from_iter(folder.read_dir()?.flatten().map(|entry| entry.path()));
    let inside = Vec::from_iter(entries.iter().filter(|it| it.path.parent() == Some(folder)));
    inside
        .iter()
        .for_each(|entry| _ = paths.remove(&entry.path));
    let own = store
        .catalog
        .entry(folder)
        .filter(|it| it.campaign.is_none());
    // A campaign lasts for hours, in which the pages above its folder must stay usable.
    let is_live =
        (inside.into_iter().chain(&own)).any(|it| it.campaign.is_none() && it.stamp.is_running);
    let filters = Vec::from_iter(
        FILTERS
            .iter()
            .filter_map(|name| Some((*name, query.get(name)?))),
    );
    let is_inside = |path: &PathBuf| {
        path.canonicalize()
            .is_ok_and(|it| it.starts_with(&store.root))
    };
    paths.extend(
        Some(folder.join("nodes"))
            .filter(is_inside)
            .iter()
            .flat_map(|it| logs_in(it)),
    );
    let body = html! {
        h1 { (name(folder)) }
        @if let Some(parent) = folder.parent().filter(|_| folder != store.root) {
            p { "in " a href=(store.url(parent)) { (name(parent)) } }
        }
        (nights.overview(&filters))
        @if let Some(own) = own { ul.rows { (row(store, &own, &query)) } }
        @if !entries.is_empty() { section #entries {
            h2 { "Runs and campaigns" }
            (choices(&entries, &query))
            @let selected = catalog::select(entries.clone(), &filters, query.get("sort").unwrap_or("time"));
            ul.rows { @for entry in selected.iter().take(ROWS_MAX) { (row(store, entry, &query)) } }
            (left_out(selected.len()))
            @if selected.is_empty() { p { "No run or campaign passes these filters." } }
        } }
        ul { @for path in &paths { li {
            @let name = path.strip_prefix(folder).unwrap_or(path).display();
            @if !path.is_symlink() || is_inside(path) { a href=(store.url(path)) { (name) } }
            @else { (name) " " span.muted { "is a link that leads out of the store, so it is not served" } }
        } } }
        @if entries.is_empty() && paths.is_empty() { p { "This directory is empty." } }
    };
    // An address with a fragment would not be loaded again.
    let again = format!("2; url={}", query.with("night", ""));
    let head =
        html! { style { (STYLE) } @if is_live { meta http-equiv="refresh" content=(again); } };
    Ok(document(&name(folder), &head, &body))
}

fn choices(entries: &[Arc<Entry>], query: &Query) -> Markup {
    html! {
        dl.choices {
            @for name in FILTERS {
                @let offered = entries.iter().filter(|_| name != "seed").flat_map(|it| it.names(name));
                @let values = BTreeSet::from_iter(offered.filter(|it| *it != "-").chain(query.get(name)));
                @if !values.is_empty() {
                    dt { (name) }
                    dd { (query.link(name, "", "all")) @for value in values { (query.link(name, value, value)) } }
                }
            }
            dt { "sort" }
            dd { (query.link("sort", "", "newest first")) @for name in FILTERS { (query.link("sort", name, name)) } }
        }
    }
}

fn row(store: &Store, entry: &Entry, query: &Query) -> Markup {
    let (path, seed) = (&entry.path, entry.field("seed"));
    let within = path.strip_prefix(&store.root).unwrap_or(path);
    let steps = Vec::from_iter(within.iter().map(|it| it.to_string_lossy()));
    let files = [
        ("report.html", "report"),
        ("messages.svg", "messages"),
        ("summary.txt", "summary"),
    ];
    html! {
        li {
            (badge(entry.field("verdict"))) " "
            a href=(store.url(path)) { strong { (within.display()) "/" } } " "
            @for (file, text) in files {
                @if path.join(file).is_file() { a href=(store.url(&path.join(file))) { (text) } " " }
            }
            a href={ (store.url(path)) "?archive" } download={ (steps.join("-")) ".tar" } { "archive" }
            @if let Some(reason) = &entry.reason { div.lines { (shortened(reason, REASON_COLUMNS_MAX)) } }
            div.muted {
                @for name in ["time", "system", "workload", "bug", "cause", "operations", "faults"] {
                    @let value = entry.field(name);
                    @if value != "-" { span title=(value) { (name) " " (shortened(value, 40)) "; " } }
                }
                @if seed != "-" { "seed " (query.link("seed", seed, seed)) }
            }
        }
    }
}

fn name(path: &Path) -> String {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}
