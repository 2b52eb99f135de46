//! Seeded campaigns that are sharded, killed, merged in any order and compared over nights.

use seeds::{Purpose, Stream};

use super::*;
use crate::search::campaign::Shard;
use crate::search::campaign::scope::Prospect;

const SEEDS: u64 = 20;
const SYMPTOMS: [&str; 7] = [
    "lost-write",
    "missed-write",
    "replicas-differ",
    "stale-read at=leader",
    "stale-read at=follower",
    "crash site=a",
    "crash site=b",
];
const FAULTS: [&str; 6] = [
    "kill",
    "pause",
    "partition",
    "power-loss",
    "corrupt",
    "clock-jump",
];
const SCENARIOS: [Scenario; 3] = [Scenario::Walk, Scenario::DeposedLeader, Scenario::TornLog];

fn some<T: Copy>(stream: &mut Stream, all: &[T]) -> Vec<T> {
    all.iter()
        .copied()
        .filter(|_| stream.chance(1, 4))
        .collect()
}

fn draw_runs(stream: &mut Stream, empty: &Summary) -> Vec<RunSummary> {
    let (count, failing_percent) = (1 + stream.below(25), [0, 0, 30][stream.below(3) as usize]);
    let draw = |number| {
        let symptom = SYMPTOMS[stream.below(SYMPTOMS.len() as u64) as usize];
        let symptom = if stream.chance(failing_percent, 100) {
            symptom
        } else {
            ""
        };
        let mut run = run(symptom, &some(stream, &FAULTS));
        run.cell
            .clone_from(&empty.cells[stream.below(empty.cells.len() as u64) as usize].name);
        (run.number, run.seed, run.operations) = (number, stream.below(1 << 30), stream.below(999));
        run.scenarios = some(stream, &SCENARIOS);
        run.reached = vec![true; run.scenarios.len()];
        if run.is_valid() && stream.chance(1, 12) {
            // Another run's kill makes up for it.
            (run.verdict, run.lacking) = (Verdict::Unknown, vec!["kill".to_owned()]);
            run.exercised.retain(|it| it != "kill");
        }
        if !run.exercised.contains(&"clock-jump".to_owned()) && stream.chance(1, 8) {
            run.unavailable =
                parsed(json!([{"kind": "clock-jump", "cause": "no vDSO", "remedy": "-"}]));
        }
        run
    };
    (1..=count).map(draw).collect()
}

/// Makes a campaign of these runs, which end in any order, and reads it from its file.
fn stored(stream: &mut Stream, mut summary: Summary, mut runs: Vec<RunSummary>) -> Summary {
    stream.shuffle(&mut runs);
    summary.runs = runs;
    summary.conclude();
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(SUMMARY_FILE), json!(summary).to_string()).unwrap();
    Summary::read(folder.path()).unwrap()
}

/// Returns all that must not depend on how the runs were divided.
fn facts(summary: &Summary) -> Value {
    let view = view(summary);
    let problems = view.problems.iter().map(|it| {
        let accepted = it.acceptance.as_ref().map(|it| (&it.entries, &it.hides));
        json!([
            it.problem.id,
            it.problem.status,
            it.name,
            it.extent,
            it.details,
            it.problem.seed,
            accepted
        ])
    });
    let cells = view.cells.iter().map(|it| {
        json!([
            it.status,
            it.counts,
            Vec::from_iter(it.lists.iter().map(|list| list.line()))
        ])
    });
    json!([
        summary.exit,
        summary.operations,
        summary.untried,
        Vec::from_iter(problems),
        Vec::from_iter(cells),
        view.effort
    ])
}

/// Counts anew from the runs, and finds those counts in every report.
fn assert_reports_agree_with_runs(summary: &Summary) {
    let count = |verdict| {
        summary
            .runs
            .iter()
            .filter(|it| it.verdict == verdict)
            .count()
    };
    let [valid, unknown, invalid] = [Verdict::Valid, Verdict::Unknown, Verdict::Invalid].map(count);
    let mut parts = vec![format!(
        "{valid} valid, {unknown} unknown, {invalid} invalid"
    )];
    let mut shares = Vec::new();
    for (name, scope) in &summary.scope {
        let runs = summary.runs.iter().filter(|run| run.cell == *name);
        let mut done = BTreeSet::from_iter(runs.clone().flat_map(|run| &run.exercised));
        let refused = Vec::from_iter(runs.flat_map(|run| &run.unavailable).map(|it| &it.kind));
        done.retain(|kind| scope.faults[*kind] != Prospect::InWalks);
        let planned = scope
            .faults
            .iter()
            .filter(|it| *it.1 == Prospect::Planned)
            .map(|it| it.0);
        let missed =
            BTreeSet::from_iter(planned.filter(|it| !done.contains(it) && !refused.contains(it)));
        assert!(
            summary.untried[name]
                .faults
                .iter()
                .eq(missed.iter().copied())
        );
        shares.push(format!(
            "faults exercised, {} of {}",
            done.len(),
            done.len() + missed.len()
        ));
    }
    parts.extend(shares.clone());
    parts.extend(summary.groups.iter().map(|it| it.title.clone()));
    let open = Vec::from_iter(summary.groups.iter().filter(|it| it.is_open()));
    parts.extend(open.iter().map(|it| format!("{} {}", it.status, it.title)));
    parts.push(view(summary).headline.reason);
    all_say(summary, &Vec::from_iter(parts.iter().map(|it| &**it)));
    assert_eq!(
        open.iter().map(|it| it.rate.failed).sum::<u64>(),
        invalid as u64
    );

    let (xml, verdict) = (xml(summary), summary.verdict);
    assert!(shares.iter().all(|it| xml.contains(it)), "{xml}");
    assert_eq!(xml.matches("<failure").count(), open.len(), "{xml}");
    assert_eq!(
        xml.contains("<failure") || xml.contains("<error"),
        verdict != Verdict::Valid,
        "{xml}"
    );
    let [text, markdown, page] = for_people(summary);
    assert!(text.to_lowercase().starts_with(verdict.as_str()));
    assert!(page.contains(&format!("{} {}", summary.versions(), verdict.as_str())));
    assert!(markdown.starts_with(&format!("## Whitewater: {}", verdict.as_str())));
}

