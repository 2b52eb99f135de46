//! All that can spoil a measurement: faults, crashes, clients that were held back, and stalls.

use std::ops::Range;

use histories::FaultSpan;

use super::LeftOut;
use crate::judge::record::Record;
use crate::judge::roles::stopped_by;
use crate::judge::spans::begin_ns;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::Roles;
use crate::notes::timings::Interruption;
use crate::units::NS_PER_MS;

#[derive(Default)]
pub(super) struct Noise {
    /// Each with the id of its fault, if it is one.
    troubles: Vec<(Range<u64>, LeftOut, Option<u64>)>,
    /// Each with the time that was lost in it.
    stalls: Vec<(Range<u64>, u64)>,
}

impl Noise {
    pub(super) fn of(record: &Record<'_>) -> Self {
        let (mut noise, roles) = (Noise::default(), &record.roles);
        for fault in &record.faults {
            let healed_ns = fault.heal.map_or(u64::MAX, |it| it.time_ns);
            let stopped = fault.targets.iter().filter(|_| stopped_by(fault).is_some());
            let back_ns = stopped.map(|node| back_ns(roles, node, healed_ns)).max();
            if back_ns.is_some() || fault.effective != Some(false) {
                let time_ns = begin_ns(fault)..back_ns.unwrap_or(healed_ns);
                (noise.troubles).push((time_ns, LeftOut::Overlap, Some(fault.id)));
            }
        }
        for exit in record.notes::<NodeExit>() {
            let at_ns = exit.time_ns;
            let node = exit.ok().map(|it| it.node).unwrap_or_default();
            let time_ns = at_ns..back_ns(roles, &node, at_ns);
            noise.troubles.push((time_ns, LeftOut::Overlap, None));
        }
        for noted in record.notes::<Interruption>() {
            let at_ns = noted.time_ns;
            let Some(Interruption { stall, is_held }) = noted.ok() else {
                continue;
            };
            let [waited_ns, lost_ns] =
                [stall.waited_ms, stall.stalled_ms].map(|it| it.saturating_mul(NS_PER_MS));
            let time_ns = at_ns.saturating_sub(waited_ns)..at_ns;
            match is_held {
                true => noise.troubles.push((time_ns, LeftOut::Held, None)),
                false => noise.stalls.push((time_ns, lost_ns)),
            }
        }
        noise
    }

    /// Returns the first moment from `from_ns` on with a trouble other than this fault, and what it is.
    pub(super) fn next(&self, fault: &FaultSpan, from_ns: u64) -> (u64, LeftOut) {
        let others = self.troubles.iter().filter(|it| it.2 != Some(fault.id));
        let later = others.filter(|(time_ns, ..)| time_ns.end >= from_ns);
        let starts = later.map(|(time_ns, why, _)| (time_ns.start.max(from_ns), *why));
        starts.min().unwrap_or((u64::MAX, LeftOut::Unfinished))
    }

    /// Returns the most that stalls can have taken of this time.
    pub(super) fn stalled_ns(&self, time_ns: Range<u64>) -> u64 {
        let lost = self.stalls.iter().map(|(own, lost_ns)| {
            let shared_ns = (own.end.min(time_ns.end)).saturating_sub(own.start.max(time_ns.start));
            shared_ns.min(*lost_ns)
        });
        lost.fold(0, u64::saturating_add)
    }

    pub(super) fn troubles(&self) -> impl Iterator<Item = Range<u64>> {
        self.troubles.iter().map(|it| it.0.clone())
    }

    pub(super) fn stalls(&self) -> impl Iterator<Item = Range<u64>> {
        self.stalls.iter().map(|it| it.0.clone())
    }
}

/// Returns when a node that was away until `at_ns` is seen to be up. Without roles, nothing tells.
fn back_ns(roles: &Roles, node: &str, at_ns: u64) -> u64 {
    let (before, after) = (roles.said).split_at(roles.said.partition_point(|it| it.at_ns <= at_ns));
    let last = before.iter().rfind(|it| it.node == node);
    let mut later = last.into_iter().chain(after).filter(|it| it.node == node);
    match later.find(|it| it.answers || it.term.is_some()) {
        Some(role) => role.at_ns.max(at_ns),
        None if last.is_none() => at_ns,
        None => u64::MAX,
    }
}
