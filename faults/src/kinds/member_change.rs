//! Member change: nodes are removed or demoted to learners through the system's own interface.
//! Healing makes them voters again. Where a removed node cannot return with its data, it is replaced.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::Replace;
use super::common::members::{IN_FLUX, REJOINS_EMPTY, Reported, wait_problem, with_leader};
use super::common::replacement::Steps;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Profile, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::evidence::{confirmation, entries};
use crate::target::{Name, Part, TargetError};

pub(super) const ABOUT: About = About {
    family: Family::Administration,
    needs: Needs::Membership,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(5),
    weights: &[(Profile::Explore, 1)],
};

/// The timeout for each change during healing.
const HEAL_WAIT_MS: u64 = 3_000;

/// Temporarily removes or demotes cluster members. Their processes keep running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MemberChange {
    /// The target nodes, changed one at a time.
    pub(crate) target: Role,
    /// Whether the nodes stay as learners, which receive all data but do not vote.
    pub learner: bool,
    /// How long to wait for the cluster to agree to each change, in milliseconds. A change may
    /// still take effect after the timeout.
    pub(crate) wait_ms: u64,
}

impl Default for MemberChange {
    fn default() -> Self {
        MemberChange {
            target: Role::Follower,
            learner: false,
            wait_ms: 2_000,
        }
    }
}

impl MemberChange {
    fn part(&self) -> Part {
        match self.learner {
            true => Part::Learner,
            false => Part::Outside,
        }
    }

    /// Removes a node that can return only without its data.
    fn expel(&self, site: &mut Site<'_>, node: &Name) -> Result<Value, TargetError> {
        if site.holds.replacements.len() + 1 >= site.group().len() {
            return Ok("left alone: it is the last member".into());
        }
        let wait_ms = self.wait_ms;
        let mut steps = Steps {
            site,
            node,
            wait_ms,
        };
        steps.begin()?;
        steps.site.holds.without_vote.hold(node, steps.site.id);
        // Healing asks again, so a refusal is no error yet.
        let mut report = match steps.ask(Part::Outside) {
            Ok(Value::Map(report)) => report,
            Ok(_) => Vec::new(),
            Err(why) => vec![("error".into(), why.0.into())],
        };
        report.push((REJOINS_EMPTY.into(), Value::Bool(true)));
        Ok(Value::Map(report))
    }
}

impl FaultKind for MemberChange {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let roles = [Role::Follower, Role::Leader, Role::One];
        let target = draws.target_among("member-change", &roles)?;
        let learner = draws.deal("member-change-learner", &[false, false, true])?;
        Some(MemberChange {
            target,
            learner,
            ..MemberChange::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        wait_problem(self.wait_ms)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Keeps the plan's order, because a node that is down is still a member.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn prepare(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        with_leader(self.aim(), order, leader)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Readmit(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let leader = site.prepared.choices.leader.clone().flatten();
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let readmits = site.target.membership()?.can_readmit().is_ok();
            if site.holds.awaits_join() || !readmits && site.holds.without_vote.is_held(node) {
                return Ok(IN_FLUX.into());
            }
            if !readmits && !self.learner {
                return self.expel(site, node);
            }
            // Held even if the call fails: the change may still take effect.
            site.holds.without_vote.hold(node, site.id);
            site.change(node, self.part(), leader.as_deref(), self.wait_ms)
        });
        let shown = entries(&effect.evidence).any(|(node, report)| {
            Reported::of(report).is_some_and(|report| report.shows(node, self.part()))
        });
        effect.effective = Some(shown);
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let replaces = (site.nodes().iter()).any(|node| site.holds.is_replacing(node, site.id));
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let was_held = site.holds.without_vote.is_held(node);
            if !site.holds.without_vote.release(node, site.id) {
                return Ok("kept without a vote by another change".into());
            }
            if site.holds.is_replacing(node, site.id) {
                let wait_ms = self.wait_ms.max(Replace::default().wait_ms);
                return Steps {
                    site,
                    node,
                    wait_ms,
                }
                .finish();
            }
            if !was_held && site.holds.awaits_join() {
                return Ok(IN_FLUX.into());
            }
            site.holds.readmitting = Some(site.id);
            let report = readmit(node, site);
            site.holds.readmitting = None;
            report
        });
        // The members have changed, even if the cluster confirmed the removal only now.
        effect.effective = (replaces && effect.errors.is_empty()).then_some(true);
        effect
    }
}

