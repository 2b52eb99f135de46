//! A parallel reader for EDN with one operation per line, as Jepsen saves it.
//!
//! Other layouts and malformed input fall back to the general EDN reader.

use std::io::{Read, Seek};
use std::str;

use super::error::{ReadError, ReadErrorKind};
use super::fields::{HistoryBuilder, Style};
use super::maps;
use super::threads::{self, Lines};
use super::window::Window;
use crate::edn::Reader;
use crate::history::History;
use crate::scanner::SyntaxDeviations;
use crate::value::Value;

/// Reads a history of about `length` bytes from the beginning of `source`.
pub(super) fn read(mut source: impl Read + Seek + Send, length: u64) -> Result<History, ReadError> {
    let unreadable = |error| ReadErrorKind::Unreadable(error).nowhere();
    source.rewind().map_err(unreadable)?;
    if let Some(lines) = threads::read::<Operations>(&mut source, length)? {
        return lines.builder.finish();
    }
    source.rewind().map_err(unreadable)?;
    maps::read_edn(Window::new(source))
}

/// The operations parsed so far.
struct Operations {
    builder: HistoryBuilder,
    /// The number of lines read.
    count: u32,
}

impl Lines for Operations {
    fn new(_: bool) -> Self {
        Operations {
            builder: HistoryBuilder::new(Style::Edn),
            count: 0,
        }
    }

    fn read(&mut self, block: &[u8]) -> bool {
        let mut rest = block;
        while !rest.is_empty() {
            self.count = self.count.saturating_add(1);
            let length = self.builder.push_plain(rest, self.count).or_else(|| {
                let newline = rest.iter().position(|byte| *byte == b'\n');
                let length = newline.map_or(rest.len(), |newline| newline + 1);
                self.read_line(&rest[..length]).map(|()| length)
            });
            match length {
                Some(length) => rest = &rest[length..],
                None => return false,
            }
        }
        true
    }

    fn append(&mut self, next: Self) -> bool {
        let base = self.count;
        self.count = base.saturating_add(next.count);
        self.builder.append(next.builder, base)
    }

    fn is_torn(&self) -> bool {
        false
    }

    fn builder(&mut self) -> &mut HistoryBuilder {
        &mut self.builder
    }
}

impl Operations {
    /// Parses a line that the fast path rejected. Accepts a blank line or one complete operation.
    fn read_line(&mut self, line: &[u8]) -> Option<()> {
        let mut reader = Reader::lenient(str::from_utf8(line).ok()?);
        if !reader.at_end().ok()? {
            let fields = maps::operation(&mut reader, (self.count, 1)).ok()?.ok()?;
            let has = |field: &Option<Value>| field.as_ref().is_some_and(|value| !value.is_nil());
            let is_whole = has(&fields.process) && has(&fields.f) && reader.at_end().ok()?;
            is_whole.then_some(())?;
            self.builder.push(fields).ok()?;
        }
        (reader.deviations() == SyntaxDeviations::default()).then_some(())
    }
}

/// Checks that this reader agrees with the general one on any input that it accepts.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn readers_agree(bytes: &[u8]) -> bool {
    let lines = threads::read::<Operations>(bytes, bytes.len() as u64).unwrap_or_default();
    lines.is_none_or(|lines| {
        let found = lines.builder.finish();
        let exact = maps::read_edn(Window::new(bytes));
        match (found, exact) {
            (Ok(found), Ok(exact)) => found == exact && found.notes() == exact.notes(),
            (found, exact) => {
                found.err().map(|it| it.to_string()) == exact.err().map(|it| it.to_string())
            }
        }
    })
}

#[cfg(test)]
mod tests {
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
}
