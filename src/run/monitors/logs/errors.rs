//! Collects the errors and warnings that a node logs once the cluster has started.

use std::collections::BTreeSet;
use std::time::Instant;

use indexmap::IndexMap;

use super::LINE_CHARS_MAX;
use crate::notes::incidents::{LoggedError, Severity};
use crate::units::ms;

/// How many different messages of each severity are kept for a log.
const KEPT_MAX: usize = 30;

/// The errors of one log.
pub(super) struct Errors {
    node: String,
    log: String,
    /// The first line of each wording, with the time at which it was read.
    found: IndexMap<String, (LoggedError, Instant)>,
    /// The wordings from the start of the cluster, which are normal for this system.
    usual: BTreeSet<String>,
}

impl Errors {
    pub(crate) fn new(node: &str, log: &str) -> Self {
        Errors {
            node: node.to_owned(),
            log: log.to_owned(),
            found: IndexMap::new(),
            usual: BTreeSet::new(),
        }
    }

    pub(crate) fn read(&mut self, line: &str, number: u64, now: Instant) {
        let line = histories::envelope::without_colours(line);
        let Some(severity) = Severity::of(&line) else {
            return;
        };
        // A secret that is cut in two would no longer be found.
        let text = excerpt(&basics::secrets::hide(line.trim()));
        let wording = wording(&text);
        if let Some((first, _)) = self.found.get_mut(&wording) {
            first.count += 1;
        } else if self
            .found
            .values()
            .filter(|(kept, _)| kept.severity == severity)
            .count()
            < KEPT_MAX
        {
            let (node, log) = (self.node.clone(), self.log.clone());
            let first = LoggedError {
                node,
                log,
                line: number,
                at_ms: 0,
                severity,
                text,
                count: 1,
            };
            self.found.insert(wording, (first, now));
        }
    }

    /// Takes all that was logged so far for normal.
    pub(crate) fn end_startup(&mut self) {
        self.usual = std::mem::take(&mut self.found).into_keys().collect();
    }

    /// Returns the errors that no log had during the start, with times from `zero`.
    pub(crate) fn new_among(logs: &[&Errors], zero: Instant) -> Vec<LoggedError> {
        let all = logs.iter().flat_map(|log| &log.found);
        let new = all.filter(|(wording, _)| logs.iter().all(|log| !log.usual.contains(*wording)));
        Vec::from_iter(new.map(|(_, (first, read))| LoggedError {
            at_ms: ms(*read - zero),
            ..first.clone()
        }))
    }
}

/// Cuts a long line. A structured one may have many fields before its message.
fn excerpt(line: &str) -> String {
    let keys = [r#""msg":"#, r#""message":"#, "msg="];
    let message = keys.iter().find_map(|key| line.find(key));
    let from = message.filter(|_| line.len() > LINE_CHARS_MAX).unwrap_or(0);
    line[from..].chars().take(LINE_CHARS_MAX).collect()
}

/// Leaves out times, ids and addresses. Only the first words count, since a cut may fall anywhere.
fn wording(text: &str) -> String {
    const WORDS_MAX: usize = 24;
    let words = text.split(|character: char| !character.is_alphanumeric());
    let constant = words.filter(|word| !word.is_empty() && !word.contains(char::is_numeric));
    Vec::from_iter(constant.take(WORDS_MAX)).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_new_unless_some_node_logged_it_during_the_start() {
        let now = Instant::now();
        let [mut first, mut second] = ["n1", "n2"].map(|node| Errors::new(node, "log"));
        first.read("10:00:01 ERROR n1 has no snapshot", 1, now);
        first.end_startup();
        second.read("10:00:07 ERROR n2 has no snapshot", 1, now);
        second.read("\x1b[31mERROR\x1b[0m entry 9 is gone\n", 2, now);
        second.read("ERROR entry 10 is gone", 3, now);
        let found = Errors::new_among(&[&first, &second], now);
        let found = Vec::from_iter(
            found
                .iter()
                .map(|error| (error.line, &*error.text, error.count)),
        );
        assert_eq!(found, [(2, "ERROR entry 9 is gone", 2)]);
    }

    #[test]
    fn a_flood_of_warnings_leaves_room_for_an_error_and_its_message() {
        let (now, mut log) = (Instant::now(), Errors::new("n1", "log"));
        for length in 1..100 {
            log.read(&format!("WARN {}", "x".repeat(length)), 1, now);
        }
        log.read(
            &format!("level=error span={} msg=gap", "é".repeat(400)),
            1,
            now,
        );
        let found = Errors::new_among(&[&log], now);
        assert_eq!(
            (found.len(), &*found[KEPT_MAX].text),
            (KEPT_MAX + 1, "msg=gap")
        );
    }
}
