//! Compares crash images with the folders that live crashes leave.

use std::os::unix::fs::PermissionsExt;
use std::time::Instant;

use faults::Crash;
use faults::target::Reordering;

use super::*;
use crate::disk::images::{RECORDING_BYTES_MAX, derive, survey};
use crate::disk::unsynced::Torn;
use crate::selection::Selection;

const TORN: Crash = Crash::TornWrite {
    keep_permille: 600,
    boundary_bytes: 2,
};

/// Applies `unrecorded`, starts the recording, and applies `recorded`. Returns the time after each recorded step.
fn play(
    folder: &Path,
    (unrecorded, recorded): (&[Step], &[Step]),
    model: DiskModel,
) -> (Trial, Vec<u64>) {
    let (mut trial, origin) = (Trial::new(folder, model), Instant::now());
    unrecorded.iter().for_each(|step| trial.act(step));
    trial
        .files
        .begin_recording(&folder.join("log"), origin)
        .unwrap();
    (trial.model.durable, trial.model.moves) = (trial.model.live.clone(), Vec::new());
    let act = |step| {
        trial.act(step);
        origin.elapsed().as_nanos() as u64 + 1
    };
    let instants_ns = recorded.iter().map(act).collect();
    trial.files.cut_recording();
    (trial, instants_ns)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    #[test]
    fn the_image_at_any_operation_equals_what_a_live_crash_there_leaves(
        unrecorded in steps(),
        recorded in steps(),
        last in any::<prop::sample::Index>(),
        model in prop::sample::select(&[DiskModel::Strict, DiskModel::Ordered, DiskModel::Ext4][..]),
        pattern in prop::sample::select(Reordering::ALL),
        seed: u64,
    ) {
        // The oracle of these steps does not know what ext4 loses.
        let (mut unrecorded, mut recorded) = (unrecorded, recorded);
        for step in unrecorded.iter_mut().chain(&mut recorded) {
            if model == DiskModel::Ext4 && matches!(step, Step::PowerLoss) {
                *step = Step::Sync(0);
            }
        }
        let last = last.index(recorded.len());
        let folder = tempfile::tempdir().unwrap();
        let (_, instants_ns) = play(folder.path(), (&unrecorded, &recorded), model);
        let drawn = Selection::drawn(pattern, seed, None);
        let crashes = [Crash::Kill, Crash::PowerLoss, TORN].map(|crash| (crash, None));
        for (crash, selection) in crashes.into_iter().chain([(Crash::PowerLoss, Some(&drawn))]) {
            let live = tempfile::tempdir().unwrap();
            let (mut trial, _) = play(live.path(), (&unrecorded, &recorded[..=last]), model);
            let written = match &recorded[last] {
                Step::Write(file, ..) => trial.file(*file).map(|(_, ino)| ino),
                _ => None,
            };
            let torn = written.zip(Torn::of(crash));
            torn.iter().for_each(|(ino, _)| trial.files.keep_name(*ino));
            let losses = match crash {
                Crash::Kill => Losses::default(),
                TORN if torn.is_none() => continue,
                _ if selection.is_some() => trial.files.lose_selected(&drawn).unwrap(),
                _ => trial.files.lose_unsynced(torn).unwrap(),
            };
            let image = live.path().join("image");
            let derived = derive(&folder.path().join("log"), instants_ns[last], crash, selection, &image).unwrap();
            prop_assert_eq!(on_disk(&image), on_disk(&live.path().join("data")), "{:?}", crash);
            prop_assert_eq!(derived.names, losses.names);
        }
    }
}

#[test]
fn an_image_has_the_data_that_ext4_flushes_at_a_close() {
    let folder = tempfile::tempdir().unwrap();
    let [log, image] = ["log", "image"].map(|name| folder.path().join(name));
    let mut trial = Trial::new(folder.path(), DiskModel::Ext4);
    trial.act(&Step::Make(0, 0));
    trial.files.begin_recording(&log, Instant::now()).unwrap();
    trial.act(&Step::Truncate(0, 0));
    trial.act(&Step::Write(0, 0, b"new".into()));
    trial.files.note_close(trial.file(0).unwrap().1);
    trial.files.sync_extent(Extent::One(ROOT)).unwrap();
    trial.files.cut_recording();
    let end_ns = survey(&log, &folder.path().join("scratch")).unwrap().end_ns;
    derive(&log, end_ns, Crash::PowerLoss, None, &image).unwrap();
    assert_eq!(fs::read(image.join("a")).unwrap(), b"new");
}

#[test]
fn a_live_reordering_is_replayed_as_it_happened() {
    let earlier = [
        Step::Make(0, 0),
        Step::Make(0, 1),
        Step::Remove(0, 0),
        Step::Make(0, 2),
    ];
    let writes =
        Vec::from_iter((0..8).map(|place| Step::Write(place as usize, place * 500, vec![7; 600])));
    for (seed, pattern) in (0..).zip(Reordering::ALL) {
        let folder = tempfile::tempdir().unwrap();
        let [log, data, image] = ["log", "data", "image"].map(|name| folder.path().join(name));
        let mut trial = Trial::new(folder.path(), DiskModel::Ext4);
        earlier.iter().for_each(|step| trial.act(step));
        trial.files.begin_recording(&log, Instant::now()).unwrap();
        writes.iter().for_each(|step| trial.act(step));
        let (before, selection) = (on_disk(&data), Selection::drawn(*pattern, seed, None));
        trial.files.lose_selected(&selection).unwrap();
        trial.files.cut_recording();
        let end_ns = survey(&log, &folder.path().join("scratch")).unwrap().end_ns;
        derive(&log, end_ns, Crash::Kill, None, &image).unwrap();
        assert!(
            on_disk(&image) == on_disk(&data) && on_disk(&data) != before,
            "{pattern}"
        );
    }
}

