//! Finds the nodes that logged votes for two candidates in one term.
//!
//! Many systems log a vote before they store it, and send it only after that. A node that crashes
//! in between has not voted, and may vote again.

use std::collections::BTreeMap;

use checkers::raft::{Observation, Observer, Rule};
use faults::kinds::{Kind, Processes};
use faults::schedule::Event;
use histories::FaultSpan;

use super::Breach;
use crate::judge::spans::hits;
use crate::notes::Note;
use crate::notes::events::{Step, term_name};
use crate::notes::incidents::NodeExit;
use crate::units::seconds;

/// How many lines of one node and term are compared. A repeated line says little that is new.
const BALLOTS_MAX: usize = 64;

/// A term, its Raft group, and a node.
type Voter<'a> = (u64, Option<&'a str>, &'a str);

/// Two votes of one node in one term, for different candidates.
pub(crate) struct SecondVote {
    pub breach: Breach,
    /// Whether no crash can have undone the first vote.
    pub is_certain: bool,
    /// Whether one of the two is inferred from a `candidate` event.
    pub rests_on_candidacy: bool,
}

/// Returns at most one pair of votes for each node and term, a certain one if possible.
pub(crate) fn second_votes(
    steps: &[Step],
    faults: &[FaultSpan],
    nemesis: &[histories::Event],
) -> Vec<SecondVote> {
    let mut ballots: BTreeMap<Voter<'_>, Vec<&Step>> = BTreeMap::new();
    for step in steps {
        if let (Event::Candidate | Event::Leader | Event::Vote, Some(term)) =
            (step.logged.event, step.logged.term)
        {
            let all = ballots
                .entry((term, step.logged.raft_group.as_deref(), &step.logged.node))
                .or_default();
            all.extend((all.len() < BALLOTS_MAX).then_some(step));
        }
    }
    // We do not know the system's name for a node. So a candidacy contradicts a vote only in a
    // system that logs no vote for the node itself, as its leaders show.
    let has = |steps: &[&Step], event| steps.iter().any(|it| it.logged.event == event);
    let won = ballots.values().filter(|it| has(it, Event::Leader));
    let (with, without): (Vec<_>, Vec<_>) = won.partition(|it| has(it, Event::Vote));
    let are_votes_for_others = without.len() > with.len();
    // A node that was removed may stand without voting for itself, until it learns of its return.
    let may_abstain = |step: &&Step| {
        let removes = |fault: &FaultSpan| {
            fault.kind.parse().is_ok_and(Kind::needs_membership)
                && hits(fault, &step.logged.node)
                && fault.begin.is_none_or(|it| it.time_ns <= step.at_ns)
        };
        step.logged.event == Event::Candidate && faults.iter().any(removes)
    };
    let is_ballot = |step: &Step| {
        step.logged.candidate.is_some() || are_votes_for_others && !may_abstain(&step)
    };
    let exits: Vec<_> = NodeExit::all(nemesis).collect();
    let is_certain = |first: &Step, second: &Step| {
        let node = &first.logged.node;
        let (from_ns, to_ns) = (first.earliest_ns().min(second.earliest_ns()), second.at_ns);
        let mut exits = exits.iter().filter(|exit| exit.time_ns <= to_ns);
        let has_exited = exits.any(|exit| !exit.note.as_ref().is_ok_and(|it| it.node != *node));
        let is_stopped = (faults.iter()).any(|fault| may_undo(fault, node, from_ns, to_ns));
        // A winner has sent its requests, so it had to store its own vote.
        let has_won = first.logged.event == Event::Leader && first.at_ns <= second.earliest_ns();
        has_won || !(has_exited || is_stopped)
    };
    let second_vote = |((term, raft_group, node), steps): (&Voter<'_>, &Vec<&Step>)| {
        // A crash may have undone any vote, so each is taken for the first in turn.
        let pairs = (0..steps.len())
            .filter(|start| is_ballot(steps[*start]))
            .flat_map(|start| {
                let mut observer = Observer::of(Rule::OneVotePerTerm);
                let later = steps
                    .iter()
                    .enumerate()
                    .skip(start)
                    .filter(|(_, step)| is_ballot(step));
                Vec::from_iter(later.filter_map(|(number, step)| {
                    let vote = Observation::Vote(
                        step.logged.candidate.as_deref().unwrap_or_default(),
                        *term,
                    );
                    Some((steps[observer.observe(number, node, vote)?], *step))
                }))
            });
        let judged = pairs.map(|(first, second)| (is_certain(first, second), first, second));
        let (is_certain, first, second) =
            judged.min_by_key(|(is_certain, _, second)| (!is_certain, second.at_ns))?;
        let (one, other) = (describe(first), describe(second));
        let breach = Breach {
            rule: Rule::OneVotePerTerm,
            since_ns: first.earliest_ns(),
            at_ns: second.at_ns,
            term: *term,
            node: Some((*node).to_owned()),
            text: format!(
                "{node} voted twice in {}: {one}, and {other}",
                term_name(*term, *raft_group)
            ),
        };
        let rests_on_candidacy = has(&[first, second], Event::Candidate);
        Some(SecondVote {
            breach,
            is_certain,
            rests_on_candidacy,
        })
    };
    ballots.iter().filter_map(second_vote).collect()
}

