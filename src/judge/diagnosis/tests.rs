//! Each cause needs its evidence, and is not named without it.

use checkers::models::{ModelKind, ModelOptions};
use checkers::results::Report;
use checkers::{Cancel, Limits};
use histories::{Event, EventType, History, Outcome, Process, RunInfo, Value, edn};

use super::{Cause, diagnose};
use crate::judge::judgement::judge;
use crate::judge::story::Story;
use crate::plan::criteria::Criteria;

/// Diagnoses a story with one step a second, such as `n1 leads 1; n1 put a; n1 kill; n2 get b`.
fn causes(story: &str) -> Vec<Cause> {
    let mut history = History::default();
    history.header.run = Some(RunInfo {
        nodes: ["n1", "n2", "n3"].map(String::from).into(),
        ..RunInfo::default()
    });
    for (second, step) in (0..).zip(story.split("; ")) {
        let mut words = step.splitn(3, ' ');
        let [node, verb, argument] = [(); 3].map(|()| words.next().unwrap_or("nil"));
        let mut push = |process, kind, f: &str, value| {
            let index = history.events.len() as u64;
            let (time_ns, key, node) = (
                second * 1_000_000_000 + index,
                Some("k".into()),
                Some(node.into()),
            );
            history.events.push(Event {
                index,
                time_ns,
                process,
                kind,
                f: f.into(),
                key,
                value,
                node,
                error: None,
                path: Vec::new(),
            });
        };
        match verb {
            "leads" | "follows" => {
                let role = format!(
                    r#"{{"node" "{node}" "leads" {} "term" {argument} "term_is_kept" true}}"#,
                    verb == "leads"
                );
                push(
                    Process::Nemesis,
                    EventType::Info,
                    "role",
                    edn::parse_value(&role).unwrap(),
                );
            }
            "is-down" => {
                let problems = format!(r#"{{"problems" {{"{node}" "it exited"}}}}"#);
                push(
                    Process::Nemesis,
                    EventType::Info,
                    "nodes",
                    edn::parse_value(&problems).unwrap(),
                );
            }
            "put" | "append" | "get" => {
                let text = Value::from(format!("{argument} "));
                let (input, output) = if verb == "get" {
                    (Value::Nil, text)
                } else {
                    (text, Value::Nil)
                };
                push(Process::Client(0), EventType::Invoke, verb, input);
                push(Process::Client(0), EventType::Ok, verb, output);
            }
            kind => {
                for (phase, evidence) in [("inject", argument), ("heal", "nil")] {
                    let fault = format!(
                        r#"{{"id" {second} "phase" "{phase}" "targets" ["{node}"] "parameters" {{"operation" "fsync"}} "evidence" {{"{node}" {evidence}}}}}"#
                    );
                    push(
                        Process::Nemesis,
                        EventType::Info,
                        kind,
                        edn::parse_value(&fault).unwrap(),
                    );
                }
            }
        }
    }
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Kv));
    diagnose(
        &history,
        &judge(&history, &criteria, &Limits::default(), &Cancel::new())
            .unwrap()
            .report,
    )
}

#[test]
fn the_first_cause_follows_from_the_evidence() {
    let rows = [
        ("n1 get b", None),
        ("n1 get a", Some("unknown")),
        ("n2 leads 2; n2 get a", Some("two-leaders")),
        ("n1 kill; n1 follows 1", Some("forgotten-term")),
        ("n1 append c; n1 get b c c", Some("applied-twice")),
        ("n2 leads 3; n2 put c; n1 get b", Some("deposed-leader")),
        (
            "n2 leads 3; n2 put c; n1 clock-jump; n1 get b",
            Some("clock-fault"),
        ),
        (
            "n2 leads 3; n2 put c; n3 clock-jump; n1 get b",
            Some("deposed-leader"),
        ),
        (
            "n3 member-change; n2 leads 3; n2 get a",
            Some("member-change"),
        ),
        ("n2 follows 2; n2 get a", Some("follower-read")),
        ("n3 leads 3; n2 follows 3; n2 get a", Some("leader-change")),
        ("n1 kill; n2 leads 3; n2 get a", Some("leader-change")),
        (
            "n1 kill; n3 kill; n2 leads 3; n2 get a",
            Some("leader-change"),
        ),
        ("n1 kill; n1 leads 3; n1 get a", Some("restart")),
        ("n1 power-loss; n1 leads 3; n1 get a", Some("restart")),
        (
            r#"n1 power-loss {"files" {"log" 9}}; n1 leads 3; n1 get a"#,
            Some("power-loss"),
        ),
        ("n1 bit-flip; n1 get z", Some("damaged-data")),
        ("n2 bit-flip; n1 get z", Some("unknown")),
    ];
    for (ending, expected) in rows {
        let found = causes(&format!("n1 leads 2; n1 put a; n1 put b; {ending}"));
        assert_eq!(
            found.first().map(|cause| cause.name),
            expected,
            "{ending}: {found:?}"
        );
    }
}

