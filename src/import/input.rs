//! Reads histories for commands: locates the file, determines its format and extracts the keys.

use std::path::{Path, PathBuf};
use std::str::FromStr;

use basics::{Error, Result, nearest};
use histories::records::Input;
use histories::{FailedCas, Format, History, Tuples};

use super::options::{CheckOptions, KeysArg};
use super::store::{self, Test};
use super::{failed_cas, polls, records};
use crate::notes::Note;
use crate::plan::model_program::ModelProgram;
use crate::store::history_in;

/// A recorded history, and how to read it.
pub(crate) struct Source<'a> {
    /// A history file, a run folder or a Jepsen store folder.
    pub file: &'a Path,
    pub options: &'a CheckOptions,
    /// Receives what was assumed or ignored, as soon as that is known.
    pub remark: &'a dyn Fn(String),
}

/// How a history was written.
#[derive(Debug, Clone)]
pub(crate) struct Form {
    pub format: Format,
    /// `Surely` if the keys were taken from tuples, and `Perhaps` if that was left in doubt.
    pub tuples: Tuples,
    /// Whether `--numbers-by-value` changed the digits of a value, as from `"007"` to 7.
    pub is_respelled: bool,
    pub has_invocations: bool,
    pub may_be_joined: bool,
    /// Whether the user has said what orders the events.
    pub is_order_given: bool,
    /// An error that `--failed-cas observed` takes for a mismatch, although its words do not tell.
    pub doubtful_error: Option<String>,
}

/// That of a run's own history.
impl Default for Form {
    fn default() -> Self {
        Form {
            format: Format::Jsonl,
            tuples: Tuples::No,
            is_respelled: false,
            has_invocations: true,
            may_be_joined: false,
            is_order_given: false,
            doubtful_error: None,
        }
    }
}

impl Source<'_> {
    /// Reads the history and returns it with its form.
    ///
    /// # Errors
    ///
    /// Fails if the history is unreadable or malformed. The message names the file and line.
    pub(crate) fn read(&self) -> Result<(History, Form)> {
        self.read_from(&records::open(self)?)
    }

    /// Like [`Source::read`], with its files open.
    pub(super) fn read_from(&self, inputs: &[Input]) -> Result<(History, Form)> {
        let mapping = records::mapping(self)?;
        let (mut history, format) = records::read(self, inputs, &mapping)?;
        if history.has_blank_polls()
            && let Some(note) = polls::complete(&mut history, &history_file(self.file)?)
        {
            (self.remark)(format!("{}: {note}", self.file.display()));
        }
        for note in history.notes() {
            (self.remark)(format!("{}: {note}", self.file.display()));
        }
        if !history.passed_over.is_empty() {
            (self.remark)(format!(
                "unknown fields in {} are ignored: {}",
                self.file.display(),
                history.passed_over.join(", ")
            ));
        }
        // A store's files must agree, and Knossos learns nothing from a failure.
        if format == Format::JepsenLog && self.test(&history).is_some() {
            history.failed_cas = FailedCas::NoEffect;
        }
        let doubtful_error =
            (self.options.failed_cas).and_then(|it| failed_cas::apply(it, &mut history, &mapping));
        let is_respelled = self.options.numbers_by_value && history.has_unusual_numbers();
        if self.options.numbers_by_value {
            history.unify_numbers();
        }
        let tuples = self.place_keys(&mut history)?;
        let form = Form {
            format,
            tuples,
            is_respelled,
            has_invocations: history.has_invocations(),
            may_be_joined: history.may_be_joined(),
            is_order_given: mapping.settles_order(),
            doubtful_error,
        };
        Ok((history, form))
    }

    /// Returns the files that reading, judging and reporting it may use.
    pub(crate) fn inputs(&self) -> Vec<PathBuf> {
        let mut files = records::files(self).unwrap_or_default();
        if let Some(history) = files.first().filter(|it| store::is_history(it)).cloned() {
            files.extend(Test::files_around(&history));
            let texts = polls::TEXTS.iter().filter(|_| self.file.is_dir());
            files.extend(texts.map(|name| history.with_file_name(name)));
        }
        files.extend(crate::store::records::of_run(self.file));
        let program = self.options.model_program.as_deref();
        let program = program.and_then(|it| ModelProgram::parse(it).ok());
        files.extend(program.iter().flat_map(ModelProgram::files));
        files
    }

    /// Returns what Jepsen's store says of the history, if it is in one or was converted from one.
    pub(crate) fn test(&self, history: &History) -> Option<Test> {
        let noted = Test::last(history.events.nemesis()).and_then(|noted| noted.ok());
        let is_stored = |file: &PathBuf| self.file.is_dir() || store::is_history(file);
        let stored = || {
            Some(Test::around(
                &history_file(self.file).ok().filter(is_stored)?,
            ))
        };
        history
            .header
            .run
            .is_none()
            .then(|| noted.or_else(stored))?
    }

    /// Extracts the keys from the values if they are tuples.
    fn place_keys(&self, history: &mut History) -> Result<Tuples> {
        let name = self.file.display();
        match self.options.keys {
            KeysArg::Field => return Ok(Tuples::No),
            KeysArg::Tuple => {}
            // Whitewater histories always have a key field instead of tuples.
            KeysArg::Auto
                if history.header.run.is_some() || self.options.model_program.is_some() =>
            {
                return Ok(Tuples::No);
            }
            KeysArg::Auto if history.may_hide_keys() => {
                return Err(Error::usage(format!(
                    "{name}: every value is a list of two, and no invocation shows what it means"
                ))
                .with_hint("--keys tuple for tuples [key value], else --keys field"));
            }
            KeysArg::Auto => match history.tuples() {
                Tuples::No => return Ok(Tuples::No),
                Tuples::Perhaps => {
                    (self.remark)(format!(
                        "every argument in {name} is a list of two: if these are tuples \
                         [key value] of independent keys, say --keys tuple; if not, --keys field"
                    ));
                    return Ok(Tuples::Perhaps);
                }
                Tuples::Surely => (self.remark)(format!(
                    "the values in {name} are tuples [key value]: the keys are taken \
                     from them (--keys field leaves them as they are)"
                )),
            },
        }
        history.split_tuples().map_err(|error| {
            Error::usage(format!("{name}: {error}"))
                .with_hint("--keys field takes no keys from values")
        })?;
        history.validate().map_err(|error| {
            Error::usage(format!("{name}: the history contradicts itself: {error}"))
        })?;
        Ok(Tuples::Surely)
    }
}

