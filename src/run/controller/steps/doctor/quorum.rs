//! Hears what nodes answer without a majority. There a rule that is too wide blames a correct system.

use std::time::Duration;

use basics::{Error, Result};
use faults::Name;
use faults::kinds::Kind;
use workloads::Outcome;

use super::answers::Occasion;
use super::session::Session;
use super::{Doctor, SETTLE_LIMIT};
use crate::store::examination::Finding;

const STATEMENT: &str = "the rules also hold for a node without a majority";
/// How long a follower is left alone. Most stand for election in this time.
const SOLITUDE: Duration = Duration::from_secs(2);

impl Doctor<'_> {
    /// Returns `None` unless the definition has the rules, and the clients talk to electing nodes.
    pub(super) fn try_without_quorum(&self, session: &mut Session<'_>) -> Result<Option<Finding>> {
        let definition = &self.main.system.definition;
        let has_rules = definition.client.generic().is_some()
            || definition.client.command().is_some() && session.can_choose;
        let applies = has_rules
            && self.elects()
            && definition.has_clients()
            && !definition.faults.exclude.contains_key(&Kind::Pause);
        let Some(old) = session.written.clone().filter(|_| applies) else {
            return Ok(None);
        };
        let Ok(leader) = self.within(SETTLE_LIMIT, || {
            self.main
                .leaders
                .leader()
                .map(|leader| leader.node)
                .ok_or(())
        }) else {
            return Ok(None);
        };
        let (new, follower) = (session.fresh(), &self.others(Some(&leader))[0]);
        let write = self.alone(&leader, || session.write(&leader, &new))?;
        let misread = self.alone(follower, || {
            self.within(SOLITUDE, || match session.read(follower, &old) {
                read if read.shows(&old) => Err(()),
                read => {
                    session.answers.add(&read, Occasion::WithoutQuorum, "");
                    read.is_ok().then_some(read).ok_or(())
                }
            })
        })?;
        let mut problems = Vec::from_iter(
            misread.map(|read| format!("{read}, though the key was written seconds ago")),
        );
        let server = self.await_service(session, &self.others(None));
        let has_taken_effect = server.is_ok_and(|server| session.read(&server, &new).shows(&new));
        session.answers.add(
            &write,
            if has_taken_effect {
                Occasion::WithoutQuorum
            } else {
                Occasion::Unclear
            },
            "",
        );
        problems.extend(match write.outcome {
            Outcome::Ok(_) => Some(format!("{write} while its peers are paused: the rule takes an error for a success, or the system does not wait for a majority")),
            Outcome::Fail if has_taken_effect => Some(format!("{write}, but it took effect later, so its rule must say `info`")),
            _ => None,
        });
        Ok(Some(match write.outcome {
            _ if !problems.is_empty() => Finding::unless(STATEMENT, problems),
            Outcome::Fail => Finding::open(
                STATEMENT,
                format!("{write}, which is right only if the leader has not logged it"),
            ),
            _ if write.answer.is_none() => {
                Finding::open(STATEMENT, format!("tried only for reads: {write}"))
            }
            _ => Finding::unless(STATEMENT, []),
        }))
    }

    /// Does `work` while all other nodes are paused.
    fn alone<T>(&self, node: &Name, work: impl FnOnce() -> T) -> Result<T> {
        let (target, others) = (self.backend.target(), self.others(Some(node)));
        for other in others
            .iter()
            .filter(|other| !self.backend.stays_down(other))
        {
            target.pause(other).map_err(Error::failed)?;
        }
        let result = work();
        for other in &others {
            target.resume(other).map_err(Error::failed)?;
        }
        Ok(result)
    }
}
