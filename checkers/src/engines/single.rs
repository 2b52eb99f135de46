//! Runs the register engines one at a time, for comparisons and benchmarks.

use histories::Operations;

use crate::engines::columns::{self, RegisterPart};
use crate::engines::registers::overwrite;
use crate::engines::registers::zones::{self, Zones};
use crate::engines::search::{Decision, LookAhead};
use crate::limits::{Budget, Cancel, Exhausted, Limits};
use crate::models::ModelOptions;
use crate::results::Verdict;

/// An engine that decides histories of registers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Engine {
    /// Zones of unique values (Gibbons and Korach, 1997): linear time.
    Zones,
    /// The set of configurations with overwrites decided late.
    Set,
}

/// Plain register histories, one per key, in the engines' input format.
#[derive(Debug)]
pub struct Registers(Vec<RegisterPart>);

impl Registers {
    /// Reads the operations. Returns `None` if the model is not a plain register (`register`,
    /// `cas-register`) or does not recognize an operation.
    pub fn of(operations: &Operations<'_>, options: &ModelOptions) -> Option<Self> {
        let register = options.plain_register()?;
        columns::register_parts(operations, &register).map(Registers)
    }

    /// Decides each key in turn with a single engine. Returns `None` if the engine does not apply.
    pub fn decide(&self, engine: Engine, limits: &Limits, cancel: &Cancel) -> Option<Verdict> {
        let budget = Budget::new(limits, cancel);
        let mut worst = Verdict::Valid;
        for part in &self.0 {
            let verdict = match engine {
                Engine::Zones => match zones::decide(&part.history)? {
                    Zones::Linearizable => Verdict::Valid,
                    Zones::Violated { .. } => Verdict::Invalid,
                },
                Engine::Set => by_set(part, &budget),
            };
            worst = worst.max(verdict);
        }
        Some(worst)
    }
}

/// Runs the exact configuration set engine, then a widening beam if that runs out of nodes.
fn by_set(part: &RegisterPart, budget: &Budget) -> Verdict {
    let first = budget.with_nodes(part.history.moments.len() as u64 * 64 + 100_000);
    let decision = match overwrite::decide(&part.history, LookAhead::On, &first).0 {
        Decision::Undecided {
            limit: Exhausted::Nodes,
            ..
        } => overwrite::widening(&part.history, budget).advance(u64::MAX),
        decision => decision,
    };
    match decision {
        Decision::Linearizable => Verdict::Valid,
        Decision::NotLinearizable { .. } => Verdict::Invalid,
        Decision::Undecided { .. } => Verdict::Unknown,
    }
}
