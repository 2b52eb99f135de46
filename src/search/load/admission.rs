//! Decides whether the machine has room for another run. It knows time and load only from readings.
//!
//! Processor time is counted in thousandths of a processor.

use std::collections::{BTreeMap, VecDeque};

use crate::plan::format::Plan;

/// The share of the processors that all work together may take. The rest is for bursts.
const FULL_PERCENT: u64 = 90;
/// The share that runs may take however busy others are. The scheduler shares fairly, and a stall
/// shows when that is too little.
const FAIR_PERCENT: u64 = 25;
/// The same for the boots of crash images. The campaign's other runs fill the machine before these begin,
/// and make way only for a load that they can see.
const BOOTS_FAIR_PERCENT: u64 = 55;
/// The most of the room that one run books. A run at full speed takes whatever is left, and slows
/// down beside others.
const RUN_PERCENT_MAX: u64 = 40;
const RUNS_PER_PROCESSOR_MAX: u64 = 24;
/// What a run has booked weighs as much as a measurement of this length. So the cost of its start is soon forgotten.
const ESTIMATE_MS: u64 = 3_000;
/// A machine is strained if it stalls a light thread or a sync for longer. That is well before a
/// deadline is in doubt.
const STALLED_PERCENT_MAX: u64 = 30;
const SYNC_MS_MAX: u64 = 200;
/// After strain, no run starts for this many readings.
const HOLD_READINGS: u64 = 4;
/// What must stay free. Memory must also hold the largest run twice.
const MEMORY_BYTES_MIN: u64 = 512 << 20;
const DISK_BYTES_MIN: u64 = 2 << 30;
/// How many ended runs are remembered, and how many similar ones make an estimate.
const REMEMBERED_MAX: usize = 64;
const SIMILAR: usize = 3;

/// What a plan says about the cost of its run.
#[derive(Debug, Clone)]
pub(crate) struct Demand {
    system: String,
    /// The cost on a typical system.
    typical: u64,
}

impl Demand {
    pub(crate) fn of(plan: &Plan) -> Self {
        const FULL_RATE: u64 = 5_000;
        match plan.workload.rate_per_s {
            0 => Demand::at_rate(plan, FULL_RATE),
            rate => Demand::at_rate(plan, rate.min(FULL_RATE)),
        }
    }

    /// Returns the cost of a run on the plan's crash images, which makes few operations.
    pub(crate) fn of_boot(plan: &Plan) -> Self {
        Demand::at_rate(plan, 0)
    }

    /// Returns the processors that it takes on a typical system. A run that wants more than half of
    /// one slows down beside others.
    pub(crate) fn processors(&self) -> f64 {
        (self.typical as f64 / 1e3).min(0.5)
    }

    fn at_rate(plan: &Plan, rate: u64) -> Self {
        /// An idle node costs as much as this many operations per second.
        const IDLE_RATE: u64 = 100;
        Demand {
            system: plan.system.name.clone(),
            typical: plan.system.nodes.len().max(1) as u64 * (IDLE_RATE + rate) / 4,
        }
    }
}

/// The state of the machine over a short period.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reading {
    pub period_ms: u64,
    /// The processor time that nothing of our priority used.
    pub idle: u64,
    /// The share of its time that a light thread lost.
    pub stalled_percent: u64,
    /// How long a sync in the store took.
    pub sync_ms: u64,
    pub free_memory_bytes: u64,
    pub free_disk_bytes: u64,
}

/// What the processes of a run used in the period of a reading.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Usage {
    pub processor_ms: u64,
    pub memory_bytes: u64,
}

#[derive(Debug)]
struct Run {
    demand: Demand,
    /// Its estimate, and later its recent use.
    recent: u64,
    age_ms: u64,
    processor_ms: u64,
    is_ready: bool,
}

impl Run {
    fn measured(&self) -> u64 {
        1_000 * self.processor_ms / self.age_ms.max(1)
    }

    fn booked(&self, most: u64) -> u64 {
        let booked = self.recent.min(most);
        match self.is_ready {
            true => booked,
            // Nodes that start have a deadline, and cannot slow down.
            false => booked.max(self.measured()),
        }
    }
}

/// The runs under way, each by a number, and what the machine has left for more.
#[derive(Debug, Default)]
pub(crate) struct Admission {
    processors: u64,
    fair_percent: u64,
    runs: BTreeMap<u64, Run>,
    ended: VecDeque<Run>,
    last: Reading,
    /// The processor time of all other work, smoothed.
    others: u64,
    largest_bytes: u64,
    hold_readings: u64,
    /// How many runs may start before the next reading.
    starts: u64,
}

