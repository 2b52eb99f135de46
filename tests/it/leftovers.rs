//! What nodes leave in their data and in their temporary directories is freed, and nothing else is.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use crate::deterministic;
use crate::support::flawed_store::DEFINITION;
use crate::support::{
    Output, Running, User, cluster_lock, eventually, has_namespaces, only_run, text, there_is,
};

const RESTARTS: &str = "[[schedule]]\nfault = 'kill'\norder = ['n2']\nat = '100ms'\nfor = '100ms'";

/// An ordinary user's folder with the littering store.
struct Litterer {
    user: User,
    /// Begins the name of each of its files in `/tmp`.
    mark: String,
    /// The user's `TMPDIR`.
    tmpdir: PathBuf,
}

impl Litterer {
    /// `more` has further lines of the definition.
    fn new(tmpdir: &str, more: &str) -> Self {
        let user = User::new();
        let mark = format!("litter{}", user.folder().file_name().unwrap().display());
        let definition = DEFINITION.replace("/store.py", "/littering.py");
        for (name, text) in [
            ("store.py", include_str!("../programs/flawed_store.py")),
            (
                "littering.py",
                include_str!("../programs/littering_store.py"),
            ),
            (
                "system.toml",
                &format!("{definition}node.env.LITTER = '{mark}'\n{more}"),
            ),
            ("schedule.toml", RESTARTS),
        ] {
            fs::write(user.folder().join(name), text).unwrap();
        }
        let tmpdir = user.folder().join(tmpdir);
        for folder in [&tmpdir, Path::new(&format!("/tmp/{mark}-folder"))] {
            fs::create_dir(folder).unwrap();
            fs::set_permissions(folder, fs::Permissions::from_mode(0o777)).unwrap();
            fs::write(folder.join("theirs"), "").unwrap();
        }
        fs::write(format!("/tmp/{mark}-input"), "theirs").unwrap();
        Litterer { user, mark, tmpdir }
    }

    fn start(&self, line: &str) -> Running {
        let mut command = self.user.command(&Vec::from_iter(line.split_whitespace()));
        command.env("PATH", "/usr/bin:/bin");
        command.env("TMPDIR", &self.tmpdir);
        Running::start(command)
    }

    fn whitewater(&self, line: &str) -> Output {
        self.start(line).finish()
    }

    /// Makes a run, asserts what it leaves outside the user's `TMPDIR`, and returns its folder.
    fn run(&self, options: &str) -> PathBuf {
        let line = "run --system ./system.toml --schedule schedule.toml --time 2s --rate 100";
        self.whitewater(&format!("{line} {options}")).expect(0);
        let left = self.files().into_iter();
        let left = Vec::from_iter(left.map(|path| text(&path).replace(&self.mark, "")));
        assert_eq!(left, ["/tmp/-folder", "/tmp/-input", "/tmp/-output"]);
        assert_eq!(names_in(&self.files()[0]), ["theirs"]);
        let run = only_run(&self.user.folder().join("runs"));
        let wal = run.join("nodes/n1/data/wal");
        let (facts, content) = (fs::metadata(&wal).unwrap(), fs::read(&wal).unwrap());
        assert!(facts.blocks() * 512 < 1 << 20, "{facts:?}");
        assert!(content.starts_with(b"entry\0") && content.len() == 32 << 20);
        run
    }

    /// Asserts that each node had its own directory, which survived a restart but not the run.
    fn assert_had_own_directories(&self, run: &Path) {
        let directories = BTreeSet::from(["n1", "n2", "n3"].map(|node| tmpdir_of(run, node)));
        assert_eq!(directories.len(), 3, "{directories:?}");
        assert!(directories.iter().all(|directory| !directory.exists()));
        assert_eq!(names_in(&self.tmpdir), ["theirs"]);
        assert!(!run.join("temporary.json").exists());
        let log = fs::read_to_string(run.join("nodes/n2/stdout.log")).unwrap();
        assert_eq!(
            log,
            "unpacked before: 0 kept: False\nunpacked before: 0 kept: True\n"
        );
    }

    fn files(&self) -> Vec<PathBuf> {
        let names = names_in(Path::new("/tmp")).into_iter();
        let own = names.filter(|name| name.starts_with(&self.mark));
        Vec::from_iter(own.map(|name| Path::new("/tmp").join(name)))
    }
}

impl Drop for Litterer {
    fn drop(&mut self) {
        for path in self.files() {
            let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
        }
    }
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap().flatten();
    let mut names = Vec::from_iter(entries.map(|entry| entry.file_name().display().to_string()));
    names.sort();
    names
}

