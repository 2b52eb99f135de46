//! Options that several commands share.

use std::path::PathBuf;

use checkers::Limits;
use clap::Args;

use crate::units::time_ms;

/// The default store, relative to the working directory.
pub const DEFAULT_STORE: &str = "runs";

/// How a verdict is printed.
#[derive(Debug, Clone, Default, Args)]
pub struct OutputArgs {
    /// Print the verdict as one JSON document on standard output, and nothing else there
    #[arg(long)]
    pub json: bool,
}

/// Where runs are kept.
#[derive(Debug, Clone, Args)]
pub struct StoreArgs {
    /// The folder that holds the run folders
    #[arg(long, value_name = "DIR", default_value = DEFAULT_STORE)]
    pub store: PathBuf,
}

/// Limits of a check.
#[derive(Debug, Clone, Default, Args)]
pub struct LimitArgs {
    /// How long the check may take [default: 60s]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub check_time: Option<u64>,
    /// How much memory the check may take, in MiB [default: 2048]
    #[arg(long, value_name = "MIB")]
    pub check_memory: Option<u64>,
}

impl LimitArgs {
    /// Returns the requested limits, with defaults filled in.
    pub(crate) fn limits(&self) -> Limits {
        let defaults = Limits::default();
        let memory_bytes = self.check_memory.map(|mib| mib.saturating_mul(1 << 20));
        Limits {
            time_ms: self.check_time.unwrap_or(defaults.time_ms),
            memory_bytes: memory_bytes.unwrap_or(defaults.memory_bytes),
            ..defaults
        }
    }
}
