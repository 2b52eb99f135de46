//! Which shards belong to one night.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use super::{Summary, file};

/// Campaigns that begin further apart are likely of different nights.
pub(super) const NIGHT: Duration = Duration::from_secs(12 * 3_600);

/// And these certainly are: a day, less what a scheduler may be late.
const NEXT_NIGHT: Duration = Duration::from_secs(20 * 3_600);

/// One attempt at one shard. A campaign without shards is shard 1 of 1.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    /// What all shards of a night share, by name.
    asked: BTreeMap<String, BTreeSet<String>>,
    /// Unless it was asked for, each shard draws its own.
    pub seed: u64,
    /// With checksums, which differ if each shard builds the system.
    versions: Vec<String>,
    pub began: SystemTime,
    pub index: u64,
    count: u64,
    pub is_finished: bool,
}

impl Attempt {
    pub(crate) fn of(summary: &Summary) -> Self {
        let (index, count) = summary.shard.map_or((1, 1), |it| (it.index, it.count));
        let mut asked = file::tested(summary.cells.iter().map(|it| &it.options[..]));
        if let Some(seeds) = asked.get_mut("seed") {
            *seeds = [summary.seed.to_string()].into();
        }
        let mut note = |name: &str, value| asked.entry(name.to_owned()).or_default().insert(value);
        note("shards", count.to_string());
        note("runs", summary.runs_asked.to_string());
        note("whitewater", summary.whitewater.clone());
        for cell in &summary.cells {
            note("cells", format!("{} × {}", cell.weight, cell.name));
            note("version", without_checksum(&cell.version).to_owned());
        }
        Attempt {
            asked,
            seed: summary.seed,
            versions: summary.cells.iter().map(|it| it.version.clone()).collect(),
            began: humantime::parse_rfc3339(&summary.began).unwrap_or(SystemTime::UNIX_EPOCH),
            index,
            count,
            is_finished: !summary.unfinished,
        }
    }

    /// Returns whether a later attempt belongs to the same night as this one.
    ///
    /// A shard may be run again, or wait long in a queue, or have a seed or a build of its own. But
    /// two of these at once are what the next night looks like.
    pub(crate) fn is_joined_by(&self, later: &Attempt) -> bool {
        let signs = [
            self.is_finished && self.index == later.index,
            later.began > self.began + NIGHT,
            self.seed != later.seed || self.versions != later.versions,
        ];
        self.asked == later.asked
            && later.began <= self.began + NEXT_NIGHT
            && signs.into_iter().filter(|it| *it).count() < 2
    }

    /// Returns whether both test the same cells, as one job does night after night.
    pub(crate) fn has_cells_of(&self, other: &Attempt) -> bool {
        self.asked.get("cells") == other.asked.get("cells")
    }
}

/// Returns the version that a program reported, without the checksum that a cell adds.
fn without_checksum(version: &str) -> &str {
    let (reported, last) = version.rsplit_once('+').unwrap_or(("", version));
    match last.len() == 8 && last.bytes().all(|it| it.is_ascii_hexdigit()) {
        true => reported,
        false => version,
    }
}

/// Groups attempts into nights. Each joins the earliest night that it fits.
pub(super) fn nights<'a>(attempts: impl IntoIterator<Item = &'a Attempt>) -> Vec<Vec<&'a Attempt>> {
    let mut attempts = Vec::from_iter(attempts);
    attempts.sort_by_key(|it| it.began);
    let mut nights: Vec<Vec<&Attempt>> = Vec::new();
    for attempt in attempts {
        let admits = |night: &[&Attempt]| night.iter().all(|it| it.is_joined_by(attempt));
        match nights.iter_mut().find(|night| admits(night)) {
            Some(night) => night.push(attempt),
            None => nights.push(vec![attempt]),
        }
    }
    nights
}

/// Divides campaigns into nights. Returns the positions of each night's campaigns.
pub(crate) fn divide(campaigns: &[Summary]) -> Vec<Vec<usize>> {
    let attempts = Vec::from_iter(campaigns.iter().map(Attempt::of));
    let place = |attempt: &Attempt| attempts.iter().position(|it| std::ptr::eq(it, attempt));
    let nights = nights(&attempts).into_iter();
    nights
        .map(|night| night.into_iter().filter_map(place).collect())
        .collect()
}

/// Names the shards of each night that are missing, or whose last attempt did not finish.
pub(crate) fn gaps(parts: &[Summary]) -> Vec<String> {
    let attempts: Vec<Attempt> = parts.iter().map(Attempt::of).collect();
    let nights = nights(&attempts);
    let mut gaps = Vec::new();
    for night in &nights {
        let name = match nights.len() {
            1 => String::new(),
            _ => format!(" in {}", name(night[0], &attempts)),
        };
        let count = night[0].count;
        let last = BTreeMap::from_iter(night.iter().map(|it| (it.index, it.is_finished)));
        gaps.extend((1..=count).filter_map(|index| match last.get(&index) {
            None => Some(format!("shard {index}/{count} is missing{name}")),
            Some(false) => Some(format!("shard {index}/{count} did not finish{name}")),
            Some(true) => None,
        }));
    }
    gaps
}

/// Names a night by its start, its seed, and what else sets it apart.
fn name(first: &Attempt, all: &[Attempt]) -> String {
    let differs = |name: &String| {
        let own = first.asked.get(name);
        name != "seed" && all.iter().any(|it| it.asked.get(name) != own)
    };
    let apart: String = (first.asked.iter())
        .filter(|(name, _)| differs(name))
        .map(|(name, values)| format!("; {name} {}", Vec::from_iter(values.clone()).join(", ")))
        .collect();
    let began = humantime::format_rfc3339_seconds(first.began);
    format!("the campaign of {began} (seed {}{apart})", first.seed)
}
