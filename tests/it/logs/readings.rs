//! Where two plausible readings disagree, the verdict is `unknown`, and each hint settles it.

use std::fs;

use super::{REGISTER, check, events};
use crate::dialects::edn;
use crate::support::{store, text, whitewater};

/// Checks that a log has no verdict, and that its hint names options which give these two.
#[track_caller]
fn is_settled_by(log: &str, model: &str, valid: &str, invalid: &str) {
    let with = |option: &str| format!("{model} {option}");
    let hinted = |option: &str| option.split(' ').next().unwrap().to_owned();
    check(&[
        (log, model, 3, &hinted(valid)),
        (log, model, 3, &hinted(invalid)),
        (log, &with(valid), 0, "VALID"),
        (log, &with(invalid), 1, "INVALID"),
    ]);
}

#[test]
#[rustfmt::skip]
fn the_order() {
    let ties = "0 :invoke write 1 :time 1; 0 :ok write 1 :time 2; 1 :invoke read nil :time 2; 1 :ok read nil :time 3";
    is_settled_by(&edn(ties), REGISTER, "--field time=time", "--field time=");
    let completions = "0 :ok read 1; 1 :ok write 1";
    let joined = events("read > value=1; write value=1 >").replacen("process=0", "process=1", 2);
    let dated = |ms: u8| format!(
        "op=write value=1 call=2026-01-01T00:00:00Z return=2026-01-01T00:00:01Z|\
         op=read value=null call=2026-01-01T00:00:01.{ms:03}Z return=2026-01-01T00:00:02Z"
    );
    check(&[
        (&edn(completions), REGISTER, 3, "invocations"),
        (&edn(completions), "--model register --field time=", 1, "INVALID"),
        (&edn("0 :ok write 1; 0 :ok write 2; 0 :ok read 1"), REGISTER, 1, "INVALID"),
        (&joined, REGISTER, 3, "joined"),
        (&joined, "--model register --field time=", 1, "INVALID"),
        (&joined.replacen("value=1", "value=2", 1), REGISTER, 1, "INVALID"),
        (&dated(2), REGISTER, 3, "--one-clock"),
        (&dated(2), "--model register --one-clock", 1, "INVALID"),
        (&dated(200), REGISTER, 1, "INVALID"),
    ]);
}

#[test]
#[rustfmt::skip]
fn the_outcomes() {
    let log = "0\t:invoke\t:write\t1;0\t:ok\t:write\t1;0\t:invoke\t:cas\t[1 2];0\t:fail\t:cas\t[1 2];";
    is_settled_by(log, REGISTER, "--failed-cas no-effect", "--failed-cas observed");
    let remark = "op=write k=a value=1 call=1 return=2 why=timeout; op=write k=a value=2 call=3 return=4; op=read k=a value=1 call=5 return=6";
    is_settled_by(remark, REGISTER, "--field error=why", "--field ignore=why");
    check(&[
        (&format!("{};{{'process':0,'ty", events("write value=1 >")), REGISTER, 3, "cut off"),
        (&edn("0 :invoke acquire nil; 0 :ok acquire nil; 1 :invoke acquire nil; 1 :ok acquire nil"), "--check lock", 3, "--lease"),
    ]);
}

#[test]
#[rustfmt::skip]
fn the_values() {
    is_settled_by(&events("read > value=0; write value=1 >"), REGISTER, "--initial 0", "--initial nil");
    is_settled_by(&edn("write 1; read nil -> \"1\""), REGISTER, "--numbers-by-value", "--numbers-as-written");
    check(&[
        (&edn("read nil -> \"\"; write 1"), REGISTER, 3, "--initial"),
        // No register starts so.
        (&events("read > value=7; write value=1 >"), REGISTER, 1, "INVALID"),
        (&events("read > value=0; write value=1 >; read > value=0"), REGISTER, 1, "INVALID"),
    ]);
}

#[test]
fn a_store_is_checked_test_by_test() {
    let folder = store();
    for (test, day, read) in [("a register", 1, 2), ("b register", 2, 1)] {
        let run = folder
            .path()
            .join(format!("{test}/2026010{day}T000000.000Z"));
        fs::create_dir_all(&run).unwrap();
        let history = edn(&format!("write 1; read nil -> {read}"));
        fs::write(run.join("history.edn"), history).unwrap();
    }
    let all = ["check", text(folder.path()), "--model", "register"];
    (whitewater(&all).expect(1)).says(&["a register\nINVALID", "b register\nVALID"]);
    let json = [&all[..], &["--json"]].concat();
    whitewater(&json).expect(2).says(&["a store with 2 tests"]);
}
