//! Joins the shards of a campaign, or several campaigns, into one summary.

mod archives;
mod evidence;
pub(crate) mod objects;
mod sources;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use basics::{Error, Result};

use crate::search::campaign::budget::Budget;
use crate::search::campaign::night::{Piece, distinct, gaps};
use crate::search::campaign::{PLANS_FOLDER, RUNS_UNLIMITED, SUMMARY_FILE, Summary};
use crate::store::code_coverage::{CodeCoverage, LCOV_FILE};
use crate::store::{self, StoreError};
use crate::units::listed;
pub(crate) use evidence::{collect_evidence, copy_run, readdressed};
pub(crate) use sources::Sources;

const SHARDS_NAMED_MAX: usize = 4;

/// Joins the campaigns in folders, archives and URLs. Their run folders last as long as the sources.
pub(crate) fn gather(names: &[String]) -> Result<(Summary, Sources)> {
    let mut sources = Sources::default();
    let mut skipped = Vec::new();
    for source in names {
        let before = (sources.campaigns.len(), sources.problems.len());
        sources.add(source)?;
        if before == (sources.campaigns.len(), sources.problems.len()) {
            skipped.push(format!("there is no campaign in {source}"));
        }
    }
    // An earlier merge would count its runs twice.
    let (merges, parts): (Vec<_>, Vec<_>) =
        sources.campaigns.drain(..).partition(|it| it.merged > 0);
    skipped.extend(
        merges
            .first()
            .map(|_| "earlier merges were left out (hint: --against compares with one)".to_owned()),
    );
    if parts.is_empty() {
        return Err(Error::usage(format!(
            "nothing to merge: {}",
            [sources.problems, skipped].concat().join("; ")
        )));
    }
    let mut merged = join(parts);
    merged.problems.append(&mut sources.problems);
    merged.remarks.append(&mut skipped);
    Ok((merged, sources))
}

/// Returns the files that reading these sources may use.
pub(crate) fn inputs<'a>(sources: impl IntoIterator<Item = &'a String>) -> Vec<PathBuf> {
    let files = |source: &String| {
        let path = Path::new(source.trim_start_matches("file://"));
        let folder = path.parent().filter(|_| path.ends_with(SUMMARY_FILE));
        let folder = folder.map(|it| Path::new(".").join(it));
        store::records::below(folder.as_deref().unwrap_or(path), |it| {
            archives::Kind::of(it).is_some()
        })
    };
    sources.into_iter().flat_map(files).collect()
}

/// Creates the folder, or a numbered one beside it if the merge could overwrite something in it.
pub(crate) fn create_folder(out: &Path, writes_junit: bool) -> Result<PathBuf> {
    let is_written = |name: &str| match name {
        SUMMARY_FILE | PLANS_FOLDER | LCOV_FILE | "summary.txt" | "report.html" => true,
        "junit.xml" => writes_junit,
        _ => (name.strip_prefix(['F', 'U'])).is_some_and(|it| it.parse::<u64>().is_ok()),
    };
    let mut entries = out.read_dir().into_iter().flatten().flatten();
    let is_in_use = entries.any(|it| is_written(&it.file_name().to_string_lossy()));
    let created = match (is_in_use, out.parent().zip(out.file_name())) {
        (false, _) => store::create_store(out).map(|()| out.to_owned()),
        (true, Some((parent, name))) => store::create_unique(parent, &name.to_string_lossy()),
        (true, None) => store::create_unique(out, "merged"),
    };
    created.map_err(|error| match error {
        StoreError::Io { path, source, .. } => {
            Error::failed(format!("failed to create {}: {source}", path.display()))
                .with_hint("choose another place with --out DIR")
        }
        other => other.into(),
    })
}

