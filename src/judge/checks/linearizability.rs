//! Checks that some order of the operations fits both their times and the model.

use checkers::{Check, JudgeError, ModelKind};

use super::{Checker, Method, Scope, Search};
use crate::judge::record::Record;

pub(crate) const NAME: &str = "linearizability";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.criteria.model.is_some(),
    concern: None,
    scope: Scope::Part,
    method: Method::Search(linearizability),
};

fn linearizability(record: &Record<'_>, search: &mut Search<'_>) -> Result<Vec<Check>, JudgeError> {
    let Some(model) = &record.criteria.model else {
        return Ok(Vec::new());
    };
    let found =
        checkers::linearizability(&record.operations, model, &search.left(), search.cancel)?;
    // Linearizability under the bank model implies the invariants of the bank check.
    search.implied = (model.kind == ModelKind::Bank).then_some(found.check.verdict);
    search.parts = Some(found.keys);
    search.counterexample = found.counterexample;
    Ok(vec![found.check])
}
