//! Checks the terms that nodes report or log: none decreases, and each has one leader and one vote
//! of each node. The rules are those of a Raft trace. This decides which reports are certain enough for them.

mod forgotten;
pub(crate) mod votes;

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::raft::{Observation, Observer, Rule};
use checkers::results::Check;
use checkers::results::Concern;
use faults::kinds::Kind;
use faults::schedule::Event;
use histories::FaultSpan;

use super::{Checker, Method, groups, raft, recovery};
use crate::judge::record::Record;
use crate::notes::events::{LogEvents, Logged, Step, leaderships, term_name};
use crate::notes::groups::{Declared, Group, Groups, Within};
use crate::notes::roles::{Role, Roles};
use crate::units::seconds;

pub(crate) const NAME: &str = "terms";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run(),
    concern: Some((Verdict::Invalid, Concern::NodeState)),
    discharges: None,
    method: Method::Read(terms),
};

/// The maximum number of findings to list, and likewise of concurrent leaders.
const LISTED_MAX: usize = 5;

const RAFT_GROUPS_HINT: &str =
    "if the nodes run several Raft groups, capture `(?<group>…)` under [events]";

fn terms(record: &Record<'_>) -> Option<Check> {
    if record.notes::<Groups>().any(|it| it.note.is_err())
        || record.notes::<Declared>().any(|noted| noted.note.is_err())
    {
        return Some(Check::unknown(NAME, "the note on the groups is malformed"));
    }
    groups::join(record.groups.iter().enumerate().flat_map(|(at, nodes)| {
        let (each, later) = (nodes.in_all_raft_groups(), &record.groups[at + 1..]);
        each.into_iter()
            .filter_map(move |group| Some((group.label(), of_group(record, &group, later)?)))
    }))
}

