//! The agenda picks a schedule's next step from the time and the observations so far.

mod deviations;

use std::collections::{BTreeMap, BTreeSet};

use super::{Condition, Observed, Planned, Progress, Schedule, Sightings, Waiting};
use crate::kinds::Kind;
use crate::target::Name;

/// The execution state of a schedule. The caller repeatedly calls [`next`](Agenda::next) and
/// performs the returned step.
#[derive(Debug)]
pub struct Agenda {
    /// The schedule's faults. The other fields name them by index.
    faults: Vec<Planned>,
    waiting: Vec<(usize, Waiting)>,
    /// The faults that first wait for a step of the fault with this ID, which has not begun. Most faults
    /// of a scenario do, and need no look until then.
    dormant: BTreeMap<u64, Vec<usize>>,
    /// Whether faults that stop nodes are put off.
    spares_nodes: bool,
    overlaps_changes: bool,
    /// Faults whose conditions are met, with their start times and the nodes whose logs met them.
    due: Vec<(u64, usize, Option<Name>)>,
    open: Vec<Open>,
    /// The faults that have yet to get their checkpoint.
    checkpoints: Vec<usize>,
    kinds: Vec<Kind>,
    progress: Progress,
    /// When the latest injection or healing was due.
    due_ms: u64,
}

/// An active fault.
#[derive(Debug)]
struct Open {
    index: usize,
    /// When it ends at the latest.
    ends_ms: u64,
    /// The conditions that end it early.
    until: Waiting,
    beats: u64,
    /// When its next beat is due.
    beat_ms: Option<u64>,
    /// Whether `beat_ms` is up to date. It is computed only after the previous step has finished.
    is_timed: bool,
}

impl Open {
    /// Moves the end time to now if the `until` conditions are met.
    fn update(&mut self, until: &[Condition], observed: &Observed, progress: &Progress) {
        if !until.is_empty() && self.until.advance(until, observed, progress) {
            self.ends_ms = self.ends_ms.min(progress.now_ms);
        }
    }

    /// Returns the time of the next beat or of the end, whichever is earlier.
    fn next_ms(&self) -> u64 {
        let beat_ms = self.beat_ms.unwrap_or(u64::MAX);
        self.ends_ms.min(beat_ms)
    }
}

/// The next step of a schedule. A fault is named by its index in [`Schedule::faults`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// Begin and inject this fault, now.
    Inject(usize),
    /// Heal this fault, now.
    Heal(usize),
    /// Run the next step of this repeating fault now.
    Beat(usize),
    /// Examine the cluster now, while no fault is active.
    Checkpoint,
    /// Wait until this time, in milliseconds after the start.
    At(u64),
    /// Wait until a condition is met.
    Look,
    /// The schedule is finished.
    Over,
}

impl Next {
    /// Returns the index of the fault that the step acts on.
    pub fn fault(self) -> Option<usize> {
        match self {
            Next::Inject(index) | Next::Heal(index) | Next::Beat(index) => Some(index),
            _ => None,
        }
    }
}

impl Agenda {
    /// Creates an agenda for the faults of these kinds. Other faults are skipped.
    pub fn new(schedule: &Schedule, kinds: &[Kind]) -> Self {
        let mut agenda = Agenda {
            faults: schedule.faults.clone(),
            waiting: Vec::new(),
            dormant: BTreeMap::new(),
            spares_nodes: false,
            overlaps_changes: false,
            due: Vec::new(),
            open: Vec::new(),
            checkpoints: Vec::new(),
            kinds: kinds.to_vec(),
            progress: Progress::default(),
            due_ms: 0,
        };
        // A skipped fault keeps its time slot if another fault waits for it to begin or end.
        let conditions = schedule.faults.iter().flat_map(Planned::alternatives);
        let awaited = BTreeSet::from_iter(conditions.filter_map(Condition::turn));
        for (index, planned) in schedule.faults.iter().enumerate() {
            if kinds.contains(&planned.action.kind()) || awaited.contains(&planned.id) {
                match planned.after.first().and_then(Condition::turn) {
                    Some(id) => agenda.dormant.entry(id).or_default().push(index),
                    None => agenda.waiting.push((index, Waiting::default())),
                }
            }
        }
        agenda.update(0, &Observed::default(), |_| true);
        agenda
    }

    /// Returns the next step, given the observations at `now_ms` (milliseconds after the start). A
    /// heal comes before an injection that is due at the same time.
    pub fn next(&mut self, now_ms: u64, observed: &Observed) -> Next {
        loop {
            match self.next_of_any_kind(now_ms, observed) {
                Next::Inject(index) | Next::Heal(index) | Next::Beat(index)
                    if !self.kinds.contains(&self.faults[index].action.kind()) => {}
                next => return next,
            }
        }
    }

