//! Ctrl-C, SIGTERM and SIGHUP: the first asks the run to heal and be judged, the second ends everything.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use checkers::Cancel;
use tokio::signal::unix::{SignalKind, signal};

/// The file in a run folder that asks the run to end early. Anyone may make it.
pub const STOP_FILE: &str = "stop";

/// The exit status after a second signal, as shells report an end by SIGINT.
pub(crate) const ENDED_BY_SIGNAL: i32 = 130;

/// Signals so close together are one request: `timeout` signals its child, and then the whole process group.
const ONE_REQUEST: Duration = Duration::from_millis(300);

/// Whether the user wants an end, and whom to tell.
#[derive(Debug, Clone, Default)]
pub struct Interrupt(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    /// When an end was first asked for.
    asked: OnceLock<Instant>,
    /// The folder of the run that each thread has under way.
    runs: Mutex<HashMap<ThreadId, PathBuf>>,
    /// Ends a check that is under way.
    check: Cancel,
}

impl Interrupt {
    /// Starts listening for SIGINT, SIGTERM and SIGHUP, on a thread of its own, until the program ends.
    ///
    /// # Errors
    /// When the system refuses the thread or the handlers.
    pub fn listen() -> io::Result<Self> {
        let interrupt = Interrupt::default();
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let mut kinds = vec![SignalKind::interrupt(), SignalKind::terminate()];
        kinds.extend((!ignores_hangups()).then(SignalKind::hangup));
        for kind in kinds {
            let (_inside, shared) = (runtime.enter(), interrupt.clone());
            let mut signals = signal(kind)?;
            runtime.spawn(async move {
                while signals.recv().await.is_some() {
                    shared.interrupt(kind != SignalKind::hangup());
                }
            });
        }
        let named = thread::Builder::new().name("signals".to_owned());
        named.spawn(move || runtime.block_on(std::future::pending::<()>()))?;
        Ok(interrupt)
    }

    /// Whether the user wants an end.
    pub fn asked(&self) -> bool {
        self.0.asked.get().is_some()
    }

    /// The flag by which a check under way is told to stop.
    pub fn check(&self) -> &Cancel {
        &self.0.check
    }

    /// Says which run this thread has under way, if any: it is told of an interruption by a file in its folder.
    pub fn set_run(&self, folder: Option<&Path>) {
        let mut runs = self.0.runs.lock().unwrap_or_else(PoisonError::into_inner);
        match folder {
            Some(folder) => runs.insert(thread::current().id(), folder.to_owned()),
            None => runs.remove(&thread::current().id()),
        };
        drop(runs);
        if self.asked() {
            self.tell();
        }
    }

    fn interrupt(&self, may_force: bool) {
        if let Some(first) = self.0.asked.get() {
            if may_force && first.elapsed() > ONE_REQUEST {
                std::process::exit(ENDED_BY_SIGNAL);
            }
            return;
        }
        self.0.asked.get_or_init(Instant::now);
        if !self.tell() {
            self.0.check.cancel();
        }
    }

    /// Tells the runs under way; false when there is none.
    fn tell(&self) -> bool {
        let runs = self.0.runs.lock().unwrap_or_else(PoisonError::into_inner);
        // On a disk so full that not even an empty file fits, the second signal remains.
        let told = runs
            .values()
            .filter(|folder| std::fs::write(folder.join(STOP_FILE), "").is_ok());
        told.count() > 0
    }
}

/// Whether this process was started by `nohup` or the like. SIGHUP is the lowest bit of the mask.
fn ignores_hangups() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.is_some_and(|mask| u64::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & 1 == 1))
}
