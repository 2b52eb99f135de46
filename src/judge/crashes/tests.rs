use checkers::Verdict::{Invalid, Unknown, Valid};

use super::Standing::*;
use super::*;
use crate::judge::story::Story;
use crate::judge::tests::verdict;

fn step(word: &str) -> String {
    let crash = |text: &str| match text.split_once('+') {
        Some((class, message)) => {
            format!(":crash {{:message :{message} :frame :f :class :{class}}}")
        }
        None => format!(":crash {{:message :{text} :class :{text}}}"),
    };
    let exit = |more: &str| format!("node-exit {{:node :n1 :text :gone :code 2 {more}}}");
    let logged = |class, is_in_stream, fate| {
        format!(
            "logged-crash {{:node :n1 :log :log :is_in_stream {is_in_stream} :count 1 :at_ms 9 \
             :quote :lines :is_tolerated false :fate :{fate} :faults [1] {}}}",
            crash(class)
        )
    };
    let policy = ":restarted {:loop_exits 3 :loop_gap_ms 1 :is_early false}";
    let heal = |kind, evidence| {
        format!("{kind} {{:id 1 :phase :heal :targets [:n1] :evidence {{:n1 {{{evidence}}}}}}}")
    };
    match word.split_once(':').unwrap_or((word, "")) {
        ("exit", "") => exit(""),
        ("exit", class) => exit(&crash(class)),
        ("gave-up", error) => exit(&format!(":last_errors [:{error}]")),
        ("killed", _) => "node-exit {:node :n1 :text :gone :code 137}".into(),
        ("outlived", class) => exit(&(crash(class) + " :died_of 1")),
        ("tolerated", class) => exit(&(crash(class) + " :is_tolerated true")),
        ("restarted", "") => exit(policy),
        ("restarted", class) => exit(&format!("{} {policy}", crash(class))),
        ("last-start", _) => exit(":is_tolerated true :failed_starts 3"),
        (fate @ ("died" | "unseen" | "recovered"), class) => logged(class, true, fate),
        ("file", class) => logged(class, false, "died"),
        ("later", _) => "wait 5000".into(),
        ("missed", kind) => heal(kind, ":hits 0"),
        ("healed", kind) => heal(kind, ""),
        ("failed-read", _) => {
            "io-error {:id 1 :phase :begin :targets [:n1] :parameters {:operation :read}}".into()
        }
        ("fired", _) => heal("failpoint", ":point :p :fired true :crashed true"),
        (kind, node) => format!("{kind} {{:id 1 :phase :begin :targets [:{node}]}}"),
    }
}