#[test]
fn no_report_depends_on_how_the_runs_were_divided() {
    let cells = [
        "",
        "--workload kv --faults kill,pause",
        "--workload set --scenarios deposed-leader",
    ]
    .map(begun);
    let mut statuses = BTreeSet::new();
    for seed in 0..SEEDS {
        let stream = &mut Stream::new(seed, Purpose::Campaign, 0);
        let mut empty = Summary {
            unfinished: false,
            ..Summary::new(seed, RUNS_UNLIMITED, Vec::new())
        };
        for one in &cells[..=stream.below(3) as usize] {
            empty.cells.extend(one.cells.clone());
            empty.scope.extend(one.scope.clone());
        }
        let mut earlier: Option<Summary> = None;
        for _night in 0..2 {
            let (runs, mut empty) = (draw_runs(stream, &empty), empty.clone());
            earlier.iter().for_each(|it| empty.compare(it));
            let whole = stored(stream, empty.clone(), runs.clone());

            let count = 2 + stream.below(3);
            let mut shard = |index, is_killed| {
                let shard = Shard { index, count };
                let mut own =
                    Vec::from_iter(runs.iter().filter(|it| shard.owns(it.number)).cloned());
                own.truncate(if is_killed { own.len() / 2 } else { own.len() });
                let summary = Summary {
                    shard: Some(shard),
                    unfinished: is_killed,
                    ..empty.clone()
                };
                stored(stream, summary, own)
            };
            let (killed, mut shards) = (
                shard(1, true),
                Vec::from_iter((1..=count).map(|it| shard(it, false))),
            );

            let cut_short = [
                join([vec![killed.clone()], shards[1..].to_vec()].concat()),
                join(shards[1..].to_vec()),
            ];
            for it in cut_short.iter().chain([&killed]) {
                assert_reports_agree_with_runs(it);
                assert!(
                    it.verdict != Verdict::Valid
                        && view(it).headline.reason.starts_with("cut short")
                );
                assert!(
                    view(it).cells.iter().all(|cell| cell.status != "valid"),
                    "seed {seed}"
                );
            }

            stream.shuffle(&mut shards);
            let (first, others) = shards.split_at(1);
            let merged = join(shards.clone());
            let merges = [
                join([shards.clone(), vec![killed], first.to_vec()].concat()),
                join([vec![join(others.to_vec())], first.to_vec()].concat()),
                join([vec![merged.clone(), join(first.to_vec())], shards.clone()].concat()),
            ];
            for it in merges.iter().chain([&merged]) {
                assert_eq!(facts(it), facts(&whole), "seed {seed}");
            }
            assert_reports_agree_with_runs(&whole);
            assert_reports_agree_with_runs(&merged);
            statuses.extend(merged.groups.iter().map(|it| it.status.to_string()));
            statuses.insert(merged.verdict.as_str().to_owned());
            earlier = Some(merged);
        }
    }
    for status in ["NEW", "KNOWN", "QUIET", "valid", "unknown", "invalid"] {
        assert!(statuses.contains(status), "{statuses:?}");
    }
}

#[test]
fn a_remark_of_some_shards_names_them() {
    let shard = |name: &str, own: &str| Summary {
        shard: name.parse().ok(),
        remarks: vec!["of all".to_owned(), own.to_owned()],
        abandoned: 2,
        ..ended("", [])
    };
    let merged = join(vec![
        shard("1/3", "a"),
        shard("2/3", "b"),
        shard("3/3", "a"),
    ]);
    assert_eq!(
        merged.remarks,
        ["shard 1/3, 3/3: a", "shard 2/3: b", "of all"]
    );
    all_say(&merged, &["not counted: 6 runs"]);
}
