//! Multi-key transactions with optimistic concurrency control.
//!
//! The leader executes the steps against its current state and logs the read and write sets. When
//! the entry is applied, the transaction commits if every key it touched still has the value it
//! saw. Otherwise it aborts. A committed transaction thus takes effect atomically at its log entry.

use serde::{Deserialize, Serialize};

use super::{Held, Kv};
use crate::bugs::{Bug, Bugs};

/// One step of a transaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    /// Reads the key.
    Get(String),
    /// Sets the value of the key.
    Put(String, String),
    /// Appends to the value. A missing key counts as empty.
    Append(String, String),
}

/// The result of executing a transaction's steps against the leader's state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transaction {
    /// The keys, in order of first access.
    pub(crate) keys: Vec<Touched>,
    /// The values read, in step order.
    pub(crate) reads: Vec<Option<String>>,
}

/// A transaction's access to one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Touched {
    /// The key.
    pub key: String,
    /// The value at first access, or `None` if the key was missing.
    pub found: Option<String>,
    /// The value to write, or `None` if the key was only read.
    pub written: Option<String>,
}

impl Step {
    /// Returns the key that the step accesses.
    pub fn key(&self) -> &str {
        let (Step::Get(key) | Step::Put(key, _) | Step::Append(key, _)) = self;
        key
    }
}

impl Transaction {
    /// Executes further steps against `kv`, buffering their writes.
    pub(crate) fn go_on(&mut self, steps: impl IntoIterator<Item = Step>, kv: &Kv) {
        for step in steps {
            let touched = self.touch(step.key(), kv);
            let value = touched.written.as_ref().or(touched.found.as_ref());
            match step {
                Step::Get(_) => {
                    let value = value.cloned();
                    self.reads.push(value);
                }
                Step::Put(_, new) => touched.written = Some(new),
                Step::Append(_, more) => {
                    touched.written = Some(value.cloned().unwrap_or_default() + &more);
                }
            }
        }
    }

    /// Returns the transaction's view of a key. Other writes after the first access are invisible.
    fn touch(&mut self, key: &str, kv: &Kv) -> &mut Touched {
        let known = self.keys.iter().position(|touched| touched.key == key);
        let place = known.unwrap_or_else(|| {
            self.keys.push(Touched {
                key: key.to_owned(),
                found: kv.get(key).map(str::to_owned),
                written: None,
            });
            self.keys.len() - 1
        });
        &mut self.keys[place]
    }

    /// Returns the approximate size in the log, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let length = |value: &Option<String>| value.as_ref().map_or(0, String::len);
        let of_key = |it: &Touched| it.key.len() + length(&it.found) + length(&it.written);
        let keys = self.keys.iter().map(of_key).sum::<usize>();
        keys + self.reads.iter().map(length).sum::<usize>()
    }
}

impl Kv {
    /// Validates and applies the transaction at this log index. Returns whether it committed.
    pub(super) fn commit(&mut self, transaction: &Transaction, index: u64, bugs: Bugs) -> bool {
        for touched in &transaction.keys {
            let is_changed = self.get(&touched.key) != touched.found.as_deref();
            if is_changed && is_validated(touched, bugs) {
                return false;
            }
            // Bug: this key is written although a later key may still abort the transaction.
            if bugs.has(Bug::AbortedRead) {
                self.write(touched, index);
            }
        }
        for touched in &transaction.keys {
            self.write(touched, index);
        }
        true
    }

    fn write(&mut self, touched: &Touched, index: u64) {
        if let Some(value) = touched.written.clone() {
            let changed_at = Some(index);
            let held = Held { value, changed_at };
            self.values.insert(touched.key.clone(), held);
        }
    }
}

