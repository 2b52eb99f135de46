//! Makes the runs that an experiment asks for, while its time lasts, and counts what they show.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{fs, io};

use basics::{Error, Result};

use super::goal::{Goal, Shown};
use super::rate::Rate;
use super::run_summary::RunSummary;
use super::runner::{Finished, Runner};
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::store::RunFolder;
use crate::symptom::{Fingerprint, Likeness};
use crate::units::ms;

/// How often the clock and the machine's room are looked at.
const TICK: Duration = Duration::from_millis(100);
/// Where a run that was explained has a failed run of its minimal plan.
pub(crate) const MINIMAL_RUN: &str = "minimal-run";

/// Until when an experiment starts runs.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Until {
    /// It has had this share of its time.
    Percent(u64),
    End,
    EndOfOvertime,
}

/// Estimates how long the workload runs. Scenarios are played to their end, whatever the duration, and
/// each of their faults takes about an election timeout.
pub(crate) fn length_ms(plan: &Plan) -> u64 {
    let election_ms = plan
        .faults
        .scenarios
        .as_ref()
        .map_or(0, |scenarios| scenarios.timing.election_ms);
    plan.duration_ms
        .max(plan.schedule.faults.len() as u64 * election_ms)
}

/// Something that runs plans.
pub(crate) trait Trials {
    /// Starts the `wanted` runs that are not under way, the first ones first, and waits for one run to
    /// end. It starts none after `until`, and returns `None` once none is left.
    fn next(&mut self, wanted: &[&Plan], until: Until) -> Option<(Plan, Shown)>;

    /// Returns a deterministic plan with a seed that has made it fail, and any other as it is.
    fn failing(&self, plan: &Plan) -> Plan {
        plan.clone()
    }

    /// From now on, keeps the most telling failed run of this plan, and of no other.
    fn seek_example(&mut self, _: &Plan) {}

    fn example(&self) -> Option<&RunSummary> {
        None
    }
}

/// What the runs of one plan have shown.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tally {
    /// The failures among all runs.
    pub rate: Rate,
    /// The runs that were undecided, or failed in another way.
    pub inconclusive: u64,
    /// The runs that passed although all their kinds of faults took effect.
    pub valid: u64,
    /// How often each violation showed, whether it counted as the failure or not.
    pub fingerprints: BTreeMap<Fingerprint, u64>,
}

impl Tally {
    pub(crate) fn add(&mut self, shown: Shown) {
        self.rate.add(matches!(shown, Shown::Failure(_)));
        self.inconclusive += u64::from(matches!(shown, Shown::Other(_) | Shown::Undecided));
        self.valid += u64::from(shown == Shown::Pass);
        if let Shown::Failure(found) | Shown::Other(found) = shown {
            *self.fingerprints.entry(found).or_default() += 1;
        }
    }

    /// Returns the failures among the runs that either showed the failure or passed.
    pub(crate) fn conclusive(&self) -> Rate {
        Rate {
            runs: self.rate.runs - self.inconclusive,
            ..self.rate
        }
    }
}

/// Real runs, side by side.
pub(crate) struct Bench {
    runner: Runner<Plan>,
    goal: Goal,
    start: Instant,
    /// The time that its runs may have of the machine.
    time_ms: u64,
    /// The further time for runs that must not be left out.
    pub overtime_ms: u64,
    /// When it must end, however much of that time has gone to other searches.
    pub deadline_ms: u64,
    seeds: Vec<Seeds>,
    /// The sum of what the runs took beyond their plans' estimated lengths.
    overhead_ms: u64,
    /// Whether a deterministic plan keeps a seed that has made it fail. Otherwise each run has another.
    pub repeats_seeds: bool,
    /// If set, it gets the runs that are not valid, and their folders stay.
    pub evidence: Option<Vec<RunSummary>>,
    /// The failures of other problems. A run that is more like one of them does not count as the goal.
    pub rivals: Vec<Fingerprint>,
    /// The plan whose example is sought. The example's folder goes with the bench.
    sought: Option<Plan>,
    example: Option<RunSummary>,
    pub all: Rate,
    /// The violations that did not count as the failure.
    pub others: BTreeMap<Fingerprint, u64>,
    /// What ended the runs early. The results until then are still good.
    pub error: Option<Error>,
}

