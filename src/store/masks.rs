//! Overwrites the secrets in the logs and settings that nodes and client programs have left. Their data
//! stays as it is, and is [withheld](super::withheld) instead.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;

use basics::{Context, Result};
use regex::bytes::{Regex, RegexBuilder};

use super::RunFolder;
use super::{LIST, UNMASKED};

/// Databases fill large files with zeros in advance. Such a block is not searched.
static ZEROS: [u8; 64 << 10] = [0; _];

/// Finds all secrets in one pass.
struct Finder {
    pattern: Regex,
    longest_bytes: usize,
}

impl RunFolder {
    /// Withholds all that the nodes will write, until it is masked.
    pub(crate) fn expect_secrets(&self) -> Result<()> {
        match basics::secrets::all().is_empty() {
            true => Ok(()),
            false => Ok(self.write(LIST, format!("{UNMASKED}\n").as_bytes())?),
        }
    }

    /// Masks the secrets in configuration files, logs and captured packets, and lists the other files
    /// that have one. Each keeps its length, so offsets stay true.
    pub(crate) fn mask_secrets(&self) -> Result<()> {
        match &basics::secrets::all()[..] {
            [] => Ok(()),
            secrets => self.mask(&Finder::new(secrets)?),
        }
    }

    fn mask(&self, finder: &Finder) -> Result<()> {
        let mut list = super::read(&self.path);
        list.remove(UNMASKED);
        for entry in walkdir::WalkDir::new(&self.path).into_iter().flatten() {
            let path = entry.path();
            let name = path.strip_prefix(&self.path).unwrap_or(path);
            if entry.file_type().is_file() && super::is_foreign(name) {
                let is_clean = match is_data(path, name) {
                    true => finder.search(path, |_| Err(io::ErrorKind::InvalidData.into())),
                    false => mask(path, finder),
                };
                list.extend(is_clean.is_err().then(|| super::line(name)));
            }
        }
        if list.is_empty() {
            // It may not exist. If it stays, it only withholds too much.
            let _ = fs::remove_file(self.path.join(LIST));
            return Ok(());
        }
        let lines = String::from_iter(list.into_iter().map(|line| line + "\n"));
        Ok(self.write(LIST, lines.as_bytes())?)
    }
}

/// Returns whether a file is in a node's data or in a crash image, is read by checks, or is no text.
fn is_data(path: &Path, name: &Path) -> bool {
    let mut start = [0; 4096];
    let read = File::open(path).and_then(|file| file.read_at(&mut start, 0));
    let is_binary = start[..read.unwrap_or(0)].contains(&0);
    // Some systems keep their state beside `data`, in a directory of their own.
    let is_below_a_node = name.iter().count() > 3;
    name.starts_with("images")
        || name.ends_with(cluster::raft_trace::FILE)
        || name.iter().skip(2).any(|step| step == "data")
        || (is_binary || is_below_a_node) && !super::is_raw(name)
}

impl Finder {
    /// The longest of `secrets` must come first.
    fn new(secrets: &[String]) -> Result<Self> {
        let escaped = Vec::from_iter(secrets.iter().map(|it| regex::escape(it)));
        let pattern = RegexBuilder::new(&escaped.join("|"))
            .size_limit(1 << 30)
            .build();
        Ok(Finder {
            pattern: pattern.or_failed("there are too many secrets to mask")?,
            longest_bytes: secrets.first().map_or(0, String::len),
        })
    }

    /// Calls `found` with the place of each secret in a file.
    fn search(
        &self,
        path: &Path,
        mut found: impl FnMut(Range<u64>) -> io::Result<()>,
    ) -> io::Result<()> {
        let (file, mut block) = (File::open(path)?, Vec::new());
        let length = file.metadata()?.len();
        for start in (0..length).step_by(ZEROS.len()) {
            // Blocks overlap, so that a secret lies wholly in the one where it begins.
            let bytes = (length - start).min((ZEROS.len() + self.longest_bytes) as u64);
            block.resize(bytes as usize, 0);
            file.read_exact_at(&mut block, start)?;
            if !block.starts_with(&ZEROS) {
                for it in self.pattern.find_iter(&block) {
                    found(start + it.start() as u64..start + it.end() as u64)?;
                }
            }
        }
        Ok(())
    }
}

fn mask(path: &Path, finder: &Finder) -> io::Result<()> {
    let mut is_shared = path.metadata()?.nlink() > 1;
    finder.search(path, |place| {
        // Its other name may be the user's, outside the run.
        if std::mem::take(&mut is_shared) {
            let copy = super::draft_of(path)?;
            fs::copy(path, &copy)?;
            copy.persist(path)?;
        }
        let stars = "*".repeat((place.end - place.start) as usize);
        let file = OpenOptions::new().write(true).open(path)?;
        file.write_all_at(stars.as_bytes(), place.start)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::format::Plan;
    use crate::store::Withheld;

    fn sesame() -> Finder {
        Finder::new(&["sesame".to_owned()]).unwrap()
    }

    #[test]
    fn data_is_withheld_and_never_masked_and_so_is_all_of_a_killed_run() {
        let store = tempfile::tempdir().unwrap();
        let run = RunFolder::for_plan(store.path(), &Plan::default()).unwrap();
        let files = [
            ("nodes/n1/stderr.log", "\0sesame", "\0******", false),
            ("nodes/n1/db.conf", "sesame", "******", false),
            ("nodes/n1/index", "\0sesame", "\0sesame", true),
            ("nodes/n1/data/wal.log", "sesame", "sesame", true),
            ("nodes/n1/raft/state", "sesame", "sesame", true),
            ("nodes/n1/data/other", "clean", "clean", false),
            ("images/n1/wal", "sesame", "sesame", true),
        ];
        run.write(LIST, UNMASKED.as_bytes()).unwrap();
        for (name, before, ..) in files {
            cluster::write_file(&run.path.join(name), before).unwrap();
            assert!(Withheld::default().has(&run.path.join(name)));
        }
        assert!(!Withheld::default().has(&run.plan_path()));
        run.mask(&sesame()).unwrap();
        for (name, _, after, is_withheld) in files {
            let path = run.path.join(name);
            assert_eq!(fs::read_to_string(&path).unwrap(), after);
            assert_eq!(Withheld::default().has(&path), is_withheld, "{name}");
        }
    }

    #[test]
    fn a_secret_is_masked_on_either_side_of_a_blocks_end() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for before in ZEROS.len() - 7..=ZEROS.len() {
            let with = |word: &str| format!("{}{word} and {word}", "\0".repeat(before));
            fs::write(&file, with("sesame")).unwrap();
            mask(file.path(), &sesame()).unwrap();
            assert!(
                fs::read_to_string(&file).unwrap() == with("******"),
                "{before}"
            );
        }
    }

    #[test]
    fn a_file_that_is_linked_into_the_run_keeps_its_secret_outside() {
        let folder = tempfile::tempdir().unwrap();
        let [outside, inside] = ["outside", "inside"].map(|name| folder.path().join(name));
        fs::write(&outside, "sesame and sesame").unwrap();
        fs::hard_link(&outside, &inside).unwrap();
        mask(&inside, &sesame()).unwrap();
        assert_eq!(fs::read_to_string(inside).unwrap(), "****** and ******");
        assert_eq!(fs::read_to_string(outside).unwrap(), "sesame and sesame");
    }
}
