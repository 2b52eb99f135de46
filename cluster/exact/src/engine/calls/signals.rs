//! Signals. The kernel delivers one when its thread runs next, which is deterministic. The
//! supervisor only has to end the waits that it would interrupt.

use nix::errno::Errno;
use syscalls::Sysno;

use super::time::Unit;
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::kernel::{Status, Tracee};
use crate::engine::threads::On;

/// The kernel's own result for a call that a signal has interrupted (linux/errno.h).
pub(super) const ERESTARTSYS: i64 = 512;

const IGNORED_BY_DEFAULT: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH);

const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// Returns the pending signals that would run a handler or end the process. A traced one gets the
/// others too.
fn effective(it: &Status) -> u64 {
    it.pending & !(it.ignored | IGNORED_BY_DEFAULT & !it.caught)
}

/// Ends an interrupted call. The kernel then repeats it or gives `EINTR`, as the handler asks.
pub(super) fn restart() -> Handled {
    let then = |_: &mut World, _: &Call, _| Ok(Outcome::Return(-ERESTARTSYS));
    Ok(Outcome::Instead(libc::SYS_getpid as u64, [0; 6], then))
}

/// Returns the signal that a call sends, if it sends one.
pub(crate) fn sent_by(call: &Call) -> Option<i32> {
    match Sysno::new(call.number as usize)? {
        Sysno::tgkill | Sysno::rt_tgsigqueueinfo => Some(call.int(2)),
        Sysno::kill | Sysno::tkill | Sysno::rt_sigqueueinfo | Sysno::pidfd_send_signal => {
            Some(call.int(1))
        }
        _ => None,
    }
}

impl World {
    /// Returns a thread's signals, if any wait for it.
    pub(super) fn pending_signals(&mut self, call: &Call) -> Option<Status> {
        let thread = self.thread(call.thread);
        let status = thread.may_have_signals.then(|| thread.id.status().ok())?;
        let status = status.filter(|it| it.pending != 0);
        thread.may_have_signals = status.is_some();
        status
    }

    /// Returns whether a signal would end a call, which may block other signals than its thread.
    pub(super) fn is_interrupted(&mut self, call: &Call, blocked: Option<u64>) -> bool {
        (self.pending_signals(call))
            .is_some_and(|it| effective(&it) & !blocked.unwrap_or(it.blocked) != 0)
    }

    /// Makes a process, or one of its threads, look for signals.
    pub(super) fn notice_signals(&mut self, process: Tracee, only: Option<Tracee>) {
        for thread in self.threads_of(process) {
            if only.is_none_or(|it| it == thread.id) {
                thread.may_have_signals = true;
                thread.wake();
            }
        }
    }

    pub(in crate::engine) fn notice_all_signals(&mut self) {
        // A blocked signal is kept for a thread that asks for it, whatever its action.
        let matters = |it: Status| effective(&it) | it.pending & it.blocked != 0;
        let has_signals = |it: &Tracee| it.status().is_ok_and(matters);
        for process in Vec::from_iter(self.processes.keys().copied().filter(has_signals)) {
            self.notice_signals(process, None);
        }
    }

    /// Returns the process that a call signals, and the thread if it is only one.
    fn receiver(&self, call: &Call) -> Option<(Tracee, Option<Tracee>)> {
        let find = |index| self.find(call.thread, call.int(index));
        match Sysno::new(call.number as usize)? {
            Sysno::tgkill | Sysno::rt_tgsigqueueinfo => find(1).map(|it| (it.process, Some(it.id))),
            Sysno::tkill => find(0).map(|it| (it.process, Some(it.id))),
            Sysno::pidfd_send_signal => Some((
                Tracee(call.thread.descriptor_fact(call.int(0), "Pid:")?),
                None,
            )),
            _ => find(0).map(|it| (it.process, None)),
        }
    }

    pub(super) fn kill(&mut self, call: &Call) -> Handled {
        let signal = sent_by(call).unwrap_or_default();
        // The supervisor stops a process itself, by not running it.
        match (signal, self.receiver(call)) {
            (0, _) => return Ok(Outcome::Run),
            (libc::SIGSTOP | libc::SIGCONT, Some((process, _))) => {
                (self.threads_of(process)).for_each(|it| it.is_paused = signal == libc::SIGSTOP);
                if signal == libc::SIGSTOP {
                    return DONE;
                }
            }
            (libc::SIGSTOP, None) if call.int(0) <= 0 => {
                return self.gap(call, "SIGSTOP to a group of processes".into());
            }
            _ => {}
        }
        call.then(|world, call, result| {
            match (sent_by(call), world.receiver(call)) {
                (Some(libc::SIGKILL), _) => world.is_unsettled = true,
                (_, Some((process, thread))) => world.notice_signals(process, thread),
                (_, None) => world.notice_all_signals(),
            }
            Ok(Outcome::Return(result))
        })
    }

    pub(super) fn await_signal(&mut self, call: &Call) -> Handled {
        let read_set = || call.thread.read_words(call.args[0]).map(|[set]| set);
        if !call.is(Sysno::rt_sigtimedwait) {
            let blocked = call.is(Sysno::rt_sigsuspend).then(read_set).transpose()?;
            return match self.is_interrupted(call, blocked) {
                true => Ok(Outcome::Run),
                false => Ok(Outcome::Wait(On::Nothing, None)),
            };
        }
        let (wanted, timeout) = (read_set()?, Unit::Ns.timeout(call, 2, None)?);
        if self
            .pending_signals(call)
            .is_some_and(|it| it.pending & wanted != 0)
        {
            Ok(Outcome::Run)
        } else if self.has_expired(call, timeout) {
            Err(Errno::EAGAIN)
        } else if self.is_interrupted(call, None) {
            Err(Errno::EINTR)
        } else {
            self.wait_for(call, On::Nothing, timeout)
        }
    }

    pub(super) fn signalfd(&mut self, call: &Call) -> Handled {
        self.process(call.process).reads_signals = true;
        Ok(Outcome::Run)
    }

    pub(super) fn read_signals(&mut self, call: &Call) -> Handled {
        match !self.may_block(call, 0)? || self.pending_signals(call).is_some() {
            true => Ok(Outcome::Run),
            false => Ok(Outcome::Wait(On::Nothing, None)),
        }
    }
}
