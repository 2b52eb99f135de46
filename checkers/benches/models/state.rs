//! The state of a simulated object, with its requests and responses.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use histories::Value;
use seeds::Stream;

use crate::objects::ACCOUNTS;
use crate::objects::Object::{self, *};

/// The age of a stale result, in responses per client.
const STALE_PER_CLIENT: usize = 4;
const REGISTERS: i64 = 4;
/// The number of appends after which clients move to a new list.
const LIST_MAX: i64 = 100;

/// A client's request.
pub(crate) struct Request {
    pub f: &'static str,
    pub key: Option<Value>,
    pub input: Value,
}

/// The object's response to a request.
pub(crate) enum Answer {
    /// Done, with this result.
    Done(Value),
    /// The request must wait.
    Waits,
}

/// The current state of an object.
pub(crate) struct State {
    object: Object,
    clients: usize,
    /// The values of a queue or stack.
    held: VecDeque<i64>,
    members: BTreeSet<i64>,
    /// Balances, registers, strings by key.
    map: BTreeMap<i64, i64>,
    lists: BTreeMap<i64, Vec<i64>>,
    /// One string; nil when there is none.
    text: Value,
    count: i64,
    /// The lock's holder, its hold count, and whether it has invoked a release.
    holder: Option<(usize, u64, bool)>,
    next: i64,
    /// Recent snapshots of the whole state, oldest first.
    past: VecDeque<Value>,
}

impl State {
    pub(crate) fn new(object: Object, clients: usize) -> Self {
        let accounts = (0..ACCOUNTS).map(|account| (account, 1_000));
        State {
            object,
            clients,
            held: VecDeque::new(),
            members: BTreeSet::new(),
            map: if object == Bank {
                accounts.collect()
            } else {
                BTreeMap::new()
            },
            lists: BTreeMap::new(),
            text: Value::Nil,
            count: 0,
            holder: None,
            next: 0,
            past: VecDeque::new(),
        }
    }

    fn new_value(&mut self) -> i64 {
        self.next += 1;
        self.next
    }

    /// Draws a client's next request. `corrupt` forces a corruptible request if those are rare.
    pub(crate) fn draw(&mut self, client: usize, chance: &mut Stream, corrupt: bool) -> Request {
        let plain = |f, input| Request {
            f,
            key: None,
            input,
        };
        let half = chance.chance(1, 2);
        let mut below = |bound: i64| chance.below(bound as u64) as i64;
        match self.object {
            Register | VersionedRegister if half => plain("read", Value::Nil),
            Register | VersionedRegister => plain("write", Value::Int(self.new_value())),
            CasRegister(values) => match below(4) {
                0 | 1 => plain("read", Value::Nil),
                2 => plain("write", Value::Int(below(values))),
                _ => plain("cas", ints([below(values), below(values)])),
            },
            MultiRegister | MultiRegisterFew => self.transaction(&mut below),
            Kv => {
                let key = Some(Value::Int(below(10)));
                let (f, input) = match half {
                    true => ("get", Value::Nil),
                    false => ("put", Value::Text(self.new_value().to_string().into())),
                };
                Request { f, key, input }
            }
            KvMixed { .. } => self.text_request(chance),
            Stack | PriorityQueue | FifoQueue | StackFew | PriorityQueueFew | FifoQueueFew => {
                let (size, values) = match self.object {
                    FifoQueue => (200, 0),
                    Stack | PriorityQueue => (100, 0),
                    _ => (10, 5),
                };
                let (put, take) = match self.object {
                    FifoQueue | FifoQueueFew => ("enqueue", "dequeue"),
                    _ => ("push", "pop"),
                };
                if below(size) < self.held.len() as i64 {
                    return plain(take, Value::Nil);
                }
                let value = match self.object {
                    // Scramble the order of priorities.
                    PriorityQueue => self.new_value() * 7_919 % 1_000_003,
                    _ if values > 0 => below(values),
                    _ => self.new_value(),
                };
                plain(put, Value::Int(value))
            }
            Bank if below(5) == 0 => plain("read", Value::Nil),
            Bank => {
                let entry = |name: &str, value| (Value::from(name), Value::Int(value));
                let (from, to) = (below(ACCOUNTS), below(ACCOUNTS));
                let amount = entry("amount", 1 + below(9));
                plain(
                    "transfer",
                    Value::Map(vec![entry("from", from), entry("to", to), amount]),
                )
            }
            AppendList => Request {
                f: if half { "read" } else { "append" },
                key: Some(Value::Int(self.next / LIST_MAX)),
                input: if half {
                    Value::Nil
                } else {
                    Value::Int(self.new_value())
                },
            },
            Counter | CounterAmounts if half => plain("read", Value::Nil),
            Counter => plain("increment", Value::Nil),
            CounterAmounts => plain("add", Value::Int(1 + below(1_000))),
            Set | WholeSet => {
                let elements = if self.object == Set { 1_000 } else { 20 };
                let element = Value::Int(below(elements));
                match below(4) {
                    0 => plain("add", element),
                    1 => plain("remove", element),
                    2 if self.object == WholeSet => plain("read", Value::Nil),
                    _ => plain("contains", element),
                }
            }
            GrowingSet if below(1_000) == 0 || corrupt => plain("read", Value::Nil),
            GrowingSet => plain("add", Value::Int(self.new_value())),
            Mutex | ReentrantMutex | FencedLock => self.lock_request(client, half),
        }
    }

