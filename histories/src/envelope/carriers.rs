//! Takes a line out of what has stored it: Docker, a CRI runtime, journald or `go test -json`.

use std::borrow::Cow;

use super::datum::Datum;
use super::moment::Moment;

/// Docker and `go test -json` cut only lines that are longer than this.
const PIECE_BYTES_MIN: usize = 1_000;

/// What a program has printed.
#[derive(Default)]
pub(super) struct Carried {
    /// `None` if the carrier has withheld it.
    pub text: Option<String>,
    /// Whether the line goes on in the next of the same writer.
    pub is_piece: bool,
    /// The stream, process or package. The lines of two writers are collected independently.
    pub writer: String,
    /// When it was collected, which may be long after it was written.
    pub time: Option<String>,
    /// Set for `go test`, with the name of the test or nothing.
    pub test: Option<String>,
}

/// Returns `None` if the line has no carrier.
pub(super) fn carried(line: &str) -> Option<Carried> {
    match line.as_bytes().first()? {
        b'{' => in_json(line),
        // A CI job puts its time before each line.
        b'0'..=b'9' => in_cri(line).or_else(|| {
            let (time, rest) = line
                .split_once(' ')
                .filter(|(_, rest)| rest.starts_with('{'))?;
            in_json(rest).filter(|_| Moment::parse(time).is_some())
        }),
        _ => None,
    }
}

/// Reads `2026-05-04T10:00:00.5Z stdout F text`.
fn in_cri(line: &str) -> Option<Carried> {
    let mut words = line.splitn(4, ' ');
    let (time, stream, tag) = (words.next()?, words.next()?, words.next()?);
    (matches!(stream, "stdout" | "stderr") && matches!(tag, "F" | "P")).then(|| Carried {
        text: Some(words.next().unwrap_or_default().to_owned()),
        is_piece: tag == "P",
        writer: stream.to_owned(),
        time: Some(time.to_owned()),
        test: None,
    })
}

fn in_json(line: &str) -> Option<Carried> {
    // Spares almost all lines the parser.
    let signs = ["\"stream\"", "\"Action\"", "\"MESSAGE\""];
    signs.iter().find(|sign| line.contains(**sign))?;
    let object = Datum::parse(line)?;
    let text = |name| Some(object.get(name)?.text()?.to_owned());
    let piece = |piece: String, writer: Option<String>, test| Carried {
        is_piece: !piece.ends_with('\n') && piece.len() >= PIECE_BYTES_MIN,
        text: Some(piece),
        writer: writer.unwrap_or_default(),
        time: text("time"),
        test,
    };
    if let stream @ Some(_) = text("stream") {
        return Some(piece(text("log")?, stream, None));
    }
    if text("Action").is_some() && text("Package").or(text("Test")).is_some() {
        let [output, test] = ["Output", "Test"].map(|name| text(name).unwrap_or_default());
        return Some(piece(output, text("Package"), Some(test)));
    }
    let message = match object.get("MESSAGE")? {
        // journald lists the bytes of a text that has colours.
        Datum::List(bytes) => {
            let bytes = bytes.iter().map(|byte| byte.word()?.parse().ok());
            let bytes = bytes.collect::<Option<Vec<u8>>>();
            bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
        }
        // Without `--all`, journalctl gives this for a long text.
        Datum::Null => None,
        message => Some(message.text()?.to_owned()),
    };
    Some(Carried {
        text: message.filter(|_| object.get("N_DROPPED").is_none()),
        is_piece: text("_LINE_BREAK").is_some_and(|cause| cause == "line-max"),
        writer: String::from_iter(["_HOSTNAME", "_PID"].into_iter().filter_map(text)),
        time: text("__REALTIME_TIMESTAMP"),
        test: None,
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
