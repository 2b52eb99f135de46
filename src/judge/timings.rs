//! Measures what the clients of a run waited for: service after a fault, a node that returned, and
//! operations without any fault.

mod causes;
mod noise;
#[cfg(test)]
mod tests;
mod updates;

use std::collections::BTreeMap;
use std::ops::Range;

use checkers::Latency;
use histories::{FaultSpan, Outcome};
use serde::{Deserialize, Serialize};

use super::record::Record;
use super::spans::begin_ns;
use crate::notes::Note;
use crate::notes::ending::Recovery;
use crate::notes::timings::{CatchUp, Timed};
use crate::units::NS_PER_MS;
use causes::Cause;
use noise::Noise;
pub(super) use updates::Update;

/// A wait is left out if the machine was stalled for one part in so many.
const STALLED_PART: u64 = 5;
/// After a fault, the clients have operations to make up for. Latencies count again after so many
/// election timeouts.
const SETTLING_ELECTIONS: u64 = 2;
const SETTLING_USUAL_MS: u64 = 1_000;

/// What was waited for.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum WaitFor {
    LeaderKilled,
    LeaderStopped,
    LeaderPaused,
    LeaderCutOff,
    Transfer,
    RestartOfAll,
    CatchUpAfterRestart,
    CatchUpAfterPause,
    CatchUpAfterPartition,
    UpdateWithoutFaults,
    ReadWithoutFaults,
}

impl WaitFor {
    pub(crate) fn is_latency(self) -> bool {
        self >= WaitFor::UpdateWithoutFaults
    }

    pub(crate) fn words(self) -> String {
        self.to_string().replace('-', " ").replace("h up", "h-up")
    }
}

/// Why a wait is left out of the figures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LeftOut {
    /// Another fault or a crash overlapped it.
    Overlap,
    /// The machine was stalled for a fifth of it.
    Stall,
    /// The schedule held the clients back.
    Held,
    /// The leader came back before another was elected, or kept its place after a transfer.
    NoFailover,
    /// The run ended first.
    Unfinished,
}

/// An outage, or the catching up of a node.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct FaultWait {
    /// The fault's id.
    pub fault: u64,
    pub wait: WaitFor,
    /// When it began.
    pub from_ns: u64,
    /// How long it took, if its end was seen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub took_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_out: Option<LeftOut>,
    /// For how long the system is shown to have kept the clients waiting. The rest may be due to their
    /// rate and timeouts.
    #[serde(skip)]
    pub(super) proven_ns: u64,
    /// For how much of that the machine was stalled.
    #[serde(skip)]
    pub(super) stalled_ns: u64,
}

/// What a run has measured.
#[derive(Debug, Clone, Default)]
pub(crate) struct Timings {
    pub election_ms: Option<u64>,
    pub waits: Vec<FaultWait>,
    /// The lengths of all that count, each list in ascending order.
    pub times_ns: BTreeMap<WaitFor, Vec<u64>>,
}

impl Timings {
    /// Returns `None` unless this is a run in real time.
    pub(super) fn of(record: &Record<'_>) -> Option<Self> {
        Timings::with(record, Update::near_faults(record))
    }

    /// The same for a part of a history, given the updates near the faults in all parts.
    pub(super) fn with(record: &Record<'_>, mut updates: Vec<Update>) -> Option<Self> {
        let (since_ns, timed) = timed(record)?;
        let noise = Noise::of(record);
        updates.sort_by_key(|it| it.invoked_ns);
        let outages = Cause::all(record, &noise).into_iter();
        let mut waits = Vec::from_iter(outages.map(|cause| cause.outage(&updates, &noise)));
        waits.extend(record.notes().filter_map(|noted| {
            let at_ns = noted.time_ns;
            let note: CatchUp = noted.ok()?;
            let fault = record.faults.iter().find(|it| it.id == note.fault)?;
            catch_up(fault, &note, at_ns, &noise)
        }));
        waits.sort_by_key(|it| it.from_ns);
        let mut times_ns = latencies(record, &timed, since_ns, &noise, &waits);
        for wait in waits.iter().filter(|it| it.left_out.is_none()) {
            times_ns.entry(wait.wait).or_default().extend(wait.took_ns);
        }
        times_ns.values_mut().for_each(|it| it.sort_unstable());
        Some(Timings {
            election_ms: timed.election_ms,
            waits,
            times_ns,
        })
    }

    pub(crate) fn left_out(&self) -> BTreeMap<LeftOut, u64> {
        let mut counts = BTreeMap::new();
        for why in self.waits.iter().filter_map(|it| it.left_out) {
            *counts.entry(why).or_default() += 1;
        }
        counts
    }

