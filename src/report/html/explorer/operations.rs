//! The script's operation data: individual operations in columns, and an overall summary.

use std::collections::{HashMap, HashSet};

use checkers::Latency;
use histories::{Operation, Outcome, Value};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::{text, us};
use crate::judge::words::describe_operation;
use crate::report::html::facts::{Facts, plain};

/// A longer history is cut to this many operations around the violation.
const OPERATIONS_MAX: usize = 100_000;
/// The descriptions of all operations share this many characters.
const CHARACTERS: usize = 1_800_000;
/// The number of operations on the violated key that get a long description.
const LONG_DESCRIPTIONS_MAX: usize = 2_000;
const LONG_DESCRIPTION_CHARACTERS: usize = 200;
const BUCKETS: u64 = 600;

/// Operations in invocation order. `index` and `from` are delta-encoded.
#[derive(Default, Serialize)]
pub(super) struct Columns {
    total: usize,
    /// The time range in which all operations are included, in microseconds.
    complete: [f64; 2],
    /// The unit of `from` and `took`. Histories without times count events in nanoseconds.
    unit_ns: u64,
    index: Vec<u64>,
    from: Vec<u64>,
    took: Vec<Option<u64>>,
    process: Vec<u64>,
    outcome: String,
    text: Vec<String>,
    /// These three are positions in `names`.
    key: Vec<usize>,
    node: Vec<usize>,
    detail: Vec<usize>,
    names: Vec<String>,
    #[serde(skip)]
    positions: HashMap<String, usize>,
}

impl Columns {
    pub(crate) fn new(
        facts: &Facts,
        focus_ns: u64,
        key: Option<&Value>,
        marked: &HashSet<u64>,
    ) -> Self {
        let all = &facts.operations;
        let focus = all.partition_point(|it| it.invoked.time_ns < focus_ns);
        let end = (focus + OPERATIONS_MAX / 4)
            .max(OPERATIONS_MAX)
            .min(all.len());
        let window = end.saturating_sub(OPERATIONS_MAX)..end;
        let time_ns = |at: usize| all.get(at).map_or(facts.end_ns, |it| it.invoked.time_ns);
        let mut columns = Columns {
            total: all.len(),
            complete: [
                if window.start == 0 {
                    0.0
                } else {
                    us(time_ns(window.start))
                },
                us(time_ns(end)),
            ],
            unit_ns: if facts.end_ns / 1_000 < all.len() as u64 {
                1
            } else {
                1_000
            },
            ..Columns::default()
        };
        columns.name("");
        let characters = (CHARACTERS / window.len().max(1)).min(LONG_DESCRIPTION_CHARACTERS);
        let (mut before, mut long_count) = ((0, 0), 0);
        for (at, operation) in all.iter().enumerate() {
            let is_of_key = key.is_some()
                && operation.key.as_ref() == key
                && long_count < LONG_DESCRIPTIONS_MAX;
            long_count += usize::from(is_of_key);
            if is_of_key || marked.contains(&operation.invoked.index) {
                columns.push(operation, LONG_DESCRIPTION_CHARACTERS, &mut before);
            } else if window.contains(&at) {
                columns.push(operation, characters, &mut before);
            }
        }
        columns
    }

    fn push(&mut self, operation: &Operation, characters: usize, before: &mut (u64, u64)) {
        // Rounded, as in the rest of the page.
        let unit_ns = self.unit_ns;
        let in_units = |time_ns: u64| time_ns.saturating_add(unit_ns / 2) / unit_ns;
        let (index, from) = (operation.invoked.index, in_units(operation.invoked.time_ns));
        self.index.push(index.saturating_sub(before.0));
        self.from.push(from.saturating_sub(before.1));
        *before = (index, from);
        self.took.push(
            operation
                .ended
                .map(|it| in_units(it.time_ns).saturating_sub(from)),
        );
        self.process.push(operation.process);
        self.outcome
            .push(['0', '1', '2'][operation.outcome as usize]);
        // Numbers are short, and useless when cut.
        let has_text = [&operation.input, &operation.output].iter().any(|it| {
            it.as_list()
                .and_then(<[Value]>::last)
                .unwrap_or(it)
                .as_int()
                .is_none()
                && !matches!(it, Value::Nil | Value::Bool(_))
        });
        self.text.push(text(
            &describe_operation(operation),
            if has_text {
                characters
            } else {
                characters.max(32)
            },
        ));
        let tried =
            (!operation.path.is_empty()).then(|| format!("tried {}", operation.path.join(", ")));
        let detail: Vec<&str> = operation
            .error
            .as_deref()
            .into_iter()
            .chain(tried.as_deref())
            .collect();
        let key = operation
            .key
            .as_ref()
            .map(|key| text(&plain(key), 80))
            .unwrap_or_default();
        let [key, node, detail] = [
            &key,
            operation.node.as_deref().unwrap_or(""),
            &detail.join("; "),
        ]
        .map(|name| self.name(name));
        self.key.push(key);
        self.node.push(node);
        self.detail.push(detail);
    }

    fn name(&mut self, name: &str) -> usize {
        self.positions.get(name).copied().unwrap_or_else(|| {
            self.positions.insert(name.to_owned(), self.names.len());
            self.names.push(text(name, 300));
            self.names.len() - 1
        })
    }
}

/// Divides the run into equal buckets: `[ok, fail, info, final reads, median latency, highest latency]`.
pub(super) fn overview(facts: &Facts) -> Json {
    let bucket_ns = facts.end_ns / BUCKETS + 1;
    let mut buckets = vec![([0_u64; 4], Vec::new()); BUCKETS as usize];
    for (place, operation) in facts.operations.iter().enumerate() {
        let end_ns = operation.ended.unwrap_or(operation.invoked).time_ns;
        let (counts, latencies) = &mut buckets[(end_ns / bucket_ns).min(BUCKETS - 1) as usize];
        let is_final = place >= facts.before_final_reads;
        counts[if is_final {
            3
        } else {
            operation.outcome as usize
        }] += 1;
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
pub(super) fn longest_gap(facts: &Facts) -> Option<[f64; 2]> {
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
        .map(|pair| [us(pair[0]), us(pair[1])])
}
