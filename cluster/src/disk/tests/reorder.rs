//! Lists every image of small programs, and compares those with what a file system may leave.

use std::collections::BTreeSet;

use faults::evidence::FileChange;
use faults::target::Reordering;

use super::programs::Call::*;
use super::programs::{Call, INITIAL, Played, State, initial_state};
use super::*;
use crate::disk::reorder::What;
use crate::disk::unsynced::whole_sectors;
use crate::selection::{Lost, Remnant, Selection};

use DiskModel::{Ext4, Ordered, Strict};

const PAGE: u64 = 4096;
/// The first sector of the first and of the second page.
const HEAD: std::ops::Range<u64> = 0..512;
const BODY: std::ops::Range<u64> = PAGE..PAGE + 512;

fn play(model: DiskModel, program: &[Call]) -> Played {
    Played::new(model, &initial_state(2 * PAGE as usize), program)
}

/// Returns the image for each choice of changes, and of a write's sectors with or without its length.
fn all_images(model: DiskModel, program: &[Call]) -> BTreeSet<State> {
    let mut choices = vec![Lost::new()];
    for change in play(model, program).files.pending() {
        let mut remnants = vec![Remnant::default()];
        if let What::Write { range, length, .. } = change.what {
            for start in whole_sectors(&range).step_by(512) {
                let mut with = remnants.clone();
                (with.iter_mut()).for_each(|remnant| remnant.sectors.push(start..start + 512));
                remnants.extend(with);
            }
            let mut longer = remnants.clone();
            longer
                .iter_mut()
                .for_each(|remnant| remnant.length = length);
            remnants.extend(longer.into_iter().filter(|_| length > 0));
            // That one is the whole write.
            remnants.pop();
        }
        for lost in choices.clone() {
            choices.extend(remnants.iter().map(|remnant| {
                let mut lost = lost.clone();
                lost.insert(change.number, remnant.clone());
                lost
            }));
        }
    }
    let image = |lost| play(model, program).without(lost);
    choices.into_iter().map(image).collect()
}

fn byte(state: &State, name: &str, offset: u64) -> Option<u8> {
    state.get(name)?.get(offset as usize).copied()
}

fn length(state: &State, name: &str) -> Option<u64> {
    Some(state.get(name)?.len() as u64)
}

/// A program, a state, and the models that allow it. The others must have no such image.
type Litmus = (
    &'static str,
    Vec<Call>,
    fn(&State) -> bool,
    &'static [DiskModel],
);

