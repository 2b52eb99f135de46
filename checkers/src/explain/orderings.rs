//! The graph of the orderings that a history forces on the calls of a core.
//!
//! Real time orders two calls if the first ended before the second began. A call is *late* if the
//! results all fit once it may begin earlier, and they then force it before some operation that had
//! ended. That edge closes a cycle. Each cycle is one way to explain the violation.

use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::EdgeRef;

use super::shrink::least;
use crate::engines::normalise::Part;
use crate::engines::search::{Decision, Problem};
use crate::limits::Budget;
use crate::model::Model;
use crate::sort::sort_few;

/// What forces one operation before another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Force {
    RealTime,
    Results,
}

/// Node `n` is call `n` of the core. Further nodes are operations outside it. A node's weight is
/// its operation's number in the history.
pub(super) struct Orderings(DiGraph<u32, Force>);

impl Orderings {
    /// Orders these calls of the core by real time.
    pub(crate) fn in_real_time<M: Model>(core: &Problem<'_, M>, calls: &[usize]) -> Self {
        let mut graph = DiGraph::new();
        for call in &core.calls {
            graph.add_node(call.source);
        }
        let intervals = core.intervals();
        for &first in calls {
            for &second in calls {
                if intervals[first]
                    .ends
                    .is_some_and(|end| end < intervals[second].begins)
                {
                    graph.add_edge(
                        NodeIndex::new(first),
                        NodeIndex::new(second),
                        Force::RealTime,
                    );
                }
            }
        }
        Orderings(graph)
    }

    /// Adds the cycle of `call`, if it is late in `history`, which must not be linearizable.
    pub(crate) fn add_cycle<M: Model>(
        &mut self,
        call: usize,
        history: &Problem<'_, M>,
        budget: &Budget,
    ) {
        let (graph, late) = (&mut self.0, NodeIndex::new(call));
        let Some(missed) = missed_by(history, graph[late], budget) else {
            return;
        };
        let known = graph.node_indices().find(|node| graph[*node] == missed);
        let missed = known.unwrap_or_else(|| graph.add_node(missed));
        graph.update_edge(missed, late, Force::RealTime);
        graph.add_edge(late, missed, Force::Results);
    }

    /// Returns whether `first` ended before `second` began.
    pub(crate) fn is_before(&self, first: usize, second: usize) -> bool {
        let edge = self
            .0
            .find_edge(NodeIndex::new(first), NodeIndex::new(second));
        edge.is_some_and(|edge| self.0[edge] == Force::RealTime)
    }

    /// If `call` is late, returns the number of the operation that it must both follow and precede.
    pub(crate) fn missed(&self, call: usize) -> Option<u32> {
        let mut edges = self.0.edges(NodeIndex::new(call));
        let edge = edges.find(|edge| *edge.weight() == Force::Results)?;
        Some(self.0[edge.target()])
    }
}

/// Moves an invocation back over one completion after another, until the history has an order.
/// Returns the operation that it passed last.
fn missed_by<M: Model>(history: &Problem<'_, M>, source: u32, budget: &Budget) -> Option<u32> {
    let call = history.call_of(source)?;
    let earlier = (0..history.begin_of(call)).rev();
    let returns = Vec::from_iter(earlier.filter(|&moment| history.moments[moment].returns));
    // Most calls are not late, which one check shows.
    fits_from(history, call, *returns.last()?, budget)?.then_some(())?;
    let mut is_decided = true;
    let moment = least(returns.len(), |passed| {
        let fits = fits_from(history, call, returns[passed - 1], budget);
        is_decided &= fits.is_some();
        fits?.then_some(returns[passed - 1])
    })?;
    is_decided.then(|| history.calls[history.moments[moment].call as usize].source)
}

/// Returns whether the history has an order if `call` begins just before this moment.
pub(super) fn fits_from<M: Model>(
    history: &Problem<'_, M>,
    call: u32,
    moment: usize,
    budget: &Budget,
) -> Option<bool> {
    budget.check().ok()?;
    let mut intervals = history.intervals();
    // The times are spread out, so that they stay distinct.
    for interval in &mut intervals {
        interval.begins = 2 * interval.begins + 1;
        interval.ends = interval.ends.map(|end| 2 * end + 1);
    }
    intervals[call as usize].begins = 2 * moment as u64;
    sort_few(&mut intervals, |interval| interval.begins);
    let moved = Part::of_intervals(None, &intervals).problem(history.model, false);
    match moved.starting_from(history.starts.clone()).decide(budget) {
        Decision::Linearizable => Some(true),
        Decision::NotLinearizable { .. } => Some(false),
        Decision::Undecided { .. } => None,
    }
}
