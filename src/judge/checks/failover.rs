//! Checks that faults which were meant to force a failover did so.

use checkers::results::Check;
use faults::evidence::Parameters;
use faults::kinds::Kind;
use histories::FaultSpan;

use super::{Checker, Method, Obligation};
use crate::judge::obligations::waived;
use crate::judge::record::Record;
use crate::notes::groups::{Group, in_raft_group};
use crate::notes::roles::{Clue, InferredLeader};
use crate::notes::setup::Failover;
use crate::units::{amount, span};

pub(crate) const NAME: &str = "failover";

pub(crate) const MESH_HINT: &str = "add [roles] or `events.leader` to the definition, or \
    `timing.election_ms = 0` if the system has no leader";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Failover>() || record.has::<InferredLeader>(),
    concern: None,
    discharges: Some(Obligation::Failover),
    method: Method::Read(failover),
};

/// A shorter fault is not meant to force a failover. Some are drawn to end within an election.
const MEANT_MIN_NS: u64 = 1_000_000_000;

/// Returns `unknown` if a fault took the leader away and no failover was seen in the whole run.
/// Returns `None` for a run that has no fault to force one.
fn failover(record: &Record<'_>) -> Option<Check> {
    if record.has::<InferredLeader>() {
        return of_inference(record);
    }
    let (roles, faults) = (&record.roles, &record.faults);
    let place = in_raft_group(Group::main(&record.nemesis).raft_group());
    let led: Vec<_> = roles
        .leaders
        .iter()
        .filter(|it| it.node.is_some())
        .collect();
    // Only Raft's own term proves an election. Other numbers also grow when a leader restarts.
    let changes = led.windows(2).filter(|pair| {
        pair[0].node != pair[1].node || roles.terms_are_kept && pair[0].term != pair[1].term
    });
    if let changes @ 1.. = changes.count() as u64 {
        let detail = format!("{} of leader{place}", amount(changes, "change"));
        return Some(Check::valid(NAME).with_details(vec![detail]));
    }
    let leader = led.first()?.node.as_deref()?;
    let removing = faults.iter().filter(|it| removes(it, leader, record));
    let (away_ns, fault) = removing
        .filter_map(|fault| Some((time_alone_ns(fault, faults)?, fault)))
        .max_by_key(|(away_ns, _)| *away_ns)
        .filter(|(away_ns, _)| *away_ns >= MEANT_MIN_NS)?;
    let reason = format!(
        "no failover happened: {leader} remained the only leader{place}, although fault {} ({}) took it away for {}",
        fault.id,
        fault.kind,
        span(away_ns)
    );
    let hint = match record.note::<Failover>().and_then(|it| it.election_ms) {
        Some(election_ms) => format!(
            "faults must outlast the election timeout of {election_ms} ms several times: raise --time and \
             --fault-duration or leave them out; if the timeout is longer, give it with --election-timeout"
        ),
        None => {
            "give the system's election timeout with --election-timeout, or as `election_ms` under \
                 [timing] in its definition: the faults and the default --time follow it; \
                 `election_ms = 0` says that the system never fails over"
                .to_owned()
        }
    };
    Some(Check::unknown(NAME, reason).with_hint(hint))
}

