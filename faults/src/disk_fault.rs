//! Shared code for rule-based disk faults. Injection installs a rule on each target's disk. Healing
//! removes the rule and restarts nodes that exited.

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kind::{Effect, FaultKind, Prepared};
use crate::standing::Standing;
use crate::{
    CrashPoint, DiskFull, DiskRule, IoError, LyingFsync, Role, SlowFsync, Target, TargetError,
    TornWrite, Unavailable, Undo,
};

/// Target roles for disk faults, repeated by weight.
pub(crate) const TARGETS: [Role; 6] = [
    Role::Leader,
    Role::Leader,
    Role::Follower,
    Role::One,
    Role::Minority,
    Role::Majority,
];

/// A fault that consists of one disk rule.
pub(crate) trait DiskFault: Sized {
    /// Draws random parameters.
    fn draw(draws: &mut Draws<'_>) -> Option<Self>;

    /// The target nodes.
    fn target(&self) -> Role;

    /// Returns the rule to install on the targets' disks.
    fn rule(&self) -> DiskRule;

    /// Validates the parameters. Returns the invalid field and the reason, if any.
    fn problem(&self) -> Option<(&'static str, String)> {
        None
    }
}

/// Implements `FaultKind` for disk faults. A blanket impl would conflict with other families.
macro_rules! disk_faults {
    ($($kind:ident),+) => {$(
        impl FaultKind for $kind {
            fn available(target: &dyn Target) -> Result<(), Unavailable> {
                target.disks().map(|_| ())
            }

            fn draw(draws: &mut Draws<'_>) -> Option<Self> {
                <$kind as DiskFault>::draw(draws)
            }

            fn problem(&self) -> Option<(&'static str, String)> {
                DiskFault::problem(self)
            }

            fn aim(&self) -> Aim<'_> {
                Aim::Nodes(self.target())
            }

            fn undo(&self, prepared: &Prepared) -> Undo {
                Undo::Mend(prepared.targets.clone())
            }

            fn inject(
                &self,
                id: u64,
                prepared: &Prepared,
                target: &dyn Target,
                _: &mut Standing,
            ) -> Effect {
                let rule = self.rule();
                Effect::on_each(&prepared.targets, |node| {
                    disks(target)?.impose(node, id, &rule)
                })
            }

            fn heal(
                &self,
                id: u64,
                prepared: &Prepared,
                target: &dyn Target,
                standing: &mut Standing,
            ) -> Effect {
                let mut effect = Effect::on_each(&prepared.targets, |node| {
                    let hits = disks(target)?.lift(node, id)?;
                    if !standing.down.is_held(node) {
                        target.start(node)?;
                    }
                    Ok(hits)
                });
                let hit = |evidence: &histories::Value| {
                    let hits = evidence.get("hits").and_then(histories::Value::as_int);
                    hits.is_some_and(|hits| hits > 0)
                };
                effect.effective = Some(effect.any(hit));
                effect
            }
        }
    )+};
}

disk_faults!(
    CrashPoint, DiskFull, IoError, LyingFsync, SlowFsync, TornWrite
);

/// Returns the disks. They were available when the run began.
pub(crate) fn disks(target: &dyn Target) -> Result<&dyn crate::Disks, TargetError> {
    target.disks().map_err(|why| TargetError(why.to_string()))
}

/// Rejects an empty pattern, which would match nothing.
pub(crate) fn pattern_problem(path: &str) -> Option<(&'static str, String)> {
    path.is_empty()
        .then(|| ("path", "a pattern such as \"*\" or \"wal/*\"".to_owned()))
}

/// Rejects a value outside `range`.
pub(crate) fn range_problem(
    field: &'static str,
    value: u64,
    range: std::ops::RangeInclusive<u64>,
) -> Option<(&'static str, String)> {
    (!range.contains(&value)).then(|| (field, format!("{} to {}", range.start(), range.end())))
}
