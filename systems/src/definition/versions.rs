//! Versions of a system's program, and their names.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A version of a system's program.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ProgramVersion {
    /// Names or paths of the program, as in `[program]`. If empty, the default program is used.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub candidates: Vec<String>,
    /// Extra arguments (templates). A version can be the same program with different options.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<String>,
    /// How to install this version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub install: Option<String>,
}

/// Returns whether `name` is a valid version name: 1 to 32 letters, digits, dots or dashes.
pub fn is_version_name(name: &str) -> bool {
    let sound = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'.' || byte == b'-';
    (1..=32).contains(&name.len()) && name.bytes().all(sound)
}

/// Returns the numbers in a version name, so that 3.10 sorts after 3.4.
pub fn version_numbers(name: &str) -> Vec<u64> {
    name.split(|c: char| !c.is_ascii_digit())
        .filter_map(|number| number.parse().ok())
        .collect()
}

pub(crate) fn oldest_first(versions: &BTreeMap<String, ProgramVersion>) -> Vec<&str> {
    let mut names: Vec<&str> = versions.keys().map(String::as_str).collect();
    names.sort_by_key(|name| version_numbers(name));
    names
}
