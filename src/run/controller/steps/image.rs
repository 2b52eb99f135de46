//! A run that begins on crash images. It copies the recorded run's history up to the crash, so the
//! ordinary checks hold the nodes to all that was acknowledged until then.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use basics::{Error, Result};
use faults::kinds::Kind;
use faults::{Crash, Name};
use histories::{Event, Fault, FaultPhase, Value};
use systems::definition::Moment;

use super::{Faults, Health, Run};
use crate::notes::Note;
use crate::notes::events::Logged;
use crate::notes::images::{CrashImage, Unserved};
use crate::notes::roles::{LeaderChange, RoleChange};
use crate::plan::images::Activity;
use crate::plan::limits::RECOVERY_MIN_MS;
use crate::run::monitors::readiness;
use crate::run::pace::Wait;
use crate::store::boot::Boot;
use crate::units::ms;

const POLL: Duration = Duration::from_millis(10);
/// How long a node must stay up alone once it listens. Some read their data only then.
const ALONE_MS: u64 = 400;
/// How long the first nodes get to answer the reads of the old keys. The final reads repeat them.
const READS_LIMIT_MS: u64 = 5_000;
/// The notes that say what the nodes have promised, or that a story tells.
const COPIED: [&str; 4] = [
    RoleChange::NAME,
    LeaderChange::NAME,
    Logged::NAME,
    CrashImage::NAME,
];

/// The step that takes the place of the beginning.
pub(super) struct Images<'a> {
    pub run: &'a Run<'a>,
    pub faults: &'a Faults<'a>,
    pub health: &'a Health<'a>,
    pub boot: &'a Boot,
}

