//! Recognizes anomalies that involve one or two pairs of operations.

use histories::Value;
use rustc_hash::FxHashSet;

use super::blame::Blame;
use super::reasons::{Explainer, bounded_end, describe_process};
use crate::engines::replaced;
use crate::model::{Marks, Model, Moves, brief, is_done};
use crate::results::Pattern;
use crate::words::amount;

impl<M: Model> Explainer<'_, '_, M> {
    /// Returns the first pairwise anomaly found.
    pub(super) fn explain_pairs(&self) -> Option<Blame> {
        let last = self.last()?;
        let reversed = || {
            let why = self.order_reversed().or_else(|| self.token_regression());
            let why = why.or_else(|| self.out_of_order_take())?;
            Some(Blame::of([last], (Pattern::OrderReversed, why)))
        };
        self.lost_update()
            .or_else(|| self.two_holders())
            .or_else(|| self.value_regression())
            .or_else(|| self.lagging_observation())
            .or_else(reversed)
    }

    /// Blames two calls of which only one can have succeeded: the later one, or else either.
    fn blame_rivals(&self, rivals: [usize; 2], pattern: Pattern, why: String) -> Option<Blame> {
        let last = self.last()?;
        let concurrent = self.bounded().filter(|call| {
            (rivals == [*call, last] || rivals == [last, *call])
                && !self.orderings.is_before(*call, last)
        });
        let suspects = Vec::from_iter([last].into_iter().chain(concurrent));
        Some(Blame::of(
            suspects,
            (pattern, self.ending_in_last(why, &rivals)?),
        ))
    }

    /// Ties a sentence about the `named` calls to the last call, which the headline names.
    pub(super) fn ending_in_last(&self, why: String, named: &[usize]) -> Option<String> {
        let last = self.last()?;
        Some(match named.contains(&last) {
            true => why,
            false => format!("{why}; that shows in {}", self.named(last)),
        })
    }

    /// Returns the listed calls that are not open.
    pub(super) fn bounded(&self) -> impl Iterator<Item = usize> {
        let listed = self.listed.iter().copied();
        listed.filter(|call| !self.core.calls[*call].open)
    }

    /// Returns whether a call is bounded, or is the only writer of a value that a bounded call saw.
    fn took_effect(&self, call: usize) -> bool {
        let (model, op) = (self.core.model, self.op(call));
        let is_seen = |value: Value| {
            let writers = self
                .writers
                .iter()
                .filter(|it| it.value == value && it.may_take_effect());
            let mut readers = self.bounded().map(|it| self.op(it));
            writers.count() == 1
                && readers.any(|reader| {
                    model.observed(reader).as_ref() == Some(&value) && !self.fits_start(reader)
                })
        };
        !self.core.calls[call].open
            || (self.knows_all_writers && model.written(op).is_some_and(is_seen))
    }

    fn fits_start(&self, op: &M::Op) -> bool {
        let mut starts = self.core.starts.iter();
        starts.any(|start| self.core.model.step(start, op).is_some())
    }

