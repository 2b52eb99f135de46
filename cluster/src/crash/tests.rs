use super::*;

/// Yields the status, the expectation and the output of each sample.
fn samples() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    let samples = include_str!("samples.txt").split("\n>>> ").skip(1);
    samples.map(|sample| {
        let (heading, output) = sample.split_once('\n').unwrap();
        let (status, expected) = heading.split_once(' ').unwrap();
        (status, expected, output)
    })
}

fn found(status: &str, output: &str) -> String {
    let crashes = match status.parse() {
        Ok(code) => {
            // A host sends only the report's lines, which must tell the same.
            let lines = last_report(output.lines()).map(|report| report.lines);
            Vec::from_iter(Crash::of_exit(
                code,
                &lines.unwrap_or_else(|| output.lines().map(String::from).collect()),
            ))
        }
        Err(_) => {
            let mut reader = Reader::default();
            let mut reports = Vec::from_iter(output.lines().flat_map(|line| reader.push(line, 0)));
            reports.extend(reader.finish());
            reports.into_iter().map(|report| report.crash).collect()
        }
    };
    let described = crashes
        .iter()
        .map(|crash| format!("{:?}: {crash}", crash.class));
    (described.reduce(|all, next| format!("{all} + {next}"))).unwrap_or("nothing".into())
}

