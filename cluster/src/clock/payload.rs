//! The code that replaces a process's vDSO time functions, and its parameter page.
//!
//! The payload is position-independent machine code, assembled with this crate and never run by
//! it: its bytes are copied into a mapping of three pages in the target.
//!
//! | page | contents | access |
//! |---|---|---|
//! | 0 | the code | read, execute |
//! | 1 | [`Page`]: magic, original function bytes, clock parameters | read, write |
//! | 2 | the stack for injected calls that read the target's clock | read, write |
//!
//! The payload gets the true time from the system call, which cannot be redirected. It then
//! distorts the result with the parameters for the clock's class:
//!
//! ```text
//! shown = fake_base + (now − real_base) · rate / 2³²   (+ amplitude in a strobe's even halves)
//! shown = max(shown, floor)
//! ```
//!
//! `CLOCK_BOOTTIME` and `CLOCK_MONOTONIC_RAW` have other bases than `CLOCK_MONOTONIC`. Their lead is
//! subtracted first and added again last.
//!
//! We write the page only while every thread of the target is stopped. A thread may have stopped
//! mid-computation, so the payload retries if the page's sequence number has changed.

use std::mem::{offset_of, size_of};

use super::settings::ClockParams;

/// The size of a page.
pub(super) const PAGE_BYTES: u64 = 4096;

/// The length to which the code is padded. The assembler refuses longer code.
const CODE_BYTES: usize = 512;

/// The size of the whole mapping.
pub(super) const MAPPING_BYTES: u64 = 3 * PAGE_BYTES;

/// How many bytes of each time function are replaced.
pub(super) const PATCH_BYTES: usize = 12;

/// The functions that are redirected, in the order of [`Page::originals`] and of the entries.
pub(super) const FUNCTIONS: [&str; 3] =
    ["__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"];

/// The spacing of the entry points at the start of the code.
const ENTRY_BYTES: u64 = 16;

/// The index of the entry point that injected calls return to.
const RETURN_ENTRY: u64 = 3;

/// The system call at [`return_address`] that signals the return.
pub(super) const RETURN_SYSCALL: u64 = 39; // getpid, which needs no privileges

/// Marks a page as ours.
pub(super) const MAGIC: [u8; 16] = *b"whitewaterclock1";

/// The second page of the mapping.
#[repr(C)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Page {
    /// Incremented on every update of the page.
    pub sequence: u64,
    /// The generation of the node's clock settings that this process has.
    pub generation: u64,
    /// [`MAGIC`].
    pub magic: [u8; 16],
    /// The original first bytes of each function, rounded up to whole words for writing.
    pub originals: [[u8; 16]; 3],
    /// How far the clocks with ids 4 to 9 are ahead of `CLOCK_MONOTONIC`.
    pub leads_ns: [i64; 6],
    /// The parameters for the real-time clocks and for the monotonic clocks.
    pub params: [ClockParams; 2],
}

/// The offset of the clock parameters in the page.
const PARAMS_AT: usize = offset_of!(Page, params);

impl Page {
    /// Creates a page that records the functions' original bytes.
    pub(crate) fn new(originals: [[u8; 16]; 3]) -> Self {
        Page {
            sequence: 0,
            generation: 0,
            magic: MAGIC,
            originals,
            leads_ns: [0; 6],
            params: [ClockParams::TRUE; 2],
        }
    }

    pub(crate) fn to_bytes(self) -> [u8; size_of::<Page>()] {
        // SAFETY: the struct consists of integers without padding (asserted below), so each of its
        // bytes is initialised, and an array of bytes has no alignment.
        unsafe { std::mem::transmute(self) }
    }

    /// Decodes a page. Returns `None` if the magic does not match.
    pub(crate) fn from_bytes(bytes: [u8; size_of::<Page>()]) -> Option<Self> {
        // SAFETY: every pattern of bytes is a value of each of the struct's integers, and it has no
        // padding (asserted below).
        let page: Page = unsafe { std::mem::transmute(bytes) };
        (page.magic == MAGIC).then_some(page)
    }
}