/// Like `causes`. The step `n1 HOLE` is a failed fsync, then a power loss that takes its data.
fn causes_with_holes(story: &str) -> Vec<Cause> {
    let steps = story.split("; ").map(|step| match step.strip_suffix(" HOLE") {
        Some(node) => format!(
            r#"{node} io-error; {node} power-loss {{"files" {{"log" 9}} "stranded" {{"log" 9}}}}"#
        ),
        None => step.to_owned(),
    });
    causes(&steps.collect::<Vec<_>>().join("; "))
}

#[test]
fn a_failed_fsync_comes_first_if_the_violation_leads_to_it_and_is_absent_otherwise() {
    let rows = [
        ("n1 HOLE; n1 leads 3; n1 get a", "failed-fsync"),
        ("n2 HOLE; n3 leads 3; n3 get a", "failed-fsync"),
        ("n1 HOLE; n1 follows 1", "failed-fsync"),
        ("n2 HOLE; n3 leads 2", "failed-fsync"),
        ("n2 HOLE; n2 is-down", "failed-fsync"),
        // The power loss took nothing that the failed fsync had stranded.
        (
            r#"n1 io-error; n1 power-loss {"files" {"log" 9}}; n1 leads 3; n1 get a"#,
            "power-loss",
        ),
        ("n1 io-error; n1 kill; n1 follows 1", "forgotten-term"),
        // It hit another node.
        ("n3 HOLE; n2 follows 2; n2 get a", "follower-read"),
        ("n3 HOLE; n1 kill; n1 follows 1", "forgotten-term"),
        ("n3 HOLE; n2 is-down", "node-failure"),
        ("n2 leads 3; n2 put c; n3 HOLE; n1 get b", "deposed-leader"),
        // It came too early or too late.
        ("n2 HOLE; n1 put c; n2 follows 2; n2 get b", "follower-read"),
        ("n2 follows 2; n2 get a; n2 HOLE", "follower-read"),
        (
            "n1 HOLE; n1 leads 3; n1 kill; n1 follows 1",
            "forgotten-term",
        ),
        ("n2 HOLE; n2 get b; n2 is-down", "node-failure"),
        ("n2 HOLE; n2 leads 3; n3 leads 3", "two-leaders"),
    ];
    for (ending, expected) in rows {
        let found = causes_with_holes(&format!("n1 leads 2; n1 put a; n1 put b; {ending}"));
        let names: Vec<&str> = found.iter().map(|cause| cause.name).collect();
        assert_eq!(names[0], expected, "{ending}: {found:?}");
        assert!(!names[1..].contains(&"failed-fsync"), "{ending}");
    }
}

#[test]
fn a_failed_fsync_is_told_from_the_error_to_its_sequel() {
    assert_eq!(
        causes_with_holes("n1 leads 2; n1 put a; n2 HOLE; n2 is-down")[0].to_string(),
        "Data was lost after a failed fsync. An fsync failed on n2, last in fault 2 (io-error of n2 at \
         2.00 s). The file stayed in use, but later fsyncs skip the pages that failed. Then fault 3 \
         (power-loss of n2 at 3.00 s) took 9 bytes of `log` on n2. Afterwards n2 did not serve again."
    );
}

/// Judges and diagnoses a register run with the steps of a [`Story`].
fn told(steps: &str) -> (Report, Vec<Cause>) {
    let history = Story::run("raft-kv", "register", "", &[]).tell(steps);
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::CasRegister));
    let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new());
    let report = judged.unwrap().report;
    let causes = diagnose(&history, &report);
    (report, causes)
}

/// The steps of a fault that is healed at once.
fn fault(id: u64, kind: &str, node: &str, more: &str) -> String {
    let step = |phase| format!("{kind} {{:id {id} :phase :{phase} :targets [:{node}] {more}}}\n");
    ["begin", "inject", "heal"].map(step).concat()
}

fn logged(node: &str, event: &str) -> String {
    format!("logged {{:node :{node} :event :{event} :term 5 :age_ms 1}}\n")
}

