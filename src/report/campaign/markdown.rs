//! A campaign as Markdown for a job's page, and as GitHub annotations.

use checkers::Verdict;

use super::mistakes::Mistakes;
use super::problems::ProblemView;
use super::text::{LISTED_MAX, more};
use super::{View, beginning, name_of, standing};
use crate::report::diagnosis;
use crate::report::markdown::{escaped, fenced};
use crate::search::campaign::Status;
use crate::terminal::{inert, one_line, shortened};

/// With this, the listed problems fit GitHub's limit of 1 MiB for a job summary.
const QUOTED_CHARS_MAX: usize = 3_500;

pub(crate) fn render(view: &View<'_>) -> String {
    let View { headline, .. } = view;
    let (open, closed) = view.problems.split_at(view.open());
    let mut blocks = vec![
        format!("## Whitewater: {}", headline.status),
        format!("**{}**", escaped(headline.reason.trim())),
        bullets(view.gaps.iter().chain(&view.totals)),
    ];
    blocks.extend(open.iter().take(LISTED_MAX).flat_map(open_problem));
    let others = open.iter().skip(LISTED_MAX).chain(closed).map(|it| {
        let about = [std::slice::from_ref(&it.extent), &it.details]
            .concat()
            .join("; ");
        [it.problem.status.to_string(), it.name.clone(), about]
    });
    blocks.extend(table(
        "Other problems",
        ["status", "problem", "evidence"],
        others,
    ));
    blocks.push("### Coverage".to_owned());
    blocks.push(bullets(
        [&view.effort, &view.advice]
            .into_iter()
            .chain(&view.warnings),
    ));
    let cells = (view.cells.iter()).map(|it| [it.status, it.name, &it.counts].map(String::from));
    blocks.extend(table("Cells", ["verdict", "cell", "runs"], cells));
    blocks.extend(table(
        "What works",
        standing::HEADER,
        view.standing.iter().map(|row| row.cells()),
    ));
    blocks.push(folded(
        "What was and was not tested",
        &bullets(&view.coverage_lines()),
    ));
    blocks.extend(view.measured.iter().map(|it| it.markdown()));
    let unknown = (view.summary.runs.iter()).filter(|run| run.verdict == Verdict::Unknown);
    let listed = unknown.clone().take(LISTED_MAX);
    let listed = listed.map(|run| {
        [
            run.cell.clone(),
            name_of(run),
            shortened(&view.why(run), 400).into(),
        ]
    });
    blocks.extend(table("Unknown runs", ["cell", "run", "why"], listed));
    blocks.extend(more(unknown.count()));
    blocks.join("\n\n") + "\n"
}

fn open_problem(view: &ProblemView<'_>) -> Vec<String> {
    let mistakes = view.mistakes.map(Mistakes::line);
    let mut blocks = vec![
        format!("### **{}** {}", view.problem.status, escaped(&view.name)),
        bullets(
            [&view.extent]
                .into_iter()
                .chain(&view.details)
                .chain(&mistakes),
        ),
    ];
    blocks.extend(
        view.story
            .map(|story| quoted("text", &diagnosis::text(story))),
    );
    blocks.extend(view.command.iter().map(|command| {
        format!(
            "To see it again, in the directory of the results:\n\n{}",
            quoted("sh", command)
        )
    }));
    blocks.extend(
        view.report
            .iter()
            .map(|text| folded("The verdict of one run", &quoted("text", text))),
    );
    blocks.extend(view.acceptance.iter().map(|it| {
        folded(
            "To accept it",
            &format!("{}\n\n{}", quoted("toml", &it.entries), escaped(&it.hides)),
        )
    }));
    blocks
}

fn bullets<'a>(lines: impl IntoIterator<Item = &'a String>) -> String {
    Vec::from_iter(lines.into_iter().map(|line| format!("- {}", escaped(line)))).join("\n")
}

fn quoted(language: &str, text: &str) -> String {
    fenced(language, &beginning(&inert(text), QUOTED_CHARS_MAX))
}

fn folded(title: &str, body: &str) -> String {
    format!("<details><summary>{title}</summary>\n\n{body}\n\n</details>")
}

fn table(
    title: &str,
    header: [&str; 3],
    rows: impl Iterator<Item = [String; 3]>,
) -> Option<String> {
    let row = |cells: [String; 3]| format!("\n| {} |", cells.map(|it| escaped(&it)).join(" | "));
    let rows = String::from_iter(rows.map(row));
    (!rows.is_empty()).then(|| {
        format!(
            "### {title}\n\n| {} |\n|---|---|---|{rows}",
            header.join(" | ")
        )
    })
}

/// Returns the workflow commands that show the problems on a GitHub job's page.
pub(crate) fn annotations(view: &View<'_>) -> Vec<String> {
    let data = |text: &str| one_line(text).replace('%', "%25");
    let command = |level, title: &str, text: &str| {
        let title = data(title).replace(':', "%3A").replace(',', "%2C");
        format!("::{level} title={title}::{}", data(text))
    };
    let problems = view.problems.iter().filter_map(|it| {
        let level = match it.problem.status {
            Status::New | Status::Regressed => "error",
            Status::Known => "warning",
            Status::Accepted | Status::Fixed => "notice",
            Status::Quiet | Status::NotRun => return None,
        };
        let text = [std::slice::from_ref(&it.extent), &it.details]
            .concat()
            .join("; ");
        Some(command(
            level,
            &format!("{} {}", it.problem.status, it.name),
            &text,
        ))
    });
    let is_unknown = view.summary.verdict == Verdict::Unknown;
    problems
        .chain(
            view.warnings
                .iter()
                .map(|text| command("warning", "Whitewater", text)),
        )
        .chain(is_unknown.then(|| command("error", view.headline.status, &view.headline.reason)))
        .collect()
}
