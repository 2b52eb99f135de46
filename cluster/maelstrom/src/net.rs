//! The simulated network, which routes, delays and drops messages.
//!
//! Each message has its own deadline, so none blocks another. The sending thread delivers messages
//! that are already due. A background thread delivers the rest.

mod inbox;

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use cluster::switch::LinkRule;
use faults::{Name, Rule, RuleCounts};
use histories::Value;

use crate::journal::Journal;
use crate::link::{Conditions, Departure, Dropped, Link};
use crate::message::{Body, Message, is_client};
use crate::services::{self, SERVICES, Service};
use crate::stats::{Remark, Stats};
use inbox::Inbox;
use parking_lot::{Condvar, Mutex, MutexGuard};

/// The interval between flushes of the message log.
const FLUSH: Duration = Duration::from_millis(200);
/// The run fails if more messages than this are in flight.
const FLIGHTS_MAX: usize = 2_000_000;
/// The port of all clients.
const CLIENTS_PORT: u8 = 200;
/// The port of the first service.
const SERVICES_PORT: u8 = 201;

/// The maximum number of nodes. Each needs a port that clients and services do not use.
pub const NODES_MAX: u64 = 250;

/// A link's source and destination ports.
type Ports = (u8, u8);

/// The network of a run.
#[derive(Clone)]
pub struct Net(Arc<Shared>);

struct Shared {
    start: Instant,
    state: Mutex<State>,
    /// Notified when the next deadline may have changed.
    changed: Condvar,
    failure: OnceLock<String>,
    /// Called on each unexpected exit of a node.
    #[cfg(target_os = "linux")]
    on_exit: OnceLock<cluster::ExitCallback>,
}

struct State {
    is_over: bool,
    /// The ports of nodes and services.
    ports: BTreeMap<Name, u8>,
    seed: u64,
    conditions: Conditions,
    links: BTreeMap<Ports, Link>,
    /// The active fault rules, each with the links it applies to.
    rules: Vec<(Arc<Rule>, BTreeSet<Ports>)>,
    /// The counters of removed rules, by fault.
    retired: BTreeMap<u64, RuleCounts>,
    flights: BinaryHeap<Flight>,
    /// Orders flights that are due at the same time.
    next_flight: u64,
    next_id: u64,
    next_client: u64,
    clients: BTreeMap<Name, Sender<Message>>,
    /// The client that sends `init`. Its traffic bypasses all faults.
    init_client: Option<Name>,
    /// For each timed-out request: the time it expired (ns) and its timeout (ms).
    timed_out: BTreeMap<(Name, i64), (u64, u64)>,
    inboxes: BTreeMap<Name, Inbox>,
    services: BTreeMap<Name, Box<dyn Service>>,
    stats: Stats,
    /// The message log's time origin, relative to the network's start.
    zero_ns: i64,
    journal: Journal,
}

/// One copy of a message in flight.
struct Flight {
    departure: Departure,
    order: u64,
    link: Ports,
    /// The message's number on its link.
    number: u64,
    is_copy: bool,
    message: Message,
}

/// The error for a message with an unknown source or destination.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("has the `{field}` {name:?}, and there is no node, client or service of that name")]
pub(crate) struct UnknownEndpoint {
    /// Either `src` or `dest`.
    pub field: &'static str,
    /// The unknown name.
    pub name: Name,
}

