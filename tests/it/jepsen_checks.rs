//! The options of Jepsen's checkers reach the checks and the model, or are refused.

use std::fs;

use crate::support::{store, text, whitewater};

const OVERDRAFT: &str = "\
{:process 0, :type :ok, :f :read, :value {0 7, 1 0}}
{:process 0, :type :ok, :f :transfer, :value {:from 1, :to 0, :amount 2}}
{:process 0, :type :ok, :f :read, :value {0 9, 1 -2}}";

const STALE: &str = "\
{:process 0, :type :ok, :f :add, :value 4}
{:process 0, :type :ok, :f :read, :value []}
{:process 0, :type :ok, :f :read, :value [4 4]}";

const MARKED: &str = "\
{:process 0, :type :ok, :f :add, :value 4}
{:process 1, :type :ok, :f :read, :value 0}
{:process 0, :type :ok, :f :read, :value 4, :final? true}";

const INVENTED: &str = "\
{:process 0, :type :ok, :f :add, :value 4}
{:process 0, :type :ok, :f :read, :value [4 5]}";

const LOST: &str = "\
{:process 0, :type :ok, :f :enqueue, :value 1}
{:process 0, :type :ok, :f :enqueue, :value 2}
{:process 0, :type :ok, :f :dequeue, :value 2}
{:process 0, :type :ok, :f :dequeue, :value nil}";

#[test]
fn settings_and_marks_change_the_verdict() {
    let folder = store();
    let file = folder.path().join("history.edn");
    let totals = "--check bank-totals --negative-balances";
    for (history, args, code, words) in [
        (OVERDRAFT, "--check bank", 1, "--negative-balances"),
        (OVERDRAFT, "--model bank", 1, "INVALID"),
        (OVERDRAFT, "--check bank --negative-balances", 0, "forks 0"),
        (OVERDRAFT, "--model bank --negative-balances", 0, "VALID"),
        (OVERDRAFT, totals, 3, "--total-amount"),
        (OVERDRAFT, &format!("{totals} --total-amount 7"), 0, "VALID"),
        (
            OVERDRAFT,
            &format!("{totals} --total-amount 8"),
            1,
            "wrong totals",
        ),
        (
            OVERDRAFT,
            &format!("{totals} --accounts 0,2"),
            1,
            "the account 1",
        ),
        (STALE, "--check set-full", 0, "stale 1"),
        (STALE, "--check set-full --linearizable", 1, "stale (1)"),
        (
            STALE,
            "--check set",
            1,
            "--check set-full gives that reading",
        ),
        (STALE, "--check set --linearizable", 2, "does nothing"),
        (STALE, "--check set --negative-balances", 2, "does nothing"),
        (INVENTED, "--workload jepsen/set-full", 3, "no client added"),
        (INVENTED, "--check set-full", 0, "unexpected 1"),
        (LOST, "--workload jepsen/queue", 3, "--check at-most-once"),
        (LOST, "--check at-most-once", 0, "VALID"),
        (MARKED, "--check final-counter", 0, "final reads 1"),
    ] {
        fs::write(&file, history).unwrap();
        let mut all = vec!["check", text(&file)];
        all.extend(args.split(' '));
        whitewater(&all).expect(code).says(&[words]);
    }
}
