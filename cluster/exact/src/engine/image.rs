//! Takes real time and randomness out of a program before its first instruction.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;

use basics::{Error, Result};
use faults::Clock;
use nix::errno::Errno;
use object::read::elf::ElfFile64;
use object::{Endianness, Object, ObjectSymbol};

use super::kernel::ARCH_SET_CPUID;
use super::kernel::page::{self, Page};
use super::kernel::{Resume, Stop, Tracee};
use super::threads::Progress;
use super::{HOME, World};

/// The virtual time of reading a clock.
const READ_NS: u64 = 50;

/// `mov eax, NUMBER`, followed by three bytes of code.
const fn with_eax(number: u64, code: [u8; 3]) -> u64 {
    0xb8 | number << 8 | u64::from_le_bytes([0, 0, 0, 0, 0, code[0], code[1], code[2]])
}

const JUMP: [u8; 3] = [0xff, 0xe0, 0xcc];
const SYSCALL_AND_RETURN: [u8; 3] = [0x0f, 0x05, 0xc3];
const SYSCALL_AND_TRAP: [u8; 3] = [0x0f, 0x05, 0xcc];

/// The vDSO's functions, and what each begins with from now on.
const PATCHES: [(&str, u64); 5] = [
    (
        "__vdso_clock_gettime",
        with_eax(page::ADDRESS + page::CLOCK_GETTIME, JUMP),
    ),
    (
        "__vdso_gettimeofday",
        with_eax(page::ADDRESS + page::GETTIMEOFDAY, JUMP),
    ),
    ("__vdso_time", with_eax(page::ADDRESS + page::TIME, JUMP)),
    (
        "__vdso_getcpu",
        with_eax(libc::SYS_getcpu as u64, SYSCALL_AND_RETURN),
    ),
    // `mov rax, -ENOSYS; ret`, after which the C library makes the system call.
    ("__vdso_getrandom", 0xc3ff_ffff_dac0_c748),
];

/// What every program gets.
pub(super) struct Images {
    /// The first process has a clock page of its own, since it serves disks while others run.
    pages: [Page; 2],
    /// The patches, by their offsets in the vDSO.
    patches: Vec<(u64, u64)>,
}

impl Images {
    pub(crate) fn new() -> io::Result<Self> {
        let maps = fs::read_to_string("/proc/self/maps")?;
        let range = maps.lines().find(|it| it.ends_with("[vdso]")).map(|line| {
            let mut bounds = line.split(['-', ' ']).map(|it| u64::from_str_radix(it, 16));
            bounds.next().and_then(Result::ok).zip(bounds.next()?.ok())
        });
        let (begin, end) = range
            .flatten()
            .ok_or(io::Error::other("there is no vDSO"))?;
        let mut image = vec![0; (end - begin) as usize];
        File::open("/proc/self/mem")?.read_exact_at(&mut image, begin)?;
        let vdso = ElfFile64::<Endianness>::parse(&*image);
        let vdso = vdso.map_err(|error| io::Error::other(error.to_string()))?;
        let patches = PATCHES.iter().filter_map(|(name, code)| {
            let symbol = vdso.dynamic_symbols().find(|it| it.name() == Ok(name))?;
            Some((symbol.address(), *code))
        });
        Ok(Images {
            patches: patches.collect(),
            pages: [Page::create(&page_path(0))?, Page::create(&page_path(1))?],
        })
    }
}

fn page_path(index: usize) -> String {
    format!("{HOME}/clock{index}")
}

impl World {
    /// Sets the clocks that a thread is about to read. Returns the index of their page.
    pub(super) fn set_clock_page(&mut self, id: Tracee) -> usize {
        let call = self.thread(id).call;
        let index = self.process(call.process).page;
        let clocks = self.clocks(&call);
        let numbers = |it| [clocks.shown_ns(it, self.now_ns), clocks.pace(it, READ_NS)];
        self.images.pages[index].set([Clock::Realtime, Clock::Monotonic].map(numbers));
        index
    }