/// Checks a group for forgotten terms and for two leaders in one term.
///
/// A definition may use any number that grows with each new leader, such as the term of the last
/// applied entry, which lags. By default, this therefore only checks that no earlier leader had a
/// higher term than the last one. With persistent Raft terms (`term_is_kept`), no node's term may
/// decrease and no term may have two leaders. Logged terms are Raft's, but may not be stored yet.
fn of_group(record: &Record<'_>, group: &Group, later: &[Group]) -> Option<Check> {
    // A group may rest on those that start before it, so their lost data can be an excuse too.
    let is_later = |node: &faults::Name| later.iter().any(|it| it.has(node));
    let faults = record
        .faults
        .iter()
        .filter(|it| it.targets.is_empty() || !it.targets.iter().all(is_later));
    let roles = Roles::of_group(&record.nemesis, group);
    let (steps, gaps) = (
        Step::of_group(&record.nemesis, group),
        gaps(record, group, &roles),
    );
    let polled = roles.said.iter().map(|it| it.term);
    let logged = steps.iter().map(|it| it.logged.term);
    if polled.chain(logged).flatten().next().is_none() && gaps.is_empty() {
        return None;
    }
    let (mut findings, mut excused) = (Vec::new(), Vec::new());
    let has_recovered = recovery::has_recovered(&record.nemesis);
    let mut all = breaches(&roles, &steps, &record.faults, has_recovered);
    let votes = votes::second_votes(&steps, &record.faults, &record.nemesis);
    let mut certain = votes.iter().filter(|vote| vote.is_certain);
    let hint = match all.is_empty() && certain.all(|vote| vote.rests_on_candidacy) {
        true => {
            "a candidate counts as having voted for itself; if the system logs the same line for a \
             pre-vote, remove the group `term` from `events.candidate`"
        }
        false => {
            "a node that forgets its term or its vote can elect a second leader; the histories of such \
             clusters need not show it"
        }
    };
    let may_be_stored = search(record, group).is_some_and(|search| search.may_have_stored_votes);
    let mut doubt = None;
    for vote in votes {
        let is_open = !raft::settles(&record.nemesis, group.name.as_deref(), vote.breach.rule)
            && !faults.clone().any(|fault| explains(fault, &vote.breach));
        if may_be_stored && !vote.is_certain && is_open {
            doubt.get_or_insert_with(|| vote.breach.text.clone());
        }
        match vote.is_certain {
            true => all.push(vote.breach),
            false => excused.push(vote.breach.text + "; a crash may have undone the first vote"),
        }
    }
    all.retain(|breach| !raft::settles(&record.nemesis, group.name.as_deref(), breach.rule));
    let is_unnamed = |step: &Step| step.logged.term.is_some() && step.logged.raft_group.is_none();
    let may_mix_groups = group.within == Within::Any
        && steps.iter().any(is_unnamed)
        && breaches(&roles, &[], &record.faults, true).is_empty();
    let has_raft_groups = search(record, group).is_some_and(|search| search.has_raft_groups);
    for breach in all {
        match faults.clone().find(|fault| explains(fault, &breach)) {
            Some(fault) => excused.push(format!(
                "{}, after fault {} ({}) destroyed synced data",
                breach.text, fault.id, fault.kind
            )),
            None => findings.push(breach.text),
        }
    }
    let check = match findings.is_empty() {
        true if record.notes::<Logged>().any(|it| it.note.is_err()) => {
            Check::unknown(NAME, "a logged event cannot be read")
        }
        true => match doubt {
            Some(text) => Check::unknown(NAME, format!("{text}, with a crash between")).with_hint(
                "a node that forgets its vote looks like this; if yours logs a vote before it stores \
                 it, add `votes_precede_sync = true` under [events]",
            ),
            None => Check::valid(NAME),
        },
        false if may_mix_groups && has_raft_groups => {
            let reason = format!(
                "the logged events may be of different Raft groups: {}",
                findings.remove(0)
            );
            Check::unknown(NAME, reason).with_hint(RAFT_GROUPS_HINT)
        }
        false if may_mix_groups => Check::invalid(NAME, findings.remove(0))
            .with_hint(format!("{hint}; {RAFT_GROUPS_HINT}")),
        false => Check::invalid(NAME, findings.remove(0)).with_hint(hint),
    };
    findings.extend(excused);
    let count = findings.len();
    findings.truncate(LISTED_MAX);
    if count > LISTED_MAX {
        findings.push(format!("and {} more", count - LISTED_MAX));
    }
    findings.extend(forgotten::loading(record, &roles));
    findings.extend(gaps.into_iter().chain(rivals(&roles)));
    Some(check.with_details(findings))
}

fn search(record: &Record<'_>, group: &Group) -> Option<LogEvents> {
    let mut notes = record.notes::<LogEvents>().filter_map(|noted| noted.ok());
    notes.find(|note| note.group == group.name)
}

/// Says what the logs should have shown, and did not.
fn gaps(record: &Record<'_>, group: &Group, roles: &Roles) -> Vec<String> {
    let Some(LogEvents {
        unmatched,
        unread,
        unnamed,
        ..
    }) = search(record, group)
    else {
        return Vec::new();
    };
    // Some systems appoint their first leader, and a single node needs no votes.
    let has_elected = !roles.changes_ns().is_empty();
    let has_voters = record
        .run
        .is_some_and(|run| group.among(&run.nodes).len() > 1);
    let unmatched = unmatched.into_iter().filter(|event| match event {
        Event::Candidate | Event::Leader => has_elected,
        Event::Follower | Event::Vote => has_elected && has_voters,
        _ => false,
    });
    let unmatched = unmatched.map(|event| {
        format!("not checked: `events.{event}` matched no line, although the leader changed")
    });
    let unread = unread.iter().map(|part| format!("not checked: {part}"));
    let is_unnamed = has_elected && unnamed.iter().any(|name| group.covers(Some(name)));
    let unnamed = is_unnamed.then(|| {
        "not checked: no line of [events] named it, although its leader changed".to_owned()
    });
    // What the search missed is said once, not for each Raft group.
    let unread = unread.filter(|_| group.raft_group().is_none());
    unmatched.chain(unnamed).chain(unread).collect()
}

