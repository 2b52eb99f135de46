//! `whitewater zoo`: look for every bug of raft-kv.

use std::str::FromStr;

use raft_kv::Bug;

use super::args::ZooArgs;
use super::run::listen;
use super::{fail, print, write_junit};
use crate::exit::Exit;
use crate::report::json;
use crate::report::progress::inform;
use crate::search::junit;
use crate::search::zoo::{self, Method, Row, Zoo};
use crate::units::amount;

/// Searches for the bugs, reports each result and prints the table.
pub fn zoo(args: &ZooArgs) -> Exit {
    crate::search::campaign::report::withdraw(args.junit.as_deref(), None);
    let named: Result<Vec<Bug>, _> = args.bugs.iter().map(|name| Bug::from_str(name)).collect();
    let bugs = match named {
        Ok(named) if named.is_empty() => Bug::ALL.to_vec(),
        Ok(named) => named,
        Err(error) => return fail(Exit::Usage, error),
    };
    let interrupt = match listen() {
        Ok(interrupt) => interrupt,
        Err(exit) => return exit,
    };
    let method = match (args.drawn, args.fixed) {
        (false, _) => Method::Recipes,
        (true, false) => Method::Drawn,
        (true, true) => Method::DrawnFixed,
    };
    let made = zoo::search(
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
        &interrupt,
        &mut report_row,
    );
    let rows = match made {
        Ok(rows) => rows,
        Err(error) => return fail(Exit::NotRun, error),
    };
    match args.output.json {
        true => print(&format!("{}\n", json::to_text(&rows))),
        false => print(&zoo::render(&rows)),
    }
    let exit = zoo::exit(&rows, bugs.len());
    write_junit(args.junit.as_deref(), exit, || junit::render_zoo(&rows))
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
