use checkers::Verdict;
use histories::{Event, EventType, History, Process};
use seeds::{Purpose, Stream};

use super::*;
use crate::judge::checks::waits;
use crate::judge::story::Story;
use crate::judge::tests::verdict;
use crate::plan::criteria::Criteria;

/// Expands `+kill 1 n1` to the injection of fault 1, and `-kill 1 n1` to its healing. n1 leads at first.
fn steps(limits: &str, short: &str) -> String {
    let step = |step: &str| {
        let phase = match step.as_bytes()[0] {
            b'+' => "inject",
            b'-' => "heal",
            _ => return step.to_owned(),
        };
        let words = Vec::from_iter(step[1..].split(' '));
        let (kind, id, targets) = (words[0], words[1], words[2..].join(" :"));
        let more = match kind {
            "partition" => ":parameters {:cut [[:n1 :n2] [:n1 :n3]]}",
            "command" => ":evidence {:n1 {:does :transfer}}",
            _ => "",
        };
        format!("{kind} {{:id {id} :phase :{phase} :targets [:{targets}] :effective true {more}}}")
    };
    let steps = Vec::from_iter(short.split("; ").map(step)).join("\n");
    let steps = steps.replace("elected", "leader {:leader :n2 :term 2}");
    format!(
        "leader {{:leader :n1 :term 1}}\n\
         timed {{:election_ms 100 :reads [:read] :limits {{{limits}}}}}\n{steps}"
    )
}

fn run(short: &str) -> History {
    Story::run("raft-kv", "register", "", &[]).tell(&steps("", short))
}

fn timings(history: &History) -> Timings {
    Timings::of(&Record::new(history, &Criteria::default())).unwrap()
}

/// Tells each wait in tenths of a second, which are the steps of a story.
fn waits(short: &str) -> String {
    let all = timings(&run(short))
        .waits
        .into_iter()
        .map(|it| match it.left_out {
            Some(why) => format!("{} {why:?}", it.wait),
            None => format!("{} {}", it.wait, it.took_ns.unwrap() / 100_000_000),
        });
    Vec::from_iter(all).join(", ")
}

#[test]
fn an_outage_lasts_from_its_fault_to_the_next_acknowledged_update() {
    for (short, expected) in [
        ("+kill 1 n1; elected; n2 write 1", "leader-killed 2"),
        ("+restart 1 n1; elected; n2 write 1", "leader-stopped 2"),
        (
            "+pause 1 n1; elected; -pause 1 n1; n2 write 1",
            "leader-paused 3",
        ),
        ("+partition 1 n1; elected; n2 write 1", "leader-cut-off 2"),
        // Neither a read, nor a failure, nor a condition that does not hold ends it.
        (
            "+kill 1 n1; n2 read nil -> 1; n2 write 1 ! no; n2 cas [1 2] -> false; n2 write 1",
            "leader-killed 4",
        ),
        (
            "+command 1 n1; n1 write 1; wait 200; elected; n2 write 2",
            "transfer 5",
        ),
        (
            "+kill 1 n1 n2 n3; wait 5000; -kill 1 n1 n2 n3; elected; n2 write 1",
            "restart-of-all 2",
        ),
        // These take no leader away, or leave no majority.
        ("+kill 1 n2; n1 write 1", ""),
        ("+kill 1 n1 n2; -kill 1 n1 n2; n1 write 1", ""),
        (
            "+pause 1 n2; -pause 1 n2; wait 100; catch-up {:fault 1 :behind_ms 250}",
            "catch-up-after-pause 3",
        ),
    ] {
        assert_eq!(waits(short), expected, "{short}");
    }
}

