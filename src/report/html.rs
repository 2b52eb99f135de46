//! The report as one HTML page that needs no network.
//!
//! The page shows the verdict and its cause, the cluster and its logs around the violation, the
//! clients' operations, the proof, and all checks and faults. Only the middle part needs a script.

mod cycle;
mod explorer;
mod facts;
mod frame;
mod issue;
mod lanes;
mod scale;
mod tables;

use std::path::Path;

use checkers::Verdict;
use checkers::results::{Counterexample, Report};
use histories::{History, Outcome};
use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::lamport::Diagram;
use super::proof::still_holds;
use crate::judge::coverage::coverage;
use crate::judge::diagnosis::diagnose;
use crate::judge::parts;
use crate::judge::violations::Violations;
use crate::notes::versions::versions;
use crate::notice::UnavailableFault;
use crate::plan::format::Plan;
use crate::report::transactions::Violation;
pub(crate) use explorer::POLICY;
use facts::{Facts, plain};
use scale::duration;

pub(crate) const STYLE: &str = include_str!("html/style.css");

/// Everything that a page can show. A history that was only checked has no plan or folder.
pub(crate) struct Page<'a> {
    pub title: &'a str,
    pub history: &'a History,
    pub report: &'a Report,
    pub violations: &'a Violations,
    /// The command that repeats the run or the check.
    pub command: &'a str,
    pub checked_in_ms: Option<u64>,
    pub plan: Option<&'a Plan>,
    /// The run folder, for logs and the packet capture.
    pub folder: Option<&'a Path>,
    /// Why the run stopped early.
    pub failure: Option<&'a str>,
    pub unavailable: &'a [UnavailableFault],
    pub messages: Option<&'a Diagram>,
}

impl Page<'_> {
    pub fn render(&self) -> String {
        let facts = Facts::new(self.history);
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta http-equiv="Content-Security-Policy" content=(*POLICY);
                    title { (self.verdict()) " – " (self.title) }
                    style { (PreEscaped(STYLE)) }
                }
                body {
                    (definitions())
                    header { (self.heading()) (self.summary(&facts)) }
                    main {
                        @if let Some(violation) = Violation::first(&self.report.checks, self.history) {
                            (cycle::transactions(&violation))
                        }
                        (explorer::markup(self))
                        (self.record(&facts))
                    }
                    footer { "Whitewater " (env!("CARGO_PKG_VERSION")) ", " (self.title) }
                    (explorer::script(self, &facts))
                }
            }
        };
        crate::terminal::harmless(&page.into_string()).into_owned()
    }

    /// A run that stopped early is never valid.
    fn verdict(&self) -> Verdict {
        self.report
            .verdict
            .max(self.failure.map_or(Verdict::Valid, |_| Verdict::Unknown))
    }

    /// The verdict, its cause, and how to repeat it.
    fn heading(&self) -> Markup {
        let (verdict, causes) = (self.verdict(), diagnose(self.history, self.report));
        html! {
            h1 { (self.title) " " span.badge.(verdict.as_str()) { (verdict.as_str()) } }
            @if let [first, others @ ..] = &causes[..] {
                p #cause .warning.reason { strong { (first.title) "." } " " (first.evidence.join(" ")) }
                @for cause in others { p.muted { "Also fits: " (cause.title) "." } }
            }
            @if let Some(failure) = self.failure { p.warning.lines { "The run stopped early: " (failure) } }
            @if let Some(reason) = &self.report.reason { p.reason { (reason) } }
            @else if verdict == Verdict::Valid {
                p.reason { "A correct system could have produced this history." }
            }
            @if self.history.torn {
                p.warning { "The last line of the history was cut off in the middle and is left out." }
            }
            @for parts in self.report.checks.iter().filter(|check| check.name == parts::NAME) {
                p.muted { (parts.details.join("; ")) }
            }
            pre.command title="repeats it; click to select" { (self.command) }
            @if verdict == Verdict::Invalid {
                div.controls {
                    button #copy { "Copy as issue" } output #copied {}
                    details #issue {
                        summary { "Markdown" }
                        textarea readonly rows="14" aria-label="the issue" { (issue::markdown(self, causes.first())) }
                    }
                }
            }
        }
    }

    /// Renders the run's settings and totals.
    fn summary(&self, facts: &Facts) -> Markup {
        let [ok, fail, info] =
            [Outcome::Ok, Outcome::Fail, Outcome::Info].map(|it| facts.count(it));
        html! {
            dl.facts {
                @if let Some(plan) = self.plan {
                    (fact("system", &plan.system.name))
                    (fact("nodes", &nodes(plan)))
                    (fact("workload", &plan.workload.name))
                    (fact("model", if plan.check.model.is_empty() { "–" } else { &plan.check.model }))
                    (fact("clients", &plan.workload.clients.to_string()))
                    (fact("seed", &plan.seed.to_string()))
                    (fact("bugs switched on", &or_none(&plan.system.bugs)))
                    (fact("kinds of faults", &or_none(&plan.faults.kinds.keys().collect::<Vec<_>>())))
                    (fact("recorded / planned time", &times(plan, facts)))
                }
                (fact("operations", &format!("{}: {ok} ok, {fail} fail, {info} info", ok + fail + info)))
                (fact("keys checked", &checked(self)))
            }
            @if facts.operations.is_empty() { p { "No operations were recorded." } }
        }
    }

    /// The proof and the tables, which need no script.
    fn record(&self, facts: &Facts) -> Markup {
        let versions = versions(self.history);
        html! {
            @if let Some(found) = &self.report.counterexample { section.wide { (counterexample(facts, found)) } }
            @if let Some(diagram) = self.messages {
                h2 { (diagram.title()) }
                div.messages.from-end[diagram.ends_in_violation()] tabindex="0" { (diagram.svg()) }
            }
            section.wide { h2 { "Checks" } (tables::checks(self.report)) }
            @if self.plan.is_some() || self.history.header.run.is_some() {
                section.wide {
                    h2 { "Faults" }
                    (tables::coverage(&coverage(self.history), self.unavailable))
                    (tables::faults(facts))
                    @if !versions.is_empty() { h2 { "Versions" } (tables::versions(&versions)) }
                    h2 { "Leaders" }
                    (tables::leaders(facts))
                }
            }
        }
    }
}

