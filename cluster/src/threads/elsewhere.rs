//! Breakpoints are set only on x86-64.

use faults::Unavailable;
use faults::evidence::HeldThread;
use faults::target::Snare;
use nix::unistd::Pid;

pub(super) enum Trap {}

impl Trap {
    pub(super) fn set(_: Pid, _: &Snare) -> std::io::Result<Option<Trap>> {
        Err(std::io::ErrorKind::Unsupported.into())
    }

    pub(super) fn has_caught(&self) -> bool {
        match *self {}
    }

    pub(super) fn remove(self) -> Option<HeldThread> {
        match self {}
    }
}

pub(super) fn check(_: Pid) -> Result<(), Unavailable> {
    Err(Unavailable {
        cause: "Whitewater sets breakpoints only on x86-64".into(),
        remedy: "run on such a machine".into(),
    })
}