/// Makes a node a voter again. `holds` keeps it in doubt until the cluster has confirmed that.
pub(crate) fn readmit(node: &Name, site: &mut Site<'_>) -> Result<Value, TargetError> {
    site.holds.maybe_without_vote.insert(node.clone());
    let report = site.change(node, Part::Voter, None, HEAL_WAIT_MS);
    let report = report.inspect_err(|why| {
        (site.holds.not_readmitted).insert(node.clone(), why.to_string());
    })?;
    let reported = Reported::of(&report);
    if (reported.as_ref()).is_some_and(|list| list.confirms(node, Part::Voter)) {
        site.holds.maybe_without_vote.remove(node);
    }
    // A node that was removed may never hear of it, so its own list shows nothing.
    let is_listed =
        |list: Reported| list.shows(node, Part::Voter) && list.leader.as_deref() != Some(node);
    match confirmation(&report, node, Part::Voter) {
        Err(why) if !reported.is_some_and(is_listed) => {
            site.holds.not_readmitted.insert(node.clone(), why.into())
        }
        _ => site.holds.not_readmitted.remove(node),
    };
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::Target;
    use crate::target::fake::Fake;

    fn inject(fake: &Fake, change: MemberChange, holds: &mut Holds, id: u64) -> Effect {
        let order = fake.nodes();
        let prepared = change.prepare(&order, Some("n1"));
        change.inject(&mut Site::new(id, &prepared, fake, holds))
    }

    #[test]
    fn a_node_leaves_and_comes_back_with_its_vote() {
        let fake = Fake::new(3);
        let mut holds = Holds::default();
        let leave = MemberChange::default();
        assert_eq!(inject(&fake, leave, &mut holds, 1).effective, Some(true));
        assert_eq!(fake.part_of("n2"), Part::Outside);
        let prepared = leave.prepare(&fake.nodes(), Some("n1"));
        leave.heal(&mut Site::new(1, &prepared, &fake, &mut holds));
        leave.heal(&mut Site::new(1, &prepared, &fake, &mut holds));
        assert_eq!(fake.part_of("n2"), Part::Voter);
    }

    #[test]
    fn a_node_is_readmitted_after_the_last_change_heals() {
        let fake = Fake::new(3);
        let mut holds = Holds::default();
        let learner = MemberChange {
            learner: true,
            ..MemberChange::default()
        };
        inject(&fake, learner, &mut holds, 1);
        inject(&fake, learner, &mut holds, 2);
        let prepared = learner.prepare(&fake.nodes(), Some("n1"));
        learner.heal(&mut Site::new(1, &prepared, &fake, &mut holds));
        assert_eq!(fake.part_of("n2"), Part::Learner);
        learner.heal(&mut Site::new(2, &prepared, &fake, &mut holds));
        assert_eq!(fake.part_of("n2"), Part::Voter);
    }

    #[test]
    fn only_another_node_can_list_one_whose_return_is_not_confirmed() {
        let (fake, mut holds, nowhere) = (Fake::new(3), Holds::default(), Prepared::default());
        fake.kill("n2").unwrap();
        fake.kill("n3").unwrap();
        for node in fake.nodes() {
            readmit(&node, &mut Site::new(1, &nowhere, &fake, &mut holds)).unwrap();
        }
        // The fake's lists come from n1.
        assert_eq!(
            Vec::from_iter(holds.not_readmitted.into_keys()),
            [Name::from("n1")]
        );
    }

    #[test]
    fn a_change_that_was_not_made_has_no_effect() {
        let fake = Fake::new(3);
        fake.fail_after(Some(0));
        let effect = inject(&fake, MemberChange::default(), &mut Holds::default(), 1);
        assert_eq!((effect.effective, effect.errors.len()), (Some(false), 1));
    }
}
