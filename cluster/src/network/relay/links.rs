//! The rules on the links between hosts, and what they do to the relay's sockets.
//!
//! A cut makes a socket *deaf*: it demands a TTL of 255, so the kernel drops and counts every packet
//! that arrives. The sender's TCP retransmits and times out as on a real network.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::sync::Arc;
use std::time::Duration;

use faults::{CLIENTS, Name, Rule, RuleCounts, TargetError, Treatment, Unavailable};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::leak::Leak;
use super::only_in_sandbox;
use super::tcp::{abort, dropped_packets, set_deaf, set_probing};
use crate::network::CONTROL;
use crate::network::addresses::Port;
use crate::switch::{Decision, LinkRule};

/// One direction of a connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Way {
    pub from: usize,
    pub to: usize,
    /// The ports of its two ends.
    pub ports: [u16; 2],
}

impl Way {
    pub(crate) fn back(self) -> Self {
        Way {
            from: self.to,
            to: self.from,
            ..self
        }
    }
}

pub(super) struct Links {
    hosts: Vec<Port>,
    spares_clients: bool,
    /// Whether no host has any.
    pub are_absent: bool,
    seed: u64,
    zero: Instant,
    state: Mutex<State>,
    /// Announces new rules, and each flap.
    changed: Notify,
}

#[derive(Default)]
struct State {
    /// By sender, receiver and fault.
    rules: BTreeMap<(usize, usize, u64), LinkRule>,
    /// Has every fault whose rule was ever installed.
    counts: BTreeMap<u64, RuleCounts>,
    sockets: BTreeMap<RawFd, Exposed>,
    traffic: BTreeMap<(usize, usize), u64>,
    /// Why no more rules are taken.
    leak: Option<Unavailable>,
    /// A leak of the clients, which counts only once a fault aims at their links.
    clients_leak: Option<Unavailable>,
}

/// A socket of the relay that faults act on.
struct Exposed {
    /// The way of the packets that it receives.
    way: Way,
    /// Whether it awaits a connection, whose handshake needs the way back too.
    is_door: bool,
    /// The faults that make it deaf.
    cut_by: BTreeSet<u64>,
    /// The kernel's count of its dropped packets, when that was last read.
    drops: u32,
}

/// Keeps a socket exposed to faults. It must be dropped before the socket is closed.
pub(super) struct Exposure<'a>(&'a Links, RawFd);

impl Drop for Exposure<'_> {
    fn drop(&mut self) {
        let state = &mut *self.0.state.lock();
        if let Some(mut socket) = state.sockets.remove(&self.1) {
            // The kernel may still have data to deliver from it.
            socket.cut(self.1, BTreeSet::new(), &mut state.counts);
        }
    }
}

impl Links {
    pub(crate) fn new(hosts: Vec<Port>, seed: u64, spares_clients: bool) -> Self {
        Links {
            hosts,
            spares_clients,
            are_absent: false,
            seed,
            zero: Instant::now(),
            state: Mutex::default(),
            changed: Notify::new(),
        }
    }

    pub(crate) fn host(&self, name: &str) -> Option<usize> {
        self.hosts.iter().position(|host| *host.name == *name)
    }

    pub(crate) fn is_node(&self, host: usize) -> bool {
        ![CLIENTS, CONTROL].contains(&&*self.hosts[host].name)
    }

    fn has_links(&self, host: usize) -> bool {
        let is_reached_client = *self.hosts[host].name == *CLIENTS && !self.spares_clients;
        !self.are_absent && (self.is_node(host) || is_reached_client)
    }

    /// Returns whether faults can come between two hosts.
    pub(crate) fn is_link(&self, from: usize, to: usize) -> bool {
        from != to && self.has_links(from) && self.has_links(to)
    }

    fn resolve(&self, from: &str, to: &str) -> Result<(usize, usize), TargetError> {
        let link = self.host(from).zip(self.host(to));
        (link.filter(|(from, to)| self.is_link(*from, *to)))
            .ok_or_else(|| TargetError(format!("there is no link from {from} to {to}")))
    }

