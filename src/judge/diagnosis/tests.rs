mod focus;
mod outages;

use checkers::models::{ModelKind, ModelOptions};
use checkers::results::Report;
use checkers::{Cancel, Limits};
use histories::{Event, History, Outcome};
use seeds::{Purpose, Stream};

use super::{Diagnosis, diagnose, other_violations};
use crate::judge::judgement::judge;
use crate::judge::story::Story;
use crate::plan::criteria::Criteria;

/// Builds a run from steps such as `n1 leads 2; n1 write 1; n1 kill; n2 read 1`. A step that is none
/// of these short forms is one of a [`Story`]. Each takes a second.
pub(crate) fn history(workload: &str, steps: &str) -> History {
    let mut told = String::new();
    for (id, step) in steps.split("; ").enumerate() {
        let mut words = step.splitn(3, ' ');
        let [node, verb, rest] = [(); 3].map(|()| words.next().unwrap_or_default());
        let logged =
            |event: &str| format!("logged {{:node :{node} :event :{event} :term 5 :age_ms 1}}");
        let lines = match verb {
            "leads" | "follows" => format!(
                "role {{:node :{node} :leads {} :term {rest} :term_is_kept true}}",
                verb == "leads"
            ),
            "read" | "get" => format!("{node} {verb} nil -> {rest}"),
            "logs" => logged(rest),
            "votes" => logged(&format!("vote :candidate :{rest}")),
            "is-silent" => format!("role {{:node :{node} :silent :refused}}"),
            "cannot-start" => format!(
                "node-exit {{:node :{node} :text :ended :failed_starts 3 :error {{:message :{rest} :class :stop}}}}"
            ),
            "is-down" => format!("nodes {{:problems {{:{node} :refused}}}}"),
            "differs" => {
                let [first, second] = [node, rest]
                    .map(|node| format!("{{:node :{node} :digest :{node} :at_ms {id}100}}"));
                format!(
                    "digests {{:samples 2 :compared 1 :conflict {{:position 7 :first {first} :second {second}}}}}"
                )
            }
            "rest" => "replicas {:keys 1 :nodes [:n1 :n2 :n3]}".to_owned(),
            _ if verb.parse::<faults::kinds::Kind>().is_ok() => ["begin", "inject", "heal"]
                .map(|phase| {
                    format!("{verb} {{:id {id} :phase :{phase} :targets [:{node}] {rest}}}")
                })
                .join("\n"),
            _ => step.to_owned(),
        };
        told += &format!("{lines}\nwait {}\n", 900 - 100 * lines.lines().count());
    }
    Story::run("raft-kv", workload, "", &[]).tell(&told)
}

pub(crate) fn report(history: &History) -> Report {
    let criteria = match &*history.header.run.as_ref().unwrap().workload {
        "register" => Criteria::of_model(ModelOptions::new(ModelKind::CasRegister)),
        "kv" => Criteria::of_model(ModelOptions::new(ModelKind::Kv)),
        other => Criteria::of_run("raft-kv", other, "").unwrap(),
    };
    judge(history, &criteria, &Limits::default(), &Cancel::new())
        .unwrap()
        .report
}

fn diagnosis(workload: &str, steps: &str) -> Diagnosis {
    let history = history(workload, steps);
    Diagnosis::of(&history, &report(&history)).expect(steps)
}

fn story(steps: &str) -> Vec<String> {
    diagnosis("register", steps)
        .story
        .into_iter()
        .map(|line| line.text)
        .collect()
}

const START: &str = "n1 leads 2; n2 follows 2; n1 write 1; n1 write 2";
const STUCK: &str = "recovery {:limit_ms 9 :took_ms 1}; replicas {:digests {} :positions {:n1 9 :n2 3 :n3 9} :behind [:n2]}";

