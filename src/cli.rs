//! The command line, with one command per file.

pub(crate) mod bisect;
mod bounds;
mod campaign;
pub(crate) mod check;
pub(crate) mod command;
pub(crate) mod convert;
mod debugger;
pub(crate) mod demo;
#[cfg(target_os = "linux")]
mod doctor;
mod explain;
#[cfg(target_os = "linux")]
mod heal;
mod help;
pub(crate) mod init;
mod inputs;
pub(crate) mod known;
pub(crate) mod manual;
pub(crate) mod merge;
mod regress;
pub(crate) mod replay;
mod rewind;
pub(crate) mod run;
pub(crate) mod runs;
mod secrets;
pub(crate) mod serve;
pub(crate) mod shrink;
mod summary;
pub(crate) mod systems;
pub(crate) mod zoo;

use std::cell::RefCell;
use std::ffi::OsString;
use std::io::{stderr, stdout};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use basics::{Context, Error, ErrorKind, Result};
use clap::{ArgMatches, FromArgMatches};

use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::report::progress::{self, say};
use crate::report::screen::Extent;
use crate::report::{colour, json};
use crate::run::controller;
use crate::store::output::{self, Output};
use crate::terminal::{inert, one_message};
pub use command::Cli;
use command::Command;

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
        return End::Command(complain(problem));
    }
    // Accept `maelstrom serve` and `maelstrom demo`, which Maelstrom users expect.
    if matches!(&args[..], [_, first, second, ..] if first == "maelstrom" && (second == "serve" || second == "demo"))
    {
        args.remove(1);
    }
    let (cli, matches) = match parse(&args).map_err(crate::options::reworded) {
        Ok(parsed) => parsed,
        Err(error) => return End::Command(with_printing(print_usage(&error))),
    };
    let options = args
        .iter()
        .skip(1)
        .filter(|it| {
            !["-q", "--quiet", "--details", "--verbose"]
                .iter()
                .any(|global| it == global)
        })
        .skip(1);
    let options: Vec<String> = options
        .map(|it| it.to_string_lossy().into_owned())
        .collect();
    progress::set_quiet(cli.global.quiet);
    let wants_details = cli.global.details
        || std::env::var_os("WHITEWATER_DETAILS").is_some_and(|value| value == "1");
    progress::set_extent(if wants_details {
        Extent::Whole
    } else {
        Extent::Screen
    });
    // A node's standard error is its log.
    if !matches!(cli.command, Command::RaftKv(_)) {
        cluster::trace::init(cli.global.verbose);
    }
    ENDING.set(Ending::Silent);
    let inputs = inputs::of(&cli.command);
    let ended = match cli.command {
        _ if !cfg!(target_os = "linux") && starts_nodes(&cli.command) => {
            Err(Error::failed(crate::run::NEEDS_LINUX))
        }
        Command::Run(args) => run::run(&args),
        Command::Check(args) => check::check(&args),
        Command::Convert(args) => convert::convert(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::Merge(args) => merge::merge(&args),
        Command::Rewind(args) => rewind::rewind(&args),
        Command::Explain(args) => explain::explain(&args),
        Command::Regress(args) => regress::regress(&args),
        Command::Shrink(args) => shrink::shrink(&args),
        Command::Bisect(args) => bisect::bisect(&args),
        Command::Runs(args) => runs::runs(&args),
        Command::Campaign(args) => campaign::campaign(&args, &options),
        Command::Maelstrom(args) => run::maelstrom(&args),
        Command::Demo(args) => demo::demo(&args),
        Command::Serve(args) => serve::serve(&args),
        Command::Zoo(args) => zoo::zoo(&args),
        Command::Known(args) => known::known(&args),
        Command::Systems(args) => systems::systems(&args),
        Command::Init(args) => init::init(&args),
        #[cfg(target_os = "linux")]
        Command::Doctor(args) => doctor::doctor(&args),
        #[cfg(target_os = "linux")]
        Command::Heal(args) => heal::heal(&args),
        #[cfg(not(target_os = "linux"))]
        Command::Doctor(_) | Command::Heal(_) => Err(Error::failed(crate::run::NEEDS_LINUX)),
        Command::Docs(args) => manual::docs(&args),
        Command::Completions(args) => manual::completions(&args),
        Command::Man(args) => manual::man(&args),
        Command::RaftKv(args) => return End::Stage(raft_kv::cli::run(args)),
    };
    let exit = ended.unwrap_or_else(|error| {
        let mut suspects = inputs.iter().filter(|_| error.kind() == ErrorKind::Usage);
        complain(suspects.find_map(inputs::Input::mismatch).unwrap_or(error))
    });
    if let Ending::Failed(error) = ENDING.replace(Ending::Silent)
        && exit != Exit::Usage
        && matches!(matches.try_get_one("json"), Ok(Some(&true)))
    {
        print_json(&serde_json::json!({ "error": error }));
    }
    End::Command(with_printing(exit))
}