    fn transaction(&mut self, below: &mut impl FnMut(i64) -> i64) -> Request {
        let reads = below(2) == 0;
        let first = below(REGISTERS);
        let registers = [first, (first + 1) % REGISTERS];
        let mut entries = Vec::new();
        for register in registers {
            let value = match self.object {
                _ if reads => Value::Nil,
                MultiRegisterFew => Value::Int(below(3)),
                _ => Value::Int(self.new_value()),
            };
            entries.push((Value::Int(register), value));
        }
        Request {
            f: if reads { "read" } else { "write" },
            key: None,
            input: Value::Map(entries),
        }
    }

    fn text_request(&mut self, chance: &mut Stream) -> Request {
        let mut new = || {
            self.next += 1;
            Value::Text(format!("{} ", self.next).into())
        };
        let (f, input) = match chance.below(100) {
            0..45 => ("get", Value::Nil),
            45..59 => ("put", new()),
            59..81 => ("append", new()),
            81..95 => {
                // Expect a recently read value.
                let back = chance.below(self.past.len().clamp(1, self.clients) as u64) as usize;
                let seen = self.past.iter().rev().nth(back);
                let seen = seen.cloned().unwrap_or(Value::Nil);
                ("cas", Value::List(vec![seen, new()]))
            }
            _ => ("delete", Value::Nil),
        };
        Request {
            f,
            key: None,
            input,
        }
    }

    fn lock_request(&mut self, client: usize, again: bool) -> Request {
        let f = match &mut self.holder {
            Some((holder, depth, _))
                if *holder == client && again && *depth < 3 && self.object == ReentrantMutex =>
            {
                "acquire"
            }
            Some((holder, _, is_releasing)) if *holder == client => {
                *is_releasing = true;
                "release"
            }
            _ => "acquire",
        };
        Request {
            f,
            key: None,
            input: Value::Nil,
        }
    }

    /// Applies the request. If `corrupt` is set, gives an impossible result where it can. The
    /// returned flag says whether it did.
    pub(crate) fn apply(
        &mut self,
        client: usize,
        request: &mut Request,
        corrupt: bool,
    ) -> (Answer, bool) {
        let is_seen = client < self.clients && matches!(request.f, "read" | "get");
        let (answer, corrupted) = match self.object {
            Mutex | ReentrantMutex | FencedLock => {
                return self.lock(client, request.f, corrupt);
            }
            Stack | StackFew | PriorityQueue | PriorityQueueFew | FifoQueue | FifoQueueFew => {
                self.container(request, corrupt)
            }
            Set if request.f == "contains" && corrupt => {
                // This element is never added.
                request.input = Value::Int(-1);
                (Value::Bool(true), true)
            }
            GrowingSet if request.f == "read" && corrupt && !self.members.is_empty() => {
                let members = self.members.iter().skip(1).copied();
                (ints(members), true)
            }
            _ => {
                let is_read = matches!(request.f, "read" | "get");
                let stale = self
                    .past
                    .front()
                    .filter(|_| self.past.len() > STALE_PER_CLIENT * self.clients)
                    .filter(|stale| is_read && corrupt && self.past.back() != Some(stale))
                    .filter(|stale| !matches!((self.object, stale), (KvMixed { .. }, Value::Nil)))
                    .cloned();
                // When values repeat, an old value may be valid, so use one that is never written.
                let never = Value::Int(99);
                let stale = match self.object {
                    CasRegister(_) => stale.map(|_| never),
                    MultiRegisterFew => stale.map(|_| {
                        let registers = (0..REGISTERS).map(Value::Int);
                        Value::Map(
                            registers
                                .map(|register| (register, never.clone()))
                                .collect(),
                        )
                    }),
                    _ => stale,
                };
                let corrupted = stale.is_some();
                let answer = self.change(request);
                let found = || stale.unwrap_or_else(|| self.whole(request.key.as_ref()));
                let answer = match is_read {
                    true => self.seen_by(request, found()),
                    false => answer,
                };
                (answer, corrupted)
            }
        };
        if matches!(self.object, GrowingSet | Set) {
            return (Answer::Done(answer), corrupted);
        }
        // Record only strings that were read. An unread one could be linearized later.
        if !matches!(self.object, KvMixed { .. }) || is_seen {
            self.past.push_back(self.whole(request.key.as_ref()));
        }
        while self.past.len() > STALE_PER_CLIENT * self.clients + 1 {
            self.past.pop_front();
        }
        (Answer::Done(answer), corrupted)
    }

