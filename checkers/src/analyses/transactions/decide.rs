//! Decides which consistency models hold.

use super::LONG_TXNS;
use super::commit_order::{self, Ordered};
use super::cycles::{self, Broken};
use super::demands::{Demand, Guarantee, Level, Order, Ruling};
use super::evidence::Evidence;
use super::graph::{Derived, Graph, View};
use super::guarantees::{self, Rows};
use super::models::Consistency;
use super::parse::Objects;
use super::parse::Txns;
use super::reads_from::ReadsFrom;
use super::report::Report;
use super::versions::Versions;
use super::visibility::{self, Facts, Sight};
use crate::limits::{Budget, Exhausted};
use crate::sort::sort_few;

/// The time for models that the verdict does not depend on, and how it grows with the history.
const SPARE_MS: u64 = 2_000;
const TXNS_PER_SPARE_MS: u64 = 500;

/// The result for each model.
pub(super) struct Decisions<'d, 'a> {
    txns: &'d Txns<'a>,
    graph: &'d Graph,
    versions: &'d dyn Versions,
    /// Computed when the first guarantee needs it.
    reads_from: Option<ReadsFrom>,
    rows: Rows,
    objects: Objects,
    wanted: Vec<Demand>,
    budget: &'d Budget,
    /// The budget for what the verdict does not depend on. It starts when it is first needed.
    spare: Option<Budget>,
    /// Models without a cycle of known dependencies.
    without_cycle: Vec<Demand>,
    holding: Vec<Demand>,
    broken: Vec<Broken>,
    evidence: Vec<(Demand, Evidence)>,
    /// The first limit that was reached.
    limit: Option<Exhausted>,
    /// Whether the models that the verdict does not depend on were left out.
    has_skipped: bool,
}

impl<'d, 'a> Decisions<'d, 'a> {
    pub(crate) fn new(
        txns: &'d Txns<'a>,
        graph: &'d Graph,
        versions: &'d dyn Versions,
        objects: Objects,
        budget: &'d Budget,
        wanted: &[Consistency],
    ) -> Self {
        Decisions {
            txns,
            graph,
            versions,
            reads_from: None,
            rows: Rows::default(),
            objects,
            wanted: wanted.iter().map(|model| model.demand()).collect(),
            budget,
            spare: None,
            without_cycle: Vec::new(),
            holding: Vec::new(),
            broken: Vec::new(),
            evidence: Vec::new(),
            limit: None,
            has_skipped: false,
        }
    }

    /// Decides the wanted models, then the others, and reports why models are broken. If it
    /// `is_brief` and only weak models are wanted, it stops once they hold.
    pub(crate) fn decide_all(&mut self, is_brief: bool, report: &mut Report) {
        let mut demands = Vec::from_iter(report.models().iter().map(|it| it.demand()));
        // Strongest first: if a model holds, the weaker ones need no check. Strong snapshot
        // isolation waits, because a violation of a weaker form would explain its own.
        sort_few(&mut demands, |demand| {
            let waits = *demand == Demand::new(Level::Snapshot, Order::Realtime);
            (
                waits,
                std::cmp::Reverse((demand.level, demand.order, demand.guarantee)),
            )
        });
        let is_wanted = |demand: &Demand| self.wanted.iter().any(|it| it.implies(*demand));
        let (wanted, others): (Vec<Demand>, Vec<Demand>) = demands.into_iter().partition(is_wanted);
        self.decide(&wanted);
        self.decide(&Vec::from_iter(report.namesakes().map(Consistency::demand)));
        let is_settled = |demand: &Demand| {
            demand.level <= Level::Committed && self.ruling(*demand) == Ruling::Holds
        };
        if is_brief && self.wanted.iter().all(is_settled) {
            self.has_skipped = true;
        } else {
            self.decide(&others);
        }
        sort_few(&mut self.broken, |Broken { demand, .. }| {
            (demand.order, demand.level, demand.guarantee)
        });
        self.explain_guarantees();
        cycles::explain(self.txns, self.graph, self.versions, &self.broken, report);
    }

