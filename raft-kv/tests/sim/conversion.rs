//! The power fails while a node converts its log to a newer format.

use raft_kv::Bugs;
use raft_kv::raft::{Chance, HardState, Members, Write};
use raft_kv::storage::{Files, LogFormat, Storage};

use crate::disk::Disk;
use crate::scripted_cluster::members;

/// The number of random power-loss outcomes to try.
const SEEDS: u64 = 50;

fn old_disk(members: &Members) -> (Disk, HardState) {
    let vote = HardState {
        term: 7,
        vote: Some("s2".into()),
    };
    let (mut storage, _) = Storage::on(
        LogFormat::default(),
        Disk::default(),
        members,
        Bugs::default(),
    )
    .unwrap();
    storage.write(vec![Write::HardState(vote.clone())]).unwrap();
    (storage.into_files(), vote)
}

/// A conversion is atomic and loses no data. The test crashes the node after each disk operation of
/// its first start on the newer version.
#[test]
fn a_conversion_that_is_cut_short_anywhere_loses_nothing() {
    let members = members(3, 0);
    let newer = |disk| Storage::on(LogFormat::Two, disk, &members, Bugs::default()).unwrap();
    let mut converted = [0, 0];
    for seed in 0..SEEDS {
        let mut chance = Chance::new(seed);
        // The four operations are create, sync, rename and directory sync.
        for changes in 0..=4 {
            let (mut disk, vote) = old_disk(&members);
            disk.changes_left = Some(changes);
            let mut disk = newer(disk).0.into_files();
            assert_eq!(disk.changes_left, Some(0), "there are no more changes");
            disk.changes_left = None;
            disk.lose_power(&mut chance);
            let log = disk.read("log").unwrap().unwrap();
            converted[usize::from(log.starts_with(b"raft-kv log 2\n"))] += 1;
            let (_, recovered) = newer(disk);
            assert_eq!(recovered.log.hard_state, vote, "after {changes} changes");
            assert_eq!(recovered.log.members, members, "after {changes} changes");
        }
    }
    assert!(
        converted.iter().all(|times| *times > SEEDS),
        "{converted:?}"
    );
}
