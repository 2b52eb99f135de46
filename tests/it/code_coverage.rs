//! Code coverage, with the languages' real tools.
//!
//! The program of each language in `code_coverage/` runs `first` only in a process that is killed,
//! `again` only after that, and never `large` and `small`.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};
use skips::{Lacks, skip};
use tempfile::TempDir;

use crate::support::ssh_hosts::Lab;
use crate::support::{
    Output, Running, cluster_lock, command, has_namespaces, only_run, read_json, store, text,
    there_is,
};

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/code_coverage");
const LCOV: &str = "code-coverage.lcov";
const CLANG: &str = "clang-22";
const RELOCATION: &str = "-runtime-counter-relocation";
const QUIET: &str = "--faults none --time 500ms";

const DEFINITION: &str = r#"
name = "tiny"
nodes = 1
ports.client = 7000
ready.limit_ms = 60000

[[beside]]
command = ["python3", "SOURCES/register.py", "{node.ip}", "{port.client}", "{folder}", "{data}"]

[client.lines.operations.read]
send = "GET {key}"
answers = [{ matches = '^\d+$', ok = "body" }, { matches = '^nil$', ok = "nil" }]

[client.lines.operations.write]
send = "SET {key} {value}"
answers = [{ matches = '^\d+$', ok = "nil" }]
"#;

const FAULTS: &str = r#"
[[schedule]]
when = "3 ok writes"
fault = "FIRST"
for = "100ms"

[[schedule]]
when = ["3 ok writes", "30 ok writes"]
fault = "pause"
for = "100ms"
ends_run = true
"#;

/// A folder with a program and its definition.
struct Project(TempDir);

impl Project {
    /// `writes` says whether counters are written at intervals, so that the start must wait for them.
    fn new(program: &str, args: &[&str], writes: bool, table: &str) -> Self {
        let project = Project(store());
        let (args, writes) = (
            json!([args, &["{folder}"]].concat()),
            ["no", "yes"][writes as usize],
        );
        let head = format!(
            "program.candidates = [{program:?}]\nnode.args = {args}\nnode.env.WRITES = {writes:?}\n\
             code_coverage = {{ {table} }}\n"
        );
        let definition = (head + DEFINITION).replace("SOURCES", SOURCES);
        fs::write(project.path("tiny.toml"), definition).unwrap();
        project
    }

    fn of_go(mode: &str, writes: bool) -> Option<Self> {
        let project = Project::new("{here}/node", &[], writes, "");
        let (program, mode) = (project.path("node"), format!("-covermode={mode}"));
        let flags = [
            "build",
            "-cover",
            &mode,
            "-buildvcs=false",
            "-o",
            text(&program),
        ];
        there_is("go", "version").then(|| build("go", &flags))?;
        Some(project)
    }

