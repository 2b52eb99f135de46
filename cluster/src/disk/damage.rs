//! Damages files at rest: flips bits, zeroes blocks, cuts or deletes a file, restores an older copy.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use faults::target::Harm;
use faults::{Damage, Spot};
use histories::Value;
use nix::errno::Errno;

use super::files::Files;
use super::journal::Ino;
use super::pattern::matches;
use super::tree::{ROOT, Tree};
use crate::files::{copy_folder, empty_data};

/// The largest data folder that is copied. The node's disk stands still meanwhile.
const COPY_BYTES_MAX: u64 = 1 << 30;
/// How many restored files the evidence lists.
const LISTED_MAX: usize = 16;
/// The maximum length of a zeroed range.
const ZEROS_MAX: u64 = 1 << 20;

/// Damages matching files. Returns the evidence and the affected inodes.
pub(super) fn apply(
    files: &Files,
    pattern: &str,
    spots: &[Spot],
) -> Result<(Value, Vec<Ino>), Errno> {
    let candidates = candidates(files, pattern)?;
    let (mut done, mut touched) = (Vec::new(), Vec::new());
    for spot in spots {
        let which = share(candidates.len() as u64, spot.file_ppm);
        let Some((path, ino, size)) = candidates.get(which as usize) else {
            break;
        };
        let offset = offset(*size, spot.last_bytes, spot.offset_ppm);
        let (kind, amount) = match spot.damage {
            Damage::Bit(bit) => {
                let byte = files.read(*ino, offset, 1)?;
                let flipped: Vec<u8> = byte.iter().map(|byte| byte ^ (1 << (bit % 8))).collect();
                files.overwrite(*ino, offset, &flipped)?;
                ("bit", u64::from(bit % 8))
            }
            Damage::Zeros(count) => {
                let count = count.min(size - offset).min(ZEROS_MAX);
                files.overwrite(*ino, offset, &vec![0; count as usize])?;
                ("zeros", count)
            }
        };
        done.push(Value::Map(vec![
            ("path".into(), Value::from(&**path)),
            ("offset".into(), Value::Int(offset.cast_signed())),
            (kind.into(), Value::Int(amount.cast_signed())),
        ]));
        touched.push(*ino);
    }
    Ok((Value::List(done), touched))
}

/// Does this harm in the real folder, and returns the evidence.
pub(super) fn harm(files: &mut Files, harm: &Harm) -> io::Result<Value> {
    let data = files.real_path(ROOT)?;
    let copy_of = |fault| data.with_extension(format!("copy-{fault}"));
    let choose = |pattern, file_ppm| -> io::Result<_> {
        let mut all = candidates(files, pattern)?;
        let at = share(all.len() as u64, file_ppm) as usize;
        Ok((!all.is_empty()).then(|| all.swap_remove(at)))
    };
    let mut done = Vec::new();
    match harm {
        Harm::Truncate {
            path,
            file_ppm,
            last_bytes,
            offset_ppm,
        } => {
            if let Some((path, ino, size)) = choose(path, *file_ppm)? {
                let left = offset(size, *last_bytes, *offset_ppm);
                files.with_file(ino, |file| file.set_len(left))?;
                done.push(change(&path, Some(size), Some(left)));
            }
        }
        Harm::Delete { path, file_ppm } => {
            if let Some((path, ino, size)) = choose(path, *file_ppm)? {
                fs::remove_file(files.real_path(ino)?)?;
                done.push(change(&path, Some(size), None));
            }
        }
        Harm::Copy { fault } => {
            let bytes: u64 = candidates(files, "*")?.iter().map(|(.., size)| size).sum();
            if bytes > COPY_BYTES_MAX {
                let why =
                    format!("they have {bytes} bytes, and at most {COPY_BYTES_MAX} are copied");
                return Err(io::Error::other(why));
            }
            copy_folder(&data, &copy_of(fault))?;
            return Ok(Value::Map(vec![(
                "bytes".into(),
                Value::Int(bytes.cast_signed()),
            )]));
        }
        Harm::Restore { fault } => done = restore(&data, &copy_of(fault))?,
    }
    // Whatever the node had not synced has reached the disk by now.
    files.reload()?;
    Ok(Value::List(done))
}

/// Moves the content of `copy` into `data`, in place of its own. Lists files that this changed.
fn restore(data: &Path, copy: &Path) -> io::Result<Vec<Value>> {
    let paths = |folder| -> io::Result<BTreeSet<PathBuf>> {
        Ok(Tree::load(folder)?
            .files()
            .into_iter()
            .map(|(path, _)| path)
            .collect())
    };
    let (present, past) = (paths(data)?, paths(copy)?);
    let mut done = Vec::new();
    for path in present.union(&past) {
        let [now, then] = [data, copy].map(|folder| folder.join(path));
        let [bytes, left] = [&now, &then].map(|it| Some(fs::symlink_metadata(it).ok()?.len()));
        let is_in_both = present.contains(path) && past.contains(path);
        let is_same = is_in_both && bytes == left && fs::read(now)? == fs::read(then)?;
        if !is_same && done.len() < LISTED_MAX {
            done.push(change(&path.to_string_lossy(), bytes, left));
        }
    }
    empty_data(data)?;
    for entry in fs::read_dir(copy)? {
        let entry = entry?;
        fs::rename(entry.path(), data.join(entry.file_name()))?;
    }
    fs::remove_dir(copy)?;
    Ok(done)
}

/// Describes a changed file by its size before and after. One that does not exist has none.
fn change(path: &str, bytes: Option<u64>, left: Option<u64>) -> Value {
    let size = |size: Option<u64>| size.map_or(Value::Nil, |it| Value::Int(it.cast_signed()));
    Value::Map(vec![
        ("path".into(), path.into()),
        ("bytes".into(), size(bytes)),
        ("left".into(), size(left)),
    ])
}

/// Returns the path, inode and size of each matching file that is not empty.
fn candidates(files: &Files, pattern: &str) -> Result<Vec<(String, Ino, u64)>, Errno> {
    let mut candidates = Vec::new();
    for (path, ino) in files.tree.files() {
        let path = path.to_string_lossy().into_owned();
        let size = files.size(ino)?;
        if size > 0 && matches(pattern, &path) {
            candidates.push((path, ino, size));
        }
    }
    Ok(candidates)
}

/// Returns the offset at `ppm` millionths of a file's last bytes. 0 stands for all its bytes.
fn offset(size: u64, last_bytes: u64, ppm: u64) -> u64 {
    let length = match last_bytes {
        0 => size,
        last_bytes => last_bytes.min(size),
    };
    size - length + share(length, ppm)
}

/// Returns `ppm` millionths of `of`, capped at `of - 1`.
fn share(of: u64, ppm: u64) -> u64 {
    let part = u128::from(of) * u128::from(ppm) / 1_000_000;
    u64::try_from(part)
        .unwrap_or(u64::MAX)
        .min(of.saturating_sub(1))
}
