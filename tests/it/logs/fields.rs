//! A field is used, or known to be irrelevant, or it stops the verdict.

use super::{REGISTER, check, events};
use crate::dialects::edn;

/// Gives each record a client, and a second of its own.
fn records(operations: &str) -> String {
    let timed = (1..)
        .zip(operations.split(';'))
        .map(|(at, fields)| format!("client={at} call_ms={at}000 return_ms={at}010 {fields}"));
    Vec::from_iter(timed).join(";")
}

const KV: &str = "--model kv";
const KV_ALL: &str = "--model kv-all";

#[test]
#[rustfmt::skip]
fn an_unknown_field_of_an_update_stops_the_verdict() {
    let lost = |name| records(&format!("op=put key=a value=1; op=put key=a value=2 {name}=1; op=put key=a value=3 {name}=1"));
    let all = |fields: &str| records(&format!("op=put key=a value=1 {fields}; op=put key=b value=2 {fields}; op=get key=a value=1 {fields}"));
    let spans = |put, get| records(&format!("op=put key=a value=1 {put}; op=get key=a value=null {get}"));
    let numbered = |asked, answered, read| edn(&format!(
        "0 :invoke write 1 :index 0; 0 :ok write 1 :index 1; 0 :invoke write 2 :index 2 {asked}; \
         0 :ok write 2 :index 3 {answered}; 0 :invoke read nil :index 4 {read}; 0 :ok read 1 :index 5"
    ));
    check(&[
        (&lost("provided"), KV, 2, "--field ROLE=provided"),
        (&lost("provided"), "--model kv --field from=provided --status cas:=ok", 1, "INVALID"),
        (&lost("provided"), "--model kv --field ignore=provided", 0, "VALID"),
        (&lost("opts").replace("opts=1", "opts={'unless':1}"), KV, 2, "opts.unless"),
        (&events("write value=1 >; write value=2 epoch=4 >"), REGISTER, 2, "ROLE=epoch"),
        (&edn("write 1; 0 :invoke write 2 :unless 1; 0 :ok write 2"), REGISTER, 2, "ROLE=unless"),
        (&lost("time_to_live"), KV, 2, "ROLE=time_to_live"),
        (&lost("read_ts"), KV, 2, "ROLE=read_ts"),
        (&lost("snapshot_id"), KV, 2, "ROLE=snapshot_id"),
        (&lost("wall_time_ns"), KV, 0, "VALID"),
        (&records("op=put key=a value=1 db=1; op=put key=a value=2 db=2; op=get key=a value=1 db=1").replace("client=3", "client=1"), KV, 2, "ROLE=db"),
        (&events("write value=1 duration=5 >; read > value=null"), REGISTER, 2, "ROLE=duration"),
        (&events("write value=1 > duration=5; read > value=null"), REGISTER, 1, "INVALID"),
        (&events("write value=1 > written=false; read > value=null"), REGISTER, 2, "written"),
        (&events("write value=1 was=a > swapped=false; write value=2 was=a > swapped=false; read > value=null"), REGISTER, 2, "ROLE=swapped"),
        (&events("write value=1 > swapped=false; read > value=null swapped=false"), REGISTER, 1, "INVALID"),
        (&events("write value=1 >; write value=2 fail_if_exists=true >"), REGISTER, 2, "ROLE=fail_if_exists"),
        (&events("write value=1 >; write value=2 max_age=1 > type=info; read > value=null"), REGISTER, 2, "ROLE=max_age"),
        (&events("write value=1 life=5 >; write value=2 life=5 >; read > value=null"), REGISTER, 2, "ROLE=life"),
        (&events("write value=1 acks=all >; write value=2 acks=all >; read > value=null"), REGISTER, 1, "INVALID"),
        (&lost("client_creates"), KV, 2, "ROLE=client_creates"),
        (&all("cluster=blue"), KV, 0, "VALID"),
        (&lost("latency_ms"), KV, 0, "VALID"),
        (&lost("traceId"), KV, 0, "VALID"),
        (&records("op=put key=a value=1 status=ok; op=put key=a value=2 provided=7 status=fail"), KV, 0, "VALID"),
        (&records("op=put key=a value=1 shard=1; op=put key=b value=2 shard=2; op=get key=a value=1 shard=1"), KV, 0, "VALID"),
        // Jepsen's extras are in completions, or in the invocations of reads too.
        (&numbered(":colour 3", "", ":colour 4"), REGISTER, 1, "INVALID"),
        (&numbered("", ":colour 3", ""), REGISTER, 1, "INVALID"),
        (&numbered(":region :eu", "", ""), REGISTER, 1, "INVALID"),
        (&numbered(":was 3", "", ""), REGISTER, 2, "ROLE=was"),
        (&numbered(":was 3", "", ":was nil"), REGISTER, 2, "ROLE=was"),
        (&numbered(":was 3", "", ""), "--model cas-register --field ignore=was", 1, "INVALID"),
        // A length of time that reads have too is a latency, or a setting of the clients.
        (&spans("duration=5", ""), KV, 2, "ROLE=duration"),
        (&spans("timeout_ms=5", ""), KV, 2, "ROLE=timeout_ms"),
        (&spans("duration_ms=5", "duration_ms=7"), KV, 1, "INVALID"),
        (&spans("timeout_ms=5", "timeout_ms=5"), KV, 1, "INVALID"),
        (&events("write value=1 timeout=5 >; read > value=null"), REGISTER, 2, "ROLE=timeout"),
        (&events("write value=1 timeout=5 >; read timeout=2 > value=null"), REGISTER, 1, "INVALID"),
    ]);
}

