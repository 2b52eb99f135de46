//! Opens the files of a history. They may be home-made logs, or have PolySI's steps.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use basics::{Error, Result};
use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use checkers::results::Report;
use clap::{Args, ValueEnum};
use histories::records::{self, Input, Layout, Mapping, Origin};
use histories::{Format, History, Value};
use rustc_hash::FxHashSet;

use super::input::{Source, history_file, suggest};
use crate::plan::criteria::Criteria;

const HEADING: &str = "Your own log (see `whitewater docs records`)";

/// What can be asked of a history without real time.
pub(crate) const UNTIMED_HINT: &str =
    "--check rw-register with a --consistency-model such as serializable";

/// The endings of the files in a folder that are logs. EDN beside the others was converted from them.
const ENDINGS: [&[&str]; 3] = [
    &["json", "jsonl", "ndjson", "csv", "tsv"],
    &["edn"],
    &["log"],
];

/// A folder with one of these is a run that lacks its history. Its other files are no records.
const RUN_FILES: [&str; 5] = [
    "plan.toml",
    "verdict.json",
    "jepsen.log",
    "history.edn",
    "results.edn",
];

/// The details of a verdict give the places of at most this many operations.
const PLACES_MAX: usize = 20;

/// How to read a log of records or events, in JSON, EDN or CSV.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct RecordOptions {
    /// Map a role to a field of your own log
    ///
    /// Repeatable, e.g. call=timing.start,key=request.id. Roles include client, call, return,
    /// event, id, time, op, key, value, result, status, error, from, if-absent, ttl-ms, token,
    /// initial and ignore.
    #[arg(long = "field", value_name = "ROLE=PATH", value_delimiter = ',')]
    #[arg(help_heading = HEADING)]
    pub fields: Vec<String>,
    /// Map an operation name in your log to its name in the model (repeatable), e.g.
    /// 0=put,fetch=get
    #[arg(long = "op", value_name = "WRITTEN=NAME", value_delimiter = ',')]
    #[arg(help_heading = HEADING)]
    pub operations: Vec<String>,
    /// What a status or error means (repeatable): ok, fail, unknown, missing or mismatch, e.g.
    /// 404=missing, 'put:*refused*=fail' or '*=unknown'; or invoke, for the type of an event
    #[arg(
        long = "status",
        value_name = "WORD=MEANING",
        allow_hyphen_values = true
    )]
    #[arg(help_heading = HEADING)]
    pub statuses: Vec<String>,
    /// A return time that means the operation never returned (repeatable), e.g. 0 or -1
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    #[arg(help_heading = HEADING)]
    pub no_return: Vec<String>,
    /// Keep each record's whole input and output as its argument and result [default: true with
    /// --model-program]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    #[arg(help_heading = HEADING)]
    pub whole: Option<bool>,
    /// The unit of times that are plain numbers [default: from the field's name, else ns, or s with
    /// decimals]
    #[arg(long, value_name = "UNIT", help_heading = HEADING)]
    pub time_unit: Option<TimeUnit>,
    /// The times of all files are from one clock, so that no skew can excuse a violation
    #[arg(long, help_heading = HEADING)]
    pub one_clock: bool,
}

/// A unit of time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum TimeUnit {
    /// Nanoseconds.
    Ns = 1,
    /// Microseconds.
    Us = 1_000,
    /// Milliseconds.
    Ms = 1_000_000,
    /// Seconds.
    S = 1_000_000_000,
}

pub(super) fn mapping(source: &Source<'_>) -> Result<Mapping> {
    let (options, mut mapping) = (&source.options.records, Mapping::default());
    (options.fields.iter()).try_for_each(|rule| mapping.field(rule))?;
    (options.operations.iter()).try_for_each(|rule| mapping.operation(rule))?;
    // A comma in the text of an error comes before its meaning, and one between rules after it.
    let lists = options.statuses.iter().flat_map(|list| {
        let is_list = list.split(',').all(|rule| rule.contains('='));
        list.split(move |letter| is_list && letter == ',')
    });
    { lists }.try_for_each(|rule| mapping.status(rule))?;
    mapping.no_return.clone_from(&options.no_return);
    mapping.is_whole = (options.whole).unwrap_or(source.options.model_program.is_some());
    // A malformed value is refused with the criteria.
    let initial = source.options.initial.as_deref();
    mapping.initial = initial.and_then(|text| super::initial::parse(text).ok());
    mapping.time_unit_ns = options.time_unit.map(|unit| unit as u64);
    let name = source.options.format.as_str();
    mapping.layout = Layout::ALL.iter().copied().find(|it| it.name() == name);
    if mapping.layout.is_none() && name != "auto" {
        let layouts = Layout::ALL.iter().map(|it| it.name());
        let names = Vec::from_iter(Format::ALL.map(Format::name).into_iter().chain(layouts));
        let unknown = format!("unknown format {name:?}: expected {}", names.join(", "));
        mapping.format = Some(name.parse().map_err(|_| suggest(&unknown, name, names))?);
    }
    Ok(mapping)
}

