//! What is said of code coverage, for a run and for a campaign.

use std::cmp::Reverse;
use std::path::Path;

use maud::{Markup, html};
use systems::definition::CoverageTool;

use super::measured::Measured;
use crate::store::code_coverage::{CodeCoverage, Function, Gap, LCOV_FILE, Setting, Share};
use crate::terminal::{hanging, one_line};
use crate::units::{amount, listed};

const ROWS_MAX: usize = 15;
/// How many more a page has in a fold.
const FOLDED_ROWS_MAX: usize = 1_000;

/// Returns the lines for the text report of a run.
pub(super) fn text(coverage: &CodeCoverage) -> String {
    let lines = headline(coverage)
        .into_iter()
        .chain(warnings(coverage, true));
    lines.map(|it| hanging("  ", &one_line(&it))).collect()
}

/// Returns the sections for the page of a run, if it has code coverage.
pub(super) fn sections(run: &Path) -> Option<Markup> {
    let coverage = CodeCoverage::of_run(run)?;
    Some(html! {
        @for warning in warnings(&coverage, true) { p.warning.caveat { (warning) } }
        @for table in tables(&coverage) { (table.markup()) }
    })
}

/// Returns the share in one line, if one was measured.
pub(crate) fn headline(coverage: &CodeCoverage) -> Option<String> {
    let share = coverage.share()?;
    let (lines, files) = (amount(share.lines, "line"), coverage.files().len() as u64);
    let mut text = format!(
        "code coverage: {} of {lines} in {}",
        percent(share),
        amount(files, "file")
    );
    text.extend(earlier_share(coverage).map(|it| format!(", and {} earlier", percent(it))));
    Some(text)
}

/// Says what could not be measured. A campaign that `has_ended` should have what the earlier had.
pub(crate) fn warnings(coverage: &CodeCoverage, has_ended: bool) -> Vec<String> {
    let mut reasons = Vec::from_iter(coverage.gaps.iter().map(reason));
    let mixed = coverage.files().iter().filter(|it| it.1.has_other_build);
    let mixed = Vec::from_iter(mixed.map(|it| it.0.clone()));
    reasons.extend((!mixed.is_empty()).then(|| {
        let files = listed(&mixed, 3);
        format!("builds differ in {files}, and only one build of each file counts")
    }));
    let lapsed = earlier_share(coverage).filter(|_| has_ended && !coverage.was_tried());
    reasons.extend(lapsed.map(|earlier| {
        let share = percent(earlier);
        format!("the earlier campaign had {share} (hint: build with the same flags)")
    }));
    let state = coverage
        .share()
        .map_or("was not measured", |_| "is incomplete");
    Vec::from_iter(
        reasons
            .iter()
            .map(|it| format!("code coverage {state}: {it}")),
    )
}

fn reason(gap: &Gap) -> String {
    match gap {
        Gap::Unsupported { setting } => match setting {
            Setting::Remote => "it needs local nodes, not hosts or containers",
            Setting::Deterministic => "a deterministic run writes no counters",
        }
        .to_owned(),
        Gap::MissingTool { tool, name } => {
            format!("there is no {name} (hint: {})", installation(*tool))
        }
        Gap::NoCounters { program, tool, why } => {
            let why = String::from_iter(why.iter().map(|it| format!(": {it}")));
            let hint = preparation(*tool);
            format!(
                "no node of {program} wrote counters{why} (hint: {hint}; see `whitewater docs code-coverage`)"
            )
        }
        Gap::Rebuilt { file } => format!("{file} changed before its counters were read"),
        Gap::NothingRan { program } => format!(
            "the counters of {program} are about none of the selected files (hint: correct `code`, \
             `include` or `exclude` in [code_coverage]; classes need line numbers)"
        ),
        Gap::NotInEveryPart => "some of the merged campaigns have none".to_owned(),
        Gap::Lost => "the counters of a run were lost (hint: is the disk full?)".to_owned(),
        Gap::Failed { program, why } => {
            let hint = " (hint: name the tools of the compiler's version in `code_coverage.tools`)";
            let hint = if why.contains("version") { hint } else { "" };
            format!("failed to read the counters of {program}: {why}{hint}")
        }
        Gap::Unreadable { program, why } => {
            format!("unreadable counters of {program} were left out: {why}")
        }
        Gap::Warning { program, text } => format!("the tool said of {program}: {text}"),
    }
}

fn installation(tool: CoverageTool) -> &'static str {
    match tool {
        CoverageTool::Go => "install Go where the nodes run",
        CoverageTool::Llvm => {
            "`rustup component add llvm-tools`, or install the LLVM of your clang"
        }
        CoverageTool::Jacoco => "`mvn --file adapters/jacoco package` builds the jars",
        CoverageTool::Python => "name the directory of the nodes' python3 in `code_coverage.tools`",
    }
}

fn preparation(tool: CoverageTool) -> &'static str {
    match tool {
        CoverageTool::Go => {
            "import whitewater/adapters/cover, and build with `-cover -covermode=atomic`"
        }
        CoverageTool::Llvm => {
            "build with LLVM's `-runtime-counter-relocation`, and do not set LLVM_PROFILE_FILE"
        }
        CoverageTool::Jacoco => "the JVM must get JAVA_TOOL_OPTIONS",
        CoverageTool::Python => "the nodes' Python needs the package coverage, and PYTHONPATH",
    }
}