#[test]
#[rustfmt::skip]
fn conditions_are_checked() {
    let after = |rest: &str| records(&format!("op=put key=a value=1; {rest}"));
    check(&[
        (&after("op=put key=a value=2 expected=1 swapped=true; op=get key=a value=2"), KV, 0, "from=expected"),
        (&after("op=put key=a value=2 expected=1 swapped=true; op=put key=a value=3 expected=1 swapped=true"), KV, 1, "INVALID"),
        (&after("op=put key=a value=2 if_absent=true swapped=true"), KV, 1, "INVALID"),
        (&after("op=put key=a value=2 if_absent=true swapped=false; op=get key=a value=1"), KV, 0, "VALID"),
        (&after("op=put key=a value=2 if_absent=false; op=get key=a value=2"), KV, 0, "VALID"),
        (&after("op=put key=a value=2; op=delete key=a expected=1 swapped=true"), KV, 1, "INVALID"),
        (&after("op=cas key=a from=1 to=null swapped=true; op=cas key=a from=null to=2 swapped=true"), KV, 0, "VALID"),
        (&records("op=put key=a value=2 expected=1 swapped=true"), "--model kv --initial 1", 0, "VALID"),
        (&after("op=put key=a value=2 if_match=abc swapped=true"), KV, 2, "tag"),
    ]);
}

#[test]
#[rustfmt::skip]
fn lifetimes_ranges_and_tokens_are_checked() {
    let expiring = |ttl| records(&format!("op=put key=a value=1 {ttl}; op=get key=a value=null"));
    let scan = |rest| records(&format!("op=put key=a/1 value=1; op=put key=b/1 value=2; op=get prefix=a/ result={rest}"));
    let lock = |tokens: [u8; 2]| events(&format!("acquire > token={}; release >; acquire > token={}", tokens[0], tokens[1]));
    check(&[
        (&expiring("ttl_ms=500"), KV_ALL, 0, "VALID"),
        (&expiring("ttl_ms=5000"), KV_ALL, 1, "lease"),
        (&expiring("ttl_ms=500"), KV, 2, "--model kv-all"),
        (&expiring("ttl=500"), KV_ALL, 3, "ttl-ms=ttl"),
        (&expiring("ttl=500"), "--model kv-all --field ttl-s=ttl", 1, "INVALID"),
        (&records("op=put key=a value=1 ttl_ms=5000; op=put key=a value=2 expected=1 swapped=true"), KV_ALL, 0, "VALID"),
        (&scan("[['a/1',1]]"), KV_ALL, 0, "VALID"),
        (&scan("[]"), KV_ALL, 1, "INVALID"),
        (&scan("[]"), KV, 2, "--model kv-all"),
        (&lock([1, 2]), "--model fenced-lock", 0, "VALID"),
        (&lock([2, 1]), "--model fenced-lock", 1, "INVALID"),
        (&lock([2, 1]), "--model mutex", 2, "--model fenced-lock"),
    ]);
}

#[test]
#[rustfmt::skip]
fn an_option_applies_or_is_an_error() {
    let (log, record) = (events("write value=1 >; read > value=1"), records("op=write value=1"));
    let refused = events("write value=1 >; cas value=[1,2] > type=fail error=mismatch");
    check(&[
        (&log, "--model register --field key=cell", 2, "no record has this field"),
        (&log, "--model register --no-return=-1", 2, "--no-return does nothing"),
        (&log, "--model register --time-unit ms", 2, "--time-unit does nothing"),
        (&record, "--model register --field time=client", 2, "only events"),
        (&log, "--check set --nil-reads any", 2, "--nil-reads"),
        (&log, "--raft-trace --initial 0", 2, "--initial"),
        (&log, "--model kv --op write=append", 0, "append: 1"),
        (&refused, "--model cas-register --failed-cas observed", 1, "INVALID"),
        (&events("write value=1 >; cas value=[1,2] > swapped=false"), "--model cas-register --failed-cas no-effect", 0, "VALID"),
    ]);
}
