//! `whitewater replay --until`: stops a deterministic run at one moment, for a debugger.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use basics::{Context, Error, Result};
use clap::Args;
use exact::record::Stopped;

use super::{interrupt, print};
use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::repetition;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::report::progress::Display;
use crate::run::controller;
use crate::search::shrink::Original;
use crate::store::RunFolder;
use crate::terminal::one_line;
use crate::units::time_ms;

/// The interval at which stopped nodes look for Ctrl-C.
const POLL: Duration = Duration::from_millis(100);

/// Where a deterministic run is stopped, and what becomes of its nodes.
#[derive(Debug, Clone, Default, PartialEq, Args)]
pub struct DebuggerArgs {
    /// Stop all nodes of a deterministic run at this time of its history, or at `violation`
    #[arg(long, value_name = "TIME", value_parser = moment, conflicts_with_all = ["times", "json"])]
    until: Option<Moment>,
    /// Then hand this node to gdb
    #[arg(long, value_name = "NODE", requires = "until")]
    gdb: Option<String>,
    /// Or write its core into the new run's folder, using gdb
    #[arg(long, value_name = "NODE", requires = "until", conflicts_with = "gdb")]
    core: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Moment {
    At(u64),
    Violation,
}

fn moment(text: &str) -> Result<Moment> {
    match text {
        "violation" => Ok(Moment::Violation),
        _ => time_ms(text).map(Moment::At).map_err(Error::usage),
    }
}

impl DebuggerArgs {
    pub(super) fn is_asked_for(&self) -> bool {
        self.until.is_some()
    }

    /// Replays the run in `original` up to the moment.
    pub(super) fn replay(&self, mut plan: Plan, original: &Path, store: &Path) -> Result<Exit> {
        if let Some(node) = self
            .node()
            .filter(|it| plan.system.nodes.iter().all(|own| &**own != *it))
        {
            let known = plan.system.nodes.join(", ");
            return Err(Error::usage(format!(
                "the run has no node {node} (known: {known})"
            )));
        }
        let at_ms = match self.until {
            Some(Moment::At(at_ms)) => at_ms,
            _ => Original::read(original, |_| Ok(()))?.violated_ms,
        };
        plan.deterministic
            .iter_mut()
            .for_each(|it| it.replay.until_ms = Some(at_ms));
        let (folder, interrupt) = (RunFolder::for_plan(store, &plan)?, interrupt()?);
        let display = std::cell::RefCell::new(Some(Display::new(plan.duration_ms)));
        let (mut inspected, mut failure) = (None, None);
        let inspect = &mut |stopped: Vec<Stopped>| {
            display.take().into_iter().for_each(|it| it.finish());
            let verified = repetition::verify(original, folder.path());
            inspected =
                Some(verified.and_then(|_| self.inspect(&stopped, at_ms, &folder, &interrupt)));
            Some(String::new())
        };
        interrupt.set_run(Some(folder.path()));
        controller::stop_for_debugger(&plan, &folder, inspect, &mut |notice| match notice {
            Notice::Failed(why) => failure = Some(why.text.clone()),
            _ => display
                .borrow_mut()
                .iter_mut()
                .for_each(|it| it.show(notice)),
        });
        match (inspected, failure) {
            (Some(inspected), _) => inspected.map(|()| Exit::Valid),
            (None, Some(why)) => Err(Error::failed(why)),
            (None, None) => Err(Error::usage(format!(
                "no node was running at {} s",
                at_ms as f64 / 1e3
            ))),
        }
    }

    fn node(&self) -> Option<&str> {
        self.gdb.as_deref().or(self.core.as_deref())
    }

    fn inspect(
        &self,
        stopped: &[Stopped],
        at_ms: u64,
        folder: &RunFolder,
        interrupt: &Interrupt,
    ) -> Result<()> {
        print(&format!(
            "stopped at {} s, in {}\n",
            at_ms as f64 / 1e3,
            folder.path().display()
        ));
        for Stopped { node, program, pid } in stopped {
            print(&format!(
                "{node}  {}  gdb /proc/{pid}/exe {pid}\n",
                one_line(program)
            ));
        }
        let Some(node) = self.node() else {
            print("Ctrl-C ends them\n");
            while !interrupt.asked() {
                std::thread::sleep(POLL);
            }
            return Ok(());
        };
        let own = Vec::from_iter(stopped.iter().filter(|it| it.node == node));
        // A start script comes before the server that it runs.
        let last = own
            .last()
            .ok_or_else(|| Error::usage(format!("{node} is down at that time")))?;
        if self.gdb.is_some() {
            return gdb(last.pid, &[]);
        }
        own.iter().enumerate().try_for_each(|(at, process)| {
            let core = folder.path().join(format!("{node}.{at}.core"));
            gdb(
                process.pid,
                &["-batch-silent", "-ex", &format!("gcore {}", core.display())],
            )?;
            print(&format!(
                "core of {}: {}\n",
                one_line(&process.program),
                core.display()
            ));
            Ok(())
        })
    }
}

fn gdb(pid: i32, options: &[&str]) -> Result<()> {
    let mut gdb = Command::new("gdb");
    gdb.args(["-q", "-iex", "set sysroot /"]).args(options);
    let status = gdb
        .args([format!("/proc/{pid}/exe"), pid.to_string()])
        .status();
    match status
        .or_failed("failed to start gdb")
        .map_err(|it| it.with_hint("install it"))?
    {
        status if status.success() => Ok(()),
        status => Err(Error::failed(format!("gdb ended with {status}"))),
    }
}
