//! Released names of searches.

pub mod campaign {
    pub use crate::search::campaign::{
        Campaign, CampaignError, CellSummary, Failure, RunSummary, Shard, Summary, Untried, render,
        run, write,
    };
}

pub mod known {
    pub use crate::search::known::{
        Behaviour, Expect, Listed, NamedSchedule, Row, Search, Status, Table, exit, render,
        render_list, run,
    };
}

pub mod rate {
    pub use crate::search::rate::Rate;
}

pub mod signature {
    pub use crate::search::signature::Signature;
}

pub mod zoo {
    pub use crate::search::zoo::{Method, Row, Status, Zoo, exit, render, run, search};
}

pub mod junit {
    #[allow(unused_imports)]
    pub use crate::search::junit::{render, render_campaign, render_known, render_zoo};
}