/// The seeds of one deterministic plan.
struct Seeds {
    plan: Plan,
    next: u64,
    failing: Option<u64>,
}

impl Seeds {
    fn of<'a>(plan: &Plan, known: &'a mut Vec<Seeds>) -> &'a mut Seeds {
        let place = known.iter().position(|seeds| seeds.plan == *plan);
        let place = place.unwrap_or_else(|| {
            // A small step often leaves the run as it was, up to its failure.
            let failing = known.iter().rev().find_map(|seeds| seeds.failing);
            known.push(Seeds {
                plan: plan.clone(),
                next: failing.unwrap_or(plan.seed),
                failing: None,
            });
            known.len() - 1
        });
        &mut known[place]
    }

    fn take(&mut self, repeats: bool) -> u64 {
        let seed = self.failing.filter(|_| repeats).unwrap_or(self.next);
        self.next = self.next.wrapping_add(1);
        seed
    }
}

impl Bench {
    pub(crate) fn new(runner: Runner<Plan>, goal: Goal, time_ms: u64) -> Self {
        Bench {
            runner,
            goal,
            start: Instant::now(),
            time_ms,
            overtime_ms: 0,
            deadline_ms: u64::MAX,
            seeds: Vec::new(),
            overhead_ms: 0,
            repeats_seeds: false,
            evidence: None,
            rivals: Vec::new(),
            sought: None,
            example: None,
            all: Rate::default(),
            others: BTreeMap::new(),
            error: None,
        }
    }

    /// Returns the time that it has had of the machine.
    pub(crate) fn elapsed_ms(&self) -> u64 {
        ms(self.start.elapsed()).saturating_sub(self.runner.lent_ms())
    }

    /// Copies the example into the folder of the run that was explained. Returns where it now is.
    pub(crate) fn keep_example(&self, explained: &Path) -> Option<PathBuf> {
        let (from, to) = (
            self.example.as_ref()?.folder.as_ref()?,
            explained.join(MINIMAL_RUN),
        );
        replace_run(from, &to)
            .inspect_err(|error| tracing::warn!(%error, "failed to keep the minimal run"))
            .ok()?;
        Some(to)
    }

    fn set_example(&mut self, run: Option<RunSummary>) {
        let earlier = std::mem::replace(&mut self.example, run).and_then(|run| run.folder);
        if let Some(Err(error)) = earlier.map(fs::remove_dir_all) {
            tracing::warn!(%error, "failed to remove the run of an experiment");
        }
    }

    /// Explains a search that found no failing plan.
    pub(crate) fn why_not_reached(&self) -> String {
        if 2 * self.all.failed > self.all.runs {
            return format!(
                "the failure showed in {} runs, but the time ended before a plan was measured (hint: a longer --time)",
                self.all
            );
        }
        let hint = match self.others.iter().max_by_key(|(_, count)| **count) {
            Some((commonest, _)) => format!(
                "; {} failed in other ways, mostly as \"{commonest}\" (hint: --any counts those too)",
                self.others.values().sum::<u64>()
            ),
            None => " (hint: a longer --time, or more --jobs)".to_owned(),
        };
        format!("the failure reproduces too rarely: {} runs{hint}", self.all)
    }

    fn limit_ms(&self, until: Until) -> u64 {
        match until {
            Until::Percent(_) | Until::End => self.time_ms,
            Until::EndOfOvertime => self.time_ms.saturating_add(self.overtime_ms),
        }
    }

