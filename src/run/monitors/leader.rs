//! Tracks the cluster's leader from the roles that the nodes report, or else by inference.

mod heartbeats;
mod inference;
mod topology;

use std::cell::RefCell;
use std::sync::Arc;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use futures_util::future::join_all;
use parking_lot::Mutex;
use systems::definition::Status;
use workloads::clients::Node;

use crate::notes::groups::in_raft_group;
use crate::notes::roles::InferredLeader;
use crate::run::pace::{IDLE_FACTOR, Pace, VIRTUAL_PERIOD};
use crate::run::phase::{Phase, Signal};
use crate::run::system::probe::{RoleProbe, Silence, runtime};

/// How often every node is asked.
const POLL_MS: u64 = 100;
/// Scenarios must react quickly to a new leader, so they poll this many times per election timeout,
/// within these bounds.
const POLLS_PER_ELECTION: u64 = 8;
const POLL_MS_MIN: u64 = 20;
const POLL_MS_MAX: u64 = 250;
/// How often they are asked while no fault waits for their roles, and their logs tell who leads.
const RELAXED_PAUSE: Duration = Duration::from_millis(POLL_MS_MAX);
/// How long a node still counts as leader after its last claim. Responses can be late, and
/// elections take time.
const LEADERLESS_AFTER: Duration = Duration::from_secs(1);
/// How many polls a claim to lead must last to be accepted if its term is not new.
const CLAIM_POLLS_MIN: u64 = 5;
/// The minimum interval between reports that only a node's commit index changed.
const COMMIT_REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// The role that a node reports, or why it does not answer.
pub(crate) type Answer = Result<Status, Silence>;

/// Polls the nodes' roles, and knows the leader. Without probes it can only infer one.
#[derive(Debug)]
pub(crate) struct LeaderMonitor {
    nodes: Arc<[Node]>,
    /// The declared Raft group whose roles these are.
    pub raft_group: Option<String>,
    /// The role probe of each node.
    pub probes: Vec<RoleProbe>,
    seen: Mutex<Seen>,
    /// The text of each node's answer to the last poll. It is empty if there was none.
    texts: Mutex<Vec<String>>,
}

#[derive(Debug, Default)]
struct Seen {
    /// The current leader.
    leader: Option<Leader>,
    /// The most recent leader, kept while there is none.
    newest: Option<Leader>,
    /// When a leader was last seen.
    led: Option<Instant>,
    /// The number of leader changes.
    changes: u64,
    /// How many nodes claimed to lead in the last poll.
    leading: u64,
    /// Whether all nodes answered the last poll and agreed on one leader.
    all_follow: bool,
    /// The number of polls so far.
    polls: u64,
    /// How many of them found a leader whose term no majority had left behind.
    led_polls: u64,
    /// For each node, whether it answered the last poll, and did not claim to lead.
    denials: Vec<bool>,
    /// For each node, the poll since which it has claimed to lead, or 0 if it does not.
    claims: Vec<u64>,
    /// The index of a node whose logged election the inference has not taken in yet.
    logged_winner: Option<usize>,
    /// Whether the logs have told of an election before a poll did.
    has_logged_wins: bool,
    /// Whether the traffic, from which the leader is to be inferred, singles out no node.
    is_mesh: bool,
}

/// A leader, with its term where the system has terms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Leader {
    /// The node.
    pub node: Arc<str>,
    /// Its term.
    pub term: Option<u64>,
}

impl std::fmt::Display for Leader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.term {
            Some(term) => write!(f, "{} (term {term})", self.node),
            None => write!(f, "{}", self.node),
        }
    }
}

impl LeaderMonitor {
    pub(crate) fn new(
        nodes: Arc<[Node]>,
        raft_group: Option<String>,
        probes: Vec<RoleProbe>,
    ) -> Self {
        let seen = Mutex::default();
        LeaderMonitor {
            texts: vec![String::new(); probes.len()].into(),
            nodes,
            raft_group,
            probes,
            seen,
        }
    }

    /// Starts from this leader, which counts as no change.
    pub(crate) fn begin(&self, leader: Option<Leader>) {
        *self.seen.lock() = Seen {
            newest: leader.clone(),
            leader,
            led: Some(Instant::now()),
            ..Seen::default()
        };
    }

