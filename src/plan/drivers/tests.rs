#![cfg(unix)]

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::*;

/// Makes a folder of programs. A name that ends in `.txt` is not executable.
fn folder(names: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for name in names.split_whitespace() {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, "").unwrap();
        let mode = if name.ends_with(".txt") { 0o644 } else { 0o755 };
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
    }
    folder
}

fn plan(tests: &str, more: &str) -> Result<Plan, String> {
    let options = Vec::from_iter(
        ["--tests", tests]
            .into_iter()
            .chain(more.split_whitespace()),
    );
    Plan::from_options(&options, 1).map_err(|error| error.to_string())
}

#[test]
fn a_folder_is_one_template_or_has_several() {
    for (names, expected) in [
        (
            "first_a anytime_b helper_c driver_d e.txt",
            "first_a anytime_b, not driver_d",
        ),
        (
            "a/serial_driver_a b/parallel_driver_b c/x",
            "serial_driver_a; parallel_driver_b",
        ),
        ("anytime_a a/serial_driver_a", "anytime_a"),
        ("first_a finally_b", "no test would run under the faults"),
        (
            "anytime_a finally_b.txt",
            "finally_b.txt: it is not executable",
        ),
        ("helper_a/anytime_a", "it has no tests"),
    ] {
        let folder = folder(names);
        let found = plan(folder.path().to_str().unwrap(), "").map(|plan| {
            let describe = |template: Template| {
                let mut tests = template.tests;
                tests.sort_by_key(|it| it.part as u8);
                let names = Vec::from_iter(tests.into_iter().map(|it| it.name)).join(" ");
                [vec![names], template.unknown].concat().join(", not ")
            };
            let templates = plan.tests.unwrap().templates().unwrap();
            Vec::from_iter(templates.into_iter().map(describe)).join("; ")
        });
        match found {
            Ok(found) => assert_eq!(found, expected),
            Err(why) => assert!(why.contains(expected), "{why}"),
        }
    }
}

#[test]
fn clients_run_beside_tests_only_with_a_workload() {
    let alone = plan("make check", "--clients 7").unwrap();
    assert!(alone.has_only_tests() && alone.check.model.is_empty());
    assert_eq!(alone.tests.as_ref().unwrap().at_once, 7);
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, alone.to_toml()).unwrap();
    let stored = ["--plan", file.path().to_str().unwrap()];
    assert_eq!(Plan::from_options(&stored, 2).unwrap(), alone);
    let added = Plan::from_options(&[&stored[..], &["--workload", "kv"]].concat(), 2);
    for beside in [added.unwrap(), plan("make check", "--workload kv").unwrap()] {
        assert_eq!((beside.workload.clients, &*beside.check.model), (10, "kv"));
    }
    assert!(
        plan("make check", "--rate 5")
            .unwrap_err()
            .contains("--workload NAME")
    );
    assert!(
        plan("no-such-tests", "")
            .unwrap_err()
            .contains("no such directory")
    );
}
