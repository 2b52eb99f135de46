//! A wrapper around the system allocator. It requests huge pages for large blocks, and can print a
//! message before the program exits for lack of memory.
//!
//! A history of a million operations is tens of megabytes of columns that are filled once, in
//! order. With 4 KiB pages this causes tens of thousands of page faults, which took a quarter of
//! the time of a check. With 2 MiB pages it causes dozens. Most kernels provide huge pages only on
//! request (`madvise` in `/sys/kernel/mm/transparent_hugepage/enabled`), and `std`'s allocator does
//! not request them.

// A part of Whitewater, not of its documented interface.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::OnceLock;

/// The size of a huge page on current processors.
#[cfg(target_os = "linux")]
const HUGE_BYTES: usize = 2 << 20;

/// The smallest block that gets huge pages. It contains a whole huge page at any alignment, and one
/// page adds at most half to its size.
#[cfg(target_os = "linux")]
const LARGE_BYTES: usize = 2 * HUGE_BYTES;

/// The system allocator, with huge pages for blocks of 4 MiB or more if the kernel has them.
#[derive(Debug, Clone, Copy, Default)]
pub struct HugePages;

/// Windows has this descriptor too, but no name for it.
const STDOUT: libc::c_int = 1;

/// Chooses the message and exit code for a failed allocation.
type LastWords = dyn Fn() -> (&'static str, u8) + Send + Sync;

static LAST_WORDS: OnceLock<Box<LastWords>> = OnceLock::new();

/// Makes a failed allocation print a text to standard output and exit with a code, instead of
/// raising SIGABRT. `choose` must not allocate or wait. Only the first call has an effect.
pub fn last_words(choose: impl Fn() -> (&'static str, u8) + Send + Sync + 'static) {
    let _ = LAST_WORDS.set(Box::new(choose));
}

/// Adapts the allocator to an address space of `bytes`. Call this before any thread starts.
///
/// glibc reserves 64 MiB for each thread's arena. If that fails, it tries again for every block and
/// then maps the block separately, which is far slower. So threads share few arenas.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn fit_address_space(bytes: u64) {
    let arenas = (bytes >> 30).clamp(1, 1 << 10) as libc::c_int;
    // SAFETY: this only sets a parameter of the allocator, under its lock.
    unsafe {
        libc::mallopt(libc::M_ARENA_MAX, arenas);
    }
}

/// Does nothing: only glibc reserves address space for each thread.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) fn fit_address_space(_bytes: u64) {}

/// Keeps mapping each large block by itself, so that the pages of a zeroed one cost nothing until they are used.
///
/// Once such a block is freed, glibc would take the next ones from its heap, and fill them with zeros.
#[cfg(target_os = "linux")]
pub fn map_large_blocks() {
    #[cfg(target_env = "gnu")]
    for limit in [libc::M_MMAP_THRESHOLD, libc::M_TRIM_THRESHOLD] {
        // SAFETY: this only sets a parameter of the allocator, under its lock.
        unsafe { libc::mallopt(limit, LARGE_BYTES as libc::c_int) };
    }
}

/// Returns `block`, or exits if it is null and `last_words` was called.
#[inline]
fn exit_if_null(block: *mut u8) -> *mut u8 {
    if block.is_null() {
        out_of_memory();
    }
    block
}

/// Exits as after a failed allocation, if `last_words` was called.
#[cold]
pub fn out_of_memory() {
    if let Some(choose) = LAST_WORDS.get() {
        let (text, code) = choose();
        // This code must not allocate or wait for any of the program's locks.
        // SAFETY: `text` lives as long as the program, which exits here.
        unsafe {
            libc::write(STDOUT, text.as_ptr().cast(), text.len() as _);
            libc::_exit(i32::from(code));
        }
    }
}

// SAFETY: every call passes its arguments to the system allocator and returns the result unchanged.
// `advise` changes neither the address nor the contents of a block.
unsafe impl GlobalAlloc for HugePages {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller upholds the contract of `alloc`, which `System` shares.
        let block = exit_if_null(unsafe { System.alloc(layout) });
        advise(block, layout.size());
        block
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller upholds the contract of `alloc_zeroed`, which `System` shares.
        let block = exit_if_null(unsafe { System.alloc_zeroed(layout) });
        advise(block, layout.size());
        block
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller upholds the contract of `realloc`, which `System` shares.
        let block = exit_if_null(unsafe { System.realloc(block, layout, size) });
        advise(block, size);
        block
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the caller upholds the contract of `dealloc`, which `System` shares.
        unsafe { System.dealloc(block, layout) }
    }
}

