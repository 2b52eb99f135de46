//! `whitewater runs`: lists the stored runs and campaigns with their verdicts.

use std::collections::BTreeSet;
use std::io::IsTerminal;

use basics::{Error, Result};
use clap::Args;

use super::print;
use crate::exit::Exit;
use crate::options::StoreArgs;
use crate::report::catalog::{self, Catalog, FIELDS};
use crate::report::progress::say;
use crate::store::RunFolder;
use crate::terminal::{one_line, shortened, width};

/// The options of `runs`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RunsArgs {
    /// Which of them are listed.
    #[command(flatten)]
    pub filter: RunFilter,
    /// Where the runs are.
    #[command(flatten)]
    pub store: StoreArgs,
}

/// A longer cell shifts its own row, not all.
const COLUMN_MAX: usize = 30;

/// Which runs are listed.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RunFilter {
    /// Only runs with this verdict
    #[arg(long, value_parser = ["valid", "invalid", "unknown", "running", "none"])]
    verdict: Option<String>,
    /// Only runs with this cause or symptom, e.g. two-leaders or stale-read (see `whitewater docs report`)
    #[arg(long, value_name = "NAME")]
    cause: Option<String>,
    /// Only runs of this system
    #[arg(long, value_name = "NAME")]
    system: Option<String>,
    /// Only runs of this workload
    #[arg(long, value_name = "NAME")]
    workload: Option<String>,
    /// Only runs with this bug switched on
    #[arg(long, value_name = "NAME")]
    bug: Option<String>,
    /// Only runs with this seed
    #[arg(long, value_name = "N")]
    seed: Option<String>,
}

/// Lists the stored runs, newest first.
pub(crate) fn runs(args: &RunsArgs) -> Result<Exit> {
    let store = &args.store.store;
    // It says why a store cannot be read.
    RunFolder::list(store).map_err(Error::usage)?;
    let RunFilter {
        verdict,
        cause,
        system,
        workload,
        bug,
        seed,
    } = &args.filter;
    let filters = [
        ("verdict", verdict),
        ("cause", cause),
        ("system", system),
        ("workload", workload),
        ("bug", bug),
        ("seed", seed),
    ];
    let filters: Vec<_> = filters
        .iter()
        .filter_map(|(name, value)| Some((*name, value.as_deref()?)))
        .collect();
    let stored = Catalog::default().below(store);
    let is_empty = stored.is_empty();
    let names = stored.iter().flat_map(|entry| entry.names("cause"));
    let causes = BTreeSet::from_iter(names.filter(|name| *name != "-"));
    if let Some(cause) = cause
        .as_deref()
        .filter(|cause| !causes.is_empty() && !causes.contains(cause))
    {
        let others = Vec::from_iter(causes).join(", ");
        say(format!(
            "no run has the cause or symptom `{cause}`; they have {others}"
        ));
    }
    let entries = catalog::select(stored, &filters, "time");
    if entries.is_empty() {
        print(&format!(
            "no {}runs in {}\n",
            if is_empty { "" } else { "such " },
            store.display()
        ));
        return Ok(Exit::Valid);
    }
    let widths = FIELDS.map(|name| {
        entries
            .iter()
            .map(|entry| width(entry.field(name)))
            .fold(name.len(), usize::max)
            .min(COLUMN_MAX)
    });
    let print_row = |cells: [&str; 9], run: &str| {
        let cells = cells
            .iter()
            .zip(widths)
            .map(|(cell, width)| format!("{cell:<width$}  "));
        print(&(one_line(&(cells.collect::<String>() + run)) + "\n"));
    };
    // A campaign's run has up to twenty kinds of faults. A script needs them all.
    let faults_max = match std::io::stdout().is_terminal() {
        true => COLUMN_MAX,
        false => usize::MAX,
    };
    print_row(FIELDS, "run");
    for entry in &entries {
        let faults = shortened(entry.field("faults"), faults_max);
        let cells = FIELDS.map(|name| match name {
            "faults" => &*faults,
            _ => entry.field(name),
        });
        print_row(cells, &entry.path.to_string_lossy());
        entry
            .reason
            .iter()
            .for_each(|reason| print(&format!("    {}\n", one_line(reason))));
    }
    Ok(Exit::Valid)
}
