//! Released names of runs and their notes.

pub mod controller {
    pub use crate::run::controller::{CONDUCTOR, Conducted, conduct, conduct_inside, set_program};
    pub mod notice {
        pub use crate::notice::{Failure, Notice, OnlineProgress, Progress, UnavailableFault};
    }
}

pub mod roles {
    pub use crate::notes::roles::{LEADER, Leader, ROLE, Rivals, Role, Roles};
}

pub mod versions {
    use crate::notes::Note;
    use crate::notes::versions::Version;
    pub use crate::notes::versions::{VersionSpan, told, told_at, versions};

    pub const VERSION: &str = Version::NAME;
}

pub use crate::run::run;