    /// Returns the current leader, if one is known.
    pub(crate) fn leader(&self) -> Option<Leader> {
        self.seen.lock().leader.clone()
    }

    /// Returns the number of leader changes since the beginning.
    pub(crate) fn changes(&self) -> u64 {
        self.seen.lock().changes
    }

    /// Returns how many nodes claimed to lead in the last poll. There are several if a deposed
    /// leader has not noticed yet, or if two were elected.
    pub(crate) fn leading(&self) -> u64 {
        self.seen.lock().leading
    }

    /// Returns a count that grows while a node leads that is not known to be deposed.
    pub(crate) fn led_polls(&self) -> u64 {
        self.seen.lock().led_polls
    }

    /// Whether a node said in the last poll that it does not lead.
    pub(crate) fn denies_leading(&self, node: &str) -> bool {
        let denies = |at: usize| self.seen.lock().denials.get(at) == Some(&true);
        self.index_of(node).is_some_and(denies)
    }

    /// Returns what the node at this place has answered to the last poll.
    pub(crate) fn last_answer(&self, at: usize) -> Option<String> {
        self.texts
            .lock()
            .get(at)
            .filter(|it| !it.is_empty())
            .cloned()
    }

    fn index_of(&self, node: &str) -> Option<usize> {
        self.nodes.iter().position(|known| *known.name == *node)
    }

    /// Whether every node answered when last asked, and all agreed on one leader.
    pub(crate) fn all_follow(&self) -> bool {
        self.seen.lock().all_follow
    }

    /// Takes in that a node logged its election. Calls `on_change` if that is news.
    pub(crate) fn has_won(&self, node: &str, term: u64, on_change: &dyn Fn(&Leader)) {
        let mut seen = self.seen.lock();
        if let Some(leader) = seen.apply_win(&self.nodes, node, term, Instant::now()) {
            on_change(leader);
        }
    }
}

impl Seen {
    /// Returns what faults can wait for.
    fn awaitable(&self) -> impl PartialEq + use<> {
        (
            self.changes,
            self.leader.clone(),
            self.leading,
            self.all_follow,
        )
    }

    /// Applies a logged election. Returns the winner if its term is the highest so far.
    fn apply_win(
        &mut self,
        nodes: &[Node],
        node: &str,
        term: u64,
        now: Instant,
    ) -> Option<&Leader> {
        let place = nodes.iter().position(|it| *it.name == *node)?;
        if term <= self.newest.as_ref()?.term? {
            return None;
        }
        // The next polls may not show the winner yet. Older claims must last again to count.
        self.claims.resize(nodes.len(), 0);
        for (at, claim) in self.claims.iter_mut().enumerate() {
            if at == place || *claim > 0 {
                *claim = self.polls.max(1);
            }
        }
        self.newest = Some(Leader {
            node: nodes[place].name.clone(),
            term: Some(term),
        });
        self.leader.clone_from(&self.newest);
        (self.led, self.all_follow, self.has_logged_wins) = (Some(now), false, true);
        self.changes += 1;
        self.leader.as_ref()
    }

    /// Applies the answers of one poll. Returns whether the leader changed or was lost.
    fn apply_poll(&mut self, nodes: &[Node], answers: &[Answer], now: Instant) -> bool {
        self.polls += 1;
        self.claims.resize(nodes.len(), 0);
        for (claim, answer) in self.claims.iter_mut().zip(answers) {
            match answer {
                Ok(standing) if !standing.leads => *claim = 0,
                Ok(_) if *claim == 0 => *claim = self.polls,
                // An unresponsive node may still lead.
                _ => {}
            }
        }
        let leading = answers.iter().flatten().filter(|standing| standing.leads);
        self.leading = leading.clone().count() as u64;
        let is_current = |term: Option<u64>| {
            let later = answers.iter().flatten().filter(|other| other.term > term);
            term.is_none() || later.count() <= answers.len() / 2
        };
        self.led_polls += u64::from(leading.map(|claim| claim.term).any(is_current));
        let denies = |answer: &Answer| answer.as_ref().is_ok_and(|standing| !standing.leads);
        self.denials = answers.iter().map(denies).collect();
        let followers = answers.iter().flatten().filter(|standing| !standing.leads);
        let followed: Vec<_> = followers.map(|standing| &standing.follows).collect();
        self.all_follow = self.leading == 1
            && followed.len() + 1 == answers.len()
            && followed.windows(2).all(|pair| pair[0] == pair[1]);
        let leader = self.newest_leader(nodes, answers);
        if leader.is_some() {
            self.led = Some(now);
        } else if self.led.is_some_and(|led| now - led < LEADERLESS_AFTER) {
            return false;
        }
        if leader.is_some() && leader != self.newest {
            self.newest.clone_from(&leader);
            self.changes += 1;
        }
        std::mem::replace(&mut self.leader, leader.clone()) != leader
    }

