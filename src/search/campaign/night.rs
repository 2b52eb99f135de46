//! Which shards belong to one night.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use super::{Part, Shard, Summary, file};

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
    versions: BTreeSet<String>,
    pub began: SystemTime,
    pub index: u64,
    count: u64,
    pub is_finished: bool,
}

impl Attempt {
    pub(crate) fn of(summary: &Summary) -> Self {
        Attempt::of_part(summary, &Part::of(summary))
    }

    fn of_part(summary: &Summary, part: &Part) -> Self {
        let (index, count) = part.shard.map_or((1, 1), |it| (it.index, it.count));
        let mut asked = file::tested(summary.cells.iter().map(|it| &it.options[..]));
        if let Some(seeds) = asked.get_mut("seed") {
            *seeds = [part.seed.to_string()].into();
        }
        let mut note = |name: &str, value| asked.entry(name.to_owned()).or_default().insert(value);
        note("shards", count.to_string());
        note("runs", part.runs_asked.unwrap_or_default().to_string());
        note("whitewater", part.whitewater.clone());
        for cell in &summary.cells {
            note("cells", format!("{} × {}", cell.weight, cell.name));
            note("version", without_checksum(&cell.version).to_owned());
        }
        Attempt {
            asked,
            seed: part.seed,
            versions: summary.cells.iter().map(|it| it.version.clone()).collect(),
            began: humantime::parse_rfc3339(&part.began).unwrap_or(SystemTime::UNIX_EPOCH),
            index,
            count,
            is_finished: !part.unfinished,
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

/// A stored campaign, shard or merge, as far as it decides which night it belongs to.
#[derive(Debug)]
pub(crate) struct Piece {
    attempts: Vec<Attempt>,
    merged: u64,
    /// The merges of the first releases name only the beginning of their first part.
    has_unnamed_parts: bool,
    runs: usize,
    /// It tells apart the campaigns of the very first release, which have neither a seed nor a time.
    first_seed: Option<u64>,
    against_began: Option<String>,
}

impl Piece {
    pub(crate) fn of(summary: &Summary) -> Self {
        let parts = summary.all_parts();
        Piece {
            attempts: parts
                .iter()
                .map(|it| Attempt::of_part(summary, it))
                .collect(),
            merged: summary.merged,
            has_unnamed_parts: summary.merged > 0 && summary.parts.is_empty(),
            runs: summary.runs.len(),
            first_seed: (summary.runs.first().map(|run| run.seed)).filter(|_| summary.version == 0),
            against_began: summary.against_began.clone(),
        }
    }

    fn pairs<'a>(&'a self, other: &'a Piece) -> impl Iterator<Item = (&'a Attempt, &'a Attempt)> {
        (self.attempts.iter()).flat_map(|own| other.attempts.iter().map(move |it| (own, it)))
    }

    /// Returns whether it has runs of the other, as a merge of it or a copy of it does.
    fn repeats(&self, other: &Piece) -> bool {
        let is_same = |(own, it): (&Attempt, &Attempt)| match self.has_unnamed_parts {
            true => own.seed == it.seed && (own.began..own.began + NIGHT).contains(&it.began),
            false => (own.seed, own.began, own.index) == (it.seed, it.began, it.index),
        };
        self.first_seed
            .zip(other.first_seed)
            .is_none_or(|(own, it)| own == it)
            && self.pairs(other).any(is_same)
    }

    /// Returns whether a later piece has further shards of its night, or tries some of its own again.
    fn is_joined_by(&self, later: &Piece) -> bool {
        self.pairs(later).all(|(own, it)| {
            own.count > 1
                && own.is_joined_by(it)
                && (own.index != it.index || self.against_began == later.against_began)
        })
    }
}

/// Drops the items whose runs a fuller one has too.
pub(crate) fn distinct<T>(mut items: Vec<T>, piece: impl Fn(&T) -> &Piece) -> Vec<T> {
    items.sort_by_key(|item| {
        let it = piece(item);
        let is_finished = it.attempts.iter().all(|attempt| attempt.is_finished);
        Reverse((
            it.merged.max(1),
            is_finished,
            it.runs,
            it.merged,
            it.against_began.is_some(),
        ))
    });
    let mut kept: Vec<T> = Vec::new();
    for item in items {
        if !kept
            .iter()
            .any(|fuller| piece(fuller).repeats(piece(&item)))
        {
            kept.push(item);
        }
    }
    kept
}

/// Divides what a store holds into nights, the oldest first. No run is in two of them.
pub(crate) fn divide<T>(items: Vec<T>, piece: impl Fn(&T) -> &Piece) -> Vec<Vec<T>> {
    let mut items = distinct(items, &piece);
    items.sort_by_key(|item| piece(item).attempts.iter().map(|it| it.began).min());
    let mut nights: Vec<Vec<T>> = Vec::new();
    for item in items {
        let admits = |night: &[T]| night.iter().all(|it| piece(it).is_joined_by(piece(&item)));
        match nights.iter_mut().find(|night| admits(night)) {
            Some(night) => night.push(item),
            None => nights.push(vec![item]),
        }
    }
    nights
}

/// Returns the shards of each night that are missing, or whose last attempt did not finish, and says which.
pub(crate) fn gaps<'a>(pieces: impl Iterator<Item = &'a Piece>) -> (Vec<Shard>, Vec<String>) {
    let attempts = Vec::from_iter(pieces.flat_map(|it| &it.attempts));
    let nights = nights(attempts.iter().copied());
    let mut gaps = Vec::new();
    for night in &nights {
        let name = match nights.len() {
            1 => String::new(),
            _ => format!(" in {}", name(night[0], &attempts)),
        };
        let count = night[0].count;
        let last = BTreeMap::from_iter(night.iter().map(|it| (it.index, it.is_finished)));
        for shard in (1..=count).map(|index| Shard { index, count }) {
            match last.get(&shard.index) {
                None => gaps.push((shard, format!("shard {shard} is missing{name}"))),
                Some(false) => gaps.push((shard, format!("shard {shard} did not finish{name}"))),
                Some(true) => {}
            }
        }
    }
    gaps.into_iter().unzip()
}

/// Names a night by its start, its seed, and what else sets it apart.
fn name(first: &Attempt, all: &[&Attempt]) -> String {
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
