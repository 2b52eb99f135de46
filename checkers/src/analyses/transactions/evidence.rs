//! Finds and explains a cycle among the orders of writes that a guarantee forces.

use rustc_hash::FxHashMap;

use super::cycles::{Link, Search};
use super::demands::Demand;
use super::graph::{Derived, Edge, Graph, View};
use super::reads_from::ReadsFrom;
use crate::engines::components::each_component;
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// Maximum number of violations explained.
pub(super) const SHOWN_MAX: usize = 10;

/// Maps pairs of writers (earlier, later) to the key and the reader that force this order.
pub(super) type Pairs = FxHashMap<(u32, u32), (u32, u32)>;

/// Evidence that a guarantee is violated.
pub(super) enum Evidence {
    /// Reads that missed a required write, each as an `rw` dependency.
    Missed(Vec<Link>),
    /// These pairs and the dependencies of this demand have these cyclic components.
    Cyclic(Pairs, Demand, Vec<Vec<u32>>),
    /// Forbidden cycles that no order of the writes avoids.
    Cycles(Vec<Vec<Link>>),
}

/// Returns the evidence if the pairs of some process have a cycle with the dependencies of `order`.
pub(super) fn cyclic(
    graph: &Graph,
    reads_from: &ReadsFrom,
    order: Demand,
    pairs: FxHashMap<u64, Pairs>,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let cyclic = |pairs: Pairs| {
        let components = View::new(graph, &derived(&pairs), order).cyclic_components(budget)?;
        Ok((!components.is_empty()).then_some(Evidence::Cyclic(pairs, order, components)))
    };
    // Usually one order satisfies all processes.
    let all = pairs.values().flatten().map(|(pair, why)| (*pair, *why));
    let evidence = cyclic(all.collect())?;
    if evidence.is_none() || pairs.len() < 2 {
        return Ok(evidence);
    }
    let mut by_position = vec![0; View::new(graph, &Derived::default(), order).len() as usize];
    for txn in 0..by_position.len() as u32 {
        by_position[reads_from.position(txn) as usize] = txn;
    }
    for pairs in pairs.into_values() {
        let derived = derived(&pairs);
        let view = View::new(graph, &derived, order);
        if (reads_from.is_cyclic || has_cycle(&view, &pairs, reads_from, &by_position, budget)?)
            && let Some(evidence) = cyclic(pairs)?
        {
            return Ok(Some(evidence));
        }
    }
    Ok(None)
}

/// Returns whether `pairs` close a cycle in `view`. All other edges lead forward, so it lies among
/// the positions that the backward pairs span.
fn has_cycle(
    view: &View<'_>,
    pairs: &Pairs,
    reads_from: &ReadsFrom,
    by_position: &[u32],
    budget: &Budget,
) -> Result<bool, Exhausted> {
    let position = |txn: u32| reads_from.position(txn);
    let spans = pairs
        .keys()
        .map(|(from, to)| (position(*to), position(*from)));
    let backward = spans.filter(|(first, last)| first < last);
    let mut spans: Vec<(u32, u32)> = backward.collect();
    spans.sort_unstable();
    spans.dedup_by(|next, span| {
        let overlaps = next.0 <= span.1;
        span.1 = span.1.max(next.1 * u32::from(overlaps));
        overlaps
    });
    let mut has_cycle = false;
    for (first, last) in spans {
        let successors = |node: u32, all: &mut Vec<u32>| {
            let mut next = Vec::new();
            view.successors(by_position[(first + node) as usize], &mut next);
            let within = next.into_iter().map(position);
            let within = within.filter(|it| (first..=last).contains(it));
            all.extend(within.map(|position| position - first));
        };
        let count = last - first + 1;
        each_component(count, 0..count, successors, budget, |nodes| {
            has_cycle |= nodes.len() > 1;
        })?;
    }
    Ok(has_cycle)
}

fn derived(pairs: &Pairs) -> Derived {
    let mut derived = Derived::default();
    for ((from, to), (key, _)) in pairs {
        let edge = Edge::new(*to, EdgeKind::Ww, *key);
        derived.entry(*from).or_default().push(edge);
    }
    derived
}

impl Evidence {
    /// Converts the evidence against `demand` into cycles for the report.
    pub(crate) fn cycles(
        &self,
        graph: &Graph,
        reads_from: &ReadsFrom,
        demand: Demand,
    ) -> Vec<Vec<Link>> {
        let why = |from, to| reads_from.path(graph, from, to, demand.has_sessions());
        let (pairs, order, components) = match self {
            Evidence::Cyclic(pairs, order, components) => (pairs, order, components),
            Evidence::Cycles(cycles) => return cycles.clone(),
            Evidence::Missed(missed) => {
                let cycle = |read: &Link| [why(read.to, read.from), vec![*read]].concat();
                return missed.iter().map(cycle).collect();
            }
        };
        let expand = |link: Link| match pairs.get(&(link.from, link.to)) {
            Some(&(key, reader)) if link.kind == EdgeKind::Ww => {
                let mut links = why(link.from, reader);
                links.extend(
                    (reader != link.to).then(|| Link::new(reader, link.to, EdgeKind::Found, key)),
                );
                links
            }
            _ => vec![link],
        };
        let derived = derived(pairs);
        let view = View::new(graph, &derived, *order);
        let mut search = Search::new(&view);
        let shown = components.iter().take(SHOWN_MAX);
        shown
            .map(|component| {
                search
                    .cycle(component)
                    .into_iter()
                    .flat_map(expand)
                    .collect()
            })
            .collect()
    }
}
