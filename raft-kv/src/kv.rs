//! The replicated state: a map from keys to text, and the table of client sessions that makes a
//! retried request take effect once (dissertation, section 6.3).
//!
//! Applying an entry is deterministic, so all replicas reach the same state.

mod leases;
mod ranges;
mod transactions;

use std::collections::BTreeMap;
use std::convert::Infallible;

use serde::{Deserialize, Serialize};

use crate::bugs::{Bug, Bugs};

type EncodeError = postcard::SerializerError<Infallible, Infallible>;
type DecodeError = postcard::DeserializerError<postcard::UnexpectedEnd, Infallible>;
use leases::Lease;
pub use leases::LeaseChange;
pub(crate) use leases::Timers;
pub use ranges::{Range, Swap};
pub use transactions::{Step, Transaction};

/// When sessions are dropped. All nodes of a cluster need the same limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionLimits {
    /// The maximum number of sessions. Beyond it, the least recently used in log order is evicted.
    pub count_max: usize,
    /// How long an idle session is kept, in log time. A client must not retry a request any later.
    pub idle_ms: u64,
}

impl Default for SessionLimits {
    fn default() -> Self {
        SessionLimits {
            count_max: 10_000,
            idle_ms: 3_600_000,
        }
    }
}

/// A client's command and its session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Identifies the request, so that it takes effect only once if retried.
    pub session: Option<RequestNumber>,
    /// The change.
    pub command: Command,
}

/// A client's session and the number, rising within the session, of one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestNumber {
    /// The session.
    pub session: u64,
    /// The request within the session.
    pub number: u64,
}

/// A change of one key, or of several at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Sets the value.
    Put {
        /// The key to set.
        key: String,
        /// The new value.
        value: String,
    },
    /// Appends to the value. A missing key counts as empty.
    Append {
        /// The key to append to.
        key: String,
        /// The text to append.
        value: String,
    },
    /// Sets the value if the current value equals `old`.
    Cas {
        /// The key to compare and set.
        key: String,
        /// The value expected; `None` expects the key to be missing.
        old: Option<String>,
        /// The value to set.
        new: String,
    },
    /// Removes the key.
    Delete {
        /// The key to remove.
        key: String,
    },
    /// Commits a transaction, or aborts it.
    Commit(Transaction),
    /// Writes several keys if others are as expected.
    Swap(Swap),
    /// Removes the keys of a range.
    DeleteRange(Range),
    /// Changes the lease with this ID.
    Lease(u64, LeaseChange),
}

/// The result of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// A put, append or transaction took effect.
    Done,
    /// Whether a compare-and-set found the expected value.
    Swapped(bool),
    /// Whether a deleted key existed.
    Existed(bool),
    /// The session has a later request, so this request's result is no longer known.
    Superseded,
    /// A transaction had no effect, because a key that it touched changed before the commit.
    Aborted,
    /// How many keys of a range were removed.
    Deleted(u64),
    /// Whether a lease was created. Its ID may be taken.
    Granted(bool),
    /// Whether the lease of a command was there.
    Alive(bool),
}

impl Outcome {
    /// Whether the state was changed.
    pub(crate) fn is_change(self) -> bool {
        use Outcome::{Alive, Deleted, Done, Existed, Granted, Swapped};
        matches!(
            self,
            Done | Swapped(true) | Existed(true) | Deleted(1..) | Granted(true) | Alive(true)
        )
    }
}

/// The replicated state.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Kv {
    values: BTreeMap<String, Held>,
    sessions: BTreeMap<u64, Session>,
    /// Session IDs by the log index of their last use, which is the eviction order.
    sessions_by_use: BTreeMap<u64, u64>,
    /// The write time of each value. Only `LastWriteWinsClock` uses it.
    written_ms: BTreeMap<String, u64>,
    leases: BTreeMap<u64, Lease>,
    limits: SessionLimits,
}

/// A stored value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Held {
    value: String,
    /// The log index of the last change. It is unknown after loading a version 1 snapshot.
    #[serde(skip)]
    changed_at: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Session {
    number: u64,
    outcome: Outcome,
    used_at_index: u64,
    used_at_ms: u64,
    /// The log index at which the request took effect, unless an old snapshot omitted it.
    #[serde(skip)]
    done_at: Option<u64>,
    /// The values read, if the request was a committed transaction.
    #[serde(skip)]
    reads: Vec<Option<String>>,
}

impl Session {
    fn is_expired(&self, time_ms: u64, limits: SessionLimits) -> bool {
        time_ms.saturating_sub(self.used_at_ms) >= limits.idle_ms
    }
}

