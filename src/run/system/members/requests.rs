//! Changes members with the requests in a system's definition.

use std::collections::btree_map::{BTreeMap, Entry};
use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::Part;
use faults::target::JoinOrder;
use parking_lot::Mutex;
use systems::Scope;
use systems::definition::{MemberRequests, Probe};
use tokio::net::TcpStream;
use workloads::Pattern;

use super::Ids;
use super::{Attempt, Change, Evidence, Failed, Interface};
use crate::run::system::System;
use crate::run::system::probe::NodeProbe;

/// Divides the time limit, so that an unresponsive node leaves time to ask the others.
const ATTEMPTS_MIN: u64 = 3;

/// Templates are filled in at each use, since a replacement changes `{node.incarnation}`.
pub(super) struct Requests {
    requests: MemberRequests,
    system: System,
    /// Those of each node. Empty unless the system chooses its members' ids.
    ids: Vec<Ids>,
    /// Each filled template for reading the list. Every poll needs them all, and they take long to compile.
    patterns: Mutex<BTreeMap<String, Pattern>>,
}

impl Requests {
    /// Fails if `list` cannot be filled in for a node of `system`.
    pub(crate) fn new(requests: &MemberRequests, system: &System) -> Result<Self> {
        let nodes = 0..system.nodes_count();
        let with_id = nodes.clone().filter(|_| requests.member_id.is_some());
        let requests = Requests {
            ids: with_id.map(|_| Ids::default()).collect(),
            requests: requests.clone(),
            system: system.clone(),
            patterns: Mutex::default(),
        };
        for asked in nodes {
            requests.list_probe(asked)?;
        }
        Ok(requests)
    }

    fn name(&self, node: usize) -> &str {
        &self.system.place(node).name
    }

    fn list_probe(&self, asked: usize) -> Result<NodeProbe> {
        let scope = self.system.scope_asking(asked, asked)?;
        NodeProbe::about(&self.requests.list, &self.system, asked, &scope)
    }

    /// Asks one node for the members.
    async fn list(&self, asked: usize) -> Result<String> {
        self.list_probe(asked)?.ask().await
    }

    /// Returns a node's part according to an answer to `list`.
    fn part_in(&self, list: &str, node: usize) -> Result<Part> {
        let scope = self.system.scope_asking(node, node)?;
        let pattern = |template: &str| -> Result<Pattern> {
            Ok(match self.patterns.lock().entry(scope.expand(template)?) {
                Entry::Occupied(known) => known.get().clone(),
                Entry::Vacant(new) => new.insert(scope.regex(template)?).clone(),
            })
        };
        let matches = |template: &str| pattern(template).map(|it| it.regex().is_match(list));
        if let Some((template, ids)) = self.requests.member_id.as_ref().zip(self.ids.get(node))
            && !ids.read(pattern(template)?.find(list))
        {
            return Ok(Part::Outside);
        }
        Ok(match &self.requests.is_learner {
            Some(is_learner) if matches(is_learner)? => Part::Learner,
            _ if matches(&self.requests.is_member)? => Part::Voter,
            _ => Part::Outside,
        })
    }

    /// Returns the request for a change, or `None` for a node that joins by itself.
    fn request(&self, part: Part) -> Result<Option<&Probe>> {
        match part {
            Part::Voter => Ok(self.requests.addition()),
            Part::Outside => Ok(Some(&self.requests.remove)),
            Part::Learner => self.requests.learner.as_ref().map(Some).ok_or_else(|| {
                Error::usage("its definition has no request `learner`")
                    .with_hint("`learner = false` in the schedule")
            }),
        }
    }

    /// Sends the request for a change to one node.
    async fn post(&self, asked: usize, change: &Change, scope: &Scope) -> Result<Attempt> {
        let Some(request) = self.request(change.part)? else {
            return self.look_for_joined(asked, change).await;
        };
        let probe = NodeProbe::about(request, &self.system, asked, scope)?;
        let limit_ms = change.left_ms().min(change.wait_ms / ATTEMPTS_MIN).max(1);
        Ok(match probe.within(limit_ms).ask().await {
            Ok(_) => Attempt::Agreed(self.await_change(asked, change).await?),
            Err(why) => Attempt::Unknown(why),
        })
    }

    /// Asks one node whether another has joined. It stays with one that answers, since a node that
    /// lags may still list the member that was removed.
    async fn look_for_joined(&self, asked: usize, change: &Change) -> Result<Attempt> {
        Ok(match self.list(asked).await {
            Ok(list) if self.part_in(&list, change.node)? == change.part => {
                Attempt::Agreed(self.evidence(asked, &list, None)?)
            }
            Ok(_) => {
                let name = self.name(change.node);
                Attempt::Busy(Error::failed(format!("{name} has not joined by itself")))
            }
            Err(why) => Attempt::Refused(why),
        })
    }

