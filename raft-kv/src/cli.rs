//! The node's command line, usable as a standalone program or as a subcommand.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::net::IpAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use basics::Error;
use clap::Parser;

use crate::bugs::Bug;
use crate::kv::SessionLimits;
use crate::raft::{Name, Reads};
use crate::replica::Retention;
use crate::server::{self, Settings};
use crate::storage::LogFormat;
use crate::transport;

/// A node of a small Raft key-value store whose protocol can be broken on purpose.
#[derive(Debug, Clone, Parser)]
#[command(name = "raft-kv", version)]
pub struct Args {
    /// The name of this node.
    #[arg(long, value_name = "NAME", required_unless_present = "list_bugs")]
    node: Option<String>,

    /// All nodes of the cluster with their addresses, this one included.
    #[arg(
        long,
        value_name = "NAME=IP,…",
        value_delimiter = ',',
        value_parser = read_member,
        required_unless_present = "list_bugs"
    )]
    cluster: Vec<(String, IpAddr)>,

    /// Start as a non-member and wait to be added by a request to /members.
    #[arg(long)]
    join: bool,

    /// The port for clients.
    #[arg(long, value_name = "PORT", default_value_t = 8080)]
    client_port: u16,

    /// The port for the other nodes.
    #[arg(long, value_name = "PORT", default_value_t = 8081)]
    peer_port: u16,

    /// The directory for the log and the snapshot.
    #[arg(long, value_name = "DIR", required_unless_present = "list_bugs")]
    data: Option<PathBuf>,

    /// Switch on a bug; may be repeated.
    #[arg(long, value_name = "NAME")]
    bug: Vec<Bug>,

    /// List the bugs and exit.
    #[arg(long)]
    list_bugs: bool,

    /// The leader's heartbeat interval, in milliseconds.
    #[arg(long, value_name = "MS", default_value_t = 50,
        value_parser = clap::value_parser!(u64).range(1..=60_000))]
    heartbeat_ms: u64,

    /// The shortest election timeout, in milliseconds; the longest is twice that.
    #[arg(long, value_name = "MS", default_value_t = 300,
        value_parser = clap::value_parser!(u64).range(2..=600_000))]
    election_ms: u64,

    /// Take a snapshot after this many log entries.
    #[arg(long, value_name = "N", default_value_t = 1000,
        value_parser = clap::value_parser!(u64).range(1..))]
    snapshot_entries: u64,

    /// Keep at most this many client sessions. A client that loses its session while it retries may
    /// have its request applied twice.
    #[arg(long, value_name = "N", default_value_t = SessionLimits::default().count_max,
        value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(1..))]
    sessions_max: usize,

    /// Drop a client's session after this many milliseconds without use.
    #[arg(long, value_name = "MS", default_value_t = SessionLimits::default().idle_ms,
        value_parser = clap::value_parser!(u64).range(1..))]
    session_idle_ms: u64,

    /// The transport between nodes: tcp, or udp for one datagram per message.
    #[arg(long, value_name = "NAME", default_value = "tcp")]
    transport: transport::Kind,

    /// How a leader confirms its leadership for a read: read-index asks a majority, and lease
    /// trusts its clock.
    #[arg(long, value_name = "HOW", default_value = "read-index")]
    reads: Reads,

    /// The log format on disk. 2 converts a format 1 log at startup. 1 rejects a format 2 log, as
    /// an older program would.
    #[arg(long, value_name = "N", default_value = "1")]
    log_format: LogFormat,

    /// Whether the node checks Raft's invariants with Antithesis SDK assertions.
    #[arg(long, value_name = "on|off", default_value = "off", value_parser = ["on", "off"])]
    assertions: String,

    /// Whether the node appends its steps to the file that WHITEWATER_RAFT_TRACE names.
    #[arg(long, value_name = "on|off", default_value = "off", value_parser = ["on", "off"])]
    trace: String,
}

/// Runs a node until it fails, or lists the bugs.
///
/// The exit code is 0 after listing bugs, 2 for conflicting arguments, and 1 if the node cannot
/// start or continue. The reason goes to standard error. Argument parsing rejects unknown bugs,
/// also with exit code 2.
pub fn run(args: Args) -> ExitCode {
    if args.list_bugs {
        use std::io::{ErrorKind, Write, stderr, stdout};
        return match stdout().write_all(list_bugs().as_bytes()) {
            Err(error) if error.kind() != ErrorKind::BrokenPipe => {
                let _ = writeln!(
                    stderr(),
                    "raft-kv: failed to write standard output: {error}"
                );
                ExitCode::FAILURE
            }
            _ => ExitCode::SUCCESS,
        };
    }
    let (log_format, asserts) = (args.log_format, args.assertions == "on");
    let trace = (args.trace == "on").then(open_trace).transpose();
    let (trace, settings) = match trace.and_then(|trace| Ok((trace, settings(args)?))) {
        Ok(both) => both,
        Err(error) => {
            say(&format!("raft-kv: {error}"));
            return ExitCode::from(2);
        }
    };
    let Err(error) = server::serve(log_format, asserts, trace, settings, say);
    say(&format!("raft-kv: {error}"));
    ExitCode::FAILURE
}