    fn fits(&self, plan: &Plan, until: Until) -> bool {
        // Virtual time says nothing about real time.
        let length_ms = if plan.deterministic.is_some() {
            0
        } else {
            length_ms(plan)
        };
        let length_ms = length_ms + self.overhead_ms / self.all.runs.max(1);
        let real_ms = ms(self.start.elapsed());
        let own_ms = real_ms.saturating_sub(self.runner.lent_ms());
        let own_length_ms = length_ms.saturating_mul(own_ms + 1) / (real_ms + 1);
        let percent = match until {
            Until::Percent(percent) => percent,
            Until::End | Until::EndOfOvertime => 100,
        };
        let fits = |now_ms: u64, length_ms: u64, limit_ms: u64| {
            now_ms + length_ms <= limit_ms && now_ms < limit_ms / 100 * percent
        };
        self.error.is_none()
            && fits(own_ms, own_length_ms, self.limit_ms(until))
            && fits(real_ms, length_ms, self.deadline_ms)
    }

    fn try_start(&mut self, plan: &Plan) -> bool {
        self.runner.try_start(plan, || {
            let mut seeded = plan.clone();
            if plan.deterministic.is_some() {
                seeded.seed = Seeds::of(plan, &mut self.seeds).take(self.repeats_seeds);
            }
            (plan.clone(), Arc::new(seeded))
        })
    }

    /// Returns what a run has shown, unless it was stopped before it could.
    fn count(&mut self, plan: &Plan, run: Finished) -> Result<Option<Shown>> {
        let shown = self.goal.shown_among(&run.summary, &self.rivals);
        let is_stopped = run.summary.interrupted;
        tracing::debug!(
            faults = ?Vec::from_iter(plan.schedule.faults.iter().map(|fault| fault.id)),
            run.summary.elapsed_ms,
            is_stopped,
            ?shown,
            "an experiment ended"
        );
        let is_evidence = self.evidence.is_some()
            && !is_stopped
            && !matches!(shown, Shown::Pass | Shown::IdlePass);
        // It should have the failure's own name, or else say what a vague one leaves open.
        let merit = |run: &RunSummary| {
            let found = run.fingerprint()?;
            let likeness = self.goal.0.as_ref().map(|wanted| wanted.likeness(&found));
            Some((
                likeness != Some(Likeness::Different),
                !found.is_vague(),
                likeness,
            ))
        };
        let is_example = self.sought.as_ref() == Some(plan)
            && matches!(shown, Shown::Failure(_))
            && merit(&run.summary) > self.example.as_ref().and_then(merit);
        let run = run.close(is_evidence || is_example)?;
        if is_example {
            self.set_example(Some(run.clone()));
        }
        if is_stopped {
            return Ok(None);
        }
        // Later, a cluster that does not start only rules out its plan.
        if self.all.runs == 0 && run.exit() == Exit::NotRun && run.operations == 0 {
            return Err(Error::failed(run.why()).within("the run could not be made"));
        }
        self.overhead_ms += run
            .elapsed_ms
            .saturating_sub(if plan.deterministic.is_some() {
                0
            } else {
                length_ms(plan)
            });
        self.all.add(matches!(shown, Shown::Failure(_)));
        match (
            &shown,
            self.seeds.iter_mut().find(|seeds| seeds.plan == *plan),
        ) {
            (Shown::Failure(_), Some(seeds)) => seeds.failing = seeds.failing.or(Some(run.seed)),
            (Shown::Other(found), _) => *self.others.entry(found.clone()).or_default() += 1,
            _ => {}
        }
        self.evidence
            .iter_mut()
            .filter(|_| is_evidence)
            .for_each(|runs| runs.push(run.clone()));
        Ok(Some(shown))
    }
}

impl Trials for Bench {
    fn next(&mut self, wanted: &[&Plan], until: Until) -> Option<(Plan, Shown)> {
        loop {
            let is_over = self.elapsed_ms() > self.limit_ms(until)
                || ms(self.start.elapsed()) > self.deadline_ms;
            self.runner.stop(|plan| is_over || !wanted.contains(&plan));
            for (place, plan) in wanted.iter().enumerate() {
                let asked = wanted[..=place]
                    .iter()
                    .filter(|other| *other == plan)
                    .count();
                if self.runner.tags().filter(|other| other == plan).count() < asked
                    && self.fits(plan, until)
                    && !self.try_start(plan)
                {
                    break;
                }
            }
            if self.runner.is_idle() {
                return None;
            }
            let Some((plan, ended)) = self.runner.wait_for(TICK, &mut |_, _| {}) else {
                continue;
            };
            match ended
                .map_err(Error::from)
                .and_then(|run| self.count(&plan, run))
            {
                // Of the runs that were stopped, only failures have a result, so none may count.
                Ok(Some(shown)) if wanted.contains(&&plan) && !is_over => {
                    return Some((plan, shown));
                }
                Ok(_) => {}
                Err(error) => self.error = Some(error),
            }
        }
    }