impl Net {
    /// Creates a network for `nodes`, the services and clients. Times are measured from `start`.
    pub(crate) fn new(
        nodes: Vec<Name>,
        seed: u64,
        conditions: Conditions,
        journal: Journal,
        start: Instant,
    ) -> Self {
        let of_name = |name: &str| Some((Name::from(name), services::by_name(name, seed)?));
        let free = (1..CLIENTS_PORT).chain(SERVICES_PORT + SERVICES.len() as u8..=u8::MAX);
        let of_services = SERVICES.into_iter().map(Name::from).zip(SERVICES_PORT..);
        let state = State {
            is_over: false,
            ports: nodes.iter().cloned().zip(free).chain(of_services).collect(),
            seed,
            conditions,
            links: BTreeMap::new(),
            rules: Vec::new(),
            retired: BTreeMap::new(),
            flights: BinaryHeap::new(),
            next_flight: 0,
            next_id: 0,
            next_client: 0,
            clients: BTreeMap::new(),
            init_client: None,
            timed_out: BTreeMap::new(),
            inboxes: nodes
                .into_iter()
                .map(|node| (node, Inbox::default()))
                .collect(),
            services: SERVICES.into_iter().filter_map(of_name).collect(),
            stats: Stats::default(),
            zero_ns: 0,
            journal,
        };
        Net(Arc::new(Shared {
            start,
            state: Mutex::new(state),
            changed: Condvar::new(),
            failure: OnceLock::new(),
            #[cfg(target_os = "linux")]
            on_exit: OnceLock::new(),
        }))
    }

    /// Starts the thread that delivers delayed messages. It exits after [`Net::close`].
    ///
    /// # Errors
    /// Fails if the thread cannot be spawned.
    pub(crate) fn deliver_in_background(&self) -> std::io::Result<()> {
        let net = self.clone();
        let thread = thread::Builder::new().name("router".to_owned());
        thread.spawn(move || net.deliver()).map(drop)
    }

    fn deliver(&self) {
        let mut flushed = Instant::now();
        let mut state = self.state();
        while !state.is_over {
            let now_ns = self.now_ns();
            state.run_due(now_ns);
            if flushed.elapsed() >= FLUSH {
                state.journal.flush();
                flushed = Instant::now();
            }
            let next_ns = state.flights.peek().map(|flight| flight.departure.due_ns);
            let wait = next_ns.map_or(FLUSH, |next_ns| {
                Duration::from_nanos(next_ns.saturating_sub(self.now_ns())).min(FLUSH)
            });
            self.0.changed.wait_for(&mut state, wait);
        }
        state.journal.flush();
    }

    /// Stops the delivery thread and flushes the message log.
    pub(crate) fn close(&self) {
        let mut state = self.state();
        state.is_over = true;
        // This ends the threads that wait for messages.
        state.clients.clear();
        state.journal.flush();
        self.0.changed.notify_all();
    }

    /// Makes `zero` the time origin of later log entries, and resets the node-to-node count.
    pub fn begin(&self, zero: Instant) {
        let zero_ns = zero.saturating_duration_since(self.0.start).as_nanos();
        let mut state = self.state();
        state.stats.between_nodes = 0;
        state.zero_ns = i64::try_from(zero_ns).unwrap_or(i64::MAX);
    }

    /// Returns the reason the run must stop, if there is one.
    pub fn failure(&self) -> Option<&str> {
        self.0.failure.get().map(String::as_str)
    }

    /// Marks the run as failed. Only the first reason is kept.
    pub(crate) fn fail(&self, why: String) {
        tracing::debug!(why, "the run fails");
        self.0.failure.get_or_init(|| why);
    }

    /// Sets who is told of unexpected exits. Only the first call counts.
    #[cfg(target_os = "linux")]
    pub fn on_exit(&self, callback: cluster::ExitCallback) {
        let _ = self.0.on_exit.set(callback);
    }

    #[cfg(target_os = "linux")]
    pub(crate) fn report_exit(&self, exit: cluster::NodeExit) {
        if let Some(callback) = self.0.on_exit.get() {
            callback(exit);
        }
    }

    /// Registers a client and returns its name and inbox.
    pub(crate) fn new_client(&self) -> (Name, Receiver<Message>) {
        let (sender, inbox) = channel();
        let mut state = self.state();
        let name = Name::from(format!("c{}", state.next_client));
        state.next_client += 1;
        state.clients.insert(name.clone(), sender);
        (name, inbox)
    }

