//! Reads and checks the metadata that a Maelstrom run records in its history.

use checkers::{Check, Consistency, Verdict};
use histories::{Event, Operations, Outcome, Value};
use maelstrom::Availability;

use super::CUT_SHORT;
use crate::plan::named_models::bounds;

/// The nemesis event for the required availability: value `{wanted}`.
pub const AVAILABILITY: &str = "availability";
/// The nemesis event for the required consistency models: value `{models, promised_while}`.
pub const CONSISTENCY: &str = "consistency";
/// The nemesis event for the final message counts.
pub const MESSAGES: &str = "messages";

/// The nemesis event for the end of the settling period.
pub const SETTLED: &str = "settled";

/// Checks that enough operations were acknowledged. Returns `None` if there is no requirement.
pub fn availability(nemesis: &[Event], operations: &Operations<'_>) -> Option<Check> {
    last(nemesis, AVAILABILITY)?;
    let is_ok = |number: &usize| operations.outcome(*number).0 == Outcome::Ok;
    let ok = (0..operations.len()).filter(is_ok).count();
    availability_of(nemesis, ok as u64, operations.len() as u64)
}

/// The same check, given that `ok` of `count` operations were acknowledged.
pub(super) fn availability_of(nemesis: &[Event], ok: u64, count: u64) -> Option<Check> {
    const NAME: &str = AVAILABILITY;
    let wanted = last(nemesis, AVAILABILITY)?.get("wanted")?.as_text()?;
    let Ok(availability) = wanted.parse::<Availability>() else {
        let reason = format!("{wanted:?} is not a valid availability");
        return Some(Check::unknown(NAME, reason));
    };
    let found = format!("{ok} of {count} operations were acknowledged");
    let is_enough = ok * 1_000_000 >= count * u64::from(availability.ppm);
    Some(match (count, is_enough) {
        (0, _) => Check::unknown(NAME, "there are no operations"),
        _ if last(nemesis, CUT_SHORT).is_some() => {
            Check::unknown(NAME, format!("{found}, but the run stopped early"))
        }
        (_, true) => Check::valid(NAME).with_details(vec![found]),
        (_, false) => Check {
            verdict: Verdict::Invalid,
            ..Check::invalid(NAME, format!("{found}, and {wanted} was asked for"))
        },
    })
}

/// Returns the weaker bound of each requested consistency model.
pub fn consistency(nemesis: &[Event]) -> Vec<Consistency> {
    models(nemesis).map(|(_, (weaker, _))| weaker).collect()
}

/// Returns each requested model that can only be proved through a stronger one, with that model.
pub(super) fn proved_by_stronger(nemesis: &[Event]) -> Vec<(&str, Consistency)> {
    let between = models(nemesis).filter(|(_, (weaker, stronger))| weaker != stronger);
    between
        .map(|(name, (_, stronger))| (name, stronger))
        .collect()
}

fn models(nemesis: &[Event]) -> impl Iterator<Item = (&str, (Consistency, Consistency))> {
    let models = last(nemesis, CONSISTENCY).and_then(|value| value.get("models"));
    let names = models.and_then(Value::as_list).unwrap_or(&[]).iter();
    // The names were validated before they were recorded.
    names
        .filter_map(Value::as_text)
        .filter_map(|name| Some((name, bounds(name)?)))
}

/// Returns the condition on the system's consistency guarantee, if it has one.
pub fn promised_while(nemesis: &[Event]) -> Option<String> {
    let words = last(nemesis, CONSISTENCY)?.get("promised_while")?;
    words.as_text().map(str::to_owned)
}

/// Returns the event index by which the nodes have had time to converge.
pub fn settled_index(nemesis: &[Event]) -> Option<u64> {
    let settled = nemesis.iter().rev().find(|event| &*event.f == SETTLED);
    settled.map(|event| event.index)
}

/// Returns the message counts.
pub fn messages(nemesis: &[Event]) -> Option<Value> {
    last(nemesis, MESSAGES).cloned()
}

pub(super) fn last<'a>(nemesis: &'a [Event], f: &str) -> Option<&'a Value> {
    let mut events = nemesis.iter().rev();
    events
        .find(|event| &*event.f == f)
        .map(|event| &event.value)
}