/// Parses a format name.
///
/// # Errors
///
/// Fails if the name is unknown, suggesting the closest match.
pub(crate) fn format_named(name: &str) -> Result<Format> {
    Format::from_str(name).map_err(|error| suggest(&error, name, Format::ALL.map(Format::name)))
}

/// Adds the closest match to the error about an unknown name.
pub(crate) fn suggest<'a>(
    error: &impl std::fmt::Display,
    name: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Error {
    match nearest(name, known) {
        Some(candidate) => Error::usage(error).with_hint(format!("did you mean {candidate}?")),
        None => Error::usage(error),
    }
}

/// Resolves a run folder or Jepsen store folder to its history file, and `-` to standard input.
///
/// # Errors
///
/// Fails if the folder contains no history.
pub(crate) fn history_file(file: &Path) -> Result<PathBuf> {
    if file == Path::new("-") {
        if cfg!(windows) {
            return Err(Error::usage("`-` does not work on Windows").with_hint("name a file"));
        }
        return Ok(PathBuf::from("/dev/stdin"));
    }
    if let Ok(target) = file.read_link()
        && !file.exists()
    {
        return Err(Error::usage(format!(
            "{}: is a link to {}, which does not exist",
            file.display(),
            target.display()
        ))
        .with_hint("name the directory that it is in"));
    }
    if let tests @ [_, _, ..] = &store::tests_in(file)[..] {
        let tests = Vec::from_iter(tests.iter().map(|it| basics::shell_word(it.display())));
        return Err(Error::usage(format!(
            "{}: is a store with {} tests",
            file.display(),
            tests.len()
        ))
        .with_hint(format!("name one of {}", tests.join(", "))));
    }
    let ours = Some(history_in(file)).filter(|history| history.exists());
    let found = match file.is_dir() {
        true => ours.or_else(|| store::history_in(file)),
        false => Some(file.to_owned()),
    };
    let is_empty = |file: &Path| {
        file.metadata()
            .is_ok_and(|it| it.is_file() && it.len() == 0)
    };
    if let Some(found) = found
        .as_ref()
        .filter(|it| store::is_history(it) && is_empty(it))
    {
        let found = found.display();
        return Err(Error::usage(format!(
            "{found}: is empty: the run has no operations"
        )));
    }
    found.ok_or_else(|| {
        Error::usage(format!(
            "{}: is a directory with no history in it",
            file.display()
        ))
        .with_hint(format!(
            "a run directory has history.jsonl or history.bin, one of Jepsen's store {}; else \
             name the file",
            store::FILES.join(", ")
        ))
    })
}
