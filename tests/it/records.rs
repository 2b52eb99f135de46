//! Histories with one record for each operation, and PolySI's form, through `check` and `convert`.

use std::fs;
use std::path::Path;

use crate::support::{store, text, whitewater};

fn write(folder: &Path, name: &str, content: &str) -> String {
    let file = folder.join(name);
    fs::write(&file, content).unwrap();
    text(&file).to_owned()
}

#[test]
fn the_files_of_several_clients_are_one_history() {
    let (folder, other) = (store(), store());
    let rows = "op,key,value,sent,acked_at\nput,x,1,1,2\nput,x,2,3,4\n";
    let writer = write(folder.path(), "a.csv", rows);
    let read = |at: u64| format!(r#"{{"op":"get","key":"x","value":1,"sent":{at},"acked_at":9}}"#);
    let reader = write(folder.path(), "b.jsonl", &read(4));
    let options = ["--model", "kv", "--field", "return=acked_at"];
    let check = |files: &[&str]| whitewater(&[&["check"], files, &options].concat());
    // The read begins at the very time that the second write ends.
    check(&[&writer, &reader])
        .expect(0)
        .says(&["is concurrent"]);
    write(folder.path(), "b.jsonl", &read(5));
    check(&[&writer, &reader])
        .expect(1)
        .says(&["a.csv:3", "b.jsonl:1"]);
    check(&[text(folder.path())]).expect(1);
    check(&[&writer, &writer]).expect(2).says(&["named twice"]);
    let twins = write(other.path(), "c.jsonl", &read(5).replace("\"x\"", "7"));
    let twin = write(other.path(), "d.jsonl", &read(5).replace("\"x\"", "\"7\""));
    check(&[&twins, &twin])
        .expect(2)
        .says(&["--numbers-by-value"]);
    let notes = write(other.path(), "notes.txt", "all went well");
    check(&[&writer, &notes]).expect(2).says(&["notes.txt"]);

    let merged = other.path().join("merged.edn");
    let files = ["convert", &writer, &reader, text(&merged)];
    whitewater(&[&files, &options[2..]].concat()).expect(0);
    whitewater(&["check", text(&merged), "--model", "kv"]).expect(1);
}

#[test]
fn a_verdict_that_rests_on_a_guessed_success_is_withheld() {
    let folder = store();
    // What the first and the second write end with, and the field that is in doubt.
    for (first, second, doubted) in [
        ("", r#","why":"EOF""#, Some("why")),
        (r#","why":null"#, r#","why":{"number":104}"#, Some("why")),
        (
            r#","msg":"stored""#,
            r#","msg":"connection reset""#,
            Some("msg"),
        ),
        (r#","http":200"#, r#","http":503"#, Some("http")),
        (
            "",
            r#","metadata":{"last":"IOError"}"#,
            Some("metadata.last"),
        ),
        ("", r#","remark":"after the failover""#, None),
        (r#","zone":"a""#, r#","zone":"b""#, None),
        (r#","bytes":90"#, r#","bytes":503"#, None),
        (r#","ok":true"#, r#","ok":true,"why":"EOF""#, None),
    ] {
        // The file is not in order of time.
        let operations = [
            (3, r#""op":"put","key":"x","value":2"#, second),
            (1, r#""op":"put","key":"x","value":1"#, first),
            (
                5,
                r#""op":"get","key":"x""#,
                r#","result":1,"remark":"this should fail""#,
            ),
        ];
        let records = operations.map(|(at, request, reply)| {
            format!(r#"{{"call":{at}0,"return":{at}5,{request}{reply}}}"#)
        });
        let events = operations.map(|(at, request, reply)| {
            format!(
                r#"{{"event":"call","client":1,"ts":{at}0,{request}}}
                   {{"event":"return","client":1,"ts":{at}5{reply}}}"#
            )
        });
        for rows in [records, events] {
            let file = write(folder.path(), "log.jsonl", &rows.join("\n"));
            let check = |options: &[&str]| {
                whitewater(&[&["check", &file, "--model", "kv"], options].concat())
            };
            let Some(path) = doubted else {
                check(&[]).expect(1);
                continue;
            };
            let [error, ignore] = ["error", "ignore"].map(|role| format!("{role}={path}"));
            check(&[]).expect(3).says(&[&error, &ignore]);
            check(&["--field", &ignore]).expect(1);
            check(&["--field", &error, "--status", "*=unknown"]).expect(0);
            // No reading explains a value that nobody wrote.
            fs::write(
                &file,
                rows.join("\n").replace(r#""result":1"#, r#""result":9"#),
            )
            .unwrap();
            check(&[]).expect(1);
        }
    }
}

#[test]
fn a_result_that_may_be_a_total_is_not_passed_over() {
    let folder = store();
    let rows = "op,value,result,call,return\nincr,5,5,1,2\nincr,5,5,3,4\n";
    let file = write(folder.path(), "log.csv", rows);
    let check =
        |options: &[&str]| whitewater(&[&["check", &file, "--model", "counter"], options].concat());
    check(&[]).expect(3).says(&["--op incr=add-and-get"]);
    check(&["--op", "incr=add-and-get"]).expect(1);
    check(&["--op", "incr=add"]).expect(0);
}

#[test]
fn a_history_in_which_no_read_counts_is_not_valid() {
    let folder = store();
    let rows = "op,value,status,call,return\nread,,served,1,2\nwrite,1,ok,3,4\n";
    let file = write(folder.path(), "log.csv", rows);
    let check = |options: &[&str]| {
        whitewater(
            &[
                &["check", &file, "--model", "register", "--status"],
                options,
            ]
            .concat(),
        )
    };
    check(&["served=ok"]).expect(0);
    for options in [
        &["*=unknown"][..],
        &["served=fail"],
        &["served=ok", "--nil-reads", "any"],
    ] {
        check(options).expect(3).says(&["1 read, but none counts"]);
    }
}

#[test]
fn versions_are_not_passed_over() {
    let folder = store();
    let rows = "call,return,Input.Op,Input.Value,Input.Version,Output.Err\n\
                1,2,1,a,0,OK\n3,4,1,b,0,OK\n";
    let file = write(folder.path(), "lab.csv", rows);
    let check = |model| whitewater(&["check", &file, "--model", model]);
    check("kv").expect(2).says(&["--model versioned-register"]);
    check("versioned-register").expect(1);
}

#[test]
fn the_order_of_polysis_lines_is_no_real_time() {
    let folder = store();
    let file = write(folder.path(), "h.txt", "w(1,5,0,0)\nr(1,0,1,1)\n");
    let converted = folder.path().join("h.jsonl");
    whitewater(&["convert", &file, text(&converted)]).expect(0);
    let check = |file: &str, model| {
        whitewater(&[
            "check",
            file,
            "--check",
            "rw-register",
            "--consistency-model",
            model,
        ])
    };
    for file in [&file, text(&converted)] {
        check(file, "strong-session-serializable").expect(0);
        check(file, "strict-serializable")
            .expect(3)
            .says(&["needs real time"]);
        whitewater(&["check", file, "--model", "multi-register"]).expect(2);
    }
    let one_session = write(folder.path(), "s.txt", "w(1,5,0,0)\nr(1,0,0,1)\n");
    check(&one_session, "serializable").expect(0);
    check(&one_session, "strict-serializable").expect(1);
}

#[test]
fn a_named_client_keeps_its_name_as_the_holder_of_a_lock_and_as_a_reader() {
    let folder = store();
    let named = |rows: &str| {
        let rows = format!("client,op,value,call,return\n{rows}");
        write(folder.path(), "named.csv", &rows)
    };
    let report = folder.path().join("report.html");
    let lock = named("ann,acquire,,1,2\nbob,acquire,,3,4\n");
    whitewater(&[
        "check",
        &lock,
        "--model",
        "mutex",
        "--report",
        text(&report),
    ])
    .expect(1);
    let page = fs::read_to_string(report).unwrap();
    assert!(page.contains("process ann holds the lock"));

    let set = named("ann,add,1,1,2\nann,read,[1],3,4\nbob,read,[],5,6\n");
    whitewater(&["check", &set, "--check", "eventual-set"])
        .expect(1)
        .says(&["the last read of process bob"]);
}
