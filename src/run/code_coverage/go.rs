//! Reads Go's counters with `go tool covdata`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::command::{Failure, Workshop};
use super::{Files, Subject, name_of};
use crate::store::code_coverage::Lines;

const COUNTERS: &str = "covcounters.";
/// Begins the name of the adapter's folder for one process.
const PROCESS: &str = "process-";

/// Returns whether the adapter has written these counters. Go itself writes some only at an orderly
/// exit, and those alone would give too low a share.
pub(super) fn is_periodic(file: &Path) -> bool {
    let is_adapters = |folder: &Path| name_of(folder).starts_with(PROCESS);
    name_of(file).starts_with(COUNTERS) && file.parent().is_some_and(is_adapters)
}

/// `written` has all files of the nodes, and so those that describe the programs.
pub(super) fn read(
    subject: &Subject,
    counters: &[PathBuf],
    written: &[PathBuf],
    workshop: &mut Workshop,
) -> Result<Files, Failure> {
    let (go, input) = (subject.find("go", &[])?, tempfile::tempdir()?);
    let nodes = BTreeSet::from_iter(counters.iter().filter_map(|it| it.parent()?.parent()));
    let is_of_nodes = |file: &&PathBuf| file.parent().is_some_and(|it| nodes.contains(it));
    let (beside, mut described) = (written.iter().filter(is_of_nodes), BTreeSet::new());
    for (number, file) in counters.iter().chain(beside).enumerate() {
        // Names hold process IDs and times, which repeat in namespaces and under clock faults.
        let name = match Vec::from_iter(name_of(file).split('.'))[..] {
            ["covcounters", hash, ..] => format!("{COUNTERS}{hash}.{number}.1"),
            ["covmeta", hash] if described.insert(hash.to_owned()) => format!("covmeta.{hash}"),
            _ => continue,
        };
        fs::copy(file, input.path().join(name))?;
    }
    let covdata = |mode: &str| {
        let mut command = Command::new(&go);
        command
            .args(["tool", "covdata", mode, "-i"])
            .arg(input.path());
        // The flags of the user's build would apply to the tool's own.
        command.env("GOFLAGS", "");
        command
    };
    workshop.run(covdata("textfmt").args(["-o", "profile"]))?;
    let functions = workshop.run(&mut covdata("func"))?;
    parse(&workshop.text("profile")?, &functions)
}

pub(super) fn parse(profile: &str, functions: &str) -> Result<Files, Failure> {
    let strange = |line| Failure::Other(format!("go tool covdata wrote {}", basics::quoted(line)));
    let (mut files, mut firsts) = (Files::new(), BTreeSet::new());
    for line in profile.lines().filter(|it| !it.starts_with("mode: ")) {
        let block = Block::parse(line).ok_or_else(|| strange(line))?;
        if block.statements > 0 {
            firsts.insert((block.file, block.first));
            let file = files.entry(block.file.to_owned()).or_default();
            (block.first..=block.last).for_each(|line| file.see(line, block.count > 0));
        }
    }
    let mut starts = BTreeMap::<_, Vec<_>>::new();
    for line in functions.lines().filter(|it| !it.starts_with("total\t")) {
        let (file, first, name, has_run) = function(line).ok_or_else(|| strange(line))?;
        // One without statements has 0 % even if it ran.
        if firsts.contains(&(file, first)) {
            (starts.entry(file).or_default()).push((name.to_owned(), first, has_run));
        }
    }
    for (name, file) in &mut files {
        file.see_functions(starts.remove(name.as_str()).unwrap_or_default());
    }
    Ok(files)
}

struct Block<'a> {
    file: &'a str,
    first: u32,
    last: u32,
    statements: u32,
    count: u64,
}

impl<'a> Block<'a> {
    /// Reads `FILE:LINE.COLUMN,LINE.COLUMN STATEMENTS COUNT`. The end is exclusive.
    fn parse(line: &'a str) -> Option<Self> {
        let (file, numbers) = line.rsplit_once(':')?;
        let numbers = Vec::from_iter(numbers.split(['.', ',', ' ']));
        let [first, _, end, column, statements, count] = numbers[..] else {
            return None;
        };
        let (first, end) = (first.parse().ok()?, end.parse::<u32>().ok()?);
        Some(Block {
            file,
            first,
            last: (end.saturating_sub((column == "1").into()).max(first)).min(Lines::MAX),
            statements: statements.parse().ok()?,
            count: count.parse().ok()?,
        })
    }
}

/// Reads `FILE:LINE: NAME PERCENT`, with tabs between the columns.
fn function(line: &str) -> Option<(&str, u32, &str, bool)> {
    let mut columns = line.split('\t').filter(|it| !it.is_empty());
    let (file, first) = columns.next()?.strip_suffix(':')?.rsplit_once(':')?;
    let name = columns.next()?.trim_start_matches('*');
    Some((file, first.parse().ok()?, name, columns.next()? != "0.0%"))
}