    /// Asks for a [`Next::Checkpoint`] before the fault with this ID. It comes when the fault has
    /// waited for all nodes to follow, so that it delays none of the moments that the fault waits
    /// for after that.
    pub fn check_before(&mut self, id: u64) {
        let index = self.faults.iter().position(|it| it.id == id);
        self.checkpoints.extend(index);
    }

    fn has_checkpoint(&self, index: usize, now_ms: u64) -> bool {
        let is_all_follow = |condition: &Condition| *condition.unlimited() == Condition::AllFollow;
        let waiting = self.waiting.iter().find(|it| it.0 == index);
        let met = waiting.map_or(&[][..], |(_, it)| &self.faults[index].after[..it.met]);
        met.iter().any(is_all_follow) || self.due.iter().any(|it| it.1 == index && it.0 <= now_ms)
    }

    /// Lets every active fault end by `now_ms`. Returns whether any is left to heal.
    pub fn end_all(&mut self, now_ms: u64) -> bool {
        for open in &mut self.open {
            open.ends_ms = open.ends_ms.min(now_ms);
        }
        !self.open.is_empty()
    }

    /// Returns whether no fault is meant to be in force.
    pub fn is_calm(&self) -> bool {
        self.open.is_empty()
    }

    /// Returns the faults that wait only for their time.
    pub fn due(&self) -> impl Iterator<Item = &Planned> {
        self.due.iter().map(|(_, index, _)| &self.faults[*index])
    }

    /// Records whether every node answers and all agree on one leader.
    pub fn set_all_follow(&mut self, all_follow: bool) {
        self.progress.all_follow = all_follow;
    }

    /// Returns what the nodes have logged, for the caller to keep it up to date.
    pub fn sightings(&mut self) -> &mut Sightings {
        &mut self.progress.sightings
    }

    /// Returns whether a fault now waits for a line in a log. The moment that it is after may last
    /// only milliseconds.
    pub fn awaits_log(&self) -> bool {
        self.awaited()
            .any(|(condition, _)| condition.sign().is_some())
    }

    /// Returns the conditions that faults now wait for, each with the time at which its wait ends.
    pub fn awaited(&self) -> impl Iterator<Item = (&Condition, Option<u64>)> {
        let to_begin =
            (self.waiting.iter()).map(|(index, waiting)| waiting.next(&self.faults[*index].after));
        let to_end = (self.open.iter()).map(|open| open.until.next(&self.faults[open.index].until));
        (to_begin.chain(to_end).flatten())
            .flat_map(|(next, end_ms)| next.alternatives().map(move |one| (one, end_ms)))
    }

    /// Returns the fault to inject, with aliases such as `leader@old` resolved to nodes.
    pub fn resolve_aliases(&self, planned: &Planned) -> Planned {
        Planned {
            order: self.progress.aliases.resolve(&planned.order),
            ..planned.clone()
        }
    }

    fn next_of_any_kind(&mut self, now_ms: u64, observed: &Observed) -> Next {
        self.progress.advance_to(now_ms, observed);
        self.update(now_ms, observed, |_| true);
        for open in &mut self.open {
            let planned = &self.faults[open.index];
            open.update(&planned.until, observed.for_fault(planned), &self.progress);
        }
        let is_reached =
            |index: &usize| self.open.is_empty() && self.has_checkpoint(*index, now_ms);
        if self.checkpoints.first().is_some_and(is_reached) {
            self.checkpoints.remove(0);
            return Next::Checkpoint;
        }
        self.time_beats(now_ms);
        let open_at = soonest(self.open.iter().map(Open::next_ms));
        let due_at = soonest(self.due.iter().map(|(at_ms, ..)| *at_ms));
        match (open_at, due_at) {
            (Some((at_ms, place)), other) if other.is_none_or(|(begins, _)| at_ms <= begins) => {
                if at_ms > now_ms {
                    return Next::At(at_ms);
                }
                self.end_or_beat(place, now_ms)
            }
            (_, Some((at_ms, place))) => {
                if at_ms > now_ms {
                    return Next::At(at_ms);
                }
                if self.spares_nodes
                    && self.faults[self.due[place].1]
                        .action
                        .kind()
                        .silences_nodes()
                {
                    return Next::Look;
                }
                self.begin(place, now_ms, observed)
            }
            _ if !self.is_waiting() => Next::Over,
            _ => Next::Look,
        }
    }

