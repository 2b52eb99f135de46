//! The active clock distortions of a node, and the payload parameters that they add up to.

use faults::{Clock, Distortion};
use nix::time::ClockId;

use crate::process::uptime::{Uptime, now_ns};

const NS_PER_MS: i64 = 1_000_000;
const NS_PER_US: i64 = 1_000;
const PARTS_PER_MILLION: i64 = 1_000_000;

/// A rate of 1 in the payload's 32.32 fixed-point format.
const RATE_ONE: i64 = 1 << 32;

/// The payload's parameters for one class of clocks. Times are in nanoseconds on the kernel's
/// clock.
#[repr(C)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ClockParams {
    /// The true time from which the rate applies.
    pub real_base_ns: i64,
    /// The distorted time at `real_base_ns`.
    pub fake_base_ns: i64,
    /// Distorted nanoseconds per true nanosecond, in 32.32 fixed point. Never negative.
    pub rate: i64,
    /// When the strobe began.
    pub strobe_base_ns: i64,
    /// Half the period of the strobe; 0 for none.
    pub strobe_half_ns: i64,
    /// The offset added in the strobe's even half-periods, starting with the first.
    pub strobe_amplitude_ns: i64,
    /// The lowest time that the clock may show.
    pub floor_ns: i64,
    /// Zero. Pads the struct to 64 bytes, and serves the payload as "no lead".
    pub reserved: i64,
}

impl ClockParams {
    /// The true time.
    pub(crate) const TRUE: ClockParams = ClockParams {
        real_base_ns: 0,
        fake_base_ns: 0,
        rate: RATE_ONE,
        strobe_base_ns: 0,
        strobe_half_ns: 0,
        strobe_amplitude_ns: 0,
        floor_ns: i64::MIN,
        reserved: 0,
    };
}

/// The distortions of both clocks of a node, with a generation counter.
#[derive(Debug, Default)]
pub(crate) struct ClockSettings {
    /// The uptime clocks of the node's simulated machine. They are the node's true time.
    uptime: Uptime,
    /// Counts the changes. 0 before the first.
    pub generation: u64,
    clocks: [Vec<Entry>; 2],
    /// How far this machine's raw and boot clocks are ahead of its monotonic one. Fixed during a
    /// distortion, so that an error of measurement cannot move them back.
    raw_lead_ns: i64,
    boot_lead_ns: i64,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    id: u64,
    distortion: Distortion,
    /// The true time at which it took effect, or `None` until then.
    since_ns: Option<i64>,
}

impl ClockSettings {
    /// Returns the undistorted time of one of the node's clocks.
    pub(super) fn true_time_ns(&self, clock: Clock) -> i64 {
        let (id, ahead_ns) = match clock {
            Clock::Realtime => (ClockId::CLOCK_REALTIME, 0),
            Clock::Monotonic => (ClockId::CLOCK_MONOTONIC, self.uptime.monotonic_ns),
        };
        now_ns(id).saturating_add(ahead_ns)
    }

    /// Returns how far the node's clocks with ids 4 to 9 are ahead of its monotonic clock.
    pub(super) fn leads_ns(&self) -> [i64; 6] {
        let boot_ns = self.boot_lead_ns + self.uptime.boottime_ns - self.uptime.monotonic_ns;
        // MONOTONIC_RAW, the two coarse clocks, BOOTTIME, REALTIME_ALARM, BOOTTIME_ALARM.
        [self.raw_lead_ns, 0, 0, boot_ns, 0, boot_ns]
    }

    /// Returns the node's uptime clocks, without distortions.
    pub(crate) fn uptime(&self) -> Uptime {
        self.uptime
    }

    /// Changes the uptime of the node's simulated machine. Active distortions continue.
    pub(crate) fn set_uptime(&mut self, uptime: Uptime) {
        let moved_ns = uptime.monotonic_ns.saturating_sub(self.uptime.monotonic_ns);
        for entry in &mut self.clocks[Clock::Monotonic as usize] {
            entry.since_ns = entry
                .since_ns
                .map(|since_ns| since_ns.saturating_add(moved_ns));
        }
        self.uptime = uptime;
    }

