//! Words what the nodes used and what kept growing, for a run and for a campaign.

use std::collections::{BTreeMap, BTreeSet};

use super::measured::Measured;
use crate::judge::growth::{Driver, Increase, Resources, Trends, quantity};
use crate::search::campaign::Summary;
use crate::search::campaign::growth::Use;
use crate::units::amount;

const ID: &str = "growth";
const TITLE: &str = "What the nodes used";
const NONE: &str = "–";
const UNJUDGED: &str =
    "not shown: whether anything grows, since there were too few rounds or samples";
const HOW_TO_JUDGE: &str = "Only the scenario growth tells what keeps growing: --scenarios growth.";

/// Returns what a reader of a run's headline must not miss.
pub(crate) fn warnings(run: &Resources) -> Vec<String> {
    let growing = run.growth.iter().flat_map(|it| &it.growing);
    let growing = growing.map(|(name, it)| format!("GROWS: {name}, {}", grows(name, it)));
    let unchecked = (run.unsampled.iter()).filter(|(name, _)| run.bounds.contains_key(*name));
    let unchecked = reasons(unchecked).into_iter();
    let unchecked = unchecked.map(|it| format!("not checked: the bounds on {it}"));
    let trends = run.growth.iter();
    let unjudged = trends.filter(|it| it.growing.is_empty() && it.level.is_empty());
    let unjudged = unjudged.map(|_| UNJUDGED.to_owned());
    growing.chain(unchecked).chain(unjudged).collect()
}

/// Returns the table of a run.
pub(crate) fn of_run(run: &Resources) -> Measured {
    let row = |(name, peak): (&String, &i64)| {
        let bound = (run.bounds.get(name)).map_or(NONE.to_owned(), |it| quantity(name, *it));
        let trend = run.growth.as_ref().map(|it| match it.growing.get(name) {
            Some(growth) => grows(name, growth),
            None if it.level.contains(name) => "none".to_owned(),
            None => "too few samples".to_owned(),
        });
        let known = [name.clone(), quantity(name, *peak), bound];
        known.into_iter().chain(trend).collect()
    };
    let mut header = vec!["measure", "highest", "bound"];
    header.extend(run.growth.as_ref().map(|_| "growth"));
    let mut notes = unsampled(run.unsampled.iter());
    match &run.growth {
        Some(trends) => notes.push(activity(trends)),
        None => notes.extend((!run.peaks.is_empty()).then(|| HOW_TO_JUDGE.to_owned())),
    }
    Measured {
        id: ID,
        title: TITLE.to_owned(),
        header,
        rows: run.peaks.iter().map(row).collect(),
        notes,
        figure: None,
    }
}

fn grows(measure: &str, growth: &Increase) -> String {
    let Increase { with, node, to, .. } = growth;
    let [by, to] = [to.saturating_sub(growth.from), *to].map(|it| quantity(measure, it));
    let doubt = if growth.is_guess { "perhaps " } else { "" };
    format!("{doubt}with {with}, on {node} by {by} to {to}")
}

fn activity(trends: &Trends) -> String {
    let count = |driver| trends.activity.get(&driver).copied().unwrap_or(0);
    let caveat = match trends.workload_grows {
        true => " This workload itself stores more and more, unlike register.",
        false => "",
    };
    format!(
        "In {} s, there were {}, {} and {}.{caveat}",
        count(Driver::Time) / 1_000,
        amount(count(Driver::Operations), "operation"),
        amount(count(Driver::Elections), "election"),
        amount(count(Driver::Connections), "reset connection")
    )
}

/// Lists each reason once, after its measures.
fn reasons<'a>(unsampled: impl Iterator<Item = (&'a String, &'a String)>) -> Vec<String> {
    let mut measures = BTreeMap::<_, Vec<&str>>::new();
    unsampled.for_each(|(name, why)| measures.entry(why).or_default().push(name));
    let lines = measures.into_iter();
    Vec::from_iter(lines.map(|(why, names)| format!("{} ({why})", names.join(", "))))
}

fn unsampled<'a>(unsampled: impl Iterator<Item = (&'a String, &'a String)>) -> Vec<String> {
    let lines = reasons(unsampled).into_iter();
    lines.map(|it| format!("Not sampled: {it}.")).collect()
}

