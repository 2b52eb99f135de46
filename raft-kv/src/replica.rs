//! One replica of the key-value store. It combines consensus, the replicated state and pending
//! client calls, without reading a clock or doing I/O.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use crate::bugs::{Bug, Bugs};
use crate::kv::{
    Command, Kv, Outcome, Place, Range, Request, RequestNumber, SessionLimits, Step, Timers,
    Transaction,
};
use crate::raft::{
    Actions, ChangeRefused, Config, Entry, MemberChange, Message, Name, Payload, Raft, Recovered,
    Role, Time,
};

/// The maximum size of a writing transaction in the log.
const TRANSACTION_BYTES_MAX: usize = 1 << 20;

/// A client's call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Call {
    /// The value of a key.
    Get(String),
    /// The keys and values of a range.
    Scan(Range),
    /// A change of the state.
    Change(Request),
    /// A change of the members.
    ChangeMembers(MemberChange),
    /// A transaction, whose steps take effect atomically or not at all.
    Transact(Vec<Step>, Option<RequestNumber>),
}

impl Call {
    /// Returns whether the call is read-only.
    pub fn is_read(&self) -> bool {
        match self {
            Call::Get(_) | Call::Scan(_) => true,
            Call::Transact(steps, _) => steps.iter().all(|step| matches!(step, Step::Get(_))),
            Call::Change(_) | Call::ChangeMembers(_) => false,
        }
    }
}

/// The answer to a client's call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The value of the key.
    Value(Option<String>),
    /// The keys and values of the range.
    Items(Vec<(String, String)>),
    /// The result of the change.
    Outcome(Outcome),
    /// The members are changed.
    MembersChanged,
    /// This node is not the leader, and the call will never take effect. Names the leader if known.
    NotLeader(Option<(Name, IpAddr)>),
    /// The members cannot be changed; nothing was done.
    Refused(ChangeRefused),
    /// Leadership was lost during the call. The change may or may not take effect.
    Unknown,
    /// The transaction committed and read these values.
    Committed(Vec<Option<String>>),
    /// The transaction is too large for the log; nothing was done.
    TooLarge,
}

/// The log indexes reported with an answer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Indexes {
    /// The change that was made, or that gave the key the value that was read.
    pub change: Option<u64>,
    /// The last entry in the state that answered.
    pub applied: Option<u64>,
}

/// The pending work of a replica. Perform the writes, send the messages, send the answers, then
/// call [`Replica::persisted`].
#[derive(Debug, Default)]
pub struct Output {
    /// The actions that Raft requests.
    pub actions: Actions,
    /// Answers to calls, by token.
    pub answers: Vec<(u64, Answer)>,
    /// Entries applied since the last output.
    pub applied: Vec<Arc<Entry>>,
}

impl Output {
    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        self.actions.is_empty() && self.answers.is_empty() && self.applied.is_empty()
    }
}

/// The stored state cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the snapshot at {index} does not hold a state: {cause}")]
pub struct BadState {
    /// The snapshot's index.
    pub(crate) index: u64,
    /// The decoding error.
    pub(crate) cause: String,
}

/// A read that is waiting until it is safe to serve.
#[derive(Debug)]
enum Read {
    Key(String),
    /// The rest of a range, and what was found before it.
    Scan(Range, Vec<(String, String)>),
    /// A read-only transaction.
    Transaction {
        /// The results of the steps executed so far.
        begun: Transaction,
        /// The remaining steps.
        steps: Vec<Step>,
    },
}

/// How much of its past a replica keeps.
#[derive(Debug, Clone, Copy)]
pub struct Retention {
    /// The number of entries between snapshots.
    pub snapshot_entries: u64,
    /// When sessions are dropped.
    pub sessions: SessionLimits,
}

/// One replica.
#[derive(Debug)]
pub struct Replica {
    raft: Raft,
    kv: Kv,
    timers: Timers,
    bugs: Bugs,
    /// The number of entries between snapshots.
    snapshot_entries: u64,
    sessions: SessionLimits,
    /// The wall-clock time.
    wall_ms: u64,
    /// How many more entries may be applied before the next tick.
    apply_budget: u64,
    /// The snapshot index at startup.
    started_at: u64,
    /// The term in which each index was applied. Only `PositionInOwnTerm` records it.
    applied_in: BTreeMap<u64, u64>,
    /// Confirmed reads as `(token, index)`. Each waits for its index to be applied.
    ready: Vec<(u64, u64)>,
    /// Calls by the index of the entry they wait for, with its term.
    changes: BTreeMap<u64, (u64, u64)>,
    reads: BTreeMap<u64, Read>,
    /// The term in which `changes` and `reads` came in.
    led_term: u64,
    answers: Vec<(u64, Answer)>,
    /// The log indexes of the answers that have them, by token.
    indexes: BTreeMap<u64, Indexes>,
    applied: Vec<Arc<Entry>>,
}

