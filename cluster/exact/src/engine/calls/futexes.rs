//! Futexes, with waiters in the order of their arrival.

use faults::Clock;
use nix::errno::Errno;

use super::time::Unit;
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::kernel::Tracee;
use crate::engine::threads::{On, State, Thread};

pub(crate) struct Waiter {
    address: u64,
    expected: i32,
    is_shared: bool,
    bits: u32,
    /// The step at which it came.
    since: u64,
}

impl World {
    pub(super) fn futex(&mut self, call: &Call) -> Handled {
        let (address, operation) = (call.args[0], call.int(1));
        let is_shared = operation & libc::FUTEX_PRIVATE_FLAG == 0;
        let is_realtime = operation & libc::FUTEX_CLOCK_REALTIME != 0;
        let operation = operation & libc::FUTEX_CMD_MASK;
        let has_bits = matches!(operation, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET);
        let bits = if has_bits {
            call.args[5] as u32
        } else {
            u32::MAX
        };
        match operation {
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
                if self.thread(call.thread).progress.is_woken {
                    return DONE;
                }
                let clock = if is_realtime {
                    Clock::Realtime
                } else {
                    Clock::Monotonic
                };
                let timeout = Unit::Ns.timeout(call, 3, has_bits.then_some(clock))?;
                if call.thread.read_int(address)? != call.int(2) {
                    return Err(Errno::EAGAIN);
                }
                if self.has_expired(call, timeout) {
                    return Err(Errno::ETIMEDOUT);
                }
                if self.is_interrupted(call, None) {
                    return Err(Errno::EINTR);
                }
                let waiter = Waiter {
                    address,
                    expected: call.int(2),
                    is_shared,
                    bits,
                    since: self.journal.record.steps,
                };
                self.wait_for(call, On::Futex(waiter), timeout)
            }
            libc::FUTEX_CMP_REQUEUE if call.thread.read_int(address)? != call.int(5) => {
                Err(Errno::EAGAIN)
            }
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
                let count = call.int(2).max(1).unsigned_abs() as usize;
                Ok(Outcome::Return(
                    self.wake_futex(call, is_shared, bits, count),
                ))
            }
            // Those who would have been moved find the other futex by themselves.
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => Ok(Outcome::Return(self.wake_futex(
                call,
                is_shared,
                bits,
                usize::MAX,
            ))),
            other => self.gap(call, format!("futex operation {other}")),
        }
    }

    /// Processes may map a shared futex at different addresses. So all on the host are woken that
    /// wait at the same place in a page, which futex(2) allows.
    fn wake_futex(&mut self, call: &Call, is_shared: bool, bits: u32, count: usize) -> i64 {
        let (address, page_mask) = (call.args[0], 0xfff);
        let waiters = self.threads.values_mut().filter_map(|thread| {
            let waiter = waiter(thread).filter(|it| it.is_shared == is_shared)?;
            let is_it = match is_shared {
                false => thread.process == call.process && waiter.address == address,
                true => {
                    let is_near = thread.host == call.host || thread.process == call.process;
                    is_near && (waiter.address ^ address) & page_mask == 0
                }
            };
            (is_it && waiter.bits & bits != 0).then_some((waiter.since, thread))
        });
        let mut waiters = Vec::from_iter(waiters);
        waiters.sort_by_key(|(since, _)| *since);
        waiters.truncate(if is_shared { usize::MAX } else { count });
        for (_, thread) in &mut waiters {
            thread.progress.is_woken = true;
            thread.wake();
        }
        waiters.len().min(count) as i64
    }

    /// When a thread exits, the kernel changes a futex and wakes its waiters, who are not with it.
    /// Returns those.
    pub(in crate::engine) fn wake_joiners(&mut self, process: Tracee) -> Vec<Tracee> {
        let has_changed = |thread: &&mut Thread| {
            waiter(thread)
                .is_some_and(|it| it.is_shared && thread.id.read_int(it.address) != Ok(it.expected))
        };
        let wake = |thread: &mut Thread| {
            thread.wake();
            thread.id
        };
        self.threads_of(process)
            .filter(has_changed)
            .map(wake)
            .collect()
    }
}

fn waiter(thread: &Thread) -> Option<&Waiter> {
    match &thread.state {
        State::Waiting(On::Futex(waiter), _) => Some(waiter),
        _ => None,
    }
}
