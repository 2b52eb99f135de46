//! Changes members with the requests in a system's definition.

use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::Part;
use systems::definition::MemberRequests;
use workloads::Pattern;

use super::{Attempt, Change, Evidence, Failed, Interface};
use crate::run::system::System;
use crate::run::system::probe::NodeProbe;

/// Divides the time limit, so that an unresponsive node leaves time to ask the others.
const ATTEMPTS_MIN: u64 = 3;

pub(super) struct Requests(Vec<Member>);

/// A node, member or not.
struct Member {
    name: String,
    is_member: Pattern,
    is_learner: Option<Pattern>,
    /// Asks this node for the members.
    list: NodeProbe,
    /// The requests that change this node's role, indexed by the node that receives them.
    changes: Vec<Changes>,
}

struct Changes {
    add: NodeProbe,
    remove: NodeProbe,
    learner: Option<NodeProbe>,
}

impl Member {
    fn new(requests: &MemberRequests, system: &System, at: usize) -> Result<Self> {
        let scope = system.scope(at)?;
        let changes = |asked: usize| {
            let scope = scope.clone().asking(system.place(asked));
            let build_probe = |probe| NodeProbe::about(probe, system, asked, &scope);
            Ok(Changes {
                add: build_probe(&requests.add)?,
                remove: build_probe(&requests.remove)?,
                learner: requests.learner.as_ref().map(build_probe).transpose()?,
            })
        };
        let own = scope.clone().asking(system.place(at));
        let pattern = |text: &String| own.regex(text);
        let is_learner = requests.is_learner.as_ref();
        Ok(Member {
            name: system.place(at).name.clone(),
            is_member: pattern(&requests.is_member)?,
            is_learner: is_learner.map(pattern).transpose()?,
            list: NodeProbe::about(&requests.list, system, at, &own)?,
            changes: (0..system.nodes_count())
                .map(changes)
                .collect::<Result<_>>()?,
        })
    }

    /// Returns this node's role according to a `list` response.
    fn part_in(&self, answer: &str) -> Part {
        let found = |pattern: &Pattern| pattern.regex().is_match(answer);
        match (found(&self.is_member), &self.is_learner) {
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
        nodes.collect::<Result<_>>().map(Requests)
    }

    /// Polls the node that accepted the change until its member list shows it or the deadline
    /// passes. Returns that list.
    async fn await_change(&self, asked: usize, change: &Change) -> Result<Evidence> {
        loop {
            let answer = self.0[asked].list.ask().await;
            let shows = |answer: &String| self.0[change.node].part_in(answer) == change.part;
            if answer.as_ref().is_ok_and(shows) || Instant::now() >= change.deadline {
                return Ok(self.evidence(asked, &answer?, None));
            }
            tokio::time::sleep(Self::RETRY_PAUSE).await;
        }
    }

    /// Reads a `list` response. `error` says why no node confirmed the change.
    fn evidence(&self, asked: usize, answer: &str, error: Option<Error>) -> Evidence {
        let named = |is: fn(Part) -> bool| {
            let nodes = self.0.iter().filter(|node| is(node.part_in(answer)));
            nodes.map(|node| node.name.clone()).collect()
        };
        Evidence {
            leader: self.0[asked].name.clone(),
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
        let changes = &self.0[change.node].changes[asked];
        let request = match change.part {
            Part::Voter => &changes.add,
            Part::Outside => &changes.remove,
            Part::Learner => changes.learner.as_ref().ok_or_else(|| {
                Error::usage("its definition has no request `learner`")
                    .with_hint("`learner = false` in the schedule")
            })?,
        };
        let limit_ms = change.left_ms().min(change.wait_ms / ATTEMPTS_MIN).max(1);
        Ok(match request.clone().within(limit_ms).ask().await {
            Ok(_) => Attempt::Agreed(self.await_change(asked, change).await?),
            Err(why) => Attempt::Unknown(why),
        })
    }

    async fn give_up(&self, change: &Change, failed: Failed) -> Result<Evidence> {
        let why = (failed.why).unwrap_or_else(|| Error::failed("there was no time to ask"));
        for asked in (change.first..self.0.len()).chain(0..change.first) {
            if let Ok(answer) = self.0[asked].list.ask().await {
                return Ok(self.evidence(asked, &answer, Some(why)));
            }
        }
        Err(why)
    }
}
