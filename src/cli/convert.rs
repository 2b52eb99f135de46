//! `whitewater convert`: write a history in another format.

use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use basics::{Context, Error, Result};
use clap::Args;
use histories::{Format, History, WriteError};

use super::remark;
use crate::exit::Exit;
use crate::import::arguments::require_invocations;
use crate::import::input::{Source, format_named};
use crate::import::options::{CheckOptions, FailedCasArg, KeysArg};
use crate::import::records::RecordOptions;
use crate::import::store::Test;
use crate::interrupt::{ENDED_BY_SIGNAL, Interrupt};
use crate::notes::Note;
use crate::plan::criteria::Criteria;
use crate::store::output::{Output, Outputs};

/// The options of `convert`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ConvertArgs {
    /// A history file, a run directory, or - for standard input
    #[arg(value_name = "IN")]
    pub input: PathBuf,
    /// The output file, or - for standard output; an existing file is overwritten only with --force
    #[arg(value_name = "OUT")]
    pub output: PathBuf,
    /// More files. The last file is then the output, and all others are read as one history
    #[arg(value_name = "MORE")]
    pub more_files: Vec<PathBuf>,
    /// The format of IN, as for `check --format`
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub from: String,
    /// The format of OUT: jsonl, binary, jepsen-log, edn, elle-json or porcupine-kv; auto uses the
    /// extension: .jsonl, .bin, .log, .edn or .json, and jsonl for -
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub to: String,
    /// Where to find keys in IN, as for `check --keys`
    #[arg(long, value_name = "PLACE", default_value = "auto")]
    pub keys: KeysArg,
    /// Meaning of a failed compare-and-set in IN, as for `check --failed-cas`
    #[arg(long, value_name = "MEANING")]
    pub failed_cas: Option<FailedCasArg>,
    /// Overwrite OUT if it exists
    #[arg(long)]
    pub force: bool,
    /// How to read records of whole operations.
    #[command(flatten)]
    pub records: RecordOptions,
}

/// The file extension of each format.
const EXTENSIONS: [(&str, Format); 5] = [
    ("jsonl", Format::Jsonl),
    ("bin", Format::Binary),
    ("log", Format::JepsenLog),
    ("edn", Format::Edn),
    ("json", Format::ElleJson),
];

/// Reads IN and writes OUT.
pub(crate) fn convert(args: &ConvertArgs) -> Result<Exit> {
    let mut more_files = [std::slice::from_ref(&args.output), &args.more_files].concat();
    let output = &more_files.pop().unwrap_or_default();
    let format = match args.to.as_str() {
        "auto" if output == "-" => Format::Jsonl,
        "auto" => format_from_extension(output)?,
        name => format_named(name)?,
    };
    let options = CheckOptions {
        more_files,
        records: args.records.clone(),
        format: args.from.clone(),
        keys: args.keys,
        failed_cas: args.failed_cas,
        ..CheckOptions::default()
    };
    let source = Source {
        file: &args.input,
        options: &options,
        remark: &remark,
    };
    let mut outputs = Outputs::new(|| source.inputs()).with_force(args.force);
    let output = &outputs.claim("OUT", output)?;
    let (mut history, _) = source.read()?;
    // OUT would have invocations, and no longer show that their arguments are made up.
    require_invocations(&history, &Criteria::default())
        .map_err(|why| why.within(args.input.display()))?;
    // OUT is in no store, and must be judged alike.
    let is_noted = Test::last(history.events.nemesis()).is_some();
    if let Some(test) = source
        .test(&history)
        .filter(|it| !is_noted && *it != Test::default())
    {
        test.append_to(&mut history);
    }
    write(&history, format, output)?;
    if let Some(initial) = history.origin().and_then(|origin| origin.initial.clone()) {
        remark(format!(
            "{format} has no place for the initial value: check it with --initial {}",
            basics::shell_word(initial)
        ));
    }
    let left_out = histories::left_out(&history, format);
    if !left_out.is_empty() {
        remark(format!(
            "{format} has no place for {}: left out",
            left_out.join(", ")
        ));
    }
    remark(format!(
        "{output} holds {} events, as {format}",
        history.events.len()
    ));
    Ok(Exit::Valid)
}

/// Infers the format from a file's extension.
fn format_from_extension(file: &Path) -> Result<Format> {
    let extension = file.extension().and_then(|extension| extension.to_str());
    let known = EXTENSIONS
        .iter()
        .find(|(known, _)| Some(*known) == extension);
    known.map(|(_, format)| *format).ok_or_else(|| {
        let names = Format::ALL.map(Format::name).join(", ");
        Error::usage(format!(
            "the extension of {} does not indicate its format",
            file.display()
        ))
        .with_hint(format!("--to with one of {names}"))
    })
}

/// Writes the history, which reaches `output` only if it reads back unchanged.
fn write(history: &History, format: Format, output: &Output) -> Result<()> {
    // From before the draft exists, so that no signal leaves it behind.
    let interrupt = Interrupt::listen();
    output.write_with(|draft| {
        if let Ok(interrupt) = interrupt {
            remove_on_signal(interrupt, draft.path().to_owned());
        }
        write_into(draft.as_file(), history, format, output)?;
        verify_round_trip(history, format, draft.path(), output)
    })
}

/// Removes the partial file and exits, once a signal comes.
fn remove_on_signal(interrupt: Interrupt, partial: PathBuf) {
    thread::spawn(move || {
        while !interrupt.asked() {
            thread::sleep(Duration::from_millis(20));
        }
        let _ = fs::remove_file(partial);
        std::process::exit(ENDED_BY_SIGNAL);
    });
}

fn write_into(file: &File, history: &History, format: Format, name: &Output) -> Result<()> {
    let mut out = BufWriter::new(file);
    match histories::write(history, format, &mut out) {
        Ok(()) => out.flush().or_failed(name.failure()),
        Err(WriteError::Io(error)) => Err(error).or_failed(name.failure()),
        Err(error) => Err(Error::usage(error).within(name)),
    }
}

/// Reads the output back to detect data that the format cannot express.
fn verify_round_trip(history: &History, format: Format, path: &Path, name: &Output) -> Result<()> {
    let again = histories::read_file(path, Some(format)).map_err(|error| {
        let kind = error.kind;
        Error::usage(format!(
            "{name}: cannot be expressed in {format}: it would not be read back: {kind}"
        ))
    })?;
    histories::compare(history, &again, format).or_usage(name)
}
