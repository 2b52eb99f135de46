//! The Lamport diagram of a Maelstrom run, with a line per process and an arrow per message.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::BufRead;

use checkers::abridged;
use checkers::results::Report;
use maud::{Markup, PreEscaped, html};
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::terminal::harmless;

/// The maximum number of rows. Each message takes two.
const ROWS_MAX: usize = 600;
/// Rows after the violation.
const ROWS_AFTER: usize = 20;
const ROW_PX: usize = 14;
/// Admission for the times on the left, and for the names on top.
const LEFT_PX: usize = 150;
const TOP_PX: usize = 44;
/// The number of rows after which the process names are repeated.
const NAMES_EVERY: usize = 50;

const STYLE: &str = "\
.lamport text{font:11px system-ui,sans-serif;fill:#1b1f24;paint-order:stroke;stroke:#fff;stroke-width:3px}\
.lamport .name{font-weight:700;font-size:13px;text-anchor:middle}.lamport .time{fill:#5a6470;text-anchor:end}\
.lamport line{stroke:#444}.lamport line.process{stroke:#ccd2d8}.lamport .client line{stroke:#0b62a8}\
.lamport .dropped line{stroke:#a84e00;stroke-dasharray:4 3}\
.lamport .culprit line{stroke:#c1121f;stroke-width:2.5}.lamport .culprit text{fill:#c1121f;font-weight:700}";

/// A line of `messages.jsonl`.
#[derive(Debug, Deserialize)]
struct Row {
    time: i64,
    event: String,
    id: u64,
    src: String,
    sender: Option<String>,
    dest: String,
    why: Option<String>,
    body: Box<RawValue>,
}

impl Row {
    fn sender(&self) -> &str {
        self.sender.as_deref().unwrap_or(&self.src)
    }

    /// Formats the message type, followed by all other fields except the IDs.
    fn label(&self) -> String {
        let Ok(mut fields) = serde_json::from_str::<BTreeMap<String, &RawValue>>(self.body.get())
        else {
            return self.body.get().to_owned();
        };
        let kind = fields
            .remove("type")
            .map(|kind| kind.get().trim_matches('"').to_owned());
        fields.retain(|name, _| name != "msg_id" && name != "in_reply_to");
        let fields = fields.iter().map(|(name, raw)| format!("{name}={raw}"));
        kind.into_iter().chain(fields).collect::<Vec<_>>().join(" ")
    }
}

/// The first messages of a run, or those that led up to its violation.
#[derive(Debug)]
pub(crate) struct Diagram {
    rows: VecDeque<Row>,
    /// When the operation that shows the violation ended.
    violation_ns: Option<i64>,
}

impl Diagram {
    /// Reads the part of the message log to draw. Returns `None` if it has no messages.
    pub(crate) fn of_log(log: impl BufRead, report: Option<&Report>) -> Option<Self> {
        Diagram::around(log, report.and_then(violation_ns).map(u64::cast_signed))
    }

    fn around(log: impl BufRead, violation_ns: Option<i64>) -> Option<Self> {
        let (mut rows, mut after) = (VecDeque::new(), 0);
        let lines = log.lines().map_while(Result::ok);
        for row in lines.filter_map(|line| serde_json::from_str::<Row>(&line).ok()) {
            // Client c0 only initialises the nodes, and c1 only sends the topology.
            if [row.sender(), &row.dest]
                .iter()
                .any(|name| ["c0", "c1"].contains(name))
            {
                continue;
            }
            after += usize::from(violation_ns.is_none_or(|at_ns| row.time > at_ns));
            if after > violation_ns.map_or(ROWS_MAX, |_| ROWS_AFTER) {
                break;
            }
            if rows.len() == ROWS_MAX {
                rows.pop_front();
            }
            rows.push_back(row);
        }
        (!rows.is_empty()).then_some(Diagram { rows, violation_ns })
    }

