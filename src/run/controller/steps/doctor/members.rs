//! Tries the requests that list and change the members, as the faults will use them.

use std::io;

use basics::{Error, Result, quoted};
use faults::evidence::{confirmation, errors};
use faults::injector::{Injector, Ledger};
use faults::kinds::{Action, Kind, Replace};
use faults::schedule::Planned;
use faults::{Name, Part};
use systems::definition::Members;

use super::session::Session;
use super::{Doctor, Group, SETTLE_LIMIT};
use crate::run::system::probe::NodeProbe;
use crate::store::examination::Finding;
use crate::units::ms;

const READMISSION: &str = "a member is removed and added";
const DEMOTION: &str = "a member becomes a learner, and a voter again";
const REPLACEMENT: &str = "a node is replaced";

impl Doctor<'_> {
    /// Call it on a thread whose network reaches the nodes.
    pub(super) fn try_list(&self, group: &Group<'_>) -> Result<Option<Finding>> {
        let system = group.system;
        let Some(Members::Requests(requests)) = &system.definition.members else {
            return Ok(None);
        };
        let (mut patterns, mut probes) = (Vec::new(), Vec::new());
        for at in 0..system.nodes_count() {
            let scope = system.scope_asking(at, at)?;
            patterns.push(scope.regex(&requests.is_member)?);
            probes.push(NodeProbe::about(&requests.list, system, at, &scope)?);
        }
        // Some systems let only the leader answer. Returns the others' refusals.
        let ask_all = || {
            let mut refusals = Vec::new();
            for (probe, node) in probes.iter().zip(system.names()) {
                match probe.clone().at_least(ms(SETTLE_LIMIT)).ask_blocking() {
                    Err(why) => refusals.push(format!("{node}: {why}")),
                    Ok(list) => {
                        let mut patterns = patterns.iter();
                        if let Some(pattern) = patterns.find(|own| !own.regex().is_match(&list)) {
                            let list = quoted(&list);
                            return Err(vec![format!("{node}: `{pattern}` is not in {list}")]);
                        }
                    }
                }
            }
            match refusals.len() < probes.len() {
                true => Ok(refusals),
                false => Err(refusals),
            }
        };
        let statement = group.named("`[members]` lists every node");
        Ok(Some(match self.within(SETTLE_LIMIT, ask_all) {
            Ok(refusals) => Finding::unless(statement, []).noting(
                (refusals.first()).map(|why| format!("not every node gives the list; {why}")),
            ),
            Err(problems) => Finding::unless(statement, problems),
        }))
    }

    /// Makes each change that the definition allows, until one fails.
    pub(super) fn try_changes(&self, session: &mut Option<Session<'_>>) -> Result<Vec<Finding>> {
        let (system, definition) = (self.main.system, &self.main.system.definition);
        let trials = [
            (definition.readmits(), READMISSION, Some(Part::Outside)),
            (definition.has_learners(), DEMOTION, Some(Part::Learner)),
            (definition.join_args().is_some(), REPLACEMENT, None),
        ];
        let (mut findings, mut has_failed) = (Vec::new(), false);
        for (_, statement, part) in trials.into_iter().filter(|(is_offered, ..)| *is_offered) {
            let kind = part.map_or(Kind::Replace, |_| Kind::MemberChange);
            let obstacle = if definition.faults.exclude.contains_key(&kind) {
                Some(format!("`[faults.exclude]` names {kind}"))
            } else if system.nodes_count() < 3 {
                Some("it needs three nodes".to_owned())
            } else if has_failed {
                Some("the change before it failed".to_owned())
            } else {
                (kind.available(self.backend.target()).err()).map(|why| why.cause)
            };
            if let Some(why) = obstacle {
                findings.push(Finding::open(statement, format!("not tried: {why}")));
                continue;
            }
            let leader = self.main.leaders.leader().map(|leader| leader.node);
            let mut names = system.names().iter();
            let node = names.rfind(|node| leader.as_ref() != Some(node));
            let node = node.ok_or_else(|| Error::failed("there is no follower"))?;
            let mut problems = match part {
                Some(part) => self.readmit(node, part, leader.as_deref())?,
                None => self.replace(node, leader.as_deref()),
            };
            if problems.is_empty() {
                problems = self.restart()?;
            }
            if let Some(session) = session.as_mut().filter(|_| problems.is_empty()) {
                let served = self.await_service(session, &self.others(None));
                problems = served.err().unwrap_or_default();
            }
            has_failed = !problems.is_empty();
            findings.push(Finding::unless(statement, problems));
        }
        Ok(findings)
    }

    /// Takes the node's vote and gives it back. Returns the problems.
    fn readmit(&self, node: &Name, part: Part, leader: Option<&str>) -> Result<Vec<String>> {
        let members = self.backend.target().membership().map_err(Error::failed)?;
        let change = |part| {
            let report = members.change(node, part, leader, ms(self.election_limit()));
            confirmation(&report.map_err(Error::failed)?, node, part)
        };
        if let Err(why) = change(part) {
            return Ok(vec![format!("{node} kept its vote: {why}")]);
        }
        let refusal = change(Part::Voter).err();
        let refusal = refusal.map(|why| format!("{node} did not get its vote back: {why}"));
        let mut problems = Vec::from_iter(refusal);
        problems.extend(self.exit_among(std::slice::from_ref(node)));
        if !problems.is_empty() && part == Part::Outside {
            let hint = "if a removed node cannot return with its data, set `join_args` and `rejoin = \"empty\"` in [members.requests]";
            problems.push(hint.to_owned());
        }
        Ok(problems)
    }

    /// Injects and heals the fault `replace`. Returns the problems.
    fn replace(&self, node: &Name, leader: Option<&str>) -> Vec<String> {
        let mut replace = Replace::default();
        replace.wait_ms = ms(self.election_limit());
        let mut order = self.main.system.names().to_vec();
        order.sort_by_key(|other| other != node);
        let planned = Planned::new(1, 0, 0, Action::Replace(replace), order);
        let target = self.backend.target();
        let mut injector =
            Injector::new(Ledger::new(io::sink())).among(self.plan.system.fault_groups());
        let events = [
            Some(injector.begin(&planned, leader)),
            injector.inject(planned.id, target),
            injector.heal(planned.id, target),
        ];
        let mut problems = Vec::from_iter(events.iter().flatten().flat_map(errors));
        // Without a status it was killed, which the fault does itself.
        let exit = self.backend.exit_of(node);
        let exit = exit.filter(|exit| exit.status.code().is_some_and(|code| code < 128));
        problems.extend(exit.map(|exit| exit.to_string()));
        problems
    }
}