/// Returns the reports that break what the nodes promise about their terms.
pub(crate) fn breaches(
    roles: &Roles,
    steps: &[Step],
    faults: &[FaultSpan],
    recovered: bool,
) -> Vec<Breach> {
    let mut breaches = Vec::new();
    if roles.terms_are_kept {
        breaches.extend(forgotten::terms(roles, steps, faults));
    }
    let no_roles = Roles::default();
    for (raft_group, steps) in Step::by_raft_group(steps) {
        // A probe does not say which Raft group it describes.
        let polled = if raft_group.is_none() {
            roles
        } else {
            &no_roles
        };
        breaches.extend(shared(&leaderships(polled, &steps), raft_group));
    }
    if recovered && breaches.is_empty() {
        breaches.extend(went_back(&roles.said));
    }
    breaches
}

/// Returns whether this fault can have made a correct node lose synced data before the breach.
pub(crate) fn explains(fault: &FaultSpan, breach: &Breach) -> bool {
    may_destroy_data(fault, breach.node.as_ref(), breach.since_ns, breach.at_ns)
}

/// Returns whether a fault can have destroyed, by `at_ns`, what this node or any had synced at `since_ns`.
pub(super) fn may_destroy_data(
    fault: &FaultSpan,
    node: Option<&String>,
    since_ns: u64,
    at_ns: u64,
) -> bool {
    let kind: Option<Kind> = fault.kind.parse().ok();
    let began = fault.inject.map(|inject| fault.begin.unwrap_or(inject));
    let hits = |node: &String| fault.targets.iter().any(|it| **it == **node);
    // An emptied node is a new one, which must keep its own promises.
    let is_replaced = faults::evidence::empties_nodes(fault)
        && node.is_some()
        && fault.heal.is_none_or(|it| it.time_ns >= since_ns);
    (kind.is_some_and(Kind::loses_synced_data) || is_replaced)
        && began.is_some_and(|it| it.time_ns <= at_ns)
        && node.is_none_or(hits)
}

/// A report of a node that contradicts an earlier one.
pub(crate) struct Breach {
    pub rule: Rule,
    /// The time of the earlier report.
    pub since_ns: u64,
    pub at_ns: u64,
    pub term: u64,
    /// The node that lost its state. `None` if it may be any voter.
    pub node: Option<String>,
    pub text: String,
}

/// Finds terms with more than one leader.
fn shared(said: &[Role], raft_group: Option<&str>) -> Vec<Breach> {
    let mut observer = Observer::of(Rule::OneLeaderPerTerm);
    Vec::from_iter(said.iter().enumerate().filter_map(|(number, second)| {
        let term = second.term.filter(|_| second.leads)?;
        let first = &said[observer.observe(number, &second.node, Observation::Leads(term))?];
        Some(Breach {
            rule: Rule::OneLeaderPerTerm,
            since_ns: first.at_ns,
            at_ns: second.at_ns,
            term,
            node: None,
            text: format!(
                "2 leaders in {}: {}, {}",
                term_name(term, raft_group),
                first.node,
                second.node
            ),
        })
    }))
}

/// Finds an earlier leader with a higher term than the final leader of a majority.
fn went_back(said: &[Role]) -> Option<Breach> {
    let mut last: BTreeMap<&str, &Role> = BTreeMap::new();
    for role in said {
        last.insert(&role.node, role);
    }
    let leading = last.values().filter(|role| role.leads);
    let leader = leading.max_by_key(|role| role.term)?;
    let term = leader.term?;
    let agreeing = last.values().filter(|role| role.term == Some(term)).count();
    if agreeing <= last.len() / 2 {
        return None;
    }
    let earlier = said.iter().filter(|role| role.leads);
    let latest = earlier.max_by_key(|role| role.term)?;
    (latest.term > Some(term)).then(|| Breach {
        rule: Rule::MonotonicTerms,
        since_ns: latest.at_ns,
        at_ns: leader.at_ns,
        term,
        node: None,
        text: format!(
            "the terms went back: {latest} led at {}, and {leader} in the end",
            seconds(latest.at_ns)
        ),
    })
}

