use checkers::Verdict::{Invalid, Unknown, Valid};

use super::Standing::*;
use super::*;
use crate::judge::story::Story;
use crate::judge::tests::verdict;

fn step(word: &str) -> String {
    let crash = |class| format!(":crash {{:message :{class} :class :{class}}}");
    let exit = |more: &str| format!("node-exit {{:node :n1 :text :gone :code 2 {more}}}");
    let logged = |class, is_in_stream| {
        format!(
            "logged-crash {{:node :n1 :log :log :is_in_stream {is_in_stream} :count 1 :at_ms 0 \
             :quote :lines :is_tolerated false {}}}",
            crash(class)
        )
    };
    let policy = ":restarted {:loop_exits 3 :loop_gap_ms 1 :is_early false}";
    match word.split_once(':').unwrap_or((word, "")) {
        ("exit", "") => exit(""),
        ("exit", class) => exit(&crash(class)),
        ("tolerated", class) => exit(&(crash(class) + " :is_tolerated true")),
        ("restarted", class) => exit(&format!("{} {policy}", crash(class))),
        ("last-start", _) => exit(":is_tolerated true :failed_starts 3"),
        ("stream", class) => logged(class, true),
        ("file", class) => logged(class, false),
        ("later", _) => "wait 5000".into(),
        ("missed", _) => {
            "io-error {:id 1 :phase :heal :targets [:n1] :evidence {:n1 {:hits 0}}}".into()
        }
        (kind, node) => format!("{kind} {{:id 1 :phase :begin :targets [:{node}]}}"),
    }
}

#[test]
fn a_crash_is_a_violation_unless_something_justifies_it() {
    for (words, standings, expected) in [
        ("exit:stop", &[Violation][..], Invalid),
        ("exit", &[Unexplained], Unknown),
        ("exit:exhaustion", &[Unexplained], Unknown),
        ("partition:n1 exit:stop", &[Violation], Invalid),
        ("io-error:n1 exit:stop", &[Fault], Valid),
        ("io-error:n2 exit:stop", &[Violation], Invalid),
        ("io-error:n1 exit:stop missed", &[Violation], Invalid),
        ("io-error:n1 exit:memory-error", &[Violation], Invalid),
        ("memory-limit:n1 exit:exhaustion", &[Fault], Valid),
        ("bit-flip:n2 exit:stop", &[Unexplained], Unknown),
        ("exit:stop bit-flip:n2", &[Violation], Invalid),
        ("rollback:n1 exit:stop", &[Unexplained], Unknown),
        ("tolerated:memory-error", &[Pattern], Valid),
        (
            "restarted:memory-error stream:memory-error",
            &[RestartPolicy],
            Valid,
        ),
        ("last-start", &[Pattern], Unknown),
        ("stream:warning", &[Logged], Valid),
        ("stream:memory-error", &[Violation], Invalid),
        (
            "io-error:n1 exit:stop stream:memory-error",
            &[Violation, Fault],
            Invalid,
        ),
        ("exit file:stop", &[Violation], Invalid),
        ("later exit file:stop", &[Logged, Unexplained], Unknown),
    ] {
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
