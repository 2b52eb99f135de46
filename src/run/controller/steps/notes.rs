//! History notes that the controller records, such as the disk kind, consistency models and roles.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use basics::{Error, Result, quoted};
use exact::record::Shortfalls;
use faults::schedule::Event;
use histories::{Recorder, Value};
use workloads::Invocation;
use workloads::clients::Node;

use super::{Group, Run};
use crate::notes::Note;
use crate::notes::ending::LargeValues;
use crate::notes::groups::{self, Declared, Groups, Within};
use crate::notes::images::Recording;
use crate::notes::incidents::{CutShort, Disturbance, Emulation};
use crate::notes::inside::FailpointNames;
use crate::notes::roles::{LeaderChange, RoleChange, storable};
use crate::notes::setup::{
    AcceptedProblems, Availability, Capture, Disk, Documentation, Failover, Obligations, OffChecks,
    Sql,
};
use crate::notes::timings::Timed;
use crate::notes::watch::Liveness;
use crate::plan::criteria::Criteria;
use crate::plan::lacks::checks::OffCheck;
use crate::plan::limits::Basis;
use crate::run::monitors::leader::{Answer, Leader, LeaderMonitor};
use crate::run::phase::Phase;
use crate::run::stacks;
use crate::run::system::probe::Silence;
use std::time::Instant;