    /// Returns the result of a full read. For keyed objects, it covers only `key`.
    fn whole(&self, key: Option<&Value>) -> Value {
        let map = || {
            let entries = self.map.iter();
            Value::Map(
                entries
                    .map(|(&k, &v)| (Value::Int(k), Value::Int(v)))
                    .collect(),
            )
        };
        match self.object {
            Register | CasRegister(_) if self.count == 0 => Value::Nil,
            VersionedRegister => ints([self.count, self.map.get(&0).copied().unwrap_or(0)]),
            Register | CasRegister(_) => Value::Int(self.map[&0]),
            MultiRegister | MultiRegisterFew | Bank => map(),
            Kv => {
                let held = self.map.get(&key.and_then(Value::as_int).unwrap_or(0));
                held.map_or(Value::Nil, |value| value.to_string().as_str().into())
            }
            AppendList => {
                let key = key.and_then(Value::as_int).unwrap_or(0);
                ints(self.lists.get(&key).into_iter().flatten().copied())
            }
            KvMixed { .. } => self.text.clone(),
            Counter | CounterAmounts => Value::Int(self.count),
            WholeSet | GrowingSet => ints(self.members.iter().copied()),
            _ => Value::Nil,
        }
    }

    /// Returns the part of `whole` that the request reads.
    fn seen_by(&self, request: &Request, whole: Value) -> Value {
        match (self.object, &request.input) {
            (VersionedRegister, _) if whole == ints([0, 0]) => Value::Nil,
            (MultiRegister | MultiRegisterFew, Value::Map(wanted)) => {
                let value = |register: &Value| entry_of(&whole, register);
                let entries = wanted.iter();
                Value::Map(entries.map(|(r, _)| (r.clone(), value(r))).collect())
            }
            _ => whole,
        }
    }

    /// Applies an update and returns its result.
    fn change(&mut self, request: &Request) -> Value {
        let number = |value: &Value| value.as_int().unwrap_or(0);
        let input = &request.input;
        match (request.f, input) {
            ("read" | "get", _) => return Value::Nil,
            (f, _) if matches!(self.object, KvMixed { .. }) => return self.change_text(f, input),
            ("write", Value::Map(entries)) => {
                for (register, value) in entries {
                    self.map.insert(number(register), number(value));
                }
            }
            ("write", value) => {
                self.count += 1;
                self.map.insert(0, number(value));
                if self.object == VersionedRegister {
                    return Value::Int(self.count);
                }
            }
            ("cas", Value::List(pair)) => {
                let swaps = self.count > 0 && self.map[&0] == number(&pair[0]);
                if swaps {
                    self.map.insert(0, number(&pair[1]));
                }
                return Value::Bool(swaps);
            }
            ("put", Value::Text(text)) => {
                let key = request.key.as_ref().map_or(0, number);
                self.map.insert(key, text.parse().unwrap_or(0));
            }
            ("transfer", map) => {
                let part = |name: &str| map.get(name).map_or(0, number);
                let (from, to, amount) = (part("from"), part("to"), part("amount"));
                if self.map[&from] < amount {
                    return Value::Bool(false);
                }
                *self.map.entry(from).or_default() -= amount;
                *self.map.entry(to).or_default() += amount;
            }
            ("append", value) => {
                let key = request.key.as_ref().map_or(0, number);
                self.lists.entry(key).or_default().push(number(value));
            }
            ("increment", _) => self.count += 1,
            ("add", value) if self.object == CounterAmounts => self.count += number(value),
            ("add", element) => _ = self.members.insert(number(element)),
            ("remove", element) => _ = self.members.remove(&number(element)),
            ("contains", element) => {
                return Value::Bool(self.members.contains(&number(element)));
            }
            (other, _) => unreachable!("{other}"),
        }
        Value::Nil
    }