    /// Begins the fault at this place of `due`.
    fn begin(&mut self, place: usize, now_ms: u64, observed: &Observed) -> Next {
        let (at_ms, index, logger) = self.due.remove(place);
        self.due_ms = at_ms;
        self.checkpoints.retain(|it| *it != index);
        let planned = &self.faults[index];
        let observed = observed.for_fault(planned);
        self.progress.began.insert(planned.id);
        let line = self.progress.sightings.count();
        let woken = self.dormant.remove(&planned.id).into_iter().flatten();
        (self.waiting).extend(woken.map(|index| (index, Waiting::after_line(line))));
        self.waiting.sort_by_key(|(index, _)| *index);
        let aliases = &mut self.progress.aliases;
        aliases.bind(&planned.order, observed.leader.as_ref());
        aliases.bind_loggers(&planned.order, logger.as_ref());
        self.open.push(Open {
            index,
            // A fault that another fault delayed still gets its full duration.
            ends_ms: now_ms.saturating_add(planned.for_ms),
            until: Waiting::since(observed, &self.progress),
            beats: 0,
            beat_ms: None,
            is_timed: false,
        });
        Next::Inject(index)
    }

    fn end_or_beat(&mut self, place: usize, now_ms: u64) -> Next {
        let open = &mut self.open[place];
        if open.ends_ms <= now_ms {
            self.due_ms = open.ends_ms;
            self.progress.ended.insert(self.faults[open.index].id);
            return Next::Heal(self.open.remove(place).index);
        }
        open.beats += 1;
        (open.beat_ms, open.is_timed) = (None, false);
        Next::Beat(open.index)
    }

    /// Schedules the next beats relative to now, when the previous step has finished. A late or
    /// slow beat therefore does not make later beats pile up.
    fn time_beats(&mut self, now_ms: u64) {
        for open in self.open.iter_mut().filter(|open| !open.is_timed) {
            let wait_ms = self.faults[open.index]
                .action
                .fault()
                .next_beat_ms(open.beats);
            open.beat_ms = wait_ms.map(|wait_ms| now_ms.saturating_add(wait_ms.max(1)));
            open.is_timed = true;
        }
    }

    /// Returns whether a condition is pending. If so, the caller should poll again before the next
    /// scheduled time.
    fn is_waiting(&self) -> bool {
        let may_end_early = |open: &Open| open.until.met < self.faults[open.index].until.len();
        !self.waiting.is_empty() || !self.dormant.is_empty() || self.open.iter().any(may_end_early)
    }

    /// Returns the index of each fault that is still waiting to begin, and of its first unmet
    /// condition in `after`.
    pub fn never_begun(&self) -> impl Iterator<Item = (usize, usize)> {
        let dormant = self.dormant.values().flatten().map(|index| (*index, 0));
        let waiting = (self.waiting.iter()).map(|(index, waiting)| (*index, waiting.met));
        BTreeSet::from_iter(waiting.chain(dormant)).into_iter()
    }

    fn update(&mut self, now_ms: u64, observed: &Observed, may_advance: impl Fn(&Planned) -> bool) {
        let due = &mut self.due;
        self.waiting.retain_mut(|(index, waiting)| {
            let planned = &self.faults[*index];
            let observed = observed.for_fault(planned);
            let is_ready =
                may_advance(planned) && waiting.advance(&planned.after, observed, &self.progress);
            if is_ready {
                // A fault without conditions is ready at time zero.
                let from_ms = planned
                    .at_ms
                    .max(now_ms * u64::from(!planned.after.is_empty()));
                let at_ms = from_ms.saturating_add(planned.delay_ms);
                due.push((at_ms, *index, waiting.logger.take()));
            }
            !is_ready
        });
    }
}

