//! One end of a TCP connection, as a function of segments and time.
//!
//! It has what decides how a connection behaves under faults: the handshake, windows, slow start,
//! and the timeouts, backoff and keep-alive of Linux. It has no `TIME_WAIT`. Position 0 of a
//! stream is its SYN, and the FIN follows its last byte.

use std::collections::{BTreeMap, VecDeque};

use nix::errno::Errno;

use crate::Segment;
use crate::engine::{NS_PER_MS, NS_PER_S};

pub(super) const SEGMENT_BYTES: u64 = 1_460;
const SEND_BYTES: usize = 1 << 20;
const RECEIVE_BYTES: u64 = 256 << 10;
/// The unit of a segment's window.
const WINDOW_UNIT: u64 = 8;

/// The congestion window at the beginning.
const FIRST_FLIGHT_BYTES: u64 = 10 * SEGMENT_BYTES;

const RETRY_NS_MIN: u64 = 200 * NS_PER_MS;
const RETRY_NS_MAX: u64 = 120 * NS_PER_S;
const SYN_RETRIES: u32 = 6;
const RETRIES: u32 = 15;

/// So many acknowledgements of the same position mean that a segment was lost.
const DUPLICATES: u32 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Calling,
    Answering,
    Open,
    Failed(Errno),
}

/// When an idle connection is probed, and after how many probes without an answer it fails.
#[derive(Debug, Clone, Copy)]
pub(super) struct KeepAlive {
    pub idle_ns: u64,
    pub interval_ns: u64,
    pub probes: u32,
}

#[derive(Debug)]
pub(super) struct Tcp {
    phase: Phase,
    /// For how long data may go unacknowledged, if the program has said so.
    pub patience_ns: Option<u64>,
    pub syn_retries: u32,
    pub keep_alive: Option<KeepAlive>,
    /// When the last segment arrived, how many probes were sent since, and when the last one was.
    heard_ns: u64,
    probes: u32,
    probed_ns: u64,

    /// The bytes that are not acknowledged.
    outgoing: VecDeque<u8>,
    /// How many bytes the program has written.
    written: u64,
    is_finished: bool,
    /// The positions up to which the stream is acknowledged, is under way, and has ever been sent.
    acknowledged: u64,
    next: u64,
    highest: u64,
    /// The position up to which the peer has room.
    limit: u64,
    flight_bytes: u64,
    duplicates: u32,
    /// When the peer last acknowledged something or had nothing to, and how often it was asked since.
    progress_ns: u64,
    retries: u32,
    retry_ns: Option<u64>,
    round_trip_ns: u64,
    /// The position and time of the segment that measures it.
    timed: Option<(u64, u64)>,

    /// The bytes that the program has not taken.
    incoming: VecDeque<u8>,
    expected: u64,
    /// The segments that came before their turn, by position.
    early: BTreeMap<u64, Vec<u8>>,
    /// The position of the peer's FIN.
    end: Option<u64>,
    /// The room that the peer was last told of.
    told_bytes: u64,
    owes_answer: bool,
}

/// Returns the reset with which a host answers a segment of no connection.
pub(super) fn refusal(segment: &Segment) -> Segment {
    Segment {
        sequence: segment.acknowledged,
        acknowledged: segment.sequence.wrapping_add(1),
        flags: Segment::RST | Segment::ACK,
        ..Segment::default()
    }
}

/// Returns the position near `near` that has these lowest bits.
fn widen(low: u32, near: u64) -> u64 {
    near.saturating_add_signed(low.wrapping_sub(near as u32).cast_signed().into())
}

impl Tcp {
    pub(crate) fn calling() -> Self {
        Tcp {
            phase: Phase::Calling,
            patience_ns: None,
            syn_retries: SYN_RETRIES,
            keep_alive: None,
            heard_ns: 0,
            probes: 0,
            probed_ns: 0,
            outgoing: VecDeque::new(),
            written: 0,
            is_finished: false,
            acknowledged: 0,
            next: 0,
            highest: 0,
            limit: 1,
            flight_bytes: FIRST_FLIGHT_BYTES,
            duplicates: 0,
            progress_ns: 0,
            retries: 0,
            retry_ns: None,
            round_trip_ns: 0,
            timed: None,
            incoming: VecDeque::new(),
            expected: 0,
            early: BTreeMap::new(),
            end: None,
            told_bytes: RECEIVE_BYTES,
            owes_answer: false,
        }
    }

