//! Sets up `tracing`, so that one trace shows what all processes of a run did.
//!
//! The command calls [`init`], and a run calls [`into_file`]. The hidden stages inherit the filter
//! and the open files. They never trace to their own standard error, because that is a node's log
//! or the cause of a failure. Agents send their lines over their connection.
//!
//! Tracing starts no thread. It allocates and locks, so never trace between fork and exec.

use std::fmt;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::thread::{self, ThreadId};

use parking_lot::Mutex;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::layer::SubscriberExt;

/// The filter, if this process traces.
static FILTER: OnceLock<Targets> = OnceLock::new();

/// Where the lines go. The file of a run has the thread that conducts the run.
static SINKS: Mutex<Vec<(Arc<File>, Option<ThreadId>)>> = Mutex::new(Vec::new());

/// Traces to standard error what `RUST_LOG` selects, and with `verbose` every debug event.
///
/// Does nothing if neither asks for it, or if this process has a subscriber already.
pub fn init(verbose: bool) {
    let wanted = std::env::var("RUST_LOG").unwrap_or_default();
    if let Some(filter) = choose_filter(&wanted, verbose) {
        start("command", filter, own_stderr().into_iter().collect());
    }
}

/// Also appends the trace to this file, until the result is dropped. Without a trace it creates no
/// file.
///
/// Call it on the thread that conducts the run. If a process conducts several runs at once, the
/// lines of its other threads go into the files of all.
pub fn into_file(path: &Path) -> TraceFile {
    let file = filter().and_then(|_| {
        let opened = File::options().append(true).create(true).open(path);
        opened.or_warn("open the trace file").map(Arc::new)
    });
    if let Some(file) = &file {
        let owner = Some(thread::current().id());
        SINKS.lock().push((Arc::clone(file), owner));
    }
    TraceFile(file)
}

/// A file that receives the trace. Stages that were started meanwhile keep writing to it.
#[derive(Debug)]
#[must_use = "the file receives no lines once this is dropped"]
pub struct TraceFile(Option<Arc<File>>);

impl Drop for TraceFile {
    fn drop(&mut self) {
        if let Some(own) = &self.0 {
            SINKS.lock().retain(|(file, _)| !Arc::ptr_eq(file, own));
        }
    }
}

/// Leaves a trace of an error that the caller can do without.
pub(crate) trait OrWarn<T> {
    /// Traces "failed to `action`" with the error.
    fn or_warn(self, action: &str) -> Option<T>;
}

impl<T, E: fmt::Display> OrWarn<T> for Result<T, E> {
    fn or_warn(self, action: &str) -> Option<T> {
        fn warn(action: &str, error: &dyn fmt::Display) {
            tracing::warn!("failed to {action}: {error}");
        }
        self.map_err(|error| warn(action, &error)).ok()
    }
}

/// Starts tracing to these files, unless this process has a subscriber already.
pub(crate) fn start(role: &str, filter: Targets, files: Vec<File>) {
    let lines = tracing_subscriber::fmt::layer()
        .with_timer(Stamp(format!("{role}[{}]", std::process::id())))
        .with_writer(|| Sinks);
    let subscriber = tracing_subscriber::registry().with(lines);
    if tracing::subscriber::set_global_default(subscriber.with(filter.clone())).is_ok() {
        FILTER.get_or_init(|| filter);
        let sinks = files.into_iter().map(|file| (Arc::new(file), None));
        SINKS.lock().extend(sinks);
    }
}

/// Returns the filter, if this process traces.
pub(crate) fn filter() -> Option<&'static Targets> {
    FILTER.get()
}

/// Returns the files that receive the lines of this thread.
pub(crate) fn sinks() -> Vec<Arc<File>> {
    let (sinks, this) = (SINKS.lock(), Some(thread::current().id()));
    let has_own = sinks.iter().any(|(_, owner)| *owner == this);
    let of_this = sinks
        .iter()
        .filter(|(_, owner)| !has_own || owner.is_none() || *owner == this);
    of_this.map(|(file, _)| Arc::clone(file)).collect()
}

/// Adds a whole line to the trace. One write keeps it apart from the lines of other processes.
pub(crate) fn write_line(line: &[u8]) {
    let line = inert(&basics::secrets::hide(&String::from_utf8_lossy(line)));
    for file in sinks() {
        // A full disk or a closed pipe must not disturb the run.
        let _ = (&*file).write_all(line.as_bytes());
    }
}

/// Events quote the nodes' logs. Keeps those on one line, away from the terminal and a CI system.
fn inert(line: &str) -> String {
    let mut inert = String::new();
    for character in line.trim_end_matches('\n').replace('\t', "    ").chars() {
        match character.is_control() || (character == '#' && inert.ends_with('#')) {
            true => inert.extend(character.escape_unicode()),
            false => inert.push(character),
        }
    }
    inert + "\n"
}

/// `RUST_LOG` may be meant for the nodes, so text that is no filter here is not an error.
fn choose_filter(wanted: &str, verbose: bool) -> Option<Targets> {
    let filter: Option<Targets> = wanted.parse().ok().filter(|_| !wanted.is_empty());
    if !verbose {
        return filter;
    }
    let filter = filter.unwrap_or_default();
    let level = filter.default_level().unwrap_or(LevelFilter::OFF);
    Some(filter.with_default(level.max(LevelFilter::DEBUG)))
}

fn own_stderr() -> io::Result<File> {
    #[cfg(unix)]
    let copy = std::os::fd::AsFd::as_fd(&io::stderr()).try_clone_to_owned();
    #[cfg(windows)]
    let copy = std::os::windows::io::AsHandle::as_handle(&io::stderr()).try_clone_to_owned();
    copy.map(File::from)
}

/// Begins each line with the time, the role of the process and its pid.
struct Stamp(String);

impl FormatTime for Stamp {
    fn format_time(&self, line: &mut Writer<'_>) -> fmt::Result {
        SystemTime.format_time(line)?;
        write!(line, " {}", self.0)
    }
}

struct Sinks;

impl Write for Sinks {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        write_line(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;

    #[test]
    fn quoted_text_stays_text() {
        let line = inert("n1 ended: \u{1b}[2J\n::error::##[x] é\n");
        assert_eq!(line, "n1 ended: \\u{1b}[2J\\u{a}::error::#\\u{23}[x] é\n");
        assert_eq!(inert(&line), line);
    }

    #[test]
    fn verbose_adds_to_what_rust_log_selects() {
        let shows = |wanted, verbose, level| {
            // A stage gets the filter as text.
            let filter = choose_filter(wanted, verbose)?.to_string();
            let filter: Targets = filter.parse().unwrap();
            Some(filter.would_enable("cluster::node", &level))
        };
        assert_eq!(shows("", false, Level::ERROR), None);
        assert_eq!(shows("raft=loud", false, Level::ERROR), None);
        assert_eq!(shows("raft=trace", false, Level::ERROR), Some(false));
        assert_eq!(shows("cluster=debug", false, Level::DEBUG), Some(true));
        assert_eq!(shows("", true, Level::DEBUG), Some(true));
        assert_eq!(shows("", true, Level::TRACE), Some(false));
        assert_eq!(shows("info", true, Level::DEBUG), Some(true));
        assert_eq!(shows("trace", true, Level::TRACE), Some(true));
    }
}
