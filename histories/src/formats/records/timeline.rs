//! Sorts the calls and returns of operations into events, and gives them processes.

use std::collections::HashMap;

use basics::{Error, Result};
use rustc_hash::FxHashMap;

use super::origin::{Guess, Origin};
use super::times::{Clock, Time, UNIT};
use crate::event::EventType;
use crate::events::{EVENTS_MAX, Events, Packed, Symbol};
use crate::history::History;
use crate::position::Annotation;

/// Times stop growing here, which leaves room to keep later ones apart.
const TIME_NS_MAX: u64 = u64::MAX / 4;

/// The ranks that put calls before returns, so that operations which touch are concurrent.
pub(super) const CONCURRENT: [u32; 2] = [0, u32::MAX];

/// A file's number, and a line.
pub(super) type Place = (u32, u32);

/// Whether an event is a return, and the number of its entry.
type Turn = (bool, u32);

/// An operation. Its names and values are in the tables of [`Timeline::events`].
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub call: Time,
    pub end: Time,
    /// The places of its call and return among the events with the same time.
    pub ranks: [u32; 2],
    pub f: Symbol,
    pub key: Packed,
    pub input: Packed,
    pub output: Packed,
    /// The type of its completion.
    pub kind: EventType,
    pub error: Option<Symbol>,
    pub node: Option<Symbol>,
    pub file: u32,
    pub line: u32,
    /// Its place in [`Timeline::clients`].
    client: u32,
}

/// The operations of a history, in any order.
#[derive(Default)]
pub(super) struct Timeline {
    pub entries: Vec<Entry>,
    /// Has no events yet.
    pub events: Events,
    /// Those of the few entries that have one.
    annotations: HashMap<u32, Annotation>,
    /// The number of operations without a return.
    pub unanswered: usize,
    clients: Vec<Client>,
    /// Finds a client by its id. Without one, each file is a client.
    places: FxHashMap<Result<Packed, u32>, u32>,
}

/// A client needs one process for each operation that it has open.
struct Client {
    /// Nil if it has none.
    id: Packed,
    /// Its first process.
    process: u64,
    is_busy: bool,
    /// Its other processes that have no operation open.
    spares: Vec<u64>,
}

impl Timeline {
    /// Returns a successful operation of this client, for the caller to fill in.
    pub(crate) fn entry(&mut self, client: Option<Packed>, file: u32, line: u32) -> Result<Entry> {
        if self.entries.len() >= EVENTS_MAX / 2 {
            return Err(Error::usage(format!(
                "a history has at most {} operations",
                EVENTS_MAX / 2
            )));
        }
        let id = client.ok_or(file);
        let client = *self.places.entry(id).or_insert_with(|| {
            let id = id.unwrap_or(Packed::NIL);
            self.clients.push(Client {
                id,
                process: 0,
                is_busy: false,
                spares: Vec::new(),
            });
            self.clients.len() as u32 - 1
        });
        Ok(Entry {
            call: 0,
            end: 0,
            ranks: CONCURRENT,
            f: Symbol(0),
            key: Packed::NIL,
            input: Packed::NIL,
            output: Packed::NIL,
            kind: EventType::Ok,
            error: None,
            node: None,
            file,
            line,
            client,
        })
    }

    /// Forgets the operations, to read them once more.
    pub(crate) fn clear(&mut self) {
        self.entries.clear();
        self.annotations.clear();
        self.unanswered = 0;
    }

    /// Sets the annotation of the entry that is pushed next.
    pub(crate) fn annotate_next(&mut self, annotation: Annotation) {
        if annotation != Annotation::default() {
            self.annotations
                .insert(self.entries.len() as u32, annotation);
        }
    }

