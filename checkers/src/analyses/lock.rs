//! Checks that a lock never has two holders at once and that fencing tokens increase.
//!
//! An owner certainly *holds* a lock from the completion of a granted acquire to the invocation of
//! its release, unless an earlier release by that owner may have taken effect late. Without a
//! release, the hold lasts until the last event of the owner's process. A lease may have expired
//! after that.

use std::cmp::Reverse;

use histories::{Point, Value};
use rustc_hash::FxHashMap;

use super::op::{Highest, Op, by_key};
use super::tally::Tally;
use crate::Check;
use crate::models::Owner;

const COUNTS: [&str; 10] = [
    "granted",
    "refused",
    "released",
    "unknown",
    "two holders",
    "tokens given twice",
    "tokens not larger",
    "writes refused",
    "stale writes accepted",
    "strange",
];

/// Checks `acquire`, `release` and `write`. A write changes the protected resource and carries the
/// token of an earlier acquire. It counts as accepted unless its result is false. Each token that is
/// given must be larger than `initial`.
pub(super) fn check(ops: &[Op], initial: Option<i64>) -> Check {
    let mut tally = Tally::new("lock", &COUNTS);
    let mut last_events: FxHashMap<u64, Point> = FxHashMap::default();
    for op in ops {
        let last = last_events.entry(op.process).or_default();
        *last = op.invoked.max(op.ended.unwrap_or_default()).max(*last);
        let name = match (&*op.f, op.is_ok(), op.is_refused()) {
            ("acquire" | "release" | "write", false, _) if op.may_have_happened() => "unknown",
            ("acquire" | "release" | "write", false, _) => continue,
            ("acquire", _, true) => "refused",
            ("acquire", _, false) => "granted",
            ("release", _, false) => "released",
            ("write", _, true) => "writes refused",
            ("write", _, false) if token(&op.input).is_none() => "strange",
            ("release", _, true) | ("write", _, false) => continue,
            _ => "strange",
        };
        tally.add(name, 1);
    }
    for (key, ops) in by_key(ops) {
        judge_holds(key, &holds(&ops, &last_events, &mut tally), &mut tally);
        judge_tokens(key, &ops, initial, &mut tally);
    }
    tally.require("granted", "no acquire was granted");
    tally.finish_about("locks")
}

/// An interval in which an owner certainly holds the lock.
struct Hold<'a> {
    owner: Owner,
    acquire: &'a Op,
    from: Point,
    until: Point,
}

fn is_accepted(op: &Op, f: &str) -> bool {
    op.is(f) && op.done().is_some() && !op.is_refused()
}

/// Returns whether the owner may no longer hold the lock after this operation. A failed release
/// counts only if the owner had already lost the lock (`:not-held`, `:not-lock-owner`).
fn ends_hold(op: &Op) -> bool {
    let error = op.error.as_deref().unwrap_or_default();
    // "not leader" says nothing about the lock.
    let of_lock = ["held", "hold", "own", "lock", "found"];
    let had_lost = error.trim_start_matches(':').starts_with("not")
        && of_lock.iter().any(|word| error.contains(word));
    op.is("release") && (op.may_have_happened() || had_lost)
}

/// Returns all holds, sorted by start.
fn holds<'a>(ops: &[&'a Op], last: &FxHashMap<u64, Point>, tally: &mut Tally) -> Vec<Hold<'a>> {
    // Each owner's releases, with the last moment at which one of them so far may have taken effect.
    let mut releases: FxHashMap<Owner, Vec<(&Op, Option<u64>)>> = FxHashMap::default();
    let mut holds = Vec::new();
    for &op in ops {
        let takes = is_accepted(op, "acquire");
        if !takes && !ends_hold(op) {
            continue;
        }
        match (Owner::of("lock", op), op.ended) {
            (Err(_), _) => tally.add("strange", 1),
            (Ok(owner), Some(from)) if takes => holds.push(Hold {
                owner,
                acquire: op,
                from,
                until: from,
            }),
            (Ok(owner), _) => {
                let releases = releases.entry(owner).or_default();
                let may_release = op.may_have_happened() && !op.is_refused();
                let own = may_release.then(|| op.done().unwrap_or(u64::MAX));
                releases.push((op, own.max(releases.last().and_then(|last| last.1))));
            }
        }
    }
    for hold in &mut holds {
        let releases = releases.get(&hold.owner).map_or(&[][..], Vec::as_slice);
        let next = releases.partition_point(|(release, _)| !hold.acquire.precedes(release));
        // An earlier release may have taken effect after this acquire.
        let latest = releases[..next].last().and_then(|last| last.1);
        if latest < Some(hold.acquire.began()) {
            let released = releases.get(next).map(|(release, _)| release.invoked);
            hold.until = released.unwrap_or(last[&hold.acquire.process]);
        }
    }
    holds.sort_by_key(|hold| hold.from);
    holds
}

