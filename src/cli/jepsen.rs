//! Finds the history in a Jepsen store folder and infers its criteria.
//!
//! ```text
//! store/latest -> etcd-register/20260102T030405
//! store/etcd-register/latest -> 20260102T030405
//! store/etcd-register/20260102T030405/history.edn
//! ```

use std::fmt;
use std::fs;
use std::path::{Path, PathBuf};

use checkers::{Analysis, Consistency, ModelKind, ModelOptions};
use histories::{EventType, History, Process, Value};

use crate::criteria::Criteria;

/// Jepsen's history file names, most detailed first.
pub const FILES: [&str; 3] = ["history.edn", "history.txt", "jepsen.log"];

/// The link to the test that ran last.
const LATEST: &str = "latest";

/// Words that identify tests whose operations look familiar but have different semantics.
const OTHER_TESTS: [&str; 8] = [
    "adya",
    "causal",
    "comments",
    "dirty",
    "g2",
    "monotonic",
    "sequential",
    "multitable",
];

/// A model or check for a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Judge {
    Model(ModelKind),
    Check(Analysis),
}

impl fmt::Display for Judge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Judge::Model(model) => write!(f, "--model {}", model.as_str()),
            Judge::Check(check) => write!(f, "--check {check}"),
        }
    }
}

/// Finds the history in a test's folder, or follows the `latest` link of a test name or the store.
pub fn history_in(folder: &Path) -> Option<PathBuf> {
    let latest = folder.join(LATEST);
    let folders = [folder.to_owned(), latest];
    let files = folders
        .iter()
        .flat_map(|folder| FILES.map(|name| folder.join(name)));
    files.into_iter().find(|file| file.is_file())
}

/// Infers the criteria from the test's name and operations. Also returns a message that explains
/// the choice.
///
/// # Errors
///
/// Fails unless exactly one choice fits. The message suggests options.
pub fn criteria(file: &Path, history: &History) -> Result<(Criteria, String), String> {
    let test = test_name(file);
    let named = |words: &[&str]| words.iter().any(|word| test.contains(word));
    let (operations, fitting) = fitting(history);
    match fitting[..] {
        [judge] if !named(&OTHER_TESTS) => {
            let mut criteria = criteria_for(judge);
            let mut options = judge.to_string();
            if criteria.has_transactions()
                && let Some(model) = consistency(&test)
            {
                criteria.consistency = vec![model];
                options += &format!(" --consistency-model {model}");
            }
            let explanation =
                format!("judged by {options}, as {operations} and the name {test:?} tell");
            Ok((criteria, explanation))
        }
        [] => Err(format!(
            "{}: nothing here is known to judge {operations} (hint: --model, --check or --workload)",
            file.display()
        )),
        _ => {
            let options: Vec<String> = fitting.iter().map(Judge::to_string).collect();
            Err(format!(
                "{}: {operations} of the test {test:?} do not determine a model or check (hint: {}?)",
                file.display(),
                options.join(", or ")
            ))
        }
    }
}

fn criteria_for(judge: Judge) -> Criteria {
    match judge {
        Judge::Model(kind) => Criteria::of_model(ModelOptions::new(kind)),
        Judge::Check(check) => Criteria {
            analyses: vec![check],
            ..Criteria::default()
        },
    }
}

/// Infers the consistency model from a test's name.
fn consistency(test: &str) -> Option<Consistency> {
    // Try stronger models first: their names contain those of weaker ones.
    let mut models = Consistency::ALL.into_iter().rev();
    let named = models.find(|model| test.contains(model.as_str()));
    // Snapshot isolation is the weakest model that forbids a long fork.
    let is_fork = test.contains("long-fork") || test.contains("long fork");
    named.or(is_fork.then_some(Consistency::SnapshotIsolation))
}

/// Returns the test's name, which is the name of the run folder's parent.
fn test_name(file: &Path) -> String {
    let file = fs::canonicalize(file).unwrap_or_else(|_| file.to_owned());
    let name = file.ancestors().nth(2).and_then(Path::file_name);
    name.unwrap_or_default().to_string_lossy().to_lowercase()
}

/// Returns a description of the operations, and the models and checks that fit them.
fn fitting(history: &History) -> (String, Vec<Judge>) {
    let events = &history.events;
    let clients = || (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
    let mut names: Vec<&str> = Vec::new();
    for at in clients() {
        let name = events.symbol_name(events.fs()[at]);
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names.sort_unstable();
    let are = |known: &[&str]| !names.is_empty() && names.iter().all(|name| known.contains(name));
    let has = |name: &str| names.contains(&name);
    let answers = |name: &'static str| {
        clients()
            .filter(|at| events.kinds()[*at] == EventType::Ok)
            .filter(move |at| events.symbol_name(events.fs()[*at]) == name)
            .map(|at| events.value_of(events.values()[at]))
    };
    let steps = steps(clients().map(|at| events.value_of(events.values()[at])));
    let judges = match steps {
        Some(Steps::Appends) => vec![Judge::Check(Analysis::ListAppend)],
        Some(Steps::Writes) => vec![Judge::Check(Analysis::RwRegister)],
        None if are(&["read", "write"]) => vec![Judge::Model(ModelKind::Register)],
        None if are(&["read", "write", "cas"]) => vec![Judge::Model(ModelKind::CasRegister)],
        None if has("transfer") && are(&["read", "transfer"]) => {
            vec![Judge::Check(Analysis::Bank)]
        }
        None if has("enqueue") && are(&["enqueue", "dequeue", "drain"]) => vec![
            Judge::Check(Analysis::UnorderedQueue),
            Judge::Check(Analysis::Queue),
        ],
        None if has("acquire") && are(&["acquire", "release"]) => {
            vec![Judge::Model(ModelKind::Mutex)]
        }
        None if are(&["generate"]) => vec![Judge::Check(Analysis::UniqueIds)],
        None if has("add") && are(&["add", "read"]) => {
            let is_counter = answers("read").any(|answer| answer.as_int().is_some());
            let is_set = answers("read").any(|answer| answer.as_list().is_some());
            let fits = [
                (Judge::Check(Analysis::Counter), is_counter || !is_set),
                (Judge::Check(Analysis::Set), is_set || !is_counter),
            ];
            let fits = fits.into_iter().filter(|(_, fits)| *fits);
            fits.map(|(judge, _)| judge).collect()
        }
        None => Vec::new(),
    };
    (format!("the operations {}", names.join(", ")), judges)
}

/// The kind of update in transactions.
enum Steps {
    Appends,
    Writes,
}

/// Returns the kind of update, if the values are lists of transaction steps.
fn steps(values: impl Iterator<Item = Value>) -> Option<Steps> {
    let mut writes = None;
    for value in values {
        for step in value.as_list().unwrap_or_default() {
            match step.as_list().and_then(|step| step.first()?.as_text()) {
                Some("append") => return Some(Steps::Appends),
                Some("w" | "write") => writes = Some(Steps::Writes),
                _ => {}
            }
        }
    }
    writes
}
