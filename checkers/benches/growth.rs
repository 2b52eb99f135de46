//! Shows how the time of a check grows with the length of a valid history on one key.
//!
//! Run `cargo bench -p checkers --bench growth`, optionally followed by
//! `-- ROW [UNKNOWN_PERCENT [CLIENTS [SEED]]]`, where `ROW` is `all` or the start of a name. The
//! times are those of the whole check of an in-memory history.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::time::Instant;

use checkers::analyses::{Analysis, AnalysisContext};
use checkers::judge::linearizability;
use checkers::models::ModelOptions;
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Operation, Outcome, Point, Value};
use seeds::{Purpose, Stream};

const LENGTHS: [u64; 3] = [5_000, 50_000, 500_000];
const ACCOUNTS: usize = 8;
const BALANCE: i64 = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Object {
    Log,
    Bank,
    Stack,
    PriorityQueue,
    /// A queue that grows.
    Queue,
    Mutex,
    /// A mutex whose owners keep their names after an unknown outcome.
    NamedMutex,
    FencedLock,
    /// Transactions on five registers at a time.
    Registers,
    /// Transactions on one register.
    Register,
}

/// What judges a history.
#[derive(Clone, Copy)]
enum By {
    Model(&'static str),
    Bank,
    Consistency(&'static str),
}

const ROWS: [(&str, Object, By); 12] = [
    ("append-list", Object::Log, By::Model("append-list")),
    ("bank, model", Object::Bank, By::Model("bank")),
    ("bank, check", Object::Bank, By::Bank),
    ("stack", Object::Stack, By::Model("stack")),
    (
        "priority-queue",
        Object::PriorityQueue,
        By::Model("priority-queue"),
    ),
    ("fifo-queue", Object::Queue, By::Model("fifo-queue")),
    ("mutex", Object::Mutex, By::Model("mutex")),
    (
        "mutex, named owners",
        Object::NamedMutex,
        By::Model("mutex"),
    ),
    (
        "reentrant-mutex",
        Object::Mutex,
        By::Model("reentrant-mutex"),
    ),
    ("fenced-lock", Object::FencedLock, By::Model("fenced-lock")),
    ("causal", Object::Registers, By::Consistency("causal")),
    (
        "monotonic-reads",
        Object::Register,
        By::Consistency("monotonic-reads"),
    ),
];

fn main() {
    let arguments = std::env::args().skip(1);
    let arguments: Vec<String> = arguments.filter(|it| !it.starts_with("--")).collect();
    let number = |place: usize, otherwise: u64| {
        let given = arguments.get(place);
        given.map_or(otherwise, |text| text.parse().expect("a number"))
    };
    let wanted = arguments.first().filter(|name| *name != "all");
    println!(
        "| history | {} |",
        LENGTHS.map(|it| it.to_string()).join(" | ")
    );
    println!("|---|---|---|---|");
    for (name, object, by) in ROWS {
        if wanted.is_some_and(|wanted| !name.starts_with(wanted)) {
            continue;
        }
        let cells = LENGTHS.map(|length| {
            let system = System::new(object, length, number(3, 1));
            let history = system.record(number(1, 2), number(2, 10));
            let began = Instant::now();
            let verdict = judge(&history, object, by);
            assert_ne!(verdict, Verdict::Invalid, "{name} is valid");
            match (verdict, began.elapsed().as_millis()) {
                (Verdict::Valid, ms) => format!("{ms} ms"),
                (verdict, ms) => format!("{verdict} after {ms} ms"),
            }
        });
        println!("| {name} | {} |", cells.join(" | "));
    }
}

fn judge(history: &History, object: Object, by: By) -> Verdict {
    let (operations, limits, cancel) = (history.operations(), Limits::default(), Cancel::new());
    let initial = (object == Object::Bank).then(|| balances([BALANCE; ACCOUNTS]));
    let (analysis, consistency) = match by {
        By::Model(model) => {
            let options = ModelOptions::new(model.parse().expect("a model")).with_initial(initial);
            let judged = linearizability(&operations, &options, &limits, &cancel);
            return judged.expect("a history of the model").check.verdict;
        }
        By::Bank => (Analysis::Bank, Vec::new()),
        By::Consistency(name) => (Analysis::RwRegister, vec![name.parse().expect("a model")]),
    };
    let mut context = AnalysisContext::new(&limits, &cancel);
    (context.initial, context.consistency) = (initial.as_ref(), &consistency);
    analysis.check(&operations, &context).verdict
}

fn balances(held: [i64; ACCOUNTS]) -> Value {
    Value::Map((0..).map(Value::Int).zip(held.map(Value::Int)).collect())
}

/// A correct system. It chooses each operation when that takes effect.
struct System {
    object: Object,
    length: u64,
    chance: Stream,
    /// The number of operations so far, which also serves as a unique value.
    count: i64,
    list: VecDeque<Value>,
    heap: BinaryHeap<Reverse<i64>>,
    accounts: [i64; ACCOUNTS],
    holder: Option<usize>,
    registers: BTreeMap<i64, Value>,
}

impl System {
    fn new(object: Object, length: u64, seed: u64) -> Self {
        System {
            object,
            length,
            chance: Stream::new(seed, Purpose::Client, 0),
            count: 0,
            list: VecDeque::new(),
            heap: BinaryHeap::new(),
            accounts: [BALANCE; ACCOUNTS],
            holder: None,
            registers: BTreeMap::new(),
        }
    }

    /// Lets random clients invoke an operation, have it applied, or see it end.
    fn record(mut self, unknown_percent: u64, clients: u64) -> History {
        let mut processes: Vec<u64> = (0..clients).collect();
        let mut pending: Vec<Option<(Point, Option<Call>)>> = vec![None; clients as usize];
        let (mut operations, mut index) = (Vec::new(), 0);
        let mut left = self.length;
        while (operations.len() as u64) < self.length {
            let client = self.chance.below(clients) as usize;
            let time_ns = 1_000 * index;
            let now = Point { index, time_ns };
            match pending[client].take() {
                None if left == 0 => {}
                None => (pending[client], left, index) = (Some((now, None)), left - 1, index + 1),
                Some((invoked, None)) => {
                    pending[client] = Some((invoked, Some(self.apply(client))))
                }
                Some((invoked, Some((f, input, output)))) => {
                    // A client that has the lock must know it, or nobody would release it.
                    let is_lost = self.chance.chance(unknown_percent, 100);
                    let is_lost = is_lost && self.holder != Some(client);
                    operations.push(Operation {
                        process: processes[client],
                        f: f.into(),
                        key: None,
                        input,
                        output: if is_lost { Value::Nil } else { output },
                        outcome: if is_lost { Outcome::Info } else { Outcome::Ok },
                        invoked,
                        ended: Some(now),
                        node: None,
                        error: None,
                        path: Vec::new(),
                        line: None,
                    });
                    processes[client] += clients * u64::from(is_lost);
                    index += 1;
                }
            }
        }
        operations.sort_unstable_by_key(|operation| operation.invoked.index);
        History::from_operations(&operations)
    }

    fn apply(&mut self, client: usize) -> Call {
        use Value::Nil;
        self.count += 1;
        let (unique, is_update) = (Value::Int(self.count), self.chance.chance(1, 2));
        let put = |f, list: &mut VecDeque<Value>| {
            list.push_back(unique.clone());
            (f, unique.clone(), Nil)
        };
        match self.object {
            Object::Log if (self.count as u64).is_multiple_of(self.length / 10) => {
                ("read", Nil, Value::List(self.list.clone().into()))
            }
            Object::Log => put("append", &mut self.list),
            Object::Stack if is_update => put("push", &mut self.list),
            Object::Stack => ("pop", Nil, self.list.pop_back().unwrap_or_default()),
            Object::Queue if self.chance.chance(3, 5) => put("enqueue", &mut self.list),
            Object::Queue => ("dequeue", Nil, self.list.pop_front().unwrap_or_default()),
            Object::PriorityQueue if is_update => {
                let number = self.chance.below(1_000_000_000) as i64;
                self.heap.push(Reverse(number));
                ("push", number.into(), Nil)
            }
            Object::PriorityQueue => ("pop", Nil, self.heap.pop().map_or(Nil, |it| it.0.into())),
            Object::Bank if is_update => self.transfer(),
            Object::Bank => ("read", Nil, balances(self.accounts)),
            Object::Mutex | Object::FencedLock => self.lock(client, Nil),
            Object::NamedMutex => self.lock(client, Value::Int(client as i64)),
            Object::Registers => self.transact(5 * (self.count / 100), 5, 4),
            Object::Register => self.transact(0, 1, 1),
        }
    }

    fn transfer(&mut self) -> Call {
        let from = self.chance.below(ACCOUNTS as u64) as usize;
        let to = (from + 1 + self.chance.below(ACCOUNTS as u64 - 1) as usize) % ACCOUNTS;
        let amount = 1 + self.chance.below(5) as i64;
        let is_covered = self.accounts[from] >= amount;
        if is_covered {
            self.accounts[from] -= amount;
            self.accounts[to] += amount;
        }
        let input = [("from", from as i64), ("to", to as i64), ("amount", amount)];
        let input = input.map(|(name, number)| (name.into(), number.into()));
        ("transfer", Value::Map(input.into()), is_covered.into())
    }

    fn lock(&mut self, client: usize, name: Value) -> Call {
        if self.holder.take_if(|holder| *holder == client).is_some() {
            return ("release", name, true.into());
        }
        let is_granted = *self.holder.get_or_insert(client) == client;
        match is_granted && self.object == Object::FencedLock {
            true => ("acquire", name, self.count.into()),
            false => ("acquire", name, is_granted.into()),
        }
    }

    /// Reads or writes up to `steps_max` times, among `keys` keys from `first` on.
    fn transact(&mut self, first: i64, keys: u64, steps_max: u64) -> Call {
        let (mut input, mut output) = (Vec::new(), Vec::new());
        for step in 0..=self.chance.below(steps_max) as i64 {
            let key = first + self.chance.below(keys) as i64;
            let held = self.registers.entry(key).or_default();
            let (f, asked) = match self.chance.chance(1, 2) {
                true => ("r", Value::Nil),
                false => {
                    *held = Value::Int(self.count * steps_max as i64 + step);
                    ("w", held.clone())
                }
            };
            input.push(Value::List(vec![f.into(), key.into(), asked]));
            output.push(Value::List(vec![f.into(), key.into(), held.clone()]));
        }
        ("txn", input.into(), output.into())
    }
}

/// The name, the argument and the result of an operation.
type Call = (&'static str, Value, Value);
