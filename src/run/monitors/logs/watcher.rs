//! Watches the nodes' logs during a run: notes when they grow, and keeps them within their limit.

use std::io;
use std::iter::repeat;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Result};
use cluster::sdk::{self, Collector};
use histories::Recorder;
use parking_lot::Mutex;

use super::changes::Changes;
use super::clients::ClientLogs;
use super::errors::Errors;
use super::events::{Followed, Follower};
use super::log::Log;
use super::search::{Content, Search};
use super::traces::Traces;
use super::{Excuses, shown};
use crate::notes::ending::RaftTrace;
use crate::notes::events::LogEvents;
use crate::notes::incidents::{LogErrors, LogFailures, LoggedCrash, UnsearchedLog};
use crate::notes::inside::Assertions;
use crate::plan::format::Plan;
use crate::run::clock::Clock;
use crate::run::pace::{IDLE_FACTOR, Pace, VIRTUAL_PERIOD};
use crate::run::system::System;
use crate::store::RunFolder;
use crate::store::log_times;

/// The polling interval, and so the precision of log times.
const PERIOD: Duration = Duration::from_millis(10);

/// The least time between two looks while a fault waits for a line.
const URGENT_PERIOD: Duration = Duration::from_millis(1);

/// Watches all logs of a run.
pub(crate) struct LogWatcher {
    logs: Arc<Mutex<Vec<Log>>>,
    /// `None` once they are finished.
    clients: Arc<Mutex<Option<ClientLogs>>>,
    excuses: Arc<Excuses>,
    /// Finds the events in their lines.
    pub follower: Arc<Follower>,
    begun: Instant,
    /// How much is kept of each end of a log.
    end_bytes: u64,
    /// Whether the nodes write these files. The copy of a host's log does not tell a line's age.
    is_here: bool,
    is_urgent: Arc<AtomicBool>,
    /// Ends the watching thread's pause. Dropping it ends the thread.
    wake: Sender<()>,
}

/// The findings from the complete logs.
pub(crate) struct Kept {
    /// `None` if the definition names no failures.
    pub failures: Option<LogFailures>,
    pub crashes: Vec<LoggedCrash>,
    pub unsearched: Vec<UnsearchedLog>,
    /// `None` if no node logged a new error.
    pub errors: Option<LogErrors>,
    /// One for each group that names events.
    pub events: Vec<LogEvents>,
    /// `None` if no program wrote for the SDK.
    pub assertions: Option<Assertions>,
    pub traces: Vec<RaftTrace>,
    /// A message for each log that was shortened.
    pub cuts: Vec<String>,
}

