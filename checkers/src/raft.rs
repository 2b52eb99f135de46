//! Checks the traces of a Raft implementation against the rules of the protocol, event by event.
//!
//! ```
//! use checkers::raft::{Checker, Rule, Settings, Source};
//!
//! let mut checker = Checker::new(vec![Source::file("trace.jsonl", Settings::default())]);
//! checker.push(0, r#"{"node":"n1","event":"role","role":"leader","term":5}"#, None);
//! checker.push(0, r#"{"node":"n2","event":"role","role":"leader","term":5}"#, None);
//! checker.drain();
//! assert_eq!(checker.take_violations()[0].rule, Rule::OneLeaderPerTerm);
//! ```
//!
//! A line passes `reader`, `merge`, `cluster` and `rules`. `rule` lists the rules. A trace may leave
//! out any kind of event, so a violation counts only once its node has shown all kinds that it rests on.

mod clocks;
mod cluster;
mod continuity;
mod coverage;
mod disk;
mod etcd;
mod event;
mod findings;
mod ledger;
mod log;
mod member;
mod members;
mod merge;
mod node;
mod observer;
mod parse;
mod reader;
mod rule;
mod rules;
mod sampling;
mod spelling;
mod staircase;
mod suspicion;
#[cfg(test)]
mod tests;
mod traced;
mod words;
mod zeros;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::ops::RangeInclusive;

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::words::amount;
use cluster::Cluster;
use continuity::{Losses, Writer};
pub use event::Role;
use event::{Id, Place};
pub use findings::{Cited, Frame, Milestone, NodeState, Summary, Unchecked, Violation};
pub use log::Span;
use member::Member;
use merge::Merge;
pub use observer::{Observation, Observer};
pub use parse::LINE_BYTES_MAX;
use parse::{BadLine, Unreadable};
use reader::Reader;
pub use rule::Rule;
use traced::TracedSet;
use zeros::Slot;

const CLUSTERS_MAX: usize = 10_000;
const DEFECTS_MAX: usize = 5;
/// How many violations of one rule keep the last events.
const PICTURES_MAX: u64 = 8;

/// When a configuration in the log takes effect.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Changes {
    /// As in the paper.
    #[default]
    OnAppend,
    /// As in etcd's library.
    OnApply,
}

/// What a trace cannot say about itself.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// When a change of members takes effect.
    pub changes: Changes,
    /// The rules that the implementation is known to break.
    pub waive: Vec<Rule>,
    /// Whether the times of all nodes are from one clock.
    pub shared_clock: bool,
}

/// A file with the events of one or more nodes.
#[derive(Debug)]
pub struct Source {
    file: String,
    /// What a run calls the node that writes it.
    node: Option<String>,
    settings: Settings,
    lines: u64,
    has_events: bool,
    /// The lines whose node is not known.
    losses: Losses,
    writers: IndexMap<Id, Writer>,
}

impl Source {
    /// Describes a file from anywhere.
    pub fn file(file: impl Into<String>, settings: Settings) -> Self {
        Source {
            file: file.into(),
            node: None,
            settings,
            lines: 0,
            has_events: false,
            losses: Losses::default(),
            writers: IndexMap::new(),
        }
    }

    /// Says which node of a run writes it. Such a source has [milestones](Checker::take_milestones).
    #[must_use]
    pub fn of_node(self, node: &str) -> Self {
        Source {
            node: Some(node.to_owned()),
            ..self
        }
    }

    fn at(&self, line: u64, text: impl Display) -> String {
        format!("{}:{line}: {text}", self.file)
    }
}

#[derive(Debug, Default)]
struct Output {
    events: u64,
    violations: Vec<Violation>,
    counts: BTreeMap<Rule, u64>,
    milestones: Vec<(usize, Option<String>, Milestone)>,
    defects: Vec<String>,
    has_split_node: bool,
    unlisted_defects: u64,
    remarks: Vec<String>,
}

impl Output {
    fn violated(&mut self, mut violation: Violation) {
        let count = self.counts.entry(violation.rule).or_default();
        *count += 1;
        if *count > PICTURES_MAX {
            (violation.before, violation.frames) = Default::default();
        }
        self.violations.push(violation);
    }

    fn defect(&mut self, text: String) {
        match self.defects.len() < DEFECTS_MAX {
            true => self.defects.push(text),
            false => self.unlisted_defects += 1,
        }
    }
}

/// Takes the lines of some sources, and finds the rules that they break.
#[derive(Debug)]
pub struct Checker {
    sources: Vec<Source>,
    reader: Reader,
    merge: Merge,
    /// By the field `group`.
    clusters: BTreeMap<Option<Id>, Cluster>,
    output: Output,
}

