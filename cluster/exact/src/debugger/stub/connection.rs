//! The socket to gdb. `gdbstub` reads and writes single bytes, so both ways are buffered.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::rc::Rc;

use nix::poll::{PollFd, PollFlags, poll};

use crate::debugger::Replays;

/// How often a wait for gdb looks whether the command is to end.
const POLL_MS: u8 = 100;

pub(super) struct Connection {
    socket: Rc<File>,
    input: VecDeque<u8>,
    output: Vec<u8>,
}

impl Connection {
    pub(crate) fn new(socket: File) -> Self {
        Connection {
            socket: Rc::new(socket),
            input: VecDeque::new(),
            output: Vec::new(),
        }
    }

    /// Returns a function that tells whether gdb has sent more, or has hung up.
    pub(crate) fn input_probe(&self) -> impl Fn() -> bool + use<> {
        let socket = Rc::clone(&self.socket);
        move || has_input(&socket, 0)
    }

    /// `gdbstub` leaves `vKill` unanswered, which gdb reports as an error.
    pub(crate) fn confirm_kill(&mut self) {
        let _ = (&*self.socket).write_all(b"$OK#9a");
    }

    /// Returns `None` once gdb has hung up, or the command is to end.
    pub(crate) fn read(&mut self, replays: &dyn Replays) -> Option<u8> {
        if self.input.is_empty() {
            while !has_input(&self.socket, POLL_MS) {
                if replays.is_cancelled() {
                    return None;
                }
            }
            let mut bytes = [0; 4096];
            let length = (&*self.socket).read(&mut bytes).ok()?;
            self.input.extend(&bytes[..length]);
        }
        self.input.pop_front()
    }
}

fn has_input(socket: &File, timeout_ms: u8) -> bool {
    poll(
        &mut [PollFd::new(socket.as_fd(), PollFlags::POLLIN)],
        timeout_ms,
    ) == Ok(1)
}

impl gdbstub::conn::Connection for Connection {
    type Error = io::Error;

    fn write(&mut self, byte: u8) -> io::Result<()> {
        self.output.push(byte);
        // No flush follows the acknowledgement of a packet that resumes.
        if self.output == b"+" {
            self.flush()
        } else {
            Ok(())
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        (&*self.socket).write_all(&std::mem::take(&mut self.output))
    }
}
