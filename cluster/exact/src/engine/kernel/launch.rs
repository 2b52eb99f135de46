//! Gives the first program the same surroundings on every machine, and starts it traced.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::fd::AsRawFd;
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::sched::{CpuSet, sched_setaffinity};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};
use nix::sys::stat::{Mode, umask};
use nix::unistd::{ForkResult, Pid, fork, setsid};
use seccompiler::BpfProgram;

use super::Tracee;
use crate::request::VARIABLE;
use crate::{FOLDER, Settings};

/// The interval at which the supervisor looks at a thread that does not stop.
const TICK_US: i64 = 10_000;

/// The stack's limit moves every mapping, and programs size their tables by that of files.
const LIMITS: [(Resource, u64); 2] = [
    (Resource::RLIMIT_STACK, 8 << 20),
    (Resource::RLIMIT_NOFILE, 4_096),
];

const VARIABLES: [(&str, &str); 6] = [
    (VARIABLE, "1"),
    ("HOME", "/dev/shm/home"),
    ("TMPDIR", "/dev/shm/tmp"),
    ("TZ", "UTC"),
    // The first run would differ from those that find its files.
    ("PYTHONDONTWRITEBYTECODE", "1"),
    // Hides RDRAND and RDSEED from OpenSSL, also where `cpuid` cannot be made to fault.
    ("OPENSSL_ia32cap", "~0x4000000000000000:~0x40000"),
];

/// Moves this process to its processor, and mounts the folders that programs see.
pub(crate) fn prepare(settings: &Settings) -> io::Result<()> {
    if let Some(processor) = settings.processor {
        let mut one = CpuSet::new();
        one.set(processor)?;
        sched_setaffinity(Pid::from_raw(0), &one)?;
    }
    let (_, files_max) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, files_max, files_max)?;
    // The folder may lie in what is about to be covered.
    let folder = File::open(&settings.folder)?;
    let (none, tmpfs) = (None::<&str>, Some("tmpfs"));
    fs::create_dir_all("/dev/shm")?;
    mount(tmpfs, "/dev/shm", tmpfs, MsFlags::MS_NOSUID, none)?;
    // Nodes may run as other users.
    umask(Mode::empty());
    [FOLDER, VARIABLES[1].1, VARIABLES[2].1]
        .iter()
        .try_for_each(fs::create_dir_all)?;
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    let source = format!("/proc/self/fd/{}", folder.as_raw_fd());
    Ok(mount(
        Some(&*source),
        FOLDER,
        none,
        MsFlags::MS_BIND | MsFlags::MS_REC,
        none,
    )?)
}

/// Starts the first program, which runs up to its first stop. This process must have one thread.
pub(crate) fn launch(
    settings: &Settings,
    mut program: Command,
    filter: BpfProgram,
) -> io::Result<Tracee> {
    program
        .env_clear()
        .envs(VARIABLES)
        .envs(&settings.variables);
    let (mut gate, closed_once_traced) = io::pipe()?;
    // SAFETY: with one thread, the child may do whatever this process may.
    let child = match unsafe { fork() }? {
        ForkResult::Parent { child } => Tracee(child.as_raw()),
        ForkResult::Child => {
            drop(closed_once_traced);
            let confined = gate.read(&mut [0]).and_then(|_| confine(&filter));
            let error = confined.err().unwrap_or_else(|| program.exec());
            eprintln!("failed to start a traced program: {error}");
            std::process::exit(1);
        }
    };
    child.seize()?;
    handle_signals()?;
    Ok(child)
}

fn confine(filter: &BpfProgram) -> io::Result<()> {
    // The terminal's signals come at real times.
    setsid()?;
    for (resource, limit) in LIMITS {
        let (_, max) = getrlimit(resource)?;
        setrlimit(resource, limit.min(max), limit.min(max))?;
    }
    // SAFETY: all take numbers only. No descriptor above 2 is used between here and `exec`.
    unsafe {
        libc::syscall(
            libc::SYS_close_range,
            3,
            u32::MAX,
            libc::CLOSE_RANGE_CLOEXEC,
        );
        Errno::result(libc::personality(libc::ADDR_NO_RANDOMIZE as _))?;
        Errno::result(libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV as u64))?;
    }
    seccompiler::apply_filter(filter).map_err(io::Error::other)
}

/// Makes ticks and stops interrupt a wait. The command outside handles Ctrl-C.
fn handle_signals() -> nix::Result<()> {
    extern "C" fn interrupt(_: i32) {}
    let (interrupts, ignored) = (SigHandler::Handler(interrupt), SigHandler::SigIgn);
    for (signal, handler) in [
        (Signal::SIGALRM, interrupts),
        (Signal::SIGCHLD, interrupts),
        (Signal::SIGINT, ignored),
        (Signal::SIGTERM, ignored),
        (Signal::SIGHUP, ignored),
    ] {
        let action = SigAction::new(handler, SaFlags::empty(), SigSet::empty());
        // SAFETY: the handler does nothing.
        unsafe { sigaction(signal, &action) }?;
    }
    SigSet::from(Signal::SIGCHLD).thread_block()?;
    let every = [0, TICK_US, 0, TICK_US];
    // SAFETY: the kernel reads the four words of an `itimerval`.
    let set = unsafe { libc::syscall(libc::SYS_setitimer, libc::ITIMER_REAL, &every, 0) };
    Errno::result(set).map(drop)
}
