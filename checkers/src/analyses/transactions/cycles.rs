//! Short cycles of dependencies, which explain why a model is broken.

use std::collections::VecDeque;

use histories::Packed;
use rustc_hash::FxHashSet;

use super::demands::{Demand, Level, Order};
use super::graph::{Derived, Graph, Node, View};
use super::parse::{StepKind, Txns};
use super::report::Report;
use super::versions::Versions;
use crate::analyses::name_of;
use crate::model::show;
use crate::results::{Cycle, EdgeKind, Step};
use crate::sort::sort_few;
use crate::words::amount;

/// Ends the sentence of a step that shows a lost write.
pub(crate) const NEVER_READ_AGAIN: &str = ", which the last read of that key lacks";
/// Ends the sentence of a step that shows a lost update.
pub(crate) const WROTE_TOO: &str = ", and the reader wrote there too";
/// Maximum number of cycles reported per model.
const CYCLES_MAX: usize = 50;
/// Maximum number of steps described per cycle.
const STEPS_MAX: usize = 10;
/// Maximum number of nodes visited per component in search of a shorter cycle.
const VISITS_MAX: usize = 200_000;

/// One step of a cycle: transaction `from` precedes transaction `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Link {
    pub from: u32,
    pub to: u32,
    pub kind: EdgeKind,
    pub key: u32,
}

impl Link {
    pub(crate) fn new(from: u32, to: u32, kind: EdgeKind, key: u32) -> Self {
        Link {
            from,
            to,
            kind,
            key,
        }
    }
}

/// A broken model, and the components that have its cycles.
pub(super) struct Broken {
    pub demand: Demand,
    /// Derived dependencies that extend the graph.
    pub derived: Derived,
    pub components: Vec<Vec<u32>>,
    /// Cycles that are known already.
    pub cycles: Vec<Vec<Link>>,
}

/// Reports one cycle per component, starting with the weakest violated models.
///
/// Skips components that share a transaction with a reported cycle, as they may show the same bug.
/// Reports cycles that need process order or real time only if there are no others.
pub(super) fn explain(
    txns: &Txns<'_>,
    graph: &Graph,
    versions: &dyn Versions,
    broken: &[Broken],
    report: &mut Report,
) {
    let mut reported: Vec<(Demand, Vec<u32>)> = Vec::new();
    for components in broken {
        let demand = components.demand;
        if demand.guarantee.is_some() && reported.iter().any(|(other, _)| demand.implies(*other)) {
            continue;
        }
        let known = reported.iter().filter(|(other, _)| demand.implies(*other));
        let known: FxHashSet<u32> = known.flat_map(|(_, cycle)| cycle).copied().collect();
        if demand.order != Order::Any && !known.is_empty() {
            continue;
        }
        let view = View::new(graph, &components.derived, demand);
        let is_known = |node: &u32| match view.node(*node) {
            Node::Begin(txn) | Node::Commit(txn) => known.contains(&txn),
            _ => false,
        };
        let unreported = components
            .components
            .iter()
            .filter(|component| !component.iter().any(is_known));
        let mut unreported: Vec<&Vec<u32>> = unreported.collect();
        // Small components give the clearest examples.
        sort_few(&mut unreported, |component| component.len());
        let mut search = Search::new(&view);
        for component in unreported.into_iter().take(CYCLES_MAX) {
            let cycle = search.cycle(component);
            explain_cycle(txns, versions, demand, &cycle, report);
            reported.push((demand, cycle.iter().map(|link| link.from).collect()));
        }
        for cycle in &components.cycles {
            explain_cycle(txns, versions, demand, cycle, report);
            reported.push((demand, cycle.iter().map(|link| link.from).collect()));
        }
    }
}

