//! Clients that run list-append transactions. The checker of
//! `whitewater run --workload list-append` verifies strict serializability.

use checkers::analyses::{Analysis, AnalysisContext};
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Outcome, Point, Value};
use raft_kv::kv::{RequestNumber, Step};
use raft_kv::raft::Chance;
use raft_kv::replica::Call;

use crate::clients::{Client, Fate, KEYS, Operation};

const STEPS_MAX: u64 = 4;
/// Each client moves to new keys after this many transactions, so that lists stay short.
const TRANSACTIONS_PER_KEY: u64 = 30;

impl Client {
    pub(crate) fn next_transaction(&mut self, chance: &mut Chance, now: u64) {
        let request = self.next_request();
        let RequestNumber { session, number } = request;
        let steps = (0..=chance.below(STEPS_MAX)).map(|step| {
            let (slot, age) = (chance.below(KEYS), number / TRANSACTIONS_PER_KEY);
            let key = format!("list{slot}.{age}");
            match chance.below(2) {
                0 => Step::Get(key),
                _ => Step::Append(key, format!("{session}{number:05}{step} ")),
            }
        });
        let call = Call::Transact(steps.collect(), Some(request));
        self.operation = Some(Operation::new(String::new(), None, call, now));
    }
}

/// Checks that a correct store could have given these answers.
pub(crate) fn check(history: &[Operation]) -> Result<(), String> {
    let numbered = (0..).zip(history);
    let transactions = numbered.filter_map(|(number, done)| transaction(number, done));
    let history = History::from_operations(&transactions.collect::<Vec<_>>());
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let context = AnalysisContext::new(&limits, &cancel);
    let check = Analysis::ListAppend.check(&history.operations(), &context);
    match check.verdict {
        Verdict::Valid => Ok(()),
        _ => Err(format!("{}: {:?}", check.verdict, check.reason)),
    }
}

/// Converts a transaction to a history operation. Returns `None` for other calls.
fn transaction(number: u64, done: &Operation) -> Option<histories::Operation> {
    let Call::Transact(steps, _) = &done.call else {
        return None;
    };
    let mut reads = done.reads.iter();
    let asked = steps.iter().map(|step| as_value(step, None));
    let found = steps.iter().map(|step| match step {
        Step::Get(_) => as_value(step, reads.next()?.as_deref()),
        _ => as_value(step, None),
    });
    let at = |index| Point {
        index,
        time_ns: index * 1_000,
    };
    Some(histories::Operation {
        // An abandoned transaction has no known end, so each transaction gets its own process.
        process: number,
        f: "txn".into(),
        key: None,
        input: Value::List(asked.collect::<Option<_>>()?),
        output: match done.fate {
            Fate::Ok => Value::List(found.collect::<Option<_>>()?),
            Fate::Open | Fate::Never => Value::Nil,
        },
        outcome: match done.fate {
            Fate::Ok => Outcome::Ok,
            Fate::Never => Outcome::Fail,
            Fate::Open => Outcome::Info,
        },
        invoked: at(done.invoked),
        ended: Some(at(done.completed)),
        node: None,
        error: None,
        path: Vec::new(),
        line: None,
    })
}

fn as_value(step: &Step, found: Option<&str>) -> Option<Value> {
    let list = |text: &str| {
        let elements = text.split_whitespace().map(|it| it.parse().map(Value::Int));
        elements.collect::<Result<_, _>>().ok().map(Value::List)
    };
    let (f, value) = match step {
        Step::Get(_) => ("r", found.map_or(Some(Value::Nil), list)?),
        Step::Append(_, element) => ("append", Value::Int(element.trim_end().parse().ok()?)),
        Step::Put(..) => return None,
    };
    Some(Value::List(vec![f.into(), step.key().into(), value]))
}