#[test]
fn a_wait_that_something_else_may_have_changed_is_left_out() {
    let stall = |lost_ms| format!("interruption {{:stalled_ms {lost_ms} :waited_ms 100}}");
    let (brief, long) = (stall(50), stall(70));
    for (short, expected) in [
        ("+delay 2 n3; +kill 1 n1; elected; n2 write 1", "Overlap"),
        ("+kill 1 n1; +delay 2 n3; elected; n2 write 1", "Overlap"),
        ("+kill 1 n1; elected; n2 write 1; +delay 2 n3", "2"),
        (
            "+delay 2 n3; -delay 2 n3; +kill 1 n1; elected; n2 write 1",
            "2",
        ),
        (
            "+kill 1 n1; node-exit {:node :n3 :text :x}; elected; n2 write 1",
            "Overlap",
        ),
        // The node of the fault before is still starting.
        (
            "+kill 2 n3; role {:node :n3 :silent :x}; -kill 2 n3; +kill 1 n1; role {:node :n3}; elected; n2 write 1",
            "Overlap",
        ),
        ("+kill 1 n1; -kill 1 n1; n1 write 1", "NoFailover"),
        ("+kill 1 n1; elected; n2 write 1 ? lost", "Unfinished"),
        (&format!("+kill 1 n1; {brief}; elected; n2 write 1"), "3"),
        (&format!("+kill 1 n1; {long}; elected; n2 write 1"), "Stall"),
        (
            "+kill 1 n1; interruption {:stalled_ms 1 :waited_ms 1 :is_held true}; elected; n2 write 1",
            "Held",
        ),
    ] {
        assert_eq!(waits(short), format!("leader-killed {expected}"), "{short}");
    }
    assert_eq!(waits("+command 1 n1; n1 write 1"), "transfer NoFailover");
}

#[test]
fn latencies_count_only_well_apart_from_faults() {
    let history = run(
        "n1 write 1; n1 read nil -> 1; n1 write 1 ! no; +delay 1 n2; n1 write 2; -delay 1 n2; \
         n1 write 3; wait 100; n1 write 4; recovery nil; n1 read nil -> 4",
    );
    let counts = timings(&history).quantiles().into_iter();
    assert_eq!(
        Vec::from_iter(counts.map(|it| (it.name, it.count))),
        [("update-without-faults", 2), ("read-without-faults", 1)]
    );
}

#[test]
fn only_a_wait_that_the_system_is_shown_to_have_caused_exceeds_a_limit() {
    use Verdict::{Invalid, Unknown, Valid};
    let refused = "n2 write 1 ! no; wait 3000; n2 write 1 ! no; elected; n2 write 1";
    let stalled =
        |lost_ms| format!("interruption {{:stalled_ms {lost_ms} :waited_ms 3000}}; elected");
    for (short, expected) in [
        (format!("+kill 1 n1; {refused}"), Invalid),
        ("+kill 1 n1; n2 write 1 ! no; n2 write 1 ! no; elected; n2 write 1".into(), Valid),
        // The clients waited for the old leader, or asked a node that did not win.
        (format!("+kill 1 n1; {}", refused.replace("n2 write 1 !", "n1 write 1 ?")), Valid),
        (format!("+kill 1 n1; {}", refused.replace("n2 write 1 !", "n3 write 1 !")), Valid),
        // It never ends.
        (
            "+kill 1 n1; n2 write 1 ! no; n3 write 1 ! no; wait 2000; n2 write 1 ! no; n3 write 1 ! no".into(),
            Invalid,
        ),
        // The nodes may not have reconnected since the fault before.
        (format!("+pause 2 n3; -pause 2 n3; +kill 1 n1; {refused}"), Valid),
        (format!("+pause 2 n3; -pause 2 n3; wait 3000; +kill 1 n1; {refused}"), Invalid),
        (format!("+pause 2 n3; -pause 2 n3; checkpoint {{:took_ms 1}}; +kill 1 n1; {refused}"), Invalid),
        (format!("+kill 1 n1; {}", refused.replace("elected", &stalled(1_500))), Unknown),
        (format!("+kill 1 n1; {}", refused.replace("elected", &stalled(2_800))), Valid),
        ("+pause 1 n2; -pause 1 n2; wait 900; catch-up {:fault 1 :behind_ms 900}".into(), Invalid),
        ("+pause 1 n2; -pause 1 n2; wait 900; catch-up {:fault 1 :behind_ms 400}".into(), Valid),
    ] {
        let all = steps(":failover_ms 1000 :catch_up_ms 500", &short);
        assert_eq!(verdict(waits::NAME, &all), Some(expected), "{short}");
        assert_eq!(verdict(waits::NAME, &steps("", &short)), None);
    }
}

