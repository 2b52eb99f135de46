//! Snapshots of all reports, for histories that between them reach every check and every note.
//!
//! After an intended change, run these tests with `INSTA_UPDATE=always` and read the diff.

use checkers::models::{ModelKind, ModelOptions};
use checkers::{Cancel, Limits};
use histories::History;

use super::json::{self, Document};
use super::screen::Extent;
use super::{html, text};
use crate::judge::judgement::{Judged, judge, lacking_kinds};
use crate::judge::outcome::Outcome;
use crate::judge::story::Story;
use crate::judge::violations::{TIME_MS, Violations};
use crate::notice::UnavailableFault;
use crate::plan::criteria::Criteria;
use crate::plan::format::Plan;
use crate::store::RunFolder;

fn judged(history: &History, criteria: &Criteria) -> Judged {
    let limits = Limits {
        threads: 1,
        ..Limits::default()
    };
    let mut judged = judge(history, criteria, &limits, &Cancel::new()).unwrap();
    judged.elapsed_ms = 3;
    judged
}

/// Compares the reports of a run with the snapshot `name`.
fn assert_run(name: &str, history: History) {
    assert_changed_run(name, history, |_| {});
}

fn assert_changed_run(name: &str, history: History, change: fn(&mut Outcome)) {
    let run = history.header.run.clone().unwrap();
    let criteria = Criteria::of_run(&run.system, &run.workload, &run.model).unwrap();
    let judged = judged(&history, &criteria);
    let lacking = lacking_kinds(&history, &judged);
    let mut plan = Plan::default();
    plan.system.name = run.system;
    plan.system.nodes = run.nodes.into_iter().map(Into::into).collect();
    (plan.workload.name, plan.check.model) = (run.workload, run.model);
    let store = tempfile::tempdir().unwrap();
    let path = store.path().join("run-7");
    std::fs::create_dir(&path).unwrap();
    std::fs::write(path.join("plan.toml"), "").unwrap();
    let mut outcome = Outcome {
        folder: RunFolder::open(&path).unwrap(),
        plan,
        violations: Violations::find(&history, &judged.report, criteria.model.as_ref(), TIME_MS),
        judged: Some((history, judged)),
        failure: None,
        unavailable: Vec::new(),
        stopped: false,
        live: Default::default(),
        complaints: Vec::new(),
    };
    change(&mut outcome);
    assert_eq!(super::write(&outcome), [""; 0]);
    let screen = outcome
        .text_within(Extent::Screen)
        .unwrap()
        .replace(&outcome.shown_path(), "runs/run-7");
    let is_invalid = screen.starts_with("INVALID");
    assert_eq!(is_invalid, screen.contains("--details"));
    if is_invalid {
        assert!(screen.lines().count() <= 33, "{screen}");
    }
    if name == "stale_read" {
        let page = include_str!("../../docs/output.md");
        assert!(
            page.contains(&screen),
            "docs/output.md should show:\n{screen}"
        );
    }
    let read = |name| std::fs::read_to_string(path.join(name)).unwrap();
    let reports = [
        ("text", outcome.text().unwrap()),
        ("lacking kinds", lacking.join(", ")),
        ("JSON", read("verdict.json")),
        ("HTML", visible(&read("report.html"))),
    ];
    assert_reports(name, &reports, &outcome.shown_path());
}

fn assert_reports(name: &str, reports: &[(&str, String)], folder: &str) {
    let section = |(title, text): &(&str, String)| format!("==== {title}\n{}\n", text.trim_end());
    let all = String::from_iter(reports.iter().map(section)).replace(folder, "runs/run-7");
    let all = all.replace(env!("CARGO_PKG_VERSION"), "VERSION");
    insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(name, all);
    });
}

