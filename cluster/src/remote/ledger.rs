//! The undo ledger on a host. An agent records each change before making it, so that another
//! process can undo it if the agent dies.
//!
//! The ledger is a file in the agent's folder, with one JSON line per undo. Applying it requires
//! its lock, which the agent holds while it lives. It is then removed with the folder, so nothing
//! is undone twice.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use basics::{Context, Error, Result};
use nix::fcntl::{Flock, FlockArg};
use nix::sys::signal::Signal;
use nix::unistd::{Pid, geteuid};
use serde::{Deserialize, Serialize};
use tracing::debug;

use super::netem;
use super::wire::Healed;
use crate::network::bridge::Nft;
use crate::process::scope::{self, is_alive};

/// The name prefix of every agent's folder.
pub(super) const PREFIX: &str = "whitewater-";

/// The number of random characters in a token.
pub(super) const TOKEN_CHARS: usize = 10;

/// The environment variable that marks a node's processes, even orphaned ones. Its value is the
/// agent's token.
pub(super) const TOKEN: &str = "WHITEWATER_AGENT";

const FILE: &str = "ledger.jsonl";

/// How long a node's init may take to kill its descendants.
const INIT_LIMIT: Duration = Duration::from_secs(5);

/// How long killed processes may take to exit.
const END_LIMIT: Duration = Duration::from_secs(10);

/// The polling interval while waiting for them.
const POLL: Duration = Duration::from_millis(5);

/// A folder without a ledger that is older than this belongs to an agent that never started.
const ORPHAN_AGE: Duration = Duration::from_secs(600);

/// A ledger entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Note {
    /// Identifies the agent and its controller's address. There is nothing to undo.
    Agent { pid: i32, from: String },
    /// Kill a node's init and its descendants, if the PID still has this start time in clock ticks.
    Init { pid: i32, began: u64 },
    /// Kill every process that has this token in its environment, stopped or not.
    Processes { token: String },
    /// Remove this table of nf_tables.
    Table { name: String },
    /// Remove our queueing discipline from this network device.
    Qdisc { device: String },
    /// Remove this data folder, which the agent created.
    Folder { path: PathBuf },
}

/// A ledger that is being written, and locked.
#[derive(Debug)]
pub(super) struct Ledger {
    file: Flock<File>,
    folder: PathBuf,
}

impl Ledger {
    /// Creates and locks the ledger in an agent's folder.
    pub(crate) fn create(folder: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        let file = options
            .append(true)
            .create_new(true)
            .open(folder.join(FILE))?;
        let file = lock(file)?;
        Ok(Self {
            file,
            folder: folder.to_owned(),
        })
    }

    /// Appends an undo and syncs it, so that it survives a power loss.
    pub(crate) fn note(&mut self, note: &Note) -> io::Result<()> {
        let mut line = serde_json::to_vec(note)?;
        line.push(b'\n');
        self.file.write_all(&line)?;
        self.file.sync_data()
    }

    /// Applies it, and removes the folder.
    pub(crate) fn apply(self) -> Healed {
        let healed = apply(&self.folder);
        drop(self.file);
        healed
    }
}

fn lock(file: File) -> io::Result<Flock<File>> {
    Flock::lock(file, FlockArg::LockExclusiveNonblock).map_err(|(_, error)| error.into())
}

/// Waits for the lock of the ledger in this folder, then applies the ledger if it still exists.
pub(super) fn apply_when_free(folder: &Path) {
    if let Ok(file) = File::open(folder.join(FILE))
        && let Ok(_lock) = Flock::lock(file, FlockArg::LockExclusive)
        && folder.join(FILE).exists()
    {
        // There is nowhere to report errors. `heal` finds any leftovers.
        apply(folder);
    }
}

