//! All that the checks know about a history.

use checkers::analyses::Analysis;
use checkers::{Contention, keys};
use histories::{Event, FaultSpan, History, Operation, Operations, RunInfo};
use maelstrom::Challenge;
use workloads::Workload;

use crate::notes::drivers::Tests;
use crate::notes::ending::Settled;
use crate::notes::groups::Group;
use crate::notes::messages::{MessageCounts, Messages};
use crate::notes::roles::Roles;
use crate::notes::{Note, Noted};
use crate::plan::criteria::Criteria;
use crate::plan::for_maelstrom::SYSTEM;

/// A history, read once, and what it must satisfy.
pub(crate) struct Record<'a> {
    pub criteria: &'a Criteria,
    /// `None` if another tool recorded the history.
    pub run: Option<&'a RunInfo>,
    pub conventions: Conventions,
    pub operations: Operations<'a>,
    pub faults: Vec<FaultSpan>,
    /// At least one.
    pub groups: Vec<Group>,
    /// Those of the main group.
    pub roles: Roles,
    /// The events of faults and notes.
    pub nemesis: Vec<Event>,
    /// The name of the read of the run's workload.
    read: Option<&'static str>,
}

/// What differs between Whitewater's own runs and Maelstrom's, and is in no note.
pub(crate) struct Conventions {
    /// How the clients must have met for a valid verdict.
    pub contention: Contention,
    /// Whether the clients have settings, so that their silence need not be the nodes' fault.
    pub has_client_settings: bool,
    /// Whether the run ends by reading all that its transactions wrote.
    pub reads_transactions_back: bool,
    /// Whether the nodes need only agree once they were left alone.
    pub must_settle: bool,
    /// Whether an analysis' violation may be announced before the rules have seen it.
    pub are_violations_final: bool,
}

impl Conventions {
    fn of(run: Option<&RunInfo>) -> Self {
        match run {
            Some(run) if run.system == SYSTEM => Conventions {
                contention: Contention::InTurn,
                has_client_settings: false,
                reads_transactions_back: false,
                must_settle: Challenge::by_name(&run.workload).is_some_and(|it| it.settles),
                are_violations_final: false,
            },
            _ => Conventions {
                contention: Contention::Together,
                has_client_settings: true,
                reads_transactions_back: run.is_some(),
                must_settle: run.is_some_and(|run| run.workload == Analysis::Kafka.as_str()),
                are_violations_final: true,
            },
        }
    }
}

impl<'a> Record<'a> {
    pub(crate) fn new(history: &'a History, criteria: &'a Criteria) -> Self {
        let run = history.header.run.as_ref();
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        Record {
            criteria,
            run,
            conventions: Conventions::of(run),
            operations: history.operations(),
            faults: history.faults(),
            groups: Group::all(&nemesis),
            roles: Roles::among(&nemesis),
            nemesis,
            read: run.and_then(|run| workloads::kinds::find(&run.workload)?.read()),
        }
    }

    /// Whether Whitewater recorded the history, so that it also tells about the cluster.
    pub(crate) fn is_run(&self) -> bool {
        self.run.is_some()
    }

    /// Whether the user's tests drove the cluster without clients, so that there are no operations.
    pub(crate) fn has_only_tests(&self) -> bool {
        self.run.is_some_and(|it| it.clients == 0) && self.has::<Tests>()
    }

    /// Whether this operation is the one by which the run's workload reads a key.
    pub(crate) fn is_read(&self, operation: &Operation) -> bool {
        self.read == Some(&*operation.f)
    }

    /// Whether this is a run with a note of this kind, even a malformed one.
    pub(crate) fn has<N: Note>(&self) -> bool {
        self.is_run() && self.nemesis.iter().any(|event| &*event.f == N::NAME)
    }

    /// Returns the last note of a kind, or `None` if that is missing or malformed.
    pub(crate) fn note<N: Note>(&self) -> Option<N> {
        N::last(&self.nemesis)?.ok()
    }

    /// Returns all notes of a kind, in order.
    pub(crate) fn notes<N: Note>(&self) -> impl Iterator<Item = Noted<N>> {
        N::all(&self.nemesis)
    }

    /// Returns the nodes of the main group. Empty if another tool recorded the history.
    pub(crate) fn main_nodes(&self) -> Vec<String> {
        let main = self.groups.iter().find(|it| it.is_main).zip(self.run);
        main.map_or_else(Vec::new, |(group, run)| group.among(&run.nodes))
    }

    /// Returns the counts of the nodes' messages. They are empty unless the run routed them.
    pub(crate) fn messages(&self) -> MessageCounts {
        let noted = self.note().filter(|_| self.is_run());
        noted.map_or_else(MessageCounts::default, |Messages(all)| {
            MessageCounts::of(&all)
        })
    }

    /// Counts the keys, given the number of parts that a model has judged.
    pub(crate) fn keys(&self, parts: Option<u64>) -> u64 {
        match parts {
            // The model of sets judges elements, or all sets as one.
            Some(parts)
                if self
                    .criteria
                    .model
                    .iter()
                    .all(|it| it.kind.are_parts_keys()) =>
            {
                parts
            }
            None if self.criteria.has_transactions() => keys::count_in_steps(&self.operations),
            _ => keys::count(&self.operations),
        }
    }
}

/// Returns the event index by which the nodes have had time to converge.
pub(crate) fn settled_index(nemesis: &[Event]) -> Option<u64> {
    Settled::last(nemesis).map(|noted| noted.index)
}
