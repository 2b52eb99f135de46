//! Changes members with the requests in a system's definition.

use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::Part;
use systems::Scope;
use systems::definition::{MemberRequests, Probe};
use workloads::Pattern;

use super::ids::Ids;
use super::{Attempt, Change, Evidence, Failed, Interface};
use crate::run::system::System;
use crate::run::system::probe::NodeProbe;

/// Divides the time limit, so that an unresponsive node leaves time to ask the others.
const ATTEMPTS_MIN: u64 = 3;

pub(super) struct Requests {
    requests: MemberRequests,
    system: System,
    nodes: Vec<Member>,
}

/// A node, member or not.
struct Member {
    name: String,
    is_member: Pattern,
    is_learner: Option<Pattern>,
    /// `None` unless the system chooses its members' ids.
    ids: Option<Ids>,
    /// Asks this node for the members.
    list: NodeProbe,
}

impl Member {
    fn new(requests: &MemberRequests, system: &System, at: usize) -> Result<Self> {
        let own = system.scope_asking(at, at)?;
        let pattern = |text: &Option<String>| text.as_ref().map(|it| own.regex(it)).transpose();
        Ok(Member {
            name: system.place(at).name.clone(),
            is_member: own.regex(&requests.is_member)?,
            is_learner: pattern(&requests.is_learner)?,
            ids: pattern(&requests.member_id)?.map(Ids::new),
            list: NodeProbe::about(&requests.list, system, at, &own)?,
        })
    }

    /// Returns this node's role according to a `list` response.
    fn part_in(&self, answer: &str) -> Part {
        let found = |pattern: &Pattern| pattern.regex().is_match(answer);
        match (found(&self.is_member), &self.is_learner) {
            _ if self.ids.as_ref().is_some_and(|ids| !ids.read(answer)) => Part::Outside,
            (_, Some(is_learner)) if found(is_learner) => Part::Learner,
            (true, _) => Part::Voter,
            (false, _) => Part::Outside,
        }
    }
}

impl Requests {
    /// Fills in `requests` for every node of `system`.
    pub fn new(requests: &MemberRequests, system: &System) -> Result<Self> {
        let nodes = (0..system.nodes_count()).map(|at| Member::new(requests, system, at));
        Ok(Requests {
            nodes: nodes.collect::<Result<_>>()?,
            requests: requests.clone(),
            system: system.clone(),
        })
    }

    fn request(&self, part: Part) -> Result<&Probe> {
        match part {
            Part::Voter => Ok(&self.requests.add),
            Part::Outside => Ok(&self.requests.remove),
            Part::Learner => self.requests.learner.as_ref().ok_or_else(|| {
                Error::usage("its definition has no request `learner`")
                    .with_hint("`learner = false` in the schedule")
            }),
        }
    }

    /// Sends the request for a change to one node.
    async fn post(&self, asked: usize, change: &Change, scope: &Scope) -> Result<Attempt> {
        let probe = NodeProbe::about(self.request(change.part)?, &self.system, asked, scope)?;
        let limit_ms = change.left_ms().min(change.wait_ms / ATTEMPTS_MIN).max(1);
        Ok(match probe.within(limit_ms).ask().await {
            Ok(_) => Attempt::Agreed(self.await_change(asked, change).await?),
            Err(why) => Attempt::Unknown(why),
        })
    }

    /// Polls the node that accepted the change until its member list shows it or the deadline
    /// passes. Returns that list. The next node takes over from one that does not answer, since a
    /// node that removed itself may exit.
    async fn await_change(&self, mut asked: usize, change: &Change) -> Result<Evidence> {
        let node = &self.nodes[change.node];
        loop {
            let answer = self.nodes[asked].list.ask().await;
            let is_shown = (answer.as_ref()).is_ok_and(|it| node.part_in(it) == change.part);
            if is_shown || Instant::now() >= change.deadline {
                let error = match &node.ids {
                    Some(ids) if is_shown => self.settle(ids, change).await.err(),
                    _ => None,
                };
                return Ok(self.evidence(asked, &answer?, error));
            }
            if answer.is_err() {
                asked = (asked + 1) % self.nodes.len();
            }
            tokio::time::sleep(Self::RETRY_PAUSE).await;
        }
    }

    /// Completes a change in a system that chooses ids. A new member learns its id from any other
    /// node and may exit if that does not know it, so all of them must list it first.
    async fn settle(&self, ids: &Ids, change: &Change) -> Result<()> {
        if change.part == Part::Outside {
            ids.retire();
            return Ok(());
        }
        let others = self.nodes.iter().enumerate();
        for (_, other) in others.filter(|(at, _)| *at != change.node) {
            while !other.list.ask().await.is_ok_and(|list| ids.read(&list)) {
                if Instant::now() >= change.deadline {
                    return Err(Error::failed(format!("{} does not list it", other.name)));
                }
                tokio::time::sleep(Self::RETRY_PAUSE).await;
            }
        }
        Ok(())
    }

    /// Reads a `list` response. `error` says why the change is not confirmed.
    fn evidence(&self, asked: usize, answer: &str, error: Option<Error>) -> Evidence {
        let named = |is: fn(Part) -> bool| {
            let nodes = self.nodes.iter().filter(|node| is(node.part_in(answer)));
            nodes.map(|node| node.name.clone()).collect()
        };
        Evidence {
            leader: self.nodes[asked].name.clone(),
            agreed: error.is_none(),
            members: named(|part| part != Part::Outside),
            learners: named(|part| part == Part::Learner),
            error: error.map(String::from),
        }
    }
}

impl Interface for Requests {
    const RETRY_PAUSE: Duration = Duration::from_millis(50);

    async fn send(&self, asked: usize, change: &Change) -> Result<Attempt> {
        let node = &self.nodes[change.node];
        let scope = self.system.scope_asking(change.node, asked)?;
        let Some(ids) = &node.ids else {
            return self.post(asked, change, &scope).await;
        };
        let is_listed = match self.nodes[asked].list.ask().await {
            Ok(list) => ids.read(&list),
            Err(why) => return Ok(Attempt::Refused(why)),
        };
        match (change.part, ids.current()) {
            (Part::Outside, Some(id)) => self.post(asked, change, &scope.of_member(&id)).await,
            (Part::Outside, None) => {
                let why = format!("`member_id` finds no id of {} in the list", node.name);
                Ok(Attempt::Refused(Error::failed(why)))
            }
            // An earlier request has added it, and another would give it a second id.
            _ if is_listed => Ok(Attempt::Agreed(self.await_change(asked, change).await?)),
            _ => self.post(asked, change, &scope).await,
        }
    }

    async fn give_up(&self, change: &Change, failed: Failed) -> Result<Evidence> {
        let why = (failed.why).unwrap_or_else(|| Error::failed("there was no time to ask"));
        for asked in (change.first..self.nodes.len()).chain(0..change.first) {
            if let Ok(answer) = self.nodes[asked].list.ask().await {
                return Ok(self.evidence(asked, &answer, Some(why)));
            }
        }
        Err(why)
    }

    fn has_ids(&self) -> bool {
        self.requests.member_id.is_some()
    }
}
