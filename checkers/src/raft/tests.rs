//! Traces in a short notation. `a send append b 2 previous=1:1 entries=2:2#x commit=1` is a message
//! of term 2 with the entry of index 2, term 2 and hash x. `2:2@ab/abc+d` has the voters a and b,
//! three outgoing ones, and a learner.

mod defects;
mod etcd;
mod legal;
mod logged;
mod reach;

use serde_json::{Value, json};
use strum::VariantArray;

use super::Rule::*;
use super::*;

/// Node a leads term 1 of a, b and c. Index 1 is applied on a and b, which trace all kinds of events.
const HEALTHY: &str = "
    a boot term=0 members=abc; b boot term=0 members=abc; c boot term=0 members=abc
    a role candidate 1; a write term=1 vote=a; a synced; a send vote b 1 last=0:0
    b receive vote a 1 last=0:0; b role follower 1; b write term=1 vote=a; b synced; b send vote_reply a 1 granted=true
    a receive vote_reply b 1 granted=true; a role leader 1; a write entries=1:1#x; a synced
    a send append b 1 previous=0:0 entries=1:1; b receive append a 1 previous=0:0 entries=1:1
    b write entries=1:1#x; b synced; b send append_reply a 1 matched=1
    a receive append_reply b 1 matched=1; a commit 1; a apply 1 hash=x
    b receive append a 1 previous=1:1 commit=1; b commit 1; b apply 1 hash=x";
/// Makes a the leader of term 3.
const REELECTED: &str = "a role candidate 3; a write term=3 vote=a; a synced; a receive vote_reply b 3 granted=true; a role leader 3";
/// Gives b index 2, which is not committed.
const REPLICATED: &str =
    "b receive append a 1 previous=1:1 entries=2:1; b write entries=2:1; b synced";
const DEPOSED: &str = "b role follower 2; b write term=2; b synced";

const VOTED: &str = "b receive vote c 2 last=1:1; b write term=2 vote=c; b synced; b send vote_reply c 2 granted=true";

fn members(text: &str) -> Value {
    let (text, learners) = text.split_once('+').unwrap_or((text, ""));
    let (voters, outgoing) = text.split_once('/').unwrap_or((text, ""));
    let [voters, outgoing, learners] =
        [voters, outgoing, learners].map(|names| Vec::from_iter(names.chars()));
    json!({ "voters": voters, "outgoing": outgoing, "learners": learners })
}

fn scalar(text: &str) -> Value {
    text.parse().unwrap_or_else(|_| text.into())
}

fn entry(text: &str) -> Value {
    let parts = Vec::from_iter(text.split([':', '#', '@']));
    let [hash, voters] = ['#', '@'].map(|mark| text.split_once(mark).map(|(_, rest)| rest));
    json!({ "index": scalar(parts[0]), "term": scalar(parts[1]), "hash": hash, "members": voters.map(members) })
}

fn line(text: &str) -> String {
    if text.starts_with(['{', '[']) {
        return text.to_owned();
    }
    let words = Vec::from_iter(text.split(' '));
    let positional: &[_] = match words[1] {
        "role" => &["node", "event", "role", "term"],
        "send" | "receive" => &["node", "event", "kind", "peer", "term"],
        _ => &["node", "event", "index"],
    };
    let fields = words.iter().enumerate().map(|(at, word)| {
        word.split_once('=')
            .unwrap_or_else(|| (positional[at], word))
    });
    let fields = fields.map(|(name, value)| match name {
        "entries" => (name, value.split(',').map(entry).collect()),
        "last" | "previous" | "snapshot" => (name, entry(value)),
        "members" => (name, members(value)),
        _ => (name, scalar(value)),
    });
    Value::from_iter(fields).to_string()
}

fn lines(trace: &str) -> Vec<String> {
    let parts = [
        ("HEALTHY", HEALTHY),
        ("REELECTED", REELECTED),
        ("REPLICATED", REPLICATED),
        ("DEPOSED", DEPOSED),
        ("VOTED", VOTED),
    ];
    let trace = parts.iter().fold(trace.to_owned(), |trace, (name, steps)| {
        trace.replace(name, steps)
    });
    trace
        .split([';', '\n'])
        .map(str::trim)
        .filter(|step| !step.is_empty())
        .map(line)
        .collect()
}

