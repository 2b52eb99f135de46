//! Shared code for clock faults. Each distorts one clock on some nodes. Healing it keeps the
//! distortions of other active clock faults.

use serde::Deserialize;

use super::{Effect, Site};
use crate::target::{Clock, Distortion};

/// A hundred years. The limit keeps clock values representable in nanoseconds.
const OFFSET_MS_MAX: i64 = 100 * 365 * 24 * 3_600_000;

/// One node's evidence of a change to its clock.
#[derive(Deserialize)]
struct Readings {
    processes: Vec<Reading>,
}

/// The offset from the true time that one process saw, and the error of the measurement.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Reading {
    before_us: i64,
    after_us: i64,
    within_us: i64,
}

fn has_processes(readings: Readings) -> bool {
    !readings.processes.is_empty()
}

/// Returns whether any process saw its clock change by more than the measurement error.
fn is_changed(readings: Readings) -> bool {
    readings.processes.iter().any(|it| {
        let change_us = it.after_us.saturating_sub(it.before_us);
        change_us.saturating_abs() > it.within_us.saturating_mul(2)
    })
}

/// Returns whether a distortion can be measured right after injection. A strobe's period starts
/// with the offset applied.
fn is_visible_at_once(distortion: Distortion) -> bool {
    match distortion {
        Distortion::Offset { .. } | Distortion::Strobe { .. } => true,
        Distortion::Drift { .. } | Distortion::Freeze => false,
    }
}

impl Site<'_> {
    /// Adds a distortion to this clock of the nodes.
    pub(crate) fn distort(&mut self, clock: Clock, distortion: Distortion) -> Effect {
        let mut effect = Effect::on_each(self.nodes(), |node| {
            // Record it even if the call fails: some processes may have been changed.
            let held = self.holds.clocks.entry((node.clone(), clock)).or_default();
            held.push((self.id, distortion));
            self.target.clocks()?.set_distortions(node, clock, held)
        });
        effect.effective = match (is_visible_at_once(distortion), effect.shows(has_processes)) {
            (true, _) => Some(effect.shows(is_changed)),
            (false, true) => None,
            (false, false) => Some(false),
        };
        effect
    }

    /// Removes the distortion that this fault added.
    pub(crate) fn undistort(&mut self, clock: Clock, distortion: Distortion) -> Effect {
        let mut effect = Effect::on_each(self.nodes(), |node| {
            let held = self.holds.clocks.entry((node.clone(), clock)).or_default();
            held.retain(|(fault, _)| *fault != self.id);
            self.target.clocks()?.set_distortions(node, clock, held)
        });
        // Half the time, a strobe is healed while its clock shows the true time.
        effect.effective = match (effect.shows(is_changed), is_visible_at_once(distortion)) {
            (true, _) => Some(true),
            (false, false) if effect.shows(has_processes) => Some(false),
            (false, _) => None,
        };
        effect
    }
}

/// Rejects an offset that is too large.
pub(crate) fn offset_problem(
    field: &'static str,
    offset_ms: i64,
) -> Option<(&'static str, String)> {
    (offset_ms.unsigned_abs() > OFFSET_MS_MAX.unsigned_abs()).then(|| {
        (
            field,
            format!("{offset_ms} is beyond {OFFSET_MS_MAX}, a hundred years"),
        )
    })
}