fn judge_holds(key: &Value, holds: &[Hold<'_>], tally: &mut Tally) {
    // Among the holds so far, the two that end last and have different owners.
    let mut longest: Vec<&Hold<'_>> = Vec::new();
    for hold in holds {
        if let Some(other) = longest.iter().find(|other| other.owner != hold.owner)
            && hold.from.index < other.until.index
            // An empty hold conflicts only if its whole acquire lies within the other hold.
            && (hold.from.index < hold.until.index || other.acquire.precedes(hold.acquire))
        {
            let text = || {
                format!(
                    "{} and {} hold it at once: granted by {}, and by {} before it was released",
                    other.owner, hold.owner, other.acquire, hold.acquire
                )
            };
            tally.violation("two holders", key, text, &[other.acquire, hold.acquire]);
            let until = hold.until.min(other.until).time_ns;
            tally.time("two holders for", until.saturating_sub(hold.from.time_ns));
        }
        longest.push(hold);
        longest.sort_by_key(|hold| Reverse(hold.until));
        longest.dedup_by(|one, other| one.owner == other.owner);
        longest.truncate(2);
    }
}

fn token(value: &Value) -> Option<i64> {
    let named = value.get("token").or(value.get("fence"));
    named.unwrap_or(value).as_int()
}

/// Returns the accepted operations with this name, each with the token in its argument or result.
fn tokens<'a>(ops: &[&'a Op], f: &str, part: fn(&Op) -> &Value) -> Vec<(&'a Op, i64)> {
    let accepted = ops.iter().filter(|op| is_accepted(op, f));
    accepted
        .filter_map(|&op| Some((op, token(part(op))?)))
        .collect()
}

/// Checks that each acquire gets a new and larger token, and that no write has an older one.
fn judge_tokens(key: &Value, ops: &[&Op], initial: Option<i64>, tally: &mut Tally) {
    let granted = tokens(ops, "acquire", |acquire| &acquire.output);
    let highest = Highest::of(&granted, |token| token);
    let mut given = FxHashMap::default();
    for (acquire, token) in granted {
        if let Some(first) = given.insert(token, acquire) {
            let text = || format!("the token {token} was given by {first} and by {acquire}");
            tally.violation("tokens given twice", key, text, &[first, acquire]);
        } else if let Some((other, larger)) = highest.before(acquire).filter(|it| it.1 > token) {
            let text =
                || format!("{acquire} was given the token {token} after {other} had {larger}");
            tally.violation("tokens not larger", key, text, &[other, acquire]);
        } else if let Some(initial) = initial.filter(|initial| *initial >= token) {
            let text =
                || format!("{acquire} was given the token {token} after the initial {initial}");
            tally.violation("tokens not larger", key, text, &[acquire]);
        }
    }
    let accepted = tokens(ops, "write", |write| &write.input);
    let highest = Highest::of(&accepted, |token| token);
    for (write, token) in accepted {
        if let Some((other, larger)) = highest.before(write).filter(|it| it.1 > token) {
            let text = || {
                format!("{write} was accepted with the token {token}, after {other} with {larger}")
            };
            tally.violation("stale writes accepted", key, text, &[other, write]);
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_failed_release_ends_the_hold_only_if_the_lock_was_lost() {
        let mut release = super::Op(crate::testing::operations("0 release nil 2 x").remove(0));
        for (error, ends) in [
            (":not-held", true),
            ("not-lock-owner", true),
            ("not leader", false),
        ] {
            release.0.error = Some(error.into());
            assert_eq!(super::ends_hold(&release), ends, "{error}");
        }
    }
}
