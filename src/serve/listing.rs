//! A folder of the store as a page: its nights, its runs and campaigns, and its other files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use maud::{Markup, html};

use super::nights::Nights;
use crate::report::html::{badge, document, href};
use crate::store::catalog::{self, Entry, FIELDS};
use crate::store::log_times::logs_in;
use crate::terminal::shortened;

const FILTERS: [&str; 6] = ["verdict", "cause", "system", "workload", "bug", "seed"];

/// The query may have a value for each filter, and a field to `sort` by. With `night`, it asks for
/// the page of the night that began then.
pub(super) fn page(store: &Path, folder: &Path, query: &str) -> io::Result<String> {
    let query: BTreeMap<_, _> = form_urlencoded::parse(query.as_bytes()).collect();
    let asked = |name: &str| query.get(name).map(|it| &**it).filter(|it| !it.is_empty());
    let mut paths: Vec<PathBuf> = folder
        .read_dir()?
        .flatten()
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    let own = Entry::read(folder).filter(|it| !it.is_campaign);
    let entries = catalog::below(folder);
    paths.retain(|path| entries.iter().all(|entry| entry.path != *path));
    let nights = Nights::of(store, &entries);
    if let Some(began) = asked("night") {
        return nights.page(began).ok_or(io::ErrorKind::NotFound.into());
    }
    // A campaign lasts for hours, in which the pages above its folder must stay usable.
    let mut runs = entries
        .iter()
        .filter(|it| !it.is_campaign && it.path.parent() == Some(folder))
        .chain(&own);
    let is_live = runs.any(|run| run.field("verdict") == "running");
    let form = (!entries.is_empty()).then(|| form(&entries, asked));
    let filters: Vec<_> = FILTERS
        .iter()
        .filter_map(|name| Some((*name, asked(name)?)))
        .collect();
    let entries = catalog::select(entries, &filters, asked("sort").unwrap_or("time"));
    let logs = folder
        .join("nodes")
        .canonicalize()
        .ok()
        .filter(|it| it.starts_with(store))
        .map(|it| logs_in(&it));
    let body = html! {
        h1 { (name(folder)) }
        @if let Some(parent) = folder.parent().filter(|_| folder != store) {
            p { "in " a href=(url(store, parent)) { (name(parent)) } }
        }
        (nights.overview(&filters))
        @if let Some(own) = own { (table(store, &[own])) }
        @if let Some(form) = &form { h2 { "Runs and campaigns" } (form) (table(store, &entries)) }
        ul {
            @for path in paths.iter().chain(logs.iter().flatten()) {
                li { a href=(url(store, path)) { (path.strip_prefix(folder).unwrap_or(path).display()) } }
            }
        }
        @if form.is_none() && paths.is_empty() { p { "This directory is empty." } }
    };
    let head = html! { @if is_live { meta http-equiv="refresh" content="2"; } };
    Ok(document(&name(folder), &head, &body))
}

fn form<'a>(entries: &[Entry], asked: impl Fn(&str) -> Option<&'a str>) -> Markup {
    let choice = |name: &str, default: &str, values: BTreeSet<&str>| {
        html! {
            label {
                (name) " "
                select name=(name) {
                    option value="" { (default) }
                    @for value in values { option selected[asked(name) == Some(value)] { (value) } }
                }
            }
        }
    };
    html! {
        form.controls {
            @for name in FILTERS { (choice(name, "all", entries.iter().flat_map(|it| it.field(name).split(',')).collect())) }
            (choice("sort", "newest first", FILTERS.into()))
            button { "Show" }
        }
    }
}

fn table(store: &Path, entries: &[Entry]) -> Markup {
    let files = [
        ("report.html", "report"),
        ("messages.svg", "messages"),
        ("summary.txt", "summary"),
    ];
    html! {
        section.wide { table {
            tr { @for field in FIELDS { th { (field) } } }
            @for Entry { path, fields: [verdict, others @ ..], reason, .. } in entries {
                tr.nowrap {
                    td { (badge(verdict)) }
                    @for field in others { td title=(field) { (shortened(field, 24)) } }
                }
                tr {
                    td {}
                    td colspan=(others.len()) {
                        @for (file, text) in files {
                            @if path.join(file).is_file() { a href=(url(store, &path.join(file))) { (text) } " " }
                        }
                        a href=(url(store, path)) { (path.strip_prefix(store).unwrap_or(path).display()) "/" }
                        " " a href={ (url(store, path)) "?archive" } download={ (name(path)) ".tar" } { "archive" }
                        @if let Some(reason) = reason { " " span.muted { (reason) } }
                    }
                }
            }
        } }
    }
}

fn name(path: &Path) -> String {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}

pub(super) fn url(store: &Path, path: &Path) -> String {
    format!("/{}", href(path.strip_prefix(store).unwrap_or(path)))
}
