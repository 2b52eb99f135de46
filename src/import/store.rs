//! Finds a run in Jepsen's store, and reads what the store says of its test.
//!
//! ```text
//! store/latest -> etcd-register/20260102T030405
//! store/etcd-register/latest -> 20260102T030405
//! store/etcd-register/20260102T030405/history.edn
//! store/etcd-register/20260102T030405/independent/7/history.edn
//! ```

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use histories::Value;
use histories::edn::first_value;
use serde::{Deserialize, Serialize};
use workloads::foreign;

use crate::notes::Note;

/// Jepsen's history file names, most detailed first.
pub(crate) const FILES: [&str; 3] = ["history.edn", "history.txt", LOG];
const LOG: &str = "jepsen.log";

/// The links to the test that ended last, and to the one that began last.
const LINKS: [&str; 2] = ["latest", "current"];

/// The options of a test that bear on its check, without the `?` of a flag.
const OPTIONS: &str = "workload name model consistency-models expected-consistency-model \
                       availability linearizable negative-balances total-amount accounts ww-deps";

/// A log lists the test's options within this many bytes of its start.
const LOG_BYTES_MAX: u64 = 1 << 20;
const RESULTS_BYTES_MAX: u64 = 32 << 20;

/// The checkers that judge how a run went, and not what its operations returned.
const OF_THE_RUN: [&str; 4] = ["stats", "availability", "net", "exceptions"];

/// What a store says of a test. `convert` keeps it as a note.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Test {
    /// The words of each of the [`OPTIONS`] that it was run with.
    options: BTreeMap<String, Vec<String>>,
    /// Whether its log lists the options, so that a missing one was not given.
    pub is_logged: bool,
    pub is_maelstroms: bool,
    /// The signs of the table that `results.edn` has.
    pub signs: Vec<String>,
    /// Whether the workload's checker passed it, if `results.edn` says.
    pub passed: Option<bool>,
    /// The checkers [`OF_THE_RUN`] that failed it.
    pub failed_by: Vec<String>,
}

impl Note for Test {
    const NAME: &str = "stored-test";
}

impl Test {
    /// Returns the log of a history's run, and the history's results.
    pub(super) fn files_around(file: &Path) -> [PathBuf; 2] {
        let folder = file.parent().filter(|it| !it.as_os_str().is_empty());
        let folder = fs::canonicalize(folder.unwrap_or(Path::new("."))).unwrap_or_default();
        let is_of_key = folder.parent().is_some_and(|it| name(it) == "independent");
        let run = folder.ancestors().nth(2 * usize::from(is_of_key));
        [run.unwrap_or(&folder).join(LOG), folder.join("results.edn")]
    }

    /// Reads the files around a history. What is missing or unreadable says nothing.
    pub(crate) fn around(file: &Path) -> Test {
        let [log, results] = Test::files_around(file);
        let run = log.parent().unwrap_or(&log);
        let mut test = Test {
            is_maelstroms: run.join("node-logs").is_dir(),
            ..Test::default()
        };
        if let Some(parent) = run.parent()
            && (is_timestamp(run) || LINKS.contains(&name(run)))
        {
            test.options = [("name".to_owned(), vec![name(parent).to_owned()])].into();
        }
        test.read_log(&start_of(&log, LOG_BYTES_MAX));
        test.read_results(&start_of(&results, RESULTS_BYTES_MAX));
        test
    }

    /// Returns the words of an option's value. A flag has the word `true`.
    pub(crate) fn option(&self, name: &str) -> &[String] {
        self.options.get(name).map_or(&[], Vec::as_slice)
    }

    fn read_log(&mut self, log: &str) {
        let head = log.split("\t:invoke\t").next().unwrap_or(log);
        let command = head.split_once("Command line:").map(|(_, rest)| rest);
        let command = command.and_then(|rest| rest.trim_start().lines().next());
        self.is_logged = command.is_some() || head.contains("Running test:");
        self.is_maelstroms |= head.contains("maelstrom.");
        let command = command.unwrap_or_default().replace(" -w ", " --workload ");
        for option in OPTIONS.split(' ') {
            // The map also has the defaults, and what the test's own code has set.
            let words = in_map(head, option).or_else(|| in_command(&command, option));
            self.options.extend(words.map(|it| (option.to_owned(), it)));
        }
    }

