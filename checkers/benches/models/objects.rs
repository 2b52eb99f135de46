//! The kinds of simulated objects.

use histories::Value;

pub(crate) const ACCOUNTS: i64 = 5;

/// A kind of object and its workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Object {
    /// A register with unique values.
    Register,
    /// A compare-and-set register with this many values.
    CasRegister(i64),
    /// Registers that are read and written several at a time, with unique values.
    MultiRegister,
    /// Like `MultiRegister`, with few distinct values.
    MultiRegisterFew,
    /// Strings under ten keys.
    Kv,
    /// The `kv` workload on one key, with puts, appends, swaps and deletes. If `deletes_report` is
    /// set, a delete reports whether the key existed.
    KvMixed { deletes_report: bool },
    /// A stack of about fifty unique values.
    Stack,
    /// A stack of few values, about five at a time.
    StackFew,
    /// A priority queue of about fifty unique numbers.
    PriorityQueue,
    /// A priority queue of few numbers, about five at a time.
    PriorityQueueFew,
    /// A lock that its holder takes several times, and that refuses others.
    ReentrantMutex,
    /// A lock that issues fencing tokens and refuses acquires while it is held.
    FencedLock,
    /// Five accounts.
    Bank,
    /// A queue of about a hundred unique values.
    FifoQueue,
    /// A queue of few values, about five at a time.
    FifoQueueFew,
    /// Lists of up to a hundred elements.
    AppendList,
    /// A counter that goes up by one.
    Counter,
    /// A counter that is changed by different amounts.
    CounterAmounts,
    /// A register of values with versions.
    VersionedRegister,
    /// A set that is queried one element at a time.
    Set,
    /// A set that only grows, and is now and then read whole.
    GrowingSet,
    /// A set of twenty elements that come and go, and is now and then read whole.
    WholeSet,
    /// A lock with blocking acquires.
    Mutex,
}

use Object::*;

impl Object {
    /// All objects.
    pub(crate) const ALL: [Object; 24] = [
        Register,
        CasRegister(5),
        MultiRegister,
        MultiRegisterFew,
        Kv,
        KvMixed {
            deletes_report: false,
        },
        KvMixed {
            deletes_report: true,
        },
        Stack,
        StackFew,
        PriorityQueue,
        PriorityQueueFew,
        ReentrantMutex,
        FencedLock,
        Bank,
        FifoQueue,
        FifoQueueFew,
        AppendList,
        Counter,
        CounterAmounts,
        VersionedRegister,
        Set,
        GrowingSet,
        WholeSet,
        Mutex,
    ];

    /// Returns the name of the model that checks this object.
    pub(crate) fn model(self) -> &'static str {
        match self {
            Register => "register",
            CasRegister(_) => "cas-register",
            MultiRegister | MultiRegisterFew => "multi-register",
            Kv | KvMixed { .. } => "kv",
            Stack | StackFew => "stack",
            PriorityQueue | PriorityQueueFew => "priority-queue",
            ReentrantMutex => "reentrant-mutex",
            FencedLock => "fenced-lock",
            Bank => "bank",
            FifoQueue | FifoQueueFew => "fifo-queue",
            AppendList => "append-list",
            Counter | CounterAmounts => "counter",
            VersionedRegister => "versioned-register",
            Set | GrowingSet | WholeSet => "set",
            Mutex => "mutex",
        }
    }

    /// Returns a name that distinguishes objects with the same model.
    pub(crate) fn name(self) -> &'static str {
        match self {
            MultiRegisterFew => "multi-register-few",
            KvMixed {
                deletes_report: false,
            } => "kv-mixed",
            KvMixed {
                deletes_report: true,
            } => "kv-mixed-telling",
            StackFew => "stack-few",
            PriorityQueueFew => "priority-queue-few",
            FifoQueueFew => "fifo-queue-few",
            CounterAmounts => "counter-amounts",
            GrowingSet => "set-growing",
            WholeSet => "set-whole",
            other => other.model(),
        }
    }

    /// Returns whether the object is a lock.
    pub(crate) fn is_lock(self) -> bool {
        matches!(self, Mutex | ReentrantMutex | FencedLock)
    }

    /// Returns the initial value, if the model needs one.
    pub(crate) fn initial(self) -> Option<Value> {
        let account = |account| (Value::Int(account), Value::Int(1_000));
        (self == Bank).then(|| Value::Map((0..ACCOUNTS).map(account).collect()))
    }
}
