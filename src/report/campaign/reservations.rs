//! What a campaign's counts of verdicts leave out: obligations that were not discharged, checks that
//! were off, and crashes.

use std::collections::{BTreeMap, BTreeSet};

use crate::judge::crashes::{CrashCount, Standing};
use crate::judge::obligations::Status;
use crate::notice::UnavailableFault;
use crate::report::text::not_tried;
use crate::search::campaign::Summary;
use crate::search::run_summary::RunSummary;
use crate::units::amount;

/// One line for every output of a campaign.
pub(super) struct Reservation {
    pub text: String,
    /// Whether it needs attention although the job may pass.
    pub is_warning: bool,
}

impl Reservation {
    /// Names the accepted problems that no run has shown. Each is fixed, rare or misspelt.
    pub(super) fn of_idle_entries(summary: &Summary) -> impl Iterator<Item = Self> {
        let mut idle = BTreeSet::from_iter(summary.cells.iter().flat_map(|cell| &cell.accepted));
        idle.retain(|entry| summary.runs.iter().all(|run| !run.accepted.contains(entry)));
        idle.into_iter().map(|entry| {
            let open = summary.groups.iter().filter(|problem| problem.is_open());
            Reservation {
                text: entry.unmatched(),
                // It may have been meant for that problem.
                is_warning: open
                    .flat_map(|problem| &problem.fingerprints)
                    .any(|found| found.symptom.kind == entry.symptom),
            }
        })
    }

    /// Returns those of a cell.
    pub(super) fn of_runs(runs: &[&RunSummary], refused: &[UnavailableFault]) -> Vec<Self> {
        let mut obligations = BTreeMap::new();
        for account in runs.iter().flat_map(|run| &run.obligations) {
            obligations
                .entry((account.name, account.status))
                .or_insert((account, 0))
                .1 += 1;
        }
        let obligations = obligations.into_values().map(|(first, count)| Reservation {
            text: format!(
                "`{}` {} in {count} of {}: {}{}",
                first.name,
                match first.status {
                    Status::Open => "was undecided",
                    _ => "was only partly checked",
                },
                amount(runs.len() as u64, "run"),
                first.reason.as_deref().unwrap_or_default(),
                String::from_iter(
                    first
                        .remedy
                        .iter()
                        .map(|remedy| format!(" (hint: {})", remedy.replace('\n', " ")))
                )
            ),
            is_warning: first.status == Status::Open,
        });
        let crashes = CrashCount::sum(runs.iter().flat_map(|run| run.crashes.clone()));
        let crashes = crashes.into_iter().map(|crash| {
            let example = runs
                .iter()
                .find(|run| run.folder.is_some() && run.has_crash(&crash));
            Reservation {
                text: example.map_or(crash.to_string(), |run| {
                    format!("{crash} (seed {})", run.seed)
                }),
                is_warning: crash.standing == Standing::Logged,
            }
        });
        let mut off: BTreeMap<_, usize> = BTreeMap::new();
        for check in runs.iter().flat_map(|run| &run.checks_off) {
            *off.entry(check).or_default() += 1;
        }
        let off = off.into_iter().map(|(check, count)| Reservation {
            text: match count < runs.len() {
                true => format!("in {count} of {} runs, {check}", runs.len()),
                false => check.to_string(),
            },
            is_warning: false,
        });
        let refused = not_tried(refused).map(|text| Reservation {
            text,
            is_warning: true,
        });
        refused
            .chain(obligations)
            .chain(off)
            .chain(crashes)
            .collect()
    }
}