    /// Begins the end that has got a SYN.
    pub(crate) fn answering() -> Self {
        Tcp {
            phase: Phase::Answering,
            expected: 1,
            ..Tcp::calling()
        }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.phase == Phase::Open
    }

    /// Returns how the connection has ended, if it has.
    pub(crate) fn outcome(&self) -> Option<nix::Result<()>> {
        match self.phase {
            Phase::Failed(error) => Some(Err(error)),
            _ => {
                (self.has_peer_finished() && self.acknowledged > self.written + 1).then_some(Ok(()))
            }
        }
    }

    fn has_peer_finished(&self) -> bool {
        self.end.is_some_and(|it| self.expected > it)
    }

    pub(crate) fn is_drained(&self) -> bool {
        self.incoming.is_empty()
    }

    /// Returns whether the program has taken the whole stream.
    pub(crate) fn is_at_end(&self) -> bool {
        self.has_peer_finished() && self.is_drained()
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.expected
            .saturating_sub(1 + u64::from(self.has_peer_finished()))
    }

    /// Returns whether a segment has bytes that have not arrived before.
    pub(crate) fn is_news(&self, segment: &Segment) -> bool {
        let end = widen(segment.sequence, self.expected) + segment.data.len() as u64;
        !segment.data.is_empty() && end > self.expected
    }

    pub(crate) fn retry_ns(&self) -> Option<u64> {
        self.retry_ns.or(self.probe_ns())
    }

    /// Returns when keep-alive is due. While something is unacknowledged, the retries take its place.
    fn probe_ns(&self) -> Option<u64> {
        let is_idle = self.is_open() && self.outcome().is_none() && self.retry_ns.is_none();
        let rule = self.keep_alive.filter(|_| is_idle)?;
        Some(match self.probes {
            0 => self.heard_ns + rule.idle_ns,
            _ => self.probed_ns + rule.interval_ns,
        })
    }

    /// Returns a probe if one is due, or the reset after too many.
    fn probe(&mut self, now_ns: u64) -> Option<Segment> {
        self.probe_ns().filter(|due_ns| *due_ns <= now_ns)?;
        let is_over = match self.patience_ns {
            Some(patience_ns) => self.probes > 0 && now_ns - self.heard_ns >= patience_ns,
            None => self.probes >= self.keep_alive?.probes,
        };
        if is_over {
            self.phase = Phase::Failed(Errno::ETIMEDOUT);
            return Some(self.segment(Segment::RST, Vec::new()));
        }
        (self.probes, self.probed_ns) = (self.probes + 1, now_ns);
        // The peer has acknowledged this position, so it only does so again.
        Some(Segment {
            sequence: (self.next - 1) as u32,
            ..self.segment(0, vec![0])
        })
    }

    pub(crate) fn unacknowledged_bytes(&self) -> usize {
        self.outgoing.len()
    }

    /// Returns how many bytes the program may write, or `None` if it never may again.
    pub(crate) fn room(&self) -> Option<usize> {
        let room = if self.is_open() {
            SEND_BYTES - self.outgoing.len()
        } else {
            0
        };
        (!self.is_finished).then_some(room)
    }

    /// A writer that had to wait is woken once a third of the buffer is free, as in Linux.
    pub(crate) fn is_writable(&self) -> bool {
        self.room().is_none_or(|it| it >= SEND_BYTES / 3)
    }

    /// Returns how many bytes have been written in all.
    pub(crate) fn write(&mut self, bytes: &[u8]) -> u64 {
        self.outgoing.extend(bytes);
        self.written += bytes.len() as u64;
        self.written
    }

