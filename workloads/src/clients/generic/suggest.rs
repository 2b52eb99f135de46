//! Writes a rule for a response whose meaning an experiment has shown.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use regex::Regex;
use serde_json::Value as Json;

use super::answer::{KEY, Response, escaped};
use super::options::{Answer, Meaning, Source};
use super::transport::Transport;
use crate::Pattern;

/// How many words of a text a pattern repeats.
const WORDS_MAX: usize = 12;

/// A word with a digit, which varies.
const VARYING: &str = r"\S*\d\S*";

/// A line of a stack trace, as Rust, Go, Python, Java and Node.js print them.
static FRAME: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?im)^[ \t]+(\d+: |at |File "|/)|backtrace|^Traceback |panicked at |^goroutine \d|^[\w/.*()]+\.\w+\(.*\)$|^exit status \d"#)
        .expect("a valid expression")
});
/// A file and line, which looks like a host and port.
static SOURCE_LINE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\.(rs|go|py|java|kt|scala|[cm]?[jt]s|c|cc|cpp|h|hpp|cs|rb|erl|exs?|zig):\d")
        .expect("a valid expression")
});

static ERROR_WORDS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)\berr|fail|\bnot?\b|not_|moved|redirect|timeout|unavailable|leader")
        .expect("a valid expression")
});