#[test]
fn virtual_time_is_not_measured_and_a_limit_is_said_to_be_unchecked() {
    let steps = steps(":failover_ms 1", "+kill 1 n1; elected; n2 write 1");
    let steps = steps.replace(":reads", ":is_virtual true :reads");
    let history = Story::run("raft-kv", "register", "", &[]).tell(&steps);
    let criteria = Criteria::default();
    let record = Record::new(&history, &criteria);
    assert!(Timings::of(&record).is_none());
    let check = waits::of_timings(&record, || None).unwrap();
    assert!(check.reason.unwrap().contains("not checked"));
}

/// Simulates clients with a random rate and timeout, while n1 is paused at 300 ms and n2 takes over
/// `outage_ms` later. Returns their events, in which each has a key of its own.
fn clients(stream: &mut Stream, outage_ms: u64) -> Vec<Event> {
    let (timeout_ms, pause_ms) = (100 + stream.below(2_000), 1 + stream.below(500));
    let (serves_ms, holds_updates) = (300 + outage_ms, stream.chance(1, 2));
    let mut events = Vec::new();
    for client in 0..1 + stream.below(8) {
        let mut now_ms = 301;
        for turn in 0..200 {
            let (invoked_ms, node) = (now_ms + stream.below(pause_ms), 1 + stream.below(3));
            let given_up_ms = invoked_ms + timeout_ms;
            let (kind, ended_ms) = match node {
                1 => (EventType::Info, given_up_ms),
                2 if invoked_ms >= serves_ms => (EventType::Ok, invoked_ms + 2),
                2 if holds_updates && serves_ms < given_up_ms => (EventType::Ok, serves_ms + 2),
                2 if holds_updates => (EventType::Info, given_up_ms),
                _ => (EventType::Fail, invoked_ms + 1),
            };
            for (kind, at_ms) in [(EventType::Invoke, invoked_ms), (kind, ended_ms)] {
                events.push(Event {
                    time_ns: at_ms * NS_PER_MS,
                    process: Process::Client(turn * 8 + client),
                    kind,
                    key: Some(client.cast_signed().into()),
                    node: Some(format!("n{node}").into()),
                    ..crate::notes::roles::tests::nemesis(0, "write", 1.into())
                });
            }
            now_ms = ended_ms;
        }
    }
    events.sort_by_key(|it| it.time_ns);
    events
}

#[test]
fn the_true_outage_lies_between_the_proven_and_the_measured_one() {
    let with = |events: &mut dyn Iterator<Item = &Event>| {
        let mut history = run("+pause 1 n1");
        for event in events {
            let index = history.events.len() as u64;
            history.events.push(Event {
                index,
                ..event.clone()
            });
        }
        history
    };
    let (criteria, mut mostly_proven) = (Criteria::default(), 0);
    for seed in 0..300 {
        let mut stream = Stream::new(seed, Purpose::Arrivals, 0);
        let outage_ms = 50 + stream.below(5_000);
        let events = clients(&mut stream, outage_ms);
        let first_ns = events
            .iter()
            .find(|it| it.kind == EventType::Ok)
            .unwrap()
            .time_ns;
        let whole = with(&mut events.iter());
        let [wait] = &timings(&whole).waits[..] else {
            panic!("{seed}")
        };
        assert_eq!(wait.took_ns, Some(first_ns - 300 * NS_PER_MS), "{seed}");
        assert!(
            wait.proven_ns / NS_PER_MS <= outage_ms + 2,
            "{seed}: {wait:?}"
        );
        mostly_proven += u64::from(wait.proven_ns / NS_PER_MS >= outage_ms / 2);

        // A history that is split by key gives the same.
        let parts = [true, false].map(|is_first| {
            with(
                &mut events
                    .iter()
                    .filter(|it| (it.key == Some(0.into())) == is_first),
            )
        });
        let near = |part| Update::near_faults(&Record::new(part, &criteria));
        let updates = parts.iter().flat_map(near).collect();
        let joined = Timings::with(&Record::new(&parts[0], &criteria), updates).unwrap();
        let joined = &joined.waits[0];
        assert_eq!(
            (joined.took_ns, joined.proven_ns),
            (wait.took_ns, wait.proven_ns),
            "{seed}"
        );
    }
    assert!(mostly_proven > 150, "{mostly_proven}");
}
