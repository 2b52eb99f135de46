//! Changes the lines of real loggers at random. Whatever still fits a template must be what the parser reads.

use seeds::{Purpose, Stream};

use super::*;

/// Lines in which a value decides how the rest is read.
const DELICATE: &str = r#"{"level":31,"time":1770000000500,"op":"put","zone":"abc","offset":5,"value":[1,-20,"k3"]}
{"name":"kv","hostname":"box","pid":7,"level":30,"op":"put","key":1,"key":2,"v":1,"caller":"a.go"}
{"outer":{"kind":5,"n":1},"inner":{"op":"put","input":{"key":"a","value":1.5}}}
2026-05-04 10:00:00.5 +0200 +1234 INFO op=put key=k10 value=007 ts=10
2026-05-04T10:00:00.5Z stdout P op=put key=1
test one ... op=put key=1
{"log":"2026-05-04T10:00:00.5Z INFO op=put value=3fa85f64-5717 key=nul\n","stream":"stderr","time":"2026-05-04T10:00:01.5Z"}
{"level":"info","kind":3,"id":"e1","took":1.5,"value":"a b"}
[12.500] INFO {Op:put Value:tru Items:[a1 b2]}"#;

fn is_wanted(entry: &Entry) -> bool {
    entry.field("op").is_some() || entry.field("kind").is_some_and(Datum::is_zero)
}

#[test]
fn a_line_that_fits_a_template_is_read_as_the_parser_reads_it() {
    let real = include_str!("../../../tests/loggers/real.txt").lines();
    let real = Vec::from_iter(real.filter(|line| line.contains("put")));
    let (dice, mut fitted) = (&mut Stream::new(1, Purpose::Client, 0), 0);
    for line in real.iter().copied().chain(DELICATE.lines()) {
        let mut templates = Templates::new(|name| name == "kind");
        if templates.learn(line, &is_wanted).is_none() {
            assert!(!real.contains(&line), "{line}");
            continue;
        }
        let (known, is_real) = (&mut templates.known, real.contains(&line));
        assert!(known.meanings[0].slots.len() > 1 || !is_real, "{line}");
        for _ in 0..1_500 {
            let mut other = Vec::from_iter(line.chars().map(String::from));
            for _ in 0..=dice.below(2) {
                let at = dice.below(other.len() as u64) as usize;
                let pieces = [
                    "", "0", "0", "1", "3", "9", "00", "e", "ue", "ll", "-", ".", " ", "\"", ":",
                ];
                other[at] = (*dice.pick(&pieces).expect("a piece")).to_owned();
            }
            let (other, mut reader) = (other.concat(), Reader::default());
            let mut places = Vec::new();
            if known.find(&other, &mut places).is_some()
                && known.meanings[0].fill(&other, &places).is_some()
            {
                let parsed = reader.read(&other, &is_wanted);
                assert_eq!(
                    format!("{:?}", known.meanings[0].read),
                    format!("{parsed:?}"),
                    "{other}"
                );
                assert_eq!(reader.test(), line.starts_with("test").then_some("one"));
                assert!(!reader.is_within_line(), "{other}");
                fitted += usize::from(other != line);
            }
        }
    }
    assert!(fitted > 1_000, "{fitted}");
}
