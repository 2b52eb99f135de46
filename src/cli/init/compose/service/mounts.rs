//! Turns a service's mounts into copies.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value as Json;

use super::{Reader, entries, literal, replicas};

struct Mount<'a> {
    source: Source<'a>,
    is_read_only: bool,
}

#[derive(PartialEq)]
enum Source<'a> {
    Path(&'a str),
    Volume(&'a str),
    Anonymous,
    /// Another type of mount, such as `tmpfs`.
    Other(&'a str),
}

impl Reader<'_> {
    /// Returns what its mounts bring into the container, each after its path there. Volumes need
    /// nothing, since a container keeps its files for the whole run.
    pub(super) fn copies(&mut self) -> BTreeMap<String, String> {
        let mut mounts = Vec::new();
        for (target, mount) in volumes(self.service) {
            if let Source::Path(source) | Source::Volume(source) = mount.source
                && self.is_written_by_another(&mount)
                && !self.compose.folder.join(source).is_file()
            {
                self.remark(format!("{source} is not shared with other nodes"));
            }
            match mount.source {
                Source::Path(path) => {
                    mounts.push((path.to_owned(), target.to_owned(), mount.is_read_only))
                }
                Source::Other(kind) => {
                    self.remark(format!("not carried over: the {kind} at {target}"))
                }
                Source::Volume(_) | Source::Anonymous => {}
            }
        }
        for (table, folder) in [("configs", "/"), ("secrets", "/run/secrets/")] {
            for entry in entries(&self.service[table]) {
                let name = entry
                    .as_str()
                    .or(entry["source"].as_str())
                    .unwrap_or_default();
                let target = Path::new(folder).join(entry["target"].as_str().unwrap_or(name));
                match self.compose.top[table][name]["file"].as_str() {
                    Some(file) => {
                        mounts.push((file.to_owned(), target.display().to_string(), true))
                    }
                    None => self.remark(format!(
                        "not carried over: {name} of `{table}`, which is not a file"
                    )),
                }
            }
        }
        let mut copies = BTreeMap::new();
        for (source, target, is_read_only) in mounts {
            let Ok(path) = self.compose.folder.join(&source).canonicalize() else {
                self.remark(format!(
                    "{source} does not exist, so nothing is copied to {target}"
                ));
                continue;
            };
            // `docker compose config` writes the project's own paths as absolute ones.
            let is_own = self
                .compose
                .folder
                .join(&source)
                .starts_with(&self.compose.folder);
            if !(path.is_file() || path.is_dir() && is_own) {
                self.remark(format!(
                    "not carried over: the mount of {source}, which is not the project's"
                ));
                continue;
            }
            if path.is_dir() && !is_read_only {
                self.remark(format!(
                    "{source} is copied to {target}; take it out if it holds old data"
                ));
            }
            let here = self
                .dir
                .canonicalize()
                .ok()
                .and_then(|dir| Some(path.strip_prefix(dir).ok()?.to_owned()));
            let shown = |path: &Path| literal(&path.display().to_string());
            copies.insert(
                target,
                here.map_or_else(|| shown(&path), |it| format!("{{here}}/{}", shown(&it))),
            );
        }
        copies
    }

    fn is_written_by_another(&self, mount: &Mount) -> bool {
        let writes = |other: &Mount| other.source == mount.source && !other.is_read_only;
        let writers = self
            .all
            .values()
            .filter(|service| volumes(service).values().any(writes));
        writers.map(replicas).fold(0, u32::saturating_add) > u32::from(!mount.is_read_only)
    }
}

/// Returns the mounts by their targets. A later one replaces an earlier one.
fn volumes(service: &Json) -> BTreeMap<&str, Mount<'_>> {
    entries(&service["volumes"])
        .iter()
        .filter_map(mount)
        .collect()
}

fn mount(entry: &Json) -> Option<(&str, Mount<'_>)> {
    let (source, target, is_read_only) = match entry.as_str() {
        Some(short) => {
            let (source, rest) = short.split_once(':').unwrap_or(("", short));
            let (target, options) = rest.split_once(':').unwrap_or((rest, ""));
            (
                source,
                target,
                options.split(',').any(|option| option == "ro"),
            )
        }
        None => (
            entry["source"].as_str().unwrap_or_default(),
            entry["target"].as_str()?,
            entry["read_only"] == "true",
        ),
    };
    let source = match entry["type"].as_str() {
        Some("bind") => Source::Path(source),
        None if source.starts_with(['.', '/', '~']) => Source::Path(source),
        None | Some("volume") if source.is_empty() => Source::Anonymous,
        None | Some("volume") => Source::Volume(source),
        Some(kind) => Source::Other(kind),
    };
    Some((
        target.trim_end_matches('/'),
        Mount {
            source,
            is_read_only,
        },
    ))
}
