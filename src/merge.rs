//! Joins the shards of a campaign, or several campaigns, into one summary.

mod archives;
pub(crate) mod objects;
mod sources;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use checkers::Verdict;

use crate::campaign::{RUNS_UNLIMITED, Summary};
pub(crate) use sources::Sources;

/// Joins campaigns. Missing and unfinished shards become problems, so the result is not valid.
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

/// Names the shards that are missing or did not finish.
fn gaps(parts: &[Summary]) -> Vec<String> {
    let mut campaigns: BTreeMap<_, BTreeMap<u64, bool>> = BTreeMap::new();
    for part in parts {
        let (index, count) = part.shard.map_or((1, 1), |it| (it.index, it.count));
        let cells: Vec<&str> = part.cells.iter().map(|it| &*it.name).collect();
        // A shard that was killed may have been run again.
        *campaigns
            .entry((count, cells))
            .or_default()
            .entry(index)
            .or_default() |= !part.unfinished;
    }
    let gaps = campaigns.iter().flat_map(|((count, _), finished)| {
        (1..=*count).filter_map(move |index| match finished.get(&index) {
            None => Some(format!("shard {index}/{count} is missing")),
            Some(false) => Some(format!("shard {index}/{count} did not finish")),
            Some(true) => None,
        })
    });
    gaps.collect()
}

/// Copies each failure's example to `F1`, `F2` and so on, and the first undecided runs to `U1` and
/// on. Other runs stay where they are. A copy that fails becomes a problem.
pub(crate) fn collect_evidence(summary: &mut Summary, sources: &Sources, out: &Path) {
    const UNDECIDED_MAX: usize = 10;
    let examples = (1..)
        .zip(&summary.failures)
        .filter_map(|(n, it)| Some((it.folder.clone()?, format!("F{n}"))));
    let undecided = summary
        .runs
        .iter()
        .filter(|run| run.verdict == Verdict::Unknown)
        .filter_map(|run| run.folder.clone());
    let mut copies: BTreeMap<PathBuf, PathBuf> = BTreeMap::new();
    for (from, name) in examples.chain(undecided.zip((1..=UNDECIDED_MAX).map(|n| format!("U{n}"))))
    {
        match archives::copy(&from, &out.join(&name)) {
            Ok(()) => drop(copies.insert(from, out.join(name))),
            Err(error) => summary
                .problems
                .push(format!("failed to copy {}: {error}", from.display())),
        }
    }
    let of_runs = summary.runs.iter_mut().map(|run| &mut run.folder);
    for folder in of_runs.chain(summary.failures.iter_mut().map(|it| &mut it.folder)) {
        *folder = folder
            .take()
            .map(|it| copies.get(&it).cloned().unwrap_or(it))
            .filter(|it| !sources.is_temporary(it));
    }
    summary.conclude();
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
