//! Tests that Jepsen's mark of final reads survives reading, converting and rewriting.

use histories::{Format, History, compare, left_out, write};

use crate::read;

/// The first read is not final. The others have the mark on one of their events.
const MARKED: &str = "\
{:index 0, :process 0, :type :invoke, :f :read, :value nil, :final? false}
{:index 1, :process 0, :type :ok, :f :read, :value 1}
{:index 2, :process 0, :type :invoke, :f :read, :value nil, :final? true}
{:index 3, :process 0, :type :ok, :f :read, :value 2}
{:index 4, :process 1, :type :invoke, :f :read, :value nil}
{:index 5, :process 1, :type :ok, :f :read, :value 3, :final? true}
";

fn finals(history: &History) -> Vec<u64> {
    history.operations().finals().collect()
}

#[test]
fn marks_are_converted_or_said_to_be_left_out() {
    let history = read(MARKED, None).expect("three reads");
    assert_eq!(finals(&history), [2, 4]);
    assert_eq!(history.events.log_positions().count(), 0);
    for format in [Format::Jsonl, Format::Binary, Format::Edn, Format::ElleJson] {
        let mut bytes = Vec::new();
        write(&history, format, &mut bytes).expect("it can hold reads");
        let again = histories::read("h", &bytes, Some(format)).expect("it was written");
        assert_eq!(finals(&again), [2, 4], "{format}");
        assert_eq!(compare(&history, &again, format), Ok(()));
    }
    assert!(left_out(&history, Format::JepsenLog).contains(&"the marks of final reads"));
}

#[test]
fn marks_survive_repairs_and_rewriting() {
    let backwards = Vec::from_iter(MARKED.lines().rev()).join("\n");
    let mut history = read(&backwards, None).expect("the indexes give the order");
    assert_eq!(finals(&history), [2, 4]);
    let operations = history.operations().to_vec();
    history.replace_operations(&operations[2..]);
    assert_eq!(finals(&history), [4]);

    let completions = MARKED.lines().filter(|line| line.contains(":ok"));
    let history = read(&Vec::from_iter(completions).join("\n"), None).expect("three reads");
    assert_eq!(finals(&history), [4]);
}
