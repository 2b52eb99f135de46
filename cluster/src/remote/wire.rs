//! The protocol between the controller and an agent: one JSON message per line.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use faults::target::{FileAccess, Harm, ProgramAction};
use faults::{Clock, DiskRule, Distortion, Resource, Spot, Treatment, Unavailable};
use histories::Value;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::exit::{NodeExit, RestartPolicy};

/// How much of a log is sent at once.
pub(super) const PIECE_BYTES_MAX: u64 = 256 << 10;

/// An agent assumes that its controller is dead after this long without a request. A live
/// controller requests logs several times a second.
pub(super) const SILENCE_LIMIT: Duration = Duration::from_secs(60);

/// A request to an agent. Each is answered once, in order of completion.
#[derive(Debug, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Ask {
    /// Starts tracing with this filter, under this role. The lines come as [`AgentMessage::Trace`].
    Trace { role: String, filter: String },
    /// Checks the host's capabilities. Returns [`Examined`].
    Examine,
    /// Reserves the host for this run and removes the leftovers of dead runs.
    Claim,
    /// Acts on the node's disk. Returns evidence.
    Disk(DiskRequest),
    /// Returns the source address used to reach each peer, as `Vec<Ipv4Addr>`.
    Sources { peers: Vec<Ipv4Addr> },
    /// Listens for one connection and sends it the agent's token. Returns the port, as `u16`.
    Meet,
    /// Starts the node for the first time and waits until it serves.
    Launch(Box<Launch>),
    /// Kills every process of the node. Returns evidence.
    Kill,
    /// Asks the node to exit. Returns evidence.
    Terminate { grace_ms: u64 },
    /// Restarts the node. Returns evidence.
    Start,
    /// Sets a variable for the later starts of the node's program.
    SetVariable { name: String, value: String },
    /// Suspends every process of the node. Returns evidence.
    Pause,
    /// Resumes the node's processes. Returns evidence.
    Resume,
    /// Acts on one program of the node. Returns evidence.
    OnProgram {
        program: String,
        action: ProgramAction,
    },
    /// Limits one of the node's resources. Returns [`Limited`].
    Limit {
        resource: Resource,
        amount: Option<u64>,
    },
    /// Distorts one of the node's clocks. Returns evidence.
    Distort {
        clock: Clock,
        distortions: Vec<(u64, Distortion)>,
    },
    /// Replaces the host's network rules.
    SetRules(HostRules),
    /// Returns this fault's [`faults::RuleCounts`] on this host.
    Counts { fault: u64 },
    /// Resets the connections to these peers. Returns their number, as `u64`.
    Reset {
        peers: Vec<Ipv4Addr>,
        ports: Vec<u16>,
    },
    /// Reads each log from its offset in `from`. Returns [`Tail`].
    Tail { from: Vec<u64> },
    /// Runs a command, which must exit with status 0. Returns its standard output, as `String`.
    Run {
        words: Vec<String>,
        variables: Vec<(String, String)>,
        limit_ms: u64,
    },
    /// Stops the node permanently.
    Stop,
    /// Removes the leftovers of dead runs. Returns one [`Healed`] per run.
    Heal,
    /// Undoes all changes, removes the folder and exits. The agent's last answer lists any cleanup
    /// errors, as `Vec<String>`.
    Leave,
}

/// A request with its ID.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub id: u64,
    pub ask: Ask,
}

/// A message from an agent.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum AgentMessage {
    /// The first message.
    Hello(Hello),
    /// The answer to a request.
    Answer { id: u64, value: Json },
    /// A request failed.
    Refusal { id: u64, why: String },
    /// The node was started, or exited unexpectedly.
    Life(Life),
    /// Something other than a fault disturbed the host.
    Disturbance(String),
    /// A line of the trace, from the agent or one of its stages.
    Trace(String),
}

/// The agent's view of its connection.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Hello {
    /// The controller's source address and the host address that it connected to, if IPv4.
    pub from: Option<Ipv4Addr>,
    pub reached: Option<Ipv4Addr>,
}

/// The node that an agent is to run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Launch {
    pub name: String,
    pub address: Ipv4Addr,
    /// Files to write before its first start.
    pub files: Vec<(PathBuf, String)>,
    /// Commands that run in sequence before its first start.
    pub prepare: Vec<Command>,
    /// Commands that run after its last stop.
    pub teardown: Vec<Command>,
    /// Whether it gets a FUSE disk, and which model that follows.
    pub disk_faults: bool,
    pub disk_model: faults::target::DiskModel,
    pub seed: u64,
    /// A new folder for the data outside the agent's own, and whether it stays.
    pub data_home: Option<PathBuf>,
    pub keep_data: bool,
    /// The bytes to capture of each packet, and the peers whose packets are captured.
    pub capture: Option<(u32, Vec<Ipv4Addr>)>,
    /// The node's commands, which run concurrently.
    pub commands: Vec<Command>,
    /// The index of each of them that has a name.
    pub programs: BTreeMap<String, u8>,
    /// The user, by name or number, that all commands run as.
    pub user: Option<String>,
    /// The node's folder.
    pub folder: PathBuf,
    pub data_dir: PathBuf,
    pub log_dir: PathBuf,
    /// Its logs other than the standard streams.
    pub logs: Vec<PathBuf>,
    /// The port on which it listens once ready. `None` if it is ready as soon as it starts.
    pub port: Option<u16>,
    pub ready_limit_ms: u64,
    pub restart: Option<RestartPolicy>,
}

/// A program of a node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Command {
    /// The candidates for [`crate::programs::find`]. Empty means this executable.
    pub programs: Vec<String>,
    pub args: Vec<String>,
    pub env: Vec<(String, String)>,
    pub folder: Option<PathBuf>,
    pub step_limit: Option<std::time::Duration>,
}

