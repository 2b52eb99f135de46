//! Checks that the cluster was whole between all scenarios.
//!
//! A run goes to its ending at the first checkpoint that finds a problem, and the checks of the
//! ending judge that. If they find nothing, the scenarios that were left out make it `unknown`.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method};
use crate::judge::record::Record;
use crate::notes::watch::{Checkpoint, Problem};
use crate::units::{amount, seconds};

pub(crate) const NAME: &str = "checkpoints";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Checkpoint>(),
    // It says why the later faults never came.
    concern: Some((Verdict::Unknown, Concern::Liveness)),
    discharges: None,
    method: Method::Read(checkpoints),
};

fn checkpoints(record: &Record<'_>) -> Option<Check> {
    let (mut count, mut longest_ms) = (0, 0);
    for noted in record.notes::<Checkpoint>() {
        let at = seconds(noted.time_ns);
        let Some(Checkpoint { took_ms, problem }) = noted.ok() else {
            return Some(Check::unknown(NAME, "its notes are malformed"));
        };
        if let Some(problem) = problem {
            let place = match problem {
                Problem::Majority => "in `rounds`",
                Problem::Idle => "in an idle cluster",
                _ => "between two scenarios",
            };
            let reason =
                format!("the run ended early at {at}, because {problem} for {took_ms} ms {place}");
            return Some(Check::unknown(NAME, reason));
        }
        (count, longest_ms) = (count + 1, longest_ms.max(took_ms));
    }
    let passed = amount(count, "checkpoint");
    let detail = format!("passed {passed} between scenarios, each within {longest_ms} ms");
    Some(Check::valid(NAME).with_details(vec![detail]))
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Unknown, Valid};

    use super::NAME;
    use crate::judge::tests::verdict;

    #[test]
    fn a_run_that_left_out_scenarios_is_not_valid() {
        for (last, expected) in [("", Valid), (":problem :replicas", Unknown)] {
            let steps = format!("checkpoint {{:took_ms 1}}\ncheckpoint {{:took_ms 9 {last}}}");
            assert_eq!(verdict(NAME, &steps), Some(expected));
        }
    }
}
