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
