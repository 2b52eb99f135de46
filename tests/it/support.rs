//! Shared test support: the real binary with a timeout, temporary stores and checks for leftovers.

pub(crate) mod docker_engine;
pub(crate) mod flawed_store;
pub(crate) mod ssh_hosts;
pub(crate) mod stories;

use std::ffi::OsStr;
use std::fs;
use std::io::Read;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use nix::sys::signal::{self, Signal};
use nix::unistd::Pid;
use serde_json::Value;
use skips::{Lacks, skip};
use tempfile::TempDir;

/// The binary under test.
pub(crate) const BINARY: &str = env!("CARGO_BIN_EXE_whitewater");

/// The timeout of every wait. It is far above any normal duration.
pub(crate) const LIMIT: Duration = Duration::from_secs(180);

/// A run with one kill, one pause and one partition. They must not overlap: a dead node cannot be
/// paused, and a fault without effect makes the verdict unknown.
pub(crate) const ONE_OF_EACH: [&str; 10] = [
    "--nodes",
    "3",
    "--time",
    "5s",
    "--seed",
    "34",
    "--fault-interval",
    "900ms",
    "--fault-duration",
    "300ms",
];

/// The polling interval.
const LOOK: Duration = Duration::from_millis(10);

static CLUSTERS: RwLock<()> = RwLock::new(());

/// Held by every test with a cluster. Such tests run side by side.
pub(crate) fn cluster_lock() -> RwLockReadGuard<'static, ()> {
    CLUSTERS.read().unwrap_or_else(PoisonError::into_inner)
}

/// Held instead by a test that needs fixed addresses, or all the processors.
pub(crate) fn exclusive_lock() -> RwLockWriteGuard<'static, ()> {
    CLUSTERS.write().unwrap_or_else(PoisonError::into_inner)
}

/// A folder to keep runs in, removed with everything when dropped.
pub(crate) fn store() -> TempDir {
    tempfile::tempdir().unwrap()
}

/// A path as an argument.
pub(crate) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Runs the binary to its end.
#[track_caller]
pub(crate) fn whitewater(args: &[&str]) -> Output {
    Running::start(command(args)).finish()
}

/// The binary with these arguments, not yet started.
pub(crate) fn command(args: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    // There, a campaign would print annotations.
    command.args(args).env_remove("GITHUB_ACTIONS");
    // Most tests are about what was found, wherever it is printed. The module `screen` tests the default.
    command.env("WHITEWATER_DETAILS", "1");
    command
}

/// Executes `run` with this store and further arguments.
#[track_caller]
pub(crate) fn run_in(store: &Path, args: &[&str]) -> Output {
    whitewater(&[&["run", "--store", text(store)], args].concat())
}

/// The exit status and output of a command.
#[derive(Debug)]
pub(crate) struct Output {
    /// How it ended.
    pub status: ExitStatus,
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
    command: String,
    directory: PathBuf,
}

impl Output {
    /// Requires an exit code, that nothing panicked, and that a failed run tells a true story.
    #[track_caller]
    pub(crate) fn expect(self, code: i32) -> Self {
        assert_eq!(self.status.code(), Some(code), "{self}");
        let panicked = self.stdout.contains("panicked") || self.stderr.contains("panicked");
        assert!(!panicked, "{self}");
        if code == 1
            && let Some(run) = self.run_folder()
        {
            stories::assert_true(&["--stored", text(&run)]);
        }
        self
    }

    /// Returns the directory of the run that the command made.
    fn run_folder(&self) -> Option<PathBuf> {
        let document: Value = serde_json::from_str(&self.stdout).unwrap_or_default();
        let printed = self
            .stdout
            .lines()
            .find_map(|line| line.strip_prefix("run:    "));
        let folder = self
            .directory
            .join(printed.or(document["run"]["folder"].as_str())?);
        folder.join("verdict.json").is_file().then_some(folder)
    }

    /// Asserts that each text appears on standard output or standard error.
    #[track_caller]
    pub(crate) fn says(self, texts: &[&str]) -> Self {
        // Long lines are wrapped.
        let unwrapped = self.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        for text in texts {
            let said = [&self.stdout, &self.stderr, &unwrapped]
                .iter()
                .any(|it| it.contains(text));
            assert!(said, "nothing says {text:?}: {self}");
        }
        self
    }

    /// Parses standard output as one JSON document.
    #[track_caller]
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout)
            .unwrap_or_else(|error| panic!("not one JSON document: {error}: {self}"))
    }
}

impl std::fmt::Display for Output {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Output {
            status,
            stdout,
            stderr,
            command,
            ..
        } = self;
        write!(
            f,
            "{command}\n{status}\n--- stdout\n{stdout}--- stderr\n{stderr}---"
        )
    }
}

/// A running command in its own process group. Dropping it kills the command.
pub(crate) struct Running {
    child: Child,
    command: String,
    directory: PathBuf,
    stdout: Stream,
    stderr: Stream,
    deadline: Instant,
}

impl Running {
    /// Starts a command.
    #[track_caller]
    pub(crate) fn start(command: Command) -> Self {
        Running::with_input(command, Stdio::null())
    }

