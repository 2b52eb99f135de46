//! The interface between faults and the network: rules for packets between nodes and clients.

use histories::Value;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::{Name, TargetError, Unavailable};
use crate::names::by_name;

/// One direction of the connection between two ports of the network.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Link {
    /// Where packets come from.
    pub from: Name,
    /// Where packets go.
    pub to: Name,
}

/// One fault's treatment of the packets on some links.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// The fault's ID. It keys the rule's counters and seeds its random choices.
    pub fault: u64,
    /// The directed links.
    pub links: Vec<Link>,
    /// Matches only packets to or from these TCP or UDP ports. If empty, matches all packets.
    pub ports: Vec<u16>,
    /// The action for matching packets.
    pub treatment: Treatment,
}

/// An action on packets. The random choices for a packet derive from the run's seed, the directed
/// link, the fault's ID and the packet's number on that link since the rule was installed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Treatment {
    /// Every packet is dropped.
    Cut {
        /// The flapping period. Packets are dropped in its first half and forwarded in its second.
        /// 0 drops them all the time.
        flap_period_ms: u64,
    },
    /// A packet that opens a TCP connection is answered with a reset, and not forwarded.
    Refuse {
        /// Refused attempts per thousand.
        permille: u32,
    },
    /// Packets are dropped at random.
    Lose {
        /// Dropped packets per thousand.
        permille: u32,
        /// The probability, per thousand, that a packet reuses the previous packet's outcome.
        correlation_permille: u32,
    },
    /// One bit is flipped in some packets.
    Corrupt {
        /// Corrupted packets per thousand.
        permille: u32,
        /// Whether to recompute the checksum.
        checksums: Checksums,
    },
    /// Packets are sent more than once.
    Duplicate {
        /// Duplicated packets per thousand.
        permille: u32,
        /// The maximum delay of the copy after the original. The delay is drawn uniformly.
        apart_us: u64,
    },
    /// Packets are queued and forwarded at a limited rate.
    Limit {
        /// The bandwidth.
        kbit_per_s: u64,
        /// A packet that would wait longer is dropped.
        queue_ms: u64,
    },
    /// Every packet is delayed.
    Delay(Delays),
    /// Some packets are delayed so that later ones overtake them.
    Reorder {
        /// Delayed packets per thousand.
        permille: u32,
        /// The delay of those packets.
        hold_us: u64,
    },
}

/// The parameters of a packet delay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delays {
    /// The mean delay, in microseconds.
    pub mean_us: u64,
    /// The spread around the mean, as defined by the [`Distribution`].
    pub jitter_us: u64,
    /// How delays are spread around the mean.
    pub distribution: Distribution,
    /// The probability, per thousand, that a packet reuses the previous packet's delay.
    pub correlation_permille: u32,
    /// Whether packets leave a link in the order in which they came.
    pub keep_order: bool,
}

/// The distribution of delays around their mean. Delays are never negative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Distribution {
    /// Uniform from `mean - jitter` to `mean + jitter`.
    Uniform,
    /// Normal, with the jitter as standard deviation, limited to six standard deviations.
    Normal,
    /// Pareto with exponent 2, starting at `mean - jitter`. One delay in a hundred exceeds
    /// `mean + 8 jitter`, and none exceeds `mean + 100 jitter`.
    Pareto,
}
by_name!(Distribution, "distribution");

/// How the checksum of a corrupted packet is handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Checksums {
    /// The checksum is unchanged. The receiving kernel drops the packet, as on a real network.
    Wrong,
    /// The checksum is recomputed, so the application receives wrong bytes. Only the payload is
    /// corrupted in this mode.
    Repaired,
}
by_name!(Checksums, "checksums");

/// The packet counters of one fault's rules.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RuleCounts {
    /// Packets that matched.
    pub packets: u64,
    /// Packets that were dropped, refused, corrupted, duplicated, delayed or queued.
    pub affected: u64,
    /// Packets dropped because a rate limit's queue or the switch's queue was full.
    pub overflowed: u64,
    /// Packets that were delayed for reordering and actually overtaken.
    pub overtaken: u64,
    /// The total delay of all packets, in microseconds.
    pub held_us: u64,
}

/// An optional capability of a network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NetworkAbility {
    /// [`Treatment::Cut`].
    Cut,
    /// Every other [`Treatment`].
    TreatPackets,
    /// [`Network::reset_connections`].
    ResetConnections,
}

/// Cuts that count packets.
pub trait CountedCuts {
    /// Limits the cut that this fault is about to install to packets with payload, and lets each link
    /// deliver so many of them first. A delayed packet counts when it is delivered.
    ///
    /// # Errors
    /// Fails if the network cannot be reached.
    fn spare(&self, fault: u64, packets: u64) -> Result<(), TargetError>;
}

/// The network between the nodes and the clients.
pub trait Network {
    /// Checks that the network has this capability.
    ///
    /// # Errors
    /// Returns the missing requirement and a remedy.
    fn can(&self, ability: NetworkAbility) -> Result<(), Unavailable>;

    /// Checks that packets can be treated in this way, for networks that support only some.
    ///
    /// # Errors
    /// What is missing, and how to get it.
    fn can_treat(&self, _treatment: Treatment) -> Result<(), Unavailable> {
        self.can(NetworkAbility::TreatPackets)
    }

    /// Returns the interface for cuts that count packets, or the reason it is unavailable.
    fn counted_cuts(&self) -> Result<&dyn CountedCuts, Unavailable> {
        Err(Unavailable {
            cause: "only the sandbox's switch counts packets".into(),
            remedy: "run the nodes on this machine, with `--network switch`".into(),
        })
    }

    /// Atomically replaces all rules, including for established connections. An empty list heals
    /// the network and immediately releases delayed packets.
    ///
    /// Rules that match the same packet apply in this order: cuts, refusals, losses, corruption,
    /// duplication, rate limits, delays, reordering. Losses therefore combine and delays add up.
    /// Rules that remain installed keep their counters.
    ///
    /// # Errors
    /// On error, the rules are unchanged.
    fn set_rules(&self, rules: &[Rule]) -> Result<(), TargetError>;

    /// Returns the counters of this fault's rules, even after the rules are removed.
    fn counts(&self, fault: u64) -> RuleCounts;

    /// Aborts the TCP connections between `node` and `others`. Both ends get an error immediately.
    /// If `ports` is not empty, only connections to or from those ports are aborted.
    ///
    /// Returns the number of aborted connections: `{"reset" 4}`.
    ///
    /// # Errors
    /// On error, some connections may already have been aborted.
    fn reset_connections(
        &self,
        node: &str,
        others: &[Name],
        ports: &[u16],
    ) -> Result<Value, TargetError>;
}
