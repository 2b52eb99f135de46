//! Scripted cases that random runs rarely reach: badly timed membership changes and stale leases.

use checkers::raft::Rule;
use raft_kv::raft::{MemberChange, Reads, Role};
use raft_kv::{Bug, Bugs};

use crate::scripted_cluster::{ADDRESS, ScriptedCluster, members, name};

#[track_caller]
fn check(bug: Bug, breaks: fn(Bugs) -> bool) {
    assert!(!breaks(Bugs::default()), "without {bug}");
    assert!(breaks(Bugs::from_iter([bug])), "with {bug}");
}

fn remove(node: usize) -> MemberChange {
    MemberChange::Remove(name(node))
}

/// A leader that reaches only one of its four followers is asked to remove the other three.
#[test]
fn overlapping_member_changes_split_the_cluster() {
    check(Bug::OverlappingChanges, |bugs| {
        let mut cluster = ScriptedCluster::new(5, &members(5, 0), Reads::ReadIndex, bugs);
        cluster.elect(0, &[1, 2, 3, 4]);
        cluster.reach(0, &[1, 2, 3, 4], 2);
        assert!(cluster.change(0, remove(2)));
        let is_accepted = cluster.change(0, remove(3)) && cluster.change(0, remove(4));
        cluster.reach(0, &[1], 2);
        cluster.elect(2, &[3, 4]);
        cluster.reach(2, &[3, 4], 2);
        assert_eq!(
            cluster.broken_rule(),
            (bugs != Bugs::default()).then_some(Rule::OneChangeAtATime)
        );
        is_accepted && cluster.differ_below_commit(0, 2)
    });
}

/// The example of Ongaro's correction of 2015, with S5 joining and S1 leaving.
#[test]
fn a_member_change_before_the_noop_splits_the_cluster() {
    check(Bug::ChangeWithoutNoop, |bugs| {
        let mut cluster = ScriptedCluster::new(5, &members(4, 0), Reads::ReadIndex, bugs);
        cluster.elect(0, &[1, 2, 3]);
        cluster.reach(0, &[1, 2, 3], 2);
        // S1 adds S5, and only S5 receives the change.
        assert!(cluster.change(0, MemberChange::Add(name(4), ADDRESS)));
        cluster.reach(0, &[4], 2);
        // S2 is elected and removes S1 at once; only S3 hears of that.
        cluster.elect(1, &[2, 3]);
        let removed = cluster.change(1, remove(0));
        cluster.reach(1, &[2], 4);
        // S1 is re-elected by S5 and by S4, which never received S2's entries.
        cluster.elect(0, &[3, 4]);
        cluster.propose(0);
        cluster.reach(0, &[3, 4], 4);
        assert_eq!(
            cluster.broken_rule(),
            (bugs != Bugs::default()).then_some(Rule::ChangeAfterOwnCommit)
        );
        removed && cluster.differ_below_commit(0, 1)
    });
}

/// A follower catches up under reordering without excessive retransmission. The entries are so
/// large that each needs its own message.
#[test]
fn reordering_causes_no_excessive_retransmission() {
    const ENTRIES: usize = 500;
    let mut cluster = ScriptedCluster::new(3, &members(3, 0), Reads::ReadIndex, Bugs::default());
    cluster.elect(0, &[1]);
    for _ in 0..ENTRIES {
        cluster.propose_text(0, &"x".repeat(1024));
    }
    cluster.reach(0, &[1], 2);
    let delivered = cluster.catch_up(0, 2, 10 * ENTRIES);
    let has = cluster.nodes[2].log().last_index();
    assert!(
        delivered.is_some(),
        "after {} messages it has {has}",
        10 * ENTRIES
    );
}

/// Two candidates in one term each receive a duplicated vote from one voter.
#[test]
fn a_duplicated_vote_counts_once() {
    check(Bug::CountVoteTwice, |bugs| {
        let mut cluster = ScriptedCluster::new(5, &members(5, 0), Reads::ReadIndex, bugs);
        cluster.duplicates_replies = true;
        let both = cluster.is_elected(0, &[1]) && cluster.is_elected(4, &[3]);
        assert_eq!(
            cluster.broken_rule(),
            (bugs != Bugs::default()).then_some(Rule::ElectionQuorum)
        );
        both && cluster.nodes[0].term() == cluster.nodes[4].term()
    });
}

/// A removed leader is isolated together with one of the three remaining members.
#[test]
fn a_removed_leader_that_counts_itself_commits_without_a_majority() {
    check(Bug::RemovedLeaderCountsItself, |bugs| {
        let mut cluster = ScriptedCluster::new(4, &members(4, 0), Reads::ReadIndex, bugs);
        cluster.elect(0, &[1, 2, 3]);
        cluster.reach(0, &[1, 2, 3], 2);
        assert!(cluster.change(0, remove(0)));
        cluster.reach(0, &[1, 2, 3], 2);
        if cluster.nodes[0].role() != Role::Leader {
            return false;
        }
        cluster.propose(0);
        cluster.reach(0, &[1], 2);
        cluster.elect(2, &[3]);
        cluster.reach(2, &[3], 2);
        assert_eq!(
            cluster.broken_rule(),
            (bugs != Bugs::default()).then_some(Rule::CommitQuorum)
        );
        cluster.differ_below_commit(0, 2)
    });
}