    /// Returns the claimant with the highest term, unless it is known to be stale. With equal or no
    /// terms, the most recent claim wins, since older claimants may have been deposed.
    fn newest_leader(&self, nodes: &[Node], answers: &[Answer]) -> Option<Leader> {
        let named = nodes.iter().zip(answers).zip(&self.claims);
        let leading = named.filter_map(|((node, answer), claim)| {
            let standing = answer.as_ref().ok().filter(|standing| standing.leads)?;
            Some((standing.term, *claim, node))
        });
        let (term, claim, node) = leading.max_by_key(|(term, claim, _)| (*term, *claim))?;
        let leader = Leader {
            node: node.name.clone(),
            term,
        };
        let Some(newest) = self.newest.as_ref().filter(|newest| **newest != leader) else {
            return Some(leader);
        };
        let (Some(before), Some(term)) = (newest.term, term) else {
            // A leader that is shutting down may leave out its term. That is no election.
            let is_the_same = term.is_none() && newest.node == leader.node;
            return Some(if is_the_same { newest.clone() } else { leader });
        };
        if term > before {
            return Some(leader);
        }
        // Either it was deposed and does not know, or the nodes have forgotten their terms.
        let place = nodes.iter().position(|node| node.name == newest.node);
        let has_resigned = place.is_some_and(|place| self.claims[place] == 0);
        let forgotten = |answer: &&Answer| {
            let term = answer.as_ref().ok().and_then(|standing| standing.term);
            term.is_some_and(|term| term < before)
        };
        let are_forgotten = answers.iter().filter(forgotten).count() > answers.len() / 2;
        let has_lasted = self.polls - claim >= CLAIM_POLLS_MIN;
        (has_lasted && (has_resigned || are_forgotten)).then_some(leader)
    }
}

