//! One step of one thread: its call, and what it does up to the next.

use basics::Result;

use super::calls::{Call, Outcome, signals};
use super::flight::Arrival;
use super::kernel::{Resume, Stop, Tracee};
use super::threads::{On, Progress, Stage, State};
use super::{STEP_NS, World};

/// A step ends after this many quiet calls, in case they poll for what another thread must do.
const QUIET_CALLS_MAX: u32 = 10_000;

/// How long a thread sleeps that was taken out of a loop.
const PARKED_NS: u64 = 200_000;

impl World {
    /// Takes one step of a thread that can run.
    pub(super) fn step(&mut self, mut id: Tracee) -> Result<()> {
        if matches!(self.thread(id).progress.stage, Stage::Before) {
            let waits = self.attempt(id);
            self.count_step(id);
            if waits {
                return Ok(());
            }
        }
        let page = self.set_clock_page(id);
        for _ in 0..QUIET_CALLS_MAX {
            let arrival = match self.thread(id).arrival.take() {
                Some(stop) => Arrival::At(id, stop),
                None => self.resume(id)?,
            };
            let goes_on = match arrival {
                Arrival::At(thread, stop) => {
                    id = thread;
                    self.on_stop(id, stop)?
                }
                Arrival::Parked => {
                    self.count_step(id);
                    let until_ns = self.now_ns + PARKED_NS;
                    self.thread(id).state = State::Waiting(On::Nothing, Some(until_ns));
                    false
                }
                Arrival::Held => {
                    self.thread(id).state = State::InKernel;
                    false
                }
            };
            if !goes_on {
                break;
            }
        }
        self.take_clock_reads(page);
        self.check_holds(id);
        Ok(())
    }

    /// Charges for a step, and adds it to the digest. A disk's requests come at real times, so those
    /// who serve them stay off the record.
    fn count_step(&mut self, id: Tracee) {
        if self.servants.contains(&id) {
            return;
        }
        self.now_ns += STEP_NS;
        let thread = self.thread(id);
        thread.busy_ns += STEP_NS;
        let call = thread.call;
        tracing::trace!(
            ns = self.now_ns,
            thread = id.0,
            call = call.name(),
            args = format!("{:x?}", &call.args[..3])
        );
        if !(self.journal).add_step([id.0.unsigned_abs().into(), call.number, self.now_ns]) {
            self.journal.record.difference = Some(self.place(id));
        }
    }

    fn resume(&mut self, id: Tracee) -> Result<Arrival> {
        let is_debugged = self.debugger.is_some() && self.threads[&id].process != self.first;
        // Only some processors can make `cpuid` fault, so that must leave no trace in the steps.
        for _ in 0..QUIET_CALLS_MAX {
            let thread = self.thread(id);
            thread.flush();
            let how = match thread.progress.stage {
                Stage::Within(_) => Resume::ToEndOfCall,
                _ => Resume::Freely,
            };
            let signal = std::mem::take(&mut thread.signal);
            let runs_program = matches!(thread.progress.stage, Stage::After)
                || signal != 0 && matches!(how, Resume::Freely);
            let arrival = if runs_program && is_debugged {
                self.run_with_traps(id, signal)?
            } else {
                id.resume(how, signal);
                self.await_stop(id)?
            };
            match arrival {
                Arrival::At(_, Stop::Signal(libc::SIGSEGV)) if self.emulate_cpuid(id) => {}
                arrival => return Ok(arrival),
            }
        }
        Ok(Arrival::Parked)
    }

    /// Handles a stop. Returns whether the step goes on.
    fn on_stop(&mut self, id: Tracee, stop: Stop) -> Result<bool> {
        if let Stop::Gone(code) = stop {
            self.bury(id, code);
            return Ok(false);
        }
        let thread = self.thread(id);
        thread.registers = id.registers();
        match stop {
            Stop::BeforeCall
                if matches!(thread.progress.stage, Stage::Returning)
                    && thread.registers.orig_rax == thread.call.number =>
            {
                thread.progress.stage = Stage::Before;
                Ok(!self.attempt(id))
            }
            Stop::BeforeCall => {
                let call = Call::of(thread);
                (thread.call, thread.progress) = (call, Progress::default());
                thread.progress.stage = Stage::Before;
                Ok(self.is_quiet(&call) && !self.attempt(id))
            }
            Stop::AfterCall => {
                let (call, result) = (thread.call, thread.registers.rax.cast_signed());
                if let Stage::Within(then) = thread.progress.stage {
                    thread.set_call(call.number, call.args);
                    let outcome = then(self, &call, result);
                    self.apply(id, outcome.unwrap_or_else(Outcome::from));
                }
                // Whom it has killed must be dead before it goes on.
                Ok(signals::sent_by(&call) != Some(libc::SIGKILL))
            }
            Stop::Birth { lends_memory } => {
                let (child, host, process) = (id.event_thread(), thread.host, thread.process);
                if lends_memory {
                    thread.state = State::Lending(child);
                }
                if self.early.remove(&child).is_none() {
                    child.wait_through_ticks();
                }
                self.adopt(child, host, Some(process))?;
                Ok(!lends_memory)
            }
            Stop::Exec => self.on_exec(id).map(|()| false),
            Stop::Signal(libc::SIGSEGV) if self.emulate_counter(id) => {
                self.count_step(id);
                Ok(false)
            }
            Stop::Signal(signal) => {
                self.halt_at_crash(id, signal)?;
                self.thread(id).signal = signal;
                Ok(true)
            }
            Stop::Interrupted | Stop::Gone(_) => Ok(true),
        }
    }

    /// Handles the call before which a thread stands. Returns whether the thread cannot run on.
    fn attempt(&mut self, id: Tracee) -> bool {
        let call = self.thread(id).call;
        let outcome = self.dispatch(&call).unwrap_or_else(Outcome::from);
        self.apply(id, outcome);
        !matches!(self.thread(id).state, State::Ready)
    }

    fn apply(&mut self, id: Tracee, outcome: Outcome) {
        let thread = self.thread(id);
        thread.progress.has_tried = matches!(outcome, Outcome::Again);
        thread.progress.stage = match outcome {
            Outcome::Run => Stage::After,
            Outcome::Return(result) => {
                if matches!(thread.progress.stage, Stage::Before) {
                    // The kernel skips a call of this number.
                    thread.registers.orig_rax = u64::MAX;
                }
                (thread.registers.rax, thread.is_changed) = (result.cast_unsigned(), true);
                Stage::After
            }
            Outcome::Instead(number, args, then) => {
                thread.set_call(number, args);
                Stage::Within(then)
            }
            Outcome::Again => {
                thread.rewind();
                Stage::Returning
            }
            Outcome::Wait(on, until_ns) => {
                thread.state = State::Waiting(on, until_ns);
                Stage::Before
            }
        };
    }
}
