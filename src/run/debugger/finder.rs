//! Recognises a moment in a replay, by what the threads write.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};

use basics::Result;
use exact::debugger::{
    Aborted, Position, Reason, Run, Scope, Sink, Timeline, Trap, Writes, Written,
};
use histories::Operation;

use crate::judge::moment::Moment;
use crate::run::monitors::logs::failures_in;
use crate::store::log_times;

/// A run learns of an assertion or a crash at most this much later.
const NOTED_LAG_NS: u64 = 2_000_000_000;
/// The clocks of the history and of the supervisor differ by less than this.
const MARGIN_NS: u64 = 1_000_000;
/// A shorter part of a crash's message could be any line.
const CRASH_LINE_BYTES_MIN: usize = 12;

pub(super) struct Found {
    /// The line or the reply.
    pub text: Option<String>,
}

/// A line that the next write completes.
struct Line<'a> {
    host: &'a str,
    file: &'a Path,
    is_standard_stream: bool,
    text: &'a str,
}

/// Moves to a moment. Returns `None` if the run does not have it.
pub(super) fn find(
    timeline: &mut Timeline<'_>,
    moment: &Moment,
    original: &Path,
    log_node: Option<&str>,
) -> Result<Option<Found>> {
    timeline.seek(&Position::default())?;
    timeline.scope = Scope::default();
    let found = match moment {
        Moment::Time { at_ns } => timeline
            .run(&until(*at_ns))
            .map(|_| Some(Found { text: None })),
        Moment::Reply {
            operation,
            neighbours,
        } => find_reply(timeline, operation, neighbours),
        Moment::Rule {
            node, line: wanted, ..
        } => {
            let (trace, mut count) = (Path::new(node).join(cluster::raft_trace::FILE), 0);
            find_line(timeline, 0, |line| {
                count += u64::from(line.file.ends_with(&trace));
                count == *wanted
            })
        }
        Moment::Assertion {
            who,
            message,
            noted_ns,
        } => find_line(timeline, *noted_ns, |line| {
            let is_sdk = line
                .file
                .ancestors()
                .nth(2)
                .is_some_and(|home| home.ends_with(Path::new(who).join(cluster::sdk::FOLDER)));
            is_sdk && failures_in(line.text).contains(message)
        }),
        Moment::Crash {
            died_of_signal,
            node,
            message,
            noted_ns,
        } => {
            timeline
                .scope
                .hosts
                .extend(died_of_signal.then(|| node.clone()));
            find_line(timeline, *noted_ns, |line| {
                let is_part =
                    line.text.len() >= CRASH_LINE_BYTES_MIN && message.contains(line.text);
                line.host == node
                    && line.is_standard_stream
                    && (is_part || line.text.contains(message))
            })
        }
        Moment::Log(pattern) => {
            let logs = log_times::logs_in(original);
            find_line(timeline, 0, |line| {
                let is_log = || {
                    line.file
                        .strip_prefix(exact::FOLDER)
                        .is_ok_and(|file| logs.contains(&original.join(file)))
                };
                let is_of_node = log_node.map_or(!line.host.is_empty(), |node| node == line.host);
                is_of_node && pattern.is_match(line.text) && (line.is_standard_stream || is_log())
            })
        }
    };
    match found {
        Err(Aborted::Ended(_)) => Ok(None),
        found => Ok(found?),
    }
}

fn until(time_ns: u64) -> Run {
    Run {
        until_ns: Some(time_ns),
        ..Run::default()
    }
}

