//! Reads LLVM's counters with `llvm-profdata` and `llvm-cov`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use lcov::Record;
use serde::{Deserialize, Serialize};

use super::command::{Failure, Workshop};
use super::{Files, Subject};
use crate::store::code_coverage::SourceFile;

/// What built a program. Only the tools of its own LLVM read the counters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(in crate::run) enum Compiler {
    Rust,
    /// With its major version.
    Clang(u32),
}

impl Compiler {
    /// Reads the section in which compilers leave their names.
    pub(in crate::run) fn of_comment(comment: &[u8]) -> Option<Self> {
        let comment = String::from_utf8_lossy(comment);
        if comment.contains("rustc version") {
            return Some(Compiler::Rust);
        }
        let (major, _) = comment.split_once("clang version ")?.1.split_once('.')?;
        major.parse().ok().map(Compiler::Clang)
    }
}

pub(super) fn read(
    subject: &Subject,
    counters: &[PathBuf],
    workshop: &mut Workshop,
) -> Result<Files, Failure> {
    let mut merge = Command::new(find(subject, "llvm-profdata", workshop)?);
    let mut export = Command::new(find(subject, "llvm-cov", workshop)?);
    // Further threads would take the processors from the nodes of other runs.
    merge.args([
        "merge",
        "--num-threads=1",
        "--output=profile",
        "--input-files",
    ]);
    workshop.run(merge.arg(workshop.list(counters)?))?;
    export.args(["export", "--num-threads=1", "--instr-profile=profile"]);
    export.args(["--format=lcov", "--skip-branches"]);
    export.args(subject.code.iter().flat_map(|it| ["--object", it]));
    match workshop.run(&mut export) {
        Ok(report) => parse(&report),
        Err(Failure::Refused(why)) => Err(Failure::Other(why)),
        Err(other) => Err(other),
    }
}

fn find(subject: &Subject, name: &str, workshop: &mut Workshop) -> Result<PathBuf, Failure> {
    let own = subject.compiler.and_then(|compiler| match compiler {
        Compiler::Clang(major) => Some(format!("{name}-{major}").into()),
        Compiler::Rust => {
            // The folder decides which toolchain rustup takes.
            let mut rustc = Command::new("rustc");
            rustc
                .arg("--print=target-libdir")
                .current_dir(&subject.here);
            let libraries = workshop.run(&mut rustc).ok()?;
            Some(Path::new(libraries.trim()).with_file_name("bin").join(name))
        }
    });
    subject.find(name, own.as_slice())
}

pub(super) fn parse(report: &str) -> Result<Files, Failure> {
    let (mut files, mut path) = (Files::new(), String::new());
    let (mut file, mut functions) = (SourceFile::default(), BTreeMap::new());
    // Most counts are differences of counters, and a kill between two increments can make one negative.
    let has_run = |count: u64| count.cast_signed() > 0;
    for record in lcov::Reader::new(report.as_bytes()) {
        match record.map_err(|why| Failure::Other(format!("llvm-cov's report: {why}")))? {
            Record::SourceFile { path: next } => path = next.display().to_string(),
            Record::FunctionName { name, start_line } => {
                functions.insert(name, (start_line, false));
            }
            Record::FunctionData { name, count } => {
                (functions.entry(name)).and_modify(|it| it.1 |= has_run(count));
            }
            Record::LineData { line, count, .. } => file.see(line, has_run(count)),
            Record::EndOfRecord => {
                let all = std::mem::take(&mut functions).into_iter();
                let named = all.filter_map(|(it, (line, ran))| Some((name(&it)?, line, ran)));
                file.see_functions(named.collect());
                files.insert(std::mem::take(&mut path), std::mem::take(&mut file));
            }
            _ => {}
        }
    }
    Ok(files)
}

/// Returns the name of a function as in its source, or `None` for a closure.
pub(super) fn name(symbol: &str) -> Option<String> {
    // A static function has its file before its name.
    let symbol = symbol.rsplit([':', ';']).next().unwrap_or(symbol);
    if let Ok(name) = rustc_demangle::try_demangle(symbol) {
        let name = without_arguments(&format!("{name:#}"));
        return (!name.contains("{closure")).then_some(name);
    }
    let options = cpp_demangle::DemangleOptions::new()
        .no_params()
        .no_return_type();
    let of_cpp = symbol.starts_with("_Z").then(|| {
        let symbol = cpp_demangle::Symbol::new(symbol).ok()?;
        symbol.demangle_with_options(&options).ok()
    });
    let name = of_cpp.flatten().unwrap_or_else(|| symbol.to_owned());
    (!name.contains("{lambda") && !name.contains("::$_")).then_some(name)
}

/// Drops the generic arguments of a Rust name, which differ among the instances of one function.
fn without_arguments(name: &str) -> String {
    let (mut kept, mut depth, mut last) = (String::new(), 0, ' ');
    for character in name.chars() {
        match character {
            '<' if depth > 0 || last == ':' || last == '_' || last.is_alphanumeric() => {
                kept.truncate(kept.trim_end_matches(':').len());
                depth += 1;
            }
            '>' if depth > 0 && last != '-' => depth -= 1,
            _ if depth > 0 => {}
            _ => kept.push(character),
        }
        last = character;
    }
    kept
}
