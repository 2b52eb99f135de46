//! Home-made logs are read as they are meant, or refused with the option that settles it.

mod fields;
mod readings;
mod shapes;

use std::fs;

use crate::dialects::edn;
use crate::support::{store, text, whitewater};

/// Checks rows of a log, arguments, exit code and expected words. In the log, `|` separates files,
/// `;` lines, and `'` is a quote. A line of `name=value` is a JSON object.
#[track_caller]
fn check(rows: &[(&str, &str, i32, &str)]) {
    for (log, args, code, words) in rows {
        let (folder, mut files) = (store(), Vec::new());
        for (number, content) in log.replace('\'', "\"").split('|').enumerate() {
            files.push(folder.path().join(format!("log{number}")));
            let lines = Vec::from_iter(content.split(';').map(line));
            fs::write(&files[number], lines.join("\n")).unwrap();
        }
        let files = files.iter().map(|file| text(file));
        let all = Vec::from_iter(["check"].into_iter().chain(files).chain(args.split(' ')));
        println!("{log}");
        whitewater(&all).expect(*code).says(&[words]);
    }
}

fn line(fields: &str) -> String {
    let member = |field: &str| {
        let (name, value) = field.split_once('=')?;
        let value = serde_json::from_str(value).unwrap_or(serde_json::Value::from(value));
        Some(format!("{name:?}:{value}"))
    };
    let members: Option<Vec<_>> = fields.split_whitespace().map(member).collect();
    members.map_or(fields.trim().to_owned(), |members| {
        format!("{{{}}}", members.join(","))
    })
}

/// Writes operations of process 0, each as `name fields of the invocation > those of the completion`.
fn events(operations: &str) -> String {
    let pairs = operations.split(';').map(|operation| {
        let (f, fields) = operation.trim().split_once(' ').unwrap();
        let (asked, answered) = fields.split_once('>').unwrap();
        let kind = if answered.contains("type=") {
            ""
        } else {
            "type=ok"
        };
        format!("process=0 type=invoke f={f} {asked}; process=0 {kind} f={f} {answered}")
    });
    Vec::from_iter(pairs).join(";")
}

const REGISTER: &str = "--model cas-register";

#[test]
#[rustfmt::skip]
fn a_field_that_may_decide_is_read_or_refused() {
    let cas = |answer| events(&format!("write value=1 >; cas value=[1,2] > {answer}; read > value=2"));
    let keyed = |name| events(&format!("write {name}=x value=1 >; read {name}=y > value=1"));
    let read = |answer| events(&format!("write value=1 >; read value=null > {answer}"));
    check(&[
        (&cas("value=[1,2] swapped=false"), REGISTER, 1, "swapped=swapped"),
        (&cas("value=[1,2] result=false"), REGISTER, 1, "INVALID"),
        (&cas("success=false"), REGISTER, 1, "INVALID"),
        (&cas("success=true"), REGISTER, 0, "VALID"),
        (&cas("type=fail swapped=false"), REGISTER, 1, "INVALID"),
        (&cas("type=info swapped=false"), REGISTER, 0, "VALID"),
        (&cas("type=info why=timeout"), REGISTER, 0, "ignored fields: why"),
        (&cas("previous=5"), REGISTER, 2, "--field swapped=NAME"),
        (&cas("won=false"), REGISTER, 2, "there is won"),
        (&cas("won=false"), "--model cas-register --field swapped=won", 1, "INVALID"),
        (&cas("swapped=false"), "--model-program false", 2, "would not reach the model"),
        (&keyed("k"), REGISTER, 1, "key=k"),
        (&keyed("cell"), REGISTER, 2, "--field key=NAME"),
        (&keyed("cell"), "--model register --field key=", 2, "ROLE=cell"),
        (&read("value=null output=1"), REGISTER, 0, "calls read"),
        (&read("result=1"), "--model register --format jsonl", 0, "result=result"),
        (&read("value=null seen=1"), REGISTER, 2, "--field result=NAME"),
        (&read("value=1 result=2"), REGISTER, 2, "--field result=result"),
        (&read("value=null error=timeout"), REGISTER, 2, "another field that it did not"),
        (&read("value=1 k=x"), REGISTER, 2, "in the completion"),
        (&read("value=1 note=fine"), REGISTER, 0, "line 3: process 0 calls read, which returns 1"),
        (&events("add > amount=5; read > value=1"), "--model counter", 2, "ROLE=amount"),
        (&edn("write 1; read nil -> nil :result 1"), REGISTER, 0, "result=result"),
        (&edn("write 1; read nil -> 1 :result 7"), REGISTER, 2, "--field result=result"),
        (&edn("0 :invoke read nil :index 0; 0 :ok read 1 :index 1 :result 7"), "--model register --initial 1", 0, "ignored fields: result"),
        (&edn("write 1; read nil -> 1 :status :aborted"), REGISTER, 2, "another field"),
        (&cas("error=mismatch"), REGISTER, 1, "INVALID"),
    ]);
}

