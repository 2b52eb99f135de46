//! Streams files into the checker of Raft traces.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};

use std::time::Instant;

use basics::{Context, Error, Result};
use checkers::Cancel;
use checkers::raft::{Checker, LINE_BYTES_MAX, Settings, Source};
use flate2::bufread::MultiGzDecoder;
use histories::records::{PREAMBLE_BYTES_MAX, is_binary};
use walkdir::WalkDir;

use crate::notes::ending::{BrokenRule, RaftTrace};

/// How many violations of one rule are kept.
const VIOLATIONS_MAX: u64 = 20;
/// How many lines of a file are read in a row.
const BATCH_LINES: usize = 16;

/// The endings of the traces in a folder. The first list that fits any file counts.
const ENDINGS: [&[&str]; 2] = [&[".jsonl", ".ndjson"], &[".json", ".log", ".txt", ".out"]];
const OF_RUNS: [&[&str]; 1] = [&["raft-trace.jsonl"]];

/// Replaces each folder by the traces in it, or by those of a run's nodes.
pub(crate) fn files<'a>(paths: impl Iterator<Item = &'a PathBuf>) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for path in paths {
        if !path.is_dir() {
            files.push(path.clone());
            continue;
        }
        let (folder, depth, endings) = match path.join("nodes") {
            nodes if nodes.is_dir() => (nodes, 2, &OF_RUNS[..]),
            _ => (path.clone(), 1, &ENDINGS[..]),
        };
        let entries = WalkDir::new(folder)
            .min_depth(depth)
            .max_depth(depth)
            // So that `n1.10.jsonl` follows `n1.9.jsonl`.
            .sort_by_key(|entry| (entry.file_name().len(), entry.file_name().to_owned()));
        let entries = entries.into_iter().collect::<Result<Vec<_>, _>>();
        let entries = entries.or_usage(format!("failed to read {}", path.display()))?;
        let with_endings = |endings: &&[&str]| {
            let traces = entries.iter().filter(|entry| {
                let name = entry.file_name().to_string_lossy();
                endings
                    .iter()
                    .any(|ending| name.trim_end_matches(".gz").ends_with(ending))
            });
            Vec::from_iter(traces.map(|entry| entry.path().to_owned()))
        };
        let traces = endings
            .iter()
            .map(with_endings)
            .find(|traces| !traces.is_empty());
        files.extend(traces.ok_or_else(|| {
            Error::usage(format!(
                "{} has no file whose name ends in {}",
                path.display(),
                endings.concat().join(", ")
            ))
            .with_hint("`whitewater docs raft-trace` says what a node must write")
        })?);
    }
    Ok(files)
}

fn open(file: &Path) -> io::Result<Box<dyn BufRead>> {
    let plain: Box<dyn Read> = if file == "-" {
        Box::new(io::stdin())
    } else {
        Box::new(File::open(file)?)
    };
    let mut reader = BufReader::with_capacity(1 << 16, plain);
    match reader.fill_buf()? {
        [0x1f, 0x8b, ..] => screened(BufReader::new(MultiGzDecoder::new(reader))),
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            Err(io::Error::other("it is UTF-16, and a trace must be UTF-8"))
        }
        _ => screened(reader),
    }
}

/// Fails if a file goes on for long without anything like an event, which has fields.
fn screened(mut reader: impl BufRead + 'static) -> io::Result<Box<dyn BufRead>> {
    let mut start = Vec::new();
    while start.len() < PREAMBLE_BYTES_MAX {
        let block = reader.fill_buf()?;
        let (length, has_fields) = (block.len(), memchr::memchr2(b'{', b'=', block).is_some());
        start.extend_from_slice(block);
        reader.consume(length);
        if length == 0 || has_fields && !is_binary(&start) {
            return Ok(Box::new(Cursor::new(start).chain(reader)));
        }
    }
    let mib = PREAMBLE_BYTES_MAX >> 20;
    Err(io::Error::other(format!(
        "it is not a Raft trace: its first {mib} MiB have no event"
    )))
}

