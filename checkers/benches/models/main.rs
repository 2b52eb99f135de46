//! Times the check for each model, on valid histories and on histories with one wrong result.
//!
//! Run `cargo bench -p checkers --bench models`, optionally followed by
//! `-- MODEL [OPERATIONS [CLIENTS [TIME_MS [certify|positions]]]]`.
//!
//! Reports the best wall-clock time of a few runs for the whole check of an in-memory history,
//! including the parsing of operations. Each history must get its expected verdict or be undecided
//! at the limit. `certify` builds and verifies a certificate. `positions` adds a log position to
//! every response.

use std::time::{Duration, Instant};

use checkers::certificates::{certify, verify};
use checkers::judge::linearizability;
use checkers::models::ModelOptions;
use checkers::results::Pattern;
use checkers::{Cancel, Limits, Verdict};
use histories::Operations;

mod objects;
mod simulate;
mod state;

use objects::Object;
use simulate::{Load, simulate};

/// The number of runs of a short check.
const RUNS: usize = 3;
/// The time limit of a check, unless `TIME_MS` is given.
const TIME_MS_MAX: usize = 5_000;
/// The position of the wrong result, in percent of the history. `None` gives a valid history.
const FAULTS: [Option<u64>; 4] = [None, Some(1), Some(50), Some(99)];

fn main() {
    let arguments: Vec<String> = std::env::args()
        .skip(1)
        .filter(|argument| !argument.starts_with("--"))
        .collect();
    let number = |place: usize, otherwise: usize| {
        let given = arguments.get(place);
        given.map_or(otherwise, |text| text.parse().expect("a number"))
    };
    let wanted = arguments.first().filter(|name| *name != "all");
    let has = |what: &str| arguments.get(4).is_some_and(|given| given == what);
    let (certificates, positions) = (has("certify"), has("positions"));
    let limits = Limits {
        time_ms: number(3, TIME_MS_MAX) as u64,
        ..Limits::default()
    };
    println!(
        "{:<22} {:>10} {:>7} {:>7} {:>6} {:>10}",
        "object", "operations", "clients", "unknown", "wrong", "time"
    );
    for object in Object::ALL {
        if wanted.is_some_and(|name| name != object.name() && name != object.model()) {
            continue;
        }
        for unknown_permille in [0, 10, 50] {
            if unknown_permille > 10 && !matches!(object, Object::KvMixed { .. }) {
                continue;
            }
            if unknown_permille > 0 && object.is_lock() {
                // Lock clients never abandon an operation.
                continue;
            }
            for wrong_percent in FAULTS {
                let load = Load {
                    object,
                    operations: number(1, 20_000),
                    clients: number(2, 20),
                    unknown_permille,
                    wrong_percent,
                    seed: 1,
                };
                match certificates {
                    true if wrong_percent.is_none() => report_certificate(&load, &limits),
                    true => {}
                    false => report_verdict(&load, positions, &limits),
                }
            }
        }
    }
}

fn options(load: &Load) -> ModelOptions {
    let kind = load.object.model().parse().expect("a model");
    ModelOptions::new(kind).with_initial(load.object.initial())
}

fn report_verdict(load: &Load, positions: bool, limits: &Limits) {
    let Some(history) = simulate(load, positions) else {
        return;
    };
    let operations = history.operations();
    let (mut least, mut verdict, mut core) = (Duration::MAX, Verdict::Unknown, None);
    for _ in 0..RUNS {
        let began = Instant::now();
        let judged = linearizability(&operations, &options(load), limits, &Cancel::new())
            .expect("a history of the model");
        least = least.min(began.elapsed());
        verdict = judged.check.verdict;
        core = judged.counterexample;
        if least > Duration::from_secs(1) {
            break;
        }
    }
    if load.wrong_percent.is_some() && verdict == Verdict::Valid {
        // Early in a short history, the changed result can be legal too. That needs a proof.
        let placed = prove(&operations, load, limits).expect("a certificate");
        return line(
            load,
            least,
            &format!("valid after all: {placed} operations in order, verified"),
        );
    }
    let is_blamed_wrongly = load.wrong_percent.is_none() && verdict == Verdict::Invalid;
    assert!(!is_blamed_wrongly, "the checker is wrong about {load:?}");
    let core = core.map_or_else(String::new, |found| {
        let pattern = found.pattern.map_or("no pattern", Pattern::as_str);
        format!(", core of {}, {pattern}", found.core.len())
    });
    line(load, least, &format!("{verdict}{core}"));
}

fn report_certificate(load: &Load, limits: &Limits) {
    let history = simulate(load, false).expect("a valid history is always generated");
    let operations = history.operations();
    let began = Instant::now();
    let summary = match prove(&operations, load, limits) {
        Ok(placed) => format!("{placed} operations in order, verified"),
        Err(why) => why,
    };
    line(load, began.elapsed(), &summary);
}

/// Builds and verifies a certificate. Returns the number of operations in it.
fn prove(operations: &Operations<'_>, load: &Load, limits: &Limits) -> Result<u64, String> {
    let found = certify(operations, &options(load), limits, &Cancel::new());
    let found = found.map_err(|why| why.to_string())?;
    let orders = found.orders.into_iter().map(Ok::<_, std::io::Error>);
    let verified = verify(operations, &options(load), &found.header, orders);
    Ok(verified.expect("the certificate is accepted").placed)
}

fn line(load: &Load, took: Duration, summary: &str) {
    let wrong = load
        .wrong_percent
        .map_or_else(String::new, |percent| format!("{percent} %"));
    println!(
        "{:<22} {:>10} {:>7} {:>6}‰ {:>6} {:>7.1} ms  {summary}",
        load.object.name(),
        load.operations,
        load.clients,
        load.unknown_permille,
        wrong,
        took.as_secs_f64() * 1_000.0,
    );
}
