//! The system's own command-line client, started once for each request.

use std::io::{self, ErrorKind};
use std::process::Stdio;

use basics::Error;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;
use tokio::time::{Instant, timeout_at};

use super::{Response, Status, Table, Transport, Unanswered};
use crate::clients::process_group::ProcessGroup;

const OUTPUT_BYTES_MAX: u64 = crate::clients::tcp::ANSWER_BYTES_MAX as u64;

pub(super) async fn call(
    table: &Table,
    words: &[String],
    input: &str,
    until: Instant,
) -> Result<Response, Unanswered> {
    let program = words.first().map_or("", String::as_str);
    let mut command = Command::new(program);
    command
        .args(words.iter().skip(1))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    if let Some(folder) = &table.working_dir {
        command.current_dir(folder);
    }
    let cannot_run =
        |why: &dyn std::fmt::Display| Error::failed(format!("cannot run {program}: {why}"));
    let (mut child, _group) =
        ProcessGroup::spawn(&mut command).map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::PermissionDenied => {
                Unanswered::Mistaken(cannot_run(&error))
            }
            _ => Unanswered::NotSent(cannot_run(&error)),
        })?;
    let (stdin, stdout, stderr) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    let feed = async {
        if let Some(mut stdin) = stdin {
            // A program need not read its input.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
        Ok(())
    };
    let ended = async { tokio::try_join!(biased; feed, read(stdout), read(stderr), child.wait()) };
    let ended = timeout_at(until, ended)
        .await
        .map_err(|_| Unanswered::late())?;
    let ((), stdout, stderr, exit) =
        ended.map_err(|error| Unanswered::Lost(Error::failed(error)))?;
    match exit.code().and_then(|code| u16::try_from(code).ok()) {
        None => Err(Unanswered::Lost(Error::failed(format!(
            "{program} ended with {exit}"
        )))),
        // A shell's codes for a program that is not executable, and not found.
        Some(126 | 127) => Err(Unanswered::Mistaken(cannot_run(&stderr))),
        Some(code) => Ok(Response {
            status: Some(Status::Number(code)),
            is_error: code != 0,
            stderr,
            ..Response::of_text(Transport::Command, &stdout)
        }),
    }
}

/// Reads an output to its end, and drops the last line's ending.
async fn read(output: Option<impl AsyncRead + Unpin>) -> io::Result<String> {
    let mut bytes = Vec::new();
    let mut output = output.ok_or(ErrorKind::BrokenPipe)?.take(OUTPUT_BYTES_MAX);
    output.read_to_end(&mut bytes).await?;
    if output.limit() == 0 {
        return Err(io::Error::other(format!(
            "an output of {OUTPUT_BYTES_MAX} bytes or more"
        )));
    }
    Ok(String::from_utf8_lossy(&bytes)
        .trim_end_matches(['\r', '\n'])
        .to_owned())
}