    fn of_c(flags: &[&str], table: &str) -> Option<Self> {
        let project = Project::new("{here}/node", &[], false, table);
        let program = project.path("node");
        let usual = [
            "-std=gnu23",
            "-fprofile-instr-generate",
            "-fcoverage-mapping",
        ];
        let flags = [&usual, flags, &["c/node.c", "-o", text(&program)]].concat();
        there_is(CLANG, "--version").then(|| build(CLANG, &flags))?;
        Some(project)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn whitewater(&self, line: &str) -> Output {
        let mut command = command(&Vec::from_iter(line.split_whitespace()));
        command.current_dir(&self.0);
        Running::start(command).finish()
    }

    /// Makes a run, which must be valid whatever becomes of its code coverage.
    fn run(&self, options: &str) -> (Output, PathBuf) {
        let (_lock, store) = (cluster_lock(), self.path("runs"));
        let _ = fs::remove_dir_all(&store);
        let line = format!("run --system tiny.toml --rate 300 --seed 1 --store runs {options}");
        (self.whitewater(&line).expect(0), only_run(&store))
    }

    /// Checks a run with a fault that ends the first process. Returns its code coverage.
    fn survives(&self, fault: &str, source: &str) -> Value {
        fs::write(self.path("faults.toml"), FAULTS.replace("FIRST", fault)).unwrap();
        let (output, run) = self.run("--schedule faults.toml --time 2m");
        let mut verdict = read_json(&run.join("verdict.json"));
        crate::schema::assert_documented(&verdict);
        let coverage = verdict["run"]["code_coverage"].take();
        assert_eq!(coverage["gaps"], Value::Null, "{output}");
        assert_eq!(unrun(&coverage), ["large", "small"], "{coverage}");
        let lcov = fs::read_to_string(run.join(LCOV)).unwrap();
        let source = fs::read_to_string(Path::new(SOURCES).join(source)).unwrap();
        for (number, line) in (1..).zip(source.lines().map(str::trim)) {
            let is_result =
                line.starts_with("return \"") || line.starts_with('"') && line.len() == 7;
            if is_result || line.contains("\"never") {
                let record = format!("\nDA:{number},{}\n", u8::from(is_result));
                assert!(lcov.contains(&record), "{line}: {lcov}");
            }
        }
        let page = fs::read_to_string(run.join("report.html")).unwrap();
        assert!(page.contains("The largest functions that never ran"));
        assert!(!run.join("counters").exists());
        output.says(&["code coverage: "]);
        coverage
    }

    /// Checks that a run says why it has no code coverage, and gives no figure.
    fn lacks(&self, options: &str, why: &str) {
        let (output, run) = self.run(options);
        let output = output.says(&["code coverage was not measured: ", why]);
        assert!(!output.stdout.contains("code coverage: ") && !run.join(LCOV).exists());
        let page = fs::read_to_string(run.join("report.html")).unwrap();
        assert!(page.contains("code coverage was not measured"));
    }
}

fn build(tool: &str, args: &[&str]) {
    let built = Command::new(tool).args(args).current_dir(SOURCES).output();
    assert!(built.as_ref().unwrap().status.success(), "{built:?}");
}

/// Returns the last word of the name of each function that never ran, the largest first.
fn unrun(coverage: &Value) -> Vec<&str> {
    let files = coverage["files"].as_object().unwrap().values();
    let mut all = Vec::from_iter(files.flat_map(|it| it["functions"].as_array().unwrap()));
    all.retain(|it| it["unrun_lines"].is_u64());
    all.sort_by_key(|it| std::cmp::Reverse(it["unrun_lines"].as_u64()));
    let names = all.iter().map(|it| it["name"].as_str().unwrap());
    Vec::from_iter(names.filter_map(|it| it.rsplit([':', '.']).next()))
}

#[test]
#[ignore = "slow, in CI"]
fn gos_counters_survive_a_kill() {
    if let Some(project) = Project::of_go("atomic", true) {
        project.survives("kill", "node.go");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn go_without_atomic_counters_is_told_so() {
    if let Some(project) = Project::of_go("set", false) {
        project.lacks(QUIET, "build with `-cover -covermode=atomic`");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn rusts_counters_survive_a_kill() {
    let libraries = Command::new("rustc").arg("--print=target-libdir").output();
    let libraries = String::from_utf8(libraries.unwrap().stdout).unwrap();
    if !Path::new(libraries.trim()).join("../bin/llvm-cov").exists() {
        return skip(Lacks::RustsLlvmTools, "rustup component add llvm-tools");
    }
    let project = Project::new("{here}/node", &[], false, "");
    let (program, relocation) = (project.path("node"), format!("-Cllvm-args={RELOCATION}"));
    let flags = ["--edition=2024", "-Cinstrument-coverage", &relocation];
    build(
        "rustc",
        &[&flags[..], &["node.rs", "-o", text(&program)]].concat(),
    );
    project.survives("kill", "node.rs");
}

#[test]
#[ignore = "slow, in CI"]
fn clangs_counters_survive_a_power_loss() {
    if let Some(project) = Project::of_c(&["-mllvm", RELOCATION], "")
        && has_namespaces()
    {
        project.survives("power-loss", "c/node.c");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn jacocos_counters_survive_a_kill() {
    if !there_is("javac", "--version") || !there_is("mvn", "--version") {
        return;
    }
    let adapter = concat!(env!("CARGO_MANIFEST_DIR"), "/adapters/jacoco");
    build(
        "mvn",
        &["--batch-mode", "--quiet", "--file", adapter, "package"],
    );
    let table = format!(r#"tool = "jacoco", code = ["classes"], tools = "{adapter}/target""#);
    let args = ["-XX:TieredStopAtLevel=1", "-cp", "{here}/classes", "Node"];
    let project = Project::new("java", &args, true, &table);
    build(
        "javac",
        &["-d", text(&project.path("classes")), "Node.java"],
    );
    project.survives("kill", "Node.java");
}

#[test]
#[ignore = "slow, in CI"]
fn coverage_pys_lines_survive_a_kill_and_a_fork() {
    let found = Command::new("python3")
        .args(["-c", "import coverage"])
        .output();
    if !found.is_ok_and(|it| it.status.success()) {
        return skip(Lacks::Program, "python3 lacks the package coverage");
    }
    let table = r#"tool = "coverage.py", code = ["node"]"#;
    let script = "import sys; sys.dont_write_bytecode = True; \
                  sys.path += ['SOURCES', '{here}/node']; import decoy, node";
    let project = Project::new("python3", &["-c", script], true, table);
    // A folder with the module's name is not the module.
    fs::create_dir(project.path("node")).unwrap();
    fs::write(project.path("node/decoy.py"), "def decoy():\n    pass\n").unwrap();
    project.survives("kill", "node.py");
}

#[test]
#[ignore = "slow, in CI"]
fn what_keeps_code_from_being_measured_is_said_and_changes_no_verdict() {
    let relocation = ["-mllvm", RELOCATION];
    for (flags, table, why) in [
        (&[][..], "", "no node of tiny wrote counters"),
        (
            &relocation,
            r#"tools = "/nowhere""#,
            "there is no /nowhere/llvm-profdata",
        ),
        (
            &relocation,
            r#"include = ["other/*"]"#,
            "none of the selected files",
        ),
        (
            &relocation,
            r#"tool = "jacoco", code = ["x"], tools = "/no""#,
            "/no/whitewater-jacoco.jar",
        ),
    ] {
        if let Some(project) = Project::of_c(flags, table) {
            project.lacks(QUIET, why);
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
#[cfg(target_arch = "x86_64")]
fn a_deterministic_run_says_that_it_measures_nothing() {
    if let Some(project) = Project::of_c(&["-mllvm", RELOCATION], "")
        && has_namespaces()
    {
        let why = "a deterministic run writes no counters";
        project.lacks(&format!("{QUIET} --deterministic"), why);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_run_on_hosts_says_that_it_measures_nothing() {
    let (_lock, Some(lab)) = (cluster_lock(), Lab::new(1)) else {
        return;
    };
    let script = r#"touch "$0/first"; exec sleep 3600"#;
    let project = Project::new("sh", &["-c", script], false, r#"tool = "go""#);
    let [system, store] = ["tiny.toml", "runs"].map(|it| project.path(it));
    let mut args = vec!["run", "--hosts", "h1", "--rate", "300"];
    args.extend(["--system", text(&system), "--store", text(&store)]);
    args.extend(QUIET.split(' '));
    let said = ["code coverage was not measured: it needs local nodes"];
    lab.whitewater(&args).expect(0).says(&said);
}

#[test]
#[ignore = "slow, in CI"]
fn a_torn_file_spoils_no_other() {
    let Some(project) = Project::of_c(&["-mllvm", RELOCATION], "") else {
        return;
    };
    let tear = r#"
[[beside]]
command = ["sh", "-c", """cd $WHITEWATER_COUNTERS; until [ -e {folder}/first ]; do sleep 0.1; done
  head -c 200 *.profraw >torn; mv torn torn.profraw; mkfifo pipe.profraw; touch {folder}/torn; exec sleep 3600"""]
"#;
    let definition = fs::read_to_string(project.path("tiny.toml")).unwrap();
    let ready = "ready.ask.command = [\"test\", \"-e\", \"{folder}/torn\"]\n";
    fs::write(
        project.path("tiny.toml"),
        [ready, &definition, tear].concat(),
    )
    .unwrap();
    let (output, run) = project.run(QUIET);
    output.says(&[
        "code coverage: ",
        "is incomplete: unreadable counters of tiny",
    ]);
    let coverage = &read_json(&run.join("verdict.json"))["run"]["code_coverage"];
    assert_eq!(unrun(coverage), ["large", "again", "small"]);
}

#[test]
fn a_program_without_counters_gets_nothing() {
    let script = r#"env >"$0/variables"; touch "$0/first"; exec sleep 3600"#;
    let project = Project::new("sh", &["-c", script], false, "");
    let (output, run) = project.run(QUIET);
    assert!(!output.stdout.contains("code coverage"), "{output}");
    let variables = fs::read_to_string(run.join("nodes/n1/variables")).unwrap();
    assert!(variables.contains("WRITES=no") && !variables.contains("WHITEWATER_COUNTERS"));
    let names = run.read_dir().unwrap().flatten().map(|it| it.file_name());
    let mut names = names.map(|it| it.into_string().unwrap());
    assert_eq!(names.find(|it| it.starts_with("co")), None);
}

#[test]
#[ignore = "slow, in CI"]
fn campaigns_pool_their_runs_and_a_merge_joins_and_compares_them() {
    let Some(project) = Project::of_c(&["-mllvm", RELOCATION], "") else {
        return;
    };
    let _lock = cluster_lock();
    fs::write(project.path("faults.toml"), FAULTS.replace("FIRST", "kill")).unwrap();
    let campaign = |store: &str, options: &str| {
        let line = "campaign --system tiny.toml --rate 300 --seed 1 --fixed --jobs 1";
        let output = project.whitewater(&format!("{line} --store {store} {options}"));
        (output.expect(0), project.path(store).join("campaign-1"))
    };
    let (_, calm) = campaign("calm", "--runs 2 --faults none --run-time 500ms");
    let coverage = |folder: &Path| read_json(&folder.join("campaign.json"))["code_coverage"].take();
    assert_eq!(unrun(&coverage(&calm)), ["large", "again", "small"]);
    let left = calm.read_dir().unwrap().flatten();
    let folders = BTreeSet::from_iter(left.map(|it| it.path()).filter(|it| it.is_dir()));
    assert_eq!(folders, BTreeSet::new());

    let options = "--runs 1 --schedule faults.toml --run-time 1m --keep-all --against calm";
    let (output, rough) = campaign("rough", options);
    output.says(&[" % earlier", "again only now"]);
    assert!(only_run(&rough).join(LCOV).exists());

    let mut tar = Command::new("tar");
    tar.args(["czf", "rough.tgz", "rough"])
        .current_dir(&project.0);
    assert!(tar.status().unwrap().success());
    project
        .whitewater("merge calm rough.tgz --out both")
        .expect(0);
    assert_eq!(unrun(&coverage(&project.path("both"))), ["large", "small"]);
    let lcov = |folder: &Path| fs::read_to_string(folder.join(LCOV)).unwrap();
    assert_eq!(lcov(&project.path("both")), lcov(&rough));
    assert_ne!(lcov(&calm), lcov(&rough));

    // The generated jobs keep only this file of a night.
    fs::copy(
        project.path("both/campaign.json"),
        project.path("last-night"),
    )
    .unwrap();
    let compared = project.whitewater("merge calm --against last-night --out next");
    compared.expect(0).says(&["again only earlier"]);
}
