//! Crash images: a recorded run's crashes are booted, failures name their window, and a system is not
//! blamed for what a control image shows too.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde_json::Value;
use tempfile::TempDir;

use crate::disks::has_disks;
use crate::schema::assert_documented;
use crate::support::{
    Output, assert_nothing_left, cluster_lock, run_in, runs, store, text, there_is, whitewater,
};

pub(crate) const DEFINITION: &str = r#"
name = "files"
nodes = 1
workloads = ["register"]
program.candidates = ["python3"]
ports.client = 8080
ready.limit_ms = 60000
options.flaw.default = "none"
node.args = ["-S", "{here}/store.py", "{option.flaw}", "{node.ip}"]
client.http.operations.write.method = "PUT"
client.http.operations.write.path = "/{key}"
client.http.operations.write.body = "{value}"
client.http.operations.write.answers = [{ status = 200, ok = "nil" }]
client.http.operations.read.path = "/{key}"
client.http.operations.read.answers = [{ status = 200, ok = "body" }, { status = 404, ok = "nil" }]
"#;

/// A run without faults. Its images are booted until one fails.
const PLAN: &str = r#"
schedule = []
duration_ms = 2000
disk = "ordered"
system.name = "./files.toml"
workload = { clients = 3, keys = 1, rate_per_s = 60, timeout_ms = 5000 }
faults.kinds = {}
images = { time_ms = 600000, required = true, windows = [WINDOWS] }
"#;

/// A file that is overwritten in place has a second way to fail if writes are reordered.
const NO_REORDERING: &str = "faults.exclude.torn-write = 'it has a battery'";

/// `tests/programs/file_store.py`, with a plan that boots images like these windows, or else any.
struct FileStore(TempDir);

impl FileStore {
    fn new(windows: &str) -> Option<Self> {
        let folder = (has_disks() && there_is("python3", "--version")).then(store)?;
        for (name, text) in [
            ("store.py", include_str!("../programs/file_store.py")),
            ("files.toml", &format!("{DEFINITION}{NO_REORDERING}")),
            ("plan.toml", &PLAN.replace("WINDOWS", windows)),
        ] {
            fs::write(folder.path().join(name), text).unwrap();
        }
        Some(FileStore(folder))
    }

    /// The same with `tests/programs/page_store.py`, and with these lines added to the definition.
    fn of_pages(windows: &str, lines: &str) -> Option<Self> {
        let engine = FileStore::new(windows)?;
        let program = include_str!("../programs/page_store.py");
        fs::write(engine.path("store.py"), program).unwrap();
        fs::write(engine.path("files.toml"), format!("{DEFINITION}{lines}")).unwrap();
        Some(engine)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Runs a plan into the directory `flaw`.
    fn run(&self, plan: &Path, flaw: &str) -> Output {
        let (_lock, option) = (cluster_lock(), format!("flaw={flaw}"));
        run_in(
            &self.path(flaw),
            &["--plan", text(plan), "--system-option", &option],
        )
    }

    /// Returns the run of the failed image. Only that and the recorded run may be left.
    fn failed_run(&self, flaw: &str) -> PathBuf {
        let mut left = runs(&self.path(flaw));
        assert_eq!(left.len(), 2, "{left:?}");
        assert!(left.iter().all(|run| !run.join("n1.changes").exists()));
        assert_nothing_left(self.0.path());
        left.retain(|run| run.join("images").exists());
        left.remove(0)
    }
}

/// Returns what the plan of a failed image boots. If a search came upon it in a recovery, two images lead there.
fn booted_by(plan: &Path) -> &'static str {
    let plan: toml::Table = fs::read_to_string(plan).unwrap().parse().unwrap();
    match plan["images"]["windows"].as_array().unwrap().len() {
        1 => "crash images: 6 of",
        _ => "crash images: 8 of",
    }
}

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
}