#[test]
fn each_runtime_gives_its_message_and_its_own_top_frame() {
    let results = samples().map(|(status, expected, output)| (found(status, output), expected));
    let wrong = Vec::from_iter(results.filter(|(found, expected)| found != expected));
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn an_earlier_report_that_the_program_outlived_changes_nothing() {
    let log = "n1 applied an entry\n".repeat(40);
    for (.., earlier) in samples().filter(|(status, ..)| *status == "lives") {
        assert_eq!(found("1", &format!("{earlier}\n{log}")), "nothing");
        for (status, expected, output) in samples().filter(|(status, ..)| *status != "lives") {
            assert_eq!(
                found(status, &format!("{earlier}\n{log}{output}")),
                expected
            );
        }
    }
}

#[test]
fn the_depth_of_a_stack_changes_nothing() {
    let outputs = |depth| {
        let java = |method| format!("\tat kv.Log.{method}(Log.java:3)\n").repeat(depth);
        let python = "  File \"log.py\", line 3, in find\n    find()\n".repeat(depth);
        let rust = "   7: kv::find\n             at ./log.rs:3:1\n".repeat(depth);
        let overflow = format!("java.lang.StackOverflowError\n{}", java("find"));
        [
            format!("Exception in thread \"main\" {overflow}"),
            format!(
                "kv.LoadException: no log\n{}Caused by: {overflow}",
                java("load")
            ),
            format!("Traceback (most recent call last):\n{python}RecursionError: too deep\n"),
            format!("thread 'main' panicked at log.rs:3:1:\na gap\nstack backtrace:\n{rust}"),
        ]
    };
    for depth in [99, 100, 199, 1_024] {
        for (shallow, deep) in outputs(1).into_iter().zip(outputs(depth)) {
            assert_ne!(found("1", &shallow), "nothing");
            for sequel in ["", "removed from the cluster"] {
                let [shallow, deep] =
                    [&shallow, &deep].map(|output| found("1", &format!("{output}{sequel}")));
                assert_eq!(shallow, deep, "{depth}");
            }
        }
    }
}

#[test]
fn a_poisoned_lock_is_traced_to_the_panic_that_poisoned_it() {
    let panic = |line, message| format!("thread 'a' panicked at a.rs:{line}:1:\n{message}\n");
    for lines_between in [0, 1, 29, 30, 100] {
        let log = "n1 applied an entry\n".repeat(lines_between);
        let output = panic(1, "a gap") + &log + &panic(2, "PoisonError { .. }").repeat(3);
        assert_eq!(found("101", &output), "Stop: panic: a gap, at a.rs:1");
    }
}

#[test]
fn an_identity_ignores_only_what_varies_between_occurrences() {
    let identity =
        |message, frame: &str| Crash::new(message, Some(frame.into()), Class::Stop).identity();
    for (one, other) in [
        ("index [5] with length 3", "index [-1] with length 120"),
        ("open /runs/a/n1/wal: denied", "open /runs/b/n2/wal: denied"),
        ("member 8e9e05c5 of [1, 2]", "member ab12 of [1, 2, 3]"),
        ("KeyError: 'k0-3'", "KeyError: 'k12-0'"),
    ] {
        assert_eq!(identity(one, "a.go:1"), identity(other, "a.go:1"));
        assert_ne!(identity(one, "a.go:1"), identity(one, "a.go:2"));
        assert_ne!(identity(one, "a.go:1"), identity("a gap", "a.go:1"));
    }
}

#[test]
fn an_error_line_before_an_exit_is_known_without_its_time_and_numbers() {
    for (output, expected) in [
        (
            "2026/01/02 10:00:01 cannot start: no entry 17",
            Some("cannot start: no entry N"),
        ),
        (
            "7:M 31 Dec 2026 10:00:01.123 # Bad file format\nbye",
            Some("# Bad file format"),
        ),
        (
            r#"{"level":"fatal","ts":"2026-01-02T10:00:01.5Z","msg":"no log"}"#,
            Some("no log"),
        ),
        (
            "Error: the lease ended at 10:00:01",
            Some("Error: the lease ended at N"),
        ),
        ("failed to dial\nconnected\nserving\nbye", None),
        (
            "short read, aborting\noffset 0\n0 keys\n0 expired",
            Some("short read, aborting"),
        ),
    ] {
        let lines = Vec::from_iter(output.lines().map(String::from));
        let identity = Crash::last_error(&lines).map(|error| error.identity());
        assert_eq!(identity.as_deref(), expected);
    }
}

#[test]
fn a_quote_keeps_the_error_behind_a_long_exception() {
    let frames = "\tat kv.Errors.send(Errors.java:7)\n".repeat(30);
    let closing = "INFO closing\n".repeat(8);
    let log = format!("java.io.IOException: reset\n{frames}ERROR the log has a gap\n{closing}");
    let quote = quoted(&Vec::from_iter(log.lines().map(String::from)));
    assert!(
        quote.contains("| …\n  | ERROR the log has a gap\n  | …\n"),
        "{quote}"
    );
    assert_eq!(quote.lines().count(), 1 + 20 + 3);
}

#[test]
fn a_report_is_the_same_in_an_envelope() {
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    let carriers: [&dyn Fn(&str) -> String; 2] = [
        &|line| {
            format!(
                r#"{{"log":{},"stream":"stderr"}}"#,
                quoted(&format!("{line}\n"))
            )
        },
        &|line| format!("2026-05-04T10:00:00.5Z stderr F {line}"),
    ];
    for (status, expected, output) in samples().filter(|(.., output)| output.lines().count() > 5) {
        for carrier in carriers {
            let carried = Vec::from_iter(output.lines().map(carrier)).join("\n");
            assert_eq!(found(status, &carried), expected);
        }
    }
    let traceback = "Traceback (most recent call last):\n  File \"kv.py\", line 3, in load\n    x()\nKeyError: 7";
    for (field, report) in [
        ("message", "thread 'main' panicked at log.rs:3:1:\na gap"),
        ("exc_info", traceback),
        (
            "stack_trace",
            "kv.LoadException: no log\n\tat kv.Log.load(Log.java:3)",
        ),
    ] {
        let logged = format!(r#"{{"level":"ERROR","{field}":{}}}"#, quoted(report));
        assert_ne!(found("1", report), "nothing");
        assert_eq!(found("1", &logged), found("1", report));
    }
}

#[test]
fn a_report_without_an_exit_tells_what_became_of_its_thread() {
    let python = |frame, error| {
        format!("Traceback (most recent call last):\n  File \"kv.py\", line 3, in {frame}\n{error}")
    };
    let java = "java.lang.IllegalStateException: gap\n\tat kv.Log.load(Log.java:3)";
    let go = "no leader\ngoroutine 6 [running]:\nmain.put()\n\t/src/main.go:8 +0x25";
    for (log, expected) in [
        (python("_bootstrap_inner", "KeyError: 7"), Some(Fate::Died)),
        (python("<module>", "KeyError: 7"), Some(Fate::Unseen)),
        (python("<module>", "KeyboardInterrupt"), None),
        (python("reply", "KeyError: 7"), None),
        (
            format!("Exception in thread \"raft\" {java}"),
            Some(Fate::Died),
        ),
        (java.to_owned(), None),
        (format!("panic: {go}"), Some(Fate::Died)),
        (
            format!("http: panic serving a:1: {go}"),
            Some(Fate::Recovered),
        ),
        (format!("ERROR panic: {go}"), Some(Fate::Recovered)),
        (
            "thread 'a' panicked at a.rs:1:1:\ngap".to_owned(),
            Some(Fate::Unseen),
        ),
    ] {
        let mut reader = Reader::default();
        let mut reports = Vec::from_iter(log.lines().flat_map(|line| reader.push(line, 0)));
        reports.extend(reader.finish());
        assert_eq!(reports.first().map(Report::fate), expected, "{log}");
    }
}

#[test]
fn only_the_report_itself_names_an_error() {
    let stack = "\n\ngoroutine 6 [running]:\nmain.put()\n\t/src/main.go:8 +0x25";
    let python = |link| {
        format!(
            "OSError: [Errno 5] Input/output error\n\n{link}\n\nTraceback (most recent call last):\n  \
             File \"kv.py\", line 3, in <module>\n    assert error != EIO\nRuntimeError: no log"
        )
    };
    let fatal_after = |file: &str| {
        format!(
            "  File \"{file}\", line 3, in <module>\nOSError: [Errno 5]\nFatal Python error: no path"
        )
    };
    let zap = r#"{"level":"panic","msg":"no log","error":"input/output error"}"#;
    for (log, is_named) in [
        (
            format!(
                "panic: write {}: input/output error{stack}",
                "a/".repeat(200)
            ),
            true,
        ),
        (format!("{zap}\npanic: no log{stack}"), true),
        (format!("{zap}\npanic: a gap{stack}"), false),
        (
            format!("runtime: mmap: EIO\nfatal error: runtime: no heap{stack}"),
            true,
        ),
        (format!("{zap}\nfatal error: a gap{stack}"), false),
        (fatal_after("<frozen getpath>"), true),
        (fatal_after("kv.py"), false),
        (
            format!("panic: a gap{stack}\nsync: input/output error"),
            false,
        ),
        (
            python("The above exception was the direct cause of the following exception:"),
            true,
        ),
        (
            python("During handling of the above exception, another exception occurred:"),
            false,
        ),
    ] {
        let crash = Crash::of_exit(2, &last_report(log.lines()).unwrap().lines).unwrap();
        assert_eq!(crash.named().contains(&FaultError::Io), is_named, "{log}");
    }
}

#[test]
fn the_pattern_for_a_crash_matches_it_and_no_other() {
    let crashes = samples().filter_map(|(_, expected, _)| expected.split_once(": "));
    for (_, crash) in crashes {
        let pattern = regex::Regex::new(&pattern_for(crash)).unwrap();
        assert!(pattern.is_match(&crash.replace('7', "123")), "{pattern}");
        assert!(!pattern.is_match("panic: another bug, at main (a.go:1)"));
    }
}

#[test]
fn each_runtime_words_an_error_in_its_own_way() {
    for (text, expected) in [
        ("OSError: [Errno 5] Input/output error", &[Io][..]),
        ("write wal/0.wal: no space left on device", &[NoSpace]),
        ("database or disk is full", &[NoSpace]),
        ("java.lang.OutOfMemoryError: Java heap space", &[NoMemory]),
        ("storage directory is not writable", &[Io, NoSpace]),
        ("Error: EMFILE: too many open files", &[NoDescriptors]),
        (
            "libc.so.6: cannot open shared object file: Error 24",
            &[NoDescriptors],
        ),
        ("lookup n2: server misbehaving", &[NoName, Unreachable]),
        ("dial tcp: connection refused", &[Unreachable]),
        ("walpb: crc mismatch", &[Damage]),
        ("SIGBUS (bus error)", &[Io, NoSpace, Damage]),
        ("internal error: entered unreachable code", &[]),
        ("[Errno 57] in ratio error", &[]),
        ("runtime: eventfd failed with 24", &[NoDescriptors]),
        ("the test failed with 24 errors", &[]),
    ] {
        assert_eq!(Vec::from_iter(errors_in(text)), expected, "{text}");
    }
}
