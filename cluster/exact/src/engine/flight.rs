//! Waits for threads that are not stopped, and keeps real time out of that.
//!
//! A thread is in flight while it has the turn, while it dies, and while a FUSE disk holds its
//! request. No step is taken until each of them has landed or is held.
//!
//! The threads that serve disks are traced too. They run whenever they have work, in the middle of
//! the step that gave it to them.

use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use nix::poll::{PollFd, PollTimeout, poll};

use super::World;
use super::kernel::{self, Activity, Stop, Tracee};
use super::spin::Probes;
use super::threads::{On, State, Thread};

/// How long the kernel may keep a thread that no disk holds. Only a sick machine takes so long.
const KERNEL_LIMIT: Duration = Duration::from_secs(120);

/// A thread that sleeps in the kernel for this long waits for another, which cannot run.
const SLEEP_LIMIT: Duration = Duration::from_secs(2);

/// Where the thread that had the turn has come to.
pub(super) enum Arrival {
    /// This stop. After `execve` it may have another ID.
    At(Tracee, Stop),
    /// It was taken out of a loop.
    Parked,
    /// It waits for a disk that does not answer for now.
    Held,
}

impl World {
    /// Waits for the thread that has the turn.
    pub(super) fn await_stop(&mut self, id: Tracee) -> Result<Arrival> {
        let mut late: Option<(Probes, Instant, Instant)> = None;
        loop {
            if let Some((_, stop)) = self.wait(Some(id))? {
                return Ok(Arrival::At(id, stop));
            }
            if let Some(arrival) = self.sweep(id) {
                return Ok(arrival);
            }
            let (process, now) = (self.thread(id).process, Instant::now());
            let (probes, busy_at, awake_at) =
                late.get_or_insert_with(|| (Probes::new(process), now, now));
            let activity = id.activity();
            if activity != Activity::Asleep {
                *awake_at = now;
            }
            if self.writes_outside(id) && activity == Activity::Asleep {
                (*busy_at, *awake_at) = (now, now);
            } else if activity == Activity::Busy {
                *busy_at = now;
                if let Some(arrival) = self.probe(id, probes)? {
                    return Ok(arrival);
                }
            } else if self.are_held(&[id])? {
                // Once it has its answer, it must not run on.
                id.interrupt();
                self.is_unsettled = true;
                return Ok(Arrival::Held);
            } else if now - *awake_at > SLEEP_LIMIT {
                let (call, place) = (id.blocking_call(), self.place(id));
                let why =
                    format!("{call} blocks in the kernel, which is not emulated, after {place}");
                return Err(Error::failed(why).with_hint("run without --deterministic"));
            } else if now - *busy_at > KERNEL_LIMIT {
                return Err(self.stuck(id));
            }
        }
    }

    /// Serves the disks, and waits until the threads that are dying are gone and those that disks
    /// have answered have stopped.
    pub(super) fn settle(&mut self) -> Result<()> {
        while self.serve_disks()? || self.is_unsettled {
            self.land_all()?;
        }
        Ok(())
    }

    fn land_all(&mut self) -> Result<()> {
        let mut began = None;
        while std::mem::take(&mut self.is_unsettled) {
            let flying = self.flying();
            let Some(first) = flying.first().copied() else {
                break;
            };
            match self.wait(None)? {
                Some((id, stop)) => self.land(id, stop),
                None if self.are_held(&flying)? => match kernel::try_wait(None) {
                    Some((id, stop)) => self.land(id, stop),
                    None => break,
                },
                None if began.get_or_insert_with(Instant::now).elapsed() > KERNEL_LIMIT => {
                    return Err(self.stuck(first));
                }
                None => {}
            }
            self.is_unsettled = true;
        }
        self.is_unsettled = false;
        Ok(())
    }

    /// Returns the threads that are not stopped.
    fn flying(&mut self) -> Vec<Tracee> {
        let is_alone = |id| (self.threads.values()).all(|it| it.process != id || it.id == id);
        let flying = self.threads.values().filter(|it| match it.state {
            State::InKernel => true,
            State::Zombie => is_alone(it.id),
            // SIGKILL takes a thread out of its stop.
            _ => !it.id.is_stopped(),
        });
        let flying = Vec::from_iter(flying.map(|it| it.id));
        for id in &flying {
            self.thread(*id).state = State::InKernel;
        }
        flying
    }

    fn land(&mut self, id: Tracee, stop: Stop) {
        match (stop, self.threads.get_mut(&id)) {
            (Stop::Gone(code), _) => self.bury(id, code),
            (_, Some(thread)) => (thread.state, thread.arrival) = (State::Ready, Some(stop)),
            (_, None) => drop(self.early.insert(id, stop)),
        }
    }