    /// Unregisters a client. Later messages to it are dropped.
    pub(crate) fn remove_client(&self, name: &str) {
        self.state().clients.remove(name);
    }

    /// Records that a request timed out, so that a late reply can be reported.
    pub(crate) fn record_timeout(&self, client: &Name, msg_id: i64, timeout_ms: u64) {
        self.state()
            .timed_out
            .insert((client.clone(), msg_id), (self.now_ns(), timeout_ms));
    }

    pub(crate) fn remark(&self, sort: Remark, text: String) {
        self.state().stats.remark(sort, text);
    }

    /// Sets the client that sends `init`. Its traffic bypasses all faults.
    pub(crate) fn set_init_client(&self, name: Name) {
        self.state().init_client = Some(name);
    }

    /// Connects a newly started node's inbox, and sends `init` as its first message.
    pub(crate) fn open_inbox(&self, node: &Name, inbox: SyncSender<String>, src: Name, init: Body) {
        let mut state = self.state();
        state.inboxes.entry(node.clone()).or_default().pipe = Some(inbox);
        let now_ns = self.now_ns();
        state.send(now_ns, Message::new(src, node.clone(), init));
    }

    /// Marks the node as down and drops its held messages. Returns what keeps its standard input open.
    pub(crate) fn close_inbox(&self, node: &Name) -> Option<SyncSender<String>> {
        let mut state = self.state();
        let inbox = state.inboxes.remove(node).unwrap_or_default();
        for message in inbox.held {
            state.drop_message(self.now_ns(), Dropped::NodeDown, &message);
        }
        inbox.pipe
    }

    /// Sends a message on the link from its `sender` to its `dest`.
    ///
    /// # Errors
    /// Fails if `src` or `dest` is unknown.
    pub(crate) fn send(&self, message: Message) -> Result<(), UnknownEndpoint> {
        let mut state = self.state();
        let now_ns = self.now_ns();
        for (field, name) in [("src", &message.src), ("dest", &message.dest)] {
            if !state.is_known(name) {
                let name = name.clone();
                return Err(UnknownEndpoint { field, name });
            }
        }
        state.send(now_ns, message);
        state.run_due(now_ns);
        let is_overloaded = state.flights.len() > FLIGHTS_MAX;
        drop(state);
        self.0.changed.notify_all();
        if is_overloaded {
            self.fail(format!("more than {FLIGHTS_MAX} messages are under way"));
        }
        Ok(())
    }

    /// Replaces all fault rules. Messages held by a removed delay or reorder rule are released.
    pub(crate) fn set_rules(&self, rules: &[Rule]) {
        let mut state = self.state();
        let now_ns = self.now_ns();
        state.set_rules(now_ns, rules);
        state.run_due(now_ns);
        drop(state);
        self.0.changed.notify_all();
    }

    /// Returns the summed counters of this fault's rules, including removed ones.
    pub(crate) fn counts(&self, fault: u64) -> RuleCounts {
        let state = self.state();
        let mut total = state.retired.get(&fault).copied().unwrap_or_default();
        for link in state.links.values() {
            link.rule_counts(fault)
                .for_each(|counts| add(&mut total, counts));
        }
        total
    }

    /// Returns the message statistics for a run of `operations` operations.
    pub fn stats(&self, operations: u64) -> Value {
        self.state().stats.to_value(operations)
    }