const _: () = assert!(size_of::<ClockParams>() == 64 && PARAMS_AT == 128);
const _: () = assert!(size_of::<Page>() == 128 + 2 * 64);

/// The code, to be copied to the first page.
pub(super) fn code() -> &'static [u8] {
    unsafe extern "C" {
        #[link_name = "whitewater_clock_payload"]
        static CODE: [u8; CODE_BYTES];
    }
    // SAFETY: the assembly below defines the symbol with exactly this many read-only bytes.
    unsafe { &CODE }
}

/// Returns the entry point of a function in the payload at `mapping`.
pub(super) fn entry(mapping: u64, function: usize) -> u64 {
    mapping + ENTRY_BYTES * function as u64
}

/// Returns the return address for injected calls. The code there makes the system call
/// [`RETURN_SYSCALL`] with the function's result as its argument.
pub(super) fn return_address(mapping: u64) -> u64 {
    mapping + ENTRY_BYTES * RETURN_ENTRY
}

/// Encodes `movabs rax, target; jmp rax`, which reaches any address and clobbers only a
/// caller-saved register.
pub(super) fn jump_to(target: u64) -> [u8; PATCH_BYTES] {
    let mut patch = [0; PATCH_BYTES];
    patch[..2].copy_from_slice(&[0x48, 0xb8]);
    patch[2..10].copy_from_slice(&target.to_le_bytes());
    patch[10..].copy_from_slice(&[0xff, 0xe0]);
    patch
}

/// Returns the target if these bytes are a jump from `jump_to`.
pub(super) fn target_of(patch: &[u8]) -> Option<u64> {
    let target = patch.strip_prefix(&[0x48, 0xb8])?;
    let (target, rest) = target.split_first_chunk()?;
    rest.starts_with(&[0xff, 0xe0])
        .then_some(u64::from_le_bytes(*target))
}

