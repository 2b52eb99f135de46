//! Released names of searches.

pub mod campaign {
    use std::collections::BTreeMap;
    use std::path::{Path, PathBuf};

    use checkers::Verdict;
    use faults::Scenario;
    use serde::{Deserialize, Serialize};

    use crate::exit::Exit;
    use crate::interrupt::Interrupt;
    use crate::notice::{Notice, UnavailableFault};
    use crate::plan::Plan;
    use crate::search::campaign::{self as engine, Cell, Progress, Rules, report};
    pub use crate::search::campaign::{CampaignError, CellSummary, Failure, Reach, Shard, Untried};
    use crate::search::run_summary;
    use crate::search::signature::Signature;

    basics::released! {
        #[derive(Debug, Clone, Serialize, Deserialize)]
        #[serde(try_from = "Stored<engine::Summary>", into = "engine::Summary")]
        pub try struct Summary => engine::Summary {
            version: u32,
            whitewater: String,
            began: String,
            verdict: Verdict,
            reason: Option<String>,
            exit: Exit,
            unfinished: bool,
            merged: u64,
            seed: u64,
            shard: Option<Shard>,
            jobs: u64,
            runs_asked: u64,
            undecided_percent: f64,
            operations: u64,
            elapsed_ms: u64,
            cells: Vec<CellSummary>,
            against: Option<String>,
            failures: Vec<Failure>,
            problems: Vec<String>,
            remarks: Vec<String>,
            untried: BTreeMap<String, Untried>,
            runs: Vec<RunSummary> as _,
        }
        and { ..engine::Summary::new(0, 0, Vec::new()) }
    }

    basics::released! {
        #[derive(Debug, Clone, Serialize, Deserialize)]
        #[serde(try_from = "Stored<run_summary::RunSummary>", into = "run_summary::RunSummary")]
        pub try struct RunSummary => run_summary::RunSummary {
            number: u64,
            cell: String,
            seed: u64,
            system: String,
            workload: String,
            settings: String,
            scenarios: Vec<Scenario> as _,
            verdict: Verdict,
            signature: Option<Signature>,
            load_percent: Option<u64>,
            interrupted: bool,
            exercised: Vec<String>,
            reason: Option<String>,
            failure: Option<String>,
            unavailable: Vec<UnavailableFault>,
            lacking: Vec<String>,
            operations: u64,
            elapsed_ms: u64,
            folder: Option<PathBuf>,
            text: Option<String>,
            counterexample_operations: Option<usize>,
            is_refused: bool,
        }
        and { ..Default::default() }
    }

    /// A result from a file. It may name scenarios that are newer than these types, which leave them out.
    #[derive(Deserialize)]
    struct Stored<T>(T);

    fn forget_newer(run: &mut run_summary::RunSummary) {
        run.scenarios.retain(|it| Scenario::try_from(*it).is_ok());
    }

    impl TryFrom<Stored<engine::Summary>> for Summary {
        type Error = basics::TooNew;

        fn try_from(Stored(mut summary): Stored<engine::Summary>) -> Result<Self, Self::Error> {
            summary.runs.iter_mut().for_each(forget_newer);
            summary.try_into()
        }
    }

    impl TryFrom<Stored<run_summary::RunSummary>> for RunSummary {
        type Error = basics::TooNew;

        fn try_from(Stored(mut run): Stored<run_summary::RunSummary>) -> Result<Self, Self::Error> {
            forget_newer(&mut run);
            run.try_into()
        }
    }

    impl RunSummary {
        pub fn message(&self) -> String {
            run_summary::RunSummary::from(self.clone()).message()
        }
    }

    impl Shard {
        #[doc(hidden)]
        pub fn from_variables(
            count: Option<u64>,
            variable: impl Fn(&str) -> Option<String>,
        ) -> Result<Option<Self>, String> {
            Ok(Shard::of_job(count, variable)?)
        }
    }