fn check_with(settings: Settings, lines: &[String]) -> (Vec<Violation>, Summary) {
    let mut checker = Checker::new(vec![Source::file("t", settings)]);
    lines.iter().for_each(|line| checker.push(0, line, None));
    let summary = checker.finish();
    (checker.take_violations(), summary)
}

fn check(lines: &[String]) -> (Vec<Violation>, Summary) {
    check_with(
        Settings {
            shared_clock: true,
            ..Settings::default()
        },
        lines,
    )
}

#[track_caller]
fn broken(lines: &[String]) -> Vec<Rule> {
    let (violations, summary) = check(lines);
    assert_eq!(summary.defects, [""; 0], "{lines:#?}");
    violations.iter().map(|violation| violation.rule).collect()
}

#[rustfmt::skip]
const VIOLATIONS: &[(Rule, &str)] = &[
    (MonotonicTerms, "HEALTHY; b role follower 0"),
    (MonotonicTerms, "HEALTHY; b write term=0"),
    (MonotonicTerms, "b boot; b send vote_reply a 4 granted=true; b boot term=3"),
    (MonotonicTerms, "b boot term=2 entries=1:2; b send vote a 2 last=1:2"),
    (MonotonicTerms, "b boot term=2 complete=true; b role follower 2; b receive append a 2; b role candidate 2"),
    (OneVotePerTerm, "HEALTHY; b write term=1 vote=c; b synced; b send vote_reply c 1 granted=true"),
    (OneVotePerTerm, "HEALTHY; c write term=1 vote=c; c send vote_reply a 1 granted=true"),
    (OneVotePerTerm, "a role leader 2; a boot; a send vote_reply b 2 granted=true"),
    (OneVotePerTerm, "b boot; b send vote_reply a 4 granted=true; b boot term=4"),
    (DurableVote, "HEALTHY; b write term=2 vote=c; b send vote_reply c 2 granted=true"),
    (DurableVote, "HEALTHY; DEPOSED; b send vote_reply c 2 granted=true"),
    (DurableVote, "HEALTHY; b receive append c 2 previous=1:1; b send append_reply c 2 matched=1"),
    (DurableVote, "HEALTHY; a write term=2; a synced; a receive vote_reply b 2 granted=true; a role leader 2; a send append b 2"),
    (DurableCandidacy, "HEALTHY; b write term=2 vote=b; b send vote c 2 last=1:1"),
    (DurableCandidacy, "HEALTHY; a write entries=2:1; a write term=2 vote=a id=v; a synced id=v; a send vote c 2 last=2:1"),
    (UpToDateVote, "HEALTHY; b receive vote c 2 last=0:0; b write term=2 vote=c; b synced; b send vote_reply c 2 granted=true"),
    (UpToDateVote, "HEALTHY; b receive vote c 2 last=1:1; REPLICATED; b write term=2 vote=c; b synced; b send vote_reply c 2 granted=true"),
    (ElectionQuorum, "a boot members=abc complete=true; a role leader 1"),
    (ElectionQuorum, "HEALTHY; a receive vote_reply b 2 granted=true; a receive vote_reply c 3 granted=false; a role leader 3"),
    (ElectionQuorum, "HEALTHY; a write entries=2:1@abc+d; a receive vote_reply d 2 granted=true; a role leader 2"),
    (ElectionQuorum, "HEALTHY; a write entries=2:1@ade/abc; a receive vote_reply d 2 granted=true; a role leader 2"),
    (ElectionQuorum, "a boot members=abc; a write term=1 vote=a; a role leader 1; a receive vote_reply b 1 granted=false"),
    (OnlyLeaderAppends, "HEALTHY; b write entries=2:1"),
    (OnlyLeaderAppends, "HEALTHY; a send append b 2"),
    (OnlyLeaderAppends, "HEALTHY; REELECTED; a send append b 3 previous=1:3"),
    (OnlyLeaderAppends, "a boot; a write entries=1:3; a write entries=2:2"),
    (LeaderAppendOnly, "HEALTHY; a write entries=2:1; a write truncate=2"),
    (LeaderAppendOnly, "HEALTHY; a write entries=2:1#x id=7; a send append b 1 previous=1:1 entries=2:1; a failed id=7; a write entries=2:1#y"),
    (RejectOldTerm, "HEALTHY; DEPOSED; REPLICATED"),
    (RejectOldTerm, "HEALTHY; DEPOSED; b receive append a 1 previous=1:1; b send append_reply a 2 matched=1"),
    (RejectOldTerm, "HEALTHY; b receive append a 1 previous=1:1 entries=2:1; VOTED; b write entries=2:1"),
    (RejectOldTerm, "HEALTHY; b receive append a 1 previous=1:1 entries=2:1; VOTED; b send append_reply a 1 matched=2"),
    (RejectOldTerm, "HEALTHY; a receive vote c 2 last=1:1; a write term=2 vote=c; a synced; a send vote_reply c 2 granted=true; a write entries=2:1"),
    (RejectOldTerm, "HEALTHY; DEPOSED; b receive vote c 1 last=1:1; b write term=2 vote=c; b synced; b send vote_reply c 2 granted=true"),
    (ConsistencyCheck, "HEALTHY; REPLICATED; DEPOSED; b receive append c 2 previous=2:2 entries=3:2; b write entries=3:2"),
    (ConsistencyCheck, "HEALTHY; REPLICATED; DEPOSED; b receive append c 2 previous=1:1 entries=2:2; b send append_reply c 2 matched=2"),
    (ConsistencyCheck, "HEALTHY; REPLICATED; DEPOSED; b receive append c 2 previous=1:1; b send append_reply c 2 matched=2"),
    (ConsistencyCheck, "HEALTHY; REPLICATED; DEPOSED; b receive append c 2 previous=2:2 commit=2; b commit 2"),
    (TruncateOnConflict, "HEALTHY; REPLICATED; b receive append a 1 previous=0:0 entries=1:1; b write entries=1:1"),
    (DurableAck, "HEALTHY; b receive append a 1 previous=1:1 entries=2:1; b write entries=2:1; b send append_reply a 1 matched=2"),
    (DurableAck, "HEALTHY; b receive append a 1 previous=1:1 entries=2:1; b write entries=2:1 id=7; b failed id=7; b send append_reply a 1 matched=2"),
    // The first sync comes too late, and only then shows that syncs are traced.
    (DurableAck, "b boot; b write entries=1:1; b send append_reply a 1 matched=1; b synced"),
    (CommitQuorum, "HEALTHY; a write entries=2:1; a synced; a commit 2"),
    (CommitQuorum, "HEALTHY; a write entries=2:1; a receive append_reply b 1 matched=2; a commit 2"),
    (CommitQuorum, "HEALTHY; REELECTED; a write entries=2:3; a synced; a receive append_reply b 1 matched=2; a commit 2"),
    (CommitQuorum, "HEALTHY; a write entries=2:1@abcd,3:1; a synced; a receive append_reply b 1 matched=3; a commit 3"),
    (CommitQuorum, "HEALTHY; a write entries=2:1; a synced; a send append b 1 previous=1:1 entries=2:1 commit=2"),
    (CommitOwnTerm, "HEALTHY; a write entries=2:1; REELECTED; a receive append_reply b 3 matched=2; a commit 2"),
    (FollowerCommit, "HEALTHY; REPLICATED; b commit 2"),
    (FollowerCommit, "HEALTHY; REPLICATED; DEPOSED; b receive append c 2 previous=1:1 commit=2; b commit 2"),
    (FollowerCommit, "HEALTHY; a send append c 1 commit=1"),
    (FollowerCommit, "HEALTHY; REPLICATED; b boot term=3 entries=1:1,2:1 members=abc; b receive append c 2 previous=2:2 commit=2; b commit 2"),
    (RecoverSynced, "HEALTHY; REPLICATED; b boot term=1 vote=a entries=1:1,2:1 commit=2"),
    (FollowerCommit, "b boot term=1 entries=1:1,2:1 commit=2 complete=true; b commit 1"),
    (ApplyCommitted, "HEALTHY; REPLICATED; b apply 2 term=1"),
    (ApplyInOrder, "HEALTHY; b apply 1 hash=x"),
    (ApplyInOrder, "a apply 2 term=1; b boot; b restore snapshot=1:1; b apply 3 term=1"),
    (AnswerCommitted, "HEALTHY; a write entries=2:1; a serve 2"),
    (SnapshotCommitted, "HEALTHY; a write entries=2:1; a write snapshot=2:1"),
    (SnapshotCommitted, "HEALTHY; b write snapshot=1:0"),
    (RestoreForward, "b boot; b apply 5 term=1; b restore snapshot=4:1"),
    (LogFollowsSnapshot, "HEALTHY; c write snapshot=1:1; c boot snapshot=1:1 entries=3:1"),
    (LogFollowsSnapshot, "HEALTHY; c write snapshot=2:2; c boot snapshot=2:2 entries=1:1,3:1"),
    (CompactAfterSnapshot, "HEALTHY; a write snapshot=1:1; a write compact=1"),
    (OneChangeAtATime, "HEALTHY; a write entries=2:1@abcd; a write entries=3:1@abcde"),
    (ChangeAfterOwnCommit, "HEALTHY; REELECTED; a write entries=2:3@ab"),
    (QuorumsOverlap, "HEALTHY; a write entries=2:1@abcde"),
    (ReadIndex, "HEALTHY; a read id=7 read_index=true; a serve 1 id=7"),
    (ReadIndex, "HEALTHY; a read id=7 read_index=true; a send append b 1; a receive append_reply b 1; a serve 0 id=7"),
    (ReadIndex, "HEALTHY; a write entries=2:1; REELECTED; a read id=7 read_index=true; a send append b 3; a receive append_reply b 3; a serve 1 id=7"),
    (ReadIndex, "HEALTHY; a serve 1; a boot term=1 vote=a entries=1:1; a role leader 1; a read id=7 read_index=true; a serve 0 id=7"),
    (ReadIndex, "HEALTHY; a send append b 1; a read id=7 read_index=true; a receive append_reply b 1; a serve 1 id=7"),
    (ReadIndex, "HEALTHY; a send append b 1 id=1; a read id=7 read_index=true; a send append b 1 id=2; a receive append_reply b 1 id=1; a serve 1 id=7"),
    (ReadIndex, "HEALTHY; a write entries=2:1@abcd; a read id=7 read_index=true; a send append d 1; a receive append_reply d 1; a serve 1 id=7"),
    (ReadIndex, "HEALTHY; a read id=7 read_index=true; a role follower 2; a serve 1 id=7"),
    (RecoverSynced, "b boot; b write entries=1:1; b send append_reply a 1 matched=1; b boot"),
    (RecoverSynced, "HEALTHY; b boot term=1 vote=a entries=1:1,2:1"),
    (RecoverSynced, "HEALTHY; b boot term=1 vote=a"),
    (RecoverSynced, "HEALTHY; b boot term=1 entries=1:1"),
    (RecoverSynced, "HEALTHY; b boot term=1 vote=a entries=1:1; b boot term=0 entries=1:1"),
    (RecoverSynced, "HEALTHY; b boot term=1 vote=a entries=1:1#y"),
    (OneLeaderPerTerm, "a role leader 2; a role follower 3; b role leader 2"),
    (LogMatching, "a write entries=4:2#x; b write entries=4:2#y"),
    (LogMatching, "a write entries=3:1,4:2; b write entries=3:2,4:2"),
    (LeaderCompleteness, "HEALTHY; c role leader 2"),
    (LeaderCompleteness, "b boot; b role follower 2; b write entries=1:1; b commit 1; c boot; c role leader 2"),
    (KeepCommitted, "b boot; b write entries=1:1; b commit 1; b write entries=1:2"),
    (StateMachineSafety, "a apply 3 hash=x; b apply 3 hash=y"),
    (StateMachineSafety, "a apply 3 term=2; b apply 4 term=1"),
    (StateMachineSafety, "HEALTHY; c write entries=1:2; c commit 1"),
    (FreshRead, "a serve 5 time=1; b read id=7 time=2; b serve 4 id=7 time=3"),
    (AnswerOwnEntry, "a apply 1 term=2; a serve 1 term=1"),
    (AnswerOwnEntry, "a write entries=1:1#x; a serve 1 term=1 hash=y"),
    (SameState, "a apply 3 term=1 state=x; b apply 3 term=1 state=y"),
    (SnapshotMembers, "b boot; b write entries=1:1@ab,2:1@abc; b commit 2; b write snapshot=2:1@ab"),
];

