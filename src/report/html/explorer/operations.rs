//! The script's operation data: individual operations in rows, and an overall summary.

use std::collections::{BTreeMap, HashSet};

use checkers::{Latency, abridged};
use histories::{Operation, Outcome, Point, Value};
use indexmap::IndexSet;
use serde_json::{Value as Json, json};

use super::{text, us};
use crate::judge::values::{is_read, is_refused};
use crate::judge::words::describe_with;
use crate::report::html::facts::{Facts, plain};
use crate::report::html::{Page, VALUE_CHARACTERS_MAX};
use crate::report::proof::where_whole;
use crate::terminal::harmless;

/// The page has at most this many operations around two times, with this much text.
const OPERATIONS_MAX: usize = 100_000;
const BYTES_MAX: usize = 4_000_000;
/// Besides, it has this many on the keys in violation.
const OF_KEYS_MAX: usize = 2_000;
/// Of the two times in focus, the first gets this many operations for each one at the second.
const GAP_DIVISOR: usize = 8;
/// A value of this length is whole, however long the history is.
const WHOLE_CHARACTERS: usize = 500;
const BUCKETS: u64 = 600;

/// Returns the `rows` of the operations that the page has, the `names` to which they refer, and the
/// stretches in which operations are `missing`.
pub(super) fn rows(
    page: &Page<'_>,
    facts: &Facts,
    focus_ns: [u64; 2],
    marked: &HashSet<u64>,
) -> Json {
    let all = &facts.operations;
    let [centre, gap] = focus_ns.map(|at_ns| all.partition_point(|it| it.invoked.time_ns < at_ns));
    let mut nearest = Vec::from_iter(0..all.len());
    nearest.sort_by_key(|at| at.abs_diff(centre).min(at.abs_diff(gap) * GAP_DIVISOR));
    let usual = (BYTES_MAX / all.len().max(1)).clamp(WHOLE_CHARACTERS, VALUE_CHARACTERS_MAX);
    let is_marked = |at: &&usize| marked.contains(&all[**at].invoked.index);
    let described = |at: &usize| {
        let limit = if is_marked(&at) {
            VALUE_CHARACTERS_MAX
        } else {
            usual
        };
        let cut = |value: &str| abridged(value, limit);
        let note = where_whole(page.history, &all[*at], cut);
        (*at, (describe_with(&all[*at], cut), note))
    };
    let mut bytes = 0;
    let around = nearest.iter().take(OPERATIONS_MAX).map(described);
    let mut shown = BTreeMap::from_iter(around.take_while(|(at, (text, _))| {
        bytes += text.len() + all[*at].key.as_ref().map_or(0, |it| key_name(it).len());
        bytes <= BYTES_MAX
    }));
    let mut far = nearest.split_off(shown.len());
    let keys = HashSet::<_>::from_iter(page.violations.found.iter().flat_map(|it| &it.key));
    let is_of_keys = |at: &&usize| all[**at].key.as_ref().is_some_and(|it| keys.contains(it));
    let of_keys = far.iter().filter(is_of_keys).take(OF_KEYS_MAX);
    shown.extend(of_keys.chain(far.iter().filter(is_marked)).map(described));

    far.sort_unstable();
    let stretches = far.chunk_by(|at, next| at + 1 == *next);
    let missing = Json::from_iter(stretches.filter_map(|stretch| {
        let count = stretch.iter().filter(|at| !shown.contains_key(at)).count();
        let (first, last) = (all[stretch[0]].invoked, &all[*stretch.last()?]);
        let last = last.ended.unwrap_or(last.invoked);
        let [from, to] = [first, last].map(|it| us(it.time_ns));
        (count > 0).then(|| json!({ "from": from, "to": to, "first": first.index, "last": last.index, "count": count }))
    }));
    let (mut names, mut before) = (IndexSet::new(), [0; 2]);
    let rows = Json::from_iter(shown.into_iter().map(|(at, (words, note))| {
        row(facts, &all[at], &words, note, &mut before, |name| {
            names.insert_full(name).0
        })
    }));
    json!({ "rows": rows, "names": Vec::from_iter(names), "missing": missing })
}

