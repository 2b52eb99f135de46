//! The injector runs the lifecycle of each planned fault and returns an event for each phase.

mod ledger;

use std::mem;
use std::time::Duration;

use histories::{Fault, FaultPhase, Value, to_value};

pub use ledger::Ledger;

use crate::aim::{Group, Prepared};
use crate::kinds::common::{Effect, FaultKind, Holds, Site};
use crate::kinds::{Action, Kind, member_change};
use crate::schedule::Planned;
use crate::target::{Name, Target, TargetError};

/// Is called while a step of a fault waits for the system, and may take steps of others. Returns
/// how soon to call it again.
pub type Meanwhile<'a> = &'a mut dyn FnMut(&mut Injector) -> Duration;

/// Tracks the active faults. The controller's walker calls [`begin`](Injector::begin),
/// [`inject`](Injector::inject) and later [`heal`](Injector::heal), and records the event that each
/// returns. It calls [`heal_all`](Injector::heal_all) at the end of every run.
pub struct Injector {
    ledger: Ledger,
    holds: Holds,
    active: Vec<Active>,
    groups: Vec<Group>,
}

/// A fault that has an undo in the ledger and is not healed yet.
struct Active {
    id: u64,
    action: Action,
    prepared: Prepared,
    /// The result of injection, or `None` before injection.
    injected: Option<Effect>,
    /// The number of beats since injection.
    beats: u64,
}

impl Active {
    /// Returns the fault's parameters in the order of their names, and then its choices.
    fn parameters(&self) -> Value {
        let fields = |of: Value| match of {
            Value::Map(fields) => fields,
            _ => Vec::new(),
        };
        let mut all = fields(to_value(&self.action));
        all.retain(|(name, _)| name.as_text() != Some("fault"));
        all.sort();
        all.extend(fields(to_value(&self.prepared.choices)));
        Value::Map(all)
    }

    fn event(&self, phase: FaultPhase, effect: &Effect) -> Fault {
        let failed = !effect.errors.is_empty();
        Fault {
            id: self.id,
            kind: self.action.kind().name().into(),
            phase: if failed { FaultPhase::Error } else { phase },
            targets: self.prepared.targets.clone(),
            parameters: self.parameters(),
            evidence: if failed {
                error_evidence(effect)
            } else {
                effect.evidence.clone()
            },
            effective: effect.effective,
        }
    }
}

impl Injector {
    /// Creates an injector that records its undos in `ledger`.
    pub fn new(ledger: Ledger) -> Self {
        Injector {
            ledger,
            holds: Holds::default(),
            active: Vec::new(),
            groups: Vec::new(),
        }
    }

    /// Tells it the cluster's groups, between which faults may act.
    #[must_use]
    pub fn among(self, groups: Vec<Group>) -> Self {
        Injector { groups, ..self }
    }

    /// Chooses the fault's targets and records its undo, without touching the cluster.
    ///
    /// Returns a `Begin` event, or an `Error` event if the undo could not be written or the ID is
    /// already active. After an error, [`inject`](Self::inject) will not inject this fault.
    pub fn begin(&mut self, planned: &Planned, leader: Option<&str>) -> Fault {
        let intended = planned
            .prepare(&planned.order, leader, &self.groups)
            .targets;
        // Ignore a leader that was killed or is not in the order.
        let leader = leader.filter(|leader| {
            planned
                .order
                .iter()
                .any(|node| &**node == *leader && !self.holds.is_gone(node))
        });
        let fault = planned.action.fault();
        let order = match planned.exact {
            true => planned.order.clone(),
            false => fault.preferred(&planned.order, &self.holds),
        };
        let mut prepared = planned.prepare(&order, leader, &self.groups);
        let passed_over =
            |node: &Name| self.holds.is_away(node) && !prepared.targets.contains(node);
        prepared.choices.instead_of = intended.into_iter().filter(passed_over).collect();
        prepared.choices.first_start = planned.first_start;
        let undo = fault.undo(&prepared);
        let active = Active {
            id: planned.id,
            action: planned.action.clone(),
            prepared,
            injected: None,
            beats: 0,
        };
        let noted = if self.active.iter().any(|other| other.id == planned.id) {
            Err(format!(
                "a fault numbered {} is still under way",
                planned.id
            ))
        } else {
            self.ledger
                .note(planned.id, undo)
                .map_err(|error| error.to_string())
        };
        match noted {
            Ok(()) => {
                let event = active.event(FaultPhase::Begin, &Effect::default());
                self.active.push(active);
                event
            }
            Err(why) => {
                let refused = Effect {
                    effective: Some(false),
                    errors: vec![TargetError(why)],
                    ..Effect::default()
                };
                active.event(FaultPhase::Error, &refused)
            }
        }
    }

