//! The init of one node: the hidden stage between the controller and the node's program.

use std::ffi::OsString;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::fcntl::{OFlag, open};
use nix::sched::{CloneFlags, unshare};
use nix::sys::prctl;
use nix::sys::signal::{SigHandler, Signal, signal};
use nix::sys::stat;
use nix::sys::wait::waitpid;
use nix::unistd::{chdir, getcwd, geteuid, getpid, sethostname, setsid, write};
use tracing::debug;

use crate::disk::mount::attach;
use crate::error::{CallContext, SystemCall};
use crate::mode::Mode;
use crate::node::spec::{NodeCommand, User};
use crate::node::{held_calls, temporary};
use crate::process::bundled::is_bundled;
use crate::process::init::{self, Begin, Request};
use crate::process::lifeline::{ChildEnd, Lifeline, inherit, inherited};
use crate::process::namespaces::{make_mounts_private, mount_proc};
use crate::process::orders::Orders;
use crate::process::scope::Scope;
use crate::process::stage::{StageError, parse_fd, stage_command};
use crate::process::uptime::Uptime;

/// The exit code for a program that could not be run, as in shells.
const CANNOT_RUN: u8 = 127;

const SANDBOX: &str = "sandbox";
const PLAIN: &str = "plain";
const RUNNING: &str = "running";
const STOPPED: &str = "stopped";
/// The user argument that keeps the current user.
const OWN_USER: &str = "-";
/// The prefix of a real `uid:gid` in the user argument.
const REAL_USER: &str = "=";
/// The disk argument of a node without a FUSE disk.
const NO_DISK: &str = "-";

/// The variable with the descriptor on which the init takes orders.
const ORDERS: &str = "WHITEWATER_INIT_ORDERS";
/// The variable with the descriptor that keeps the init's [listener](held_calls::serve) open.
const DEPOSIT: &str = "WHITEWATER_INIT_DEPOSIT";
/// Carries a program's own variables to the init, before its index and their names. Arguments would
/// show them to every user.
const OWN_VARIABLE: &str = "WHITEWATER_INIT_ENV_";
/// Stands among those for its working folder.
const WORKING_DIR: &str = "WHITEWATER_WORKING_DIR";

/// The command that starts the init of a node with these programs below it.
pub(crate) fn command(
    mode: Mode,
    lifeline: &Lifeline,
    begin: Begin,
    name: &str,
    disk: Option<&OwnedFd>,
    uptime: Uptime,
    programs: &[NodeCommand],
) -> io::Result<Command> {
    let mut command = stage_command("node")?;
    // The variables of a container are its image's, and meant for the node.
    for (name, _) in std::env::vars_os().filter(|_| !is_bundled()) {
        if basics::secrets::suggests_credential(&name.to_string_lossy()) {
            command.env_remove(name);
        }
    }
    let mount = disk.map_or(NO_DISK.into(), |mount| mount.as_raw_fd().to_string());
    command
        .arg(lifeline.child_fd().to_string())
        .arg(match mode {
            Mode::Sandbox => SANDBOX,
            Mode::Plain => PLAIN,
        })
        .arg(match begin {
            Begin::Running => RUNNING,
            Begin::Stopped => STOPPED,
        })
        .arg(name)
        .arg(mount)
        .arg(uptime.to_arg());
    for program in programs {
        let user = match program.user {
            None => OWN_USER.into(),
            Some(User::Mapped(user)) => user.to_string(),
            Some(User::Real(user, group)) => format!("{REAL_USER}{user}:{group}"),
        };
        command
            .arg(user)
            .arg((program.args.len() + 1).to_string())
            .arg(&program.program)
            .args(&program.args);
    }
    for (at, program) in programs.iter().enumerate() {
        if let Some(folder) = &program.folder {
            command.env(format!("{OWN_VARIABLE}{at}_{WORKING_DIR}"), folder);
        }
        for (name, value) in &program.env {
            command.env(format!("{OWN_VARIABLE}{at}_{}", name.display()), value);
            if at == 0 {
                command.env(name, value);
            }
        }
    }
    if matches!(mode, Mode::Plain) {
        // SIGHUP asks this init to end. Under `nohup` it would ignore one that comes while it starts.
        // SAFETY: between fork and exec the closure makes one system call (sigaction), which is
        // async-signal-safe, and it installs no handler.
        unsafe { command.pre_exec(|| Ok(signal(Signal::SIGHUP, SigHandler::SigDfl).map(drop)?)) };
    }
    lifeline.attach(&mut command);
    if let Some(mount) = disk {
        inherit(&mut command, mount.as_raw_fd());
    }
    Ok(command)
}

