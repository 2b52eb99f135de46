//! `whitewater replay --until` and `--gdb`: stops a deterministic run at one moment, for a debugger.

#[cfg_attr(not(target_os = "linux"), path = "debugger/elsewhere.rs")]
mod session;

use std::path::Path;

use basics::{Error, Result};
use clap::{ArgGroup, Args};

use crate::exit::Exit;
use crate::judge::judgement::judge_file;
use crate::judge::moment::Until;
use crate::plan::format::Plan;
use crate::store;
pub(super) use session::{check_gdb, take_stack};

/// Where a deterministic run is stopped, and what becomes of its nodes.
#[derive(Debug, Clone, Default, PartialEq, Args)]
#[command(group(ArgGroup::new("debugging").args(["until", "gdb", "listen"]).multiple(true).conflicts_with_all(["times", "json"])))]
pub(crate) struct DebuggerArgs {
    /// Stop a deterministic run at a time in its history, or at an event
    ///
    /// The events are violation, failure, rule, assertion, crash, op:INDEX and log:REGEX. With
    /// --gdb or --listen, the default is failure.
    #[arg(long, value_name = "MOMENT")]
    until: Option<Until>,
    /// Debug this node, or all, in gdb; you can continue forward or backward [default: the node
    /// where the event happened]
    #[arg(long, value_name = "NODE")]
    gdb: Option<Option<String>>,
    /// Wait for gdb or an editor on this port instead of starting gdb
    ///
    /// The port is on 127.0.0.1. Pass 0 to pick a free one.
    #[arg(long, value_name = "PORT")]
    listen: Option<u16>,
    /// Use gdb to dump this node's core into the new run's directory
    #[arg(long, value_name = "NODE", requires = "until", conflicts_with_all = ["gdb", "listen"])]
    core: Option<String>,
}

impl DebuggerArgs {
    pub(super) fn is_asked_for(&self) -> bool {
        *self != DebuggerArgs::default()
    }

    /// Fails if it is plain without a replay that the options cannot work.
    pub(super) fn check(&self, plan: &Plan) -> Result<()> {
        self.nodes(plan)?;
        let needs_gdb = self.core.is_some() || self.gdb.is_some() && self.listen.is_none();
        if needs_gdb { check_gdb() } else { Ok(()) }
    }

    /// Replays the run in `original` up to the moment.
    pub(super) fn replay(&self, plan: &Plan, original: &Path, store: &Path) -> Result<Exit> {
        let moments = self.until.as_ref().unwrap_or(&Until::Failure).moments(|| {
            let (history, judged) = judge_file(&store::history_in(original), plan)?;
            Ok((history, judged.report))
        })?;
        session::hold(self, plan, original, store, &moments).map(|()| Exit::Valid)
    }

    /// Returns the nodes that the options name, if they name any.
    fn nodes(&self, plan: &Plan) -> Result<Option<Vec<String>>> {
        let known = Vec::from_iter(plan.system.nodes.iter().map(ToString::to_string));
        match self.gdb.clone().flatten().or(self.core.clone()) {
            None => Ok(None),
            Some(node) if known.contains(&node) => Ok(Some(vec![node])),
            Some(all) if all == "all" && self.core.is_none() => Ok(Some(known)),
            Some(node) => Err(Error::usage(format!(
                "the run has no node {node} (known: {})",
                known.join(", ")
            ))),
        }
    }
}
