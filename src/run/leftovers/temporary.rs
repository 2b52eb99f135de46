//! Gives each local node a temporary directory of its own, which is removed after the run.
//!
//! The command makes a directory for the run, so that it can remove it even if the controller is
//! killed. The controller makes one inside it for each node.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{env, process};

use basics::{Context, Result};
use cluster::NodeCommand;
use serde::{Deserialize, Serialize};
use systems::definition::{Definition, Piece};
use walkdir::WalkDir;

use crate::plan::format::SystemPlan;
use crate::plan::programs;
use crate::store::{self, RunFolder};

/// A definition that sets this in `node.env` keeps the machine's temporary directory.
const OPT_OUT: &str = "WHITEWATER_TEMPORARY";

/// The file of a run folder that has its [`Directories`], while they exist.
const RECORD: &str = "temporary.json";

/// A socket's path has at most 108 bytes. Below a parent of this length, 50 are left for its name.
const PARENT_BYTES_MAX: usize = 40;

/// How many names are tried. Killed commands with the same process ID may have left some.
const NAMES_MAX: usize = 1_000;

/// Every JVM reads its options from this variable. It ignores `TMPDIR`.
const JVM_OPTIONS: &str = "JAVA_TOOL_OPTIONS";

/// Begins the option that names a JVM's temporary directory.
const JVM_OPTION: &str = "-Djava.io.tmpdir=";

/// The name and value of an environment variable.
pub(in crate::run) type Variable = (OsString, OsString);

/// The directories of a run, each with one for every node inside. By default there are none.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(in crate::run) struct Directories {
    /// Takes the place of the machine's temporary directory.
    tmpdir: Option<PathBuf>,
    /// Take the places of those that the definition names for a JVM.
    of_jvms: BTreeMap<String, PathBuf>,
}

/// Removes the directories that it has created, with all that is inside, when it is dropped.
pub(in crate::run) struct Owner {
    created: Directories,
    record: PathBuf,
}

impl Owner {
    /// Where a directory cannot be created, the nodes use the shared one, and nothing is removed.
    pub(crate) fn create(system: &SystemPlan, run: &RunFolder) -> Option<Self> {
        // The supervisor has made a private one, which ends with the sandbox.
        if exact::is_inside() {
            return None;
        }
        let create_in = |parent: &Path| {
            let created = create_numbered(parent);
            let warn =
                |error: &io::Error| tracing::warn!(%error, ?parent, "cannot make a directory");
            created.inspect_err(warn).ok()
        };
        let parents = [env::temp_dir(), "/tmp".into()];
        let mut suitable = parents.iter().filter(|parent| is_suitable(parent));
        let named = named_for_jvms(system).into_iter();
        let of_jvms =
            named.filter_map(|parent| Some((parent.clone(), create_in(parent.as_ref())?)));
        let owner = Owner {
            created: Directories {
                tmpdir: suitable.find_map(|parent| create_in(parent)),
                of_jvms: of_jvms.collect(),
            },
            record: run.path().join(RECORD),
        };
        fs::write(&owner.record, serde_json::to_vec(&owner.created).ok()?).ok()?;
        Some(owner)
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        for path in self.created.all() {
            // Without root, nothing can be removed from a directory that a node has made read-only.
            let entries = WalkDir::new(path).follow_root_links(false).into_iter();
            for folder in entries.flatten().filter(|entry| entry.file_type().is_dir()) {
                let _ = fs::set_permissions(folder.path(), Permissions::from_mode(0o700));
            }
            if let Err(error) = fs::remove_dir_all(path) {
                tracing::warn!(%error, ?path, "failed to remove a temporary directory");
            }
        }
        let _ = fs::remove_file(&self.record);
    }
}

impl Directories {
    /// Finds the run's directories, and creates those of one group's nodes inside them.
    pub(crate) fn of_group(
        group: &SystemPlan,
        definition: &Definition,
        run: &RunFolder,
    ) -> Result<Self> {
        if definition.node.env.contains_key(OPT_OUT) {
            return Ok(Directories::default());
        }
        let directories = match fs::read(run.path().join(RECORD)) {
            Ok(record) => serde_json::from_slice(&record).or_failed(RECORD)?,
            // A name with a process ID would differ in the replay.
            Err(_) if exact::is_inside() => {
                let named = named_for_jvms(group).into_iter();
                Directories {
                    tmpdir: Some(env::temp_dir()),
                    of_jvms: named.map(|named| (named, env::temp_dir())).collect(),
                }
            }
            Err(_) => Directories::default(),
        };
        for parent in directories.all() {
            for path in group.nodes.iter().map(|node| parent.join(&**node)) {
                (store::private().recursive(true).create(&path))
                    .or_failed(format_args!("failed to create {}", path.display()))?;
            }
        }
        Ok(directories)
    }

    fn all(&self) -> impl Iterator<Item = &PathBuf> {
        self.tmpdir.iter().chain(self.of_jvms.values())
    }

