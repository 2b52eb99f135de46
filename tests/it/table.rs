//! Each workload of Jepsen and Maelstrom is judged as its own checker would, in every form.

use std::fs;
use std::path::{Path, PathBuf};

use workloads::foreign;

use crate::dialects::{SKEW, edn};
use crate::support::{Output, store, text, whitewater};

const FINALS: &str = "read nil, :final? true -> A, :final? true; \
                      1 :invoke read nil, :final? true; 1 :ok read B, :final? true";
const LISTS: [&str; 3] = [
    "txn [[:append 1 1]]; txn [[:append 1 2]]; txn [[:r 1 nil]] -> [[:r 1 X]]",
    "[1 2]",
    "[1 2 2]",
];
const LOGS: [&str; 3] = [
    "send [[:send \"a\" 5]] -> [[:send \"a\" [0 5]]]; send [[:send \"a\" 6]] -> [[:send \"a\" [1 6]]]; \
     assign [\"a\"]; poll [[:poll]] -> [[:poll {\"a\" X}]]",
    "[[0 5] [1 6]]",
    "[[0 6] [1 5]]",
];
const IDS: [&str; 3] = ["generate nil -> 1; generate nil -> X", "2", "1"];

/// A history for each workload, and what stands for `X` in its good and in its bad form. The good
/// one has what only a stricter checker forbids, where there is such a thing.
#[rustfmt::skip]
const PAIRS: &[(&str, [&str; 3])] = &[
    ("maelstrom/echo", ["echo \"a\" -> {:echo \"a\"}; 1 :invoke echo \"b\"; 1 X",
        ":ok echo {:echo \"b\"}", ":fail echo \"b\""]),
    ("maelstrom/broadcast", ["broadcast 1; broadcast 2; 2 :invoke read nil; 2 :ok read nil; \
        read nil -> [1]; FINALS [1 2] X", "[2 1]", "[2]"]),
    ("maelstrom/g-set", ["add 1; add 2; read nil -> []; FINALS X [1 2]", "[2 1]", "[1]"]),
    ("maelstrom/g-counter", ["add 3; 2 :invoke add 4; 2 :info add 4; read nil -> 0; FINALS 3 X",
        "7", "4"]),
    ("maelstrom/pn-counter", ["add 3; add -5; 1 :invoke read nil; 1 :ok read 3; FINALS X -2",
        "-2", "3"]),
    ("maelstrom/unique-ids", IDS),
    ("maelstrom/lin-kv", ["0 :invoke read [1 nil]; 0 :fail read [1 nil], :error [:key-does-not-exist]; \
        write [1 2]; 0 :invoke cas [1 [X 3]]; 0 :fail cas [1 [X 3]], :error [:precondition-failed]",
        "4", "2"]),
    ("maelstrom/txn-list-append", LISTS),
    ("maelstrom/txn-rw-register", ["txn [[:r 1 nil] [:w 1 1]] -> [[:r 1 X] [:w 1 1]]", "0", "9"]),
    ("maelstrom/kafka", LOGS),
    // To Knossos, the cas that failed for no reason says nothing.
    ("jepsen/register", ["write [1 2]; 0 :invoke cas [1 [2 3]]; 0 :fail cas [1 [2 3]]; \
        read [1 nil] -> [1 X]", "2", "3"]),
    ("jepsen/set-full", ["add 1; add 2; read nil -> [1]; 1 :invoke read nil; read nil -> X; \
        1 :ok read [1 2]; add 3", "[1 2]", "[2]"]),
    ("jepsen/set", ["add 1; 1 :invoke add 2; 1 :info add 2; read nil -> X", "[1 2]", "[2]"]),
    ("jepsen/counter", ["add 1; 1 :invoke add 2; read nil -> X; 1 :ok add 2", "2", "4"]),
    ("jepsen/total-queue", ["enqueue 1; enqueue 2; dequeue nil -> 2; drain nil -> X", "[2 1]", "[2]"]),
    ("jepsen/queue", ["dequeue nil -> :empty; enqueue 1; enqueue 2; dequeue nil -> X", "2", "3"]),
    ("jepsen/unique-ids", IDS),
    ("jepsen/bank", ["transfer {:from 0, :to 1, :amount 2}; read nil -> {0 60, 1 40}; \
        read nil -> {0 X, 1 47}", "53", "54"]),
    ("jepsen/append", LISTS),
    ("jepsen/wr", ["txn [[:w 1 1]]; txn [[:r 1 nil]] -> [[:r 1 X]]", "1", "2"]),
    ("jepsen/long-fork", ["write [[:w 1 1]]; write [[:w 2 1]]; \
        read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]; \
        read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 X] [:r 2 1]]", "1", "nil"]),
    ("jepsen/causal-reverse", ["write 1; write 2; read nil -> X", "[1]", "[2]"]),
    ("jepsen/adya-g2", ["insert [1 [nil 1]]; 1 :invoke insert [1 [2 nil]]; 1 X insert [1 [2 nil]]",
        ":fail", ":ok"]),
    ("jepsen/kafka", LOGS),
    ("jepsen/multi-register", ["txn [[:write :x 1] [:write :y 1]]; \
        txn [[:read :x nil] [:read :y nil]] -> [[:read :x 1] [:read :y X]]", "1", "2"]),
    ("jepsen/lock", ["acquire nil; 1 :invoke release nil; 1 X release nil; acquire nil", ":ok", ":fail"]),
    ("jepsen/reentrant-lock", ["acquire nil; X :invoke acquire nil; X :ok acquire nil", "0", "1"]),
    ("jepsen/fenced-lock", ["acquire nil -> 5; release nil; acquire nil -> X", "6", "4"]),
    ("jepsen/fifo-queue", ["enqueue 1; enqueue 2; dequeue nil -> X", "1", "2"]),
    ("jepsen/stack", ["push 1; push 2; pop nil -> X", "2", "1"]),
    ("jepsen/priority-queue", ["push 1; push 2; pop nil -> X", "1", "2"]),
    ("jepsen/kv", ["put \"a\"; append \"b\"; get nil -> X", "\"ab\"", "\"a\""]),
    ("jepsen/append-list", ["append 1; append 2; read nil -> X", "[1 2]", "[2 1]"]),
];