    fn read_results(&mut self, text: &str) {
        let signs = foreign::ALL.iter().flat_map(|row| row.signs);
        let signs = signs.filter(|sign| text.contains(**sign));
        self.signs = signs.map(ToString::to_string).collect();
        self.is_maelstroms |= text.contains(":msgs-per-op");
        let results = first_value(text).unwrap_or_default();
        let Value::Map(checkers) = &results else {
            return;
        };
        let passed = |result: &Value| match result.get("valid?") {
            Some(Value::Bool(passed)) => Some(*passed),
            _ => None,
        };
        let failed = checkers.iter().filter(|(_, it)| passed(it) == Some(false));
        let failed = failed.filter_map(|(name, _)| Some(name.as_text()?.to_owned()));
        let (of_run, of_workload): (Vec<_>, Vec<_>) =
            failed.partition(|name| OF_THE_RUN.contains(&name.as_str()));
        self.passed = match results.get("workload") {
            _ if !of_workload.is_empty() => Some(false),
            Some(workload) => passed(workload),
            None => passed(&results).filter(|_| of_run.is_empty()),
        };
        self.failed_by = of_run;
    }
}

/// Finds an option in the test's map. Only its own entries are indented by a single column.
fn in_map(log: &str, option: &str) -> Option<Vec<String>> {
    let rest = ["\n :", "\n{:", ":"].iter().find_map(|before| {
        let key = format!("{before}{option}");
        let mut rests = log.split(&key).skip(1).map(|it| it.trim_start_matches('?'));
        rests.find(|rest| rest.starts_with(char::is_whitespace))
    })?;
    let word = |value: &Value| value.to_string().trim_matches('"').to_owned();
    let words = match first_value(rest)? {
        Value::Nil => return None,
        Value::List(values) => values.iter().map(word).collect(),
        // A model of Knossos, with its initial value.
        model @ Value::Map(_) => vec![word(model.get("value")?)],
        value => vec![word(&value)],
    };
    // Jepsen abridges long lists.
    Some(words).filter(|words: &Vec<String>| !words.iter().any(|it| it == "..."))
}

fn in_command(command: &str, option: &str) -> Option<Vec<String>> {
    let words = shlex::split(command)?;
    let words = Vec::from_iter(words.iter().flat_map(|word| word.splitn(2, '=')));
    let is_option = |word: &&str| word.trim_end_matches('?').strip_prefix("--") == Some(option);
    let value = words.get(words.iter().rposition(is_option)? + 1);
    let value = value.filter(|it| !it.starts_with('-')).unwrap_or(&"true");
    Some(value.split(',').map(|it| it.trim().to_owned()).collect())
}

fn start_of(file: &Path, bytes_max: u64) -> String {
    let mut bytes = Vec::new();
    // Opening a pipe could wait for ever.
    if file.is_file() {
        let _ = File::open(file).and_then(|it| it.take(bytes_max).read_to_end(&mut bytes));
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns whether a file has one of the names under which Jepsen stores a history.
pub(crate) fn is_history(file: &Path) -> bool {
    FILES.contains(&name(file).trim_end_matches(".gz"))
}

/// Finds the history in a run's folder, or that of the latest run of a test or a store.
pub(crate) fn history_in(folder: &Path) -> Option<PathBuf> {
    let linked = |test: &Path| LINKS.iter().find_map(|link| file_in(&test.join(link)));
    // Archives and copies often lose the links, or keep nothing else.
    let newest = || {
        let tests = folders_in(folder).chain([folder.to_owned()]);
        let runs = tests.flat_map(|test| folders_in(&test));
        let runs = runs.filter(|run| is_timestamp(run));
        file_in(&runs.max_by_key(|run| name(run).to_owned())?)
    };
    let only = || match &Vec::from_iter(folders_in(folder).filter_map(|it| linked(&it)))[..] {
        [file] => Some(file.clone()),
        _ => None,
    };
    let found = file_in(folder).or_else(|| linked(folder));
    found.or_else(newest).or_else(only)
}

/// Returns the folders of a store's tests. A run, or a test with its runs, has none.
pub(crate) fn tests_in(store: &Path) -> Vec<PathBuf> {
    let is_test = |it: &PathBuf| file_in(it).is_none() && history_in(it).is_some();
    let mut tests = Vec::from_iter(
        folders_in(store)
            .filter(|_| file_in(store).is_none())
            .filter(is_test),
    );
    tests.sort();
    tests
}

/// Returns the most detailed history of a run. A run that was killed leaves empty files.
fn file_in(run: &Path) -> Option<PathBuf> {
    let names = FILES.map(|name| [name.to_owned(), format!("{name}.gz")]);
    let files = names.iter().flatten().map(|name| run.join(name));
    let files = files.filter(|file| file.is_file());
    files.min_by_key(|file| fs::metadata(file).is_ok_and(|it| it.len() == 0))
}

fn folders_in(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|it| it.is_dir())
}

/// Returns true for a name such as `20260102T030405.000Z`.
fn is_timestamp(run: &Path) -> bool {
    let day = name(run).split_once('T').map_or("", |(day, _)| day);
    day.len() == 8 && day.bytes().all(|byte| byte.is_ascii_digit())
}

fn name(path: &Path) -> &str {
    path.file_name().and_then(|it| it.to_str()).unwrap_or("")
}