    fn change_text(&mut self, f: &str, input: &Value) -> Value {
        match (f, input) {
            ("cas", Value::List(pair)) => {
                let swaps = self.text == pair[0];
                if swaps {
                    self.text = pair[1].clone();
                }
                Value::Bool(swaps)
            }
            ("delete", _) => {
                let found = self.text != Value::Nil;
                self.text = Value::Nil;
                match self.object {
                    KvMixed {
                        deletes_report: true,
                    } => Value::Bool(found),
                    _ => Value::Nil,
                }
            }
            ("append", Value::Text(more)) => {
                self.text = match &self.text {
                    Value::Text(before) => Value::Text(format!("{before}{more}").into()),
                    _ => input.clone(),
                };
                Value::Nil
            }
            _ => {
                self.text = input.clone();
                Value::Nil
            }
        }
    }

    /// Inserts or takes a value. A wrong take returns a value far from the front.
    fn container(&mut self, request: &Request, corrupt: bool) -> (Value, bool) {
        if let Value::Int(value) = request.input {
            let place = match self.object {
                PriorityQueue | PriorityQueueFew => self.held.partition_point(|held| *held < value),
                Stack | StackFew => 0,
                _ => self.held.len(),
            };
            self.held.insert(place, value);
            return (Value::Nil, false);
        }
        let few = matches!(self.object, StackFew | PriorityQueueFew | FifoQueueFew);
        if few && corrupt {
            // This value is never inserted.
            return (Value::Int(99), true);
        }
        let deep = self.clients * 3 / 2;
        let place = match corrupt && self.held.len() > deep {
            true => deep,
            false => 0,
        };
        let taken = self.held.remove(place);
        (taken.map_or(Value::Nil, Value::Int), place > 0)
    }

    fn lock(&mut self, client: usize, f: &str, corrupt: bool) -> (Answer, bool) {
        let token = |state: &mut Self, token| match state.object {
            FencedLock => Value::Int(token),
            _ => Value::Bool(true),
        };
        match (&mut self.holder, f) {
            (Some((_, depth, is_releasing)), "release") => {
                *depth -= 1;
                *is_releasing = false;
                if *depth == 0 {
                    self.holder = None;
                }
                (Answer::Done(Value::Bool(true)), false)
            }
            (None, "acquire") => {
                self.holder = Some((client, 1, false));
                self.count += 1;
                // The wrong result reuses an old token.
                let wrong = corrupt && self.object == FencedLock && self.count > 10;
                let given = if wrong { self.count - 5 } else { self.count };
                (Answer::Done(token(self, given)), wrong)
            }
            (Some((holder, depth, _)), "acquire")
                if *holder == client && self.object == ReentrantMutex =>
            {
                *depth += 1;
                (Answer::Done(Value::Bool(true)), false)
            }
            // The wrong result grants a lock that another client holds.
            (Some((_, _, false)), "acquire") if corrupt && self.object != FencedLock => {
                (Answer::Done(Value::Bool(true)), true)
            }
            _ if self.object == Mutex => (Answer::Waits, false),
            _ => (Answer::Done(Value::Bool(false)), false),
        }
    }
}

fn ints(numbers: impl IntoIterator<Item = i64>) -> Value {
    Value::List(numbers.into_iter().map(Value::Int).collect())
}

/// Returns the map's value for `wanted`, or nil.
fn entry_of(map: &Value, wanted: &Value) -> Value {
    let Value::Map(entries) = map else {
        return Value::Nil;
    };
    let found = entries.iter().find(|(name, _)| name == wanted);
    found.map_or(Value::Nil, |(_, value)| value.clone())
}
