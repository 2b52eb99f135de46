//! Which lines and functions of a system ran, in one run or in many.
//!
//! It keeps no counts, only whether something ran. So joining is a union, and counters that are read
//! twice do no harm.

mod gap;
mod lines;
#[cfg(test)]
pub(crate) mod tests;
mod tracefile;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use basics::Result;
use serde::{Deserialize, Serialize};

pub(crate) use gap::{Gap, Setting};
pub(crate) use lines::Lines;

/// The LCOV file of a run, a campaign or a merge.
pub(crate) const LCOV_FILE: &str = "code-coverage.lcov";
/// The file from which a run's reports take their code coverage.
const RUN_FILE: &str = "code-coverage.json";
const GAPS_MAX: usize = 12;

/// The code coverage of a run, a campaign or a merge.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CodeCoverage {
    /// Of all files. Unset if nothing was measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    share: Option<Share>,
    /// What could not be measured.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub gaps: BTreeSet<Gap>,
    /// The source files, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    files: BTreeMap<String, SourceFile>,
    /// The files of the campaign that this one was compared with.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier: BTreeMap<String, EarlierFile>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Share {
    /// How many lines have code.
    pub lines: u64,
    /// How many of them ran.
    pub ran: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SourceFile {
    /// The numbers of `lines` and `ran`.
    share: Share,
    /// The lines that have code, as in `3-5,9`.
    lines: Lines,
    /// Those that ran.
    ran: Lines,
    /// By their first lines, without closures.
    pub functions: Vec<Function>,
    /// Whether counters for another text of this file were left out.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_other_build: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Function {
    /// With its type or module, if the tool tells them.
    pub name: String,
    /// Its first line with code.
    pub line: u32,
    /// How many lines with code it has, if it never ran.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unrun_lines: Option<u32>,
}

/// What can be compared even after a file was edited.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EarlierFile {
    /// Its share then.
    pub share: Share,
    /// Their names.
    pub functions_that_ran: BTreeSet<String>,
}

impl CodeCoverage {
    /// Returns what a run folder has stored, if code coverage was measured.
    pub(crate) fn of_run(folder: &Path) -> Option<Self> {
        let stored = std::fs::read(folder.join(RUN_FILE)).ok()?;
        Some(serde_json::from_slice(&stored).unwrap_or_else(|error| {
            let (program, why) = (RUN_FILE.to_owned(), error.to_string());
            Gap::Failed { program, why }.into()
        }))
    }

    pub(crate) fn save_for_run(&self, folder: &Path) -> Result<()> {
        let json = serde_json::to_vec(self).map_err(basics::Error::failed)?;
        super::replace(folder, RUN_FILE, &json)?;
        self.save_lcov(folder)
    }

    /// Writes no file if nothing was measured, since other tools would show an empty one as 0 %.
    pub(crate) fn save_lcov(&self, folder: &Path) -> Result<()> {
        if !self.files.is_empty() {
            super::replace(folder, LCOV_FILE, tracefile::render(self)?.as_bytes())?;
        }
        Ok(())
    }

    /// Joins the campaigns of a merge.
    pub(crate) fn of_parts<'a>(parts: impl Iterator<Item = &'a Self>) -> Self {
        let (mut all, mut has_silent_part) = (Self::default(), false);
        for part in parts {
            has_silent_part |= !part.was_tried();
            all.add(part.clone());
        }
        if has_silent_part && all.was_tried() {
            all.note(Gap::NotInEveryPart);
        }
        all
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.was_tried() && self.earlier.is_empty()
    }

    pub(crate) fn was_tried(&self) -> bool {
        !self.files.is_empty() || !self.gaps.is_empty()
    }

    pub(crate) fn files(&self) -> &BTreeMap<String, SourceFile> {
        &self.files
    }

    pub(crate) fn share(&self) -> Option<Share> {
        self.share
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.add_files(other.files);
        other.gaps.into_iter().for_each(|gap| self.note(gap));
        if self.earlier.is_empty() {
            self.earlier = other.earlier;
        }
    }

    pub(crate) fn add_files(&mut self, files: impl IntoIterator<Item = (String, SourceFile)>) {
        for (name, file) in files.into_iter().filter(|(_, it)| it.lines.count() > 0) {
            self.files.entry(name).or_default().add(file);
        }
        self.share = Share::of_all(self.files.values().map(SourceFile::share));
    }

    /// Keeps the gravest gaps.
    pub(crate) fn note(&mut self, gap: Gap) {
        self.gaps.insert(gap);
        if self.gaps.len() > GAPS_MAX {
            self.gaps.pop_last();
        }
    }

    pub(crate) fn compare(&mut self, earlier: &Self) {
        let brief = |(name, file): (&String, &SourceFile)| {
            let ran = file.functions.iter().filter(|it| it.has_run());
            let file = EarlierFile {
                share: file.share,
                functions_that_ran: ran.map(|it| it.name.clone()).collect(),
            };
            (name.clone(), file)
        };
        self.earlier = earlier.files.iter().map(brief).collect();
    }
}