/// Makes the init take orders on this descriptor, which must stay open until it is started.
pub(crate) fn take_orders(command: &mut Command, orders: &OwnedFd) {
    connect(command, ORDERS, orders);
}

/// The same for the socket in which it deposits its listener.
pub(crate) fn use_deposit(command: &mut Command, deposit: &OwnedFd) {
    connect(command, DEPOSIT, deposit);
}

fn connect(command: &mut Command, variable: &str, end: &OwnedFd) {
    command.env(variable, end.as_raw_fd().to_string());
    inherit(command, end.as_raw_fd());
}

/// Returns the descriptor that [`connect`] has put into this variable.
fn connected(variable: &str) -> Result<Option<OwnedFd>, StageError> {
    match std::env::var_os(variable) {
        Some(fd) => Ok(Some(inherited(parse_fd(Some(&fd))?)?)),
        None => Ok(None),
    }
}

/// Gives each program its own variables and working folder.
fn hand_out_variables(programs: &mut [Command]) {
    for (carrier, value) in std::env::vars_os() {
        let own = carrier
            .to_str()
            .and_then(|it| it.strip_prefix(OWN_VARIABLE));
        if own.is_none() && carrier != ORDERS && carrier != DEPOSIT {
            continue;
        }
        for (at, program) in programs.iter_mut().enumerate() {
            program.env_remove(&carrier);
            match own.and_then(|it| it.strip_prefix(&format!("{at}_"))) {
                Some(WORKING_DIR) => program.current_dir(&value),
                Some(name) => program.env(name, &value),
                None => continue,
            };
        }
    }
}

/// Runs the node's programs and reaps orphans. Returns the exit code of the first to exit.
pub(crate) fn run(args: &[OsString]) -> Result<u8, StageError> {
    let [fd, mode, begin, name, disk, uptime, programs @ ..] = args else {
        return Err(StageError::usage(
            "a pipe, a mode, a beginning, a name, a disk, an uptime and programs",
        ));
    };
    let mut programs = read_programs(programs).ok_or_else(|| {
        StageError::usage("programs, each after its user and the count of its words")
    })?;
    let uptime = Uptime::from_arg(uptime)
        .ok_or_else(|| StageError::usage("an uptime as two numbers, MONOTONIC,BOOTTIME"))?;
    let begin = match begin == STOPPED {
        true => Begin::Stopped,
        false => Begin::Running,
    };
    let parent = ChildEnd::inherited(parse_fd(Some(fd))?)?;
    let disk = match disk == NO_DISK {
        true => None,
        false => Some(inherited(parse_fd(Some(disk))?)?),
    };
    let (orders, deposit) = (
        connected(ORDERS)?.map(Orders::inherited),
        connected(DEPOSIT)?,
    );
    hand_out_variables(&mut programs);
    let _named = tracing::debug_span!("node", name = %name.display()).entered();
    close_at_exec_from(3);
    if let Some(directory) = std::env::var_os(temporary::OWN_DIRECTORY) {
        temporary::remove_unpacked_libraries(directory.as_ref());
    }
    // Detach from the terminal. The controller handles Ctrl-C.
    setsid().call("begin a session")?;
    let outcome = if mode == SANDBOX {
        parent.tie(Signal::SIGKILL)?;
        drop(parent);
        set_up_namespaces(&name.to_string_lossy())?;
        uptime.enter()?;
        if let Some(disk) = disk {
            enter_disk(disk, deposit)?;
        }
        init::run(
            &mut programs,
            begin,
            orders.as_ref(),
            init::forward_terminate,
        )
    } else {
        prctl::set_child_subreaper(true).call("adopt orphans")?;
        parent.tie(Signal::SIGHUP)?;
        drop(parent);
        if let Some(disk) = disk {
            unshare(CloneFlags::CLONE_NEWNS).call("create a mount namespace")?;
            make_mounts_private()?;
            enter_disk(disk, deposit)?;
        }
        run_plain(&mut programs, begin, orders.as_ref())
    };
    outcome.map_err(|error| StageError {
        message: error.to_string(),
        code: CANNOT_RUN,
    })
}

