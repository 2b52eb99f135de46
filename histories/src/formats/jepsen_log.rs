//! Reads Jepsen's text log and `history.txt`: tab-separated process, type, operation and value.
//!
//! ```text
//! INFO  jepsen.util - 0   :invoke :write  4
//! 2015-01-01 12:00:00,123{GMT}    INFO    [jepsen worker 3] jepsen.util: 3    :ok :read   nil
//! INFO [2023-10-08 18:08:39,970] jepsen worker nemesis - jepsen.util :nemesis :info :pause :all
//! ```
//!
//! Unrelated log lines are skipped. Any line that resembles an operation is parsed as one, so a
//! damaged operation is an error. The log's timestamps are not useful: line order is event order.

use std::borrow::Cow;

use super::error::{ReadError, ReadErrorKind, column};
use super::fields::{Fields, HistoryBuilder, Style};
use crate::drains::EXHAUSTED;
use crate::edn::{Marks, Reader};
use crate::envelope::without_colours;
use crate::event::{Event, EventType};
use crate::history::{FailedCas, History};
use crate::scanner::{SyntaxError, lookalike};
use crate::value::Value;

/// The parts of Jepsen that log operations, in earlier and later versions.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// An operation begins within this many words of its line. Its value may have millions more.
const PREFIX_WORDS_MAX: usize = 64;

/// The name of the process that injects faults.
const NEMESIS: &str = ":nemesis";

/// Reads the operations of a log. In this format, a failed `cas` observed a different value.
/// Unless the text `is_exact`, it has lost bytes.
pub(super) fn read(text: &str, is_exact: bool) -> Result<History, ReadError> {
    let mut builder = HistoryBuilder::new(Style::Edn);
    let (mut operations, mut has_comments, mut has_processes) = (0, false, false);
    (1..)
        .zip(crate::patterns::lines(text))
        .try_for_each(|(number, line)| {
            let line = &*plain(line);
            let may_be_quoted = |kind: &str, f: &str| {
                !has_processes || kind == ":invoke" || builder.events().symbol(f).is_some()
            };
            let Some(start) = operation_start(line, may_be_quoted) else {
                return Ok(());
            };
            if is_comment(line) {
                has_comments = true;
                return Ok(());
            }
            // Unrelated lines may quote a server's output in any encoding.
            if !is_exact && line.contains(char::REPLACEMENT_CHARACTER) {
                return Err(ReadErrorKind::NotText.at_line(number as usize));
            }
            operations += 1;
            let mut fields = operation(line, start, number)?;
            has_processes |= fields.process.as_ref().and_then(Value::as_int).is_some();
            builder.assign_process(&mut fields)?;
            let event = builder.push(fields)?;
            let is_whole = line.ends_with('\n') || is_pasted(line, start);
            if !is_whole && !is_certainly_complete(&line[start..], &event, &builder) {
                let what = "the last line has no newline at its end, so that its value may be \
                        incomplete (hint: append a newline if the file is whole)";
                return Err(ReadErrorKind::CutOff(what.to_owned()).at_line(number as usize));
            }
            Ok(())
        })?;
    if operations == 0 {
        let what = "has no operations: expected lines such as `INFO  jepsen.util - 0\\t:invoke\\t\
                    :read\\tnil`";
        return Err(ReadErrorKind::Malformed(what.to_owned()).nowhere());
    }
    let mut history = builder.finish()?;
    history.failed_cas = FailedCas::Observed;
    if has_comments {
        let note = "operations behind #, ; or // are ignored as comments";
        history.events.notes.push(note.to_owned());
    }
    Ok(history)
}

/// Strips terminal colours, and replaces typographic spaces up to the first string. Either would
/// make an operation look like an unrelated line.
fn plain(line: &str) -> Cow<'_, str> {
    let line = without_colours(line);
    if line.is_ascii() {
        return line;
    }
    let (head, tail) = line.split_at(line.find('"').unwrap_or(line.len()));
    Cow::Owned(head.replace(|c| lookalike(c) == Some(' '), " ") + tail)
}

/// Returns true if the text starts as the log of a test does, even of one without operations.
pub(crate) fn is_of_test(bytes: &[u8]) -> bool {
    let line = bytes.split(|byte| *byte == b'\n').next();
    String::from_utf8_lossy(line.unwrap_or_default()).contains(" jepsen.")
}