impl Run<'_> {
    /// Records whether large values have had any effect. A system may refuse them all.
    pub(crate) fn note_large_values(&self) {
        if let Some(padding) = &self.clients.load.padding {
            let (read, bytes_max) = padding.read_back();
            self.note(LargeValues { read, bytes_max });
        }
    }

    /// Puts a skipped step into the verdict. A broken run has its own reason.
    pub(crate) fn note_skip(&self, text: &str) {
        tracing::warn!("{text}");
        if !self.is_broken() {
            self.note(Disturbance(text.to_owned()));
        }
    }

    /// Records what a run on this one's images or preload needs. Its disks count their time from `origin`.
    pub(crate) fn note_recording(&self, origin: Instant) {
        let zero = self.clock.beginning();
        let lead_ns = (zero - origin).as_nanos() as i64 - (origin - zero).as_nanos() as i64;
        self.note(Recording {
            lead_ns,
            generations: self.clients.load.keys.generations(),
            start_ms: self.cluster.start_took_ms(),
        });
    }

    pub(crate) fn note(&self, note: impl Note) {
        note.record(self.recorder);
    }

    /// Records the notes that precede the first operation.
    pub(crate) fn note_beginning(&self) -> Result<()> {
        self.note(Obligations(self.plan.obligations()));
        let off = OffCheck::of_plan(self.plan);
        if !off.is_empty() {
            self.note(OffChecks(off));
        }
        let accepted = self.plan.accepted();
        if !accepted.is_empty() {
            self.note(AcceptedProblems(accepted));
        }
        if !self.plan.documented().is_empty() {
            self.note(Documentation(self.plan.documented()));
        }
        if self.plan.disk_faults && self.cluster.backend.target().disks().is_ok() {
            self.note(Disk(self.plan.disk));
        }
        if self.cluster.groups.len() > 1 {
            let noted = |Group { system, .. }: &Group<'_>| groups::Group {
                name: system.group().map(String::from),
                nodes: system.names().iter().map(|it| it.to_string()).collect(),
                is_main: system.is_main,
                has_clients: system.definition.has_clients(),
                within: Within::Any,
                raft_groups: Vec::new(),
            };
            self.note(Groups(self.cluster.groups.iter().map(noted).collect()));
        }
        for Group { system, .. } in self.cluster.groups {
            if let Some(raft_groups) = system.raft_groups.clone() {
                let group = system.group().map(String::from);
                self.note(Declared { group, raft_groups });
            }
        }
        if let Ok(failpoints) = self.cluster.backend.target().failpoints() {
            self.note(FailpointNames(failpoints.points().to_vec()));
        }
        if self.plan.expects_failover() {
            let election_ms = self.plan.election_ms();
            self.note(Failover { election_ms });
        }
        if let Some(wanted) = self.plan.availability() {
            self.note(Availability { wanted });
        }
        let load = &self.clients.load;
        if let Some(script) = &load.script {
            self.note(Sql(script.clone()));
        }
        let criteria = Criteria::of_plan(self.plan).map_err(Error::usage)?;
        if criteria.has_transactions() && !load.consistency.models.is_empty() {
            load.consistency.record(self.recorder);
        }
        Ok(())
    }

    pub(crate) fn note_first_leaders(&self) {
        for (group, leaders) in self.cluster.groups.iter().flat_map(Group::monitors) {
            if let Some(leader) = leaders.leader() {
                self.note_leader(group, leaders, Some(&leader));
            }
        }
    }

    /// Returns the limit for serving under faults, unless the run has none.
    pub(crate) fn liveness(&self) -> Option<Liveness> {
        let main = self.cluster.main().filter(|_| self.must_serve())?;
        let limit =
            (self.plan).liveness_limit(&main.system.definition, self.cluster.start_took_ms())?;
        Some(Liveness {
            limit_ms: limit.ms,
            is_assumed: limit.basis == Basis::Assumed,
            covers_partial_partitions: self.plan.survives_partial_partitions(),
            covers_hung_disks: self.plan.survives_hung_disk(),
            pre_vote_ms: (self.plan.election_ms())
                .filter(|_| self.plan.survives_partial_partitions()),
        })
    }

    /// Returns what the measurements need. A deterministic run has none, and only says so if it has limits.
    pub(crate) fn timed(&self) -> Option<Timed> {
        let main = self.cluster.main().filter(|_| self.must_serve())?;
        let workload = self.clients.load.workload;
        let mut reads = workload.operations();
        reads.retain(|&f| {
            let (f, key, value) = (f.into(), None, Value::Nil);
            workload.is_read(&Invocation { f, key, value })
        });
        let timed = Timed {
            election_ms: self.plan.election_ms().filter(|it| *it > 0),
            reads: reads.into_iter().map(String::from).collect(),
            limits: main.system.definition.liveness.limits,
            is_virtual: exact::is_inside(),
        };
        Some(timed).filter(|it| !it.is_virtual || !it.limits.is_empty())
    }

    /// Records the capture's time origin, the backend's notes and any loss of the cluster.
    pub(crate) fn note_end(&self) {
        let stacks = self.folder.path().join(stacks::STOP_FILE);
        if stacks.exists() {
            let file = stacks.display();
            (self.notifier).phase(format!(
                "a node did not stop in time; its stacks are in {file}"
            ));
        }
        if self.plan.network.pcap {
            let zero = UNIX_EPOCH
                .elapsed()
                .unwrap_or_default()
                .saturating_sub(self.clock.elapsed());
            let zero_unix_us = zero.as_micros() as u64;
            self.note(Capture { zero_unix_us });
        }
        let operations = self.clients.tally.counts().iter().sum();
        (self.cluster.backend).record_notes(self.recorder, self.clock.beginning(), operations);
        for mix in self.cluster.groups.iter().filter_map(|it| it.system.mix()) {
            let text = format!("the nodes' program is {mix}");
            self.note(Disturbance(text));
        }
        if let Some(why) = self.cluster.backend.lost() {
            self.note(CutShort(why.to_string()));
        }
    }

    /// In a deterministic run, records where the emulation fell short.
    pub(crate) fn note_emulation(&self) -> Result<()> {
        if exact::is_inside() {
            let Shortfalls {
                gaps, preempted, ..
            } = exact::Request::Shortfalls.ask()?;
            self.note(Emulation { gaps, preempted });
        }
        Ok(())
    }

    pub(crate) fn note_leader(
        &self,
        group: &Group<'_>,
        leaders: &LeaderMonitor,
        leader: Option<&Leader>,
    ) {
        self.note(leader_change(group.system.group(), leaders, leader));
    }

    /// Records the events of the logs from their beginning until the nodes have stopped.
    pub(crate) fn note_events(&self, recorder: Arc<Recorder>) {
        let monitor =
            |it: &Group<'_>| (it.system.group().map(String::from), it.raft_groups.clone());
        let (monitors, signal) = (
            Vec::from_iter(self.cluster.groups.iter().map(monitor)),
            self.signal.clone(),
        );
        let inferring = self.cluster.main().filter(|group| {
            group.system.infers_leader() && group.system.definition.shows(Event::Leader)
        });
        let inferring = inferring.map(|group| group.leaders.clone());
        self.cluster.logs.follower.tell(move |logged| {
            logged.record(&recorder);
            if let (Event::Leader, Some(leaders)) = (logged.event, &inferring)
                && (leaders.raft_group.is_none() || leaders.raft_group == logged.raft_group)
            {
                leaders.has_logged_win(&logged.node);
            }
            // A leader that hands over as the nodes stop is no change of the run.
            if let (Event::Leader, Some(term)) = (logged.event, logged.term)
                && signal.phase() < Phase::Over
            {
                for (group, raft_groups) in &monitors {
                    // Without declared Raft groups, the polled terms may be those of another one.
                    let mut all = raft_groups.iter();
                    if let Some(leaders) =
                        all.find(|leaders| leaders.raft_group == logged.raft_group)
                    {
                        leaders.has_won(&logged.node, term, &|winner| {
                            leader_change(group.as_deref(), leaders, Some(winner))
                                .record(&recorder);
                        });
                    }
                }
            }
        });
    }

    /// Records the role that a node reports, or why it does not answer.
    pub(crate) fn note_role(
        &self,
        group: &Group<'_>,
        leaders: &LeaderMonitor,
        node: &Node,
        answer: &Answer,
        text: &str,
    ) {
        let (node, raft_group) = (Some(node.name.to_string()), leaders.raft_group.clone());
        self.note(match answer {
            Ok(role) => RoleChange {
                node,
                raft_group,
                leads: Some(role.leads),
                role: role.role,
                term: storable(role.term),
                commit: storable(role.commit),
                follows: role.follows.as_deref().map(String::from),
                term_is_kept: group.roles().map(|it| it.term_is_kept).filter(|it| *it),
                silent: None,
                answer: (role.term == Some(0)).then(|| quoted(text)),
            },
            Err(Silence { why, term }) => RoleChange {
                node,
                raft_group,
                silent: Some(why.to_string()),
                term: storable(*term),
                ..RoleChange::default()
            },
        });
    }
}

fn leader_change(
    group: Option<&str>,
    leaders: &LeaderMonitor,
    leader: Option<&Leader>,
) -> LeaderChange {
    LeaderChange {
        group: group.map(String::from),
        raft_group: leaders.raft_group.clone(),
        leader: leader.map(|leader| leader.node.to_string()),
        term: leader.and_then(|leader| storable(leader.term)),
    }
}