/// A change found by polling the nodes.
pub(crate) enum Change<'a> {
    /// The leader changed or was lost.
    Leader(Option<&'a Leader>),
    /// A node's answer changed, or it stopped answering. With the answer's text.
    Role(&'a Node, &'a Answer, &'a str),
    /// The inferred leader changed or was lost.
    Inferred(InferredLeader),
}

/// The last reported answer of each node, with its time.
struct Reported(Vec<Option<(Answer, Instant)>>);

impl Reported {
    /// Returns whether this answer should be reported, and if so remembers it.
    fn should_report(&mut self, at: usize, answer: &Answer, now: Instant) -> bool {
        let last = &mut self.0[at];
        let should_report = match (&*last, answer) {
            (Some((Err(before), _)), Err(silence)) => before.term != silence.term,
            (Some((Ok(before), since)), Ok(standing)) => {
                let without_commit = |standing: &Status| Status {
                    commit: None,
                    ..standing.clone()
                };
                let is_due = now - *since >= COMMIT_REPORT_INTERVAL;
                without_commit(before) != without_commit(standing)
                    || is_due && before.commit != standing.commit
            }
            _ => true,
        };
        if should_report {
            *last = Some((answer.clone(), now));
        }
        should_report
    }
}

impl LeaderMonitor {
    /// Polls every node on the calling thread until the run is over. Calls `on_change` for each change.
    pub(crate) fn watch(
        &self,
        signal: &Signal,
        election_ms: Option<u64>,
        pace: Pace,
        on_change: &dyn Fn(Change<'_>),
    ) -> Result<()> {
        let poll_ms = election_ms.map_or(POLL_MS, |time_ms| {
            (time_ms / POLLS_PER_ELECTION).clamp(POLL_MS_MIN, POLL_MS_MAX)
        });
        let pause = pace.stretch(Duration::from_millis(poll_ms));
        let pause = if exact::is_inside() {
            pause.max(VIRTUAL_PERIOD)
        } else {
            pause
        };
        let runtime = runtime()?;
        let probes = Vec::from_iter(self.probes.iter().cloned().map(RoleProbe::for_polling));
        let reported = RefCell::new(Reported(vec![None; self.nodes.len()]));
        // A paused node holds up the round. By its end, the others' answers may no longer be true.
        let ask_and_report = async |(at, probe): (usize, &RoleProbe)| {
            let (answer, text) = probe.answer().await;
            if (reported.borrow_mut()).should_report(at, &answer, Instant::now()) {
                on_change(Change::Role(&self.nodes[at], &answer, &text));
            }
            self.texts.lock()[at] = text;
            answer
        };
        while signal.phase() != Phase::Over {
            let answers =
                runtime.block_on(join_all(probes.iter().enumerate().map(&ask_and_report)));
            let now = Instant::now();
            let mut seen = self.seen.lock();
            let before = seen.awaitable();
            if seen.apply_poll(&self.nodes, &answers, now) {
                // The lock keeps this in order with the changes that the logs tell.
                on_change(Change::Leader(seen.leader.as_ref()));
            }
            let (has_news, has_logged_wins) = (seen.awaitable() != before, seen.has_logged_wins);
            let all_follow = seen.all_follow;
            drop(seen);
            if has_news {
                signal.announce();
            }
            // If the logs tell of elections, quick polls would only take the nodes' processor time.
            let pause = match has_logged_wins {
                true if signal.is_idle() => Duration::from_millis(POLL_MS) * IDLE_FACTOR,
                true if !signal.awaits_roles() => pause.max(RELAXED_PAUSE),
                true if all_follow => pause.max(Duration::from_millis(POLL_MS)),
                _ => pause,
            };
            runtime.block_on(async { tokio::time::sleep(pause).await });
        }
        Ok(())
    }

    /// Waits for a leader that a majority follows. Called before clients and faults start.
    ///
    /// # Errors
    /// Fails with each node's answer if there is no such leader within the limit.
    pub(crate) fn await_leader(&self, limit_ms: u64) -> Result<Leader> {
        let runtime = runtime()?;
        let begun = Instant::now();
        let deadline = begun + Duration::from_millis(limit_ms);
        loop {
            let answers = runtime.block_on(ask(&self.probes));
            let mut seen = Seen::default();
            seen.apply_poll(&self.nodes, &answers, Instant::now());
            if let Some(leader) = seen.leader
                && self.is_followed(&leader, &answers)
            {
                return Ok(leader);
            }
            if Instant::now() >= deadline {
                let named = self.nodes.iter().zip(&answers);
                let descriptions: Vec<String> = named
                    .map(|(node, answer)| format!("{} {}", node.name, describe(answer)))
                    .collect();
                let place = in_raft_group(self.raft_group.as_deref());
                let none = format!("no leader{place} within {limit_ms} ms of the start");
                return Err(Error::failed(descriptions.join(", "))
                    .within(none)
                    .with_hint("the nodes' logs are in the run directory"));
            }
            let pause = exact::probe_pause(Duration::from_millis(POLL_MS / 4), begun..deadline);
            runtime.block_on(async { tokio::time::sleep(pause).await });
        }
    }

    /// Returns whether a majority reports the same leader and term as the leader itself.
    fn is_followed(&self, leader: &Leader, answers: &[Answer]) -> bool {
        if self.probes.iter().all(|one| one.roles.follows.is_none()) {
            return true;
        }
        let place = self.nodes.iter().position(|node| node.name == leader.node);
        let Some(Ok(own)) = place.map(|place| &answers[place]) else {
            return false;
        };
        let agrees = |answer: &&Answer| {
            let Ok(answer) = answer else { return false };
            answer.follows.is_some() && answer.follows == own.follows && answer.term == own.term
        };
        answers.iter().filter(agrees).count() > answers.len() / 2
    }
}

async fn ask(probes: &[RoleProbe]) -> Vec<Answer> {
    let answers = join_all(probes.iter().map(RoleProbe::answer));
    Vec::from_iter(answers.await.into_iter().map(|(answer, _)| answer))
}

/// Describes a node's answer for the user.
fn describe(answer: &Answer) -> String {
    let standing = match answer {
        Ok(standing) => standing,
        Err(Silence { why, .. }) => return format!("does not answer ({why})"),
    };
    let mut text = String::from(match standing.leads {
        true => "leads",
        false => "does not lead",
    });
    text.extend(standing.term.map(|term| format!(" in term {term}")));
    text.extend((standing.follows.iter()).map(|leader| format!(" and follows {leader}")));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks polls 100 ms apart. Each has the nodes' terms and the expected leader. `*` marks a
    /// claim to lead, and `-` a silent node. `n2 wins 5` is a line in a log. Returns the number of
    /// leaders.
    fn check(polls: &[(&str, &str)]) -> u64 {
        let (mut seen, begun) = (Seen::default(), Instant::now());
        for (number, (text, expected)) in polls.iter().enumerate() {
            let answers: Vec<Answer> = text.split(' ').map(answer).collect();
            let node = |number| Node {
                name: format!("n{number}").into(),
                address: ([127, 0, 0, 1], 1).into(),
            };
            let nodes: Vec<Node> = (1..=answers.len()).map(node).collect();
            let now = begun + Duration::from_millis(POLL_MS) * number as u32;
            match text.split_once(" wins ") {
                Some((node, term)) => _ = seen.apply_win(&nodes, node, term.parse().unwrap(), now),
                None => _ = seen.apply_poll(&nodes, &answers, now),
            }
            let leader = seen.leader.as_ref();
            let leader = leader.map_or_else(|| "none".to_owned(), Leader::to_string);
            assert_eq!(leader, *expected, "poll {number} of {polls:?}");
        }
        seen.changes
    }

    fn answer(text: &str) -> Answer {
        match text {
            "-" => Err(Silence {
                why: Error::failed("no answer"),
                term: None,
            }),
            text => Ok(Status {
                leads: text.ends_with('*'),
                term: text.trim_end_matches('*').parse().ok(),
                ..Status::default()
            }),
        }
    }

    #[test]
    fn the_leader_of_the_highest_term_wins() {
        check(&[
            ("4* 4 4", "n1 (term 4)"),
            // n1 is partitioned and does not know that it was deposed.
            ("4* 5* 5", "n2 (term 5)"),
            ("4* - 5", "n2 (term 5)"),
            ("5 5* 5", "n2 (term 5)"),
        ]);
    }

    #[test]
    fn a_logged_leader_counts_at_once_and_only_once() {
        let mut polls = vec![("4* 4 4", "n1 (term 4)"); 9];
        polls.extend([
            ("n2 wins 5", "n2 (term 5)"),
            // This poll was under way.
            ("4* 4 4", "n2 (term 5)"),
            ("4* 5* 5", "n2 (term 5)"),
            ("n2 wins 5", "n2 (term 5)"),
            ("n3 wins 3", "n2 (term 5)"),
        ]);
        assert_eq!(check(&polls), 2);
        // Polls without terms could not be ordered against the line.
        check(&[("x* x x", "n1"), ("n2 wins 5", "n1")]);
    }

    #[test]
    fn without_a_leader_none_is_known_after_a_second() {
        let mut polls = vec![("4* 4 4", "n1 (term 4)")];
        polls.extend([("- 4 4", "n1 (term 4)"); 9]);
        polls.extend([("- 5 5", "none"); 2]);
        polls.push(("- 6* 6", "n2 (term 6)"));
        check(&polls);
    }

    #[test]
    fn terms_that_all_nodes_forgot_do_not_hide_the_leader() {
        let mut polls = vec![("9* 9 9", "n1 (term 9)"), ("- - -", "n1 (term 9)")];
        polls.extend([("1 1* 1", "n1 (term 9)"); 5]);
        polls.push(("1 1* 1", "n2 (term 1)"));
        check(&polls);
    }

    #[test]
    fn a_leader_that_leaves_out_its_term_is_no_new_one() {
        let polls = ["4* 4", "x* 4", "4* 4"].map(|it| (it, "n1 (term 4)"));
        assert_eq!(check(&polls), 1);
    }

    #[test]
    fn without_terms_the_latest_claim_wins() {
        let x = [("x* x x", "n1"), ("x* x x*", "n3"), ("x* x x*", "n3")];
        check(&x);
        check(&[x[0], x[1], ("- x x*", "n3"), ("x* x x*", "n3")]);
    }
}
