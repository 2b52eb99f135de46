//! The checks of a history. Each states all about itself in its own file.

use std::time::Instant;

use checkers::analyses::{Analysis, AnalysisContext, Consistency};
use checkers::judge::Judgement;
use checkers::models::ModelKind;
use checkers::results::Concern;
use checkers::results::{Check, Counterexample, Report};
use checkers::{Cancel, JudgeError, Limits, Verdict};

use super::record::{Record, settled_index};
use crate::plan::obligations::Obligation;
use crate::units::ms;

pub(crate) mod analyses;
pub(crate) mod assertions;
pub(crate) mod assumptions;
pub(crate) mod availability;
pub(crate) mod bounds;
pub(crate) mod checkpoints;
pub(crate) mod crash_image;
pub(crate) mod digests;
pub(crate) mod drivers;
pub(crate) mod durability;
pub(crate) mod emulation;
pub(crate) mod environment;
pub(crate) mod failover;
pub(crate) mod first_start;
mod groups;
pub(crate) mod idle;
pub(crate) mod joins;
pub(crate) mod linearizability;
pub(crate) mod liveness;
pub(crate) mod logs;
pub(crate) mod membership;
pub(crate) mod node_exits;
pub(crate) mod nodes;
pub(crate) mod positions;
pub(crate) mod pre_vote;
pub(crate) mod protocol;
pub(crate) mod raft;
mod read_back;
pub(crate) mod recovery;
pub(crate) mod replicas;
mod schedule;
pub(crate) mod terms;
pub(crate) mod waits;

/// All checks, in the order of the report.
pub(super) const ALL: &[Checker] = &[
    emulation::CHECK,
    assumptions::CHECK,
    node_exits::CHECK,
    logs::CHECK,
    assertions::CHECK,
    drivers::CHECK,
    environment::CHECK,
    schedule::CHECK,
    first_start::CHECK,
    joins::CHECK,
    nodes::CHECK,
    crash_image::CHECK,
    membership::CHECK,
    raft::CHECK,
    terms::CHECK,
    recovery::CHECK,
    read_back::CHECK,
    replicas::CHECK,
    digests::CHECK,
    liveness::CHECK,
    waits::CHECK,
    idle::CHECK,
    pre_vote::CHECK,
    checkpoints::CHECK,
    bounds::CHECK,
    failover::CHECK,
    availability::CHECK,
    linearizability::CHECK,
    analyses::CHECK,
    durability::CHECK,
    positions::CHECK,
    protocol::CHECK,
];

/// Returns a violation that the notes of an unfinished run prove already.
pub(super) fn violation_in_notes(record: &Record<'_>) -> Option<Check> {
    let checkers = [liveness::CHECK, terms::CHECK, digests::CHECK];
    let mut results = checkers.iter().filter_map(|checker| match checker.method {
        Method::Read(read) if (checker.applies)(record) => read(record),
        _ => None,
    });
    results.find(|check| check.verdict == Verdict::Invalid)
}

/// Returns whether a report's violation is a measurement, which a deterministic run cannot repeat.
pub(crate) fn needs_real_time(report: &Report) -> bool {
    (report.leading()).is_some_and(|it| matches!(it.name, bounds::NAME | waits::NAME))
}

/// One check over the record of a run.
pub(super) struct Checker {
    /// Its name in reports.
    pub name: &'static str,
    pub applies: fn(&Record<'_>) -> bool,
    /// What it means if the check gives this verdict, which ranks it among others with the same.
    /// `None` if it never gives the reason of a report, or if the crate `checkers` says.
    pub concern: Option<(Verdict, Concern)>,
    /// What a valid result demonstrates. `None` for a check that can only object.
    pub discharges: Option<Obligation>,
    pub method: Method,
}

pub(super) enum Method {
    /// Reads its result off the record. `None` if it finds nothing to judge.
    Read(fn(&Record<'_>) -> Option<Check>),
    /// Searches within the limits.
    Search(fn(&Record<'_>, &mut Search<'_>) -> Result<Vec<Check>, JudgeError>),
}

impl Checker {
    pub(crate) fn run(
        &self,
        record: &Record<'_>,
        search: &mut Search<'_>,
    ) -> Result<Vec<Check>, JudgeError> {
        let start = Instant::now();
        let results = match self.method {
            Method::Read(read) => Vec::from_iter(read(record)),
            Method::Search(find) => find(record, search)?,
        };
        tracing::debug!(
            check = self.name,
            verdict = ?results.iter().map(|it| it.verdict).max(),
            took_ms = ms(start.elapsed()),
            "checked"
        );
        Ok(results)
    }

    /// Gives a final result the concern that this check states for its verdict.
    pub(crate) fn rank(&self, result: Check) -> Check {
        match self.concern {
            Some((verdict, concern)) if verdict == result.verdict => result.with_concern(concern),
            _ => result,
        }
    }
}

/// Returns the check that gives results of this name.
pub(super) fn named(name: &str) -> Option<&'static Checker> {
    match Analysis::ALL
        .iter()
        .any(|analysis| analysis.as_str() == name)
    {
        true => Some(&analyses::CHECK),
        false => ALL.iter().find(|check| check.name == name),
    }
}

/// The limits that all searches share, and what the search by the model has found.
pub(super) struct Search<'a> {
    start: Instant,
    limits: &'a Limits,
    pub cancel: &'a Cancel,
    /// What a model program has found, before the checks began.
    pub by_program: Option<Judgement>,
    /// The model, and its verdict.
    modelled: Option<(ModelKind, Verdict)>,
    /// How many parts the model judged independently.
    pub parts: Option<u64>,
    pub counterexample: Option<Counterexample>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(start: Instant, limits: &'a Limits, cancel: &'a Cancel) -> Self {
        Search {
            start,
            limits,
            cancel,
            by_program: None,
            modelled: None,
            parts: None,
            counterexample: None,
        }
    }

    /// Returns the limits without the time that has passed.
    pub(crate) fn left(&self) -> Limits {
        Limits {
            time_ms: self.limits.time_ms.saturating_sub(ms(self.start.elapsed())),
            ..*self.limits
        }
    }

    fn context(
        &self,
        record: &Record<'a>,
        isolation: &'a [Consistency],
        limits: &'a Limits,
    ) -> AnalysisContext<'a> {
        let criteria = record.criteria;
        let mut context = AnalysisContext::new(limits, self.cancel);
        context.initial = criteria.initial.as_ref();
        context.settled_index = settled_index(&record.nemesis);
        context.consistency = isolation;
        context.is_foreign = !record.is_run();
        context.forbids_stale_reads = criteria.linearizable;
        context.negative_balances = criteria.negative_balances;
        context.total_amount = criteria.total_amount;
        context.accounts = &criteria.accounts;
        context.ww_deps = criteria.ww_deps;
        context.leases = Some(&criteria.leases);
        context
    }
}
