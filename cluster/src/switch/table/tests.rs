//! Tests the table with synthetic frames and times, recording every frame that it sends.

use std::sync::Arc;

use faults::{Checksums, Delays, Distribution, Rule, Treatment};

use super::*;
use crate::switch::frame::tests::{syn, udp};

const PORTS: usize = 3;
const MS: u64 = 1_000_000;

/// The sent frames with their destination ports, and the reasons for drops.
#[derive(Debug, Default)]
struct Sent {
    frames: Vec<(usize, Vec<u8>)>,
    dropped: Vec<Dropped>,
    is_full: bool,
}

impl Output for Sent {
    fn send(&mut self, _: usize, to: usize, frame: &[u8]) -> bool {
        if !self.is_full {
            self.frames.push((to, frame.to_vec()));
        }
        !self.is_full
    }

    fn dropped(&mut self, _: usize, _: usize, _: &[u8], why: Dropped) {
        self.dropped.push(why);
    }
}

/// A table with its recorded output and a simulated clock.
struct Fixture {
    table: Table,
    out: Sent,
    now_ns: u64,
    /// How many packets the next new rule spares.
    spared: Option<u64>,
}

impl Fixture {
    fn new() -> Self {
        Fixture {
            table: Table::new(PORTS),
            out: Sent::default(),
            now_ns: 5 * MS,
            spared: None,
        }
    }

    /// A table with these treatments of the link from port 0 to port 1, as faults 1, 2…
    fn with(treatments: &[Treatment]) -> Self {
        let mut fixture = Fixture::new();
        fixture.set(&numbered(treatments));
        fixture
    }

    fn set(&mut self, treatments: &[(u64, Treatment)]) {
        let rule = |&(fault, treatment): &(u64, Treatment)| {
            let (links, ports) = (Vec::new(), Vec::new());
            let rule = Rule {
                fault,
                links,
                ports,
                treatment,
            };
            LinkRule::new(Arc::new(rule), 42, 1, 2, self.now_ns).sparing(self.spared)
        };
        let rules = |from, to| match (from, to) {
            (0, 1) => treatments.iter().map(rule).collect(),
            _ => Vec::new(),
        };
        self.table.replace(rules, self.now_ns, &mut self.out);
    }

    /// Sends numbered datagrams from port 0 to port 1, one each millisecond.
    fn send(&mut self, numbers: std::ops::Range<u8>) {
        for number in numbers {
            self.offer(&udp(&[number]));
            self.now_ns += MS;
        }
    }

    fn offer(&mut self, frame: &[u8]) {
        self.table.offer((0, 1), frame, self.now_ns, &mut self.out);
    }

    fn wait(&mut self, ms: u64) {
        self.now_ns += ms * MS;
        self.table.release_due(self.now_ns, &mut self.out);
    }

    /// Returns the numbers that arrived at port 1 since the last call.
    fn arrived(&mut self) -> Vec<u8> {
        let frames = std::mem::take(&mut self.out.frames);
        let numbers = frames.iter().filter(|(to, _)| *to == 1);
        numbers.map(|(_, frame)| frame[frame.len() - 1]).collect()
    }

    fn link(&self) -> LinkCounts {
        self.table.counts(0, 1)
    }

    fn rule(&self, fault: u64) -> RuleCounts {
        self.table.rule_counts(fault)
    }
}

fn numbered(treatments: &[Treatment]) -> Vec<(u64, Treatment)> {
    (1..).zip(treatments.iter().copied()).collect()
}

fn lose(permille: u32) -> Treatment {
    Treatment::Lose {
        permille,
        correlation_permille: 0,
    }
}

fn delay(mean_ms: u64, jitter_ms: u64, keep_order: bool) -> Treatment {
    Treatment::Delay(Delays {
        mean_us: mean_ms * 1_000,
        jitter_us: jitter_ms * 1_000,
        distribution: Distribution::Uniform,
        correlation_permille: 0,
        keep_order,
    })
}

const CUT: Treatment = Treatment::Cut { flap_period_ms: 0 };

