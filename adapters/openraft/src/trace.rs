//! The handle that a server keeps, as far as it is the same for all versions of the library.

use std::fs::File;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex};
use std::{env, io};

use crate::event::{Event, IDS_PER_TERM, Message};
use crate::tracer::{Asked, Tracer};

/// The trace of one node, for one version of the library. The default traces nothing.
#[derive(Clone, Default)]
pub struct Trace<Version> {
    tracer: Option<Arc<Mutex<Tracer>>>,
    version: PhantomData<Version>,
}

/// A network, a log store or a state machine whose calls are traced.
pub struct Traced<Version, T> {
    pub(crate) inner: T,
    pub(crate) trace: Trace<Version>,
}

/// A client for another node, as a traced network makes it.
pub struct TracedPeer<Version, T> {
    pub(crate) target: u64,
    pub(crate) inner: T,
    pub(crate) trace: Trace<Version>,
}

impl<Version: Clone + Default> Trace<Version> {
    /// Appends to the file that `WHITEWATER_RAFT_TRACE` names. Without it, traces nothing.
    ///
    /// # Errors
    /// Fails if the file cannot be opened, or if the node's ID is 1000 or more.
    pub fn from_env(node: u64) -> io::Result<Self> {
        Self::open(node, None)
    }

    /// Like [`Self::from_env`], for one of several Raft groups in a process.
    ///
    /// # Errors
    /// Fails like [`Self::from_env`].
    pub fn of_group(node: u64, group: impl ToString) -> io::Result<Self> {
        Self::open(node, Some(group.to_string()))
    }

    fn open(node: u64, group: Option<String>) -> io::Result<Self> {
        let Some(path) = env::var_os("WHITEWATER_RAFT_TRACE").filter(|path| !path.is_empty())
        else {
            return Ok(Self::default());
        };
        if node >= IDS_PER_TERM {
            return Err(io::Error::other(format!(
                "cannot trace node {node}, because a traced term has room only for IDs below \
                 {IDS_PER_TERM} (hint: number the nodes from 1 in this test)"
            )));
        }
        let file = File::options().create(true).append(true).open(&path);
        let file = file.map_err(|error| {
            let text = format!("cannot open the Raft trace {}: {error}", path.display());
            io::Error::new(error.kind(), text)
        })?;
        Ok(Self {
            tracer: Some(Arc::new(Mutex::new(Tracer::new(file, node, group)))),
            version: PhantomData,
        })
    }

    /// Takes a network, a log store or a state machine.
    pub fn wrap<T>(&self, inner: T) -> Traced<Version, T> {
        let trace = self.clone();
        Traced { inner, trace }
    }

    /// Call this only if your `install_snapshot` releases a waiting `purge`, just before it does.
    pub fn snapshot_synced(&self) {
        self.record(Tracer::snapshot_installed);
    }

    /// Call this when a linearizable read arrives. Returns the ID for `serve_read`.
    pub fn read(&self, asks_quorum: bool) -> u64 {
        self.record(|tracer| {
            let (id, read_index) = (tracer.next_id(), asks_quorum);
            tracer.emit(Event::Read { id, read_index });
            id
        })
    }

    pub(crate) fn peer<T>(&self, target: u64, inner: T) -> TracedPeer<Version, T> {
        TracedPeer {
            target,
            inner,
            trace: self.clone(),
        }
    }

    pub(crate) fn is_on(&self) -> bool {
        self.tracer.is_some()
    }

    /// Traces a request. One without a target is for this node.
    pub(crate) fn request(&self, target: Option<u64>, describe: impl FnOnce() -> Message) -> Asked {
        self.record(|tracer| tracer.request(target, describe()))
    }

    /// Traces the reply to a request, if there is one, and passes it on.
    pub(crate) fn reply<R, E>(
        &self,
        asked: Asked,
        outcome: Result<R, E>,
        describe: impl FnOnce(Asked, &R) -> Message,
    ) -> Result<R, E> {
        outcome.inspect(|reply| self.record(|tracer| tracer.reply(asked, describe(asked, reply))))
    }

    /// Runs the step only if the node is traced.
    pub(crate) fn record<T: Default>(&self, step: impl FnOnce(&mut Tracer) -> T) -> T {
        let Some(Ok(mut tracer)) = self.tracer.as_deref().map(Mutex::lock) else {
            return T::default();
        };
        let result = step(&mut tracer);
        tracer.flush();
        result
    }
}
