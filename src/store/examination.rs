//! What `doctor --system` has found. Its run folder has this file in the place of a history.

use basics::{Context, Error, Result};
use serde::{Deserialize, Serialize};
use workloads::clients::generic::Answer;

use super::RunFolder;

/// The command creates it empty, which tells the controller to examine and not to run.
const FILE: &str = "doctor.json";

/// One statement of a definition, tried on its cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Finding {
    pub statement: String,
    /// `None` if it was not tried, or is no mistake of the definition either way.
    pub holds: Option<bool>,
    pub details: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unmatched: Vec<Unmatched>,
}

/// A real answer that has no rule.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Unmatched {
    pub operation: String,
    pub node: String,
    /// What the answer has turned out to mean.
    pub occasion: String,
    pub answer: String,
    /// `None` if the rule would also fit an answer that means something else.
    pub rule: Option<Answer>,
}

impl Finding {
    /// Returns a statement that holds unless there are problems.
    pub(crate) fn unless(
        statement: impl Into<String>,
        problems: impl IntoIterator<Item = String>,
    ) -> Self {
        let mut details = Vec::from_iter(problems);
        details.dedup();
        Finding {
            statement: statement.into(),
            holds: Some(details.is_empty()),
            details,
            unmatched: Vec::new(),
        }
    }

    pub(crate) fn open(statement: impl Into<String>, why: impl Into<String>) -> Self {
        Finding {
            holds: None,
            ..Finding::unless(statement, [why.into()])
        }
    }

    pub(crate) fn noting(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.details.extend(details);
        self
    }
}

pub(crate) fn is_asked_for(folder: &RunFolder) -> bool {
    folder.path().join(FILE).exists()
}

pub(crate) fn write(folder: &RunFolder, findings: &[Finding]) -> Result<()> {
    let text = serde_json::to_string_pretty(findings).map_err(Error::failed)?;
    folder
        .write(FILE, basics::secrets::hide(&text).as_bytes())
        .map(drop)
        .map_err(Error::failed)
}

pub(crate) fn read(folder: &RunFolder) -> Result<Vec<Finding>> {
    let path = folder.path().join(FILE);
    let bytes = std::fs::read(&path).or_failed(path.display())?;
    serde_json::from_slice(&bytes).or_failed(path.display())
}