    fn now_ns(&self) -> u64 {
        u64::try_from(self.zero.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    pub(crate) fn leak(&self) -> Option<Unavailable> {
        self.state.lock().leak.clone()
    }

    /// Takes in that `host` may reach others without the relay. `peer` is one of them, if known.
    pub(crate) fn note_leak(&self, host: usize, peer: Option<usize>, leak: &Leak) {
        let involved = || peer.into_iter().chain([host]);
        if !involved().all(|host| self.has_links(host)) {
            return;
        }
        let name = &*self.hosts[host].name;
        let who = if self.is_node(host) { name } else { "a client" };
        let why = only_in_sandbox(format!("in plain mode {who} {leak}"));
        tracing::debug!(%why, "traffic passes the relay by");
        let state = &mut *self.state.lock();
        match involved().all(|host| self.is_node(host)) {
            true => state.leak.get_or_insert(why),
            false => state.clients_leak.get_or_insert(why),
        };
        let links = Vec::from_iter(state.rules.keys().map(|(from, to, _)| (*from, *to)));
        // The refusal is for new faults.
        let _ = self.admit(state, links);
    }

    /// Checks that no traffic on these links passes the relay by. Otherwise, lifts all rules: a cut
    /// of only some traffic is a fault that no plan has asked for.
    fn admit(&self, state: &mut State, links: Vec<(usize, usize)>) -> Result<(), Unavailable> {
        if (links.iter()).any(|(from, to)| !self.is_node(*from) || !self.is_node(*to)) {
            state.leak = state.leak.take().or(state.clients_leak.take());
        }
        let Some(why) = state.leak.clone() else {
            return Ok(());
        };
        let lifted = std::mem::take(&mut state.rules);
        self.apply(state);
        for (.., fault) in lifted.into_keys() {
            state.counts.insert(fault, RuleCounts::default());
        }
        Err(why)
    }

    pub(crate) fn set_rules(&self, rules: &[Rule]) -> Result<(), TargetError> {
        let (mut fresh, now_ns) = (BTreeMap::new(), self.now_ns());
        for rule in rules.iter().cloned().map(Arc::new) {
            for link in &rule.links {
                let (from, to) = self.resolve(&link.from, &link.to)?;
                let [a, b] = [from, to].map(|host| self.hosts[host].number);
                let placed = LinkRule::new(Arc::clone(&rule), self.seed, a, b, now_ns);
                fresh.insert((from, to, rule.fault), placed);
            }
        }
        let state = &mut *self.state.lock();
        let links = fresh.keys().map(|(from, to, _)| (*from, *to));
        if let Err(why) = self.admit(state, links.collect()) {
            // Healing must still succeed.
            let are_old = (rules.iter()).all(|rule| state.counts.contains_key(&rule.fault));
            return if are_old { Ok(()) } else { Err(why.into()) };
        }
        for (key, rule) in &mut fresh {
            if let Some(old) = state.rules.remove(key).filter(|old| old.is_same_as(rule)) {
                *rule = old;
            }
        }
        for rule in rules {
            state.counts.entry(rule.fault).or_default();
        }
        state.rules = fresh;
        self.apply(state);
        Ok(())
    }

    /// Makes the sockets follow the rules as they are now, and lets waiting data look again.
    fn apply(&self, state: &mut State) {
        state.update_sockets(self.now_ns());
        self.changed.notify_waiters();
    }

    /// Turns flapping cuts off and on, for ever.
    pub(crate) async fn flap(&self) {
        loop {
            let changed;
            let next_ns = {
                let state = &mut *self.state.lock();
                // A flap during `apply` must count as the next one.
                let now_ns = self.now_ns();
                self.apply(state);
                changed = self.changed.notified();
                let flaps = state.rules.values().map(|rule| rule.next_flap_ns(now_ns));
                flaps.flatten().min()
            };
            match next_ns.map(|next_ns| self.zero + Duration::from_nanos(next_ns)) {
                Some(next) => drop(timeout_at(next, changed).await),
                None => changed.await,
            }
        }
    }

    pub(crate) fn counts(&self, fault: u64) -> RuleCounts {
        let state = &mut *self.state.lock();
        state.update_sockets(self.now_ns());
        state.counts.get(&fault).copied().unwrap_or_default()
    }

    pub(crate) fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        let nodes: Vec<usize> = (nodes.iter().map(|it| self.host(it))).collect::<Option<_>>()?;
        let traffic = &self.state.lock().traffic;
        let sent = |from, to| traffic.get(&(from, to)).copied().unwrap_or(0);
        let row = |from: &usize| nodes.iter().map(|to| sent(*from, *to)).collect();
        Some(nodes.iter().map(row).collect())
    }

    /// Exposes a socket that receives the packets of `way` to faults.
    pub(crate) fn expose(&self, socket: &impl AsRawFd, way: Way, is_door: bool) -> Exposure<'_> {
        let (state, fd) = (&mut *self.state.lock(), socket.as_raw_fd());
        let mut exposed = Exposed {
            way,
            is_door,
            cut_by: BTreeSet::new(),
            drops: 0,
        };
        // An accepted socket inherits the deafness of its door.
        set_deaf(fd, false);
        let cut_by = cuts(&state.rules, way, is_door, self.now_ns());
        exposed.cut(fd, cut_by, &mut state.counts);
        state.sockets.insert(fd, exposed);
        Exposure(self, fd)
    }

    /// Aborts the connections between a node and others, and returns their number.
    pub(crate) fn reset(
        &self,
        node: &str,
        others: &[Name],
        ports: &[u16],
    ) -> Result<usize, TargetError> {
        let links = others.iter().map(|other| self.resolve(node, other));
        let links: Vec<_> = links.collect::<Result<_, _>>()?;
        let (state, mut count) = (&mut *self.state.lock(), 0);
        self.admit(state, links.clone())?;
        state.update_sockets(self.now_ns());
        state.sockets.retain(|fd, Exposed { way, is_door, .. }| {
            let faces_node = links.contains(&(way.from, way.to));
            let is_hit = (faces_node || links.contains(&(way.to, way.from)))
                && (ports.is_empty() || way.ports.iter().any(|port| ports.contains(port)))
                && !*is_door;
            if is_hit {
                let has_aborted = abort(*fd).is_ok();
                count += usize::from(faces_node && has_aborted);
            }
            !is_hit
        });
        Ok(count)
    }

