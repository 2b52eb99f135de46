//! Translates the trace that etcd's raft writes with the build tag `with_tla` (`state_trace.go`).
//!
//! Each line has its node's term, vote, role, commit index and voters. It has no terms of entries,
//! no syncs and no state machine. A reply is traced when it is queued, before the write that it waits for.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use histories::envelope::{Datum, Entry};
use serde::Deserialize;

use super::event::{
    Action, EntryId, Event, Evidence, Id, Message, MessageType, Place, Role, Write,
};
use super::findings::Summary;
use super::members::Members;
use super::parse::NUMBER_MAX;
use super::rule::Rule;

/// More than the checker follows in all groups of a usual trace.
const NODES_MAX: usize = 100_000;
const NO_VOTE: &str = "0";

#[derive(Deserialize)]
struct Line {
    name: Name,
    nid: Id,
    state: State,
    role: StateType,
    log: u64,
    conf: [Option<Vec<Id>>; 2],
    msg: Option<Sent>,
}

#[derive(Deserialize, PartialEq, Eq)]
enum Name {
    InitState,
    BecomeCandidate,
    BecomeFollower,
    BecomeLeader,
    Commit,
    Replicate,
    ChangeConf,
    ApplyConfChange,
    Ready,
    #[serde(alias = "SendAppendEntriesResponse", alias = "SendRequestVoteRequest")]
    #[serde(
        alias = "SendRequestVoteResponse",
        alias = "SendSnapshot",
        rename = "SendAppendEntriesRequest"
    )]
    Send,
    #[serde(
        alias = "ReceiveAppendEntriesResponse",
        alias = "ReceiveRequestVoteRequest"
    )]
    #[serde(
        alias = "ReceiveRequestVoteResponse",
        alias = "ReceiveSnapshot",
        rename = "ReceiveAppendEntriesRequest"
    )]
    Receive,
}

#[derive(Deserialize)]
struct State {
    term: u64,
    vote: Id,
    commit: u64,
}

#[derive(Deserialize)]
enum StateType {
    #[serde(rename = "StateFollower")]
    Follower,
    #[serde(rename = "StatePreCandidate")]
    PreCandidate,
    #[serde(rename = "StateCandidate")]
    Candidate,
    #[serde(rename = "StateLeader")]
    Leader,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Sent {
    r#type: String,
    term: u64,
    from: Id,
    to: Id,
    log_term: u64,
    index: u64,
    reject: bool,
}

/// What the lines of one node have shown.
#[derive(Debug, Default)]
struct Shown {
    /// Between `InitState` and `BecomeFollower`, its state is not loaded yet.
    is_starting: bool,
    ballot: (u64, Option<Id>),
    role: Option<(Role, u64)>,
    members: Option<Arc<Members>>,
    commit: u64,
    /// Its last index when it was elected.
    inherited: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Etcd {
    /// By group and name.
    nodes: BTreeMap<(Option<Id>, Id), Shown>,
    /// The first start that found less than its node had traced.
    forgetful_start: Option<Place>,
}

pub(super) fn is_event(entry: &Entry) -> bool {
    entry.field("nid").is_some() && entry.field("state").and_then(Datum::members).is_some()
}

impl Etcd {
    pub(crate) fn translate(
        &mut self,
        entry: &Entry,
        group: Option<Id>,
        place: Place,
        written_ns: Option<RangeInclusive<u64>>,
    ) -> Result<Vec<Evidence>, String> {
        let mut fields = entry.fields.clone();
        // An outer `name` is the logger's.
        fields.extend(
            entry
                .labels
                .iter()
                .rfind(|(name, _)| name == "name")
                .cloned(),
        );
        let line: Line = serde_json::from_str(&Datum::Map(fields).to_string())
            .map_err(|error| format!("it is no event that etcd's raft 3.7 writes: {error}"))?;
        let of_message = line
            .msg
            .iter()
            .flat_map(|sent| [sent.term, sent.log_term, sent.index]);
        if of_message
            .chain([line.state.term, line.state.commit])
            .any(|number| number > NUMBER_MAX)
        {
            return Err("a number is above 2^62".to_owned());
        }
        if self.nodes.len() > NODES_MAX {
            return Err(format!("a trace may have at most {NODES_MAX} nodes"));
        }
        let group = entry
            .field("group")
            .and_then(Datum::word)
            .map(|name| Id(name.into()))
            .or(group);
        let shown = self
            .nodes
            .entry((group.clone(), line.nid.clone()))
            .or_default();
        let actions = shown.follow(&line);
        if matches!(actions.first(), Some(Action::Boot { is_fresh: true, .. })) {
            self.forgetful_start.get_or_insert(place);
        }
        let (earliest_ns, latest_ns) = written_ns.map(RangeInclusive::into_inner).unzip();
        let events = actions.into_iter().map(|action| Event {
            node: line.nid.clone(),
            group: group.clone(),
            seq: None,
            action,
            earliest_ns,
            latest_ns,
            location: None,
            note: None,
            place,
            omits_zeros: false,
        });
        Ok(events.map(Arc::new).collect())
    }

