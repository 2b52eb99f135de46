//! Says which rules were checked. One step that a rule could not judge keeps it off that list.

use std::collections::BTreeSet;

use strum::VariantArray;

use super::cluster::Cluster;
use super::findings::{Summary, Unchecked};
use super::rule::Rule;
use super::traced::{Traced, TracedSet};
use crate::words::listed;

const OUT_OF_REACH: &str = "were no longer compared, because the nodes' lines are too far apart (hint: give each node a file of its own)";

/// `doubt` returns what a rule lacks because of how the lines were written.
pub(super) fn describe(
    clusters: &[&Cluster],
    waived: &BTreeSet<Rule>,
    broken: &BTreeSet<Rule>,
    doubt: impl Fn(Rule) -> Option<String>,
    summary: &mut Summary,
) {
    let mut forgotten = Vec::new();
    for &rule in Rule::VARIANTS {
        let mut needs = Vec::from_iter(
            missing(clusters, rule)
                .iter()
                .map(|kind| <&str>::from(kind).to_owned()),
        );
        needs.extend(doubt(rule));
        if waived.contains(&rule) {
            summary.waived.push(rule);
        } else if needs.is_empty() || broken.contains(&rule) {
            summary.checked.push(rule);
        } else {
            forgotten.extend(
                (missing(clusters, rule).contains(&Traced::NearbyLines)).then(|| rule.to_string()),
            );
            summary.unchecked.push(Unchecked { rule, needs });
        }
    }
    summary.limits.extend((!forgotten.is_empty()).then(|| {
        format!(
            "for {}, old terms and entries {OUT_OF_REACH}",
            listed(&forgotten)
        )
    }));
    summary.remarks.extend(
        (clusters.len() > 1)
            .then(|| format!("{} groups were checked, each on its own", clusters.len())),
    );
    let silent = clusters.iter().flat_map(|cluster| {
        let unknown = cluster
            .agreement
            .members
            .iter()
            .filter(|node| !cluster.names.knows(node));
        unknown.map(|node| cluster.names.of(node))
    });
    let silent = Vec::from_iter(BTreeSet::from_iter(silent));
    summary.remarks.extend((!silent.is_empty()).then(|| {
        format!(
            "not checked, as members without a trace: {}",
            silent.join(", ")
        )
    }));
}

fn missing(clusters: &[&Cluster], rule: Rule) -> Vec<Traced> {
    let members = || clusters.iter().flat_map(|cluster| &cluster.members);
    let lacked = |seen: TracedSet| {
        Vec::from_iter(rule.needs().iter().copied().filter(|kind| !seen.has(*kind)))
    };
    let fewest = match rule {
        // One node may take the writes, and another the reads.
        Rule::FreshRead => clusters
            .iter()
            .map(|cluster| lacked(cluster.seen()))
            .min_by_key(Vec::len),
        Rule::CommitQuorum if members().any(|member| member.seen.has(Traced::Count)) => {
            Some(Vec::from_iter(
                members()
                    .any(|member| member.was_unfollowed)
                    .then_some(Traced::Boot),
            ))
        }
        _ => members()
            .map(|member| lacked(member.seen))
            .min_by_key(Vec::len),
    };
    let fewest = fewest.unwrap_or_else(|| lacked(TracedSet::default()));
    if !fewest.is_empty() {
        return fewest;
    }
    let mut unjudged = TracedSet::from_iter(members().map(|member| member.lacked_for(rule)));
    let mixes_fields = |cluster: &&Cluster| {
        cluster.seen().covers(TracedSet::of(&[
            Traced::ApplyWithoutHash,
            Traced::ApplyWithoutTerm,
        ]))
    };
    unjudged.add_if(
        rule == Rule::StateMachineSafety && clusters.iter().any(mixes_fields),
        Traced::ApplyWithoutHash,
    );
    unjudged.kinds().collect()
}
