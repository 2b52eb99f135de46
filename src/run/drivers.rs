//! Runs the user's own tests. Call every method on a thread in the clients' network.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use cluster::{Logs, Program, ProgramSpec};
use parking_lot::Mutex;
use seeds::{Purpose, Stream};

use super::clock::Clock;
use super::monitors::logs::LogWatcher;
use crate::notes::drivers::{Obstacle, TestEnd, TestEnded, Tests};
use crate::plan::drivers::{Part, Test, TestPlan};
use crate::store::{RunFolder, TESTS};
use crate::units::ms;

/// The polling interval, and so the least time between two starts.
const POLL: Duration = Duration::from_millis(20);
/// The pause between two `anytime_` tests.
const ANYTIME_GAP: Duration = Duration::from_millis(200);
/// How long a serial driver waits for the others to end. Some never do.
const SERIAL_WAIT: Duration = Duration::from_secs(5);
/// How long tests get whose result the run does not need.
const GRACE: Duration = Duration::from_secs(10);
/// How long the drivers get once the run is asked to stop, and then the last test.
const STOP_GRACE: Duration = Duration::from_secs(5);
/// The exit codes of a program that could not be run, as in shells.
const CANNOT_RUN: [i32; 2] = [126, 127];
const LAST_LINES: usize = 8;
const LINE_CHARS_MAX: usize = 300;

/// What the tests need of their run.
pub(crate) struct Surroundings<'a> {
    pub folder: &'a RunFolder,
    pub logs: &'a LogWatcher,
    pub clock: &'a Clock,
    pub env: Vec<(OsString, OsString)>,
    pub record: Box<dyn Fn(TestEnded) + Send + Sync + 'a>,
    pub is_asked_to_stop: Box<dyn Fn() -> bool + Send + Sync + 'a>,
}

/// The tests of a run.
pub(crate) struct Drivers<'a> {
    plan: &'a TestPlan,
    around: Surroundings<'a>,
    /// All of the template.
    tests: Vec<Test>,
    /// The test that is to judge the run. It may destroy the state, so a run has only one. It is
    /// dropped if what it counts on has not happened.
    last: Option<Test>,
    stream: Stream,
    working_dir: PathBuf,
    running: Vec<Running>,
    /// The folders of logs that exist.
    homes: BTreeSet<String>,
    pub obstacle: Option<Obstacle>,
    /// Whether its only driver has ended.
    pub is_done: bool,
    /// What was chosen, and what was left out and why.
    pub remarks: Vec<String>,
}

struct Running {
    test: Test,
    /// The folder of its logs, within the run folder. No other running test has it.
    home: String,
    began_ms: u64,
    program: Program,
    logs: Logs,
}

impl<'a> Drivers<'a> {
    /// Chooses a template and its last test by the seed.
    pub(crate) fn new(plan: &'a TestPlan, seed: u64, mut around: Surroundings<'a>) -> Result<Self> {
        // No client has this number.
        let mut stream = Stream::new(seed, Purpose::Client, u32::MAX);
        let mut templates = plan.templates()?;
        let template = templates.swap_remove(stream.below(templates.len() as u64) as usize);
        // Tests share state through files, which runs side by side must not.
        let work = around.folder.path().join(TESTS).join("work");
        fs::create_dir_all(&work).or_failed(format!("failed to create {}", work.display()))?;
        around
            .env
            .insert(0, ("WHITEWATER_WORK".into(), work.clone().into()));
        let chosen = template
            .name
            .map(|it| format!("the seed chose the template {it}"));
        let unknown = template.unknown.iter();
        let unknown = unknown.map(|it| format!("{it} has no known prefix, and did not run"));
        let mut drivers = Drivers {
            plan,
            around,
            remarks: chosen.into_iter().chain(unknown).collect(),
            tests: template.tests,
            last: None,
            stream,
            working_dir: plan.command.as_ref().map_or(work, |_| plan.folder.clone()),
            running: Vec::new(),
            homes: BTreeSet::new(),
            obstacle: None,
            is_done: false,
        };
        drivers.last = drivers.draw(Part::is_last);
        Ok(drivers)
    }

    pub(crate) fn to_note(&self) -> Tests {
        Tests {
            names: self.tests.iter().map(|test| test.name.clone()).collect(),
            last: self.last.as_ref().map(|test| test.name.clone()),
        }
    }

    /// Runs one `first_` test, if there is any. Returns whether the others can follow.
    ///
    /// # Errors
    /// Fails if it does.
    pub(crate) fn run_first(&mut self) -> Result<bool> {
        let first = self.draw(|part| part == Part::First);
        let is_prepared = first.map_or(Ok(true), |test| self.run_alone(test))?;
        self.last.take_if(|_| !is_prepared);
        Ok(is_prepared)
    }

