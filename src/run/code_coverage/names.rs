//! Names source files alike on every machine, and selects those that count.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex::Regex;
use systems::definition::CoverageTool;
use wildmatch::WildMatch;

use super::Subject;

/// The folders into which Cargo and pip put packages.
static INSTALLED: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new("^.*/(registry/src/[^/]+|git/checkouts|(site|dist)-packages)/")
        .expect("a valid expression")
});

/// Where the sources of Rust's standard library and the system's headers are.
const OF_THE_SYSTEM: [&str; 4] = ["/rustc/", "/rustlib/", "/usr/include/", "/usr/lib/"];

pub(super) struct Names {
    /// The repository around the definition, or else its folder.
    root: PathBuf,
    /// The Go module around the definition, with its folder.
    module: Option<(String, PathBuf)>,
    include: Vec<WildMatch>,
    exclude: Vec<WildMatch>,
    /// The other tools measure only what the user has named.
    leaves_out_dependencies: bool,
}

impl Names {
    pub(super) fn of(subject: &Subject) -> Self {
        let here = (subject.here.canonicalize()).unwrap_or_else(|_| subject.here.clone());
        let root = here.ancestors().find(|it| it.join(".git").exists());
        let module = here.ancestors().find_map(|folder| {
            let text = fs::read_to_string(folder.join("go.mod")).ok()?;
            let name = text.lines().find_map(|it| it.strip_prefix("module "))?;
            let name = name.split_whitespace().next()?.trim_matches('"');
            Some((format!("{name}/"), folder.to_owned()))
        });
        let patterns = |texts: &[String]| texts.iter().map(|it| WildMatch::new(it)).collect();
        Names {
            root: root
                .or(module.as_ref().map(|it| &*it.1))
                .unwrap_or(&here)
                .into(),
            module: module.filter(|_| subject.tool == CoverageTool::Go),
            include: patterns(&subject.include),
            exclude: patterns(&subject.exclude),
            leaves_out_dependencies: subject.tool == CoverageTool::Llvm
                && subject.include.is_empty(),
        }
    }

    /// Returns the name for a tool's path, unless the file does not count.
    pub(super) fn shown(&self, path: &str) -> Option<String> {
        let installed = INSTALLED.find(path).map(|it| &path[it.end()..]);
        let is_dependency = installed.is_some() || OF_THE_SYSTEM.iter().any(|it| path.contains(it));
        let name = installed.map_or_else(|| self.relative(path), str::to_owned);
        let is_among = |patterns: &[WildMatch]| patterns.iter().any(|it| it.matches(&name));
        let counts = (self.include.is_empty() || is_among(&self.include))
            && !is_among(&self.exclude)
            && !(is_dependency && self.leaves_out_dependencies);
        counts.then_some(name)
    }

    fn relative(&self, path: &str) -> String {
        let in_module = (self.module.as_ref())
            .and_then(|(name, folder)| Some(folder.join(path.strip_prefix(name)?)));
        let whole = in_module.as_deref().unwrap_or(Path::new(path));
        let relative = whole.strip_prefix(&self.root);
        relative.map_or(path.to_owned(), |it| it.display().to_string())
    }
}
