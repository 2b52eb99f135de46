//! The workloads and stores of other tools get the verdicts that their operations deserve.

use std::fs;

use crate::support::{store, text, whitewater};

/// Writes entries as EDN. `f argument -> result` is a whole operation of process 0, `f argument`
/// one that returns its argument, and `process :type f value` one event. More fields may follow a
/// value.
pub(crate) fn edn(entries: &str) -> String {
    let event = |process: &str, kind: &str, f: &str, value: &str| {
        format!("{{:process {process}, :type {kind}, :f :{f}, :value {value}}}\n")
    };
    let entry = |entry: &str| match entry.trim().splitn(4, ' ').collect::<Vec<_>>()[..] {
        [process, kind, f, value] if process.parse::<u8>().is_ok() => {
            event(process, kind, f, value)
        }
        _ => {
            let (f, rest) = entry.trim().split_once(' ').expect("a name and a value");
            let (argument, result) = rest.split_once(" -> ").unwrap_or((rest, rest));
            event("0", ":invoke", f, argument) + &event("0", ":ok", f, result)
        }
    };
    entries.split(';').map(entry).collect()
}

/// Checks rows of entries, arguments, exit code and expected words.
#[track_caller]
fn check(rows: &[(&str, &str, i32, &str)]) {
    let folder = store();
    let file = folder.path().join("history");
    for (entries, args, code, words) in rows {
        fs::write(&file, edn(entries)).unwrap();
        let mut all = vec!["check", text(&file)];
        all.extend(args.split(' '));
        whitewater(&all).expect(*code).says(&[words]);
    }
}

pub(crate) const SKEW: &str = "0 :invoke txn [[:r 1 nil] [:append 2 1]]; 1 :invoke txn [[:r 2 nil] [:append 1 1]]; \
                    0 :ok txn [[:r 1 nil] [:append 2 1]]; 1 :ok txn [[:r 2 nil] [:append 1 1]]; \
                    txn [[:r 1 nil] [:r 2 nil]] -> [[:r 1 [1]] [:r 2 [1]]]";

#[test]
fn sets_are_not_taken_for_lists() {
    let appends = "txn [[:append 1 2]]; txn [[:append 1 1]]; txn [[:r 1 nil]] -> ";
    let (set, list) = (
        format!("{appends}[[:r 1 #{{1 2}}]]"),
        format!("{appends}[[:r 1 [2 1]]]"),
    );
    let appends = "append 2; append 1; read nil -> #{1 2}";
    check(&[
        (&set, "--check list-append", 2, "a value is a set"),
        (appends, "--model append-list", 2, "a value is a set"),
        (&list, "--check list-append", 0, "VALID"),
        (
            "txn [[:r 1 nil]] -> [[:r 1 #{}]]; txn [[:append 1 1]]; txn [[:r 1 nil]] -> [[:r 1 #{1}]]",
            "--check list-append",
            0,
            "VALID",
        ),
        (
            &list,
            "--check list-append --nil-reads any",
            2,
            "without a model",
        ),
    ]);
}

#[test]
fn transactions() {
    let keyed = "txn [7 [[:append 1 1]]]; txn [8 [[:append 1 2]]]; txn [8 [[:r 1 nil]]] -> ";
    let (own, other) = (
        format!("{keyed}[8 [[:r 1 [2]]]]"),
        format!("{keyed}[8 [[:r 1 [1 2]]]]"),
    );
    let steps = "write [[:w 1 1]]; read [[:r 1 nil]] -> [[:r 1 1]]";
    check(&[
        (&own, "--check list-append", 0, "share no objects"),
        (&other, "--check list-append", 1, "never written"),
        (&own, "--check list-append --initial {1,[]}", 2, "one value"),
        (&own, "--workload append", 0, "list-append"),
        (&own, "--model list-append", 2, "--check list-append"),
        (steps, "--workload long-fork", 0, "forks 0"),
        (steps, "--model multi-register", 0, "VALID"),
        (SKEW, "--check append --consistency-model PL-SI", 0, "VALID"),
    ]);
}

