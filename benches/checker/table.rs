//! Prints the measurements.

use std::time::Duration;

use crate::measure::{Measured, Peer, median};
use crate::rows::Row;

/// Returns the heading of the rows, which may be cut to a number of operations.
pub(crate) fn title(size: Option<usize>) -> String {
    let first = size.map_or("history".to_owned(), |size| {
        format!("the same with {size} operations")
    });
    format!(
        "\n{first:<50} zones ms   set ms verdict ms check ms  (target) memory MB       peer ms    \
         ratio  verdict"
    )
}

/// Formats a row. The ratio is the peer's time divided by that of the whole check.
pub(crate) fn line(row: &Row, measured: &Measured) -> String {
    let memory = measured.memory_kib.map(|kib| (kib / 1024).to_string());
    let (peer, ratio) = match &measured.peer {
        None => ("-".to_owned(), "-".to_owned()),
        Some(peer) => {
            let ratio = peer.time.div_duration_f64(measured.check);
            match &peer.limit {
                None => (shown(Some(peer.time)), format!("{ratio:.1}")),
                Some(limit) => (format!("over {limit}"), format!(">{ratio:.1}")),
            }
        }
    };
    format!(
        "{:<50} {:>8} {:>8} {:>10} {:>8} {:>9} {:>9} {peer:>13} {ratio:>8}  {}",
        row.name,
        shown(measured.zones),
        shown(measured.set),
        shown(Some(measured.verdict)),
        shown(Some(measured.check)),
        target(row, measured),
        memory.as_deref().unwrap_or("?"),
        measured.result,
    )
}

/// Compares all rows with the peer. Where a limit stopped it, the ratio is only a lower bound.
pub(crate) fn summary(all: &[Measured]) -> String {
    let rows = Vec::from_iter(all.iter().filter_map(|it| Some((it, it.peer.as_ref()?))));
    if rows.is_empty() {
        return "\nno comparison with porcupine-rs, which needs --features peer".to_owned();
    }
    let finished = rows.iter().filter(|(_, peer)| peer.limit.is_none());
    let compare = |what: &str, ours: fn(&Measured) -> Duration| {
        let percent =
            |(it, peer): &(&Measured, &Peer)| (100.0 * peer.time.div_duration_f64(ours(it))) as u64;
        let ratio = |percent: Option<u64>| percent.unwrap_or(0) as f64 / 100.0;
        format!(
            "{what}: slower in {} rows; median ratio {:.0} where both finished, at least {:.0} \
             over all rows",
            finished.clone().filter(|row| percent(row) < 100).count(),
            ratio(median(finished.clone().map(percent))),
            ratio(median(rows.iter().map(percent))),
        )
    };
    format!(
        "\nporcupine-rs finished {} of {} rows, with the same verdicts\n{}\n{}",
        finished.clone().count(),
        rows.len(),
        compare("our verdict", |it| it.verdict),
        compare("our verdict with its explanation", |it| it.check),
    )
}

/// Formats the targets and whether all were met. They apply only at the row's own size.
fn target(row: &Row, measured: &Measured) -> String {
    let wanted = Vec::from_iter(row.targets_ms.iter().flatten().map(u64::to_string));
    if wanted.is_empty() || measured.operations != row.load.operations {
        return String::new();
    }
    let times = [measured.zones, measured.set, Some(measured.check)];
    let reached = row.targets_ms.iter().zip(times).all(|(target, time)| {
        target.is_none_or(|target| time.is_some_and(|it| it <= Duration::from_millis(target)))
    });
    format!("({}) {}", wanted.join("/"), if reached { "✓" } else { "✗" })
}

fn shown(time: Option<Duration>) -> String {
    time.map_or_else(
        || "-".to_owned(),
        |time| format!("{:.2}", time.as_secs_f64() * 1_000.0),
    )
}
