//! One node on its own, like `whitewater raft-kv`. It is in this package because `cargo install --git`
//! needs a package name if two packages of a repository have binaries.

use std::process::ExitCode;

use clap::Parser;

fn main() -> ExitCode {
    raft_kv::cli::run(raft_kv::cli::Args::parse())
}
