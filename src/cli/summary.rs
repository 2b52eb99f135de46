//! Publishes the summary of `campaign` and `merge`.

use std::io::{IsTerminal, stdout};
use std::path::Path;

use checkers::Verdict;

use super::{print, remark};
use crate::exit::Exit;
use crate::options::OutputArgs;
use crate::report::json;
use crate::report::progress::{annotate, extent};
use crate::report::screen::Extent;
use crate::search::campaign::Summary;
use crate::search::campaign::options::SummaryArgs;
use crate::search::campaign::report;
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
    let mut complaints = report::save(summary, folder);
    complaints.extend(reports.write(summary));
    print(&match output.json {
        true => json::to_text(summary) + "\n",
        false => text(summary, folder, reports),
    });
    // For shards, the merge annotates.
    if summary.shard.is_none() && std::env::var_os("GITHUB_ACTIONS").is_some_and(|it| it == "true")
    {
        report::annotations(summary)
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

fn text(summary: &Summary, folder: &Path, reports: &Reports) -> String {
    let paths = format!(
        "report:   {}\nevidence: {}\njunit:    {}\n",
        folder.join("report.html").display(),
        folder.display(),
        String::from_iter(reports.junit.iter().map(ToString::to_string))
    );
    if summary.verdict != Verdict::Invalid || extent() == Extent::Whole {
        return report::render(summary) + &paths;
    }
    // Scripts may read the columns of this table.
    let table = (!stdout().is_terminal()).then(|| report::run_table(summary, Extent::Screen));
    table.unwrap_or_default() + &report::ending(summary, folder, paths)
}
