//! The controller's own view of the cluster: who leads, as the nodes themselves say.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use systems::{Roles, Standing};
use workloads::clients::Node;

use super::probe::Asker;
use super::signal::{Phase, Signal};

/// How often every node is asked.
const POLL_MS: u64 = 100;
/// Scenarios act on a new leader at once: they look so many times in an election timeout, but no more often than this.
const POLLS_PER_ELECTION: u64 = 8;
const POLL_MS_MIN: u64 = 20;
/// A leader that does not say so any more counts as one for so long: an answer may be late, and an election
/// takes its time.
const LEADERLESS_AFTER: Duration = Duration::from_secs(1);
/// For so many looks a node must say that it leads in a term that is not new, before it is believed.
const LOOKS_TO_BELIEVE: u64 = 5;
/// How often it is told how far a node's log is committed.
const COMMIT_TOLD_EVERY: Duration = Duration::from_secs(1);

/// What a node says of itself, or why it does not answer.
pub(super) type Answer = Result<Standing, String>;

/// Who leads, as far as known.
#[derive(Debug, Clone, Default)]
pub struct View(Arc<Mutex<Seen>>);

#[derive(Debug, Default)]
struct Seen {
    /// Who leads now.
    leader: Option<Leader>,
    /// Who led last, by now or before.
    newest: Option<Leader>,
    /// When a node last said so.
    led: Option<Instant>,
    /// How often a newer leader was seen.
    changes: u64,
    /// How many nodes said at once, when they were last asked, that they lead.
    leading: u64,
    /// Whether all answered then, and agreed on one leader.
    all_follow: bool,
    /// How often the nodes were asked.
    looks: u64,
    /// Since which look each node says that it leads; 0 for one that does not.
    claims: Vec<u64>,
}

/// A leader, with its term where the system has terms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leader {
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

impl View {
    /// A view in which this node leads, or none is known to.
    pub fn of(leader: Option<Leader>) -> Self {
        View(Arc::new(Mutex::new(Seen {
            newest: leader.clone(),
            leader,
            led: Some(Instant::now()),
            ..Seen::default()
        })))
    }

    /// Who leads now; none while no node says that it does.
    pub fn leader(&self) -> Option<Leader> {
        self.seen().leader.clone()
    }

    /// How often a newer leader was seen since the view was made.
    pub fn changes(&self) -> u64 {
        self.seen().changes
    }

    /// How many nodes said that they lead, when all were last asked: more than one where a leader
    /// does not know yet that it was deposed, or two were elected.
    pub fn leading(&self) -> u64 {
        self.seen().leading
    }

