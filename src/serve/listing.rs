//! A folder of the store as a page: its runs and campaigns, newest first, and its other files.

use std::cmp::Reverse;
use std::io;
use std::path::{Path, PathBuf};

use maud::{DOCTYPE, Markup, PreEscaped, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::reports::html::STYLE;
use crate::store::StoredVerdict;

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.');

pub(super) fn page(store: &Path, folder: &Path) -> io::Result<String> {
    let mut paths: Vec<PathBuf> = folder
        .read_dir()?
        .flatten()
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    let (mut judged, mut others) = (Vec::new(), Vec::new());
    for path in paths {
        match verdict(store, &path) {
            Some(verdict) => judged.push((path, verdict)),
            None => others.push(path),
        }
    }
    judged
        .sort_by_cached_key(|(path, _)| Reverse(path.metadata().and_then(|it| it.modified()).ok()));
    let link = |path: &Path, text: &str| link(store, path, text);
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (name(folder)) }
                style { (PreEscaped(STYLE)) }
            }
            body {
                h1 { (name(folder)) }
                @if let Some(parent) = folder.parent().filter(|_| folder != store) {
                    p { "in " (link(parent, &name(parent))) }
                }
                @if !judged.is_empty() {
                    table {
                        tr { th { "run" } th { "verdict" } th { "operations" } th { "open" } th { "reason" } }
                        @for (path, stored) in &judged {
                            tr {
                                td style="white-space:nowrap" { (link(path, &name(path))) }
                                td { span.badge.(stored.verdict) { (stored.verdict) } }
                                td { (stored.operations) }
                                td style="white-space:nowrap" {
                                    @for file in ["report.html", "messages.svg", "summary.txt"] {
                                        @if path.join(file).is_file() { (link(&path.join(file), file)) " " }
                                    }
                                }
                                td { (stored.reason.as_deref().unwrap_or_default()) }
                            }
                        }
                    }
                }
                ul { @for path in &others { li { (link(path, &name(path))) } } }
                @if judged.is_empty() && others.is_empty() { p { "This folder is empty." } }
            }
        }
    };
    Ok(page.into_string())
}

/// The verdict of a run's or a campaign's folder.
fn verdict(store: &Path, folder: &Path) -> Option<StoredVerdict> {
    let files = ["verdict.json", "campaign.json"].map(|name| folder.join(name).canonicalize());
    let file = files
        .into_iter()
        .flatten()
        .find(|file| file.starts_with(store) && file.is_file())?;
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}

fn name(path: &Path) -> String {
    path.file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}

fn link(store: &Path, path: &Path, text: &str) -> Markup {
    let inside = path.strip_prefix(store).unwrap_or(path).to_string_lossy();
    html! { a href={ "/" (utf8_percent_encode(&inside, ESCAPED)) } { (text) } }
}