fn feed(checker: &mut Checker, source: usize, reader: &mut dyn BufRead) -> io::Result<()> {
    let mut line = Vec::with_capacity(1024);
    for _ in 0..BATCH_LINES {
        line.clear();
        match reader
            .take(LINE_BYTES_MAX as u64 + 2)
            .read_until(b'\n', &mut line)?
        {
            0 => checker.end(source),
            _ => match str::from_utf8(&line) {
                Ok(text) => checker.push(source, text, None),
                // A kill may tear a line within a character.
                Err(_) => checker.push(source, &String::from_utf8_lossy(&line), None),
            },
        }
        if !line.ends_with(b"\n") {
            return reader.skip_until(b'\n').map(drop);
        }
    }
    Ok(())
}

fn sources(files: &[PathBuf], settings: &Settings) -> Vec<Source> {
    let shared = files[0]
        .ancestors()
        .skip(1)
        .find(|folder| files.iter().all(|file| file.starts_with(folder)));
    let name = |file: &Path| {
        if file == "-" {
            return "stdin".to_owned();
        }
        shared
            .and_then(|folder| file.strip_prefix(folder).ok())
            .unwrap_or(file)
            .display()
            .to_string()
    };
    files
        .iter()
        .map(|file| Source::file(name(file), settings.clone()))
        .collect()
}

fn unreadable(file: &Path, error: io::Error) -> Error {
    Error::usage(error).within(format!("failed to read {}", file.display()))
}

/// Checks until the deadline, and notes on `cancel` when a rule is broken.
///
/// # Errors
/// Fails if a file cannot be read, or if none has an event.
pub(crate) fn check(
    files: &[PathBuf],
    settings: &Settings,
    deadline: Option<Instant>,
    cancel: &Cancel,
) -> Result<(Vec<BrokenRule>, RaftTrace)> {
    let open_all = || -> Result<Vec<_>> {
        files
            .iter()
            .map(|file| open(file).map_err(|error| unreadable(file, error)))
            .collect()
    };
    let can_reread = files.iter().all(|file| file.is_file());
    let (mut checker, mut readers) = (Checker::new(sources(files, settings)), open_all()?);
    let (mut broken, mut counts) = (Vec::new(), BTreeMap::<_, u64>::new());
    let is_late = loop {
        let wanted = checker.advance();
        if can_reread && checker.needs_sequence() {
            (checker, readers) = (
                Checker::new(sources(files, settings)).in_sequence(),
                open_all()?,
            );
            (broken, counts) = Default::default();
            continue;
        }
        for violation in checker.take_violations() {
            let (count, is_waived) = (
                counts.entry(violation.rule).or_default(),
                settings.waive.contains(&violation.rule),
            );
            *count += 1;
            if !is_waived {
                cancel.note_violation();
            }
            broken.extend((*count <= VIOLATIONS_MAX).then_some(BrokenRule {
                violation,
                is_waived,
            }));
        }
        let Some(source) = wanted else { break false };
        if deadline.is_some_and(|deadline| Instant::now() > deadline) {
            break true;
        }
        feed(&mut checker, source, &mut readers[source])
            .map_err(|error| unreadable(&files[source], error))?;
    };
    let mut summary = checker.finish();
    if is_late {
        // What seems to be missing may be in the rest, and no rule has seen all of its events.
        (
            summary.defects,
            summary.checked,
            summary.unchecked,
            summary.remarks,
        ) = Default::default();
        summary.limits = vec![
            "the time limit was reached before the end of the trace (hint: a higher --check-time)"
                .to_owned(),
        ];
    }
    match summary.defects.first().filter(|_| summary.events == 0) {
        Some(defect) => Err(Error::usage(format!("this is not a Raft trace: {defect}"))
            .with_hint("see `whitewater docs raft-trace`")),
        None => Ok((
            broken,
            RaftTrace {
                group: None,
                summary,
            },
        )),
    }
}
