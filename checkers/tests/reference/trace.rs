//! Writes the events as `docs/raft-trace.md` describes them, and gives them to the checker.

use checkers::raft::{Checker, Settings, Source, Summary, Violation};

use crate::protocol::*;
use crate::world::Line;

/// What a trace may leave out.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Omission {
    /// The lines that have this text.
    Lines(&'static str),
    /// `complete`, `state`, the `id` of messages and the entry in `serve`.
    OptionalFields,
    NoOps,
}

pub(crate) const OMISSIONS: [Omission; 25] = {
    use Omission::*;
    [
        OptionalFields,
        NoOps,
        Lines(r#":"boot""#),
        Lines(r#":"role""#),
        Lines(r#":"write""#),
        Lines(r#":"synced""#),
        Lines(r#":"commit""#),
        Lines(r#":"apply""#),
        Lines(r#":"restore""#),
        Lines(r#":"read""#),
        Lines(r#":"serve","id""#),
        Lines(r#":"serve","index""#),
        Lines(r#":"send""#),
        Lines(r#":"receive""#),
        Lines(r#""kind":"snapshot""#),
        Lines(r#":"send","kind":"vote""#),
        Lines(r#":"send","kind":"vote_reply""#),
        Lines(r#":"send","kind":"append""#),
        Lines(r#":"send","kind":"append_reply""#),
        Lines(r#":"send","kind":"snapshot""#),
        Lines(r#":"receive","kind":"vote""#),
        Lines(r#":"receive","kind":"vote_reply""#),
        Lines(r#":"receive","kind":"append""#),
        Lines(r#":"receive","kind":"append_reply""#),
        Lines(r#":"receive","kind":"snapshot""#),
    ]
};

#[derive(Clone, Copy)]
pub(crate) struct Without<'a>(pub &'a [Omission]);

pub(crate) const FULL: Without<'_> = Without(&[]);

fn members(voters: Nodes) -> String {
    let [voters, learners] = [voters, !voters].map(|nodes| Vec::from_iter(each(nodes)));
    format!(r#""members":{{"voters":{voters:?},"learners":{learners:?}}}"#)
}

fn position(Position { index, term }: Position) -> String {
    format!(r#""index":{index},"term":{term}"#)
}

fn hashed(index: u64, entry: Entry) -> String {
    let (term, value, voters) = (entry.term, entry.value, entry.voters.unwrap_or(0));
    format!(r#""index":{index},"term":{term},"hash":"{value}/{voters}""#)
}

fn entries(first: u64, entries: &[Entry]) -> String {
    let listed = (first..)
        .zip(entries)
        .map(|(index, &entry)| match entry.voters {
            Some(voters) => format!("{{{},{}}}", hashed(index, entry), members(voters)),
            None => format!("{{{}}}", hashed(index, entry)),
        });
    format!(r#""entries":[{}]"#, Vec::from_iter(listed).join(","))
}

fn ballot(term: u64, vote: Option<usize>) -> String {
    format!(r#""term":{term},"vote":{}"#, serde_json::json!(vote))
}

impl Without<'_> {
    /// Returns the violations in their order. An omitted line stays as an empty one, to keep the numbers.
    pub(crate) fn check(self, files: &[Vec<Line>]) -> (Vec<Violation>, Summary) {
        let settings = Settings {
            shared_clock: true,
            ..Settings::default()
        };
        let sources = (0..files.len()).map(|file| Source::file(file.to_string(), settings.clone()));
        let mut checker = Checker::new(sources.collect());
        for (file, lines) in files.iter().enumerate() {
            lines
                .iter()
                .for_each(|line| checker.push(file, &self.text(line), None));
        }
        let summary = checker.finish();
        let mut violations = checker.take_violations();
        violations.sort_by_key(|violation| (violation.time_ns(), violation.position));
        (violations, summary)
    }

    pub(crate) fn text(self, Line { step, node, event }: &Line) -> String {
        let text = format!(
            r#"{{"time":{step},"node":{node},"event":{}}}"#,
            self.fields(event)
        );
        let is_omitted = self.0.iter().any(|omission| match omission {
            Omission::Lines(part) => text.contains(part),
            Omission::NoOps => matches!(event, Event::Apply { entry, .. } if entry.value == 0),
            Omission::OptionalFields => false,
        });
        if is_omitted { String::new() } else { text }
    }

    fn optional(self, name: &str, value: u64) -> String {
        match self.0.contains(&Omission::OptionalFields) {
            true => String::new(),
            false => format!(r#","{name}":{value}"#),
        }
    }

    fn fields(self, event: &Event) -> String {
        match event {
            Event::Boot { state, commit } => format!(
                r#""boot","complete":{},{},{},"commit":{commit},{}"#,
                self.0.is_empty(),
                ballot(state.term, state.vote),
                self.log(state),
                members(state.snapshot.voters)
            ),
            Event::Role(role, term) => {
                format!(r#""role","role":"{role:?}","term":{term}"#).to_lowercase()
            }
            Event::Ballot(term, vote) => format!(r#""write",{}"#, ballot(*term, *vote)),
            Event::Truncate(index) => format!(r#""write","truncate":{index}"#),
            Event::Append(index, entry) => format!(r#""write",{}"#, entries(*index, &[*entry])),
            Event::Compact(state) => format!(
                r#""write",{},"compact":{},"truncate":{}"#,
                self.log(state),
                state.snapshot.last.index,
                state.last().index + 1
            ),
            Event::Synced => r#""synced""#.to_owned(),
            Event::Send(message) => {
                format!(r#""send",{},"peer":{}"#, self.message(message), message.to)
            }
            Event::Receive(message) => format!(
                r#""receive",{},"peer":{}"#,
                self.message(message),
                message.from
            ),
            Event::Commit(index) => format!(r#""commit","index":{index}"#),
            Event::Apply {
                index,
                entry,
                machine,
            } => format!(
                r#""apply",{}{}"#,
                hashed(*index, *entry),
                self.optional("state", *machine)
            ),
            Event::Restore(snapshot) => {
                format!(r#""restore","snapshot":{}"#, self.snapshot(snapshot))
            }
            Event::Read(id) => format!(r#""read","id":{id},"read_index":true"#),
            Event::ServeRead { id, index } => format!(r#""serve","id":{id},"index":{index}"#),
            Event::ServeWrite(index, _) if self.0.contains(&Omission::OptionalFields) => {
                format!(r#""serve","index":{index}"#)
            }
            Event::ServeWrite(index, entry) => format!(r#""serve",{}"#, hashed(*index, *entry)),
        }
    }

    fn log(self, State { snapshot, log, .. }: &State) -> String {
        format!(
            r#""snapshot":{},{}"#,
            self.snapshot(snapshot),
            entries(snapshot.last.index + 1, log)
        )
    }

    fn snapshot(self, snapshot: &Snapshot) -> String {
        format!(
            "{{{},{}{}}}",
            position(snapshot.last),
            members(snapshot.voters),
            self.optional("state", snapshot.machine)
        )
    }

    fn message(self, message: &Message) -> String {
        let id = |round: u64| String::from_iter((round > 0).then(|| self.optional("id", round)));
        let body = match &message.body {
            Body::Vote { last } => format!(r#""vote","last":{{{}}}"#, position(*last)),
            Body::VoteReply { granted } => format!(r#""vote_reply","granted":{granted}"#),
            Body::Append(request) => format!(
                r#""append","previous":{{{}}},{},"commit":{}{}"#,
                position(request.previous),
                entries(request.previous.index + 1, &request.entries),
                request.commit,
                id(request.round)
            ),
            Body::Snapshot(snapshot) => format!(r#""snapshot","last":{}"#, self.snapshot(snapshot)),
            Body::AppendReply { matched, round } => {
                format!(r#""append_reply","matched":{matched}{}"#, id(*round))
            }
        };
        format!(r#""kind":{body},"term":{}"#, message.term)
    }
}
