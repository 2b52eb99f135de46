//! Puts the events of all files in order, and pairs each invocation with its completion.

use std::ops::Range;

use rustc_hash::{FxHashMap, FxHashSet};

use super::columns::Kept;
use super::names::Role;
use super::origin::Order;
use super::timeline::{CONCURRENT, Place};
use super::times::{Time, UNIT};
use crate::events::Packed;

/// A completion is compared with at most this many open invocations.
const OPEN_MAX: usize = 4_096;

/// An event that waits for its other half, or the call of a record.
pub(super) struct Half {
    /// Its fields among those that are kept.
    pub fields: Range<u32>,
    pub is_call: bool,
    pub place: Place,
    pub time: Time,
    pub is_timed: bool,
    /// Its place among the sorted events, from 1.
    pub position: u32,
    /// These three are nil if it lacks them.
    pub index: Packed,
    pub client: Packed,
    pub id: Packed,
}

impl Half {
    pub(crate) fn fields<'k>(&self, kept: &'k [Kept]) -> &'k [Kept] {
        &kept[self.fields.start as usize..self.fields.end as usize]
    }

    pub(crate) fn index(&self) -> Option<u64> {
        self.index.as_int()?.try_into().ok()
    }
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
    let is_like_first =
        |half: &Half| (half.is_timed, half.time) == (halves[0].is_timed, halves[0].time);
    let is_constant = halves.iter().all(is_like_first);
    if !is_constant || !is_one_list {
        let Some(untimed) = halves.iter().find(|half| !half.is_timed) else {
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
    let indexes = FxHashSet::<_>::from_iter(halves.iter().filter_map(Half::index));
    let is_numbered = indexes.len() == halves.len();
    for (position, half) in (0..).zip(halves) {
        let number = half.index().filter(|_| is_numbered).unwrap_or(position);
        half.time = Time::from(number) * UNIT;
    }
    Ok(if is_numbered {
        Order::Indexes
    } else {
        Order::File
    })
}

/// Pairs events that are in order.
pub(super) fn pair<'a>(halves: &'a [Half], kept: &[Kept]) -> Result<Vec<Pair<'a>>, Doubt> {
    let has_ids = have_ids_of_operations(halves);
    let (mut pairs, mut open) = (
        Vec::<Pair<'_>>::new(),
        FxHashMap::<_, Vec<usize>>::default(),
    );
    for half in halves {
        let refuse = |what: &str| (Some(half.place), what.to_owned());
        let bond = match half.client.is_nil() {
            _ if has_ids => Bond::Id(half.id),
            true => Bond::File(half.place.0),
            false => Bond::Client(half.client),
        };
        let numbers = open.entry(bond).or_default();
        let mut invocations = numbers.iter().map(|number| pairs[*number].0);
        if half.is_call {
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
            let at = completed_by(half, invocations, kept).map_err(refuse)?;
            pairs[numbers.swap_remove(at)].1 = Some(half);
        }
        if has_ids && numbers.is_empty() {
            open.remove(&bond);
        }
    }
    Ok(pairs)
}

/// Ranks the events of each pair among those with the same time, for logs that were merged.
///
/// A client knows that it called after its last return. But no order of events can say so of two
/// clients at one time, without also ordering the one before the other. So only one keeps its order.
pub(super) fn rank(pairs: &[Pair<'_>]) -> Vec<[u32; 2]> {
    let (mut last_returns, mut keepers) = (FxHashMap::default(), FxHashMap::default());
    for (call, end) in pairs.iter().filter(|(call, _)| !call.client.is_nil()) {
        let client = (call.client, call.place.0);
        if last_returns.insert(client, end.map(|end| end.time)) == Some(Some(call.time)) {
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
    let ids = || {
        halves
            .iter()
            .filter(|half| half.is_call)
            .map(|half| half.id)
    };
    ids().any(|id| !id.is_nil()) && {
        let invoked = FxHashSet::from_iter(ids());
        halves
            .iter()
            .all(|half| half.is_call || invoked.contains(&half.id))
    }
}

/// Returns the position of the one invocation that `end` can complete.
fn completed_by<'a>(
    end: &Half,
    open: impl ExactSizeIterator<Item = &'a Half>,
    kept: &[Kept],
) -> Result<usize, &'static str> {
    if open.len() == 1 {
        return Ok(0);
    }
    let content = |half: &Half, roles: &[Role]| {
        let mut fields = half.fields(kept).iter().filter(|it| !it.value.is_nil());
        Some(
            fields
                .find(|it| it.role.is_some_and(|role| roles.contains(&role)))?
                .value,
        )
    };
    let likeness = |call: &Half| {
        let content = [
            &[Role::Op][..],
            &[Role::Key],
            &[Role::Value, Role::Argument],
        ]
        .map(|roles| content(end, roles).is_some_and(|it| content(call, roles) == Some(it)));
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