#[test]
fn every_one_of_the_512_tables_of_three_ports_is_obeyed() {
    let mut table = Table::new(PORTS);
    let mut expected = [LinkCounts::default(); PORTS * PORTS];
    let rule = Arc::new(Rule {
        fault: 1,
        links: Vec::new(),
        ports: Vec::new(),
        treatment: CUT,
    });
    let mut cuts = 0;
    for bits in 0_u32..1 << (PORTS * PORTS) {
        let is_cut = |link: usize| bits >> link & 1 == 1;
        let rules = |from: usize, to: usize| {
            let rule = LinkRule::new(Arc::clone(&rule), 1, from as u8, to as u8, 0);
            is_cut(from * PORTS + to)
                .then_some(rule)
                .into_iter()
                .collect()
        };
        table.replace(rules, 0, &mut Sent::default());
        for (link, expected) in expected.iter_mut().enumerate() {
            let mut out = Sent {
                is_full: bits % 3 == 0,
                ..Sent::default()
            };
            let (from, to) = (link / PORTS, link % PORTS);
            table.offer((from, to), &udp(b"x"), 0, &mut out);
            match (is_cut(link), out.is_full) {
                (true, _) => expected.cut += 1,
                (false, true) => expected.overflowed += 1,
                (false, false) => expected.forwarded += 1,
            }
            cuts += u64::from(is_cut(link));
            assert_eq!(out.frames.is_empty(), is_cut(link) || out.is_full);
            assert_eq!(
                table.counts(from, to),
                *expected,
                "table {bits:b}, link {link}"
            );
        }
    }
    assert_eq!(table.rule_counts(1).affected, cuts);
}

#[test]
fn every_cut_counts_what_it_drops() {
    let mut fixture = Fixture::with(&[CUT, lose(1000), CUT]);
    fixture.send(0..5);
    assert_eq!((fixture.link().cut, fixture.link().lost), (5, 0));
    assert_eq!(
        [1, 2, 3].map(|fault| fixture.rule(fault).affected),
        [5, 0, 5]
    );
    assert_eq!(fixture.out.dropped, [Dropped::Cut; 5]);
}

#[test]
fn losses_combine() {
    for (first, second, expected) in [(0, 0, 0), (1000, 0, 200), (0, 1000, 200)] {
        let mut fixture = Fixture::with(&[lose(first), lose(second)]);
        fixture.send(0..200);
        assert_eq!(fixture.link().lost, expected);
        assert_eq!(fixture.arrived().len() as u64, 200 - expected);
    }
    let mut fixture = Fixture::with(&[lose(500), lose(500)]);
    fixture.send(0..200);
    let (first, second) = (fixture.rule(1), fixture.rule(2));
    assert_eq!(first.packets, 200);
    assert_eq!(
        second.packets,
        200 - first.affected,
        "only what the first let through"
    );
    assert!((60..140).contains(&first.affected) && (20..80).contains(&second.affected));
    assert_eq!(fixture.link().lost, first.affected + second.affected);
}

#[test]
fn delays_add_up_and_do_not_block_other_packets() {
    let mut fixture = Fixture::with(&[delay(3, 0, true), delay(4, 0, true)]);
    fixture.send(0..3);
    fixture
        .table
        .offer((1, 0), &udp(b"x"), fixture.now_ns, &mut fixture.out);
    assert_eq!(
        fixture.out.frames.len(),
        1,
        "the other direction is unaffected"
    );
    assert_eq!(fixture.table.next_release_ns(), Some(12 * MS));
    assert_eq!(fixture.arrived(), [0_u8; 0]);
    fixture.wait(4);
    assert_eq!(fixture.arrived(), [0]);
    fixture.wait(2);
    assert_eq!(fixture.arrived(), [1, 2]);
    assert_eq!(
        [1, 2].map(|fault| fixture.rule(fault).held_us),
        [9_000, 12_000]
    );
    assert_eq!((fixture.link().held, fixture.link().reordered), (3, 0));
}

#[test]
fn jitter_reorders_packets_unless_order_is_kept() {
    let mut free = Fixture::with(&[delay(20, 20, false)]);
    free.send(0..100);
    free.wait(100);
    let arrived = free.arrived();
    assert_eq!(arrived.len(), 100);
    assert!(!arrived.is_sorted());
    let overtaken =
        (1..100).filter(|at| arrived[..*at].iter().any(|before| *before > arrived[*at]));
    assert_eq!(free.link().reordered, overtaken.count() as u64);

    let mut kept = Fixture::with(&[delay(20, 20, true)]);
    kept.send(0..100);
    kept.wait(100);
    assert!(kept.arrived().is_sorted());
    assert_eq!((kept.link().reordered, kept.link().forwarded), (0, 100));
}

