use checkers::Verdict::{self, Invalid, Unknown, Valid};

use super::NAME;
use crate::judge::tests::{results, verdict};

const BOTH: &str = ":n1 5 :n2 5";
const AWAY: &str = ":cut [[:n3 :n1] [:n3 :n2] [:n1 :n3] [:n2 :n3]]";

/// The events of a fault, such as `kill :n3`, that is in force.
fn fault(id: u64, what: &str, parameters: &str) -> String {
    let (kind, targets) = what.split_once(' ').unwrap();
    let event = |phase| {
        format!(
            "{kind} {{:id {id} :phase :{phase} :targets [{targets}] :parameters {{{parameters}}} \
             :effective true}}\n"
        )
    };
    event("begin") + &event("inject")
}

/// The same for a fault that is healed after this time.
fn past(what: &str, parameters: &str, time_ms: u64) -> String {
    let kind = what.split(' ').next().unwrap();
    let begun = fault(9, what, parameters);
    format!("{begun}wait {time_ms}\n{kind} {{:id 9 :phase :heal :targets []}}\n")
}

/// So many seconds in which these nodes fail updates, and a part of each is stalled.
fn outage(seconds: usize, failed: &str, lost_ms: u64) -> String {
    format!("wait 900\noutage {{:since_ms 0 :failed {{{failed}}} :lost_ms {lost_ms}}}\n")
        .repeat(seconds)
}

fn judged(note: &str, steps: &[&str]) -> Verdict {
    let roles = ["n1", "n2", "n3"].map(|it| format!("role {{:node :{it} :leads false}}\n"));
    let note = format!("liveness {{:limit_ms 10000 {note}}}\n");
    let steps = [note, roles.concat(), steps.concat()].concat();
    verdict(NAME, &steps).unwrap()
}

#[test]
fn a_majority_must_serve_only_if_the_others_cannot_disturb_it() {
    let deaf = ":cut [[:n1 :n3] [:n2 :n3]]";
    for (what, parameters, expected) in [
        ("kill :n3", "", Invalid),
        ("pause :n3", "", Invalid),
        ("partition :n3", AWAY, Invalid),
        ("partition :n3", ":cut [[:n3 :n1] [:n3 :n2]]", Invalid),
        ("partition :n3", deaf, Valid),
        ("partition :n3", ":cut [[:n3 :n1] [:n1 :n3]]", Valid),
        ("partition :n3", &format!("{AWAY} :ports [1]"), Valid),
        ("partition :n3", &format!("{AWAY} :flap_period_ms 9"), Valid),
        ("kill :n2 :n3", "", Valid),
        ("crash-loop :n3", "", Valid),
        ("slow-fsync :n3", "", Valid),
        ("a-later-kind :n3", "", Valid),
    ] {
        let steps = [&*fault(1, what, parameters), &outage(12, BOTH, 0)];
        assert_eq!(judged("", &steps), expected, "{what} {parameters}");
    }
}

#[test]
fn other_troubles_excuse_the_majority_as_long_as_they_matter() {
    let silent = "role {:node :n2 :silent :refused}\n";
    let back = "role {:node :n2 :leads false}\n";
    let exit = "node-exit {:node :n2 :text :gone}\n";
    let changed = past("member-change :n2", "", 100);
    for (before, expected) in [
        (fault(2, "clock-jump :n3", ""), Invalid),
        (fault(2, "clock-jump :n2", ""), Valid),
        (fault(2, "delay :n1", ":on [[:n1 :n3]]"), Invalid),
        (fault(2, "loss :n1", ":on [[:clients :n1]]"), Valid),
        (fault(2, "command :n3", ""), Valid),
        (past("cpu-quota :n2", "", 9_000), Invalid),
        (past("bit-flip :n3", "", 100), Valid),
        // The time to reconnect.
        (past("partition :n2", ":cut [[:n2 :n1]]", 2_000), Invalid),
        (past("partition :n2", ":cut [[:n2 :n1]]", 9_000), Valid),
        // A node counts once it answers again.
        (silent.to_owned() + &past("kill :n2", "", 1_000), Valid),
        (
            silent.to_owned() + &past("kill :n2", "", 1_000) + back,
            Invalid,
        ),
        ([exit, silent].concat(), Valid),
        ([exit, silent, back].concat(), Invalid),
        // A node that hangs by itself has no excuse.
        (silent.to_owned(), Invalid),
        (changed.clone(), Valid),
        (changed + "checkpoint {:took_ms 1}\n", Invalid),
    ] {
        let steps = [&*before, &fault(1, "kill :n3", ""), &outage(15, BOTH, 0)];
        assert_eq!(judged("", &steps), expected, "{before}");
    }
}

#[test]
fn a_promoted_learner_counts_once_the_cluster_has_served_with_it() {
    for (is_learner, has_agreed, since_ms, expected) in [
        (true, true, 2_000, Invalid),
        (true, true, 500, Valid),
        (true, false, 2_000, Valid),
        (false, true, 2_000, Valid),
    ] {
        let change = fault(9, "member-change :n2", &format!(":learner {is_learner}"));
        let report = format!("{{:agreed {has_agreed} :members [:n1 :n2 :n3] :learners []}}");
        let heal = format!(
            "member-change {{:id 9 :phase :heal :targets [] :evidence {{:n2 {report}}}}}\nwait 2000\n"
        );
        let outage = outage(15, BOTH, 0).replace(":since_ms 0", &format!(":since_ms {since_ms}"));
        let steps = [&*change, &heal, &fault(1, "kill :n3", ""), &outage];
        assert_eq!(judged("", &steps), expected, "{change}{heal}{since_ms}");
    }
}

