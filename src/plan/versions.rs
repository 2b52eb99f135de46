//! The program versions that a run uses for upgrades and rollbacks.

use std::path::{Path, PathBuf};

use faults::kinds::Kind;
use serde::{Deserialize, Serialize};
use systems::definition::Definition;
use systems::is_version_name;

use super::PlanError;
use super::format::{Plan, SystemPlan};
use super::origin::Origin;

/// A version of the system's program.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct VersionPlan {
    /// Its name.
    pub name: String,
    /// The binary. Defaults to the one in the system definition.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binary: Option<PathBuf>,
}

/// Applies `--binary`: one program, or `VERSION=FILE` for each version.
pub(super) fn set_binaries(system: &mut SystemPlan, typed: &[&PathBuf]) -> Result<(), PlanError> {
    // Remote nodes do not share our working directory, and look up bare names themselves.
    let placed = |path: &Path| match system.is_here() {
        true => std::path::absolute(path).unwrap_or_else(|_| path.to_owned()),
        false => path.to_owned(),
    };
    let version = |typed: &Path| -> Option<VersionPlan> {
        let (name, path) = typed.to_str()?.split_once('=')?;
        // An existing file may have `=` in its name.
        let is_version = is_version_name(name) && !path.is_empty() && !typed.exists();
        is_version.then(|| VersionPlan {
            name: name.to_owned(),
            binary: Some(placed(Path::new(path))),
        })
    };
    let (binary, versions) = match typed {
        [] => return Ok(()),
        [typed] if version(typed).is_none() => (Some(placed(typed)), Vec::new()),
        several => {
            let versions = several.iter().map(|typed| {
                version(typed).ok_or_else(|| {
                    let error = PlanError::new(format!(
                        "--binary {} is one of several, and does not say which version it is",
                        typed.display()
                    ));
                    error.with_hint(
                        "--binary VERSION=FILE for each, the oldest first, e.g. \
                         --binary 3.4.23=/usr/bin/etcd --binary 3.5.1=./etcd",
                    )
                })
            });
            (None, versions.collect::<Result<_, _>>()?)
        }
    };
    (system.binary, system.versions) = (binary, versions);
    Ok(())
}

/// Applies `--versions`, which selects versions from the definition by name.
pub(super) fn set_versions(system: &mut SystemPlan, names: &[String]) {
    if !names.is_empty() {
        system.versions = named(names.iter().map(String::as_str));
        system.binary = None;
    }
}

fn named<'a>(names: impl Iterator<Item = &'a str>) -> Vec<VersionPlan> {
    let version = |name: &str| VersionPlan {
        name: name.to_owned(),
        binary: None,
    };
    names.map(version).collect()
}

/// Reconciles versions and upgrade faults. A plan with upgrades but no versions gets the
/// definition's versions. A plan with versions gets upgrades, unless its fault kinds were requested
/// by name.
///
/// # Errors
/// Fails if a fault needs two versions and the plan has fewer.
pub(super) fn settle(plan: &mut Plan) -> Result<(), PlanError> {
    let Ok(definition) = plan.system.definition() else {
        // `validate` reports the unknown system.
        return Ok(());
    };
    let kinds = &mut plan.faults.kinds;
    let asked = kinds.keys().copied().find(|kind| kind.needs_versions());
    let system = &mut plan.system;
    if asked.is_some() && system.versions.is_empty() && system.binary.is_none() {
        system.versions = named(definition.version_names().into_iter());
    }
    let has_versions = system.versions.len() > 1;
    match asked {
        Some(kind) if !has_versions => {
            let error = PlanError::new(format!(
                "the fault {kind} needs two versions of {} or more, and this run has one",
                system.name
            ));
            Err(error.with_hint(
                "name them, the oldest first: --binary OLD=FILE --binary NEW=FILE, or [versions] in \
                 the system's definition (see `whitewater docs upgrades`)",
            ))
        }
        // A rollback needs an earlier upgrade.
        Some(_) if !plan.faults.explicit || plan.schedule.faults.is_empty() => {
            kinds.entry(Kind::Upgrade).or_insert(1);
            Ok(())
        }
        None if has_versions
            && !plan.faults.required
            && !kinds.is_empty()
            && !definition.faults.exclude.contains_key(&Kind::Upgrade) =>
        {
            kinds.insert(Kind::Upgrade, 1);
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Refuses versions that the system does not have.
pub(super) fn validate(
    system: &SystemPlan,
    definition: &Definition,
    origin: Origin,
) -> Result<(), PlanError> {
    for (at, version) in system.versions.iter().enumerate() {
        let name = &version.name;
        let versions = match (origin, &version.binary) {
            (Origin::Run, Some(_)) => origin.name("system.binary"),
            _ => origin.name("system.versions"),
        };
        if !is_version_name(name) {
            return Err(PlanError::new(format!(
                "{versions} has the name {name:?}, expected 1 to 32 letters, digits, dots or \
                 dashes"
            )));
        }
        if system.versions[..at]
            .iter()
            .any(|other| other.name == *name)
        {
            return Err(PlanError::new(format!("{versions} names {name} twice")));
        }
        if version.binary.is_none() && !definition.versions.contains_key(name) {
            let what = format!("version of {}", definition.name);
            return Err(PlanError::unknown(&what, name, definition.version_names()));
        }
    }
    match (&system.binary, system.versions.first()) {
        (Some(_), Some(_)) => Err(PlanError::new(format!(
            "{} and {} both say which program runs",
            origin.name("system.binary"),
            origin.name("system.versions")
        ))),
        _ => Ok(()),
    }
}
