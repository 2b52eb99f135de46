//! Scenarios that arm failpoints.
//!
//! Nothing tells what makes a node pass a point. So each scenario provokes one kind of work, and
//! starts with the points that are due. A restart disarms a node, so it gets one point at a time.

use super::Scenario;
use super::script::{Begun, Script};
use crate::aim::Role;
use crate::kinds::common::FaultKind;
use crate::kinds::failpoint::SLEEP_MS_MAX;
use crate::kinds::{Action, Failpoint, Kind};

impl Script<'_> {
    /// Arms the scenario's next point, until it fires or this many election timeouts have passed.
    fn arm_failpoint(&mut self, scenario: Scenario, timeouts: f64) -> Begun {
        let drawn = Failpoint::draw(&mut self.draws).unwrap_or_default();
        let failpoint = Failpoint {
            target: self.pick([Role::All, Role::All, drawn.target]),
            point: self.failpoints.take(scenario),
            sleep_ms: self.time_ms(0.2..=3.0).min(SLEEP_MS_MAX),
            ..drawn
        };
        let armed = self.begin(Action::Failpoint(failpoint), &[]);
        self.end_when_fired(armed, timeouts);
        armed
    }

    /// Waits for the end of a failpoint, and for the nodes that it crashed.
    fn recover_from(&mut self, armed: Begun) {
        self.await_ends(&[armed]);
        self.must_serve();
        self.all_follow();
    }
}

pub(super) fn in_service(script: &mut Script<'_>, _: Kind) {
    for _ in 0..4 {
        let armed = script.arm_failpoint(Scenario::FailpointInService, 3.0);
        script.sleep(0.2..=0.5);
        script.snapshot_now();
        script.recover_from(armed);
    }
}

pub(super) fn in_catch_up(script: &mut Script<'_>, _: Kind) {
    for _ in 0..2 {
        // A node that is cut off can be armed, unlike one that is down.
        let victim = &script.aliases()[1];
        let away = script.isolate(victim);
        script.leave_behind(std::slice::from_ref(victim));
        let armed = script.arm_failpoint(Scenario::FailpointInCatchUp, 6.0);
        script.end(away);
        script.recover_from(armed);
        script.show(victim);
    }
}

pub(super) fn in_election(script: &mut Script<'_>, _: Kind) {
    for _ in 0..2 {
        let out = script.depose(Kind::Partition);
        let armed = script.arm_failpoint(Scenario::FailpointInElection, 6.0);
        script.elected();
        script.writes(1..=3);
        // The old leader gives up the end of its log.
        script.end(out);
        script.recover_from(armed);
    }
}
