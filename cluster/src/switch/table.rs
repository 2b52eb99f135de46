//! The forwarding decisions and packet counters of all directed links.
//!
//! All I/O goes through [`Output`]. Decisions depend only on the rules, the packets and their
//! arrival times.

use std::collections::BTreeMap;

use faults::RuleCounts;

use super::link::{Departure, Dropped, LinkCounts, LinkState};
use super::queue::{Held, Queue};
use super::rules::LinkRule;

/// Receives the frames that the table forwards or drops.
pub(super) trait Output {
    /// Sends a frame to a port. Returns whether there was room for it.
    fn send(&mut self, from: usize, to: usize, frame: &[u8]) -> bool;

    /// Reports a dropped frame.
    fn dropped(&mut self, from: usize, to: usize, frame: &[u8], why: Dropped);
}

/// The directed links between all ports, their rules, and the packets that are held.
#[derive(Debug)]
pub(super) struct Table {
    ports: usize,
    links: Vec<LinkState>,
    queue: Queue,
    /// The counters of removed rules, by fault.
    retired: BTreeMap<u64, RuleCounts>,
}

impl Table {
    /// Creates a table without rules.
    pub(crate) fn new(ports: usize) -> Self {
        Self {
            ports,
            links: (0..ports * ports).map(|_| LinkState::default()).collect(),
            queue: Queue::default(),
            retired: BTreeMap::new(),
        }
    }

    /// Replaces all rules at once. Releases the held packets of links that no longer have a rule
    /// that holds packets.
    pub(crate) fn replace(
        &mut self,
        mut rules: impl FnMut(usize, usize) -> Vec<LinkRule>,
        now_ns: u64,
        out: &mut impl Output,
    ) {
        for (at, link) in self.links.iter_mut().enumerate() {
            let fresh = rules(at / self.ports, at % self.ports);
            for (fault, counts) in link.replace(fresh) {
                add_counts(self.retired.entry(fault).or_default(), &counts);
            }
        }
        for held in self.queue.take(|held| !self.links[held.link].holds()) {
            self.release(held, now_ns, out);
        }
    }

    /// Applies the rules to an incoming packet, and sends all packets that are due.
    pub(crate) fn offer(
        &mut self,
        (from, to): (usize, usize),
        frame: &[u8],
        now_ns: u64,
        out: &mut impl Output,
    ) {
        self.release_due(now_ns, out);
        let at = from * self.ports + to;
        let link = &mut self.links[at];
        let number = link.next_number();
        if link.has_no_rules() {
            link.sent(number, 0, out.send(from, to, frame));
            return;
        }
        let mut frame = frame.into();
        let copies = match link.judge(&mut frame, now_ns) {
            Ok(copies) => copies,
            Err(why) => {
                out.dropped(from, to, &frame, why);
                if why == Dropped::Refused
                    && let Some(reset) = super::frame::reset(&frame)
                {
                    out.send(to, from, &reset);
                }
                return;
            }
        };
        for (
            copy,
            Departure {
                release_ns,
                overtakable,
            },
        ) in (0..).zip(copies)
        {
            if release_ns <= now_ns {
                link.count_delivery(&frame);
                link.sent(number, copy, out.send(from, to, &frame));
                continue;
            }
            let held = Held {
                release_ns,
                link: at,
                number,
                copy,
                overtakable,
                frame: frame.as_ref().into(),
            };
            if self.queue.push(held) {
                link.held(copy);
            } else {
                link.found_queue_full();
                out.dropped(from, to, &frame, Dropped::QueueFull);
            }
        }
    }

    /// Sends the held packets that are due.
    pub(crate) fn release_due(&mut self, now_ns: u64, out: &mut impl Output) {
        while let Some(held) = self.queue.pop_due(now_ns) {
            self.release(held, now_ns, out);
        }
    }

    /// Returns the earliest release time of a held packet.
    pub(crate) fn next_release_ns(&self) -> Option<u64> {
        self.queue.next_release_ns()
    }

    /// Sends a held packet, or drops it if the link is now cut.
    fn release(&mut self, held: Held, now_ns: u64, out: &mut impl Output) {
        let (from, to) = (held.link / self.ports, held.link % self.ports);
        let link = &mut self.links[held.link];
        if link.cuts(&held.frame, now_ns) {
            out.dropped(from, to, &held.frame, Dropped::Cut);
            return;
        }
        link.count_delivery(&held.frame);
        let was_overtaken = link.sent(held.number, held.copy, out.send(from, to, &held.frame));
        if let Some(fault) = held.overtakable.filter(|_| was_overtaken) {
            let counts = link.counts_of(fault);
            let counts = counts.unwrap_or_else(|| self.retired.entry(fault).or_default());
            counts.overtaken += 1;
        }
    }

    pub(crate) fn counts(&self, from: usize, to: usize) -> LinkCounts {
        self.links[from * self.ports + to].counts()
    }

    /// Sums a fault's counters over all links.
    pub(crate) fn rule_counts(&self, fault: u64) -> RuleCounts {
        let mut sum = self.retired.get(&fault).copied().unwrap_or_default();
        for counts in self.links.iter().flat_map(|link| link.rule_counts(fault)) {
            add_counts(&mut sum, counts);
        }
        sum
    }
}

pub(crate) fn add_counts(sum: &mut RuleCounts, counts: &RuleCounts) {
    sum.packets += counts.packets;
    sum.affected += counts.affected;
    sum.overflowed += counts.overflowed;
    sum.overtaken += counts.overtaken;
    sum.held_us += counts.held_us;
}

#[cfg(test)]
mod tests;
