//! What becomes of each system call. One that is not listed here is a gap.

pub(super) mod aio;
mod datagrams;
pub(super) mod descriptors;
mod disks;
pub(super) mod files;
pub(super) mod futexes;
mod machine;
mod options;
mod polls;
mod processes;
pub(super) mod signals;
mod sockets;
pub(super) mod time;
pub(super) mod timers;
mod transfers;

use std::collections::BTreeMap;

use basics::{Context, Result};
use nix::errno::Errno;
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule, TargetArch,
};
use syscalls::Sysno;

use super::World;
use super::kernel::{REQUEST, Tracee};
use super::threads::{On, Thread};
use descriptors::Kind;

/// A system call, as its thread made it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Call {
    pub thread: Tracee,
    pub process: Tracee,
    pub host: usize,
    pub number: u64,
    pub args: [u64; 6],
}

pub(super) enum Outcome {
    /// The kernel makes the call. It must not block.
    Run,
    /// The call is over, with this result.
    Return(i64),
    /// The kernel makes the call of this number and these arguments, which must not block. The
    /// function gets its result.
    Instead(u64, [u64; 6], Then),
    /// From such a function: the call would block, and is looked at again.
    Again,
    /// The thread waits, at most until this time.
    Wait(On, Option<u64>),
}

/// An error is the call's result.
pub(super) type Handled = Result<Outcome, Errno>;
pub(super) type Then = fn(&mut World, &Call, i64) -> Handled;
type Handler = fn(&mut World, &Call) -> Handled;

impl From<Errno> for Outcome {
    fn from(error: Errno) -> Self {
        Outcome::Return(-(error as i64))
    }
}

const DONE: Handled = Ok(Outcome::Return(0));

impl Call {
    /// Stands for the call of a thread that has made none.
    pub(crate) fn none(thread: Tracee, process: Tracee, host: usize) -> Self {
        let (number, args) = (libc::SYS_clone as u64, [0; 6]);
        Call {
            thread,
            process,
            host,
            number,
            args,
        }
    }

    pub(crate) fn of(thread: &Thread) -> Self {
        let it = &thread.registers;
        Call {
            number: it.orig_rax,
            args: [it.rdi, it.rsi, it.rdx, it.r10, it.r8, it.r9],
            ..Call::none(thread.id, thread.process, thread.host)
        }
    }

    pub(crate) fn name(&self) -> String {
        match Sysno::new(self.number as usize) {
            Some(known) => known.name().to_owned(),
            None if self.number == REQUEST => "a request to the supervisor".to_owned(),
            None => format!("system call {}", self.number),
        }
    }

    fn is(&self, name: Sysno) -> bool {
        self.number == name as u64
    }

    /// Returns an argument that is an `int`.
    fn int(&self, index: usize) -> i32 {
        self.args[index] as i32
    }

    /// Lets the kernel make the call, and then this function.
    fn then(&self, then: Then) -> Handled {
        Ok(Outcome::Instead(self.number, self.args, then))
    }

    /// Returns the call with one argument changed.
    fn with(mut self, index: usize, value: u64) -> Self {
        self.args[index] = value;
        self
    }
}

enum Handling {
    /// It cannot block, and tells nothing of time or chance. The filter lets it pass.
    Free,
    /// It does not end a step.
    Quiet(Handler),
    Step(Handler),
    /// It fails with an error that programs expect of some kernels.
    Refused(Errno),
    Unknown,
}

