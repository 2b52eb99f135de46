//! Records of whole operations, in JSON and CSV.

use histories::records::{Guess, Layout, Mapping};
use histories::{History, Operation, Outcome, Value};
use proptest::prelude::*;

/// Reads a text with rules such as `field call=t`.
fn read(text: &str, rules: &[&str]) -> Result<History, String> {
    let mut mapping = Mapping::default();
    for rule in rules {
        match rule.split_once(' ').unwrap_or((rule, "")) {
            ("field", rule) => mapping.field(rule).expect(rule),
            ("op", rule) => mapping.operation(rule).expect(rule),
            ("status", rule) => mapping.status(rule).expect(rule),
            ("no-return", time) => mapping.no_return.push(time.to_owned()),
            ("initial", value) => mapping.initial = histories::edn::parse_value(value).ok(),
            _ => mapping.is_whole = true,
        }
    }
    let is_json = text.starts_with(['{', '[']);
    let layout = if is_json {
        Layout::JsonRecords
    } else {
        Layout::Csv
    };
    mapping.layout = Some(layout);
    histories::read_mapped("h", text.as_bytes(), &mapping).map_err(|error| error.to_string())
}

fn summary(history: &History) -> String {
    assert_eq!(history.validate(), Ok(()));
    let describe = |one: Operation| {
        let key = one.key.map(|key| format!(" {key}")).unwrap_or_default();
        let end = match one.outcome {
            Outcome::Ok => one.output.to_string(),
            other => format!("{other:?}"),
        };
        format!("{}{key} {} > {end}", one.f, one.input).replace('"', "'")
    };
    Vec::from_iter(history.operations().iter().map(describe)).join("; ")
}

/// Gives each record, or row after the header, a client and an interval of its own.
fn timed(text: &str) -> String {
    let lines = (0..).zip(text.lines().map(str::trim));
    let lines = lines.map(
        |(at, line)| match (line.strip_prefix('{'), at * 10, at * 10 + 5) {
            (Some(rest), call, end) => {
                format!("{{\"ClientId\":0,\"Call\":{call},\"Return\":{end},{rest}\n")
            }
            (None, 0, _) => format!("client,start,end,{line}\n"),
            (None, call, end) => format!("0,{call},{end},{line}\n"),
        },
    );
    lines.collect()
}