impl Checker {
    /// Creates a checker. The other methods name a source by its place in this list.
    pub fn new(sources: Vec<Source>) -> Self {
        Checker {
            reader: Reader::new(sources.len()),
            merge: Merge::new(sources.len()),
            sources,
            clusters: BTreeMap::new(),
            output: Output::default(),
        }
    }

    /// Reads each source to its end before the next, so that a node's lines may go on in a later one.
    #[must_use]
    pub fn in_sequence(mut self) -> Self {
        self.merge.is_sequential = true;
        self
    }

    /// Whether a node has lines in several sources, which only [`Checker::in_sequence`] can order.
    pub fn needs_sequence(&self) -> bool {
        self.output.has_split_node && !self.merge.is_sequential
    }

    /// Queues the next line of a source. An observer's times replace those in the line.
    pub fn push(&mut self, source: usize, line: &str, written_ns: Option<RangeInclusive<u64>>) {
        self.sources[source].lines += 1;
        let place = Place {
            source,
            line: self.sources[source].lines,
        };
        let line = line.trim_start_matches('\u{feff}').trim_ascii();
        if line.is_empty() {
            return;
        }
        let queue = &mut self.merge.queues[source].lines;
        self.reader.read(line, place, written_ns, queue);
    }

    /// Says that lines of a source are missing here.
    pub fn push_gap(&mut self, source: usize, why: &str) {
        let line = self.sources[source].lines + 1;
        self.merge.queues[source]
            .lines
            .push_back(Err(BadLine::of_no_node(
                line,
                Unreadable::Malformed(why.to_owned()),
            )));
    }

    /// Says that a source has no more lines.
    pub fn end(&mut self, source: usize) {
        self.merge.queues[source].is_ended = true;
    }

    /// Checks queued lines until it needs the next one of some source, which it returns.
    pub fn advance(&mut self) -> Option<usize> {
        loop {
            let starved = self.merge.starved();
            if starved.is_some() {
                return starved;
            }
            if !self.step() {
                self.drain();
                return None;
            }
        }
    }

    /// Checks all queued lines, without waiting for nodes that are silent.
    pub fn drain(&mut self) {
        while self.step() {}
        for cluster in self.clusters.values_mut() {
            cluster.settle(&mut self.output);
        }
    }

    fn step(&mut self) -> bool {
        let has_shared_clock = self
            .sources
            .first()
            .is_some_and(|source| source.settings.shared_clock);
        let Some((source, line)) = self.merge.next(has_shared_clock) else {
            return false;
        };
        self.sources[source].has_events |= line.is_ok();
        match line {
            Err(line) => self.sources[source].skip(*line, &mut self.output),
            Ok(event)
                if self.clusters.len() == CLUSTERS_MAX
                    && !self.clusters.contains_key(&event.group) =>
            {
                self.output.defect(self.sources[source].at(
                    event.place.line,
                    format!("a trace may have at most {CLUSTERS_MAX} groups"),
                ));
            }
            Ok(event) => {
                let groups = self.clusters.len();
                self.clusters
                    .entry(event.group.clone())
                    .or_insert_with(|| Cluster::after(groups))
                    .take(
                        event,
                        &mut self.sources,
                        self.merge.is_sequential,
                        &mut self.output,
                    );
                self.output.events += 1;
            }
        }
        true
    }

    fn members(&self) -> impl DoubleEndedIterator<Item = &Member> {
        self.clusters.values().flat_map(|cluster| &cluster.members)
    }

    /// Returns the violations since the last call, waived ones too. A node breaks a rule only once.
    pub fn take_violations(&mut self) -> Vec<Violation> {
        if self.output.violations.is_empty() {
            return Vec::new();
        }
        // The others wait for the lines that settle their doubt.
        let violations = std::mem::take(&mut self.output.violations).into_iter();
        let (certain, doubtful) =
            violations.partition(|violation| self.doubt(violation.rule).is_none());
        self.output.violations = doubtful;
        certain
    }

    /// Returns what the trace must show before a rule can be trusted, given how it was written.
    fn doubt(&self, rule: Rule) -> Option<String> {
        let of_zeros = self
            .reader
            .zeros
            .doubt(rule, &|slot, node| self.is_node(slot, node));
        let of_logger = || self.reader.sampling.doubt(rule);
        of_zeros
            .or_else(of_logger)
            .or_else(|| self.reader.clocks.doubt(rule))
    }