impl Admission {
    pub(crate) fn new(processors: u64) -> Self {
        Admission {
            processors,
            fair_percent: FAIR_PERCENT,
            ..Admission::default()
        }
    }

    pub(crate) fn reserve_for_boots(&mut self) {
        self.fair_percent = BOOTS_FAIR_PERCENT;
    }

    /// Returns whether a run may start now. One run always may.
    pub(crate) fn admits(&self, demand: &Demand) -> bool {
        let booked = self.runs.values().map(|run| run.booked(self.run_max()));
        self.runs.is_empty()
            || self.starts > 0
                && self.hold_readings == 0
                && (self.runs.len() as u64) < self.processors * RUNS_PER_PROCESSOR_MAX
                && self.last.free_memory_bytes >= MEMORY_BYTES_MIN + 2 * self.largest_bytes
                && self.last.free_disk_bytes >= DISK_BYTES_MIN
                && booked.sum::<u64>() + self.estimate(demand) <= self.size()
    }

    pub(crate) fn begin(&mut self, number: u64, demand: Demand) {
        self.starts = self.starts.saturating_sub(1);
        let run = Run {
            recent: self.estimate(&demand),
            demand,
            age_ms: 0,
            processor_ms: 0,
            is_ready: false,
        };
        self.runs.insert(number, run);
    }

    /// Notes that a run's cluster has started. Returns the milliseconds of processor time that this took.
    pub(crate) fn ready(&mut self, number: u64) -> Option<u64> {
        let run = self.runs.get_mut(&number)?;
        run.is_ready = true;
        Some(run.processor_ms)
    }

    pub(crate) fn end(&mut self, number: u64) {
        self.ended.extend(self.runs.remove(&number));
        if self.ended.len() > REMEMBERED_MAX {
            self.ended.pop_front();
        }
    }

    pub(crate) fn observe(&mut self, reading: Reading, usage_of: impl Fn(u64) -> Usage) {
        let mut own_ms = 0;
        for (number, run) in &mut self.runs {
            let usage = usage_of(*number);
            run.age_ms += reading.period_ms;
            run.processor_ms += usage.processor_ms;
            let weighed = run.recent * ESTIMATE_MS + 1_000 * usage.processor_ms;
            run.recent = weighed / (ESTIMATE_MS + reading.period_ms);
            own_ms += usage.processor_ms;
            self.largest_bytes = self.largest_bytes.max(usage.memory_bytes);
        }
        let ours = reading.idle + 1_000 * own_ms / reading.period_ms.max(1);
        self.others = (2 * self.others + (1_000 * self.processors).saturating_sub(ours)) / 3;
        let is_strained =
            reading.stalled_percent > STALLED_PERCENT_MAX || reading.sync_ms > SYNC_MS_MAX;
        self.hold_readings = match is_strained {
            true => HOLD_READINGS,
            false => self.hold_readings.saturating_sub(1),
        };
        self.starts = self.processors.div_ceil(4);
        self.last = reading;
    }

    /// Returns the processor time that all runs together may book.
    fn size(&self) -> u64 {
        let share = |percent: u64| 10 * percent * self.processors;
        (share(FULL_PERCENT).saturating_sub(self.others)).max(share(self.fair_percent))
    }

    fn run_max(&self) -> u64 {
        self.size() * RUN_PERCENT_MAX / 100
    }

