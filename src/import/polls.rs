//! Completes a Kafka history whose file lacks the results of its final polls.

use std::path::Path;

use histories::{Format, History};

/// The files of a stored run that have those results.
pub(super) const TEXTS: [&str; 4] = [
    "history.txt",
    "history.txt.gz",
    "jepsen.log",
    "jepsen.log.gz",
];

/// Takes the results from a file beside `file`, and returns a remark if it did. A file that is
/// missing or unreadable is passed over: the check then says what the history lacks.
pub(super) fn complete(history: &mut History, file: &Path) -> Option<String> {
    TEXTS.iter().find_map(|name| {
        let text = Some(file.with_file_name(name)).filter(|it| it.is_file())?;
        let other = histories::read_file(&text, Some(Format::JepsenLog)).ok()?;
        let filled = history.fill_blank_polls(&other);
        (filled > 0)
            .then(|| format!("the results that {filled} of its polls lack are taken from {name}"))
    })
}
