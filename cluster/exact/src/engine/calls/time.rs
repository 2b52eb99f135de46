//! Clocks, sleeps, and the timeouts of all other calls.

use faults::Clock;
use nix::errno::Errno;
use syscalls::Sysno;

use super::{Call, DONE, Handled, Outcome};
use crate::engine::clocks::Clocks;
use crate::engine::threads::On;
use crate::engine::{NS_PER_S, World};

/// A timer fires this much late, as in Linux.
const SLACK_NS: u64 = 50_000;

/// Go's `sysmon` polls with this sleep, which would be a third of all steps. The sleeps of C libraries
/// use another call, or ask for the time left.
const SYSMON_SLEEP: Timeout = Timeout::After(20_000);
/// So it takes as long as on a kernel without high-resolution timers.
const STRETCHED_SLEEP: Timeout = Timeout::After(4_000_000);

/// The unit of `times`.
const TICK_NS: u64 = 10_000_000;

/// When a call stops waiting, by its host's clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timeout {
    Never,
    /// So many nanoseconds after its beginning.
    After(u64),
    At(Clock, u64),
}

/// The unit of the second word of a time: a `timespec` or a `timeval`.
#[derive(Debug, Clone, Copy)]
pub(super) enum Unit {
    Ns = 1,
    Us = 1_000,
}

impl Unit {
    pub(crate) fn parse(self, [seconds, part]: [u64; 2]) -> nix::Result<u64> {
        if seconds.cast_signed() < 0 || part >= NS_PER_S / self as u64 {
            return Err(Errno::EINVAL);
        }
        // A century is as good as forever.
        Ok(seconds.min(1 << 32) * NS_PER_S + part * self as u64)
    }

    pub(crate) fn words(self, ns: u64) -> [u64; 2] {
        [ns / NS_PER_S, ns % NS_PER_S / self as u64]
    }

    /// Reads the timeout that an argument points to. It is a time on this clock, or a duration.
    pub(crate) fn timeout(
        self,
        call: &Call,
        index: usize,
        at: Option<Clock>,
    ) -> nix::Result<Timeout> {
        if call.args[index] == 0 {
            return Ok(Timeout::Never);
        }
        let ns = self.parse(call.thread.read_words(call.args[index])?)?;
        Ok(at.map_or(Timeout::After(ns), |clock| Timeout::At(clock, ns)))
    }
}

/// Returns `None` for a clock of processor time.
pub(super) fn clock_of(id: i32) -> Option<Clock> {
    match id {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => {
            Some(Clock::Realtime)
        }
        ..0 | libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID => None,
        _ => Some(Clock::Monotonic),
    }
}

impl World {
    pub(in crate::engine) fn clocks(&self, call: &Call) -> &Clocks {
        match call.process == self.first {
            true => Clocks::TRUE,
            false => &self.hosts[call.host].clocks,
        }
    }

    pub(in crate::engine) fn monotonic_ns(&self, call: &Call) -> u64 {
        self.clocks(call).shown_ns(Clock::Monotonic, self.now_ns)
    }

    fn deadline(&mut self, call: &Call, timeout: Timeout) -> Option<(Clock, u64)> {
        match timeout {
            Timeout::Never => None,
            Timeout::At(clock, ns) => Some((clock, ns)),
            Timeout::After(ns) => {
                let now_ns = self.monotonic_ns(call);
                let began_ns = self
                    .thread(call.thread)
                    .progress
                    .began_ns
                    .get_or_insert(now_ns);
                Some((Clock::Monotonic, *began_ns + ns))
            }
        }
    }

    pub(super) fn left_ns(&mut self, call: &Call, timeout: Timeout) -> Option<u64> {
        let (clock, ns) = self.deadline(call, timeout)?;
        Some(ns.saturating_sub(self.clocks(call).shown_ns(clock, self.now_ns)))
    }

