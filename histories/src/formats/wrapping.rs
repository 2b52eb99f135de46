//! Decompresses input and converts text to UTF-8 with newlines, before any format parser runs.

use std::borrow::Cow;
use std::io::Read;

use flate2::read::MultiGzDecoder;

use super::error::{ReadError, ReadErrorKind};

/// The magic bytes of each wrapping.
const WRAPPINGS: [(&[u8], Wrapping); 11] = [
    (b"\x1f\x8b", Wrapping::Gzip),
    (b"\x28\xb5\x2f\xfd", Wrapping::Other("zstd -dc FILE")),
    (b"\xfd7zXZ", Wrapping::Other("xz -dc FILE")),
    (b"BZh", Wrapping::Other("bzip2 -dc FILE")),
    (b"\x04\x22\x4d\x18", Wrapping::Other("lz4 -dc FILE")),
    (b"PK\x03\x04", Wrapping::Other("unzip -p FILE")),
    (b"7z\xbc\xaf", Wrapping::Other("7z x -so FILE")),
    (b"\xff\xfe\0\0", Wrapping::Utf32(u32::from_le_bytes)),
    (b"\0\0\xfe\xff", Wrapping::Utf32(u32::from_be_bytes)),
    (b"\xff\xfe", Wrapping::Utf16(u16::from_le_bytes)),
    (b"\xfe\xff", Wrapping::Utf16(u16::from_be_bytes)),
];

/// The limit on nested wrappings.
const LAYERS_MAX: usize = 5;

/// The offset and value of a `tar` archive's magic bytes.
const TAR: (usize, &[u8]) = (257, b"ustar");

/// A compression format or text encoding around a history.
#[derive(Clone, Copy)]
enum Wrapping {
    Gzip,
    /// Text as Windows writes it.
    Utf16(fn([u8; 2]) -> u16),
    Utf32(fn([u8; 4]) -> u32),
    /// Classic Mac OS line endings.
    CarriageReturns,
    /// An unsupported format, with a command that prints its contents.
    Other(&'static str),
}

/// Returns true if a file with this prefix needs unwrapping.
pub(super) fn is_wrapped(beginning: &[u8]) -> bool {
    wrapping(beginning).is_some()
}

fn wrapping(beginning: &[u8]) -> Option<Wrapping> {
    let known = WRAPPINGS
        .iter()
        .find(|(magic, _)| beginning.starts_with(magic));
    if let Some((_, wrapping)) = known {
        return Some(*wrapping);
    }
    if beginning
        .get(TAR.0..)
        .is_some_and(|rest| rest.starts_with(TAR.1))
    {
        return Some(Wrapping::Other("tar -xOf FILE PATH"));
    }
    let text = beginning.trim_ascii_end();
    // Without a byte order mark, the zero bytes of a history's first characters tell the encoding.
    match beginning {
        [1..=255, 0, 0, 0, 1..=255, 0, 0, 0, ..] => Some(Wrapping::Utf32(u32::from_le_bytes)),
        [0, 0, 0, 1..=255, 0, 0, 0, 1..=255, ..] => Some(Wrapping::Utf32(u32::from_be_bytes)),
        [first, 0, second, 0, ..] if *first > 0 && *second > 0 => {
            Some(Wrapping::Utf16(u16::from_le_bytes))
        }
        [0, first, 0, second, ..] if *first > 0 && *second > 0 => {
            Some(Wrapping::Utf16(u16::from_be_bytes))
        }
        _ if !text.contains(&b'\n') && text.contains(&b'\r') => Some(Wrapping::CarriageReturns),
        _ => None,
    }
}

/// Removes all wrappings.
///
/// # Errors
///
/// Fails if a layer is damaged, is too long or needs an external program.
pub(super) fn unwrap(bytes: &[u8]) -> Result<Vec<u8>, ReadError> {
    let mut inside = bytes.to_vec();
    // Bound the loop, because a file can decompress to itself.
    for _ in 0..LAYERS_MAX {
        inside = match wrapping(&inside) {
            None => return Ok(inside),
            Some(Wrapping::Gzip) => super::all(MultiGzDecoder::new(&*inside)).map_err(damaged)?,
            Some(Wrapping::Utf16(number)) => {
                let (pairs, rest) = inside.as_chunks();
                let characters = char::decode_utf16(pairs.iter().map(|pair| number(*pair)));
                to_utf8(characters.map(Result::ok), rest)?
            }
            Some(Wrapping::Utf32(number)) => {
                let (words, rest) = inside.as_chunks();
                to_utf8(words.iter().map(|word| char::from_u32(number(*word))), rest)?
            }
            Some(Wrapping::CarriageReturns) => {
                let newline = |byte: &u8| if *byte == b'\r' { b'\n' } else { *byte };
                inside.iter().map(newline).collect()
            }
            Some(Wrapping::Other(program)) => {
                return Err(ReadErrorKind::Compressed { program }.nowhere());
            }
        };
    }
    let what = format!("is compressed more than {LAYERS_MAX} times");
    Err(ReadErrorKind::Malformed(what).nowhere())
}

/// Unwraps the start of a file, up to `bytes_max`. It stops at damage, which [`unwrap`] reports.
///
/// # Errors
///
/// Fails if a layer needs an external program.
pub(super) fn peek(start: &[u8], bytes_max: usize) -> Result<Cow<'_, [u8]>, ReadError> {
    let mut inside = Cow::Borrowed(start);
    for _ in 0..LAYERS_MAX {
        inside = match wrapping(&inside) {
            None => break,
            Some(Wrapping::Gzip) => {
                let mut bytes = Vec::new();
                let mut decoder = MultiGzDecoder::new(&*inside).take(bytes_max as u64);
                let _ = decoder.read_to_end(&mut bytes);
                bytes.into()
            }
            Some(Wrapping::Other(program)) => {
                return Err(ReadErrorKind::Compressed { program }.nowhere());
            }
            // If the cut falls within a character, nothing is known of the text.
            Some(_) => {
                let mut text = unwrap(&inside[..inside.len() / 4 * 4]).unwrap_or_default();
                // Its length must still tell whether the file goes on.
                text.resize(
                    if text.is_empty() {
                        0
                    } else {
                        inside.len().max(text.len())
                    },
                    b' ',
                );
                text.into()
            }
        };
    }
    Ok(inside)
}

/// Reports an I/O error from the decompressor as corrupt input.
fn damaged(error: ReadError) -> ReadError {
    match error.kind {
        ReadErrorKind::Unreadable(why) => {
            ReadErrorKind::Malformed(format!("is compressed, and damaged: {why}")).nowhere()
        }
        kind => kind.nowhere(),
    }
}

/// Collects decoded characters. `rest` is what was too short for another.
fn to_utf8(
    characters: impl Iterator<Item = Option<char>>,
    rest: &[u8],
) -> Result<Vec<u8>, ReadError> {
    let mut text = String::new();
    let mut line = 1;
    for character in characters {
        let character = character.ok_or_else(|| ReadErrorKind::NotText.at_line(line))?;
        line += usize::from(character == '\n');
        text.push(character);
    }
    match rest {
        [] => Ok(text.into_bytes()),
        _ => Err(ReadErrorKind::NotText.at_line(line)),
    }
}
