//! Follows what each node answers the clients, to tell whether one that served before does so again.
//!
//! A correct follower may refuse every operation, and so may a node that is dead behind its port. What
//! tells them apart is how the cluster behaved before its first fault.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use workloads::clients::Node;
use workloads::{Completion, Outcome};

/// A node is blamed only if it has failed this many operations.
const FAILED_MIN: u64 = 3;
/// A refusal is usual if a healthy node gave it to one in this many operations.
const USUAL_ONE_IN: u64 = 10;
/// The first answers of a node that has never served show a standby, even if faults have begun.
const FIRST_ANSWERS: u64 = 20;
/// The limits on the nodes, since a client program may name any, and on the refusals of each.
const NODES_MAX: usize = 1_000;
const SHAPES_MAX: usize = 100;

/// How an operation came to its outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reply {
    Prompt,
    /// The last node named a leader, which the client was not to ask.
    Redirect,
    TimedOut,
}

/// What a node has shown in this round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Standing {
    /// It has served, redirected, or refused as a healthy follower does.
    Answers,
    /// It has never served, so it owes no answer.
    Unused,
    /// It may be a correct follower, or it was hardly asked. The text says which.
    Unclear(String),
    /// It has failed every operation. The text has the last error.
    Silent(String),
}

#[derive(Debug, Default)]
pub(crate) struct Answers(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    nodes: BTreeMap<Arc<str>, Seen>,
    has_served: bool,
    /// Whether a fault has begun since the cluster first served.
    is_disturbed: bool,
    round: u64,
    /// The nodes that the next operations should go to.
    wanted: Vec<Arc<str>>,
}

#[derive(Debug, Default)]
struct Seen {
    has_served: bool,
    has_redirected: bool,
    healthy: Healthy,
    round: Round,
}

/// What a node did before the first fault.
#[derive(Debug, Default)]
struct Healthy {
    has_served: bool,
    has_redirected: bool,
    asked: u64,
    /// How often it gave a refusal of each shape.
    refusals: BTreeMap<String, u64>,
}

#[derive(Debug, Default)]
struct Round {
    has_answered: bool,
    failed: u64,
    last: Option<(Arc<str>, Reply)>,
}

impl Answers {
    /// Forgets who has answered. Only operations that begin from now on count.
    pub(crate) fn begin_round(&self) {
        let mut state = self.0.lock();
        state.round += 1;
        (state.nodes.values_mut()).for_each(|seen| seen.round = Round::default());
    }

    pub(crate) fn round(&self) -> u64 {
        self.0.lock().round
    }

    pub(crate) fn note_fault(&self) {
        let mut state = self.0.lock();
        state.is_disturbed |= state.has_served;
    }

    /// Asks for one operation at each of these nodes, and withdraws earlier wishes.
    pub(crate) fn want(&self, nodes: Vec<Arc<str>>) {
        self.0.lock().wanted = nodes;
    }

    pub(super) fn take_wanted(&self) -> Option<Arc<str>> {
        self.0.lock().wanted.pop()
    }

    /// Takes in an operation that began in `round`.
    pub(super) fn observe(&self, round: u64, completion: &Completion, reply: Reply) {
        let (mut state, is_ok) = (self.0.lock(), matches!(completion.outcome, Outcome::Ok(_)));
        state.has_served |= is_ok;
        let Some(last) = completion.node.as_ref().filter(|_| state.has_served) else {
            return;
        };
        let (is_calm, is_current) = (!state.is_disturbed, round == state.round);
        let passed = (completion.path.iter()).filter(|node| is_ok && *node != last);
        for node in passed.chain([last]) {
            if state.nodes.len() >= NODES_MAX && !state.nodes.contains_key(node) {
                continue;
            }
            let seen = state.nodes.entry(node.clone()).or_default();
            if node != last || !is_ok && reply == Reply::Redirect {
                seen.has_redirected = true;
                seen.healthy.has_redirected |= is_calm;
                seen.round.has_answered |= is_current;
            } else if is_ok {
                seen.note_service(is_calm);
                seen.round.has_answered |= is_current;
            } else {
                let error = completion.error.clone().unwrap_or_default();
                seen.note_refusal(is_calm, (reply == Reply::Prompt).then_some(&error));
                if is_current {
                    seen.round.failed += 1;
                    seen.round.last = Some((error, reply));
                }
            }
        }
    }