    /// Offers what has arrived. `take` returns how much it has taken.
    pub(crate) fn read(&mut self, take: impl FnOnce(&[u8]) -> usize) {
        if !self.is_drained() {
            let taken = take(self.incoming.make_contiguous());
            self.incoming.drain(..taken);
            self.owes_answer |= self.room_bytes() >= self.told_bytes + RECEIVE_BYTES / 4;
        }
    }

    pub(crate) fn finish(&mut self) {
        self.is_finished = true;
    }

    /// Ends the connection at once, and resets it.
    pub(crate) fn abort(&mut self) {
        if self.outcome().is_none() {
            self.owes_answer = self.phase != Phase::Calling;
            self.phase = Phase::Failed(Errno::ECONNABORTED);
        }
    }

    fn room_bytes(&self) -> u64 {
        RECEIVE_BYTES.saturating_sub(self.incoming.len() as u64)
    }

    pub(crate) fn receive(&mut self, segment: Segment, now_ns: u64) {
        if self.outcome().is_some() {
            return;
        }
        (self.heard_ns, self.probes) = (now_ns, 0);
        if segment.has(Segment::RST) {
            let is_calling = self.phase == Phase::Calling;
            self.phase = Phase::Failed(if is_calling {
                Errno::ECONNREFUSED
            } else if self.has_peer_finished() {
                Errno::EPIPE
            } else {
                Errno::ECONNRESET
            });
            self.owes_answer = false;
            return;
        }
        if self.phase == Phase::Calling {
            if segment.flags != Segment::SYN | Segment::ACK {
                return;
            }
            self.expected = 1;
        }
        if segment.has(Segment::ACK) {
            self.take_acknowledgement(&segment, now_ns);
        }
        if segment.has(Segment::SYN) {
            // If the peer has to repeat it, ours or our answer was lost.
            self.owes_answer = self.is_open();
            self.next = if self.is_open() { self.next } else { 0 };
        } else if self.is_open() && (segment.has(Segment::FIN) || !segment.data.is_empty()) {
            self.take_data(segment);
        }
    }

    fn take_acknowledgement(&mut self, segment: &Segment, now_ns: u64) {
        let position = widen(segment.acknowledged, self.acknowledged);
        if position > self.highest || position < self.acknowledged.max(1) {
            return;
        }
        let limit = position + u64::from(segment.window) * WINDOW_UNIT;
        if position > self.acknowledged {
            let bytes = (position - self.acknowledged.max(1)) as usize;
            self.outgoing.drain(..bytes.min(self.outgoing.len()));
            self.flight_bytes = (self.flight_bytes + bytes as u64).min(RECEIVE_BYTES);
            (self.phase, self.acknowledged) = (Phase::Open, position);
            self.next = self.next.max(position);
            (self.duplicates, self.retries, self.retry_ns) = (0, 0, None);
            if let Some((_, sent_ns)) = self.timed.take_if(|(timed, _)| position >= *timed) {
                self.round_trip_ns = now_ns - sent_ns;
            }
        } else if self.limit <= position {
            // A peer that lives may keep its window shut for ever.
            (self.retries, self.progress_ns) = (self.retries.min(RETRIES - 1), now_ns);
            self.next = position;
        } else if segment.flags == Segment::ACK && segment.data.is_empty() && self.next > position {
            self.duplicates += 1;
            if self.duplicates == DUPLICATES {
                self.go_back(((self.next - position) / 2).max(SEGMENT_BYTES));
            }
        }
        self.limit = self.limit.max(limit);
    }

    /// Sends all again that is not acknowledged, so much of it at once.
    fn go_back(&mut self, flight_bytes: u64) {
        (self.next, self.flight_bytes, self.timed) = (self.acknowledged, flight_bytes, None);
    }

