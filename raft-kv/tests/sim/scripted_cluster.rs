//! A small cluster in which the test controls every message delivery.

use std::net::{IpAddr, Ipv4Addr};

use checkers::raft::Rule;
use raft_kv::Bugs;
use raft_kv::kv::{Command, Request};
use raft_kv::raft::{
    Body, Chance, Config, Member, MemberChange, Members, Message, Name, Payload, Raft, Reads,
    Recovered, Role, TICK_MS, Time,
};

use crate::traces::Trace;

pub(crate) const ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const HEARTBEAT_MS: u64 = 50;
const ELECTION_TICKS_MAX: u64 = 500;

pub(crate) struct ScriptedCluster {
    pub nodes: Vec<Raft>,
    pub now_ms: u64,
    /// Whether replies are delivered twice.
    pub duplicates_replies: bool,
}

pub(crate) fn name(node: usize) -> Name {
    format!("s{}", node + 1).into()
}

/// Returns a configuration of voters followed by learners.
pub(crate) fn members(voters: usize, learners: usize) -> Members {
    let member = |node| {
        let learner = node >= voters;
        let address = ADDRESS;
        (name(node), Member { address, learner })
    };
    (0..voters + learners).map(member).collect()
}

impl ScriptedCluster {
    /// Creates the nodes. Those not in `members` start outside the cluster.
    pub(crate) fn new(
        nodes: usize,
        members: &Members,
        reads: Reads,
        bugs: Bugs,
    ) -> ScriptedCluster {
        let mut chance = Chance::new(8);
        let mut node = |number| {
            let (name, seed) = (name(number), chance.next_u64());
            let mut recovered = Recovered::default();
            if members.contains_key(&name) {
                recovered.log.members = members.clone();
            }
            let config = Config {
                name,
                heartbeat_ms: HEARTBEAT_MS,
                election_ms: 300,
                message_bytes: 1024,
                reads,
                bugs,
                seed,
            };
            let mut raft = Raft::new(config, recovered, Time::default());
            raft.start_trace();
            raft
        };
        ScriptedCluster {
            nodes: (0..nodes).map(&mut node).collect(),
            now_ms: 0,
            duplicates_replies: false,
        }
    }

    pub(crate) fn tick(&mut self, node: usize) {
        let (ms, wall_ms) = (self.now_ms, self.now_ms);
        self.nodes[node].tick(Time { ms, wall_ms });
    }

    fn sent(&mut self, node: usize) -> Vec<Message> {
        let actions = self.nodes[node].take_actions();
        let (raft, messages) = (
            &mut self.nodes[node],
            [actions.early, actions.messages].concat(),
        );
        raft.trace_sync();
        raft.trace_sends(&messages);
        raft.persisted();
        messages
    }

    /// Returns the first rule that the nodes' traces break.
    pub(crate) fn broken_rule(&mut self) -> Option<Rule> {
        let mut trace = Trace::default();
        for (node, raft) in self.nodes.iter_mut().enumerate() {
            trace.collect(node, 0, raft);
        }
        Some(trace.first_violation()?.rule)
    }

    /// Delivers messages from `node` to `others`, and their replies, until none are left. Each
    /// append is cut to one entry.
    fn deliver(&mut self, node: usize, others: &[usize]) {
        loop {
            let messages = self.sent(node);
            if messages.is_empty() {
                return;
            }
            for mut message in messages {
                let Some(&to) = others.iter().find(|other| name(**other) == message.to) else {
                    continue;
                };
                if let Body::Append { entries, .. } = &mut message.body {
                    entries.truncate(1);
                }
                self.nodes[to].receive(message);
                for answer in self.sent(to) {
                    if self.duplicates_replies {
                        self.nodes[node].receive(answer.clone());
                    }
                    self.nodes[node].receive(answer);
                }
            }
        }
    }

    /// Delivers messages between `leader` and `other` in random order until `other` has caught up.
    /// Returns the number of messages, or `None` if it exceeds `messages_max`.
    pub(crate) fn catch_up(
        &mut self,
        leader: usize,
        other: usize,
        messages_max: usize,
    ) -> Option<usize> {
        let (mut chance, mut in_flight, mut delivered) = (Chance::new(8), Vec::new(), 0);
        while delivered <= messages_max {
            let last = |node: usize| self.nodes[node].log().last_index();
            if last(leader) == last(other) {
                return Some(delivered);
            }
            for node in [leader, other] {
                self.nodes[node].flush();
                let sent = self.sent(node).into_iter();
                let between = [name(leader), name(other)];
                in_flight.extend(sent.filter(|message| between.contains(&message.to)));
            }
            if in_flight.is_empty() {
                self.now_ms += TICK_MS;
                self.tick(leader);
                self.tick(other);
                continue;
            }
            let message = in_flight.swap_remove(chance.below(in_flight.len() as u64) as usize);
            let to = if message.to == name(leader) {
                leader
            } else {
                other
            };
            self.nodes[to].receive(message);
            delivered += 1;
        }
        None
    }

    /// Elects `node` with the votes of `voters`, which hear from no other node.
    pub(crate) fn elect(&mut self, node: usize, voters: &[usize]) {
        assert!(
            self.is_elected(node, voters),
            "{} is not elected",
            name(node)
        );
    }

    /// Returns whether `node` wins an election among `voters`, which hear from no other node.
    pub(crate) fn is_elected(&mut self, node: usize, voters: &[usize]) -> bool {
        for _ in 0..ELECTION_TICKS_MAX {
            self.now_ms += TICK_MS;
            for &voter in voters {
                self.tick(voter);
                self.sent(voter);
            }
            self.tick(node);
            self.deliver(node, voters);
            if self.nodes[node].role() == Role::Leader {
                return true;
            }
        }
        false
    }

    /// Delivers one message from the leader to each node in `to`, and their replies.
    pub(crate) fn replicate(&mut self, leader: usize, to: &[usize]) {
        self.nodes[leader].flush();
        self.deliver(leader, to);
    }

    /// Runs for some heartbeat intervals, in which the leader reaches only the nodes in `to`.
    pub(crate) fn reach(&mut self, leader: usize, to: &[usize], heartbeats: u64) {
        for _ in 0..heartbeats * HEARTBEAT_MS / TICK_MS {
            self.now_ms += TICK_MS;
            for &node in to {
                self.tick(node);
            }
            self.tick(leader);
            self.replicate(leader, to);
        }
    }

    /// Proposes a membership change and returns whether the leader accepts it.
    pub(crate) fn change(&mut self, leader: usize, change: MemberChange) -> bool {
        self.nodes[leader].propose_change(change).is_ok()
    }

    pub(crate) fn propose(&mut self, leader: usize) {
        self.nodes[leader].propose(Payload::Noop).unwrap();
    }

    pub(crate) fn propose_text(&mut self, leader: usize, text: &str) {
        let (key, value) = ("k".to_owned(), text.to_owned());
        let command = Command::Put { key, value };
        let request = Request {
            session: None,
            command,
        };
        let proposed = self.nodes[leader].propose(Payload::Request(request));
        proposed.unwrap();
    }

    /// Returns whether two nodes have committed different entries at the same index.
    pub(crate) fn differ_below_commit(&self, one: usize, other: usize) -> bool {
        let (one, other) = (&self.nodes[one], &self.nodes[other]);
        let committed = 1..=one.commit().min(other.commit());
        committed
            .into_iter()
            .any(|index| one.log().get(index) != other.log().get(index))
    }
}
