//! Joins the shards of a campaign, or several campaigns, into one summary.

mod archives;
mod evidence;
pub(crate) mod objects;
mod sources;
#[cfg(test)]
mod tests;

use std::path::Path;

use crate::search::campaign::night::gaps;
use crate::search::campaign::{RUNS_UNLIMITED, Summary};
pub(crate) use evidence::collect_evidence;
pub(crate) use sources::Sources;

/// Joins campaigns. Missing and unfinished shards of any night become problems, so the result is
/// not valid.
pub(crate) fn join(mut parts: Vec<Summary>) -> Summary {
    // A campaign may be given twice, e.g. as a folder and as an archive. The longer copy counts.
    let identity = |it: &Summary| {
        (
            it.shard,
            it.began.clone(),
            it.seed,
            it.runs.first().map(|run| run.seed),
        )
    };
    parts.sort_by_key(|it| {
        (
            identity(it),
            it.unfinished,
            std::cmp::Reverse(it.runs.len()),
        )
    });
    parts.dedup_by_key(|it| identity(it));

    let mut all = Summary::new(
        parts.first().map_or(0, |it| it.seed),
        RUNS_UNLIMITED,
        Vec::new(),
    );
    (all.unfinished, all.merged, all.problems) = (false, parts.len() as u64, gaps(&parts));
    all.undecided_percent = parts
        .iter()
        .map(|it| it.undecided_percent)
        .reduce(f64::min)
        .unwrap_or(0.0);
    for part in parts {
        all.began = all.began.min(part.began);
        all.elapsed_ms = all.elapsed_ms.max(part.elapsed_ms);
        all.jobs = all.jobs.max(part.jobs);
        all.against = all.against.or(part.against);
        all.problems.extend(part.problems);
        all.cells.extend(part.cells);
        all.runs.extend(part.runs);
        all.remarks.extend(part.remarks);
        all.note(part.failures);
        for (cell, untried) in part.untried {
            all.untried
                .entry(cell)
                .and_modify(|it| it.intersect(&untried))
                .or_insert(untried);
        }
    }
    all.remarks.sort();
    all.remarks.dedup();
    all.cells
        .sort_by_key(|it| (it.name.clone(), it.version.clone()));
    all.cells
        .dedup_by_key(|it| (it.name.clone(), it.version.clone()));
    all.runs.sort_by_key(|run| run.number);
    all.conclude();
    all
}

/// Reads the campaigns to compare with. Returns `None` if there are none, as on the first night.
pub(crate) fn baseline(source: &str) -> Result<Option<Summary>, String> {
    if !objects::is_url(source) && !Path::new(source).exists() {
        return Ok(None);
    }
    let mut sources = Sources::default();
    sources.add(source)?;
    match sources.problems.pop() {
        Some(problem) => Err(problem),
        None => Ok((!sources.campaigns.is_empty()).then(|| join(sources.campaigns))),
    }
}
