use std::fs;
use std::net::IpAddr;

use tempfile::TempDir;

use super::*;
use crate::raft::{Entry, Payload};

fn entries(indexes: std::ops::RangeInclusive<u64>, term: u64) -> Vec<Arc<Entry>> {
    indexes
        .map(|index| {
            Arc::new(Entry {
                index,
                term,
                time_ms: 0,
                payload: Payload::Noop,
            })
        })
        .collect()
}

fn hard_state(term: u64) -> HardState {
    HardState {
        term,
        vote: Some("n2".into()),
    }
}

fn members() -> Members {
    Members::from([
        ("n1".into(), IpAddr::from([10, 0, 0, 1]).into()),
        ("n2".into(), IpAddr::from([10, 0, 0, 2]).into()),
    ])
}

const FORMATS: [LogFormat; 2] = [LogFormat::One, LogFormat::Two];

fn open(folder: &Path) -> Result<(Storage, Recovered), StorageError> {
    Storage::open(LogFormat::default(), folder, &members(), Bugs::default())
}

fn open_as(format: LogFormat, folder: &Path) -> Result<(Storage, Recovered), StorageError> {
    Storage::open(format, folder, &members(), Bugs::default())
}

/// Writes a log with three batches. Returns its directory and the end offset of each record.
fn filled() -> (TempDir, Vec<usize>) {
    filled_as(LogFormat::One)
}

fn filled_as(format: LogFormat) -> (TempDir, Vec<usize>) {
    let folder = tempfile::tempdir().unwrap();
    let (mut storage, _) = open_as(format, folder.path()).unwrap();
    let log = folder.path().join(LOG);
    let mut ends = vec![fs::read(&log).unwrap().len()];
    let batches = [
        vec![
            Write::HardState(hard_state(1)),
            Write::Append(entries(1..=3, 1)),
        ],
        vec![
            Write::Truncate(3),
            Write::HardState(hard_state(2)),
            Write::Append(entries(3..=4, 2)),
        ],
        vec![Write::Append(entries(5..=5, 2))],
    ];
    for batch in batches {
        storage.write(batch).unwrap();
        ends.push(fs::read(&log).unwrap().len());
    }
    (folder, ends)
}

/// Returns the content of the log from [`filled`] after this many batches.
fn expected(batches: usize) -> LogImage {
    let (term, entries) = match batches {
        0 => (0, Vec::new()),
        1 => (1, entries(1..=3, 1)),
        2 => (2, [entries(1..=2, 1), entries(3..=4, 2)].concat()),
        _ => (2, [entries(1..=2, 1), entries(3..=5, 2)].concat()),
    };
    let hard_state = if term == 0 {
        HardState::default()
    } else {
        hard_state(term)
    };
    LogImage {
        hard_state,
        start: (0, 0),
        members: members(),
        entries,
    }
}

#[test]
fn a_fresh_folder_begins_with_the_members_and_keeps_them() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(open(folder.path()).unwrap().1.log, expected(0));
    let (_, recovered) = Storage::open(
        LogFormat::default(),
        folder.path(),
        &Members::new(),
        Bugs::default(),
    )
    .unwrap();
    assert_eq!((recovered.log, recovered.snapshot), (expected(0), None));
}

/// A crash during a write loses only that batch. The test truncates the log at every byte and
/// checks that the node can continue from there.
#[test]
fn a_tail_torn_at_any_byte_loses_only_the_last_batch() {
    for format in FORMATS {
        let (folder, ends) = filled_as(format);
        let log = folder.path().join(LOG);
        let whole = fs::read(&log).unwrap();
        for cut in ends[0]..=whole.len() {
            fs::write(&log, &whole[..cut]).unwrap();
            let batches = ends.iter().filter(|end| **end <= cut).count() - 1;
            let (mut storage, recovered) = open_as(format, folder.path()).unwrap();
            assert_eq!(recovered.log, expected(batches), "{format:?} cut at {cut}");
            storage
                .write(vec![Write::HardState(hard_state(9))])
                .unwrap();
            drop(storage);
            let again = open_as(format, folder.path()).unwrap().1.log;
            assert_eq!(
                again,
                LogImage {
                    hard_state: hard_state(9),
                    ..expected(batches)
                }
            );
        }
    }
}

