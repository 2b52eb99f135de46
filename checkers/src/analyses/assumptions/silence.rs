//! The longest time in which the system acknowledged nothing.

use std::collections::BTreeSet;

use histories::{FaultSpan, Operations, Outcome};

/// Shorter gaps are not reported.
const NS_MIN: u64 = 1_000_000_000;

/// Describes the longest gap between acknowledgements while clients were active, and the faults
/// in force during it. Returns `None` if the gap is short.
pub(super) fn longest(operations: &Operations<'_>, faults: &[FaultSpan]) -> Option<String> {
    let begins = (0..operations.len()).map(|number| operations.span(number).1.time_ns);
    let acknowledged = (0..operations.len()).filter(|it| operations.outcome(*it).0 == Outcome::Ok);
    let ends = acknowledged.filter_map(|number| operations.span(number).2);
    let mut times: Vec<u64> = ends.map(|ended| ended.time_ns).collect();
    times.extend([begins.clone().min()?, begins.max()?]);
    times.sort_unstable();
    // A gap begins only when some client waits. Clients rest before the final reads, for example.
    let mut spans = (0..operations.len())
        .map(|number| operations.span(number))
        .peekable();
    let long = times.windows(2).filter(|pair| pair[1] - pair[0] >= NS_MIN);
    let gaps = long.filter_map(|pair| {
        while spans
            .next_if(|it| it.2.is_some_and(|end| end.time_ns <= pair[0]))
            .is_some()
        {}
        let from = spans.peek()?.1.time_ns.max(pair[0]);
        Some((pair[1].saturating_sub(from), from))
    });
    let (length, from) = gaps.max_by_key(|(length, from)| (*length, std::cmp::Reverse(*from)))?;
    if length < NS_MIN {
        return None;
    }
    let in_force = faults.iter().filter(|fault| {
        fault.inject.is_some_and(|it| it.time_ns < from + length)
            && fault.heal.is_none_or(|it| it.time_ns >= from)
    });
    let kinds: BTreeSet<&str> = in_force.map(|fault| &*fault.kind).collect();
    let during = match kinds.is_empty() {
        true => "no fault was in force meanwhile".to_owned(),
        false => format!("in force meanwhile: {}", Vec::from_iter(kinds).join(", ")),
    };
    let [length, from] = [length, from].map(|ns| ns as f64 / 1e9);
    Some(format!(
        "nothing was acknowledged for {length:.1} s, from {from:.1} s on; {during}"
    ))
}
