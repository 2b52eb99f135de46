//! The command line guides: errors name what was typed, and the binary has the manual.

use std::fs;
use std::path::Path;

use crate::support::{Running, command, store, whitewater};

/// Asserts that each line is refused in this folder, with its text.
#[track_caller]
fn assert_refused(folder: &Path, rows: &[(&str, &str)]) {
    for (line, said) in rows {
        let mut command = command(&Vec::from_iter(line.split(' ')));
        command.current_dir(folder);
        Running::start(command).finish().expect(2).says(&[said]);
    }
}

#[test]
fn an_error_names_the_option_and_the_value_that_were_typed() {
    assert_refused(
        store().path(),
        &[
            ("run --nodes 4000", "--nodes is 4000, expected 1 to 31"),
            ("run --rate 0.1", "'--rate <N>': expected a whole number"),
            ("run --reads 100", "--reads is 100, expected 0 to 99"),
            ("run --timeout 11m", "--timeout is 11m, expected 1ms to 10m"),
            ("run --check-memory 2TiB", "--check-memory is 2097152MiB"),
            ("run --value-bytes 1M", "--value-bytes is 1000000"),
            ("run --log-limit 0", "--log-limit is 0MiB"),
            ("run --system etcd --bug stale-read", "--bug: etcd has no"),
            ("run --system-option a=b", "--system-option: raft-kv has no"),
            ("run --client-option a=b", "--client-option: "),
            ("run --election-timeout 5ms", "--election-timeout is 5ms"),
            ("campaign --clients 0", "--clients is 0"),
            ("maelstrom --bin sh --time-limit 0", "--time-limit is 0s"),
            ("maelstrom --bin sh --concurrency 1001", "--concurrency is"),
            ("maelstrom --bin sh --nodes a,a", "--nodes names a node"),
            ("maelstrom --bin sh --latency 2h", "--latency is 2h"),
        ],
    );
}

