//! Translates the conventions of other tools' workloads into those that the checks know.

use std::collections::{HashMap, HashSet};
use std::mem::take;

use basics::{Error, Result};
use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use checkers::models::Object;
use histories::{History, Operation, Outcome, Process, Value};

use crate::plan::criteria::Criteria;
use crate::units::amount;

/// What clients answer to a dequeue from an empty queue.
pub const EMPTY: [&str; 2] = ["empty", "exhausted"];

/// Rewrites some operations, and returns their number.
type Change = fn(&mut [Operation]) -> usize;

/// What is known of a history besides its operations.
#[derive(Debug, Clone, Copy)]
pub struct Origin {
    /// It was found in Jepsen's store.
    pub is_stored: bool,
    /// Its keys were taken from tuples.
    pub had_tuples: bool,
    /// The user has not said where its keys are.
    pub may_have_tuples: bool,
}

/// Returns true if a file outside a store may need changes for these criteria.
pub fn may_apply(criteria: &Criteria) -> bool {
    let objects = [Object::Bank, Object::Echo, Object::Queue, Object::Set];
    objects.into_iter().any(|it| criteria.is_of(it))
}

/// Adapts a foreign history to its criteria, and returns a note for each change.
///
/// # Errors
///
/// Fails if a check would blame the system for what the history does not say.
pub fn adapt(history: &mut History, criteria: &Criteria, origin: Origin) -> Result<Vec<String>> {
    require_values(history)?;
    require_lists(history, criteria)?;
    let changes = changes(history, criteria, origin);
    let has = |check: Analysis| criteria.analyses.contains(&check);
    if changes.is_empty() && !has(Analysis::EventualSet) {
        return Ok(Vec::new());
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
    let is_by_object = origin.had_tuples && matches!(criteria.initial, Some(Value::Map(_)));
    if criteria.has_transactions() && is_by_object && has_several_keys(&operations) {
        return Err(Error::usage(
            "with independent keys, --initial is one value for all objects",
        ));
    }
    let mut notes = Vec::new();
    for (change, note) in changes {
        if let count @ 1.. = change(&mut operations) {
            notes.push(format!("{note} ({})", amount(count as u64, "operation")));
        }
    }
    if !notes.is_empty() {
        history.replace_operations(&operations);
    }
    Ok(notes)
}

/// Returns the changes that the history may need, each with its note.
fn changes(history: &History, criteria: &Criteria, origin: Origin) -> Vec<(Change, &'static str)> {
    let events = &history.events;
    let has = |check: Analysis| criteria.analyses.contains(&check);
    let model = criteria.model.as_ref().map(|model| model.kind);
    let has_empties = || {
        EMPTY
            .iter()
            .any(|it| events.find(&Value::from(*it)).is_some())
    };
    let rows: [(bool, Change, &str); 7] = [
        (
            criteria.has_transactions() && origin.had_tuples,
            separate_objects,
            "transactions of different keys share no objects",
        ),
        (
            criteria.is_of_bank(),
            number_accounts,
            "a list of balances has the accounts 0, 1, 2 …",
        ),
        (
            criteria.has_check_of(Object::Echo),
            unwrap_echoes,
            "the field echo of a reply is its result",
        ),
        (
            criteria.has_check_of(Object::Queue)
                || (model == Some(ModelKind::FifoQueue) && has_empties()),
            read_empties,
            "a dequeue of :empty or :exhausted found the queue empty",
        ),
        (
            // Any other criterion needs the earlier reads.
            origin.is_stored && model.is_none() && criteria.analyses == [Analysis::FinalCounter],
            keep_last_reads,
            "only a process's last read of a key is final, and earlier reads are not judged",
        ),
        (
            origin.may_have_tuples && criteria.is_of(Object::Set),
            take_keys_of_sets,
            "adds and results are tuples [key value]: the keys are taken from them",
        ),
        (
            has(Analysis::Set) && !has(Analysis::EventualSet),
            match model {
                None => doubt_unread_adds::<false>,
                Some(_) => doubt_unread_adds::<true>,
            },
            "adds after the last read are not judged, and count as of unknown outcome",
        ),
    ];
    let rows = rows.into_iter().filter(|(applies, ..)| *applies);
    rows.map(|(_, change, note)| (change, note)).collect()
}

/// Refuses a history whose keys or values are in a field of another name.
fn require_values(history: &History) -> Result<()> {
    let events = &history.events;
    let writes = ["write", "put"].iter().any(|f| events.symbol(f).is_some());
    let operations = || (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
    let lacks = |field| match field {
        "key" => operations().any(|at| events.key(at).is_nil()),
        _ => operations().all(|at| events.values()[at].is_nil()),
    };
    for known in ["key", "value"] {
        let mut names = history.passed_over.iter();
        let name = names.find(|name| name.eq_ignore_ascii_case(known));
        if let Some(name) = name.filter(|_| lacks(known)) {
            return Err(Error::usage(format!("the field {name} is not known"))
                .with_hint(format!("rename it to {known}")));
        }
    }
    if writes && !history.passed_over.is_empty() && lacks("value") {
        return Err(Error::usage("no operation has a value").with_hint(format!(
            "if it is in one of the fields {}, rename that to value",
            history.passed_over.join(", ")
        )));
    }
    Ok(())
}

/// Refuses sets where the order of a read is judged. They are read as sorted lists.
fn require_lists(history: &History, criteria: &Criteria) -> Result<()> {
    match history.has_sets() && criteria.is_of(Object::List) {
        true => Err(Error::usage(
            "a value is a set, #{…}, which does not show the order of the appends",
        )
        .with_hint("record lists, or judge a set with --check set")),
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

/// Maelstrom lets the nodes settle, and then reads once more with each process. A read that merely
/// follows the last add may still be stale.
fn keep_last_reads(operations: &mut [Operation]) -> usize {
    let (mut goes_on, mut count) = (HashSet::new(), 0);
    for one in operations.iter_mut().rev() {
        let is_read = is_ok(one, "read");
        let supersedes = is_read || &*one.f == "add";
        if supersedes && !goes_on.insert((one.process, one.key.clone())) && is_read {
            doubt(one);
            count += 1;
        }
    }
    count
}

/// Jepsen's `set-full` reads all along, and need not end with a read. No read can show the adds
/// after the last one. If `ORDERED`, an add stays certain if one that began after it was read.
fn doubt_unread_adds<const ORDERED: bool>(operations: &mut [Operation]) -> usize {
    // By key: the number of reads, and the index after which an acknowledgement binds no read.
    let mut keys: HashMap<&Option<Value>, (usize, u64)> = HashMap::new();
    let reads = || operations.iter().filter(|one| is_ok(one, "read"));
    for read in reads() {
        let (count, last) = keys.entry(&read.key).or_default();
        (*count, *last) = (*count + 1, read.invoked.index);
    }
    let is_late = |add: &Operation, keys: &HashMap<&Option<Value>, (usize, u64)>| {
        let (count, last) = keys.get(&add.key).copied().unwrap_or_default();
        // A single read is meant to be the final one.
        is_ok(add, "add") && count > 1 && add.ended.is_some_and(|end| end.index > last)
    };
    // The test did try a final read, so it meant all adds to be judged.
    let is_failed_final = |one: &Operation| {
        let last = keys.get(&one.key).map(|(_, last)| *last);
        &*one.f == "read" && one.outcome != Outcome::Ok && Some(one.invoked.index) > last
    };
    if operations.iter().any(is_failed_final) || !operations.iter().any(|one| is_late(one, &keys)) {
        return 0;
    }
    let found = reads().flat_map(|read| {
        let elements = read.output.as_list().unwrap_or_default();
        elements.iter().map(|element| (&read.key, element))
    });
    let found: HashSet<(&Option<Value>, &Value)> = found.collect();
    let is_found = |one: &Operation| found.contains(&(&one.key, &one.input));
    for add in operations.iter().filter(|one| ORDERED && is_found(one)) {
        let (_, last) = keys.entry(&add.key).or_default();
        *last = add.invoked.index.max(*last);
    }
    let unread = operations
        .iter()
        .map(|one| is_late(one, &keys) && !is_found(one));
    let unread: Vec<bool> = unread.collect();
    // With no add left to judge, the check itself says that none was read.
    let mut all = operations.iter().zip(&unread);
    if !all.any(|(one, is_unread)| is_ok(one, "add") && !is_unread) {
        return 0;
    }
    let unread = operations.iter_mut().zip(unread).filter(|(_, is)| *is);
    unread.map(|(one, _)| doubt(one)).count()
}

fn is_ok(operation: &Operation, f: &str) -> bool {
    &*operation.f == f && operation.outcome == Outcome::Ok
}

/// Gives an operation an unknown outcome.
pub fn doubt(operation: &mut Operation) {
    (operation.outcome, operation.output) = (Outcome::Info, Value::Nil);
}

#[cfg(test)]
mod tests {
    use checkers::models::ModelOptions;

    use super::*;

    /// A history that is judged in parts is not adapted.
    #[test]
    fn may_apply_covers_every_change_of_a_file() {
        let text = b"{:process 0, :type :ok, :f :dequeue, :value :empty}";
        let history = histories::read("h", text, None).expect("one operation");
        let origin = Origin {
            is_stored: false,
            had_tuples: false,
            may_have_tuples: true,
        };
        let checks = Analysis::ALL.iter().map(|&check| Criteria {
            analyses: vec![check],
            ..Criteria::default()
        });
        let models = ModelKind::ALL.iter().map(|&kind| Criteria {
            model: Some(ModelOptions::new(kind)),
            ..Criteria::default()
        });
        for criteria in &Vec::from_iter(checks.chain(models)) {
            let has_changes = !changes(&history, criteria, origin).is_empty();
            assert_eq!(may_apply(criteria), has_changes, "{criteria:?}");
        }
    }
}
