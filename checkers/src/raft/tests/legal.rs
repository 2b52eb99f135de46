//! The variations of Raft that must raise no alarm.

use super::*;

#[rustfmt::skip]
pub(super) const VARIATIONS: &[(&str, &str)] = &[
    ("pre-votes", "b role pre_candidate 1; b send other a 2; b send other c 2; b role follower 1"),
    ("a transfer", "a send other b 0; b role candidate 2; b write term=2 vote=b; b synced; b send vote a 2 last=1:1
        b receive vote_reply a 2 granted=true; b role leader 2"),
    ("a repeated vote", "b receive vote a 1 last=0:0; b send vote_reply a 1 granted=true"),
    ("a vote that leaves after the winner's entries came", "b receive vote c 2 last=1:1; b receive append c 2 previous=1:1 entries=2:2
        b write term=2 vote=c entries=2:2; b synced; b send vote_reply c 2 granted=true"),
    ("a vote that a crash undid", "b write term=2 vote=a; b boot term=1 vote=a entries=1:1; b write term=2 vote=c; b synced
        b send vote_reply c 2 granted=true"),
    ("split writes", "b receive append c 2 previous=1:1 entries=2:2; b write entries=2:2 id=1; b write term=2 id=2; b synced id=2
        b synced id=1; b send append_reply c 2 matched=2"),
    ("a leader that sends and applies before its sync", "a send append b 1 previous=1:1 entries=2:1; a write entries=2:1
        a receive append_reply b 1 matched=2; a receive append_reply c 1 matched=2; a commit 2; a apply 2 term=1"),
    ("pipelined replies out of order", "a write entries=2:1,9:1; a synced; a receive append_reply b 1 matched=9
        a receive append_reply b 1 matched=4; a commit 9"),
    ("a late request", "REPLICATED; b receive append a 1 previous=0:0 entries=1:1; b send append_reply a 1 matched=1"),
    ("a reply that a later term overtook", "REPLICATED; DEPOSED; b receive append c 2 previous=1:1 entries=2:2; b write entries=2:2
        b send append_reply a 1 matched=2"),
    ("a truncation at a mismatch", "REPLICATED; DEPOSED; b receive append c 2 previous=2:2; b write truncate=2"),
    ("a log that is saved whole", "REPLICATED; b write term=1 vote=a entries=1:1#x,2:1 truncate=3"),
    ("an old entry on every voter", "a write entries=2:1; REELECTED; a receive append_reply b 3 matched=2
        a receive append_reply c 3 matched=2; a commit 2"),
    ("a commit that is traced late", "a write entries=2:1; a synced; a receive append_reply b 1 matched=2; a role follower 2; a commit 2"),
    ("a commit by a vote request", "REPLICATED; b receive vote c 2 last=2:1 commit=2; b commit 2"),
    ("a learner that votes", "d boot term=0 members=abc+d; d write term=2 vote=c; d synced; d send vote_reply c 2 granted=true"),
    ("joint consensus", "a write entries=2:1@ade/abc; a synced; a receive append_reply b 1 matched=2; a receive append_reply d 1 matched=2
        a commit 2; a write entries=3:1@ade; a synced; a receive append_reply d 1 matched=3; a commit 3"),
    ("a removed leader", "a write entries=2:1@bc,3:1; a receive append_reply b 1 matched=3; a receive append_reply c 1 matched=3; a commit 3"),
    ("a change that is undone", "a write entries=2:1@abcd; a receive append c 2 previous=1:1 entries=2:2; a role follower 2
        a write entries=2:2; REELECTED"),
    ("a lease", "a read id=7; a serve 1 id=7"),
    ("a read beside a write", "b read id=7 time=1; a serve 1 time=2; b serve 0 id=7 time=3"),
    ("a restart that applies again", "b boot term=1 vote=a entries=1:1; b commit 1; b apply 1 hash=x"),
    ("an unsynced entry that survives a kill but no power loss", "a write entries=2:1; a boot term=1 vote=a entries=1:1,2:1
        a boot term=1 vote=a entries=1:1"),
    ("a crash between truncation and sync", "REPLICATED; b receive append c 2 previous=1:1 entries=2:2; b write entries=2:2
        b boot term=1 vote=a entries=1:1"),
    ("a leader that resumes", "a write entries=2:1#x; a boot term=1 vote=a entries=1:1 members=abc; a role leader 1; a write entries=2:1#y"),
    ("a read at a leader that resumes", "a write entries=2:1; a boot term=1 vote=a entries=1:1,2:1 commit=1; a role leader 1
        a read id=7 read_index=true; a serve 1 id=7"),
    ("a commit that a restart took before anyone saw it", "a write entries=2:1; a synced; a receive append_reply b 1 matched=2; a commit 2
        a boot term=1 vote=a entries=1:1,2:1 commit=1; a role leader 1; a read id=7 read_index=true; a serve 1 id=7"),
    ("a commit that was stored before it was traced", "REPLICATED; b receive append a 1 previous=2:1 commit=2
        b boot term=1 vote=a entries=1:1,2:1 commit=2; a write entries=2:1; a receive append_reply b 1 matched=2
        a boot term=1 vote=a entries=1:1,2:1 commit=2"),
    ("an erased node", "b boot term=0 fresh=true"),
    ("a snapshot over a conflicting log", "REPLICATED; DEPOSED; b receive snapshot c 2 last=9:2; b write snapshot=9:2 compact=9; b synced
        b restore snapshot=9:2; b send append_reply c 2 matched=9; b boot term=2 snapshot=9:2"),
    ("a snapshot that is loaded over acknowledged entries", "REPLICATED; b send append_reply a 1 matched=2; DEPOSED
        b receive snapshot c 2 last=2:2; b restore snapshot=2:2; b boot term=2 entries=1:1,2:1"),
    ("a reply to an untraced snapshot, after an old request", "a write snapshot=1:1; DEPOSED; b receive append a 1 previous=1:1
        b send append_reply a 2 matched=1"),
    ("a no-op that is not applied", "a write entries=2:1,3:1; a synced; a receive append_reply b 1 matched=3; a commit 3; a apply 3 term=1"),
    ("a bootstrap", "c role follower 0; c write term=1 entries=1:1#x; c receive append a 1 previous=1:1 entries=2:1"),
    ("a bootstrap that is committed without a leader", "c role follower 1; c write term=1 entries=1:1#x; c commit 1
        c receive append a 1 previous=1:1 entries=2:1"),
    ("a read after a no-op that is not applied", "a write entries=2:1; a synced; a receive append_reply b 1 matched=2; a commit 2
        a read id=7 read_index=true; a send append b 1; a receive append_reply b 1; a serve 1 id=7"),
    ("a commit index from a deposed leader", "a write entries=2:1; a synced; REPLICATED; b send append_reply a 1 matched=2
        a receive append_reply b 1 matched=2; a commit 2; DEPOSED; b receive append a 1 previous=2:1 commit=2; b commit 2"),
    ("the same after a restart", "a write entries=2:1; a synced; REPLICATED; b send append_reply a 1 matched=2; a receive append_reply b 1 matched=2
        a commit 2; b boot term=2 entries=1:1,2:1 members=abc; b receive append a 1 previous=2:1 commit=2; b commit 2"),
    ("a read that the old members confirm", "a read id=7 read_index=true; a send append b 1; a write entries=2:1@abcd
        a receive append_reply b 1; a serve 1 id=7"),
    ("a read that half of the new members confirm", "a write entries=2:1@bc/abc; a synced; a receive append_reply b 1 matched=2
        a receive append_reply c 1 matched=2; a commit 2; a write entries=3:1@bc
        a read id=7 read_index=true; a send append b 1; a receive append_reply b 1; a serve 2 id=7"),
    ("a read that a deposed leader passes on", "a read id=7 read_index=true; a receive append c 2 previous=1:1 entries=2:2
        a role follower 2; a serve 1 id=7"),
    ("an append and a vote in one batch", "b receive append a 1 previous=1:1 entries=2:1; b receive vote c 2 last=2:1; b role follower 2
        b write term=2 vote=c entries=2:1; b synced; b send vote_reply c 2 granted=true; b send append_reply a 1 matched=2"),
    ("another cluster", "b role leader 1 group=second"),
];

#[test]
#[ignore = "slow, in CI"]
fn a_legal_variation_breaks_no_rule_whichever_kinds_are_left_out() {
    let kinds = [
        "boot", "role", "write", "synced", "send", "receive", "commit", "apply",
    ];
    for (name, steps) in VARIATIONS {
        let all = Vec::from_iter(lines(&format!("HEALTHY; {steps}")).into_iter().map(|line| {
            (
                kinds
                    .iter()
                    .position(|kind| scalar(&line)["event"] == *kind),
                line,
            )
        }));
        for left_out in 0..1 << kinds.len() {
            let kept = all
                .iter()
                .filter(|(kind, _)| kind.is_none_or(|bit| left_out >> bit & 1 == 0));
            let kept = Vec::from_iter(kept.map(|(_, line)| line.clone()));
            assert!(
                kept.is_empty() || broken(&kept).is_empty(),
                "{name}: {:?} in {kept:#?}",
                broken(&kept)
            );
        }
    }
}

#[test]
fn a_candidate_may_trace_its_votes_and_no_entries() {
    assert_eq!(
        broken(&lines(
            "a boot term=0; a write term=2 vote=a; a send vote b 2 last=5:1"
        )),
        []
    );
}

#[test]
fn an_entry_may_be_made_anew_although_its_copy_is_listed_first() {
    let author = "a boot; a write entries=1:2#x; a boot; a write entries=1:2#y";
    for (copy, rules) in [("y", &[][..]), ("x", &[LogMatching])] {
        let follower = format!("b receive append a 2; b write entries=1:2#{copy}");
        assert_eq!(broken(&lines(&format!("{author}; {follower}"))), rules);
        assert_eq!(broken(&lines(&format!("{follower}; {author}"))), rules);
    }
}

#[test]
fn members_may_take_effect_when_they_are_applied() {
    let before = "HEALTHY; a write entries=2:1@abcd,3:1; a synced; a receive append_reply b 1 matched=3; a commit 3";
    let on_apply = |trace: &str| {
        check_with(
            Settings {
                changes: Changes::OnApply,
                ..Settings::default()
            },
            &lines(trace),
        )
        .0
    };
    assert_eq!(on_apply(before), []);
    let after = format!(
        "{before}; a apply 2 term=1; a write entries=4:1; a synced; a receive append_reply b 1 matched=4; a commit 4"
    );
    assert_eq!(on_apply(&after)[0].rule, CommitQuorum);
}

#[test]
fn a_snapshot_may_be_answered_before_it_is_installed() {
    assert_eq!(
        broken(&lines(
            "HEALTHY; b receive snapshot a 1 last=9:1; b send append_reply a 1 matched=9"
        )),
        []
    );
}
