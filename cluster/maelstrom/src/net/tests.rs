use std::sync::mpsc::sync_channel;

use faults::{Delays, Distribution, Link as FaultLink, Treatment};
use serde_json::json;

use super::*;
use crate::latency::{Latency, LatencyDist};
use crate::message::body;

/// Creates a two-node network without a delivery thread, so that the test controls time.
fn state(mean_ms: u64) -> (State, Receiver<String>) {
    let latency = Latency {
        mean_ms,
        dist: LatencyDist::Constant,
    };
    let conditions = Conditions {
        latency,
        loss_ppm: 0,
    };
    let nodes = vec![Name::from("n0"), Name::from("n1")];
    let net = Net::new(nodes, 1, conditions, Journal::none(), Instant::now());
    let Ok(shared) = Arc::try_unwrap(net.0) else {
        panic!("it has no other owner");
    };
    let mut state = shared.state.into_inner();
    let (sender, inbox) = sync_channel(2);
    let ready = Inbox {
        pipe: Some(sender),
        is_ready: true,
        ..Inbox::default()
    };
    state.inboxes = BTreeMap::from([("n1".into(), ready)]);
    (state, inbox)
}

fn send(state: &mut State, now_ms: u64, number: u64) {
    let body = body(json!({"type": "note", "number": number}));
    state.send(
        now_ms * 1_000_000,
        Message::new("n0".into(), "n1".into(), body),
    );
    state.run_due(now_ms * 1_000_000);
}

fn received(inbox: &Receiver<String>) -> Vec<u64> {
    let number = |line: String| {
        let message = Message::parse(line.trim_end()).expect("a message");
        message.body["number"].as_u64().expect("a number")
    };
    inbox.try_iter().map(number).collect()
}

fn rule(fault: u64, from: &str, to: &str, treatment: Treatment) -> Rule {
    Rule {
        fault,
        links: vec![FaultLink {
            from: from.into(),
            to: to.into(),
        }],
        ports: Vec::new(),
        treatment,
    }
}

#[test]
fn a_message_is_delivered_when_it_is_due() {
    let (mut state, inbox) = state(10);
    send(&mut state, 0, 1);
    state.run_due(9_999_999);
    assert!(received(&inbox).is_empty());
    state.run_due(10_000_000);
    assert_eq!(received(&inbox), [1]);
}

#[test]
fn a_cut_is_one_way_and_ends_when_healed() {
    let cut = Treatment::Cut { flap_period_ms: 0 };
    for (from, to, expected) in [("n0", "n1", vec![3]), ("n1", "n0", vec![1, 2])] {
        let (mut state, inbox) = state(0);
        state.set_rules(0, &[rule(1, from, to, cut)]);
        send(&mut state, 0, 1);
        send(&mut state, 1, 2);
        let kept = received(&inbox);
        state.set_rules(2_000_000, &[]);
        send(&mut state, 3, 3);
        let mut all = kept;
        all.extend(received(&inbox));
        let expected = if expected.len() == 2 {
            vec![1, 2, 3]
        } else {
            expected
        };
        assert_eq!(all, expected, "{from} to {to}");
    }
}

/// A follower hands a client's request to its leader as the client wrote it. It goes over the link
/// between the two nodes, with that link's latency and faults.
#[test]
fn a_forwarded_message_uses_the_forwarders_link() {
    let (mut state, inbox) = state(10);
    let body = body(json!({"type": "read", "number": 1, "msg_id": 7}));
    let message = Message {
        sender: "n0".into(),
        ..Message::new("c5".into(), "n1".into(), body)
    };
    state.send(0, message.clone());
    state.run_due(9_999_999);
    assert!(received(&inbox).is_empty());
    state.run_due(10_000_000);
    let line = inbox.try_recv().expect("a message");
    let arrived = Message::parse(line.trim_end()).expect("a message");
    assert_eq!(&*arrived.src, "c5", "the leader answers the client");
    let cut = Treatment::Cut { flap_period_ms: 0 };
    state.set_rules(20_000_000, &[rule(1, "n0", "n1", cut)]);
    state.send(20_000_000, message);
    state.run_due(100_000_000);
    assert!(received(&inbox).is_empty(), "the forwarder's link is cut");
    let stats = state.stats.to_value(1);
    let servers = stats.get("servers").and_then(|counts| counts.get("sent"));
    assert_eq!(servers.map(ToString::to_string), Some("2".to_owned()));
}

