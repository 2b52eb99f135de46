//! A list to which elements are appended, and which is read as a whole.

mod things;

use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::FxHashMap;

use super::reads_from;
use super::reveal::{self, Step};
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Interval, Marks, Model, ModelError, NilReads, Recorded, RegisterView, brief, key_of, show,
};

pub(super) static APPEND_LIST: Descriptor = Descriptor {
    name: "append-list",
    build: |initial, nil_reads| Ok(Erased::new(AppendList::new(initial, nil_reads)?)),
    object: Object::List,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read"],
    easier: "elements that are appended only once",
};

/// The model `append-list`: each key holds a list, initially empty.
///
/// If every element that was read was appended only once, reads reveal the order of the appends.
/// The history is then checked as a register history, in time linear in the total size of the
/// reads. If elements repeat, the search decides it.
#[derive(Debug, Clone)]
pub struct AppendList {
    initial: Arc<[Value]>,
    nil_reads: NilReads,
}

impl AppendList {
    /// Creates the model. Lists start as the list `initial`, or empty if it is `None` or nil.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let elements = |list: &Value| list.as_list().map(Arc::from);
        let initial = parse_initial("append-list", initial, "a list of elements", elements)?;
        Ok(AppendList { initial, nil_reads })
    }
}

impl Model for AppendList {
    type State = Arc<[Value]>;
    type Op = AppendListOp;

