//! `whitewater zoo`: look for every bug of raft-kv.

use std::str::FromStr;

use basics::{Error, Result};
use raft_kv::Bug;

use super::args::ZooArgs;
use super::{interrupt, print, print_json, write_junit};
use crate::exit::Exit;
use crate::report::progress::inform;
use crate::search::campaign::report::withdraw;
use crate::search::zoo::{self, Method, Row, Zoo};
use crate::units::amount;

/// Searches for the bugs, reports each result and prints the table.
pub fn zoo(args: &ZooArgs) -> Result<Exit> {
    withdraw(args.junit.as_deref(), None);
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
    let rows = zoo::search(
        &Zoo {
            bugs: &bugs,
            correct: args.correct,
            first_seed: args.seed,
            seeds_max: args.runs,
            time_ms: args.total_time,
            folder: &args.store.store,
        },
        method,
        args.jobs,
        &interrupt()?,
        &mut report_row,
    )?;
    match args.output.json {
        true => print_json(&rows),
        false => print(&zoo::render(&rows)),
    }
    let exit = zoo::exit(&rows, bugs.len());
    Ok(write_junit(args.junit.as_deref(), exit, || {
        zoo::render_junit(&rows)
    }))
}

fn report_row(row: &Row) {
    let how = row.reason.as_deref().unwrap_or("every run was valid");
    inform(format_args!(
        "{}: {} after {}, {:.0} s: {how}",
        row.bug,
        row.status.name(),
        amount(row.runs, "run"),
        row.elapsed_ms as f64 / 1e3
    ));
}