/// Whether a change of this key aborts the transaction.
fn is_validated(touched: &Touched, bugs: Bugs) -> bool {
    match touched.written {
        // Bug: skips written keys, although the new value may depend on the old one.
        Some(_) => !bugs.has(Bug::LostUpdate),
        // Bug: skips read-only keys, although writes to other keys may depend on them.
        None => !bugs.has(Bug::WriteSkew),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Command, Outcome, Place, Request, RequestNumber};
    use super::*;

    fn get(key: &str) -> Step {
        Step::Get(key.to_owned())
    }

    fn append(key: &str, more: &str) -> Step {
        Step::Append(key.to_owned(), more.to_owned())
    }

    /// Returns the request that a leader with this state would log for the steps.
    fn entry(kv: &Kv, session: u64, steps: &[Step]) -> Request {
        let mut transaction = Transaction::default();
        transaction.go_on(steps.iter().cloned(), kv);
        Request {
            session: Some(RequestNumber { session, number: 1 }),
            command: Command::Commit(transaction),
        }
    }

    fn apply(kv: &mut Kv, index: u64, request: &Request, bugs: Bugs) -> Outcome {
        let time_ms = index;
        kv.apply(Place { index, time_ms }, request, bugs)
    }

    fn reads(values: &[Option<&str>]) -> Vec<Option<String>> {
        let owned = values.iter().map(|value| value.map(str::to_owned));
        owned.collect()
    }

    #[test]
    fn a_transaction_sees_its_own_writes_and_others_see_them_once_it_commits() {
        let mut kv = Kv::default();
        let put = Step::Put("l".to_owned(), "7".to_owned());
        let steps = [get("k"), append("k", "a"), append("k", "b"), get("k"), put];
        let request = entry(&kv, 1, &steps);
        assert_eq!((kv.get("k"), kv.get("l")), (None, None));
        assert_eq!(apply(&mut kv, 1, &request, Bugs::default()), Outcome::Done);
        assert_eq!((kv.get("k"), kv.get("l")), (Some("ab"), Some("7")));
        assert_eq!(kv.reads(&request), reads(&[None, Some("ab")]));
        assert_eq!((kv.changed_at("k"), kv.changed_at("l")), (Some(1), Some(1)));
    }

    /// A retry with the same number against a newer state changes nothing and gets the first
    /// answer, even from a node that was restored from a snapshot.
    #[test]
    fn a_repeated_transaction_gets_the_first_answer() {
        let mut kv = Kv::default();
        let steps = [get("k"), append("k", "a")];
        let (first, other) = (entry(&kv, 1, &steps), entry(&kv, 2, &steps));
        let bugs = Bugs::default();
        assert_eq!(apply(&mut kv, 1, &first, bugs), Outcome::Done);
        assert_eq!(apply(&mut kv, 2, &other, bugs), Outcome::Aborted);
        let mut kv = Kv::from_bytes(&kv.to_bytes(bugs).unwrap()).unwrap();
        for (session, outcome, found) in
            [(1, Outcome::Done, &[None][..]), (2, Outcome::Aborted, &[])]
        {
            let again = entry(&kv, session, &steps);
            assert_eq!(apply(&mut kv, 2 + session, &again, bugs), outcome);
            assert_eq!(kv.reads(&again), reads(found));
        }
        assert_eq!(kv.get("k"), Some("a"));
    }

    /// Executes two transactions against one state and commits them in order. Checks the outcome of
    /// the second and the final values.
    #[track_caller]
    fn check(steps: [&[Step]; 2], bug: Bug, expected: (Outcome, [&str; 2])) {
        let second = |bugs| {
            let mut kv = Kv::default();
            let entries = [1, 2].map(|session| entry(&kv, session, steps[session as usize - 1]));
            apply(&mut kv, 1, &entries[0], bugs);
            let outcome = apply(&mut kv, 2, &entries[1], bugs);
            let values = ["x", "y"].map(|key| kv.get(key).unwrap_or_default().to_owned());
            (outcome, values)
        };
        let (outcome, _) = second(Bugs::default());
        assert_eq!(outcome, Outcome::Aborted, "without {bug}");
        let (outcome, values) = second(Bugs::from_iter([bug]));
        assert_eq!(
            (outcome, values.each_ref().map(|it| &**it)),
            expected,
            "with {bug}"
        );
    }

    #[test]
    fn a_conflict_aborts_cleanly_unless_a_bug_is_on() {
        let skew = [
            &[get("y"), append("x", "1")][..],
            &[get("x"), append("y", "2")],
        ];
        check(skew, Bug::WriteSkew, (Outcome::Done, ["1", "2"]));
        let both = [&[append("x", "1")][..], &[append("x", "2")]];
        check(both, Bug::LostUpdate, (Outcome::Done, ["2", ""]));
        let late = [
            &[append("x", "1")][..],
            &[append("y", "2"), append("x", "2")],
        ];
        check(late, Bug::AbortedRead, (Outcome::Aborted, ["1", "2"]));
    }
}
