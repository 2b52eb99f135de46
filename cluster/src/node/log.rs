//! A node's log files.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use crate::crash::{last_exception, last_report};

/// How many lines are quoted when a node exits unexpectedly.
const TAIL_LINES: usize = 20;

/// How long those lines may be together.
const TAIL_BYTES: u64 = 16 << 10;

/// How much of a log is searched for the beginning of a crash report. Go lists every goroutine.
const REPORT_BYTES: u64 = 1 << 20;

/// The two log files of a node, and where in them the current process began to write.
#[derive(Debug, Clone)]
pub struct Logs {
    stdout: Log,
    stderr: Log,
}

#[derive(Debug, Clone)]
struct Log {
    path: PathBuf,
    begin: u64,
}

impl Logs {
    /// Opens both files for a new process, which appends to them.
    pub(super) fn open(folder: &Path) -> io::Result<(Self, File, File)> {
        let (stdout, stdout_file) = Log::open(folder.join("stdout.log"))?;
        let (stderr, stderr_file) = Log::open(folder.join("stderr.log"))?;
        Ok((Self { stdout, stderr }, stdout_file, stderr_file))
    }

    /// The report of the process's crash. Without one, the last lines it wrote on standard error, or
    /// else on standard output. A file that cannot be read has none.
    pub fn last_lines(&self) -> Vec<String> {
        let report = |log: &Log| last_report(log.tail(REPORT_BYTES).ok()?.lines());
        let reports = [&self.stdout, &self.stderr].into_iter().filter_map(report);
        if let Some(report) = reports.max_by_key(|report| report.reach) {
            return report.lines;
        }
        let tails = [&self.stderr, &self.stdout].map(|log| log.tail(TAIL_BYTES));
        let tail = tails.into_iter().flatten().find(|tail| !tail.is_empty());
        let mut lines = Vec::from_iter(tail.unwrap_or_default().lines().map(String::from));
        let exception_at = last_exception(&lines).map_or(usize::MAX, |report| report.time as usize);
        lines.split_off(lines.len().saturating_sub(TAIL_LINES).min(exception_at))
    }
}

impl Log {
    fn open(path: PathBuf) -> io::Result<(Self, File)> {
        let file = OpenOptions::new().append(true).create(true).open(&path)?;
        let begin = file.metadata()?.len();
        Ok((Self { path, begin }, file))
    }

    /// Returns the end of what the current process wrote.
    fn tail(&self, bytes_max: u64) -> io::Result<String> {
        let mut file = File::open(&self.path)?;
        let end = file.metadata()?.len();
        let begin = self.begin.max(end.saturating_sub(bytes_max));
        file.seek(SeekFrom::Start(begin))?;
        let mut bytes = Vec::new();
        file.take(bytes_max).read_to_end(&mut bytes)?;
        let text = String::from_utf8_lossy(&bytes);
        Ok(match text.split_once('\n') {
            // The first is probably the end of a longer line.
            Some((_, rest)) if begin > self.begin && !rest.is_empty() => rest.to_owned(),
            _ => text.into_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn the_last_lines_are_of_the_current_process_only() {
        let folder = tempfile::tempdir().unwrap();
        let (_, _, mut stderr) = Logs::open(folder.path()).unwrap();
        writeln!(stderr, "from an earlier life").unwrap();

        let (logs, mut stdout, mut stderr) = Logs::open(folder.path()).unwrap();
        assert_eq!(logs.last_lines(), Vec::<String>::new());
        writeln!(stdout, "hello").unwrap();
        assert_eq!(logs.last_lines(), ["hello"]);
        write!(stderr, "{}", "line\n".repeat(30)).unwrap();
        stderr.write_all(b"torn \xff end").unwrap();
        let lines = logs.last_lines();
        assert_eq!(lines.len(), TAIL_LINES);
        assert_eq!(lines.last().unwrap(), "torn \u{fffd} end");
    }

    #[test]
    fn the_last_lines_begin_with_the_message_of_a_long_crash_report() {
        let folder = tempfile::tempdir().unwrap();
        let (logs, mut stdout, mut stderr) = Logs::open(folder.path()).unwrap();
        writeln!(stderr, "starting").unwrap();
        let stacks = "\ngoroutine 7 [select]:\nmain.serve()\n\t/src/main.go:3\n".repeat(2_000);
        write!(stdout, "up\nfatal error: concurrent map writes\n{stacks}").unwrap();
        assert_eq!(logs.last_lines()[0], "fatal error: concurrent map writes");
    }

    #[test]
    fn an_exit_names_the_exception_that_was_logged_just_before() {
        let frames = "\tat kv.Store.load(Store.java:7)\n".repeat(40);
        let java = format!("java.io.IOException: no snapshot\n{frames}");
        let python = "Traceback (most recent call last):\n  File \"kv.py\", line 7, in load\nOSError: no snapshot\n";
        for exception in [&java, python] {
            for (code, lines_after, is_named) in
                [(1, 2, true), (1, 11, false), (0, 2, false), (137, 2, false)]
            {
                let folder = tempfile::tempdir().unwrap();
                let (logs, _, mut stderr) = Logs::open(folder.path()).unwrap();
                write!(
                    stderr,
                    "{exception}{}",
                    "INFO shutting down\n".repeat(lines_after)
                )
                .unwrap();
                let exit = crate::NodeExit {
                    node: "n1".into(),
                    status: std::os::unix::process::ExitStatusExt::from_raw(code << 8),
                    last_lines: logs.last_lines(),
                };
                let named = exit
                    .error()
                    .map(|found| found.message.ends_with(": no snapshot"));
                assert_eq!(
                    (exit.crash(), named),
                    (None, is_named.then_some(true)),
                    "{exit}"
                );
            }
        }
    }

    #[test]
    fn the_tail_of_a_long_log_has_only_whole_lines() {
        let folder = tempfile::tempdir().unwrap();
        let (logs, _, mut stderr) = Logs::open(folder.path()).unwrap();
        for number in 0..10 {
            writeln!(stderr, "{number} {}", "x".repeat(4000)).unwrap();
        }
        let lines = logs.last_lines();
        let firsts: String = lines.iter().map(|line| &line[..1]).collect();
        assert_eq!(firsts, "6789");
    }
}
