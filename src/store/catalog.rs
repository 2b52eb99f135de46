//! The stored runs and campaigns as a list, for `runs` and `serve`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde_json::Value as Json;

use crate::units::amount;

/// The file that holds an active run's progress line.
pub(crate) const PROGRESS_FILE: &str = "progress.txt";

/// Campaigns are looked for this far below a folder. CI systems wrap each shard in folders.
const DEPTH_MAX: usize = 4;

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
    /// Whether it is a campaign or a merge.
    pub is_campaign: bool,
    /// What went wrong in it, such as `stale-read`.
    pub symptoms: Vec<String>,
}

/// Returns the runs and campaigns in and below a folder, with the runs that each campaign has kept.
pub(crate) fn below(folder: &Path) -> Vec<Entry> {
    let mut entries = Vec::new();
    search(folder, None, 0, &mut entries);
    entries
}

fn search(folder: &Path, listed: Option<SystemTime>, depth: usize, entries: &mut Vec<Entry>) {
    let (entry, stored) = Entry::read_in(folder, listed).unzip();
    // A store may have a plan of the user's beside its runs.
    let is_run = depth > 0 && entry.as_ref().is_some_and(|it| !it.is_campaign);
    entries.extend(entry.filter(|it| is_run || it.is_campaign));
    let stored = stored.unwrap_or_default();
    if !is_run && depth < DEPTH_MAX {
        let runs = stored["runs"].as_array().into_iter().flatten().rev();
        let runs: BTreeMap<&OsStr, &Json> = runs
            .filter_map(|run| Some((Path::new(run["folder"].as_str()?).file_name()?, run)))
            .collect();
        let inside = fs::read_dir(folder).into_iter().flatten().flatten();
        for inner in inside.filter(|it| it.file_type().is_ok_and(|it| it.is_dir())) {
            let run = runs.get(&*inner.file_name());
            let listed = run.and_then(|run| began(run).or_else(|| began(&stored)));
            search(&inner.path(), listed, depth + 1, entries);
        }
    }
}

fn began(stored: &Json) -> Option<SystemTime> {
    humantime::parse_rfc3339(stored["began"].as_str()?).ok()
}

impl Entry {
    /// Reads a folder, however damaged. Returns `None` if it is neither a run nor a campaign.
    pub(crate) fn read(path: &Path) -> Option<Self> {
        Some(Entry::read_in(path, None)?.0)
    }

    /// Takes the time at which its campaign says that it began, and also returns its summary or verdict.
    fn read_in(path: &Path, listed: Option<SystemTime>) -> Option<(Self, Json)> {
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
        let written = ["plan.toml", "campaign.json", "verdict.json"]
            .into_iter()
            .find_map(modified)?;
        let is_campaign = modified("campaign.json").is_some();
        let file = if is_campaign {
            "campaign.json"
        } else {
            "verdict.json"
        };
        let text = read(file);
        let stored: Json = text
            .as_ref()
            .and_then(|text| serde_json::from_str(text).ok())
            .unwrap_or_default();
        let may_run = modified("plan.toml").is_some() || stored["unfinished"] == true;
        let (verdict, reason) = match (stored["verdict"].as_str(), text) {
            _ if may_run && is_claimed(path) => ("running", read(PROGRESS_FILE)),
            (Some("valid"), _) if stored["unfinished"] == true => {
                ("unknown", Some("it has not ended".to_owned()))
            }
            (Some(verdict), _) => (verdict, stored["reason"].as_str().map(str::to_owned)),
            (None, Some(_)) => ("none", Some(format!("its {file} cannot be read"))),
            (None, None) => ("none", Some("it never came to a verdict".to_owned())),
        };
        // A merge renames its copies, and a download gives all files a new time.
        let began = (began(&stored).or_else(|| super::began(path)).or(listed))
            .unwrap_or(written.max(SystemTime::UNIX_EPOCH));
        let ([faults, system, workload, bug, seed, cause], reason) = match is_campaign {
            true => (
                of_campaign(&stored),
                Some(describe_campaign(&stored, reason)),
            ),
            false => (of_run(read("plan.toml"), &stored), reason),
        };
        let (operations, time) = (
            words(&stored["operations"]),
            humantime::format_rfc3339_seconds(began),
        );
        let entry = Entry {
            path: path.to_owned(),
            fields: [
                verdict.to_owned(),
                operations,
                faults,
                time.to_string(),
                system,
                workload,
                bug,
                seed,
                cause,
            ],
            reason,
            is_campaign,
            symptoms: symptoms(&stored),
        };
        Some((entry, stored))
    }

