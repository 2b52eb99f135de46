//! Measures how long restarted nodes take to become ready, and says when faults must wait for them.
//!
//! A node that starts quickly holds nothing back, since faults in its recovery find bugs. Nor does
//! one that a fault keeps from becoming ready.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use faults::Name;

/// A start that takes this long is slow. It is the usual time between two faults.
const SLOW: Duration = Duration::from_secs(2);

/// What is seen of a node that was started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Seen {
    Ready,
    /// It is not ready, and no fault explains that.
    Starting,
    /// It does not listen yet, and a fault is in force on it.
    Slowed,
    /// It listens but is not ready, perhaps because a fault keeps the other nodes away.
    Hindered,
    Exited,
}

/// The latest start of each node.
pub(crate) struct Boots {
    nodes: BTreeMap<Name, Boot>,
    /// How long the next start should take.
    expected: Duration,
    longest: Option<Duration>,
    /// The least time in which the cluster is left to serve after a slow start, if it is.
    rest: Option<Duration>,
    /// A node that takes longer is not waited for. The end of the run judges it.
    limit: Duration,
    /// Until then, the cluster is left to serve.
    rest_ends: Option<Instant>,
}

struct Boot {
    started: Instant,
    looked: Instant,
    /// The time in which no fault hindered it.
    own: Duration,
    /// The time in which one may have.
    hindered: Duration,
    holds_faults: bool,
    is_over: bool,
}

impl Boots {
    /// `expected` is what the cluster's first start suggests.
    pub(crate) fn new(expected: Duration, rest: Option<Duration>, limit: Duration) -> Self {
        Boots {
            nodes: BTreeMap::new(),
            expected,
            longest: None,
            rest,
            limit,
            rest_ends: None,
        }
    }

    /// Returns whether to ask a node if it is ready. A system that starts quickly is asked once.
    pub(crate) fn is_to_ask(&self, node: &Name, started: Instant, now: Instant) -> bool {
        !self.boot(node, started).is_some_and(|boot| boot.is_over)
            && (self.expected >= SLOW || now - started >= SLOW)
    }

    /// Takes in what is seen of a node. One that was not asked counts as not ready.
    pub(crate) fn note(&mut self, node: &Name, started: Instant, seen: Seen, now: Instant) {
        let was_asked = self.is_to_ask(node, started, now);
        let known = (self.nodes.remove(node)).filter(|boot| boot.started == started);
        let boot = self
            .nodes
            .entry(node.clone())
            .or_insert(known.unwrap_or(Boot {
                started,
                looked: started,
                own: Duration::ZERO,
                hindered: Duration::ZERO,
                holds_faults: false,
                is_over: false,
            }));
        if boot.is_over {
            return;
        }
        let passed = now - std::mem::replace(&mut boot.looked, now);
        match seen {
            Seen::Starting => boot.own += passed,
            Seen::Slowed | Seen::Hindered => boot.hindered += passed,
            Seen::Ready if boot.holds_faults || self.expected >= SLOW => {
                // A start that was much hindered shows only how long a start takes at least.
                self.expected = match boot.hindered > boot.own {
                    true => self.expected.max(boot.own),
                    false => (now - started).saturating_sub(boot.hindered),
                };
                self.longest = self.longest.max(Some(self.expected));
                if let Some(rest) = self.rest
                    && self.expected >= SLOW
                    && now - started >= SLOW
                {
                    let rest_ends = now + rest + self.expected / 2;
                    self.rest_ends = self.rest_ends.max(Some(rest_ends));
                }
            }
            Seen::Ready | Seen::Exited => {}
        }
        boot.is_over = matches!(seen, Seen::Ready | Seen::Exited) || boot.own > self.limit;
        let is_slow = was_asked && self.expected.max(boot.own) >= SLOW;
        // A fault of a scenario does not end while the time stands still, and may be what keeps the node.
        let is_kept =
            seen == Seen::Hindered || seen == Seen::Slowed && boot.hindered > 2 * self.expected;
        boot.holds_faults = is_slow && !is_kept && !boot.is_over;
        if boot.holds_faults && boot.own >= SLOW {
            self.longest = self.longest.max(Some(boot.own));
        }
    }

    /// Returns whether no fault should begin now, given when each running node was started.
    pub(crate) fn hold_faults(&self, running: &[(Name, Instant)], now: Instant) -> bool {
        let holds = |(node, started): &(Name, Instant)| match self.boot(node, *started) {
            Some(boot) => boot.holds_faults,
            None => self.expected >= SLOW,
        };
        self.rest_ends.is_some_and(|ends| now < ends) || running.iter().any(holds)
    }

    /// Returns the longest start that was measured.
    pub(crate) fn longest(&self) -> Duration {
        self.longest.unwrap_or(self.expected)
    }

    fn boot(&self, node: &Name, started: Instant) -> Option<&Boot> {
        self.nodes.get(node).filter(|boot| boot.started == started)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Each letter is a second in which the node is `s`tarting, s`l`owed, `h`indered, `r`eady or has
    /// e`x`ited. A capital follows a new start.
    /// Returns `#` for each second in which faults are held.
    fn held(expected_s: u32, life: &str) -> String {
        let mut boots = Boots::new(expected_s * SECOND, Some(SECOND), 6 * SECOND);
        let (node, mut now) = (Name::from("n1"), Instant::now());
        let mut started = now;
        let mut second = |letter: char| {
            if letter.is_uppercase() {
                started = now;
            }
            now += SECOND;
            let seen = match letter.to_ascii_lowercase() {
                'r' if boots.is_to_ask(&node, started, now) => Seen::Ready,
                'h' => Seen::Hindered,
                'l' => Seen::Slowed,
                'x' => Seen::Exited,
                _ => Seen::Starting,
            };
            boots.note(&node, started, seen, now);
            match boots.hold_faults(&[(node.clone(), started)], now) {
                true => '#',
                false => '.',
            }
        };
        life.chars().map(&mut second).collect()
    }

    #[test]
    fn only_a_slow_start_holds_faults_back() {
        for (expected_s, life, expected) in [
            (0, "RrrrRrrr", "........"),
            (4, "Sssrrrrr", "######.."),
            // Its first start was quick, and the next shows what to expect.
            (0, "SssrrrrrS", ".#####..#"),
            // Only its first start was slow.
            (4, "RrRrr", "....."),
            (0, "Hhhhrrr", "......."),
            (0, "Llllrrr", "......."),
            // The fault that restarted it was still being healed.
            (20, "Lsssrrrrr", "#######.."),
            (4, "Llhh", "##.."),
            (2, "Llllll", "####.."),
            (4, "Sxxx", "#..."),
            (4, "Ssssssss", "######.."),
        ] {
            assert_eq!(held(expected_s, life), expected, "{life}");
        }
    }
}
