//! Certificate files: JSON lines with a header, then one line with each key's linearization order.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use basics::Context;
use checkers::certificates::{
    self, Accepted, Certificate, FORMAT, Header, PartOrder, VERSION, VerifyError,
};
use checkers::models::ModelOptions;
use histories::Operations;
use serde::de::DeserializeOwned;

use crate::store::output::Output;

/// The bytes allowed per line for the key, in addition to the operations.
const KEY_BYTES_MAX: u64 = 64 << 20;
/// One operation in a line, in bytes: 20 digits, a comma, and perhaps a space.
const OPERATION_BYTES_MAX: u64 = 22;

/// Why a certificate cannot be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    /// An I/O operation failed.
    #[error("failed to read {}: {source}", path.display())]
    Io {
        /// The affected path.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A line is malformed.
    #[error("{}: line {line}: {problem}", path.display())]
    Line {
        /// The file.
        path: PathBuf,
        /// The line number, starting at 1.
        line: u64,
        /// A description of the problem.
        problem: String,
    },
}

/// An error from writing a new certificate.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WriteError {
    /// The file could not be written.
    #[error(transparent)]
    File(#[from] basics::Error),
    /// The certificate failed verification when read back.
    #[error("the certificate that was found is refused: {0}")]
    Refused(VerifyError<FileError>),
}

/// Writes a certificate, which reaches `output` only after it has been read back and verified.
///
/// # Errors
/// Fails if the certificate cannot be written or does not verify.
pub(crate) fn write(
    output: &Output,
    certificate: &Certificate,
    operations: &Operations<'_>,
    model: &ModelOptions,
) -> Result<Accepted, WriteError> {
    output.write_with(|draft| {
        write_lines(draft.as_file(), certificate).or_failed(output.failure())?;
        verify(draft.path(), operations, model).map_err(WriteError::Refused)
    })
}

/// Checks the certificate in a file, reading one line after another.
///
/// # Errors
/// Fails if the certificate is rejected or unreadable, or the history does not fit the model.
pub(crate) fn verify(
    path: &Path,
    operations: &Operations<'_>,
    model: &ModelOptions,
) -> Result<Accepted, VerifyError<FileError>> {
    let mut lines = Lines::open(path, operations.len() as u64).map_err(VerifyError::Read)?;
    let header: Header = match lines.next_line().map_err(VerifyError::Read)? {
        Some(header) => header,
        None => return Err(VerifyError::Read(lines.problem("the file is empty"))),
    };
    if (header.format.as_str(), header.version) != (FORMAT, VERSION) {
        let problem = format!(
            "this is {} in version {}, not {FORMAT} in version {VERSION}",
            header.format, header.version
        );
        return Err(VerifyError::Read(lines.problem(problem)));
    }
    let orders = std::iter::from_fn(|| lines.next_line::<PartOrder>().transpose());
    certificates::verify(operations, model, &header, orders)
}

fn write_lines(file: &File, certificate: &Certificate) -> io::Result<()> {
    let mut file = BufWriter::new(file);
    serde_json::to_writer(&mut file, &certificate.header)?;
    file.write_all(b"\n")?;
    for order in &certificate.orders {
        serde_json::to_writer(&mut file, order)?;
        file.write_all(b"\n")?;
    }
    file.flush()
}

fn io_error(path: &Path, source: io::Error) -> FileError {
    FileError::Io {
        path: path.to_owned(),
        source,
    }
}

/// The lines of a certificate, each of bounded length.
struct Lines<'a> {
    path: &'a Path,
    file: BufReader<File>,
    line: u64,
    line_bytes_max: u64,
    buffer: Vec<u8>,
}

impl<'a> Lines<'a> {
    fn open(path: &'a Path, operations: u64) -> Result<Self, FileError> {
        let file = File::open(path).map_err(|source| io_error(path, source))?;
        Ok(Lines {
            path,
            file: BufReader::new(file),
            line: 0,
            line_bytes_max: KEY_BYTES_MAX
                .saturating_add(operations.saturating_mul(OPERATION_BYTES_MAX)),
            buffer: Vec::new(),
        })
    }

    /// The next line; `None` after the last.
    fn next_line<T: DeserializeOwned>(&mut self) -> Result<Option<T>, FileError> {
        self.buffer.clear();
        let mut limited = (&mut self.file).take(self.line_bytes_max);
        let read = limited
            .read_until(b'\n', &mut self.buffer)
            .map_err(|source| io_error(self.path, source))?;
        if read == 0 {
            return Ok(None);
        }
        self.line += 1;
        if !self.buffer.ends_with(b"\n") {
            return Err(self.problem(match read as u64 == self.line_bytes_max {
                true => "it is longer than any order of this history",
                false => "it is cut off",
            }));
        }
        serde_json::from_slice(&self.buffer)
            .map(Some)
            .map_err(|error| self.problem(error.to_string()))
    }

    /// Creates an error for the last line read.
    fn problem(&self, problem: impl Into<String>) -> FileError {
        FileError::Line {
            path: self.path.to_owned(),
            line: self.line.max(1),
            problem: problem.into(),
        }
    }
}

#[cfg(test)]
mod tests;
