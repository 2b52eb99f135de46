//! The stored runs and campaigns as a list, for `runs` and `serve`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use parking_lot::Mutex;
use serde_json::Value as Json;

use super::campaign::headline::Headline;
use crate::search::campaign::night::Piece;
use crate::search::campaign::{SUMMARY_FILE, Summary};
use crate::store;
use crate::store::catalog::{PROGRESS_FILE, is_claimed};
use crate::units::amount;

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
    pub stamp: Stamp,
    /// In the order of [`FIELDS`].
    pub fields: [String; 9],
    /// The reason for the verdict, or the progress line of an active run.
    pub reason: Option<String>,
    /// What went wrong in it, such as `stale-read`.
    symptoms: Vec<String>,
    pub campaign: Option<Campaign>,
}

#[derive(Debug, Default)]
pub(crate) struct Campaign {
    /// `None` if its summary cannot be read.
    pub piece: Option<Piece>,
    /// When its runs began, by folder. A merge renames its copies, and a download gives all files a new time.
    began: BTreeMap<OsString, String>,
    /// Its runs, once it has ended.
    inside: OnceLock<Vec<Arc<Entry>>>,
}

/// What changes when a folder's entry may have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// The time and the size of the folder, and of each file that tells what it is.
    files: [Option<(SystemTime, u64)>; 4],
    pub is_running: bool,
}

/// Values that are made again only when their stamp changes. No caller waits for another's.
pub(crate) struct Cache<K, S, V>(Mutex<BTreeMap<K, (S, V)>>);

impl<K, S, V> Default for Cache<K, S, V> {
    fn default() -> Self {
        Cache(Mutex::default())
    }
}

impl<K: Ord, S: PartialEq, V: Clone> Cache<K, S, V> {
    pub(crate) fn get(&self, key: K, stamp: S, make: impl FnOnce(&S) -> V) -> V {
        if let Some((_, value)) = self.0.lock().get(&key).filter(|it| it.0 == stamp) {
            return value.clone();
        }
        let value = make(&stamp);
        self.0.lock().insert(key, (stamp, value.clone()));
        value
    }
}

/// Reads each folder once, until it changes.
#[derive(Default)]
pub(crate) struct Catalog {
    /// The folder that no link may lead out of.
    bounds: Option<PathBuf>,
    entries: Cache<PathBuf, Stamp, Option<Arc<Entry>>>,
}

impl Catalog {
    pub(crate) fn within(store: &Path) -> Self {
        Catalog {
            bounds: Some(store.to_owned()),
            entries: Cache::default(),
        }
    }

    /// Returns the runs and campaigns in and below a folder, with the runs that each campaign has kept.
    pub(crate) fn below(&self, folder: &Path) -> Vec<Arc<Entry>> {
        self.search(folder, 0)
    }

    fn search(&self, folder: &Path, depth: usize) -> Vec<Arc<Entry>> {
        // A store may have a plan of the user's beside its runs.
        let entry = self
            .entry(folder)
            .filter(|it| depth > 0 || it.campaign.is_some());
        let inside = || {
            let inner = fs::read_dir(folder).into_iter().flatten().flatten();
            let entries = inner
                .filter(|_| depth < DEPTH_MAX)
                .flat_map(|it| match it.file_type() {
                    Ok(kind) if kind.is_dir() => self.search(&it.path(), depth + 1),
                    Ok(kind) if kind.is_symlink() => Vec::from_iter(self.linked_run(&it.path())),
                    _ => Vec::new(),
                });
            Vec::from_iter(entries)
        };
        let mut entries = match entry
            .as_deref()
            .map(|it| (&it.campaign, it.stamp.is_running))
        {
            Some((None, _)) => Vec::new(),
            Some((Some(campaign), false)) if depth < DEPTH_MAX => {
                campaign.inside.get_or_init(inside).clone()
            }
            _ => inside(),
        };
        entries.extend(entry);
        entries
    }

    fn linked_run(&self, link: &Path) -> Option<Arc<Entry>> {
        let target = link.canonicalize().ok()?;
        self.bounds
            .iter()
            .all(|it| target.starts_with(it))
            .then_some(())?;
        self.entry(link).filter(|it| it.campaign.is_none())
    }

    /// Reads a folder, however damaged. Returns `None` if it is neither a run nor a campaign.
    pub(crate) fn entry(&self, folder: &Path) -> Option<Arc<Entry>> {
        // Links are not followed: nodes write into the store, and `serve` must not leave it.
        let files = [".", SUMMARY_FILE, "plan.toml", "verdict.json"].map(|name| {
            let file = folder.join(name).symlink_metadata().ok();
            let file = file.filter(|it| it.is_file() || name == ".")?;
            Some((file.modified().ok()?, file.len()))
        });
        let (written, _) = files[1..].iter().flatten().next().copied()?;
        let stamp = Stamp {
            files,
            is_running: is_claimed(folder),
        };
        self.entries.get(folder.to_owned(), stamp, |stamp| {
            let mut entry = Entry {
                path: folder.to_owned(),
                stamp: stamp.clone(),
                fields: ["none", "-", "-", "", "-", "-", "-", "-", "-"].map(String::from),
                reason: None,
                symptoms: Vec::new(),
                campaign: None,
            };
            let began = match files[1] {
                Some(_) => entry.read_campaign(),
                None => entry.read_run().or_else(|| self.listed_time(folder)),
            };
            let began = began.unwrap_or(written.max(SystemTime::UNIX_EPOCH));
            entry.set("time", humantime::format_rfc3339_seconds(began));
            if stamp.is_running {
                entry.set("verdict", "running");
            }
            Some(Arc::new(entry))
        })
    }