/// Requests huge pages for the aligned part of a large block. On a kernel without them the request
/// fails harmlessly.
#[cfg(target_os = "linux")]
#[inline]
fn advise(block: *mut u8, size: usize) {
    if size < LARGE_BYTES || block.is_null() {
        return;
    }
    let end = (block as usize + size) & !(HUGE_BYTES - 1);
    let begin = (block as usize).next_multiple_of(HUGE_BYTES);
    let into = begin - block as usize;
    // SAFETY: the range is inside the block, which the caller owns exclusively. The advice affects
    // how the memory is backed, never its contents.
    unsafe {
        libc::madvise(block.add(into).cast(), end - begin, libc::MADV_HUGEPAGE);
    }
}

#[cfg(not(target_os = "linux"))]
fn advise(_: *mut u8, _: usize) {}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[global_allocator]
    static ALLOCATOR: HugePages = HugePages;

    #[test]
    fn reallocation_preserves_contents() {
        let sizes = [1, 4_095, HUGE_BYTES, LARGE_BYTES - 1, LARGE_BYTES];
        for size in sizes
            .into_iter()
            .chain([LARGE_BYTES + 1, 5 * HUGE_BYTES + 7])
        {
            let mut block: Vec<u8> = vec![0; size];
            assert!(block == [0].repeat(size), "{size}");
            let pattern = Vec::from_iter(0..=250).repeat(size.div_ceil(251));
            block.copy_from_slice(&pattern[..size]);
            for next in [2 * size, 3 * size, size] {
                block.resize(next, 255);
                block.shrink_to_fit();
                assert!(block[..size] == pattern[..size], "{size} to {next}");
            }
        }
    }

    /// Returns the flags of the mapping that contains `address`.
    fn flags_at(address: usize) -> Option<String> {
        let maps = fs::read_to_string("/proc/self/smaps").ok()?;
        let mut is_in = false;
        for line in maps.lines() {
            let range = line
                .split(' ')
                .next()
                .and_then(|range| range.split_once('-'));
            let number = |text| usize::from_str_radix(text, 16).ok();
            if let Some((begin, end)) = range.and_then(|(a, b)| Some((number(a)?, number(b)?))) {
                is_in = (begin..end).contains(&address);
            } else if let Some(flags) = line.strip_prefix("VmFlags:").filter(|_| is_in) {
                return Some(flags.to_owned());
            }
        }
        None
    }

    #[test]
    fn large_blocks_request_huge_pages() {
        if !fs::exists("/sys/kernel/mm/transparent_hugepage/enabled").unwrap_or(false) {
            return skips::skip(
                skips::Lacks::HugePages,
                "this kernel has no transparent huge pages",
            );
        }
        let is_huge = |block: &[u8]| {
            let middle = block.as_ptr() as usize + block.len() / 2;
            let flags = flags_at(middle).expect("the block is mapped");
            flags.split_whitespace().any(|flag| flag == "hg")
        };
        let mut grown: Vec<u8> = Vec::new();
        while grown.len() < 5 * HUGE_BYTES {
            grown.extend([1; 1 << 10]);
        }
        assert!(is_huge(&vec![0; 2 * LARGE_BYTES]));
        assert!(is_huge(&vec![1; 2 * LARGE_BYTES]));
        assert!(is_huge(&grown));
    }
}
