//! A table of measurements, laid out for a terminal, for Markdown and for a page.

use maud::{Markup, html};

use super::markdown::escaped;
use crate::terminal::{hanging, one_line, width};

/// What was measured of one subject, such as outages. The first column names the row.
#[derive(Default)]
pub(crate) struct Measured {
    /// The anchor of its section on a page.
    pub id: &'static str,
    pub title: String,
    pub header: Vec<&'static str>,
    pub rows: Vec<Vec<String>>,
    /// How to read the rows, and what they leave out.
    pub notes: Vec<String>,
    /// What a page shows below the rows.
    pub figure: Option<Markup>,
}

impl Measured {
    pub(crate) fn text(&self) -> String {
        let header = (self.rows.first()).map(|_| self.header.iter().map(|it| one_line(it)));
        let rows = self.rows.iter();
        let rows = rows.map(|row| Vec::from_iter(row.iter().map(|it| one_line(it))));
        let all = Vec::from_iter(header.map(Vec::from_iter).into_iter().chain(rows));
        let widest = |column: usize| {
            all.iter()
                .filter_map(move |it| it.get(column))
                .map(|it| width(it))
        };
        let widths = Vec::from_iter((0..self.header.len()).filter_map(|it| widest(it).max()));
        let mut text = format!("\n{}\n", one_line(&self.title));
        for row in &all {
            let padded = |(cell, columns): (&String, &usize)| {
                format!("  {cell}{}", " ".repeat(columns - width(cell)))
            };
            text += String::from_iter(row.iter().zip(&widths).map(padded)).trim_end();
            text += "\n";
        }
        text.extend(self.notes.iter().map(|it| hanging("  ", it)));
        text
    }

    pub(crate) fn markdown(&self) -> String {
        let line = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
        let mut text = format!("### {}\n", escaped(&self.title));
        if !self.rows.is_empty() {
            text += "\n";
            text += &line(self.header.iter().map(|it| escaped(it)).collect());
            text += &format!("|{}\n", "---|".repeat(self.header.len()));
            let rows = self.rows.iter();
            text.extend(rows.map(|row| line(row.iter().map(|it| escaped(it)).collect())));
        }
        text.extend(self.notes.iter().map(|it| format!("\n{}\n", escaped(it))));
        text.trim_end().to_owned()
    }

    pub(crate) fn markup(&self) -> Markup {
        html! {
            section #(self.id) .wide {
                h2 { (self.title) }
                @if !self.rows.is_empty() {
                    table.narrow.measured {
                        thead { tr { @for name in &self.header { th { (name) } } } }
                        @for row in &self.rows { tr { @for cell in row { td { (cell) } } } }
                    }
                }
                @if let Some(figure) = &self.figure { (figure) }
                @for note in &self.notes { p.muted { (note) } }
            }
        }
    }
}
