//! Compares crash images with the folders that live crashes leave.

use std::time::Instant;

use faults::Crash;

use super::*;
use crate::disk::images::{RECORDING_BYTES_MAX, derive, survey};
use crate::disk::unsynced::Torn;

const TORN: Crash = Crash::TornWrite {
    keep_permille: 600,
    boundary_bytes: 2,
};

/// Applies `unrecorded`, starts the recording, and applies `recorded`. Returns the time after each recorded step.
fn play(
    folder: &Path,
    (unrecorded, recorded): (&[Step], &[Step]),
    is_ordered: bool,
) -> (Trial, Vec<u64>) {
    let (mut trial, origin) = (Trial::new(folder, is_ordered), Instant::now());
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
        is_ordered: bool,
    ) {
        let last = last.index(recorded.len());
        let folder = tempfile::tempdir().unwrap();
        let (_, instants_ns) = play(folder.path(), (&unrecorded, &recorded), is_ordered);
        for crash in [Crash::Kill, Crash::PowerLoss, TORN] {
            let live = tempfile::tempdir().unwrap();
            let (mut trial, _) = play(live.path(), (&unrecorded, &recorded[..=last]), is_ordered);
            let written = match &recorded[last] {
                Step::Write(file, ..) => trial.file(*file).map(|(_, ino)| ino),
                _ => None,
            };
            let torn = written.zip(Torn::of(crash));
            torn.iter().for_each(|(ino, _)| trial.files.keep_name(*ino));
            let losses = match crash {
                Crash::Kill => Losses::default(),
                TORN if torn.is_none() => continue,
                _ => trial.files.lose_unsynced(torn).unwrap(),
            };
            let image = live.path().join("image");
            let derived = derive(&folder.path().join("log"), instants_ns[last], crash, &image).unwrap();
            prop_assert_eq!(on_disk(&image), on_disk(&live.path().join("data")), "{:?}", crash);
            prop_assert_eq!(derived.names, losses.names);
        }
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
    play(folder.path(), (&[Step::Make(0, 0)], &steps), false);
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
    derive(&log, write.until_ns, write.tear.unwrap(), &image).unwrap();
    assert_eq!(fs::metadata(image.join("b")).unwrap().len(), 1_024);
}

#[test]
fn a_recording_stops_at_its_limit_and_has_no_later_image() {
    let folder = tempfile::tempdir().unwrap();
    let (mut trial, log) = (Trial::new(folder.path(), false), folder.path().join("log"));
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
