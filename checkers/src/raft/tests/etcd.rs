//! The trace of etcd's raft with the tag `with_tla`.

use super::*;

/// Node 1 leads term 2 of three nodes, with the vote of node 2, and has appended index 4.
const ELECTED: &str = "1 InitState; 1 BecomeFollower term=1 commit=3; 2 InitState; 2 BecomeFollower term=1 commit=3
    1 BecomeCandidate role=Candidate term=2 vote=1; 1 SendRequestVoteRequest MsgVote 2 2 index=3
    2 ReceiveRequestVoteRequest MsgVote 1 2 index=3; 2 BecomeFollower term=2; 2 SendRequestVoteResponse MsgVoteResp 1 2
    1 ReceiveRequestVoteResponse MsgVoteResp 2 2; 1 BecomeLeader role=Leader; 1 Replicate";

/// A step is a node, a name, perhaps a message with its peer and term, and what has changed.
fn tla(trace: &str) -> Vec<String> {
    let mut states = BTreeMap::<&str, BTreeMap<&str, &str>>::new();
    let trace = trace.replace("ELECTED", ELECTED);
    let steps = trace.split([';', '\n']).map(|step| {
        let (changes, words): (Vec<_>, Vec<_>) = step.split_whitespace().partition(|word| word.contains('='));
        let state = states.entry(words[0]).or_default();
        state.retain(|name, _| words[1] != "InitState" && *name != "index");
        state.extend(changes.iter().filter_map(|change| change.split_once('=')));
        let field = |name, default| state.get(name).copied().unwrap_or(default);
        let number = |name| scalar(field(name, "0"));
        let message = words.get(2).map(|kind| {
            let [from, to] = if words[1].starts_with("Send") { [0, 3] } else { [3, 0] }.map(|at| words[at]);
            json!({"type": kind, "term": scalar(words[4]), "from": from, "to": to, "logTerm": 1, "index": number("index"), "reject": false})
        });
        let event = json!({
            "name": words[1], "nid": words[0], "role": format!("State{}", field("role", "Follower")), "log": 3,
            "state": {"term": number("term"), "vote": field("vote", "0"), "commit": number("commit")},
            "conf": [Vec::from_iter(field("conf", "123").chars()), []], "msg": message,
        });
        json!({"level": "debug", "ts": 1.5, "msg": "trace", "tag": "trace", "event": event}).to_string()
    });
    steps.collect()
}

#[test]
fn only_the_rules_that_it_can_show_are_claimed() {
    let steps =
        tla("ELECTED; 1 ReceiveAppendEntriesResponse MsgAppResp 2 2 index=4; 1 Commit commit=4");
    assert_eq!(broken(&steps), []);
    assert_eq!(
        check(&steps).1.checked,
        [
            MonotonicTerms,
            OneVotePerTerm,
            ElectionQuorum,
            CommitQuorum,
            OneLeaderPerTerm
        ]
    );
}

#[test]
fn each_of_those_rules_can_break() {
    for (rule, steps) in [
        (MonotonicTerms, "2 BecomeFollower term=1"),
        (
            OneVotePerTerm,
            "2 ReceiveRequestVoteRequest MsgVote 3 2 vote=1; 2 SendRequestVoteResponse MsgVoteResp 3 2",
        ),
        (
            OneVotePerTerm,
            "2 InitState; 2 BecomeFollower term=2 vote=1; 2 SendRequestVoteResponse MsgVoteResp 3 2",
        ),
        (
            ElectionQuorum,
            "1 BecomeCandidate role=Candidate term=3; 1 BecomeLeader role=Leader",
        ),
        (
            CommitQuorum,
            "1 ReceiveAppendEntriesResponse MsgAppResp 1 2 index=4; 1 Commit commit=4",
        ),
        (
            OneLeaderPerTerm,
            "3 InitState; 3 BecomeFollower conf=3; 3 BecomeLeader role=Leader term=2 vote=3",
        ),
    ] {
        assert_eq!(
            broken(&tla(&format!("ELECTED; {steps}"))),
            [rule],
            "{steps}"
        );
    }
}

#[test]
fn a_vote_that_a_crash_took_may_never_have_left_its_node() {
    let steps = tla(
        "ELECTED; 2 InitState; 2 BecomeFollower term=1; 2 BecomeFollower term=2; 2 SendRequestVoteResponse MsgVoteResp 3 2",
    );
    assert_eq!(broken(&steps), []);
    assert!(!check(&steps).1.checked.contains(&OneVotePerTerm));
}

#[test]
fn a_smaller_configuration_may_commit_alone() {
    assert_eq!(
        broken(&tla("ELECTED; 1 ApplyConfChange; 1 Commit conf=1 commit=4")),
        []
    );
}

#[test]
fn an_event_of_another_version_is_refused() {
    assert!(check(&tla("ELECTED; 1 BecomeWitness")).1.defects[0].contains("BecomeWitness"));
}