/// Expands `FINALS A B` at the end into the final reads of two clients.
fn with_finals(entries: &str) -> String {
    let Some((before, found)) = entries.split_once("FINALS ") else {
        return entries.to_owned();
    };
    let (first, second) = found.split_at(
        found
            .find(']')
            .map_or_else(|| found.find(' ').expect("two results"), |end| end + 1),
    );
    before.to_owned() + &FINALS.replace('A', first).replace('B', second.trim())
}

/// Writes the lines of [`edn`] as those of `history.txt`, which has no marks.
fn txt(edn: &str) -> String {
    let line = |line: &str| {
        let line = line.replace(", :final? true", "").replace("{:process ", "");
        let fields = [", :type ", ", :f ", ", :value ", ", :error "].iter();
        fields.fold(line[..line.len() - 1].to_owned(), |line, it| {
            line.replace(it, "\t")
        }) + "\n"
    };
    edn.lines().map(line).collect()
}

/// Stores a run of the test `name`, with more files, and returns its folder.
fn stored(store: &Path, name: &str, entries: &str, files: &[(&str, &str)]) -> PathBuf {
    let run = store.join(name).join("20260102T030405.000Z");
    fs::create_dir_all(&run).unwrap();
    let edn = edn(&with_finals(entries));
    let histories = [("history.edn", &*edn), ("history.txt", &txt(&edn))];
    for (name, contents) in histories.iter().chain(files) {
        fs::write(run.join(name), contents).unwrap();
    }
    run
}

fn check(file: &Path, more: &[&str]) -> Output {
    whitewater(&[&["check", text(file)], more].concat())
}