#[rustfmt::skip]
fn handling(name: Sysno) -> Handling {
    use Handling::{Free, Quiet, Refused, Step, Unknown};
    use Sysno::*;
    match name {
        // Memory.
        mmap | mprotect | munmap | brk | mremap | madvise | msync | mincore | mlock | mlock2
        | munlock | mlockall | munlockall | membarrier | mbind | get_mempolicy | set_mempolicy
        | pkey_alloc | pkey_free | pkey_mprotect | memfd_create | shmget | shmat | shmdt | shmctl
        | semget | semctl => Free,
        // Processes. Their births and programs are events.
        clone | clone3 | fork | vfork | execve | execveat | getpid | gettid | getppid | getpgid
        | getpgrp | setpgid | getsid | setsid | pidfd_open | prctl | arch_prctl | personality
        | set_tid_address | set_robust_list | get_robust_list | getrlimit | setrlimit | prlimit64
        | getpriority | setpriority | ioprio_get | ioprio_set | sched_getparam | sched_setparam
        | sched_getscheduler | sched_setscheduler | sched_get_priority_max | sched_get_priority_min
        | getuid | geteuid | getgid | getegid | getresuid | getresgid | getgroups | setuid | setgid
        | setreuid | setregid | setresuid | setresgid | setfsuid | setfsgid | setgroups | capget
        | capset | umask | sethostname | seccomp => Free,
        rt_sigaction | rt_sigprocmask | rt_sigreturn | rt_sigpending | sigaltstack | clock_getres
        | restart_syscall => Free,
        // Files and descriptors.
        lseek | pread64 | preadv | preadv2 | copy_file_range | creat
        | truncate | ftruncate | fallocate | fadvise64 | readahead | sync_file_range | access
        | faccessat | faccessat2 | getcwd | chdir | fchdir | mkdir | mkdirat
        | rmdir | rename | renameat | renameat2 | link | linkat | unlink | unlinkat | symlink
        | symlinkat | mknod | mknodat | chmod | fchmod | fchmodat | chown | fchown | lchown
        | fchownat | utime | utimes | futimesat | utimensat | getxattr | lgetxattr | fgetxattr
        | setxattr | lsetxattr | fsetxattr | listxattr | llistxattr | flistxattr | removexattr
        | lremovexattr | fremovexattr | mount | umount2 | fsopen | fsconfig | fsmount | move_mount
        | chroot | dup | pipe | pipe2 | socketpair | eventfd | eventfd2 | epoll_create
        | epoll_create1 | epoll_ctl | timerfd_create | inotify_init | inotify_init1
        | inotify_add_watch | inotify_rm_watch => Free,

        open | openat => Quiet(World::open),
        pwrite64 | pwritev | pwritev2 => Quiet(World::write_at),
        stat | lstat | fstat | newfstatat => Quiet(files::stat),
        statfs | fstatfs => Quiet(files::statfs),
        getdents64 => Quiet(files::list),
        readlink | readlinkat => Quiet(files::read_link),
        close | dup2 | dup3 | close_range => Quiet(World::close),
        fsync | fdatasync | syncfs | sync => Step(World::sync),
        io_setup | io_destroy | io_submit | io_getevents => Step(World::aio),
        // Only for a lock that waits. See `filter`.
        flock | fcntl => Step(World::lock),

        read | readv | recvfrom | recvmsg | recvmmsg => Step(World::receive),
        write | writev | sendto | sendmsg | sendmmsg => Step(World::send),
        poll | ppoll | select | pselect6 | epoll_wait | epoll_pwait => Step(World::poll),
        futex => Step(World::futex),

        socket => Quiet(World::socket),
        getsockname | getpeername => Quiet(World::socket_address),
        setsockopt => Quiet(World::set_option),
        getsockopt => Quiet(World::get_option),
        ioctl => Quiet(World::ioctl),
        bind => Step(World::bind),
        listen => Step(World::listen),
        accept | accept4 => Step(World::accept),
        connect => Step(World::connect),
        shutdown => Step(World::shutdown),

        clock_gettime | gettimeofday | time | times | getrusage => Step(World::tell_time),
        nanosleep | clock_nanosleep | sched_yield => Step(World::sleep),
        alarm | setitimer | getitimer => Step(World::alarm),
        timer_create => Step(World::create_timer),
        timer_settime | timer_gettime | timer_getoverrun | timer_delete => Step(World::use_timer),
        timerfd_settime | timerfd_gettime => Step(World::use_timerfd),

        kill | tkill | tgkill | rt_sigqueueinfo | rt_tgsigqueueinfo | pidfd_send_signal => Step(World::kill),
        pause | rt_sigsuspend | rt_sigtimedwait => Step(World::await_signal),
        signalfd | signalfd4 => Quiet(World::signalfd),
        exit | exit_group => Step(World::exit),
        wait4 | waitid => Step(World::await_child),
        unshare | setns => Quiet(processes::change_host),

        getrandom => Quiet(World::getrandom),
        uname => Quiet(machine::uname),
        sysinfo | getcpu | sched_getaffinity | sched_setaffinity => Quiet(World::describe_machine),

        rseq | statx | openat2 | epoll_pwait2 | futex_waitv | io_uring_setup | userfaultfd
        | perf_event_open | bpf | adjtimex | clock_adjtime | fchmodat2 | sched_getattr | keyctl
        | landlock_create_ruleset | name_to_handle_at | map_shadow_stack | mseal => Refused(Errno::ENOSYS),
        // As for a user without the right. No program may move the machine's clock.
        clock_settime | settimeofday => Refused(Errno::EPERM),
        sendfile | splice | tee | vmsplice => Refused(Errno::EINVAL),
        _ => Unknown,
    }
}

