//! The longest time in which the system acknowledged nothing.

use histories::{FaultSpan, Operations, Outcome};

/// Shorter gaps are not reported.
const NS_MIN: u64 = 1_000_000_000;

/// Describes the longest gap between acknowledgements while clients were active, and the faults
/// injected during it. Returns `None` if the gap is short.
pub(super) fn longest(operations: &Operations<'_>, faults: &[FaultSpan]) -> Option<String> {
    let spans = (0..operations.len()).map(|number| operations.span(number));
    let begins = spans.map(|(_, invoked, _)| invoked.time_ns);
    let (first, last) = begins.fold((u64::MAX, 0), |(first, last), begins| {
        (first.min(begins), last.max(begins))
    });
    let acknowledged = (0..operations.len()).filter(|it| operations.outcome(*it).0 == Outcome::Ok);
    let ends = acknowledged.filter_map(|number| operations.span(number).2);
    let mut times: Vec<u64> = ends.map(|ended| ended.time_ns).collect();
    times.extend([first, last]);
    times.sort_unstable();
    let gaps = times.windows(2).map(|pair| (pair[1] - pair[0], pair[0]));
    let (length, from) = gaps.max_by_key(|(length, from)| (*length, std::cmp::Reverse(*from)))?;
    if length < NS_MIN {
        return None;
    }
    let within = |fault: &&FaultSpan| {
        let inject = fault.inject.map(|inject| inject.time_ns);
        inject.is_some_and(|at| (from..from + length).contains(&at))
    };
    let mut kinds: Vec<&str> = faults
        .iter()
        .filter(within)
        .map(|fault| &*fault.kind)
        .collect();
    let count = kinds.len();
    kinds.sort_unstable();
    kinds.dedup();
    let during = match count {
        0 => "no fault was injected meanwhile".to_owned(),
        1 => format!("one fault was injected meanwhile ({})", kinds[0]),
        _ => format!(
            "{count} faults were injected meanwhile ({})",
            kinds.join(", ")
        ),
    };
    let seconds = |ns: u64| ns as f64 / 1e9;
    Some(format!(
        "nothing was acknowledged for {:.1} s, from {:.1} s on; {during}",
        seconds(length),
        seconds(from)
    ))
}
