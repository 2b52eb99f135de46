//! `whitewater doctor --system`: tries a definition, and prints what to mend.

use basics::{Context, Error, Result};
use workloads::clients::generic::{Answer, Meaning};

use crate::cli::command::ExaminedArgs;
use crate::cli::{interrupt, print, print_json};
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::plan::{parse_options, programs};
use crate::run::controller;
use crate::store::examination::{self, Finding, Unmatched};
use crate::store::{MISTAKE, RunFolder};
use crate::terminal::{hanging, harmless};

/// Nodes mostly fail alike, so a few of a statement's details tell the story.
const DETAILS_MAX: usize = 7;

pub(super) fn examine(system: &str, args: &ExaminedArgs, is_json: bool) -> Result<Exit> {
    let mut plan = plan(system, args)?;
    plan.system.find_secrets(&|_| None)?;
    if plan.system.versions.is_empty() {
        // Without the program no node starts, so there would be no logs to point to.
        let system = &plan.system;
        programs::find(
            &*system.definition()?,
            system.binary.as_deref(),
            system.here(),
        )
        .map_err(Error::failed)?;
    }
    let mut store = tempfile::Builder::new()
        .prefix("whitewater-doctor-")
        .tempdir()
        .or_failed("failed to make a directory")?;
    let folder = RunFolder::for_plan(store.path(), &plan)?;
    examination::write(&folder, &[])?;
    let failure = controller::execute(&plan, &folder, &interrupt()?, &mut |_| {}).failure;
    let logs = format!(
        "The nodes' logs are in {}",
        folder.path().join("nodes").display()
    );
    match failure {
        Some(failure) if folder.path().join(MISTAKE).exists() => {
            return Err(Error::usage(failure.text));
        }
        Some(failure) => {
            store.disable_cleanup(true);
            return Err(Error::failed(format!("{}\n  {logs}", failure.text)));
        }
        None => {}
    }
    let mut findings = examination::read(&folder)?;
    findings.extend(operations_without_rules(&plan));
    let is_sound = findings.iter().all(|finding| finding.holds != Some(false));
    store.disable_cleanup(!is_sound);
    if is_json {
        print_json(
            &serde_json::json!({ "statements": findings, "folder": (!is_sound).then(|| folder.path().display().to_string()) }),
        );
    } else {
        let client = plan.system.client()?.name();
        findings.iter().for_each(|finding| show(finding, client));
        print(&match is_sound {
            true => format!(
                "\nNo statement failed. Next: whitewater campaign {} --time 5m\n",
                shlex::try_join(system_options(system, args)).unwrap_or_default()
            ),
            false => {
                format!("\nFix the first `no`, since the others may follow from it.\n{logs}\n")
            }
        });
    }
    Ok(if is_sound { Exit::Valid } else { Exit::Usage })
}

/// `run` refuses these, also if they belong to a workload that was not tried.
fn operations_without_rules(plan: &Plan) -> Option<Finding> {
    let definition = plan.system.definition().ok()?;
    let name = definition.client.generic()?.operation_without_rules()?;
    let why = format!(
        "`{name}` has none; to see its answers, name a workload that uses it with --workload"
    );
    Some(Finding::unless("every operation has `answers`", [why]))
}

/// Returns the options that choose the same system for a run or a campaign.
fn system_options<'a>(system: &'a str, args: &'a ExaminedArgs) -> Vec<&'a str> {
    let mut options = vec!["--system", system];
    options.extend(
        args.system_option
            .iter()
            .flat_map(|option| ["--system-option", option]),
    );
    options.extend(args.workload.iter().flat_map(|name| ["--workload", name]));
    options.extend(args.binary.iter().flat_map(|path| ["--binary", path]));
    options.extend(
        args.election_timeout
            .iter()
            .flat_map(|time| ["--election-timeout", time]),
    );
    options
}

/// Returns a plan without faults, and with plain reads and writes if the system offers those.
fn plan(system: &str, args: &ExaminedArgs) -> Result<Plan> {
    let mut options = system_options(system, args);
    options.extend(["--faults", "none"]);
    let make = |options: &[&str]| -> Result<Plan> {
        Ok(Plan::make_for_doctor(
            &parse_options(options)?.plan,
            None,
            0,
        )?)
    };
    let offered = make(&options)?.system.definition()?.workloads.clone();
    let plain = ["register", "kv"]
        .into_iter()
        .find(|name| args.workload.is_none() && offered.iter().any(|workload| workload == name));
    options.extend(plain.into_iter().flat_map(|name| ["--workload", name]));
    make(&options)
}

fn show(finding: &Finding, client: &str) {
    let mark = finding
        .holds
        .map_or("-", |holds| if holds { "yes" } else { "no" });
    print(&format!("{mark:<5}{}\n", harmless(&finding.statement)));
    for detail in finding.details.iter().take(DETAILS_MAX) {
        for (number, line) in detail.lines().enumerate() {
            print(&hanging(
                if number == 0 { "     - " } else { "       " },
                &harmless(line),
            ));
        }
    }
    for of_operation in finding
        .unmatched
        .chunk_by(|one, next| one.operation == next.operation)
    {
        print(&format!(
            "\n     Put these first in `answers` of [client.{client}.operations.{}]:\n",
            of_operation[0].operation
        ));
        for line in of_operation.iter().flat_map(advice) {
            print(&format!("       {}\n", harmless(&line)));
        }
    }
    // What is to be pasted must stand apart from the findings after it.
    if !finding.unmatched.is_empty() {
        print("\n");
    }
}

/// Returns lines of TOML.
fn advice(
    Unmatched {
        node,
        occasion,
        answer,
        rule,
        ..
    }: &Unmatched,
) -> Vec<String> {
    let mut lines = vec![format!("# {node}, {occasion}: {answer}")];
    let comment: &[&str] = match rule.as_ref().map(|rule| rule.is) {
        None => &[
            "It looks like an answer that meant something else, so its outcome must stay unknown.",
        ],
        Some(Some(Meaning::Fail | Meaning::Redirect)) => &[
            "This promises that such a request never takes effect, not even later. If a leader may say",
            "the same after it has logged the entry, write is = \"info\", or a correct system may be reported as invalid.",
        ],
        Some(_) => &[],
    };
    lines.extend(comment.iter().map(|line| format!("# {line}")));
    lines.extend(rule.iter().map(inline));
    lines
}

/// Writes a rule with its conditions before its outcome.
fn inline(rule: &Answer) -> String {
    let fields = toml::Table::try_from(rule).unwrap_or_default();
    let order = [
        "status", "has", "lacks", "equals", "matches", "ok", "is", "to",
    ];
    let given = order
        .iter()
        .filter_map(|name| Some(format!("{name} = {}", fields.get(*name)?)));
    format!("{{ {} }},", Vec::from_iter(given).join(", "))
}
