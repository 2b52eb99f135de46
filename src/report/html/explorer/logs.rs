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

/// Returns the logs' `files` as `[name, link]`, the `lines` that fit the page as
/// `[time, file, number, text]`, and the `missing` ones as `[from, to, file, first, last]`.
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
        (text(&name.to_string_lossy(), 1_000), link)
    };
    // What a short log leaves goes to the longer ones.
    logs.sort_by_cached_key(|log| log.metadata().map_or(0, |it| it.len()));
    let (mut rows, mut missing, mut left) = (Vec::new(), Vec::new(), BYTES_MAX);
    let us = |line: &Line| line.time_ms.map(|it| it.saturating_mul(1_000));
    for (place, log) in logs.iter().enumerate() {
        let mut total = 0;
        let lines = log_times::read(log).into_iter().flatten();
        let lines = lines.inspect(|_| total += 1);
        let kept = nearest(lines, focus_ns / 1_000_000, left / (logs.len() - place));
        let first = kept.front().map_or(total + 1, |it| it.number);
        let next = first + kept.len() as u64;
        let before = json!([0, kept.front().and_then(us), place, 1, first - 1]);
        let after = json!([kept.back().and_then(us), null, place, next, total]);
        missing.extend((first > 1).then_some(before));
        missing.extend((next <= total).then_some(after));
        for line in kept {
            left = left.saturating_sub(bytes(&line));
            rows.push((us(&line), place, line.number, line.text));
        }
    }
    rows.sort_by_key(|(time_us, ..)| time_us.unwrap_or(u64::MAX));
    json!({ "files": Vec::from_iter(logs.iter().map(|it| file(it))), "lines": rows, "missing": missing })
}

fn bytes(line: &Line) -> usize {
    line.text.len() + LINE_BYTES
}

/// Keeps the lines nearest to a time that fit into `bytes_max`.
fn nearest(lines: impl Iterator<Item = Line>, focus_ms: u64, bytes_max: usize) -> VecDeque<Line> {
    let (mut kept, mut size, mut is_past) = (VecDeque::<Line>::new(), 0, false);
    let time_ms = |line: &Line| line.time_ms.unwrap_or(u64::MAX);
    for mut line in lines {
        // The rest is only counted.
        if is_past {
            continue;
        }
        line.text = text(&line.text, LINE_COLUMNS_MAX);
        let after_ms = time_ms(&line).saturating_sub(focus_ms);
        size += bytes(&line);
        kept.push_back(line);
        while size > bytes_max {
            is_past |= kept
                .front()
                .is_some_and(|it| focus_ms.saturating_sub(time_ms(it)) < after_ms);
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
                time_ms: Some(number),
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