#[test]
fn each_node_must_have_been_asked_after_a_limit_that_stalls_lengthen() {
    let heal = "kill {:id 1 :phase :heal :targets []}\n".to_owned();
    let lost = "cut-short :lost\n".to_owned();
    for (steps, expected) in [
        (outage(9, BOTH, 0), Valid),
        (outage(10, BOTH, 0), Invalid),
        (outage(30, ":n1 5 :n3 5", 0), Valid),
        (outage(9, BOTH, 0) + &outage(9, ":n1 5", 0), Valid),
        (outage(12, BOTH, 300), Valid),
        (outage(12, BOTH, 300) + &heal, Unknown),
        (outage(15, BOTH, 300), Invalid),
        (outage(40, BOTH, 600), Unknown),
        (outage(12, BOTH, 0) + &lost, Unknown),
        ("outage 7\n".to_owned(), Unknown),
    ] {
        let found = judged("", &[&fault(1, "kill :n3", ""), &steps]);
        assert_eq!(found, expected, "{steps}");
    }
}

#[test]
fn an_assumed_election_timeout_counts_only_if_a_failover_shows_it() {
    for (what, failover_ms, expected) in [
        ("pause :n3", 2_000, Invalid),
        ("pause :n3", 8_000, Unknown),
        ("kill :n3", 2_000, Unknown),
    ] {
        let failover = format!("wait {failover_ms}\nleader {{:leader :n1}}\n");
        let (first, outage) = ("leader {:leader :n3}\n", outage(12, BOTH, 0));
        let steps = [first, &fault(1, what, ""), &failover, &outage];
        assert_eq!(judged(":is_assumed true", &steps), expected, "{what}");
    }
}

#[test]
fn pre_vote_and_check_quorum_cover_cut_links_but_no_sick_node() {
    let deaf = fault(1, "partition :n3", ":cut [[:n1 :n3] [:n2 :n3]]");
    for (faults, expected) in [
        (deaf.clone(), Invalid),
        (
            fault(1, "partition :n3", ":cut [[:n3 :n1] [:n1 :n3]]"),
            Invalid,
        ),
        (
            fault(1, "partition :n3", &format!("{AWAY} :flap_period_ms 9")),
            Valid,
        ),
        (
            deaf.clone() + &fault(2, "partition :n1", ":cut [[:n1 :n2]]"),
            Valid,
        ),
        (deaf.clone() + &fault(2, "slow-fsync :n3", ""), Valid),
        (past("member-change :n2", "", 100) + &deaf, Valid),
        // It may lead, out of the clients' reach.
        (
            fault(1, "partition :n3", ":cut [[:n3 :n1] [:clients :n3]]"),
            Valid,
        ),
    ] {
        let steps = [&*faults, &outage(12, BOTH, 0)];
        assert_eq!(
            judged(":covers_partial_partitions true", &steps),
            expected,
            "{faults}"
        );
    }
}

#[test]
fn a_hung_disk_excuses_the_majority_unless_the_definition_promises_otherwise() {
    let hung = fault(1, "slow-fsync :n3", ":added_ms 3600000");
    for (faults, expected) in [
        (hung.clone(), Invalid),
        (fault(1, "slow-fsync :n3", ":added_ms 500"), Valid),
        (fault(1, "slow-fsync :n2 :n3", ":added_ms 3600000"), Valid),
        (hung.clone() + &fault(2, "cpu-quota :n1", ""), Valid),
        // It may depose every leader.
        (
            hung.clone() + &fault(2, "partition :n3", ":cut [[:n1 :n3]]"),
            Valid,
        ),
    ] {
        let steps = [&*faults, &outage(12, BOTH, 0)];
        assert_eq!(
            judged(":covers_hung_disks true", &steps),
            expected,
            "{faults}"
        );
        assert_eq!(judged("", &steps), Valid, "{faults}");
    }
    let steps = format!("liveness {{:limit_ms 10000}}\n{hung}{}", outage(6, BOTH, 0));
    let check = results(&steps).into_iter().find(|it| it.name == NAME);
    let reason = check.and_then(|it| it.reason).unwrap();
    assert!(
        reason.contains("still for 6.") && reason.contains("disk of n3 hung"),
        "{reason}"
    );
}

#[test]
fn a_run_within_the_limit_is_not_said_to_be_free_of_outages() {
    let kept = "no undisturbed majority went 10.0 s without an update";
    for (seconds, rest) in [(0, ""), (2, "; the longest wait was about 2.3 s")] {
        let steps = "liveness {:limit_ms 10000}\n".to_owned() + &outage(seconds, ":n1 1", 0);
        let mut checks = crate::judge::tests::results(&steps).into_iter();
        let check = checks.find(|check| check.name == NAME).unwrap();
        assert_eq!(check.details, [format!("{kept}{rest}")]);
    }
}