impl Replica {
    /// Creates a replica from the state recovered from its disk.
    ///
    /// # Errors
    /// Fails if the snapshot cannot be decoded.
    pub fn new(
        traces: bool,
        config: Config,
        recovered: Recovered,
        retention: Retention,
        time: Time,
    ) -> Result<Replica, BadState> {
        let bugs = config.bugs;
        // The bug shows when a snapshot covers requests that clients may still repeat.
        const FEW_ENTRIES: u64 = 20;
        let snapshot_entries = match bugs.has(Bug::SnapshotForgetsSessions) {
            true => retention.snapshot_entries.min(FEW_ENTRIES),
            false => retention.snapshot_entries.max(1),
        };
        // Bug: every client that has ever written stays in the state, and in each snapshot.
        let sessions = match bugs.has(Bug::SessionsNeverExpire) {
            true => SessionLimits {
                count_max: usize::MAX,
                idle_ms: u64::MAX,
            },
            false => retention.sessions,
        };
        let mut raft = Raft::new(config, recovered, time);
        if traces {
            raft.start_trace();
        }
        let mut replica = Replica {
            started_at: raft.snapshot_index(),
            applied_in: BTreeMap::new(),
            raft,
            kv: Kv::default().with_limits(sessions),
            timers: Timers::default(),
            bugs,
            snapshot_entries,
            sessions,
            wall_ms: time.wall_ms,
            apply_budget: u64::MAX,
            ready: Vec::new(),
            changes: BTreeMap::new(),
            reads: BTreeMap::new(),
            led_term: 0,
            answers: Vec::new(),
            indexes: BTreeMap::new(),
            applied: Vec::new(),
        };
        replica.settle()?;
        Ok(replica)
    }

    /// Advances the time. Call this before passing any other input to the replica.
    pub fn tick(&mut self, time: Time) {
        self.wall_ms = time.wall_ms;
        self.raft.tick(time);
        // `ReadBeforeApply` needs the state machine to lag, so apply one entry per tick.
        if self.bugs.has(Bug::ReadBeforeApply) {
            self.apply_budget = 1;
        }
        let leads = self.raft.role() == Role::Leader;
        for (id, expiry) in self.timers.due(&self.kv, time.ms, leads, self.bugs) {
            let (session, command) = (None, Command::Lease(id, expiry));
            // If this is refused or lost, the timer runs out again.
            let _ = self
                .raft
                .propose(Payload::Request(Request { session, command }));
        }
        self.give_up_if_deposed();
    }

    /// Handles a message from another node.
    pub fn receive(&mut self, message: Message) {
        self.raft.receive(message);
        // With `CommitPastMatch`, apply immediately. Otherwise the next message in the batch would
        // replace the wrong entries first.
        if self.bugs.has(Bug::CommitPastMatch) {
            self.apply_committed();
        }
        self.give_up_if_deposed();
    }

    /// Handles a client's call. The answer carries the same token.
    pub fn call(&mut self, token: u64, call: Call) {
        let is_read = call.is_read();
        match call {
            Call::Get(key) => self.read(token, Read::Key(key)),
            Call::Scan(range) => self.read(token, Read::Scan(range, Vec::new())),
            Call::Transact(steps, _) if is_read => {
                let begun = Transaction::default();
                self.read(token, Read::Transaction { begun, steps });
            }
            Call::Transact(steps, session) => self.transact(token, steps, session),
            Call::Change(request) => self.change(token, request),
            Call::ChangeMembers(change) => match self.raft.propose_change(change) {
                Ok(Some((index, term))) => self.wait_for(token, index, term),
                Ok(None) => self.answers.push((token, Answer::MembersChanged)),
                Err(ChangeRefused::NotLeader) => self.answer_not_leader(token),
                Err(refused) => self.answers.push((token, Answer::Refused(refused))),
            },
        }
    }

