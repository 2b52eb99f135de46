//! Drawing a schedule from a seed.

use std::collections::BTreeMap;

use seeds::{Purpose, Stream};

use super::{Planned, Schedule, groups};
use crate::aim::Group;
use crate::kinds::common::{Draws, cards};
use crate::kinds::{Action, Kind, Profile};
use crate::target::Name;

/// The inputs for drawing a schedule.
#[derive(Debug, Clone)]
pub struct Draw<'a> {
    /// The run's seed.
    pub(crate) seed: u64,
    /// The fault kinds and their weights. A weight of 0 counts as 1. Every kind occurs if the run
    /// lasts at least 5 s and has one second for each kind.
    pub(crate) kinds: &'a BTreeMap<Kind, u32>,
    /// The nodes of the main group, which scenarios, upgrades and the first failover hit.
    pub(crate) nodes: &'a [Name],
    /// All groups, which single faults hit. Empty if `nodes` says all.
    pub groups: &'a [Group],
    /// How long the clients run, in milliseconds.
    pub(crate) duration_ms: u64,
    /// The timing and overlap of faults.
    pub(crate) rhythm: Rhythm,
    /// Whether a removed node returns without its data, so that `member-change` ends like `replace`.
    pub rejoins_empty: bool,
}

impl<'a> Draw<'a> {
    /// Collects the inputs that every draw needs.
    pub fn new(
        seed: u64,
        kinds: &'a BTreeMap<Kind, u32>,
        nodes: &'a [Name],
        duration_ms: u64,
        rhythm: Rhythm,
    ) -> Self {
        Draw {
            seed,
            kinds,
            nodes,
            groups: &[],
            duration_ms,
            rhythm,
            rejoins_empty: false,
        }
    }
}

/// The timing and overlap of faults in a random schedule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rhythm {
    /// The mean interval between fault starts, in milliseconds.
    pub mean_interval_ms: u64,
    /// The mean time a fault lasts, in milliseconds; brief restarts and faults that take a
    /// majority down are shorter.
    pub mean_duration_ms: u64,
    /// The maximum number of simultaneous faults. 1 means no overlap.
    pub overlap_max: u32,
    /// Fault-free time at the start, in milliseconds, so that some writes succeed. It is capped at
    /// a fifth of the run.
    pub quiet_start_ms: u64,
    /// Fault-free time at the end, in milliseconds, so that some reads see a healthy cluster. It is
    /// capped at a fifth of the run.
    pub quiet_end_ms: u64,
}

impl Default for Rhythm {
    /// Faults start a few election timeouts apart, so they interrupt elections but leaders still
    /// make progress in between. Each fault outlasts an election.
    fn default() -> Self {
        Rhythm {
            mean_interval_ms: 2_000,
            mean_duration_ms: 1_800,
            overlap_max: 2,
            quiet_start_ms: 1_500,
            quiet_end_ms: 1_000,
        }
    }
}

impl Profile {
    /// Returns the timing of the profile's faults.
    pub fn rhythm(self) -> Rhythm {
        match self {
            Profile::Gentle => Rhythm {
                mean_interval_ms: 5_000,
                mean_duration_ms: 1_200,
                overlap_max: 1,
                ..Rhythm::default()
            },
            Profile::Default | Profile::Disk | Profile::Explore => Rhythm::default(),
            Profile::Clock => Rhythm {
                mean_interval_ms: 1_000,
                mean_duration_ms: 2_000,
                overlap_max: 3,
                ..Rhythm::default()
            },
            Profile::Hostile => Rhythm {
                mean_interval_ms: 700,
                mean_duration_ms: 1_500,
                overlap_max: 4,
                quiet_start_ms: 1_000,
                ..Rhythm::default()
            },
        }
    }
}

/// Why no schedule can be drawn.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", basics::Error::from(self.clone()))]
pub enum DrawError {
    /// The cluster has too few nodes for a kind of fault.
    Impossible {
        /// The kind.
        kind: Kind,
        /// How many nodes there are.
        nodes: usize,
    },
    /// The schedule would have too many faults.
    TooMany {
        /// How long the run is.
        duration_ms: u64,
    },
}

