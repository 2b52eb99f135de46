//! Starts an agent on a host over ssh.

use std::io::Write;
use std::process::Command;
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::time::{Duration, Instant};

use tracing::debug;

use super::error::RemoteError;
use super::executable;
use super::host::{login, no_ssh};
use super::opening::{Opening, spawn};
use super::session::{OnLife, Place, Session};
use super::wire::Hello;
use crate::process::stage::SUBCOMMAND;

/// The time limit for connecting.
const CONNECT_LIMIT: Duration = Duration::from_secs(30);

/// The time limit for sending this executable to a host and starting it.
const SEND_LIMIT: Duration = Duration::from_secs(600);

/// How many unrelated lines, such as a login banner, may precede the script's first line.
const GREETING_LINES_MAX: usize = 1_000;

/// The ssh options. They prevent prompts and unbounded waits.
const OPTIONS: [&str; 14] = [
    "-C",
    "-T",
    "-o",
    "BatchMode=yes",
    "-o",
    "ConnectTimeout=15",
    "-o",
    "ServerAliveInterval=5",
    "-o",
    "ServerAliveCountMax=6",
    "-o",
    "RemoteCommand=none",
    "-o",
    "ClearAllForwardings=yes",
];

/// The script for the host's shell. It has no single quote or line break, so every login shell takes it.
///
/// It makes a private folder `$d`, reports whether the user's cache `$c` has this executable, receives
/// it if not, and becomes the agent. The cache keeps one version, and is used only if the user owns it.
const SCRIPT: &str = "umask 077; \
    d=$(mktemp -d \"${TMPDIR:-/tmp}/whitewater-XXXXXXXXXX\") || exit 71; \
    trap \"rm -rf \\\"\\$d\\\"\" 0; trap \"exit 72\" 1 2 15; \
    c=\"${TMPDIR:-/tmp}/.whitewater-agent-$(id -u)\"; mkdir \"$c\" 2> /dev/null; \
    test -L \"$c\" && c=$d; test -O \"$c\" || c=$d; \
    w=send; ln \"$c/agent-HASH\" \"$d/whitewater\" 2> /dev/null && w=cached; \
    echo \"whitewater-host $(uname -s) $(uname -m) $w $d\"; \
    if test $w = send; then rm -f \"$c\"/agent-*; head -c SIZE > \"$d/whitewater\" || exit 73; fi; \
    test \"$(wc -c < \"$d/whitewater\")\" -eq SIZE || { rm -f \"$c/agent-HASH\"; exit 74; }; \
    chmod 700 \"$d/whitewater\"; \
    \"$d/whitewater\" --version > /dev/null || exit 75; \
    ln \"$d/whitewater\" \"$c/agent-HASH\" 2> /dev/null; \
    trap - 0 1 2 15; \
    exec \"$d/whitewater\" SUBCOMMAND agent \"$d\"";

/// Runs the script as root without a prompt. sudo would drop these variables.
const SUDO: &str = "sudo -n env SSH_CONNECTION=\"$SSH_CONNECTION\" TMPDIR=\"$TMPDIR\" ";

/// Connects, sends this executable unless the host has it, and starts it as an agent there.
pub(super) fn open(host: &str, on_life: OnLife) -> Result<Session, RemoteError> {
    let executable = executable::own().map_err(|error| RemoteError::Here(error.into()))?;
    let script = SCRIPT.replace("SIZE", &executable.bytes.len().to_string());
    let script = script
        .replace("HASH", &format!("{:016x}", executable.hash))
        .replace("SUBCOMMAND", SUBCOMMAND);
    let sudo = if login(host) == host { "" } else { SUDO };
    let mut command = Command::new("ssh");
    command
        .args(OPTIONS)
        .args(["--", login(host), &format!("exec {sudo}sh -c '{script}'")]);
    debug!(host, "connecting");
    let opening = Opening::start(&mut command, on_life).map_err(|error| no_ssh(host, &error))?;
    let mut ssh = Ssh { host, opening };
    let (is_cached, folder) = ssh.await_greeting()?;
    debug!(host, is_cached, "starting the agent");
    let hello = ssh.send(if is_cached { &[] } else { &executable.bytes })?;
    let place = Place::host(host);
    let served = ssh.opening.serve(place, folder, hello);
    served.map_err(|error| RemoteError::Here(format!("ssh is gone: {error}")))
}

/// A connection being opened. Dropping it disconnects, and the host's shell removes its folder.
struct Ssh<'a> {
    host: &'a str,
    opening: Opening,
}

