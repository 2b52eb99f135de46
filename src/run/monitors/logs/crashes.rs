//! Collects the reports of crashes, data races and sanitizers in one log.

use std::sync::Arc;
use std::time::Instant;

use cluster::crash::{self, Class, Reader, Report};
use indexmap::IndexMap;
use systems::definition::Definition;

use crate::notes::incidents::LoggedCrash;
use crate::units::ms;

/// How many different reports of a log are kept, and how many more for memory errors, which decide
/// the verdict.
const KEPT_MAX: usize = 50;

/// Returns whether the definition tolerates the crash that `text` describes.
pub fn is_tolerated(definition: &Definition, text: &str) -> bool {
    let mut patterns = definition.crashes.tolerate.iter();
    patterns.any(|pattern| pattern.regex().is_match(text))
}

pub(super) struct CrashReports {
    node: String,
    definition: Option<Arc<Definition>>,
    reader: Reader,
    begun: Instant,
    /// The first report of each identity, and how many there were.
    found: IndexMap<String, (Report, u64)>,
}

impl CrashReports {
    pub fn new(node: &str, definition: Option<Arc<Definition>>) -> Self {
        CrashReports {
            node: node.to_owned(),
            definition,
            reader: Reader::default(),
            begun: Instant::now(),
            found: IndexMap::new(),
        }
    }

    pub fn read(&mut self, line: &str, now: Instant) {
        let reports = self.reader.push(line, ms(now - self.begun));
        self.keep(reports);
    }

    fn keep(&mut self, reports: Vec<Report>) {
        for report in reports {
            let identity = report.crash.identity();
            let room = KEPT_MAX * (1 + usize::from(report.crash.class == Class::MemoryError));
            if self.found.len() < room || self.found.contains_key(&identity) {
                self.found.entry(identity).or_insert((report, 0)).1 += 1;
            }
        }
    }

    /// Returns the notes for the log of this name, with times from `zero`.
    pub fn finish(mut self, log: &str, is_in_stream: bool, zero: Instant) -> Vec<LoggedCrash> {
        let rest = self.reader.finish();
        self.keep(rest);
        let notes = self.found.into_values().map(|(report, count)| LoggedCrash {
            node: self.node.clone(),
            log: log.to_owned(),
            is_in_stream,
            count,
            at_ms: report.time.saturating_sub(ms(zero - self.begun)),
            quote: crash::quoted(&report.lines),
            is_tolerated: (self.definition.iter())
                .any(|definition| is_tolerated(definition, &report.crash.to_string())),
            crash: report.crash,
        });
        notes.collect()
    }
}
