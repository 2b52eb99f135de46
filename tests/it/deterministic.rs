//! Deterministic runs: what repeats, what is emulated, and what is said when either fails.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use skips::{Lacks, skip};

use crate::support::{
    Output, User, assert_nothing_left, cluster_lock, has_namespaces, only_run, read_json, run_in,
    store, text, there_is, whitewater,
};

pub(crate) fn is_possible() -> bool {
    if !cfg!(target_arch = "x86_64") {
        skip(Lacks::X86, "deterministic runs need x86-64");
        return false;
    }
    has_namespaces()
}

/// Makes a deterministic run of three nodes in a store of its own.
fn run(store: &Path, options: &str, more: &[&str]) -> (Output, PathBuf) {
    let options = format!("--deterministic --nodes 3 --rate 40 --clients 4 {options}");
    let output = run_in(
        store,
        &[&Vec::from_iter(options.split_whitespace()), more].concat(),
    );
    assert_nothing_left(store);
    (output, only_run(store))
}

/// Runs a command as the only test of one node.
fn run_test(store: &Path, is_deterministic: bool, command: &str) -> (Output, PathBuf) {
    let mut options = vec![
        "--nodes", "1", "--faults", "none", "--time", "100ms", "--tests", command,
    ];
    options.extend(is_deterministic.then_some("--deterministic"));
    (run_in(store, &options), only_run(store))
}

fn replay(run: &Path, store: &Path, more: &[&str]) -> Output {
    whitewater(&[&["replay", text(run), "--store", text(store)], more].concat())
}

/// Returns the history and the logs.
fn recorded(run: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let files = walkdir::WalkDir::new(run)
        .sort_by_file_name()
        .into_iter()
        .flatten();
    let is_recorded = |it: &PathBuf| {
        it.ends_with("history.jsonl") || it.extension().is_some_and(|it| it == "log")
    };
    let files = files.map(walkdir::DirEntry::into_path).filter(is_recorded);
    files
        .map(|it| {
            (
                it.strip_prefix(run).unwrap().to_owned(),
                fs::read(&it).unwrap(),
            )
        })
        .collect()
}