    fn read(&mut self, token: u64, read: Read) {
        // Bug: a follower may not know of writes that were acknowledged long ago.
        let is_local = self.bugs.has(match read {
            Read::Key(_) | Read::Scan(..) => Bug::FollowerRead,
            Read::Transaction { .. } => Bug::StaleSnapshot,
        });
        if is_local {
            self.answer_read(token, read);
        } else if self.raft.read(token).is_ok() {
            self.led_term = self.raft.term();
            self.reads.insert(token, read);
        } else {
            self.answer_not_leader(token);
        }
    }

    fn transact(&mut self, token: u64, steps: Vec<Step>, session: Option<RequestNumber>) {
        let mut transaction = Transaction::default();
        transaction.go_on(steps, &self.kv);
        if transaction.bytes() > TRANSACTION_BYTES_MAX {
            return self.answers.push((token, Answer::TooLarge));
        }
        let command = Command::Commit(transaction);
        self.change(token, Request { session, command });
    }

    fn change(&mut self, token: u64, mut request: Request) {
        // Bug: a write that is in the log already changes the key between this check and the delete.
        if let Command::Swap(swap) = &mut request.command
            && self.bugs.has(Bug::DeleteChecksOutsideLog)
            && swap.is_delete()
            && self.kv.matches(swap)
        {
            swap.expected.clear();
        }
        // Bug: the comparison ignores earlier entries that are not applied yet.
        if let Command::Cas { key, old, .. } = &request.command
            && self.bugs.has(Bug::CasAtPropose)
            && self.raft.role() == Role::Leader
            && self.kv.get(key) != old.as_deref()
        {
            let outcome = Outcome::Swapped(false);
            return self.answers.push((token, Answer::Outcome(outcome)));
        }
        let blind = matches!(
            request.command,
            Command::Put { .. } | Command::Append { .. }
        );
        let Ok((index, term)) = self.raft.propose(Payload::Request(request)) else {
            return self.answer_not_leader(token);
        };
        // Bug: the acknowledged write is lost if this leader fails before a majority has it. Writes
        // whose answer depends on the state still wait for the commit.
        if blind && self.bugs.has(Bug::AckBeforeCommit) {
            self.raft.trace_served_write(index, term);
            let change = Some(index);
            let applied = None;
            self.indexes.insert(token, Indexes { change, applied });
            self.answers.push((token, Answer::Outcome(Outcome::Done)));
        } else {
            self.wait_for(token, index, term);
        }
    }

    fn wait_for(&mut self, token: u64, index: u64, term: u64) {
        self.led_term = term;
        self.changes.insert(index, (term, token));
    }

    /// Finishes a batch of inputs and returns the pending work.
    ///
    /// # Errors
    /// Fails if a received snapshot cannot be decoded.
    pub fn output(&mut self) -> Result<(Output, BTreeMap<u64, Indexes>), BadState> {
        self.raft.flush();
        self.settle()?;
        let output = Output {
            actions: self.raft.take_actions(),
            answers: std::mem::take(&mut self.answers),
            applied: std::mem::take(&mut self.applied),
        };
        Ok((output, std::mem::take(&mut self.indexes)))
    }

    /// Records that the writes of the last output are durable.
    pub fn persisted(&mut self) {
        self.raft.persisted();
        self.give_up_if_deposed();
    }

    /// Returns the Raft state machine.
    pub fn raft(&self) -> &Raft {
        &self.raft
    }

    /// Returns the Raft state machine, so that the caller can trace what it does for it.
    pub fn raft_mut(&mut self) -> &mut Raft {
        &mut self.raft
    }

    /// The state as of the last applied entry.
    pub fn kv(&self) -> &Kv {
        &self.kv
    }

    /// Reads a key from the local state, which may be stale. Also returns its log indexes.
    pub(crate) fn look(&self, key: &str) -> (Answer, Indexes) {
        let change = self.kv.changed_at(key);
        // Bug: reports the key's last change as applied index, ignoring changes to other keys.
        let of_key = change.filter(|_| self.bugs.has(Bug::PositionOfKey));
        let applied = of_key.unwrap_or(self.raft.applied());
        let indexes = self.positions(change, Some(applied));
        (Answer::Value(self.kv.get(key).map(str::to_owned)), indexes)
    }

    /// Converts log indexes to the positions reported to clients.
    fn positions(&self, change: Option<u64>, applied: Option<u64>) -> Indexes {
        const INDEX_BITS: u32 = 40;
        // The position is the index, unless `PositionInOwnTerm` puts a term in the high bits.
        let position = |index| {
            let term = self.applied_in.get(&index).copied().unwrap_or(0);
            term << INDEX_BITS | index
        };
        Indexes {
            change: change.map(position),
            applied: applied.map(position),
        }
    }

