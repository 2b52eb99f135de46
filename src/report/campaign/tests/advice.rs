//! Which step is advised. `tests/it/nights/advice.rs` follows each with real runs.

use super::*;
use crate::search::campaign::budget::Budget;

fn thin() -> Summary {
    let mut summary = ended("--faults kill,pause,partition", [run("", &["kill"])]);
    summary.scope.values_mut().for_each(|it| it.options.clear());
    summary
}

#[test]
fn the_next_step_removes_the_gravest_obstacle() {
    type Obstacle = fn(&mut Summary);
    // Each adds an obstacle that is graver than all before it.
    let obstacles: [(Obstacle, &str); 10] = [
        (
            |it| (it.scope, it.untried) = Default::default(),
            "`--time 20m` and another seed",
        ),
        (
            |it| {
                it.scope = parsed(
                    json!({&it.cells[0].name: {"scenarios": {"a": "planned", "b": "planned", "c": "planned"}}}),
                )
            },
            "`--time 30m`, which at this pace is enough for the other scenarios: a, b, c",
        ),
        (
            |it| {
                it.runs[0].checks_off =
                    parsed(json!([{"name": "raft", "needs": "a"}, {"name": "logs", "needs": "b"}]))
            },
            "logs for failures. In the system's definition, that needs b",
        ),
        (
            |it| it.scope = thin().scope,
            "enough for the other faults: partition, pause",
        ),
        (
            |it| it.scope = begun("--faults kill,pause,partition").scope,
            "Run it without `--faults`",
        ),
        (
            |it| {
                it.runs[0].unavailable =
                    parsed(json!([{"kind": "loss", "cause": "a", "remedy": "b"}]))
            },
            "The fault loss is unavailable: b",
        ),
        (
            |it| {
                it.runs[0].verdict = Verdict::Unknown;
                it.runs[0].obligations =
                    parsed(json!([{"name": "read-back", "status": "open", "remedy": "wait"}]));
            },
            "For 1 run: wait",
        ),
        (|it| it.runs.push(run("lost-write", &[])), "Fix the first"),
        (
            |it| it.lacking_shards = parsed(json!(["2/3"])),
            "`--shard 2/3 --resume`",
        ),
        (
            |it| it.unfinished = true,
            "Repeat the command with `--resume`",
        ),
    ];
    let mut summary = thin();
    for (add, expected) in obstacles {
        add(&mut summary);
        summary.conclude();
        let step = view(&summary).advice;
        assert!(step.contains(expected), "{expected} in {step}");
    }
    let running = View::inside(&summary, Path::new(""), true).advice;
    assert!(running.starts_with("Let it finish"), "{running}");
}

#[test]
fn the_advice_raises_the_limits_that_are_in_the_way() {
    // One run in ten minutes has exercised a third of the faults.
    for (minutes, runs, is_out_of_time, expected) in [
        (10, RUNS_UNLIMITED, true, "`--time 30m`"),
        (10, 100, true, "`--time 30m`"),
        (10, 2, true, "`--runs 3 --time 30m`"),
        (60, 1, false, "`--runs 3`"),
        (15, 1, false, "`--runs 3 --time 31m`"),
    ] {
        let mut summary = thin();
        summary.runs_asked = runs;
        summary.budget = Some(Budget {
            time_ms: minutes * 60_000,
            is_out_of_time,
        });
        for it in [join(vec![summary.clone()]), summary] {
            assert!(view(&it).advice.contains(expected), "{}", view(&it).advice);
        }
    }
}
