//! Exits, waits for children and for locks, and moves between hosts.

use nix::errno::Errno;
use syscalls::Sysno;

use super::signals::ERESTARTSYS;
use super::time::write_usage;
use super::{Call, Handled, Outcome};
use crate::engine::kernel::{Activity, Resume, Tracee};
use crate::engine::threads::{On, Stage, State};
use crate::engine::{NS_PER_MS, World};

/// The offset of `si_pid` in a `siginfo_t`.
const SI_PID: u64 = 16;

impl World {
    pub(super) fn exit(&mut self, call: &Call) -> Handled {
        let is_zombie = call.is(Sysno::exit)
            && call.thread == call.process
            && self.threads_of(call.process).count() > 1;
        self.thread(call.thread).state = if is_zombie {
            State::Zombie
        } else {
            State::InKernel
        };
        self.is_unsettled = true;
        call.thread.resume(Resume::Freely, 0);
        if is_zombie {
            // No wait tells of this.
            while call.thread.activity() != Activity::Exited {
                std::thread::yield_now();
            }
            self.wake_joiners(call.process);
        }
        Ok(Outcome::Run)
    }

    pub(super) fn await_child(&mut self, call: &Call) -> Handled {
        if self.thread(call.thread).progress.has_tried {
            return Ok(Outcome::Wait(On::Exit, None));
        }
        let options = options_index(call);
        let tried = call.with(options, call.args[options] | libc::WNOHANG as u64);
        tried.then(|world, call, result| {
            let options = options_index(call);
            let has_none = result == 0
                && (call.is(Sysno::wait4) || call.thread.read_int(call.args[2] + SI_PID) == Ok(0));
            if has_none && call.int(options) & libc::WNOHANG == 0 {
                return world.again(call);
            }
            write_usage(call, options + 1, 0)?;
            Ok(Outcome::Return(result))
        })
    }

    /// Tries a lock without waiting, once in a millisecond.
    pub(super) fn lock(&mut self, call: &Call) -> Handled {
        if self.thread(call.thread).progress.has_tried {
            return self.retry_after(NS_PER_MS);
        }
        let command = match call.int(1) {
            how if call.is(Sysno::flock) && how & libc::LOCK_NB != 0 => return Ok(Outcome::Run),
            how if call.is(Sysno::flock) => how | libc::LOCK_NB,
            libc::F_SETLKW => libc::F_SETLK,
            _ => libc::F_OFD_SETLK,
        };
        call.with(1, command as u64).then(|world, call, result| {
            match Errno::from_raw(-result as i32) {
                Errno::EAGAIN | Errno::EACCES => world.again(call),
                _ => Ok(Outcome::Return(result)),
            }
        })
    }

    /// Goes on with a call that the kernel has tried, and that would have blocked.
    fn again(&mut self, call: &Call) -> Handled {
        Ok(match self.is_interrupted(call, None) {
            true => Outcome::Return(-ERESTARTSYS),
            false => Outcome::Again,
        })
    }

    /// Returns whether the kernel makes a call for a thread that the supervisor must see end.
    pub(in crate::engine) fn is_within_call(&mut self, id: Tracee) -> bool {
        matches!(self.thread(id).progress.stage, Stage::Within(_))
    }
}

fn options_index(call: &Call) -> usize {
    if call.is(Sysno::wait4) { 2 } else { 3 }
}

pub(super) fn change_host(_: &mut World, call: &Call) -> Handled {
    call.then(|world, call, result| {
        let is_new = call.is(Sysno::unshare) && call.int(0) & libc::CLONE_NEWNET != 0;
        let host = match world.namespaces.get(&call.thread.namespace("net")) {
            // The name of a namespace that is gone may be used again.
            Some(host) if !is_new || result != 0 => *host,
            _ => world.add_host(call.thread),
        };
        let thread = world.thread(call.thread);
        (thread.host, thread.call.host) = (host, host);
        Ok(Outcome::Return(result))
    })
}
