//! Publishes the summary of `campaign` and `merge`.

use std::io::{IsTerminal, stdout};
use std::path::Path;

use super::{print, remark};
use crate::exit::Exit;
use crate::options::OutputArgs;
use crate::report::campaign::{View, markdown, save, text};
use crate::report::json;
use crate::report::progress::{annotate, extent};
use crate::report::screen::Extent;
use crate::search::campaign::Summary;
use crate::search::campaign::options::SummaryArgs;
use crate::search::nightly;
use crate::search::nightly::reports::Reports;

/// Writes, prints and uploads the summary. Returns the command's exit code.
pub(crate) fn publish(
    summary: &Summary,
    folder: &Path,
    reports: &Reports,
    args: &SummaryArgs,
    output: &OutputArgs,
) -> Exit {
    let (stored, mut complaints) = save(summary, folder, false);
    complaints.extend(reports.write(&stored));
    print(&match output.json {
        true => json::to_text(summary) + "\n",
        false => shown(summary, folder, reports),
    });
    // For shards, the merge annotates.
    if summary.shard.is_none() && std::env::var_os("GITHUB_ACTIONS").is_some_and(|it| it == "true")
    {
        markdown::annotations(&stored)
            .iter()
            .for_each(|it| annotate(it));
    }
    complaints.extend(nightly::upload(summary, folder, args).err());
    for complaint in &complaints {
        remark(complaint.to_string());
    }
    // A nightly job must not pass without its report.
    if complaints.is_empty() {
        summary.exit
    } else {
        summary.exit.worse(Exit::NotRun)
    }
}

fn shown(summary: &Summary, folder: &Path, reports: &Reports) -> String {
    let paths = format!(
        "report:   {}\nevidence: {}\njunit:    {}\n",
        folder.join("report.html").display(),
        folder.display(),
        String::from_iter(reports.junit.iter().map(ToString::to_string))
    );
    let view = View::outside(summary, folder);
    if extent() == Extent::Whole {
        return text::render(&view) + &paths;
    }
    // Scripts may read the columns of this table.
    let table = (!stdout().is_terminal()).then(|| text::run_table(&view, Extent::Screen));
    table.unwrap_or_default() + &text::ending(&view, &paths)
}
