//! A receive ring shared with the kernel (packet(7), TPACKET_V2). Unlike a socket's buffer, it is
//! not capped by `net.core.rmem_max`.

use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::atomic::{AtomicU32, Ordering};

use nix::errno::Errno;

use super::frame::OFFLOAD_HEADER_BYTES;

/// Room for the largest frame and the kernel's headers.
const SLOT_BYTES: usize = 68 << 10;
/// The kernel allocates blocks in powers of two, and a slot cannot span blocks.
const BLOCK_BYTES: usize = 1 << 20;
const SLOTS_PER_BLOCK: usize = BLOCK_BYTES / SLOT_BYTES;

/// The frames that wait for one reader.
#[derive(Debug)]
pub(super) struct Ring {
    start: *mut u8,
    blocks: usize,
    next: usize,
}

// SAFETY: the mapping belongs to this value, not to a thread.
unsafe impl Send for Ring {}

impl Ring {
    /// Gives a packet socket a ring of `mib` MiB. Returns `None`, and leaves the socket as it was,
    /// if the kernel refuses.
    pub(crate) fn attach(socket: &OwnedFd, mib: usize) -> nix::Result<Option<Self>> {
        let request = libc::tpacket_req {
            tp_block_size: BLOCK_BYTES as u32,
            tp_block_nr: mib as u32,
            tp_frame_size: SLOT_BYTES as u32,
            tp_frame_nr: (mib * SLOTS_PER_BLOCK) as u32,
        };
        let version = libc::tpacket_versions::TPACKET_V2 as libc::c_int;
        let granted = set_option(socket, libc::SOL_PACKET, libc::PACKET_VERSION, version)
            .and_then(|()| set_option(socket, libc::SOL_PACKET, libc::PACKET_RX_RING, request));
        if granted.is_err() {
            return Ok(None);
        }
        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: a new mapping at an address of the kernel's choice overlaps nothing.
        let start = unsafe {
            libc::mmap(
                std::ptr::null_mut(),
                mib * BLOCK_BYTES,
                access,
                libc::MAP_SHARED,
                socket.as_raw_fd(),
                0,
            )
        };
        if start == libc::MAP_FAILED {
            return Err(Errno::last());
        }
        Ok(Some(Ring {
            start: start.cast(),
            blocks: mib,
            next: 0,
        }))
    }

    pub(crate) fn slots(&self) -> usize {
        self.blocks * SLOTS_PER_BLOCK
    }

    /// Acts like a non-blocking read(2) on the socket.
    pub(crate) fn read(&mut self, buffer: &mut [u8]) -> nix::Result<usize> {
        let offset =
            self.next / SLOTS_PER_BLOCK * BLOCK_BYTES + self.next % SLOTS_PER_BLOCK * SLOT_BYTES;
        let slot = self.start.wrapping_add(offset);
        // SAFETY: the slot is inside the mapping and aligned, and begins with its status word.
        let status = unsafe { AtomicU32::from_ptr(slot.cast()) };
        if status.load(Ordering::Acquire) & libc::TP_STATUS_USER == 0 {
            return Err(Errno::EAGAIN);
        }
        // SAFETY: the kernel leaves the slot alone until its status is reset below.
        let (header, bytes) = unsafe {
            (
                slot.cast::<libc::tpacket2_hdr>().read(),
                std::slice::from_raw_parts(slot, SLOT_BYTES),
            )
        };
        let from = usize::from(header.tp_mac).saturating_sub(OFFLOAD_HEADER_BYTES);
        let length = OFFLOAD_HEADER_BYTES + header.tp_len as usize;
        let both = buffer.get_mut(..length).zip(bytes.get(from..from + length));
        let copied = both.map(|(target, frame)| target.copy_from_slice(frame));
        status.store(libc::TP_STATUS_KERNEL, Ordering::Release);
        self.next = (self.next + 1) % self.slots();
        copied.map(|()| length).ok_or(Errno::EMSGSIZE)
    }
}

impl Drop for Ring {
    fn drop(&mut self) {
        // SAFETY: this is the mapping made in `attach`, and no reference into it is left.
        unsafe { libc::munmap(self.start.cast(), self.blocks * BLOCK_BYTES) };
    }
}

/// Sets an option of a socket.
pub(super) fn set_option<T: Copy>(
    socket: &OwnedFd,
    level: libc::c_int,
    option: libc::c_int,
    value: T,
) -> nix::Result<()> {
    // SAFETY: the kernel reads as many bytes as the length says from the address of a value
    // that lives until the call returns.
    let outcome = unsafe {
        libc::setsockopt(
            socket.as_raw_fd(),
            level,
            option,
            (&raw const value).cast(),
            size_of_val(&value) as libc::socklen_t,
        )
    };
    Errno::result(outcome).map(drop)
}