/// Runs to the first wanted line, or to a crash in the scope. Those long before `noted_ns` are
/// skipped, since a fault has excused them.
fn find_line(
    timeline: &mut Timeline<'_>,
    noted_ns: u64,
    mut is_wanted: impl FnMut(&Line<'_>) -> bool,
) -> Result<Option<Found>, Aborted> {
    if let Some(from_ns) = noted_ns.checked_sub(NOTED_LAG_NS) {
        timeline.run(&until(from_ns))?;
    }
    let run = Run {
        writes: Some(Writes::ToFiles),
        traps: vec![Trap::Crash],
        ..Run::default()
    };
    let mut unfinished: BTreeMap<PathBuf, String> = BTreeMap::new();
    loop {
        let halt = timeline.run(&run)?;
        let Reason::Write(Written {
            descriptor,
            sink: Sink::File(file),
            text,
        }) = &halt.reason
        else {
            return Ok(Some(Found { text: None }));
        };
        let pending = unfinished.entry(file.clone()).or_default();
        for part in text.split_inclusive('\n') {
            if pending.len() < cluster::sdk::LINE_BYTES_MAX {
                pending.push_str(part);
            }
            if part.ends_with('\n') {
                let whole = std::mem::take(pending);
                let is_standard_stream = [1, 2].contains(descriptor);
                if is_wanted(&Line {
                    host: &halt.thread.host,
                    file,
                    is_standard_stream,
                    text: whole.trim_end(),
                }) {
                    return Ok(Some(Found { text: Some(whole) }));
                }
            }
        }
    }
}

/// A write to a connection between a client and the operation's node.
struct Message {
    time_ns: u64,
    is_reply: bool,
    text: String,
    position: Position,
}

/// The protocol is unknown, so the client's connection is taken to be the one whose times and keys
/// fit most of its `neighbours`, which include the operation.
fn find_reply(
    timeline: &mut Timeline<'_>,
    operation: &Operation,
    neighbours: &[Operation],
) -> Result<Option<Found>, Aborted> {
    let (Some(first), Some(end)) = (
        neighbours.first(),
        neighbours.last().and_then(|last| last.ended),
    ) else {
        return Ok(None);
    };
    timeline.run(&until(first.invoked.time_ns.saturating_sub(MARGIN_NS)))?;
    let run = Run {
        writes: Some(Writes::ToSockets),
        ..until(end.time_ns)
    };
    let mut connections: BTreeMap<[SocketAddrV4; 2], Vec<Message>> = BTreeMap::new();
    while let Reason::Write(Written {
        sink: Sink::Socket { local, peer },
        text,
        ..
    }) = timeline.run(&run)?.reason.clone()
    {
        let (host, time_ns) = (
            &*timeline.halt().thread.host,
            timeline.halt().time_ns.unwrap_or(0),
        );
        let message = Message {
            time_ns,
            is_reply: operation.node.as_deref() == Some(host),
            text,
            position: timeline.position().clone(),
        };
        if message.is_reply {
            connections
                .entry([peer, local])
                .and_modify(|messages| messages.push(message));
        } else if ["", faults::target::CLIENTS].contains(&host) {
            connections.entry([local, peer]).or_default().push(message);
        }
    }
    let candidates = connections.values().filter_map(|messages| {
        let own = Exchange::during(operation, messages)?;
        let all = Vec::from_iter(
            neighbours
                .iter()
                .filter_map(|other| Exchange::during(other, messages)),
        );
        let named = all.iter().filter(|exchange| exchange.names_key).count();
        let covered_ns: u64 = all.iter().map(|exchange| exchange.length_ns).sum();
        Some(((own.names_key, named, all.len(), covered_ns), own.reply))
    });
    match candidates.max_by_key(|(fit, _)| *fit) {
        Some((_, reply)) => timeline.seek(&reply.position).map(|()| {
            Some(Found {
                text: Some(reply.text.clone()),
            })
        }),
        None => Ok(None),
    }
}

/// A request and its reply that lie within an operation.
struct Exchange<'a> {
    names_key: bool,
    length_ns: u64,
    reply: &'a Message,
}

impl<'a> Exchange<'a> {
    fn during(operation: &Operation, messages: &'a [Message]) -> Option<Self> {
        let (span, key) = (
            operation.invoked.time_ns..operation.ended?.time_ns,
            operation.key.as_ref().map(ToString::to_string),
        );
        let within = messages
            .iter()
            .filter(|message| span.contains(&message.time_ns));
        let mut requests = within.clone().filter(|message| !message.is_reply);
        let reply = within.clone().rfind(|message| message.is_reply)?;
        Some(Exchange {
            length_ns: reply
                .time_ns
                .checked_sub(requests.clone().next()?.time_ns)?,
            names_key: key.is_some_and(|key| {
                requests.any(|request| request.text.contains(key.trim_matches('"')))
            }),
            reply,
        })
    }
}
