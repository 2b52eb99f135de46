//! The report as one HTML page that needs no network.
//!
//! [`Page::sections`] lists what the page shows. Only the explorer needs a script.

mod cycle;
mod deterministic;
mod explorer;
mod facts;
mod frame;
mod lanes;
mod order;
pub(crate) mod raft;
mod roles;
mod scale;
mod tables;

use std::collections::BTreeSet;
use std::path::Path;

use checkers::Verdict;
use checkers::results::{Counterexample, Report};
use histories::{History, Operation, Outcome};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};

use super::diagnosis;
use super::lamport::Diagram;
use super::proof::still_holds;
use crate::judge::checks::raft::Rulings;
use crate::judge::coverage::coverage;
use crate::judge::diagnosis::{Diagnosis, Scene};
use crate::judge::violations::Violations;
use crate::judge::{accepted, parts};
use crate::notes::setup::OffChecks;
use crate::notes::versions::versions;
use crate::notice::UnavailableFault;
use crate::plan::format::Plan;
use crate::plan::secrets::spotting::starred;
use crate::report::markdown::fenced;
use crate::report::transactions::Violation;
use crate::report::{proof, text};
use crate::store;
pub(crate) use explorer::POLICY;
use facts::{Facts, plain};
use scale::duration;

/// Trackers limit the length of an issue.
const PLAN_BYTES_MAX: usize = 40_000;

const STYLE: &str = include_str!("html/style.css");

/// Returns a whole page with the common style. Characters that could mislead are escaped.
pub(crate) fn document(title: &str, head: &Markup, body: &Markup) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content=(*POLICY);
                (head)
                title { (title) }
                style { (PreEscaped(STYLE)) }
            }
            body { (body) }
        }
    };
    crate::terminal::harmless(&page.into_string()).into_owned()
}

/// Returns a path as the target of a link.
pub(crate) fn href(path: &Path) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.');
    let bytes = path.as_os_str().as_encoded_bytes().iter();
    let bytes = bytes.map(|byte| {
        if std::path::is_separator(char::from(*byte)) {
            b'/'
        } else {
            *byte
        }
    });
    percent_encode(&Vec::from_iter(bytes), ESCAPED).to_string()
}

/// Returns a verdict or another status as a coloured word.
pub(crate) fn badge(status: &str) -> Markup {
    html! { span.badge.(status) { (status) } }
}

/// Returns an entry of a `dl.facts`.
pub(crate) fn fact(name: &str, value: &str) -> Markup {
    html! { div { dt { (name) } dd { (value) } } }
}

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
    /// Whether the page is stored in that folder. Its links then survive a move.
    pub is_in_folder: bool,
    /// Why the run stopped early.
    pub failure: Option<&'a str>,
    pub unavailable: &'a [UnavailableFault],
    pub messages: Option<&'a Diagram>,
}