/// What a response has turned out to mean.
#[derive(Debug, Clone, Copy)]
pub enum Meant<'a> {
    /// A write took effect.
    Written,
    /// A read found this value.
    Found(&'a str),
    /// A read found no key. A read that finds one has its value at this pointer, if that is known.
    Absent(Option<&'a str>),
    /// A compare-and-set took effect, or found another value.
    Swapped(bool),
    /// The node did not serve the request, while another did.
    Refused,
    /// An operation returned a result that nobody knew before, such as a new id.
    Returned,
}

impl Response {
    /// Returns whether it has this value in a place that a rule can name.
    pub fn shows(&self, value: &str) -> bool {
        self.source_of(value).is_some()
    }

    /// Returns the JSON pointer to this value.
    pub fn pointer_to(&self, value: &str) -> Option<String> {
        match self.source_of(value)? {
            Source::Pointer(pointer) | Source::Base64(pointer) => Some(pointer),
            _ => None,
        }
    }

    /// Returns whether neither its status nor its words are those of an error.
    pub fn looks_served(&self) -> bool {
        !self.is_error && !ERROR_WORDS.is_match(&self.text)
    }

    /// Guesses where the result is: in a field with a usual name, or else in the first.
    fn likely_result(&self) -> Source {
        let fields = match &self.json {
            Some(Json::Object(fields)) => fields,
            Some(Json::Array(_)) => return Source::Pointer(String::new()),
            _ => return Source::Body,
        };
        let is_usual = |name: &&String| {
            ["value", "values", "result", "id"]
                .iter()
                .any(|usual| name.to_lowercase().ends_with(usual))
        };
        let name = fields.keys().find(is_usual).or(fields.keys().next());
        name.map_or(Source::Nil, |name| {
            Source::Pointer(format!("/{}", escaped(name)))
        })
    }

    /// Returns a narrow rule that gives this meaning to responses like this one. Whatever has a
    /// digit is taken to vary, as keys, values, terms and addresses do.
    fn rule_for(&self, meant: Meant<'_>) -> Answer {
        let mut rule = Answer {
            status: self.status.clone(),
            ..Answer::default()
        };
        match meant {
            Meant::Written | Meant::Absent(_) => rule.ok = Some(Source::Nil),
            Meant::Found(value) => rule.ok = self.source_of(value),
            Meant::Returned => rule.ok = Some(self.likely_result()),
            Meant::Swapped(true) => rule.ok = Some(Source::True),
            Meant::Swapped(false) => rule.ok = Some(Source::False),
            // A client or server that has crashed may have done anything before.
            Meant::Refused if self.has_crashed() => rule.is = Some(Meaning::Info),
            Meant::Refused => {
                rule.to = self.hint().filter(|_| self.location.is_none());
                let has_hint = rule.to.is_some() || self.location.is_some();
                rule.is = Some(if has_hint {
                    Meaning::Redirect
                } else {
                    Meaning::Fail
                });
            }
        }
        if matches!(rule.ok, Some(Source::Pattern(_))) && !self.is_error {
            // The pattern is then the condition too.
            rule.status = None;
        } else if self.json.as_ref().is_some_and(Json::is_object) {
            self.add_fields(&mut rule, meant);
        } else if !matches!(rule.ok, Some(Source::Pointer(_) | Source::Base64(_)))
            && self.location.is_none()
        {
            rule.matches = match (meant, self.lines().next_back()) {
                (Meant::Found(value), _) => {
                    self.line_with(value).and_then(|line| capture(line, value))
                }
                (_, Some(line)) => pattern(&format!("(?m)^{}", shape(line))),
                (_, None) => pattern("^$"),
            };
        }
        rule
    }

    /// Like `Response::rule_for`, for nodes that also have these names without digits.
    pub fn rule_among(&self, meant: Meant<'_>, names: &[String]) -> Answer {
        let names = Vec::from_iter(names.iter().map(|name| regex::escape(name))).join("|");
        let any_name = pattern(&format!(r"\b({names})\b")).filter(|any_name| {
            !names.is_empty() && !matches!(meant, Meant::Found(_)) && self.find(any_name).is_some()
        });
        let Some(any_name) = any_name else {
            return self.rule_for(meant);
        };
        let [text, stderr] = [&self.text, &self.stderr]
            .map(|text| any_name.regex().replace_all(text, "n1").into_owned());
        let json = self.json.as_ref().and(serde_json::from_str(&text).ok());
        let mut rule = Response {
            text,
            json,
            stderr,
            ..self.clone()
        }
        .rule_for(meant);
        let widened = format!(r"\S*(?:\d|{names})\S*");
        rule.matches = rule
            .matches
            .and_then(|narrow| pattern(&narrow.regex().as_str().replace(VARYING, &widened)));
        if let Some(Source::Pattern(hint)) = &mut rule.to {
            *hint = any_name;
        }
        rule
    }

    /// Returns whether it has a stack trace, and its message is not a plain refusal. A node that
    /// has lost its leadership may have appended the entry before.
    fn has_crashed(&self) -> bool {
        let message = self.lines().next_back().unwrap_or_default().to_lowercase();
        let is_refusal = ["not leader", "not the leader", "not a leader", "notleader"]
            .iter()
            .any(|words| message.contains(words));
        (FRAME.is_match(&self.text) || FRAME.is_match(&self.stderr)) && !is_refusal
    }

    /// Lets the rule require the flags, codes and messages of a JSON body.
    fn add_fields(&self, rule: &mut Answer, meant: Meant<'_>) {
        let used = Vec::from_iter(rule.pointers().cloned());
        let value_pointer = if let Meant::Absent(pointer) = meant {
            pointer
        } else {
            None
        };
        rule.lacks = value_pointer.map(String::from);
        // A gRPC message has its own scalars in any case.
        rule.has = used
            .first()
            .filter(|pointer| self.transport != Transport::Grpc || pointer.rfind('/') > Some(0))
            .cloned();
        for (pointer, leaf) in self.leaves() {
            let is_value = rule.lacks.take_if(|lacked| *lacked == pointer).is_some();
            let is_code = ["code", "status", "err", "ret"]
                .iter()
                .any(|word| pointer.to_lowercase().contains(word));
            match leaf {
                _ if used.contains(&pointer) => {}
                Json::String(text) if has_digit(text) => {
                    // Only plain words look the same in the raw body, which has escapes.
                    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
                    let words = Vec::from_iter(
                        words
                            .filter(|word| !word.is_empty() && !has_digit(word))
                            .take(WORDS_MAX),
                    );
                    if !words.is_empty() && (is_code || text.contains([' ', '_'])) {
                        rule.matches = pattern(&words.join(".+"));
                    } else if is_code && !names_leader(&pointer) {
                        rule.equals.insert(pointer, leaf.clone());
                    }
                }
                Json::Number(_) if !is_code && !is_value => {}
                Json::Number(_) | Json::String(_) if names_leader(&pointer) => {
                    rule.has.get_or_insert(pointer);
                }
                _ => drop(rule.equals.insert(pointer, leaf.clone())),
            }
        }
    }

    fn source_of(&self, value: &str) -> Option<Source> {
        let encoded = STANDARD.encode(value);
        let in_json = self
            .leaves()
            .into_iter()
            .find_map(|(pointer, leaf)| match leaf {
                Json::Number(number) if number.to_string() == value => {
                    Some(Source::Pointer(pointer))
                }
                _ if leaf == value => Some(Source::Pointer(pointer)),
                _ => (*leaf == encoded).then_some(Source::Base64(pointer)),
            });
        match self.text == value || self.text.trim() == value {
            true => Some(Source::Body),
            false => {
                in_json.or_else(|| capture(self.line_with(value)?, value).map(Source::Pattern))
            }
        }
    }

    /// Returns where a refusal names the leader.
    fn hint(&self) -> Option<Source> {
        let [address, number] = [
            r"[\w.-]*[a-z.][\w.-]*:\d{2,5}",
            r"(?i)leader[^\d\n]*?([\w.-]*\d+)",
        ]
        .map(pattern);
        let names_node = |(pointer, leaf): &(String, &Json)| {
            let word = leaf
                .as_str()
                .filter(|text| !text.contains(' ') && !SOURCE_LINE.is_match(text));
            names_leader(pointer) && has_digit(&leaf.to_string())
                || address
                    .as_ref()
                    .zip(word)
                    .is_some_and(|(address, word)| address.find(word).is_some())
        };
        let in_json = self
            .leaves()
            .into_iter()
            .find(names_node)
            .map(|(pointer, _)| Source::Pointer(pointer));
        // In JSON, the next number may be that of another field.
        let mut in_text = address
            .into_iter()
            .chain(number.filter(|_| self.json.is_none()));
        in_json.or_else(|| {
            in_text
                .find(|hint| {
                    self.find(hint).is_some_and(|found| {
                        !SOURCE_LINE.is_match(found) && self.line_with(found).is_some()
                    })
                })
                .map(Source::Pattern)
        })
    }

    /// Returns the lines that are neither blank nor frames. The last one is most likely to tell the outcome.
    fn lines(&self) -> impl DoubleEndedIterator<Item = &str> {
        let mut outputs = [&self.stderr, &self.text];
        if self.is_error {
            outputs.reverse();
        }
        outputs
            .into_iter()
            .flat_map(|output| output.lines())
            .filter(|line| !line.trim().is_empty() && !FRAME.is_match(line))
    }

    fn line_with(&self, value: &str) -> Option<&str> {
        self.lines().rfind(|line| line.contains(value))
    }

    /// Returns the scalars of a JSON body with their pointers.
    fn leaves(&self) -> Vec<(String, &Json)> {
        let (mut leaves, mut open) = (
            Vec::new(),
            Vec::from_iter(self.json.iter().map(|json| (String::new(), json))),
        );
        while let Some((pointer, json)) = open.pop() {
            let is_key = |name: &str| self.key.as_ref().and_then(|key| key.as_text()) == Some(name);
            let below = |name: &str| {
                format!(
                    "{pointer}/{}",
                    if is_key(name) {
                        KEY.to_owned()
                    } else {
                        escaped(name)
                    }
                )
            };
            match json {
                // Another name with a digit may be that of a node.
                Json::Object(fields) => open.extend(
                    fields
                        .iter()
                        .filter(|(name, _)| !has_digit(name) || is_key(name))
                        .map(|(name, item)| (below(name), item)),
                ),
                Json::Array(items) => open.extend(
                    items
                        .iter()
                        .enumerate()
                        .map(|(at, item)| (below(&at.to_string()), item)),
                ),
                Json::Null => {}
                _ => leaves.push((pointer, json)),
            }
        }
        leaves
    }
}

/// Returns a pattern for lines like this one.
fn shape(line: &str) -> String {
    let like = |word: &str| match word {
        _ if word.parse::<u64>().is_ok() => r"\d+".to_owned(),
        _ if has_digit(word) => VARYING.to_owned(),
        _ => regex::escape(word),
    };
    let words = Vec::from_iter(line.trim_end().split(' ').map(like));
    match words.get(..WORDS_MAX) {
        Some(first) => first.join(" "),
        None => words.join(" ") + r"\s*$",
    }
}

/// Returns a pattern for whole lines like this one, which captures what is in the place of `value`.
fn capture(line: &str, value: &str) -> Option<Pattern> {
    let (before, after) = line.rsplit_once(value)?;
    let numbers = pattern(r"\d+")?;
    let [before, after] = [before, after].map(|text| {
        numbers
            .regex()
            .replace_all(&regex::escape(text), r"\d+")
            .into_owned()
    });
    // The texts of the workload `kv` are numbers with dots and spaces.
    let any_value = if value.contains('.') {
        r"[\d. ]+"
    } else {
        r"\d+"
    };
    pattern(&format!(r"(?m)^{before}({any_value}){after}\r?$"))
}

fn names_leader(pointer: &str) -> bool {
    ["leader", "redirect", "hint"]
        .iter()
        .any(|word| pointer.to_lowercase().contains(word))
}

fn has_digit(text: &str) -> bool {
    text.contains(|letter: char| letter.is_ascii_digit())
}

fn pattern(text: &str) -> Option<Pattern> {
    Pattern::try_from(text.to_owned()).ok()
}

#[cfg(test)]
mod tests {
    use histories::Value;

    use super::*;
    use crate::clients::generic::answer::{Expected, Reading};
    use crate::clients::generic::options::ResultKind;

    #[test]
    fn a_suggested_rule_does_not_fit_an_error_that_was_not_seen() {
        for (seen, meant, alike, error) in [
            (
                "k0-1 7301",
                Meant::Found("7301"),
                "k2-0 5",
                "ERR not committed in 500 ms",
            ),
            (
                "VALUE 7301.1  rev 2",
                Meant::Found("7301.1 "),
                "VALUE 3.17 4.2  rev 9",
                "VALUE unknown rev 9",
            ),
            (
                r#"{"ok":false,"why":"\"n1\" does not lead"}"#,
                Meant::Refused,
                r#"{"ok":false,"why":"\"n2\" does not lead"}"#,
                r#"{"ok":false,"why":"timeout"}"#,
            ),
        ] {
            let [seen, alike, error] =
                [seen, alike, error].map(|text| Response::of_text(Transport::Lines, text));
            let rule = seen.rule_for(meant);
            assert!(alike.fits(&rule) && !error.fits(&rule), "{rule:?}");
        }
    }

    #[test]
    fn a_stack_trace_is_no_redirect() {
        let frames = "\n\nStack backtrace:\n   0: cli::main\n             at ./src/main.rs:41:5\n   1: _start";
        for (message, meaning) in [
            ("Error: connection reset", Meaning::Info),
            (
                "thread 'main' panicked at src/main.rs:41:5:\nno reply",
                Meaning::Info,
            ),
            ("Error: leadership lost", Meaning::Info),
            ("Error: not the leader", Meaning::Fail),
        ] {
            let with =
                |message| Response::of_text(Transport::Command, &format!("{message}{frames}"));
            let rule = with(message).rule_for(Meant::Refused);
            assert_eq!(rule.is, Some(meaning), "{rule:?}");
            assert!(
                with(message).fits(&rule) && !with("Error: timed out").fits(&rule),
                "{rule:?}"
            );
        }
    }

    #[test]
    fn a_refusal_fits_whichever_node_leads() {
        let names = ["alpha", "beta"].map(String::from);
        for text in [
            "ERR the leader is <n>",
            r#"{"ok":false,"leader":"<n>"}"#,
            r#"{"error":"go to <n>"}"#,
        ] {
            let [seen, alike, error] = [
                &text.replace("<n>", "alpha"),
                &text.replace("<n>", "beta"),
                r#"{"ok":false}"#,
            ]
            .map(|text| Response::of_text(Transport::Lines, text));
            let rule = seen.rule_among(Meant::Refused, &names);
            assert!(
                seen.fits(&rule) && alike.fits(&rule) && !error.fits(&rule),
                "{rule:?}"
            );
        }
    }

    #[test]
    fn a_value_under_its_key_is_found_for_any_key() {
        let under = |key: &str, text| Response {
            key: Some(key.into()),
            ..Response::of_text(Transport::Lines, text)
        };
        let rules = [under("k0-1", r#"{"k0-1":7301}"#).rule_for(Meant::Found("7301"))];
        let read = |key| {
            under(key, r#"{"k0-1":1,"a/2":2}"#)
                .classify(rules.iter(), Expected::One(ResultKind::Number))
        };
        assert_eq!(read("a/2"), Reading::Done(2.into()));
        assert!(matches!(read("k0-3"), Reading::Unmatched(_)));
    }

    /// The rules come from one key, value and leader, and must then read others.
    #[test]
    fn suggested_rules_tell_a_value_from_a_missing_key_and_a_refusal() {
        for answers in [
            [
                r#"{"code":"ok","data":"<v>"}"#,
                r#"{"code":"no"}"#,
                r#"{"code":"no","see":"http://host:500<n>"}"#,
            ],
            [
                "VALUE <v>",
                "NOT_FOUND",
                "ERR not leader, try 10.0.0.<n>:80",
            ],
            ["<v>", "", "not the leader: node<n>"],
            [
                "connecting\nk<n>-0 = <v>",
                "connecting\nno key k<n>-0",
                "connecting\nleader is <n>",
            ],
            [
                r#"{"ok":true,"value":"<v>"}"#,
                r#"{"ok":true,"value":""}"#,
                r#"{"ok":false,"value":"","leader_id":<n>}"#,
            ],
            [
                r#"{"code":0,"at":<n>,"kvs":[{"v":<v>}]}"#,
                r#"{"code":0,"at":<n>,"kvs":[]}"#,
                r#"{"code":2,"error":"go to localhost:900<n>"}"#,
            ],
            [
                r#"{"k<n>-0":"<v>"}"#,
                r#"{"error":"no key k<n>-0"}"#,
                r#"{"error":"follower","leader":"n<n>"}"#,
            ],
        ] {
            let with = |value, number| {
                answers.map(|text| {
                    Response::of_text(
                        Transport::Lines,
                        &text.replace("<v>", value).replace("<n>", number),
                    )
                })
            };
            let [found, absent, refused] = with("7301", "1");
            let pointer = found.pointer_to("7301");
            let rules = [
                refused.rule_for(Meant::Refused),
                absent.rule_for(Meant::Absent(pointer.as_deref())),
                found.rule_for(Meant::Found("7301")),
            ];
            let [found, absent, refused] = with("42", "3")
                .map(|response| response.classify(rules.iter(), Expected::One(ResultKind::Number)));
            assert_eq!(
                [found, absent],
                [Reading::Done(42.into()), Reading::Done(Value::Nil)],
                "{rules:?}"
            );
            assert!(
                matches!(&refused, Reading::Redirect(Some(hint)) if hint.contains('3')),
                "{refused:?} {rules:?}"
            );
        }
    }
}
