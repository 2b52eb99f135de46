//! Handles Ctrl-C, SIGTERM and SIGHUP. The first signal makes the run heal its faults and check its
//! history. A later Ctrl-C or SIGTERM exits immediately.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
#[cfg(unix)]
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use checkers::Cancel;
use parking_lot::Mutex;
use tokio::runtime::Runtime;

/// Creating this file in a run folder stops the run early. Any process may create it.
pub(crate) const STOP_FILE: &str = "stop";

/// The exit status after a second signal. Shells use it for termination by SIGINT.
pub(crate) const ENDED_BY_SIGNAL: i32 = 130;

/// Signals within this interval count as one: `timeout` signals its child and then the whole
/// process group.
const DEBOUNCE: Duration = Duration::from_millis(300);

/// While this is set, Ctrl-C is meant for a child that shares the terminal, such as gdb.
#[cfg(unix)]
pub(crate) static IGNORES_CTRL_C: AtomicBool = AtomicBool::new(false);

/// Tracks a stop request and forwards it to the active runs.
#[derive(Debug, Clone, Default)]
pub struct Interrupt(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    /// The time of the first stop request.
    asked: OnceLock<Instant>,
    /// The folder of each thread's active run.
    runs: Mutex<HashMap<ThreadId, PathBuf>>,
    /// Cancels a running check.
    check: Cancel,
}

impl Interrupt {
    /// Starts a thread that listens for SIGINT, SIGTERM and SIGHUP until the process exits.
    ///
    /// # Errors
    /// Fails if the thread or the signal handlers cannot be created.
    pub fn listen() -> io::Result<Self> {
        let interrupt = Interrupt::default();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        interrupt.subscribe(&runtime)?;
        let named = thread::Builder::new().name("signals".to_owned());
        named.spawn(move || runtime.block_on(std::future::pending::<()>()))?;
        Ok(interrupt)
    }

    #[cfg(unix)]
    fn subscribe(&self, runtime: &Runtime) -> io::Result<()> {
        use tokio::signal::unix::{SignalKind, signal};
        let mut kinds = vec![SignalKind::interrupt(), SignalKind::terminate()];
        kinds.extend((!ignores_hangups()).then(SignalKind::hangup));
        for kind in kinds {
            let (_inside, shared) = (runtime.enter(), self.clone());
            let mut signals = signal(kind)?;
            runtime.spawn(async move {
                while signals.recv().await.is_some() {
                    if kind != SignalKind::interrupt() || !IGNORES_CTRL_C.load(Ordering::Relaxed) {
                        shared.interrupt(kind != SignalKind::hangup());
                    }
                }
            });
        }
        Ok(())
    }

    #[cfg(windows)]
    fn subscribe(&self, runtime: &Runtime) -> io::Result<()> {
        let (_inside, shared) = (runtime.enter(), self.clone());
        let mut signals = tokio::signal::windows::ctrl_c()?;
        runtime.spawn(async move {
            while signals.recv().await.is_some() {
                shared.interrupt(true);
            }
        });
        Ok(())
    }

    /// Returns whether a stop was requested.
    pub fn asked(&self) -> bool {
        self.0.asked.get().is_some()
    }

    /// Returns the cancellation flag for checks.
    pub fn check(&self) -> &Cancel {
        &self.0.check
    }

    /// Sets or clears this thread's active run. An interrupt creates the stop file in its folder.
    pub fn set_run(&self, folder: Option<&Path>) {
        let mut runs = self.0.runs.lock();
        match folder {
            Some(folder) => runs.insert(thread::current().id(), folder.to_owned()),
            None => runs.remove(&thread::current().id()),
        };
        drop(runs);
        if self.asked() {
            self.write_stop_files();
        }
    }

    /// Returns the folder of a thread's active run.
    pub(crate) fn run_of(&self, thread: ThreadId) -> Option<PathBuf> {
        self.0.runs.lock().get(&thread).cloned()
    }

    fn interrupt(&self, may_force: bool) {
        if let Some(first) = self.0.asked.get() {
            if may_force && first.elapsed() > DEBOUNCE {
                std::process::exit(ENDED_BY_SIGNAL);
            }
            return;
        }
        self.0.asked.get_or_init(Instant::now);
        if !self.write_stop_files() {
            self.0.check.cancel();
        }
    }

    /// Creates the stop file of each active run. Returns `false` if none was written.
    fn write_stop_files(&self) -> bool {
        let runs = self.0.runs.lock();
        // If the disk is too full for an empty file, a second signal still works.
        let written = runs
            .values()
            .filter(|folder| std::fs::write(folder.join(STOP_FILE), "").is_ok());
        written.count() > 0
    }
}

/// Whether this process was started by `nohup` or the like. SIGHUP is the lowest bit of the mask.
#[cfg(target_os = "linux")]
fn ignores_hangups() -> bool {
    let status = procfs::process::Process::myself().and_then(|it| it.status());
    status.is_ok_and(|status| status.sigign & 1 == 1)
}

#[cfg(all(unix, not(target_os = "linux")))]
fn ignores_hangups() -> bool {
    false
}
