//! Enforces a check's limits when its engines cannot: while the history is read, and during long
//! steps between the engines' deadline checks. A failed allocation stops the check in the same way.
//! A violation that was found by then is reported without its explanation. If the explanation of
//! a violation takes a while, the same watchdog announces the violation at once.

use std::fs;
use std::panic;
use std::process;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use checkers::results::{Check, Report};
use checkers::{Cancel, Limits};
use parking_lot::Mutex;

use super::print;
use crate::exit::Exit;
use crate::judge::judgement::Judged;
use crate::options::LimitArgs;
use crate::report::json::{self, Document};
use crate::report::{progress, text};
use crate::units::ms;

/// The interval for polling the clock and memory use.
const PERIOD: Duration = Duration::from_millis(20);
/// The engines stop this fraction of their time early, to free their memory and to explain a
/// violation that they found late.
const RESERVE_PARTS: u32 = 10;
/// The grace period after the time limit. With a short limit, the reserve is too small for the steps
/// that never read the clock.
const GRACE: Duration = Duration::from_millis(200);
/// A violation is announced unless the report follows within this time.
const UNANNOUNCED: Duration = Duration::from_millis(50);

/// The kernel's labels for the memory in use, and for the address space in use.
const RESIDENT: &str = "VmRSS:";
const MAPPED: &str = "VmSize:";

/// The requested limits. Without them, reading a history is unbounded.
#[derive(Debug)]
pub(crate) struct Bounds {
    memory_kib: Option<u64>,
    /// The limit of `ulimit -v`.
    address_space_bytes: Option<u64>,
    watch: Arc<Mutex<Watch>>,
    /// The handle on which the checks note a violation.
    pub cancel: Cancel,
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
    pub(crate) fn new(limits: &LimitArgs, json: bool) -> Self {
        let cancel = Cancel::new();
        let refused =
            "the system refused more memory (hint: ulimit -v, or the limit of the container)";
        // Both texts are made now, while there is memory.
        let [unknown, invalid] = [false, true].map(|has_violation| {
            let (text, code) = stopped(refused, has_violation, json);
            (&*text.leak(), code)
        });
        let noted = cancel.clone();
        hugepages::last_words(move || match noted.has_violation() {
            true => invalid,
            false => unknown,
        });
        let address_space_bytes = number_in("/proc/self/limits", "Max address space");
        if let Some(bytes) = address_space_bytes {
            hugepages::fit_address_space(bytes);
            report_missing_signal_stacks();
        }
        let begin = Instant::now();
        let time = limits.check_time.map(Duration::from_millis);
        let memory_kib = limits.check_memory.map(|mib| mib.saturating_mul(1024));
        let watch = Arc::new(Mutex::new(Watch {
            deadline: time.and_then(|time| begin.checked_add(time)),
            activity: "reading the history",
            is_over: false,
        }));
        if time.is_some() || memory_kib.is_some() || !(json || progress::is_quiet()) {
            let (watch, cancel) = (Arc::clone(&watch), cancel.clone());
            let watchdog = move || enforce_limits(&watch, memory_kib, &cancel, json);
            // If the thread fails to start, the engines still enforce their limits.
            let _ = thread::Builder::new()
                .name("limits".to_owned())
                .spawn(watchdog);
        }
        Bounds {
            memory_kib,
            address_space_bytes,
            watch,
            cancel,
        }
    }

    /// Begins an activity that watches the time itself. Returns when it should stop.
    pub(crate) fn begin(&self, activity: &'static str) -> Option<Instant> {
        let mut watch = self.watch.lock();
        watch.activity = activity;
        let deadline = watch.deadline?;
        watch.deadline = Some(deadline + GRACE);
        Some(deadline - deadline.saturating_duration_since(Instant::now()) / RESERVE_PARTS)
    }

    /// Returns the budget left for the engines after reading the history.
    pub(crate) fn left(&self, limits: Limits) -> Limits {
        let time_ms = self
            .begin("checking the history")
            .map_or(limits.time_ms, |end| {
                ms(end.saturating_duration_since(Instant::now()))
            });
        let memory_bytes = self.memory_kib.map_or(limits.memory_bytes, |limit| {
            limit
                .saturating_sub(used_kib(RESIDENT))
                .saturating_mul(1024)
        });
        let memory_bytes = self.address_space_bytes.map_or(memory_bytes, |limit| {
            memory_bytes.min(limit.saturating_sub(used_kib(MAPPED) * 1024))
        });
        Limits {
            time_ms,
            memory_bytes,
            ..limits
        }
    }

    /// Stops the watchdog once the check has a verdict.
    pub(crate) fn end(&self) {
        self.watch.lock().is_over = true;
    }
}

/// A new thread maps its signal stack itself. If that fails, `std` panics where it can only abort.
fn report_missing_signal_stacks() {
    let default = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if (panic.location()).is_some_and(|at| at.file().ends_with("stack_overflow.rs")) {
            hugepages::out_of_memory();
        }
        default(panic);
    }));
}

/// Exits the process if the check exceeds a limit.
fn enforce_limits(watch: &Mutex<Watch>, memory_kib: Option<u64>, cancel: &Cancel, json: bool) {
    let mut may_announce = !json;
    loop {
        thread::sleep(PERIOD);
        // Hold the lock until exit, so that nothing else is printed.
        let watch = watch.lock();
        if watch.is_over {
            return;
        }
        if may_announce && (cancel.violated_at()).is_some_and(|at| at.elapsed() > UNANNOUNCED) {
            progress::inform("whitewater: a violation was found; its explanation follows");
            may_announce = false;
        }
        let activity = watch.activity;
        let why = if watch
            .deadline
            .is_some_and(|deadline| Instant::now() > deadline)
        {
            format!("the time limit was reached while {activity} (hint: a higher --check-time)")
        } else if memory_kib.is_some_and(|limit| used_kib(RESIDENT) > limit) {
            format!("the memory limit was reached while {activity} (hint: a higher --check-memory)")
        } else {
            continue;
        };
        let (text, code) = stopped(&why, cancel.has_violation(), json);
        print(&text);
        process::exit(code.into());
    }
}

/// Returns this process's memory of one kind, or 0 if it is unavailable.
fn used_kib(kind: &str) -> u64 {
    number_in("/proc/self/status", kind).unwrap_or(0)
}

/// Returns the number that follows `label` in a file of the kernel.
fn number_in(file: &str, label: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

/// Returns the text and the exit code of a check that was stopped for this reason.
fn stopped(why: &str, has_violation: bool, json: bool) -> (String, u8) {
    let check = match has_violation {
        true => Check::invalid(
            "limits",
            format!("a violation was found, but not explained: {why}"),
        ),
        false => Check::unknown("limits", why),
    };
    let judged = Judged::of(Report::new(0, 0, vec![check], None));
    let text = match json {
        true => format!("{}\n", json::to_text(&Document::of_check(&judged))),
        false => text::headline(&judged.report, None),
    };
    (text, Exit::from(judged.report.verdict).code())
}