/// The other voter needs its vote, and has the shorter log. So only it can be elected.
#[test]
fn a_leader_that_alone_knows_of_its_removal_is_elected_again() {
    let mut cluster = ScriptedCluster::new(2, &members(2, 0), Reads::ReadIndex, Bugs::default());
    cluster.elect(0, &[1]);
    cluster.reach(0, &[1], 2);
    assert!(cluster.change(0, remove(0)));
    cluster.reach(0, &[], 40);
    assert_ne!(cluster.nodes[0].role(), Role::Leader);
    assert!(!cluster.is_elected(1, &[0]));
    assert!(cluster.is_elected(0, &[1]));
    cluster.reach(0, &[1], 2);
    assert_ne!(cluster.nodes[0].role(), Role::Leader);
    assert!(cluster.is_elected(1, &[]) && cluster.broken_rule().is_none());
}

/// Returns whether the old leader, isolated with `with`, serves a read after a new leader commits.
fn is_stale(cluster: &mut ScriptedCluster, with: &[usize], next: usize, voters: &[usize]) -> bool {
    cluster.elect(next, voters);
    cluster.propose(next);
    cluster.reach(next, voters, 2);
    assert!(cluster.nodes[next].commit() > cluster.nodes[0].commit());
    cluster.now_ms += 50;
    cluster.tick(0);
    cluster.replicate(0, with);
    let leads = cluster.nodes[0].role() == Role::Leader && cluster.nodes[0].read(7).is_ok();
    cluster.replicate(0, with);
    leads && !cluster.nodes[0].take_ready_reads().is_empty()
}

/// A leader is isolated with a learner, whose replies must not renew its lease.
#[test]
fn learners_do_not_confirm_a_lease() {
    check(Bug::LeaseCountsLearners, |bugs| {
        let mut cluster = ScriptedCluster::new(4, &members(3, 1), Reads::Lease, bugs);
        cluster.elect(0, &[1, 2]);
        cluster.reach(0, &[1, 2, 3], 2);
        cluster.reach(0, &[3], 20);
        is_stale(&mut cluster, &[3], 1, &[2])
    });
}

/// A node that cannot hear the leader requests votes from nodes that just heard it.
#[test]
fn a_follower_with_a_live_leader_grants_no_vote() {
    check(Bug::VoteWhileLed, |bugs| {
        let mut cluster = ScriptedCluster::new(5, &members(5, 0), Reads::Lease, bugs);
        cluster.elect(0, &[1, 2, 3, 4]);
        cluster.reach(0, &[1, 2, 3, 4], 4);
        cluster.reach(0, &[2, 3, 4], 14);
        is_stale(&mut cluster, &[], 1, &[2, 3])
    });
}

/// A leader is paused while another is elected, and then resumes.
#[test]
fn a_lease_does_not_outlast_a_pause() {
    check(Bug::LeaseSurvivesPause, |bugs| {
        let mut cluster = ScriptedCluster::new(3, &members(3, 0), Reads::Lease, bugs);
        cluster.elect(0, &[1, 2]);
        cluster.reach(0, &[1, 2], 4);
        is_stale(&mut cluster, &[], 1, &[2])
    });
}

/// While a leader has its lease, it answers reads at once, and no other can be elected.
#[test]
fn a_lease_allows_reads_and_blocks_elections() {
    let mut cluster = ScriptedCluster::new(3, &members(3, 0), Reads::Lease, Bugs::default());
    cluster.elect(0, &[1, 2]);
    cluster.reach(0, &[1, 2], 4);
    cluster.nodes[0].read(7).unwrap();
    assert_eq!(cluster.nodes[0].take_ready_reads().len(), 1);
    // Without replies the lease expires before the others would vote, so this read must wait.
    cluster.now_ms += 270;
    cluster.tick(0);
    cluster.nodes[0].read(8).unwrap();
    assert_eq!(cluster.nodes[0].take_ready_reads().len(), 0);
}

/// A leader is elected again, and only then does a request of its earlier term reach a follower.
#[test]
fn the_refusal_of_an_old_request_confirms_no_read() {
    let mut cluster = ScriptedCluster::new(3, &members(3, 0), Reads::ReadIndex, Bugs::default());
    cluster.elect(0, &[1, 2]);
    cluster.reach(0, &[1, 2], 2);
    cluster.nodes[0].read(6).unwrap();
    cluster.nodes[0].flush();
    let delayed = cluster.nodes[0].take_actions().early;
    cluster.reach(0, &[], 20);
    assert_ne!(cluster.nodes[0].role(), Role::Leader);
    cluster.elect(0, &[1, 2]);
    cluster.reach(0, &[1, 2], 2);
    for request in delayed {
        cluster.nodes[1].receive(request);
    }
    cluster.reach(0, &[1, 2], 2);
    cluster.nodes[0].read(7).unwrap();
    cluster.replicate(0, &[]);
    assert_eq!(cluster.nodes[0].take_ready_reads(), []);
    cluster.reach(0, &[1], 2);
    assert_eq!(cluster.nodes[0].take_ready_reads().len(), 1);
}