#[test]
fn a_reordering_holds_some_and_lets_the_others_go_ahead() {
    let reorder = Treatment::Reorder {
        permille: 300,
        hold_us: 2_500,
    };
    let mut fixture = Fixture::with(&[reorder]);
    fixture.send(0..100);
    fixture.wait(100);
    let counts = fixture.rule(1);
    assert_eq!(fixture.arrived().len(), 100);
    assert!((15..50).contains(&counts.affected), "{counts:?}");
    // A held packet may not be overtaken if its successors are held too.
    assert!(counts.overtaken * 2 > counts.affected && counts.overtaken <= counts.affected);
    assert_eq!(counts.overtaken, fixture.link().reordered);

    // Combined with an order-preserving delay, only the packets that reordering holds are
    // overtaken.
    let mut fixture = Fixture::with(&[delay(10, 5, true), reorder]);
    fixture.send(0..100);
    fixture.wait(100);
    let counts = fixture.rule(2);
    assert!(
        counts.overtaken > 0 && counts.overtaken == fixture.link().reordered,
        "{counts:?}"
    );
}

#[test]
fn duplicates_come_at_once_or_later() {
    let duplicate = |apart_us| Treatment::Duplicate {
        permille: 1000,
        apart_us,
    };
    let mut fixture = Fixture::with(&[duplicate(0)]);
    fixture.send(0..3);
    assert_eq!(fixture.arrived(), [0, 0, 1, 1, 2, 2]);
    assert_eq!(
        (fixture.link().duplicated, fixture.link().forwarded),
        (3, 6)
    );

    let mut fixture = Fixture::with(&[duplicate(50_000)]);
    fixture.send(0..10);
    let soon = fixture.arrived();
    fixture.wait(50);
    let late = fixture.arrived();
    assert_eq!(soon.len() + late.len(), 20);
    assert!(late.len() > 5, "{late:?}");
    assert_eq!(
        fixture.link().reordered,
        0,
        "a late duplicate is no reordering"
    );

    let mut fixture = Fixture::with(&[duplicate(0); 20]);
    fixture.send(0..1);
    assert_eq!(fixture.arrived().len(), 8, "copies have a limit");
}

#[test]
fn a_speed_limit_lets_packets_wait_and_drops_those_that_would_wait_too_long() {
    // A datagram of one byte is a frame of 43: 43 ms.
    let mut fixture = Fixture::with(&[Treatment::Limit {
        kbit_per_s: 8,
        queue_ms: 100,
    }]);
    for number in 0..6 {
        fixture.offer(&udp(&[number]));
    }
    assert_eq!(fixture.out.dropped, [Dropped::QueueFull; 3]);
    assert_eq!(
        (fixture.rule(1).overflowed, fixture.rule(1).affected),
        (3, 6)
    );
    fixture.wait(43);
    assert_eq!(fixture.arrived(), [0]);
    fixture.wait(43);
    assert_eq!(fixture.arrived(), [1]);
    fixture.wait(42);
    assert_eq!(fixture.arrived(), [0_u8; 0]);
    fixture.wait(1);
    assert_eq!(fixture.arrived(), [2]);
}

#[test]
fn corruption_inverts_a_bit() {
    for checksums in [Checksums::Wrong, Checksums::Repaired] {
        let mut fixture = Fixture::with(&[Treatment::Corrupt {
            permille: 1000,
            checksums,
        }]);
        let frame = udp(b"payload");
        fixture.offer(&frame);
        let (_, sent) = &fixture.out.frames[0];
        let bits = frame
            .iter()
            .zip(sent)
            .map(|(was, is)| (was ^ is).count_ones());
        let bits: u32 = bits.sum();
        assert!(
            bits >= 1 && (checksums == Checksums::Repaired) == (bits > 1),
            "{bits}"
        );
        assert_eq!((fixture.link().corrupted, fixture.rule(1).affected), (1, 1));
        // Corruption with a repaired checksum needs a payload.
        fixture.offer(&udp(b""));
        let expected = 1 + u64::from(checksums == Checksums::Wrong);
        assert_eq!(fixture.link().corrupted, expected);
    }
}

