//! Lists what nodes create in the [temporary folders](crate::temporary), as their inits do in other runs.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use syscalls::Sysno;

use super::{Call, Handled, Outcome};
use crate::engine::World;
use crate::temporary::{Creating, VARIABLE, Watch};

impl World {
    /// Handles the calls that do nothing but create.
    pub(super) fn create(&mut self, call: &Call) -> Handled {
        let index = usize::from(call.is(Sysno::mkdirat));
        let creating = match call.is(Sysno::creat) {
            true => Creating::File(libc::O_CREAT),
            false => Creating::Folder(call.args[index + 1] as u32),
        };
        self.note_creation(call, &call.thread.read_path(call.args[index])?, creating);
        Ok(Outcome::Run)
    }

    pub(super) fn note_creation(&mut self, call: &Call, path: &str, creating: Creating) {
        let is_by_descriptor =
            (call.is(Sysno::openat) || call.is(Sysno::mkdirat)) && call.int(0) != libc::AT_FDCWD;
        let base = match is_by_descriptor {
            true => call.thread.link(&format!("fd/{}", call.int(0))),
            false => call.thread.link("cwd"),
        };
        let path = Path::new(&base).join(path);
        // The run's folder and its own temporary one are there.
        if path.starts_with("/dev") || path.exists() {
            return;
        }
        self.journal.note_output(&path);
        if let Some(watch) = self.watch_of(call)
            && let Err(error) = watch.note(&path, creating)
        {
            tracing::warn!(%error, "failed to list a temporary file");
        }
    }

    /// Returns what the init of the caller's node was told to list.
    fn watch_of(&self, call: &Call) -> Option<Watch> {
        let init = self.find(call.thread, 1)?;
        let variables = fs::read(format!("/proc/{}/environ", init.id.0)).ok()?;
        let value = (variables.split(|byte| *byte == 0)).find_map(|variable| {
            variable
                .strip_prefix(VARIABLE.as_bytes())?
                .strip_prefix(b"=")
        })?;
        Watch::from_value(OsStr::from_bytes(value))
    }
}
