//! The clocks of one host, as functions of the run's true time.

use faults::{Clock, Distortion};

use super::{NS_PER_MS, NS_PER_S};
use crate::Shift;

/// Every run begins on 2027-01-01, on machines that have been up for 1,000 s.
pub(super) const EPOCH_S: u64 = 1_798_761_600;
const UPTIME_S: u64 = 1_000;

const MILLION: i128 = 1_000_000;

#[derive(Debug, Default)]
pub(super) struct Clocks([Distorted; 2]);

/// One clock. Between changes its error grows at a steady rate.
#[derive(Debug, Default)]
struct Distorted {
    /// Each with its fault and the time at which it began.
    active: Vec<(u64, Distortion, u64)>,
    changed_ns: u64,
    /// How far the distortions had put it ahead at the last change.
    ahead_ns: i128,
    /// What they add in a million nanoseconds.
    ppm: i128,
    /// What reboots and healed distortions have added for good.
    kept_ns: i128,
}

impl Clocks {
    pub(crate) const TRUE: &Clocks = &Clocks([Distorted::NONE, Distorted::NONE]);

    pub(crate) fn shown_ns(&self, clock: Clock, now_ns: u64) -> u64 {
        let start_s = match clock {
            Clock::Realtime => EPOCH_S,
            Clock::Monotonic => UPTIME_S,
        };
        let it = &self.0[clock as usize];
        let shown_ns = i128::from(start_s * NS_PER_S + now_ns) + it.kept_ns + it.error_ns(now_ns);
        shown_ns.max(0) as u64
    }

    /// Returns how far a clock moves in so much true time.
    pub(crate) fn pace(&self, clock: Clock, true_ns: u64) -> u64 {
        (i128::from(true_ns) * (MILLION + self.0[clock as usize].ppm) / MILLION) as u64
    }

    /// Returns the true time at which a clock will show this, unless it stands before that.
    pub(crate) fn when_ns(&self, clock: Clock, shown_ns: u64, now_ns: u64) -> Option<u64> {
        let left_ns = u128::from(shown_ns.saturating_sub(self.shown_ns(clock, now_ns)));
        let rate = (MILLION + self.0[clock as usize].ppm) as u128;
        let takes_ns = match (left_ns, rate) {
            (0, _) => 0,
            (_, 0) => return None,
            _ => (left_ns * MILLION as u128).div_ceil(rate),
        };
        now_ns.checked_add(takes_ns.try_into().ok()?)
    }

    /// Replaces a clock's distortions. The time of day returns to the truth when one ends. The
    /// uptime never jumps, since no machine's does.
    pub(crate) fn distort(
        &mut self,
        clock: Clock,
        wanted: &[(u64, Distortion)],
        now_ns: u64,
    ) -> Shift {
        let it = &mut self.0[clock as usize];
        let before_ns = it.error_ns(now_ns);
        let began_ns = |id| {
            it.active
                .iter()
                .find(|old| old.0 == id)
                .map_or(now_ns, |it| it.2)
        };
        it.active = wanted
            .iter()
            .map(|(id, it)| (*id, *it, began_ns(*id)))
            .collect();
        let frozen = it.active.iter().filter(|it| it.1 == Distortion::Freeze);
        let frozen_ns = frozen.map(|it| it.2).min();
        let moved_ns = frozen_ns.unwrap_or(now_ns);
        (it.changed_ns, it.ahead_ns, it.ppm) = (now_ns, -i128::from(now_ns - moved_ns), 0);
        for (_, distortion, began_ns) in &it.active {
            match *distortion {
                Distortion::Offset { ms } => it.ahead_ns += i128::from(ms) * i128::from(NS_PER_MS),
                Distortion::Drift { ppm } => {
                    let drifted_ns = i128::from(moved_ns.saturating_sub(*began_ns));
                    it.ahead_ns += drifted_ns * i128::from(ppm) / MILLION;
                    it.ppm += i128::from(ppm);
                }
                Distortion::Freeze | Distortion::Strobe { .. } => {}
            }
        }
        it.ppm = frozen_ns.map_or(it.ppm.max(-MILLION), |_| -MILLION);
        let after_ns = it.error_ns(now_ns);
        if clock == Clock::Monotonic {
            it.kept_ns += before_ns - after_ns;
        }
        Shift {
            before_us: (before_ns / 1_000) as i64,
            after_us: (after_ns / 1_000) as i64,
        }
    }

    pub(crate) fn boot(&mut self, uptime_ms: u64, now_ns: u64) {
        let shown_ns = i128::from(self.shown_ns(Clock::Monotonic, now_ns));
        let wanted_ns = i128::from(uptime_ms) * i128::from(NS_PER_MS);
        self.0[Clock::Monotonic as usize].kept_ns += wanted_ns - shown_ns;
    }
}

impl Distorted {
    const NONE: Distorted = Distorted {
        active: Vec::new(),
        changed_ns: 0,
        ahead_ns: 0,
        ppm: 0,
        kept_ns: 0,
    };

    fn error_ns(&self, now_ns: u64) -> i128 {
        if self.active.is_empty() {
            return 0;
        }
        let strobe_ms = self.active.iter().rev().find_map(|(_, it, began_ns)| {
            let Distortion::Strobe {
                offset_ms,
                period_us,
            } = *it
            else {
                return None;
            };
            let half_ns = period_us.saturating_mul(500).max(1);
            Some(if ((now_ns - began_ns) / half_ns).is_multiple_of(2) {
                offset_ms
            } else {
                0
            })
        });
        let drifted_ns = (i128::from(now_ns - self.changed_ns) * self.ppm).div_euclid(MILLION);
        self.ahead_ns + drifted_ns + i128::from(strobe_ms.unwrap_or(0)) * i128::from(NS_PER_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_follow_a_clock_and_only_the_time_of_day_jumps_back() {
        let fast = [(1, Distortion::Drift { ppm: 1_000_000 })];
        for (clock, after_healing_ns) in [(Clock::Realtime, 300), (Clock::Monotonic, 500)] {
            let mut clocks = Clocks::default();
            let zero_ns = clocks.shown_ns(clock, 0);
            clocks.distort(clock, &fast, 100);
            assert_eq!(clocks.when_ns(clock, zero_ns + 500, 100), Some(300));
            assert_eq!(clocks.shown_ns(clock, 300) - zero_ns, 500);
            clocks.distort(clock, &[], 300);
            assert_eq!(clocks.shown_ns(clock, 300) - zero_ns, after_healing_ns);
        }
    }

    #[test]
    fn a_frozen_clock_stands_and_its_timers_never_fire() {
        let (mut clocks, clock) = (Clocks::default(), Clock::Realtime);
        let shown_ns = clocks.shown_ns(clock, 5_000);
        clocks.distort(clock, &[(1, Distortion::Freeze)], 5_000);
        assert_eq!(clocks.shown_ns(clock, 9_000), shown_ns);
        assert_eq!(clocks.when_ns(clock, shown_ns + 1, 9_000), None);
        let shift = clocks.distort(clock, &[], 9_000);
        assert_eq!((shift.before_us, shift.after_us), (-4, 0));
    }
}
