//! Copies run folders into a merge, so that the merged folder is enough to read and replay them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use checkers::Verdict;
use serde_json::Value as Json;

use super::Sources;
use super::archives::{self, Audience};
use crate::report::replay_command;
use crate::search::campaign::Summary;
use crate::search::trials::MINIMAL_RUN;
use crate::terminal::one_line;

/// Copies each example to `F1`, `F2` and so on, and the first undecided runs to `U1` and
/// on. Other runs stay where they are. A copy that fails becomes a problem.
pub(crate) fn collect_evidence(summary: &mut Summary, sources: &Sources, out: &Path) {
    const UNDECIDED_MAX: usize = 10;
    let mut folders = Vec::from_iter(
        summary
            .failures
            .iter()
            .map(|failure| failure.folder.clone()),
    );
    let mut known = BTreeSet::from_iter(folders.clone());
    let of_problems = summary.groups.iter().map(|problem| problem.folder.clone());
    folders.extend(of_problems.filter(|folder| known.insert(folder.clone())));
    let examples = (1..)
        .zip(folders)
        .filter_map(|(number, folder)| Some((folder?, format!("F{number}"))));
    let undecided = summary
        .runs
        .iter()
        .filter(|run| run.verdict == Verdict::Unknown)
        .filter_map(|run| run.folder.clone());
    let mut copies: BTreeMap<PathBuf, PathBuf> = BTreeMap::new();
    for (from, name) in examples.chain(undecided.zip((1..=UNDECIDED_MAX).map(|n| format!("U{n}"))))
    {
        let to = out.join(name);
        match copy_for(Audience::Others, &from, &to) {
            Ok(()) => drop(copies.insert(from, to)),
            Err(error) => summary
                .problems
                .push(format!("failed to copy {}: {error}", from.display())),
        }
    }
    for run in &mut summary.runs {
        let copy = run.folder.as_ref().and_then(|it| copies.get(it));
        run.text = (run.text.take()).map(|text| readdressed(&text, copy));
        run.folder = (copy.cloned().or(run.folder.take())).filter(|it| !sources.is_temporary(it));
    }
    summary.conclude();
}

/// Copies a run's folder, with reports that name the copy.
pub(crate) fn copy_run(from: &Path, to: &Path) -> io::Result<()> {
    copy_for(Audience::Owner, from, to)
}

fn copy_for(audience: Audience, from: &Path, to: &Path) -> io::Result<()> {
    archives::copy(from, to, audience)?;
    readdress_reports(to).and(readdress_reports(&to.join(MINIMAL_RUN)))
}

/// Points the last lines of a stored text report at the copy, or drops them if there is none.
pub(crate) fn readdressed(text: &str, copy: Option<&PathBuf>) -> String {
    let line = |line: &str| {
        let label = line.get(..8).unwrap_or_default();
        let value = match label {
            "run:    " => copy?.display().to_string(),
            "report: " => copy?.join("report.html").display().to_string(),
            "again:  " => replay_command(&copy?.to_string_lossy()),
            _ => return Some(line.to_owned()),
        };
        Some(format!("{label}{}\n", one_line(&value)))
    };
    text.split_inclusive('\n').filter_map(line).collect()
}

/// Points the paths in a copied run folder's reports at the copy.
fn readdress_reports(copy: &Path) -> io::Result<()> {
    let read = |name| fs::read_to_string(copy.join(name));
    let verdict = read("verdict.json").unwrap_or_default();
    let verdict: Json = serde_json::from_str(&verdict).unwrap_or_default();
    let stored = |field: &str| verdict["run"][field].as_str().filter(|it| !it.is_empty());
    let Some((old_folder, old)) = stored("folder").zip(stored("replay")) else {
        return Ok(());
    };
    let folder = copy.to_string_lossy();
    let new = replay_command(&folder);
    let as_json = |text: &str| Json::from(text).to_string();
    let as_html = |text: &str| maud::html! { (text) }.into_string();
    for (name, old, new) in [
        ("verdict.json", as_json(old_folder), as_json(&folder)),
        ("verdict.json", as_json(old), as_json(&new)),
        ("report.html", as_html(old), as_html(&new)),
    ] {
        if let Ok(text) = read(name) {
            fs::write(copy.join(name), text.replace(&old, &new))?;
        }
    }
    Ok(())
}