    /// Reaps other threads, which the one with the turn may have ended and wait for. Returns its
    /// own arrival if that has come meanwhile.
    fn sweep(&mut self, id: Tracee) -> Option<Arrival> {
        // While a disk is served, another thread's stop is awaited further out.
        while !self.is_serving
            && let Some((other, stop)) = kernel::try_wait(None)
        {
            if other != id && stop == Stop::Exec {
                // The kernel has given it the ID of its process.
                let mut thread = self.threads.remove(&id)?;
                (thread.id, thread.ids) = (other, self.threads.remove(&other)?.ids);
                self.threads.insert(other, thread);
            } else if other != id {
                self.land(other, stop);
                continue;
            }
            return Some(Arrival::At(other, stop));
        }
        None
    }

    /// Waits for a stop of this thread or of any, and serves the disks meanwhile. Returns `None`
    /// after a few milliseconds.
    fn wait(&mut self, id: Option<Tracee>) -> Result<Option<(Tracee, Stop)>> {
        // Servants share memory and a clock with the first process, so they never run beside it.
        let is_first = id
            .and_then(|it| self.threads.get(&it))
            .is_some_and(|it| it.process == self.first);
        if self.servants.is_empty() || is_first {
            return Ok(kernel::wait(id));
        }
        loop {
            if let Some(stopped) = kernel::try_wait(id) {
                return Ok(Some(stopped));
            }
            match kernel::await_stop_or(&mut self.requests().1) {
                Ok(0) => return Ok(None),
                Ok(_) => _ = self.serve_disks()?,
                Err(_) => {}
            }
        }
    }

    /// Returns whether all these threads wait for disks that have nothing left to serve.
    fn are_held(&mut self, threads: &[Tracee]) -> Result<bool> {
        if !self.has_disks || self.is_serving {
            return Ok(false);
        }
        let is_flying =
            |it: &&Thread| matches!(it.state, State::InKernel) || threads.contains(&it.id);
        let flying = self.threads.values().filter(is_flying);
        let flying = Vec::from_iter(flying.map(|it| (it.id, it.host, it.id.activity())));
        let is_blocked = |it: &Thread| matches!(it.state, State::Waiting(On::Futex(_), _));
        let is_gate_shut =
            (self.servants.iter()).any(|it| self.threads.get(it).is_some_and(is_blocked));
        let is_cause = |activity| {
            activity == Activity::Requesting || activity == Activity::Queued && is_gate_shut
        };
        // Locks and exits can wait for a request of the same host, but also for the machine.
        let mut asked = flying.iter().filter(|it| threads.contains(&it.0));
        let are_held = asked.all(|(_, host, activity)| {
            !matches!(activity, Activity::Busy | Activity::Io)
                && flying
                    .iter()
                    .any(|(_, other, activity)| other == host && is_cause(*activity))
        });
        Ok(are_held && !self.serve_disks()?)
    }

    /// Returns the servants that wait for a request, and their devices.
    fn requests(&self) -> (Vec<Tracee>, Vec<PollFd<'_>>) {
        let waiting = self.servants.iter().filter_map(|id| {
            let State::Waiting(On::Descriptors(watched), _) = &self.threads.get(id)?.state else {
                return None;
            };
            let (device, events) = watched.first()?;
            Some((*id, PollFd::new(device.as_fd(), *events)))
        });
        waiting.unzip()
    }

    /// Runs the threads that serve disks until each waits. Returns whether any had work.
    fn serve_disks(&mut self) -> Result<bool> {
        let mut has_served = false;
        while !self.servants.is_empty() {
            let (mut asked, mut devices) = self.requests();
            while poll(&mut devices, PollTimeout::ZERO).is_err() {}
            let mut devices = devices.iter();
            asked.retain(|_| devices.next().is_some_and(|it| it.any() != Some(false)));
            asked.into_iter().for_each(|id| self.thread(id).wake());
            let can_run = |id: &Tracee| self.threads.get(id).is_some_and(|it| it.can_run());
            let Some(id) = self.servants.iter().copied().find(can_run) else {
                break;
            };
            (has_served, self.is_serving) = (true, true);
            while self.threads.get(&id).is_some_and(|it| it.can_run()) {
                self.step(id)?;
            }
            self.is_serving = false;
        }
        Ok(has_served)
    }

    fn stuck(&self, id: Tracee) -> Error {
        let (limit_s, place) = (KERNEL_LIMIT.as_secs(), self.place(id));
        Error::failed(format!(
            "the kernel has kept a thread for {limit_s} s, after {place}"
        ))
    }
}
