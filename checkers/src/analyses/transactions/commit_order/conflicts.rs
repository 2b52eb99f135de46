//! Extends the search to conflicts that have any number of ways out.

use super::{Dependency, Search};
use crate::analyses::transactions::cycles::{self, Link};
use crate::analyses::transactions::demands::Demand;
use crate::analyses::transactions::evidence::{Evidence, SHOWN_MAX};
use crate::analyses::transactions::graph::{Derived, Graph, View};
use crate::analyses::transactions::parse::{NEVER, Txns};
use crate::analyses::transactions::topological_order::{Deps, union};
use crate::analyses::transactions::versions::{ObservedRead, Open};
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// A read that misses a write which it must see, in the current order.
pub(in super::super) struct Conflict {
    pub read: ObservedRead,
    pub missed: u32,
    /// The dependencies that lead from the missed writer to the reader.
    pub path: Vec<Link>,
}

/// Returns the conflicts of an order, which is given as each transaction's position.
type Conflicts<'c> = dyn Fn(&[u32]) -> Result<Vec<Conflict>, Exhausted> + 'c;

/// Searches for an order that fits `open` and has no conflicts. Returns the evidence if none does.
pub(in super::super) fn avoid(
    txns: &Txns<'_>,
    graph: &Graph,
    demand: Demand,
    open: &Open,
    conflicts: &Conflicts<'_>,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let none = Derived::default();
    let view = View::new(graph, &none, demand);
    if let Some(evidence) = cycles_of(&view, budget)? {
        return Ok(Some(evidence));
    }
    let mut search = Search::new(txns, &view, open);
    while search.run(budget)? {
        let conflicts = conflicts(search.order.ranks())?;
        if conflicts.is_empty() {
            return Ok(None);
        }
        let added = search.added.len();
        for assume in [false, true] {
            for conflict in &conflicts {
                if !search.resolve(conflict, assume, budget)? {
                    return Ok(Some(Evidence::Cycles(vec![conflict.cycle()])));
                }
            }
            // Assumptions wait until nothing more is forced.
            if search.added.len() != added {
                break;
            }
        }
    }
    cycles_of(&View::new(graph, &search.derived(), demand), budget)
}

fn cycles_of(view: &View<'_>, budget: &Budget) -> Result<Option<Evidence>, Exhausted> {
    let components = view.cyclic_components(budget)?;
    let mut search = cycles::Search::new(view);
    let cycles = components
        .iter()
        .take(SHOWN_MAX)
        .map(|nodes| search.cycle(nodes));
    Ok((!components.is_empty()).then(|| Evidence::Cycles(cycles.collect())))
}

impl Conflict {
    /// Returns the orders of two transactions that together cause it, each with its key.
    fn causes(&self) -> impl Iterator<Item = Link> {
        let ObservedRead { source, key, .. } = self.read;
        let stale = (source != NEVER).then(|| Link::new(source, self.missed, EdgeKind::Ww, key));
        let path = self.path.iter().filter(|link| link.kind != EdgeKind::Wr);
        path.copied().chain(stale)
    }

    fn cycle(&self) -> Vec<Link> {
        let missing = Link::new(self.read.txn, self.missed, EdgeKind::Rw, self.read.key);
        [&self.path[..], &[missing]].concat()
    }
}

impl Search<'_, '_> {
    /// Reverses one cause of a conflict, if only one can be reversed or it may `assume`. Returns
    /// false if none can under any assumptions.
    fn resolve(
        &mut self,
        conflict: &Conflict,
        assume: bool,
        budget: &Budget,
    ) -> Result<bool, Exhausted> {
        budget.check()?;
        if conflict
            .causes()
            .any(|cause| self.order.rank(cause.to) < self.order.rank(cause.from))
        {
            return Ok(true);
        }
        let (mut free, mut deps) = (Vec::new(), Deps::new());
        for cause in conflict.causes() {
            match self.order.path(cause.from, cause.to, budget)? {
                Some(others) => deps = union(deps, &others),
                None => free.push(cause),
            }
        }
        let dependency = |from, to, kind| Dependency { from, to, kind };
        let nearest = free
            .iter()
            .min_by_key(|cause| self.order.rank(cause.to) - self.order.rank(cause.from));
        let Some(&Link {
            from,
            to,
            kind,
            key,
        }) = nearest
        else {
            let missing = dependency(conflict.read.txn, conflict.missed, EdgeKind::Rw);
            return self.backjump(conflict.read.key, missing, deps, budget);
        };
        let reversed = dependency(to, from, EdgeKind::Ww);
        if free.len() == 1 {
            self.add(key, reversed, deps);
        } else if assume {
            self.add(key, reversed, vec![self.assumed.len() as u32]);
            self.assumed.push((key, dependency(from, to, kind)));
        }
        Ok(true)
    }
}