fn explain_cycle(
    txns: &Txns<'_>,
    versions: &dyn Versions,
    demand: Demand,
    cycle: &[Link],
    report: &mut Report,
) {
    let by: Vec<u32> = cycle.iter().map(|link| link.from).collect();
    report.cycle(kind(demand, cycle), txns, &by, || {
        let name = |txn: u32| name_of(&txns.operation(txn));
        let steps = cycle.iter().take(STEPS_MAX);
        Cycle {
            steps: steps
                .map(|link| step(txns, versions, cycle, link))
                .collect(),
            rest: cycle.get(STEPS_MAX).map(|link| {
                let more = amount((cycle.len() - STEPS_MAX) as u64, "more step");
                format!("{more} from {} to {}", name(link.from), name(by[0]))
            }),
        }
    });
    let key = cycle.first().map_or(0, |link| link.key);
    if cycle
        .iter()
        .all(|link| link.kind == EdgeKind::Wr && link.key == key)
    {
        report.anomaly("cyclic-versions", txns, Some(key), &by, |names| {
            format!(
                "{} each wrote it after another of them",
                names.join(" and ")
            )
        });
    }
}

fn step(txns: &Txns<'_>, versions: &dyn Versions, cycle: &[Link], link: &Link) -> Step {
    let is_lost = is_lost(txns, versions, cycle, link);
    // An append keeps what it did not see, so only a register loses it.
    let overwrites = link.kind == EdgeKind::Rw
        && cycle.iter().filter(|it| it.kind == EdgeKind::Rw).count() == 1
        && !txns.values(link.from, StepKind::Write, link.key).is_empty()
        && versions.readers(link.key).is_none();
    let end = match (is_lost, overwrites) {
        (true, _) => NEVER_READ_AGAIN,
        (_, true) => WROTE_TOO,
        _ => "",
    };
    let has_key = !matches!(link.kind, EdgeKind::Process | EdgeKind::Realtime);
    Step {
        from: txns.operation(link.from).invoked.index,
        to: txns.operation(link.to).invoked.index,
        kind: link.kind,
        key: has_key.then(|| txns.key(link.key)),
        is_lost,
        overwrites,
        text: describe_link(txns, versions, link) + end,
    }
}

pub(super) struct Search<'g> {
    view: &'g View<'g>,
    /// The number of components so far, and each node's 1-based component number.
    components: u32,
    component: Vec<u32>,
    /// For each node, the last search that reached it and its predecessor in that search.
    seen: Vec<(u32, u32)>,
    number: u32,
    visits: usize,
}

impl<'g> Search<'g> {
    pub(crate) fn new(view: &'g View<'g>) -> Self {
        Search {
            view,
            components: 0,
            component: vec![0; view.len() as usize],
            seen: vec![(0, 0); view.len() as usize],
            number: 0,
            visits: 0,
        }
    }

    /// Finds a short cycle in a component, preferring few `rw` edges.
    pub(crate) fn cycle(&mut self, component: &[u32]) -> Vec<Link> {
        self.visits = 0;
        self.components += 1;
        for node in component {
            self.component[*node as usize] = self.components;
        }
        let mut best: Option<Vec<Link>> = None;
        let rank = |cycle: &Vec<Link>| {
            let reads = cycle
                .iter()
                .filter(|link| link.kind == EdgeKind::Rw)
                .count();
            (reads, cycle.len())
        };
        for start in component {
            if !matches!(self.view.node(*start), Node::Begin(_) | Node::Commit(_)) {
                continue;
            }
            if best.is_some() && self.visits > VISITS_MAX {
                break;
            }
            let found = self.path(*start, *start).map(|path| self.links(&path));
            let is_better =
                |cycle: &Vec<Link>| best.as_ref().is_none_or(|best| rank(cycle) < rank(best));
            if let Some(cycle) = found.filter(is_better) {
                best = Some(cycle);
            }
        }
        best.unwrap_or_default()
    }