    /// Keeps tests running while `goes_on`, or until the only driver has ended if `ends_early`.
    pub(crate) fn drive(&mut self, goes_on: &dyn Fn() -> bool, ends_early: bool) -> Result<()> {
        let singleton = self
            .draw(Part::is_driver)
            .filter(|it| it.part == Part::Singleton);
        let is_repeated = |part| matches!(part, Part::Parallel | Part::Serial);
        let has_singleton = singleton.map(|it| self.start(it)).transpose()?.is_some();
        let (mut next, mut anytime_due) = (None, Instant::now());
        while goes_on() && !(ends_early && self.is_done) {
            if self.count(|part| part == Part::Anytime) > 0 {
                anytime_due = Instant::now() + ANYTIME_GAP;
            } else if Instant::now() >= anytime_due
                && let Some(test) = self.draw(|part| part == Part::Anytime)
            {
                self.start(test)?;
            }
            next.take_if(|(_, drawn): &mut (Test, Instant)| drawn.elapsed() > SERIAL_WAIT);
            if next.is_none() && !has_singleton {
                next = self.draw(is_repeated).zip(Some(Instant::now()));
            }
            if let Some((test, _)) = next.take_if(|it| self.has_room_for(it.0.part)) {
                self.start(test)?;
            }
            thread::sleep(POLL);
            self.reap()?;
            self.is_done = has_singleton && self.count(Part::is_driver) == 0;
        }
        Ok(())
    }

    /// Lets the drivers end, and stops all tests that are left.
    pub(crate) fn end_drivers(&mut self, has_recovered: bool) -> Result<()> {
        if has_recovered {
            let are_needed = match &self.last {
                // A driver that never ends counts on an `eventually_` test to judge its work.
                Some(last) => last.part == Part::Finally,
                None => self.count(|part| part == Part::Singleton) > 0,
            };
            let have_ended = self.wait(Part::is_driver, are_needed)?;
            self.last.take_if(|_| are_needed && !have_ended);
        } else {
            (self.last, self.obstacle) = (None, Some(Obstacle::NoRecovery));
        }
        self.stop_all(&TestEnd::Stopped)
    }

    /// Runs the last test, if there still is one.
    pub(crate) fn run_last(&mut self) -> Result<()> {
        let last = self.last.take();
        last.map_or(Ok(()), |test| self.run_alone(test).map(drop))
    }

    fn draw(&mut self, is_wanted: impl Fn(Part) -> bool) -> Option<Test> {
        let wanted = Vec::from_iter(self.tests.iter().filter(|it| is_wanted(it.part)));
        self.stream.pick(&wanted).map(|it| (*it).clone())
    }

    fn count(&self, is_wanted: impl Fn(Part) -> bool) -> u64 {
        self.running
            .iter()
            .filter(|it| is_wanted(it.test.part))
            .count() as u64
    }

    fn has_room_for(&self, part: Part) -> bool {
        let at_once = if part == Part::Serial {
            1
        } else {
            self.plan.at_once
        };
        self.count(Part::is_driver) < at_once && self.count(|it| it == Part::Serial) == 0
    }

    /// Runs a test. Returns whether it has ended by itself.
    fn run_alone(&mut self, test: Test) -> Result<bool> {
        self.start(test)?;
        self.wait(|_| true, true)
    }

    /// Waits for such tests, and returns whether they have ended by themselves. If not, stops all.
    fn wait(&mut self, is_awaited: fn(Part) -> bool, is_needed: bool) -> Result<bool> {
        let (begun, limit) = (Instant::now(), Duration::from_millis(self.plan.limit_ms));
        let mut asked = None;
        loop {
            self.reap()?;
            if (self.around.is_asked_to_stop)() {
                asked.get_or_insert_with(Instant::now);
            }
            let end = if self.count(is_awaited) == 0 {
                return Ok(true);
            } else if is_needed && begun.elapsed() >= limit {
                TestEnd::TooLong(self.plan.limit_ms)
            } else if asked.is_some_and(|since| since.elapsed() > STOP_GRACE) {
                self.obstacle = Some(Obstacle::AskedToStop);
                TestEnd::Stopped
            } else if !is_needed && begun.elapsed() >= limit.min(GRACE) {
                TestEnd::Stopped
            } else {
                thread::sleep(POLL);
                continue;
            };
            return self.stop_all(&end).map(|()| false);
        }
    }

    fn start(&mut self, test: Test) -> Result<()> {
        let mut home = format!("{TESTS}/{}", test.name);
        for copy in 2.. {
            if self.running.iter().all(|it| it.home != home) {
                break;
            }
            home = format!("{TESTS}/{}.{copy}", test.name);
        }
        let path = self.around.folder.path().join(&home);
        fs::create_dir_all(&path).or_failed(format!("failed to create {}", path.display()))?;
        let spec = ProgramSpec {
            name: test.name.as_str().into(),
            program: test.program.clone(),
            args: test.args.clone(),
            folder: self.working_dir.clone(),
        };
        let mut env = self.around.env.clone();
        let seed = self.stream.below(1_000_000_000).to_string();
        env.push(("WHITEWATER_SEED".into(), seed.into()));
        let began_ms = ms(self.around.clock.elapsed());
        let (program, logs) = Program::start_logged(spec, &env, &path)?;
        if self.homes.insert(home.clone()) {
            (self.around.logs).add_test(self.around.folder, &test.name, &path);
        }
        self.running.push(Running {
            test,
            home,
            began_ms,
            program,
            logs,
        });
        Ok(())
    }

