//! Timers that send a signal or make a descriptor readable.

use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::poll::PollFlags;
use syscalls::Sysno;

use super::descriptors::is_ready;
use super::time::{Timeout, Unit, clock_of};
use super::{Call, DONE, Handled, Outcome};
use crate::engine::kernel::Tracee;
use crate::engine::{NS_PER_S, World};

/// The `si_code` of a timer's signal.
const SI_TIMER: i32 = -2;

/// A faster timer would leave no time for anything else.
const INTERVAL_NS_MIN: u64 = 100_000;

/// The timers of all processes. They count true time.
#[derive(Default)]
pub(crate) struct Timers {
    all: BTreeMap<(Tracee, Name), Timer>,
    made: i32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Name {
    /// Of setitimer(2), by its kind.
    Interval(i32),
    /// Of timer_create(2).
    Posix(i32),
    Descriptor(i32),
}

struct Timer {
    clock: i32,
    action: Action,
    at_ns: Option<u64>,
    interval_ns: u64,
}

enum Action {
    Nothing,
    /// Sends this signal and value to the process, or to one thread.
    Signal(i32, u64, Option<Tracee>),
    /// Lets a real timerfd expire, which is never set otherwise.
    Expire(Rc<OwnedFd>),
}

impl Name {
    pub(crate) fn survives_exec(self) -> bool {
        matches!(self, Name::Interval(_))
    }

    pub(crate) fn descriptor(self) -> Option<i32> {
        match self {
            Name::Descriptor(fd) => Some(fd),
            _ => None,
        }
    }
}

impl Timers {
    pub(crate) fn next_ns(&self) -> Option<u64> {
        self.all.values().filter_map(|it| it.at_ns).min()
    }

    pub(crate) fn forget(&mut self, process: Tracee, is_gone: impl Fn(Name) -> bool) {
        (self.all).retain(|(owner, name), _| *owner != process || !is_gone(*name));
    }

    fn make(&mut self, call: &Call, name: Name, clock: i32, action: Action) {
        self.all.entry((call.process, name)).or_insert(Timer {
            clock,
            action,
            at_ns: None,
            interval_ns: 0,
        });
    }
}

impl World {
    /// Returns whether any timer was due.
    pub(in crate::engine) fn fire_timers(&mut self) -> bool {
        let mut fired = Vec::new();
        for ((process, _), timer) in &mut self.timers.all {
            let Some(at_ns) = timer.at_ns.take_if(|it| *it <= self.now_ns) else {
                continue;
            };
            if timer.interval_ns > 0 {
                let interval_ns = timer.interval_ns.max(INTERVAL_NS_MIN);
                timer.at_ns = Some((at_ns + interval_ns).max(self.now_ns + 1));
            }
            match &timer.action {
                Action::Nothing => {}
                Action::Signal(signal, value, thread) => {
                    let head = [
                        *signal as u64,
                        u64::from(SI_TIMER.cast_unsigned()),
                        0,
                        *value,
                    ];
                    process.queue(*thread, *signal, head);
                }
                Action::Expire(fd) => {
                    // That takes an interrupt.
                    let is_set = Tracee::set_timer(fd, true).is_ok();
                    while is_set && !is_ready(&[(Rc::clone(fd), PollFlags::POLLIN)]) {}
                }
            }
            fired.push((*process, matches!(timer.action, Action::Signal(..))));
        }
        for (process, _) in fired.iter().filter(|(_, has_signalled)| *has_signalled) {
            self.notice_signals(*process, None);
        }
        !fired.is_empty()
    }

    /// Returns a timer's interval and what is left of it, and then gives it a new setting, if any.
    fn set_timer(
        &mut self,
        call: &Call,
        name: Name,
        new: Option<([u64; 2], bool)>,
    ) -> nix::Result<[u64; 2]> {
        let (key, now_ns) = ((call.process, name), self.now_ns);
        let clock = clock_of(self.timers.all.get(&key).ok_or(Errno::EINVAL)?.clock);
        let left_ns = match (new, clock) {
            // Nothing uses processor time here.
            (None | Some(([_, 0], _)), _) | (_, None) => None,
            (Some(([_, ns], true)), Some(clock)) => self.left_ns(call, Timeout::At(clock, ns)),
            (Some(([_, ns], false)), _) => Some(ns),
        };
        let timer = self.timers.all.get_mut(&key).ok_or(Errno::EINVAL)?;
        let old = [
            timer.interval_ns,
            timer.at_ns.map_or(0, |it| it.saturating_sub(now_ns).max(1)),
        ];
        if let Some(([interval_ns, _], _)) = new {
            (timer.interval_ns, timer.at_ns) = (interval_ns, left_ns.map(|it| now_ns + it));
        }
        Ok(old)
    }

