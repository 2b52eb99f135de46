//! Tries a definition's probes and commands.

use std::time::Duration;

use basics::{Result, quoted};
use systems::definition::{Probe, Roles};

use super::{Doctor, Group, SETTLE_LIMIT};
use crate::notes::groups::in_raft_group;
use crate::run::system::probe::{NodeProbe, RoleProbe};
use crate::store::examination::Finding;
use crate::units::ms;

impl Doctor<'_> {
    /// Waits up to `patience` for a leader. Call it on a thread whose network reaches the nodes.
    pub(super) fn try_probes(&self, group: &Group<'_>, patience: Duration) -> Result<Vec<Finding>> {
        let (system, definition) = (group.system, &group.system.definition);
        let mut findings = Vec::new();
        // `lacks` names a field that finds nothing in a node's answer.
        let mut on_each = |statement: &str,
                           probe: &Probe,
                           raft_group: Option<&str>,
                           lacks: &dyn Fn(&str) -> Option<String>|
         -> Result<()> {
            let probes = (0..system.nodes_count()).map(|at| {
                NodeProbe::about(
                    probe,
                    system,
                    at,
                    &system.scope_asking(at, at)?.of_raft_group(raft_group),
                )
            });
            let probes = probes.collect::<Result<Vec<_>>>()?;
            let mut is_blank = false;
            let asked = self.within(SETTLE_LIMIT, || {
                probes
                    .iter()
                    .zip(system.names())
                    .try_for_each(|(probe, node)| {
                        let answer = probe
                            .clone()
                            .at_least(ms(SETTLE_LIMIT))
                            .ask_blocking()
                            .map_err(|why| format!("{node}: {why}"))?;
                        is_blank = answer.trim().is_empty();
                        lacks(&answer).map_or(Ok(()), |field| {
                            Err(format!("{node}: {field} is not in {}", quoted(&answer)))
                        })
                    })
            });
            findings.push(match asked {
                Err(why) if is_blank => Finding::open(
                    group.named(statement),
                    why + "; it may need more writes first",
                ),
                asked => Finding::unless(group.named(statement), asked.err()),
            });
            Ok(())
        };
        let digested = match definition.has_digest_per_raft_group() {
            true => Vec::from_iter(
                group
                    .raft_groups
                    .iter()
                    .map(|leaders| leaders.raft_group.as_deref()),
            ),
            false => vec![None],
        };
        for (replicas, raft_group) in definition.replicas.iter().cycle().zip(digested) {
            let replicas = replicas.filled(&system.scope(0)?.of_raft_group(raft_group))?;
            on_each(
                &format!(
                    "`[replicas]` finds each node's digest{}",
                    in_raft_group(raft_group)
                ),
                &replicas.ask,
                raft_group,
                &|answer| {
                    let lacks_position =
                        replicas.position.is_some() && replicas.position_in(answer).is_none();
                    let lacked = replicas.digest_in(answer).is_none().then_some("`digest`");
                    lacked
                        .or(lacks_position.then_some("`position`"))
                        .map(String::from)
                },
            )?;
        }
        findings.extend(self.try_list(group)?);
        for (roles, leaders) in definition.roles.iter().cycle().zip(&group.raft_groups) {
            let problem = self
                .within(patience, || roles_agree(group, &leaders.probes, roles))
                .err();
            let place = in_raft_group(leaders.raft_group.as_deref());
            findings.push(Finding::unless(
                group.named(&format!("`[roles]` finds one leader{place}")),
                problem.into_iter().flatten(),
            ));
        }
        Ok(findings)
    }

    /// Runs each command on a follower.
    pub(super) fn try_commands(&self) -> Vec<Finding> {
        let Ok(commands) = self.backend.target().commands() else {
            return Vec::new();
        };
        let run = |name: &String| {
            let ran = self.within(SETTLE_LIMIT, || {
                let (nodes, leader) = (
                    self.main.system.names(),
                    self.main.leaders.leader().map(|leader| leader.node),
                );
                let target = nodes
                    .iter()
                    .find(|node| leader.as_ref() != Some(node))
                    .unwrap_or(&nodes[0]);
                commands.begin(target, name, leader.as_deref())?.finish()
            });
            Finding::unless(
                format!("`commands.{name}` succeeds"),
                ran.err().map(|why| why.to_string()),
            )
        };
        commands.names().iter().map(run).collect()
    }
}

/// Fails with the problem and each node's answer.
fn roles_agree(group: &Group<'_>, probes: &[RoleProbe], roles: &Roles) -> Result<(), Vec<String>> {
    let runtime = crate::run::system::probe::runtime().map_err(|why| vec![why.into()])?;
    let (mut statuses, mut answers) = (Vec::new(), Vec::new());
    for (probe, node) in probes.iter().zip(group.system.names()) {
        let (status, answer) = runtime.block_on(probe.answer());
        statuses.push(status.map_err(|silence| vec![format!("{node}: {}", silence.why)])?);
        answers.push(format!("{node} answers {}", quoted(&answer)));
    }
    // Some systems tell a term only as the leader, and a leader only as a follower.
    let problem = match statuses.iter().filter(|status| status.leads).count() {
        leaders @ (0 | 2..) => format!("`leads` holds for {leaders} nodes"),
        1 if roles.term.is_some() && statuses.iter().all(|status| status.term.is_none()) => {
            "`term` finds no number".into()
        }
        1 if roles.commit.is_some() && statuses.iter().all(|status| status.commit.is_none()) => {
            "`commit` finds no number".into()
        }
        1 if roles.follows.is_some() && statuses.iter().all(|status| status.follows.is_none()) => {
            "`follows` finds nothing".into()
        }
        1 => return Ok(()),
    };
    Err([vec![problem], answers].concat())
}
