//! Finds the first version at which a plan fails.
//!
//! One run with the failure proves a version bad. A version counts as good after so many passing runs that
//! a bad one would have failed, going by the rate measured at a bad one.

mod bench;
mod commits;

use std::collections::{BTreeMap, BTreeSet};

use crate::search::rate::Rate;
pub(crate) use bench::{Bench, Event, Source};
pub(crate) use commits::Commits;

/// The result of running one version once or more.
#[derive(Debug)]
enum Tried {
    /// For each run, whether it failed.
    Runs(Vec<bool>),
    /// The version does not build or start, or its runs stay undecided.
    Untestable,
}

/// What a bisection found. Versions are numbered from 0, oldest first.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Found {
    /// The last good and the first bad version. Those between are untestable.
    Between((usize, Rate), (usize, Rate)),
    /// The good end fails, or the bad end passes.
    WrongEnd(usize, Rate),
    /// One of the two ends is untestable.
    UntestableEnd(usize),
}

/// Bisects `count` versions. Both versions of the result get at least `times` runs. `trial` takes
/// a version and the most runs that are wanted.
fn bisect<E>(
    count: usize,
    times: u64,
    trial: impl FnMut(usize, u64) -> Result<Tried, E>,
) -> Result<Found, E> {
    let mut versions = Versions {
        trial,
        rates: BTreeMap::new(),
        untestable: BTreeSet::new(),
    };
    let mut bad = count - 1;
    let mut needed = match versions.run(bad, times, false)? {
        None => return Ok(Found::UntestableEnd(bad)),
        Some(rate) if rate.failed == 0 => return Ok(Found::WrongEnd(bad, rate)),
        Some(rate) => rate.runs_to_rule_out(),
    };
    loop {
        let mut good = match versions.run(0, needed, true)? {
            None => return Ok(Found::UntestableEnd(0)),
            Some(rate) if rate.failed > 0 => return Ok(Found::WrongEnd(0, rate)),
            Some(_) => 0,
        };
        while let Some(middle) = (good + 1..bad)
            .filter(|it| !versions.untestable.contains(it))
            .min_by_key(|it| it.abs_diff(good.midpoint(bad)))
        {
            match versions.run(middle, needed, true)? {
                Some(Rate { failed: 0, .. }) => good = middle,
                Some(_) => bad = middle,
                None => {}
            }
        }
        // The failure may be rarer here than at the end. Then "good" takes more runs.
        versions.run(bad, times, false)?;
        needed = needed.max(versions.rates[&bad].runs_to_rule_out());
        match versions.run(good, needed.max(times), true)? {
            Some(rate) if rate.failed == 0 => {
                return Ok(Found::Between((good, rate), (bad, versions.rates[&bad])));
            }
            Some(_) => bad = good,
            None => {}
        }
    }
}

struct Versions<T> {
    trial: T,
    rates: BTreeMap<usize, Rate>,
    untestable: BTreeSet<usize>,
}

impl<E, T: FnMut(usize, u64) -> Result<Tried, E>> Versions<T> {
    /// Brings a version up to `runs` runs. Returns `None` if it is untestable.
    fn run(&mut self, version: usize, runs: u64, until_failure: bool) -> Result<Option<Rate>, E> {
        let rate = self.rates.entry(version).or_default();
        while rate.runs < runs
            && !(until_failure && rate.failed > 0 || self.untestable.contains(&version))
        {
            match (self.trial)(version, runs - rate.runs)? {
                Tried::Runs(made) => made.into_iter().for_each(|has_failed| rate.add(has_failed)),
                Tried::Untestable => drop(self.untestable.insert(version)),
            }
        }
        Ok((rate.failed > 0 || !self.untestable.contains(&version)).then_some(*rate))
    }
}

#[cfg(test)]
mod tests {
    use seeds::{Purpose, Stream};

    use super::*;

    /// Each version is a digit for its failure rate in ninths, or `x` if it is untestable.
    fn search(versions: &str, seed: u64) -> Found {
        let mut stream = Stream::new(seed, Purpose::Campaign, 0);
        let trial = |at: usize, _| {
            Ok::<_, ()>(
                versions[at..=at]
                    .parse()
                    .map_or(Tried::Untestable, |ninths: u64| {
                        Tried::Runs(vec![stream.below(9) < ninths])
                    }),
            )
        };
        bisect(versions.len(), 20, trial).unwrap()
    }

    #[test]
    fn the_first_bad_version_is_found_although_failures_are_random() {
        for (versions, expected) in [
            ("09", (0, 1)),
            ("0000000333", (6, 7)),
            ("0333333333", (0, 1)),
            ("0022222999", (1, 2)),
            ("0x0xx9x9", (2, 5)),
        ] {
            let right = (0..200).filter(|seed| matches!(search(versions, *seed), Found::Between((good, _), (bad, _)) if (good, bad) == expected));
            assert!(right.count() >= 194, "{versions}");
        }
    }

    #[test]
    fn the_ends_are_checked() {
        assert!(matches!(search("000", 1), Found::WrongEnd(2, _)));
        assert!(matches!(search("909", 1), Found::WrongEnd(0, _)));
        assert_eq!(
            [search("x09", 1), search("09x", 1)],
            [Found::UntestableEnd(0), Found::UntestableEnd(2)]
        );
    }
}