    /// Says why rules that have their events were not checked, if lines may be lost or out of order.
    fn skipped(&self, unchecked: &[Unchecked]) -> Option<String> {
        let Reader {
            sampling, clocks, ..
        } = &self.reader;
        let mut with_events = unchecked.iter().filter(|it| it.needs.len() == 1);
        let need =
            with_events.find_map(|it| sampling.doubt(it.rule).or(clocks.disorder(it.rule)))?;
        Some(format!("most rules cannot be checked without {need}"))
    }

    /// Whether the trace names a node, apart from the field in question.
    fn is_node(&self, slot: Slot, node: &Id) -> bool {
        self.clusters.values().any(|cluster| {
            cluster.agreement.members.contains(node)
                || slot != Slot::Node && cluster.names.knows(node)
        })
    }

    /// Adds how the lines were read, and the violations that rest on a guess.
    fn describe_reading(&self, waived: &BTreeSet<Rule>, summary: &mut Summary) {
        let at = |place: Place, text: &str| self.sources[place.source].at(place.line, text);
        let zeros = &self.reader.zeros;
        zeros.describe(summary, &|slot, node| self.is_node(slot, node), at);
        self.reader.describe(summary, at);
        self.reader.etcd.describe(summary, at);
        let is_shared = |(place, _): &(Place, _)| self.sources[place.source].settings.shared_clock;
        let mismatch = self.reader.clocks.mismatch().filter(is_shared);
        summary
            .defects
            .extend(mismatch.map(|(place, what)| at(place, what)));
        let mut violations = self
            .output
            .violations
            .iter()
            .filter(|violation| !waived.contains(&violation.rule));
        summary.defects.extend(violations.find_map(|violation| {
            let (need, Cited { file, line, .. }) =
                self.doubt(violation.rule).zip(violation.evidence.last())?;
            Some(format!(
                "{file}:{line}: without {need}, it is not certain that {}",
                violation.text
            ))
        }));
    }

    /// Returns the milestones since the last call, each with its source and its field `group`.
    pub fn take_milestones(&mut self) -> Vec<(usize, Option<String>, Milestone)> {
        std::mem::take(&mut self.output.milestones)
    }

    /// Like [`Checker::state`], in one group.
    pub fn state_in(&self, source: usize, group: Option<&str>) -> Option<NodeState> {
        let cluster = self.clusters.get(&group.map(|name| Id(name.into())))?;
        let (mut members, mut state) = (cluster.members.iter(), NodeState::default());
        members
            .rfind(|member| member.source == source)?
            .describe_into(&mut state);
        Some(state)
    }

    /// Returns the state of the node that writes a source.
    pub fn state(&self, source: usize) -> Option<NodeState> {
        let mut state = NodeState::default();
        self.members()
            .rfind(|member| member.source == source)?
            .describe_into(&mut state);
        Some(state)
    }

    /// Checks the queued lines, and says what the trace allowed.
    pub fn finish(&mut self) -> Summary {
        self.drain();
        for source in &mut self.sources {
            source.finish(&mut self.output);
        }
        let waived = BTreeSet::from_iter(
            self.sources
                .iter()
                .flat_map(|source| source.settings.waive.clone()),
        );
        let traced = TracedSet::from_iter(self.members().map(|member| member.seen));
        let doubt = self
            .members()
            .find_map(|member| member.doubt(traced, &waived));
        if let Some(doubt) =
            doubt.filter(|_| self.output.counts.keys().all(|rule| waived.contains(rule)))
        {
            self.output.defect(doubt);
        }
        let nodes = self.clusters.values().flat_map(|cluster| {
            cluster
                .members
                .iter()
                .map(|member| cluster.names.of(&member.id))
        });
        let mut summary = Summary {
            events: self.output.events,
            nodes: Vec::from_iter(BTreeSet::from_iter(nodes)),
            defects: self.output.defects.clone(),
            remarks: self.output.remarks.clone(),
            ..Summary::default()
        };
        self.describe_reading(&waived, &mut summary);
        let broken = self.output.counts.keys().copied();
        let broken = broken.filter(|rule| self.doubt(*rule).is_none()).collect();
        coverage::describe(
            &Vec::from_iter(self.clusters.values()),
            &waived,
            &broken,
            |rule| self.doubt(rule).or_else(|| self.reader.etcd.lack(rule)),
            &mut summary,
        );
        summary.limits.extend(self.skipped(&summary.unchecked));
        if self.output.unlisted_defects > 0 {
            summary.defects.push(format!(
                "and {}",
                amount(self.output.unlisted_defects, "more defect")
            ));
        }
        if self.output.has_split_node && self.merge.is_sequential {
            let files = Vec::from_iter(self.sources.iter().map(|source| &*source.file)).join(", ");
            summary.remarks.push(format!(
                "a node has lines in several files, so they were read in this order: {files}"
            ));
        }
        summary
    }
}
