//! A directed link between two ports. It decides whether and when each message is delivered.
//!
//! Random decisions depend only on the seed, the link and the number of earlier messages on it.
//! Faults use the same rules as the packet switch.

use cluster::switch::{Decision, LinkRule};
use faults::RuleCounts;
use seeds::{Purpose, Stream};

use crate::latency::Latency;

/// The maximum number of copies of a message, however many rules duplicate it.
const COPIES_MAX: usize = 8;

/// A link's baseline latency and loss, without faults.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Conditions {
    pub latency: Latency,
    /// The loss rate in parts per million.
    pub loss_ppm: u32,
}

/// Why a message is not delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Dropped {
    /// A partition cut the link.
    Cut,
    /// The message was lost at random.
    Lost,
    /// The node was down.
    NodeDown,
    /// The node is not reading, and its inbox is full.
    InboxFull,
    /// The client has given up.
    ClientGone,
}

impl Dropped {
    /// Returns the name used in the message log and statistics.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Dropped::Cut => "partitioned",
            Dropped::Lost => "lost",
            Dropped::NodeDown => "node down",
            Dropped::InboxFull => "inbox full",
            Dropped::ClientGone => "client gone",
        }
    }
}

/// A copy of a message that will be delivered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Departure {
    /// The delivery time.
    pub due_ns: u64,
    /// The delays added by faults, as `(fault, nanoseconds)`. Healing a fault removes its delay.
    pub held: Vec<(u64, u64)>,
    /// The fault that holds it so that others may overtake it.
    pub overtakable: Option<u64>,
}

/// The state of a directed link.
#[derive(Debug)]
pub(crate) struct Link {
    conditions: Conditions,
    stream: Stream,
    /// The fault rules, in the order they apply.
    rules: Vec<LinkRule>,
    /// The number of messages sent so far.
    messages: u64,
    /// The highest sequence number delivered so far.
    delivered_max: u64,
    /// The delivery time of the last message under an order-preserving delay.
    last_due_ns: u64,
}

impl Link {
    /// Creates the link from port `from` to port `to`.
    pub(crate) fn new(seed: u64, from: u8, to: u8, conditions: Conditions) -> Self {
        let number = u32::from(from) << 8 | u32::from(to);
        Link {
            conditions,
            stream: Stream::new(seed, Purpose::Messages, number),
            rules: Vec::new(),
            messages: 0,
            delivered_max: 0,
            last_due_ns: 0,
        }
    }

    /// Replaces the rules. Unchanged rules keep their state. Returns the counters of removed rules.
    pub(crate) fn replace(&mut self, mut fresh: Vec<LinkRule>) -> Vec<(u64, RuleCounts)> {
        let mut retired = Vec::new();
        for old in std::mem::take(&mut self.rules) {
            match fresh.iter_mut().find(|new| new.is_same_as(&old)) {
                Some(new) => *new = old,
                None => retired.push((old.rule.fault, old.counts)),
            }
        }
        fresh.sort_by_key(LinkRule::order);
        self.rules = fresh;
        self.last_due_ns = 0;
        retired
    }

    /// Returns the counters of this fault's rules.
    pub(crate) fn rule_counts(&self, fault: u64) -> impl Iterator<Item = &RuleCounts> {
        let of_fault = self
            .rules
            .iter()
            .filter(move |rule| rule.rule.fault == fault);
        of_fault.map(|rule| &rule.counts)
    }

    /// Counts a message that was overtaken while this fault held it.
    pub(crate) fn count_overtaken(&mut self, fault: u64) {
        let rule = self.rules.iter_mut().find(|rule| rule.rule.fault == fault);
        if let Some(rule) = rule {
            rule.counts.overtaken += 1;
        }
    }

    /// Returns the next message's sequence number, and either its scheduled copies or the reason
    /// for dropping it.
    pub(crate) fn schedule(&mut self, now_ns: u64) -> (u64, Result<Vec<Departure>, Dropped>) {
        self.messages += 1;
        // Always draw, so that a fault does not shift the random stream for later messages.
        let is_lost = self.stream.below(1_000_000) < u64::from(self.conditions.loss_ppm);
        let latency_ns = self.conditions.latency.draw_ns(&mut self.stream);
        let outcome = self.apply_rules(now_ns, now_ns.saturating_add(latency_ns), is_lost);
        (self.messages, outcome)
    }

    fn apply_rules(
        &mut self,
        now_ns: u64,
        due_ns: u64,
        is_lost: bool,
    ) -> Result<Vec<Departure>, Dropped> {
        let mut copies = vec![Departure {
            due_ns,
            held: Vec::new(),
            overtakable: None,
        }];
        let (mut keep_order, mut dropped) = (false, is_lost.then_some(Dropped::Lost));
        for rule in &mut self.rules {
            // Only cuts count a message that is already dropped.
            let is_over = dropped.is_some() && !rule.is_cut();
            if is_over || !rule.is_in_force(now_ns) {
                continue;
            }
            let decision = rule.decide();
            rule.counts.affected += u64::from(always_affects(decision));
            match decision {
                Decision::Cut => dropped = Some(Dropped::Cut),
                Decision::Lose => dropped = Some(Dropped::Lost),
                Decision::Duplicate { apart_us } => {
                    let mut copy = copies[0].clone();
                    copy.due_ns = copy.due_ns.saturating_add(apart_us.saturating_mul(1_000));
                    copies.push(copy);
                    copies.truncate(COPIES_MAX);
                }
                Decision::Delay => {
                    keep_order |= rule.keeps_order();
                    let mut own_us = 0;
                    for (number, copy) in (0..).zip(&mut copies) {
                        let delay_us = rule.delay_us(number);
                        copy.hold(rule.rule.fault, delay_us);
                        own_us = if number == 0 { delay_us } else { own_us };
                    }
                    rule.counts.held_us += own_us;
                    rule.counts.affected += u64::from(own_us > 0);
                }
                Decision::Overtake { hold_us } => {
                    copies[0].overtakable = Some(rule.rule.fault);
                    copies[0].hold(rule.rule.fault, hold_us);
                    rule.counts.held_us += hold_us;
                }
                // Refusal, corruption and rate limits apply only to packets.
                Decision::Pass
                | Decision::Refuse
                | Decision::Corrupt { .. }
                | Decision::Limit { .. } => {}
            }
        }
        if let Some(dropped) = dropped {
            return Err(dropped);
        }
        if keep_order && copies[0].overtakable.is_none() {
            copies[0].due_ns = copies[0].due_ns.max(self.last_due_ns);
            self.last_due_ns = copies[0].due_ns;
        }
        Ok(copies)
    }

