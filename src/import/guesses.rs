//! Withholds a verdict that rests on what the reader of a home-made log had to guess.

use std::collections::HashSet;

use basics::shell_word;
use checkers::Verdict;
use checkers::models::ModelKind;
use checkers::results::Report;
use histories::records::{Guess, Origin};
use histories::{History, Operation, Outcome};

use super::{dialects, readings};
use crate::plan::criteria::Criteria;

/// The other reading of a guess.
struct Alternative {
    /// Completes "the history is valid if …".
    condition: String,
    /// The options that settle it either way.
    options: String,
    apply: fn(&mut Operation, &Origin),
}

/// Returns the other reading, if it could change this verdict.
fn alternative(guess: &Guess, verdict: Verdict, criteria: &Criteria) -> Option<Alternative> {
    match (guess, verdict) {
        (Guess::Success(path), Verdict::Invalid) => Some(Alternative {
            condition: format!("the field {path} reports errors"),
            options: format!(
                "--field error={0} if it does, or else --field ignore={0}",
                shell_word(path)
            ),
            apply: |operation, _| dialects::doubt(operation),
        }),
        (Guess::Echo(name), Verdict::Valid) if criteria.has_model(ModelKind::Counter) => {
            Some(Alternative {
                condition: format!("each {name} returns the new total"),
                options: format!(
                    "--op {0}=add-and-get if it does, or else --op {0}=add",
                    shell_word(name)
                ),
                apply: |addition, _| addition.f = "add-and-get".into(),
            })
        }
        (Guess::Timeout(status), Verdict::Valid) => Some(Alternative {
            condition: format!("the status {status} is the system's answer"),
            options: format!(
                "--status {} if it is, or else --status {}",
                shell_word(format!("{status}=ok")),
                shell_word(format!("{status}=unknown"))
            ),
            apply: |operation, origin| {
                let output = origin.withheld_outputs.get(&operation.invoked.index);
                (operation.outcome, operation.output) =
                    (Outcome::Ok, output.cloned().unwrap_or_default());
            },
        }),
        _ => None,
    }
}

/// Makes the verdict `unknown` unless it is the same with all guesses taken the other way.
pub(crate) fn review(
    report: &mut Report,
    history: &History,
    origin: &Origin,
    criteria: &Criteria,
    judge: impl Fn(&History) -> Option<Verdict>,
) {
    let (verdict, mut operations) = (report.verdict, None);
    let (mut conditions, mut options) = (Vec::new(), Vec::new());
    for (guess, indexes) in &origin.guesses {
        // The orders within each second are too many to try.
        if let (Guess::Ties(clock), Verdict::Valid) = (guess, verdict) {
            let reason = "the logs were merged by a clock of whole seconds, and the history is valid \
                          only as far as that can tell";
            let hint = format!(
                "log fractions of a second; --field time={clock} takes the operations within one \
                 second for concurrent"
            );
            return readings::withhold(report, reason.to_owned(), &hint);
        }
        let Some(other) = alternative(guess, verdict, criteria) else {
            continue;
        };
        let indexes = HashSet::<_>::from_iter(indexes);
        let all = operations.get_or_insert_with(|| history.operations().to_vec());
        let guessed = all
            .iter_mut()
            .filter(|operation| indexes.contains(&operation.invoked.index));
        guessed.for_each(|operation| (other.apply)(operation, origin));
        conditions.push(other.condition);
        options.push(other.options);
    }
    let Some(operations) = operations else { return };
    let mut changed = history.clone();
    changed.replace_operations(&operations);
    let other = judge(&changed).unwrap_or(Verdict::Unknown);
    if other != verdict {
        let reason = format!(
            "the history is {verdict} as read here, but {other} if {}",
            conditions.join(" and ")
        );
        readings::withhold(report, reason, &options.join("; "));
    }
}
