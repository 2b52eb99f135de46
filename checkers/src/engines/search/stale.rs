//! Finds a read of a fact that was certainly destroyed.

use super::Timeline;

/// A stale read is reported only if its fact has at most this many writers.
const SOURCES_NAMED_MAX: usize = 16;

/// Finds a stale read of a fact. Returns the overwriter, the reader and the fact's writers.
///
/// The overwriter wrote another value to the location, strictly after those writers and strictly
/// before the reader. These calls contradict each other even if all others are open.
pub(crate) fn stale(timeline: &Timeline) -> Option<Vec<u32>> {
    let facts = timeline.facts.as_ref()?;
    let class = |call: u32| timeline.calls[call as usize].class as usize;
    let returns = |call: u32| timeline.returns[call as usize];
    let mut begins = vec![0; timeline.calls.len()];
    // The writers of each fact, in invocation order.
    let mut sources: Vec<Vec<u32>> = vec![Vec::new(); facts.places.len()];
    for (position, moment) in (0..).zip(&timeline.moments).filter(|(_, at)| !at.returns) {
        begins[moment.call as usize] = position;
        for &fact in &facts.leaves[class(moment.call)] {
            sources[fact as usize].push(moment.call);
        }
    }
    // For each location, the most recently invoked write that has returned.
    let mut latest: Vec<Option<u32>> = vec![None; facts.places_len()];
    timeline.moments.iter().find_map(|moment| {
        let call = moment.call;
        if moment.returns {
            for &fact in &facts.leaves[class(call)] {
                let latest = &mut latest[facts.places[fact as usize] as usize];
                *latest = Some(call).max(*latest);
            }
        }
        if moment.returns || timeline.calls[call as usize].open {
            return None;
        }
        facts.finds[class(call)].iter().find_map(|&fact| {
            let overwriter = latest[facts.places[fact as usize] as usize]?;
            let sources = &sources[fact as usize];
            let begun = sources.partition_point(|&source| begins[source as usize] < returns(call));
            let is_over = |&source: &u32| returns(source) < begins[overwriter as usize];
            let is_stale = begun <= SOURCES_NAMED_MAX && sources[..begun].iter().all(is_over);
            is_stale.then(|| [&[overwriter, call], &sources[..begun]].concat())
        })
    })
}
