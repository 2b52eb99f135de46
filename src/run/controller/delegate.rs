//! Hands a run to the `whitewater` command. Sandboxes, nodes and agents re-execute the program that
//! executes the run, and a `#[test]` has no `main` of its own that could serve them.

use std::ffi::OsStr;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use basics::{Error, Result};

use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// The first argument that makes the command execute another program's run.
pub(super) const SUBCOMMAND: &str = "__delegate";

/// Both sides must have one version, because notices are no stable format.
const VERSION: &str = env!("CARGO_PKG_VERSION");

static PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// Names the `whitewater` command that a run uses, instead of the one in `WHITEWATER`
/// or `PATH`. Only the first call has an effect.
pub fn set_program(path: impl Into<PathBuf>) {
    let _ = PROGRAM.set(path.into());
}

/// Has the command execute the run of this folder, and forwards its notices.
pub(super) fn execute(plan: &Plan, folder: &RunFolder, watch: &mut dyn FnMut(&Notice)) {
    let variable = std::env::var_os("WHITEWATER").filter(|it| !it.is_empty());
    let named = PROGRAM.get().cloned().or(variable.map(PathBuf::from));
    let program = named.unwrap_or_else(|| "whitewater".into());
    if let Err(error) = follow(&program, plan, folder, watch) {
        let hint = format!(
            "install the command whitewater {VERSION} in PATH, or set WHITEWATER to its path"
        );
        let failed = Error::failed(format!("failed to run `{}`", program.display()));
        watch(&Notice::Failed(
            failed.with_source(error).with_hint(hint).into(),
        ));
    }
}

/// Follows the command until it exits. It enforces the run's time limits itself.
fn follow(
    program: &Path,
    plan: &Plan,
    folder: &RunFolder,
    watch: &mut dyn FnMut(&Notice),
) -> io::Result<()> {
    let mut command = Command::new(program);
    command.args([SUBCOMMAND, VERSION]).arg(folder.path());
    command.envs(plan.secret_variables());
    cluster::end_with_parent(&mut command);
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut has_ended = false;
    if let Some(stdout) = child.stdout.take() {
        for text in BufReader::new(stdout).lines().map_while(Result::ok) {
            let notice = Notice::of_line(text);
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

/// In the command: refuses a library of another version.
pub(super) fn check_version(library: &OsStr) -> Result<()> {
    if library == VERSION {
        return Ok(());
    }
    let library = library.display();
    let why =
        format!("the command whitewater has version {VERSION}, but the library has {library}");
    Err(Error::usage(why).with_hint("set WHITEWATER to a command of the library's version"))
}
