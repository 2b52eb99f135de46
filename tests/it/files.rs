//! Untidy and foreign history files are read as intended, and each repair is reported.

use std::fs;
use std::path::Path;

use crate::support::{Output, store, text, whitewater};

fn check(file: &Path, history: &str, args: &[&str]) -> Output {
    fs::write(file, history).unwrap();
    whitewater(&[&["check", text(file)], args].concat())
}

/// Goal: untidy files get the right verdict, and each repair is reported. A case has the content,
/// arguments, exit code and expected output.
#[test]
fn untidy_files_are_read_and_repairs_are_reported() {
    let folder = store();
    let file = folder.path().join("history");
    let op = |process: u32, kind: &str, f: &str, value: &str| {
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    let done = |process: u32, f: &str, asked: &str, answer: &str| {
        op(process, "invoke", f, asked) + &op(process, "ok", f, answer)
    };
    let timed = |text: String, times: &[u32]| {
        let lines = text.lines().zip(times);
        let lines = lines.map(|(line, time)| line.replace('}', &format!(", :time {time}}}\n")));
        lines.collect::<String>()
    };
    let accounts = "{0 10, 1 10}";
    let transfer = "{:from 0, :to 1, :amount 5}";
    let rows: [(String, &str, i32, &str); 15] = [
        // A read that begins after the write has ended, whatever its time.
        (
            timed(
                done(0, "write", "1", "1") + &done(1, "read", "nil", "nil"),
                &[10, 20, 19, 30],
            ),
            "--model register",
            1,
            "time steps back once, by up to 1 ns",
        ),
        (
            "[ {\n  \"type\" : \"ok\",\n  \"f\" : \"read\",\n  \"value\" : null\n} ]".to_owned(),
            "--model register",
            0,
            "no operation has an invocation",
        ),
        (
            "3 :invoke :write 8\n3 :info :write 8 :timeout\n4 :invoke :read nil\n4 :ok :read 9"
                .to_owned(),
            "--model register",
            1,
            "INVALID",
        ),
        // Keys of independent tests, for checks as for models.
        (
            done(0, "add", "[7 1]", "[7 1]") + &done(0, "read", "[7 nil]", "[7 #{1}]"),
            "--check set",
            0,
            "the keys are taken from them",
        ),
        (
            done(0, "enqueue", "[7 1]", "[7 1]") + &done(0, "dequeue", "[7 nil]", "[7 1]"),
            "--check queue",
            0,
            "the keys are taken from them",
        ),
        (
            done(0, "enqueue", "1", "1")
                + &op(0, "invoke", "drain", "nil")
                + &op(0, "ok", "dequeue", "1")
                + &done(0, "drain", "nil", ":exhausted"),
            "--check unordered-queue",
            0,
            "dequeues within a drain",
        ),
        (
            done(0, "enqueue", "1", "1") + &done(0, "drain", "nil", "[1]"),
            "--workload queue",
            0,
            "each drain is checked as the dequeues",
        ),
        // A bank's initial balances come from its first read.
        (
            done(0, "read", "nil", accounts)
                + &done(0, "transfer", transfer, transfer)
                + &done(0, "read", "nil", "{0 5, 1 15}"),
            "--workload bank",
            0,
            "at the start the accounts hold {0 10, 1 10}",
        ),
        (
            op(0, "invoke", "read", "nil")
                + &done(1, "transfer", transfer, transfer)
                + &op(0, "ok", "read", "{0 5, 1 15}")
                + &done(0, "read", "nil", accounts),
            "--workload bank",
            1,
            "at the start the accounts hold {0 10, 1 10}",
        ),
        (
            done(0, "write", "5", "5") + &done(0, "read", "nil", "\"5\""),
            "--model register",
            3,
            "--numbers-by-value if so",
        ),
        (
            done(0, "write", "5", "5") + &done(0, "read", "nil", "\"5\""),
            "--model register --numbers-by-value",
            0,
            "VALID",
        ),
        // Summed values must be integers.
        (
            done(0, "add", "\"5\"", "\"5\"") + &done(0, "read", "nil", "\"5\""),
            "--check counter",
            3,
            "is not a whole number as it is written",
        ),
        (
            done(0, "add", "5.0", "5.0") + &done(0, "read", "nil", "5.0"),
            "--model counter",
            2,
            "is not a whole number as it is written",
        ),
        (
            format!("# from n1\n{}", done(0, "write", "5", "5")),
            "--model register",
            0,
            "lines that begin with # are ignored",
        ),
        (
            done(0, "acquire", "nil", "nil")
                + &op(0, "invoke", "release", "nil")
                + &op(0, "fail", "release", "nil")
                + &done(1, "acquire", "nil", "nil")
                + &done(0, "release", "nil", "nil"),
            "--check lock",
            1,
            "two holders",
        ),
    ];
    for (history, args, code, words) in rows {
        let args: Vec<&str> = args.split(' ').collect();
        let output = check(&file, &history, &args);
        output.expect(code).says(&[words]);
    }
}

/// Goal: the history in a Jepsen store folder is found, and its check is inferred if unambiguous.
#[test]
fn folders_of_jepsens_store() {
    let folder = store();
    let test = |name: &str, file: &str, history: &str| {
        let run = folder.path().join(name).join("20260102T030405");
        fs::create_dir_all(&run).unwrap();
        fs::write(run.join(file), history).unwrap();
        std::os::unix::fs::symlink(&run, folder.path().join(name).join("latest")).unwrap();
        folder.path().join(name)
    };
    let register = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n";
    let named = test("etcd register", "history.txt", register);
    for folder in [named.clone(), named.join("latest")] {
        whitewater(&["check", text(&folder)])
            .expect(0)
            .says(&["checked as jepsen/register"]);
    }
    let fork = "0\t:invoke\t:read\t[[:r 1 nil]]\n0\t:ok\t:read\t[[:r 1 nil]]\n\
                0\t:invoke\t:write\t[[:w 1 1]]\n0\t:ok\t:write\t[[:w 1 1]]\n";
    let fork = whitewater(&["check", text(&test("long-fork", "history.txt", fork))]);
    fork.says(&["checked as jepsen/long-fork"]);
    // One of Jepsen's two checkers of queues asks that everything is delivered.
    let queue = "0\t:invoke\t:enqueue\t1\n0\t:ok\t:enqueue\t1\n\
                 0\t:invoke\t:enqueue\t2\n0\t:ok\t:enqueue\t2\n\
                 0\t:invoke\t:dequeue\tnil\n0\t:ok\t:dequeue\t1\n";
    whitewater(&["check", text(&test("rabbitmq", "jepsen.log", queue))])
        .expect(3)
        .says(&["--workload jepsen/queue"]);
    // Explicit options take precedence.
    whitewater(&["check", text(&named), "--model", "cas-register"]).expect(0);
    for (name, history, words) in [
        ("etcd sequential", register, "lacks the checker"),
        ("other", "0\t:invoke\t:jump\t1\n", "the operations jump"),
    ] {
        let folder = test(name, "jepsen.log", history);
        whitewater(&["check", text(&folder)])
            .expect(2)
            .says(&[words, "hint: "]);
    }
}

/// Skipping such a line would hide the read.
#[test]
fn a_line_of_a_log_that_lost_its_process_is_refused() {
    let folder = store();
    let file = folder.path().join("history");
    for read in [":invoke :read nil\n", "0 :invoke :read nil\n"] {
        let log = format!("0 :invoke :write 1\n0 :ok :write 1\n{read}:ok :read 2\n");
        check(&file, &log, &["--model", "register"])
            .expect(2)
            .says(&["expected :process"]);
    }
}