#[test]
fn what_the_nodes_report_names_a_cause() {
    let vote = |candidate| logged("n3", &format!("vote :candidate :{candidate}"));
    let (first, second) = (
        vote("a") + &logged("n1", "leader"),
        vote("b") + &logged("n2", "leader"),
    );
    let (begun, installed) = (logged("n1", "snapshot_begun"), |node| {
        logged(node, "snapshot_installed")
    });
    let stuck = "recovery {:limit_ms 9 :took_ms 1}\n\
                 replicas {:digests {} :positions {:n1 9 :n2 3 :n3 9} :behind [:n2]}"
        .to_owned();
    let point = r#":parameters {:moment :before} :evidence {:n2 {:hits 1 :at "rename snap/*"}}"#;
    let (up, silent) = (
        "role {:node :n2 :leads false}\n",
        "role {:node :n2 :silent :refused}\n",
    );
    let down = "nodes {:problems {:n2 :refused}}";
    let rows: [(&[&str], &str); 10] = [
        (&[&vote("a"), &vote("b")], "A node voted twice in one term"),
        (
            &[&first, &fault(1, "kill", "n3", ""), &second],
            "A node forgot its vote in a restart",
        ),
        (&[&first, &logged("n2", "leader")], "Two leaders in term 5"),
        (&[&begun, &stuck], "A snapshot was begun and never finished"),
        (
            &[&begun, &begun, &installed("n3"), &stuck],
            "A snapshot was begun and never finished",
        ),
        (
            &[&begun, &installed("n3"), &stuck],
            "A replica stopped catching up",
        ),
        (
            &[&begun, &begun, &installed("n2"), &stuck],
            "A replica stopped catching up",
        ),
        (
            &[
                up,
                &fault(1, "crash-point", "n2", point),
                silent,
                &fault(2, "kill", "n2", ""),
                down,
            ],
            "A node did not start again after a crash before `rename snap/*`",
        ),
        (
            &[
                silent,
                &fault(1, "kill", "n2", ""),
                up,
                "wait 900\n",
                silent,
                down,
            ],
            "A node failed",
        ),
        (
            &[
                "digests {:samples 2 :compared 1 :conflict {:position 7 :first {:node :n1 :digest :a \
               :at_ms 1} :second {:node :n2 :digest :b :at_ms 2}}}",
            ],
            "The replicas diverged",
        ),
    ];
    for (steps, title) in rows {
        let (_, causes) = told(&format!("n1 write 1\n{}", steps.concat()));
        assert_eq!(causes[0].title, title, "{steps:?}");
    }
}

#[test]
fn a_node_that_does_not_start_again_is_named_with_what_it_lost() {
    let lost = r#":evidence {:n2 {:lost_names 4
        :names ["create .probe" "remove .probe" "create member" "create member/wal"]}}"#;
    let (_, causes) = told(&format!(
        "n1 write 1\nrole {{:node :n2 :leads false}}\n{}role {{:node :n2 :silent :refused}}\n\
         nodes {{:problems {{:n2 :refused}}}}",
        fault(1, "power-loss", "n2", &lost.replace('\n', ""))
    ));
    let said = causes[0].to_string();
    let loss = "It lost `member`, made or renamed, but the parent folder was not synced.";
    assert!(said.contains(loss), "{said}");
}

#[test]
fn a_failed_write_that_was_read_is_a_cause_and_is_listed() {
    for update in ["write 2", "cas [1 2]"] {
        let (report, causes) = told(&format!("n1 write 1\nn1 {update} ! busy\nn2 read nil -> 2"));
        assert_eq!(causes[0].name, "failed-write", "{update}");
        let found = report.counterexample.unwrap();
        let outcomes = Vec::from_iter(found.core.iter().map(|it| it.operation.outcome));
        assert_eq!(
            (outcomes, found.culprit),
            (vec![Outcome::Fail, Outcome::Ok], 1)
        );
    }
    // Another write explains the value, which is stale.
    let (_, causes) = told("n1 write 2\nn1 write 2 ! busy\nn1 write 1\nn1 read nil -> 2");
    assert_ne!(causes[0].name, "failed-write");
}

#[test]
fn only_faults_around_the_violation_are_offered() {
    let loss = |id| fault(id, "power-loss", "n3", ":evidence {:n3 {:files {:log 9}}}");
    let offered = |between: &str| {
        let stale = format!("n1 write 1\nn1 write 2\n{between}n1 read nil -> 1\n");
        let (report, causes) = told(&format!("{}wait 5000\n{stale}{}", loss(1), loss(3)));
        let text = format!("{:?} {causes:?}", report.leading().unwrap().details);
        Vec::from_iter((1..=3).filter(|id| text.contains(&format!("fault {id}"))))
    };
    assert!(offered("").is_empty());
    assert_eq!(offered(&loss(2)), [2]);
}

