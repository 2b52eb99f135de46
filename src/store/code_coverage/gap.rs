//! Why code coverage is missing or incomplete.

use serde::{Deserialize, Serialize};
use systems::definition::CoverageTool;

/// The gravest come first. A `program` is the name of a system, or of one of its groups.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(crate) enum Gap {
    /// It cannot be measured in this setting.
    Unsupported { setting: Setting },
    /// A program or a jar that records or reads the counters is missing.
    MissingTool { tool: CoverageTool, name: String },
    /// No node has written any.
    NoCounters {
        program: String,
        tool: CoverageTool,
        /// What kept the adapter from writing them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        why: Option<String>,
    },
    /// The counters are about a file that has changed since.
    Rebuilt { file: String },
    /// No line of the files that the definition selects has run.
    NothingRan { program: String },
    /// Some campaigns of a merge have no code coverage.
    NotInEveryPart,
    /// The counters of a run did not reach its campaign.
    Lost,
    /// No counters could be read.
    Failed { program: String, why: String },
    /// Some counters could not be read.
    Unreadable { program: String, why: String },
    /// The tool has read them, with a warning.
    Warning { program: String, text: String },
}

/// Where code coverage is not measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Setting {
    /// On hosts or in containers.
    Remote,
    Deterministic,
}
