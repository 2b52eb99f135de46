//! Compares the undo log with a page cache over a disk.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;

const PAGE: usize = PAGE_BYTES as usize;

#[derive(Debug, Clone)]
enum Step {
    Write(u64, Vec<u8>, Route),
    Truncate(u64),
    Sync,
    FailedSync,
}

/// Returns steps whose offsets and lengths are multiples of `unit`.
fn steps(unit: u64, with_syncs: bool) -> impl Strategy<Value = Vec<Step>> {
    let route = prop_oneof![4 => Just(Route::Cached), 1 => Just(Route::Direct)];
    let write =
        (0..24_u64, 1..12_u64, 1..=255_u8, route).prop_map(move |(at, count, byte, route)| {
            Step::Write(at * unit, vec![byte; (count * unit) as usize], route)
        });
    let truncate = (0..30_u64).prop_map(move |to| Step::Truncate(to * unit));
    let sync = if with_syncs { 2 } else { 0 };
    let step = prop_oneof![
        6 => write,
        2 => truncate,
        sync => Just(Step::Sync),
        sync => Just(Step::FailedSync),
    ];
    vec(step, 0..24)
}

/// A file as Linux keeps it.
#[derive(Debug, Default)]
struct Reference {
    cache: Vec<u8>,
    dirty: BTreeSet<usize>,
    /// The disk after a flush, which includes truncations and direct writes.
    sent: Vec<u8>,
    durable: Vec<u8>,
}

impl Reference {
    fn act(&mut self, step: &Step) {
        let size = self.cache.len();
        match step {
            Step::Write(at, bytes, route) => {
                let at = *at as usize;
                self.dirty
                    .extend(at.min(size) / PAGE..(at + bytes.len()).div_ceil(PAGE));
                put(&mut self.cache, at, bytes);
                if *route == Route::Direct {
                    put(&mut self.sent, at, bytes);
                }
            }
            Step::Truncate(to) => {
                let to = *to as usize;
                self.dirty.insert(to.min(size) / PAGE);
                self.cache.resize(to, 0);
                self.sent.truncate(to);
            }
            Step::Sync => {
                self.sent.resize(size, 0);
                for page in std::mem::take(&mut self.dirty) {
                    let range = size.min(page * PAGE)..size.min((page + 1) * PAGE);
                    self.sent[range.clone()].copy_from_slice(&self.cache[range]);
                }
                self.durable.clone_from(&self.sent);
            }
            Step::FailedSync => self.dirty.clear(),
        }
    }
}

fn put(file: &mut Vec<u8>, at: usize, bytes: &[u8]) {
    let end = at + bytes.len();
    file.extend_from_slice(&vec![0; end.saturating_sub(file.len())]);
    file[at..end].copy_from_slice(bytes);
}

fn old_at(offset: u64, bytes: &[u8]) -> Vec<Old> {
    let content = Content::Bytes(bytes.to_vec());
    Vec::from_iter((!bytes.is_empty()).then_some(Old { offset, content }))
}

/// Applies a step to a file, as `Files` does.
fn act(live: &mut Vec<u8>, unsynced: &mut Unsynced, step: &Step) {
    let size = live.len() as u64;
    match step {
        Step::Write(at, bytes, route) => {
            let end = *at as usize + bytes.len();
            let old = live.get(*at as usize..end.min(live.len())).unwrap_or(&[]);
            unsynced.wrote(size, *at, bytes.len() as u64, old_at(*at, old), *route);
            put(live, *at as usize, bytes);
        }
        Step::Truncate(to) => {
            let old = old_at(*to, live.get(*to as usize..).unwrap_or(&[]));
            unsynced.truncated(size, *to, old);
            live.resize(*to as usize, 0);
        }
        Step::Sync => unsynced.commit(size),
        Step::FailedSync => unsynced.fail(),
    }
}

fn reversed(mut live: Vec<u8>, reversal: Reversal) -> Vec<u8> {
    for old in reversal.writes {
        let bytes = match old.content {
            Content::Bytes(bytes) => bytes,
            Content::Zeros(count) => vec![0; count as usize],
        };
        put(&mut live, old.offset as usize, &bytes);
    }
    live.resize(reversal.size as usize, 0);
    live
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    #[test]
    fn a_power_failure_keeps_what_a_page_cache_wrote(
        steps in prop_oneof![steps(PAGE_BYTES / 8, true), steps(315, true)],
    ) {
        let mut reference = Reference::default();
        let (mut live, mut unsynced) = (Vec::new(), Unsynced::new(0));
        for step in &steps {
            act(&mut live, &mut unsynced, step);
            reference.act(step);
            prop_assert!(live == reference.cache);
            let reversal = unsynced.clone().revert(None);
            prop_assert!(reversed(live.clone(), reversal) == reference.durable);
        }
        prop_assert!(!unsynced.is_empty() || live == reference.durable);
    }

    #[test]
    fn a_torn_write_keeps_a_prefix(
        steps in steps(1, false),
        keep_permille in 0..=1000_u64,
        boundary_bytes in 1..9_u64,
    ) {
        let begin = b"durable content".to_vec();
        let (mut live, mut unsynced) = (begin.clone(), Unsynced::new(begin.len() as u64));
        for step in &steps {
            act(&mut live, &mut unsynced, step);
        }
        let length = |step: &Step| match step {
            Step::Write(_, bytes, _) => bytes.len() as u64,
            _ => 0,
        };
        let mut budget = steps.iter().map(length).sum::<u64>() * keep_permille / 1000;
        let (mut expected, mut torn_bytes) = (begin, 0);
        for step in &steps {
            let mut part = step.clone();
            let whole = length(step) <= budget;
            if let (Step::Write(at, bytes, _), false) = (&mut part, whole) {
                let cut = ((*at + budget) / boundary_bytes * boundary_bytes).saturating_sub(*at);
                bytes.truncate(cut as usize);
                torn_bytes = cut;
            }
            if whole || torn_bytes > 0 {
                act(&mut expected, &mut Unsynced::new(0), &part);
            }
            if !whole {
                break;
            }
            budget -= length(step);
        }
        let torn = Torn { keep_permille, boundary_bytes };
        let reversal = unsynced.revert(Some(torn));
        prop_assert_eq!(reversal.kept_bytes, torn_bytes);
        prop_assert_eq!(reversed(live, reversal), expected);
    }
}

#[test]
fn a_torn_write_saves_the_start_of_its_page() {
    let (mut live, mut unsynced) = (Vec::new(), Unsynced::new(0));
    let write = |at, count| Step::Write(at, vec![1; count], Route::Cached);
    for step in [write(0, 4200), Step::FailedSync, write(4200, 1000)] {
        act(&mut live, &mut unsynced, &step);
    }
    let reversal = unsynced.revert(Some(Torn {
        keep_permille: 500,
        boundary_bytes: 512,
    }));
    assert!(reversed(live, reversal) == [vec![0; PAGE], vec![1; 512]].concat());
}

#[test]
fn an_append_needs_little_undo_memory() {
    let mut unsynced = Unsynced::new(0);
    let cost = unsynced.record(1, |unsynced| {
        unsynced.wrote(0, 0, 1 << 20, Vec::new(), Route::Cached)
    });
    assert!(cost < 200, "{cost}");
    assert_eq!(unsynced.held_bytes(), cost);
    let cost = unsynced.record(2, |unsynced| {
        unsynced.wrote(1 << 20, 0, 1000, old_at(0, &[1; 1000]), Route::Cached)
    });
    assert!((1000..1200).contains(&cost), "{cost}");
}
