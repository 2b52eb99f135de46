//! Optimistic transactions for stores with string values and conditional writes.
//!
//! A list is stored with one element per line, and a register as its number. A transaction is
//! evaluated on a snapshot of its read set. The client then has the store apply all writes if none
//! of those keys has changed.

use std::collections::{BTreeMap, BTreeSet};

use basics::{Error, Result};
use histories::Value;

use super::text::{element_in, element_text, number_in};
use super::{Data, Effect};

/// A transaction of the workload `list-append` or `rw-register`.
#[derive(Debug)]
pub(crate) struct Transaction<'a> {
    steps: Vec<Step<'a>>,
}

#[derive(Debug)]
struct Step<'a> {
    key: &'a str,
    act: Act,
    /// The step as it was invoked.
    asked: &'a Value,
}

#[derive(Debug)]
enum Act {
    ReadList,
    ReadNumber,
    /// Adds this line.
    Append(String),
    /// Replaces the value.
    Write(String),
}

/// The result and writes of a transaction.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Applied<'a> {
    /// The steps with the read results filled in.
    pub result: Value,
    /// The new value of each written key.
    pub writes: BTreeMap<&'a str, String>,
}

impl<'a> Transaction<'a> {
    /// Parses the argument of a `txn` operation.
    ///
    /// # Errors
    /// Fails unless it is a list of valid steps for `data`.
    pub(crate) fn new(data: Data, value: &'a Value) -> Result<Self> {
        let steps = value
            .as_list()
            .ok_or_else(|| Error::failed("a transaction without steps"))?;
        let step = |asked: &'a Value| {
            let odd = || Error::failed(format!("{asked} is not a step of {}", data.workload()));
            let Some([f, Value::Text(key), value]) = asked.as_list() else {
                return Err(odd());
            };
            let act = match (data, f.as_text(), value) {
                (Data::Lists, Some("r"), Value::Nil) => Act::ReadList,
                (Data::Registers, Some("r"), Value::Nil) => Act::ReadNumber,
                (Data::Lists, Some("append"), element) => {
                    Act::Append(element_text(element).ok_or_else(odd)?)
                }
                (Data::Registers, Some("w"), Value::Int(number)) => Act::Write(number.to_string()),
                _ => return Err(odd()),
            };
            Ok(Step { key, act, asked })
        };
        let steps = steps.iter().map(step).collect::<Result<_, _>>()?;
        Ok(Transaction { steps })
    }

    /// Whether it changes nothing.
    pub(crate) fn is_read(&self) -> bool {
        let mut acts = self.steps.iter().map(|step| &step.act);
        acts.all(|act| matches!(act, Act::ReadList | Act::ReadNumber))
    }

    /// Returns the read set, without duplicates. It omits keys overwritten before they are read.
    pub(crate) fn depends_on(&self) -> Vec<&'a str> {
        let (mut needed, mut written) = (BTreeSet::new(), BTreeSet::new());
        for step in &self.steps {
            match step.act {
                Act::Write(_) => {
                    written.insert(step.key);
                }
                _ if written.contains(step.key) => {}
                _ => {
                    needed.insert(step.key);
                }
            }
        }
        needed.into_iter().collect()
    }

    /// Evaluates the transaction on the values in `held`. Any other key counts as missing.
    ///
    /// # Errors
    /// Returns a definite failure if a key has a value that no client of this run writes.
    pub(crate) fn on(&self, held: BTreeMap<&'a str, String>) -> Result<Applied<'a>, Effect> {
        let mut texts = held;
        let mut written = BTreeSet::new();
        let mut result = Vec::with_capacity(self.steps.len());
        for Step { key, act, asked } in &self.steps {
            let held = texts.get(key);
            let odd = || {
                let value = held.map_or("", String::as_str);
                Effect::NotDone(format!("unexpected value {value:?} of the key {key:?}"))
            };
            let found = match (act, held) {
                (Act::ReadList | Act::ReadNumber, None) => Some(Value::Nil),
                (Act::ReadList, Some(text)) => {
                    let elements = text.lines().map(element_in);
                    let elements = elements.collect::<Option<_>>().ok_or_else(odd)?;
                    Some(Value::List(elements))
                }
                (Act::ReadNumber, Some(text)) => Some(number_in(text).ok_or_else(odd)?),
                (Act::Append(line), _) => {
                    let text = format!("{}{line}\n", held.map_or("", String::as_str));
                    texts.insert(key, text);
                    None
                }
                (Act::Write(text), _) => {
                    texts.insert(key, text.clone());
                    None
                }
            };
            result.push(match found {
                Some(found) => Value::List(vec!["r".into(), (*key).into(), found]),
                None => {
                    written.insert(*key);
                    (*asked).clone()
                }
            });
        }
        texts.retain(|key, _| written.contains(key));
        Ok(Applied {
            result: Value::List(result),
            writes: texts,
        })
    }
}