    /// Answers a read from the state as it is now.
    #[track_caller]
    fn answer_read(&mut self, token: u64, read: Read) {
        let (answer, indexes) = match read {
            Read::Key(key) => self.look(&key),
            Read::Scan(mut range, mut found) => {
                let mut items = self.kv.scan(&range);
                // Bug: the state may have changed when the next key is read.
                if self.bugs.has(Bug::PagedScan) && items.len() > 1 {
                    (range.from, range.limit) =
                        (format!("{}\0", items[0].0), range.limit.map(|it| it - 1));
                    found.push(items.swap_remove(0));
                    return self.read(token, Read::Scan(range, found));
                }
                found.extend(items);
                (
                    Answer::Items(found),
                    self.positions(None, Some(self.raft.applied())),
                )
            }
            Read::Transaction {
                mut begun,
                mut steps,
            } => {
                // Bug: the state may have changed when the next key is read.
                let later = match self.bugs.has(Bug::FracturedRead) {
                    true => steps.split_off(1.min(steps.len())),
                    false => Vec::new(),
                };
                begun.go_on(steps, &self.kv);
                if !later.is_empty() {
                    let steps = later;
                    return self.read(token, Read::Transaction { begun, steps });
                }
                let indexes = self.positions(None, Some(self.raft.applied()));
                (Answer::Committed(begun.reads), indexes)
            }
        };
        self.raft.trace_served_read(token);
        self.answers.push((token, answer));
        self.indexes.insert(token, indexes);
    }

    /// Applies committed entries and answers the calls that waited for them.
    fn settle(&mut self) -> Result<(), BadState> {
        if let Some(snapshot) = self.raft.take_restored() {
            let kv = Kv::from_bytes(&snapshot.data).map_err(|error| BadState {
                index: snapshot.index,
                cause: error.to_string(),
            })?;
            self.kv = kv.with_limits(self.sessions);
            // The snapshot may cover the entries of pending calls, so their results are unknown.
            let skipped = std::mem::take(&mut self.changes).into_values();
            self.answers
                .extend(skipped.map(|(_, token)| (token, Answer::Unknown)));
        }
        self.apply_committed();
        self.ready.extend(self.raft.take_ready_reads());
        let applied = self.raft.applied();
        // Bug: serves a read once leadership is confirmed, before its index is applied.
        let skips_apply = self.bugs.has(Bug::ReadBeforeApply);
        let ready = self
            .ready
            .extract_if(.., |(_, index)| skips_apply || *index <= applied);
        for (token, _) in ready.collect::<Vec<_>>() {
            if let Some(read) = self.reads.remove(&token) {
                self.answer_read(token, read);
            }
        }
        self.give_up_if_deposed();
        self.take_snapshot_if_due();
        Ok(())
    }

    fn apply_committed(&mut self) {
        while self.apply_budget > 0
            && let Some(entry) = self.raft.next_committed()
        {
            if self.bugs.has(Bug::ReadBeforeApply) {
                self.apply_budget -= 1;
            }
            // Bug: the entry counts as applied from here on, and the state does not have it yet.
            if self.bugs.has(Bug::SnapshotBeforeApply) {
                self.take_snapshot_if_due();
            }
            self.raft.trace_apply(&entry);
            let torn = self
                .bugs
                .has(Bug::SnapshotTearsSwap)
                .then(|| self.half_applied(&entry));
            self.apply(&entry);
            if let Some(Ok(data)) = torn.flatten().map(|kv| kv.to_bytes(self.bugs)) {
                self.raft.compact(data, self.snapshot_entries / 2);
            }
            self.applied.push(entry);
        }
    }

