//! Compares the fast ways to read events with the general one.

use seeds::{Purpose, Stream};

use super::{Table, Way};
use crate::formats::records::{Layout, Mapping, Text};

/// The fields of an invocation, and those of its completions. `#` is any number, and `$` the operation's own.
const OPERATIONS: &str = r##"
"op":"write","key":"k#","value":$ | "value":$ | "result":"ok" | "latency":#.# |
"op":"read","key":"k#" | "value":# | "value":null | "value":0 | "value":-# | "value":"" | "value":"v#"
"op":"get","key":# | "result":# | "result":"#" | "result":[#,#] | "found":false | "found":true,"result":#
"op":"cas","value":[#,$] | "value":[#,$] | "result":true | "result":false | "error":"mismatch"
"op":"cas","from":#,"to":# | "swapped":true | "swapped":false,"result":# | "ok":false
"op":"cas","value":[#,#] | "result":"e#"
"op":"add","amount":# | "result":# | "result":$ | "status":200 | "status":50#
"op":"append","key":"#","value":"x # y" | "msg":"took #" | "msg":"timeout" | "level":"warn" |
"input":{"op":"put","key":"k#","value":"#"} | "output":{} | "output":{"err":"e#"} | "node":"n#"
"op":"txn","value":[["r",#,null],["w",1,#]] | "value":[["r",#,#],["w",1,#]] |
"op":"write","value":$ | "position":# | "position":#.5 | "position":"#" | "final?":true |
"op":"enqueue","value":9223372036854775#0# | "note":"connection reset" | "version":# |
"args":[#,"k#","a$"] | "output":[20#,#] | "output":[200,#] |"##;

/// The ways to write each field that orders or pairs events. The last ones leave it out.
const CLIENTS: &str = r#""worker":@ "worker":"w@" "client":[@,1] "worker":"@-af" "#;
const IDS: &str = r#""id":@ "id":"a@" "id":[1,@]   "#;
const TIMES: &str = r#""ts":1@ "ts":@.5 "time":"2026-05-04T10:00:00.@Z" "seq":1@ "#;

fn mapping(has_list: bool) -> Mapping {
    let mut mapping = Mapping::default();
    if has_list {
        for rule in ["op=args.1", "key=args.2", "argument=args.3"] {
            mapping.field(rule).expect("a field");
        }
        for rule in ["0=put", "1=put", "2=append", "3=put"] {
            mapping.operation(rule).expect("a name");
        }
    }
    mapping
}

/// Returns a log with a few kinds of operations, in which few events are irregular.
fn log(dice: &mut Stream) -> String {
    let pick = |dice: &mut Stream, choices: &[&'static str]| *dice.pick(choices).expect("a choice");
    let kinds = Vec::from_iter(OPERATIONS.trim().lines());
    let palette = Vec::from_iter((0..=dice.below(2)).map(|_| pick(dice, &kinds)));
    let forms = [CLIENTS, IDS, TIMES].map(|forms| pick(dice, &Vec::from_iter(forms.split(' '))));
    let (mut open, mut text, variety) = ([None; 3], String::new(), 1 + dice.below(6) as usize);
    for step in 0..2 + dice.below(150) {
        let (client, oddity) = (dice.below(3), dice.below(1_500));
        let call = open[client as usize].take().filter(|_| oddity != 0);
        let (id, kind) = call.unwrap_or_else(|| (step, pick(dice, &palette)));
        open[client as usize] = call.is_none().then_some((id, kind));
        let parts = Vec::from_iter(kind.split('|').map(str::trim).take(1 + variety));
        let (event, content) = match call {
            None => ("call", parts[0]),
            Some(_) => (
                pick(dice, &["return", "return", "ok", "info", "fail"]),
                pick(dice, &parts[1..]),
            ),
        };
        let tick = if oddity == 1 { 0 } else { step + 100 };
        let mut fields = vec![
            format!(r#""event":"{event}""#),
            content.replace('$', &id.to_string()),
        ];
        for (place, (form, number)) in (2..).zip(forms.iter().zip([client, id, tick])) {
            fields.extend((oddity != place).then(|| form.replace('@', &number.to_string())));
        }
        fields.retain(|field| !field.is_empty());
        for letter in format!("{{{}}}\n", fields.join(",")).chars() {
            text.push(if letter == '#' {
                char::from(b'0' + dice.below(4) as u8)
            } else {
                letter
            });
        }
    }
    text
}

/// Of several reasons, each way may name another.
#[derive(Debug, PartialEq)]
struct Refusal;

/// Returns all that is read, or `None` if this way gives up.
fn read(text: &str, way: Way) -> Option<Result<String, Refusal>> {
    let mapping = mapping(text.contains("args"));
    let mut texts = [Text::new(String::new(), text.into(), Layout::JsonRecords)];
    let table = Table::pass_as(&texts, &mapping, Default::default(), way).ok()?;
    let mut signs = Vec::from_iter(table.calls.signs.iter().map(|sign| format!("{sign:?}")));
    signs.sort();
    let read = table.finish(&mut texts).map(|(history, origin)| {
        let events = Vec::from_iter(history.events.iter());
        let positions = Vec::from_iter(history.events.log_positions());
        format!("{events:#?} {positions:?} {origin:?} {signs:?}")
    });
    Some(read.map_err(|_| Refusal))
}

#[test]
fn the_fast_ways_read_what_the_general_way_reads() {
    let mut histories = 0;
    for seed in 0..1_000 {
        let text = log(&mut Stream::new(seed, Purpose::Client, 0));
        let general = read(&text, Way::General);
        for way in [Way::Patterns, Way::InOrder] {
            if let Some(fast) = read(&text, way) {
                histories += usize::from(way == Way::Patterns && fast.is_ok());
                assert_eq!(Some(fast), general, "seed {seed}:\n{text}");
            }
        }
    }
    assert!(histories > 250, "only {histories} logs were read");
}

#[test]
fn a_long_log_is_read_by_patterns_unless_most_lines_fit_none() {
    let log = |value: fn(u32) -> String| {
        String::from_iter((1..2_000_u32).map(|step| {
            let (event, value) = (["return", "call"][step as usize % 2], value(step.div_ceil(2)));
            format!("{{\"event\":\"{event}\",\"worker\":1,\"op\":\"put\",\"value\":\"{value}\",\"ts\":{step}}}\n")
        }))
    };
    let regular = log(|number| format!("v{number}"));
    assert!(matches!(read(&regular, Way::Patterns), Some(Ok(_))));
    let varied = log(|number| format!("{:x}", number.wrapping_mul(2_654_435_761)));
    assert_eq!(read(&varied, Way::Patterns), None);
    assert!(matches!(read(&varied, Way::InOrder), Some(Ok(_))));
}