#[test]
fn sets_queues_and_others() {
    let full = "add 1; read nil -> [1]; read nil -> [1]; add 2";
    let reversed = "read nil -> []; 1 :invoke read nil; add 1; add 2; 1 :ok read [2]";
    let keyed = "add [7 1]; add [8 2]; read nil -> [7 [1]]; read 8 -> [8 [2]]";
    let empty = "enqueue 1; dequeue nil -> 1; dequeue nil -> :empty";
    let echo = "echo \"a\" -> {:type \"echo_ok\", :echo \"a\"}";
    let ids = "generate [7 nil] -> [7 1]; generate [8 nil] -> [8 1]";
    let flat = "write [7 1]; cas [7 1 2]; read [7 nil] -> [7 2]";
    let numbers = "read [1 nil] -> [1.0 0.0]; write [1 1]";
    check(&[
        (full, "--check set", 0, "after the last read"),
        (full, "--workload set-full", 0, "never read 1"),
        (
            "add 1; read nil -> [1]; add 2",
            "--check set",
            3,
            "unchecked",
        ),
        (reversed, "--check set", 0, "after the last read"),
        (reversed, "--workload set", 1, "INVALID"),
        (keyed, "--check set", 0, "keys are taken"),
        (keyed, "--model set", 0, "keys are taken"),
        (
            "add nil -> 1; read nil -> [1]",
            "--check set",
            2,
            "only in the completion",
        ),
        (
            "insert 1; read nil -> [1]",
            "--check set",
            2,
            "if insert adds",
        ),
        (
            "inc 1; read nil -> 1",
            "--check counter",
            3,
            "not about counters",
        ),
        (empty, "--check total-queue", 0, "found the queue empty"),
        (empty, "--model fifo-queue", 0, "found the queue empty"),
        (echo, "--check echo", 0, "the field echo"),
        (
            &echo.replace("\"a\"}", "\"b\"}"),
            "--check echo",
            1,
            "changed",
        ),
        (flat, "--model cas-register", 0, "VALID"),
        (ids, "--check unique-ids", 0, "VALID"),
        (
            numbers,
            "--model register --initial 0.0 --numbers-by-value",
            0,
            "VALID",
        ),
    ]);
}

#[test]
fn a_bank_whose_start_no_read_shows() {
    let transfer = "transfer {:from 0, :to 1, :amount 2}";
    let late = format!("{transfer}; read nil -> {{0 3, 1 9}}");
    let then = |read: &str| format!("{late}; {transfer}; read nil -> {read}");
    let listed = format!("read nil -> [5 5]; {transfer}; read nil -> [3 7]");
    let overdrawn = format!("read nil -> {{0 -1, 1 13}}; {}", then("{0 1, 1 11}"));
    let concurrent = format!("1 :invoke {transfer}; {overdrawn}");
    check(&[
        (
            &then("{0 1, 1 11}"),
            "--workload bank",
            0,
            "that read, {0 3, 1 9}",
        ),
        (
            &then("{0 1, 1 11}"),
            "--model bank",
            0,
            "that read, {0 3, 1 9}",
        ),
        (&then("{0 3, 1 9}"), "--workload bank", 1, "INVALID"),
        // The check allows a read from before the first transfer, but none of a state that never was.
        (
            &then("{0 5, 1 7}"),
            "--check bank",
            0,
            "that read, {0 3, 1 9}",
        ),
        (&then("{0 2, 1 10}"), "--check bank", 1, "forks"),
        (&then("{0 1, 1 12}"), "--check bank", 1, "wrong totals"),
        (&concurrent, "--check bank", 1, "overdrawn"),
        (&listed, "--workload bank", 0, "a list of balances"),
        (
            &listed.replace(":from 0, :to 1", ":from 1, :to 2"),
            "--check bank",
            2,
            "accounts are 0 to 1",
        ),
        (&late, "--check bank", 3, "balances are not known"),
    ]);
}

#[test]
fn a_guess_changes_no_verdict() {
    let early = "add 1; read nil -> [1]; read nil -> [1]; add 2";
    let unanswered = format!("{early}; 0 :invoke read nil; 0 :fail read nil");
    let unread = "read nil -> []; read nil -> []; add 1";
    let finals = "add 1; read nil -> 7, :final? true; read nil -> 1, :final? true";
    let pairs = "0 :ok write [1 2]; 0 :ok write [3 4]; 0 :ok read [1 2]";
    let holders = "acquire [:n1 1]; 1 :invoke acquire [:n2 2]; 1 :ok acquire [:n2 2]";
    let drained = "enqueue [1 5]; enqueue [1 6]; dequeue [1 nil] -> [1 5]; drain nil -> [[1 6]]";
    let routed = "txn [[:append 1 1]], :key 1; txn [[:r 1 nil]], :key 2 -> [[:r 1 [1]]], :key 2";
    let set = "add [1 5]; read nil -> [1 [5]]";
    // The transfer ends when the first read begins, so it may come after it.
    let tie = "transfer {:from 0, :to 1, :amount 1}, :time 1 -> nil, :time 5; \
               read nil, :time 5 -> {0 7, 1 3}, :time 6; read nil, :time 7 -> {0 6, 1 4}, :time 8; \
               transfer {:from 0, :to 1, :amount 1}, :time 9 -> nil, :time 10";
    check(&[
        (&unanswered, "--check set", 3, "unchecked"),
        (early, "--check set --check eventual-set", 3, "UNKNOWN"),
        (unread, "--check set", 3, "no add was acknowledged"),
        (finals, "--check final-counter", 1, "found 7"),
        (pairs, "--model register", 2, "--keys tuple"),
        (pairs, "--model register --keys field", 1, "stale read"),
        (pairs, "--model register --keys tuple", 0, "VALID"),
        (holders, "--check lock", 3, "--keys tuple"),
        (drained, "--check queue", 0, "VALID"),
        (routed, "--check list-append", 0, "VALID"),
        (set, "--check set --keys field", 1, "INVALID"),
        (tie, "--model bank", 0, "VALID"),
    ]);
}

