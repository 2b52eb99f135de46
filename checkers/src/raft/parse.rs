//! Turns a plain line into an event, or says what is wrong with it.

use std::fmt;
use std::hash::{DefaultHasher, Hasher};
use std::num::NonZeroU32;
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer};

use super::event::{
    Action, ContentHash, Entry, EntryId, Event, Evidence, Id, Message, MessageType, Place, Role,
    Write,
};
use super::members::Members;

const VERSION: u64 = 1;
/// The longest line.
pub const LINE_BYTES_MAX: usize = 16 << 20;
/// Leaves room for arithmetic, and fits the numbers of a history.
pub(super) const NUMBER_MAX: u64 = 1 << 62;
const FROM_ONE: &str =
    "indexes begin at 1 (hint: leave out a dummy entry, or add 1 to every index)";
const QUOTED_BYTES: usize = 36;
const MESSAGE_CHARS_MAX: usize = 400;

/// A line that is no event.
#[derive(Debug)]
pub(super) struct BadLine {
    pub number: u64,
    /// Its node, if that much can be read.
    pub node: Option<Id>,
    pub why: Unreadable,
}

impl BadLine {
    pub(crate) fn of_no_node(number: u64, why: Unreadable) -> Box<Self> {
        let node = None;
        Box::new(BadLine { number, node, why })
    }
}

#[derive(Debug)]
pub(super) enum Unreadable {
    /// It ends early, as after a kill.
    Torn,
    Malformed(String),
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Name {
    Boot,
    Role,
    Write,
    Synced,
    Failed,
    Send,
    Receive,
    Commit,
    Apply,
    Restore,
    Members,
    Read,
    Serve,
}

/// Declares the fields of all events as one struct, which is filled in place. Serde would buffer
/// each line for a tagged enum, and copy a derived struct several times.
macro_rules! fields {
    ($($name:ident: $type:ty,)*) => {
        pub(super) const FIELDS: &[&str] = &[$(stringify!($name)),*];

        #[derive(Default)]
        struct Fields {
            $($name: Option<$type>,)*
        }

        #[derive(Deserialize)]
        #[serde(field_identifier)]
        #[expect(non_camel_case_types)]
        enum Field {
            $($name,)*
        }

        impl<'de> Visitor<'de> for &mut Fields {
            type Value = ();

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: de::MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
                while let Some(field) = object.next_key()? {
                    match field {
                        $(Field::$name if self.$name.is_none() => self.$name = object.next_value()?,
                        Field::$name => return Err(de::Error::duplicate_field(stringify!($name))),)*
                    }
                }
                Ok(())
            }
        }

        impl Fields {
            /// Returns a field that the event has not taken.
            fn leftover(&self) -> Option<&'static str> {
                $(if self.$name.is_some() { return Some(stringify!($name)); })*
                None
            }
        }
    };
}

fields! {
    node: Id,
    event: Name,
    version: u64,
    group: Id,
    seq: u64,
    time: f64,
    at: Id,
    note: Box<str>,
    id: Id,
    role: Role,
    term: u64,
    vote: Id,
    snapshot: Box<Entry>,
    truncate: u64,
    entries: Vec<Entry>,
    compact: u64,
    members: Arc<Members>,
    fresh: bool,
    kind: MessageType,
    peer: Id,
    last: Entry,
    previous: Entry,
    commit: u64,
    granted: bool,
    matched: u64,
    index: u64,
    hash: ContentHash,
    read_index: bool,
    complete: bool,
    state: ContentHash,
}

/// An observer's times replace the one in the line.
pub(super) fn parse(
    line: &str,
    place: Place,
    written_ns: Option<RangeInclusive<u64>>,
) -> Result<Evidence, Box<BadLine>> {
    let mut fields = Fields::default();
    read(line, &mut fields)
        .and_then(|()| {
            fields
                .event(place, written_ns)
                .map_err(Unreadable::Malformed)
        })
        .map_err(|why| {
            Box::new(BadLine {
                number: place.line,
                node: fields.node.take(),
                why,
            })
        })
}

fn read(line: &str, fields: &mut Fields) -> Result<(), Unreadable> {
    if line.len() > LINE_BYTES_MAX {
        return Err(Unreadable::Malformed(format!(
            "it is longer than {} MiB (hint: list only the first and last entry of each term)",
            LINE_BYTES_MAX >> 20
        )));
    }
    if !line.starts_with('{') {
        return Err(Unreadable::Malformed("it is not a JSON object".to_owned()));
    }
    let mut json = serde_json::Deserializer::from_str(line);
    json.deserialize_map(&mut *fields)
        .and_then(|()| json.end())
        .map_err(|error| {
            // The lines of two nodes may have run into each other.
            fields.node.take_if(|_| error.is_syntax());
            explain(line, &error)
        })
}