    /// The same with a standard input.
    #[track_caller]
    pub(crate) fn with_input(mut command: Command, input: Stdio) -> Self {
        let child = command
            .stdin(input)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn();
        let directory = command
            .get_current_dir()
            .map(PathBuf::from)
            .unwrap_or_default();
        let command = format!("{command:?}");
        let mut child = child.unwrap_or_else(|error| panic!("{command}: {error}"));
        Running {
            stdout: Stream::of(child.stdout.take().unwrap()),
            stderr: Stream::of(child.stderr.take().unwrap()),
            child,
            command,
            directory,
            deadline: Instant::now() + LIMIT,
        }
    }

    /// The process, which leads its group.
    pub(crate) fn pid(&self) -> Pid {
        Pid::from_raw(self.child.id().cast_signed())
    }

    /// Sends a signal to the process alone.
    pub(crate) fn signal(&self, signal: Signal) {
        signal::kill(self.pid(), signal).unwrap();
    }

    /// Sends a signal to the process group, as a terminal does on Ctrl-C.
    pub(crate) fn signal_group(&self, signal: Signal) {
        signal::killpg(self.pid(), signal).unwrap();
    }

    /// Keeps the process stopped nine tenths of the time, as a stalled machine would.
    pub(crate) fn stall_until_said(&self, text: &str) {
        eventually(text, || {
            for (signal, ms) in [(Signal::SIGSTOP, 450), (Signal::SIGCONT, 50)] {
                self.signal(signal);
                std::thread::sleep(Duration::from_millis(ms));
            }
            self.has_said(text)
        });
    }

    /// Whether standard error has this text so far.
    pub(crate) fn has_said(&self, text: &str) -> bool {
        self.stderr.so_far().contains(text)
    }

    /// Returns its standard output, once that has this text.
    #[track_caller]
    pub(crate) fn await_printed(&self, text: &str) -> String {
        while !self.stdout.so_far().contains(text) {
            let may_come = self.stdout.is_open_for(LOOK) && Instant::now() < self.deadline;
            assert!(
                may_come || self.stdout.so_far().contains(text),
                "never printed {text:?}: {}",
                self.stderr.so_far()
            );
        }
        self.stdout.so_far()
    }

    /// How often standard error has this text so far.
    pub(crate) fn times_said(&self, text: &str) -> usize {
        self.stderr.so_far().matches(text).count()
    }

    /// Waits until this text appears on standard error.
    #[track_caller]
    pub(crate) fn await_said(&mut self, text: &str) {
        while !self.has_said(text) {
            let ended = self.child.try_wait().unwrap();
            let in_vain = ended.is_some() || Instant::now() > self.deadline;
            // The last output may still be in the pipe.
            if in_vain && !self.stderr.is_open_for(LOOK) && !self.has_said(text) {
                let said = self.stderr.so_far();
                panic!("{}: never said {text:?}, but:\n{said}", self.command);
            }
            thread::sleep(LOOK);
        }
    }

    /// Waits for the end.
    #[track_caller]
    pub(crate) fn finish(mut self) -> Output {
        let status = loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                break status;
            }
            if Instant::now() > self.deadline {
                let said = (self.stdout.so_far(), self.stderr.so_far());
                panic!("{} did not end: {said:#?}", self.command);
            }
            thread::sleep(LOOK);
        };
        Output {
            status,
            stdout: self.stdout.read_to_end(),
            stderr: self.stderr.read_to_end(),
            command: std::mem::take(&mut self.command),
            directory: std::mem::take(&mut self.directory),
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // Most often it has ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The output of a process, read continuously so that the process never blocks.
struct Stream {
    bytes: Arc<Mutex<Vec<u8>>>,
    reader: Option<JoinHandle<()>>,
}

impl Stream {
    fn of(mut stream: impl Read + Send + 'static) -> Self {
        let bytes: Arc<Mutex<Vec<u8>>> = Arc::default();
        let sink = bytes.clone();
        let reader = thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(count @ 1..) = stream.read(&mut buffer) {
                sink.lock().unwrap().extend_from_slice(&buffer[..count]);
            }
        });
        Stream {
            bytes,
            reader: Some(reader),
        }
    }

    fn so_far(&self) -> String {
        String::from_utf8_lossy(&self.bytes.lock().unwrap()).into_owned()
    }

    /// Whether more may come, after a moment.
    fn is_open_for(&self, moment: Duration) -> bool {
        thread::sleep(moment);
        self.reader
            .as_ref()
            .is_some_and(|reader| !reader.is_finished())
    }

    /// Waits until every writer has closed the pipe, and returns all output.
    fn read_to_end(&mut self) -> String {
        eventually("the end of the output", || {
            !self.is_open_for(Duration::ZERO)
        });
        if let Some(reader) = self.reader.take() {
            reader.join().unwrap();
        }
        self.so_far()
    }
}

