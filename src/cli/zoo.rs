//! `whitewater zoo`: look for every bug of raft-kv.

use std::path::PathBuf;
use std::str::FromStr;

use basics::{Error, Result};
use clap::Args;
use raft_kv::Bug;

use super::{interrupt, print, print_json, write_junit};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::search::nightly::reports::Reports;
use crate::search::recipe::rows;
use crate::search::zoo::{self, Method, Zoo};
use crate::store::output::Outputs;
use crate::units::time_ms;

/// The options of `zoo`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ZooArgs {
    /// The bugs to look for (`whitewater raft-kv --list-bugs` names them) [default: all]
    #[arg(value_name = "BUG")]
    pub bugs: Vec<String>,
    /// Maximum number of runs per bug; with --drawn alone, as many as fit
    #[arg(long, value_name = "N", default_value_t = 20, default_value_if("drawn", "true", "1000000"),
        value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub runs: u64,
    /// Time budget per bug, e.g. 5m
    #[arg(long = "time", visible_alias = "budget", value_name = "TIME", value_parser = time_ms, default_value = "5m")]
    pub total_time: u64,
    /// Seed of each bug's first run; each further run adds one
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Run a campaign for each bug instead of its recipe, with only the options relevant to the bug
    #[arg(long)]
    pub drawn: bool,
    /// Run those campaigns like `campaign --fixed`: single faults and fixed settings
    #[arg(long, requires = "drawn")]
    pub fixed: bool,
    /// Set an option of raft-kv in those campaigns (repeatable), e.g. assertions=on
    #[arg(long = "system-option", value_name = "NAME=VALUE", requires = "drawn")]
    pub system_options: Vec<String>,
    /// Run one thread at a time in virtual time, so that the same seed gives the same history
    ///
    /// See `whitewater docs deterministic`.
    #[arg(long)]
    pub deterministic: bool,
    /// Number of bugs to search for in parallel
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=64))]
    pub jobs: u64,
    /// Run each recipe (with --drawn, each campaign) once without the bug and expect no violation
    #[arg(long)]
    pub correct: bool,
    /// Where to write JUnit XML [default: nowhere]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Where the runs that found something are kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the table is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Searches for the bugs, reports each result and prints the table.
pub(crate) fn zoo(args: &ZooArgs) -> Result<Exit> {
    let outputs = Outputs::new(Vec::new).with_json(args.output.json);
    let outputs = outputs.creating(&args.store.store);
    let junit = Reports::claim(outputs, args.junit.as_deref(), None)?.junit;
    let named: Result<Vec<Bug>, _> = args.bugs.iter().map(|name| Bug::from_str(name)).collect();
    let mut bugs = named.map_err(Error::usage)?;
    if bugs.is_empty() {
        bugs = Bug::ALL.to_vec();
    }
    let method = match (args.drawn, args.fixed) {
        (false, _) => Method::Recipes,
        (true, false) => Method::Drawn,
        (true, true) => Method::DrawnFixed,
    };
    let of_system = args
        .system_options
        .iter()
        .map(|it| format!("--system-option={it}"));
    let options = of_system.chain(args.deterministic.then(|| "--deterministic".to_owned()));
    let zoo = Zoo {
        bugs: &bugs,
        correct: args.correct,
        first_seed: args.seed,
        seeds_max: args.runs,
        time_ms: args.total_time,
        folder: &args.store.store,
        method,
    };
    let rows = zoo::search(&zoo, &Vec::from_iter(options), args.jobs, &interrupt()?)?;
    let as_json = (bugs.iter().zip(&rows)).map(|(bug, row)| zoo::to_json(&zoo, *bug, row));
    match args.output.json {
        true => print_json(&Vec::from_iter(as_json)),
        false => print(&rows::render(&rows)),
    }
    let exit = rows::exit(&rows, bugs.len());
    Ok(write_junit(junit, exit, || {
        rows::render_junit("whitewater zoo", &rows)
    }))
}