    /// Returns whether a cut keeps a handshake on this way from completing.
    pub(crate) fn blocks_handshake(&self, way: Way) -> bool {
        !cuts(&self.state.lock().rules, way, true, self.now_ns()).is_empty()
    }

    /// Waits until a handshake can complete. Fails if a fault refuses the connection.
    pub(crate) async fn open(&self, way: Way) -> io::Result<()> {
        loop {
            let changed = self.changed.notified();
            if !self.blocks_handshake(way) {
                break;
            }
            changed.await;
        }
        let State { rules, counts, .. } = &mut *self.state.lock();
        for rule in on_way(rules, way) {
            if matches!(rule.rule.treatment, Treatment::Refuse { .. }) {
                let counts = counts.entry(rule.rule.fault).or_default();
                counts.packets += 1;
                if rule.decide() == Decision::Refuse {
                    counts.affected += 1;
                    return Err(io::ErrorKind::ConnectionRefused.into());
                }
            }
        }
        Ok(())
    }

    /// Counts data that has arrived. Returns when it is due, if it is delayed.
    pub(crate) fn receive(&self, way: Way, bytes: usize) -> Option<Instant> {
        let state = &mut *self.state.lock();
        *state.traffic.entry((way.from, way.to)).or_default() += bytes as u64;
        let mut total_us = 0;
        for rule in on_way(&mut state.rules, way).filter(|rule| rule.holds()) {
            rule.decide();
            let (counts, delay_us) = (state.counts.entry(rule.rule.fault), rule.delay_us(0));
            let counts = counts.or_default();
            counts.packets += 1;
            counts.affected += u64::from(delay_us > 0);
            counts.held_us += delay_us;
            total_us += delay_us;
        }
        (total_us > 0).then(|| Instant::now() + Duration::from_micros(total_us))
    }

    /// Waits until data may go on: it is due or its delay is healed, and the way is not cut.
    pub(crate) async fn pass(&self, way: Way, due: Option<Instant>) {
        loop {
            let changed = self.changed.notified();
            let (is_cut, is_delayed) = {
                let rules = &mut self.state.lock().rules;
                if rules.is_empty() {
                    return;
                }
                let is_cut = !cuts(rules, way, false, self.now_ns()).is_empty();
                (is_cut, on_way(rules, way).any(|rule| rule.holds()))
            };
            match due.filter(|due| is_delayed && *due > Instant::now()) {
                Some(due) => tokio::select! { () = changed => {}, () = sleep_until(due) => {} },
                None if is_cut => changed.await,
                None => return,
            }
        }
    }
}

type Rules = BTreeMap<(usize, usize, u64), LinkRule>;

fn on_way(rules: &mut Rules, way: Way) -> impl Iterator<Item = &mut LinkRule> {
    let of_link = rules.range_mut((way.from, way.to, 0)..=(way.from, way.to, u64::MAX));
    (of_link.map(|(_, rule)| rule)).filter(move |rule| rule.covers(way.ports))
}

/// Returns the faults that cut this way now, or either way.
fn cuts(rules: &Rules, way: Way, either: bool, now_ns: u64) -> BTreeSet<u64> {
    let ways = [Some(way), either.then(|| way.back())]
        .into_iter()
        .flatten();
    ways.flat_map(|way| rules.range((way.from, way.to, 0)..=(way.from, way.to, u64::MAX)))
        .filter(|(_, rule)| rule.covers(way.ports) && rule.cuts_at(now_ns))
        .map(|((.., fault), _)| *fault)
        .collect()
}

impl State {
    fn update_sockets(&mut self, now_ns: u64) {
        for (fd, socket) in &mut self.sockets {
            let cut_by = cuts(&self.rules, socket.way, socket.is_door, now_ns);
            socket.cut(*fd, cut_by, &mut self.counts);
        }
    }
}

impl Exposed {
    /// Credits the packets dropped so far to the cuts so far, and replaces those.
    fn cut(&mut self, fd: RawFd, cut_by: BTreeSet<u64>, counts: &mut BTreeMap<u64, RuleCounts>) {
        if self.cut_by.is_empty() && cut_by.is_empty() {
            return;
        }
        let drops = dropped_packets(fd).unwrap_or(self.drops);
        for fault in &self.cut_by {
            let counts = counts.entry(*fault).or_default();
            counts.affected += u64::from(drops.wrapping_sub(self.drops));
            counts.packets = counts.affected;
        }
        if self.cut_by.is_empty() != cut_by.is_empty() {
            set_deaf(fd, !cut_by.is_empty());
            // The cut may have dropped a reset. The other end's keep-alive would bring that to light,
            // but the relay answers it. So the relay must probe in its place.
            set_probing(fd, cut_by.is_empty());
        }
        (self.cut_by, self.drops) = (cut_by, drops);
    }
}
