//! Translates the conventions of other tools' workloads into those that the checks know.

use std::collections::{HashMap, HashSet};
use std::mem::take;

use basics::{Error, Result};
use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use checkers::models::Object;
use histories::{EventType, FailedCas, History, Operation, Outcome, Process, Tuples, Value};
use workloads::foreign::Habit;

use super::arguments::READS;
use super::options::{CheckOptions, KeysArg, NilReadsArg};
use crate::plan::criteria::Criteria;
use crate::units::amount;

/// What clients answer to a dequeue from an empty queue.
const EMPTY: [&str; 2] = ["empty", "exhausted"];

/// Rewrites some operations, and returns their number.
type Change = fn(&mut [Operation]) -> usize;

/// Returns true if a file outside a store may need changes for these criteria.
pub(crate) fn may_apply(criteria: &Criteria) -> bool {
    !changes(criteria, None, false, true).is_empty()
}

/// Adapts a foreign history to its criteria, and returns a note for each change.
///
/// # Errors
///
/// Fails if a check would blame the system for what the history does not say.
pub(crate) fn adapt(
    history: &mut History,
    criteria: &Criteria,
    habit: Option<Habit>,
    options: &CheckOptions,
    tuples: Tuples,
) -> Result<Vec<String>> {
    require_values(history)?;
    require_lists(history, criteria)?;
    let had_tuples = tuples == Tuples::Surely;
    let mut notes = Vec::new();
    if habit == Some(Habit::FinalReads) && history.operations().finals().next().is_none() {
        history.mark_finals(&last_reads(history));
        notes.push("no read is marked as final, so the last one of each client is".to_owned());
    }
    if habit == Some(Habit::ErrorsObserve) {
        if tuples == Tuples::Perhaps {
            history.split_tuples().map_err(Error::usage)?;
        }
        if options.failed_cas.is_none() {
            history.failed_cas = FailedCas::Observed;
        }
    }
    let mut changes = changes(criteria, habit, had_tuples, options.keys == KeysArg::Auto);
    // Unpacking a long history takes as long as the model's check.
    let has = |text: &&str| history.events.find(&Value::from(*text)).is_some();
    if criteria.has_model(ModelKind::FifoQueue) && criteria.analyses.is_empty() {
        changes.retain(|_| EMPTY.iter().any(has));
    }
    let observes_nil = options.nil_reads == NilReadsArg::Observe;
    if criteria.is_of(Object::Counter) && observes_nil && has_nil_reads(history) {
        changes.push((zero_missing_counters, "a counter that is read as nil is 0"));
    }
    changes.extend(shown_by_first(history, criteria));
    if changes.is_empty() && !criteria.has_check_of(Object::Set) {
        return Ok(notes);
    }
    let mut operations = history.operations().to_vec();
    if criteria.has_check_of(Object::Set) {
        require_updates(&operations, &["add", "broadcast"], "read")?;
    }
    if criteria.has_check_of(Object::Queue) {
        require_updates(&operations, &["enqueue"], "dequeue")?;
    }
    if criteria.is_of_bank() {
        require_numbered_accounts(&operations)?;
    }
    let is_by_object = had_tuples && matches!(criteria.initial, Some(Value::Map(_)));
    if criteria.has_transactions() && is_by_object && has_several_keys(&operations) {
        return Err(Error::usage(
            "with independent keys, --initial is one value for all objects",
        ));
    }
    let before = notes.len();
    for (change, note) in changes {
        if let count @ 1.. = change(&mut operations) {
            notes.push(format!("{note} ({})", amount(count as u64, "operation")));
        }
    }
    if notes.len() > before {
        history.replace_operations(&operations);
    }
    Ok(notes)
}