    /// Finds the path with the fewest transactions within a component. Includes both endpoints.
    fn path(&mut self, from: u32, to: u32) -> Option<Vec<u32>> {
        self.number += 1;
        let mut left = VecDeque::from([from]);
        let mut successors = Vec::new();
        while let Some(node) = left.pop_front() {
            self.view.successors(node, &mut successors);
            for next in successors.drain(..) {
                let at = next as usize;
                if self.component[at] != self.component[from as usize]
                    || self.seen[at].0 == self.number
                {
                    continue;
                }
                self.visits += 1;
                self.seen[at] = (self.number, node);
                if next == to {
                    let mut path = vec![to, node];
                    while path.last() != Some(&from) {
                        path.push(self.seen[path[path.len() - 1] as usize].1);
                    }
                    path.reverse();
                    return Some(path);
                }
                match self.view.node(next) {
                    Node::Begin(_) => left.push_back(next),
                    Node::Commit(txn) if self.view.begin(txn) != node => left.push_back(next),
                    _ => left.push_front(next),
                }
            }
        }
        None
    }

    /// Converts a path of nodes into dependencies between transactions.
    fn links(&self, path: &[u32]) -> Vec<Link> {
        let mut links = Vec::new();
        // The last transaction and its outgoing dependency, carried across hub and time nodes.
        let mut left: Option<(u32, EdgeKind, u32)> = None;
        for pair in path.windows(2) {
            let to = self.view.node(pair[1]);
            match self.view.node(pair[0]) {
                Node::Begin(from) | Node::Commit(from) => {
                    let edges = self.view.dependencies(from);
                    let mut edges = edges.filter(|edge| self.view.target(*edge) == pair[1]);
                    let is_start = pair[0] == self.view.begin(from);
                    let edge = edges.find(|edge| {
                        !self.view.is_split() || is_start == (edge.kind() == EdgeKind::Rw)
                    });
                    let edge = edge.map(|edge| (edge.kind(), edge.key()));
                    let (kind, key) = edge.unwrap_or((EdgeKind::Realtime, 0));
                    left = Some((from, kind, key));
                }
                Node::Hub(_) | Node::Time(_) => {}
            }
            if let (Node::Begin(to_txn) | Node::Commit(to_txn), Some((from, kind, key))) =
                (to, left)
                && from != to_txn
            {
                match links.last_mut() {
                    // Merge consecutive process-order steps.
                    Some(Link {
                        to, kind: before, ..
                    }) if (*before, kind) == (EdgeKind::Process, EdgeKind::Process) => *to = to_txn,
                    _ => links.push(Link::new(from, to_txn, kind, key)),
                }
            }
        }
        links
    }
}

/// Returns the anomaly name for a cycle that violates this model but no weaker one.
fn kind(demand: Demand, cycle: &[Link]) -> &'static str {
    let has = |kind: EdgeKind| cycle.iter().any(|link| link.kind == kind);
    let reads = cycle
        .iter()
        .filter(|link| link.kind == EdgeKind::Rw)
        .count();
    if let Some(guarantee) = demand.guarantee {
        return guarantee.anomaly();
    }
    let names = match (demand.level, reads) {
        (Level::Uncommitted, _) => ["G0", "G0-process", "G0-realtime"],
        (Level::Committed, _) => ["G1c", "G1c-process", "G1c-realtime"],
        (Level::Prefix, _) => return "non-prefix-read",
        // Weaker levels are checked with these orders only on request, so G0 and G1c show up here.
        (Level::Snapshot, 0) if demand.order != Order::Any => match has(EdgeKind::Wr) {
            true => ["G1c", "G1c-process", "G1c-realtime"],
            false => ["G0", "G0-process", "G0-realtime"],
        },
        (Level::Snapshot, 0 | 1) => ["G-single", "G-single-process", "G-single-realtime"],
        (Level::Snapshot, _) => [
            "G-nonadjacent",
            "G-nonadjacent-process",
            "G-nonadjacent-realtime",
        ],
        (Level::Serial, _) => ["G2-item", "G2-item-process", "G2-item-realtime"],
    };
    names[demand.order as usize]
}

