//! The note on the faults that a run had to do without.

use serde::{Deserialize, Serialize};

use super::Note;
use crate::notice::UnavailableFault;

/// The fault types of the plan that could not be injected, each with the cause and the remedy.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Unavailable(pub Vec<UnavailableFault>);

impl Note for Unavailable {
    const NAME: &str = "unavailable";
}
