//! The folder in which a container has this program and what it needs.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use super::stage::OWN_EXECUTABLE;

/// The folder in a container that holds this program and its dependencies.
pub(crate) const BUNDLE: &str = "/.whitewater";

/// The name of the dynamic loader there.
pub(crate) const LOADER: &str = "ld.so";

/// Returns the command for a bundled program, if this process runs from a bundle that has it.
pub(crate) fn program(name: &str) -> Option<(PathBuf, Vec<OsString>)> {
    let own = fs::read_link(OWN_EXECUTABLE).ok()?;
    let folder = own.parent().filter(|folder| *folder == Path::new(BUNDLE))?;
    let program = folder.join(name);
    if !program.exists() {
        return None;
    }
    let loader = folder.join(LOADER);
    if !loader.exists() {
        return Some((program, Vec::new()));
    }
    let args = ["--library-path".into(), folder.into(), program.into()];
    Some((loader, args.to_vec()))
}

/// Whether this process runs in a container, from the bundle there.
pub(crate) fn is_bundled() -> bool {
    let own = fs::read_link(OWN_EXECUTABLE);
    own.is_ok_and(|own| own.parent() == Some(Path::new(BUNDLE)))
}