    pub(super) fn has_expired(&mut self, call: &Call, timeout: Timeout) -> bool {
        self.left_ns(call, timeout) == Some(0)
    }

    pub(super) fn wait_for(&mut self, call: &Call, on: On, timeout: Timeout) -> Handled {
        let deadline = self.deadline(call, timeout);
        let when = |(clock, ns)| self.clocks(call).when_ns(clock, ns, self.now_ns);
        Ok(Outcome::Wait(
            on,
            deadline.and_then(when).map(|it| it + SLACK_NS),
        ))
    }

    /// Makes a call wait for so much true time, after which it is looked at again.
    pub(super) fn retry_after(&self, ns: u64) -> Handled {
        Ok(Outcome::Wait(On::Nothing, Some(self.now_ns + ns)))
    }

    /// Makes a call take so much true time, after which the kernel makes it or it is over.
    pub(super) fn take_time(&mut self, call: &Call, ns: u64, end: Handled) -> Handled {
        match std::mem::replace(&mut self.thread(call.thread).progress.is_woken, true) {
            true => end,
            false => self.retry_after(ns),
        }
    }

    pub(super) fn sleep(&mut self, call: &Call) -> Handled {
        let (timeout, left_at) = match Sysno::new(call.number as usize) {
            Some(Sysno::sched_yield) => return self.take_time(call, SLACK_NS, DONE),
            Some(Sysno::nanosleep) => match (Unit::Ns.timeout(call, 0, None)?, call.args[1]) {
                (SYSMON_SLEEP, 0) => (STRETCHED_SLEEP, 0),
                asked => asked,
            },
            _ if call.int(1) & libc::TIMER_ABSTIME == 0 => {
                (Unit::Ns.timeout(call, 2, None)?, call.args[3])
            }
            _ => (Unit::Ns.timeout(call, 2, clock_of(call.int(0)))?, 0),
        };
        match self.left_ns(call, timeout).ok_or(Errno::EFAULT)? {
            0 => DONE,
            left_ns if self.is_interrupted(call, None) => {
                call.thread.write_words(left_at, Unit::Ns.words(left_ns))?;
                Err(Errno::EINTR)
            }
            _ => self.wait_for(call, On::Nothing, timeout),
        }
    }

    pub(super) fn tell_time(&mut self, call: &Call) -> Handled {
        let (thread, [first, second, ..]) = (call.thread, call.args);
        let busy_ns: u64 = self.threads_of(call.process).map(|it| it.busy_ns).sum();
        let shown_ns = |clock| self.clocks(call).shown_ns(clock, self.now_ns);
        let result = match Sysno::new(call.number as usize) {
            Some(Sysno::clock_gettime) => {
                let ns = clock_of(call.int(0)).map_or(busy_ns, shown_ns);
                thread.write_words(second, Unit::Ns.words(ns)).map(|()| 0)
            }
            Some(Sysno::gettimeofday) => {
                thread.write_words(first, Unit::Us.words(shown_ns(Clock::Realtime)))?;
                thread.write_words(second, [0]).map(|()| 0)
            }
            Some(Sysno::time) => {
                let seconds = shown_ns(Clock::Realtime) / NS_PER_S;
                thread.write_words(first, [seconds]).map(|()| seconds)
            }
            Some(Sysno::times) => {
                thread.write_words(first, [busy_ns / TICK_NS, 0, 0, 0])?;
                Ok(shown_ns(Clock::Monotonic) / TICK_NS)
            }
            _ => write_usage(call, 1, busy_ns).map(|()| 0),
        };
        Ok(Outcome::Return(result?.cast_signed()))
    }
}

/// Fills the `rusage` that an argument points to.
pub(super) fn write_usage(call: &Call, index: usize, busy_ns: u64) -> nix::Result<()> {
    let mut usage = [0; 18];
    usage[..2].copy_from_slice(&Unit::Us.words(busy_ns));
    call.thread.write_words(call.args[index], usage)
}