    /// Injects the fault that was begun with this ID. Returns an `Inject` event, or an `Error`
    /// event on failure. A failed injection may be partly applied and must still be healed.
    ///
    /// Returns `None` if the fault has not begun or was already injected.
    pub fn inject(&mut self, id: u64, target: &dyn Target) -> Option<Fault> {
        self.inject_while(id, target, &mut |_| Duration::MAX)
    }

    /// Like [`Injector::inject`], and calls `meanwhile` while the fault waits.
    pub fn inject_while(
        &mut self,
        id: u64,
        target: &dyn Target,
        meanwhile: Meanwhile<'_>,
    ) -> Option<Fault> {
        self.find(id).filter(|active| active.injected.is_none())?;
        let effect = self.run(id, "inject", target, meanwhile, |fault, site| {
            fault.inject(site)
        })?;
        let active = self.find(id)?;
        let event = active.event(FaultPhase::Inject, &effect);
        active.injected = Some(effect);
        Some(event)
    }

    /// Runs the next step of a repeating fault, such as a crash loop.
    ///
    /// Returns an `Error` event on failure, and `None` on success or if the fault is not active.
    pub fn beat_while(
        &mut self,
        id: u64,
        target: &dyn Target,
        meanwhile: Meanwhile<'_>,
    ) -> Option<Fault> {
        let beats = self
            .find(id)
            .filter(|active| active.injected.is_some())?
            .beats;
        let effect = self.run(id, "beat", target, meanwhile, |fault, site| {
            fault.beat(beats, site)
        })?;
        let active = self.find(id)?;
        active.beats += 1;
        if let (Some(true), Some(injected)) = (effect.effective, &mut active.injected) {
            injected.effective = Some(true);
        }
        (!effect.errors.is_empty()).then(|| active.event(FaultPhase::Error, &effect))
    }

    /// Heals the fault with this ID. Nodes and links that another active fault holds stay held.
    /// Returns a `Heal` event, or an `Error` event on failure. After a failure the fault stays open
    /// and healing can be retried.
    ///
    /// Returns `None` if the fault is not open, so healing twice is harmless.
    pub fn heal(&mut self, id: u64, target: &dyn Target) -> Option<Fault> {
        self.heal_while(id, target, &mut |_| Duration::MAX)
    }

    /// Like [`Injector::heal`], and calls `meanwhile` while the fault waits.
    pub fn heal_while(
        &mut self,
        id: u64,
        target: &dyn Target,
        meanwhile: Meanwhile<'_>,
    ) -> Option<Fault> {
        let mut effect = self.run(id, "heal", target, meanwhile, |fault, site| {
            fault.heal(site)
        })?;
        let place = self.active.iter().position(|active| active.id == id)?;
        let active = &self.active[place];
        effect.effective = match &active.injected {
            Some(injected) => effect.effective.or(injected.effective),
            None => Some(false),
        };
        let mut event = active.event(FaultPhase::Heal, &effect);
        if effect.errors.is_empty() {
            self.active.remove(place);
            if let Err(error) = self.ledger.done(id) {
                // The fault is healed. The ledger file lists it as open, which is the safe error.
                add_evidence(&mut event.evidence, "ledger", error.to_string().into());
            }
        }
        Some(event)
    }

    fn find(&mut self, id: u64) -> Option<&mut Active> {
        self.active.iter_mut().find(|active| active.id == id)
    }

