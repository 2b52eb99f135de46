//! Checks the promise of pre-vote: a node that was cut off, paused or restarted deposes no healthy leader.
//!
//! A stalled leader is rightly deposed, and timing cannot tell the two apart. The updates can. While they
//! succeed without a gap, a majority has always just heard the leader. A pre-vote needs a node of that
//! majority, which must refuse it.

use checkers::Verdict;
use checkers::results::{Check, Concern};
use faults::evidence::Parameters;
use faults::kinds::{Family, Kind};
use faults::schedule::Event;
use histories::FaultSpan;

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::judge::spans::{begin_ns, overlaps};
use crate::judge::values::has_updated;
use crate::notes::events::{Step, leaderships};
use crate::notes::groups::Group;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::Role;
use crate::notes::watch::Liveness;
use crate::units::seconds;

pub(crate) const NAME: &str = "pre-vote";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Liveness>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: None,
    // A part has fewer updates, so it can only show less.
    method: Method::Read(pre_vote),
};

/// A fault that ended this many election timeouts before a candidacy has no part in it.
const AFTERMATH_TIMEOUTS: u64 = 5;

/// A node was seen in a term that follows its leader's.
struct Candidacy<'a> {
    node: &'a str,
    term: u64,
    at_ns: u64,
}

/// A candidacy that cost a healthy leader its term.
pub(crate) struct Deposal {
    pub node: String,
    pub term: u64,
    /// Since when the leader is known to have been healthy.
    pub from_ns: u64,
    pub at_ns: u64,
    pub text: String,
}

fn pre_vote(record: &Record<'_>) -> Option<Check> {
    record.note::<Liveness>()?.pre_vote_ms?;
    if Group::main(&record.nemesis).raft_groups.len() > 1 {
        let why = "not checked: an update does not tell which Raft group took it";
        return Some(Check::valid(NAME).with_details(vec![why.to_owned()]));
    }
    Some(match first_deposal(record) {
        Some(deposal) => Check::invalid(NAME, deposal.text).with_details(vec![
            "[liveness] of the definition promises pre-vote and check-quorum".to_owned(),
        ]),
        None => Check::valid(NAME),
    })
}

pub(crate) fn first_deposal(record: &Record<'_>) -> Option<Deposal> {
    let timeout_ns = record
        .note::<Liveness>()?
        .pre_vote_ms?
        .saturating_mul(1_000_000);
    let steps = Step::all(&record.nemesis);
    let leaders = leaderships(&record.roles, &steps);
    let logged = steps
        .iter()
        .filter(|it| it.logged.event == Event::Candidate);
    let logged = Vec::from_iter(logged.map(Step::as_role));
    // Another number may rise with a pre-vote.
    let polled = (record.roles.said.iter()).filter(|_| record.roles.terms_are_kept);
    let mut candidacies = Vec::from_iter(logged.iter().chain(polled).filter_map(|role| {
        Some(Candidacy {
            node: &role.node,
            term: role.term?,
            at_ns: role.at_ns,
        })
    }));
    candidacies.sort_by_key(|candidacy| (candidacy.term, candidacy.at_ns));
    candidacies.dedup_by_key(|candidacy| candidacy.term);
    candidacies.iter().find_map(|candidacy| {
        let leader = leaders.iter().find(|leader| leader.term == candidacy.term.checked_sub(1))?;
        let later = leaders.iter().filter(|later| later.term > leader.term);
        // A term with a winner may have begun with a transfer that the system made by itself.
        let successor = later.min_by_key(|later| later.term).filter(|next| next.term > Some(candidacy.term))?;
        let from_ns = sole_disturbance_ns(record, candidacy, leader, timeout_ns)?.checked_sub(timeout_ns)?;
        (leader.at_ns <= from_ns && has_no_gap(record, from_ns, candidacy.at_ns, timeout_ns / 2)).then(|| Deposal {
            node: candidacy.node.to_owned(),
            term: candidacy.term,
            from_ns,
            at_ns: candidacy.at_ns,
            text: format!(
                "{} deposed a healthy leader: it began term {} at {}, although {leader} had taken updates without a \
                 pause since {}; the next leader was {successor}",
                candidacy.node,
                candidacy.term,
                seconds(candidacy.at_ns),
                seconds(from_ns)
            ),
        })
    })
}

