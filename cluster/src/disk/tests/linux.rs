//! Runs random programs on a real ext4, and checks that the model can leave each state that ext4 leaves.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::process::Command;

use nix::fcntl::{FallocateFlags, fallocate};
use nix::sched::{CloneFlags, unshare};
use nix::sys::stat::{major, minor};
use nix::time::{ClockId, clock_gettime};
use seeds::{Purpose, Stream};
use skips::{Lacks, skip};

use super::programs::{Call, FILES, Played, State, initial_state, state_of};
use super::*;
use crate::disk::reorder::What;
use crate::process::namespaces::make_mounts_private;
use crate::selection::{Lost, Remnant};

const INITIAL_BYTES: usize = 10_000;

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

fn random_program(stream: &mut Stream) -> Vec<Call> {
    let count = 3 + stream.below(10);
    let call = |_| {
        // The first two exist from the start.
        let [file, other] = [5, 3].map(|bound| FILES[stream.below(bound) as usize % 3]);
        let unit = *stream.pick(&[1, 512, 4096]).unwrap();
        let start = stream.below(20_000) / unit * unit;
        let bytes = (1 + stream.below(6_000)).next_multiple_of(unit);
        let range = start..start + bytes;
        match stream.below(28) {
            0..3 => Call::Write(file, range),
            3..5 => Call::WriteLater(file, range),
            5..7 => Call::WriteSynced(file, range),
            7..9 => Call::Append(file, bytes),
            9..11 => Call::Truncate(file, start),
            11..13 => Call::Fsync(file),
            13..15 => Call::Fdatasync(file),
            15 => Call::SyncFolder,
            16..18 => Call::Rename(file, other),
            18 => Call::Unlink(other),
            19 => Call::Create(other),
            20 => Call::Preallocate(file, bytes),
            21..24 => Call::Rewrite(file, bytes),
            _ => Call::WriteBack(file, range),
        }
    };
    (0..count).map(call).collect()
}

fn call_linux(folder: &Path, call: &Call, byte: u8) -> std::io::Result<()> {
    let open =
        |name, flags| (File::options().write(true).custom_flags(flags)).open(folder.join(name));
    let write = |name, flags, range: std::ops::Range<u64>| {
        open(name, flags)?.write_all_at(&vec![byte; range.clone().count()], range.start)
    };
    match call.clone() {
        Call::Create(name) => File::create_new(folder.join(name)).map(drop),
        Call::Write(name, range) => write(name, 0, range),
        Call::WriteSynced(name, range) => write(name, libc::O_DSYNC, range),
        Call::WriteLater(name, range) => {
            // A fine-grained time may be up to a tick ahead of the coarse clock.
            let now = clock_gettime(ClockId::CLOCK_REALTIME)?;
            while clock_gettime(ClockId::CLOCK_REALTIME_COARSE)? <= now {
                std::thread::yield_now();
            }
            write(name, 0, range)
        }
        Call::Append(name, bytes) => write(name, libc::O_APPEND, 0..bytes),
        Call::Truncate(name, size) => open(name, 0)?.set_len(size),
        Call::Rewrite(name, bytes) => write(name, libc::O_TRUNC, 0..bytes),
        Call::Preallocate(name, bytes) => {
            let mode = FallocateFlags::FALLOC_FL_KEEP_SIZE;
            Ok(fallocate(open(name, 0)?, mode, 0, bytes.cast_signed())?)
        }
        Call::Fsync(name) => open(name, 0)?.sync_all(),
        Call::Fdatasync(name) => open(name, 0)?.sync_data(),
        Call::SyncFolder => File::open(folder)?.sync_all(),
        Call::Rename(from, to) => fs::rename(folder.join(from), folder.join(to)),
        Call::Unlink(name) => fs::remove_file(folder.join(name)),
        Call::WriteBack(name, range) => {
            let flags = libc::SYNC_FILE_RANGE_WRITE | libc::SYNC_FILE_RANGE_WAIT_AFTER;
            sync_file_range(&open(name, 0)?, range, flags)
        }
    }
}

