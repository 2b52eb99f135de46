//! Runs two ends against each other over a link that loses, doubles and reorders.

use super::*;
use crate::engine::stream;

struct End {
    tcp: Tcp,
    unsent: VecDeque<u8>,
    taken: Vec<u8>,
}

type Ending = (Vec<u8>, Option<nix::Result<()>>);

/// Returns what each end has read, how it has ended, and when the last did. The link is cut during `cut_ns`.
fn exchange(
    seed: u64,
    texts: [&[u8]; 2],
    loss_percent: u64,
    cut_ns: std::ops::Range<u64>,
) -> ([Ending; 2], u64) {
    let mut random = stream(seed, 0);
    let mut texts = texts.into_iter();
    let mut ends = [Tcp::calling(), Tcp::answering()].map(|tcp| End {
        tcp,
        unsent: texts.next().unwrap().iter().copied().collect(),
        taken: Vec::new(),
    });
    let (mut flying, mut sent, mut now_ns) = (BTreeMap::new(), 0, 0);
    loop {
        for (at, End { tcp, unsent, taken }) in ends.iter_mut().enumerate() {
            let room = tcp.room().unwrap_or(0).min(unsent.len());
            tcp.write(&Vec::from_iter(unsent.drain(..room)));
            if unsent.is_empty() && tcp.is_open() {
                tcp.finish();
            }
            // A slow reader shuts the window.
            if now_ns > (seed % 3) * NS_PER_S {
                tcp.read(|bytes| {
                    taken.extend(bytes);
                    bytes.len()
                });
            }
            for segment in tcp.emit(now_ns) {
                for _ in 0..1 + u64::from(random.chance(loss_percent, 200)) {
                    sent += 1;
                    let at_ns = now_ns + 1_000 + random.below(1 + loss_percent * 1_000);
                    if !random.chance(loss_percent, 100) && !cut_ns.contains(&now_ns) {
                        flying.insert((at_ns, sent), (1 - at, segment.clone()));
                    }
                }
            }
        }
        let reads = (!ends.iter().all(|it| it.tcp.is_drained())).then_some(now_ns + NS_PER_MS);
        let timers = ends.iter().filter_map(|it| it.tcp.retry_ns()).chain(reads);
        let Some(next_ns) = timers.chain(flying.keys().map(|it| it.0).take(1)).min() else {
            return (ends.map(|it| (it.taken, it.tcp.outcome())), now_ns);
        };
        now_ns = next_ns;
        if let Some(due) = flying.first_entry().filter(|it| it.key().0 <= now_ns) {
            let (to, segment) = due.remove();
            // Its host has forgotten a connection that has ended.
            match ends[to].tcp.outcome() {
                Some(_) if segment.has(Segment::RST) => {}
                Some(_) => drop(flying.insert((now_ns + 1, sent), (1 - to, refusal(&segment)))),
                None => ends[to].tcp.receive(segment, now_ns),
            }
        }
    }
}

#[test]
fn both_streams_arrive_whole_over_a_bad_link() {
    for seed in 0..40 {
        let mut random = stream(seed, 1);
        let mut text = |limit| Vec::from_iter((0..random.below(limit)).map(|it| (it % 251) as u8));
        let (asked, answered) = (text(1_500_000), text(5_000));
        let ([caller, answerer], _) = exchange(seed, [&asked, &answered], seed % 4 * 5, 0..0);
        assert!(answerer.0 == asked && caller.0 == answered, "seed {seed}");
        assert!(caller.1.is_some() && answerer.1.is_some(), "seed {seed}");
    }
}

#[test]
fn a_cut_is_retried_with_the_backoff_of_linux() {
    let text = [7; 100_000];
    // Retries come 0.2, 0.6, 1.4, 3.0 and 6.2 s after the last progress.
    let ([_, answerer], end_ns) = exchange(0, [&text, &[]], 0, 3_000..4 * NS_PER_S);
    assert_eq!(
        (answerer.0.len(), end_ns / (100 * NS_PER_MS)),
        (text.len(), 62)
    );

    let ([caller, _], end_ns) = exchange(0, [&text, &[]], 0, 0..u64::MAX);
    assert_eq!(
        (caller.1, end_ns / NS_PER_S),
        (Some(Err(Errno::ETIMEDOUT)), 127)
    );
}

#[test]
fn keep_alive_ends_an_idle_connection_only_once_the_link_is_cut() {
    for (patience_ns, end_s) in [
        (None, 100 + 10 + 3 * 2),
        (Some(11 * NS_PER_S), 100 + 10 + 2),
    ] {
        let (mut caller, mut answerer, mut now_ns) = (Tcp::calling(), Tcp::answering(), 0);
        caller.patience_ns = patience_ns;
        caller.keep_alive = Some(KeepAlive {
            idle_ns: 10 * NS_PER_S,
            interval_ns: 2 * NS_PER_S,
            probes: 3,
        });
        while caller.outcome().is_none() {
            now_ns = caller.retry_ns().unwrap_or(0);
            for _ in 0..2 {
                for segment in caller
                    .emit(now_ns)
                    .into_iter()
                    .filter(|_| now_ns <= 100 * NS_PER_S)
                {
                    answerer.receive(segment, now_ns);
                }
                for segment in answerer.emit(now_ns) {
                    caller.receive(segment, now_ns);
                }
            }
        }
        assert_eq!(
            (caller.outcome(), now_ns / NS_PER_S),
            (Some(Err(Errno::ETIMEDOUT)), end_s)
        );
        assert_eq!(answerer.received_bytes(), 0);
    }
}