    /// Leads a node's main program to its directories.
    pub(crate) fn assign(&self, node: &str, main: &mut NodeCommand) {
        let mut of_jvm = self.tmpdir.as_ref().map(|parent| parent.join(node));
        for argument in &mut main.args {
            let named = argument
                .to_str()
                .and_then(|text| text.strip_prefix(JVM_OPTION));
            if let Some(parent) = named.and_then(|named| self.of_jvms.get(named)) {
                *argument = jvm_option(of_jvm.insert(parent.join(node)));
            }
        }
        main.env.extend(self.variables(node, &main.env));
        if let Some(directory) = of_jvm {
            main.own_temporary_directory(directory);
        }
    }

    /// Returns the variables that lead a program to a node's directory. Those that the definition has
    /// `given` it win.
    pub(crate) fn variables(&self, node: &str, given: &[Variable]) -> Vec<Variable> {
        let Some(directory) = self.tmpdir.as_ref().map(|parent| parent.join(node)) else {
            return Vec::new();
        };
        let value_of =
            |wanted: &str| Some(given.iter().rfind(|(name, _)| name == wanted)?.1.clone());
        let mut jvm_options = jvm_option(&directory);
        // Of two values for a property, the JVM takes the later.
        if let Some(others) = value_of(JVM_OPTIONS).or_else(|| env::var_os(JVM_OPTIONS)) {
            jvm_options.push(" ");
            jvm_options.push(others);
        }
        let tmpdir = value_of("TMPDIR").unwrap_or_else(|| directory.into());
        vec![("TMPDIR".into(), tmpdir), (JVM_OPTIONS.into(), jvm_options)]
    }
}

fn jvm_option(directory: &Path) -> OsString {
    OsString::from_iter([JVM_OPTION.as_ref(), directory.as_os_str()])
}

/// Returns the shared directories that the nodes' arguments or options name for a JVM. Those below `{data}`
/// or the like are a node's own already.
fn named_for_jvms(system: &SystemPlan) -> BTreeSet<String> {
    let definitions = system.definitions().into_iter();
    let arguments = definitions.flat_map(|group| {
        let mut arguments = group.node.args.clone();
        let values = (group.options.values()).flat_map(|option| option.values.values());
        for piece in values.flat_map(BTreeMap::values) {
            arguments.extend_from_slice(match piece {
                Piece::Text(word) => std::slice::from_ref(word),
                Piece::Words(words) => words,
            });
        }
        programs::filled(&arguments, system.here())
    });
    let named = arguments.filter_map(|text| Some(text.strip_prefix(JVM_OPTION)?.to_owned()));
    BTreeSet::from_iter(named.filter(|path| path.starts_with('/') && Path::new(path).is_dir()))
}

/// The JVM splits its options at spaces and quotes, and each node has another working directory.
fn is_suitable(parent: &Path) -> bool {
    let bytes = parent.as_os_str().as_encoded_bytes();
    let is_separator = |byte: &u8| byte.is_ascii_whitespace() || b"'\"".contains(byte);
    parent.is_absolute() && bytes.len() <= PARENT_BYTES_MAX && !bytes.iter().any(is_separator)
}

/// Creates a private directory that did not exist. Only digits differ between names, so that messages
/// which quote a path still count as the same failure.
fn create_numbered(parent: &Path) -> io::Result<PathBuf> {
    static NEXT_NUMBER: AtomicU64 = AtomicU64::new(1);
    for _ in 0..NAMES_MAX {
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
        let path = parent.join(format!("ww-{}-{number}", process::id()));
        match store::private().create(&path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => return created.map(|()| path),
        }
    }
    Err(ErrorKind::AlreadyExists.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variables_of_a_definition_win() {
        let given = [("TMPDIR", "/mine"), (JVM_OPTIONS, "-Djava.io.tmpdir=/jvm")];
        let given = given.map(|(name, value)| (name.into(), value.into()));
        let directories = Directories {
            tmpdir: Some("/own".into()),
            ..Directories::default()
        };
        let variables = directories.variables("n1", &given);
        assert_eq!(variables[0].1, "/mine");
        assert_eq!(
            variables[1].1,
            "-Djava.io.tmpdir=/own/n1 -Djava.io.tmpdir=/jvm"
        );
    }

    #[test]
    fn a_parent_must_suit_sockets_and_the_jvm() {
        let longest = format!("/{}", "a".repeat(PARENT_BYTES_MAX - 1));
        assert!(is_suitable(Path::new(&longest)));
        for parent in [&format!("{longest}a"), "tmp", "", "/my files", "/o'neil"] {
            assert!(!is_suitable(Path::new(parent)), "{parent}");
        }
    }

    #[test]
    fn a_directory_that_exists_is_never_adopted() {
        let parent = tempfile::tempdir().unwrap();
        let taken = Vec::from_iter((1..100).map(|number| {
            let name = format!("ww-{}-{number}", process::id());
            parent.path().join(name)
        }));
        taken.iter().try_for_each(fs::create_dir).unwrap();
        let created = create_numbered(parent.path()).unwrap();
        assert!(!taken.contains(&created));
        assert_eq!(
            created.metadata().unwrap().permissions().mode() & 0o777,
            0o700
        );
    }
}
