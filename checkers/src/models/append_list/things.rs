//! Selects the list elements on which a violation may be visible.

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{AppendListOp, CANDIDATES_MAX};

/// Returns candidates of one or two elements, likely ones first: elements read more often than
/// appended, elements that one read has and another lacks, appended elements, and pairs that two
/// reads order differently.
pub(super) fn of(
    initial: &[Value],
    ops: &[&AppendListOp],
    among: &[&AppendListOp],
) -> Vec<Vec<Value>> {
    let reads: Vec<&[Value]> = ops.iter().copied().filter_map(found).collect();
    let mut things: Vec<Vec<Value>> = Vec::new();
    let mut add = |more: Vec<Vec<&Value>>| {
        let owned = more.into_iter().take(CANDIDATES_MAX);
        things.extend(owned.map(|thing| thing.into_iter().cloned().collect()));
    };
    add(surplus(initial, among));
    add(missed(&reads));
    let appended: Vec<&Value> = ops.iter().copied().filter_map(element).collect();
    add(appended.iter().map(|element| vec![*element]).collect());
    let pairs = appended.windows(2).filter(|pair| pair[0] != pair[1]);
    add(pairs.map(<[&Value]>::to_vec).collect());
    add(reordered(&reads, among));
    things
}

fn found(op: &AppendListOp) -> Option<&[Value]> {
    match op {
        AppendListOp::Read(found) => Some(found),
        AppendListOp::Append(_) | AppendListOp::Shows { .. } => None,
    }
}

fn element(op: &AppendListOp) -> Option<&Value> {
    match op {
        AppendListOp::Append(element) => Some(element),
        AppendListOp::Read(_) | AppendListOp::Shows { .. } => None,
    }
}

/// Returns elements that occur in some read more often than they were appended.
fn surplus<'a>(initial: &'a [Value], among: &[&'a AppendListOp]) -> Vec<Vec<&'a Value>> {
    let mut appended: FxHashMap<&Value, usize> = FxHashMap::default();
    for element in initial
        .iter()
        .chain(among.iter().copied().filter_map(element))
    {
        *appended.entry(element).or_default() += 1;
    }
    let mut surplus = Vec::new();
    let mut shown: FxHashMap<&Value, usize> = FxHashMap::default();
    for read in among.iter().copied().filter_map(found) {
        shown.clear();
        for element in read {
            let count = shown.entry(element).or_default();
            *count += 1;
            if *count > appended.get(element).copied().unwrap_or(0) {
                surplus.push(vec![element]);
            }
        }
        if surplus.len() >= CANDIDATES_MAX {
            break;
        }
    }
    surplus
}

/// Returns elements that occur in only one of two adjacent reads.
fn missed<'a>(reads: &[&'a [Value]]) -> Vec<Vec<&'a Value>> {
    let mut missed = Vec::new();
    for pair in reads.windows(2) {
        for (one, other) in [(pair[0], pair[1]), (pair[1], pair[0])] {
            let there: FxHashSet<&Value> = other.iter().collect();
            let lacks = |element: &&Value| !there.contains(element);
            missed.extend(
                one.iter()
                    .filter(lacks)
                    .take(2)
                    .map(|element| vec![element]),
            );
        }
    }
    missed
}

/// Returns the first differing elements of a read in `reads` and a read in `among`. Each read shows
/// its own element before the other one, or without it.
fn reordered<'a>(reads: &[&'a [Value]], among: &[&'a AppendListOp]) -> Vec<Vec<&'a Value>> {
    let mut reordered = Vec::new();
    for read in reads {
        for other in among.iter().copied().filter_map(found) {
            let mut both = read.iter().zip(other);
            if let Some((here, there)) = both.find(|(here, there)| here != there)
                && !reordered.contains(&vec![here, there])
            {
                reordered.push(vec![here, there]);
                if reordered.len() == CANDIDATES_MAX {
                    return reordered;
                }
            }
        }
    }
    reordered
}
