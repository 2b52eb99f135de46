//! `whitewater completions` and `whitewater man`: both are made from the command line's definition.

use std::path::PathBuf;

use basics::{Context, Result};
use clap::{Args, CommandFactory};

use super::command::Cli;
use super::print;
use crate::exit::Exit;

/// `completions`.
#[derive(Debug, Clone, Args)]
pub struct CompletionsArgs {
    /// The shell
    shell: clap_complete::Shell,
}

/// `man`.
#[derive(Debug, Clone, Args)]
pub struct ManArgs {
    /// The folder for the pages, e.g. ~/.local/share/man/man1
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

/// Prints a shell's completion script.
pub fn completions(args: &CompletionsArgs) -> Result<Exit> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "whitewater", &mut script);
    print(&String::from_utf8_lossy(&script));
    Ok(Exit::Valid)
}

/// Writes a man page for each command.
pub fn man(args: &ManArgs) -> Result<Exit> {
    std::fs::create_dir_all(&args.folder)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), &args.folder))
        .or_usage(format!("failed to write into {}", args.folder.display()))?;
    Ok(Exit::Valid)
}
