//! Shows a run's progress: one updating line on a terminal, plain lines elsewhere. Progress goes to
//! standard error, so that standard output has only the verdict.

use std::fmt;
use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::screen::Extent;
use crate::notice::{Notice, OnlineProgress, Progress};
use crate::plan::format::Plan;
use crate::terminal::{inert, one_line, one_message, shortened, width};
use crate::units::amount;

/// The interval between progress lines without a terminal.
const PLAIN_LINE_MS: u64 = 5_000;

/// Whether `--quiet` was given. Like standard error itself, it belongs to the process.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

pub(crate) fn set_quiet(is_quiet: bool) {
    IS_QUIET.store(is_quiet, Ordering::Relaxed);
}

pub(crate) fn is_quiet() -> bool {
    IS_QUIET.load(Ordering::Relaxed)
}

/// Whether `--details` was given.
static IS_WHOLE: AtomicBool = AtomicBool::new(false);

pub(crate) fn set_extent(extent: Extent) {
    IS_WHOLE.store(extent == Extent::Whole, Ordering::Relaxed);
}

pub(crate) fn extent() -> Extent {
    if IS_WHOLE.load(Ordering::Relaxed) {
        Extent::Whole
    } else {
        Extent::Screen
    }
}

/// Prints a progress line, unless `--quiet` was given.
pub(crate) fn inform(line: impl fmt::Display) {
    if !is_quiet() {
        say(line);
    }
}

/// Shows notices to a person.
#[derive(Debug)]
pub(crate) struct Display {
    bar: ProgressBar,
    outline: Outline,
    last_line_ms: Option<u64>,
}

/// What the progress line needs to know of a plan.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Outline {
    duration_ms: u64,
    /// Whether the counts are those of tests, since there are no operations.
    has_only_tests: bool,
    /// Whether a violation was announced. That of a trace or an assertion is on no key.
    is_violated: bool,
    /// Whether an earlier line has said why there is no live check.
    is_known_unchecked: bool,
}

impl Outline {
    pub(crate) fn of(plan: &Plan) -> Self {
        Outline {
            duration_ms: plan.duration_ms,
            has_only_tests: plan.has_only_tests(),
            is_violated: false,
            is_known_unchecked: false,
        }
    }
}

impl Display {
    pub(crate) fn of(outline: Outline) -> Self {
        let target = if is_quiet() {
            ProgressDrawTarget::hidden()
        } else {
            ProgressDrawTarget::stderr()
        };
        let bar = ProgressBar::with_draw_target(Some(outline.duration_ms), target);
        // This constant template is valid.
        if let Ok(style) = ProgressStyle::with_template("{spinner} {msg}") {
            bar.set_style(style);
        }
        bar.set_message("starting the cluster");
        bar.enable_steady_tick(Duration::from_millis(100));
        Display {
            bar,
            outline,
            last_line_ms: None,
        }
    }

    /// Shows one notice.
    pub(crate) fn show(&mut self, notice: &Notice) {
        match notice {
            Notice::Sandbox {
                namespaces,
                hosts,
                image,
                unavailable,
            } => {
                if let Some(image) = image {
                    self.line(&format!("containers of {image}, a node in each"));
                } else if *hosts > 0 {
                    self.line(&format!("{hosts} hosts by ssh, a node on each"));
                } else if !namespaces {
                    self.line(
                        "plain mode: nodes on loopback addresses, without packet and disk faults",
                    );
                }
                for fault in unavailable {
                    self.line(&format!(
                        "unavailable: {}: {} (hint: {})",
                        fault.kind, fault.cause, fault.remedy
                    ));
                }
            }
            Notice::Ready { after_ms } => {
                self.line(&format!("cluster ready after {}", seconds(*after_ms)));
            }
            Notice::Progress(progress) => self.progress(progress),
            Notice::Violation { text } => {
                self.outline.is_violated = true;
                self.line(&format!("violation: {text}"));
            }
            Notice::Online(_) if self.outline.has_only_tests => {}
            Notice::Online(live) => self.line(&checked(live, self.outline.is_violated)),
            Notice::Fault { at_ms, text } => {
                self.line(&format!("{:>8}  {text}", seconds(*at_ms)));
            }
            Notice::NodeExit { at_ms, text, .. } => {
                self.line(&format!("{:>8}  {text}", seconds(*at_ms)));
            }
            Notice::Phase { text } => {
                self.line(text);
                self.bar.set_message(folded(text));
            }
            Notice::Finished { stopped, events } => {
                let early = if *stopped { "stopped early; " } else { "" };
                self.line(&format!("{early}{events} events recorded"));
                self.bar.set_message("checking");
            }
            // The failure is reported with the outcome.
            Notice::Failed(_) => {}
        }
    }