/// Returns the temporary directory that a node has seen.
fn tmpdir_of(run: &Path, node: &str) -> PathBuf {
    let record = run.join(format!("nodes/{node}/data/tmpdir"));
    fs::read_to_string(record).unwrap_or_default().into()
}

fn has_python() -> bool {
    there_is("/usr/bin/python3", "--version")
}

#[test]
#[ignore = "slow, in CI"]
fn a_sandboxed_run_removes_the_directories_that_all_commands_of_a_node_share() {
    if has_python() && there_is("/usr/bin/java", "-version") && has_namespaces() {
        let more = r#"
            prepare = [{ command = ["sh", "-c", "java -XshowSettings:properties -version 2> jvm && touch $TMPDIR/prepared"] }]
            start.bootstrap = [{ command = ["sh", "-c", "test -e $TMPDIR/prepared"] }]"#;
        let (_lock, litterer) = (cluster_lock(), Litterer::new("tmp", more));
        let run = litterer.run("");
        litterer.assert_had_own_directories(&run);
        let directory = tmpdir_of(&run, "n1");
        let settings = fs::read_to_string(run.join("nodes/n1/data/jvm")).unwrap();
        let property = format!("java.io.tmpdir = {}\n", text(&directory));
        assert!(settings.contains(&property), "{settings}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_plain_run_has_room_for_sockets_under_a_long_tmpdir() {
    if has_python() {
        let (_lock, litterer) = (cluster_lock(), Litterer::new(&"long".repeat(20), ""));
        litterer.assert_had_own_directories(&litterer.run("--plain"));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_jvm_gets_its_own_directory_inside_the_one_that_its_arguments_name() {
    if !has_python() {
        return;
    }
    let option = r#"options.jvm = { default = "own", values.own.args = ["-Djava.io.tmpdir={here}/a name"] }"#;
    for (argument, more) in [
        ("-Djava.io.tmpdir={here}/a name", ""),
        ("{option.jvm.args}", option),
    ] {
        let (_lock, litterer) = (cluster_lock(), Litterer::new("a name", more));
        let file = litterer.user.folder().join("system.toml");
        let definition = fs::read_to_string(&file).unwrap();
        let named = format!(r#"/shared", "{argument}"]"#);
        fs::write(file, definition.replace(r#"/shared"]"#, &named)).unwrap();
        let run = litterer.run("");
        litterer.assert_had_own_directories(&run);
        assert!(tmpdir_of(&run, "n1").starts_with(&litterer.tmpdir));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_definition_can_keep_the_machines_temporary_directory() {
    if has_python() {
        let opt_out = "node.env.WHITEWATER_TEMPORARY = ''";
        let (_lock, litterer) = (cluster_lock(), Litterer::new("tmp", opt_out));
        assert_eq!(tmpdir_of(&litterer.run(""), "n1"), litterer.tmpdir);
        assert_eq!(names_in(&litterer.tmpdir), ["state", "theirs"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_run_takes_nothing_from_one_that_overlaps_it() {
    if !has_python() {
        return;
    }
    let (_lock, litterer) = (cluster_lock(), Litterer::new("tmp", ""));
    let start = |store: &str| {
        let line = "run --system ./system.toml --faults none --time 10m --rate 20 --store";
        let running = litterer.start(&format!("{line} {store}"));
        let store = litterer.user.folder().join(store);
        let state = || {
            let run = crate::support::runs(&store).pop()?;
            let directory = Some(tmpdir_of(&run, "n1")).filter(|path| path.is_absolute())?;
            Some(directory.join("state")).filter(|state| state.exists())
        };
        eventually("a node makes its file", || state().is_some());
        (running, state().unwrap())
    };
    let [(first, first_state), (second, second_state)] = ["first", "second"].map(start);
    // The user takes a name that the nodes use too.
    fs::write(litterer.tmpdir.join("state"), "").unwrap();
    let stop = |running: Running| {
        running.signal(nix::sys::signal::Signal::SIGINT);
        running.finish();
    };
    stop(first);
    assert!(!first_state.exists() && second_state.exists());
    stop(second);
    assert_eq!(names_in(&litterer.tmpdir), ["state", "theirs"]);
}

#[test]
#[ignore = "slow, in CI"]
fn leftovers_do_not_break_an_exact_replay() {
    if has_python() && deterministic::is_possible() {
        let (_lock, litterer) = (cluster_lock(), Litterer::new("tmp", ""));
        let run = litterer.run("--deterministic");
        litterer.assert_had_own_directories(&run);
        fs::remove_file(format!("/tmp/{}-output", litterer.mark)).unwrap();
        let replayed = litterer.whitewater(&format!("replay {} --details", text(&run)));
        replayed.expect(0).says(&["steps are the original's"]);
    }
}
