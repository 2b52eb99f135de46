//! `whitewater merge`: one summary of many shards.

use basics::Result;

use super::args::MergeArgs;
use super::summary::publish;
use crate::exit::Exit;
use crate::search::campaign::report::withdraw;
use crate::search::merge;
use crate::search::nightly::results;

/// Joins the campaigns, copies their evidence and writes the summary.
pub fn merge(args: &MergeArgs) -> Result<Exit> {
    withdraw(args.junit.as_deref(), args.results.summary.as_deref());
    let (mut merged, sources) = merge::gather(&args.sources)?;
    merged.allow_untried(args.results.untried);
    results::judge(&mut merged, &args.results)?;
    let out = merge::create_folder(&args.out, args.junit.is_none())?;
    merge::collect_evidence(&mut merged, &sources, &out);
    let junit = args.junit.clone().unwrap_or_else(|| out.join("junit.xml"));
    Ok(publish(&merged, &out, &junit, &args.results, &args.output))
}
