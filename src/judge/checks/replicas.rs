//! Checks that all nodes hold the same state in the end.

use checkers::Verdict;
use checkers::results::{Check, Concern};
use histories::History;

use super::{Checker, Method, Obligation, Scope, groups};
use crate::judge::record::Record;
use crate::notes::Note;
use crate::notes::ending::Replicas;

pub(crate) const NAME: &str = "replicas";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Replicas>(),
    concern: None,
    discharges: Some(Obligation::Replicas),
    scope: Scope::Part,
    method: Method::Read(replicas),
};

fn replicas(record: &Record<'_>) -> Option<Check> {
    let notes = record
        .nemesis
        .iter()
        .rev()
        .filter_map(|it| Some((it, Replicas::of(it)?.ok())));
    let no_history = History::default();
    let no_reads = no_history.operations();
    // The last note is on the clients' group. The others are compared by their digests alone.
    groups::join(notes.enumerate().filter_map(|(at, (event, note))| {
        let (reads, event) = (
            if at == 0 {
                &record.operations
            } else {
                &no_reads
            },
            std::slice::from_ref(event),
        );
        let mut compared = checkers::analyses::replicas(reads, event, &record.faults);
        if let Some(check) = compared
            .as_mut()
            .filter(|it| at > 0 && !it.details.is_empty())
        {
            // It counts the reads.
            check.details.remove(0);
        }
        let check = match compared {
            Some(check) if check.verdict == Verdict::Invalid => Some(check),
            compared => note.as_ref().and_then(behind).or(compared),
        };
        Some((note.and_then(|it| it.group), check?))
    }))
}

/// Judges the nodes that have no digest, and whose commit index has not caught up.
fn behind(note: &Replicas) -> Option<Check> {
    let states = note.states.as_ref()?;
    let node = states.behind.first()?;
    let positions = states.positions.iter();
    let positions = Vec::from_iter(positions.map(|(node, at)| format!("{node} at {at}")));
    let found = format!(
        "{} ms after the last change, the commit indexes were: {}",
        states.quiet_ms,
        positions.join(", ")
    );
    let stuck = (states.behind.iter()).find(|it| !states.advancing.contains(it));
    let check = match stuck {
        Some(node) => Check::invalid(NAME, format!("{node} is behind and stuck: {found}")),
        None => Check::unknown(NAME, format!("{node} was still advancing: {found}")),
    };
    Some(check.with_concern(Concern::Liveness))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn without_digests_the_commit_indexes_must_catch_up() {
        for (states, expected) in [
            ("", None),
            (":behind [:n2]", Some(Verdict::Invalid)),
            (":behind [:n2] :advancing [:n2]", Some(Verdict::Unknown)),
        ] {
            let steps = format!(
                "recovery {{:limit_ms 9 :took_ms 1}}\n\
                 replicas {{:digests {{}} :positions {{:n1 9 :n2 3}} {states}}}"
            );
            assert_eq!(verdict(NAME, &steps), expected, "{states}");
        }
    }
}
