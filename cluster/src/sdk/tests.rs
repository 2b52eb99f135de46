use super::*;

/// Plays writes, each to `START/FILE`, with a collection at each empty path. `>` empties the file
/// first. Returns the log.
fn play(writes: &[(&str, &str)]) -> String {
    let home = tempfile::tempdir().unwrap();
    let mut collector = Collector::new(home.path());
    for (path, text) in writes {
        if path.is_empty() {
            collector.collect().unwrap();
            continue;
        }
        let file = home.path().join(FOLDER).join(path.trim_start_matches('>'));
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        if path.starts_with('>') {
            fs::write(&file, "").unwrap();
        }
        let file = File::options().append(true).create(true).open(file);
        file.unwrap().write_all(text.as_bytes()).unwrap();
    }
    collector.finish().unwrap();
    assert!(!home.path().join(FOLDER).exists());
    fs::read_to_string(home.path().join(LOG)).unwrap_or_default()
}

#[test]
fn each_whole_line_arrives_once_wherever_the_writes_are_split() {
    let text = "{\"a\":{}}\n{\"b\":1}{\"c\":2}\n";
    for split in 0..=text.len() {
        let (head, tail) = text.split_at(split);
        let log = play(&[("0-1/sdk.jsonl", head), ("", ""), ("0-1/sdk.jsonl", tail)]);
        let lines = log.replace("}{", "}\n{");
        let lines = Vec::from_iter(lines.lines().filter(|it| !it.is_empty()));
        assert_eq!(
            lines,
            [r#"{"a":{}}"#, r#"{"b":1}"#, r#"{"c":2}"#],
            "{split}"
        );
    }
}

#[test]
fn starts_come_in_order_and_a_torn_end_spoils_no_other_line() {
    let log = play(&[
        ("0-9/local.jsonl", "nine\n{\"torn\":{}"),
        ("0-10/local.jsonl", "ten\n"),
        ("1-1/sdk.jsonl", "beside\n{\"whole\":1}"),
        ("0-11/sdk.jsonl", "eleven\n"),
    ]);
    assert_eq!(log, "nine\nbeside\n{\"whole\":1}\nten\neleven\n");
}

#[test]
fn a_file_that_was_emptied_is_read_again_even_if_it_has_grown() {
    let file = ">0-1/local.jsonl";
    let log = play(&[
        (file, "one\n"),
        ("", ""),
        (file, "longer\n"),
        ("", ""),
        (file, "x\n"),
    ]);
    assert_eq!(log, "one\nlonger\nx\n");
}

#[test]
fn an_endless_line_is_cut_and_holds_up_no_other() {
    let long = "x".repeat(2 * LINE_BYTES_MAX + 1);
    let log = play(&[("0-1/sdk.jsonl", &format!("{long}\nnext\n"))]);
    let lengths = Vec::from_iter(log.lines().map(str::len));
    assert_eq!(lengths, [LINE_BYTES_MAX, LINE_BYTES_MAX, 1, 4]);
}

#[test]
fn a_link_is_not_followed() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("sdk/0-1");
    fs::create_dir_all(&folder).unwrap();
    fs::write(home.path().join("private"), "text\n").unwrap();
    std::os::unix::fs::symlink("../../private", folder.join("sdk.jsonl")).unwrap();
    assert!(Collector::new(home.path()).finish().is_err());
    assert!(!home.path().join(LOG).exists());
}

#[test]
fn the_files_of_a_start_come_in_the_order_of_their_opens() {
    let log = play(&[
        ("0-1/local-10.jsonl", "ten\n"),
        ("0-1/local-9.jsonl", "nine\n"),
    ]);
    assert_eq!(log, "nine\nten\n");
}

#[test]
fn a_shared_file_is_not_trusted_with_an_sdk_that_empties_it() {
    for (file, version, is_trusted) in [
        ("local.jsonl", "0.7.2", false),
        ("local.jsonl", "0.10.0", true),
        ("local-1.jsonl", "0.7.2", true),
    ] {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("sdk/0-1");
        fs::create_dir_all(&folder).unwrap();
        let sdk = serde_json::json!({"language": {"name": "Go"}, "sdk_version": version});
        let line = format!("{{\"antithesis_sdk\":{sdk}}}\n");
        fs::write(folder.join(file), &line).unwrap();
        assert_eq!(Collector::new(home.path()).finish().is_ok(), is_trusted);
        assert_eq!(fs::read_to_string(home.path().join(LOG)).unwrap(), line);
    }
}
