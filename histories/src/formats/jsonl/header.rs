//! The header line, which identifies the format and describes the run.

use serde::de::DeserializeOwned;

use super::{VERSION, write_member};
use crate::formats::error::ReadErrorKind;
use crate::history::{FailedCas, Header, RunInfo};
use crate::json;
use crate::typed::from_value;
use crate::value::Value;

/// The value of the header's `format` field.
const FORMAT: &str = "whitewater-history";

/// The `failed_cas` value for [`FailedCas::Observed`].
const OBSERVED: &str = "observed";

/// Returns true if a file begins with our header, in any layout or in a binary frame.
pub(crate) fn has_header(beginning: &[u8]) -> bool {
    const BYTES_MAX: usize = 4_096;
    let mut words = beginning[..beginning.len().min(BYTES_MAX)].split(|byte| *byte == b'"');
    words.any(|word| word == FORMAT.as_bytes())
}

/// Reads a first line that has a `format`.
pub(crate) fn read_header(header: &Value) -> Result<(Header, FailedCas), ReadErrorKind> {
    let malformed = |name: &str, wanted: &str, found: Option<&Value>| {
        let found = found.map_or_else(|| "none".to_owned(), Value::to_string);
        ReadErrorKind::Malformed(format!("expected {name:?} to be {wanted}, found {found}"))
    };
    let format = header.get("format");
    if format.and_then(Value::as_text) != Some(FORMAT) {
        return Err(malformed("format", &format!("{FORMAT:?}"), format));
    }
    let version = header.get("version");
    match version.and_then(Value::as_u64) {
        Some(VERSION) => {}
        Some(other) if other > VERSION => {
            return Err(ReadErrorKind::Version {
                found: other.to_string(),
            });
        }
        _ => return Err(malformed("version", &VERSION.to_string(), version)),
    }
    let failed_cas = match header.get("failed_cas") {
        None => FailedCas::NoEffect,
        Some(Value::Text(word)) if **word == *OBSERVED => FailedCas::Observed,
        other => return Err(malformed("failed_cas", &format!("{OBSERVED:?}"), other)),
    };
    let run = match header.get("run") {
        None | Some(Value::Nil) => None,
        Some(run @ Value::Map(_)) => Some(read_run(run).map_err(|name| {
            let wanted = match name {
                "nodes" | "faults" => "a list of strings",
                "clients" | "seed" => "a number that is not negative",
                _ => "a string",
            };
            malformed(name, wanted, run.get(name))
        })?),
        other => return Err(malformed("run", "an object", other)),
    };
    Ok((Header { run }, failed_cas))
}

/// Parses the `run` object, or returns the field that is wrong. A missing one is empty or zero.
fn read_run(run: &Value) -> Result<RunInfo, &'static str> {
    fn field<T: DeserializeOwned + Default>(
        run: &Value,
        name: &'static str,
    ) -> Result<T, &'static str> {
        run.get(name)
            .map_or(Some(T::default()), from_value)
            .ok_or(name)
    }
    // A large seed is kept as text.
    let number = |name| run.get(name).map_or(Some(0), Value::as_u64).ok_or(name);
    Ok(RunInfo {
        system: field(run, "system")?,
        workload: field(run, "workload")?,
        model: field(run, "model")?,
        nodes: field(run, "nodes")?,
        clients: number("clients")?,
        faults: field(run, "faults")?,
        seed: number("seed")?,
    })
}

/// Writes the first line.
pub(crate) fn write_header(header: &Header, failed_cas: FailedCas, out: &mut Vec<u8>) {
    out.extend_from_slice(b"{\"format\":");
    json::write(FORMAT, out);
    write_member("version", &VERSION, out);
    if failed_cas == FailedCas::Observed {
        write_member("failed_cas", OBSERVED, out);
    }
    if let Some(run) = &header.run {
        write_member("run", run, out);
    }
    out.extend_from_slice(b"}\n");
}
