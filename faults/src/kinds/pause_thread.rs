//! Thread pause: one thread of a node stands still, while its others run on.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::evidence::HeldThread;
use crate::target::Snare;

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Threads,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[(Profile::Explore, 1)],
};

/// Holds one thread back at a line of its program, or in a deterministic run before a system call. Healing lets it
/// run on.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PauseThread {
    /// The target nodes.
    pub target: Role,
    /// In a deterministic run, how many calls of the node pass before the one that is held.
    pub skip: u64,
    /// The line, as in `raft.go:120`, or the function in a program without a line table. If it is unset, the thread
    /// is held at one of a sample of lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The seed of that sample.
    pub(crate) pick: u64,
    /// The lines that run within this many milliseconds are passed over, so that a rare one is hit.
    pub after_ms: u64,
}

impl FaultKind for PauseThread {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(PauseThread {
            target: draws.target("pause-thread")?,
            skip: draws.deal("pause-thread skip", &[0, 1, 2, 3, 5, 8, 13, 21])?,
            line: None,
            pick: draws.between(0, 999_999),
            after_ms: match draws.stream.chance(1, 5) {
                true => 0,
                false => draws.spread(10, draws.election_ms.unwrap_or(0).clamp(200, 1_000)),
            },
        })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Resume(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let snare = Snare {
            skip: self.skip,
            line: self.line.clone(),
            pick: self.pick,
            after_ms: self.after_ms,
        };
        Effect::on_each(site.nodes(), |node| {
            site.target
                .threads()?
                .hold(node, site.id, &snare)
                .map(|()| Value::Nil)
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::on_each(site.nodes(), |node| {
            site.target.threads()?.release(node, site.id)
        });
        effect.effective = Some(effect.shows(|it: HeldThread| it.held_ms > 0));
        effect
    }
}