    fn name(&self) -> &'static str {
        APPEND_LIST.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<AppendListOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        match &*operation.f {
            "append" => Ok(Some(AppendListOp::Append(operation.update()?.clone()))),
            "read" => match operation.read(self.nil_reads)? {
                None => Ok(None),
                Some(Value::Nil) => Ok(Some(AppendListOp::Read([].into()))),
                Some(Value::List(found)) => Ok(Some(AppendListOp::Read(found[..].into()))),
                Some(_) => Err(operation.bad_result("a list of elements, or nil for an empty one")),
            },
            _ => Err(operation.unknown("append or read")),
        }
    }

    fn part(&self, operation: &Operation, _op: &AppendListOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Arc<[Value]> {
        Arc::clone(&self.initial)
    }

    fn step(&self, state: &Arc<[Value]>, op: &AppendListOp) -> Option<Arc<[Value]>> {
        match op {
            AppendListOp::Append(element) => Some(state.iter().chain([element]).cloned().collect()),
            AppendListOp::Read(found) => (state == found).then(|| Arc::clone(state)),
            AppendListOp::Shows { of, found } => state
                .iter()
                .filter(|element| of.contains(element))
                .eq(found.iter())
                .then(|| Arc::clone(state)),
        }
    }

    fn is_observer(&self, op: &AppendListOp) -> bool {
        !matches!(op, AppendListOp::Append(_))
    }

    /// A component is one element, or a pair of elements and their order.
    fn things(&self, ops: &[&AppendListOp], among: &[&AppendListOp]) -> Vec<Value> {
        things::of(&self.initial, ops, among)
    }

    /// Keeps only the given elements of a read, in order.
    fn aspect(&self, op: &AppendListOp, thing: &Value) -> Option<AppendListOp> {
        let of = thing.as_list()?;
        match op {
            AppendListOp::Append(element) => of.contains(element).then(|| op.clone()),
            AppendListOp::Read(found) => {
                let found = found.iter().filter(|element| of.contains(element));
                Some(AppendListOp::Shows {
                    of: of.into(),
                    found: found.cloned().collect(),
                })
            }
            AppendListOp::Shows { .. } => None,
        }
    }

    /// Drops an open append if no completed read found its element: no read can have followed it.
    fn unobserved(
        &self,
        _starts: &[Self::State],
        completed: &[&AppendListOp],
        open: &[&AppendListOp],
    ) -> Vec<bool> {
        reads_from::unobserved(completed, open, AppendListOp::found, AppendListOp::appended)
    }

    fn register_view(
        &self,
        initial: &Arc<[Value]>,
        history: &[Interval<AppendListOp>],
    ) -> Option<RegisterView> {
        let mut numbers: FxHashMap<&Value, u32> = FxHashMap::default();
        let mut number = |element| {
            let next = numbers.len() as u32;
            *numbers.entry(element).or_insert(next)
        };
        // The reads must all be full reads, or all be projected onto the same elements.
        let mut reads = history.iter().filter_map(|interval| match &interval.op {
            AppendListOp::Append(_) => None,
            AppendListOp::Read(_) => Some(None),
            AppendListOp::Shows { of, .. } => Some(Some(of)),
        });
        let of = reads.next().flatten();
        if !reads.all(|other| other == of) {
            return None;
        }
        let is_seen = |element: &&Value| of.is_none_or(|of| of.contains(element));
        let start: Vec<u32> = initial.iter().filter(is_seen).map(&mut number).collect();
        let mut elements: Vec<u32> = Vec::new();
        let mut spans = Vec::with_capacity(history.len());
        for Interval { op, .. } in history {
            if !op.appended().iter().all(is_seen) {
                return None;
            }
            let from = elements.len();
            elements.extend(op.appended().into_iter().chain(op.found()).map(&mut number));
            spans.push(from..elements.len());
        }
        let steps = history.iter().zip(spans).map(|(interval, span)| {
            let step = match interval.op.appended() {
                Some(_) => Step::Append(&elements[span]),
                None => Step::Find(Some(&elements[span])),
            };
            Interval {
                op: step,
                begins: interval.begins,
                ends: interval.ends,
            }
        });
        reveal::view(Some(&start), steps)
    }

    fn state_bytes(&self, state: &Arc<[Value]>) -> usize {
        size_of::<Arc<[Value]>>() + size_of_val::<[Value]>(state)
    }

    fn describe(&self, op: &AppendListOp) -> String {
        match op {
            AppendListOp::Append(element) => format!("append of {}", show(element)),
            AppendListOp::Read(found) => format!("read of {}", show_list(found)),
            AppendListOp::Shows { of, found } => show_of(of, found),
        }
    }

    fn describe_state(&self, state: &Arc<[Value]>) -> String {
        match state.is_empty() {
            true => "the list is empty".to_owned(),
            false => format!("the list is {}", show_list(state)),
        }
    }

    /// A projected read has no mark, because it does not show the whole list.
    fn marks(&self, op: &AppendListOp) -> Option<(Value, Marks)> {
        let marks = match op {
            AppendListOp::Shows { .. } => return None,
            AppendListOp::Append(element) => Marks::Adds(element.clone()),
            AppendListOp::Read(found) => Marks::Finds {
                elements: found.to_vec(),
                in_order: true,
            },
        };
        Some((Value::Nil, marks))
    }

    fn lacks(&self, observation: &AppendListOp, update: &AppendListOp) -> bool {
        match (observation, update) {
            (AppendListOp::Read(found), AppendListOp::Append(element)) => !found.contains(element),
            (AppendListOp::Shows { of, found }, AppendListOp::Append(element)) => {
                of.contains(element) && !found.contains(element)
            }
            _ => false,
        }
    }
}

/// Describes a read projected onto one or two elements.
fn show_of(of: &[Value], found: &[Value]) -> String {
    match (of, found) {
        ([one], []) => format!("read without {}", show(one)),
        ([one], [_]) => format!("read with {}", show(one)),
        ([one, other], []) => format!("read without {} and {}", show(one), show(other)),
        ([one, other], [found]) => {
            let lacked = if found == one { other } else { one };
            format!("read with {} and without {}", show(found), show(lacked))
        }
        ([_, _], [first, second]) if first != second => {
            format!("read with {} before {}", show(first), show(second))
        }
        _ => {
            let found: Vec<String> = found.iter().map(show).collect();
            format!("read with {}", found.join(" and then "))
        }
    }
}

