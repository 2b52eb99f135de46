//! Released names of reports.

pub use super::search::junit;

pub fn write(outcome: &crate::Outcome) -> Vec<String> {
    crate::report::write(&outcome.successor())
}

pub mod context {
    pub use crate::judge::words::describe_operation;
    pub use crate::report::context::{describe_fault, faults_between};

    #[deprecated(note = "use `roles::Roles::of`")]
    pub fn leaders(history: &histories::History) -> Vec<(u64, String, i64)> {
        let leaders = crate::notes::roles::Roles::of(history).leaders.into_iter();
        leaders
            .filter_map(|it| Some((it.at_ns, it.node?, it.term?.cast_signed())))
            .collect()
    }

    #[deprecated(note = "use `roles::Roles::leader_at`")]
    pub fn leader_at(leaders: &[(u64, String, i64)], time_ns: u64) -> Option<(&str, i64)> {
        let (_, leader, term) = leaders.iter().rfind(|it| it.0 <= time_ns)?;
        Some((leader, *term))
    }
}

pub mod html {
    use crate::judge::violations::Violations;
    use crate::report::html::Page;

    #[derive(Debug, Clone, Copy)]
    pub struct Input<'a> {
        pub plan: &'a crate::plan::Plan,
        pub history: &'a histories::History,
        pub report: &'a checkers::Report,
        pub folder: &'a str,
        pub replay_command: &'a str,
        pub checked_in_ms: Option<u64>,
        pub unavailable: &'a [crate::notice::UnavailableFault],
    }

    pub fn render(run: &Input<'_>) -> String {
        let report = &run.report.clone().into();
        let page = Page {
            title: run.folder,
            history: run.history,
            report,
            violations: &Violations::find(run.history, report, None),
            command: run.replay_command,
            checked_in_ms: run.checked_in_ms,
            plan: Some(&run.plan.successor()),
            folder: None,
            is_in_folder: false,
            failure: None,
            unavailable: run.unavailable,
            messages: None,
        };
        page.render()
    }
}

pub mod json {
    use checkers::{Check, Counterexample, Report, Verdict};
    use histories::History;
    use serde::Serialize;

    use crate::judge::Judged;
    use crate::judge::coverage::KindCoverage;
    use crate::judge::diagnosis::Cause;
    use crate::notes::versions::VersionSpan;
    use crate::report::json as new;
    pub use crate::report::json::{RunDocument, to_text};
    use crate::report::operations::OperationType;
    use crate::report::transactions::Transaction;

