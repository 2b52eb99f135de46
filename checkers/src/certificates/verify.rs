//! The verifier: small, and independent of everything that finds orders.

use histories::{Operation, Operations, Outcome, Point, Value};
use indexmap::{IndexMap, IndexSet};
use petgraph::unionfind::UnionFind;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::format::PartOrder;
use crate::judge::JudgeError;
use crate::model::{Model, ModelError};

/// A summary of an accepted certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Accepted {
    /// The number of operations in all orders.
    pub placed: u64,
    /// How many parts (keys) there are.
    pub parts: u64,
}

/// Why a certificate was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError<E> {
    /// The certificate does not prove the history linearizable.
    #[error(transparent)]
    Refused(Refusal),
    /// The model cannot interpret the history.
    #[error(transparent)]
    Judge(JudgeError),
    /// The certificate cannot be read.
    #[error("{0}")]
    Read(E),
}

/// Where and why a certificate is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {why}")]
pub struct Refusal {
    /// The line number. The header is line 1. A missing part is reported one past the last line.
    pub line: u64,
    /// The reason for the refusal.
    pub why: Refused,
}

/// Why a certificate is refused. Operations are named by the indexes of their invocations.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The certificate was made with a different model or different model options.
    #[error("the {what} of the certificate is {found}, that of this check {asked}")]
    OtherCheck {
        /// The setting that differs.
        what: &'static str,
        /// Its value in the certificate.
        found: String,
        /// Its value in this check.
        asked: String,
    },
    /// The certificate belongs to a different history.
    #[error("the certificate is of another history, or of this one read with other options")]
    OtherHistory,
    /// The history has no such part.
    #[error("the history has no part {0}")]
    NoSuchPart(String),
    /// The part has more than one order.
    #[error("there is an order for the part {0} already")]
    PartTwice(String),
    /// The part has no order.
    #[error("there is no order for the part {0}")]
    PartMissing(String),
    /// No operation has this index.
    #[error("the history has no operation {0}")]
    NoSuchOperation(u64),
    /// A failed operation is in the order.
    #[error("operation {0} failed, so it must not be in an order")]
    Failed(u64),
    /// The order contains an operation that the model ignores.
    #[error("operation {0} does not constrain the model, so it must not be in an order")]
    SaysNothing(u64),
    /// The order contains an operation of a different part.
    #[error("operation {0} belongs to another part")]
    OtherPart(u64),
    /// An operation is in the order twice.
    #[error("operation {0} is there twice")]
    Twice(u64),
    /// A completed operation is not in the order.
    #[error("operation {0} completed, but is missing")]
    Missing(u64),
    /// The order contradicts real time.
    #[error("operation {index} ended before operation {before} began, which is placed before it")]
    TooLate {
        /// The operation that comes too late.
        index: u64,
        /// An operation that is placed before it but began after it completed.
        before: u64,
    },
    /// The model does not allow the operation at this point in the order.
    #[error("operation {index}, {what}, cannot happen there: {state}")]
    Impossible {
        /// The operation.
        index: u64,
        /// A description of the operation.
        what: String,
        /// A description of the state at this point.
        state: String,
    },
}

/// When an operation ran, and by whom.
#[derive(Debug, Clone, Copy)]
struct Span {
    process: u64,
    invoked: Point,
    /// `None` if its outcome is unknown, so that it may be left out of the order.
    ended: Option<Point>,
}

#[derive(Debug)]
struct Part<Op> {
    key: Option<Value>,
    /// The operations that constrain the model, sorted by invocation index.
    calls: Vec<(Span, Op)>,
    is_ordered: bool,
}

/// Checks orders one after another, so that they need not be in memory together.
#[derive(Debug)]
pub struct Verifier<'m, M: Model> {
    model: &'m M,
    parts: Vec<Part<M::Op>>,
    /// Maps a part's name in the certificate to its number.
    names: FxHashMap<Option<String>, usize>,
    /// The invocation index and the outcome of each operation that is in no part.
    ignored: Vec<(u64, Outcome)>,
    line: u64,
    placed: u64,
}

