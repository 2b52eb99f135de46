//! Says which change has overtaken which on the way to the disk.

use faults::evidence::{FileChange, NameChange, Reordered};

use crate::units::amount;

/// For example: the write at offset 0 of `db` reached the disk; the earlier write of 4,096 bytes at offset
/// 819,200 did not; no sync lay between them.
pub(super) fn sentence(reordered: &Reordered) -> String {
    let kept = reordered.kept.as_ref();
    let earlier = kept.map_or("", |_| "earlier ");
    let named = kept.and_then(file_of);
    let lost = (reordered.lost.iter()).map(|change| phrase(change, earlier, named));
    let others = (reordered.others > 0).then(|| amount(reordered.others, "other change"));
    let lost = Vec::from_iter(lost.chain(others)).join(" and ");
    let kept = match kept {
        None => return format!("{lost} did not reach the disk"),
        Some(FileChange::Write { path, offset, .. }) => {
            format!("the write at offset {} of `{path}`", with_commas(*offset))
        }
        Some(other) => phrase(other, "", None),
    };
    let sync = match reordered.has_later_sync {
        true => "no sync covered what was lost",
        false => "no sync lay between them",
    };
    format!("{kept} reached the disk; {lost} did not; {sync}")
}

fn file_of(change: &FileChange) -> Option<&str> {
    match change {
        FileChange::Write { path, .. } | FileChange::Length { path, .. } => Some(path),
        _ => None,
    }
}

/// Leaves out the path of the file that is already `named`.
fn phrase(change: &FileChange, earlier: &str, named: Option<&str>) -> String {
    let at = |offset: &u64, path: &str| match named == Some(path) {
        true => format!("at offset {}", with_commas(*offset)),
        false => format!("at offset {} of `{path}`", with_commas(*offset)),
    };
    match change {
        FileChange::Write {
            path,
            offset,
            bytes,
        } => format!(
            "the {earlier}write of {} {}",
            size(*bytes),
            at(offset, path)
        ),
        FileChange::Part {
            path,
            offset,
            bytes,
            write_offset,
        } => format!(
            "a part of the {earlier}write {} ({}, from offset {})",
            at(write_offset, path),
            size(*bytes),
            with_commas(*offset)
        ),
        FileChange::Length { path, bytes } => {
            format!("the {earlier}resizing of `{path}` to {}", size(*bytes))
        }
        FileChange::Name(NameChange::Create(path)) => format!("the {earlier}creation of `{path}`"),
        FileChange::Name(NameChange::Remove(path)) => format!("the {earlier}removal of `{path}`"),
        FileChange::Name(NameChange::Rename { from, to }) => {
            format!("the {earlier}rename of `{from}` to `{to}`")
        }
    }
}

fn size(bytes: u64) -> String {
    match bytes {
        1 => "1 byte".to_owned(),
        _ => format!("{} bytes", with_commas(bytes)),
    }
}

fn with_commas(number: u64) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{},{:03}", with_commas(number / 1_000), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_change_is_named() {
        let header = r#"{"write": {"path": "db", "offset": 0, "bytes": 8}}"#;
        let record = r#"{"write": {"path": "db", "offset": 819200, "bytes": 4096}}"#;
        let part =
            r#"{"part": {"path": "db", "offset": 1024, "bytes": 512, "write_offset": 1000}}"#;
        let length = r#"{"length": {"path": "db", "bytes": 1000001}}"#;
        let rename = r#"{"name": "rename a to b"}"#;
        for (evidence, expected) in [
            (
                format!(r#""lost": [{record}], "kept": {header}"#),
                "the write at offset 0 of `db` reached the disk; the earlier write of 4,096 bytes at offset 819,200 did not; \
                 no sync lay between them",
            ),
            (
                format!(
                    r#""lost": [{header}], "others": 2, "kept": {rename}, "has_later_sync": true"#
                ),
                "the rename of `a` to `b` reached the disk; the earlier write of 8 bytes at offset 0 of `db` and 2 other changes \
                 did not; no sync covered what was lost",
            ),
            (
                format!(r#""lost": [{rename}], "kept": {length}"#),
                "the resizing of `db` to 1,000,001 bytes reached the disk; the earlier rename of `a` to `b` did not; \
                 no sync lay between them",
            ),
            (
                format!(r#""lost": [{part}]"#),
                "a part of the write at offset 1,000 of `db` (512 bytes, from offset 1,024) did not reach the disk",
            ),
        ] {
            let stored = serde_json::from_str(&format!("{{{evidence}}}")).unwrap();
            assert_eq!(sentence(&histories::from_value(&stored).unwrap()), expected);
        }
    }
}
