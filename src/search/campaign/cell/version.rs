//! Tells one build of a system from another.

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::plan::format::Plan;
use crate::plan::programs;

/// A larger file is no wrapper script.
const SCRIPT_BYTES_MAX: u64 = 1 << 16;

/// A program as a cell runs it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Build {
    /// The version, or the user's label.
    pub version: String,
    /// Of the program, its arguments and its configuration.
    pub checksum: Option<u32>,
}

impl Build {
    pub(super) fn of(plan: &Plan) -> Self {
        let (system, version) = (
            &plan.system,
            version(plan).unwrap_or_else(|| "unknown".to_owned()),
        );
        let definition = system.definition().ok();
        let start = definition.as_ref().map(|definition| {
            let defaults =
                Vec::from_iter(definition.options.values().map(|option| &option.default));
            (
                &definition.node.args,
                &definition.node.env,
                &definition.files,
                defaults,
            )
        });
        let facts = serde_json::json!([version, system.bugs, system.options, start]);
        Build {
            checksum: Some(crc32fast::hash(facts.to_string().as_bytes())),
            version,
        }
    }

    pub(crate) fn differs_from(&self, other: &Build) -> bool {
        self.version != other.version
            || self
                .checksum
                .zip(other.checksum)
                .is_some_and(|(own, other)| own != other)
    }
}

/// Returns the versions of the plan's programs and a checksum of their files, since nightly builds
/// often report the same version.
fn version(plan: &Plan) -> Option<String> {
    let system = Some(&plan.system).filter(|system| system.is_here())?;
    let (definition, here) = (system.definition().ok()?, system.here());
    let mut found = Vec::new();
    for version in &system.versions {
        let mut program = programs::find_version(&definition, version, here).ok()?;
        program.version.get_or_insert_with(|| version.name.clone());
        found.push(program);
    }
    if found.is_empty() {
        found.push(programs::find(&definition, system.binary.as_deref(), here).ok()?);
    }
    let mut reported = Vec::from_iter(found.iter().filter_map(|program| program.version.clone()));
    reported.dedup();
    let reported = reported.join(",");
    let paths = Vec::from_iter(found.into_iter().filter_map(|program| program.path));
    if paths.is_empty() {
        return Some(reported);
    }
    let (mut checksum, mut block) = (crc32fast::Hasher::new(), vec![0; 1 << 16]);
    for path in paths
        .iter()
        .flat_map(|path| files(path, &definition.node.args, here))
    {
        let mut file = File::open(path).ok()?;
        while let length @ 1.. = file.read(&mut block).ok()? {
            checksum.update(&block[..length]);
        }
    }
    let plus = if reported.is_empty() { "" } else { "+" };
    Some(format!("{reported}{plus}{:08x}", checksum.finalize()))
}

/// Returns the program, and what it runs if it is a shell, a script or an interpreter. Those stay
/// the same from build to build.
fn files(program: &Path, args: &[String], here: &Path) -> Vec<PathBuf> {
    let is_small = program
        .metadata()
        .is_ok_and(|file| file.len() <= SCRIPT_BYTES_MAX);
    let script = is_small
        .then(|| fs::read_to_string(program).ok())
        .flatten()
        .filter(|text| text.starts_with("#!"));
    let is_wrapper = script.is_some() || programs::is_shell(program);
    let texts = args.iter().chain(&script);
    let words = texts.flat_map(|text| {
        text.split(|letter: char| letter.is_whitespace() || "\"';&|()=:".contains(letter))
    });
    let named = words.filter_map(|word| match word.strip_prefix("{here}/") {
        Some(name) => Some(here.join(name)),
        None if !is_wrapper || word.is_empty() || word.contains('*') => None,
        None => cluster::programs::find(word).or_else(|| {
            // As in "$(dirname "$0")/server".
            let beside = program.with_file_name(word.split_once('/')?.1);
            cluster::programs::is_program(&beside).then_some(beside)
        }),
    });
    let mut files =
        Vec::from_iter(named.filter(|path| path.is_file() && !programs::is_shell(path)));
    if files.is_empty() || !programs::is_shell(program) {
        files.insert(0, program.to_owned());
    }
    files
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_build_changes_with_the_program_of_the_chosen_version() {
        let folder = tempfile::tempdir().unwrap();
        let server = folder.path().join("server");
        let [before, after] = ["flawed", "fixed"].map(|content| {
            fs::write(&server, content).unwrap();
            fs::set_permissions(&server, PermissionsExt::from_mode(0o755)).unwrap();
            let mut plan = Plan::default();
            let next = serde_json::json!([{"name": "next", "binary": server}]);
            plan.system.versions = serde_json::from_value(next).unwrap();
            Build::of(&plan)
        });
        assert!(before.version.starts_with("next+"), "{before:?}");
        assert!(before.differs_from(&after));
    }

    #[test]
    fn the_files_of_a_build_include_what_a_wrapper_starts() {
        let folder = tempfile::tempdir().unwrap();
        let [server, script] = [
            ("server", "binary"),
            ("start", "#!/bin/sh\nexec \"$(dirname \"$0\")/server\""),
        ]
        .map(|(name, text)| {
            let path = folder.path().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).unwrap();
            path
        });
        let of = |program: &Path, args: &str| files(program, &[args.to_owned()], folder.path());
        assert_eq!(
            of(
                Path::new("/bin/sh"),
                "-c exec {here}/server $(({node.id} - 1))"
            ),
            of(&server, "env")
        );
        assert!(of(&script, "").contains(&server));
        assert!(of(Path::new("/usr/bin/python3"), "{here}/server").contains(&server));
    }
}
