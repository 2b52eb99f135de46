//! What the controller returns.

use crate::notice::{Failure, UnavailableFault};

/// How the execution of a plan went.
#[derive(Debug, Default)]
pub(crate) struct Execution {
    /// Why the run failed to start or to finish.
    pub failure: Option<Failure>,
    /// The fault kinds that could not be injected.
    pub unavailable: Vec<UnavailableFault>,
    /// Whether the run stopped early on request.
    pub stopped: bool,
}