    /// Gives each client its own number, or else a free one. Returns the next free number.
    fn number_clients(&mut self) -> u64 {
        let number = |id| u64::try_from(self.events.value_of(id).as_int()?).ok();
        let numbers = self.clients.iter().filter_map(|it| number(it.id));
        let mut free = numbers.max().map_or(0, |last| last + 1);
        for client in &mut self.clients {
            client.process = number(client.id).unwrap_or_else(|| {
                free += 1;
                free - 1
            });
        }
        free
    }

    /// Makes the history, and completes its `origin`, whose guesses number the entries so far. A time
    /// counts `unit_ns` nanoseconds for each of its units.
    /// `coarse_clock` names a clock of whole seconds by which logs were merged.
    pub(crate) fn finish(
        mut self,
        origin: &mut Origin,
        unit_ns: u64,
        clock: &Clock,
        coarse_clock: Option<String>,
    ) -> Result<History, (Option<Place>, String)> {
        let files = origin.files.len();
        let turns = self.turns();
        let (processes, overlaps) = self.assign_processes(&turns);
        let is_unnamed = files == 1 && self.clients.iter().any(|it| it.id.is_nil());
        self.name_owners(is_unnamed, overlaps > 0)?;

        let first = turns.first().map_or(0, |turn| self.moment(*turn).0);
        let (mut last, mut time_ns, mut ties, mut calls) = (first, 0_u64, 0, 0);
        let nanosecond = UNIT / Time::from(unit_ns);
        self.events.reserve(turns.len());
        // The process that first returned at the current time, and whether another has acted since.
        let (mut returned, mut has_others, mut has_touch) = (None, false, false);
        let mut invoked = vec![0; self.entries.len()];
        for (index, &(ends, at)) in (0..).zip(&turns) {
            let (time, _) = self.moment((ends, at));
            let entry = &self.entries[at as usize];
            if time != last {
                let scaled = time.checked_sub(first).filter(|_| time != Time::MAX);
                let scaled = scaled.map_or(0, |it| it / nanosecond);
                // Times that differ by less than a nanosecond must stay different.
                time_ns = (scaled.min(TIME_NS_MAX.into()) as u64).max(time_ns + 1);
                (last, calls, returned, has_others) = (time, 0, None, false);
            }
            let process = processes[at as usize];
            has_others |= returned.is_some_and(|other| other != process);
            has_touch |= !ends && has_others;
            returned = returned.or(ends.then_some(process));
            if !ends {
                calls += 1;
                invoked[at as usize] = index;
            }
            let others = calls - usize::from(ends && entry.call == time);
            ties += usize::from(ends && entry.kind == EventType::Ok && others > 0);
            let (kind, value) = match ends {
                true => (entry.kind, entry.output),
                false => (EventType::Invoke, entry.input),
            };
            let events = &mut self.events;
            let error = entry.error.filter(|_| ends);
            events
                .errors
                .extend(error.map(|error| (index as u32, error)));
            let slot = events.processes.client_slot(process);
            events.push_row(slot, kind, entry.f, entry.key, value);
            events.stamp(index, time_ns, entry.line);
            if let Some(node) = entry.node {
                events.set_node(index as u32, node);
            }
            if let Some(annotation) = self.annotations.get(&at).filter(|_| ends) {
                events.positions.push(index as u32, *annotation);
            }
            origin.file_of.extend((files > 1).then_some(entry.file));
        }
        if let Some(why) = clock.rounding(first == last).filter(|_| ties > 0) {
            return Err((None, why));
        }
        let coarse_clock = coarse_clock.filter(|_| ties > 0 || has_touch);
        origin.guesses.extend(coarse_clock.map(Guess::Seconds));
        for guess in &mut origin.guesses {
            if let Guess::Unread(_, numbers) = guess {
                numbers
                    .iter_mut()
                    .for_each(|it| *it = invoked[*it as usize]);
            }
        }
        origin.lacks_sessions = is_unnamed || overlaps > 0;
        let counted = [
            (
                self.unanswered,
                "an operation without a return has an unknown outcome",
            ),
            (
                ties,
                "an operation that returns at the very time of another's call is concurrent with it",
            ),
            (
                if is_unnamed { 0 } else { overlaps },
                "an operation that overlaps another of its client counts as another process",
            ),
        ];
        let counted = counted.into_iter().filter(|(count, _)| *count > 0);
        origin
            .assumptions
            .extend(counted.map(|(count, what)| format!("{what} (cases: {count})")));
        Ok(History {
            events: self.events,
            ..History::default()
        })
    }