#[test]
fn a_transaction_that_reads_a_key_twice_was_not_applied_twice() {
    let history = Story::run("raft-kv", "list-append", "", &[]).tell(
        "n1 txn [[:r :x nil]] -> [[:r :x nil]]
n1 txn [[:append :x 1]]
n2 txn [[:r :x nil] [:r :x nil]]",
    );
    let criteria = Criteria::of_run("raft-kv", "list-append", "").unwrap();
    let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new());
    assert_eq!(
        diagnose(&history, &judged.unwrap().report)[0].name,
        "unknown"
    );
}

/// The note that n1 and n2 told different digests at this time.
fn conflict(at_ms: u64) -> String {
    let sample = |node| format!("{{:node :{node} :digest :{node} :at_ms {at_ms}}}");
    let (first, second) = (sample("n1"), sample("n2"));
    format!(
        "digests {{:samples 2 :compared 1 :conflict {{:position 7 :first {first} :second {second}}}}}\n"
    )
}

#[test]
fn damage_explains_a_difference_of_its_node_since_the_last_checkpoint() {
    for (kind, node, between, expected) in [
        ("bit-flip", "n2", "", "damaged-data"),
        ("torn-write", "n1", "", "damaged-data"),
        ("bit-flip", "n3", "", "diverged-replicas"),
        ("kill", "n2", "", "diverged-replicas"),
        (
            "torn-write",
            "n1",
            "checkpoint {:took_ms 1}\n",
            "diverged-replicas",
        ),
    ] {
        let (damage, conflict) = (fault(1, kind, node, ""), conflict(5_000));
        let (_, causes) = told(&format!(
            "n1 write 1\n{damage}{between}wait 5000\n{conflict}"
        ));
        assert_eq!(causes[0].name, expected, "{kind} of {node} {between}");
    }
}

#[test]
fn a_difference_is_told_with_the_fault_of_its_own_time() {
    let [early, late] = [1, 2].map(|id| fault(id, "pause", "n2", ""));
    let conflict = conflict(1_000);
    let steps =
        format!("n1 write 1\nn1 write 2\n{early}wait 5000\n{late}n2 read nil -> 1\n{conflict}");
    let said = told(&steps).1[0].to_string();
    assert!(
        said.contains("fault 1") && !said.contains("fault 2"),
        "{said}"
    );
}

#[test]
fn an_append_to_two_diverged_replicas_was_not_applied_twice() {
    let steps = r#"n1 append "a "
n3 put "p " ? lost
n1 append "b "
n1 get nil -> "a b "
n2 get nil -> "p b "
"#;
    for (ending, expected) in [("", "applied-twice"), (&*conflict(1), "diverged-replicas")] {
        let history = Story::run("raft-kv", "kv", "", &[]).tell(&format!("{steps}{ending}"));
        let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Kv));
        let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new());
        assert_eq!(
            diagnose(&history, &judged.unwrap().report)[0].name,
            expected
        );
    }
}

#[test]
fn a_mismatched_cas_whose_value_was_read_is_a_failed_write() {
    let (report, causes) = told("n1 write 1\nn1 cas [3 2] -> false\nn2 read nil -> 2");
    assert_eq!(causes[0].name, "failed-write");
    let core = report.counterexample.unwrap().core;
    assert!(core.iter().map(|it| &*it.operation.f).eq(["cas", "read"]));
}

#[test]
fn a_stale_read_is_set_against_the_write_that_it_missed() {
    let steps = "n1 write 1\nn1 cas [1 2] -> true\nn2 write 3\nn1 read nil -> 2";
    let mut history = Story::run("raft-kv", "register", "", &[]).tell(steps);
    // The cas ends last, and yet must have come before the write of 3.
    let events = Vec::from_iter(std::mem::take(&mut history.events).iter());
    for (place, moved) in events.iter().zip([0, 1, 2, 4, 5, 3, 6, 7]) {
        let (index, time_ns) = (place.index, place.time_ns);
        history.events.push(Event {
            index,
            time_ns,
            ..events[moved].clone()
        });
    }
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::CasRegister));
    let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new());
    let said = diagnose(&history, &judged.unwrap().report)[0].to_string();
    assert!(said.contains("n2 answered write 3;"), "{said}");
}
