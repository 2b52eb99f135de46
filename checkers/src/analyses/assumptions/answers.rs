//! Counts outcomes per operation name and checks that the system answered enough operations.

use std::cmp::Reverse;

use histories::{Operations, Outcome, Packed, Symbol};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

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

/// The outcomes of the operations of one name.
#[derive(Default)]
pub(super) struct Named<'a> {
    name: &'a str,
    count: u64,
    pub acknowledged: u64,
    unknown: u64,
    /// The number of acknowledged operations with a non-empty result.
    found: u64,
    /// A count and an example for each group of similar errors.
    errors: FxHashMap<String, (u64, Reverse<Symbol>)>,
}

impl Named<'_> {
    /// Formats the counts of the outcomes.
    pub(crate) fn line(&self) -> String {
        let outcomes = [
            (self.acknowledged, "acknowledged"),
            (self.count - self.acknowledged - self.unknown, "failed"),
            (self.unknown, "of unknown outcome"),
        ];
        let outcomes = outcomes.iter().filter(|(count, _)| *count > 0);
        let outcomes: Vec<String> = outcomes.map(|(n, label)| format!("{n} {label}")).collect();
        format!("{}: {}", self.name, outcomes.join(", "))
    }

    fn is_read(&self) -> bool {
        matches!(self.name, "read" | "get")
    }
}

/// Returns one entry per operation name, in order of first appearance.
pub(super) fn by_name<'a>(operations: &Operations<'a>) -> Vec<Named<'a>> {
    let mut names: IndexMap<Symbol, Named<'a>, FxBuildHasher> = IndexMap::default();
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        let named = names.entry(operation.f).or_insert_with(|| Named {
            name: operations.symbol_name(operation.f),
            ..Named::default()
        });
        named.count += 1;
        named.unknown += u64::from(operation.outcome == Outcome::Info);
        if operation.outcome == Outcome::Ok {
            named.acknowledged += 1;
            named.found += u64::from(!is_empty_result(operations, operation.output));
        } else if let (_, Some(ended)) = operations.positions(number)
            && let Some(error) = operations.events().error(ended)
        {
            let similar = without_numbers(operations.symbol_name(error));
            named.errors.entry(similar).or_insert((0, Reverse(error))).0 += 1;
        }
    }
    // Kafka's clients crash on purpose, which never succeeds.
    names.retain(|_, named| named.name != "crash");
    names.into_values().collect()
}

/// Returns the reasons, if any, why the outcomes are too poor for a verdict.
pub(super) fn problems(names: &[Named<'_>], operations: &Operations<'_>) -> Vec<String> {
    let with_error = |problem: String, names: &[Named<'_>]| {
        let most = names.iter().flat_map(|named| named.errors.values()).max();
        let Some((count, Reverse(error))) = most else {
            return problem;
        };
        let error = operations.symbol_name(*error).chars();
        let error: String = error.take(ERROR_CHARS_MAX).collect();
        format!("{problem}; most often ({count} times): {error}")
    };
    let updates = names.iter().filter(|named| !named.is_read());
    // After this many updates, reads should find data.
    let has_updates = updates.map(|named| named.acknowledged).sum::<u64>() >= TRIED_MIN;
    let mut problems = Vec::new();
    for named in names.iter().filter(|named| named.count >= TRIED_MIN) {
        let (name, count, ok, unknown) =
            (named.name, named.count, named.acknowledged, named.unknown);
        let problem = if ok == 0 {
            format!("none of the {count} operations {name} was acknowledged")
        } else if unknown * 100 > count * UNKNOWN_PERCENT_MAX {
            format!("{unknown} of the {count} operations {name} have an unknown outcome")
        } else if named.is_read() && ok >= TRIED_MIN && named.found == 0 && has_updates {
            format!(
                "each of the {ok} acknowledged operations {name} found nothing, although something \
                 was written"
            )
        } else {
            continue;
        };
        problems.push(with_error(problem, std::slice::from_ref(named)));
    }
    let ok: u64 = names.iter().map(|named| named.acknowledged).sum();
    let all: u64 = names.iter().map(|named| named.count).sum();
    if problems.is_empty() && ok * 100 < all * ACKNOWLEDGED_PERCENT_MIN && ok < ACKNOWLEDGED_MIN {
        let all = amount(all, "operation");
        let problem =
            format!("only {ok} of {all} were acknowledged, less than {ACKNOWLEDGED_PERCENT_MIN} %");
        problems.push(with_error(problem, names));
    }
    problems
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