#[test]
fn a_crash_is_a_violation_unless_it_is_declared_or_names_the_error_of_a_fault() {
    #[rustfmt::skip]
    let rows = [
        ("exit:stop", &[Violation][..], Invalid),
        ("exit", &[Unexplained], Unknown),
        ("exit:exhaustion", &[Unexplained], Unknown),
        ("partition:n1 exit:stop", &[Violation], Invalid),
        // The fault's error, or its own effect.
        ("io-error:n1 exit:stop+EIO", &[Fault], Valid),
        ("io-error:n1 exit:stop+SIGBUS", &[Fault], Valid),
        ("io-error:n1 gave-up:io", &[Fault], Valid),
        ("failed-read exit:stop+corrupt", &[Fault], Valid),
        ("io-error:n1 died:stop+EIO", &[Fault], Valid),
        ("memory-limit:n1 exit:exhaustion+ENOMEM", &[Fault], Valid),
        ("memory-limit:n1 killed", &[Fault], Valid),
        ("disk-full:n1 exit:exhaustion+ENOSPC missed:disk-full", &[Fault], Valid),
        ("bit-flip:n1 healed:bit-flip later exit:stop+corrupt", &[Fault], Valid),
        ("fd-limit:n1 healed:fd-limit later outlived:stop+EMFILE", &[Fault], Valid),
        ("failpoint:n1 exit:stop fired", &[Failpoint], Valid),
        // Anything else after a failed call or a damaged file.
        ("io-error:n1 exit:stop", &[Unexplained], Unknown),
        ("io-error:n1 exit:stop+EMFILE", &[Unexplained], Unknown),
        ("io-error:n1 exit", &[Unexplained], Unknown),
        ("io-error:n1 exit:stop+corrupt", &[Unexplained], Unknown),
        ("failed-read exit:stop", &[Unexplained], Unknown),
        ("io-error:n1 killed", &[Unexplained], Unknown),
        ("io-error:n1 died:stop", &[Unexplained], Unknown),
        ("fd-limit:n1 healed:fd-limit later outlived:stop", &[Unexplained], Unknown),
        ("bit-flip:n1 exit:stop", &[Unexplained], Unknown),
        ("bit-flip:n2 exit:stop+corrupt", &[Unexplained], Unknown),
        ("rollback:n1 exit:stop", &[Unexplained], Unknown),
        // No call of this process failed.
        ("io-error:n2 exit:stop+EIO", &[Violation], Invalid),
        ("io-error:n1 exit:stop+EIO missed:io-error", &[Violation], Invalid),
        ("disk-full:n1 exit:stop missed:disk-full", &[Violation], Invalid),
        ("io-error:n1 healed:io-error later exit:stop+EIO", &[Violation], Invalid),
        ("failpoint:n1 fired exit:stop", &[Violation], Invalid),
        ("exit:stop later bit-flip:n2", &[Violation], Invalid),
        ("io-error:n1 exit:memory-error+EIO", &[Violation], Invalid),
        ("failpoint:n1 exit:memory-error fired", &[Violation], Invalid),
        // Declarations.
        ("tolerated:memory-error", &[Pattern], Valid),
        ("restarted", &[RestartPolicy], Valid),
        ("restarted:stop", &[Violation], Invalid),
        ("restarted:memory-error died:memory-error", &[Violation], Invalid),
        ("last-start", &[Pattern], Unknown),
        // Reports without an exit.
        ("died:stop", &[Violation], Invalid),
        ("unseen:stop", &[Unexplained], Unknown),
        ("recovered:stop", &[Logged], Valid),
        ("io-error:n1 unseen:warning", &[Violation], Invalid),
        ("died:memory-error", &[Violation], Invalid),
        ("io-error:n1 exit:stop+EIO died:memory-error", &[Violation, Fault], Invalid),
        ("io-error:n1 exit:stop+EIO died:stop", &[Unexplained, Fault], Unknown),
        ("io-error:n1 exit:stop+EIO unseen:stop+PoisonError", &[Fault], Valid),
        ("exit file:stop", &[Violation], Invalid),
        ("later exit file:stop", &[Violation, Unexplained], Invalid),
    ];
    for (words, standings, expected) in rows {
        let steps = Vec::from_iter(words.split(' ').map(step)).join("\n");
        let counts = CrashCount::of(&Story::run("raft-kv", "register", "", &[]).tell(&steps));
        let mut standings = standings.to_vec();
        standings.sort();
        assert_eq!(
            Vec::from_iter(counts.iter().map(|count| count.standing)),
            standings,
            "{words}"
        );
        assert_eq!(verdict("node-exits", &steps), Some(expected), "{words}");
    }
}

#[test]
fn a_node_that_is_no_member_yet_may_give_up_if_a_fault_keeps_its_peers_away() {
    let begin =
        |kind, id, more| format!("{kind} {{:id {id} :phase :begin :targets [:n1] {more}}}\n");
    let (cut, replace) = (begin("partition", 1, ""), begin("replace", 2, ""));
    let early_cut = begin("partition", 1, ":parameters {:first_start true}");
    let healed = |ready| {
        format!(
            "{replace}replace {{:id 2 :phase :heal :targets [:n1] :evidence {{:n1 {{:ready {ready}}}}}}}\n{cut}"
        )
    };
    let (role, refused) = ("role {:node :n1 :leads false}\n", "gave-up:unreachable");
    for (faults, exit, expected) in [
        (healed(false), refused, Valid),
        (healed(false) + role, refused, Unknown),
        (healed(true), refused, Unknown),
        (early_cut.clone(), refused, Valid),
        (early_cut.clone(), "exit", Unknown),
        (early_cut, "exit:stop+ECONNREFUSED", Invalid),
        (replace.clone() + &cut, refused, Valid),
        (replace, refused, Unknown),
        (cut, refused, Unknown),
    ] {
        let steps = faults + &step(exit);
        assert_eq!(verdict("node-exits", &steps), Some(expected), "{steps}");
    }
}

#[test]
fn a_log_that_was_not_searched_may_hide_a_crash() {
    assert_eq!(verdict("node-exits", "unsearched-log :why"), Some(Unknown));
}
