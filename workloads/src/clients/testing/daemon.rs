//! A real server, started for a test on loopback.

use std::fs::File;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;
use tokio::time::{Instant, sleep};

/// How long to wait for a server. This is much longer than it needs, even on a busy machine.
const READY_TIMEOUT_S: u64 = 60;

/// Where Debian puts programs that an ordinary user's path may lack.
const FOLDERS: [&str; 4] = ["/usr/bin", "/usr/sbin", "/usr/local/bin", "/sbin"];

/// Finds a program. If it is missing, reports a skip.
pub(crate) fn program(name: &str, package: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path)
        .chain(FOLDERS.map(PathBuf::from))
        .map(|folder| folder.join(name))
        .find(|program| program.is_file());
    if found.is_none() {
        let why = format!("{name} is not installed (hint: apt-get install {package})");
        skips::skip(skips::Lacks::Program, why);
    }
    found
}

/// Ports that were free a moment ago.
pub(crate) fn free_ports<const N: usize>() -> [u16; N] {
    let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
    listeners.map(|listener| listener.local_addr().expect("it is bound").port())
}

/// A server in a temporary folder. Dropping it kills the server and removes the folder.
pub(crate) struct Daemon {
    child: Child,
    folder: TempDir,
}

impl Daemon {
    /// Starts a program. `arguments` receives the temporary folder.
    pub(crate) fn start(program: &Path, arguments: impl FnOnce(&Path) -> Vec<String>) -> Daemon {
        let folder = tempfile::tempdir().expect("a folder");
        let log = File::create(folder.path().join("log")).expect("a log");
        let errors = log.try_clone().expect("the same log");
        let child = Command::new(program)
            .args(arguments(folder.path()))
            .current_dir(folder.path())
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(errors)
            .spawn()
            .expect("it can be started");
        Daemon { child, folder }
    }

    /// Waits until `ready` returns true. Panics with the server's log on timeout.
    pub(crate) async fn until(&self, mut ready: impl AsyncFnMut() -> bool) {
        let end = Instant::now() + Duration::from_secs(READY_TIMEOUT_S);
        while !ready().await {
            if Instant::now() > end {
                let log = std::fs::read_to_string(self.folder.path().join("log"));
                panic!("not ready: {}", log.unwrap_or_default());
            }
            sleep(Duration::from_millis(50)).await;
        }
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
