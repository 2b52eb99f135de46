//! Lists where the run has departed from its schedule.
//!
//! The other checks judge the faults as they happened, so this explains a verdict and does not change it.

use checkers::results::Check;

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::notes::schedule::{Cited, Departure, Late, Paced};
use crate::units::{self, amount};

const NAME: &str = "schedule";

/// So many departures are described. The history has all.
const SHOWN_MAX: usize = 10;

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Departure>(),
    concern: None,
    discharges: None,
    method: Method::Read(schedule),
};

fn schedule(record: &Record<'_>) -> Option<Check> {
    let mut departures = Vec::from_iter(record.notes::<Departure>().filter_map(|noted| noted.ok()));
    departures.sort_by_key(|departure| !matches!(departure, Departure::Paced(_)));
    let mut details = Vec::from_iter(departures.iter().take(SHOWN_MAX).map(describe));
    let more = departures.len() - details.len();
    details.extend((more > 0).then(|| format!("and {more} more, as `departure` in the history")));
    Some(Check::valid(NAME).with_details(details))
}

fn describe(departure: &Departure) -> String {
    let named = |Cited { id, kind }: &Cited| format!("fault {id} ({kind})");
    let late = |late: &Late, what: &str| {
        let (fault, by, behind) = (named(&late.fault), seconds(late.by_ms), named(&late.behind));
        format!("{fault} {what} {by} late, because it had to wait for {behind}")
    };
    match departure {
        Departure::Paced(paced) => describe_pace(paced),
        Departure::BeganLate(began) => late(began, "began"),
        Departure::HealedLate(healed) => late(healed, "was healed"),
        Departure::Retargeted {
            fault,
            hit,
            instead_of,
        } => format!(
            "{} hit {} instead of {}, which another fault held down or paused",
            named(fault),
            hit.join(", "),
            instead_of.join(", ")
        ),
    }
}

fn describe_pace(paced: &Paced) -> String {
    let of_starts = format!("nodes took up to {} to start", seconds(paced.start_ms));
    let causes = [
        (paced.held_ms > paced.behind_steps_ms).then_some(&*of_starts),
        (paced.behind_steps_ms > 0).then_some("faults had to wait for the system"),
    ];
    let text = format!(
        "{}, so the schedule stood still for {}: {} began later",
        Vec::from_iter(causes.into_iter().flatten()).join(" and "),
        seconds(paced.held_ms),
        amount(paced.delayed, "fault")
    );
    match paced.dropped {
        0 => text,
        count => format!("{text}, and {count} did not fit (a longer --time has room for more)"),
    }
}

fn seconds(time_ms: u64) -> String {
    units::seconds(time_ms.saturating_mul(1_000_000))
}
