//! The client API: parsing requests and formatting replies.

use std::net::{IpAddr, SocketAddr};

use hyper::Method;
use hyper::http::request::Parts;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Node, role};
use crate::kv::{Command, LeaseChange, Outcome, Request, RequestNumber, Step};
use crate::raft::{MemberChange, Name};
use crate::replica::{Answer, Call, Indexes};

/// The longest key.
const KEY_BYTES_MAX: usize = 1024;
/// The maximum number of steps in a transaction.
const STEPS_MAX: usize = 1000;

const RANGE: &str = r#"{"from":"KEY","to":"KEY"}, perhaps with "limit""#;

/// A parsed request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ApiRequest {
    Status,
    Members,
    /// A digest of the node's state.
    Digest,
    /// The value of a key in the node's own state.
    StaleGet(String),
    Call(Call),
}

/// An HTTP reply.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) body: Value,
    pub(super) location: Option<String>,
    /// The log indexes to report in headers.
    pub(super) indexes: Indexes,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ValueBody {
    value: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CasBody {
    /// Required, but may be `null`.
    #[serde(deserialize_with = "Option::deserialize")]
    old: Option<String>,
    new: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct GrantBody {
    ttl_ms: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LeasedBody {
    key: String,
    value: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TransactionBody {
    steps: Vec<Step>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
enum MembersBody {
    Add(String),
    Learner(String),
    Remove(String),
}

/// Parses a request, or returns the error reply.
pub(super) fn read_request(head: &Parts, body: &[u8]) -> Result<ApiRequest, Reply> {
    let path = head.uri.path();
    let segments: Vec<&str> = path.split('/').skip(1).collect();
    let change = |command| {
        let session = read_session(head)?;
        Ok(ApiRequest::Call(Call::Change(Request { session, command })))
    };
    match (&head.method, segments.as_slice()) {
        (&Method::GET, ["status"]) => Ok(ApiRequest::Status),
        (&Method::GET, ["members"]) => Ok(ApiRequest::Members),
        (&Method::POST, ["members"]) => Ok(ApiRequest::Call(Call::ChangeMembers(
            read_member_change(body)?,
        ))),
        (&Method::GET, ["digest"]) => Ok(ApiRequest::Digest),
        (&Method::GET, ["kv", key]) => {
            let key = read_key(key)?;
            let query = head.uri.query().unwrap_or_default();
            // Other query parameters have always been ignored.
            Ok(match query.split('&').any(|part| part == "stale=true") {
                true => ApiRequest::StaleGet(key),
                false => ApiRequest::Call(Call::Get(key)),
            })
        }
        (&Method::POST, ["txn"]) => {
            let steps = read_steps(body)?;
            Ok(ApiRequest::Call(Call::Transact(steps, read_session(head)?)))
        }
        (&Method::POST, ["scan"]) => Ok(ApiRequest::Call(Call::Scan(read_json(body, RANGE)?))),
        (&Method::POST, ["delete-range"]) => change(Command::DeleteRange(read_json(body, RANGE)?)),
        (&Method::POST, ["swap"]) => {
            let expected = r#"{"if":[["KEY","…" or null]],"then":[["KEY","…" or null]]}"#;
            change(Command::Swap(read_json(body, expected)?))
        }
        (method, ["leases", id, rest @ ..]) => {
            let id = id
                .parse()
                .map_err(|_| Reply::bad_request("a lease's ID is a whole number".into()))?;
            change(Command::Lease(id, read_lease_change(method, rest, body)?))
        }
        (method, ["kv", key, rest @ ..]) => {
            change(read_command(method, read_key(key)?, rest, body)?)
        }
        (_, ["status" | "members" | "digest" | "txn" | "scan" | "delete-range" | "swap"]) => {
            Err(wrong_method())
        }
        _ => Err(unknown_path()),
    }
}

fn read_command(
    method: &Method,
    key: String,
    rest: &[&str],
    body: &[u8],
) -> Result<Command, Reply> {
    match (method, rest) {
        (&Method::PUT, []) => {
            let ValueBody { value } = read_json(body, r#"{"value":"…"}"#)?;
            Ok(Command::Put { key, value })
        }
        (&Method::DELETE, []) => Ok(Command::Delete { key }),
        (&Method::POST, ["append"]) => {
            let ValueBody { value } = read_json(body, r#"{"value":"…"}"#)?;
            Ok(Command::Append { key, value })
        }
        (&Method::POST, ["cas"]) => {
            let CasBody { old, new } = read_json(body, r#"{"old":"…" or null,"new":"…"}"#)?;
            Ok(Command::Cas { key, old, new })
        }
        (_, [] | ["append" | "cas"]) => Err(wrong_method()),
        _ => Err(unknown_path()),
    }
}

fn read_lease_change(method: &Method, rest: &[&str], body: &[u8]) -> Result<LeaseChange, Reply> {
    match (method, rest) {
        (&Method::PUT, []) => {
            let GrantBody { ttl_ms } = read_json(body, r#"{"ttl_ms":1000}"#)?;
            Ok(LeaseChange::Grant(ttl_ms))
        }
        (&Method::DELETE, []) => Ok(LeaseChange::Revoke),
        (&Method::POST, ["renew"]) => Ok(LeaseChange::Renew),
        (&Method::POST, ["put"]) => {
            let LeasedBody { key, value } = read_json(body, r#"{"key":"KEY","value":"…"}"#)?;
            check_key(&key).map(|()| LeaseChange::Put(key, value))
        }
        (_, [] | ["renew" | "put"]) => Err(wrong_method()),
        _ => Err(unknown_path()),
    }
}

fn unknown_path() -> Reply {
    let known = "no such path (hint: /kv/KEY, /kv/KEY/append, /kv/KEY/cas, /txn, /scan, /swap, \
                 /delete-range, /leases/ID, /status, /members, /digest)";
    Reply::error(404, known, true)
}

fn wrong_method() -> Reply {
    Reply::error(405, "this path is not used with this method", true)
}

fn read_json<T: DeserializeOwned>(body: &[u8], expected: &str) -> Result<T, Reply> {
    serde_json::from_slice(body)
        .map_err(|error| Reply::bad_request(format!("the body is not {expected}: {error}")))
}

fn read_steps(body: &[u8]) -> Result<Vec<Step>, Reply> {
    let expected = r#"{"steps":[{"get":"KEY"},{"put":["KEY","…"]},{"append":["KEY","…"]}]}"#;
    let TransactionBody { steps } = read_json(body, expected)?;
    if !(1..=STEPS_MAX).contains(&steps.len()) {
        let count = steps.len();
        let why = format!("the transaction has {count} steps; it needs 1 to {STEPS_MAX}");
        return Err(Reply::bad_request(why));
    }
    steps.iter().try_for_each(|step| check_key(step.key()))?;
    Ok(steps)
}

fn read_member_change(body: &[u8]) -> Result<MemberChange, Reply> {
    let expected = r#"{"add":"NAME=IP"}, {"learner":"NAME=IP"} or {"remove":"NAME"}"#;
    Ok(match read_json(body, expected)? {
        MembersBody::Remove(name) => MemberChange::Remove(name.into()),
        MembersBody::Add(member) => {
            let (name, address) = read_member(&member)?;
            MemberChange::Add(name, address)
        }
        MembersBody::Learner(member) => {
            let (name, address) = read_member(&member)?;
            MemberChange::AddLearner(name, address)
        }
    })
}

fn read_member(member: &str) -> Result<(Name, IpAddr), Reply> {
    member
        .split_once('=')
        .filter(|(name, _)| !name.is_empty())
        .and_then(|(name, ip)| Some((name.into(), ip.parse().ok()?)))
        .ok_or_else(|| Reply::bad_request(format!("`{member}` is not NAME=IP")))
}

fn read_session(head: &Parts) -> Result<Option<RequestNumber>, Reply> {
    let read = |name: &str| match head.headers.get(name) {
        None => Ok(None),
        Some(value) => {
            let number = value
                .to_str()
                .ok()
                .and_then(|text| text.parse::<u64>().ok());
            let error = || Reply::bad_request(format!("{name} is not a whole number"));
            number.map(Some).ok_or_else(error)
        }
    };
    match (read("session-id")?, read("request-number")?) {
        (Some(session), Some(number)) => Ok(Some(RequestNumber { session, number })),
        (None, None) => Ok(None),
        _ => Err(Reply::bad_request(
            "session-id and request-number go together".into(),
        )),
    }
}

/// Decodes a key from a percent-encoded path segment.
fn read_key(segment: &str) -> Result<String, Reply> {
    let mut bytes = Vec::with_capacity(segment.len());
    let mut rest = segment.as_bytes();
    while let Some((&byte, after)) = rest.split_first() {
        rest = after;
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }
        let digits = after
            .get(..2)
            .and_then(|digits| std::str::from_utf8(digits).ok());
        let decoded = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        let error = || Reply::bad_request("% in a key is followed by two digits".into());
        bytes.push(decoded.ok_or_else(error)?);
        rest = &after[2..];
    }
    let key =
        String::from_utf8(bytes).map_err(|_| Reply::bad_request("the key is not UTF-8".into()))?;
    check_key(&key)?;
    Ok(key)
}

fn check_key(key: &str) -> Result<(), Reply> {
    match key.len() {
        1..=KEY_BYTES_MAX => Ok(()),
        length => Err(Reply::bad_request(format!(
            "the key has {length} bytes; it needs 1 to {KEY_BYTES_MAX}"
        ))),
    }
}

/// Converts the replica's answer to an HTTP reply.
pub(super) fn reply(node: &Node, answer: Answer, path: &str) -> Reply {
    match answer {
        Answer::Value(value) => Reply::ok(json!({ "value": value })),
        Answer::Outcome(Outcome::Done) | Answer::MembersChanged => Reply::ok(json!({})),
        Answer::Outcome(Outcome::Swapped(swapped)) => Reply::ok(json!({ "swapped": swapped })),
        Answer::Outcome(Outcome::Existed(existed)) => Reply::ok(json!({ "existed": existed })),
        Answer::Items(items) => Reply::ok(json!({ "items": items })),
        Answer::Outcome(Outcome::Deleted(count)) => Reply::ok(json!({ "deleted": count })),
        Answer::Outcome(Outcome::Granted(granted)) => Reply::ok(json!({ "granted": granted })),
        Answer::Outcome(Outcome::Alive(alive)) => Reply::ok(json!({ "alive": alive })),
        Answer::Outcome(Outcome::Superseded) => {
            Reply::error(409, "the session has had a later request", false)
        }
        Answer::Committed(reads) => Reply::ok(json!({ "committed": true, "reads": reads })),
        Answer::Outcome(Outcome::Aborted) => Reply::ok(json!({ "committed": false })),
        Answer::TooLarge => {
            let why =
                "the transaction reads and writes too much (hint: smaller values, fewer keys)";
            Reply::error(413, why, true)
        }
        Answer::NotLeader(Some((leader, ip))) => {
            let address = SocketAddr::new(ip, node.settings.client_port);
            let error = "not the leader";
            Reply {
                status: 307,
                body: json!({ "error": error, "leader": &*leader, "definite": true }),
                location: Some(format!("http://{address}{path}")),
                indexes: Indexes::default(),
            }
        }
        Answer::NotLeader(None) => Reply::error(503, "no leader", true),
        Answer::Refused(refused) => Reply::error(409, &refused.to_string(), true),
        Answer::Unknown => Reply::error(500, "leadership was lost on the way", false),
    }
}

/// Returns the node's own view of its Raft state.
pub(super) fn status(node: &Node) -> Value {
    let replica = node.replica.borrow();
    let raft = replica.raft();
    json!({
        "node": &*node.settings.node,
        "role": role(raft.role()),
        "term": raft.term(),
        "leader": raft.leader().map(AsRef::as_ref),
        "commit": raft.commit(),
        "applied": raft.applied(),
        "last_log": raft.log().last_index(),
        "snapshot": raft.snapshot_index(),
        "covered": raft.snapshot_index().saturating_sub(raft.log().start().0),
        "sessions": replica.kv().sessions(),
        "members": raft.members().keys().map(AsRef::as_ref).collect::<Vec<&str>>(),
    })
}

/// Returns a digest of the node's state with its applied index.
pub(super) fn digest(node: &Node) -> Reply {
    let replica = node.replica.borrow();
    match replica.kv().digest() {
        Ok(digest) => Reply::ok(json!({
            "applied": replica.raft().applied(),
            "digest": format!("{digest:016x}"),
        })),
        Err(error) => Reply::error(500, &format!("the state cannot be encoded: {error}"), true),
    }
}

/// The members and their addresses, as this node knows them.
pub(super) fn members(node: &Node) -> Value {
    let replica = node.replica.borrow();
    let members = replica.raft().members().iter();
    let learners: Vec<&str> = members
        .clone()
        .filter(|(_, member)| member.learner)
        .map(|(name, _)| name.as_ref())
        .collect();
    let members: serde_json::Map<String, Value> = members
        .map(|(name, member)| (name.to_string(), json!(member.address.to_string())))
        .collect();
    json!({ "members": members, "learners": learners })
}
