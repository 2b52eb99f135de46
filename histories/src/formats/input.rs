//! Gets the text of a file, and refuses a long one that is plainly no history before it is loaded.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use flate2::bufread::MultiGzDecoder;

use super::error::{ReadError, ReadErrorKind};
use super::records::{self, Mapping};
use super::{HISTORY_BYTES_MAX, binary, parts, pasted};

/// The operations of a log must begin within this many bytes.
pub const PREAMBLE_BYTES_MAX: usize = 32 << 20;
/// A shorter file is loaded without a look at its start.
const START_BYTES: usize = 1 << 20;

const GZIP: &[u8] = b"\x1f\x8b";

/// The offsets and magic bytes of archives, each with a command that prints the contents.
const ARCHIVES: [(usize, &[u8], &str); 8] = [
    (0, GZIP, "zcat FILE"),
    (0, b"\x28\xb5\x2f\xfd", "zstd -dc FILE"),
    (0, b"\xfd7zXZ", "xz -dc FILE"),
    (0, b"BZh", "bzip2 -dc FILE"),
    (0, b"\x04\x22\x4d\x18", "lz4 -dc FILE"),
    (0, b"PK\x03\x04", "unzip -p FILE"),
    (0, b"7z\xbc\xaf", "7z x -so FILE"),
    (257, b"ustar", "tar -xOf FILE PATH"),
];

/// A file that can be read several times, even if it is a pipe.
#[derive(Debug)]
pub struct Input {
    pub(super) name: String,
    /// Its bytes after decompression: all of them, or its start.
    pub(super) start: Vec<u8>,
    /// Its path and length, if it goes on after `start`.
    pub(super) rest: Option<(PathBuf, u64)>,
}

/// Returns the text of UTF-8, or of UTF-16 with a byte order mark. If some bytes are neither, U+FFFD
/// stands for them, and the flag is false, unless a kill has torn the last character.
pub(super) fn decode(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);
    let is_exact = !has_errors || str::from_utf8(bytes).is_err_and(|it| it.error_len().is_none());
    match text.trim_ascii_end().contains('\n') || !text.contains('\r') {
        true => (text, is_exact),
        // A spreadsheet on macOS may end its lines so.
        false => (
            text.replace("\r\n", "\n").replace('\r', "\n").into(),
            is_exact,
        ),
    }
}

/// Returns true if the start of a file has more control characters than text has.
pub fn is_binary(start: &[u8]) -> bool {
    let start = &start[..start.len().min(512)];
    let is_control = |byte: &&u8| matches!(byte, 0..=8 | 14..=26 | 28..=31);
    start.iter().filter(is_control).count() > start.len() / 20
}

impl Input {
    /// Opens a file that is to be read with this mapping.
    ///
    /// # Errors
    ///
    /// Fails if it cannot be read, is too long, or does not begin as a history.
    pub fn open(path: &Path, mapping: &Mapping) -> Result<Input, ReadError> {
        let name = path.display().to_string();
        let opened = File::open(path).and_then(|file| Ok((file.metadata()?, file)));
        let (metadata, file) = opened.map_err(|error| unreadable(error).in_file(&name))?;
        let rest = metadata
            .is_file()
            .then(|| (path.to_owned(), metadata.len()));
        Input::new(&name, file, rest, mapping)
    }

    /// `rest` says where the source can be opened again.
    pub(super) fn new(
        name: &str,
        source: impl Read + Send,
        rest: Option<(PathBuf, u64)>,
        mapping: &Mapping,
    ) -> Result<Input, ReadError> {
        let (name, start) = (name.to_owned(), Vec::new());
        let mut input = Input { name, start, rest };
        match unpacked(source).and_then(|source| input.screen(source, mapping)) {
            Ok(()) => Ok(input),
            Err(error) => Err(error.in_file(&input.name)),
        }
    }

    fn screen(&mut self, mut source: impl Read, mapping: &Mapping) -> Result<(), ReadError> {
        for bytes_max in [START_BYTES, PREAMBLE_BYTES_MAX] {
            let mut more = (&mut source).take((bytes_max - self.start.len()) as u64);
            more.read_to_end(&mut self.start).map_err(unreadable)?;
            let is_whole = self.start.len() < bytes_max;
            self.rest.take_if(|_| is_whole);
            if self.is_binary_history() || self.may_be_history(is_whole, mapping)? {
                return match &self.rest {
                    Some((_, length))
                        if *length > HISTORY_BYTES_MAX
                            && parts::own_encoding(&self.start).is_none() =>
                    {
                        Err(ReadErrorKind::TooLong.nowhere())
                    }
                    Some(_) => Ok(()),
                    None => read_all(source, &mut self.start),
                };
            }
        }
        Err(ReadErrorKind::Unrecognised.nowhere())
    }

