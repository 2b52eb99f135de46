//! What a story says of the nodes of a cluster that is stuck.

use super::*;

const UNRECOVERED: &str = "recovery {:limit_ms 9 :took_ms nil}";

fn remarks(steps: &str) -> Vec<String> {
    diagnosis("register", &format!("{START}; {steps}")).remarks
}

#[test]
fn each_node_is_told_with_its_roles_and_its_candidacies() {
    let stands = |term| format!("logged {{:node :n2 :event :candidate :term {term} :age_ms 1}}");
    let steps = format!(
        "role {{:node :n1 :leads false :role :candidate :term 2}}; {}; {}; \
         kill {{:id 1 :phase :inject :targets [:n3]}}; wait 8000; {UNRECOVERED}",
        stands(3),
        stands(4)
    );
    assert_eq!(
        remarks(&steps),
        [
            "In that time, n1 claimed to lead for 1.0 s, was a candidate for 13.0 s, \
             stood for election at least 1 time, and stayed in term 2.",
            "n2 did not lead for 2.0 s, was a candidate for 12.0 s, stood for election 2 times, \
             and went from term 2 to 4.",
            "n3 was down for 10.0 s.",
            "Elections kept failing: no node was seen to lead in terms 3 to 4."
        ]
    );
}

#[test]
fn terms_alone_show_a_node_that_keeps_trying() {
    let told = remarks(&format!("n2 follows 3; n2 follows 9; {UNRECOVERED}"));
    assert_eq!(
        told[1],
        "n2 did not lead for 3.0 s, and went from term 2 to 9."
    );
}

#[test]
fn a_leader_that_stepped_down_is_not_said_to_have_led_on() {
    let steps = format!("leader {{:leader :n1 :term 2}}; n1 follows 2; wait 8000; {UNRECOVERED}");
    assert_eq!(
        remarks(&steps)[0],
        "In that time, n1 claimed to lead for 2.0 s, did not lead for 10.0 s, and stayed in term 2."
    );
}

#[test]
fn stacks_are_quoted_only_of_nodes_that_are_still_stuck() {
    let waiting = ["n1", "n1", "n1", "n2"];
    let waiting = waiting.map(|node| format!("{{:node :{node} :count 1 :frames [:wait]}}"));
    let outage = "outage {:since_ms 0 :failed {:n1 9 :n2 9 :n3 9} :lost_ms 0}";
    let outage = format!("n3 follows 2; liveness {{:limit_ms 2000}}; {outage}");
    let recovered = format!("{outage}; recovery {{:limit_ms 9 :took_ms 1}}");
    for (steps, quoted) in [
        (&*recovered, ""),
        (&outage, "n1 n1 n1"),
        (UNRECOVERED, "n1 n1 n1"),
        (&format!("{recovered}; n2 is-down"), "n2"),
        (STUCK, "n2"),
        ("n2 read 1", ""),
    ] {
        let told = remarks(&format!(
            "{steps}; stacks {{:waiting [{}]}}",
            waiting.concat()
        ));
        let nodes = (told.iter()).filter_map(|it| it.strip_prefix("At the end, 1 thread of "));
        let nodes = Vec::from_iter(nodes.map(|rest| &rest[..2]));
        assert_eq!(nodes.join(" "), quoted, "{steps}");
        assert!(told.concat().contains("stacks.txt"), "{told:?}");
    }
}

#[test]
fn only_a_node_that_says_so_answers_as_a_follower() {
    for (sighting, expected) in [
        ("n2 follows 2", "not leading, term 2"),
        (
            "role {:node :n2 :leads false :role :candidate}",
            "not leading",
        ),
        ("role {:node :n2 :leads false :role :follower}", "follower"),
        ("n2 logs follower", "follower, term 5"),
    ] {
        let told = story(&format!("{START}; {sighting}; n2 read 1"));
        let answer = format!("n2 ({expected}) answers");
        assert!(told.last().unwrap().starts_with(&answer), "{told:?}");
    }
}