impl Page<'_> {
    pub(crate) fn render(&self) -> String {
        let facts = Facts::new(self.history);
        let body = html! {
            (definitions())
            header { (self.heading()) (self.summary(&facts)) }
            main { @for section in self.sections(&facts).into_iter().flatten() { (section) } }
            footer { "Whitewater " (env!("CARGO_PKG_VERSION")) ", " (self.title) }
            (explorer::script(self, &facts))
        };
        let title = format!("{} – {}", self.status(), self.title);
        document(&title, &html! {}, &body)
    }

    /// Returns the sections in their order, or `None` for one that has nothing to show. Each brings
    /// its own heading.
    fn sections(&self, facts: &Facts) -> Vec<Option<Markup>> {
        let transactions = Violation::first(&self.report.checks, self.history);
        let shown = transactions.as_ref().map(|it| it.anomaly);
        let order = self
            .violations
            .found
            .first()
            .and_then(|it| it.order.as_ref());
        let is_run = self.plan.is_some() || self.history.header.run.is_some();
        let is_deterministic = self.plan.is_some_and(|it| it.deterministic.is_some());
        let folder =
            (self.folder).filter(|_| is_deterministic && self.report.verdict == Verdict::Invalid);
        let span_ns = || Scene::new(self.history, self.report).span_ns();
        let rulings = Rulings::of_run(
            &Vec::from_iter(self.history.events.nemesis()),
            &self.history.faults(),
        );
        vec![
            rulings.blamed.first().map(raft::section),
            folder.and_then(deterministic::stack),
            transactions
                .as_ref()
                .map(|it| cycle::transactions(facts, it)),
            folder.and_then(|it| deterministic::rewind(facts, it)),
            Some(explorer::markup(self)),
            (self.report.counterexample.as_ref()).map(|it| counterexample(facts, it)),
            order.map(|it| order::section(facts, it)),
            self.messages.map(messages),
            folder.and_then(|it| deterministic::messages(facts, it, span_ns())),
            Some(tables::checks(facts, self.report, shown)),
            is_run.then(|| self.cluster(facts)),
        ]
    }

    /// A run that stopped early is never valid.
    fn verdict(&self) -> Verdict {
        self.report
            .verdict
            .max(self.failure.map_or(Verdict::Valid, |_| Verdict::Unknown))
    }

    fn status(&self) -> &'static str {
        match self.verdict() {
            Verdict::Valid if accepted::qualifies(self.report) => accepted::NAME,
            verdict => verdict.as_str(),
        }
    }

    /// The verdict, its diagnosis, and how to repeat it.
    fn heading(&self) -> Markup {
        let (verdict, heading) = (
            self.verdict(),
            diagnosis::heading(self.history, self.report),
        );
        html! {
            h1 { (self.title) " " (badge(self.status())) }
            @if let Some(heading) = &heading { div #cause .warning.reason { (diagnosis::markup(heading)) } }
            @if let Some(failure) = self.failure { p.warning.lines { "The run stopped early: " (failure) } }
            @for line in super::text::reservations(self.report, self.history) { p.warning { (line) } }
            @if let Some(reason) = &self.report.reason { p.reason.muted[heading.is_some()] { (reason) } }
            @else if verdict == Verdict::Valid {
                p.reason {
                    "A correct system could have produced this history."
                }
            }
            @for check in OffChecks::besides(&self.report.checks, self.history) {
                p.muted { "Not checked: " (check.name) " (" (check.remedy()) ")." }
            }
            @if self.history.torn {
                p.warning { "The last line of the history was cut off in the middle and is left out." }
            }
            @for parts in self.report.checks.iter().filter(|check| check.name == parts::NAME) {
                p.muted { (parts.details.join("; ")) }
            }
            pre.command title="repeats it; click to select" { (self.command) }
            @if let (Some(options), Verdict::Invalid, true) = (self.plan.and_then(Plan::debugger_options), verdict, self.is_in_folder) {
                p.muted { "Add " code { (options) } " to stop at the failure in a debugger." }
            }
            @if verdict == Verdict::Invalid {
                div.controls {
                    button #copy { "Copy as issue" } output #copied {}
                    details #issue {
                        summary { "Markdown" }
                        textarea readonly rows="14" aria-label="the issue" { (markdown(self, heading.as_ref())) }
                    }
                }
            }
        }
    }

    /// Renders the run's settings and totals.
    fn summary(&self, facts: &Facts) -> Markup {
        let (before, finals) = facts.operations.split_at(facts.before_final_reads);
        let kinds = BTreeSet::from_iter(facts.bands.iter().map(|it| &it.kind));
        html! {
            dl.facts {
                @if let Some(plan) = self.plan {
                    (fact("system", &plan.system.name))
                    @if let Some(version) = self.version(plan) { (fact("version", &version)) }
                    (fact("nodes", &nodes(plan)))
                    (fact("workload", &plan.workload.name))
                    (fact("model", if plan.check.model.is_empty() { "–" } else { &plan.check.model }))
                    (fact("clients", &plan.workload.clients.to_string()))
                    (fact("seed", &plan.seed.to_string()))
                    @if !plan.system.bugs.is_empty() { (fact("bugs switched on", &plan.system.bugs.join(", "))) }
                    @for (name, value) in &plan.system.options { (fact("system option", &starred(&format!("{name}={value}")))) }
                    (fact("faults injected", &or_none(&Vec::from_iter(kinds))))
                    (fact("recorded / planned time", &times(plan, facts)))
                }
                (fact("operations", &outcomes(before)))
                @if !finals.is_empty() { (fact("final reads", &finals.len().to_string())) }
                (fact("keys checked", &checked(self)))
            }
            @if facts.operations.is_empty() { p { "No operations were recorded." } }
        }
    }

    /// Returns the campaign's label, or else the versions that were asked for or reported.
    fn version(&self, plan: &Plan) -> Option<String> {
        let asked = plan.system.versions.iter().map(|it| it.name.clone());
        let mut versions = Vec::from_iter(asked);
        if versions.is_empty() {
            versions.extend(plan.system.label.clone());
        }
        if versions.is_empty() {
            versions = store::node_versions(self.folder?);
        }
        (!versions.is_empty()).then(|| versions.join(", "))
    }

    /// The tables of faults, versions and leaders.
    fn cluster(&self, facts: &Facts) -> Markup {
        let versions = versions(self.history);
        let load = match &self.history.header.run {
            Some(run) if run.clients == 0 => "tests",
            _ => "operations",
        };
        html! {
            section.wide {
                h2 { "Faults" }
                (tables::coverage(&coverage(self.history), self.unavailable, load))
                (tables::faults(facts))
                @if !versions.is_empty() { h2 { "Versions" } (tables::versions(&versions)) }
                h2 { "Leaders" }
                (tables::leaders(facts))
            }
        }
    }
}

