//! Publishes the summary of `campaign` and `merge`.

use std::path::Path;

use super::{print, remark};
use crate::exit::Exit;
use crate::options::OutputArgs;
use crate::report::json;
use crate::report::progress::annotate;
use crate::search::campaign::Summary;
use crate::search::campaign::options::SummaryArgs;
use crate::search::campaign::report;
use crate::search::nightly::results;

/// Writes, prints and uploads the summary. Returns the command's exit code.
pub fn publish(
    summary: &Summary,
    folder: &Path,
    junit: &Path,
    args: &SummaryArgs,
    output: &OutputArgs,
) -> Exit {
    let mut complaints = results::write(summary, folder, junit, args);
    print(&match output.json {
        true => json::to_text(summary) + "\n",
        false => format!(
            "{}report:   {}\nevidence: {}\njunit:    {}\n",
            report::render(summary),
            folder.join("report.html").display(),
            folder.display(),
            junit.display()
        ),
    });
    // For shards, the merge annotates.
    if summary.shard.is_none() && std::env::var_os("GITHUB_ACTIONS").is_some_and(|it| it == "true")
    {
        report::annotations(summary)
            .iter()
            .for_each(|it| annotate(it));
    }
    complaints.extend(results::upload(summary, folder, args).err());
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
