//! Released names of runs and their notes.

pub mod controller {
    #[cfg(target_os = "linux")]
    pub use crate::run::controller::{
        delegate::set_program,
        sandbox::{SUBCOMMAND as CONDUCTOR, serve as conduct_inside},
    };
    pub use crate::run::execution::Execution as Conducted;

    pub fn conduct(
        plan: &crate::plan::Plan,
        folder: &crate::store::RunFolder,
        interrupt: &crate::interrupt::Interrupt,
        watch: &mut dyn FnMut(&notice::Notice),
    ) -> Conducted {
        crate::run::controller::execute(&plan.successor(), folder, interrupt, watch)
    }

    pub mod notice {
        pub use crate::notice::{Failure, Notice, OnlineProgress, Progress, UnavailableFault};
    }
}

pub mod roles {
    use crate::notes::Note;
    pub use crate::notes::roles::{Leader, Rivals, Role, Roles};
    use crate::notes::roles::{LeaderChange, RoleChange};

    pub const LEADER: &str = LeaderChange::NAME;
    pub const ROLE: &str = RoleChange::NAME;
}

pub mod versions {
    use crate::notes::Note;
    use crate::notes::versions::Version;
    pub use crate::notes::versions::{VersionSpan, told, told_at, versions};

    pub const VERSION: &str = Version::NAME;
}

// The lock of its runs is never held while code of the caller runs.
impl std::panic::UnwindSafe for crate::interrupt::Interrupt {}
impl std::panic::RefUnwindSafe for crate::interrupt::Interrupt {}