#[test]
#[ignore = "slow, in CI"]
fn a_failed_image_names_its_window_and_keeps_its_directory() {
    let Some(engine) = FileStore::new("") else {
        return;
    };
    engine
        .run(&engine.path("plan.toml"), "in-place")
        .expect(1)
        .says(&[
            "INVALID: n1 crashed: ValueError",
            "k#.value`, before `write k#.value`",
            ".value`, CRASH, `write k0-",
        ]);
    let failed = engine.failed_run("in-place");
    let mut files = fs::read_dir(failed.join("images/n1")).unwrap();
    assert!(files.any(|file| file.unwrap().metadata().unwrap().len() == 0));
    let reserved = fs::metadata(failed.join("images/n1/reserved")).unwrap();
    assert_eq!((reserved.len(), reserved.blocks()), (1 << 20, 0));
    assert_documented(&read_json(&failed.join("verdict.json")));
    whitewater(&["check", text(&failed)]).expect(1);
}

/// All copies of a record are unsynced when the store writes its header. The loss of one is enough to fail.
/// `exactly_the_needed_changes_stay` tests the shrinking without a cluster.
#[test]
#[ignore = "slow"]
fn a_reordering_shrinks_to_one_lost_write_and_the_one_that_overtook_it() {
    let window = "{ crash = 'power-loss', reorder = 'only-last', after = 'write db', before = 'fsync db', activity = 'serving' }";
    let Some(engine) = FileStore::of_pages(window, "") else {
        return;
    };
    let found = engine.run(&engine.path("plan.toml"), "no-barrier");
    found.expect(1).says(&["INVALID: n1 crashed: ValueError"]);
    let failed = engine.failed_run("no-barrier");
    let verdict = read_json(&failed.join("verdict.json"));
    assert_documented(&verdict);
    let sentence = regex::Regex::new(
        r"the write at offset 0 of `db` reached the disk; the earlier write of 4,096 bytes at offset [\d,]+ did not; no sync lay between them",
    );
    assert!(
        sentence.unwrap().is_match(&verdict.to_string()),
        "{verdict:#}"
    );
}

#[test]
#[ignore = "slow"]
fn a_search_finds_a_missing_barrier_and_its_plan_finds_it_again() {
    let Some(engine) = FileStore::of_pages("", "") else {
        return;
    };
    let found = engine.run(&engine.path("plan.toml"), "no-barrier");
    found.expect(1).says(&["reorders"]);
    let plan = engine.failed_run("no-barrier").join("plan.toml");
    engine.run(&plan, "no-barrier").expect(1);
    let mended = engine.run(&plan, "none");
    mended.expect(0).says(&[booted_by(&plan)]);
}