/// Returns since when faults have disturbed the candidate, if they have spared all other nodes.
fn sole_disturbance_ns(
    record: &Record<'_>,
    candidacy: &Candidacy<'_>,
    leader: &Role,
    timeout_ns: u64,
) -> Option<u64> {
    let since =
        |from_ns| (record.faults.iter()).filter(move |it| overlaps(it, from_ns, candidacy.at_ns));
    let recent_ns = candidacy
        .at_ns
        .saturating_sub(timeout_ns.saturating_mul(AFTERMATH_TIMEOUTS));
    let from_ns = since(recent_ns).map(begin_ns).min()?;
    let hits_only_candidate = |fault: &FaultSpan| match &Parameters::of(&fault.parameters).cut[..] {
        [] => fault
            .targets
            .iter()
            .all(|target| **target == *candidacy.node),
        links => links
            .iter()
            .all(|(from, to)| [from, to].iter().any(|end| ***end == *candidacy.node)),
    };
    let is = |fault: &FaultSpan, test: fn(Kind) -> bool| fault.kind.parse().map_or(true, test);
    // A transfer skips the pre-vote, and its message may be long under way. A restarted node has
    // forgotten its leader.
    let has_other_cause = since(leader.at_ns)
        .any(|fault| is(fault, |kind| kind.family() == Family::Administration))
        || since(0).any(|fault| is(fault, Kind::loses_synced_data))
        || record
            .notes::<NodeExit>()
            .any(|exit| (leader.at_ns..=candidacy.at_ns).contains(&exit.time_ns));
    let is_sole = since(recent_ns.min(from_ns.saturating_sub(timeout_ns))).all(hits_only_candidate);
    (is_sole && !has_other_cause && leader.node != candidacy.node).then_some(from_ns)
}

/// Returns whether at each moment of this time, an update had both begun and succeeded within the last `gap_ns`.
fn has_no_gap(record: &Record<'_>, from_ns: u64, to_ns: u64, gap_ns: u64) -> bool {
    let updates = record.operations.iter().filter(has_updated);
    let spans = updates.filter_map(|update| {
        Some((
            update.ended?.time_ns,
            update.invoked.time_ns.saturating_add(gap_ns),
        ))
    });
    let mut spans = Vec::from_iter(
        spans.filter(|(ended_ns, until_ns)| *ended_ns <= to_ns && *until_ns >= from_ns),
    );
    spans.sort_unstable();
    let covered_ns = spans
        .into_iter()
        .fold(from_ns, |covered_ns, (ended_ns, until_ns)| {
            match ended_ns <= covered_ns {
                true => covered_ns.max(until_ns),
                false => covered_ns,
            }
        });
    covered_ns >= to_ns
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Valid};

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn a_candidacy_is_blamed_only_if_the_leader_was_surely_healthy() {
        let logs = |node, event, term| {
            format!("logged {{:node :{node} :event :{event} :term {term} :age_ms 1}}\n")
        };
        let fault =
            |kind, id, node| format!("{kind} {{:id {id} :phase :begin :targets [:{node}]}}\n");
        let (writes, refusals) = (
            "n1 write 1\n".repeat(15),
            "n1 write 1 ! refused\n".repeat(6),
        );
        for (hit, meanwhile, won, expected) in [
            ("n3", String::new(), 7, Invalid),
            ("n3", fault("kill", 2, "n3"), 7, Invalid),
            ("n3", String::new(), 6, Valid),
            ("n2", String::new(), 7, Valid),
            ("n3", "wait 500\n".to_owned(), 7, Valid),
            ("n3", refusals, 7, Valid),
            ("n3", fault("kill", 2, "n2"), 7, Valid),
            ("n3", fault("command", 2, "n3"), 7, Valid),
            ("n3", fault("bit-flip", 2, "n3"), 7, Valid),
            (
                "n3",
                "node-exit {:node :n2 :text :gone}\n".to_owned(),
                7,
                Valid,
            ),
        ] {
            let steps = [
                "liveness {:limit_ms 90000 :pre_vote_ms 1000}\n",
                &logs("n1", "leader", 5),
                &writes,
                &fault("pause", 1, hit),
                &writes,
                &meanwhile,
                &writes,
                &logs("n3", "candidate", 6),
                &logs("n2", "leader", won),
            ]
            .concat();
            assert_eq!(
                verdict(NAME, &steps),
                Some(expected),
                "{hit} {meanwhile} {won}"
            );
            assert_eq!(verdict(NAME, &steps.replace(":pre_vote_ms 1000", "")), None);
        }
    }
}
