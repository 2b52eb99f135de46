//! The stored runs and campaigns as a list, for `runs` and `serve`.

use std::cmp::Reverse;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde_json::Value as Json;

/// The file that holds an active run's progress line.
pub(crate) const PROGRESS_FILE: &str = "progress.txt";

/// The fields by which entries are shown, filtered and sorted.
pub(crate) const FIELDS: [&str; 9] = [
    "verdict",
    "operations",
    "faults",
    "time",
    "system",
    "workload",
    "bug",
    "seed",
    "cause",
];

/// A run or a campaign.
#[derive(Debug)]
pub(crate) struct Entry {
    pub path: PathBuf,
    /// In the order of [`FIELDS`].
    pub fields: [String; 9],
    /// The reason for the verdict, or the progress line of an active run.
    pub reason: Option<String>,
}

impl Entry {
    /// Reads a folder, however damaged. Returns `None` if it is neither a run nor a campaign.
    pub fn read(path: &Path) -> Option<Self> {
        // Links are not followed: nodes write into the store, and `serve` must not leave it.
        let modified = |name: &str| {
            path.join(name)
                .symlink_metadata()
                .ok()
                .filter(|it| it.is_file() && !path.is_symlink())?
                .modified()
                .ok()
        };
        let read =
            |name: &str| modified(name).and_then(|_| fs::read_to_string(path.join(name)).ok());
        let time = ["plan.toml", "campaign.json", "verdict.json"]
            .into_iter()
            .find_map(modified)?;
        let plan: Json = read("plan.toml")
            .and_then(|text| toml::from_str(&text).ok())
            .unwrap_or_default();
        let text = read("verdict.json").or_else(|| read("campaign.json"));
        let stored: Json = text
            .as_ref()
            .and_then(|text| serde_json::from_str(text).ok())
            .unwrap_or_default();
        let is_running = modified("plan.toml").is_some() && is_claimed(path);
        let (verdict, reason) = match (stored["verdict"].as_str(), text) {
            _ if is_running => ("running", read(PROGRESS_FILE)),
            // Earlier releases called a campaign valid before its end.
            (Some("valid"), _) if stored["unfinished"] == true => {
                ("unknown", Some("it has not ended".to_owned()))
            }
            (Some(verdict), _) => (verdict, stored["reason"].as_str().map(str::to_owned)),
            (None, Some(_)) => ("none", Some("its verdict.json cannot be read".to_owned())),
            (None, None) => ("none", Some("it never came to a verdict".to_owned())),
        };
        let seed = if plan.is_null() {
            &stored["seed"]
        } else {
            &plan["seed"]
        };
        let fields = [
            verdict.to_owned(),
            words(&stored["operations"]),
            words(&plan["faults"]["kinds"]),
            humantime::format_rfc3339_seconds(time.max(SystemTime::UNIX_EPOCH)).to_string(),
            words(&plan["system"]["name"]),
            words(&plan["workload"]["name"]),
            words(&plan["system"]["bugs"]),
            words(seed),
            words(&stored["causes"][0]["name"]),
        ];
        Some(Entry {
            path: path.to_owned(),
            fields,
            reason,
        })
    }

    pub fn field(&self, name: &str) -> &str {
        FIELDS
            .iter()
            .position(|it| *it == name)
            .map_or("", |at| &self.fields[at])
    }
}

/// Returns the entries that match all filters, sorted by `sort` and then newest first.
pub(crate) fn select(mut entries: Vec<Entry>, filters: &[(&str, &str)], sort: &str) -> Vec<Entry> {
    let has =
        |field: &str, wanted: &str| field == wanted || field.split(',').any(|it| it == wanted);
    entries.retain(|entry| {
        filters
            .iter()
            .all(|(name, wanted)| has(entry.field(name), wanted))
    });
    entries.sort_by_cached_key(|entry| {
        let value = if sort == "time" {
            ""
        } else {
            entry.field(sort)
        };
        (
            value.parse::<u64>().ok(),
            value.to_owned(),
            Reverse((entry.field("time").to_owned(), entry.path.clone())),
        )
    });
    entries
}

/// Marks a run as under way, until the result is dropped or the process dies.
pub(crate) fn claim(run: &Path) -> Option<File> {
    File::open(run).ok().filter(|folder| folder.lock().is_ok())
}

fn is_claimed(run: &Path) -> bool {
    File::open(run)
        .is_ok_and(|folder| matches!(folder.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

fn words(value: &Json) -> String {
    match value {
        Json::String(text) => text.clone(),
        Json::Number(number) => number.to_string(),
        Json::Array(values) if !values.is_empty() => {
            values.iter().map(words).collect::<Vec<_>>().join(",")
        }
        Json::Object(kinds) if kinds.is_empty() => "none".to_owned(),
        Json::Object(kinds) => {
            let mut names: Vec<&str> = kinds.keys().map(String::as_str).collect();
            names.sort_by_key(|name| name.parse::<faults::kinds::Kind>().ok());
            names.join(",")
        }
        _ => "-".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unfinished_campaign_is_not_listed_as_valid() {
        let folder = tempfile::tempdir().unwrap();
        for (unfinished, verdict) in [(true, "unknown"), (false, "valid")] {
            let text = format!(r#"{{"verdict": "valid", "unfinished": {unfinished}}}"#);
            fs::write(folder.path().join("campaign.json"), text).unwrap();
            let entry = Entry::read(folder.path()).unwrap();
            assert_eq!(entry.field("verdict"), verdict);
        }
    }
}
