//! Writes the files that a user names. A command claims them before its work, and writes them after.
//!
//! - An output is never one of the command's inputs or other outputs, under whatever name.
//! - If a write fails, the old file stays.
//! - Links, pipes, devices, modes and owners stay as they are.
//! - `-` is standard output.

use std::fs::{self, File};
use std::io::{self, Cursor, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use basics::{Context, Error, Result};
use same_file::Handle;
use tempfile::NamedTempFile;

use super::{DRAFT_SUFFIX, draft_of};

/// Linux follows no more.
const LINKS_MAX: usize = 40;

static HAS_STDOUT: AtomicBool = AtomicBool::new(false);

/// Whether an output has claimed standard output, so that nothing else may be printed there.
pub(crate) fn has_stdout() -> bool {
    HAS_STDOUT.load(Ordering::Relaxed)
}

/// The outputs of one command.
pub(crate) struct Outputs<'a> {
    /// Lists the files that the command reads. It is called only for an output that exists.
    inputs: Box<dyn Fn() -> Vec<PathBuf> + 'a>,
    claimed: Vec<(&'a str, Output)>,
    may_replace: bool,
    future_folder: Option<&'a Path>,
}

/// A place that a command may write to.
#[derive(Debug, Clone)]
pub(crate) struct Output {
    /// The path as the user wrote it.
    name: PathBuf,
    sink: Sink,
    may_replace: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Sink {
    Stdout,
    Stderr,
    /// A pipe, a device, or a file that a process has open, such as `/dev/fd/3`.
    Stream,
    /// A regular file, which need not exist. Its path has no links.
    File(PathBuf),
}

impl<'a> Outputs<'a> {
    pub(crate) fn new(inputs: impl Fn() -> Vec<PathBuf> + 'a) -> Self {
        Outputs {
            inputs: Box::new(inputs),
            claimed: Vec::new(),
            may_replace: true,
            future_folder: None,
        }
    }

    /// Reserves standard output if the command prints JSON there.
    pub(crate) fn with_json(mut self, prints_json: bool) -> Self {
        let stdout = Output {
            name: "-".into(),
            sink: Sink::Stdout,
            may_replace: true,
        };
        self.claimed
            .extend(prints_json.then_some(("--json", stdout)));
        self
    }

    /// For a command that replaces a file only with `--force`.
    pub(crate) fn with_force(mut self, is_forced: bool) -> Self {
        self.may_replace = is_forced;
        self
    }

    /// Allows outputs in a folder that the command has yet to create.
    pub(crate) fn creating(mut self, folder: &'a Path) -> Self {
        self.future_folder = Some(folder);
        self
    }

    /// Claims the path that `option` names.
    ///
    /// # Errors
    /// Fails if it cannot be written, or if writing it would destroy an input or another output.
    pub(crate) fn claim(&mut self, option: &'a str, path: &Path) -> Result<Output> {
        let unwritable = |error: io::Error| {
            let what = format!("failed to write {}", path.display());
            match error.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Error::failed(what),
                _ => Error::usage(what),
            }
            .with_source(error)
        };
        let output = Output {
            name: path.to_owned(),
            sink: Sink::of(path).map_err(unwritable)?,
            may_replace: self.may_replace,
        };
        let refused = |why: String| Err(Error::usage(why).with_hint("name another file"));
        if let Some(file) = output.file() {
            let inputs = (self.inputs)();
            if let Some(input) = inputs.iter().find(|it| file_at(it).as_ref() == Some(&file)) {
                let input = input.display();
                return refused(format!(
                    "{option} would overwrite {input}, which this command reads"
                ));
            }
        }
        if let Some((other, _)) = self.claimed.iter().find(|(_, it)| it.is(&output)) {
            return refused(format!("{other} and {option} would both write to {output}"));
        }
        if let Sink::File(file) = &output.sink {
            match file.exists() {
                true if !self.may_replace => return Err(output.exists()),
                true => File::options().write(true).open(file).map(drop),
                false if self.is_in_future_folder(path) => Ok(()),
                false => draft_of(file).map(drop),
            }
            .map_err(unwritable)?;
        }
        HAS_STDOUT.fetch_or(output.sink == Sink::Stdout, Ordering::Relaxed);
        self.claimed.push((option, output.clone()));
        Ok(output)
    }

    /// Like `claim`, for an option that need not be given.
    pub(crate) fn claim_any(
        &mut self,
        option: &'a str,
        path: Option<&Path>,
    ) -> Result<Option<Output>> {
        path.map(|path| self.claim(option, path)).transpose()
    }

    fn is_in_future_folder(&self, path: &Path) -> bool {
        let whole = |path: Option<&Path>| std::path::absolute(path?).ok();
        let folders = whole(path.parent()).zip(whole(self.future_folder));
        folders.is_some_and(|(own, future)| {
            !own.exists() && (own.starts_with(&future) || future.starts_with(&own))
        })
    }
}

impl Sink {
    fn of(path: &Path) -> io::Result<Self> {
        if path == "-" {
            return Ok(Sink::Stdout);
        }
        // The kernel refuses a loop of links, and a link that another user has planted in /tmp.
        let found = match fs::metadata(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            found => Some(found?),
        };
        if path.is_dir() || path.to_string_lossy().ends_with(std::path::is_separator) {
            return Err(ErrorKind::IsADirectory.into());
        }
        let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let own_handles = ["/dev/fd", "/proc/self/fd"].map(|it| real(it.as_ref()));
        let mut path = std::path::absolute(path)?;
        for _ in 0..LINKS_MAX {
            let (folder, name) =
                (path.parent().zip(path.file_name())).ok_or(ErrorKind::NotFound)?;
            let folder = real(folder);
            match (own_handles.contains(&folder), name.to_str()) {
                (true, Some("1")) => return Ok(Sink::Stdout),
                (true, Some("2")) => return Ok(Sink::Stderr),
                (is_own, _) if is_own || folder.starts_with("/proc") => return Ok(Sink::Stream),
                _ => path = folder.join(name),
            }
            let Ok(target) = path.read_link() else { break };
            path = folder.join(target);
        }
        Ok(match found {
            Some(found) if !found.is_file() => Sink::Stream,
            Some(_) if file_at(&path).is_some_and(|it| Some(it) == file_of_stdout()) => {
                Sink::Stdout
            }
            _ => Sink::File(path),
        })
    }
}

impl Output {
    pub(crate) fn name(&self) -> &Path {
        &self.name
    }

    /// Whether it takes only one document, so that nothing provisional may be written to it.
    pub(crate) fn is_stream(&self) -> bool {
        !matches!(self.sink, Sink::File(_))
    }

    /// Writes its whole content.
    pub(crate) fn write(&self, content: impl AsRef<[u8]>) -> Result<()> {
        match self.draft().or_failed(self.failure())? {
            Some(draft) => {
                let written = draft.as_file().write_all(content.as_ref());
                written.or_failed(self.failure())?;
                self.replace_by(draft)
            }
            None => self.copy(Cursor::new(content)),
        }
    }

    /// Like `write`, for content that is large or must be read back first. `fill` writes it into a
    /// temporary file. If `fill` fails, the output stays as it is.
    pub(crate) fn write_with<T, E: From<Error>>(
        &self,
        fill: impl FnOnce(&NamedTempFile) -> Result<T, E>,
    ) -> Result<T, E> {
        if let Some(draft) = self.draft().or_failed(self.failure())? {
            let filled = fill(&draft)?;
            return Ok(self.replace_by(draft).map(|()| filled)?);
        }
        let scratch = NamedTempFile::new().or_failed(self.failure())?;
        let filled = fill(&scratch)?;
        // Copying to a pipe can wait for ever, and a kill must leave nothing behind.
        Ok(self.copy(scratch.into_file()).map(|()| filled)?)
    }

    /// Returns what failed, for an error in writing it.
    pub(crate) fn failure(&self) -> String {
        format!("failed to write {self}")
    }

    fn exists(&self) -> Error {
        Error::usage(format!("{self} already exists")).with_hint("--force overwrites it")
    }

    /// Returns the regular file that it leads to, if there is one.
    fn file(&self) -> Option<Handle> {
        match self.sink {
            Sink::Stdout => file_of_stdout(),
            _ => file_at(&self.name),
        }
    }

    fn is(&self, other: &Output) -> bool {
        let is_shareable = matches!(self.sink, Sink::Stream | Sink::Stderr);
        self.sink == other.sink && !is_shareable
            || self.file().is_some_and(|it| Some(it) == other.file())
    }

    /// Creates an empty file that can take its place. There is none if a rename would change more
    /// than the content, or if the file may be written but its folder may not.
    fn draft(&self) -> io::Result<Option<NamedTempFile>> {
        let Sink::File(file) = &self.sink else {
            return Ok(None);
        };
        let Ok(old) = file.metadata() else {
            return draft_of(file).map(Some);
        };
        // It is private until it has the old file's mode.
        let draft = tempfile::Builder::new()
            .prefix(&format!(
                ".{}.",
                file.file_name().unwrap_or_default().display()
            ))
            .suffix(DRAFT_SUFFIX)
            .tempfile_in(file.parent().unwrap_or(file));
        Ok(draft.ok().filter(|it| takes_over(it.as_file(), &old)))
    }

    fn replace_by(&self, draft: NamedTempFile) -> Result<()> {
        let Sink::File(file) = &self.sink else {
            return self.copy(draft);
        };
        draft.as_file().sync_data().or_failed(self.failure())?;
        if !self.may_replace && file.exists() {
            return Err(self.exists());
        }
        match draft.persist(file) {
            // A container may have the file as a mount of its own.
            Err(refused) if refused.error.kind() == ErrorKind::ResourceBusy => {
                self.copy(refused.file)
            }
            renamed => renamed
                .map(drop)
                .map_err(|it| it.error)
                .or_failed(self.failure()),
        }
    }

    /// Writes into what is there.
    fn copy(&self, mut content: impl Read + Seek) -> Result<()> {
        let copied = content.rewind().and_then(|()| match &self.sink {
            Sink::Stdout => send(content, io::stdout().lock()),
            Sink::Stderr => send(content, io::stderr().lock()),
            Sink::Stream => {
                let mut options = File::options();
                options.write(true).append(self.name.is_file());
                send(content, options.open(&self.name)?)
            }
            Sink::File(file) => overwrite(content, file),
        });
        copied.or_failed(self.failure())
    }
}

impl std::fmt::Display for Output {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.sink {
            Sink::Stdout => f.write_str("standard output"),
            _ => self.name.display().fmt(f),
        }
    }
}