/// Returns true if the options or a folder rule out a history in one of our own formats.
pub(crate) fn are_asked_for(source: &Source<'_>) -> bool {
    let is_mapped = !mapping(source).is_ok_and(|it| !it.is_given());
    is_mapped || !source.options.more_files.is_empty() || history_file(source.file).is_err()
}

/// Opens the files of a source.
///
/// # Errors
///
/// Fails if one is unreadable, or plainly no history.
pub(crate) fn open(source: &Source<'_>) -> Result<Vec<Input>> {
    let (mapping, files) = (mapping(source)?, files(source)?);
    let is_workbook = |file: &&PathBuf| {
        let ending = file.extension().unwrap_or_default();
        ["xlsx", "xls", "ods"]
            .iter()
            .any(|it| ending.eq_ignore_ascii_case(it))
    };
    if let Some(file) = files.iter().find(is_workbook) {
        return Err(
            Error::usage(format!("{}: is a workbook", file.display())).with_hint("save it as CSV")
        );
    }
    files
        .iter()
        .map(|file| Ok(Input::open(file, &mapping)?))
        .collect()
}

/// Reads the files of a source as one history.
///
/// # Errors
///
/// Fails if one is malformed, or does not fit the options.
pub(crate) fn read(
    source: &Source<'_>,
    inputs: &[Input],
    mapping: &Mapping,
) -> Result<(History, Format)> {
    let (history, format) = records::read(inputs, mapping)?;
    if let Some(origin) = history.origin() {
        let name = source.file.display();
        if source.file.is_dir() {
            (source.remark)(format!(
                "{name}: the history is in {}",
                origin.files.join(", ")
            ));
        }
        for assumption in &origin.assumptions {
            (source.remark)(format!("{name}: {assumption}"));
        }
    }
    // Mapped rows become the same events as our own lines.
    let format = format.filter(|_| history.origin().is_none());
    Ok((history, format.unwrap_or(Format::Jsonl)))
}

/// Lists the files of a source. A folder without a history stands for its files of records.
pub(super) fn files(source: &Source<'_>) -> Result<Vec<PathBuf>> {
    let more = source.options.more_files.iter().map(PathBuf::as_path);
    let (mut files, mut seen) = (Vec::new(), BTreeSet::new());
    for path in [source.file].into_iter().chain(more) {
        match history_file(path) {
            Ok(file) => files.push(file),
            Err(error) => files.extend(
                ENDINGS
                    .iter()
                    .map(|endings| files_in(path, endings))
                    .find(|files| !files.is_empty() && super::store::tests_in(path).len() < 2)
                    .ok_or(error)?,
            ),
        }
    }
    let mut real = files
        .iter()
        .filter_map(|file| Some((file, file.canonicalize().ok()?)));
    match real.find(|(_, real)| !seen.insert(real.clone())) {
        Some((file, _)) => Err(Error::usage(format!("{} is named twice", file.display()))),
        None => Ok(files),
    }
}

fn files_in(folder: &Path, endings: &[&str]) -> Vec<PathBuf> {
    if RUN_FILES.iter().any(|name| folder.join(name).exists()) {
        return Vec::new();
    }
    let has_records = |file: &PathBuf| {
        let name = file
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .to_lowercase();
        let ending = name.trim_end_matches(".gz").rsplit_once('.');
        !name.starts_with('.') && ending.is_some_and(|(_, ending)| endings.contains(&ending))
    };
    let entries = folder.read_dir().into_iter().flatten().flatten();
    let mut files = Vec::from_iter(entries.map(|entry| entry.path()).filter(has_records));
    files.sort();
    files
}