/// Returns the text that a browser shows without running scripts, with a line for each block.
fn visible(page: &str) -> String {
    let (mut text, mut hidden) = (String::new(), None);
    for (tag, after) in page.split('<').filter_map(|it| it.split_once('>')) {
        match (hidden, tag.split(' ').next().unwrap()) {
            (Some(open), name) if name.strip_prefix('/') == Some(open) => hidden = None,
            (Some(_), _) => {}
            (None, name @ ("script" | "style" | "textarea" | "title")) => hidden = Some(name),
            (None, "h1" | "h2" | "h3" | "p" | "pre" | "div" | "li" | "tr" | "svg") => text += "\n",
            (None, "td" | "th" | "dd" | "text" | "br" | "button" | "label") => text += " | ",
            _ => {}
        }
        if hidden.is_none() {
            text += after;
        }
    }
    let lines = text.lines().map(|line| line.trim_matches([' ', '|']));
    let lines = Vec::from_iter(lines.filter(|line| !line.is_empty()));
    let entities = [
        ("&quot;", "\""),
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&amp;", "&"),
    ];
    (entities.iter()).fold(lines.join("\n"), |text, (from, to)| text.replace(from, to))
}

fn register(faults: &[&str]) -> Story {
    Story::run("raft-kv", "register", "cas-register", faults)
}

#[test]
fn a_valid_run_with_faults() {
    let history = register(&["kill", "io-error"]).tell(
        r#"
        disk :ordered
        failover {:election_ms 300}
        availability {:wanted "0.5"}
        version {:node :n1 :version "1.0"}
        leader {:leader :n1 :term 1}
        role {:node :n1 :leads true :term 1 :follows :n1 :term_is_kept true}
        role {:node :n2 :leads false :term 1 :follows :n1 :term_is_kept true}
        contend
        kill {:id 1 :phase :inject :targets [:n1] :effective true}
        n1 write 2 ! connection refused
        role {:node :n2 :leads true :term 2 :follows :n2 :term_is_kept true}
        role {:node :n1 :silent "connection refused"}
        role {:node :n3 :leads false :term 2 :follows :n2 :term_is_kept true}
        leader {:leader :n2 :term 2}
        n2 write 3 @ 5
        kill {:id 1 :phase :heal :targets [:n1]}
        version {:node :n1 :version "1.1"}
        io-error {:id 2 :phase :begin :targets [:n3]}
        io-error {:id 2 :phase :inject :targets [:n3] :parameters {:operation :fsync} :effective true}
        n2 write 4 @ 6
        io-error {:id 2 :phase :heal :targets [:n3] :evidence {:n3 {:hits 1}}}
        wait 2000
        node-exit {:node :n3 :text "node n3 exited with status 1" :died_of 2 :last_errors [:io]}
        recovery {:limit_ms 5000 :took_ms 40 :stalled_ms 0 :waited_ms 40}
        nodes {:limit_ms 5000 :problems {:n1 nil :n2 nil :n3 nil} :logs {} :without_data []}
        replicas {:keys 1 :nodes [:n1 :n2 :n3] :digests {:n1 "a" :n2 "a"} :unasked {:n3 "timeout"}}
        n1 read nil -> 4
        n2 read nil -> 4
        log-failures {:count 0 :unread []
          :lines [{:text "n3: fatal: fsync" :count 1 :under "fault 2 (io-error)"}]}
        capture {:zero_unix_us 1700000000000000}
        disturbance "3 packets were lost outside any fault"
        "#,
    );
    assert_changed_run("valid", history, |outcome| {
        let refusals = [
            ("partition", "no network namespaces"),
            ("pause-thread", "the program is stripped"),
            ("reorder", "no network namespaces"),
        ];
        outcome.unavailable = Vec::from(refusals.map(|(kind, cause)| UnavailableFault {
            kind: kind.into(),
            cause: cause.into(),
            remedy: "change that".into(),
        }));
    });
}

#[test]
fn a_stale_read_that_stopped_the_run() {
    let history = register(&["partition", "kill"]).tell(
        "
        leader {:leader :n1 :term 1}
        role {:node :n1 :leads true :term 1}
        contend
        partition {:id 1 :phase :inject :targets [:n1] :effective true
          :parameters {:shape :bridge :cut [[:n1 :n2] [:n1 :n3]]}}
        role {:node :n2 :leads true :term 2}
        leader {:leader :n2 :term 2}
        n2 write 2
        n1 read nil -> 1
        partition {:id 1 :phase :heal :targets [:n1]}
        ",
    );
    assert_changed_run("stale_read", history, |outcome| {
        (outcome.stopped, outcome.live.stopped) = (true, true);
        outcome.live.violation = Some("key \"k\": read → 1 fits into no order".into());
    });
}

