//! A campaign's verdict and its reason, which every report and every list of campaigns begins with.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use checkers::Verdict;

use crate::search::campaign::{Status, Summary};
use crate::units::amount;

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
pub(crate) enum Progress {
    #[strum(to_string = "running")]
    Running,
    /// It was stopped or killed, or a shard of it was, or is missing.
    #[strum(to_string = "cut short")]
    CutShort,
    #[strum(to_string = "finished")]
    Finished,
}

#[derive(Debug)]
pub(crate) struct Headline {
    /// The verdict. One that rests on accepted problems is `accepted`.
    pub status: &'static str,
    pub progress: Progress,
    pub reason: String,
}

impl Headline {
    pub(crate) fn of(summary: &Summary, is_running: bool) -> Self {
        let progress = match summary.unfinished || !summary.lacking_shards.is_empty() {
            true if is_running => Progress::Running,
            true => Progress::CutShort,
            false => Progress::Finished,
        };
        let limit = (summary.budget.iter()).map(|it| format!(" of {}", took(it.time_ms)));
        let elapsed = took(summary.elapsed_ms) + &String::from_iter(limit);
        let reason = summary.reason.clone();
        let parts = [
            match progress {
                Progress::Finished => None,
                _ if summary.unfinished => Some(format!("{progress}, after {elapsed}")),
                _ => Some(progress.to_string()),
            },
            match summary.verdict {
                Verdict::Valid => Some(joined(
                    [Some("no run found a violation".into()), reason],
                    ", ",
                )),
                Verdict::Unknown => reason,
                Verdict::Invalid => None,
            },
            statuses(summary),
            undecided(summary),
        ];
        Headline {
            status: status(
                summary.verdict,
                summary.runs.iter().any(|run| !run.accepted.is_empty()),
            ),
            progress,
            reason: joined(parts, "; "),
        }
    }
}

pub(super) fn status(verdict: Verdict, has_accepted: bool) -> &'static str {
    match verdict {
        Verdict::Valid if has_accepted => "accepted",
        _ => verdict.as_str(),
    }
}

fn joined(parts: impl IntoIterator<Item = Option<String>>, separator: &str) -> String {
    Vec::from_iter(parts.into_iter().flatten()).join(separator)
}

/// Counts the problems by status. Those that an earlier campaign has found fixed are no news.
fn statuses(summary: &Summary) -> Option<String> {
    let (fixed, mut counts) = (fixed_earlier(summary), BTreeMap::<Status, u64>::new());
    for problem in &summary.groups {
        if problem.status != Status::Fixed || !fixed.contains(&problem.id) {
            *counts.entry(problem.status).or_default() += 1;
        }
    }
    let each = Vec::from_iter(
        counts
            .iter()
            .map(|(status, count)| format!("{count} {status}")),
    );
    let all = amount(counts.values().sum(), "problem");
    (!each.is_empty()).then(|| format!("{all}: {}", each.join(", ")))
}

/// Returns the ids of the problems that were fixed before this campaign.
pub(super) fn fixed_earlier(summary: &Summary) -> BTreeSet<&String> {
    let inherited = summary.inherited.iter().map(|it| &it.problem);
    inherited
        .filter(|it| it.status == Status::Fixed)
        .map(|it| &it.id)
        .collect()
}

fn undecided(summary: &Summary) -> Option<String> {
    let unknown = summary
        .runs
        .iter()
        .filter(|run| run.verdict == Verdict::Unknown);
    let (count, all) = (unknown.count(), summary.runs.len());
    (count > 0).then(|| {
        format!(
            "{count} of {} unknown ({:.1} %, and --undecided allows {} %)",
            amount(all as u64, "run"),
            100.0 * count as f64 / all as f64,
            summary.undecided_percent
        )
    })
}

/// Shortens a stored time to `2026-12-24 02:00`.
pub(crate) fn minute(time: &str) -> String {
    time.get(..16).unwrap_or(time).replace('T', " ")
}

/// Writes a length of time in whole seconds: `1m 5s`.
pub(super) fn took(time_ms: u64) -> String {
    humantime::format_duration(Duration::from_secs(time_ms / 1_000)).to_string()
}