    /// Returns what the trace lacks to judge a rule, although it has that rule's events.
    pub(crate) fn lack(&self, rule: Rule) -> Option<String> {
        let spans_starts = matches!(rule, Rule::MonotonicTerms | Rule::OneVotePerTerm);
        (spans_starts && self.forgetful_start.is_some()).then(|| "`synced`".to_owned())
    }

    /// Says what this trace cannot show. `at` puts a text at a place.
    pub(crate) fn describe(&self, summary: &mut Summary, at: impl Fn(Place, &str) -> String) {
        summary.remarks.extend((!self.nodes.is_empty()).then(|| {
            "read as the trace of etcd's raft with the tag `with_tla`, which shows no syncs, no terms of \
             entries and no state machine (hint: the adapter for etcd's raft traces them)"
                .to_owned()
        }));
        summary.remarks.extend(self.forgetful_start.map(|place| {
            at(place, "the node starts without its last term or vote, and this trace does not show whether it had relied on them")
        }));
    }
}

impl Shown {
    fn follow(&mut self, line: &Line) -> Vec<Action> {
        let (term, mut actions) = (line.state.term, Vec::new());
        let vote = Some(line.state.vote.clone()).filter(|vote| vote.0 != NO_VOTE);
        self.is_starting |= line.name == Name::InitState;
        if self.is_starting && line.name != Name::BecomeFollower {
            return actions;
        }
        if self.is_starting {
            actions.push(self.boot((term, vote.clone()), line.state.commit));
        }
        let [voters, outgoing] = line
            .conf
            .clone()
            .map(|voters| voters.into_iter().flatten().collect());
        let members = Members {
            voters,
            outgoing,
            learners: Default::default(),
        };
        if self.members.as_deref() != Some(&members) {
            actions.push(Action::Members(self.members.insert(members.into()).clone()));
        }
        let sent = line.msg.as_ref().filter(|_| line.name == Name::Send);
        // The library notes a vote only after it has queued the reply.
        let granted =
            sent.filter(|sent| sent.r#type == "MsgVoteResp" && !sent.reject && sent.term == term);
        let ballot = (term, vote.or(granted.map(|sent| sent.to.clone())));
        if self.ballot != ballot {
            self.ballot = ballot;
            actions.push(Action::Write(self.written_ballot()));
        }
        let role = match line.role {
            StateType::Follower => Role::Follower,
            StateType::PreCandidate => Role::PreCandidate,
            StateType::Candidate => Role::Candidate,
            StateType::Leader => Role::Leader,
        };
        if self.role.replace((role, term)) != Some((role, term)) {
            self.inherited = (line.name == Name::BecomeLeader).then_some(line.log);
            actions.push(Action::Role { role, term });
        }
        let index = line.state.commit;
        if std::mem::replace(&mut self.commit, index) < index && line.name == Name::Commit {
            let is_own = self.inherited.is_some_and(|inherited| index > inherited);
            actions.push(Action::Count {
                index,
                term: is_own.then_some(term),
            });
        }
        actions.extend(line.msg.as_ref().and_then(|sent| message(line, sent)));
        actions
    }

    /// A term or vote that is gone may never have left the node. Then that counts as a new one.
    fn boot(&mut self, ballot: (u64, Option<Id>), commit: u64) -> Action {
        let (term, vote) = &self.ballot;
        let is_fresh = ballot.0 < *term || ballot.0 == *term && vote.is_some() && ballot.1 != *vote;
        *self = Shown {
            ballot,
            commit,
            ..Shown::default()
        };
        Action::Boot {
            recovered: self.written_ballot().into(),
            members: None,
            commit: 0,
            is_fresh,
            is_complete: false,
        }
    }

    fn written_ballot(&self) -> Write {
        Write {
            term: Some(self.ballot.0),
            vote: self.ballot.1.clone(),
            ..Write::default()
        }
    }
}

/// Returns the messages that can be judged without a log. One to the node itself is none.
fn message(line: &Line, sent: &Sent) -> Option<Action> {
    let is_sent = line.name == Name::Send;
    let peer =
        Some(if is_sent { &sent.to } else { &sent.from }).filter(|peer| **peer != line.nid)?;
    let of_kind = |kind| Message::new(kind, peer.clone(), sent.term);
    let message = match &*sent.r#type {
        "MsgVote" => Message {
            anchor: Some(EntryId {
                term: sent.log_term,
                index: sent.index,
            }),
            ..of_kind(MessageType::Vote)
        },
        "MsgVoteResp" => Message {
            granted: !sent.reject,
            ..of_kind(MessageType::VoteReply)
        },
        "MsgAppResp" if !is_sent && !sent.reject => Message {
            matched: sent.index,
            ..of_kind(MessageType::AppendReply)
        },
        _ => return None,
    };
    Some(if is_sent {
        Action::Send(message)
    } else {
        Action::Receive(message)
    })
}