fn show_list(elements: &[Value]) -> String {
    let words = Vec::from_iter(elements.iter().map(Value::to_string));
    format!("[{}]", brief(&words.join(" ")))
}

/// An operation on a list.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum AppendListOp {
    /// Put this element at the end.
    Append(Value),
    /// Found these elements.
    Read(Arc<[Value]>),
    /// A read projected onto a few elements.
    Shows {
        /// The elements that it is projected onto.
        of: Arc<[Value]>,
        /// Their occurrences in the read, in order.
        found: Arc<[Value]>,
    },
}

impl AppendListOp {
    /// Returns the element of an append.
    fn appended(&self) -> Option<&Value> {
        match self {
            AppendListOp::Append(element) => Some(element),
            AppendListOp::Read(_) | AppendListOp::Shows { .. } => None,
        }
    }

    /// Returns the elements that it found.
    fn found(&self) -> &[Value] {
        match self {
            AppendListOp::Append(_) => &[],
            AppendListOp::Read(found) | AppendListOp::Shows { found, .. } => found,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engines::oracle;
    use crate::engines::registers::{self, RegisterHistory};
    use crate::model::numbered::Numbered;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::{chance, each_history, judge_rows, random_intervals, samples};
    use Verdict::{Invalid, Valid};

    const NODES_MAX: u64 = 10_000_000;

    fn list() -> AppendList {
        AppendList::new(None, NilReads::default()).unwrap()
    }

    #[test]
    fn append_list_histories() {
        judge_rows(
            &ModelOptions::new(ModelKind::AppendList),
            &[
                ("append 1 -> nil; append 2 -> 2; read nil -> [1 2]", Valid),
                ("read nil -> []; read nil -> nil", Valid),
                (
                    "append 1 -> true; append 2 -> nil; read nil -> [2 1]",
                    Invalid,
                ),
                ("append 1 -> nil; read nil -> []", Invalid),
                ("append 1 -> nil; read nil -> [1 2]", Invalid),
                ("read nil -> [1]; append 1 -> nil", Invalid),
                (
                    "append 1 -> ? @0 ?; 1 read nil -> [1] @1 2; 1 read nil -> [] @3 4",
                    Invalid,
                ),
                (
                    "append 1 -> ? @0 ?; 1 read nil -> [] @1 2; 1 read nil -> [1] @3 4",
                    Valid,
                ),
                ("append 1 -> x; read nil -> [1]", Invalid),
                (
                    "0 append 1 -> nil @0 9; 1 append 2 -> nil @1 8; 2 read nil -> [1] @2 3; \
                     2 read nil -> [2 1] @4 5",
                    Invalid,
                ),
                // The search decides histories with repeated elements.
                ("append 1 -> nil; append 1 -> nil; read nil -> [1 1]", Valid),
                ("append 1 -> nil; append 1 -> nil; read nil -> [1]", Invalid),
            ],
        );
    }

    #[test]
    fn malformed_input_is_refused() {
        let rows = [
            (
                "append 1 -> 7",
                "operation 0 has append with the argument 1 and the result 7, but the model \
                 append-list expects nil, true or the argument (fail is for what did not take \
                 effect)",
            ),
            (
                "read nil -> 7",
                "operation 0 has read with the result 7, but the model append-list expects a \
                 list of elements, or nil for an empty one",
            ),
            (
                "pop nil -> 7",
                "operation 0 has an operation \"pop\", but the model append-list expects append \
                 or read",
            ),
        ];
        for (row, expected) in rows {
            let refused = list().parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
        assert!(AppendList::new(Some(&Value::Int(1)), NilReads::default()).is_err());
    }

    /// Checks the view against the oracle. Returns whether a view exists and whether the history is
    /// linearizable.
    fn compare(intervals: &[Interval<AppendListOp>]) -> (bool, bool) {
        let model = list();
        let initial = model.initial(None);
        let expected = oracle::is_linearizable(&model, &initial, intervals, NODES_MAX).unwrap();
        let Some(view) = model.register_view(&initial, intervals) else {
            return (false, expected);
        };
        let history = RegisterHistory::from_view(&view, intervals);
        let accesses: Vec<_> = (intervals.iter().zip(&view.accesses))
            .map(|(interval, &op)| Interval {
                op,
                begins: interval.begins,
                ends: interval.ends,
            })
            .collect();
        let viewed = oracle::is_linearizable(&Numbered, &0, &accesses, NODES_MAX).unwrap();
        assert_eq!(viewed, expected, "{intervals:#?} {view:#?}");
        // Elements that were read are appended once, so the zones algorithm applies too.
        let zones = registers::zones::decide(&history).unwrap();
        let zones = zones == registers::zones::Zones::Linearizable;
        assert_eq!(zones, expected, "{intervals:#?} {view:#?}");
        (true, expected)
    }

    /// Goal: the work on a long list stays within the limit of the view.
    #[test]
    fn a_long_list_has_a_view() {
        let elements: Vec<i64> = (0..70_000).collect();
        let appends = elements
            .iter()
            .map(|it| AppendListOp::Append(Value::Int(*it)));
        let ops = (0..).zip(appends.chain([read(&elements)]));
        let interval = |(at, op): (u64, _)| Interval {
            op,
            begins: 2 * at,
            ends: Some(2 * at + 1),
        };
        let history: Vec<_> = ops.map(interval).collect();
        assert!(list().register_view(&Arc::default(), &history).is_some());
    }

    fn read(elements: &[i64]) -> AppendListOp {
        AppendListOp::Read(elements.iter().copied().map(Value::Int).collect())
    }

    #[test]
    #[ignore = "slow"]
    fn small_histories_have_the_verdicts_of_their_views() {
        let mut ops: Vec<AppendListOp> = (1..=3)
            .map(|element| AppendListOp::Append(Value::Int(element)))
            .collect();
        let reads: [&[i64]; 7] = [&[], &[1], &[2], &[1, 2], &[2, 1], &[1, 1], &[1, 2, 3]];
        ops.extend(reads.into_iter().map(read));
        let mut seen = [0_u32; 4];
        for (count, stride) in [(3, 1), (4, 47)] {
            each_history(count, stride, &ops, |_, intervals| {
                let (view, valid) = compare(intervals);
                seen[usize::from(view) * 2 + usize::from(valid)] += 1;
            });
        }
        assert!(seen.iter().all(|seen| *seen > 300), "{seen:?}");
    }

    #[test]
    fn random_histories_have_the_verdicts_of_their_views() {
        let mut chance = chance(5);
        let mut seen = [0_u32; 4];
        for _ in 0..4_000 {
            let count = 3 + chance.below(9) as usize;
            let width = 1 + chance.below(5) as usize;
            let mut contents: Vec<i64> = Vec::new();
            let repeats = chance.chance(1, 8);
            let intervals = random_intervals(&mut chance, count, width, |chance| {
                if chance.chance(1, 2) {
                    let element = match repeats {
                        true => chance.below(4) as i64,
                        false => contents.len() as i64,
                    };
                    contents.push(element);
                    return AppendListOp::Append(Value::Int(element));
                }
                let mut found = contents.clone();
                if chance.chance(1, 4) && found.len() > 1 {
                    let last = found.len() - 1;
                    found.swap(last, last - 1);
                }
                found.truncate(found.len() - chance.below(3).min(found.len() as u64) as usize);
                read(&found)
            });
            let (view, valid) = compare(&intervals);
            seen[usize::from(view) * 2 + usize::from(valid)] += 1;
        }
        assert!(seen[2] > 500 && seen[3] > 500, "{seen:?}");
    }
}