    /// Runs one step of an open fault. A step can block for long, so both its ends are traced.
    fn run(
        &mut self,
        id: u64,
        step: &str,
        target: &dyn Target,
        meanwhile: Meanwhile<'_>,
        act: impl FnOnce(&dyn FaultKind, &mut Site<'_>) -> Effect,
    ) -> Option<Effect> {
        let active = self.find(id)?;
        let (action, prepared) = (active.action.clone(), active.prepared.clone());
        let kind = action.kind();
        tracing::debug!(id, %kind, targets = ?prepared.targets, "{step} begins");
        // The step has the holds, and lends them back while it waits.
        let mut holds = mem::take(&mut self.holds);
        let mut lend = |holds: &mut Holds| {
            mem::swap(&mut self.holds, holds);
            let pause = meanwhile(self);
            mem::swap(&mut self.holds, holds);
            pause
        };
        let mut site = Site::new(id, &prepared, target, &mut holds);
        site.meanwhile = Some(&mut lend);
        let effect = act(action.fault(), &mut site);
        self.holds = holds;
        tracing::debug!(id, %kind, effect.effective, ?effect.errors, "{step} ended");
        Some(effect)
    }

    /// Heals all open faults, newest first, and continues after errors. Those that need the cluster
    /// for it come last. Each `Error` event marks a fault that is still open. Another call retries
    /// those faults.
    pub fn heal_all(&mut self, target: &dyn Target) -> Vec<Fault> {
        let ids = self.healing_order();
        ids.into_iter()
            .filter_map(|id| self.heal(id, target))
            .collect()
    }

    /// Returns the IDs of the open faults, in the order of [`heal_all`](Self::heal_all).
    pub fn healing_order(&self) -> Vec<u64> {
        let mut open = Vec::from_iter(self.active.iter().rev());
        open.sort_by_key(|active| active.action.kind().heals_by_change());
        open.iter().map(|active| active.id).collect()
    }

    /// Asks again for the votes of nodes whose return no healing saw confirmed. A cluster that was
    /// just healed may have had no leader to ask.
    pub fn readmit(&mut self, target: &dyn Target) {
        let nowhere = Prepared::default();
        let mut site = Site::new(0, &nowhere, target, &mut self.holds);
        for node in site.holds.maybe_without_vote.clone() {
            if self.active.is_empty()
                && let Err(error) = member_change::readmit(&node, &mut site)
            {
                tracing::warn!(%node, %error, "failed to make it a voter again");
            }
        }
    }

    /// Returns the ID, kind and targets of each open fault, oldest first.
    pub fn active(&self) -> impl Iterator<Item = (u64, Kind, &[Name])> {
        self.active
            .iter()
            .map(|active| (active.id, active.action.kind(), &*active.prepared.targets))
    }

    /// Returns the nodes whose replacement is not finished, each after the ID of its fault.
    pub fn replacements(&self) -> impl Iterator<Item = (u64, &Name)> {
        let replacements = self.holds.replacements.iter();
        replacements.map(|(node, replacement)| (replacement.fault, node))
    }

    /// Returns whether all that is left to heal is the return of [outsiders](Self::outsiders), which needs a cluster that serves.
    pub fn awaits_only_joins(&self) -> bool {
        self.active().all(|(id, kind, targets)| {
            let is_refused = |node: &Name| self.holds.not_readmitted.contains_key(node);
            self.replacements().any(|(fault, _)| fault == id)
                || kind == Kind::MemberChange && targets.iter().any(is_refused)
        })
    }

    /// Returns the IDs of the replacements whose new node has been started, of the change whose node is
    /// being readmitted, and of the restarts whose node is shutting down.
    pub fn transitions(&self) -> impl Iterator<Item = u64> {
        let replacements = self.holds.replacements.values();
        replacements
            .filter_map(|replacement| replacement.is_joining.then_some(replacement.fault))
            .chain(self.holds.readmitting)
            .chain(self.holds.stopping.keys().copied())
    }

    /// Returns whether no fault is open, and every node is known to be a voter.
    pub fn is_calm(&self) -> bool {
        self.active.is_empty() && self.holds.are_members_settled()
    }

    /// Returns the nodes that are being replaced, and those that the cluster has not taken back.
    pub fn outsiders(&self) -> impl Iterator<Item = &Name> {
        self.holds
            .replacements
            .keys()
            .chain(self.holds.not_readmitted.keys())
    }

    /// Returns why the cluster has not taken a node back, when it was last asked.
    pub fn refusal_of(&self, node: &str) -> Option<&str> {
        self.holds.not_readmitted.get(node).map(String::as_str)
    }

    /// Returns whether this open fault is a failpoint, a breakpoint or a rule on disks that has fired on any of its
    /// targets. A disk that cannot be asked counts as quiet; healing reports its error.
    pub fn has_fired(&self, id: u64, target: &dyn Target) -> bool {
        let mut active = self.active.iter().filter(|active| active.id == id);
        active.any(|active| {
            let has_fired = |node: &Name| match active.action.kind() {
                Kind::Failpoint => (target.failpoints()).is_ok_and(|it| it.has_fired(node, id)),
                Kind::PauseThread => (target.threads()).is_ok_and(|it| it.has_caught(node, id)),
                _ => (target.disks()).is_ok_and(|it| it.has_fired(node, id).unwrap_or(false)),
            };
            active.prepared.targets.iter().any(has_fired)
        })
    }
}

/// Returns the effect's evidence with its errors added.
fn error_evidence(effect: &Effect) -> Value {
    let mut evidence = effect.evidence.clone();
    let errors = effect
        .errors
        .iter()
        .map(|error| error.to_string().into())
        .collect();
    add_evidence(&mut evidence, "errors", Value::List(errors));
    evidence
}

fn add_evidence(evidence: &mut Value, name: &str, value: Value) {
    match evidence {
        Value::Map(entries) => entries.push((name.into(), value)),
        _ => *evidence = Value::Map(vec![(name.into(), value)]),
    }
}

#[cfg(test)]
mod tests;
