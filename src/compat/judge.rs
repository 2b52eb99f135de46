//! Released names of judging.

pub mod certificates {
    pub use crate::judge::certificates::{FileError, WriteError, verify, write};
}

pub mod coverage {
    pub use crate::judge::coverage::{AFTERMATH_MS, KindCoverage, coverage};
}

pub mod diagnosis {
    pub use crate::judge::diagnosis::{Cause, diagnose};
}

pub mod violations {
    pub use crate::judge::violations::Violations;
}

pub mod online {
    pub use crate::judge::live::{Findings, LiveCheck, confirm};

    #[deprecated = "renamed to LiveCheck"]
    pub type Beside = LiveCheck;
}

pub use crate::judge::outcome::Outcome;

/// The names in `whitewater::judge`, which re-exports them.
pub mod at_root {
    use histories::History;

    use crate::judge::{Judged, judge_as_planned};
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

    pub fn judge_by_plan(history: &History, plan: &Plan) -> Result<Judged, String> {
        Ok(judge_as_planned(history, plan)?)
    }

    pub mod of_maelstrom {
        use checkers::Consistency;
        use histories::{Event, Value};

        pub use crate::judge::checks::availability::availability;
        use crate::judge::promise::Promise;
        pub use crate::judge::record::settled_index;
        use crate::notes::messages::Messages;
        use crate::notes::{Note, ending, setup};

        pub const AVAILABILITY: &str = setup::Availability::NAME;
        pub const CONSISTENCY: &str = setup::Consistency::NAME;
        pub const MESSAGES: &str = Messages::NAME;
        pub const SETTLED: &str = ending::Settled::NAME;

        pub fn consistency(nemesis: &[Event]) -> Vec<Consistency> {
            Promise::recorded(nemesis).models
        }

        pub fn promised_while(nemesis: &[Event]) -> Option<String> {
            Promise::recorded(nemesis).condition
        }

        pub fn messages(nemesis: &[Event]) -> Option<Value> {
            Some(Messages::last(nemesis)?.ok()?.0)
        }
    }
}
