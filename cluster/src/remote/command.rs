//! Runs a command next to the node, on behalf of the controller.

use std::io::Read;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use nix::sys::signal::{Signal, killpg};

use crate::process::init::pid_of;
use crate::programs;

/// How much of each output stream is read.
const OUTPUT_BYTES_MAX: u64 = 1 << 20;

/// The polling interval while waiting for the command to exit.
const POLL: Duration = Duration::from_millis(2);

/// Runs a command with extra environment variables and returns its standard output. Fails with a
/// message unless it exits with status 0 within the limit.
pub(super) fn output(
    words: &[String],
    limit: Duration,
    variables: Vec<(String, String)>,
) -> Result<String> {
    let (program, args) = words
        .split_first()
        .ok_or_else(|| Error::failed("there is no command"))?;
    let path = programs::find(program);
    let path = path.ok_or_else(|| Error::failed(format!("there is no program {program}")))?;
    let mut child = Command::new(path)
        .args(args)
        .envs(variables)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .spawn()
        .or_failed(format_args!("cannot run {program}"))?;
    let (stdout, stderr) = (reader(child.stdout.take()), reader(child.stderr.take()));
    let deadline = Instant::now() + limit;
    let status = loop {
        match child.try_wait() {
            Ok(Some(status)) => break status,
            Ok(None) if Instant::now() < deadline => thread::sleep(POLL),
            outcome => {
                // Kill its children too.
                let _ = killpg(pid_of(&child), Signal::SIGKILL);
                let _ = child.wait();
                return Err(Error::failed(match outcome {
                    Err(error) => format!("cannot wait for {program}: {error}"),
                    Ok(_) => format!("{program} did not end within {} ms", limit.as_millis()),
                }));
            }
        }
    };
    let text = |thread: JoinHandle<String>| thread.join().unwrap_or_default();
    let (stdout, stderr) = (text(stdout), text(stderr));
    match status.success() {
        true => Ok(stdout),
        false => Err(Error::failed(format!(
            "{program} ended with {status}: {}",
            stderr.trim()
        ))),
    }
}

fn reader(stream: Option<impl Read + Send + 'static>) -> JoinHandle<String> {
    thread::spawn(move || {
        let mut bytes = Vec::new();
        if let Some(stream) = stream {
            // On an error, keep the bytes read so far.
            let _ = stream.take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes);
        }
        String::from_utf8_lossy(&bytes).into_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_returns_its_output_or_an_error() {
        let rows = [
            ("echo $A", Ok("b\n")),
            ("echo why >&2; exit 3", Err("exit status: 3: why")),
            ("sleep 1000 | cat", Err("did not end within 300 ms")),
        ];
        for (script, expected) in rows {
            let words = ["sh", "-c", script].map(str::to_owned);
            let limit_ms = if script.starts_with("sleep") {
                300
            } else {
                60_000
            };
            let result = output(
                &words,
                Duration::from_millis(limit_ms),
                vec![("A".into(), "b".into())],
            )
            .map_err(String::from);
            match (result, expected) {
                (Ok(result), Ok(expected)) => assert_eq!(result, expected),
                (Err(result), Err(expected)) => assert!(result.contains(expected), "{result}"),
                (result, expected) => panic!("{script}: {result:?}, not {expected:?}"),
            }
        }
        let result = output(
            &["no-such-program".to_owned()],
            Duration::ZERO,
            vec![("A".into(), "b".into())],
        );
        assert_eq!(
            result.unwrap_err().to_string(),
            "there is no program no-such-program"
        );
    }
}
