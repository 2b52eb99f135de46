//! Adjusts the checks for Maelstrom runs.

use checkers::{Check, Verdict};
use faults::Kind;
use histories::{Event, RunInfo, Value};
use maelstrom::Challenge;

use super::of_maelstrom::{last, messages, settled_index};
use super::{CUT_SHORT, RECOVERY};
use crate::plan::of_maelstrom::LINK_KINDS;
use crate::units::amount;

/// Returns the fault kinds that could have no effect because nodes exchanged no messages.
fn moot_kinds<'a>(run: &'a RunInfo, nemesis: &[Event]) -> Vec<&'a str> {
    let are_silent =
        messages(nemesis).is_some_and(|it| it.get("between_nodes") == Some(&Value::Int(0)));
    let kinds = run.faults.iter().map(String::as_str);
    kinds
        .filter(|kind| are_silent && LINK_KINDS.map(Kind::name).contains(kind))
        .collect()
}

/// The run with only the kinds of faults that must show an effect.
pub(super) fn demanded(run: &RunInfo, nemesis: &[Event]) -> RunInfo {
    let (moot, mut demanded) = (moot_kinds(run, nemesis), run.clone());
    demanded
        .faults
        .retain(|kind| !moot.contains(&kind.as_str()));
    demanded
}

/// Adds remarks on protocol errors, and withdraws verdicts that would blame the nodes unfairly.
pub(super) fn amend(checks: &mut Vec<Check>, run: &RunInfo, nemesis: &[Event]) {
    let counted = messages(nemesis);
    let remark = |sort| {
        let remark = counted.as_ref()?.get("remarks")?.get(sort)?;
        let times = amount(remark.get("count")?.as_u64()?, "time");
        Some(format!("{} ({times})", remark.get("first")?.as_text()?))
    };
    let unanswered = remark("unmatched").or_else(|| remark("late"));
    let is_only_reported =
        last(nemesis, RECOVERY).is_some_and(|it| it.get("decides") == Some(&false.into()));
    let settles = Challenge::by_name(&run.workload).is_some_and(|it| it.settles);
    let is_unsettled =
        settles && (last(nemesis, CUT_SHORT).is_some() || settled_index(nemesis).is_none());
    for check in checks
        .iter_mut()
        .filter(|check| check.verdict != Verdict::Valid)
    {
        let reason = check.reason.clone().unwrap_or_default();
        match (check.name, &unanswered) {
            ("recovery", _) if is_only_reported => {
                let detail = format!("{reason}; this decides only with --recovery-limit");
                *check = Check::valid(check.name).with_details(vec![detail]);
            }
            ("assumptions" | "availability", Some(why)) => {
                (check.reason, check.hint) = (Some(format!("{reason}; {why}")), None);
            }
            _ if is_unsettled && check.findings.is_some() && check.verdict == Verdict::Invalid => {
                let why = "the run ended before the nodes had time to agree";
                *check = Check::unknown(check.name, why).with_details(vec![reason]);
            }
            _ => {}
        }
    }
    let mut remarks: Vec<String> = ["unmatched", "late", "zero_for_null"]
        .into_iter()
        .filter_map(remark)
        .collect();
    let moot = moot_kinds(run, nemesis).join(", ");
    if !moot.is_empty() {
        remarks.push(format!(
            "no node sent a message to another, so {moot} between them could change nothing"
        ));
    }
    if !remarks.is_empty() {
        checks.push(Check::valid("protocol").with_details(remarks));
    }
}
