//! The released scenarios.

use std::collections::{BTreeMap, BTreeSet};

use basics::released;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::{Draw, DrawError, Kind, Schedule, newer, older};
use crate::names::by_name;
use crate::scenario::{self, Timing};
use crate::schedule;

released! {
    /// The released variants of [`scenario::Scenario`].
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
    #[strum(serialize_all = "kebab-case")]
    pub enum Scenario => scenario::Scenario {
        SingleFaults, Failover, FailoverOnBadLinks, SplitVote, RestartInElection, RestartAll,
        DeposedLeader, LongerLog, LaggingFollower, #[strum(serialize = "figure-8")] Figure8,
        PausedLeader, UnheardLeader, LateAnswers, SlowClock, LostReplies, SlowDisks, FailedSync,
        TornLog, DamagedLog, LostVote, OverlappingChanges, RivalChanges
    }
}
by_name!(Scenario, "scenario");

impl Scenario {
    pub fn fits(self, kinds: &BTreeMap<Kind, u32>, nodes: usize) -> bool {
        newer(&self).fits(&newer(kinds), nodes)
    }

    pub fn needs(self) -> String {
        newer(&self).needs()
    }

    pub fn weight(self) -> u64 {
        newer(&self).weight()
    }
}

released! {
    /// [`scenario::Scene`] of a released scenario.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(try_from = "scenario::Scene", into = "scenario::Scene")]
    pub try struct Scene => scenario::Scene { scenario: Scenario as _, first_fault: u64 }
    and { combination: None, named_faults: None, file: None }
}

/// [`scenario::Staging`] of released scenarios.
#[derive(Debug, Clone, Copy)]
pub struct Staging<'a> {
    pub scenarios: &'a BTreeSet<Scenario>,
    pub timing: Timing,
    pub every_kind: bool,
}

impl Schedule {
    pub fn draw_scenarios(
        draw: &Draw<'_>,
        staging: &Staging<'_>,
    ) -> Result<(Schedule, Vec<Scene>), DrawError> {
        let scenarios = newer(staging.scenarios);
        let staging = scenario::Staging::new(&scenarios, staging.timing, staging.every_kind);
        let (drawn, scenes) =
            draw.with(|draw| schedule::Schedule::draw_scenarios(draw, &staging))?;
        Ok((older(drawn), older(scenes)))
    }
}
