//! Takes a line out of what has stored it: Docker, a CRI runtime, journald or `go test -json`.

use std::borrow::Cow;

use super::datum::Datum;

/// Docker and `go test -json` cut only lines that are longer than this.
const PIECE_BYTES_MIN: usize = 1_000;

/// What a program has printed.
pub(super) struct Carried<'a> {
    pub text: Cow<'a, str>,
    /// Whether the line ends here.
    pub is_whole: bool,
}

/// Returns `None` if the line has no carrier. A carrier's time is left behind: it tells when the
/// line was collected, which may be long after it was written.
pub(super) fn carried(line: &str) -> Option<Carried<'_>> {
    match line.as_bytes().first()? {
        b'{' => in_json(line),
        b'0'..=b'9' => in_cri(line),
        _ => None,
    }
}

/// Reads `2026-05-04T10:00:00.5Z stdout F text`.
fn in_cri(line: &str) -> Option<Carried<'_>> {
    let mut words = line.splitn(4, ' ').skip(1);
    let (stream, tag) = (words.next()?, words.next()?);
    (matches!(stream, "stdout" | "stderr") && matches!(tag, "F" | "P")).then(|| Carried {
        text: words.next().unwrap_or_default().into(),
        is_whole: tag == "F",
    })
}

fn in_json(line: &str) -> Option<Carried<'_>> {
    // Spares almost all lines the parser.
    let signs = ["\"stream\"", "\"Action\"", "\"MESSAGE\""];
    signs.iter().find(|sign| line.contains(**sign))?;
    let object = Datum::parse(line)?;
    let text = |name| object.get(name).and_then(Datum::text);
    let piece = |text: &str| Carried {
        is_whole: text.ends_with('\n') || text.len() < PIECE_BYTES_MIN,
        text: text.to_owned().into(),
    };
    if text("stream").is_some() {
        return text("log").map(piece);
    }
    if text("Action").is_some() && text("Package").or(text("Test")).is_some() {
        return Some(piece(text("Output").unwrap_or_default()));
    }
    let text = match object.get("MESSAGE")? {
        // journald lists the bytes of a text that has colours.
        Datum::List(bytes) => {
            let bytes = bytes.iter().map(|byte| byte.word()?.parse().ok());
            String::from_utf8_lossy(&bytes.collect::<Option<Vec<u8>>>()?).into_owned()
        }
        message => message.text()?.to_owned(),
    };
    Some(Carried {
        text: text.into(),
        is_whole: true,
    })
}

/// Strips a terminal's escape sequences.
pub fn without_colours(line: &str) -> Cow<'_, str> {
    let Some((plain, rest)) = line.split_once('\u{1b}') else {
        return Cow::Borrowed(line);
    };
    let mut plain = plain.to_owned();
    for piece in rest.split('\u{1b}') {
        // A sequence such as `[32m` ends at its first letter.
        let end = piece.find(|c: char| c.is_ascii_alphabetic());
        plain.push_str(end.map_or("", |end| &piece[end + 1..]));
    }
    Cow::Owned(plain)
}
