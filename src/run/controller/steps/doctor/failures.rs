//! Takes the leader away and brings it back.

use std::time::Instant;

use basics::{Error, Result};
use faults::Name;
use faults::kinds::Kind;

use super::session::Session;
use super::{Doctor, SETTLE_LIMIT};
use crate::judge::checks::failover::MESH_HINT;
use crate::notes::groups::in_raft_group;
use crate::run::monitors::readiness;
use crate::store::examination::Finding;
use crate::units::ms;

const FAILOVER: &str = "a failover is seen";
const RESTART: &str = "a node restarts";

impl Doctor<'_> {
    pub(super) fn try_failures(&self, session: &mut Option<Session<'_>>) -> Result<Vec<Finding>> {
        let (system, target) = (self.main.system, self.backend.target());
        let elects = self.elects();
        if elects {
            // After the pauses, a leader may not know yet that it is deposed.
            let _ = self.within(SETTLE_LIMIT, || {
                self.main.leaders.all_follow().then_some(()).ok_or(())
            });
        }
        let leader = elects.then(|| self.await_leader(session, None)).flatten();
        let victim = leader
            .as_ref()
            .unwrap_or(&system.names()[system.nodes_count() - 1]);
        let takes_kills = !system.definition.faults.exclude.contains_key(&Kind::Kill);
        if takes_kills {
            target.kill(victim)
        } else {
            target.pause(victim)
        }
        .map_err(Error::failed)?;
        let mut findings = vec![match leader {
            Some(_) => self.failover(session, victim),
            None if elects && self.main.leaders.is_mesh() => Finding::open(
                FAILOVER,
                format!("not tried: the traffic singles out no node as the leader; {MESH_HINT}"),
            ),
            None if elects => Finding::unless(
                FAILOVER,
                [
                    "no leader was found; `timing.election_ms = 0` says that a system has none"
                        .to_owned(),
                ],
            ),
            None => Finding::open(
                FAILOVER,
                "not tried: it needs three nodes that elect a leader",
            ),
        }];
        if !takes_kills {
            target.resume(victim).map_err(Error::failed)?;
            findings.push(Finding::open(
                RESTART,
                "not tried: `[faults.exclude]` names kill",
            ));
            return Ok(findings);
        }
        let problems = self.restart()?;
        let can_restart_all =
            problems.is_empty() && (system.infers_leader() || system.nodes_count() == 1);
        findings.push(Finding::unless(RESTART, problems));
        if let Some(session) = session.as_mut().filter(|_| can_restart_all) {
            findings.push(self.durability(session)?);
        }
        Ok(findings)
    }

    /// Waits for a leader other than `old`. It writes meanwhile, since that may be the only clue.
    fn await_leader(&self, session: &mut Option<Session<'_>>, old: Option<&Name>) -> Option<Name> {
        // A write that was served shows that there is a leader, unless another Raft group served it.
        let limit = if session.is_some() && self.main.system.aimed_raft_group().is_none() {
            SETTLE_LIMIT
        } else {
            self.election_limit()
        };
        let found = self.within(limit, || {
            if let Some(session) = session {
                let entry = session.fresh();
                self.others(old)
                    .iter()
                    .for_each(|node| drop(session.write(node, &entry)));
            }
            self.main
                .leaders
                .leader()
                .map(|leader| leader.node)
                .filter(|node| Some(node) != old)
                .ok_or(())
        });
        found.ok()
    }

    pub(super) fn others(&self, node: Option<&Name>) -> Vec<Name> {
        self.served
            .system
            .names()
            .iter()
            .filter(|other| Some(*other) != node)
            .cloned()
            .collect()
    }

    fn failover(&self, session: &mut Option<Session<'_>>, old: &Name) -> Finding {
        let (begun, others) = (Instant::now(), self.others(Some(old)));
        if let Some(Err(attempts)) = session
            .as_mut()
            .map(|session| self.await_service(session, &others))
        {
            let why =
                format!("without {old}, no write was read back; this may be a bug of the system");
            return Finding::unless(FAILOVER, [why]).noting(attempts);
        }
        let label = if self.main.system.infers_leader() {
            "inferred "
        } else {
            ""
        };
        match self.await_leader(session, Some(old)) {
            Some(new) => Finding::unless(FAILOVER, []).noting([format!(
                "{} ms after {old} was stopped, the {label}leader is {new}{}",
                ms(begun.elapsed()),
                in_raft_group(self.main.system.aimed_raft_group())
            )]),
            None => Finding::unless(
                FAILOVER,
                [format!(
                    "no other {label}leader was found after {old} was stopped"
                )],
            ),
        }
    }

    /// Starts the nodes that are down. Returns why some are not ready.
    pub(super) fn restart(&self) -> Result<Vec<String>> {
        let system = self.main.system;
        for node in system.names() {
            self.backend.target().start(node).map_err(Error::failed)?;
        }
        let places = Vec::from_iter((0..system.nodes_count()).map(|at| (system, at)));
        let wait = || {
            readiness::await_all(
                &places,
                system.definition.ready.limit_ms(),
                &|node| self.backend.stays_down(node),
                &|| self.is_stopped(),
            )
        };
        let unready = self
            .backend
            .control_entrance()
            .run(wait)?
            .into_iter()
            .zip(system.names());
        Ok(unready
            .filter_map(|(unready, node)| {
                let why = unready.map(|unready| unready.why)?;
                Some(match self.backend.exit_of(node) {
                    Some(exit) => exit.to_string(),
                    None => format!("{node} is not ready: {why}"),
                })
            })
            .collect())
    }

    /// A store in memory is no mistake of the definition, but that loss would be all that a campaign finds.
    fn durability(&self, session: &mut Session<'_>) -> Result<Finding> {
        const STATEMENT: &str = "a write survives a kill of all nodes";
        let written = session.written.clone();
        for node in self.main.system.names() {
            self.backend.target().kill(node).map_err(Error::failed)?;
        }
        let served = match self.restart()? {
            problems if problems.is_empty() => self.await_service(session, &self.others(None)),
            problems => Err(problems),
        };
        let (node, entry) = match (served, written) {
            (Ok(node), Some(entry)) => (node, entry),
            (served, _) => {
                return Ok(Finding::open(STATEMENT, "the cluster did not serve again")
                    .noting(served.err().unwrap_or_default()));
            }
        };
        let kept = self.within(SETTLE_LIMIT, || match session.read(&node, &entry) {
            read if read.shows(&entry) => Ok(()),
            read if read.is_ok() => Err("it does not; if the system is not meant to keep its data, run with --faults partition,pause".to_owned()),
            read => Err(read.to_string()),
        });
        Ok(kept.map_or_else(
            |why| Finding::open(STATEMENT, why),
            |()| Finding::unless(STATEMENT, []),
        ))
    }
}