#[test]
fn a_held_message_is_released_only_when_due_or_healed() {
    let (mut state, inbox) = state(0);
    let delays = Delays {
        mean_us: 50_000,
        jitter_us: 0,
        distribution: Distribution::Uniform,
        correlation_permille: 0,
        keep_order: false,
    };
    state.set_rules(0, &[rule(1, "n0", "n1", Treatment::Delay(delays))]);
    send(&mut state, 0, 1);
    state.set_rules(1_000_000, &[]);
    state.run_due(1_000_000);
    assert_eq!(received(&inbox), [1], "released on heal");
    let reorder = Treatment::Reorder {
        permille: 1_000,
        hold_us: 50_000,
    };
    state.set_rules(2_000_000, &[rule(2, "n0", "n1", reorder)]);
    send(&mut state, 2, 2);
    // Adding another fault keeps the existing rule and its held message.
    let cut = Treatment::Cut { flap_period_ms: 0 };
    let stays = rule(2, "n0", "n1", reorder);
    state.set_rules(3_000_000, &[stays, rule(3, "n1", "n0", cut)]);
    state.run_due(51_000_000);
    assert!(received(&inbox).is_empty());
    state.run_due(52_000_000);
    assert_eq!(received(&inbox), [2]);
}

#[test]
fn a_full_inbox_drops_messages() {
    let (mut state, inbox) = state(0);
    for number in 1..=4 {
        send(&mut state, 0, number);
    }
    assert_eq!(received(&inbox), [1, 2]);
    let dropped = state.stats.to_value(1);
    let dropped = dropped.get("dropped").expect("counted").to_string();
    assert_eq!(dropped, "{\"inbox full\" 2}");
}

#[test]
fn services_answer_over_the_network() {
    let (mut state, _inbox) = state(10);
    let (sender, answers) = sync_channel(2);
    state.inboxes.insert(
        Name::from("n0"),
        Inbox {
            pipe: Some(sender),
            is_ready: true,
            ..Inbox::default()
        },
    );
    let write = body(json!({"type": "write", "key": 1, "value": 2, "msg_id": 7}));
    state.send(0, Message::new("n0".into(), "lin-kv".into(), write));
    state.run_due(19_999_999);
    state.run_due(20_000_000);
    // The request is due at 10 ms. The reply is due 10 ms after the request's actual delivery.
    state.run_due(40_000_000);
    let line = answers.try_recv().expect("an answer");
    let answer = Message::parse(line.trim_end()).expect("a message");
    assert_eq!((answer.kind(), answer.in_reply_to()), ("write_ok", Some(7)));
}

#[test]
fn until_a_node_has_answered_init_it_gets_only_answers_to_its_own_requests() {
    let (mut state, inbox) = state(0);
    state.init_client = Some("c0".into());
    state.inboxes.get_mut("n1").expect("it is there").is_ready = false;
    let from_n1 = |state: &mut State, dest: &str, fields| {
        state.send(0, Message::new("n1".into(), dest.into(), body(fields)));
        state.run_due(0);
    };
    send(&mut state, 0, 1);
    send(&mut state, 0, 2);
    from_n1(
        &mut state,
        "lin-tso",
        json!({"type": "ts", "msg_id": "first"}),
    );
    let lines: Vec<String> = inbox.try_iter().collect();
    assert!(
        matches!(&lines[..], [line] if line.contains(r#""in_reply_to":"first""#)),
        "{lines:?}"
    );
    from_n1(
        &mut state,
        "c0",
        json!({"type": "init_ok", "in_reply_to": 1}),
    );
    assert_eq!(received(&inbox), [1, 2]);
}

#[test]
fn every_node_of_the_largest_network_has_a_port_of_its_own() {
    let nodes = (0..NODES_MAX)
        .map(|number| format!("n{number}").into())
        .collect();
    let net = Net::new(
        nodes,
        1,
        Conditions::default(),
        Journal::none(),
        Instant::now(),
    );
    let ports: BTreeSet<u8> = net
        .state()
        .ports
        .values()
        .copied()
        .chain([CLIENTS_PORT])
        .collect();
    assert_eq!(ports.len(), NODES_MAX as usize + SERVICES.len() + 1);
}
