//! Reads Go's zero values: those that `omitempty` leaves out, and those that an untagged struct adds.
//!
//! An absent field may also have been forgotten. So the rules that rest on it count only if other
//! lines have that field, and none has it with a zero.

use std::collections::BTreeMap;

use histories::envelope::{Datum, Members};
use strum::VariantArray;

use super::event::{Action, Event, Id, Message, MessageType, Place, Role};
use super::findings::Summary;
use super::rule::Rule;
use super::spelling::field_named;
use crate::words::{amount, listed};

/// The fields of each event, and of each kind of message. Before the bar are those in which a zero
/// has a meaning.
const FIELDS: [(&str, &str); 19] = [
    (
        "boot",
        "| term vote snapshot entries members commit fresh complete",
    ),
    ("role", "role term |"),
    ("write", "| term vote snapshot truncate entries compact id"),
    ("synced", "| id"),
    ("failed", "id |"),
    ("send", "kind peer term | commit"),
    ("receive", "kind peer term | commit"),
    ("commit", "index |"),
    ("apply", "index | term hash state"),
    ("restore", "snapshot |"),
    ("members", "members |"),
    ("read", "id | read_index"),
    ("serve", "index | id term hash"),
    ("vote", "last |"),
    ("vote_reply", "granted |"),
    ("append", "previous | entries id"),
    ("append_reply", "| matched id"),
    ("snapshot", "last | id"),
    ("other", "|"),
];
const OF_EVERY_EVENT: &str = "node event group | seq at note version";

/// A field in which a correct node may have a zero.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::Display, strum::VariantArray,
)]
pub(super) enum Slot {
    #[strum(to_string = "`node`")]
    Node,
    #[strum(to_string = "`peer`")]
    Peer,
    #[strum(to_string = "a follower's `term`")]
    FollowerTerm,
    /// Of a refusal, or of the kind `other`.
    #[strum(to_string = "a reply's `term`")]
    ReplyTerm,
    #[strum(to_string = "`granted`")]
    Granted,
    #[strum(to_string = "a candidate's `last`")]
    Last,
    #[strum(to_string = "`previous`")]
    Previous,
    #[strum(to_string = "a read's `index`")]
    ReadIndex,
}

impl Slot {
    /// Returns the rules that a wrong zero could break or disable.
    fn rules(self) -> &'static [Rule] {
        use Rule::*;
        match self {
            Slot::Node | Slot::Peer => Rule::VARIANTS,
            Slot::FollowerTerm => &[MonotonicTerms, LeaderCompleteness],
            Slot::ReplyTerm => &[ReadIndex],
            Slot::Granted => &[OneVotePerTerm, DurableVote, UpToDateVote, ElectionQuorum],
            Slot::Last => &[UpToDateVote, DurableCandidacy, RejectOldTerm],
            Slot::Previous => &[ConsistencyCheck, FollowerCommit],
            Slot::ReadIndex => &[FreshRead, ReadIndex],
        }
    }

    fn bit(self) -> u8 {
        1 << self as u8
    }
}

fn get<'a>(fields: &'a Members, name: &str) -> Option<&'a Datum> {
    fields
        .iter()
        .find(|(own, _)| own == name)
        .map(|(_, value)| value)
}

fn word<'a>(fields: &'a Members, name: &str) -> &'a str {
    get(fields, name).and_then(Datum::word).unwrap_or_default()
}

