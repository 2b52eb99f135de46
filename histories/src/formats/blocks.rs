//! Splits text into blocks of whole lines, to bound memory use and allow parallel parsing.

use std::io::{self, Read};

use super::error::ReadError;
use super::{BYTE_ORDER_MARK, HISTORY_BYTES_MAX};

/// The target block size. A block grows to fit a longer line.
const BLOCK_BYTES: usize = 1 << 20;

/// A reader that yields blocks of whole lines.
pub(crate) struct Blocks<R> {
    source: R,
    /// The incomplete line left over from the previous block.
    rest: Vec<u8>,
    bytes: u64,
    bytes_max: u64,
    first: bool,
    ended: bool,
}

/// Calls `each` with every line's 1-based number and its bytes, including the line ending.
///
/// # Errors
///
/// Fails if `each` fails, or if the source is unreadable or too long.
pub(crate) fn each_line(
    source: impl Read,
    mut each: impl FnMut(u32, &[u8]) -> Result<(), ReadError>,
) -> Result<(), ReadError> {
    let mut blocks = Blocks::new(source, HISTORY_BYTES_MAX);
    let mut block = Vec::new();
    let mut number = 0_u32;
    while blocks.next_into(&mut block)? {
        for line in block.split_inclusive(|byte| *byte == b'\n') {
            number = number.saturating_add(1);
            each(number, line)?;
        }
    }
    Ok(())
}

/// An error from reading a block.
#[derive(Debug)]
pub(crate) enum BlockError {
    Io(io::Error),
    /// The source exceeds the size limit.
    TooLong,
}

impl<R: Read> Blocks<R> {
    /// Creates a reader that fails if the source exceeds `bytes_max`.
    pub(crate) fn new(source: R, bytes_max: u64) -> Self {
        Blocks {
            source,
            rest: Vec::new(),
            bytes: 0,
            bytes_max,
            first: true,
            ended: false,
        }
    }

    /// Overwrites `block` with the next block. Returns false at the end of the source.
    ///
    /// Only the source's last line may lack a newline. A leading byte order mark is removed.
    pub(crate) fn next_into(&mut self, block: &mut Vec<u8>) -> Result<bool, BlockError> {
        block.clear();
        block.append(&mut self.rest);
        while !self.ended {
            let searched = block.len();
            self.fill(block)?;
            if self.ended {
                break;
            }
            let newline = block[searched..].iter().rposition(|byte| *byte == b'\n');
            if let Some(newline) = newline {
                let end = searched + newline + 1;
                self.rest.extend_from_slice(&block[end..]);
                block.truncate(end);
                break;
            }
        }
        if self.first {
            self.first = false;
            if block.starts_with(BYTE_ORDER_MARK) {
                block.drain(..BYTE_ORDER_MARK.len());
            }
        }
        Ok(!block.is_empty())
    }

    /// Reads [`BLOCK_BYTES`] more bytes, or fewer at the end of the source.
    fn fill(&mut self, block: &mut Vec<u8>) -> Result<(), BlockError> {
        block.reserve(BLOCK_BYTES);
        let mut some = (&mut self.source).take(BLOCK_BYTES as u64);
        let count = some.read_to_end(block).map_err(BlockError::Io)?;
        self.ended = count < BLOCK_BYTES;
        self.bytes += count as u64;
        if self.bytes > self.bytes_max {
            return Err(BlockError::TooLong);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A source that gives a few bytes at a time.
    struct ShortReads<'a>(&'a [u8], usize);

    impl Read for ShortReads<'_> {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            let count = self.1.min(self.0.len()).min(out.len());
            out[..count].copy_from_slice(&self.0[..count]);
            self.0 = &self.0[count..];
            Ok(count)
        }
    }

    fn blocks(text: &[u8], read_bytes_max: usize) -> Vec<Vec<u8>> {
        let mut blocks = Blocks::new(ShortReads(text, read_bytes_max), u64::MAX);
        let mut found = Vec::new();
        let mut block = Vec::new();
        while blocks.next_into(&mut block).unwrap() {
            found.push(block.clone());
        }
        found
    }

    #[test]
    fn blocks_are_the_text_cut_at_line_ends() {
        let long = [b"x".repeat(BLOCK_BYTES * 2 + 5), b"\ny\nz".to_vec()].concat();
        let many = b"0123456789abcdef\n".repeat(BLOCK_BYTES / 8);
        for text in [&b""[..], b"\n", b"no end", b"a\nb\n", &long, &many] {
            for read_bytes_max in [4097, usize::MAX] {
                let blocks = blocks(text, read_bytes_max);
                assert_eq!(blocks.concat(), text);
                for block in blocks.iter().rev().skip(1) {
                    assert!(block.is_empty() || block.ends_with(b"\n"));
                }
            }
        }
        assert_eq!(
            blocks("\u{feff}a\n\u{feff}".as_bytes(), 2).concat(),
            "a\n\u{feff}".as_bytes()
        );
    }

    #[test]
    fn a_text_that_is_too_long_is_refused() {
        let mut block = Vec::new();
        let mut exact = Blocks::new(&b"12345"[..], 5);
        assert!(exact.next_into(&mut block).is_ok());
        let mut long = Blocks::new(&b"123456"[..], 5);
        assert!(matches!(
            long.next_into(&mut block),
            Err(BlockError::TooLong)
        ));
    }
}
