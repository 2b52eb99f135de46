//! Refuses a long file that is plainly no history, before it is loaded or decompressed.

use std::io::Read;

use super::super::error::{ReadError, ReadErrorKind};
use super::super::{Opened, PREFIX_BYTES, detect, pasted, unreadable, wrapping};
use super::{Mapping, logged};

/// The operations of a log must begin within this many bytes.
pub const PREAMBLE_BYTES_MAX: usize = 32 << 20;

/// Nearly every history is recognised by this many bytes.
const GLANCE_BYTES: usize = 64 << 10;

/// Returns true if the start of a file has more control characters than text has.
pub fn is_binary(start: &[u8]) -> bool {
    let start = &start[..start.len().min(512)];
    let is_control = |byte: &&u8| matches!(byte, 0..=8 | 14..=26 | 28..=31);
    start.iter().filter(is_control).count() > start.len() / 20
}

impl Opened<'_> {
    /// Fails if the file is long and does not begin as a history. `is_named` says that its format is
    /// known, so that it need not be recognised.
    pub(super) fn screened(mut self, is_named: bool, mapping: &Mapping) -> Result<Self, ReadError> {
        let is_recognised = |text: &[u8]| {
            detect(text).is_ok()
                || super::detect(text, mapping, false).is_some()
                || logged::is_logged(text, mapping)
        };
        let start = wrapping::peek(&self.bytes, PREFIX_BYTES as usize)?;
        // Random data shrinks a little as it is decompressed.
        let least_bytes = PREFIX_BYTES / if self.rest.is_some() { 2 } else { 1 };
        let is_short = (start.len() as u64) < least_bytes;
        if is_short || is_recognised(&start[..GLANCE_BYTES]) {
            return Ok(self);
        }
        let refused = |why: &str| match detect(&start[..GLANCE_BYTES]) {
            Err(error) if matches!(error.kind, ReadErrorKind::Malformed(_)) => error,
            _ => ReadErrorKind::Malformed(format!("is no history: {why}")).nowhere(),
        };
        if is_binary(&start) {
            return Err(refused("it begins with binary data"));
        }
        if !start.contains(&b'\n') && !start.trim_ascii_start().starts_with(b"[") {
            return Err(refused(
                "it begins with a very long line of no known format",
            ));
        }
        let is_of_fields = |text: &[u8]| text.iter().any(|it| b"{[(,;|:=\t".contains(it));
        let may_be_history = |text: &[u8]| is_named && is_of_fields(text) || is_recognised(text);
        let pasted = || pasted::plain(whole_lines(&start));
        if may_be_history(&start) || pasted().is_some_and(|it| is_recognised(it.as_bytes())) {
            return Ok(self);
        }
        if let Some((file, _)) = &mut self.rest {
            let mut more = file.take(PREAMBLE_BYTES_MAX as u64);
            more.read_to_end(&mut self.bytes).map_err(unreadable)?;
        }
        let start = wrapping::peek(&self.bytes, PREAMBLE_BYTES_MAX)?;
        let is_whole = start.len().max(self.bytes.len()) < PREAMBLE_BYTES_MAX;
        match is_whole || may_be_history(whole_lines(&start)) {
            true => Ok(self),
            false => Err(ReadErrorKind::Unrecognised.nowhere()),
        }
    }
}

fn whole_lines(text: &[u8]) -> &[u8] {
    &text[..memchr::memrchr(b'\n', text).map_or(0, |end| end + 1)]
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    }

    fn screened(bytes: Vec<u8>, is_named: bool) -> Result<(), String> {
        let (path, rest) = ("file".as_ref(), None);
        let screened = Opened { path, bytes, rest }.screened(is_named, &Mapping::default());
        screened.map(drop).map_err(|error| error.kind.to_string())
    }

    #[test]
    fn a_gigabyte_of_junk_is_refused_by_its_start() {
        for (piece, why) in [
            (&b"\0"[..], "binary data"),
            (b"a", "very long line"),
            (b"a\0", "very long line"),
            (b"some words and no more\n", "no known format"),
        ] {
            let bomb = gzip(&piece.repeat((1 << 20) / piece.len())).repeat(1 << 10);
            let error = screened(bomb, true).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }

    #[test]
    fn a_long_line_or_preamble_of_a_history_passes() {
        let event = r#"{"process":0,"type":"invoke","f":"read"},"#;
        let preamble = format!("{}\n", "starting ".repeat(100)).repeat(2_000);
        for text in [
            format!("[{}", event.repeat(40_000)),
            format!("{preamble}0\t:invoke\t:read\tnil\n"),
            format!("{event}\n{}", "\0".repeat(2 << 20)),
        ] {
            assert_eq!(screened(text.into_bytes(), false), Ok(()));
        }
    }
}
