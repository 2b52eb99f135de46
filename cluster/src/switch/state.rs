//! All of a switch but its cables and its clock: the table, the capture and the translation.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Placed;
use super::capture::{Capture, CaptureSpec, Interface};
use super::frame::Packet;
use super::link::Dropped;
use super::loopback::Loopback;
use super::rules::LinkRule;
use super::table::{Output, Table};
use super::translation::Translation;
use crate::error::SystemCall;

/// Sends a frame to a port. Returns whether there was room for it.
pub(super) type Cables<'a> = &'a mut (dyn FnMut(usize, &[u8]) -> bool + 'a);

#[derive(Debug)]
pub(super) struct State {
    pub table: Table,
    pub translation: Translation,
    pub loopback: Loopback,
    /// The bytes of TCP and UDP payload that were delivered, by sending and receiving port.
    pub traffic: Vec<Vec<u64>>,
    /// How many packets the cuts of the next rules spare, by fault.
    pub spared: BTreeMap<u64, u64>,
    capture: Option<Capture>,
    /// The name and the number of each port.
    ports: Vec<(String, u8)>,
    seed: u64,
}

impl State {
    /// All links forward at first. `seed` determines all random decisions.
    pub(crate) fn new(
        ports: Vec<(String, u8)>,
        seed: u64,
        capture: Option<&CaptureSpec>,
    ) -> Result<Self, SystemCall> {
        Ok(State {
            table: Table::new(ports.len()),
            spared: BTreeMap::new(),
            translation: Translation::default(),
            loopback: Loopback::default(),
            traffic: vec![vec![0; ports.len()]; ports.len()],
            capture: capture.map(Capture::create).transpose()?,
            ports,
            seed,
        })
    }

    /// Returns the table, and the output that it needs.
    fn open<'a>(&'a mut self, now_ns: u64, cables: Cables<'a>) -> (&'a mut Table, Sending<'a>) {
        let sending = Sending {
            cables,
            traffic: &mut self.traffic,
            ports: &self.ports,
            capture: self.capture.as_mut(),
            translation: &mut self.translation,
            loopback: &mut self.loopback,
            now_ns,
        };
        (&mut self.table, sending)
    }

    /// Replaces all rules. Links are given as pairs of port indexes.
    pub(crate) fn set_rules(&mut self, rules: &[Placed<usize>], now_ns: u64, cables: Cables<'_>) {
        let count = self.ports.len();
        let mut by_link: Vec<Vec<LinkRule>> = vec![Vec::new(); count * count];
        for (rule, links) in rules {
            // A rule that is installed already keeps its own count.
            let spared = self.spared.remove(&rule.fault);
            for (from, to) in links {
                let (rule, ends) = (Arc::clone(rule), [from, to].map(|it| self.ports[*it].1));
                let fresh = LinkRule::new(rule, self.seed, ends[0], ends[1], now_ns);
                by_link[from * count + to].push(fresh.sparing(spared));
            }
        }
        let (table, mut out) = self.open(now_ns, cables);
        let fresh = |from: usize, to: usize| std::mem::take(&mut by_link[from * count + to]);
        table.replace(fresh, now_ns, &mut out);
    }

    /// Handles a frame that arrived on a link.
    pub(crate) fn offer(
        &mut self,
        link: (usize, usize),
        frame: &[u8],
        now_ns: u64,
        cables: Cables<'_>,
    ) {
        let (table, mut out) = self.open(now_ns, cables);
        table.offer(link, frame, now_ns, &mut out);
    }

    pub(crate) fn release_due(&mut self, now_ns: u64, cables: Cables<'_>) {
        let (table, mut out) = self.open(now_ns, cables);
        table.release_due(now_ns, &mut out);
    }

    pub(crate) fn flush_capture(&mut self) {
        self.capture.iter_mut().for_each(Capture::flush);
    }
}

/// Sends frames to the cables, and to the capture if there is one.
struct Sending<'a> {
    cables: Cables<'a>,
    traffic: &'a mut [Vec<u64>],
    ports: &'a [(String, u8)],
    capture: Option<&'a mut Capture>,
    translation: &'a mut Translation,
    loopback: &'a mut Loopback,
    now_ns: u64,
}

impl Output for Sending<'_> {
    fn send(&mut self, from: usize, to: usize, frame: &[u8]) -> bool {
        let translated = self
            .translation
            .apply(from, to, frame)
            .or_else(|| self.loopback.apply(from, to, frame));
        let frame = translated.as_deref().unwrap_or(frame);
        let found_room = (self.cables)(to, frame);
        let payload = Packet::parse(frame).and_then(|packet| packet.payload(frame));
        self.traffic[from][to] += payload.map_or(0, |bytes| bytes.len() as u64);
        if found_room && let Some(capture) = &mut self.capture {
            capture.add(Interface::Forwarded, self.now_ns, frame, "");
        }
        found_room
    }

    fn dropped(&mut self, from: usize, to: usize, frame: &[u8], why: Dropped) {
        if let Some(capture) = &mut self.capture {
            let comment = format!("{why} {} to {}", self.ports[from].0, self.ports[to].0);
            capture.add(Interface::Dropped, self.now_ns, frame, &comment);
        }
    }
}
