//! Judges and publishes the summary of a campaign or a merge.

use std::path::Path;

use basics::{Error, Result};

use crate::search::campaign::Summary;
use crate::search::campaign::options::SummaryArgs;
use crate::search::merge::{self, objects};

/// Applies `--against` and `--undecided`, and checks `--upload` before any work is done.
pub(crate) fn judge(summary: &mut Summary, args: &SummaryArgs) -> Result<()> {
    args.upload
        .iter()
        .try_for_each(|url| objects::validate(url))
        .map_err(|why| Error::usage(why).within("--upload"))?;
    summary.undecided_percent = args.undecided.unwrap_or(summary.undecided_percent);
    if let Some(source) = &args.against {
        match merge::baseline(source)? {
            Some(earlier) => summary.compare(&earlier),
            None => summary
                .remarks
                .push(format!("there is no campaign in {source} to compare with")),
        }
    }
    summary.conclude();
    Ok(())
}

/// Stores the folder under the URL of `--upload`, if there is one.
pub(crate) fn upload(summary: &Summary, folder: &Path, args: &SummaryArgs) -> Result<()> {
    let Some(url) = &args.upload else {
        return Ok(());
    };
    tracing::debug!(?folder, "uploading");
    objects::upload(folder, url, &archive_name(summary)).map_err(|why| {
        Error::failed(why).within(format!("failed to upload {} to {url}", folder.display()))
    })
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
