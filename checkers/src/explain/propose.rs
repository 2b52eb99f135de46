//! Proposes candidates for a core: weakened pieces of a history that are still not linearizable.
//!
//! They are cut from the end of the shortest non-linearizable prefix:
//!
//! - a stale read with the write that overwrote its value;
//! - the last operation with one that determines the state;
//! - a *local refutation*: a few final operations that conflict from any earlier state.

use histories::Operations;
use rustc_hash::FxHashSet;

use super::shrink::{CHECK_NODES_MIN, Shrunk, Size, Smallest, least, shrink};
use super::weaken::Only;
use crate::engines::search::Problem;
use crate::engines::subject::{InRegisters, Subject};
use crate::engines::{oracle, registers};
use crate::limits::Budget;
use crate::model::Model;
use crate::sort::sort_few;

/// With more returns than this, dropping the prefix is cheaper than weakening it.
const WHOLE_RETURNS_MAX: usize = 128;
/// The maximum number of returns kept when the prefix is dropped.
const SUFFIX_RETURNS_MAX: usize = 4_096;
/// How many of the operations that an engine blames are tried against a pin.
const SUSPECTS_MAX: usize = 8;
/// How many earlier operations are tried as the pin.
const PINS_MAX: usize = 24;
/// Pinned candidates with more calls can take long to decide, so they get little effort.
const PINNED_CALLS_MAX: usize = 24;
const PINNED_LARGE_NODES_MAX: u64 = 1_000;
const PINNED_LARGE_TIME_MS: u64 = 100;

/// Shrinks the candidates that every non-linearizable history has.
///
/// One is the calls in `hint` if they contradict each other, and otherwise the prefix that ends at
/// `event`. When values repeat, much of its core serves only to rule out older values. So the other
/// is a suffix of that prefix.
pub(super) fn in_general<'m, M: Model>(
    smallest: &mut Smallest<'m, M>,
    whole: &Problem<'m, M>,
    event: Option<usize>,
    hint: Option<&[u32]>,
) {
    if smallest.is_done() {
        return;
    }
    let mut end = event.map_or(whole.moments.len(), |event| event + 1);
    let mut budget = smallest.check_budget();
    let hinted = hint.and_then(|calls| {
        let blamed: FxHashSet<u32> = calls.iter().copied().collect();
        let hinted = whole.weakened(whole.moments.len(), |call| blamed.contains(&call));
        let hinted = hinted.if_violated(&budget)?;
        // The hint needs nothing after its last return. Local violations are simple, so their
        // budget ignores the cost of finding the hint.
        let last = calls.iter().map(|&call| whole.return_of(call)).max()?;
        end = end.min(last as usize + 1);
        budget.nodes = CHECK_NODES_MIN;
        Some(hinted)
    });
    let is_long = match &hinted {
        Some(hinted) => hinted.calls.len() > oracle::OPERATIONS_MAX,
        None => (whole.returns(Only::All).get(WHOLE_RETURNS_MAX))
            .is_some_and(|&position| (position as usize) < end),
    };
    // A pair is short enough, and the search for a core without context may run out of time.
    if let Some(pair) = hinted
        .as_ref()
        .filter(|it| is_long && Size::of(*it).listed == 2)
    {
        smallest.keep(Some(Shrunk {
            core: pair.weakened(pair.moments.len(), |_| true),
            minimal: false,
        }));
    }
    let local = |left: &Budget| suffix(whole, end, &left.with_nodes(budget.nodes));
    if is_long && smallest.shrink(local) && smallest.is_short() {
        return;
    }
    smallest.shrink(|_| hinted.or_else(|| Some(whole.weakened(end, |_| true))));
    if !is_long {
        smallest.shrink(local);
    }
}

/// Finds the shortest suffix of the moments before `end` that is not linearizable by itself. It
/// consists of the last few returns and the calls still pending at the cut.
pub(super) fn suffix<'m, M: Model>(
    whole: &Problem<'m, M>,
    end: usize,
    budget: &Budget,
) -> Option<Problem<'m, M>> {
    let prefix = whole.weakened(end, |_| true);
    let returns = prefix.returns(Only::All);
    least(returns.len().min(SUFFIX_RETURNS_MAX), |count| {
        budget.check().ok()?;
        // Cut right after a return, where the fewest calls are pending.
        let before = returns[..returns.len() - count].last();
        let rest = prefix.without_before(before.map_or(0, |&before| before as usize + 1))?;
        // A stale observation shows against blind updates alone, which is much cheaper to decide.
        let is_last = |call| rest.return_of(call) as usize + 1 == rest.moments.len();
        let plain = rest.weakened(rest.moments.len(), |call| {
            is_last(call) || rest.is_blind(call)
        });
        let plain = plain.if_violated(budget);
        plain.or_else(|| rest.if_violated(budget))
    })
}

