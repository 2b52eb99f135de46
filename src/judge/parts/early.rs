//! Judges the finished parts of a history that is still being recorded.
//!
//! The parts and the checks are those of the final check. So a result stands in for judging the part
//! again, provided that it is valid and that the rest of the run changed nothing it depends on: the
//! part's operations, and what [`Premises`] lists.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::path::Path;

use basics::{Error, Result};
use checkers::live::LiveLimits;
use checkers::{Cancel, Limits, Verdict};
use histories::{FaultSpan, History, PartId, Parts, Splitter};

use super::{Counts, memory_bytes};
use crate::judge::judgement::judge;
use crate::judge::{checks, record};
use crate::plan::criteria::Criteria;

/// The work that the final check can continue. The default is none.
#[derive(Debug, Default)]
pub struct Early {
    /// `None` while the history fits into memory.
    splitter: Option<Splitter>,
    decided: Decided,
}

/// The parts that were valid when they were judged early.
#[derive(Debug, Default)]
pub struct Decided(Vec<ValidPart>);

#[derive(Debug)]
struct ValidPart {
    id: PartId,
    /// The event indexes during which its operations were in flight.
    span: RangeInclusive<u64>,
    premises: Premises,
    counts: Counts,
}

/// What a part's result takes from nemesis events that may be recorded after its operations.
#[derive(Debug, PartialEq, Eq)]
struct Premises {
    /// The effective faults during its operations. An effect may only show at healing.
    faults: Vec<u64>,
    /// It decides which reads are final.
    settled_index: Option<u64>,
}

impl Early {
    /// Reads on in the history, and judges a part if that finishes one. Returns false if the file
    /// has to grow first.
    pub fn advance(
        &mut self,
        path: &Path,
        criteria: &Criteria,
        limits: &Limits,
        cancel: &Cancel,
    ) -> Result<bool> {
        if self.splitter.is_none() {
            self.splitter = Splitter::open(path, memory_bytes(limits)).map_err(Error::usage)?;
        }
        let Some(splitter) = &mut self.splitter else {
            return Ok(false);
        };
        let has_advanced = splitter.advance().map_err(Error::usage)?;
        let Some((id, mut part)) = splitter.next_part().map_err(Error::usage)? else {
            return Ok(has_advanced);
        };
        // Only the last part has to account for the scheduled faults.
        if let Some(run) = &mut part.header.run {
            run.faults.clear();
        }
        // The nodes need the machine. A part that takes more is left to the final check.
        let limits = Limits {
            threads: 1,
            memory_bytes: (limits.memory_bytes).min(LiveLimits::default().memory_bytes),
            ..*limits
        };
        let judged = judge(&part, criteria, &limits, cancel)?;
        let mut checks = judged.report.checks.iter();
        if checks.all(|it| it.verdict == Verdict::Valid || checks::is_of_whole_run(it.name)) {
            let span = span(&part);
            self.decided.0.push(ValidPart {
                id,
                premises: Premises::new(&span, &part.faults(), settled_index(&part)),
                span,
                counts: Counts {
                    operations: judged.report.operations,
                    keys: judged.report.keys,
                    coverage: judged.coverage,
                },
            });
        }
        Ok(true)
    }

    /// Reads the rest of the history after the run. Returns `None` if it should be read whole.
    pub fn finish(self, path: &Path, limits: &Limits) -> Result<Option<(Parts, Decided)>> {
        let parts = match self.splitter {
            Some(splitter) => splitter.finish(),
            None => Parts::open(path, memory_bytes(limits)),
        };
        let parts = parts.map_err(Error::usage)?;
        Ok(parts.map(|parts| (parts, self.decided)))
    }
}

impl Decided {
    /// Returns the parts whose premises still hold, given the nemesis events of the whole run.
    pub(super) fn standing(&self, outline: &History) -> HashMap<&PartId, &Counts> {
        let (faults, settled_index) = (outline.faults(), settled_index(outline));
        let parts = self.0.iter();
        parts
            .filter(|part| part.premises == Premises::new(&part.span, &faults, settled_index))
            .map(|part| (&part.id, &part.counts))
            .collect()
    }
}

impl Premises {
    fn new(span: &RangeInclusive<u64>, faults: &[FaultSpan], settled_index: Option<u64>) -> Self {
        let is_during = |fault: &&FaultSpan| {
            fault.effective == Some(true)
                && fault.inject.is_some_and(|it| it.index <= *span.end())
                && fault.heal.is_none_or(|it| it.index >= *span.start())
        };
        Premises {
            faults: faults.iter().filter(is_during).map(|it| it.id).collect(),
            settled_index,
        }
    }
}

fn span(part: &History) -> RangeInclusive<u64> {
    let operations = part.operations();
    let (mut first, mut last) = (u64::MAX, 0);
    for operation in (0..operations.len()).map(|number| operations.packed(number)) {
        first = first.min(operation.invoked.index);
        last = last.max(operation.ended.map_or(u64::MAX, |ended| ended.index));
    }
    first..=last
}

fn settled_index(history: &History) -> Option<u64> {
    record::settled_index(&history.events.nemesis().collect::<Vec<_>>())
}
