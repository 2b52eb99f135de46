//! The command line, with one command per file.

pub use crate::compat::cli::*;

pub mod args;

mod bisect;
mod bounds;
mod campaign;
pub(crate) mod check;
pub(crate) mod command;
mod convert;
pub(crate) mod demo;
#[cfg(target_os = "linux")]
mod doctor;
#[cfg(target_os = "linux")]
mod heal;
mod init;
mod known;
pub(crate) mod manual;
mod merge;
mod replay;
pub(crate) mod run;
mod runs;
pub(crate) mod serve;
mod shrink;
mod summary;
mod systems;
mod zoo;

use std::cell::RefCell;
use std::ffi::OsString;
use std::process::ExitCode;

use clap::{ArgMatches, CommandFactory, FromArgMatches};

use crate::exit::Exit;
use crate::report::progress::{self, say};
use crate::report::{colour, json};
use crate::run::controller;
use crate::terminal::{inert, one_message};
use args::ProgramArgs;
use command::{Cli, Command};

/// The exit status to return from `main`.
#[derive(Debug)]
pub enum End {
    /// The exit code of a command.
    Command(Exit),
    /// The exit code of a sandbox stage or a node.
    Stage(ExitCode),
}

impl From<End> for ExitCode {
    fn from(end: End) -> Self {
        match end {
            End::Command(exit) => exit.into(),
            End::Stage(code) => code,
        }
    }
}

/// Parses `args`, which start with the program name, and runs the command.
pub fn run(args: impl IntoIterator<Item = OsString>) -> End {
    let mut args: Vec<OsString> = args.into_iter().collect();
    // This process may be a sandbox stage. Check before any thread starts.
    if let Some(code) = controller::run_stage(&args) {
        return End::Stage(code);
    }
    if let Some(problem) = pasted_dash(&args) {
        return End::Command(fail(Exit::Usage, problem));
    }
    // Accept `maelstrom serve` and `maelstrom demo`, which Maelstrom users expect.
    if matches!(&args[..], [_, first, second, ..] if first == "maelstrom" && (second == "serve" || second == "demo"))
    {
        args.remove(1);
    }
    let (cli, matches) = match parse(&args) {
        Ok(parsed) => parsed,
        Err(error) => {
            // clap returns help and version output as errors, but they are not failures.
            let _ = error.print();
            return End::Command(if error.use_stderr() {
                Exit::Usage
            } else {
                Exit::Valid
            });
        }
    };
    let options = args
        .iter()
        .skip(1)
        .filter(|it| {
            !["-q", "--quiet", "--verbose"]
                .iter()
                .any(|global| it == global)
        })
        .skip(1);
    let options: Vec<String> = options
        .map(|it| it.to_string_lossy().into_owned())
        .collect();
    progress::set_quiet(cli.global.quiet);
    // A node's standard error is its log.
    if !matches!(cli.command, Command::RaftKv(_)) {
        cluster::trace::init(cli.global.verbose);
    }
    let programs = || ProgramArgs::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    ENDING.set(Ending::Silent);
    let exit = match cli.command {
        _ if !cfg!(target_os = "linux") && starts_nodes(&cli.command) => {
            not_run(crate::run::NEEDS_LINUX)
        }
        Command::Run(args) => run::run(&args).ended(),
        Command::Check(args) => check::check(&args).ended(),
        Command::Convert(args) => convert::convert(&args).ended(),
        Command::Replay(args) => replay::replay(&args, &programs()).ended(),
        Command::Merge(args) => merge::merge(&args).ended(),
        Command::Shrink(args) => shrink::shrink(&args, &programs()).ended(),
        Command::Bisect(args) => bisect::bisect(&args).ended(),
        Command::Runs(args) => runs::runs(&args).ended(),
        Command::Campaign(args) => campaign::campaign(&args, &options).ended(),
        Command::Maelstrom(args) => run::maelstrom(&args).ended(),
        Command::Demo(args) => demo::demo(&args).ended(),
        Command::Serve(args) => serve::serve(&args).ended(),
        Command::Zoo(args) => zoo::zoo(&args).ended(),
        Command::Known(args) => known::known(&args).ended(),
        Command::Systems(args) => systems::systems(&args).ended(),
        Command::Init(args) => init::init(&args).ended(),
        #[cfg(target_os = "linux")]
        Command::Doctor(args) => doctor::doctor(&args).ended(),
        #[cfg(target_os = "linux")]
        Command::Heal(args) => heal::heal(&args).ended(),
        #[cfg(not(target_os = "linux"))]
        Command::Doctor(_) | Command::Heal(_) => not_run(crate::run::NEEDS_LINUX),
        Command::Completions(args) => manual::completions(&args).ended(),
        Command::Man(args) => manual::man(&args).ended(),
        Command::RaftKv(args) => return End::Stage(raft_kv::cli::run(args)),
    };
    if let Ending::Failed(error) = ENDING.replace(Ending::Silent)
        && exit != Exit::Usage
        && matches!(matches.try_get_one("json"), Ok(Some(&true)))
    {
        print_json(&serde_json::json!({ "error": error }));
    }
    End::Command(exit)
}

trait Ended {
    fn ended(self) -> Exit;
}

