//! Checks that some order of the operations fits both their times and the model.

use checkers::JudgeError;
use checkers::results::Check;

use super::{Checker, Method, Obligation, Search};
use crate::judge::record::Record;

pub(crate) const NAME: &str = "linearizability";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.criteria.has_any_model(),
    concern: None,
    discharges: Some(Obligation::Consistency),
    method: Method::Search(linearizability),
};

fn linearizability(record: &Record<'_>, search: &mut Search<'_>) -> Result<Vec<Check>, JudgeError> {
    let found = match (search.by_program.take(), &record.criteria.model) {
        (Some(found), _) => found,
        (None, Some(model)) => {
            let (operations, limits) = (&record.operations, search.left());
            let found =
                checkers::judge::linearizability(operations, model, &limits, search.cancel)?;
            search.modelled = Some((model.kind, found.check.verdict));
            found
        }
        (None, None) => return Ok(Vec::new()),
    };
    search.parts = Some(found.keys);
    search.counterexample = found.counterexample;
    Ok(vec![found.check])
}