/// Returns whether `link` goes back in time to an append that the last read of its list lacks.
fn is_lost(txns: &Txns<'_>, versions: &dyn Versions, cycle: &[Link], link: &Link) -> bool {
    let is_time = |link: &Link| matches!(link.kind, EdgeKind::Process | EdgeKind::Realtime);
    let goes_back = cycle.len() == 2 && cycle.iter().any(is_time);
    if !goes_back || !matches!(link.kind, EdgeKind::Ww | EdgeKind::Rw) {
        return false;
    }
    versions.readers(link.key).is_some_and(|readers| {
        let last = [readers.begun_last, readers.ended_last];
        !last
            .iter()
            .any(|reader| shows(txns, *reader, link.to, link.key))
    })
}

/// Returns whether a read of a list has an append of `writer`.
fn shows(txns: &Txns<'_>, reader: u32, writer: u32, key: u32) -> bool {
    let reads = txns.values(reader, StepKind::Read, key);
    let is_read = |value: &Packed| reads.iter().any(|read| txns.list(*read).contains(*value));
    txns.values(writer, StepKind::Write, key)
        .iter()
        .any(is_read)
}

fn describe_link(txns: &Txns<'_>, versions: &dyn Versions, link: &Link) -> String {
    let name = |txn: u32| name_of(&txns.operation(txn));
    let (from, to) = (name(link.from), name(link.to));
    let key = || txns.key(link.key);
    let values = |txn: u32, kind: StepKind| txns.values(txn, kind, link.key);
    let shown = |value: Option<&Packed>| show(&txns.value(value.copied().unwrap_or_default()));
    let first_read = |txn: u32| shown(values(txn, StepKind::Read).first());
    let last_read = |txn: u32| shown(values(txn, StepKind::Read).last());
    // With several writes to the key, the edge does not identify the one that came later.
    let wrote = || match values(link.to, StepKind::Write)[..] {
        [value] => format!("{to} wrote {} there", txns.value(value)),
        _ => format!("{to} wrote there"),
    };
    // A third transaction may prove the dependency.
    let third = match link.kind {
        EdgeKind::Ww => (versions.readers(link.key).map(|readers| readers.longest))
            .filter(|reader| shows(txns, *reader, link.from, link.key)),
        EdgeKind::Rw => versions.source(link.from, link.key),
        _ => None,
    };
    match (link.kind, third) {
        (EdgeKind::Ww, None) => format!("{from} wrote key {} before {}", key(), wrote()),
        (EdgeKind::Ww, Some(reader)) => {
            let (reader, list) = (name(reader), last_read(reader));
            let (key, wrote) = (key(), wrote());
            format!("{from} wrote key {key} before {wrote}, as {reader} read {list}")
        }
        (EdgeKind::Rw, None) => format!("{from} read key {} before {}", key(), wrote()),
        (EdgeKind::Rw, Some(writer)) => {
            let (writer, value) = (name(writer), first_read(link.from));
            let (key, wrote) = (key(), wrote());
            format!("{from} read {value} of key {key}, which {writer} wrote before {wrote}")
        }
        (EdgeKind::Wr, _) => {
            let reads = values(link.to, StepKind::Read);
            let was_read = |value: &Packed| {
                let mut reads = reads.iter();
                reads.any(|read| read == value || txns.list(*read).contains(*value))
            };
            let value = values(link.from, StepKind::Write)
                .into_iter()
                .rfind(was_read);
            let value = txns.value(value.unwrap_or(Packed::NIL));
            format!("{to} read {value} of key {}, which {from} wrote", key())
        }
        (EdgeKind::Found, _) => {
            let value = shown(values(link.to, StepKind::Write).last());
            format!(
                "{from} read {value} of key {}, so {to} must have written it later",
                key()
            )
        }
        (EdgeKind::Process, _) => format!("{to} came after {from} in the same process"),
        (EdgeKind::Realtime, _) => format!("{from} ended before {to} began"),
    }
}