#[test]
fn a_write_that_a_power_loss_took() {
    let history = register(&["power-loss"]).tell(
        r#"
        disk :strict
        role {:node :n1 :leads true :term 3 :term_is_kept true}
        contend
        n1 write 2
        power-loss {:id 1 :phase :inject :targets [:n1 :n2 :n3] :effective true :evidence {
          :n1 {:lost_bytes 96 :lost_names 5 :files {:log 96}
            :names ["create db" "create db/LOCK" "create a" "rename a to b" "remove c"]}
          :n2 {:lost_bytes 10 :files {:a 1 :b 2 :c 3 :d 4} :names []}
          :n3 {:lost_bytes 0 :files {} :names []}}}
        power-loss {:id 1 :phase :heal :targets [:n1 :n2 :n3]}
        role {:node :n1 :leads true :term 1 :term_is_kept true}
        n1 read nil -> 1
        recovery {:limit_ms 5000 :took_ms 40}
        nodes {:limit_ms 5000 :problems {:n1 nil :n2 nil :n3 nil} :logs {} :without_data [:n3]}
        "#,
    );
    assert_run("power_loss", history);
}

#[test]
fn a_cycle_of_transactions() {
    let history = Story::run("postgres", "list-append", "", &[]).tell(
        r#"
        sql {:begin "BEGIN" :begin_read_only "BEGIN READ ONLY" :ids :text :has_lists true
          :tables [{:name "t" :create "" :read "SELECT v FROM t WHERE k = $1"
            :write ["UPDATE t SET v = v || $2 WHERE k = $1" "INSERT INTO t VALUES ($1, $2)"]}]}
        consistency {:models [:strict-serializable] :promised_while "only with one primary"}
        n1 txn [[:append :x 1]]
        n2 txn [[:r :x nil] [:append :y 1]] -> [[:r :x []] [:append :y 1]]
        recovery {:limit_ms 5000 :took_ms 40}
        replicas {:keys 2 :nodes [:n1]}
        n1 txn [[:r :x nil] [:r :y nil]] -> [[:r :x [1]] [:r :y [1]]]
        "#,
    );
    assert_run("cycle", history);
}

#[test]
fn a_node_exit_and_no_failover() {
    let history = register(&["pause"]).tell(
        r#"
        failover {}
        leader {:leader :n1 :term 1}
        role {:node :n2 :leads false :follows :n1}
        role {:node :n3 :leads false}
        pause {:id 1 :phase :inject :targets [:n1] :effective true}
        contend
        wait 2000
        pause {:id 1 :phase :heal :targets [:n1]}
        node-exit {:node :n2 :text "node n2 was killed by signal 9; its last lines:\n  | out of memory"}
        recovery {:limit_ms 5000 :took_ms 40}
        nodes {:limit_ms 5000 :problems {:n1 nil :n2 nil :n3 nil} :logs {} :without_data []}
        "#,
    );
    assert_run("node_exit", history);
}

#[test]
fn failures_in_the_logs() {
    let history = register(&[]).tell(
        r#"
        contend
        node-exit {:node :n2 :text "node n2 exited with status 101"}
        recovery {:limit_ms 5000 :took_ms 40}
        nodes {:limit_ms 5000 :problems {:n1 nil :n2 "connection refused"}
          :logs {:n2 "starting | panic: gone | bye"} :without_data []}
        log-failures {:count 3 :unread ["n3/stderr.log: permission denied"]
          :lines [{:text "n2: panic: gone" :count 2} "n1: as an older release wrote it"]}
        "#,
    );
    assert_run("log_failures", history);
}

/// A run at whose end the nodes n1 and n2 agree at position 9, and n3 differs.
fn differing(position: u64, more: &str) -> History {
    register(&[]).tell(&format!(
        r#"
        contend
        recovery {{:limit_ms 5000 :took_ms 40}}
        replicas {{:keys 1 :nodes [:n1 :n2 :n3] :digests {{:n1 "a" :n2 "a" :n3 "b"}} :unasked {{}}
          :positions {{:n1 9 :n2 9 :n3 {position}}} :advancing [] :quiet_ms 2000 {more}}}
        "#
    ))
}

#[test]
fn replicas_that_differ() {
    assert_run("diverged", differing(9, ""));
    assert_run("stuck", differing(4, ""));
    assert_run("stalled", differing(4, ":stalled_ms 1900 :waited_ms 2000"));
}

