//! `whitewater demo`: runs the example nodes with their Maelstrom workloads.

use std::io;
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use clap::Args;

use super::{print, run};
use crate::exit::Exit;
use crate::options::{self, StoreArgs};
use crate::plan::for_maelstrom::make::plan_of;

macro_rules! examples {
    ($($name:literal),+) => { [$(($name, include_str!(concat!("../../examples/maelstrom/", $name)))),+] };
}

const FILES: [(&str, &str); 8] = examples!(
    "node.py",
    "echo.py",
    "unique_ids.py",
    "broadcast.py",
    "counter.py",
    "lin_kv.py",
    "txn.py",
    "kafka.py"
);

/// Each workload with its program.
const DEMOS: [(&str, &str); 10] = [
    ("echo", "echo.py"),
    ("unique-ids", "unique_ids.py"),
    ("broadcast", "broadcast.py"),
    ("g-set", "broadcast.py"),
    ("g-counter", "counter.py"),
    ("pn-counter", "counter.py"),
    ("lin-kv", "lin_kv.py"),
    ("txn-list-append", "txn.py"),
    ("txn-rw-register", "txn.py"),
    ("kafka", "kafka.py"),
];

const OPTIONS: &str =
    "--bin python3 --node-count 3 --concurrency 2n --rate 50 --time-limit 2 --settle 2 -w";

/// `demo`.
#[derive(Debug, Clone, Args)]
pub(crate) struct DemoArgs {
    /// Only this workload [default: all]
    #[arg(short, long, value_name = "NAME")]
    pub workload: Option<String>,
    /// Where the runs and the programs are kept.
    #[command(flatten)]
    pub store: StoreArgs,
}

/// Runs the demos, up to the first that is not valid.
pub(crate) fn demo(args: &DemoArgs) -> Result<Exit> {
    let mut demos = DEMOS.to_vec();
    if let Some(name) = &args.workload {
        demos.retain(|(workload, _)| workload == name);
        if demos.is_empty() {
            return Err(Error::unknown("workload", name, DEMOS.map(|it| it.0)));
        }
    }
    let store = &args.store.store;
    let programs = write_programs(store).or_failed(format!(
        "failed to write the demo's programs into {}",
        store.display()
    ))?;
    let plans = demos.iter().map(|(workload, program)| {
        let program = programs.join(program).display().to_string();
        let words = OPTIONS.split(' ').chain([*workload, "--", &program]);
        plan_of(
            &options::parse("maelstrom", words).map_err(crate::plan::PlanError::new)?,
            run::fresh_seed(),
            0,
        )
    });
    let exit = run::make_each(plans, store, &Default::default())?;
    if exit == Exit::Valid {
        let (programs, store) = (programs.display(), basics::shell_word(store.display()));
        print(&format!(
            "\nevery demo is valid\nprograms: {programs}\nreports:  whitewater serve --store {store}\n"
        ));
    }
    Ok(exit)
}

/// Writes the programs into the store, so that the runs can be replayed. Keeps existing files,
/// which the user may have edited.
fn write_programs(store: &Path) -> io::Result<PathBuf> {
    let folder = std::path::absolute(store)?.join("demo-programs");
    std::fs::create_dir_all(&folder)?;
    for (name, text) in FILES.iter().filter(|(name, _)| !folder.join(name).exists()) {
        // Half a program would be kept as one that the user has edited.
        crate::store::replace(&folder, name, text.as_bytes()).map_err(io::Error::other)?;
    }
    Ok(folder)
}
