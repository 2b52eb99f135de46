//! `whitewater check --raft-trace`: judge the traces of a Raft implementation, with no cluster.

use std::path::PathBuf;
use std::time::Instant;

use basics::{Named, Result};
use checkers::Verdict;
use checkers::raft::{Changes, Rule, Settings};
use checkers::results::Report;
use clap::Args;
use faults::kinds::Kind;
use serde_json::json;
use strum::VariantArray;

use super::CheckArgs;
use crate::cli::bounds::Bounds;
use crate::cli::{complain, print_json, print_verdict, remark};
use crate::exit::Exit;
use crate::import::input::history_file;
use crate::import::raft_trace;
use crate::judge::checks::raft::{Rulings, located};
use crate::plan::format::Plan;
use crate::report::progress::extent;
use crate::report::screen::{Extent, Rank};
use crate::report::{html, text};
use crate::store::output::Outputs;
use crate::store::records;
use crate::terminal::hanging;
use crate::units::{ms, precise_seconds};

/// The options of `check` for Raft traces.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RaftTraceArgs {
    /// Read the files as the Raft traces of one cluster, and check the rules of the protocol
    #[arg(long, conflicts_with_all = ["model", "model_program", "workload", "checks", "consistency_models", "format", "all", "certificate", "verify",
        "keys", "initial", "nil_reads", "failed_cas", "numbers_by_value", "numbers_as_written", "linearizable", "negative_balances", "lease",
        "clock_tolerance", "total_amount", "accounts", "ww_deps", "fields", "operations", "statuses", "no_return", "whole", "time_unit", "one_clock"])]
    pub raft_trace: bool,
    /// List violations of these rules without failing, separated by commas
    #[arg(
        long,
        value_name = "RULES",
        value_delimiter = ',',
        requires = "raft_trace"
    )]
    waive: Vec<String>,
    /// When a membership change takes effect: on-append or on-apply [default: on-append]
    #[arg(long, value_name = "WHEN", requires = "raft_trace")]
    raft_changes: Option<String>,
    /// Assume that all nodes take the `time` field from the same clock, so that stale reads can be
    /// detected
    #[arg(long, requires = "raft_trace")]
    shared_clock: bool,
}

/// A run's folder brings the settings of its definition.
fn settings(args: &CheckArgs) -> Result<Settings> {
    let plan = Plan::read(&args.file.join("plan.toml")).ok();
    let rejoins_empty = plan.as_ref().is_some_and(Plan::rejoins_empty);
    let destroys = |kind: Kind| {
        kind.loses_synced_data() || kind.empties_nodes() || rejoins_empty && kind.needs_membership()
    };
    let may_lose_data = plan.as_ref().is_some_and(|plan| {
        plan.schedule
            .faults
            .iter()
            .any(|fault| destroys(fault.action.kind()))
    });
    let declared = plan
        .and_then(|plan| plan.system.definition().ok()?.raft.clone())
        .unwrap_or_default();
    let (typed, mut settings) = (&args.raft, Settings::default());
    settings.changes = typed
        .raft_changes
        .as_ref()
        .map_or(Ok(declared.changes), |name| {
            Changes::parse("value of --raft-changes", name)
        })?;
    settings.waive = typed
        .waive
        .iter()
        .map(|name| Rule::parse("rule", name))
        .chain(declared.waive.into_iter().map(Ok))
        .collect::<Result<_>>()?;
    if may_lose_data {
        remark(
            "this run may have destroyed data, so the rules of recovery are waived; `check` without --raft-trace knows when it did".to_owned(),
        );
        settings.waive.extend(
            Rule::VARIANTS
                .iter()
                .filter(|rule| rule.rests_on_own_disk()),
        );
    }
    settings.shared_clock = typed.shared_clock;
    Ok(settings)
}

pub(super) fn check(args: &CheckArgs) -> Result<Exit> {
    let begun = Instant::now();
    let files = raft_trace::files([&args.file].into_iter().chain(&args.options.more_files))?;
    let inputs = || {
        let named = |file: &PathBuf| history_file(file).unwrap_or_else(|_| file.clone());
        Vec::from_iter(files.iter().map(named).chain(records::of_run(&args.file)))
    };
    let mut outputs = Outputs::new(inputs).with_json(args.output.json);
    let page = outputs.claim_any("--report", args.report.as_deref())?;
    let (settings, bounds) = (
        settings(args)?,
        Bounds::new(&args.options.limits, args.output.json),
    );
    let checked = raft_trace::check(
        &files,
        &settings,
        bounds.begin("checking the trace"),
        &bounds.cancel,
    );
    bounds.end();
    let (broken, trace) = checked?;
    let rulings = Rulings::new(broken, &[]);
    let mut check = rulings.check(std::slice::from_ref(&trace));
    if rulings
        .blamed
        .first()
        .is_some_and(|first| first.rule.is_harm() || first.rule.rests_on_own_disk())
    {
        check = check.with_hint("if these lines are from different tests, give each test a `group`, and delete the file before each run");
    }
    let report = Report::new(0, 0, vec![check], None);
    match args.output.json {
        true => print_json(&json!({
            "verdict": report.verdict,
            "reason": report.reason,
            "elapsed_ms": ms(begun.elapsed()),
            "checks": report.checks,
            "trace": trace.summary,
            "violations": Vec::from_iter(rulings.blamed.iter().map(|violation| json!({
                "rule": violation.rule,
                "harm": violation.rule.is_harm(),
                "node": violation.node,
                "text": violation.text,
                "evidence": violation.evidence,
            }))),
        })),
        false => print_verdict(&describe(&report, &rulings)),
    }
    let exit = Exit::from(report.verdict);
    let render = || {
        html::raft::page(
            "Raft trace",
            &report.checks[0],
            &rulings,
            &super::recipe(args, &files),
        )
    };
    let unwritten = page.and_then(|page| page.write(render()).err());
    Ok(unwritten.map_or(exit, |error| exit.worse(complain(error))))
}

fn describe(report: &Report, rulings: &Rulings) -> String {
    let check = &report.checks[0];
    let mut passages = vec![Rank::Essential.text(text::headline(report, None))];
    if let Some(first) = rulings.blamed.first() {
        let events = first.evidence.iter().map(|cited| {
            let time =
                String::from_iter(cited.time_ns.map(|time_ns| precise_seconds(time_ns) + "  "));
            let event = format!("{}:{}: {}", cited.file, cited.line, located(cited));
            hanging(&format!("  {time}"), &event)
        });
        // The last event is the one that breaks the rule.
        let culprit = first.evidence.len().saturating_sub(1);
        passages.push(Rank::Proof.entries(events).around(culprit));
        passages.push(Rank::Essential.text(hanging("", &rulings.gravity(first))));
    }
    let mut details = Vec::from_iter(text::check_details(check));
    // The hint comes last, but must not be cut: it names the usual cause of a false alarm.
    let hint = details.pop_if(|_| check.hint.is_some());
    passages.extend([
        Rank::Essential.text("\n"),
        Rank::Essential.text(text::check_row(check, report.reason.as_deref())),
        Rank::Support.entries(details),
        Rank::Essential.entries(hint),
    ]);
    // Any other verdict rests on all that was checked.
    if report.verdict != Verdict::Invalid || extent() == Extent::Whole {
        return Extent::Whole.render(passages);
    }
    passages.push(Rank::Essential.text("  (--details prints everything)\n"));
    Extent::Screen.render(passages)
}