    /// Clears the progress line before the verdict is printed.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
    }

    fn progress(&mut self, progress: &Progress) {
        let text = describe(progress, self.outline);
        if self.bar.is_hidden() {
            let due = self
                .last_line_ms
                .is_none_or(|last| progress.at_ms >= last + PLAIN_LINE_MS);
            if due {
                self.last_line_ms = Some(progress.at_ms);
                inform(text);
                self.outline.is_known_unchecked = progress
                    .online
                    .as_ref()
                    .is_some_and(|live| live.ended.is_some());
            }
        } else {
            self.bar.set_message(folded(&text));
        }
    }

    fn line(&self, text: &str) {
        if self.bar.is_hidden() {
            inform(text);
        } else {
            self.bar.println(inert(text));
        }
    }
}

/// Prints a line to standard error. Ignores write errors, so that `2>&1 | head` cannot stop a run.
pub(crate) fn say(line: impl fmt::Display) {
    let line = inert(&one_message(&line.to_string()));
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}

/// Prints one of our own commands to the CI system, which `say` would disarm.
pub(crate) fn annotate(command: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{}", one_line(command));
}

/// `12.5 of 30.0 s  15230 operations, 1210/s (ok 98.2 %, fail 0.3 %, info 1.5 %)  leader n3 …`
pub(crate) fn describe(progress: &Progress, outline: Outline) -> String {
    let count = progress.ok + progress.fail + progress.info;
    let share = |part: u64| match count {
        0 => 0.0,
        _ => 100.0 * part as f64 / count as f64,
    };
    let faults = if progress.faults.is_empty() {
        "no fault".to_owned()
    } else {
        progress.faults.join(" + ")
    };
    let live = progress
        .online
        .as_ref()
        .filter(|_| !outline.has_only_tests && !outline.is_known_unchecked);
    let live = live.map_or_else(String::new, |live| {
        format!("  {}", checked(live, outline.is_violated))
    });
    let counts = match outline.has_only_tests {
        true => format!(
            "{} passed, {} failed",
            amount(progress.ok, "test"),
            progress.fail
        ),
        false => format!(
            "{count} operations, {}/s (ok {:.1} %, fail {:.1} %, info {:.1} %)",
            progress.rate_per_s,
            share(progress.ok),
            share(progress.fail),
            share(progress.info),
        ),
    };
    let (at_s, planned) = (progress.at_ms as f64 / 1e3, seconds(outline.duration_ms));
    // Scenarios wait for the system, and the run's clock starts before its first fault may.
    let time = match progress.at_ms > outline.duration_ms {
        true => format!("{at_s:.1} s ({planned} planned)"),
        false => format!("{at_s:.1} of {planned}"),
    };
    format!(
        "{time}  {counts}  leader {}  {faults}{live}",
        progress.leader.as_deref().unwrap_or("unknown"),
    )
}

/// Breaks a progress line between its parts, so that it fits 80 columns beside the spinner.
fn folded(text: &str) -> String {
    const COLUMNS: usize = 77;
    let mut lines: Vec<String> = Vec::new();
    for part in one_line(text).split("  ") {
        match lines.last_mut() {
            Some(line) if width(line) + 2 + width(part) <= COLUMNS => {
                *line = format!("{line}  {part}")
            }
            _ => lines.push(shortened(part, COLUMNS).into_owned()),
        }
    }
    lines.join("\n  ")
}

