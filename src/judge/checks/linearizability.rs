//! Checks that some order of the operations fits both their times and the model.

use checkers::JudgeError;
use checkers::results::Check;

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
        checkers::judge::linearizability(&record.operations, model, &search.left(), search.cancel)?;
    search.modelled = Some((model.kind, found.check.verdict));
    search.parts = Some(found.keys);
    search.counterexample = found.counterexample;
    Ok(vec![found.check])
}
