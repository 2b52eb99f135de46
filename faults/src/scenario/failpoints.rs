//! Scenarios that arm failpoints. Nothing tells what makes a node pass one, so each scenario provokes one kind of work.
//! A restart disarms a node, so it gets one point at a time.

use super::Scenario;
use super::script::{Begun, Script};
use crate::aim::Role;
use crate::kinds::failpoint::SLEEP_MS_MAX;
use crate::kinds::{Action, Kind};
use crate::target::Name;

impl Script<'_> {
    /// Returns a crash or a sleep at the scenario's next failpoint.
    pub(super) fn due_failpoint(&mut self, scenario: Scenario, target: Role) -> Option<Action> {
        let mut action = self.drawn_for(Kind::Failpoint, target)?;
        if let Action::Failpoint(failpoint) = &mut action {
            failpoint.point = self.failpoints.take(scenario);
            failpoint.sleep_ms = self.time_ms(0.2..=3.0).min(SLEEP_MS_MAX);
        }
        Some(action)
    }
}

/// Arms `count` points in turn. `prepare` returns the fault that keeps a node from the work, and `provoke` brings it about.
fn arm_each(
    script: &mut Script<'_>,
    (scenario, count): (Scenario, u64),
    prepare: fn(&mut Script<'_>, &[Name]) -> Option<Begun>,
    provoke: fn(&mut Script<'_>),
) {
    for _ in 0..count {
        let nodes = script.aliases();
        let obstacle = prepare(script, &nodes);
        let target = script.pick([Role::All, Role::All, Role::One]);
        let action = script.due_failpoint(scenario, target);
        let armed = action.map(|action| script.begin(action, &nodes[1..]));
        script.end_each(obstacle);
        provoke(script);
        armed.into_iter().for_each(|armed| script.fired(armed));
        script.sleep(0.1..=1.0);
        script.end_all();
        script.settle();
        if script.has(Kind::Partition) && script.one_in(3) {
            script.make_leader(&nodes[1]);
        }
    }
}

pub(super) fn in_service(script: &mut Script<'_>, _: Kind) {
    arm_each(
        script,
        (Scenario::FailpointInService, 4),
        |_, _| None,
        |script| drop(script.order_snapshot()),
    );
}

pub(super) fn in_catch_up(script: &mut Script<'_>, _: Kind) {
    let leave_behind = |script: &mut Script<'_>, nodes: &[Name]| {
        let away = script.isolate(&nodes[1]);
        script.leave_behind(&nodes[1..2]);
        Some(away)
    };
    arm_each(
        script,
        (Scenario::FailpointInCatchUp, 2),
        leave_behind,
        |_| {},
    );
}

pub(super) fn in_election(script: &mut Script<'_>, _: Kind) {
    arm_each(
        script,
        (Scenario::FailpointInElection, 3),
        |_, _| None,
        |script| script.change_leader(Kind::Partition),
    );
}