/// Finds a core that starts with a *pin*, a recent operation that determines the state. It ends at
/// `event`, or else with one of the last calls in `hint`. This takes little time.
pub(super) fn pinned<'m, M: Model>(
    whole: &Problem<'m, M>,
    event: Option<usize>,
    hint: Option<&[u32]>,
    budget: &Budget,
) -> Option<Shrunk<'m, M>> {
    let (hint, budget) = (hint.unwrap_or_default(), budget.with_nodes(CHECK_NODES_MIN));
    let blamed = || {
        let end = event? + 1;
        let mut pins = whole.pins(whole.begin_of(*hint.last()?));
        let (pin, start) = pins.find(|(pin, _)| hint.contains(pin))?;
        let blamed = whole.pinned_at(pin, start, end, |call| hint.contains(&call));
        let is_small = Size::of(&blamed).listed <= PINNED_CALLS_MAX;
        is_small.then(|| blamed.if_violated(&budget)).flatten()
    };
    let suspects = hint.iter().rev().take(SUSPECTS_MAX);
    let suspects = suspects.map(|&call| whole.return_of(call) as usize);
    let by_suspects = || {
        let pairs = suspects.filter_map(|event| pair(whole, event, &budget));
        pairs.min_by_key(Size::of)
    };
    let by_event = event.and_then(|event| pair(whole, event, &budget));
    let found = by_event.into_iter().chain(blamed()).min_by_key(Size::of);
    Some(shrink(found.or_else(by_suspects)?, &budget))
}

/// Finds a core among the calls from a pin to `event`. Unlike in a [`pair`], they keep their returns
/// at first, so few orders are possible. That matters if each step of the model is slow.
pub(super) fn window<'m, M: Model>(
    whole: &Problem<'m, M>,
    event: usize,
    budget: &Budget,
) -> Option<Shrunk<'m, M>> {
    let last = whole
        .moments
        .get(event)
        .filter(|moment| moment.returns)?
        .call;
    let budget = budget.with_nodes(PINNED_LARGE_NODES_MAX);
    let found = whole
        .pins(whole.begin_of(last))
        .take(PINS_MAX)
        .take_while(|_| budget.check().is_ok())
        .find_map(|(pin, start)| {
            whole
                .pinned_at(pin, start, event + 1, |_| true)
                .if_violated(&budget)
        })?;
    Some(shrink(found, &budget))
}

/// Finds a pin from which no pending operations can make the call that returns at `event` legal.
fn pair<'m, M: Model>(
    whole: &Problem<'m, M>,
    event: usize,
    budget: &Budget,
) -> Option<Problem<'m, M>> {
    let last = whole.moments.get(event).filter(|it| it.returns)?.call;
    let mut candidates: Vec<Problem<'m, M>> = whole
        .pins(whole.begin_of(last))
        .take(PINS_MAX)
        .take_while(|_| budget.check().is_ok())
        .map(|(pin, start)| whole.pinned_at(pin, start, event + 1, |call| call == last))
        .collect();
    sort_few(&mut candidates, |candidate| candidate.calls.len());
    let mut large = None;
    candidates.into_iter().find_map(|candidate| {
        if candidate.calls.len() <= PINNED_CALLS_MAX {
            return candidate.if_violated(budget);
        }
        let large = large.get_or_insert_with(|| budget.within_ms(PINNED_LARGE_TIME_MS));
        large.check().ok()?;
        candidate.if_violated(&large.with_nodes(PINNED_LARGE_NODES_MAX))
    })
}

/// Finds an observation of a value that was certainly overwritten, along with the call that proves
/// it. This is the simplest kind of counterexample.
pub(super) fn stale_read<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    view: &InRegisters<'_>,
    event: Option<usize>,
) -> Option<Problem<'m, M>> {
    let history = &*view.history;
    let found = registers::stale(history, event.map_or(usize::MAX, |event| event + 1))?;
    let [overwriter, observer] = [found.overwriter, found.observer];
    let call = |number: u32| history.calls[number as usize];
    // The calls that have returned when the overwriter begins are dropped next, not made open.
    let values = [overwriter, observer].map(|it| call(it).access.finds());
    let is_over = |it: u32| {
        let left = call(it).access.leaves();
        call(it).returns < call(overwriter).begins && left.is_some() && values.contains(&left)
    };
    let is_bounded = |it| it == overwriter || it == observer || is_over(it);
    let both = subject.weakened(model, operations, view, is_bounded);
    both.without_before(both.begin_of(both.call_of(subject.source(overwriter))?))
}