fn open_trace() -> Result<File, String> {
    let path = std::env::var_os("WHITEWATER_RAFT_TRACE")
        .ok_or("--trace needs the name of a file in WHITEWATER_RAFT_TRACE")?;
    let file = File::options().append(true).create(true).open(&path);
    file.map_err(|error| format!("cannot open {}: {error}", path.display()))
}

/// The options that tune a node, as opposed to those that place it in a cluster.
const OPTIONS: [&str; 10] = [
    "heartbeat-ms",
    "election-ms",
    "snapshot-entries",
    "sessions-max",
    "session-idle-ms",
    "transport",
    "reads",
    "log-format",
    "assertions",
    "trace",
];

/// Checks that a node would accept these options. The names have no leading dashes.
///
/// # Errors
/// Returns a message about the unknown or invalid option.
pub fn check_options(options: &BTreeMap<String, String>) -> Result<(), String> {
    let known = OPTIONS.join(", ");
    if let Some(name) = options.keys().find(|name| !OPTIONS.contains(&&***name)) {
        return Err(format!(
            "raft-kv has no option `{name}` (hint: known: {known})"
        ));
    }
    let node = [
        "raft-kv",
        "--node",
        "n1",
        "--cluster",
        "n1=127.0.0.1",
        "--data",
        ".",
    ];
    let more = options
        .iter()
        .map(|(name, value)| format!("--{name}={value}"));
    let args = node.into_iter().map(str::to_owned).chain(more);
    let args = Args::try_parse_from(args).map_err(|error| {
        let text = error.to_string();
        let first = text.lines().next().unwrap_or_default();
        first.trim_start_matches("error: ").to_owned()
    })?;
    settings(args)?;
    Ok(())
}

/// Logs a line. Write errors are ignored, so that a full disk does not stop the node here.
fn say(line: &str) {
    let _ = writeln!(io::stderr().lock(), "{line}");
}

/// Returns a human-readable list of the bugs.
fn list_bugs() -> String {
    let mut text = String::new();
    for bug in Bug::ALL {
        let found_by = bug.found_by().unwrap_or("any");
        let found_as = match bug.anomalies() {
            [] => String::new(),
            names => format!(", as {}", names.join(" or ")),
        };
        text += &format!(
            "{bug}\n    {}\n    needs: {}\n    shows as: {}\n    breaks: {}\n    looked for by: {}\n    \
             found by the check: {found_by}{found_as}\n    source: {}\n",
            bug.summary(),
            bug.needs(),
            bug.symptom(),
            bug.breaks().name(),
            bug.recipe().options,
            bug.source()
        );
    }
    text
}

fn settings(args: Args) -> basics::Result<Settings> {
    let (Some(node), Some(data)) = (args.node, args.data) else {
        return Err(Error::usage("--node and --data are needed"));
    };
    if args.heartbeat_ms * 2 > args.election_ms {
        let refusal = Error::usage(format!(
            "an election timeout of {} ms leaves no room for heartbeats every {} ms",
            args.election_ms, args.heartbeat_ms
        ));
        return Err(refusal.with_hint("at least twice as long"));
    }
    let mut cluster = crate::raft::Members::new();
    for (name, ip) in args.cluster {
        if cluster.insert(Name::from(&*name), ip.into()).is_some() {
            return Err(Error::usage(format!("node {name} is in --cluster twice")));
        }
    }
    Ok(Settings {
        node: node.into(),
        cluster,
        join: args.join,
        client_port: args.client_port,
        peer_port: args.peer_port,
        data,
        bugs: args.bug.into_iter().collect(),
        heartbeat_ms: args.heartbeat_ms,
        election_ms: args.election_ms,
        retention: Retention {
            snapshot_entries: args.snapshot_entries,
            sessions: SessionLimits {
                count_max: args.sessions_max,
                idle_ms: args.session_idle_ms,
            },
        },
        transport: args.transport,
        reads: args.reads,
    })
}

fn read_member(text: &str) -> basics::Result<(String, IpAddr)> {
    let (name, ip) = text
        .split_once('=')
        .filter(|(name, _)| !name.is_empty())
        .ok_or_else(|| {
            Error::usage(format!("`{text}` is not NAME=IP")).with_hint("such as n1=10.0.0.1")
        })?;
    let ip = ip
        .parse()
        .map_err(|_| Error::usage(format!("`{ip}` is not an IP address")))?;
    Ok((name.to_owned(), ip))
}
