//! Writes random histories through every logger and carrier, and compares what is read with what
//! happened. A verdict depends only on the operations and on which precedes which, so both must be
//! the same. A file may be refused only if it has lost something, and the refusal must name an option.

mod writers;

use std::collections::BTreeMap;
use std::path::Path;

use histories::records::{self, Guess, Input, Mapping};
use histories::{History, Outcome, ReadError};
use seeds::{Purpose, Stream};
use serde_json::{Value, json};
use writers::{Carrier, LOGGERS, LONG_BYTES, Line, SECOND_MS, Writer, one_of, seeds};

/// The names of the client, the type and the operation, and the types of a call and a success.
const DIALECTS: [[&str; 5]; 2] = [
    ["client", "event", "op", "call", "return"],
    ["process", "type", "f", "invoke", "ok"],
];

/// An operation. Its key is its number.
struct Truth {
    is_put: bool,
    value: String,
    call_ms: u64,
    return_ms: u64,
    outcome: Outcome,
}

/// Simulates three clients, each with a log of its own.
fn simulate(dice: &mut Stream) -> (Vec<Truth>, Vec<Line>) {
    let [client, kind, op, call, success] = one_of(dice, &DIALECTS);
    let pause_ms = one_of(dice, &[3, 400, 61 * SECOND_MS]);
    let long = dice.chance(1, 12).then(|| dice.below(4) as usize);
    let (mut truths, mut lines, mut open) = (Vec::<Truth>::new(), Vec::new(), [None::<usize>; 3]);
    let (count, mut time_ms) = (3 + dice.below(6) as usize, 0);
    while truths.len() < count || open.iter().any(Option::is_some) {
        let writer = dice.below(3) as usize;
        if open[writer].is_none() && truths.len() == count {
            continue;
        }
        time_ms += pause_ms + dice.below(pause_ms);
        let (number, word) = match open[writer].take() {
            Some(number) => {
                let truth = &mut truths[number];
                truth.return_ms = time_ms;
                (
                    number,
                    if truth.outcome == Outcome::Ok {
                        success
                    } else {
                        "info"
                    },
                )
            }
            None => {
                let number = *open[writer].insert(truths.len());
                truths.push(Truth {
                    is_put: dice.chance(1, 2),
                    value: "v".repeat(if long == Some(number) {
                        LONG_BYTES
                    } else {
                        1 + number
                    }),
                    call_ms: time_ms,
                    return_ms: time_ms,
                    outcome: if dice.chance(1, 8) {
                        Outcome::Info
                    } else {
                        Outcome::Ok
                    },
                });
                (number, call)
            }
        };
        let truth = &truths[number];
        let name = if truth.is_put { "put" } else { "get" };
        let mut fields = vec![
            (client, json!(writer)),
            (kind, json!(word)),
            (op, json!(name)),
            ("key", json!(number)),
        ];
        let has_value = truth.is_put || word == success;
        fields.extend(has_value.then(|| ("value", Value::from(&*truth.value))));
        lines.push(Line {
            writer,
            time_ms,
            fields,
        });
    }
    (truths, lines)
}

/// Returns how the history differs from the truth. If the reader says that its clock was too coarse,
/// operations within one tick may have become concurrent.
fn difference(history: &History, truths: &[Truth], tick_ms: u64) -> Option<String> {
    let mut read = history.operations().to_vec();
    read.sort_by_key(|operation| operation.key.as_ref().and_then(|key| key.as_int()));
    let is_coarse = (history.origin()).is_some_and(|it| {
        it.guesses
            .iter()
            .any(|guess| matches!(guess, Guess::Seconds(_)))
    });
    if read.len() != truths.len() {
        return Some(format!("{} operations of {}", read.len(), truths.len()));
    }
    for (number, (operation, truth)) in read.iter().zip(truths).enumerate() {
        let is_ok = truth.outcome == Outcome::Ok;
        let value = if truth.is_put {
            &operation.input
        } else {
            &operation.output
        };
        let expected = (truth.is_put || is_ok).then_some(&*truth.value);
        if (&*operation.f == "put", value.as_text(), operation.outcome)
            != (truth.is_put, expected, truth.outcome)
        {
            return Some(format!("operation {number} is {operation:?}"));
        }
        for (later, (other, other_truth)) in read.iter().zip(truths).enumerate().filter(|_| is_ok) {
            let precedes = operation.ended.is_some_and(|end| {
                end.time_ns < other.invoked.time_ns
                    || operation.process == other.process && end.index < other.invoked.index
            });
            let gap_ms = other_truth.call_ms.saturating_sub(truth.return_ms);
            if precedes != (gap_ms > 0) && !(is_coarse && (1..tick_ms).contains(&gap_ms)) {
                return Some(format!("{number} precedes {later}: {precedes}"));
            }
        }
    }
    None
}

