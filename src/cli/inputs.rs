//! Recognises an input of the wrong kind, such as a campaign file given as a system. A parser
//! would blame its first unknown field.

use std::path::{Path, PathBuf};

use basics::Error;
use clap::Args;
use systems::definition::Definition;
use systems::parse;

use super::command::Command;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::report::command_on;
use crate::search::campaign::SUMMARY_FILE;
use crate::search::campaign::options::CampaignArgs;
use crate::store::RunFolder;

/// Of our files, only histories and reports are longer.
const WHOLE_BYTES_MAX: u64 = 4 << 20;

/// What a file or a folder holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Definition,
    Schedule,
    Plan,
    Campaign,
    History,
    Report,
    Run,
    Night,
}

impl Kind {
    /// Returns its name, and the command that takes it.
    fn about(self) -> (&'static str, Option<&'static str>) {
        match self {
            Kind::Definition => ("a system's definition", Some("run --system")),
            Kind::Schedule => ("a schedule of faults", Some("run --schedule")),
            Kind::Plan => ("a run's plan", Some("run --plan")),
            Kind::Campaign => ("a campaign file", Some("campaign")),
            Kind::History => ("a history", Some("check")),
            Kind::Report => ("a report", None),
            Kind::Run => ("a run's directory", Some("replay")),
            Kind::Night => ("a campaign's directory", Some("runs --store")),
        }
    }
}

/// A path on the command line, the option or command that it was given to, and what that takes.
pub(super) struct Input(PathBuf, &'static str, &'static [Kind]);

/// Returns the inputs of a command.
pub(super) fn of(command: &Command) -> Vec<Input> {
    const JUDGED: &[Kind] = &[Kind::History, Kind::Run];
    const PLANNED: &[Kind] = &[Kind::Run, Kind::Plan];
    let one = |path: &Path, taker, kinds| vec![Input(path.to_owned(), taker, kinds)];
    match command {
        Command::Run(args) => of_plan(&args.plan),
        Command::Campaign(args) => {
            let file = args.file.clone();
            let file = file.map(|it| Input(it, "`campaign`", &[Kind::Campaign]));
            file.into_iter().chain(of_plan(&args.plan)).collect()
        }
        Command::Check(args) if !args.raft.raft_trace => one(&args.file, "`check`", JUDGED),
        Command::Convert(args) => one(&args.input, "`convert`", JUDGED),
        Command::Replay(args) => one(&args.run, "`replay`", PLANNED),
        Command::Bisect(args) => one(&args.plan, "`bisect`", PLANNED),
        Command::Rewind(args) => one(&args.run, "`rewind`", &[Kind::Run]),
        Command::Shrink(args) => one(&args.run, "`shrink`", &[Kind::Run]),
        Command::Systems(args) => {
            let files = args.systems.iter();
            files.filter_map(|it| system(it, "`systems`")).collect()
        }
        Command::Merge(args) => {
            let source = |it: &String| Input(it.into(), "`merge`", &[Kind::Night]);
            args.sources.iter().map(source).collect()
        }
        _ => Vec::new(),
    }
}

fn of_plan(args: &PlanArgs) -> Vec<Input> {
    let (plan, schedule) = (args.plan.clone(), args.schedule.clone());
    let inputs = [
        plan.map(|it| Input(it, "--plan", &[Kind::Plan])),
        args.system.as_ref().and_then(|it| system(it, "--system")),
        schedule.map(|it| Input(it, "--schedule", &[Kind::Schedule])),
    ];
    inputs.into_iter().flatten().collect()
}

/// A plain name is a built-in system, even if a file has that name.
fn system(name: &str, taker: &'static str) -> Option<Input> {
    name.contains(['/', '.'])
        .then(|| Input(name.into(), taker, &[Kind::Definition]))
}

impl Input {
    /// Returns an error if this is recognised as something that its taker does not take.
    pub(crate) fn mismatch(&self) -> Option<Error> {
        let Input(path, taker, wanted) = self;
        let found = kinds(path);
        if found.iter().any(|kind| wanted.contains(kind)) {
            return None;
        }
        let (name, command) = found.first()?.about();
        let names = Vec::from_iter(wanted.iter().map(|kind| kind.about().0)).join(" or ");
        let error = Error::usage(format!(
            "{} is {name}, and {taker} takes {names}",
            path.display()
        ));
        let folder = path.parent().filter(|it| !it.as_os_str().is_empty());
        let folder = folder.unwrap_or(Path::new("."));
        if kinds(folder).iter().any(|kind| wanted.contains(kind)) {
            return Some(error.with_hint(format!("name its directory, {}", folder.display())));
        }
        Some(match command {
            Some(it) => error.with_hint(format!("`{}`", command_on(it, &path.to_string_lossy()))),
            None => error,
        })
    }
}

/// Returns all that a path may be, the likeliest first. A pipe is never read.
fn kinds(path: &Path) -> Vec<Kind> {
    let bytes = path.metadata().map_or(0, |it| it.len());
    let is_report = ["verdict.json", "report.html", "junit.xml", SUMMARY_FILE]
        .iter()
        .any(|name| path.ends_with(name));
    let may_be = if !path.is_file() {
        vec![
            (Kind::Run, RunFolder::open(path).is_ok()),
            (Kind::Night, path.join(SUMMARY_FILE).is_file()),
        ]
    } else if is_report {
        vec![(Kind::Report, true)]
    } else if bytes > WHOLE_BYTES_MAX {
        vec![(Kind::History, begins_as_history(path))]
    } else {
        let text = basics::read_text(path).unwrap_or_default();
        match parse::toml::<toml::Table>(&text) {
            Ok(table) if !table.is_empty() => vec![
                (Kind::Definition, Definition::parse(&text).is_ok()),
                (Kind::Schedule, table.iter().all(is_schedule)),
                // A schedule is a plan too, even one with a mistake.
                (
                    Kind::Plan,
                    table.contains_key("schedule") && !is_campaign(&table)
                        || Plan::parse(&text).is_ok(),
                ),
                (Kind::Campaign, is_campaign(&table)),
            ],
            _ => {
                let history = histories::read_file(path, None);
                let is_history = history.is_ok_and(|it| !it.operations().is_empty());
                vec![(Kind::History, is_history)]
            }
        }
    };
    let kinds = may_be.into_iter();
    kinds.filter_map(|(kind, is)| is.then_some(kind)).collect()
}

fn begins_as_history(path: &Path) -> bool {
    use std::io::Read;
    let mut start = Vec::new();
    let read = std::fs::File::open(path).and_then(|it| it.take(1 << 16).read_to_end(&mut start));
    read.is_ok() && histories::detect(&start).is_ok()
}

fn is_schedule((key, value): (&String, &toml::Value)) -> bool {
    key == "schedule" && value.is_array()
}

/// Whether each key is an option of `campaign`. A seed alone says nothing, since a plan has one.
fn is_campaign(table: &toml::Table) -> bool {
    let command = CampaignArgs::augment_args(clap::Command::new("campaign"));
    let is_option = |key: &str| command.get_arguments().any(|it| it.get_long() == Some(key));
    let fits = |entry @ (key, value): (&String, &toml::Value)| {
        key == "cell" || is_option(key) && !value.is_table() && !is_schedule(entry)
    };
    table.iter().all(fits) && table.keys().any(|key| key != "seed")
}