/// Checks a run as a folder, by each of its files, and converted.
#[track_caller]
fn check_all_forms(run: &Path, code: i32, words: &str) {
    let converted = run.join("converted.jsonl");
    whitewater(&["convert", text(run), text(&converted)]).expect(0);
    for file in ["", "history.edn", "history.txt", "converted.jsonl"] {
        check(&run.join(file), &[]).expect(code).says(&[words]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn every_workload_has_a_good_and_a_bad_history() {
    for row in foreign::ALL.iter().filter(|row| row.is_judged()) {
        let name = row.to_string();
        let pair = PAIRS.iter().find(|(it, _)| *it == name);
        let (_, [entries, good, bad]) = pair.unwrap_or_else(|| panic!("{name} has no histories"));
        let tool = name.split('/').next().unwrap();
        let log = format!(
            "Running test:\n{{:db #object[{tool}.db]\n :consistency-models [:serializable]\n \
             :workload :{}}}\n",
            row.names[0]
        );
        let signs = row.signs.first().map(|sign| format!("{sign} ()"));
        let results = format!("{{{}}}", signs.unwrap_or_default());
        for (value, code) in [(good, 0), (bad, 1)] {
            let folder = store();
            let files = [("jepsen.log", &*log), ("results.edn", &results)];
            let run = stored(folder.path(), "db", &entries.replace('X', value), &files);
            check_all_forms(&run, code, &format!("checked as {name},"));
            let copy = folder.path().join("copy");
            fs::copy(run.join("history.edn"), &copy).unwrap();
            check(&copy, &["--workload", &name]).expect(code);
        }
    }
}

/// A row has the test's name, its log, its results, its operations, the exit code and some words.
#[test]
#[ignore = "slow, in CI"]
fn what_a_store_says_decides_and_nothing_is_guessed() {
    let (passed, failed) = (
        "{:valid? true}",
        "{:workload {:valid? false}, :valid? false}",
    );
    let stats = "{:stats {:valid? false}, :workload {:valid? true}, :valid? false}";
    let command = |line: &str| format!("jepsen.core: Command line:\nlein run test {line}\n");
    let map = |entries: &str| format!("Running test:\n{{:plot {{:name \"kill\"}}\n {entries}}}\n");
    let zero = "read [1 nil] -> [1 0]; write [1 2]";
    let counted = "add 1; read nil -> 0; read nil -> 1";
    let stale = "add 1; read nil -> []; read nil -> [1]";
    let owing = "transfer {:from 0, :to 1, :amount 2}; read nil -> {0 -2, 1 102}";
    let forgot = "write [1 2]; 0 :invoke read [1 nil]; 0 :fail read [1 nil], :error [20 \"gone\"]";
    let lags = "broadcast 1; broadcast 2; FINALS [1] [1 2]";
    let refused = "generate nil -> 1; 0 :invoke generate nil; 0 :fail generate nil";
    let unread = "broadcast 1; read nil -> [1]".to_owned()
        + &"; 0 :invoke broadcast 2; 0 :info broadcast 2".repeat(20)
        + "; read nil -> [1]";
    let lost = |it| format!("; 0 :invoke send [[:send 1 {it}]]; 0 :info send [[:send 1 {it}]]");
    let unsent = LOGS[0].replace('X', LOGS[1])
        + "; 1 :invoke crash nil; 1 :info crash nil"
        + &String::from_iter((0..30).map(lost));
    #[rustfmt::skip]
    let rows: &[(&str, &str, &str, &str, i32, &str)] = &[
        ("lin-kv", "", "", zero, 1, "maelstrom/lin-kv"),
        ("lin-kv", "", passed, forgot, 1, "--failed-cas no-effect"),
        ("zk register", "", "", zero, 3, "--initial 0"),
        ("zk register", "", failed, zero, 1, "INVALID"),
        ("zk", &map(":model #knossos.model.CASRegister{:value 0}"), "", zero, 0, "VALID"),
        ("etcd", "", passed, "write 1; read nil", 1, "--nil-reads any"),
        ("etcd", "", passed, "write 1; read nil", 1, "results.edn disagrees"),
        ("etcd", "", failed, "write 1; read nil -> 1", 3, "results.edn says invalid"),
        ("etcd", "", stats, "write 1; read nil -> 1", 3, ":stats"),
        ("zk register", "", failed, "read nil -> 0; write 1; write 2; read nil -> 1", 1, "stale read"),
        ("etcd", "", passed, "1 :info sniff nil; write 1; read nil -> 1", 0, "jepsen/register"),
        ("kafka", "", "", &unsent, 3, "assumptions"),
        ("txn-list-append", "", "", SKEW, 3, "--consistency-model"),
        ("txn-list-append", "", failed, SKEW, 1, "G2-item"),
        ("x", &command("-w txn-list-append"), "", SKEW, 1, "strict-serializable"),
        ("x", &command("--consistency-models=read-committed"), "", SKEW, 0, "read-committed"),
        ("x", &map(":expected-consistency-model :prefix"), "", SKEW, 0, "against prefix"),
        ("x", &map(":consistency-models [:odd]"), "", SKEW, 2, "expects odd"),
        ("yb si.append", "", "", SKEW, 0, "snapshot-isolation"),
        ("append serializable (Strong-SI)", "", "", SKEW, 3, "does not record"),
        ("counter", "", "", counted, 1, "too low"),
        ("counter", &map(":workload :g-counter"), "", counted, 0, "the test's options"),
        ("crdt counter", "", "", counted, 0, "pn-counter"),
        ("db", "", "", counted, 3, "--workload jepsen/counter"),
        ("db", "", "{:acceptable ([1 1])}", counted, 0, "results.edn"),
        ("set", "", "{:stable-count 1}", stale, 0, "jepsen/set-full"),
        ("set", &map(":linearizable? true"), "{:stable-count 1}", stale, 1, "stale"),
        ("set-full", "", failed, stale, 3, "--linearizable"),
        ("bank", "", "", owing, 1, "overdrawn"),
        ("bank", "", passed, owing, 3, "--negative-balances"),
        ("bank", &command("--negative-balances --nodes a"), "", owing, 0, "VALID"),
        ("bank", &map(":negative-balances? true :total-amount 99"), "", owing, 1, "wrong totals"),
        ("broadcast", "", passed, lags, 1, "--check set-full"),
        ("broadcast", "", "", &unread, 3, "assumptions"),
        ("unique-ids", &command("--availability total"), "", refused, 1, "availability"),
        ("db", "", "", "enqueue 1; enqueue 2", 3, "--workload jepsen/queue"),
        ("non-reentrant-lock", "", "", "acquire nil; acquire nil", 1, "jepsen/lock"),
        ("causal register", "", "", "write 1; read nil -> 1", 2, "lacks the checker"),
        ("db", "", "", "launch 1", 2, "no workload"),
    ];
    for (name, log, results, entries, code, words) in rows {
        let folder = store();
        let files = [("jepsen.log", *log), ("results.edn", results)];
        let run = stored(folder.path(), name, entries, &files);
        check_all_forms(&run, *code, words);
    }
}

#[test]
fn a_run_is_found_by_its_links_and_its_keys() {
    let folder = store();
    let root = folder.path();
    let run = stored(root, "lin-kv", "read [1 nil] -> [1 0]", &[]);
    check(root, &[]).expect(1);
    let copied = store();
    let latest = stored(copied.path(), "lin-kv", "read [1 nil] -> [1 0]", &[]);
    fs::rename(&latest, latest.with_file_name("latest")).unwrap();
    check(copied.path(), &[]).expect(1);
    let key = run.join("independent/1");
    fs::create_dir_all(&key).unwrap();
    fs::write(key.join("history.edn"), edn("read nil -> 0")).unwrap();
    std::os::unix::fs::symlink(&run, root.join("current")).unwrap();
    for place in [root.join("current"), root.join("current/history.txt"), key] {
        check(&place, &[]).expect(1).says(&["maelstrom/lin-kv"]);
    }
    std::os::unix::fs::symlink("elsewhere", root.join("latest")).unwrap();
    let output = check(&root.join("latest"), &[]);
    output.expect(2).says(&["is a link to elsewhere"]);
}

#[test]
fn a_run_that_crashed_at_once_has_no_operations() {
    let log = "2026-01-02 03:04:05,000{GMT}\tWARN\t[main] jepsen.core: Test crashed!\n";
    let fault = "{:process :nemesis, :type :info, :f :start}\n";
    for (name, contents) in [
        ("history.txt", ""),
        ("jepsen.log", log),
        ("history.edn", fault),
    ] {
        let folder = store();
        fs::write(folder.path().join("history.edn"), "").unwrap();
        fs::write(folder.path().join(name), contents).unwrap();
        check(folder.path(), &[])
            .expect(2)
            .says(&["has no operations"]);
    }
}

#[test]
fn a_hint_never_leads_to_another_check() {
    let folder = store();
    let run = stored(
        folder.path(),
        "db",
        "broadcast 1; broadcast 2; FINALS [1 2] [2 1]",
        &[],
    );
    for (option, name, code, words) in [
        (
            "--workload",
            "broadcast",
            1,
            "--workload maelstrom/broadcast",
        ),
        ("--check", "g-counter", 2, "hint: --workload g-counter"),
        ("--model", "lin-kv", 2, "hint: --workload lin-kv"),
        ("--workload", "g-countr", 2, "did you mean g-counter?"),
    ] {
        check(&run, &[option, name]).expect(code).says(&[words]);
    }
    for (option, name) in [("--workload", "or-set"), ("--check", "counter-crdt")] {
        let output = check(&run, &[option, name]).expect(2);
        assert!(!output.stderr.contains("did you mean"), "{output}");
    }
}

#[test]
fn operations_have_the_numbers_of_their_file() {
    let folder = store();
    let file = folder.path().join("file");
    let [write, read] = ["0 :fail txn [[:append 1 2]]", "1 :ok txn [[:r 1 [2]]]"];
    for (contents, words) in [
        (
            edn(&format!("{write}, :index 11; {read}, :index 15")),
            "operation 15 read 2, which operation 11",
        ),
        (
            format!("\n\n{}", edn(&format!("{write}; {read}"))),
            "operation 4 read 2, which operation 3",
        ),
        (
            edn(&format!(
                "0 :invoke txn [[:append 1 2]]; {write}; txn [[:r 1 nil]] -> [[:r 1 [2]]]"
            )),
            "operation 3 read 2, which operation 1",
        ),
    ] {
        fs::write(&file, contents).unwrap();
        check(&file, &["--check", "list-append"])
            .expect(1)
            .says(&[words]);
    }
}