/// Returns a campaign's table, and adds a warning for each measure that grew.
pub(crate) fn of_campaign(summary: &Summary, warnings: &mut Vec<String>) -> Option<Measured> {
    summary.resources.first_key_value()?;
    let all = || summary.resources.values().flat_map(BTreeMap::values);
    let is_quiet = all().any(|it| it.quiet_peak.is_some());
    let is_compared = is_quiet && !summary.earlier_resources.is_empty();
    let mut header = vec!["measure", "highest"];
    header.extend(["in quiet runs", "growth"].iter().filter(|_| is_quiet));
    header.extend(
        ["earlier quiet runs", "earlier growth"]
            .iter()
            .filter(|_| is_compared),
    );
    let (mut rows, mut notes) = (Vec::new(), BTreeSet::new());
    for (cell, uses) in &summary.resources {
        for (name, own) in uses.iter().filter(|(_, it)| it.peak.is_some()) {
            let earlier = (summary.earlier_resources.get(cell)).and_then(|it| it.get(name));
            let value = |it: Option<i64>| it.map_or(NONE.to_owned(), |it| quantity(name, it));
            let mut row = vec![summary.about(cell, name), value(own.peak)];
            row.extend([value(own.quiet_peak), trend(own)]);
            row.push(value(earlier.and_then(|it| it.quiet_peak)));
            row.push(earlier.map_or(NONE.to_owned(), trend));
            row.truncate(header.len());
            rows.push(row);
            if !own.grew.is_empty() {
                let since = match earlier.filter(|it| it.judged > 0) {
                    Some(earlier) if earlier.grew.is_empty() => ", which is new",
                    Some(_) => ", as before",
                    None => "",
                };
                let about = summary.about(cell, &format!("{name} {}{since}", trend(own)));
                warnings.push(format!("GROWS: {about}"));
            }
        }
        let gaps = uses.iter();
        let gaps = gaps.flat_map(|(name, it)| it.unsampled.first().map(|why| (name, why)));
        notes.extend(unsampled(gaps).iter().map(|it| summary.about(cell, it)));
    }
    warnings.extend((is_quiet && all().all(|it| it.judged == 0)).then(|| UNJUDGED.to_owned()));
    let lacks_scenario = !rows.is_empty() && !is_quiet;
    Some(Measured {
        id: ID,
        title: TITLE.to_owned(),
        header,
        rows,
        notes: Vec::from_iter(
            notes
                .into_iter()
                .chain(lacks_scenario.then(|| HOW_TO_JUDGE.into())),
        ),
        figure: None,
    })
}

fn trend(used: &Use) -> String {
    let runs = amount(used.judged, "run");
    let grew = used.grew.iter();
    let grew = Vec::from_iter(grew.map(|(with, count)| format!("with {with} in {count}")));
    match (used.judged, &grew[..]) {
        (0, _) => NONE.to_owned(),
        (_, []) => format!("none in {runs}"),
        _ if used.guessed == used.grew.values().sum::<u64>() => {
            format!("perhaps {} of {runs}", grew.join(" and "))
        }
        _ => format!("{} of {runs}", grew.join(" and ")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::search::merge::join;
    use crate::search::run_summary::RunSummary;

    /// Returns a campaign of one quiet run, in which the descriptors grew or stayed level.
    fn night(seed: u64, peak: i64, has_grown: bool) -> Summary {
        let growth = json!({ "with": "connections", "node": "n1", "from": 1, "to": peak });
        let trends = match has_grown {
            true => json!({ "growing": { "descriptors": growth } }),
            false => json!({ "level": ["descriptors"] }),
        };
        let resources = json!({
            "peaks": { "descriptors": peak }, "unsampled": { "data": "far away" }, "growth": trends
        });
        let mut summary = Summary::new(seed, 1, Vec::new());
        summary.add(RunSummary {
            resources: serde_json::from_value(resources).unwrap(),
            ..RunSummary::default()
        });
        summary
    }

    #[test]
    fn a_cause_that_every_run_has_only_guessed_is_said_to_be_a_guess() {
        let mut summary = night(1, 90, true);
        let trends = summary.runs[0].resources.as_mut().unwrap().growth.as_mut();
        (trends.unwrap().growing.values_mut()).for_each(|it| it.is_guess = true);
        summary.conclude();
        let table = of_campaign(&summary, &mut Vec::new()).unwrap();
        assert!(table.rows[0][3].starts_with("perhaps with connections"));
    }

    #[test]
    fn a_merge_counts_the_runs_that_grew_and_says_whether_that_is_new() {
        for (had_grown, since) in [(false, "which is new"), (true, "as before")] {
            let mut compared = night(1, 90, true);
            compared.compare(&night(3, 20, had_grown));
            let merged = join(vec![compared, night(2, 30, false)]);
            let mut warnings = Vec::new();
            let table = of_campaign(&merged, &mut warnings).unwrap();
            let grew = "with connections in 1 of 2 runs";
            assert_eq!(table.rows[0][1..5], ["90", "90", grew, "20"]);
            assert!(warnings[0].ends_with(&format!("descriptors {grew}, {since}")));
            assert!(table.notes[0].ends_with("Not sampled: data (far away)."));
        }
    }
}
