//! Accounts for the words around a line's fields, such as `2026/05/04 10:00:00 INFO raft.go:9: op`.
//!
//! Each is read as the time, the level, the place in the source or the message. Of the others, those
//! that look like a date, a zone, a clock, an outcome or a writer are kept, for the caller to weigh.

use super::datum::Datum;
use super::entry::{Entry, Stamp, is_location, level};
use super::moment::{Moment, is_like_zone, is_of_date};
use super::{COLLECTED, DATE, HEADER, PREFIX, WRITER, ZONE};
use crate::formats::records::hints_at_failure;

const MARKS: [char; 6] = ['[', ']', ':', '<', '>', '|'];

impl Entry {
    pub(super) fn take_prose(&mut self, prose: &str) {
        if !prose.contains(char::is_alphanumeric) {
            return;
        }
        self.is_logged = true;
        let mut words = Vec::new();
        let rest = self.take_time(prose, &mut words);
        // The message follows the last word that can only be of the header.
        let (mut header, mut has_level) = (words.len(), false);
        words.extend(rest.split_whitespace());
        for place in 0..words.len() {
            let (word, bare) = (words[place], words[place].trim_matches(MARKS));
            let is_next = place == header;
            if let Some(is_alarming) = level_in(word).filter(|_| !has_level) {
                (has_level, self.is_alarming) = (true, self.is_alarming || is_alarming);
                // logrus writes `INFO[0003]`.
                words[place] = bare.trim_start_matches(char::is_alphabetic);
            } else if is_location(bare) && (place <= header || word.ends_with(':')) {
                (self.location, words[place]) = (Some(bare.to_owned()), "");
            } else if is_process(word) || place == 0 && words.get(1) == Some(&"|") {
                self.label(WRITER, bare);
            } else if !self.stamps.is_empty() && is_like_zone(bare.trim_matches(['(', ')', ','])) {
                self.label(ZONE, bare);
                header += usize::from(is_next);
                continue;
            } else if !is_next || !(word.ends_with([':', ']']) || ["", "-"].contains(&bare)) {
                continue;
            }
            header = header.max(place + 1);
        }
        self.keep_unread(&words, header);
        self.message = (header < words.len()).then(|| words[header..].join(" "));
    }

    /// Takes the logger's time. Adds the words before it to `header`, and returns what follows it.
    fn take_time<'a>(&mut self, prose: &'a str, header: &mut Vec<&'a str>) -> &'a str {
        let Some((place, mut moment)) = Moment::find(prose) else {
            return prose;
        };
        let (mut time, mut rest) = (&prose[place.clone()], &prose[place.end..]);
        header.extend(prose[..place.start].split_whitespace());
        // A collector such as syslog puts its own time before the logger's.
        if let Some((place, next)) = Moment::find(rest)
            && let between = rest[..place.start].split_whitespace()
            && (between.clone().any(is_process) || between.clone().all(|it| date_in(it).is_some()))
        {
            self.unread_times.push(Stamp::of_text(COLLECTED, time));
            header.retain(|word| date_in(word).is_none());
            header.extend(between);
            (time, moment, rest) = (&rest[place.clone()], next, &rest[place.end..]);
        }
        self.stamps.push(Stamp::of_text("timestamp", time));
        while let Some(word) = header.last().filter(|_| !moment.form.has_date)
            && let Some(date) = date_in(word).filter(|date| !date.is_empty())
        {
            self.is_alarming |= word.len() > date.len() && word.starts_with(['W', 'E', 'F']);
            self.label(DATE, date);
            header.pop();
        }
        rest
    }

    /// Keeps what may be a clock, and what the header may say of an outcome.
    fn keep_unread(&mut self, words: &[&str], header: usize) {
        for (place, word) in words.iter().enumerate() {
            if place < header && word.len() > 3 && hints_at_failure(word) {
                self.label(HEADER, word.trim_matches(MARKS));
            }
            for part in word.split(['[', ']', '|']) {
                let part = part.trim_start_matches(['+', '#', '@', ':', '<']);
                // Where no time is known, nothing tells where the header ends.
                let may_be_clock = place < header || self.stamps.is_empty();
                if may_be_clock && part.starts_with(|first: char| first.is_ascii_digit()) {
                    let name = format!("{PREFIX}{}", self.unread_times.len() + 1);
                    let number = part.trim_end_matches(|last: char| !last.is_ascii_digit());
                    self.unread_times.push(Stamp::of_text(&name, number));
                }
            }
        }
    }

    /// Adds a label, or a word to it.
    pub(super) fn label(&mut self, name: &str, word: &str) {
        match self.labels.iter_mut().find(|(own, _)| own == name) {
            Some((_, Datum::Text(words))) => *words = format!("{word} {words}"),
            _ => self
                .labels
                .push((name.to_owned(), Datum::Text(word.to_owned()))),
        }
    }
}

/// Returns the part of a date that a word is. glog puts its level before it, as in `W0504`.
fn date_in(word: &str) -> Option<&str> {
    let of_glog = word.strip_prefix(['I', 'W', 'E', 'F']);
    let date = of_glog.filter(|date| date.len() > 3).unwrap_or(word);
    Some(date.trim_matches(MARKS)).filter(|date| is_of_date(date))
}

/// Reads a level that stands out from prose, as `INFO`, `[info]` and `info:` do.
fn level_in(word: &str) -> Option<bool> {
    let first = word
        .trim_matches(MARKS)
        .split([':', '[', ']', '|'])
        .next()?;
    let is_marked = word != first || !word.contains(char::is_lowercase);
    (is_marked && first.len() > 2).then(|| level(first))?
}

/// Returns true for a word such as `client[4711]:`, by which syslog names a process.
fn is_process(word: &str) -> bool {
    let parts = word
        .strip_suffix("]:")
        .and_then(|word| word.split_once('['));
    parts.is_some_and(|(name, pid)| !name.is_empty() && pid.parse::<u32>().is_ok())
}