/// One struct for all events writes the fields of the others as zeros. Then a zero in an optional
/// field says nothing either. Removes both, and returns true if the line was like that.
pub(super) fn remove_padding(fields: &mut Members) -> bool {
    let event = word(fields, "event");
    let kind = ["send", "receive"]
        .contains(&event)
        .then_some(word(fields, "kind"));
    let rows = FIELDS
        .iter()
        .filter(|(name, _)| *name == event || Some(*name) == kind);
    let rows = Vec::from_iter(rows.map(|(_, row)| *row).chain([OF_EVERY_EVENT]));
    let belongs = |name: &str| rows.iter().any(|row| row.split(' ').any(|own| own == name));
    let has_meaning = |name: &str| {
        rows.iter().any(|row| {
            row.split(' ')
                .take_while(|own| *own != "|")
                .any(|own| own == name)
        })
    };
    let is_unset = |(name, value): &(String, Datum)| value.is_zero() && field_named(name).is_some();
    let is_padded = fields
        .iter()
        .any(|field| is_unset(field) && !belongs(&field.0));
    // Nodes may be numbered from 0.
    let has_term = get(fields, "term").is_some_and(|term| !term.is_zero());
    fields.retain(|field| {
        let is_empty = matches!(&field.1, Datum::Text(_) | Datum::Map(_))
            && !["last", "previous", "group"].contains(&&*field.0);
        let is_meant = has_meaning(&field.0) || field.0 == "vote" && has_term && belongs("vote");
        !is_unset(field) || !is_padded && !is_empty || is_meant
    });
    let entries = fields.iter_mut().flat_map(|(_, value)| match value {
        Datum::List(entries) => &mut entries[..],
        entry => std::slice::from_mut(entry),
    });
    for entry in entries {
        if let Datum::Map(fields) = entry {
            fields.retain(|(name, value)| {
                let is_unset = value.is_zero() && (is_padded || !matches!(value, Datum::Number(_)));
                !(is_unset && ["hash", "state", "members"].contains(&&**name))
            });
        }
    }
    is_padded
}

/// Adds the required fields that `omitempty` may have left out, and returns them.
pub(super) fn fill(fields: &mut Members) -> Vec<Slot> {
    let zero = || Datum::Number("0".to_owned());
    let (event, has) = (word(fields, "event"), |name| {
        get(fields, name).is_some_and(|value| !value.is_zero())
    });
    let is_message = ["send", "receive"].contains(&event);
    let kind = if is_message { word(fields, "kind") } else { "" };
    let first_index = match get(fields, "entries") {
        Some(Datum::List(entries)) => entries.first().and_then(|first| first.get("index")?.word()),
        _ => None,
    };
    let is_follower = event == "role" && !["candidate", "leader"].contains(&word(fields, "role"));
    let is_refusal = kind.ends_with("reply") && !has("granted") && !has("matched");
    let has_previous = first_index == Some("1") || get(fields, "previous").is_some();
    let slots = [
        (Slot::Node, "node", true),
        (Slot::Peer, "peer", is_message),
        (Slot::FollowerTerm, "term", is_follower),
        (Slot::ReplyTerm, "term", is_refusal || kind == "other"),
        (Slot::Granted, "granted", kind == "vote_reply"),
        (Slot::Last, "last", kind == "vote"),
        (Slot::Previous, "previous", kind == "append" && has_previous),
        (
            Slot::ReadIndex,
            "index",
            event == "serve" && get(fields, "id").is_some(),
        ),
    ];
    let mut absent = Vec::new();
    for (slot, name, _) in slots.into_iter().filter(|(.., applies)| *applies) {
        let is_absent = get(fields, name).is_none();
        fields.extend(is_absent.then(|| {
            let value = match slot {
                Slot::Granted => Datum::Bool(false),
                Slot::Last | Slot::Previous => Datum::Map(Members::new()),
                _ => zero(),
            };
            (name.to_owned(), value)
        }));
        match fields.iter_mut().find(|(own, _)| own == name) {
            // Only the entry before the first may lack its term.
            Some((_, Datum::Map(entry))) if get(entry, "index").is_none() => {
                entry.extend(
                    get(entry, "term")
                        .is_none()
                        .then(|| ("term".to_owned(), zero())),
                );
                entry.push(("index".to_owned(), zero()));
                absent.push(slot);
            }
            _ => absent.extend(is_absent.then_some(slot)),
        }
    }
    absent
}

/// What all lines so far show of the fields that may be zero.
#[derive(Debug, Default)]
pub(super) struct Zeros {
    /// How often each was absent, and where first.
    absent: BTreeMap<Slot, (u64, Place)>,
    /// The bits of those that some line had, and had with a zero.
    written: u8,
    written_as_zero: u8,
    /// Whether a heartbeat with a commit index named no entry before it.
    has_bare_heartbeat: bool,
    /// Whether a request that names no entry looks like one that names index 0.
    blurs_previous: bool,
}

