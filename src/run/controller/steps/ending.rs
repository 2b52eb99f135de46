//! The end of a run: heals the faults, waits for recovery and reads from every node.

use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use checkers::analyses::Analysis;
use faults::Name;
use faults::injector::Injector;

use super::{ClientsThread, Group, POLL_MS, Run};
use crate::notes::ending::{LargeValues, Recovery, Replicas, Settled, Unjoined};
use crate::notes::incidents::Disturbance;
use crate::notes::stall::{Stall, Watch};
use crate::plan::criteria::Criteria;
use crate::plan::limits::{Basis, Limit};
use crate::run::clients::final_reads::FinalRead;
use crate::run::monitors::replicas::{self, Digests, Probes};
use crate::run::nemesis;
use crate::run::phase::Phase;
use crate::run::system::System;
use crate::units::{amount, ms};

/// The time limit for the operations in flight to end.
const FINAL_READS_LIMIT_MS: u64 = 20_000;
/// The time limit for the extra reads through every node.
const REPLICA_READS_LIMIT_MS: u64 = 800;
/// More keys than those reads can get to.
const REPLICA_KEYS_MAX: usize = 20_000;
/// The limit for those reads if the digests differ, to find a key that shows the difference.
const DIFFERENCE_LIMIT_MS: u64 = 5_000;
/// Polls need this long to find a leader, even if the recovery has used up its limit.
const LEADERS_WAIT_MIN_MS: u64 = 5_000;
/// The polling interval while waiting for the clients.
const CLIENTS_POLL_MS: u64 = 5;

fn not_healed() -> Error {
    Error::failed("a fault could not be healed").with_hint("the history says which and why")
}

/// Returns the nodes whose replacement is not finished.
pub(super) fn being_replaced(injector: &Injector) -> Vec<&str> {
    injector.replacements().map(|(_, node)| &**node).collect()
}