/// Describes periods in which several nodes claimed leadership. This is not a violation: a leader
/// may not know that it was deposed.
fn rivals(roles: &Roles) -> Vec<String> {
    let mut rivals = roles.rivals();
    rivals.sort_by_key(|it| std::cmp::Reverse(it.to_ns - it.from_ns));
    let count = rivals.len();
    let lines = rivals.iter().take(LISTED_MAX).map(|it| {
        format!(
            "{} claimed leadership at the same time, from {} to {}",
            it.nodes.join(" and "),
            seconds(it.from_ns),
            seconds(it.to_ns)
        )
    });
    let mut lines: Vec<String> = lines.collect();
    if count > LISTED_MAX {
        lines.push(format!("and {} more times", count - LISTED_MAX));
    }
    lines
}

#[cfg(test)]
mod tests {
    use histories::Event;
    use histories::edn::parse_value;

    use super::*;
    use crate::judge::tests::result;
    use crate::notes::Note;
    use crate::notes::roles::tests::{events, nemesis};

    /// Judges the roles in a run that recovered.
    fn judged(mut events: Vec<Event>) -> Option<Check> {
        let recovery = parse_value("{:limit_ms 9 :took_ms 1}").unwrap();
        events.push(nemesis(99, "recovery", recovery));
        result(NAME, events)
    }

    fn check(rows: &str, are_kept: bool, expected: Option<&str>) {
        let found = judged(events(rows, are_kept)).expect("terms are reported");
        assert_eq!(found.reason.as_deref(), expected, "{rows}");
        assert_eq!(found.verdict == Verdict::Valid, expected.is_none());
    }

    #[test]
    fn a_persistent_term_never_decreases_and_has_one_leader() {
        let forgot = "n2 forgot its term: it was in term 7, and in term 3 at 0.30 s";
        check("n1 7*; n2 7; n3 7; n2 3; n2 7", true, Some(forgot));
        // Term 0 may only mean that it is loading.
        check("n1 7*; n2 7; n3 7; n2 0; n2 7", true, None);
        check("n2 7; n3 7; n2 0; n2 3", true, Some(forgot));
        // Killed before it persisted the term.
        check("n1 7*; n2 7; n2 8; n2 7", true, None);
        check(
            "n1 7*; n2 7; n1 -; n2 7*",
            true,
            Some("2 leaders in term 7: n1, n2"),
        );
        check("n1 7*; n2 7; n1 8; n2 8*; n1 9*; n2 9", true, None);
        // A lagging term proves neither violation.
        check("n1 7*; n2 7; n2 3; n2 7", false, None);
        check("n1 7*; n2 7*; n1 8; n2 8*", false, None);
    }

    #[test]
    fn only_earlier_damage_to_the_same_node_excuses_a_forgotten_term() {
        // n2 forgets its term at 0.3 s.
        let roles = events("n1 7*; n2 7; n3 7; n2 3; n2 7", true);
        for (kind, node, at_ms, verdict) in [
            ("bit-flip", "n2", 200, Verdict::Valid),
            ("lying-fsync", "n2", 200, Verdict::Valid),
            ("bit-flip", "n3", 200, Verdict::Invalid),
            ("bit-flip", "n2", 400, Verdict::Invalid),
            ("power-loss", "n2", 200, Verdict::Invalid),
            ("replace", "n2", 200, Verdict::Valid),
            ("replace", "n3", 200, Verdict::Invalid),
        ] {
            let fault = format!("{{:id 1 :phase :inject :targets [:{node}]}}");
            let fault = nemesis(at_ms / 100, kind, parse_value(&fault).unwrap());
            let found = judged([&roles[..], &[fault]].concat()).unwrap();
            assert_eq!(found.verdict, verdict, "{kind} of {node} at {at_ms} ms");
        }
    }

