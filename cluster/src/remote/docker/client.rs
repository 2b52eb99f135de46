//! Runs the user's `docker` command.

use std::io::{ErrorKind, Read, Write};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use tracing::debug;

use super::super::error::RemoteError;

/// The time limit for one `docker` command.
const ANSWER_LIMIT: Duration = Duration::from_secs(120);

/// The polling interval while waiting for it to exit.
const POLL: Duration = Duration::from_millis(5);

/// Writes a program's standard input.
pub(super) type Input<'a> = &'a mut (dyn FnMut(&mut dyn Write) -> std::io::Result<()> + Send);

/// Runs `docker` and returns its standard output. `action` describes the call in errors.
pub(super) fn docker(action: &str, args: &[&str]) -> Result<String, RemoteError> {
    run(action, args, None)
}

/// Like `docker`, with `input` as standard input.
pub(super) fn docker_with_input(
    action: &str,
    args: &[&str],
    input: Input<'_>,
) -> Result<String, RemoteError> {
    run(action, args, Some(input))
}

fn run(action: &str, args: &[&str], input: Option<Input<'_>>) -> Result<String, RemoteError> {
    debug!(action, "running docker");
    let mut child = Command::new("docker")
        .args(args)
        .stdin(match input {
            Some(_) => Stdio::piped(),
            None => Stdio::null(),
        })
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| no_docker(&error))?;
    let (stdin, stdout, stderr) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    let timed_out = || RemoteError::Docker {
        action: action.to_owned(),
        said: format!("nothing within {ANSWER_LIMIT:?}"),
    };
    thread::scope(|scope| {
        if let (Some(input), Some(mut stdin)) = (input, stdin) {
            // A failed write shows up in docker's own error.
            scope.spawn(move || drop(input(&mut stdin).and_then(|()| stdin.flush())));
        }
        let stdout = scope.spawn(|| read(stdout));
        let stderr = scope.spawn(|| read(stderr));
        let deadline = Instant::now() + ANSWER_LIMIT;
        let status = loop {
            match child.try_wait() {
                Ok(Some(status)) => break Ok(status),
                Ok(None) if Instant::now() < deadline => thread::sleep(POLL),
                _ => {
                    // It may have just exited, which is fine.
                    let _ = child.kill();
                    let _ = child.wait();
                    break Err(timed_out());
                }
            }
        }?;
        let text = |thread: thread::ScopedJoinHandle<'_, String>| thread.join().unwrap_or_default();
        let (stdout, stderr) = (text(stdout), text(stderr));
        match status.success() {
            true => Ok(stdout),
            false => Err(classify_failure(action, &stderr)),
        }
    })
}

fn read(stream: Option<impl Read>) -> String {
    let mut bytes = Vec::new();
    // On an error, keep the bytes read so far.
    let _ = stream.map(|mut stream| stream.read_to_end(&mut bytes));
    String::from_utf8_lossy(&bytes).trim().to_owned()
}

/// Returns the error for a failure to spawn `docker`.
pub(super) fn no_docker(error: &std::io::Error) -> RemoteError {
    RemoteError::NoEngine {
        why: match error.kind() {
            ErrorKind::NotFound => "there is no program docker here".into(),
            _ => format!("cannot run docker: {error}"),
        },
        hint: "Debian, Ubuntu: `apt-get install docker.io`",
    }
}

/// Classifies a failed `docker` command by its standard error.
fn classify_failure(action: &str, stderr: &str) -> RemoteError {
    let said = stderr.replace("Error response from daemon: ", "");
    let lines = said.lines().map(str::trim).filter(|line| !line.is_empty());
    let said = lines.collect::<Vec<_>>().join("; ");
    if said.contains("permission denied while trying to connect")
        || said.contains("connect: permission denied")
    {
        return RemoteError::NoEngine {
            why: said,
            hint: "run as root, or join the group docker",
        };
    }
    let unreachable = [
        "Cannot connect to the Docker daemon",
        "error during connect",
        "failed to connect to the docker API",
    ];
    if unreachable.iter().any(|words| said.contains(words)) {
        return RemoteError::NoEngine {
            why: said,
            hint: "start one (`systemctl start docker`), or say where it is by DOCKER_HOST or `docker context use`",
        };
    }
    RemoteError::Docker {
        action: action.to_owned(),
        said,
    }
}
