//! Selects the list elements on which a violation may be visible.

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::AppendListOp;

/// How many candidates of each kind are tried to explain a violation.
const CANDIDATES_MAX: usize = 6;

/// Returns candidates of one or two elements, likely ones first: elements read more often than
/// appended, elements that one read has and another lacks, appended elements, and pairs that two
/// reads order differently.
pub(super) fn of(initial: &[Value], ops: &[&AppendListOp], among: &[&AppendListOp]) -> Vec<Value> {
    let (own_reads, all_reads) = (reads(ops), reads(among));
    let appended: Vec<&Value> = ops.iter().filter_map(|op| op.appended()).collect();
    let pairs = appended.windows(2).filter(|pair| pair[0] != pair[1]);
    let supply = initial
        .iter()
        .chain(among.iter().filter_map(|op| op.appended()));
    let kinds = [
        surplus(supply, &all_reads),
        missed(&own_reads),
        appended.iter().map(|element| vec![*element]).collect(),
        pairs.map(<[&Value]>::to_vec).collect(),
        reordered(&own_reads, &all_reads),
    ];
    let first = kinds
        .iter()
        .flat_map(|kind| kind.iter().take(CANDIDATES_MAX));
    let name = |thing: &Vec<&Value>| Value::List(thing.iter().copied().cloned().collect());
    first.map(name).collect()
}

/// Returns the results of the full reads.
fn reads<'a>(ops: &[&'a AppendListOp]) -> Vec<&'a [Value]> {
    let full = ops.iter().filter(|op| matches!(op, AppendListOp::Read(_)));
    full.map(|op| op.found()).collect()
}

/// Returns elements that occur in some read more often than they were appended.
fn surplus<'a>(
    supply: impl Iterator<Item = &'a Value>,
    reads: &[&'a [Value]],
) -> Vec<Vec<&'a Value>> {
    let mut appended: FxHashMap<&Value, usize> = FxHashMap::default();
    for element in supply {
        *appended.entry(element).or_default() += 1;
    }
    let mut surplus = Vec::new();
    let mut shown: FxHashMap<&Value, usize> = FxHashMap::default();
    for &read in reads {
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
            let lacked = one.iter().filter(|element| !there.contains(element));
            missed.extend(lacked.take(2).map(|element| vec![element]));
        }
    }
    missed
}

/// Returns the first differing elements of a read in `reads` and a read in `among`. Each read shows
/// its own element before the other one, or without it.
fn reordered<'a>(reads: &[&'a [Value]], among: &[&'a [Value]]) -> Vec<Vec<&'a Value>> {
    let mut reordered = Vec::new();
    for read in reads {
        for &other in among {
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