impl LogWatcher {
    /// Starts watching the nodes' standard streams, before any node runs.
    /// They are searched for the failures and events that their definition names, if they have one.
    pub(crate) fn start(
        plan: &Plan,
        folder: &RunFolder,
        has_definition: bool,
        excuses: Arc<Excuses>,
    ) -> Result<Self> {
        // Two streams, each with two ends.
        let end_bytes = (plan.system.log_limit_mib() << 20) / 4;
        let groups = plan
            .system
            .groups()
            .into_iter()
            .flatten()
            .filter(|_| has_definition);
        let groups = Vec::from_iter(groups.filter_map(|group| {
            let raft_groups = group.raft_groups(plan.seed).ok()?;
            Some((group.definition().ok()?, group.nodes, raft_groups))
        }));
        let followed = groups
            .iter()
            .map(|(definition, nodes, raft_groups)| Followed {
                raft_groups: raft_groups.clone(),
                group: definition.group.clone().filter(|_| groups.len() > 1),
                nodes: nodes.clone(),
                events: definition.events.clone(),
            });
        let follower = Arc::new(Follower::new(followed.collect(), &plan.schedule));
        for (definition, nodes, _) in &groups {
            let defined = nodes
                .iter()
                .map(|node| (node.to_string(), definition.clone()));
            follower.book.lock().definitions.extend(defined);
        }
        let (begun, is_here) = (Instant::now(), plan.system.is_here());
        follower
            .traces
            .lock()
            .extend(groups.iter().map(|(definition, nodes, raft_groups)| {
                let group = definition.group.clone().filter(|_| groups.len() > 1);
                let declared = raft_groups
                    .clone()
                    .map_or_else(Vec::new, |groups| groups.names);
                Traces::new(
                    group,
                    nodes.clone(),
                    definition.clone(),
                    declared,
                    is_here,
                    begun,
                )
            }));
        let streams = plan.system.nodes.iter().flat_map(|node| {
            ["stderr.log", "stdout.log"].map(|name| (node, folder.node_path(node).join(name)))
        });
        let logs = streams.map(|(node, path)| {
            let definition = groups
                .iter()
                .find(|it| it.1.contains(node))
                .map(|it| it.0.clone());
            let search = Search::of_node(shown(folder, &path), definition, node);
            let search = search.feeding(&follower, node, begun);
            Log::new(search, path, Some(end_bytes), is_here)
        });
        let logs = Arc::new(Mutex::new(logs.collect()));
        let ((wake, woken), is_urgent) = (channel(), Arc::<AtomicBool>::default());
        let clients = Arc::new(Mutex::new(Some(ClientLogs::new(folder, end_bytes, begun))));
        let watcher = LogWatcher {
            clients: Arc::clone(&clients),
            logs: Arc::clone(&logs),
            excuses: Arc::clone(&excuses),
            follower: Arc::clone(&follower),
            begun,
            end_bytes,
            is_here,
            is_urgent: Arc::clone(&is_urgent),
            wake,
        };
        for node in plan.system.nodes.iter().filter(|_| has_definition) {
            watcher.add_sdk(folder, node, &folder.node_path(node), is_here);
            watcher.add_trace(folder, node);
        }
        let period = Pace::of(plan).stretch(if exact::is_inside() {
            VIRTUAL_PERIOD
        } else {
            PERIOD
        });
        let watch = move || {
            let (mut changes, mut pause) = (Changes::new(), period);
            while woken.recv_timeout(pause) != Err(RecvTimeoutError::Disconnected) {
                // Unless a fault waits, lines are read in batches. That is cheaper for a node that logs much.
                let is_urgent = is_urgent.load(Ordering::Relaxed);
                let is_idle = follower.is_idle() && !logs.lock().iter().any(Log::needs_polls);
                let period = if is_idle {
                    period * IDLE_FACTOR
                } else {
                    period
                };
                // A write ends the wait at once, unless its log must be polled.
                let patience = if logs.lock().iter().any(Log::needs_polls) {
                    u32::from(is_urgent)
                } else {
                    IDLE_FACTOR
                };
                let (asked, limit) = (Instant::now(), period * patience);
                let changed = changes.wait(limit);
                let is_silent = changed.as_ref().is_some_and(Vec::is_empty);
                let known_until = if is_silent { asked + limit } else { asked };
                // The first line of an SDK can wait until the clients are back.
                for log in
                    (logs.lock().iter_mut()).filter(|log| !is_idle || log.collector.is_none())
                {
                    log.follow(&mut changes, changed.as_deref(), known_until, &excuses);
                }
                follower.check_traces();
                clients.lock().iter_mut().for_each(|it| it.limit(asked));
                pause = match (is_urgent, is_silent) {
                    (_, true) if patience > 0 => Duration::ZERO,
                    (true, _) => URGENT_PERIOD,
                    (false, _) => period,
                };
            }
        };
        let started = thread::Builder::new().name("logs".to_owned()).spawn(watch);
        started
            .map(|_| watcher)
            .or_failed("failed to start a thread")
    }

    fn add_sdk(&self, folder: &RunFolder, who: &str, home: &Path, is_here: bool) {
        let path = home.join(sdk::LOG);
        let mut search = Search::new(shown(folder, &path), None);
        search.content = Content::Sdk;
        let search = search.feeding(&self.follower, who, self.begun);
        let mut log = Log::new(search, path, Some(self.end_bytes), is_here);
        log.collector = is_here.then(|| (Collector::new(home), self.begun));
        self.logs.lock().push(log);
    }

    fn add_trace(&self, folder: &RunFolder, node: &str) {
        let path = folder.node_path(node).join(cluster::raft_trace::FILE);
        let mut search = Search::new(shown(folder, &path), None);
        search.content = Content::RaftTrace;
        let search = search.feeding(&self.follower, node, self.begun);
        self.logs
            .lock()
            .push(Log::new(search, path, Some(self.end_bytes), self.is_here));
    }