/// Says what the inference has found. Without a change, the system may have no leader at all.
fn of_inference(record: &Record<'_>) -> Option<Check> {
    let noted = record.notes::<InferredLeader>();
    let noted = Vec::from_iter(noted.filter_map(|it| Some((it.time_ns, it.ok()?))));
    let end_ns = record.nemesis.last()?.time_ns;
    let ends_ns = noted
        .iter()
        .skip(1)
        .map(|(at_ns, _)| *at_ns)
        .chain([end_ns]);
    let spans = Vec::from_iter(noted.iter().zip(ends_ns));
    let time_ns = |is_meant: fn(&InferredLeader) -> bool| -> u64 {
        let meant = spans.iter().filter(|((_, it), _)| is_meant(it));
        meant
            .map(|((from_ns, _), to_ns)| to_ns.saturating_sub(*from_ns))
            .sum()
    };
    // A storm of elections has no centre either, but it passes.
    let is_mesh = time_ns(|it| it.is_mesh) > end_ns / 3;
    let blind_ns = time_ns(|it| it.is_mesh && it.leader.is_none());
    if blind_ns > end_ns / 3 {
        let reason = format!(
            "a change of leader: for {} the traffic singled out no node, so no leader was inferred, \
             and faults aimed at it hit any node",
            span(blind_ns)
        );
        return Some(waived(NAME, reason).with_hint(MESH_HINT));
    }
    // What the heartbeats of a mesh have named before it was recognized is noise.
    let mut named = Vec::from_iter(noted.iter().map(|(_, it)| it));
    named.retain(|it| it.leader.is_some() && !(is_mesh && it.from == Clue::Heartbeats));
    let from = named.last()?.from;
    named.dedup_by_key(|it| it.leader.clone());
    let changes = named.len() as u64 - 1;
    let detail = format!(
        "{} of leader, inferred from {from}{}",
        amount(changes, "change"),
        if is_mesh {
            "; the traffic singled out no node"
        } else {
            ""
        }
    );
    (changes > 0 || is_mesh).then(|| Check::valid(NAME).with_details(vec![detail]))
}

/// Returns whether a fault left a connected majority that could not hear the leader.
pub(crate) fn removes(fault: &FaultSpan, leader: &str, record: &Record<'_>) -> bool {
    let nodes = record.main_nodes();
    let Parameters {
        cut,
        flap_period_ms,
        program,
        with,
        ..
    } = Parameters::of(&fault.parameters);
    let is_cut = |from: &str, to: &str| cut.iter().any(|it| (&*it.0, &*it.1) == (from, to));
    let is_target = |node: &str| fault.targets.iter().any(|it| **it == *node);
    let others = nodes
        .iter()
        .filter(|node| match fault.kind.parse::<Kind>() {
            Ok(kind) if kind.silences_nodes() => is_target(leader) && !is_target(node),
            Ok(Kind::Partition) => flap_period_ms == 0 && is_cut(leader, node),
            _ => false,
        });
    let others: Vec<&String> = others.collect();
    let are_connected = (others.iter()).all(|from| others.iter().all(|to| !is_cut(from, to)));
    // Another group breaks the tie between two, and may keep a leader that it still hears.
    let has_arbiter = record.groups.len() > 1 && nodes.len() == 2;
    let are_enough = others.len() + usize::from(has_arbiter) > nodes.len() / 2;
    let is_whole = program.is_none() && with.is_empty();
    fault.effective == Some(true) && is_whole && are_enough && are_connected
}

/// Returns how long a fault was in force before another joined it, which may prevent an election.
fn time_alone_ns(fault: &FaultSpan, faults: &[FaultSpan]) -> Option<u64> {
    let (from_ns, to_ns) = (fault.inject?.time_ns, fault.heal?.time_ns);
    let others = faults.iter().filter(|it| it.id != fault.id);
    let later = others.filter(|it| it.heal.is_none_or(|heal| heal.time_ns > from_ns));
    let joined = later.filter_map(|it| Some(it.inject?.time_ns));
    joined.fold(to_ns, u64::min).checked_sub(from_ns)
}

/// Returns whether a leader that fell silent was soon replaced, which measures the election
/// timeout. A killed one does not count, since
/// its closed connections may start an election, however long the timeout is.
pub(crate) fn was_quick(record: &Record<'_>) -> bool {
    const USUAL_FAILOVER_NS: u64 = 4_000_000_000;
    let changes_ns = record.roles.changes_ns();
    let shows_it = |fault: &FaultSpan| {
        let at_ns = fault.inject?.time_ns;
        let leader = record.roles.leader_at(at_ns)?.node.as_deref()?;
        let soon = at_ns..at_ns.saturating_add(USUAL_FAILOVER_NS);
        Some(
            !fault.kind.parse().is_ok_and(Kind::ends_nodes)
                && removes(fault, leader, record)
                && changes_ns.iter().any(|it| soon.contains(it)),
        )
    };
    record.faults.iter().any(|it| shows_it(it) == Some(true))
}