    fn seek_example(&mut self, plan: &Plan) {
        self.sought = Some(plan.clone());
        self.set_example(None);
    }

    fn example(&self) -> Option<&RunSummary> {
        self.example.as_ref()
    }

    fn failing(&self, plan: &Plan) -> Plan {
        let seeds = self.seeds.iter().find(|seeds| seeds.plan == *plan);
        Plan {
            seed: seeds.and_then(|seeds| seeds.failing).unwrap_or(plan.seed),
            ..plan.clone()
        }
    }
}

impl Drop for Bench {
    /// Stops the runs that nobody waits for, and removes their folders.
    fn drop(&mut self) {
        self.evidence = None;
        self.next(&[], Until::End);
        self.set_example(None);
    }
}

/// Trials without a cluster: a function says whether a plan fails, or `None` if the time is over.
#[cfg(test)]
impl<F: FnMut(&Plan) -> Option<bool>> Trials for F {
    fn next(&mut self, wanted: &[&Plan], _: Until) -> Option<(Plan, Shown)> {
        let (plan, failure) = (
            *wanted.first()?,
            crate::symptom::tests::fingerprint("lost-write"),
        );
        Some((
            plan.clone(),
            if self(plan)? {
                Shown::Failure(failure)
            } else {
                Shown::Pass
            },
        ))
    }
}

/// Copies a run to `to`, in place of that of an earlier explanation, which belongs to another plan.
/// Anything else of that name is the user's.
fn replace_run(from: &Path, to: &Path) -> io::Result<()> {
    let earlier = RunFolder::open(to).ok();
    if earlier.is_some_and(|run| run.verdict_path().is_file()) && !to.is_symlink() {
        fs::remove_dir_all(to)?;
    }
    fs::create_dir(to).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => io::Error::other(format!(
            "{} exists, and is not a run directory (hint: move it away)",
            to.display()
        )),
        _ => error,
    })?;
    // Half a copy would be in the way of the next one.
    super::merge::copy_run(from, to).inspect_err(|_| drop(fs::remove_dir_all(to)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::interrupt::Interrupt;

    #[test]
    fn overtime_is_only_for_the_runs_that_ask_for_it_and_ends_at_the_deadline() {
        const HOUR_MS: u64 = 3_600_000;
        let runner = Runner::new(Path::new("unused"), 1, &Interrupt::default());
        let (mut bench, plan) = (Bench::new(runner, Goal::default(), 0), Plan::default());
        bench.overtime_ms = HOUR_MS;
        assert!(bench.fits(&plan, Until::EndOfOvertime) && !bench.fits(&plan, Until::End));
        bench.deadline_ms = 0;
        assert!(!bench.fits(&plan, Until::EndOfOvertime));
    }

    #[test]
    fn the_minimal_run_replaces_only_an_earlier_one() {
        for (files, is_replaced) in [
            (&["notes.txt"][..], false),
            (&["plan.toml", "notes.txt"], false),
            (&["plan.toml", "verdict.json"], true),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let [from, to] = ["example", MINIMAL_RUN].map(|name| folder.path().join(name));
            fs::create_dir(&from).unwrap();
            fs::write(from.join("plan.toml"), "new").unwrap();
            fs::create_dir(&to).unwrap();
            for file in files {
                fs::write(to.join(file), "old").unwrap();
            }
            assert_eq!(replace_run(&from, &to).is_ok(), is_replaced, "{files:?}");
            for file in files {
                let is_kept = fs::read(to.join(file)).is_ok_and(|text| text == b"old");
                assert_eq!(is_kept, !is_replaced, "{file} of {files:?}");
            }
        }
    }
}
