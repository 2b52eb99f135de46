//! Checks that the fast path and the full parser give the same history or error.

use super::*;
use crate::chance::Chance;

const HEADER: &str = "{\"format\":\"whitewater-history\",\"version\":1}\n";

/// Each field's values in JSON, between bars. The first two are ordinary.
const JSON: [&str; 13] = [
    r#"index|0|1|7|null|00|-1|1.0|1e3|"3"|12345678|123456789|9007199254740993|18446744073709551615|18446744073709551616|0.5|"#,
    "time|5|6|99999999999|1e9|null|012345678901|true",
    r#"process|0|1|"nemesis"|"logger"|65536|18446744073709551615|-0|null|123456789012345678"#,
    r#"type|"invoke"|"ok"|"fail"|"info"|"okay"|"o\u006b"|7"#,
    r#"f|"read"|"read"|"w"|""|"a-longer-name"|"é"|"w\n"|7|"kill""#,
    r#"key|"k"|"k"|null|3|"k4-0"|"a key of many bytes"|[1,2]|{}"#,
    concat!(
        "value|1|-1|0|-0|01|--1|1.5|1e5|1E+5|9223372036854775807|9223372036854775808|",
        "-9223372036854775808|4611686018427387904|12345678901234567890123|\"tab\there\"|\u{7f}|",
        r#""x"|"x\"y"|"\ud83d\ude00"|"\ud83d"|"é"|[1,2]|[1, 2]|[536870911,-536870912]|"#,
        r#"[536870912,0]|[1,2,3]|[]|[1,]|[["r",1,null],["append",2,3]]|{"a":{"b":[null]}}|"#,
        r#"{"id":0,"phase":"heal","targets":[]}|{"id":0,"phase":"other"}|{"$map":[[1,2]]}|"#,
        r#"nul|nulll|true|false|truefalse|tru|"\u12"|"|[|{|"#,
    ),
    r#"node|"n1"|"n1"|null|7|"a node of many bytes""#,
    r#"error|"refused"|null|[1]|"a much longer reason"|:x"#,
    r#"path|["n1","n2"]|[]|[1]|null|"n1"|["n1" , "n2"]|["n1",]"#,
    r#"position|48605|7|0|-1|1.0|1.5|null|"front"|"7"|18446744073709551615|18446744073709551616"#,
    "as_of|48607|3|12345678901234567|[1]|07",
    r#"stale|true|false|null|1|"true"|truer"#,
];

const EDN: [&str; 8] = [
    "index|7|8|007|7N|-1|nil|0x7|12345678901234567890",
    "time|5|1.5e3|99999999999|123456789012345678",
    r#"process|0|1|:nemesis|nil|0.0|"0""#,
    r#"type|:invoke|:ok|:info|:fail|:okay|"ok""#,
    r#"f|:txn|:txn|:a-longer-name|:a/b|"read"|nil|read"#,
    r#"key|:k|:k|3|nil|[1 2]|"k""#,
    concat!(
        "value|5|[[:append 1 2] [:r 3 nil]]|nil|:timed-out|[[:append 1 2], [:r 3 [1 2 3]]]|",
        r#"([:r 3 (1 2)])|[1 -2 3.5 true false "a b" "\n" :x nil []]|#{2 1}|{:n1 :killed}|"é"|"#,
        "[[[[[[[[[[1]]]]]]]]]]|[9007199254740993 9223372036854775808]|[1 2|[1;2\n]|-0|[+1 -1]",
    ),
    r#"error|:timeout|nil|[:timeout 5]|"x""#,
];

