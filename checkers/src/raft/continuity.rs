//! Tells whether the checker has seen all of a node's lines.

use super::event::{Action, Event, Id};
use super::member::Member;
use super::node::Process;
use super::parse::{BadLine, Unreadable};
use super::traced::Traced;
use super::{DEFECTS_MAX, Output, Source};

const TORN: &str =
    "the line ends early, and no restart follows (hint: write each event as one line, in one call)";

/// The lines of a file, or of one node in it, that could not be read.
#[derive(Debug, Default)]
pub(super) struct Losses {
    /// A member compares this with the count at its last event, so a loss need not visit every group.
    count: u64,
    /// A line that ends early. It is harmless if a kill explains it.
    torn: Option<u64>,
}

/// The lines of one node in one file, of all its groups.
#[derive(Debug, Default)]
pub(super) struct Writer {
    losses: Losses,
    seq: Option<u64>,
    /// Whether its groups share a counter, once only one answer fits its numbers.
    shares_counter: Option<bool>,
}

impl Source {
    pub(super) fn skip(&mut self, line: BadLine, output: &mut Output) {
        let losses = match line.node {
            Some(node) => &mut self.writers.entry(node).or_default().losses,
            None => &mut self.losses,
        };
        let torn = losses.torn.take().map(|number| (number, TORN.to_owned()));
        let malformed = match line.why {
            Unreadable::Malformed(why) => Some((line.number, why)),
            Unreadable::Torn => {
                losses.torn = Some(line.number);
                None
            }
        };
        losses.count += u64::from(torn.is_some() || malformed.is_some());
        for (number, why) in torn.into_iter().chain(malformed) {
            output.defect(self.at(number, why));
        }
    }

    pub(super) fn losses_of(&self, node: &Id) -> u64 {
        self.losses.count
            + self
                .writers
                .get(node)
                .map_or(0, |writer| writer.losses.count)
    }

    /// Looks for lines of a member that are missing before this event.
    pub(super) fn follow(&mut self, member: &mut Member, event: &Event, output: &mut Output) {
        // A run has a file for each node, and ends a torn line when it starts the node again.
        let may_restart = matches!(event.action, Action::Boot { .. })
            || event.seq.is_some_and(|seq| seq <= 1)
            || self.node.is_some() && !member.seen.has(Traced::Boot);
        let place = *member.writer.get_or_insert_with(|| {
            let entry = self.writers.entry(event.node.clone());
            let place = entry.index();
            entry.or_default();
            place
        });
        let writer = &mut self.writers[place];
        let torn = [&mut self.losses, &mut writer.losses].map(|losses| {
            losses
                .torn
                .take()
                .inspect(|_| losses.count += u64::from(!may_restart))
        });
        let gap = writer.follow(member, event, self.losses.count);
        for number in torn.into_iter().flatten() {
            match may_restart {
                true => self.excuse_torn(number, output),
                false => output.defect(self.at(number, TORN)),
            }
        }
        if let Some(gap) = gap {
            output.defect(self.at(event.place.line, gap));
        }
    }

    pub(super) fn finish(&mut self, output: &mut Output) {
        let of_nodes = self.writers.values_mut().map(|writer| &mut writer.losses);
        for number in Vec::from_iter(
            of_nodes
                .chain([&mut self.losses])
                .filter_map(|losses| losses.torn.take()),
        ) {
            self.excuse_torn(number, output);
        }
        if !self.has_events {
            output.defect(format!("{} has no event", self.file));
        }
    }

    fn excuse_torn(&self, number: u64, output: &mut Output) {
        if output.remarks.len() < DEFECTS_MAX {
            output
                .remarks
                .push(self.at(number, "left out: the line is torn, as by a kill"));
        }
    }
}

impl Writer {
    /// Returns what is wrong with the number of an event. `of_file` are the losses of no known node.
    fn follow(&mut self, member: &mut Member, event: &Event, of_file: u64) -> Option<String> {
        let in_group = std::mem::replace(&mut member.seq, event.seq).zip(event.seq);
        let in_file = std::mem::replace(&mut self.seq, event.seq).zip(event.seq);
        let (is_boot, traces_boots) = (
            matches!(event.action, Action::Boot { .. }),
            member.node.traced.has(Traced::Boot),
        );
        let fits =
            |(last, seq): (u64, u64)| seq == last + 1 || seq <= 1 && (is_boot || !traces_boots);
        let fits_group =
            self.shares_counter != Some(true) && (is_boot || in_group.is_none_or(fits));
        let fits_file = self.shares_counter != Some(false) && in_file.is_none_or(fits);
        let gap = match (fits_group, fits_file) {
            _ if member.losses != self.losses.count + of_file && in_group.is_some() => None,
            (false, false) if self.shares_counter == Some(true) => in_file,
            (false, false) => in_group,
            (true, true) => None,
            _ => {
                self.shares_counter = Some(fits_file);
                None
            }
        };
        self.losses.count += u64::from(gap.is_some());
        let losses = self.losses.count + of_file;
        let has_lost = std::mem::replace(&mut member.losses, losses) != losses;
        if has_lost && in_group.is_none_or(|(last, seq)| seq != last + 1) {
            member.node.process.is_followed = false;
        }
        if !traces_boots && gap.is_none() && in_group.is_some_and(|(last, seq)| seq <= last) {
            member.node.process = Process::default();
        }
        gap.map(|(last, seq)| {
            format!("`seq` goes from {last} to {seq}, so lines are missing or out of order")
        })
    }
}

impl Member {
    /// Whether a node's first event in another file goes on from its last one. That of another test
    /// would begin anew.
    pub(crate) fn is_continued_by(&self, event: &Event) -> bool {
        let (process, synced) = (&self.node.process, &self.node.disk.synced);
        match (&event.action, self.seq.zip(event.seq)) {
            (Action::Boot { recovered, .. }, _) => {
                let term = recovered.term.unwrap_or(0);
                let last = recovered.entries.last().or(recovered.snapshot.as_deref());
                let last = last.map(|entry| entry.id()).unwrap_or_default();
                (term > 0 || last.index > 0 || process.term.value == 0)
                    && (term, last) >= (synced.term, synced.log.last())
            }
            (_, Some((last, seq))) => seq == last + 1,
            _ if self.node.traced.has(Traced::Boot) => true,
            (Action::Role { term, .. }, _) => *term > process.term.value,
            (Action::Apply { index, .. }, _) => process
                .applied
                .as_ref()
                .is_none_or(|applied| *index > applied.value),
            _ => false,
        }
    }
}