/// Checks that `answer` repeats the requested steps, with the read results filled in.
///
/// # Errors
/// Describes the mismatch. Accepting such an answer would report a false violation.
pub(crate) fn check_answer(data: Data, asked: &Value, answer: &Value) -> Result<()> {
    let (asked, answered) = (asked.as_list(), answer.as_list());
    let (Some(asked), Some(answered)) = (asked, answered) else {
        return Err(Error::failed(format!("{answer} is not a list of steps")));
    };
    if asked.len() != answered.len() {
        let (found, wanted) = (answered.len(), asked.len());
        return Err(Error::failed(format!(
            "{found} steps where {wanted} were asked for"
        )));
    }
    for (asked, answered) in asked.iter().zip(answered) {
        let is_same = match (asked.as_list(), answered.as_list()) {
            (Some([f, key, _]), Some([g, same, found])) if f.as_text() == Some("r") => {
                let is_value = match found {
                    Value::Nil => true,
                    Value::List(_) => data == Data::Lists,
                    _ => data == Data::Registers,
                };
                (f, key) == (g, same) && is_value
            }
            _ => asked == answered,
        };
        if !is_same {
            return Err(Error::failed(format!(
                "the step {answered} where {asked} was asked for"
            )));
        }
    }
    Ok(())
}

/// Returns the outcome of a transaction that lost a conflict.
pub(crate) fn conflict_error() -> Effect {
    Effect::NotDone("others have changed a key that it depends on".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(json: &str) -> Value {
        serde_json::from_str(json).expect(json)
    }

    /// Checks a transaction's read set, result and writes when the key "a" holds `held`.
    #[track_caller]
    fn check(data: Data, asked: &str, held: &str, needed: &[&str], found: &str, writes: &[&str]) {
        let asked = steps(asked);
        let transaction = Transaction::new(data, &asked).expect("a valid transaction");
        assert_eq!(transaction.depends_on(), needed);
        assert_eq!(transaction.is_read(), writes.is_empty());
        let effect = transaction.on([("a", held.to_owned())].into());
        let effect = effect.expect("it evaluates");
        assert_eq!(effect.result, steps(found));
        let written = effect.writes.iter();
        let written: Vec<String> = written.map(|(key, text)| format!("{key}={text}")).collect();
        assert_eq!(written, writes);
    }

    #[test]
    fn a_transaction_sees_its_snapshot_and_its_own_writes() {
        check(
            Data::Lists,
            r#"[["r","a",null],["append","a",3],["r","a",null],["append","b",4],["append","a",5],["r","c",null]]"#,
            "1\n2\n",
            &["a", "b", "c"],
            r#"[["r","a",[1,2]],["append","a",3],["r","a",[1,2,3]],["append","b",4],["append","a",5],["r","c",null]]"#,
            &["a=1\n2\n3\n5\n", "b=4\n"],
        );
        check(
            Data::Registers,
            r#"[["w","b",3],["r","b",null],["r","a",null],["w","a",4],["w","a",5]]"#,
            "1",
            &["a"],
            r#"[["w","b",3],["r","b",3],["r","a",1],["w","a",4],["w","a",5]]"#,
            &["a=5", "b=3"],
        );
        let reads = r#"[["r","a",null],["r","b",null]]"#;
        let found = r#"[["r","a",[]],["r","b",null]]"#;
        check(Data::Lists, reads, "", &["a", "b"], found, &[]);
    }

    #[test]
    fn an_answer_has_the_steps_that_were_asked_for() {
        let asked = steps(r#"[["r","a",null],["append","b",5]]"#);
        for (answer, is_right) in [
            (r#"[["r","a",null],["append","b",5]]"#, true),
            (r#"[["r","a",[1]],["append","b",5]]"#, true),
            (r#"[["r","a",1],["append","b",5]]"#, false),
            (r#"[["r","b",[1]],["append","b",5]]"#, false),
            (r#"[["r","a",[1]],["append","b",null]]"#, false),
            (r#"[["append","b",5],["r","a",[1]]]"#, false),
            (r#"[["r","a",[1]]]"#, false),
            (r#"[[1],null]"#, false),
            ("null", false),
        ] {
            let found = check_answer(Data::Lists, &asked, &steps(answer));
            assert_eq!(found.is_ok(), is_right, "{answer}: {found:?}");
        }
        let asked = steps(r#"[["r","a",null]]"#);
        for (answer, is_right) in [(r#"[["r","a",7]]"#, true), (r#"[["r","a",[7]]]"#, false)] {
            let found = check_answer(Data::Registers, &asked, &steps(answer));
            assert_eq!(found.is_ok(), is_right, "{answer}: {found:?}");
        }
    }

    #[test]
    fn unexpected_steps_and_values_are_refused() {
        for (data, odd) in [
            (Data::Lists, "7"),
            (Data::Lists, r#"[["w","a",1]]"#),
            (Data::Lists, r#"[["append","a",null]]"#),
            (Data::Lists, r#"[["r","a",[1]]]"#),
            (Data::Lists, r#"[["r",1,null]]"#),
            (Data::Registers, r#"[["append","a",1]]"#),
            (Data::Registers, r#"[["w","a","x"]]"#),
            (Data::Registers, r#"[["w","a"]]"#),
        ] {
            assert!(Transaction::new(data, &steps(odd)).is_err(), "{odd}");
        }
        let asked = steps(r#"[["r","a",null]]"#);
        for (data, held) in [(Data::Lists, "01\n"), (Data::Registers, "1\n")] {
            let transaction = Transaction::new(data, &asked).expect("a valid transaction");
            let found = transaction.on([("a", held.to_owned())].into());
            assert!(matches!(found, Err(Effect::NotDone(_))), "{found:?}");
        }
    }
}
