//! A failure: all invalid runs with one signature, followed from night to night.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;

/// A rare failure skips some nights, so it stays known for this long after it was last seen.
const MEMORY: Duration = Duration::from_secs(30 * 24 * 3_600);

/// The invalid runs with one signature.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Failure {
    /// What the runs share.
    pub signature: Signature,
    /// Whether an earlier campaign had it.
    pub known: bool,
    /// The day on which it was first seen, in UTC.
    pub since: String,
    /// The day on which it was last seen.
    pub last_seen: String,
    /// The cells that showed it.
    pub cells: BTreeSet<String>,
    /// How many of the runs of these cells showed it.
    pub rate: Rate,
    /// How many replays of the example were invalid.
    pub replays: Rate,
    /// The run folder of an example.
    pub folder: Option<PathBuf>,
    /// The example's text report.
    pub text: Option<String>,
}

impl Failure {
    /// Creates a failure with this run as its example, if the run is invalid.
    pub(super) fn of(run: &RunSummary, seen: SystemTime) -> Option<Self> {
        Some(Failure {
            signature: run.signature.clone()?,
            known: false,
            since: day(seen),
            last_seen: day(seen),
            cells: BTreeSet::new(),
            rate: Rate::default(),
            replays: Rate::default(),
            folder: run.folder.clone(),
            text: run.text.clone().or_else(|| run.reason.clone()),
        })
    }

    /// Returns what a later campaign keeps of it.
    pub(super) fn remembered(&self) -> Option<Self> {
        let is_recent = self.is_seen() || self.last_seen >= day(SystemTime::now() - MEMORY);
        is_recent.then(|| Failure {
            known: true,
            replays: Rate::default(),
            folder: None,
            text: None,
            ..self.clone()
        })
    }

    /// Adds another sighting. The example that reproduces best is kept.
    pub(super) fn absorb(&mut self, other: Failure) {
        let rank = |it: &Failure| {
            (
                it.folder.is_some(),
                it.text.is_some(),
                it.replays.interval().0,
                it.replays.runs,
            )
        };
        if rank(&other) > rank(self) {
            (self.folder, self.text, self.replays) = (other.folder, other.text, other.replays);
        }
        self.known |= other.known;
        self.since = other.since.min(self.since.clone());
        self.last_seen = other.last_seen.max(self.last_seen.clone());
    }

    pub(super) fn count(&mut self, runs: &[RunSummary]) {
        let own = runs
            .iter()
            .filter(|run| run.signature.as_ref() == Some(&self.signature));
        self.cells = own.clone().map(|run| run.cell.clone()).collect();
        self.rate = Rate {
            failed: own.count() as u64,
            runs: runs
                .iter()
                .filter(|run| self.cells.contains(&run.cell))
                .count() as u64,
        };
    }

    /// Returns whether this campaign showed it.
    pub fn is_seen(&self) -> bool {
        self.rate.failed > 0
    }

    /// Returns `NEW`, `KNOWN`, or `QUIET` for a known failure that did not show.
    pub fn status(&self) -> &'static str {
        match (self.is_seen(), self.known) {
            (true, false) => "NEW",
            (true, true) => "KNOWN",
            (false, _) => "QUIET",
        }
    }

    /// Says how often, where and since when it shows.
    pub fn describe(&self) -> String {
        if !self.is_seen() {
            return format!(
                "last seen {} in {}/{}",
                self.last_seen, self.signature.system, self.signature.workload
            );
        }
        let mut parts = vec![format!(
            "{} in {}",
            self.rate,
            Vec::from_iter(self.cells.iter().cloned()).join(", ")
        )];
        parts.extend(self.known.then(|| format!("since {}", self.since)));
        parts.extend((self.replays.runs > 0).then(|| format!("{} replays", self.replays)));
        parts.join("; ")
    }
}

fn day(time: SystemTime) -> String {
    humantime::format_rfc3339_seconds(time.max(SystemTime::UNIX_EPOCH)).to_string()[..10].to_owned()
}