// Register use, besides the psABI's arguments and results (AMD64, section 3.2):
//   r8 the page    r9 the true time    r10 the page's sequence number    r11 the distorted time
//   rcx the parameters of the clock's class    rbx half the strobe's period    rdi the clock's lead
core::arch::global_asm!(
    r#"
    .pushsection .rodata.whitewater_clock, "a", @progbits
    .balign 16
    .globl whitewater_clock_payload
    .hidden whitewater_clock_payload
whitewater_clock_payload:
    jmp 30f
    .balign {entry}
    jmp 60f
    .balign {entry}
    jmp 70f
    .balign {entry}

    // The return address of injected calls.
    mov rdi, rax
    mov eax, {return_syscall}
    syscall
    ud2
    .balign 16

    // int clock_gettime(clockid_t edi, struct timespec *rsi)
30: mov eax, {sys_clock_gettime}
    syscall
    test eax, eax
    jnz 39f
    cmp edi, 11
    ja 39f                          // clocks of CPU time and devices are left alone
    xor edx, edx
    mov eax, {class_realtime}
    bt eax, edi
    jc 31f
    mov edx, 64
    mov eax, {class_monotonic}
    bt eax, edi
    jnc 38f
31: push rbx
    lea r8, [rip + whitewater_clock_payload + {page}]
    lea rcx, [r8 + rdx + {params}]
    lea eax, [rdi - 4]
    lea rdi, [rcx + 56]             // no lead: the reserved zero in the parameters
    cmp eax, 5
    ja 35f
    lea rdi, [r8 + rax * 8 + {leads}]
35: imul r9, [rsi], 1000000000
    add r9, [rsi + 8]
32: mov r10, [r8]
    mov rax, r9
    sub rax, [rdi]
    sub rax, [rcx]                  // real_base
    imul qword ptr [rcx + 16]       // rate: rdx:rax
    shrd rax, rdx, 32
    add rax, [rcx + 8]              // fake_base
    mov r11, rax
    mov rbx, [rcx + 32]             // half of the strobe's period
    test rbx, rbx
    jz 33f
    mov rax, r9
    sub rax, [rdi]
    sub rax, [rcx + 24]             // strobe_base
    cqo
    idiv rbx
    test al, 1
    jnz 33f
    add r11, [rcx + 40]             // strobe_amplitude
33: cmp r11, [rcx + 48]             // floor
    cmovl r11, [rcx + 48]
    add r11, [rdi]
    cmp r10, [r8]
    jne 32b
    pop rbx
    mov rax, r11
    cqo
    mov ecx, 1000000000
    idiv rcx
    test rdx, rdx
    jns 34f
    add rdx, rcx
    dec rax
34: mov [rsi], rax
    mov [rsi + 8], rdx
38: xor eax, eax
39: ret

    // int gettimeofday(struct timeval *rdi, struct timezone *rsi)
60: test rdi, rdi
    jz 61f
    push rdi
    push rsi
    sub rsp, 24
    xor edi, edi
    mov rsi, rsp
    call 30b
    mov rax, [rsp + 8]
    xor edx, edx
    mov ecx, 1000
    div rcx
    mov rcx, [rsp]
    add rsp, 24
    pop rsi
    pop rdi
    mov [rdi], rcx
    mov [rdi + 8], rax
61: xor eax, eax
    test rsi, rsi
    jz 62f
    xor edi, edi                    // the time zone is the kernel's
    mov eax, {sys_gettimeofday}
    syscall
62: ret

    // time_t time(time_t *rdi)
70: push rdi
    sub rsp, 16
    xor edi, edi
    mov rsi, rsp
    call 30b
    mov rax, [rsp]
    add rsp, 16
    pop rdi
    test rdi, rdi
    jz 71f
    mov [rdi], rax
71: ret
    .org whitewater_clock_payload + {code}, 0xcc
    .popsection
    "#,
    entry = const ENTRY_BYTES,
    page = const PAGE_BYTES,
    code = const CODE_BYTES,
    leads = const offset_of!(Page, leads_ns),
    params = const PARAMS_AT,
    return_syscall = const RETURN_SYSCALL,
    sys_clock_gettime = const libc::SYS_clock_gettime,
    sys_gettimeofday = const libc::SYS_gettimeofday,
    // CLOCK_REALTIME, _COARSE, _ALARM, CLOCK_TAI
    class_realtime = const 1 << 0 | 1 << 5 | 1 << 8 | 1 << 11,
    // CLOCK_MONOTONIC, _RAW, _COARSE, CLOCK_BOOTTIME, _ALARM
    class_monotonic = const 1 << 1 | 1 << 4 | 1 << 6 | 1 << 7 | 1 << 9,
);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_fits_its_page_and_begins_with_its_entries() {
        let code = code();
        assert!(
            code.len() > 64 && code.len() < PAGE_BYTES as usize,
            "{}",
            code.len()
        );
        for function in 0..FUNCTIONS.len() {
            // A short or a near jump.
            let first = code[entry(0, function) as usize];
            assert!(matches!(first, 0xeb | 0xe9), "{function}: {first:#x}");
        }
        // mov rdi, rax
        assert_eq!(code[return_address(0) as usize..][..3], [0x48, 0x89, 0xc7]);
    }

    #[test]
    fn jumps_are_recognised() {
        for target in [0, 0x7fff_1234_5678_9abc] {
            assert_eq!(target_of(&jump_to(target)), Some(target));
        }
        for other in [&[0x55, 0x48, 0x89, 0xe5][..], &[0x48, 0xb8], &[]] {
            assert_eq!(target_of(other), None);
        }
        let mut call = jump_to(7);
        call[11] = 0xd0;
        assert_eq!(target_of(&call), None);
    }

    #[test]
    fn a_page_with_the_wrong_magic_is_rejected() {
        let page = Page::new([[7; 16]; 3]);
        let mut bytes = page.to_bytes();
        assert_eq!(Page::from_bytes(bytes), Some(page));
        bytes[16] ^= 1;
        assert_eq!(Page::from_bytes(bytes), None);
    }
}