    /// Records the tests that have ended.
    ///
    /// # Errors
    /// Fails if one could not be run or could not prepare the others, which says nothing about the system.
    fn reap(&mut self) -> Result<()> {
        while let Some((at, status)) =
            (self.running.iter().enumerate()).find_map(|(at, it)| Some((at, it.program.exit()?)))
        {
            let ended = self.running.remove(at);
            let status = status
                .code()
                .unwrap_or_else(|| 128 + status.signal().unwrap_or(0));
            if status == 0 {
                self.record(&ended, TestEnd::Passed);
                continue;
            }
            let last_lines = last_lines(&ended.logs);
            let broken = match ended.test.part {
                _ if CANNOT_RUN.contains(&status) => {
                    Some("that status means that a program could not be run")
                }
                Part::First => Some("it prepares the other tests, so nothing was tested"),
                _ => None,
            };
            if let Some(why) = broken {
                self.record(&ended, TestEnd::Broken);
                let name = &ended.test.name;
                let said = String::from_iter(last_lines.iter().map(|line| format!("\n  | {line}")));
                let error = Error::failed(format!(
                    "the test {name} ended with exit status {status}{said}"
                ));
                let hint = format!(
                    "{why}; its output is in the run directory, under {}",
                    ended.home
                );
                return Err(error.with_hint(hint));
            }
            self.last = None;
            let logs = ended.home.clone();
            self.record(
                &ended,
                TestEnd::Failed {
                    status,
                    logs,
                    last_lines,
                },
            );
        }
        Ok(())
    }

    /// Kills the running tests. No run needs the result of an `anytime_` test.
    fn stop_all(&mut self, end: &TestEnd) -> Result<()> {
        self.reap()?;
        for running in std::mem::take(&mut self.running) {
            running.program.kill()?;
            self.record(
                &running,
                match running.test.part {
                    Part::Anytime => TestEnd::Stopped,
                    _ => end.clone(),
                },
            );
        }
        Ok(())
    }

    fn record(&self, running: &Running, end: TestEnd) {
        (self.around.record)(TestEnded {
            name: running.test.name.clone(),
            began_ms: running.began_ms,
            is_first: running.test.part == Part::First,
            end,
        });
    }
}

fn last_lines(logs: &Logs) -> Vec<String> {
    let mut lines = logs.last_lines();
    lines.retain(|line| !line.trim().is_empty());
    let lines = lines[lines.len().saturating_sub(LAST_LINES)..].iter();
    // A secret that is cut in two would no longer be found.
    let cut = |line: &String| {
        basics::secrets::hide(line)
            .chars()
            .take(LINE_CHARS_MAX)
            .collect()
    };
    lines.map(cut).collect()
}

/// `ANTITHESIS_STOP_FAULTS`: a program by which a test asks for some seconds without faults.
const SCRIPT: &str = r#"#!/bin/sh
case $1 in '' | . | *[!0-9.]* | *.*.*) echo "usage: $0 SECONDS" >&2; exit 2 ;; esac
echo "$1" >>"$0.asked"
"#;
/// No run is longer.
const SECONDS_MAX: f64 = 7.0 * 24.0 * 3_600.0;

/// The requests of a run's tests.
pub(crate) struct Quiet {
    pub program: PathBuf,
    /// The requests, and when the last of those read so far ends.
    asked: Mutex<(BufReader<File>, Option<Instant>)>,
}

impl Quiet {
    /// Puts the program into this folder.
    pub(crate) fn new(folder: &Path) -> Result<Self> {
        let program = folder.join("stop-faults");
        let make = || {
            fs::create_dir_all(folder)?;
            fs::write(&program, SCRIPT)?;
            fs::set_permissions(&program, Permissions::from_mode(0o755))?;
            fs::write(program.with_extension("asked"), "")?;
            File::open(program.with_extension("asked"))
        };
        let asked = make().or_failed(format!("failed to write {}", program.display()))?;
        let asked = Mutex::new((BufReader::new(asked), None));
        Ok(Quiet { program, asked })
    }

    /// Returns whether a request is in force. Each counts from the first call after it.
    pub(crate) fn is_asked_for(&self) -> bool {
        let (requests, until) = &mut *self.asked.lock();
        for line in requests.lines().map_while(Result::ok) {
            let seconds = line.parse().map_or(0.0, |it: f64| it.min(SECONDS_MAX));
            let time = Duration::try_from_secs_f64(seconds).unwrap_or_default();
            *until = Some(Instant::now() + time).max(*until);
        }
        until.is_some_and(|it| Instant::now() < it)
    }

    /// Returns whether a request has been read.
    pub(crate) fn was_asked_for(&self) -> bool {
        self.asked.lock().1.is_some()
    }
}