fn check_version(version: Option<u64>) -> Result<(), String> {
    match version {
        None | Some(VERSION) => Ok(()),
        Some(other) => Err(format!(
            "it has version {other}, and this build reads version {VERSION}"
        )),
    }
}

fn explain(line: &str, error: &serde_json::Error) -> Unreadable {
    #[derive(Deserialize)]
    struct Versioned {
        version: u64,
    }
    if error.is_eof() {
        return Unreadable::Torn;
    }
    // A later version may have any fields.
    let version = serde_json::from_str(line)
        .ok()
        .map(|line: Versioned| line.version);
    let why = check_version(version)
        .err()
        .unwrap_or_else(|| error.to_string().replace(" at line 1 column", " at column"));
    // Serde names no field, so the text before the column is quoted.
    let end = line.floor_char_boundary(error.column());
    let near = &line[line.floor_char_boundary(end.saturating_sub(QUOTED_BYTES))..end];
    let hint = if near.ends_with("-1") {
        " (hint: the index and term of no entry are 0)"
    } else {
        ""
    };
    Unreadable::Malformed(format!("{why:.MESSAGE_CHARS_MAX$}, after `{near}`{hint}"))
}

fn required<T>(field: &mut Option<T>, name: &str) -> Result<T, String> {
    field
        .take()
        .ok_or_else(|| format!("missing field `{name}`"))
}

impl Fields {
    fn event(
        &mut self,
        place: Place,
        written_ns: Option<RangeInclusive<u64>>,
    ) -> Result<Evidence, String> {
        check_version(self.version.take())?;
        let time_ns = self
            .time
            .take()
            .map(|seconds| (seconds * 1e9).round() as u64);
        if time_ns == Some(u64::MAX) {
            return Err("`time` is too large (hint: it counts seconds)".to_owned());
        }
        let (earliest_ns, latest_ns) = written_ns.map(RangeInclusive::into_inner).unzip();
        let event = Arc::new(Event {
            action: self.action()?,
            node: required(&mut self.node, "node")?,
            group: self.group.take(),
            seq: self.seq.take(),
            earliest_ns: earliest_ns.or(time_ns),
            latest_ns: latest_ns.or(time_ns),
            location: self.at.take(),
            note: self.note.take(),
            place,
            omits_zeros: false,
        });
        self.leftover().map_or(Ok(event), |field| {
            Err(format!("the field `{field}` does not belong to this event"))
        })
    }

    fn action(&mut self) -> Result<Action, String> {
        let entries = self
            .entries
            .iter()
            .flatten()
            .chain(self.snapshot.as_deref())
            .chain(&self.last)
            .chain(&self.previous);
        let numbers = [
            self.term,
            self.truncate,
            self.compact,
            self.commit,
            self.matched,
            self.index,
            self.seq,
        ];
        if entries
            .map(|entry| entry.index.max(entry.term))
            .chain(numbers.into_iter().flatten())
            .any(|number| number > NUMBER_MAX)
        {
            return Err("a number is above 2^62".to_owned());
        }
        Ok(match required(&mut self.event, "event")? {
            Name::Boot => Action::Boot {
                recovered: self.state()?.into(),
                members: self.members.take(),
                commit: self.commit.take().unwrap_or(0),
                is_fresh: self.fresh.take().unwrap_or(false),
                is_complete: self.complete.take().unwrap_or(false),
            },
            Name::Role => Action::Role {
                role: required(&mut self.role, "role")?,
                term: required(&mut self.term, "term")?,
            },
            Name::Write => Action::Write(Write {
                id: self.id.take(),
                truncate: self.truncate.take(),
                compact: self.compact.take(),
                ..self.state()?
            }),
            Name::Synced => Action::Synced(self.id.take()),
            Name::Failed => Action::Failed(required(&mut self.id, "id")?),
            Name::Send => Action::Send(self.message()?),
            Name::Receive => Action::Receive(self.message()?),
            Name::Commit => Action::Commit(required(&mut self.index, "index")?),
            Name::Apply if self.index == Some(0) => return Err(FROM_ONE.to_owned()),
            Name::Apply if self.term.is_none() && self.hash.is_none() => {
                return Err("`apply` needs `term` or `hash`".to_owned());
            }
            Name::Apply => Action::Apply {
                index: required(&mut self.index, "index")?,
                term: self.term.take(),
                hash: self.hash.take(),
                state: self.state.take(),
            },
            Name::Restore => Action::Restore(required(&mut self.snapshot, "snapshot")?),
            Name::Members => Action::Members(required(&mut self.members, "members")?),
            Name::Read => Action::Read {
                id: required(&mut self.id, "id")?,
                uses_read_index: self.read_index.take().unwrap_or(false),
            },
            Name::Serve if self.hash.is_some() && self.term.is_none() => {
                return Err("the `hash` of `serve` needs its `term`".to_owned());
            }
            Name::Serve => Action::Serve {
                hash: self.hash.take_if(|_| self.id.is_none()),
                term: self.term.take_if(|_| self.id.is_none()),
                read: self.id.take(),
                index: required(&mut self.index, "index")?,
            },
        })
    }