#[test]
fn what_was_repaired_before_the_end() {
    let history = register(&["kill"]).tell(
        r#"
        liveness {:limit_ms 1000}
        role {:node :n1 :leads false :term 4}
        contend
        checkpoint {:took_ms 30}
        kill {:id 1 :phase :begin :targets [:n3]}
        kill {:id 1 :phase :inject :targets [:n3] :effective true}
        n1 write 2 ! no leader
        wait 1500
        outage {:since_ms 400 :failed {:n1 7 :n2 5} :lost_ms 0}
        kill {:id 1 :phase :heal :targets [:n3]}
        recovery {:limit_ms 5000 :took_ms 40}
        digests {:samples 30 :compared 8 :conflict {:position 9
          :first {:node :n3 :digest "a" :at_ms 300} :second {:node :n1 :digest "b" :at_ms 2500}}}
        "#,
    );
    assert_run("repaired", history);
}

#[test]
fn a_cluster_that_does_not_recover() {
    let history = register(&[]).tell(
        r#"
        contend
        n1 write 2 ! no leader
        recovery {:limit_ms 5000 :took_ms nil :stalled_ms 0 :waited_ms 5000}
        nodes {:limit_ms 5000 :problems {:n1 nil :n2 nil} :logs {:n1 "no quorum"} :without_data []}
        replicas {:keys 1 :nodes [:n1 :n2] :digests {:n1 "a" :n2 "b"} :quiet_ms 2000}
        "#,
    );
    assert_run("no_recovery", history);
}

#[test]
fn a_kind_of_fault_that_never_happened() {
    let history = register(&["kill"]).tell("contend\nrecovery {:limit_ms 5000 :took_ms 40}");
    assert_run("unexercised", history);
}

#[test]
fn a_maelstrom_run() {
    let history = Story::run("maelstrom", "txn-list-append", "", &["partition"]).tell(
        r#"
        availability {:wanted :total}
        consistency {:models [:monotonic-atomic-view]}
        n1 txn [[:append :x 1]]
        n2 txn [[:r :x nil]] -> [[:r :x [1]]]
        n3 txn [[:append :x 2]] ! timeout
        recovery {:limit_ms 5000 :took_ms nil :decides false}
        settled
        messages {:operations 3 :all {:sent 8 :received 6 :per_operation "2.66"}
          :clients {:sent 6 :received 5 :per_operation "2.00"}
          :servers {:sent 2 :received 1 :per_operation "0.66"} :between_nodes 0
          :remarks {:late {:first "n3 replied after the timeout" :count 1}
            :zero_for_null {:first "n2 sent 0 for null" :count 2}}
          :dropped {:partitioned 1 "client gone" 1} :duplicated 2 :overtaken 0 :server_types {:read 2}}
        "#,
    );
    assert_run("maelstrom", history);
}

#[test]
fn a_run_that_was_cut_short_before_its_nodes_agreed() {
    let history = Story::run("maelstrom", "g-counter", "", &[]).tell(
        r#"
        availability {:wanted :total}
        n1 add 2
        settled
        n2 read nil -> 0
        cut-short "n3 closed its output"
        "#,
    );
    assert_changed_run("cut_short", history, |outcome| {
        outcome.failure = Some("n3 closed its output".to_owned().into());
    });
}

#[test]
fn a_foreign_history() {
    let history = Story::foreign().tell("n1 write 1\nstart-partition :majority\nn2 read nil -> 5");
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Register));
    let judged = judged(&history, &criteria);
    let page = html::Page {
        title: "history.edn",
        history: &history,
        report: &judged.report,
        violations: &Violations::find(&history, &judged.report, None, TIME_MS),
        command: "whitewater check history.edn",
        recipe: &Default::default(),
        timings: None,
        checked_in_ms: None,
        plan: None,
        folder: None,
        is_in_folder: false,
        failure: None,
        unavailable: &[],
        messages: None,
    };
    let document = Document::of_check(&judged).with_history(&history);
    let reports = [
        (
            "text",
            text::render(
                &judged,
                &history,
                &Default::default(),
                None,
                None,
                super::screen::Extent::Whole,
            ),
        ),
        ("JSON", json::to_text(&document)),
        ("HTML", visible(&page.render())),
    ];
    assert_reports("foreign", &reports, "runs/run-7");
}
