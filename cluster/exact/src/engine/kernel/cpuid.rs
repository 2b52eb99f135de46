//! Lets `cpuid` fault in the supervisor too. Linux writes a model-specific register whenever it
//! switches between two threads that differ in this, which slows a virtual machine by a fifth.

use std::arch::x86_64::__cpuid_count;

use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

/// From asm/prctl.h. With the argument 0 it makes `cpuid` fault, if the processor and the kernel can.
pub(crate) const ARCH_SET_CPUID: u64 = 0x1012;

fn allow(is_allowed: bool) {
    // SAFETY: takes numbers only.
    unsafe { libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(is_allowed)) };
}

/// Makes `cpuid` fault in this thread, until a library uses it.
fn forbid() {
    extern "C" fn give_in(_: i32) {
        allow(true);
    }
    // The standard library asks once, and remembers all answers.
    let _ = is_x86_feature_detected!("avx2");
    // The instruction is tried again after the handler. If it is another, the process ends.
    let flags = SaFlags::SA_RESETHAND | SaFlags::SA_ONSTACK;
    let action = SigAction::new(SigHandler::Handler(give_in), flags, SigSet::empty());
    // SAFETY: the handler only makes a system call.
    let is_handled = unsafe { sigaction(Signal::SIGSEGV, &action) }.is_ok();
    allow(!is_handled);
}

/// Returns the processor's `eax`, `ebx`, `ecx` and `edx`. From then on `cpuid` faults here.
pub(crate) fn ask(leaf: u32, subleaf: u32) -> [u32; 4] {
    allow(true);
    let answer = __cpuid_count(leaf, subleaf);
    forbid();
    [answer.eax, answer.ebx, answer.ecx, answer.edx]
}
