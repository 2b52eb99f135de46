//! Makes the replays that a debugger asks for, and removes their folders.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};

use basics::{Error, Result};
use exact::debugger::Replays;

use super::gdb::PrivateSocket;
use crate::interrupt::Interrupt;
use crate::judge::repetition;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::run::controller::{old_paths, supervisor};
use crate::store::RunFolder;

pub(crate) struct Replayer {
    pub original: RunFolder,
    plan: Plan,
    store: PathBuf,
    interrupt: Interrupt,
    socket: PrivateSocket,
    current: RefCell<Option<Replay>>,
    keeps_folder: Cell<bool>,
}

struct Replay {
    folder: PathBuf,
    /// Returns why the run failed, if it did.
    thread: JoinHandle<Option<String>>,
}

impl Replayer {
    /// The plan must expect the steps of the original.
    pub(crate) fn new(
        plan: &Plan,
        original: &Path,
        store: &Path,
        interrupt: &Interrupt,
    ) -> Result<Self> {
        Ok(Replayer {
            original: RunFolder::open(original)?,
            plan: plan.clone(),
            store: store.to_owned(),
            interrupt: interrupt.clone(),
            socket: PrivateSocket::bind()?,
            current: RefCell::default(),
            keeps_folder: Cell::new(false),
        })
    }

    pub(crate) fn nodes(&self) -> Vec<String> {
        self.plan
            .system
            .nodes
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    /// Returns the folder of the current replay, which then stays.
    pub(crate) fn keep_folder(&self) -> PathBuf {
        self.keeps_folder.set(true);
        self.folder()
    }

    fn folder(&self) -> PathBuf {
        self.current
            .borrow()
            .as_ref()
            .map(|replay| replay.folder.clone())
            .unwrap_or_default()
    }

    /// Returns where a file is that the sandbox shows at this path.
    pub(super) fn outer_path(&self, inner: &Path) -> Result<PathBuf> {
        let mut moves = old_paths::moves(&self.original, &RunFolder::open(&self.folder())?)?;
        moves.insert(exact::FOLDER.into(), self.original.path().to_owned());
        let moved = moves
            .iter()
            .find_map(|(old, new)| Some(new.iter().chain(inner.strip_prefix(old).ok()?).collect()));
        Ok(moved.unwrap_or_else(|| inner.to_owned()))
    }
}

impl Replays for Replayer {
    fn start(&self) -> Result<File> {
        // The last one was cut short on purpose.
        let _ = self.finish();
        let run = RunFolder::for_plan(&self.store, &self.plan)?;
        let (folder, plan, socket) = (run.path().to_owned(), self.plan.clone(), self.socket.path());
        let thread = thread::spawn(move || {
            let mut failure = None;
            supervisor::execute(&plan, &run, Some(&socket), &mut |notice| {
                if let Notice::Failed(why) = notice {
                    failure = Some(why.text.clone());
                }
            });
            failure
        });
        let accepted = self.socket.accept(|| thread.is_finished());
        self.current.replace(Some(Replay { folder, thread }));
        accepted.map_or_else(
            || {
                self.finish()
                    .and(Err(Error::failed("the replay did not start")))
            },
            Ok,
        )
    }

    fn finish(&self) -> Result<u64> {
        let Replay { folder, thread } = self
            .current
            .take()
            .ok_or_else(|| Error::failed("the replay has ended"))?;
        let failure = thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        // A replay that has failed only lacks its end, and that is no difference of a thread's.
        let difference = exact::Record::read(&folder)
            .ok()
            .flatten()
            .and_then(|record| record.difference);
        let failure = failure.filter(|_| difference.is_none_or(|place| place.thread_id == 0));
        let verified = repetition::verify(self.original.path(), &folder)
            .map_err(|why| failure.map_or(why, Error::failed));
        match self.keeps_folder.get() {
            true => RunFolder::open(&folder)?.mask_secrets()?,
            false => RunFolder::open(&folder)?.remove()?,
        }
        verified
    }

    fn is_cancelled(&self) -> bool {
        self.interrupt.asked()
    }
}

impl Drop for Replayer {
    fn drop(&mut self) {
        let _ = self.finish();
    }
}