/// Returns the tables of files and of functions. There are none if nothing was measured.
pub(crate) fn tables(coverage: &CodeCoverage) -> Vec<Measured> {
    let tables = [files(coverage), never_ran(coverage), changes(coverage)];
    Vec::from_iter(tables.into_iter().filter(|it| !it.rows.is_empty()))
}

fn files(coverage: &CodeCoverage) -> Measured {
    let is_compared = !coverage.earlier.is_empty();
    let row = |name: &str, share: Share, earlier: Option<Share>| {
        let counts = [share.lines, share.missed()].map(|it| it.to_string());
        let mut row = [[name.to_owned(), percent(share)], counts].concat();
        row.extend(is_compared.then(|| earlier.map_or("new".to_owned(), percent)));
        row
    };
    let mut files = Vec::from_iter(coverage.files());
    files.sort_by_key(|(_, file)| Reverse(file.share().missed()));
    let of_files = files.into_iter().map(|(name, file)| {
        let earlier = coverage.earlier.get(name);
        row(name, file.share(), earlier.map(|it| it.share))
    });
    let all = (coverage.share()).map(|it| row("all files", it, earlier_share(coverage)));
    let gone = (coverage.earlier.keys()).filter(|it| !coverage.files().contains_key(*it));
    let gone = Vec::from_iter(gone.cloned());
    let mut table = Measured {
        id: "code-coverage",
        title: "Code coverage".to_owned(),
        header: vec!["file", "ran", "lines", "missed"],
        rows: all.into_iter().chain(of_files).collect(),
        notes: vec![format!(
            "{LCOV_FILE} has each line with code. What ran just before a node died may be missing."
        )],
        figure: None,
    };
    table.header.extend(is_compared.then_some("earlier"));
    let gone = (!gone.is_empty()).then(|| format!("Only earlier: {}.", listed(&gone, 3)));
    table.notes.extend(gone);
    folded(table, "file")
}

fn never_ran(coverage: &CodeCoverage) -> Measured {
    let mut unrun = Vec::from_iter(functions(coverage).filter(|(_, it)| !it.has_run()));
    unrun.sort_by_key(|(_, it)| Reverse(it.unrun_lines));
    let row = |(file, it): (&String, &Function)| {
        let lines = it.unrun_lines.unwrap_or_default().to_string();
        vec![it.name.clone(), lines, format!("{file}:{}", it.line)]
    };
    let table = Measured {
        id: "never-ran",
        title: "The largest functions that never ran".to_owned(),
        header: vec!["function", "lines", "where"],
        rows: unrun.into_iter().map(row).collect(),
        ..Measured::default()
    };
    folded(table, "function")
}

/// Lists the functions that ran in only one of two campaigns, those that no longer ran first.
fn changes(coverage: &CodeCoverage) -> Measured {
    let mut changed = Vec::from_iter(functions(coverage).filter(|(file, function)| {
        // Overloads share a name, which has run if any of them has.
        let namesakes = coverage.files()[*file].functions.iter();
        let has_run = || (namesakes.filter(|it| it.name == function.name)).any(Function::has_run);
        let earlier = coverage.earlier.get(*file);
        earlier.is_some_and(|it| match it.functions_that_ran.contains(&function.name) {
            true => !function.has_run() && !has_run(),
            false => function.has_run(),
        })
    }));
    changed.sort_by_key(|(_, it)| Reverse(it.unrun_lines));
    let row = |(file, it): (&String, &Function)| {
        let when = if it.has_run() { "now" } else { "earlier" };
        let place = format!("{file}:{}", it.line);
        vec![it.name.clone(), format!("only {when}"), place]
    };
    let table = Measured {
        id: "code-changes",
        title: "Functions that ran in only one of the two campaigns".to_owned(),
        header: vec!["function", "ran", "where"],
        rows: changed.into_iter().map(row).collect(),
        notes: vec!["Campaigns draw their faults, so rare paths come and go.".to_owned()],
        figure: None,
    };
    folded(table, "function")
}

fn functions(coverage: &CodeCoverage) -> impl Iterator<Item = (&String, &Function)> {
    let files = coverage.files().iter();
    files.flat_map(|(name, file)| file.functions.iter().map(move |it| (name, it)))
}

/// Keeps the first rows. Only a page shows the next ones.
fn folded(mut table: Measured, noun: &str) -> Measured {
    if table.rows.len() > ROWS_MAX {
        let rest = table.rows.split_off(ROWS_MAX);
        let shown = &rest[..rest.len().min(FOLDED_ROWS_MAX)];
        table.figure = Some(html! {
            details {
                summary { "The next " (amount(shown.len() as u64, noun)) }
                table.narrow.measured {
                    thead { tr { @for name in &table.header { th { (name) } } } }
                    @for row in shown { tr { @for cell in row { td { (cell) } } } }
                }
            }
        });
        let more = amount(rest.len() as u64, &format!("more {noun}"));
        table.notes.insert(0, format!("The JSON has {more}."));
    }
    table
}

fn earlier_share(coverage: &CodeCoverage) -> Option<Share> {
    Share::of_all(coverage.earlier.values().map(|it| it.share))
}

/// Rounds, but never to none or all.
fn percent(share: Share) -> String {
    let percent = 100.0 * share.ran as f64 / share.lines.max(1) as f64;
    let least = if share.ran > 0 { 0.1 } else { 0.0 };
    let most = if share.missed() > 0 { 99.9 } else { 100.0 };
    format!("{:.1} %", percent.clamp(least, most))
}

#[cfg(test)]
mod tests;