/// Joins campaigns. Missing and unfinished shards of any night become problems, so the result is
/// not valid.
pub(crate) fn join(parts: Vec<Summary>) -> Summary {
    // A campaign may be given twice, e.g. as a folder and as an archive.
    let parts = parts.into_iter().map(|it| (Piece::of(&it), it)).collect();
    let mut parts = distinct(parts, |(piece, _)| piece);
    parts.sort_by_key(|(_, it)| (it.shard, it.began.clone(), it.seed));
    let seed = parts.first().map_or(0, |(_, it)| it.seed);
    let mut all = Summary::new(seed, RUNS_UNLIMITED, Vec::new());
    (all.lacking_shards, all.problems) = gaps(parts.iter().map(|(piece, _)| piece));
    let summaries = parts.iter().map(|(_, it)| it);
    all.code_coverage = CodeCoverage::of_parts(summaries.clone().map(|it| &it.code_coverage));
    all.remarks = remarks(summaries.clone());
    all.budget = summaries
        .clone()
        .filter_map(|it| it.budget)
        .reduce(Budget::join);
    all.undecided_percent = summaries
        .map(|it| it.undecided_percent)
        .reduce(f64::min)
        .unwrap_or(0.0);
    for (piece, mut part) in parts {
        all.parts.extend(part.all_parts());
        // An earlier merge may have lacked a shard that has come since.
        let (_, own_gaps) = gaps([&piece].into_iter().filter(|_| part.merged > 0));
        part.problems
            .retain(|it| !own_gaps.contains(it) && !all.problems.contains(it));
        all.problems.extend(part.problems);
        all.began = all.began.min(part.began);
        all.elapsed_ms = all.elapsed_ms.max(part.elapsed_ms);
        all.abandoned = all.abandoned.saturating_add(part.abandoned);
        all.jobs = all.jobs.max(part.jobs);
        all.against = all.against.or(part.against);
        all.against_began = all.against_began.or(part.against_began);
        all.against_timings.extend(part.against_timings);
        all.earlier_resources.extend(part.earlier_resources);
        all.cells.extend(part.cells);
        all.runs.extend(part.runs);
        all.inherit(part.inherited);
        all.explain_percent = all.explain_percent.max(part.explain_percent);
        for (cell, inside) in &part.inside {
            all.count_inside(cell, inside);
        }
        for (cell, states) in part.cluster_states {
            all.cluster_states.entry(cell).or_default().join(states);
        }
        for (cell, scope) in part.scope {
            all.scope.entry(cell).or_default().join(scope);
        }
        // What another shard has reached goes when the runs are counted.
        for (cell, untried) in part.untried {
            let own = all.untried.entry(cell).or_default();
            own.faults.extend(untried.faults);
            own.scenarios.extend(untried.scenarios);
            own.allowed_percent = own
                .allowed_percent
                .into_iter()
                .chain(untried.allowed_percent)
                .min();
        }
    }
    (all.unfinished, all.merged) = (false, all.parts.len() as u64);
    all.cells
        .sort_by_key(|it| (it.name.clone(), it.version.clone()));
    all.cells
        .dedup_by_key(|it| (it.name.clone(), it.version.clone()));
    all.runs.sort_by_key(|run| run.number);
    all.conclude();
    all
}

/// Lists each remark once. One that does not hold for all shards names those for which it does.
fn remarks<'a>(parts: impl ExactSizeIterator<Item = &'a Summary>) -> Vec<String> {
    let (count, mut shards) = (parts.len(), BTreeMap::<_, Vec<_>>::new());
    for part in parts {
        for remark in &part.remarks {
            shards
                .entry(remark)
                .or_default()
                .extend(part.shard.map(String::from));
        }
    }
    let attributed =
        shards.into_iter().map(
            |(remark, shards)| match (1..count).contains(&shards.len()) {
                true => format!("shard {}: {remark}", listed(&shards, SHARDS_NAMED_MAX)),
                false => remark.clone(),
            },
        );
    attributed.collect()
}

/// Reads the campaigns to compare with. Returns `None` if there are none, as on the first night.
pub(crate) fn baseline(source: &str) -> Result<Option<Summary>> {
    if !objects::is_url(source) && !Path::new(source).exists() {
        return Ok(None);
    }
    let mut sources = Sources::default();
    sources.add(source)?;
    match sources.problems.pop() {
        Some(problem) => Err(Error::usage(problem)),
        None => Ok((!sources.campaigns.is_empty()).then(|| join(sources.campaigns))),
    }
}