/// Rejects the monotonic clock.
pub(crate) fn monotonic_problem(clock: Clock, fault: &str) -> Option<(&'static str, String)> {
    (clock == Clock::Monotonic).then(|| {
        let why = format!(
            "a {fault} of the monotonic clock is refused, for it never jumps on a real machine, and \
             every wait until a time by it would last as much longer (hint: drift or freeze it)"
        );
        ("clock", why)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aim::Prepared;
    use crate::kinds::common::{FaultKind, Holds};
    use crate::kinds::{ClockDrift, ClockFreeze, ClockJump, ClockStrobe};
    use crate::target::Target;
    use crate::target::fake::Fake;

    fn prepared(fault: &impl FaultKind) -> Prepared {
        fault.prepare(&["n1".into(), "n2".into()], Some("n1"))
    }

    #[test]
    fn faults_of_one_clock_add_up_and_heal_independently() {
        let (fake, mut holds) = (Fake::new(2), Holds::default());
        let (jump, drift) = (ClockJump::default(), ClockDrift::default());
        let freeze = ClockFreeze {
            clock: Clock::Monotonic,
            ..ClockFreeze::default()
        };
        let hit = prepared(&jump);
        assert_eq!(
            jump.inject(&mut Site::new(1, &hit, &fake, &mut holds))
                .effective,
            Some(true)
        );
        assert_eq!(
            drift
                .inject(&mut Site::new(2, &hit, &fake, &mut holds))
                .effective,
            None
        );
        assert_eq!(
            freeze
                .inject(&mut Site::new(3, &hit, &fake, &mut holds))
                .effective,
            None
        );
        assert_eq!(
            jump.heal(&mut Site::new(1, &hit, &fake, &mut holds))
                .effective,
            Some(true)
        );
        assert_eq!(
            freeze
                .heal(&mut Site::new(3, &hit, &fake, &mut holds))
                .effective,
            Some(true)
        );
        assert_eq!(
            drift
                .heal(&mut Site::new(2, &hit, &fake, &mut holds))
                .effective,
            Some(true)
        );
        assert_eq!(
            drift
                .heal(&mut Site::new(2, &hit, &fake, &mut holds))
                .effective,
            Some(false)
        );
        assert!(fake.is_healthy());
        let expected = [
            "clock realtime n1 [1]",
            "clock realtime n1 [1, 2]",
            "clock monotonic n1 [3]",
            "clock realtime n1 [2]",
            "clock monotonic n1 []",
            "clock realtime n1 []",
            "clock realtime n1 []",
        ];
        assert_eq!(fake.log.lines(), expected);
    }

    #[test]
    fn a_node_that_is_down_shows_no_effect() {
        let (fake, mut holds) = (Fake::new(2), Holds::default());
        fake.kill("n1").unwrap();
        let (jump, freeze) = (ClockJump::default(), ClockFreeze::default());
        let hit = prepared(&jump);
        assert_eq!(
            jump.inject(&mut Site::new(1, &hit, &fake, &mut holds))
                .effective,
            Some(false)
        );
        assert_eq!(
            freeze
                .inject(&mut Site::new(2, &hit, &fake, &mut holds))
                .effective,
            Some(false)
        );
        assert_eq!(
            jump.heal(&mut Site::new(1, &hit, &fake, &mut holds))
                .effective,
            None
        );
        assert_eq!(
            freeze
                .heal(&mut Site::new(2, &hit, &fake, &mut holds))
                .effective,
            None
        );
    }

    #[test]
    fn invalid_parameters_are_rejected_by_field() {
        let (jump, drift) = (ClockJump::default(), ClockDrift::default());
        let strobe = ClockStrobe::default();
        let clock = Clock::Monotonic;
        let jumps = [
            (jump, None),
            (
                ClockJump {
                    offset_ms: 0,
                    ..jump
                },
                Some("offset_ms"),
            ),
            (
                ClockJump {
                    offset_ms: i64::MIN,
                    ..jump
                },
                Some("offset_ms"),
            ),
            (ClockJump { clock, ..jump }, Some("clock")),
        ];
        for (jump, field) in jumps {
            assert_eq!(
                FaultKind::problem(&jump).map(|(field, _)| field),
                field,
                "{jump:?}"
            );
        }
        let drifts = [
            (drift, None),
            (
                ClockDrift {
                    rate_ppm: 0,
                    ..drift
                },
                Some("rate_ppm"),
            ),
            (
                ClockDrift {
                    rate_ppm: -1_000_001,
                    ..drift
                },
                Some("rate_ppm"),
            ),
            (
                ClockDrift {
                    rate_ppm: 9_000_001,
                    ..drift
                },
                Some("rate_ppm"),
            ),
            (ClockDrift { clock, ..drift }, Some("rate_ppm")),
            (
                ClockDrift {
                    clock,
                    rate_ppm: -1_000_000,
                    ..drift
                },
                None,
            ),
        ];
        for (drift, field) in drifts {
            assert_eq!(
                FaultKind::problem(&drift).map(|(field, _)| field),
                field,
                "{drift:?}"
            );
        }
        let strobes = [
            (strobe, None),
            (
                ClockStrobe {
                    period_ms: 0,
                    ..strobe
                },
                Some("period_ms"),
            ),
            (
                ClockStrobe {
                    offset_ms: 0,
                    ..strobe
                },
                Some("offset_ms"),
            ),
            (ClockStrobe { clock, ..strobe }, Some("clock")),
        ];
        for (strobe, field) in strobes {
            assert_eq!(
                FaultKind::problem(&strobe).map(|(field, _)| field),
                field,
                "{strobe:?}"
            );
        }
    }
}
