//! Finds transactions that each come before the other.
//!
//! A transaction precedes those that polled its messages (`wr`), and those that began after it
//! succeeded. A cycle of these is G1c. With `ww_deps`, it also precedes the sender of the next
//! message in a log (`ww`). Kafka does not isolate sends, so Jepsen then allows every cycle.

use std::collections::VecDeque;

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::contents::Contents;
use crate::analyses::op::Op;
use crate::analyses::tally::{KEPT_MAX, Tally};
use crate::engines::components::each_component;
use crate::groups::Groups;
use crate::limits::Budget;
use crate::results::{Cycle, EdgeKind, Step};
use crate::words::amount;

/// A longer cycle is shown in part.
const STEPS_MAX: usize = 8;

/// Node `n` is the operation `n`. Node `ops.len() + n` is the instant before that operation began.
#[derive(Clone, Copy)]
struct Edge<'a> {
    from: u32,
    to: u32,
    kind: EdgeKind,
    key: &'a Value,
    /// What `from` sent.
    message: &'a Value,
}

pub(super) fn judge(
    ops: &[Op],
    logs: &[Contents<'_>],
    ww_deps: bool,
    budget: &Budget,
    tally: &mut Tally,
) {
    let mut edges = dependencies(ops, logs, ww_deps);
    // Real time alone cannot close a cycle of operations that only send or only poll.
    let targets: FxHashSet<u32> = edges.iter().map(|edge| edge.to).collect();
    if !ww_deps && !edges.iter().any(|edge| targets.contains(&edge.from)) {
        return;
    }
    // A cycle is clearer without real time.
    if !search(ops, &edges, ww_deps, budget, tally) {
        edges.extend(real_time(ops));
        search(ops, &edges, ww_deps, budget, tally);
    }
}

fn dependencies<'a>(ops: &[Op], logs: &[Contents<'a>], ww_deps: bool) -> Vec<Edge<'a>> {
    let node = |op: &Op| ops.partition_point(|other| other.began() < op.began()) as u32;
    let mut edges = Vec::new();
    for log in logs {
        let key = log.record.key;
        let mut add = |kind, message, later: &Op| {
            // A poll from the future is reported as unexpected.
            let is_possible = |writer: &&Op| kind == EdgeKind::Ww || !later.precedes(writer);
            let writer = log.writer(message).filter(is_possible);
            edges.extend(writer.map(|writer| Edge {
                from: node(writer),
                to: node(later),
                kind,
                key,
                message,
            }));
        };
        for poll in &log.record.polls {
            for (_, entry) in &poll.entries {
                add(EdgeKind::Wr, entry.message, poll.op);
            }
        }
        let slots = log.at.values().filter(|_| ww_deps);
        for (first, second) in slots.clone().zip(slots.skip(1)) {
            if let Some(later) = log.writer(second.message) {
                add(EdgeKind::Ww, first.message, later);
            }
        }
    }
    edges.retain(|edge| edge.from != edge.to);
    edges
}

fn real_time<'a>(ops: &[Op]) -> impl Iterator<Item = Edge<'a>> {
    let count = ops.len() as u32;
    let pairs = (0..).zip(ops).flat_map(move |(node, op)| {
        let later = ops.partition_point(|other| !op.precedes(other)) as u32;
        let instant = count + node;
        [
            (node, count + later),
            (instant, node),
            (instant, instant + 1),
        ]
    });
    let pairs = pairs.filter(move |(_, to)| *to < 2 * count);
    pairs.map(|(from, to)| Edge {
        from,
        to,
        kind: EdgeKind::Realtime,
        key: &Value::Nil,
        message: &Value::Nil,
    })
}

