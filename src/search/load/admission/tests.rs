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
        (2, 20, 150, 0, 10),
        (2, 20, 150, 900, 4),
        (2, 20, 150, 2_000, 3),
        (2, 20, 10, 0, 16),
        (2, 0, 2_000, 0, 2),
        (64, 0, 4_000, 0, 12),
        // The plan promises a heavy run, but the system is frugal.
        (2, 0, 200, 0, 8),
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
    for number in 0..4 {
        machine.room.end(number);
        admitted.push([20, 0].map(|rate| machine.room.admits(&demand(rate))));
    }
    assert_eq!(
        admitted,
        [[true, false], [true, false], [true, false], [true, true]]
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