#[test]
fn arguments_only_in_the_completion() {
    let late = "only in the completion";
    let added = "add nil -> 5; read nil -> 5";
    let open = "0 :invoke add nil; 0 :info add 5; read nil -> 5";
    let timed_out = "add nil; 0 :invoke add nil; 0 :info add \"timeout\"; read nil -> 2";
    let written = "0 :invoke write nil; 0 :info write 5; read nil -> 5";
    let steps = "txn nil -> [[:append 1 2]]; 1 :invoke txn nil; txn nil -> [[:r 1 ";
    let owners = "acquire nil -> :a; 1 :invoke release nil; 1 :ok release :a; 2 :invoke acquire nil; \
                  2 :ok acquire :b; 2 :invoke release nil; 2 :ok release :b; acquire nil -> :a";
    let counts = "increment nil -> 1; increment nil -> 2; read nil -> 2";
    check(&[
        (added, "--check counter", 2, late),
        (added, "--check final-counter", 2, late),
        ("add nil -> 5; read nil -> 1", "--check counter", 2, late),
        (open, "--model counter", 2, late),
        (open, "--check counter", 2, late),
        (timed_out, "--model counter", 0, "VALID"),
        (
            "increment nil -> 5; read nil -> 5",
            "--check counter",
            1,
            "too high",
        ),
        (counts, "--check counter", 0, "VALID"),
        ("add nil -> :a; read nil -> [:a]", "--check set", 2, late),
        ("append nil -> 1; read nil -> [1]", "--check log", 2, late),
        (
            "enqueue nil -> :a; dequeue nil -> :a",
            "--check queue",
            2,
            late,
        ),
        ("echo nil -> :a", "--check echo", 2, late),
        (written, "--model register", 2, late),
        (
            "write nil -> 3; read nil -> [3 nil]",
            "--model versioned-register",
            0,
            "VALID",
        ),
        (
            &format!("{steps}[2 1]]]"),
            "--check list-append",
            1,
            "never written",
        ),
        (
            &format!("{steps}[2]]]"),
            "--check list-append",
            3,
            "UNKNOWN",
        ),
        (owners, "--check lock", 1, "INVALID"),
        ("add nil -> 1; read nil -> 1", "--check counter", 0, "VALID"),
    ]);
}

#[test]
fn locks_without_invocations() {
    let held = |[first, second]: [&str; 2], release: &str| {
        format!("0 :ok acquire {first}; 0 :ok release {release}; 1 :ok acquire {second}")
    };
    let refused = "0 :ok acquire 1; 1 :ok acquire false; 0 :ok release true";
    let owners = "acquire 2; release 2; acquire 1; release 1";
    let fenced = "--model fenced-lock";
    check(&[
        (&held(["1", "2"], "nil"), fenced, 0, "VALID"),
        (&held(["2", "1"], "nil"), fenced, 1, "INVALID"),
        (
            &held(["2", "1"], "nil"),
            "--check lock --field time=",
            1,
            "not larger",
        ),
        (&held(["1", "2"], "nil"), "--model mutex", 2, "fenced-lock"),
        (&held(["[7 1]", "[7 2]"], "[7 nil]"), fenced, 0, "VALID"),
        (&held(["1", "2"], "1"), fenced, 0, "VALID"),
        (&held(["1", "2"], "0"), fenced, 2, "whose lock"),
        (&held(["1", "2"], ":a"), fenced, 2, "whose lock"),
        (&held([":a", ":b"], "nil"), "--model mutex", 2, "whose lock"),
        (&held(["2", "1"], "2"), "--model mutex", 0, "VALID"),
        (
            &held(["2", "1"], "2"),
            "--check lock --field time=",
            1,
            "not larger",
        ),
        (refused, fenced, 0, "VALID"),
        (owners, "--check lock --field time=", 1, "not larger"),
    ]);
}

