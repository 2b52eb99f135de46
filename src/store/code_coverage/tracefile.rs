//! Writes code coverage as an LCOV file, in which every count is 0 or 1.

use std::collections::BTreeSet;

use basics::{Error, Result};
use lcov::Record;

use super::{CodeCoverage, LCOV_FILE, SourceFile};
use crate::terminal::one_line;

/// A few bytes of a foreign summary can name millions of lines.
const LINES_MAX: u64 = 20_000_000;

pub(super) fn render(coverage: &CodeCoverage) -> Result<String> {
    let lines: u64 = coverage.files.values().map(|it| it.lines.count()).sum();
    if lines > LINES_MAX {
        let why = format!("it would have {lines} lines, and the limit is {LINES_MAX}");
        return Err(Error::failed(format!("failed to write {LCOV_FILE}: {why}"))
            .with_hint("select files with `code_coverage.include`"));
    }
    let files = coverage.files.iter();
    let records = files.flat_map(|(name, file)| records(name, file));
    Ok(records.map(|it| format!("{it}\n")).collect())
}

fn records(name: &str, file: &SourceFile) -> Vec<Record> {
    let path = one_line(name).into();
    let (mut records, mut counts) = (vec![Record::SourceFile { path }], Vec::new());
    let mut names = BTreeSet::new();
    for function in &file.functions {
        // LCOV knows a function only by its name, which overloads share.
        let name = match names.insert(&function.name) {
            true => one_line(&function.name),
            false => format!("{}:{}", one_line(&function.name), function.line),
        };
        records.push(Record::FunctionName {
            name: name.clone(),
            start_line: function.line,
        });
        let count = function.has_run().into();
        counts.push(Record::FunctionData { name, count });
    }
    let found = counts.len() as u32;
    let hit = file.functions.iter().filter(|it| it.has_run()).count() as u32;
    records.append(&mut counts);
    records.extend([
        Record::FunctionsFound { found },
        Record::FunctionsHit { hit },
    ]);
    records.extend(file.lines.iter().map(|line| Record::LineData {
        line,
        count: file.ran.has(line).into(),
        checksum: None,
    }));
    let (found, hit) = (file.share.lines as u32, file.share.ran as u32);
    records.extend([Record::LinesFound { found }, Record::LinesHit { hit }]);
    records.push(Record::EndOfRecord);
    records
}
