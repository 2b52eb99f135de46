//! What a node may write to its log (Raft §5.3).

use super::{RECENT_TERMS_MAX, Step, Suspicion};
use crate::raft::event::{Action, Entry, EntryId, Message, MessageType, Write};
use crate::raft::node::{Heard, of_term};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Boot, Complete, ReceiveAppend};

impl Step<'_> {
    pub(super) fn hear_leader(&mut self, request: &Message) {
        let process = &mut self.node.process;
        if request.term < process.term.value {
            process.stale_request = Some(self.event.clone());
            if let Some(id) = &request.id {
                process.stale_requests.note(id, request.term);
            }
            // What a leader has committed stays so, and every later leader has it.
            for (_, heard) in process.leaders.range_mut(request.term..) {
                heard.commit.raise(request.commit, self.event);
            }
            // After a restart no leader has been heard, but the request shows how far the logs match.
            let log = &self.node.disk.written.log;
            for shared in request.named_entries().filter(|entry| log.holds(*entry)) {
                process.stale_commit = process.stale_commit.max(shared.index.min(request.commit));
            }
            return;
        }
        if let Some((&term, previous)) = process
            .leaders
            .iter_mut()
            .next_back()
            .filter(|(term, _)| **term < request.term)
        {
            let log = &self.node.disk.written.log;
            let own = log
                .spans()
                .iter()
                .rfind(|span| span.term == term)
                .map(|span| span.last);
            let compared = previous
                .log
                .bounds(1, log.last().index)
                .filter(|entry| log.holds(*entry))
                .map(|entry| entry.index);
            let shared = log
                .bounds(process.commit.value, u64::MAX)
                .filter(|entry| previous.log.holds(*entry))
                .map(|entry| entry.index);
            previous.matched_at_end = compared
                .chain(shared)
                .chain(own)
                .chain([process.commit.value])
                .max();
        }
        let heard = of_term(&mut process.leaders, request.term, RECENT_TERMS_MAX);
        heard.leader.clone_from(&request.peer);
        request
            .named_entries()
            .for_each(|entry| heard.log.learn(entry));
        if let Some(id) = &request.id {
            heard.requests.note(id, request.term);
        }
        heard.commit.raise(request.commit, self.event);
        if request.anchor.is_some() {
            heard.request = Some(self.event.clone());
        }
        if request.kind == MessageType::Snapshot {
            heard.snapshot = heard.snapshot.max(request.anchor);
        }
    }

    pub(super) fn check_log_write(&mut self, write: &Write) {
        let (written, process) = (&self.node.disk.written, &self.node.process);
        let replaces_log = write
            .snapshot
            .as_ref()
            .is_some_and(|snapshot| written.log.lacks(snapshot.id()));
        let removed = written.removed_by(write).filter(|_| !replaces_log);
        let mut added = write
            .entries
            .iter()
            .map(Entry::id)
            .filter(|entry| entry.index > written.snapshot && written.log.lacks(*entry));
        let (first_added, last_added) = (added.clone().next(), added.clone().next_back());
        let is_deposed = write
            .entries
            .last()
            .is_some_and(|entry| entry.term > process.term.value)
            || process.has_left(process.term.value);
        let is_bootstrap = self.is_bootstrap(write);
        let suspicions = [
            self.removal_by_leader(removed.or(first_added), removed.is_some())
                .filter(|_| !is_deposed),
            added
                .find_map(|entry| self.unauthorized(entry))
                .filter(|_| !is_bootstrap),
            last_added.and_then(|entry| self.append_for_old_term(entry)),
            first_added
                .filter(|_| !replaces_log)
                .and_then(|entry| self.append_onto_mismatch(entry)),
            removed.and_then(|entry| self.needless_truncation(entry)),
            removed.and_then(|entry| self.removal_of_committed(entry)),
            first_added
                .filter(|_| !replaces_log)
                .and_then(|entry| self.falling_term(entry)),
            self.hole(write),
        ];
        suspicions
            .into_iter()
            .for_each(|suspicion| self.suspect(suspicion));
        let Some(last) = last_added else { return };
        match self.node.process.leaderships.get_mut(&last.term) {
            Some(leadership) => first_added
                .into_iter()
                .chain([last])
                .for_each(|entry| leadership.log.learn(entry)),
            None if is_bootstrap => self.node.bootstrapped = last,
            None => {}
        }
    }

    /// Each founder may write the first entries by itself. A complete trace shows them to be configurations.
    fn is_bootstrap(&self, write: &Write) -> bool {
        let may_be_first = |entry: &Entry| {
            let is_marked =
                (entry.change || entry.members.is_some()) && self.node.process.term.value <= 1;
            entry.term <= 1 && (is_marked || !self.node.traced.has(Complete))
        };
        self.node.process.leaders.is_empty() && write.entries.iter().all(may_be_first)
    }

    /// The write of a batch may be traced after a later term, but not after a vote has left the node.
    fn append_for_old_term(&self, entry: EntryId) -> Option<Suspicion> {
        let process = &self.node.process;
        if self.node.voted_term.value <= entry.term {
            return None;
        }
        if let Some(leadership) = process
            .leaderships
            .get(&entry.term)
            .filter(|leadership| leadership.log.lacks(entry))
        {
            return Some(
                self.entry_behind_vote(entry, entry.term, "went on as the leader")?
                    .citing(&leadership.elected.event),
            );
        }
        let (term, heard) = process
            .leaders
            .iter()
            .rfind(|(_, heard)| heard.log.holds(entry))?;
        Some(
            self.entry_behind_vote(entry, *term, "accepted entries from the leader")?
                .also_needing(ReceiveAppend)
                .citing(&heard.request),
        )
    }

    /// No leader's log has an entry after one of a later term.
    fn falling_term(&self, entry: EntryId) -> Option<Suspicion> {
        let previous = self.node.disk.written.log.get(entry.index - 1)?;
        (previous.term > entry.term).then(|| {
            Suspicion::of(
                Rule::OnlyLeaderAppends,
                "appended an entry after one of a later term",
            )
            .needing(&[Boot])
            .citing(&self.node.process.last_log_write)
            .but(format!("it follows {previous}"))
        })
    }

    fn hole(&self, write: &Write) -> Option<Suspicion> {
        let last = self
            .node
            .disk
            .written
            .log
            .last()
            .index
            .max(write.snapshot.as_ref().map_or(0, |snapshot| snapshot.index));
        let first = write
            .entries
            .first()
            .filter(|first| first.index > last + 1)?
            .index;
        Some(match &self.node.process.last_failure {
            Some(failure) => Suspicion::of(
                Rule::ConsistencyCheck,
                "left a hole in its log after a failed write",
            )
            .needing(&[Boot])
            .citing([failure])
            .but(format!("its log ends at index {last}")),
            None => self.untraced_or(Rule::ConsistencyCheck, "left a hole in its log", format!(
                "writes index {first}, but its traced log ends at index {last} (hint: trace every write and snapshot, and the entries in `boot`)"
            )),
        })
    }

    /// Figure 3: a leader never overwrites or deletes entries. After a failed write, that matters
    /// for those that it has sent.
    fn removal_by_leader(
        &self,
        first_changed: Option<EntryId>,
        is_in_log: bool,
    ) -> Option<Suspicion> {
        let (process, index) = (&self.node.process, first_changed?.index);
        let leadership = process.leading()?;
        let was_sent = index <= leadership.sent.value;
        (is_in_log || was_sent).then(|| {
            Suspicion::of(
                Rule::LeaderAppendOnly,
                format!("removed index {index} from its own log while it led"),
            )
            .citing(&leadership.elected.event)
            .citing(&process.last_log_write)
            .citing(leadership.sent.event.iter().filter(|_| was_sent))
            .citing(&process.last_failure)
        })
    }

    /// An entry is made by the leader of its term, and copied from a current leader.
    fn unauthorized(&self, entry: EntryId) -> Option<Suspicion> {
        let process = &self.node.process;
        // Unless the trace is complete, a write may show only after the term has changed again.
        let since = process.term.value * u64::from(self.node.traced.has(Complete));

        let is_own = entry.term >= since && process.leaderships.contains_key(&entry.term);
        if is_own
            || process
                .leaders
                .range(since..)
                .rev()
                .any(|(_, heard)| heard.log.holds(entry))
        {
            return None;
        }
        let from_old_leader = self.stale_request_accepted(|request| {
            request.entries.iter().any(|sent| sent.id() == entry)
        });
        Some(from_old_leader.unwrap_or_else(|| {
            Suspicion::of(
                Rule::OnlyLeaderAppends,
                "appended an entry that no current leader had sent it",
            )
            .citing(&process.role_term.event)
            .citing(
                self.newest_leader()
                    .and_then(|heard| heard.request.as_ref()),
            )
            .but(format!(
                "it does not lead term {}, and no current leader has sent index {} of it",
                entry.term, entry.index
            ))
        }))
    }

    pub(super) fn newest_leader(&self) -> Option<&Heard> {
        self.node.process.leaders.values().next_back()
    }

    /// §5.1: a request with a stale term is rejected.
    pub(super) fn stale_request_accepted(
        &self,
        is_answered: impl Fn(&Message) -> bool,
    ) -> Option<Suspicion> {
        let (term, event) = (
            &self.node.process.term,
            self.node.process.stale_request.as_ref()?,
        );
        let Action::Receive(request) = &event.action else {
            return None;
        };
        is_answered(request).then(|| {
            let deed = format!(
                "accepted entries from the leader of term {} when it was in term {}",
                request.term, term.value
            );
            Suspicion::of(Rule::RejectOldTerm, deed)
                .needing(&[Boot])
                .citing(&term.event)
                .citing([event])
        })
    }

    /// Returns the first entry of a leader up to `last` for which this log has another.
    pub(super) fn mismatch(&self, heard: &Heard, last: u64) -> Option<(EntryId, EntryId)> {
        let written = &self.node.disk.written;
        let mut theirs = heard
            .log
            .bounds(written.snapshot + 1, last.min(written.log.last().index));
        theirs.find_map(|theirs| {
            Some((
                written.log.get(theirs.index).filter(|own| *own != theirs)?,
                theirs,
            ))
        })
    }

    /// §5.3: a follower refuses entries unless it has the one before them.
    fn append_onto_mismatch(&self, first: EntryId) -> Option<Suspicion> {
        let heard = self
            .node
            .process
            .leaders
            .values()
            .rev()
            .find(|heard| heard.log.holds(first))?;
        let (own, theirs) = self
            .node
            .disk
            .written
            .log
            .get(first.index - 1)
            .zip(heard.log.get(first.index - 1))?;
        (own != theirs).then(|| {
            Suspicion::of(
                Rule::ConsistencyCheck,
                "appended entries after one that differs from the leader's",
            )
            .needing(&[Boot])
            .citing(&self.node.process.last_log_write)
            .citing(&heard.request)
            .but(format!(
                "it has {own}, where the leader has term {}",
                theirs.term
            ))
        })
    }

    /// §5.3: a follower removes entries only from a conflict on. An old request may arrive late.
    fn needless_truncation(&self, removed: EntryId) -> Option<Suspicion> {
        let (process, log) = (&self.node.process, &self.node.disk.written.log);
        let conflicts = |heard: &Heard| {
            heard.log.rival_of(removed).is_some()
                || self.mismatch(heard, removed.index).is_some()
                || heard.snapshot.is_some_and(|snapshot| log.lacks(snapshot))
        };
        (!process
            .leaders
            .range(log.last().term..)
            .any(|(_, heard)| conflicts(heard)))
        .then(|| {
            Suspicion::of(
                Rule::TruncateOnConflict,
                "removed entries that did not conflict with the leader's",
            )
            .citing(&process.last_log_write)
            .citing(
                self.newest_leader()
                    .and_then(|heard| heard.request.as_ref()),
            )
            .but(format!("no request contradicts {removed}"))
        })
    }

    fn removal_of_committed(&self, removed: EntryId) -> Option<Suspicion> {
        let commit = &self.node.process.commit;
        (removed.index <= commit.value).then(|| {
            Suspicion::of(
                Rule::KeepCommitted,
                format!("removed {removed}, which it had committed"),
            )
            .citing(&commit.event)
        })
    }
}
