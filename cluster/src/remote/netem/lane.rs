//! One netem: its options for a combination of faults, and each fault's share of its counters.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use faults::{Distribution, RuleCounts, Treatment};

use crate::remote::wire::Shaping;

/// How many packets a netem holds, unless a rate limit has a shorter queue.
const QUEUE_PACKETS: u64 = 100_000;
/// The size of a full packet, to turn a queue's time into its length.
const PACKET_BITS: u64 = 12_000;

/// The packets for one peer that have the same faults. Links share no lane, because each has its
/// own bandwidth and order.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Lane {
    peer: Ipv4Addr,
    faults: Vec<(u64, Treatment)>,
}

/// The counters of a queueing discipline, in packets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Traffic {
    pub sent: u64,
    pub held: u64,
    pub dropped: u64,
}

impl Lane {
    /// Returns the lane of a port, or of all ports that no rule names. `None` if no rule applies.
    pub(crate) fn of(rules: &[Shaping], peer: Ipv4Addr, port: Option<u16>) -> Option<Self> {
        let applies = |rule: &&Shaping| {
            rule.peers.contains(&peer)
                && (rule.ports.is_empty() || port.is_some_and(|it| rule.ports.contains(&it)))
        };
        let faults = rules.iter().filter(applies);
        let faults: Vec<_> = faults.map(|rule| (rule.fault, rule.treatment)).collect();
        (!faults.is_empty()).then_some(Lane { peer, faults })
    }

    /// Returns the options of the netem: chances and delays add up, the lowest rate wins.
    pub(crate) fn options(&self) -> String {
        let (mut mean_us, mut jitter_us, mut distribution) = (0, 0, Distribution::Uniform);
        let (mut limits, mut keeps_order) = (Vec::new(), false);
        for treatment in self.treatments() {
            match treatment {
                Treatment::Limit {
                    kbit_per_s,
                    queue_ms,
                } => limits.push((kbit_per_s, queue_ms)),
                Treatment::Delay(delays) => {
                    mean_us += delays.mean_us;
                    jitter_us += delays.jitter_us;
                    distribution = delays.distribution;
                    keeps_order |= delays.keep_order;
                }
                _ => {}
            }
        }
        let limit = limits.into_iter().min();
        // Delayed packets wait in the same queue, and must not fill it.
        let delay_ms = (mean_us + jitter_us) / 1_000;
        let queue = limit.map_or(QUEUE_PACKETS, |(kbit_per_s, queue_ms)| {
            (kbit_per_s * (queue_ms + delay_ms) / PACKET_BITS).clamp(10, QUEUE_PACKETS)
        });
        let mut words = vec![format!("limit {queue}")];
        let chances = [
            ("loss", any_of(self.treatments().map(loss))),
            ("corrupt", any_of(self.treatments().map(corruption))),
        ];
        for (name, chance) in chances.into_iter().filter(|(_, chance)| *chance > 0.0) {
            words.push(format!("{name} {:.1}%", 100.0 * chance));
        }
        if mean_us + jitter_us > 0 {
            // `tc` refuses a distribution around 0.
            words.push(format!("delay {}us {jitter_us}us", mean_us.max(1)));
        }
        if jitter_us > 0 && distribution != Distribution::Uniform {
            words.push(format!("distribution {distribution}"));
        }
        // With any rate, netem keeps the order.
        let rate = limit.map(|(kbit_per_s, _)| kbit_per_s);
        let rate = rate.or(keeps_order.then_some(100_000_000));
        words.extend(rate.map(|rate| format!("rate {rate}kbit")));
        words.join(" ")
    }

    /// Adds the traffic to the counts of each fault. netem counts only packets and drops, so the
    /// causes of drops, and the other figures, are expected values, rounded down.
    pub(crate) fn count(&self, traffic: Traffic, all: &mut BTreeMap<u64, RuleCounts>) {
        let passed = traffic.sent + traffic.held;
        let packets = passed + traffic.dropped;
        let is_limit = |treatment| matches!(treatment, Treatment::Limit { .. });
        let lost = match self.treatments().any(is_limit) {
            true => {
                let expected = packets as f64 * any_of(self.treatments().map(loss));
                traffic.dropped.min(expected as u64)
            }
            false => traffic.dropped,
        };
        let losses: u64 = self.treatments().map(|it| u64::from(loss(it))).sum();
        for (fault, treatment) in &self.faults {
            let counts = all.entry(*fault).or_default();
            counts.packets += packets;
            counts.affected += match *treatment {
                Treatment::Lose { permille, .. } => lost * u64::from(permille) / losses.max(1),
                Treatment::Corrupt { permille, .. } => passed * u64::from(permille) / 1_000,
                Treatment::Delay(delays) => {
                    counts.held_us += passed * delays.mean_us;
                    passed
                }
                _ => {
                    counts.overflowed += traffic.dropped - lost;
                    packets - lost
                }
            };
        }
    }

    fn treatments(&self) -> impl Iterator<Item = Treatment> {
        self.faults.iter().map(|(_, treatment)| *treatment)
    }
}

fn loss(treatment: Treatment) -> u32 {
    match treatment {
        Treatment::Lose { permille, .. } => permille,
        _ => 0,
    }
}

fn corruption(treatment: Treatment) -> u32 {
    match treatment {
        Treatment::Corrupt { permille, .. } => permille,
        _ => 0,
    }
}

/// Returns the probability that at least one of these independent chances happens.
fn any_of(permilles: impl Iterator<Item = u32>) -> f64 {
    let spared = permilles.map(|permille| 1.0 - f64::from(permille) / 1e3);
    1.0 - spared.product::<f64>()
}