/// Returns an operation as the script's `decode` reads it. Its index and time count from those of
/// the row `before`, and those of its completion from its own. `name` numbers the texts that recur.
fn row(
    facts: &Facts,
    operation: &Operation,
    words: &str,
    note: Option<String>,
    before: &mut [u64; 2],
    mut name: impl FnMut(String) -> usize,
) -> Json {
    let place = |it: Point| [it.index, facts.clock.ticks(it.time_ns)];
    let since = |from: [u64; 2], to: [u64; 2]| [0, 1].map(|at| to[at].saturating_sub(from[at]));
    let own = place(operation.invoked);
    let begin = since(std::mem::replace(before, own), own);
    let end = operation.ended.map(|it| since(own, place(it)));
    let steps = operation.input.as_list().filter(|_| &*operation.f == "txn");
    let of_steps = (steps.into_iter().flatten()).filter_map(|it| it.as_list()?.get(1));
    let keys = operation.key.iter().chain(of_steps);
    let keys = Vec::from_iter(keys.map(|key| name(key_name(key))));
    let tried =
        (!operation.path.is_empty()).then(|| format!("tried {}", operation.path.join(", ")));
    let detail = [
        operation.error.as_deref(),
        tried.as_deref(),
        note.as_deref(),
    ];
    // A run's client goes on as a new process after each unknown outcome.
    let lane = (facts.clients).map_or(operation.process, |count| operation.process % count);
    let names = [
        &facts.names.client(operation.process),
        &lane.to_string(),
        operation.node.as_deref().unwrap_or(""),
        &Vec::from_iter(detail.into_iter().flatten()).join("; "),
    ];
    let names = names.map(|it| name(text(it, 2 * WHOLE_CHARACTERS)));
    let writes = u8::from(!is_read(operation) && !is_refused(operation));
    let outcome = operation.outcome as u8;
    json!([begin, end, outcome, writes, harmless(words), keys, names])
}

/// Returns what the script calls a key. No two keys have the same name.
pub(super) fn key_name(key: &Value) -> String {
    text(&plain(key), VALUE_CHARACTERS_MAX)
}

/// Divides the run into equal buckets: `[ok, fail, info, final reads, median latency, highest latency]`.
pub(super) fn overview(facts: &Facts) -> Json {
    let bucket_ns = facts.end_ns.saturating_sub(facts.start_ns) / BUCKETS + 1;
    let mut buckets = vec![([0_u64; 4], Vec::new()); BUCKETS as usize];
    for (place, operation) in facts.operations.iter().enumerate() {
        let end_ns = operation.ended.unwrap_or(operation.invoked).time_ns;
        let number = end_ns.saturating_sub(facts.start_ns) / bucket_ns;
        let (counts, latencies) = &mut buckets[number.min(BUCKETS - 1) as usize];
        let is_final = place >= facts.before_final_reads;
        let outcome = operation.outcome as usize;
        counts[if is_final { 3 } else { outcome }] += 1;
        latencies.extend(
            (operation.outcome == Outcome::Ok)
                .then(|| end_ns.saturating_sub(operation.invoked.time_ns)),
        );
    }
    let bucket = |([ok, fail, info, finals], latencies): ([u64; 4], Vec<u64>)| {
        let (median, highest) = Latency::of("", latencies)
            .map(|it| (us(it.p50_ns), us(it.max_ns)))
            .unzip();
        json!([ok, fail, info, finals, median, highest])
    };
    buckets.into_iter().map(bucket).collect()
}

/// Returns when the clients came to rest, and the time and index at which the final reads began.
pub(super) fn ending(facts: &Facts) -> Option<Json> {
    let (workload, finals) = facts.operations.split_at(facts.before_final_reads);
    let first = finals.first()?.invoked;
    let rest_ns = workload
        .iter()
        .filter_map(|it| it.ended)
        .map(|it| it.time_ns)
        .max()?;
    Some(
        json!({ "rest": us(rest_ns.min(first.time_ns)), "reads": us(first.time_ns), "index": first.index }),
    )
}

/// Returns the longest time without an acknowledgement while the workload ran.
pub(super) fn longest_gap(facts: &Facts) -> Option<[u64; 2]> {
    let workload = &facts.operations[..facts.before_final_reads];
    let acknowledged = workload
        .iter()
        .filter(|it| it.outcome == Outcome::Ok)
        .filter_map(|it| it.ended);
    let ends = [workload.first()?.invoked, workload.last()?.invoked];
    let mut times: Vec<u64> = acknowledged.chain(ends).map(|it| it.time_ns).collect();
    times.sort_unstable();
    times
        .windows(2)
        .max_by_key(|pair| pair[1] - pair[0])
        .map(|pair| [pair[0], pair[1]])
}
