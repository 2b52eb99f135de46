//! The longest time in which the system acknowledged nothing.

use std::collections::BTreeSet;

use histories::{FaultSpan, Operations, Outcome, Point};

/// Shorter gaps are not reported.
const NS_MIN: u64 = 1_000_000_000;

/// Describes the longest gap between acknowledgements while clients were active, and the faults
/// injected during it. Returns `None` if the gap is short.
pub(super) fn longest(operations: &Operations<'_>, faults: &[FaultSpan]) -> Option<String> {
    let begins = (0..operations.len()).map(|number| operations.span(number).1.time_ns);
    let acknowledged = (0..operations.len()).filter(|it| operations.outcome(*it).0 == Outcome::Ok);
    let ends = acknowledged.filter_map(|number| operations.span(number).2);
    let mut times: Vec<u64> = ends.map(|ended| ended.time_ns).collect();
    times.extend([begins.clone().min()?, begins.max()?]);
    times.sort_unstable();
    let gaps = times.windows(2).map(|pair| (pair[1] - pair[0], pair[0]));
    let (length, from) = gaps.max_by_key(|(length, from)| (*length, std::cmp::Reverse(*from)))?;
    if length < NS_MIN {
        return None;
    }
    let is_within = |inject: Point| (from..from + length).contains(&inject.time_ns);
    let within = faults.iter().filter(|it| it.inject.is_some_and(is_within));
    let kinds: BTreeSet<&str> = within.clone().map(|fault| &*fault.kind).collect();
    let kinds = Vec::from_iter(kinds).join(", ");
    let during = match within.count() {
        0 => "no fault was injected meanwhile".to_owned(),
        1 => format!("one fault was injected meanwhile ({kinds})"),
        count => format!("{count} faults were injected meanwhile ({kinds})"),
    };
    let [length, from] = [length, from].map(|ns| ns as f64 / 1e9);
    Some(format!(
        "nothing was acknowledged for {length:.1} s, from {from:.1} s on; {during}"
    ))
}