fn nodes(plan: &Plan) -> String {
    let groups = plan.system.fault_groups();
    let groups = Vec::from_iter(groups.iter().map(|it| it.nodes.join(" ")));
    format!("{}: {}", plan.system.nodes.len(), groups.join(", "))
}

fn fact(name: &str, value: &str) -> Markup {
    html! { div { dt { (name) } dd { (value) } } }
}

fn or_none(names: &[impl ToString]) -> String {
    if names.is_empty() {
        return "none".to_owned();
    }
    names
        .iter()
        .map(ToString::to_string)
        .collect::<Vec<_>>()
        .join(", ")
}

fn checked(run: &Page<'_>) -> String {
    let keys = run.report.keys;
    run.checked_in_ms
        .map_or_else(|| keys.to_string(), |ms| format!("{keys}, in {ms} ms"))
}

fn times(plan: &Plan, facts: &Facts) -> String {
    let planned_ns = plan.duration_ms.saturating_mul(1_000_000);
    format!("{} / {}", duration(facts.end_ns), duration(planned_ns))
}

/// Renders the counterexample and its explanation.
fn counterexample(facts: &Facts, found: &Counterexample) -> Markup {
    let confirmed = if found.confirmed {
        "An independent exhaustive search confirmed that no order explains them."
    } else {
        "They are too many for an independent exhaustive search."
    };
    let minimal = if found.minimal {
        "None of them can be left out or weakened further."
    } else {
        "Time ran out before the counterexample was minimal."
    };
    html! {
        h2 { "Counterexample" }
        p {
            "These " (found.core.len()) " operations"
            @if let Some(key) = &found.key { " on key " code { (plain(key)) } }
            @if found.is_abridged { " contradict a sum of others" } @else { " contradict each other" }
            ": no order that respects their times explains what they "
            "returned. It takes the first " (found.prefix_events) " events of the key to see it. "
            (confirmed) " " (minimal)
        }
        (lanes::counterexample(facts, found))
        @if !found.explanation.is_empty() {
            h3 { "Why" }
            ol.explanation { @for line in &found.explanation { li { (line) } } }
        }
        h3 { "Weaker guarantees" }
        ul.explanation { @for line in still_holds(found) { li { (line) } } }
        h3 { "The operations" }
        (tables::core(facts, found))
    }
}

/// Patterns and gradients the pictures refer to.
fn definitions() -> Markup {
    // Give each fault style a texture, so that styles do not differ by colour alone.
    const TEXTURES: [&str; 6] = [
        "M0 8L8 0",
        "M0 0L8 8",
        "M4 3v2",
        "M0 4h8",
        "M4 0v8",
        "M0 4h8M4 0v8",
    ];
    html! {
        svg.defs aria-hidden="true" {
            defs {
                @for (i, texture) in TEXTURES.iter().enumerate() {
                    pattern id={ "fault-" (i) } width="8" height="8"
                        patternUnits="userSpaceOnUse" {
                        rect.ground.{ "p" (i) } width="8" height="8" style="stroke:none" {}
                        path.texture.{ "p" (i) } d=(texture) {}
                    }
                }
                pattern id="unknown" width="6" height="6" patternUnits="userSpaceOnUse"
                    patternTransform="rotate(45)" {
                    rect.unknown-ground width="6" height="6" {}
                    path.unknown-stroke d="M0 0v6" {}
                }
                @for name in ["ok", "info"] {
                    linearGradient id={ "fading-" (name) } {
                        stop.{ "stop-" (name) } offset="0" stop-opacity="0.95" {}
                        stop.{ "stop-" (name) } offset="0.3" stop-opacity="0.45" {}
                        stop.{ "stop-" (name) } offset="1" stop-opacity="0.04" {}
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
