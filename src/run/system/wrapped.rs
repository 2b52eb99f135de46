//! Finds the real program of nodes that a shell or a script starts.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use basics::{Error, Result};

use super::System;
use super::inventory::{Used, is_same_file, version_of};
use crate::plan::programs::{self, Found};

impl System {
    /// Records the program behind a wrapper, given the processes of a node that serves.
    ///
    /// # Errors
    /// Fails if it does not tell a version of at least the definition's minimum.
    pub(crate) fn look_behind_wrapper(&mut self, pids: impl FnOnce() -> Vec<i32>) -> Result<()> {
        let wrapper = self
            .program
            .path
            .as_deref()
            .filter(|path| programs::is_shell(path) || is_script(path));
        let Some(path) = wrapper.and_then(|_| server_among(pids())) else {
            return Ok(());
        };
        let version = match (&self.program.version, &self.definition.program.version) {
            (None, Some(asked)) => {
                match programs::find(&self.definition, Some(&path), self.plan.here()) {
                    Err(why) if asked.minimum.is_some() => return Err(Error::failed(why)),
                    found => found.ok().and_then(|found| found.version),
                }
            }
            _ => version_of(&path),
        };
        if !self
            .programs
            .iter()
            .any(|used| is_same_file(used.path.as_ref(), &path))
        {
            self.programs.push(Used::by_node(&path, version.clone()));
        }
        // A wrapper that tells a version knows better than its interpreter.
        self.wrapped = self.program.version.is_none().then_some(Found {
            path: Some(path),
            subcommand: None,
            version,
        });
        Ok(())
    }
}

fn is_script(path: &Path) -> bool {
    let mut start = [0; 2];
    fs::File::open(path)
        .and_then(|mut file| file.read_exact(&mut start))
        .is_ok()
        && start == *b"#!"
}

/// Returns the program of the oldest process with a socket, which helpers such as `tee` lack.
fn server_among(mut pids: Vec<i32>) -> Option<PathBuf> {
    let has_socket = |pid: &&i32| {
        let descriptors = fs::read_dir(format!("/proc/{pid}/fd"))
            .into_iter()
            .flatten()
            .flatten();
        descriptors
            .flat_map(|descriptor| fs::read_link(descriptor.path()))
            .any(|target| target.to_string_lossy().starts_with("socket:"))
    };
    pids.sort_unstable();
    let mut running = pids
        .iter()
        .filter(has_socket)
        .flat_map(|pid| fs::read_link(format!("/proc/{pid}/exe")));
    running.find(|path| !programs::is_shell(path))
}
