//! Checks that the line reader and the general reader give the same history or error.

use super::*;
use crate::chance::SplitMix64;

/// Ordinary and unusual values for each field.
const MEMBERS: [(&str, &[&str]); 8] = [
    (
        "index",
        &[
            "7",
            "8",
            "007",
            "7N",
            "-1",
            "nil",
            "0x7",
            "12345678901234567890",
        ],
    ),
    ("time", &["5", "1.5e3", "99999999999", "123456789012345678"]),
    ("process", &["0", "1", ":nemesis", "nil", "0.0", "\"0\""]),
    (
        "type",
        &[":invoke", ":ok", ":info", ":fail", ":okay", "\"ok\""],
    ),
    (
        "f",
        &[
            ":txn",
            ":read",
            ":a-longer-name",
            ":a/b",
            "\"read\"",
            "nil",
            "read",
        ],
    ),
    ("key", &["3", ":k", "nil", "[1 2]", "\"k\""]),
    (
        "value",
        &[
            "5",
            "nil",
            ":timed-out",
            "[[:append 1 2] [:r 3 nil]]",
            "[[:append 1 2], [:r 3 [1 2 3]]]",
            "([:r 3 (1 2)])",
            "[1 -2 3.5 true false \"a b\" \"\\n\" :x nil []]",
            "#{2 1}",
            "{:n1 :killed}",
            "[[[[[[[[[[1]]]]]]]]]]",
            "[9007199254740993 9223372036854775808]",
            "[1 2",
            "[1;2\n]",
            "\"é\"",
            "-0",
            "[+1 -1]",
        ],
    ),
    ("error", &[":timeout", "[:timeout 5]", "\"x\"", "nil"]),
];

fn line(rng: &mut SplitMix64) -> String {
    let odd = rng.one_in(4);
    let begins = ["{", "#jepsen.history.Op{", "#_1 {", "[{", " {"];
    let mut line = begins[if odd { rng.below(5) } else { 0 }].to_owned();
    for (name, values) in MEMBERS {
        if odd && rng.one_in(8) {
            continue;
        }
        // The first values of each field are ordinary and compatible with each other.
        let count = if odd && rng.one_in(3) {
            values.len()
        } else {
            2
        };
        let space = rng.pick(&[", ", " ", ",  "]);
        line += &format!(":{name} {}{space}", rng.pick(&values[..count]));
    }
    line + rng.pick(&["}\n", "}\n", "}\r\n", "} ; so\n"])
}

#[test]
fn both_readers_agree() {
    let mut rng = SplitMix64(1);
    for _ in 0..20_000 {
        let count = 1 + rng.below(3);
        let text: String = (0..count).map(|_| line(&mut rng)).collect();
        assert!(readers_agree(text.as_bytes()), "{text}");
    }
}

/// The line reader accepts Jepsen's output, even when it spans several blocks.
#[test]
fn the_line_reader_accepts_jepsen_output() {
    let mut text = String::new();
    for index in 0..40_000 {
        let (kind, process) = ([":invoke", ":ok"][index % 2], index / 2 % 5);
        let value = match (index % 2, index / 2 % 3) {
            (_, 0) => format!("[[:append {process} {index}]]"),
            (0, _) => "[[:r 1 nil]]".to_owned(),
            (_, 1) => format!("[[:r 1 [{index} {} \"text {}\"]]]", index + 1, index % 7),
            _ => format!("[[:r 1 [{index}]]]"),
        };
        text += &format!(
            "{{:type {kind}, :f :txn, :value {value}, :process {process}, :index {index}}}\n"
        );
    }
    text += "{:type :info, :f :start, :value {:n1 [:n2]}, :process :nemesis, :index 40000}\n";
    assert!(text.len() > 2 << 20, "several blocks");
    let lines = threads::read::<Operations>(text.as_bytes(), text.len() as u64);
    assert!(lines.is_ok_and(|lines| lines.is_some()));
    assert!(readers_agree(text.as_bytes()));
}