/// Prints a mistake in the command line, or the help or version, which clap also returns as errors.
fn print_usage(error: &clap::Error) -> Exit {
    if !error.use_stderr() {
        note_printing(error.print());
        return Exit::Valid;
    }
    // It repeats what was typed.
    let text = error.to_string();
    let _ = match inert(&text) {
        same if same == text => error.print(),
        escaped => output::send(escaped.as_bytes(), stderr()),
    };
    Exit::Usage
}

/// Prints an error, and returns its exit code. For a command that goes on after the error.
pub(crate) fn complain(error: impl Into<Error>) -> Exit {
    let error = error.into();
    fail(error.kind().into(), error)
}

/// Prints why a command ends without a decision.
fn undecided(why: impl std::fmt::Display) -> Exit {
    fail(Exit::Undecided, why)
}

/// Starts listening for Ctrl-C.
fn interrupt() -> Result<Interrupt> {
    Interrupt::listen().or_failed("failed to listen for signals")
}

/// Returns the command line, and the options of its command by name.
fn parse(args: &[OsString]) -> Result<(Cli, ArgMatches), clap::Error> {
    let mut matches = help::command().try_get_matches_from(args)?;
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
        Command::Known(args) => {
            !args.print && (args.all || args.fetch || !args.behaviours.is_empty())
        }
        Command::Run(_)
        | Command::Replay(_)
        | Command::Rewind(_)
        | Command::Explain(_)
        | Command::Regress(_)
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
fn pasted_dash(args: &[OsString]) -> Option<Error> {
    const DASHES: [(char, &str); 3] = [
        ('–', "an en dash"),
        ('—', "an em dash"),
        ('−', "a minus sign"),
    ];
    let words = args.iter().skip(1).map(|word| word.to_string_lossy());
    words.take_while(|word| word != "--").find_map(|word| {
        let option = word.split('=').next()?;
        let (dash, called) = DASHES.iter().find(|(dash, _)| option.contains(*dash))?;
        let name = option
            .strip_prefix(['-', *dash])?
            .trim_start_matches(['-', *dash])
            .replace(*dash, "-");
        let hyphens = if name.len() == 1 { "-" } else { "--" };
        let is_file = std::path::Path::new(&*word).exists();
        let error = Error::usage(format!(
            "`{option}` has {called}, as text pasted from a web page may"
        ));
        (!is_file).then(|| error.with_hint(format!("type {hyphens}{name}")))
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

/// Writes JUnit XML if requested. A write failure worsens `exit`, so that a CI job does not pass
/// without its report.
fn write_junit<E: std::fmt::Display>(
    output: Option<Output>,
    exit: Exit,
    render: impl FnOnce() -> Result<String, E>,
) -> Exit {
    let write = |output: Output| output.write(render().map_err(Error::failed)?);
    match output.map(write) {
        Some(Err(error)) => exit.worse(complain(error)),
        _ => exit,
    }
}

/// Prints to standard output with control characters and CI commands escaped. If an option sends a
/// document there, the text goes to standard error instead.
fn print(text: &str) {
    ENDING.set(Ending::Printed);
    let text = inert(text);
    if output::has_stdout() {
        let _ = output::send(text.as_bytes(), stderr().lock());
        return;
    }
    let text = if colour::is_wanted() {
        colour::verdicts(&text)
    } else {
        text
    };
    note_printing(output::send(text.as_bytes(), stdout().lock()));
}

static HAS_FAILED_TO_PRINT: AtomicBool = AtomicBool::new(false);

/// Reports the first failure to write to standard output. The command goes on, since a run must heal
/// its faults and store its verdict. A pipe that `head` has closed is no failure.
fn note_printing(printed: std::io::Result<()>) {
    if let Err(error) = printed
        && error.kind() != std::io::ErrorKind::BrokenPipe
        && !HAS_FAILED_TO_PRINT.swap(true, Ordering::Relaxed)
    {
        remark(format!("failed to write standard output: {error}"));
    }
}

/// Worsens the exit code of a command whose result did not reach standard output.
fn with_printing(exit: Exit) -> Exit {
    match HAS_FAILED_TO_PRINT.swap(false, Ordering::Relaxed) {
        true => exit.worse(Exit::NotRun),
        false => exit,
    }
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