#[rustfmt::skip]
fn litmus_tests() -> Vec<Litmus> {
    const ALL: &[DiskModel] = &[Strict, Ordered, Ext4];
    let is_header_alone: fn(&State) -> bool = |state| byte(state, "a", 0) != Some(INITIAL) && byte(state, "a", PAGE) == Some(INITIAL);
    let is_without_data: fn(&State) -> bool = |state| state.values().any(|bytes| !bytes.iter().any(|byte| *byte != 0));
    let is_replaced_by_nothing: fn(&State) -> bool = |state| matches!(byte(state, "a", 0), None | Some(0));
    let is_renamed_back: fn(&State) -> bool = |state| state.contains_key("a");
    vec![
        ("a later write without an earlier one", vec![Write("a", BODY), Write("a", HEAD)], is_header_alone, ALL),
        ("the same across an fdatasync", vec![Write("a", BODY), Fdatasync("a"), Write("a", HEAD)], is_header_alone, &[]),
        ("the same across the fsync of another file", vec![Write("a", BODY), Fsync("b"), Write("a", HEAD)], is_header_alone, ALL),
        ("O_DSYNC without an earlier write", vec![Write("a", BODY), WriteSynced("a", HEAD)], is_header_alone, ALL),
        ("O_DSYNC without an earlier write to its page", vec![Write("a", 1024..1030), WriteSynced("a", HEAD)], |state| byte(state, "a", 1024) != Some(1), &[]),
        ("a lost write with O_DSYNC", vec![WriteSynced("a", HEAD), Write("a", BODY)], |state| byte(state, "a", 0) != Some(1), &[]),
        ("a lost append with O_DSYNC", vec![Append("a", 9), WriteSynced("a", 3 * PAGE..3 * PAGE + 9)], |state| byte(state, "a", 3 * PAGE) != Some(2), &[]),
        ("the second sector of a write alone", vec![Write("a", 0..1024)], |state| byte(state, "a", 0) == Some(INITIAL) && byte(state, "a", 512) == Some(1), ALL),
        ("a later write to a sector without an earlier one", vec![Write("a", 0..9), Write("a", 9..18)], |state| byte(state, "a", 0) != Some(1) && byte(state, "a", 9) == Some(2), &[]),
        ("a length without its data", vec![Append("a", 9)], |state| byte(state, "a", 2 * PAGE) == Some(0), ALL),
        ("old data in an appended part", vec![Truncate("a", 0), Append("a", 600)], |state| length(state, "a") == Some(600) && byte(state, "a", 599) == Some(INITIAL), &[]),
        ("a replacement without the file's data", vec![Create("c"), Append("c", 9), Rename("c", "a"), SyncFolder], is_without_data, &[Strict, Ordered]),
        ("the same without any sync", vec![Create("c"), Append("c", 9), Rename("c", "a")], is_replaced_by_nothing, &[Strict, Ordered]),
        ("the same with data in a hole", vec![Create("c"), Truncate("c", 9), Write("c", 0..9), Rename("c", "a"), SyncFolder], is_without_data, &[Strict, Ordered]),
        ("the same with preallocated blocks", vec![Create("c"), Preallocate("c", 9), Append("c", 9), Rename("c", "a"), SyncFolder], is_without_data, ALL),
        ("the same with a rename that replaces nothing", vec![Unlink("a"), Create("c"), Append("c", 9), Rename("c", "a"), SyncFolder], is_without_data, ALL),
        ("a replacement without an overwrite", vec![Write("b", HEAD), Rename("b", "a"), SyncFolder], |state| byte(state, "a", 0) == Some(INITIAL), ALL),
        ("a replacement without a later write", vec![Create("c"), Append("c", 9), Rename("c", "a"), Append("a", 9), SyncFolder], |state| byte(state, "a", 9) != Some(4), ALL),
        ("a lost replacement", vec![Create("c"), Append("c", 9), Rename("c", "a")], |state| byte(state, "a", 0) == Some(INITIAL), ALL),
        ("a rewritten file without its data", vec![Truncate("a", 0), Fsync("a"), Rewrite("a", 9)], is_without_data, ALL),
        ("a rewrite without its data after a commit", vec![Rewrite("a", 9), SyncFolder], |state| byte(state, "a", 0) != Some(1), &[Strict, Ordered]),
        ("the same with a later directory change", vec![Rewrite("a", 9), Unlink("b")], |state| state.len() == 1 && byte(state, "a", 0) != Some(1), &[Strict, Ordered]),
        ("the same with a close before the write", vec![Truncate("a", 0), Fsync("a"), Append("a", 9), SyncFolder], is_without_data, ALL),
        ("the same after an fsync", vec![Create("c"), Append("c", 9), Fsync("c"), Rename("c", "a")], |state| !matches!(byte(state, "a", 8), Some(2 | INITIAL)), &[]),
        ("a later rename without an earlier one", vec![Create("c"), SyncFolder, Unlink("b"), Rename("c", "a")], |state| state.len() == 2 && state.contains_key("b"), &[Strict]),
        ("a later removal without an earlier rename", vec![Rename("a", "c"), Unlink("b")], |state| state.contains_key("a") && !state.contains_key("b"), &[Strict]),
        ("a rename without the one that freed its name", vec![Write("a", HEAD), Fsync("a"), Rename("a", "c"), Rename("b", "a")], |state| state.len() == 1, &[]),
        ("a lost rename after the fsync of its directory", vec![Rename("a", "c"), SyncFolder], is_renamed_back, &[]),
        ("a new file without its name after its fsync", vec![Create("c"), Append("c", 9), Fdatasync("c")], |state| !state.contains_key("c"), &[Strict]),
        ("a lost rename after an overwrite and an fdatasync", vec![Rename("a", "c"), WriteLater("b", HEAD), Fdatasync("b")], is_renamed_back, &[Strict, Ext4]),
        ("the same with an fsync", vec![Rename("a", "c"), WriteLater("b", HEAD), Fsync("b")], is_renamed_back, &[Strict]),
        ("the same within one tick", vec![Rename("a", "c"), Write("b", HEAD), Fsync("b")], is_renamed_back, &[Strict, Ext4]),
        ("a lost rename after an append and an fdatasync", vec![Rename("a", "c"), Append("b", 9), Fdatasync("b")], is_renamed_back, &[Strict]),
        ("a lost rename after the file's fsync", vec![Rename("a", "c"), Fsync("c")], is_renamed_back, &[Strict]),
        ("a lost rename after the file's fdatasync", vec![Rename("a", "c"), Fdatasync("c")], is_renamed_back, &[Strict, Ext4]),
        ("an append without an earlier rename", vec![Rename("a", "c"), Append("b", 9)], |state| state.contains_key("a") && byte(state, "b", 2 * PAGE).is_some(), &[Strict]),
        ("a synced rename without an earlier truncation", vec![Truncate("b", 9), Rename("a", "c"), SyncFolder], |state| length(state, "b") != Some(9), &[Strict, Ordered]),
    ]
}