#[test]
#[rustfmt::skip]
fn no_order_is_made_up() {
    let (read, write) = (events("read at=5 > at=6"), events("write value=1 at=1 > at=2"));
    let (split, joined) = (format!("{read}|{write}"), format!("{read};{write}"));
    let raced = "0 :invoke write 1 :index 0 :time 1; 0 :ok write 1 :index 1 :time 5; \
                 1 :invoke read nil :index 2 :time 4; 1 :ok read nil :index 3 :time 6";
    let touching = events("write value=1 at=1 > at=2; read at=2 > at=3").replace("=0", "=a");
    let nested = |outer: &str, inner: &str| (1..=6).fold(joined.replacen("process=0", "process=1", 2), |log, time| {
        log.replace(&format!("at={time}"), &format!("{outer}={{'{inner}':{time}}}"))
    });
    let numbered = events("read index=0 > index=1; read index=2 > index=3; write value=1 index=0 > index=1")
        .replacen("process=0", "process=1", 4);
    let idle = events("read at=0 > at=2; read at=2 > at=3");
    check(&[
        (&touching, REGISTER, 1, "INVALID"),
        (&format!("{touching}|{}", events("read at=2 > at=3")), REGISTER, 1, "INVALID"),
        (&format!("{}|{idle}", touching.replace("at=3", "at=3 value=1")), REGISTER, 0, "concurrent"),
        (&split, REGISTER, 1, "log1:1"),
        (&format!("{split};{{'process':0,'ty"), REGISTER, 1, "torn"),
        (&joined, "--model register --field time=", 0, "order of the file"),
        (&joined.replace("at=", "tick="), REGISTER, 2, "--field time=NAME"),
        (&joined.replace("at=", "elapsed_ms=").replacen("process=0", "process=1", 2), REGISTER, 2, "there is elapsed_ms"),
        (&nested("meta", "ts"), REGISTER, 2, "there is meta.ts"),
        (&nested("meta", "ts"), "--model register --field time=meta.ts", 1, "INVALID"),
        (&nested("time", "secs"), REGISTER, 1, "order of their times"),
        ("op=read start={'secs':1,'nanos':2} end={'secs':2}; op=write value=1 start={'nanos':5} end={'secs':1,'nanos':1}", REGISTER, 1, "INVALID"),
        (&edn("1 :invoke read nil :time 50; 1 :ok read 1 :time 60; 0 :invoke write 1 :time 1; 0 :info write 1 :time 5"), REGISTER, 0, "merged"),
        (&numbered, REGISTER, 2, "logs that were joined"),
        (&numbered.replace("index", "seq"), REGISTER, 2, "logs that were joined"),
        (&numbered, "--model register --field time=", 0, "order of the file"),
        (&joined.replace("at=", "seq="), REGISTER, 1, "order of their indexes"),
        (&split.replace("at=", "seq="), REGISTER, 2, "cannot be merged"),
        (&joined.replace("at=2", ""), REGISTER, 2, "has no time"),
        (&split.replace("at=2", "at=1").replace("at=6", "at=5"), REGISTER, 2, "may be a copy"),
        (&split.replacen("at=", "at_ms=", 2).replace("at=", "at_ns="), REGISTER, 2, "different units"),
        (&events("write value=1 at=1 > at=2; read at=2 > at=3"), REGISTER, 1, "order of the file"),
        (&edn(raced), REGISTER, 1, "order of the file"),
        ("event=call op=read; event=call op=read; event=return value=1", REGISTER, 2, "several invocations"),
        ("dir=go op=read; dir=ok value=1", "--model register --field event=dir --status go=invoke", 1, "event=dir"),
    ]);
}