impl Ssh<'_> {
    /// Returns whether the host has the executable, and the agent's folder.
    fn await_greeting(&mut self) -> Result<(bool, String), RemoteError> {
        let deadline = Instant::now() + CONNECT_LIMIT;
        for _ in 0..GREETING_LINES_MAX {
            let line = match self.opening.line(deadline) {
                Ok(line) => line,
                Err(RecvTimeoutError::Timeout) => {
                    return Err(self.no_connection(format!("nothing within {CONNECT_LIMIT:?}")));
                }
                Err(RecvTimeoutError::Disconnected) => return Err(self.ended()),
            };
            let Some(rest) = line.strip_prefix("whitewater-host ") else {
                continue;
            };
            let mut words = rest.splitn(4, ' ');
            let (system, machine) = (words.next().unwrap_or(""), words.next().unwrap_or(""));
            check_machine(self.host, system, machine)?;
            return Ok((
                words.next() == Some("cached"),
                words.next().unwrap_or_default().to_owned(),
            ));
        }
        let why = format!("no Whitewater greeting among the first {GREETING_LINES_MAX} lines");
        Err(self.no_connection(why))
    }

    /// Sends the executable and waits until it says hello.
    fn send(&mut self, executable: &'static [u8]) -> Result<Hello, RemoteError> {
        let (done, is_done) = sync_channel(1);
        let stdin = self.opening.stdin.take();
        let sending = spawn("ssh stdin", move || {
            if let Some(mut stdin) = stdin {
                // A failed write shows up as a remote error or as ssh exiting.
                let _ = stdin.write_all(executable).and_then(|()| stdin.flush());
                let _ = done.send(stdin);
            }
        });
        sending.map_err(|error| RemoteError::Here(format!("failed to start a thread: {error}")))?;
        match self.opening.hello(Instant::now() + SEND_LIMIT) {
            Ok(hello) => {
                let stdin = is_done.recv().map_err(|_| self.ended())?;
                self.opening.stdin = Some(stdin);
                Ok(hello)
            }
            Err(RecvTimeoutError::Disconnected) => Err(self.ended()),
            Err(RecvTimeoutError::Timeout) => {
                let why = format!("this program was not uploaded within {SEND_LIMIT:?}");
                Err(self.no_agent(why, "a faster connection to the host"))
            }
        }
    }

    /// Builds the error from ssh's status and output after it exited before the agent started.
    fn ended(&mut self) -> RemoteError {
        let (status, stderr) = self.opening.ended();
        let why = |what: &str| match &*stderr {
            "" => what.to_owned(),
            stderr => format!("{what}: {stderr}"),
        };
        let tmpdir = "free some space, or set TMPDIR on the host for ssh's sessions \
                      (sshd_config: `SetEnv TMPDIR=…`)";
        match status.and_then(|status| status.code()) {
            Some(255) if stderr.is_empty() => {
                self.no_connection("ssh exited without output".into())
            }
            Some(255) => self.no_connection(stderr),
            Some(71) => self.no_agent(why("it has no directory for it"), tmpdir),
            Some(73 | 74) => self.no_agent(why("this program did not arrive whole"), tmpdir),
            Some(75) => self.no_agent(
                why("this program does not run there"),
                "build it for the oldest libc among the hosts, or for musl (`--target \
                 x86_64-unknown-linux-musl`); a temporary directory mounted noexec needs another \
                 TMPDIR (sshd_config: `SetEnv TMPDIR=…`)",
            ),
            _ if stderr.contains("sudo") => {
                self.no_agent(stderr, "`ssh HOST sudo -n true` must work")
            }
            code => {
                let code = code.map_or("a signal".into(), |code| format!("status {code}"));
                let what = format!("its shell ended with {code}");
                self.no_agent(why(&what), "`ssh HOST true` must work without a prompt")
            }
        }
    }

    fn no_connection(&self, why: String) -> RemoteError {
        let hint = match &why {
            why if why.contains("Permission denied") => {
                "ssh-add a key that the host knows: `ssh -o BatchMode=yes HOST true` must work"
            }
            why if why.contains("Host key verification") => {
                "connect once by hand and look at the host's key: `ssh HOST true`"
            }
            _ => "`ssh -o BatchMode=yes HOST true` must work",
        };
        RemoteError::NoConnection {
            host: self.host.to_owned(),
            why,
            hint,
        }
    }

    fn no_agent(&self, why: String, hint: &'static str) -> RemoteError {
        RemoteError::NoAgent {
            place: Place::host(self.host).name,
            why,
            hint,
        }
    }
}

/// Checks the host's OS and architecture. The script later tests that the executable really runs.
fn check_machine(host: &str, system: &str, machine: &str) -> Result<(), RemoteError> {
    let ours = std::env::consts::ARCH;
    let is_same = !["x86_64", "aarch64", "riscv64", "s390x"].contains(&ours) || machine == ours;
    if system == "Linux" && is_same {
        return Ok(());
    }
    Err(RemoteError::NoAgent {
        place: Place::host(host).name,
        why: format!("it is {system} on {machine}, and this program is for Linux on {ours}"),
        hint: "start the run from a machine with the hosts' OS and architecture",
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_script_can_be_single_quoted_in_any_shell() {
        assert!(!SCRIPT.contains(['\'', '\n', '!']), "{SCRIPT}");
    }

    #[test]
    fn a_host_with_another_os_is_rejected() {
        let ours = std::env::consts::ARCH;
        assert!(check_machine("a", "Linux", ours).is_ok());
        let error = check_machine("a", "Darwin", ours).unwrap_err().to_string();
        assert!(
            error.contains("host a") && error.contains("Darwin"),
            "{error}"
        );
    }

    #[test]
    fn a_failed_script_removes_its_own_folder_whatever_its_path() {
        let area = tempfile::tempdir().unwrap();
        let [precious, temporary] = ["a", "a\" \"b"].map(|name| area.path().join(name));
        std::fs::create_dir(&precious).unwrap();
        std::fs::create_dir(&temporary).unwrap();
        let mut shell = Command::new("sh");
        shell.args(["-c", &SCRIPT.replace("SIZE", "1")]);
        shell.current_dir(area.path()).env("TMPDIR", &temporary);
        // The executable does not arrive.
        assert_eq!(shell.output().unwrap().status.code(), Some(74));
        assert!(precious.exists());
        let mut left = std::fs::read_dir(temporary).unwrap().flatten();
        assert!(left.all(|entry| entry.file_name().as_encoded_bytes().starts_with(b".")));
    }
}