#[test]
fn results_without_invocations() {
    let unknown = "does not show the argument";
    let sums = "0 :ok add-and-get 1; 0 :ok add-and-get 2";
    let counts = "0 :ok increment 1; 0 :ok increment 2; 0 :ok read 2";
    let open = "0 :ok write 1; 0 :info write :timed-out; 1 :ok read 2";
    let flags = "0 :ok write true; 0 :ok write false; 0 :ok read true";
    let cleared = "0 :ok write 1; 0 :ok write nil; 0 :ok read nil";
    let sorted = "0 :ok read 1, :index 1; 1 :ok write 1, :index 0";
    let register = "--model register";
    check(&[
        (sums, "--model counter", 2, unknown),
        (sums, "--check counter", 2, unknown),
        (counts, "--model counter", 2, unknown),
        ("0 :ok add nil; 0 :ok read 1", "--model counter", 0, "VALID"),
        (
            "0 :ok add 2; 0 :info add nil",
            "--check counter",
            2,
            unknown,
        ),
        (
            "0 :ok add 2; 0 :ok increment nil; 0 :ok read 3",
            "--model counter",
            0,
            "VALID",
        ),
        (
            "0 :ok add 1; 0 :ok contains true",
            "--model set",
            2,
            unknown,
        ),
        ("0 :ok add true; 0 :ok read [1]", "--check set", 2, unknown),
        ("0 :ok echo :a", "--check echo", 2, unknown),
        (
            "0 :ok write 1; 0 :ok read [1 :a]",
            "--model versioned-register",
            2,
            unknown,
        ),
        ("0 :ok write nil; 0 :ok read 17", register, 2, unknown),
        ("0 :ok write \"OK\"; 0 :ok read 17", register, 2, unknown),
        (open, register, 2, unknown),
        (flags, register, 1, "are taken to run"),
        (cleared, register, 0, "VALID"),
        (sorted, register, 0, "VALID"),
    ]);
    let folder = store();
    let (file, out) = (folder.path().join("in"), folder.path().join("out.edn"));
    fs::write(&file, edn(sums)).unwrap();
    whitewater(&["convert", text(&file), text(&out)])
        .expect(2)
        .says(&[unknown]);
}

#[test]
fn appended_texts_are_no_numbers() {
    let by_value = "--model kv --numbers-by-value";
    let twice = |piece: &str, found: &str| {
        format!("append \"{piece}\"; append \"{piece}\"; get nil -> \"{found}\"")
    };
    check(&[
        (&twice("007", "007007"), by_value, 2, "leave out"),
        (&twice("007", "77"), by_value, 2, "leave out"),
        (&twice("1 ", "1 1 "), by_value, 2, "leave out"),
        (&twice("007", "007007"), "--model kv", 0, "VALID"),
        (&twice("7", "77"), by_value, 0, "VALID"),
        (&twice("7", "7"), by_value, 1, "INVALID"),
        ("put 17.0; get nil -> 17", by_value, 0, "VALID"),
    ]);
}

#[test]
fn reads_that_omit_the_key() {
    let set = |read: &str| format!("add [7 1]; add [7 2]; read {read}");
    let (asked, unasked) = (set("[7 nil] -> [1 2]"), set("nil -> [1 2]"));
    let log = "append [7 1]; append [8 2]; read nil -> [7 [1]]; read nil -> [8 [2]]";
    let queue = "enqueue [7 1]; dequeue nil -> 1";
    let register = "write [7 1]; read nil -> 1";
    check(&[
        (&asked, "--check set", 0, "keys are taken"),
        (&asked, "--check set --keys tuple", 0, "VALID"),
        (&unasked, "--check set", 1, "INVALID"),
        (&unasked, "--model set", 1, "INVALID"),
        (&unasked, "--check set --keys tuple", 0, "VALID"),
        (&unasked, "--model set --keys tuple", 0, "VALID"),
        (&unasked, "--check set --keys field", 1, "lost (2)"),
        (
            &set("nil -> [1]"),
            "--check set --keys tuple",
            1,
            "lost (1)",
        ),
        (&set("nil -> [[7 1]]"), "--check set", 1, "lost (1)"),
        (
            "add [7 1]; add [8 2]; read nil -> [1]",
            "--check set --keys tuple",
            2,
            "a tuple",
        ),
        (
            "add [7 2]; read nil -> [7 2]",
            "--check counter --keys tuple",
            0,
            "VALID",
        ),
        (log, "--check log", 1, "INVALID"),
        (log, "--check log --keys tuple", 0, "VALID"),
        (queue, "--check queue", 1, "INVALID"),
        (queue, "--model fifo-queue --keys tuple", 0, "VALID"),
        (register, "--model register", 1, "INVALID"),
        (register, "--model register --keys tuple", 0, "VALID"),
        (register, "--model register --initial 1", 1, "INVALID"),
    ]);
}