    fn listed_time(&self, run: &Path) -> Option<SystemTime> {
        let parent = self.entry(run.parent()?)?;
        humantime::parse_rfc3339(parent.campaign.as_ref()?.began.get(run.file_name()?)?).ok()
    }
}

impl Entry {
    /// Returns when it began, if its name tells.
    fn read_run(&mut self) -> Option<SystemTime> {
        let read = |name: &str| {
            let file = Some(self.path.join(name)).filter(|it| it.is_file() && !it.is_symlink());
            fs::read_to_string(file?).ok()
        };
        let (text, progress) = (read("verdict.json"), read(PROGRESS_FILE));
        let verdict: Json = text
            .iter()
            .find_map(|it| serde_json::from_str(it).ok())
            .unwrap_or_default();
        let plan: Json = read("plan.toml")
            .and_then(|it| toml::from_str(&it).ok())
            .unwrap_or_default();
        self.reason = match (verdict["verdict"].as_str(), text) {
            _ if self.stamp.is_running => progress,
            (Some(_), _) => verdict["reason"].as_str().map(str::to_owned),
            (None, Some(_)) => Some("its verdict.json cannot be read".to_owned()),
            (None, None) => Some("it never came to a verdict".to_owned()),
        };
        self.symptoms.extend(
            verdict["diagnosis"]["symptom"]["kind"]
                .as_str()
                .map(String::from),
        );
        self.set("verdict", verdict["verdict"].as_str().unwrap_or("none"));
        for (field, value) in [
            ("operations", &verdict["operations"]),
            ("faults", &plan["faults"]["kinds"]),
            ("system", &plan["system"]["name"]),
            ("workload", &plan["workload"]["name"]),
            ("bug", &plan["system"]["bugs"]),
            ("seed", &plan["seed"]),
            ("cause", &verdict["causes"][0]["name"]),
        ] {
            self.set(field, words(value));
        }
        store::began(&self.path)
    }

    /// A campaign has all that its runs have. Returns when it began.
    fn read_campaign(&mut self) -> Option<SystemTime> {
        self.campaign = Some(Campaign::default());
        let read = Summary::read(&self.path);
        let summary = read
            .map_err(|error| self.reason = Some(error.to_string()))
            .ok()?;
        let (runs, headline) = (
            summary.runs.iter(),
            Headline::of(&summary, self.stamp.is_running),
        );
        let options = Vec::from_iter(summary.cells.iter().flat_map(|cell| &cell.options));
        let bugs = options
            .iter()
            .enumerate()
            .filter_map(|(place, word)| match word.as_str() {
                "--bug" => options.get(place + 1).map(|it| it.as_str()),
                word => word.strip_prefix("--bug="),
            });
        let systems = summary.cells.iter().map(|cell| &*cell.system);
        let names: [(&str, BTreeSet<&str>); 5] = [
            (
                "faults",
                runs.clone()
                    .flat_map(|run| &run.exercised)
                    .map(|it| &**it)
                    .collect(),
            ),
            (
                "system",
                runs.clone()
                    .map(|run| &*run.system)
                    .chain(systems)
                    .collect(),
            ),
            ("workload", runs.clone().map(|run| &*run.workload).collect()),
            ("bug", bugs.collect()),
            (
                "cause",
                runs.clone()
                    .flat_map(|run| &run.signature)
                    .map(|it| &*it.cause)
                    .collect(),
            ),
        ];
        for (field, names) in names {
            self.set(field, words(&Json::from_iter(names)));
        }
        self.set("verdict", summary.verdict.as_str());
        self.set("operations", summary.operations);
        self.set("seed", summary.seed);
        let kind = match summary.shard {
            _ if summary.merged > 0 => "merge".to_owned(),
            Some(shard) => format!("shard {shard}"),
            None => "campaign".to_owned(),
        };
        let made = amount(runs.len() as u64, "run");
        self.reason = Some(format!("{kind} with {made}: {}", headline.reason));
        let seen = summary.groups.iter().filter(|problem| problem.is_seen());
        let signs = seen.flat_map(|problem| &problem.fingerprints);
        self.symptoms
            .extend(signs.map(|it| it.symptom.kind.to_string()));
        let began = runs.filter_map(|run| {
            let time = run.began.as_ref().unwrap_or(&summary.began);
            Some((run.folder.as_ref()?.file_name()?.to_owned(), time.clone()))
        });
        self.campaign = Some(Campaign {
            piece: Some(Piece::of(&summary)),
            began: began.collect(),
            inside: OnceLock::new(),
        });
        humantime::parse_rfc3339(&summary.began).ok()
    }

    fn set(&mut self, name: &str, value: impl ToString) {
        if let Some(at) = FIELDS.iter().position(|it| *it == name) {
            self.fields[at] = value.to_string();
        }
    }

    pub(crate) fn field(&self, name: &str) -> &str {
        let at = FIELDS.iter().position(|it| *it == name);
        at.map_or("", |at| &self.fields[at])
    }

    /// Returns the names that select it in a filter on this field. A symptom counts as a cause.
    pub(crate) fn names(&self, field: &str) -> impl Iterator<Item = &str> {
        let symptoms = self.symptoms.iter().filter(move |_| field == "cause");
        self.field(field)
            .split(',')
            .chain(symptoms.map(String::as_str))
    }
}

/// Returns the entries that match all filters, sorted by `sort` and then newest first.
pub(crate) fn select(
    mut entries: Vec<Arc<Entry>>,
    filters: &[(&str, &str)],
    sort: &str,
) -> Vec<Arc<Entry>> {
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
        let newest = Reverse((entry.field("time").to_owned(), entry.path.clone()));
        (value.parse::<u64>().ok(), value.to_owned(), newest)
    });
    entries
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