    pub(crate) fn quantiles(&self) -> Vec<Latency> {
        let all = self.times_ns.iter();
        all.filter_map(|(wait, times)| Latency::of(wait.into(), times.clone()))
            .collect()
    }
}

/// Returns when the measurements began.
fn timed(record: &Record<'_>) -> Option<(u64, Timed)> {
    let noted = Timed::last(&record.nemesis).filter(|_| record.is_run())?;
    Some((noted.time_ns, noted.ok().filter(|it| !it.is_virtual)?))
}

impl FaultWait {
    /// Creates a wait that nothing has cut short, or else one without a length.
    fn new(
        (fault, wait): (&FaultSpan, WaitFor),
        from_ns: u64,
        end_ns: Result<u64, LeftOut>,
        proven_ns: u64,
        noise: &Noise,
    ) -> Self {
        let took_ns = end_ns.map(|it| it.saturating_sub(from_ns));
        let stalled_ns = |length_ns| noise.stalled_ns(from_ns..from_ns.saturating_add(length_ns));
        let is_stalled = |took_ns| stalled_ns(took_ns) > took_ns / STALLED_PART;
        FaultWait {
            fault: fault.id,
            wait,
            from_ns,
            took_ns: took_ns.ok(),
            left_out: took_ns.map_or_else(Some, |it| is_stalled(it).then_some(LeftOut::Stall)),
            proven_ns,
            stalled_ns: stalled_ns(proven_ns),
        }
    }

    fn time_ns(&self) -> Range<u64> {
        self.from_ns..(self.from_ns).saturating_add(self.took_ns.unwrap_or(self.proven_ns))
    }
}

fn catch_up(fault: &FaultSpan, note: &CatchUp, at_ns: u64, noise: &Noise) -> Option<FaultWait> {
    let (wait, from_ns) = (causes::catch_up_after(fault)?, fault.heal?.time_ns);
    let (until_ns, why) = noise.next(fault, from_ns);
    let end_ns = match note.is_unfinished {
        _ if until_ns < at_ns => Err(why),
        true => Err(LeftOut::Unfinished),
        false => Ok(at_ns),
    };
    let proven_ns = (note.behind_ms.saturating_mul(NS_PER_MS)).min(until_ns - from_ns);
    let kind = (fault, wait);
    Some(FaultWait::new(kind, from_ns, end_ns, proven_ns, noise))
}

/// Returns the latencies of the operations that met no fault, and nothing that followed from one.
fn latencies(
    record: &Record<'_>,
    timed: &Timed,
    since_ns: u64,
    noise: &Noise,
    waits: &[FaultWait],
) -> BTreeMap<WaitFor, Vec<u64>> {
    let election_ms = timed.election_ms;
    let settling_ms = election_ms.map_or(SETTLING_USUAL_MS, |it| {
        it.saturating_mul(SETTLING_ELECTIONS)
    });
    let settled =
        |it: Range<u64>| it.start..(it.end).saturating_add(settling_ms.saturating_mul(NS_PER_MS));
    // Only reads follow the recovery, and they go to every node.
    let until_ns = Recovery::last(&record.nemesis).map_or(u64::MAX, |it| it.time_ns);
    let troubles = noise.troubles().chain(waits.iter().map(FaultWait::time_ns));
    let mut spoilt = Vec::from_iter(troubles.map(settled).chain(noise.stalls()));
    spoilt.extend([0..since_ns, until_ns..u64::MAX]);
    spoilt.sort_by_key(|it| it.start);
    let (mut spoilt, operations) = (spoilt.into_iter().peekable(), &record.operations);
    let mut times_ns = BTreeMap::<_, Vec<_>>::new();
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        let invoked_ns = operation.invoked.time_ns;
        while spoilt.next_if(|it| it.end <= invoked_ns).is_some() {}
        if let Some(ended) = operation.ended.filter(|_| operation.outcome == Outcome::Ok)
            && spoilt.peek().is_none_or(|it| ended.time_ns < it.start)
        {
            let wait = match updates::is_read(timed, operations, number) {
                true => WaitFor::ReadWithoutFaults,
                false => WaitFor::UpdateWithoutFaults,
            };
            let took_ns = ended.time_ns.saturating_sub(invoked_ns);
            times_ns.entry(wait).or_default().push(took_ns);
        }
    }
    times_ns
}

/// Returns the time at which the fault of a wait began.
pub(super) fn fault_begin_ns(record: &Record<'_>, wait: &FaultWait) -> Option<u64> {
    (record.faults.iter().find(|it| it.id == wait.fault)).map(begin_ns)
}