impl Zeros {
    /// Notes an event whose `absent` fields were filled in.
    #[inline]
    pub(crate) fn note(&mut self, event: &Event, absent: &[Slot]) {
        let mut note = |slot: Slot, is_zero: bool| {
            if !absent.contains(&slot) {
                self.written |= slot.bit();
                self.written_as_zero |= slot.bit() * u8::from(is_zero);
            }
        };
        note(Slot::Node, event.node.0 == "0");
        match &event.action {
            Action::Role {
                role: Role::Follower | Role::PreCandidate,
                term,
            } => note(Slot::FollowerTerm, *term == 0),
            Action::Send(message) | Action::Receive(message) => {
                note(Slot::Peer, message.peer.0 == "0");
                let is_at_start = message.anchor.map(|anchor| anchor.index == 0);
                match (message.kind, is_at_start) {
                    (MessageType::Vote, Some(is_zero)) => note(Slot::Last, is_zero),
                    (MessageType::Append, Some(is_zero)) => note(Slot::Previous, is_zero),
                    (MessageType::VoteReply, _) => note(Slot::Granted, !message.granted),
                    (MessageType::Append, None) => {}
                    _ => note(Slot::ReplyTerm, message.term == 0),
                }
                self.has_bare_heartbeat |= is_bare_heartbeat(message);
                self.blurs_previous |= event.omits_zeros && message.kind == MessageType::Append;
            }
            Action::Serve {
                read: Some(_),
                index,
                ..
            } => note(Slot::ReadIndex, *index == 0),
            _ => {}
        }
        for slot in absent {
            self.absent.entry(*slot).or_insert((0, event.place)).0 += 1;
        }
    }

    /// Returns what the trace must show before a rule can be trusted. `is_node` tells whether the
    /// trace gives a name to some node, apart from the field in question.
    pub(crate) fn doubt(&self, rule: Rule, is_node: &dyn Fn(Slot, &Id) -> bool) -> Option<String> {
        // Such a heartbeat may or may not have made a consistency check.
        if rule == Rule::FollowerCommit && self.has_bare_heartbeat && self.blurs_previous {
            return Some("a `previous` of index 0 that differs from none".to_owned());
        }
        let is_about_votes =
            [Rule::DurableVote, Rule::OneVotePerTerm, Rule::RecoverSynced].contains(&rule);
        self.absent.keys().find_map(|&slot| match slot {
            _ if !slot.rules().contains(&rule) => None,
            _ if self.is_refuted(slot, is_node) || self.written & slot.bit() == 0 => {
                Some(format!("{slot} in every line"))
            }
            // A vote for node 0 looks like none.
            Slot::Node | Slot::Peer if is_about_votes => {
                Some("`node`, `peer` and `vote` also for node 0".to_owned())
            }
            _ => None,
        })
    }

    /// Returns true if an absent field cannot stand for zero.
    fn is_refuted(&self, slot: Slot, is_node: &dyn Fn(Slot, &Id) -> bool) -> bool {
        let is_name = matches!(slot, Slot::Node | Slot::Peer);
        self.written_as_zero & slot.bit() != 0
            || is_name && (self.written & slot.bit() == 0 || !is_node(slot, &Id("0".into())))
    }

    /// Says which fields were read as zero. `at` puts a text at a place.
    pub(crate) fn describe(
        &self,
        summary: &mut Summary,
        is_node: &dyn Fn(Slot, &Id) -> bool,
        at: impl Fn(Place, &str) -> String,
    ) {
        let mut filled = Vec::new();
        for (&slot, &(count, first)) in &self.absent {
            match self.is_refuted(slot, is_node) {
                true => summary.defects.push(at(
                    first,
                    &format!("missing field: {slot}, and the other lines do not show that this means zero"),
                )),
                false => filled.push(format!("{slot} ({})", amount(count, "line"))),
            }
        }
        summary.remarks.extend(
            (!filled.is_empty()).then(|| format!("absent, and read as zero: {}", listed(&filled))),
        );
    }
}

fn is_bare_heartbeat(message: &Message) -> bool {
    message.kind == MessageType::Append
        && message.commit > 0
        && message.entries.is_empty()
        && message.anchor.is_none_or(|previous| previous.index == 0)
}
