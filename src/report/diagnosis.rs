//! The diagnosis at the head of a report, as text and as HTML.

use checkers::results::Report;
use histories::History;
use maud::{Markup, html};

use super::screen::{Extent, Passage, Rank};
use super::transactions::Violation;
use crate::judge::diagnosis::Diagnosis;
use crate::symptom::SymptomKind;
use crate::terminal::{hanging, one_line};

/// Returns the diagnosis, with what a check of transactions adds. Of a history from another tool,
/// only that is known.
pub(super) fn heading(history: &History, report: &Report) -> Option<Diagnosis> {
    let diagnosis = Diagnosis::of(history, report);
    let Some(violation) = Violation::first(&report.checks, history) else {
        return diagnosis;
    };
    let anomaly = SymptomKind::Isolation.with_site(violation.anomaly.kind);
    let mut diagnosis = diagnosis.unwrap_or_else(|| Diagnosis {
        symptom: anomaly.clone(),
        title: String::new(),
        invariant: None,
        story: Vec::new(),
        log_errors: Vec::new(),
        remarks: Vec::new(),
        documented: None,
    });
    let title = format!("The transactions show {}", violation.title());
    match diagnosis.symptom == anomaly {
        true => diagnosis.title = title,
        false => diagnosis.remarks.push(title + "."),
    }
    diagnosis.remarks.extend(violation.models());
    Some(diagnosis)
}

pub(crate) fn text(diagnosis: &Diagnosis) -> String {
    Extent::Whole.render(passages(diagnosis))
}

pub(crate) fn passages(diagnosis: &Diagnosis) -> Vec<Passage> {
    let (title, notes) = (&diagnosis.title, diagnosis.notes());
    if diagnosis.story.is_empty() {
        return vec![Rank::Essential.text(hanging("", &format!("{title}. {}", notes.join(" "))))];
    }
    let story = diagnosis
        .story
        .iter()
        .map(|line| hanging(&format!("{:>11}  ", line.time()), &line.text));
    vec![
        Rank::Essential.text(hanging("", &format!("{title}."))),
        // The faults between two operations mean nothing without both.
        (Rank::Proof.entries(story).around(diagnosis.story.len() - 1))
            .preferring(|place| diagnosis.story[place].is_of_operation()),
        // They qualify the story, which could mislead without them.
        Rank::Essential.entries(notes.iter().map(|note| hanging("", note))),
        Rank::Proof.entries(diagnosis.quotes().map(|quote| hanging("", &quote))),
    ]
}

pub(crate) fn markup(diagnosis: &Diagnosis) -> Markup {
    html! {
        strong { (diagnosis.title) "." } " "
        @if !diagnosis.story.is_empty() {
            ol.story { @for line in &diagnosis.story { li { span.muted { (line.time()) } " " span { (line.text) } " " } } }
        }
        @for note in diagnosis.notes() { p { (note) " " } }
        @for quote in diagnosis.quotes() { " " code.quote { (one_line(&quote)) } }
    }
}