    /// Whether every node answered when last asked, and all agreed on one leader.
    pub fn all_follow(&self) -> bool {
        self.seen().all_follow
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Seen {
    /// Takes in what the nodes answered; tells whether another node leads now, or none.
    fn take_in(&mut self, nodes: &[Node], answers: &[Answer], now: Instant) -> bool {
        self.looks += 1;
        self.claims.resize(nodes.len(), 0);
        for (claim, answer) in self.claims.iter_mut().zip(answers) {
            match answer {
                Ok(standing) if !standing.leads => *claim = 0,
                Ok(_) if *claim == 0 => *claim = self.looks,
                // One that does not answer may lead all the same.
                _ => {}
            }
        }
        let leading = answers.iter().flatten().filter(|standing| standing.leads);
        self.leading = leading.count() as u64;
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

    /// Of the nodes that say they lead, the one of the highest term; among equals, or without terms, the
    /// one that has said so for the shortest time, since the others may not know better yet. None where
    /// that one is known to be out of date.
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
            return Some(leader);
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
        let has_lasted = self.looks - claim >= LOOKS_TO_BELIEVE;
        (has_lasted && (has_resigned || are_forgotten)).then_some(leader)
    }
}

/// What is new, as the nodes say.
pub(super) enum News<'a> {
    /// Another node leads, or none.
    Leader(Option<&'a Leader>),
    /// A node says something new of itself, or does not answer any more.
    Role(&'a Node, &'a Answer),
}

/// What was told last of each node.
struct Told(Vec<Option<(Answer, Instant)>>);

impl Told {
    /// Whether this answer of a node says anything new; then it counts as told.
    fn is_news(&mut self, at: usize, answer: &Answer, now: Instant) -> bool {
        let told = &mut self.0[at];
        let is_news = match (&*told, answer) {
            (Some((Err(_), _)), Err(_)) => false,
            (Some((Ok(before), since)), Ok(standing)) => {
                let apart = |standing: &Standing| Standing {
                    commit: None,
                    ..standing.clone()
                };
                let is_due = now - *since >= COMMIT_TOLD_EVERY;
                apart(before) != apart(standing) || is_due && before.commit != standing.commit
            }
            _ => true,
        };
        if is_news {
            *told = Some((answer.clone(), now));
        }
        is_news
    }
}

/// The nodes, and how each is asked who leads.
pub struct Watch<'a> {
    /// The nodes.
    pub nodes: &'a [Node],
    /// How each is asked.
    pub(super) askers: &'a [RoleAsker],
}

/// How one node is asked who leads.
#[derive(Debug, Clone)]
pub(super) struct RoleAsker {
    /// The question.
    pub asker: Asker,
    /// What the answer says.
    pub roles: Roles,
}

impl Watch<'_> {
    /// Asks every node again and again, on the calling thread, until the run is over; `tell` hears of
    /// everything new.
    pub(super) fn watch(
        &self,
        view: &View,
        signal: &Signal,
        election_ms: Option<u64>,
        tell: &dyn Fn(News<'_>),
    ) {
        let poll_ms = election_ms.map_or(POLL_MS, |time_ms| {
            (time_ms / POLLS_PER_ELECTION).clamp(POLL_MS_MIN, POLL_MS)
        });
        let Ok(runtime) = runtime() else {
            return;
        };
        let mut told = Told(vec![None; self.nodes.len()]);
        while signal.phase() != Phase::Over {
            let answers = runtime.block_on(self.ask());
            let now = Instant::now();
            for (at, (node, answer)) in self.nodes.iter().zip(&answers).enumerate() {
                if told.is_news(at, answer, now) {
                    tell(News::Role(node, answer));
                }
            }
            let is_led_anew = view.seen().take_in(self.nodes, &answers, now);
            if is_led_anew {
                tell(News::Leader(view.leader().as_ref()));
            }
            runtime.block_on(async { tokio::time::sleep(Duration::from_millis(poll_ms)).await });
        }
    }

    /// Waits until a node leads whom a majority follows. Called before the run starts, where
    /// everything is quiet.
    ///
    /// # Errors
    /// What each node says, when that does not come about within the limit.
    pub fn await_leader(&self, limit_ms: u64) -> Result<Leader, String> {
        let runtime = runtime()?;
        let deadline = Instant::now() + Duration::from_millis(limit_ms);
        loop {
            let answers = runtime.block_on(self.ask());
            let mut seen = Seen::default();
            seen.take_in(self.nodes, &answers, Instant::now());
            if let Some(leader) = seen.leader
                && self.is_followed(&leader, &answers)
            {
                return Ok(leader);
            }
            if Instant::now() >= deadline {
                let named = self.nodes.iter().zip(&answers);
                let told: Vec<String> = named
                    .map(|(node, answer)| format!("{} {}", node.name, told(answer)))
                    .collect();
                return Err(format!(
                    "no leader within {limit_ms} ms of the start: {} (hint: the nodes' logs are in \
                     the run folder)",
                    told.join(", ")
                ));
            }
            let pause = Duration::from_millis(POLL_MS / 4);
            runtime.block_on(async { tokio::time::sleep(pause).await });
        }
    }

    async fn ask(&self) -> Vec<Answer> {
        let asked = self.askers.iter().map(|one| async {
            let answer = one.asker.ask().await?;
            Ok(one.roles.judge(&answer))
        });
        futures_util::future::join_all(asked).await
    }

    /// Whether a majority of the nodes says of the leader what it says of itself.
    fn is_followed(&self, leader: &Leader, answers: &[Answer]) -> bool {
        if self.askers.iter().all(|one| one.roles.follows.is_none()) {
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

/// What a node says of itself, for people.
fn told(answer: &Answer) -> String {
    match answer {
        Err(why) => format!("does not answer ({why})"),
        Ok(standing) => {
            let leads = if standing.leads {
                "leads"
            } else {
                "does not lead"
            };
            let term = standing.term.map(|term| format!(" in term {term}"));
            let follows = standing.follows.as_ref();
            let follows = follows.map(|leader| format!(" and follows {leader}"));
            [
                leads.to_owned(),
                term.unwrap_or_default(),
                follows.unwrap_or_default(),
            ]
            .concat()
        }
    }
}

fn runtime() -> Result<tokio::runtime::Runtime, String> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| format!("failed to start a runtime: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What nodes said look by look, 100 ms apart: `n1` leads where its term has a star, is silent for
    /// `-`; and who led after each look.
    fn check(looks: &[(&str, &str)]) {
        let (mut seen, begun) = (Seen::default(), Instant::now());
        for (number, (said, expected)) in looks.iter().enumerate() {
            let answers: Vec<Answer> = said.split(' ').map(answer).collect();
            let node = |number| Node {
                name: format!("n{number}").into(),
                address: ([127, 0, 0, 1], 1).into(),
            };
            let nodes: Vec<Node> = (1..=answers.len()).map(node).collect();
            let now = begun + Duration::from_millis(POLL_MS) * number as u32;
            seen.take_in(&nodes, &answers, now);
            let leader = seen.leader.as_ref();
            let leader = leader.map_or_else(|| "none".to_owned(), Leader::to_string);
            assert_eq!(leader, *expected, "look {number} of {looks:?}");
        }
    }

    fn answer(said: &str) -> Answer {
        match said {
            "-" => Err("no answer".to_owned()),
            said => Ok(Standing {
                leads: said.ends_with('*'),
                term: said.trim_end_matches('*').parse().ok(),
                ..Standing::default()
            }),
        }
    }

    #[test]
    fn a_newer_term_has_the_newer_leader() {
        check(&[
            ("4* 4 4", "n1 (term 4)"),
            // Cut off, n1 does not know better.
            ("4* 5* 5", "n2 (term 5)"),
            ("4* - 5", "n2 (term 5)"),
            ("5 5* 5", "n2 (term 5)"),
        ]);
    }

    #[test]
    fn without_a_leader_none_is_known_after_a_second() {
        let mut looks = vec![("4* 4 4", "n1 (term 4)")];
        looks.extend([("- 4 4", "n1 (term 4)"); 9]);
        looks.extend([("- 5 5", "none"); 2]);
        looks.push(("- 6* 6", "n2 (term 6)"));
        check(&looks);
    }

    #[test]
    fn terms_that_all_nodes_forgot_do_not_hide_the_leader() {
        let mut looks = vec![("9* 9 9", "n1 (term 9)"), ("- - -", "n1 (term 9)")];
        looks.extend([("1 1* 1", "n1 (term 9)"); 5]);
        looks.push(("1 1* 1", "n2 (term 1)"));
        check(&looks);
    }

    #[test]
    fn without_terms_the_last_to_say_so_leads() {
        let x = [("x* x x", "n1"), ("x* x x*", "n3"), ("x* x x*", "n3")];
        check(&x);
        check(&[x[0], x[1], ("- x x*", "n3"), ("x* x x*", "n3")]);
    }
}
