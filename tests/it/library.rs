//! The harness as a library, in a test with the standard harness.

use whitewater::{cli::exit::Exit, interrupt::Interrupt, plan::Plan};

use crate::support::{BINARY, assert_nothing_left, cluster_lock, store, whitewater};

/// The example of docs/install.md.
#[test]
fn a_plain_test_runs_a_cluster() {
    let (_lock, folder) = (cluster_lock(), store());
    let store = folder.path();
    whitewater::controller::set_program(BINARY);

    let options = ["--nodes", "3", "--faults", "none", "--time", "2s"];
    let plan = Plan::from_options(&options, 7).unwrap();
    let outcome = whitewater::run(&plan, store, &Interrupt::default(), &mut |_| {}).unwrap();
    assert_eq!(outcome.why_not_made(), None);
    assert_eq!(outcome.exit(), Exit::Valid, "{}", outcome.text().unwrap());

    assert_nothing_left(store);
}

#[test]
fn the_documented_example_is_the_one_above() {
    let page = include_str!("../../docs/install.md");
    let example = &page[page.find("    let options").unwrap()..page.find("\n}\n").unwrap()];
    assert!(include_str!("library.rs").contains(example), "{example}");
}

#[test]
fn a_library_of_another_version_is_refused() {
    whitewater(&["__delegate", "0.0.0", "folder"])
        .expect(1)
        .says(&["the library has 0.0.0"]);
}