    /// Replaces the distortions of a clock. Those already active keep their start time.
    pub(crate) fn set(&mut self, clock: Clock, distortions: &[(u64, Distortion)]) {
        if self.is_clock_undistorted(Clock::Monotonic) {
            self.raw_lead_ns = lead_ns(ClockId::CLOCK_MONOTONIC_RAW);
            self.boot_lead_ns = lead_ns(ClockId::CLOCK_BOOTTIME);
        }
        let entries = &mut self.clocks[clock as usize];
        let since = |id: u64| entries.iter().find(|entry| entry.id == id)?.since_ns;
        *entries = distortions
            .iter()
            .map(|&(id, distortion)| Entry {
                id,
                distortion,
                since_ns: since(id),
            })
            .collect();
        self.generation += 1;
    }

    /// Returns whether both clocks are undistorted.
    pub(crate) fn is_undistorted(&self) -> bool {
        self.clocks.iter().all(Vec::is_empty)
    }

    /// Returns whether this clock is undistorted.
    pub(crate) fn is_clock_undistorted(&self, clock: Clock) -> bool {
        self.clocks[clock as usize].is_empty()
    }

    /// Starts all pending distortions now.
    pub(crate) fn begin(&mut self) {
        for clock in [Clock::Realtime, Clock::Monotonic] {
            let now_ns = self.true_time_ns(clock);
            for entry in &mut self.clocks[clock as usize] {
                entry.since_ns.get_or_insert(now_ns);
            }
        }
    }

    /// Computes the parameters of a clock that must never show less than `floor_ns`.
    ///
    /// The clock shows the true time plus all offsets, each drift's gain since it started, and the
    /// newest strobe's current offset. A frozen clock shows the value it would have had when the
    /// earliest active freeze started.
    pub(super) fn params(&self, clock: Clock, now_ns: i64, floor_ns: i64) -> ClockParams {
        let entries = &self.clocks[clock as usize];
        let is_freeze = |entry: &&Entry| entry.distortion == Distortion::Freeze;
        let since = |entry: &Entry| entry.since_ns.unwrap_or(now_ns);
        let frozen_ns = entries.iter().filter(is_freeze).map(since).min();
        let at_ns = frozen_ns.unwrap_or(now_ns);
        let (mut fake_ns, mut parts) = (i128::from(at_ns), PARTS_PER_MILLION);
        let mut params = ClockParams::TRUE;
        for entry in entries {
            let since_ns = since(entry);
            match entry.distortion {
                Distortion::Offset { ms } => fake_ns += i128::from(ms) * i128::from(NS_PER_MS),
                Distortion::Drift { ppm } => {
                    let elapsed_ns = at_ns.saturating_sub(since_ns).max(0);
                    let gained = i128::from(elapsed_ns) * i128::from(ppm);
                    fake_ns += gained / i128::from(PARTS_PER_MILLION);
                    parts = parts.saturating_add(ppm);
                }
                Distortion::Freeze => {}
                Distortion::Strobe {
                    offset_ms,
                    period_us,
                } => {
                    params.strobe_base_ns = since_ns;
                    params.strobe_half_ns = (saturate(period_us) / 2).max(1) * NS_PER_US;
                    params.strobe_amplitude_ns = offset_ms.saturating_mul(NS_PER_MS);
                }
            }
        }
        if frozen_ns.is_some() {
            if params.strobe_half_ns > 0 && at_ns >= params.strobe_base_ns {
                let half = (at_ns - params.strobe_base_ns) / params.strobe_half_ns;
                let is_on = half % 2 == 0;
                fake_ns += i128::from(if is_on { params.strobe_amplitude_ns } else { 0 });
            }
            params.strobe_half_ns = 0;
            parts = 0;
        }
        let rate = i128::from(parts.max(0)) * i128::from(RATE_ONE);
        ClockParams {
            real_base_ns: at_ns,
            fake_base_ns: clamp(fake_ns),
            rate: clamp(rate / i128::from(PARTS_PER_MILLION)),
            floor_ns,
            ..params
        }
    }
}

/// Measures a clock's lead over the monotonic one. A delay between the readings only adds to it.
fn lead_ns(clock: ClockId) -> i64 {
    let measure = |_| {
        let monotonic_ns = now_ns(ClockId::CLOCK_MONOTONIC);
        now_ns(clock) - monotonic_ns
    };
    (0..8).map(measure).min().unwrap_or(0)
}

fn saturate(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX / NS_PER_MS)
}

