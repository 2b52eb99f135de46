//! Runs the host's network tools: `ip`, `tc` and `nft`.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::Arc;

use basics::{Context, Error, Result};
use tracing::debug;

use crate::network::entrance::Entrance;
use crate::network::namespace;
use crate::programs;

/// Runs `trial` in a network namespace of its own, which ends with it.
pub(super) fn try_apart(trial: impl FnOnce() -> Result<()> + Send) -> Result<()> {
    Entrance::to(Arc::new(namespace::create()?)).run(trial)?
}

/// Returns the program's output, or the first line of its error.
pub(super) fn run(program: &str, args: &[&str], input: &str) -> Result<String> {
    let path = programs::find(program)
        .ok_or_else(|| Error::failed(format!("there is no program {program}")))?;
    debug!(program, ?args, "running");
    let child = Command::new(path)
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let output = child.and_then(|mut child| {
        // A program that stops reading reports its own error.
        let _ = child
            .stdin
            .take()
            .map(|mut stdin| stdin.write_all(input.as_bytes()));
        child.wait_with_output()
    });
    match output.or_failed(format_args!("cannot run {program}"))? {
        output if output.status.success() => {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        }
        output => Err(Error::failed(format!(
            "{program} said: {}",
            String::from_utf8_lossy(&output.stderr)
                .lines()
                .next()
                .unwrap_or_default()
        ))),
    }
}
