//! Raft's invariants as assertions, as far as one node can see them (paper, figure 3).
//!
//! They watch the node from outside, before and after each input, so no bug can switch them off.

use std::collections::BTreeMap;

use serde_json::json;

use crate::raft::{Body, Message, Name, Raft, Role};
use crate::sdk::Sdk;

const TERM_GROWS: &str = "the term never goes back";
const COMMIT_GROWS: &str = "the commit index never goes back";
const IN_ORDER: &str = "a node applies only what it has committed, and commits only what it has";
const COMMITTED_STAYS: &str = "a committed entry is never replaced";
const APPEND_ONLY: &str = "a leader only appends to its log";
const OWN_TERM: &str = "a leader commits only by an entry of its own term";
const ONE_LEADER: &str = "a term has one leader";
const COMPLETE: &str = "a leader has every committed entry";
const ONE_VOTE: &str = "a node votes for one candidate in a term";
const UP_TO_DATE: &str = "a vote goes only to a log that is up to date";

const LEADS: &str = "a node becomes the leader";
const DEPOSED: &str = "a leader steps down";
const REPLACES: &str = "a follower replaces entries";
const INSTALLS: &str = "a node skips entries by a snapshot";
const RECOVERS: &str = "a node starts from a snapshot";
const REFUSES: &str = "a vote is refused to a log that is behind";

/// What a node was when it was last seen.
#[derive(Debug, Clone, Copy, serde::Serialize)]
struct State {
    term: u64,
    leads: bool,
    /// Each as index and term.
    last: (u64, u64),
    commit: (u64, Option<u64>),
    applied: u64,
}

impl State {
    fn of(raft: &Raft) -> Self {
        State {
            term: raft.term(),
            leads: raft.role() == Role::Leader,
            last: raft.log().last(),
            commit: (raft.commit(), raft.log().term_at(raft.commit())),
            applied: raft.applied(),
        }
    }
}

/// The assertions of one node.
#[derive(Debug)]
pub(crate) struct Invariants {
    sdk: Sdk,
    before: State,
    /// The latest term with a known leader, and that leader.
    led: Option<(u64, Name)>,
    /// The same for this node's vote.
    voted: Option<(u64, Name)>,
    /// Each candidate's latest term, and whether its log was behind at all its requests in it.
    behind: BTreeMap<Name, (u64, bool)>,
}

impl Invariants {
    pub(crate) fn new(raft: &Raft) -> Self {
        let mut sdk = Sdk::open();
        // An assertion that never runs is seen only if it was declared.
        sdk.declare_sometimes(&[LEADS, DEPOSED, REPLACES, INSTALLS, RECOVERS, REFUSES]);
        sdk.sometimes(raft.snapshot_index() > 0, RECOVERS);
        Invariants {
            sdk,
            before: State::of(raft),
            led: None,
            voted: None,
            behind: BTreeMap::new(),
        }
    }

    /// Compares the node with what it was at the last call.
    pub(crate) fn observe(&mut self, raft: &Raft) {
        let (sdk, log, now) = (&mut self.sdk, raft.log(), State::of(raft));
        let before = std::mem::replace(&mut self.before, now);
        let details = || json!({ "before": before, "now": now });
        let still_has = |index, term| index < log.start().0 || log.term_at(index) == term;
        let led_throughout = before.leads && now.leads && before.term == now.term;
        sdk.always(now.term >= before.term, TERM_GROWS, details);
        sdk.always(now.commit.0 >= before.commit.0, COMMIT_GROWS, details);
        sdk.always(
            now.applied <= now.commit.0 && now.commit.0 <= now.last.0,
            IN_ORDER,
            details,
        );
        sdk.always(
            still_has(before.commit.0, before.commit.1),
            COMMITTED_STAYS,
            details,
        );
        let has_last = still_has(before.last.0, Some(before.last.1));
        if led_throughout {
            sdk.always(has_last, APPEND_ONLY, details);
        }
        if led_throughout && now.commit.0 > before.commit.0 {
            sdk.always(now.commit.1 == Some(now.term), OWN_TERM, details);
        }
        sdk.sometimes(now.leads && !before.leads, LEADS);
        sdk.sometimes(before.leads && !now.leads, DEPOSED);
        sdk.sometimes(!has_last, REPLACES);
        sdk.sometimes(log.start().0 > before.last.0, INSTALLS);
        if now.leads && !led_throughout {
            // Unlike an assertion, an event is written every time, so a fault can wait for it.
            sdk.event("leads", &json!({ "term": now.term }));
            self.note_leader(now.term, raft.name());
        }
    }

    /// Checks a message before the node handles it.
    pub(crate) fn receiving(&mut self, raft: &Raft, message: &Message) {
        let (log, Message { from, term, .. }) = (raft.log(), message);
        match &message.body {
            _ if *term < raft.term() => {}
            Body::Append {
                previous, entries, ..
            } => {
                self.note_leader(*term, from);
                let theirs = entries
                    .iter()
                    .map(|it| (it.index, it.term))
                    .chain([*previous]);
                let mut committed = theirs.filter(|it| it.0 <= raft.commit());
                let lacking = committed.find(|it| log.term_at(it.0).is_some_and(|own| own != it.1));
                self.sdk.always(
                    lacking.is_none(),
                    COMPLETE,
                    || json!({ "leader": from, "its_entry": lacking }),
                );
            }
            Body::Vote { last } => {
                let is_behind = (last.1, last.0) < (log.last().1, log.last().0);
                // The log may have grown since a vote that a repeated request gets again.
                let earlier = self.behind.get(from).filter(|it| it.0 == *term);
                let is_behind = is_behind && earlier.is_none_or(|it| it.1);
                self.behind.insert(from.clone(), (*term, is_behind));
            }
            _ => {}
        }
    }

    /// Checks a message before the node sends it.
    pub(crate) fn sending(&mut self, message: &Message) {
        let (Body::VoteReply { granted }, Message { to, term, .. }) = (&message.body, message)
        else {
            return;
        };
        let vote = (*term, to.clone());
        let is_behind = self.behind.get(to) == Some(&(*term, true));
        self.sdk.sometimes(is_behind && !granted, REFUSES);
        if *granted {
            let earlier = self.voted.replace(vote.clone());
            let details = || json!({ "earlier": earlier, "now": vote });
            self.sdk.always(!is_behind, UP_TO_DATE, details);
            self.sdk
                .always(agrees(earlier.as_ref(), &vote), ONE_VOTE, details);
        }
    }

    fn note_leader(&mut self, term: u64, leader: &Name) {
        let now = (term, leader.clone());
        let earlier = self.led.replace(now.clone());
        let details = || json!({ "earlier": earlier, "now": now });
        self.sdk
            .always(agrees(earlier.as_ref(), &now), ONE_LEADER, details);
    }
}

/// Returns whether two pairs of a term and a node name one node, if they have one term.
fn agrees(earlier: Option<&(u64, Name)>, now: &(u64, Name)) -> bool {
    earlier.is_none_or(|it| it.0 != now.0 || it.1 == now.1)
}