    /// Returns the names that select it in a filter on this field. A symptom counts as a cause.
    pub(crate) fn names(&self, field: &str) -> impl Iterator<Item = &str> {
        let symptoms = if field == "cause" {
            &self.symptoms[..]
        } else {
            &[]
        };
        self.field(field)
            .split(',')
            .chain(symptoms.iter().map(String::as_str))
    }

    pub(crate) fn field(&self, name: &str) -> &str {
        FIELDS
            .iter()
            .position(|it| *it == name)
            .map_or("", |at| &self.fields[at])
    }
}

/// Returns the symptom of a run's verdict, or those of a campaign's problems.
fn symptoms(stored: &Json) -> Vec<String> {
    let problems = stored["groups"].as_array().into_iter().flatten();
    let fingerprints = problems
        .filter_map(|problem| problem["fingerprints"].as_array())
        .flatten();
    let symptoms = fingerprints.chain([&stored["diagnosis"]["symptom"]]);
    symptoms
        .filter_map(|symptom| Some(symptom["kind"].as_str()?.to_owned()))
        .collect()
}

/// Returns a run's faults, system, workload, bug, seed and cause.
fn of_run(plan: Option<String>, verdict: &Json) -> [String; 6] {
    let plan: Json = plan
        .and_then(|it| toml::from_str(&it).ok())
        .unwrap_or_default();
    let fields = [
        &plan["faults"]["kinds"],
        &plan["system"]["name"],
        &plan["workload"]["name"],
        &plan["system"]["bugs"],
        &plan["seed"],
        &verdict["causes"][0]["name"],
    ];
    fields.map(words)
}

/// Returns the same for a campaign: all that its runs have.
fn of_campaign(summary: &Json) -> [String; 6] {
    let all = |list: &str, pointer: &str| {
        let values = summary[list]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it.pointer(pointer));
        let values = values.flat_map(|it| {
            it.as_array()
                .map_or(std::slice::from_ref(it), Vec::as_slice)
        });
        Vec::from_iter(values.filter_map(Json::as_str))
    };
    let options = all("cells", "/options");
    let bugs = options
        .iter()
        .enumerate()
        .filter_map(|(place, word)| match *word {
            "--bug" => options.get(place + 1).copied(),
            word => word.strip_prefix("--bug="),
        });
    let joined = |names: Vec<&str>| words(&Json::from_iter(BTreeSet::from_iter(names)));
    [
        joined(all("runs", "/exercised")),
        joined([all("cells", "/system"), all("runs", "/system")].concat()),
        joined(all("runs", "/workload")),
        joined(bugs.collect()),
        words(&summary["seed"]),
        joined(all("runs", "/signature/cause")),
    ]
}

/// Says what kind of campaign it is, and how its runs went.
fn describe_campaign(summary: &Json, reason: Option<String>) -> String {
    let kind = match (summary["merged"].as_u64(), summary["shard"].as_str()) {
        (Some(1..), _) => "merge".to_owned(),
        (_, Some(shard)) => format!("shard {shard}"),
        _ => "campaign".to_owned(),
    };
    let runs = summary["runs"].as_array().map_or(&[][..], Vec::as_slice);
    let invalid = runs
        .iter()
        .filter(|run| run["verdict"] == "invalid")
        .count();
    let counts = format!(
        "{kind} with {}, {invalid} invalid",
        amount(runs.len() as u64, "run")
    );
    Vec::from_iter([counts].into_iter().chain(reason)).join(": ")
}

/// Returns the entries that match all filters, sorted by `sort` and then newest first.
pub(crate) fn select(mut entries: Vec<Entry>, filters: &[(&str, &str)], sort: &str) -> Vec<Entry> {
    entries.retain(|entry| {
        filters.iter().all(|(name, wanted)| {
            entry.field(name) == *wanted || entry.names(name).any(|own| own == *wanted)
        })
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
    fn a_renamed_run_has_the_time_that_its_campaign_lists() {
        let folder = tempfile::tempdir().unwrap();
        let summary = r#"{"began": "2020-01-01T00:00:00Z", "runs": [
            {"folder": "elsewhere/F1", "began": "2020-01-02T00:00:00Z"}, {"folder": "F2"}]}"#;
        fs::write(folder.path().join("campaign.json"), summary).unwrap();
        for (name, time) in [
            ("F1", "2020-01-02T00:00:00Z"),
            ("F2", "2020-01-01T00:00:00Z"),
        ] {
            let run = folder.path().join(name);
            fs::create_dir(&run).unwrap();
            fs::write(run.join("verdict.json"), "{}").unwrap();
            let entry = below(folder.path()).into_iter().find(|it| it.path == run);
            assert_eq!(entry.unwrap().field("time"), time);
        }
    }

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