impl<'m, M: Model> Verifier<'m, M> {
    /// Creates a verifier for this history.
    ///
    /// # Errors
    ///
    /// Fails if the model cannot interpret an operation.
    pub fn new(model: &'m M, operations: &Operations<'_>) -> Result<Self, ModelError> {
        let (mut keys, mut calls, mut ignored) = (Keys::default(), Vec::new(), Vec::new());
        for operation in operations {
            let Some(op) = parse(model, &operation)? else {
                ignored.push((operation.invoked.index, operation.outcome));
                continue;
            };
            let key = keys.add(model.part(&operation, &op), model.joins(&operation, &op));
            let span = Span {
                process: operation.process,
                invoked: operation.invoked,
                ended: operation.ended.filter(|_| operation.outcome == Outcome::Ok),
            };
            calls.push((key, span, op));
        }
        calls.sort_by_key(|(_, span, _)| span.invoked.index);
        let parts = keys.parts(calls);
        // If two parts ever had the same name, one would be reported as missing.
        let names = parts.iter().map(|part| name(part.key.as_ref()));
        Ok(Verifier {
            model,
            names: names.zip(0..).collect(),
            parts,
            ignored,
            line: 1,
            placed: 0,
        })
    }

    /// Checks the next order.
    ///
    /// # Errors
    ///
    /// Fails if the order is refused.
    pub fn check(&mut self, order: &PartOrder) -> Result<(), Refusal> {
        self.line += 1;
        self.check_order(order).map_err(|why| Refusal {
            line: self.line,
            why,
        })
    }

    /// Checks that no part is missing, after the last order.
    ///
    /// # Errors
    ///
    /// Fails if a part has no order.
    pub fn finish(self) -> Result<Accepted, Refusal> {
        match self.parts.iter().find(|part| !part.is_ordered) {
            Some(part) => Err(Refusal {
                line: self.line + 1,
                why: Refused::PartMissing(shown(&name(part.key.as_ref()))),
            }),
            None => Ok(Accepted {
                placed: self.placed,
                parts: self.parts.len() as u64,
            }),
        }
    }

    fn check_order(&mut self, order: &PartOrder) -> Result<(), Refused> {
        let Some(&number) = self.names.get(&order.part) else {
            return Err(Refused::NoSuchPart(shown(&order.part)));
        };
        if std::mem::replace(&mut self.parts[number].is_ordered, true) {
            return Err(Refused::PartTwice(shown(&order.part)));
        }
        let part = &self.parts[number];
        let spans: Vec<Span> = part.calls.iter().map(|(span, _)| *span).collect();
        let times = logical_times(&spans);
        let mut is_placed = vec![false; spans.len()];
        let mut state = self.model.initial(part.key.as_ref());
        // The latest invocation among the operations placed so far.
        let mut last_begun = (0, 0);
        for &index in &order.order {
            let call = part.find(index).ok_or_else(|| self.why_not_here(index))?;
            if std::mem::replace(&mut is_placed[call], true) {
                return Err(Refused::Twice(index));
            }
            let ((begins, ends), (_, op)) = (times[call], &part.calls[call]);
            if ends < last_begun.0 {
                let before = last_begun.1;
                return Err(Refused::TooLate { index, before });
            }
            last_begun = last_begun.max((begins, index));
            let next = self.model.step(&state, op);
            state = next.ok_or_else(|| Refused::Impossible {
                index,
                what: self.model.describe(op),
                state: self.model.describe_state(&state),
            })?;
        }
        self.placed += order.order.len() as u64;
        let mut calls = spans.iter().zip(is_placed);
        match calls.find(|(span, is_placed)| span.ended.is_some() && !is_placed) {
            Some((missing, _)) => Err(Refused::Missing(missing.invoked.index)),
            None => Ok(()),
        }
    }

    /// Says why the part that is being ordered has no operation with this index.
    fn why_not_here(&self, index: u64) -> Refused {
        match self.ignored.iter().find(|(ignored, _)| *ignored == index) {
            Some((_, Outcome::Fail)) => Refused::Failed(index),
            Some(_) => Refused::SaysNothing(index),
            None if self.parts.iter().any(|it| it.find(index).is_some()) => {
                Refused::OtherPart(index)
            }
            None => Refused::NoSuchOperation(index),
        }
    }
}

