//! Runs the specialised checks that the criteria ask for. Each result has its analysis' name.

use checkers::analyses::Analysis;
use checkers::results::Check;
use checkers::{JudgeError, Verdict};

use super::{Checker, Method, Obligation, Search};
use crate::judge::promise::Promise;
use crate::judge::record::Record;

pub(super) const CHECK: Checker = Checker {
    name: "analyses",
    applies: |record| !record.criteria.analyses.is_empty(),
    concern: None,
    discharges: Some(Obligation::Consistency),
    method: Method::Search(analyses),
};

fn analyses(record: &Record<'_>, search: &mut Search<'_>) -> Result<Vec<Check>, JudgeError> {
    let (promise, limits) = (Promise::of(record.criteria, &record.nemesis), search.left());
    let context = search.context(record, &promise.models, &limits);
    let analyse = |analysis: &Analysis| {
        let implied = (search.modelled).filter(|(model, _)| analysis.implied_by() == Some(*model));
        let mut context = context;
        context.linearizable = implied.map(|(_, verdict)| verdict);
        let mut check = analysis.check(&record.operations, &context);
        if check.verdict == Verdict::Invalid {
            check.details.extend(promise.condition.clone());
            if record.conventions.are_violations_final {
                search.cancel.note_violation();
            }
        }
        check
    };
    Ok(record.criteria.analyses.iter().map(analyse).collect())
}