/// Reports one cycle of each group of transactions that have any. Returns whether that settles it.
fn search(
    ops: &[Op],
    edges: &[Edge<'_>],
    ww_deps: bool,
    budget: &Budget,
    tally: &mut Tally,
) -> bool {
    let graph = Groups::by(2 * ops.len(), edges, |edge| edge.from);
    let successors = |node, all: &mut Vec<u32>| all.extend(graph.get(node).iter().map(|it| it.to));
    let mut has_cycles = false;
    let each = |nodes: &[u32]| {
        if let Some(cycle) = (nodes.len() > 1).then(|| cycle_in(&graph, nodes)).flatten() {
            has_cycles = true;
            report(ops, cycle, ww_deps, tally);
        }
    };
    let roots = (0..ops.len() as u32).rev();
    let is_cut_short = each_component(graph.len(), roots, successors, budget, each).is_err();
    if is_cut_short && !ww_deps {
        tally.unknown("the search for cycles was stopped");
    }
    has_cycles || is_cut_short
}

/// Returns a shortest cycle through one of the dependencies of a component.
fn cycle_in<'a>(graph: &Groups<Edge<'a>>, nodes: &[u32]) -> Option<Vec<Edge<'a>>> {
    let mut reached_by: FxHashMap<u32, Option<Edge<'a>>> =
        nodes.iter().map(|node| (*node, None)).collect();
    let inner = (nodes.iter().flat_map(|node| graph.get(*node)))
        .filter(|edge| edge.kind != EdgeKind::Realtime && reached_by.contains_key(&edge.to));
    // Every cycle has an edge that leads back in the order of invocation.
    let first = *inner.min_by_key(|edge| (edge.from < edge.to, edge.from))?;
    reached_by.insert(first.to, Some(first));
    let mut queue = VecDeque::from([first.to]);
    while let Some(node) = queue.pop_front().filter(|node| *node != first.from) {
        for edge in graph.get(node) {
            if let Some(by @ None) = reached_by.get_mut(&edge.to) {
                *by = Some(*edge);
                queue.push_back(edge.to);
            }
        }
    }
    let before = |edge: &Edge<'a>| reached_by[&edge.from].filter(|_| edge.to != first.to);
    let mut cycle: Vec<_> = std::iter::successors(reached_by[&first.from], before).collect();
    cycle.reverse();
    cycle.dedup_by(|next, edge| {
        let is_one_step = [edge.kind, next.kind] == [EdgeKind::Realtime; 2];
        if is_one_step {
            edge.to = next.to;
        }
        is_one_step
    });
    Some(cycle)
}

fn report(ops: &[Op], cycle: Vec<Edge<'_>>, ww_deps: bool, tally: &mut Tally) {
    let has_polls = cycle.iter().any(|edge| edge.kind == EdgeKind::Wr);
    let kind = if has_polls { "G1c" } else { "G0" };
    if tally.count(kind) >= KEPT_MAX {
        return tally.add(kind, 1);
    }
    let (shown, rest) = cycle.split_at(cycle.len().min(STEPS_MAX));
    let step = |edge: &Edge<'_>| {
        let (from, to) = (&ops[edge.from as usize], &ops[edge.to as usize]);
        let sent = format!("{from} sent {} to key {}", edge.message, edge.key);
        Step {
            from: from.began(),
            to: to.began(),
            kind: edge.kind,
            key: Some(edge.key.clone()).filter(|key| !key.is_nil()),
            is_lost: false,
            overwrites: false,
            text: match edge.kind {
                EdgeKind::Wr => format!("{sent}, and {to} polled it"),
                EdgeKind::Ww => format!("{sent}, and {to} sent the next message there"),
                _ => format!("{from} ended before {to} began"),
            },
        }
    };
    let cycle = Cycle {
        steps: shown.iter().map(step).collect(),
        rest: (!rest.is_empty()).then(|| {
            format!(
                "the cycle closes after {}",
                amount(rest.len() as u64, "more step")
            )
        }),
    };
    let shown_by: Vec<_> = shown.iter().map(|it| &*ops[it.from as usize]).collect();
    tally.cycle(kind, !ww_deps, cycle, &shown_by);
}