    /// Also watches the logs of a test, which are in `home`.
    pub(crate) fn add_test(&self, folder: &RunFolder, name: &str, home: &Path) {
        for path in ["stderr.log", "stdout.log"].map(|it| home.join(it)) {
            let search = Search::new(shown(folder, &path), None);
            (self.logs.lock()).push(Log::new(search, path, Some(self.end_bytes), true));
        }
        self.add_sdk(folder, name, home, true);
    }

    /// Records the failed assertions and the broken rules, from the first on.
    pub(crate) fn record_failures(&self, recorder: Arc<Recorder>, clock: &Clock) {
        for traces in self.follower.traces.lock().iter_mut() {
            traces.record_into(recorder.clone(), clock.clone());
        }
        self.follower.book.lock().record_into(recorder);
    }

    /// Takes the errors that the nodes have logged until now for normal.
    pub(crate) fn end_startup(&self) {
        for log in self
            .logs
            .lock()
            .iter_mut()
            .filter(|log| log.search.errors.is_some())
        {
            log.poll(&self.excuses);
            log.search.errors.iter_mut().for_each(Errors::end_startup);
        }
    }

    /// Reads the assertions that were written until now, so that they precede the next event.
    pub(crate) fn flush_assertions(&self) {
        flush(&self.logs, &self.excuses, &[Content::Sdk]);
    }

    /// Returns a function that also reads the lines of the nodes, for threads that cannot borrow the watcher.
    pub(crate) fn flusher(&self) -> impl Fn() + use<> {
        let (logs, excuses) = (Arc::clone(&self.logs), Arc::clone(&self.excuses));
        move || flush(&logs, &excuses, &[Content::Sdk, Content::Text])
    }

    /// Also watches the log files that the definition names.
    pub(crate) fn add_files(&self, system: &System, folder: &RunFolder) {
        let mut logs = self.logs.lock();
        let nodes = 0..system.nodes_count();
        let all: Vec<_> = nodes.map(|at| system.log_files(folder, at)).collect();
        for (at, path) in (all.iter().enumerate()).flat_map(|(at, it)| repeat(at).zip(it)) {
            if logs.iter().all(|log| log.path != *path) {
                let (definition, node) = (Some(system.definition.clone()), &system.place(at).name);
                let mut search = Search::of_node(shown(folder, path), definition, node);
                // A file outside the run folder may begin with the lines of earlier runs.
                if let (Ok(old), false) = (path.metadata(), path.starts_with(folder.path())) {
                    search.begin_at(old.len());
                }
                // A file that several nodes share does not tell whose line it is.
                if all.iter().filter(|it| it.contains(path)).count() == 1 {
                    search = search.feeding(&self.follower, node, self.begun);
                }
                logs.push(Log::new(search, path.clone(), None, self.is_here));
            }
        }
    }

    /// Lets the role probes of a group see its trace.
    pub(crate) fn share_roles(&self, system: &System) {
        for traces in self
            .follower
            .traces
            .lock()
            .iter_mut()
            .filter(|traces| traces.nodes == system.names())
        {
            traces.roles = system.traced_roles.clone();
            traces.publish_roles();
        }
    }

    /// Says whether new lines must be read as soon as they are written.
    pub(crate) fn set_urgent(&self, is_urgent: bool) {
        if !self.is_urgent.swap(is_urgent, Ordering::Relaxed) && is_urgent {
            // The thread runs until the watcher is dropped.
            let _ = self.wake.send(());
        }
    }

    /// Returns whether only [`LogWatcher::poll`] finds the lines of some log at once.
    pub(crate) fn needs_polls(&self) -> bool {
        self.logs
            .try_lock()
            .is_none_or(|logs| logs.iter().any(Log::needs_polls))
    }

    /// Reads the new lines now. It leaves that to the watching thread if that is at it.
    pub(crate) fn poll(&self) {
        if let Some(mut logs) = self.logs.try_lock() {
            logs.iter_mut().for_each(|log| log.poll(&self.excuses));
            self.follower.check_traces();
        }
    }