#[test]
fn each_rule_has_a_trace_that_breaks_only_it() {
    for (rule, trace) in VIOLATIONS {
        assert_eq!(broken(&lines(trace)), [*rule], "{trace}");
    }
    assert_eq!(
        BTreeSet::from_iter(VIOLATIONS.iter().map(|(rule, _)| rule)),
        BTreeSet::from_iter(Rule::VARIANTS)
    );
}

/// Users join the files of their nodes with `cat`.
#[test]
fn the_order_of_the_nodes_does_not_matter() {
    for (rule, trace) in VIOLATIONS {
        for order in ["abc", "cba", "bca"] {
            let mut lines = lines(trace);
            lines.sort_by_key(|line| order.find(scalar(line)["node"].as_str().unwrap()));
            assert_eq!(
                BTreeSet::from_iter(broken(&lines)),
                [*rule].into(),
                "{order}: {trace}"
            );
        }
    }
}

#[test]
fn a_violation_cites_only_the_events_that_it_rests_on() {
    let trace = "HEALTHY; a write entries=2:1; REELECTED; a receive append_reply c 3 matched=1; a receive append_reply b 3 matched=2; a commit 2 at=raft.go:9";
    let found = &check(&lines(trace)).0[0];
    assert_eq!(
        found.text,
        "a committed an entry of an earlier term by counting replicas (Raft §5.4.2)"
    );
    assert_eq!(
        Vec::from_iter(found.evidence.iter().map(|cited| &*cited.text)),
        [
            "a becomes leader in term 3",
            "a gets from b an acknowledgement of index 2 in term 3",
            "a commits index 2, but that entry has term 1, and no entry of term 3 is on a majority",
        ]
    );
    assert_eq!(found.evidence[2].location.as_deref(), Some("raft.go:9"));
    let state = &found.frames.last().unwrap().state;
    assert_eq!(
        (state.commit, &state.log[..]),
        (
            2,
            &[Span {
                term: 1,
                first: 1,
                last: 2
            }][..]
        )
    );
}

