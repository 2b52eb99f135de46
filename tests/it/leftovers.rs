//! What nodes leave in their data and in the temporary folder is freed, and nothing else is.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::thread;

use crate::deterministic;
use crate::support::flawed_store::DEFINITION;
use crate::support::{
    Output, Running, User, cluster_lock, has_namespaces, only_run, text, there_is,
};

const RESTARTS: &str = "[[schedule]]\nfault = 'kill'\norder = ['n2']\nat = '100ms'\nfor = '100ms'";

/// An ordinary user's folder with the littering store.
struct Litterer {
    user: User,
    /// Begins the name of each of its files in `/tmp`.
    mark: String,
}

impl Litterer {
    fn new() -> Self {
        let user = User::new();
        let mark = format!("litter{}", user.folder().file_name().unwrap().display());
        let definition = DEFINITION.replace("/store.py", "/littering.py");
        let env = format!("node.env = {{ LITTER = '{mark}', OUTPUT = '/tmp/{mark}-output' }}");
        for (name, text) in [
            ("store.py", include_str!("../programs/flawed_store.py")),
            (
                "littering.py",
                include_str!("../programs/littering_store.py"),
            ),
            ("system.toml", &format!("{definition}{env}")),
            ("schedule.toml", RESTARTS),
        ] {
            fs::write(user.folder().join(name), text).unwrap();
        }
        fs::write(format!("/tmp/{mark}-input"), "theirs").unwrap();
        Litterer { user, mark }
    }

    fn whitewater(&self, line: &str) -> Output {
        let mut command = self.user.command(&Vec::from_iter(line.split_whitespace()));
        command.env("PATH", "/usr/bin:/bin").env_remove("TMPDIR");
        Running::start(command).finish()
    }

    /// Makes a run, asserts what it leaves, and returns its folder.
    fn run(&self, options: &str) -> PathBuf {
        let line = "run --system ./system.toml --schedule schedule.toml --time 2s --rate 100";
        self.whitewater(&format!("{line} {options}")).expect(0);
        let left = self.files().into_iter();
        let left = Vec::from_iter(left.map(|path| text(&path).replace(&self.mark, "")));
        assert_eq!(left, ["/tmp/-input", "/tmp/-output"]);
        let run = only_run(&self.user.folder().join("runs"));
        let wal = run.join("nodes/n1/data/wal");
        let (facts, content) = (fs::metadata(&wal).unwrap(), fs::read(&wal).unwrap());
        assert!(facts.blocks() * 512 < 1 << 20, "{facts:?}");
        assert!(content.starts_with(b"entry\0") && content.len() == 32 << 20);
        run
    }

    fn files(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir("/tmp").unwrap().flatten();
        let own =
            entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(&self.mark));
        let mut paths = Vec::from_iter(own.map(|entry| entry.path()));
        paths.sort();
        paths
    }
}

impl Drop for Litterer {
    fn drop(&mut self) {
        for path in self.files() {
            let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
        }
    }
}

fn assert_libraries_do_not_pile_up(run: &Path) {
    let log = fs::read_to_string(run.join("nodes/n2/stdout.log")).unwrap();
    assert_eq!(log, "unpacked before: 0\n".repeat(2));
}

#[test]
#[ignore = "slow, in CI"]
fn a_sandboxed_run_leaves_only_what_its_definition_names() {
    if there_is("/usr/bin/python3", "--version") && has_namespaces() {
        let _lock = cluster_lock();
        assert_libraries_do_not_pile_up(&Litterer::new().run(""));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_plain_run_leaves_only_what_its_definition_names() {
    if there_is("/usr/bin/python3", "--version") {
        let _lock = cluster_lock();
        // As `setpriv --no-new-privs` does. It lasts for the thread, so that is one of its own.
        let run = thread::spawn(|| {
            nix::sys::prctl::set_no_new_privs().unwrap();
            assert_libraries_do_not_pile_up(&Litterer::new().run("--plain"));
        });
        run.join().unwrap();
    }
}

#[test]
#[ignore = "slow, in CI"]
fn leftovers_do_not_break_an_exact_replay() {
    if there_is("/usr/bin/python3", "--version") && deterministic::is_possible() {
        let (_lock, litterer) = (cluster_lock(), Litterer::new());
        let run = litterer.run("--deterministic");
        fs::remove_file(format!("/tmp/{}-output", litterer.mark)).unwrap();
        let replayed = litterer.whitewater(&format!("replay {} --details", text(&run)));
        replayed.expect(0).says(&["steps are the original's"]);
    }
}