    /// Returns the calls and returns in order.
    fn turns(&self) -> Vec<Turn> {
        let all = |ends: bool| (0..self.entries.len() as u32).map(move |at| (ends, at));
        let mut turns = Vec::from_iter(all(false).chain(all(true)));
        // The ranks of events are mostly their order, and a counting sort takes them without comparisons.
        let last = turns.len();
        let ranks = Vec::from_iter(self.entries.iter().map(|entry| entry.ranks));
        let rank = |(ends, at): Turn| last.min(ranks[at as usize][usize::from(ends)] as usize);
        let mut places = vec![0_u32; last + 2];
        turns.iter().for_each(|turn| places[rank(*turn) + 1] += 1);
        (0..=last).for_each(|rank| places[rank + 1] += places[rank]);
        for turn in all(false).chain(all(true)) {
            turns[places[rank(turn)] as usize] = turn;
            places[rank(turn)] += 1;
        }
        // Records are mostly in the order of their calls or their returns, and this sort makes use of that.
        turns.sort_by_key(|turn| self.moment(*turn));
        turns
    }

    /// Returns the time and the rank of a call or return.
    fn moment(&self, (ends, at): Turn) -> (Time, u32) {
        let entry = &self.entries[at as usize];
        (
            if ends { entry.end } else { entry.call },
            entry.ranks[usize::from(ends)],
        )
    }

    /// Returns the process of each operation, and how many could not have their client's first.
    fn assign_processes(&mut self, turns: &[Turn]) -> (Vec<u64>, usize) {
        let (mut free, mut overlaps) = (self.number_clients(), 0);
        let mut processes = vec![0; self.entries.len()];
        for &(ends, at) in turns {
            let process = &mut processes[at as usize];
            let client = &mut self.clients[self.entries[at as usize].client as usize];
            match ends {
                true if *process == client.process => client.is_busy = false,
                true => client.spares.push(*process),
                false if !client.is_busy => (*process, client.is_busy) = (client.process, true),
                false => {
                    overlaps += 1;
                    *process = client.spares.pop().unwrap_or_else(|| {
                        free += 1;
                        free - 1
                    });
                }
            }
        }
        let names = self.clients.iter().flat_map(|client| {
            let id = self.events.value_of(client.id);
            let name = id.as_text().map_or_else(|| id.to_string(), str::to_owned);
            let all = client.spares.iter().copied().chain([client.process]);
            let named = all.map(move |process| (process, name.clone()));
            named.filter(move |(process, name)| !id.is_nil() && *name != process.to_string())
        });
        self.events.client_names = names.collect();
        (processes, overlaps)
    }

    /// A lock belongs to the process, unless the argument names its owner. So if processes are not
    /// the clients, it must name the client.
    fn name_owners(
        &mut self,
        is_unnamed: bool,
        is_split: bool,
    ) -> Result<(), (Option<Place>, String)> {
        let names = ["acquire", "release"].map(|f| self.events.symbol(f));
        for entry in &mut self.entries {
            if !names.contains(&Some(entry.f)) || !entry.input.is_nil() {
                continue;
            }
            if is_unnamed {
                let what = "no field says whose lock it is (hint: --field client=NAME)";
                return Err((Some((entry.file, entry.line)), what.to_owned()));
            }
            if is_split {
                let owner = self.clients[entry.client as usize].process;
                entry.input = self.events.table.pack_int(owner.cast_signed());
            }
        }
        Ok(())
    }
}