#[test]
fn a_waived_rule_hides_no_other() {
    let trace = lines("HEALTHY; b write truncate=1");
    assert_eq!(broken(&trace), [TruncateOnConflict]);
    let (found, summary) = check_with(
        Settings {
            waive: vec![TruncateOnConflict],
            ..Settings::default()
        },
        &trace,
    );
    assert_eq!(
        (found[1].rule, summary.waived),
        (KeepCommitted, vec![TruncateOnConflict])
    );
}

#[test]
fn the_summary_says_what_each_unchecked_rule_needs() {
    let (_, summary) = check(&lines("a role leader 1; a apply 1 term=1"));
    assert_eq!(summary.checked, [OneLeaderPerTerm, StateMachineSafety]);
    assert_eq!(summary.unchecked.len(), Rule::VARIANTS.len() - 2);
    assert_eq!(
        summary.unchecked[0],
        Unchecked {
            rule: MonotonicTerms,
            needs: vec!["`boot`".into()]
        }
    );
}

#[test]
fn files_are_merged_so_that_a_cause_precedes_its_effect() {
    let effect = "a boot members=abc; a receive vote_reply b 2 granted=true; a role leader 2";
    let cause =
        "b role follower 7; b send vote_reply c 2 granted=true; b send vote_reply a 2 granted=true";
    let mut checker = Checker::new(
        ["a", "b", "c"]
            .map(|name| Source::file(name, Settings::default()))
            .into(),
    );
    for (source, trace) in [effect, cause, "c role leader 2"].iter().enumerate() {
        lines(trace)
            .iter()
            .for_each(|line| checker.push(source, line, None));
        assert!(checker.advance().is_some());
        checker.end(source);
    }
    assert_eq!(checker.advance(), None);
    assert_eq!(
        Vec::from_iter(checker.take_violations().iter().map(|found| found.rule)),
        [OneVotePerTerm, OneLeaderPerTerm]
    );
}