fn messages(diagram: &Diagram) -> Markup {
    html! {
        h2 { (diagram.title()) }
        div.messages.from-end[diagram.ends_in_violation()] tabindex="0" { (diagram.svg()) }
    }
}

fn outcomes(operations: &[Operation]) -> String {
    let count = |outcome| operations.iter().filter(|it| it.outcome == outcome).count();
    let [ok, fail, info] = [Outcome::Ok, Outcome::Fail, Outcome::Info].map(count);
    format!("{}: {ok} ok, {fail} fail, {info} info", operations.len())
}

fn nodes(plan: &Plan) -> String {
    let groups = plan.system.fault_groups();
    let groups = Vec::from_iter(groups.iter().map(|it| it.nodes.join(" ")));
    format!("{}: {}", plan.system.nodes.len(), groups.join(", "))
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
    let (who, does) = match (found.core.len(), found.is_abridged) {
        (1, true) => ("This operation".to_owned(), "contradicts a sum of others"),
        (1, false) => ("This operation".to_owned(), "cannot have happened"),
        (count, true) => (
            format!("These {count} operations"),
            "contradict a sum of others",
        ),
        (count, false) => (format!("These {count} operations"), "contradict each other"),
    };
    html! {
        section #counterexample .wide {
            h2 { "Counterexample" }
            p {
                (who) @if let Some(key) = &found.key { " on key " code { (plain(key)) } } " " (does) ". "
                @if found.confirmed { "An independent exhaustive search confirmed that. " }
                @else { "The proof is too large for an independent exhaustive search. " }
                @if found.minimal { "Nothing in it can be left out or weakened further." }
                @else { "The search for a smaller one was cut short." }
            }
            (lanes::counterexample(facts, found))
            @if !found.explanation.is_empty() {
                h3 { "Why" }
                ol.explanation { @for line in &found.explanation { li { (line) } } }
            }
            h3 { "Weaker guarantees" }
            ul.explanation { @for line in still_holds(found) { li { (line) } } }
            h3 { "The operations" }
            (tables::core(found))
        }
    }
}

/// Patterns and gradients the pictures refer to.
fn definitions() -> Markup {
    html! {
        svg.defs aria-hidden="true" {
            defs {
                marker #arrow viewBox="0 0 10 10" refX="9" refY="5" markerWidth="5" markerHeight="5" orient="auto" {
                    path.arrow-head d="M0 0L10 5L0 10z" {}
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

/// Returns the diagnosis, the operations, the replay command and the plan.
fn markdown(page: &Page<'_>, heading: Option<&Diagnosis>) -> String {
    let mut parts =
        Vec::from_iter(heading.map(|heading| fenced("text", &diagnosis::text(heading))));
    parts.push(fenced(
        "text",
        &(text::headline(page.report, None) + &proof::render(page.report, page.history)),
    ));
    parts.push(format!(
        "To repeat it, with Whitewater {}:",
        env!("CARGO_PKG_VERSION")
    ));
    parts.push(fenced("sh", page.command));
    parts.extend(page.plan.map(|plan| match plan.to_toml() {
        plan if plan.len() > PLAN_BYTES_MAX => {
            "The plan is too long to paste: attach `plan.toml` from the run directory.".to_owned()
        }
        plan => format!(
            "<details><summary>plan.toml, for whitewater run --plan</summary>\n\n{}\n\n</details>",
            fenced("toml", &plan)
        ),
    }));
    parts.join("\n\n") + "\n"
}

#[cfg(test)]
mod tests;
