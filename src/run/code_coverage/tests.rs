use super::*;
use crate::store::code_coverage::Share;

fn subject(tool: CoverageTool, here: &Path) -> Subject {
    Subject {
        name: "db".to_owned(),
        tool,
        program: "db".into(),
        compiler: None,
        here: here.to_owned(),
        code: Vec::new(),
        built: BTreeMap::new(),
        tools: Some("/nowhere".into()),
        include: Vec::new(),
        exclude: Vec::new(),
        obstacle: None,
    }
}

#[test]
fn every_whole_file_is_read_whichever_others_are_damaged() {
    let files = Vec::from_iter(0..7);
    for damaged in 0..1u32 << files.len() {
        let is_whole = |file: &i32| damaged >> file & 1 == 0;
        let (read, left_out) = read_around_damage(&files, |some| match some.iter().all(is_whole) {
            true => Ok(some.to_vec()),
            false => Err(Failure::Refused(String::new())),
        })
        .unwrap();
        let whole = files.iter().copied().filter(is_whole);
        assert_eq!(BTreeSet::from_iter(read.concat()), whole.collect());
        assert_eq!(left_out.len() as u32, damaged.count_ones());
    }
}

#[test]
fn a_tool_that_reads_nothing_is_given_up() {
    let mut calls = 0;
    let (read, left_out) = read_around_damage(&[(); 10_000], |_| {
        calls += 1;
        Err::<(), _>(Failure::Refused(String::new()))
    })
    .unwrap();
    assert!(read.is_empty() && !left_out.is_empty());
    assert_eq!(calls, 2 * FAILURES_MAX + 1);
}

#[test]
fn counters_that_would_mislead_are_not_read() {
    let folder = tempfile::tempdir().unwrap();
    let written = |name: &str, text: &str| {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).map(|()| path).unwrap()
    };
    let (mut go, tool) = (subject(CoverageTool::Go, folder.path()), CoverageTool::Go);
    let mut files = vec![
        written("n1/covcounters.a.1.1", "at an orderly exit"),
        written("n1/process-1/tmp.covcounters.a.1.2", "torn"),
        written("n1/complaint.txt", "not atomic\n"),
    ];
    let (program, why) = ("db".to_owned(), Some("not atomic".to_owned()));
    assert_eq!(go.read(&files), Err(Gap::NoCounters { program, tool, why }));
    files.push(written("n1/process-1/covcounters.a.1.3", "whole"));
    assert!(matches!(go.read(&files), Err(Gap::MissingTool { .. })));
    let file = written("db", "").display().to_string();
    go.built.insert(file.clone(), SystemTime::UNIX_EPOCH);
    assert_eq!(go.read(&files), Err(Gap::Rebuilt { file }));
}

#[test]
fn gos_blocks_become_lines() {
    let profile = "mode: atomic\nm/a.go:3.2,3.12 1 2\nm/a.go:4.3,6.1 2 0\nm/a.go:9.2,9.9 1 0\n\
                   m/a.go:12.15,12.15 0 1\n";
    let functions = "m/a.go:3:\t*T.f\t\t33.3%\nm/a.go:9:\tg\t0.0%\nm/a.go:12:\tempty\t0.0%\n\
                     total\t\t(statements)\t25.0%\n";
    let mut coverage = CodeCoverage::default();
    coverage.add_files(go::parse(profile, functions).unwrap());
    assert_eq!(coverage.share(), Some(Share { lines: 4, ran: 1 }));
    let functions = coverage.files()["m/a.go"].functions.iter();
    let functions = Vec::from_iter(functions.map(|it| (&*it.name, it.unrun_lines)));
    assert_eq!(functions, [("T.f", None), ("g", Some(1))]);
    assert!(go::parse("m/a.go:3.2 1 2", "").is_err());
}

#[test]
fn a_negative_count_of_llvm_is_no_sign_of_a_run() {
    let report = format!("SF:a.c\nDA:1,2\nDA:2,{}\nend_of_record\n", u64::MAX);
    let mut coverage = CodeCoverage::default();
    coverage.add_files(llvm::parse(&report).unwrap());
    assert_eq!(coverage.share(), Some(Share { lines: 2, ran: 1 }));
}

#[test]
fn symbols_get_the_names_of_their_source() {
    for (symbol, name) in [
        ("_RINvCs4LtzJodz7tZ_1a5neverReEB2_", Some("a::never")),
        ("_RNvMCs4LtzJodz7tZ_1aNtB2_1S1m", Some("<a::S>::m")),
        ("_RNCNvCs4LtzJodz7tZ_1a3asy0B3_", None),
        ("log.c:append", Some("append")),
        ("i", Some("i")),
        ("_ZN4raft4Node4stepEi", Some("raft::Node::step")),
        ("a.cc:_ZZ4mainENK3$_0clEv", None),
    ] {
        assert_eq!(llvm::name(symbol).as_deref(), name, "{symbol}");
    }
}

#[test]
fn files_are_named_alike_on_every_machine() {
    let repository = tempfile::tempdir().unwrap();
    let root = repository.path().canonicalize().unwrap();
    for folder in [".git", "db/tests"] {
        fs::create_dir_all(root.join(folder)).unwrap();
    }
    fs::write(root.join("db/go.mod"), "module example.com/db // ours\n").unwrap();
    let own = root.join("db/a.rs").display().to_string();
    let dependency = "/home/me/.cargo/registry/src/index-1/raft-0.7.0/src/raft.rs";
    use CoverageTool::{Go, Llvm, Python};
    for (tool, include, path, name) in [
        (Go, None, "example.com/db/log/a.go", Some("db/log/a.go")),
        (
            Go,
            None,
            "example.com/db2/a.go",
            Some("example.com/db2/a.go"),
        ),
        (Go, None, "example.com/db/a.pb.go", None),
        (Llvm, None, &own, Some("db/a.rs")),
        (Llvm, None, dependency, None),
        (Llvm, None, "/usr/include/uv.h", None),
        (Llvm, Some("raft-*"), &own, None),
        (
            Llvm,
            Some("raft-*"),
            dependency,
            Some("raft-0.7.0/src/raft.rs"),
        ),
        (Python, None, "/env/site-packages/db/a.py", Some("db/a.py")),
    ] {
        let mut subject = subject(tool, &root.join("db/tests"));
        subject.include.extend(include.map(String::from));
        subject.exclude.push("*.pb.go".to_owned());
        assert_eq!(Names::of(&subject).shown(path).as_deref(), name, "{path}");
    }
}