    fn state(&mut self) -> Result<Write, String> {
        if self.vote.is_some() && self.term.is_none() {
            return Err("a `vote` needs its `term`".to_owned());
        }
        Ok(Write {
            term: self.term.take(),
            // Implementations store "" or -1 when the node has not voted.
            vote: self
                .vote
                .take()
                .filter(|vote| !matches!(&*vote.0, "" | "-1")),
            snapshot: self
                .snapshot
                .take()
                .filter(|snapshot| snapshot.index > 0 || snapshot.state.is_some()),
            entries: self.entries()?,
            ..Write::default()
        })
    }

    fn entries(&mut self) -> Result<Vec<Entry>, String> {
        let entries = self.entries.take().unwrap_or_default();
        if entries.first().is_some_and(|first| first.index == 0) {
            return Err(FROM_ONE.to_owned());
        }
        match entries.is_sorted_by(|entry, next| entry.index < next.index) {
            true => Ok(entries),
            false => Err("the indexes of `entries` do not rise".to_owned()),
        }
    }

    fn message(&mut self) -> Result<Message, String> {
        let mut message = Message::new(
            required(&mut self.kind, "kind")?,
            required(&mut self.peer, "peer")?,
            required(&mut self.term, "term")?,
        );
        message.commit = self.commit.take().unwrap_or(0);
        // Before the first entry, implementations use any term. But a high one would win votes.
        let is_vote = message.kind == MessageType::Vote;
        let anchor = |entry: &Entry| {
            if entry.index == 0 && !(is_vote && entry.term > 1) {
                EntryId::default()
            } else {
                entry.id()
            }
        };
        if matches!(
            message.kind,
            MessageType::Append | MessageType::Snapshot | MessageType::AppendReply
        ) {
            message.id = self.id.take().map(Box::new);
        }
        match message.kind {
            MessageType::Vote | MessageType::Snapshot => {
                let last = required(&mut self.last, "last")?;
                message.anchor = Some(anchor(&last));
                message.snapshot = (message.kind == MessageType::Snapshot).then(|| last.into());
            }
            MessageType::VoteReply => message.granted = required(&mut self.granted, "granted")?,
            MessageType::Append => {
                (message.anchor, message.entries) =
                    (self.previous.take().as_ref().map(anchor), self.entries()?);
                if message.entries.first().is_some_and(|first| {
                    message
                        .anchor
                        .is_none_or(|previous| previous.index + 1 != first.index)
                }) {
                    return Err("`previous` must be the entry just before `entries`".to_owned());
                }
            }
            MessageType::AppendReply => message.matched = self.matched.take().unwrap_or(0),
            MessageType::Other => {}
        }
        Ok(message)
    }
}

/// Passes a string, or the digits of an integer, to a function.
struct Scalar<T>(fn(&str) -> T);

impl<T> Visitor<'_> for Scalar<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string or an integer of 64 bits")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<T, E> {
        Ok(self.0(text))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<T, E> {
        Ok(self.0(itoa::Buffer::new().format(number)))
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<T, E> {
        Ok(self.0(itoa::Buffer::new().format(number)))
    }
}

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(Scalar(|text| Id(text.into())))
    }
}

impl<'de> Deserialize<'de> for ContentHash {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(Scalar(|text| {
            let mut hasher = DefaultHasher::new();
            hasher.write(text.as_bytes());
            ContentHash(NonZeroU32::new(hasher.finish() as u32).unwrap_or(NonZeroU32::MAX))
        }))
    }
}
