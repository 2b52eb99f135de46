//! Explains counters and banks, where a proof can need every term of a long sum.

use super::blame::Blame;
use super::reasons::{Explainer, NamedAnomaly, describe_process};
use super::shrink::READABLE_MAX;
use crate::engines::normalise::Part;
use crate::engines::search::Problem;
use crate::engines::subject::Subject;
use crate::model::Model;
use crate::results::Pattern;
use crate::words::amount;

/// Starts the sentence that counts the other terms of a long sum.
pub(crate) const ABRIDGED: &str = "not listed, but part of the contradiction";

/// If the `needed` calls are a long sum, returns those to list and a sentence about the others. The
/// first read, the last that agrees and the last call are listed.
pub(super) fn abridged<M: Model>(
    core: &Problem<'_, M>,
    needed: &[usize],
) -> Option<(Vec<usize>, String)> {
    let last = core.moments.last()?.call as usize;
    let term = |call: usize| {
        core.model
            .term(&core.classes[core.calls[call].class as usize])
    };
    let others = needed.iter().filter(|&&call| call != last);
    let others: Option<Vec<_>> = others.map(|&call| Some((call, term(call)?))).collect();
    let mut others = others.filter(|_| needed.len() > READABLE_MAX)?;
    let mut reads = others.iter().filter(|(_, (_, found))| found.is_some());
    let ends = [reads.next(), reads.next_back()].into_iter().flatten();
    let mut listed: Vec<usize> = ends.map(|read| read.0).chain([last]).collect();
    listed.sort_unstable();
    others.retain(|(call, _)| !listed.contains(call));
    let reads = others
        .iter()
        .filter(|(_, term)| matches!(term, (0, Some(_))));
    let reads = reads.count() as u64;
    let summary = format!(
        "{ABRIDGED}: {} with a sum of {}{}",
        amount(others.len() as u64 - reads, "update"),
        others.iter().map(|(_, (adds, _))| adds).sum::<i128>(),
        match reads {
            0 => String::new(),
            _ => format!(", and {}", amount(reads, "read")),
        }
    );
    Some((listed, summary))
}

impl<M: Model> Explainer<'_, '_, M> {
    /// Finds a change in a sum that nothing changes, or additions that the last read lacks too.
    pub(super) fn explain_sum(&self, subject: &Subject<M::Op>) -> Option<Blame> {
        let (Subject::Part(part), model, last) = (subject, self.core.model, self.last()?) else {
            return None;
        };
        let terms = part.members.iter().map(|member| model.term(&member.op));
        if terms.clone().all(|term| matches!(term, Some((0, _)))) {
            let (call, read, change) = self.bounded().find_map(|call| {
                let read = self.observation(call)?;
                let change = model.term(&read)?.1.filter(|change| *change != 0)?;
                Some((call, read, change))
            })?;
            let why = format!(
                "the {} by {} changes the total by {change}, which no operation can do",
                model.describe(&read),
                describe_process(self.events, self.operation(call))
            );
            return Some(Blame::of([call], (Pattern::OutOfNowhere, why)));
        }
        let (_, why) = self.explain_low_read(subject)?;
        // The reads that follow must be too low as well. The first and the last few stand for all.
        let (source, intervals) = (self.core.calls[last].source, part.intervals());
        let begins = intervals[part.members.iter().position(|it| it.source == source)?].begins;
        let later = terms.zip(&intervals).zip(&part.members);
        let later = later
            .filter(|((term, it), _)| matches!(term, Some((_, Some(_)))) && it.ends > Some(begins));
        let later: Vec<u32> = later.map(|(_, member)| member.source).collect();
        let (first, end) = (later.iter(), later.iter().rev());
        for read in first.take(READABLE_MAX).chain(end.take(READABLE_MAX)) {
            self.shortfall(part, *read)?;
        }
        let why = match later.last() == Some(&source) {
            true => why + ", and it is the last read",
            false => why + ", and the last read is too low as well",
        };
        Some(Blame::of([last], (Pattern::LostWrite, why)))
    }

    /// Reports a stale read if the last call of the core lacks acknowledged additions.
    pub(super) fn explain_low_read(&self, subject: &Subject<M::Op>) -> Option<NamedAnomaly> {
        let (Subject::Part(part), last) = (subject, self.last()?) else {
            return None;
        };
        self.core.model.term(&part.members.first()?.op)?;
        let lacks = self.shortfall(part, self.core.calls[last].source)?;
        let why = format!(
            "{} lacks at least {lacks} of what had been added before it began",
            self.named(last)
        );
        Some((Pattern::StaleRead, why))
    }

    /// Returns by how much the read from `source` is below the start, or a read of the core, plus
    /// the additions that certainly came in between. The sum must only grow.
    fn shortfall(&self, part: &Part<M::Op>, source: u32) -> Option<i128> {
        let (model, intervals) = (self.core.model, part.intervals());
        let terms = intervals
            .iter()
            .map(|it| model.term(&it.op).filter(|term| term.0 >= 0));
        let terms: Vec<_> = terms.collect::<Option<_>>()?;
        let member = |source| part.members.iter().position(|it| it.source == source);
        let read = member(source)?;
        let is_before = |it: &usize| {
            intervals[*it]
                .ends
                .is_some_and(|end| end < intervals[read].begins)
        };
        // The core may hold only projections of the reads.
        let is_read = |&call: &usize| {
            let op = self
                .observation(call)
                .unwrap_or_else(|| self.op(call).clone());
            matches!(model.term(&op), Some((_, Some(_))))
        };
        let reads = self.bounded().filter(is_read);
        let reads = reads
            .take(READABLE_MAX)
            .filter_map(|call| member(self.core.calls[call].source));
        // A read that is too high is the anomaly itself.
        let is_possible = |read: &usize| {
            let begun = (intervals.iter().zip(&terms))
                .filter(|(it, _)| Some(it.begins) < intervals[*read].ends);
            terms[*read].1 <= Some(begun.map(|(_, term)| term.0).sum())
        };
        let starts = reads
            .filter(is_before)
            .filter(is_possible)
            .filter_map(|it| Some((intervals[it].ends, terms[it].0 + terms[it].1?)));
        let floors = starts.chain([(None, 0)]).map(|(ends, found)| {
            let between = (0..terms.len()).filter(|&it| ends < Some(intervals[it].begins));
            found
                + between
                    .filter(is_before)
                    .map(|it| terms[it].0)
                    .sum::<i128>()
        });
        let found = terms[read].1.filter(|found| *found >= 0)?;
        Some(floors.max()? - found).filter(|lacks| *lacks > 0)
    }
}