/// Parses the commands from the arguments. Each is a user, a word count, and the words.
fn read_programs(mut words: &[OsString]) -> Option<Vec<Command>> {
    let mut programs = Vec::new();
    while let [user, count, rest @ ..] = words {
        let count: usize = count.to_str()?.parse().ok()?;
        let (program, rest) = rest.split_at_checked(count)?;
        let (name, args) = program.split_first()?;
        let mut command = Command::new(name);
        command.args(args);
        if user != OWN_USER {
            let user = user.to_str()?;
            match user.strip_prefix(REAL_USER) {
                Some(real) => {
                    let (user, group) = real.split_once(':')?;
                    command.uid(user.parse().ok()?).gid(group.parse().ok()?);
                }
                None => become_user(&mut command, user.parse().ok()?),
            }
        }
        programs.push(command);
        words = rest;
    }
    (words.is_empty() && !programs.is_empty()).then_some(programs)
}

/// Runs the program in a user namespace that maps `user` to root, so file ownership does not
/// change. Does nothing unless we are root.
fn become_user(command: &mut Command, user: u32) {
    if !geteuid().is_root() {
        return;
    }
    let map = format!("{user} 0 1");
    let enter = move || {
        unshare(CloneFlags::CLONE_NEWUSER)?;
        for (file, text) in [
            (c"/proc/self/setgroups", "deny"),
            (c"/proc/self/gid_map", &map),
            (c"/proc/self/uid_map", &map),
        ] {
            let fd = open(file, OFlag::O_WRONLY, stat::Mode::empty())?;
            write(&fd, text.as_bytes())?;
        }
        Ok(())
    };
    // SAFETY: between fork and exec the closure makes system calls only (unshare, open, write, close),
    // which are async-signal-safe; it allocates nothing and takes no lock.
    unsafe { command.pre_exec(enter) };
}

/// Gives the node its own host name and /proc. This process is PID 1 of the node's namespace, so
/// the kernel kills all others when it exits.
fn set_up_namespaces(name: &str) -> Result<(), SystemCall> {
    unshare(CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWUTS)
        .call("create mount and UTS namespaces")?;
    make_mounts_private()?;
    mount_proc()?;
    sethostname(name).call("name the node's host")
}

/// Mounts the node's disk on its working directory, the data folder, and changes into it. The mount
/// leaves this namespace when its last process exits.
fn enter_disk(mount: OwnedFd, deposit: Option<OwnedFd>) -> Result<(), SystemCall> {
    let folder = getcwd().call("find the data directory")?;
    debug!(folder = %folder.display(), "attaching the disk");
    attach(mount, &folder)?;
    chdir(&folder).call("go to the node's disk")?;
    held_calls::serve(deposit).call("hold the node's calls")
}

/// Runs the programs without a PID namespace. This process must then kill its descendants itself:
/// when its program exits, and when the controller requests it or dies.
fn run_plain(programs: &mut [Command], begin: Begin, orders: Option<&Orders>) -> io::Result<u8> {
    let tie = || prctl::set_pdeathsig(Signal::SIGKILL).map_err(io::Error::from);
    for command in &mut *programs {
        // SAFETY: between fork and exec the closure makes one system call (prctl), which is
        // async-signal-safe; it allocates nothing and takes no lock.
        unsafe { command.pre_exec(tie) };
    }
    let below = Scope::Descendants { init: getpid() };
    let code = init::run(programs, begin, orders, |request, running| match request {
        Request::Terminate => init::forward_terminate(request, running),
        Request::HangUp => drop(below.kill_all()),
    })?;
    below.kill_all()?;
    // All descendants are killed and reparented to us, so this loop reaps them all.
    while waitpid(None, None).is_ok_and(|_| true) {}
    Ok(code)
}

/// Keeps descriptors that leaked into this process from reaching the node's program. On kernels
/// before 5.11 they stay open, which is harmless.
fn close_at_exec_from(first: RawFd) {
    let flag = libc::CLOSE_RANGE_CLOEXEC;
    // SAFETY: only marks descriptors for closing at the next exec; none is closed now.
    unsafe { libc::syscall(libc::SYS_close_range, first, libc::c_uint::MAX, flag) };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_arguments_are_a_usage_error() {
        for count in 0..7 {
            let args = vec![OsString::from("7"); count];
            assert_eq!(run(&args).unwrap_err().code, 2);
        }
        let args = ["zero", SANDBOX, RUNNING, "n1", NO_DISK, "0,0", "true"].map(OsString::from);
        assert_eq!(run(&args).unwrap_err().code, 2);
    }
}