impl Images<'_> {
    /// Starts only the node whose image is tried, and gives it time to read its data.
    pub(crate) fn boot_briefly(&self) -> Result<()> {
        let own = Name::from(&*self.boot.image.node);
        self.run.cluster.backend.restore(&own, self.boot)?;
        self.run.cluster.logs.end_startup();
        self.start_each(&[own])?;
        self.leave_alone()
    }

    /// Puts the images on the disks, and starts the nodes that must serve without the others. Returns the
    /// fault that keeps those down.
    pub(crate) fn boot(&self) -> Result<Option<Fault>> {
        let image = &self.boot.image;
        let (own, peers) = ([Name::from(&*image.node)], names(&image.peers));
        let mut absent = self.run.plan.system.nodes.clone();
        absent.retain(|node| !own.contains(node) && !peers.contains(node));
        let restore = |node: &Name| self.run.cluster.backend.restore(node, self.boot);
        let losses = restore(&own[0])?;
        self.run.cluster.logs.end_startup();
        (peers.iter().chain(&absent)).try_for_each(|node| restore(node).map(drop))?;
        let first_id = self.copy_history()?;
        self.run.note(image.clone());
        let crashed = match self.boot.crash {
            Crash::Kill => self.note_crash(first_id, Kind::Kill, &own, Value::Nil),
            _ => {
                let evidence = vec![(Value::from(&*image.node), histories::to_value(&losses))];
                self.note_crash(first_id, Kind::PowerLoss, &own, Value::Map(evidence))
            }
        };
        let killed = self.note_crash(first_id + 1, Kind::Kill, &peers, Value::Nil);
        let away = self.note_crash(first_id + 2, Kind::Kill, &absent, Value::Nil);
        self.end_crash(crashed)?;
        if image.window.alone {
            self.leave_alone()?;
        }
        self.end_crash(killed)?;
        // Clients count on nodes that are ready. Whether these serve is judged afterwards.
        self.health
            .await_readiness(&Vec::from_iter(absent.iter().map(Name::as_ref)), &|| {
                self.run.is_over()
            })?;
        if let Some(main) = self
            .run
            .cluster
            .main()
            .filter(|_| image.window.activity == Activity::FirstStart)
        {
            let bootstrap = || main.system.run_steps(Moment::Bootstrap);
            self.run
                .cluster
                .backend
                .control_entrance()
                .run(bootstrap)??;
        }
        Ok(away)
    }

    /// Waits until the first nodes have taken an update and were asked for the old keys. Only then do
    /// the others return, since they could repair a loss.
    pub(crate) fn await_service(&self, away: Option<Fault>) -> Result<()> {
        let clients = &self.run.clients;
        let has_served = || clients.tally.ok_writes.load(Ordering::Relaxed) > 0;
        let is_over = || self.run.is_over() || !self.run.cluster.starts.given_up().is_empty();
        let crashed = Duration::from_nanos(self.boot.recording.history_ns(self.boot.instant_ns));
        let limit = self.run.recovery_limit();
        let left_ms = (self.health.patience_ms(limit)).saturating_sub(ms(self
            .run
            .clock
            .elapsed()
            .saturating_sub(crashed)));
        let ((), stall) = self.run.watching(|watch| {
            let wait = Wait::up_to(left_ms.max(RECOVERY_MIN_MS)).every(POLL);
            wait.granted_by(watch).unless(&is_over).until(|| {
                self.faults.start_dead_nodes();
                has_served()
            });
        });
        if has_served() {
            let mut reads = clients.load.workload.final_reads(&clients.load.keys);
            // They are taken from the end, and the newest keys are the likeliest to have lost a write.
            reads.reverse();
            *clients.rereads.lock() = reads;
            Wait::up_to(READS_LIMIT_MS)
                .every(POLL)
                .until(|| clients.rereads.lock().is_empty() || is_over());
            clients.rereads.lock().clear();
        } else if !is_over() {
            let nodes = [
                std::slice::from_ref(&self.boot.image.node),
                &self.boot.image.peers,
            ]
            .concat();
            let basis = limit.basis;
            self.health.suspect(true);
            self.run.note(Unserved {
                nodes,
                stall,
                basis,
            });
        }
        self.end_crash(away)
    }

    /// Copies the history before the crash, and ends the faults that were in force. Returns the first id
    /// that no fault has.
    fn copy_history(&self) -> Result<u64> {
        let (recording, mut faults) = (&self.boot.recording, BTreeMap::new());
        let events = self.run.events_of(&self.boot.source)?;
        let crash_ns = recording.history_ns(self.boot.instant_ns);
        let is_copied = |event: &Event| {
            let fault = Fault::try_from(event).map(|fault| faults.insert(fault.id, fault));
            fault.is_ok() || COPIED.contains(&&*event.f)
        };
        self.run.inherit(&events, recording, crash_ns, is_copied)?;
        for fault in faults
            .values()
            .filter(|fault| fault.phase != FaultPhase::Heal)
        {
            self.run.recorder.fault(&healed(fault.clone()))?;
        }
        Ok(faults.keys().last().map_or(1, |id| id + 1))
    }

    fn note_crash(&self, id: u64, kind: Kind, nodes: &[Name], evidence: Value) -> Option<Fault> {
        let begin = (!nodes.is_empty()).then(|| Fault {
            id,
            kind: kind.name().into(),
            phase: FaultPhase::Begin,
            targets: nodes.to_vec(),
            parameters: Value::Nil,
            evidence: Value::Nil,
            effective: None,
        })?;
        let inject = Fault {
            phase: FaultPhase::Inject,
            evidence,
            effective: Some(true),
            ..begin.clone()
        };
        // If the history cannot be written, the clients stop the run.
        let _ = (self.run.recorder.fault(&begin)).and(self.run.recorder.fault(&inject));
        Some(inject)
    }

    fn end_crash(&self, crash: Option<Fault>) -> Result<()> {
        if let Some(crash) = crash {
            self.start_each(&crash.targets)?;
            self.run.recorder.fault(&healed(crash))?;
        }
        Ok(())
    }

    fn start_each(&self, nodes: &[Name]) -> Result<()> {
        let start = |node: &Name| self.run.cluster.backend.target().start(node).map(drop);
        nodes.iter().try_for_each(start).map_err(Error::from)
    }

    /// Gives the node time to read its data. It may never listen without its peers.
    fn leave_alone(&self) -> Result<()> {
        let node = &*self.boot.image.node;
        let is_over = || self.run.cluster.backend.exit_of(node).is_some() || self.run.is_over();
        let place = (self.run.cluster.places()).find(|(system, at)| system.place(*at).name == node);
        let listens = || place.is_none_or(|(system, at)| readiness::listens(system, at, 0).is_ok());
        let limit_ms = 2 * self.boot.recording.start_ms + ALONE_MS;
        (self.run.cluster.backend.control_entrance()).run(|| {
            Wait::up_to(limit_ms)
                .every(POLL)
                .until(|| is_over() || listens())
        })?;
        Wait::up_to(ALONE_MS).every(POLL).until(is_over);
        Ok(())
    }
}

fn names(nodes: &[String]) -> Vec<Name> {
    nodes.iter().map(|node| Name::from(&**node)).collect()
}

fn healed(fault: Fault) -> Fault {
    Fault {
        phase: FaultPhase::Heal,
        evidence: Value::Nil,
        ..fault
    }
}
