//! Checks that `list` returns the last committed offset or a higher one. Not every system promises
//! this immediately, so a stale result is reported but is not a violation.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::record::Log;
use crate::analyses::tally::Tally;

pub(super) fn judge(log: &Log<'_>, tally: &mut Tally) {
    // The event after which no commit of each offset can take effect.
    let mut ends: FxHashMap<i64, u64> = FxHashMap::default();
    for (commit, offset) in &log.commits {
        let end = ends.entry(*offset).or_default();
        *end = commit.done().unwrap_or(u64::MAX).max(*end);
    }
    let mut done = log.commits.clone();
    done.retain(|(commit, _)| commit.done().is_some());
    done.sort_by_key(|(commit, _)| commit.done());
    // Commits may overlap or move backwards. Any commit that no other certainly follows may be the
    // last. These are `done[oldest..next]`, here in the order of their offsets.
    let mut may_be_last = BTreeSet::new();
    let (mut oldest, mut next) = (0, 0);
    for &(list, listed) in &log.lists {
        while let Some(&(commit, offset)) = done.get(next).filter(|it| it.0.precedes(list)) {
            while done[oldest].0.precedes(commit) {
                may_be_last.remove(&(done[oldest].1, oldest));
                oldest += 1;
            }
            may_be_last.insert((offset, next));
            next += 1;
        }
        let end = listed.and_then(|listed| ends.get(&listed));
        if let Some(&(offset, at)) = may_be_last.first()
            && listed < Some(offset)
            && end.is_none_or(|end| *end < list.began())
        {
            let commit = done[at].0;
            let found = listed.map_or("nothing".to_owned(), |listed| listed.to_string());
            let text = || format!("{commit} committed {offset}, and then {list} found {found}");
            tally.harmless("stale commits", log.key, text, &[commit, list]);
        }
    }
}