    fn now_ns(&self) -> u64 {
        u64::try_from(self.0.start.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

impl State {
    fn is_known(&self, name: &Name) -> bool {
        self.ports.contains_key(name) || self.is_client_name(name)
    }

    /// Returns true for a current or former client, since replies may arrive late.
    fn is_client_name(&self, name: &str) -> bool {
        let number = name
            .strip_prefix('c')
            .and_then(|number| number.parse().ok());
        number.is_some_and(|number: u64| number < self.next_client)
    }

    fn port(&self, name: &Name) -> u8 {
        self.ports.get(name).copied().unwrap_or(CLIENTS_PORT)
    }

    fn link(&mut self, ports: Ports, now_ns: u64) -> &mut Link {
        if !self.links.contains_key(&ports) {
            let is_of_clients = ports.0 == CLIENTS_PORT || ports.1 == CLIENTS_PORT;
            let conditions = match is_of_clients {
                true => Conditions::default(),
                false => self.conditions,
            };
            let mut link = Link::new(self.seed, ports.0, ports.1, conditions);
            link.replace(self.rules_of(ports, now_ns));
            self.links.insert(ports, link);
        }
        self.links
            .entry(ports)
            .or_insert_with(|| Link::new(self.seed, ports.0, ports.1, Conditions::default()))
    }

    fn send(&mut self, now_ns: u64, message: Message) {
        self.next_id += 1;
        let message = Message {
            id: self.next_id,
            ..message
        };
        self.stats.sent(&message);
        self.journal.sent(self.log_time(now_ns), &message);
        self.note_sender(now_ns, &message);
        let init_client = self.init_client.as_ref();
        if init_client.is_some_and(|name| [&message.sender, &message.dest].contains(&name)) {
            self.dispatch(now_ns, message);
            return;
        }
        let ports = (self.port(&message.sender), self.port(&message.dest));
        let (number, outcome) = self.link(ports, now_ns).schedule(now_ns);
        match outcome {
            Err(why) => self.drop_message(now_ns, why, &message),
            Ok(copies) => {
                self.stats.duplicated(copies.len() as u64 - 1);
                for (place, departure) in copies.into_iter().enumerate() {
                    self.next_flight += 1;
                    self.flights.push(Flight {
                        departure,
                        order: self.next_flight,
                        link: ports,
                        number,
                        is_copy: place > 0,
                        message: message.clone(),
                    });
                }
            }
        }
    }

    /// Records that a node sent a message. On `init_ok`, delivers the messages held for it.
    fn note_sender(&mut self, now_ns: u64, message: &Message) {
        let Some(inbox) = self.inboxes.get_mut(&message.sender) else {
            return;
        };
        inbox.has_sent = true;
        if self.init_client.as_ref() == Some(&message.dest) && message.kind() == "init_ok" {
            inbox.is_ready = true;
            for held in std::mem::take(&mut inbox.held) {
                self.dispatch(now_ns, held);
            }
        }
    }

    /// Adds a remark if `answer` replies to a request that timed out.
    fn note_if_late(&mut self, now_ns: u64, answer: &Message) {
        let request = answer
            .in_reply_to()
            .map(|msg_id| (answer.dest.clone(), msg_id));
        if let Some((at_ns, timeout_ms)) =
            request.and_then(|request| self.timed_out.remove(&request))
        {
            let took_ms = timeout_ms + now_ns.saturating_sub(at_ns) / 1_000_000;
            let (node, kind) = (&answer.sender, answer.kind());
            self.stats.remark(Remark::Late, format!(
                "node {node} answered too late: its `{kind}` came after {took_ms} ms, and clients wait {timeout_ms} ms (--timeout)"
            ));
        }
    }

    fn drop_message(&mut self, now_ns: u64, why: Dropped, message: &Message) {
        self.stats.dropped(why);
        self.journal
            .dropped(self.log_time(now_ns), why.name(), message);
    }

    /// Delivers everything that is due.
    fn run_due(&mut self, now_ns: u64) {
        while self
            .flights
            .peek()
            .is_some_and(|flight| flight.departure.due_ns <= now_ns)
        {
            if let Some(flight) = self.flights.pop() {
                self.arrive(now_ns, flight);
            }
        }
    }

    fn arrive(&mut self, now_ns: u64, flight: Flight) {
        let link = self.link(flight.link, now_ns);
        if !flight.is_copy && link.delivered(flight.number) {
            if let Some(fault) = flight.departure.overtakable {
                link.count_overtaken(fault);
            }
            self.stats.overtaken();
        }
        self.dispatch(now_ns, flight.message);
    }

    /// Delivers a message to its destination.
    fn dispatch(&mut self, now_ns: u64, message: Message) {
        if let Some(service) = self.services.get_mut(&message.dest) {
            let mut answer = service.answer(&message.src, &message.body);
            self.received(now_ns, &message);
            if let Some(msg_id) = message.body.get("msg_id") {
                answer.insert("in_reply_to".to_owned(), msg_id.clone());
            }
            self.send(now_ns, Message::new(message.dest, message.src, answer));
            return;
        }
        if is_client(&message.dest) {
            self.note_if_late(now_ns, &message);
            let sender = self.clients.get(&message.dest);
            match sender.map(|sender| sender.send(message.clone())) {
                Some(Ok(())) => self.received(now_ns, &message),
                _ => self.drop_message(now_ns, Dropped::ClientGone, &message),
            }
            return;
        }
        let is_init = self.init_client.as_ref() == Some(&message.sender);
        let inbox = self.inboxes.get_mut(&message.dest).ok_or(Dropped::NodeDown);
        match inbox.and_then(|inbox| inbox.put(&message, is_init)) {
            Ok(true) => self.received(now_ns, &message),
            Ok(false) => {}
            Err(why) => self.drop_message(now_ns, why, &message),
        }
    }

    fn received(&mut self, now_ns: u64, message: &Message) {
        self.stats.received(message);
        self.journal.received(self.log_time(now_ns), message);
    }

    fn log_time(&self, now_ns: u64) -> i64 {
        now_ns.cast_signed() - self.zero_ns
    }

    fn set_rules(&mut self, now_ns: u64, rules: &[Rule]) {
        let with_ports = |rule: &Rule| {
            let ports = rule
                .links
                .iter()
                .map(|link| (self.port(&link.from), self.port(&link.to)));
            (
                Arc::new(Rule {
                    links: Vec::new(),
                    ..rule.clone()
                }),
                ports.collect(),
            )
        };
        self.rules = rules.iter().map(with_ports).collect();
        let ports: Vec<Ports> = self.links.keys().copied().collect();
        for ports in ports {
            let fresh = self.rules_of(ports, now_ns);
            let retired = self.link(ports, now_ns).replace(fresh);
            for (fault, counts) in retired {
                add(self.retired.entry(fault).or_default(), &counts);
            }
        }
        // Remove the delays added by faults that are now healed.
        let mut flights = std::mem::take(&mut self.flights).into_vec();
        for flight in &mut flights {
            let departure = &mut flight.departure;
            departure.held.retain(|(fault, held_ns)| {
                let stays = rules.iter().any(|rule| rule.fault == *fault);
                if !stays {
                    departure.due_ns = departure.due_ns.saturating_sub(*held_ns);
                }
                stays
            });
        }
        self.flights = flights.into();
    }

    /// Instantiates the rules for a link, starting at `now_ns`.
    fn rules_of(&self, ports: Ports, now_ns: u64) -> Vec<LinkRule> {
        let rules = self
            .rules
            .iter()
            .filter(|(_, links)| links.contains(&ports));
        rules
            .map(|(rule, _)| LinkRule::new(rule.clone(), self.seed, ports.0, ports.1, now_ns))
            .collect()
    }
}

fn add(total: &mut RuleCounts, counts: &RuleCounts) {
    total.packets += counts.packets;
    total.affected += counts.affected;
    total.overflowed += counts.overflowed;
    total.overtaken += counts.overtaken;
    total.held_us += counts.held_us;
}

/// The order is reversed, so that the max-heap yields the earliest deadline first.
impl Ord for Flight {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        let key = |flight: &Self| (flight.departure.due_ns, flight.order);
        key(other).cmp(&key(self))
    }
}

impl PartialOrd for Flight {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Flight {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Flight {}

#[cfg(test)]
mod tests;
