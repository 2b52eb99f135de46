//! The usual names of the fields of records and events. Case and punctuation do not count.

use super::outcomes;
use super::weights::Weight;
use crate::kafka::{REBALANCE_LOG, SEEK_TO_BEGINNING};
use crate::value::Value;

/// What a field stands for.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    strum::Display,
    strum::EnumCount,
    strum::EnumString,
    strum::VariantArray,
    strum::VariantNames,
)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Role {
    Client,
    /// The type of an event, which tells an invocation from a completion.
    Event,
    /// What the two events of an operation share.
    Id,
    /// The time of an event.
    Time,
    /// The place of an event in the order of all.
    Index,
    Call,
    Return,
    /// The request: a map of further fields, or the argument.
    Input,
    /// The reply: a map of further fields, or the result.
    Output,
    Op,
    Key,
    /// The argument of an update, and the result of a query.
    Value,
    Argument,
    Result,
    /// What a `cas` expects, or the source of a transfer.
    From,
    /// What a `cas` writes, or the target of a transfer.
    To,
    Amount,
    Version,
    ExpectedVersion,
    /// A flag: the write needs a missing key.
    IfAbsent,
    /// A flag: the write deletes the key.
    Delete,
    /// How long a key or a lock lives.
    TtlMs,
    TtlS,
    Lease,
    /// The fencing token of a lock.
    Token,
    Owner,
    /// What the keys of a scan begin with, or a flag that says so of its key.
    Prefix,
    Limit,
    /// A flag: the key exists.
    Found,
    /// A flag: the `cas` swapped.
    Swapped,
    /// A flag: the operation succeeded.
    Ok,
    /// A word for the outcome.
    Status,
    /// A word for the outcome that is empty on success, or a flag that is named by such a word.
    Error,
    Node,
    /// In metadata: the value before the first operation.
    Initial,
    Ignore,
}

impl Role {
    /// Returns true if several fields of a record may have it.
    pub(crate) fn is_shared(self) -> bool {
        matches!(self, Role::Ok | Role::Status | Role::Error | Role::Ignore)
    }

    /// Returns true if it makes another operation of a plain one, as a condition does.
    pub(crate) fn is_qualifier(self) -> bool {
        self == Role::From || (Role::ExpectedVersion..=Role::Limit).contains(&self)
    }
}

/// The part of a record that a field is in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::EnumCount)]
pub(super) enum Scope {
    Top,
    /// The top of an event. It has more names, but its fields are then at the `Top`.
    Event,
    Input,
    Output,
}

/// What a name says of its field.
#[derive(Debug, Clone, Copy)]
pub(super) struct Known {
    pub role: Option<Role>,
    pub scope: Scope,
}

const INPUTS: &str = "input in request req command cmd args params arguments";
const OUTPUTS: &str = "output out response resp reply result res";
const VALUES: &str = "value val v";
const VERSIONS: &str = "version ver";

/// Names that mean the same at the top of a record and in its input.
const OF_REQUESTS: [(Role, &str); 11] = [
    (
        Role::Op,
        "op f operation optype opname opkind kind type method action command cmd",
    ),
    (Role::Key, "key k"),
    (
        Role::Argument,
        "arg argument arg1 writevalue putvalue written",
    ),
    (
        Role::From,
        "from old oldvalue oldval expected expect expectedvalue expectedval ifvalue ifequal \
         ifequals ifeq prevvalue startkey fromkey",
    ),
    (
        Role::To,
        "to new newvalue newval arg2 endkey tokey rangeend",
    ),
    (Role::Amount, "amount delta"),
    (
        Role::ExpectedVersion,
        "expectedversion expectversion ifversion ifmatch ifrev ifrevision expectedrev \
         expectedrevision expectedetag",
    ),
    (
        Role::IfAbsent,
        "ifabsent ifnotexists ifmissing ifnonematch onlyifabsent createonly mustnotexist nx",
    ),
    (Role::Delete, "del delete tombstone"),
    (Role::Prefix, "prefix keyprefix"),
    (Role::Limit, "limit"),
];

/// Names that mean the same in any part of a record.
const OF_LEASES: [(Role, &str); 5] = [
    (
        Role::TtlMs,
        "ttlms ttlmillis leasems leasettlms lifetimems expiresinms px",
    ),
    (
        Role::TtlS,
        "ttl ttls ttlsec ttlsecs ttlseconds leasettl leaseseconds ex",
    ),
    (Role::Lease, "lease leaseid"),
    (Role::Token, "token fence fencetoken fencingtoken"),
    (Role::Owner, "owner ownerid"),
];