    fn apply(&mut self, entry: &Entry) {
        // Bug: other nodes may apply it in another term.
        if self.bugs.has(Bug::PositionInOwnTerm) {
            self.applied_in.insert(entry.index, self.raft.term());
        }
        let mut indexes = Indexes::default();
        let answer = match &entry.payload {
            Payload::Request(request) => {
                let outcome = self.apply_request(entry, request);
                // Bug: this is the last of the entries that were committed together.
                let done_at = match self.bugs.has(Bug::PositionOfBatch) {
                    true => Some(self.raft.commit()),
                    false => self.kv.done_at(entry.index, request),
                };
                let change = done_at.filter(|_| outcome.is_change());
                indexes = self.positions(change, Some(entry.index));
                match (&request.command, outcome) {
                    (Command::Commit(_), Outcome::Done) => {
                        Answer::Committed(self.kv.reads(request))
                    }
                    _ => Answer::Outcome(outcome),
                }
            }
            Payload::Members(_) => Answer::MembersChanged,
            Payload::Noop => Answer::Unknown,
        };
        let Some((term, token)) = self.changes.remove(&entry.index) else {
            return;
        };
        if term == entry.term {
            self.raft.trace_served_write(entry.index, term);
            self.answers.push((token, answer));
            self.indexes.insert(token, indexes);
        } else {
            self.answers.push((token, Answer::Unknown));
        }
    }

    fn apply_request(&mut self, entry: &Entry, request: &Request) -> Outcome {
        let mut place = Place {
            index: entry.index,
            time_ms: entry.time_ms,
        };
        // Bug: replay skips deduplication, assuming that no waiting client means no retry.
        if self.bugs.has(Bug::ReplayAfterSnapshot) && entry.index <= self.started_at {
            return self.kv.execute(&request.command, place, self.bugs);
        }
        // Bug: sessions expire by this node's wall clock.
        if self.bugs.has(Bug::SessionExpiryByLocalClock) {
            place.time_ms = self.wall_ms;
        }
        self.kv.apply(place, request, self.bugs)
    }

    /// Bug: returns the state that a snapshot sees between the writes of this entry, if one is due.
    fn half_applied(&self, entry: &Entry) -> Option<Kv> {
        let Payload::Request(request) = &entry.payload else {
            return None;
        };
        let mut request = self.is_snapshot_due().then(|| request.clone())?;
        match &mut request.command {
            Command::Swap(swap) if swap.written.len() > 1 => swap.written.truncate(1),
            _ => return None,
        }
        let (index, time_ms, mut kv) = (entry.index, entry.time_ms, self.kv.clone());
        kv.apply(Place { index, time_ms }, &request, self.bugs);
        Some(kv)
    }

    fn is_snapshot_due(&self) -> bool {
        self.raft.applied() >= self.raft.snapshot_index() + self.snapshot_entries
    }

    fn take_snapshot_if_due(&mut self) {
        // With `SnapshotTearsSwap`, a snapshot waits for the entry that it can tear.
        if !self.is_snapshot_due() || self.bugs.has(Bug::SnapshotTearsSwap) {
            return;
        }
        // Encoding plain data into memory does not fail; if it did, the log would be kept and the
        // next entry would try again.
        if let Ok(data) = self.kv.to_bytes(self.bugs) {
            // With `SnapshotForgetsSessions`, reload the snapshot as a restart would, so that every
            // node loses its sessions.
            if self.bugs.has(Bug::SnapshotForgetsSessions)
                && let Ok(kv) = Kv::from_bytes(&data)
            {
                self.kv = kv.with_limits(self.sessions);
            }
            // Some entries stay for followers that are a little behind.
            self.raft.compact(data, self.snapshot_entries / 2);
        }
    }

    fn give_up_if_deposed(&mut self) {
        let leads = self.raft.role() == Role::Leader && self.raft.term() == self.led_term;
        if leads || (self.changes.is_empty() && self.reads.is_empty()) {
            return;
        }
        // Committed calls are answered when applied, so only the rest are uncertain. With
        // `CommitPastMatch` all calls wait, so a deposed leader acknowledges its wrong commits.
        let uncertain = match self.bugs.has(Bug::CommitPastMatch) {
            true => BTreeMap::new(),
            false => self.changes.split_off(&(self.raft.commit() + 1)),
        };
        let lost = uncertain
            .into_values()
            .map(|(_, token)| (token, Answer::Unknown));
        self.answers.extend(lost);
        let leader = self.leader_address();
        self.ready.clear();
        for token in std::mem::take(&mut self.reads).into_keys() {
            self.answers
                .push((token, Answer::NotLeader(leader.clone())));
        }
    }

    fn answer_not_leader(&mut self, token: u64) {
        let leader = self.leader_address();
        self.answers.push((token, Answer::NotLeader(leader)));
    }

    fn leader_address(&self) -> Option<(Name, IpAddr)> {
        let leader = self
            .raft
            .leader()
            .filter(|_| self.raft.role() != Role::Leader)?;
        let member = self.raft.members().get(leader)?;
        Some((Arc::clone(leader), member.address))
    }
}