#[cfg(test)]
mod tests {
    use checkers::Verdict;
    use histories::edn::parse_value;

    use super::*;
    use crate::judge::tests::result;
    use crate::notes::roles::tests::{events, nemesis};

    /// A fault's kind, targets and parameters, and its start and end in tenths of a second.
    type Row<'a> = (&'a str, &'a str, &'a str, u64, u64);

    fn verdict(leaders: &str, rows: &[Row<'_>]) -> Option<Verdict> {
        let mut all = events(leaders, false);
        all.push(nemesis(0, NAME, parse_value("{}").unwrap()));
        for (id, (kind, targets, parameters, from, to)) in rows.iter().enumerate() {
            for (phase, at) in [("inject", from), ("heal", to)] {
                let value = format!(
                    "{{:id {id} :phase :{phase} :targets [{targets}] :parameters {{{parameters}}} :effective true}}"
                );
                all.push(nemesis(*at, kind, parse_value(&value).unwrap()));
            }
        }
        result(NAME, all).map(|check| check.verdict)
    }

    #[test]
    fn a_leader_that_was_taken_away_must_be_replaced() {
        let (unknown, valid) = (Some(Verdict::Unknown), Some(Verdict::Valid));
        let pause = ("pause", ":n1", "", 10, 30);
        assert_eq!(
            verdict("leader n1 1; leader none; leader n2 2", &[pause]),
            valid
        );
        assert_eq!(
            verdict("leader n1 1; leader none; leader n1 2", &[pause]),
            unknown
        );
        let unheard = ":cut [[:n1 :n2] [:n1 :n3]]";
        for (rows, expected) in [
            (&[pause][..], unknown),
            (&[("partition", ":n1", unheard, 10, 30)], unknown),
            (&[pause, ("kill", ":n2", "", 25, 40)], unknown),
            // These are not meant to force a failover, or cannot.
            (&[("pause", ":n1", "", 10, 13)], None),
            (&[("pause", ":n2", "", 10, 30)], None),
            (&[("kill", ":n1 :n2", "", 10, 30)], None),
            (
                &[("partition", ":n1", ":cut [[:n2 :n1] [:n3 :n1]]", 10, 30)],
                None,
            ),
            (&[pause, ("kill", ":n2", "", 5, 40)], None),
        ] {
            assert_eq!(verdict("leader n1 1", rows), expected, "{rows:?}");
        }
    }

    #[test]
    fn traffic_without_a_centre_is_reported_in_place_of_changes() {
        let named = |node| format!("inferred-leader {{:leader :{node} :from :heartbeats}}\n");
        for (writer, mesh_ms, expected) in [
            ("nil", 500, "1 change of leader"),
            ("nil", 9_000, "singled out no node, so no leader"),
            (":n3", 9_000, "0 changes of leader, inferred from who"),
        ] {
            let mesh =
                format!("inferred-leader {{:leader {writer} :from :writes :is_mesh true}}\n");
            let (first, second) = (named("n1"), named("n2"));
            let steps = format!("{first}{mesh}wait {mesh_ms}\n{second}wait 5000\nsettled nil");
            let checks = crate::judge::tests::results(&steps);
            let check = checks.into_iter().find(|it| it.name == NAME).unwrap();
            let said = Vec::from_iter(check.reason.into_iter().chain(check.details));
            assert!(
                matches!(&said[..], [only] if only.contains(expected)),
                "{said:?}"
            );
        }
    }
}
