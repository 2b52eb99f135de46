//! `whitewater docs`, `man` and `completions`: the manual, in the binary.

use std::path::PathBuf;

use basics::{Context, Error, Result};
use clap::Args;

use super::{help, print};
use crate::exit::Exit;

/// The name and the text of each page in docs/, as build.rs found them.
const PAGES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));

/// `docs`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct DocsArgs {
    /// The page, e.g. raft, faults or glossary [default: list them]
    page: Option<String>,
}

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

/// Prints a page as Markdown. It may be named as links name it: `docs/faults.md#kinds`.
pub fn docs(args: &DocsArgs) -> Result<Exit> {
    let Some(link) = &args.page else {
        for (name, text) in PAGES {
            let title = text.lines().next().unwrap_or_default();
            print(&format!("{name:<16}{}\n", title.trim_start_matches("# ")));
        }
        return Ok(Exit::Valid);
    };
    let file = link.split('#').next().unwrap_or(link);
    let name = file.trim_start_matches("docs/").trim_end_matches(".md");
    let (_, text) = (PAGES.iter().find(|it| it.0 == name))
        .ok_or_else(|| Error::unknown("page", name, PAGES.iter().map(|it| it.0)))?;
    print(text);
    Ok(Exit::Valid)
}

/// Prints a shell's completion script.
pub fn completions(args: &CompletionsArgs) -> Result<Exit> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut help::command(), "whitewater", &mut script);
    print(&String::from_utf8_lossy(&script));
    Ok(Exit::Valid)
}

/// Writes a man page for each command.
pub fn man(args: &ManArgs) -> Result<Exit> {
    std::fs::create_dir_all(&args.folder)
        .and_then(|()| clap_mangen::generate_to(help::command(), &args.folder))
        .or_usage(format!("failed to write into {}", args.folder.display()))?;
    Ok(Exit::Valid)
}
