//! Judges a recorded history by a model program, which gets the operations as they were recorded.

use basics::Result;
use checkers::{Cancel, Limits};

use super::input::Source;
use super::options::KeysArg;
use super::{Checked, Left, TORN, example, guesses, qualify, records};
use crate::judge::judgement::judge;
use crate::plan::criteria::Criteria;
use crate::plan::model_program::{MODEL_NAME, ModelProgram};

impl Source<'_> {
    /// Judges the history by the program that `command` starts.
    pub(super) fn check_by_program(
        &self,
        command: &str,
        left: Left<'_>,
        cancel: &Cancel,
    ) -> Result<Checked> {
        let program = Some(ModelProgram::parse(command)?);
        let mut options = self.options.clone();
        if options.keys == KeysArg::Auto {
            options.keys = KeysArg::Field;
        }
        let source = Source {
            options: &options,
            ..*self
        };
        let (history, form) = source.read()?;
        if history.torn {
            (self.remark)(TORN.to_owned());
        }
        // A run that a program has judged gets the same checks again.
        let of_run = match &history.header.run {
            Some(run) if run.model == MODEL_NAME => {
                Criteria::of_run(&run.system, &run.workload, "")?
            }
            _ => Criteria::default(),
        };
        let criteria = Criteria { program, ..of_run };
        let limits = left(Limits {
            all: options.all,
            ..options.limits.limits()
        });
        let origin = history.origin();
        records::require(&history, origin.as_deref(), &criteria)?;
        let mut judged = judge(&history, &criteria, &limits, cancel)?;
        let details = origin.map(|origin| {
            guesses::review(&mut judged.report, &history, &origin, &criteria, |other| {
                Some(
                    judge(other, &criteria, &left(limits), cancel)
                        .ok()?
                        .report
                        .verdict,
                )
            });
            records::details(&origin, &history, &judged.report)
        });
        qualify(&mut judged.report, details.unwrap_or_default());
        qualify(&mut judged.report, example::describe(&history, form.format));
        Ok(Checked {
            history,
            criteria,
            judged,
        })
    }
}
