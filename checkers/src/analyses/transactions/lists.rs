//! Lists that transactions append to. The longest read of a key shows the order of its elements.

use histories::{List, Packed};
use rustc_hash::FxHashMap;

use super::commit_order::Open;
use super::graph::{Edge, Kind};
use super::guarantees::{ObservedRead, ReadsFrom, Written};
use super::initial::Initial;
use super::parse::{StepKind, Txns};
use super::report::Report;
use super::writes::{Write, Writer, Writes};

/// Stands for no transaction.
const NONE: u32 = u32::MAX;

/// The order of appends, inferred from reads.
///
/// A key has one *place* before each element of its longest read, and one after the last.
pub(super) struct Lists {
    keys: Vec<Places>,
    /// For each place, the writer of the next element, if known.
    writers: Vec<u32>,
    /// For each place, the nearest known writer before it.
    before: Vec<u32>,
    /// For each place, the nearest known writer after it.
    after: Vec<u32>,
    reads: Vec<Read>,
    /// The key and transaction of each committed but unread append, sorted and deduplicated.
    unread: Vec<(u32, u32)>,
    /// Each key in `unread`, with the start and length of its range there.
    groups: Vec<(u32, usize, usize)>,
    txns: u32,
}

/// The range of places that belongs to a key.
#[derive(Debug, Clone, Copy, Default)]
struct Places {
    start: usize,
    /// The number of places, or 0 if the key was never read.
    count: usize,
    /// Whether no single order explains all reads.
    is_contradicted: bool,
    /// The key's 1-based index in `groups`, or 0 if it has no unread appends.
    group: u32,
}

/// A read of a list, without the reader's own trailing appends.
#[derive(Debug, Clone, Copy)]
struct Read {
    txn: u32,
    key: u32,
    len: u32,
    /// Whether the transaction had not read the key before.
    is_first: bool,
    /// Whether it appends to the key too.
    updates: bool,
}

/// A transaction's reads of and appends to one key so far.
#[derive(Debug, Default, Clone)]
struct Own<'a> {
    appended: Vec<Packed>,
    found: Option<List<'a>>,
    updates: bool,
}

/// A read of a list.
struct Found<'a, 'o> {
    key: u32,
    list: List<'a>,
    /// The list without the transaction's own appends at its end.
    others: List<'a>,
    own: &'o Own<'a>,
    /// Whether the read is consistent with the transaction's earlier reads and appends.
    fits: bool,
}

/// Strips the reader's trailing appends. Also returns whether all were present and in order.
fn without_own<'a>(list: List<'a>, appended: &[Packed]) -> (List<'a>, bool) {
    let last = list.iter().rev().take(appended.len());
    if let Some(len) = list.len().checked_sub(appended.len())
        && last.eq(appended.iter().rev().copied())
    {
        return (list.first(len), true);
    }
    let (mut others, mut left) = (list, appended.to_vec());
    while let Some(last) = others.last()
        && let Some(own) = left.iter().rposition(|own| *own == last)
    {
        left.remove(own);
        others = others.first(others.len() - 1);
    }
    (others, false)
}

/// Calls `each` for every read of a transaction.
fn each_found<'a>(
    txns: &Txns<'a>,
    txn: u32,
    own: &mut [Own<'a>],
    mut each: impl FnMut(Found<'a, '_>),
) {
    let steps = txns.steps(txn);
    for step in steps.iter().filter(|step| step.kind == StepKind::Write) {
        own[step.key as usize].updates = true;
    }
    for step in steps {
        let known = &mut own[step.key as usize];
        match step.kind {
            StepKind::UnknownRead => {}
            StepKind::Write => known.appended.push(step.value),
            StepKind::Read => {
                let list = txns.list(step.value);
                let (others, has_own) = without_own(list, &known.appended);
                each(Found {
                    key: step.key,
                    list,
                    others,
                    own: known,
                    fits: has_own && known.found.is_none_or(|before| before == others),
                });
                known.found.get_or_insert(others);
            }
        }
    }
    for step in steps {
        let known = &mut own[step.key as usize];
        known.appended.clear();
        (known.found, known.updates) = (None, false);
    }
}

