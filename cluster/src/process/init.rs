//! The init of a PID namespace or process tree. It starts programs, reaps orphans, and exits with
//! the programs.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command};

use nix::sys::signal::{SigSet, SigmaskHow, Signal, kill, sigprocmask};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use tracing::{debug, warn};

use crate::process::hold;
use crate::process::orders::{Order, Orders};
use crate::raft_trace;
use crate::sdk::{self, Turnstile};

/// A request sent to the init by a signal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Request {
    /// SIGTERM: meant for the program.
    Terminate,
    /// SIGHUP: the parent is gone.
    HangUp,
}

/// How a program begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Begin {
    /// At once.
    Running,
    /// Stopped as by SIGSTOP before its first instruction.
    Stopped,
}

/// Runs these programs as the only direct children. Returns when the first exits or, after SIGTERM,
/// when all have exited.
///
/// The result is the first program's exit code in order of exit, or 128 + the number of the signal
/// that killed it. `on_request` handles signals to the init and gets the running pids.
pub(crate) fn run(
    programs: &mut [Command],
    begin: Begin,
    orders: Option<&Orders>,
    on_request: impl Fn(Request, &[Pid]),
) -> io::Result<u8> {
    // Blocked before the child exists, so that none of its signals is missed.
    let mut signals = SigSet::empty();
    signals.add(Signal::SIGCHLD);
    signals.add(Signal::SIGTERM);
    signals.add(Signal::SIGHUP);
    signals.add(Signal::SIGIO);
    sigprocmask(SigmaskHow::SIG_BLOCK, Some(&signals), None)?;
    let unblock = || Ok(SigSet::empty().thread_set_mask()?);
    let (mut running, mut turnstiles) = (Vec::new(), BTreeMap::new());
    for (at, program) in programs.iter_mut().enumerate() {
        // SAFETY: between fork and exec the closure makes one system call (rt_sigprocmask), which is
        // async-signal-safe; it allocates nothing and takes no lock.
        unsafe { program.pre_exec(unblock) };
        if begin == Begin::Stopped {
            hold::stop_at_exec(program);
        }
        running.push(start(program, at, begin, &mut turnstiles)?);
    }
    let mut started = running.clone();
    let (mut first_code, mut is_terminating) = (None, false);
    loop {
        if let Some(code) = reap(&mut running)? {
            first_code.get_or_insert(code);
        }
        if let Some(code) = first_code
            && (running.is_empty() || !is_terminating)
        {
            return Ok(code);
        }
        let act = |order, at: usize| {
            let (Some(program), Some(last)) = (programs.get_mut(at), started.get_mut(at)) else {
                return Ok(None);
            };
            let pid = Some(*last).filter(|it| running.contains(it));
            match (order, pid) {
                (Order::Release, _) => running.retain(|it| it != last),
                (Order::Start, None) if !is_terminating => {
                    *last = start(program, at, begin, &mut turnstiles)?;
                    kill(*last, Signal::SIGCONT)?;
                    running.push(*last);
                    return Ok(Some(*last));
                }
                _ => {}
            }
            Ok(pid)
        };
        orders.map_or(Ok(()), |it| it.follow(act))?;
        match signals.wait()? {
            Signal::SIGTERM => {
                is_terminating = true;
                on_request(Request::Terminate, &running);
            }
            Signal::SIGHUP => on_request(Request::HangUp, &running),
            Signal::SIGIO => turnstiles.retain(|_, turnstile| {
                let turned = turnstile.turn();
                turned
                    .inspect_err(|error| warn!(%error, "the SDK's file is shared from now on"))
                    .is_ok()
            }),
            _ => {}
        }
    }
}

fn start(
    program: &mut Command,
    at: usize,
    begin: Begin,
    turnstiles: &mut BTreeMap<usize, Turnstile>,
) -> io::Result<Pid> {
    let name = program.get_program().display().to_string();
    let cannot_run = |error| io::Error::other(format!("cannot run {name}: {error}"));
    let turnstile = sdk::renew(program, at).map_err(cannot_run)?;
    turnstiles.extend(turnstile.map(|it| (at, it)));
    raft_trace::offer(program, at == 0).map_err(cannot_run)?;
    let pid = pid_of(&program.spawn().map_err(cannot_run)?);
    if begin == Begin::Stopped {
        hold::leave_stopped(pid)?;
    }
    debug!(%pid, program = name, "started");
    Ok(pid)
}

/// Forwards SIGTERM to the programs.
pub(crate) fn forward_terminate(request: Request, running: &[Pid]) {
    if request == Request::Terminate {
        for program in running {
            // A program that is gone already needs no signal.
            let _ = kill(*program, Signal::SIGTERM);
        }
    }
}

/// Converts a wait status to an exit code, as shells do.
pub(crate) fn exit_code(status: WaitStatus) -> Option<u8> {
    match status {
        WaitStatus::Exited(_, code) => Some((code & 0xff) as u8),
        WaitStatus::Signaled(_, signal, _) => Some(128 + (signal as i32 & 0x7f) as u8),
        _ => None,
    }
}

/// Reaps all exited children. Returns the exit code of the first one that is in `running`.
fn reap(running: &mut Vec<Pid>) -> nix::Result<Option<u8>> {
    let mut first_code = None;
    loop {
        match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::StillAlive) | Err(nix::errno::Errno::ECHILD) => return Ok(first_code),
            Ok(status) => {
                let (Some(pid), Some(code)) = (status.pid(), exit_code(status)) else {
                    continue;
                };
                if let Some(at) = running.iter().position(|program| *program == pid) {
                    debug!(%pid, code, "a program has exited");
                    running.remove(at);
                    first_code.get_or_insert(code);
                }
            }
            Err(nix::errno::Errno::EINTR) => {}
            Err(error) => return Err(error),
        }
    }
}

pub(crate) fn pid_of(child: &Child) -> Pid {
    // Linux pids fit an i32 (PID_MAX_LIMIT is 2^22).
    Pid::from_raw(child.id() as i32)
}