/// An empty range stands for the rest of the file.
fn sync_file_range(file: &File, range: std::ops::Range<u64>, flags: u32) -> std::io::Result<()> {
    let [start, bytes] = [range.start, range.end - range.start].map(u64::cast_signed);
    // SAFETY: The descriptor is open, and the call takes no pointer.
    let result = unsafe { libc::sync_file_range(file.as_raw_fd(), start, bytes, flags) };
    Ok(Errno::result(result).map(drop)?)
}

/// Waits for the writes that ext4 has started by itself, and starts none. With `dioread_nolock`, a commit
/// can overtake them. That breaks the promise of `auto_da_alloc`, and the model does not imitate it.
fn await_flushes(folder: &Path) {
    for file in FILES.iter().flat_map(|name| File::open(folder.join(name))) {
        sync_file_range(&file, 0..0, libc::SYNC_FILE_RANGE_WAIT_BEFORE).unwrap();
    }
}

/// An image of ext4, mounted on a loop device until this is dropped.
struct Mounted(PathBuf);

impl Mounted {
    fn new(image: &Path) -> Result<Self, String> {
        let place = image.with_extension("mounted");
        fs::create_dir_all(&place).unwrap();
        let mut mount = Command::new("mount");
        let output = mount.arg("-oloop").args([image, &place]).output().unwrap();
        match output.status.success() {
            true => Ok(Mounted(place)),
            false => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
        }
    }

    /// Reads the image, again if the device was not idle all the while.
    fn snapshot(&self, image: &Path) -> Vec<u8> {
        let device = fs::metadata(&self.0).unwrap().dev();
        let stat = format!("/sys/dev/block/{}:{}/stat", major(device), minor(device));
        loop {
            let before = fs::read_to_string(&stat).unwrap();
            let (bytes, in_flight) = (fs::read(image).unwrap(), before.split_whitespace().nth(8));
            if in_flight == Some("0") && fs::read_to_string(&stat).unwrap() == before {
                return bytes;
            }
        }
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        nix::mount::umount(&self.0).unwrap();
    }
}

/// Returns the changes that would have to be lost for this state, if the journal ends with change `last`.
fn losses_for(played: &Played, last: u64, state: &State) -> Option<Lost> {
    let pending = played.files.pending();
    let is_lost = |number, what: &What| number > last || matches!(what, What::Write { .. });
    let lost = (pending.iter()).filter(|change| is_lost(change.number, &change.what));
    let mut lost = Lost::from_iter(lost.map(|change| (change.number, Remnant::default())));
    for (name, found) in state {
        let (ino, _) = played.versions[last as usize].get(name)?;
        let own = Vec::from_iter(pending.iter().filter(|change| change.file == Some(*ino)));
        for (start, sector) in (0..).step_by(512).zip(found.chunks(512)) {
            let has_it = |number: u64| {
                let mut files = played.versions[number as usize].values();
                let (_, bytes) = files.find(|(other, _)| other == ino).unwrap();
                let padded = bytes.iter().chain(std::iter::repeat(&0));
                padded.skip(start as usize).take(sector.len()).eq(sector)
            };
            let up_to_match = own.iter().rev().skip_while(|change| !has_it(change.number));
            let mut carriers = up_to_match.filter(|change| is_lost(change.number, &change.what));
            if let Some(carrier) = carriers.next() {
                (lost.get_mut(&carrier.number)?.sectors).push(start..start + 512);
            }
        }
        let found_length = found.len() as u64;
        let extends = own.iter().rfind(|change| {
            change.number <= last
                && matches!(change.what, What::Write { length, .. } if length >= found_length)
        });
        if let Some(write) = extends {
            lost.get_mut(&write.number)?.length = found_length;
        }
    }
    Some(lost)
}

/// Guesses what the crash has lost, and lets the model prove it by leaving the very same files.
fn allows(model: DiskModel, program: &[Call], state: &State) -> bool {
    let play = || Played::new(model, &initial_state(INITIAL_BYTES), program);
    let played = play();
    let mut guesses =
        (0..=played.files.changes).filter_map(|last| losses_for(&played, last, state));
    guesses.any(|lost| play().without(lost) == *state)
}

