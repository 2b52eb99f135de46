//! Describes each step as a line of Whitewater's Raft trace. The caller writes the lines out.

use std::fmt::{self, Display, Write as _, from_fn};
use std::panic::Location;
use std::sync::Arc;

use serde_json::json;

use super::{Body, Entry, HardState, Members, Message, Payload, Raft, Reads, Role, Snapshot};

const HASHES_AT_BOOT_MAX: usize = 20_000;

#[derive(Debug, Default)]
pub(super) struct Trace {
    lines: String,
    /// How every line begins.
    prefix: String,
    seq: u64,
    role: Option<(Role, u64)>,
    commit: u64,
}

impl Raft {
    /// Begins to trace. Call this before anything else.
    pub fn start_trace(&mut self) {
        let prefix = format!(r#"{{"node":{},"seq":"#, quoted(&self.config.name));
        self.trace = Some(Trace {
            prefix,
            commit: self.snapshot_index(),
            ..Trace::default()
        });
        let snapshot = self
            .snapshot
            .as_deref()
            .map_or_else(|| entry_id((0, 0)).to_string(), snapshot);
        let (state, founders) = (
            hard_state(&self.hard_state),
            members(&self.members_at_start),
        );
        let log = self.log.tail(self.log.start().0 + 1);
        // A line has a limit, and the checker compares only the newest hashes.
        let (old, new) = log.split_at(log.len().saturating_sub(HASHES_AT_BOOT_MAX));
        let old = old.iter().enumerate().filter(|(at, entry)| {
            is_bound(old, *at) || matches!(entry.payload, Payload::Members(_))
        });
        let log = Vec::from_iter(old.map(|(_, entry)| entry).chain(new).cloned());
        self.emit(
            "boot",
            format_args!(
                r#","version":1,"complete":true{state},"members":{founders},"snapshot":{snapshot},"entries":[{}]"#,
                entries(&log)
            ),
        );
        self.emit("restore", format_args!(r#","snapshot":{snapshot}"#));
        self.trace_role();
        self.trace_commit();
    }

    /// Passes on the lines since the last call. They must be written before the node acts on them.
    pub fn flush_trace(&mut self, write: impl FnOnce(&str)) {
        if let Some(trace) = self.trace.as_mut().filter(|trace| !trace.lines.is_empty()) {
            write(&trace.lines);
            trace.lines.clear();
        }
    }

    #[track_caller]
    fn emit(&mut self, event: &str, fields: fmt::Arguments<'_>) {
        let Some(Trace {
            lines, prefix, seq, ..
        }) = &mut self.trace
        else {
            return;
        };
        *seq += 1;
        let caller = Location::caller();
        let file = caller.file().rsplit(['/', '\\']).next().unwrap_or_default();
        // Writing to a string does not fail.
        let _ = writeln!(
            lines,
            r#"{prefix}{seq},"event":"{event}"{fields},"at":"{file}:{}"}}"#,
            caller.line()
        );
    }

    #[track_caller]
    pub(super) fn trace_role(&mut self) {
        let (role, term) = (self.role, self.term());
        if self
            .trace
            .as_mut()
            .is_some_and(|trace| trace.role.replace((role, term)) != Some((role, term)))
        {
            let role = match role {
                Role::Follower => "follower",
                Role::PreCandidate => "pre_candidate",
                Role::Candidate => "candidate",
                Role::Leader => "leader",
            };
            self.emit("role", format_args!(r#","role":"{role}","term":{term}"#));
        }
    }

    #[track_caller]
    pub(super) fn trace_commit(&mut self) {
        let commit = self.commit;
        if self
            .trace
            .as_mut()
            .is_some_and(|trace| std::mem::replace(&mut trace.commit, commit) < commit)
        {
            self.emit("commit", format_args!(r#","index":{commit}"#));
        }
    }

    #[track_caller]
    pub(super) fn trace_hard_state(&mut self) {
        let state = hard_state(&self.hard_state);
        self.emit("write", format_args!("{state}"));
    }

    #[track_caller]
    pub(super) fn trace_entries(&mut self, appended: &[Arc<Entry>]) {
        self.emit(
            "write",
            format_args!(r#","entries":[{}]"#, entries(appended)),
        );
    }

    #[track_caller]
    pub(super) fn trace_truncation(&mut self, index: u64) {
        self.emit("write", format_args!(r#","truncate":{index}"#));
    }

    /// The log is written anew with each snapshot.
    #[track_caller]
    pub(super) fn trace_snapshot(&mut self) {
        let Some(stored) = self.snapshot.as_deref().map(snapshot) else {
            return;
        };
        let start = self.log.start().0;
        let rest = String::from_iter(
            (self.log.last_index() == start).then(|| format!(r#","truncate":{}"#, start + 1)),
        );
        self.emit(
            "write",
            format_args!(r#","snapshot":{stored},"compact":{start}{rest}"#),
        );
    }

    #[track_caller]
    pub(super) fn trace_restore(&mut self, restored: &Snapshot) {
        self.emit(
            "restore",
            format_args!(r#","snapshot":{}"#, snapshot(restored)),
        );
    }

    /// Traces that all writes so far are durable.
    #[track_caller]
    pub fn trace_sync(&mut self) {
        self.emit("synced", format_args!(""));
    }

    /// Traces messages that are about to leave.
    #[track_caller]
    pub fn trace_sends(&mut self, messages: &[Message]) {
        for message in messages {
            self.trace_message("send", &message.to, message);
        }
    }

    #[track_caller]
    pub(super) fn trace_message(&mut self, event: &str, peer: &str, message: &Message) {
        let body = from_fn(|f| match &message.body {
            Body::PreVote { .. } | Body::PreVoteReply { .. } => {
                f.write_str(r#""other","note":"pre-vote""#)
            }
            Body::Vote { last } => write!(f, r#""vote","last":{}"#, entry_id(*last)),
            Body::VoteReply { granted } => write!(f, r#""vote_reply","granted":{granted}"#),
            Body::Append {
                previous,
                entries,
                commit,
                ..
            } => {
                write!(
                    f,
                    r#""append","previous":{},"commit":{commit},"entries":["#,
                    entry_id(*previous)
                )?;
                for (at, entry) in entries
                    .iter()
                    .enumerate()
                    .filter(|(at, _)| is_bound(entries, *at))
                {
                    write!(f, "{}{}", comma(at), entry_id((entry.index, entry.term)))?;
                }
                f.write_str("]")
            }
            Body::Install { last, .. } => write!(f, r#""snapshot","last":{}"#, entry_id(*last)),
            Body::AppendReply {
                result: Ok(index), ..
            }
            | Body::InstallReply {
                index,
                received: None,
                ..
            } => write!(f, r#""append_reply","matched":{index}"#),
            Body::AppendReply { .. } | Body::InstallReply { .. } => {
                f.write_str(r#""append_reply""#)
            }
        });
        let id = from_fn(|f| match message.body {
            Body::Append { round, .. }
            | Body::AppendReply { round, .. }
            | Body::Install { round, .. }
            | Body::InstallReply { round, .. }
                if round > 0 =>
            {
                write!(f, r#","id":{round}"#)
            }
            _ => Ok(()),
        });
        self.emit(
            event,
            format_args!(
                r#","peer":{},"term":{},"kind":{body}{id}"#,
                quoted(peer),
                message.term
            ),
        );
    }

    #[track_caller]
    pub(crate) fn trace_apply(&mut self, entry: &Entry) {
        self.emit("apply", format_args!(",{}", hashed(entry)));
    }

    /// Traces the arrival of a read. With leases, it must be written before the clock is read.
    #[track_caller]
    pub fn trace_read(&mut self, token: u64) {
        let uses_read_index = self.config.reads == Reads::ReadIndex;
        self.emit(
            "read",
            format_args!(r#","id":{token},"read_index":{uses_read_index}"#),
        );
    }

    #[track_caller]
    pub(crate) fn trace_served_read(&mut self, token: u64) {
        let index = self.handed_out;
        self.emit("serve", format_args!(r#","id":{token},"index":{index}"#));
    }

    #[track_caller]
    pub(crate) fn trace_served_write(&mut self, index: u64, term: u64) {
        self.emit("serve", format_args!(r#","index":{index},"term":{term}"#));
    }
}

/// Whether an entry is the first or last of its term. A trace may leave out the others.
fn is_bound(entries: &[Arc<Entry>], at: usize) -> bool {
    at == 0
        || entries
            .get(at + 1)
            .is_none_or(|next| next.term != entries[at - 1].term)
}

fn comma(position: usize) -> &'static str {
    if position == 0 { "" } else { "," }
}

fn quoted(name: &str) -> impl Display {
    from_fn(move |f| json!(name).fmt(f))
}

fn entry_id((index, term): (u64, u64)) -> impl Display {
    from_fn(move |f| write!(f, r#"{{"index":{index},"term":{term}}}"#))
}

fn hashed(entry: &Entry) -> impl Display {
    from_fn(move |f| {
        let mut bytes = Vec::with_capacity(128);
        let hash = postcard::to_extend(entry, &mut bytes).map_or(0, |()| crc32fast::hash(&bytes));
        write!(
            f,
            r#""index":{},"term":{},"hash":{hash}"#,
            entry.index, entry.term
        )
    })
}

fn entries(entries: &[Arc<Entry>]) -> impl Display {
    from_fn(move |f| {
        entries
            .iter()
            .enumerate()
            .try_for_each(|(at, entry)| match &entry.payload {
                Payload::Members(new) => write!(
                    f,
                    r#"{}{{{},"members":{}}}"#,
                    comma(at),
                    hashed(entry),
                    members(new)
                ),
                _ => write!(f, "{}{{{}}}", comma(at), hashed(entry)),
            })
    })
}

fn members(members: &Members) -> serde_json::Value {
    let (learners, voters): (Vec<_>, Vec<_>) =
        members.keys().partition(|name| members[*name].learner);
    json!({ "voters": voters, "learners": learners })
}

fn snapshot(snapshot: &Snapshot) -> String {
    json!({ "index": snapshot.index, "term": snapshot.term, "members": members(&snapshot.members) })
        .to_string()
}

fn hard_state(state: &HardState) -> String {
    format!(r#","term":{},"vote":{}"#, state.term, json!(state.vote))
}