    /// Records a delivery. Returns true if a later message overtook this one.
    pub(crate) fn delivered(&mut self, number: u64) -> bool {
        let was_overtaken = number < self.delivered_max;
        self.delivered_max = self.delivered_max.max(number);
        was_overtaken
    }
}

/// Returns true if the decision always affects the message. A delay counts only if it is non-zero.
fn always_affects(decision: Decision) -> bool {
    matches!(
        decision,
        Decision::Cut | Decision::Lose | Decision::Duplicate { .. } | Decision::Overtake { .. }
    )
}

impl Departure {
    fn hold(&mut self, fault: u64, us: u64) {
        let ns = us.saturating_mul(1_000);
        self.due_ns = self.due_ns.saturating_add(ns);
        self.held.push((fault, ns));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use faults::{Rule, Treatment};

    use super::*;
    use crate::latency::LatencyDist;

    fn link(mean_ms: u64, dist: LatencyDist, loss_ppm: u32) -> Link {
        let latency = Latency { mean_ms, dist };
        let conditions = Conditions { latency, loss_ppm };
        Link::new(42, 1, 2, conditions)
    }

    fn rule(fault: u64, treatment: Treatment) -> LinkRule {
        let rule = Rule {
            fault,
            links: Vec::new(),
            ports: Vec::new(),
            treatment,
        };
        LinkRule::new(Arc::new(rule), 42, 1, 2, 0)
    }

    /// Sends `count` messages and shows the results: `.` delivered, `2` twice, `x` cut, `l` lost.
    fn outcomes(link: &mut Link, count: usize) -> String {
        let outcome = |_| match link.schedule(0).1 {
            Ok(copies) if copies.len() > 1 => '2',
            Ok(_) => '.',
            Err(Dropped::Cut) => 'x',
            Err(_) => 'l',
        };
        (0..count).map(outcome).collect()
    }

    #[test]
    fn link_decisions_are_deterministic() {
        let mut first = link(10, LatencyDist::Exponential, 300_000);
        let mut second = link(10, LatencyDist::Exponential, 300_000);
        let outcomes = |link: &mut Link| -> Vec<_> { (0..50).map(|_| link.schedule(7)).collect() };
        assert_eq!(outcomes(&mut first), outcomes(&mut second));
        // A fault does not change the random draws after it is healed.
        first.replace(vec![rule(1, Treatment::Cut { flap_period_ms: 0 })]);
        assert_eq!(self::outcomes(&mut first, 5), "xxxxx");
        self::outcomes(&mut second, 5);
        first.replace(Vec::new());
        assert_eq!(outcomes(&mut first), outcomes(&mut second));
    }

    #[test]
    fn rules_apply_in_order_and_count_affected_messages() {
        let lose = Treatment::Lose {
            permille: 1_000,
            correlation_permille: 0,
        };
        let twice = Treatment::Duplicate {
            permille: 1_000,
            apart_us: 0,
        };
        let cut = Treatment::Cut { flap_period_ms: 0 };
        for (treatments, expected, affected) in [
            (vec![], "...", vec![]),
            (vec![twice], "222", vec![3]),
            (vec![twice, lose], "lll", vec![0, 3]),
            (vec![lose, cut], "xxx", vec![0, 3]),
            (vec![cut, cut], "xxx", vec![3, 3]),
        ] {
            let mut link = link(0, LatencyDist::Constant, 0);
            let rules = (1..).zip(treatments).map(|(fault, it)| rule(fault, it));
            link.replace(rules.collect());
            assert_eq!(outcomes(&mut link, 3), expected);
            let counted: Vec<u64> = (1..=affected.len() as u64)
                .map(|fault| link.rule_counts(fault).map(|counts| counts.affected).sum())
                .collect();
            assert_eq!(counted, affected, "{expected}");
        }
    }

    #[test]
    fn a_held_message_is_overtaken() {
        let mut link = link(0, LatencyDist::Constant, 0);
        link.replace(vec![rule(
            1,
            Treatment::Reorder {
                permille: 1_000,
                hold_us: 5,
            },
        )]);
        let (first, outcome) = link.schedule(0);
        let held = outcome.expect("delivered").remove(0);
        assert_eq!((held.due_ns, held.overtakable), (5_000, Some(1)));
        link.replace(Vec::new());
        let (second, _) = link.schedule(0);
        assert!(!link.delivered(second));
        assert!(link.delivered(first));
    }
}
