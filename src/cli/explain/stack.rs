//! Takes the stack of the thread in which a failure shows, and puts it into a run's report.

use std::path::Path;

use basics::{Error, Result};
use serde::Serialize;

use super::ExplainArgs;
use crate::cli::debugger::{check_gdb, take_stack};
use crate::cli::replay::exact_plan;
use crate::interrupt::Interrupt;
use crate::judge::moment::Moment;
use crate::judge::outcome::Outcome;
use crate::plan::format::Plan;
use crate::report::progress::inform;
use crate::report::{self, json, replay_command};
use crate::search::capture::Capture;
use crate::search::goal::Goal;
use crate::search::replay::expect_steps;
use crate::search::shrink::Original;
use crate::store::{self, Stack};
use crate::terminal::one_line;

/// The report has the others.
const PRINTED_FRAMES: usize = 20;
const UNNAMED_FRAMES: &str =
    "(frames without symbols are left out; if the program is stripped, test a build that is not)";

#[derive(Serialize)]
pub(super) struct Taken {
    /// The deterministic run that it is of.
    run: String,
    #[serde(flatten)]
    stack: Stack,
}

impl Taken {
    pub(crate) fn text(&self) -> String {
        let is_named = |frame: &&String| !frame.contains("?? (");
        let mut frames = Vec::from_iter(
            self.stack
                .frames
                .iter()
                .filter(is_named)
                .map(String::as_str),
        );
        let has_unnamed = frames.len() < self.stack.frames.len();
        frames.truncate(PRINTED_FRAMES);
        frames.extend(has_unnamed.then_some(UNNAMED_FRAMES));
        format!(
            "The stack {}:\n{}report: {}/report.html\ndebug:  {} --gdb\n\n",
            one_line(&self.stack.moment),
            String::from_iter(
                frames
                    .iter()
                    .map(|frame| format!("  {}\n", one_line(frame)))
            ),
            one_line(&self.run),
            one_line(&replay_command(&self.run))
        )
    }
}

/// Returns the most time that the experiments give up for the stack.
pub(super) fn budget_ms(args: &ExplainArgs) -> u64 {
    args.time / 5
}

/// Returns `None` if the failure shows in no single thread.
pub(super) fn take(
    args: &ExplainArgs,
    mut plan: Plan,
    goal: &Goal,
    interrupt: &Interrupt,
) -> Result<Option<Taken>> {
    let (has_steps, store) = (expect_steps(&mut plan, &args.run)?, &args.store.store);
    let (mut outcome, mut moments) = reopen(&args.run, plan.clone())?;
    // A reply is mostly written far from its cause, so its stack is not worth a search.
    let is_wanted = |moment: &Moment| {
        has_steps || args.deterministic || !matches!(moment, Moment::Reply { .. })
    };
    if !moments.iter().any(is_wanted) || plan.debugger_options().is_none() {
        return Ok(None);
    }
    check_gdb()?;
    inform(format_args!("taking the stack in a deterministic run"));
    if !has_steps {
        let capture = Capture {
            goal,
            store,
            jobs: args.jobs.jobs,
            time_ms: budget_ms(args),
            interrupt,
        };
        let captured = capture.search(Original::of_plan(&args.run, plan.clone())?)?;
        let missed = || {
            Error::failed(captured.why_not_found())
                .with_hint("`replay --deterministic` tries for longer")
        };
        let run = captured.folder().ok_or_else(missed)?;
        (outcome, moments) = reopen(run, exact_plan(run, &plan)?)?;
    }
    if moments.is_empty() {
        return Err(Error::failed(
            "the failure of the deterministic run shows in no single thread",
        ));
    }
    let stack = take_stack(&outcome.plan, outcome.folder.path(), store, &moments)?;
    outcome
        .folder
        .write(store::FILE, json::to_text(&stack).as_bytes())?;
    report::write_page(&outcome)?;
    Ok(Some(Taken {
        run: outcome.shown_path(),
        stack,
    }))
}

/// Judges a run again. Also returns those moments of its failure that have a thread.
fn reopen(run: &Path, plan: Plan) -> Result<(Outcome, Vec<Moment>)> {
    let outcome = crate::run::reopen(run, plan)?;
    let moments = outcome
        .judged
        .iter()
        .flat_map(|(history, judged)| Moment::of_failure(history, &judged.report));
    let moments = moments.filter(Moment::has_thread).collect();
    Ok((outcome, moments))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_without_symbols_give_way_to_a_hint() {
        let text = |frames: &[&str]| {
            let frames = frames.iter().map(ToString::to_string).collect();
            let (run, moment) = Default::default();
            Taken {
                run,
                stack: Stack { moment, frames },
            }
            .text()
        };
        let stripped = text(&["#0  write ()", "#1  0x0046f1a3 in ?? ()"]);
        assert!(stripped.contains(&format!("#0  write ()\n  {UNNAMED_FRAMES}\n")));
        assert!(!text(&["#0  write ()"]).contains(UNNAMED_FRAMES));
    }
}