/// What follows `START`, its fingerprint, and its released name.
const CASES: &[(&str, &str, &str)] = &[
    (
        "n2 read 1; n2 read 2",
        "stale read at a follower",
        "follower-read",
    ),
    ("n2 read 1", "stale read at a follower", "follower-read"),
    (
        "n1 read 1; n1 read 2",
        "stale read at the leader",
        "unknown",
    ),
    (
        "n2 leads 3; n2 write 3; n1 read 2",
        "stale read at a deposed leader",
        "deposed-leader",
    ),
    (
        "n1 kill; n2 leads 3; n2 read 1; n2 read 2",
        "stale read at the leader",
        "leader-change",
    ),
    (
        "n1 kill; n2 leads 3; n2 read 1; n2 write 3",
        "stale read or lost write",
        "leader-change",
    ),
    (
        "n1 kill; n2 leads 3; n2 read 1; n2 cas [1 3] -> true",
        "lost write",
        "leader-change",
    ),
    // An old leader that still takes writes may be reported as a follower.
    (
        "n2 write 3; n1 read 2",
        "stale read or lost write",
        "leader-change",
    ),
    (
        "n2 leads 3; n2 read 1; n1 follows 3; n1 read 2",
        "stale read or lost write",
        "leader-change",
    ),
    // The new leader has not been seen to lead yet.
    (
        "n1 kill; n2 read 1; all rest; n2 read 1",
        "lost write",
        "leader-change",
    ),
    (
        "n1 kill; n1 leads 3; all rest; n1 read 1",
        "lost write",
        "restart",
    ),
    (
        "n1 power-loss :evidence {:n1 {:files {:log 9}}}; n1 leads 3; all rest; n1 read 1",
        "lost write",
        "power-loss",
    ),
    (
        "n1 power-loss :evidence {:n1 {:files {:log 9} :stranded {:log 9}}}; n1 leads 3; all rest; n1 read 1",
        "lost write",
        "failed-fsync",
    ),
    (
        "n1 member-change; n2 leads 3; all rest; n2 read 1",
        "lost write",
        "member-change",
    ),
    (
        "n1 cas [2 3] -> true; n1 cas [2 4] -> true",
        "lost write",
        "race",
    ),
    (
        "n1 differs n2; n2 read 1",
        "replicas differ",
        "diverged-replicas",
    ),
    (
        "n2 bit-flip; n1 differs n2",
        "replicas differ",
        "damaged-data",
    ),
    (
        "n2 bit-flip; checkpoint {:took_ms 1}; n1 differs n2",
        "replicas differ",
        "diverged-replicas",
    ),
    (
        "n1 write 3 ! busy; n2 read 3",
        "refused write took effect",
        "failed-write",
    ),
    (
        "n1 cas [7 3] -> false; n2 read 3",
        "refused write took effect",
        "failed-write",
    ),
    (
        "n1 write 1 ! busy; n2 read 1",
        "inconsistent answers",
        "unknown",
    ),
    ("n1 read 9", "unwritten value", "unknown"),
    (
        "n1 kill; n1 follows 1",
        "broken invariant: terms never decrease",
        "forgotten-term",
    ),
    (
        "n2 leads 2; n2 cas [1 3] -> true",
        "lost write (broken: one leader per term)",
        "two-leaders",
    ),
    (
        "n2 votes a; n2 votes b",
        "broken invariant: one vote per term",
        "second-vote",
    ),
    (
        "n2 kill; n2 is-down",
        "node down: running but not serving",
        "failed-restart",
    ),
    (
        "n2 kill; n2 follows 2; n2 is-silent; n2 is-down",
        "node down: running but not serving",
        "node-failure",
    ),
    (STUCK, "stuck replica", "stuck-replica"),
];

#[test]
fn the_symptom_says_what_became_of_the_data() {
    let wrong = CASES.iter().filter_map(|(ending, symptom, name)| {
        let history = history("register", &format!("{START}; {ending}"));
        let report = report(&history);
        let found = Diagnosis::of(&history, &report)
            .expect(ending)
            .fingerprint()
            .to_string();
        let cause = diagnose(&history, &report)[0].name;
        ((&*found, cause) != (symptom, name)).then(|| format!("{ending}: {found}, {cause}"))
    });
    assert_eq!(Vec::from_iter(wrong), [""; 0]);
}

