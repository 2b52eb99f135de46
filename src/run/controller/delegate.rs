//! Hands a run to the `whitewater` command. Sandboxes, nodes and agents re-execute the program that
//! conducts the run, and a `#[test]` has no `main` of its own that could serve them.

use std::ffi::OsStr;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::sync::OnceLock;

use super::print;
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::store::RunFolder;

/// The first argument that makes the command conduct another program's run.
pub(super) const SUBCOMMAND: &str = "__delegate";

/// Both sides must have one version, because notices are no stable format.
const VERSION: &str = env!("CARGO_PKG_VERSION");

static PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// Names the `whitewater` command that [`run`](crate::run::controller) uses, instead of the one in `WHITEWATER`
/// or `PATH`. Only the first call has an effect.
pub fn set_program(path: impl Into<PathBuf>) {
    let _ = PROGRAM.set(path.into());
}

/// Has the command conduct the run of this folder, and forwards its notices.
pub(super) fn conduct(folder: &RunFolder, watch: &mut dyn FnMut(&Notice)) {
    let variable = std::env::var_os("WHITEWATER").filter(|it| !it.is_empty());
    let named = PROGRAM.get().cloned().or(variable.map(PathBuf::from));
    let program = named.unwrap_or_else(|| "whitewater".into());
    if let Err(error) = follow(&program, folder, watch) {
        let text = format!(
            "failed to run `{}`: {error} (hint: install the command whitewater {VERSION} in PATH, \
             or set WHITEWATER to its path)",
            program.display()
        );
        watch(&Notice::Failed(text.into()));
    }
}

/// Follows the command until it exits. It enforces the run's time limits itself.
fn follow(program: &Path, folder: &RunFolder, watch: &mut dyn FnMut(&Notice)) -> io::Result<()> {
    let mut command = Command::new(program);
    command.args([SUBCOMMAND, VERSION]).arg(folder.path());
    cluster::end_with_parent(&mut command);
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut has_ended = false;
    if let Some(stdout) = child.stdout.take() {
        for text in BufReader::new(stdout).lines().map_while(Result::ok) {
            let notice = serde_json::from_str(&text).unwrap_or(Notice::Phase { text });
            has_ended |= matches!(notice, Notice::Finished { .. } | Notice::Failed(_));
            watch(&notice);
        }
    }
    let status = child.wait()?;
    match has_ended {
        true => Ok(()),
        false => Err(io::Error::other(format!("it ended early ({status})"))),
    }
}

/// In the command: conducts the run of this folder and prints notices.
pub(super) fn serve(version: &OsStr, folder: &Path) -> ExitCode {
    match try_serve(version, folder) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print(&Notice::Failed(error.to_string().into()));
            ExitCode::FAILURE
        }
    }
}

fn try_serve(version: &OsStr, folder: &Path) -> Result<(), Box<dyn std::error::Error>> {
    if version != VERSION {
        let text = format!(
            "the command whitewater has version {VERSION}, but the library has {} (hint: set \
             WHITEWATER to a command of the library's version)",
            version.display()
        );
        return Err(text.into());
    }
    let folder = RunFolder::open(folder)?;
    let conducted = super::conduct(
        &folder.plan()?,
        &folder,
        &Interrupt::listen()?,
        &mut |notice| {
            // The result has the failure too, with more detail.
            if !matches!(notice, Notice::Failed(_)) {
                print(notice);
            }
        },
    );
    if let Some(failure) = conducted.failure {
        print(&Notice::Failed(failure));
    }
    Ok(())
}