/// Returns the filter that stops a thread before each call that the supervisor handles.
pub(super) fn filter() -> Result<BpfProgram> {
    let build = || {
        let free = Sysno::iter().filter(|it| matches!(handling(*it), Handling::Free));
        let mut passed = BTreeMap::from_iter(free.map(|it| (it as i64, Vec::new())));
        let has = |index, comparison, value: i32| {
            SeccompCondition::new(index, SeccompCmpArgLen::Dword, comparison, value as u64)
        };
        let requests = options::FREE_REQUESTS
            .map(|request| SeccompRule::new(vec![has(1, SeccompCmpOp::Eq, request)?]));
        passed.insert(
            libc::SYS_ioctl,
            requests.into_iter().collect::<Result<_, _>>()?,
        );
        // These pass unless they would wait.
        let commands = [libc::F_SETLKW, libc::F_OFD_SETLKW].map(|it| has(1, SeccompCmpOp::Ne, it));
        let commands = commands.into_iter().collect::<Result<_, _>>()?;
        passed.insert(libc::SYS_fcntl, vec![SeccompRule::new(commands)?]);
        for number in [libc::SYS_epoll_wait, libc::SYS_epoll_pwait] {
            passed.insert(
                number,
                vec![SeccompRule::new(vec![has(3, SeccompCmpOp::Eq, 0)?])?],
            );
        }
        let (others, listed) = (SeccompAction::Trace(0), SeccompAction::Allow);
        BpfProgram::try_from(SeccompFilter::new(
            passed,
            others,
            listed,
            TargetArch::x86_64,
        )?)
    };
    build().or_failed("failed to build the filter of system calls")
}

fn handling_of(call: &Call) -> Handling {
    match Sysno::new(call.number as usize) {
        Some(name) => handling(name),
        None if call.number == REQUEST => Handling::Step(World::request),
        // It is newer than any that programs may rely on.
        None => Handling::Refused(Errno::ENOSYS),
    }
}

impl World {
    pub(super) fn is_quiet(&mut self, call: &Call) -> bool {
        match handling_of(call) {
            Handling::Step(_) if call.is(Sysno::read) || call.is(Sysno::readv) => {
                matches!(
                    self.descriptor(call, 0),
                    Ok(Kind::File | Kind::Setting | Kind::Random)
                )
            }
            Handling::Step(_) if call.is(Sysno::write) => {
                self.descriptor(call, 0) == Ok(Kind::Setting)
            }
            Handling::Step(_) | Handling::Unknown => false,
            Handling::Free | Handling::Quiet(_) | Handling::Refused(_) => true,
        }
    }

    pub(super) fn dispatch(&mut self, call: &Call) -> Handled {
        match handling_of(call) {
            Handling::Free => Ok(Outcome::Run),
            Handling::Quiet(handler) | Handling::Step(handler) => handler(self, call),
            Handling::Refused(error) => self.refuse(call.name(), error),
            Handling::Unknown => self.gap(call, call.name()),
        }
    }

    fn refuse(&mut self, what: String, error: Errno) -> Handled {
        self.journal.record.shortfalls.refused.insert(what);
        Err(error)
    }

    fn gap(&mut self, call: &Call, what: String) -> Handled {
        self.note_gap(call, what);
        Err(Errno::ENOSYS)
    }
}