/// Applies the ledgers of this user's dead agents under `area`. Skips the folder `own`.
pub(super) fn heal_all(area: &Path, own: &Path) -> io::Result<Vec<Healed>> {
    let mut all = Vec::new();
    let mut folders: Vec<PathBuf> = fs::read_dir(area)?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path != own && is_ours(path))
        .collect();
    folders.sort();
    for folder in folders {
        let report = |problems| Healed {
            folder: folder.display().to_string(),
            done: Vec::new(),
            problems,
        };
        match File::open(folder.join(FILE)).and_then(lock) {
            Ok(_lock) => all.push(apply(&folder)),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let owner = owner(&folder).unwrap_or_default();
                let why = Error::failed(format!("left alone: a run is under way here{owner}"))
                    .with_hint("an agent that loses its controller ends by itself within a minute");
                all.push(report(vec![why.into()]));
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                if age(&folder).is_some_and(|age| age > ORPHAN_AGE) {
                    let mut healed = report(Vec::new());
                    remove(&folder, &mut healed);
                    all.push(healed);
                }
            }
            Err(error) => all.push(report(vec![format!("failed to read its ledger: {error}")])),
        }
    }
    Ok(all)
}

/// Returns whether the notes of this folder's agent are in it, or else nothing but what an agent
/// begins with. A user may have unpacked a release, or copied a run's or an agent's folder, under such
/// a name.
fn is_ours(folder: &Path) -> bool {
    let name = folder.file_name().and_then(|name| name.to_str());
    let Some(token) = name.and_then(|name| name.strip_prefix(PREFIX)) else {
        return false;
    };
    let is_fresh = |found: &fs::Metadata| {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        let names: Vec<_> = entries.map(|it| it.file_name()).collect();
        token.len() == TOKEN_CHARS
            && found.mode() & 0o077 == 0
            && !names.is_empty()
            && names.iter().all(|it| it == "whitewater" || it == FILE)
    };
    // An agent marks its processes with the name of its folder.
    let is_foreign =
        |note: &Note| matches!(note, Note::Processes { token } if Some(&**token) != name);
    fs::symlink_metadata(folder).is_ok_and(|found| {
        found.is_dir()
            && found.uid() == geteuid().as_raw()
            && match read(folder) {
                Ok(notes) if !notes.is_empty() => !notes.iter().any(is_foreign),
                _ => is_fresh(&found),
            }
    })
}

fn age(folder: &Path) -> Option<Duration> {
    let changed = fs::metadata(folder).ok()?.modified().ok()?;
    SystemTime::now().duration_since(changed).ok()
}

/// Describes the agent that holds a ledger.
fn owner(folder: &Path) -> Option<String> {
    let note = read(folder).ok()?.into_iter().next()?;
    match note {
        Note::Agent { pid, from } => Some(format!(" (process {pid}, controlled from {from})")),
        _ => None,
    }
}

/// Reads the notes. A torn last note is skipped, since its change was never made.
fn read(folder: &Path) -> io::Result<Vec<Note>> {
    let file = BufReader::new(File::open(folder.join(FILE))?);
    let notes = file.lines().map_while(Result::ok);
    Ok(notes
        .filter_map(|line| serde_json::from_str(&line).ok())
        .collect())
}

/// Applies the undos in reverse order, and removes the folder if all succeed.
fn apply(folder: &Path) -> Healed {
    let mut healed = Healed {
        folder: folder.display().to_string(),
        ..Healed::default()
    };
    match read(folder) {
        Ok(notes) => {
            for note in notes.iter().rev() {
                undo(note, &mut healed);
            }
        }
        Err(error) => healed
            .problems
            .push(format!("failed to read its ledger: {error}")),
    }
    if healed.problems.is_empty() {
        remove(folder, &mut healed);
    }
    healed
}