/// Damage before the last batch is never mistaken for a torn tail. The test flips each bit in turn.
/// Damage in the last record looks like a torn write.
#[test]
fn a_flipped_bit_is_refused_anywhere_but_in_the_last_batch() {
    for format in FORMATS {
        let (folder, ends) = filled_as(format);
        let log = folder.path().join(LOG);
        let whole = fs::read(&log).unwrap();
        // Skip the format's digit, because a flip there may name another format.
        let number = format.head().len().wrapping_sub(2);
        for place in (0..whole.len()).filter(|place| *place != number) {
            // Format 2 has the same records, so one bit per byte is enough.
            let bits = match format {
                LogFormat::One => 0..8,
                LogFormat::Two => place % 8..place % 8 + 1,
            };
            for bit in bits {
                let mut flipped = whole.clone();
                flipped[place] ^= 1 << bit;
                fs::write(&log, &flipped).unwrap();
                let opened = open_as(format, folder.path()).map(|(_, recovered)| recovered.log);
                if place < ends[2] {
                    let error = opened.unwrap_err();
                    assert!(
                        matches!(error, StorageError::Damaged { .. }),
                        "{format:?} {place}: {error}"
                    );
                } else {
                    assert_eq!(opened.unwrap(), expected(2), "{format:?} {place}");
                }
            }
        }
    }
}

#[test]
fn a_newer_node_converts_the_log_and_an_older_one_then_refuses_it() {
    let (folder, _) = filled();
    let log = folder.path().join(LOG);
    let records = fs::read(&log).unwrap();
    let (mut storage, recovered) = open_as(LogFormat::Two, folder.path()).unwrap();
    assert_eq!(recovered.log, expected(3));
    let converted = [&b"raft-kv log 2\n"[..], &records].concat();
    assert_eq!(fs::read(&log).unwrap(), converted);
    storage
        .write(vec![Write::HardState(hard_state(9))])
        .unwrap();
    let written = fs::read(&log).unwrap();
    let refused = open(folder.path()).unwrap_err().to_string();
    assert!(
        refused.contains("format 2") && refused.contains("--log-format 2"),
        "{refused}"
    );
    assert_eq!(fs::read(&log).unwrap(), written, "it is left as it was");
    let (_, recovered) = open_as(LogFormat::Two, folder.path()).unwrap();
    assert_eq!(recovered.log.hard_state, hard_state(9));
    fs::write(&log, [&b"raft-kv log 3\n"[..], &records].concat()).unwrap();
    let refused = open_as(LogFormat::Two, folder.path()).unwrap_err();
    assert!(refused.to_string().contains("format 3"), "{refused}");
}

#[test]
fn zeros_behind_the_log_are_a_torn_tail_and_an_empty_log_is_damage() {
    let (folder, _) = filled();
    let log = folder.path().join(LOG);
    let mut bytes = fs::read(&log).unwrap();
    bytes.extend([0; 4096]);
    fs::write(&log, bytes).unwrap();
    assert_eq!(open(folder.path()).unwrap().1.log, expected(3));
    fs::write(&log, []).unwrap();
    assert!(matches!(
        open(folder.path()),
        Err(StorageError::Damaged { .. })
    ));
}

#[test]
fn a_snapshot_replaces_the_log_and_what_follows_is_kept() {
    let (folder, _) = filled();
    let (mut storage, _) = open_as(LogFormat::Two, folder.path()).unwrap();
    let snapshot = Arc::new(Snapshot {
        index: 4,
        term: 2,
        time_ms: 0,
        members: members(),
        data: vec![1, 2, 3],
    });
    let image = LogImage {
        start: (3, 2),
        entries: entries(4..=5, 2),
        ..expected(3)
    };
    storage
        .write(vec![
            Write::Append(entries(6..=6, 2)),
            Write::Snapshot(Arc::clone(&snapshot), image.clone()),
            Write::Append(entries(6..=7, 2)),
        ])
        .unwrap();
    let (_, recovered) = open_as(LogFormat::Two, folder.path()).unwrap();
    let followed = LogImage {
        entries: entries(4..=7, 2),
        ..image
    };
    assert_eq!(
        (recovered.log, recovered.snapshot),
        (followed, Some(snapshot))
    );
}

#[test]
fn a_damaged_snapshot_is_refused_and_a_half_written_one_is_ignored() {
    let (folder, _) = filled();
    fs::write(folder.path().join("snapshot.new"), b"half").unwrap();
    assert_eq!(open(folder.path()).unwrap().1.log, expected(3));
    fs::write(folder.path().join(SNAPSHOT), b"not a snapshot at all").unwrap();
    assert!(matches!(
        open(folder.path()),
        Err(StorageError::Damaged { .. })
    ));
}

#[test]
fn a_folder_that_cannot_be_made_is_named_with_the_reason() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    fs::write(&file, b"").unwrap();
    let error = open(&file.join("data")).unwrap_err().to_string();
    assert!(
        error.starts_with("cannot create") && error.contains("file/data"),
        "{error}"
    );
}
