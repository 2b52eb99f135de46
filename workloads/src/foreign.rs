//! The workloads of Maelstrom and Jepsen: the form of their operations, their start, their final
//! reads and their checks. `check` judges their histories by these rows, and so does a live run.

use checkers::analyses::Analysis::{self, *};
use checkers::models::ModelKind::{self, *};

use Tool::{Jepsen, Maelstrom};

/// A workload of another tool.
#[derive(Debug, PartialEq, Eq)]
pub struct Row {
    /// Whose it is.
    pub tool: Tool,
    /// Its name, and then the other names that test suites give it.
    pub names: &'static [&'static str],
    /// The names of its operations.
    pub operations: &'static [&'static str],
    /// What their values are like, where workloads share those names.
    pub shape: Shape,
    /// Whether such operations mean this workload, if the test does not name one.
    pub is_usual: bool,
    /// Keys that its checker writes into `results.edn`, and others for these operations do not.
    pub signs: &'static [&'static str],
    /// The model that its checker searches by.
    pub model: Option<ModelKind>,
    /// The checks that its checker makes. With no model either, Whitewater lacks that checker.
    pub checks: &'static [Analysis],
    /// The checks of `whitewater maelstrom`. A stored run must pass them too.
    pub live: &'static [Analysis],
    /// What else must be known to read its history.
    pub habit: Option<Habit>,
}

/// The tool that a workload belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    /// Maelstrom.
    Maelstrom,
    /// Jepsen, or a test suite that uses it.
    Jepsen,
}

/// The values of a workload's operations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// Anything but transactions.
    Plain,
    /// Reads return collections.
    Lists,
    /// Reads return numbers.
    Numbers,
    /// Transactions, whose steps have these names.
    Steps(&'static [&'static str]),
}

/// How a workload differs from one that starts empty and whose operations say all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Habit {
    /// The nodes are left to converge, and then each client reads once more.
    FinalReads,
    /// The errors for a missing key and for another value say what the node found.
    ErrorsObserve,
    /// No client writes 0, which many nodes return for a missing key.
    ZeroIsMissing,
    /// Each test chooses what its registers start as: mostly nil, and sometimes 0.
    OwnStart,
    /// The lock has no owner, so any process may release it.
    AnyoneReleases,
}

const REGISTER: &[&str] = &["read", "write", "cas"];
const ADD: &[&str] = &["add", "read"];
const TXN: &[&str] = &["txn", "read", "write"];
const QUEUE: &[&str] = &["enqueue", "dequeue", "drain"];
const LOCK: &[&str] = &["acquire", "release"];
const STACK: &[&str] = &["push", "pop"];
#[rustfmt::skip]
const KAFKA: &[&str] = &[
    "send", "poll", "commit", "list", "txn", "assign", "subscribe", "crash", "debug-topic-partitions",
];
const APPENDS: Shape = Shape::Steps(&["r", "append"]);
const WRITES: Shape = Shape::Steps(&["r", "w"]);
const KNOSSOS: &[&str] = &[":final-paths"];
const SET_FULL: &[&str] = &[":stable-count"];
const SUMS: &[&str] = &[":acceptable"];

