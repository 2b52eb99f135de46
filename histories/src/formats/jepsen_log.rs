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
use std::io::Read;

use super::blocks::each_line;
use super::error::{ReadError, ReadErrorKind, column};
use super::fields::{Fields, HistoryBuilder, Style};
use crate::edn::Reader;
use crate::scanner::SyntaxError;
use crate::{Event, EventType, FailedCas, History, Value};

/// The part of Jepsen that logs operations.
const LOGGER: &str = "jepsen.util";

/// The name of the process that injects faults.
const NEMESIS: &str = ":nemesis";

/// Reads the operations of a log. In this format, a failed `cas` observed a different value.
pub(super) fn read(source: impl Read) -> Result<History, ReadError> {
    let mut builder = HistoryBuilder::new(Style::Edn);
    let mut operations = 0;
    each_line(source, |number, line| {
        let line = &*strip_ansi(line);
        let Some(start) = operation_start(line) else {
            return Ok(());
        };
        operations += 1;
        let event = builder.push(operation(line, start, number)?)?;
        let is_whole = line.ends_with('\n') || is_pasted(line, start);
        if !is_whole && !is_certainly_complete(&line[start..], &event, &builder) {
            let what = "the last line has no newline at its end, so that its value may be \
                        incomplete (hint: append a newline if the file is whole)";
            return Err(ReadErrorKind::CutOff(what.to_owned()).at_line(number as usize));
        }
        Ok(())
    })?;
    if operations == 0 {
        let what = "expected lines of operations, such as `INFO  jepsen.util - 0\\t:invoke\\t:read\
                    \\tnil`, found none";
        return Err(ReadErrorKind::Malformed(what.to_owned()).nowhere());
    }
    Ok(History {
        failed_cas: FailedCas::Observed,
        ..builder.finish()?
    })
}

/// Strips terminal colours and replaces non-breaking spaces. Either would make an operation look
/// like an unrelated line.
fn strip_ansi(line: &str) -> Cow<'_, str> {
    if !line.contains('\u{1b}') && !line.contains('\u{a0}') {
        return Cow::Borrowed(line);
    }
    let line = line.replace('\u{a0}', " ");
    let mut pieces = line.split('\u{1b}');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        // An escape sequence such as `[32m` ends at its first letter.
        let end = piece.find(|c: char| c.is_ascii_alphabetic());
        plain.push_str(end.map_or("", |end| &piece[end + 1..]));
    }
    Cow::Owned(plain)
}

/// Returns true if one of the first `lines_max` lines is an operation.
pub(crate) fn is_log(bytes: &[u8], lines_max: usize) -> bool {
    let lines = bytes.split(|byte| *byte == b'\n').take(lines_max);
    lines
        .filter_map(|line| std::str::from_utf8(line).ok())
        .any(|line| {
            let line = &*strip_ansi(line);
            let typed = tokens(line).zip(tokens(line).skip(1));
            typed
                .into_iter()
                .any(|((_, process), (_, kind))| is_process(process) && is_type(kind))
        })
}

/// Returns the offset of the process field, if the line looks like an operation.
fn operation_start(line: &str) -> Option<usize> {
    let tabbed = |at: usize, token: &str| {
        line[..at].ends_with('\t') || line[at + token.len()..].starts_with('\t')
    };
    let typed = tokens(line)
        .zip(tokens(line).skip(1))
        .find(|((_, process), (at, kind))| {
            is_type(kind) && (is_process(process) || tabbed(*at, kind))
        });
    if let Some(((start, _), _)) = typed {
        return Some(start);
    }
    // The line has no known event type. It may still be an operation if it comes from the operation
    // logger, or starts with a process and a tab.
    let logged = tokens(line)
        .skip_while(|(_, token)| token.trim_end_matches(':') != LOGGER)
        .skip(1)
        .find(|(_, token)| *token != "-");
    let (start, first) = logged.or_else(|| tokens(line).next())?;
    let followed_by_tab = line[start + first.len()..].starts_with('\t');
    let looks_like_one = match logged {
        Some(_) => is_process(first) || followed_by_tab,
        None => is_process(first) && followed_by_tab,
    };
    looks_like_one.then_some(start)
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
    fields.process = Some(reader.value().map_err(failed)?);
    fields.kind = Some(reader.value().map_err(failed)?);
    fields.f = Some(reader.value().map_err(failed)?);
    let at = reader.offset();
    fields.value_is_keyword = reader.peek().map_err(failed)? == Some(b':');
    if text.starts_with(NEMESIS) && reader.peek().map_err(failed)?.is_some() {
        // Nemesis values are meant for humans and are not always valid EDN.
        let raw_value = &text[at..];
        fields.value = Some(
            crate::edn::parse_value(raw_value).unwrap_or_else(|_| raw_value.trim_ascii().into()),
        );
        return Ok(fields);
    }
    fields.value = Some(reader.value().map_err(failed)?);
    let rest = &text[reader.offset()..];
    if rest.trim_ascii().is_empty() {
        return Ok(fields);
    }
    // Pasted text has spaces instead of tabs. There, only `fail` and `info` may have a reason.
    let kind = fields.kind.as_ref().and_then(Value::as_text);
    let has_reason = matches!(kind, Some("fail" | "info"));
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

/// Returns true if the line looks pasted: it starts with its operation and has no tabs. Such a line
/// is assumed not to end mid-word.
fn is_pasted(line: &str, start: usize) -> bool {
    line[..start].trim_ascii().is_empty() && !line.contains('\t')
}

/// Returns true if truncation cannot have changed the meaning of a last line without a newline.
///
/// `1` or `:time` could be a truncated value, but `[1 2]` and `nil` cannot. A number is accepted if
/// it is not a prefix of another value in the file. A failure could have lost its reason, which
/// matters only for a compare-and-set.
fn is_certainly_complete(text: &str, last: &Event, before: &HistoryBuilder) -> bool {
    match last.kind {
        EventType::Info => true,
        EventType::Fail => last.error.is_some() || &*last.f != "cas",
        EventType::Invoke | EventType::Ok => {
            let word = tokens(text).last().map_or("", |(_, token)| token);
            let is_closed =
                word.ends_with([']', ')', '}', '"']) || ["nil", "true", "false"].contains(&word);
            let is_number = last.value.as_int().is_some();
            is_closed || (is_number && !before.has_longer_value(&last.value))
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
    token == NEMESIS || token.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_type(token: &str) -> bool {
    token
        .strip_prefix(':')
        .is_some_and(|name| EventType::from_name(name).is_some())
}