#[test]
fn each_model_has_the_states_that_it_allows_and_none_that_it_forbids() {
    for (name, program, is_shown, allowed_by) in litmus_tests() {
        for model in [Strict, Ordered, Ext4] {
            let has_it = all_images(model, &program).iter().any(is_shown);
            assert_eq!(has_it, allowed_by.contains(&model), "{name}: {model:?}");
        }
    }
}

/// A state that only an exhaustive search finds would be missing from every campaign.
#[test]
fn the_patterns_find_each_allowed_state_and_no_forbidden_one() {
    for (name, program, is_shown, allowed_by) in litmus_tests() {
        for model in [Strict, Ext4] {
            let patterns = play(model, &program).files.telling_patterns(true);
            let drawn = (0..8).flat_map(|seed| {
                let draw = move |pattern: &_| Some(Selection::drawn(*pattern, seed, None));
                patterns.iter().map(draw)
            });
            let has_it = [None].into_iter().chain(drawn).any(|selection| {
                let mut played = play(model, &program);
                match selection {
                    None => played.files.lose_unsynced(None).unwrap(),
                    Some(selection) => played.files.lose_selected(&selection).unwrap(),
                };
                is_shown(&played.state())
            });
            assert_eq!(has_it, allowed_by.contains(&model), "{name}: {model:?}");
        }
    }
}

/// Tries every program of three calls on one file. The oracle knows only the file's versions.
#[test]
fn every_sector_holds_its_synced_content_or_a_later_version() {
    let calls = [
        Write("a", 500..600),
        Write("a", BODY),
        WriteSynced("a", 0..9),
        Append("a", 9),
        Truncate("a", PAGE),
        Fdatasync("a"),
    ];
    let sector = |bytes: &[u8], start: usize, end: usize| {
        Vec::from_iter((start..end).map(|offset| bytes.get(offset).copied().unwrap_or(0)))
    };
    for code in 0..calls.len().pow(3) {
        let program = [1, 6, 36].map(|place| calls[code / place % calls.len()].clone());
        let versions =
            [0, 1, 2, 3].map(|done| play(Ext4, &program[..done]).state().remove("a").unwrap());
        let since = |offset: usize| {
            let syncs = |call: &Call| match call {
                WriteSynced(..) => offset < PAGE as usize,
                _ => *call == Fdatasync("a"),
            };
            &versions[program.iter().rposition(syncs).map_or(0, |place| place + 1)..]
        };
        for image in all_images(Ext4, &program) {
            let found = &image["a"];
            let is_as_long = |version: &Vec<u8>| version.len() == found.len();
            assert!(since(usize::MAX).iter().any(is_as_long), "{program:?}");
            for start in (0..found.len()).step_by(512) {
                let end = found.len().min(start + 512);
                let is_it = |version: &Vec<u8>| sector(version, start, end) == found[start..end];
                assert!(since(start).iter().any(is_it), "{program:?} at {start}");
            }
        }
    }
}

