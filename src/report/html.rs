//! The report as one HTML page that needs no network.
//!
//! [`Page::sections`] lists what the page shows. Only the explorer needs a script.

mod cycle;
mod deterministic;
mod explorer;
mod facts;
mod frame;
mod issue;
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
use crate::judge::checks::needs_real_time;
use crate::judge::checks::raft::Rulings;
use crate::judge::coverage::coverage;
use crate::judge::diagnosis::{Diagnosis, Scene};
use crate::judge::growth::Resources;
use crate::judge::timings::Timings;
use crate::judge::violations::Violations;
use crate::judge::{accepted, parts};
use crate::notes::setup::OffChecks;
use crate::notes::versions::versions;
use crate::notice::UnavailableFault;
use crate::plan::format::Plan;
use crate::plan::secrets::spotting::starred;
use crate::report::transactions::Violation;
use crate::report::{proof, text};
use crate::store;
pub(crate) use explorer::POLICY;
use facts::{Facts, plain};
pub(crate) use issue::Recipe;
use scale::duration;

/// The command of a page in its run's folder. It works wherever that is moved.
pub(crate) const REPLAY_HERE: &str = "whitewater replay .";

/// A longer value is cut even in a counterexample.
const VALUE_CHARACTERS_MAX: usize = 10_000;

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
    /// The same for someone who has none of its files.
    pub recipe: &'a Recipe,
    pub timings: Option<&'a Timings>,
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
            header.exact { (self.heading(&facts)) (self.summary(&facts)) }
            main.exact { @for section in self.sections(&facts).into_iter().flatten() { (section) } }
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
        vec![
            self.rulings(facts).blamed.first().map(raft::section),
            folder.and_then(deterministic::stack),
            transactions
                .as_ref()
                .map(|it| cycle::transactions(facts, it)),
            folder.and_then(|it| deterministic::rewind(facts, it)),
            Some(explorer::markup(self, facts.clock)),
            (self.report.counterexample.as_ref()).map(|it| counterexample(self.history, facts, it)),
            order.map(|it| order::section(facts, it)),
            self.messages.map(messages),
            folder.and_then(|it| deterministic::messages(facts, it, span_ns())),
            Some(tables::checks(facts, self.report, shown)),
            (self.timings.and_then(super::timings::of_run)).map(|it| it.markup()),
            Resources::of(self.history).map(|it| super::growth::of_run(&it).markup()),
            is_run.then(|| self.cluster(facts)),
            self.folder.and_then(super::code_coverage::sections),
        ]
    }

    fn rulings(&self, facts: &Facts) -> Rulings {
        Rulings::of_run(
            &Vec::from_iter(self.history.events.nemesis()),
            &facts.faults,
        )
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
    fn heading(&self, facts: &Facts) -> Markup {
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
            @if self.is_in_folder { p.muted { "To repeat the run, in the folder of this page:" } }
            pre.command title="repeats it; click to select" { (self.command) }
            @if let (Some(options), Verdict::Invalid, true) = (self.plan.and_then(Plan::debugger_options), verdict, self.is_in_folder && !needs_real_time(self.report)) {
                p.muted { "Add " code { (options) } " to stop at the failure in a debugger." }
            }
            @if verdict == Verdict::Invalid { (issue::markup(&self.evidence(facts, heading.as_ref()), self.recipe)) }
        }
    }

    /// Returns what an issue says of the violation, in blocks of text.
    fn evidence(&self, facts: &Facts, heading: Option<&Diagnosis>) -> Vec<String> {
        let opening = heading.map_or_else(|| text::headline(self.report, None), diagnosis::text);
        let mut blocks = vec![opening, proof::render(self.report, self.history)];
        blocks.extend(self.rulings(facts).blamed.first().map(raft::evidence));
        let violated = self
            .report
            .checks
            .iter()
            .filter(|it| it.verdict == Verdict::Invalid);
        blocks.extend(violated.map(issue::of_check));
        let settings = self.settings(facts).into_iter();
        blocks.push(
            settings
                .map(|(name, value)| format!("{name}: {value}\n"))
                .collect(),
        );
        blocks
    }

    fn summary(&self, facts: &Facts) -> Markup {
        html! {
            dl.facts { @for (name, value) in self.settings(facts) { (fact(name, &value)) } }
            @if facts.operations.is_empty() { p { "No operations were recorded." } }
        }
    }

    /// Returns the run's settings and totals.
    fn settings(&self, facts: &Facts) -> Vec<(&'static str, String)> {
        let (before, finals) = facts.operations.split_at(facts.before_final_reads);
        let kinds = BTreeSet::from_iter(facts.bands.iter().map(|it| &it.kind));
        let mut all = Vec::new();
        if let Some(plan) = self.plan {
            let model = Some(&*plan.check.model).filter(|it| !it.is_empty());
            all.push(("system", plan.system.name.clone()));
            all.extend(self.version(plan).map(|it| ("version", it)));
            all.extend([
                ("nodes", nodes(plan)),
                ("workload", plan.workload.name.clone()),
                ("model", model.unwrap_or("–").to_owned()),
                ("clients", plan.workload.clients.to_string()),
                ("seed", plan.seed.to_string()),
                ("faults injected", or_none(&Vec::from_iter(kinds))),
                ("recorded / planned time", times(plan, facts)),
            ]);
            let bugs = Some(plan.system.bugs.join(", ")).filter(|it| !it.is_empty());
            all.extend(bugs.map(|it| ("bugs switched on", it)));
            for (name, value) in &plan.system.options {
                all.push(("system option", starred(&format!("{name}={value}"))));
            }
        }
        all.push(("operations", outcomes(before)));
        all.extend((!finals.is_empty()).then(|| ("final reads", finals.len().to_string())));
        all.push(("keys checked", checked(self)));
        all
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

fn cut_if_huge(value: &str) -> String {
    checkers::abridged(value, VALUE_CHARACTERS_MAX)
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
    Vec::from_iter(names.iter().map(ToString::to_string)).join(", ")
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
fn counterexample(history: &History, facts: &Facts, found: &Counterexample) -> Markup {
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
                (who) @if let Some(key) = &found.key { " on key " code { (cut_if_huge(&plain(key))) } } " " (does) ". "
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
            (tables::core(history, found, facts.clock))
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

#[cfg(test)]
mod tests;
