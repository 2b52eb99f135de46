//! Finds out whether a stopped thread is inside a restartable sequence (rseq(2)).

use std::fs::File;
use std::os::unix::fs::FileExt;

/// The alignment of `struct rseq` and `struct rseq_cs`.
const ALIGNMENT: u64 = 32;
/// How far from the thread pointer a thread-local area is searched for.
const SEARCHED_BYTES: u64 = 16 << 10;

/// Whether the `struct rseq` at `area` names a sequence that contains the instruction at `ip`.
pub(super) fn covers(memory: &File, area: u64, ip: u64) -> bool {
    let word = |base: u64, offset| {
        let mut bytes = [0; 8];
        let read = memory.read_exact_at(&mut bytes, base.saturating_add(offset));
        read.map_or(0, |()| u64::from_le_bytes(bytes))
    };
    // Two CPU numbers, then a pointer to `struct rseq_cs`: version 0, flags, start, length.
    let sequence = if area == 0 { 0 } else { word(area, 8) };
    let is_descriptor =
        sequence != 0 && sequence.is_multiple_of(ALIGNMENT) && word(sequence, 0) as u32 == 0;
    let length = || u32::try_from(word(sequence, 16)).map_or(0, u64::from);
    is_descriptor && ip.wrapping_sub(word(sequence, 8)) < length()
}

/// The same for kernels before 5.13, which do not report the area. A container's glibc may still
/// register one. It is thread-local, so every candidate near the thread pointer is tried.
pub(super) fn may_cover(memory: &File, thread_pointer: u64, ip: u64) -> bool {
    let first = thread_pointer
        .saturating_sub(SEARCHED_BYTES)
        .next_multiple_of(ALIGNMENT);
    let mut areas =
        (first..thread_pointer.saturating_add(SEARCHED_BYTES)).step_by(ALIGNMENT as usize);
    areas.any(|area| covers(memory, area, ip))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sequence_is_found_with_and_without_the_kernels_help() {
        let memory = tempfile::tempfile().unwrap();
        let (thread_pointer, area, sequence) = (0x2_0040, 0x2_0960, 0x400_u64);
        for (at, word) in [
            (area + 8, sequence),
            (sequence + 8, 0x7000),
            (sequence + 16, 20),
        ] {
            memory.write_all_at(&word.to_le_bytes(), at).unwrap();
        }
        for (ip, is_inside) in [
            (0x6fff, false),
            (0x7000, true),
            (0x7013, true),
            (0x7014, false),
        ] {
            assert_eq!(covers(&memory, area, ip), is_inside);
            assert_eq!(may_cover(&memory, thread_pointer, ip), is_inside);
            assert!(!covers(&memory, 0, ip));
        }
    }
}
