//! Finds the writer of each element that was read, and reports reads that no model allows.

use histories::{List, Packed};
use rustc_hash::{FxHashMap, FxHashSet};

use super::reads::Found;
use crate::analyses::transactions::initial::Initial;
use crate::analyses::transactions::parse::Txns;
use crate::analyses::transactions::report::Report;
use crate::analyses::transactions::writes::{Writer, Writes};

/// Flag in `Judge::written`: the transaction appended to the key again later.
pub(super) const MORE: u32 = 1 << 31;
/// Value in `Judge::written`: the writer is unknown.
pub(super) const UNKNOWN: u32 = !MORE;

/// Detects forbidden reads.
pub(super) struct Judge<'j, 'a> {
    pub txns: &'j Txns<'a>,
    pub initial: &'j Initial<'a>,
    pub writes: Writes,
    /// Whether each transaction committed: it was acknowledged, or any of its writes was read.
    pub took_effect: Vec<bool>,
    /// For each place, the writer of the next element.
    pub written: Vec<u32>,
    pub report: &'j mut Report,
}

impl Judge<'_, '_> {
    /// Checks the longest read of a key and adds its places. Returns whether it defines an order.
    pub(crate) fn order(&mut self, key: u32, order: List<'_>, by: u32) -> bool {
        let initial = self.initial.list(self.txns.keys()[key as usize]);
        let mut in_order = true;
        let mut aborted = None;
        // The elements seen so far from each transaction that appended several.
        let mut counts: FxHashMap<u32, u32> = FxHashMap::default();
        // The elements seen so far that have several possible writers. They may count for any.
        let mut shared = 0;
        for (place, element) in order.iter().enumerate() {
            let writer = self.writes.find(key, element);
            let write = match writer {
                Writer::One(write) => write,
                _ => {
                    self.written.push(UNKNOWN);
                    shared += u32::from(writer == Writer::Several);
                    if writer == Writer::Missing && initial.get(place) != Some(&Some(element)) {
                        self.report.unwritten(self.txns, (key, element), by);
                    }
                    continue;
                }
            };
            if write.is_found {
                in_order = false;
                self.report.duplicate(self.txns, (key, element), by);
            }
            if write.place > 0 || !write.is_last {
                let count = counts.entry(write.txn).or_default();
                if write.place > *count + shared && write.txn != by {
                    let by = [by, write.txn];
                    self.report
                        .anomaly("incompatible-order", self.txns, Some(key), &by, |names| {
                            format!(
                                "{} read {} without what {} had appended before it",
                                names[0],
                                self.txns.value(element),
                                names[1]
                            )
                        });
                }
                *count += 1;
            }
            if self.txns.get(write.txn).is_aborted() {
                aborted = Some((write.txn, element));
                self.report
                    .aborted(self.txns, (key, element), [by, write.txn]);
                self.written.push(UNKNOWN);
                continue;
            }
            if let Some((txn, before)) = aborted.take() {
                let by = [write.txn, txn];
                self.report
                    .anomaly("dirty-update", self.txns, Some(key), &by, |names| {
                        let [element, before] = [element, before].map(|it| self.txns.value(it));
                        format!(
                            "{} wrote {element} after {before}, which {} wrote before it aborted",
                            names[0], names[1]
                        )
                    });
            }
            self.took_effect[write.txn as usize] = true;
            let more = if write.is_last { 0 } else { MORE };
            self.written.push(write.txn | more);
        }
        self.written.push(UNKNOWN);
        in_order
    }

    /// Checks a read against the longest, whose places begin at `start`. Returns true for a prefix.
    pub(crate) fn read(
        &mut self,
        txn: u32,
        found: &Found<'_, '_>,
        (order, by): (List<'_>, u32),
        start: usize,
    ) -> bool {
        let key = found.key;
        let others = found.others;
        if !(found.has_own && found.is_repeatable) {
            let kind = self.report.internal(!found.has_own);
            self.report
                .anomaly(kind, self.txns, Some(key), &[txn], |names| {
                    format!(
                        "{} read {}, which does not fit what it read and appended before",
                        names[0],
                        self.txns.list_of(found.list)
                    )
                });
        }
        let at_start = self.txns.keys()[key as usize];
        if !self.initial.is_prefix_of(at_start, others) {
            self.report.anomaly(
                "incompatible-order",
                self.txns,
                Some(key),
                &[txn],
                |names| {
                    let read = self.txns.list_of(others);
                    let initial = self.initial.value(at_start);
                    format!(
                        "{} read {read}, and at the start there was {initial}",
                        names[0]
                    )
                },
            );
        }
        if !order.starts_with(others) {
            let both = [txn, by];
            self.report
                .anomaly("incompatible-order", self.txns, Some(key), &both, |names| {
                    let [one, other] = [others, order].map(|list| self.txns.list_of(list));
                    format!("{} read {one} and {} read {other}", names[0], names[1])
                });
            let mut seen: FxHashSet<Packed> = found.list.iter().skip(others.len()).collect();
            for element in others.iter() {
                let writer = self.writes.find(key, element);
                if !seen.insert(element) && matches!(writer, Writer::One(_)) {
                    self.report.duplicate(self.txns, (key, element), txn);
                }
                match writer {
                    Writer::Missing if !self.initial.has(at_start, element) => {
                        self.report.unwritten(self.txns, (key, element), txn);
                    }
                    Writer::One(write) if self.txns.get(write.txn).is_aborted() => {
                        self.report
                            .aborted(self.txns, (key, element), [txn, write.txn]);
                    }
                    Writer::One(write) => self.took_effect[write.txn as usize] = true,
                    _ => {}
                }
            }
            return false;
        }
        let written = &self.written[start..start + others.len()];
        if let (Some(last), Some(element)) = (written.last(), others.last())
            && last & MORE != 0
            && last & !MORE != txn
            && last & !MORE != UNKNOWN
        {
            self.report
                .intermediate(self.txns, (key, element), [txn, last & !MORE]);
        }
        if found.own.updates {
            let written = written.iter().zip(others.iter());
            for (_, element) in written.filter(|(writer, _)| *writer & !MORE == txn) {
                if !found.own.appended.contains(&element) {
                    self.report.future(self.txns, (key, element), txn);
                    break;
                }
                if found.list.iter().skip(others.len()).any(|it| it == element) {
                    self.report.duplicate(self.txns, (key, element), txn);
                }
            }
        }
        true
    }
}