/// Returns the changes that a history may need, each with its note.
#[rustfmt::skip]
fn changes(criteria: &Criteria, habit: Option<Habit>, had_tuples: bool, may_have_tuples: bool)
    -> Vec<(Change, &'static str)> {
    let is_set_alone = criteria.model.is_none() && criteria.analyses == [Analysis::Set];
    let rows: [(bool, Change, &str); 9] = [
        (habit == Some(Habit::ErrorsObserve), observe_errors,
            "the errors for a missing key and another value say what the node found"),
        (habit == Some(Habit::ZeroIsMissing), blank_zeros,
            "a read of 0 is taken as a missing key: the protocol has `null` for that"),
        (habit == Some(Habit::AnyoneReleases), share_owner,
            "as in Knossos, any process may release the lock"),
        (criteria.has_transactions() && had_tuples, separate_objects,
            "transactions of different keys share no objects"),
        (criteria.is_of_bank(), number_accounts, "a list of balances has the accounts 0, 1, 2 …"),
        (criteria.is_of(Object::Echo), unwrap_echoes, "the field echo of a reply is its result"),
        (criteria.is_of(Object::Queue), read_empties,
            "a dequeue of :empty or :exhausted found the queue empty"),
        (may_have_tuples && criteria.is_of(Object::Set), take_keys_of_sets,
            "adds and results are tuples [key value]: the keys are taken from them"),
        (is_set_alone, doubt_unread_adds,
            "adds after the last read are not checked, and count as of unknown outcome"),
    ];
    let rows = rows.into_iter().filter(|(applies, ..)| *applies);
    rows.map(|(_, change, note)| (change, note)).collect()
}

/// Returns the change for a convention that the first acknowledged operation shows.
fn shown_by_first(history: &History, criteria: &Criteria) -> Option<(Change, &'static str)> {
    let is_versioned = criteria.has_model(ModelKind::VersionedRegister);
    (is_versioned || history.events.symbol("acquire").is_some()).then_some(())?;
    let first = history
        .operations()
        .iter()
        .find(|one| one.outcome == Outcome::Ok && (is_versioned || &*one.f == "acquire"))?;
    match is_versioned {
        true => is_unversioned(&first.input).then_some((
            unpair_versions,
            "every value is [version value], and a cas compares values",
        )),
        false => late_owner(&first).map(|_| {
            (
                name_owners as Change,
                "the owner of a lock is the one that its client's answers name",
            )
        }),
    }
}

fn is_unversioned(value: &Value) -> bool {
    matches!(value.as_list(), Some([Value::Nil, _]))
}

/// Jepsen's test of etcd invokes with `[nil value]`, and fills in the version that the server gives.
fn unpair_versions(operations: &mut [Operation]) -> usize {
    if !operations.iter().all(|one| is_unversioned(&one.input)) {
        return 0;
    }
    for one in operations.iter_mut() {
        let part = |value: &Value, at: usize| value.as_list()?.get(at).cloned();
        let (version, is_read) = (part(&one.output, 0), READS.contains(&&*one.f));
        one.input = part(&one.input, 1).filter(|_| !is_read).unwrap_or_default();
        match version {
            Some(Value::Nil) if is_read && part(&one.output, 1) != Some(Value::Nil) => {}
            Some(version) if !is_read || version.is_nil() => one.output = version,
            _ => {}
        }
        if &*one.f == "cas" {
            one.f = "cas-value".into();
        }
    }
    operations.len()
}

/// Returns the owner that an answer names, if the argument is nothing or only the ID of the request.
fn late_owner(operation: &Operation) -> Option<&Value> {
    let Value::Map(members) = &operation.output else {
        return None;
    };
    let owner = operation
        .output
        .get("client")
        .or(operation.output.get("owner"))?;
    let is_id =
        operation.input != *owner && members.iter().any(|(_, value)| *value == operation.input);
    (operation.input.is_nil() || is_id).then_some(owner)
}

/// A process keeps its client, so an operation without an answer has the owner of its others.
fn name_owners(operations: &mut [Operation]) -> usize {
    let mut owners = HashMap::new();
    for one in operations.iter().rev() {
        owners.extend(late_owner(one).map(|owner| (one.process, owner.clone())));
    }
    let mut count = 0;
    for one in operations
        .iter_mut()
        .filter(|one| matches!(&*one.f, "acquire" | "release"))
    {
        owners.extend(late_owner(one).map(|owner| (one.process, owner.clone())));
        one.input = owners.get(&one.process).cloned().unwrap_or_default();
        count += 1;
    }
    count
}