/// Returns the earliest time and its index. Ties go to the lowest index.
fn soonest(times: impl Iterator<Item = u64>) -> Option<(u64, usize)> {
    let places = times.enumerate();
    places.map(|(place, at_ms)| (at_ms, place)).min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::{Action, CrashLoop, Kill};
    use crate::schedule::Sign;

    fn planned(id: u64, at_ms: u64, after: &[&str], delay_ms: u64, for_ms: u64) -> Planned {
        Planned {
            after: after
                .iter()
                .map(|text| text.parse().expect("a condition"))
                .collect(),
            delay_ms,
            ..Planned::new(id, at_ms, for_ms, Action::Kill(Kill::default()), Vec::new())
        }
    }

    /// Runs a schedule with an election at each of `leaders_ms`. Logs each step as its time,
    /// `i`nject, `b`eat or `h`eal, and the fault's ID. Then lists the faults that never began.
    /// Faults from 10 on come after a `c`heckpoint.
    fn walk(faults: Vec<Planned>, leaders_ms: &[u64], end_ms: u64) -> String {
        let schedule = Schedule { faults };
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        (10..20).for_each(|id| agenda.check_before(id));
        let (mut log, mut observed, mut now_ms) = (Vec::new(), Observed::default(), 0);
        let id = |index: usize| schedule.faults[index].id;
        while now_ms <= end_ms {
            observed.leaders = leaders_ms.iter().filter(|at| **at <= now_ms).count() as u64;
            match agenda.next(now_ms, &observed) {
                Next::Inject(index) => {
                    observed.injected.insert(id(index));
                    log.push(format!("{now_ms}i{}", id(index)));
                }
                Next::Heal(index) => {
                    observed.healed.insert(id(index));
                    log.push(format!("{now_ms}h{}", id(index)));
                }
                Next::Beat(index) => log.push(format!("{now_ms}b{}", id(index))),
                Next::Checkpoint => log.push(format!("{now_ms}c")),
                Next::At(at) => now_ms = if agenda.is_waiting() { now_ms + 1 } else { at },
                Next::Look => now_ms += 1,
                Next::Over => break,
            }
        }
        let never = agenda.never_begun();
        log.extend(never.map(|(index, met)| {
            format!("{} never: {}", id(index), schedule.faults[index].after[met])
        }));
        log.join(" ")
    }

    #[test]
    fn times_are_kept_and_ends_come_before_beginnings() {
        let faults = vec![planned(1, 200, &[], 0, 100), planned(2, 100, &[], 0, 100)];
        assert_eq!(walk(faults, &[], 1_000), "100i2 200h2 200i1 300h1");
        assert_eq!(
            walk(vec![planned(1, 50, &[], 7, 3)], &[], 1_000),
            "57i1 60h1"
        );
    }

    #[test]
    fn conditions_delays_and_chains_of_faults() {
        let elected = &["leader elected"][..];
        assert_eq!(
            walk(vec![planned(1, 0, elected, 0, 10)], &[40], 200),
            "40i1 50h1"
        );
        assert_eq!(
            walk(vec![planned(1, 100, elected, 0, 10)], &[40], 200),
            "100i1 110h1"
        );
        assert_eq!(
            walk(vec![planned(1, 0, elected, 5, 10)], &[40], 200),
            "45i1 55h1"
        );
        assert_eq!(
            walk(vec![planned(1, 0, elected, 0, 10)], &[], 200),
            "1 never: leader elected"
        );
        let after_heal = &["fault 1 healed", "leader elected"][..];
        let faults = vec![planned(1, 20, &[], 0, 30), planned(2, 0, after_heal, 0, 5)];
        assert_eq!(walk(faults, &[10, 70], 200), "20i1 50h1 70i2 75h2");
    }

    #[test]
    fn a_checkpoint_comes_once_and_only_while_no_fault_is_active() {
        let settled = ["fault 1 ended", "all nodes follow or 5ms", "7ms"];
        for (at_ms, after, expected) in [
            (0, &settled[..], "0i1 10h1 15c 22i10 23h10 90c 90i11 91h11"),
            (30, &[], "0i1 10h1 30c 30i10 31h10 90c 90i11 91h11"),
            (5, &[], "0i1 5i10 6h10 10h1 90c 90i11 91h11"),
        ] {
            let (first, last) = (planned(1, 0, &[], 0, 10), planned(11, 90, &[], 0, 1));
            let faults = vec![first, planned(10, at_ms, after, 0, 1), last];
            assert_eq!(walk(faults, &[], 99), expected);
        }
    }

    #[test]
    fn until_conditions_end_a_fault_early() {
        let until = |id, until: &[&str]| Planned {
            until: (until.iter())
                .map(|text| text.parse().expect("a condition"))
                .collect(),
            ..planned(id, 20, &[], 0, 100)
        };
        // Leaders elected before it began do not count.
        let elected = || vec![until(1, &["leader elected"])];
        assert_eq!(walk(elected(), &[10], 200), "20i1 120h1");
        assert_eq!(walk(elected(), &[10, 70], 200), "20i1 70h1");
        assert_eq!(walk(elected(), &[20, 150], 200), "20i1 120h1");
        let both = until(1, &["fault 2 injected", "leader elected"]);
        let faults = vec![both, planned(2, 50, &[], 0, 10)];
        assert_eq!(walk(faults, &[40, 70], 200), "20i1 50i2 60h2 70h1");
        let overlapping = vec![
            until(1, &["fault 2 healed"]),
            planned(2, 0, &["leader elected"], 0, 5),
        ];
        assert_eq!(walk(overlapping, &[40], 200), "20i1 40i2 45h2 45h1");
    }

    /// Regression test: a slow kill left no time between a start and the next kill.
    #[test]
    fn a_beat_is_timed_from_the_end_of_the_previous_step() {
        let action = Action::CrashLoop(CrashLoop {
            up_ms: 20,
            down_ms: 10,
            ..CrashLoop::default()
        });
        let faults = vec![Planned {
            action,
            ..planned(1, 100, &[], 0, 75)
        }];
        assert_eq!(
            walk(faults.clone(), &[], 1_000),
            "100i1 110b1 130b1 140b1 160b1 170b1 175h1"
        );
        let schedule = Schedule { faults };
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let none = Observed::default();
        assert!(matches!(agenda.next(100, &none), Next::Inject(_)));
        // Injecting took 30 ms.
        assert_eq!(agenda.next(130, &none), Next::At(140));
        assert!(matches!(agenda.next(140, &none), Next::Beat(_)));
        assert_eq!(agenda.next(150, &none), Next::At(170));
        assert!(matches!(agenda.next(190, &none), Next::Heal(_)));
    }

    /// Finds the lines of each millisecond, such as `n1 vote`. Returns when the fault that waits for
    /// `after` begins, and on which node.
    fn hit(after: &[&str], lines: &[&[&str]]) -> Option<String> {
        let mut fault = planned(1, 0, after, 0, 10);
        fault.order = ["logger@it", "n3", "n1", "n2"].map(Name::from).into();
        let mut agenda = Agenda::new(&Schedule::new(vec![fault.clone()]), Kind::ALL);
        (0..).zip(lines).find_map(|(now_ms, lines)| {
            for (node, what) in lines.iter().filter_map(|line| line.split_once(' ')) {
                let sign = what.parse().map_or(Sign::Pattern(what.into()), Sign::Event);
                agenda.sightings().add(sign, node.into());
            }
            let begins = agenda.next(now_ms, &Observed::default()) == Next::Inject(0);
            begins.then(|| format!("{now_ms} {}", agenda.resolve_aliases(&fault).order[0]))
        })
    }

    #[test]
    fn a_fault_waits_for_lines_in_order_and_hits_their_node() {
        let check = |after: &[&str], lines: &[&[&str]], expected: Option<&str>| {
            assert_eq!(
                hit(after, lines).as_deref(),
                expected,
                "{after:?} {lines:?}"
            );
        };
        let vote = "any node logs vote";
        check(
            &[vote],
            &[&["n1 leader"], &["n2 vote", "n1 vote"]],
            Some("1 n2"),
        );
        check(
            &["n1 logs vote"],
            &[&["n2 vote"], &["n1 vote"]],
            Some("1 n1"),
        );
        check(&["n1 logs /x/"], &[&["n1 y"], &["n1 x"]], Some("1 n1"));
        check(&["any node logs vote or 1ms"], &[&[], &[]], Some("1 n3"));
        let either = "n1 logs leader or n2 logs vote or 9 ok writes";
        check(&[either], &[&["n1 vote"], &["n2 vote"]], Some("1 n2"));
        check(&[either], &[&["n2 leader"], &["n1 leader"]], Some("1 n1"));
        // Of lines that are found together, those of one node have an order. Each counts once.
        let both = ["n1 logs candidate", vote];
        check(&both, &[&["n1 candidate", "n2 vote"]], Some("0 n2"));
        check(&both, &[&["n2 vote", "n1 candidate"]], Some("0 n2"));
        check(&both, &[&["n1 vote", "n1 candidate"], &[]], None);
        check(&both, &[&["n2 vote"], &["n1 candidate"], &[]], None);
        check(&[vote, vote], &[&["n2 vote"], &[]], None);
        // A line counts only if it may have come after the condition before.
        check(&["2ms", vote], &[&[], &["n2 vote"], &[], &[]], None);
        check(&["2ms", vote], &[&[], &[], &["n2 vote"]], Some("2 n2"));
    }

    #[test]
    fn a_late_fault_gets_its_full_duration() {
        let schedule = Schedule {
            faults: vec![planned(1, 100, &[], 0, 50)],
        };
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let none = Observed::default();
        assert!(matches!(agenda.next(400, &none), Next::Inject(_)));
        assert_eq!(agenda.next(410, &none), Next::At(450));
    }

    #[test]
    fn unavailable_kinds_are_skipped() {
        let schedule = Schedule {
            faults: vec![planned(1, 0, &[], 0, 10)],
        };
        let mut agenda = Agenda::new(&schedule, &[Kind::Pause]);
        assert_eq!(agenda.next(5, &Observed::default()), Next::Over);
    }
}