impl From<Gap> for CodeCoverage {
    fn from(gap: Gap) -> Self {
        CodeCoverage {
            gaps: [gap].into(),
            ..Self::default()
        }
    }
}

impl Share {
    pub(crate) fn of_all(shares: impl Iterator<Item = Share>) -> Option<Self> {
        shares.reduce(|sum, it| Share {
            lines: sum.lines.saturating_add(it.lines),
            ran: sum.ran.saturating_add(it.ran),
        })
    }

    pub(crate) fn missed(self) -> u64 {
        self.lines.saturating_sub(self.ran)
    }
}

impl SourceFile {
    pub(crate) fn share(&self) -> Share {
        self.share
    }

    /// Notes a line with code. It has run if any code on it has.
    pub(crate) fn see(&mut self, line: u32, has_run: bool) {
        self.lines.insert(line);
        if has_run {
            self.ran.insert(line);
        }
    }

    /// Adds the functions of a tool that tells only their names, first lines and whether they ran.
    /// One that never ran ends before the next function, or before the next line that ran.
    pub(crate) fn see_functions(&mut self, starts: Vec<(String, u32, bool)>) {
        let firsts = BTreeSet::from_iter(starts.iter().map(|(_, line, _)| *line));
        for (name, line, has_run) in starts {
            let next = line.saturating_add(1);
            let ends = firsts.range(next..).next().copied().into_iter();
            let end = ends.chain(self.ran.first_from(next)).min();
            let unrun_lines = (!has_run).then(|| self.lines.count_between(line, end));
            self.functions.push(Function {
                name,
                line,
                unrun_lines,
            });
        }
    }

    fn add(&mut self, mut other: Self) {
        self.has_other_build |= other.has_other_build;
        if self.is_other_text_than(&other) {
            // The choice must not depend on the order, or each would wipe out the other's lines.
            if other.lines.shape() > self.lines.shape() {
                *self = other;
            }
            self.has_other_build = true;
        } else {
            self.lines.add(&other.lines);
            self.ran.add(&other.ran);
            self.functions.append(&mut other.functions);
        }
        // The instances of a generic function share a line.
        let key = |it: &Function| (it.line, it.name.len(), it.name.clone());
        self.functions.sort_by_cached_key(key);
        self.functions.dedup_by(|later, kept| {
            let is_same = later.line == kept.line;
            if is_same {
                kept.unrun_lines = kept.unrun_lines.min(later.unrun_lines);
            }
            is_same
        });
        self.share = Share {
            lines: self.lines.count(),
            ran: self.ran.count(),
        };
    }

    /// Programs that share a file may each have only a part of it. But no function moves.
    fn is_other_text_than(&self, other: &Self) -> bool {
        fn places(file: &SourceFile) -> BTreeMap<&str, BTreeSet<u32>> {
            let mut places = BTreeMap::<_, BTreeSet<_>>::new();
            for it in &file.functions {
                places.entry(&*it.name).or_default().insert(it.line);
            }
            places
        }
        let theirs = places(other);
        let has_moved = |(name, lines): (&&str, &BTreeSet<u32>)| {
            theirs.get(name).is_some_and(|it| it.is_disjoint(lines))
        };
        places(self).iter().any(has_moved)
    }
}

impl Function {
    pub(crate) fn has_run(&self) -> bool {
        self.unrun_lines.is_none()
    }
}
