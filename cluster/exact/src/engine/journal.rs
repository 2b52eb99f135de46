//! Keeps the record of a run, and compares its steps with those of the original.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use basics::{Context, Result};

use super::calls::Call;
use super::kernel::Tracee;
use super::{NS_PER_MS, World};
use crate::Settings;
use crate::record::{self, Place, Record};

/// Only the beginning of a larger input is read.
const INPUT_BYTES_MAX: u64 = 1 << 30;

pub(super) struct Journal {
    pub record: Record,
    /// When the clients began.
    pub zero_ns: Option<u64>,
    /// The files outside its folder that the run has created. They are no inputs.
    outputs: BTreeSet<PathBuf>,
    digest: u64,
    steps: BufWriter<File>,
    /// The first error in writing them.
    unwritten: io::Result<()>,
    /// The original's steps that are still to come, until one has differed.
    original: Option<std::vec::IntoIter<u8>>,
    /// The step at which the original was asked to stop.
    original_stop: Option<u64>,
}

impl Journal {
    pub(crate) fn begin(settings: &Settings) -> Result<Self> {
        let original = settings.replay.original.as_ref().map(|run| {
            let path = run.join(record::FOLDER).join(record::STEPS);
            fs::read(&path).or_failed(format_args!("failed to read {}", path.display()))
        });
        let recorded = settings
            .replay
            .original
            .as_deref()
            .map(Record::read)
            .transpose()?;
        let folder = settings.folder.join(record::FOLDER);
        let steps = fs::create_dir(&folder).and_then(|()| File::create(folder.join(record::STEPS)));
        let steps = steps.or_failed(format_args!("failed to write in {}", folder.display()))?;
        Ok(Journal {
            record: Record {
                version: record::VERSION,
                machine: machine(),
                ..Record::default()
            },
            zero_ns: None,
            outputs: BTreeSet::new(),
            digest: 0,
            steps: BufWriter::new(steps),
            unwritten: Ok(()),
            original_stop: recorded.flatten().and_then(|it| it.asked_to_stop),
            original: original.transpose()?.map(Vec::into_iter),
        })
    }

    pub(crate) fn since_zero_ns(&self, now_ns: u64) -> Option<u64> {
        Some(now_ns - self.zero_ns?)
    }

    /// Adds bytes that the current step writes.
    pub(crate) fn add_bytes(&mut self, bytes: &[u8]) {
        self.add((bytes.len() as u64) << 32 | u64::from(crc32fast::hash(bytes)));
    }

    /// Ends a step. Returns `false` for the first that differs from the original's.
    pub(crate) fn add_step(&mut self, facts: [u64; 3]) -> bool {
        facts.into_iter().for_each(|it| self.add(it));
        self.record.steps += 1;
        let mark = self.digest as u8;
        if self.unwritten.is_ok() {
            self.unwritten = self.steps.write_all(&[mark]);
        }
        (self.original.take_if(|it| it.next() != Some(mark))).is_none()
    }

    /// Every bit of the digest depends on all that was added.
    fn add(&mut self, word: u64) {
        let mixed = (self.digest ^ word)
            .wrapping_add(1)
            .wrapping_mul(0x9e37_79b9_7f4a_7c15);
        self.digest = mixed ^ mixed >> 32;
    }

    pub(crate) fn stop_comparing(&mut self) {
        (self.original, self.original_stop) = (None, None);
    }

    pub(crate) fn is_asked_to_stop(&mut self, file: &Path) -> bool {
        let step = self.record.steps;
        if self.original_stop.is_some_and(|it| step >= it) || file.exists() {
            self.record.asked_to_stop.get_or_insert(step);
        }
        self.record.asked_to_stop.is_some()
    }

    /// Notes the program of a process. Whitewater's own goes by its name, wherever it lies.
    pub(crate) fn note_program(&mut self, process: Tracee, first: Tracee) {
        let name = match process.link("exe") {
            own if own == first.link("exe") => "whitewater".to_owned(),
            other => other,
        };
        self.note_file(name.into(), Path::new(&format!("/proc/{}/exe", process.0)));
    }

    /// Notes a file that a program reads, unless the run or the kernel has made it.
    pub(crate) fn note_input(&mut self, path: &str) {
        if path.starts_with('/') {
            self.note_file(path.into(), Path::new(path));
        }
    }

    /// Notes a file that a program may be about to create, so that reading it is no input.
    pub(crate) fn note_output(&mut self, path: &str) {
        if path.starts_with('/') && !path.starts_with("/dev/") && !Path::new(path).exists() {
            self.outputs.insert(path.into());
        }
    }

    fn note_file(&mut self, name: PathBuf, path: &Path) {
        let is_made = ["/dev", "/proc", "/sys"]
            .iter()
            .any(|it| name.starts_with(it));
        if !is_made
            && !self.outputs.contains(&name)
            && !self.record.inputs.contains_key(&name)
            && path.is_file()
            && let Ok(sum) = checksum(path)
        {
            self.record.inputs.insert(name, sum);
        }
    }
}

impl World {
    /// Notes that a thread needs something that is not emulated.
    pub(super) fn note_gap(&mut self, call: &Call, what: String) {
        let place = self.place(call.thread);
        self.journal
            .record
            .shortfalls
            .gaps
            .entry(what)
            .or_insert(place);
    }

    pub(super) fn write_record(&mut self) -> Result<()> {
        let journal = &mut self.journal;
        let record = &mut journal.record;
        record.digest = format!("{:016x}", journal.digest);
        record.virtual_ms = self.now_ns / NS_PER_MS;
        record.hosts = self.net.names();
        let has_more = journal.original.as_ref().is_some_and(|it| it.len() > 0);
        if has_more && record.stopped.is_empty() {
            record.difference = Some(Place {
                step: record.steps,
                call: "the end of the run".into(),
                ..Place::default()
            });
        }
        let folder = Path::new(crate::FOLDER).join(record::FOLDER);
        let mut write = || {
            std::mem::replace(&mut journal.unwritten, Ok(()))?;
            journal.steps.flush()?;
            let mut messages = BufWriter::new(File::create(folder.join(record::MESSAGES))?);
            let zero_ns = journal.zero_ns.unwrap_or(u64::MAX);
            (self.net.messages.since(zero_ns)).try_for_each(|it| it.write(&mut messages))?;
            messages.flush()?;
            // The command waits for this file, so it must appear whole.
            let whole = folder.join(record::RECORD);
            let part = whole.with_extension("part");
            fs::write(&part, serde_json::to_vec_pretty(record)?)?;
            fs::rename(part, whole)
        };
        write().or_failed("failed to write the record of the deterministic run")
    }
}

fn checksum(path: &Path) -> io::Result<String> {
    let (mut file, mut buffer) = (File::open(path)?.take(INPUT_BYTES_MAX), vec![0; 64 << 10]);
    let (mut sum, mut bytes) = (crc32fast::Hasher::new(), 0);
    while let length @ 1.. = file.read(&mut buffer)? {
        sum.update(&buffer[..length]);
        bytes += length;
    }
    Ok(format!("{bytes} bytes, CRC-32 {:08x}", sum.finalize()))
}

fn machine() -> String {
    let read = |path| fs::read_to_string(path).unwrap_or_default();
    let (kernel, processors) = (read("/proc/sys/kernel/osrelease"), read("/proc/cpuinfo"));
    let model = processors.lines().find(|it| it.starts_with("model name"));
    let model = model
        .and_then(|it| it.split_once(':'))
        .unwrap_or_default()
        .1;
    format!("Linux {} on {}", kernel.trim(), model.trim())
}
