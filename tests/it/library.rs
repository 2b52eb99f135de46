//! The harness as a library, in a test with the standard harness.

use whitewater::{cli::exit::Exit, interrupt::Interrupt, plan::Plan};

use crate::support::{BINARY, assert_nothing_left, cluster_lock, store, whitewater};

/// The first example of docs/library.md.
#[test]
#[ignore = "slow, in CI"]
fn the_front_door_runs_a_cluster() -> whitewater::Result<()> {
    use whitewater::Plan;
    let (_lock, store) = (cluster_lock(), store());
    whitewater::set_program(BINARY);

    let options = ["--nodes", "3", "--faults", "none", "--time", "2s"];
    let outcome = Plan::from_options(&options, 7)?.run(&store)?;
    assert_eq!(outcome.why_not_made(), None);
    assert_eq!(outcome.exit(), Exit::Valid, "{:?}", outcome.text());

    let again = whitewater::check(outcome.folder.path(), &Default::default())?;
    assert_eq!(again.verdict(), outcome.verdict());
    assert_nothing_left(store.path());
    Ok(())
}

/// A program written against 0.1.1.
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

    let mut verdict = crate::support::read_json(&outcome.folder.verdict_path());
    // The released type is exhaustive, so it lacks the later fields.
    for field in ["obligations", "checks_off"] {
        verdict.as_object_mut().unwrap().remove(field);
    }
    let document = whitewater::reports::json::Document::of_run(&outcome);
    assert_eq!(serde_json::to_value(&document).unwrap(), verdict);
    assert_eq!(outcome.folder.plan().unwrap(), plan);
    assert_nothing_left(store);
}

#[test]
fn a_library_of_another_version_is_refused() {
    whitewater(&["__delegate", "0.0.0", "folder"])
        .expect(1)
        .says(&["the library has 0.0.0"]);
}