/// Returns whether a fault may have undone a vote of `node` in this time.
fn may_undo(fault: &FaultSpan, node: &str, from_ns: u64, to_ns: u64) -> bool {
    let may = fault
        .kind
        .parse()
        .map_or(true, |kind: Kind| match kind.processes() {
            Processes::Untouched | Processes::Paused => false,
            // Its targets may change from one restart to the next.
            Processes::Interrupted => true,
            _ => hits(fault, node),
        });
    may && fault.begin.is_none_or(|it| it.time_ns <= to_ns)
        && fault.heal.is_none_or(|it| it.time_ns >= from_ns)
}

fn describe(step: &Step) -> String {
    let at = seconds(step.at_ns);
    match (&step.logged.candidate, step.logged.event) {
        (Some(candidate), _) => format!("for {candidate} at {at}"),
        (None, event) => format!("for itself as {event} at {at}"),
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{self, Invalid, Unknown, Valid};

    use checkers::results::Check;

    use crate::judge::tests::results;

    /// Judges steps 100 ms apart, in term 5 after n3 has led terms 1 and 2. `n1 for a` is a vote,
    /// `n1 leader` another event, `+kill n1` and `-kill n1` begin and end a fault. A line that ends
    /// with `?` may be a second old.
    fn checked(story: &str, logs_own_votes: bool) -> Option<Check> {
        let line = |node: &str, what: &str, term: u64| {
            let age_ms = if what.ends_with('?') { 1_000 } else { 5 };
            let what = what.trim_end_matches('?');
            let event = (what.strip_prefix("for "))
                .map_or(what.to_owned(), |name| format!("vote :candidate :{name}"));
            format!("logged {{:node :{node} :event :{event} :term {term} :age_ms {age_ms}}}\n")
        };
        let mut steps = String::new();
        for term in [1, 2] {
            steps.extend(logs_own_votes.then(|| line("n3", "for c", term)));
            steps += &line("n3", "leader", term);
        }
        for (first, rest) in story.split("; ").filter_map(|it| it.split_once(' ')) {
            let fault = |phase| {
                format!(
                    "{} {{:id 1 :phase :{phase} :targets [:{rest}]}}\n",
                    &first[1..]
                )
            };
            steps += &match &first[..1] {
                "+" => fault("begin") + &fault("inject"),
                "-" => fault("heal"),
                "n" if first.len() == 2 => line(first, rest, 5),
                _ => format!("{first} {rest}\n"),
            };
        }
        results(&steps)
            .into_iter()
            .find(|check| check.name == "terms")
    }

    fn judged(story: &str, logs_own_votes: bool) -> Option<Verdict> {
        checked(story, logs_own_votes).map(|check| check.verdict)
    }

    #[test]
    fn a_vote_that_is_inferred_from_a_candidacy_gets_a_hint_on_pre_votes() {
        for (story, expected) in [
            ("n1 candidate; n1 for c", true),
            ("n1 for b; n1 for c", false),
        ] {
            let hint = checked(story, false).unwrap().hint.unwrap();
            assert_eq!(hint.contains("pre-vote"), expected, "{story}");
        }
    }

    #[test]
    fn a_second_vote_is_a_violation_unless_a_crash_can_have_undone_the_first() {
        for (story, expected) in [
            ("n1 for b; n1 for b; n2 candidate; n2 leader", Valid),
            ("n1 for b; n1 for c", Invalid),
            ("n1 candidate; n1 for c", Invalid),
            ("n1 for c; n1 candidate", Invalid),
            ("n1 for b; +kill n1; -kill n1; n1 for c", Valid),
            ("n1 candidate; +kill n1; -kill n1; n1 for c", Valid),
            ("n1 for b; +kill n1; -kill n1; n1 leader", Valid),
            ("n1 leader; +kill n1; -kill n1; n1 for c", Invalid),
            ("n1 for b; +kill n2; -kill n2; n1 for c", Invalid),
            ("n1 for b; +pause n1; -pause n1; n1 for c", Invalid),
            ("+kill n1; -kill n1; n1 for b; n1 for c", Invalid),
            // The first line was found late, and may be from before the kill.
            ("+kill n1; -kill n1; n1 for b?; n1 for c", Valid),
            ("n1 for b; +kill n1; -kill n1; n1 for c; n1 for b", Invalid),
            ("+crash-point n1; n1 for b; n1 for c", Valid),
            ("+io-error n1; n1 for b; n1 for c", Valid),
            ("n1 for b; node-exit {:node :n1 :text :x}; n1 for c", Valid),
            ("n1 leader; +bit-flip n1; -bit-flip n1; n1 for c", Valid),
            ("n1 leader; +replace n1; -replace n1; n1 for c", Valid),
            ("+replace n1; -replace n1; n1 for b; n1 for c", Invalid),
            (
                "+member-change n1; -member-change n1; n1 candidate; n1 for c",
                Valid,
            ),
            ("+member-change n2; n1 candidate; n1 for c", Invalid),
            ("+member-change n1; n1 for b; n1 for c", Invalid),
            ("n1 for b; logged 7", Unknown),
        ] {
            assert_eq!(judged(story, false), Some(expected), "{story}");
        }
    }

    #[test]
    fn a_crash_excuses_a_second_vote_only_if_votes_are_declared_to_precede_the_sync() {
        let note = "log-events {:unmatched [] :unread [] :may_have_stored_votes true}";
        for (fault, expected) in [("kill", Unknown), ("bit-flip", Valid)] {
            let story = format!("n1 for b; +{fault} n1; -{fault} n1; n1 for c; {note}");
            assert_eq!(judged(&story, false), Some(expected), "{story}");
        }
    }

    #[test]
    fn a_system_may_log_the_vote_of_a_candidate_for_itself() {
        let own = "n1 candidate; n1 for a";
        assert_eq!(judged(own, true), Some(Valid));
        assert_eq!(judged(&format!("{own}; n1 for b"), true), Some(Invalid));
    }

    #[test]
    fn each_raft_group_has_its_own_terms() {
        let poll = "role {:node :n2 :leads true :term 5 :term_is_kept true}";
        let traced = "log-events {:unmatched [] :unread [] :has_raft_groups true}";
        for (story, expected) in [
            ("n1 leader @a; n2 leader @b", Valid),
            ("n1 leader @b; n3 leader @a; n2 leader @b", Invalid),
            ("n1 for b @a; n1 for c @b; n1 candidate @c", Valid),
            ("n1 for b @a; n1 for c @a", Invalid),
            (&format!("n1 leader @a; {poll}"), Valid),
            (&format!("n1 leader; n2 leader; {traced}"), Unknown),
        ] {
            let story = story.replace('@', ":raft_group :");
            assert_eq!(judged(&story, false), Some(expected), "{story}");
        }
    }

    #[test]
    fn a_term_has_one_leader_among_logs_and_polls() {
        let polled = |is_kept| {
            format!("n1 leader; role {{:node :n2 :leads true :term 5 :term_is_kept {is_kept}}}")
        };
        assert_eq!(judged("n1 leader; n2 leader", false), Some(Invalid));
        assert_eq!(judged(&polled(true), false), Some(Invalid));
        // The polled number may lag.
        assert_eq!(judged(&polled(false), false), Some(Valid));
    }
}
