//! Applies the rules of terms and votes to what probes and log lines show of nodes without a trace.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::Settings;
use super::event::{Action, Event, Id, Message, MessageType, Place, Role};
use super::node::Node;
use super::rule::Rule;
use super::rules::{Agreement, Step};
use super::words::Names;

/// What a node has certainly done.
#[derive(Debug, Clone, Copy)]
pub enum Observation<'a> {
    /// It is in this term.
    Term(u64),
    /// It leads this term.
    Leads(u64),
    /// It has voted for this candidate in this term.
    Vote(&'a str, u64),
}

/// Checks one rule. Each rule needs another kind of certainty, so each gets its own observations.
#[derive(Debug)]
pub struct Observer {
    rule: Rule,
    nodes: FxHashMap<Id, Node>,
    agreement: Agreement,
}

impl Observer {
    /// Begins with no knowledge of the nodes.
    pub fn of(rule: Rule) -> Self {
        Observer {
            rule,
            nodes: FxHashMap::default(),
            agreement: Agreement::default(),
        }
    }

    /// Takes an observation under a number. If it breaks the rule, returns the number of the one that it contradicts.
    pub fn observe(
        &mut self,
        number: usize,
        node: &str,
        observation: Observation<'_>,
    ) -> Option<usize> {
        let action = match observation {
            Observation::Term(term) => Action::Role {
                role: Role::Follower,
                term,
            },
            Observation::Leads(term) => Action::Role {
                role: Role::Leader,
                term,
            },
            Observation::Vote(candidate, term) => Action::Send(Message {
                granted: true,
                ..Message::new(MessageType::VoteReply, Id(candidate.into()), term)
            }),
        };
        let event = Arc::new(Event {
            node: Id(node.into()),
            group: None,
            seq: None,
            action,
            earliest_ns: None,
            latest_ns: None,
            location: None,
            note: None,
            omits_zeros: false,
            place: Place {
                source: 0,
                line: number as u64,
            },
        });
        let node = self.nodes.entry(event.node.clone()).or_default();
        node.process.is_followed = true;
        let step = Step {
            event: &event,
            node,
            agreement: &mut self.agreement,
            names: &Names::default(),
            settings: &Settings::default(),
            suspicions: Vec::new(),
        };
        let broken = step
            .take()
            .into_iter()
            .find(|suspicion| suspicion.rule == Some(self.rule))?;
        Some(broken.evidence.first()?.place.line as usize)
    }
}