/// Writes to a stream. A reader such as `head` may leave early, which is no error.
pub(crate) fn send(mut content: impl Read, mut stream: impl Write) -> io::Result<()> {
    match io::copy(&mut content, &mut stream).and_then(|_| stream.flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        sent => sent,
    }
}

/// Writes the part that needs new space first, so that a full disk leaves the old content.
fn overwrite(mut content: impl Read + Seek, path: &Path) -> io::Result<()> {
    let mut file = File::options().write(true).open(path)?;
    let (old_bytes, new_bytes) = (
        file.seek(SeekFrom::End(0))?,
        content.seek(SeekFrom::End(0))?,
    );
    content.seek(SeekFrom::Start(old_bytes))?;
    if let Err(error) = io::copy(&mut content, &mut file).and_then(|_| file.sync_data()) {
        return file.set_len(old_bytes).and(Err(error));
    }
    content.rewind().and(file.rewind())?;
    io::copy(&mut content.take(old_bytes), &mut file)?;
    file.set_len(new_bytes)
}

/// Gives a draft the owner and mode of the old file. Returns whether it can then replace that file.
#[cfg(unix)]
fn takes_over(draft: &File, old: &fs::Metadata) -> bool {
    use std::os::unix::fs::{MetadataExt, fchown};
    old.nlink() == 1
        && fchown(draft, Some(old.uid()), Some(old.gid())).is_ok()
        && draft.set_permissions(old.permissions()).is_ok()
}

#[cfg(not(unix))]
fn takes_over(draft: &File, old: &fs::Metadata) -> bool {
    draft.set_permissions(old.permissions()).is_ok()
}

/// Identifies a regular file. Opening anything else could wait for ever.
fn file_at(path: &Path) -> Option<Handle> {
    path.is_file().then(|| Handle::from_path(path).ok())?
}

fn file_of_stdout() -> Option<Handle> {
    let is_file = |it: &Handle| it.as_file().metadata().is_ok_and(|it| it.is_file());
    Handle::stdout().ok().filter(is_file)
}

#[cfg(test)]
#[cfg(unix)]
mod tests;