    /// Lets the time pass that the reads of a page have shown.
    pub(super) fn take_clock_reads(&mut self, index: usize) {
        if !self.is_serving {
            self.now_ns += self.images.pages[index].reads() * READ_NS;
        }
    }

    /// Prepares a process that has begun another program.
    pub(super) fn on_exec(&mut self, id: Tracee) -> Result<()> {
        let (index, first) = (usize::from(id != self.first), self.first);
        let process = self.process(id);
        (process.page, process.reads_signals) = (index, false);
        process.descriptors.clear();
        process.program = id.link("exe").into();
        self.thread(id).watchpoints.clear();
        self.timers.forget(id, |it| !it.survives_exec());
        self.return_memory(id);
        self.is_unsettled = true;
        self.journal.note_program(id, first);
        self.thread(id).progress = Progress::default();
        self.prepare_image(id, index).map_err(|error| {
            let program = id.link("exe");
            Error::failed(format!(
                "failed to give {program} the virtual clock: {error}"
            ))
            .with_hint("only 64-bit programs that see /dev/shm can run deterministically")
        })
    }

    fn prepare_image(&mut self, id: Tracee, index: usize) -> nix::Result<()> {
        id.resume(Resume::ToEndOfCall, 0);
        id.wait_through_ticks();
        let registers = id.registers();
        // The stack has a count, the arguments, a null, the variables, a null, and pairs of facts.
        let [count] = id.read_words(registers.rsp)?;
        let mut at = registers.rsp + 8 * (count + 2);
        while id.read_words(at)? != [0] {
            at += 8;
        }
        for at in (at + 8..).step_by(16) {
            match id.read_words(at)? {
                [libc::AT_NULL, _] => break,
                [libc::AT_RANDOM, address] => self.fill_randomly(id, address, 16)?,
                [libc::AT_SYSINFO_EHDR, vdso] => {
                    let mut patches = self.images.patches.iter();
                    patches.try_for_each(|(offset, code)| id.patch(vdso + offset, *code))?;
                }
                _ => {}
            }
        }
        let path = format!("{}\0", page_path(index));
        let path_at = registers.rsp - 256;
        id.write(path_at, path.as_bytes())?;
        let [code] = id.read_words(registers.rip)?;
        let mut call = |number: i64, args| {
            id.patch(registers.rip, with_eax(number as u64, SYSCALL_AND_TRAP))?;
            self.thread(id).registers = registers;
            self.run_patch(id, args)
        };
        let fd = call(libc::SYS_open, [path_at, libc::O_RDWR as u64, 0, 0, 0, 0])?;
        let access = (libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC) as u64;
        let flags = (libc::MAP_SHARED | libc::MAP_FIXED_NOREPLACE) as u64;
        call(
            libc::SYS_mmap,
            [page::ADDRESS, page::BYTES, access, flags, fd, 0],
        )?;
        call(libc::SYS_close, [fd, 0, 0, 0, 0, 0])?;
        // Not every machine can make `cpuid` fault.
        let _ = call(libc::SYS_arch_prctl, [ARCH_SET_CPUID, 0, 0, 0, 0, 0]);
        let thread = self.thread(id);
        (thread.registers, thread.is_changed) = (registers, true);
        id.patch(registers.rip, code)
    }

    /// Runs a thread through a patch that makes a call and traps. Returns the call's result.
    fn run_patch(&mut self, id: Tracee, args: [u64; 6]) -> nix::Result<u64> {
        let thread = self.thread(id);
        thread.set_call(u64::MAX, args);
        thread.flush();
        loop {
            id.resume(Resume::Freely, 0);
            match id.wait_through_ticks() {
                Stop::Signal(libc::SIGTRAP) => break,
                Stop::Signal(libc::SIGSEGV | libc::SIGILL) | Stop::Gone(_) => {
                    return Err(Errno::ENOEXEC);
                }
                Stop::Signal(signal) => thread.signal = signal,
                _ => {}
            }
        }
        match id.registers().rax.cast_signed() {
            error @ -4095..0 => Err(Errno::from_raw(-error as i32)),
            result => Ok(result.cast_unsigned()),
        }
    }
}
