//! Chooses the lines of the nodes' logs that a verdict quotes.

use std::cmp::Reverse;

use super::finding::Finding;
use super::scene::Scene;
use super::story::{Citation, Line};
use crate::notes::Note;
use crate::notes::incidents::{LogErrors, LoggedError, Severity};
use crate::symptom::{SymptomKind, constant_words};

/// Logs are polled, so a line about the violation may be read this much after it.
const LOG_LAG_NS: u64 = 250_000_000;

/// Quotes the first new error of the finding's nodes. A harmless one may precede the one that
/// matters, so the most frequent is quoted too.
pub(super) fn of(scene: &Scene<'_>, finding: &Finding) -> Vec<Line> {
    let noted = LogErrors::last(&scene.nemesis).and_then(|noted| Some((noted.index, noted.ok()?)));
    let Some((index, LogErrors(mut errors))) = noted else {
        return Vec::new();
    };
    let at_ns = |error: &LoggedError| error.at_ms.saturating_mul(1_000_000);
    let is_late = |error: &LoggedError| at_ns(error) > finding.at_ns.saturating_add(LOG_LAG_NS);
    // A deposed leader rolls back only once it hears of its successor, whichever node was read.
    let explains = |error: &LoggedError| {
        finding.symptom.kind == SymptomKind::LostWrite
            && at_ns(error) >= finding.from_ns
            && Severity::is_rollback(&error.text)
    };
    // A late error may have waited in a buffer. The rest is mostly the noise of the run's end.
    errors.retain(|error| {
        explains(error)
            || finding.concerns(&error.node)
                && (error.severity == Severity::Error || !is_late(error))
                && !finding.describe().contains(&error.text)
    });
    let healthy_ns = scene.healthy_ns(finding.at_ns);
    errors.sort_by_key(|error| {
        (
            !explains(error),
            error.severity,
            is_late(error),
            at_ns(error) < healthy_ns,
            error.at_ms,
        )
    });
    let Some(first) = errors.first() else {
        return Vec::new();
    };
    let others = errors.iter().filter(|other| {
        other.count > first.count
            && other.severity != Severity::Connection
            && constant_words(&other.text) != constant_words(&first.text)
    });
    let most_frequent = others.min_by_key(|other| Reverse(other.count));
    Vec::from_iter([first].into_iter().chain(most_frequent).map(|error| {
        let LoggedError {
            log,
            line,
            text,
            count,
            ..
        } = error;
        let repeats =
            String::from_iter((*count > 1).then(|| format!(", the first of {count} like it")));
        Line::new(
            at_ns(error),
            format!("{log}:{line}{repeats}: {text}"),
            [Citation::Note(index)],
        )
    }))
}