/// Names that mean the same at the top of a record and in its output.
const OF_REPLIES: [(Role, &str); 6] = [
    (Role::Result, "readvalue returnvalue retval observed got"),
    (Role::Found, "found exists present"),
    (Role::Swapped, "swapped didswap casok casapplied cassuccess"),
    (
        Role::Ok,
        "ok success succeeded successful applied acked acknowledged committed done",
    ),
    (Role::Status, "status outcome state st code rc"),
    (Role::Error, "exception failed failure"),
];

/// Names that mean something only in an event, or something else.
const OF_EVENTS: [(Role, &str); 6] = [
    (Role::Client, "p"),
    (
        Role::Id,
        "id opid operationid requestid reqid callid invocationid",
    ),
    (Role::Index, "index idx seq seqno seqnum"),
    (Role::Node, "node nodeid server host"),
    (Role::Input, "arg"),
    (Role::Output, "ret return returned"),
];

/// The fields of our own events that are read as they are.
pub(super) const ANNOTATIONS: [&str; 4] = ["position", "as_of", "stale", "final?"];

const TYPES: &str = "type kind event phase eventtype eventkind ev e t stage action status state";
const TIMES: &str = "time t ts timestamp at when clock wall walltime wallclock mono monotonic unix \
                     datetime eventtime loggedat asctime";

const CLIENTS: &str = "client process proc thread worker session clerk goroutine cid tid pid";

const CALLS: &str = "call called start started invoke invoked invocation inv begin sent send t0";
const RETURNS: &str = "return returned ret end ended finish finished complete completed completion \
                       stop recv received t1";

/// The endings of names that give a unit of time, with its nanoseconds.
const UNITS: [(&str, u64); 4] = [
    ("ns nano nanos unixnano", 1),
    ("us micros", 1_000),
    ("ms millis", 1_000_000),
    ("s sec secs seconds", 1_000_000_000),
];

/// Returns the letters and digits of a name, in lower case.
pub(super) fn plain(name: &str) -> impl Iterator<Item = char> {
    let letters = name.chars().filter(|it| it.is_alphanumeric());
    letters.flat_map(char::to_lowercase)
}

/// Returns true if `name` is one of the words of `list`.
pub(super) fn is_in(list: &str, name: &str) -> bool {
    let mut words = list.as_bytes().split(|byte| *byte == b' ');
    words.any(|word| word == name.as_bytes())
}

/// Returns the members of a map whose names are texts.
pub(super) fn members(map: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let members = match map {
        Value::Map(members) => &members[..],
        _ => &[],
    };
    members
        .iter()
        .filter_map(|(name, value)| Some((name.as_text()?, value)))
}

/// Returns true for the names in Jepsen's events.
pub(super) fn is_standard(name: &str) -> bool {
    is_in("index time process type f key value node error", name)
}

/// Returns true if a field of this name may tell an invocation from a completion.
pub(super) fn may_be_type(name: &str) -> bool {
    is_in(TYPES, &String::from_iter(plain(name)))
}

/// Returns true for a name such as `initial`, `init_state` or `defaultValue`.
pub(super) fn is_of_initial(name: &str) -> bool {
    let name = String::from_iter(plain(name));
    let mut stems = stems(
        &name,
        "value values val state data balances kv store register",
    );
    stems.any(|stem| {
        is_in("initial init", stem) || (stem != name && is_in("start starting default", stem))
    })
}

/// Returns the name itself, and what is left of it without each of the endings that it has.
fn stems<'a>(name: &'a str, endings: &'a str) -> impl Iterator<Item = &'a str> {
    let endings = endings.split(' ').chain([""]);
    endings.filter_map(move |ending| name.strip_suffix(ending))
}

/// Returns the role and the unit of a name such as `call`, `start_time_ms` or `t_end`.
fn of_time(name: &str) -> Option<(Role, Option<u64>)> {
    let units = UNITS.map(|(endings, ns)| (endings, Some(ns)));
    let mut units = [("", None)].into_iter().chain(units);
    units.find_map(|(endings, unit)| {
        let mut bare = stems(name, endings).flat_map(|it| stems(it, "time ts at timestamp"));
        bare.find_map(|stem| {
            let stems = ["", "t", "ts", "time"].map(|it| stem.strip_prefix(it));
            let is = |list| stems.iter().flatten().any(|stem| is_in(list, stem));
            // Without an ending, these are the request and the reply themselves.
            let is_reply = stem != name && is("response resp reply");
            match is(CALLS) || (stem != name && is("request req")) {
                true => Some((Role::Call, unit)),
                false => (is(RETURNS) || is_reply).then_some((Role::Return, unit)),
            }
        })
    })
}

/// Returns the nanoseconds in the unit that the name of a time ends with.
pub(super) fn unit_ns(name: &str) -> Option<u64> {
    let last = name.rsplit(['_', '-', '.', ' ', '(']).next()?;
    let last = String::from_iter(plain(last));
    let named = UNITS.iter().find(|(endings, _)| is_in(endings, &last));
    let named = named.map(|(_, ns)| *ns);
    named.or_else(|| of_time(&String::from_iter(plain(name)))?.1)
}

