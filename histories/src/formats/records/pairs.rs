//! Puts the events of all files in order, and pairs each invocation with its completion.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::shape::Phase;
use super::timeline::{CONCURRENT, Place};
use super::times::{Time, UNIT};
use crate::events::Packed;
use crate::value::Value;

/// A completion is compared with at most this many open invocations.
const OPEN_MAX: usize = 4_096;

/// An event that waits for its other half. Its values are packed, or nil if it lacks them.
pub(super) struct Half {
    pub members: Box<[[Packed; 2]]>,
    /// The path of its type.
    pub marker: Arc<str>,
    pub phase: Phase,
    pub place: Place,
    pub time: Option<Time>,
    /// Its place among the sorted events, from 1.
    pub position: u32,
    pub index: Option<u64>,
    pub client: Packed,
    pub id: Packed,
    /// Its operation, key and value, which tell apart the operations that have no client or id.
    pub content: [Packed; 3],
    pub trimmed: Option<Box<[Value]>>,
}

/// What gave the events their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Times,
    Indexes,
    File,
}

/// Why the events are no history, and where that shows.
pub(super) type Doubt = (Option<Place>, String);

/// An invocation, and its completion if it has one.
pub(super) type Pair<'a> = (&'a Half, Option<&'a Half>);

/// What the two halves of an operation have in common.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Bond {
    Id(Packed),
    Client(Packed),
    File(u32),
}

/// Gives every event a time. Those of several lists must have one already.
pub(super) fn stamp(halves: &mut [Half], is_one_list: bool) -> Result<Order, Doubt> {
    let first = halves.first().and_then(|half| half.time);
    let is_constant = halves.iter().all(|half| half.time == first);
    if !is_constant || !is_one_list {
        let Some(untimed) = halves.iter().find(|half| half.time.is_none()) else {
            return Ok(Order::Times);
        };
        let what = match is_one_list {
            true => {
                "the event has no time, but others have (hint: --field time=NAME, or --field \
                     time= if the order of the file counts)"
            }
            false => {
                "the event has no time, so it cannot be merged with other files or arrays \
                      (hint: --field time=NAME, which may be a counter that all clients share)"
            }
        };
        return Err((Some(untimed.place), what.to_owned()));
    }
    let indexes = HashSet::<_>::from_iter(halves.iter().filter_map(|half| half.index));
    let is_numbered = indexes.len() == halves.len();
    for (position, half) in (0..).zip(halves) {
        let number = half.index.filter(|_| is_numbered).unwrap_or(position);
        half.time = Some(Time::from(number) * UNIT);
    }
    Ok(if is_numbered {
        Order::Indexes
    } else {
        Order::File
    })
}

/// Pairs events that are in order.
pub(super) fn pair(halves: &[Half]) -> Result<Vec<Pair<'_>>, Doubt> {
    let has_ids = have_ids_of_operations(halves);
    let (mut pairs, mut open) = (Vec::<Pair<'_>>::new(), HashMap::<_, Vec<usize>>::new());
    for half in halves {
        let refuse = |what: &str| (Some(half.place), what.to_owned());
        let bond = match half.client.is_nil() {
            _ if has_ids => Bond::Id(half.id),
            true => Bond::File(half.place.0),
            false => Bond::Client(half.client),
        };
        let mut numbers = open.remove(&bond).unwrap_or_default();
        let mut invocations = numbers.iter().map(|number| pairs[*number].0);
        if half.phase == Phase::Invocation {
            // Each file may number its clients from 0.
            let is_busy = matches!(bond, Bond::Client(_))
                && invocations.any(|other| other.place.0 == half.place.0);
            if is_busy || numbers.len() == OPEN_MAX {
                return Err(refuse(
                    "the client invokes an operation while another of it is open (hint: --field \
                     id=NAME or --field client=NAME for what pairs the events; --field time= if \
                     the order of the file counts)",
                ));
            }
            numbers.push(pairs.len());
            pairs.push((half, None));
        } else {
            let at = completed_by(half, invocations).map_err(refuse)?;
            pairs[numbers.swap_remove(at)].1 = Some(half);
        }
        open.extend((!numbers.is_empty()).then_some((bond, numbers)));
    }
    Ok(pairs)
}

/// Ranks the events of each pair among those with the same time, for logs that were merged.
///
/// A client knows that it called after its last return. But no order of events can say so of two
/// clients at one time, without also ordering the one before the other. So only one keeps its order.
pub(super) fn rank(pairs: &[Pair<'_>]) -> Vec<[u32; 2]> {
    let (mut last_returns, mut keepers) = (HashMap::new(), HashMap::new());
    for (call, end) in pairs.iter().filter(|(call, _)| !call.client.is_nil()) {
        let client = (call.client, call.place.0);
        if last_returns.insert(client, end.and_then(|end| end.time)) == Some(call.time) {
            keepers.entry(call.time).or_insert(client);
        }
    }
    let ranks = pairs.iter().map(|(call, end)| {
        let kept = |half: &Half| {
            (keepers.get(&half.time) == Some(&(call.client, half.place.0))).then_some(half.position)
        };
        [
            kept(call).unwrap_or(CONCURRENT[0]),
            end.and_then(kept).unwrap_or(CONCURRENT[1]),
        ]
    });
    ranks.collect()
}

/// Returns true if the ids pair the events. Some logs number the events instead.
fn have_ids_of_operations(halves: &[Half]) -> bool {
    let invokes = |half: &&Half| half.phase == Phase::Invocation;
    let invoked = HashSet::<_>::from_iter(halves.iter().filter(invokes).map(|half| half.id));
    invoked.iter().any(|id| !id.is_nil()) && halves.iter().all(|half| invoked.contains(&half.id))
}

/// Returns the position of the one invocation that `end` can complete.
fn completed_by<'a>(
    end: &Half,
    open: impl Iterator<Item = &'a Half>,
) -> Result<usize, &'static str> {
    let likeness = |call: &Half| {
        let content =
            [0, 1, 2].map(|at| !end.content[at].is_nil() && call.content[at] == end.content[at]);
        (
            call.client == end.client,
            call.place.0 == end.place.0,
            content,
        )
    };
    let mut candidates = Vec::from_iter(open.map(likeness).zip(0..));
    candidates.sort_unstable();
    match candidates[..] {
        [] => Err(
            "the event completes no open invocation (hint: --field id=NAME or --field \
                   client=NAME for what pairs the events; --status WORD=invoke if it is an \
                   invocation; --field call=NAME,return=NAME if it is a whole operation; --field \
                   time= if the order of the file counts)",
        ),
        [.., (second, _), (best, _)] if second == best => Err(
            "the event may complete several invocations (hint: --field id=NAME or --field client=NAME)",
        ),
        [.., (_, at)] => Ok(at),
    }
}
