//! Figure 8 of the paper, step by step: why a leader must not commit an entry of an earlier term
//! by counting replicas.

use checkers::raft::Rule;
use raft_kv::raft::{Payload, Reads};
use raft_kv::{Bug, Bugs};

use crate::scripted_cluster::{ScriptedCluster, members};

/// Whether an entry that was committed is replaced.
fn committed_entry_is_replaced(bugs: Bugs) -> bool {
    let mut cluster = ScriptedCluster::new(5, &members(5, 0), Reads::ReadIndex, bugs);
    // (a) S1 leads, all have its first entry, and only S2 has its second.
    cluster.elect(0, &[1, 2, 3, 4]);
    cluster.replicate(0, &[1, 2, 3, 4]);
    let (index, _) = cluster.nodes[0].propose(Payload::Noop).unwrap();
    cluster.replicate(0, &[1]);
    assert_eq!(
        (
            index,
            cluster.nodes[0].commit(),
            cluster.nodes[2].log().last_index()
        ),
        (2, 1, 1)
    );
    // (b) S5 is elected by S3 and S4, and appends a different second entry only to its own log.
    cluster.elect(4, &[2, 3]);
    assert_eq!(cluster.nodes[4].log().last_index(), 2);
    // (c) S1 leads again and replicates entry 2 to S3, but not entry 3 from its new term.
    cluster.elect(0, &[1, 2]);
    cluster.replicate(0, &[1, 2]);
    cluster.replicate(0, &[1, 2]);
    let old = cluster.nodes[0].log().get(2).cloned();
    assert_eq!(
        (
            cluster.nodes[2].log().get(2).cloned(),
            cluster.nodes[2].log().last_index()
        ),
        (old, 2)
    );
    // (d) S5 is elected again, by S3 and S4, whose entries are of earlier terms than its own.
    cluster.elect(4, &[2, 3]);
    cluster.reach(4, &[2, 3], 10);
    assert!(cluster.nodes[4].commit() >= 2);
    assert_eq!(
        cluster.broken_rule(),
        bugs.has(Bug::CommitOldTerm).then_some(Rule::CommitOwnTerm)
    );
    cluster.nodes[0].commit() >= 2 && cluster.differ_below_commit(0, 4)
}

#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting() {
    assert!(!committed_entry_is_replaced(Bugs::default()));
    assert!(committed_entry_is_replaced(Bugs::from_iter([
        Bug::CommitOldTerm
    ])));
}
