//! Finds a start for a bank whose initial balances were not given.

use checkers::analyses::Analysis;
use checkers::models::{ModelKind, ModelOptions};
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Operation, Outcome, Value};

use super::dialects::doubt;
use crate::plan::criteria::Criteria;

/// How long a history is tried against the model, in the hope of sparing the check its search.
const TRIAL_MS_MAX: u64 = 2_000;

/// Sets the initial balances from the first read, and returns a note on how. If that fails, a
/// workload uses only its checks, because the model needs the balances.
pub(crate) fn infer(history: &mut History, criteria: &mut Criteria) -> Option<String> {
    if criteria.model.is_none() && !criteria.analyses.contains(&Analysis::Bank) {
        return None;
    }
    criteria.initial = checkers::starting_balances(&history.operations());
    if let Some(initial) = &criteria.initial {
        return Some(format!(
            "at the start the accounts hold {initial}, by what the first read shows (--initial says \
             otherwise)"
        ));
    }
    if let Some((initial, rest)) = rest_to_judge(history, criteria) {
        let names = std::mem::replace(&mut history.events, rest.events).client_names;
        history.events.client_names = names;
        let note = format!(
            "the first read does not show the initial balances, so the order is checked from that \
             read, {initial}, and earlier operations count as of unknown outcome (set them with \
             --initial, e.g. {{0 10, 1 10}})"
        );
        criteria.initial = Some(initial);
        return Some(note);
    }
    (!criteria.analyses.is_empty()).then(|| {
        criteria.model = None;
        "the first read does not show the initial balances, so only totals and overdrafts are \
         checked (set the balances with --initial, e.g. {0 10, 1 10})"
            .to_owned()
    })
}

/// Returns the balances of the first read and the history from there, in the form that suits the
/// criteria. Returns `None` if the totals decide anyway, or the check would have no transfer left.
fn rest_to_judge(history: &History, criteria: &mut Criteria) -> Option<(Value, History)> {
    let all = history.operations().to_vec();
    if all.iter().any(|one| one.key != all[0].key) {
        return None;
    }
    let may_owe = criteria.negative_balances;
    let total = |read: &Operation| total(read, may_owe);
    let reads = || {
        all.iter()
            .filter(|one| &*one.f == "read" && one.outcome == Outcome::Ok)
    };
    let first = reads()
        .filter(|read| total(read).is_some())
        .min_by_key(|read| read.ended)?;
    let is_later = |one: &Operation| {
        &*one.f == "transfer" && one.outcome == Outcome::Ok && precedes(first, one)
    };
    let totals_differ = reads().any(|read| total(read) != total(first));
    if !criteria.analyses.is_empty() && (totals_differ || !all.iter().any(is_later)) {
        return None;
    }
    let rest = starting_at(first, &all, false, may_owe);
    let mut model = ModelOptions::new(ModelKind::Bank).with_initial(Some(first.output.clone()));
    model.negative_balances = criteria.negative_balances;
    // Stale reads make the search much wider, and most histories have none.
    if criteria.model.is_none() && !is_linearizable(&rest, &model) {
        return Some((
            first.output.clone(),
            starting_at(first, &all, true, may_owe),
        ));
    }
    criteria.model.get_or_insert(model);
    Some((first.output.clone(), rest))
}

fn is_linearizable(history: &History, model: &ModelOptions) -> bool {
    let limits = Limits {
        time_ms: TRIAL_MS_MAX,
        ..Limits::default()
    };
    let judged =
        checkers::judge::linearizability(&history.operations(), model, &limits, &Cancel::new());
    judged.is_ok_and(|judged| judged.check.verdict == Verdict::Valid)
}

/// Returns a history that starts from the balances of the read `first`.
///
/// A transfer that began before that read ended may be part of those balances, so its outcome
/// becomes unknown. If `may_be_stale`, a later read may lack it too, so it may also be undone.
fn starting_at(first: &Operation, all: &[Operation], may_be_stale: bool, may_owe: bool) -> History {
    let total = |read: &Operation| total(read, may_owe);
    let mut operations = Vec::with_capacity(all.len());
    for mut one in all.iter().cloned() {
        let is_early = !precedes(first, &one) && one.outcome != Outcome::Fail;
        let is_before = one.outcome == Outcome::Ok && precedes(&one, first);
        match &*one.f {
            "transfer" if is_early && one.output == Value::Bool(false) => continue,
            "transfer" if is_before && !may_be_stale => continue,
            "transfer" if is_early => {
                doubt(&mut one);
                operations.extend(may_be_stale.then(|| reversed(&one)).flatten());
            }
            // One with another total or an overdraft is wrong in any order.
            "read" if is_early && one != *first && total(&one) == total(first) => doubt(&mut one),
            _ => {}
        }
        operations.push(one);
    }
    History::from_operations(&operations)
}

/// Compares times as the model does: equal ones make operations concurrent.
fn precedes(one: &Operation, other: &Operation) -> bool {
    (one.ended).is_some_and(|end| end.time_ns < other.invoked.time_ns)
}

/// Returns the sum of a read's balances, unless one is no number or an overdraft.
fn total(read: &Operation, may_owe: bool) -> Option<i64> {
    let Value::Map(accounts) = &read.output else {
        return None;
    };
    let held = |held: &Value| held.as_int().filter(|held| *held >= 0 || may_owe);
    let mut accounts = accounts.iter();
    accounts.try_fold(0_i64, |sum, (_, it)| sum.checked_add(held(it)?))
}

/// Returns the transfer that undoes this one.
fn reversed(transfer: &Operation) -> Option<Operation> {
    let fields = [("from", "to"), ("to", "from"), ("amount", "amount")];
    let fields = fields.map(|(name, of)| Some((name.into(), transfer.input.get(of)?.clone())));
    Some(Operation {
        input: Value::Map(fields.into_iter().collect::<Option<_>>()?),
        ..transfer.clone()
    })
}
