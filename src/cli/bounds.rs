//! Enforces a check's limits when its engines cannot: while the history is read, and during long
//! steps between the engines' deadline checks. A failed allocation stops the check in the same way.

use std::fs;
use std::process;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use checkers::{Check, Limits, Report};

use super::args::CheckArgs;
use super::exit::Exit;
use super::print;
use crate::judge::Judged;
use crate::reports::json::{self, Document};
use crate::reports::text;

/// The interval for polling the clock and memory use.
const PERIOD: Duration = Duration::from_millis(20);
/// The minimum grace period after the time limit. It lets engines explain a violation that they
/// have already found.
const GRACE: Duration = Duration::from_secs(2);

/// The requested limits. Without them, reading a history is unbounded.
#[derive(Debug)]
pub struct Bounds {
    begin: Instant,
    time: Option<Duration>,
    memory_kib: Option<u64>,
    watch: Arc<Mutex<Watch>>,
}

/// State shared with the watchdog thread.
#[derive(Debug)]
struct Watch {
    /// When to abort the check.
    deadline: Option<Instant>,
    activity: &'static str,
    is_over: bool,
}

impl Bounds {
    /// Starts enforcing the limits.
    pub fn new(args: &CheckArgs) -> Self {
        let json = args.output.json;
        let refused =
            "the system refused more memory (hint: ulimit -v, or the limit of the container)";
        hugepages::last_words(unknown(refused, json), Exit::Undecided.code());
        let begin = Instant::now();
        let time = args.limits.check_time.map(Duration::from_millis);
        let memory_kib = args.limits.check_memory.map(|mib| mib.saturating_mul(1024));
        let watch = Arc::new(Mutex::new(Watch {
            deadline: time.and_then(|time| begin.checked_add(time)),
            activity: "reading the history",
            is_over: false,
        }));
        if time.is_some() || memory_kib.is_some() {
            let watch = Arc::clone(&watch);
            let watchdog = move || enforce_limits(&watch, memory_kib, json);
            // If the thread fails to start, the engines still enforce their limits.
            let _ = thread::Builder::new()
                .name("limits".to_owned())
                .spawn(watchdog);
        }
        Bounds {
            begin,
            time,
            memory_kib,
            watch,
        }
    }

    /// Returns the budget left for the engines after reading the history.
    pub fn left(&self, limits: Limits) -> Limits {
        let mut watch = lock(&self.watch);
        watch.activity = "judging the history";
        watch.deadline = watch.deadline.map(|deadline| {
            let grace = self.time.unwrap_or_default() / 4;
            deadline + grace.max(GRACE)
        });
        let time_ms = self.time.map_or(limits.time_ms, |time| {
            let left = time.saturating_sub(self.begin.elapsed()).as_millis();
            u64::try_from(left).unwrap_or(u64::MAX)
        });
        let memory_bytes = self.memory_kib.map_or(limits.memory_bytes, |limit| {
            limit.saturating_sub(resident_kib()).saturating_mul(1024)
        });
        Limits {
            time_ms,
            memory_bytes,
            ..limits
        }
    }

    /// Stops the watchdog once the check has a verdict.
    pub fn end(&self) {
        lock(&self.watch).is_over = true;
    }
}

fn lock(watch: &Mutex<Watch>) -> MutexGuard<'_, Watch> {
    watch.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Exits the process if the check exceeds a limit.
fn enforce_limits(watch: &Mutex<Watch>, memory_kib: Option<u64>, json: bool) {
    loop {
        thread::sleep(PERIOD);
        // Hold the lock until exit, so that nothing else is printed.
        let watch = lock(watch);
        if watch.is_over {
            return;
        }
        let activity = watch.activity;
        let why = if watch
            .deadline
            .is_some_and(|deadline| Instant::now() > deadline)
        {
            format!("the time limit was reached while {activity} (hint: a higher --check-time)")
        } else if memory_kib.is_some_and(|limit| resident_kib() > limit) {
            format!("the memory limit was reached while {activity} (hint: a higher --check-memory)")
        } else {
            continue;
        };
        print(&unknown(&why, json));
        process::exit(Exit::Undecided.code().into());
    }
}

/// Returns this process's resident memory, or 0 if it is unavailable.
fn resident_kib() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.trim().strip_suffix("kB")?.trim().parse().ok());
    kib.unwrap_or(0)
}

/// Formats an `unknown` verdict with this reason.
fn unknown(why: &str, json: bool) -> String {
    let judged = Judged {
        report: Report::new(0, 0, vec![Check::unknown("limits", why)], None),
        coverage: Vec::new(),
        messages: None,
        elapsed_ms: 0,
    };
    match json {
        true => format!("{}\n", json::to_text(&Document::of_check(&judged))),
        false => text::headline(&judged.report, None),
    }
}