    fn take_data(&mut self, segment: Segment) {
        self.owes_answer = true;
        let position = widen(segment.sequence, self.expected);
        let end = position + segment.data.len() as u64;
        if end > self.expected + self.room_bytes() {
            return;
        }
        if segment.has(Segment::FIN) {
            self.end = Some(end);
        }
        if self
            .early
            .get(&position)
            .is_none_or(|it| it.len() < segment.data.len())
        {
            self.early.insert(position, segment.data);
        }
        while let Some(first) = self
            .early
            .first_entry()
            .filter(|it| *it.key() <= self.expected)
        {
            let (position, data) = first.remove_entry();
            let news = data
                .get((self.expected - position) as usize..)
                .unwrap_or_default();
            self.incoming.extend(news);
            self.expected += news.len() as u64;
        }
        self.expected += u64::from(self.end == Some(self.expected));
    }

    /// Returns the segments to send now.
    pub(crate) fn emit(&mut self, now_ns: u64) -> Vec<Segment> {
        let has_timed_out = self.retry_ns.take_if(|it| *it <= now_ns).is_some();
        if has_timed_out && self.outcome().is_none() {
            self.retries += 1;
            let is_over = match self.patience_ns {
                Some(patience_ns) => now_ns - self.progress_ns >= patience_ns,
                None => {
                    self.retries
                        > if self.is_open() {
                            RETRIES
                        } else {
                            self.syn_retries
                        }
                }
            };
            if is_over {
                (self.phase, self.owes_answer) = (Phase::Failed(Errno::ETIMEDOUT), false);
            }
            self.go_back(SEGMENT_BYTES);
        }
        let mut segments = Vec::new();
        // A shut window is probed with one byte, in case the news of its opening was lost.
        let limit = self.limit.max(self.acknowledged + u64::from(has_timed_out));
        let limit = limit.min(self.acknowledged + self.flight_bytes);
        let total = 1 + self.written + u64::from(self.is_finished && self.is_open());
        while self.outcome().is_none()
            && self.next < total
            && (self.next < limit || self.next > self.written)
        {
            segments.push(self.next_segment(limit, now_ns));
        }
        if std::mem::take(&mut self.owes_answer) && segments.is_empty() {
            let is_aborted = matches!(self.phase, Phase::Failed(_));
            segments.push(self.segment(if is_aborted { Segment::RST } else { 0 }, Vec::new()));
        }
        if self.outcome().is_some() || self.acknowledged == total {
            self.retry_ns = None;
        } else if self.retry_ns.is_none() {
            self.progress_ns = if self.retries == 0 {
                now_ns
            } else {
                self.progress_ns
            };
            let first_ns = if self.is_open() {
                RETRY_NS_MIN + 2 * self.round_trip_ns
            } else {
                NS_PER_S
            };
            let at_ns = now_ns + (first_ns << self.retries.min(RETRIES)).min(RETRY_NS_MAX);
            let end_ns = self.patience_ns.map_or(at_ns, |it| self.progress_ns + it);
            self.retry_ns = Some(at_ns.min(end_ns));
        }
        segments.extend(self.probe(now_ns));
        segments
    }

    fn next_segment(&mut self, limit: u64, now_ns: u64) -> Segment {
        let end = (self.written + 1).min(limit).min(self.next + SEGMENT_BYTES);
        let (flags, data) = match self.next {
            0 => (Segment::SYN, Vec::new()),
            next if next > self.written => (Segment::FIN, Vec::new()),
            next => {
                let offset = |position| (position - self.acknowledged.max(1)) as usize;
                (
                    0,
                    self.outgoing
                        .range(offset(next)..offset(end))
                        .copied()
                        .collect(),
                )
            }
        };
        let segment = self.segment(flags, data);
        self.next += (segment.data.len() as u64).max(1);
        if self.next > self.highest {
            self.highest = self.next;
            self.timed.get_or_insert((self.next, now_ns));
        }
        segment
    }

    fn segment(&mut self, flags: u8, data: Vec<u8>) -> Segment {
        self.told_bytes = self.room_bytes();
        Segment {
            sequence: self.next as u32,
            acknowledged: self.expected as u32,
            flags: flags
                | if self.phase == Phase::Calling {
                    0
                } else {
                    Segment::ACK
                },
            window: (self.told_bytes / WINDOW_UNIT) as u16,
            data,
        }
    }
}

#[cfg(test)]
mod tests;