    #[test]
    fn a_term_whose_write_may_have_failed_is_a_promise_only_once_the_node_uses_it() {
        // n2 reports term 7 at 0.1 s, and term 3 at 0.3 s.
        let (quiet, leading) = ("n2 3; n2 7; n3 3; n2 3", "n2 3; n2 7*; n3 3; n2 3");
        let vote = "{:node :n2 :event :vote :term 7 :candidate :n1 :age_ms 1}";
        let vote = [nemesis(1, Logged::NAME, parse_value(vote).unwrap())];
        for (rows, logged, kind, node, at_ms, effective, verdict) in [
            (quiet, &[][..], "fd-limit", "n2", 0, true, Verdict::Valid),
            (quiet, &[], "io-error", "n2", 0, true, Verdict::Valid),
            (quiet, &[], "io-error", "n2", 0, false, Verdict::Invalid),
            (quiet, &[], "io-error", "n3", 0, true, Verdict::Invalid),
            (quiet, &[], "io-error", "n2", 200, true, Verdict::Invalid),
            (quiet, &[], "slow-fsync", "n2", 0, true, Verdict::Invalid),
            (quiet, &vote, "io-error", "n2", 0, true, Verdict::Invalid),
            (leading, &[], "io-error", "n2", 0, true, Verdict::Invalid),
        ] {
            let fault =
                format!("{{:id 1 :phase :inject :targets [:{node}] :effective {effective}}}");
            let fault = nemesis(at_ms / 100, kind, parse_value(&fault).unwrap());
            let found = judged([&events(rows, true), logged, &[fault]].concat()).unwrap();
            assert_eq!(found.verdict, verdict, "{rows}, {kind} of {node}");
        }
    }

    #[test]
    fn a_fault_that_failed_only_the_writes_of_other_nodes_excuses_no_term() {
        let roles = events("n2 3; n2 7; n3 3; n2 3", true);
        let phase = |at, rest: &str| {
            let fault = format!("{{:id 1 :targets [:n2 :n3] :effective true {rest}}}");
            nemesis(at, "io-error", parse_value(&fault).unwrap())
        };
        for (hits, verdict) in [(1, Verdict::Valid), (0, Verdict::Invalid)] {
            let heal = format!(":phase :heal :evidence {{:n2 {{:hits {hits}}} :n3 {{:hits 4}}}}");
            let fault = [phase(0, ":phase :inject"), phase(2, &heal)];
            let found = judged([&roles[..], &fault].concat()).unwrap();
            assert_eq!(found.verdict, verdict, "{hits} hits");
        }
    }

    #[test]
    fn a_pattern_that_missed_an_election_is_remarked() {
        let remarks = |rows| {
            let note = parse_value("{:unmatched [:vote :snapshot_begun] :unread []}").unwrap();
            let all = [events(rows, true), vec![nemesis(9, "log-events", note)]].concat();
            judged(all).unwrap().details
        };
        assert!(remarks("n1 1*; leader n1 1").is_empty());
        assert_eq!(
            remarks("n1 1*; leader n1 1; leader n2 2"),
            ["not checked: `events.vote` matched no line, although the leader changed"]
        );
    }

    #[test]
    fn the_last_leader_has_the_highest_term() {
        let back = "the terms went back: n1 (term 9) led at 0.00 s, and n2 (term 1) in the end";
        check("n1 9*; n2 9; n3 9; n1 0; n2 1*; n3 1", false, Some(back));
        // A majority is in a higher term: n2 is an old leader that does not know it yet.
        check("n1 9*; n2 9; n3 9; n1 -; n2 1*; n3 9", false, None);
        assert_eq!(judged(events("n1 -", false)), None);
    }
}
