//! The logs as data for the script, which searches them.

use std::collections::VecDeque;
use std::path::Path;

use serde_json::{Value as Json, json};

use super::text;
use crate::report::html::href;
use crate::store::TESTS;
use crate::store::log_times::{self, Line};

/// The logs share this much of the page.
const BYTES_MAX: usize = 2 << 20;
/// What a line takes besides its text.
const LINE_BYTES: usize = 24;
const LINE_COLUMNS_MAX: usize = 1_000;

/// Returns the logs' `files` as `[name, link]`, their `total` of lines, and the `lines` that fit
/// the page as `[time, file, number, text]`.
pub(super) fn near(folder: &Path, is_page_in_folder: bool, focus_ns: u64) -> Json {
    let nodes = folder.join("nodes");
    let mut logs = [&nodes, &folder.join(TESTS)]
        .map(|it| log_times::logs_in(it))
        .concat();
    let file = |log: &Path| {
        let inside = log.strip_prefix(folder).unwrap_or(log);
        let link = match is_page_in_folder {
            true => href(inside),
            false => format!(
                "file:///{}",
                href(&log.canonicalize().unwrap_or_default()).trim_start_matches('/')
            ),
        };
        let name = log.strip_prefix(&nodes).unwrap_or(inside);
        (text(&name.to_string_lossy(), 120), link)
    };
    // What a short log leaves goes to the longer ones.
    logs.sort_by_cached_key(|log| log.metadata().map_or(0, |it| it.len()));
    let (mut rows, mut total, mut left) = (Vec::new(), 0, BYTES_MAX);
    for (place, log) in logs.iter().enumerate() {
        let lines = log_times::read(log)
            .into_iter()
            .flatten()
            .inspect(|_| total += 1);
        for line in nearest(lines, focus_ns / 1_000_000, left / (logs.len() - place)) {
            left = left.saturating_sub(bytes(&line));
            rows.push((
                line.time_ms.saturating_mul(1_000),
                place,
                line.number,
                line.text,
            ));
        }
    }
    rows.sort();
    json!({ "files": Vec::from_iter(logs.iter().map(|it| file(it))), "total": total, "lines": rows })
}

fn bytes(line: &Line) -> usize {
    line.text.len() + LINE_BYTES
}

/// Keeps the lines nearest to a time that fit into `bytes_max`.
fn nearest(lines: impl Iterator<Item = Line>, focus_ms: u64, bytes_max: usize) -> VecDeque<Line> {
    let (mut kept, mut size, mut is_past) = (VecDeque::<Line>::new(), 0, false);
    for mut line in lines {
        // The rest is only counted.
        if is_past {
            continue;
        }
        line.text = text(&line.text, LINE_COLUMNS_MAX);
        let after_ms = line.time_ms.saturating_sub(focus_ms);
        size += bytes(&line);
        kept.push_back(line);
        while size > bytes_max {
            is_past |= kept
                .front()
                .is_some_and(|it| focus_ms.saturating_sub(it.time_ms) < after_ms);
            let dropped = if is_past {
                kept.pop_back()
            } else {
                kept.pop_front()
            };
            size -= dropped.as_ref().map_or(size, bytes);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_the_lines_around_the_focus() {
        for (focus_ms, fit, expected) in [
            (50, 5, 48..53),
            (0, 3, 0..3),
            (500, 3, 97..100),
            (50, 200, 0..100),
            (50, 0, 0..0),
        ] {
            let lines = (0..100).map(|number| Line {
                number,
                time_ms: number,
                text: String::new(),
            });
            let kept = nearest(lines, focus_ms, fit * LINE_BYTES);
            assert!(
                kept.iter().map(|it| it.number).eq(expected),
                "{focus_ms}: {kept:?}"
            );
        }
    }
}
