//! What the failing run says about its faults.

use std::collections::BTreeMap;

use checkers::results::Report;
use histories::History;

use crate::judge::diagnosis::Scene;
use crate::plan::format::Plan;

/// The failing run.
#[derive(Debug)]
pub(crate) struct Original {
    pub plan: Plan,
    /// The faults that began before the violation, by id.
    pub(super) played: BTreeMap<u64, Played>,
    /// When the violation showed. All times count from the first operation.
    pub(super) shown_ms: u64,
    /// The first whole millisecond of the history at which it had shown.
    pub violated_ms: u64,
}

/// A fault as it happened.
#[derive(Debug)]
pub(super) struct Played {
    pub begin_ms: u64,
    pub length_ms: u64,
    /// The leader when it began.
    pub leader: Option<String>,
}

impl Original {
    pub fn new(plan: Plan, history: &History, report: &Report) -> Self {
        let scene = Scene::new(history, report);
        let first = history
            .events
            .iter()
            .find(|it| matches!(it.process, histories::Process::Client(_)));
        let (start_ns, shown_ns) = (first.map_or(0, |it| it.time_ns), scene.time_ns());
        let played = history.faults().into_iter().filter_map(|fault| {
            let begin_ns = fault
                .begin
                .map(|it| it.time_ns)
                .filter(|it| *it <= shown_ns)?;
            let played = Played {
                begin_ms: begin_ns.saturating_sub(start_ns) / 1_000_000,
                length_ms: fault
                    .heal
                    .map_or(shown_ns, |it| it.time_ns)
                    .saturating_sub(begin_ns)
                    / 1_000_000
                    + 1,
                leader: scene
                    .roles
                    .leader_at(begin_ns)
                    .and_then(|it| it.node.clone()),
            };
            Some((fault.id, played))
        });
        Original {
            plan,
            played: played.collect(),
            violated_ms: shown_ns / 1_000_000 + 1,
            shown_ms: shown_ns.saturating_sub(start_ns) / 1_000_000,
        }
    }
}