    /// Returns the status of a model, using the results of stronger and weaker models too.
    pub(crate) fn ruling(&self, demand: Demand) -> Ruling {
        // Pram has read-atomic's rule for each process, but not its one order for all of them.
        let needs_one_order = self.wanted.contains(&demand) && !demand.is_by_process();
        let proves = |holding: &Demand| {
            holding.implies(demand) && !(needs_one_order && holding.is_by_process())
        };
        if self
            .broken
            .iter()
            .any(|components| demand.implies(components.demand))
        {
            Ruling::Broken
        } else if self.holding.iter().any(proves) {
            Ruling::Holds
        } else if self.has_skipped {
            Ruling::Skipped
        } else {
            Ruling::Undecided(self.limit.unwrap_or(Exhausted::Time))
        }
    }

    /// Looks for cycles in linear time, then searches for an order if the model needs one.
    /// Guarantees come last, because the other models have better names for the same anomalies.
    fn decide(&mut self, demands: &[Demand]) {
        let (guarantees, models): (Vec<Demand>, Vec<Demand>) = demands
            .iter()
            .partition(|demand| demand.guarantee.is_some());
        // The weakest model with a cycle names the anomaly, so this step is needed in any case.
        self.each(&models, true, Self::look_for_cycles);
        self.each(&models, false, Self::look_for_order);
        self.each(&guarantees, false, Self::check_guarantee);
    }

    /// Runs `step` on each undecided demand. It gets the whole budget if a wanted model implies the
    /// demand. Unless the step `is_always_needed`, that model must still be undecided.
    fn each(
        &mut self,
        demands: &[Demand],
        is_always_needed: bool,
        step: impl Fn(&mut Self, Demand, &Budget) -> Result<(), Exhausted>,
    ) {
        let is_open = |this: &Self, demand| matches!(this.ruling(demand), Ruling::Undecided(_));
        for &demand in demands {
            if !is_open(self, demand) {
                continue;
            }
            let needs = |wanted: &Demand| {
                wanted.implies(demand) && (is_always_needed || is_open(self, *wanted))
            };
            let budget = match self.wanted.iter().any(needs) {
                true => self.budget,
                false => self.spare.get_or_insert_with(|| {
                    let more_ms = self.txns.len() as u64 / TXNS_PER_SPARE_MS;
                    self.budget.within_ms(SPARE_MS + more_ms)
                }),
            };
            // Time that has run out stays so. No step runs after one that it builds on has failed.
            let budget = budget.clone();
            if let Err(limit) = budget.check().and_then(|()| step(self, demand, &budget)) {
                self.limit.get_or_insert(limit);
            }
        }
    }

    fn look_for_cycles(&mut self, demand: Demand, budget: &Budget) -> Result<(), Exhausted> {
        let mut others = self.without_cycle.iter();
        let has_none = others.any(|other| other.implies(demand));
        if !has_none && self.find_components(demand, Derived::default(), budget)? {
            return Ok(());
        }
        self.without_cycle.push(demand);
        // Reads determine the order of a list, except for unread appends. Their order matters only
        // where a transaction may start long before it commits.
        let is_open = match self.objects {
            Objects::Lists => matches!(demand.level, Level::Prefix | Level::Snapshot),
            Objects::Registers => demand.level >= Level::Prefix,
        };
        if !is_open {
            self.holding.push(demand);
        }
        Ok(())
    }

