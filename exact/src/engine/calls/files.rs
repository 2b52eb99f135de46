//! Hides what differs between two copies of the same files: times, inode numbers and the order of
//! a folder.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use nix::errno::Errno;
use syscalls::Sysno;

use super::{Call, Handled, Outcome};
use crate::engine::World;
use crate::engine::clocks::EPOCH_S;

const BLOCK_BYTES: u64 = 4096;

/// The range of the virtual time that a sync takes.
const SYNC_NS: std::ops::Range<u64> = 200_000..1_000_000;

/// The offsets of the length and of the name in a `linux_dirent64`.
const ENTRY_LENGTH: usize = 16;
const ENTRY_NAME: usize = 19;

/// Numbers files in the order in which programs look at them.
pub struct Inodes {
    /// For each type, by device and real number. File systems differ in when they use a number
    /// again, and that should not shift the numbers of folders.
    numbers: BTreeMap<u32, BTreeMap<[u64; 2], u64>>,
    /// The real time at which the run began.
    began_s: u64,
}

impl Inodes {
    pub fn new() -> Self {
        let began = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        Inodes {
            numbers: BTreeMap::new(),
            // The clock of files is coarse, and the plan was written just before.
            began_s: began.as_secs().saturating_sub(2),
        }
    }

    /// Changes the words of a `stat`. Older files keep their times, which caches compare.
    fn disguise(&mut self, stat: &mut [u64; 18]) {
        let [
            device,
            inode,
            links,
            mode,
            _,
            _,
            size,
            block,
            blocks,
            times @ ..,
            _,
            _,
            _,
        ] = stat;
        let kind = *mode as u32 & libc::S_IFMT;
        let numbers = self.numbers.entry(kind).or_default();
        let next = u64::from(kind) << 12 | (numbers.len() as u64 + 1);
        (*inode, *device) = (*numbers.entry([*device, *inode]).or_insert(next), 1);
        if kind == libc::S_IFDIR {
            (*size, *links) = (BLOCK_BYTES, 1);
        }
        (*block, *blocks) = (BLOCK_BYTES, size.div_ceil(BLOCK_BYTES) * 8);
        let [seconds, ns] = match *times {
            [_, _, seconds, ns, ..] if kind == libc::S_IFREG && seconds < self.began_s => {
                [seconds, ns]
            }
            _ => [EPOCH_S, 0],
        };
        *times = [seconds, ns, seconds, ns, seconds, ns];
    }
}

pub(super) fn stat(_: &mut World, call: &Call) -> Handled {
    call.then(|world, call, result| {
        let at = call.args[if call.is(Sysno::newfstatat) { 2 } else { 1 }];
        if result == 0 {
            let mut stat = call.thread.read_words(at)?;
            world.inodes.disguise(&mut stat);
            call.thread.write_words(at, stat)?;
        }
        Ok(Outcome::Return(result))
    })
}

/// Gives a TCP or UDP socket the number that it has in `/proc/net`.
pub(super) fn read_link(_: &mut World, call: &Call) -> Handled {
    call.then(|world, call, result| {
        let index = 1 + usize::from(call.is(Sysno::readlinkat));
        let (at, room) = (call.args[index], call.args[index + 1]);
        let target = call.thread.read(at, result.max(0) as usize)?;
        let Some(socket) = world.net.find(&String::from_utf8_lossy(&target)) else {
            return Ok(Outcome::Return(result));
        };
        let mut target = format!("socket:[{}]", socket.inode()).into_bytes();
        target.truncate(room as usize);
        call.thread.write(at, &target)?;
        Ok(Outcome::Return(target.len() as i64))
    })
}

/// Every file system has 64 of 128 GiB free.
pub(super) fn statfs(_: &mut World, call: &Call) -> Handled {
    call.then(|_, call, result| {
        let (all, free) = ((128 << 30) / BLOCK_BYTES, (64 << 30) / BLOCK_BYTES);
        if result == 0 {
            let counts = [BLOCK_BYTES, all, free, free, all, free, 0, 255, BLOCK_BYTES];
            call.thread.write_words(call.args[1] + 8, counts)?;
        }
        Ok(Outcome::Return(result))
    })
}

pub(super) fn list(_: &mut World, call: &Call) -> Handled {
    call.then(|_, call, result| {
        if let Ok(length @ 1..) = usize::try_from(result) {
            let entries = call.thread.read(call.args[1], length)?;
            call.thread
                .write(call.args[1], &sorted(&entries).ok_or(Errno::EIO)?)?;
        }
        Ok(Outcome::Return(result))
    })
}

/// Sorts the entries of a folder by name. The last still tells where the next call goes on.
fn sorted(mut rest: &[u8]) -> Option<Vec<u8>> {
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let length = u16::from_ne_bytes(*rest.get(ENTRY_LENGTH..)?.first_chunk()?);
        let entry = rest.split_off(..usize::from(length))?;
        entries.push((entry.get(ENTRY_NAME..)?.split(|it| *it == 0).next()?, entry));
    }
    let offsets = Vec::from_iter(entries.iter().map(|(_, entry)| &entry[8..ENTRY_LENGTH]));
    entries.sort();
    let entries = entries
        .iter()
        .zip(offsets)
        .flat_map(|((name, entry), offset)| {
            let inode = (u64::from(crc32fast::hash(name)) + 1).to_ne_bytes();
            [&inode, offset, &entry[ENTRY_LENGTH..]].concat()
        });
    Some(entries.collect())
}

impl World {
    pub(super) fn take_disk_time(&mut self, call: &Call, end: Handled) -> Handled {
        let random = &mut self.thread(call.thread).random;
        let ns = SYNC_NS.start + random.below(SYNC_NS.end - SYNC_NS.start);
        self.take_time(call, ns, end)
    }
}
