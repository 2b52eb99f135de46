//! The harness as a library, in a test with the standard harness.

use whitewater::{Exit, Plan};

use crate::support::{BINARY, assert_nothing_left, cluster_lock, store, whitewater};

/// The first example of docs/library.md.
#[test]
fn the_front_door_runs_a_cluster() -> whitewater::Result<()> {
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

#[test]
fn a_library_of_another_version_is_refused() {
    whitewater(&["__delegate", "0.0.0", "folder"])
        .expect(1)
        .says(&["the library has 0.0.0"]);
}