#[test]
#[ignore = "slow"]
fn no_write_is_reordered_for_a_window_without_that_or_a_system_that_excludes_it() {
    let window =
        "crash = 'power-loss', after = 'write db', before = 'fsync db', activity = 'serving'";
    for (reorder, lines) in [("", ""), (", reorder = 'only-last'", NO_REORDERING)] {
        let Some(engine) = FileStore::of_pages(&format!("{{ {window}{reorder} }}"), lines) else {
            return;
        };
        let spared = engine.run(&engine.path("plan.toml"), "no-barrier");
        spared.expect(0).says(&["crash images: 6 of"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_failure_just_before_a_stop_is_named() {
    let window = "{ crash = 'kill', after = 'truncate k#.value', activity = 'serving' }";
    let Some(engine) = FileStore::new(window) else {
        return;
    };
    let stopped = engine.run(&engine.path("plan.toml"), "in-place-and-stops");
    stopped.expect(3).says(&[
        "failed too late to be confirmed, the first on a kill after `truncate k#.value`",
        "ValueError",
    ]);
    engine.failed_run("in-place-and-stops");
}

#[test]
#[ignore = "slow"]
fn the_plan_of_a_failed_image_records_anew() {
    let Some(engine) = FileStore::new("") else {
        return;
    };
    let found = engine.run(&engine.path("plan.toml"), "no-fsync");
    found.expect(1).says(&["a power loss after", "n1 loses"]);
    let plan = engine.failed_run("no-fsync").join("plan.toml");
    engine.run(&plan, "no-fsync").expect(1);
    engine
        .run(&plan, "none")
        .expect(0)
        .says(&[booted_by(&plan), "booted with clients"]);
    assert_eq!(runs(&engine.path("none")).len(), 1);
}

#[test]
#[ignore = "slow"]
fn a_recovery_is_crashed_too() {
    let windows = "{ crash = 'kill', after = 'fsync .', activity = 'serving' }, \
                   { crash = 'kill', after = 'unlink k#.value', activity = 'restart' }";
    let Some(engine) = FileStore::new(windows) else {
        return;
    };
    let found = engine.run(&engine.path("plan.toml"), "rewrites-at-start");
    found.expect(1).says(&[
        "lost write",
        "a kill after `fsync .`",
        "a kill after `unlink k#.value`",
    ]);
}

/// An image is booted in another directory than it was recorded in, and that of a recovery in a third.
#[test]
#[ignore = "slow, in CI"]
fn a_stored_path_of_the_data_directory_leads_to_the_image() {
    let windows = "{ crash = 'kill', after = 'fsync .', activity = 'serving' }, \
                   { crash = 'kill', after = 'fsync homes', activity = 'restart' }";
    let Some(engine) = FileStore::new(windows) else {
        return;
    };
    let booted = engine.run(&engine.path("plan.toml"), "stores-its-path");
    booted.expect(0).says(&["booted with clients"]);
    assert_nothing_left(engine.0.path());
}

#[test]
#[ignore = "slow, in CI"]
fn state_outside_the_data_directory_is_not_blamed() {
    let Some(engine) = FileStore::new("") else {
        return;
    };
    let undecided = engine.run(&engine.path("plan.toml"), "outside");
    undecided.expect(3).says(&[
        "no crash image could be judged",
        "outside their data directories",
    ]);
    assert_eq!(runs(&engine.path("outside")).len(), 1);
}

#[test]
#[ignore = "slow"]
fn a_campaign_of_images_makes_one_problem_of_a_missing_fsync() {
    let Some(engine) = FileStore::new("") else {
        return;
    };
    let (_lock, system, store) = (
        cluster_lock(),
        engine.path("files.toml"),
        engine.path("store"),
    );
    let line = "campaign --scenarios crash-images --system-option flaw=no-fsync --seed 1 --rate 60 \
                --runs 2 --run-time 10s --jobs 1 --replays 0";
    let mut args = Vec::from_iter(line.split(' '));
    args.extend(["--system", text(&system), "--store", text(&store)]);
    whitewater(&args)
        .expect(1)
        .says(&["kinds of file operation and"]);
    let summary = read_json(&store.join("campaign-1/campaign.json"));
    assert_eq!(
        summary["groups"].as_array().unwrap().len(),
        1,
        "{summary:#}"
    );
}

/// A follower that is down lacks the writes that the other two have acknowledged. Only with it, and
/// without the third node, does a loss on one of them show.
#[test]
#[ignore = "slow, in CI"]
fn the_stalest_peer_cannot_hide_a_loss() {
    if !has_disks() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let plan = folder.path().join("plan.toml");
    let text_of_plan = "duration_ms = 4000\ndisk = 'ordered'\nsystem.nodes = ['n1', 'n2', 'n3']\nworkload.rate_per_s = 100
        images.windows = [{ crash = 'power-loss', after = 'write log', activity = 'leading', degraded = true }]
        schedule = [{ fault = 'kill', target = 'follower', at = '500ms', for = '3s' }]";
    fs::write(&plan, text_of_plan).unwrap();
    run_in(folder.path(), &["--plan", text(&plan)])
        .expect(0)
        .says(&["crash images: 6 of"]);
    let found = run_in(
        folder.path(),
        &["--plan", text(&plan), "--bug", "skip-fsync"],
    );
    found.expect(1).says(&[
        "is a crash image: a power loss after `write log`",
        "It started with n",
    ]);
}

#[test]
fn images_are_refused_with_the_reason() {
    for (options, why) in [
        ("--plain", "plain mode has no disks"),
        ("--workload queue", "--workload register"),
    ] {
        for command in ["run", "campaign"] {
            let folder = store();
            let mut args = vec![
                command,
                "--scenarios",
                "crash-images",
                "--store",
                text(folder.path()),
            ];
            args.extend(options.split(' '));
            whitewater(&args)
                .expect(2)
                .says(&["no crash images can be made", why]);
        }
    }
}