/// `checked through t = 12.3 s ✓`
fn checked(live: &OnlineProgress, is_violated: bool) -> String {
    if let Some(why) = &live.ended {
        return format!("not checked while it runs: {why}");
    }
    let Some(through_ms) = live.through_ms else {
        return "nothing checked yet".to_owned();
    };
    let mark = match live.violations {
        0 if is_violated => ", with a violation".to_owned(),
        0 => " ✓".to_owned(),
        count => format!(", {} in violation", amount(count, "key")),
    };
    let mut text = format!("checked through t = {}{mark}", seconds(through_ms));
    if live.undecided_keys > 0 {
        text.push_str(&format!(" but for {}", amount(live.undecided_keys, "key")));
        if let Some(why) = &live.undecided_why {
            text.push_str(&format!(" ({why}; checked after the run)"));
        }
    }
    if live.is_behind {
        text.push_str(" (behind)");
    }
    text
}

fn seconds(time_ms: u64) -> String {
    format!("{:.1} s", time_ms as f64 / 1e3)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_shows_counts_leader_and_faults() {
        let progress = Progress {
            at_ms: 12_500,
            ok: 98,
            fail: 1,
            info: 1,
            rate_per_s: 1_210,
            leader: Some("n3 (term 4)".to_owned()),
            faults: vec!["pause".to_owned()],
            online: None,
        };
        let of_clients = |duration_ms| Outline {
            duration_ms,
            has_only_tests: false,
            is_violated: false,
            is_known_unchecked: false,
        };
        let outline = of_clients(30_000);
        assert_eq!(
            describe(&progress, outline),
            "12.5 of 30.0 s  100 operations, 1210/s (ok 98.0 %, fail 1.0 %, info 1.0 %)  \
             leader n3 (term 4)  pause"
        );
        let late = describe(&progress, of_clients(10_000));
        assert!(late.starts_with("12.5 s (10.0 s planned)  100 "), "{late}");
        let live = Progress {
            online: Some(OnlineProgress {
                through_ms: Some(12_340),
                ..OnlineProgress::default()
            }),
            ..progress
        };
        let of_tests = Outline {
            has_only_tests: true,
            ..outline
        };
        assert_eq!(
            describe(&live, of_tests),
            "12.5 of 30.0 s  98 tests passed, 1 failed  leader n3 (term 4)  pause"
        );
        let live = describe(&live, outline);
        assert!(folded(&live).lines().all(|line| width(line) < 80));
        assert_eq!(folded(&live).replace('\n', ""), live);
        assert!(
            live.ends_with("pause  checked through t = 12.3 s ✓"),
            "{live}"
        );
        let nothing = describe(&Progress::default(), outline);
        assert!(nothing.contains("leader unknown  no fault"), "{nothing}");
    }
    #[test]
    fn live_check_progress_names_its_exceptions() {
        let live = |violations, undecided_keys, is_behind| OnlineProgress {
            through_ms: Some(900),
            is_behind,
            violations,
            undecided_keys,
            undecided_why: (undecided_keys > 0).then(|| "too much memory".to_owned()),
            ended: None,
        };
        for (live, expected) in [
            (OnlineProgress::default(), "nothing checked yet"),
            (live(0, 0, false), "checked through t = 0.9 s ✓"),
            (live(0, 0, true), "checked through t = 0.9 s ✓ (behind)"),
            (
                live(1, 0, false),
                "checked through t = 0.9 s, 1 key in violation",
            ),
            (
                live(0, 2, false),
                "checked through t = 0.9 s ✓ but for 2 keys (too much memory; checked after the run)",
            ),
            (
                OnlineProgress {
                    ended: Some("no file".to_owned()),
                    ..live(0, 0, true)
                },
                "not checked while it runs: no file",
            ),
        ] {
            assert_eq!(checked(&live, live.violations > 0), expected);
        }
        let of_trace = checked(&live(0, 0, false), true);
        assert_eq!(of_trace, "checked through t = 0.9 s, with a violation");
    }
}