/// Returns true if one of the first `lines_max` lines is an operation.
pub(crate) fn is_log(bytes: &[u8], lines_max: usize) -> bool {
    let lines = bytes.split(|byte| *byte == b'\n').take(lines_max);
    lines
        .filter_map(|line| std::str::from_utf8(line).ok())
        .any(|line| {
            let line = &*plain(line);
            let start = operation_start(line, |_, _| true).filter(|_| !is_comment(line));
            let mut words = tokens(&line[start.unwrap_or(line.len())..]).map(|(_, word)| word);
            match (words.next(), words.next()) {
                (Some(first), Some(second)) if is_process(first) => {
                    is_type(second) || second == EventType::Invoke.name()
                }
                (first, _) => first.is_some_and(is_type),
            }
        })
}

/// Returns true if someone has put the line behind a comment mark.
fn is_comment(line: &str) -> bool {
    let line = line.trim_ascii_start();
    let rest = line.trim_start_matches(['#', ';', '/']);
    let mut words = tokens(rest).map(|(_, word)| word);
    // Build logs number their steps: `#12 INFO …`.
    let is_marked = rest.starts_with([' ', '\t'])
        || (words.next().is_some_and(is_process) && words.next().is_some_and(is_type));
    rest.len() < line.len() && is_marked
}

/// Returns the offset of the first field, if the line looks like an operation. `may_be_quoted` says
/// whether a type and a name begin an operation although no process precedes them.
fn operation_start(line: &str, may_be_quoted: impl Fn(&str, &str) -> bool) -> Option<usize> {
    let words: Vec<(usize, &str)> = tokens(line).take(PREFIX_WORDS_MAX).collect();
    let word = |number: usize| words.get(number).map_or("", |(_, word)| *word);
    let tab_follows = |number: usize| {
        let end = words.get(number).map(|(at, word)| at + word.len());
        end.is_some_and(|end| line[end..].starts_with('\t'))
    };
    let is_name = |number: usize| word(number).starts_with([':', '"']);
    // An operation begins its line, or follows the logger's name.
    let logger = (0..words.len()).find(|it| LOGGERS.contains(&word(*it).trim_end_matches(':')));
    let first = logger.map_or(0, |it| it + 1 + usize::from(word(it + 1) == "-"));
    // Without a process, as people quote operations. A line of a test's results may look the same.
    if let Some(f) = word(first + 1).strip_prefix(':')
        && is_type(word(first))
        && !word(first + 2).is_empty()
        && (may_be_quoted(word(first), f) || tab_follows(first))
    {
        return Some(words[first].0);
    }
    // Elsewhere in a line, `3 :ok 3` is part of a map of results, and `3 :ok replies` is prose.
    let typed = (0..words.len()).find(|&it| {
        let has_value = word(it + 2).starts_with(char::is_alphabetic) && !word(it + 3).is_empty();
        let is_placed = it == first || is_name(it + 2) || word(it + 2).is_empty() || has_value;
        let is_tabbed = tab_follows(it) || tab_follows(it + 1);
        is_type(word(it + 1)) && (is_tabbed || (is_process(word(it)) && is_placed))
    });
    // Jepsen logs this if a client returns nil. The operation stays open.
    if [word(first), word(first + 1)] == ["nil"; 2] {
        return None;
    }
    // A line without a known type may be a damaged operation.
    let has_fields = is_name(first + 1) && is_name(first + 2) && !word(first + 3).is_empty();
    let is_damaged = match logger {
        Some(_) => is_process(word(first)) || tab_follows(first),
        None => is_process(word(first)) && (tab_follows(first) || has_fields),
    };
    let start = typed.or(is_damaged.then_some(first))?;
    Some(words.get(start)?.0)
}

