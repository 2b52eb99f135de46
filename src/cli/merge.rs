//! `whitewater merge`: one summary of many shards.

use std::path::{Path, PathBuf};

use super::args::MergeArgs;
use super::{not_run, summary, usage};
use crate::exit::Exit;
use crate::search::campaign::report::withdraw;
use crate::search::merge::{self, Sources};
use crate::store::{self, StoreError};

pub fn merge(args: &MergeArgs) -> Result<Exit, Exit> {
    withdraw(args.junit.as_deref(), args.results.summary.as_deref());
    let mut sources = Sources::default();
    let mut empty = Vec::new();
    for source in &args.sources {
        let before = (sources.campaigns.len(), sources.problems.len());
        sources.add(source).map_err(usage)?;
        if before == (sources.campaigns.len(), sources.problems.len()) {
            empty.push(format!("there is no campaign in {source}"));
        }
    }
    // An earlier merge would count its runs twice.
    let (merges, parts): (Vec<_>, Vec<_>) =
        sources.campaigns.drain(..).partition(|it| it.merged > 0);
    let mut skipped = empty;
    skipped.extend(
        merges
            .first()
            .map(|_| "earlier merges were left out (hint: --against compares with one)".to_owned()),
    );
    if parts.is_empty() {
        return Err(usage(format!(
            "nothing to merge: {}",
            [sources.problems, skipped].concat().join("; ")
        )));
    }
    let mut merged = merge::join(parts);
    merged.problems.append(&mut sources.problems);
    merged.remarks.append(&mut skipped);
    merged.allow_untried(args.results.untried);
    summary::judge(&mut merged, &args.results)?;
    let out = create(&args.out, args.junit.is_none()).map_err(not_run)?;
    merge::collect_evidence(&mut merged, &sources, &out);
    let junit = args.junit.clone().unwrap_or_else(|| out.join("junit.xml"));
    Ok(summary::publish(
        &merged,
        &out,
        &junit,
        &args.results,
        &args.output,
    ))
}

/// Creates the folder, or a numbered one beside it if the merge could overwrite something in it.
fn create(out: &Path, writes_junit: bool) -> Result<PathBuf, StoreError> {
    let is_written = |name: &str| match name {
        crate::search::campaign::SUMMARY_FILE | "summary.txt" => true,
        "junit.xml" => writes_junit,
        _ => (name.strip_prefix(['F', 'U'])).is_some_and(|it| it.parse::<u64>().is_ok()),
    };
    let mut entries = out.read_dir().into_iter().flatten().flatten();
    let is_in_use = entries.any(|it| is_written(&it.file_name().to_string_lossy()));
    match (is_in_use, out.parent().zip(out.file_name())) {
        (false, _) => store::create_dir_all(out).map(|()| out.to_owned()),
        (true, Some((parent, name))) => store::create_unique(parent, &name.to_string_lossy()),
        (true, None) => store::create_unique(out, "merged"),
    }
}