    /// Returns all unordered pairs of calls that took effect.
    fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let from = |first| (first..self.core.calls.len()).filter(|call| self.took_effect(*call));
        from(0).flat_map(move |one| from(one + 1).map(move |other| (one, other)))
    }

    pub(super) fn named(&self, call: usize) -> String {
        let description = self.core.model.describe(self.op(call));
        format!(
            "the {description} by {}",
            describe_process(self.events, self.operation(call))
        )
    }

    /// Finds two calls that made the same version, or replaced a value that was there at most once.
    fn lost_update(&self) -> Option<Blame> {
        let (model, core) = (self.core.model, self.core);
        self.pairs().find_map(|(one, other)| {
            let blame = |why| self.blame_rivals([one, other], Pattern::LostUpdate, why);
            let made = |call| model.marks(self.op(call));
            if let Some((_, Marks::Leaves(version))) =
                made(one).filter(|_| made(one) == made(other))
            {
                let (one, other) = (self.named(one), self.named(other));
                return blame(format!("{one} and {other} both made version {version}"));
            }
            let others = replaced::by(model, self.op(other));
            let mut replaced = replaced::by(model, self.op(one)).into_iter();
            let held = replaced.find(|held| others.contains(held))?;
            let is_present_at_start = self.fits_start(self.op(one));
            let writes = (0..core.calls.len()).filter(|call| {
                let op = self.op(*call);
                !model.is_observer(op) && replaced::writes(model, op, &held)
            });
            // A version never returns, whatever else was written.
            let is_version = matches!(model.marks(self.op(one)), Some((_, Marks::Leaves(_))));
            (is_version || writes.count() + usize::from(is_present_at_start) <= 1).then(|| {
                blame(format!(
                    "{} and {} both replaced {}, which was there once",
                    self.named(one),
                    self.named(other),
                    brief(&held.1.to_string())
                ))
            })?
        })
    }

    pub(super) fn is_granted(&self, call: usize) -> bool {
        &*self.operation(call).f == "acquire" && !self.core.model.is_observer(self.op(call))
    }

    /// Returns whether one grant rules out another, and no update between them can have changed that.
    fn excludes(&self, grant: usize, next: usize) -> bool {
        let model = self.core.model;
        let is_before = |first: usize, second: usize| {
            bounded_end(self.operation(first))
                .is_some_and(|end| end < self.operation(second).invoked.index)
        };
        let mut between = (0..self.core.calls.len()).filter(|&call| {
            !model.is_observer(self.op(call))
                && call != grant
                && !is_before(call, grant)
                && !is_before(next, call)
        });
        let held = model.step(&self.core.initial, self.op(grant));
        held.is_some_and(|held| between.all(|call| model.step(&held, self.op(call)).is_none()))
    }

    /// Finds a lock that was granted while it was held.
    fn two_holders(&self) -> Option<Blame> {
        let last = self.last()?;
        let mut others = (0..self.core.calls.len())
            .rev()
            .filter(|&call| call != last);
        let holder = others.find(|&call| self.is_granted(call))?;
        if !self.is_granted(last) {
            return None;
        }
        let holds_too = |&call: &usize| {
            call != last
                && self.is_granted(call)
                && self.excludes(call, last)
                && self.excludes(last, call)
        };
        if let Some(rival) = self.bounded().filter(holds_too).last() {
            let rivals = [rival.min(last), rival.max(last)];
            let [one, other] = rivals.map(|call| self.named(call));
            let why =
                format!("{one} and {other} were both granted before either released the lock");
            return self.blame_rivals(rivals, Pattern::TwoHolders, why);
        }
        // If the core has releases, the cause may be a fencing token or the order of other owners.
        let process = |call: usize| self.operation(call).process;
        let mut updates =
            (0..self.core.calls.len()).filter(|&call| !self.core.model.is_observer(self.op(call)));
        let is_plain = is_done(self.operation(last))
            && updates.all(|call| (call == last) != (process(call) == process(holder)));
        let granted = self.named(last);
        let blame = |why| Blame::of([last], (Pattern::TwoHolders, why));
        if is_plain {
            let holder = describe_process(self.events, self.operation(holder));
            return Some(blame(format!(
                "{granted} was granted while {holder} held the lock"
            )));
        }
        let model = self.core.model;
        let grants = self.bounded().filter(|&call| self.is_granted(call)).count();
        let is_release =
            |&call: &usize| !self.is_granted(call) && !model.is_observer(self.op(call));
        let releases = (0..self.core.calls.len()).filter(is_release).count();
        let held = model.step(&self.core.initial, self.op(holder))?;
        let is_rival = is_done(self.operation(last)) && model.step(&held, self.op(last)).is_none();
        (is_rival && grants > releases + 1).then(|| {
            blame(format!(
                "{granted} was granted while the lock was held: that makes {grants} grants and at \
                 most {}",
                amount(releases as u64, "release")
            ))
        })
    }

    /// Finds a fencing token that is not larger than an earlier one.
    fn token_regression(&self) -> Option<String> {
        let token = |call| {
            self.operation(call)
                .output
                .as_int()
                .filter(|_| self.is_granted(call) && !is_done(self.operation(call)))
        };
        let last = self.last()?;
        let (given, begins) = (token(last)?, self.operation(last).invoked.index);
        let earlier = (0..self.core.calls.len()).find(|&call| {
            token(call) >= Some(given)
                && bounded_end(self.operation(call)).is_some_and(|end| end < begins)
        })?;
        Some(format!(
            "{} came after {}",
            self.named(last),
            self.named_before(earlier, last)?
        ))
    }

    /// Finds a take that returned the wrong one of two values in a container.
    fn out_of_order_take(&self) -> Option<String> {
        let moves = |call: usize| self.core.model.moves(self.op(call));
        let last = self.last()?;
        let (3, Moves::Takes(taken)) = (self.core.calls.len(), moves(last)?) else {
            return None;
        };
        (0..3).find(|&call| moves(call) == Some(Moves::Puts(taken.clone())))?;
        let skipped = self
            .bounded()
            .find(|&call| matches!(moves(call), Some(Moves::Puts(put)) if put != taken))?;
        Some(format!(
            "{} skipped the value of {}, which had to come out first",
            self.named(last),
            self.named(skipped)
        ))
    }

    /// Returns all pairs of bounded calls where the first returned before the second was invoked.
    pub(super) fn ordered(&self) -> impl Iterator<Item = (usize, usize)> {
        self.bounded().flat_map(move |first| {
            let is_later = move |second: &usize| self.orderings.is_before(first, *second);
            let later = self.bounded().filter(is_later);
            later.map(move |second| (first, second))
        })
    }

    /// Returns the ordered pairs that observed different values, with those values.
    fn observed_in_order(&self) -> impl Iterator<Item = (usize, Value, usize, Value)> {
        let found = |call: usize| self.core.model.observed(self.op(call));
        self.ordered().filter_map(move |(first, second)| {
            let (one, other) = (found(first)?, found(second)?);
            (one != other).then_some((first, one, second, other))
        })
    }

    /// Finds an observation of a value that an earlier observation had shown to be overwritten.
    fn value_regression(&self) -> Option<Blame> {
        if !self.knows_all_writers {
            return None;
        }
        let is_written_before = |value: &Value, begins: u64| {
            let mut writers = self.writers.iter();
            writers.all(|writer| {
                let end = bounded_end(&writer.operation);
                writer.value != *value
                    || !writer.may_take_effect()
                    || end.is_some_and(|end| end < begins)
            })
        };
        let mut observed = self.observed_in_order();
        let (first, _, second, _) = observed.find(|(first, _, _, value)| {
            is_written_before(value, self.operation(*first).invoked.index)
        })?;
        let ago = self.gap(self.operation(first).ended?, self.operation(second).invoked);
        let ((pattern, late), first) = (self.late(second), self.named(first));
        let why = format!("{late}: {first}, which ended {ago} before it began, found another");
        Some(Blame::of([second], (pattern, why)))
    }

    /// Finds an observation of a level or of elements that lags behind an earlier operation.
    fn lagging_observation(&self) -> Option<Blame> {
        let marks = |call: usize| self.core.model.marks(self.op(call));
        let removed = (0..self.core.calls.len()).filter_map(|call| match marks(call)? {
            (_, Marks::Removes(element)) => Some(element),
            _ => None,
        });
        let removed: FxHashSet<Value> = removed.collect();
        self.ordered().find_map(|(first, second)| {
            let ((one, earlier), (other, later)) = (marks(first)?, marks(second)?);
            (one == other && later.is_behind(&earlier, &removed)).then(|| {
                let why = format!(
                    "{} does not show {}, which ended before it began",
                    self.named(second),
                    self.named(first)
                );
                Blame::of([second], (Pattern::StaleRead, why))
            })
        })
    }

    /// Finds two values that were observed in both orders.
    pub(super) fn order_reversed(&self) -> Option<String> {
        let ordered: Vec<_> = self.observed_in_order().collect();
        ordered.iter().find_map(|(first, one, second, other)| {
            let is_reversed = |(_, a, _, b): &&(usize, Value, usize, Value)| a == other && b == one;
            let (third, _, fourth, _) = ordered.iter().find(is_reversed)?;
            let calls = [*first, *second, *third, *fourth];
            let [first, second, third, fourth] = calls.map(|call| self.named(call));
            let why = format!("{first} came before {second}, and {third} before {fourth}");
            self.ending_in_last(why, &calls)
        })
    }
}