#[test]
fn usual_shapes_are_understood() {
    let rows: &[(&str, &[&str], &str)] = &[
        (
            r#"{"Input":{"Op":0,"Key":"k","Value":""},"Output":{"Value":""}}
               {"Input":{"Op":1,"Key":"k","Value":"a"},"Output":{"Value":""}}
               {"Input":{"Op":2,"Key":"k","Value":"b"},"Output":{}}
               {"Input":{"Op":0,"Key":"k"},"Output":{"Value":"ab"}}"#,
            &[],
            "get 'k' nil > nil; put 'k' 'a' > nil; append 'k' 'b' > nil; get 'k' nil > 'ab'",
        ),
        (
            r#"{"Input":{"op":true,"value":0},"Output":0}
               {"Input":{"op":false,"value":7},"Output":0}"#,
            &[],
            "get nil > nil; put 7 > nil",
        ),
        (
            r#"{"Input":{"Op":0,"Arg1":0,"Arg2":0},"Output":{"Ok":false,"Exists":true,"Value":0,"Unknown":false}}
               {"Input":{"Op":1,"Arg1":0,"Arg2":0},"Output":{"Ok":false,"Exists":false,"Value":0,"Unknown":true}}
               {"Input":{"Op":2,"Arg1":0,"Arg2":3},"Output":{"Ok":false,"Exists":false,"Value":0,"Unknown":false}}
               {"Input":{"Op":2,"Arg1":3,"Arg2":0},"Output":{"Ok":true,"Exists":false,"Value":0,"Unknown":false}}"#,
            &[],
            "get nil > 0; put 0 > Info; cas [0 3] > false; cas [3 0] > true",
        ),
        (
            r#"{"Input":{"Op":0,"Value":"","Version":0},"Output":{"Value":"","Version":0,"Err":"ErrNoKey"}}
               {"Input":{"Op":1,"Value":"a","Version":0},"Output":{"Value":"","Version":0,"Err":"OK"}}
               {"Input":{"Op":1,"Value":"b","Version":0},"Output":{"Value":"","Version":0,"Err":"ErrVersion"}}
               {"Input":{"Op":1,"Value":"c","Version":1},"Output":{"Value":"","Version":0,"Err":"ErrMaybe"}}
               {"Input":{"Op":0,"Value":"","Version":0},"Output":{"Value":"a","Version":1,"Err":"OK"}}"#,
            &[],
            "get nil > nil; cas [0 'a'] > 1; cas [0 'b'] > false; cas [1 'c'] > Info; get nil > [1 'a']",
        ),
        (
            r#"{"op":"get","value":""}
               {"op":"get","value":null}"#,
            &[],
            "get nil > ''; get nil > nil",
        ),
        (
            r#"{"op":{"Put":{"key":1,"value":2}}}
               {"op":{"Get":{"key":1}},"result":{"Get":2}}"#,
            &[],
            "put 1 2 > nil; get 1 nil > 2",
        ),
        (
            r#"{"cmd":["fetch","k"],"reply":{"body":{"data":4,"error":"gone"}}}
               {"cmd":["fetch","k"],"reply":{"body":{"data":4}}}"#,
            &[
                "field op=cmd.1",
                "field key=cmd.2",
                "field result=reply.body.data",
                "op fetch=get",
                "status *=unknown",
            ],
            "get 'k' nil > Info; get 'k' nil > 4",
        ),
        (
            r#"{"Input":{"Op":"cas","Old":1,"New":2},"Output":{"Ok":true}}
               {"Input":{"Op":"cas","Old":1,"New":3},"Output":{}}"#,
            &["status cas:=mismatch"],
            "cas [1 2] > true; cas [1 3] > false",
        ),
        (
            "Op,Value,Status,Error\nSET,1.0,OK,\nset,2,error,i/o timeout\nset,3,fail,no leader\nGET,,Not Found,",
            &[],
            "put 1 > nil; put 2 > Info; put 3 > Fail; get nil > nil",
        ),
        (
            "op,input,output\nget,,\nput,,\nput,a,",
            &["initial \"\""],
            "get nil > ''; put '' > nil; put 'a' > nil",
        ),
        (
            r#"{"Input":{"Op":9,"Path":"/a"},"Output":{"Err":"boom"}}"#,
            &["whole"],
            "call {'Op' 9, 'Path' '/a'} > {'Err' 'boom'}",
        ),
        (
            r#"{"Input":1,"Output":{"Error":"context deadline exceeded"}}
               {"Input":2,"Output":{"Unknown":true}}
               {"Input":3,"Output":{"Error":"","Unknown":false}}"#,
            &["whole"],
            "call 1 > Info; call 2 > Info; call 3 > {'Error' '', 'Unknown' false}",
        ),
        (
            r#"{"Input":1,"Output":{"Error":"leader changed"}}
               {"Input":2,"Output":{"Ok":false}}"#,
            &["whole", "status *=unknown"],
            "call 1 > Info; call 2 > {'Ok' false}",
        ),
        (
            r#"{"Input":1,"Output":{"Status":"pending"}}
               {"Input":2,"Output":{"Status":"UNKNOWN"}}
               {"Input":3,"Output":{"State":"timed out"}}
               {"Input":4,"Output":{"Pending":true}}
               {"Input":5,"Output":{"Status":"timeout"}}
               {"Input":6,"Output":{"Err":"unknown"}}
               {"Input":7,"Output":{"Status":"maybe"}}"#,
            &["whole", "status maybe=unknown"],
            "call 1 > {'Status' 'pending'}; call 2 > {'Status' 'UNKNOWN'}; \
             call 3 > {'State' 'timed out'}; call 4 > {'Pending' true}; \
             call 5 > Info; call 6 > Info; call 7 > Info",
        ),
        (
            "verb,status\nspin,aborted\nspin,503",
            &["whole", "status 503=fail"],
            "call {'verb' 'spin', 'status' 'aborted'} > {'verb' 'spin', 'status' 'aborted'}; \
             call {'verb' 'spin', 'status' 503} > Fail",
        ),
        (
            "verb,n\nspin,2",
            &["whole"],
            "call {'verb' 'spin', 'n' 2} > {'verb' 'spin', 'n' 2}",
        ),
    ];
    for (text, rules, expected) in rows {
        let found = read(&timed(text), rules).map(|history| summary(&history));
        assert_eq!(found.as_deref(), Ok(*expected), "{text}");
    }
}