#[test]
fn a_survey_names_each_operation_with_what_it_leaves_unsynced() {
    let folder = tempfile::tempdir().unwrap();
    let steps = [
        Step::Make(0, 1),
        Step::Write(1, 100, vec![7; 2_000]),
        Step::Sync(1),
        Step::Rename(0, 1, 0, 0),
        Step::SyncFolder(0),
    ];
    play(
        folder.path(),
        (&[Step::Make(0, 0)], &steps),
        DiskModel::Strict,
    );
    let log = folder.path().join("log");
    let surveyed = survey(&log, &folder.path().join("scratch")).unwrap();
    let told = surveyed.steps.iter().map(|step| {
        let files = step
            .shape
            .keys()
            .map(|(kind, is_empty)| format!("{kind}{}", if *is_empty { "-" } else { "+" }));
        format!(
            "{}: {} {:?}",
            step.access,
            String::from_iter(files),
            step.unsynced
        )
    });
    assert_eq!(
        Vec::from_iter(told),
        [
            r#"create b: a-b- {"."}"#,
            r#"write b: a-b+ {".", "b"}"#,
            r#"fsync b: a-b+ {"."}"#,
            r#"rename a: a+ {"."}"#,
            r#"fsync .: a+ {}"#,
        ]
    );
    let (write, image) = (&surveyed.steps[1], folder.path().join("image"));
    derive(&log, write.until_ns, write.tear.unwrap(), None, &image).unwrap();
    assert_eq!(fs::metadata(image.join("b")).unwrap().len(), 1_024);
}

#[test]
fn a_recording_stops_at_its_limit_and_has_no_later_image() {
    let folder = tempfile::tempdir().unwrap();
    let (mut trial, log) = (
        Trial::new(folder.path(), DiskModel::Strict),
        folder.path().join("log"),
    );
    trial.act(&Step::Make(0, 0));
    trial.files.begin_recording(&log, Instant::now()).unwrap();
    let (ino, block) = (
        trial.file(0).unwrap().1,
        vec![1; RECORDING_BYTES_MAX as usize / 8],
    );
    for _ in 0..9 {
        trial.files.write(ino, 0, &block, Route::Cached).unwrap();
    }
    let surveyed = survey(&log, &folder.path().join("scratch")).unwrap();
    assert_eq!((surveyed.steps.len(), surveyed.is_full), (8, true));
    assert!(
        derive(
            &log,
            surveyed.end_ns + 1,
            Crash::Kill,
            None,
            &folder.path().join("image")
        )
        .is_err()
    );
}

#[test]
fn a_survey_refuses_a_scratch_folder_that_exists() {
    let folder = tempfile::tempdir().unwrap();
    let [log, scratch] = ["log", "scratch"].map(|name| folder.path().join(name));
    fs::create_dir(&scratch).unwrap();
    fs::write(scratch.join("precious"), "mine").unwrap();
    assert!(survey(&log, &scratch).is_err());
    assert!(scratch.join("precious").exists());
}

/// Root may write to any file, so this thread gives up that right.
#[test]
fn files_that_their_owner_may_not_write_have_images() {
    let folder = tempfile::tempdir().unwrap();
    let (mut trial, log) = (
        Trial::new(folder.path(), DiskModel::Strict),
        folder.path().join("log"),
    );
    trial.files.begin_recording(&log, Instant::now()).unwrap();
    trial.act(&Step::MakeFolder(0, 0));
    trial.act(&Step::Make(1, 1));
    let ((_, dir), (_, file)) = (trial.folder(1), trial.file(0).unwrap());
    trial.files.open(file).unwrap();
    trial.files.set_mode(file, 0o400).unwrap();
    trial.files.set_mode(dir, 0o500).unwrap();
    trial.files.write(file, 0, b"key", Route::Cached).unwrap();
    trial.files.cut_recording();
    let image = folder.path().join("image");
    let replay = || {
        if geteuid().is_root() {
            nix::unistd::chown(folder.path(), Some(65534.into()), None).unwrap();
            // SAFETY: It takes no pointer. Unlike libc's wrapper, it changes this thread alone.
            let result = unsafe { libc::syscall(libc::SYS_setresuid, -1, 65534, -1) };
            assert_eq!(result, 0);
        }
        let surveyed = survey(&log, &folder.path().join("scratch")).unwrap();
        derive(&log, surveyed.end_ns, Crash::Kill, None, &image).unwrap();
    };
    std::thread::scope(|scope| scope.spawn(replay).join().unwrap());
    let mode = |path| fs::metadata(image.join(path)).unwrap().mode() & 0o777;
    assert_eq!([mode("a"), mode("a/b")], [0o500, 0o400]);
    assert_eq!(fs::read(image.join("a/b")).unwrap(), b"key");
    // Otherwise an ordinary user could not remove them.
    for folder in [image, folder.path().join("data")] {
        fs::set_permissions(folder.join("a"), PermissionsExt::from_mode(0o700)).unwrap();
    }
}