fn remove(folder: &Path, healed: &mut Healed) {
    match fs::remove_dir_all(folder) {
        Ok(()) => healed
            .done
            .push(format!("removed the directory {}", folder.display())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => {
            let folder = folder.display();
            healed
                .problems
                .push(format!("failed to remove the directory {folder}: {error}"));
        }
    }
}

pub(super) fn undo(note: &Note, healed: &mut Healed) {
    debug!(?note, "undoing");
    let outcome = match note {
        Note::Agent { .. } => Ok(None),
        Note::Init { pid, began } => end_init(Pid::from_raw(*pid), *began),
        Note::Processes { token } => end_processes(token),
        Note::Table { name } => remove_table(name),
        Note::Qdisc { device } => netem::remove(device),
        Note::Folder { path } => return remove(path, healed),
    };
    match outcome {
        Ok(done) => healed.done.extend(done),
        Err(problem) => healed.problems.push(problem.into()),
    }
}

/// Returns a process's start time in clock ticks since boot (proc_pid_stat(5)).
pub(super) fn began(pid: Pid) -> Option<u64> {
    Some(scope::stat(pid)?.starttime)
}

/// Signals a node's init to kill its descendants, as it does when its agent dies.
fn end_init(pid: Pid, start_ticks: u64) -> Result<Option<String>> {
    if began(pid) != Some(start_ticks) || !is_alive(pid) {
        return Ok(None);
    }
    send(pid, Signal::SIGHUP)?;
    let begin = Instant::now();
    while is_alive(pid) && began(pid) == Some(start_ticks) {
        if begin.elapsed() > INIT_LIMIT {
            send(pid, Signal::SIGKILL)?;
            break;
        }
        thread::sleep(POLL);
    }
    Ok(Some(format!("ended the node with its init, process {pid}")))
}

fn send(pid: Pid, signal: Signal) -> Result<()> {
    scope::send(pid, signal).or_failed(format_args!("failed to end process {pid}"))
}

/// Kills processes that have the token in their environment until none is left.
fn end_processes(token: &str) -> Result<Option<String>> {
    let begin = Instant::now();
    let mut ended: Vec<Pid> = Vec::new();
    loop {
        let alive = processes_of(token);
        if alive.is_empty() {
            break;
        }
        if begin.elapsed() > END_LIMIT {
            let alive: Vec<String> = alive.iter().map(Pid::to_string).collect();
            let which = alive.join(", ");
            return Err(Error::failed(format!(
                "processes {which} are still there after SIGKILL"
            )));
        }
        for pid in alive {
            send(pid, Signal::SIGKILL)?;
            if !ended.contains(&pid) {
                ended.push(pid);
            }
        }
        thread::sleep(POLL);
    }
    let pids: Vec<String> = ended.iter().map(Pid::to_string).collect();
    Ok((!pids.is_empty()).then(|| format!("ended the processes {}", pids.join(", "))))
}

/// Returns the live processes that have this token in their environment.
fn processes_of(token: &str) -> Vec<Pid> {
    pids()
        .filter(|pid| is_alive(*pid) && token_of(*pid).is_some_and(|it| it == token))
        .collect()
}

/// Returns all processes of this host.
pub(super) fn pids() -> impl Iterator<Item = Pid> {
    scope::pids().into_iter().flatten()
}

/// Returns the agent's token in a process's environment. Only root sees those of other users.
pub(super) fn token_of(pid: Pid) -> Option<String> {
    let text = scope::read(pid, "environ").ok()?;
    text.split('\0')
        .find_map(|pair| Some(pair.strip_prefix(TOKEN)?.strip_prefix('=')?.to_owned()))
}

/// Removes a table of the packet filter, if it is there.
pub(super) fn remove_table(name: &str) -> Result<Option<String>> {
    let nft = Nft::find()?;
    let run = |args: &[&str]| {
        let mut command = nft.command();
        let output = command.args(args).stdin(Stdio::null()).output();
        let output = output.or_failed("failed to run nft")?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let message = String::from_utf8_lossy(&output.stderr);
        let message = message.lines().next().unwrap_or_default().to_owned();
        Err(Error::failed(format!(
            "failed to remove the table {name}: nft said: {message}"
        )))
    };
    let wanted = format!("table {name}");
    if !run(&["list", "tables"])?.lines().any(|line| line == wanted) {
        return Ok(None);
    }
    let words: Vec<&str> = ["delete", "table"]
        .into_iter()
        .chain(name.split(' '))
        .collect();
    run(&words)?;
    Ok(Some(format!("removed the table {name} of nf_tables")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn child(token: &str) -> std::process::Child {
        let mut command = std::process::Command::new("sleep");
        let child = command.arg("1000").env(TOKEN, token).spawn().unwrap();
        // `spawn` may return before the new environment is readable.
        while token_of(Pid::from_raw(child.id().cast_signed())).is_none() {
            std::thread::yield_now();
        }
        child
    }

    #[test]
    fn a_ledger_is_applied_exactly_once() {
        let area = tempfile::tempdir().unwrap();
        let token = format!("{PREFIX}of-a-test-{}", std::process::id());
        let folder = area.path().join(&token);
        fs::create_dir(&folder).unwrap();
        let mut ledger = Ledger::create(&folder).unwrap();
        let from = "127.0.0.1".to_owned();
        ledger.note(&Note::Agent { pid: 1, from }).unwrap();
        let processes = Note::Processes {
            token: token.clone(),
        };
        ledger.note(&processes).unwrap();
        let (mut noted, mut other) = (child(&token), child("another"));
        let pid = Pid::from_raw(noted.id().cast_signed());
        send(pid, Signal::SIGSTOP).unwrap();

        let held = heal_all(area.path(), Path::new("")).unwrap();
        assert!(held[0].problems[0].contains("under way"), "{held:?}");
        assert!(is_alive(pid));

        drop(ledger);
        // The last line was torn.
        let mut file = OpenOptions::new()
            .append(true)
            .open(folder.join(FILE))
            .unwrap();
        file.write_all(b"{\"table\":{\"na").unwrap();
        let healed = heal_all(area.path(), Path::new("")).unwrap();
        assert_eq!(healed[0].problems, [""; 0]);
        assert_eq!(healed[0].done[0], format!("ended the processes {pid}"));
        assert!(!folder.exists() && !is_alive(pid));
        noted.wait().unwrap();
        assert!(
            other.try_wait().unwrap().is_none(),
            "another run's process must survive"
        );
        other.kill().unwrap();
        other.wait().unwrap();
        assert_eq!(heal_all(area.path(), Path::new("")).unwrap(), []);
    }

    #[test]
    #[ignore = "slow, in CI"]
    fn a_reused_pid_is_left_alone() {
        let mut sleep = child("nobody");
        let pid = Pid::from_raw(sleep.id().cast_signed());
        let began = began(pid).unwrap();
        assert_eq!(end_init(pid, began + 1).unwrap(), None);
        assert!(is_alive(pid));
        assert!(end_init(pid, began).unwrap().is_some());
        sleep.wait().unwrap();
    }

    #[test]
    fn only_an_agents_folder_is_removed() {
        for (name, mode, files, is_removed) in [
            ("whitewater-plans", 0o700, &["precious"][..], false),
            ("whitewater-0.1.0", 0o700, &["whitewater"], false),
            ("whitewater-reproducer", 0o755, &["whitewater"], false),
            ("whitewater-reproducer", 0o700, &[FILE, "plan.toml"], false),
            ("whitewater-a1B2c3D4e5", 0o700, &["whitewater"], true),
            ("whitewater-a1B2c3D4e5", 0o700, &["whitewater", FILE], true),
        ] {
            let area = tempfile::tempdir().unwrap();
            let folder = area.path().join(name);
            fs::create_dir(&folder).unwrap();
            fs::set_permissions(&folder, PermissionsExt::from_mode(mode)).unwrap();
            for file in files {
                fs::write(folder.join(file), "").unwrap();
            }
            let opened = File::open(&folder).unwrap();
            opened.set_modified(SystemTime::UNIX_EPOCH).unwrap();
            heal_all(area.path(), Path::new("")).unwrap();
            assert_eq!(!folder.exists(), is_removed, "{name} with {files:?}");
        }
    }

    #[test]
    fn a_copy_of_an_agents_folder_is_left_alone() {
        let area = tempfile::tempdir().unwrap();
        let [copy, data] = ["whitewater-saved", "data"].map(|name| area.path().join(name));
        fs::create_dir(&copy).unwrap();
        fs::create_dir(&data).unwrap();
        let mut ledger = Ledger::create(&copy).unwrap();
        ledger.note(&Note::Folder { path: data.clone() }).unwrap();
        let token = format!("{PREFIX}original-{}", std::process::id());
        ledger.note(&Note::Processes { token }).unwrap();
        drop(ledger);
        assert_eq!(heal_all(area.path(), Path::new("")).unwrap(), []);
        assert!(copy.exists() && data.exists());
    }
}
