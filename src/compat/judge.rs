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
    pub use crate::judge::live::{Beside, Findings, LiveCheck, confirm};
}

pub use crate::judge::outcome::Outcome;
