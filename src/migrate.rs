//! Converts what earlier releases have stored, as it is read. Elsewhere, a field that they lack only has a default.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::SystemTime;

use checkers::Verdict;

use crate::search::campaign::{Inherited, Problem, Status, Summary};
use crate::search::signature::Signature;

/// Drops the `combinations` that a plan's scenarios were to begin with, the `combination` of each scene, and the
/// `patience` of their waits. Its schedule has what came of those.
pub(crate) fn plan(text: &str) -> Cow<'_, str> {
    let without = || {
        let is_old = text.contains("combination") || text.contains("patience");
        let mut plan: toml::Table = is_old.then(|| text.parse())?.ok()?;
        let scenarios = plan
            .get_mut("faults")?
            .get_mut("scenarios")?
            .as_table_mut()?;
        let mut has_changed = scenarios.remove("combinations").is_some();
        has_changed |= scenarios.remove("patience").is_some();
        let scenes = scenarios
            .get_mut("scenes")
            .and_then(toml::Value::as_array_mut);
        for scene in scenes
            .into_iter()
            .flatten()
            .filter_map(toml::Value::as_table_mut)
        {
            has_changed |= scene.remove("combination").is_some();
        }
        has_changed.then(|| plan.to_string())
    };
    without().map_or(text.into(), Cow::Owned)
}

/// Completes a `campaign.json` that was last written at this time.
pub(crate) fn campaign(summary: &mut Summary, written: SystemTime) {
    // Without a version, it has neither cells nor signatures.
    if summary.version == 0 {
        let written = written.max(SystemTime::UNIX_EPOCH);
        summary.began = humantime::format_rfc3339_nanos(written).to_string();
        for run in &mut summary.runs {
            run.cell = format!("{}/{}", run.system, run.workload);
            run.signature = (run.verdict == Verdict::Invalid)
                .then(|| Signature::unexplained(&run.system, &run.workload));
        }
        summary.conclude();
    }
    if summary.groups.is_empty() && summary.inherited.is_empty() {
        summary.inherited = known_problems(summary);
    }
    // Only the failures may have the faults of their problems.
    for Inherited { problem, .. } in &mut summary.inherited {
        let own = (summary.failures.iter()).filter(|it| problem.signatures.contains(&it.signature));
        let shared = own
            .map(|it| it.faults.clone())
            .reduce(|all, next| &all & &next);
        if problem.faults.is_empty() {
            problem.faults = shared.unwrap_or_default();
        }
    }
    // The first releases called a campaign valid while it ran.
    if summary.unfinished && summary.verdict == Verdict::Valid {
        summary.conclude();
    }
}

/// Returns the problems of a campaign that has inherited failures instead.
fn known_problems(summary: &Summary) -> Vec<Inherited> {
    let mut all: BTreeMap<_, Inherited> = BTreeMap::new();
    for failure in summary.failures.iter().filter(|failure| failure.known) {
        let (system, found) = (&failure.signature.system, failure.signature.fingerprint());
        let Inherited { problem, .. } = all.entry((system, found.clone())).or_insert(Inherited {
            problem: Problem::founded(&found, system, ""),
            ..Inherited::default()
        });
        problem.status = Status::Known;
        problem.signatures.insert(failure.signature.clone());
        problem.see_on(&failure.since);
        problem.see_on(&failure.last_seen);
    }
    all.into_values().collect()
}

#[cfg(test)]
mod tests {
    use crate::plan::format::Plan;

    #[test]
    fn a_plan_with_a_combination_and_a_patience_keeps_its_faults() {
        let plan = crate::plan::of_options(&["--scenarios", "generated"], "", None, 1).unwrap();
        let combination = "combination = { activity = 'election', moment = 'during', role = 'actor', fault = 'kill' }";
        let stored = (plan.to_toml()).replacen(
            "first_fault = 1\n",
            &format!("first_fault = 1\n{combination}\n"),
            1,
        );
        assert!(stored.contains(combination));
        let stored = stored + "\n[faults.scenarios.patience]\nsnapshot-installed = 2\n";
        assert_eq!(Plan::parse(&stored), Ok(plan));
    }
}
