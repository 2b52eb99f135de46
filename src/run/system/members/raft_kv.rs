//! Changes members through raft-kv's own interface.

use std::sync::Arc;
use std::time::Duration;

use basics::{Error, Result};
use faults::Part;
use serde_json::json;
use workloads::clients::Node;
use workloads::clients::raft_kv::{ChangeAnswer, Members, change_members, members};

use super::{Attempt, Change, Evidence, Failed, Interface};
use crate::run::system::System;
use crate::run::system::probe::RoleProbe;

pub(super) struct RaftKv {
    nodes: Arc<[Node]>,
    roles: Vec<RoleProbe>,
}

impl RaftKv {
    pub(crate) fn new(system: &System) -> Result<Self> {
        Ok(RaftKv {
            nodes: system.client_nodes(),
            roles: system.role_probes()?,
        })
    }

    async fn leads(&self, node: usize) -> bool {
        match self.roles.get(node) {
            Some(probe) => probe.ask().await.is_ok_and(|role| role.leads),
            None => false,
        }
    }

    async fn evidence(&self, asked: usize, agreed: bool) -> Result<Evidence> {
        let node = &self.nodes[asked];
        let Members { members, learners } = members(node.address).await.map_err(Error::failed)?;
        Ok(Evidence {
            leader: node.name.to_string(),
            agreed,
            members: members.into_keys().collect(),
            learners,
            error: None,
        })
    }
}

impl Interface for RaftKv {
    const RETRY_PAUSE: Duration = Duration::from_millis(20);

    async fn send(&self, asked: usize, change: &Change) -> Result<Attempt> {
        let Node { name, address } = &self.nodes[change.node];
        let member = format!("{name}={}", address.ip());
        let request = match change.part {
            Part::Voter => json!({ "add": member }),
            Part::Learner => json!({ "learner": member }),
            Part::Outside => json!({ "remove": name }),
        };
        let answer = change_members(self.nodes[asked].address, &request, change.left_ms());
        Ok(match answer.await {
            ChangeAnswer::Agreed => Attempt::Agreed(self.evidence(asked, true).await?),
            ChangeAnswer::Redirected(leader) => {
                Attempt::Redirected(self.nodes.iter().position(|it| it.address == leader))
            }
            ChangeAnswer::Refused(why) if self.leads(asked).await => {
                Attempt::Busy(Error::failed(why))
            }
            ChangeAnswer::Refused(why) => Attempt::Refused(Error::failed(why)),
            ChangeAnswer::Unknown(why) => Attempt::Unknown(Error::failed(why)),
        })
    }

    async fn give_up(&self, change: &Change, failed: Failed) -> Result<Evidence> {
        match failed.unknown {
            Some(asked) => self.evidence(asked, false).await,
            None => Err(failed.why.unwrap_or_else(|| {
                Error::failed(format!("no node accepted it within {} ms", change.wait_ms))
            })),
        }
    }
}
