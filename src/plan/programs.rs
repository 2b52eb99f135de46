//! Locates the programs of systems on this machine and queries their versions.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use systems::definition::Definition;
use systems::{Scope, Version, version_numbers};

use crate::plan::VersionPlan;

/// The time limit for a version query.
const VERSION_LIMIT: Duration = Duration::from_secs(10);
/// The interval for polling whether the program has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The maximum number of bytes read from each output stream.
const OUTPUT_BYTES_MAX: u64 = 64 * 1024;

/// A system's program on this machine.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Found {
    /// The program's path, or `None` for the current executable.
    pub path: Option<PathBuf>,
    /// The subcommand that precedes a node's arguments.
    pub subcommand: Option<String>,
    /// The version, if the definition has a version query.
    pub version: Option<String>,
}

/// Why a system cannot run here.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{cause}{}", remedy.as_ref().map(|remedy| format!(" (hint: {remedy})")).unwrap_or_default())]
pub(crate) struct Missing {
    /// The missing prerequisite.
    pub cause: String,
    /// A suggested fix.
    pub remedy: Option<String>,
}

/// Returns a system's program for remote hosts, with the candidate paths to search there.
pub(crate) fn on_hosts(
    definition: &Definition,
    given: Option<&Path>,
) -> Result<(Found, Vec<String>), Missing> {
    let program = &definition.program;
    if let Some(given) = given {
        let path = given.display().to_string();
        return Ok((Found::default(), vec![path]));
    }
    match &program.embedded {
        Some(_) => Ok((find(definition, None, Path::new(""))?, Vec::new())),
        None => Ok((Found::default(), program.candidates.clone())),
    }
}

/// Finds a system's program: `given` if set, otherwise the one in the definition. `here` is the
/// folder of the definition file.
///
/// # Errors
/// Fails if the program is missing, does not report its version, or is too old.
pub(crate) fn find(
    definition: &Definition,
    given: Option<&Path>,
    here: &Path,
) -> Result<Found, Missing> {
    let program = &definition.program;
    if let (None, Some(subcommand)) = (given, &program.embedded) {
        return Ok(Found {
            path: None,
            subcommand: Some(subcommand.clone()),
            version: Some(env!("CARGO_PKG_VERSION").to_owned()),
        });
    }
    let path = match given {
        Some(path)
            if !path.exists() && cluster::programs::find(&path.to_string_lossy()).is_none() =>
        {
            return Err(Missing {
                cause: format!("there is no program {}", path.display()),
                remedy: Some("build it, or correct the path in --binary".to_owned()),
            });
        }
        Some(path) => path.to_owned(),
        None => first_of(&program.candidates, here).ok_or_else(|| Missing {
            cause: format!(
                "{} is not here: there is no program {}",
                definition.name,
                filled(&program.candidates, here).join(" or ")
            ),
            remedy: advice(program.install.as_deref(), here),
        })?,
    };
    let version = match &program.version {
        // A shell would tell its own. The run asks the program that the shell starts.
        Some(Version { args, .. })
            if is_shell(&path) && matches!(&args[..], [flag] if !flag.contains(['/', '.'])) =>
        {
            None
        }
        Some(version) => Some(ask_version(definition, &path, version, here)?),
        None => None,
    };
    Ok(Found {
        path: Some(path),
        subcommand: None,
        version,
    })
}

/// Returns whether this program is there only to start another.
pub(crate) fn is_shell(path: &Path) -> bool {
    ["sh", "bash", "dash", "zsh", "busybox", "env"]
        .iter()
        .any(|name| path.ends_with(name))
}

/// Checks that the groups other than the main one have their programs, unless those are in images.
///
/// # Errors
/// Fails like [`find`].
pub(crate) fn find_others(main: &Definition, here: &Path) -> Result<(), Missing> {
    let mut others = main
        .each_group()
        .into_iter()
        .filter(|it| it.group != main.group && it.image.is_none());
    others.try_for_each(|group| find(&group, None, here).map(drop))
}

/// Finds the program for a version, from the plan or else the definition.
///
/// # Errors
/// Fails like [`find`], or if the reported version does not match the version's name.
pub(crate) fn find_version(
    definition: &Definition,
    version: &VersionPlan,
    here: &Path,
) -> Result<Found, Missing> {
    let name = &version.name;
    let defined = definition.versions.get(name);
    let defined = defined.filter(|defined| !defined.candidates.is_empty());
    let given = match (&version.binary, defined) {
        (Some(binary), _) => binary.clone(),
        (None, Some(defined)) => first_of(&defined.candidates, here).ok_or_else(|| Missing {
            cause: format!(
                "version {name} of {} is not here: there is no program {}",
                definition.name,
                filled(&defined.candidates, here).join(" or ")
            ),
            remedy: advice(defined.install.as_deref(), here),
        })?,
        (None, None) => return find(definition, None, here),
    };
    let found = find(definition, Some(&given), here)?;
    // A non-numeric name such as `new` cannot be compared.
    let is_number = name.starts_with(|c: char| c.is_ascii_digit());
    match &found.version {
        Some(reported)
            if is_number && !version_numbers(reported).starts_with(&version_numbers(name)) =>
        {
            Err(Missing {
                cause: format!(
                    "{} is named as version {name} of {}, and says that it is {reported}",
                    given.display(),
                    definition.name
                ),
                remedy: Some("give it its own number, or a name without one".to_owned()),
            })
        }
        _ => Ok(found),
    }
}