    /// Returns the diagram's title.
    pub(crate) fn title(&self) -> &'static str {
        match self.violation_ns {
            Some(_) => "Messages up to the violation",
            None => "The first messages",
        }
    }

    /// Returns whether the diagram leads up to a violation.
    pub(crate) fn ends_in_violation(&self) -> bool {
        self.violation_ns.is_some()
    }

    /// Renders the diagram as SVG, for a standalone file or a page.
    pub(crate) fn svg(&self) -> Markup {
        let names = self.rows.iter().flat_map(|row| [row.sender(), &row.dest]);
        // Clients, then nodes by number, then services.
        let names: BTreeSet<_> = names
            .map(|name| (!name.starts_with('c'), name.len(), name))
            .collect();
        let lane_px = (880 / names.len()).clamp(48, 260);
        let lanes: BTreeMap<&str, usize> = names
            .iter()
            .enumerate()
            .map(|(at, it)| (it.2, LEFT_PX + at * lane_px))
            .collect();
        let (width, height) = (
            LEFT_PX + names.len() * lane_px + 120,
            y(self.rows.len()) + ROW_PX,
        );
        let rows = || self.rows.iter().enumerate();
        let sent: BTreeMap<u64, usize> = rows()
            .filter(|(_, row)| row.event == "send")
            .map(|(at, row)| (row.id, at))
            .collect();
        let violation = self
            .violation_ns
            .map(|at_ns| self.rows.partition_point(|row| row.time <= at_ns));
        html! {
            svg.lamport xmlns="http://www.w3.org/2000/svg" width=(width) height=(height) role="img"
                aria-label=(self.title()) {
                style { (PreEscaped(STYLE)) }
                marker id="tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7"
                    orient="auto" { path d="M0 0L8 4L0 8z" fill="#444" {} }
                rect width=(width) height=(height) fill="#fff" {}
                @for (name, x) in &lanes {
                    line.process x1=(x) x2=(x) y1=(TOP_PX / 2) y2=(height) {}
                    @for at in (0..self.rows.len()).step_by(NAMES_EVERY) {
                        text.name x=(x) y=(y(at) - 20) { (harmless(name)) }
                    }
                    text.name x=(x) y=(height - 4) { (harmless(name)) }
                }
                @for (at, row) in rows().filter(|(_, row)| row.event != "send") {
                    text.time x="80" y=(y(at) + 4) { (format!("{:.1} ms", row.time as f64 / 1e6)) }
                    @if let Some(from) = sent.get(&row.id) {
                        (arrow(row, (lanes[row.sender()], y(*from)), (lanes[&*row.dest], y(at))))
                    }
                }
                @if let Some(at) = violation {
                    g.culprit {
                        line x1="0" x2=(width) y1=(y(at) - 7) y2=(y(at) - 7) {}
                        text x=(width - 4) y=(y(at) - 11) text-anchor="end" { "violation" }
                    }
                }
            }
        }
    }
}

/// Returns a row's y coordinate, allowing for the process names above it.
fn y(row: usize) -> usize {
    TOP_PX + (row + row / NAMES_EVERY * 2) * ROW_PX
}

fn arrow(row: &Row, (x1, y1): (usize, usize), (x2, y2): (usize, usize)) -> Markup {
    let is_of_client = row.sender().starts_with('c') || row.dest.starts_with('c');
    let fate = row
        .why
        .as_ref()
        .map_or_else(String::new, |why| format!(" ({why})"));
    let short = |text: &str, columns| harmless(&abridged(text, columns)).into_owned();
    html! {
        g.client[is_of_client].dropped[row.why.is_some()] {
            title { (short(&format!("{} → {}: {}", row.sender(), row.dest, row.body), 400)) }
            line x1=(x1) y1=(y1) x2=(x2) y2=(y2) marker-end=[row.why.is_none().then_some("url(#tip)")] {}
            text x=(if x2 < x1 { x1 - 4 } else { x1 + 4 }) y=(y1 - 2)
                text-anchor=[(x2 < x1).then_some("end")] { (short(&row.label(), 40)) (short(&fate, 20)) }
        }
    }
}

/// Returns the completion time of the operation that reveals the first violation.
fn violation_ns(report: &Report) -> Option<u64> {
    if let Some(found) = &report.counterexample {
        let culprit = &found.core.get(found.culprit)?.operation;
        return Some(culprit.ended.unwrap_or(culprit.invoked).time_ns);
    }
    let findings = report
        .checks
        .iter()
        .filter_map(|check| check.findings.as_ref());
    let anomaly = findings
        .flat_map(|it| &it.anomalies)
        .find(|it| it.is_violation)?;
    anomaly
        .operations
        .iter()
        .map(|it| it.ended_ns.unwrap_or(it.invoked_ns))
        .max()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Message N is sent and received at time N.
    fn log(count: u64) -> String {
        let line = |id, event| {
            let body = format!(r#"{{"type":"<script>\u001b","number":{id}}}"#);
            format!(
                r#"{{"time":{id},"event":"{event}","id":{id},"src":"n0","dest":"n1","body":{body}}}"#
            ) + "\n"
        };
        (1..=count)
            .flat_map(|id| [line(id, "send"), line(id, "recv")])
            .collect()
    }

    #[test]
    fn it_shows_the_first_messages_or_those_up_to_the_violation() {
        let shown = |violation_ns| {
            let rows = Diagram::around(log(1_000).as_bytes(), violation_ns)
                .expect("messages")
                .rows;
            (rows[0].id, rows[rows.len() - 1].id)
        };
        assert_eq!(shown(None), (1, 300));
        assert_eq!(shown(Some(700)), (411, 710));
        assert_eq!(shown(Some(5)), (1, 15));
        assert!(Diagram::around("not a log".as_bytes(), None).is_none());
    }

    #[test]
    fn message_bodies_are_escaped() {
        let svg = Diagram::around(log(2).as_bytes(), None)
            .expect("messages")
            .svg()
            .into_string();
        assert_eq!(svg.matches("marker-end").count(), 2);
        assert!(
            svg.contains("&lt;script&gt;") && !svg.contains("<script") && !svg.contains('\u{1b}')
        );
    }
}
