//! The clock that programs read without a stop: a page of code and a page of numbers, which the
//! supervisor shares with them. Their vDSO jumps there.

use std::arch::global_asm;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::sync::atomic::{AtomicU64, Ordering};

use nix::errno::Errno;

/// Where programs have the two pages: below where any of them is loaded.
pub(crate) const ADDRESS: u64 = 0x10_0000;
const PAGE_BYTES: u64 = 4096;
pub(crate) const BYTES: u64 = 2 * PAGE_BYTES;

/// Room after the numbers, for an argument that the supervisor puts into a call.
pub(crate) const SCRATCH: u64 = ADDRESS + PAGE_BYTES + 64;

/// The offsets of the functions.
pub(crate) const CLOCK_GETTIME: u64 = 0;
pub(crate) const GETTIMEOFDAY: u64 = 128;
pub(crate) const TIME: u64 = 256;
const CODE_BYTES: usize = 384;

/// Further reads within one step are system calls, so that a loop that watches the clock yields.
const READS_MAX: u64 = 200;

// The numbers are the count of reads, and for each clock its time and what a read adds.
global_asm!(
    ".pushsection .rodata",
    ".macro whitewater_read_clock",
    "mov rax, qword ptr [{numbers}]",
    "cmp rax, {reads_max}",
    "jae 9f",
    "inc rax",
    "mov qword ptr [{numbers}], rax",
    "imul rax, qword ptr [r8 + 8]",
    "add rax, qword ptr [r8]",
    "xor edx, edx",
    "mov ecx, 1000000000",
    "div rcx",
    ".endm",
    ".globl WHITEWATER_CLOCK_CODE",
    ".balign 128",
    "WHITEWATER_CLOCK_CODE:",
    // clock_gettime. Clocks 0 and 5 tell the time of day, and 1, 4, 6 and 7 the uptime.
    "cmp edi, 7",
    "ja 9f",
    "mov r8d, {numbers} + 8",
    "mov eax, 0x21",
    "bt eax, edi",
    "jc 2f",
    "add r8d, 16",
    "mov eax, 0xd2",
    "bt eax, edi",
    "jnc 9f",
    "2:",
    "whitewater_read_clock",
    "mov qword ptr [rsi], rax",
    "mov qword ptr [rsi + 8], rdx",
    "xor eax, eax",
    "ret",
    "9: mov eax, {clock_gettime}",
    "syscall",
    "ret",
    ".org WHITEWATER_CLOCK_CODE + {gettimeofday_at}",
    "test rdi, rdi",
    "jz 9f",
    "test rsi, rsi",
    "jnz 9f",
    "mov r8d, {numbers} + 8",
    "whitewater_read_clock",
    "mov qword ptr [rdi], rax",
    "mov eax, edx",
    "xor edx, edx",
    "mov ecx, 1000",
    "div ecx",
    "mov qword ptr [rdi + 8], rax",
    "xor eax, eax",
    "ret",
    "9: mov eax, {gettimeofday}",
    "syscall",
    "ret",
    ".org WHITEWATER_CLOCK_CODE + {time_at}",
    "mov r8d, {numbers} + 8",
    "whitewater_read_clock",
    "test rdi, rdi",
    "jz 2f",
    "mov qword ptr [rdi], rax",
    "2: ret",
    "9: mov eax, {time}",
    "syscall",
    "ret",
    ".org WHITEWATER_CLOCK_CODE + {code_bytes}",
    ".popsection",
    numbers = const ADDRESS + PAGE_BYTES,
    reads_max = const READS_MAX,
    clock_gettime = const libc::SYS_clock_gettime,
    gettimeofday = const libc::SYS_gettimeofday,
    time = const libc::SYS_time,
    gettimeofday_at = const GETTIMEOFDAY,
    time_at = const TIME,
    code_bytes = const CODE_BYTES,
);

// SAFETY: the assembly above defines so many bytes, and nothing writes them.
unsafe extern "C" {
    safe static WHITEWATER_CLOCK_CODE: [u8; CODE_BYTES];
}

/// The supervisor's view of one pair of pages.
pub(crate) struct Page(&'static [AtomicU64; 5]);

impl Page {
    /// Makes the file that programs map.
    pub(crate) fn create(path: &str) -> io::Result<Self> {
        let file = File::create_new(path)?;
        fs::set_permissions(path, Permissions::from_mode(0o666))?;
        file.set_len(BYTES)?;
        file.write_all_at(&WHITEWATER_CLOCK_CODE, 0)?;
        let (access, fd) = (libc::PROT_READ | libc::PROT_WRITE, file.as_raw_fd());
        let (anywhere, size) = (std::ptr::null_mut(), PAGE_BYTES as usize);
        // SAFETY: the mapping is new, aligned and never unmapped, and atomics may be shared.
        unsafe {
            match libc::mmap(anywhere, size, access, libc::MAP_SHARED, fd, size as _) {
                libc::MAP_FAILED => Err(Errno::last().into()),
                numbers => Ok(Page(&*numbers.cast())),
            }
        }
    }

    /// Sets the time of day and the uptime, each with what a read adds.
    pub(crate) fn set(&self, clocks: [[u64; 2]; 2]) {
        let numbers = [0].iter().chain(clocks.as_flattened());
        (self.0.iter().zip(numbers)).for_each(|(it, number)| it.store(*number, Ordering::Relaxed));
    }

    /// Returns how often a clock was read since then.
    pub(crate) fn reads(&self) -> u64 {
        self.0[0].load(Ordering::Relaxed).min(READS_MAX)
    }
}