#[test]
#[ignore = "slow, in CI"]
fn irrelevant_events_change_nothing() {
    const IDLE: &str = "wait 0";
    let of_bystander = [
        "n3 pause",
        "n3 clock-jump",
        "n3 kill",
        "n3 bit-flip",
        "n3 logs snapshot_installed",
    ];
    let afterwards = [
        "n1 kill",
        "n2 clock-jump",
        "n2 power-loss",
        "n1 partition",
        "n2 logs snapshot_installed",
    ];
    let mut stream = Stream::new(1, Purpose::Campaign, 0);
    for (ending, symptom, _) in CASES.iter().cycle().take(10 * CASES.len()) {
        let (mut plain, mut noisy) = (Vec::new(), Vec::new());
        for step in START.split("; ").chain(ending.split("; ")) {
            // Any node may have held the last copy of a lost write.
            let noise = Some(*stream.pick(&of_bystander).unwrap())
                .filter(|noise| !(symptom.contains("lost") && noise.contains("bit-flip")));
            plain.extend([step, IDLE]);
            noisy.extend([step, noise.unwrap_or(IDLE)]);
        }
        noisy.extend((0..3).map(|_| *stream.pick(&afterwards).unwrap()));
        // A later violation that is graver heads the report in its place.
        if ![
            "node down: running but not serving",
            "stuck replica",
            "replicas differ",
        ]
        .contains(symptom)
        {
            noisy.extend(["n2 follows 9", "n2 kill", "n2 follows 8"]);
        }
        let [plain, noisy] = [plain, noisy].map(|steps| steps.join("; "));
        // The noise shifts the indexes of the events.
        let uncited = |steps| {
            let mut found = diagnosis("register", steps);
            found.story.iter_mut().for_each(|line| line.events.clear());
            found
        };
        assert_eq!(uncited(&plain), uncited(&noisy), "{noisy}");
    }
}