    /// Polls the node that accepted the change until its member list shows it or the deadline
    /// passes. Returns that list. The next node takes over from one that does not answer, since a
    /// node that removed itself may exit.
    async fn await_change(&self, mut asked: usize, change: &Change) -> Result<Evidence> {
        loop {
            let answer = self.list(asked).await;
            let is_shown = match &answer {
                Ok(list) => self.part_in(list, change.node)? == change.part,
                Err(_) => false,
            };
            if is_shown || Instant::now() >= change.deadline {
                let list = answer?;
                let error = match self.ids.get(change.node) {
                    Some(ids) if is_shown => self.settle(ids, change, &list).await.err(),
                    _ => None,
                };
                return self.evidence(asked, &list, error);
            }
            if answer.is_err() {
                asked = (asked + 1) % self.system.nodes_count();
            }
            tokio::time::sleep(Self::RETRY_PAUSE).await;
        }
    }

    /// Completes a change in a system that chooses ids. A new member that has yet to start learns
    /// its id from any other, and may exit if that does not know it. So all must list it first.
    async fn settle(&self, ids: &Ids, change: &Change, members: &str) -> Result<()> {
        if change.part == Part::Outside {
            ids.retire();
            return Ok(());
        }
        if self.join_order() == JoinOrder::StartFirst {
            return Ok(());
        }
        for other in (0..self.system.nodes_count()).filter(|other| *other != change.node) {
            while self.part_in(members, other)? != Part::Outside {
                let why = match self.list(other).await {
                    Ok(list) if self.part_in(&list, change.node)? != Part::Outside => break,
                    Ok(_) => String::new(),
                    Err(why) => format!(": {why}"),
                };
                if Instant::now() >= change.deadline {
                    let name = self.name(other);
                    return Err(Error::failed(format!("{name} does not list it{why}")));
                }
                tokio::time::sleep(Self::RETRY_PAUSE).await;
            }
        }
        Ok(())
    }

    /// Reads an answer to `list`. `error` says why the change is not confirmed.
    fn evidence(&self, asked: usize, list: &str, error: Option<Error>) -> Result<Evidence> {
        let mut evidence = Evidence {
            leader: self.name(asked).to_owned(),
            agreed: error.is_none(),
            members: Vec::new(),
            learners: Vec::new(),
            error: error.map(String::from),
        };
        for node in 0..self.system.nodes_count() {
            let (part, name) = (self.part_in(list, node)?, || self.name(node).to_owned());
            evidence.members.extend((part != Part::Outside).then(name));
            evidence.learners.extend((part == Part::Learner).then(name));
        }
        Ok(evidence)
    }
}

impl Interface for Requests {
    const RETRY_PAUSE: Duration = Duration::from_millis(50);

    /// A node that must run to be added gets time to start, which does not count against the cluster.
    async fn prepare(&self, node: usize, part: Part, wait_ms: u64) {
        let address = self.system.ready_address(node);
        if part == Part::Voter && self.join_order() == JoinOrder::StartFirst && address.port() > 0 {
            let listens = async {
                while TcpStream::connect(address).await.is_err() {
                    tokio::time::sleep(Self::RETRY_PAUSE).await;
                }
            };
            // Some listen only once they are members.
            let _ = tokio::time::timeout(Duration::from_millis(wait_ms), listens).await;
        }
    }

    async fn send(&self, asked: usize, change: &Change) -> Result<Attempt> {
        // An empty node knows nothing of the cluster, and may take itself for all of it.
        let is_starting = change.part == Part::Voter && self.join_order() == JoinOrder::StartFirst;
        if asked == change.node && is_starting {
            return Ok(Attempt::Redirected(None));
        }
        let scope = self.system.scope_asking(change.node, asked)?;
        let Some(ids) = self.ids.get(change.node) else {
            return self.post(asked, change, &scope).await;
        };
        let listed = match self.list(asked).await {
            Ok(list) => self.part_in(&list, change.node)?,
            Err(why) => return Ok(Attempt::Refused(why)),
        };
        match (change.part, ids.current()) {
            (Part::Outside, Some(id)) => self.post(asked, change, &scope.of_member(&id)).await,
            (Part::Outside, None) => {
                let name = self.name(change.node);
                let why = format!("`member_id` finds no id of {name} in the list");
                Ok(Attempt::Refused(Error::failed(why)))
            }
            // An earlier request has added it, and another would give it a second id.
            _ if listed == change.part => {
                Ok(Attempt::Agreed(self.await_change(asked, change).await?))
            }
            _ => self.post(asked, change, &scope).await,
        }
    }

    async fn give_up(&self, change: &Change, failed: Failed) -> Result<Evidence> {
        let why = (failed.why).unwrap_or_else(|| Error::failed("there was no time to ask"));
        let mut order =
            Vec::from_iter((change.first..self.system.nodes_count()).chain(0..change.first));
        // A node that was removed may never hear of it.
        order.sort_by_key(|asked| *asked == change.node && change.part == Part::Voter);
        for asked in order {
            if let Ok(list) = self.list(asked).await {
                return self.evidence(asked, &list, Some(why));
            }
        }
        Err(why)
    }

    fn readmits(&self) -> bool {
        self.system.definition.readmits()
    }

    fn join_order(&self) -> JoinOrder {
        self.requests.order_of_joining()
    }
}
