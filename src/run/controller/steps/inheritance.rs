//! A run that starts on the data of another copies its history. So the ordinary checks hold the nodes to
//! all that was acknowledged there.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Duration;

use basics::{Context, Error, Result};
use histories::{Completion, Encoding, Event, EventType, Events, Outcome, Process, Value};

use super::Run;
use crate::notes::images::{Preload, Recording};
use crate::notes::{Note, Noted};
use crate::store::{self, boot::Preloaded};

impl Run<'_> {
    /// Copies all operations of the run that has made the preload.
    pub(super) fn inherit_preload(&self, Preloaded(source): &Preloaded) -> Result<()> {
        let events = self.events_of(source)?;
        let recording = (Recording::last(events.nemesis()).and_then(Noted::ok))
            .ok_or_else(|| Error::failed("the run of the preload has not recorded its keys"))?;
        let end_ns = events.last().map_or(0, |last| last.time_ns + 1);
        self.inherit(&events, &recording, end_ns, |_| false)?;
        let seed = self.plan.workload.preload_seed;
        self.note(Preload { seed });
        // Limits follow from it, and must not shrink because a restart is quicker than a first start.
        (self.cluster.start_took_ms).fetch_max(recording.start_ms, Ordering::Relaxed);
        self.notifier.phase("the nodes have started on the preload");
        Ok(())
    }

    /// Reads the history of the run in this folder.
    pub(super) fn events_of(&self, source: &Path) -> Result<Events> {
        let format = Encoding::from(self.plan.history_format).format();
        let history = histories::read_file(&store::history_in(source), Some(format));
        Ok(history.or_failed("failed to read the earlier run")?.events)
    }

    /// Copies the operations before `end_ns`, and those of the other events that are `is_copied`. Ends the
    /// operations that were under way, and lets clients and clock go on from there.
    pub(super) fn inherit(
        &self,
        events: &Events,
        recording: &Recording,
        end_ns: u64,
        mut is_copied: impl FnMut(&Event) -> bool,
    ) -> Result<()> {
        let (mut pending, mut last_process) = (BTreeMap::new(), 0);
        for (place, event) in events.iter().enumerate() {
            match event.process {
                _ if event.time_ns >= end_ns => break,
                Process::Client(process) => {
                    last_process = last_process.max(process);
                    let is_open = event.kind == EventType::Invoke;
                    let operation = is_open.then(|| (event.f.clone(), event.key.clone()));
                    pending.insert(process, operation);
                }
                _ if is_copied(&event) => {}
                _ => continue,
            }
            self.recorder.copy(event, events.log_position(place))?;
        }
        self.clock.start_at(Duration::from_nanos(end_ns));
        for (process, (f, key)) in pending
            .into_iter()
            .filter_map(|(id, open)| Some((id, open?)))
        {
            self.recorder.complete(Completion {
                process,
                f,
                key,
                outcome: Outcome::Info,
                value: Value::Nil,
                node: None,
                error: Some("the cluster crashed".into()),
                path: Vec::new(),
            })?;
        }
        // A system may know a client by its process, and take a new request for an old one.
        self.clients.continue_after(last_process);
        (self.clients.load.keys).continue_after(&recording.generations);
        Ok(())
    }
}
