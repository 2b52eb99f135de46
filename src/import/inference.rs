//! Infers the criteria of a test in Jepsen's store from its operations, its name and its log.

use std::collections::HashMap;
use std::fmt;
use std::path::Path;

use basics::{Error, Result};
use checkers::Consistency;
use checkers::analyses::Analysis;
use checkers::models::{ModelKind, ModelOptions};
use histories::{EventType, History, Outcome, Process, Value};

use super::options::CheckOptions;
use crate::import::jepsen;
use crate::plan::criteria::Criteria;
use crate::plan::named_models::bounds;

/// Parts of the names of tests whose operations look familiar but have different semantics. `-` is
/// the start of a word.
const OTHER_TESTS: [&str; 10] = [
    "adya",
    "causal",
    "comments",
    "dirty",
    "-g2",
    "monotonic",
    "sequential",
    "multitable",
    "semaphore",
    "lww",
];

/// Other spellings of consistency models in the names of tests. `rc` is not one: it is also a
/// release candidate.
const SPELLINGS: [(&str, Consistency); 6] = [
    (
        "strong-session-si",
        Consistency::StrongSessionSnapshotIsolation,
    ),
    ("strong-si", Consistency::StrongSnapshotIsolation),
    ("strong-serializable", Consistency::StrictSerializable),
    ("strict-1sr", Consistency::StrictSerializable),
    ("strong-1sr", Consistency::StrictSerializable),
    ("si", Consistency::SnapshotIsolation),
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

/// A test's name, with `-` around each of its words.
struct Name(String);

impl Name {
    fn new(name: &str) -> Self {
        let words = name.split(|c: char| !c.is_alphanumeric());
        let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
        Name(format!("-{}-", words.join("-")))
    }

    fn has(&self, words: &str) -> bool {
        self.0.contains(&format!("-{words}-"))
    }

    /// Returns the consistency models that the name mentions.
    fn consistency(&self) -> Vec<Consistency> {
        let mut spellings = Consistency::ALL.map(|it| (it.as_str(), it)).to_vec();
        spellings.extend(SPELLINGS);
        // The names of stronger models contain those of weaker ones.
        spellings.sort_by_key(|(words, _)| std::cmp::Reverse(words.len()));
        let (mut rest, mut models) = (self.0.clone(), Vec::new());
        for (words, model) in spellings {
            let words = format!("-{words}-");
            models.extend((rest.contains(&words) && !models.contains(&model)).then_some(model));
            while rest.contains(&words) {
                rest = rest.replace(&words, "--");
            }
        }
        // Snapshot isolation is the weakest model that forbids a long fork.
        if models.is_empty() && self.has("long-fork") {
            models.push(Consistency::SnapshotIsolation);
        }
        models
    }
}

/// Infers the criteria, and returns them with a message that explains the choice.
///
/// # Errors
///
/// Fails unless exactly one choice fits. The message suggests options.
pub fn criteria(
    file: &Path,
    history: &History,
    options: &CheckOptions,
) -> Result<(Criteria, String)> {
    let test = jepsen::test_name(file);
    let name = Name::new(&test);
    let (asked, logged) = (
        &options.consistency_models,
        jepsen::logged_consistency(file),
    );
    let has_consistency = !(asked.is_empty() && logged.is_empty() && name.consistency().is_empty());
    let (operations, fitting) = fitting(history, &name, has_consistency);
    let judge = match fitting[..] {
        [judge] if !OTHER_TESTS.iter().any(|part| name.0.contains(part)) => judge,
        [] => {
            return Err(Error::usage(format!(
                "{}: no model or check fits {operations}",
                file.display()
            ))
            .with_hint("--model, --check or --workload"));
        }
        _ => {
            let chosen: Vec<String> = fitting.iter().map(Judge::to_string).collect();
            return Err(Error::usage(format!(
                "{}: {operations} of the test {test:?} do not determine a model or check",
                file.display()
            ))
            .with_hint(format!("{}?", chosen.join(", or "))));
        }
    };
    let mut criteria = Criteria::default();
    match judge {
        Judge::Model(kind) => criteria.model = Some(ModelOptions::new(kind)),
        Judge::Check(check) => criteria.analyses.push(check),
    }
    let mut chosen = judge.to_string();
    let mut sources = format!("{operations} and the name {test:?}");
    if criteria.has_transactions() && asked.is_empty() {
        if !logged.is_empty() {
            sources = format!("{operations} and the options in the test's log");
        }
        criteria.consistency = consistency(&logged, &name)
            .map_err(|why| why.within(file.display()).with_hint("--consistency-model"))?;
        for model in &criteria.consistency {
            chosen += &format!(" --consistency-model {model}");
        }
    }
    let is_register = matches!(
        judge,
        Judge::Model(ModelKind::Register | ModelKind::CasRegister)
    );
    if is_register && options.initial.is_none() && starts_at_zero(history) {
        criteria.initial = Some(Value::Int(0));
        chosen += " --initial 0";
        sources += "; 0 is taken for the start, because it was seen before any write of it";
    }
    Ok((
        criteria,
        format!("judged by {chosen}, chosen from {sources}"),
    ))
}

/// Returns the consistency models that the test's log or name promises, or else the default.
fn consistency(logged: &[String], name: &Name) -> Result<Vec<Consistency>> {
    let known = |name: &String| match bounds(name) {
        Some((weaker, stronger)) if weaker == stronger => Ok(weaker),
        _ => Err(Error::usage(format!(
            "the test expects {name}, which is no model here"
        ))),
    };
    match &name.consistency()[..] {
        _ if !logged.is_empty() => logged.iter().map(known).collect(),
        [] => Ok(vec![Consistency::default()]),
        [model] => Ok(vec![*model]),
        [one, other, ..] => Err(Error::usage(format!(
            "the test's name has both {one} and {other}"
        ))),
    }
}

/// Returns true if no register was read empty, and one held 0 before a client wrote that. Many
/// tests create their registers so.
fn starts_at_zero(history: &History) -> bool {
    let operations = history.operations();
    let events = &history.events;
    let zero = events.find(&Value::Int(0));
    // By key: when the first write of 0 began, and when the first sight of 0 ended.
    let mut firsts: HashMap<_, (u32, u32)> = HashMap::new();
    for number in 0..operations.len() {
        let one = operations.packed(number);
        let pair = events.list(one.input).unwrap_or_default();
        let (found, wrote) = match operations.symbol_name(one.f) {
            "read" => (Some(one.output), None),
            "cas" => (pair.get(0), pair.get(1)),
            _ => (None, Some(one.input)),
        };
        let (written, seen) = firsts.entry(one.key).or_insert((u32::MAX, u32::MAX));
        let is_refused = operations.value_of(one.output) == Value::Bool(false);
        if let Some(found) = found.filter(|_| one.outcome == Outcome::Ok && !is_refused) {
            if found.is_nil() {
                return false;
            }
            if let Some(end) = one.ended.filter(|_| Some(found) == zero) {
                *seen = end.position.min(*seen);
            }
        }
        if wrote == zero && one.outcome != Outcome::Fail && !is_refused {
            *written = one.invoked.position.min(*written);
        }
    }
    firsts.values().any(|(written, seen)| seen < written)
}

/// Returns a description of the operations, and the models and checks that fit them.
/// `has_consistency` says that the test or the user names a consistency model.
fn fitting(history: &History, test: &Name, has_consistency: bool) -> (String, Vec<Judge>) {
    use Judge::{Check, Model};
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
    // The first name must occur, and no name that is not listed.
    let are =
        |known: &[&str]| names.contains(&known[0]) && names.iter().all(|name| known.contains(name));
    let answers = |name: &'static str| {
        clients()
            .filter(|at| events.kinds()[*at] == EventType::Ok)
            .filter(move |at| events.symbol_name(events.fs()[*at]) == name)
            .map(|at| events.value_of(events.values()[at]))
    };
    let update = update_step(clients().map(|at| events.value_of(events.values()[at])));
    let is_eventual = ["g-counter", "pn-counter", "crdt"]
        .iter()
        .any(|it| test.has(it));
    let is_multi = update == Some("write") || test.has("multi-register") || test.has("multi-key");
    let judges = match update {
        Some("append") => vec![Check(Analysis::ListAppend)],
        // Such tests write the same few values again and again.
        Some(_) if is_multi && !has_consistency => {
            vec![Model(ModelKind::MultiRegister)]
        }
        Some(_) => vec![Check(Analysis::RwRegister)],
        None if are(&["read", "write"]) || are(&["write"]) => vec![Model(ModelKind::Register)],
        None if are(&["cas", "read", "write"]) => vec![Model(ModelKind::CasRegister)],
        None if are(&["get", "put", "append", "cas", "delete"]) => vec![Model(ModelKind::Kv)],
        None if are(&["append", "read"]) => vec![Model(ModelKind::AppendList)],
        None if are(&["transfer", "read"]) => vec![Check(Analysis::Bank)],
        None if are(&["enqueue", "dequeue", "drain"]) => {
            match (test.has("fifo"), test.has("total") || test.has("unordered")) {
                (true, false) => vec![Check(Analysis::Queue)],
                (false, true) => vec![Check(Analysis::UnorderedQueue)],
                _ => vec![Check(Analysis::UnorderedQueue), Check(Analysis::Queue)],
            }
        }
        None if are(&["push", "pop"]) => match (test.has("stack"), test.has("priority")) {
            (true, false) => vec![Model(ModelKind::Stack)],
            (false, true) => vec![Model(ModelKind::PriorityQueue)],
            _ => vec![Model(ModelKind::Stack), Model(ModelKind::PriorityQueue)],
        },
        None if are(&["acquire", "release"]) => {
            let is_fenced = test.has("fenced") || test.has("fencing");
            match (
                is_fenced,
                test.has("reentrant") && !test.has("non-reentrant"),
            ) {
                (false, false) => vec![Model(ModelKind::Mutex)],
                (false, true) => vec![Model(ModelKind::ReentrantMutex)],
                (true, false) => vec![Model(ModelKind::FencedLock)],
                (true, true) => vec![Model(ModelKind::ReentrantMutex), Check(Analysis::Lock)],
            }
        }
        None if are(&["generate"]) => vec![Check(Analysis::UniqueIds)],
        None if are(&["echo"]) => vec![Check(Analysis::Echo)],
        None if are(&["broadcast", "read"]) => vec![Check(Analysis::Set)],
        None if are(&["add", "read"]) => {
            let is_counter = answers("read").any(|answer| answer.as_int().is_some());
            let is_set = answers("read").any(|answer| answer.as_list().is_some());
            let counter = match is_eventual {
                true => Analysis::FinalCounter,
                false => Analysis::Counter,
            };
            let fits = [
                (Check(counter), is_counter || !is_set),
                (Check(Analysis::Set), is_set || !is_counter),
            ];
            let fits = fits.into_iter().filter(|(_, fits)| *fits);
            fits.map(|(judge, _)| judge).collect()
        }
        None => Vec::new(),
    };
    (format!("the operations {}", names.join(", ")), judges)
}

/// Returns the name of the updates, if the values are lists of transaction steps.
fn update_step(values: impl Iterator<Item = Value>) -> Option<&'static str> {
    let mut update = None;
    for value in values {
        for step in value.as_list().unwrap_or_default() {
            match step.as_list().and_then(|step| step.first()?.as_text()) {
                Some("append") => return Some("append"),
                Some("w") => update = Some("w"),
                Some("write") => update = Some("write"),
                _ => {}
            }
        }
    }
    update
}
