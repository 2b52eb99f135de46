//! `whitewater merge`: one summary of many shards.

use std::path::{Path, PathBuf};

use super::args::MergeArgs;
use super::exit::Exit;
use super::{not_run, summary, usage};
use crate::merge::{self, Sources};
use crate::store::{self, StoreError};

pub fn merge(args: &MergeArgs) -> Result<Exit, Exit> {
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
    summary::judge(&mut merged, &args.results)?;
    let out = create(&args.out).map_err(not_run)?;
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

/// Creates the folder, or a numbered one beside it if it holds results already.
fn create(out: &Path) -> Result<PathBuf, StoreError> {
    let is_in_use = [crate::campaign::SUMMARY_FILE, "summary.txt", "F1", "U1"]
        .iter()
        .any(|it| out.join(it).exists());
    match (is_in_use, out.parent().zip(out.file_name())) {
        (false, _) => store::create_dir_all(out).map(|()| out.to_owned()),
        (true, Some((parent, name))) => store::create_unique(parent, &name.to_string_lossy()),
        (true, None) => store::create_unique(out, "merged"),
    }
}
