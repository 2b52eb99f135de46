//! Tells how grave a line of any logger is: by its level if it has one, or else by its words.

use std::sync::LazyLock;

use regex::Regex;
use serde::{Deserialize, Serialize};

/// How likely a line is to name a bug, the likeliest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Severity {
    Error,
    Warning,
    /// A peer or a leader is out of reach, as under any fault.
    Connection,
}

/// Returns a pattern for the ways to write some levels: by their names, by their initials, by the
/// numbers of Pino and Bunyan, and by the marks of Redis.
fn levels(names: &str, initials: &str, numbers: &str, marks: Option<&str>) -> String {
    let mut ways = vec![
        format!(r#"(?i:\b(?:level|levelname|lvl|severity)"?[:=] ?"?(?:{names}|{numbers})\b)"#),
        format!(r#""(?:s|l|lvl|level|severity)": ?"[{initials}]\d?""#),
        format!(r"\b(?:{names})\b"),
        format!(r"(?i:(?:^|[\[<|\t]) ?(?:{names}) *[\]>|\t:])"),
        format!(r"^[{initials}]\d{{4,8}} \d\d:|\[[{initials}]\]| [{initials}] \|"),
    ];
    ways.extend(marks.map(|marks| format!(r"^\d+:[A-Z] [\w ]+:\d\d:[\d.]+ [{marks}] ")));
    ways.join("|")
}

/// Words that make an error of a line without a level.
const FAILURE: &str = r"(?i)error\b|exception\b|\b(?:err|fail(?:s|ed|ure)?|fatal|cannot|can't|could not|couldn't|unable|invalid|illegal|unexpected|mismatch|does not match|wrong|missing|out of (?:range|bounds|order))\b";
/// Words that do so at any level, since some servers log everything at one.
const ALARM: &str = r"(?i)\b(?:bug|panic(?:ked)?|assertion|corrupt(?:ed|ion)?|damaged|inconsisten(?:t|cy)|diverge(?:d|nce)|violat(?:ed|ion)|impossible|(?:should|must) (?:not|never) happen)\b";
/// A node discards entries of its log, which is no error to it but explains a lost write.
const ROLLBACK: &str = r"(?i)\broll(?:ed|ing)? ?back\b";
const NO_FAILURE: &str = r#"(?i)\b(?:err|error|failed|failure)"? ?[:=] ?(?:""|"?<?(?:nil|null|none|false|0)\b)|\b(?:no|0|without) (?:error|failed|failure)"#;
const CONNECTION: &str = r"(?i)connect|\bdial\b|broken ?pipe|unreachable|no route|timed? ?out|deadline|unavailable|[:=] ?\x22?EOF\b|contact|not (?:the )?leader|no leader|cancell?ed|shut(?:ting)? ?down";

/// They are ASCII, since word boundaries in Unicode are much slower.
fn compiled(pattern: &str) -> Regex {
    Regex::new(&format!("(?-u){pattern}")).expect("a valid pattern")
}

struct Patterns {
    /// Rules most lines out in one pass, since the search must keep up with a flood.
    candidate: Regex,
    levels: [(Regex, Option<Severity>); 3],
    failure: Regex,
    alarm: Regex,
    rollback: Regex,
    no_failure: Regex,
    connection: Regex,
}

static PATTERNS: LazyLock<Patterns> = LazyLock::new(|| {
    let error = levels(
        "ERR|ERROR?|SEVERE|CRIT|CRITICAL|FATAL?|FTL",
        "EF",
        "50|60",
        None,
    );
    let warning = levels("WARN|WARNING|WRN", "W", "40", Some("#"));
    let ordinary = levels(
        "TRACE|DEBUG?|DBG|INFO?|NOTE|NOTICE",
        "DI",
        "10|20|30",
        Some("*.-"),
    );
    Patterns {
        candidate: compiled(&format!(
            "{error}|{warning}|(?:{FAILURE})|(?:{ALARM})|(?:{ROLLBACK})"
        )),
        levels: [
            (compiled(&error), Some(Severity::Error)),
            (compiled(&warning), Some(Severity::Warning)),
            (compiled(&ordinary), None),
        ],
        failure: compiled(FAILURE),
        alarm: compiled(ALARM),
        rollback: compiled(ROLLBACK),
        no_failure: compiled(NO_FAILURE),
        connection: compiled(CONNECTION),
    }
});

impl Severity {
    pub(crate) fn is_rollback(line: &str) -> bool {
        PATTERNS.rollback.is_match(line)
    }

    /// Returns `None` for an ordinary line.
    pub(crate) fn of(line: &str) -> Option<Self> {
        if !PATTERNS.candidate.is_match(line) {
            return None;
        }
        let line = PATTERNS.no_failure.replace_all(line, "");
        let levels = PATTERNS.levels.iter();
        let leftmost = levels
            .filter_map(|(level, severity)| Some((level.find(&line)?.start(), *severity)))
            .min();
        let severity = match leftmost {
            // A frame of a stack trace.
            None if line.starts_with([' ', '\t']) => return None,
            _ if PATTERNS.alarm.is_match(&line) => return Some(Severity::Error),
            None if PATTERNS.failure.is_match(&line) => Severity::Error,
            Some((_, Some(severity))) => severity,
            _ => return Severity::is_rollback(&line).then_some(Severity::Warning),
        };
        Some(match PATTERNS.connection.is_match(&line) {
            true => Severity::Connection,
            false => severity,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_decides_and_words_stand_in_for_it() {
        let errors = r#"2026-01-02T10:00:00.123Z [ERROR] raft: entry 7 is gone
            {"ts":1.5,"level":"error","msg":"entry 7 is gone"}
            {"level":50,"time":17,"msg":"entry 7 is gone"}
            time=10:00 level=ERROR msg="entry 7 is gone"
            E0102 10:00:00.123456 17 log.cc:9] entry 7 is gone
            2026-01-02 10:00:00.1 E | raft: entry 7 is gone
            [2026-01-02 10:00:00.123] [raft] [critical] entry 7 is gone
            {"t":{"$date":"2026-01-02"},"s":"E",  "c":"REPL","msg":"entry 7 is gone"}
            ERROR:root:no INFO on entry 7
            ERRO[0003] entry 7 is gone
            SEVERE: entry 7 is gone
            2026/01/02 10:00:00 could not apply entry 7
            KeyError: 7
            java.lang.IllegalStateException: entry 7
            INFO the log is corrupt"#;
        let warnings = "10:00:00 WARN [main] entry 7 failed
            10:00:00\twarn\traft/log.go:9\tentry 7 is gone
            INFO Rollback complete
            17:M 02 Jan 2026 10:00:00.123 # entry 7 is gone";
        let connections = "[ERROR] raft: failed to heartbeat: dial tcp: connection refused
            rpc error: code = DeadlineExceeded";
        let ordinary = r#"INFO cas failed: ERROR 409
            {"level":"debug","error":"not found"}
            I0102 10:00:00.123456 17 log.cc:9] cannot vote
            {"s":"I",  "c":"REPL","msg":"Heartbeat failed","attr":{"error":"no"}}
            {"s":"D2", "c":"REPL","msg":"Heartbeat failed"}
            applied entry 7, err=<nil>
            {"applied":7,"error":null}
            12 sent, 0 failed
            failover to n2 in debugging mode"#;
        for (lines, expected) in [
            (errors, Some(Severity::Error)),
            (warnings, Some(Severity::Warning)),
            (connections, Some(Severity::Connection)),
            (ordinary, None),
        ] {
            for line in lines.lines() {
                assert_eq!(Severity::of(line.trim()), expected, "{line}");
            }
        }
        assert_eq!(Severity::of("    raise KeyError(index)"), None);
    }
}