    #[derive(Debug)]
    pub struct Campaign<'a> {
        pub plan: &'a Plan,
        pub runs_max: u64,
        pub time_ms: u64,
        pub folder: &'a Path,
        pub keep_all: bool,
    }

    pub fn run(
        campaign: &Campaign<'_>,
        interrupt: &Interrupt,
        watch: &mut dyn FnMut(&Plan, &Notice),
        on_run: &mut dyn FnMut(&RunSummary),
    ) -> Result<Summary, CampaignError> {
        let rules = Rules {
            time_ms: campaign.time_ms,
            keep_all: campaign.keep_all,
            ..Rules::default()
        };
        let on_progress = &mut |progress: Progress<'_>| match progress {
            Progress::Notice(plan, notice) => {
                if let Ok(plan) = plan.clone().try_into() {
                    watch(&plan, notice);
                }
            }
            Progress::Ran(summary) => {
                if let Some(Ok(run)) = summary.runs.last().cloned().map(TryInto::try_into) {
                    on_run(&run);
                }
            }
            Progress::Replayed(_) | Progress::Studying(_) => {}
        };
        let cell = Cell::new(campaign.plan.successor(), None);
        let begun = engine::Campaign::of_cell(cell, campaign.runs_max, rules);
        let (summary, error) = begun.run(campaign.folder, interrupt, on_progress);
        let too_new = |it: basics::TooNew| crate::plan::PlanError::new(it.to_string()).into();
        error.map_or_else(|| summary.try_into().map_err(too_new), Err)
    }

    pub fn render(summary: &Summary) -> String {
        report::render(&engine::Summary::from(summary.clone()).regrouped())
    }

    pub fn write(summary: &Summary, folder: &Path, junit: &Path) -> Vec<String> {
        let errors = report::write(
            &engine::Summary::from(summary.clone()).regrouped(),
            folder,
            junit,
        );
        errors.into_iter().map(String::from).collect()
    }
}

pub mod junit {
    use checkers::Verdict;
    use quick_junit::SerializeError;

    use super::campaign::{RunSummary, Summary};
    use crate::search::junit::{Case, render_cases};
    pub use crate::search::known::render_junit as render_known;
    use crate::search::recipe::Status;
    pub use crate::search::zoo::render_junit as render_zoo;

    pub fn render_campaign(summary: &Summary) -> Result<String, SerializeError> {
        crate::search::campaign::junit::render(&summary.clone().into())
    }

    #[deprecated(note = "its names change from night to night: use `render_campaign`")]
    pub fn render(runs: &[RunSummary]) -> Result<String, SerializeError> {
        let cases = runs.iter().map(|run| Case {
            name: format!("seed {}", run.seed),
            class: format!("{}.{}", run.system, run.workload),
            status: match (run.verdict, &run.failure) {
                (Verdict::Valid, None) => Status::AsKnown,
                (Verdict::Invalid, _) => Status::NotAsKnown,
                _ => Status::Undecided,
            },
            kind: Some(run.verdict.as_str()),
            message: run.message(),
            text: run.text.as_deref(),
            elapsed_ms: run.elapsed_ms,
        });
        render_cases("whitewater campaign", cases.collect())
    }
}

pub mod known {
    pub use crate::search::known::{
        Behaviour, Expect, Listed, NamedSchedule, Row, Search, Table, render, render_list, run,
    };
    pub use crate::search::recipe::{Status, exit};

    impl Behaviour {
        #[doc(hidden)]
        pub fn fetch(&self) -> Option<Result<std::path::PathBuf, String>> {
            Some(self.download()?.map_err(String::from))
        }
    }
}

pub mod rate {
    pub use crate::search::rate::Rate;
}

pub mod signature {
    pub use crate::search::signature::Signature;
}

pub mod zoo {
    use crate::interrupt::Interrupt;
    pub use crate::search::zoo::{Method, Row, Status, Zoo, exit, render, search};
    use crate::store::StoreError;

    pub fn run(
        zoo: &Zoo<'_>,
        interrupt: &Interrupt,
        on_row: &mut dyn FnMut(&Row),
    ) -> Result<Vec<Row>, StoreError> {
        search(zoo, Method::Recipes, 1, interrupt, on_row)
    }
}
