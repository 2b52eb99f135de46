//! The library's values as fields of a line.

use std::fmt::{self, Display, Formatter};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use raft::INVALID_ID;
use raft::prelude::{ConfState, Entry, EntryType, Snapshot};

/// Has 62 bits, as the largest number of a trace.
pub(crate) fn hash(content: &[u8]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(content) >> 2
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Ballot {
    pub term: u64,
    pub vote: u64,
}

impl Display for Ballot {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        match self.vote {
            INVALID_ID => write!(out, r#""term":{}"#, self.term),
            vote => write!(out, r#""term":{},"vote":"{vote}""#, self.term),
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Position {
    pub index: u64,
    pub term: u64,
}

impl Position {
    pub fn of(&Entry { index, term, .. }: &Entry) -> Self {
        Self { index, term }
    }
}

impl Display for Position {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        write!(out, r#""index":{},"term":{}"#, self.index, self.term)
    }
}

/// The first and last entry of each term.
pub(crate) struct Outline<'a>(pub &'a [Entry]);

impl Display for Outline<'_> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        out.write_str("[")?;
        let mut comma = "";
        for run in self.0.chunk_by(|left, right| left.term == right.term) {
            for entry in run.first().into_iter().chain(run[1..].last()) {
                write!(out, "{comma}{{{}}}", Position::of(entry))?;
                comma = ",";
            }
        }
        out.write_str("]")
    }
}

pub(crate) struct Json<T>(pub T);

impl Display for Json<&[Entry]> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        out.write_str("[")?;
        let mut comma = "";
        for entry in self.0 {
            let (position, hash) = (Position::of(entry), hash(&entry.data));
            let change = match entry.get_entry_type() {
                EntryType::EntryNormal => "",
                _ => r#","change":true"#,
            };
            write!(out, r#"{comma}{{{position},"hash":{hash}{change}}}"#)?;
            comma = ",";
        }
        out.write_str("]")
    }
}

impl Display for Json<&Snapshot> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        if self.0.is_empty() {
            return out.write_str("null");
        }
        let about = self.0.get_metadata();
        let (index, term, members) = (about.index, about.term, Json(about.get_conf_state()));
        write!(
            out,
            r#"{{"index":{index},"term":{term},"members":{members}}}"#
        )
    }
}

impl Display for Json<&ConfState> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        // Nodes are named by text, because an ID may exceed the largest number of a trace.
        let [voters, outgoing, learners] =
            [&self.0.voters, &self.0.voters_outgoing, &self.0.learners]
                .map(|ids| Vec::from_iter(ids.iter().map(u64::to_string)));
        write!(
            out,
            r#"{{"voters":{voters:?},"outgoing":{outgoing:?},"learners":{learners:?}}}"#
        )
    }
}