/// Reads the operation that begins at `start` in a line.
fn operation(line: &str, start: usize, number: u32) -> Result<Fields, ReadError> {
    let text = line[start..].trim_ascii_end();
    let malformed = |what: String, offset: usize| {
        ReadErrorKind::Malformed(what).at((number, column(line, start + offset)))
    };
    let failed = |error: SyntaxError| malformed(error.to_string(), error.offset);
    let mut fields = Fields {
        line: number,
        ..Fields::default()
    };
    let mut reader = Reader::new(text);
    if !tokens(text).next().is_some_and(|(_, first)| is_type(first)) {
        fields.process = Some(reader.value().map_err(failed)?);
    }
    fields.kind = Some(reader.value().map_err(failed)?);
    fields.f = Some(reader.value().map_err(failed)?);
    let at = reader.offset();
    let is_keyword = reader.peek().map_err(failed)? == Some(b':');
    if text.starts_with(NEMESIS) && reader.peek().map_err(failed)?.is_some() {
        // Nemesis values are meant for humans and are not always valid EDN.
        let raw_value = &text[at..];
        fields.value = Some(
            crate::edn::parse_value(raw_value).unwrap_or_else(|_| raw_value.trim_ascii().into()),
        );
        return Ok(fields);
    }
    fields.value = Some(reader.marked_value().map_err(failed)?);
    fields.marks = Marks {
        is_keyword,
        ..reader.marks
    };
    let rest = &text[reader.offset()..];
    if rest.trim_ascii().is_empty() {
        return Ok(fields);
    }
    // Pasted text has spaces instead of tabs. There, what follows the value of an `ok` could be more
    // of that value, unless it is named like an error.
    let kind = fields.kind.as_ref().and_then(Value::as_text);
    let has_reason = matches!(kind, Some("fail" | "info"))
        || rest.trim_ascii().trim_start_matches('[').starts_with(':');
    if !rest.starts_with('\t') && !has_reason {
        return Err(malformed(
            format!(
                "expected a tab or the end of the line, found {:?}",
                rest.trim_ascii()
            ),
            reader.offset(),
        ));
    }
    let reason = crate::edn::parse_value(rest).unwrap_or_else(|_| rest.trim_ascii().into());
    fields.error = Some(reason);
    Ok(fields)
}

/// Returns true if the line looks pasted: it starts with its operation and has no tabs. People copy
/// whole words.
fn is_pasted(line: &str, start: usize) -> bool {
    line[..start].trim_ascii().is_empty() && !line.contains('\t')
}

/// Returns true if truncation cannot have changed the meaning of a last line without a newline.
///
/// `1` or `:time` could be a truncated value, but `[1 2]` and `nil` cannot. A number is accepted if
/// it is not a prefix of another value in the file, and a name if it also occurs before. A failure
/// could have lost its reason, which matters only for a compare-and-set, in a file that gives any.
fn is_certainly_complete(text: &str, last: &Event, builder: &HistoryBuilder) -> bool {
    let events = builder.events();
    let before = || events.iter().take(events.len() - 1);
    match last.kind {
        EventType::Info => true,
        EventType::Fail => {
            let has_reason =
                |it: Event| it.kind == last.kind && it.f == last.f && it.error.is_some();
            let is_cas = &*last.f == "cas" && last.error.is_none();
            !is_cas || (text.trim_ascii_end().ends_with(']') && !before().any(has_reason))
        }
        EventType::Invoke | EventType::Ok => {
            let word = tokens(text).last().map_or("", |(_, token)| token);
            let is_closed = word.ends_with([']', ')', '}', '"'])
                || ["nil", "true", "false", EXHAUSTED].contains(&word.trim_start_matches(':'));
            let invocation = before().rfind(|it| it.process == last.process);
            let is_echo =
                last.kind == EventType::Ok && invocation.is_some_and(|it| it.value == last.value);
            let is_known =
                last.value.as_int().is_some() || before().any(|it| it.value == last.value);
            let printed = |value: &Value| value.to_string().trim_matches('"').to_owned();
            let own = printed(&last.value);
            let is_longer = |other: String| other.len() > own.len() && other.starts_with(&own);
            is_closed || is_echo || (is_known && !before().any(|it| is_longer(printed(&it.value))))
        }
    }
}

/// Splits a line into words with their byte offsets.
fn tokens(line: &str) -> impl Iterator<Item = (usize, &str)> + Clone {
    let base = line.as_ptr() as usize;
    line.split_ascii_whitespace()
        .map(move |token| (token.as_ptr() as usize - base, token))
}

fn is_process(token: &str) -> bool {
    token == NEMESIS || (!token.is_empty() && token.bytes().all(|byte| byte.is_ascii_digit()))
}

fn is_type(token: &str) -> bool {
    token
        .strip_prefix(':')
        .is_some_and(|name| EventType::from_name(name).is_some())
}
