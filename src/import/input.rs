//! Reads histories for commands: locates the file, determines its format and extracts the keys.

use std::path::{Path, PathBuf};
use std::str::FromStr;

use histories::{FailedCas, Format, History, Tuples};

use super::jepsen;
use crate::cli::args::{FailedCasArg, KeysArg};
use crate::report::progress::say;
use crate::store::history_in;
use systems::parse::nearest;

/// The options for reading a history.
pub struct Source<'a> {
    /// A history file, a run folder or a Jepsen store folder.
    pub file: &'a Path,
    /// A format's name, or `auto`.
    pub format: &'a str,
    /// Where keys are.
    pub keys: KeysArg,
    /// The meaning of a failed compare-and-set.
    pub failed_cas: Option<FailedCasArg>,
    /// Whether all forms of a number are equal.
    pub numbers_by_value: bool,
}

/// How a history was written.
#[derive(Debug, Clone, Copy)]
pub struct Form {
    pub format: Format,
    /// `Surely` if the keys were taken from tuples, and `Perhaps` if that was left in doubt.
    pub tuples: Tuples,
    /// Whether `--numbers-by-value` changed the digits of a value, as from `"007"` to 7.
    pub is_respelled: bool,
}

impl Source<'_> {
    /// Reads the history and returns it with its form.
    ///
    /// # Errors
    ///
    /// Fails if the history is unreadable or malformed. The message names the file and line.
    pub fn read(&self) -> Result<(History, Form), String> {
        let file = history_file(self.file)?;
        let named = match self.format {
            "auto" => None,
            name => Some(format_named(name)?),
        };
        let opened = histories::open(&file, named);
        let (mut history, format) = opened.map_err(|error| error.to_string())?;
        for note in history.notes() {
            say(format_args!("whitewater: {}: {note}", self.file.display()));
        }
        if !history.passed_over.is_empty() {
            say(format_args!(
                "whitewater: unknown fields in {} are ignored: {}",
                self.file.display(),
                history.passed_over.join(", ")
            ));
        }
        match self.failed_cas {
            Some(FailedCasArg::Observed) => history.failed_cas = FailedCas::Observed,
            Some(FailedCasArg::NoEffect) => history.failed_cas = FailedCas::NoEffect,
            None => {}
        }
        let is_respelled = self.numbers_by_value && history.has_unusual_numbers();
        if self.numbers_by_value {
            history.unify_numbers();
        }
        let tuples = self.place_keys(&mut history)?;
        let form = Form {
            format,
            tuples,
            is_respelled,
        };
        Ok((history, form))
    }

    /// Extracts the keys from the values if they are tuples.
    fn place_keys(&self, history: &mut History) -> Result<Tuples, String> {
        let name = self.file.display();
        match self.keys {
            KeysArg::Field => return Ok(Tuples::No),
            KeysArg::Tuple => {}
            // Whitewater histories always have a key field instead of tuples.
            KeysArg::Auto if history.header.run.is_some() => return Ok(Tuples::No),
            KeysArg::Auto if history.may_hide_keys() => {
                return Err(format!(
                    "{name}: every value is a list of two, and no invocation shows what it means \
                     (hint: --keys tuple for tuples [key value], else --keys field)"
                ));
            }
            KeysArg::Auto => match history.tuples() {
                Tuples::No => return Ok(Tuples::No),
                Tuples::Perhaps => {
                    say(format_args!(
                        "whitewater: every argument in {name} is a list of two: if these are tuples \
                         [key value] of independent keys, say --keys tuple; if not, --keys field"
                    ));
                    return Ok(Tuples::Perhaps);
                }
                Tuples::Surely => say(format_args!(
                    "whitewater: the values in {name} are tuples [key value]: the keys are taken \
                     from them (--keys field leaves them as they are)"
                )),
            },
        }
        history.split_tuples().map_err(|error| {
            format!("{name}: {error} (hint: --keys field takes no keys from values)")
        })?;
        history
            .validate()
            .map_err(|error| format!("{name}: the history contradicts itself: {error}"))?;
        Ok(Tuples::Surely)
    }
}

/// Parses a format name.
///
/// # Errors
///
/// Fails if the name is unknown, suggesting the closest match.
pub fn format_named(name: &str) -> Result<Format, String> {
    Format::from_str(name).map_err(|error| suggest(&error, name, Format::ALL.map(Format::name)))
}

/// Formats an unknown-name error with the closest match as a hint.
pub fn suggest<'a>(
    error: &impl std::fmt::Display,
    name: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> String {
    match nearest(name, known) {
        Some(candidate) => format!("{error} (hint: did you mean {candidate}?)"),
        None => error.to_string(),
    }
}

/// Resolves a run folder or Jepsen store folder to its history file, and `-` to standard input.
///
/// # Errors
///
/// Fails if the folder contains no history.
pub fn history_file(file: &Path) -> Result<PathBuf, String> {
    if file == Path::new("-") {
        if cfg!(windows) {
            return Err("`-` does not work on Windows (hint: name a file)".to_owned());
        }
        return Ok(PathBuf::from("/dev/stdin"));
    }
    if let Ok(target) = file.read_link()
        && !file.exists()
    {
        return Err(format!(
            "{}: is a link to {}, which does not exist (hint: name the folder that it is in)",
            file.display(),
            target.display()
        ));
    }
    if !file.is_dir() {
        return Ok(file.to_owned());
    }
    let ours = Some(history_in(file)).filter(|history| history.exists());
    ours.or_else(|| jepsen::history_in(file)).ok_or_else(|| {
        format!(
            "{}: is a folder with no history in it (hint: a run folder has history.jsonl or \
             history.bin, one of Jepsen's store {}; else name the file)",
            file.display(),
            jepsen::FILES.join(", ")
        )
    })
}
