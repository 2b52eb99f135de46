//! The kernel's asynchronous I/O (io_submit(2)), whose requests end at real times. Here each is made
//! as an ordinary call when it is submitted.

use std::collections::{BTreeMap, VecDeque};

use nix::errno::Errno;
use syscalls::Sysno;

use super::time::Unit;
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::kernel::page::SCRATCH;
use crate::engine::threads::{On, State};

/// Libraries look for a ring of events behind a context, so each points to zeros.
const FIRST_CONTEXT: u64 = SCRATCH + 256;
const CONTEXTS_MAX: u64 = 3_000;

/// From linux/aio_abi.h: the request has an eventfd.
const IOCB_FLAG_RESFD: u64 = 1;
const EVENT_BYTES: u64 = 32;

/// The events of a process that it has not taken, by context.
pub(crate) type Contexts = BTreeMap<u64, VecDeque<[u64; 4]>>;

/// Returns the address and the words of the first request that a call submits.
fn request(call: &Call) -> nix::Result<(u64, [u64; 8])> {
    let [at] = call.thread.read_words(call.args[2])?;
    Ok((at, call.thread.read_words(at)?))
}

impl World {
    pub(super) fn aio(&mut self, call: &Call) -> Handled {
        let (context, contexts) = (call.args[0], &mut self.process(call.process).contexts);
        match Sysno::new(call.number as usize) {
            Some(Sysno::io_setup) => {
                let mut all = FIRST_CONTEXT..FIRST_CONTEXT + CONTEXTS_MAX;
                let new = all
                    .find(|it| !contexts.contains_key(it))
                    .ok_or(Errno::EAGAIN)?;
                contexts.insert(new, VecDeque::new());
                call.thread.write_words(call.args[1], [new]).and(DONE)
            }
            Some(Sysno::io_destroy) => {
                contexts.remove(&context).ok_or(Errno::EINVAL)?;
                // Libraries end the thread that waits for events this way.
                self.wake_takers(call);
                DONE
            }
            _ if !contexts.contains_key(&context) => Err(Errno::EINVAL),
            Some(Sysno::io_submit) if call.args[1] == 0 => DONE,
            Some(Sysno::io_submit) => self.submit(call),
            _ => self.take_events(call),
        }
    }

    /// Takes only the first request, as the kernel may.
    fn submit(&mut self, call: &Call) -> Handled {
        let (_, [_, flags, operation, buffer, length, offset, ..]) = request(call)?;
        let (fd, flags) = (operation >> 32, flags >> 32 & !(libc::RWF_NOWAIT as u64));
        let (number, vector, count) = match operation as u16 {
            0 => (libc::SYS_preadv2, SCRATCH, 1),
            1 => (libc::SYS_pwritev2, SCRATCH, 1),
            2 => (libc::SYS_fsync, 0, 0),
            3 => (libc::SYS_fdatasync, 0, 0),
            7 => (libc::SYS_preadv2, buffer, length),
            8 => (libc::SYS_pwritev2, buffer, length),
            other => return self.gap(call, format!("operation {other} of io_submit")),
        };
        call.thread.write_words(SCRATCH, [buffer, length])?;
        let args = [fd, vector, count, offset, 0, flags];
        let made = Outcome::Instead(number as u64, args, |world, call, result| {
            let (at, [data, .., notice]) = request(call)?;
            let contexts = &mut world.process(call.process).contexts;
            let events = contexts.get_mut(&call.args[0]).ok_or(Errno::EINVAL)?;
            events.push_back([data, at, result.cast_unsigned(), 0]);
            if notice & IOCB_FLAG_RESFD != 0 {
                nix::unistd::write(
                    &*world.copy(call, (notice >> 32) as i32)?,
                    &1_u64.to_ne_bytes(),
                )?;
            }
            world.wake_takers(call);
            Ok(Outcome::Return(1))
        });
        self.take_disk_time(call, Ok(made))
    }

    fn wake_takers(&mut self, call: &Call) {
        (self.threads_of(call.process))
            .filter(|it| matches!(it.state, State::Waiting(On::Events, _)))
            .for_each(|it| it.wake());
    }

    fn take_events(&mut self, call: &Call) -> Handled {
        let [context, least, most, into, ..] = call.args;
        let timeout = Unit::Ns.timeout(call, 4, None)?;
        let (has_expired, is_interrupted) = (
            self.has_expired(call, timeout),
            self.is_interrupted(call, None),
        );
        let events = self
            .process(call.process)
            .contexts
            .entry(context)
            .or_default();
        let count = most.min(events.len() as u64);
        if count < least && !has_expired {
            return match is_interrupted {
                true => Err(Errno::EINTR),
                false => self.wait_for(call, On::Events, timeout),
            };
        }
        for (index, event) in (0..).zip(events.drain(..count as usize)) {
            call.thread.write_words(into + index * EVENT_BYTES, event)?;
        }
        Ok(Outcome::Return(count.cast_signed()))
    }
}