/// A call of [`faults::Disks`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum DiskRequest {
    Arm,
    LosePower { wait_ms: u64 },
    Impose { fault: u64, rule: DiskRule },
    Lift { fault: u64 },
    Damage { path: String, spots: Vec<Spot> },
    HasFired { fault: u64 },
    HasSeen(FileAccess),
    TakeCensus,
    Harm(Harm),
}

/// The network rules of one host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct HostRules {
    pub cuts: Vec<Cut>,
    pub shapings: Vec<Shaping>,
}

/// A treatment of the packets that one host sends to these peers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shaping {
    pub fault: u64,
    pub peers: Vec<Ipv4Addr>,
    pub ports: Vec<u16>,
    pub treatment: Treatment,
}

/// One host's part of a cut.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cut {
    pub fault: u64,
    pub ports: Vec<u16>,
    pub flap_period_ms: u64,
    /// The source and destination addresses of the packets to drop.
    pub pairs: Vec<(Ipv4Addr, Ipv4Addr)>,
}

/// The observed effect of a resource limit.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Limited {
    pub evidence: Json,
    pub was_reached: bool,
    pub is_reached: bool,
}

/// A piece of each of a node's logs: standard output, standard error, then the others.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Tail {
    pub pieces: Vec<Bytes>,
}

/// Bytes serialized as a string with one character per byte. ASCII text is unchanged.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub(super) struct Bytes(pub Vec<u8>);

/// A turn in the life of a node.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Life {
    Start,
    Exit(Exit),
}

/// An unexpected node exit.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Exit {
    /// The wait status.
    pub status: i32,
    pub last_lines: Vec<String>,
}

/// A host's capabilities.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Examined {
    /// Cuts by nf_tables.
    pub cuts: Result<(), Unavailable>,
    /// Connection resets.
    pub resets: Result<(), Unavailable>,
    /// Clock faults.
    pub clocks: Result<(), Unavailable>,
    /// Resource limits by cgroups.
    pub groups: Result<(), Unavailable>,
    /// Packet faults by netem.
    pub packets: Result<(), Unavailable>,
    /// Duplication by nf_tables.
    pub duplicates: Result<(), Unavailable>,
    /// FUSE disks.
    pub disks: Result<(), Unavailable>,
    /// No leftovers of dead runs.
    pub clean: Result<(), Unavailable>,
}

/// The result of cleaning up after one run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Healed {
    /// Its folder on the host.
    pub folder: String,
    /// The cleanup steps taken, in order. Empty if the run is still active.
    pub done: Vec<String>,
    /// The errors of failed steps, or the reason the run was skipped.
    pub problems: Vec<String>,
}

impl From<String> for Bytes {
    fn from(text: String) -> Self {
        // The sender uses only characters up to U+00FF.
        Bytes(
            text.chars()
                .map(|c| u8::try_from(c).unwrap_or(b'?'))
                .collect(),
        )
    }
}

impl From<Bytes> for String {
    fn from(bytes: Bytes) -> Self {
        bytes.0.into_iter().map(char::from).collect()
    }
}

impl Exit {
    pub(crate) fn of(exit: &NodeExit) -> Self {
        use std::os::unix::process::ExitStatusExt;
        Exit {
            status: exit.status.into_raw(),
            last_lines: exit.last_lines.clone(),
        }
    }
}

/// Encodes evidence for the wire.
pub(super) fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(truth) => Json::Bool(*truth),
        Value::Int(number) => Json::from(*number),
        Value::Text(text) => Json::from(&**text),
        Value::List(values) => values.iter().map(to_json).collect(),
        // Use a list of pairs, since a JSON object does not keep their order.
        Value::Map(entries) => {
            let pair = |(key, value)| Json::Array(vec![to_json(key), to_json(value)]);
            let pairs: Vec<Json> = entries
                .iter()
                .map(|(key, value)| pair((key, value)))
                .collect();
            serde_json::json!({ "map": pairs })
        }
    }
}

/// Decodes evidence from the wire.
pub(super) fn from_json(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(truth) => Value::Bool(*truth),
        Json::Number(number) => match number.as_i64() {
            Some(number) => Value::Int(number),
            None => Value::from(number.to_string()),
        },
        Json::String(text) => Value::from(text.as_str()),
        Json::Array(values) => Value::List(values.iter().map(from_json).collect()),
        Json::Object(object) => {
            let pairs = object.get("map").and_then(Json::as_array);
            let pair = |pair: &Json| (from_json(&pair[0]), from_json(&pair[1]));
            Value::Map(pairs.into_iter().flatten().map(pair).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn evidence_round_trips() {
        let value = Value::Map(vec![
            ("gone".into(), Value::List(vec![412.into(), (-1).into()])),
            (7.into(), Value::Nil),
            (
                "a".into(),
                Value::Map(vec![("map".into(), Value::Bool(true))]),
            ),
            ("by".into(), "SIGKILL".into()),
        ]);
        let line = serde_json::to_string(&to_json(&value)).unwrap();
        assert_eq!(from_json(&serde_json::from_str(&line).unwrap()), value);
    }

    #[test]
    fn log_bytes_round_trip() {
        let bytes = Bytes((0..=255).collect());
        let line = serde_json::to_string(&bytes).unwrap();
        assert!(!line.contains('\n'));
        assert_eq!(serde_json::from_str::<Bytes>(&line).unwrap(), bytes);
        assert_eq!(String::from(Bytes(b"n1 leads".to_vec())), "n1 leads");
    }
}
