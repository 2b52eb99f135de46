//! Collects the orders of writes that the reads force, and looks for a cycle among them.
//!
//! With a transitive sight, a read must see nearly all earlier writes, and few of them are in doubt.
//! So a round takes one order of the transactions and collects only the pairs that it breaks or
//! nearly breaks. If it breaks none, it is a witness. Otherwise the pairs give the next order, and
//! "nearly" widens. After a logarithmic number of rounds it includes all pairs. Where [`Clocks`]
//! apply, one round collects all pairs that are in doubt.

use rustc_hash::FxHashSet;

use super::clocks::Clocks;
use super::placement::Placement;
use super::walk::Walk;
use super::{Facts, Sight};
use crate::analyses::transactions::cycles::Link;
use crate::analyses::transactions::demands::Demand;
use crate::analyses::transactions::evidence::{Evidence, SHOWN_MAX};
use crate::analyses::transactions::graph::{Derived, View};
use crate::analyses::transactions::parse::NEVER;
use crate::analyses::transactions::parse::Objects;
use crate::analyses::transactions::versions::ObservedRead;
use crate::engines::components::each_component;
use crate::groups::Groups;
use crate::limits::{Account, Budget, Exhausted};
use crate::results::EdgeKind;

/// How much the slack grows in a round.
const WIDENING: u32 = 16;

/// `reader` found the value of `later`, and had to see that of `earlier`.
#[derive(Clone, Copy)]
struct Pair {
    earlier: u32,
    later: u32,
    key: u32,
    reader: u32,
}

pub(super) fn find(
    facts: &Facts<'_>,
    sight: Sight,
    demand: Demand,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let none = Derived::default();
    let view = View::new(facts.graph, &none, demand);
    let clocks = Clocks::new(facts, sight);
    let has_few_pairs =
        clocks.is_some() || facts.objects == Objects::Registers && !sight.is_transitive;
    let mut positions = (!has_few_pairs)
        .then(|| view.positions(budget))
        .transpose()?;
    let mut slack = 1;
    loop {
        let placement = (positions.as_ref())
            .map(|positions| Placement::new(facts, sight.through, positions, slack));
        let (pairs, missed) = collect(facts, budget, |visit| match &clocks {
            Some(clocks) => clocks.run(&view, budget, visit),
            None => Walk::new(facts, sight, placement.as_ref())
                .run(budget, &mut |_, read, writers| visit(read, writers)),
        })?;
        if !missed.is_empty() {
            return Ok(Some(Evidence::Missed(missed)));
        }
        let is_kept = |pair: &Pair| {
            placement
                .as_ref()
                .is_some_and(|order| order.position(pair.earlier) < order.position(pair.later))
        };
        if pairs.iter().all(is_kept) {
            return Ok(None);
        }
        let (next, cyclic) = sort(&view, &pairs, budget)?;
        if !cyclic.is_empty() || positions.is_none() {
            return Ok(evidence(&pairs, demand, cyclic));
        }
        slack = slack.saturating_mul(WIDENING);
        positions = (slack < view.len()).then_some(next);
    }
}

/// Returns the pairs, and the reads that missed a write in any order.
fn collect(
    facts: &Facts<'_>,
    budget: &Budget,
    each_read: impl FnOnce(&mut dyn FnMut(&ObservedRead, &[u32]) -> bool) -> Result<(), Exhausted>,
) -> Result<(Vec<Pair>, Vec<Link>), Exhausted> {
    let (mut pairs, mut missed) = (Vec::new(), Vec::new());
    let mut account = Account::new(budget);
    each_read(&mut |read, writers| {
        let (later, key, reader) = (read.source, read.key, read.txn);
        if later == NEVER || facts.objects == Objects::Lists {
            missed.push(Link::new(reader, writers[0], EdgeKind::Rw, key));
        } else {
            pairs.extend(writers.iter().map(|&earlier| Pair {
                earlier,
                later,
                key,
                reader,
            }));
            account.set((pairs.capacity() * size_of::<Pair>()) as u64);
        }
        missed.len() < SHOWN_MAX
    })?;
    Ok((pairs, missed))
}

/// Returns positions that respect the view and the pairs, and the components that have a cycle.
fn sort(
    view: &View<'_>,
    pairs: &[Pair],
    budget: &Budget,
) -> Result<(Vec<u32>, Vec<Vec<u32>>), Exhausted> {
    let count = view.len();
    let forced = Groups::new(count as usize, |add| {
        pairs.iter().for_each(|pair| add(pair.earlier, pair.later));
    });
    let successors = |node, all: &mut Vec<u32>| {
        view.successors(node, all);
        all.extend(forced.get(node));
    };
    let (mut positions, mut position, mut cyclic) = (vec![0; count as usize], count, Vec::new());
    each_component(count, (0..count).rev(), successors, budget, |nodes| {
        position -= 1;
        positions[nodes[0] as usize] = position;
        cyclic.extend((nodes.len() > 1).then(|| nodes.to_vec()));
    })?;
    Ok((positions, cyclic))
}

fn evidence(pairs: &[Pair], demand: Demand, mut cyclic: Vec<Vec<u32>>) -> Option<Evidence> {
    cyclic.truncate(SHOWN_MAX);
    let members: FxHashSet<u32> = cyclic.iter().flatten().copied().collect();
    let pairs = pairs
        .iter()
        .filter(|pair| members.contains(&pair.earlier) && members.contains(&pair.later));
    let pairs = pairs.map(|pair| ((pair.earlier, pair.later), (pair.key, pair.reader)));
    (!cyclic.is_empty()).then(|| Evidence::Cyclic(pairs.collect(), demand, cyclic))
}
