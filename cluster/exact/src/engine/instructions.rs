//! The instructions that tell of time or of the processor. They are made to fault, and executed here.

use std::collections::BTreeMap;

use super::World;
use super::kernel::{self, Tracee};

/// The rate of the virtual time stamp counter.
const CYCLES_PER_NS: u64 = 2;

/// The answers of `cpuid` in `eax`, `ebx`, `ecx` and `edx`, by leaf and subleaf. In a virtual
/// machine the instruction is slow.
pub(super) type Leaves = BTreeMap<(u32, u32), [u32; 4]>;

/// Asks the processor, and hides what gives real randomness or tells one core from another.
/// Programs then seed from the kernel, as C++'s `std::random_device` does.
fn describe(leaf: u32, subleaf: u32) -> [u32; 4] {
    const RDRAND: u32 = 1 << 30;
    const RDSEED: u32 = 1 << 18;
    const RDPID: u32 = 1 << 22;
    /// HLE and RTM, whose transactions abort at real times.
    const TSX: u32 = 1 << 4 | 1 << 11;
    let hidden = match (leaf, subleaf) {
        (1, _) => [0, 0xff00_0000, RDRAND, 0],
        (7, 0) => [0, RDSEED | TSX, RDPID, 0],
        (0xb | 0x1f | 0x8000_0026, _) => [0, 0, 0, !0],
        (0x8000_001e, _) => [!0, 0xff, 0xff, 0],
        _ => [0; 4],
    };
    let real = kernel::ask(leaf, subleaf);
    std::array::from_fn(|at| real[at] & !hidden[at])
}

impl World {
    /// Executes `cpuid` for a thread, if that has made it fault.
    pub(super) fn emulate_cpuid(&mut self, id: Tracee) -> bool {
        let mut registers = id.registers();
        if id.read(registers.rip, 2).as_deref() != Ok(&[0x0f, 0xa2]) {
            return false;
        }
        let (leaf, subleaf) = (registers.rax as u32, registers.rcx as u32);
        let answer = self.leaves.entry((leaf, subleaf));
        let answer = answer.or_insert_with(|| describe(leaf, subleaf));
        [registers.rax, registers.rbx, registers.rcx, registers.rdx] = answer.map(u64::from);
        registers.rip += 2;
        let thread = self.thread(id);
        (thread.registers, thread.is_changed) = (registers, true);
        true
    }

    /// Executes `rdtsc` or `rdtscp` for a thread, if one of them has made it fault.
    pub(super) fn emulate_counter(&mut self, id: Tracee) -> bool {
        let call = self.thread(id).call;
        let cycles = self.monotonic_ns(&call) * CYCLES_PER_NS;
        let thread = self.thread(id);
        let registers = &mut thread.registers;
        registers.rip += match id.read(registers.rip, 3).as_deref() {
            Ok([0x0f, 0x31, _]) => 2,
            Ok([0x0f, 0x01, 0xf9]) => {
                registers.rcx = 0;
                3
            }
            _ => return false,
        };
        (registers.rax, registers.rdx) = (cycles & u64::from(u32::MAX), cycles >> 32);
        thread.is_changed = true;
        true
    }
}