#[test]
fn a_file_of_the_wrong_kind_is_named_as_what_it_is() {
    let folder = store();
    let history = "{\"index\":0,\"time\":1,\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n";
    let definition = whitewater(&["systems", "etcd", "--print"]).expect(0).stdout;
    fs::create_dir(folder.path().join("run")).unwrap();
    for (name, text) in [
        ("night.toml", "time = '1h'\n[[cell]]\nworkload = 'kv'\n"),
        ("faults.toml", "[[schedule]]\nfault = 'kill'\n"),
        ("db.toml", &definition),
        ("h.jsonl", history),
        ("run/history.jsonl", history),
        ("run/plan.toml", "seed = 1\n[workload]\nclients = 2\n"),
        ("run/verdict.json", "{\"verdict\": \"valid\"}"),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    assert_refused(
        folder.path(),
        &[
            (
                "run --system night.toml",
                "night.toml is a campaign file, and --system takes a system's definition (hint: \
                 `whitewater campaign night.toml`)",
            ),
            ("run --plan db.toml", "is a system's definition"),
            ("run --plan run", "is a run's directory"),
            ("run --schedule run/plan.toml", "is a run's plan"),
            ("campaign db.toml", "is a system's definition"),
            ("systems faults.toml", "is a schedule of faults"),
            ("replay h.jsonl", "(hint: `whitewater check h.jsonl`)"),
            (
                "replay run/history.jsonl",
                "(hint: name its directory, run)",
            ),
            ("shrink run/verdict.json", "is a report"),
            ("check run/plan.toml", "is a run's plan"),
            ("merge run", "is a run's directory"),
            // An input of the right kind is not blamed for another mistake.
            ("run --plan run/plan.toml --nodes 0", "--nodes is 0"),
            ("campaign night.toml --nodes 0", "--nodes is 0"),
        ],
    );
}

#[test]
fn no_verdict_is_suggested_for_another() {
    let output = whitewater(&["runs", "--verdict", "failed"]).expect(2);
    assert!(!output.stderr.contains("similar"), "{output}");
    output.says(&["valid, invalid, unknown"]);
}

#[test]
fn the_binary_has_the_manual() {
    let page = include_str!("../../docs/raft.md");
    for name in ["raft", "docs/raft.md", "raft.md#3-search"] {
        assert_eq!(whitewater(&["docs", name]).expect(0).stdout, page);
    }
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    for entry in include_str!("../../docs/SUMMARY.md").split("](").skip(1) {
        let link = entry.split(')').next().unwrap();
        let page = fs::read_to_string(docs.join(link)).unwrap();
        assert_eq!(
            whitewater(&["docs", link]).stdout.lines().next(),
            page.lines().next()
        );
    }
    whitewater(&["docs"])
        .expect(0)
        .says(&["\nbuilt-in-clients B", "\npython-kv "]);
    whitewater(&["docs", "glosary"])
        .expect(2)
        .says(&["did you mean `glossary`"]);
}

/// Messages and help point to pages by their current names.
#[test]
fn every_page_that_a_message_names_exists() {
    let mut named: Vec<String> = Vec::new();
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    for folder in ["src", "faults/src", "systems", "cluster/src"] {
        for file in walkdir::WalkDir::new(root.join(folder)) {
            let text = fs::read_to_string(file.unwrap().path()).unwrap_or_default();
            let names = text.split("whitewater docs ").skip(1);
            let names = names.filter_map(|it| it.split(['`', ' ']).next());
            named.extend(names.map(str::to_owned));
        }
    }
    assert!(named.len() > 30, "{named:?}");
    let listed = whitewater(&["docs"]).expect(0).stdout;
    for name in named {
        let is_listed = listed.lines().any(|it| it.split(' ').next() == Some(&name));
        assert!(is_listed, "no page {name}");
    }
}

/// Returns the help of one option, without its line breaks.
fn help_of(subcommand: &str, option: &str) -> String {
    let help = whitewater(&[subcommand, "--help"]).expect(0).stdout;
    let (_, rest) = help.split_once(&format!("\n      {option}")).unwrap();
    let entry = rest.split("\n      --").next().unwrap();
    Vec::from_iter(entry.split_whitespace()).join(" ")
}

#[test]
fn the_help_of_disk_faults_names_every_fault_that_needs_a_disk() {
    let help = help_of("run", "--disk-faults");
    let kinds = <faults::kinds::Kind as strum::VariantArray>::VARIANTS;
    for kind in kinds.iter().filter(|kind| kind.needs_disk()) {
        assert!(help.contains(&kind.to_string()), "{kind}: {help}");
    }
}

#[test]
fn the_help_of_cause_points_to_the_list_of_causes() {
    let help = help_of("runs", "--cause");
    let (_, rest) = help.split_once("`whitewater docs ").unwrap();
    let (page, _) = rest.split_once('`').unwrap();
    whitewater(&["docs", page])
        .expect(0)
        .says(&["two-leaders", "follower-read"]);
}

#[test]
fn every_link_of_the_index_of_bugs_prints_its_page() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    let links = include_str!("../../docs/findings.md").split("](").skip(1);
    let files = links
        .filter_map(|link| link.split([')', '#']).next())
        .filter(|file| file.ends_with(".md"));
    let files = std::collections::BTreeSet::from_iter(files);
    assert!(files.len() > 5, "{files:?}");
    for file in files {
        assert_eq!(
            whitewater(&["docs", file]).stdout,
            fs::read_to_string(docs.join(file)).unwrap()
        );
    }
}

#[test]
fn every_command_that_repeats_takes_runs_and_its_released_option() {
    for (command, released) in [
        ("run", "--test-count"),
        ("maelstrom", "--test-count"),
        ("replay", "--times"),
        ("explain", "--times"),
        ("shrink", "--times"),
        ("bisect", "--times"),
    ] {
        let [new, old] =
            ["--runs", released].map(|option| whitewater(&[command, option, "0"]).expect(2).stderr);
        assert!(new == old && new.contains("'0'"), "{new}{old}");
    }
}

#[test]
fn init_takes_a_transport_as_the_client() {
    let [expected, spaced, joined] =
        ["--transport grpc", "--client grpc", "--client=grpc"].map(|options| {
            let folder = tempfile::tempdir().unwrap();
            let mut args = vec!["init", "mine", "--dir", folder.path().to_str().unwrap()];
            args.extend(options.split(' '));
            whitewater(&args).expect(0);
            fs::read_to_string(folder.path().join("mine.toml"))
                .unwrap()
                .replace(args[3], "")
        });
    assert!(expected.contains("grpc") && spaced == expected && joined == expected);
}
