//! Finds executables on this machine.

use std::path::{Path, PathBuf};

/// Folders that an ordinary user's PATH often lacks.
const SBIN_FOLDERS: &str = "/usr/local/sbin:/usr/sbin:/sbin";

/// Finds an executable by name, in PATH and the sbin folders, or by path. A `*` component in a path
/// matches any name, and the last match in sort order wins.
pub fn find(candidate: &str) -> Option<PathBuf> {
    match candidate.contains('/') {
        true => expand(Path::new(candidate)),
        false => in_path(candidate),
    }
}

fn in_path(name: &str) -> Option<PathBuf> {
    let in_sbin = |_| which::which_in(name, Some(SBIN_FOLDERS), "/");
    which::which(name).or_else(in_sbin).ok()
}

fn expand(path: &Path) -> Option<PathBuf> {
    let mut found = vec![PathBuf::new()];
    for part in path.components() {
        found = match part.as_os_str() == "*" {
            false => found.into_iter().map(|path| path.join(part)).collect(),
            true => {
                let entries = found.iter().flat_map(std::fs::read_dir).flatten();
                entries.flatten().map(|entry| entry.path()).collect()
            }
        };
    }
    found.retain(|path| is_program(path));
    found.into_iter().max()
}

/// Returns whether the path is a file that may be executed.
pub fn is_program(path: &Path) -> bool {
    let file = path.metadata().ok();
    #[cfg(unix)]
    let file = file.filter(|it| std::os::unix::fs::MetadataExt::mode(it) & 0o111 != 0);
    file.is_some_and(|it| it.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_matches_any_name_and_the_last_match_wins() {
        let folder = tempfile::tempdir().unwrap();
        for version in ["14", "15"] {
            let bin = folder.path().join(version).join("bin");
            std::fs::create_dir_all(&bin).unwrap();
            std::fs::copy("/bin/sh", bin.join("server")).unwrap();
        }
        let pattern = folder.path().join("*/bin/server");
        let expected = folder.path().join("15/bin/server");
        assert_eq!(expand(&pattern), Some(expected));
        assert_eq!(expand(&folder.path().join("*/no/server")), None);
    }
}
