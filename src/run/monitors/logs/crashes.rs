//! Collects the reports of crashes, data races and sanitizers in one log.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use cluster::crash::{self, Class, Fate, Reader, Report};
use indexmap::IndexMap;
use systems::definition::Definition;

use super::Excuses;
use crate::notes::incidents::LoggedCrash;
use crate::units::ms;

/// How many different reports of a log are kept. Graver ones have as much room again, and again.
const KEPT_MAX: usize = 50;

/// The milliseconds after which a line was read, and its offset.
type Place = (u64, u64);
/// A report's identity and fate, and the faults that had hit its process.
type Key = (String, Fate, Vec<u64>);

/// Returns whether the definition tolerates the crash that `text` describes.
pub(crate) fn is_tolerated(definition: &Definition, text: &str) -> bool {
    let mut patterns = definition.crashes.tolerate.iter();
    patterns.any(|pattern| pattern.regex().is_match(text))
}

pub(super) struct CrashReports {
    pub node: String,
    definition: Option<Arc<Definition>>,
    reader: Reader<Place>,
    begun: Instant,
    /// The first report of each key, and how many there were.
    found: IndexMap<Key, (Report<Place>, u64)>,
}

impl CrashReports {
    pub(crate) fn new(node: &str, definition: Option<Arc<Definition>>) -> Self {
        CrashReports {
            node: node.to_owned(),
            definition,
            reader: Reader::default(),
            begun: Instant::now(),
            found: IndexMap::new(),
        }
    }

    pub(crate) fn read(
        &mut self,
        line: &str,
        log: &Path,
        offset: u64,
        now: Instant,
        excuses: &Excuses,
    ) {
        excuses.note_errors(&self.node, crash::errors_in(line), now);
        let reports = self.reader.push(line, (ms(now - self.begun), offset));
        self.keep(reports, log, excuses);
    }

    fn keep(&mut self, reports: Vec<Report<Place>>, log: &Path, excuses: &Excuses) {
        for report in reports {
            let faults = excuses.faults_at(log, report.time.1);
            let is_sure = matches!(report.crash.class, Class::MemoryError | Class::Warning);
            let room = match report.fate() {
                Fate::Recovered => KEPT_MAX,
                _ if is_sure || faults.is_empty() => 3 * KEPT_MAX,
                _ => 2 * KEPT_MAX,
            };
            let key = (report.crash.identity(), report.fate(), faults);
            if self.found.len() < room || self.found.contains_key(&key) {
                self.found.entry(key).or_insert((report, 0)).1 += 1;
            }
        }
    }

    /// Takes the end of the log.
    pub(crate) fn end(&mut self, log: &Path, excuses: &Excuses) {
        let rest = self.reader.finish();
        self.keep(rest, log, excuses);
    }

    /// Returns the notes for the log of this name, with times from `zero`.
    pub(crate) fn into_notes(
        self,
        log: &str,
        is_in_stream: bool,
        zero: Instant,
    ) -> Vec<LoggedCrash> {
        let found = self.found.into_iter();
        let notes = found.map(|((_, fate, faults), (report, count))| LoggedCrash {
            node: self.node.clone(),
            log: log.to_owned(),
            is_in_stream,
            count,
            at_ms: report.time.0.saturating_sub(ms(zero - self.begun)),
            quote: crash::quoted(&report.lines),
            is_tolerated: (self.definition.iter())
                .any(|definition| is_tolerated(definition, &report.crash.to_string())),
            crash: report.crash,
            fate,
            faults,
        });
        notes.collect()
    }
}
