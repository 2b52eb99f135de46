//! `whitewater merge`: one summary of many shards.

use std::path::PathBuf;

use basics::Result;
use clap::Args;

use super::summary::publish;
use crate::exit::Exit;
use crate::options::OutputArgs;
use crate::search::campaign::options::SummaryArgs;
use crate::search::merge;
use crate::search::nightly;
use crate::search::nightly::reports::Reports;
use crate::store::output::Outputs;

/// The options of `merge`.
#[derive(Debug, Clone, Args)]
pub(crate) struct MergeArgs {
    /// Folders, archives (.tar, .tar.gz, .zip) or URLs that hold campaigns
    #[arg(value_name = "SOURCE", required = true)]
    pub sources: Vec<String>,
    /// The directory for the summary and an example of each failure; a number is added if it is in
    /// use
    #[arg(long, value_name = "DIR", default_value = "merged")]
    pub out: PathBuf,
    /// Where to write the JUnit XML [default: junit.xml in that directory]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// How the summary is judged and published.
    #[command(flatten)]
    pub results: SummaryArgs,
    /// How the summary is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Joins the campaigns, copies their evidence and writes the summary.
pub(crate) fn merge(args: &MergeArgs) -> Result<Exit> {
    let (junit, page) = (args.junit.as_deref(), args.results.summary.as_deref());
    let inputs = || merge::inputs(args.sources.iter().chain(&args.results.against));
    let outputs = Outputs::new(inputs).with_json(args.output.json);
    Reports::claim(outputs.creating(&args.out), junit, page)?;
    let (mut merged, sources) = merge::gather(&args.sources)?;
    merged.allow_untried(args.results.untried);
    nightly::judge(&mut merged, &args.results)?;
    let out = merge::create_folder(&args.out, args.junit.is_none())?;
    let reports = Reports::beside(&out, junit, page)?;
    merge::collect_evidence(&mut merged, &sources, &out);
    Ok(publish(
        &merged,
        &out,
        &reports,
        &args.results,
        &args.output,
    ))
}