    /// Scales the typical cost by what the most similar runs of the system took.
    fn estimate(&self, demand: &Demand) -> u64 {
        let known = self.runs.values().chain(self.ended.iter().rev());
        let mut similar: Vec<&Run> = known
            .filter(|run| run.demand.system == demand.system && run.age_ms >= ESTIMATE_MS)
            .collect();
        similar.sort_by_key(|run| {
            let (one, other) = (run.demand.typical, demand.typical);
            100 * one.max(other) / one.min(other)
        });
        similar.truncate(SIMILAR);
        let scaled =
            (similar.iter()).map(|run| run.measured() * demand.typical / run.demand.typical);
        let mean = scaled.sum::<u64>().checked_div(similar.len() as u64);
        mean.unwrap_or(demand.typical).min(self.run_max())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn demand(rate_per_s: u64) -> Demand {
        let mut plan = Plan::default();
        plan.system.nodes.truncate(3);
        plan.workload.rate_per_s = rate_per_s;
        Demand::of(&plan)
    }

    /// A machine on which each run takes `cost` of processor time, and other work takes `others`.
    struct Machine {
        room: Admission,
        cost: u64,
        others: u64,
    }

    impl Machine {
        fn new(processors: u64, cost: u64, others: u64) -> Self {
            let room = Admission::new(processors);
            Machine { room, cost, others }
        }

        /// Starts all the runs that are admitted, and lets a second pass. Returns how many are under way.
        fn step(&mut self, demand: &Demand, change: impl Fn(&mut Reading)) -> u64 {
            while self.room.admits(demand) {
                let number = self.room.runs.len() as u64;
                self.room.begin(number, demand.clone());
                self.room.ready(number);
            }
            let (runs, all) = (self.room.runs.len() as u64, 1_000 * self.room.processors);
            let mut reading = Reading {
                period_ms: 1_000,
                idle: all.saturating_sub(self.others + runs * self.cost),
                free_memory_bytes: 1 << 40,
                free_disk_bytes: 1 << 40,
                ..Reading::default()
            };
            change(&mut reading);
            self.room.observe(reading, |_| Usage {
                processor_ms: self.cost.min(all / runs),
                memory_bytes: 1 << 30,
            });
            runs
        }

        fn fill(&mut self, demand: &Demand, change: impl Fn(&mut Reading)) -> u64 {
            (0..200).fold(0, |_, _| self.step(demand, &change))
        }
    }

    #[test]
    fn runs_fill_what_others_leave_and_keep_headroom() {
        for (processors, rate, cost, others, expected) in [
            (2, 20, 150, 0, 12),
            (2, 20, 150, 900, 6),
            (2, 20, 150, 2_000, 3),
            (2, 20, 10, 0, 48),
            (2, 0, 2_000, 0, 2),
            (64, 0, 4_000, 0, 14),
            // The plan promises a heavy run, but the system is frugal.
            (2, 0, 200, 0, 9),
        ] {
            let mut machine = Machine::new(processors, cost, others);
            // The first runs start before their cost is known.
            (0..machine.fill(&demand(rate), |_| {})).for_each(|number| machine.room.end(number));
            let found = machine.fill(&demand(rate), |_| {});
            assert_eq!(found, expected, "{processors} {rate} {cost} {others}");
        }
    }

    #[test]
    fn a_run_at_full_speed_waits_for_more_room_than_a_light_one() {
        let mut machine = Machine::new(2, 150, 0);
        machine.fill(&demand(20), |_| {});
        let mut admitted = Vec::new();
        for number in 0..5 {
            machine.room.end(number);
            admitted.push([20, 0].map(|rate| machine.room.admits(&demand(rate))));
        }
        assert_eq!(
            admitted,
            [
                [true, false],
                [true, false],
                [true, false],
                [true, false],
                [true, true]
            ]
        );
    }

    #[test]
    fn a_lack_of_anything_leaves_one_run() {
        let lacks: [fn(&mut Reading); 4] = [
            |it| it.stalled_percent = 40,
            |it| it.sync_ms = 500,
            |it| it.free_memory_bytes = 2 << 30,
            |it| it.free_disk_bytes = 1 << 30,
        ];
        for lack in lacks {
            assert_eq!(Machine::new(8, 10, 0).fill(&demand(20), lack), 1);
        }
    }

    #[test]
    fn starts_are_staggered_and_pause_after_a_stall() {
        let mut machine = Machine::new(2, 10, 0);
        let stalls = [0, 0, 90, 0, 0, 0, 0, 0, 0];
        let runs = stalls.map(|stall| machine.step(&demand(20), |it| it.stalled_percent = stall));
        assert_eq!(runs, [1, 2, 3, 3, 3, 3, 3, 4, 5]);
    }

    #[test]
    fn a_heavy_start_has_the_machine_to_itself() {
        let mut machine = Machine::new(2, 1_900, 0);
        machine.room.begin(0, demand(20));
        assert_eq!(machine.fill(&demand(20), |_| {}), 1);
        machine.room.ready(0);
        assert!(machine.room.admits(&demand(20)));
    }

    #[test]
    fn boots_get_room_on_a_machine_that_their_campaign_has_filled() {
        let [mut usual, mut reserved] = [(); 2].map(|()| Machine::new(2, 90, 1_600));
        reserved.room.reserve_for_boots();
        assert_eq!(usual.fill(&demand(20), |_| {}), 5);
        assert_eq!(reserved.fill(&demand(20), |_| {}), 12);
    }
}
