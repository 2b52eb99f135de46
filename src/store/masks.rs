//! Overwrites the secrets in the files that nodes and client programs have left.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;

use basics::{Context, Result};
use memchr::memmem;

use super::RunFolder;

/// Databases fill large files with zeros in advance. Such a block is not searched.
static ZEROS: [u8; 64 << 10] = [0; _];

impl RunFolder {
    /// Masks the secrets in configuration files, logs, data and captured packets. Each keeps its
    /// length, so offsets stay true. The plan, the history and the reports never get a secret.
    pub(crate) fn mask_secrets(&self) -> Result<()> {
        let secrets = basics::secrets::all();
        if secrets.is_empty() {
            return Ok(());
        }
        let mut result = Ok(());
        for entry in walkdir::WalkDir::new(&self.path).into_iter().flatten() {
            let path = entry.path();
            let is_raw = path
                .extension()
                .is_some_and(|it| it == "log" || it == "pcapng");
            if entry.file_type().is_file() && (entry.depth() > 1 || is_raw) {
                let masked = mask(path, &secrets).or_else(|_| fs::remove_file(path));
                result = result
                    .and(masked.or_failed(format!("a secret may remain in {}", path.display())));
            }
        }
        result
    }
}

fn mask(path: &Path, secrets: &[String]) -> io::Result<()> {
    let file = File::open(path)?;
    // Blocks overlap, so that a secret lies wholly in the one where it begins.
    let overlap = secrets.iter().map(String::len).max().unwrap_or(0);
    let (mut block, facts) = (Vec::new(), file.metadata()?);
    let (length, mut is_shared) = (facts.len(), facts.nlink() > 1);
    for start in (0..length).step_by(ZEROS.len()) {
        block.resize(
            (length - start).min((ZEROS.len() + overlap) as u64) as usize,
            0,
        );
        file.read_exact_at(&mut block, start)?;
        if block.starts_with(&ZEROS) {
            continue;
        }
        for secret in secrets {
            for at in memmem::find_iter(&block, secret) {
                // Its other name may be the user's, outside the run.
                if std::mem::take(&mut is_shared) {
                    let copy = super::draft_of(path)?;
                    fs::copy(path, &copy)?;
                    copy.persist(path)?;
                }
                let stars = "*".repeat(secret.len());
                let file = OpenOptions::new().write(true).open(path)?;
                file.write_all_at(stars.as_bytes(), start + at as u64)?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_masked_on_either_side_of_a_blocks_end() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for before in ZEROS.len() - 7..=ZEROS.len() {
            let with = |word: &str| format!("{}{word} and {word}", "\0".repeat(before));
            fs::write(&file, with("sesame")).unwrap();
            mask(file.path(), &["sesame".to_owned()]).unwrap();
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
        mask(&inside, &["sesame".to_owned()]).unwrap();
        assert_eq!(fs::read_to_string(inside).unwrap(), "****** and ******");
        assert_eq!(fs::read_to_string(outside).unwrap(), "sesame and sesame");
    }
}
