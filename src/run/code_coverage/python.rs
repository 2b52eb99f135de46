//! Has coverage.py report on the lines that it has recorded.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;

use super::command::{Failure, Workshop};
use super::{Files, PYTHON_SCRIPT, Subject, name_of};
use crate::store::code_coverage::Function;

pub(super) fn read(
    subject: &Subject,
    counters: &[PathBuf],
    workshop: &mut Workshop,
) -> Result<Files, Failure> {
    // The nodes' own interpreter has coverage.py, and finds the same packages.
    let own = match name_of(&subject.program).starts_with("python") {
        true => subject.program.clone(),
        false => subject.program.with_file_name("python3"),
    };
    let mut report = Command::new(subject.find("python3", &[own])?);
    report
        .args(["-c", PYTHON_SCRIPT])
        .arg(workshop.list(counters)?);
    workshop.run(report.arg("report.json").args(&subject.code))?;
    let report: Report = serde_json::from_str(&workshop.text("report.json")?)
        .map_err(|why| Failure::Other(format!("coverage.py's report: {why}")))?;
    let mut files = Files::new();
    for (path, Source { lines, functions }) in report.files {
        let file = files.entry(path).or_default();
        (lines.executed_lines.iter()).for_each(|line| file.see(*line, true));
        (lines.missing_lines.iter()).for_each(|line| file.see(*line, false));
        // The one without a name is the rest of the module.
        for (name, region) in functions.into_iter().filter(|it| !it.0.is_empty()) {
            let (ran, missed) = (region.executed_lines, region.missing_lines);
            let first = ran.iter().chain(&missed).min();
            file.functions.extend(first.map(|line| Function {
                name,
                line: *line,
                unrun_lines: ran.is_empty().then_some(missed.len() as u32),
            }));
        }
    }
    Ok(files)
}

#[derive(Deserialize)]
struct Report {
    files: BTreeMap<String, Source>,
}

#[derive(Deserialize)]
struct Source {
    #[serde(flatten)]
    lines: Region,
    functions: BTreeMap<String, Region>,
}

#[derive(Deserialize)]
struct Region {
    executed_lines: Vec<u32>,
    missing_lines: Vec<u32>,
}
