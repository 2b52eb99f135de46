//! Says whose counters the nodes write, and which code they are about.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Definition;
use crate::parse::{Invalid, invalid};

/// The `[code_coverage]` table. A program built with Go's or LLVM's flags needs none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CodeCoverage {
    /// The tool that counts: `go`, `llvm`, `jacoco` or `coverage.py`. The first two are recognized
    /// in the nodes' program, unless a script starts it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tool: Option<CoverageTool>,
    /// An option of `[options]`. Code coverage is then measured only if its value is `on`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub option: Option<String>,
    /// What to measure. For `llvm`, programs and shared libraries, by default the nodes' program.
    /// For `jacoco`, jars and directories of classes. For `coverage.py`, files, directories and
    /// names of packages. `{here}` is filled in.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub code: Vec<String>,
    /// The directory of the programs that read the counters. For `jacoco`, that of the adapter's
    /// jars. `{here}` is filled in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tools: Option<String>,
    /// The source files to report, by their names in the report. `*` matches any text. By default
    /// all count, but for Cargo's dependencies and the system's headers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub include: Vec<String>,
    /// The source files to leave out, written likewise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
}

/// A language's tool for code coverage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum CoverageTool {
    /// Go's `-cover`.
    Go,
    /// LLVM's source-based coverage, for Rust, C and C++.
    Llvm,
    /// JaCoCo, for the JVM.
    Jacoco,
    /// coverage.py, for Python.
    #[serde(rename = "coverage.py")]
    Python,
}

impl Definition {
    /// Returns whether these options switch code coverage off.
    pub fn forgoes_code_coverage(&self, options: &BTreeMap<String, String>) -> bool {
        let mut switch = self.code_coverage.option.iter();
        switch.any(|name| self.option_value(name, options).is_none_or(|it| it != "on"))
    }

    pub(crate) fn validate_code_coverage(&self) -> Result<(), Invalid> {
        use CoverageTool::{Go, Jacoco, Python};
        let table = &self.code_coverage;
        if let Some(name) = &table.option
            && !self.options.contains_key(name)
        {
            let (field, problem) = ("code_coverage.option".into(), self.unknown_option(name));
            return Err(Invalid { field, problem });
        }
        let why = match (table.tool, table.code.is_empty()) {
            (Some(Jacoco), true) => "expected `code`, with the jars or classes to measure",
            (Some(Python), true) => "expected `code`, with the files or packages to measure",
            (Some(Jacoco), false) if table.tools.is_none() => {
                "expected `tools`, the directory into which adapters/jacoco was built"
            }
            (Some(Go), false) => "`code` means nothing for Go (hint: build with -coverpkg)",
            (None, false) => "expected `tool`, which says what `code` is",
            _ => return Ok(()),
        };
        Err(invalid("code_coverage", why))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn definition(table: &str) -> Result<Definition, String> {
        let text = format!(
            "name = 'a'\nprogram.candidates = ['a']\nports.client = 1\n\
             options.cover.default = 'off'\ncode_coverage = {{ {table} }}"
        );
        let definition: Definition = toml::from_str(&text).map_err(|it| it.to_string())?;
        let checked = definition.validate_code_coverage();
        checked.map_err(|it| it.problem.to_string())?;
        Ok(definition)
    }

    #[test]
    fn a_table_that_could_measure_nothing_is_refused() {
        for (table, why) in [
            ("tool = 'jacoco'", "expected `code`"),
            ("tool = 'jacoco', code = ['a']", "expected `tools`"),
            ("tool = 'coverage.py'", "expected `code`"),
            ("tool = 'go', code = ['a']", "-coverpkg"),
            ("code = ['a']", "expected `tool`"),
            ("option = 'covre'", "cover"),
        ] {
            let error = definition(table).unwrap_err();
            assert!(error.contains(why), "{table}: {error}");
        }
    }

    #[test]
    fn only_a_named_option_switches_it_off() {
        let (unset, on) = (BTreeMap::new(), [("cover".into(), "on".into())].into());
        let switched = definition("option = 'cover'").unwrap();
        assert!(switched.forgoes_code_coverage(&unset) && !switched.forgoes_code_coverage(&on));
        assert!(!definition("").unwrap().forgoes_code_coverage(&unset));
    }
}