/// Refuses criteria that need what the files do not say.
///
/// # Errors
///
/// The message says what is lacking.
pub(crate) fn require(
    history: &History,
    origin: Option<&Origin>,
    criteria: &Criteria,
) -> Result<()> {
    let has_model = criteria.model.is_some() || criteria.program.is_some();
    let are_transactions = criteria.analyses.iter().all(|it| it.is_of_transactions());
    if !history.events.has_real_time() && (has_model || !are_transactions) {
        return Err(
            Error::usage("the history has no real time, which linearizability needs")
                .with_hint(UNTIMED_HINT),
        );
    }
    let is_plain = [ModelKind::Kv, ModelKind::Register, ModelKind::CasRegister]
        .map(|it| criteria.has_model(it));
    let wider = [
        "put-leased",
        "scan",
        "delete-range",
        "put-if-absent",
        "delete-if-equal",
    ];
    let has = |f: &&&str| {
        history
            .events
            .symbol(f)
            .is_some_and(|f| history.events.fs().contains(&f))
    };
    if let Some(f) = wider.iter().filter(|_| is_plain.contains(&true)).find(has) {
        let what = if *f == "put-leased" {
            "keys with a lifetime"
        } else {
            f
        };
        return Err(
            Error::usage(format!("the history has {what}, which this model lacks"))
                .with_hint("--model kv-all"),
        );
    }
    let Some(origin) = origin else { return Ok(()) };
    let checks_locks =
        criteria.has_model(ModelKind::FencedLock) || criteria.analyses.contains(&Analysis::Lock);
    if origin.has_tokens && !checks_locks && criteria.program.is_none() {
        return Err(Error::usage(
            "the records have fencing tokens, which this model does not check",
        )
        .with_hint("--model fenced-lock; or --field token= if they are none"));
    }
    if origin.has_lifetimes && criteria.has_model(ModelKind::ReentrantMutex) {
        return Err(
            Error::usage("the locks have a lifetime, which this model lacks")
                .with_hint("--check lock"),
        );
    }
    if let Some(key) = twin_key(history) {
        return Err(Error::usage(format!(
            "there are the keys {key} and \"{key}\", which may be one"
        ))
        .with_hint("--numbers-by-value if they are, or else rename one"));
    }
    let knows_versions = criteria.has_model(ModelKind::VersionedRegister);
    if origin.has_versions && !knows_versions && criteria.program.is_none() {
        return Err(
            Error::usage("the records have versions, which only one model checks")
                .with_hint("--model versioned-register; or --field ignore=PATH for each version"),
        );
    }
    match criteria.consistency.iter().find(|model| model.needs_sessions()) {
        Some(model) if origin.lacks_sessions => Err(Error::usage(format!(
            "{model} needs the order of each client's operations, but the clients are not named, or \
             their operations overlap"
        ))
        .with_hint("--field client=NAME, and times that tell one operation's return from the next call")),
        _ => Ok(()),
    }
}

/// Finds a key that is a number in one record and a text in another, as in CSV beside JSON.
fn twin_key(history: &History) -> Option<i64> {
    let events = &history.events;
    let keys = (0..events.len()).map(|at| events.key(at));
    let keys = FxHashSet::from_iter(keys.filter(|key| !key.is_nil()));
    let numbers = keys
        .iter()
        .filter_map(|key| events.text(*key)?.parse().ok());
    let is_key = |it: &i64| (events.find(&Value::Int(*it))).is_some_and(|it| keys.contains(&it));
    numbers.filter(is_key).min()
}

/// Returns what the verdict rests on, and the file and line of the operations that it names.
pub(crate) fn details(origin: &Origin, history: &History, report: &Report) -> Vec<String> {
    let core = report.counterexample.iter().flat_map(|it| &it.core);
    let findings = report.checks.iter().filter_map(|it| it.findings.as_ref());
    let anomalies = findings
        .flat_map(|it| &it.anomalies)
        .filter(|it| it.is_violation);
    let witnesses = anomalies.flat_map(|it| &it.operations).map(|it| it.index);
    let named = core.map(|it| it.operation.invoked.index).chain(witnesses);
    let named = BTreeSet::from_iter(named.take(PLACES_MAX));
    let events = &history.events;
    let positions = (0..events.len()).filter(|at| named.contains(&events.index(*at)));
    let places = Vec::from_iter(positions.take(named.len()).filter_map(|at| {
        let (index, line) = (events.index(at), events.line(at)?);
        Some(format!("{index} is {}:{line}", origin.file(index)))
    }));
    let mut details = origin.assumptions.clone();
    details.extend((!places.is_empty()).then(|| format!("operation {}", places.join(", "))));
    details
}