impl Lists {
    pub fn new(txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) -> Self {
        let keys = txns.keys().len();
        let acknowledged = || (0..txns.len() as u32).filter(|txn| txns.get(*txn).is_ok());
        let mut own = vec![Own::default(); keys];
        // The longest read of each key. The first wins a tie.
        let mut longest: Vec<Option<(List<'_>, u32)>> = vec![None; keys];
        for txn in acknowledged() {
            each_found(txns, txn, &mut own, |found| {
                let longest = &mut longest[found.key as usize];
                if longest.is_none_or(|(list, _)| list.len() < found.others.len()) {
                    *longest = Some((found.others, txn));
                }
            });
        }
        let mut judge = Judge {
            txns,
            initial,
            writes: Writes::of(txns, initial, report),
            took_effect: txns.all().iter().map(|txn| txn.is_ok()).collect(),
            written: Vec::new(),
            report,
        };
        let places = (0..keys as u32).zip(&longest).map(|(key, longest)| {
            let start = judge.written.len();
            let in_order = longest.is_none_or(|(order, by)| judge.order(key, order, by));
            Places {
                start,
                count: judge.written.len() - start,
                is_contradicted: !in_order,
                group: 0,
            }
        });
        let mut places: Vec<Places> = places.collect();
        let mut reads = Vec::new();
        for txn in acknowledged() {
            each_found(txns, txn, &mut own, |found| {
                let places = &mut places[found.key as usize];
                if let Some(longest) = longest[found.key as usize] {
                    places.is_contradicted |= !judge.read(txn, &found, longest, places.start);
                }
                reads.push(Read {
                    txn,
                    key: found.key,
                    len: found.others.len() as u32,
                    is_first: found.own.found.is_none(),
                    updates: found.own.updates,
                });
            });
        }
        reads.retain(|read| !places[read.key as usize].is_contradicted);
        let unread = judge.unread(&places);
        let written = judge.written;
        let writer = |writer: &u32| match writer & !MORE {
            UNKNOWN => NONE,
            writer => writer,
        };
        let mut lists = Lists {
            keys: places,
            writers: written.iter().map(writer).collect(),
            before: vec![NONE; written.len()],
            after: written,
            reads,
            unread,
            groups: Vec::new(),
            txns: txns.len() as u32,
        };
        lists.fill();
        lists.group();
        lists.report_lost_updates(txns, &longest, report);
        lists
    }

    /// Finds the nearest known elements before and after each place.
    fn fill(&mut self) {
        for places in &self.keys {
            let end = places.start + places.count;
            for place in places.start + 1..end {
                self.before[place] = match self.after[place - 1] & !MORE {
                    UNKNOWN => self.before[place - 1],
                    writer => writer,
                };
            }
            let mut next = NONE;
            for place in (places.start..end).rev() {
                next = match self.after[place] & !MORE {
                    UNKNOWN => next,
                    writer => writer,
                };
                self.after[place] = next;
            }
        }
    }

    fn group(&mut self) {
        for (at, (key, _)) in self.unread.iter().enumerate() {
            match self.groups.last_mut() {
                Some((last, _, count)) if last == key => *count += 1,
                _ => self.groups.push((*key, at, 1)),
            }
        }
        for (number, (key, ..)) in (1..).zip(&self.groups) {
            self.keys[*key as usize].group = number;
        }
    }

    /// Reports transactions that read the same version of a list and all appended to it.
    fn report_lost_updates(
        &self,
        txns: &Txns<'_>,
        longest: &[Option<(List<'_>, u32)>],
        report: &mut Report,
    ) {
        let updates = self
            .reads
            .iter()
            .filter(|read| read.is_first && read.updates);
        let mut first = vec![NONE; self.before.len()];
        let mut more: Vec<(usize, u32)> = Vec::new();
        for read in updates {
            let place = self.place(read);
            match first[place] {
                NONE => first[place] = read.txn,
                _ => more.push((place, read.txn)),
            }
        }
        more.sort_unstable();
        for several in more.chunk_by(|one, other| one.0 == other.0) {
            let place = several[0].0;
            let later = several.iter().map(|(_, txn)| *txn);
            let by: Vec<u32> = [first[place]].into_iter().chain(later).collect();
            let key = self.keys.partition_point(|places| places.start <= place) - 1;
            let list = longest[key].map_or_else(List::default, |(order, _)| order);
            let list = list.first(place - self.keys[key].start);
            report.anomaly("lost-update", txns, Some(key as u32), &by, |names| {
                let list = txns.list_of(list);
                format!("{} each read {list} and wrote another", names.join(" and "))
            });
        }
    }

    fn place(&self, read: &Read) -> usize {
        self.keys[read.key as usize].start + read.len as usize
    }

    /// Returns the number of hubs for [`Lists::each_edge`]: two per key with unread elements.
    pub fn hubs(&self) -> u32 {
        2 * self.groups.len() as u32
    }

    /// Returns the reads-from relation.
    pub fn reads_from(&self) -> ReadsFrom {
        let observed_read = |read: &Read| {
            let start = self.keys[read.key as usize].start;
            let found = (start, start + read.len as usize);
            let others = self.writers[found.0..found.1].iter().rev();
            let mut others = others.filter(|writer| ![NONE, read.txn].contains(writer));
            ObservedRead {
                txn: read.txn,
                key: read.key,
                found,
                source: others.next().copied().unwrap_or(NONE),
                shown: read.len,
            }
        };
        let mut writes: Vec<Written> = Vec::new();
        for (key, places) in (0..)
            .zip(&self.keys)
            .filter(|(_, key)| !key.is_contradicted)
        {
            let writers = &self.writers[places.start..places.start + places.count];
            let known = (0..).zip(writers).filter(|(_, txn)| **txn != NONE);
            writes.extend(known.map(|(rank, txn)| Written {
                key,
                txn: *txn,
                rank,
            }));
        }
        let unread = self.unread.iter().map(|(key, txn)| Written {
            key: *key,
            txn: *txn,
            rank: u32::MAX,
        });
        writes.extend(unread);
        writes.sort_unstable_by_key(|written| {
            (written.key, written.txn, std::cmp::Reverse(written.rank))
        });
        // A transaction is visible only if all its appends are, so keep its highest rank.
        writes.dedup_by_key(|written| (written.key, written.txn));
        ReadsFrom {
            reads: self.reads.iter().map(observed_read).collect(),
            found: self.writers.clone(),
            writes,
        }
    }

    /// Returns the writers of unread appends, whose order is unknown.
    pub fn open(&self) -> Open {
        Open {
            writers: self.unread.clone(),
            reads: Vec::new(),
        }
    }

    /// Calls `add` for every inferred dependency.
    pub fn each_edge(&self, add: &mut dyn FnMut(u32, Edge)) {
        for (key, places) in (0..).zip(&self.keys) {
            if places.is_contradicted {
                continue;
            }
            let mut last = (NONE, NONE);
            for place in places.start..places.start + places.count {
                let pair = (self.before[place], self.after[place]);
                if pair.0 != NONE && pair.1 != NONE && pair != last {
                    add(pair.0, Edge::new(pair.1, Kind::Ww, key));
                }
                last = pair;
            }
        }
        // The key and transaction of each unread append whose writer had read the whole list.
        let mut updates: Vec<(u32, u32)> = Vec::new();
        for read in &self.reads {
            let (txn, key) = (read.txn, read.key);
            let mut place = self.place(read);
            // Skip the reader's own appends.
            while self.before[place] == txn {
                place -= 1;
            }
            if self.before[place] != NONE {
                add(self.before[place], Edge::new(txn, Kind::Wr, key));
            }
            let group = self.keys[key as usize].group;
            match self.after[self.place(read)] {
                _ if !read.is_first => {}
                NONE if group == 0 => {}
                NONE if read.updates && self.is_unread(key, txn) => updates.push((key, txn)),
                NONE => add(txn, Edge::new(self.hub(group), Kind::Rw, key)),
                next => add(txn, Edge::new(next, Kind::Rw, key)),
            }
        }
        updates.sort_unstable();
        self.each_edge_of_unread(&updates, add);
    }

    fn is_unread(&self, key: u32, txn: u32) -> bool {
        self.unread.binary_search(&(key, txn)).is_ok()
    }

    /// Returns the first of a group's two hubs. It precedes all writers of unread appends. The
    /// second hub precedes only the writers that had not read the whole list.
    fn hub(&self, group: u32) -> u32 {
        self.txns + 2 * (group - 1)
    }

    fn each_edge_of_unread(&self, updates: &[(u32, u32)], add: &mut dyn FnMut(u32, Edge)) {
        for (group, (key, at, count)) in (1..).zip(&self.groups) {
            let places = self.keys[*key as usize];
            if places.count == 0 {
                continue;
            }
            let last = self.before[places.start + places.count - 1];
            let hub = self.hub(group);
            let rw = |to: u32| Edge::new(to, Kind::Rw, *key);
            add(hub, rw(hub + 1));
            for (_, txn) in &self.unread[*at..at + count] {
                if last != NONE {
                    add(last, Edge::new(*txn, Kind::Ww, *key));
                }
                let updates = updates.binary_search(&(*key, *txn)).is_ok();
                add(if updates { hub } else { hub + 1 }, rw(*txn));
            }
            let from = updates.partition_point(|(other, _)| other < key);
            let to = updates.partition_point(|(other, _)| other <= key);
            let updates = &updates[from..to];
            for (number, (_, txn)) in updates.iter().enumerate() {
                add(*txn, rw(hub + 1));
                // Each overwrote the version that the others read. A cycle of two is enough.
                if let Some((_, other)) = updates.get(usize::from(number == 0)) {
                    add(*txn, rw(*other));
                }
            }
        }
    }
}

/// Flag in `Judge::written`: the transaction appended to the key again later.
const MORE: u32 = 1 << 31;
/// Value in `Judge::written`: the writer is unknown.
const UNKNOWN: u32 = NONE & !MORE;

/// Detects forbidden reads.
struct Judge<'j, 'a> {
    txns: &'j Txns<'a>,
    initial: &'j Initial<'a>,
    writes: Writes,
    /// Whether each transaction committed: it was acknowledged, or any of its writes was read.
    took_effect: Vec<bool>,
    /// For each place, the writer of the next element.
    written: Vec<u32>,
    report: &'j mut Report,
}

impl Judge<'_, '_> {
    /// Checks the longest read of a key and adds its places. Returns whether it defines an order.
    fn order(&mut self, key: u32, order: List<'_>, by: u32) -> bool {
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
                self.report
                    .anomaly("duplicate-elements", self.txns, Some(key), &[by], |names| {
                        format!("{} read {} twice", names[0], self.txns.value(element))
                    });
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
    fn read(
        &mut self,
        txn: u32,
        found: &Found<'_, '_>,
        (order, by): (List<'_>, u32),
        start: usize,
    ) -> bool {
        let key = found.key;
        let others = found.others;
        if !found.fits {
            self.report
                .anomaly("internal", self.txns, Some(key), &[txn], |names| {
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
            for element in others.iter() {
                match self.writes.find(key, element) {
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
            let mut own = written.filter(|(writer, _)| *writer & !MORE == txn);
            let early = own.find(|(_, element)| !found.own.appended.contains(element));
            if let Some((_, element)) = early {
                self.report.future(self.txns, (key, element), txn);
            }
        }
        true
    }

    /// Returns the committed appends that no read observed, including those to unread keys. They
    /// follow all observed elements, or a read would have contained them.
    fn unread(&self, keys: &[Places]) -> Vec<(u32, u32)> {
        let is_unread = |(key, write): &(u32, Write)| {
            let is_clear = !keys[*key as usize].is_contradicted;
            !write.is_found && is_clear && self.took_effect[write.txn as usize]
        };
        let unread = self.writes.each().filter(is_unread);
        let mut unread: Vec<(u32, u32)> = unread.map(|(key, write)| (key, write.txn)).collect();
        unread.sort_unstable();
        unread.dedup();
        unread
    }
}
