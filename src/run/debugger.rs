//! Stops the replay of a deterministic run at a moment, and hands it to gdb.

mod finder;
pub(crate) mod gdb;
mod replayer;

use std::fs::File;
use std::path::{Path, PathBuf};

use basics::{Error, Result};
use exact::debugger::{Farewell, Reason, Scope, Timeline};
use exact::record::Stopped;
use procfs::process::{Process, all_processes};

use crate::judge::moment::Moment;
pub(crate) use replayer::Replayer;

/// How much of a write is quoted.
const QUOTE_CHARS_MAX: usize = 200;

/// A replay that stands at a moment.
pub(crate) struct Session<'a> {
    replayer: &'a Replayer,
    timeline: Timeline<'a>,
    pub moment: Moment,
    /// What its thread is about to write.
    quote: Option<String>,
}

impl<'a> Session<'a> {
    /// Replays up to the first of these moments that can be found. A log line must be this node's.
    pub(crate) fn open(
        replayer: &'a Replayer,
        moments: &[Moment],
        node: Option<&str>,
    ) -> Result<Self> {
        let mut timeline = Timeline::begin(replayer)?;
        for moment in moments {
            if let Some(found) =
                finder::find(&mut timeline, moment, replayer.original.path(), node)?
            {
                return Ok(Session {
                    replayer,
                    timeline,
                    moment: moment.clone(),
                    quote: found.text,
                });
            }
        }
        let missed = Vec::from_iter(moments.iter().map(Moment::to_string)).join(", or ");
        let place = String::from_iter(
            node.filter(|_| matches!(moments, [Moment::Log(_)]))
                .map(|node| format!(" on {node}")),
        );
        Err(
            Error::usage(format!("the replay never came to {missed}{place}"))
                .with_hint("`whitewater docs debugger` says how each moment is recognised"),
        )
    }

    /// Says when and where it stands.
    pub(crate) fn describe(&self) -> String {
        let (halt, moment) = (self.timeline.halt(), &self.moment);
        let action = match halt.reason {
            _ if !moment.has_thread() => return halt.when(),
            Reason::Crash(_) => "dies of",
            _ => "is about to write",
        };
        format!(
            "{}: a thread of {} {action} {moment}",
            halt.when(),
            halt.thread.host
        )
    }

    /// Returns the line or the reply that is about to be written. A long one keeps both its ends.
    pub(crate) fn quote(&self) -> Option<String> {
        let text = basics::secrets::hide(self.quote.as_ref()?);
        let words =
            text.split(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER);
        let mut letters = Vec::from_iter(
            Vec::from_iter(words.filter(|word| !word.is_empty()))
                .join(" ")
                .chars(),
        );
        if letters.len() > QUOTE_CHARS_MAX {
            letters.splice(
                QUOTE_CHARS_MAX / 2..letters.len() - QUOTE_CHARS_MAX / 2,
                ['…'],
            );
        }
        Some(String::from_iter(letters))
    }

    /// Chooses the nodes to debug: by default that of the moment's thread, or else all. Returns
    /// their program, at the path that it has outside the sandbox.
    pub(crate) fn choose(&mut self, nodes: Option<Vec<String>>) -> Result<PathBuf> {
        let own = self
            .moment
            .has_thread()
            .then_some(self.timeline.halt().thread.clone());
        let hosts = nodes
            .or_else(|| Some(vec![own.as_ref()?.host.clone()]))
            .unwrap_or_else(|| self.replayer.nodes());
        let mut threads = self.timeline.threads()?;
        threads.retain(|thread| hosts.contains(&thread.host));
        // A server has more threads than its start script and its probes, or else comes after the script.
        let count = |program: &Path| {
            threads
                .iter()
                .filter(|thread| thread.program == program)
                .count()
        };
        let is_own = |program: &Path| own.as_ref().is_some_and(|own| own.program == program);
        let programs = threads.iter().map(|thread| &thread.program);
        let program = programs.max_by_key(|program| (is_own(program), count(program)));
        let program = program.ok_or_else(|| {
            Error::usage(format!(
                "nothing runs on {} at that time",
                hosts.join(" or ")
            ))
        })?;
        self.timeline.scope = Scope {
            hosts,
            program: Some(program.clone()),
        };
        self.replayer.outer_path(program)
    }

    /// Serves the gdb behind this socket until it leaves.
    pub(crate) fn serve(&mut self, program: &Path, socket: File) -> Result<Farewell> {
        exact::debugger::serve(&mut self.timeline, program, &self.replayer.nodes(), socket)
    }

    /// Runs to the end. Returns the number of steps if all were the original's.
    pub(crate) fn finish(self) -> Result<u64> {
        self.timeline.finish()
    }

    /// Leaves the nodes' processes stopped for any tool to attach to, until this is dropped. Returns
    /// them with the IDs that they have outside the sandbox.
    pub(crate) fn leave(&mut self) -> Result<Vec<Stopped>> {
        let mut stopped = self.timeline.leave()?;
        stopped.retain_mut(|process| {
            outer_pid(process.pid)
                .map(|pid| process.pid = pid)
                .is_some()
        });
        match stopped.is_empty() {
            true => Err(Error::usage(format!(
                "no node was running {}",
                self.timeline.halt().when()
            ))),
            false => Ok(stopped),
        }
    }
}

/// Returns the ID that we know a process by, given the one that it has in our only sandbox.
fn outer_pid(inner: i32) -> Option<i32> {
    let parent = |pid: &i32| Some(Process::new(*pid).ok()?.stat().ok()?.ppid);
    let is_wanted = |process: &Process| {
        let ids = process
            .status()
            .ok()
            .and_then(|status| status.nspid)
            .unwrap_or_default();
        let mut ancestors = std::iter::successors(Some(process.pid), parent);
        ids.get(1) == Some(&inner) && ancestors.any(|pid| pid.unsigned_abs() == std::process::id())
    };
    Some(all_processes().ok()?.flatten().find(is_wanted)?.pid)
}
