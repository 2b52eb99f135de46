//! Seeded series of known shape, under activities like those of the scenario `growth`.

use seeds::{Purpose, Stream};

use super::*;
use crate::notes::usage::Sample;

const SEEDS: u64 = 300;
const NODES: usize = 3;

/// A run of about twelve rounds, each with a time of resets, of elections and of rest.
struct Made {
    stream: Stream,
    counts: Counts,
}

impl Made {
    fn new(seed: u64) -> Self {
        let mut stream = Stream::new(seed, Purpose::Schedule, 0);
        let mut steps = Vec::new();
        for _ in 0..12 + stream.below(4) {
            let [resets, elections, rest] = [0; 3].map(|_| 3 + stream.below(2));
            steps.extend((0..resets).map(|_| [80, 0, 40 + stream.below(40)]));
            steps.extend((0..elections).map(|at| [10 + stream.below(60), 1 - at % 2, 0]));
            steps.extend((0..rest).map(|_| [100, 0, 0]));
        }
        let running = |step: &dyn Fn(&[u64; 3]) -> u64| {
            let add = |sum: &mut u64, it| Some(*sum + step(it)).inspect(|next| *sum = *next);
            steps.iter().scan(0, add).collect()
        };
        let counts = Counts {
            operations: running(&|it| it[0]),
            elections: running(&|it| it[1]),
            resets: running(&|it| it[2]),
            opened: running(&|it| 20 + it[2]),
            times_ms: running(&|_| 500),
            outages: 30,
        };
        Made { stream, counts }
    }

    fn points(&self) -> u64 {
        self.counts.times_ms.len() as u64
    }

    fn between(&mut self, least: u64, most: u64) -> u64 {
        least + self.stream.below(most - least + 1)
    }

    /// Judges a count that has this value at each node and point. Some samples fail, and some are spikes.
    fn judge(
        &mut self,
        noise: u64,
        value: impl Fn(&Counts, u64, usize) -> u64,
    ) -> Option<Increase> {
        let mut usage = Usage::default();
        usage.series.extend((0..NODES).map(|node| Series {
            node: format!("n{node}"),
            measure: "things".to_owned(),
            ..Series::default()
        }));
        for at in 0..self.points() as usize {
            let values = (0..NODES as u64).map(|node| {
                let spike = 1_000 * u64::from(self.stream.chance(1, 200));
                let value = value(&self.counts, node, at) + self.stream.below(noise + 1) + spike;
                (!self.stream.chance(1, 30)).then_some(value as i64)
            });
            let sample = Sample {
                values: values.collect(),
                time_ms: 0,
                operations: 0,
                connections: 0,
            };
            usage.add(at, sample);
        }
        let mut trends = Trends::of(&usage, &self.counts);
        assert_eq!(trends.growing.len() + trends.level.len(), 1);
        trends.growing.remove("things")
    }
}

#[test]
fn a_sawtooth_is_no_growth() {
    for seed in 0..10 * SEEDS {
        let mut made = Made::new(seed);
        // In hundredths of the mean pause between samples.
        let longest = [300, 3_000, 65 * made.points()][seed as usize % 3];
        let (period, height) = (made.between(30, longest), made.between(10, 100_000));
        let mut times = vec![made.between(0, period)];
        for at in 0..made.points() as usize {
            times.push(times[at] + made.between(50, 150));
        }
        let tooth = |_: &Counts, _, at: usize| times[at] % period * height / period;
        assert_eq!(made.judge(height / 50, tooth), None, "seed {seed}");
    }
}

/// The floors of an etcd node's data, in KiB above its preallocated log. It is defragmented now and then.
#[test]
fn long_teeth_of_uneven_size_are_no_growth() {
    let floors = [20, 91, 99, 117, 111, 129, 111, 138];
    let mut made = Made::new(1);
    let points = made.points() as usize;
    let value = |_: &Counts, _, at| floors[at * 8 / points] + at as u64 % 3;
    assert_eq!(made.judge(0, value), None);
}

#[test]
fn a_cache_that_levels_off_is_no_growth() {
    for seed in 0..SEEDS {
        let mut made = Made::new(seed);
        let (full, size) = (
            made.between(1, made.points() * 3 / 5),
            made.between(10, 1 << 30),
        );
        let linear = |_: &Counts, _, at| (at as u64).min(full) * size / full;
        assert_eq!(made.judge(size / 50, linear), None, "seed {seed}");
        // Random keys fill it ever more slowly, to 95 % by that time.
        let filled = |at| 1.0 - (-3.0 * at as f64 / full as f64).exp();
        let slowing = |_: &Counts, _, at| (size as f64 * filled(at)) as u64;
        assert_eq!(made.judge(size / 50, slowing), None, "seed {seed}");
    }
}

#[test]
fn noise_and_single_steps_are_no_growth() {
    for seed in 0..SEEDS {
        let mut made = Made::new(seed);
        let (noise, step) = (made.between(0, 10_000), made.between(0, made.points()));
        assert_eq!(made.judge(noise, |_, _, _| 7), None, "seed {seed}");
        let once = |_: &Counts, _, at| 50_000 * u64::from(at as u64 > step);
        assert_eq!(made.judge(noise, once), None, "seed {seed}");
    }
}

#[test]
fn a_leak_is_found_with_its_cause() {
    type Count = fn(&Counts) -> &[u64];
    let causes: [(Driver, Count); 5] = [
        (Driver::Operations, |it| &it.operations),
        (Driver::Elections, |it| &it.elections),
        (Driver::Connections, |it| &it.resets),
        (Driver::Connections, |it| &it.opened),
        (Driver::Time, |it| &it.times_ms),
    ];
    for (seed, (driver, count)) in (0..SEEDS).zip(causes.into_iter().cycle()) {
        let mut made = Made::new(seed);
        let (each, base) = (made.between(1, 50), made.between(0, 1 << 20));
        let on_all = made.judge(0, |counts, _, at| base + each * count(counts)[at]);
        assert_eq!(on_all.map(|it| it.with), Some(driver), "seed {seed}");
        let on_one = made.judge(0, |counts, node, at| node % 2 * count(counts)[at]);
        assert_eq!(
            on_one.map(|it| it.node).as_deref(),
            Some("n1"),
            "seed {seed}"
        );
    }
}

#[test]
fn a_leak_shows_below_a_sawtooth_and_when_only_the_leader_has_it() {
    for seed in 0..SEEDS {
        let mut made = Made::new(seed);
        let period = made.between(3, 12);
        let collected = |counts: &Counts, _, at| counts.operations[at] + at as u64 % period * 300;
        assert!(made.judge(100, collected).is_some(), "seed {seed}");
        let in_turn = |counts: &Counts, node, at: usize| (counts.elections[at] + node) / 3;
        let found = made.judge(0, in_turn).map(|it| it.with);
        assert_eq!(found, Some(Driver::Elections), "seed {seed}");
    }
}

#[test]
fn a_short_run_or_a_silent_probe_is_neither_growing_nor_level() {
    let mut made = Made::new(1);
    let mut usage = Usage::default();
    usage.series.push(Series {
        points: (0..made.points() as i64).map(|it| Some([it, it])).collect(),
        ..Series::default()
    });
    let judged = |usage: &Usage, counts: &Counts| {
        let trends = Trends::of(usage, counts);
        trends.growing.len() + trends.level.len()
    };
    assert_eq!(judged(&usage, &made.counts), 1);
    usage.series[0].points[70..].fill(None);
    assert_eq!(judged(&usage, &made.counts), 0);
    made.counts.times_ms.truncate(45);
    assert_eq!(judged(&usage, &made.counts), 0);
}
