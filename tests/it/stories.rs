//! A verdict says nothing that the history contradicts, and quotes what the nodes complained of.
//!
//! Every test that expects a run to fail verifies its story too, through `Output::expect`.

use std::fs;

use crate::support::flawed_store::{DEFINITION, FlawedStore};
use crate::support::{only_run, stories, text, there_is};

#[test]
#[ignore = "slow, in CI"]
fn the_stories_of_recorded_bugs_are_true_and_their_forgeries_are_not() {
    let recorded = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/causes")).unwrap();
    let files = Vec::from_iter(recorded.map(|entry| entry.unwrap().path()));
    stories::assert_true(&Vec::from_iter(
        files.iter().map(|file| text(file)).chain(["--forge"]),
    ));
}

#[test]
fn a_new_error_on_either_stream_is_quoted_as_text() {
    if !there_is("python3", "--version") {
        return;
    }
    for stream in ["stdout", "stderr"] {
        let store = FlawedStore::new(DEFINITION, "");
        // The first violation ends the run.
        let output = store.whitewater(&format!(
            "run --system ./flawed.toml --system-option flaw=complains-on-{stream} --nodes 1 \
             --faults none --keys 1 --rate 50 --time 1m"
        ));
        let output = output
            .expect(1)
            .says(&[&format!("n1/{stream}.log:2"), "cannot store <b>entry</b>"]);
        assert!(
            !output.stdout.contains("cannot find") && !output.stdout.contains('\x1b'),
            "{output}"
        );
        let run = only_run(&store.0.path().join("runs"));
        let page = fs::read_to_string(run.join("report.html")).unwrap();
        assert!(page.contains("cannot store &lt;b&gt;entry") && !page.contains("<b>entry"));
    }
}