#[test]
fn what_has_two_meanings_is_refused_with_its_option() {
    let rows = [
        (
            "op,value,status\nput,1,error",
            "h:2: ",
            "--status 'error=MEANING'",
        ),
        (
            "op,value,ok\nput,1,FALSE",
            "h:2: ",
            "--status 'put:false=MEANING'",
        ),
        (
            "op,value,durable\nput,1,false",
            "h:2: ",
            "--field ROLE=durable",
        ),
        (
            "op,value,status\nput,1,ok\nput,2,",
            "h:3: ",
            "--status 'put:=MEANING'",
        ),
        (
            "op,value,status,error\nput,1,ok,timeout",
            "h:2: ",
            "--field ignore=",
        ),
        (
            "op,value,done\nput,1,false",
            "h:2: ",
            "--status 'put:false=",
        ),
        ("op,old,new\ncas,1,2", "h:2: ", "--status 'cas:=MEANING'"),
        (
            "op,old,new,status\ncas,1,2,fail",
            "h:2: ",
            "--status 'cas:fail=MEANING'",
        ),
        ("op,value\n1,5", "h:2: ", "--op "),
        (
            "op,input,output\nput,12000,\nget,,\"12,000\"",
            "h:3: ",
            "may be 12000 in another format",
        ),
        ("op,type,value\nput,get,1", "h:2: ", "--field op=type"),
        (
            "op,value,result\nget,1,ok",
            "h:2: ",
            "--field status=result",
        ),
        (
            "op,value\nput,1\nget,timeout",
            "h:3: ",
            "--status 'timeout=MEANING'",
        ),
        ("op,register,value\nput,x,1", "h: ", "--field key=NAME"),
        (
            "op,key,value,seen\nput,x,1,\nget,x,,1",
            "h: ",
            "--field result=NAME",
        ),
        ("op,key,data\nput,x,1", "h: ", "--field value=NAME"),
        ("op,value\nput,\nput,1\nget,", "h: ", "--initial"),
        (r#"{"Input":{"Op":0,"Value":"a"}}"#, "h:1: ", "--op "),
        (
            r#"{"Input":{"Op":"get"},"Output":{"Data":1}}"#,
            "h: ",
            "Output.Data (hint: --field result=NAME",
        ),
        (
            r#"{"Input":{"Op":"put","Value":1},"Output":{"Err":{}}}"#,
            "h:1: ",
            "--status",
        ),
    ];
    for (text, place, option) in rows {
        let message = read(&timed(text), &[]).expect_err(text);
        assert!(
            message.starts_with(place) && message.contains(option),
            "{text}: {message}"
        );
    }
    let message = read(&timed("op,value\nput,1"), &["field key=kye"]).expect_err("a typo");
    assert!(message.contains("no record has this field"), "{message}");
}

#[test]
fn no_array_is_lost_and_no_name_of_one_is_guessed() {
    let put = r#"{"op":"put","value":1,"call":1,"return":2}"#;
    let open = r#"{"op":"put","value":2,"call":3,"return":Infinity}"#;
    let (one, both) = ("put 1 > nil", "put 1 > nil; put 2 > Info");
    let rows = [
        ("reads", r#"[{"call":5}]"#, "field ignore=reads", one),
        ("last", r#"{"ops":[OPEN]}"#, "field ignore=last", one),
        ("rejected", "[OPEN]", "field ignore=rejected", one),
        ("y", "[OPEN]", "field key=", both),
    ];
    for (name, member, rule, expected) in rows {
        let text = format!(r#"{{"client1":[{put}],"{name}":{member}}}"#).replace("OPEN", open);
        let message = read(&text, &[]).expect_err(&text);
        assert!(message.contains(&format!("--{rule}")), "{message}");
        assert_eq!(summary(&read(&text, &[rule]).unwrap()), expected);
    }
    let by_client = format!(r#"{{"client1":[{put}],"client2":[{open}]}}"#);
    assert_eq!(summary(&read(&by_client, &[]).unwrap()), both);
}

#[test]
fn damaged_times_and_rows_are_refused_with_their_cause() {
    let rows = [
        ("20;10", "h:2: the operation returns at 10, before its call"),
        ("20;-1", "--no-return=-1"),
        ("1,7E+18;1,7E+18", "has lost digits"),
        (
            "1712345678901230000;1712345678901240000\nput;2;1712345678901240000;1712345678901250000",
            "15th digit",
        ),
        ("02.03.2026 09:00;02.03.2026 09:01", "local date"),
        (
            "2026-03-02 09:00:00;2026-03-02 09:00:01\nput;2;2026-03-02 09:00:01;2026-03-02 09:00:02",
            "local date",
        ),
        ("1;2026-03-02T09:00:00Z", "cannot be compared"),
        ("1.234.567;1.234.568", "separators of thousands"),
        (
            "900;901\nput;2;1.234;1.235",
            "h:3: the time 1.234 may have decimals",
        ),
        ("1;2;3", "the header has no name for it"),
        (
            "1;2\nput;\"2;3;4\nput;3;5;6\n",
            "h:3: a quote is not closed",
        ),
        ("1;2\nput;2;3", "h:3: is cut off"),
        ("1;\n", "no record has a return"),
    ];
    for (times, cause) in rows {
        let message = read(&format!("op;value;call;return\nput;1;{times}"), &[]).expect_err(times);
        assert!(message.contains(cause), "{times}: {message}");
    }
}

#[test]
fn a_return_that_stands_for_none_is_an_unknown_outcome() {
    for end in [
        "",
        "null",
        "9223372036854775807",
        "Infinity",
        "0001-01-01T00:00:00Z",
        "-1",
    ] {
        let text = format!("op,value,call,return\nput,1,1,{end}\nput,2,2,3\n");
        let history = read(&text, &["no-return -1"]).expect(end);
        assert_eq!(summary(&history), "put 1 > Info; put 2 > nil", "{end}");
    }
}

#[test]
fn a_lock_keeps_its_owner_if_its_client_overlaps_itself() {
    let history = read("client,op,call,return\n4,lock,1,2\n4,unlock,2,3\n", &[]).expect("two rows");
    assert_eq!(summary(&history), "acquire 4 > nil; release 4 > nil");
    assert!(history.origin().expect("records").lacks_sessions);
}

/// A client, whether it writes, a key, a value, the time of call and the duration.
type Drawn = (u8, bool, u8, Value, u64, Option<u64>);

/// Writes a time in one of several ways that keep its order.
fn time_text(time: u64, style: usize) -> String {
    match style {
        0 => time.to_string(),
        1 => (u64::MAX - 1_000 + time).to_string(),
        2 => format!("1712345678.{time:012}"),
        3 => format!("{time}e-3"),
        _ if time.is_multiple_of(2) => format!("\"2026-03-02T00:30:00.{time:09}Z\""),
        _ => format!("\"2026-03-01T19:00:00.{time:09}-05:30\""),
    }
}

/// Writes the operations so that the last line of the text has the last of them.
fn written(drawn: &[Drawn], style: usize, layout: usize) -> String {
    let delimiter = [",", ";", "\t"][layout % 3];
    let lines = drawn.iter().map(|(client, writes, key, value, call, took)| {
        let end = took.map_or("null".to_owned(), |took| time_text(call + took, style));
        let (call, f) = (time_text(*call, style), if *writes { "put" } else { "get" });
        if layout < 3 {
            let cell = value.as_text().map(|text| format!("\"{}\"", text.replace('"', "\"\"")));
            let cell = cell.unwrap_or(value.to_string());
            let call = if layout == 1 && style == 2 { call.replace('.', ",") } else { call };
            let end = if layout == 1 && style == 2 { end.replace('.', ",") } else { end };
            return [format!("c{client}"), f.to_uppercase(), key.to_string(), cell, call, end].join(delimiter);
        }
        let value = format!("\"Value\":{}", serde_json::to_string(value).expect("a value"));
        let (input, output) = if *writes { (&*value, "") } else { ("", &*value) };
        let input = format!("{{\"Op\":\"{f}\",\"Key\":{key},{input}}}").replace(",}", "}");
        format!(r#"{{"ClientId":{client},"Input":{input},"Call":{call},"Output":{{{output}}},"Return":{end}}}"#)
    });
    let lines = Vec::from_iter(lines);
    let header = ["Client ID", "Op", "Key", "Value", "Start", "End"].join(delimiter);
    match layout {
        0 => format!("{header}\n{}\n", lines.join("\n")),
        1 | 2 => format!(
            "\u{feff}sep={delimiter}\r\n{header}\r\n;;\r\n\r\n{}",
            lines.join("\r\n")
        )
        .replace(";;\r", &format!("{delimiter}\r")),
        3 => lines.join("\n"),
        4 => format!("[\n{}]", lines.join(",\n")),
        _ => format!("{{\"seed\":1,\"ops\":[\n{}]}}", lines.join(",\n")),
    }
}

proptest! {
    /// Each operation comes back with its line, and precedes another exactly if its times do.
    #[test]
    fn records_round_trip(
        mut drawn in prop::collection::vec(
            (0..3_u8, any::<bool>(), 0..3_u8,
             prop_oneof![any::<i64>().prop_map(Value::Int), "x[a-zé]{0,2},;\" y".prop_map(Value::from)],
             1..30_u64, prop::option::weighted(0.8, 0..6_u64)),
            1..12),
        style in 0..5_usize,
        layout in 0..6_usize,
    ) {
        drawn[0].5.get_or_insert(1);
        let text = written(&drawn, style, layout);
        let history = crate::read(&text, None).map_err(|it| TestCaseError::fail(format!("{it}\n{text}")))?;
        prop_assert_eq!(history.validate(), Ok(()));
        let mut operations = history.operations().to_vec();
        operations.sort_by_key(|one| one.line);
        prop_assert_eq!(operations.len(), drawn.len());
        let first_line = text.lines().count() + 1 - drawn.len();
        for (line, (one, (_, writes, key, value, call, took))) in (first_line..).zip(operations.iter().zip(&drawn)) {
            prop_assert_eq!(one.line, Some(line as u32));
            prop_assert_eq!((&*one.f == "put", &one.key), (*writes, &Some(Value::Int((*key).into()))));
            prop_assert_eq!(one.outcome, took.map_or(Outcome::Info, |_| Outcome::Ok));
            prop_assert_eq!(&one.input, if *writes { value } else { &Value::Nil });
            let (Some(took), Some(ended)) = (took, one.ended) else { continue };
            prop_assert_eq!(&one.output, if *writes { &Value::Nil } else { value });
            for (other, (.., other_call, _)) in operations.iter().zip(&drawn) {
                let precedes = call + took < *other_call;
                prop_assert_eq!(ended.index < other.invoked.index, precedes);
                prop_assert_eq!(ended.time_ns < other.invoked.time_ns, precedes);
            }
        }
    }
}

#[test]
fn dotted_columns_are_members_of_a_whole_input_and_output() {
    let history = read(&timed("Input.Amount,Output.Sum\n2,9"), &["whole"]).unwrap();
    let Operation { input, output, .. } = history.operations().get(0);
    let found = [
        input.get("Amount"),
        output.get("Sum"),
        input.get("Output.Sum"),
        input.get("Sum"),
    ];
    assert_eq!(
        found.map(|value| value?.as_int()),
        [Some(2), Some(9), Some(9), None]
    );
}

#[test]
fn a_response_is_the_return_only_beside_an_invoke_that_has_no_other() {
    let history = read(r#"{"op":"read","value":4,"invoke":30,"response":40}"#, &[]);
    assert_eq!(summary(&history.unwrap()), "read nil > 4");
    let history = read(r#"{"op":"read","invoke":30,"end":35,"response":40}"#, &[]);
    assert_eq!(summary(&history.unwrap()), "read nil > 40");
    assert!(read(r#"{"op":"read","start":30,"response":200}"#, &[]).is_err());
}

#[test]
fn a_timeout_is_a_guess_only_among_the_systems_own_statuses() {
    for (other, options, count) in [
        ("PAID", &["whole"][..], 1),
        ("ok", &["whole"], 0),
        ("PAID", &["whole", "status timed_out=unknown"], 0),
    ] {
        let text = [other, "TIMED_OUT"]
            .map(|status| format!(r#"{{"Input":1,"Output":{{"status":"{status}"}}}}"#));
        let origin = read(&timed(&text.join("\n")), options).unwrap().origin();
        let origin = origin.unwrap();
        let timeouts = origin
            .guesses
            .iter()
            .filter(|it| matches!(it, Guess::Timeout(_)));
        assert_eq!(timeouts.count(), count, "{other} {options:?}");
    }
}
