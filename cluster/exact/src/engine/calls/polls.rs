//! Waits for several descriptors. The supervisor polls its copies, and lets the kernel make the
//! call once that cannot block, so it needs no model of `epoll`.

use nix::poll::PollFlags;
use syscalls::Sysno;

use super::descriptors::{Kind, is_ready};
use super::time::{Timeout, Unit};
use super::{Call, DONE, Handled, Outcome};
use crate::engine::threads::On;
use crate::engine::{NS_PER_MS, World};

/// More descriptors than this cannot be open.
const DESCRIPTORS_MAX: usize = 1 << 16;

/// Returns the argument with a call's timeout. It has milliseconds, or points to a time in this unit.
fn timeout_argument(call: &Call) -> (usize, Option<Unit>) {
    match Sysno::new(call.number as usize) {
        Some(Sysno::poll) => (2, None),
        Some(Sysno::ppoll) => (2, Some(Unit::Ns)),
        Some(Sysno::select) => (4, Some(Unit::Us)),
        Some(Sysno::pselect6) => (4, Some(Unit::Ns)),
        _ => (3, None),
    }
}

fn timeout(call: &Call) -> nix::Result<Timeout> {
    match timeout_argument(call) {
        (index, Some(unit)) => unit.timeout(call, index, None),
        (index, None) => {
            let ms = u64::try_from(call.int(index));
            Ok(ms.map_or(Timeout::Never, |ms| Timeout::After(ms * NS_PER_MS)))
        }
    }
}

/// Returns the signals that are blocked during a call, if it names them.
fn blocked_signals(call: &Call) -> nix::Result<Option<u64>> {
    let follow = |address| match address {
        0 => Ok(None),
        _ => call.thread.read_words(address).map(|[word]| Some(word)),
    };
    match Sysno::new(call.number as usize) {
        Some(Sysno::ppoll) => follow(call.args[3]),
        Some(Sysno::epoll_pwait) => follow(call.args[4]),
        Some(Sysno::pselect6) => follow(follow(call.args[5])?.unwrap_or(0)),
        _ => Ok(None),
    }
}

fn watched(call: &Call) -> nix::Result<Vec<(i32, PollFlags)>> {
    let count = |index: usize| (call.args[index] as u32 as usize).min(DESCRIPTORS_MAX);
    if call.is(Sysno::poll) || call.is(Sysno::ppoll) {
        let entries = call.thread.read(call.args[0], 8 * count(1))?;
        let entries = entries
            .as_chunks()
            .0
            .iter()
            .map(|[a, b, c, d, e, f, _, _]| {
                let events = PollFlags::from_bits_retain(i16::from_ne_bytes([*e, *f]));
                (i32::from_ne_bytes([*a, *b, *c, *d]), events)
            });
        return Ok(entries.filter(|(fd, _)| *fd >= 0).collect());
    }
    if !call.is(Sysno::select) && !call.is(Sysno::pselect6) {
        return Ok(vec![(call.int(0), PollFlags::POLLIN)]);
    }
    let mut watched = Vec::new();
    for (index, events) in [(1, PollFlags::POLLIN), (2, PollFlags::POLLOUT)] {
        if call.args[index] != 0 {
            let set = call.thread.read(call.args[index], count(0).div_ceil(8))?;
            let members = (0..count(0)).filter(|fd| set[fd / 8] >> (fd % 8) & 1 == 1);
            watched.extend(members.map(|fd| (fd as i32, events)));
        }
    }
    Ok(watched)
}

impl World {
    pub(super) fn poll(&mut self, call: &Call) -> Handled {
        let (timeout, (index, unit)) = (timeout(call)?, timeout_argument(call));
        if timeout == Timeout::After(0) {
            return Ok(Outcome::Run);
        }
        let has_expired = self.has_expired(call, timeout);
        let is_interrupted = self.thread(call.thread).may_have_signals
            && self.is_interrupted(call, blocked_signals(call)?);
        // Polled by the supervisor, an `epoll` would find its signalfd empty and forget the signal.
        if unit.is_none()
            && !is_interrupted
            && self.process(call.process).reads_signals
            && !self.thread(call.thread).progress.has_tried
            && self.pending_signals(call).is_some()
        {
            return call.with(index, 0).then(|_, _, result| match result {
                0 => Ok(Outcome::Again),
                _ => Ok(Outcome::Return(result)),
            });
        }
        let (mut copies, mut has_file) = (Vec::new(), false);
        for (fd, events) in watched(call)? {
            match self.kind(call, fd) {
                Ok(Kind::Signals) => {}
                Ok(Kind::Socket(_) | Kind::Other | Kind::Fuse) => {
                    copies.push((self.copy(call, fd)?, events));
                }
                Ok(_) => has_file |= !events.is_empty(),
                Err(_) => has_file = true,
            }
        }
        let is_over = is_interrupted || has_file || is_ready(&copies);
        match unit {
            _ if !is_over && !has_expired => self.wait_for(call, On::Descriptors(copies), timeout),
            None if is_over => Ok(Outcome::Run),
            None if !call.is(Sysno::poll) => DONE,
            None => call
                .with(index, 0)
                .then(|_, _, result| Ok(Outcome::Return(result))),
            Some(_) if timeout == Timeout::Never => Ok(Outcome::Run),
            Some(unit) => {
                // The kernel would write the real time that is left.
                let left_ns = self.left_ns(call, timeout).unwrap_or_default();
                call.thread
                    .write_words(call.args[index], unit.words(left_ns))?;
                match left_ns {
                    0 => Ok(Outcome::Run),
                    _ => call
                        .with(index, 0)
                        .then(|_, _, result| Ok(Outcome::Return(result))),
                }
            }
        }
    }
}