/// Returns the first candidate that exists.
pub(crate) fn first_of(candidates: &[String], here: &Path) -> Option<PathBuf> {
    let filled = filled(candidates, here);
    let mut found = filled.iter().map(|name| cluster::programs::find(name));
    found.find_map(|path| path)
}

/// Expands `{here}` in each candidate.
pub(crate) fn filled(candidates: &[String], here: &Path) -> Vec<String> {
    let scope = Scope::of_folder(here);
    // Templates were validated when the definition was read.
    let fill = |candidate: &String| {
        scope
            .expand(candidate)
            .unwrap_or_else(|_| candidate.clone())
    };
    candidates.iter().map(fill).collect()
}

/// Expands `{here}` in advice on installing.
fn advice(install: Option<&str>, here: &Path) -> Option<String> {
    let filled = |text: &str| Scope::of_folder(here).fill_text(text);
    install.map(|text| filled(text).unwrap_or_else(|_| text.to_owned()))
}

fn ask_version(
    definition: &Definition,
    path: &Path,
    version: &Version,
    here: &Path,
) -> Result<String, Missing> {
    let missing = |cause: String| Missing {
        cause: format!("{} at {} {cause}", definition.name, path.display()),
        remedy: advice(definition.program.install.as_deref(), here),
    };
    let output = output(Command::new(path).args(&version.args))
        .map_err(|error| missing(format!("does not report its version: {error}")))?;
    let found = version.pattern.find(&output).ok_or_else(|| {
        let first = output.lines().next().unwrap_or_default();
        missing(format!(
            "does not report its version: nothing in its answer to {} is like {} ({})",
            version.args.join(" "),
            version.pattern,
            basics::quoted(first)
        ))
    })?;
    match &version.minimum {
        Some(minimum) if version_numbers(found) < version_numbers(minimum) => Err(missing(
            format!("has version {found}, and at least {minimum} is needed"),
        )),
        _ => Ok(found.to_owned()),
    }
}

impl Found {
    /// Returns whether the version is known and at least `version`.
    pub(crate) fn is_from(&self, version: &str) -> bool {
        let found = self.version.as_deref();
        found.is_some_and(|found| version_numbers(found) >= version_numbers(version))
    }
}

/// Runs a command and returns its stdout and stderr. Times out after [`VERSION_LIMIT`].
pub(crate) fn output(command: &mut Command) -> std::io::Result<String> {
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn()?;
    fn reader(stream: Option<impl Read + Send + 'static>) -> thread::JoinHandle<String> {
        thread::spawn(move || {
            let mut bytes = Vec::new();
            if let Some(stream) = stream {
                let _ = stream.take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes);
            }
            String::from_utf8_lossy(&bytes).into_owned()
        })
    }
    let readers = [reader(child.stdout.take()), reader(child.stderr.take())];
    let deadline = Instant::now() + VERSION_LIMIT;
    while child.try_wait()?.is_none() {
        if Instant::now() > deadline {
            child.kill()?;
            child.wait()?;
            let why = format!("it did not end within {} s", VERSION_LIMIT.as_secs());
            return Err(std::io::Error::other(why));
        }
        thread::sleep(POLL_INTERVAL);
    }
    let texts = readers.map(|reader| reader.join().unwrap_or_default());
    Ok(texts.concat())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    /// A definition whose program is a script that prints this.
    fn definition(folder: &Path, says: &str, minimum: &str) -> Definition {
        let path = folder.join("mine");
        std::fs::write(&path, format!("#!/bin/sh\necho '{says}'\n")).expect("writable");
        std::fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).expect("ours");
        let text = format!(
            "name = \"mine\"\nworkloads = [\"register\"]\nports = {{ client = 80 }}\nnode = {{}}\n\
             client = {{ raft-kv = {{}} }}\n[program]\ncandidates = [\"no-such-program\", \
             \"{{here}}/mine\"]\ninstall = \"apt-get install {{here}}/mine.deb\"\n\
             version = {{ pattern = \"version ([0-9.]+)\", minimum = \"{minimum}\" }}\n"
        );
        Definition::parse(&text).expect("sound")
    }

    #[test]
    fn a_program_is_found_and_its_version_compared_by_its_numbers() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let here = folder.path();
        let install = format!("apt-get install {}/mine.deb", here.display());
        for (says, minimum, expected) in [
            ("mine version 3.10.1", "3.9", Ok("3.10.1")),
            ("mine version 3.10.1", "3.10.1", Ok("3.10.1")),
            (
                "mine version 3.10.1",
                "3.11",
                Err("has version 3.10.1, and at least 3.11"),
            ),
            ("mine edition 3", "3", Err("does not report its version")),
        ] {
            let found = find(&definition(here, says, minimum), None, here);
            match (found, expected) {
                (Ok(found), Ok(expected)) => {
                    assert_eq!(found.version.as_deref(), Some(expected));
                    let from = ["3.9.9", "3.10.1", "3.10.2", "4"].map(|one| found.is_from(one));
                    assert_eq!(from, [true, true, false, false]);
                    assert_eq!(found.path, Some(here.join("mine")));
                }
                (Err(missing), Err(expected)) => {
                    let message = missing.to_string();
                    assert!(
                        message.contains(expected) && message.contains(&install),
                        "{message}"
                    );
                }
                (found, expected) => panic!("{says}: {found:?}, not {expected:?}"),
            }
        }
        let elsewhere = tempfile::tempdir().expect("a temporary folder");
        let missing = find(&definition(here, "", "1"), None, elsewhere.path());
        let message = missing.expect_err("it is not there").to_string();
        assert!(
            message.contains("there is no program no-such-program or"),
            "{message}"
        );
    }
}