fn assert_repeats(options: &str) {
    let (_lock, here) = (cluster_lock(), store());
    let (output, first) = run(&here.path().join("a"), options, &[]);
    let again = here.path().join("a/much/longer/path");
    let code = output.status.code().unwrap();
    replay(&first, &again, &[])
        .expect(code)
        .says(&["steps are the original's"]);
    assert!(recorded(&first) == recorded(&only_run(&again)), "{options}");
    assert!(
        [0, 3].contains(&code) && recorded(&first).len() > 3,
        "{options}"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn a_replay_of_raft_kv_has_the_same_history_and_logs() {
    if is_possible() {
        assert_repeats(
            "--seed 1 --time 5s --fault-interval 400ms --faults kill,pause,partition,loss,clock-drift,pause-thread",
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn stalls_slow_the_nodes_down_and_repeat() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let [idle, busy, again, file] =
        ["idle", "busy", "again", "busy.toml"].map(|name| here.path().join(name));
    let (_, idle) = run(&idle, "--seed 1 --time 3s --faults none", &[]);
    let plan = fs::read_to_string(idle.join("plan.toml")).unwrap();
    fs::write(&file, plan + "[deterministic]\nstall_max_ms = 40\n").unwrap();
    let code = run_in(&busy, &["--plan", text(&file)])
        .status
        .code()
        .unwrap();
    assert!([0, 3].contains(&code));
    let busy = only_run(&busy);
    let virtual_latency_ms = |run: &Path| -> f64 {
        let verdict = read_json(&run.join("verdict.json"));
        let types = verdict["operation_types"].as_array().unwrap().iter();
        types
            .filter_map(|operations| operations["latency"]["p95_ms"].as_f64())
            .sum()
    };
    assert!(virtual_latency_ms(&busy) > 3.0 * virtual_latency_ms(&idle));
    replay(&busy, &again, &[])
        .expect(code)
        .says(&["steps are the original's"]);
    assert!(recorded(&busy) == recorded(&only_run(&again)));
}

#[test]
#[ignore = "slow, in CI"]
fn a_replay_of_etcd_has_the_same_history_and_logs() {
    if is_possible() && there_is("etcd", "--version") {
        assert_repeats("--system etcd --seed 1 --time 5s");
    }
}

#[test]
#[ignore = "slow"]
fn a_replay_repeats_disk_faults() {
    if !Path::new("/dev/fuse").exists() {
        skip(Lacks::Fuse, "disk faults need /dev/fuse");
    } else if is_possible() {
        assert_repeats("--seed 2 --time 5s --profile disk");
    }
}

#[test]
#[ignore = "slow"]
fn the_seed_decides_the_history_and_the_user_does_not() {
    if !is_possible() {
        return;
    }
    let (_lock, here, user) = (cluster_lock(), store(), User::new());
    let options = |seed| {
        format!("run --deterministic --time 2s --rate 40 --faults none --seed {seed} --store")
    };
    let history = |seed, store: &Path, command: &dyn Fn(&[&str]) -> Command| {
        let options = options(seed);
        let mut command = command(&Vec::from_iter(options.split(' ').chain([text(store)])));
        let code = command.output().unwrap().status.code();
        assert!(matches!(code, Some(0 | 3)), "{code:?}");
        fs::read(only_run(store).join("history.jsonl")).unwrap()
    };
    let first = history(1, &here.path().join("1"), &crate::support::command);
    assert!(first == history(1, &user.folder().join("1"), &|it| user.command(it)));
    assert!(first != history(2, &here.path().join("2"), &crate::support::command));
}

#[test]
#[ignore = "slow, in CI"]
fn the_emulation_answers_as_the_kernel_does() {
    assert_answers_agree("kernel_cases.py", "");
}

/// `SEQUENCES` sets their number.
#[test]
#[ignore = "slow, in CI"]
fn random_calls_are_answered_as_by_the_kernel() {
    let count = std::env::var("SEQUENCES").unwrap_or("300".to_owned());
    assert_answers_agree("random_calls.py", &format!("0 {count}"));
}

fn assert_answers_agree(script: &str, args: &str) {
    if !is_possible() || !there_is("python3", "--version") {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let cases = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/programs")
        .join(script);
    let [real, emulated] = [false, true].map(|is_deterministic| {
        let answers = here.path().join(format!("{is_deterministic}.txt"));
        let command = format!(
            "python3 '{}' {args} > '{}' 2>&1",
            text(&cases),
            text(&answers)
        );
        let (output, _) = run_test(&answers.with_extension(""), is_deterministic, &command);
        let answers = fs::read_to_string(answers).unwrap();
        assert!(answers.ends_with("all cases were asked\n"), "{answers}");
        output.expect(0);
        answers
    });
    real.lines()
        .zip(emulated.lines())
        .for_each(|(real, emulated)| assert_eq!(real, emulated));
}

#[test]
#[ignore = "slow, in CI"]
fn ss_sees_a_port_and_a_replay_of_that_is_the_same() {
    if !is_possible() || !there_is("python3", "--version") || !there_is("ss", "--version") {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let serve =
        "python3 -c 'import socket, time; it = socket.create_server((\"\", 4444)); time.sleep(9)'";
    let wait = "until ss -ltnpe | grep ':4444 .*python3'; do sleep 0.1; done";
    let command = format!("{serve} & timeout 5 sh -c \"{wait}\"");
    let (output, run) = run_test(&here.path().join("a"), true, &command);
    output.expect(0);
    replay(&run, &here.path().join("b"), &[]).expect(0);
}

#[test]
#[ignore = "slow, in CI"]
fn waiting_clients_cost_few_steps() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let [few, many] = ["1", "40"].map(|clients| {
        let store = here.path().join(clients);
        let options =
            "--deterministic --nodes 1 --faults none --seed 1 --time 3s --rate 5 --clients";
        run_in(&store, &Vec::from_iter(options.split(' ').chain([clients])));
        let record = read_json(&only_run(&store).join("deterministic/record.json"));
        record["steps"].as_u64().unwrap()
    });
    assert!(many < few * 3 / 2, "{few} and {many} steps");
}

#[test]
fn a_call_that_is_not_emulated_makes_a_failure_unknown() {
    if !is_possible() || !there_is("ipcmk", "--version") {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let (output, run) = run_test(here.path(), true, "ipcmk --queue");
    output
        .expect(3)
        .says(&["msgget is not emulated", "(ipcmk) on clients"]);
    whitewater(&["check", text(&run)]).expect(3);
}

#[test]
fn a_replay_names_the_first_step_that_differs_and_its_cause() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let input = here.path().join("input");
    fs::write(&input, "one").unwrap();
    let (output, run) = run_test(
        &here.path().join("a"),
        true,
        &format!("head '{}'", text(&input)),
    );
    output.expect(0);
    fs::write(&input, "two").unwrap();
    let output = replay(&run, &here.path().join("b"), &["--json"])
        .expect(3)
        .json();
    let reason = output["reason"].as_str().unwrap();
    assert!(
        reason.contains("write by thread") && reason.contains("(head) on clients"),
        "{reason}"
    );
    assert!(reason.ends_with("/input changed"), "{reason}");
}

#[test]
fn a_replay_is_the_same_after_its_system_has_moved() {
    if !is_possible() || !there_is("python3", "--version") {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let [old, new, store] = ["old", "a-new-place", "runs"].map(|name| here.path().join(name));
    let definition = r#"
        name = "idle"
        program = { candidates = ["sh"] }
        ports = { client = 8000 }
        node = { args = ["{here}/serve", "{node.ip}"] }
        ready = { ask = { http = { path = "/" } } }
    "#;
    fs::create_dir(&old).unwrap();
    fs::write(old.join("system.toml"), definition).unwrap();
    fs::write(
        old.join("serve"),
        "echo \"$0\"; exec python3 -m http.server --bind \"$1\"",
    )
    .unwrap();
    let system = old.join("system.toml");
    let options = "--deterministic --nodes 1 --faults none --time 100ms --tests true --system";
    run_in(
        &store,
        &Vec::from_iter(options.split(' ').chain([text(&system)])),
    )
    .expect(0);
    fs::rename(&old, &new).unwrap();
    replay(
        &only_run(&store),
        &here.path().join("again"),
        &["--here", text(&new)],
    )
    .expect(0)
    .says(&["steps are the original's"]);
    assert!(!old.exists());
}

/// Compiles a program in which the main thread does this until another has slept.
fn waiting_loop(folder: &Path, body: &str) -> String {
    let source = format!(
        "#include <pthread.h>\n#include <unistd.h>\nvolatile long done, count, place;\n\
         void *finish(void *it) {{\n\
         for (int i = 0; i < 9; i++) {{ usleep(200); write(1, &\"0123\"[place], 1); }}\n\
         done = 1; return it; }}\n\
         int main() {{ pthread_t it; pthread_create(&it, 0, finish, 0); while (!done) {body}; }}"
    );
    compiled(folder, &source)
}

/// Returns the command of a C program.
fn compiled(folder: &Path, source: &str) -> String {
    let [file, program] = ["program.c", "program"].map(|it| folder.join(it));
    fs::write(&file, source).unwrap();
    let compiled = Command::new("cc")
        .args([text(&file), "-pthread", "-o", text(&program)])
        .status();
    assert!(compiled.unwrap().success());
    format!("'{}' && true", text(&program))
}

#[test]
fn rdrand_is_hidden_where_the_processor_allows_that() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let machine = fs::read_to_string("/proc/cpuinfo").unwrap();
    let is_seen = u8::from(machine.contains(" rdrand") && !machine.contains(" cpuid_fault"));
    let source = format!(
        "#include <cpuid.h>\nint main() {{ unsigned a, b, c, d; __cpuid(1, a, b, c, d);\n\
         return !(d & bit_SSE2) || !!(c & bit_RDRND) != {is_seen}; }}"
    );
    let command = compiled(here.path(), &source);
    run_test(&here.path().join("a"), true, &command).0.expect(0);
}

#[test]
#[ignore = "slow, in CI"]
fn a_loop_that_waits_without_a_call_repeats() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let (output, run) = run_test(&here.path().join("a"), true, &waiting_loop(here.path(), ""));
    output.expect(0);
    replay(&run, &here.path().join("b"), &[])
        .expect(0)
        .says(&["steps are the original's"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_computation_outside_the_general_registers_is_no_wait() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    // A thread that is taken out of a loop sleeps, which its clock shows.
    let source = "#include <time.h>\nint main() { struct timespec a, b; volatile double sum = 0;\n\
                  clock_gettime(CLOCK_MONOTONIC, &a); for (double x = 1; x < 1e8; x++) sum += 1 / x;\n\
                  clock_gettime(CLOCK_MONOTONIC, &b);\n\
                  return (b.tv_sec - a.tv_sec) * 1000000000 + b.tv_nsec - a.tv_nsec >= 200000; }";
    run_test(&here.path().join("a"), true, &compiled(here.path(), source))
        .0
        .expect(0);
}

#[test]
#[ignore = "slow, in CI"]
fn a_write_at_an_offset_is_part_of_the_digest() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let input = here.path().join("input");
    let source = format!(
        "#include <fcntl.h>\n#include <unistd.h>\nint main() {{ char byte; read(open({input:?}, 0), &byte, 1);\n\
         return pwrite(open(\"/dev/null\", 1), &byte, 1, 0) != 1; }}"
    );
    fs::write(&input, "1").unwrap();
    let (output, run) = run_test(
        &here.path().join("a"),
        true,
        &compiled(here.path(), &source),
    );
    output.expect(0);
    fs::write(&input, "2").unwrap();
    replay(&run, &here.path().join("b"), &[]).expect(3);
}

#[test]
#[ignore = "slow"]
fn a_loop_that_counts_is_preempted_and_says_so() {
    if !is_possible() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    // The other thread sees where in its round the loop was left.
    let body = "{ count++; place = 1; place = 2; place = 3; }";
    let (output, run) = run_test(
        &here.path().join("a"),
        true,
        &waiting_loop(here.path(), body),
    );
    output.expect(0).says(&["a replay may differ"]);
    replay(&run, &here.path().join("b"), &[]).expect(0);
}

#[test]
#[ignore = "slow"]
fn a_failure_can_be_stopped_at_rewound_and_shrunk() {
    if !is_possible() || !there_is("gdb", "--version") {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let options = "--bug stale-read --scenarios deposed-leader --time 1s --test-count 20 --seed 1";
    let (found, others) = (here.path().join("found"), here.path().join("others"));
    let options = format!("--deterministic --nodes 3 --rate 100 --json {options}");
    let verdict = run_in(&found, &Vec::from_iter(options.split(' ')))
        .expect(1)
        .json();
    let run = Path::new(verdict["run"]["folder"].as_str().unwrap());

    replay(run, &others, &["--until", "violation", "--core", "n1"]).expect(0);
    assert!(
        fs::read(only_run(&others).join("n1.0.core"))
            .unwrap()
            .starts_with(b"\x7fELF")
    );

    let on_run = |command, options: &str| {
        let options = options
            .split(' ')
            .chain([text(run), "--json", "--store", text(&others)]);
        whitewater(&Vec::from_iter([command].into_iter().chain(options)))
            .expect(0)
            .json()
    };
    assert!(on_run("rewind", "--moments 2 --seeds 2")["certain_ms"].is_u64());
    let page = fs::read_to_string(run.join("report.html")).unwrap();
    assert!(
        page.contains("When the failure became certain") && page.contains("Messages between nodes")
    );
    assert_eq!(
        read_json(&run.join("rewind.json"))["moments"]["0"]["runs"],
        2
    );

    let rate = &on_run("shrink", "--times 3 --time 2m")["rate"];
    assert!(
        rate["failed"] == rate["runs"] && rate["runs"] != 0,
        "{rate}"
    );
    assert_nothing_left(here.path());
}