/// Returns what a name at the top of a record stands for.
pub(super) fn at_top(name: &str) -> Known {
    known(name, Scope::Top)
}

/// Returns what a name stands for. At the top, `input_key` and `Input.Key` are the input's `key`.
pub(super) fn known(name: &str, scope: Scope) -> Known {
    if scope == Scope::Event {
        let role = in_event(name);
        return role.map_or_else(
            || at_top(name),
            |_| Known {
                role,
                scope: Scope::Top,
            },
        );
    }
    // `fail_if_exists` tells no outcome, but `precondition_failed` does.
    let is_condition = || Weight::of(name) == Weight::Bearing;
    let of_outcome = |word: &str| {
        let is_answer = || outcomes::is_word(word) && !outcomes::is_bad_news(word);
        of_outcome(word).filter(|_| !is_condition() || is_answer())
    };
    let name = String::from_iter(plain(name));
    let role = role_of(&name, scope);
    if role.is_none() && scope == Scope::Top {
        for (prefixes, scope) in [(INPUTS, Scope::Input), (OUTPUTS, Scope::Output)] {
            for prefix in prefixes.split(' ') {
                let Some(rest) = name.strip_prefix(prefix) else {
                    continue;
                };
                let role = role_of(rest, scope).or_else(|| of_outcome(rest));
                if role.is_some() || ["input", "output"].contains(&prefix) {
                    return Known { role, scope };
                }
            }
        }
    }
    let role = role.or_else(|| of_outcome(&name).filter(|_| scope != Scope::Input));
    Known { role, scope }
}

fn in_event(name: &str) -> Option<Role> {
    match name {
        _ if ANNOTATIONS.contains(&name) => return Some(Role::Ignore),
        // These bear on a poll, so they must be refused like any status that is not understood.
        REBALANCE_LOG | SEEK_TO_BEGINNING => return Some(Role::Status),
        _ => {}
    }
    let name = String::from_iter(plain(name));
    let mut bare = UNITS.iter().flat_map(|(endings, _)| stems(&name, endings));
    let is_time = bare.any(|stem| is_in(TIMES, stem));
    let listed = OF_EVENTS.iter().find(|(_, names)| is_in(names, &name));
    listed
        .map(|(role, _)| *role)
        .or(is_time.then_some(Role::Time))
}

/// Returns true for a name of what an update returns, and the next one may expect.
pub(super) fn is_of_version(name: &str) -> bool {
    let name = String::from_iter(plain(name));
    is_in(
        "version ver newversion rev revision modrevision etag",
        &name,
    )
}

/// Returns true for a name such as `client-3`.
pub(super) fn is_of_client(name: &str) -> bool {
    let letters = String::from_iter(plain(name).filter(|it| !it.is_numeric()));
    is_in(CLIENTS, &letters)
}

fn role_of(name: &str, scope: Scope) -> Option<Role> {
    let among = |rows: &[(Role, &str)]| {
        let mut rows = rows.iter();
        rows.find(|(_, names)| is_in(names, name)).map(|it| it.0)
    };
    let is_client = stems(name, "id").any(|stem| is_in(CLIENTS, stem));
    let role = match scope {
        Scope::Top | Scope::Event => among(&OF_REQUESTS)
            .or_else(|| among(&OF_REPLIES))
            .or_else(|| among(&[(Role::Input, INPUTS), (Role::Output, OUTPUTS)]))
            .or_else(|| among(&[(Role::Value, VALUES), (Role::Ignore, "id index")]))
            .or_else(|| Some(of_time(name)?.0))
            .or(is_client.then_some(Role::Client))
            .or_else(|| is_of_initial(name).then_some(Role::Initial)),
        Scope::Input => among(&OF_REQUESTS)
            .or_else(|| among(&[(Role::Argument, VALUES), (Role::ExpectedVersion, VERSIONS)])),
        Scope::Output => among(&OF_REPLIES).or_else(|| {
            let results = (Role::Result, "value val v result");
            among(&[results, (Role::Version, VERSIONS), (Role::Ignore, "key op")])
        }),
    };
    role.or_else(|| among(&OF_LEASES))
        .or(is_client.then_some(Role::Ignore))
}

/// Recognizes any other name that may tell the outcome. It must not be passed over.
fn of_outcome(name: &str) -> Option<Role> {
    let has = |parts: &str| parts.split(' ').any(|part| name.contains(part));
    let is_span = UNITS.iter().any(|(endings, _)| {
        stems(name, endings).any(|stem| stem != name && stem.ends_with("timeout"))
    });
    if has("err fail abort cancel crash") || outcomes::is_word(name) && !is_span {
        return Some(Role::Error);
    }
    has("status outcome success").then_some(Role::Status)
}