/// Waits until something is true.
#[track_caller]
pub(crate) fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let start = Instant::now();
    while !is_true() {
        assert!(start.elapsed() < LIMIT, "timed out waiting for: {what}");
        // Some conditions start a process, which takes time from what is awaited.
        thread::sleep((start.elapsed() / 10).clamp(LOOK, 10 * LOOK));
    }
}

/// Returns whether the program is installed. If not, reports the skip, or fails where skips are not
/// allowed.
#[track_caller]
pub(crate) fn there_is(program: &str, arg: &str) -> bool {
    let there = Command::new(program).arg(arg).output().is_ok();
    if !there {
        skip(Lacks::Program, format!("there is no {program}"));
    }
    there
}

/// Returns whether runs are sandboxed on this machine. Reports a skip if not.
#[track_caller]
pub(crate) fn has_namespaces() -> bool {
    // Asked of the binary: a test cannot serve as a stage of a sandbox itself. It takes a second.
    static ABILITIES: OnceLock<Value> = OnceLock::new();
    let abilities = ABILITIES.get_or_init(|| whitewater(&["doctor", "--json"]).json());
    let sandbox = &abilities[0];
    assert_eq!(sandbox["name"], "sandbox");
    let available = sandbox["available"] == true;
    if !available {
        skip(
            Lacks::Namespaces,
            format!("no sandbox here: {}", sandbox["cause"]),
        );
    }
    available
}

/// An ordinary user with a binary and a folder of their own.
pub(crate) struct User {
    folder: TempDir,
    /// The user to run as, or `None` for the current user.
    id: Option<u32>,
}

/// An unused, non-root user id.
const SOME_USER: u32 = 54_321;

impl User {
    /// An ordinary user: a made-up one when root runs the tests.
    pub(crate) fn new() -> Self {
        use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
        let folder = tempfile::tempdir().unwrap();
        let is_root = fs::metadata(folder.path()).unwrap().uid() == 0;
        let id = is_root.then_some(SOME_USER);
        if id.is_some() {
            // The build's own folder may be closed to others. A copy written by this process could
            // still be open in another test's forked child, and would fail to run with ETXTBSY.
            let copied = Command::new("cp").arg(BINARY).arg(folder.path()).status();
            assert!(copied.unwrap().success());
            let open = fs::Permissions::from_mode(0o755);
            fs::set_permissions(folder.path(), open).unwrap();
            chown(folder.path(), id, id).unwrap();
        }
        User { folder, id }
    }

    /// Where the user may write.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The binary with these arguments, as this user, in their folder.
    pub(crate) fn command(&self, args: &[&str]) -> Command {
        self.command_under(&[], args)
    }

    /// The same, after the words of a command that runs it.
    pub(crate) fn command_under(&self, wrapper: &[&str], args: &[&str]) -> Command {
        let copy = self.folder().join("whitewater");
        let binary = if self.id.is_some() {
            copy.as_os_str()
        } else {
            OsStr::new(BINARY)
        };
        let words = Vec::from_iter(wrapper.iter().map(OsStr::new).chain([binary]));
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).args(args);
        command.current_dir(self.folder());
        if let Some(id) = self.id {
            command.uid(id).gid(id);
        }
        command
    }
}

/// The run folders of a store, in order.
pub(crate) fn runs(store: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(store) else {
        return Vec::new();
    };
    let mut runs: Vec<PathBuf> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.join("plan.toml").is_file())
        .collect();
    runs.sort();
    runs
}

/// The one run folder of a store.
#[track_caller]
pub(crate) fn only_run(store: &Path) -> PathBuf {
    let runs = runs(store);
    assert_eq!(runs.len(), 1, "{runs:?}");
    runs[0].clone()
}

/// Every process whose command line has this path in it, as `pid command line`.
pub(crate) fn processes_with(path: &Path) -> Vec<(i32, String)> {
    let pids = fs::read_dir("/proc").unwrap();
    pids.filter_map(|entry| {
        let pid: i32 = entry.ok()?.file_name().to_str()?.parse().ok()?;
        let line = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
        let line = String::from_utf8_lossy(&line).replace('\0', " ");
        line.contains(text(path)).then_some((pid, line))
    })
    .collect()
}

/// Requires that no process of the runs in this store lives on.
#[track_caller]
pub(crate) fn assert_nothing_left(store: &Path) {
    eventually("no process of the run is left", || {
        processes_with(store).is_empty()
    });
}

/// The network interfaces that this process sees, in order.
pub(crate) fn interfaces() -> Vec<String> {
    let table = fs::read_to_string("/proc/self/net/dev").unwrap();
    let names = table.lines().filter_map(|line| line.split_once(':'));
    let mut names: Vec<String> = names.map(|(name, _)| name.trim().to_owned()).collect();
    names.sort();
    names
}

/// The mounts that this process sees.
pub(crate) fn mounts() -> Vec<String> {
    let table = fs::read_to_string("/proc/self/mounts").unwrap();
    table.lines().map(str::to_owned).collect()
}

/// A JSON file.
#[track_caller]
pub(crate) fn read_json(file: &Path) -> Value {
    let text = fs::read_to_string(file).unwrap_or_else(|error| panic!("{file:?}: {error}"));
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{file:?}: {error}"))
}
