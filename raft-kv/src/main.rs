//! The standalone binary for one node of the key-value store.

use std::process::ExitCode;

use clap::Parser;

fn main() -> ExitCode {
    raft_kv::cli::run(raft_kv::cli::Args::parse())
}
