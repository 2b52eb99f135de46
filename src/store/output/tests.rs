use std::fs::Permissions;
use std::os::unix::fs::{PermissionsExt, symlink};

use super::*;

/// Returns a folder with the file `old`, a hard link `hard` and a symbolic link `soft` to it.
fn linked() -> (tempfile::TempDir, [PathBuf; 3]) {
    let folder = tempfile::tempdir().unwrap();
    let [old, hard, soft] = ["old", "hard", "soft"].map(|name| folder.path().join(name));
    fs::write(&old, "earlier").unwrap();
    fs::hard_link(&old, &hard).unwrap();
    symlink("old", &soft).unwrap();
    (folder, [old, hard, soft])
}

fn claimed(path: &Path) -> Output {
    Outputs::new(Vec::new).claim("--out", path).unwrap()
}

#[test]
fn an_input_or_another_output_is_refused_under_every_name() {
    let (folder, names) = linked();
    for (one, other) in names
        .iter()
        .flat_map(|one| names.iter().map(move |it| (one, it)))
    {
        let error = Outputs::new(|| vec![one.clone()])
            .claim("--out", other)
            .unwrap_err();
        assert!(
            error.message().contains("which this command reads"),
            "{error}"
        );
        let mut outputs = Outputs::new(Vec::new);
        outputs.claim("--one", one).unwrap();
        let error = outputs.claim("--other", other).unwrap_err();
        assert!(error.message().starts_with("--one and --other"), "{error}");
    }
    symlink("new", folder.path().join("dangling")).unwrap();
    symlink(".", folder.path().join("here")).unwrap();
    let mut outputs = Outputs::new(Vec::new);
    outputs
        .claim("--one", &folder.path().join("dangling"))
        .unwrap();
    outputs
        .claim("--other", &folder.path().join("here/new"))
        .unwrap_err();
    for option in ["--junit", "--summary"] {
        outputs.claim(option, Path::new("/dev/null")).unwrap();
    }
}

#[test]
fn links_and_the_mode_stay() {
    let (folder, [old, hard, soft]) = linked();
    fs::set_permissions(&old, Permissions::from_mode(0o640)).unwrap();
    for content in ["a longer content", "short"] {
        claimed(&soft).write(content).unwrap();
        assert_eq!(fs::read_to_string(&hard).unwrap(), content);
    }
    fs::remove_file(hard).unwrap();
    claimed(&soft).write("renamed").unwrap();
    assert_eq!(fs::read_to_string(&old).unwrap(), "renamed");
    assert!(soft.is_symlink());
    assert_eq!(old.metadata().unwrap().permissions().mode() & 0o777, 0o640);
    assert_eq!(folder.path().read_dir().unwrap().count(), 2);
}

#[test]
fn a_failed_write_leaves_the_old_file_and_no_other() {
    let (folder, [old, hard, _]) = linked();
    for names in [3, 2] {
        let written: Result<()> = claimed(&old).write_with(|mut draft| {
            draft.write_all(b"half").unwrap();
            Err(Error::failed("the disk is full"))
        });
        written.unwrap_err();
        assert_eq!(fs::read_to_string(&old).unwrap(), "earlier");
        assert_eq!(folder.path().read_dir().unwrap().count(), names);
        let _ = fs::remove_file(&hard);
    }
}

#[test]
fn a_file_that_is_overwritten_in_place_survives_a_failure_to_grow() {
    /// Fails after a few bytes beyond the old length.
    struct Failing(Cursor<[u8; 10]>);
    impl Read for Failing {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            Some(self.0.read(buffer)?)
                .filter(|it| *it > 0)
                .ok_or(ErrorKind::StorageFull.into())
        }
    }
    impl Seek for Failing {
        fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
            self.0.seek(to)
        }
    }
    let (_folder, [old, ..]) = linked();
    overwrite(Failing(Cursor::new([b'x'; 10])), &old).unwrap_err();
    assert_eq!(fs::read_to_string(&old).unwrap(), "earlier");
}

#[test]
fn what_cannot_be_written_is_refused_when_it_is_claimed() {
    let (folder, [old, ..]) = linked();
    let (future, looped) = (folder.path().join("future"), folder.path().join("loop"));
    symlink("loop", &looped).unwrap();
    for path in [
        folder.path(),
        &future.join("file"),
        &future.join(""),
        &looped,
    ] {
        let error = Outputs::new(Vec::new).claim("--out", path).unwrap_err();
        assert!(error.message().starts_with("failed to write"), "{error}");
    }
    let mut outputs = Outputs::new(Vec::new).creating(&future).with_force(false);
    outputs.claim("--junit", &future.join("file")).unwrap();
    outputs.claim("--summary", &old).unwrap_err();
    let overtaken = outputs.claim("--out", &folder.path().join("new")).unwrap();
    fs::write(overtaken.name(), "another's").unwrap();
    overtaken.write("mine").unwrap_err();
}