impl Ended for Exit {
    fn ended(self) -> Exit {
        self
    }
}

impl Ended for Result<Exit, Exit> {
    fn ended(self) -> Exit {
        self.unwrap_or_else(|exit| exit)
    }
}

impl Ended for basics::Result<Exit> {
    fn ended(self) -> Exit {
        self.unwrap_or_else(complain)
    }
}

/// Prints an error, and returns its exit code. For a command that goes on after the error.
pub(crate) fn complain(error: impl Into<basics::Error>) -> Exit {
    let error = error.into();
    fail(error.kind().into(), error)
}

/// Starts listening for Ctrl-C.
fn interrupt() -> basics::Result<crate::interrupt::Interrupt> {
    basics::Context::or_failed(
        crate::interrupt::Interrupt::listen(),
        "failed to listen for signals",
    )
}

/// Returns the command line, and the options of its command by name.
fn parse(args: &[OsString]) -> Result<(Cli, ArgMatches), clap::Error> {
    let mut matches = Cli::command().try_get_matches_from(args)?;
    let cli = Cli::from_arg_matches(&matches)?;
    Ok((cli, matches.remove_subcommand().unwrap_or_default().1))
}

/// What a command has to show. With `--json`, an error takes the place of a missing result.
enum Ending {
    Silent,
    Failed(String),
    Printed,
}

thread_local! {
    static ENDING: RefCell<Ending> = const { RefCell::new(Ending::Silent) };
}

/// Whether a command starts nodes, or fetches their programs.
fn starts_nodes(command: &Command) -> bool {
    match command {
        Command::Campaign(args) => args.spread.emit.is_none(),
        Command::Known(args) => args.all || args.fetch || !args.behaviours.is_empty(),
        Command::Run(_)
        | Command::Replay(_)
        | Command::Shrink(_)
        | Command::Bisect(_)
        | Command::Maelstrom(_)
        | Command::Demo(_)
        | Command::Zoo(_)
        | Command::RaftKv(_) => true,
        _ => false,
    }
}

/// Names an option in which a web page or a word processor has replaced hyphens by a dash.
fn pasted_dash(args: &[OsString]) -> Option<String> {
    const DASHES: [(char, &str); 3] = [
        ('–', "an en dash"),
        ('—', "an em dash"),
        ('−', "a minus sign"),
    ];
    let words = args.iter().skip(1).map(|word| word.to_string_lossy());
    words.take_while(|word| word != "--").find_map(|word| {
        let option = word.split('=').next()?;
        let (dash, called) = DASHES.iter().find(|(dash, _)| option.contains(*dash))?;
        let name = option.strip_prefix(['-', *dash])?.trim_start_matches(['-', *dash]).replace(*dash, "-");
        let hyphens = if name.len() == 1 { "-" } else { "--" };
        let is_file = std::path::Path::new(&*word).exists();
        (!is_file).then(|| format!("`{option}` has {called}, as text pasted from a web page may (hint: type {hyphens}{name})"))
    })
}

/// Prints an error message and returns `exit`.
fn fail(exit: Exit, problem: impl std::fmt::Display) -> Exit {
    let problem = one_message(&problem.to_string());
    say(format_args!("whitewater: {problem}"));
    ENDING.with_borrow_mut(|ending| {
        if matches!(ending, Ending::Silent) {
            *ending = Ending::Failed(problem);
        }
    });
    exit
}

fn usage(problem: impl std::fmt::Display) -> Exit {
    fail(Exit::Usage, problem)
}

fn not_run(problem: impl std::fmt::Display) -> Exit {
    fail(Exit::NotRun, problem)
}

/// Writes JUnit XML if requested. A write failure worsens `exit`, so that a CI job does not pass
/// without its report.
fn write_junit<E: std::fmt::Display>(
    path: Option<&std::path::Path>,
    exit: Exit,
    render: impl FnOnce() -> Result<String, E>,
) -> Exit {
    let Some(path) = path else {
        return exit;
    };
    let xml = render().map_err(|error| error.to_string());
    let written = xml.and_then(|xml| std::fs::write(path, xml).map_err(|error| error.to_string()));
    match written {
        Ok(()) => exit,
        Err(error) => {
            let path = path.display();
            say(format_args!("whitewater: failed to write {path}: {error}"));
            exit.worse(Exit::NotRun)
        }
    }
}

/// Prints to standard output with control characters and CI commands escaped. Ignores write errors,
/// such as a pipe closed by `head`.
fn print(text: &str) {
    use std::io::Write;
    ENDING.set(Ending::Printed);
    let text = inert(text);
    let text = if colour::is_wanted() {
        colour::verdicts(&text)
    } else {
        text
    };
    let _ = std::io::stdout().lock().write_all(text.as_bytes());
}

/// Prints a document as JSON.
fn print_json(document: &impl serde::Serialize) {
    print(&(json::to_text(document) + "\n"));
}

/// Tells the user something beside the result.
fn remark(text: String) {
    say(format_args!("whitewater: {text}"));
}

/// Prints a verdict's text, or with `--quiet` its first line.
fn print_verdict(text: &str) {
    print(
        text.split_inclusive('\n')
            .next()
            .filter(|_| progress::is_quiet())
            .unwrap_or(text),
    );
}