    /// Returns whether some nodes may leave the clients to others.
    pub(crate) fn has_followers(&self) -> bool {
        self.0.lock().has_followers()
    }

    /// Judges one of `nodes`. With `asks_any_node`, the clients have met followers as they meet this node.
    pub(crate) fn standing(&self, node: &str, nodes: &[Node], asks_any_node: bool) -> Standing {
        let state = self.0.lock();
        let Some(seen) = state.nodes.get(node) else {
            return Standing::Unused;
        };
        let Round { failed, last, .. } = &seen.round;
        if seen.round.has_answered {
            return Standing::Answers;
        }
        let Some((error, reply)) = last else {
            return match seen.has_served || seen.has_redirected && asks_any_node {
                true => Standing::Unclear("no client has asked it".to_owned()),
                false => Standing::Unused,
            };
        };
        let may_follow = *reply == Reply::Prompt && state.has_followers();
        let is_usual = || state.usual_refusals().any(|usual| *usual == shape(error));
        let are_followers_known = asks_any_node && state.has_met_followers();
        if may_follow && (is_usual() || names_another(error, node, nodes)) {
            Standing::Answers
        } else if !seen.has_served && !seen.has_redirected {
            Standing::Unused
        } else if may_follow && !are_followers_known {
            Standing::Unclear(format!("it refuses, as a follower may too: {error}"))
        } else if *reply == Reply::TimedOut && state.has_mute_followers() {
            Standing::Unclear(format!("it is silent, as a follower was too: {error}"))
        } else if *failed < FAILED_MIN {
            Standing::Unclear(format!("it was hardly asked: {error}"))
        } else {
            Standing::Silent(format!("it answered none of {failed} operations: {error}"))
        }
    }
}

impl State {
    fn usual_refusals(&self) -> impl Iterator<Item = &String> {
        self.nodes.values().flat_map(|Seen { healthy, .. }| {
            let refusals = healthy.refusals.iter();
            let usual = refusals.filter(|(_, count)| **count * USUAL_ONE_IN >= healthy.asked);
            usual.map(|(shape, _)| shape)
        })
    }

    fn has_met_followers(&self) -> bool {
        self.nodes.values().any(|seen| seen.healthy.has_redirected)
            || self.usual_refusals().next().is_some()
    }

    fn has_mute_followers(&self) -> bool {
        self.nodes.values().any(|seen| {
            let has_spoken = seen.has_served || seen.has_redirected;
            !has_spoken && seen.healthy.asked >= FAILED_MIN && seen.healthy.refusals.is_empty()
        })
    }

    fn has_followers(&self) -> bool {
        let servers = self.nodes.values().filter(|seen| seen.healthy.has_served);
        servers.count() < 2 || self.has_met_followers()
    }
}

impl Seen {
    fn note_service(&mut self, is_calm: bool) {
        if is_calm && !self.has_served {
            // It refused because it was starting.
            self.healthy.refusals.clear();
        }
        self.has_served = true;
        self.healthy.has_served |= is_calm;
        self.healthy.asked += u64::from(is_calm);
    }