/// Reads `final-read` as a read that is marked as final, and returns a note if there is one.
pub(crate) fn name_final_reads(history: &mut History) -> Option<String> {
    let name = ["final-read", "read-final"]
        .into_iter()
        .find(|f| history.events.symbol(f).is_some())?;
    let (mut operations, mut finals) = (
        history.operations().to_vec(),
        HashSet::from_iter(history.operations().finals()),
    );
    operations
        .iter()
        .find(|one| &*one.f == name && history.header.run.is_none())?;
    for one in operations.iter_mut().filter(|one| &*one.f == name) {
        one.f = "read".into();
        finals.insert(one.invoked.index);
    }
    history.replace_operations(&operations);
    history.mark_finals(&finals);
    Some(format!("each {name} is a final read"))
}

/// Refuses a history whose values are in a field of another name.
fn require_values(history: &History) -> Result<()> {
    let events = &history.events;
    let writes = ["write", "put"].iter().any(|f| events.symbol(f).is_some());
    let operations = || (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
    let lacks_values = || operations().all(|at| events.values()[at].is_nil());
    if writes && !history.passed_over.is_empty() && lacks_values() {
        return Err(Error::usage("no operation has a value").with_hint(format!(
            "--field value=NAME, if it is in one of the fields {}",
            history.passed_over.join(", ")
        )));
    }
    Ok(())
}

/// Returns true if a read returned nil, without unpacking the history.
fn has_nil_reads(history: &History) -> bool {
    let events = &history.events;
    let reads = READS.map(|f| events.symbol(f));
    (0..events.len()).any(|at| {
        events.values()[at].is_nil()
            && events.kinds()[at] == EventType::Ok
            && reads.contains(&Some(events.fs()[at]))
    })
}

/// A store has no counter before the first add. After it, 0 shows that the add is lost.
fn zero_missing_counters(operations: &mut [Operation]) -> usize {
    let zero = |read: &Operation| {
        (read.outcome == Outcome::Ok && read.output.is_nil()).then_some(Value::Int(0))
    };
    READS
        .iter()
        .map(|f| replace_results(operations, f, zero))
        .sum()
}

/// Refuses sets where the order of a read is judged. They are read as sorted lists.
fn require_lists(history: &History, criteria: &Criteria) -> Result<()> {
    match history.has_sets() && criteria.is_of(Object::List) {
        true => Err(Error::usage(
            "a value is a set, #{…}, which does not show the order of the appends",
        )
        .with_hint("record lists, or check a set with --check set")),
        false => Ok(()),
    }
}

/// Refuses a history in which every element that `query` found would seem to come from nowhere.
fn require_updates(operations: &[Operation], names: &[&str], query: &str) -> Result<()> {
    let is_update = |one: &&Operation| names.contains(&&*one.f);
    let is_query = |one: &&Operation| [query, "drain"].contains(&&*one.f);
    let has_found = |one: &Operation| match &one.output {
        Value::List(elements) => !elements.is_empty(),
        found => query != "read" && !found.is_nil(),
    };
    let other = operations.iter().find(|one| !is_query(one));
    match other.filter(|_| !operations.iter().any(|one| is_update(&one))) {
        Some(other) if operations.iter().filter(is_query).any(has_found) => Err(Error::usage(
            format!("no operation is called {}", names.join(" or ")),
        )
        .with_hint(format!("if {} adds the elements, rename it", other.f))),
        _ => Ok(()),
    }
}

/// Refuses lists of balances, unless the transfers show that the accounts are numbered from 0.
fn require_numbered_accounts(operations: &[Operation]) -> Result<()> {
    let reads = operations.iter().filter(|one| is_ok(one, "read"));
    let lengths = reads.filter_map(|read| Some(read.output.as_list()?.len()));
    let Some(count @ 1..) = lengths.max() else {
        return Ok(());
    };
    let transfers = operations.iter().filter(|one| &*one.f == "transfer");
    let accounts = transfers.flat_map(|one| [one.input.get("from"), one.input.get("to")]);
    // To a bank, 1 and "1" are the same account.
    let number = |account: &Value| account.to_string().trim_matches('"').parse().ok();
    let numbers: HashSet<Option<usize>> = accounts.flatten().map(number).collect();
    let are_listed = numbers.iter().all(|it| it.is_some_and(|it| it < count));
    match numbers.is_empty() || (are_listed && numbers.contains(&Some(0))) {
        true => Ok(()),
        false => Err(Error::usage(format!(
            "a read is a list of balances, but the transfers do not show that the accounts are 0 \
             to {}",
            count - 1
        ))
        .with_hint("record a map from account to balance")),
    }
}

/// Makes the key of an independent test part of the name of each object: `[f [key object] value]`.
fn separate_objects(operations: &mut [Operation]) -> usize {
    if !has_several_keys(operations) {
        return 0;
    }
    for one in operations.iter_mut() {
        let key = one.key.take().unwrap_or_default();
        for steps in [&mut one.input, &mut one.output] {
            let Value::List(steps) = steps else { continue };
            for step in steps {
                if let Value::List(step) = step
                    && let Some(object) = step.get_mut(1)
                {
                    *object = Value::List(vec![key.clone(), take(object)]);
                }
            }
        }
    }
    operations.len()
}

fn has_several_keys(operations: &[Operation]) -> bool {
    operations.iter().any(|one| one.key != operations[0].key)
}

/// Some reads of independent sets have no tuple as their argument. A result `[key elements]` still
/// shows that the adds are tuples, because a set of pairs holds nothing but pairs.
fn take_keys_of_sets(operations: &mut [Operation]) -> usize {
    let fits = |one: &Operation| match (&*one.f, one.input.as_list(), one.output.as_list()) {
        _ if one.key.is_some() => false,
        ("add", Some([_, _]), _) => true,
        ("read", None, Some([key, Value::List(_)])) => key.as_list().is_none(),
        (f, ..) => f == "read" && one.outcome != Outcome::Ok,
    };
    if !operations.iter().all(fits) || !operations.iter().any(|one| is_ok(one, "read")) {
        return 0;
    }
    for one in operations.iter_mut() {
        let (input, output) = (take(&mut one.input), take(&mut one.output));
        match (&*one.f, input.as_list(), output.as_list()) {
            ("add", Some([key, element]), _) => {
                (one.key, one.input) = (Some(key.clone()), element.clone());
            }
            (_, _, Some([key, found])) => {
                (one.key, one.output) = (Some(key.clone()), found.clone())
            }
            _ => {}
        }
    }
    operations.len()
}

/// Earlier bank tests read a list of balances, in the order of the accounts.
fn number_accounts(operations: &mut [Operation]) -> usize {
    replace_results(operations, "read", |one| {
        let balances = one.output.as_list()?.iter();
        let accounts = (0..).zip(balances);
        let accounts =
            accounts.map(|(at, held)| Some((Value::Int(at), Value::Int(held.as_int()?))));
        accounts.collect::<Option<_>>().map(Value::Map)
    })
}

/// Maelstrom records the whole reply to an echo.
fn unwrap_echoes(operations: &mut [Operation]) -> usize {
    replace_results(operations, "echo", |one| {
        let echo = one.output.get("echo").filter(|_| one.output != one.input);
        echo.cloned()
    })
}

fn read_empties(operations: &mut [Operation]) -> usize {
    let is_empty = |value: &Value| value.as_text().is_some_and(|text| EMPTY.contains(&text));
    if operations.iter().any(|one| is_empty(&one.input)) {
        return 0;
    }
    replace_results(operations, "dequeue", |one| {
        is_empty(&one.output).then_some(Value::Nil)
    })
}

fn replace_results(
    operations: &mut [Operation],
    f: &str,
    result: impl Fn(&Operation) -> Option<Value>,
) -> usize {
    let mut count = 0;
    for one in operations.iter_mut().filter(|one| &*one.f == f) {
        if let Some(result) = result(one) {
            one.output = result;
            count += 1;
        }
    }
    count
}

/// Maelstrom lets the nodes settle, and then reads once more with each client. Returns the indexes
/// of those reads, which only `history.edn` marks.
fn last_reads(history: &History) -> HashSet<u64> {
    let operations = history.operations();
    let (mut clients, mut keys_done, mut next_index) = (HashSet::new(), HashSet::new(), 0);
    let latest = (0..operations.len()).rev().map(|it| operations.packed(it));
    let finals = latest.filter(|one| {
        // After an unknown outcome, the client goes on as another process.
        let has_ended = one.ended.is_some_and(|end| end.index < next_index);
        next_index = next_index.max(one.invoked.index);
        let is_retired = one.outcome == Outcome::Info && has_ended;
        let is_read = operations.symbol_name(one.f) == "read" && !is_retired;
        if !is_read || !clients.insert((one.process, one.key)) {
            keys_done.insert(one.key);
        }
        !keys_done.contains(&one.key)
    });
    finals.map(|one| one.invoked.index).collect()
}

/// A read that is refused like this found nothing. A `cas` that failed without an error found
/// another value, unless `--failed-cas` says otherwise.
fn observe_errors(operations: &mut [Operation]) -> usize {
    let mut count = 0;
    for one in operations
        .iter_mut()
        .filter(|it| it.outcome == Outcome::Fail)
    {
        let error = one.error.as_deref().unwrap_or_default();
        let name = error
            .split(['[', ':', '"', ' ', ']'])
            .find(|it| !it.is_empty());
        match (&*one.f, name) {
            ("read", Some("key-does-not-exist" | "20")) => one.outcome = Outcome::Ok,
            ("cas", Some("key-does-not-exist" | "20" | "precondition-failed" | "22")) => {}
            ("cas", None) => {
                one.error = Some("failed".into());
                continue;
            }
            _ => continue,
        }
        (one.error, count) = (None, count + 1);
    }
    count
}

fn blank_zeros(operations: &mut [Operation]) -> usize {
    let is_zero = |step: &Value| matches!(step.as_list(), Some([_, _, Value::Int(0)]));
    let has_zero = |steps: &Value| steps.as_list().is_some_and(|it| it.iter().any(is_zero));
    if operations.iter().any(|one| has_zero(&one.input)) {
        return 0;
    }
    replace_results(operations, "txn", |one| {
        let steps = one.output.as_list().filter(|_| has_zero(&one.output))?;
        let steps = steps.iter().map(|step| match step.as_list() {
            Some([f, key, Value::Int(0)]) => Value::List(vec![f.clone(), key.clone(), Value::Nil]),
            _ => step.clone(),
        });
        Some(Value::List(steps.collect()))
    })
}

/// Gives all operations on a lock one owner, unless they name theirs.
fn share_owner(operations: &mut [Operation]) -> usize {
    if operations.iter().any(|one| !one.input.is_nil()) {
        return 0;
    }
    operations
        .iter_mut()
        .for_each(|one| one.input = "anyone".into());
    operations.len()
}

/// A test that reads all along need not end with a read, and no read can show the adds after the
/// last one. A single read is meant to be final, and so is a last one that did not succeed.
fn doubt_unread_adds(operations: &mut [Operation]) -> usize {
    // By key: the number of reads, and the last one.
    let mut keys = HashMap::new();
    let reads = operations.iter().filter(|one| &*one.f == "read");
    for read in reads {
        let count = keys.get(&read.key).map_or(0, |(count, _)| *count);
        keys.insert(&read.key, (count + 1, read));
    }
    let is_late = |add: &Operation| match (keys.get(&add.key), add.ended) {
        (Some((2.., last)), Some(end)) if is_ok(add, "add") && end.index > last.invoked.index => {
            let found = last.output.as_list().unwrap_or_default();
            is_ok(last, "read") && !found.contains(&add.input)
        }
        _ => false,
    };
    let late = Vec::from_iter((0..operations.len()).filter(|at| is_late(&operations[*at])));
    late.iter().for_each(|at| doubt(&mut operations[*at]));
    late.len()
}

fn is_ok(operation: &Operation, f: &str) -> bool {
    &*operation.f == f && operation.outcome == Outcome::Ok
}

/// Gives an operation an unknown outcome.
pub(crate) fn doubt(operation: &mut Operation) {
    (operation.outcome, operation.output) = (Outcome::Info, Value::Nil);
}