fn clamp(number: i128) -> i64 {
    number.clamp(i64::MIN.into(), i64::MAX.into()) as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    const NS_PER_S: i64 = 1_000_000_000;
    const START_NS: i64 = 1_000 * NS_PER_S;

    /// Computes the time with the payload's formula.
    fn shown_ns(params: &ClockParams, now_ns: i64) -> i64 {
        let elapsed = i128::from(now_ns - params.real_base_ns) * i128::from(params.rate);
        let mut shown_ns = params.fake_base_ns + (elapsed >> 32) as i64;
        if params.strobe_half_ns != 0
            && (now_ns - params.strobe_base_ns) / params.strobe_half_ns % 2 == 0
        {
            shown_ns += params.strobe_amplitude_ns;
        }
        shown_ns.max(params.floor_ns)
    }

    /// Returns how many milliseconds the clock is ahead, `after_ms` after its last change. The
    /// distortions started one second before that change.
    fn ahead_ms(distortions: &[Distortion], after_ms: i64) -> i64 {
        let entries = (0..).zip(distortions).map(|(id, distortion)| Entry {
            id,
            distortion: *distortion,
            since_ns: Some(START_NS),
        });
        let mut settings = ClockSettings::default();
        settings.clocks[Clock::Realtime as usize] = entries.collect();
        let changed_ns = START_NS + NS_PER_S;
        let params = settings.params(Clock::Realtime, changed_ns, i64::MIN);
        let now_ns = changed_ns + after_ms * NS_PER_MS;
        (shown_ns(&params, now_ns) - now_ns + NS_PER_MS / 2).div_euclid(NS_PER_MS)
    }

    #[test]
    fn distortions_add_up_and_a_freeze_stops_them() {
        use Distortion::{Drift, Freeze, Offset, Strobe};
        let strobe = Strobe {
            offset_ms: 40,
            period_us: 200_000,
        };
        let rows = [
            (vec![], 500, 0),
            (vec![Offset { ms: 70 }], 500, 70),
            (vec![Offset { ms: 70 }, Offset { ms: -90 }], 500, -20),
            (vec![Drift { ppm: 100_000 }], 500, 150),
            (
                vec![Drift { ppm: 100_000 }, Drift { ppm: -50_000 }],
                1_000,
                100,
            ),
            (vec![Drift { ppm: 100_000 }, Offset { ms: 7 }], 0, 107),
            (vec![Drift { ppm: -1_000_000 }], 500, -1_500),
            (
                vec![Drift { ppm: -1_000_000 }, Drift { ppm: -1_000_000 }],
                500,
                -2_500,
            ),
            (vec![Freeze], 500, -1_500),
            (
                vec![Freeze, Offset { ms: 9 }, Drift { ppm: 100_000 }],
                500,
                -1_491,
            ),
            (vec![strobe], 50, 40),
            (vec![strobe], 150, 0),
            (vec![strobe, Offset { ms: 1 }], 250, 41),
            (vec![strobe, Freeze], 150, -1_110),
        ];
        for (distortions, after_ms, expected_ms) in rows {
            assert_eq!(
                ahead_ms(&distortions, after_ms),
                expected_ms,
                "{distortions:?}"
            );
        }
    }

    #[test]
    fn an_active_distortion_keeps_its_start_time() {
        let mut settings = ClockSettings::default();
        assert!(settings.is_undistorted() && settings.generation == 0);
        settings.set(Clock::Monotonic, &[(1, Distortion::Freeze)]);
        assert!(!settings.is_undistorted() && settings.is_clock_undistorted(Clock::Realtime));
        settings.begin();
        let since =
            |settings: &ClockSettings| settings.clocks[Clock::Monotonic as usize][0].since_ns;
        let first = since(&settings);
        assert!(first.is_some());
        let both = [(1, Distortion::Freeze), (2, Distortion::Drift { ppm: -1 })];
        settings.set(Clock::Monotonic, &both);
        settings.begin();
        assert_eq!(since(&settings), first);
        settings.set(Clock::Monotonic, &[]);
        assert!(settings.is_undistorted() && settings.generation == 3);
    }

    #[test]
    fn the_clock_never_reads_below_the_floor() {
        let settings = ClockSettings::default();
        let params = settings.params(Clock::Monotonic, START_NS, START_NS + 5);
        assert_eq!(shown_ns(&params, START_NS), START_NS + 5);
        assert_eq!(shown_ns(&params, START_NS + 9), START_NS + 9);
    }
}