    /// Does that with the settings that two pointers stand for. The first may be null.
    fn swap_timer(
        &mut self,
        call: &Call,
        name: Name,
        unit: Unit,
        at: [u64; 2],
        flags: i32,
    ) -> Handled {
        let read = |address| {
            let [a, b, c, d] = call.thread.read_words(address)?;
            let is_absolute = flags & libc::TIMER_ABSTIME != 0;
            nix::Result::Ok(([unit.parse([a, b])?, unit.parse([c, d])?], is_absolute))
        };
        let new = Some(at[0]).filter(|it| *it != 0).map(read).transpose()?;
        let [[a, b], [c, d]] = self.set_timer(call, name, new)?.map(|it| unit.words(it));
        call.thread.write_words(at[1], [a, b, c, d])?;
        DONE
    }

    pub(super) fn alarm(&mut self, call: &Call) -> Handled {
        let [first, second, third, ..] = call.args;
        let kind = if call.is(Sysno::alarm) {
            libc::ITIMER_REAL
        } else {
            call.int(0)
        };
        let clock = match kind {
            libc::ITIMER_REAL => libc::CLOCK_MONOTONIC,
            _ => libc::CLOCK_PROCESS_CPUTIME_ID,
        };
        let name = Name::Interval(kind);
        self.timers
            .make(call, name, clock, Action::Signal(libc::SIGALRM, 0, None));
        if call.is(Sysno::alarm) {
            let new = [0, u64::from(first as u32) * NS_PER_S];
            let [_, left_ns] = self.set_timer(call, name, Some((new, false)))?;
            return Ok(Outcome::Return(left_ns.div_ceil(NS_PER_S).cast_signed()));
        }
        let at = if call.is(Sysno::setitimer) {
            [second, third]
        } else {
            [0, second]
        };
        self.swap_timer(call, name, Unit::Us, at, 0)
    }

    pub(super) fn create_timer(&mut self, call: &Call) -> Handled {
        let id = self.timers.made;
        let [value, how, thread] = match call.args[1] {
            0 => [id as u64, libc::SIGALRM as u64, 0],
            event => call.thread.read_words(event)?,
        };
        let action = match (how >> 32) as i32 {
            libc::SIGEV_NONE => Action::Nothing,
            libc::SIGEV_THREAD_ID => {
                let thread = self.find(call.thread, thread as i32).ok_or(Errno::EINVAL)?;
                Action::Signal(how as i32, value, Some(thread.id))
            }
            _ => Action::Signal(how as i32, value, None),
        };
        call.thread.write(call.args[2], &id.to_ne_bytes())?;
        self.timers.made += 1;
        self.timers.make(call, Name::Posix(id), call.int(0), action);
        DONE
    }

    pub(super) fn use_timer(&mut self, call: &Call) -> Handled {
        let name = Name::Posix(call.int(0));
        match Sysno::new(call.number as usize) {
            Some(Sysno::timer_getoverrun) => DONE,
            Some(Sysno::timer_delete) => {
                let removed = self.timers.all.remove(&(call.process, name));
                removed.map_or(Err(Errno::EINVAL), |_| DONE)
            }
            other => self.get_or_set(call, name, other == Some(Sysno::timer_settime)),
        }
    }

    pub(super) fn use_timerfd(&mut self, call: &Call) -> Handled {
        let (fd, sets) = (call.int(0), call.is(Sysno::timerfd_settime));
        let name = Name::Descriptor(fd);
        if !self.timers.all.contains_key(&(call.process, name)) {
            let clock = call
                .thread
                .descriptor_fact(fd, "clockid:")
                .ok_or(Errno::EINVAL)?;
            let action = Action::Expire(self.copy(call, fd)?);
            self.timers.make(call, name, clock, action);
        }
        let outcome = self.get_or_set(call, name, sets)?;
        if sets {
            Tracee::set_timer(&*self.copy(call, fd)?, false)?;
        }
        Ok(outcome)
    }

    fn get_or_set(&mut self, call: &Call, name: Name, sets: bool) -> Handled {
        let [_, second, new, old, ..] = call.args;
        let at = if sets { [new, old] } else { [0, second] };
        self.swap_timer(call, name, Unit::Ns, at, call.int(1))
    }
}
