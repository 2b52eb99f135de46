//! Judges and publishes the summary of `campaign` and `merge`.

use std::path::Path;

use super::args::{OutputArgs, SummaryArgs};
use super::{print, usage};
use crate::exit::Exit;
use crate::report::json;
use crate::report::progress::{annotate, say};
use crate::search::campaign::Summary;
use crate::search::campaign::report;
use crate::search::merge::{self, objects};

/// Applies `--against` and `--undecided`, and checks `--upload` before any work is done.
pub fn judge(summary: &mut Summary, args: &SummaryArgs) -> Result<(), Exit> {
    args.upload
        .iter()
        .try_for_each(|url| objects::validate(url))
        .map_err(|why| usage(format!("--upload: {why}")))?;
    summary.undecided_percent = args.undecided.unwrap_or(summary.undecided_percent);
    if let Some(source) = &args.against {
        match merge::baseline(source).map_err(usage)? {
            Some(earlier) => summary.compare(&earlier),
            None => summary
                .remarks
                .push(format!("there is no campaign in {source} to compare with")),
        }
    }
    summary.conclude();
    Ok(())
}

/// Writes, prints and uploads the summary. Returns the command's exit code.
pub fn publish(
    summary: &Summary,
    folder: &Path,
    junit: &Path,
    args: &SummaryArgs,
    output: &OutputArgs,
) -> Exit {
    let mut complaints = report::write(summary, folder, junit);
    if let Some(path) = &args.summary
        && let Err(error) = std::fs::write(path, report::markdown(summary))
    {
        complaints.push(format!("failed to write {}: {error}", path.display()));
    }
    print(&match output.json {
        true => json::to_text(summary) + "\n",
        false => format!(
            "{}evidence: {}\njunit:    {}\n",
            report::render(summary),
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
    if let Some(url) = &args.upload
        && let Err(error) = objects::upload(folder, url, &archive_name(summary))
    {
        complaints.push(format!(
            "failed to upload {} to {url}: {error}",
            folder.display()
        ));
    }
    for complaint in &complaints {
        say(format_args!("whitewater: {complaint}"));
    }
    // A nightly job must not pass without its report.
    if complaints.is_empty() {
        summary.exit
    } else {
        summary.exit.worse(Exit::NotRun)
    }
}

/// A resumed campaign replaces its own archive, and no other.
fn archive_name(summary: &Summary) -> String {
    let kind = if summary.merged > 0 {
        "merged"
    } else {
        "campaign"
    };
    let shard = summary
        .shard
        .map(|it| format!("-shard-{}", it.index))
        .unwrap_or_default();
    format!(
        "{kind}-{}{shard}-{}",
        summary.seed,
        summary.began.replace(|it: char| !it.is_ascii_digit(), "")
    )
}