impl<Op> Part<Op> {
    fn find(&self, index: u64) -> Option<usize> {
        let invoked = |(span, _): &(Span, Op)| span.invoked.index;
        self.calls.binary_search_by_key(&index, invoked).ok()
    }
}

/// Returns the logical times between which each operation of a part takes effect. Completions are
/// odd and invocations are even, so a completion never ties with an invocation.
///
/// Events are ordered by index, but the true order of events from different processes with the
/// same timestamp is unknown. So an invocation moves before all events with its timestamp. It
/// never moves before its own process's last completion, because a client knows the order of
/// its own operations.
fn logical_times(spans: &[Span]) -> Vec<(u64, u64)> {
    let mut events = Vec::with_capacity(2 * spans.len());
    for (call, span) in spans.iter().enumerate() {
        events.push((span.invoked, false, call));
        events.extend(span.ended.map(|ended| (ended, true, call)));
    }
    events.sort_by_key(|(at, ends, _)| (at.index, *ends));
    let mut times = vec![(0, u64::MAX); spans.len()];
    let mut last_return: FxHashMap<u64, u64> = FxHashMap::default();
    let mut position = 0;
    for tied in events.chunk_by(|(one, ..), (other, ..)| one.time_ns == other.time_ns) {
        let first = 2 * position;
        last_return.clear();
        for &(_, ends, call) in tied {
            let process = spans[call].process;
            if ends {
                times[call].1 = 2 * position + 1;
                last_return.insert(process, times[call].1);
            } else {
                times[call].0 = last_return.get(&process).map_or(first, |end| end + 1);
            }
            position += 1;
        }
    }
    times
}

/// The keys of the history in order of appearance, and the links between them.
#[derive(Debug, Default)]
struct Keys {
    keys: IndexSet<Value, FxBuildHasher>,
    links: UnionFind<usize>,
    /// Whether an operation touches all keys, which makes the history a single part.
    is_whole: bool,
}

impl Keys {
    /// Links the keys that one operation touches, and returns the number of the first.
    fn add(&mut self, key: Option<Value>, others: Vec<Value>) -> usize {
        self.is_whole |= key.is_none();
        let number = self.number(key.unwrap_or_default());
        for other in others {
            let other = self.number(other);
            self.links.union(number, other);
        }
        number
    }

    fn number(&mut self, key: Value) -> usize {
        match self.keys.insert_full(key) {
            (_, true) => self.links.new_set(),
            (number, false) => number,
        }
    }

    /// Divides the calls by key number. A part with several linked keys has a list as its key.
    fn parts<Op>(self, calls: Vec<(usize, Span, Op)>) -> Vec<Part<Op>> {
        let root = |key| (!self.is_whole).then(|| self.links.find(key));
        let mut parts: IndexMap<_, (Vec<Value>, Vec<_>), FxBuildHasher> = IndexMap::default();
        for (number, key) in self.keys.into_iter().enumerate() {
            parts.entry(root(number)).or_default().0.push(key);
        }
        for (key, span, op) in calls {
            parts[&root(key)].1.push((span, op));
        }
        let part = |(mut keys, calls): (Vec<Value>, _)| Part {
            key: match keys.len() {
                _ if self.is_whole => None,
                1 => keys.pop(),
                _ => Some(Value::List(keys)),
            },
            calls,
            is_ordered: false,
        };
        parts.into_values().map(part).collect()
    }
}

/// Parses an operation. Returns `None` if it failed or constrains nothing.
fn parse<M: Model>(model: &M, operation: &Operation) -> Result<Option<M::Op>, ModelError> {
    if operation.outcome == Outcome::Fail {
        return Ok(None);
    }
    if let Some(ended) = operation.ended
        && ended.index < operation.invoked.index
    {
        return Err(ModelError::new(
            model.name(),
            operation,
            format!("its end (event {}) before its beginning", ended.index),
            "every operation to begin before it ends",
        ));
    }
    model.parse(operation)
}

/// Returns a part's name in a certificate.
fn name(key: Option<&Value>) -> Option<String> {
    key.map(ToString::to_string)
}

/// Returns a part's name in a message.
fn shown(name: &Option<String>) -> String {
    name.clone().unwrap_or_else(|| "(the whole)".to_owned())
}
