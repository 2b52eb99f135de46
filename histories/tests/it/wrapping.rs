//! Tests compressed histories and other text encodings.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use histories::Format;

use crate::read;

const EDN: &str = "{:process 0, :type :invoke, :f :write, :value \"käse\"}\n\
                   {:process 0, :type :ok, :f :write, :value \"käse\"}\n";

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

fn utf32(text: &str, bytes: fn(u32) -> [u8; 4]) -> Vec<u8> {
    text.chars().map(u32::from).flat_map(bytes).collect()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder
        .write_all(bytes)
        .expect("writing to memory succeeds");
    encoder.finish().expect("writing to memory succeeds")
}

/// Every wrapping gives the same history, from a file and from memory.
#[test]
fn wrappings_are_removed() {
    let expected = read(EDN, None).expect("EDN");
    let marked = format!("\u{feff}{EDN}");
    let wrapped = [
        marked.as_bytes().to_vec(),
        utf16(&marked, u16::to_le_bytes),
        utf16(&marked, u16::to_be_bytes),
        EDN.replacen('\n', "\r", 1).into_bytes(),
        gzip(EDN.as_bytes()),
        gzip(&utf16(&marked, u16::to_le_bytes)),
        // Concatenated gzip members.
        [gzip(&EDN.as_bytes()[..60]), gzip(&EDN.as_bytes()[60..])].concat(),
    ];
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("history");
    for bytes in wrapped {
        for format in [None, Some(Format::Edn)] {
            assert_eq!(histories::read("h", &bytes, format).expect("EDN"), expected);
            std::fs::write(&path, &bytes).expect("writable");
            assert_eq!(histories::read_file(&path, format).expect("EDN"), expected);
        }
    }
}

#[test]
fn other_encodings_are_refused_with_the_cause() {
    let marked = format!("\u{feff}{EDN}");
    for bytes in [
        utf16(EDN, u16::to_le_bytes),
        utf16(EDN, u16::to_be_bytes),
        utf32(&marked, u32::to_le_bytes),
        utf32(&marked, u32::to_be_bytes),
        utf32(EDN, u32::to_le_bytes),
        b"op,value,call,return\nput,k\xe4se,1,2\nget,k\xf6se,3,4\n".to_vec(),
        b"op,call,return,value\nput,1,2,caf\xe9".to_vec(),
    ] {
        let error = histories::read("h", &bytes, None)
            .expect_err("no text")
            .to_string();
        assert!(
            error.contains("expected UTF-8 text") && error.contains("iconv"),
            "{error}"
        );
    }
}

#[test]
fn a_gigabyte_of_junk_is_refused_by_its_start() {
    for (piece, why) in [
        (&b"\0"[..], "expected UTF-8"),
        (b"text\x01\x02", "binary data"),
        (b"a", "very long line"),
        (b"some words and no more\n", "no known format"),
    ] {
        let bomb = gzip(&piece.repeat((1 << 20) / piece.len())).repeat(1 << 10);
        let error = histories::read("h", &bomb, Some(Format::Edn))
            .unwrap_err()
            .to_string();
        assert!(error.contains(why), "{error}");
    }
}

#[test]
fn a_long_line_or_preamble_of_a_history_passes() {
    let events =
        r#"{"process":0,"type":"invoke","f":"read"},{"process":0,"type":"ok","f":"read"},"#;
    let preamble = format!("{}\n", "starting ".repeat(100)).repeat(2_000);
    for (text, count) in [
        (format!("[{}]", events.repeat(20_000)), 40_000),
        (format!("{preamble}0\t:invoke\t:read\tnil\n"), 1),
    ] {
        assert_eq!(read(&text, None).unwrap().events.len(), count);
    }
}

#[test]
fn unsupported_and_damaged_wrappings_are_reported() {
    let mut tar = vec![b'x'; 512];
    tar[257..262].copy_from_slice(b"ustar");
    let rows: [(&[u8], &str); 7] = [
        (
            b"\x28\xb5\x2f\xfd\0",
            "is compressed (hint: zstd -dc FILE |",
        ),
        (b"PK\x03\x04\0", "is compressed (hint: unzip -p FILE |"),
        (b"JEPSEN\0\0\0\x01", "hint: name the history.edn"),
        (&tar, "is compressed (hint: tar -xOf FILE PATH |"),
        (&gzip(EDN.as_bytes())[..30], "is compressed, and damaged"),
        (b"{:f \"k\xe4se\"}", "iconv -f WINDOWS-1252"),
        (b"\xff\xfe{\0:\0\0", "expected UTF-8 text"),
    ];
    for (bytes, words) in rows {
        let error = histories::read("h", bytes, None)
            .expect_err(words)
            .to_string();
        assert!(error.contains(words), "{error}");
    }
}
