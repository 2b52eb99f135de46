//! Checks that the digests which were sampled all through the run agree at each position. This is
//! Raft's State Machine Safety, seen from outside.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method, groups};
use crate::judge::record::Record;
use crate::notes::groups::label;
use crate::notes::watch::{Sample, Sampled};
use crate::units::{amount, seconds};

pub(crate) const NAME: &str = "digests";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Sampled>(),
    concern: Some((Verdict::Invalid, Concern::NodeState)),
    discharges: None,
    method: Method::Read(digests),
};

fn digests(record: &Record<'_>) -> Option<Check> {
    groups::join(record.notes::<Sampled>().map(|noted| match noted.ok() {
        Some(sampled) => (
            label(sampled.group.as_deref(), sampled.raft_group.as_deref()),
            of_group(sampled),
        ),
        None => (None, Check::unknown(NAME, "its note is malformed")),
    }))
}

fn of_group(sampled: Sampled) -> Check {
    let mut details = vec![format!(
        "nodes were compared at {}, from {}",
        amount(sampled.compared, "position"),
        amount(sampled.samples, "sample"),
    )];
    let Some(conflict) = sampled.conflict else {
        let check = match sampled.compared {
            0 => Check::unknown(NAME, "no two nodes reported a digest at the same position")
                .with_hint("see whether `digest` and `position` under [replicas] fit the answer"),
            _ => Check::valid(NAME),
        };
        return check.with_details(details);
    };
    let (position, first, second) = (conflict.position, &conflict.first, &conflict.second);
    let reason = match (&first.node, &second.node) {
        (one, other) if one == other => format!("{one} had two states at position {position}"),
        (one, other) => format!("{one} and {other} had different states at position {position}"),
    };
    details.extend([first, second].map(
        |Sample {
             node,
             digest,
             at_ms,
         }| {
            let at = seconds(at_ms.saturating_mul(1_000_000));
            format!("at {at}, {node} reported the digest {digest} for it")
        },
    ));
    Check::invalid(NAME, reason).with_details(details)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn samples_must_have_met_and_agreed() {
        let conflict = ":conflict {:position 7 :first {:node :n1 :digest :a :at_ms 1} \
                        :second {:node :n2 :digest :b :at_ms 2}}";
        for (note, expected) in [
            ("{:samples 9 :compared 2}", Verdict::Valid),
            ("{:samples 9 :compared 0}", Verdict::Unknown),
            (
                &format!("{{:samples 2 :compared 0 {conflict}}}"),
                Verdict::Invalid,
            ),
            ("{:samples 9 :compared 2 :conflict 7}", Verdict::Unknown),
        ] {
            assert_eq!(verdict(NAME, &format!("digests {note}")), Some(expected));
        }
    }
}