    /// `error` is `None` if it gave no answer.
    fn note_refusal(&mut self, is_calm: bool, error: Option<&Arc<str>>) {
        let healthy = &mut self.healthy;
        if is_calm || !self.has_served && !self.has_redirected && healthy.asked < FIRST_ANSWERS {
            healthy.asked += 1;
            if let Some(error) = error.filter(|_| healthy.refusals.len() < SHAPES_MAX) {
                *healthy.refusals.entry(shape(error)).or_default() += 1;
            }
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|character: char| !character.is_alphanumeric());
    words.filter(|word| !word.is_empty())
}

/// Returns an error without its names, addresses and terms. A status at its beginning stays.
fn shape(error: &str) -> String {
    let is_kept = |(at, word): &(usize, &str)| {
        let is_status = *at < 3 && word.len() == 3 && word.chars().all(char::is_numeric);
        is_status || !word.contains(char::is_numeric)
    };
    let kept = words(error).enumerate().filter(is_kept);
    Vec::from_iter(kept.map(|(_, word)| word)).join(" ")
}

/// Returns whether an error of `own` has the name or the address of another node.
fn names_another(error: &str, own: &str, nodes: &[Node]) -> bool {
    let spaced = |text: &str| format!(" {} ", Vec::from_iter(words(text)).join(" "));
    let has = |text: &str| spaced(error).contains(&spaced(text));
    let (own, others): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| *node.name == *own);
    others.iter().any(|Node { name, address }| {
        let shares_ip = own.iter().any(|own| own.address.ip() == address.ip());
        has(name) || has(&address.to_string()) || !shares_ip && has(&address.ip().to_string())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the standing of n1. A step is the path of an operation, and its error if it failed. The
    /// steps of the round are taken three times.
    fn standing(calm: &str, round: &str, asks_any_node: bool) -> &'static str {
        let answers = Answers::default();
        let take = |steps: &str| {
            for step in steps.split("; ").filter(|step| !step.is_empty()) {
                let (path, error) = step.split_once(' ').unwrap_or((step, ""));
                let path = Vec::from_iter(path.split('>').map(Arc::from));
                let (outcome, reply) = match error {
                    "" => (Outcome::Ok(1.into()), Reply::Prompt),
                    "timeout" => (Outcome::Info, Reply::TimedOut),
                    "redirect" => (Outcome::Fail, Reply::Redirect),
                    _ => (Outcome::Fail, Reply::Prompt),
                };
                let completion = Completion {
                    outcome,
                    node: path.last().cloned(),
                    path,
                    error: Some(step.into()),
                };
                answers.observe(answers.round(), &completion, reply);
            }
        };
        take(calm);
        answers.note_fault();
        answers.begin_round();
        (0..3).for_each(|_| take(round));
        let nodes = [1, 2, 3].map(|number| Node {
            name: format!("n{number}").into(),
            address: ([10, 0, 0, number], 80).into(),
        });
        match answers.standing("n1", &nodes, asks_any_node) {
            Standing::Answers => "answers",
            Standing::Unused => "unused",
            Standing::Unclear(_) => "unclear",
            Standing::Silent(_) => "silent",
        }
    }

    #[test]
    fn a_node_that_served_must_answer_as_a_healthy_one_does() {
        for (calm, round, expected) in [
            // Every node serves.
            ("n1; n2", "n1", "answers"),
            ("n1; n2", "n2; n1 503", "silent"),
            ("n1; n2", "n1 timeout", "silent"),
            ("n1; n2", "n1 cannot reach n2", "silent"),
            ("n1; n2 503; n2", "n1 503", "silent"),
            ("n1; n2", "n2", "unclear"),
            // Followers redirect.
            ("n1; n2>n1", "n1>n2", "answers"),
            ("n1; n2>n1", "n1 redirect", "answers"),
            ("n1; n2>n1", "n1 503", "silent"),
            ("n2; n1>n2", "n1 503", "silent"),
            // Followers refuse.
            ("n1; n2 421 in term 1", "n1 421 in term 12", "answers"),
            ("n1; n2 421 in term 1", "n1 503 in term 12", "silent"),
            ("n1; n2 timeout", "n1 timeout", "silent"),
            ("n1", "n3 timeout; n1 timeout", "unclear"),
            ("n1", "n3 standby; n1 standby", "answers"),
            ("n2", "n1 timeout", "unused"),
            // No follower was asked.
            ("n1", "n1 try n2", "answers"),
            ("n1", "n1 try 10.0.0.3:7000", "answers"),
            ("n1", "n1 try 10.0.0.31", "unclear"),
            ("n1", "n1 timeout", "silent"),
        ] {
            assert_eq!(standing(calm, round, true), expected, "{calm}, {round}");
        }
    }

    #[test]
    fn a_client_that_finds_the_leader_by_itself_shows_less() {
        assert_eq!(standing("n1; n2>n1", "n1 no leader", false), "unclear");
        assert_eq!(standing("n2; n1>n2", "n2", false), "unused");
        assert_eq!(standing("n1; n2", "n1 503", false), "silent");
    }

    #[test]
    fn an_operation_from_before_the_round_shows_nothing() {
        let answers = Answers::default();
        let round = answers.round();
        answers.begin_round();
        let completion = Completion {
            outcome: Outcome::Ok(1.into()),
            node: Some("n1".into()),
            path: Vec::new(),
            error: None,
        };
        answers.observe(round, &completion, Reply::Prompt);
        assert_ne!(answers.standing("n1", &[], true), Standing::Answers);
    }
}