/// The state in a snapshot. Version 2 appends [`Indexes`], and version 3 also appends the reads of
/// each session's last transaction. The leases follow, if there are any. Older versions ignore the trailing data.
#[derive(Serialize, Deserialize)]
struct Image {
    values: BTreeMap<String, Held>,
    sessions: BTreeMap<u64, Session>,
    written_ms: BTreeMap<String, u64>,
}

/// The log index of each key's last change and of each session's last request, in the order of the
/// image's maps.
#[derive(Serialize, Deserialize)]
struct Indexes {
    values: Vec<Option<u64>>,
    sessions: Vec<Option<u64>>,
}

/// The position of a request in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Place {
    /// The index of its entry.
    pub index: u64,
    /// The entry's time, in milliseconds.
    pub time_ms: u64,
}

impl Kv {
    /// Sets the limits on sessions, which a snapshot does not hold.
    pub(crate) fn with_limits(self, limits: SessionLimits) -> Kv {
        Kv { limits, ..self }
    }

    /// Returns the number of sessions.
    pub fn sessions(&self) -> usize {
        self.sessions.len()
    }

    /// The value of a key.
    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(|held| held.value.as_str())
    }

    /// Returns the index of the log entry that last changed the key, if known.
    pub(crate) fn changed_at(&self, key: &str) -> Option<u64> {
        self.values.get(key)?.changed_at
    }

    /// Returns the log index at which a request took effect, after it was [applied](Kv::apply) at
    /// `index`. For a retry, this is the index of the first application.
    pub(crate) fn done_at(&self, index: u64, request: &Request) -> Option<u64> {
        let Some(RequestNumber { session, number }) = request.session else {
            return Some(index);
        };
        let known = self.sessions.get(&session)?;
        known.done_at.filter(|_| known.number == number)
    }

    /// Returns the reads of a transaction that was [applied](Kv::apply) and committed. For a retry,
    /// these are the reads of the first application.
    pub(crate) fn reads(&self, request: &Request) -> Vec<Option<String>> {
        let known = request.session.map(|it| self.sessions.get(&it.session));
        match (known, &request.command) {
            (None, Command::Commit(transaction)) => transaction.reads.clone(),
            (Some(Some(session)), Command::Commit(_)) => session.reads.clone(),
            _ => Vec::new(),
        }
    }

    /// Returns a digest of all keys, values and sessions. Nodes that have applied the same entries
    /// have the same digest.
    ///
    /// # Errors
    /// When the state cannot be encoded.
    pub(crate) fn digest(&self) -> Result<u64, EncodeError> {
        // Hash only the data that every snapshot version keeps, so that mixed versions agree.
        let bytes = postcard::to_vec(&(&self.values, &self.sessions))?;
        Ok(fnv_1a(&self.with_leases(bytes)?))
    }

    fn with_leases(&self, mut bytes: Vec<u8>) -> Result<Vec<u8>, EncodeError> {
        if !self.leases.is_empty() {
            bytes.extend(postcard::to_vec(&self.leases)?);
        }
        Ok(bytes)
    }

    /// Applies the request in the log entry at this place.
    pub(crate) fn apply(&mut self, place: Place, request: &Request, bugs: Bugs) -> Outcome {
        self.expire_sessions(place.time_ms);
        let Some(RequestNumber { session, number }) = request.session else {
            return self.execute(&request.command, place, bugs);
        };
        // Bug: skipping the session lookup applies a request again when the client retries after a
        // lost reply.
        if !bugs.has(Bug::ApplyTwiceOnRetry)
            && let Some(known) = self.sessions.get(&session)
            && !known.is_expired(place.time_ms, self.limits)
            && number <= known.number
        {
            let same = number == known.number;
            let outcome = if same {
                known.outcome
            } else {
                Outcome::Superseded
            };
            self.touch(session, place);
            return outcome;
        }
        let outcome = self.execute(&request.command, place, bugs);
        self.remember(session, number, outcome, place);
        if let Command::Commit(transaction) = &request.command
            && outcome == Outcome::Done
            && let Some(known) = self.sessions.get_mut(&session)
        {
            known.reads.clone_from(&transaction.reads);
        }
        outcome
    }

    /// Executes a command without session deduplication.
    pub(crate) fn execute(&mut self, command: &Command, place: Place, bugs: Bugs) -> Outcome {
        let Place { index, time_ms } = place;
        let changed_at = Some(index);
        // Bug: a write is dropped if its wall-clock time is earlier than the previous write's.
        if bugs.has(Bug::LastWriteWinsClock)
            && let Command::Put { key, .. } | Command::Append { key, .. } = command
        {
            let written_ms = self.written_ms.entry(key.clone()).or_default();
            if time_ms < *written_ms {
                return Outcome::Done;
            }
            *written_ms = time_ms;
        }
        match command {
            Command::Put { key, value } => {
                let value = value.clone();
                self.values.insert(key.clone(), Held { value, changed_at });
                Outcome::Done
            }
            Command::Append { key, value } => {
                let held = self.values.entry(key.clone()).or_default();
                held.value.push_str(value);
                held.changed_at = changed_at;
                Outcome::Done
            }
            Command::Cas { key, old, new } => {
                // Bug: the comparison was done at proposal time and is not repeated.
                let swapped = self.get(key) == old.as_deref() || bugs.has(Bug::CasAtPropose);
                if swapped {
                    let value = new.clone();
                    self.values.insert(key.clone(), Held { value, changed_at });
                }
                Outcome::Swapped(swapped)
            }
            Command::Delete { key } => Outcome::Existed(self.values.remove(key).is_some()),
            Command::Commit(transaction) => match self.commit(transaction, index, bugs) {
                true => Outcome::Done,
                false => Outcome::Aborted,
            },
            Command::Swap(swap) => self.swap(swap, index),
            Command::DeleteRange(range) => self.delete_range(range),
            Command::Lease(id, change) => self.change_lease(*id, change, index),
        }
    }

    fn expire_sessions(&mut self, time_ms: u64) {
        while let Some((&index, &session)) = self.sessions_by_use.first_key_value() {
            let known = self.sessions.get(&session);
            if known.is_some_and(|known| !known.is_expired(time_ms, self.limits)) {
                break;
            }
            self.sessions_by_use.remove(&index);
            self.sessions.remove(&session);
        }
    }

    fn remember(&mut self, session: u64, number: u64, outcome: Outcome, place: Place) {
        let index = place.index;
        let fresh = Session {
            number,
            outcome,
            used_at_index: index,
            used_at_ms: place.time_ms,
            done_at: Some(index),
            reads: Vec::new(),
        };
        if let Some(before) = self.sessions.insert(session, fresh) {
            self.sessions_by_use.remove(&before.used_at_index);
        }
        self.sessions_by_use.insert(index, session);
        while self.sessions.len() > self.limits.count_max {
            let Some((_, oldest)) = self.sessions_by_use.pop_first() else {
                break;
            };
            self.sessions.remove(&oldest);
        }
    }

    fn touch(&mut self, session: u64, Place { index, time_ms }: Place) {
        if let Some(known) = self.sessions.get_mut(&session) {
            self.sessions_by_use.remove(&known.used_at_index);
            known.used_at_index = index;
            known.used_at_ms = time_ms;
            self.sessions_by_use.insert(index, session);
        }
    }

    /// Serializes the whole state.
    ///
    /// # Errors
    /// When the state cannot be encoded.
    pub(crate) fn to_bytes(&self, bugs: Bugs) -> Result<Vec<u8>, EncodeError> {
        let mut sessions = self.sessions.clone();
        // Bug: a node that starts from this snapshot, or is sent it, no longer knows which
        // requests it has already applied.
        if bugs.has(Bug::SnapshotForgetsSessions) {
            sessions.clear();
        }
        let indexes = Indexes {
            values: self.values.values().map(|held| held.changed_at).collect(),
            sessions: sessions.values().map(|session| session.done_at).collect(),
        };
        let reads: Vec<_> = sessions.values().map(|it| it.reads.clone()).collect();
        let image = Image {
            values: self.values.clone(),
            sessions,
            written_ms: self.written_ms.clone(),
        };
        self.with_leases(postcard::to_vec(&(image, indexes, reads))?)
    }

    /// Deserializes a state.
    ///
    /// # Errors
    /// When the bytes are not the image of a state.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Kv, DecodeError> {
        let (image, rest) = postcard::take_from_bytes(bytes)?;
        let Image {
            mut values,
            mut sessions,
            written_ms,
        } = image;
        let mut leases = BTreeMap::new();
        if !rest.is_empty() {
            let (indexes, rest): (Indexes, _) = postcard::take_from_bytes(rest)?;
            for (held, changed_at) in values.values_mut().zip(indexes.values) {
                held.changed_at = changed_at;
            }
            for (session, done_at) in sessions.values_mut().zip(indexes.sessions) {
                session.done_at = done_at;
            }
            if !rest.is_empty() {
                let (reads, rest): (Vec<_>, _) = postcard::take_from_bytes(rest)?;
                if !rest.is_empty() {
                    leases = postcard::from_bytes(rest)?;
                }
                for (session, reads) in sessions.values_mut().zip(reads) {
                    session.reads = reads;
                }
            }
        }
        let by_use = sessions
            .iter()
            .map(|(&id, session)| (session.used_at_index, id))
            .collect();
        Ok(Kv {
            values,
            sessions,
            sessions_by_use: by_use,
            written_ms,
            leases,
            limits: SessionLimits::default(),
        })
    }
}

/// Computes the 64-bit FNV-1a hash, which is stable across versions and machines.
fn fnv_1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, &byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests;
