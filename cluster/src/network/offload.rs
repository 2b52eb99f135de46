//! Switches off the offloads whose frames a packet socket cannot describe.
//!
//! Up to Linux 6.1, reading an unsegmented UDP frame fails with EINVAL and discards it. QUIC libraries
//! send such frames. With the offload off, the sender's kernel segments them.

use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, SockFlag, SockType, socket};

const FEATURES: [&[u8]; 3] = [
    b"tx-udp-segmentation\0",
    b"tx-gso-list\0",
    b"tx-sctp-segmentation\0",
];

// From linux/ethtool.h.
const GET_STRINGS: u32 = 0x1b;
const GET_STRING_COUNT: u32 = 0x37;
const SET_FEATURES: u32 = 0x3b;
const FEATURE_NAMES: u32 = 4;
const NAME_WORDS: usize = 8;

/// Switches them off on an interface of this thread's network namespace.
pub(super) fn switch_off(interface: &str) -> nix::Result<()> {
    let socket = socket(
        AddressFamily::Inet,
        SockType::Datagram,
        SockFlag::SOCK_CLOEXEC,
        None,
    )?;
    let ethtool = |words: &mut [u32]| {
        let mut request = libc::ifreq {
            ifr_name: [0; libc::IFNAMSIZ],
            ifr_ifru: libc::__c_anonymous_ifr_ifru {
                ifru_data: words.as_mut_ptr().cast(),
            },
        };
        for (to, from) in request.ifr_name.iter_mut().zip(interface.bytes()) {
            *to = from as libc::c_char;
        }
        // SAFETY: the request and the words outlive the call. Each call below passes as many words
        // as its command reads and writes, by the kernel's own fixed count of features.
        Errno::result(unsafe {
            libc::ioctl(socket.as_raw_fd(), libc::SIOCETHTOOL as _, &raw mut request)
        })
    };
    let mut count = [GET_STRING_COUNT, 0, 0, 0, 0];
    // The low half of a 64-bit mask.
    count[2 + usize::from(cfg!(target_endian = "big"))] = 1 << FEATURE_NAMES;
    ethtool(&mut count)?;
    let count = count[4];
    let mut names = vec![GET_STRINGS, FEATURE_NAMES, count];
    names.resize(3 + count as usize * NAME_WORDS, 0);
    ethtool(&mut names)?;
    // For every 32 features: which to change, and their new values.
    let mut change = vec![SET_FEATURES, count.div_ceil(32)];
    change.resize(2 + 2 * count.div_ceil(32) as usize, 0);
    for (bit, name) in names[3..].chunks(NAME_WORDS).enumerate() {
        let name: Vec<u8> = name.iter().flat_map(|word| word.to_ne_bytes()).collect();
        if FEATURES.iter().any(|feature| name.starts_with(feature)) {
            change[2 + 2 * (bit / 32)] |= 1 << (bit % 32);
        }
    }
    ethtool(&mut change).map(drop)
}
