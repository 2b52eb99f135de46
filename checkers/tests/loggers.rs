//! Writes Raft traces with known verdicts through every logger and carrier.

#[path = "../../histories/tests/loggers/writers.rs"]
#[expect(dead_code, reason = "the order of a file matters only to histories")]
mod writers;

use std::collections::BTreeMap;

use checkers::raft::{Checker, Rule, Settings, Source};
use seeds::{Purpose, Stream};
use serde_json::{Value, json};
use writers::{Carrier, LONG_BYTES, Line, Writer, one_of, seeds};

/// Three nodes apply three entries of `leader`, and the last one serves a read. Breaks `rule`.
fn simulate(leader: usize, rule: Option<Rule>, dice: &mut Stream) -> Vec<Line> {
    let (mut lines, long) = (Vec::new(), dice.chance(1, 8));
    let mut add = |writer: usize, event: &str, more: &[(&'static str, Value)]| {
        let fields = [
            &[("node", json!(writer + 1)), ("event", json!(event))],
            more,
        ]
        .concat();
        let time_ms = 7 * lines.len() as u64;
        lines.push(Line {
            writer,
            time_ms,
            fields,
        });
    };
    for node in 0..3 {
        let leads = node == leader || rule == Some(Rule::OneLeaderPerTerm);
        let role = if leads { "leader" } else { "follower" };
        add(node, "role", &[("role", json!(role)), ("term", json!(1))]);
    }
    for (index, node) in (1..=3).flat_map(|index| [0, 1, 2].map(|node| (index, node))) {
        let differs = rule == Some(Rule::StateMachineSafety) && (index, node) == (2, 1);
        let hash = format!(
            "h{leader}{}",
            "x".repeat(if long && index == 2 {
                LONG_BYTES
            } else {
                index
            })
        );
        let hash = if differs { hash + "y" } else { hash };
        add(
            node,
            "apply",
            &[
                ("index", json!(index)),
                ("term", json!(1)),
                ("hash", json!(hash)),
            ],
        );
    }
    add(leader, "serve", &[("index", json!(3))]);
    add(2, "read", &[("id", json!(1))]);
    let index = if rule == Some(Rule::FreshRead) { 2 } else { 3 };
    add(2, "serve", &[("id", json!(1)), ("index", json!(index))]);
    lines
}

/// Returns what became of a case, or fails with what is wrong.
fn try_case(seed: u64) -> Result<&'static str, String> {
    let dice = &mut Stream::new(seed, Purpose::Client, 0);
    let rules = [
        Rule::OneLeaderPerTerm,
        Rule::StateMachineSafety,
        Rule::FreshRead,
    ];
    let rule = dice.chance(1, 2).then(|| one_of(dice, &rules));
    let (lines, writer) = (simulate(0, rule, dice), Writer::draw(dice));
    let files = writer.arrange(&lines, dice);
    // Another package tests a correct cluster, which has another leader and other entries.
    let neighbour = if files.len() == 1 {
        simulate(1, None, dice)
    } else {
        Vec::new()
    };
    let texts = Vec::from_iter(
        files
            .iter()
            .map(|file| writer.write(file, &neighbour, dice)),
    );
    let settings = Settings {
        shared_clock: true,
        ..Settings::default()
    };
    let sources = (0..texts.len()).map(|number| Source::file(number.to_string(), settings.clone()));
    let mut checker = Checker::new(sources.collect());
    for (source, text) in texts.iter().enumerate() {
        text.split_inclusive('\n')
            .for_each(|line| checker.push(source, line, None));
    }
    let summary = checker.finish();
    let broken = Vec::from_iter(checker.take_violations().into_iter().map(|it| it.rule));
    let is_withheld =
        writer.carrier == Carrier::Journal && texts.concat().contains("\"MESSAGE\":null");
    let is_precise = writer.tick_ms() == Some(1);
    let is_true = broken.iter().all(|found| Some(*found) == rule);
    match summary.defects.first() {
        Some(defect) if is_true && is_withheld && defect.contains("journalctl --all") => {
            Ok("unknown: a line is lost")
        }
        Some(defect)
            if is_true
                && !writer.has_comparable_times(&lines)
                && defect.contains("another day or zone") =>
        {
            Ok("unknown: the days or zones differ")
        }
        None if is_true && !is_withheld && broken.is_empty() == rule.is_none() => Ok("judged"),
        None if broken.is_empty() && !is_precise && rule == Some(Rule::FreshRead) => {
            Ok("a stale read that the times do not show")
        }
        defect => Err(format!(
            "seed {seed}: {rule:?}, but {broken:?} and {defect:?}: {writer:?}"
        )),
    }
}

#[test]
fn a_trace_keeps_its_verdict_unless_it_has_lost_something() {
    let (mut counts, mut failures) = (BTreeMap::<_, usize>::new(), Vec::new());
    for seed in seeds(400) {
        match try_case(seed) {
            Ok(fate) => *counts.entry(fate).or_default() += 1,
            Err(failure) => failures.push(failure),
        }
    }
    println!("{counts:#?}");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