    /// Judges the start, and fails if no more of the file could help.
    fn may_be_history(&self, is_whole: bool, mapping: &Mapping) -> Result<bool, ReadError> {
        let has = |at: usize, magic| self.start.get(at..).is_some_and(|it| it.starts_with(magic));
        if let Some(&(.., program)) = ARCHIVES.iter().find(|(at, magic, _)| has(*at, magic)) {
            return Err(ReadErrorKind::Compressed(program).nowhere());
        }
        let refuse = |why: &str| Err(ReadErrorKind::Malformed(why.to_owned()).nowhere());
        if has(0, b"JEPSEN\0") {
            return refuse("is in Jepsen's binary format (hint: name the history.edn beside it)");
        }
        let (start, _) = decode(&self.start);
        if start.bytes().take(4).any(|byte| byte == 0) {
            return Err(ReadErrorKind::NotText.at_line(1));
        }
        let lines = &start[..start.rfind('\n').map_or(start.len(), |end| end + 1)];
        let is_recognised = |text: &str| records::is_recognised(text, mapping);
        // Nearly every history is recognised by its first lines.
        if is_whole || is_recognised(&lines[..lines.floor_char_boundary(START_BYTES / 16)]) {
            return Ok(true);
        }
        if is_binary(start.as_bytes()) {
            return refuse("is no history: it begins with binary data");
        }
        if !start.contains('\n') && !start.trim_start().starts_with('[') {
            return refuse("is no history: it begins with a very long line of no known format");
        }
        let is_named = mapping.format.is_some() || mapping.layout.is_some() || self.is_table();
        Ok(
            is_named && lines.contains(['{', '[', '(', ',', ';', '|', ':', '=', '\t'])
                || is_recognised(lines)
                || pasted::plain(lines).is_some_and(|it| is_recognised(&it)),
        )
    }

    pub(super) fn is_binary_history(&self) -> bool {
        self.start.starts_with(&binary::MAGIC)
    }

    /// Returns true if its name ends like a table's.
    pub(super) fn is_table(&self) -> bool {
        let ending = Path::new(&self.name).extension().unwrap_or_default();
        ending.eq_ignore_ascii_case("csv") || ending.eq_ignore_ascii_case("tsv")
    }

    /// Returns a reader of its bytes, and about how many there are.
    pub(super) fn reader(&self) -> Result<(Box<dyn Read + Send + '_>, u64), ReadError> {
        match &self.rest {
            Some((path, length)) => Ok((unpacked(File::open(path).map_err(unreadable)?)?, *length)),
            None => Ok((Box::new(&self.start[..]), self.start.len() as u64)),
        }
    }

    pub(super) fn bytes(&self) -> Result<Cow<'_, [u8]>, ReadError> {
        if self.rest.is_none() {
            return Ok(Cow::Borrowed(&self.start));
        }
        let (source, length) = self.reader()?;
        let mut bytes = Vec::with_capacity(length.min(HISTORY_BYTES_MAX) as usize);
        read_all(source, &mut bytes).map(|()| bytes.into())
    }
}

fn unpacked<'a>(source: impl Read + Send + 'a) -> Result<Box<dyn Read + Send + 'a>, ReadError> {
    let mut source = BufReader::new(source);
    Ok(
        match source.fill_buf().map_err(unreadable)?.starts_with(GZIP) {
            true => Box::new(MultiGzDecoder::new(source)),
            false => Box::new(source),
        },
    )
}

fn read_all(source: impl Read, bytes: &mut Vec<u8>) -> Result<(), ReadError> {
    source
        .take(HISTORY_BYTES_MAX)
        .read_to_end(bytes)
        .map_err(unreadable)?;
    match bytes.len() as u64 >= HISTORY_BYTES_MAX {
        true => Err(ReadErrorKind::TooLong.nowhere()),
        false => Ok(()),
    }
}

/// An error that is not the system's is the decompressor's.
pub(super) fn unreadable(error: io::Error) -> ReadError {
    match error.raw_os_error() {
        Some(_) => ReadErrorKind::Unreadable(error).nowhere(),
        None => ReadErrorKind::Malformed(format!("is compressed, and damaged: {error}")).nowhere(),
    }
}
