//! Shows a replay its programs at the paths that the original run had.
//!
//! A path reaches a program's memory and logs, so a different path makes the replay diverge. The mounts are
//! in the sandbox's mount namespace, and nothing is written to a real folder.

use std::collections::BTreeMap;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use basics::{Context, Result};
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::unistd::pivot_root;

use crate::store::RunFolder;

/// Where the stand-in for a folder is put together.
const STAGE: &str = "/dev/shm";
const NONE: Option<&str> = None;

/// If the replay's programs have only moved, puts them back and gives it the original's plan.
pub(super) fn restore(original: &Path, replay: &Path) -> Result<()> {
    let (original, replay) = (RunFolder::open(original)?, RunFolder::open(replay)?);
    let moves = moves(&original, &replay)?;
    if moves.is_empty() {
        return Ok(());
    }
    for (old, new) in moves {
        show(&new, &old).or_failed(format_args!(
            "failed to show {} as {}",
            new.display(),
            old.display()
        ))?;
    }
    bind(&original.plan_path(), &replay.plan_path()).or_failed("failed to show the original's plan")
}

/// Returns where each old path is now. Returns none unless all programs have only moved.
pub(crate) fn moves(
    original: &RunFolder,
    replay: &RunFolder,
) -> Result<BTreeMap<PathBuf, PathBuf>> {
    let pairs = paths(original)?.into_iter().zip(paths(replay)?);
    let moves = pairs
        .filter(|(old, new)| old != new)
        .map(|(old, new)| widest_move(old?, new?));
    Ok(Option::from_iter(moves).unwrap_or_default())
}

fn paths(run: &RunFolder) -> Result<Vec<Option<PathBuf>>> {
    let plan = run.read_plan()?;
    let (system, tests) = (
        &plan.system,
        plan.tests.as_ref().map(|tests| tests.folder.clone()),
    );
    let versions = system.versions.iter().map(|version| version.binary.clone());
    Ok(versions
        .chain([system.binary.clone(), system.here.clone(), tests])
        .collect())
}

/// Returns the outermost folders that a path has moved with, since a program may use its neighbours.
/// Returns `None` if the old path is still there, so that the user has chosen another program.
fn widest_move(mut old: PathBuf, mut new: PathBuf) -> Option<(PathBuf, PathBuf)> {
    // With `..`, a mount point could come to lie outside the folder that is covered.
    let is_plain = old.is_absolute() && old.iter().all(|step| step != "..");
    (is_plain && !old.exists()).then_some(())?;
    while old.file_name() == new.file_name() && !old.parent()?.exists() {
        old.pop();
        new.pop();
    }
    Some((old, new))
}

fn show(source: &Path, path: &Path) -> io::Result<()> {
    if !path.exists() {
        let folder = path.ancestors().find(|folder| folder.is_dir());
        stand_in_for(folder.ok_or(io::ErrorKind::NotFound)?)?;
        path.parent().map(fs::create_dir_all).transpose()?;
        make_mount_point(source, path)?;
    }
    bind(source, path)
}

/// Covers a folder with one in memory that has the same entries.
fn stand_in_for(folder: &Path) -> io::Result<()> {
    let (working, mode) = (
        env::current_dir(),
        fs::metadata(folder)?.mode() & 0o7777 | 0o755,
    );
    mount(
        Some("tmpfs"),
        STAGE,
        Some("tmpfs"),
        MsFlags::empty(),
        Some(&*format!("mode={mode:o}")),
    )?;
    // Otherwise a copy of `/dev` would contain the stage itself.
    mount(NONE, STAGE, NONE, MsFlags::MS_UNBINDABLE, NONE)?;
    // What cannot be read here, such as another user's home, the programs could not read either.
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let (source, copy) = (entry.path(), Path::new(STAGE).join(entry.file_name()));
        let _ = match fs::read_link(&source) {
            Ok(target) => symlink(target, copy),
            Err(_) => make_mount_point(&source, &copy).and_then(|()| bind(&source, &copy)),
        };
    }
    mount(NONE, STAGE, NONE, MsFlags::MS_PRIVATE, NONE)?;
    if folder.parent().is_some() {
        return Ok(mount(Some(STAGE), folder, NONE, MsFlags::MS_MOVE, NONE)?);
    }
    env::set_current_dir(STAGE)?;
    pivot_root(".", ".")?;
    umount2(".", MntFlags::MNT_DETACH)?;
    working
        .and_then(env::set_current_dir)
        .or_else(|_| env::set_current_dir("/"))
}

fn make_mount_point(source: &Path, path: &Path) -> io::Result<()> {
    match source.is_dir() {
        true => fs::create_dir(path),
        false => fs::File::create_new(path).map(drop),
    }
}

fn bind(source: &Path, path: &Path) -> io::Result<()> {
    Ok(mount(
        Some(source),
        path,
        NONE,
        MsFlags::MS_BIND | MsFlags::MS_REC,
        NONE,
    )?)
}