/// Generates a line. About one member in `oddity` is unusual, missing, moved or padded with spaces.
/// Those that the file `lacks` are missing as a rule.
fn line(rng: &mut Chance, style: Style, at: usize, oddity: usize, lacks: &str) -> String {
    let mut members = Vec::new();
    let is_json = style == Style::Json;
    for (number, field) in (if is_json { &JSON[..] } else { &EDN }).iter().enumerate() {
        let (name, values) = field.split_once('|').unwrap();
        let (values, odd) = (Vec::from_iter(values.split('|')), rng.one_in(oddity));
        if (number > 5 && rng.below(3) > 0) || (odd && rng.one_in(4)) != lacks.contains(name) {
            continue;
        }
        let value = match name {
            _ if odd => rng.pick(&values).to_owned(),
            "index" => at.to_string(),
            "time" => (at * 1_000_003).to_string(),
            "process" => (at / 2 % 3 + at / 9_000 * 70_000).to_string(),
            "type" => values[at % 2].to_owned(),
            "key" => format!("\"k{}\"", at / 1_000),
            "value" if rng.one_in(3) => format!("\"value {}\"", at / 700),
            _ => rng.pick(&values[..2]).to_owned(),
        };
        let pad = if rng.one_in(oddity * 4) { " \t" } else { "" };
        members.push(match style {
            Style::Json => format!("\"{name}\"{pad}:{pad}{value}{pad}"),
            Style::Edn => format!(":{name} {pad}{value}"),
        });
    }
    if rng.one_in(oddity) && !members.is_empty() {
        let (one, other) = (rng.below(members.len()), rng.below(members.len()));
        members.swap(one, other);
        members.extend(rng.one_in(3).then(|| members[one].clone()));
    }
    let extra = if is_json { "\"other\":[1]" } else { ":other 1" };
    members.extend(rng.one_in(oddity * 2).then(|| extra.to_owned()));
    let (mut start, mut comma, mut end) = ("{", if is_json { "," } else { ", " }, "\n");
    if rng.one_in(oddity) {
        start = rng.pick(&["{", "{", "#jepsen.history.Op{", "#_1 {", "[{", " {"]);
        comma = rng.pick(&[",", ", ", " ", ",  "]);
        end = rng.pick(&["\r\n", " \n", "\n\n", "\n \n", "}\n", ",\n", " ; so\n"]);
    }
    format!("{start}{}}}{end}", members.join(comma))
}

/// On lines from ordinary to very unusual, with and without a header, and cut or corrupted.
#[test]
fn both_readers_agree() {
    let mut rng = Chance::new(11);
    for round in 0..12_000 {
        let (style, oddity) = ([Style::Json, Style::Edn][round % 2], [4, 12, 60][round % 3]);
        let lacks = rng.pick(&["", "", "index", "time", "index time"]);
        let has_header = style == Style::Json && lacks.is_empty() && rng.one_in(2);
        let mut text = HEADER.repeat(usize::from(has_header));
        text.extend((0..rng.below(8)).map(|at| line(&mut rng, style, at, oddity, lacks)));
        let mut bytes = text.into_bytes();
        if rng.one_in(3) {
            rng.mutate(&mut bytes);
        }
        let shown = String::from_utf8_lossy(&bytes);
        assert!(readers_agree(&bytes, style), "{shown}");
    }
}

/// Line numbers, indexes and tables continue across blocks, and the last line may be torn.
#[test]
fn both_readers_agree_across_blocks() {
    let mut rng = Chance::new(5);
    for (style, lacks) in [
        (Style::Json, ""),
        (Style::Json, "index time"),
        (Style::Edn, ""),
    ] {
        let lines = (0..40_000).map(|at| line(&mut rng, style, at, 1 << 40, lacks));
        let text = String::from_iter(lines);
        assert!(text.len() > 2 << 20, "several blocks");
        let text = &text[..text.len() - if style == Style::Json { 9 } else { 0 }];
        let read = |text: &str| super::super::threads::read(text.as_bytes(), 3 << 20, style);
        assert!(read(text).unwrap().unwrap().into_validated().is_ok());
        assert!(readers_agree(text.as_bytes(), style));
        let (first, second) = text.split_at(text.len() / 4 * 3);
        let broken = first.to_owned() + &second.replacen("type", "tipe", 1);
        assert!(read(&broken).unwrap().is_none());
    }
}
