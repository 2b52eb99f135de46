use seeds::{Purpose, Stream};

use super::*;
use crate::report::campaign::{View, markdown, page, text};
use crate::search::campaign::{CellSummary, RUNS_UNLIMITED, Shard};
use crate::search::merge::join;
use crate::search::run_summary::RunSummary;

const CELL: &str = "service/kv/explore";

/// Makes up a night whose outages are one to three election timeouts, times `factor`. Each run is up to
/// twice as slow for reasons of its own, and draws ten more options.
fn night(seed: u64, runs: u64, elections_ms: &[u64], factor: u64) -> Summary {
    let cell: CellSummary = serde_json::from_value(serde_json::json!({
        "name": CELL, "system": "service", "version": "1", "weight": 1, "options": [],
    }))
    .unwrap();
    let mut summary = Summary::new(seed, RUNS_UNLIMITED, vec![cell]);
    let offered = elections_ms.iter().map(u64::to_string).collect();
    let scope = summary.scope.entry(CELL.into()).or_default();
    scope.system_options.insert("election-ms".into(), offered);
    let switches = (0..10).map(|it| format!("switch-{it}"));
    let on_or_off = |name| (name, ["0", "1"].map(String::from).into());
    scope.system_options.extend(switches.clone().map(on_or_off));
    let mut stream = Stream::new(seed, Purpose::Arrivals, 0);
    for number in 1..=runs {
        let election_ms = elections_ms[stream.below(elections_ms.len() as u64) as usize];
        let unit_us = factor * election_ms * (10 + stream.below(10));
        let times_us = (0..=stream.below(8)).map(|_| unit_us * (100 + stream.below(200)));
        let mut timings = RunTimings {
            options: [("election-ms".into(), election_ms.to_string())].into(),
            election_ms: Some(election_ms),
            election_option: Some("election-ms".into()),
            times_us: [(WaitFor::LeaderKilled, times_us.collect())].into(),
            ..RunTimings::default()
        };
        let drawn = switches
            .clone()
            .map(|name| (name, stream.below(2).to_string()));
        timings.options.extend(drawn);
        summary.runs.push(RunSummary {
            number,
            cell: CELL.into(),
            timings: Some(timings),
            ..RunSummary::default()
        });
    }
    summary.unfinished = false;
    summary.conclude();
    summary
}

fn trend(before: &Summary, mut now: Summary) -> Trend {
    now.compare(before);
    now.timings[0].against.as_ref().unwrap().trend
}

#[test]
fn chance_alone_is_hardly_ever_a_change() {
    let alarms = (0..1_000).filter(|seed| {
        let [before, now] = [0, 1].map(|it| night(2 * seed + it, 3 + seed % 30, &[150, 300], 1));
        matches!(trend(&before, now), Trend::Slower | Trend::Faster)
    });
    assert!(alarms.count() <= 2);
}

#[test]
fn a_large_change_is_found_among_runs_that_are_alike() {
    for seed in 0..20 {
        let before = night(seed, 30, &[150, 3_000], 3);
        for (runs, elections_ms, factor, expected) in [
            (15, &[150, 3_000][..], 9, Trend::Slower),
            (15, &[150, 3_000], 1, Trend::Faster),
            (1, &[150, 3_000], 9, Trend::TooFew),
            // Only the mix of options differs.
            (30, &[3_000], 3, Trend::Alike),
            // The user has changed the option.
            (15, &[12_000], 3, Trend::Slower),
        ] {
            let now = night(seed + 100, runs, elections_ms, factor);
            assert_eq!(
                trend(&before, now),
                expected,
                "{seed} {elections_ms:?} {factor}"
            );
        }
    }
}

#[test]
fn a_significant_change_that_is_small_is_none() {
    let (before, now) = (night(1, 1_000, &[300], 5), night(2, 1_000, &[300], 6));
    assert_eq!(trend(&before, now), Trend::Alike);
}

#[test]
fn every_page_names_what_is_slower_and_a_merge_compares_all_its_shards() {
    let (before, whole) = (night(1, 20, &[150, 300], 1), night(2, 20, &[1_200], 1));
    let shards = (1..=20).map(|index| {
        let mut shard = whole.clone();
        shard.shard = Some(format!("{index}/20").parse::<Shard>().unwrap());
        shard.runs.retain(|run| run.number == index);
        shard.compare(&before);
        assert_eq!(
            shard.timings[0].against.as_ref().unwrap().trend,
            Trend::TooFew
        );
        serde_json::from_str(&serde_json::to_string(&shard).unwrap()).unwrap()
    });
    let merged = join(shards.collect());
    let view = View::outside(&merged, "merged".as_ref());
    let (screen, whole) = (text::ending(&view, ""), text::render(&view));
    let line = screen
        .lines()
        .find(|it| it.starts_with("SLOWER leader killed: "));
    let line = line.expect(&screen);
    assert!(
        line.ends_with(" and 20 new runs; election-ms was 150 or 300, and is 1200"),
        "{line}"
    );
    for text in [whole, markdown::render(&view), page::render(&view, None)] {
        assert!(
            text.contains(line) && text.contains("against the earlier campaign"),
            "{text}"
        );
    }
}
