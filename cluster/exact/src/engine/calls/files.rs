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
pub(crate) struct Inodes {
    /// For each type, by device and real number. File systems differ in when they use a number
    /// again, and that should not shift the numbers of folders.
    numbers: BTreeMap<u32, BTreeMap<[u64; 2], u64>>,
    /// The real time at which the run began.
    began_s: u64,
}

impl Inodes {
    pub(crate) fn new() -> Self {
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

/// Lets the kernel list the whole folder, and then hands out its entries in order of name. After a
/// rewind, the kernel lists them all again.
pub(super) fn list(_: &mut World, call: &Call) -> Handled {
    call.then(|world, call, result| {
        let Ok(length) = usize::try_from(result) else {
            return Ok(Outcome::Return(result));
        };
        let entries = &mut world.look_up(call, call.int(0))?.entries;
        if length > 0 {
            let mut rest = &*call.thread.read(call.args[1], length)?;
            entries.extend(std::iter::from_fn(|| next_entry(&mut rest)));
            return Ok(Outcome::Again);
        }
        let (mut listed, room) = (Vec::new(), call.args[2] as u32 as usize);
        while let Some(first) = entries
            .first_entry()
            .filter(|first| listed.len() + first.get().len() <= room)
        {
            listed.extend(first.remove());
        }
        if listed.is_empty() && !entries.is_empty() {
            return Err(Errno::EINVAL);
        }
        call.thread.write(call.args[1], &listed)?;
        Ok(Outcome::Return(listed.len() as i64))
    })
}

/// Splits off an entry. Returns its name, and the entry with an inode number that only the name decides.
fn next_entry(rest: &mut &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    let length = u16::from_ne_bytes(*rest.get(ENTRY_LENGTH..)?.first_chunk()?);
    let entry = rest.split_off(..usize::from(length))?;
    let name = entry.get(ENTRY_NAME..)?.split(|byte| *byte == 0).next()?;
    let inode = (u64::from(crc32fast::hash(name)) + 1).to_ne_bytes();
    Some((name.to_vec(), [&inode, &entry[inode.len()..]].concat()))
}

impl World {
    pub(super) fn take_disk_time(&mut self, call: &Call, end: Handled) -> Handled {
        let random = &mut self.thread(call.thread).random;
        let ns = SYNC_NS.start + random.below(SYNC_NS.end - SYNC_NS.start);
        self.take_time(call, ns, end)
    }
}