/// All workloads.
#[rustfmt::skip]
pub const ALL: &[Row] = &[
    Row { checks: &[EveryEcho], live: &[Echo], ..usual(Maelstrom, &["echo"], &["echo"]) },
    Row { checks: &[SetFull], live: &[Analysis::Set, EventualSet], habit: Some(Habit::FinalReads),
          signs: SET_FULL, ..usual(Maelstrom, &["broadcast"], &["broadcast", "read"]) },
    Row { checks: &[SetFull], live: &[Analysis::Set, EventualSet], habit: Some(Habit::FinalReads),
          signs: SET_FULL, shape: Shape::Lists, ..named(Maelstrom, &["g-set"], ADD) },
    Row { checks: &[PnCounter], live: &[FinalCounter], habit: Some(Habit::FinalReads),
          signs: SUMS, shape: Shape::Numbers, ..usual(Maelstrom, &["g-counter"], ADD) },
    Row { checks: &[PnCounter], live: &[FinalCounter], habit: Some(Habit::FinalReads),
          signs: SUMS, shape: Shape::Numbers, ..named(Maelstrom, &["pn-counter", "crdt"], ADD) },
    Row { checks: &[UniqueIds], live: &[UniqueIds],
          ..usual(Maelstrom, &["unique-ids"], &["generate"]) },
    Row { model: Some(CasRegister), habit: Some(Habit::ErrorsObserve), signs: KNOSSOS,
          ..named(Maelstrom, &["lin-kv"], REGISTER) },
    Row { checks: &[ListAppend], live: &[ListAppend], shape: APPENDS,
          ..named(Maelstrom, &["txn-list-append"], &["txn"]) },
    Row { checks: &[RwRegister], live: &[RwRegister], habit: Some(Habit::ZeroIsMissing),
          shape: WRITES, ..named(Maelstrom, &["txn-rw-register"], &["txn"]) },
    Row { checks: &[Kafka], live: &[Kafka], ..usual(Maelstrom, &["kafka"], KAFKA) },

    // The checkers of `jepsen.checker` and `jepsen.tests`.
    Row { model: Some(CasRegister), habit: Some(Habit::OwnStart), signs: KNOSSOS,
          ..usual(Jepsen, &["register", "cas-register", "linearizable-register"], REGISTER) },
    Row { checks: &[SetFull], signs: SET_FULL, shape: Shape::Lists,
          ..usual(Jepsen, &["set-full", "set"], ADD) },
    Row { checks: &[FinalSet], signs: &[":recovered-count", ":recovered-frac"], shape: Shape::Lists,
          ..usual(Jepsen, &["set", "sets"], ADD) },
    Row { checks: &[Analysis::Counter], signs: &[":reads"], shape: Shape::Numbers,
          ..usual(Jepsen, &["counter"], ADD) },
    Row { checks: &[TotalQueue], signs: &[":recovered"],
          ..usual(Jepsen, &["total-queue", "queue"], QUEUE) },
    Row { checks: &[AtMostOnce], signs: &[":final-queue"], ..usual(Jepsen, &["queue"], QUEUE) },
    Row { checks: &[UniqueIds], ..usual(Jepsen, &["unique-ids"], &["generate"]) },
    Row { checks: &[BankTotals], ..usual(Jepsen, &["bank"], &["transfer", "read"]) },
    Row { checks: &[ListAppend], shape: APPENDS, ..usual(Jepsen, &["append", "list-append"], TXN) },
    Row { checks: &[RwRegister], habit: Some(Habit::OwnStart), shape: WRITES,
          ..usual(Jepsen, &["wr", "rw-register"], TXN) },
    Row { checks: &[LongFork], signs: &[":early-read-count"], shape: WRITES,
          ..named(Jepsen, &["long-fork"], TXN) },
    Row { checks: &[CausalReverse], shape: Shape::Lists,
          ..named(Jepsen, &["causal-reverse", "comments"], &["write", "read"]) },
    Row { checks: &[AdyaG2], ..usual(Jepsen, &["adya-g2", "adya", "g2"], &["insert"]) },
    Row { checks: &[Kafka], ..usual(Jepsen, &["kafka"], KAFKA) },

    // Knossos, with its other models or with those that suites bring.
    Row { model: Some(MultiRegister), signs: KNOSSOS, shape: Shape::Steps(&["r", "w", "read", "write"]),
          habit: Some(Habit::OwnStart), ..named(Jepsen, &["multi-register", "multi-key"], TXN) },
    Row { model: Some(Mutex), habit: Some(Habit::AnyoneReleases),
          ..usual(Jepsen, &["lock", "mutex", "non-reentrant", "non-reentrant-lock"], LOCK) },
    Row { model: Some(ReentrantMutex), ..named(Jepsen, &["reentrant-lock", "reentrant"], LOCK) },
    Row { model: Some(FencedLock), ..named(Jepsen, &["fenced-lock", "fenced", "fencing"], LOCK) },
    Row { model: Some(FifoQueue), ..named(Jepsen, &["fifo-queue", "fifo"], QUEUE) },
    Row { model: Some(Stack), ..usual(Jepsen, &["stack"], STACK) },
    Row { model: Some(PriorityQueue), ..usual(Jepsen, &["priority-queue", "priority"], STACK) },
    Row { model: Some(Kv), ..usual(Jepsen, &["kv"], &["get", "put", "append", "cas", "delete"]) },
    Row { model: Some(AppendList), ..usual(Jepsen, &["append-list"], &["append", "read"]) },

    // Their operations look like those above, but their checkers ask something else.
    named(Jepsen, &["causal"], &["read-init", "read", "write"]),
    named(Jepsen, &["sequential"], REGISTER),
    named(Jepsen, &["dirty-read", "dirty-reads", "dirtyread"], &["strong-read", "read", "write"]),
    named(Jepsen, &["lww"], REGISTER),
    named(Jepsen, &["monotonic"], &["add", "inc", "read", "write"]),
    named(Jepsen, &["semaphore"], LOCK),
];

/// Starts a row that only its name selects.
const fn named(tool: Tool, names: &'static [&str], operations: &'static [&str]) -> Row {
    Row {
        tool,
        names,
        operations,
        shape: Shape::Plain,
        is_usual: false,
        signs: &[],
        model: None,
        checks: &[],
        live: &[],
        habit: None,
    }
}

const fn usual(tool: Tool, names: &'static [&str], operations: &'static [&str]) -> Row {
    let mut row = named(tool, names, operations);
    row.is_usual = true;
    row
}

/// Finds a workload by `NAME`, `maelstrom/NAME` or `jepsen/NAME`. A first name wins over another.
pub fn find(name: &str) -> Option<&'static Row> {
    let (tool, name) = name.split_once('/').unwrap_or(("", name));
    let rows = ALL.iter().filter(|row| ["", row.prefix()].contains(&tool));
    rows.filter(|row| row.names.contains(&name))
        .min_by_key(|row| row.names[0] != name)
}

/// Returns the row of a workload that `whitewater maelstrom` runs.
///
/// # Panics
///
/// Panics if there is none, which in a constant fails the build.
pub const fn of_maelstrom(name: &str) -> &'static Row {
    let mut at = 0;
    while !matches!(ALL[at].tool, Maelstrom) || !ALL[at].names[0].eq_ignore_ascii_case(name) {
        at += 1;
    }
    &ALL[at]
}

impl Row {
    /// Returns the names of the checks of a live run.
    pub fn live_names(&self) -> &'static [&'static str] {
        crate::kinds::names_of(self.live)
    }

    /// Returns whether Whitewater has its checker.
    pub fn is_judged(&self) -> bool {
        self.model.is_some() || !self.checks.is_empty()
    }

    fn prefix(&self) -> &'static str {
        match self.tool {
            Maelstrom => "maelstrom",
            Jepsen => "jepsen",
        }
    }
}

/// Prints the name that `--workload` takes for this row alone, such as `maelstrom/broadcast`.
impl std::fmt::Display for Row {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.prefix(), self.names[0])
    }
}