    /// Checks a guarantee. Every guarantee also requires read committed.
    fn check_guarantee(&mut self, demand: Demand, budget: &Budget) -> Result<(), Exhausted> {
        let Some(guarantee) = demand.guarantee else {
            return Ok(());
        };
        self.look_for_cycles(Demand::new(Level::Committed, demand.order), budget)?;
        if self.ruling(demand) == Ruling::Broken {
            return Ok(());
        }
        if guarantee == Guarantee::Causal && self.proves_convergence(budget)? {
            self.holding.push(Demand::guaranteed(Guarantee::Convergent));
            return Ok(());
        }
        let (txns, graph, objects) = (self.txns, self.graph, self.objects);
        let found = match Sight::of(guarantee) {
            Some(sight) => {
                let facts = Facts::new(txns, graph, self.versions, objects);
                visibility::find(&facts, sight, demand, budget)?
            }
            None => {
                let reads_from = self.take_reads_from(budget)?;
                let (reads_from, rows) = (self.reads_from.insert(reads_from), &mut self.rows);
                guarantees::find(txns, graph, reads_from, objects, guarantee, rows, budget)?
            }
        };
        match found {
            None => self.holding.push(demand),
            Some(evidence) => {
                // The explanation needs it.
                self.reads_from = Some(self.take_reads_from(budget)?);
                self.broken.push(Broken {
                    demand,
                    derived: Derived::default(),
                    components: Vec::new(),
                    cycles: Vec::new(),
                });
                self.evidence.push((demand, evidence));
            }
        }
        Ok(())
    }

    /// One causal order for all processes is much cheaper to find than one for each, and usually exists.
    fn proves_convergence(&self, budget: &Budget) -> Result<bool, Exhausted> {
        let (demand, none) = (
            Demand::guaranteed(Guarantee::Convergent),
            Derived::default(),
        );
        let is_worthwhile = self.txns.len() > LONG_TXNS && self.objects == Objects::Registers;
        let Some(sight) = Sight::of(Guarantee::Convergent).filter(|_| is_worthwhile) else {
            return Ok(false);
        };
        let facts = Facts::new(self.txns, self.graph, self.versions, self.objects);
        Ok(visibility::has_clocks(&facts, sight)
            && View::new(self.graph, &none, demand)
                .cyclic_components(budget)?
                .is_empty()
            && visibility::find(&facts, sight, demand, budget)?.is_none())
    }

    fn take_reads_from(&mut self, budget: &Budget) -> Result<ReadsFrom, Exhausted> {
        match self.reads_from.take() {
            Some(known) => Ok(known),
            None => ReadsFrom::new(
                self.versions.accesses(),
                self.txns,
                self.graph,
                self.objects,
                budget,
            ),
        }
    }

    /// Explains a violated guarantee only if it was requested, or if nothing else explains why a
    /// requested model fails. Other models report the same anomalies under their own names.
    fn explain_guarantees(&mut self) {
        let Some(reads_from) = &self.reads_from else {
            return;
        };
        for (guarantee, evidence) in &self.evidence {
            let wanted = self.wanted.iter();
            let is_needed = wanted
                .filter(|demand| demand.implies(*guarantee))
                .any(|demand| {
                    let mut others = self.broken.iter();
                    let is_explained = |other: &Broken| {
                        other.demand.guarantee.is_none() && demand.implies(other.demand)
                    };
                    demand.guarantee.is_some() || !others.any(is_explained)
                });
            let broken = self.broken.iter_mut();
            for broken in broken.filter(|broken| is_needed && broken.demand == *guarantee) {
                broken.cycles = evidence.cycles(self.graph, reads_from, *guarantee);
            }
        }
    }

    fn look_for_order(&mut self, demand: Demand, budget: &Budget) -> Result<(), Exhausted> {
        let none = Derived::default();
        let view = View::new(self.graph, &none, demand);
        match commit_order::find(self.txns, &view, &self.versions.open(), budget)? {
            Ordered::Yes => self.holding.push(demand),
            Ordered::No(derived) => {
                self.find_components(demand, derived, budget)?;
            }
        }
        Ok(())
    }

    /// Returns whether the model's view has a cycle, and if so records the model as violated.
    fn find_components(
        &mut self,
        demand: Demand,
        derived: Derived,
        budget: &Budget,
    ) -> Result<bool, Exhausted> {
        let components = View::new(self.graph, &derived, demand).cyclic_components(budget)?;
        let is_broken = !components.is_empty();
        if is_broken {
            self.broken.push(Broken {
                demand,
                derived,
                components,
                cycles: Vec::new(),
            });
        }
        Ok(is_broken)
    }
}