impl From<DrawError> for basics::Error {
    fn from(error: DrawError) -> Self {
        match error {
            DrawError::Impossible { kind, nodes } => {
                let why = format!("a {kind} is not possible with a node count of {nodes}");
                Self::usage(why).with_hint("add nodes, or name the kinds without it: --faults")
            }
            DrawError::TooMany { duration_ms } => {
                let why = format!("more than {FAULTS_MAX} faults in a run of {duration_ms} ms");
                Self::usage(why).with_hint("a longer interval")
            }
        }
    }
}

/// The maximum number of faults in a schedule.
pub(crate) const FAULTS_MAX: usize = 100_000;
/// Ordinary faults last at least this long: an election timeout.
pub(super) const LENGTH_MS_MIN: u64 = 500;
/// After a fault that took a majority down nothing begins for this long, so that the cluster
/// recovers and its recovery is seen.
const RECOVERY_MS: u64 = 1_000;
/// A gap is at most this many times the mean, which cuts off the distribution's tail.
const GAP_MEANS_MAX: u64 = 2;
/// A fault lasts at most this many times the mean.
const LENGTH_MEANS_MAX: u64 = 3;

impl Schedule {
    /// Draws a schedule. Intervals and durations are exponentially distributed. Kinds, targets and
    /// shapes come from shuffled decks, so each comes up regularly. The same input gives the same
    /// schedule on every machine and in every release that passes the golden test.
    ///
    /// # Errors
    /// Fails if a kind needs more nodes or the schedule would have too many faults.
    pub(crate) fn draw(draw: &Draw<'_>) -> Result<Schedule, DrawError> {
        let only = Group::only(draw.nodes);
        let all = if draw.groups.is_empty() {
            &only
        } else {
            draw.groups
        };
        let mut dealer = Dealer::new(draw);
        let mut faults: Vec<Planned> = Vec::new();
        while let Some(kind) = dealer.kind() {
            let Some(at_ms) = dealer.next_at_ms(faults.len()) else {
                break;
            };
            if faults.len() == FAULTS_MAX {
                return Err(DrawError::TooMany {
                    duration_ms: draw.duration_ms,
                });
            }
            let drawn = groups::draw(kind, all, &mut dealer.draws);
            let (action, reach) = drawn.ok_or(DrawError::Impossible {
                kind,
                nodes: draw.nodes.len(),
            })?;
            let ends_in_join =
                kind.empties_nodes() || draw.rejoins_empty && kind.needs_membership();
            let at_ms = match ends_in_join {
                // A node that is cut off while it joins may have to give up.
                true => dealer.after_all(at_ms),
                false => at_ms,
            };
            let for_ms = dealer.length_ms(&action).min(dealer.end_ms - at_ms);
            dealer.occupy(
                at_ms,
                for_ms,
                ends_in_join || action.fault().takes_majority_down(),
            );
            let mut order = dealer.draws.nodes.to_vec();
            dealer.draws.stream.shuffle(&mut order);
            // All groups share the deck of kinds.
            dealer.draws.nodes = draw.nodes;
            let id = faults.len() as u64 + 1;
            let planned = Planned::new(id, at_ms, for_ms, action, order);
            faults.push(Planned { reach, ..planned });
        }
        Ok(Schedule { faults })
    }
}

/// The state of a draw.
struct Dealer<'a> {
    draws: Draws<'a>,
    /// Each kind once, shuffled: the first round.
    first: Vec<Kind>,
    /// The deck for later rounds, with each kind repeated by weight.
    full: Vec<Kind>,
    rhythm: Rhythm,
    /// The number of faults in the first round, one per kind.
    first_round: usize,
    /// When the last fault began, or the quiet start ended.
    last_ms: u64,
    /// When the quiet end begins: everything is healed by then.
    end_ms: u64,
    /// Nothing begins before this, because a majority recovers.
    recovery_end_ms: u64,
    /// When the faults drawn so far end.
    ends_ms: Vec<u64>,
}