#[test]
fn every_workload_gives_a_lost_write_the_same_name() {
    for (workload, write, read) in [
        ("register", "write 1", "read nil"),
        ("kv", r#"append "a ""#, "get nil"),
        ("set", "add 1", "read []"),
    ] {
        let steps =
            format!("n1 leads 2; n1 {write}; n1 kill; n2 leads 3; n2 {read}; all rest; n2 {read}");
        assert_eq!(
            diagnosis(workload, &steps).symptom.to_string(),
            "lost write",
            "{workload}"
        );
    }
}

#[test]
fn an_invariant_counts_only_before_the_symptom_and_on_its_nodes() {
    for (ending, expected) in [
        ("n2 kill; n2 follows 1; n2 read 1", true),
        ("n3 follows 2; n3 kill; n3 follows 1; n2 read 1", false),
        ("n2 read 1; n2 kill; n2 follows 1", false),
    ] {
        assert_eq!(
            diagnosis("register", &format!("{START}; {ending}"))
                .invariant
                .is_some(),
            expected,
            "{ending}"
        );
    }
    let forgotten = "n1 write 1; n3 votes a; n1 logs leader; n3 kill; n2 logs leader; n3 votes b";
    assert_eq!(
        diagnosis("register", forgotten).title,
        "An invariant was broken: one vote per term"
    );
}

#[test]
fn the_story_follows_the_write() {
    let loss = "n1 power-loss :evidence {:n1 {:files {:log 9}}}";
    assert_eq!(
        story(&format!(
            "n1 pause; {START}; {loss}; n3 pause; n2 leads 3; n2 read 1; n2 kill; all rest; n2 read 1"
        )),
        [
            r#"n1 (leader, term 2) acknowledges write 2 on key "k""#,
            "fault 5: power-loss of n1, restarted by 5.30 s; n1 loses 9 bytes of `log`, written and never synced",
            "n2 is seen to lead term 3",
            r#"n2 (leader, term 3) answers read → 1 on key "k""#,
            r#"n2 answers read → 1 on key "k": a final read, without the write"#,
        ]
    );
}

#[test]
fn a_long_story_keeps_its_evidence_and_counts_what_it_leaves_out() {
    let found = diagnosis(
        "register",
        &format!("{START}; {}n2 read 1", "n2 pause; ".repeat(20)),
    );
    assert!(found.story.len() == 10 && found.story.is_sorted_by_key(|line| line.at_ns));
    assert!(found.story[0].text.contains("write 2") && found.story[9].text.contains("read"));
    assert!(found.remarks.concat().contains("leaves out 12 "));
}

#[test]
fn a_node_that_does_not_start_again_is_told_with_its_crash_and_its_loss() {
    for (fault, expected) in [
        (
            r#"power-loss :evidence {:n2 {:lost_names 3 :names ["create .probe" "remove .probe" "create member"]}}"#,
            "n2 loses `member`",
        ),
        (
            r#"crash-point :parameters {:moment :before} :evidence {:n2 {:hits 1 :at "rename snap/*"}}"#,
            "before `rename snap/*`",
        ),
    ] {
        let told = story(&format!("{START}; n2 {fault}; n2 is-down")).join("\n");
        assert!(told.contains(expected), "{told}");
    }
}

#[test]
fn a_refused_write_that_was_read_is_in_the_proof() {
    for (update, outcome) in [
        ("write 2 ! busy", Outcome::Fail),
        ("cas [1 2] ! busy", Outcome::Fail),
        ("cas [3 2] -> false", Outcome::Ok),
    ] {
        let found = report(&history(
            "register",
            &format!("n1 write 1; n1 {update}; n2 read 2"),
        ))
        .counterexample
        .unwrap();
        let outcomes = Vec::from_iter(found.core.iter().map(|core| core.operation.outcome));
        assert_eq!((outcomes, found.culprit), (vec![outcome, Outcome::Ok], 1));
    }
}

#[test]
fn only_an_update_that_one_replica_has_twice_was_applied_twice() {
    let diverged = r#"n1 append "a "; n3 put "p " ? lost; n1 append "b "; n1 get "a b "; n2 get "p b "; n1 differs n2"#;
    for (workload, steps, expected) in [
        ("kv", r#"n1 append "a "; n1 get "a a ""#, true),
        ("kv", diverged, false),
        (
            "list-append",
            "n1 txn [[:append :x 1]]; n2 txn [[:r :x nil] [:r :x nil]]",
            false,
        ),
    ] {
        let headline = report(&history(workload, steps)).reason.unwrap();
        assert_eq!(headline.contains("applied twice"), expected, "{headline}");
        assert_eq!(
            diagnosis(workload, steps).symptom.to_string() == "applied twice",
            expected,
            "{steps}"
        );
    }
}

/// Makes two operations overlap: the completion at this place comes after the next operation.
fn overlapped(mut history: History, completion: usize) -> History {
    let events = Vec::from_iter(std::mem::take(&mut history.events).iter());
    let mut moved = events.clone();
    moved[completion..completion + 3].rotate_left(1);
    for (Event { index, time_ns, .. }, event) in events.into_iter().zip(moved) {
        history.events.push(Event {
            index,
            time_ns,
            ..event
        });
    }
    history
}

#[test]
fn a_stale_read_is_set_against_the_write_that_it_missed() {
    // The cas ends last, and yet must have come before the write of 3.
    let history = overlapped(
        history(
            "register",
            "n1 write 1; n1 cas [1 2] -> true; n2 write 3; n1 read 2",
        ),
        3,
    );
    let said = diagnose(&history, &report(&history))[0].to_string();
    assert!(said.contains("n2 acknowledges write 3"), "{said}");
}

#[test]
fn a_stale_read_that_reorders_two_writes_does_not_make_one_lost() {
    let steps = "n1 leads 2; n2 follows 2; n1 write 1; n3 write 2; n2 read 1; n1 read 2; all rest; n1 read 2";
    let history = overlapped(history("register", steps), 3);
    assert_eq!(
        Diagnosis::of(&history, &report(&history))
            .unwrap()
            .symptom
            .to_string(),
        "stale read at a follower"
    );
}

#[test]
fn a_key_that_was_deleted_later_shows_no_loss() {
    let steps =
        r#"n1 leads 2; n2 follows 2; n1 put "a "; n2 get nil; n1 delete nil; all rest; n1 get nil"#;
    assert_eq!(
        diagnosis("kv", steps).symptom.to_string(),
        "stale read at a follower"
    );
}

#[test]
fn a_missing_append_is_lost_only_if_later_ones_are_there() {
    for (ending, expected) in [
        (r#"n2 get "a "; n1 get "a b ""#, "stale read"),
        (r#"n1 append "c "; n2 get "a c ""#, "lost write"),
    ] {
        let steps = format!(r#"n1 put "a "; n1 append "b "; {ending}"#);
        assert_eq!(diagnosis("kv", &steps).symptom.to_string(), expected);
    }
}

#[test]
fn a_write_that_only_moved_in_the_log_is_not_lost() {
    for (ending, expected) in [
        ("n2 read 1 @ 5", "wrong positions"),
        ("n2 write 2 @ 7", "lost write"),
    ] {
        let history = history(
            "register",
            &format!("n1 leads 2; n1 write 1 @ 7; n2 leads 3; {ending}"),
        );
        let criteria = Criteria::of_run("raft-kv", "register", "cas-register").unwrap();
        let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new()).unwrap();
        assert_eq!(
            Diagnosis::of(&history, &judged.report)
                .unwrap()
                .symptom
                .to_string(),
            expected
        );
    }
}

#[test]
fn documentation_is_cited_only_for_the_symptom_that_it_describes() {
    let note = r#"documented [{:symptoms [:lost-write] :behaviour "It may." :source "the manual" :remedy "Set x." :after_failure true}]"#;
    for (ending, expected) in [
        (
            "n1 kill; n2 leads 3; all rest; n2 read 1",
            Some("It may. Source: the manual. Set x."),
        ),
        ("all rest; n1 read 1", None),
        ("n1 kill; n2 read 1; n2 read 2", None),
    ] {
        assert_eq!(
            diagnosis("register", &format!("{note}; {START}; {ending}"))
                .documented
                .as_deref(),
            expected,
            "{ending}"
        );
    }
}

#[test]
fn the_headline_does_not_call_a_lost_write_a_stale_read() {
    let reason = report(&history(
        "register",
        &format!("{START}; all rest; n1 read 1"),
    ))
    .reason
    .unwrap();
    assert!(
        reason.starts_with(r#"key "k": lost write: no order"#),
        "{reason}"
    );
}

#[test]
fn the_story_says_what_each_event_did() {
    for (events, expected) in [
        (
            r#"n2 crash-point :parameters {:crash :kill :moment :after} :evidence {:n2 {:hits 1 :at "write log"}}"#,
            Some("fault 4: kill of n2 is armed, and fires after `write log`, restarted by 4.30 s"),
        ),
        ("n2 crash-point :evidence {:n2 {:hits 0}}", None),
        (
            "n2 command :effective false :evidence {:n2 {:command :defrag :failed :reset}}",
            Some("fault 4: command `defrag` on n2 (no success was reported)"),
        ),
        (
            "n3 member-change :effective true",
            Some("fault 4: removal of n3 from the members, until 4.30 s"),
        ),
        (
            "n2 clock-jump :effective true :parameters {:offset_ms -1500}",
            Some("fault 4: clock-jump of n2 (1.5 s back), until 4.30 s"),
        ),
        (
            "n2 loss :effective true :parameters {:permille 300 :direction :in}",
            Some("fault 4: network loss on n2 (30 % of packets, inbound), until 4.30 s"),
        ),
        (
            "n2 logs snapshot_installed; n2 logs snapshot_installed",
            Some("n2 installs a snapshot, the last of 2 since 4.10 s"),
        ),
    ] {
        let told = story(&format!("{START}; {events}; n2 is-down"));
        assert_eq!(told[..told.len() - 1], *expected.as_slice());
    }
}

#[test]
fn the_positions_of_a_replica_that_differs_make_no_read_stale() {
    let steps = "n1 leads 2; n2 follows 2; n1 write 1 @ 7; n2 kill; n2 write 2 @ 9; n1 write 3 @ 8; \
                 replicas {:digests {:n1 :a :n2 :b :n3 :a} :positions {:n1 9 :n2 9 :n3 9}}";
    let history = history("register", steps);
    let criteria = Criteria::of_run("raft-kv", "register", "cas-register").unwrap();
    let judged = judge(&history, &criteria, &Limits::default(), &Cancel::new()).unwrap();
    let found = Diagnosis::of(&history, &judged.report).unwrap();
    assert_eq!(found.symptom.to_string(), "replicas differ");
    assert!(found.story[0].text.contains("kill of n2"), "{found:?}");
}

#[test]
fn a_cluster_without_progress_is_quoted() {
    let steps = "n1 kill; n1 write 3 ! busy; n1 write 4 ! late; n1 write 5 ! busy; recovery {:limit_ms 9 :took_ms nil}";
    let remarks = diagnosis("register", &format!("{START}; {steps}")).remarks;
    assert_eq!(
        remarks.last().unwrap(),
        "2 of 3 updates in that time got an error like: busy"
    );
}

#[test]
fn a_retry_that_may_have_met_its_own_effect_proves_no_loss() {
    for (ending, symptom) in [
        ("n1 delete nil -> false", "inconsistent answers"),
        ("n1 cas [1 2] -> false", "inconsistent answers"),
        (
            "n1 cas [7 2] -> false; n1 get 2",
            "refused write took effect",
        ),
    ] {
        let mut history = history(
            "kv",
            &format!("n1 leads 2; n1 put 1; n1 kill; n1 leads 3; {ending}"),
        );
        for mut event in std::mem::take(&mut history.events).iter() {
            if event.value == false.into() {
                event.path = ["n1", "n2", "n1"].map(Into::into).into();
            }
            history.events.push(event);
        }
        let found = Diagnosis::of(&history, &report(&history)).expect(ending);
        assert_eq!(found.fingerprint().to_string(), symptom, "{ending}");
        assert!(found.remarks[0].contains("went to n1, n2, n1"), "{found:?}");
    }
}

#[test]
fn a_node_that_cannot_start_is_known_by_its_own_error() {
    for (node, site) in [("n2", "OSError"), ("n3", "running but not serving")] {
        let steps = format!("{START}; n2 kill; {node} cannot-start OSError; n2 is-down");
        let symptom = diagnosis("register", &steps).symptom;
        assert_eq!(symptom.site.as_deref(), Some(site));
    }
}

#[test]
fn an_outage_is_known_by_the_refusal_of_its_leader_alone() {
    for (answer, site) in [
        ("! transfer to n3", Some("transfer to")),
        ("? timeout; n1 write 6 ! full; n1 write 7 ! full", None),
    ] {
        let steps = format!(
            "leader {{:leader :n1 :term 2}}; {START}; n2 kill; n1 write 3 {answer}; \
             n2 write 4 ! ask n1; n2 write 5 ! ask n1; recovery {{:limit_ms 9 :took_ms nil}}"
        );
        assert_eq!(diagnosis("register", &steps).symptom.site.as_deref(), site);
    }
}

#[test]
fn the_final_states_settle_what_repeated_values_leave_open() {
    for (digests, expected) in [
        (":n1 :a :n2 :b :n3 :a", "replicas differ"),
        (":n1 :a :n2 :a :n3 :b", "inconsistent answers"),
        (":n1 :a :n2 :a :n3 :a", "inconsistent answers"),
    ] {
        let steps = format!(
            "{START}; n1 write 1 ! busy; n2 read 1; recovery {{:limit_ms 9 :took_ms 1}}; \
             replicas {{:digests {{{digests}}} :quiet_ms 5000}}"
        );
        let symptom = diagnosis("register", &steps).symptom;
        assert_eq!(symptom.to_string(), expected, "{digests}");
    }
}

#[test]
fn the_numbers_in_a_refusal_do_not_change_its_site() {
    let site = |ids: [u64; 3]| {
        let refusal = |id| {
            format!(
                "n1 write 3 ! request {id} is {}",
                "much too long ".repeat(9)
            )
        };
        let refusals = ids.map(refusal).join("; ");
        let steps = format!(
            "leader {{:leader :n1 :term 2}}; {START}; n2 kill; {refusals}; \
             recovery {{:limit_ms 9 :took_ms nil}}"
        );
        diagnosis("register", &steps).symptom.site.unwrap()
    };
    assert_eq!(site([1; 3]), site([1_000_000; 3]));
    assert_eq!(site([1; 3]), site([1, 2, 3]));
}

#[test]
fn a_replica_that_installs_snapshots_at_rest_is_told_from_one_that_gets_nothing() {
    let recovery = "recovery {:limit_ms 9 :took_ms 1}";
    let comparison =
        "replicas {:digests {:n1 :a :n2 :b :n3 :a} :positions {:n1 9 :n2 3 :n3 9} :quiet_ms 5000}";
    let installs = |node| format!("{node} logs snapshot_installed; ").repeat(3);
    for (before, at_rest, expected) in [
        ("n3", "n2", "stuck replica: endless snapshots"),
        ("n2", "n3", "stuck replica"),
    ] {
        let steps = format!(
            "{START}; {}{recovery}; {}{comparison}",
            installs(before),
            installs(at_rest)
        );
        assert_eq!(diagnosis("register", &steps).symptom.to_string(), expected);
    }
}

#[test]
fn a_node_that_is_down_is_not_also_a_stuck_replica() {
    for (down, other_count) in [("n2", 0), ("n3", 1)] {
        let history = history("register", &format!("{START}; {down} is-down; {STUCK}"));
        let others = super::other_violations(&history, &report(&history));
        assert_eq!(others.len(), other_count, "{others:?}");
    }
}

#[test]
fn a_node_that_is_down_is_known_by_whether_it_runs_and_has_had_a_disk_error() {
    let running = Some("running but not serving");
    for (faults, site, is_like_running) in [
        (
            "n2 io-error",
            Some("not restarted since a disk error"),
            false,
        ),
        ("n3 io-error", running, true),
        ("n2 io-error; n2 kill", running, true),
        ("n2 cannot-start torn", Some("torn"), false),
        (
            "n2 io-error; node-exit {:node :n2 :text :ended :died_of 4}",
            None,
            true,
        ),
    ] {
        let symptom = diagnosis("register", &format!("{START}; {faults}; n2 is-down")).symptom;
        assert_eq!(symptom.site.as_deref(), site, "{faults}");
        let hanging = diagnosis("register", &format!("{START}; n2 is-down")).fingerprint();
        assert_eq!(hanging.covers(&symptom.into()), is_like_running, "{faults}");
    }
}

#[test]
fn a_node_that_stays_down_after_a_crash_is_not_taken_for_one_that_hangs() {
    let crash = "node-exit {:node :n2 :text :ended :crash {:message :SIGBUS :class :stop}}";
    for (sequel, expected) in [
        ("n3 follows 2", "node down: SIGBUS"),
        (
            "n2 kill; n2 follows 3",
            "node down: running but not serving",
        ),
    ] {
        let crashed = history(
            "register",
            &format!("{START}; {crash}; {sequel}; n2 is-down"),
        );
        let others = other_violations(&crashed, &report(&crashed));
        assert_eq!(
            Vec::from_iter(others.iter().map(ToString::to_string)),
            [expected]
        );
    }
}

#[test]
fn a_node_that_was_seen_to_step_down_is_not_called_the_leader() {
    for (sighting, expected) in [
        ("n1 follows 3", "seen to step down from term 2 at 2.104 s"),
        (
            "n1 logs follower",
            "seen to step down from term 2 at 2.104 s",
        ),
        ("n1 logs leader", "leader, term 5"),
        ("n3 follows 3", "leader, term 2"),
    ] {
        let steps =
            format!("n1 leads 2; n1 write 1; n1 write 2; {sighting}; n2 follows 3; n2 read 1");
        let history = overlapped(history("register", &steps), 4);
        let told = diagnose(&history, &report(&history))[0].to_string();
        assert!(
            told.contains(&format!("n1 ({expected}) acknowledges write 2")),
            "{told}"
        );
    }
}

#[test]
fn a_node_that_has_won_since_the_last_poll_is_not_called_a_follower() {
    let told = story(&format!("{START}; n2 logs leader; n2 read 1"));
    assert!(told.last().unwrap().starts_with("n2 answers"), "{told:?}");
}

#[test]
fn a_node_that_last_told_only_its_term_has_no_role() {
    let told = story(&format!(
        "{START}; role {{:node :n1 :silent :unavailable :term 3}}; n1 read 1"
    ));
    assert!(told.last().unwrap().starts_with("n1 answers"), "{told:?}");
}

#[test]
fn the_loss_of_a_temporary_file_is_not_told() {
    for (change, is_told) in [
        ("create state.tmp", false),
        ("create snapshots/2-17.tmp/meta.json", false),
        ("create .tmpA7xQ2b", false),
        ("create dump.1.new", false),
        ("remove (removed)", false),
        ("remove (unnamed)", false),
        ("rename state.tmp to state", true),
        ("create tmp/log", true),
        ("create template.partition", true),
    ] {
        let file = change.rsplit(' ').next().unwrap();
        let loss = format!(r#"{{:n2 {{:names ["{change}"] :files {{"{file}" 9}}}}}}"#);
        let told = story(&format!(
            "{START}; n2 power-loss :evidence {loss}; n2 is-down"
        ))
        .concat();
        assert_eq!(told.contains("loses"), is_told, "{told}");
    }
}

#[test]
fn an_outage_begins_after_the_last_update_that_succeeded() {
    let told = story(&format!(
        "{START}; n2 kill; n1 write 3; recovery {{:limit_ms 9 :took_ms nil}}"
    ));
    assert_eq!(told.last().unwrap(), "no update has succeeded for 1.0 s");
}

#[test]
fn a_cluster_that_answers_only_updates_is_not_said_to_refuse_them() {
    let told = story(&format!(
        "n1 read nil; {START}; n1 read 2; recovery {{:limit_ms 9 :took_ms 1}}; \
         read-back {{:keys 1 :unread 1 :answers 0 :limit_ms 2000}}"
    ));
    assert_eq!(
        told.last().unwrap(),
        "updates succeeded again, but no read has for 2.0 s"
    );
}

#[test]
fn the_first_new_error_of_the_nodes_concerned_is_quoted() {
    // Each has a node, a severity, a time and a count. The read is answered at 4.1 s.
    for (errors, expected) in [
        (
            "n3 error 1 1, n1 connection 2 99, n2 error 4 1, n1 error 3 1",
            &[3][..],
        ),
        ("n1 error 1 1, n2 warning 2 144", &[1, 2]),
        ("n1 connection 2 1, n1 warning 9 1", &[2]),
        ("n2 error 9 1", &[9]),
        ("n3 error 1 1", &[]),
    ] {
        let note = String::from_iter(errors.split(", ").map(|error| {
            let [node, severity, second, count] =
                Vec::from_iter(error.split(' ')).try_into().unwrap();
            format!(
                "{{:node :{node} :log :log :line 1 :at_ms {second}000 :severity :{severity} \
                 :text :{severity} :count {count}}}"
            )
        }));
        let found = diagnosis(
            "register",
            &format!("{START}; n2 read 1; log-errors [{note}]"),
        );
        let seconds = found
            .log_errors
            .iter()
            .map(|line| line.at_ns / 1_000_000_000);
        assert_eq!(Vec::from_iter(seconds), expected, "{errors}");
    }
}
