//! Released names of judging.

pub mod certificates {
    use std::path::Path;

    use checkers::ModelOptions;
    use checkers::certificate::{Accepted, Certificate, VerifyError};
    use histories::Operations;

    use crate::judge::certificates as new;
    pub use crate::judge::certificates::{FileError, WriteError};

    pub fn verify(
        path: &Path,
        operations: &Operations<'_>,
        model: &ModelOptions,
    ) -> Result<Accepted, VerifyError<FileError>> {
        new::verify(path, operations, &model.clone().into())
    }

    pub fn write(
        path: &Path,
        certificate: &Certificate,
        operations: &Operations<'_>,
        model: &ModelOptions,
    ) -> Result<Accepted, WriteError> {
        new::write(path, certificate, operations, &model.clone().into())
    }
}

pub mod coverage {
    pub use crate::judge::coverage::{AFTERMATH_MS, KindCoverage, coverage};
}

pub mod diagnosis {
    pub use crate::judge::diagnosis::Cause;

    pub fn diagnose(history: &histories::History, report: &checkers::Report) -> Vec<Cause> {
        crate::judge::diagnosis::diagnose(history, &report.clone().into())
    }
}

pub mod violations {
    pub use crate::judge::violations::Violations;
}

pub mod online {
    use super::at_root::Judged;
    pub use crate::judge::live::{Findings, LiveCheck};

    impl LiveCheck {
        pub fn start(plan: &crate::plan::Plan, folder: &crate::store::RunFolder) -> Self {
            LiveCheck::begin(&plan.successor(), folder)
        }
    }

    pub fn confirm(judged: Judged, findings: &Findings) -> Judged {
        crate::judge::live::confirm(judged.into(), findings).into()
    }

    #[deprecated = "renamed to LiveCheck"]
    pub type Beside = LiveCheck;
}

/// The names in `whitewater::judge`, which re-exports them.
pub mod at_root {
    use checkers::{Cancel, JudgeError, Limits, Report};
    use histories::{History, Value};

    use crate::compat::criteria::Criteria;
    use crate::judge::coverage::KindCoverage;
    use crate::judge::judgement as new;
    use crate::notes::{Note, ending, incidents, setup};
    use crate::plan::Plan;
    pub use crate::roles::LEADER;

    pub const CAPTURE: &str = setup::Capture::NAME;
    pub const CUT_SHORT: &str = incidents::CutShort::NAME;
    pub const DISK: &str = setup::Disk::NAME;
    pub const DISTURBANCE: &str = incidents::Disturbance::NAME;
    pub const LOG_FAILURES: &str = incidents::LogFailures::NAME;
    pub const NODES: &str = ending::Nodes::NAME;
    pub const NODE_EXIT: &str = incidents::NodeExit::NAME;
    pub const RECOVERY: &str = ending::Recovery::NAME;
    pub const REPLICAS: &str = ending::Replicas::NAME;
    pub const SQL: &str = setup::Sql::NAME;

    basics::released! {
        #[derive(Debug, Clone)]
        pub struct Judged => new::Judged {
            report: Report as _, coverage: Vec<KindCoverage>, messages: Option<Value>, elapsed_ms: u64,
        }
        and { accepted: Default::default() }
    }

    pub fn judge(
        history: &History,
        criteria: &Criteria,
        limits: &Limits,
        cancel: &Cancel,
    ) -> Result<Judged, JudgeError> {
        let (criteria, start) = (criteria.clone().into(), std::time::Instant::now());
        Ok(new::run_checks(history, &criteria, limits, cancel, start, None)?.into())
    }

    pub fn judge_by_plan(history: &History, plan: &Plan) -> Result<Judged, String> {
        Ok(new::judge_as_planned(history, &plan.successor())?.into())
    }

    pub fn lacking_kinds(history: &History, judged: &Judged) -> Vec<String> {
        new::lacking_kinds(history, &judged.clone().into())
    }

    pub mod of_maelstrom {
        use checkers::Consistency;
        use histories::{Event, Operations, Value};

        use crate::judge::promise::Promise;
        pub use crate::judge::record::settled_index;
        use crate::notes::messages::Messages;
        use crate::notes::{Note, ending, setup};

        pub const AVAILABILITY: &str = setup::Availability::NAME;
        pub const CONSISTENCY: &str = setup::Consistency::NAME;
        pub const MESSAGES: &str = Messages::NAME;
        pub const SETTLED: &str = ending::Settled::NAME;

        pub fn availability(
            nemesis: &[Event],
            operations: &Operations<'_>,
        ) -> Option<checkers::Check> {
            crate::judge::checks::availability::availability(nemesis, operations).map(Into::into)
        }

        pub fn consistency(nemesis: &[Event]) -> Vec<Consistency> {
            let models = Promise::recorded(nemesis).models.into_iter();
            models.map(Consistency::implied_by).collect()
        }

        pub fn promised_while(nemesis: &[Event]) -> Option<String> {
            Promise::recorded(nemesis).condition
        }

        pub fn messages(nemesis: &[Event]) -> Option<Value> {
            Some(Messages::last(nemesis)?.ok()?.0)
        }
    }
}
