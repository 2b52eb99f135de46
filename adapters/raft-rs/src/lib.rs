//! Writes Whitewater's Raft trace for raft-rs. [`TracedNode`] takes the place of a `RawNode`, and
//! traces what the library does. A [`Trace`] is told what the library leaves to the application: the
//! disk, the network and the state machine. `README.md` shows the wiring.

mod fields;
mod node;
mod tracer;

use std::fs::File;
use std::sync::{Arc, Mutex, OnceLock};
use std::{env, io};

use raft::prelude::{Entry, HardState, Message, Snapshot};
use raft::{RawNode, Storage};

use fields::Position;
pub use node::TracedNode;
use tracer::Tracer;

/// The trace of one node. Its clones share it. The default traces nothing.
#[derive(Clone, Default)]
pub struct Trace(Option<Arc<Shared>>);

struct Shared {
    file: File,
    group: Option<u64>,
    /// Empty until the node has booted, so that a storage's recovery is not traced.
    tracer: OnceLock<Mutex<Tracer>>,
}

impl Trace {
    /// Appends to the file that `WHITEWATER_RAFT_TRACE` names. Without it, traces nothing.
    ///
    /// # Errors
    /// Fails if the file cannot be opened.
    pub fn from_env() -> io::Result<Self> {
        Self::open(None)
    }

    /// Like [`Self::from_env`], for one of several Raft groups in a process.
    ///
    /// # Errors
    /// Fails if the file cannot be opened.
    pub fn of_group(group: u64) -> io::Result<Self> {
        Self::open(Some(group))
    }

    fn open(group: Option<u64>) -> io::Result<Self> {
        let Some(path) = env::var_os("WHITEWATER_RAFT_TRACE").filter(|path| !path.is_empty())
        else {
            return Ok(Self::default());
        };
        let file = File::options().create(true).append(true).open(&path);
        let file = file.map_err(|error| {
            let text = format!("cannot open the Raft trace {}: {error}", path.display());
            io::Error::new(error.kind(), text)
        })?;
        let tracer = OnceLock::new();
        Ok(Self(Some(Arc::new(Shared {
            file,
            group,
            tracer,
        }))))
    }

    /// Traces what a new node has recovered, and wraps it. `snapshot` is the stored snapshot, or an
    /// empty one.
    ///
    /// # Errors
    /// Fails if the log cannot be read, or if this trace already has a node.
    pub fn boot<S: Storage>(
        &self,
        node: RawNode<S>,
        snapshot: &Snapshot,
    ) -> raft::Result<TracedNode<S>> {
        if let Some(shared) = &self.0 {
            if shared.tracer.get().is_some() {
                let text = "this trace already has a node (hint: make a Trace for each RawNode)";
                return Err(io::Error::other(text).into());
            }
            let tracer = Tracer::boot(shared.file.try_clone()?, shared.group, &node, snapshot)?;
            shared.tracer.get_or_init(|| Mutex::new(tracer));
        }
        Ok(TracedNode::new(node, self.clone()))
    }

    /// Call this before messages leave.
    pub fn send(&self, messages: &[Message]) {
        if !messages.is_empty() {
            self.publish(|tracer| {
                for message in messages {
                    tracer.message("send", message.to, message);
                }
            });
        }
    }

    /// Call this before the storage writes entries or a hard state.
    pub fn store(&self, entries: &[Entry], state: Option<&HardState>) {
        if !entries.is_empty() || state.is_some() {
            self.publish(|tracer| tracer.store(entries, state));
        }
    }

    /// Call this before the storage writes a snapshot, be it the node's own or a leader's.
    pub fn store_snapshot(&self, snapshot: &Snapshot) {
        self.publish(|tracer| tracer.store_snapshot(snapshot));
    }

    /// Call this after a sync of all that was stored.
    pub fn synced(&self) {
        self.publish(Tracer::synced);
    }

    /// Call this before the entries up to `index` are dropped.
    pub fn compact(&self, index: u64) {
        self.publish(|tracer| tracer.compact(index));
    }

    /// Call this before the state machine takes an entry.
    pub fn apply(&self, entry: &Entry) {
        self.record(|tracer| tracer.apply(entry));
    }

    /// Call this when the state machine loads a leader's snapshot.
    pub fn restore(&self, snapshot: &Snapshot) {
        self.record(|tracer| tracer.restore(snapshot));
    }

    /// Call this before `read_index`, which asks a quorum under `ReadOnlyOption::Safe`. Returns the
    /// ID for [`Self::serve_read`].
    pub fn read(&self, asks_quorum: bool) -> u64 {
        self.publish(|tracer| tracer.read(asks_quorum))
    }

    /// Call this before a read is answered, with the last index that its result reflects.
    pub fn serve_read(&self, read: u64, applied: u64) {
        self.publish(|tracer| tracer.serve_read(read, applied));
    }

    /// Call this before a write is acknowledged, with the index and the term of its proposal.
    pub fn serve_write(&self, index: u64, term: u64) {
        self.publish(|tracer| tracer.serve_write(Position { index, term }));
    }

    /// For steps in memory. Their lines can wait, since a crash undoes those steps too.
    fn record<T: Default>(&self, step: impl FnOnce(&mut Tracer) -> T) -> T {
        let tracer = self.0.as_ref().and_then(|shared| shared.tracer.get());
        match tracer.map(Mutex::lock) {
            Some(Ok(mut tracer)) => step(&mut tracer),
            _ => T::default(),
        }
    }

    /// For steps that involve the disk, a peer or a client.
    fn publish<T: Default>(&self, step: impl FnOnce(&mut Tracer) -> T) -> T {
        self.record(|tracer| {
            let result = step(tracer);
            tracer.flush();
            result
        })
    }
}