    #[derive(Debug, Serialize)]
    pub struct Document<'a> {
        pub verdict: Verdict,
        pub reason: Option<&'a str>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub causes: Vec<Cause>,
        pub operations: u64,
        pub keys: u64,
        pub elapsed_ms: u64,
        pub checks: &'a [Check],
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub operation_types: Vec<OperationType>,
        pub faults: &'a [KindCoverage],
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub versions: Vec<VersionSpan>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub messages: Option<serde_json::Value>,
        pub counterexample: Option<&'a Counterexample>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub transactions: Vec<Transaction>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub run: Option<RunDocument<'a>>,
    }

    impl<'a> Document<'a> {
        /// Takes what it borrows from `judged`, and the rest from the successor.
        fn new(new: new::Document<'_>, judged: Option<&'a Judged>) -> Self {
            let report = judged.map(|it| &it.report);
            Document {
                verdict: new.verdict,
                reason: report.and_then(|it| it.reason.as_deref()),
                causes: new.causes,
                operations: new.operations,
                keys: new.keys,
                elapsed_ms: new.elapsed_ms,
                checks: report.map_or(&[], |it| &it.checks),
                operation_types: new.operation_types,
                faults: judged.map_or(&[], |it| &it.coverage),
                versions: new.versions,
                messages: new.messages,
                counterexample: report.and_then(|it| it.counterexample.as_ref()),
                transactions: new.transactions,
                run: None,
            }
        }

        pub fn of_check(judged: &'a Judged) -> Self {
            Document::new(
                new::Document::of_check(&judged.clone().into()),
                Some(judged),
            )
        }

        pub fn with_history(self, history: &History) -> Self {
            let (checks, counterexample) = (self.checks.to_vec(), self.counterexample.cloned());
            let report = Report::new(self.operations, self.keys, checks, counterexample);
            let judged = crate::judge::judgement::Judged::of(report.into());
            let new = new::Document::of_check(&judged).with_history(history);
            Document {
                causes: new.causes,
                operation_types: new.operation_types,
                versions: new.versions,
                transactions: new.transactions,
                ..self
            }
        }

        pub fn of_run(outcome: &'a crate::Outcome) -> Self {
            let successor = outcome.successor();
            let run = RunDocument {
                folder: successor.shown_path(),
                seed: outcome.plan.seed,
                replay: successor.replay_command(),
                failure: outcome.why_not_made(),
                stopped: outcome.stopped,
                online_violation: outcome.online.violation.as_deref(),
                unavailable: &outcome.unavailable,
            };
            let judged = outcome.judged.as_ref().map(|it| &it.1);
            let document = Document::new(new::Document::of_run(&successor), judged);
            Document {
                reason: run.reason(document.verdict, document.reason),
                run: Some(run),
                ..document
            }
        }
    }
}

pub mod lamport {
    pub use crate::report::lamport::Diagram;

    impl Diagram {
        pub fn read(log: impl std::io::BufRead, report: Option<&checkers::Report>) -> Option<Self> {
            Diagram::of_log(log, report.cloned().map(Into::into).as_ref())
        }
    }
}

pub mod messages {
    pub use crate::report::messages::{json, lines};
}

pub mod operations {
    pub use crate::report::operations::{OperationType, by_type, table};
}

pub mod progress {
    pub use crate::report::progress::{Display, say};
}

pub mod text {
    use crate::report::text as new;
    pub use crate::report::text::{Context, not_tried};

    pub fn render(
        judged: &crate::judge::Judged,
        history: &histories::History,
        context: &Context<'_>,
    ) -> String {
        new::render(&judged.clone().into(), history, context)
    }

    pub fn headline(report: &checkers::Report, failure: Option<&str>) -> String {
        new::headline(&report.clone().into(), failure)
    }

    pub fn still_holds(counterexample: &checkers::Counterexample) -> Vec<String> {
        crate::report::proof::still_holds(&counterexample.clone().into())
    }
}

pub mod transactions {
    use checkers::{Anomaly, Check};

    use crate::report::transactions as new;
    pub use crate::report::transactions::Transaction;

    #[derive(Debug)]
    pub struct Violation<'a> {
        pub anomaly: &'a Anomaly,
        pub transactions: Vec<Transaction>,
    }

    impl<'a> Violation<'a> {
        pub fn first(checks: &'a [Check], history: &histories::History) -> Option<Self> {
            let successors = Vec::from_iter(checks.iter().cloned().map(Into::into));
            let found = new::Violation::first(&successors, history)?;
            let wanted = Anomaly::from(found.anomaly.clone());
            let findings = checks.iter().flat_map(|check| &check.findings);
            let anomaly = findings
                .flat_map(|it| &it.anomalies)
                .find(|it| **it == wanted)?;
            let transactions = found.transactions;
            Some(Violation {
                anomaly,
                transactions,
            })
        }

        pub fn title(&self) -> String {
            let (anomaly, transactions) = (&self.anomaly.clone().into(), Vec::new());
            new::Violation {
                anomaly,
                transactions,
                isolation: None,
            }
            .title()
        }
    }
}

pub mod terminal {
    pub use crate::terminal::{
        COLUMNS, hanging, harmless, harmless_json, one_line, one_message, shortened, width,
    };
}