#[test]
fn queries_whose_key_nothing_shows() {
    let taken = "enqueue [1 5]; 1 :invoke dequeue nil; dequeue [1 nil]";
    let drained = "enqueue [1 5]; enqueue [1 6]; drain nil -> [[1 5] [1 6]]";
    check(&[
        (taken, "--check queue", 1, "has no key"),
        (
            "write [1 5]; read nil",
            "--model register --keys tuple",
            3,
            "has no key",
        ),
        (drained, "--check queue --keys tuple", 2, "expected a tuple"),
    ]);
}

#[test]
fn blanks_and_capitals() {
    let deleted = "get nil -> \"\"; put \"a\"; delete nil; get nil -> \"\"";
    let routed = "write 1, :Key 1; read nil, :Key 2";
    check(&[
        (deleted, "--model kv", 1, "--initial nil"),
        (deleted, "--model kv --initial \"\"", 1, "INVALID"),
        (routed, "--model register", 0, "key=Key"),
        ("write 1, :key 1, :Key 2", "--model register", 2, "ROLE=Key"),
    ]);
}

/// Only the last reads of a stored test are final, and only for the check of final reads.
#[test]
fn final_reads_of_a_stored_counter() {
    let stale = "add 1; read nil -> 99; read nil -> 1";
    let keyed = "add 1, :key 1; read nil, :key 1 -> 7, :key 1; add 1, :key 2; \
                 read nil, :key 2 -> 1, :key 2";
    let failed = "add 1; read nil -> 7; 0 :invoke read nil; 0 :fail read nil";
    for (entries, more, code) in [
        (stale, &[][..], 0),
        (stale, &["--check", "counter"], 1),
        (stale, &["--model", "counter"], 1),
        (keyed, &[], 1),
        (failed, &[], 3),
    ] {
        let folder = store();
        fs::write(folder.path().join("history.edn"), edn(entries)).unwrap();
        let args = ["check", text(folder.path()), "--check", "final-counter"];
        whitewater(&[&args, more].concat()).expect(code);
    }
}

#[test]
fn the_report_has_what_a_verdict_rests_on() {
    let folder = store();
    let (file, report) = (
        folder.path().join("history.edn"),
        folder.path().join("report"),
    );
    let transfer = "transfer {:from 0, :to 1, :amount 2}";
    let bank = format!("{transfer}; read nil -> {{0 3, 1 9}}; {transfer}");
    let set = "add 1; read nil -> [1]; read nil -> [1]; add 2";
    let blank = "get nil, :key 1 -> \"\", :key 1; put \"a\", :key 1";
    for (entries, more, words) in [
        (&*bank, &["--check", "bank"][..], "checked from that read"),
        (set, &["--check", "set"], "after the last read"),
        (blank, &["--model", "kv"], "--initial nil"),
        ("write 0", &[], "jepsen/register"),
    ] {
        fs::write(&file, edn(entries)).unwrap();
        let args = ["check", text(folder.path()), "--report", text(&report)];
        whitewater(&[&args, more].concat()).expect(0);
        assert!(
            fs::read_to_string(&report).unwrap().contains(words),
            "{words}"
        );
    }
    check(&[(blank, "--model kv --format edn", 3, "--initial")]);
}

/// Neither the layout nor the name of a field may change a verdict.
#[test]
fn values_and_missing_keys() {
    let folder = store();
    let file = folder.path().join("history");
    let kv = |found: &str| edn(&format!("get nil -> {found}")).replace(":f", ":key \"a\", :f");
    for (history, code) in [
        (kv("\"\""), 0),
        (format!("[{}]", kv("\"\"")), 0),
        (kv("nil"), 0),
        (kv("\"\"") + &kv("nil"), 1),
        (edn("put 1; get nil -> 2").replace(":value", ":val"), 1),
    ] {
        fs::write(&file, history).unwrap();
        whitewater(&["check", text(&file), "--model", "kv"]).expect(code);
    }
}