impl<'a> Dealer<'a> {
    fn new(draw: &Draw<'a>) -> Self {
        let mut stream = Stream::new(draw.seed, Purpose::Schedule, 0);
        let mut first: Vec<Kind> = draw.kinds.keys().copied().collect();
        stream.shuffle(&mut first);
        let fifth = draw.duration_ms / 5;
        let rhythm = Rhythm {
            mean_duration_ms: draw.rhythm.mean_duration_ms.max(1),
            overlap_max: draw.rhythm.overlap_max.max(1),
            ..draw.rhythm
        };
        Dealer {
            first_round: first.len(),
            first,
            full: draw.kinds.iter().flat_map(cards).collect(),
            draws: Draws::new(stream, draw.nodes),
            rhythm,
            last_ms: rhythm.quiet_start_ms.min(fifth),
            end_ms: draw.duration_ms - rhythm.quiet_end_ms.min(fifth),
            recovery_end_ms: 0,
            ends_ms: Vec::new(),
        }
    }

    /// Deals each kind once, then by weight. Returns `None` if there are no kinds.
    fn kind(&mut self) -> Option<Kind> {
        self.first
            .pop()
            .or_else(|| self.draws.deal("kinds", &self.full))
    }

    /// Returns the start time of the next fault, or `None` if no time is left.
    fn next_at_ms(&mut self, drawn: usize) -> Option<u64> {
        let mean = match drawn {
            0 => self.rhythm.mean_interval_ms / 2,
            _ => self.rhythm.mean_interval_ms,
        };
        let gap_max = mean.saturating_mul(GAP_MEANS_MAX);
        let mut gap_ms = self.draws.stream.exponential(mean).clamp(1, gap_max.max(1));
        // In a short run, the kinds not yet drawn share the remaining time.
        let missing = self.first_round.saturating_sub(drawn) as u64;
        if missing > 0 {
            gap_ms = gap_ms.min(self.end_ms.saturating_sub(self.last_ms) / (missing + 1));
        }
        let mut at_ms = self
            .last_ms
            .saturating_add(gap_ms)
            .max(self.recovery_end_ms);
        self.ends_ms.retain(|&end_ms| end_ms > at_ms);
        self.ends_ms.sort_unstable();
        let overlap_max = self.rhythm.overlap_max as usize;
        if self.ends_ms.len() >= overlap_max {
            at_ms = self.ends_ms[self.ends_ms.len() - overlap_max];
        }
        if missing > 0 {
            let latest_ms = self
                .end_ms
                .saturating_sub(LENGTH_MS_MIN.saturating_mul(missing));
            at_ms = at_ms.min(latest_ms).max(self.last_ms);
        }
        let length_ms_min = if missing > 0 { 1 } else { LENGTH_MS_MIN };
        (at_ms.saturating_add(length_ms_min) <= self.end_ms).then_some(at_ms)
    }

    /// Puts a start off until the faults drawn so far have ended, as far as time is left.
    fn after_all(&self, at_ms: u64) -> u64 {
        let ends_ms = self.ends_ms.iter().copied();
        ends_ms.fold(at_ms, u64::max).min(self.end_ms - 1)
    }

    fn length_ms(&mut self, action: &Action) -> u64 {
        let fault = action.fault();
        let mean = self.rhythm.mean_duration_ms;
        if let Some(length_ms) = fault.own_length_ms(&mut self.draws) {
            return length_ms;
        }
        if fault.takes_majority_down() {
            return self.draws.between(300, 999).min(mean);
        }
        let least = LENGTH_MS_MIN.min(mean);
        let length_ms = least.saturating_add(self.draws.stream.exponential(mean - least));
        length_ms.min(mean.saturating_mul(LENGTH_MEANS_MAX))
    }

    fn occupy(&mut self, at_ms: u64, for_ms: u64, needs_recovery: bool) {
        self.last_ms = at_ms;
        self.ends_ms.push(at_ms + for_ms);
        if needs_recovery {
            self.recovery_end_ms = at_ms + for_ms + RECOVERY_MS;
        }
    }
}