    /// Searches the rest, closes the holes, and writes each log's times, counted from `zero`.
    pub(crate) fn finish(&self, zero: Instant) -> Kept {
        let mut logs = std::mem::take(&mut *self.logs.lock());
        logs.sort_by(|one, other| one.path.cmp(&other.path));
        let (mut cuts, mut crashes, mut unsearched) = (Vec::new(), Vec::new(), Vec::new());
        for log in &mut logs {
            log.collect(Collector::finish);
            log.hurry();
            log.poll(&self.excuses);
            // A program need not write its own log file.
            if log.end_bytes.is_some() && log.search.content == Content::Text || log.path.exists() {
                log.search.read(&log.path, u64::MAX, &self.excuses);
            }
            if let Some(mut reports) = log.search.crashes.take() {
                reports.end(&log.path, &self.excuses);
                crashes.extend(reports.into_notes(&log.search.name, log.end_bytes.is_some(), zero));
                // A Maelstrom node has no log of its standard output.
                let unread = log.search.unread().filter(|_| log.path.exists());
                unsearched.extend(unread.map(UnsearchedLog));
            }
            if !log.dropped.is_empty() {
                let (name, bytes) = (log.search.name.clone(), log.dropped.end - log.dropped.start);
                cuts.push(describe_cut(&name, log.close_hole().map(|()| bytes)));
            }
            // Write only inside the run folder. The report shows no lines of a log without times.
            if !log.lengths.is_empty()
                && !log.search.name.starts_with('/')
                && log.search.content != Content::RaftTrace
            {
                let times = log
                    .lengths
                    .iter()
                    .map(|(length, at)| (*length, at.saturating_duration_since(zero)));
                if let Err(error) = log_times::write(&log.path, times) {
                    tracing::warn!(log = log.search.name, %error, "failed to write its times");
                }
            }
        }
        let of_clients = self.finish_clients().into_iter();
        cuts.extend(of_clients.map(|(name, dropped)| describe_cut(&name, dropped)));
        self.follower.check_traces();
        let unread = |content| {
            let searches = logs.iter().map(|log| &log.search);
            Vec::from_iter(
                searches
                    .filter(|it| it.content == content)
                    .filter_map(Search::unread),
            )
        };
        let errors = Vec::from_iter(logs.iter().flat_map(|log| &log.search.errors));
        let errors = Errors::new_among(&errors, zero);
        Kept {
            errors: (!errors.is_empty()).then_some(LogErrors(errors)),
            events: self.follower.to_notes(unread(Content::Text)),
            assertions: self.follower.book.lock().to_note(unread(Content::Sdk)),
            failures: Search::to_note(logs.iter().map(|log| &log.search)),
            traces: self
                .follower
                .traces
                .lock()
                .iter_mut()
                .filter_map(Traces::finish)
                .collect(),
            crashes,
            unsearched,
            cuts,
        }
    }

    fn finish_clients(&self) -> Vec<(String, io::Result<u64>)> {
        let clients = self.clients.lock().take();
        clients.map_or_else(Vec::new, |it| it.finish())
    }
}

fn describe_cut(name: &str, dropped: io::Result<u64>) -> String {
    match dropped {
        Ok(bytes) => {
            format!("{name} reached --log-limit: {bytes} bytes in its middle were dropped")
        }
        Err(error) => format!("{name} reached --log-limit and could not be shortened: {error}"),
    }
}

fn flush(logs: &Mutex<Vec<Log>>, excuses: &Excuses, contents: &[Content]) {
    for log in (logs.lock().iter_mut()).filter(|log| contents.contains(&log.search.content)) {
        log.hurry();
        log.poll(excuses);
    }
}

impl Drop for LogWatcher {
    fn drop(&mut self) {
        // A run that failed leaves no holes either.
        self.finish_clients();
        for mut log in self.logs.lock().drain(..) {
            log.collect(Collector::finish);
            if log.dropped.is_empty() {
                continue;
            }
            log.poll(&self.excuses);
            if let Err(error) = log.close_hole() {
                tracing::warn!(log = log.search.name, %error, "failed to shorten it");
            }
        }
    }
}