#[test]
#[rustfmt::skip]
fn metadata_gives_the_initial_value_and_hides_no_operation() {
    let (read, record) = (events("read > value=7"), "op=read value=7 call=1 return=2");
    let keys = events("get key=1 > value=7; get key=b > value=null");
    check(&[
        (&format!("initial=7;{read}"), REGISTER, 0, "as the file says"),
        (&format!("initial=7;{read}"), "--model register --initial 8", 1, "overrides"),
        (&format!("type=meta config={{'init_value':7}};{record}"), REGISTER, 0, "VALID"),
        (&format!("started=0 client=3 first=7;{record}"), "--model kv --field initial=first", 0, "VALID"),
        (&format!("initial=7;{record}|initial=8;{record}"), REGISTER, 2, "--initial VALUE"),
        ("# seed 3, initial value: 7; op,value,call,return; read,7,1,2", REGISTER, 0, "as the file says"),
        ("# initial=7; op,value,call,return; read,,1,2; write,1,3,4; read,1,5,6", REGISTER, 1, "INVALID"),
        (&format!("type=init value=7;{read}"), REGISTER, 0, "as the file says"),
        (&format!("key=x initial=7;{read}"), REGISTER, 0, "as the file says"),
        (&format!("key=1 initial=7; key=c initial=8;{keys}"), "--model kv", 0, "as the file says"),
        (&format!("key=c initial=7;{record} key=d"), "--model kv", 1, "as the file says"),
        (&format!("{{:initial 7 :history [{}]}}", edn("read nil -> 7")), REGISTER, 0, "as the file says"),
        (&events("read > value=0"), REGISTER, 3, "--initial 0"),
        (&format!("{read};done=true"), REGISTER, 1, "rows of metadata"),
        (&format!("{record} initial=7"), REGISTER, 2, "--initial VALUE"),
        (&format!("initial={{'1':7}};{keys}"), "--model kv", 0, "VALID"),
        (&format!("initial={{'1':7}};{keys}"), REGISTER, 2, "--model kv"),
        (&keys, "--model kv --initial {\"1\":7,\"b\":7}", 1, "INVALID"),
        (&read, "--model kv --initial {1,7}", 2, "without a key"),
        (&format!("op=write value=7;{record}"), REGISTER, 2, "no time of call"),
        (&format!("seed=1;{read};process=0 status=ok"), REGISTER, 2, "the event has no type"),
    ]);
}

#[test]
fn a_missing_counter_is_zero() {
    for args in ["--workload jepsen/counter", "--model counter"] {
        check(&[
            (
                &edn("read nil; add 2; read nil -> 2"),
                args,
                0,
                "as nil is 0",
            ),
            (&edn("add 2; read nil"), args, 1, "as nil is 0"),
        ]);
    }
}

#[test]
fn the_registers_of_a_store_may_start_as_zero() {
    let zero = "txn [[:r 1 nil]] -> [[:r 1 0]]; txn [[:w 1 1]]; txn [[:r 1 nil]] -> [[:r 1 1]]";
    for (workload, more, code, words) in [
        ("wr", "", 0, "start as 0"),
        ("multi-register", "", 0, "start as 0"),
        ("wr", "; txn [[:w 2 0]]", 3, "--initial 0"),
        ("wr", "; txn [[:r 2 nil]]", 1, "INVALID"),
    ] {
        let folder = store();
        let run = folder.path().join(workload).join("20260101T000000.000Z");
        fs::create_dir_all(&run).unwrap();
        fs::write(run.join("history.edn"), edn(&format!("{zero}{more}"))).unwrap();
        whitewater(&["check", text(&run)])
            .expect(code)
            .says(&[words]);
    }
}

#[test]
fn logs_that_are_merged_by_whole_seconds_are_not_valid_by_their_ties() {
    let log = "10:00:01 client=1 event=call op=write value=1;10:00:03 client=1 event=return;\
               10:00:02 client=2 event=call op=read;10:00:02 client=2 event=return;\
               10:00:03 client=2 event=call op=read;10:00:04 client=2 event=return";
    check(&[
        (log, "--model register", 3, "whole seconds"),
        (log, "--model register --field time=timestamp", 0, "VALID"),
    ]);
}