#[test]
fn a_synchronous_write_saves_no_other_page_of_its_file() {
    let program = [Append("a", 9), WriteSynced("a", HEAD), Write("a", BODY)];
    for model in [Strict, Ordered, Ext4] {
        let mut played = play(model, &program[..2]);
        assert!(played.files.has_unsynced());
        played = play(model, &program);
        played.files.lose_unsynced(None).unwrap();
        let state = played.state();
        assert_eq!(length(&state, "a"), Some(2 * PAGE), "{model:?}");
        let found = [0, PAGE].map(|offset| byte(&state, "a", offset).unwrap());
        assert_eq!(found, [2, INITIAL], "{model:?}");
    }
}

#[test]
fn the_evidence_names_the_lost_write_and_the_one_that_overtook_it() {
    let program = [Write("b", HEAD), Write("a", BODY), Write("a", 0..8)];
    let selection = Selection::drawn(Reordering::AllButOne, 1, Some(2));
    let losses = play(Ext4, &program)
        .files
        .lose_selected(&selection)
        .unwrap();
    let write = |offset, bytes| FileChange::Write {
        path: "a".into(),
        offset,
        bytes,
    };
    let reordered = losses.reordered.unwrap();
    assert_eq!(reordered.lost, [write(PAGE, 512)]);
    assert_eq!(reordered.kept, Some(write(0, 8)));
    assert_eq!((reordered.others, reordered.has_later_sync), (0, false));
    assert_eq!(losses.files, [("a".to_owned(), 512)]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    /// On ext4 the names are those of some moment. On any disk, the real folder and the tree agree, and a
    /// selection that was drawn beforehand loses what its pattern does.
    #[test]
    fn a_reordering_leaves_a_sound_tree(
        steps in steps(),
        model in prop::sample::select(&[Strict, Ext4][..]),
        pattern in prop::sample::select(Reordering::ALL),
        seed: u64,
    ) {
        let steps = Vec::from_iter(steps.into_iter().filter(|step| !matches!(step, Step::PowerLoss)));
        let images = [false, true].map(|is_drawn_first| {
            let folder = tempfile::tempdir().unwrap();
            let (mut trial, data) = (Trial::new(folder.path(), model), folder.path().join("data"));
            let mut moments = BTreeSet::from([Vec::new()]);
            for step in &steps {
                trial.act(step);
                moments.insert(Vec::from_iter(trial.model.paths().into_keys()));
            }
            let selection = Selection::drawn(pattern, seed, None);
            let selection = if is_drawn_first { trial.files.draw(&selection) } else { selection };
            trial.files.lose_selected(&selection).unwrap();
            let image = on_disk(&data);
            let names = Vec::from_iter(image.keys().cloned());
            let known = [FileKind::Regular, FileKind::Directory].map(|kind| trial.all(kind)).concat();
            let known = BTreeSet::from_iter(known.into_iter().map(|(path, _)| path));
            assert!(known.iter().skip(1).eq(&names), "{known:?} {names:?}");
            assert!(model == Strict || moments.contains(&names), "{names:?}");
            assert!(!trial.files.has_unsynced());
            image
        });
        prop_assert_eq!(&images[0], &images[1]);
    }
}