#[test]
fn only_syn_packets_are_refused() {
    let mut fixture = Fixture::with(&[Treatment::Refuse { permille: 1000 }]);
    fixture.offer(&syn());
    assert_eq!(fixture.out.frames.len(), 1);
    assert_eq!(fixture.out.frames[0].0, 0, "the answer goes back");
    assert_eq!(fixture.out.dropped, [Dropped::Refused]);
    fixture.send(0..1);
    assert_eq!(fixture.out.frames.len(), 2);
    let counts = fixture.rule(1);
    assert_eq!(
        (counts.packets, counts.affected, fixture.link().refused),
        (1, 1, 1)
    );
}

#[test]
fn healing_a_delay_sends_what_it_holds_and_a_cut_drops_it() {
    let mut fixture = Fixture::with(&[delay(50, 40, false)]);
    fixture.send(0..5);
    let before = fixture.arrived();
    fixture.set(&[]);
    let mut all = [before, fixture.arrived()].concat();
    all.sort();
    assert_eq!(all, [0, 1, 2, 3, 4]);
    assert_eq!(fixture.table.next_release_ns(), None);
    assert_eq!(fixture.rule(1).packets, 5, "counters survive healing");

    let mut fixture = Fixture::with(&[delay(50, 0, false)]);
    fixture.send(0..5);
    fixture.set(&[(1, delay(50, 0, false)), (2, CUT)]);
    fixture.wait(100);
    assert_eq!(fixture.arrived(), [0_u8; 0]);
    assert_eq!((fixture.rule(2).affected, fixture.link().cut), (5, 5));
}

#[test]
fn a_packet_overtaken_after_healing_counts_for_its_fault() {
    let reorder = Treatment::Reorder {
        permille: 1000,
        hold_us: 60_000,
    };
    let mut fixture = Fixture::with(&[reorder]);
    fixture.send(0..1);
    fixture.set(&[(1, delay(1, 0, false))]);
    fixture.send(1..3);
    fixture.wait(100);
    assert_eq!(fixture.arrived(), [1, 2, 0]);
    assert_eq!(fixture.rule(1).overtaken, 1);
}

#[test]
fn an_unchanged_rule_keeps_its_state() {
    let mut alone = Fixture::with(&[lose(400)]);
    alone.send(0..60);
    let mut churned = Fixture::with(&[lose(400)]);
    for number in 0..60 {
        // Add and remove a second rule.
        let others = [(1, lose(400)), (2, delay(0, 0, true))];
        churned.set(&others[..1 + usize::from(number % 3 == 0)]);
        churned.send(number..number + 1);
    }
    assert_eq!(churned.arrived(), alone.arrived());
    assert_eq!(churned.rule(1), alone.rule(1));
}

#[test]
fn a_rule_about_a_port_leaves_others_alone() {
    let mut fixture = Fixture::new();
    for (ports, is_cut) in [
        (vec![8_080], true),
        (vec![1, 40_000], true),
        (vec![80], false),
    ] {
        let rule = Arc::new(Rule {
            fault: 1,
            links: Vec::new(),
            ports,
            treatment: CUT,
        });
        let rules = |_, _| vec![LinkRule::new(Arc::clone(&rule), 1, 1, 2, 0)];
        fixture.table.replace(rules, 0, &mut fixture.out);
        fixture.send(0..1);
        assert_eq!(fixture.arrived().is_empty(), is_cut, "{rule:?}");
        fixture.offer(&[0; 30]);
        assert_eq!(fixture.out.frames.len(), 1, "no port, no cut");
        fixture.arrived();
    }
}

#[test]
fn a_counted_cut_delivers_that_many_payloads_even_if_they_were_under_way() {
    for (spared, delay_ms) in [(0, 0), (2, 0), (0, 20), (2, 20), (5, 20)] {
        let slow = delay(delay_ms, 0, true);
        let mut fixture = Fixture::with(&[slow]);
        fixture.send(0..3);
        let first = fixture.arrived().len() as u8;
        fixture.spared = Some(u64::from(spared));
        fixture.set(&numbered(&[slow, CUT]));
        fixture.offer(&udp(&[]));
        fixture.send(3..9);
        // Another fault's change of the rules does not renew the count.
        fixture.set(&numbered(&[slow, CUT]));
        fixture.send(9..12);
        fixture.offer(&udp(&[]));
        fixture.wait(50);
        let empty = fixture
            .out
            .frames
            .extract_if(.., |(_, frame)| *frame == udp(&[]));
        assert_eq!(empty.count(), 2);
        assert_eq!(fixture.arrived(), Vec::from_iter(first..first + spared));
        assert_eq!(fixture.rule(2).affected, u64::from(12 - first - spared));
    }
}
