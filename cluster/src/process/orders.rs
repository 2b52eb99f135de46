//! Lets the controller act on one program below an init, which otherwise ends with any of them.

use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use nix::sys::signal::Signal;
use nix::unistd::Pid;
use strum::FromRepr;

use super::watched::Watched;

/// How long an init may take to answer. It may have to start a program first.
const ANSWER_LIMIT: Duration = Duration::from_secs(10);

/// What the init is to do with a program. It answers with the program's pid, if it has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, FromRepr)]
#[repr(u8)]
pub(crate) enum Order {
    /// Nothing.
    Find,
    /// Run on when it exits.
    Release,
    /// Start it, unless it runs.
    Start,
}

/// One end of the line between the controller and an init.
#[derive(Debug)]
pub(crate) struct Orders(UnixStream);

impl Orders {
    /// Returns the controller's end, and the one that the init inherits.
    pub(crate) fn pair() -> io::Result<(Self, OwnedFd)> {
        let (ours, theirs) = UnixStream::pair()?;
        ours.set_read_timeout(Some(ANSWER_LIMIT))?;
        theirs.set_nonblocking(true)?;
        Ok((Orders(ours), theirs.into()))
    }

    pub(crate) fn inherited(end: OwnedFd) -> Self {
        Orders(end.into())
    }

    /// Gives an order about the program at this index. Returns its pid as the init sees it.
    pub(crate) fn give(
        &self,
        init: &Watched,
        order: Order,
        program: u8,
    ) -> io::Result<Option<Pid>> {
        (&self.0).write_all(&[order as u8, program])?;
        // The init waits only for signals. This one is harmless even before it does.
        init.signal(Signal::SIGCHLD)?;
        let mut pid = [0; 4];
        (&self.0).read_exact(&mut pid)?;
        Ok(Some(Pid::from_raw(i32::from_ne_bytes(pid))).filter(|it| it.as_raw() > 0))
    }

    /// Carries out the orders that have come, without waiting for more.
    pub(crate) fn follow(
        &self,
        mut act: impl FnMut(Order, usize) -> io::Result<Option<Pid>>,
    ) -> io::Result<()> {
        let mut message = [0; 2];
        while (&self.0).read_exact(&mut message).is_ok()
            && let Some(order) = Order::from_repr(message[0])
        {
            let pid = act(order, message[1].into())?;
            // If the controller has died, the init must live on to kill its descendants.
            let _ = (&self.0).write_all(&pid.map_or(0, Pid::as_raw).to_ne_bytes());
        }
        Ok(())
    }
}