/// Takes O_DSYNC from the writes that end behind a file's surviving length, but in its last block.
///
/// If a buffered write has extended the file further, ext4 stores such a write but not the length that it
/// needs. That breaks the promise of O_DSYNC, so a model that did the same would blame correct programs.
fn without_broken_promises(program: &[Call], state: &State) -> Vec<Call> {
    let is_cut_off = |end: u64| {
        let mut lengths = state.values().map(|bytes| bytes.len() as u64);
        lengths.any(|length| length < end && end <= length.next_multiple_of(4096))
    };
    let weakened = program.iter().map(|call| match call.clone() {
        Call::WriteSynced(name, range) if is_cut_off(range.end) => Call::Write(name, range),
        call => call,
    });
    weakened.collect()
}

/// Shows each file as runs of equal bytes.
fn summary(state: &State) -> String {
    let file = |(name, bytes): (&String, &Vec<u8>)| {
        let runs = bytes.chunk_by(|one, next| one == next);
        let runs = Vec::from_iter(runs.map(|run| format!("{} of {}", run.len(), run[0])));
        format!("{name}: {}", runs.join(", "))
    };
    Vec::from_iter(state.iter().map(file)).join("; ")
}

/// `EXT4_PROGRAMS` says how many programs run, and `PROPTEST_RNG_SEED` which.
#[test]
#[ignore = "slow"]
fn the_model_allows_every_state_that_ext4_leaves() {
    if !geteuid().is_root() || unshare(CloneFlags::CLONE_NEWNS).is_err() {
        return skip(Lacks::LoopDevice, "only root can mount ext4");
    }
    make_mounts_private().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let [live, crashed] = ["live", "crashed"].map(|name| folder.path().join(name));
    // The smallest size that gets a journal. Background initialization would keep the device busy.
    File::create(&live).unwrap().set_len(8 << 20).unwrap();
    let options = "-q -b 4096 -I 256 -E lazy_itable_init=0,lazy_journal_init=0".split(' ');
    let Ok(made) = Command::new("mkfs.ext4").args(options).arg(&live).status() else {
        return skip(Lacks::Program, "there is no mkfs.ext4");
    };
    assert!(made.success());
    match Mounted::new(&live) {
        Err(why) => return skip(Lacks::LoopDevice, why),
        Ok(mounted) => (initial_state(INITIAL_BYTES).iter())
            .for_each(|(name, bytes)| fs::write(mounted.0.join(name), bytes).unwrap()),
    }
    let (initial, seed) = (fs::read(&live).unwrap(), setting("PROPTEST_RNG_SEED", 1));
    let (programs, mut differences) = (setting("EXT4_PROGRAMS", 1_000), Vec::new());
    let (mut beyond_ordered, mut broken_promises) = (0, 0);
    for number in 0..programs {
        let program = random_program(&mut Stream::new(seed, Purpose::Client, number as u32));
        fs::write(&live, &initial).unwrap();
        let mounted = Mounted::new(&live).unwrap();
        for (byte, call) in (1..).zip(&program) {
            if let Err(error) = call_linux(&mounted.0, call, byte) {
                assert!(matches!(
                    error.raw_os_error(),
                    Some(libc::ENOENT | libc::EEXIST)
                ));
            }
            await_flushes(&mounted.0);
        }
        fs::write(&crashed, mounted.snapshot(&live)).unwrap();
        let state = state_of(&Mounted::new(&crashed).unwrap().0);
        if allows(DiskModel::Ext4, &program, &state) {
            beyond_ordered += u64::from(!allows(DiskModel::Ordered, &program, &state));
        } else if allows(
            DiskModel::Ext4,
            &without_broken_promises(&program, &state),
            &state,
        ) {
            broken_promises += 1;
        } else {
            differences.push(format!("{program:?} left {}", summary(&state)));
        }
    }
    // Unlike `eprintln!`, this shows although the test passes.
    let count = differences.len();
    let report = format!(
        "ext4, seed {seed}: {programs} programs, {broken_promises} lost the end of a write with O_DSYNC, \
         {count} other states beyond the model, {beyond_ordered} more beyond `ordered`\n"
    );
    std::io::stderr().write_all(report.as_bytes()).unwrap();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!(
        beyond_ordered > 0,
        "the test cannot tell a kinder model from ext4"
    );
}