impl Run<'_> {
    /// Heals every fault and restarts the nodes that exited. A replacement may stay unfinished, since
    /// it needs a cluster that serves, and whether it does is judged next.
    pub(super) fn heal(&self, injector: &mut Injector) -> Result<()> {
        self.notifier.phase("healing");
        let is_healed = nemesis::heal(injector, self.backend.target(), &|it| self.record(&it));
        if let Some(why) = self.backend.lost() {
            return Err(why);
        }
        self.start_exited_nodes(&being_replaced(injector))?;
        if !is_healed {
            return Err(not_healed());
        }
        self.backend.await_restarts()
    }

    /// Finishes the changes of members that had to wait until the cluster serves. Returns a note if
    /// some never end. Gives up if `is_over`.
    pub(super) fn await_outsiders(
        &self,
        injector: &mut Injector,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<Unjoined>> {
        if injector.is_calm() {
            return Ok(None);
        }
        // A change takes a commit, and the node must catch up.
        let (begun, limit) = (Instant::now(), self.recovery_limit());
        let limit_ms = self.patience_ms(limit.at_least(2 * limit.ms)) + self.back_off_ms();
        let target = self.backend.target();
        let (is_healed, stall) = self.watching(|watch| {
            loop {
                let is_healed = nemesis::heal(injector, target, &|event| self.record(&event));
                injector.readmit(target);
                let is_late = ms(begun.elapsed()) >= limit_ms + watch.granted_ms();
                if !is_healed || injector.outsiders().next().is_none() || is_late || is_over() {
                    return is_healed;
                }
                thread::sleep(Duration::from_millis(POLL_MS));
            }
        });
        is_healed.then_some(()).ok_or_else(not_healed)?;
        let nodes = Vec::from_iter(injector.outsiders().map(Name::to_string));
        self.suspect(!nodes.is_empty() && !is_over());
        Ok((!nodes.is_empty() && !is_over()).then(|| Unjoined {
            nodes,
            rejoined: self.plan.faults.rejoined.clone(),
            stall,
            basis: limit.basis,
        }))
    }

    pub(super) fn start_exited_nodes(&self, except: &[&str]) -> Result<()> {
        let target = self.backend.target();
        let nodes = target.nodes();
        let mut nodes = nodes
            .iter()
            .map(Name::as_ref)
            .filter(|node| !except.contains(node));
        nodes.try_for_each(|node| {
            let started = target.start(node).map(drop);
            started.or_failed(format!("failed to start {node} again"))
        })
    }

    /// Runs a wait with a deadline, and measures how far the machine stalls meanwhile.
    pub(super) fn watching<T>(&self, wait: impl FnOnce(&Watch) -> T) -> (T, Stall) {
        Stall::watching(Some(self.folder.path()), wait)
    }

    /// Waits until an update invoked after healing succeeds, and records the delay. Returns whether
    /// one succeeded within the limit, or `None` if the run is broken.
    pub(super) fn await_recovery(&self, recoveries: &mpsc::Receiver<()>) -> Option<bool> {
        // A checkpoint may have seen the recovery, and have ended the run with idle clients.
        let is_only_ready = self.plan.has_only_tests() && self.has_leader().is_none();
        if self.clients.is_held() || is_only_ready {
            return Some(true);
        }
        let (limit, mut healed) = (self.recovery_limit(), Instant::now());
        let (mut limit_ms, mut updated_ms, mut leaderless) = (limit.ms, None, Vec::new());
        let (has_recovered, stall) = self.watching(|watch| {
            loop {
                if self.start_dead_nodes() {
                    healed = Instant::now();
                }
                let usual_ms = self.patience_ms(limit);
                // The patience may end at any time, and the note must tell how long it lasted.
                let passed_ms = ms(healed.elapsed()).min(limit_ms);
                limit_ms = passed_ms.max(usual_ms + watch.granted_ms());
                let left = Duration::from_millis(limit_ms).saturating_sub(healed.elapsed());
                let poll_interval = left.min(Duration::from_millis(POLL_MS));
                match recoveries.recv_timeout(poll_interval) {
                    _ if self.plan.has_only_tests() && self.has_leader() == Some(true) => {
                        return Some(true);
                    }
                    Ok(()) => {
                        let left_ms =
                            usual_ms.saturating_sub(*updated_ms.insert(ms(healed.elapsed())));
                        leaderless = self.await_leaders(left_ms, watch, &|| self.is_broken());
                        return (leaderless.is_empty() || !self.is_broken())
                            .then_some(leaderless.is_empty());
                    }
                    // Broken clients cannot observe a recovery.
                    Err(_) if self.is_broken() => return None,
                    Err(mpsc::RecvTimeoutError::Timeout) if poll_interval < left => {}
                    Err(_) => return Some(false),
                }
            }
        });
        let (has_recovered, took_ms) = (has_recovered?, updated_ms.unwrap_or(ms(healed.elapsed())));
        self.suspect(!has_recovered);
        self.note(Recovery {
            limit_ms,
            took_ms: has_recovered.then_some(took_ms),
            stall: Some(stall),
            decides: true,
            leaderless,
            basis: limit.basis,
        });
        self.notifier.phase(if has_recovered {
            format!("serving again after {took_ms} ms")
        } else {
            format!("not serving again within {limit_ms} ms")
        });
        Some(has_recovered)
    }

    /// Waits until a poll has found a leader in each of several Raft groups. Returns those without.
    pub(super) fn await_leaders(
        &self,
        limit_ms: u64,
        watch: &Watch,
        is_over: &dyn Fn() -> bool,
    ) -> Vec<String> {
        let (begun, all) = (
            Instant::now(),
            self.groups.iter().flat_map(Group::must_be_led),
        );
        let mut awaited = Vec::from_iter(all.map(|leaders| (leaders, leaders.led_polls())));
        let limit_ms = limit_ms.max(LEADERS_WAIT_MIN_MS);
        while !awaited.is_empty()
            && ms(begun.elapsed()) < limit_ms + watch.granted_ms()
            && !is_over()
        {
            thread::sleep(self.pace.stretch(Duration::from_millis(CLIENTS_POLL_MS)));
            awaited.retain(|(leaders, before)| leaders.led_polls() == *before);
        }
        let names = awaited
            .iter()
            .map(|(leaders, _)| leaders.raft_group.clone());
        names.flatten().collect()
    }

    /// Quiesces the clients, compares the nodes' digests and reads every key once more. While time
    /// remains, reads the keys through every node, starting with those most likely to differ.
    pub(super) fn run_final_reads(
        &self,
        thread: &ClientsThread<'_>,
        probes: &[Probes<'_>],
        has_recovered: bool,
    ) -> Result<()> {
        let (clients, workload) = (&self.clients, self.clients.load.workload);
        let wait = |limit_ms, is_done: &dyn Fn() -> bool| {
            let end = Instant::now() + Duration::from_millis(limit_ms);
            while !thread.is_finished() && !self.is_broken() && Instant::now() < end {
                if is_done() {
                    return true;
                }
                thread::sleep(Duration::from_millis(CLIENTS_POLL_MS));
            }
            false
        };
        self.signal.advance(Phase::Rest);
        if !wait(
            FINAL_READS_LIMIT_MS + self.plan.workload.timeout_ms,
            &|| clients.is_quiescent(),
        ) {
            self.note_skip("an operation never ended, so there were no final reads or digests");
            return Ok(());
        }
        if let Some(settle_ms) = self.plan.settle_ms() {
            self.notifier
                .phase(format!("leaving the nodes alone for {settle_ms} ms"));
            wait(settle_ms, &|| false);
            self.note(Settled);
        } else if workload.checks().contains(&Analysis::Kafka.as_str()) {
            // Only the polls from here on must reach the end of their logs.
            self.note(Settled);
        }
        let mut reads = workload.final_reads(&clients.load.keys);
        if !self.await_current_reads(&reads, &wait) {
            self.note_skip("the nodes were still catching up, so there were no final reads; --settle gives them longer");
            return Ok(());
        }
        let (digests, stall) = self.compare_replicas(probes, reads.len() as u64)?;
        self.note_rest_of_maelstrom(reads.len() as u64)?;
        self.notifier.phase(match reads.len() as u64 {
            0 => "last reads".to_owned(),
            keys => format!("reading {} once more", amount(keys, "key")),
        });
        let final_reads = &clients.final_reads;
        self.read_back(&reads, has_recovered, &wait);
        if !workload.has_pure_reads() || !clients.has_read() {
            return Ok(());
        }
        clients.doubts.sort(&mut reads);
        reads.truncate(REPLICA_KEYS_MAX);
        // The model judges reads of local state too, so they need nodes that must have caught up.
        let differ = digests.iter().any(Digests::differ);
        let is_assumed = |it: &Probes<'_>| self.settle_limit(it.system).basis == Basis::Assumed;
        let had_time =
            has_recovered && !stall.is_severe() && !(differ && probes.iter().any(is_assumed));
        let kinds = match had_time && !digests.is_empty() && !digests.iter().any(Digests::may_lag) {
            true => &[true, false][..],
            false => &[false],
        };
        for stale in kinds {
            let through = |read| {
                let nodes = self.nodes.iter();
                nodes.map(move |node| FinalRead::through(read, &node.name, *stale))
            };
            final_reads.add(reads.iter().flat_map(through));
        }
        let limit_ms = match differ {
            true => DIFFERENCE_LIMIT_MS,
            false => REPLICA_READS_LIMIT_MS,
        };
        wait(limit_ms, &|| final_reads.are_over());
        final_reads.give_up();
        wait(FINAL_READS_LIMIT_MS, &|| final_reads.are_over());
        Ok(())
    }

    /// Marks the beginning of the final reads for `durability`, if faults have restarted Maelstrom's
    /// nodes. Otherwise its consistency models alone judge the transactions.
    fn note_rest_of_maelstrom(&self, keys: u64) -> Result<()> {
        let mut faults = self.plan.schedule.faults.iter();
        if self.groups.is_empty()
            && faults.any(|fault| fault.action.kind().ends_nodes())
            && Criteria::of_plan(self.plan)?.has_transactions()
        {
            let nodes = self.plan.system.nodes.iter();
            self.note(Replicas {
                keys,
                nodes: nodes.map(Name::to_string).collect(),
                ..Replicas::default()
            });
        }
        Ok(())
    }

    /// Records whether large values have had any effect. A system may refuse them all.
    pub(super) fn note_large_values(&self) {
        if let Some(padding) = &self.clients.load.padding {
            let (read, bytes_max) = padding.read_back();
            self.note(LargeValues { read, bytes_max });
        }
    }

    /// Puts a skipped step into the verdict. A broken run has its own reason.
    pub(super) fn note_skip(&self, text: &str) {
        tracing::warn!("{text}");
        if !self.is_broken() {
            self.note(Disturbance(text.to_owned()));
        }
    }

    /// Compares the nodes of each group, and records the result. The clients' group comes last,
    /// since the final reads follow its note, and its digests are returned.
    pub(super) fn compare_replicas(
        &self,
        probes: &[Probes<'_>],
        keys: u64,
    ) -> Result<(Vec<Digests>, Stall)> {
        let mut groups = Vec::from_iter(self.groups.iter().map(|it| it.system));
        groups.sort_by_key(|it| it.definition.has_clients());
        if !probes.is_empty() {
            self.notifier.phase("comparing the states of the nodes");
        }
        let mut last = (Vec::new(), Stall::default());
        for system in groups {
            let is_own = |probes: &&Probes<'_>| probes.system.group() == system.group();
            let own = Vec::from_iter(probes.iter().filter(is_own));
            let has_clients = system.definition.has_clients();
            if !own.is_empty() || has_clients && !self.plan.has_only_tests() {
                last = self.compare_nodes(system, &own, if has_clients { keys } else { 0 })?;
            }
        }
        Ok(last)
    }

    /// Records a note on each Raft group, and then one on the whole nodes. Returns the worst stall.
    fn compare_nodes(
        &self,
        system: &System,
        probes: &[&Probes<'_>],
        keys: u64,
    ) -> Result<(Vec<Digests>, Stall)> {
        let note = |raft_group: Option<&str>, states, stall| {
            self.note(Replicas {
                group: system.group().map(String::from),
                raft_group: raft_group.map(String::from),
                keys: raft_group.map_or(keys, |_| 0),
                nodes: system.names().iter().map(|it| it.to_string()).collect(),
                states,
                stall: Some(stall),
                basis: self.settle_limit(system).basis,
            });
        };
        let (mut all, mut worst) = (Vec::new(), Stall::default());
        for probes in probes {
            let (digests, stall) = self.watching(|watch| self.settle(probes, watch, &|| false));
            let digests = digests?;
            note(probes.raft_group, Some(digests.to_note()), stall);
            self.suspect(digests.has_laggard());
            all.push(digests);
            worst = if worst.is_severe() { worst } else { stall };
        }
        if probes.iter().all(|probes| probes.raft_group.is_some()) {
            note(None, replicas::combined(&all), Stall::default());
        }
        Ok((all, worst))
    }

    /// Returns the nodes' state digests once they agree or have stopped changing.
    pub(super) fn settle(
        &self,
        probes: &Probes<'_>,
        watch: &Watch,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Digests> {
        let back_off_ms = self.back_off_ms();
        let grace_ms = || back_off_ms + watch.granted_ms();
        let is_gone = |node: &str| self.has_given_up(node) || self.excuses.is_damaged(node);
        let settle_ms = self.patience_ms(self.settle_limit(probes.system));
        probes.settled(settle_ms, &grace_ms, &is_gone, is_over)
    }

    pub(super) fn settle_limit(&self, system: &System) -> Limit {
        (self.plan).settle_limit(&system.definition, self.start_took_ms)
    }
}