fn open(paths: &[impl AsRef<Path>]) -> Result<History, ReadError> {
    let mapping = Mapping::default();
    let inputs = paths
        .iter()
        .map(|path| Input::open(path.as_ref(), &mapping));
    Ok(records::read(&inputs.collect::<Result<Vec<_>, _>>()?, &mapping)?.0)
}

/// Returns what became of a case, or fails with what is wrong.
fn try_case(seed: u64, folder: &Path) -> Result<&'static str, String> {
    let dice = &mut Stream::new(seed, Purpose::Client, 0);
    let ((truths, lines), writer) = (simulate(dice), Writer::draw(dice));
    let files = writer.arrange(&lines, dice);
    let is_in_order = files.len() == 1 && files[0].is_sorted_by_key(|line| line.time_ms);
    if files.len() == 1 && !is_in_order && !writer.shows_disorder(&files[0]) {
        return Ok("left out: nothing shows that the lines are out of order");
    }
    let texts = Vec::from_iter(files.iter().map(|file| writer.write(file, &[], dice)));
    let paths = Vec::from_iter((0..files.len()).map(|number| folder.join(format!("{number}.log"))));
    for (path, text) in paths.iter().zip(&texts) {
        std::fs::write(path, text).expect("the log can be saved");
    }
    let is_withheld = writer.carrier == Carrier::Journal
        && texts.iter().any(|it| it.contains("\"MESSAGE\":null"));
    let tick_ms = writer.tick_ms().unwrap_or(1);
    let has_ties = lines
        .windows(2)
        .any(|pair| pair[1].time_ms - pair[0].time_ms < tick_ms);
    let is_consistent = writer.tick_ms().is_none() || writer.has_comparable_times(&lines);
    let is_ordered = writer.has_comparable_times(&lines) && !has_ties
        || is_in_order && is_consistent && !writer.names_writers();
    let wrong = match open(&paths) {
        Ok(_) if is_withheld => "a lost line went unnoticed".to_owned(),
        Ok(history) => match difference(&history, &truths, tick_ms) {
            Some(difference) => difference,
            None => return Ok("read"),
        },
        Err(error) => match error.to_string() {
            cause if is_withheld && cause.contains("journalctl --all") => {
                return Ok("refused: a line is lost");
            }
            cause if !is_ordered && cause.contains("--field time=") => {
                return Ok("refused: the order is lost");
            }
            cause => cause,
        },
    };
    let shown = texts.iter().flat_map(|text| text.lines().chain([""]));
    let shown = Vec::from_iter(shown.map(|line| line.get(..300).unwrap_or(line)));
    Err(format!(
        "seed {seed}, {}: {wrong}\n{writer:?}\n{}",
        writer.logger,
        shown.join("\n")
    ))
}

#[test]
#[ignore = "slow, in CI"]
fn a_log_is_read_as_it_happened_or_refused_for_what_it_has_lost() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (mut counts, mut failures) = (BTreeMap::<_, usize>::new(), Vec::new());
    // In the last two, a word that was changed to find a template looked like a time.
    for seed in seeds(150).chain([716, 2250]) {
        match try_case(seed, folder.path()) {
            Ok(fate) => *counts.entry(fate).or_default() += 1,
            Err(failure) => failures.push(failure),
        }
    }
    println!("{counts:#?}");
    let titles = Vec::from_iter(failures.iter().filter_map(|failure| failure.lines().next()));
    assert!(
        failures.is_empty(),
        "{}\n\n{}",
        failures[0],
        titles.join("\n")
    );
}

/// `real.txt` has what real loggers wrote when one client put a value, and another then got one.
#[test]
fn real_loggers_are_read_as_their_imitations_are() {
    let truths = [(true, "v", 1), (false, "vv", 3)].map(|(is_put, value, call_ms)| Truth {
        is_put,
        value: value.to_owned(),
        call_ms,
        return_ms: call_ms + 1,
        outcome: Outcome::Ok,
    });
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let read = |lines: &[&str]| {
        std::fs::write(&file, lines.join("\n") + "\n").expect("the log can be saved");
        let read = open(&[&file]);
        read.map(|history| difference(&history, &truths, 1))
            .map_err(|error| error.to_string())
    };
    let sections = Vec::from_iter(include_str!("real.txt").split("\n## ").skip(1));
    assert!(!sections.is_empty());
    for section in sections {
        let (name, text) = section.split_once('\n').expect("a heading");
        let (_, format) = LOGGERS.iter().find(|it| it.0 == name).expect(name);
        let mut lines = Vec::from_iter(text.lines());
        assert_eq!(read(&lines), Ok(None), "{name}");
        // The logs of the two clients, joined in the wrong order.
        lines.rotate_left(2);
        if format.contains("<UPTIME") {
            assert!(
                read(&lines).is_err_and(|cause| cause.contains("--field time=")),
                "{name}"
            );
        } else if format.contains("<MS>") || format.contains("<NS>") {
            assert_eq!(read(&lines), Ok(None), "{name}");
        }
    }
}
