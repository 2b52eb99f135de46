//! Counts outcomes per operation name and checks that the system answered enough operations.

use histories::{Operations, Outcome, Packed, Symbol};
use rustc_hash::FxHashMap;

use crate::words::amount;

/// The per-name checks apply only from this many operations on.
const TRIED_MIN: u64 = 20;
/// Maximum percentage of unknown outcomes per operation name.
const UNKNOWN_PERCENT_MAX: u64 = 90;
/// A run needs this many acknowledged operations, or `ACKNOWLEDGED_PERCENT_MIN` percent of all.
const ACKNOWLEDGED_MIN: u64 = 100;
const ACKNOWLEDGED_PERCENT_MIN: u64 = 10;

/// Maximum number of characters shown of an error.
const ERROR_CHARS_MAX: usize = 240;

/// The outcomes of all operations.
pub(super) struct Answers<'a> {
    operations: &'a Operations<'a>,
    /// One entry per operation name, in order of first appearance.
    names: Vec<Named>,
}

/// The operations of one name.
struct Named {
    name: Symbol,
    /// The counts of acknowledged, failed and unknown outcomes.
    ended: [u64; 3],
    /// The number of acknowledged operations with a non-empty result.
    found: u64,
    /// A count and an example for each group of similar errors.
    errors: FxHashMap<String, (u64, Symbol)>,
}

impl Named {
    fn acknowledged(&self) -> u64 {
        self.ended[Outcome::Ok as usize]
    }

    fn count(&self) -> u64 {
        self.ended.iter().sum()
    }
}

impl<'a> Answers<'a> {
    pub fn new(operations: &'a Operations<'a>) -> Self {
        let mut names: Vec<Named> = Vec::new();
        for number in 0..operations.len() {
            let operation = operations.packed(number);
            let known = names.iter().position(|named| named.name == operation.f);
            let at = known.unwrap_or_else(|| {
                names.push(Named {
                    name: operation.f,
                    ended: [0; 3],
                    found: 0,
                    errors: FxHashMap::default(),
                });
                names.len() - 1
            });
            let named = &mut names[at];
            named.ended[operation.outcome as usize] += 1;
            if operation.outcome == Outcome::Ok {
                named.found += u64::from(!is_empty_result(operations, operation.output));
                continue;
            }
            let (_, ended) = operations.positions(number);
            if let Some(error) = ended.and_then(|ended| operations.events().error(ended)) {
                let normalized = without_numbers(operations.symbol_name(error));
                named.errors.entry(normalized).or_insert((0, error)).0 += 1;
            }
        }
        Answers { operations, names }
    }

    /// Returns one line of outcome counts per operation name.
    pub fn lines(&self) -> impl Iterator<Item = String> + '_ {
        self.names.iter().map(|named| {
            let name = self.operations.symbol_name(named.name);
            let outcomes = ["acknowledged", "failed", "of unknown outcome"];
            let outcomes = outcomes
                .iter()
                .zip(named.ended)
                .filter(|(_, count)| *count > 0);
            let outcomes: Vec<String> = outcomes
                .map(|(label, count)| format!("{count} {label}"))
                .collect();
            format!("{name}: {}", outcomes.join(", "))
        })
    }

    /// Returns the reasons, if any, why the outcomes are too poor for a verdict.
    pub fn problems(&self) -> Vec<String> {
        let (all, acknowledged) = self.names.iter().fold((0, 0), |(all, ok), named| {
            (all + named.count(), ok + named.acknowledged())
        });
        let mut problems = Vec::new();
        for named in &self.names {
            let name = self.operations.symbol_name(named.name);
            let count = named.count();
            if named.acknowledged() == 0 && count >= TRIED_MIN {
                let why = self.most_frequent_error(&[named]);
                problems.push(format!(
                    "none of the {count} operations {name} was acknowledged{why}"
                ));
                continue;
            }
            let unknown = named.ended[Outcome::Info as usize];
            if count >= TRIED_MIN && unknown * 100 > count * UNKNOWN_PERCENT_MAX {
                let why = self.most_frequent_error(&[named]);
                problems.push(format!(
                    "{unknown} of the {count} operations {name} have an unknown outcome{why}"
                ));
                continue;
            }
            let reads = ["read", "get"].contains(&name) && named.acknowledged() >= TRIED_MIN;
            if reads && named.found == 0 && self.has_updates() {
                let count = named.acknowledged();
                let why = self.most_frequent_error(&[named]);
                problems.push(format!(
                    "each of the {count} acknowledged operations {name} found nothing, although something \
                     was written{why}"
                ));
            }
        }
        let is_small_share = acknowledged * 100 < all * ACKNOWLEDGED_PERCENT_MIN;
        if problems.is_empty() && is_small_share && acknowledged < ACKNOWLEDGED_MIN {
            let names: Vec<&Named> = self.names.iter().collect();
            problems.push(format!(
                "only {acknowledged} of {} were acknowledged, less than {ACKNOWLEDGED_PERCENT_MIN} %{}",
                amount(all, "operation"),
                self.most_frequent_error(&names)
            ));
        }
        problems
    }

    /// Returns whether enough non-read operations were acknowledged that reads should find data.
    fn has_updates(&self) -> bool {
        let updates = self.names.iter().filter(|named| {
            let name = self.operations.symbol_name(named.name);
            !["read", "get"].contains(&name)
        });
        updates.map(Named::acknowledged).sum::<u64>() >= TRIED_MIN
    }

    /// Formats the most frequent error of these operations as a message suffix.
    fn most_frequent_error(&self, names: &[&Named]) -> String {
        let errors = names.iter().flat_map(|named| named.errors.values());
        let most = errors.max_by_key(|(count, error)| (*count, std::cmp::Reverse(*error)));
        most.map_or_else(String::new, |(count, error)| {
            let error = self.operations.symbol_name(*error);
            let error: String = error.chars().take(ERROR_CHARS_MAX).collect();
            format!("; most often ({count} times): {error}")
        })
    }
}

/// Returns whether a value is nil, an empty list or an empty string.
fn is_empty_result(operations: &Operations<'_>, value: Packed) -> bool {
    let events = operations.events();
    value.is_nil()
        || events.list(value).is_some_and(|list| list.is_empty())
        || events.text(value) == Some("")
}

/// Replaces each number with `0`, so that errors differing only in a value or port compare equal.
fn without_numbers(text: &str) -> String {
    let mut normalized = String::with_capacity(text.len());
    for character in text.chars() {
        match character.is_ascii_digit() {
            false => normalized.push(character),
            true if !normalized.ends_with('0') => normalized.push('0'),
            true => {}
        }
    }
    normalized
}
