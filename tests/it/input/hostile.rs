//! Foreign text stays text in every output, and input of any size meets a limit.

use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

use serde_json::json;

use super::{NIGHT, sh};
use crate::support::{Output, cluster_lock, store};

/// Runs `whitewater` with 500 MB of address space, and requires a short answer.
#[track_caller]
fn confined(folder: &Path, args: &str) -> Output {
    let output = sh(folder, &format!("ulimit -v 500000; whitewater {args}"));
    let bytes = output.stdout.len() + output.stderr.len();
    assert!(bytes < 20_000, "{args} printed {bytes} bytes");
    output
}

#[test]
fn no_field_of_a_history_becomes_a_command_to_the_ci_system() {
    let store = store();
    let wrapped = "::error title=a::b ".repeat(20);
    for forged in [
        "a\n::error::b\n",
        "a\n  ::error::b",
        "a\r::error::b",
        "::error::b",
        "##[error]b",
        &wrapped,
    ] {
        let (append, read) = (json!([["append", forged, 1]]), json!([["r", forged, []]]));
        for (options, [first, second], [written, found]) in [
            (
                "--workload list-append --consistency-model strict-serializable",
                ["txn", "txn"],
                [append, read],
            ),
            (
                "--model register",
                ["write", "read"],
                [json!(1), json!(forged)],
            ),
            ("--model register", [forged, "read"], [json!(1), json!(1)]),
        ] {
            let events = [(first, &written), (second, &found)].map(|(f, value)| {
                ["invoke", "ok"].map(|end| {
                    json!({ "process": 0, "type": end, "f": f, "value": value, "node": forged, "error": forged }).to_string() + "\n"
                })
            });
            fs::write(store.path().join("h.jsonl"), events.concat().concat()).unwrap();
            for json in ["", "--json"] {
                let output = sh(
                    store.path(),
                    &format!("whitewater check h.jsonl {options} {json}"),
                );
                let said = format!("{}\n{}", output.stdout, output.stderr);
                let is_command =
                    |line: &str| line.trim_start().starts_with("::") || line.contains("##[");
                assert!(
                    said.contains("error") && !said.split(['\n', '\r']).any(is_command),
                    "{output}"
                );
            }
        }
    }
}

#[test]
fn a_log_can_neither_break_the_xml_nor_give_commands() {
    let (_lock, store) = (cluster_lock(), store());
    let node = "#!/bin/sh\necho 'bad \u{fffe}\u{ffff}\u{1} end\n::error::forged' >&2; exit 3";
    fs::write(store.path().join("source"), node).unwrap();
    let options = "--binary ./node --nodes 1 --faults none";
    let line = format!(
        "install source node; whitewater run {options} || whitewater campaign {options} --runs 1 --fixed --junit j.xml"
    );
    let output = sh(store.path(), &line).expect(4).says(&["forged"]);
    let mut lines = output.stdout.lines().chain(output.stderr.lines());
    assert!(
        !lines.any(|it| it.trim_start().starts_with("::")),
        "{output}"
    );
    let xml = fs::read_to_string(store.path().join("j.xml")).unwrap();
    assert!(
        xml.contains("bad ") && !xml.contains(['\u{fffe}', '\u{ffff}', '\u{1}']),
        "{xml}"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn an_error_repeats_only_the_ends_of_a_field() {
    let (store, long) = (store(), "x".repeat(1_000_000));
    for (name, text, args) in [
        (
            "h.jsonl",
            format!(r#"{{"process":0,"type":"{long}","f":"read"}}"#),
            "check h.jsonl --model register",
        ),
        (
            "h.edn",
            format!("{{:process 0 :type :invoke :f :{long}}}"),
            "check h.edn --model register",
        ),
        (
            "campaign.json",
            format!(r#"{{"exit":"{long}"}}"#),
            "merge .",
        ),
        ("plan.toml", format!("{long} = 1"), "replay plan.toml"),
        (
            "plan.toml",
            format!("{}a = 1", "a.".repeat(400_000)),
            "replay plan.toml",
        ),
        (
            "plan.toml",
            format!("system.bugs = ['{long}']"),
            "replay plan.toml",
        ),
        (
            "plan.toml",
            format!("faults.kinds.{long} = 1"),
            "replay plan.toml",
        ),
        ("c.toml", format!("{long} = 1"), "campaign c.toml"),
        ("s.toml", format!("{long} = 1"), "systems s.toml"),
    ] {
        fs::write(store.path().join(name), text).unwrap();
        confined(store.path(), args).expect(2).says(&[name]);
    }
    fs::write(
        store.path().join("plan.toml"),
        format!("seed = 1\n{} = 1", long.repeat(20)),
    )
    .unwrap();
    confined(store.path(), "replay plan.toml")
        .expect(2)
        .says(&["plan.toml:2:", "1 MiB"]);
}

/// Writes a `.tar.gz` of entries of zeros, with their sizes in MiB.
fn zeros(file: &Path, entries: &[(&str, tar::EntryType, u64)]) {
    let packed = |bytes: &[u8]| {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        gzip.write_all(bytes).unwrap();
        gzip.finish().unwrap()
    };
    let (mut file, mebibyte) = (File::create(file).unwrap(), packed(&vec![0; 1 << 20]));
    for &(name, kind, mib) in entries {
        let mut header = tar::Header::new_gnu();
        header.set_path(name).unwrap();
        header.set_entry_type(kind);
        header.set_size(mib << 20);
        header.set_cksum();
        file.write_all(&packed(header.as_bytes())).unwrap();
        file.write_all(&mebibyte.repeat(mib as usize)).unwrap();
    }
}

#[test]
fn an_archive_unpacks_only_to_a_limit() {
    let store = store();
    let here = store.path();
    sh(here, NIGHT).expect(0);
    for (kind, why) in [
        (tar::EntryType::Regular, "100 times its size"),
        (tar::EntryType::GNULongName, "limit of 1 MiB"),
        (tar::EntryType::Symlink, "limit of 1 MiB"),
    ] {
        zeros(&here.join("bomb.tgz"), &[("zeros", kind, 2_048)]);
        sh(here, "tar cf wrapped.tar bomb.tgz").expect(0);
        for name in ["bomb.tgz", "wrapped.tar"] {
            confined(here, &format!("merge night {name}"))
                .expect(4)
                .says(&["bomb.tgz", why]);
        }
    }
}
