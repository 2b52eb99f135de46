//! `whitewater docs`, `man` and `completions`: the manual, in the binary.

use std::path::PathBuf;

use basics::{Context, Error, Result};
use clap::Args;

use super::{help, print};
use crate::exit::Exit;
use crate::store::output::Outputs;

/// The link and the text of each page in docs/SUMMARY.md.
const PAGES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));

/// `docs`.
#[derive(Debug, Clone, Args)]
pub(crate) struct DocsArgs {
    /// The page, e.g. raft, faults or glossary [default: list them]
    page: Option<String>,
    /// Print only this section of the page, e.g. lost-write
    #[arg(long, value_name = "NAME", requires = "page")]
    section: Option<String>,
}

/// `completions`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CompletionsArgs {
    /// The shell
    shell: clap_complete::Shell,
}

/// `man`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ManArgs {
    /// The directory for the pages, e.g. ~/.local/share/man/man1
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

/// Prints a page as Markdown. It may be named as links name it: `docs/faults.md#fault-types`.
pub(crate) fn docs(args: &DocsArgs) -> Result<Exit> {
    let Some(link) = &args.page else {
        for (link, text) in PAGES {
            let name = name_of(link);
            let title = text.lines().next().unwrap_or_default();
            print(&format!("{name:<15} {}\n", title.trim_start_matches("# ")));
        }
        return Ok(Exit::Valid);
    };
    let (name, names) = (
        name_of(link),
        Vec::from_iter(PAGES.iter().map(|(link, _)| name_of(link))),
    );
    let place = names.iter().position(|known| *known == name);
    let place =
        place.ok_or_else(|| Error::unknown("page", &name, names.iter().map(String::as_str)))?;
    match &args.section {
        Some(name) => print(&section(PAGES[place].1, name)?),
        None => print(PAGES[place].1),
    }
    Ok(Exit::Valid)
}

/// Returns the section whose heading has this anchor.
fn section(page: &str, name: &str) -> Result<String> {
    let sections = Vec::from_iter(page.split("\n## ").skip(1).map(|text| {
        let mut anchor = text
            .lines()
            .next()
            .unwrap_or_default()
            .to_lowercase()
            .replace(' ', "-");
        anchor.retain(|letter| letter.is_alphanumeric() || letter == '-');
        (anchor, text)
    }));
    match sections.iter().find(|(anchor, _)| anchor == name) {
        Some((_, text)) => Ok(format!("## {text}")),
        None => Err(Error::unknown(
            "section",
            name,
            sections.iter().map(|(anchor, _)| &**anchor),
        )),
    }
}

/// Returns `faults` for `docs/faults.md#targets`, and `rafts` for `../examples/rafts/README.md`. The
/// example of a library is `rafts/jraft`, because `jraft` is its adapter.
fn name_of(link: &str) -> String {
    let file = link.split('#').next().unwrap_or(link);
    let path = file
        .trim_start_matches("../")
        .trim_end_matches(".md")
        .trim_end_matches("/README");
    match path.rsplit_once('/').unwrap_or(("", path)) {
        (folder, name) if folder.ends_with("rafts") && name != "mutants" => format!("rafts/{name}"),
        ("examples", "kafka") => path.to_owned(),
        (_, name) => name.to_lowercase(),
    }
}

/// Prints a shell's completion script.
pub(crate) fn completions(args: &CompletionsArgs) -> Result<Exit> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut help::command(), "whitewater", &mut script);
    print(&String::from_utf8_lossy(&script));
    Ok(Exit::Valid)
}

/// Writes a man page for each command.
pub(crate) fn man(args: &ManArgs) -> Result<Exit> {
    std::fs::create_dir_all(&args.folder)
        .or_usage(format!("failed to create {}", args.folder.display()))?;
    let mut whole = help::command().disable_help_subcommand(true);
    whole.build();
    let commands = whole.get_subcommands().filter(|it| !it.is_hide_set());
    for command in commands.chain([&whole]) {
        let (page, mut text) = (clap_mangen::Man::new(command.clone()), Vec::new());
        page.render(&mut text)
            .or_failed("failed to render a page")?;
        let path = args.folder.join(page.get_filename());
        Outputs::new(Vec::new).claim("man", &path)?.write(text)?;
    }
    Ok(Exit::Valid)
}
